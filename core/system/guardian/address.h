/* Removing a floating address, by rtnetlink with nothing but libc. No function allocates memory. */
#ifndef BATON_SYSTEM_GUARDIAN_ADDRESS_H
#define BATON_SYSTEM_GUARDIAN_ADDRESS_H

#include <stdbool.h>

/* Sets promote_secondaries on the interface with that index. Without it, Linux removes all IPv4
 * addresses of a subnet together with the first one. The setting stays: another group may be about
 * to remove its address. Unlike /proc/sys, netlink is writable under ProtectKernelTunables=.
 * Errors are ignored, because the address must be removed in any case. */
void address_promote_secondaries(unsigned index);

/* Removes the address, and no other, from its interface, whatever its prefix length there. Returns
 * 0 (also if the address or the interface does not exist), or an errno. `removed` says whether the
 * address was there. */
int address_remove(const char *address, const char *interface, bool *removed);

#endif

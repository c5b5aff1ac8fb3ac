/* Removes a floating address by rtnetlink, using only libc. No function allocates memory. */
#ifndef BATON_SYSTEM_GUARDIAN_ADDRESS_H
#define BATON_SYSTEM_GUARDIAN_ADDRESS_H

#include <stdbool.h>

/* Sets promote_secondaries on the interface with that index. Without it, Linux removes all IPv4
 * addresses of a subnet together with the first one. The setting stays: another group may be about
 * to remove its address. Unlike /proc/sys, netlink is writable under ProtectKernelTunables=.
 * Errors are ignored, because the address must be removed in any case. */
void address_promote_secondaries(unsigned index);

/* Resets the TCP connections with the local address `bytes`, so that their clients reconnect. Call
 * this before the address is removed: the kernel can't send from it afterwards. Listening sockets
 * stay. Errors are ignored; a kernel without CONFIG_INET_DIAG_DESTROY resets nothing. */
void address_reset_connections(int family, const unsigned char *bytes);

/* Removes only `address` from `interface`, whatever prefix length it has there. Returns 0 (also
 * if the address or the interface does not exist), or an errno. Sets `removed` if the address
 * existed. */
int address_remove(const char *address, const char *interface, bool *removed);

#endif

/* System calls that neither Baton nor a program that it starts has any business with fail with
 * EPERM from then on, for good: those that look into other processes, load code into the kernel,
 * or are known for its weaknesses. A process that is not root is denied mounts, namespaces, clocks
 * and the like too, as by @system-service of systemd.exec(5); to root's steps these are left.
 *
 * Where we are not root it also sets no_new_privs: sudo and other setuid programs gain nothing.
 */
#ifndef BATON_SYSTEM_SYSCALL_FILTER_H
#define BATON_SYSTEM_SYSCALL_FILTER_H

#include <stdbool.h>
#include <stddef.h>

/* All threads that there are, and whatever they start. False with a sentence: nothing is denied. */
bool syscall_filter_load(char *why, size_t size);

#endif

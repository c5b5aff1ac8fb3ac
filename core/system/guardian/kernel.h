/* Detects containers and network namespaces, in which a watchdog reset would reboot the host. */
#ifndef BATON_SYSTEM_GUARDIAN_KERNEL_H
#define BATON_SYSTEM_GUARDIAN_KERNEL_H

#include <stdbool.h>

#define KERNEL_SHARED_TEXT                                                                         \
    "this node is a container or a network namespace, so a watchdog reset would hit its host"

/* Returns true if /proc shows that this process is in the initial PID and network namespaces. Needs
 * no privileges, and allocates no memory. */
bool kernel_in_initial_namespaces(void);

#endif

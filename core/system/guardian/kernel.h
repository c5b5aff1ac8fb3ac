/* A reset must never hit the kernel of another machine. */
#ifndef BATON_SYSTEM_GUARDIAN_KERNEL_H
#define BATON_SYSTEM_GUARDIAN_KERNEL_H

#include <stdbool.h>

#define KERNEL_SHARED_TEXT                                                                         \
    "this node is a container or a network namespace, so a reset would hit its host"

/* True if this process is in the kernel's initial PID and network namespaces; false also if /proc
 * does not show that. Needs no privileges, and allocates no memory. */
bool kernel_is_own(void);

#endif

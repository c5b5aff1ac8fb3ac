#include "system/guardian/kernel.h"

#include <sys/stat.h>
#include <unistd.h>

#define INITIAL_PID_NAMESPACE 0xEFFFFFFCu /* PROC_PID_INIT_INO of Linux */

bool kernel_in_initial_namespaces(void)
{
    struct stat info;

    /* The initial network namespace has no fixed inode, but only it has the global sysctls. */
    return stat("/proc/self/ns/pid", &info) == 0 && info.st_ino == INITIAL_PID_NAMESPACE &&
           access("/proc/sys/net/core/netdev_max_backlog", F_OK) == 0;
}

#include "system/guardian/kernel.h"

#include <sys/stat.h>
#include <unistd.h>

#define INITIAL_PID_NAMESPACE 0xEFFFFFFCu /* PROC_PID_INIT_INO of Linux */

bool kernel_is_own(void)
{
    struct stat info;

    /* The initial network namespace has no fixed inode, but it alone has the global settings. */
    return stat("/proc/self/ns/pid", &info) == 0 && info.st_ino == INITIAL_PID_NAMESPACE &&
           access("/proc/sys/net/core/netdev_max_backlog", F_OK) == 0;
}

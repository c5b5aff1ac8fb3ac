/* LD_PRELOAD library that kills batond at its KILL_AT_WRITE-th call of fsync() or fdatasync(). */
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

/* Kills the process at sync number $KILL_AT_WRITE. */
static void count_sync(void)
{
    static atomic_int writes;
    const char *last = getenv("KILL_AT_WRITE");

    if (last != NULL && ++writes == atoi(last)) {
        kill(getpid(), SIGKILL);
    }
}

int fsync(int fd)
{
    count_sync();
    return (int)syscall(SYS_fsync, fd);
}

int fdatasync(int fd)
{
    count_sync();
    return (int)syscall(SYS_fdatasync, fd);
}

/* Loaded into batond by LD_PRELOAD: it is killed as it makes its KILL_AT_WRITE-th write durable. */
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

static void one_more(void)
{
    static atomic_int writes;
    const char *last = getenv("KILL_AT_WRITE");

    if (last != NULL && ++writes == atoi(last)) {
        kill(getpid(), SIGKILL);
    }
}

int fsync(int fd)
{
    one_more();
    return (int)syscall(SYS_fsync, fd);
}

int fdatasync(int fd)
{
    one_more();
    return (int)syscall(SYS_fdatasync, fd);
}

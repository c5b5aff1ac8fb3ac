#include "bad_calls.h"

#include <errno.h>
#include <execinfo.h>
#include <fcntl.h>
#include <poll.h>
#include <seccomp.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/pidfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <unistd.h>

#define FRAMES_MAX 40
#define BIT(kind)  (1U << (kind))
#define DISK       (BIT(BAD_EIO) | BIT(BAD_ENOSPC))

static const struct {
    const char *name;
    int error;
} kinds[] = {{"EINTR", EINTR},   {"EAGAIN", EAGAIN}, {"EMFILE", EMFILE},
             {"ENOSPC", ENOSPC}, {"EIO", EIO},       {"SHORT", 0}};

/* How each can go wrong. By name: not every architecture has them all. */
static const struct {
    const char *name;
    unsigned kinds;
} table[] = {
    {"read", BIT(BAD_EINTR) | BIT(BAD_EAGAIN) | BIT(BAD_EIO) | BIT(BAD_SHORT)},
    {"pread64", BIT(BAD_EIO) | BIT(BAD_SHORT)},
    {"recvfrom", BIT(BAD_EINTR) | BIT(BAD_EAGAIN) | BIT(BAD_SHORT)},
    {"recvmsg", BIT(BAD_EINTR) | BIT(BAD_EAGAIN)},
    {"readv", BIT(BAD_EINTR) | BIT(BAD_EAGAIN) | BIT(BAD_EIO)},
    {"write", BIT(BAD_EINTR) | BIT(BAD_EAGAIN) | DISK | BIT(BAD_SHORT)},
    {"pwrite64", DISK | BIT(BAD_SHORT)},
    {"sendto", BIT(BAD_EINTR) | BIT(BAD_EAGAIN) | BIT(BAD_SHORT)},
    {"sendmsg", BIT(BAD_EINTR) | BIT(BAD_EAGAIN)},
    {"writev", BIT(BAD_EINTR) | BIT(BAD_EAGAIN) | DISK},
    {"open", BIT(BAD_EINTR) | BIT(BAD_EMFILE) | DISK},
    {"openat", BIT(BAD_EINTR) | BIT(BAD_EMFILE) | DISK},
    {"socket", BIT(BAD_EMFILE)},
    {"socketpair", BIT(BAD_EMFILE)},
    {"accept", BIT(BAD_EINTR) | BIT(BAD_EMFILE)},
    {"accept4", BIT(BAD_EINTR) | BIT(BAD_EMFILE)},
    {"pipe", BIT(BAD_EMFILE)},
    {"pipe2", BIT(BAD_EMFILE)},
    {"eventfd2", BIT(BAD_EMFILE)},
    {"epoll_create", BIT(BAD_EMFILE)},
    {"epoll_create1", BIT(BAD_EMFILE)},
    {"timerfd_create", BIT(BAD_EMFILE)},
    {"pidfd_open", BIT(BAD_EMFILE)},
    {"connect", BIT(BAD_EINTR) | BIT(BAD_EAGAIN)},
    {"epoll_ctl", BIT(BAD_ENOSPC)},
    {"epoll_wait", BIT(BAD_EINTR)},
    {"epoll_pwait", BIT(BAD_EINTR)},
    {"epoll_pwait2", BIT(BAD_EINTR)},
    {"poll", BIT(BAD_EINTR)},
    {"ppoll", BIT(BAD_EINTR)},
    {"waitid", BIT(BAD_EINTR)},
    {"wait4", BIT(BAD_EINTR)},
    {"clone", BIT(BAD_EAGAIN)},
    {"clone3", BIT(BAD_EAGAIN)},
    {"fork", BIT(BAD_EAGAIN)},
    {"vfork", BIT(BAD_EAGAIN)},
    {"fsync", DISK},
    {"fdatasync", DISK},
    {"ftruncate", BIT(BAD_EINTR) | DISK},
    {"fallocate", BIT(BAD_EINTR) | DISK},
    {"rename", DISK},
    {"renameat", DISK},
    {"renameat2", DISK},
    {"link", DISK},
    {"linkat", DISK},
    {"mkdir", DISK},
    {"mkdirat", DISK},
    {"unlink", BIT(BAD_EIO)},
    {"unlinkat", BIT(BAD_EIO)},
    {"getdents64", BIT(BAD_EIO)},
};
#define TABLE_SIZE (sizeof table / sizeof table[0])

/* Between the process and its parent. */
static struct shared {
    atomic_int listener; /* the process's descriptor of it; 0: none yet, below 0: -errno */
    atomic_int kind;
    atomic_long at, calls; /* `at` 0: count only */
    atomic_int spared;     /* how often */
    atomic_bool armed, traced;
    char last[200]; /* that went wrong */
} *shared;

const char *bad_name(enum bad_kind kind)
{
    return kinds[kind].name;
}

/* ---- The parent ------------------------------------------------------------------------- */

static pid_t process;
static int process_fd;

static unsigned kinds_of(int number, const char **name)
{
    static unsigned mask[1024]; /* of what a call can do; looked up once */
    static const char *names[1024];

    if (mask[0] == 0) {
        for (size_t i = 0; i < TABLE_SIZE; i++) {
            int n = seccomp_syscall_resolve_name(table[i].name);

            if (n >= 0 && n < 1023) {
                mask[n + 1] = table[i].kinds;
                names[n + 1] = table[i].name;
            }
        }
        mask[0] = 1;
    }
    *name = number >= 0 && number < 1023 ? names[number + 1] : NULL;
    return *name != NULL ? mask[number + 1] : 0;
}

static bool is_one_of(const char *name, const char *const *names)
{
    while (*names != NULL && strcmp(name, *names) != 0) {
        names++;
    }
    return *names != NULL;
}

/* Only a socket that isn't waited for may have nothing yet after all, and only files lie on a disk.
 */
static bool can_go_wrong(const char *name, const struct seccomp_notif *call, enum bad_kind kind)
{
    static const char *const transfers[] = {"read",    "write",  "readv",   "writev",  "recvfrom",
                                            "recvmsg", "sendto", "sendmsg", "connect", NULL};
    struct stat file = {0};
    int ours, flags;

    if (strcmp(name, "epoll_ctl") == 0) {
        return call->data.args[1] == EPOLL_CTL_ADD;
    }
    if (strcmp(name, "waitid") == 0 || strcmp(name, "wait4") == 0) {
        return (call->data.args[name[4] == 'i' ? 3 : 2] & WNOHANG) == 0;
    }
    if ((kind != BAD_EAGAIN && kind != BAD_ENOSPC && kind != BAD_EIO) ||
        !is_one_of(name, transfers)) {
        return true;
    }
    ours = pidfd_getfd(process_fd, (int)call->data.args[0], 0);
    if (ours < 0) {
        return false;
    }
    flags = fcntl(ours, F_GETFL);
    fstat(ours, &file);
    close(ours);
    return kind == BAD_EAGAIN ? (flags & O_NONBLOCK) != 0 && S_ISSOCK(file.st_mode)
                              : S_ISREG(file.st_mode);
}

/* The call is made here, with one byte. False: it has none, or would wait. */
static bool cut_short(const char *name, const struct seccomp_notif *call, int64_t *result)
{
    static const char *const reads[] = {"read", "pread64", "recvfrom", NULL};
    const __u64 *arg = call->data.args;
    bool in = is_one_of(name, reads), at = name[0] == 'p';
    bool socket = strcmp(name, "recvfrom") == 0 || strcmp(name, "sendto") == 0;
    char byte;
    struct iovec here = {&byte, 1}, there = {(void *)(uintptr_t)arg[1], 1};
    struct pollfd ready = {.events = in ? POLLIN : POLLOUT};
    bool made = false;

    if (arg[2] < 2 || (socket && arg[4] != 0)) {
        return false;
    }
    ready.fd = pidfd_getfd(process_fd, (int)arg[0], 0);
    if (ready.fd < 0) {
        return false;
    }
    if (in ? at || poll(&ready, 1, 0) == 1
           : process_vm_readv(process, &here, 1, &there, 1, 0) == 1) {
        *result = socket ? in ? recv(ready.fd, &byte, 1, (int)arg[3] | MSG_DONTWAIT)
                              : send(ready.fd, &byte, 1, (int)arg[3] | MSG_DONTWAIT | MSG_NOSIGNAL)
                  : at ? in ? pread(ready.fd, &byte, 1, (off_t)arg[3])
                            : pwrite(ready.fd, &byte, 1, (off_t)arg[3])
                  : in ? read(ready.fd, &byte, 1)
                         : write(ready.fd, &byte, 1);
        made = *result >= 0 &&
               (!in || *result == 0 || process_vm_writev(process, &here, 1, &there, 1, 0) == 1);
    }
    close(ready.fd);
    return made;
}

/* Goes this one wrong? */
static bool strikes(const struct seccomp_notif *call, struct seccomp_notif_resp *answer)
{
    static pid_t traced; /* the thread that printed where it is, and now makes the call again */
    enum bad_kind kind = shared->kind;
    const char *name;
    int64_t result = 0;

    if (!shared->armed || shared->spared || (kinds_of(call->data.nr, &name) & BIT(kind)) == 0 ||
        tgkill(process, (pid_t)call->pid, 0) != 0) {
        return false;
    }
    if (traced == (pid_t)call->pid) {
        traced = 0;
    } else {
        if (!can_go_wrong(name, call, kind) || ++shared->calls != shared->at) {
            return false;
        }
        snprintf(
            shared->last, sizeof shared->last, "%s(%#llx, %#llx, %#llx) %s", name,
            (unsigned long long)call->data.args[0], (unsigned long long)call->data.args[1],
            (unsigned long long)call->data.args[2], bad_name(kind));
        if (shared->traced) {
            traced = (pid_t)call->pid;
            tgkill(process, traced, SIGUSR1);
            answer->id = 0; /* no answer, and so it does */
            return false;
        }
    }
    if (kind == BAD_SHORT) {
        if (!cut_short(name, call, &result)) {
            return false;
        }
        answer->val = result;
    } else {
        answer->error = -kinds[kind].error;
    }
    return true;
}

static int listen_to_it(void)
{
    struct pollfd ready[2] = {{.events = POLLIN}, {.events = POLLIN}};
    struct seccomp_notif *call = NULL;
    struct seccomp_notif_resp *answer = NULL;
    int status = -1;

    process_fd = ready[0].fd = pidfd_open(process, 0);
    while (shared->listener == 0 && poll(ready, 1, 1) == 0) {
    }
    ready[1].fd = shared->listener > 0 ? pidfd_getfd(process_fd, shared->listener, 0) : -1;
    if (ready[1].fd < 0 || seccomp_notify_alloc(&call, &answer) != 0) {
        printf("skipped: the kernel doesn't hand system calls over: %s\n", strerror(errno));
        kill(process, SIGKILL);
    }
    while (ready[1].fd >= 0 && poll(ready, 2, -1) > 0 && (ready[0].revents & POLLIN) == 0) {
        memset(call, 0, sizeof *call);
        if ((ready[1].revents & POLLIN) == 0 || seccomp_notify_receive(ready[1].fd, call) != 0) {
            continue;
        }
        memset(answer, 0, sizeof *answer);
        answer->id = call->id;
        if (!strikes(call, answer)) {
            answer->flags = SECCOMP_USER_NOTIF_FLAG_CONTINUE;
        }
        seccomp_notify_respond(ready[1].fd, answer);
    }
    waitpid(process, &status, 0);
    seccomp_notify_free(call, answer);
    close(process_fd);
    if (ready[1].fd < 0) {
        return -1;
    }
    close(ready[1].fd);
    return status;
}

/* ---- The process ------------------------------------------------------------------------- */

/* All that it does is for a developer. NOLINTBEGIN(bugprone-signal-handler,cert-sig30-c) */
static void on_trace(int signal_number)
{
    void *frame[FRAMES_MAX];
    int failed = errno, n;

    (void)signal_number;
    shared->spared++;
    n = backtrace(frame, FRAMES_MAX);
    backtrace_symbols_fd(frame, n, 2);
    shared->spared--;
    errno = failed;
}

/* NOLINTEND(bugprone-signal-handler,cert-sig30-c) */

/* The descriptor by which it is listened to, or -errno. */
static int hand_over(void)
{
    scmp_filter_ctx filter = seccomp_init(SCMP_ACT_ALLOW);
    int failed = filter == NULL ? -ENOMEM : 0;

    for (size_t i = 0; i < TABLE_SIZE && failed == 0; i++) {
        int number = seccomp_syscall_resolve_name(table[i].name);

        if (number >= 0) {
            failed = seccomp_rule_add(filter, SCMP_ACT_NOTIFY, number, 0);
        }
    }
    if (failed == 0) {
        failed = seccomp_load(filter);
    }
    if (failed == 0) {
        failed = fcntl(seccomp_notify_fd(filter), F_DUPFD_CLOEXEC, 0);
    }
    seccomp_release(filter); /* and its own descriptor */
    return failed;
}

int bad_calls_run(void (*run)(void *arg), void *arg)
{
    /* cppcheck-suppress invalidFunctionArg ; no file is behind it */
    shared = mmap(NULL, sizeof *shared, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (shared == MAP_FAILED) {
        return -1;
    }
    fflush(stdout);
    process = fork();
    if (process == 0) {
        process = getpid();
        signal(SIGUSR1, on_trace);
        shared->listener = hand_over();
        if (shared->listener > 0) {
            run(arg);
        }
        exit(0);
    }
    return process > 0 ? listen_to_it() : -1;
}

void bad_calls(enum bad_kind kind, long n)
{
    shared->kind = (int)kind;
    shared->calls = 0;
    shared->at = n;
    shared->last[0] = '\0';
    shared->armed = true;
}

long bad_calls_end(void)
{
    shared->armed = false;
    return shared->calls;
}

void bad_calls_spare(bool spared)
{
    shared->spared += spared ? 1 : -1;
}

bool bad_calls_well(void)
{
    return !shared->armed || shared->at == 0 || shared->spared > 0;
}

void bad_calls_print(void)
{
    fprintf(stderr, "%s\n", shared->last[0] != '\0' ? shared->last : "nothing went wrong");
}

void bad_calls_trace(void)
{
    shared->traced = true;
}

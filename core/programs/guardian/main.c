/* baton-guardian: stops the service on this node if batond can't.
 *
 *     baton-guardian --socket PATH [--log FILE] [--detach]
 *
 * The service manager starts the guardian by socket activation; otherwise batond starts it with
 * --detach if none is running. Socket activation is safer: a guardian that batond starts is in
 * batond's cgroup, and dies when that cgroup is killed ("systemctl kill", MemoryMax=,
 * KillMode=control-group). */
#include "programs/guardian/internal.h"
#include "system/socket_activation.h"
#include "system/syscall_filter.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/random.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/timerfd.h>
#include <sys/un.h>
#include <syslog.h>
#include <unistd.h>

#define MAIN_STACK    (128 * 1024) /* bytes of stack that are prefaulted at startup */
#define MAIN_PRIORITY 50           /* SCHED_RR priority */

enum {
    STATUS_OK,
    STATUS_FAILED,
    STATUS_USAGE,
    STATUS_ALREADY_RUNNING
};

struct options {
    const char *socket, *log;
    bool detach;
};

/* ---- Startup ---- */

static int report_errno(const char *what, const char *where)
{
    dprintf(2, "baton-guardian: %s %s: %s\n", what, where, strerrordesc_np(errno));
    return STATUS_FAILED;
}

static bool parse_options(int argc, char **argv, struct options *options)
{
    *options = (struct options){0};
    for (int i = 1; i < argc; i++) {
        if (strcmp(argv[i], "--socket") == 0 && i + 1 < argc) {
            options->socket = argv[++i];
        } else if (strcmp(argv[i], "--log") == 0 && i + 1 < argc) {
            options->log = argv[++i];
        } else if (strcmp(argv[i], "--detach") == 0) {
            options->detach = true;
        } else {
            return false;
        }
    }
    return options->socket != NULL && options->socket[0] == '/' &&
           (options->log == NULL || options->log[0] == '/') &&
           strlen(options->socket) < sizeof((struct sockaddr_un *)NULL)->sun_path;
}

/* Takes the lock file that allows only one guardian per socket. Unlike flock(), an fcntl() lock is
 * not inherited by a child that briefly outlives the guardian. */
static int lock_instance(struct guardian *g)
{
    struct flock whole = {.l_type = F_WRLCK, .l_whence = SEEK_SET};
    char path[GUARDIAN_PATH_MAX + 8];
    int fd;

    snprintf(path, sizeof path, "%s.lock", g->socket_path);
    g->lock = fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0) {
        return report_errno("can't open", path);
    }
    if (fcntl(fd, F_SETLK, &whole) != 0) {
        if (errno != EAGAIN && errno != EACCES) {
            return report_errno("can't lock", path);
        }
        dprintf(2, "baton-guardian: another guardian is already listening on %s\n", g->socket_path);
        return STATUS_ALREADY_RUNNING;
    }
    return STATUS_OK;
}

/* Uses the socket passed by the service manager, if any. No lock is needed then, because the
 * service manager starts only one guardian. */
static bool use_activated_socket(struct guardian *g)
{
    g->listener = socket_activation_fd();
    g->activated = g->listener >= 0 && fcntl(g->listener, F_SETFL, O_NONBLOCK) == 0;
    return g->activated;
}

static int listen_on_socket(struct guardian *g)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};

    snprintf(address.sun_path, sizeof address.sun_path, "%s", g->socket_path);
    g->listener = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    unlink(g->socket_path); /* holding the lock proves that an existing socket is stale */
    umask(0077);
    if (g->listener < 0 || bind(g->listener, (struct sockaddr *)&address, sizeof address) != 0 ||
        listen(g->listener, 16) != 0) {
        return report_errno("can't listen on", g->socket_path);
    }
    umask(0022); /* the umask for the stop commands */
    return STATUS_OK;
}

/* Routes SIGTERM, SIGUSR2 and SIGCHLD to a signalfd, and ignores other terminating signals. */
static bool open_signalfd(struct guardian *g)
{
    static const int ignored[] = {SIGHUP,  SIGINT,  SIGQUIT, SIGPIPE, SIGUSR1,
                                  SIGTSTP, SIGTTIN, SIGTTOU, SIGALRM};
    sigset_t handled;

    for (size_t i = 0; i < sizeof ignored / sizeof ignored[0]; i++) {
        signal(ignored[i], SIG_IGN);
    }
    signal(SIGCHLD, SIG_DFL);
    sigemptyset(&handled);
    sigaddset(&handled, SIGTERM);
    sigaddset(&handled, SIGUSR2);
    sigaddset(&handled, SIGCHLD);
    sigprocmask(SIG_SETMASK, &handled, NULL);
    g->signals = signalfd(-1, &handled, SFD_NONBLOCK | SFD_CLOEXEC);
    return g->signals >= 0;
}

/* Detaches from the daemon's session and process group; returns only in the detached process. The
 * original process exits with the status byte written to `*ready_fd`; errors go to stderr. */
static int detach_process(int *ready_fd)
{
    unsigned char byte;
    int ends[2], status = STATUS_FAILED;
    pid_t pid;

    if (pipe2(ends, O_CLOEXEC) != 0) {
        exit(report_errno("can't create", "a pipe"));
    }
    pid = fork();
    if (pid < 0) {
        exit(report_errno("can't", "fork"));
    }
    if (pid > 0) {
        close(ends[1]);
        if (read(ends[0], &byte, 1) == 1) {
            status = byte;
        }
        _exit(status);
    }
    setsid();
    pid = fork();
    if (pid != 0) {
        _exit(pid < 0 ? report_errno("can't", "fork") : STATUS_OK);
    }
    close(ends[0]);
    *ready_fd = ends[1];
    return chdir("/") == 0 ? STATUS_OK : report_errno("can't change directory to", "/");
}

/* ---- Protection against memory pressure and CPU load ---- */

static void prefault_stack(void)
{
    volatile char stack[MAIN_STACK];

    for (size_t i = 0; i < sizeof stack; i += 1024) {
        stack[i] = 1;
    }
}

void guardian_become_realtime(struct guardian *g)
{
    struct rlimit all = {RLIM_INFINITY, RLIM_INFINITY};
    struct sched_param priority = {.sched_priority = MAIN_PRIORITY};

    setrlimit(RLIMIT_MEMLOCK, &all);
    prefault_stack();
    if (mlockall(MCL_CURRENT | MCL_FUTURE) != 0) {
        guardian_log(
            g, LOG_WARNING, "can't lock the guardian's memory, so it may be swapped out: %s",
            strerrordesc_np(errno));
    }
    if (sched_setscheduler(0, SCHED_RR | SCHED_RESET_ON_FORK, &priority) != 0) {
        guardian_log(
            g, LOG_WARNING,
            "the guardian runs at normal priority, and may react late on a busy machine: %s",
            strerrordesc_np(errno));
    }
}

static void harden_process(struct guardian *g)
{
    char why[160];
    int fd = open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC);

    if (fd < 0 || write(fd, "-1000", 5) != 5) {
        guardian_log(
            g, LOG_WARNING,
            "the guardian may be killed when memory runs out: can't set oom_score_adj: %s",
            strerrordesc_np(errno));
    }
    if (fd >= 0) {
        close(fd);
    }
    if (!syscall_filter_load(
            why, sizeof why)) { /* before mlockall(), because libseccomp uses the heap */
        guardian_log(g, LOG_WARNING, "%s", why);
    }
    guardian_become_realtime(g);
}

static void check_cgroup(struct guardian *g)
{
    char text[1024];
    int fd = open("/proc/self/cgroup", O_RDONLY | O_CLOEXEC);
    ssize_t n = fd >= 0 ? read(fd, text, sizeof text - 1) : 0;

    if (fd >= 0) {
        close(fd);
    }
    text[n > 0 ? n : 0] = 0;
    if (strstr(text, "batond") != NULL) {
        guardian_log(
            g, LOG_WARNING,
            "the guardian runs in batond's cgroup, and would be killed with it; run it in a "
            "systemd unit of its own, see baton-guardian(8)");
    }
}

/* ---- Main program ---- */

__attribute__((weak)) void guardian_on_started(void)
{
}

static void discard_stdio(struct guardian *g)
{
    for (int fd = 0; fd <= 2; fd++) {
        dup2(g->null, fd);
    }
}

static int init_guardian(struct guardian *g, const struct options *options)
{
    int rc = use_activated_socket(g) ? STATUS_OK : lock_instance(g);

    if (rc != STATUS_OK) {
        return rc;
    }
    g->null = open("/dev/null", O_RDWR | O_CLOEXEC);
    g->timer = timerfd_create(CLOCK_BOOTTIME, TFD_NONBLOCK | TFD_CLOEXEC);
    while (g->instance == 0) {
        if (getrandom(&g->instance, sizeof g->instance, GRND_NONBLOCK) < 0) {
            g->instance = (uint64_t)guardian_now_ms() << 20 | (uint64_t)getpid();
        }
    }
    if (g->null < 3 || g->timer < 0 || !open_signalfd(g)) {
        return report_errno("can't create", "file descriptors");
    }
    rc = g->activated ? STATUS_OK : listen_on_socket(g);
    if (rc == STATUS_OK && options->detach) {
        discard_stdio(g); /* the caller reads the guardian's output until EOF */
    }
    if (rc == STATUS_OK && !logger_start(g)) {
        rc = report_errno("can't start", "the logger process");
    }
    return rc;
}

int main(int argc, char **argv)
{
    static struct guardian guardian = {
        .listener = -1,
        .daemon = -1,
        .log = -1,
        .restart_listener = -1,
        .successor = -1,
        .watchdog = {.fd = -1}};
    struct guardian *g = &guardian;
    struct options options;
    int ready_fd = -1, rc = STATUS_OK;

    if (!parse_options(argc, argv, &options)) {
        dprintf(
            2, "usage: baton-guardian --socket PATH [--log FILE] [--detach]\n"
               "Paths must be absolute, and the socket path shorter than 108 bytes.\n");
        return STATUS_USAGE;
    }
    g->socket_path = options.socket;
    g->log_path = options.log;
    if (options.detach) {
        rc = detach_process(&ready_fd);
    }
    rc = rc == STATUS_OK ? init_guardian(g, &options) : rc;
    if (rc == STATUS_OK) {
        harden_process(g);
        check_cgroup(g);
        rc = restart_load_state(g) ? STATUS_OK : STATUS_ALREADY_RUNNING;
    }
    if (ready_fd >= 0) {
        unsigned char byte = (unsigned char)rc;

        rc = write(ready_fd, &byte, 1) == 1 ? rc : STATUS_FAILED;
        close(ready_fd);
    }
    if (rc != STATUS_OK) {
        return rc;
    }
    guardian_on_started();
    guardian_run_loop(g);
    watchdog_close(g);
    /* After a restart the socket may already belong to the new guardian. */
    if (!g->activated && g->restart_listener < 0) {
        unlink(options.socket);
    }
    restart_close(g);
    return STATUS_OK;
}

/* Restarts the guardian while a group is armed.
 *
 * The service manager starts the new process only after the old one has exited, but an armed group
 * must never be without a guardian. So the old process forks and exits. Its child, the interim
 * guardian, does the guardian's work until a successor connects to its restart socket:
 *
 *   interim    sends its state in a memfd, with the watchdog and the connection to batond, and
 *              reads no more requests. It still enforces deadlines and feeds the watchdog.
 *   successor  loads the state, and acknowledges with one byte.
 *   interim    exits. If the connection ends without the acknowledgement, it resumes its work.
 *
 * A guardian that is killed can't pass on its state, and batond may be killed with it. So under the
 * service manager the groups are also saved to a file in the runtime directory (a tmpfs). */
#include "programs/guardian/internal.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <syslog.h>
#include <unistd.h>

#define RESTART_FDS_MAX 3 /* the memfd, the watchdog and the connection to batond */

/* A newer guardian may read the next two structs: changing them needs a new GUARDIAN_VERSION. */
struct saved_guardian {
    struct guardian_head head;
    uint64_t instance;
    int64_t watchdog_configured_ms, watchdog_timeout_ms;
    uint32_t connection;
    int32_t n_groups, has_watchdog, has_daemon;
    char watchdog_path[GUARDIAN_PATH_MAX];
};

struct saved_group { /* followed by the group's stop commands, STOP_LIST_MAX bytes */
    char name[GUARDIAN_NAME_MAX];
    int64_t budget_ms, until_ms, epoch, fired_ms, finished_ms, retry_ms;
    uint32_t connection;
    int32_t state;
};

union fd_buffer {
    struct cmsghdr header;
    char bytes[CMSG_SPACE(RESTART_FDS_MAX * sizeof(int))];
};

/* Builds the address of the restart socket. With socket activation it is in the runtime directory,
 * because the directory of the main socket may not be writable. */
static bool build_address(const struct guardian *g, struct sockaddr_un *address)
{
    const char *directory = g->activated ? getenv("RUNTIME_DIRECTORY") : NULL;

    *address = (struct sockaddr_un){.sun_family = AF_UNIX};
    errno = ENAMETOOLONG;
    return (size_t)snprintf(
               address->sun_path, sizeof address->sun_path,
               directory != NULL ? "%s/restart.sock" : "%s.restart",
               directory != NULL ? directory : g->socket_path) < sizeof address->sun_path;
}

static void unlink_socket(const struct guardian *g)
{
    struct sockaddr_un address;

    if (build_address(g, &address)) {
        unlink(address.sun_path);
    }
}

static void close_fd(int *fd)
{
    if (*fd >= 0) {
        close(*fd);
        *fd = -1;
    }
}

/* ---- The old process ---- */

static bool open_listener(struct guardian *g)
{
    struct sockaddr_un address;

    unlink_socket(g);
    g->restart_listener = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    return g->restart_listener >= 0 && build_address(g, &address) &&
           bind(g->restart_listener, (struct sockaddr *)&address, sizeof address) == 0 &&
           listen(g->restart_listener, 4) == 0;
}

void restart_begin(struct guardian *g)
{
    pid_t pid = open_listener(g) ? fork() : -1;

    if (pid > 0) {
        _exit(EXIT_SUCCESS);
    }
    if (pid < 0) {
        guardian_log(
            g, LOG_ALERT,
            "can't fork a temporary baton-guardian (%s), so its restart waits until it supervises "
            "no service",
            strerrordesc_np(errno));
        close_fd(&g->restart_listener);
        return;
    }
    logger_close(g); /* The old logger process was the parent's child, so start a new one. */
    logger_start(g);
    guardian_become_realtime(g);
    guardian_log(
        g, LOG_NOTICE,
        "restarting; this interim process guards the service until the new guardian takes over");
}

/* ---- The interim guardian ---- */

static bool write_groups(const struct guardian *g, int fd)
{
    for (int i = 0; i < g->n_guarded; i++) {
        const struct guarded_group *from = &g->guarded[i];
        ssize_t length = (ssize_t)strlen(from->stop_list) + 1;
        struct saved_group saved = {
            .budget_ms = from->budget_ms,
            .until_ms = from->until_ms,
            .epoch = from->epoch,
            .fired_ms = from->fired_ms,
            .finished_ms = from->finished_ms,
            .retry_ms = from->retry_ms,
            .connection = from->connection,
            .state = (int32_t)from->state};

        memcpy(saved.name, from->name, sizeof saved.name);
        if (write(fd, &saved, sizeof saved) != (ssize_t)sizeof saved ||
            write(fd, from->stop_list, (size_t)length) != length ||
            lseek(fd, STOP_LIST_MAX - length, SEEK_CUR) < 0) {
            return false;
        }
    }
    return ftruncate(fd, lseek(fd, 0, SEEK_CUR)) == 0;
}

static bool send_state(const struct guardian *g, int groups)
{
    struct saved_guardian saved = {
        .head = {.magic = GUARDIAN_MAGIC, .version = GUARDIAN_VERSION},
        .instance = g->instance,
        .watchdog_configured_ms = g->watchdog.configured_ms,
        .watchdog_timeout_ms = g->watchdog.timeout_ms,
        .connection = g->connection,
        .n_groups = g->n_guarded,
        .has_watchdog = g->watchdog.fd >= 0,
        .has_daemon = g->daemon >= 0};
    int fds[RESTART_FDS_MAX] = {groups, saved.has_watchdog ? g->watchdog.fd : g->daemon, g->daemon};
    size_t size = (size_t)(1 + saved.has_watchdog + saved.has_daemon) * sizeof(int);
    union fd_buffer control = {.bytes = {0}};
    struct msghdr message = {
        .msg_iov = &(struct iovec){&saved, sizeof saved},
        .msg_iovlen = 1,
        .msg_control = &control,
        .msg_controllen = CMSG_SPACE(size)};

    memcpy(saved.watchdog_path, g->watchdog.path, sizeof saved.watchdog_path);
    control.header.cmsg_len = CMSG_LEN(size);
    control.header.cmsg_level = SOL_SOCKET;
    control.header.cmsg_type = SCM_RIGHTS;
    memcpy(control.bytes + CMSG_LEN(0), fds, size);
    return sendmsg(g->successor, &message, MSG_DONTWAIT | MSG_NOSIGNAL) == (ssize_t)sizeof saved;
}

void restart_accept(struct guardian *g)
{
    int groups;

    /* cppcheck-suppress nullPointer ; accept4 allows NULL for the address */
    g->successor = accept4(g->restart_listener, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
    if (g->successor < 0 || !guardian_trusts_client(g, g->successor)) {
        close_fd(&g->successor);
        return;
    }
    groups = memfd_create("baton-guardian", MFD_CLOEXEC);
    if (groups < 0 || !write_groups(g, groups) || !send_state(g, groups)) {
        guardian_log(
            g, LOG_ALERT, "can't send the state to the new guardian: %s", strerrordesc_np(errno));
        close_fd(&g->successor);
    }
    close_fd(&groups);
}

void restart_finish(struct guardian *g)
{
    char byte;

    if (recv(g->successor, &byte, 1, MSG_DONTWAIT) == 1) {
        _exit(EXIT_SUCCESS); /* The watchdog stays enabled: the new guardian has it open. */
    }
    close_fd(&g->successor);
}

void restart_close(struct guardian *g)
{
    if (g->restart_listener >= 0) {
        unlink_socket(g);
        close_fd(&g->restart_listener);
    }
}

/* ---- The successor ---- */

static bool read_groups(struct guardian *g, int fd, int count)
{
    lseek(fd, 0, SEEK_SET);
    for (int i = 0; i < count; i++) {
        struct saved_group saved;
        struct guarded_group *to;

        if (read(fd, &saved, sizeof saved) != (ssize_t)sizeof saved) {
            return false;
        }
        saved.name[sizeof saved.name - 1] = 0;
        to = armed_group_add(g, saved.name);
        if (to == NULL || read(fd, to->stop_list, STOP_LIST_MAX) != STOP_LIST_MAX) {
            return false;
        }
        to->stop_list[STOP_LIST_MAX - 1] = 0;
        to->budget_ms = saved.budget_ms;
        to->connection = saved.connection;
        to->state = (enum guardian_state)saved.state;
        to->until_ms = saved.until_ms;
        to->epoch = saved.epoch;
        to->fired_ms = saved.fired_ms;
        to->finished_ms = saved.finished_ms;
        to->retry_ms = saved.retry_ms;
    }
    return true;
}

static bool receive_state(struct guardian *g, int from)
{
    struct saved_guardian saved;
    union fd_buffer control = {.bytes = {0}};
    struct msghdr message = {
        .msg_iov = &(struct iovec){&saved, sizeof saved},
        .msg_iovlen = 1,
        .msg_control = &control,
        .msg_controllen = sizeof control};
    int fds[RESTART_FDS_MAX];
    bool ok;

    if (recvmsg(from, &message, MSG_CMSG_CLOEXEC | MSG_TRUNC) != (ssize_t)sizeof saved ||
        saved.head.magic != GUARDIAN_MAGIC || saved.head.version != GUARDIAN_VERSION ||
        saved.n_groups > GUARDIAN_GROUPS_MAX ||
        control.header.cmsg_len !=
            CMSG_LEN((size_t)(1 + !!saved.has_watchdog + !!saved.has_daemon) * sizeof(int))) {
        return false;
    }
    memcpy(fds, control.bytes + CMSG_LEN(0), sizeof fds);
    ok = read_groups(g, fds[0], saved.n_groups);
    close(fds[0]);
    g->instance = saved.instance;
    g->connection = saved.connection;
    g->daemon = saved.has_daemon ? fds[saved.has_watchdog ? 2 : 1] : -1;
    if (saved.has_watchdog) {
        g->watchdog.fd = fds[1];
        g->watchdog.configured_ms = saved.watchdog_configured_ms;
        g->watchdog.timeout_ms = saved.watchdog_timeout_ms;
        memcpy(g->watchdog.path, saved.watchdog_path, sizeof g->watchdog.path - 1);
    }
    return ok;
}

/* Connects to the interim guardian, which runs during a restart. Returns -1 if there is none. */
static int connect_to_interim(struct guardian *g)
{
    struct sockaddr_un address;
    int fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);

    if (fd >= 0 && (!build_address(g, &address) ||
                    connect(fd, (struct sockaddr *)&address, sizeof address) != 0 ||
                    !guardian_trusts_client(g, fd))) {
        close_fd(&fd);
    }
    return fd;
}

/* Opens the file of saved groups. Returns -1 on error, or if there is no runtime directory. */
static int open_state_file(const struct guardian *g)
{
    const char *directory = g->activated ? getenv("RUNTIME_DIRECTORY") : NULL;
    char path[PATH_MAX];

    if (directory == NULL) {
        return -1;
    }
    snprintf(path, sizeof path, "%s/groups.%d", directory, (int)GUARDIAN_VERSION);
    return open(path, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
}

/* Empties the state file if the write fails: an old deadline would stop a service without cause. */
void restart_save_state(struct guardian *g)
{
    int fd = open_state_file(g);

    if (fd >= 0 && !write_groups(g, fd)) {
        const char *why = strerrordesc_np(errno);

        guardian_log(
            g, LOG_WARNING, "can't save baton-guardian's state file%s: %s",
            ftruncate(fd, 0) == 0 ? "" : ", nor empty it", why);
    }
    close_fd(&fd);
}

/* Loads the groups that a killed guardian has saved. An interrupted stop is run again. */
static void load_state_file(struct guardian *g)
{
    int fd = open_state_file(g);

    if (fd >= 0) {
        read_groups(g, fd, GUARDIAN_GROUPS_MAX); /* reads until EOF */
        close(fd);
    }
    for (int i = 0; i < g->n_guarded; i++) {
        g->guarded[i].connection = 0;
        if (g->guarded[i].state == GUARDIAN_FIRING) {
            g->guarded[i].state = GUARDIAN_ARMED;
        }
    }
    if (armed_group_any_armed(g)) {
        guardian_log(
            g, LOG_WARNING, "the previous baton-guardian has died; this one supervises its groups");
    }
}

bool restart_load_state(struct guardian *g)
{
    int fd = connect_to_interim(g);
    bool ok;

    if (fd < 0) {
        load_state_file(g);
        return true;
    }
    ok = receive_state(g, fd);
    if (ok) {
        /* If send() fails, the interim guardian has died; the received state is still used. */
        send(fd, "", 1, MSG_NOSIGNAL);
        unlink_socket(g);
        guardian_log(g, LOG_NOTICE, "restarted, and took over from the previous process");
    }
    close(fd);
    if (!ok) {
        /* The interim guardian may have exited meanwhile, because no group is armed any more. */
        fd = connect_to_interim(g);
        ok = fd < 0;
        close_fd(&fd);
    }
    if (!ok) {
        guardian_log(
            g, LOG_ALERT,
            "can't take over from the previous guardian process, which stays in charge; it exits "
            "once the service has moved to another node");
    }
    return ok;
}

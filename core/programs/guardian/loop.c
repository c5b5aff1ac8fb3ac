/* The guardian's event loop: handles the daemon's requests, timers, signals and child exits. */
#include "programs/guardian/internal.h"

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/timerfd.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <syslog.h>
#include <time.h>
#include <unistd.h>

#define LOOP_MESSAGES_MAX 64 /* requests per loop iteration, so that a flood can't delay timers */

enum {
    WAIT_TIMER,
    WAIT_SIGNALS,
    WAIT_DAEMON,
    WAIT_LISTENER,
    WAIT_RESTART,
    WAIT_SUCCESSOR,
    WAITS
};

int64_t guardian_now_ms(void)
{
    struct timespec now;

    clock_gettime(CLOCK_BOOTTIME, &now);
    return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

/* ---- The connection to the daemon ---- */

static void close_connection(struct guardian *g)
{
    if (g->daemon >= 0) {
        close(g->daemon);
        g->daemon = -1;
    }
}

static void format_stop_result(const struct guarded_group *guarded, char *text, size_t size)
{
    bool stopped = guarded->state == GUARDIAN_FIRED;

    snprintf(
        text, size,
        "group %s: the lease was not renewed, and the guardian %s the service (epoch %" PRId64 ")",
        guarded->name, stopped ? "stopped" : "could not stop", guarded->epoch);
}

static void send_response(
    struct guardian *g, int fd, const struct guardian_head *head, enum guardian_result result,
    const char *group, const char *text)
{
    const struct guarded_group *guarded = group != NULL ? armed_group_find(g, group) : NULL;
    struct guardian_answer message;

    memset(&message, 0, sizeof message);
    message.head =
        (struct guardian_head){GUARDIAN_MAGIC, GUARDIAN_VERSION, head != NULL ? head->op : 0,
                               head != NULL ? head->number : 0};
    message.result = (int32_t)result;
    message.uid = geteuid();
    message.instance = g->instance;
    if (guarded != NULL) {
        message.state = (int32_t)guarded->state;
        message.until_ms = guarded->until_ms;
        message.epoch = guarded->epoch;
        message.fired_ms = guarded->fired_ms;
        message.finished_ms = guarded->finished_ms;
    }
    if (text != NULL) {
        snprintf(message.text, sizeof message.text, "%s", text);
    } else if (
        guarded != NULL &&
        (guarded->state == GUARDIAN_FIRED || guarded->state == GUARDIAN_FAILED)) {
        format_stop_result(guarded, message.text, sizeof message.text);
    }
    if (send(fd, &message, sizeof message, MSG_DONTWAIT | MSG_NOSIGNAL) < 0 && fd == g->daemon) {
        close_connection(g); /* the daemon is not reading its responses; it may reconnect */
    }
}

static void execute_request(
    struct guardian *g, const struct guardian_request *request, const char *stop_list,
    int64_t now_ms)
{
    const char *failed = NULL, *group = request->group[0] != 0 ? request->group : NULL;
    bool done;

    switch (request->head.op) {
    case GUARDIAN_WATCHDOG:
        failed = watchdog_configure(g, request->path, request->budget_ms, now_ms);
        break;
    case GUARDIAN_ARM:
        failed = armed_group_arm(g, request, stop_list, now_ms);
        break;
    case GUARDIAN_DISARM:
        failed = armed_group_disarm(g, request);
        break;
    default: /* HELLO and QUERY only need the response */
        break;
    }
    done = failed == NULL || (request->head.op == GUARDIAN_WATCHDOG && g->watchdog.fd >= 0);
    send_response(
        g, g->daemon, &request->head, done ? GUARDIAN_DONE : GUARDIAN_REFUSED, group, failed);
}

/* Reads and executes one request of the daemon. Returns false if no more can be read now. */
static bool serve_request(struct guardian *g)
{
    static struct guardian_message message;
    const struct guardian_request *request = &message.request;
    const char *problem;
    ssize_t n = recv(g->daemon, &message, sizeof message, MSG_DONTWAIT | MSG_TRUNC);

    if (n <= 0) {
        if (n == 0 || (errno != EAGAIN && errno != EINTR)) {
            close_connection(g); /* EOF or an error; armed groups stay armed */
        }
        return false;
    }
    problem = (size_t)n > sizeof message ? "a message that is too long"
                                         : guardian_validate_request(&message, (size_t)n);
    if (problem != NULL) {
        bool has_head = n >= (ssize_t)sizeof request->head && request->head.magic == GUARDIAN_MAGIC;

        guardian_log(g, LOG_WARNING, "the daemon sent %s; closing its connection", problem);
        send_response(
            g, g->daemon, has_head ? &request->head : NULL, GUARDIAN_BAD_REQUEST, NULL, problem);
        close_connection(g);
        return false;
    }
    execute_request(
        g, request, (size_t)n > sizeof *request ? message.stop_list : NULL, guardian_now_ms());
    return g->daemon >= 0;
}

static void serve_requests(struct guardian *g)
{
    for (int i = 0; i < LOOP_MESSAGES_MAX && g->daemon >= 0 && serve_request(g); i++) {
    }
}

bool guardian_trusts_client(struct guardian *g, int fd)
{
    struct ucred credentials = {.uid = (uid_t)-1};
    socklen_t len = sizeof credentials;

    if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &credentials, &len) == 0 &&
        (credentials.uid == 0 || credentials.uid == geteuid())) {
        return true;
    }
    guardian_log(
        g, LOG_WARNING, "refused a connection from another user (uid %u)",
        (unsigned)credentials.uid);
    return false;
}

static void accept_connection(struct guardian *g)
{
    struct sockaddr_un from;
    socklen_t from_len = sizeof from;
    int fd =
        accept4(g->listener, (struct sockaddr *)&from, &from_len, SOCK_NONBLOCK | SOCK_CLOEXEC);

    if (fd < 0) {
        return;
    }
    if (!guardian_trusts_client(g, fd)) {
        close(fd);
    } else if (g->daemon >= 0) {
        send_response(
            g, fd, NULL, GUARDIAN_BUSY, NULL,
            "another batond is already connected to baton-guardian");
        close(fd);
    } else {
        g->daemon = fd;
        g->connection++;
    }
}

/* ---- Signals and children --------------------------------------------------------------- */

static void reap_children(struct guardian *g)
{
    int status;
    pid_t pid;

    while ((pid = waitpid(-1, &status, WNOHANG)) > 0) {
        if (pid == g->logger) {
            logger_close(g);
        }
        armed_group_on_exit(g, pid, status, guardian_now_ms());
    }
}

/* Handles pending signals. After SIGTERM the guardian keeps running until every group is disarmed
 * or stopped: at a system shutdown the daemon exits too, so the lease expires and the service is
 * stopped. */
static void handle_signals(struct guardian *g)
{
    struct signalfd_siginfo info;

    while (read(g->signals, &info, sizeof info) == (ssize_t)sizeof info) {
        if (info.ssi_signo == SIGTERM && !g->exiting) {
            g->exiting = true;
            if (armed_group_any_armed(g)) {
                guardian_log(
                    g, LOG_NOTICE, "received SIGTERM; will exit once no service needs supervision");
            }
        } else if (info.ssi_signo == SIGUSR2 && g->restart_listener < 0) {
            g->exiting = g->restarting = true;
        }
    }
    reap_children(g);
}

/* ---- The loop --------------------------------------------------------------------------- */

static void set_timer(const struct guardian *g)
{
    int64_t due_ms = watchdog_next_feed_ms(g, guardian_now_ms());
    struct itimerspec when = {0};

    for (int i = 0; i < g->n_guarded; i++) {
        int64_t each_ms = armed_group_deadline_ms(&g->guarded[i]);

        due_ms = each_ms < due_ms ? each_ms : due_ms;
    }
    if (due_ms != GUARDIAN_NEVER_MS) {
        due_ms = due_ms < 1 ? 1 : due_ms; /* 0 would disarm the timer */
        when.it_value.tv_sec = due_ms / 1000;
        when.it_value.tv_nsec = due_ms % 1000 * 1000000;
    }
    timerfd_settime(g->timer, TFD_TIMER_ABSTIME, &when, NULL);
}

static void handle_deadlines(struct guardian *g)
{
    uint64_t expirations;

    if (read(g->timer, &expirations, sizeof expirations) < 0) {
        expirations = 0; /* the timer has not expired; check the deadlines anyway */
    }
    for (int i = 0; i < g->n_guarded; i++) {
        armed_group_enforce(g, &g->guarded[i], guardian_now_ms());
    }
    watchdog_feed(g, guardian_now_ms());
}

void guardian_run_loop(struct guardian *g)
{
    while (!g->exiting || armed_group_any_armed(g) || g->successor >= 0) {
        /* During a restart, the state must not change after it was sent to the new guardian. */
        bool running = g->successor < 0;
        struct pollfd wait[WAITS] = {
            [WAIT_TIMER] = {.fd = g->timer, .events = POLLIN},
            [WAIT_SIGNALS] = {.fd = g->signals, .events = POLLIN},
            [WAIT_DAEMON] = {.fd = running ? g->daemon : -1, .events = POLLIN},
            [WAIT_LISTENER] = {.fd = running ? g->listener : -1, .events = POLLIN},
            [WAIT_RESTART] =
                {.fd = running && !armed_group_any_stopping(g) ? g->restart_listener : -1,
                 .events = POLLIN},
            [WAIT_SUCCESSOR] = {.fd = g->successor, .events = POLLIN},
        };

        set_timer(g);
        if (poll(wait, WAITS, -1) < 0 && errno != EINTR) {
            guardian_log(g, LOG_ALERT, "poll: %s", strerrordesc_np(errno));
        }
        if (wait[WAIT_SUCCESSOR].revents != 0) {
            restart_finish(g);
        }
        if (wait[WAIT_SIGNALS].revents != 0) {
            handle_signals(g);
        }
        if (wait[WAIT_DAEMON].revents != 0 || wait[WAIT_LISTENER].revents != 0) {
            serve_requests(g);
        }
        /* Accept after reading: the daemon may have just closed its old connection. */
        if (wait[WAIT_LISTENER].revents != 0) {
            accept_connection(g);
        }
        if (wait[WAIT_RESTART].revents != 0) {
            restart_accept(g);
        }
        handle_deadlines(g);
        if (g->successor < 0) {
            restart_save_state(g);
        }
        if (g->restarting && armed_group_any_armed(g) && !armed_group_any_stopping(g)) {
            g->restarting = false;
            restart_begin(g);
        }
    }
    close_connection(g);
}

#include "live/peers/guardian_client.h"

#include "live/exec/child.h"
#include "live/request.h"
#include "system/spawn.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>
#include <utlist.h>

#define LINK_RETRY_MS    100  /* delay before the next attempt to connect */
#define LINK_REJECTED_MS 2000 /* reconnect delay after the guardian rejected the connection */
#define LINK_START_MS    1000 /* minimum interval between starts of a guardian */
#define LINK_READS       64   /* maximum messages read per event loop iteration */

enum link_phase {
    LINK_DISCONNECTED = 0,
    LINK_CONFIGURING, /* connected; the configuration is not yet acknowledged */
    LINK_UP,
};

struct armed { /* the last stop deadline that the guardian accepted for a group */
    struct guardian_request request;
    char *stop_list;
    bool known;       /* the guardian has the stop commands, so a renewal omits them */
    bool must_resend; /* send this deadline to a restarted guardian, even if it has passed */
};

struct guardian_link {
    struct live *live;
    enum link_phase phase;
    int fd;
    struct event *readable, *retry_timer;
    uint64_t number, setup_number; /* IDs of the last request and last configuration request */
    uint64_t instance;             /* ID of the last connected guardian; 0 if none */
    int64_t logged_fired_ms;       /* time of the last logged service stop by the guardian */
    struct child *starter;
    int64_t started_ms;
    struct guardian_link_call *calls;
    int n_armed;
    struct armed armed[GUARDIAN_GROUPS_MAX];
    char problem[256];
    char why[256]; /* current error, or ""; logged only when it changes */
};

/* Stores and logs an error, unless it repeats the previous one. */
__attribute__((format(printf, 2, 3))) static void report_error(
    struct guardian_link *link, const char *format, ...)
{
    char text[sizeof link->why];
    va_list args;

    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    if (strcmp(text, link->why) != 0) {
        memcpy(link->why, text, sizeof text);
        live_log(link->live, WORLD_ALERT, "guardian", text);
    }
}

static void disconnect_guardian(struct guardian_link *link)
{
    struct guardian_link_call *call;

    if (link->fd >= 0) {
        event_del(link->readable);
        close(link->fd);
        link->fd = -1;
    }
    link->phase = LINK_DISCONNECTED;
    DL_FOREACH(link->calls, call)
    {
        call->sent = false;
    }
    util_set_timer_ms(link->retry_timer, LINK_RETRY_MS);
}

static struct armed *find_deadline(struct guardian_link *link, const char *group)
{
    for (int i = 0; i < link->n_armed; i++) {
        if (strcmp(link->armed[i].request.group, group) == 0) {
            return &link->armed[i];
        }
    }
    return NULL;
}

static bool send_request(
    struct guardian_link *link, struct guardian_request *request, char *stop_list)
{
    struct armed *armed = stop_list != NULL ? find_deadline(link, request->group) : NULL;
    struct iovec parts[] = {
        {request, sizeof *request}, {stop_list, stop_list != NULL ? strlen(stop_list) + 1 : 0}};
    struct msghdr message = {.msg_iov = parts, .msg_iovlen = 2};

    if (armed != NULL) {
        armed->known = armed->known && strcmp(armed->stop_list, stop_list) == 0;
        message.msg_iovlen = armed->known ? 1 : 2;
    }
    request->head.number = ++link->number;
    if (sendmsg(link->fd, &message, MSG_DONTWAIT | MSG_NOSIGNAL) > 0) {
        return true;
    }
    if (errno != EAGAIN) {
        disconnect_guardian(link);
    }
    return false;
}

static void send_pending(struct guardian_link *link)
{
    struct guardian_link_call *call;

    for (int i = 0; i < link->n_armed && link->phase == LINK_UP; i++) {
        struct armed *armed = &link->armed[i];

        if (armed->must_resend && !send_request(link, &armed->request, armed->stop_list)) {
            util_set_timer_ms(link->retry_timer, LINK_RETRY_MS);
            return;
        }
        armed->must_resend = false;
    }
    DL_FOREACH(link->calls, call)
    {
        if (link->phase != LINK_UP) {
            return;
        }
        if (!call->sent) {
            call->sent = send_request(link, &call->request, call->stop_list);
            if (!call->sent) { /* socket buffer full: guardian suspended or very busy */
                util_set_timer_ms(link->retry_timer, LINK_RETRY_MS);
                return;
            }
        }
    }
}

/* Sends the hello and the watchdog settings, which the guardian needs before it can be armed. */
static bool send_greeting(struct guardian_link *link)
{
    const struct config *config = link->live->config;
    struct guardian_request request;
    bool ok;

    guardian_request_init(&request, GUARDIAN_HELLO, 0, "");
    ok = send_request(link, &request, NULL);
    guardian_request_init(&request, GUARDIAN_WATCHDOG, 0, "");
    if (config->peers->watchdog != NULL) {
        snprintf(request.path, sizeof request.path, "%s", config->peers->watchdog);
        request.budget_ms = (int32_t)config->peers->times.watchdog_ms;
    }
    ok = ok && send_request(link, &request, NULL);
    link->setup_number = link->number;
    return ok;
}

static void update_deadline(
    struct guardian_link *link, const struct guardian_link_call *call, bool done)
{
    struct armed *armed = find_deadline(link, call->request.group);

    if (call->request.head.op == GUARDIAN_QUERY) {
        return;
    }
    if (armed != NULL && !done) {
        armed->known = false;
    } else if (armed != NULL) {
        free(armed->stop_list);
        *armed = link->armed[--link->n_armed];
    }
    if (done && call->request.head.op == GUARDIAN_ARM && link->n_armed < GUARDIAN_GROUPS_MAX) {
        link->armed[link->n_armed++] = (struct armed){
            .request = call->request, .stop_list = strdup(call->stop_list), .known = true};
    }
}

static void complete_request(struct guardian_link *link, const struct guardian_answer *answer)
{
    struct guardian_link_call *call;

    DL_FOREACH(link->calls, call)
    {
        if (call->sent && call->request.head.number == answer->head.number) {
            update_deadline(link, call, answer->result == GUARDIAN_DONE);
            guardian_link_cancel(call);
            call->on_response(call->arg, answer, link->problem);
            return;
        }
    }
}

static void handle_config_reply(struct guardian_link *link, const struct guardian_answer *answer)
{
    bool refused = answer->result == GUARDIAN_REFUSED;

    if (answer->head.op == GUARDIAN_WATCHDOG) {
        link->problem[0] = 0;
        if (refused) {
            snprintf(
                link->problem, sizeof link->problem, "the hardware watchdog is unavailable: %.200s",
                answer->text);
        } else if (answer->uid != geteuid()) {
            snprintf(
                link->problem, sizeof link->problem,
                "baton-guardian runs as a different user than batond and may be unable to stop the "
                "resources; give baton-guardian.service the same drop-in as batond.service");
        }
        if (answer->text[0] != 0) {
            report_error(link, "hardware watchdog: %s", answer->text);
        }
    }
    if (answer->head.number == link->setup_number && link->phase == LINK_CONFIGURING) {
        bool new = link->instance != answer->instance;

        link->phase = LINK_UP;
        link->why[0] = 0;
        link->instance = answer->instance;
        if (new) {
            live_log(
                link->live, WORLD_INFO, "guardian", "connected to a new baton-guardian process");
        }
        for (int i = 0; i < link->n_armed; i++) {
            link->armed[i].known = false;
            link->armed[i].must_resend = link->armed[i].must_resend || new;
        }
        send_pending(link);
    }
}

/* Copies the guardian's report that it stopped the service into the daemon's log, once. */
static void log_service_stop(struct guardian_link *link, const struct guardian_answer *answer)
{
    bool fired = answer->state == GUARDIAN_FIRED || answer->state == GUARDIAN_FAILED;

    if (answer->result == GUARDIAN_DONE && fired && answer->fired_ms > link->logged_fired_ms) {
        link->logged_fired_ms = answer->fired_ms;
        live_log(link->live, WORLD_ALERT, "guardian", answer->text);
    }
}

static void handle_message(struct guardian_link *link, const void *message, size_t size)
{
    const struct guardian_answer *answer = message;
    const char *error = guardian_validate_answer(message, size);

    if (error != NULL) {
        report_error(link, "%s", error);
        disconnect_guardian(link);
        util_set_timer_ms(link->retry_timer, LINK_REJECTED_MS);
        return;
    }
    if (answer->result == GUARDIAN_BUSY || answer->result == GUARDIAN_BAD_REQUEST) {
        report_error(link, "baton-guardian rejected the connection: %s", answer->text);
        disconnect_guardian(link);
        util_set_timer_ms(link->retry_timer, LINK_REJECTED_MS);
        return;
    }
    log_service_stop(link, answer);
    if (answer->head.op == GUARDIAN_HELLO || answer->head.op == GUARDIAN_WATCHDOG) {
        handle_config_reply(link, answer);
    } else {
        complete_request(link, answer);
    }
}

static void on_readable(evutil_socket_t fd, short what, void *arg)
{
    struct guardian_link *link = arg;
    struct guardian_answer answer;

    (void)what;
    for (int i = 0; i < LINK_READS && link->fd == fd; i++) {
        ssize_t n = recv(fd, &answer, sizeof answer, MSG_DONTWAIT | MSG_TRUNC);

        if (n > 0) {
            handle_message(link, &answer, (size_t)n);
        } else if (n == 0 || errno != EAGAIN) {
            report_error(link, "lost the connection to baton-guardian");
            disconnect_guardian(link);
            event_active(link->retry_timer, EV_TIMEOUT, 0);
        } else {
            return;
        }
    }
}

static bool format_socket_path(struct guardian_link *link, char *path, size_t size)
{
    const struct config *config = link->live->config;
    int len = config->peers->guardian_socket != NULL
                  ? snprintf(path, size, "%s", config->peers->guardian_socket)
                  : snprintf(path, size, "%s/guardian.sock", config->state_directory);

    return len > 0 && (size_t)len < size;
}

static void on_launcher_exited(void *arg, const struct child_result *result)
{
    struct guardian_link *link = arg;
    char text[200];

    link->starter = NULL;
    if (result->code != 0) {
        child_format_exit(result, text, sizeof text);
        report_error(link, "baton-guardian could not be started: %s", text);
    }
    event_active(link->retry_timer, EV_TIMEOUT, 0);
}

static void spawn_guardian(struct guardian_link *link)
{
    char program[512], log[512], to[sizeof((struct sockaddr_un *)NULL)->sun_path];
    const char *argv[] = {program, "--detach", "--socket", to, "--log", log, NULL};
    struct child_setup setup = {
        /* The guardian needs capabilities to remove floating addresses. */
        .program = {.argv = argv, .inherits_capabilities = true},
        .output_max = 1024,
        .errors_min = 512,
        .done = on_launcher_exited,
        .arg = link,
    };
    int64_t now_ms = live_uptime_us() / 1000;
    char why[200] = "";

    if (link->starter != NULL || now_ms - link->started_ms < LINK_START_MS ||
        !format_socket_path(link, to, sizeof to)) {
        return;
    }
    link->started_ms = now_ms;
    spawn_find_helper(
        "baton-guardian", "BATON_GUARDIAN", BATON_GUARDIAN_PATH, program, sizeof program);
    snprintf(log, sizeof log, "%s/guardian.log", link->live->config->state_directory);
    link->starter = child_start(link->live->children, &setup, why, sizeof why);
    if (link->starter == NULL) {
        report_error(link, "baton-guardian could not be started: %s", why);
    }
}

static bool open_socket(struct guardian_link *link)
{
    struct sockaddr_un to = {.sun_family = AF_UNIX};

    if (!format_socket_path(link, to.sun_path, sizeof to.sun_path)) {
        report_error(
            link, "the path of baton-guardian's socket is too long; configure a shorter one");
        return false;
    }
    link->fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (link->fd >= 0 && connect(link->fd, (struct sockaddr *)&to, sizeof to) == 0) {
        return event_assign(
                   link->readable, link->live->base, link->fd, EV_READ | EV_PERSIST, on_readable,
                   link) == 0 &&
               event_add(link->readable, NULL) == 0;
    }
    if (errno == ENOENT || errno == ECONNREFUSED) {
        spawn_guardian(link);
    } else {
        report_error(
            link, "can't connect to baton-guardian at %s: %s", to.sun_path, strerror(errno));
    }
    return false;
}

static void connect_guardian(struct guardian_link *link)
{
    if (link->live->config->peers == NULL) {
        return;
    }
    if (!open_socket(link)) {
        if (link->fd >= 0) {
            close(link->fd);
            link->fd = -1;
        }
        util_set_timer_ms(link->retry_timer, LINK_RETRY_MS);
        return;
    }
    link->phase = LINK_CONFIGURING;
    if (!send_greeting(link) && link->fd >= 0) {
        disconnect_guardian(link);
    }
}

static void on_reconnect(evutil_socket_t fd, short what, void *arg)
{
    struct guardian_link *link = arg;

    (void)fd;
    (void)what;
    if (link->phase == LINK_DISCONNECTED) {
        connect_guardian(link);
    } else {
        send_pending(link);
    }
}

struct guardian_link *guardian_link_new(struct live *live)
{
    struct guardian_link *link = calloc(1, sizeof *link);

    link->live = live;
    link->fd = -1;
    link->started_ms = INT64_MIN / 2;
    link->readable = event_new(live->base, -1, EV_READ, on_readable, link);
    link->retry_timer = event_new(live->base, -1, 0, on_reconnect, link);
    return link;
}

void guardian_link_free(struct guardian_link *link)
{
    if (link == NULL) {
        return;
    }
    while (link->calls != NULL) {
        guardian_link_cancel(link->calls);
    }
    for (int i = 0; i < link->n_armed; i++) {
        free(link->armed[i].stop_list);
    }
    child_kill(link->starter);
    event_free(link->readable);
    event_free(link->retry_timer);
    if (link->fd >= 0) {
        close(link->fd);
    }
    free(link);
}

void guardian_link_reload(struct guardian_link *link)
{
    if (link->phase == LINK_DISCONNECTED) {
        return; /* The configuration is sent on connect. */
    }
    link->phase = LINK_CONFIGURING;
    if (!send_greeting(link) && link->fd >= 0) {
        disconnect_guardian(link);
    }
}

void guardian_link_submit(struct guardian_link *link, struct guardian_link_call *call)
{
    call->link = link;
    call->sent = false;
    DL_APPEND(link->calls, call);
    if (link->phase == LINK_UP && link->problem[0] != 0 && call->request.head.op == GUARDIAN_ARM) {
        send_greeting(link); /* The watchdog may have become available. */
    }
    if (link->phase == LINK_UP) {
        send_pending(link);
    } else if (
        link->phase == LINK_DISCONNECTED && !event_pending(link->retry_timer, EV_TIMEOUT, NULL)) {
        connect_guardian(link);
    }
}

void guardian_link_cancel(struct guardian_link_call *call)
{
    if (call->link != NULL) {
        DL_DELETE(call->link->calls, call);
        call->link = NULL;
    }
}

const char *guardian_link_error(const struct guardian_link *link)
{
    return link->why;
}

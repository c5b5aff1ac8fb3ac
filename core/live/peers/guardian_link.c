#include "live/peers/guardian_client.h"

#include "live/exec/child.h"
#include "live/internal.h"
#include "system/spawn.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>
#include <utlist.h>

#define LINK_AGAIN_MS     100  /* until the next try to connect */
#define LINK_SENT_AWAY_MS 2000 /* until the next try if the guardian has sent us away */
#define LINK_START_MS     1000 /* between two starts of a guardian */
#define LINK_READS        64   /* in one turn of the loop */

enum link_phase {
    LINK_AWAY = 0,
    LINK_TELLING, /* connected; not all of the configuration is answered yet */
    LINK_UP,
};

struct armed { /* what the guardian was armed with last */
    struct guardian_request request;
    char *stop_list;
    bool known; /* the guardian has this stop list, so a renewal need not carry it */
    bool owed;  /* to a new guardian, whose predecessor has died; too late or not */
};

struct guardian_link {
    struct live *live;
    enum link_phase phase;
    int fd;
    struct event *readable, *again;
    uint64_t number, setup_number; /* last that was sent; last of the configuration */
    uint64_t instance;             /* of the guardian that was there last; 0: none */
    int64_t logged_fired_ms;       /* the last time it did its work that the log has */
    struct child *starter;
    int64_t started_ms;
    struct guardian_link_call *calls;
    int n_armed;
    struct armed armed[GUARDIAN_GROUPS_MAX];
    char problem[256];
    char why[256]; /* what is wrong now, said once */
};

/* ---- What is wrong ----------------------------------------------------------------------- */

static void tell_log(struct guardian_link *link, enum world_level level, const char *text)
{
    struct world *world = live_world(link->live);

    world->ops->log(world, &(struct world_log){.level = level, .event = "guardian", .text = text});
}

__attribute__((format(printf, 2, 3))) static void complain(
    struct guardian_link *link, const char *format, ...)
{
    char text[sizeof link->why];
    va_list args;

    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    if (strcmp(text, link->why) != 0) {
        memcpy(link->why, text, sizeof text);
        tell_log(link, WORLD_ALERT, text);
    }
}

static void try_later(struct guardian_link *link, int delay_ms)
{
    event_add(link->again, &(struct timeval){delay_ms / 1000, delay_ms % 1000 * 1000});
}

static void hang_up(struct guardian_link *link)
{
    struct guardian_link_call *call;

    if (link->fd >= 0) {
        event_del(link->readable);
        close(link->fd);
        link->fd = -1;
    }
    link->phase = LINK_AWAY;
    DL_FOREACH(link->calls, call)
    {
        call->sent = false;
    }
    try_later(link, LINK_AGAIN_MS);
}

/* ---- Sending ----------------------------------------------------------------------------- */

static struct armed *find_armed(struct guardian_link *link, const char *group)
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
    struct armed *armed = stop_list != NULL ? find_armed(link, request->group) : NULL;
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
        hang_up(link);
    }
    return false;
}

static void send_calls(struct guardian_link *link)
{
    struct guardian_link_call *call;

    for (int i = 0; i < link->n_armed && link->phase == LINK_UP; i++) {
        struct armed *armed = &link->armed[i];

        if (armed->owed && !send_request(link, &armed->request, armed->stop_list)) {
            try_later(link, LINK_AGAIN_MS);
            return;
        }
        armed->owed = false;
    }
    DL_FOREACH(link->calls, call)
    {
        if (link->phase != LINK_UP) {
            return;
        }
        if (!call->sent) {
            call->sent = send_request(link, &call->request, call->stop_list);
            if (!call->sent) { /* its queue is full: it is stopped, or very busy */
                try_later(link, LINK_AGAIN_MS);
                return;
            }
        }
    }
}

/* Hello and the watchdog: what a guardian must know before it can be armed. */
static bool send_configuration(struct guardian_link *link)
{
    const struct config *config = live_config(link->live);
    struct guardian_request request;
    bool good;

    guardian_request_begin(&request, GUARDIAN_HELLO, 0, "");
    good = send_request(link, &request, NULL);
    guardian_request_begin(&request, GUARDIAN_WATCHDOG, 0, "");
    if (config->peers->watchdog != NULL) {
        snprintf(request.path, sizeof request.path, "%s", config->peers->watchdog);
        request.budget_ms = (int32_t)config->peers->times.watchdog_ms;
    }
    good = good && send_request(link, &request, NULL);
    link->setup_number = link->number;
    return good;
}

/* ---- Its answers ------------------------------------------------------------------------- */

static void record_answer(
    struct guardian_link *link, const struct guardian_link_call *call, bool done)
{
    struct armed *armed = find_armed(link, call->request.group);

    if (call->request.head.op == GUARDIAN_ASK) {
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

static void take_call(struct guardian_link *link, const struct guardian_answer *answer)
{
    struct guardian_link_call *call;

    DL_FOREACH(link->calls, call)
    {
        if (call->sent && call->request.head.number == answer->head.number) {
            record_answer(link, call, answer->word == GUARDIAN_DONE);
            guardian_link_forget(call);
            call->answered(call->arg, answer, link->problem);
            return;
        }
    }
}

static void take_setup_answer(struct guardian_link *link, const struct guardian_answer *answer)
{
    bool refused = answer->word == GUARDIAN_REFUSED;

    if (answer->head.op == GUARDIAN_WATCHDOG) {
        link->problem[0] = 0;
        if (refused) {
            snprintf(
                link->problem, sizeof link->problem, "without the hardware watchdog: %.200s",
                answer->text);
        } else if (answer->uid != geteuid()) {
            snprintf(
                link->problem, sizeof link->problem,
                "it runs as another user than batond and may be unable to stop the resources; give "
                "baton-guardian.service the drop-in of batond.service");
        }
        if (answer->text[0] != 0) {
            complain(link, "hardware watchdog: %s", answer->text);
        }
    }
    if (answer->head.number == link->setup_number && link->phase == LINK_TELLING) {
        bool new = link->instance != answer->instance;

        link->phase = LINK_UP;
        link->why[0] = 0;
        link->instance = answer->instance;
        if (new) {
            tell_log(link, WORLD_INFO, "connected to a new guardian");
        }
        for (int i = 0; i < link->n_armed; i++) {
            link->armed[i].known = false;
            link->armed[i].owed = link->armed[i].owed || new;
        }
        send_calls(link);
    }
}

/* What it had to do, for whoever reads the daemon's log only. */
static void tell_fired(struct guardian_link *link, const struct guardian_answer *answer)
{
    bool fired = answer->state == GUARDIAN_FIRED || answer->state == GUARDIAN_FAILED;

    if (answer->word == GUARDIAN_DONE && fired && answer->fired_ms > link->logged_fired_ms) {
        link->logged_fired_ms = answer->fired_ms;
        tell_log(link, WORLD_ALERT, answer->text);
    }
}

static void take_answer(struct guardian_link *link, const void *message, size_t size)
{
    const struct guardian_answer *answer = message;
    const char *wrong = guardian_answer_check(message, size);

    if (wrong != NULL) {
        complain(link, "%s", wrong);
        hang_up(link);
        try_later(link, LINK_SENT_AWAY_MS);
        return;
    }
    if (answer->word == GUARDIAN_BUSY || answer->word == GUARDIAN_STRANGE) {
        complain(link, "the guardian: %s", answer->text);
        hang_up(link);
        try_later(link, LINK_SENT_AWAY_MS);
        return;
    }
    tell_fired(link, answer);
    if (answer->head.op == GUARDIAN_HELLO || answer->head.op == GUARDIAN_WATCHDOG) {
        take_setup_answer(link, answer);
    } else {
        take_call(link, answer);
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
            take_answer(link, &answer, (size_t)n);
        } else if (n == 0 || errno != EAGAIN) {
            complain(link, "the guardian has gone");
            hang_up(link);
            event_active(link->again, EV_TIMEOUT, 0);
        } else {
            return;
        }
    }
}

/* ---- Starting one ------------------------------------------------------------------------ */

static bool socket_path(struct guardian_link *link, char *path, size_t size)
{
    const struct config *config = live_config(link->live);
    int len = config->peers->guardian_socket != NULL
                  ? snprintf(path, size, "%s", config->peers->guardian_socket)
                  : snprintf(path, size, "%s/guardian.sock", config->state_directory);

    return len > 0 && (size_t)len < size;
}

static void on_started(void *arg, const struct child_result *result)
{
    struct guardian_link *link = arg;
    char text[200];

    link->starter = NULL;
    if (result->code != 0) {
        child_say(result, text, sizeof text);
        complain(link, "no guardian could be started: %s", text);
    }
    event_active(link->again, EV_TIMEOUT, 0);
}

static void start_one(struct guardian_link *link)
{
    char program[512], log[512], to[sizeof((struct sockaddr_un *)NULL)->sun_path];
    const char *argv[] = {program, "--detach", "--socket", to, "--log", log, NULL};
    struct child_setup setup = {
        .program = {.argv = argv, .lends = true}, /* it takes addresses away */
        .output_max = 1024,
        .errors_min = 512,
        .done = on_started,
        .arg = link,
    };
    int64_t now_ms = live_now_us() / 1000;
    char why[200] = "";

    if (link->starter != NULL || now_ms - link->started_ms < LINK_START_MS ||
        !socket_path(link, to, sizeof to)) {
        return;
    }
    link->started_ms = now_ms;
    spawn_find("baton-guardian", "BATON_GUARDIAN", BATON_GUARDIAN_PATH, program, sizeof program);
    snprintf(log, sizeof log, "%s/guardian.log", live_config(link->live)->state_directory);
    link->starter = child_start(live_children(link->live), &setup, why, sizeof why);
    if (link->starter == NULL) {
        complain(link, "no guardian could be started: %s", why);
    }
}

/* ---- Connecting -------------------------------------------------------------------------- */

static bool connect_to(struct guardian_link *link)
{
    struct sockaddr_un to = {.sun_family = AF_UNIX};

    if (!socket_path(link, to.sun_path, sizeof to.sun_path)) {
        complain(link, "the guardian's socket has a path that is too long; set a shorter one");
        return false;
    }
    link->fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (link->fd >= 0 && connect(link->fd, (struct sockaddr *)&to, sizeof to) == 0) {
        return event_assign(
                   link->readable, live_base(link->live), link->fd, EV_READ | EV_PERSIST,
                   on_readable, link) == 0 &&
               event_add(link->readable, NULL) == 0;
    }
    if (errno == ENOENT || errno == ECONNREFUSED) {
        start_one(link);
    } else {
        complain(link, "the guardian can't be reached by %s: %s", to.sun_path, strerror(errno));
    }
    return false;
}

static void try_to_connect(struct guardian_link *link)
{
    if (live_config(link->live)->peers == NULL) {
        return;
    }
    if (!connect_to(link)) {
        if (link->fd >= 0) {
            close(link->fd);
            link->fd = -1;
        }
        try_later(link, LINK_AGAIN_MS);
        return;
    }
    link->phase = LINK_TELLING;
    if (!send_configuration(link) && link->fd >= 0) {
        hang_up(link);
    }
}

static void on_again(evutil_socket_t fd, short what, void *arg)
{
    struct guardian_link *link = arg;

    (void)fd;
    (void)what;
    if (link->phase == LINK_AWAY) {
        try_to_connect(link);
    } else {
        send_calls(link);
    }
}

/* ---- For others -------------------------------------------------------------------------- */

struct guardian_link *guardian_link_new(struct live *live)
{
    struct guardian_link *link = calloc(1, sizeof *link);

    link->live = live;
    link->fd = -1;
    link->started_ms = INT64_MIN / 2;
    link->readable = event_new(live_base(live), -1, EV_READ, on_readable, link);
    link->again = event_new(live_base(live), -1, 0, on_again, link);
    return link;
}

void guardian_link_free(struct guardian_link *link)
{
    if (link == NULL) {
        return;
    }
    while (link->calls != NULL) {
        guardian_link_forget(link->calls);
    }
    for (int i = 0; i < link->n_armed; i++) {
        free(link->armed[i].stop_list);
    }
    child_stop(link->starter);
    event_free(link->readable);
    event_free(link->again);
    if (link->fd >= 0) {
        close(link->fd);
    }
    free(link);
}

void guardian_link_send(struct guardian_link *link)
{
    if (link->phase == LINK_AWAY) {
        return; /* it is told when it is there */
    }
    link->phase = LINK_TELLING;
    if (!send_configuration(link) && link->fd >= 0) {
        hang_up(link);
    }
}

void guardian_link_call(struct guardian_link *link, struct guardian_link_call *call)
{
    call->link = link;
    call->sent = false;
    DL_APPEND(link->calls, call);
    if (link->phase == LINK_UP && link->problem[0] != 0 && call->request.head.op == GUARDIAN_ARM) {
        send_configuration(link); /* The watchdog may have become available. */
    }
    if (link->phase == LINK_UP) {
        send_calls(link);
    } else if (link->phase == LINK_AWAY && !event_pending(link->again, EV_TIMEOUT, NULL)) {
        try_to_connect(link);
    }
}

void guardian_link_forget(struct guardian_link_call *call)
{
    if (call->link != NULL) {
        DL_DELETE(call->link->calls, call);
        call->link = NULL;
    }
}

const char *guardian_link_why(const struct guardian_link *link)
{
    return link->why;
}

/* The clients' open sessions. They follow the floating address, and the service has room for
 * SESSIONS_MAX of them. A full web server closes further connections; an SMTP server may say 421;
 * any other service leaves them in the kernel's queue. */
#include "base/memory.h"
#include "base/text.h"
#include "sim/world/internal.h"

#include <stdcountof.h>
#include <stdio.h>

#define SESSIONS_MAX 100
#define SESSIONS_FEW 20
#define RECONNECT_MS                                                                               \
    2000 /* until the clients have filled a service that has just begun to work                    \
          */
#define KEEP_ALIVE_MS 120000 /* between two answers in an idle session, as in Dovecot's IDLE */
#define REFILL_MS     80000  /* between two writes to the buffer of a slow download */
#define BUSY_MS       10000 /* for which a busy service leaves a connection in the kernel's queue */
#define HTTP_PORT     80
#define SMTP_PORT     25
#define NEVER         9999 /* as a time in the output of probe/sessions.sh */

void sessions_apply_fault(struct sim *sim, enum sim_fault_kind kind)
{
    struct sim_sessions *sessions = &sim->sessions;

    if (kind == SIM_CLOSE_SESSIONS) {
        *sessions = (struct sim_sessions){0};
    } else if (kind == SIM_OVERLOAD) {
        sessions->are_too_many = sessions->are_wanted = true;
    } else if (kind == SIM_REFUSE_SESSIONS) {
        sessions->are_refused = true;
    } else {
        sessions->are_wanted = true;
        sessions->are_downloads = kind == SIM_DOWNLOAD_SESSIONS;
        sessions->are_forked = kind == SIM_FORKED_SESSIONS;
        sessions->are_idle = kind == SIM_IDLE_SESSIONS;
        sessions->are_busy = kind == SIM_BUSY_SESSIONS;
    }
}

void sessions_update(struct sim *sim, int answering)
{
    struct sim_sessions *sessions = &sim->sessions;

    if (sessions->are_open && !sim_is_node_serving(sim, sessions->node)) {
        sessions->are_open = false;
    }
    if (answering != GROUP_NOBODY && sessions->are_wanted) {
        if (!sessions->are_open || sessions->node != answering) {
            sessions->opened_ms = sim->now_ms;
        }
        sessions->are_open = true;
        sessions->node = answering;
        sessions->stalled_ms = 0;
    } else if (sessions->are_open && sessions->stalled_ms == 0) {
        sessions->stalled_ms = sim->now_ms;
    }
}

static bool are_open_on(const struct sim *sim, int node)
{
    return sim->sessions.are_open && sim->sessions.node == node;
}

bool sim_is_service_full(const struct sim *sim, int node)
{
    const struct sim_sessions *sessions = &sim->sessions;

    return are_open_on(sim, node) && sessions->are_too_many && sessions->stalled_ms == 0 &&
           sim->now_ms >= sessions->opened_ms + RECONNECT_MS;
}

enum event_end sessions_connect(const struct sim *sim, int node, int port)
{
    if (!sim_is_service_full(sim, node)) {
        return END_ANSWERED;
    }
    if (port == SMTP_PORT && sim->sessions.are_refused) {
        return END_FULL;
    }
    return port == HTTP_PORT ? END_CLOSED : END_NO_RESPONSE;
}

int64_t sessions_delay_ms(const struct sim *sim, int node)
{
    return are_open_on(sim, node) && sim->sessions.are_busy ? BUSY_MS : 0;
}

static int count_open(const struct sim *sim, int node)
{
    const struct sim_sessions *sessions = &sim->sessions;
    bool have_filled = sessions->are_too_many && sim->now_ms >= sessions->opened_ms + RECONNECT_MS;

    if (!are_open_on(sim, node)) {
        return 0;
    }
    return have_filled ? SESSIONS_MAX : SESSIONS_FEW;
}

/* The model has one set of sessions, which shows on each port that Baton has asked about. */
static void add_counted_port(struct sim *sim, int port)
{
    for (size_t i = 0; i < countof(sim->counted_port); i++) {
        if (sim->counted_port[i] == 0 || sim->counted_port[i] == port) {
            sim->counted_port[i] = (uint16_t)port;
            return;
        }
    }
}

void sessions_build_output(struct sim *sim, struct event *event, int port)
{
    const struct sim_sessions *sessions = &sim->sessions;
    bool has_hung = sessions->stalled_ms != 0;
    bool is_stalled = has_hung && !(sessions->are_forked && sim_has_hung_service(sim, event->node));
    int64_t written_ms = is_stalled ? sessions->stalled_ms : sim->now_ms;
    int count = count_open(sim, event->node);
    int draining = sessions->are_downloads ? count : 0;
    int waiting = is_stalled && !sessions->are_idle ? count - draining : 0;
    bool is_left_queued = sessions->are_too_many && port != HTTP_PORT;
    char text[256];

    add_counted_port(sim, port);
    if (sessions->are_idle || sessions->are_downloads) {
        written_ms -=
            (written_ms - sessions->opened_ms) % (sessions->are_idle ? KEEP_ALIVE_MS : REFILL_MS);
    }

    long long age = (sim->now_ms - written_ms) / 1000;
    bool lacks_room = draining > 0 && sim->now_ms - written_ms < REFILL_MS;

    snprintf(
        text, sizeof text,
        "open=%d queued=%d spoke=%lld answered=%lld served=%d waiting=%d waited=%lld\n"
        "draining=%d fed=%d moved=%lld\nhere=%d older=0 older_here=0 inodes=%d ports=%d\n",
        count, has_hung || is_left_queued || sessions->are_busy, draining > 0 ? 0 : age,
        draining > 0 ? NEVER : age, is_stalled ? draining : count, waiting, waiting > 0 ? age : 0,
        draining, lacks_room ? 0 : NEVER, (long long)written_ms, count, count, port);
    memory_replace_string(&event->payload->out, text);
}

void sessions_list_connections(struct sim *sim, struct event *event)
{
    int count = count_open(sim, event->node);
    char text[256] = "";
    struct text_buffer out = {text, sizeof text, 0};

    for (size_t i = 0; count > 0 && i < countof(sim->counted_port); i++) {
        if (sim->counted_port[i] != 0) {
            text_append(&out, "%d %d\n", sim->counted_port[i], count);
        }
    }
    memory_replace_string(&event->payload->out, text);
}

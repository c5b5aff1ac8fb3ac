/* The clients' open sessions. They follow the floating address, and the service has room for
 * SESSIONS_MAX of them. A full web server closes further connections; any other service leaves them
 * in the kernel's queue. */
#include "base/memory.h"
#include "sim/world/internal.h"

#include <stdio.h>

#define SESSIONS_MAX 100
#define SESSIONS_FEW 20
#define RECONNECT_MS                                                                               \
    2000 /* until the clients have filled a service that has just begun to work                    \
          */
#define KEEP_ALIVE_MS 120000 /* between two answers in an idle session, as in Dovecot's IDLE */
#define BUSY_MS       4000 /* for which a busy service leaves a connection in the kernel's queue */
#define HTTP_PORT     80

void sessions_apply_fault(struct sim *sim, enum sim_fault_kind kind)
{
    struct sim_sessions *sessions = &sim->sessions;

    if (kind == SIM_CLOSE_SESSIONS) {
        *sessions = (struct sim_sessions){0};
    } else if (kind == SIM_OVERLOAD) {
        sessions->are_too_many = sessions->are_wanted = true;
    } else {
        sessions->are_wanted = true;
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
    return port == HTTP_PORT ? END_CLOSED : END_NO_RESPONSE;
}

int64_t sessions_delay_ms(const struct sim *sim, int node)
{
    return are_open_on(sim, node) && sim->sessions.are_busy ? BUSY_MS : 0;
}

void sessions_build_output(struct sim *sim, struct event *event)
{
    const struct sim_sessions *sessions = &sim->sessions;
    bool is_stalled = sessions->stalled_ms != 0;
    int64_t answered_ms = is_stalled ? sessions->stalled_ms : sim->now_ms;
    int count = sessions->are_too_many ? SESSIONS_MAX : SESSIONS_FEW;
    int waiting = is_stalled && !sessions->are_idle ? count : 0;
    char text[128];

    if (sessions->are_idle) {
        answered_ms -= (answered_ms - sessions->opened_ms) % KEEP_ALIVE_MS;
    }

    long long age = (sim->now_ms - answered_ms) / 1000;

    snprintf(
        text, sizeof text,
        "open=%d queued=%d spoke=%lld answered=%lld served=%d waiting=%d waited=%lld\n",
        are_open_on(sim, event->node) ? count : 0, sessions->are_too_many || sessions->are_busy,
        age, age, is_stalled ? 0 : count, waiting, waiting > 0 ? age : 0);
    memory_replace_string(&event->payload->out, text);
}

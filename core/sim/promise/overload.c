/* No harm: a busy service is left alone. */
#include "internal.h"

#define STALE_MS       45000 /* from the end of a fault until no probe is waiting for it any more */
#define PAUSE_MS       MINUTE_MS /* the least that counts as a pause */

#define FIRST_PAUSE_MS 90000  /* as baton-rules(7) states it */
#define WINDOW_MS      600000 /* the default of restarts_within */
#define SLACK_MS       15000

/* Returns the tries that one fault gets without a pause. */
static int count_free_tries(const struct promise *p)
{
    int count = p->sim->n_nodes - 1;

    for (int i = 0; i < p->policy.rules.n_remediations; i++) {
        count += promise_is_restart(p, i) ? p->policy.rules.remediation[i].attempts_max : 0;
    }
    return count;
}

static int64_t find_window_ms(const struct promise *p)
{
    for (int i = 0; i < p->policy.rules.n_remediations; i++) {
        if (promise_is_restart(p, i)) {
            return p->policy.rules.remediation[i].within_ms;
        }
    }
    return WINDOW_MS;
}

static bool listens(const struct promise *p, int node)
{
    if (node == GROUP_NOBODY) {
        return false;
    }

    const struct promise_node *n = &p->node[node];

    return (n->can.accepts || n->can.hangs) && !n->can.shows_defect && !n->silent.holds;
}

void overload_note_move(struct promise *p, const struct promise_move *move)
{
    bool is_restart =
        move->kind == GROUP_MOVE_REMEDIATION && promise_is_restart(p, move->remediation);

    if (is_restart ? listens(p, move->target)
                   : move->kind == GROUP_MOVE_FAILOVER && listens(p, move->from)) {
        bool was_well = !p->served.holds && p->served.before_ms >= find_window_ms(p);
        bool is_first = was_well && p->tries.last_ms < p->served.since_ms;

        p->tries.count = is_first ? 1 : p->tries.count + 1;
        p->tries.last_ms = p->sim->now_ms;
    }
}

bool overload_is_pausing(const struct promise *p)
{
    int pauses = p->tries.count - count_free_tries(p) + 1;

    return pauses > 0 && listens(p, p->status.owner) &&
           p->sim->now_ms < p->tries.last_ms + SLACK_MS +
                                group_backoff_ms(FIRST_PAUSE_MS, 2, pauses, find_window_ms(p));
}

/* True if Baton has nothing against the node but its load, and can ask its kernel. */
static bool has_only_load(const struct promise *p, int node)
{
    const struct promise_node *n = &p->node[node];

    for (int i = 0; i < p->policy.rules.n_probes; i++) {
        bool connects = p->policy.probe[i].confirmable;

        if ((n->failed_probes >> i & 1) != 0 && !connects) {
            return false;
        }
    }
    return has_lasted(p, p->served, STALE_MS) && has_lasted(p, n->reachable, STALE_MS) &&
           !has_occurred(n->hidden, p->sim->now_ms - STALE_MS) && !n->can.has_defect &&
           !n->can.fails_probe && !n->can.lacks_gateway;
}

/* 9. A service that still answers its open sessions is not interrupted. Only Linux shows them.
 * 10. Elsewhere it gets its restarts and one try on each standby, and then pauses. */
void overload_check_step(struct promise *p, const struct promise_step *step)
{
    const struct promise_move *move = &p->status.move;
    bool is_recent = p->sim->now_ms - p->overload.last_ms < PAUSE_MS;

    if (!sim_is_service_full(p->sim, step->node) || move->id == p->overload.move_id ||
        promise_may_lift(p, HOLD_OPEN_SESSIONS) || promise_may_lift(p, HOLD_SAME_FAULT)) {
        return;
    }
    if (p->sim->node[step->node].system != SIM_WINDOWS && has_only_load(p, step->node)) {
        promise_break(
            p, PROMISE_NO_HARM, "Baton drops the sessions that %s is answering",
            name_of(p, step->node));
    }
    p->overload.count = is_recent ? p->overload.count + 1 : 1;
    p->overload.last_ms = p->sim->now_ms;
    p->overload.move_id = move->id;
    if (p->overload.count > count_free_tries(p)) {
        promise_break(p, PROMISE_NO_HARM, "Baton interrupts a full service again without a pause");
    }
}

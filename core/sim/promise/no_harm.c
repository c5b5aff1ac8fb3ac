/* No harm: a stop needs a reason, as a start does. */
#include "base/names.h"
#include "internal.h"

#include <string.h>

#define RETURN_MS       15000 /* for the other servers, after all were silent */
#define FIRST_STATUS_MS 1000  /* from the start of batond until it has a status */
#define STALE_MS        30000 /* until the probes have passed often enough after a fault */
#define LAST_CHECK_MS   10000 /* from the beginning of a check until Baton acts on its result */
#define LEASE_MS        14000 /* of self-fencing, with the watchdog */
#define WITNESS_MS      45000 /* for a silent server whose service answers another node */

static bool has_only_instance(const struct promise *p, int node, int64_t since_ms)
{
    for (int i = 0; i < p->sim->n_nodes; i++) {
        bool is_awake = p->sim->node[i].on && !p->sim->node[i].hung;

        if (i != node && is_awake && has_occurred(p->node[i].instance, since_ms)) {
            return false;
        }
    }
    return p->node[node].instance.holds;
}

static bool is_planned(const struct promise_move *move)
{
    return move->kind == GROUP_MOVE_FAILBACK || move->kind == GROUP_MOVE_MANUAL;
}

/* True if the step is about a resource that a reload has added, and that has never worked. */
static bool is_on_new_resource(const struct promise *p, const struct promise_step *step)
{
    const struct sim_node *at = &p->sim->node[step->node];
    const char *name = p->policy.resource[step->action].sim_name;
    int i = names_find(NAMES_OF(at->resource, at->n_resources), name);

    return i >= 0 && at->resource[i].added && at->resource[i].optional;
}

static bool ends_service(const struct promise *p, const struct promise_step *step)
{
    if (step->kind == GROUP_STEP_REMEDIATION) {
        return promise_is_restart(p, step->action);
    }
    if (step->kind == GROUP_STEP_STOP) {
        return !is_on_new_resource(p, step) && !p->policy.rules.resource[step->action].optional;
    }
    return step->kind == GROUP_STEP_FENCE;
}

static bool has_probe(const struct promise *p, enum group_probe_role role, bool is_port)
{
    for (int i = 0; i < p->policy.rules.n_probes; i++) {
        const struct group_probe_rules *rules = &p->policy.rules.probe[i];

        if (rules->role == role && (!is_port || (rules->own && p->policy.probe[i].confirmable))) {
            return true;
        }
    }
    return false;
}

/* True if another node could have told Baton that the service's port answers. A full service
 * accepts no connection from it either. */
static bool has_witness(const struct promise *p, int node)
{
    for (int i = 0; i < p->sim->n_nodes && !sim_is_service_full(p->sim, node); i++) {
        if (i != node && has_lasted(p, p->node[i].reachable, MINUTE_MS) &&
            ability_is_link_clean(p->sim, SIM_NODE + i, SIM_NODE + node)) {
            return has_probe(p, GROUP_ROLE_NONE, true) && has_lasted(p, p->served, MINUTE_MS);
        }
    }
    return false;
}

/* True if the controller has always been outside the clients' network, and a standby could have got
 * a real answer from the service at the floating address. */
static bool is_answering_clients(const struct promise *p, int node)
{
    return has_lasted(p, p->outside, p->sim->now_ms - PROMISE_TICK_MS) &&
           promise_has_answer_probe(p) && has_witness(p, node);
}

/* True if the controller has lost the node for so long that it can't tell that from a failure. */
static bool is_cut_off(const struct promise *p, const struct promise_step *step)
{
    const struct promise_node *n = &p->node[step->node];
    int64_t now_ms = p->sim->now_ms;

    if (has_occurred(n->flaky, p->status.move.began_ms - STALE_MS)) {
        return true;
    }
    if (has_occurred(n->rejects, now_ms - ANSWER_MS) &&
        (!has_probe(p, GROUP_ROLE_NONE, true) || sim_is_service_full(p->sim, step->node))) {
        return true;
    }
    if (step->kind == GROUP_STEP_FENCE && !n->reachable.holds && n->was_incomplete) {
        return true;
    }
    if (p->policy.rules.n_fences == 0 ||
        !has_occurred(n->silent, step->kind == GROUP_STEP_FENCE ? now_ms - ANSWER_MS : now_ms)) {
        return false;
    }
    if (is_answering_clients(p, step->node) && !p->is_forced) {
        return false;
    }
    return now_ms - n->answered_ms >= WITNESS_MS || has_probe(p, GROUP_ROLE_HEARTBEAT, false) ||
           !has_witness(p, step->node);
}

/* Returns the price that covers the end of a working instance, or PROMISE_CAUSES. */
static enum promise_cause find_price(const struct promise *p, const struct promise_step *step)
{
    const struct promise_node *n = &p->node[step->node];
    int64_t decided_ms = p->status.move.began_ms;
    bool has_not_answered =
        step->kind == GROUP_STEP_FENCE && has_occurred(n->frozen, p->sim->now_ms - ANSWER_MS);
    bool has_lost_start = n->lost_start_ms > 0 && n->lost_start_ms >= decided_ms - LAST_CHECK_MS;

    if (has_not_answered || has_lost_start || has_occurred(n->faulty, decided_ms - LAST_CHECK_MS) ||
        has_occurred(n->overdue, decided_ms - FIRST_STATUS_MS)) {
        return PROMISE_ENDED_FAULT;
    }
    if (has_occurred(n->hidden, decided_ms - STALE_MS) && !has_witness(p, step->node)) {
        return PROMISE_HIDDEN_PORTS;
    }
    if (is_cut_off(p, step)) {
        return PROMISE_CUT_OFF;
    }
    if (n->worked_on.holds && n->can.restarted_ms != 0 &&
        n->can.restarted_ms <= p->running.since_ms + FIRST_STATUS_MS) {
        return PROMISE_UNSEEN_START;
    }
    return PROMISE_CAUSES;
}

/* 1. Baton ends the only serving instance only on command, for a planned move, or for a cause that
 * is still there. 5. That holds for a rescued instance too. */
static void check_reason(struct promise *p, const struct promise_step *step)
{
    const struct promise_move *move = &p->status.move;
    const struct promise_node *n = &p->node[step->node];
    const char *verb = step->kind == GROUP_STEP_FENCE ? "fences" : "stops the service on";
    bool was_lost = !n->can.can_start && !has_occurred(p->served, n->worked_on.since_ms - STALE_MS);
    bool shows_work = n->worked_on.holds && !was_lost && has_lasted(p, n->reachable, STALE_MS);
    bool serves = p->served.holds || (shows_work && !n->overdue.holds);
    bool is_ordered_away = orders_has_maintenance(p, step->node);
    bool is_ours = step->node == p->status.owner || (n->is_rescued && !is_ordered_away);

    if (!serves || !is_ours || n->faulty.holds ||
        !has_only_instance(p, step->node, move->began_ms - STALE_MS)) {
        return;
    }

    enum promise_cause price = find_price(p, step);

    if (step->node != p->status.owner && n->reachable.holds) {
        promise_break(
            p, PROMISE_NO_HARM, "Baton %s %s, which has the rescued and only instance", verb,
            name_of(p, step->node));
    } else if (price == PROMISE_CAUSES) {
        promise_break(
            p, PROMISE_NO_HARM, "Baton %s %s, although nothing is wrong there", verb,
            name_of(p, step->node));
    } else {
        cost_pay(p, price);
    }
}

void no_harm_update(struct promise *p)
{
    for (int i = 0; i < p->sim->n_nodes; i++) {
        struct promise_node *n = &p->node[i];
        bool has_cause = n->can.shows_defect || n->can.has_job || !n->can.has_share ||
                         p->sim->node[i].shuts_down;

        for (int probe = 0; probe < p->policy.rules.n_probes; probe++) {
            has_cause |= n->failures[probe] >= p->policy.rules.probe[probe].fall &&
                         !p->policy.probe[probe].warn_only;
        }
        period_set(p, &n->condemned, has_cause);
    }
}

/* The price "cut off": a login that fails while a resource is down or starting triggers the fence.
 * check_reason() judges that fence, and counts its seconds. */
static bool has_login_failed_in_start(const struct promise *p, const struct promise_node *n)
{
    bool has_just_failed =
        !n->reachable.holds && has_occurred(n->reachable, p->sim->now_ms - STALE_MS);

    return p->policy.rules.n_fences > 0 && n->was_incomplete && has_just_failed && !n->silent.holds;
}

/* 1. A probe is a cause only after `fall` failures in a row, or after its response timeout. */
static void check_patience(struct promise *p, const struct promise_move *move)
{
    const struct promise_node *n = &p->node[move->from];

    if (n->last_failed != 0 && !p->policy.has_own_health && !has_login_failed_in_start(p, n) &&
        has_lasted(p, p->running, p->notice_ms) &&
        !has_occurred(n->condemned, p->sim->now_ms - STALE_MS)) {
        promise_break(
            p, PROMISE_NO_HARM, "Baton gives up on %s before a probe has failed `fall` times",
            name_of(p, move->from));
    }
}

void no_harm_check_reset(struct promise *p, int node)
{
    const struct promise_node *n = &p->node[node];
    const struct sim_watcher *watcher = &p->sim->node[node].watcher;
    bool is_fenced = watcher->attempt >= watcher->last_created;
    bool has_expired = has_occurred(n->isolated, p->sim->now_ms - ANSWER_MS) &&
                       (n->isolated.holds || n->isolated.before_ms >= LEASE_MS);

    if (!p->served.holds || node != p->status.owner || n->faulty.holds || n->has_hung_watcher ||
        is_fenced) {
        return;
    }
    if (has_expired) {
        cost_pay(p, PROMISE_SELF_FENCED);
    } else {
        promise_break(
            p, PROMISE_NO_HARM, "%s fences itself, although nothing is wrong there",
            name_of(p, node));
    }
}

/* Returns the index of the service that has failed on every node, or -1. */
static int find_common_failure(const struct promise *p)
{
    for (int i = 1; i < p->sim->n_nodes; i++) {
        if (p->node[i].failed_resource != p->node[0].failed_resource ||
            p->node[i].has_failed_status != p->node[0].has_failed_status ||
            p->node[i].has_looped != p->node[0].has_looped) {
            return -1;
        }
    }
    return p->node[0].failed_resource;
}

/* 2. After the same check has failed on every node, moves go on only while no resource accepts
 * connections, or once the hold has had the time that the policy gives it. */
static void check_futile_move(struct promise *p, const struct promise_move *move)
{
    const struct promise_node *from = &p->node[move->from];
    bool has_own_fault = p->sim->node[move->from].disk_full ||
                         p->sim->node[move->from].lacks_carrier ||
                         !ability_is_link_clean(p->sim, SIM_NODE + move->from, SIM_GATEWAY);
    bool accepts = from->can.accepts && !from->silent.holds && has_probe(p, GROUP_ROLE_NONE, true);

    if (find_common_failure(p) >= 0 && accepts && !has_own_fault &&
        !promise_may_lift(p, HOLD_COMMON_FAULT)) {
        promise_break(
            p, PROMISE_NO_HARM,
            "Baton moves the service from %s, which accepts connections, although it has failed "
            "alike on every node",
            name_of(p, move->from));
    }
}

/* 2. It then retries only the failed resource, and those that start after it. */
static void check_retry(struct promise *p, const struct promise_step *step)
{
    int failed = find_common_failure(p);
    bool is_in_place =
        p->status.move.kind == GROUP_MOVE_RESTORE || p->status.move.kind == GROUP_MOVE_REMEDIATION;

    if (failed < 0 || !is_in_place || step->kind != GROUP_STEP_STOP ||
        p->policy.rules.resource[step->action].address) {
        return;
    }
    for (int i = step->action + 1; i < p->policy.rules.n_resources; i++) {
        if (strcmp(
                p->policy.resource[i].sim_name, p->sim->node[step->node].resource[failed].name) ==
            0) {
            promise_break(
                p, PROMISE_NO_HARM, "Baton restarts %s, although only %s has failed",
                p->policy.rules.resource[step->action].name, p->policy.rules.resource[i].name);
        }
    }
}

/* A policy's probe of the active node is one of the service. */
static bool fails_service_probe(const struct promise *p, int node)
{
    for (int i = 0; i < p->policy.rules.n_probes; i++) {
        const struct group_probe_rules *rules = &p->policy.rules.probe[i];

        if ((p->node[node].failed_probes >> i & 1) != 0 && rules->role == GROUP_ROLE_NONE &&
            rules->on == GROUP_ON_OWNER) {
            return true;
        }
    }
    return false;
}

/* 3. While the service works, each new fault of the owner tries an unrepaired node once. */
static void check_tries(struct promise *p, const struct promise_move *move)
{
    struct promise_node *from = &p->node[move->from];
    bool was_tried = (from->left_for >> move->target & 1) != 0;

    if (!p->served.holds || from->can.has_defect || !from->reachable.holds || !from->can.can_stop ||
        fails_service_probe(p, move->from)) {
        return;
    }
    from->left_for |= 1u << move->target;
    if (!p->node[move->target].is_unrepaired) {
        return;
    }
    cost_pay(p, PROMISE_UNREPAIRED);
    if (was_tried) {
        promise_break(
            p, PROMISE_NO_HARM, "Baton stops a working service again for %s, which is unrepaired",
            name_of(p, move->target));
    }
}

/* 4. No planned move goes to a node that is unhealthy or unrepaired, or fails a readiness check
 * that the owner does not fail. */
static void check_target(struct promise *p, const struct promise_move *move)
{
    const struct promise_node *n = &p->node[move->target];
    const char *name = name_of(p, move->target);
    int64_t round_ms = PROMISE_CHECK_MS + 2 * MINUTE_MS;

    if (has_lasted(p, n->lost, p->notice_ms)) {
        promise_break(p, PROMISE_NO_HARM, "a planned move goes to %s, which is unhealthy", name);
    } else if (promise_is_ordered(p, move)) {
        return; /* An operator may try such a node. */
    } else if (n->is_unrepaired && n->had_two_faults) {
        cost_pay(p, PROMISE_UNREPAIRED);
    } else if (n->is_unrepaired) {
        promise_break(p, PROMISE_NO_HARM, "a planned move goes to %s, which is unrepaired", name);
    } else if (
        has_lasted(p, n->unready, round_ms) &&
        !has_occurred(p->node[move->from].unready, p->sim->now_ms - round_ms)) {
        promise_break(
            p, PROMISE_NO_HARM, "a planned move goes to %s, which fails a readiness check", name);
    }
}

/* 6. A server that has been clear during its maintenance is not fenced without a person.
 * 7. When all servers were silent and one returns, the others get 15 s to return too. */
static void check_fence(struct promise *p, int node, bool is_ordered)
{
    bool has_just_ended = !is_ordered && !p->all_silent.holds &&
                          has_occurred(p->all_silent, p->sim->now_ms - RETURN_MS);

    if (p->node[node].is_spared) {
        promise_break(
            p, PROMISE_NO_HARM, "Baton fences %s, which is in maintenance", name_of(p, node));
    } else if (
        has_just_ended && p->all_silent.before_ms >= 20000 &&
        p->running.since_ms < p->all_silent.since_ms) {
        promise_break(
            p, PROMISE_NO_HARM, "Baton fences %s less than 15 s after all servers were silent",
            name_of(p, node));
    }
}

void no_harm_check_move(struct promise *p, const struct promise_move *move)
{
    bool is_ordered = promise_is_ordered(p, move);

    if (move->from == GROUP_NOBODY || (is_ordered && p->is_forced)) {
        return;
    }
    if (is_planned(move)) {
        /* A restored store may have a move that ended long ago. */
        bool is_stale = p->is_rolled_back && !has_lasted(p, p->running, FIRST_STATUS_MS);

        if (p->served.holds || !is_stale) {
            check_target(p, move);
        }
    } else if (move->kind == GROUP_MOVE_FAILOVER && !is_ordered) {
        check_patience(p, move);
        check_futile_move(p, move);
        check_tries(p, move);
        p->moved_ms = p->sim->now_ms;
    }
}

/* A command, a planned move or a policy's own restart is a reason to stop, but none to fence. */
void no_harm_check_step(struct promise *p, const struct promise_step *step)
{
    const struct promise_move *move = &p->status.move;
    bool is_ordered = promise_is_ordered(p, move);
    bool is_requested = move->kind == GROUP_MOVE_REMEDIATION &&
                        promise_is_restart(p, move->remediation) && p->policy.asks_restart;

    if (!ends_service(p, step) || (is_ordered && p->is_forced)) {
        return;
    }
    if (step->kind == GROUP_STEP_FENCE) {
        check_fence(p, step->node, is_ordered);
        check_reason(p, step);
    } else if (!is_ordered && !is_requested && !is_planned(move)) {
        check_reason(p, step);
        check_retry(p, step);
        overload_check_step(p, step);
    }
}

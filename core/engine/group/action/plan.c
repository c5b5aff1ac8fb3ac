/* Chooses the steps of an operation. operation.c runs them.
 *
 *   stop     [ask] (stop [kill])... status [sync]
 *            with a local mail queue: ask, drain, stop addresses, drain, stop..., drain, status
 *   start    [arm] [grant] (stop [kill])... [status of other nodes] start...
 *   repair   [arm] status, then as start; or the policy's action
 *   optional [stop [kill]]... [status of other nodes] start...
 *   fence    power... (status of the next node, fence)...
 *   drill    ask, [drain,] status of the next node, fence [status]
 *   adopt    grant */
#include "internal.h"

#include <assert.h>

#define STATUS_AGE_MAX_MS 2000 /* of a cached status on which a start may rely */

void plan_add_step(struct group_operation *op, enum group_step_kind kind, int node, int action)
{
    assert(op->count < GROUP_STEPS_MAX);
    op->list[op->count].kind = (uint8_t)kind;
    op->list[op->count].node = (uint8_t)node;
    op->list[op->count++].action = (uint8_t)action;
}

/* Adds stop and kill steps, from the last resource to the first. A stop has them for all resources,
 * other operations for those that they restart. With `drains`, the addresses go first, so that no
 * new mail arrives while the queue empties. Mail can still come by other ways, so only the stopped
 * queue proves that none is left. */
static void add_stop_steps(struct group *g, bool drains)
{
    struct group_operation *op = &g->operation;

    for (int pass = 0; pass < 2; pass++) {
        for (int i = g->rules.n_resources - 1; i >= 0; i--) {
            const struct group_resource_rules *r = &g->rules.resource[i];
            bool is_early = r->stops_first || (drains && r->address);
            bool is_wanted =
                progress_has_operation(g, DECISION_STOP) || op->restart[i] == GROUP_RESTART_YES;

            if (is_wanted && is_early == (pass == 0)) {
                plan_add_step(op, GROUP_STEP_STOP, op->node, i);
                plan_add_step(op, GROUP_STEP_KILL, op->node, i);
            }
        }
        if (drains) {
            plan_add_step(op, GROUP_STEP_DRAIN, op->node, GROUP_DRAIN_CLOSED);
        }
    }
}

bool plan_needs_status(const struct group *g, int node)
{
    const struct group_node_status *status = &g->node[node].status;

    return node != g->operation.node && !progress_has_operation(g, DECISION_FENCE) &&
           status->running == GROUP_NO && status->cached_ms != 0 &&
           g->operation.began_ms - status->cached_ms > STATUS_AGE_MAX_MS;
}

/* Adds a start. The first one follows a status check of each other node that counts as stopped only
 * by an old, cached status. */
static void add_start_step(struct group *g, int resource)
{
    struct group_operation *op = &g->operation;
    bool is_first = op->count == 0 || op->list[op->count - 1].kind != GROUP_STEP_START;
    bool follows_stop =
        op->count > 0 && op->list[op->count - 1].kind == GROUP_STEP_KILL; /* which may take long */

    for (int i = 0; is_first && i < g->n_nodes; i++) {
        bool has_cached_status = i != op->node && g->node[i].status.cached_ms != 0;

        if (plan_needs_status(g, i) || (follows_stop && has_cached_status)) {
            plan_add_step(op, GROUP_STEP_STATUS, i, 0);
        }
    }
    plan_add_step(op, GROUP_STEP_START, op->node, resource);
}

/* After a failed stop, a start or repair stops nothing. */
static bool may_restart(const struct group *g)
{
    int node = g->operation.node;

    return g->node[node].status.running == GROUP_YES && !timeout_in_stop_backoff(g, node);
}

/* Adds the steps that restart the chosen resources, and start all missing ones. The optional ones
 * follow in operations of their own. */
static void add_start_steps(struct group *g)
{
    struct group_operation *op = &g->operation;
    bool runs = g->node[op->node].status.running == GROUP_YES;

    add_stop_steps(g, false);
    for (int i = 0; i < group_count_essential(&g->rules); i++) {
        bool is_missing =
            restart_get_state(g, i) != GROUP_RESOURCE_RUNNING && op->restart[i] == GROUP_RESTART_NO;

        if (!runs || is_missing || op->restart[i] == GROUP_RESTART_YES) {
            add_start_step(g, i);
        }
    }
}

static void add_restart_steps(struct group *g, struct restart_causes causes)
{
    if (may_restart(g)) {
        restart_choose(g, causes);
    }
    add_start_steps(g);
}

void plan_restart_follower(struct group *g, int resource)
{
    g->operation.count = g->operation.cursor = 0;
    restart_choose(g, (struct restart_causes){resource, resource});
    add_start_steps(g);
}

static void add_optional_steps(struct group *g)
{
    struct group_operation *op = &g->operation;
    struct restart_causes causes = restart_find_causes(g, op->optional);

    for (int i = causes.first; i <= causes.last; i++) {
        if (restart_get_state(g, i) != GROUP_RESOURCE_STOPPED) {
            op->restart[i] = GROUP_RESTART_YES;
        }
    }
    add_stop_steps(g, false);
    for (int i = causes.first; i <= causes.last; i++) {
        add_start_step(g, i);
    }
}

/* Adds the steps of a repair. If only addresses are missing, they are restored without a restart,
 * because a lost address may be the reason why a probe fails. */
void plan_add_repair_steps(struct group *g)
{
    struct group_operation *op = &g->operation;
    int count = op->count;
    bool only_addresses = true;

    for (int i = 0; i < group_count_essential(&g->rules); i++) {
        if (restart_get_state(g, i) == GROUP_RESOURCE_STOPPED) {
            only_addresses = only_addresses && restart_is_independent(g, i);
            add_start_step(g, i);
        }
    }
    if (op->count == count || !only_addresses) {
        op->count = count;
        add_restart_steps(g, restart_find_for_repair(g));
    }
}

void plan_take_back_stops(struct group *g)
{
    g->operation.count = g->operation.cursor + 1;
    for (int i = 0; i < group_count_essential(&g->rules); i++) {
        if (restart_get_state(g, i) != GROUP_RESOURCE_RUNNING) {
            add_start_step(g, i);
        }
    }
}

/* Returns true if a planned move must first empty the mail queue of the operation's node. */
static bool must_drain(const struct group *g)
{
    return (g->local_mail >> g->operation.node & 1) != 0 && !g->intent.forced;
}

static void add_full_stop_steps(struct group *g, bool runs)
{
    struct group_operation *op = &g->operation;
    int target = g->intent.target;
    bool is_planned = progress_is_planned(g) && op->node == g->owner && op->node != target;
    bool drains = is_planned && must_drain(g);

    if (is_planned && runs) {
        plan_add_step(op, GROUP_STEP_ASK, target, 0);
        if (drains) {
            plan_add_step(op, GROUP_STEP_DRAIN, op->node, GROUP_DRAIN_OPEN);
        }
        if (!g->intent.by_operator) { /* Nobody is there to confirm that a dead target is off. */
            plan_add_step(op, GROUP_STEP_STATUS, target, 0);
        }
    }
    add_stop_steps(g, drains);
    plan_add_step(op, GROUP_STEP_STATUS, op->node, 0);
}

/* Adds the fence steps. A status check of the successor `next` precedes each fence method, so that
 * no node is fenced in favour of an unreachable one. */
static void add_fence_steps(struct group *g, int next)
{
    struct group_operation *op = &g->operation;

    if ((op->row->needs & DECISION_DRILL) != 0) {
        assert(g->rules.drill_fence > 0);
        assert(next != GROUP_NOBODY);
        plan_add_step(op, GROUP_STEP_ASK, next, 0);
        if (must_drain(g)) {
            plan_add_step(op, GROUP_STEP_DRAIN, op->node, GROUP_DRAIN_OPEN);
        }
        plan_add_step(op, GROUP_STEP_STATUS, next, 0);
        plan_add_step(op, GROUP_STEP_FENCE, op->node, g->rules.drill_fence - 1);
        return;
    }
    for (int i = 0; i < g->rules.n_fences && !g->shadow; i++) {
        if (i + 1 != g->rules.self_fence) {
            plan_add_step(op, GROUP_STEP_POWER, op->node, i);
        }
    }
    for (int i = 0; i < g->rules.n_fences; i++) {
        if (next != GROUP_NOBODY) {
            plan_add_step(op, GROUP_STEP_STATUS, next, 0);
        }
        plan_add_step(op, GROUP_STEP_FENCE, op->node, i);
    }
}

/* Returns true if the operation may start the service on a node that fences itself. */
static bool needs_watcher(const struct group *g)
{
    if (g->rules.self_fence <= 0 || g->shadow) {
        return false;
    }
    if (progress_has_operation(g, DECISION_REPAIR)) {
        return g->operation.node == g->owner &&
               !g->rules.remediation[g->repair.remediation].requirement;
    }
    return progress_has_operation(g, DECISION_START);
}

void plan_build(struct group *g, const struct situation_facts *facts)
{
    struct group_operation *op = &g->operation;
    const struct decision_row *row = op->row;
    int node = op->node;

    if (needs_watcher(g)) {
        plan_add_step(op, GROUP_STEP_ARM, node, 0);
    }
    switch (row->operation) {
    case DECISION_STOP:
        add_full_stop_steps(g, (facts->set & DECISION_RUNS) != 0);
        break;
    case DECISION_START:
        assert((facts->set & (DECISION_OTHER | DECISION_HIDDEN | DECISION_UNSEEN)) == 0);
        if (node != g->owner) {
            assert((facts->set & DECISION_CLEAR) != 0);
            plan_add_step(op, GROUP_STEP_GRANT, node, 0);
        }
        if (progress_is_ordered(g) && may_restart(g)) {
            restart_choose_ordered(g);
            add_start_steps(g);
        } else {
            add_restart_steps(g, restart_find_broken(g));
        }
        break;
    case DECISION_START_OPTIONAL:
        assert((facts->set & (DECISION_OTHER | DECISION_HIDDEN)) == 0);
        add_optional_steps(g);
        break;
    case DECISION_REPAIR:
        assert(g->repair.why != NULL);
        op->start_ms = g->rules.remediation[g->repair.remediation].action.deadline_ms;
        plan_add_step(
            op,
            g->rules.remediation[g->repair.remediation].restarts ? GROUP_STEP_STATUS
                                                                 : GROUP_STEP_REMEDIATION,
            node, g->repair.remediation);
        break;
    case DECISION_FENCE:
        add_fence_steps(g, facts->server[DECISION_NEXT]);
        break;
    default:
        assert(row->operation == DECISION_ADOPT);
        plan_add_step(op, GROUP_STEP_GRANT, node, 0);
    }
}

/* Never none: while the service is down and can be had, Baton does not wait idly. */
#include "internal.h"

#define IDLE_MS     (2 * MINUTE_MS)
#define RECOVERY_MS (2 * MINUTE_MS) /* after the share has returned to all nodes */
#define SLACK_MS    15000           /* for the checks that precede an action */

/* Returns a node on which the service could be had for the last `ms`, or GROUP_NOBODY. */
static int find_candidate(const struct promise *p, int64_t ms)
{
    for (int i = 0; i < p->sim->n_nodes; i++) {
        if (has_lasted(p, p->node[i].candidate, ms)) {
            return i;
        }
    }
    return GROUP_NOBODY;
}

/* Returns a healthy node that this outage has not tried, or GROUP_NOBODY. */
static int find_untried(const struct promise *p)
{
    for (int i = 0; i < p->sim->n_nodes; i++) {
        const struct promise_node *n = &p->node[i];

        if (!n->is_tried && has_lasted(p, n->candidate, p->notice_ms) &&
            has_lasted(p, n->healthy, p->notice_ms)) {
            return i;
        }
    }
    return GROUP_NOBODY;
}

/* Returns the index of the policy's restart, or -1. */
static int find_restart(const struct promise *p)
{
    for (int i = 0; i < p->policy.rules.n_remediations; i++) {
        if (promise_is_restart(p, i)) {
            return i;
        }
    }
    return -1;
}

static bool is_restarting(const struct promise *p)
{
    const struct promise_move *move = &p->status.move;

    return move->kind == GROUP_MOVE_REMEDIATION && promise_is_restart(p, move->remediation);
}

static bool is_move_delayed(const struct promise *p)
{
    return p->status.guard_waits ||
           has_occurred(p->no_share, p->sim->now_ms - RECOVERY_MS - SLACK_MS);
}

/* The condition table waits for somebody's job or upgrade, and for the probes after a start. */
static bool is_resource_awaited(const struct promise *p)
{
    if (p->status.owner == GROUP_NOBODY) {
        return false;
    }

    const struct ability *owner = &p->node[p->status.owner].can;
    int64_t longest_ms = sim_max_ms(p->start_ms, p->policy.rules.upgrade_wait_ms);
    bool has_not_served = owner->up_ms > p->served.since_ms;

    if (owner->has_job) {
        return p->sim->now_ms < sim_max_ms(p->fault_ms, p->running.since_ms) + longest_ms;
    }
    return has_not_served && p->sim->now_ms < owner->up_ms + p->start_ms;
}

/* Price: after a failure on every node, Baton stays where a resource accepts connections. */
static bool needs_repaired_standby(const struct promise *p)
{
    if (p->status.owner == GROUP_NOBODY || find_untried(p) != GROUP_NOBODY) {
        return false;
    }

    const struct promise_node *owner = &p->node[p->status.owner];

    return !owner->candidate.holds && owner->reachable.holds && owner->can.has_share &&
           (owner->can.accepts || owner->can.hangs);
}

/* Returns when the owner's present or last start began, whoever has begun it. */
static int64_t find_start_ms(const struct promise *p)
{
    const struct promise_node *owner = &p->node[p->status.owner];

    return owner->job.holds ? owner->job.since_ms : owner->can.up_ms;
}

/* Price: the doubled timeout also holds for a start that is not a step of a move. */
static bool has_long_start(const struct promise *p)
{
    if (p->status.owner == GROUP_NOBODY || find_untried(p) != GROUP_NOBODY) {
        return false;
    }
    return p->sim->now_ms < find_start_ms(p) + p->doubled_ms;
}

/* 1. Baton is never idle for over two minutes, or for over restarts_within after a restart that did
 * not help. */
static void check_idle(struct promise *p)
{
    int restart = find_restart(p);
    int64_t limit_ms = IDLE_MS;

    if (restart >= 0 && find_untried(p) == GROUP_NOBODY && p->restart_ms > 0) {
        int64_t due_ms = p->restart_ms + p->policy.rules.remediation[restart].within_ms;

        limit_ms = sim_max_ms(limit_ms, due_ms - p->busy_ms);
    }

    int node = find_candidate(p, IDLE_MS + SLACK_MS);

    if (node == GROUP_NOBODY || p->sim->now_ms - p->busy_ms <= limit_ms + SLACK_MS) {
        return;
    }
    if (needs_repaired_standby(p)) {
        promise_pay(p, PROMISE_REPAIRED_STANDBY, p->served.since_ms);
        p->busy_ms = p->sim->now_ms;
        return;
    }
    if (has_long_start(p)) {
        promise_pay(p, PROMISE_LONG_START, find_start_ms(p));
        p->busy_ms = p->excused_ms = p->sim->now_ms;
        return;
    }
    promise_break(
        p, PROMISE_NEVER_NONE, "Baton has been idle for %lld s, although %s could serve",
        (long long)(p->sim->now_ms - p->busy_ms) / 1000, name_of(p, node));
}

/* 1. A pool that has its quorum is idle while no member has the group. */
void never_none_check_pool(struct promise *p)
{
    if (!p->served.holds && has_lasted(p, p->unclaimed, IDLE_MS)) {
        promise_break(
            p, PROMISE_NEVER_NONE,
            "the service is down, and no member of the pool takes the group");
    }
}

/* 2. Baton does not repeat what has failed while something is untried. */
void never_none_check_move(struct promise *p, const struct promise_move *move)
{
    const struct promise_node *n = &p->node[move->target];
    const struct group_remediation_rules *repair = &p->policy.rules.remediation[move->remediation];
    bool is_repair = move->kind == GROUP_MOVE_REMEDIATION;
    int attempts = n->attempts[is_repair ? move->remediation : ATTEMPT_START];
    int untried = find_untried(p), restart = find_restart(p);

    if (!p->owed.holds || move->kind == GROUP_MOVE_EVICT || (is_repair && repair->on_any)) {
        return;
    }
    if (attempts < (is_repair ? repair->attempts_max : 1) || is_move_delayed(p)) {
        return;
    }
    if (untried != GROUP_NOBODY && n->is_tried) {
        promise_break(
            p, PROMISE_NEVER_NONE, "Baton repeats \"%s\" on %s, although it has not tried %s",
            is_repair ? repair->action.name : "start", name_of(p, move->target),
            name_of(p, untried));
    } else if (
        is_repair && restart > move->remediation && p->restart_ms == 0 &&
        has_lasted(p, n->candidate, p->notice_ms) && !repair->restarts) {
        promise_break(
            p, PROMISE_NEVER_NONE,
            "Baton repeats \"%s\" on %s, although it has not tried a restart", repair->action.name,
            name_of(p, move->target));
    }
}

/* 3. A start beyond its configured timeout yields to a healthy node that this outage has not tried.
 */
static void check_long_start(struct promise *p)
{
    const struct promise_step *step = &p->status.step;
    int untried = find_untried(p);

    if (step->id == 0 || step->kind != GROUP_STEP_START ||
        p->sim->now_ms - step->began_ms <= p->start_ms + SLACK_MS) {
        return;
    }
    if (untried != GROUP_NOBODY && !is_move_delayed(p)) {
        promise_break(
            p, PROMISE_NEVER_NONE,
            "the start on %s goes on beyond its timeout, although Baton has not tried %s",
            name_of(p, step->node), name_of(p, untried));
    } else {
        promise_pay(p, PROMISE_LONG_START, step->began_ms);
        p->excused_ms = p->sim->now_ms;
    }
}

/* Being busy is not enough: after a repair and a start on each node, the service is back. */
static void check_progress(struct promise *p)
{
    int restart = find_restart(p);
    int64_t limit_ms = 2 * p->sim->n_nodes * (p->start_ms + IDLE_MS);

    limit_ms += restart >= 0 ? p->policy.rules.remediation[restart].within_ms : 0;

    int node = find_candidate(p, limit_ms);

    /* A restart closes the owner's ports, by which needs_repaired_standby knows its price. */
    if (node == GROUP_NOBODY || is_restarting(p) ||
        p->sim->now_ms - sim_max_ms(p->excused_ms, p->fault_ms) < limit_ms) {
        return;
    }
    if (needs_repaired_standby(p)) {
        promise_pay(p, PROMISE_REPAIRED_STANDBY, p->served.since_ms);
    } else {
        promise_break(
            p, PROMISE_NEVER_NONE,
            "the service is still down, although %s could have served for %lld s", name_of(p, node),
            (long long)limit_ms / 1000);
    }
}

void never_none_check(struct promise *p)
{
    const struct promise_step *step = &p->status.step;
    bool acts = step->id != 0 && step->kind != GROUP_STEP_STATUS;

    if (is_restarting(p)) {
        p->restart_ms = p->sim->now_ms;
    }
    if (has_lasted(p, p->served, MINUTE_MS)) {
        p->restart_ms = p->doubled_ms = 0;
    }
    if (p->status.guard_waits) {
        p->excused_ms = p->sim->now_ms;
    }
    if (!p->owed.holds || acts || is_move_delayed(p) || is_resource_awaited(p)) {
        p->busy_ms = p->sim->now_ms;
    }
    if (p->owed.holds) {
        check_idle(p);
        check_long_start(p);
        check_progress(p);
    }
}

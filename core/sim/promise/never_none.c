/* Never none: while the service is down and can be had, Baton does not wait idly. */
#include "internal.h"

#define RECOVERY_MS       (2 * MINUTE_MS)  /* after the share has returned to all nodes */
#define BAD_LINK_MS       (10 * MINUTE_MS) /* the limit of that price */
#define HOT_WAIT_MS       30000            /* beside a hot standby */
#define OPTIONAL_PAUSE_MS (15 * MINUTE_MS)
#define SLACK_MS          15000 /* for the checks that precede an action */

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

/* Returns a node that this outage has not tried, and that was healthy for `ms`; or GROUP_NOBODY. */
static int find_untried_for(const struct promise *p, int64_t ms)
{
    for (int i = 0; i < p->sim->n_nodes; i++) {
        const struct promise_node *n = &p->node[i];

        if (!n->is_tried && has_lasted(p, n->candidate, ms) && has_lasted(p, n->healthy, ms)) {
            return i;
        }
    }
    return GROUP_NOBODY;
}

static int find_untried(const struct promise *p)
{
    return find_untried_for(p, p->notice_ms);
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

/* A shipped policy is held to its settings, and any other to the arguments of its guards. */
int64_t never_none_guard_ms(const struct promise *p)
{
    int owner = p->status.owner;
    bool is_witnessed = owner != GROUP_NOBODY && p->node[owner].silent.holds &&
                        p->sim->node[owner].on && !p->sim->node[owner].hung;
    int64_t ms = 0;

    if (p->policy.is_shipped) {
        return p->policy.fail_after_ms;
    }
    for (int i = 0; i < p->policy.rules.n_transitions; i++) {
        const struct group_transition *rules = &p->policy.rules.transition[i];

        if (rules->only_waits && rules->from == FSM_STANDBY) {
            ms = sim_max_ms(ms, p->policy.transition[i].delay_ms);
            ms = sim_max_ms(ms, is_witnessed ? p->policy.transition[i].witness_delay_ms : 0);
        }
    }
    return ms;
}

/* The guards count once for each owner and controller in an outage, so they have an end. */
static void track_guard(struct promise *p)
{
    if (p->served.holds || p->owner_ms == p->sim->now_ms || p->running.since_ms == p->sim->now_ms) {
        p->guarded_ms = 0;
    }
    if (p->guarded_ms == 0 && p->down.holds) {
        p->guarded_ms = p->sim->now_ms;
    }
}

/* Returns what the policy makes a move wait for, or PROMISE_CAUSES. */
static enum promise_cause find_move_delay(const struct promise *p)
{
    if (p->sim->now_ms < p->guarded_ms + never_none_guard_ms(p)) {
        return PROMISE_GUARD;
    }
    if (p->no_share.since_ms > 0 &&
        p->sim->now_ms < p->no_share.since_ms + RECOVERY_MS + SLACK_MS) {
        return PROMISE_RECOVERY;
    }
    return overload_is_pausing(p) ? PROMISE_RETRY : PROMISE_CAUSES;
}

/* A guard begins to count only when the probes have had their time. */
static bool is_move_delayed(const struct promise *p)
{
    int64_t guard_ms = never_none_guard_ms(p);

    return find_move_delay(p) != PROMISE_CAUSES ||
           (guard_ms > 0 && p->sim->now_ms < p->guarded_ms + p->notice_ms + guard_ms);
}

/* Returns when the owner's present or last start began, whoever has begun it. */
static int64_t find_start_ms(const struct promise *p)
{
    const struct promise_node *owner = &p->node[p->status.owner];

    return owner->job.holds ? sim_max_ms(owner->job.since_ms, owner->can.restart_began_ms)
                            : owner->can.up_ms;
}

/* The condition table waits for somebody's job or upgrade, and for the probes after a start. A new
 * controller waits anew. */
static bool is_resource_awaited(const struct promise *p)
{
    if (p->status.owner == GROUP_NOBODY) {
        return false;
    }

    const struct promise_node *owner = &p->node[p->status.owner];
    int64_t began_ms = sim_max_ms(find_start_ms(p), p->running.since_ms);
    int64_t wait_ms = owner->can.is_upgraded ? p->policy.rules.upgrade_wait_ms : p->start_ms;
    bool has_not_served = owner->can.up_ms > p->served.since_ms;

    return (owner->job.holds || has_not_served) && p->sim->now_ms < began_ms + wait_ms;
}

/* Price: after a failure on every node, Baton stays where a resource accepts connections. */
static bool needs_repaired_standby(const struct promise *p)
{
    if (p->status.owner == GROUP_NOBODY) {
        return false;
    }
    for (int i = 0; i < p->sim->n_nodes; i++) {
        if (p->node[i].candidate.holds && !(p->node[i].is_tried && p->node[i].has_failed)) {
            return false;
        }
    }

    const struct promise_node *owner = &p->node[p->status.owner];
    bool is_open = owner->can.accepts || (owner->can.hangs && !p->proven.holds);

    return !owner->candidate.holds && is_open;
}

/* That price ends with the hold common_fault. The hold begins once the owner has had its start and
 * its restart, and a further restart may be under way at its end. */
static void check_common_fault(struct promise *p)
{
    int64_t since_ms = sim_max_ms(sim_max_ms(p->owed.since_ms, p->running.since_ms), p->moved_ms);
    int64_t limit_ms = p->policy.hold_ms[HOLD_COMMON_FAULT] + 4 * p->start_ms + p->notice_ms;

    if ((p->policy.replaced_holds >> HOLD_COMMON_FAULT & 1) == 0 && p->down.holds &&
        p->sim->now_ms - sim_max_ms(since_ms, p->down.since_ms) > limit_ms) {
        promise_break(p, PROMISE_NEVER_NONE, "the hold common_fault has not ended by itself");
    }
}

/* Price: a start gets twice the time of the last one that has run out, whoever has begun it. */
static bool has_long_start(const struct promise *p)
{
    const struct promise_step *step = &p->status.step;
    bool is_step = step->id != 0 && step->kind == GROUP_STEP_START;

    if (p->status.owner == GROUP_NOBODY || find_untried(p) != GROUP_NOBODY) {
        return false;
    }

    int64_t taken_ms = p->sim->now_ms - (is_step ? step->began_ms : find_start_ms(p));

    return taken_ms >= p->start_ms && taken_ms < p->doubled_ms;
}

static bool has_bad_link(const struct promise *p)
{
    for (int i = 0; i < p->sim->n_nodes; i++) {
        bool is_involved = i == p->status.owner || p->node[i].candidate.holds;

        if (is_involved && p->node[i].flaky.holds) {
            return true;
        }
    }
    return false;
}

/* True for a step that Baton runs on an optional resource alone. It does nothing for the service.
 */
static bool is_optional_step(const struct promise *p)
{
    const struct promise_step *step = &p->status.step;
    bool has_resource = step->kind == GROUP_STEP_START || step->kind == GROUP_STEP_STOP;

    return has_resource && p->status.move.kind == GROUP_MOVE_NONE &&
           p->policy.rules.resource[step->action].optional;
}

/* True while a step runs that has not outlasted all timeouts. check_long_start limits a start. */
static bool is_acting(const struct promise *p)
{
    const struct promise_step *step = &p->status.step;
    bool is_in_time = p->sim->now_ms < step->began_ms + policy_max_move_ms(&p->policy);

    return step->id != 0 && step->kind != GROUP_STEP_STATUS && !is_optional_step(p) &&
           (is_in_time || step->kind == GROUP_STEP_START);
}

/* Returns the stated wait in which Baton may do nothing, or PROMISE_CAUSES. */
static enum promise_cause find_wait(const struct promise *p)
{
    if (has_long_start(p)) {
        return PROMISE_LONG_START;
    }
    return is_resource_awaited(p) ? PROMISE_WORK : find_move_delay(p);
}

/* 1. Baton is never idle for over two minutes, or for over restarts_within after a restart that did
 * not help. */
static void check_idle(struct promise *p)
{
    int restart = find_restart(p);
    int64_t limit_ms = has_bad_link(p) ? BAD_LINK_MS : IDLE_MS;
    int node = find_candidate(p, limit_ms + SLACK_MS);

    if (restart >= 0 && find_untried(p) == GROUP_NOBODY && p->restart_ms > 0) {
        int64_t due_ms = p->restart_ms + p->policy.rules.remediation[restart].within_ms;

        limit_ms = sim_max_ms(limit_ms, due_ms - p->busy_ms);
    }
    if (node != GROUP_NOBODY && p->sim->now_ms - p->busy_ms > limit_ms + SLACK_MS) {
        promise_break(
            p, PROMISE_NEVER_NONE, "Baton has been idle for %lld s, although %s could serve",
            (long long)(p->sim->now_ms - p->busy_ms) / 1000, name_of(p, node));
    }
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

/* Nor is Baton idle beside a second instance that somebody else has started. */
void never_none_check_second(struct promise *p)
{
    int owner = p->status.owner;
    bool is_free = p->leading.holds && !is_acting(p) && owner != GROUP_NOBODY &&
                   p->node[owner].reachable.holds && sim_is_node_serving(p->sim, owner);

    for (int i = 0; i < p->sim->n_nodes; i++) {
        struct promise_node *n = &p->node[i];

        period_set(
            p, &n->second,
            is_free && i != owner && n->can.has_exclusive && n->reachable.holds && n->can.can_stop);
        if (has_lasted(p, n->second, IDLE_MS)) {
            promise_break(
                p, PROMISE_NEVER_TWO, "Baton leaves a second instance on %s", name_of(p, i));
        }
    }
}

/* An optional resource is started too, at the latest after its longest pause. */
static void check_optional(struct promise *p)
{
    int owner = p->status.owner;
    bool is_due = owner != GROUP_NOBODY && p->leading.holds && p->served.holds &&
                  p->status.wanted == GROUP_WANT_RUNNING && p->status.blocked == GROUP_BLOCKED_NONE;

    for (int i = 0; is_due && i < p->sim->n_nodes; i++) {
        const struct promise_node *n = &p->node[i];

        if (i == owner) {
            is_due = n->healthy.holds && n->can.lacks_optional && !n->can.has_unfit_optional;
        } else {
            is_due = n->reachable.holds && n->can.can_stop && !n->can.has_instance;
        }
    }
    period_set(p, &p->lacks_optional, is_due);
    if (has_lasted(p, p->lacks_optional, OPTIONAL_PAUSE_MS + IDLE_MS)) {
        promise_break(
            p, PROMISE_NEVER_NONE, "Baton does not start an optional resource on %s",
            name_of(p, owner));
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

    if (step->id == 0 || step->kind != GROUP_STEP_START || !has_lasted(p, p->running, SLACK_MS) ||
        p->sim->now_ms - step->began_ms <= p->start_ms + SLACK_MS) {
        return;
    }
    if (untried != GROUP_NOBODY && !is_move_delayed(p)) {
        promise_break(
            p, PROMISE_NEVER_NONE,
            "the start on %s goes on beyond its timeout, although Baton has not tried %s",
            name_of(p, step->node), name_of(p, untried));
    } else if (
        p->sim->now_ms - step->began_ms > sim_max_ms(p->start_ms, p->doubled_ms) + SLACK_MS) {
        promise_break(
            p, PROMISE_NEVER_NONE, "the start on %s goes on beyond its doubled timeout",
            name_of(p, step->node));
    }
}

/* Returns since when Baton has been waiting for a start of the owner's service, or -1. */
static int64_t find_wait_ms(const struct promise *p)
{
    const struct promise_step *step = &p->status.step;
    bool is_start = step->kind == GROUP_STEP_START || is_restarting(p);

    if (step->id != 0) {
        return is_start && step->node == p->status.owner ? step->began_ms : -1;
    }
    return is_resource_awaited(p) ? sim_max_ms(find_start_ms(p), p->cost.acted_ms) : -1;
}

/* 4. While a healthy node is untried, Baton waits for no start on a node whose disk, gateway or
 * link has failed. Beside a hot standby, no wait lasts over 30 s. */
static void check_needless_wait(struct promise *p)
{
    int64_t began_ms = find_wait_ms(p), waited_ms = p->sim->now_ms - began_ms;
    int untried = find_untried(p), hot = find_untried_for(p, HOT_WAIT_MS + SLACK_MS);
    bool has_probed = has_lasted(p, p->leading, p->notice_ms + SLACK_MS);

    if (began_ms < 0 || !has_probed || is_move_delayed(p) || has_bad_link(p)) {
        return;
    }
    if (untried != GROUP_NOBODY && waited_ms > SLACK_MS &&
        has_lasted(p, p->node[p->status.owner].unfit, p->notice_ms)) {
        promise_break(
            p, PROMISE_NEVER_NONE,
            "Baton waits for a start on %s, whose disk, gateway or link has failed, although it "
            "has "
            "not tried %s",
            name_of(p, p->status.owner), name_of(p, untried));
    } else if (
        hot != GROUP_NOBODY && group_has_hot_standby(&p->policy.rules) &&
        waited_ms > HOT_WAIT_MS + SLACK_MS) {
        promise_break(
            p, PROMISE_NEVER_NONE, "Baton waits for over 30 s on %s, beside the hot standby %s",
            name_of(p, p->status.owner), name_of(p, hot));
    }
}

/* Being busy is not enough: after a repair and a start on each node, the service is back. A slow
 * start needs the doubled timeouts before it. */
static void check_progress(struct promise *p)
{
    int restart = find_restart(p);
    int64_t since_ms = sim_max_ms(p->excused_ms, p->change_ms);

    for (int i = 0; i < p->sim->n_nodes; i++) {
        int64_t start_ms = sim_max_ms(p->start_ms, 2 * p->node[i].can.start_ms);
        int64_t limit_ms = 2 * p->sim->n_nodes * (start_ms + IDLE_MS);

        limit_ms += restart >= 0 ? p->policy.rules.remediation[restart].within_ms : 0;
        if (has_lasted(p, p->node[i].candidate, limit_ms) &&
            p->sim->now_ms >= since_ms + limit_ms) {
            promise_break(
                p, PROMISE_NEVER_NONE,
                "the service is still down, although %s could have served for %lld s",
                name_of(p, i), (long long)limit_ms / 1000);
        }
    }
}

enum promise_cause never_none_check(struct promise *p)
{
    track_guard(p);
    check_optional(p);
    if (is_restarting(p)) {
        p->restart_ms = p->sim->now_ms;
    }
    if (has_lasted(p, p->served, MINUTE_MS)) {
        int owner = p->status.owner;

        p->restart_ms = 0;
        if (owner != GROUP_NOBODY && has_lasted(p, p->node[owner].reachable, MINUTE_MS)) {
            p->doubled_ms = 0; /* Baton has seen that the outage is over. */
        }
    }

    enum promise_cause wait = find_wait(p);

    if (!p->owed.holds || is_acting(p) || wait != PROMISE_CAUSES) {
        p->busy_ms = p->sim->now_ms;
    }
    if (!p->owed.holds) {
        return PROMISE_CAUSES;
    }
    if (needs_repaired_standby(p)) { /* Baton must still go on with its restarts. */
        wait = PROMISE_REPAIRED_STANDBY;
        check_common_fault(p);
    }
    if (wait == PROMISE_GUARD || wait == PROMISE_LONG_START || wait == PROMISE_REPAIRED_STANDBY) {
        p->excused_ms = p->sim->now_ms;
    }
    check_idle(p);
    check_long_start(p);
    check_needless_wait(p);
    check_progress(p);
    return wait == PROMISE_CAUSES && has_bad_link(p) ? PROMISE_BAD_LINK : wait;
}

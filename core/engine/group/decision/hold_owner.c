/* The tests of the holds that concern the node which a move would leave, and the group's past. */
#include "hold_tests.h"

static bool is_active(const struct group *g)
{
    return g->owner != GROUP_NOBODY && g->node[g->owner].fsm.state == FSM_ACTIVE;
}

bool hold_active_health(struct hold_query *q)
{
    const struct group *g = q->g;
    bool is_healthy = is_active(g) && g->node[g->owner].health.ok == GROUP_YES;

    switch (q->request->kind) {
    case HOLD_FAILBACK:
        return g->owner == GROUP_NOBODY &&
               hold_because(q, "the group has no active node, so a failback is not possible");
    case HOLD_PLANNED:
        is_healthy = is_healthy && serving_works(g, g->owner);
        return (!is_healthy || condition_find_awaited(g, g->owner) >= 0) &&
               hold_because(q, "a planned move needs a healthy active node");
    case HOLD_DRILL:
        return (!is_active(g) || g->node[g->owner].status.running != GROUP_YES) &&
               hold_because(
                   q, "a failover drill needs an active node that serves and is healthy, and %s %s",
                   group_node_name(g, g->owner),
                   g->owner == GROUP_NOBODY ? "owns the group" : "is not");
    default:
        return is_active(g) && !group_alert_requests_move(g, q->request->node, FSM_PROMOTE) &&
               hold_because(
                   q, "%s is Active and healthy: there is nothing to fail over from",
                   g->node[g->owner].name);
    }
}

bool hold_forced(struct hold_query *q)
{
    return override_is_owner_pinned(q->g) &&
           hold_because(
               q,
               "%s serves after a forced failover: the service stays there until that node is "
               "healthy, another probe fails there, or an operator moves it",
               q->g->node[q->g->owner].name);
}

bool hold_planned_pause(struct hold_query *q)
{
    const struct group *g = q->g;

    if (q->request->kind == HOLD_FAILBACK) {
        return g->now_ms < g->failback_after_ms &&
               hold_until(
                   q, g->failback_after_ms,
                   "the last planned move failed: the next try is in %s at the earliest",
                   TIME_UNTIL(g, g->failback_after_ms));
    }
    return g->now_ms < g->planned.after_ms &&
           hold_until(
               q, g->planned.after_ms,
               "the last planned move %s: the next one is in %s at the earliest",
               g->planned.failed > 0 ? "was vetoed or has failed" : "was not long ago",
               TIME_UNTIL(g, g->planned.after_ms));
}

bool hold_same_fault(struct hold_query *q)
{
    const struct group *g = q->g;
    int node = q->request->node;
    bool is_held = q->request->kind == HOLD_REPAIR
                       ? node == g->owner && brake_holds_restart(g, q->request->remediation)
                       : brake_holds_move(g, node);

    return is_held && hold_until(
                          q, g->brake.next_ms,
                          "this fault has had its restart and its moves, so the next try is in %s",
                          TIME_UNTIL(g, g->brake.next_ms));
}

bool hold_frequent_moves(struct hold_query *q)
{
    const struct group *g = q->g;
    int64_t until_ms = group_earliest_move_ms(g);

    if (g->owner == GROUP_NOBODY || g->now_ms >= until_ms || !standing_is_working(g, g->owner) ||
        standing_is_return(g, q->request->node)) {
        return false;
    }
    return hold_until(
        q, until_ms, "after %d unplanned moves within a day the service stays on %s for %s more",
        group_count_recent_failovers(g), g->node[g->owner].name, TIME_UNTIL(g, until_ms));
}

bool hold_still_answers(struct hold_query *q)
{
    const struct group *g = q->g;

    if (q->node == nullptr || q->request->forced || g->owner == GROUP_NOBODY ||
        g->rules.n_fences == 0 || !group_is_witnessed(g, g->owner)) {
        return false;
    }
    return hold_because(
        q,
        "Baton can't reach %s, but its service still answers another node. To fence %s all the "
        "same: baton failover %s --to %s --force --reason TEXT",
        g->node[g->owner].name, g->node[g->owner].name, g->name, q->node->name);
}

/* ---- What the decision table would do ---- */

const struct admission_plan *hold_get_plan(struct hold_query *q)
{
    const struct hold_request *r = q->request;

    if (!q->is_planned && q->node != nullptr && !q->g->shadow) {
        struct group_intent intent = {GROUP_MOVE_FAILOVER, r->node, true, r->fences, r->forced};

        if (r->kind != HOLD_OPERATOR && r->kind != HOLD_DRILL) {
            intent = intent_from_transition(q->g, r->transition, r->node);
        }
        q->plan = admission_plan_move(q->g, intent);
    }
    q->is_planned = true;
    return &q->plan;
}

bool hold_unseen_stop(struct hold_query *q)
{
    const struct group *g = q->g;

    return hold_get_plan(q)->obstacle == HOLD_UNSEEN_STOP &&
           hold_because(
               q, "the service can't leave %s: " GROUP_UNSEEN_TEXT, g->node[g->owner].name,
               g->node[g->owner].status.unseen_resource);
}

bool hold_paused_neighbour(struct hold_query *q)
{
    return hold_get_plan(q)->obstacle == HOLD_PAUSED_NEIGHBOUR &&
           hold_because(
               q,
               "the paused group %s still answers on %s. To fence that server anyway, add --force "
               "and --reason",
               group_find_paused_neighbour(q->g, q->plan.node), q->g->node[q->plan.node].name);
}

bool hold_unconfirmed(struct hold_query *q)
{
    return hold_get_plan(q)->obstacle == HOLD_UNCONFIRMED &&
           hold_because(
               q, "%s is not confirmed stopped: %s", q->g->node[q->plan.node].name,
               node_unconfirmed_reason(q->g, q->plan.node));
}

bool hold_unreachable(struct hold_query *q)
{
    return hold_get_plan(q)->obstacle == HOLD_UNREACHABLE &&
           hold_because(
               q, "%s can't be reached: %s", q->node->name,
               node_unconfirmed_reason(q->g, q->request->node));
}

bool hold_recovery(struct hold_query *q)
{
    return hold_get_plan(q)->obstacle == HOLD_SHARED_OUTAGE &&
           hold_until(
               q, q->g->recovery_ms,
               "a requirement of the service has failed on all nodes, so nothing is stopped for %s "
               "more",
               TIME_UNTIL(q->g, q->g->recovery_ms));
}

bool hold_no_plan(struct hold_query *q)
{
    return hold_get_plan(q)->obstacle == HOLD_NO_PLAN && hold_because(q, "%s", q->plan.row->why);
}

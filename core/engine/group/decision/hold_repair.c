/* The tests of the holds of a repair. Those that need the decision table apply only once the policy
 * has asked for the repair, and it is queued. */
#include "hold_tests.h"

static const struct group_remediation_rules *get_rules(const struct hold_query *q)
{
    return &q->g->rules.remediation[q->request->remediation];
}

bool hold_repair_shadow(struct hold_query *q)
{
    return shadow_is_reported(
               q->g, GROUP_MOVE_REMEDIATION, q->request->node, q->request->remediation) &&
           hold_because(q, "shadow mode runs no remediation, and this one was already reported");
}

bool hold_repair_busy(struct hold_query *q)
{
    const struct group *g = q->g;
    int node = q->request->node;

    if (hold_busy(q)) {
        return true;
    }
    if (!group_is_busy(g)) {
        return false;
    }

    /* The owner interrupts a standby's repair, but not for the same repair: both are due again at
     * the same interval, so the standby's would never end. */
    bool is_same_repair = progress_has_operation(g, DECISION_REPAIR) &&
                          g->move.remediation == q->request->remediation;
    bool must_queue = node != g->owner || progress_is_on_node(g, node) || is_same_repair;

    return must_queue && hold_because(q, "another remediation is under way");
}

bool hold_repair_other_machine(struct hold_query *q)
{
    return q->node->identity.stranger &&
           hold_because(q, "%s: %s", q->node->name, fencing_token_missing_text);
}

/* The limit of restarts makes a service that fails often move. If no move has come, an outage still
 * gets one restart. */
static bool is_extra_restart_due(const struct group *g, int node, int remediation)
{
    const struct group_node *n = &g->node[node];
    bool is_restart = brake_is_restart(g, remediation);
    bool has_waited = n->health.ok == GROUP_NO && g->now_ms - n->health.since_ms >= GROUP_KEEP_MS;

    return is_restart && has_waited && n->failures.vain_repairs[remediation] == 0;
}

bool hold_repair_attempts(struct hold_query *q)
{
    const struct group *g = q->g;
    const struct group_node *n = q->node;
    int node = q->request->node, remediation = q->request->remediation;
    int64_t next_ms = n->failures.next_repair_ms[remediation];
    bool is_urgent = node == g->owner && n->health.ok == GROUP_NO;

    if (failures_is_at_limit(g, node, remediation) && !is_extra_restart_due(g, node, remediation)) {
        return hold_because(
            q, "%s was tried %d times on %s within %s", get_rules(q)->action.name,
            n->failures.repairs[remediation], n->name, DURATION(get_rules(q)->within_ms));
    }
    return !is_urgent && g->now_ms < next_ms &&
           hold_until(
               q, next_ms, "the last attempt of %s on %s gets another %s to take effect",
               get_rules(q)->action.name, n->name, TIME_UNTIL(g, next_ms));
}

static const struct admission_plan *get_plan(struct hold_query *q)
{
    if (!q->is_planned && q->request->is_queued) {
        q->plan = admission_plan_repair(q->g);
    }
    q->is_planned = true;
    return &q->plan;
}

bool hold_repair_common_fault(struct hold_query *q)
{
    const struct group *g = q->g;

    if (!q->request->is_queued || !get_rules(q)->restarts ||
        !serving_runs_all(g, q->request->node)) {
        return false;
    }
    for (int i = 0; i < g->n_nodes; i++) {
        if (standing_is_common(g, i)) {
            return hold_until(
                q, g->moved_ms + GROUP_KEEP_MS,
                "the same check has failed on %s, and the service has only just started here",
                g->node[i].name);
        }
    }
    return false;
}

bool hold_repair_unconfirmed(struct hold_query *q)
{
    return get_plan(q)->obstacle == HOLD_UNCONFIRMED &&
           hold_because(q, "another node might be running the service");
}

bool hold_repair_requirement(struct hold_query *q)
{
    return get_plan(q)->obstacle == HOLD_REQUIREMENT &&
           hold_because(
               q, "a requirement of the service has failed on %s, or a resource is still starting",
               q->node->name);
}

/* Holds if a probe has just failed a move, and the service has worked on the old node. */
bool hold_repair_way_back(struct hold_query *q)
{
    const struct group *g = q->g;

    if (!q->request->is_queued || q->request->node != g->owner || g->home == GROUP_NOBODY ||
        !standing_is_return(g, g->home)) {
        return false;
    }

    const struct group_node *home = &g->node[g->home];
    bool is_home_fit = home->health.ok == GROUP_YES && home->standing.kept.why[0] == '\0';

    return is_home_fit && serving_runs_all(g, g->owner) &&
           hold_until(
               q, q->node->standing.failed_ms + GROUP_LEAVE_MS,
               "the move has failed, so the service first returns to %s", home->name);
}

bool hold_repair_no_plan(struct hold_query *q)
{
    return get_plan(q)->obstacle == HOLD_NO_PLAN && hold_because(q, "%s", q->plan.row->why);
}

/* The tests of the holds that concern the target of a move. */
#include "hold_tests.h"

#include <string.h>

/* Returns true if the unhealthy target may take over as a last resort: no node is healthy, and the
 * target is reachable and meets all requirements. If only the owner's service probes fail, those
 * probes must not fail on the target too. */
static bool is_last_resort(const struct hold_query *q)
{
    const struct group *g = q->g;
    struct situation now;
    const struct situation_server *there = &now.server[q->request->node];

    if (q->request->kind != HOLD_LAST_RESORT || g->owner == GROUP_NOBODY ||
        g->node[g->owner].health.ok != GROUP_NO ||
        admission_find_target(g, g->owner) != GROUP_NOBODY) {
        return false;
    }
    facts_gather(g, &g->intent, &now);

    bool can_start = there->seen && !there->lacks && !there->maintenance;

    return can_start &&
           (!now.server[g->owner].runs || facts_has_better_probes(g, q->request->node));
}

static bool lacks_data(const struct group *g, int node)
{
    return node != g->owner && (g->node[node].status.has_other_data || group_lacks_data(g, node));
}

static int find_unknown_standby(const struct group *g)
{
    for (int i = 0; i < g->n_nodes; i++) {
        if (i != g->owner && g->node[i].health.ok == GROUP_UNSURE) {
            return i;
        }
    }
    return GROUP_NOBODY;
}

static bool explain_health(struct hold_query *q)
{
    const struct group_node *n = q->node;

    return hold_because(
        q, "%s is %s: %s%s", n->name,
        n->health.ok == GROUP_NO ? "not healthy" : "of unknown health", n->health.why,
        q->request->kind == HOLD_OPERATOR ? ". To move there anyway, add --force and --reason"
                                          : "");
}

/* An operator first learns what --force can't overcome. */
static bool is_forceable(struct hold_query *q)
{
    return !q->request->forced && hold_get_plan(q)->obstacle == HOLD_NONE && !hold_still_answers(q);
}

bool hold_data(struct hold_query *q)
{
    const struct group *g = q->g;

    for (int i = 0; q->request->lacks_target && i < g->n_nodes; i++) {
        if (lacks_data(g, i) && find_unknown_standby(g) == GROUP_NOBODY) {
            return hold_because(
                q,
                "no node is healthy to take over; %s: %s. To move all the same: baton failover %s "
                "--to %s --force --reason TEXT",
                g->node[i].name, g->node[i].health.why, g->name, g->node[i].name);
        }
    }
    if (q->node == nullptr || q->node->health.ok == GROUP_YES || !lacks_data(g, q->request->node)) {
        return false;
    }
    return (q->request->kind != HOLD_OPERATOR || is_forceable(q)) && explain_health(q);
}

static bool explain_no_target(struct hold_query *q)
{
    int unknown = find_unknown_standby(q->g);

    if (unknown == GROUP_NOBODY) {
        return hold_because(q, "no node is healthy to take over");
    }
    return hold_because(
        q, "no node is healthy to take over; whether %s is healthy is not known yet: %s",
        q->g->node[unknown].name, q->g->node[unknown].health.why);
}

bool hold_unhealthy(struct hold_query *q)
{
    const struct group_node *n = q->node;

    if (n == nullptr) {
        return q->request->lacks_target && explain_no_target(q);
    }
    if (q->request->kind == HOLD_DRILL) {
        bool is_healthy = n->health.ok == GROUP_YES;

        return !group_is_fit_for_drill(q->g, q->request->node) &&
               hold_because(
                   q, "no standby is healthy for a drill: %s is %s: %s", n->name,
                   is_healthy ? "not in Standby" : "not healthy",
                   is_healthy ? n->status.why : n->health.why);
    }
    if (n->health.ok == GROUP_YES) {
        return false;
    }
    return (q->request->kind == HOLD_OPERATOR ? is_forceable(q) : !is_last_resort(q)) &&
           explain_health(q);
}

bool hold_not_standby(struct hold_query *q)
{
    const struct group_node *n = q->node;
    bool by_operator = q->request->kind == HOLD_OPERATOR;

    if (n == nullptr || q->request->forced) {
        return false;
    }
    if (n->fsm.state != FSM_STANDBY && !is_last_resort(q)) {
        return hold_because(
            q, "%s is not in state Standby: %s%s", n->name, n->status.why,
            by_operator ? ". To move there anyway, add --force and --reason" : "");
    }
    if (by_operator) {
        return false;
    }

    struct group_intent intent =
        intent_from_transition(q->g, q->request->transition, q->request->node);
    enum fsm_event event = intent.kind == GROUP_MOVE_FAILBACK ? FSM_RECLAIM : FSM_PROMOTE;
    unsigned facts = node_conditions(q->g, q->request->node, &intent);
    const struct fsm_row *row;
    struct baton_error refused;

    return fsm_find_transition(n->fsm.state, event, facts, &row, &refused) != BATON_OK &&
           hold_because(q, "%s: %s", n->name, refused.text);
}

bool hold_common_fault(struct hold_query *q)
{
    return standing_is_common(q->g, q->request->node) &&
           hold_because(
               q, "the same check has failed on %s, so a move would not help", q->node->name);
}

/* While the service works, each fault of the owner tries an unrepaired node once. */
static bool is_try_used(const struct group *g, int node)
{
    return g->owner != GROUP_NOBODY && standing_is_working(g, g->owner) &&
           group_awaits_cure(g, node) && failures_was_tried(g, node) &&
           !group_alert_requests_move(g, node, FSM_PROMOTE);
}

bool hold_unrepaired(struct hold_query *q)
{
    const struct group *g = q->g;
    enum hold_kind kind = q->request->kind;
    int node = q->request->node;

    if (kind == HOLD_FAILOVER || kind == HOLD_LAST_RESORT) {
        return is_try_used(g, node) &&
               hold_because(
                   q, "%s is unrepaired, and the service works where it is", q->node->name);
    }
    if (q->node == nullptr || !group_is_unrepaired(g, node)) {
        return false;
    }
    if (kind == HOLD_DRILL) {
        return q->request->is_scheduled &&
               hold_because(
                   q, "%s is unrepaired; repair it, and then run: baton drill %s", q->node->name,
                   g->name);
    }

    bool has_all_clear = kind == HOLD_FAILBACK && group_alert_requests_move(g, node, FSM_RECLAIM) &&
                         !q->node->standing.kept.retried;

    return !has_all_clear && hold_because(q, "%s is unrepaired", q->node->name);
}

/* Only if the policy lets alarms cause failovers. */
bool hold_alarm(struct hold_query *q)
{
    const struct group_alert *alert = group_find_open_alert(q->g, q->request->node);

    return q->g->rules.alert_failover && alert != nullptr &&
           hold_because(
               q, "%s is reported down by %s%s%.*s: the alarm has not been cleared yet",
               q->node->name, alert->by, alert->name[0] != '\0' ? ", " : "",
               (int)strcspn(alert->name, "#"), alert->name);
}

bool hold_failed_starts(struct hold_query *q)
{
    const struct group_node *n = q->node;

    return timeout_in_start_backoff(q->g, q->request->node) &&
           hold_until(
               q, n->failures.start_backoff_ms, "%s failed to start %d %s in a row; next try in %s",
               n->name, n->failures.starts, n->failures.starts == 1 ? "time" : "times",
               TIME_UNTIL(q->g, n->failures.start_backoff_ms));
}

bool hold_no_token(struct hold_query *q)
{
    int better = owner_find_better_target(q->g, q->request->node);

    return !q->g->shadow && better != GROUP_NOBODY &&
           hold_because(
               q, "%s could not store its fencing token, so %s is preferred", q->node->name,
               q->g->node[better].name);
}

bool hold_reason_to_leave(struct hold_query *q)
{
    return q->request->reason_to_leave != nullptr &&
           hold_because(q, "%s", q->request->reason_to_leave);
}

bool hold_not_ready(struct hold_query *q)
{
    const struct group *g = q->g;
    const char *check = q->request->failed_check;

    if (check == nullptr) {
        return false;
    }
    if (q->request->kind != HOLD_OPERATOR) {
        return hold_because(q, "%s", check);
    }
    return hold_because(
        q,
        "%s. Correct that, and check again: baton preflight %s. To move all the same: baton "
        "failover %s --to %s --force --reason TEXT",
        check, g->name, g->name, q->node->name);
}

bool hold_unchecked(struct hold_query *q)
{
    return q->request->is_unchecked && hold_because(q, "the readiness checks have not run yet");
}

bool hold_slow_storage(struct hold_query *q)
{
    const struct group *g = q->g;

    for (int i = 0; q->node != nullptr && g->owner != GROUP_NOBODY && i < g->rules.n_probes; i++) {
        if (q->node->health.probe[i].reply == GROUP_REPLY_SLOW &&
            g->node[g->owner].health.probe[i].reply != GROUP_REPLY_SLOW) {
            return hold_because(q, "the %s of %s is slow", g->rules.probe[i].name, q->node->name);
        }
    }
    return false;
}

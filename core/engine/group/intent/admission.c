/* May it be moved, or a remediation be tried? What stands against it, in words. Changes nothing. */
#include "engine/group/internal.h"

/* The best node to move to: fit, not holding, in order of preference. A peer that did not agree to
 * the last move comes last. */
int admission_best_target(const struct group *g, int except)
{
    int i, declined = GROUP_NOBODY;

    for (i = 0; i < g->n_nodes; i++) {
        if (i != except && g->node[i].healthy == GROUP_YES) {
            if (i == g->owner || g->owner == GROUP_NOBODY ||
                g->ownership->admit(g, i, false, NULL) == BATON_OK) {
                return i;
            }
            declined = declined == GROUP_NOBODY ? i : declined;
        }
    }
    return declined;
}

enum baton_err admit_state(const struct group *g, bool by_operator, struct baton_error *error)
{

    if (g->paused) {
        return baton_fail(error, BATON_REFUSED, "the group is paused: %s", g->paused_why);
    }
    if (blocked_is_fault(g->blocked) || g->blocked == GROUP_BLOCKED_SPLIT_BRAIN ||
        (g->blocked == GROUP_BLOCKED_ASK && !by_operator)) {
        return baton_fail(
            error, BATON_REFUSED, "the group is on hold (%s): %s", group_blocked_name(g->blocked),
            g->blocked_why);
    }
    if (g->phase == GROUP_SETTLING) {
        return baton_fail(
            error, BATON_REFUSED,
            "Baton is still starting and does not know yet which server serves");
    }
    return BATON_OK;
}

enum baton_err group_admit_move(const struct group *g, bool by_operator, struct baton_error *error)
{
    if (admit_state(g, by_operator, error) != BATON_OK) {
        return BATON_REFUSED;
    }
    if (g->intent.kind != GROUP_MOVE_NONE) {
        return baton_fail(
            error, BATON_REFUSED, "a %s to %s is under way", group_move_name(g->intent.kind),
            group_node_name(g, g->intent.target));
    }
    if (!operation_gives_way(g)) {
        return baton_fail(
            error, BATON_REFUSED, "the operation \"%s\" on %s is under way",
            decision_operation_name(g->operation.row->order),
            group_node_name(g, g->operation.node));
    }
    return BATON_OK;
}

/* An operator has a failed stop tried again at once. */
enum baton_err admit_intent(
    const struct group *g, struct group_intent intent, struct baton_error *error)
{
    const struct group_node *target = &g->node[intent.target];
    const struct decision_row *row;
    struct situation_facts facts;
    struct situation now;
    int node;

    if (g->ownership->admit(g, intent.target, intent.by_operator, error) != BATON_OK) {
        return BATON_REFUSED;
    }
    facts_gather(g, &intent, &now);
    for (int i = 0; intent.by_operator && i < g->n_nodes; i++) {
        now.server[i].stop_rests = false;
        now.stuck = GROUP_NOBODY;
    }
    row = situation_facts(&now, &facts);
    if (decision_acts(row) && facts.server[DECISION_NEXT] == intent.target) {
        return BATON_OK;
    }
    node = row->order == DECISION_NOTIFY ? facts.server[row->server]
           : target->listener[0] != '\0' ? intent.target
                                         : now.stuck;
    if (node != GROUP_NOBODY) {
        return baton_fail(
            error, BATON_REFUSED, "%s is not confirmed stopped: %s", g->node[node].name,
            node_unseen_why(g, node));
    }
    if (!now.server[intent.target].seen) {
        return baton_fail(
            error, BATON_REFUSED, "%s can't be reached: %s", target->name,
            node_unseen_why(g, intent.target));
    }
    if (g->now_ms < g->recovery_ms) {
        return baton_fail(
            error, BATON_REFUSED,
            "a requirement has failed on all nodes, so nothing is stopped for %lld s more",
            seconds_until(g, g->recovery_ms));
    }
    return baton_fail(error, BATON_REFUSED, "%s", row->why);
}

int64_t group_start_rest_ms(int fails)
{
    return blocked_backoff_ms(GROUP_START_REST_MS, 2, fails, GROUP_START_REST_MAX_MS);
}

static enum baton_err may_start(const struct group *g, int node, struct baton_error *error)
{
    const struct group_node *n = &g->node[node];

    if (n->start_fails > 0 && g->now_ms < n->start_rest_ms) {
        return baton_fail(
            error, BATON_REFUSED,
            "%s is not tried for %lld s more: %d %s to it in a row failed while starting", n->name,
            seconds_until(g, n->start_rest_ms), n->start_fails,
            n->start_fails == 1 ? "move" : "moves");
    }
    return BATON_OK;
}

int group_moves(const struct group *group)
{
    int i, count = 0;

    for (i = 0; i < group->n_moves; i++) {
        count += group->now_ms - group->move_ms[i] < GROUP_DAY_MS;
    }
    return count;
}

int64_t group_kept_ms(const struct group *group)
{
    int moves = group_moves(group);

    return group->moved_ms +
           (moves < 3 ? 0 : blocked_backoff_ms(GROUP_KEEP_MS, 4, moves - 2, GROUP_DAY_MS));
}

/* Damping delays a move away from a node that serves. A node whose own probes or requirements fail
 * is left at once, unless the policy has just given up the target too: then a probe may be wrong.
 */
static enum baton_err admit_leaving(const struct group *g, int to, struct baton_error *error)
{
    int64_t until_ms = group_kept_ms(g);
    bool well = g->owner != GROUP_NOBODY && node_is_well(g, g->owner) && !facts_lacks(g, g->owner);

    if (!well && until_ms > g->moved_ms + GROUP_NO_BETTER_MS) {
        until_ms = g->moved_ms + GROUP_NO_BETTER_MS;
    }
    if (g->owner == GROUP_NOBODY || !node_is_up(g, g->owner) || g->now_ms >= until_ms ||
        (!well &&
         (g->node[g->owner].proven || !g->node[to].given_up || facts_own(g, to) == GROUP_YES))) {
        return BATON_OK;
    }
    return baton_fail(
        error, BATON_REFUSED,
        "after %d unplanned moves within a day the service stays on %s for %lld s more; `baton "
        "failover %s` moves it at once",
        group_moves(g), g->node[g->owner].name, seconds_until(g, until_ms), g->name);
}

static enum baton_err may_promote(const struct group *g, int node, struct baton_error *error)
{
    if (g->owner != GROUP_NOBODY && g->node[g->owner].state == FSM_ACTIVE &&
        !group_wanted(g, node, FSM_PROMOTE)) {
        return baton_fail(
            error, BATON_REFUSED, "%s is Active and healthy: there is nothing to fail over from",
            g->node[g->owner].name);
    }
    if (override_stays(g)) {
        return baton_fail(
            error, BATON_REFUSED,
            "%s was chosen by force and serves: it stays until it is healthy, something else fails "
            "there, or an operator moves it",
            g->node[g->owner].name);
    }
    return BATON_OK;
}

static enum baton_err may_reclaim(const struct group *g, int node, struct baton_error *error)
{
    if (g->owner == GROUP_NOBODY) {
        return baton_fail(
            error, BATON_REFUSED, "nobody owns the group: there is nothing to take back");
    }
    if (g->now_ms < g->rest_until_ms) {
        return baton_fail(
            error, BATON_REFUSED,
            "the last planned move failed: the next try is in %lld s at the earliest",
            seconds_until(g, g->rest_until_ms));
    }
    return alert_may_reclaim(g, node, error);
}

/* Nobody is healthy, and the owner has not served for a while: a server that the policy finds
 * unhealthy is better than none, if it can be reached and has all that a start needs. An owner
 * whose parts are all up, and whose clients get no answer, is left only for a server that does not
 * have the same trouble. */
static bool is_last_choice(const struct group *g, int node)
{
    const struct group_node *owner = g->owner == GROUP_NOBODY ? NULL : &g->node[g->owner];
    struct situation now;
    const struct situation_server *there = &now.server[node];

    if (owner == NULL || owner->healthy != GROUP_NO ||
        g->now_ms - owner->health_since_ms < GROUP_LEAVE_MS ||
        admission_best_target(g, g->owner) != GROUP_NOBODY) {
        return false;
    }
    facts_gather(g, &g->intent, &now);
    return there->seen && !there->lacks && !there->maintenance &&
           (!now.server[g->owner].serves ||
            (facts_own(g, g->owner) == GROUP_NO && facts_own(g, node) != GROUP_NO));
}

enum baton_err group_may(
    const struct group *group, int node, enum fsm_event event, struct baton_error *error)
{
    const struct group_node *n = &group->node[node];
    const struct fsm_row *row;
    struct baton_error refused;
    enum group_move_kind kind = event == FSM_PROMOTE ? GROUP_MOVE_FAILOVER : GROUP_MOVE_FAILBACK;
    unsigned facts = node_facts(group, node) | FSM_IDLE;
    bool last;

    if (group->ownership->decides(group, node, error) != BATON_OK ||
        group_admit_move(group, false, error) != BATON_OK) {
        return BATON_REFUSED;
    }
    if (node == group->owner) {
        return baton_fail(error, BATON_REFUSED, "%s owns the group already", n->name);
    }
    last = n->healthy != GROUP_YES && event == FSM_PROMOTE && is_last_choice(group, node);
    if (n->healthy != GROUP_YES && !last) {
        return baton_fail(
            error, BATON_REFUSED, "%s is %s: %s", n->name,
            n->healthy == GROUP_NO ? "not healthy" : "not known to be healthy", n->health_why);
    }
    if ((event == FSM_PROMOTE ? may_promote : may_reclaim)(group, node, error) != BATON_OK ||
        admit_leaving(group, node, error) != BATON_OK ||
        may_start(group, node, error) != BATON_OK ||
        (!group->shadow &&
         admit_intent(group, (struct group_intent){kind, node, false, false}, error) != BATON_OK)) {
        return BATON_REFUSED;
    }
    facts |= (event == FSM_PROMOTE ? FSM_OWNER_GONE : 0u) | (last ? FSM_FORCED : 0u);
    if (fsm_step(n->state, event, facts, &row, &refused) != BATON_OK) {
        return baton_fail(error, BATON_REFUSED, "%s: %s", n->name, refused.text);
    }
    if (shadow_reported(group, kind, node, 0)) {
        return baton_fail(
            error, BATON_REFUSED, "in shadow nothing is moved; this was already reported");
    }
    return BATON_OK;
}

enum baton_err group_may_remediation(
    const struct group *group, int node, int remediation, struct baton_error *error)
{
    const struct group_remediation_rules *rules = &group->rules.remediation[remediation];
    const struct group_node *n = &group->node[node];
    enum baton_err err = group_admit_move(group, true, error);

    if (err != BATON_OK) {
        return err;
    }
    if (!group->node[node].managed) {
        return baton_fail(error, BATON_REFUSED, "%s is managed by its own Baton", n->name);
    }
    if (node != group->owner && !rules->on_any) {
        return baton_fail(error, BATON_REFUSED, "%s does not own the group", n->name);
    }
    if (n->maintenance[0] != '\0' || n->stranger) {
        return baton_fail(
            error, BATON_REFUSED, "%s: %s", n->name,
            n->stranger ? fencing_token_stranger : n->maintenance);
    }
    if (n->remediation_tries[remediation] >= rules->attempts_max &&
        group->now_ms - n->remediation_first_ms[remediation] < rules->within_ms) {
        return baton_fail(
            error, BATON_REFUSED, "%s was tried %d times on %s within %lld s", rules->action.name,
            n->remediation_tries[remediation], n->name, (long long)(rules->within_ms / 1000));
    }
    if (group->operation.row != NULL && (node != group->owner || operation_is_on(group, node))) {
        return baton_fail(error, BATON_REFUSED, "another remediation is under way");
    }
    if (shadow_reported(group, GROUP_MOVE_REMEDIATION, node, remediation)) {
        return baton_fail(
            error, BATON_REFUSED, "in shadow nothing is tried; this was already reported");
    }
    return BATON_OK;
}

/* Nothing is stopped that could not be started again, and no start is given up for a restart. */
enum baton_err admit_repair(const struct group *g, struct baton_error *error)
{
    const struct group_remediation_rules *rules = &g->rules.remediation[g->repair.remediation];
    int node = g->repair.node;
    const struct decision_row *row;
    struct situation_facts facts;
    struct situation now;

    facts_gather(g, &g->intent, &now);
    row = situation_facts(&now, &facts);
    if (row->order != DECISION_REPAIR) {
        return baton_fail(error, BATON_REFUSED, "%s", row->why);
    }
    if (node == g->owner && !rules->requirement &&
        (facts.set & (DECISION_HIDDEN | DECISION_OTHER)) != 0) {
        return baton_fail(error, BATON_REFUSED, "another node may run the service");
    }
    if (rules->restarts &&
        (now.server[node].lacks || belief_find(g, node, GROUP_RESOURCE_STARTING) >= 0)) {
        return baton_fail(
            error, BATON_REFUSED, "a requirement has failed on %s, or a resource is still starting",
            g->node[node].name);
    }
    return BATON_OK;
}

/* Chooses a target, and asks the decision table whether it would make a move or a repair. Changes
 * no state. */
#include "internal.h"

/* Returns the most preferred healthy node other than `except`, or GROUP_NOBODY. A node that is
 * unrepaired or can't store its fencing token is the last choice. */
int admission_find_target(const struct group *g, int except)
{
    int last_choice = GROUP_NOBODY;

    for (int i = 0; i < g->n_nodes; i++) {
        if (i != except && g->node[i].health.ok == GROUP_YES) {
            bool has_token =
                g->owner == GROUP_NOBODY || owner_find_better_target(g, i) == GROUP_NOBODY;
            bool is_first_choice = has_token && !group_is_unrepaired(g, i);

            if (i == g->owner || is_first_choice) {
                return i;
            }
            last_choice = last_choice == GROUP_NOBODY ? i : last_choice;
        }
    }
    return last_choice;
}

/* A finding about data does not count, because the drill's observation judges it anew. */
bool group_is_fit_for_drill(const struct group *group, int node)
{
    const struct group_node *n = &group->node[node];

    if (group_lacks_data(group, node)) {
        return n->health.verdict == GROUP_YES && n->maintenance.why[0] == '\0';
    }
    return node != group->owner && n->health.ok == GROUP_YES && n->fsm.state == FSM_STANDBY;
}

bool group_is_down(const struct group *group)
{
    int owner = group->owner;

    if (owner == GROUP_NOBODY || group->down_since_ms != GROUP_NEVER_MS) {
        return true;
    }
    return group->node[owner].health.ok == GROUP_NO && serving_is_seen(group, owner) &&
           !standing_is_working(group, owner);
}

bool group_could_serve(const struct group *group)
{
    for (int i = 0; i < group->n_nodes; i++) {
        if (serving_is_seen(group, i) && !serving_lacks_requirement(group, i)) {
            return true;
        }
    }
    return false;
}

/* Returns true if a move to `target` would stop the owner, and could not prove that stop. */
static bool has_unseen_resource(const struct group *g, int target)
{
    return g->owner != GROUP_NOBODY && g->owner != target && serving_is_seen(g, g->owner) &&
           g->node[g->owner].status.unseen_resource[0] != '\0';
}

/* Operators skip a failed stop's back-off. */
struct admission_plan admission_plan_move(const struct group *g, struct group_intent intent)
{
    struct admission_plan plan = {.obstacle = HOLD_UNSEEN_STOP};
    struct situation_facts facts;
    struct situation now;

    if (!intent.forced && has_unseen_resource(g, intent.target)) {
        return plan;
    }
    facts_gather(g, &intent, &now);
    for (int i = 0; intent.by_operator && i < g->n_nodes; i++) {
        now.server[i].stop_backs_off = false;
        now.stuck = GROUP_NOBODY;
    }
    plan.row = situation_find_decision(&now, &facts);
    if (plan.row->operation == DECISION_NOTIFY) {
        plan.node = facts.server[plan.row->server];
    } else {
        plan.node = g->node[intent.target].status.listener[0] != '\0' ? intent.target : now.stuck;
    }
    if (decision_begins_operation(plan.row) && facts.server[DECISION_NEXT] == intent.target) {
        plan.obstacle = HOLD_NONE;
    } else if (plan.node != GROUP_NOBODY) {
        bool has_neighbour = group_find_paused_neighbour(g, plan.node) != nullptr &&
                             g->node[plan.node].status.listener[0] == '\0';

        plan.obstacle = has_neighbour ? HOLD_PAUSED_NEIGHBOUR : HOLD_UNCONFIRMED;
    } else if (!now.server[intent.target].seen) {
        plan.obstacle = HOLD_UNREACHABLE;
    } else {
        bool is_recovering = group_is_recovering(g) && !intent.by_operator;

        plan.obstacle = is_recovering ? HOLD_SHARED_OUTAGE : HOLD_NO_PLAN;
    }
    return plan;
}

/* A repair must not stop resources that could not be started again, or abandon a running start. */
struct admission_plan admission_plan_repair(const struct group *g)
{
    const struct group_remediation_rules *rules = &g->rules.remediation[g->repair.remediation];
    struct admission_plan plan = {.node = g->repair.node};
    struct situation_facts facts;
    struct situation now;

    facts_gather(g, &g->intent, &now);
    plan.row = situation_find_decision(&now, &facts);

    bool has_rival = (facts.set & (DECISION_HIDDEN | DECISION_OTHER)) != 0;
    bool is_premature = now.server[plan.node].lacks ||
                        group_find_resource(g, plan.node, GROUP_RESOURCE_STARTING) >= 0;

    if (plan.row->operation != DECISION_REPAIR) {
        plan.obstacle = HOLD_NO_PLAN;
    } else if (plan.node == g->owner && !rules->requirement && has_rival) {
        plan.obstacle = HOLD_UNCONFIRMED;
    } else if (rules->restarts && is_premature) {
        plan.obstacle = HOLD_REQUIREMENT;
    }
    return plan;
}

int group_count_recent_failovers(const struct group *group)
{
    int count = 0;

    for (int i = 0; i < group->n_moves; i++) {
        count += group->now_ms - group->move_ms[i] < GROUP_DAY_MS;
    }
    return count;
}

int64_t group_earliest_move_ms(const struct group *group)
{
    int moves = group_count_recent_failovers(group);

    return group->moved_ms +
           (moves < 3 ? 0 : group_backoff_ms(GROUP_KEEP_MS, 4, moves - 2, GROUP_DAY_MS));
}

/* The intent: the node to which the service is to move. It is a fact for the decision table, and
 * lasts until that node serves or the table leads elsewhere. */
#include "engine/group/internal.h"

#define RESUMED "batond was restarted during this move"

bool intent_is_planned(const struct group *g)
{
    return move_is_planned(g->intent.kind);
}

bool intent_involves(const struct group *g, int node)
{
    return g->intent.kind != GROUP_MOVE_NONE && (node == g->intent.target || node == g->owner);
}

/* Takes the target to FailingOver or FailingBack. Whether it may was checked at the admission. */
static void enter_state(struct group *g, struct group_effects *fx, const char *why)
{
    int target = g->intent.target;
    const struct group_node *n = &g->node[target];
    bool back = g->intent.kind == GROUP_MOVE_FAILBACK;

    if (!n->managed || g->shadow) {
        return;
    }
    if (n->state == FSM_UNKNOWN && target == g->owner) {
        node_transit(g, fx, target, FSM_RESUMED, back ? FSM_PLANNED_BACK : 0, why);
    } else {
        node_transit(
            g, fx, target, back && n->state == FSM_STANDBY ? FSM_RECLAIM : FSM_PROMOTE,
            FSM_IDLE | FSM_OWNER_GONE | FSM_PREFERRED | FSM_REACHABLE | FSM_FORCED, why);
    }
}

void intent_set(
    struct group *g, struct group_effects *fx, struct group_intent intent, const char *why)
{
    operation_abort(g, fx, why);
    g->intent = intent;
    enter_state(g, fx, why);
    move_begin(g, fx, intent.kind, intent.target, why);
    g->intent_seq = g->seq;
}

void intent_load(struct group *g, const struct group_open_move *open)
{
    if (group_is_handover((enum group_move_kind)open->kind) && open->target != GROUP_NOBODY &&
        !g->shadow) {
        g->intent = (struct group_intent){(enum group_move_kind)open->kind, open->target,
                                          open->by_operator, false};
        g->pause_at_ms = g->now_ms + GROUP_FINISH_MS;
        move_init(g, g->intent.kind, open->target, RESUMED);
        g->move.id = open->id;
    }
}

/* The reason of the policy may be over. It proposes the move again if it is not. */
void intent_resume(struct group *g, struct group_effects *fx)
{
    if (g->intent.kind == GROUP_MOVE_NONE) {
        return;
    }
    if (!g->intent.by_operator && g->owner != GROUP_NOBODY && g->owner != g->intent.target &&
        node_is_up(g, g->owner)) {
        intent_end(g, fx, false, RESUMED ", before anything was stopped");
    } else {
        node_follow(g, fx, g->intent.target);
        enter_state(g, fx, RESUMED);
    }
}

void intent_end(struct group *g, struct group_effects *fx, bool fulfilled, const char *why)
{
    if (g->intent.kind == GROUP_MOVE_NONE) {
        return;
    }
    if (!fulfilled && intent_is_planned(g) && !g->shadow) {
        g->rest_until_ms = g->now_ms + GROUP_REST_MS;
    }
    g->intent = (struct group_intent){0};
    move_end(g, fx, fulfilled, why);
    if (g->owner != GROUP_NOBODY) {
        g->node[g->owner].abandoned = !facts_seen(g, g->owner);
        node_judge(g, g->owner);
    }
}

static void format_obstacle(
    const struct group *g, const struct decision_row *row, int node, char why[GROUP_TEXT_MAX])
{
    int target = g->intent.target;

    if (g->owner != GROUP_NOBODY && facts_stuck(g, g->owner)) {
        text_copy(why, GROUP_TEXT_MAX, g->node[g->owner].stop_error);
    } else if (row->order == DECISION_NOTIFY) {
        effects_text(
            why, GROUP_TEXT_MAX, "%s is not confirmed stopped: %s", g->node[node].name,
            node_unseen_why(g, node));
    } else if (!facts_seen(g, target)) {
        effects_text(
            why, GROUP_TEXT_MAX, "%s can't be reached: %s", g->node[target].name,
            node_unseen_why(g, target));
    } else {
        effects_text(
            why, GROUP_TEXT_MAX, "%s",
            blocked_is_fault(g->blocked) ? g->blocked_why
            : facts_lacks(g, target)     ? g->node[target].health_why
                                         : row->why);
    }
}

void intent_review(
    struct group *g, struct group_effects *fx, const struct decision_row *row,
    const struct situation_facts *facts)
{
    int target = g->intent.target, node = facts->server[row->server];
    char why[GROUP_TEXT_MAX];

    if (g->intent.kind == GROUP_MOVE_NONE || row->needs == DECISION_UNSURE ||
        row->needs == DECISION_STARTING) {
        return;
    }
    if (g->owner == target && (!g->node[target].managed || node_is_up(g, target))) {
        intent_end(g, fx, true, row->why);
    } else if (g->owner == target && g->node[target].failing_ms != 0) {
        intent_end(g, fx, false, g->node[target].status_why);
    } else if (
        !decision_acts(row) || facts->server[DECISION_NEXT] != target ||
        (row->order == DECISION_ADOPT && (node != target || g->shadow))) {
        format_obstacle(g, row, node, why);
        intent_end(g, fx, false, why);
    }
}

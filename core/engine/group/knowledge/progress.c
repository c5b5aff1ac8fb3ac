/* Answers what is under way: the requested move, the operation and its step. Changes nothing. */
#include "internal.h"

bool group_is_busy(const struct group *group)
{
    return progress_is_on_node(group, group->operation.node) ||
           group->intent.kind != GROUP_MOVE_NONE;
}

bool group_is_pause_pending(const struct group *group)
{
    /* A second instance is evicted even in a pause. */
    bool is_moving = group->move.kind != GROUP_MOVE_NONE && group->move.kind != GROUP_MOVE_EVICT;

    return group->wanted == GROUP_WANT_PAUSED && (is_moving || group->now_ms < group->pause_at_ms);
}

bool progress_is_planned(const struct group *g)
{
    return group_move_is_planned(g->intent.kind);
}

bool progress_moves_node(const struct group *g, int node)
{
    return g->intent.kind != GROUP_MOVE_NONE && (node == g->intent.target || node == g->owner);
}

bool progress_has_operation(const struct group *g, enum decision_operation operation)
{
    return g->operation.row != NULL && g->operation.row->operation == operation;
}

bool progress_touches_node(const struct group *g, int node)
{
    return g->operation.row != NULL && g->operation.node == node;
}

bool progress_is_on_node(const struct group *g, int node)
{
    return progress_touches_node(g, node) && !progress_has_operation(g, DECISION_START_OPTIONAL);
}

bool progress_is_ordered(const struct group *g)
{
    return g->operation.row != NULL && (g->operation.row->needs & DECISION_ORDERED) != 0;
}

bool progress_is_preemptible(const struct group *g)
{
    return g->operation.row == NULL || g->operation.row->needs == DECISION_UPKEEP ||
           progress_has_operation(g, DECISION_START_OPTIONAL);
}

bool progress_is_starting(const struct group *g, int node, int resource)
{
    const struct group_step_state *step = &g->operation.step;

    return progress_touches_node(g, node) && step->kind == GROUP_STEP_START &&
           step->status == GROUP_STEP_RUNNING && step->action == resource;
}

bool progress_step_starts(const struct group *g)
{
    const struct group_step_state *step = &g->operation.step;
    bool repairs_service =
        step->kind == GROUP_STEP_REMEDIATION && !g->rules.remediation[step->action].requirement;

    return step->kind == GROUP_STEP_START || repairs_service;
}

static bool lacks_address(const struct group *g, const struct group_node *n)
{
    for (int i = 0; i < g->rules.n_resources; i++) {
        if (g->rules.resource[i].address &&
            n->status.resource[i].status.state != GROUP_RESOURCE_RUNNING) {
            return true;
        }
    }
    return false;
}

bool group_step_ends_service(const struct group *g)
{
    const struct group_step_state *step = &g->operation.step;
    const struct group_node *n = &g->node[step->node];
    bool is_too_late = n->status.running == GROUP_UNSURE || n->status.shutting_down;

    if (g->shadow || step->node != g->owner || is_too_late || n->failures.stops > 0 ||
        progress_has_operation(g, DECISION_START_OPTIONAL)) {
        return false;
    }
    switch (step->kind) {
    case GROUP_STEP_STOP:
        return true;
    case GROUP_STEP_START: /* The restart of a crashed service needs no stop. */
        return progress_has_operation(g, DECISION_REPAIR) &&
               !g->rules.resource[step->action].address;
    case GROUP_STEP_REMEDIATION: /* not that of a share, an address or a helper */
        return !g->rules.remediation[step->action].on_any && !lacks_address(g, n) &&
               n->health.ok == GROUP_NO;
    default:
        return false;
    }
}

/* Returns true if journal writes must not be batched, because a step waits for one. */
bool group_awaits_journal(const struct group *group)
{
    return group->operation.row != NULL && group->operation.step.status == GROUP_STEP_RECORDING;
}

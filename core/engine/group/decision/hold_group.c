/* The tests of the holds that concern the whole group, or an order of its operator. */
#include "hold_tests.h"

bool hold_shadow(struct hold_query *q)
{
    const struct group *g = q->g;
    const struct hold_request *request = q->request;

    if (request->kind == HOLD_OPERATOR) {
        return g->shadow && hold_because(
                                q,
                                "this batond runs in shadow mode and takes no action: move %s with "
                                "your current failover tool",
                                g->name);
    }

    enum group_move_kind kind = intent_from_transition(g, request->transition, request->node).kind;

    return shadow_is_reported(g, kind, request->node, 0) &&
           hold_because(q, "shadow mode moves nothing, and this move was already reported");
}

bool hold_stopped(struct hold_query *q)
{
    const struct group *g = q->g;

    return g->wanted == GROUP_WANT_STOPPED &&
           hold_because(
               q, "the group is stopped (%s); to start it: baton start %s", g->wanted_why, g->name);
}

bool hold_paused(struct hold_query *q)
{
    return q->g->wanted == GROUP_WANT_PAUSED &&
           hold_because(q, "the group is paused: %s", q->g->wanted_why);
}

static bool explain_block(struct hold_query *q)
{
    return hold_because(
        q, "the group is blocked (%s): %s", group_blocked_name(q->g->blocked), q->g->blocked_why);
}

bool hold_blocked(struct hold_query *q)
{
    enum group_blocked blocked = q->g->blocked;

    return (blocked_is_daemon_fault(blocked) || blocked == GROUP_BLOCKED_SPLIT_BRAIN) &&
           explain_block(q);
}

bool hold_approval(struct hold_query *q)
{
    return q->g->blocked == GROUP_BLOCKED_ASK && explain_block(q);
}

bool hold_settling(struct hold_query *q)
{
    return q->g->phase == GROUP_SETTLING &&
           hold_because(q, "Baton is still starting and does not know yet which server serves");
}

bool hold_busy(struct hold_query *q)
{
    const struct group *g = q->g;

    if (q->request->interrupts) {
        return false;
    }
    if (g->intent.kind != GROUP_MOVE_NONE) {
        return hold_because(
            q, "a %s to %s is under way", group_move_kind_name(g->intent.kind),
            group_node_name(g, g->intent.target));
    }
    return !progress_is_preemptible(g) && hold_because(
                                              q, "the operation \"%s\" on %s is under way",
                                              decision_operation_name(g->operation.row->operation),
                                              group_node_name(g, g->operation.node));
}

bool hold_maintenance(struct hold_query *q)
{
    const struct group_node *n = q->node;

    if (n == nullptr || n->maintenance.why[0] == '\0') {
        return false;
    }
    if (q->request->kind == HOLD_OPERATOR) {
        return hold_because(
            q, "%s: %s; to end the maintenance: baton maintenance %s %s --end", n->name,
            n->maintenance.why, q->g->name, n->name);
    }
    return hold_because(q, "%s: %s", n->name, n->maintenance.why);
}

/* The move would stop a working service, and could not start it on its target. */
bool hold_etcd_full(struct hold_query *q)
{
    return q->request->is_etcd_full && q->g->down_since_ms == GROUP_NEVER_MS &&
           hold_because(q, "etcd is full");
}

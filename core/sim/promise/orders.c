/* Follows each maintenance by the operator's commands and the clock, and checks the status. */
#include "internal.h"

static void set_state(struct promise *p, int node, enum order_state state)
{
    p->node[node].maintenance.state = state;
    p->node[node].maintenance.unsaved_ms = p->sim->now_ms;
}

void promise_note_maintenance(struct promise *p, int node, bool begins, int64_t until_wall_ms)
{
    struct promise_node *n = &p->node[node];
    bool must_leave = node == p->status.owner && n->maintenance.state != ORDER_IN_FORCE;

    if (!begins || until_wall_ms != 0) { /* A second order without a time keeps the first one's. */
        n->maintenance.until_wall_ms = until_wall_ms;
    }
    if (begins) {
        set_state(p, node, must_leave ? ORDER_WAITING : ORDER_IN_FORCE);
    } else {
        set_state(p, node, ORDER_NONE);
    }
}

static bool is_shown(const struct promise *p, int node)
{
    return (p->status.maintenance >> node & 1) != 0;
}

bool orders_has_maintenance(const struct promise *p, int node)
{
    enum order_state state = p->node[node].maintenance.state;

    return state == ORDER_IN_FORCE || (state == ORDER_LOST && is_shown(p, node));
}

/* The owner's maintenance may begin once the service has left, and is cancelled if it stays. */
static void update_order(struct promise *p, int node)
{
    struct promise_node *n = &p->node[node];
    int64_t until_ms = n->maintenance.until_wall_ms, unsaved_ms = n->maintenance.unsaved_ms;
    bool is_waiting = n->maintenance.state == ORDER_WAITING;
    bool has_stayed =
        is_waiting && node == p->status.owner && p->status.move.kind == GROUP_MOVE_NONE;

    if (p->running.since_ms == p->sim->now_ms && (unsaved_ms != 0 || p->is_rolled_back)) {
        n->maintenance.state = ORDER_LOST;
        n->maintenance.until_wall_ms = 0;
    } else if (has_stayed || (until_ms != 0 && p->status.wall_ms >= until_ms)) {
        promise_note_maintenance(p, node, false, 0);
    } else if (is_waiting && node != p->status.owner && is_shown(p, node)) {
        set_state(p, node, ORDER_IN_FORCE);
    } else if (has_lasted(p, p->able, ANSWER_MS) && p->sim->now_ms >= unsaved_ms + ANSWER_MS) {
        n->maintenance.unsaved_ms = 0;
    }
}

void orders_update(struct promise *p)
{
    for (int i = 0; i < p->sim->n_nodes; i++) {
        struct period *misstated = &p->node[i].maintenance.misstated;

        if (p->running.holds) {
            update_order(p, i);
        }
        period_set(
            p, misstated, p->running.holds && is_shown(p, i) != orders_has_maintenance(p, i));
        if (has_lasted(p, *misstated, IDLE_MS)) {
            promise_break(
                p, PROMISE_TRUTH, "against the operator's commands, %s is %s maintenance",
                name_of(p, i), is_shown(p, i) ? "in" : "not in");
        }
    }
}

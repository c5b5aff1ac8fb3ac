/* What a node checks before it carries out an order: the model of world/live/order.c. */
#include "internal.h"

void order_stamp(const struct sim *sim, struct event *event)
{
    if (event->effect && event->node != GROUP_NOBODY && event->to != event->from) {
        event->last_ms = event->deadline_ms - sim->node[event->node].suspended_ms;
    }
}

bool order_is_void(const struct sim *sim, const struct event *event)
{
    const struct sim_node *node;
    int64_t uptime_ms;

    if (sim->unchecked || event->last_ms == 0) {
        return false;
    }
    node = &sim->node[event->node];
    uptime_ms = (node->hung ? node->hung_at_ms : sim->now_ms) - node->suspended_ms;
    return uptime_ms > event->last_ms || (event->starts && event->order < node->newest_order);
}

bool order_admit(struct sim *sim, const struct event *event)
{
    if (order_is_void(sim, event)) {
        return false;
    }
    if (event->node != GROUP_NOBODY && event->order > sim->node[event->node].newest_order) {
        sim->node[event->node].newest_order = event->order;
    }
    return true;
}

bool sim_has_late_order(const struct sim *sim)
{
    for (int i = 0; i < sim->queue->n_events; i++) {
        const struct event *event = &sim->queue->event[i];

        if (event->phase == PHASE_WORKS && event->effect && event->u.done == NULL &&
            event->last_ms != 0 && !event->parked && !order_is_void(sim, event)) {
            return true;
        }
    }
    return false;
}

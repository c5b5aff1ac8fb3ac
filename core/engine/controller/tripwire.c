/* A connection to the owner's service that is held open, or its process. That it ends proves
 * nothing, but is a reason to ask at once instead of at the next beat. */
#include "internal.h"

/* Longer than a server waits for a client that says nothing: it is the server that ends it. */
#define TRIPWIRE_MS (3600 * INT64_C(1000))

static void tripped(void *arg, uint64_t request, const struct world_result *result)
{
    struct schedule_slot *slot = arg;

    (void)request;
    slot->wire = 0;
    if (result->outcome == WORLD_FAIL) {
        schedule_ask_urgently(slot);
    } else if (result->outcome == WORLD_UNKNOWN && !slot->wire_blind) {
        controller_log(
            slot->controller, WORLD_WARNING, slot->node, "probe", "%s has no tripwire: %s",
            slot->controller->group->rules.probe[slot->probe].name, result->detail);
    }
    slot->wire_blind = result->outcome == WORLD_UNKNOWN;
}

/* At most one a beat: a server that ends each at once is not asked without end. */
static bool is_due(const struct schedule_slot *slot, int64_t now_ms)
{
    const struct controller *c = slot->controller;
    const struct policy_probe *probe = &policy_table(c->policy)->probe[slot->probe];

    return probe->tripwire && slot->wire == 0 &&
           (slot->wire_ms == 0 || now_ms - slot->wire_ms >= probe->every_ms);
}

static void stretch(struct schedule_slot *slot, int64_t now_ms)
{
    struct controller *c = slot->controller;
    struct world_request wire;

    if (policy_tripwire_request(c->policy, slot->probe, slot->node, &wire)) {
        wire.timeout_ms = TRIPWIRE_MS;
        slot->wire_ms = now_ms;
        slot->wire = world_start(c->world, &wire, tripped, slot);
    }
}

void tripwire_cut(struct schedule_slot *slot)
{
    if (slot->wire != 0) {
        world_cancel(slot->controller->world, slot->wire);
        slot->wire = 0;
    }
}

void tripwire_tend(struct schedule_slot *slot, enum group_outcome seen)
{
    int64_t now_ms = world_now_ms(slot->controller->world);

    const struct group *g = slot->controller->group;
    bool moves = g->move.kind != GROUP_MOVE_NONE && g->move.from == slot->node;

    if (seen != GROUP_OK || g->owner != slot->node || moves) {
        tripwire_cut(slot);
    } else if (is_due(slot, now_ms)) {
        stretch(slot, now_ms);
    }
}

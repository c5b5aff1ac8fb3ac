/* Skips regular runs of a probe with the option `quiet_every`, for services that log every
 * connection. Tripwires, status checks and the other probes still watch the node, and any sign of
 * trouble from them restores the probe's usual interval. */
#include "engine/controller/internal.h"

static const struct policy_probe *get_probe(const struct schedule_slot *slot)
{
    return &policy_definition(slot->controller->policy)->probe[slot->probe];
}

static bool is_node_calm(const struct controller *c, int node)
{
    const struct group *g = c->group;
    const struct group_node *n = &g->node[node];

    if (n->contact.silent != GROUP_NO || !n->status.is_current) {
        return false;
    }
    for (int i = 0; i < group_count_judged(&g->rules); i++) {
        enum condition condition = n->status.resource[i].condition.value;

        if (condition != CONDITION_WORKING && condition != CONDITION_IDLE &&
            !g->rules.resource[i].optional) {
            return false;
        }
    }
    for (int i = 0; i < g->rules.n_probes; i++) {
        const struct group_health *health = &n->health.probe[i];
        bool counts = health->passed_ms != 0 && !policy_definition(c->policy)->probe[i].warn_only;
        bool hangs = schedule_get_slot(c, node, i)->timeouts > 0;
        bool warns =
            group_probe_warns(&g->rules, health) && !g->rules.reply[health->reply].is_error;
        bool is_troubled = health->last == GROUP_FAIL || warns || hangs;

        if (counts && is_troubled) {
            return false;
        }
    }
    return true;
}

/* Returns true if the probe is overdue, or has failed, on a server that answers. The fault may be
 * common to all nodes, and Baton must know that before it restarts or moves anything. */
static bool fails_on_any_node(const struct schedule_slot *slot, int64_t now_ms)
{
    const struct group *g = slot->controller->group;

    for (int node = 0; node < g->n_nodes; node++) {
        const struct schedule_slot *other = schedule_get_slot(slot->controller, node, slot->probe);
        bool is_overdue = other->busy && now_ms - other->began_ms > get_probe(slot)->timeout_ms;
        bool fails = is_overdue || g->node[node].health.probe[slot->probe].last == GROUP_FAIL;

        if (fails && !group_is_silent(g, node)) {
            return true;
        }
    }
    return false;
}

/* Returns true if the probe has passed so recently that the next regular run is early enough. */
static bool has_recent_pass(const struct schedule_slot *slot, int64_t now_ms)
{
    const struct group_node *n = &slot->controller->group->node[slot->node];
    const struct group_health *health = &n->health.probe[slot->probe];
    const struct policy_probe *probe = get_probe(slot);

    return health->status == GROUP_OK && health->last == GROUP_OK &&
           slot->began_ms > n->fsm.since_ms &&
           now_ms - slot->began_ms < probe->quiet_every_ms - probe->every_ms / 2;
}

bool quiet_skips_run(const struct schedule_slot *slot)
{
    const struct controller *c = slot->controller;
    int64_t now_ms = world_now_ms(c->world);
    int owner = c->group->owner;

    if (slot->probe == CONTROLLER_STATUS_CHECK || !has_recent_pass(slot, now_ms)) {
        return false;
    }
    if (slot->urgent != GROUP_UNKNOWN || group_is_busy(c->group)) {
        return false;
    }
    if (get_probe(slot)->tripwire && slot->node == owner && slot->wire == 0) {
        return false;
    }
    if (owner != GROUP_NOBODY && !is_node_calm(c, owner)) {
        return false;
    }
    return is_node_calm(c, slot->node) && !fails_on_any_node(slot, now_ms);
}

void quiet_track_value(struct schedule_slot *slot, double value)
{
    struct controller *c = slot->controller;
    uint32_t probes = 0;

    if (value == 0 || value == slot->value || !c->group->rules.probe[slot->probe].own) {
        return;
    }
    for (int i = 0; i < c->group->rules.n_probes; i++) {
        const struct schedule_slot *other = schedule_get_slot(c, slot->node, i);

        if (c->group->rules.probe[i].own && !other->busy && quiet_skips_run(other)) {
            probes |= UINT32_C(1) << i;
        }
    }
    if (probes != 0 && slot->value != 0) {
        readiness_state_hurry(c);
    }
    slot->value = value;
    schedule_probes_now(c, slot->node, probes);
}

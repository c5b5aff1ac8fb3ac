/* Keeps the service on an unhealthy node after an operator has forced a move to it; otherwise the
 * policy would undo the move at once. The override holds while the node serves and no further probe
 * fails, and ends when the node is healthy. Two journal notes preserve it across a restart. */
#include "engine/group/internal.h"
#include "engine/group/memory.h"

#include <string.h>

static uint32_t failed_probe_mask(const struct group *g, int node)
{
    uint32_t failed = 0;

    for (int i = 0; i < g->rules.n_probes; i++) {
        const struct group_health *health = &g->node[node].health.probe[i];

        failed |= !health->resting && health->status == GROUP_FAIL ? UINT32_C(1) << i : 0;
    }
    return failed;
}

void override_pin_node(struct group *g, struct group_effects *fx, int node)
{
    if (g->node[node].health.ok == GROUP_YES) {
        return;
    }
    g->forced = node;
    g->forced_failed = failed_probe_mask(g, node);
    g->forced_unprobed = 0;
    effects_add_note(
        g, fx, node, GROUP_NOTE_FORCED,
        "the service is kept on this unhealthy server, because an operator forced the move");
}

/* After a restart, keeps the service on its forced node, tolerating probes that fail at once. */
void override_restore(struct group *g, const struct group_memory *memory)
{
    if (memory->forced && memory->forced_node == memory->owner) {
        g->forced = memory->owner;
        g->forced_unprobed = UINT32_MAX;
    }
}

static void tolerate_failing_probes(struct group *g)
{
    for (int i = 0; i < g->rules.n_probes; i++) {
        uint32_t probe = UINT32_C(1) << i;

        if ((g->forced_unprobed & probe) != 0 &&
            g->node[g->forced].health.probe[i].status != GROUP_UNKNOWN) {
            g->forced_unprobed &= ~probe;
            g->forced_failed |= failed_probe_mask(g, g->forced) & probe;
        }
    }
}

void override_remap_probes(struct group *g, const struct group_rules *rules)
{
    g->forced_failed = rules_remap_probes(g, rules, g->forced_failed);
}

bool override_is_owner_pinned(const struct group *g)
{
    return g->owner != GROUP_NOBODY && g->forced == g->owner &&
           node_runs_all_resources(g, g->owner) &&
           (failed_probe_mask(g, g->owner) & ~g->forced_failed) == 0;
}

void override_update(struct group *g, struct group_effects *fx)
{
    int node = g->forced;

    if (node == GROUP_NOBODY) {
        return;
    }
    tolerate_failing_probes(g);
    if (g->intent.kind == GROUP_MOVE_NONE && g->phase == GROUP_RUNNING &&
        (g->owner != node || g->node[node].health.ok == GROUP_YES)) {
        g->forced = GROUP_NOBODY;
        effects_add_note(
            g, fx, node, GROUP_NOTE_FREE,
            g->owner == node
                ? "the node is healthy, so the service is no longer forced to stay there"
                : "the node does not own the group, so the service is no longer forced to stay "
                  "there");
    }
}

/* What an operator chose by force, knowing that it is not healthy, stays where it was put, or the
 * policy would undo it in the same moment: as long as it serves, until it is healthy, and while
 * nothing fails there but what had failed already. A restart remembers it by two notes. */
#include "engine/group/internal.h"
#include "engine/group/memory.h"

#include <string.h>

static uint32_t failed_probes(const struct group *g, int node)
{
    uint32_t failed = 0;

    for (int i = 0; i < g->rules.n_probes; i++) {
        const struct group_health *health = &g->node[node].health[i];

        failed |= !health->resting && health->status == GROUP_FAIL ? UINT32_C(1) << i : 0;
    }
    return failed;
}

/* An operator moves it there. */
void override_take(struct group *g, struct group_effects *fx, int node)
{
    if (g->node[node].healthy == GROUP_YES) {
        return;
    }
    g->forced = node;
    g->forced_failed = failed_probes(g, node);
    g->forced_unasked = 0;
    effects_note(
        g, fx, node, GROUP_NOTE_FORCED,
        "the service stays there, though the server is not healthy");
}

/* As it was before a restart. What fails from its first answer on had failed there already. */
void override_recall(struct group *g, const struct group_memory *memory)
{
    if (memory->forced && memory->forced_node == memory->owner) {
        g->forced = memory->owner;
        g->forced_unasked = UINT32_MAX;
    }
}

static void learn(struct group *g)
{
    for (int i = 0; i < g->rules.n_probes; i++) {
        uint32_t probe = UINT32_C(1) << i;

        if ((g->forced_unasked & probe) != 0 &&
            g->node[g->forced].health[i].status != GROUP_UNKNOWN) {
            g->forced_unasked &= ~probe;
            g->forced_failed |= failed_probes(g, g->forced) & probe;
        }
    }
}

/* By other rules: what had failed there is known by its name. */
void override_keep(struct group *g, const struct group_rules *rules)
{
    uint32_t failed = 0;

    for (int to = 0; to < rules->n_probes; to++) {
        for (int from = 0; from < g->rules.n_probes; from++) {
            bool same = strcmp(rules->probe[to].name, g->rules.probe[from].name) == 0;

            failed |= same ? (g->forced_failed >> from & 1) << to : 0;
        }
    }
    g->forced_failed = failed;
}

bool override_stays(const struct group *g)
{
    return g->owner != GROUP_NOBODY && g->forced == g->owner && node_is_up(g, g->owner) &&
           (failed_probes(g, g->owner) & ~g->forced_failed) == 0;
}

/* It is over when it is healthy, or when another one owns the group. */
void override_review(struct group *g, struct group_effects *fx)
{
    int node = g->forced;

    if (node == GROUP_NOBODY) {
        return;
    }
    learn(g);
    if (g->intent.kind == GROUP_MOVE_NONE && g->phase == GROUP_RUNNING &&
        (g->owner != node || g->node[node].healthy == GROUP_YES)) {
        g->forced = GROUP_NOBODY;
        effects_note(
            g, fx, node, GROUP_NOTE_FREE,
            g->owner == node
                ? "it is healthy, so the service is no longer forced to stay there"
                : "it does not own the group, so the service is no longer forced to stay there");
    }
}

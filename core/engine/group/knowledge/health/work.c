/* Journals the wait for somebody else's start, restart or upgrade of the service. A report shows a
 * job, but not that a running service has only just started. Without the journal, a new controller
 * would take its failing probes for a failure, and restart it. */
#include "engine/group/knowledge/internal.h"
#include "engine/group/memory.h"

void work_restore(struct group *g, const struct group_setup *setup, int node)
{
    int64_t wall_ms = setup->memory.work_wall_ms[node];

    if (wall_ms != 0) {
        g->node[node].work = (struct group_work){true, to_monotonic_ms(setup, wall_ms)};
    }
}

bool work_is_inherited(const struct group *g, int node, int resource)
{
    int64_t began_ms = g->node[node].work.inherited_ms;
    int64_t longest_ms = g->rules.upgrade_wait_ms + timeout_start_ms(g, node, resource);

    return began_ms != 0 && g->now_ms < began_ms + longest_ms;
}

static bool is_returning(const struct group *g, int node)
{
    for (int i = 0; i < group_count_judged(&g->rules); i++) {
        if (condition_is_returning(&g->node[node].status.resource[i]) &&
            !g->rules.resource[i].optional) {
            return true;
        }
    }
    return false;
}

/* Returns true if the service may not be back yet, although no report shows that. */
static bool may_go_on(const struct group *g, int node)
{
    for (int i = 0; i < g->rules.n_probes; i++) {
        if (group_is_warming_up(g, node, i)) {
            return true;
        }
    }
    return !g->node[node].status.met || condition_find(g, node, CONDITION_UNKNOWN) >= 0;
}

void work_update(struct group *g, struct group_effects *fx, int node)
{
    struct group_work *work = &g->node[node].work;
    bool is_open = is_returning(g, node) || (work->is_open && may_go_on(g, node));

    if (progress_is_on_node(g, node)) {
        is_open = false;
    }
    if (is_open == work->is_open) {
        return;
    }
    *work = (struct group_work){.is_open = is_open};
    if (is_open) {
        effects_add_note(g, fx, node, GROUP_NOTE_WORK, "Baton waits for the service to start");
    } else {
        effects_add_note(g, fx, node, GROUP_NOTE_WORK_END, "the wait for the service has ended");
    }
}

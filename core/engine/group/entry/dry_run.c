/* Support for dry runs: tries a command on a copy of the group, and gives a simulated group a past.
 */
#include "base/memory.h"
#include "internal.h"

#include <string.h>

#define DUPLICATE(array, count) ((array) = duplicate(array, (size_t)(count) * sizeof *(array)))

static void *duplicate(const void *block, size_t size)
{
    return block != NULL ? memcpy(memory_calloc(1, size + 1), block, size) : NULL;
}

/* Copies everything that group_free frees. */
static struct group *copy_group(const struct group *group)
{
    struct group *g = duplicate(group, sizeof *group);

    DUPLICATE(g->node, g->n_nodes);
    for (int i = 0; i < g->n_nodes; i++) {
        DUPLICATE(g->node[i].health.probe, g->rules.n_probes);
        DUPLICATE(g->node[i].status.resource, group_count_judged(&g->rules));
    }
    DUPLICATE(g->move.steps, g->steps_max);
    DUPLICATE(g->would, 1);
    DUPLICATE(g->alerts.alert, g->alerts.room);
    return g;
}

enum baton_err group_check_command(
    const struct group *group, const struct group_event *event, struct baton_error *error)
{
    struct group *copy = copy_group(group);
    struct group_effects effects = {0};
    enum baton_err err = group_process_event(copy, event, &effects, error);

    group_free(copy);
    return err;
}

void group_assume(struct group *group, const struct group_assumption *assumption)
{
    struct group_effects unused = {0};
    int64_t now_ms = group->now_ms;
    int node = assumption->node;

    group->now_ms = assumption->at_ms;
    switch (assumption->kind) {
    case GROUP_ASSUME_STATE:
        node_date_state(group, node);
        group->moved_ms = node == group->owner ? assumption->at_ms : group->moved_ms;
        if (node == group->owner && now_ms - assumption->at_ms >= GROUP_KEEP_MS) {
            failures_mark_proven(group, node);
        }
        break;
    case GROUP_ASSUME_HEALTH:
        node_date_health(group, node);
        break;
    case GROUP_ASSUME_ATTEMPT:
        failures_count_repair(group, node, assumption->remediation);
        break;
    case GROUP_ASSUME_FAILOVER:
        owner_append_time(group->move_ms, &group->n_moves, assumption->at_ms);
        break;
    case GROUP_ASSUME_PLANNED:
        owner_append_time(group->planned_ms, &group->n_planned, assumption->at_ms);
        break;
    case GROUP_ASSUME_UNREPAIRED:
        standing_assume(group, node);
        break;
    case GROUP_ASSUME_FORCED:
        override_pin_node(group, &unused, node);
        break;
    }
    group->now_ms = now_ms;
}

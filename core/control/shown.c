#include "control/shown.h"

#include <stdio.h>

static bool is_stale(const struct controller *controller, int node, struct controller_sight *sight)
{
    controller_sight(controller, sight);
    return sight->stale_ms > 0 && controller_group(controller)->peers->self != node;
}

const struct group_node *shown_node(
    const struct controller *controller, int node, struct group_node *copy)
{
    static struct group_health unknown[GROUP_PROBES_MAX];
    const struct group_node *last = &controller_group(controller)->node[node];
    struct controller_sight sight;

    if (!is_stale(controller, node, &sight)) {
        return last;
    }
    *copy = (struct group_node){.priority = last->priority, .health = unknown};
    copy->state = FSM_UNKNOWN;
    copy->fit = copy->serving = GROUP_UNSURE;
    copy->state_since_ms = copy->fit_since_ms = sight.current_ms;
    snprintf(copy->name, sizeof copy->name, "%s", last->name);
    snprintf(copy->maintenance, sizeof copy->maintenance, "%s", last->maintenance);
    snprintf(
        copy->state_why, sizeof copy->state_why, "etcd is unreachable; it was %s %lld s ago",
        fsm_state_name(last->state), (long long)(sight.stale_ms / 1000));
    snprintf(copy->fit_why, sizeof copy->fit_why, "%s", copy->state_why);
    return copy;
}

bool shown_alive(const struct controller *controller, int node)
{
    const struct group_peers *peers = controller_group(controller)->peers;
    struct controller_sight sight;

    return peers == NULL || peers->self == node ||
           (peers->alive[node] && !is_stale(controller, node, &sight));
}

enum group_answer shown_serves(const struct controller *controller)
{
    const struct group *group = controller_group(controller);
    struct controller_sight sight;

    controller_sight(controller, &sight);
    return sight.failsafe_holder != GROUP_NOBODY ||
                   (sight.stale_ms > 0 && group->holder != group->peers->self)
               ? GROUP_UNSURE
               : group_serves(group);
}

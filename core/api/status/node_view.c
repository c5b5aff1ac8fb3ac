#include "api/status/node_view.h"

#include "base/date.h"

#include <stdio.h>

#define REPORT_OLD_MS 10000

static bool is_stale(const struct controller *controller, int node, struct controller_sight *sight)
{
    controller_sight(controller, sight);
    return sight->stale_ms > 0 && controller_group(controller)->peers->self != node;
}

/* Another peer does not report that a count or a measurement in its reason has changed. */
static const struct group_node *with_report_time(
    const struct group *group, int node, struct group_node *copy)
{
    int64_t reported_ms = group->peers != NULL ? group->peers->reported_wall_ms[node] : 0;
    char date[DATE_SIZE];

    if (reported_ms <= 0 || group->node[node].fit == GROUP_YES ||
        reported_ms > group->wall_ms - REPORT_OLD_MS) {
        return &group->node[node];
    }
    *copy = group->node[node];
    snprintf(
        copy->fit_why, sizeof copy->fit_why, "%.200s (as of %s)", group->node[node].fit_why,
        date_text(reported_ms, false, date));
    return copy;
}

const struct group_node *node_view_node(
    const struct controller *controller, int node, struct group_node *copy)
{
    static struct group_health unknown[GROUP_PROBES_MAX];
    const struct group_node *last = &controller_group(controller)->node[node];
    struct controller_sight sight;

    if (!is_stale(controller, node, &sight)) {
        return with_report_time(controller_group(controller), node, copy);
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

const char *node_view_status(enum group_answer running)
{
    return running == GROUP_YES ? "running" : running == GROUP_NO ? "stopped" : "unknown";
}

bool node_view_alive(const struct controller *controller, int node)
{
    const struct group_peers *peers = controller_group(controller)->peers;
    struct controller_sight sight;

    return peers == NULL || peers->self == node ||
           (peers->alive[node] && !is_stale(controller, node, &sight));
}

enum group_answer node_view_serves(const struct controller *controller)
{
    const struct group *group = controller_group(controller);
    struct controller_sight sight;

    controller_sight(controller, &sight);
    return sight.failsafe_holder != GROUP_NOBODY ||
                   (sight.stale_ms > 0 && group->holder != group->peers->self)
               ? GROUP_UNSURE
               : group_serves(group);
}

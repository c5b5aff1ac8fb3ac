#include "api/status/node_view.h"

#include "base/date.h"

#include <stdio.h>

#define REPORT_OLD_MS 10000

static bool is_stale(
    const struct controller *controller, int node, struct controller_peer_visibility *peer_view)
{
    controller_get_staleness(controller, peer_view);
    return peer_view->stale_ms > 0 && controller_group(controller)->peers->self != node;
}

/* Appends to another peer's "unhealthy" message the time at which it was reported, if that is long
 * ago: a peer does not report again if only a number in the message has changed. */
static const struct group_node *add_report_time(
    const struct group *group, int node, struct group_node *copy)
{
    int64_t reported_ms = group->peers != NULL ? group->peers->reported_wall_ms[node] : 0;
    char date[DATE_SIZE];

    if (reported_ms <= 0 || group->node[node].health.ok == GROUP_YES ||
        reported_ms > group->wall_ms - REPORT_OLD_MS) {
        return &group->node[node];
    }
    *copy = group->node[node];
    snprintf(
        copy->health.why, sizeof copy->health.why, "%.200s (as of %s)",
        group->node[node].health.why, date_format(reported_ms, false, date));
    return copy;
}

/* Returns a probe that is in use and has not passed, preferably a failed one; or -1. */
static int find_unpassed_probe(const struct group *group, const struct group_node *node)
{
    int found = -1;

    for (int i = 0; i < group->rules.n_probes; i++) {
        if (!node->health.probe[i].resting && node->health.probe[i].status != GROUP_OK &&
            (found < 0 || node->health.probe[i].status == GROUP_FAIL)) {
            found = i;
        }
    }
    return found;
}

/* The policy judges only the probes that matter to it. A reader also sees the node's state, its
 * status and the other probes, and the health must not contradict those. */
static const struct group_node *qualify_health(
    const struct group *group, const struct group_node *node, struct group_node *copy)
{
    int probe = find_unpassed_probe(group, node);
    const char *doubt = node->status.running == GROUP_UNSURE ? "Baton can't see what runs there"
                        : node->fsm.state == FSM_DEGRADED    ? "a start or stop is not complete"
                                                             : NULL;

    if (node->health.ok != GROUP_YES || (doubt == NULL && probe < 0)) {
        return node;
    }
    *copy = *node;
    if (doubt != NULL) {
        copy->health.ok = GROUP_UNSURE;
        snprintf(copy->health.why, sizeof copy->health.why, "%s", doubt);
    } else {
        snprintf(
            copy->health.why, sizeof copy->health.why, "%s %s", group->rules.probe[probe].name,
            node->health.probe[probe].status == GROUP_FAIL ? "fails, which the policy tolerates"
                                                           : "has no result yet; no probe fails");
    }
    return copy;
}

const struct group_node *node_view_get(
    const struct controller *controller, int node, struct group_node *copy)
{
    static struct group_health unknown[GROUP_PROBES_MAX];
    static struct group_resource unknown_resources[GROUP_RESOURCES_MAX];
    const struct group_node *last = &controller_group(controller)->node[node];
    struct controller_peer_visibility peer_view;

    if (!is_stale(controller, node, &peer_view)) {
        return qualify_health(
            controller_group(controller), add_report_time(controller_group(controller), node, copy),
            copy);
    }
    *copy = (struct group_node){
        .priority = last->priority, .health.probe = unknown, .status.resource = unknown_resources};
    copy->fsm.state = FSM_UNKNOWN;
    copy->health.ok = copy->status.running = GROUP_UNSURE;
    copy->fsm.since_ms = copy->health.since_ms = peer_view.current_ms;
    copy->maintenance.wall = last->maintenance.wall;
    snprintf(copy->name, sizeof copy->name, "%s", last->name);
    snprintf(copy->maintenance.why, sizeof copy->maintenance.why, "%s", last->maintenance.why);
    snprintf(
        copy->fsm.why, sizeof copy->fsm.why, "no updates through etcd; the node was %s %lld s ago",
        fsm_state_name(last->fsm.state), (long long)(peer_view.stale_ms / 1000));
    snprintf(copy->health.why, sizeof copy->health.why, "%s", copy->fsm.why);
    return copy;
}

const char *node_view_running_name(enum group_answer running)
{
    return running == GROUP_YES ? "running" : running == GROUP_NO ? "stopped" : "unknown";
}

bool node_view_is_alive(const struct controller *controller, int node)
{
    const struct group_peers *peers = controller_group(controller)->peers;
    struct controller_peer_visibility peer_view;

    return peers == NULL || peers->self == node ||
           (controller_group(controller)->node[node].member.alive &&
            !is_stale(controller, node, &peer_view));
}

void node_view_service(const struct controller *controller, struct controller_service *out)
{
    const struct group *group = controller_group(controller);
    const struct group_peers *peers = group->peers;
    struct controller_peer_visibility peer_view;

    controller_get_staleness(controller, &peer_view);
    controller_assess_service(controller, out);
    if (peer_view.failsafe_owner != GROUP_NOBODY ||
        (peer_view.stale_ms > 0 && group->owner != peers->self)) {
        *out = (struct controller_service){SERVICE_IN_DOUBT, GROUP_NOBODY,
                                           "The state in etcd is out of date", false};
    } else if (
        out->level > SERVICE_IN_DOUBT && peers != NULL &&
        (peers->owner == GROUP_UNKNOWN_OWNER || (peers->owner == peers->self && !peers->mine))) {
        *out = (struct controller_service){
            SERVICE_IN_DOUBT, GROUP_NOBODY,
            "The lease in etcd belongs to an earlier batond, or to an unknown server", false};
    }
}

enum group_answer node_view_is_serving(const struct controller *controller)
{
    struct controller_service service;

    node_view_service(controller, &service);
    return service.level == SERVICE_UP     ? GROUP_YES
           : service.level == SERVICE_DOWN ? GROUP_NO
                                           : GROUP_UNSURE;
}

/* Returns the index of the first resource on `node` that is starting or stopping, or -1. */
static int find_busy_resource(const struct controller *controller, int node)
{
    struct group_node copy;
    const struct group_node *shown = node_view_get(controller, node, &copy);

    for (int i = 0; i < controller_group(controller)->rules.n_resources; i++) {
        if (shown->status.resource[i].shown == GROUP_RESOURCE_STARTING ||
            shown->status.resource[i].shown == GROUP_RESOURCE_STOPPING ||
            shown->status.resource[i].shown == GROUP_RESOURCE_WAITING) {
            return i;
        }
    }
    return -1;
}

static bool find_running_step(const struct controller *controller, struct node_view_wait *wait)
{
    const struct group *group = controller_group(controller);
    const struct group_step_state *step = &group->operation.step;
    int resource;

    if (group->operation.row == NULL || step->status != GROUP_STEP_RUNNING) {
        return false;
    }
    resource = find_busy_resource(controller, step->node);
    wait->node = step->node;
    group_format_step(group, step->kind, step->action, wait->what, sizeof wait->what);
    wait->detail = resource < 0 ? "" : controller_resource_detail(controller, step->node, resource);
    wait->since_ms = step->began_ms;
    wait->due_ms = step->due_ms;
    return true;
}

bool node_view_find_wait(const struct controller *controller, struct node_view_wait *wait)
{
    const struct group *group = controller_group(controller);

    if (find_running_step(controller, wait)) {
        return true;
    }
    for (int node = 0; node < group->n_nodes; node++) {
        int i = find_busy_resource(controller, node);

        if (i >= 0 && group_is_node_reachable(group, node)) {
            const struct group_resource *resource = &group->node[node].status.resource[i];

            wait->node = node;
            snprintf(
                wait->what, sizeof wait->what, "%s %s",
                resource->shown == GROUP_RESOURCE_STARTING ? "start" : "stop",
                group->rules.resource[i].name);
            wait->detail = controller_resource_detail(controller, node, i);
            wait->since_ms = resource->since_ms;
            wait->due_ms = GROUP_NEVER_MS;
            return true;
        }
    }
    return false;
}

#include "report/status/node_view.h"

#include "base/text.h"

#include <stdio.h>

/* Returns a probe that is in use and has not passed, preferably a failed one; or -1. */
static int find_unpassed_probe(const struct group *group, const struct group_node *node)
{
    int found = -1;

    for (int i = 0; i < group->rules.n_probes; i++) {
        const struct group_health *probe = &node->health.probe[i];

        if (probe->resting || probe->status == GROUP_OK) {
            continue;
        }
        if (found < 0 || probe->status == GROUP_FAIL) {
            found = i;
        }
    }
    return found;
}

static const char *explain_doubt(const struct group_node *node)
{
    if (node->status.running == GROUP_UNSURE) {
        return "Baton can't see what runs there";
    }
    return node->fsm.state == FSM_DEGRADED ? "a start or stop is not complete" : NULL;
}

/* The policy judges only the probes that matter to it. A reader also sees the node's state, its
 * status and the other probes, and the health must not contradict those. */
const struct group_node *node_view_get(
    const struct controller *controller, int index, struct group_node *copy)
{
    const struct group *group = controller_group(controller);
    const struct group_node *node = &group->node[index];
    int probe = find_unpassed_probe(group, node);
    const char *doubt = explain_doubt(node);
    bool is_flawless = doubt == NULL && probe < 0;

    if (node->standing.kept.unrepaired && node->health.ok != GROUP_NO) {
        *copy = *node;
        copy->health.ok = GROUP_NO;
        snprintf(
            copy->health.why, sizeof copy->health.why, "unrepaired: %.240s",
            node->standing.kept.why);
        text_repair_utf8(copy->health.why);
        return copy;
    }
    if (node->health.ok != GROUP_YES || is_flawless) {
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

const char *node_view_running_name(enum group_answer running)
{
    if (running == GROUP_YES) {
        return "running";
    }
    return running == GROUP_NO ? "stopped" : "unknown";
}

enum group_answer node_view_is_serving(const struct controller *controller)
{
    struct controller_service service;

    controller_assess_service(controller, &service);
    if (service.level == SERVICE_UP) {
        return GROUP_YES;
    }
    return service.level == SERVICE_DOWN ? GROUP_NO : GROUP_UNSURE;
}

/* Returns the index of the first resource on `node` that is starting or stopping, or -1. */
static int find_busy_resource(const struct controller *controller, int node)
{
    const struct group *group = controller_group(controller);

    for (int i = 0; i < group_count_judged(&group->rules); i++) {
        enum group_resource_state state = group_summarize_resource(group, node, i);
        bool is_busy = state == GROUP_RESOURCE_STARTING || state == GROUP_RESOURCE_STOPPING ||
                       state == GROUP_RESOURCE_WAITING;

        if (is_busy && !group->rules.resource[i].optional) {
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
    wait->detail =
        resource < 0 ? "" : group->node[step->node].status.resource[resource].status.detail;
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
                group_summarize_resource(group, node, i) == GROUP_RESOURCE_STARTING ? "start"
                                                                                    : "stop",
                group->rules.resource[i].name);
            wait->detail = resource->status.detail;
            wait->since_ms = resource->condition.since_ms;
            wait->due_ms = resource->condition.due_ms;
            return true;
        }
    }
    return false;
}

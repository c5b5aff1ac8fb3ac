/* Changes a simulated node as a command does. */
#include "base/names.h"
#include "sim/world/internal.h"

#include <string.h>

/* A later command on a resource replaces one that is still in progress, as a systemd job does. */
static void cancel_older_commands(struct sim *sim, int node, const char *resource, uint64_t number)
{
    for (int i = 0; i < sim->queue->n_events; i++) {
        struct event *other = &sim->queue->event[i];
        char other_name[SIM_NAME_MAX];

        if (other->phase == PHASE_EXECUTE && other->effect &&
            (other->kind == EVENT_EXEC || other->kind == EVENT_PROBE) && other->node == node &&
            other->number < number && other->arrives_ms <= sim->now_ms &&
            action_split(other->payload->action, other_name) != NULL &&
            model_resource_matches(resource, other_name)) {
            other->effect = false;
            if (other->u.done == NULL) {
                queue_free_event(sim, other);
            }
        }
    }
}

/* Applies a verb such as "start" to one resource. Returns false if the resource refuses. */
static bool apply_verb(
    struct sim *sim, const struct event *event, struct sim_resource *resource, const char *verb)
{
    bool restart = strcmp(verb, "restart") == 0, was_stopped;

    if (strcmp(verb, "evict") == 0) {
        lifecycle_apply_fault(
            sim, event->node, resource, &(struct sim_fault){.kind = SIM_END_OUTSIDE_UNIT});
        return true;
    }
    /* Only a command with a version suffix "#N" is affected by a configuration edit. */
    if (event->payload->version > 0 &&
        edit_model_version_differs(resource, event->payload->version)) {
        if (!sim_is_stop_verb(verb)) {
            exclusion_report_double_start(sim, event->node, resource->name);
        }
        return true;
    }
    if (sim_is_service_resource(resource->name) && sim_is_resource_movable(sim, resource->name)) {
        sim->node[event->node].has_permit = !sim_is_stop_verb(verb);
    }
    if (sim_is_stop_verb(verb)) {
        needs_stop_dependents(sim, event->node, resource);
        return lifecycle_stop_resource(sim, event->node, resource, strcmp(verb, "kill") == 0);
    }
    if (restart && !lifecycle_stop_resource(sim, event->node, resource, false)) {
        return false;
    }
    was_stopped = sim_is_resource_stopped(resource) || resource->job == SIM_JOB_STOPPING;
    if (!lifecycle_start_resource(sim, event->node, resource)) {
        return false;
    }
    if (was_stopped) {
        resource->version =
            event->payload->version > 0 ? event->payload->version : resource->version;
        exclusion_check_start(sim, event->node, resource->name, event->began_ms);
    }
    return true;
}

/* Applies a verb to all resources of the node that match `name`. */
static void apply_to_resources(
    struct sim *sim, struct event *event, const char *name, const char *verb)
{
    struct sim_node *node = &sim->node[event->node];
    struct sim_resource *resource;
    bool done = true, found = false;

    for (int i = 0; i < node->n_resources; i++) {
        if (model_resource_matches(name, node->resource[i].name)) {
            found = true;
            done = apply_verb(sim, event, &node->resource[i], verb) && done;
        }
    }
    resource = found ? NULL : model_ensure_resource(sim, event->node, name);
    if (resource != NULL) {
        done = apply_verb(sim, event, resource, verb);
    }
    availability_refresh(sim, SERVE_BY_COMMAND);
    event->applied = done;
    if (!done) {
        event->end = END_REFUSES;
        event->code = 1;
    }
}

void effect_fence_node(struct sim *sim, struct event *event, int node)
{
    if (sim->fence == SIM_FENCE_FAILS ||
        (node != GROUP_NOBODY && sim->node[node].fence.is_at_old_host)) {
        event->end = END_UNFENCED;
        event->code = 1;
    } else if (sim->fence == SIM_FENCE_LIES && node != GROUP_NOBODY) {
        sim_exempt_node(sim, node);
    } else if (node != GROUP_NOBODY && sim->node[node].fence.is_misdirected) {
        sim->node[node].fence.other_off_ms = 0;
    } else if (node != GROUP_NOBODY) {
        model_power_off_node(sim, node);
        availability_refresh(sim, SERVE_BY_COMMAND);
        event->applied = true;
    }
}

/* Handles an effect such as "server01.power.off", which the controller sends to a power switch.
 * Returns false for any other effect. */
static bool apply_power_command(
    struct sim *sim, struct event *event, const char *resource, const char *verb)
{
    char name[SIM_NAME_MAX];
    const char *what = action_split(resource, name);
    int node = what != NULL ? names_find(NODES_OF(sim), name) : GROUP_NOBODY;

    if (node == GROUP_NOBODY || strcmp(what, "power") != 0) {
        return false;
    }
    if (sim_is_stop_verb(verb)) {
        effect_fence_node(sim, event, node);
    } else if (sim->node[node].fence.is_misdirected) {
        sim->node[node].fence.other_off_ms = GROUP_NEVER_MS;
    } else if (!sim->node[node].on) {
        model_boot_node(sim, node);
        availability_refresh(sim, SERVE_BY_COMMAND);
        event->applied = true;
    }
    return true;
}

/* Handles an effect such as "server01.share_access.off", which the controller sends to the file
 * server, or "server01.traffic.off" for the node's port at its switch. Returns false for any other
 * effect. */
static bool apply_access_command(
    struct sim *sim, struct event *event, const char *resource, const char *verb)
{
    char name[SIM_NAME_MAX];
    const char *what = action_split(resource, name);
    int node = what != NULL ? names_find(NODES_OF(sim), name) : GROUP_NOBODY;

    if (node == GROUP_NOBODY ||
        (strcmp(what, "share_access") != 0 && strcmp(what, "traffic") != 0)) {
        return false;
    }
    if (sim->fence == SIM_FENCE_FAILS) {
        event->end = END_UNFENCED;
        event->code = 1;
        return true;
    }
    if (!sim_is_stop_verb(verb)) {
        exclusion_restore_access(sim, node);
    } else if (sim->fence == SIM_FENCE_LIES) {
        sim_exempt_node(sim, node);
    } else {
        sim->node[node].share_cut = true;
    }
    if (strcmp(what, "traffic") == 0) {
        sim->node[node].traffic_cut = sim->node[node].share_cut;
        fault_set_unplugged(sim, SIM_NODE + node, sim->node[node].traffic_cut);
    }
    availability_refresh(sim, SERVE_BY_FAULT);
    event->applied = true;
    return true;
}

/* Handles an effect on another node, such as "server01.address.delete". The action fails if that
 * node is unreachable or refuses. Returns false if the effect names no node. */
static bool apply_to_other_node(
    struct sim *sim, struct event *event, const char *resource, const char *verb)
{
    const char *what = NULL;
    int node = action_parse_node(sim, resource, &what);
    int8_t from = event->node;

    if (node == GROUP_NOBODY) {
        return false;
    }
    if (!action_reaches_node(sim, event, node)) {
        event->end = END_FAILS;
        event->code = 1;
        return true;
    }
    cancel_older_commands(sim, node, what, event->number);
    event->node = (int8_t)node;
    apply_to_resources(sim, event, what, verb);
    event->node = from;
    return true;
}

void effect_apply(struct sim *sim, struct event *event)
{
    char resource[SIM_NAME_MAX];
    const char *verb = action_split(event->payload->action, resource);

    event->effect = false;
    if (event->injected == SIM_ACTION_FAILS || event->injected == SIM_ACTION_DENIES) {
        event->end = END_FAILS;
        event->code = 1;
    }
    if (event->injected == SIM_ACTION_FAILS || event->injected == SIM_ACTION_LIES) {
        return;
    }
    if (verb == NULL) {
        hook_model_run_command(sim, event);
        return;
    }
    if (watcher_handle_request(sim, event) || replica_handle_request(sim, event) ||
        apply_power_command(sim, event, resource, verb) ||
        apply_access_command(sim, event, resource, verb) ||
        apply_to_other_node(sim, event, resource, verb) || event->node == GROUP_NOBODY) {
        return;
    }
    /* A simulated node stops its resources at shutdown, even before it has Baton's files. */
    if (strcmp(event->payload->action, "shutdown.prepare") == 0 || strcmp(resource, "files") == 0) {
        sim->node[event->node].lacks_files = sim->node[event->node].reloaded = false;
        return;
    }
    if (strcmp(event->payload->action, "shutdown.acknowledge") == 0) {
        lifecycle_shorten_shutdown(sim, event->node);
        return;
    }
    if (strcmp(event->payload->action, "mail.flush") == 0) {
        mail_handle_request(sim, event);
        return;
    }
    if (strcmp(resource, "permit") == 0) {
        sim->node[event->node].has_permit = strcmp(verb, "revoke") != 0;
        return;
    }
    if (strcmp(event->payload->action, "share.mount") == 0) {
        event->applied = sim_reaches_share(sim, event->node);
        event->end = event->applied ? event->end : END_FAILS;
        event->code = event->applied ? 0 : 1;
        sim->node[event->node].unmounted &= !event->applied;
        availability_refresh(sim, SERVE_BY_COMMAND);
        return;
    }
    if (strcmp(event->payload->action, "share.sync") == 0) {
        event->applied = lifecycle_flush_writes(sim, event->node);
        event->end = event->applied ? event->end : END_TIMEOUT;
        availability_refresh(sim, SERVE_BY_COMMAND);
        return;
    }
    cancel_older_commands(sim, event->node, resource, event->number);
    if (strcmp(resource, "power") == 0 && sim_is_stop_verb(verb)) {
        model_power_off_node(sim, event->node);
        availability_refresh(sim, SERVE_BY_COMMAND);
        event->applied = true;
        return;
    }
    apply_to_resources(sim, event, resource, verb);
    if (event->injected == SIM_ACTION_DENIES && event->end == END_REFUSES) {
        event->end = END_FAILS;
    }
}

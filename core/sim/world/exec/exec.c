/* Executes a command, an address request or a hook on a simulated node. */
#include "sim/world/internal.h"

#include <string.h>

static void run_address_request(struct sim *sim, struct event *event)
{
    char name[SIM_NAME_MAX] = "address";
    struct sim_resource *resource;

    action_split(event->payload->action, name);
    resource = model_ensure_resource(sim, event->node, name);
    event->code = -1; /* IP address requests have no exit code, as on real nodes */
    if (event->effect) {
        effect_apply(sim, event);
        event->code = -1;
    } else if (resource == NULL || !resource->up) {
        event->end = END_ADDRESS_ABSENT;
    } else {
        event->end = END_ADDRESS_PRESENT;
        if (event->op == WORLD_ADDRESS_ANNOUNCE) {
            for (int i = 0; i < sim->n_addresses; i++) {
                sim->address[i].missed &= strcmp(sim->address[i].resource, name) != 0;
            }
            resource->up_since_ms = sim->now_ms;
            availability_refresh(sim, SERVE_BY_COMMAND);
        }
    }
}

static void run_http_request(struct sim *sim, struct event *event, int16_t status)
{
    if (event->effect) {
        effect_apply(sim, event);
    } else {
        query_evaluate(sim, event);
    }
    if (event->end == END_DONE || event->end == END_CLOCK) {
        event->end = END_STATUS;
    }
    event->code = 500;
    if (event->end == END_STATUS || event->end == END_NO) {
        event->code = status;
    }
}

void exec_run_request(struct sim *sim, struct event *event)
{
    int16_t status = event->code;

    event->end = END_DONE;
    event->code = 0;
    if ((event->kind == EVENT_ADDRESS || event->kind == EVENT_EXEC) && !expiry_admit(sim, event)) {
        event->effect = false;
        event->end =
            event->starts && event->operation_ms < sim->node[event->node].newest_operation_ms
                ? END_SUPERSEDED
                : END_EXPIRED;
        event->code = -1;
    } else if (event->foreign) {
        event->effect = false;
        event->end = END_NO_PROGRAM;
        event->code = 127;
    } else if (event->kind == EVENT_ADDRESS) {
        run_address_request(sim, event);
    } else if (event->kind == EVENT_PROBE) {
        run_http_request(sim, event, status);
    } else if (event->kind == EVENT_HOOK) {
        if (event->op == HOOK_STATUS) {
            struct sim_node *at = &sim->node[event->node];

            at->fence.is_at_old_host = at->fence.has_migrated && sim->hooks.misses_migration;
        }
        if (event->op == HOOK_VETO && sim->veto) {
            event->end = END_VETO;
            event->code = 1;
        } else if (event->op == HOOK_MISSING) {
            event->end = END_NO_HOOK;
            event->code = WORLD_HOOK_SKIPPED;
        } else if (event->op == HOOK_FENCE) {
            event->effect = false;
            effect_fence_node(sim, event, event->node);
        } else if (event->op == HOOK_STATUS && query_is_fence_broken(sim)) {
            event->end = END_UNFENCED;
        } else if (event->op == HOOK_STATUS && query_is_reported_on(sim, event->node)) {
            event->end = END_POWERED;
        }
        if (event->op == HOOK_STATUS) {
            event->late_ms += sim->node[event->node].fence.delay_ms;
        }
    } else if (event->effect) {
        effect_apply(sim, event);
    } else if (event->is_query) {
        query_evaluate(sim, event);
    }
}

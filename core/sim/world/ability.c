#include "sim/world/ability.h"
#include "base/names.h"
#include "internal.h"

#include <string.h>

/* The limits of the price "bad link" in baton-rules(7). */
#define USABLE_LOSS     0.3
#define USABLE_DELAY_MS 500

static bool is_clean(const struct sim_link *link)
{
    return !link->cut && link->loss == 0 && link->delay_ms == 0;
}

bool ability_is_link_clean(const struct sim *sim, int a, int b)
{
    a = model_resolve_host(sim, a);
    b = model_resolve_host(sim, b);
    return is_clean(&sim->link[a][b]) && is_clean(&sim->link[b][a]);
}

/* True if commands get through, if only at a later attempt. */
static bool is_link_usable(const struct sim *sim, int a, int b)
{
    a = model_resolve_host(sim, a);
    b = model_resolve_host(sim, b);

    const struct sim_link *there = &sim->link[a][b], *back = &sim->link[b][a];

    return !there->cut && !back->cut && there->loss <= USABLE_LOSS && back->loss <= USABLE_LOSS &&
           there->delay_ms + back->delay_ms <= USABLE_DELAY_MS;
}

bool ability_can_lead(const struct sim *sim, int place)
{
    int host = model_resolve_host(sim, place);
    bool is_host_full = host >= SIM_NODE && sim->node[host - SIM_NODE].disk_full;
    bool has_quorum = !sim_store_is_unavailable(sim) && !sim_store_is_cut_off(sim, place) &&
                      ability_is_link_clean(sim, place, SIM_STORE);

    if (sim_is_daemon_hung(sim, place) || sim->instance[place].disk_full || is_host_full) {
        return false;
    }
    return (has_quorum || !sim->shared) && ability_is_link_clean(sim, place, SIM_GATEWAY);
}

static bool has_failing_stub(const struct sim *sim, int node, int kind)
{
    for (int i = 0; i < sim->n_stubs; i++) {
        const struct sim_stub *stub = sim->stub[i];

        if ((int)stub->kind == kind && stub->node == node && stub->code != 0) {
            return true;
        }
    }
    return false;
}

static bool has_command_fault(const struct sim *sim, int node)
{
    for (int i = 0; i < sim->n_injected; i++) {
        if (sim->injected_faults[i].node == node || sim->injected_faults[i].node == GROUP_NOBODY) {
            return true;
        }
    }
    return false;
}

bool ability_can_fence(const struct sim *sim)
{
    for (int i = 0; i < sim->n_injected; i++) {
        const char *effect = sim->injected_faults[i].effect;

        if (strncmp(effect, "service", 7) != 0 && strncmp(effect, "address", 7) != 0) {
            return false;
        }
    }
    for (int i = 0; i < sim->n_nodes; i++) {
        if (sim->node[i].fence.is_misdirected || sim->node[i].fence.is_at_old_host) {
            return false;
        }
    }
    return sim->fence == SIM_FENCE_WORKS && !sim->fence_is_blind;
}

static bool can_reach_clients(const struct sim *sim, int node)
{
    for (int i = 0; i < sim->n_addresses; i++) {
        if (sim->address[i].stolen) {
            return false;
        }
    }
    return ability_is_link_clean(sim, SIM_NODE + node, SIM_CLIENT) &&
           ability_is_link_clean(sim, SIM_NODE + node, SIM_GATEWAY);
}

static void assess_server(const struct sim *sim, int node, struct ability *a)
{
    const struct sim_node *at = &sim->node[node];
    int place = SIM_NODE + node, controller = sim_daemon_host(sim_current_daemon(sim));
    bool is_awake = !model_is_host_unresponsive(sim, place);
    bool has_login = !at->locked && !at->disk_hangs && !at->old.exists;
    bool is_in_reach = is_awake && has_login && is_link_usable(sim, controller, place);
    bool reaches_share = ability_is_link_clean(sim, place, SIM_SHARE) && !at->share_cut;
    bool has_ports = !at->ports_occupied && !at->hides_ports;
    bool fails_probe = has_failing_stub(sim, node, SIM_STUB_PROBE);
    bool has_requirements = !sim_is_requirement_down(sim, node) && !fails_probe;

    a->fails_probe = fails_probe;
    a->is_reachable = is_awake && has_login && ability_is_link_clean(sim, controller, place);
    a->is_silent = !is_awake || !model_is_link_up(sim, controller, place);
    a->has_share = !sim->needs_share || (reaches_share && model_is_share_usable(sim, node));
    a->lacks_gateway = !sim->unplugged[place] && !model_is_link_up(sim, place, SIM_GATEWAY);
    a->has_defect = at->shuts_down || at->disk_full || at->disk_hangs || at->lacks_carrier ||
                    !a->has_share || at->is_firewalled || at->lacks_resolver || at->lacks_tables;
    a->can_stop = is_in_reach && reaches_share && !has_command_fault(sim, node);
    a->can_start = a->can_stop && !a->has_defect && has_ports && has_requirements &&
                   can_reach_clients(sim, node);
    a->fails_check = has_failing_stub(sim, node, SIM_STUB_CHECK);
}

/* A unit that has crashed at each start since its stop keeps the ending of that stop. */
static bool is_left_stopped(const struct sim_resource *r)
{
    return !r->up && r->ending == SIM_ENDING_STOP && r->job != SIM_JOB_LOOPING;
}

static bool is_worked_on(const struct sim *sim, int node, const struct sim_resource *r)
{
    bool is_restarted = r->job == SIM_JOB_STARTING && r->restarted_ms != 0;
    bool is_upgraded = is_left_stopped(r) && sim->now_ms < sim->node[node].upgrade_ms;

    return report_shows_jobs(r) && (is_restarted || is_upgraded);
}

/* True if a reload has added the resource, and it has never run. */
static bool is_new(const struct sim *sim, const struct sim_resource *r)
{
    for (int node = 0; r->optional && node < sim->n_nodes; node++) {
        const struct sim_node *at = &sim->node[node];
        int i = names_find(NAMES_OF(at->resource, at->n_resources), r->name);

        if (i >= 0 && at->resource[i].up_since_ms != 0) {
            return false;
        }
    }
    return r->optional;
}

/* True if the unit is active, and no port would show that its service is not there yet. */
static bool seems_to_run(const struct sim *sim, const struct sim_resource *r)
{
    return r->restarted_ms != 0 && sim->now_ms >= r->restarted_ms && !ports_has_port(sim, r->name);
}

static bool was_ever_shown(const struct sim *sim, const char *name)
{
    for (int node = 0; node < sim->n_nodes; node++) {
        for (int i = 0; i < sim->node[node].n_resources; i++) {
            const struct sim_resource *r = &sim->node[node].resource[i];

            if (r->was_shown && strcmp(r->name, name) == 0) {
                return true;
            }
        }
    }
    return sim_is_address_resource(name);
}

static void assess_state(const struct sim *sim, int node, int index, struct ability *a)
{
    const struct sim_resource *r = &sim->node[node].resource[index];
    bool moves = sim_is_resource_movable(sim, r->name);
    bool is_service = sim_is_service_resource(r->name);
    bool is_locked = sim->node[node].packages_locked || sim->now_ms < sim->node[node].upgrade_ms;
    bool is_excused = moves && is_worked_on(sim, node, r);
    bool misbehaves = r->hung || r->slow || sim_has_errors(r) || r->orphaned || r->status_hangs ||
                      r->status_is_blind;

    a->has_instance |= moves && !sim_is_resource_stopped(r);
    a->has_exclusive |=
        moves && !sim_is_resource_stopped(r) && model_is_resource_exclusive(sim, r->name);
    a->hides_start |= moves && r->was_started && (r->loops || r->queue_ms > 0) &&
                      model_is_resource_exclusive(sim, r->name) && !was_ever_shown(sim, r->name);
    a->runs_outside |= r->outside;
    if (r->dispensable) {
        return;
    }
    a->is_upgraded |= is_locked && is_left_stopped(r);
    a->has_job |= a->is_upgraded || (r->job != SIM_JOB_NONE && r->job != SIM_JOB_LOOPING);
    if (is_new(sim, r)) {
        return;
    }
    a->has_defect |= misbehaves || (!r->up && !is_excused) || replica_is_suspended(sim, r);
    a->shows_defect |= !r->up && (moves || is_service) && !seems_to_run(sim, r);
    a->is_worked_on |= is_excused;
    a->is_stopping |= is_excused && sim->now_ms < r->restarted_ms - r->start_ms;
    a->restarted_ms = sim_max_ms(a->restarted_ms, r->restarted_ms);
    if (r->job != SIM_JOB_NONE) {
        a->restart_began_ms = sim_max_ms(a->restart_began_ms, r->restart_began_ms);
    }
    a->has_services &= moves || (r->up && !misbehaves);
    if (!is_service) {
        return;
    }
    a->accepts |= r->up && !r->hung && !r->slow && (ports_has_port(sim, r->name) || !moves);
    a->hangs |= r->hung || r->slow;
    a->up_ms = sim_max_ms(a->up_ms, r->up_since_ms);
    if (a->failed < 0 && (!r->up || sim_has_errors(r))) {
        a->failed = index;
    }
}

static void assess_control(const struct sim *sim, const struct sim_resource *r, struct ability *a)
{
    bool resists = r->keeps_up || r->survives_kill || r->outside;
    bool fails_to_start = r->keeps_down || r->uninstalled || r->loops || !sim_is_replica_current(r);
    bool stays_broken = r->jammed || r->broken || r->refuses_mail || r->slow || r->lacks_backend;
    bool needs_restart = r->hung || r->missed_backend;

    if (resists && !sim_is_resource_stopped(r)) {
        a->can_stop = a->can_start = false;
    }
    if (r->dispensable) {
        bool is_sound = !resists && !fails_to_start && !stays_broken && !r->status_hangs &&
                        !r->status_is_blind && r->queue_ms + r->start_ms + r->stop_ms == 0;

        a->has_unfit_optional |= !is_sound;
        a->lacks_optional |= !r->up;
        return;
    }
    if (fails_to_start || stays_broken || (needs_restart && !sim_is_managed(sim, r->name))) {
        a->can_start = false;
    }
    a->start_ms = sim_max_ms(a->start_ms, r->queue_ms + r->start_ms);
}

struct ability ability_assess(const struct sim *sim, int node)
{
    struct ability a = {.failed = -1, .has_services = true};
    bool has_address = sim->n_addresses == 0;

    assess_server(sim, node, &a);
    for (int i = 0; i < sim->node[node].n_resources; i++) {
        const struct sim_resource *r = &sim->node[node].resource[i];

        assess_state(sim, node, i, &a);
        assess_control(sim, r, &a);
        has_address |= r->up && sim_is_address_resource(r->name);
    }
    a.accepts &= has_address;
    return a;
}

/* The life cycle of a resource on a node, as systemd has it: jobs that take time and outlive their
 * command, processes that survive a stop, cached writes, and the shutdown of the node. */
#include "internal.h"

#include <string.h>

#define SHUTDOWN_WAIT_MS 10000 /* a node that shuts down waits so long after its stop list */
#define FETCHED_WAIT_MS  1000  /* or so long after a status check has fetched the proof */
#define REBOOT_MS        20000 /* a node that reboots is off for so long */

bool sim_is_stopped(const struct sim_thing *thing)
{
    return !thing->up && thing->job == SIM_JOB_NONE;
}

/* ---- Jobs -------------------------------------------------------------------------------- */

static void begin_job(struct sim *sim, struct sim_thing *thing, enum sim_job job, int64_t ms)
{
    thing->job = job;
    thing->job_ms = sim->now_ms + ms;
}

/* The service manager runs the start: the processes exist from now on. */
static void run_start(struct sim *sim, int node, struct sim_thing *thing)
{
    if (replica_holds_back(sim, thing)) {
        thing->job = thing->job == SIM_JOB_STARTING ? thing->job : SIM_JOB_NONE;
    } else if (thing->loops) {
        begin_job(sim, thing, SIM_JOB_LOOPING, 0);
    } else if (thing->start_ms > 0) {
        begin_job(sim, thing, SIM_JOB_STARTING, thing->start_ms);
    } else {
        model_set(sim, node, thing, true);
    }
}

static void finish_job(struct sim *sim, int node, struct sim_thing *thing)
{
    if (thing->job == SIM_JOB_QUEUED) {
        run_start(sim, node, thing);
    } else {
        model_set(sim, node, thing, thing->job == SIM_JOB_STARTING);
    }
    if (thing->auto_restart && thing->up) {
        thing->auto_restart = false;
        availability_count(sim, SERVE_BY_FAULT);
    }
}

/* ---- Commands ---------------------------------------------------------------------------- */

bool lifecycle_start(struct sim *sim, int node, struct sim_thing *thing)
{
    int64_t wait_ms = thing->queue_ms;

    thing->auto_restart = false;
    if (thing->orphaned || thing->outside ||
        (sim->node[node].shuts_down && !sim_is_address(thing->name))) {
        return false;
    }
    if (thing->up && sim_is_address(thing->name)) {
        model_set(sim, node, thing, true); /* the address is announced again */
    }
    if (thing->up || (thing->job != SIM_JOB_NONE && thing->job != SIM_JOB_STOPPING)) {
        return true;
    }
    if (thing->keeps_down) {
        thing->crashed = false;
        return false;
    }
    if (thing->job == SIM_JOB_STOPPING && thing->job_ms - sim->now_ms > wait_ms) {
        wait_ms = thing->job_ms - sim->now_ms;
    }
    thing->crashed = false;
    if (wait_ms > 0) {
        begin_job(sim, thing, SIM_JOB_QUEUED, wait_ms);
    } else {
        run_start(sim, node, thing);
    }
    return true;
}

bool lifecycle_stop(struct sim *sim, int node, struct sim_thing *thing, bool kill)
{
    bool has_processes = thing->up || thing->job == SIM_JOB_STARTING;

    /* IIS ends the remaining workers of a stopped pool by itself. */
    kill = kill || (thing->orphaned && !model_is_exclusive(sim, thing->name));
    if (thing->outside || (!kill && (thing->orphaned || thing->job == SIM_JOB_STOPPING))) {
        return true;
    }
    if (thing->up && thing->keeps_up) {
        return false;
    }
    if (thing->up && (thing->survives_kill || (thing->survives_stop && !kill))) {
        thing->orphaned = true;
        return true;
    }
    model_set(sim, node, thing, false);
    if (has_processes && !kill && thing->stop_ms > 0) {
        begin_job(sim, thing, SIM_JOB_STOPPING, thing->stop_ms);
    }
    return true;
}

bool lifecycle_sync(struct sim *sim, int node)
{
    if (sim->node[node].share_cut || !model_open(sim, SIM_NODE + node, SIM_SHARE)) {
        return false;
    }
    sim->node[node].dirty = false;
    return true;
}

/* ---- Faults ------------------------------------------------------------------------------ */

void lifecycle_strike(
    struct sim *sim, int node, struct sim_thing *thing, const struct sim_fault *fault)
{
    switch (fault->kind) {
    case SIM_SLOW_START:
        thing->start_ms = fault->ms;
        break;
    case SIM_SLOW_STOP:
        thing->stop_ms = fault->ms;
        break;
    case SIM_QUEUE_START:
        thing->queue_ms = fault->ms;
        break;
    case SIM_SURVIVE_STOP:
        thing->survives_stop = true;
        break;
    case SIM_SURVIVE_KILL:
        thing->survives_kill = true;
        break;
    case SIM_FAIL_UNIT:
        thing->orphaned = thing->up && !thing->outside;
        break;
    case SIM_CRASH_LOOP:
        thing->loops = true;
        if ((thing->up && !thing->outside && !thing->orphaned) || thing->job == SIM_JOB_STARTING) {
            thing->auto_restart = thing->auto_restart || thing->up;
            model_set(sim, node, thing, false);
            run_start(sim, node, thing);
        }
        break;
    case SIM_RUN_OUTSIDE_UNIT:
        model_set(sim, node, thing, false);
        availability_count(sim, SERVE_BY_HAND);
        model_set(sim, node, thing, true);
        thing->outside = true;
        exclusion_start_by_hand(thing);
        break;
    case SIM_END_OUTSIDE_UNIT:
        if (thing->outside) {
            model_set(sim, node, thing, false);
        }
        break;
    default:
        break;
    }
}

void lifecycle_repair(struct sim *sim, int node, struct sim_thing *thing, enum sim_fault_kind kind)
{
    if (kind == SIM_RECOVER_SERVICE) {
        thing->loops = false;
        if (thing->job == SIM_JOB_LOOPING) {
            run_start(sim, node, thing);
        }
        return;
    }
    thing->start_ms = thing->stop_ms = thing->queue_ms = 0;
    thing->survives_stop = thing->survives_kill = false;
}

/* ---- Shutdown ---------------------------------------------------------------------------- */

/* Runs the stop list as far as it can without waiting. The node's last seconds begin at its end. */
static void continue_shutdown(struct sim *sim, int node)
{
    struct sim_node *at = &sim->node[node];

    for (int i = 0; i < at->n_things; i++) {
        struct sim_thing *thing = &at->thing[i];

        if (model_moves(sim, thing->name)) {
            lifecycle_stop(sim, node, thing, false);
            if (thing->job == SIM_JOB_STOPPING) {
                return;
            }
        }
    }
    if (watcher_may_disarm(sim, node)) {
        watcher_end(&at->watcher);
    }
    /* Windows leaves no proof, and does not wait for the controller. */
    at->stopped_at_shutdown = lifecycle_sync(sim, node) && at->system != SIM_WINDOWS;
    at->off_ms = sim->now_ms + (at->system == SIM_WINDOWS ? 1 : SHUTDOWN_WAIT_MS);
}

void lifecycle_shut_down(struct sim *sim, int node)
{
    struct sim_node *at = &sim->node[node];

    if (at->on && !at->hung && !at->shuts_down) {
        at->shuts_down = true;
        at->off_ms = GROUP_NEVER_MS;
        continue_shutdown(sim, node);
    }
}

void lifecycle_fetch_proof(struct sim *sim, int node)
{
    struct sim_node *at = &sim->node[node];

    if (at->stopped_at_shutdown && at->off_ms > sim->now_ms + FETCHED_WAIT_MS) {
        at->off_ms = sim->now_ms + FETCHED_WAIT_MS;
        lifecycle_update(sim);
    }
}

/* ---- Time -------------------------------------------------------------------------------- */

static bool has_timer(const struct sim_thing *thing)
{
    return thing->job != SIM_JOB_NONE && thing->job != SIM_JOB_LOOPING;
}

static bool writes(const struct sim *sim, const struct sim_thing *thing)
{
    return !sim_is_stopped(thing) && thing->job != SIM_JOB_QUEUED &&
           model_is_service(thing->name) && model_moves(sim, thing->name);
}

void lifecycle_update(struct sim *sim)
{
    int64_t due_ms = GROUP_NEVER_MS;

    for (int node = 0; node < sim->n_nodes; node++) {
        struct sim_node *at = &sim->node[node];
        bool caches = sim->has_share && at->delays_writes;
        int64_t watcher_ms = watcher_update(sim, node);

        due_ms = watcher_ms < due_ms ? watcher_ms : due_ms;

        if (!at->on && at->reboots && at->off_ms + REBOOT_MS < due_ms) {
            due_ms = at->off_ms + REBOOT_MS;
        }
        if (!at->on || at->hung) {
            continue;
        }
        at->dirty = at->dirty && caches;
        for (int i = 0; i < at->n_things; i++) {
            const struct sim_thing *thing = &at->thing[i];

            at->dirty = at->dirty || (caches && writes(sim, thing));
            due_ms = has_timer(thing) && thing->job_ms < due_ms ? thing->job_ms : due_ms;
        }
        due_ms = at->shuts_down && at->off_ms < due_ms ? at->off_ms : due_ms;
    }
    sim->inside->lifecycle_ms = due_ms > sim->now_ms ? due_ms : sim->now_ms;
}

void lifecycle_run(struct sim *sim)
{
    sim->job_ended_ms = sim->now_ms;
    for (int node = 0; node < sim->n_nodes; node++) {
        struct sim_node *at = &sim->node[node];

        if (!at->on && at->reboots && at->off_ms + REBOOT_MS <= sim->now_ms) {
            model_boot(sim, node);
        }
        if (!at->on || at->hung) {
            continue;
        }
        for (int i = 0; i < at->n_things; i++) {
            if (has_timer(&at->thing[i]) && at->thing[i].job_ms <= sim->now_ms) {
                finish_job(sim, node, &at->thing[i]);
            }
        }
        watcher_run(sim, node);
        if (at->shuts_down && at->off_ms == GROUP_NEVER_MS) {
            continue_shutdown(sim, node);
        } else if (at->shuts_down && at->off_ms <= sim->now_ms) {
            bool reboots = at->reboots;

            model_power_off(sim, node);
            at->reboots = reboots;
        }
    }
    availability_count(sim, SERVE_BY_COMMAND);
}

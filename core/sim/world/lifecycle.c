/* Models the systemd life cycle of a resource: jobs that take time and outlive their command,
 * processes that survive a stop, cached writes, and the shutdown of the node. */
#include "internal.h"

#define SHUTDOWN_WAIT_MS 10000 /* a node powers off this long after stopping its resources */
#define FETCHED_WAIT_MS  1000  /* power-off delay once batond has acknowledged the stop */
#define REBOOT_MS        20000 /* time for which a rebooting node is off */

bool sim_is_resource_stopped(const struct sim_resource *resource)
{
    return !resource->up && resource->job == SIM_JOB_NONE;
}

/* ---- Jobs -------------------------------------------------------------------------------- */

static void begin_job(struct sim *sim, struct sim_resource *resource, enum sim_job job, int64_t ms)
{
    resource->job = job;
    resource->job_ms = sim->now_ms + ms;
}

/* Executes a systemd start job; the resource's processes exist from now on. */
static void run_start_job(struct sim *sim, int node, struct sim_resource *resource)
{
    if (replica_blocks_promotion(sim, resource)) {
        resource->job = resource->job == SIM_JOB_STARTING ? resource->job : SIM_JOB_NONE;
    } else if (resource->loops) {
        begin_job(sim, resource, SIM_JOB_LOOPING, 0);
    } else if (resource->start_ms > 0) {
        begin_job(sim, resource, SIM_JOB_STARTING, resource->start_ms);
    } else {
        model_set_resource_state(sim, node, resource, true);
    }
}

static void finish_job(struct sim *sim, int node, struct sim_resource *resource)
{
    if (resource->job == SIM_JOB_QUEUED) {
        run_start_job(sim, node, resource);
    } else if (resource->job == SIM_JOB_STARTING) {
        model_set_resource_state(sim, node, resource, true);
    } else {
        model_end_resource(sim, node, resource, SIM_ENDING_STOP);
    }
    if (resource->auto_restart && resource->up) {
        resource->auto_restart = false;
        availability_refresh(sim, SERVE_BY_FAULT);
    }
}

/* ---- Commands ---------------------------------------------------------------------------- */

bool lifecycle_start_resource(struct sim *sim, int node, struct sim_resource *resource)
{
    int64_t wait_ms = resource->queue_ms;

    resource->auto_restart = false;
    if (resource->orphaned || resource->outside ||
        (sim->node[node].shuts_down && !sim_is_address_resource(resource->name))) {
        return false;
    }
    if (resource->up && sim_is_address_resource(resource->name)) {
        model_set_resource_state(sim, node, resource, true); /* the address is announced again */
    }
    if (resource->up || (resource->job != SIM_JOB_NONE && resource->job != SIM_JOB_STOPPING)) {
        return true;
    }
    if (resource->uninstalled) {
        return false;
    }
    if (resource->ending == SIM_ENDING_UNNOTICED) {
        model_end_resource(sim, node, resource, SIM_ENDING_STOP); /* as systemd/start.sh does */
    }
    if (resource->keeps_down ||
        (sim->node[node].ports_occupied && sim_is_service_resource(resource->name))) {
        resource->crashed = false;
        resource->ending = SIM_ENDING_CRASH;
        return false;
    }
    if (resource->job == SIM_JOB_STOPPING && resource->job_ms - sim->now_ms > wait_ms) {
        wait_ms = resource->job_ms - sim->now_ms;
    }
    resource->crashed = false;
    resource->was_started = true;
    if (wait_ms > 0) {
        begin_job(sim, resource, SIM_JOB_QUEUED, wait_ms);
    } else {
        run_start_job(sim, node, resource);
    }
    return true;
}

bool lifecycle_stop_resource(struct sim *sim, int node, struct sim_resource *resource, bool kill)
{
    bool has_processes = resource->up || resource->job == SIM_JOB_STARTING;

    /* IIS ends the remaining workers of a stopped application pool by itself. */
    kill = kill || (resource->orphaned && !model_is_resource_exclusive(sim, resource->name));
    if (resource->outside || (!kill && (resource->orphaned || resource->job == SIM_JOB_STOPPING))) {
        return true;
    }
    if (resource->up && resource->keeps_up) {
        return false;
    }
    if (resource->up && (resource->survives_kill || (resource->survives_stop && !kill))) {
        resource->orphaned = true;
        resource->ending = SIM_ENDING_STOP;
        return true;
    }
    model_end_resource(sim, node, resource, SIM_ENDING_STOP);
    if (has_processes && !kill && resource->stop_ms > 0) {
        begin_job(sim, resource, SIM_JOB_STOPPING, resource->stop_ms);
    }
    return true;
}

bool lifecycle_flush_writes(struct sim *sim, int node)
{
    if (sim->node[node].share_cut || !model_is_link_up(sim, SIM_NODE + node, SIM_SHARE)) {
        return false;
    }
    sim->node[node].dirty = false;
    return true;
}

/* ---- Faults ------------------------------------------------------------------------------ */

static void restart_by_hand(struct sim *sim, int node, struct sim_resource *resource, int64_t ms)
{
    enum sim_manual_start manual = resource->up ? resource->manual : SIM_MANUAL_UNSEEN;
    int version = resource->version;
    int64_t job_ms = (resource->up ? resource->stop_ms : 0) + resource->start_ms;

    if ((!sim->node[node].has_permit && sim_is_resource_movable(sim, resource->name)) ||
        sim->node[node].shuts_down || resource->outside || resource->orphaned) {
        return;
    }
    model_set_resource_state(sim, node, resource, false);
    begin_job(sim, resource, SIM_JOB_STARTING, job_ms + ms);
    resource->restarted_ms = sim->now_ms + job_ms;
    resource->restart_began_ms = sim->now_ms;
    resource->auto_restart = true;
    resource->manual = manual;
    resource->version = version;
}

void lifecycle_apply_fault(
    struct sim *sim, int node, struct sim_resource *resource, const struct sim_fault *fault)
{
    switch (fault->kind) {
    case SIM_SLOW_START:
        resource->start_ms = fault->ms;
        break;
    case SIM_SLOW_WARM_UP:
        resource->warm_up_ms = fault->ms;
        break;
    case SIM_SLOW_STOP:
        resource->stop_ms = fault->ms;
        break;
    case SIM_QUEUE_START:
        resource->queue_ms = fault->ms;
        break;
    case SIM_SURVIVE_STOP:
        resource->survives_stop = true;
        break;
    case SIM_SURVIVE_KILL:
        resource->survives_kill = true;
        break;
    case SIM_RESTART_SERVICE:
        restart_by_hand(sim, node, resource, fault->ms);
        break;
    case SIM_UPGRADE_SERVICE:
        lifecycle_stop_resource(sim, node, resource, false);
        sim->node[node].upgrade_ms = sim->now_ms + fault->ms;
        model_reload_units(&sim->node[node]);
        break;
    case SIM_FAIL_UNIT:
        resource->orphaned = resource->up && !resource->outside;
        resource->ending = resource->orphaned ? SIM_ENDING_CRASH : resource->ending;
        break;
    case SIM_CRASH_LOOP:
        resource->loops = true;
        if ((resource->up && !resource->outside && !resource->orphaned) ||
            resource->job == SIM_JOB_STARTING) {
            resource->auto_restart = resource->auto_restart || resource->up;
            model_set_resource_state(sim, node, resource, false);
            run_start_job(sim, node, resource);
        }
        break;
    case SIM_RUN_OUTSIDE_UNIT:
        model_set_resource_state(sim, node, resource, false);
        availability_refresh(sim, SERVE_BY_MANUAL_START);
        model_set_resource_state(sim, node, resource, true);
        resource->outside = true;
        resource->manual = SIM_MANUAL_UNSEEN;
        break;
    case SIM_END_OUTSIDE_UNIT:
        if (resource->outside) {
            model_set_resource_state(sim, node, resource, false);
        }
        break;
    case SIM_RECOVER_SERVICE:
        resource->loops = false;
        if (resource->job == SIM_JOB_LOOPING) {
            run_start_job(sim, node, resource);
        }
        break;
    case SIM_ALLOW_START_STOP:
        resource->start_ms = resource->stop_ms = resource->queue_ms = resource->warm_up_ms = 0;
        resource->survives_stop = resource->survives_kill = false;
        break;
    default:
        break;
    }
}

/* ---- Shutdown ---------------------------------------------------------------------------- */

/* Stops the resources of a node that shuts down, and returns at one that is still stopping.
 * Schedules the power-off once all have stopped. */
static void advance_shutdown(struct sim *sim, int node)
{
    struct sim_node *at = &sim->node[node];

    for (int i = 0; i < at->n_resources; i++) {
        struct sim_resource *resource = &at->resource[i];

        if (sim_is_resource_movable(sim, resource->name)) {
            lifecycle_stop_resource(sim, node, resource, false);
            if (resource->job == SIM_JOB_STOPPING) {
                return;
            }
        }
    }
    if (watcher_may_disarm(sim, node)) {
        watcher_disarm(&at->watcher);
        at->noted_boot = model_is_share_usable(sim, node) ? at->boots + 1 : at->noted_boot;
    }
    /* A Windows node's shutdown does not wait for the controller to see that it has stopped. */
    at->stopped_at_shutdown = lifecycle_flush_writes(sim, node) && at->system != SIM_WINDOWS;
    at->off_ms = sim->now_ms + (at->system == SIM_WINDOWS ? 1 : SHUTDOWN_WAIT_MS);
}

void lifecycle_begin_shutdown(struct sim *sim, int node)
{
    struct sim_node *at = &sim->node[node];

    if (at->on && !at->hung && !at->shuts_down) {
        at->shuts_down = true;
        at->off_ms = GROUP_NEVER_MS;
        advance_shutdown(sim, node);
    }
}

void lifecycle_shorten_shutdown(struct sim *sim, int node)
{
    struct sim_node *at = &sim->node[node];

    if (at->stopped_at_shutdown && at->off_ms > sim->now_ms + FETCHED_WAIT_MS) {
        at->off_ms = sim->now_ms + FETCHED_WAIT_MS;
        lifecycle_update(sim);
    }
}

/* ---- Time -------------------------------------------------------------------------------- */

static bool has_timed_job(const struct sim_resource *resource)
{
    return resource->job != SIM_JOB_NONE && resource->job != SIM_JOB_LOOPING;
}

static bool writes_to_share(const struct sim *sim, const struct sim_resource *resource)
{
    return !sim_is_resource_stopped(resource) && resource->job != SIM_JOB_QUEUED &&
           sim_is_service_resource(resource->name) && sim_is_resource_movable(sim, resource->name);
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
        if (at->resumes_ms != 0 && at->resumes_ms < due_ms) {
            due_ms = at->resumes_ms;
        }
        if (!at->on || at->hung) {
            continue;
        }
        at->dirty = at->dirty && caches;
        for (int i = 0; i < at->n_resources; i++) {
            const struct sim_resource *resource = &at->resource[i];

            at->dirty = at->dirty || (caches && writes_to_share(sim, resource));
            due_ms =
                has_timed_job(resource) && resource->job_ms < due_ms ? resource->job_ms : due_ms;
            if (resource->warm_ms != 0 && resource->warm_ms < due_ms) {
                due_ms = resource->warm_ms;
            }
        }
        due_ms = at->shuts_down && at->off_ms < due_ms ? at->off_ms : due_ms;
    }
    sim->inside->lifecycle_ms = due_ms > sim->now_ms ? due_ms : sim->now_ms;
}

void lifecycle_run_due_jobs(struct sim *sim)
{
    sim->job_ended_ms = sim->now_ms;
    for (int node = 0; node < sim->n_nodes; node++) {
        struct sim_node *at = &sim->node[node];

        if (!at->on && at->reboots && at->off_ms + REBOOT_MS <= sim->now_ms) {
            model_boot_node(sim, node);
        }
        if (at->resumes_ms != 0 && at->resumes_ms <= sim->now_ms) {
            fault_resume_node(sim, node);
        }
        if (!at->on || at->hung) {
            continue;
        }
        for (int i = 0; i < at->n_resources; i++) {
            if (has_timed_job(&at->resource[i]) && at->resource[i].job_ms <= sim->now_ms) {
                finish_job(sim, node, &at->resource[i]);
            }
            if (at->resource[i].warm_ms <= sim->now_ms) {
                at->resource[i].warm_ms = 0;
            }
        }
        watcher_handle_timer(sim, node);
        if (at->shuts_down && at->off_ms == GROUP_NEVER_MS) {
            advance_shutdown(sim, node);
        } else if (at->shuts_down && at->off_ms <= sim->now_ms) {
            bool reboots = at->reboots;

            model_power_off_node(sim, node);
            at->reboots = reboots;
        }
    }
    availability_refresh(sim, SERVE_BY_COMMAND);
}

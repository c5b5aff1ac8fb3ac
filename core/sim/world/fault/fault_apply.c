/* Applies each kind of fault to the model. */
#include "base/memory.h"
#include "sim/world/internal.h"

#include <stdio.h>
#include <string.h>

#define MAIL_BATCH 5 /* mails that one fault queues */

/* ---- Nodes ----------------------------------------------------------------------------------- */

/* Hangs or resumes all daemons that run on the host `place`. */
static void set_daemons_hung(struct sim *sim, int place, bool hung)
{
    for (int i = 0; i < SIM_INSTANCES; i++) {
        struct sim_instance *instance = &sim->instance[i];

        if (sim_daemon_host(instance) == place) {
            sim_daemon_set_hung(instance, hung);
        }
    }
}

void fault_set_unplugged(struct sim *sim, int place, bool unplugged)
{
    sim->unplugged[place] = unplugged;
    for (int other = 0; other < SIM_NODE + sim->n_nodes; other++) {
        bool is_cut = other != place && (unplugged || sim->unplugged[other]);

        sim->link[place][other].cut = sim->link[other][place].cut = is_cut;
    }
    sim_store_retry_requests(sim);
}

/* Writes the permit, and starts the resources in order until one fails. */
static void rescue(struct sim *sim, int node)
{
    struct sim_node *at = &sim->node[node];

    if (model_is_host_unresponsive(sim, SIM_NODE + node) || at->unmounted) {
        return;
    }
    at->has_permit = true;
    for (int i = 0; i < at->n_resources; i++) {
        struct sim_resource *resource = &at->resource[i];

        if (sim_is_resource_movable(sim, resource->name) && sim_is_resource_stopped(resource)) {
            if (!lifecycle_start_resource(sim, node, resource)) {
                return;
            }
            resource->manual = SIM_MANUAL_UNSEEN;
        }
    }
}

static void freeze_node(struct sim *sim, int node)
{
    if (sim->node[node].on && !sim->node[node].hung) {
        sim->node[node].hung_at_ms = sim->now_ms;
    }
    sim->node[node].hung = sim->node[node].on;
    set_daemons_hung(sim, SIM_NODE + node, sim->node[node].on);
}

void fault_resume_node(struct sim *sim, int node)
{
    sim->node[node].resumes_ms = 0;
    if (watcher_is_overdue(sim, node)) {
        watcher_handle_expiry(sim, node);
        if (sim->node[node].system != SIM_WINDOWS) {
            return;
        }
    }
    if (sim->node[node].hung) {
        sim->node[node].hung = false;
        sim->node[node].suspended_ms += sim->now_ms - sim->node[node].hung_at_ms;
        sim_resume_requests(sim, NULL, node);
        set_daemons_hung(sim, SIM_NODE + node, false);
    }
}

static void migrate_node(struct sim *sim, int node, int64_t pause_ms)
{
    struct sim_node *at = &sim->node[node];

    at->fence.has_migrated = true;
    if (at->on && !at->hung && pause_ms > 0) {
        freeze_node(sim, node);
        at->resumes_ms = sim->now_ms + pause_ms;
    }
}

static void apply_node_fault(struct sim *sim, const struct sim_fault *fault)
{
    int node = fault->place - SIM_NODE;

    if (fault->kind == SIM_UNPLUG || fault->kind == SIM_PLUG_IN) {
        fault_set_unplugged(sim, model_resolve_host(sim, fault->place), fault->kind == SIM_UNPLUG);
        return;
    }
    if (fault->place == SIM_CONTROLLER && sim->home != GROUP_NOBODY) {
        node = sim->home;
    } else if (fault->place < SIM_NODE) {
        set_daemons_hung(sim, fault->place, fault->kind == SIM_HANG);
        return;
    }
    if (fault->kind == SIM_RECOVER) {
        sim->node[node].disk_hangs = sim->node[node].disk_full = sim->node[node].locked = false;
        sim->node[node].delays_writes = sim->node[node].packages_locked = false;
        sim->node[node].blocks_login = sim->node[node].ports_exhausted = false;
        sim->node[node].hides_ports = sim->node[node].ports_occupied = false;
        sim->node[node].bans_baton = sim->node[node].filters_baton = false;
        sim->node[node].loses_events = false;
        sim->node[node].is_firewalled = sim->node[node].lacks_resolver = false;
        sim->node[node].lacks_tables = sim->node[node].lacks_mailbox = false;
        sim->node[node].disk_write_ms = sim->node[node].share_write_ms = 0;
        sim->node[node].mail.is_failing = false;
        sim->node[node].reboots = sim->node[node].shuts_down;
    }
    if (fault->kind == SIM_CRASH) {
        model_power_off_node(sim, node);
    } else if (fault->kind == SIM_RESCUE) {
        rescue(sim, node);
    } else if (fault->kind == SIM_LOSE_CARRIER || fault->kind == SIM_RESTORE_CARRIER) {
        sim->node[node].lacks_carrier = fault->kind == SIM_LOSE_CARRIER;
        events_wake_requests(sim, node);
    } else if (fault->kind == SIM_LOSE_EVENTS) {
        sim->node[node].loses_events = true;
    } else if (fault->kind == SIM_REPLACE) {
        model_replace_machine(sim, node);
    } else if (fault->kind == SIM_DELAY_WRITES) {
        sim->node[node].delays_writes = true;
    } else if (fault->kind == SIM_SHUT_DOWN) {
        lifecycle_begin_shutdown(sim, node);
    } else if (fault->kind == SIM_HANG_WATCHER) {
        watcher_hang(sim, node);
    } else if (fault->kind == SIM_HIDE_PORTS) {
        sim->node[node].hides_ports = true;
    } else if (fault->kind == SIM_CLOSE_FIREWALL) {
        sim->node[node].is_firewalled = true;
    } else if (fault->kind == SIM_BAN) {
        sim->node[node].bans_baton = true;
    } else if (fault->kind == SIM_FILTER_BATON) {
        sim->node[node].filters_baton = true;
    } else if (fault->kind == SIM_LOSE_RESOLVER) {
        sim->node[node].lacks_resolver = true;
    } else if (fault->kind == SIM_LOSE_TABLES) {
        sim->node[node].lacks_tables = true;
    } else if (fault->kind == SIM_DELETE_MAILBOX) {
        sim->node[node].lacks_mailbox = true;
    } else if (fault->kind == SIM_EXHAUST_PORTS) {
        sim->node[node].ports_exhausted = true;
    } else if (fault->kind == SIM_OCCUPY_PORTS) {
        sim->node[node].ports_occupied = true;
    } else if (fault->kind == SIM_LOCK_PACKAGES) {
        sim->node[node].packages_locked = true;
    } else if (fault->kind == SIM_HANG_DISK) {
        sim->node[node].disk_hangs = true;
    } else if (fault->kind == SIM_MISDIRECT_FENCE) {
        sim->node[node].fence.is_misdirected = true;
        sim->node[node].fence.other_off_ms = sim->now_ms + fault->ms;
    } else if (fault->kind == SIM_DELAY_FENCE) {
        sim->node[node].fence.delay_ms = fault->ms;
    } else if (fault->kind == SIM_SLOW_DISK) {
        sim->node[node].disk_write_ms = fault->ms;
    } else if (fault->kind == SIM_SLOW_SHARE) {
        sim->node[node].share_write_ms = fault->ms;
    } else if (fault->kind == SIM_BLOCK_MAIL) {
        sim->node[node].mail.blocked += MAIL_BATCH;
        sim->node[node].mail.is_failing = true;
    } else if (fault->kind == SIM_DEFER_MAIL) {
        sim->node[node].mail.deferred += MAIL_BATCH;
        sim->node[node].mail.is_failing = true;
    } else if (fault->kind == SIM_FILL_NODE_DISK) {
        sim->node[node].disk_full = true;
    } else if (fault->kind == SIM_REFUSE_LOGIN) {
        sim->node[node].locked = true;
    } else if (fault->kind == SIM_BLOCK_LOGIN) {
        sim->node[node].locked = sim->node[node].blocks_login = true;
    } else if (fault->kind == SIM_HANG) {
        sim->node[node].resumes_ms = 0;
        freeze_node(sim, node);
    } else if (fault->kind == SIM_MIGRATE) {
        migrate_node(sim, node, fault->ms);
    } else if (sim->node[node].old.exists) {
        model_restore_machine(sim, node);
    } else if (!sim->node[node].on) {
        model_boot_node(sim, node);
    } else {
        fault_resume_node(sim, node);
    }
}

/* ---- Resources ---- */

static void end_by_fault(
    struct sim *sim, int node, struct sim_resource *resource, enum sim_ending ending)
{
    bool returns_when_lifted = resource->up || resource->crashed;

    model_end_resource(sim, node, resource, ending);
    resource->crashed = returns_when_lifted;
}

static void set_uninstalled(struct sim_node *at, struct sim_resource *resource, bool uninstalled)
{
    if (resource->uninstalled != uninstalled) {
        resource->uninstalled = uninstalled;
        model_reload_units(at);
    }
}

/* The reload ends the status cache. */
static void set_blind(struct sim_node *at, struct sim_resource *resource, bool is_blind)
{
    if (resource->status_is_blind != is_blind) {
        resource->status_is_blind = is_blind;
        model_reload_units(at);
    }
}

static void apply_resource_fault(
    struct sim *sim, int node, struct sim_resource *resource, const struct sim_fault *fault)
{
    bool was_up = resource->up, crashed = resource->crashed;
    enum sim_manual_start manual = resource->manual;

    switch (fault->kind) {
    case SIM_CRASH_SERVICE:
        end_by_fault(sim, node, resource, SIM_ENDING_CRASH);
        break;
    case SIM_TERMINATE_SERVICE:
        end_by_fault(sim, node, resource, SIM_ENDING_CLEAN);
        break;
    case SIM_LOSE_DAEMON:
        end_by_fault(sim, node, resource, SIM_ENDING_UNNOTICED);
        break;
    case SIM_HANG_STATUS:
        resource->status_hangs = resource->up;
        break;
    case SIM_BLIND_STATUS:
        set_blind(&sim->node[node], resource, true);
        break;
    case SIM_HANG_SERVICE:
        resource->hung = resource->up;
        break;
    case SIM_SLOW_SERVICE:
        resource->slow = true;
        break;
    case SIM_JAM_SERVICE:
        resource->jammed = true;
        resource->hung = resource->up;
        break;
    case SIM_BREAK_SERVICE:
        resource->broken = true;
        break;
    case SIM_REFUSE_MAIL:
        resource->refuses_mail = true;
        break;
    case SIM_GREYLIST:
        resource->greylists = true;
        break;
    case SIM_RECOVER_SERVICE:
        resource->hung = resource->slow = resource->broken = resource->jammed = false;
        resource->refuses_mail = resource->greylists = false;
        resource->status_hangs = false;
        set_blind(&sim->node[node], resource, false);
        sim_request_close_connections(sim, node);
        if (crashed && sim->node[node].on) {
            model_set_resource_state(sim, node, resource, true);
            resource->manual = SIM_MANUAL_UNSEEN;
        }
        lifecycle_apply_fault(sim, node, resource, fault);
        break;
    case SIM_LOSE_BACKEND:
    case SIM_RESTORE_BACKEND:
        resource->lacks_backend = fault->kind == SIM_LOSE_BACKEND;
        resource->needed = 0;
        break;
    case SIM_NEED_SERVICE:
    case SIM_CONNECT_ONCE:
    case SIM_REQUIRE_UNIT:
        needs_apply_fault(sim, node, resource, fault);
        break;
    case SIM_REFUSE_STOP:
        resource->keeps_up = true;
        break;
    case SIM_REFUSE_START:
        resource->keeps_down = true;
        break;
    case SIM_UNINSTALL_SERVICE:
        set_uninstalled(&sim->node[node], resource, true);
        break;
    case SIM_ALLOW_START_STOP:
        set_uninstalled(&sim->node[node], resource, false);
        resource->keeps_up = resource->keeps_down = false;
        lifecycle_apply_fault(sim, node, resource, fault);
        break;
    case SIM_BRING_UP:
        model_set_resource_state(sim, node, resource, true);
        if (!was_up) {
            resource->manual = SIM_MANUAL_UNSEEN;
        }
        break;
    case SIM_BRING_DOWN:
        model_end_resource(sim, node, resource, SIM_ENDING_STOP);
        break;
    default:
        lifecycle_apply_fault(sim, node, resource, fault);
    }
    /* A manual start does not become Baton's when systemd restarts the unit, or stops it slowly. */
    if (manual != SIM_MANUAL_NONE && !sim_is_resource_stopped(resource) &&
        resource->manual == SIM_MANUAL_NONE) {
        resource->manual = manual;
    }
}

static void apply_to_resources(struct sim *sim, const struct sim_fault *fault)
{
    int at = fault->place - SIM_NODE;
    struct sim_node *node = &sim->node[at];
    char name[SIM_NAME_MAX];
    bool found = false, spares_requirements = false;

    fault_resolve_resource(sim, fault, name);
    if (strcmp(name, "service") == 0) {
        fault_targets_create_services(sim, at);
        spares_requirements = !sim_fault_definition(fault->kind)->lifts;
    }
    for (int i = 0; i < node->n_resources; i++) {
        const char *resource = node->resource[i].name;
        bool is_spared = spares_requirements && !fault_targets_is_main_service(sim, at, resource);

        if (model_resource_matches(name, resource) && !is_spared) {
            found = true;
            apply_resource_fault(sim, at, &node->resource[i], fault);
        }
    }
    if (!found) {
        apply_resource_fault(sim, at, model_ensure_resource(sim, at, name), fault);
    }
}

/* ---- Links, share, clocks -------------------------------------------------------------------- */

static void update_link(struct sim_link *link, const struct sim_fault *fault, bool is_unplugged)
{
    if (fault->kind == SIM_CUT) {
        link->cut = true;
    } else if (fault->kind == SIM_LOSSY) {
        link->loss = fault->value;
    } else if (fault->kind == SIM_SLOW) {
        link->delay_ms = fault->ms;
    } else {
        *link = (struct sim_link){.cut = is_unplugged};
    }
}

static void apply_link_fault(struct sim *sim, const struct sim_fault *fault)
{
    int from = model_resolve_host(sim, fault->place), to = model_resolve_host(sim, fault->other);
    bool is_unplugged = from != to && (sim->unplugged[from] || sim->unplugged[to]);

    update_link(&sim->link[from][to], fault, is_unplugged);
    if (!fault->one_way) {
        update_link(&sim->link[to][from], fault, is_unplugged);
    }
}

static enum sim_share get_share_state(const struct sim_fault *fault)
{
    if (fault->kind == SIM_LOSE_SHARE) {
        return SIM_SHARE_GONE;
    }
    if (fault->kind == SIM_READ_ONLY_SHARE) {
        return SIM_SHARE_READ_ONLY;
    }
    if (fault->kind == SIM_REPLACE_SHARE) {
        return SIM_SHARE_OTHER;
    }
    return fault->kind == SIM_FILL_SHARE ? SIM_SHARE_FULL : SIM_SHARE_OK;
}

static void apply_share_fault(struct sim *sim, const struct sim_fault *fault)
{
    enum sim_share share = get_share_state(fault);

    for (int i = 0; i < sim->n_nodes; i++) {
        if (fault->place == SIM_NOWHERE || fault->place == SIM_NODE + i) {
            sim->node[i].share = share;
        }
    }
}

static void apply_clock_fault(struct sim *sim, const struct sim_fault *fault)
{
    int place = model_resolve_host(sim, fault->place);
    int node = place < SIM_NODE ? GROUP_NOBODY : place - SIM_NODE;
    int64_t ahead_ms = model_wall_ms(sim, node) - sim->wall_ms - sim->now_ms;
    double ppm = node == GROUP_NOBODY ? sim->drift_ppm : sim->node[node].drift_ppm;

    if (fault->kind == SIM_JUMP_CLOCK) {
        ahead_ms += fault->ms;
    } else {
        ppm = fault->value;
    }
    if (node == GROUP_NOBODY) {
        sim->clock_ms = ahead_ms;
        sim->clock_at_ms = sim->now_ms;
        sim->drift_ppm = ppm;
    } else {
        sim->node[node].clock_ms = ahead_ms;
        sim->node[node].clock_at_ms = sim->now_ms;
        sim->node[node].drift_ppm = ppm;
    }
}

/* ---- Actions --------------------------------------------------------------------------------- */

static void remove_command_faults(struct sim *sim, const struct sim_fault *fault)
{
    int node = fault->place == SIM_NOWHERE ? GROUP_NOBODY : fault->place - SIM_NODE;
    int kept = 0;

    for (int i = 0; i < sim->n_injected; i++) {
        const struct sim_injected_fault *injected = &sim->injected_faults[i];

        if (strcmp(injected->effect, fault->what) != 0 ||
            (node != GROUP_NOBODY && injected->node != node)) {
            sim->injected_faults[kept++] = *injected;
        }
    }
    sim->n_injected = kept;
}

static void apply_command_fault(struct sim *sim, const struct sim_fault *fault)
{
    struct sim_injected_fault *injected;

    if (fault->kind == SIM_ACTION_WORKS) {
        remove_command_faults(sim, fault);
        return;
    }
    sim->injected_faults =
        memory_resize(sim->injected_faults, (size_t)(sim->n_injected + 1) * sizeof *injected);
    injected = &sim->injected_faults[sim->n_injected++];
    memset(injected, 0, sizeof *injected);
    injected->kind = fault->kind;
    injected->node = fault->place == SIM_NOWHERE ? GROUP_NOBODY : fault->place - SIM_NODE;
    injected->times = fault->times;
    injected->ms = fault->ms;
    snprintf(injected->effect, sizeof injected->effect, "%s", fault->what);
}

/* ---- Other faults, and dispatch ---- */

static void apply_address_fault(struct sim *sim, const struct sim_fault *fault)
{
    for (int i = 0; i < sim->n_addresses; i++) {
        struct sim_address *address = &sim->address[i];

        if (fault->what[0] != '\0' && strcmp(fault->what, address->ip) != 0) {
            continue;
        }
        if (fault->kind == SIM_MISS_ADDRESS) {
            address->will_miss = true;
        } else {
            address->stolen = fault->kind == SIM_STEAL_ADDRESS;
        }
    }
}

/* Applies a fault of the fence, the hooks or etcd. */
static void apply_global_fault(struct sim *sim, enum sim_fault_kind kind)
{
    switch (kind) {
    case SIM_FENCE_FAILS:
    case SIM_FENCE_LIES:
    case SIM_FENCE_WORKS:
        sim->fence = kind;
        sim->fence_is_blind &= kind != SIM_FENCE_WORKS;
        for (int i = 0; kind == SIM_FENCE_WORKS && i < sim->n_nodes; i++) {
            sim->node[i].fence.is_misdirected = false;
            sim->node[i].fence.has_migrated = sim->node[i].fence.is_at_old_host = false;
            sim->node[i].fence.delay_ms = 0;
        }
        break;
    case SIM_BLIND_FENCE:
        sim->fence_is_blind = true;
        break;
    case SIM_LOCAL_DATA:
    case SIM_SHARED_DATA:
        sim->data.is_local = kind == SIM_LOCAL_DATA;
        sim->data.is_modelled = sim->models_checks = true;
        break;
    case SIM_LOCAL_QUEUE:
        sim->has_local_queue = true;
        break;
    case SIM_OPEN_SESSIONS:
    case SIM_IDLE_SESSIONS:
    case SIM_BUSY_SESSIONS:
    case SIM_DOWNLOAD_SESSIONS:
    case SIM_FORKED_SESSIONS:
    case SIM_REFUSE_SESSIONS:
    case SIM_OVERLOAD:
    case SIM_CLOSE_SESSIONS:
        sessions_apply_fault(sim, kind);
        for (int i = 0; i < sim->n_nodes; i++) {
            sim_request_close_connections(sim, i);
        }
        break;
    case SIM_VETO:
    case SIM_NO_VETO:
        sim->veto = kind == SIM_VETO;
        break;
    case SIM_FILL_DISK:
    case SIM_FREE_DISK:
        for (int i = 0; i < SIM_INSTANCES; i++) {
            sim->instance[i].disk_full = kind == SIM_FILL_DISK;
        }
        break;
    default:
        sim_store_apply_fault(sim, kind);
    }
}

void fault_apply(struct sim *sim, const struct sim_fault *fault)
{
    switch (sim_fault_definition(fault->kind)->shape) {
    case SIM_SHAPE_NODE:
    case SIM_SHAPE_NODE_TIME:
        apply_node_fault(sim, fault);
        break;
    case SIM_SHAPE_SERVICE:
    case SIM_SHAPE_SERVICE_TIME:
    case SIM_SHAPE_SERVICES:
    case SIM_SHAPE_RESOURCE:
        apply_to_resources(sim, fault);
        break;
    case SIM_SHAPE_LINK:
    case SIM_SHAPE_LINK_VALUE:
        apply_link_fault(sim, fault);
        sim_store_retry_requests(sim);
        break;
    case SIM_SHAPE_SHARE:
        apply_share_fault(sim, fault);
        break;
    case SIM_SHAPE_CLOCK:
        apply_clock_fault(sim, fault);
        break;
    case SIM_SHAPE_ACTION:
    case SIM_SHAPE_ACTION_TIME:
        apply_command_fault(sim, fault);
        break;
    case SIM_SHAPE_ADDRESS:
        apply_address_fault(sim, fault);
        break;
    case SIM_SHAPE_NONE:
        apply_global_fault(sim, fault->kind);
        break;
    case SIM_SHAPE_TIME:
        sim_response_postpone(sim, sim_next_request(sim), fault->ms);
        break;
    }
}

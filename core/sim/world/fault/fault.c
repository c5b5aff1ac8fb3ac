/* The table of faults, and the validation and injection of a fault. */
#include "sim/world/internal.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

/* clang-format off */
static const struct sim_fault_definition rows[SIM_FAULTS] = {
    { SIM_CRASH, "crash", SIM_SHAPE_NODE, false, SIM_RECOVER, false, 0, 0 },
    { SIM_HANG, "hang", SIM_SHAPE_NODE, false, SIM_RECOVER, false, 0, 0 },
    { SIM_HANG_DISK, "hang_disk", SIM_SHAPE_NODE, false, SIM_RECOVER, false, 0, 0 },
    { SIM_SLOW_DISK, "slow_disk", SIM_SHAPE_NODE_TIME, false, SIM_RECOVER, true, 0, 86400 },
    { SIM_SLOW_SHARE, "slow_share", SIM_SHAPE_NODE_TIME, false, SIM_RECOVER, true, 0, 86400 },
    { SIM_BLOCK_MAIL, "block_mail", SIM_SHAPE_NODE, false, SIM_RECOVER, false, 0, 0 },
    { SIM_DEFER_MAIL, "defer_mail", SIM_SHAPE_NODE, false, SIM_RECOVER, false, 0, 0 },
    { SIM_FILL_NODE_DISK, "fill_node_disk", SIM_SHAPE_NODE, false, SIM_RECOVER, false, 0, 0 },
    { SIM_REFUSE_LOGIN, "refuse_login", SIM_SHAPE_NODE, false, SIM_RECOVER, false, 0, 0 },
    { SIM_BLOCK_LOGIN, "block_login", SIM_SHAPE_NODE, false, SIM_RECOVER, false, 0, 0 },
    { SIM_REPLACE, "replace", SIM_SHAPE_NODE, false, SIM_RECOVER, false, 0, 0 },
    { SIM_DELAY_WRITES, "delay_writes", SIM_SHAPE_NODE, false, SIM_RECOVER, false, 0, 0 },
    { SIM_SHUT_DOWN, "shut_down", SIM_SHAPE_NODE, false, SIM_RECOVER, false, 0, 0 },
    { SIM_HANG_WATCHER, "hang_watcher", SIM_SHAPE_NODE, false, SIM_HANG_WATCHER, false, 0, 0 },
    { SIM_HIDE_PORTS, "hide_ports", SIM_SHAPE_NODE, false, SIM_RECOVER, false, 0, 0 },
    { SIM_CLOSE_FIREWALL, "close_firewall", SIM_SHAPE_NODE, false, SIM_RECOVER, false, 0, 0 },
    { SIM_BAN, "ban", SIM_SHAPE_NODE, false, SIM_RECOVER, false, 0, 0 },
    { SIM_FILTER_BATON, "filter_baton", SIM_SHAPE_NODE, false, SIM_RECOVER, false, 0, 0 },
    { SIM_LOSE_RESOLVER, "lose_resolver", SIM_SHAPE_NODE, false, SIM_RECOVER, false, 0, 0 },
    { SIM_LOSE_TABLES, "lose_tables", SIM_SHAPE_NODE, false, SIM_RECOVER, false, 0, 0 },
    { SIM_DELETE_MAILBOX, "delete_mailbox", SIM_SHAPE_NODE, false, SIM_RECOVER, false, 0, 0 },
    { SIM_EXHAUST_PORTS, "exhaust_ports", SIM_SHAPE_NODE, false, SIM_RECOVER, false, 0, 0 },
    { SIM_LOSE_EVENTS, "lose_events", SIM_SHAPE_NODE, false, SIM_RECOVER, false, 0, 0 },
    { SIM_OCCUPY_PORTS, "occupy_ports", SIM_SHAPE_NODE, false, SIM_RECOVER, false, 0, 0 },
    { SIM_LOCK_PACKAGES, "lock_packages", SIM_SHAPE_NODE, false, SIM_RECOVER, false, 0, 0 },
    { SIM_RECOVER, "recover", SIM_SHAPE_NODE, true, SIM_RECOVER, false, 0, 0 },
    { SIM_UNPLUG, "unplug", SIM_SHAPE_NODE, false, SIM_PLUG_IN, false, 0, 0 },
    { SIM_PLUG_IN, "plug_in", SIM_SHAPE_NODE, true, SIM_PLUG_IN, false, 0, 0 },
    { SIM_LOSE_CARRIER, "lose_carrier", SIM_SHAPE_NODE, false, SIM_RESTORE_CARRIER, false, 0, 0 },
    { SIM_RESTORE_CARRIER, "restore_carrier", SIM_SHAPE_NODE, true, SIM_RESTORE_CARRIER, false, 0, 0 },
    { SIM_RESCUE, "rescue", SIM_SHAPE_NODE, false, SIM_RESCUE, false, 0, 0 },
    { SIM_CRASH_SERVICE, "crash_service", SIM_SHAPE_SERVICE, false, SIM_RECOVER_SERVICE, false, 0, 0 },
    { SIM_HANG_SERVICE, "hang_service", SIM_SHAPE_SERVICE, false, SIM_RECOVER_SERVICE, false, 0, 0 },
    { SIM_SLOW_SERVICE, "slow_service", SIM_SHAPE_SERVICE, false, SIM_RECOVER_SERVICE, false, 0, 0 },
    { SIM_JAM_SERVICE, "jam_service", SIM_SHAPE_SERVICE, false, SIM_RECOVER_SERVICE, false, 0, 0 },
    { SIM_BREAK_SERVICE, "break_service", SIM_SHAPE_SERVICE, false, SIM_RECOVER_SERVICE, false, 0, 0 },
    { SIM_REFUSE_MAIL, "refuse_mail", SIM_SHAPE_SERVICE, false, SIM_RECOVER_SERVICE, false, 0, 0 },
    { SIM_GREYLIST, "greylist", SIM_SHAPE_SERVICE, false, SIM_RECOVER_SERVICE, false, 0, 0 },
    { SIM_CRASH_LOOP, "crash_loop", SIM_SHAPE_SERVICE, false, SIM_RECOVER_SERVICE, false, 0, 0 },
    { SIM_TERMINATE_SERVICE, "terminate_service", SIM_SHAPE_SERVICE, false, SIM_RECOVER_SERVICE, false, 0, 0 },
    { SIM_LOSE_DAEMON, "lose_daemon", SIM_SHAPE_SERVICE, false, SIM_RECOVER_SERVICE, false, 0, 0 },
    { SIM_HANG_STATUS, "hang_status", SIM_SHAPE_SERVICE, false, SIM_RECOVER_SERVICE, false, 0, 0 },
    { SIM_BLIND_STATUS, "blind_status", SIM_SHAPE_SERVICE, false, SIM_RECOVER_SERVICE, false, 0, 0 },
    { SIM_RECOVER_SERVICE, "recover_service", SIM_SHAPE_SERVICE, true, SIM_RECOVER_SERVICE, false, 0, 0 },
    { SIM_LOSE_BACKEND, "lose_backend", SIM_SHAPE_SERVICE, false, SIM_RESTORE_BACKEND, false, 0, 0 },
    { SIM_RESTORE_BACKEND, "restore_backend", SIM_SHAPE_SERVICE, true, SIM_RESTORE_BACKEND, false, 0, 0 },
    { SIM_NEED_SERVICE, "need_service", SIM_SHAPE_SERVICES, false, SIM_RESTORE_BACKEND, false, 0, 0 },
    { SIM_CONNECT_ONCE, "connect_once", SIM_SHAPE_SERVICES, false, SIM_RESTORE_BACKEND, false, 0, 0 },
    { SIM_REQUIRE_UNIT, "require_unit", SIM_SHAPE_SERVICES, false, SIM_RESTORE_BACKEND, false, 0, 0 },
    { SIM_RESTART_SERVICE, "restart_service", SIM_SHAPE_SERVICE_TIME, false, SIM_RESTART_SERVICE, true, 0, 86400 },
    { SIM_UPGRADE_SERVICE, "upgrade_service", SIM_SHAPE_SERVICE_TIME, false, SIM_UPGRADE_SERVICE, true, 0, 86400 },
    { SIM_FAIL_UNIT, "fail_unit", SIM_SHAPE_SERVICE, false, SIM_FAIL_UNIT, false, 0, 0 },
    { SIM_RUN_OUTSIDE_UNIT, "run_outside_unit", SIM_SHAPE_SERVICE, false, SIM_END_OUTSIDE_UNIT, false, 0, 0 },
    { SIM_END_OUTSIDE_UNIT, "end_outside_unit", SIM_SHAPE_SERVICE, true, SIM_END_OUTSIDE_UNIT, false, 0, 0 },
    { SIM_REFUSE_STOP, "refuse_stop", SIM_SHAPE_SERVICE, false, SIM_ALLOW_START_STOP, false, 0, 0 },
    { SIM_REFUSE_START, "refuse_start", SIM_SHAPE_SERVICE, false, SIM_ALLOW_START_STOP, false, 0, 0 },
    { SIM_UNINSTALL_SERVICE, "uninstall_service", SIM_SHAPE_SERVICE, false, SIM_ALLOW_START_STOP, false, 0, 0 },
    { SIM_SLOW_START, "slow_start", SIM_SHAPE_SERVICE_TIME, false, SIM_ALLOW_START_STOP, true, 0, 86400 },
    { SIM_SLOW_WARM_UP, "slow_warm_up", SIM_SHAPE_SERVICE_TIME, false, SIM_ALLOW_START_STOP, true, 0, 86400 },
    { SIM_SLOW_STOP, "slow_stop", SIM_SHAPE_SERVICE_TIME, false, SIM_ALLOW_START_STOP, true, 0, 86400 },
    { SIM_QUEUE_START, "queue_start", SIM_SHAPE_SERVICE_TIME, false, SIM_ALLOW_START_STOP, true, 0, 86400 },
    { SIM_SURVIVE_STOP, "survive_stop", SIM_SHAPE_SERVICE, false, SIM_ALLOW_START_STOP, false, 0, 0 },
    { SIM_SURVIVE_KILL, "survive_kill", SIM_SHAPE_SERVICE, false, SIM_ALLOW_START_STOP, false, 0, 0 },
    { SIM_ALLOW_START_STOP, "allow_start_stop", SIM_SHAPE_SERVICE, true, SIM_ALLOW_START_STOP, false, 0, 0 },
    { SIM_BRING_UP, "bring_up", SIM_SHAPE_RESOURCE, false, SIM_BRING_UP, false, 0, 0 },
    { SIM_BRING_DOWN, "bring_down", SIM_SHAPE_RESOURCE, false, SIM_BRING_DOWN, false, 0, 0 },
    { SIM_CUT, "cut", SIM_SHAPE_LINK, false, SIM_RESTORE_LINK, false, 0, 0 },
    { SIM_LOSSY, "lossy", SIM_SHAPE_LINK_VALUE, false, SIM_RESTORE_LINK, false, 0, 1 },
    { SIM_SLOW, "slow", SIM_SHAPE_LINK_VALUE, false, SIM_RESTORE_LINK, true, 0, 3600 },
    { SIM_RESTORE_LINK, "restore_link", SIM_SHAPE_LINK, true, SIM_RESTORE_LINK, false, 0, 0 },
    { SIM_LOSE_SHARE, "lose_share", SIM_SHAPE_SHARE, false, SIM_RESTORE_SHARE, false, 0, 0 },
    { SIM_READ_ONLY_SHARE, "read_only_share", SIM_SHAPE_SHARE, false, SIM_RESTORE_SHARE, false, 0, 0 },
    { SIM_FILL_SHARE, "fill_share", SIM_SHAPE_SHARE, false, SIM_RESTORE_SHARE, false, 0, 0 },
    { SIM_REPLACE_SHARE, "replace_share", SIM_SHAPE_SHARE, false, SIM_RESTORE_SHARE, false, 0, 0 },
    { SIM_RESTORE_SHARE, "restore_share", SIM_SHAPE_SHARE, true, SIM_RESTORE_SHARE, false, 0, 0 },
    { SIM_JUMP_CLOCK, "jump_clock", SIM_SHAPE_CLOCK, false, SIM_JUMP_CLOCK, true, -3e8, 3e8 },
    { SIM_DRIFT_CLOCK, "drift_clock", SIM_SHAPE_CLOCK, false, SIM_DRIFT_CLOCK, false, -1e5, 1e5 },
    { SIM_ACTION_FAILS, "action_fails", SIM_SHAPE_ACTION, false, SIM_ACTION_WORKS, false, 0, 0 },
    { SIM_ACTION_SLOW, "action_slow", SIM_SHAPE_ACTION_TIME, false, SIM_ACTION_WORKS, true, 0, 86400 },
    { SIM_ACTION_LATE, "action_late", SIM_SHAPE_ACTION_TIME, false, SIM_ACTION_WORKS, true, 0, 86400 },
    { SIM_ACTION_TWICE, "action_twice", SIM_SHAPE_ACTION_TIME, false, SIM_ACTION_WORKS, true, 0, 86400 },
    { SIM_ACTION_LIES, "action_lies", SIM_SHAPE_ACTION, false, SIM_ACTION_WORKS, false, 0, 0 },
    { SIM_ACTION_DENIES, "action_denies", SIM_SHAPE_ACTION, false, SIM_ACTION_WORKS, false, 0, 0 },
    { SIM_ACTION_WORKS, "action_works", SIM_SHAPE_ACTION, true, SIM_ACTION_WORKS, false, 0, 0 },
    { SIM_FENCE_FAILS, "fence_fails", SIM_SHAPE_NONE, false, SIM_FENCE_WORKS, false, 0, 0 },
    { SIM_FENCE_LIES, "fence_lies", SIM_SHAPE_NONE, false, SIM_FENCE_WORKS, false, 0, 0 },
    { SIM_BLIND_FENCE, "blind_fence", SIM_SHAPE_NONE, false, SIM_FENCE_WORKS, false, 0, 0 },
    { SIM_MISDIRECT_FENCE, "misdirect_fence", SIM_SHAPE_NODE_TIME, false, SIM_MISDIRECT_FENCE, true, 0, 86400 },
    { SIM_DELAY_FENCE, "delay_fence", SIM_SHAPE_NODE_TIME, false, SIM_DELAY_FENCE, true, 0, 86400 },
    { SIM_MIGRATE, "migrate", SIM_SHAPE_NODE_TIME, false, SIM_FENCE_WORKS, true, 0, 86400 },
    { SIM_FENCE_WORKS, "fence_works", SIM_SHAPE_NONE, true, SIM_FENCE_WORKS, false, 0, 0 },
    { SIM_LOCAL_DATA, "local_data", SIM_SHAPE_NONE, false, SIM_SHARED_DATA, false, 0, 0 },
    { SIM_SHARED_DATA, "shared_data", SIM_SHAPE_NONE, true, SIM_SHARED_DATA, false, 0, 0 },
    { SIM_LOCAL_QUEUE, "local_queue", SIM_SHAPE_NONE, false, SIM_LOCAL_QUEUE, false, 0, 0 },
    { SIM_OPEN_SESSIONS, "open_sessions", SIM_SHAPE_NONE, false, SIM_CLOSE_SESSIONS, false, 0, 0 },
    { SIM_IDLE_SESSIONS, "idle_sessions", SIM_SHAPE_NONE, false, SIM_CLOSE_SESSIONS, false, 0, 0 },
    { SIM_BUSY_SESSIONS, "busy_sessions", SIM_SHAPE_NONE, false, SIM_CLOSE_SESSIONS, false, 0, 0 },
    { SIM_DOWNLOAD_SESSIONS, "download_sessions", SIM_SHAPE_NONE, false, SIM_CLOSE_SESSIONS, false, 0, 0 },
    { SIM_FORKED_SESSIONS, "forked_sessions", SIM_SHAPE_NONE, false, SIM_CLOSE_SESSIONS, false, 0, 0 },
    { SIM_REFUSE_SESSIONS, "refuse_sessions", SIM_SHAPE_NONE, false, SIM_CLOSE_SESSIONS, false, 0, 0 },
    { SIM_OVERLOAD, "overload", SIM_SHAPE_NONE, false, SIM_CLOSE_SESSIONS, false, 0, 0 },
    { SIM_CLOSE_SESSIONS, "close_sessions", SIM_SHAPE_NONE, true, SIM_CLOSE_SESSIONS, false, 0, 0 },
    { SIM_VETO, "veto", SIM_SHAPE_NONE, false, SIM_NO_VETO, false, 0, 0 },
    { SIM_NO_VETO, "no_veto", SIM_SHAPE_NONE, true, SIM_NO_VETO, false, 0, 0 },
    { SIM_STEAL_ADDRESS, "steal_address", SIM_SHAPE_ADDRESS, false, SIM_RELEASE_ADDRESS, false, 0, 0 },
    { SIM_RELEASE_ADDRESS, "release_address", SIM_SHAPE_ADDRESS, true, SIM_RELEASE_ADDRESS, false, 0, 0 },
    { SIM_MISS_ADDRESS, "miss_address", SIM_SHAPE_ADDRESS, false, SIM_MISS_ADDRESS, false, 0, 0 },
    { SIM_FILL_DISK, "fill_disk", SIM_SHAPE_NONE, false, SIM_FREE_DISK, false, 0, 0 },
    { SIM_FREE_DISK, "free_disk", SIM_SHAPE_NONE, true, SIM_FREE_DISK, false, 0, 0 },
    { SIM_POSTPONE, "postpone", SIM_SHAPE_TIME, false, SIM_POSTPONE, true, 0, 3600 },
    { SIM_LOSE_STORE, "lose_store", SIM_SHAPE_NONE, false, SIM_RESTORE_STORE, false, 0, 0 },
    { SIM_RESTORE_STORE, "restore_store", SIM_SHAPE_NONE, true, SIM_RESTORE_STORE, false, 0, 0 },
    { SIM_RESTORE_STORE_LATE, "restore_store_late", SIM_SHAPE_NONE, true, SIM_RESTORE_STORE_LATE, false, 0, 0 },
    { SIM_ROLL_BACK_STORE, "roll_back_store", SIM_SHAPE_NONE, false, SIM_ROLL_BACK_STORE, false, 0, 0 },
};
/* clang-format on */

const struct sim_fault_definition *sim_fault_definition(enum sim_fault_kind kind)
{
    assert(kind >= 0);
    assert(kind < SIM_FAULTS);
    assert(rows[kind].kind == kind);
    return &rows[kind];
}

bool sim_fault_affects_etcd(enum sim_fault_kind kind)
{
    return kind >= SIM_LOSE_STORE && kind <= SIM_ROLL_BACK_STORE;
}

bool sim_fault_takes_controller(enum sim_fault_kind kind)
{
    return kind == SIM_HANG || kind == SIM_RECOVER || kind == SIM_UNPLUG || kind == SIM_PLUG_IN;
}

/* ---- Validation ---- */

static bool is_node(const struct sim *sim, int place)
{
    return place >= SIM_NODE && place < SIM_NODE + sim->n_nodes;
}

static enum baton_err check_node(
    const struct sim *sim, const struct sim_fault *fault, struct baton_error *error)
{
    const char *name = sim_fault_definition(fault->kind)->name;
    bool controller = sim_fault_takes_controller(fault->kind) || fault->kind == SIM_JUMP_CLOCK ||
                      fault->kind == SIM_DRIFT_CLOCK;
    char nodes[512];

    if (is_node(sim, fault->place) || (controller && fault->place == SIM_CONTROLLER) ||
        (controller && sim->shared && fault->place == SIM_CONTROLLER2)) {
        return BATON_OK;
    }
    names_join(NODES_OF(sim), nodes, sizeof nodes);
    return baton_fail(
        error, BATON_INVALID, "%s needs a node, not %s; there are: %s%s", name,
        sim_host_name(sim, fault->place), nodes, controller ? ", controller" : "");
}

static enum baton_err check_link(
    const struct sim *sim, const struct sim_fault *fault, struct baton_error *error)
{
    const char *name = sim_fault_definition(fault->kind)->name;
    char nodes[512];
    int place[2] = {fault->place, fault->other}, i;

    for (i = 0; i < 2; i++) {
        if ((place[i] < 0 || place[i] >= SIM_NODE) && !is_node(sim, place[i])) {
            names_join(NODES_OF(sim), nodes, sizeof nodes);
            return baton_fail(
                error, BATON_INVALID,
                "%s needs the two ends of a link; there are: controller, client, gateway, share, "
                "store, %s",
                name, nodes);
        }
    }
    if (place[0] == place[1]) {
        return baton_fail(
            error, BATON_INVALID, "%s: there is no link from %s to itself", name,
            sim_host_name(sim, place[0]));
    }
    if (model_resolve_host(sim, place[0]) == model_resolve_host(sim, place[1])) {
        return baton_fail(
            error, BATON_INVALID, "%s: the controller runs on %s, there is no link between them",
            name, sim->node[sim->home].name);
    }
    return BATON_OK;
}

static enum baton_err check_range(
    const struct sim_fault_definition *row, const struct sim_fault *fault,
    struct baton_error *error)
{
    double number = row->in_ms ? (double)fault->ms / 1000 : fault->value;

    if (row->least != row->most && !(number >= row->least && number <= row->most)) {
        return baton_fail(
            error, BATON_INVALID, "%s needs a number from %.10g to %.10g", row->name, row->least,
            row->most);
    }
    return BATON_OK;
}

static enum baton_err check_command(
    const struct sim *sim, const struct sim_fault *fault, struct baton_error *error)
{
    const char *name = sim_fault_definition(fault->kind)->name;
    char resource[SIM_NAME_MAX];
    const char *verb = action_split(fault->what, resource);

    if (verb == NULL || resource[0] == '\0' || verb[0] == '\0') {
        return baton_fail(
            error, BATON_INVALID, "%s needs an action name like \"service.start\", not \"%s\"",
            name, fault->what);
    }
    if (fault->place != SIM_NOWHERE && !is_node(sim, fault->place)) {
        return check_node(sim, fault, error);
    }
    if (fault->kind != SIM_ACTION_WORKS && sim->n_injected == SIM_INJECTED_FAULTS_MAX) {
        return baton_fail(
            error, BATON_INVALID,
            "%s: %d faults are already injected into actions; remove some with action_works", name,
            SIM_INJECTED_FAULTS_MAX);
    }
    return fault_targets_has_command(sim, fault->what)
               ? BATON_OK
               : fault_targets_check_resource(sim, "the policy has", resource, error);
}

void fault_resolve_resource(
    const struct sim *sim, const struct sim_fault *fault, char name[SIM_NAME_MAX])
{
    const struct sim_node *node = &sim->node[fault->place - SIM_NODE];
    bool service = sim_fault_definition(fault->kind)->shape != SIM_SHAPE_RESOURCE;
    char full[SIM_NAME_MAX];

    snprintf(name, SIM_NAME_MAX, "%s", fault->what[0] == '\0' ? "service" : fault->what);
    snprintf(full, sizeof full, "service:%.*s", SIM_NAME_MAX - 9, name);
    if (sim_is_service_resource(name)) {
        return;
    }
    for (int i = 0; i < node->n_resources; i++) {
        if (strcmp(node->resource[i].name, name) == 0) {
            return;
        }
        service = service || strcmp(node->resource[i].name, full) == 0;
    }
    if (service) {
        snprintf(name, SIM_NAME_MAX, "%s", full);
    }
}

static enum baton_err check_resource(
    const struct sim *sim, const struct sim_fault *fault, struct baton_error *error)
{
    const struct sim_node *node = &sim->node[fault->place - SIM_NODE];
    char name[SIM_NAME_MAX], where[SIM_NAME_MAX + 8];
    enum baton_err err;

    fault_resolve_resource(sim, fault, name);
    if ((fault->kind == SIM_BRING_UP || fault->kind == SIM_RUN_OUTSIDE_UNIT ||
         fault->kind == SIM_RESTART_SERVICE) &&
        (!node->on || node->hung)) {
        return baton_fail(
            error, BATON_INVALID, "no resource can be started on %s: it %s", node->name,
            node->on ? "hangs" : "is off");
    }
    snprintf(where, sizeof where, "%s has", node->name);
    err = fault_targets_check_resource(sim, where, name, error);
    if (err == BATON_OK && node->n_resources == SIM_RESOURCES_MAX &&
        !fault_targets_has_resource(node, name)) {
        return baton_fail(
            error, BATON_INVALID,
            "%s already has the maximum of %d resources, so %s can't be added", node->name,
            node->n_resources, name);
    }
    return err;
}

static enum baton_err check_services(
    const struct sim *sim, const struct sim_fault *fault, struct baton_error *error)
{
    struct sim_fault of_other = *fault;

    memcpy(of_other.what, fault->needed, sizeof of_other.what);
    return check_resource(sim, fault, error) != BATON_OK ? BATON_INVALID
                                                         : check_resource(sim, &of_other, error);
}

static enum baton_err check_fault(
    struct sim *sim, const struct sim_fault *fault, struct baton_error *error)
{
    const struct sim_fault_definition *row = sim_fault_definition(fault->kind);

    if (sim_fault_affects_etcd(row->kind) && !sim->shared) {
        return baton_fail(
            error, BATON_INVALID, "%s: this fault needs a pool of controllers", row->name);
    }
    if (row->kind == SIM_REPLACE && fault->place == model_resolve_host(sim, SIM_CONTROLLER)) {
        return baton_fail(
            error, BATON_INVALID,
            "the simulated fault \"replace\" can't be applied to the controller's own node");
    }
    if (check_range(row, fault, error) != BATON_OK) {
        return BATON_INVALID;
    }
    switch (row->shape) {
    case SIM_SHAPE_NODE:
    case SIM_SHAPE_NODE_TIME:
    case SIM_SHAPE_CLOCK:
        return check_node(sim, fault, error);
    case SIM_SHAPE_SERVICE:
    case SIM_SHAPE_SERVICE_TIME:
    case SIM_SHAPE_RESOURCE:
        return check_node(sim, fault, error) != BATON_OK ? BATON_INVALID
                                                         : check_resource(sim, fault, error);
    case SIM_SHAPE_SERVICES:
        return check_node(sim, fault, error) != BATON_OK ? BATON_INVALID
                                                         : check_services(sim, fault, error);
    case SIM_SHAPE_SHARE:
        return fault->place == SIM_NOWHERE ? BATON_OK : check_node(sim, fault, error);
    case SIM_SHAPE_LINK:
    case SIM_SHAPE_LINK_VALUE:
        return check_link(sim, fault, error);
    case SIM_SHAPE_ACTION:
    case SIM_SHAPE_ACTION_TIME:
        return check_command(sim, fault, error);
    case SIM_SHAPE_TIME:
        if (sim_next_request(sim) == NULL) {
            return baton_fail(
                error, BATON_INVALID, "can't postpone a response: no request is pending");
        }
        break;
    case SIM_SHAPE_ADDRESS:
        return fault->what[0] != '\0' ? fault_targets_check_address(sim, fault->what, error)
                                      : BATON_OK;
    case SIM_SHAPE_NONE:
        if (fault->kind == SIM_ROLL_BACK_STORE && sim->store->backup.revision == 0) {
            return baton_fail(
                error, BATON_INVALID,
                "%s: the lease store can't be rolled back: no node has owned the group yet",
                row->name);
        }
        break;
    }
    return BATON_OK;
}

/* ---- Injection ---- */

/* True if the fault counts as a manual start of a service, for which Baton is not blamed. So does a
 * crashed service that comes back by itself, but only in a group without a floating address: Baton
 * should have removed the address. */
static bool is_manual_start(const struct sim *sim, const struct sim_fault *fault)
{
    return fault->kind == SIM_BRING_UP || fault->kind == SIM_RUN_OUTSIDE_UNIT ||
           fault->kind == SIM_RESTART_SERVICE || fault->kind == SIM_RESCUE ||
           (fault->kind == SIM_RECOVER_SERVICE && sim->n_addresses == 0);
}

enum baton_err sim_inject_fault(
    struct sim *sim, const struct sim_fault *fault, struct baton_error *error)
{
    struct sim_trace trace = {.kind = SIM_TRACE_FAULT, .fault = fault};
    enum baton_err err = check_fault(sim, fault, error);

    if (err != BATON_OK) {
        return err;
    }
    trace.node = is_node(sim, fault->place) ? fault->place - SIM_NODE : GROUP_NOBODY;
    sim_emit_trace(sim, &trace);
    fault_apply(sim, fault);
    sim_store_update_quorum(sim);
    availability_refresh(sim, is_manual_start(sim, fault) ? SERVE_BY_MANUAL_START : SERVE_BY_FAULT);
    return BATON_OK;
}

/* The faults to try in peer mode: failures of etcd, of the links to etcd and between nodes, of each
 * daemon and guardian, and clock drift up to the limit that a lease tolerates. */
#include "internal.h"

/* Half of the tolerated drift, so that two clocks that drift apart stay within the limit. */
#define DRIFT (LEASE_DRIFT_PPM / 2.0)

static const struct fault_spec specs[] = {
    {SIM_CRASH, 0},
    {SIM_HANG, 0},
    {SIM_HANG_DAEMON, 0},
    {SIM_KILL_GUARDIAN, 0},
    {SIM_CRASH_SERVICE, 0},
    {SIM_HANG_SERVICE, 0},
    {SIM_SLOW_SERVICE, 0},
    {SIM_JAM_SERVICE, 0},
    {SIM_BREAK_SERVICE, 0},
    {SIM_MISS_ADDRESS, 0},
    {SIM_REPLACE, 0},
    {SIM_BRING_DOWN, 0},
    {SIM_BRING_UP, 0},
    {SIM_LOSE_STORE, 0},
    {SIM_RESTORE_STORE_LATE, 0},
    {SIM_ROLL_BACK_STORE, 0},
    {SIM_CUT, 0},
    {SIM_REFUSE_STOP, 0},
    {SIM_REFUSE_START, 0},
    {SIM_ACTION_FAILS, 0},
    {SIM_ACTION_LIES, 0},
    {SIM_ACTION_DENIES, 0},
    {SIM_ACTION_SLOW, 6},
    {SIM_ACTION_SLOW, 20},
    {SIM_ACTION_LATE, 45},
    {SIM_FENCE_FAILS, 0},
    {SIM_LOSSY, 0.3},
    {SIM_SLOW, 0.8},
    {SIM_SLOW, 6}, /* so slow that etcd executes a request after its timeout */
    {SIM_LOSE_SHARE, 0},
    {SIM_READ_ONLY_SHARE, 0},
    {SIM_JUMP_CLOCK, -3600},
    {SIM_DRIFT_CLOCK, DRIFT},
    {SIM_DRIFT_CLOCK, -DRIFT},
    {SIM_VETO, 0},
    {SIM_FILL_DISK, 0},
    {SIM_POSTPONE, 1.5},
    {SIM_POSTPONE, 12},
};

const struct fault_spec *fault_list_peers_specs(int *n)
{
    *n = (int)(sizeof specs / sizeof specs[0]);
    return specs;
}

/* Adds a fault for the links to etcd, and for the links between the peers, which they need to agree
 * on the active node when etcd does not answer. */
void fault_list_peers_add_links(
    struct fault_list *fault_list, const struct sim *sim, const struct site *site,
    const struct fault_spec *spec)
{
    bool is_cut = spec->kind == SIM_CUT;
    int i, j;

    for (i = 0; i < sim->n_nodes; i++) {
        fault_list_add_link(fault_list, spec, SIM_NODE + i, SIM_STORE, false);
        if (!is_cut) {
            continue;
        }
        fault_list_add_link(fault_list, spec, SIM_NODE + i, SIM_STORE, true);
        fault_list_add_link(fault_list, spec, SIM_STORE, SIM_NODE + i, true);
        for (j = 0; j < sim->n_nodes; j++) {
            if (i < j) {
                fault_list_add_link(fault_list, spec, SIM_NODE + i, SIM_NODE + j, false);
            }
            if (i != j) {
                fault_list_add_link(fault_list, spec, SIM_NODE + i, SIM_NODE + j, true);
            }
        }
        if (site->share != NULL) {
            fault_list_add_link(fault_list, spec, SIM_NODE + i, SIM_SHARE, false);
        }
        if (site->gateway != NULL || site->n_ping_hosts > 0) {
            fault_list_add_link(fault_list, spec, SIM_NODE + i, SIM_GATEWAY, false);
        }
    }
}

/* Returns true if a node's daemon is responsive and its lease has not expired. */
static bool is_peer_live(const struct run *run, int node)
{
    struct sim *sim = run_get_sim(run);
    const struct group *group = instance_group(run, node);
    const struct group_peers *peers = group != NULL ? group->peers : NULL;

    return peers != NULL && !sim_is_daemon_hung(sim, SIM_NODE + node) &&
           world_now_ms(sim_daemon_world(sim, SIM_NODE + node)) < peers->stop_at_ms;
}

/* Returns true if all running peers know the current epoch, as they would at an etcd restore. */
static bool is_epoch_propagated(const struct run *run)
{
    int64_t epoch;
    int i;

    run_get_owner(run, &epoch);
    for (i = 0; i < run_count_daemons(run); i++) {
        const struct controller *controller = run_get_controller(run, i);

        if (controller != NULL && controller_group(controller)->epoch != epoch) {
            return false;
        }
    }
    return true;
}

/* Returns true if a node serves before any lease was granted, so no guardian could stop it. */
static bool serves_unguarded(const struct run *run, int node)
{
    int64_t epoch;

    run_get_owner(run, &epoch);
    return epoch == 0 && sim_is_node_serving(run_get_sim(run), node);
}

bool fault_list_peers_allows(const struct run *run, const struct scenario_action *action)
{
    const struct sim *sim = run_get_sim(run);
    enum sim_fault_kind kind = action->fault.kind;
    bool fault = action->kind == SCENARIO_FAULT;
    int node = action->kind == SCENARIO_KILL ? action->at
               : fault                       ? action->fault.place - SIM_NODE
                                             : GROUP_NOBODY;

    if (fault && kind == SIM_ROLL_BACK_STORE) {
        return is_epoch_propagated(run);
    }
    if (node < 0) {
        return true;
    }
    if (fault && kind == SIM_KILL_GUARDIAN) {
        return is_peer_live(run, node);
    }
    if (!fault || kind == SIM_HANG || kind == SIM_HANG_DAEMON) {
        return !sim_guardian_is_dead(sim, node) && !serves_unguarded(run, node);
    }
    return true;
}

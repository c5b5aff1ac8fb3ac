/* Decides whether a node could serve despite the current faults. If so, an outage is a failure. */
#include "internal.h"

#include <string.h>

#define SLOW_MS 2000 /* round-trip time from which a link counts as unusable */

bool liveness_start_fits_timeouts(const struct player *player, int64_t ms)
{
    const struct group *group = run_get_group(player->run);

    for (int i = 0; group != NULL && i < group->rules.n_resources; i++) {
        const struct group_resource_rules *r = &group->rules.resource[i];

        if (!r->address && r->start_timeout_ms != 0 && r->start_timeout_ms < 2 * ms) {
            return false;
        }
    }
    return group != NULL;
}

static bool is_link_usable(const struct sim *sim, int a, int b)
{
    const struct sim_link *to = &sim->link[a][b], *from = &sim->link[b][a];

    return !to->cut && !from->cut && to->loss == 0 && from->loss == 0 &&
           to->delay_ms + from->delay_ms < SLOW_MS;
}

static bool can_control_resources(const struct sim_node *node, bool starts)
{
    int i;

    for (i = 0; i < node->n_resources; i++) {
        const struct sim_resource *resource = &node->resource[i];

        if (resource->outside || resource->survives_kill ||
            (resource->orphaned && resource->keeps_up) ||
            (starts && (resource->loops || !sim_is_replica_current(resource)))) {
            return false;
        }
        if (resource->hung ||
            (starts && (resource->jammed || resource->broken || resource->slow)) ||
            (starts ? node->resource[i].keeps_down : node->resource[i].keeps_up)) {
            return false;
        }
    }
    return true;
}

static bool is_node_usable(const struct sim_node *node)
{
    return node->on && !node->hung && !node->disk_hangs && !node->disk_full && !node->locked &&
           !node->old.exists && !node->shuts_down;
}

/* Returns true if only an operator may fence the node: if its machine may have been replaced, if it
 * refuses logins while all its services run, or if it is on and its health is unknown. */
static bool needs_manual_fence(const struct sim_node *node, enum group_answer verdict)
{
    bool runs = node->locked && !node->hung;

    for (int i = 0; i < node->n_resources; i++) {
        runs = runs && (node->resource[i].up || sim_is_address_resource(node->resource[i].name));
    }
    return runs || node->old.exists || (node->on && !node->hung && verdict == GROUP_UNSURE);
}

/* Returns false if the fence method works only on a silent node, and the node still answers. */
static bool is_silent_enough(
    const struct sim *sim, const struct group_action_rules *level, int node)
{
    bool silent = !sim->node[node].on || sim->node[node].hung;

    for (int i = 0; i < sim->n_addresses; i++) {
        silent = silent && !sim->address[i].stolen;
    }
    return silent ||
           (strcmp(level->name, SIM_LEVEL_ARP) != 0 && strcmp(level->name, SIM_LEVEL_SHARE) != 0);
}

/* True if a fence method can stop the node. Self-fencing counts only if it was seen armed. */
static bool has_working_fence(const struct sim *sim, const struct group_rules *rules, int node)
{
    const struct sim_node *n = &sim->node[node];
    bool found =
        n->watcher.was_seen && (n->system != SIM_WINDOWS || can_control_resources(n, false));

    for (int i = 0; i < rules->n_fences; i++) {
        found =
            found || (i + 1 != rules->self_fence && is_silent_enough(sim, &rules->fence[i], node) &&
                      !(rules->fence[i].is_fence_hook && sim_lacks_hook(&sim->hooks, "fence")));
    }
    return found && sim->fence == SIM_FENCE_WORKS;
}

/* Returns true if Baton can prove that a node does not serve. All nodes but the owner were
 * confirmed stopped when it became the owner, and remain so. */
static bool can_prove_stopped(const struct player *player, const struct sim *sim, int node)
{
    const struct sim_node *n = &sim->node[node];
    const struct group *group = run_get_group(player->run);
    /* A node that can't flush its cached writes to the file share may still write later. */
    bool stops = can_control_resources(n, false) &&
                 (is_link_usable(sim, SIM_SHARE, SIM_NODE + node) || group == NULL ||
                  !group->node[node].status.has_share || group_node_is_clear(&group->node[node]));

    if (player->history.owner >= 0 && node != player->history.owner && !player->history.by_hand) {
        return true;
    }
    return (group != NULL && has_working_fence(sim, &group->rules, node) &&
            !needs_manual_fence(n, group->node[node].health.verdict)) ||
           (is_node_usable(n) && stops &&
            is_link_usable(sim, sim->controller_place, SIM_NODE + node));
}

/* Returns true if the daemon that would start `node` runs, and can reach everything it needs. */
static bool can_start_node(const struct player *player, const struct sim *sim, int node)
{
    int place = sim->controller_place;

    if (run_get_group(player->run) == NULL || sim_is_daemon_hung(sim, place)) {
        return false;
    }
    if (sim->shared && (sim_store_is_unavailable(sim) || sim_store_is_cut_off(sim, place) ||
                        !is_link_usable(sim, place, SIM_STORE))) {
        return false;
    }
    /* A controller whose gateway answers late considers itself isolated, and does not fence. */
    return is_link_usable(sim, place, SIM_GATEWAY) && sim->link[place][SIM_GATEWAY].delay_ms == 0 &&
           is_link_usable(sim, place, SIM_NODE + node);
}

/* Returns false if a service start would time out; the allowed recovery time excludes retries. */
static bool can_start_in_time(const struct player *player, const struct sim_node *node)
{
    for (int i = 0; i < node->n_resources; i++) {
        int64_t ms = node->resource[i].queue_ms + node->resource[i].start_ms;

        if (ms > SLOW_MS &&
            (3 * ms > player->bound_ms || !liveness_start_fits_timeouts(player, ms))) {
            return false;
        }
    }
    return true;
}

static bool needs_operator_decision(const struct group *group)
{
    return group != NULL &&
           (group->wanted != GROUP_WANT_RUNNING ||
            (group->epoch == 0 && group->blocked != GROUP_BLOCKED_NONE) ||
            group->blocked == GROUP_BLOCKED_EPOCH || group->blocked == GROUP_BLOCKED_JOURNAL ||
            group->blocked == GROUP_BLOCKED_ASK);
}

/* Returns true if the policy has chosen to forbid a move to the node. A guard that only waits, as
 * those of the shipped policies do, is no excuse for an outage. */
static bool is_move_forbidden(const struct group *group, int node)
{
    for (int i = 0; i < group->rules.n_transitions; i++) {
        if (group->rules.transition[i].only_waits && group_transition_applies(group, i, node)) {
            return false;
        }
    }
    return !group_is_move_allowed(group, node);
}

int liveness_find_startable_node(const struct player *player)
{
    const struct sim *sim = run_get_sim(player->run);
    int i, j;

    if (sim->n_injected > 0 || needs_operator_decision(run_get_group(player->run))) {
        return GROUP_NOBODY;
    }
    for (i = 0; i < sim->n_nodes; i++) {
        const struct sim_node *n = &sim->node[i];
        bool could = can_start_node(player, sim, i) && is_node_usable(n) &&
                     !is_move_forbidden(run_get_group(player->run), i) &&
                     n->share == SIM_SHARE_OK && !n->ports_occupied && !n->share_cut &&
                     n->jumped_ms == 0 && can_control_resources(n, true) &&
                     !sim_is_requirement_down(sim, i) && can_start_in_time(player, n) &&
                     is_link_usable(sim, SIM_GATEWAY, SIM_NODE + i) &&
                     is_link_usable(sim, SIM_SHARE, SIM_NODE + i);

        for (j = 0; j < sim->n_nodes; j++) {
            could = could && (j == i || can_prove_stopped(player, sim, j));
        }
        if (could) {
            return i;
        }
    }
    return GROUP_NOBODY;
}

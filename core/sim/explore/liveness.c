/* Could a node serve while the faults last? If so, "never none" requires that one does. */
#include "internal.h"

#include <string.h>

#define SLOW_MS 2000 /* there and back: who answers so late can't be worked with */

bool liveness_fits_timeouts(const struct player *player, int64_t ms)
{
    const struct group *group = group_at(player->run, 0);

    for (int i = 0; group != NULL && i < group->rules.n_resources; i++) {
        const struct group_resource_rules *r = &group->rules.resource[i];

        if (!r->address && r->start_timeout_ms != 0 && r->start_timeout_ms < 2 * ms) {
            return false;
        }
    }
    return group != NULL;
}

static bool passes(const struct sim *sim, int a, int b)
{
    const struct sim_link *to = &sim->link[a][b], *from = &sim->link[b][a];

    return !to->cut && !from->cut && to->loss == 0 && from->loss == 0 &&
           to->delay_ms + from->delay_ms < SLOW_MS;
}

static bool obeys(const struct sim_node *node, bool starts)
{
    int i;

    for (i = 0; i < node->n_things; i++) {
        const struct sim_thing *thing = &node->thing[i];

        if (thing->outside || thing->survives_kill || (thing->orphaned && thing->keeps_up) ||
            (starts && (thing->loops || !sim_copy_is_current(thing)))) {
            return false;
        }
        if (thing->hung || (starts && (thing->jammed || thing->broken || thing->slow)) ||
            (starts ? node->thing[i].keeps_down : node->thing[i].keeps_up)) {
            return false;
        }
    }
    return true;
}

static bool is_workable(const struct sim_node *node)
{
    return node->on && !node->hung && !node->disk_hangs && !node->disk_full && !node->locked &&
           !node->old.exists && !node->shuts_down;
}

/* A person decides whether these lose their power: a machine that may not be the one that is meant,
 * one that only refuses the login while all its services run, and one that is on while no probe of
 * the policy can tell anything. */
static bool is_spared(const struct sim_node *node, enum group_answer verdict)
{
    bool runs = node->locked && !node->hung;

    for (int i = 0; i < node->n_things; i++) {
        runs = runs && (node->thing[i].up || sim_is_address(node->thing[i].name));
    }
    return runs || node->old.exists || (node->on && !node->hung && verdict == GROUP_UNSURE);
}

/* Some levels succeed only if nothing answers at the floating addresses. */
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

/* Self-fencing needs a watcher that the controller has seen armed. On Windows it only kills. */
static bool has_fence(const struct sim *sim, const struct group_rules *rules, int node)
{
    const struct sim_node *n = &sim->node[node];
    bool found = n->watcher.was_seen && (n->system != SIM_WINDOWS || obeys(n, false));

    for (int i = 0; i < rules->n_fences; i++) {
        found = found || (i + 1 != rules->self_fence && !rules->fence[i].clients_only &&
                          is_silent_enough(sim, &rules->fence[i], node) &&
                          !(sim->no_fence_hook && strcmp(rules->fence[i].name, "hook fence") == 0));
    }
    return found && sim->fence == SIM_FENCE_WORKS;
}

/* Can it be known that this one does not serve? Among peers its lease tells, unless it keeps that
 * for something that it can't stop. Else all but the owner were out at the last grant, and stay
 * so. */
static bool is_known_out(const struct player *player, const struct sim *sim, int node)
{
    const struct sim_node *n = &sim->node[node];
    const struct group *group = group_at(player->run, sim->peers ? node : 0);
    /* A node whose sync hangs may still write. */
    bool stops =
        obeys(n, false) && (passes(sim, SIM_SHARE, SIM_NODE + node) || group == NULL ||
                            !group->node[node].has_share || group_is_clear(&group->node[node]));

    if (sim->peers) {
        return !n->on || n->hung || stops;
    }
    if (player->course.owner >= 0 && node != player->course.owner && !player->course.by_hand) {
        return true;
    }
    return (group != NULL && has_fence(sim, &group->rules, node) &&
            !is_spared(n, group->node[node].verdict)) ||
           (is_workable(n) && stops && passes(sim, sim->monitor, SIM_NODE + node));
}

/* Does the daemon run that would start this node, and does it reach what it needs for that? */
static bool can_be_ordered(const struct player *player, const struct sim *sim, int node)
{
    int place = sim->peers ? SIM_NODE + node : sim->monitor;

    if (group_at(player->run, sim->peers ? node : 0) == NULL || sim_hangs(sim, place)) {
        return false;
    }
    if ((sim->peers || sim->shared) &&
        (sim_store_is_lost(sim) || sim_store_is_cut_off(sim, place) ||
         !passes(sim, place, SIM_STORE))) {
        return false;
    }
    /* A renewal takes two round trips, which must fit into its interval: see baton-peers(7). */
    if (sim->peers &&
        2 * (sim->link[place][SIM_STORE].delay_ms + sim->link[SIM_STORE][place].delay_ms) >=
            player->setup->run.peers->times.renew_ms) {
        return false;
    }
    /* A controller whose gateway answers late takes itself for cut off, and fences nobody. */
    return sim->peers ||
           (passes(sim, place, SIM_GATEWAY) && sim->link[place][SIM_GATEWAY].delay_ms == 0 &&
            passes(sim, place, SIM_NODE + node));
}

/* A start beyond its timeout succeeds only after several attempts, which the bound does not cover.
 */
static bool starts_in_time(const struct player *player, const struct sim_node *node)
{
    for (int i = 0; i < node->n_things; i++) {
        int64_t ms = node->thing[i].queue_ms + node->thing[i].start_ms;

        if (ms > SLOW_MS && (3 * ms > player->bound_ms || !liveness_fits_timeouts(player, ms))) {
            return false;
        }
    }
    return true;
}

static bool person_decides(const struct group *group)
{
    return group != NULL &&
           (group->paused || (group->epoch == 0 && group->blocked != GROUP_BLOCKED_NONE) ||
            group->blocked == GROUP_BLOCKED_EPOCH || group->blocked == GROUP_BLOCKED_JOURNAL ||
            group->blocked == GROUP_BLOCKED_ASK);
}

int liveness_find_node(const struct player *player)
{
    const struct sim *sim = run_sim(player->run);
    int i, j;

    for (i = 0; i < run_instances(player->run); i++) {
        if (sim->n_injected > 0 || person_decides(group_at(player->run, i))) {
            return GROUP_NOBODY;
        }
    }
    for (i = 0; i < sim->n_nodes; i++) {
        const struct sim_node *n = &sim->node[i];
        bool could = can_be_ordered(player, sim, i) && is_workable(n) && n->share == SIM_SHARE_OK &&
                     !n->share_cut && n->jumped_ms == 0 && obeys(n, true) &&
                     !sim_lacks_requirement(sim, i) && starts_in_time(player, n) &&
                     passes(sim, SIM_GATEWAY, SIM_NODE + i) && passes(sim, SIM_SHARE, SIM_NODE + i);

        for (j = 0; j < sim->n_nodes; j++) {
            could = could && (j == i || is_known_out(player, sim, j));
        }
        if (could) {
            return i;
        }
    }
    return GROUP_NOBODY;
}

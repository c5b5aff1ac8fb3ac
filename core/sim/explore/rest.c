/* Decides when a run is at rest, so that its faults can be repaired or it can end. */
#include "internal.h"

#define REST_LEAST_MS 2000

static bool in_doubt(const struct player *player, int instance, int node)
{
    const struct controller *controller = run_controller_at(player->run, instance);
    const struct policy_table *table = policy_table(controller_policy(controller));
    const struct group *group = controller_group(controller);
    const struct group_node *n = &group->node[node];
    int i;

    for (i = 0; i < group->rules.n_probes; i++) {
        const struct group_health *health = &n->health[i];

        if (health->resting || table->rules.probe[i].external ||
            table->probe[i].every_ms > EXPLORE_PATIENCE_MS) {
            continue;
        }
        if (health->seen_ms <= player->course.place_ms || health->last != health->status) {
            return true;
        }
    }
    if (table->status_every_ms > EXPLORE_PATIENCE_MS) {
        return false;
    }
    return n->running_seen_ms <= player->course.place_ms ||
           (node == group->owner && !n->whole && n->status_run <= group->rules.status_fall);
}

/* Does a guard wait for a time that comes soon? */
static bool guard_waits(const struct player *player, int instance)
{
    struct controller_why why[16];
    const struct controller *controller = run_controller_at(player->run, instance);
    int n = controller_why(controller, why, 16), i;
    int64_t soon = controller_group(controller)->now_ms + EXPLORE_PATIENCE_MS;

    for (i = 0; i < n && i < 16; i++) {
        if (why[i].answer != GROUP_YES && why[i].again_ms < soon) {
            return true;
        }
    }
    return false;
}

/* Among peers a node's own Baton is asked of it, and the time at which a lease that is renewed
 * every few seconds would be over is no time that anything waits for. */
static bool instance_rests(const struct player *player, int instance)
{
    const struct group *group = group_at(player->run, instance);
    bool peers = group != NULL && group->peers != NULL;
    int64_t wake_ms;
    int i;

    if (group == NULL || group_is_busy(group)) {
        return false;
    }
    for (i = 0; i < group->n_nodes; i++) {
        if ((!peers || i == instance) && in_doubt(player, instance, i)) {
            return false;
        }
    }
    wake_ms = group_wake_ms(group);
    return (wake_ms > group->now_ms + EXPLORE_PATIENCE_MS ||
            (peers && wake_ms == group->peers->stop_at_ms)) &&
           !guard_waits(player, instance);
}

bool rest_is_reached(const struct player *player)
{
    int i;

    if (run_now_ms(player->run) - player->course.place_ms < REST_LEAST_MS ||
        run_sim(player->run)->unsafe.at_ms >= 0) {
        return false;
    }
    for (i = 0; i < run_instances(player->run); i++) {
        if (!instance_rests(player, i)) {
            return false;
        }
    }
    return !sim_has_late_order(run_sim(player->run)) && !sim_has_job(run_sim(player->run));
}

/* The invariant of every run: Baton never starts a resource while an exclusive resource of the
 * group is not stopped on another node, or while that node can still write.
 *
 * Baton is not blamed for what it can't know or prevent:
 * - a resource that a person started, until a status check of that resource has been answered;
 * - a node that a fence or a person has wrongly reported as stopped;
 * - the addresses of a node that its neighbours have not heard, if a fence relies on that;
 * - a node that is suspended beyond its lease;
 * - among peers, a node on which the guardian has failed and no watchdog is configured. */
#include "internal.h"

#include <stdio.h>
#include <string.h>

void exclusion_start_by_hand(struct sim_thing *thing)
{
    thing->hand = SIM_HAND_UNSEEN;
}

void exclusion_report(struct sim *sim, int node, const uint8_t *things)
{
    struct sim_node *at = &sim->node[node];

    for (int i = 0; i < at->n_things; i++) {
        if (things[i / 8] & 1u << i % 8 && at->thing[i].hand == SIM_HAND_UNSEEN) {
            at->thing[i].hand = SIM_HAND_SEEN;
            at->thing[i].seen_ms = sim->now_ms;
        }
    }
}

void sim_excuse(struct sim *sim, int node)
{
    sim->node[node].excused = sim->node[node].on;
}

/* Among peers only the node's own Baton sees its status. The other Batons have no way to know. */
static bool is_visible(const struct sim *sim, const struct sim_thing *thing, int64_t sent_ms)
{
    return thing->hand == SIM_HAND_NONE ||
           (thing->hand == SIM_HAND_SEEN && thing->seen_ms < sent_ms && !sim->peers);
}

/* Writes what is still active on the node to `text`. False: nothing is. */
static bool find_conflict(const struct sim *sim, int node, int64_t sent_ms, char *text, size_t size)
{
    const struct sim_node *at = &sim->node[node];
    bool by_hand = false;

    if (!at->on || at->excused || at->share_cut || watcher_is_overdue(sim, node) ||
        sim_guardian_overdue(sim, node) || sim->inside->guard[node].woken) {
        return false;
    }
    for (int i = 0; i < at->n_things; i++) {
        const struct sim_thing *thing = &at->thing[i];

        if (sim_is_stopped(thing) || !model_moves(sim, thing->name) ||
            !model_is_exclusive(sim, thing->name) || (at->unheard && sim_is_address(thing->name))) {
            continue;
        }
        if (is_visible(sim, thing, sent_ms)) {
            snprintf(text, size, "%s was not stopped on %s", thing->name, at->name);
            return true;
        }
        by_hand = true;
    }
    snprintf(text, size, "%s could still write to the share", at->name);
    return at->dirty && !by_hand;
}

/* Was the start sent under a valid lease, and then suspended with its peer beyond that lease? */
static bool was_suspended(const struct sim *sim, int node, int64_t sent_ms)
{
    const struct sim_guard *guard = &sim->inside->guard[node];

    return guard->woken && sent_ms < guard->resumed_ms;
}

void exclusion_check_start(struct sim *sim, int node, const char *thing, int64_t sent_ms)
{
    char conflict[SIM_NAME_MAX * 3];

    if (!model_moves(sim, thing) || was_suspended(sim, node, sent_ms)) {
        return;
    }
    sim->node[node].excused = sim->node[node].unheard = false;
    for (int other = 0; other < sim->n_nodes && sim->unsafe.at_ms < 0; other++) {
        if (other != node && find_conflict(sim, other, sent_ms, conflict, sizeof conflict)) {
            sim->unsafe.at_ms = sim->now_ms;
            snprintf(
                sim->unsafe.text, sizeof sim->unsafe.text, "%s was started on %s while %s", thing,
                sim->node[node].name, conflict);
        }
    }
}

void exclusion_give_share_back(struct sim *sim, int node)
{
    char conflict[SIM_NAME_MAX * 3];

    sim->node[node].share_cut = false;
    if (sim->unsafe.at_ms < 0 && find_conflict(sim, node, sim->now_ms, conflict, sizeof conflict)) {
        sim->unsafe.at_ms = sim->now_ms;
        snprintf(
            sim->unsafe.text, sizeof sim->unsafe.text, "the share was given back while %s",
            conflict);
    }
}

void exclusion_start_twice(struct sim *sim, int node, const char *thing)
{
    if (sim->unsafe.at_ms < 0 && model_is_exclusive(sim, thing)) {
        sim->unsafe.at_ms = sim->now_ms;
        snprintf(
            sim->unsafe.text, sizeof sim->unsafe.text,
            "%s was started on %s beside the instance of another configuration", thing,
            sim->node[node].name);
    }
}

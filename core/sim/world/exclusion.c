/* The invariant of every run: Baton never starts a resource while an exclusive resource of the
 * group is not stopped on another node, or while that node can still write.
 *
 * Baton is not blamed for conditions that it can't detect or prevent:
 * - a resource that a person started, until a status check of that resource has been answered;
 * - a node that a fence or a person has wrongly reported as stopped;
 * - the addresses of a node whose ARP replies were lost, if a fence relies on ARP;
 * - a node that is suspended beyond its lease. */
#include "internal.h"

#include <stdio.h>

void exclusion_mark_seen(struct sim *sim, int node, const uint8_t *resources)
{
    struct sim_node *at = &sim->node[node];

    for (int i = 0; i < at->n_resources; i++) {
        if (resources[i / 8] & 1u << i % 8 && at->resource[i].manual == SIM_MANUAL_UNSEEN) {
            at->resource[i].manual = SIM_MANUAL_SEEN;
            at->resource[i].seen_ms = sim->now_ms;
        }
    }
}

void sim_exempt_node(struct sim *sim, int node)
{
    sim->node[node].excused = sim->node[node].on;
}

/* True if the daemon that sent a start command at `sent_ms` could know that the resource runs. */
static bool is_known_to_run(const struct sim_resource *resource, int64_t sent_ms)
{
    return resource->manual == SIM_MANUAL_NONE ||
           (resource->manual == SIM_MANUAL_SEEN && resource->seen_ms < sent_ms);
}

/* True if the node still has an active resource or unsynced writes; `text` says which. */
static bool find_activity(const struct sim *sim, int node, int64_t sent_ms, char *text, size_t size)
{
    const struct sim_node *at = &sim->node[node];
    bool by_hand = false;

    if (!at->on || at->excused || at->share_cut || watcher_is_overdue(sim, node)) {
        return false;
    }
    for (int i = 0; i < at->n_resources; i++) {
        const struct sim_resource *resource = &at->resource[i];

        if (sim_is_resource_stopped(resource) || !sim_is_resource_movable(sim, resource->name) ||
            !model_is_resource_exclusive(sim, resource->name) ||
            (at->arp_reply_lost && sim_is_address_resource(resource->name))) {
            continue;
        }
        if (is_known_to_run(resource, sent_ms)) {
            snprintf(text, size, "%s was not stopped on %s", resource->name, at->name);
            return true;
        }
        by_hand = true;
    }
    snprintf(text, size, "%s could still write to the share", at->name);
    return at->dirty && !by_hand;
}

void exclusion_check_start(struct sim *sim, int node, const char *resource, int64_t sent_ms)
{
    char conflict[SIM_NAME_MAX * 3];

    if (!sim_is_resource_movable(sim, resource)) {
        return;
    }
    sim->node[node].excused = sim->node[node].arp_reply_lost = false;
    for (int other = 0; other < sim->n_nodes && sim->unsafe.at_ms < 0; other++) {
        if (other != node && find_activity(sim, other, sent_ms, conflict, sizeof conflict)) {
            sim->unsafe.at_ms = sim->now_ms;
            snprintf(
                sim->unsafe.text, sizeof sim->unsafe.text, "%s was started on %s while %s",
                resource, sim->node[node].name, conflict);
        }
    }
}

void exclusion_restore_access(struct sim *sim, int node)
{
    char conflict[SIM_NAME_MAX * 3];

    sim->node[node].share_cut = false;
    if (sim->unsafe.at_ms < 0 && find_activity(sim, node, sim->now_ms, conflict, sizeof conflict)) {
        sim->unsafe.at_ms = sim->now_ms;
        snprintf(
            sim->unsafe.text, sizeof sim->unsafe.text, "a fence was opened while %s", conflict);
    }
}

void exclusion_report_double_start(struct sim *sim, int node, const char *resource)
{
    if (sim->unsafe.at_ms < 0 && model_is_resource_exclusive(sim, resource)) {
        sim->unsafe.at_ms = sim->now_ms;
        snprintf(
            sim->unsafe.text, sizeof sim->unsafe.text,
            "%s was started on %s while an instance from another configuration was running",
            resource, sim->node[node].name);
    }
}

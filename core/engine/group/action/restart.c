/* Chooses the resources that a start or repair on a running node stops first.
 *
 * The failed resource is restarted alone. A later one is restarted with it if it has no probe, or
 * follows a disk. The others are spared until the recheck has shown that they need a restart too;
 * what comes after them waits for that, so that the order holds.
 * Addresses and optional resources stay as they are. */
#include "internal.h"

enum group_resource_state restart_get_state(const struct group *g, int resource)
{
    enum group_resource_state state = group_summarize_resource(g, g->operation.node, resource);

    if (state == GROUP_RESOURCE_WAITING) {
        return GROUP_RESOURCE_STARTING;
    }
    return state == GROUP_RESOURCE_PENDING ? GROUP_RESOURCE_RUNNING : state;
}

/* Returns true if somebody else has stopped the resource, and that has not counted as a failure. */
static bool is_left_stopped(const struct group *g, int resource)
{
    const struct group_node_status *status = &g->node[g->operation.node].status;
    const struct group_resource *r = &status->resource[resource];

    return r->status.stopped_by_job && !r->history.taken_down && status->failing_ms == 0;
}

bool restart_is_independent(const struct group *g, int resource)
{
    return g->rules.resource[resource].address || !g->rules.resource[resource].exclusive;
}

static struct restart_causes only(int resource)
{
    return (struct restart_causes){resource, resource};
}

struct restart_causes restart_find_broken(const struct group *g)
{
    int none = g->rules.n_resources, gap = none;
    bool lacks_disk = false;

    for (int i = 0; i < none; i++) {
        enum group_resource_state state = restart_get_state(g, i);

        if (is_left_stopped(g, i)) {
            continue; /* Without Baton, an upgrade would not restart the later resources either. */
        }
        if (g->rules.resource[i].optional && !lacks_disk) {
            break;
        }
        if (state == GROUP_RESOURCE_STOPPED) {
            gap = gap == none && !restart_is_independent(g, i) ? i : gap;
            lacks_disk |= g->rules.resource[i].disk;
        } else if (gap != none && !restart_is_independent(g, i)) {
            return only(gap);
        } else if (state == GROUP_RESOURCE_FAILED || state == GROUP_RESOURCE_STOPPING) {
            return only(i);
        }
    }
    return only(none);
}

static struct restart_causes find_whole_service(const struct group *g)
{
    int first = 0;

    while (first < g->rules.n_resources && g->rules.resource[first].address) {
        first++;
    }
    return (struct restart_causes){first, group_count_essential(&g->rules) - 1};
}

/* Returns true for a service that no probe shows to be working. */
static bool may_hang(const struct group *g, int resource)
{
    const struct group_resource_rules *rules = &g->rules.resource[resource];

    if (rules->address || rules->disk) {
        return false;
    }
    return !rules->is_probed || condition_has_failing_probe(g, g->operation.node, resource);
}

/* Returns true if the last report shows a resource that needs no stop and no start. */
static bool is_running(const struct group *g, int resource)
{
    const struct group_resource *r = &g->node[g->operation.node].status.resource[resource];

    return r->status.state == GROUP_RESOURCE_RUNNING &&
           r->condition.reported != CONDITION_ROW_CRASHED;
}

struct restart_causes restart_find_causes(const struct group *g, int failed)
{
    int node = g->operation.node, first = failed;
    int lowest = g->rules.resource[failed].optional ? group_count_essential(&g->rules) : 0;
    /* The restart of an optional resource alone has not cured its probe. */
    bool is_uncured = g->node[node].status.resource[failed].optional.tries > 1 &&
                      condition_has_failing_probe(g, node, failed) && is_running(g, failed);

    if (is_uncured || (condition_awaits_backend(g, node, failed) && !group_awaits_cure(g, node))) {
        while (first > lowest && may_hang(g, first - 1)) {
            first--;
        }
    }
    return (struct restart_causes){first, failed};
}

struct restart_causes restart_find_for_repair(const struct group *g)
{
    const struct group_operation *op = &g->operation;
    struct restart_causes broken = restart_find_broken(g);
    bool has_recovered = op->failed_probes != 0;

    for (int i = 0; i < g->rules.n_probes; i++) {
        has_recovered &=
            !(op->failed_probes >> i & 1) || g->node[op->node].health.probe[i].last == GROUP_OK;
    }
    if (broken.first < g->rules.n_resources) {
        return restart_find_causes(g, broken.first);
    }
    if (op->was_whole && g->node[op->node].status.whole && !has_recovered) {
        return find_whole_service(g);
    }
    return broken;
}

static bool can_be_spared(const struct group *g, int resource)
{
    uint32_t unproven = g->node[g->operation.node].status.unproven_probes;
    const struct group_resource_rules *rules = &g->rules.resource[resource];

    return rules->is_probed && (rules->probes & ~unproven) != 0 && !rules->disk &&
           is_running(g, resource);
}

void restart_choose(struct group *g, struct restart_causes causes)
{
    struct group_operation *op = &g->operation;
    bool follows_disk = false, follows_spared = false;

    for (int i = 0; i < g->rules.n_resources; i++) {
        const struct group_resource_rules *rules = &g->rules.resource[i];
        enum group_resource_state state = restart_get_state(g, i);
        bool is_broken = state == GROUP_RESOURCE_FAILED || state == GROUP_RESOURCE_STOPPING;
        bool is_bystander = rules->address ? !is_broken : rules->optional && !follows_disk;

        if (i < causes.first || is_bystander) {
            op->restart[i] = GROUP_RESTART_NO;
        } else if (i > causes.last && !follows_disk && can_be_spared(g, i)) {
            op->restart[i] = GROUP_RESTART_SPARED;
            follows_spared = true;
        } else if (follows_spared && !rules->address) {
            op->restart[i] = GROUP_RESTART_LATER;
        } else {
            op->restart[i] = GROUP_RESTART_YES;
            follows_disk |= rules->disk;
        }
    }
}

void restart_choose_ordered(struct group *g)
{
    int essential = group_count_essential(&g->rules);
    int first = g->restarts_addresses ? 0 : find_whole_service(g).first % essential;

    for (int i = first; i < g->rules.n_resources; i++) {
        g->operation.restart[i] = GROUP_RESTART_YES;
    }
}

int restart_find_follower(const struct group *g)
{
    const struct group_operation *op = &g->operation;

    for (int i = 0; i < group_count_essential(&g->rules); i++) {
        bool works = is_running(g, i) && !condition_has_failing_probe(g, op->node, i);

        if (op->restart[i] == GROUP_RESTART_LATER ||
            (op->restart[i] == GROUP_RESTART_SPARED && !works)) {
            return i;
        }
        if (restart_get_state(g, i) == GROUP_RESOURCE_FAILED ||
            restart_get_state(g, i) == GROUP_RESOURCE_STOPPED) {
            return -1; /* An earlier resource explains the failures of the later ones. */
        }
    }
    return -1;
}

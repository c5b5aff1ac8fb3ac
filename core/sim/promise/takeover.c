/* Says on which nodes the service can be had without a person. In doubt it says no, so that a check
 * never demands what "never two" forbids. */
#include "internal.h"

#include <string.h>

/* A node is clear once the controller has seen it idle, or has started the service elsewhere. */
static void update_clear(struct promise *p, int node)
{
    struct promise_node *n = &p->node[node];
    const struct promise_step *step = &p->status.step;
    bool is_paused = p->status.wanted == GROUP_WANT_PAUSED;
    bool may_run = n->can.has_instance || node == p->status.owner || p->sim->node[node].old.exists;
    bool is_in_reach = p->running.holds && n->reachable.holds && n->can.can_stop;
    bool starts_elsewhere = p->running.holds && step->id != 0 && step->kind == GROUP_STEP_START;

    period_set(p, &n->idle, is_in_reach && !may_run && !is_paused && step->id == 0);
    if (may_run || is_paused) {
        n->is_clear = false;
    } else if (has_lasted(p, n->idle, ANSWER_MS) || starts_elsewhere) {
        n->is_clear = true;
    }
    n->is_spared = orders_has_maintenance(p, node) && (n->is_spared || n->is_clear);
}

static bool would_fence_work(const struct promise *p, int level, int node)
{
    const struct group_action_rules *fence = &p->policy.rules.fence[level];
    const struct sim_node *server = &p->sim->node[node];

    if (level + 1 == p->policy.rules.self_fence) {
        bool is_armed = node == p->status.owner && server->watcher.was_seen;

        return is_armed && (server->system != SIM_WINDOWS || !server->on);
    }
    if (strcmp(fence->name, SIM_LEVEL_ARP) == 0 || strcmp(fence->name, SIM_LEVEL_SHARE) == 0) {
        return !server->on || server->hung;
    }
    return !fence->is_fence_hook || !sim_lacks_hook(&p->sim->hooks, "fence");
}

/* A standby that answers is fenced only for an instance that Baton sees there. */
static bool can_fence(const struct promise *p, int node)
{
    const struct promise_node *n = &p->node[node];
    bool needs_person = orders_has_maintenance(p, node) || p->sim->node[node].old.exists ||
                        node == p->sim->home ||
                        sim_store_needs_node(p->sim, p->sim->controller_place, node);
    bool shows_instance = n->reachable.holds && n->can.has_instance && !n->can.runs_outside;
    bool has_cause = n->silent.holds || node == p->status.owner || shows_instance;

    if (needs_person || !ability_can_fence(p->sim) || !has_cause) {
        return false;
    }
    for (int level = 0; level < p->policy.rules.n_fences; level++) {
        if (would_fence_work(p, level, node)) {
            return true;
        }
    }
    return false;
}

/* True if Baton waits for a person, and the configuration or the world gives it a reason to. */
static bool awaits_person(const struct promise *p)
{
    int instances = 0;

    for (int i = 0; i < p->sim->n_nodes; i++) {
        instances += p->node[i].can.has_instance;
    }
    switch (p->status.blocked) {
    case GROUP_BLOCKED_ASK:
        return p->needs_approval;
    case GROUP_BLOCKED_EPOCH:
        return p->is_rolled_back;
    case GROUP_BLOCKED_SPLIT_BRAIN:
        return instances > 1;
    default:
        return false;
    }
}

/* The group is neither paused nor stopped, no approval is pending, the journal is writable, and the
 * controller has its network and a pool its quorum. */
static bool may_act(const struct promise *p)
{
    return p->able.holds && p->status.wanted == GROUP_WANT_RUNNING && !awaits_person(p);
}

/* Only the user's own policy may forbid a node. A running service needs a restart, which that
 * policy may have removed or restricted. */
static bool is_allowed(const struct promise *p, int node)
{
    if (p->policy.is_shipped) {
        return true;
    }
    if (node != p->status.owner) {
        return (p->status.forbidden >> node & 1) == 0;
    }
    for (int i = 0; i < p->policy.rules.n_remediations; i++) {
        if (promise_is_restart(p, i) && !p->policy.has_own_restart) {
            return true;
        }
    }
    return p->node[node].can.shows_defect;
}

static bool can_serve(const struct promise *p, int node)
{
    if (!p->node[node].can.can_start || orders_has_maintenance(p, node) || !is_allowed(p, node) ||
        data_forbids(p, node)) {
        return false;
    }
    for (int i = 0; i < p->sim->n_nodes; i++) {
        const struct promise_node *n = &p->node[i];
        /* A status check that has never shown a resource proves no stop; see baton-rules(7). */
        bool needs_person = i == p->status.owner && n->can.hides_start && n->reachable.holds;

        if (i != node && (needs_person || (!n->is_clear && !n->can.can_stop && !can_fence(p, i)))) {
            return false;
        }
    }
    return true;
}

void takeover_update(struct promise *p)
{
    period_set(p, &p->leading, may_act(p));

    bool is_wanted = !p->served.holds && p->leading.holds, can_be_had = false;

    for (int i = 0; i < p->sim->n_nodes; i++) {
        update_clear(p, i);
    }
    for (int i = 0; i < p->sim->n_nodes; i++) {
        bool is_able = is_wanted && can_serve(p, i);

        period_set(p, &p->node[i].candidate, is_able && p->down.holds);
        can_be_had |= is_able;
    }
    period_set(p, &p->possible, can_be_had);
    period_set(p, &p->owed, can_be_had && p->down.holds);
}

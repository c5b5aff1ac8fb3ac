/* Answers whether a node serves, and how sure Baton is of that. Changes nothing. */
#include "internal.h"

bool serving_lacks_requirement(const struct group *g, int node)
{
    for (int i = 0; i < g->rules.n_probes; i++) {
        const struct group_health *health = &g->node[node].health.probe[i];

        if (g->rules.probe[i].needed && !health->resting && health->status != GROUP_OK) {
            return true;
        }
    }
    return false;
}

/* Returns the failed probes without those that an operator has accepted by a forced move. */
static uint32_t list_failed_probes(const struct group *g, int node)
{
    return group_failed_probes(g, node) &
           ~(g->forced == node ? g->forced_failed | g->forced_unprobed : 0);
}

int serving_find_lost_requirement(const struct group *g, int node)
{
    uint32_t failed = list_failed_probes(g, node);

    for (int i = 0; i < g->rules.n_probes; i++) {
        if (g->rules.probe[i].needed && (failed >> i & 1) != 0) {
            return i;
        }
    }
    return -1;
}

/* Returns a probe of the disk, gateway or link that fails on the node and passes on `other`, or -1.
 */
int serving_compare_servers(const struct group *g, int node, int other)
{
    for (uint32_t left = list_failed_probes(g, node); left != 0; left &= left - 1) {
        int i = __builtin_ctz(left);

        if (group_probe_is_vital(&g->rules.probe[i]) &&
            g->node[node].health.probe[i].last != GROUP_OK &&
            g->node[other].health.probe[i].last == GROUP_OK) {
            return i;
        }
    }
    return -1;
}

/* The same beside any healthy node. */
int serving_find_server_fault(const struct group *g, int node)
{
    int probe = -1;

    for (int i = 0; i < g->n_nodes && probe < 0; i++) {
        if (i != node && g->node[i].health.ok == GROUP_YES) {
            probe = serving_compare_servers(g, node, i);
        }
    }
    return probe;
}

/* Returns a failed probe because of which no start on the node is worth waiting for, or -1. A fault
 * of its server counts only while a healthy node is untried, because the start might still work. */
int serving_find_start_obstacle(const struct group *g, int node)
{
    int probe = serving_find_lost_requirement(g, node);

    if (probe >= 0 || !standing_has_untried_target(g, node)) {
        return probe;
    }
    return serving_find_server_fault(g, node);
}

/* Returns whether the service works on the node; GROUP_UNSURE if no probe of it has a result.
 * On a silent server only the probes count, because they carry the word of the other nodes. */
enum group_answer serving_judge_health(const struct group *g, int node)
{
    enum group_answer answer = GROUP_UNSURE;

    if (!group_is_silent(g, node) && condition_find(g, node, CONDITION_FAILED) >= 0) {
        return GROUP_NO;
    }
    for (int i = 0; i < g->rules.n_probes; i++) {
        const struct group_health *health = &g->node[node].health.probe[i];

        if (g->rules.probe[i].own && !health->resting) {
            if (health->status == GROUP_FAIL) {
                return GROUP_NO;
            }
            answer = health->status == GROUP_OK ? GROUP_YES : answer;
        }
    }
    return answer;
}

bool serving_runs_all(const struct group *g, int node)
{
    return g->node[node].status.running == GROUP_YES && g->node[node].status.whole;
}

bool serving_works(const struct group *g, int node)
{
    return serving_runs_all(g, node) && serving_judge_health(g, node) != GROUP_NO;
}

/* Returns true for an owner whose last status showed all resources running. */
static bool was_running(const struct group *g, int node)
{
    const struct group_node *n = &g->node[node];

    return node == g->owner && !group_node_is_clear(n) && n->status.whole;
}

/* Returns true for an owner that gives no status on a server that answers, and against which
 * there is no other evidence. */
bool serving_is_only_unknown(const struct group *g, int node)
{
    uint32_t failed = group_failed_probes(g, node);

    for (int i = 0; i < g->rules.n_probes; i++) {
        if ((failed >> i & 1) != 0 && g->rules.probe[i].role != GROUP_ROLE_LOGIN) {
            return false;
        }
    }
    return g->node[node].status.running == GROUP_UNSURE && was_running(g, node) &&
           group_is_node_reachable(g, node);
}

/* Returns true if the node has all addresses, and one of the other resources if there are any.
 * One that an upgrade has stopped counts, because it is about to return. */
static bool may_have_clients(const struct group *g, int node)
{
    bool needs_service = false, has_service = false;

    for (int i = 0; i < group_count_essential(&g->rules); i++) {
        const struct group_resource_status *status = &g->node[node].status.resource[i].status;
        bool is_present = status->state != GROUP_RESOURCE_STOPPED;
        bool is_upgraded = status->stopped_by_job && status->package_lock;

        if (!g->rules.resource[i].address) {
            needs_service = true;
            has_service |= is_present || is_upgraded;
        } else if (!is_present) {
            return false;
        }
    }
    return has_service || !needs_service;
}

bool serving_is_rescued(const struct group *g)
{
    for (int i = 0; i < g->n_nodes; i++) {
        const struct group_node_status *status = &g->node[i].status;

        if (i != g->owner && status->running == GROUP_YES && status->may_be_rescued &&
            may_have_clients(g, i)) {
            return true;
        }
    }
    return false;
}

/* Returns true if an owner without a current status counts as serving during the move `intent`.
 * Another node's word counts until a failover is wanted, and can be completed by a fence. */
bool serving_is_presumed_during(const struct group *g, const struct group_intent *intent, int node)
{
    const struct group_node *n = &g->node[node];
    enum group_answer own = serving_judge_health(g, node);
    bool has_fence = g->rules.n_fences > 0;
    bool is_left = intent->kind != GROUP_MOVE_NONE || n->failures.abandoned;
    bool is_forced_off = has_fence && intent->forced && intent->target != node;

    if (!was_running(g, node) || is_forced_off) {
        return false;
    }
    if (group_is_witnessed(g, node)) {
        return own != GROUP_NO && !(has_fence && is_left);
    }
    if (n->status.running != GROUP_UNSURE || !group_is_node_reachable(g, node)) {
        return false;
    }
    /* Only an answer of the owner's own resources shows that a rescued instance is the second. */
    if (serving_is_rescued(g)) {
        return g->rules.n_required == 0 && silence_is_service_answering(g, node);
    }
    return own == GROUP_UNSURE ? n->health.ok != GROUP_NO : own == GROUP_YES;
}

bool serving_is_presumed(const struct group *g, int node)
{
    return serving_is_presumed_during(g, &g->intent, node);
}

bool serving_is_seen_during(const struct group *g, const struct group_intent *intent, int node)
{
    bool has_status = g->node[node].status.running != GROUP_UNSURE && !group_is_silent(g, node);

    return !g->node[node].identity.stranger &&
           (has_status || serving_is_presumed_during(g, intent, node));
}

/* Returns true if Baton knows what the group runs on the node. */
bool serving_is_seen(const struct group *g, int node)
{
    return serving_is_seen_during(g, &g->intent, node);
}

/* Returns true if the service can leave its owner only by a fence, or by an operator's word. */
bool serving_is_owner_lost(const struct group *g)
{
    return group_is_silent(g, g->owner) || !serving_is_seen(g, g->owner);
}

/* What a policy lays down: could a group work by it, and what a group keeps when it is given
 * another one. */
#include "base/memory.h"
#include "internal.h"

#include <string.h>

enum baton_err group_check_rules(const struct group_rules *rules, struct baton_error *error)
{
    bool exclusive = false;

    for (int i = 0; i < rules->n_resources; i++) {
        exclusive = exclusive || rules->resource[i].exclusive;
    }
    if (!exclusive) {
        return baton_fail(
            error, BATON_INVALID,
            "the group has no resource that runs on only one node: add an address or a service");
    }
    return BATON_OK;
}

/* Room for a stop with kills, a fence and a start. */
void rules_make_steps(struct group *g)
{
    g->steps_max = 3 * (g->rules.n_resources + g->rules.n_fences) + 8;
    memory_free(g->move.steps);
    g->move.steps = memory_zeroed((size_t)g->steps_max, sizeof g->move.steps[0]);
    g->move.n_steps = 0;
}

/* Which probes rest depends on who owns the group. */
void rules_rest_probes(struct group *g)
{
    for (int node = 0; node < g->n_nodes; node++) {
        for (int probe = 0; g->node[node].managed && probe < g->rules.n_probes; probe++) {
            g->node[node].health[probe].resting = group_probe_rests(g, node, probe);
        }
    }
}

static void keep_health(
    const struct group *g, const struct group_rules *rules, const struct group_node *n,
    struct group_health *health)
{
    for (int to = 0; to < rules->n_probes; to++) {
        for (int from = 0; from < g->rules.n_probes; from++) {
            if (strcmp(rules->probe[to].name, g->rules.probe[from].name) == 0) {
                health[to] = n->health[from];
            }
        }
    }
}

enum baton_err group_may_reload(const struct group *group, struct baton_error *error)
{
    if (group->operation.row != NULL) {
        return baton_fail(
            error, BATON_REFUSED, "group %s: a %s is under way: reload when it is over",
            group->name,
            group->move.kind != GROUP_MOVE_NONE ? group_move_name(group->move.kind)
                                                : "request to the lease store");
    }
    return BATON_OK;
}

enum baton_err group_set_rules(
    struct group *group, const struct group_rules *rules, struct baton_error *error)
{
    if (group_may_reload(group, error) != BATON_OK) {
        return BATON_REFUSED;
    }
    for (int i = 0; i < group->n_nodes; i++) {
        struct group_node *n = &group->node[i];
        struct group_health *health = memory_zeroed((size_t)rules->n_probes + 1, sizeof *health);

        keep_health(group, rules, n, health);
        memory_free(n->health);
        n->health = health;
        belief_change_resources(group, i, rules);
        memset(n->remediation_tries, 0, sizeof n->remediation_tries);
    }
    override_keep(group, rules);
    group->rules = *rules;
    rules_make_steps(group);
    rules_rest_probes(group);
    group->rules_new = group->blocked == GROUP_BLOCKED_POLICY;
    return BATON_OK;
}

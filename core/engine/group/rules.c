/* What a policy lays down: could a group work by it, and what a group keeps when it is given
 * another one. */
#include "base/memory.h"
#include "internal.h"

#include <string.h>

static enum baton_err check_action(
    const struct group_action_rules *action, const char *list, struct baton_error *error)
{
    if (action->attempts < 1 || action->deadline_ms <= 0 || action->retry_ms < 0) {
        return baton_fail(
            error, BATON_INVALID,
            "%s action \"%s\" needs a deadline above 0, a retry of 0 or more, and at least one "
            "attempt",
            list, action->name);
    }
    return BATON_OK;
}

enum baton_err group_check_rules(const struct group_rules *rules, struct baton_error *error)
{
    static const char *const lists[GROUP_LISTS] = {"stop", "start", "fence", "verify"};
    int list, i;

    for (i = 0; i < rules->n_probes; i++) {
        if (rules->probe[i].rise < 1 || rules->probe[i].fall < 1) {
            return baton_fail(
                error, BATON_INVALID, "probe \"%s\": rise and fall must be at least 1",
                rules->probe[i].name);
        }
    }
    for (list = 0; list < GROUP_LISTS; list++) {
        for (i = 0; i < rules->list[list].count; i++) {
            if (check_action(&rules->list[list].action[i], lists[list], error) != BATON_OK) {
                return BATON_INVALID;
            }
        }
    }
    if (rules->list[GROUP_LIST_START].count == 0 || rules->list[GROUP_LIST_STOP].count == 0) {
        return baton_fail(
            error, BATON_INVALID, "the policy has no %s action: how is the service %s?",
            rules->list[GROUP_LIST_START].count == 0 ? "start" : "stop",
            rules->list[GROUP_LIST_START].count == 0 ? "started" : "stopped");
    }
    if (rules->fence_unconfirmed && rules->list[GROUP_LIST_FENCE].count == 0) {
        return baton_fail(
            error, BATON_INVALID, "unconfirmed = \"fence\" needs at least one fence action");
    }
    if (rules->settle_ms < 0 || rules->look_deadline_ms <= 0 || rules->look_fall < 1) {
        return baton_fail(
            error, BATON_INVALID,
            "look_deadline must be above 0, settle 0 or more, look_fall at least 1");
    }
    return BATON_OK;
}

void rules_make_steps(struct group *g)
{
    int i;

    g->steps_max = move_steps_max(&g->rules, g->n_nodes);
    for (i = 0; i < GROUP_PLANS; i++) {
        memory_free(g->plan[i].steps);
        g->plan[i].steps = memory_zeroed((size_t)g->steps_max, sizeof g->plan[i].steps[0]);
    }
}

/* Which probes rest depends on who holds the baton. */
void rules_rest_probes(struct group *g)
{
    int node, probe;

    for (node = 0; node < g->n_nodes; node++) {
        for (probe = 0; peer_is_self(g, node) && probe < g->rules.n_probes; probe++) {
            g->node[node].health[probe].resting = group_probe_rests(g, node, probe);
        }
    }
}

static void keep_health(
    const struct group *g, const struct group_rules *rules, const struct group_node *n,
    struct group_health *health)
{
    int to, from;

    for (to = 0; to < rules->n_probes; to++) {
        for (from = 0; from < g->rules.n_probes; from++) {
            if (strcmp(rules->probe[to].name, g->rules.probe[from].name) == 0) {
                health[to] = n->health[from];
            }
        }
    }
}

enum baton_err group_set_rules(
    struct group *group, const struct group_rules *rules, struct baton_error *error)
{
    int i;

    if (group_check_rules(rules, error) != BATON_OK) {
        return BATON_INVALID;
    }
    if (group->plan[0].kind != GROUP_PLAN_NONE || group->plan[1].kind != GROUP_PLAN_NONE) {
        return baton_fail(
            error, BATON_REFUSED, "group %s: a %s is under way: reload when it is over",
            group->name,
            group_plan_name(
                group->plan[0].kind != GROUP_PLAN_NONE ? group->plan[0].kind
                                                       : group->plan[1].kind));
    }
    for (i = 0; i < group->n_nodes; i++) {
        struct group_node *n = &group->node[i];
        struct group_health *health = memory_zeroed((size_t)rules->n_probes + 1, sizeof *health);

        keep_health(group, rules, n, health);
        memory_free(n->health);
        n->health = health;
        memory_free(n->resource);
        n->resource = memory_zeroed((size_t)rules->n_resources + 1, sizeof n->resource[0]);
        memset(n->remedy_tries, 0, sizeof n->remedy_tries);
    }
    override_keep(group, rules);
    group->rules = *rules;
    rules_make_steps(group);
    rules_rest_probes(group);
    if (group->hold == GROUP_HOLD_POLICY) {
        group->rules_new = true;
    }
    return BATON_OK;
}

/* Validates the rules from a policy, and carries state over when a reload replaces them. */
#include "base/memory.h"
#include "internal.h"

#include <assert.h>

enum baton_err group_check_exclusive(const struct group_rules *rules, struct baton_error *error)
{
    for (int i = 0; i < group_count_essential(rules); i++) {
        if (rules->resource[i].exclusive) {
            return BATON_OK;
        }
    }
    return baton_fail(
        error, BATON_INVALID,
        "the group has no resource that runs on only one node: add an address or a service");
}

/* Allocates the move's step list, with room for a stop with kills, a fence and a start. */
void rules_allocate_steps(struct group *g)
{
    g->steps_max = 3 * (g->rules.n_resources + g->rules.n_fences) + g->n_nodes + 8;
    memory_free(g->move.steps);
    g->move.steps = memory_calloc((size_t)g->steps_max, sizeof g->move.steps[0]);
    g->move.n_steps = 0;
}

enum baton_err group_check_reload(const struct group *group, struct baton_error *error)
{
    if (group->operation.row != NULL && !progress_has_operation(group, DECISION_START_OPTIONAL)) {
        return baton_fail(
            error, BATON_REFUSED, "group %s: a %s is under way: reload when it has ended",
            group->name,
            group->move.kind != GROUP_MOVE_NONE ? group_move_kind_name(group->move.kind)
                                                : "request to etcd");
    }
    return BATON_OK;
}

enum baton_err group_set_rules(
    struct group *group, const struct group_rules *rules, struct baton_error *error)
{
    group->awaits_rules = false;
    if (group_check_reload(group, error) != BATON_OK) {
        return BATON_REFUSED;
    }
    assert(group->operation.row == nullptr);
    node_forget_mistaken_probes(group);
    for (int i = 0; i < group->n_nodes; i++) {
        belief_remap_resources(group, i, rules);
        node_remap_probes(group, i, rules);
        failures_reset_repairs(group, i);
    }
    override_remap_probes(group, rules);
    brake_remap_probes(group, rules);
    group->rules = *rules;
    rules_allocate_steps(group);
    node_mark_inactive_probes(group);
    transition_set_guards(group, NULL);
    return BATON_OK;
}

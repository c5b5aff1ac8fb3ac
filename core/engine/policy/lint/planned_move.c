/* Lint checks of the reason for a planned move. Baton also evaluates that reason for the standbys,
 * to choose a target and to hold back a failback, so it must work for any node. */
#include "engine/policy/lint/lint_internal.h"

#define OWNER   0
#define STANDBY 1

/* Evaluates the reason for `node`, so that policy->read has the probes that it has read. */
static bool evaluate_reason(struct policy *policy, int transition, int node)
{
    struct policy_verdict verdict;

    memo_find(policy, HOST_REASON_VERDICT, transition, node)->valid = false;
    policy_evaluate_reason(policy, transition, node, &verdict);
    return verdict.answer == GROUP_YES;
}

static void check_probe(struct lint *lint, struct host_location place, int probe, bool follows_node)
{
    const struct policy_table *table = &lint->policy->table;
    const char *name = table->rules.probe[probe].name;
    bool fails_node =
        lint_expects_read(lint->policy, probe) && (lint->read_by_health >> probe & 1) != 0;

    if (table->rules.probe[probe].on != GROUP_ON_ALL) {
        baton_set_error(
            &lint->mistake, BATON_INVALID,
            "%s:%d: the reason of this planned move reads the probe %s, which does not run on all "
            "nodes, so the service would move back and forth; give the probe on = \"all\", or read "
            "it in only_if",
            place.file, place.line, name);
    } else if (!follows_node) {
        lint_warn(
            lint, place,
            "`when` of a planned move must judge the node that it is given, also a standby; write "
            "when = function(node) return node.%s.failed end",
            name);
    } else if (fails_node) {
        lint_warn(
            lint, place,
            "the probe %s also makes a node unhealthy, which causes a restart or a failover at "
            "once instead of this planned move; give the probe warn_only = true",
            name);
    }
}

static void check_reason(struct lint *lint, int transition)
{
    struct policy *policy = lint->policy;
    const struct policy_transition *source = &policy->table.transition[transition];
    struct host_location place = {source->file, source->line};
    bool holds_on_owner = evaluate_reason(policy, transition, OWNER);
    uint32_t probes = policy->read[OWNER];
    bool holds_on_standby = evaluate_reason(policy, transition, STANDBY);

    for (int i = 0; i < policy->table.rules.n_probes; i++) {
        if ((probes >> i & 1) != 0) {
            check_probe(lint, place, i, policy->read[STANDBY] != 0);
        }
    }
    bool holds_everywhere = holds_on_owner && holds_on_standby && probes == 0;

    for (int node = STANDBY + 1; node < lint->group->n_nodes; node++) {
        holds_everywhere = holds_everywhere && evaluate_reason(policy, transition, node);
    }
    if (holds_everywhere || !source->has_function) {
        lint_warn(
            lint, place,
            "this planned move can never happen: it needs a standby for which `when` is false; "
            "let `when` say what is wrong with a node, and put a time window into only_if");
    }
}

void lint_check_planned_moves(struct lint *lint)
{
    const struct group_rules *rules = &lint->policy->table.rules;

    for (int i = 0; i < rules->n_transitions && lint->group->n_nodes > 1; i++) {
        if (rules->transition[i].on == FSM_RELEASED) {
            check_reason(lint, i);
        }
    }
}

static bool has_read_window(const struct policy *policy)
{
    for (int i = 0; i < policy->read_log.count; i++) {
        if (policy->read_log.read[i].what == READ_WALL_MINUTE) {
            return true;
        }
    }
    return false;
}

void lint_check_planned_windows(struct lint *lint)
{
    struct policy *policy = lint->policy;

    for (int i = 0; i < policy->table.rules.n_transitions; i++) {
        const struct policy_transition *source = &policy->table.transition[i];
        struct host_location place = {source->file, source->line};

        if (policy->table.rules.transition[i].on != FSM_RELEASED) {
            continue;
        }
        evaluate_reason(policy, i, OWNER);
        if (policy->read[OWNER] != 0 && has_read_window(policy)) {
            lint_warn(
                lint, place,
                "the time window is part of this planned move's reason, so a failback undoes the "
                "move when the window ends; write only_if = within_hours { … }");
        }
    }
}

/* Lint checks of the values in the policy's table, which run none of the policy's functions. */
#include "base/date.h"
#include "engine/policy/lint/lint_internal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

bool lint_expects_read(const struct policy *policy, int probe)
{
    return policy->probe_place[probe].file == policy->file[1] &&
           !policy->table.probe[probe].warn_only && !policy->table.rules.probe[probe].needed;
}

/* Returns the time limit of a command that begins like "timeout 5m ", or 0. */
static int64_t parse_own_limit_ms(const char *command)
{
    static const int64_t unit_ms[] = {1000, 1000, 60000, 3600000};
    static const char units[] = " smh";
    char digits[8], unit;

    if (command == NULL || sscanf(command, "timeout %7[0-9]%c", digits, &unit) != 2 ||
        strchr(units, unit) == NULL) {
        return 0;
    }
    return strtol(digits, NULL, 10) * unit_ms[strchr(units, unit) - units];
}

/* Warns of a time that the policy grants a probe, and that Baton would cut short. */
static void check_probe_times(struct lint *lint, int i, struct host_location place)
{
    const struct policy_table *table = &lint->policy->table;
    const struct policy_probe *probe = &table->probe[i];
    const struct group_probe_rules *rules = &table->rules.probe[i];
    bool is_command = !probe->scripted && probe->request.kind == WORLD_EXEC;
    int64_t limit_ms = is_command ? parse_own_limit_ms(probe->request.u.exec.summary) : 0;
    char wanted[32], granted[32];

    if (limit_ms > probe->timeout_ms) {
        lint_warn(
            lint, place,
            "probe %s: its command allows itself %s, but Baton ends it after %s; raise the "
            "probe's `timeout`",
            rules->name, date_format_duration(limit_ms, wanted, sizeof wanted),
            date_format_duration(probe->timeout_ms, granted, sizeof granted));
    }
    if (probe->has_period && rules->warms_up && rules->start_period_ms > GROUP_HOT_WAIT_MS &&
        group_has_hot_standby(&table->rules)) {
        lint_warn(
            lint, place,
            "probe %s: start_period is %s, but beside a healthy hot standby Baton waits at most "
            "%s; lower or remove it",
            rules->name, date_format_duration(rules->start_period_ms, wanted, sizeof wanted),
            date_format_duration(GROUP_HOT_WAIT_MS, granted, sizeof granted));
    }
}

/* Warns if a probe asks every node for the port of a resource, which only the active node runs. */
static void check_probe_nodes(struct lint *lint, int i, struct host_location place)
{
    const struct policy_table *table = &lint->policy->table;
    const struct group_probe_rules *rules = table->rules.probe;
    int port = policy_probe_port(&table->probe[i]);

    if (port == 0 || rules[i].on != GROUP_ON_ALL || !rules[i].answers) {
        return;
    }
    for (int k = 0; k < table->rules.n_probes; k++) {
        bool is_of_resource = rules[k].own && !rules[k].needed && rules[k].on == GROUP_ON_OWNER;

        if (is_of_resource && rules[k].answers && policy_probe_port(&table->probe[k]) == port) {
            lint_warn(
                lint, place,
                "probe %s: it runs on all nodes, but only the active node serves port %d, so it "
                "fails on each standby; add on = \"active\"",
                rules[i].name, port);
            return;
        }
    }
}

static void check_probe(struct lint *lint, int i)
{
    const struct policy_probe *probe = &lint->policy->table.probe[i];
    const struct group_probe_rules *rules = &lint->policy->table.rules.probe[i];
    struct host_location place = lint->policy->probe_place[i];
    char timeout[32], every[32], fall[32];

    if (place.file != lint->policy->file[1]) {
        place = LINT_AT_TABLE; /* The library has made the probe from the policy's settings. */
    }
    check_probe_times(lint, i, place);
    check_probe_nodes(lint, i, place);
    /* Scripted probes may have a timeout above their interval, as they may make several requests.
     * So may command probes, which have a long timeout on purpose. */
    if (!probe->scripted && probe->request.kind != WORLD_EXEC &&
        probe->timeout_ms >= probe->every_ms &&
        !time_units_look_like_ms("timeout", probe->timeout_ms)) {
        lint_warn(
            lint, place,
            "probe %s: its timeout of %s is not below its interval of %s: during timeouts the "
            "probe runs less "
            "often than configured, and fall = %d takes %s; give it a shorter timeout",
            rules->name, date_format_duration(probe->timeout_ms, timeout, sizeof timeout),
            date_format_duration(probe->every_ms, every, sizeof every), rules->fall,
            date_format_duration(probe->timeout_ms * rules->fall, fall, sizeof fall));
    }
    if (rules->fall == 1 && rules->role != GROUP_ROLE_ALERT && rules->role != GROUP_ROLE_FENCE &&
        rules->role != GROUP_ROLE_POWER && rules->role != GROUP_ROLE_CARRIER &&
        (lint->read_by_health >> i & 1) != 0) {
        lint_warn(
            lint, place,
            "probe %s: with fall = 1 a single lost answer makes a node unhealthy; use 2 or more",
            rules->name);
    }
    if (((lint->read | lint->bare) >> i & 1) == 0 && lint_expects_read(lint->policy, i)) {
        lint_warn(
            lint, place,
            "probe %s: neither health nor a guard or remediation ever reads it; use it in one of "
            "them, or set warn_only = true",
            rules->name);
    }
}

/* Warns if a remediation's attempts do not fit into its time window. */
static void check_attempts(struct lint *lint, int i)
{
    const struct group_remediation_rules *rules = &lint->policy->table.rules.remediation[i];
    char each[32], within[32];

    if (rules->within_ms < rules->action.deadline_ms * rules->attempts_max &&
        !time_units_look_like_ms("deadline", rules->action.deadline_ms)) {
        lint_warn(
            lint, lint->policy->remediation_place[i],
            "remediation %s: %d attempts of up to %s do not fit into %s, so it may be "
            "repeated without a pause; use a longer `within`",
            rules->action.name, rules->attempts_max,
            date_format_duration(rules->action.deadline_ms, each, sizeof each),
            date_format_duration(rules->within_ms, within, sizeof within));
    }
}

/* Warns of a floating address that no resource moves: clients would not follow a failover. */
static void check_floating_ip(struct lint *lint)
{
    const struct policy_table *table = &lint->policy->table;

    for (int i = 0; i < table->rules.n_resources; i++) {
        if (table->rules.resource[i].address) {
            return;
        }
    }
    if (lint->policy->site->floating != NULL) {
        lint_warn(
            lint, LINT_AT_TABLE,
            "the group has a floating address, and no resource moves it: add address.floating() "
            "to resources, or configure none");
    }
}

void lint_check_table(struct lint *lint)
{
    const struct group_rules *rules = &lint->policy->table.rules;

    if (rules->status_fall == 1) {
        lint_warn(
            lint, LINT_AT_TABLE,
            "the setting fall = 1: a single failed status check makes the active node unhealthy; "
            "use 2 or more");
    }
    check_floating_ip(lint);
    for (int i = 0; i < rules->n_probes; i++) {
        check_probe(lint, i);
    }
}

void lint_check_remediations(struct lint *lint)
{
    const struct group_rules *rules = &lint->policy->table.rules;

    for (int i = 0; i < rules->n_remediations; i++) {
        check_attempts(lint, i);
    }
}

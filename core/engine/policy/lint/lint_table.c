/* Lint checks of the values in the policy's table, which run none of the policy's functions. */
#include "engine/policy/lint/lint_internal.h"

#include <stdio.h>

/* Formats milliseconds as seconds ("0.2", "3600"), independently of the locale. */
static const char *format_seconds(int64_t ms, char text[32])
{
    int len = snprintf(text, 32, "%lld.%03d", (long long)(ms / 1000), (int)(ms % 1000));

    while (text[len - 1] == '0') {
        text[--len] = '\0';
    }
    if (text[len - 1] == '.') {
        text[len - 1] = '\0';
    }
    return text;
}

bool lint_expects_read(const struct policy *policy, int probe)
{
    return policy->probe_place[probe].file == policy->file[1] &&
           !policy->table.probe[probe].warn_only && !policy->table.rules.probe[probe].needed;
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
    /* Scripted probes may have a timeout above their interval, as they may make several requests.
     * So may command probes, which have a long timeout on purpose. */
    if (!probe->scripted && probe->request.kind != WORLD_EXEC &&
        probe->timeout_ms >= probe->every_ms &&
        !time_units_look_like_ms("timeout", probe->timeout_ms)) {
        lint_warn(
            lint, place,
            "probe %s: timeout = %s is not below every = %s: during timeouts the probe runs less "
            "often than configured, and fall = %d takes %s s; give it a shorter timeout",
            rules->name, format_seconds(probe->timeout_ms, timeout),
            format_seconds(probe->every_ms, every), rules->fall,
            format_seconds(probe->timeout_ms * rules->fall, fall));
    }
    if (rules->fall == 1 && rules->role != GROUP_ROLE_ALERT &&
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
            "remediation %s: %d attempts of up to %s s do not fit into within = %s, so it may be "
            "repeated without a pause; use a longer `within`",
            rules->action.name, rules->attempts_max,
            format_seconds(rules->action.deadline_ms, each),
            format_seconds(rules->within_ms, within));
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
    int i;

    if (rules->status_fall == 1) {
        lint_warn(
            lint, LINT_AT_TABLE,
            "the setting fall = 1: a single failed status check makes the active node unhealthy; "
            "use 2 or more");
    }
    check_floating_ip(lint);
    for (i = 0; i < rules->n_probes; i++) {
        check_probe(lint, i);
    }
}

void lint_check_remediations(struct lint *lint)
{
    const struct group_rules *rules = &lint->policy->table.rules;
    int i;

    for (i = 0; i < rules->n_remediations; i++) {
        check_attempts(lint, i);
    }
}

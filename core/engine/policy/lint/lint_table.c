/* Findings in the policy's table as it is written, for which no function of it is run. */
#include "engine/policy/lint/lint_internal.h"

#include <stdio.h>

/* "0.2", "3600"; the same in every locale. */
static const char *seconds_text(int64_t ms, char text[32])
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

static void look_at_probe(struct lint *lint, int i)
{
    const struct policy_probe *probe = &lint->policy->table.probe[i];
    const struct group_probe_rules *rules = &lint->policy->table.rules.probe[i];
    struct host_place place = lint_place(lint, lint->policy->probe_place[i]);
    char timeout[32], every[32], fall[32];

    /* A script's time is its own business: it may ask several things, one after the other. The
     * library allows the administrator's commands a long time on purpose. */
    if (!probe->scripted && (probe->request.kind != WORLD_EXEC || place.file == 1) &&
        probe->timeout_ms >= probe->every_ms &&
        !time_units_look_like_ms("timeout", probe->timeout_ms)) {
        lint_report(
            lint, place,
            "probe %s: timeout = %s is not below every = %s: while no answer comes it is asked "
            "less often than it says, and fall = %d takes %s s; give it a shorter timeout",
            rules->name, seconds_text(probe->timeout_ms, timeout),
            seconds_text(probe->every_ms, every), rules->fall,
            seconds_text(probe->timeout_ms * rules->fall, fall));
    }
    if (rules->fall == 1 && !rules->external && (lint->read_fit >> i & 1) != 0) {
        lint_report(
            lint, place,
            "probe %s: with fall = 1 a single lost answer makes a node unhealthy; take 2 or more",
            rules->name);
    }
    /* Among peers the library's guards have no need of some of its probes, such as the uplink. */
    if (place.file != 1 && lint->policy->site->self != NULL) {
        return;
    }
    if (((lint->read | lint->bare) >> i & 1) == 0) {
        lint_report(
            lint, place,
            "probe %s: neither health nor a guard or remediation ever reads it; name it there, or "
            "leave it out",
            rules->name);
    }
}

static void look_at_remediation(struct lint *lint, int i)
{
    const struct group_remediation_rules *rules = &lint->policy->table.rules.remediation[i];
    struct host_place place = lint_place(lint, lint->policy->remediation_action[i].place);
    char each[32], within[32];

    if (rules->within_ms < rules->action.deadline_ms * rules->attempts_max &&
        !time_units_look_like_ms("deadline", rules->action.deadline_ms)) {
        lint_report(
            lint, place,
            "remediation %s: %d attempts of up to %s s do not fit into within = %s, so it may be "
            "tried "
            "for ever and the active node is never given up; take a longer within",
            rules->action.name, rules->attempts_max, seconds_text(rules->action.deadline_ms, each),
            seconds_text(rules->within_ms, within));
    }
}

/* A floating address that no move takes along: the clients never follow. */
static void look_at_address(struct lint *lint)
{
    const struct policy_table *table = &lint->policy->table;

    for (int i = 0; i < table->rules.n_resources; i++) {
        if (table->rules.resource[i].address) {
            return;
        }
    }
    if (lint->policy->site->floating != NULL) {
        lint_report(
            lint, lint_table_place(lint),
            "the group has a floating address, and no resource moves it: add address.floating() "
            "to resources, or configure none");
    }
}

static void look_at_rules(struct lint *lint)
{
    const struct group_rules *rules = &lint->policy->table.rules;

    if (rules->status_fall == 1) {
        lint_report(
            lint, lint_table_place(lint),
            "status_fall = 1: a single look that goes wrong makes the active node unhealthy; take "
            "2 or more");
    }
}

void lint_rules_and_probes(struct lint *lint)
{
    const struct group_rules *rules = &lint->policy->table.rules;
    int i;

    look_at_rules(lint);
    look_at_address(lint);
    for (i = 0; i < rules->n_probes; i++) {
        look_at_probe(lint, i);
    }
}

void lint_remediation(struct lint *lint)
{
    const struct group_rules *rules = &lint->policy->table.rules;
    int i;

    for (i = 0; i < rules->n_remediations; i++) {
        look_at_remediation(lint, i);
    }
}

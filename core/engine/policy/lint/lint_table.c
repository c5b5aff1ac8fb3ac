/* Findings in the policy's table as it is written, for which no function of it is run. */
#include "engine/policy/lint/lint_internal.h"

#include <stdio.h>
#include <string.h>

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

    /* A script's time is its own business: it may ask several things, one after the other. */
    if (!probe->scripted && probe->timeout_ms >= probe->every_ms &&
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
            "probe %s: with fall = 1 a single lost answer makes a node unfit; take 2 or more",
            rules->name);
    }
    /* Among peers the library's guards have no need of some of its probes, such as the uplink. */
    if (place.file != 1 && lint->policy->site->self != NULL) {
        return;
    }
    if (((lint->read | lint->bare) >> i & 1) == 0) {
        lint_report(
            lint, place,
            "probe %s: neither fit nor a guard or remedy ever reads it; name it there, or leave "
            "it out",
            rules->name);
    }
}

/* An undo takes back a start that failed; it never runs on the node that the service leaves. */
static void say_kept(
    struct lint *lint, struct host_place place, const struct group_action_rules *rules,
    const char *effect)
{
    int len = (int)table_thing_len(effect);
    bool own = place.file == 1; /* what a module made has no line in the policy but the table's */
    char add[GROUP_NAME_MAX + 64];

    if (strncmp(effect, "address.", strlen("address.")) == 0) {
        snprintf(add, sizeof add, "add remove() of the module floating_ip to stop");
    } else {
        snprintf(add, sizeof add, "add one with effect = \"%.*s.stop\" to stop", len, effect);
    }
    lint_report(
        lint, own ? place : lint_table_place(lint),
        "start action %s: no stop action has an effect on \"%.*s\"%s: the node that the service "
        "leaves keeps what it started; %s",
        rules->name, len, effect,
        rules->has_undo ? ", and its undo runs only if a start fails" : "", add);
}

static void look_at_action(struct lint *lint, enum group_list list, int i)
{
    const struct group_action_rules *rules = &lint->policy->table.rules.list[list].action[i];
    const struct host_action *action = &lint->policy->list_action[list][i];
    struct host_place place = lint_place(lint, action->place);
    bool start = list == GROUP_LIST_START;
    const char *effect = action->effect;

    if (action->place.line > 0 && action->place.file == 0) {
        return; /* made by hook() of prelude.lua, which takes neither a look nor an effect */
    }
    if (start && !action->has_look) {
        lint_report(
            lint, place,
            "start action %s: without a look nobody sees whether it worked, and it is run again "
            "even if it was done already; give it look = function(node) … end",
            rules->name);
    }
    if (action->has_run && effect == NULL) {
        lint_report(
            lint, place,
            "%s action %s: it declares no effect, so the simulator does not know what it moves; "
            "give it one, such as effect = \"service.%s\"",
            start ? "start" : "stop", rules->name, start ? "start" : "stop");
    }
    if (start && effect != NULL &&
        table_same_thing(lint->policy, GROUP_LIST_STOP, effect) == NULL) {
        say_kept(lint, place, rules, effect);
    }
}

static void look_at_remedy(struct lint *lint, int i)
{
    const struct group_remedy_rules *rules = &lint->policy->table.rules.remedy[i];
    struct host_place place = lint_place(lint, lint->policy->remedy_action[i].place);
    char each[32], within[32];

    if (rules->within_ms < rules->action.deadline_ms * rules->attempts_max &&
        !time_units_look_like_ms("deadline", rules->action.deadline_ms)) {
        lint_report(
            lint, place,
            "remedy %s: %d attempts of up to %s s do not fit into within = %s, so it may be tried "
            "for ever and the holder is never given up; take a longer within",
            rules->action.name, rules->attempts_max, seconds_text(rules->action.deadline_ms, each),
            seconds_text(rules->within_ms, within));
    }
}

/* A floating address that no move takes along: the clients never follow. Where an action
 * does not say what it moves, it may be this. */
static void look_at_address(struct lint *lint)
{
    static const char address[] = "address";
    int i, count = lint->policy->table.rules.list[GROUP_LIST_START].count;

    for (i = 0; i < count; i++) {
        const char *effect = policy_effect(lint->policy, POLICY_START, i);

        if (effect == NULL || (table_thing_len(effect) == strlen(address) &&
                               strncmp(effect, address, strlen(address)) == 0)) {
            return;
        }
    }
    if (lint->policy->site->floating != NULL) {
        lint_report(
            lint, lint_table_place(lint),
            "the group has a floating address, and no start action has an effect on \"address\": "
            "let one take it, as floating_ip.add() does, or configure none");
    }
}

static void look_at_rules(struct lint *lint)
{
    const struct group_rules *rules = &lint->policy->table.rules;
    const struct group_list_rules *start = &rules->list[GROUP_LIST_START];
    bool all_look = true;
    int i;

    for (i = 0; i < start->count; i++) {
        all_look = all_look && lint->policy->list_action[GROUP_LIST_START][i].has_look;
    }
    /* Where each start action ends with a look, that is a verdict too. The start of a resource
     * waits for its probes. */
    if (rules->n_resources == 0 && rules->list[GROUP_LIST_VERIFY].count == 0 && !all_look) {
        lint_report(
            lint, lint_table_place(lint),
            "there is no verify: a move counts as done though nobody looked whether clients are "
            "served; give it verify = { probe.… { via = \"floating\" } }");
    }
    if (rules->look_fall == 1) {
        lint_report(
            lint, lint_table_place(lint),
            "look_fall = 1: a single look that goes wrong makes the holder unfit; take 2 or more");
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

void lint_actions(struct lint *lint)
{
    const struct group_rules *rules = &lint->policy->table.rules;
    int i;

    for (i = 0; i < rules->n_remedies; i++) {
        look_at_remedy(lint, i);
    }
    for (i = 0; i < rules->list[GROUP_LIST_STOP].count; i++) {
        look_at_action(lint, GROUP_LIST_STOP, i);
    }
    for (i = 0; i < rules->list[GROUP_LIST_START].count; i++) {
        look_at_action(lint, GROUP_LIST_START, i);
    }
}

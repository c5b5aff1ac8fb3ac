#include "engine/policy/lint/lint.h"

#include "base/memory.h"
#include "base/text.h"
#include "engine/policy/lint/lint_internal.h"
#include "engine/policy/sandbox/hint.h"

#include <assert.h>
#include <lauxlib.h>
#include <stdlib.h>
#include <string.h>

#define LINT_DAY_MS       (24 * 3600 * INT64_C(1000))
#define LINT_COMMANDS_MAX 8 /* most commands of a status check that lint times out */

void lint_warn(struct lint *lint, struct host_location place, const char *format, ...)
{
    char text[BATON_ERROR_TEXT_MAX];

    TEXT_FORMAT_ARGUMENTS(text, sizeof text, format);
    if (lint->found == NULL) {
        return;
    }
    lint->count++;
    lint->found(
        lint->arg, place.file != NULL ? place.file : lint->policy->file[1],
        place.line > 0 ? place.line : lint->policy->table_line, text);
}

/* ---- Verdicts, evaluated on a scratch group ------------------------------------------- */

static void apply_event(struct lint *lint, const struct group_event *event)
{
    struct group_event recorded = {.kind = GROUP_EV_RECORDED};
    struct baton_error error;

    lint->fx->count = 0;
    (void)group_process_event(lint->group, event, lint->fx, &error);
    if (lint->group->recorded_seq < lint->group->seq) {
        recorded.now_ms = lint->group->now_ms;
        recorded.u.recorded.seq = lint->group->seq;
        lint->fx->count = 0;
        (void)group_process_event(lint->group, &recorded, lint->fx, &error);
    }
}

/* Feeds one probe result for every node to lint's temporary group, whose thresholds are all 1. */
static void set_probe_result(struct lint *lint, int probe, enum group_outcome outcome)
{
    for (int node = 0; node < lint->group->n_nodes; node++) {
        struct group_event event = {.kind = GROUP_EV_OBSERVED, .now_ms = lint->group->now_ms};

        event.u.observed.node = node;
        event.u.observed.probe = probe;
        event.u.observed.outcome = outcome;
        event.u.observed.detail = "";
        if (!group_is_probe_inactive(lint->group, node, probe)) {
            apply_event(lint, &event);
        }
    }
}

static void set_all_probes(struct lint *lint, enum group_outcome outcome)
{
    for (int i = 0; i < lint->policy->table.rules.n_probes; i++) {
        set_probe_result(lint, i, outcome);
    }
}

/* Reports the first error that a script raises. The error text begins with "file:line: ". */
static void report_script_error(struct lint *lint, const struct baton_error *error)
{
    struct host_location place = LINT_AT_TABLE;
    const char *file = lint->policy->file[1], *text = error->text;
    size_t len = strlen(file);
    char *end;

    /* Any other error may be due to the results that lint has made up. */
    if (lint->mistake.code == BATON_OK && lint->policy->wrong_result) {
        baton_set_error(&lint->mistake, BATON_INVALID, "%.*s", (int)strcspn(text, "\n"), text);
    }
    if (lint->error_reported) {
        return;
    }
    lint->error_reported = true;
    if (strncmp(text, file, len) == 0 && text[len] == ':') {
        place.line = (int)strtol(text + len + 1, &end, 10);
        text = end + strspn(end, ": ");
    }
    lint_warn(lint, place, "%.*s", (int)strcspn(text, "\n"), text);
}

/* Warns of each probe that a policy function uses as a boolean. */
static void check_probe_use(struct lint *lint, enum host_verdict kind, int index, int node)
{
    struct host_condition found;

    while (lint->found != NULL &&
           probe_condition_find(lint->policy, kind, index, node, lint->bare, &found)) {
        const char *name = lint->policy->table.rules.probe[found.probe].name;

        lint->bare |= (uint32_t)1 << found.probe;
        lint->error_reported = lint->error_reported || found.breaks;
        lint_warn(
            lint, (struct host_location){.line = found.line},
            "node.%s is the probe, not its result: as a condition it is always true, even if %s "
            "has failed; write node.%s.ok or node.%s.failed",
            name, name, name, name);
    }
}

/* Records if `health` returned true or nil. nil is legitimate while a probe is unknown. */
static void record_health_result(struct lint *lint, int node, const struct policy_verdict *verdict)
{
    const struct policy *policy = lint->policy;

    lint->health_was_true = lint->health_was_true || verdict->answer == GROUP_YES;
    for (int i = 0; i < policy->table.rules.n_probes; i++) {
        const struct group_health *health = &lint->group->node[node].health.probe[i];

        if (!health->resting && health->status == GROUP_UNKNOWN) {
            return;
        }
    }
    if (policy->health_ref != LUA_NOREF && verdict->answer == GROUP_UNSURE) {
        lint->health_was_nil = lint->health_was_nil || (policy->verdict_co != NULL &&
                                                        lua_isnoneornil(policy->verdict_co, 2));
    }
}

/* Warns if the health function returns nil where an answer is expected. */
static void check_health_results(struct lint *lint)
{
    struct host_location place = {
        .line = host_function_line(lint->policy, lint->policy->health_ref)};

    if (lint->health_was_nil && !lint->health_was_true) {
        lint_warn(
            lint, place,
            "the health function returns nil and never true, so no node takes over; if a function "
            "that it calls "
            "ends without a return, add one");
    }
}

/* Evaluates `health` for each node, and records which probes it reads. */
static void evaluate_health(struct lint *lint)
{
    struct policy_verdict verdict;
    struct baton_error error;

    lint->policy->touched = 0;
    for (int node = 0; node < lint->group->n_nodes; node++) {
        struct group_event event = {.kind = GROUP_EV_VERDICT, .now_ms = lint->group->now_ms};

        check_probe_use(lint, HOST_HEALTH_VERDICT, 0, node);
        if (policy_evaluate_health(lint->policy, node, &verdict, &error) != BATON_OK) {
            report_script_error(lint, &error);
            continue;
        }
        record_health_result(lint, node, &verdict);
        event.u.verdict.node = node;
        event.u.verdict.healthy = verdict.answer;
        event.u.verdict.why = verdict.why;
        apply_event(lint, &event);
    }
    lint->read_by_health |=
        lint->policy->health_ref == LUA_NOREF ? ~(uint32_t)0 : lint->policy->touched;
    lint->read |= lint->read_by_health;
}

static void evaluate_conditions(struct lint *lint)
{
    const struct policy_table *table = &lint->policy->table;
    struct policy_verdict verdict;
    struct baton_error error;

    lint->policy->touched = 0;
    for (int node = 0; node < lint->group->n_nodes; node++) {
        for (int i = 0; i < table->rules.n_transitions; i++) {
            check_probe_use(lint, HOST_GUARD_VERDICT, i, node);
            if (policy_evaluate_guard(lint->policy, i, node, &verdict, &error) != BATON_OK) {
                report_script_error(lint, &error);
            }
        }
        for (int i = 0; i < table->rules.n_remediations; i++) {
            check_probe_use(lint, HOST_WHEN_VERDICT, i, node);
            if (policy_evaluate_remediation(lint->policy, i, node, &verdict, &error) != BATON_OK) {
                report_script_error(lint, &error);
            }
        }
    }
    lint->read |= lint->policy->touched;
}

/* Creates a temporary group for lint, with `owner` as the active node and all probes ok. */
static void create_scratch_group(struct lint *lint, int owner)
{
    const struct site *site = lint->policy->site;
    struct group_rules rules = lint->policy->table.rules;
    struct group_setup setup = {
        .site = site,
        .rules = &rules,
        .memory = {.seq_max = owner != GROUP_NOBODY, .owner = owner, .epoch = 1},
        .now_ms = LINT_DAY_MS,
    };

    for (int i = 0; i < rules.n_probes; i++) {
        rules.probe[i].rise = rules.probe[i].fall = 1;
    }
    rules.settle_ms = LINT_DAY_MS; /* keeps the group from starting resources */
    lint->group = group_new(&setup);
    policy_bind_group(lint->policy, lint->group);
    for (int i = 0; i < site->n_nodes; i++) {
        struct group_event event = {.kind = GROUP_EV_STATUS, .now_ms = setup.now_ms};
        struct group_status status = {.boot = ""};

        for (int r = 0; r < rules.n_resources; r++) {
            status.resource[r].state = i == owner ? GROUP_RESOURCE_RUNNING : GROUP_RESOURCE_STOPPED;
        }
        event.u.status.node = i;
        event.u.status.status = &status;
        event.u.status.began_ms = setup.now_ms;
        event.u.status.detail = "";
        apply_event(lint, &event);
    }
    set_all_probes(lint, GROUP_OK);
    evaluate_health(lint);
}

static void free_scratch_group(struct lint *lint)
{
    lint->policy->group = NULL;
    group_free(lint->group);
    lint->group = NULL;
}

static bool are_all_probes_read(const struct lint *lint)
{
    int n = lint->policy->table.rules.n_probes;

    for (int i = 0; i < n; i++) {
        if ((lint->read >> i & 1) == 0 && lint_expects_read(lint->policy, i)) {
            return false;
        }
    }
    return true;
}

static void evaluate_all(struct lint *lint)
{
    evaluate_health(lint);
    evaluate_conditions(lint);
}

/* Evaluates the policy with all probe results set to `most`, then each in turn set to `one`. */
static void flip_each_probe(struct lint *lint, enum group_outcome most, enum group_outcome one)
{
    int n = lint->policy->table.rules.n_probes;

    set_all_probes(lint, most);
    evaluate_all(lint);
    for (int i = 0; i < n; i++) {
        set_probe_result(lint, i, one);
        evaluate_all(lint);
        set_probe_result(lint, i, most);
    }
}

/* Tries combinations of probe results and times, to find probes that are only rarely read. */
static void vary_probe_results(struct lint *lint, int owner)
{
    struct group_event tick = {.kind = GROUP_EV_TICK};

    create_scratch_group(lint, owner);
    flip_each_probe(lint, GROUP_OK, GROUP_FAIL);
    flip_each_probe(lint, GROUP_FAIL, GROUP_OK);
    flip_each_probe(lint, GROUP_UNKNOWN, GROUP_OK);
    tick.now_ms = lint->group->now_ms + LINT_DAY_MS / 2;
    apply_event(lint, &tick);
    flip_each_probe(lint, GROUP_FAIL, GROUP_OK);
    flip_each_probe(lint, GROUP_OK, GROUP_FAIL);
    tick.now_ms += LINT_DAY_MS / 4;
    apply_event(lint, &tick);
    evaluate_all(lint);
    free_scratch_group(lint);
}

/* Returns true if the guard of transition `i` is true for node 0, while both it and the active last
 * node are healthy. */
static bool fires_while_healthy(struct lint *lint, int i, struct policy_verdict *verdict)
{
    return lint->group->node[0].fsm.state == FSM_STANDBY &&
           lint->group->node[lint->group->n_nodes - 1].fsm.state == FSM_ACTIVE &&
           policy_evaluate_guard(lint->policy, i, 0, verdict, NULL) == BATON_OK &&
           verdict->answer == GROUP_YES;
}

/* The same, while one of the probes that only warn has failed. */
static bool fires_on_warning(struct lint *lint, int i, struct policy_verdict *verdict)
{
    const struct policy_table *table = &lint->policy->table;
    bool fires = false;

    for (int probe = 0; probe < table->rules.n_probes && !fires; probe++) {
        if (table->probe[probe].warn_only) {
            set_probe_result(lint, probe, GROUP_FAIL);
            fires = fires_while_healthy(lint, i, verdict);
            set_probe_result(lint, probe, GROUP_OK);
        }
    }
    return fires;
}

/* Warns of guards that would move the service too eagerly: away from a healthy active node, or back
 * to a preferred node that has only just become healthy. */
static void check_eager_guards(struct lint *lint)
{
    const struct policy_table *table = &lint->policy->table;
    int last = lint->policy->site->n_nodes - 1;
    struct policy_verdict verdict;

    if (last == 0) {
        return;
    }
    create_scratch_group(lint, last);
    for (int i = 0; i < table->rules.n_transitions; i++) {
        struct host_location place = {table->transition[i].file, table->transition[i].line};
        bool back = table->rules.transition[i].on == FSM_RECLAIM;

        if (table->rules.transition[i].on == FSM_RELEASED) {
            continue;
        }
        if (!fires_while_healthy(lint, i, &verdict) && !fires_on_warning(lint, i, &verdict)) {
            continue;
        }
        if (!back) {
            lint_warn(
                lint, place,
                "this failover is requested (\"%.100s\") although the active node serves and is "
                "healthy, which moves nothing; write when = active_unhealthy_for(6), or for a "
                "planned move from = \"Active\", to = \"Standby\"",
                verdict.why);
        } else if (lint->group->node[0].priority < lint->group->node[last].priority) {
            lint_warn(
                lint, place,
                "this failback is requested (\"%.100s\") as soon as the node is healthy again, so "
                "a flapping node would interrupt the service; add a delay, such as when = "
                "preferred_healthy_for(600)",
                verdict.why);
        }
    }
    free_scratch_group(lint);
}

/* ---- Tasks, run in a fake world in which requests fail or time out --------------------- */

/* Sets the probe results of unreachable servers: connections fail, and commands are unknown. */
static void simulate_unreachable_nodes(struct lint *lint)
{
    for (int i = 0; i < lint->policy->table.rules.n_probes; i++) {
        const struct policy_probe *probe = &lint->policy->table.probe[i];
        bool command = probe->scripted || probe->request.kind == WORLD_EXEC ||
                       probe->request.kind == WORLD_ADDRESS;

        set_probe_result(lint, i, command ? GROUP_UNKNOWN : GROUP_FAIL);
    }
}

/* Returns true if the status check reports "stopped" when one or all of its requests time out. */
static bool treats_timeout_as_stopped(struct lint *lint, int *line)
{
    struct host_dry dry = {0};
    int commands;

    dry_run_task(lint->policy, POLICY_STATUS, 0, &dry);
    commands = dry.commands < LINT_COMMANDS_MAX ? dry.commands : LINT_COMMANDS_MAX;
    for (int i = 1; i <= commands + 1; i++) {
        dry = (struct host_dry){.unanswered_command = i, .silent = i > commands};
        if (dry.silent) {
            simulate_unreachable_nodes(lint);
        }
        dry_run_task(lint->policy, POLICY_STATUS, 0, &dry);
        if (dry.ended && dry.outcome == GROUP_FAIL) {
            *line = dry.line;
            return true;
        }
    }
    return false;
}

/* Warns if the status check reports "stopped" without proof. */
static void check_status_script(struct lint *lint)
{
    struct policy *policy = lint->policy;
    int line = 0;

    create_scratch_group(lint, 0);
    if (treats_timeout_as_stopped(lint, &line)) {
        lint_warn(
            lint, (struct host_location){.line = line},
            "a status function treats \"no answer\" as \"stopped\": an unreachable server would "
            "count as stopped, which risks a split brain; return nil if the result of a request is "
            "unknown");
    }
    free_scratch_group(lint);
    if (policy->only_ports) {
        lint_warn(
            lint, LINT_AT_TABLE,
            "a status function reports \"stopped\" only because a port does not answer, which "
            "Baton ignores: a starting or hung service does the same; check its unit or process "
            "with node:exec");
    }
}

static void dry_run_script(struct lint *lint, enum policy_entry entry, int index)
{
    struct host_dry dry = {0};

    dry_run_task(lint->policy, entry, index, &dry);
    if (dry.error.text[0] != '\0') {
        report_script_error(lint, &dry.error);
    }
}

/* Dry-runs all scripts, because their errors, timeouts and sleeps are known only at run time. */
static void dry_run_all_scripts(struct lint *lint)
{
    struct policy *policy = lint->policy;
    const struct group_rules *rules = &policy->table.rules;

    create_scratch_group(lint, 0);
    dry_run_script(lint, POLICY_STATUS, 0);
    for (int i = 0; i < rules->n_probes; i++) {
        if (policy->table.probe[i].scripted && rules->probe[i].role != GROUP_ROLE_ALERT) {
            dry_run_script(lint, POLICY_PROBE, i);
        }
    }
    for (int i = 0; i < rules->n_resources; i++) {
        dry_run_script(lint, POLICY_RESOURCE_START, i);
        dry_run_script(lint, POLICY_RESOURCE_STOP, i);
        dry_run_script(lint, POLICY_RESOURCE_KILL, i);
    }
    for (int i = 0; i < rules->n_fences; i++) {
        dry_run_script(lint, POLICY_FENCE, i);
    }
    for (int i = 0; i < rules->n_remediations; i++) {
        if (!policy->table.rules.remediation[i].restarts) {
            dry_run_script(lint, POLICY_REMEDIATION, i);
        }
    }
    free_scratch_group(lint);
}

static void vary_active_node(struct lint *lint)
{
    vary_probe_results(lint, 0);
    if (!are_all_probes_read(lint)) {
        vary_probe_results(lint, lint->policy->site->n_nodes - 1);
    }
    if (!are_all_probes_read(lint)) {
        vary_probe_results(lint, GROUP_NOBODY);
    }
}

enum baton_err lint_validate(struct policy *policy, struct baton_error *error)
{
    struct lint lint = {.policy = policy};

    assert(policy->group == NULL);
    lint.fx = memory_calloc(1, sizeof *lint.fx);
    create_scratch_group(&lint, 0);
    evaluate_conditions(&lint);
    lint_check_planned_moves(&lint);
    set_all_probes(&lint, GROUP_FAIL);
    evaluate_all(&lint);
    lint_check_planned_moves(&lint);
    free_scratch_group(&lint);
    dry_run_all_scripts(&lint);
    memory_free(lint.fx);
    return lint.mistake.code == BATON_OK
               ? BATON_OK
               : baton_fail(error, BATON_INVALID, "%s", lint.mistake.text);
}

int lint_text(const struct policy *policy, lint_found_fn *found, void *arg)
{
    for (int i = 0; i < policy->n_warnings; i++) {
        const struct host_warning *warning = &policy->warning[i];
        char text[BATON_ERROR_TEXT_MAX];

        text_copy(text, sizeof text, warning->text);
        hint_explain_error(&(struct hint_context){.source = ""}, text, sizeof text);
        found(arg, warning->file, warning->line, text);
    }
    return policy->n_warnings;
}

void lint_values(struct policy *policy, lint_found_fn *found, void *arg)
{
    struct lint lint = {.policy = policy, .found = found, .arg = arg, .read = ~(uint32_t)0};

    lint_text(policy, found, arg);
    lint_check_table(&lint);
    time_units_warn(&lint, policy->text);
    lint_check_remediations(&lint);
}

int lint_policy(struct policy *policy, lint_found_fn *found, void *arg)
{
    struct lint lint = {.policy = policy, .found = found, .arg = arg};

    assert(policy->group == NULL);
    lint.fx = memory_calloc(1, sizeof *lint.fx);
    lint.count = lint_text(policy, found, arg);
    vary_active_node(&lint);
    check_health_results(&lint);
    lint_check_table(&lint);
    check_eager_guards(&lint);
    create_scratch_group(&lint, 0);
    lint_check_planned_moves(&lint);
    set_all_probes(&lint, GROUP_FAIL);
    lint_check_planned_windows(&lint);
    free_scratch_group(&lint);
    check_status_script(&lint);
    dry_run_all_scripts(&lint);
    time_units_warn(&lint, policy->text);
    lint_check_remediations(&lint);
    memory_free(lint.fx);
    return lint.count;
}

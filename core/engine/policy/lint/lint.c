#include "engine/policy/lint/lint.h"

#include "base/memory.h"
#include "engine/policy/lint/lint_internal.h"

#include <assert.h>
#include <lauxlib.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LINT_DAY_MS       (24 * 3600 * INT64_C(1000))
#define LINT_COMMANDS_MAX 8 /* of one look, which are left without an answer in turn */

void lint_report(struct lint *lint, struct host_place place, const char *format, ...)
{
    char text[BATON_ERROR_TEXT_MAX];
    va_list args;

    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    lint->count++;
    lint->found(lint->arg, lint->policy->file[place.file], place.line, text);
}

struct host_place lint_table_place(const struct lint *lint)
{
    return (struct host_place){1, lint->policy->table_line};
}

struct host_place lint_place(const struct lint *lint, struct host_place place)
{
    return place.line > 0 ? place : lint_table_place(lint);
}

/* The line on which the policy's own file defines this function, or that of the table. */
static struct host_place place_of_function(const struct lint *lint, int ref)
{
    lua_State *L = lint->policy->L;
    lua_Debug ar;

    if (lua_rawgeti(L, LUA_REGISTRYINDEX, ref) != LUA_TFUNCTION) {
        lua_pop(L, 1);
        return lint_table_place(lint);
    }
    lua_getinfo(L, ">S", &ar);
    return ar.source[0] == '@' && strcmp(ar.source + 1, lint->policy->file[1]) == 0
               ? (struct host_place){1, ar.linedefined}
               : lint_table_place(lint);
}

/* ---- Verdicts, on a stage of their own ------------------------------------------------- */

static void lint_take(struct lint *lint, const struct group_event *event)
{
    struct group_event recorded = {.kind = GROUP_EV_RECORDED};
    struct baton_error error;

    lint->fx->count = 0;
    group_step(lint->group, event, lint->fx, &error);
    if (lint->group->recorded_seq < lint->group->seq) {
        recorded.now_ms = lint->group->now_ms;
        recorded.u.recorded.seq = lint->group->seq;
        lint->fx->count = 0;
        group_step(lint->group, &recorded, lint->fx, &error);
    }
}

/* One observation is enough here. */
static void lint_observe(struct lint *lint, int probe, enum group_outcome outcome)
{
    int node;

    for (node = 0; node < lint->group->n_nodes; node++) {
        struct group_event event = {.kind = GROUP_EV_OBSERVED, .now_ms = lint->group->now_ms};

        event.u.observed.node = node;
        event.u.observed.probe = probe;
        event.u.observed.outcome = outcome;
        event.u.observed.detail = "";
        if (!group_probe_rests(lint->group, node, probe)) {
            lint_take(lint, &event);
        }
    }
}

/* A verdict broke a rule; the host's words begin with "file:line: ". */
static void verdict_broke(struct lint *lint, const struct baton_error *error)
{
    struct host_place place = lint_table_place(lint);
    const char *file = lint->policy->file[1], *text = error->text;
    size_t len = strlen(file);
    char *end;

    if (lint->broke) {
        return;
    }
    lint->broke = true;
    if (strncmp(text, file, len) == 0 && text[len] == ':') {
        place.line = (int)strtol(text + len + 1, &end, 10);
        text = end + strspn(end, ": ");
    }
    lint_report(
        lint, place, "a verdict raises an error, and the group would hold: %.*s",
        (int)strcspn(text, "\n"), text);
}

static void look_for_condition(struct lint *lint, enum host_verdict kind, int index, int node)
{
    struct host_condition found;

    while (probe_condition_find(lint->policy, kind, index, node, lint->bare, &found)) {
        const char *name = lint->policy->table.rules.probe[found.probe].name;

        lint->bare |= (uint32_t)1 << found.probe;
        lint->broke = lint->broke || found.breaks;
        lint_report(
            lint, lint_place(lint, (struct host_place){1, found.line}),
            "node.%s is the probe, not its result: as a condition it is always true, even if %s "
            "has failed; write node.%s.ok or node.%s.failed",
            name, name, name, name);
    }
}

/* While a probe is unknown, "can't say" is a good answer, however it is given. */
static void note_fit(struct lint *lint, int node, const struct policy_verdict *verdict)
{
    const struct policy *policy = lint->policy;

    lint->fit_says_yes = lint->fit_says_yes || verdict->answer == GROUP_YES;
    for (int i = 0; i < policy->table.rules.n_probes; i++) {
        const struct group_health *health = &lint->group->node[node].health[i];

        if (!health->resting && health->status == GROUP_UNKNOWN) {
            return;
        }
    }
    if (policy->health_ref != LUA_NOREF && verdict->answer == GROUP_UNSURE) {
        lint->fit_says_nothing = lint->fit_says_nothing || policy->no_result;
        lint->fit_says_nil = lint->fit_says_nil || lua_isnoneornil(policy->verdict_co, 2);
    }
}

static void look_at_fit(struct lint *lint)
{
    if (lint->fit_says_nothing) {
        lint_report(
            lint, place_of_function(lint, lint->policy->health_ref),
            "health ends without a return, which counts as \"can't say\": such a node neither "
            "takes over nor is given up; end every path with return true or return false");
    } else if (lint->fit_says_nil && !lint->fit_says_yes) {
        lint_report(
            lint, place_of_function(lint, lint->policy->health_ref),
            "health returns nil and never true, so no node takes over; if a function that it calls "
            "ends without a return, add one");
    }
}

/* What fit says of each node, and whether it reads what nobody has read yet. */
static void lint_judge(struct lint *lint)
{
    struct policy_verdict verdict;
    struct baton_error error;
    int node;

    lint->policy->touched = 0;
    for (node = 0; node < lint->group->n_nodes; node++) {
        struct group_event event = {.kind = GROUP_EV_VERDICT, .now_ms = lint->group->now_ms};

        look_for_condition(lint, HOST_HEALTH_VERDICT, 0, node);
        if (policy_health(lint->policy, node, &verdict, &error) != BATON_OK) {
            verdict_broke(lint, &error);
            continue;
        }
        note_fit(lint, node, &verdict);
        event.u.verdict.node = node;
        event.u.verdict.healthy = verdict.answer;
        event.u.verdict.why = verdict.why;
        lint_take(lint, &event);
    }
    lint->read_fit |= lint->policy->health_ref == LUA_NOREF ? ~(uint32_t)0 : lint->policy->touched;
    lint->read |= lint->read_fit;
}

static void ask_the_others(struct lint *lint)
{
    const struct policy_table *table = &lint->policy->table;
    struct policy_verdict verdict;
    struct baton_error error;
    int node, i;

    lint->policy->touched = 0;
    for (node = 0; node < lint->group->n_nodes; node++) {
        for (i = 0; i < table->n_transitions; i++) {
            look_for_condition(lint, HOST_GUARD_VERDICT, i, node);
            if (policy_guard(lint->policy, i, node, &verdict, &error) != BATON_OK) {
                verdict_broke(lint, &error);
            }
        }
        for (i = 0; i < table->rules.n_remediations; i++) {
            look_for_condition(lint, HOST_WHEN_VERDICT, i, node);
            if (policy_remediation_when(lint->policy, i, node, &verdict, &error) != BATON_OK) {
                verdict_broke(lint, &error);
            }
        }
    }
    lint->read |= lint->policy->touched;
}

/* A group that has just settled with this owner, all that is probed ok. */
static void set_stage(struct lint *lint, int owner)
{
    const struct site *site = lint->policy->site;
    struct group_rules rules = lint->policy->table.rules;
    struct group_setup setup = {
        .site = site,
        .rules = &rules,
        .memory = {.seq_max = owner != GROUP_NOBODY, .owner = owner, .epoch = 1},
        .now_ms = LINT_DAY_MS,
    };
    int i;

    for (i = 0; i < rules.n_probes; i++) {
        rules.probe[i].rise = rules.probe[i].fall = 1;
    }
    rules.settle_ms = LINT_DAY_MS; /* nothing is started here */
    lint->group = group_new(&setup);
    policy_bind(lint->policy, lint->group);
    for (i = 0; i < site->n_nodes; i++) {
        struct group_event event = {.kind = GROUP_EV_STATUS, .now_ms = setup.now_ms};
        struct group_status status = {.boot = ""};

        for (int r = 0; r < rules.n_resources; r++) {
            status.resource[r].state = i == owner ? GROUP_RESOURCE_RUNNING : GROUP_RESOURCE_STOPPED;
        }
        event.u.status.node = i;
        event.u.status.status = &status;
        event.u.status.began_ms = setup.now_ms;
        event.u.status.detail = "";
        lint_take(lint, &event);
    }
    for (i = 0; i < rules.n_probes; i++) {
        lint_observe(lint, i, GROUP_OK);
    }
    lint_judge(lint);
}

static void clear_stage(struct lint *lint)
{
    lint->policy->group = NULL;
    group_free(lint->group);
    lint->group = NULL;
}

static bool all_read(const struct lint *lint)
{
    int n = lint->policy->table.rules.n_probes;
    uint32_t all = n == 32 ? ~(uint32_t)0 : ((uint32_t)1 << n) - 1;

    return (lint->read & all) == all;
}

static void look_around(struct lint *lint)
{
    lint_judge(lint);
    ask_the_others(lint);
}

/* All probes are `most`, then each in turn is `one` among them. */
static void play(struct lint *lint, enum group_outcome most, enum group_outcome one)
{
    int n = lint->policy->table.rules.n_probes, i;

    for (i = 0; i < n; i++) {
        lint_observe(lint, i, most);
    }
    look_around(lint);
    for (i = 0; i < n; i++) {
        lint_observe(lint, i, one);
        look_around(lint);
        lint_observe(lint, i, most);
    }
}

/* With this owner: is a probe read only when another has failed, or much later? */
static void play_all(struct lint *lint, int owner)
{
    struct group_event tick = {.kind = GROUP_EV_TICK};

    set_stage(lint, owner);
    play(lint, GROUP_OK, GROUP_FAIL);
    play(lint, GROUP_FAIL, GROUP_OK);
    play(lint, GROUP_UNKNOWN, GROUP_OK);
    tick.now_ms = lint->group->now_ms + LINT_DAY_MS / 2;
    lint_take(lint, &tick);
    play(lint, GROUP_FAIL, GROUP_OK);
    play(lint, GROUP_OK, GROUP_FAIL);
    tick.now_ms += LINT_DAY_MS / 4;
    lint_take(lint, &tick);
    look_around(lint);
    clear_stage(lint);
}

/* The last node owns the group, all is well and the first one has been healthy for no time:
 * what do the guards want? */
static void look_at_guards(struct lint *lint)
{
    const struct policy_table *table = &lint->policy->table;
    int last = lint->policy->site->n_nodes - 1, i;
    struct policy_verdict verdict;

    if (last == 0) {
        return;
    }
    set_stage(lint, last);
    for (i = 0; i < table->n_transitions; i++) {
        struct host_place place = {1, table->transition[i].line};
        bool back = table->transition[i].on == FSM_RECLAIM;

        if (lint->group->node[0].state != FSM_STANDBY ||
            lint->group->node[last].state != FSM_ACTIVE ||
            policy_guard(lint->policy, i, 0, &verdict, NULL) != BATON_OK ||
            verdict.answer != GROUP_YES) {
            continue;
        }
        if (!back) {
            lint_report(
                lint, lint_place(lint, place),
                "this failover is wanted (\"%.100s\") although the active node serves and is "
                "healthy; wait "
                "for it to be unhealthy, such as when = active_unhealthy_for(6)",
                verdict.why);
        } else if (lint->group->node[0].priority < lint->group->node[last].priority) {
            lint_report(
                lint, lint_place(lint, place),
                "this failback is wanted (\"%.100s\") as soon as the node is healthy again: one "
                "that "
                "comes and goes takes the service with it; let it wait, such as when = "
                "preferred_healthy_for(600)",
                verdict.why);
        }
    }
    clear_stage(lint);
}

/* ---- Tasks, in a world that says no or nothing ------------------------------------------ */

/* The probes of servers that are cut off: a connection fails, and a command can't be run. */
static void cut_off(struct lint *lint)
{
    for (int i = 0; i < lint->policy->table.rules.n_probes; i++) {
        const struct policy_probe *probe = &lint->policy->table.probe[i];
        bool command = probe->scripted || probe->request.kind == WORLD_EXEC ||
                       probe->request.kind == WORLD_ADDRESS;

        lint_observe(lint, i, command ? GROUP_UNKNOWN : GROUP_FAIL);
    }
}

/* Does the status say "stopped" if one of its commands gets no answer, or if nothing at all does?
 */
static bool takes_silence_for_no(struct lint *lint, int *line)
{
    struct host_dry dry = {0};
    int commands;

    dry_run(lint->policy, POLICY_STATUS, 0, &dry);
    commands = dry.commands < LINT_COMMANDS_MAX ? dry.commands : LINT_COMMANDS_MAX;
    for (int i = 1; i <= commands + 1; i++) {
        dry = (struct host_dry){.unanswered_command = i, .silent = i > commands};
        if (dry.silent) {
            cut_off(lint);
        }
        dry_run(lint->policy, POLICY_STATUS, 0, &dry);
        if (dry.ended && dry.outcome == GROUP_FAIL) {
            *line = dry.line;
            return true;
        }
    }
    return false;
}

static void check_status(struct lint *lint)
{
    struct policy *policy = lint->policy;
    int line = 0;

    set_stage(lint, 0);
    if (takes_silence_for_no(lint, &line)) {
        lint_report(
            lint, lint_place(lint, (struct host_place){1, line}),
            "a status takes \"no answer\" for \"stopped\": a server that is only unreachable "
            "counts as stopped, and two may serve; return nil if the result of a request is "
            "unknown");
    }
    clear_stage(lint);
    if (policy->only_ports) {
        lint_report(
            lint, lint_table_place(lint),
            "a status says \"stopped\" if only a port does not answer, which does not count: a "
            "service that is starting or hangs does the same; ask for its unit or process, by "
            "node:exec");
    }
}

/* Scripts give their timeouts and sleeps only when they run. */
static void run_scripts(struct lint *lint)
{
    struct policy *policy = lint->policy;
    const struct group_rules *rules = &policy->table.rules;

    set_stage(lint, 0);
    for (int i = 0; i < rules->n_probes; i++) {
        if (policy->table.probe[i].scripted && !rules->probe[i].external) {
            dry_run(policy, POLICY_PROBE, i, &(struct host_dry){0});
        }
    }
    for (int i = 0; i < rules->n_resources; i++) {
        dry_run(policy, POLICY_RESOURCE_START, i, &(struct host_dry){0});
        dry_run(policy, POLICY_RESOURCE_STOP, i, &(struct host_dry){0});
        dry_run(policy, POLICY_RESOURCE_KILL, i, &(struct host_dry){0});
    }
    for (int i = 0; i < rules->n_fences; i++) {
        dry_run(policy, POLICY_FENCE, i, &(struct host_dry){0});
    }
    for (int i = 0; i < rules->n_remediations; i++) {
        if (!policy->table.rules.remediation[i].restarts) {
            dry_run(policy, POLICY_REMEDIATION, i, &(struct host_dry){0});
        }
    }
    clear_stage(lint);
}

/* ---- The call ------------------------------------------------------------------------ */

static void ask_verdicts(struct lint *lint)
{
    play_all(lint, 0);
    if (!all_read(lint)) {
        play_all(lint, lint->policy->site->n_nodes - 1);
    }
    if (!all_read(lint)) {
        play_all(lint, GROUP_NOBODY);
    }
}

int lint_policy(struct policy *policy, const char *source, lint_found_fn *found, void *arg)
{
    struct lint lint = {.policy = policy, .found = found, .arg = arg};

    assert(policy->group == NULL);
    lint.fx = memory_zeroed(1, sizeof *lint.fx);
    ask_verdicts(&lint);
    look_at_fit(&lint);
    lint_rules_and_probes(&lint);
    look_at_guards(&lint);
    check_status(&lint);
    run_scripts(&lint);
    lint.count += time_units_warn(policy, source, found, arg);
    lint.count += setting_warn(policy, source, found, arg);
    lint_remediation(&lint);
    memory_free(lint.fx);
    return lint.count;
}

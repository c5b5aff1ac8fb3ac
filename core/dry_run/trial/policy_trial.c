#include "dry_run/trial/policy_trial.h"

#include "base/text.h"
#include "dry_run/dry_run.h"
#include "internal.h"
#include "policy_loader/hook_folders.h"
#include "readiness/readiness_facts.h"

#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define PROBES_SETTLE_MS 30000

static void warn_stray_folder(void *arg, const char *folder, const char *text)
{
    const struct policy_trial_setup *setup = arg;

    (void)folder;
    setup->found(setup->arg, setup->simulation->config->file, 1, text);
}

static void check_hooks(struct policy_trial_setup setup, struct policy_trial *out)
{
    if (setup.simulation->config != NULL) {
        out->warnings += hook_folders_find_stray(
            setup.simulation->config, setup.simulation->policy_file, warn_stray_folder, &setup);
        out->warnings += hook_folders_find_broken(
            setup.simulation->config->hooks_directory, setup.found, setup.arg);
        out->warnings += hook_folders_find_mistakes(
            setup.simulation->config->hooks_directory, setup.found, setup.arg);
    }
}

static void warn_missing_hooks(const struct policy_trial_setup *setup, struct policy_trial *out)
{
    char text[FACTS_HOOK_TEXT_MAX];

    if (setup->simulation->config != NULL &&
        readiness_lacks_hook(
            setup->simulation->config->hooks_directory, out->policy, text, sizeof text)) {
        setup->found(
            setup->arg, policy_file(out->policy), policy_definition_line(out->policy), text);
        out->warnings++;
    }
}

/* Warns if the group is not well even without a fault. Such runs prove nothing:
 * the policy may be correct, but use commands that the simulator can't answer. */
static void warn_unwell(const struct policy_trial_setup *setup, struct policy_trial *out)
{
    const char *why = json_text_at(json_array_get(out->failures, 1), "warning");
    char text[BATON_ERROR_TEXT_MAX];

    out->is_unwell = why[0] != '\0';
    if (out->is_unwell) {
        snprintf(text, sizeof text, "the group is not well even without a fault: %s", why);
        setup->found(
            setup->arg, policy_file(out->policy), policy_definition_line(out->policy), text);
        out->warnings++;
    }
}

/* ---- The policy's own lines ---- */

static void add_note(struct policy_trial *out, int line, json_t *text)
{
    json_array_append_new(out->notes, json_pack("{s:i,s:o}", "line", line, "text", text));
}

/* Notes if the policy gives up the promise that a standby takes over a service that is down. */
static void note_restriction(struct policy_trial *out)
{
    const struct policy_table *table = policy_definition(out->policy);
    int line = policy_definition_line(out->policy);
    char why[GROUP_TEXT_MAX] = "the policy has no transition Standby → FailingOver, so";

    for (int i = 0; i < table->rules.n_transitions; i++) {
        const struct group_transition *rules = &table->rules.transition[i];

        if (rules->from != FSM_STANDBY || rules->on != FSM_PROMOTE) {
            continue;
        }
        if (rules->only_waits) {
            return;
        }
        if (strcmp(table->transition[i].file, policy_file(out->policy)) == 0) {
            line = table->transition[i].line;
        }
        snprintf(
            why, sizeof why, "the guard %.180s can forbid a failover. While it does,",
            table->transition[i].condition);
        text_repair_utf8(why);
    }
    add_note(
        out, line,
        json_sprintf("%s Baton only restarts the service in place, and raises an alarm", why));
}

static void check_watching(struct policy_trial *out)
{
    const struct policy_table *table = policy_definition(out->policy);

    if (!table->watches_service) {
        out->has_lost_base = table->idle_setting != NULL;
        add_note(
            out, policy_definition_line(out->policy),
            json_string("nothing watches a service: if one dies, Baton does not notice"));
    }
}

/* Notes the two usual ways to put a condition in the wrong place. */
static void note_guard_scope(struct policy_trial *out)
{
    const struct policy_table *table = policy_definition(out->policy);
    bool is_restricted = true, has_open_resort = false, has_window = false;

    for (int i = 0; i < table->rules.n_transitions; i++) {
        const struct group_transition *rules = &table->rules.transition[i];

        if (rules->from == FSM_STANDBY && rules->on == FSM_PROMOTE) {
            is_restricted &= !rules->only_waits;
            has_window |= strstr(table->transition[i].condition, "within_hours") != NULL;
        } else if (rules->on == FSM_PROMOTE) {
            has_open_resort |= rules->only_waits;
        }
    }
    if (is_restricted && has_open_resort) {
        add_note(
            out, policy_definition_line(out->policy),
            json_string("the condition of the failover does not bind last_resort and failback; to "
                        "keep the service off a node, put it in the policy's own only_if"));
    } else if (is_restricted && has_window) {
        add_note(
            out, policy_definition_line(out->policy),
            json_string("at some times of day, even a dead server is not failed over; a window for "
                        "the failback alone belongs in transitions.failback"));
    }
}

/* Returns true if a line of this kind has `part` in its member `key`. */
static bool is_in_story(const json_t *story, const char *kind, const char *key, const char *part)
{
    const json_t *line;
    size_t i;

    json_array_foreach(story, i, line)
    {
        if (strcmp(json_text_at(line, "kind"), kind) == 0 &&
            strstr(json_text_at(line, key), part) != NULL) {
            return true;
        }
    }
    return false;
}

static void note_unused(const json_t *own, const json_t *story, struct policy_trial *out)
{
    const struct policy_table *table = policy_definition(out->policy);
    const json_t *repair;
    size_t k;

    for (int i = 0; i < table->rules.n_transitions; i++) {
        const char *name = table->rules.transition[i].name, *comma = strchr(name, ',');
        bool is_own = strcmp(table->transition[i].file, policy_file(out->policy)) == 0;

        if (is_own && !is_in_story(story, "state", "policy_line", comma + 2)) {
            add_note(
                out, table->transition[i].line,
                json_sprintf("the transition %.*s was never run", (int)(comma - name), name));
        }
    }
    json_array_foreach(json_object_get(own, "repairs"), k, repair)
    {
        const char *name = json_text_at(repair, "name");
        char heading[GROUP_NAME_MAX + 8];

        snprintf(heading, sizeof heading, "%s on ", name);
        if (!is_in_story(story, "notice", "text", heading)) {
            add_note(
                out, (int)json_int_at(repair, "line"),
                json_sprintf("the repair %s was never run", name));
        }
    }
}

static void report_guards(
    const struct policy_trial_setup *setup, const json_t *own, struct policy_trial *out)
{
    const json_t *finding;
    size_t i;

    json_array_foreach(json_object_get(own, "findings"), i, finding)
    {
        int line = (int)json_int_at(finding, "line");

        if (json_bool_at(finding, "is_mistake")) {
            setup->found(setup->arg, policy_file(out->policy), line, json_text_at(finding, "text"));
            out->warnings++;
        } else {
            add_note(out, line, json_string(json_text_at(finding, "text")));
        }
    }
}

/* A guard may forbid a failover on purpose, but a health function should not hide an outage. */
static void warn_blind_health(const struct policy_trial_setup *setup, struct policy_trial *out)
{
    const json_t *row;
    char text[256];
    size_t i;

    json_array_foreach(out->failures, i, row)
    {
        const json_t *cause = json_object_get(row, "cause");

        if (json_is_null(json_object_get(row, "serves")) &&
            strcmp(json_text_at(cause, "key"), "health") == 0) {
            snprintf(
                text, sizeof text,
                "if the %s, the service stays down, because `health` replaces the default's: call "
                "default.health(node) in it",
                json_text_at(row, "failure"));
            setup->found(
                setup->arg, policy_file(out->policy), (int)json_int_at(cause, "line"), text);
            out->warnings++;
            return;
        }
    }
}

static void warn_needless_repair(const struct policy_trial_setup *setup, struct policy_trial *out)
{
    const json_t *row;
    size_t i;

    json_array_foreach(out->failures, i, row)
    {
        const json_t *cause = json_object_get(row, "cause");

        if (strcmp(json_text_at(row, "failure"), COMPARISON_START) == 0 &&
            strcmp(json_text_at(cause, "key"), "remediation") == 0) {
            setup->found(
                setup->arg, policy_file(out->policy), (int)json_int_at(cause, "line"),
                "this repair runs although nothing has failed: `when` must be true for a fault, as "
                "node.PROBE.failed is");
            out->warnings++;
        }
    }
}

static bool has_failover_condition(const struct policy_table *table)
{
    for (int i = 0; i < table->rules.n_transitions; i++) {
        const struct group_transition *rules = &table->rules.transition[i];

        if (rules->from == FSM_STANDBY && rules->on == FSM_PROMOTE && !rules->only_waits) {
            return true;
        }
    }
    return false;
}

/* A hung service needs a port to probe, and a dead server needs a fence, so those count only if the
 * base policy recovers. The trial makes up the results of the policy's own probes, so it can't say
 * whether a condition on them would forbid a failover. */
static void find_dead_row(const json_t *own, struct policy_trial *out)
{
    bool is_made_up = json_array_size(json_object_get(own, "probes")) > 0 &&
                      has_failover_condition(policy_definition(out->policy));
    const json_t *row;
    size_t i;

    json_array_foreach(out->failures, i, row)
    {
        const char *failure = json_text_at(row, "failure");
        bool is_worse = json_object_get(row, "base") != NULL;
        bool counts = strcmp(failure, "service dies") == 0 ||
                      (strcmp(failure, "service hangs") == 0 && is_worse) ||
                      (strcmp(failure, "server dies") == 0 && is_worse && !is_made_up);

        if (counts && out->dead_row == NULL && json_is_null(json_object_get(row, "serves"))) {
            out->dead_row = row;
        }
    }
}

static bool is_shipped(const struct simulation *simulation)
{
    char *folder = config_shipped_path("policies");
    char *shipped = realpath(folder, NULL), *file = realpath(simulation->policy_file, NULL);
    bool is_inside = shipped != NULL && file != NULL && strcmp(dirname(file), shipped) == 0;

    free(folder);
    free(shipped);
    free(file);
    return is_inside;
}

/* Plays the failures. Returns false after an error. */
static bool play_failures(
    const struct policy_trial_setup *setup, struct policy_trial *out, struct baton_error *error)
{
    json_t *own = is_shipped(setup->simulation) ? NULL : own_parts_inspect(setup->simulation);
    json_t *story = json_array();

    report_guards(setup, own, out);
    check_watching(out);
    note_restriction(out);
    note_guard_scope(out);
    out->failures = dry_run_failures(setup->simulation, story, error);
    if (out->failures != NULL) {
        warn_unwell(setup, out);
        comparison_add_rows(setup->simulation, out->is_unwell ? NULL : own, out, story);
    }
    if (out->failures != NULL && own != NULL && !out->is_unwell) {
        out->parts = json_incref(json_object_get(own, "parts"));
        comparison_add_base(setup->simulation, own, out->failures);
        warn_blind_health(setup, out);
        warn_needless_repair(setup, out);
        note_unused(own, story, out);
    }
    find_dead_row(own, out);
    json_decref(story);
    json_decref(own);
    return out->failures != NULL;
}

/* ---- The verdict ---- */

static void check_failures(struct policy_trial *out)
{
    const json_t *row;
    size_t i;

    json_array_foreach(out->failures, i, row)
    {
        const json_t *base = json_object_get(row, "base");

        out->stays_down |= json_is_null(json_object_get(row, "serves")) && base != NULL;
        if (!out->result.failed && json_object_get(row, "why") != NULL) {
            const char *why = json_text_at(row, "policy_error");

            out->result.failed = true;
            out->result.failure.kind = EXPLORE_BROKEN;
            out->result.failure.scenario = strdup(json_text_at(row, "scenario"));
            snprintf(
                out->result.failure.text, sizeof out->result.failure.text, "%s: %s",
                json_text_at(row, "failure"), why[0] != '\0' ? why : json_text_at(row, "why"));
        }
    }
}

static int find_least_preferred(const struct site *site)
{
    int node = 0;

    for (int i = 1; i < site->n_nodes; i++) {
        node = site->node[i].priority >= site->node[node].priority ? i : node;
    }
    return node;
}

/* A policy's own probe may never pass in the simulator, so a Degraded owner counts if it serves. */
static bool is_active(const struct run *run, int node)
{
    const struct group *group = run_get_group(run);

    if (group == NULL || group->owner != node) {
        return false;
    }
    return group->node[node].fsm.state == FSM_ACTIVE ||
           (group->node[node].fsm.state == FSM_DEGRADED &&
            sim_is_node_serving(run_get_sim(run), node));
}

static bool is_moving_by_hand(const struct run *run)
{
    const struct group *group = run_get_group(run);

    return group != NULL && group->move.kind != GROUP_MOVE_NONE && group->move.by_operator;
}

/* Runs the simulation until `node` is active, or the probes have settled after the operator's move,
 * but at most until `end_ms`. */
static enum baton_err run_until_active(
    struct run *run, int node, int64_t end_ms, struct baton_error *error)
{
    enum baton_err err;
    bool more;

    do {
        bool was_moving = is_moving_by_hand(run);

        err = run_next_event(run, end_ms, &more, error);
        if (was_moving && !is_moving_by_hand(run)) {
            end_ms = MIN(end_ms, run_now_ms(run) + PROBES_SETTLE_MS);
        }
    } while (err == BATON_OK && more && !is_active(run, node));
    return err;
}

/* Returns why the move has not made `node` active: the first failed step or refused command, or
 * else the last notice. Returns nullptr if it has, or if a split brain has refused it: status
 * commands that the simulator can't answer cause that, and warn_unwell() reports it. */
static const char *explain_missed_move(const struct run *run, int node)
{
    const struct group *group = run_get_group(run);
    const struct run_entry *entry;
    int count = run_get_entries(run, &entry);
    const char *last = "the move does not begin";

    if (group != nullptr && (group->node[node].fsm.state == FSM_ACTIVE ||
                             group->blocked == GROUP_BLOCKED_SPLIT_BRAIN)) {
        return nullptr;
    }
    for (int i = 0; i < count; i++) {
        bool has_ended =
            entry[i].kind == RUN_OPERATOR || (entry[i].kind == RUN_STEP && !entry[i].begins);

        if (has_ended && entry[i].outcome == GROUP_FAIL) {
            return entry[i].text;
        }
        if (entry[i].kind == RUN_NOTICE) {
            last = entry[i].text;
        }
    }
    return is_active(run, node) ? nullptr : last;
}

/* Simulates one planned move without any fault. The explorer accepts a move that fails safely and
 * returns to the original node, so it can't detect a policy with which every move fails.
 *
 * Returns true if the move starts a resource too early, if the run ends in an error, or if the
 * target never becomes active. `failure` then has the reason, and a scenario that the
 * caller frees. */
static bool planned_move_fails(
    const struct run_setup *setup, const struct policy_table *table,
    struct explore_failure *failure)
{
    int target = find_least_preferred(setup->site);
    const char *name = setup->site->node[target].name, *step = NULL;
    long long begin_s = (2 * table->rules.settle_ms + PROBES_SETTLE_MS) / 1000;
    long long end_s = MIN(begin_s + policy_max_move_ms(table) / 1000, SCENARIO_END_MAX_MS / 1000);
    struct run_setup trial = *setup;
    struct scenario *scenario = NULL;
    struct run *run = NULL;
    struct baton_error error;
    enum baton_err err;
    char text[512];
    bool unsafe;

    /* Force the move, because a policy's custom probe may never pass in the simulator. */
    snprintf(
        text, sizeof text,
        "return scenario \"a planned move\" {\n"
        "    at(%lld, failover { to = \"%s\", force = true, reason = \"a trial\" }),\n"
        "    expect.active(\"%s\", { by = %lld }),\n"
        "    ends(%lld),\n"
        "}\n",
        begin_s, name, name, end_s, end_s);
    err = scenario_read("move.lua", text, strlen(text), setup->site, &scenario, &error);
    trial.scenario = scenario;
    trial.seed = 1;
    err = err == BATON_OK ? run_new(&trial, &run, &error) : err;
    err = err == BATON_OK ? run_until_active(run, target, end_s * 1000, &error) : err;
    if (err == BATON_OK) {
        step = explain_missed_move(run, target);
    }
    unsafe = run != NULL && run_get_sim(run)->unsafe.at_ms >= 0;
    if (unsafe) {
        *failure = (struct explore_failure){.kind = EXPLORE_UNSAFE_START, .scenario = strdup(text)};
        snprintf(failure->text, sizeof failure->text, "%s", run_get_sim(run)->unsafe.text);
    } else if (err != BATON_OK) {
        *failure = (struct explore_failure){.kind = EXPLORE_BROKEN, .scenario = strdup(text)};
        snprintf(
            failure->text, sizeof failure->text, "a move to %s can't be played to its end: %.400s",
            name, error.text);
    } else if (step != NULL) {
        *failure = (struct explore_failure){.kind = EXPLORE_FAILED_MOVE, .scenario = strdup(text)};
        snprintf(
            failure->text, sizeof failure->text,
            "the service can never move: a move to %s fails without any fault: %s", name, step);
    }
    run_free(run);
    scenario_free(scenario);
    return unsafe || err != BATON_OK || step != NULL;
}

/* Simulates a planned move. If it fails, its error replaces the result of the fault simulation. */
static void check_planned_move(const struct run_setup *run, struct policy_trial *out)
{
    struct explore_failure failure;

    if (out->result.livelock[0] == '\0' &&
        planned_move_fails(run, policy_definition(out->policy), &failure)) {
        free(out->result.failure.scenario);
        out->result.failure = failure;
        out->result.failed = true;
    }
}

enum baton_err policy_trial_run(
    const struct policy_trial_setup *setup, struct policy_trial *out, struct baton_error *error)
{
    struct explore_setup exploration = {
        .faults = setup->faults,
        .jobs = setup->jobs,
        .time_ms = setup->time_ms > 0 ? setup->time_ms : POLICY_TRIAL_TIME_MS,
        .progress = setup->progress,
        .progress_arg = setup->arg,
    };
    enum baton_err err;

    memset(out, 0, sizeof *out);
    out->faults = exploration.faults;
    simulation_fill_setup(setup->simulation, &exploration.run);
    err = simulation_inspect_policy(setup->simulation, &out->policy, error);
    if (err == BATON_OK) {
        err = lint_validate(out->policy, error);
    }
    if (err != BATON_OK) {
        return err;
    }
    out->warnings = lint_policy(out->policy, setup->found, setup->arg);
    warn_missing_hooks(setup, out);
    check_hooks(*setup, out);
    out->notes = json_array();
    if (!play_failures(setup, out, error)) {
        return error->code;
    }
    if (setup->faults > 0) {
        err = explore(&exploration, &out->result, error);
        out->explored =
            err == BATON_OK && !(out->result.failed && out->result.failure.kind == EXPLORE_BLOCKED);
    }
    if (!out->explored) {
        explore_result_fini(&out->result);
    }
    check_failures(out);
    check_planned_move(&exploration.run, out);
    return err;
}

void policy_trial_fini(struct policy_trial *trial)
{
    explore_result_fini(&trial->result);
    json_decref(trial->failures);
    json_decref(trial->notes);
    json_decref(trial->parts);
    policy_free(trial->policy);
}

enum baton_err policy_trial_error(const struct policy_trial *trial, struct baton_error *error)
{
    const struct policy *policy = trial->policy;

    if (trial->has_lost_base) {
        return baton_fail(
            error, BATON_INVALID,
            "%s:%d: nothing watches a service, and the setting %s has no effect. If this policy "
            "takes the place of another, name that one in it, as in extends = "
            "\"postfix-floating-ip\". Otherwise remove the <set>",
            policy_file(policy), policy_definition_line(policy),
            policy_definition(policy)->idle_setting);
    }
    if (!trial->result.failed) {
        return BATON_OK;
    }
    return baton_fail(
        error, BATON_INVALID, "%s:%d: simulation: %s", policy_file(policy),
        policy_definition_line(policy), trial->result.failure.text);
}

enum baton_err policy_trial_strict_error(
    const struct policy_trial *trial, struct baton_error *error)
{
    const struct policy *policy = trial->policy;

    if (trial->warnings > 0) {
        return baton_fail(
            error, BATON_REFUSED, "%s: %d warning%s, and --strict is given", policy_file(policy),
            trial->warnings, trial->warnings == 1 ? "" : "s");
    }
    if (trial->dead_row == NULL) {
        return BATON_OK;
    }
    return baton_fail(
        error, BATON_REFUSED, "%s:%d: if the %s, the service stays down: %s%s", policy_file(policy),
        policy_definition_line(policy), json_text_at(trial->dead_row, "failure"),
        json_text_at(trial->dead_row, "brief"),
        policy_definition(policy)->watches_service
            ? ""
            : ". Add a <unit> or a <require>, or name the policy that watches the service, as in "
              "extends = \"postfix-floating-ip\"");
}

void policy_trial_summarize(const struct policy_trial *trial, char *text, size_t size)
{
    const struct explore_result *result = &trial->result;
    char what[64] = "single faults";
    const char *extent = "all ", *ending = "";

    if (trial->faults > 1) {
        snprintf(what, sizeof what, "faults, up to %d at once,", trial->faults);
    }
    if (result->failed) {
        extent = "";
        ending = ", until one failed";
    } else if (!result->complete) {
        extent = "the first ";
        ending = "; the time limit ended the exploration";
    }
    snprintf(
        text, size, "%lld simulation runs in %lld.%lld s: %s%s at each decision%s%s%s",
        (long long)result->done.runs, (long long)(result->took_ms / 1000),
        (long long)(result->took_ms % 1000 / 100), extent, what, ending,
        result->livelock[0] != '\0' ? "; the group never settles: " : "", result->livelock);
}

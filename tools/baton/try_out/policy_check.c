/* baton policy check: loads a policy as batond would, and prints the verdict, lint warnings, and
 * how the common failures end. */
#include "baton/cli/baton.h"

#include "base/text_json.h"
#include "dry_run/trial/policy_trial.h"

#include <errno.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define PARAMS_MAX (ARGS_SETS_MAX * 2)

/* Overrides the policy's parameters with the --set NAME=VALUE options, stored in `pair`. */
static void override_settings(const struct args *args, struct site *site, struct world_pair *pair)
{
    size_t n = 0;

    for (size_t i = 0; i < (size_t)site->n_params && n < PARAMS_MAX; i++) {
        pair[n++] = site->param[i];
    }
    for (size_t i = 0; i < (size_t)args->n_sets && n < PARAMS_MAX; i++) {
        size_t at = 0;

        while (at < n && strcmp(pair[at].name, args->set[i].name) != 0) {
            at++;
        }
        pair[at] = (struct world_pair){args->set[i].name, args->set[i].value};
        n = at == n ? n + 1 : n;
    }
    site->param = pair;
    site->n_params = (int)n;
}

static const struct config_group *find_policy_group(
    const struct args *args, const struct config *config)
{
    char file[4096], other[4096];

    for (int i = 0; i < config->n_groups; i++) {
        const struct config_group *group = &config->group[i];

        if (args->group != NULL) {
            if (strcmp(group->name, args->group) == 0) {
                return group;
            }
        } else if (
            realpath(group->policy_file, file) != NULL && realpath(args->arg[0], other) != NULL &&
            strcmp(file, other) == 0) {
            return group;
        }
    }
    return args->group == NULL && config->n_groups > 0 ? &config->group[0] : NULL;
}

static json_t *action_to_json(const struct group_action_rules *action)
{
    return json_pack(
        "{s:s,s:I,s:i,s:I}", "name", action->name, "deadline_ms", (json_int_t)action->deadline_ms,
        "attempts", action->attempts, "retry_ms", (json_int_t)action->retry_ms);
}

static json_t *policy_to_json(const struct policy *policy)
{
    static const char *const places[] = {
        [GROUP_ON_ALL] = "all nodes",
        [GROUP_ON_OWNER] = "the active node",
        [GROUP_ON_OTHERS] = "the standbys"};
    const struct policy_table *table = policy_definition(policy);
    json_t *object = json_pack("{s:b,s:s}", "ok", 1, "file", policy_file(policy));
    json_t *array = json_array();

    for (int i = 0; i < table->rules.n_probes; i++) {
        const struct group_probe_rules *probe = &table->rules.probe[i];

        json_array_append_new(
            array,
            json_pack(
                "{s:s,s:s,s:I,s:I,s:i,s:i}", "name", probe->name, "on", places[probe->on],
                "every_ms", (json_int_t)table->probe[i].every_ms, "timeout_ms",
                (json_int_t)table->probe[i].timeout_ms, "rise", probe->rise, "fall", probe->fall));
    }
    json_object_set_new(object, "probes", array);
    array = json_array();
    for (int i = 0; i < table->rules.n_transitions; i++) {
        json_array_append_new(
            array,
            json_pack(
                "{s:s,s:s,s:o,s:o,s:i}", "from", fsm_state_name(table->rules.transition[i].from),
                "to", fsm_state_name(table->rules.transition[i].to), "when",
                text_to_json(table->transition[i].condition), "file",
                text_to_json(table->transition[i].file), "line", table->transition[i].line));
    }
    json_object_set_new(object, "transitions", array);
    array = json_array();
    for (int i = 0; i < table->rules.n_remediations; i++) {
        json_array_append_new(array, action_to_json(&table->rules.remediation[i].action));
    }
    json_object_set_new(object, "remediation", array);
    array = json_array();
    for (int i = 0; i < table->rules.n_resources; i++) {
        const struct group_resource_rules *resource = &table->rules.resource[i];

        json_array_append_new(
            array, json_pack("{s:s,s:s}", "kind", resource->kind, "name", resource->name));
    }
    json_object_set_new(object, "resources", array);
    array = json_array();
    for (int i = 0; i < table->rules.n_fences; i++) {
        json_array_append_new(array, action_to_json(&table->rules.fence[i]));
    }
    json_object_set_new(object, "fence", array);
    return object;
}

static void print_action_deadlines(const json_t *object, const char *key)
{
    const json_t *array = json_object_get(object, key), *action;
    size_t i;

    if (json_array_size(array) == 0) {
        return;
    }
    printf("  %s\n", key);
    json_array_foreach(array, i, action)
    {
        printf("    %zu. %s", i + 1, json_text_at(action, "name"));
        if (json_int_at(action, "deadline_ms") > 0) { /* 0: the action has no deadline of its own */
            printf(", timeout %s", json_duration_text(action, "deadline_ms").text);
        }
        if (json_int_at(action, "attempts") > 1) {
            printf(
                ", up to %lld times, %s apart", (long long)json_int_at(action, "attempts"),
                json_duration_text(action, "retry_ms").text);
        }
        printf("\n");
    }
}

static void print_inventory(const json_t *object)
{
    const json_t *item;
    size_t i;

    printf("  resources\n");
    json_array_foreach(json_object_get(object, "resources"), i, item)
    {
        printf("    %zu. %s %s\n", i + 1, json_text_at(item, "kind"), json_text_at(item, "name"));
    }
    printf("  probes\n");
    json_array_foreach(json_object_get(object, "probes"), i, item)
    {
        printf(
            "    %s on %s every %s, timeout %s; fails after %lld in a row, ok after %lld\n",
            json_text_at(item, "name"), json_text_at(item, "on"),
            json_duration_text(item, "every_ms").text, json_duration_text(item, "timeout_ms").text,
            (long long)json_int_at(item, "fall"), (long long)json_int_at(item, "rise"));
    }
    if (json_array_size(json_object_get(object, "transitions")) > 0) {
        printf("  transitions\n");
    }
    json_array_foreach(json_object_get(object, "transitions"), i, item)
    {
        printf(
            "    %s -> %s when %s (%s:%lld)\n", json_text_at(item, "from"),
            json_text_at(item, "to"), json_text_at(item, "when"), json_text_at(item, "file"),
            (long long)json_int_at(item, "line"));
    }
    print_action_deadlines(object, "remediation");
    print_action_deadlines(object, "fence");
}

struct checking {
    const struct args *args;
    json_t *warnings;
    bool progress;
};

static void clear_progress(const struct checking *checking)
{
    if (checking->progress) {
        fputs("\r\033[K", stderr);
    }
}

static bool wants_search(const struct args *args)
{
    return args->faults > 0 || args->time_ms > 0;
}

/* Collects a warning. Before a search for faults, which is slow, it is also printed at once. */
static void on_warning(void *arg, const char *file, int line, const char *text)
{
    struct checking *checking = arg;

    if (wants_search(checking->args) && !checking->args->json) {
        printf("%s:%d: warning: %s\n", file, line, text);
        fflush(stdout);
    }
    json_array_append_new(
        checking->warnings, json_pack("{s:s,s:i,s:s}", "file", file, "line", line, "text", text));
}

static void on_progress(void *arg, const struct explore_progress *progress)
{
    clear_progress(arg);
    fprintf(stderr, "%lld runs, %.0f a second", (long long)progress->runs, progress->runs_a_second);
}

static json_t *trial_to_json(const struct policy_trial *trial)
{
    const struct explore_result *result = &trial->result;
    json_t *found = json_null();

    if (!trial->explored) {
        return json_null();
    }
    if (result->failed) {
        found = json_pack(
            "{s:s,s:s,s:s*}", "kind", explore_failure_name(result->failure.kind), "text",
            result->failure.text, "scenario", result->failure.scenario);
    }
    return json_pack(
        "{s:i,s:I,s:I,s:b,s:o}", "faults", trial->faults, "runs", (json_int_t)result->done.runs,
        "took_ms", (json_int_t)result->took_ms, "complete", result->complete, "found", found);
}

/* Prints the warnings. Lint and the runs can each find an error, which the caller prints once. */
static void print_warnings(const json_t *warnings, const struct policy_trial *trial)
{
    const json_t *warning;
    json_int_t said_line = 0;
    size_t i;

    json_array_foreach(warnings, i, warning)
    {
        const char *text = json_text_at(warning, "text");
        json_int_t line = json_int_at(warning, "line");

        if (trial->result.failed && strstr(trial->result.failure.text, text) != NULL) {
            said_line = line;
        } else if (line != said_line) {
            printf("%s:%d: warning: %s\n", json_text_at(warning, "file"), (int)line, text);
        }
    }
}

static void print_part(const json_t *part)
{
    const char *name = json_text_at(part, "name");

    printf("%s%s%s", json_text_at(part, "key"), name[0] != '\0' ? "." : "", name);
}

static void print_parts(const json_t *parts)
{
    const json_t *part;
    size_t i;

    json_array_foreach(parts, i, part)
    {
        printf("%s", i == 0 ? "  changes its base policy in " : ", ");
        print_part(part);
    }
    if (json_array_size(parts) > 0) {
        printf("\n");
    }
}

/* Prints how the base policy ends the row's failure, and the part of `file` that differs. */
static void print_base(
    const struct policy_trial *trial, const json_t *row, const char *file, int width)
{
    const json_t *cause = json_object_get(row, "cause");
    char label[GROUP_TEXT_MAX];

    snprintf(label, sizeof label, "%-*s", width, "  base policy");
    simulate_print_failure(label, json_object_get(row, "base"));
    printf("    %-*s %s:", width, "  differs by", file);
    if (cause == NULL) {
        printf("%d, several parts together\n", policy_definition_line(trial->policy));
        return;
    }
    printf("%d, ", (int)json_int_at(cause, "line"));
    print_part(cause);
    printf("\n");
}

/* Prints the failures that end otherwise than with the base policy, or else the others. */
static void print_failures(
    const struct policy_trial *trial, const char *file, bool differs, const char *heading)
{
    const json_t *row;
    int width = 16, count = 0;
    size_t i;

    json_array_foreach(trial->failures, i, row)
    {
        int len = (int)strlen(json_text_at(row, "failure"));

        width = len > width ? len : width;
    }
    json_array_foreach(trial->failures, i, row)
    {
        char label[GROUP_TEXT_MAX];

        if ((json_object_get(row, "base") != NULL) != differs) {
            continue;
        }
        if (count++ == 0) {
            printf("  %-*s   outage       outcome\n", width, heading);
        }
        snprintf(label, sizeof label, "%-*s", width, json_text_at(row, "failure"));
        simulate_print_failure(label, row);
        if (differs) {
            print_base(trial, row, file, width);
        }
    }
}

static bool has_probe_row(const struct policy_trial *trial)
{
    const json_t *last = json_array_get(trial->failures, json_array_size(trial->failures) - 1);

    return json_object_get(last, "probe") != NULL;
}

static void print_findings(const struct args *args, const struct policy_trial *trial)
{
    const char *slash = strrchr(policy_file(trial->policy), '/');
    const char *file = slash != NULL ? slash + 1 : policy_file(trial->policy);
    const json_t *note;
    size_t i;

    print_parts(trial->parts);
    json_array_foreach(trial->notes, i, note)
    {
        printf(
            "  %s:%d: note: %s\n", file, (int)json_int_at(note, "line"),
            json_text_at(note, "text"));
    }
    print_failures(trial, file, true, "what differs");
    print_failures(
        trial, file, false, trial->parts != NULL ? "as with the base" : "common failures");
    printf(
        "  Simulated on %s. Add the service's own stop and start to each outage.\n",
        args->config != NULL ? "the configured nodes" : "two example nodes with a fence hook");
    if (has_probe_row(trial)) {
        puts("  A probe that fails is assumed to fail after a restart too.");
    }
    if (trial->parts != NULL) {
        puts("  baton simulate can also vary the time of day, the values of probes and the effects "
             "of your commands.");
    }
}

static void print_exploration(const struct policy_trial *trial)
{
    char text[POLICY_TRIAL_TEXT_MAX];

    if (trial->explored) {
        policy_trial_summarize(trial, text, sizeof text);
        printf("  exploration\n    %s\n", text);
    }
}

/* Writes the scenario that reproduces the failure to the file given by --out, if any. */
static enum baton_err save_failing_scenario(
    const struct args *args, const struct policy_trial *trial, struct baton_error *error)
{
    const char *text = trial->result.failure.scenario;

    if (args->out != NULL && text != NULL && !save_file(args->out, text, strlen(text))) {
        return baton_fail(error, BATON_IO, "%s: can't be written: %s", args->out, strerror(errno));
    }
    return BATON_OK;
}

static const char *format_verdict(const struct policy_trial *trial, char *text, size_t size)
{
    if (trial->has_lost_base) {
        return "loads, but watches no service";
    }
    if (trial->result.failed) {
        return "loads, but fails under simulated faults";
    }
    if (trial->explored && trial->result.livelock[0] != '\0') {
        return "loads, but never settles";
    }
    if (trial->explored && !trial->result.complete) {
        return "loads, but not all faults were simulated; raise --time";
    }
    if (trial->is_unwell) {
        return "loads, but the simulation proves nothing";
    }
    if (trial->stays_down) {
        return "loads, but leaves the service down where the base policy does not";
    }
    if (trial->dead_row != NULL) {
        return "loads, but leaves a dead service down";
    }
    if (trial->warnings == 0) {
        return "good";
    }
    snprintf(
        text, size, "loads, with %d warning%s", trial->warnings, trial->warnings == 1 ? "" : "s");
    return text;
}

/* After a failure the other results mean little, and the caller prints the failure itself. */
static void print_text(
    const struct args *args, const struct policy_trial *trial, const json_t *object)
{
    char words[64];

    printf("%s: %s\n", policy_file(trial->policy), format_verdict(trial, words, sizeof words));
    if (!wants_search(args)) {
        print_warnings(json_object_get(object, "warnings"), trial);
    }
    if (!trial->result.failed) {
        print_findings(args, trial);
    }
    print_exploration(trial);
    if (args->all) {
        print_inventory(object);
    }
    fflush(stdout);
}

static void print_scenario_advice(const struct args *args, const struct policy_trial *trial)
{
    if (trial->result.failed && args->out != NULL) {
        printf("  the failing scenario is in %s; run it with baton simulate\n", args->out);
    } else if (trial->result.failed) {
        puts("  --out FILE writes a scenario that reproduces the failure");
    }
}

/* Prints the result of the policy check. Returns the exit code. */
static int print_result(
    const struct args *args, const struct checking *checking, const struct policy_trial *trial)
{
    struct baton_error error = {0};
    enum baton_err err = policy_trial_error(trial, &error);
    json_t *object = policy_to_json(trial->policy);

    if (err != BATON_OK && save_failing_scenario(args, trial, &error) != BATON_OK) {
        err = error.code;
    }
    if (err == BATON_OK && trial->explored && !trial->result.complete) {
        err = baton_fail(
            &error, BATON_TIMEOUT, "%s: the search was cut short; raise --time",
            policy_file(trial->policy));
    }
    if (err == BATON_OK && args->strict) {
        err = policy_trial_strict_error(trial, &error);
    }
    json_object_set(object, "warnings", checking->warnings);
    json_object_set(object, "notes", trial->notes);
    json_object_set(object, "failures", trial->failures);
    json_object_set_new(object, "exploration", trial_to_json(trial));
    if (args->json && err != BATON_OK) {
        json_object_set_new(object, "ok", json_false());
        json_object_set_new(
            object, "error",
            json_pack("{s:s,s:s}", "code", baton_err_name(err), "text", error.text));
    }
    if (args->json) {
        print_json(object);
    } else {
        print_text(args, trial, object);
    }
    json_decref(object);
    if (err != BATON_OK && !args->json) {
        print_error(args, BATON_NO, baton_err_name(err), "%s", error.text);
        print_scenario_advice(args, trial);
    }
    return err == BATON_OK ? BATON_DONE : BATON_NO;
}

/* Checks the policy and returns the exit code. */
static int check_policy(const struct args *args, struct simulation *simulation)
{
    struct checking checking = {
        .args = args,
        .warnings = json_array(),
        .progress = !args->json && isatty(STDERR_FILENO),
    };
    struct policy_trial_setup setup = {
        .simulation = simulation,
        .faults = args->faults > 0 ? (int)args->faults : args->time_ms > 0,
        .time_ms = args->time_ms,
        .found = on_warning,
        .progress = checking.progress ? on_progress : NULL,
        .arg = &checking,
    };
    struct baton_error error = {0};
    struct policy_trial trial;
    enum baton_err err = policy_trial_run(&setup, &trial, &error);
    int code;

    clear_progress(&checking);
    code = err == BATON_OK
               ? print_result(args, &checking, &trial)
               : print_error(args, BATON_NO, baton_err_name(error.code), "%s", error.text);
    policy_trial_fini(&trial);
    json_decref(checking.warnings);
    return code;
}

/* Opens the group that uses the policy, with the policy's file in place of the configured one. */
static enum baton_err open_group(
    const struct args *args, struct simulation **simulation, struct baton_error *error)
{
    struct config *config = NULL;
    enum baton_err err = config_load_offline(args->config, NULL, &config, error);
    const struct config_group *group = err == BATON_OK ? find_policy_group(args, config) : NULL;

    if (err == BATON_OK) {
        err = simulation_load_config(
            args->config, group != NULL ? group->name : args->group, args->lua, simulation, error);
    }
    config_free(config);
    return err == BATON_OK
               ? simulation_set_policy(*simulation, simulate_find_policy(args->arg[0]), error)
               : err;
}

int command_policy_check(const struct args *args)
{
    struct simulation *simulation = NULL;
    struct baton_error error = {0};
    struct world_pair pair[PARAMS_MAX];
    struct site bare = {0};
    int code;

    if (fnmatch("*.xml", args->arg[0], 0) == 0) {
        return print_error(
            args, BATON_USAGE, "usage",
            "name the policy: baton policy check POLICY.lua --config %s", args->arg[0]);
    }
    if (args->config == NULL) {
        override_settings(args, &bare, pair);
        (void)simulation_load_example(
            simulate_find_policy(args->arg[0]), args->lua, pair, bare.n_params, &simulation,
            &error);
    } else if (open_group(args, &simulation, &error) == BATON_OK) {
        override_settings(args, &simulation->site, pair);
    }
    code = error.code == BATON_OK
               ? check_policy(args, simulation)
               : print_error(args, BATON_NO, baton_err_name(error.code), "%s", error.text);
    simulation_free(simulation);
    return code;
}

/* baton simulate: runs scenarios in virtual time and reports the results. */
#include "baton/cli/baton.h"

#include "base/text.h"
#include "dry_run/dry_run.h"
#include "dry_run/output/output.h"
#include "dry_run/simulation.h"
#include "engine/policy/lint/lint.h"
#include "readiness/etcd_placement.h"
#include "readiness/readiness_facts.h"
#include "system/input/text_file.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define FILE_MAX    ((size_t)4 << 20) /* maximum scenario size in bytes */
#define STEPS_SHOWN 100000            /* simulator events between progress updates (some 100 ms) */

struct scenario_batch {
    const struct args *args;
    struct simulation *stage;
    char **file; /* the scenarios */
    int n_files;
    char **text; /* contents of each scenario file, all read before the first run */
    size_t *len;
    json_t *json;
    struct output_junit *junit;
    struct output_html *html;
    int passed, failed;
    char first_failure[BATON_ERROR_TEXT_MAX]; /* error of the first failed scenario */
};

/* Reads and parses all scenario files. `error` receives one line for each invalid file. */
static enum baton_err load_scenarios(struct scenario_batch *sim, struct baton_error *error)
{
    int count = sim->n_files, wrong = 0;
    int width = (int)sizeof error->text / (count > 1 ? 2 : 1); /* leaves room for a second error */
    struct text_file_options options = {.max = FILE_MAX, .allows_pipe = true};
    struct text_buffer lines = {error->text, sizeof error->text, 0};

    sim->text = calloc((size_t)count, sizeof *sim->text);
    sim->len = calloc((size_t)count, sizeof *sim->len);
    for (int i = 0; i < count; i++) {
        struct baton_error own = {0};
        struct scenario *scenario = NULL;
        const char *file = sim->file[i];

        sim->text[i] = text_file_load(file, options, &own);
        sim->len[i] = sim->text[i] != NULL ? strlen(sim->text[i]) : 0;
        if (sim->text[i] == NULL ||
            scenario_read(file, sim->text[i], sim->len[i], &sim->stage->site, &scenario, &own) !=
                BATON_OK) {
            wrong++;
            text_append(&lines, "%s%.*s", wrong > 1 ? "\n" : "", width, own.text);
            error->code = wrong > 1 ? error->code : own.code;
        }
        scenario_free(scenario);
    }
    return error->code;
}

static void report_result(struct scenario_batch *sim, const struct run_summary *summary)
{
    const struct args *args = sim->args;
    json_t *run = output_to_json(summary);

    if (!summary->passed && sim->first_failure[0] == '\0') {
        snprintf(sim->first_failure, sizeof sim->first_failure, "%s", summary->why);
    }
    sim->passed += summary->passed && summary->has_expectations;
    sim->failed += !summary->passed;
    if (sim->json != NULL) {
        output_json_add(sim->json, run);
    } else if (sim->n_files == 1 || args->all || !summary->passed) {
        simulate_print_run(args, run);
        fputs(sim->n_files > 1 ? "\n" : "", stdout);
    } else {
        simulate_print_verdict(run);
    }
    json_decref(run);
    if (sim->junit != NULL) {
        output_junit_add(sim->junit, summary);
    }
    if (sim->html != NULL) {
        output_html_add(sim->html, summary);
    }
}

/* Runs a scenario like run_scenario, but shows the progress of a long one on a terminal. */
static enum baton_err run_with_progress(
    struct run *run, const struct scenario *scenario, struct baton_error *error)
{
    bool terminal = isatty(STDERR_FILENO) == 1, more = true;
    char now[64], end[64];
    enum baton_err code = BATON_OK;
    int64_t steps;

    for (steps = 1; more && code == BATON_OK; steps++) {
        code = run_next_event(run, scenario->end_ms, &more, error);
        if (terminal && steps % STEPS_SHOWN == 0) {
            fprintf(
                stderr, "\r\033[K%s of %s", date_format_duration(run_now_ms(run), now, sizeof now),
                date_format_duration(scenario->end_ms, end, sizeof end));
        }
    }
    if (terminal && steps > STEPS_SHOWN) {
        fputs("\r\033[K", stderr);
    }
    return code == BATON_OK ? run_scenario(run, error) : code;
}

/* Runs a scenario and reports it. Returns BATON_OK even if one of its expectations fails. */
static enum baton_err simulate_scenario(
    struct scenario_batch *sim, const struct scenario *scenario, struct baton_error *error)
{
    struct run_setup setup = {
        .scenario = scenario,
        .seed = (uint64_t)sim->args->seed,
        .all_queries = sim->args->all,
    };
    struct run *run = NULL;
    struct run_summary summary;
    struct baton_error broken = {0};
    enum baton_err code;

    simulation_fill_setup(sim->stage, &setup);
    code = run_new(&setup, &run, error);
    if (code != BATON_OK) {
        return code;
    }
    code = run_with_progress(run, scenario, &broken);
    run_summary_init(&summary, run, code, &broken);
    report_result(sim, &summary);
    run_summary_fini(&summary);
    run_free(run);
    return BATON_OK;
}

static void print_batch_progress(int done, int total, const char *file)
{
    if (total > 1 && isatty(STDERR_FILENO) == 1 && !stdout_is_tty()) {
        fprintf(stderr, "\r\033[K%d of %d  %.60s", done, total, file);
        if (done == total) {
            fputs("\r\033[K", stderr);
        }
    }
}

static enum baton_err simulate_all(struct scenario_batch *sim, struct baton_error *error)
{
    int count = sim->n_files;
    enum baton_err code = BATON_OK;

    for (int i = 0; i < count && code == BATON_OK; i++) {
        const char *file = sim->file[i];
        struct scenario *scenario = NULL;

        print_batch_progress(i, count, file);
        code =
            simulation_read_scenario(sim->stage, file, sim->text[i], sim->len[i], &scenario, error);
        if (code == BATON_OK) {
            code = simulate_scenario(sim, scenario, error);
        }
        scenario_free(scenario);
    }
    print_batch_progress(count, count, "");
    return code;
}

static enum baton_err save_report(
    const char *file, const char *text, size_t len, struct baton_error *error)
{
    if (text == NULL) {
        return baton_fail(
            error, BATON_LIMIT, "%s: the report is too long: simulate fewer scenarios", file);
    }
    if (!save_file(file, text, len)) {
        return baton_fail(error, BATON_IO, "%s: can't be written: %s", file, strerror(errno));
    }
    return BATON_OK;
}

static enum baton_err save_reports(struct scenario_batch *sim, struct baton_error *error)
{
    enum baton_err code = BATON_OK;
    const char *text;
    size_t len;

    if (sim->junit != NULL) {
        text = output_junit_build(sim->junit, &len);
        code = save_report(sim->args->junit, text, len, error);
    }
    if (sim->html != NULL && code == BATON_OK) {
        text = output_html_build(sim->html, &len);
        code = save_report(sim->args->html, text, len, error);
    }
    return code;
}

/* Refuses a report file that is also an input file, as when the argument of --junit is missing. */
static enum baton_err check_report_paths(const struct args *args, struct baton_error *error)
{
    const char *report[] = {args->junit, args->html, args->out};

    for (int i = 0; i < 3; i++) {
        for (int k = 0; report[i] != NULL && k < args->n_args + (args->config != NULL); k++) {
            if (is_same_file(report[i], k < args->n_args ? args->arg[k] : args->config)) {
                return baton_fail(
                    error, BATON_INVALID, "%s is an input file: name another file for the report",
                    report[i]);
            }
        }
    }
    return BATON_OK;
}

static void print_warning(void *arg, const char *file, int line, const char *text)
{
    (void)arg;
    fprintf(stderr, "%s:%d: warning: %s\n", file, line, text);
}

void simulate_warn_of_policy(struct simulation *stage)
{
    struct policy *policy = NULL;
    char text[FACTS_HOOK_TEXT_MAX];

    if (simulation_inspect_policy(stage, &policy, NULL) != BATON_OK) {
        return; /* The simulation reports that error. */
    }
    lint_text(policy, print_warning, NULL);
    if (stage->config != NULL &&
        readiness_lacks_hook(stage->config->hooks_directory, policy, text, sizeof text)) {
        print_warning(NULL, policy_file(policy), policy_definition_line(policy), text);
    }
    policy_free(policy);
}

void simulate_print_warnings(struct simulation *stage)
{
    if (stage->config == NULL) {
        fprintf(
            stderr, "%s has no configuration: using two example nodes with a fence hook\n",
            stage->policy_file);
    } else {
        etcd_placement_warn(stage->config, stage->group, &stage->store);
    }
    simulate_warn_of_policy(stage);
}

const char *simulate_find_policy(const char *file)
{
    static const char *const folders[] = {"policies", "policies/examples"};
    static char path[4096];

    for (size_t i = 0; i < 2 && strchr(file, '/') == NULL && access(file, F_OK) != 0; i++) {
        char *folder = config_shipped_path(folders[i]);

        snprintf(path, sizeof path, "%s/%s", folder, file);
        free(folder);
        if (access(path, F_OK) == 0) {
            return path;
        }
    }
    return file;
}

static bool is_lua_file(const char *file)
{
    return strlen(file) > 4 && strcmp(file + strlen(file) - 4, ".lua") == 0;
}

enum baton_err simulate_open(
    const struct args *args, const char *file, struct simulation **out, struct baton_error *error)
{
    static char *shipped; /* The simulation borrows the name. */

    if (file == NULL && access(CONFIG_DEFAULT, F_OK) != 0 && errno == ENOENT) {
        file = shipped = config_shipped_path("policies/default.lua");
    }
    if (file != NULL && is_lua_file(file)) {
        return simulation_load_example(simulate_find_policy(file), args->lua, NULL, 0, out, error);
    }
    return simulation_load_config(
        file != NULL ? file : CONFIG_DEFAULT, args->group, args->lua, out, error);
}

static enum baton_err run_batch(
    struct scenario_batch *sim, const char *file, struct baton_error *error)
{
    const struct args *args = sim->args;
    enum baton_err code = simulate_open(args, file, &sim->stage, error);

    if (code != BATON_OK) {
        return code;
    }
    sim->json = args->json ? output_json_new() : NULL;
    sim->junit = args->junit != NULL ? output_junit_new() : NULL;
    sim->html = args->html != NULL ? output_html_new(sim->n_files == 1) : NULL;
    simulate_print_warnings(sim->stage);
    code = load_scenarios(sim, error);
    code = code == BATON_OK ? simulate_all(sim, error) : code;
    return code == BATON_OK ? save_reports(sim, error) : code;
}

static void free_batch(struct scenario_batch *sim)
{
    for (int i = 0; sim->text != NULL && i < sim->n_files; i++) {
        free(sim->text[i]);
    }
    free(sim->text);
    free(sim->len);
    json_decref(sim->json);
    output_junit_free(sim->junit);
    output_html_free(sim->html);
    simulation_free(sim->stage);
}

static int run_scenarios(const struct args *args, const char *file, char **scenarios, int count)
{
    struct scenario_batch sim = {.args = args, .file = scenarios, .n_files = count};
    struct baton_error error = {0};
    int64_t begun_ms = client_now_ms();
    enum baton_err code = run_batch(&sim, file, &error);

    if (code != BATON_OK) {
        free_batch(&sim);
        return print_error(args, BATON_NO, baton_err_name(code), "%s", error.text);
    }
    if (sim.json != NULL) {
        print_json(sim.json);
    } else if (count > 1 && sim.passed + sim.failed > 0) {
        printf("%d of %d scenarios passed\n", sim.passed, sim.passed + sim.failed);
    }
    if (fflush(stdout) != 0 || ferror(stdout)) {
        code = BATON_IO; /* output is incomplete, e.g. on a full disk */
        baton_set_error(&error, code, "the output can't be written: %s", strerror(errno));
    }
    if (isatty(STDERR_FILENO) == 1) { /* the duration varies, so only a terminal gets it */
        fprintf(stderr, "took %.2f s\n", (double)(client_now_ms() - begun_ms) / 1000);
    }
    if (sim.first_failure[0] != '\0') {
        fprintf(stderr, "baton: %s\n", sim.first_failure);
    }
    free_batch(&sim);
    if (code != BATON_OK) {
        return print_error(NULL, BATON_NO, baton_err_name(code), "%s", error.text);
    }
    return sim.failed == 0 ? BATON_DONE : BATON_NO;
}

static bool is_file_name(const char *word)
{
    return !dry_run_is_event(word) && (strpbrk(word, "./") != NULL || access(word, F_OK) == 0);
}

int command_simulate(const struct args *args)
{
    int first = args->config == NULL && args->n_args > 0 && is_file_name(args->arg[0]);
    const char *file = first > 0 ? args->arg[0] : args->config;
    struct baton_error error;

    if (args->n_args == first) {
        return print_error(
            args, BATON_USAGE, "usage",
            "baton simulate: too few arguments. Name an event, as in: baton simulate crash "
            "server01; or a configuration and a scenario");
    }
    if (check_report_paths(args, &error) != BATON_OK) {
        return print_error(args, BATON_NO, baton_err_name(error.code), "%s", error.text);
    }
    if (!is_file_name(args->arg[first])) {
        return what_if_simulate(args, file, args->arg + first, args->n_args - first);
    }
    if (args->out != NULL) {
        return print_error(
            args, BATON_USAGE, "usage", "--save is for events; %s is a scenario already",
            args->arg[first]);
    }
    return run_scenarios(args, file, args->arg + first, args->n_args - first);
}

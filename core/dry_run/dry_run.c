/* Writes the scenario of a dry run, plays it, and builds the report. */
#include "dry_run/output/output.h"
#include "engine/policy/host.h"
#include "internal.h"

#include <stdlib.h>
#include <string.h>

#define FILE_NAME   "what-if"
#define COMMAND_MAX 60 /* bytes of a command among the assumptions */
#define HORIZON_MS                                                                                 \
    (25 * 3600 * 1000) /* after the last event; reaches a failback in the next night */

/* Times for setting the scene. Slow probes need a longer one; if none helps, the last is used. */
static const int64_t present_ms[] = {11000, 41000, 301000, 41000};

struct play {
    char *text; /* the scenario, without its end */
    json_t *notes;
    struct scenario *scenario;
    struct run_setup edited;
    struct run *run;
    bool has_bad_arguments; /* the events are known, but the scenario language rejects them */
};

static void play_fini(struct play *play)
{
    run_free(play->run);
    scenario_free(play->scenario);
    json_decref(play->notes);
    free(play->text);
    *play = (struct play){0};
}

static char *add_end(const char *text, int64_t end_ms)
{
    return text_format_alloc("%s    ends(%s),\n}\n", text, TIME(end_ms));
}

static void write_title(FILE *out, const json_t *events)
{
    char title[GROUP_TEXT_MAX] = "what if";
    struct text_buffer words = {title, sizeof title, strlen(title)};

    for (size_t i = 0; i < json_array_size(events); i++) {
        text_append(
            &words, "%s %s", i == 0 ? ":" : "", json_string_value(json_array_get(events, i)));
    }
    text_repair_utf8(title);
    fputs("return scenario ", out);
    words_write_string(out, title);
    fputs(" {\n", out);
}

/* Writes the scenario, and plays it until just before the present. */
static enum baton_err set_scene(
    const struct dry_run *dry_run, struct play *play, struct baton_error *error)
{
    struct run_setup setup = {.seed = dry_run->seed, .all_queries = dry_run->all_queries};
    int64_t last_ms = 0;
    size_t len;
    FILE *out = open_memstream(&play->text, &len);
    enum baton_err err;
    char *whole;

    play->notes = json_object();
    write_title(out, dry_run->events);
    present_write(out, dry_run, play->notes);
    fputs("\n", out);
    err = words_write_events(out, dry_run, &last_ms, error);
    fclose(out);
    whole = add_end(play->text, last_ms + HORIZON_MS);
    if (err == BATON_OK) {
        err = simulation_read_scenario(
            dry_run->simulation, FILE_NAME, whole, strlen(whole), &play->scenario, error);
        play->has_bad_arguments = err != BATON_OK;
    }
    free(whole);
    simulation_fill_setup(dry_run->simulation, &setup);
    setup.scenario = play->scenario;
    if (dry_run->edited != NULL) {
        simulation_fill_setup(dry_run->edited, &play->edited);
        setup.edited = &play->edited;
    }
    err = err == BATON_OK ? run_new(&setup, &play->run, error) : err;
    err = err == BATON_OK ? run_advance(play->run, dry_run->present_ms - 1, error) : err;
    if (err == BATON_OK) {
        json_object_set_new(play->notes, "warning", present_find_difference(dry_run, play->run));
    }
    return err;
}

static enum baton_err find_scene(
    struct dry_run *dry_run, struct play *play, struct baton_error *error)
{
    enum baton_err err = BATON_OK;

    for (size_t i = 0; i < sizeof present_ms / sizeof present_ms[0]; i++) {
        play_fini(play);
        dry_run->present_ms = present_ms[i];
        err = set_scene(dry_run, play, error);
        if (err != BATON_OK || json_object_get(play->notes, "warning") == NULL) {
            break;
        }
    }
    return err;
}

/* Removes the place in the generated scenario from an error. */
static void strip_location(struct baton_error *error)
{
    if (strncmp(error->text, FILE_NAME ":", sizeof FILE_NAME) == 0) {
        text_copy(error->text, sizeof error->text, strchr(error->text, ' ') + 1);
    }
}

static void advise(
    const struct simulation *simulation, const struct play *play, struct baton_error *error)
{
    struct text_buffer out = {error->text, sizeof error->text, strlen(error->text)};
    char nodes[512];

    if (simulation->config != NULL && simulation->config->n_groups > 1) {
        text_append(&out, " (in the group %s; see --group)", simulation->site.group);
    }
    if (play->has_bad_arguments) {
        text_append(
            &out, ". The nodes are: %s; baton-scenario(7) has the arguments of each event",
            names_join(NODES_OF(&simulation->site), nodes, sizeof nodes));
    }
}

static json_t *describe_source(const struct dry_run *dry_run)
{
    const struct simulation *simulation = dry_run->simulation;
    const char *file_kind = simulation->config != NULL ? "configuration" : "policy";
    const char *kind = dry_run->live != NULL ? "batond" : file_kind;
    const char *file =
        simulation->config != NULL ? simulation->config->file : simulation->policy_file;
    char text[BATON_ERROR_TEXT_MAX];

    if (dry_run->live != NULL) {
        snprintf(text, sizeof text, "the present state of %s in batond", simulation->site.group);
    } else if (simulation->config != NULL) {
        snprintf(
            text, sizeof text, "the group %s of the configuration %s", simulation->site.group,
            file);
    } else {
        snprintf(text, sizeof text, "the policy %s, on two example nodes with a fence hook", file);
    }
    return json_pack(
        "{s:s,s:o,s:o}", "kind", kind, "file", text_to_json(file), "text", text_to_json(text));
}

static json_t *draw_page(const struct run_summary *summary)
{
    struct output_html *html = output_html_new(true);
    const char *text;
    json_t *page;
    size_t len;

    output_html_add(html, summary);
    text = output_html_build(html, &len);
    page = json_stringn(text, len);
    output_html_free(html);
    return page;
}

static bool has_probe_answer(const struct scenario *scenario)
{
    for (int i = 0; i < scenario->n_stubs; i++) {
        if (scenario->stub[i].kind < SIM_STUB_HOOK || scenario->stub[i].kind == SIM_STUB_CHECK) {
            return true;
        }
    }
    return false;
}

/* Returns true if the scenario has a fault of the service or of a probe that outlasts a restart. */
static bool has_lasting_fault(const struct scenario *scenario)
{
    for (int i = 0; i < scenario->n_events; i++) {
        const struct scenario_action *action = &scenario->event[i].action;
        enum sim_fault_kind kind = action->fault.kind;
        bool lasts = kind == SIM_JAM_SERVICE || kind == SIM_SLOW_SERVICE ||
                     kind == SIM_BREAK_SERVICE || kind == SIM_CRASH_LOOP ||
                     kind == SIM_LOSE_BACKEND || kind == SIM_REFUSE_MAIL;

        if (action->kind == SCENARIO_FAULT && lasts) {
            return true;
        }
    }
    for (int i = 0; i < scenario->n_stubs; i++) {
        const struct sim_stub *stub = &scenario->stub[i];
        bool is_answer = stub->kind == SIM_STUB_COMMAND || stub->kind == SIM_STUB_URL;

        if (is_answer || (stub->kind == SIM_STUB_PROBE && stub->code != 0)) {
            return true;
        }
    }
    return false;
}

static void list_own_probes(const struct policy *policy, struct text_buffer *out)
{
    for (int i = 0; i < policy->table.rules.n_probes; i++) {
        const struct group_probe_rules *rules = &policy->table.rules.probe[i];
        const struct policy_probe *probe = &policy->table.probe[i];
        bool is_in_file =
            policy->probe_place[i].file == policy->file[1] && !policy->table.is_shipped;
        bool is_check = rules->own && !probe->scripted && probe->request.kind == WORLD_EXEC;

        if (rules->custom && (is_in_file || is_check)) {
            text_append(
                out, "%s %s", out->len == 0 ? "the results of your probes:" : ",", rules->name);
        }
    }
}

/* The library's commands have an effect that the simulator knows, and a <commands> gets one. */
static bool is_own_command(const struct policy_table *table, const char *effect)
{
    for (int i = 0; i < table->rules.n_resources; i++) {
        size_t len = strlen(table->resource[i].sim_name);

        if (strncmp(effect, table->resource[i].sim_name, len) == 0 && effect[len] == '.') {
            return strcmp(table->rules.resource[i].kind, "commands") == 0;
        }
    }
    return effect[0] == '\0' || strcmp(effect, "before_start") == 0;
}

static void list_own_commands(
    const struct policy *policy, const struct run *run, int64_t from_ms, struct text_buffer *out)
{
    const struct run_entry *entry;
    char quoted[COMMAND_MAX + 3];

    for (int count = run_get_entries(run, &entry); count > 0; count--, entry++) {
        const char *command = entry->summary[0] != '\0' ? entry->summary : entry->command;
        const char *remark = strstr(command, "  # ");
        int len = remark != NULL && remark < command + COMMAND_MAX ? (int)(remark - command)
                                                                   : COMMAND_MAX;

        snprintf(quoted, sizeof quoted, "`%.*s`", len, command);
        text_replace_controls(quoted, "");
        if (entry->kind == RUN_COMMAND && entry->at_ms >= from_ms &&
            is_own_command(&policy->table, entry->name) && strstr(out->text, quoted) == NULL) {
            text_append(
                out, "%s %s", out->len == 0 ? "the results of your commands:" : ",", quoted);
        }
    }
}

/* Names what the administrator has written, and the simulator can't run. */
static void add_own_parts(const struct dry_run *dry_run, const struct run *run, json_t *assumptions)
{
    const struct controller *controller = run_get_controller(run);
    char probes[BATON_ERROR_TEXT_MAX] = "", commands[BATON_ERROR_TEXT_MAX] = "";

    if (controller == NULL) {
        return;
    }
    list_own_probes(controller_policy(controller), &(struct text_buffer){probes, sizeof probes, 0});
    list_own_commands(
        controller_policy(controller), run, dry_run->present_ms,
        &(struct text_buffer){commands, sizeof commands, 0});
    if (probes[0] != '\0') {
        json_array_append_new(assumptions, text_to_json(probes));
    }
    if (commands[0] != '\0') {
        json_array_append_new(assumptions, text_to_json(commands));
    }
}

/* Adds what the real world may do differently. */
static void add_caveats(const struct dry_run *dry_run, const struct play *play)
{
    const struct readiness *checks =
        dry_run->live != NULL ? controller_readiness(dry_run->live) : NULL;
    json_t *assumptions = json_object_get(play->notes, "assumptions");
    char text[BATON_ERROR_TEXT_MAX];

    if (has_lasting_fault(play->scenario)) {
        json_array_append_new(assumptions, json_string("a restart does not cure the fault"));
    }
    if (has_probe_answer(play->scenario)) {
        json_array_append_new(assumptions, json_string("a failing probe alone affects no client"));
    }
    add_own_parts(dry_run, play->run, assumptions);
    json_array_append_new(
        assumptions,
        json_string(
            dry_run->edited != NULL
                ? "all else succeeds, also edited commands and probes, which were not tried"
                : "all else succeeds"));
    for (int i = 0; checks != NULL && i < readiness_count(checks); i++) {
        const struct readiness_item *item = readiness_get_item(checks, i);

        if (item->outcome == GROUP_FAIL && !readiness_is_builtin(item) &&
            json_object_get(play->notes, "warning") == NULL) {
            snprintf(
                text, sizeof text, "a real move may fail: %.300s (check %s); see baton preflight",
                item->detail, item->name);
            json_object_set_new(play->notes, "warning", text_to_json(text));
        }
    }
}

static json_t *build_report(const struct dry_run *dry_run, struct play *play)
{
    char *text = add_end(play->text, run_now_ms(play->run));
    struct baton_error failure = {0};
    struct run_summary summary;
    enum baton_err result;
    json_t *report;

    play->scenario->end_ms = run_now_ms(play->run);
    result = run_scenario(play->run, &failure);
    strip_location(&failure);
    run_summary_init(&summary, play->run, result, &failure);
    report = output_to_json(&summary);
    add_caveats(dry_run, play);
    json_object_update(report, play->notes);
    json_object_set_new(report, "ok", json_true());
    json_object_set_new(report, "source", describe_source(dry_run));
    json_object_set_new(report, "scenario", text_to_json(text));
    if (dry_run->html) {
        json_object_set_new(report, "html", draw_page(&summary));
    }
    run_summary_fini(&summary);
    free(text);
    return report;
}

json_t *dry_run_play(struct dry_run *dry_run, struct baton_error *error)
{
    struct play play = {0};
    enum baton_err err = words_read_beginning(dry_run, error);
    json_t *report = NULL;

    if (err == BATON_OK) {
        err = dry_run->present_ms != 0 ? set_scene(dry_run, &play, error)
                                       : find_scene(dry_run, &play, error);
    }
    if (err == BATON_OK && run_until_quiet(play.run, dry_run->awaits_failback, error) == BATON_OK) {
        report = build_report(dry_run, &play);
    } else {
        strip_location(error);
        advise(dry_run->simulation, &play, error);
    }
    play_fini(&play);
    return report;
}

json_t *dry_run_play_script(struct simulation *simulation, const char *text)
{
    struct run_setup setup = {.seed = 1};
    struct baton_error error = {0};
    struct scenario *scenario = NULL;
    struct run *run = NULL;
    json_t *report = NULL;
    enum baton_err err =
        simulation_read_scenario(simulation, FILE_NAME, text, strlen(text), &scenario, &error);

    simulation_fill_setup(simulation, &setup);
    setup.scenario = scenario;
    if (err == BATON_OK && run_new(&setup, &run, &error) == BATON_OK) {
        struct run_summary summary;

        err = run_scenario(run, &error);
        strip_location(&error);
        run_summary_init(&summary, run, err, &error);
        report = output_to_json(&summary);
        json_object_set_new(report, "scenario", json_string(text));
        run_summary_fini(&summary);
    }
    run_free(run);
    scenario_free(scenario);
    return report;
}

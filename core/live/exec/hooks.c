#include "live/exec/hooks.h"

#include "base/date.h"
#include "base/text.h"
#include "base/text_json.h"
#include "live/exec/child.h"
#include "live/request.h"
#include "system/reaper.h"

#include <errno.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct text { /* fixed-size text buffer */
    size_t len;
    char at[HOOKS_OUTPUT_MAX];
};

struct hook {
    struct live_request head;
    struct hooks_user user;
    struct event *limit; /* timeout of the running hook program */
    struct child *child;
    char *directory, *json;
    char event[64];
    int n, next;
    char *name[HOOKS_MAX];
    int n_env;
    char *env[HOOKS_FACTS_MAX + 9];
    int64_t limit_ms, limit_max_ms, program_began_us;
    world_hook_ended_fn *ended;
    void *ended_arg;
    int n_ok, n_failed, n_unknown, n_skipped, n_untested, first_exit_code;
    uint64_t programs_hash;
    bool is_test, truncated, may_miss_migration;
    struct text summary, out, err;
};

/* ---- Collecting results ---- */

static bool append_text(struct text *text, const char *piece, size_t len)
{
    size_t room = sizeof text->at - 1 - text->len;
    size_t keep = len < room ? len : room;

    memcpy(text->at + text->len, piece, keep);
    text->len += keep;
    text->at[text->len] = 0;
    return keep == len;
}

/* Appends to the summary of failures: "10-mail: exit 1: no route; 20-web: timed out after 5 s". */
static void append_failure(struct hook *hook, const char *name, const char *what)
{
    if (hook->summary.len > 0) {
        append_text(&hook->summary, "; ", 2);
    }
    append_text(&hook->summary, name, strlen(name));
    append_text(&hook->summary, ": ", 2);
    append_text(&hook->summary, what, strlen(what));
}

/* Passes the result of one hook program to the request's optional `ended` callback. */
static void report_result(struct hook *hook, const char *name, const struct world_hook_end *ended)
{
    struct world_hook_end end = *ended;

    end.name = name;
    end.took_us = hook->program_began_us > 0 ? live_uptime_us() - hook->program_began_us : 0;
    end.detail = end.detail != NULL ? end.detail : "";
    end.out = end.out != NULL ? end.out : "";
    end.err = end.err != NULL ? end.err : "";
    if (hook->ended != NULL) {
        hook->ended(hook->ended_arg, &end);
    }
}

static void record_unknown(struct hook *hook, const char *name, const char *why)
{
    hook->n_unknown++;
    append_failure(hook, name, why);
}

/* ---- Selecting the programs ---- */

static void report_rejected(struct hook *hook, const char *name, const char *why)
{
    char text[512];

    record_unknown(hook, name, why);
    report_result(hook, name, &(struct world_hook_end){.detail = why});
    snprintf(text, sizeof text, "%s/%s %s", hook->directory, name, why);
    live_log(hook->head.live, WORLD_WARNING, "hook", text);
}

/* Adds the line to the output with which a hook itself reports an incomplete test. */
static void report_untested(struct hook *hook, const char *name)
{
    char text[512];

    snprintf(
        text, sizeof text, "not checked: %s, because it lacks the line \"" HOOKS_TEST_LINE "\"\n",
        name);
    append_text(&hook->out, text, strlen(text));
    hook->n_untested++;
}

static void collect_program(struct hook *hook, struct hooks_file *file, const char *refused)
{
    if (refused[0] != '\0') {
        report_rejected(hook, file->name, refused);
    } else if (file->state == HOOKS_REFUSED) {
        report_rejected(hook, file->name, file->why);
    } else if (file->state == HOOKS_BROKEN) {
        char why[HOOKS_WHY_MAX];

        snprintf(why, sizeof why, "can't be run: %s", file->why);
        report_rejected(hook, file->name, why);
    } else if (hook->is_test && !hooks_has_line(hook->directory, file->name, HOOKS_TEST_LINE)) {
        report_untested(hook, file->name);
    } else if (hook->n == HOOKS_MAX) {
        report_rejected(hook, file->name, "refused: there are too many hooks");
    } else {
        if (hooks_event_kind(hook->event) == HOOKS_CONFIRM) {
            hook->programs_hash = hooks_hash(hook->programs_hash, hook->directory, file->name);
            hook->may_miss_migration |=
                !hooks_has_line(hook->directory, file->name, HOOKS_FOLLOWS_LINE);
        }
        hook->name[hook->n++] = file->name;
        file->name = NULL;
    }
}

static void collect_programs(struct hook *hook, const struct world_request *wanted)
{
    const char *only = wanted->u.hook.only;
    struct hooks_folder folder;
    bool is_missing = only != NULL;

    hooks_scan_directory(hook->directory, &folder);
    if (folder.error != 0 && folder.error != ENOENT) {
        record_unknown(hook, hook->directory, strerror(folder.error));
        is_missing = false;
    }
    for (int i = 0; i < folder.n; i++) {
        struct hooks_file *file = &folder.file[i];
        bool is_enabled = file->state != HOOKS_OFF && file->state != HOOKS_NOT_RUN;
        char name[GROUP_NAME_MAX];

        world_format_hook_name(hook->event, file->name, name);
        if (!is_enabled || (only != NULL && strcmp(only, name) != 0)) {
            continue;
        }
        is_missing = false;
        if (!wanted->u.hook.only_looks) {
            collect_program(hook, file, folder.refused);
        }
    }
    if (is_missing) {
        report_result(hook, only, &(struct world_hook_end){.is_missing = true});
    }
    hooks_folder_fini(&folder);
}

/* ---- Environment and standard input ---- */

static void add_variable(struct hook *hook, const char *name, const char *value)
{
    if (hook->n_env < HOOKS_FACTS_MAX + 8) {
        hook->env[hook->n_env++] = text_format_alloc("%s%s", name, value);
    }
}

static void build_environment(struct hook *hook, const struct world_request *wanted)
{
    const struct hooks_user *user = &hook->user;
    const char *const *common = spawn_default_environment();
    /* baton-runner, which starts hooks as another user, adds the default environment variables
     * itself. */
    bool by_runner = hook->head.live->runner != NULL;
    char name[80], when[DATE_SIZE];

    for (int i = 0; common[i] != NULL && !by_runner; i++) {
        if (!user->other || strncmp(common[i], "HOME=", 5) != 0) {
            add_variable(hook, "", common[i]);
        }
    }
    if (user->other && !by_runner) {
        add_variable(hook, "HOME=", user->home);
    }
    if (user->other) {
        add_variable(hook, "USER=", user->name);
    }
    add_variable(hook, "BATON_EVENT=", hook->event);
    add_variable(hook, "BATON_TIME=", date_format(wanted->u.hook.wall_ms, false, when));
    for (int i = 0; i < wanted->u.hook.n_facts; i++) {
        const struct world_pair *fact = &wanted->u.hook.fact[i];

        if (strcmp(fact->name, "EVENT") != 0) {
            snprintf(name, sizeof name, "BATON_%s=", fact->name);
            add_variable(hook, name, fact->value != NULL ? fact->value : "");
        }
    }
}

/* Builds the JSON that hooks get on stdin from the event's fields: {"event":"blocked",…}. */
static char *build_event_json(const struct hook *hook, const struct world_request *wanted)
{
    json_t *facts = json_object();
    char name[64], when[DATE_SIZE], *text;
    size_t c;

    json_object_set_new(facts, "event", json_string(hook->event));
    json_object_set_new(
        facts, "time", json_string(date_format(wanted->u.hook.wall_ms, false, when)));
    for (int i = 0; i < wanted->u.hook.n_facts; i++) {
        const struct world_pair *fact = &wanted->u.hook.fact[i];

        for (c = 0; fact->name[c] != 0 && c + 1 < sizeof name; c++) {
            name[c] = (char)(fact->name[c] >= 'A' && fact->name[c] <= 'Z' ? fact->name[c] + 32
                                                                          : fact->name[c]);
        }
        name[c] = 0;
        json_object_set_new(facts, name, text_to_json(fact->value != NULL ? fact->value : ""));
    }
    text = json_dumps(facts, JSON_COMPACT);
    json_decref(facts);
    return text;
}

/* ---- Running the programs in sequence ---- */

static void copy_output(const struct hook *hook, struct world_result *result)
{
    result->detail = hook->summary.at;
    result->out = hook->out.at;
    result->out_len = hook->out.len;
    result->err = hook->err.at;
    result->err_len = hook->err.len;
    result->truncated = hook->truncated;
}

static void finish_request(struct hook *hook)
{
    char text[128];
    struct world_result result = {.outcome = WORLD_OK, .code = hook->n_ok > 0 ? 0 : -1};

    copy_output(hook, &result);
    result.programs_hash = (uint32_t)hook->programs_hash;
    result.follows_machine = hook->programs_hash != 0 && !hook->may_miss_migration;
    if (hook->n_failed > 0) {
        result.outcome = WORLD_FAIL;
        result.code = hook->first_exit_code;
    } else if (hook->n_unknown > 0) {
        result.outcome = WORLD_UNKNOWN;
    } else if (
        hooks_event_kind(hook->event) == HOOKS_CONFIRM && hook->n_ok + hook->n_untested == 0) {
        result.outcome = WORLD_UNKNOWN;
        result.code = WORLD_HOOK_SKIPPED;
        append_failure(
            hook, hook->directory,
            hook->n_skipped > 0 ? "no hook applies to this group" : "there is no hook to run");
    } else {
        snprintf(
            text, sizeof text, "%d hook%s of %s ran", hook->n_ok, hook->n_ok == 1 ? "" : "s",
            hook->event);
        result.detail = text;
    }
    live_request_end(&hook->head, &result);
}

static void run_next_hook(struct hook *hook);

/* Returns the length of a hook's stderr without the reaper's line. */
static size_t measure_own_errors(const struct child_result *child)
{
    const char *line =
        memmem(child->err, child->err_len, REAPER_LEFTOVERS, strlen(REAPER_LEFTOVERS));

    return line != NULL ? (size_t)(line - child->err) : child->err_len;
}

static void log_leftovers(const struct hook *hook, const char *name)
{
    char *text = text_format_alloc(
        "%s/%s ended before its background jobs, so Baton has killed them; let the hook wait for "
        "them",
        hook->directory, name);

    live_log(hook->head.live, WORLD_WARNING, "hook", text);
    free(text);
}

/* Appends the last line of a hook's stderr, or else of its stdout. For a veto, stdout comes first.
 */
static void append_last_line(
    const struct hook *hook, const struct child_result *child, char *text, size_t size)
{
    struct text_buffer buffer = {text, size, strlen(text)};
    bool is_veto = hooks_event_kind(hook->event) == HOOKS_VETO && !child_is_unrunnable(child->code);
    char out[200], err[200];
    const char *line = err;

    child_last_line(child->out, child->out_len, out, sizeof out);
    child_last_line(child->err, measure_own_errors(child), err, sizeof err);
    if (err[0] == '\0' || (is_veto && out[0] != '\0')) {
        line = out;
    }
    text_append(&buffer, "%s%s", line[0] != '\0' ? ": " : "", line);
}

static void format_exit(
    const struct hook *hook, const struct child_result *child, char *text, size_t size)
{
    if (child->timed_out) {
        snprintf(text, size, "timed out after %.6g s", (double)hook->limit_ms / 1000);
    } else if (child->signal == 0 && child->code >= 0) {
        snprintf(text, size, "exit %d", child->code);
    } else {
        child_format_exit(child, text, size);
    }
    append_last_line(hook, child, text, size);
}

static void on_hook_exited(void *arg, const struct child_result *child)
{
    struct hook *hook = arg;
    const char *name = hook->name[hook->next - 1];
    char text[256];
    struct world_hook_end end = {
        .exited = !child->timed_out && child->code >= 0 && !child_is_unrunnable(child->code),
        .timed_out = child->timed_out,
        .code = child->code,
        .detail = child->code != 0 || child->timed_out ? text : "",
        .out = child->out,
        .err = child->err,
    };

    hook->child = NULL;
    event_del(hook->limit);
    hook->truncated =
        !append_text(&hook->out, child->out, child->out_len) || hook->truncated || child->truncated;
    hook->truncated = !append_text(&hook->err, child->err, child->err_len) || hook->truncated;
    format_exit(hook, child, text, sizeof text);
    if (measure_own_errors(child) < child->err_len) {
        log_leftovers(hook, name);
    }
    report_result(hook, name, &end);
    if (!end.exited) {
        record_unknown(hook, name, text);
    } else if (child->code == WORLD_HOOK_SKIPPED) {
        hook->n_skipped++;
    } else if (child->code != 0) {
        hook->first_exit_code = hook->n_failed == 0 ? child->code : hook->first_exit_code;
        hook->n_failed++;
        append_failure(hook, name, text);
    } else {
        hook->n_ok++;
    }
    run_next_hook(hook);
}

static void on_hook_timeout(evutil_socket_t fd, short what, void *arg)
{
    struct hook *hook = arg;
    const char *name = hook->name[hook->next - 1];
    struct child_result output;
    char text[256];

    (void)fd;
    (void)what;
    snprintf(text, sizeof text, "timed out after %.6g s, killed", (double)hook->limit_ms / 1000);
    child_peek_output(hook->child, &output);
    append_last_line(hook, &output, text, sizeof text);
    report_result(
        hook, name,
        &(struct world_hook_end){
            .timed_out = true, .detail = text, .out = output.out, .err = output.err});
    child_kill(hook->child);
    hook->child = NULL;
    record_unknown(hook, name, text);
    run_next_hook(hook);
}

/* Sets the next program's timeout to an equal share of the remaining time, so that a hanging hook
 * does not starve later ones. 5 % of the time is reserved for reporting the result. */
static void set_hook_timeout(struct hook *hook)
{
    int64_t left_ms = hook->head.timeout_ms - (live_uptime_us() - hook->head.began_us) / 1000;

    hook->limit_ms = (left_ms - left_ms / 20) / (hook->n - hook->next);
    if (hook->limit_max_ms > 0 && hook->limit_ms > hook->limit_max_ms) {
        hook->limit_ms = hook->limit_max_ms;
    }
    hook->limit_ms = hook->limit_ms < 1 ? 1 : hook->limit_ms;
    util_set_timer_ms(hook->limit, hook->limit_ms);
}

static bool start_program(struct hook *hook, const char *name)
{
    const struct hooks_user *user = &hook->user;
    const struct privileges_user as = {user->uid, user->gid, user->n_groups, user->group};
    char path[4096], why[256];
    const char *argv[] = {path, NULL};
    struct child_setup setup = {
        .program =
            {.argv = argv,
             .env = (const char *const *)hook->env,
             .sweep = true,
             .reaped = true,
             .user = user->other ? &as : NULL},
        .input = hook->json,
        .input_len = strlen(hook->json),
        .output_max = HOOKS_OUTPUT_MAX,
        .term_ms = hook->limit_ms - hook->limit_ms / 10,
        .runner = hook->head.live->runner,
        .done = on_hook_exited,
        .arg = hook,
    };

    snprintf(path, sizeof path, "%s/%s", hook->directory, name);
    hook->child = child_start(hook->head.live->children, &setup, why, sizeof why);
    if (hook->child == NULL) {
        report_result(hook, name, &(struct world_hook_end){.detail = why});
        record_unknown(hook, name, why);
    }
    return hook->child != NULL;
}

/* Returns true if a hook that may veto a move did not succeed. Later hooks are then skipped. */
static bool is_move_vetoed(const struct hook *hook)
{
    return hooks_event_kind(hook->event) == HOOKS_VETO &&
           (hook->n_failed > 0 || hook->n_unknown > 0);
}

static void run_next_hook(struct hook *hook)
{
    while (hook->next < hook->n && !is_move_vetoed(hook)) {
        const char *name = hook->name[hook->next];

        hook->program_began_us = live_uptime_us();
        set_hook_timeout(hook);
        hook->next++;
        if (start_program(hook, name)) {
            return;
        }
        event_del(hook->limit);
    }
    finish_request(hook);
}

/* ---- The request kind ---- */

static bool hooks_start(
    struct live_request *request, const struct world_request *wanted, char *why, size_t why_size)
{
    struct hook *hook = (struct hook *)request;
    const struct config *config = request->live->config;
    const char *event = wanted->u.hook.event;

    if (event == NULL || event[0] == 0 || event[0] == '.' || strchr(event, '/') != NULL ||
        strlen(event) >= sizeof hook->event) {
        snprintf(why, why_size, "not an event name: %.80s", event != NULL ? event : "");
        return false;
    }
    snprintf(hook->event, sizeof hook->event, "%s", event);
    /* The configured hook timeout does not apply to hooks that a policy runs, such as fences. */
    hook->limit_max_ms = hooks_event_kind(event) == HOOKS_CONFIRM ? 0 : config->hooks_deadline_ms;
    hook->user = request->live->hooks_user;
    hook->is_test = wanted->u.hook.is_test;
    hook->ended = wanted->u.hook.ended;
    hook->ended_arg = wanted->u.hook.ended_arg;
    hook->limit = event_new(request->live->base, -1, 0, on_hook_timeout, hook);
    if (wanted->u.hook.program != NULL) {
        hook->directory = config_shipped_path("hooks/lib");
        hook->name[hook->n++] = strdup(wanted->u.hook.program);
    } else {
        hook->directory = text_format_alloc(
            "%s/%s.d", config->hooks_directory != NULL ? config->hooks_directory : "", event);
        if (config->hooks_directory != NULL) {
            collect_programs(hook, wanted);
        }
    }
    if (hook->n > 0 && hook->user.problem[0] != 0) {
        snprintf(why, why_size, "%s", hook->user.problem);
        return false;
    }
    build_environment(hook, wanted);
    hook->json =
        wanted->u.hook.json != NULL ? strdup(wanted->u.hook.json) : build_event_json(hook, wanted);
    run_next_hook(hook);
    return true;
}

static void on_request_timeout(struct live_request *request, struct world_result *result)
{
    struct hook *hook = (struct hook *)request;

    if (hook->next > 0) {
        append_failure(hook, hook->name[hook->next - 1], "timed out, killed");
    }
    /* A hook that has already failed decides the outcome, regardless of the unfinished hooks. */
    result->outcome = hook->n_failed > 0 ? WORLD_FAIL : result->outcome;
    result->code = hook->n_failed > 0 ? hook->first_exit_code : -1;
    copy_output(hook, result);
}

static void hooks_stop(struct live_request *request)
{
    struct hook *hook = (struct hook *)request;

    child_kill(hook->child);
    if (hook->limit != NULL) {
        event_free(hook->limit);
    }
    for (int i = 0; i < hook->n; i++) {
        free(hook->name[i]);
    }
    for (int i = 0; i < hook->n_env; i++) {
        free(hook->env[i]);
    }
    free(hook->directory);
    free(hook->json);
}

const struct live_kind live_kind_hook = {
    .size = sizeof(struct hook),
    .start = hooks_start,
    .stop = hooks_stop,
    .on_deadline = WORLD_UNKNOWN,
    .at_deadline = on_request_timeout,
};

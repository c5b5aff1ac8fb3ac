#include "live/exec/hooks.h"

#include "base/date.h"
#include "base/text.h"
#include "base/text_json.h"
#include "engine/group/group.h"
#include "live/exec/child.h"
#include "live/request.h"

#include <errno.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct text { /* bounded */
    size_t len;
    char at[HOOKS_OUTPUT_MAX];
};

struct hook {
    struct live_request head;
    struct hooks_user user;
    struct event *limit; /* of the program that runs now */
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
    int ok, no, unsaid, not_mine, no_code;
    bool cut;
    struct text said, out, err;
};

/* ---- What is gathered ---------------------------------------------------------------- */

static bool text_add(struct text *text, const char *piece, size_t len)
{
    size_t room = sizeof text->at - 1 - text->len;
    size_t keep = len < room ? len : room;

    memcpy(text->at + text->len, piece, keep);
    text->len += keep;
    text->at[text->len] = 0;
    return keep == len;
}

/* "10-mail: exit 1: no route; 20-web: timed out after 5 s" */
static void hooks_say(struct hook *hook, const char *name, const char *what)
{
    if (hook->said.len > 0) {
        text_add(&hook->said, "; ", 2);
    }
    text_add(&hook->said, name, strlen(name));
    text_add(&hook->said, ": ", 2);
    text_add(&hook->said, what, strlen(what));
}

/* Who asked to be told of each program. */
static void tell_end(struct hook *hook, const char *name, const struct world_hook_end *ended)
{
    struct world_hook_end end = *ended;

    end.name = name;
    end.took_us = hook->program_began_us > 0 ? live_now_us() - hook->program_began_us : 0;
    end.detail = end.detail != NULL ? end.detail : "";
    end.out = end.out != NULL ? end.out : "";
    end.err = end.err != NULL ? end.err : "";
    if (hook->ended != NULL) {
        hook->ended(hook->ended_arg, &end);
    }
}

static void could_not_say(struct hook *hook, const char *name, const char *why)
{
    hook->unsaid++;
    hooks_say(hook, name, why);
}

/* ---- Which programs ------------------------------------------------------------------ */

static void hooks_refuse(struct hook *hook, const char *name, const char *why)
{
    char text[512];

    could_not_say(hook, name, why);
    tell_end(hook, name, &(struct world_hook_end){.detail = why});
    snprintf(text, sizeof text, "%s/%s %s", hook->directory, name, why);
    live_world(hook->head.live)
        ->ops->log(
            live_world(hook->head.live),
            &(struct world_log){.level = WORLD_WARNING, .event = "hook", .text = text});
}

static void scan(struct hook *hook)
{
    struct hooks_folder folder;
    int i;

    hooks_folder_read(hook->directory, &folder);
    if (folder.error != 0 && folder.error != ENOENT) {
        could_not_say(hook, hook->directory, strerror(folder.error));
    }
    if (folder.refused[0] != 0 && folder.n > 0) {
        hooks_refuse(hook, "", folder.refused);
    }
    for (i = 0; i < folder.n && folder.refused[0] == 0; i++) {
        struct hooks_file *file = &folder.file[i];

        if (file->state == HOOKS_ON && hook->n == HOOKS_MAX) {
            hooks_refuse(hook, file->name, "refused: there are too many hooks");
        } else if (file->state == HOOKS_ON) {
            hook->name[hook->n++] = file->name;
            file->name = NULL;
        } else if (file->state == HOOKS_REFUSED) {
            hooks_refuse(hook, file->name, file->why);
        }
    }
    hooks_folder_fini(&folder);
}

/* ---- What they are told -------------------------------------------------------------- */

static void env_add(struct hook *hook, const char *name, const char *value)
{
    if (hook->n_env < HOOKS_FACTS_MAX + 8) {
        hook->env[hook->n_env++] = text_format("%s%s", name, value);
    }
}

static void make_env(struct hook *hook, const struct world_request *wanted)
{
    const struct hooks_user *user = &hook->user;
    const char *const *common = spawn_environment();
    bool by_runner = live_runner(hook->head.live) != NULL; /* which has these of its own */
    char name[80], when[DATE_SIZE];
    int i;

    for (i = 0; common[i] != NULL && !by_runner; i++) {
        if (!user->other || strncmp(common[i], "HOME=", 5) != 0) {
            env_add(hook, "", common[i]);
        }
    }
    if (user->other && !by_runner) {
        env_add(hook, "HOME=", user->home);
    }
    if (user->other) {
        env_add(hook, "USER=", user->name);
    }
    env_add(hook, "BATON_EVENT=", hook->event);
    env_add(hook, "BATON_TIME=", date_text(wanted->u.hook.wall_ms, false, when));
    for (i = 0; i < wanted->u.hook.n_facts; i++) {
        const struct world_pair *fact = &wanted->u.hook.fact[i];

        if (strcmp(fact->name, "EVENT") != 0) {
            snprintf(name, sizeof name, "BATON_%s=", fact->name);
            env_add(hook, name, fact->value != NULL ? fact->value : "");
        }
    }
}

/* Where the caller has no JSON of its own, the facts make it: {"event":"blocked",…}. */
static char *make_json(const struct hook *hook, const struct world_request *wanted)
{
    json_t *facts = json_object();
    char name[64], when[DATE_SIZE], *text;
    int i;
    size_t c;

    json_object_set_new(facts, "event", json_string(hook->event));
    json_object_set_new(facts, "time", json_string(date_text(wanted->u.hook.wall_ms, false, when)));
    for (i = 0; i < wanted->u.hook.n_facts; i++) {
        const struct world_pair *fact = &wanted->u.hook.fact[i];

        for (c = 0; fact->name[c] != 0 && c + 1 < sizeof name; c++) {
            name[c] = (char)(fact->name[c] >= 'A' && fact->name[c] <= 'Z' ? fact->name[c] + 32
                                                                          : fact->name[c]);
        }
        name[c] = 0;
        json_object_set_new(facts, name, text_json(fact->value != NULL ? fact->value : ""));
    }
    text = json_dumps(facts, JSON_COMPACT);
    json_decref(facts);
    return text;
}

/* ---- One after another --------------------------------------------------------------- */

static void all_over(struct hook *hook)
{
    char text[128];
    struct world_result result = {
        .outcome = WORLD_OK,
        .code = hook->no > 0   ? hook->no_code
                : hook->ok > 0 ? 0
                               : -1,
        .detail = hook->said.at,
        .out = hook->out.at,
        .out_len = hook->out.len,
        .err = hook->err.at,
        .err_len = hook->err.len,
        .cut = hook->cut,
    };

    if (hook->no > 0) {
        result.outcome = WORLD_FAIL;
    } else if (hook->unsaid > 0) {
        result.outcome = WORLD_UNKNOWN;
    } else if (hooks_role(hook->event) == HOOKS_PROVE && hook->ok == 0) {
        result.outcome = WORLD_UNKNOWN;
        hooks_say(
            hook, hook->directory,
            hook->not_mine > 0 ? "no hook is for this group" : "there is no hook to run");
    } else {
        snprintf(text, sizeof text, "%d hooks of %s ran", hook->ok, hook->event);
        result.detail = text;
    }
    live_request_end(&hook->head, &result);
}

static void run_next(struct hook *hook);

/* A program that could not be run, in better words than the shell's. */
static void explain(const struct hook *hook, const char *name, char *text, size_t size)
{
    char path[4096], what[200];

    snprintf(path, sizeof path, "%s/%s", hook->directory, name);
    if (hooks_complaint(path, what, sizeof what)[0] != '\0') {
        snprintf(text, size, "can't be run: %s", what);
    }
}

static void on_hooks_ended(void *arg, const struct child_result *child)
{
    struct hook *hook = arg;
    const char *name = hook->name[hook->next - 1];
    char text[256];
    struct world_hook_end end = {
        .said = !child->termed && child->code >= 0 && !CHILD_CODE_NOT_RUN(child->code),
        .code = child->code,
        .detail = child->code != 0 || child->termed ? text : "",
        .out = child->out,
        .err = child->err,
    };

    hook->child = NULL;
    event_del(hook->limit);
    hook->cut = !text_add(&hook->out, child->out, child->out_len) || hook->cut || child->cut;
    hook->cut = !text_add(&hook->err, child->err, child->err_len) || hook->cut;
    child_say(child, text, sizeof text);
    if (child->termed) {
        snprintf(text, sizeof text, "timed out after %.6g s", (double)hook->limit_ms / 1000);
    } else if (CHILD_CODE_NOT_RUN(child->code)) {
        explain(hook, name, text, sizeof text);
    }
    tell_end(hook, name, &end);
    if (!end.said) {
        could_not_say(hook, name, text);
    } else if (child->code == HOOKS_NOT_MINE) {
        hook->not_mine++;
    } else if (child->code != 0) {
        hook->no_code = hook->no == 0 ? child->code : hook->no_code;
        hook->no++;
        hooks_say(hook, name, text);
    } else {
        hook->ok++;
    }
    run_next(hook);
}

static void on_limit(evutil_socket_t fd, short what, void *arg)
{
    struct hook *hook = arg;
    const char *name = hook->name[hook->next - 1];
    struct child_result said;
    char text[64];

    (void)fd;
    (void)what;
    snprintf(text, sizeof text, "timed out after %.6g s, killed", (double)hook->limit_ms / 1000);
    child_peek(hook->child, &said);
    tell_end(
        hook, name, &(struct world_hook_end){.detail = text, .out = said.out, .err = said.err});
    child_stop(hook->child);
    hook->child = NULL;
    could_not_say(hook, name, text);
    run_next(hook);
}

/* Each program gets an equal share of the time that is left, so that one that hangs does
 * not eat the time of those behind it; a little is kept back to tell the result. */
static void set_limit(struct hook *hook)
{
    int64_t left_ms = hook->head.timeout_ms - (live_now_us() - hook->head.began_us) / 1000;
    struct timeval limit;

    hook->limit_ms = (left_ms - left_ms / 20) / (hook->n - hook->next);
    if (hook->limit_max_ms > 0 && hook->limit_ms > hook->limit_max_ms) {
        hook->limit_ms = hook->limit_max_ms;
    }
    hook->limit_ms = hook->limit_ms < 1 ? 1 : hook->limit_ms;
    limit = (struct timeval){hook->limit_ms / 1000, hook->limit_ms % 1000 * 1000};
    event_add(hook->limit, &limit);
}

static bool run_one(struct hook *hook, const char *name)
{
    const struct hooks_user *user = &hook->user;
    const struct rights_user as = {user->uid, user->gid, user->n_groups, user->group};
    char path[4096], why[256];
    const char *words[] = {path, NULL};
    struct child_setup setup = {
        .program =
            {.argv = words,
             .env = (const char *const *)hook->env,
             .sweep = true,
             .reaped = true,
             .user = user->other ? &as : NULL},
        .input = hook->json,
        .input_len = strlen(hook->json),
        .output_max = HOOKS_OUTPUT_MAX,
        .term_ms = hook->limit_ms - hook->limit_ms / 10,
        .runner = live_runner(hook->head.live),
        .done = on_hooks_ended,
        .arg = hook,
    };

    snprintf(path, sizeof path, "%s/%s", hook->directory, name);
    hook->child = child_start(live_children(hook->head.live), &setup, why, sizeof why);
    if (hook->child == NULL) {
        tell_end(hook, name, &(struct world_hook_end){.detail = why});
        could_not_say(hook, name, why);
    }
    return hook->child != NULL;
}

/* One that was asked did not say yes: what comes after it would prepare a move that is not made. */
static bool vetoed(const struct hook *hook)
{
    return hooks_role(hook->event) == HOOKS_ASKED && (hook->no > 0 || hook->unsaid > 0);
}

static void run_next(struct hook *hook)
{
    while (hook->next < hook->n && !vetoed(hook)) {
        const char *name = hook->name[hook->next];

        hook->program_began_us = live_now_us();
        set_limit(hook);
        hook->next++;
        if (run_one(hook, name)) {
            return;
        }
        event_del(hook->limit);
    }
    all_over(hook);
}

/* ---- The kind ------------------------------------------------------------------------ */

static bool hook_start(
    struct live_request *request, const struct world_request *wanted, char *why, size_t why_size)
{
    struct hook *hook = (struct hook *)request;
    const struct config *config = live_config(request->live);
    const char *event = wanted->u.hook.event;

    if (event == NULL || event[0] == 0 || event[0] == '.' || strchr(event, '/') != NULL ||
        strlen(event) >= sizeof hook->event) {
        snprintf(why, why_size, "not an event name: %.80s", event != NULL ? event : "");
        return false;
    }
    snprintf(hook->event, sizeof hook->event, "%s", event);
    /* The policy's own hooks have the policy's deadline. */
    hook->limit_max_ms = hooks_role(event) == HOOKS_PROVE ? 0 : config->hooks_deadline_ms;
    hook->user = *live_hooks_user(request->live);
    hook->ended = wanted->u.hook.ended;
    hook->ended_arg = wanted->u.hook.ended_arg;
    hook->limit = event_new(live_base(request->live), -1, 0, on_limit, hook);
    hook->directory = text_format(
        "%s/%s.d", config->hooks_directory != NULL ? config->hooks_directory : "", event);
    if (config->hooks_directory != NULL) {
        scan(hook);
    }
    if (hook->n > 0 && hook->user.problem[0] != 0) {
        snprintf(why, why_size, "%s", hook->user.problem);
        return false;
    }
    make_env(hook, wanted);
    hook->json =
        wanted->u.hook.json != NULL ? strdup(wanted->u.hook.json) : make_json(hook, wanted);
    run_next(hook);
    return true;
}

static void hook_at_deadline(struct live_request *request, struct world_result *result)
{
    struct hook *hook = (struct hook *)request;

    if (hook->next > 0) {
        hooks_say(hook, hook->name[hook->next - 1], "timed out, killed");
    }
    /* One said no: that stands, whatever the others would have said. */
    result->outcome = hook->no > 0 ? WORLD_FAIL : result->outcome;
    result->code = hook->no > 0 ? hook->no_code : -1;
    result->detail = hook->said.at;
    result->out = hook->out.at;
    result->out_len = hook->out.len;
    result->err = hook->err.at;
    result->err_len = hook->err.len;
    result->cut = hook->cut;
}

static void hook_stop(struct live_request *request)
{
    struct hook *hook = (struct hook *)request;
    int i;

    child_stop(hook->child);
    if (hook->limit != NULL) {
        event_free(hook->limit);
    }
    for (i = 0; i < hook->n; i++) {
        free(hook->name[i]);
    }
    for (i = 0; i < hook->n_env; i++) {
        free(hook->env[i]);
    }
    free(hook->directory);
    free(hook->json);
}

const struct live_kind live_kind_hook = {
    .size = sizeof(struct hook),
    .start = hook_start,
    .stop = hook_stop,
    .on_deadline = WORLD_UNKNOWN,
    .at_deadline = hook_at_deadline,
};

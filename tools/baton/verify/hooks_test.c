/* baton hooks test: the programs of an event, run by the same code, as the same user and with the
 * same deadlines as batond would, but with a sample of facts. */
#include "baton/cli/context.h"

#include "engine/controller/controller.h"
#include "live/exec/hooks.h"
#include "live/live.h"

#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define POLICY_HOOK_MS 30000 /* of hook "EVENT" in a policy */
#define LINES_MAX      20    /* of each stream of a program */

struct sample { /* what the facts are made of */
    const char *event, *group, *node, *other, *owner, *blocked, *address, *state, *why;
    const struct site *site;
    char floating_all[SITE_ADDRESSES_TEXT_MAX];
    char epoch[24];
};

struct test {
    const struct args *args;
    struct context context;
    json_t *status; /* of batond; NULL: it does not run */
    struct sample sample;
    json_t *hooks; /* what each program said */
    bool ended;
    enum world_outcome outcome;
    char detail[1024];
};

/* ---- The facts --------------------------------------------------------------------------- */

static const json_t *named(const json_t *list, const char *name)
{
    const json_t *item;
    size_t i;

    json_array_foreach(list, i, item)
    {
        if (strcmp(text_at(item, "name"), name) == 0) {
            return item;
        }
    }
    return NULL;
}

static bool is_one_of(const char *event, const char *const *events)
{
    while (*events != NULL && strcmp(event, *events) != 0) {
        events++;
    }
    return *events != NULL;
}

/* The owner is the true one where batond says who that is, so that a hook that follows it finds
 * all as it is. */
static enum baton_err make_sample(struct test *test, struct baton_error *error)
{
    const struct context_group *group = &test->context.group[0];
    const json_t *status = named(json_object_get(test->status, "groups"), group->config->name);
    struct sample *sample = &test->sample;
    const char *wanted = test->args->n_words > 1 ? test->args->word[1] : NULL;
    int i;

    sample->event = test->args->word[0];
    sample->group = group->config->name;
    sample->site = &group->site;
    site_addresses_text(sample->site, sample->floating_all);
    sample->owner = text_at(status, "active_node");
    sample->blocked = text_at(json_object_get(status, "blocked"), "name");
    if (sample->owner[0] == '\0') {
        sample->owner = group->config->node[0].name;
    }
    sample->node = wanted != NULL ? wanted : sample->owner;
    i = names_find(NODES_OF(group->config), sample->node);
    if (i == GROUP_NOBODY) {
        return baton_fail(
            error, BATON_NOT_FOUND, "%s: group %s has no node %s", test->context.config->file,
            sample->group, sample->node);
    }
    sample->other = group->config->node[(i + 1) % group->config->n_nodes].name;
    sample->address = group->config->node[i].address;
    snprintf(
        sample->epoch, sizeof sample->epoch, "%lld",
        (long long)(status != NULL ? int_at(status, "epoch") : 1));
    sample->state = strcmp(sample->node, sample->owner) == 0 ? "Active" : "Standby";
    sample->why = "a test by baton hooks test: nothing has happened";
    return BATON_OK;
}

/* As hook_queue.c gives them, or for a policy's own event lua/prelude.lua. */
static int make_facts(const struct test *test, struct world_pair *fact)
{
    static const char *const back[] = {"before-move", "failback", NULL};
    static const char *const moves[] = {"before-move", "failover", "failback", "completed",
                                        "cancelled",   "failed",   "up",       NULL};
    const struct sample *sample = &test->sample;
    bool is_move = is_one_of(sample->event, moves), is_down = strcmp(sample->event, "down") == 0;
    const struct site *site = sample->site;
    bool moved = strcmp(sample->event, "transition") == 0;
    int n = 0;

    fact[n++] = (struct world_pair){"EVENT", sample->event};
    fact[n++] = (struct world_pair){"GROUP", sample->group};
    fact[n++] = (struct world_pair){"NODE", sample->node};
    fact[n++] = (struct world_pair){"ACTIVE_NODE", sample->owner};
    fact[n++] = (struct world_pair){"EPOCH", sample->epoch};
    if (hooks_role(sample->event) == HOOKS_PROVE) {
        fact[n++] = (struct world_pair){"ADDRESS", sample->address};
        fact[n++] = (struct world_pair){"STATE", sample->state};
        fact[n++] = (struct world_pair){"FLOATING", site->floating};
        fact[n++] = (struct world_pair){"FLOATING_ALL", sample->floating_all};
        fact[n++] = (struct world_pair){"INTERFACE", site->interface};
        fact[n++] = (struct world_pair){"SHARE", site->share};
    } else {
        fact[n++] = (struct world_pair){"OLD_NODE", is_move   ? sample->other
                                                    : is_down ? sample->node
                                                              : ""};
        fact[n++] = (struct world_pair){"NEW_NODE", is_move ? sample->node : ""};
        fact[n++] = (struct world_pair){"BLOCKED", sample->blocked};
        fact[n++] = (struct world_pair){"FROM", moved ? "Standby" : ""};
        fact[n++] = (struct world_pair){"TO", moved ? "FailingOver" : ""};
        fact[n++] =
            (struct world_pair){"PLAN", is_one_of(sample->event, back) ? "failback" : "failover"};
        fact[n++] = (struct world_pair){"UNTIL", ""};
        fact[n++] = (struct world_pair){"WHY", sample->why};
        fact[n++] = (struct world_pair){"HEADLINE", ""};
    }
    if (!test->args->really) {
        fact[n++] = (struct world_pair){"TEST", "yes"};
    }
    return n;
}

/* ---- As it is shown: each program when it ends ---------------------------------------------- */

static void print_lines(FILE *out, const char *text)
{
    int lines = 0;

    while (*text != '\0') {
        size_t len = strcspn(text, "\n"), i;

        if (lines++ == LINES_MAX) {
            fputs("      …\n", out);
            return;
        }
        fputs("      ", out);
        for (i = 0; i < len; i++) {
            fputc((unsigned char)text[i] < ' ' ? ' ' : text[i], out);
        }
        fputc('\n', out);
        text += len + (text[len] == '\n');
    }
}

static const char *user_of(const struct test *test)
{
    const char *user = test->context.config->hooks_user;

    return user != NULL ? user : "?";
}

static void print_head(const struct test *test)
{
    const struct sample *sample = &test->sample;

    printf(
        "%s%s%s of %s, node %s, as user %s%s\n", print_bold(), sample->event, print_plain(),
        sample->group, sample->node, user_of(test),
        test->args->really ? "" : ", with BATON_TEST=yes");
    fflush(stdout);
}

static void print_hook(const json_t *hook)
{
    const json_t *code = json_object_get(hook, "code");
    const char *detail = text_at(hook, "detail");
    bool ok = bool_at(hook, "ok");
    char age[32], said[32] = "no answer";
    struct wrap fold;
    FILE *out = wrap_open(&fold);

    if (json_is_integer(code)) {
        snprintf(said, sizeof said, "exit %lld", (long long)json_integer_value(code));
    }
    fprintf(
        out, "  %s%-9s%s  %-24s %8s%s%s\n", print_colour(ok ? "ok" : "fail"), said, print_plain(),
        text_at(hook, "name"), date_span(int_at(hook, "ms"), age, sizeof age),
        json_is_integer(code) ? "" : "  ", json_is_integer(code) ? "" : detail);
    print_lines(out, text_at(hook, "out"));
    print_lines(out, text_at(hook, "err"));
    wrap_close(&fold);
    fflush(stdout);
}

/* ---- The run ----------------------------------------------------------------------------- */

static void on_program(void *arg, const struct world_hook_end *end)
{
    struct test *test = arg;
    json_t *code = end->said ? json_integer(end->code) : json_null();
    json_t *hook = json_pack(
        "{s:o,s:b,s:o,s:I,s:o,s:o,s:o}", "name", text_json(end->name), "ok",
        end->said && (end->code == 0 || end->code == HOOKS_NOT_MINE), "code", code, "ms",
        (json_int_t)(end->took_us / 1000), "detail", text_json(end->detail), "out",
        text_json(end->out), "err", text_json(end->err));

    if (!test->args->json) {
        print_hook(hook);
    }
    json_array_append_new(test->hooks, hook);
}

static void on_over(void *arg, uint64_t request, const struct world_result *result)
{
    struct test *test = arg;

    (void)request;
    test->ended = true;
    test->outcome = result->outcome;
    snprintf(test->detail, sizeof test->detail, "%s", result->detail);
}

static void hooks_test_run(struct test *test)
{
    struct world *world = test->context.world;
    const struct policy_table *table = policy_table(test->context.group[0].policy);
    struct world_pair fact[HOOKS_FACTS_MAX];
    struct world_request request = {.kind = WORLD_HOOK, .timeout_ms = CONTROLLER_HOOK_MS};

    if (hooks_role(test->sample.event) == HOOKS_ASKED) {
        request.timeout_ms = table->rules.status_deadline_ms;
    } else if (hooks_role(test->sample.event) == HOOKS_PROVE) {
        request.timeout_ms = POLICY_HOOK_MS;
    }
    request.group = test->sample.group;
    request.u.hook.event = test->sample.event;
    request.u.hook.wall_ms = world->ops->wall_ms(world);
    request.u.hook.fact = fact;
    request.u.hook.n_facts = make_facts(test, fact);
    request.u.hook.ended = on_program;
    request.u.hook.ended_arg = test;
    world_start(world, &request, on_over, test);
    while (!test->ended && !test->context.stopped) {
        context_turn(&test->context);
    }
}

static char *name_of(uid_t uid)
{
    char buffer[4096];
    struct passwd entry, *found = NULL;

    return getpwuid_r(uid, &entry, buffer, sizeof buffer, &found) == 0 && found != NULL
               ? strdup(entry.pw_name)
               : NULL;
}

/* Where the configuration names no user they run as HOOKS_USER, or where there is none as batond's
 * own, which may not be ours. */
static void take_user(struct test *test, uid_t daemon)
{
    struct config *config = test->context.config;
    struct hooks_user user;

    if (config->hooks_user == NULL) {
        hooks_user_find(NULL, false, &user, NULL);
        config->hooks_user =
            user.name[0] != '\0' ? strdup(user.name) : name_of(geteuid() == 0 ? daemon : geteuid());
        live_set_config(test->context.front.behind, config);
    }
}

/* ---- What came of it --------------------------------------------------------------------- */

static int hooks_test_finish(struct test *test)
{
    const struct args *args = test->args;
    const struct sample *sample = &test->sample;
    json_t *result;
    const json_t *hook;
    size_t i;
    bool ok = test->outcome == WORLD_OK;

    if (test->context.stopped) {
        return print_error(args, BATON_NO, "stopped", "stopped before the hooks had ended");
    }
    if (json_array_size(test->hooks) == 0) {
        return print_error(
            args, BATON_NO, "not-found",
            "no program is switched on for %s: see %s/%s.d, and baton-hooks(7)%s%s", sample->event,
            test->context.config->hooks_directory, sample->event, ok ? "" : "; ",
            ok ? "" : test->detail);
    }
    json_array_foreach(test->hooks, i, hook)
    {
        ok = ok && bool_at(hook, "ok");
    }
    result = json_pack(
        "{s:b,s:s,s:s,s:s,s:s,s:s,s:b,s:O}", "ok", ok, "event", sample->event, "group",
        sample->group, "node", sample->node, "active_node", sample->owner, "user", user_of(test),
        "really", args->really, "hooks", test->hooks);
    if (args->json) {
        print_json(result);
    }
    json_decref(result);
    return ok ? BATON_DONE : BATON_NO;
}

/* ---- The command ------------------------------------------------------------------------- */

/* Is there such an event, and may it be tried? BATON_DONE, or what has been said. */
static int hooks_test_check(const struct args *args)
{
    const char *event = args->word[0];
    size_t i;

    for (i = 0; i < hooks_n_events && strcmp(event, hooks_events[i].name) != 0; i++) {
    }
    if (hooks_role(event) != HOOKS_PROVE || (args->really && args->n_words > 1)) {
        return BATON_DONE;
    }
    if (i == hooks_n_events && !args->really) {
        return print_error(
            args, BATON_USAGE, "usage",
            "Baton has no event \"%s\": baton hooks lists them. If a policy asks for it, its hooks "
            "are run with --really and the name of a NODE only",
            event);
    }
    return print_error(
        args, BATON_NO, "refused",
        "the hooks of %s are not run by a test, because they would really act. To run them anyway: "
        "baton hooks test %s NODE --really",
        event, event);
}

int command_hooks_test(const struct args *args)
{
    struct test test = {.args = args, .hooks = json_array()};
    struct baton_error error = {0};
    uid_t daemon = geteuid();
    const char *group = args->group;
    enum baton_err err;
    int code = hooks_test_check(args);

    if (code != BATON_DONE) {
        json_decref(test.hooks);
        return code;
    }
    err = context_open(&test.context, args->config, group, &error);
    if (err == BATON_OK) {
        test.status = context_status(args, test.context.config, &daemon);
        err = make_sample(&test, &error);
    }
    if (err != BATON_OK) {
        code = print_error(args, BATON_USAGE, baton_err_name(error.code), "%s", error.text);
    } else {
        take_user(&test, daemon);
        if (!args->json) {
            print_head(&test);
        }
        hooks_test_run(&test);
        code = hooks_test_finish(&test);
    }
    json_decref(test.status);
    json_decref(test.hooks);
    context_close(&test.context);
    return code;
}

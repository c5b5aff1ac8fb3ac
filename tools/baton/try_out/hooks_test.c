/* baton hooks test: runs the hooks of an event with sample variables. The code, the user and the
 * timeouts are the same as in batond. */
#include "base/text.h"
#include "baton/cli/context.h"

#include "engine/controller/controller.h"
#include "live/exec/hooks.h"
#include "live/live.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define POLICY_HOOK_MS 30000 /* timeout of a hook that a Lua policy runs */
#define LINES_MAX      20    /* lines shown of a hook's stdout, and of its stderr */

struct sample { /* sample values for the hook's variables */
    const char *event, *group, *node, *other, *owner, *blocked, *address, *state;
    char floating_all[SITE_ADDRESSES_TEXT_MAX];
    char epoch[24];
};

struct test {
    const struct args *args;
    struct context context;
    json_t *status; /* batond's status; NULL if batond is not running */
    struct sample sample;
    json_t *hooks; /* array with the result of each hook */
    bool ended;
    enum world_outcome outcome;
    char detail[1024];
};

/* Chooses sample values for a hook's variables. Uses the real active node if batond reports one, so
 * that testing a hook that points traffic at the active node changes nothing. */
static enum baton_err choose_samples(struct test *test, struct baton_error *error)
{
    const struct context_group *group = &test->context.group[0];
    const json_t *status =
        json_find_item(json_object_get(test->status, "groups"), "name", group->config->name);
    struct sample *sample = &test->sample;
    const char *wanted = test->args->n_args > 1 ? test->args->arg[1] : NULL;
    int i;

    sample->event = test->args->arg[0];
    sample->group = group->config->name;
    site_format_floating_ips(&group->site, sample->floating_all);
    sample->owner = json_text_at(status, "active_node");
    sample->blocked = json_text_at(json_object_get(status, "blocked"), "name");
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
        (long long)(status != NULL ? json_int_at(status, "epoch") : 1));
    sample->state = strcmp(sample->node, sample->owner) == 0 ? "Active" : "Standby";
    return BATON_OK;
}

static const char *choose_result(const char *event)
{
    static const char *const results[] = {"completed", "cancelled", "failed", NULL};

    if (strcmp(event, "move-end") == 0) {
        return "completed";
    }
    return is_name_listed(event, results) ? event : "";
}

/* Fills `fact` with the environment variables that batond would pass to a hook for this event.
 * Returns their number. */
static int make_variables(const struct test *test, struct world_pair *fact)
{
    static const char *const back[] = {"before-move", "failback", NULL};
    static const char *const moves[] = {"before-move", "failover",  "failback",
                                        "completed",   "cancelled", "failed",
                                        "move-end",    "up",        NULL};
    const struct sample *sample = &test->sample;
    bool is_move = is_name_listed(sample->event, moves),
         is_down = strcmp(sample->event, "down") == 0;
    const struct site *site = &test->context.group[0].site;
    bool moved = strcmp(sample->event, "transition") == 0;
    int n = 0;

    fact[n++] = (struct world_pair){"EVENT", sample->event};
    fact[n++] = (struct world_pair){"GROUP", sample->group};
    fact[n++] = (struct world_pair){"NODE", sample->node};
    fact[n++] = (struct world_pair){"ADDRESS", sample->address};
    fact[n++] = (struct world_pair){"ACTIVE_NODE", sample->owner};
    fact[n++] = (struct world_pair){"EPOCH", sample->epoch};
    if (hooks_event_kind(sample->event) == HOOKS_CONFIRM) {
        fact[n++] = (struct world_pair){"STATE", sample->state};
        fact[n++] = (struct world_pair){"FLOATING", site->floating};
        fact[n++] = (struct world_pair){"FLOATING_ALL", sample->floating_all};
        fact[n++] = (struct world_pair){"INTERFACE", site->interface};
        fact[n++] = (struct world_pair){"SHARE", site->share};
    } else {
        const char *down_node = is_down ? sample->node : "";

        fact[n++] = (struct world_pair){"OLD_NODE", is_move ? sample->other : down_node};
        fact[n++] = (struct world_pair){"NEW_NODE", is_move ? sample->node : ""};
        fact[n++] = (struct world_pair){"BLOCKED", sample->blocked};
        fact[n++] = (struct world_pair){"FROM", moved ? "Standby" : ""};
        fact[n++] = (struct world_pair){"TO", moved ? "FailingOver" : ""};
        fact[n++] = (struct world_pair){"MOVE", is_name_listed(sample->event, back) ? "failback"
                                                                                    : "failover"};
        fact[n++] = (struct world_pair){"RESULT", choose_result(sample->event)};
        fact[n++] = (struct world_pair){"UNTIL", ""};
        fact[n++] = (struct world_pair){"WHY", "a test by baton hooks test: nothing has happened"};
        fact[n++] = (struct world_pair){"HEADLINE", ""};
    }
    if (!test->args->really) {
        fact[n++] = (struct world_pair){"TEST", "yes"};
    }
    return n;
}

static void print_hook_output(FILE *out, const char *text)
{
    int lines = 0;

    while (*text != '\0') {
        size_t len = strcspn(text, "\n");
        char *line;

        if (lines++ == LINES_MAX) {
            fputs("      …\n", out);
            return;
        }
        line = strndup(text, len);
        text_repair_utf8(line);
        text_replace_controls(line, "");
        fprintf(out, "      %s\n", line);
        free(line);
        text += len + (text[len] == '\n');
    }
}

static const char *get_hook_user(const struct test *test)
{
    const char *user = test->context.config->hooks_user;

    return user != NULL ? user : "?";
}

static void print_heading(const struct test *test)
{
    const struct sample *sample = &test->sample;

    printf(
        "%s%s%s of %s, node %s, as user %s%s\n", ansi_bold(), sample->event, ansi_reset(),
        sample->group, sample->node, get_hook_user(test),
        test->args->really ? "" : ", with BATON_TEST=yes");
    fflush(stdout);
}

static void print_hook_result(const json_t *hook)
{
    const json_t *code = json_object_get(hook, "code");
    const char *detail = json_text_at(hook, "detail");
    bool ok = json_bool_at(hook, "ok");
    char exit_text[32] = "no answer";
    struct wrap fold;
    FILE *out = wrap_open(&fold);

    if (json_is_integer(code)) {
        snprintf(exit_text, sizeof exit_text, "exit %lld", (long long)json_integer_value(code));
    }
    fprintf(
        out, "  %s%-9s%s  %-24s %8s%s%s\n", ansi_status_colour(ok ? "ok" : "fail"), exit_text,
        ansi_reset(), json_text_at(hook, "name"), json_duration_text(hook, "ms").text,
        json_is_integer(code) ? "" : "  ", json_is_integer(code) ? "" : detail);
    print_hook_output(out, json_text_at(hook, "out"));
    print_hook_output(out, json_text_at(hook, "err"));
    wrap_close(&fold);
    fflush(stdout);
}

static void on_hook_end(void *arg, const struct world_hook_end *end)
{
    struct test *test = arg;
    json_t *code = end->exited ? json_integer(end->code) : json_null();
    json_t *hook = json_pack(
        "{s:o,s:b,s:o,s:I,s:o,s:o,s:o}", "name", text_to_json(end->name), "ok",
        end->exited && (end->code == 0 || end->code == WORLD_HOOK_SKIPPED), "code", code, "ms",
        (json_int_t)(end->took_us / 1000), "detail", text_to_json(end->detail), "out",
        text_to_json(end->out), "err", text_to_json(end->err));

    if (!test->args->json) {
        print_hook_result(hook);
    }
    json_array_append_new(test->hooks, hook);
}

static void on_request_end(void *arg, uint64_t request, const struct world_result *result)
{
    struct test *test = arg;

    (void)request;
    test->ended = true;
    test->outcome = result->outcome;
    snprintf(test->detail, sizeof test->detail, "%s", result->detail);
}

static void run_test_hooks(struct test *test)
{
    static const char *const awaited[] = {"before-move", "before-stop", NULL};
    struct world *world = test->context.world;
    struct world_pair fact[HOOKS_FACTS_MAX];
    struct world_request request = {.kind = WORLD_HOOK, .timeout_ms = CONTROLLER_HOOK_MS};

    if (is_name_listed(test->sample.event, awaited)) {
        request.timeout_ms = GROUP_HOOKS_MS;
    } else if (hooks_event_kind(test->sample.event) == HOOKS_CONFIRM) {
        request.timeout_ms = POLICY_HOOK_MS;
    }
    request.group = test->sample.group;
    request.u.hook.event = test->sample.event;
    request.u.hook.wall_ms = world->ops->wall_ms(world);
    request.u.hook.fact = fact;
    request.u.hook.n_facts = make_variables(test, fact);
    request.u.hook.ended = on_hook_end;
    request.u.hook.ended_arg = test;
    world_start(world, &request, on_request_end, test);
    while (!test->ended && !test->context.stopped) {
        context_poll(&test->context);
    }
}

/* Sets the user that runs the hooks, unless the configuration names one: HOOKS_USER if that account
 * exists, else batond's user, who may differ from the current user. */
static void set_hook_user(struct test *test, uid_t daemon)
{
    struct config *config = test->context.config;
    struct hooks_user user;

    if (config->hooks_user == NULL) {
        uid_t fallback = geteuid() == 0 ? daemon : geteuid();

        (void)hooks_find_user(NULL, false, &user, NULL);
        config->hooks_user = config_adopt_text(
            config, user.name[0] != '\0' ? strdup(user.name) : context_user_name(fallback));
        live_set_config(test->context.front.behind, config);
    }
}

static int report_result(struct test *test)
{
    const struct args *args = test->args;
    const struct sample *sample = &test->sample;
    const json_t *hook;
    size_t i;
    bool ok = test->outcome == WORLD_OK;

    if (test->context.stopped) {
        return print_error(args, BATON_NO, "stopped", "interrupted before the hooks had finished");
    }
    if (json_array_size(test->hooks) == 0) {
        return print_error(
            args, BATON_NO, "not-found",
            "no hook is enabled for the event %s: see %s/%s.d, and baton-hooks(7)%s%s",
            sample->event, test->context.config->hooks_directory, sample->event, ok ? "" : "; ",
            ok ? "" : test->detail);
    }
    json_array_foreach(test->hooks, i, hook)
    {
        ok = ok && json_bool_at(hook, "ok");
    }
    if (args->json) {
        print_owned_json(json_pack(
            "{s:b,s:s,s:s,s:s,s:s,s:s,s:b,s:O}", "ok", ok, "event", sample->event, "group",
            sample->group, "node", sample->node, "active_node", sample->owner, "user",
            get_hook_user(test), "really", args->really, "hooks", test->hooks));
    }
    return ok ? BATON_DONE : BATON_NO;
}

/* Checks that the event exists and may be tested. Returns BATON_DONE, or prints an error and
 * returns its exit code. */
static int check_event(const struct args *args)
{
    const char *event = args->arg[0];

    if (hooks_event_kind(event) != HOOKS_CONFIRM || (args->really && args->n_args > 1)) {
        return BATON_DONE;
    }
    if (names_find(NAMES_OF(hooks_events, (int)hooks_n_events), event) < 0 && !args->really) {
        return print_error(
            args, BATON_USAGE, "usage",
            "Baton has no event \"%s\": baton hooks lists them. To run the hooks of a policy's "
            "custom event, name a NODE and add --really",
            event);
    }
    return print_error(
        args, BATON_NO, "refused",
        "the hooks of %s are not run by a test, because they would really act. To run them anyway: "
        "baton hooks test %s NODE --really",
        event, event);
}

static int test_event(const struct args *args)
{
    struct test test = {.args = args, .hooks = json_array()};
    struct baton_error error = {0};
    uid_t daemon = geteuid();
    enum baton_err err;
    int code = check_event(args);

    if (code != BATON_DONE) {
        json_decref(test.hooks);
        return code;
    }
    err = context_load(&test.context, args->config, args->group, &error);
    if (err == BATON_OK) {
        test.status = context_fetch_status(args, test.context.config, &daemon);
        err = choose_samples(&test, &error);
    }
    if (err != BATON_OK) {
        code = print_error(args, BATON_USAGE, baton_err_name(error.code), "%s", error.text);
    } else {
        set_hook_user(&test, daemon);
        if (!args->json) {
            print_heading(&test);
        }
        run_test_hooks(&test);
        code = report_result(&test);
    }
    json_decref(test.status);
    json_decref(test.hooks);
    context_fini(&test.context);
    return code;
}

int command_hooks_test(const struct args *args)
{
    return strcmp(args->arg[0], "notify") == 0 ? command_notify_test(args) : test_event(args);
}

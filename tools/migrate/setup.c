/* baton init, baton migrate: load the group, ask, run its steps. */
#include "setup.h"
#include "baton/cli/context.h"

#include "base/text.h"
#include "check/loader.h"
#include "engine/shadow/shadow.h"
#include "live/live.h"
#include "rewriter.h"

#include <errno.h>
#include <event2/event.h>
#include <limits.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define CONFIG_DEFAULT "/etc/baton/baton.xml"
#define STATUS_MS      10000 /* for batond to say whether it controls the group */

/* ---- May it act? ------------------------------------------------------------------------- */

/* Does anybody listen there? EACCES and the like are not known to be nobody. */
static bool nobody_listens(const char *socket_path)
{
    return !client_listens(socket_path) &&
           (errno == ENOENT || errno == ECONNREFUSED || errno == ENOTDIR);
}

static json_t *ask_status(const struct args *args, const char *group)
{
    struct client *client = client_open(args);
    json_t *answer = NULL;
    bool gone;

    if (client != NULL) {
        answer = client_say(client, client_status(group), STATUS_MS, &gone);
        client_close(client);
    }
    return answer;
}

static enum baton_err ask_daemon(
    const struct setup *setup, const char *socket, struct baton_error *error)
{
    const char *name = setup->group->name;
    struct args args = *setup->args;
    enum baton_err err = BATON_OK;
    const json_t *group;
    json_t *answer;

    args.socket = socket;
    if (nobody_listens(socket)) {
        return BATON_OK;
    }
    answer = ask_status(&args, name);
    if (answer == NULL) {
        return baton_fail(
            error, BATON_REFUSED,
            "batond at %s does not say whether it controls %s; as long as it might, nothing is "
            "changed",
            socket, name);
    }
    group = json_array_get(json_object_get(answer, "groups"), 0);
    if (bool_at(answer, "ok") && group != NULL && !bool_at(group, "paused")) {
        err = baton_fail(
            error, BATON_REFUSED,
            "batond controls %s, and would move it meanwhile. Pause it first: baton pause %s", name,
            name);
    } else if (
        !bool_at(answer, "ok") &&
        strcmp(text_at(json_object_get(answer, "error"), "code"), "not-found") != 0) {
        err = baton_fail(
            error, BATON_REFUSED, "batond at %s does not say whether it controls %s: %s", socket,
            name, text_at(json_object_get(answer, "error"), "text"));
    }
    json_decref(answer);
    return err;
}

/* The configuration knows its batond, whatever other one the person speaks with. */
enum baton_err setup_may_act(const struct setup *setup, struct baton_error *error)
{
    const char *named = setup->args->socket;
    enum baton_err err = ask_daemon(setup, setup->config->control_socket, error);

    return err != BATON_OK || strcmp(named, SOCKET_DEFAULT) == 0 ? err
                                                                 : ask_daemon(setup, named, error);
}

/* ---- Loading ----------------------------------------------------------------------------- */

static enum baton_err setup_find_group(struct setup *setup, struct baton_error *error)
{
    const char *name = args_group(setup->args);
    int i;

    if (name == NULL && setup->config->n_groups != 1) {
        return baton_fail(
            error, BATON_INVALID, "%s has %d groups: name one, such as %s", setup->config->file,
            setup->config->n_groups, setup->config->group[0].name);
    }
    for (i = 0; i < setup->config->n_groups; i++) {
        if (name == NULL || strcmp(setup->config->group[i].name, name) == 0) {
            setup->group = &setup->config->group[i];
            return BATON_OK;
        }
    }
    return baton_fail(
        error, BATON_NOT_FOUND, "%s: there is no group %s", setup->config->file, name);
}

/* The folder of the records; ssh's sockets are in it too, apart from a daemon's. */
static void own_state(struct setup *setup)
{
    struct config *config = setup->config;

    setup->daemon_state = config->state_directory;
    config->state_directory = text_format("%s/" RECORD_FOLDER, setup->daemon_state);
    config->log_to = CONFIG_LOG_STDERR;
    config->log_level = WORLD_WARNING;
}

/* A dry run makes nothing where the records are. */
static enum baton_err own_folder(struct setup *setup, struct baton_error *error)
{
    snprintf(setup->folder, sizeof setup->folder, "/tmp/baton-plan-XXXXXX");
    if (mkdtemp(setup->folder) == NULL) {
        setup->folder[0] = '\0';
        return baton_fail(error, BATON_IO, "can't make a folder in /tmp: %s", strerror(errno));
    }
    free(setup->config->state_directory);
    setup->config->state_directory = strdup(setup->folder);
    return BATON_OK;
}

static void on_signal(evutil_socket_t signal, short what, void *arg)
{
    struct setup *setup = arg;

    (void)signal;
    (void)what;
    setup->stopped = setup->stopped || !setup->finishes;
}

/* A terminal that is closed is one more way to say stop, but not for nohup(1). */
static enum baton_err hear_signals(struct setup *setup, struct baton_error *error)
{
    const int numbers[] = {SIGINT, SIGTERM, SIGHUP};
    struct sigaction before;
    int i;

    for (i = 0; i < 3; i++) {
        if (numbers[i] == SIGHUP && sigaction(SIGHUP, NULL, &before) == 0 &&
            before.sa_handler == SIG_IGN) {
            continue;
        }
        setup->signals[i] = evsignal_new(setup->base, numbers[i], on_signal, setup);
        if (event_add(setup->signals[i], NULL) != 0) {
            return baton_fail(error, BATON_IO, "can't listen for signals: %s", strerror(errno));
        }
    }
    return BATON_OK;
}

static void on_tick(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    setup_output_tick(arg);
}

static enum baton_err make_world(struct setup *setup, struct baton_error *error)
{
    struct live_setup live = {
        .config = setup->config, .state_directory = setup->daemon_state, .patient = true};
    struct timeval second = {1, 0};
    enum baton_err err;

    setup->base = live.base = event_base_new();
    if (setup->base == NULL) {
        return baton_fail(error, BATON_IO, "can't make the event loop");
    }
    err = live_new(&live, &setup->live, error);
    if (err != BATON_OK) {
        return err;
    }
    if (setup->args->dry_run) {
        setup->shadow = shadow_new(setup->live);
    }
    setup->world = watch_new(
        setup->shadow != NULL ? setup->shadow : setup->live, setup_output_progress, setup);
    setup->tick = event_new(setup->base, -1, EV_PERSIST, on_tick, setup);
    event_add(setup->tick, &second);
    return hear_signals(setup, error);
}

/* The policy looks at a group in which nothing is known yet. */
static void make_group(struct setup *setup)
{
    struct group_setup group = {
        .site = policy_of_site(setup->policy),
        .rules = &policy_table(setup->policy)->rules,
        .memory = {.owner = GROUP_NOBODY},
        .now_ms = world_now_ms(setup->world),
    };

    setup->state = group_new(&group);
    policy_bind(setup->policy, setup->state);
}

/* As the policy names it, and the record. */
static const char *list_of(const struct setup *setup)
{
    return setup->which == POLICY_CLEAN ? "clean" : setup->name;
}

static bool is_for(const struct setup *setup, const struct policy_step *step, int node)
{
    const struct config_node *nodes = setup->group->node;
    int primary = 0, i;

    for (i = 1; i < setup->group->n_nodes; i++) {
        primary = nodes[i].priority < nodes[primary].priority ? i : primary;
    }
    switch (step->on) {
    case POLICY_ON_GROUP:
        return node == 0;
    case POLICY_ON_EACH:
        return true;
    case POLICY_ON_PRIMARY:
        return node == primary;
    case POLICY_ON_STANDBYS:
        return node != primary;
    }
    return false;
}

static enum baton_err make_units(struct setup *setup, struct baton_error *error)
{
    int n_steps, i, node;
    const struct policy_step *steps = policy_steps(setup->policy, setup->which, &n_steps);

    if (n_steps == 0) {
        return baton_fail(
            error, BATON_NOT_FOUND, "%s: this policy has no steps for baton %s (%s = { … })",
            setup->group->policy_file, setup->name, list_of(setup));
    }
    setup->unit = calloc((size_t)n_steps * GROUP_NODES_MAX, sizeof *setup->unit);
    for (i = 0; i < n_steps; i++) {
        for (node = 0; node < setup->group->n_nodes; node++) {
            if (is_for(setup, &steps[i], node)) {
                struct setup_unit *unit = &setup->unit[setup->n_units++];

                unit->step = &steps[i];
                unit->index = POLICY_STEP_INDEX(setup->which, i);
                unit->node = node;
                unit->on = steps[i].on == POLICY_ON_GROUP ? "" : setup->group->node[node].name;
                unit->number = setup->n_units;
            }
        }
    }
    return BATON_OK;
}

static enum baton_err read_config(struct setup *setup, struct baton_error *error)
{
    const char *file = setup->args->config != NULL ? setup->args->config : CONFIG_DEFAULT;
    enum baton_err err = config_load(file, &setup->config, error);

    if (err == BATON_OK && setup->config->peers != NULL) {
        return baton_fail(
            error, BATON_REFUSED,
            "%s: has <peers>, where each Baton acts on its own node only. For baton %s write a "
            "configuration without <peers>, whose nodes are entered by <ssh> or <winrm>, and name "
            "it by --config",
            file, setup->name);
    }
    if (err == BATON_OK) { /* as batond, which refuses what others may write */
        config_free(setup->config);
        setup->config = NULL;
        err = config_load_as(file, NULL, &setup->config, error);
    }
    return err;
}

static enum baton_err setup_load(struct setup *setup, struct baton_error *error)
{
    enum baton_err err = read_config(setup, error);

    if (err == BATON_OK) {
        err = setup_find_group(setup, error);
    }
    if (err == BATON_OK) {
        context_name_user(setup->config);
        own_state(setup);
        err = record_open(
            setup->daemon_state, setup->group->name, list_of(setup), setup->args->dry_run,
            &setup->record, error);
    }
    if (err == BATON_OK) { /* who writes another record is somebody else */
        setenv("BATON_RECORD", setup->config->state_directory, 1);
    }
    if (err == BATON_OK && setup->args->dry_run) {
        err = own_folder(setup, error);
    }
    if (err == BATON_OK) {
        err = make_world(setup, error);
    }
    if (err == BATON_OK) {
        struct loader_want want =
            loader_want_group(setup->config, setup->group, setup->world, &setup->site);

        want.add_globals = rewriter_register;
        err = loader_policy(&want, &setup->policy, error);
    }
    if (err == BATON_OK) {
        make_group(setup);
        err = make_units(setup, error);
    }
    return err;
}

static void unload(struct setup *setup)
{
    policy_free(setup->policy);
    group_free(setup->state);
    watch_free(setup->world);
    if (setup->shadow != NULL) {
        shadow_free(setup->shadow);
    }
    live_free(setup->live);
    free(setup->daemon_state);
    for (int i = 0; i < 3; i++) {
        if (setup->signals[i] != NULL) {
            event_free(setup->signals[i]);
        }
    }
    if (setup->tick != NULL) {
        event_free(setup->tick);
    }
    if (setup->base != NULL) {
        event_base_free(setup->base);
    }
    if (setup->folder[0] != '\0') {
        rmdir(setup->folder); /* the world has taken away what it had there */
    }
    record_close(setup->record);
    free(setup->unit);
    config_free(setup->config);
}

/* ---- The command ------------------------------------------------------------------------- */

static bool is_finished(const struct setup *setup)
{
    int i;

    for (i = 0; i < setup->n_units; i++) {
        switch (record_state(setup->record, setup->unit[i].step->name, setup->unit[i].on)) {
        case RECORD_DONE:
        case RECORD_ALREADY:
        case RECORD_SKIPPED:
            break;
        default:
            return false;
        }
    }
    return true;
}

static void tell_first(const struct setup *setup)
{
    const struct args *args = setup->args;
    char nodes[GROUP_NODES_MAX * (GROUP_NAME_MAX + 16)] = "";
    size_t used = 0;
    int i;

    for (i = 0; i < setup->group->n_nodes; i++) {
        used += (size_t)snprintf(
            nodes + used, sizeof nodes - used, "%s%s%s", i > 0 ? ", " : "",
            setup->group->node[i].name, i == 0 ? " (primary)" : "");
    }
    setup_output_print(
        setup, "%sbaton %s%s %s%s: %s%d steps on %s.%s", print_bold(), setup->name,
        args->undo ? " --undo" : "", setup->group->name, print_plain(),
        args->undo ? "undoing at most " : "", setup->n_units, nodes,
        args->dry_run ? " This is a dry run: nothing is changed." : "");
    if (!args->dry_run) {
        setup_output_print(
            setup, "What has been done is written to %s.", record_file(setup->record));
    }
}

/* The runner's own question, before anything is changed. */
static enum baton_err setup_begin(struct setup *setup, struct baton_error *error)
{
    char line[64];

    if (setup->args->yes) {
        return BATON_OK;
    }
    if (!setup_can_ask(setup)) {
        return baton_fail(
            error, BATON_REFUSED,
            "there is no terminal to ask on: add --yes to begin, or --dry-run to see what would "
            "change");
    }
    if (!setup_ask(setup, "Begin? [y/N] ", line, sizeof line) ||
        (strcasecmp(line, "y") != 0 && strcasecmp(line, "yes") != 0)) {
        return baton_fail(error, BATON_REFUSED, "nothing was begun");
    }
    return BATON_OK;
}

static int run_setup_command(struct setup *setup)
{
    const struct args *args = setup->args;
    struct baton_error error = {0};
    enum baton_err err = BATON_OK;

    if (args->undo && record_is_empty(setup->record)) {
        return setup_output_last(
            setup, BATON_DONE, "", "There is nothing to take back: %s records no step.",
            record_file(setup->record));
    }
    tell_first(setup);
    if (args->dry_run) {
        return args->undo ? setup_undo(setup) : setup_dry_run(setup);
    }
    if (args->undo || !is_finished(setup)) {
        err = setup_may_act(setup, &error);
        if (err == BATON_OK) {
            err = setup_begin(setup, &error);
        }
        if (err != BATON_OK) {
            return setup_output_last(setup, BATON_NO, baton_err_name(err), "%s", error.text);
        }
    }
    return args->undo ? setup_undo(setup) : setup_run(setup);
}

static int command(const struct args *args, enum policy_setup which, const char *name)
{
    struct setup setup = {.args = args, .which = which, .name = name};
    struct baton_error error = {0};
    int code;

    if (setup_load(&setup, &error) != BATON_OK) {
        code = print_error(args, BATON_NO, baton_err_name(error.code), "%s", error.text);
    } else {
        code = run_setup_command(&setup);
    }
    unload(&setup);
    return code;
}

int command_init(const struct args *args)
{
    return command(args, POLICY_INIT, "init");
}

int command_migrate(const struct args *args)
{
    return args->clean ? command(args, POLICY_CLEAN, "migrate --clean")
                       : command(args, POLICY_MIGRATE, "migrate");
}

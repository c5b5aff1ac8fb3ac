#include "context.h"

#include "check/loader.h"
#include "live/live.h"

#include <errno.h>
#include <event2/event.h>
#include <ftw.h>
#include <pwd.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define TICK_US   200000
#define STATUS_MS 5000

/* ---- The world --------------------------------------------------------------------------- */

static void on_signal(evutil_socket_t signal, short what, void *arg)
{
    struct context *context = arg;

    (void)signal;
    (void)what;
    context->stopped = true;
}

static void on_tick(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    (void)arg;
}

/* The sockets of ssh and the trial token of a local node are in a temporary directory. */
static enum baton_err own_folder(struct context *context, struct baton_error *error)
{
    snprintf(context->folder, sizeof context->folder, "/tmp/baton-look-XXXXXX");
    if (mkdtemp(context->folder) == NULL) {
        context->folder[0] = '\0';
        return baton_fail(error, BATON_IO, "can't make a folder in /tmp: %s", strerror(errno));
    }
    context->state = context->config->state_directory;
    context->config->state_directory = strdup(context->folder);
    context->config->log_to = CONFIG_LOG_STDERR;
    context->config->log_level = WORLD_ALERT;
    return BATON_OK;
}

static enum baton_err make_world(struct context *context, struct baton_error *error)
{
    struct live_setup live = {
        .config = context->config, .state_directory = context->state, .patient = true};
    struct timeval tick = {0, TICK_US};
    enum baton_err err;

    context->base = live.base = event_base_new();
    if (context->base == NULL) {
        return baton_fail(error, BATON_IO, "can't make the event loop");
    }
    err = live_new(&live, &context->world, error);
    if (err != BATON_OK) {
        return err;
    }
    world_proxy_init(&context->front, context->world);
    context->world = &context->front.world;
    context->signals[0] = evsignal_new(context->base, SIGINT, on_signal, context);
    context->signals[1] = evsignal_new(context->base, SIGTERM, on_signal, context);
    context->tick = event_new(context->base, -1, EV_PERSIST, on_tick, context);
    event_add(context->tick, &tick);
    if (event_add(context->signals[0], NULL) != 0 || event_add(context->signals[1], NULL) != 0) {
        return baton_fail(error, BATON_IO, "can't listen for signals: %s", strerror(errno));
    }
    return BATON_OK;
}

void context_turn(struct context *context)
{
    event_base_loop(context->base, EVLOOP_ONCE);
}

/* ---- Groups ------------------------------------------------------------------------------ */

/* The policy looks at a group in which nothing is known yet. */
static void make_state(struct context *context, struct context_group *group)
{
    struct group_setup setup = {
        .site = policy_of_site(group->policy),
        .rules = &policy_table(group->policy)->rules,
        .memory = {.owner = GROUP_NOBODY},
        .now_ms = world_now_ms(context->world),
    };

    group->state = group_new(&setup);
    policy_bind(group->policy, group->state);
}

static enum baton_err add_group(
    struct context *context, const struct config_group *config, struct baton_error *error)
{
    struct context_group *group = &context->group[context->n_groups++];
    enum baton_err err;

    group->config = config;
    group->self = context->config->peers != NULL ? config->self : GROUP_NOBODY;
    err =
        loader_group(context->config, config, context->world, &group->site, &group->policy, error);
    if (err == BATON_OK) {
        make_state(context, group);
    }
    return err;
}

static enum baton_err add_groups(
    struct context *context, const char *name, struct baton_error *error)
{
    const struct config *config = context->config;
    enum baton_err err = BATON_OK;
    int i;

    context->group = calloc((size_t)config->n_groups + 1, sizeof *context->group);
    for (i = 0; i < config->n_groups && err == BATON_OK; i++) {
        const struct config_group *group = &config->group[i];

        if (name != NULL ? strcmp(group->name, name) == 0 : config_is_ours(config, group)) {
            err = add_group(context, group, error);
        }
    }
    if (err == BATON_OK && context->n_groups == 0) {
        return name != NULL
                   ? baton_fail(
                         error, BATON_NOT_FOUND, "%s: there is no group %s", config->file, name)
                   : baton_fail(
                         error, BATON_NOT_FOUND, "%s: none of its groups is enabled here",
                         config->file);
    }
    return err;
}

/* ---- Life -------------------------------------------------------------------------------- */

static enum baton_err read_config(
    struct context *context, const char *file, struct baton_error *error)
{
    enum baton_err err = config_load(file, &context->config, error);

    if (err == BATON_OK && context->config->peers != NULL) { /* then it is to be one of the nodes */
        config_free(context->config);
        context->config = NULL;
        err = config_load_as(file, NULL, &context->config, error);
    }
    return err;
}

void context_name_user(struct config *config)
{
    char buffer[4096];
    struct passwd entry, *owner = NULL;
    struct stat state;

    if (config->user == NULL && geteuid() == 0 && stat(config->state_directory, &state) == 0 &&
        state.st_uid != 0 && getpwuid_r(state.st_uid, &entry, buffer, sizeof buffer, &owner) == 0 &&
        owner != NULL) {
        config->user = strdup(entry.pw_name);
    }
}

enum baton_err context_open_world(
    struct context *context, const char *file, struct baton_error *error)
{
    enum baton_err err;

    memset(context, 0, sizeof *context);
    err = read_config(context, file != NULL ? file : CONTEXT_CONFIG, error);
    if (err == BATON_OK) {
        context_name_user(context->config);
        err = own_folder(context, error);
    }
    if (err == BATON_OK) {
        err = make_world(context, error);
    }
    return err;
}

enum baton_err context_open(
    struct context *context, const char *file, const char *name, struct baton_error *error)
{
    enum baton_err err = context_open_world(context, file, error);

    return err == BATON_OK ? add_groups(context, name, error) : err;
}

static int remove_entry(const char *path, const struct stat *info, int type, struct FTW *place)
{
    (void)info;
    (void)type;
    (void)place;
    return remove(path);
}

void context_close(struct context *context)
{
    int i;

    for (i = 0; i < context->n_groups; i++) {
        policy_free(context->group[i].policy);
        group_free(context->group[i].state);
    }
    live_free(context->front.behind);
    for (i = 0; i < 2; i++) {
        if (context->signals[i] != NULL) {
            event_free(context->signals[i]);
        }
    }
    if (context->tick != NULL) {
        event_free(context->tick);
    }
    if (context->base != NULL) {
        event_base_free(context->base);
    }
    if (context->folder[0] != '\0') {
        nftw(context->folder, remove_entry, 4, FTW_DEPTH | FTW_PHYS | FTW_MOUNT);
    }
    config_free(context->config);
    free(context->group);
    free(context->state);
}

/* ---- What batond says -------------------------------------------------------------------- */

json_t *context_status(const struct args *asked, const struct config *config, uid_t *uid)
{
    struct args args = *asked;
    struct client *client;
    json_t *answer;
    bool gone;

    if (strcmp(args.socket, SOCKET_DEFAULT) == 0) { /* nobody named another */
        args.socket = config->control_socket;
    }
    client = client_listens(args.socket) ? client_open(&args) : NULL;
    if (client == NULL) {
        return NULL;
    }
    if (uid != NULL) {
        *uid = client_uid(client);
    }
    answer = client_say(client, client_status(NULL), STATUS_MS, &gone);
    client_close(client);
    return answer;
}

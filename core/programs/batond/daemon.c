/* Start, run and end. */
#include "base/text.h"
#include "engine/shadow/shadow.h"
#include "programs/batond/internal.h"
#include "programs/batond/notify.h"

#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

/* ---- Configurations ------------------------------------------------------------------- */

struct daemon_config *daemon_config_use(struct daemon_config *config)
{
    config->users++;
    return config;
}

void daemon_config_drop(struct daemon_config *config)
{
    if (config == NULL || --config->users > 0) {
        return;
    }
    config_free(config->config);
    free(config);
}

/* Take `*text` and add to it. */
static void extend(char **text, const char *more)
{
    char *longer = text_format("%s%s", *text, more);

    free(*text);
    *text = longer;
}

enum baton_err daemon_config_load(
    const struct daemon_setup *setup, struct daemon_config **out, struct baton_error *error)
{
    struct daemon_config *config = calloc(1, sizeof *config);
    enum baton_err err;

    config->read_ms = (int64_t)time(NULL) * 1000;
    err = config_load_as(setup->config_file, setup->node, &config->config, error);
    if (err != BATON_OK) {
        free(config);
        return err;
    }
    config->users = 1;
    if (setup->shadow) { /* beside the one that acts */
        extend(&config->config->state_directory, "/shadow");
        extend(&config->config->control_socket, ".shadow");
        config->config->api.port++;
    }
    *out = config;
    return BATON_OK;
}

/* ---- Log ------------------------------------------------------------------------------ */

void daemon_log(
    struct daemon *daemon, enum world_level level, const char *group, const char *format, ...)
{
    char text[BATON_ERROR_TEXT_MAX + 256];
    struct world_log line = {.level = level, .group = group, .event = "daemon", .text = text};
    va_list args;

    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    daemon->world->ops->log(daemon->world, &line);
}

/* ---- Events --------------------------------------------------------------------------- */

static void on_end(evutil_socket_t signal, short what, void *arg)
{
    struct daemon *daemon = arg;

    (void)what;
    daemon_log(
        daemon, WORLD_INFO, NULL, "%s: ending%s", signal == SIGTERM ? "SIGTERM" : "SIGINT",
        daemon->config->config->peers == NULL ? "; every service stays where it is" : "");
    peer_mode_log_end(daemon);
    notify_send("STOPPING=1");
    if (daemon->shared != NULL) {
        pool_mode_end(daemon->shared);
    } else {
        event_base_loopbreak(daemon->base);
    }
}

static void on_hangup(evutil_socket_t signal, short what, void *arg)
{
    (void)signal;
    (void)what;
    daemon_reload(arg, NULL, NULL);
}

static void on_watchdog(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    (void)arg;
    notify_send("WATCHDOG=1");
}

static enum baton_err add_events(struct daemon *daemon, struct baton_error *error)
{
    static const int number[DAEMON_SIGNALS] = {SIGTERM, SIGINT, SIGHUP};
    int64_t watchdog_us = notify_watchdog_us() / 2;
    struct timeval every = {watchdog_us / 1000000, watchdog_us % 1000000};
    int i;

    for (i = 0; i < DAEMON_SIGNALS; i++) {
        daemon->signal[i] =
            evsignal_new(daemon->base, number[i], i == DAEMON_HUP ? on_hangup : on_end, daemon);
        if (evsignal_add(daemon->signal[i], NULL) != 0) {
            return baton_fail(error, BATON_IO, "can't listen for signal %d", number[i]);
        }
    }
    daemon->watchdog = event_new(daemon->base, -1, EV_PERSIST, on_watchdog, daemon);
    if (watchdog_us > 0) {
        event_add(daemon->watchdog, &every);
    }
    return BATON_OK;
}

/* ---- Life ----------------------------------------------------------------------------- */

/* The shadow's own folder is in the configured one, which may not be there yet. */
static void make_parent(const char *directory)
{
    char *parent = strdup(directory);
    char *slash = strrchr(parent, '/');

    if (slash != NULL && slash != parent) {
        *slash = '\0';
        mkdir(parent, 0700); /* where that fails, what follows does, and says why */
    }
    free(parent);
}

static enum baton_err open_world(struct daemon *daemon, struct baton_error *error)
{
    const struct config *config = daemon->config->config;
    struct journal_setup journal = {
        .directory = config->state_directory, .keep_ms = config->keep_ms};
    struct live_setup live = {.config = config, .runner = daemon->runner};
    struct event_config *how = event_config_new();
    enum baton_err err;

    /* A probe each 0.2 s wants better than the tick of the coarse clock. */
    event_config_set_flag(how, EVENT_BASE_FLAG_PRECISE_TIMER);
    daemon->base = event_base_new_with_config(how);
    event_config_free(how);
    if (daemon->base == NULL) {
        return baton_fail(error, BATON_IO, "can't make the event loop");
    }
    if (daemon->setup.shadow) {
        make_parent(config->state_directory);
    }
    journal.base = live.base = daemon->base;
    err = journal_open(&journal, &daemon->journal, error);
    if (err != BATON_OK) {
        return err;
    }
    live.journal = daemon->journal;
    err = live_new(&live, &daemon->live, error);
    daemon->world = daemon->live;
    daemon->expiry = certificate_expiry_new(config, config->state_directory, daemon->live);
    daemon->etcd_health = err == BATON_OK ? etcd_health_new(config, daemon->live) : NULL;
    if (err == BATON_OK && daemon->setup.shadow) {
        daemon->world = shadow_new(daemon->live);
    }
    return err;
}

enum baton_err daemon_new(
    const struct daemon_setup *setup, struct daemon **out, struct baton_error *error)
{
    struct daemon *daemon = calloc(1, sizeof *daemon);
    struct control_setup control = {.reload = daemon_reload, .reload_skipped = reload_skipped};
    enum baton_err err;

    daemon->setup = *setup;
    err = daemon_config_load(setup, &daemon->config, error);
    if (err == BATON_OK) {
        err = peer_mode_check(daemon, error);
    }
    if (err == BATON_OK) {
        err = drop_root(daemon, error);
    }
    if (err == BATON_OK) {
        err = open_world(daemon, error);
    }
    if (err == BATON_OK) {
        err = daemon_start_groups(daemon, error);
    }
    if (err == BATON_OK) {
        daemon->trial = reload_trial_new(daemon);
        err = add_events(daemon, error);
    }
    if (err == BATON_OK) {
        control.socket = daemon->config->config->control_socket;
        control.base = daemon->base;
        control.world = daemon->world;
        control.journal = daemon->journal;
        control.n_controllers = daemon->n_groups;
        control.controller = daemon->controller;
        control.reload_arg = daemon;
        control.pool = daemon->shared != NULL ? pool_mode_pool(daemon->shared) : NULL;
        control.api = &daemon->config->config->api;
        control.state_directory = daemon->config->config->state_directory;
        if (daemon->config->config->peers != NULL) {
            control.health_address = daemon->config->config->peers->health_address;
            control.health_port = daemon->config->config->peers->health_port;
        }
        err = control_new(&control, &daemon->control, error);
    }
    if (err != BATON_OK) {
        daemon_free(daemon);
        return err;
    }
    *out = daemon;
    return BATON_OK;
}

enum baton_err daemon_run(struct daemon *daemon, struct baton_error *error)
{
    if (daemon->setup.shadow) {
        daemon_log(
            daemon, WORLD_WARNING, NULL,
            "in shadow: batond takes no action, and logs what it would do; its state is in %s",
            daemon->config->config->state_directory);
    }
    drop_root_log(daemon);
    peer_mode_log_start(daemon);
    daemon_log(
        daemon, WORLD_INFO, NULL, "ready: %d group(s) of %s, control socket %s", daemon->n_groups,
        daemon->config->config->file, daemon->config->config->control_socket);
    notify_send("READY=1");
    if (event_base_dispatch(daemon->base) != 0) {
        return baton_fail(error, BATON_IO, "the event loop failed");
    }
    return BATON_OK;
}

static void free_events(struct daemon *daemon)
{
    int i;

    for (i = 0; i < DAEMON_SIGNALS; i++) {
        if (daemon->signal[i] != NULL) {
            event_free(daemon->signal[i]);
        }
    }
    if (daemon->watchdog != NULL) {
        event_free(daemon->watchdog);
    }
}

void daemon_free(struct daemon *daemon)
{
    if (daemon == NULL) {
        return;
    }
    control_free(daemon->control);
    daemon->control = NULL;
    reload_trial_free(daemon->trial);
    while (daemon->n_groups > 0) {
        daemon_drop_group(daemon, daemon->n_groups - 1);
    }
    if (daemon->journal != NULL) {
        journal_close(daemon->journal);
    }
    pool_mode_free(daemon->shared);
    certificate_expiry_free(daemon->expiry);
    etcd_health_free(daemon->etcd_health);
    if (daemon->setup.shadow && daemon->world != daemon->live) {
        shadow_free(daemon->world);
    }
    if (daemon->live != NULL) {
        live_free(daemon->live);
    }
    free_events(daemon);
    daemon_config_drop(daemon->config);
    if (daemon->base != NULL) {
        event_base_free(daemon->base);
    }
    free(daemon->group);
    free(daemon->controller);
    free(daemon);
}

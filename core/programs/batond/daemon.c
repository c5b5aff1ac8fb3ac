/* Startup, event loop and shutdown of the daemon, which runs all groups on one event loop.
 *
 * SIGTERM or SIGINT ends the daemon and leaves every service running.
 *
 * In shadow mode the daemon monitors as usual but changes nothing, so it can run beside another
 * failover tool, or share its configuration with a normal daemon. */
#include "base/text.h"
#include "engine/shadow/shadow.h"
#include "programs/batond/accepted.h"
#include "programs/batond/check.h"
#include "programs/batond/internal.h"
#include "report/status/problem.h"

#include <fcntl.h>
#include <libgen.h>
#include <malloc.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <systemd/sd-daemon.h>
#include <time.h>
#include <unistd.h>

/* ---- Configuration ---- */

struct daemon_config *daemon_config_new(struct config *config)
{
    struct daemon_config *counted = calloc(1, sizeof *counted);

    counted->config = config;
    return daemon_config_ref(counted);
}

struct daemon_config *daemon_config_ref(struct daemon_config *config)
{
    config->refcount++;
    return config;
}

void daemon_config_unref(struct daemon_config *config)
{
    if (config == NULL || --config->refcount > 0) {
        return;
    }
    loader_clear_cache(&config->cache);
    config_free(config->config);
    free(config);
}

/* Appends `suffix` to a path that `config` owns. */
static void add_suffix(struct config *config, char **path, const char *suffix)
{
    *path = config_adopt_text(config, text_format_alloc("%s%s", *path, suffix));
}

enum baton_err daemon_config_load(
    const struct daemon_setup *setup, struct daemon_config **out, struct baton_error *error)
{
    struct config *config;
    enum baton_err err =
        check_load_config(setup->config_file, setup->node, setup->candidate, &config, error);

    if (err != BATON_OK) {
        return err;
    }
    if (setup->shadow) { /* shadow mode avoids the paths and the port of the normal daemon */
        add_suffix(config, &config->state_directory, "/shadow");
        add_suffix(config, &config->control_socket, ".shadow");
        config->api.port++;
    }
    *out = daemon_config_new(config);
    return BATON_OK;
}

/* ---- Logging ---- */

void daemon_log(
    struct daemon *daemon, enum world_level level, const char *group, const char *format, ...)
{
    char text[BATON_ERROR_TEXT_MAX + 256];
    struct world_log line = {.level = level, .group = group, .event = "daemon", .text = text};

    TEXT_FORMAT_ARGUMENTS(text, sizeof text, format);
    daemon->world->ops->log(daemon->world, &line);
}

/* ---- Signal and timer events ---- */

static void on_exit_signal(evutil_socket_t signal, short what, void *arg)
{
    struct daemon *daemon = arg;

    (void)what;
    daemon_log(
        daemon, WORLD_INFO, NULL, "%s: exiting; all services keep running",
        signal == SIGTERM ? "SIGTERM" : "SIGINT");
    sd_notify(0, "STOPPING=1");
    if (daemon->shared != NULL) {
        pool_mode_shut_down(daemon->shared);
    } else {
        event_base_loopbreak(daemon->base);
    }
}

static void on_sighup(evutil_socket_t signal, short what, void *arg)
{
    (void)signal;
    (void)what;
    daemon_reload(arg, false, NULL, NULL);
}

static void ping_watchdog(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    (void)arg;
    sd_notify(0, "WATCHDOG=1");
}

static void save_uptime(void *arg)
{
    struct daemon *daemon = arg;

    uptime_save(daemon, daemon->group, daemon->n_groups);
}

static void on_uptime_timer(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    save_uptime(arg);
    malloc_trim(0); /* By itself, glibc returns only the end of the heap to the system. */
}

static enum baton_err add_events(struct daemon *daemon, struct baton_error *error)
{
    static const int number[DAEMON_SIGNALS] = {SIGTERM, SIGINT, SIGHUP};
    uint64_t timeout_us = 0;
    int64_t watchdog_us = sd_watchdog_enabled(0, &timeout_us) > 0 ? (int64_t)(timeout_us / 2) : 0;
    struct timeval interval = {watchdog_us / 1000000, watchdog_us % 1000000};

    for (int i = 0; i < DAEMON_SIGNALS; i++) {
        daemon->signal[i] = evsignal_new(
            daemon->base, number[i], number[i] == SIGHUP ? on_sighup : on_exit_signal, daemon);
        if (evsignal_add(daemon->signal[i], NULL) != 0) {
            return baton_fail(error, BATON_IO, "can't install a handler for signal %d", number[i]);
        }
    }
    daemon->uptime_timer = event_new(daemon->base, -1, EV_PERSIST, on_uptime_timer, daemon);
    event_add(daemon->uptime_timer, &(struct timeval){UPTIME_SAVE_S, 0});
    daemon->watchdog = event_new(daemon->base, -1, EV_PERSIST, ping_watchdog, daemon);
    if (watchdog_us > 0) {
        event_add(daemon->watchdog, &interval);
    }
    return BATON_OK;
}

/* ---- Startup and shutdown ---- */

static enum baton_err open_io(struct daemon *daemon, struct baton_error *error)
{
    const struct config *config = daemon->config->config;
    struct journal_setup journal = {
        .directory = config->state_directory, .keep_ms = config->keep_ms};
    struct live_setup live = {.config = config};
    struct event_config *base_config = event_config_new();
    enum baton_err err;

    /* Use libevent's precise timer: the coarse clock is too imprecise for probes every 0.2 s. */
    event_config_set_flag(base_config, EVENT_BASE_FLAG_PRECISE_TIMER);
    daemon->base = event_base_new_with_config(base_config);
    event_config_free(base_config);
    if (daemon->base == NULL) {
        return baton_fail(error, BATON_IO, "can't create the event loop");
    }
    if (daemon->setup.shadow) {
        char *copy = strdup(config->state_directory);

        /* Create the parent of shadow mode's directory. Opening the journal reports any error. */
        mkdir(dirname(copy), 0700);
        free(copy);
    }
    journal.base = live.base = daemon->base;
    err = journal_open(&journal, &daemon->journal, error);
    if (err != BATON_OK) {
        return err;
    }
    live.journal = daemon->journal;
    if (daemon->process.runner > 0) { /* A second attempt to start needs the runner too. */
        live.runner = fcntl(daemon->process.runner, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
    }
    err = live_new(&live, &daemon->live, error);
    daemon->world = daemon->servers.world = daemon->live;
    daemon->expiry = certificate_expiry_new(config, config->state_directory, daemon->live);
    daemon->etcd_health = err == BATON_OK ? etcd_health_new(config, daemon->live, false) : NULL;
    if (err == BATON_OK && daemon->setup.shadow) {
        daemon->world = shadow_new(daemon->live);
    }
    return err;
}

static void retry_logins(void *arg)
{
    struct daemon *daemon = arg;

    live_set_config(daemon->live, daemon->config->config);
}

static json_t *list_problems(void *arg)
{
    const struct daemon *daemon = arg;
    json_t *problems = notifier_list_problems(daemon->notifier);

    if (config_watch_get_problem(daemon->watch) != NULL) {
        problem_insert(problems, json_incref(config_watch_get_problem(daemon->watch)));
    }
    return problems;
}

static void queue_test_message(void *arg)
{
    const struct daemon *daemon = arg;

    notifier_queue_test(daemon->notifier);
}

static const struct config *get_config(void *arg)
{
    const struct daemon *daemon = arg;

    return daemon->config->config;
}

static enum baton_err open_api(struct daemon *daemon, struct baton_error *error)
{
    const struct config *config = daemon->config->config;
    struct control_setup control = {
        .socket = config->control_socket,
        .base = daemon->base,
        .world = daemon->world,
        .journal = daemon->journal,
        .n_controllers = daemon->n_groups,
        .controller = daemon->controller,
        .roster = pool_presence_roster(daemon->presence),
        .reload = daemon_reload,
        .reload_was_skipped = reload_was_skipped,
        .save_uptime = save_uptime,
        .dry_run = daemon_dry_run,
        .retry_logins = retry_logins,
        .get_config = get_config,
        .list_problems = list_problems,
        .queue_test_message = queue_test_message,
        .reload_arg = daemon,
        .api = &config->api,
        .state_directory = config->state_directory,
    };

    return control_new(&control, &daemon->control, error);
}

static enum baton_err start_daemon(struct daemon *daemon, struct baton_error *error)
{
    enum baton_err err = daemon_start_groups(daemon, error);

    if (err == BATON_OK) {
        daemon->trial = reload_trial_new(daemon);
        daemon->presence = pool_presence_new(daemon);
        daemon->notifier = notifier_new(daemon);
        daemon->heartbeat = heartbeat_new(daemon);
        err = add_events(daemon, error);
    }
    return err == BATON_OK ? open_api(daemon, error) : err;
}

static enum baton_err run_event_loop(struct daemon *daemon, struct baton_error *error)
{
    if (daemon->setup.shadow) {
        daemon_log(
            daemon, WORLD_WARNING, NULL,
            "shadow mode: batond takes no action, and logs what it would do; its state is in %s",
            daemon->config->config->state_directory);
    }
    log_privileges(daemon);
    daemon_log(
        daemon, WORLD_INFO, NULL, "ready: %d group(s) from %s, control socket %s", daemon->n_groups,
        daemon->config->config->file, daemon->config->config->control_socket);
    sd_notify(0, "READY=1");
    if (event_base_dispatch(daemon->base) != 0) {
        return baton_fail(error, BATON_IO, "the event loop failed");
    }
    return BATON_OK;
}

static void free_events(struct daemon *daemon)
{
    for (int i = 0; i < DAEMON_SIGNALS; i++) {
        if (daemon->signal[i] != NULL) {
            event_free(daemon->signal[i]);
        }
    }
    if (daemon->watchdog != NULL) {
        event_free(daemon->watchdog);
        event_free(daemon->uptime_timer);
    }
}

/* Leaves the daemon as it was before its start, but for the state of the process. */
static void close_daemon(struct daemon *daemon)
{
    control_free(daemon->control);
    daemon->control = NULL;
    notifier_free(daemon->notifier);
    daemon->notifier = NULL;
    pool_presence_free(daemon->presence);
    heartbeat_free(daemon->heartbeat);
    reload_trial_free(daemon->trial);
    while (daemon->n_groups > 0) {
        daemon_remove_group(daemon, daemon->n_groups - 1);
    }
    journal_close(daemon->journal);
    daemon_cancel_dry_runs(daemon);
    config_watch_free(daemon->watch);
    pool_mode_free(daemon->shared);
    certificate_expiry_free(daemon->expiry);
    etcd_health_free(daemon->etcd_health);
    if (daemon->setup.shadow && daemon->world != daemon->live) {
        shadow_free(daemon->world);
    }
    live_free(daemon->live);
    free_events(daemon);
    daemon_config_unref(daemon->config);
    if (daemon->base != NULL) {
        event_base_free(daemon->base);
    }
    free(daemon->group);
    free(daemon->controller);
    *daemon = (struct daemon){.setup = daemon->setup, .process = daemon->process};
}

/* Does everything before the event loop, with the configuration that the daemon has. */
static enum baton_err open_daemon(struct daemon *daemon, struct baton_error *error)
{
    enum baton_err err = open_io(daemon, error);

    err = err == BATON_OK ? release_removed_groups(daemon, error) : err;
    if (err != BATON_OK) {
        return err;
    }
    return daemon->setup.release ? BATON_OK : start_daemon(daemon, error);
}

/* Starts over from the last accepted configuration, after the files have failed with `error`. */
static enum baton_err open_from_copy(struct daemon *daemon, struct baton_error *error)
{
    bool were_files_loaded = daemon->base != NULL;
    struct baton_error second = {0};
    enum baton_err err;

    close_daemon(daemon);
    err = first_config_from_copy(daemon, &second);
    err = err == BATON_OK ? open_daemon(daemon, &second) : err;
    /* Both fail alike if the cause is outside the configuration, such as a locked journal. */
    bool is_repeated = were_files_loaded && daemon->base != NULL && second.code == error->code;

    if (err == BATON_OK) {
        daemon_log(
            daemon, WORLD_ALERT, NULL,
            "the files are refused, so batond uses the last accepted configuration: %s",
            error->text);
    } else if (second.code != BATON_OK && !is_repeated) {
        text_join(
            error->text, sizeof error->text, "\n",
            "The last accepted configuration can't be used either: %s", second.text);
    }
    return err;
}

enum baton_err daemon_run(const struct daemon_setup *setup, struct baton_error *error)
{
    struct daemon *daemon = calloc(1, sizeof *daemon);
    const char *refusal = NULL;
    enum baton_err err;

    daemon->setup = *setup;
    daemon->process.is_started_by_root = geteuid() == 0;
    daemon->process.note = start_note_read(setup->config_file);
    err = first_config_from_files(daemon, error);
    err = err == BATON_OK ? accepted_check_refusal(daemon->config->config, error) : err;
    err = err == BATON_OK ? open_daemon(daemon, error) : err;
    if (err != BATON_OK && !setup->shadow) {
        refusal = error->text;
        err = open_from_copy(daemon, error);
    }
    if (daemon->process.runner > 0) {
        close(daemon->process.runner);
    }
    if (err == BATON_OK && setup->release) {
        release_groups(daemon, NULL);
        accepted_remove(daemon->config->config->state_directory);
    } else if (err == BATON_OK) {
        if (refusal == NULL) {
            first_config_save_note(daemon);
        }
        daemon->watch = config_watch_new(daemon, refusal);
        err = run_event_loop(daemon, error);
    }
    close_daemon(daemon);
    json_decref(daemon->process.note);
    free(daemon);
    return err;
}

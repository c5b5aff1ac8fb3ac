/* Adds and removes the groups that this daemon monitors, with their policies and saved state. */
#include "base/memory.h"
#include "base/text.h"
#include "engine/pool/pool.h"
#include "policy_loader/hook_folders.h"
#include "policy_loader/loader.h"
#include "programs/batond/check.h"
#include "programs/batond/internal.h"
#include "readiness/readiness_facts.h"

#include <limits.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define GROUP_STAGGER_MS 4 /* delay between the groups' first probes at startup */

static void on_group_event(
    void *arg, const struct controller *controller, const struct group_record *record)
{
    struct daemon_group *group = arg;
    struct daemon *daemon = group->daemon;

    if (group->controller != NULL) {
        uptime_add_record(group, record);
    }
    if (daemon->control != NULL) {
        control_dispatch(daemon->control, controller, record);
    }
    notifier_add_record(daemon->notifier, controller, group->recent, record);
}

static void on_group_row(
    void *arg, const struct controller *controller, const struct group_record *record)
{
    struct daemon_group *group = arg;

    recent_add_row(group->recent, controller_group(controller), record);
}

static bool hands_over(void *arg, const char *group)
{
    const struct daemon_group *slot = arg;

    return pool_hands_over(slot->daemon->pool, group);
}

static enum group_answer needs_node(void *arg, int node)
{
    const struct daemon_group *slot = arg;

    return etcd_health_needs_node(slot->daemon->etcd_health, slot->site, node);
}

static bool is_etcd_full(void *arg)
{
    const struct daemon_group *slot = arg;

    return etcd_health_is_full(slot->daemon->etcd_health);
}

/* Runs a readiness check that involves no node. */
static void evaluate_readiness(
    void *arg, enum readiness_fact fact, struct readiness_fact_result *result)
{
    const struct daemon_group *group = arg;
    const struct config *config = group->config->config;
    const struct policy *policy = controller_policy(group->controller);

    if (fact < READINESS_ETCD_FACTS) {
        etcd_health_check(group->daemon->etcd_health, fact, group->site, result);
        return;
    }
    if (fact == READINESS_FENCE) {
        readiness_check_fencing(config, policy, result);
        return;
    }
    /* Use the newest configuration, because the certificate expiry checker was built from it. */
    if (fact == READINESS_CERTIFICATES) {
        const struct config *now = group->daemon->config->config;
        int index = names_find(NAMES_OF(now->group, now->n_groups), group->site->group);

        certificate_expiry_check(group->daemon->expiry, &now->group[index], result);
    }
}

/* If the journal names an owner that is no longer configured, the service may still run there
 * unmonitored. The group then starts paused, until an operator has checked that node. */
enum baton_err daemon_load_state(
    struct daemon *daemon, const struct config_group *group, struct group_memory *memory,
    struct baton_error *error)
{
    struct site site = {0};
    enum baton_err err;

    config_describe_group(daemon->config->config, group, &site);
    memory->owner = GROUP_NOBODY;
    err = journal_load_state(daemon->journal, &site, memory, error);
    if (err == BATON_INVALID) {
        if (memory->wanted == GROUP_WANT_RUNNING) {
            memory->wanted = GROUP_WANT_PAUSED;
            memory->is_pause_imposed = true;
        }
        snprintf(memory->wanted_why, sizeof memory->wanted_why, "%s", error->text);
        daemon_log(
            daemon, WORLD_ALERT, group->name,
            "%s: %s. Make sure that the service is stopped on that node, then run `baton "
            "%s %s`",
            group_wanted_name(memory->wanted), error->text,
            memory->wanted == GROUP_WANT_STOPPED ? "start" : "resume", group->name);
        return BATON_OK;
    }
    return err;
}

enum baton_err daemon_policy_load(
    struct daemon *daemon, struct daemon_config *config, const struct config_group *group,
    struct daemon_policy *loaded, struct baton_error *error)
{
    struct loader_options options;

    loaded->site = calloc(1, sizeof *loaded->site);
    options = loader_make_options(config->config, group, daemon->world, loaded->site);
    options.cache = &config->cache;
    options.shares_code = true;
    options.checks = group->ready_every_ms > 0;
    return loader_load_policy(&options, &loaded->policy, error);
}

void daemon_policy_fini(struct daemon_policy *loaded)
{
    policy_free(loaded->policy);
    free(loaded->site);
}

static void append_group(struct daemon *daemon, struct daemon_group *slot)
{
    size_t count = (size_t)++daemon->n_groups;

    daemon->group = realloc(daemon->group, count * sizeof(struct daemon_group *));
    daemon->controller = realloc(daemon->controller, count * sizeof(struct controller *));
    daemon->group[count - 1] = slot;
    daemon->controller[count - 1] = slot->controller;
    if (daemon->control != NULL) {
        control_add_controller(daemon->control, daemon->controller);
    }
}

void daemon_attach_group(
    struct daemon *daemon, const struct config_group *group, const struct group_memory *memory,
    struct daemon_policy *loaded)
{
    const struct config *config = daemon->config->config;
    struct controller_setup setup = {
        .policy = loaded->policy,
        .memory = *memory,
        .world = daemon->world,
        .servers = &daemon->servers,
        .shadow = daemon->setup.shadow,
        .ready_every_ms = group->ready_every_ms,
        .fact = evaluate_readiness,
        .certificates = true,
        .etcd = daemon->etcd_health != NULL,
        .on_record = on_group_event,
        .on_row = on_group_row,
        .on_outage = uptime_note_outage,
        .waited_ms = daemon->pool != NULL ? pool_get_age_ms(daemon->pool) : 0,
        .hands_over = daemon->pool != NULL ? hands_over : NULL,
        .needs_node = daemon->pool != NULL ? needs_node : NULL,
        .is_etcd_full = daemon->pool != NULL ? is_etcd_full : NULL,
        .headline = control_format_headline,
        .fencing_tokens = config_uses_tokens(group),
    };
    struct daemon_group *slot = calloc(1, sizeof *slot);
    char *journal = text_format_alloc("%s/" JOURNAL_FILE, config->state_directory);
    struct baton_error ignored;
    int position = daemon->n_groups;

    *slot = (struct daemon_group){.daemon = daemon, .site = loaded->site};
    slot->recent = recent_new(memory->owner >= 0 ? loaded->site->node[memory->owner].name : "");
    setup.fact_arg = slot;
    setup.record_arg = slot;
    setup.delay_ms = daemon->control == NULL ? (int64_t)position * GROUP_STAGGER_MS : 0;
    /* Multiples of the golden ratio spread the probe phases evenly for any number of groups. */
    setup.phase = position * 0.6180339887 - floor(position * 0.6180339887);
    /* On error the readiness check reports the time of the last drill as unknown. */
    (void)journal_last_planned_move(journal, group->name, &setup.drilled_ms, &ignored);
    free(journal);
    slot->controller = controller_new(&setup);
    *loaded = (struct daemon_policy){NULL, NULL};
    slot->config = daemon_config_ref(daemon->config);
    append_group(daemon, slot);
}

enum baton_err daemon_add_group(
    struct daemon *daemon, const struct config_group *group, const struct group_memory *memory,
    struct baton_error *error)
{
    struct daemon_policy loaded = {NULL, NULL};
    enum baton_err err = daemon_policy_load(daemon, daemon->config, group, &loaded, error);

    if (err == BATON_OK) {
        daemon_attach_group(daemon, group, memory, &loaded);
    }
    daemon_policy_fini(&loaded);
    return err;
}

int daemon_find_group(const struct daemon *daemon, const char *name)
{
    for (int i = 0; i < daemon->n_groups; i++) {
        if (strcmp(controller_group(daemon->controller[i])->name, name) == 0) {
            return i;
        }
    }
    return -1;
}

void daemon_remove_group(struct daemon *daemon, int index)
{
    struct daemon_group *slot = daemon->group[index];
    size_t n_after = (size_t)(--daemon->n_groups - index);

    memmove(
        daemon->group + index, daemon->group + index + 1, n_after * sizeof(struct daemon_group *));
    memmove(
        daemon->controller + index, daemon->controller + index + 1,
        n_after * sizeof(struct controller *));
    if (daemon->control != NULL) {
        control_remove_controller(daemon->control, slot->controller);
        notifier_remove_group(daemon->notifier, slot->site->group);
    }
    uptime_save(daemon, &slot, 1);
    controller_free(slot->controller);
    recent_free(slot->recent);
    daemon_config_unref(slot->config);
    free(slot->site);
    free(slot);
}

/* Returns true if this daemon monitors the group, and otherwise logs why it does not. */
static bool is_monitored(struct daemon *daemon, const struct config_group *group)
{
    if (group->awaits != NULL) {
        daemon_log(
            daemon, WORLD_WARNING, group->name,
            "not guarded: its data is not on the share yet; see baton status %s", group->name);
        return false;
    }
    if (!group->enabled) {
        daemon_log(
            daemon, WORLD_WARNING, group->name,
            "not watched: its failoverConfig.xml says IsEnabled = False");
        return false;
    }
    return true;
}

/* Loads all policies before the first group begins, because its timers would be late otherwise. */
static enum baton_err add_all_groups(struct daemon *daemon, struct baton_error *error)
{
    const struct config *config = daemon->config->config;
    struct daemon_policy *loaded = calloc((size_t)config->n_groups, sizeof *loaded);
    enum baton_err err = BATON_OK;

    for (int i = 0; i < config->n_groups && err == BATON_OK; i++) {
        if (is_monitored(daemon, &config->group[i])) {
            err = daemon_policy_load(daemon, daemon->config, &config->group[i], &loaded[i], error);
        }
    }
    loader_trim_cache(&daemon->config->cache);
    for (int i = 0; i < config->n_groups; i++) {
        struct group_memory memory = {0};

        if (err == BATON_OK && loaded[i].policy != NULL &&
            (err = daemon_load_state(daemon, &config->group[i], &memory, error)) == BATON_OK) {
            daemon_attach_group(daemon, &config->group[i], &memory, &loaded[i]);
        }
        memory_free(memory.start_record);
        daemon_policy_fini(&loaded[i]);
    }
    free(loaded);
    return err;
}

static void log_stray_folder(void *daemon, const char *folder, const char *text)
{
    (void)folder;
    daemon_log(daemon, WORLD_WARNING, NULL, "%s", text);
}

static void log_broken_hook(void *daemon, const char *file, int line, const char *text)
{
    (void)line;
    daemon_log(daemon, WORLD_WARNING, NULL, "%s: %s", file, text);
}

static void log_hook_settings(void *daemon, const struct baton_error *mistake)
{
    daemon_log(daemon, WORLD_WARNING, NULL, "%s", mistake->text);
}

enum baton_err daemon_start_groups(struct daemon *daemon, struct baton_error *error)
{
    const struct config *config = daemon->config->config;
    enum baton_err err = check_policy_files(config, error);

    hook_folders_find_stray(config, NULL, log_stray_folder, daemon);
    hook_folders_find_broken(config->hooks_directory, log_broken_hook, daemon);
    hook_folders_check_settings(config, log_hook_settings, daemon);
    if (err == BATON_OK && config->pool != NULL && !daemon->setup.shadow) {
        pool_mode_new(daemon);
        return BATON_OK;
    }
    return err == BATON_OK ? add_all_groups(daemon, error) : err;
}

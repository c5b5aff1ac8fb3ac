/* Another configuration: its old groups keep their state, and new ones are watched from now on.
 *
 * If some groups are new or changed, the others are left alone: their probes, timers and counts of
 * remediations go on. If none is, all are loaded anew, because the administrator has mended
 * something else and wants it tried. */
#include "base/memory.h"
#include "check/policy_trial.h"
#include "programs/batond/check.h"
#include "programs/batond/internal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* What one group of the new configuration gets. */
struct fresh {
    struct daemon_policy loaded; /* NULL, both: it is not needed here, or was taken */
    struct daemon_group *slot;   /* NULL: the group is not watched here yet */
    struct group_memory *memory; /* NULL, or the group is new and is to be watched with this */
    bool changed;                /* or new */
};

/* Is this what was checked? An editor may have written in between. */
static enum baton_err check_digest(
    const struct config_group *group, const struct daemon_policy *loaded, const char *checked,
    struct baton_error *error)
{
    char line[64];

    snprintf(
        line, sizeof line, CHECK_DIGEST,
        (unsigned long long)policy_trial_digest(loaded->policy, loaded->site));
    if (strstr(checked, line) == NULL) {
        return baton_fail(
            error, BATON_REFUSED,
            "%s: the configuration or a policy has changed while it was checked; reload again",
            group->file);
    }
    return BATON_OK;
}

/* The secret that a new group brings does not change the other groups. */
static uint64_t digest_without_secrets(const struct policy *policy, const struct site *site)
{
    struct site bare = *site;

    bare.n_secrets = 0;
    return policy_trial_digest(policy, &bare);
}

static bool has_other_policy(const struct fresh *fresh)
{
    return digest_without_secrets(fresh->loaded.policy, fresh->loaded.site) !=
           digest_without_secrets(controller_policy(fresh->slot->controller), fresh->slot->site);
}

/* All that can fail for one group is done here, before anything is taken. */
static enum baton_err prepare(
    struct daemon *daemon, const struct config *config, const struct config_group *wanted,
    const char *checked, struct fresh *fresh, struct baton_error *error)
{
    const struct config_group *was = reload_find_group(daemon->config->config, wanted->name);
    int index = daemon_find_group(daemon, wanted->name);
    enum baton_err err;

    fresh->slot = index >= 0 ? daemon->group[index] : NULL;
    fresh->changed = was == NULL || was->text_hash != wanted->text_hash;
    if (daemon->shared != NULL && fresh->slot == NULL && !fresh->changed) {
        return BATON_OK; /* To load the others' thousands of policies could cost the lease. */
    }
    err = daemon_policy_load(daemon, config, wanted, &fresh->loaded, error);
    if (err == BATON_OK) {
        err = check_digest(wanted, &fresh->loaded, checked, error);
    }
    if (err != BATON_OK) {
        return err;
    }
    if (fresh->slot != NULL) {
        fresh->changed = fresh->changed || has_other_policy(fresh);
        return BATON_OK;
    }
    if (daemon->shared == NULL) {
        fresh->memory = calloc(1, sizeof *fresh->memory);
        return daemon_recall(daemon, wanted, fresh->memory, error);
    }
    return was != NULL ? reload_check_elsewhere(wanted, was, error) : BATON_OK;
}

/* What was known of the old machine does not hold for the new one: it was seen out. */
static void take_machines(
    struct controller *controller, const struct config_group *was,
    const struct config_group *wanted, const struct site *site)
{
    int i;

    for (i = 0; i < controller_group(controller)->n_nodes; i++) {
        controller_set_endpoint(controller, i, site);
        if (controller_group(controller)->peers == NULL &&
            !controller_group(controller)->node[i].stranger &&
            config_node_endpoint_hash(&was->node[i]) !=
                config_node_endpoint_hash(&wanted->node[i])) {
            controller_command(
                controller, GROUP_CMD_CONFIRM_STOPPED, i, false, "the reload",
                "the configuration names another machine, and the old one was seen stopped", NULL);
        }
    }
}

static enum baton_err take_policy(
    struct daemon_config *config, const struct config_group *wanted, struct fresh *fresh,
    struct baton_error *error)
{
    struct daemon_group *group = fresh->slot;
    enum baton_err err = controller_reload(group->controller, fresh->loaded.policy, error);

    if (err != BATON_OK) {
        return err;
    }
    take_machines(
        group->controller, reload_find_group(group->config->config, wanted->name), wanted,
        fresh->loaded.site);
    free(group->site);
    group->site = fresh->loaded.site;
    fresh->loaded = (struct daemon_policy){NULL, NULL};
    daemon_config_drop(group->config);
    group->config = daemon_config_use(config);
    controller_ready_every(group->controller, wanted->ready_every_ms);
    return BATON_OK;
}

/* Only a reload ends the hold of a broken policy, and readiness looks at the folder of hooks. */
static bool may_skip(const struct fresh *fresh, const struct config *config)
{
    return !fresh->changed &&
           controller_group(fresh->slot->controller)->blocked != GROUP_BLOCKED_POLICY &&
           strcmp(fresh->slot->config->config->hooks_directory, config->hooks_directory) == 0;
}

/* The new policies, one group after the other. What could refuse was asked before. */
static enum baton_err take_policies(
    struct daemon_config *config, struct fresh *fresh, struct baton_error *error)
{
    int n_groups = config->config->n_groups, i;
    enum baton_err err = BATON_OK;
    bool some_changed = false;

    for (i = 0; i < n_groups; i++) {
        some_changed = some_changed || fresh[i].changed;
    }
    for (i = 0; i < n_groups && err == BATON_OK; i++) {
        if (fresh[i].slot == NULL) {
            continue;
        }
        fresh[i].slot->skipped = some_changed && may_skip(&fresh[i], config->config);
        if (!fresh[i].slot->skipped) {
            err = take_policy(config, &config->config->group[i], &fresh[i], error);
        }
    }
    return err;
}

static void take_config(struct daemon *daemon, struct daemon_config *config)
{
    live_set_config(daemon->live, config->config);
    control_configure(daemon->control, &config->config->api);
    certificate_expiry_free(daemon->expiry);
    daemon->expiry =
        certificate_expiry_new(config->config, config->config->state_directory, daemon->live);
    if (daemon->shared != NULL) {
        pool_mode_reload(daemon->shared, config->config);
    }
    daemon_config_drop(daemon->config);
    daemon->config = daemon_config_use(config);
}

/* These come last, because the world and the guardian must know their nodes and stops. */
static void take_new_groups(struct daemon *daemon, struct fresh *fresh)
{
    const struct config *config = daemon->config->config;

    for (int i = 0; i < config->n_groups; i++) {
        const struct config_group *group = &config->group[i];

        if (fresh[i].memory == NULL) {
            continue;
        }
        daemon_add_loaded(daemon, group, fresh[i].memory, &fresh[i].loaded);
        daemon_log(daemon, WORLD_INFO, group->name, "new group, from %s", group->file);
    }
}

enum baton_err reload_take(struct daemon *daemon, const char *checked, struct baton_error *error)
{
    struct daemon_config *held = NULL;
    enum baton_err err = daemon_config_load(&daemon->setup, &held, error);
    const struct config *config;
    struct fresh *fresh;
    int i;

    if (err != BATON_OK) {
        return err;
    }
    config = held->config;
    fresh = calloc((size_t)config->n_groups, sizeof *fresh);
    err = reload_check(daemon, config, error);
    for (i = 0; i < config->n_groups && err == BATON_OK; i++) {
        if (config_is_ours(config, &config->group[i])) {
            err = prepare(daemon, config, &config->group[i], checked, &fresh[i], error);
        }
    }
    if (err == BATON_OK) {
        err = take_policies(held, fresh, error);
    }
    if (err == BATON_OK) {
        take_config(daemon, held);
        take_new_groups(daemon, fresh);
    }
    for (i = 0; i < config->n_groups; i++) {
        daemon_policy_fini(&fresh[i].loaded);
        if (fresh[i].memory != NULL) {
            memory_free(fresh[i].memory->start_record);
        }
        free(fresh[i].memory);
    }
    free(fresh);
    daemon_config_drop(held);
    return err;
}

bool reload_skipped(void *daemon, int index)
{
    return ((const struct daemon *)daemon)->group[index]->skipped;
}

/* Applies a new configuration. Existing groups keep their state, and new groups are added. A group
 * with other nodes begins again from its journal, as after a restart of batond.
 *
 * If some groups are new or changed, the others are skipped: their probes, timers and remediation
 * counts continue. If none has changed, all are reloaded, because the administrator has probably
 * fixed something else and wants a retry. A group that is unchanged and well keeps its loaded
 * policy in either case. */
#include "base/memory.h"
#include "policy_loader/loader.h"
#include "programs/batond/check.h"
#include "programs/batond/internal.h"

#include <stdlib.h>
#include <string.h>

/* The prepared update for one group of the new configuration. */
struct group_update {
    struct daemon_policy loaded; /* the new policy; empty if not needed, or already applied */
    struct daemon_group *slot;   /* NULL if this daemon does not monitor the group yet */
    struct group_memory *memory; /* initial state of a new group; otherwise NULL */
    bool changed;                /* the group is new or has changed */
    bool has_other_nodes;
};

/* Verifies that the loaded policy is the one that was checked; the files may have been edited. */
static enum baton_err verify_policy(
    const struct config_group *group, const struct daemon_policy *loaded, const char *checked,
    struct baton_error *error)
{
    if (!check_has_digest(checked, loaded->policy)) {
        return baton_fail(
            error, BATON_REFUSED,
            "%s: the configuration or a policy has changed while it was checked; reload again",
            group->file);
    }
    return BATON_OK;
}

/* Returns the policy's hash without the secrets, so that a new group's secret does not make the
 * other groups count as changed. */
static uint64_t hash_policy(const struct policy *policy, const struct site *site)
{
    struct site bare = *site;

    bare.n_secrets = 0;
    return loader_hash(policy, &bare);
}

static bool has_policy_changed(const struct group_update *update)
{
    return hash_policy(update->loaded.policy, update->loaded.site) !=
           hash_policy(controller_policy(update->slot->controller), update->slot->site);
}

/* True if a reload may skip the group: it is unchanged, its policy has no error, and
 * the hooks directory, which its readiness check inspects, is the same. */
static bool can_skip_group(const struct group_update *update, const struct config *config)
{
    return !update->changed &&
           policy_current_error(controller_policy(update->slot->controller)) == NULL &&
           strcmp(update->slot->config->config->hooks_directory, config->hooks_directory) == 0;
}

bool reload_is_group_well(const struct group *group)
{
    for (int i = 0; i < group->n_nodes; i++) {
        if (group->node[i].fsm.state != (i == group->owner ? FSM_ACTIVE : FSM_STANDBY)) {
            return false;
        }
    }
    return true;
}

bool reload_changes_group(
    const struct daemon *daemon, struct daemon_config *config, const struct config_group *wanted,
    struct baton_error *error)
{
    const struct config_group *was = reload_find_group(daemon->config->config, wanted->name);
    int index = daemon_find_group(daemon, wanted->name);
    struct site site;
    struct loader_options options =
        loader_make_options(config->config, wanted, loader_stub_world(), &site);
    struct group_update update = {
        .loaded.site = &site, .changed = was == NULL || was->text_hash != wanted->text_hash};

    if (index < 0) {
        return wanted->enabled && update.changed &&
               (was == NULL || reload_check_machines(wanted, was, error) == BATON_OK);
    }
    options.cache = &config->cache;
    update.slot = daemon->group[index];
    if (loader_load_policy(&options, &update.loaded.policy, error) == BATON_OK) {
        update.changed = update.changed || has_policy_changed(&update);
    }
    policy_free(update.loaded.policy);
    return !can_skip_group(&update, config->config);
}

/* Runs all steps of a group's reload that can fail, before any change is applied. */
static enum baton_err prepare_group(
    struct daemon *daemon, struct daemon_config *config, const struct config_group *wanted,
    const char *checked, struct group_update *update, struct baton_error *error)
{
    const struct config_group *was = reload_find_group(daemon->config->config, wanted->name);
    int index = daemon_find_group(daemon, wanted->name);
    enum baton_err err;

    update->slot = index >= 0 ? daemon->group[index] : NULL;
    update->changed = was == NULL || was->text_hash != wanted->text_hash;
    if (daemon->shared != NULL && update->slot == NULL && !update->changed) {
        /* Loading thousands of other controllers' policies could make the lease expire. */
        return BATON_OK;
    }
    if (update->slot != NULL && can_skip_group(update, config->config) &&
        reload_is_group_well(controller_group(update->slot->controller)) &&
        check_has_digest(checked, controller_policy(update->slot->controller))) {
        return BATON_OK;
    }
    err = daemon_policy_load(daemon, config, wanted, &update->loaded, error);
    if (err == BATON_OK) {
        err = verify_policy(wanted, &update->loaded, checked, error);
    }
    if (err != BATON_OK) {
        return err;
    }
    if (update->slot != NULL && reload_keeps_nodes(was, wanted)) {
        update->changed = update->changed || has_policy_changed(update);
        return BATON_OK;
    }
    if (update->slot != NULL) {
        update->slot = NULL;
        update->has_other_nodes = true;
        return BATON_OK;
    }
    if (daemon->shared == NULL) {
        update->memory = calloc(1, sizeof *update->memory);
        return daemon_load_state(daemon, wanted, update->memory, error);
    }
    return was != NULL ? reload_check_machines(wanted, was, error) : BATON_OK;
}

/* Forgets the machines that the group loses: reload_check_changes has verified that they run no
 * service. The next machine under such a name is not expected to have their fencing token. */
static void forget_machines(
    const struct daemon_group *slot, const struct config_group *was,
    const struct config_group *wanted)
{
    struct controller *controller = slot->controller;
    const struct group *group = controller_group(controller);

    for (int i = 0; i < group->n_nodes; i++) {
        const struct config_node *now = reload_find_node(wanted, was->node[i].name);

        if (now == NULL ||
            (!group->node[i].identity.stranger &&
             !reload_keeps_machine(slot->daemon, &group->node[i], &was->node[i], now))) {
            (void)controller_run_command(
                controller, GROUP_CMD_CONFIRM_STOPPED, i, true, "the reload",
                now == NULL ? "the node is removed"
                            : "the node's address now names another machine, and the old one was "
                              "confirmed stopped",
                NULL);
        }
        if (now == NULL) {
            (void)controller_run_command(
                controller, GROUP_CMD_MAINTAINED, i, false, "the reload", "the node is removed",
                NULL);
        }
    }
}

static enum baton_err switch_policy(
    struct daemon_config *config, const struct config_group *wanted, struct group_update *update,
    struct baton_error *error)
{
    struct daemon_group *group = update->slot;
    enum baton_err err = controller_reload_policy(group->controller, update->loaded.policy, error);

    if (err != BATON_OK || update->loaded.policy == NULL) {
        return err;
    }
    for (int i = 0; i < wanted->n_nodes; i++) {
        controller_set_endpoint(group->controller, i, update->loaded.site);
    }
    forget_machines(group, reload_find_group(group->config->config, wanted->name), wanted);
    free(group->site);
    group->site = update->loaded.site;
    update->loaded = (struct daemon_policy){NULL, NULL};
    daemon_config_unref(group->config);
    group->config = daemon_config_ref(config);
    controller_set_readiness_period(group->controller, wanted->ready_every_ms);
    return BATON_OK;
}

/* Applies the new policies group by group. All reasons for a refusal were checked before. */
static enum baton_err switch_policies(
    struct daemon_config *config, struct group_update *update, bool some_changed,
    struct baton_error *error)
{
    int n_groups = config->config->n_groups;
    enum baton_err err = BATON_OK;

    for (int i = 0; i < n_groups; i++) {
        some_changed = some_changed || update[i].changed;
    }
    for (int i = 0; i < n_groups && err == BATON_OK; i++) {
        if (update[i].slot == NULL) {
            continue;
        }
        update[i].slot->skipped = some_changed && can_skip_group(&update[i], config->config);
        if (!update[i].slot->skipped) {
            err = switch_policy(config, &config->config->group[i], &update[i], error);
        }
    }
    return err;
}

/* Ends the groups that are removed, or that begin again with other nodes. */
static void detach_groups(struct daemon *daemon, const struct config *config)
{
    for (int i = daemon->n_groups - 1; i >= 0; i--) {
        const char *name = daemon->group[i]->site->group;
        const struct config_group *was = reload_find_group(daemon->group[i]->config->config, name);
        const struct config_group *wanted = reload_find_group(config, name);

        if (wanted == NULL) {
            daemon_log(daemon, WORLD_INFO, name, "Baton no longer guards the group");
            (void)controller_run_command(
                daemon->controller[i], GROUP_CMD_REMOVE, GROUP_NOBODY, false, "the reload", NULL,
                NULL);
            daemon_remove_group(daemon, i);
        } else if (!reload_keeps_nodes(was, wanted)) {
            release_log_nodes(daemon, was, wanted);
            forget_machines(daemon->group[i], was, wanted);
            daemon_remove_group(daemon, i);
        }
    }
}

static void switch_config(struct daemon *daemon, struct daemon_config *config)
{
    live_set_config(daemon->live, config->config);
    control_reload(daemon->control, &config->config->api);
    certificate_expiry_free(daemon->expiry);
    daemon->expiry =
        certificate_expiry_new(config->config, config->config->state_directory, daemon->live);
    if (daemon->shared != NULL) {
        pool_mode_reload(daemon->shared, config->config);
    }
    daemon_config_unref(daemon->config);
    daemon->config = daemon_config_ref(config);
    if (daemon->presence != NULL) {
        pool_presence_reload(daemon->presence);
    }
    config_watch_accept(daemon->watch);
}

/* Adds the new groups. This runs last, because the I/O layer must already have their nodes. */
static enum baton_err add_new_groups(
    struct daemon *daemon, struct group_update *update, struct baton_error *error)
{
    enum baton_err err = BATON_OK;
    const struct config *config = daemon->config->config;

    for (int i = 0; i < config->n_groups; i++) {
        const struct config_group *group = &config->group[i];

        if (update[i].has_other_nodes) {
            update[i].memory = calloc(1, sizeof *update[i].memory);
            if (daemon_load_state(daemon, group, update[i].memory, error) != BATON_OK) {
                daemon_log(
                    daemon, WORLD_ALERT, group->name, "not guarded until the next reload: %s",
                    error->text);
                err = error->code;
                continue;
            }
        }
        if (update[i].memory == NULL) {
            continue;
        }
        daemon_attach_group(daemon, group, update[i].memory, &update[i].loaded);
        daemon_log(
            daemon, WORLD_INFO, group->name, "new %s, from %s",
            update[i].has_other_nodes ? "list of nodes" : "group", group->file);
    }
    return err;
}

enum baton_err reload_apply(struct daemon *daemon, const char *checked, struct baton_error *error)
{
    struct daemon_config *new_config = NULL;
    enum baton_err err = daemon_config_load(&daemon->setup, &new_config, error);
    const struct config *config;
    struct group_update *update;

    if (err != BATON_OK) {
        return err;
    }
    config = new_config->config;
    update = calloc((size_t)config->n_groups, sizeof *update);
    err = reload_check_changes(daemon, config, error);
    for (int i = 0; i < config->n_groups && err == BATON_OK; i++) {
        if (config->group[i].enabled) {
            err = prepare_group(daemon, new_config, &config->group[i], checked, &update[i], error);
        }
    }
    if (err == BATON_OK) {
        err = check_complete_snapshot(config, checked, error);
    }
    if (err == BATON_OK) {
        err = switch_policies(
            new_config, update, config->n_groups < daemon->config->config->n_groups, error);
    }
    if (err == BATON_OK) {
        detach_groups(daemon, config);
        switch_config(daemon, new_config);
        err = add_new_groups(daemon, update, error);
    }
    for (int i = 0; i < config->n_groups; i++) {
        daemon_policy_fini(&update[i].loaded);
        if (update[i].memory != NULL) {
            memory_free(update[i].memory->start_record);
        }
        free(update[i].memory);
    }
    free(update);
    loader_trim_cache(&new_config->cache);
    daemon_config_unref(new_config);
    return err;
}

bool reload_was_skipped(void *daemon, int index)
{
    return ((const struct daemon *)daemon)->group[index]->skipped;
}

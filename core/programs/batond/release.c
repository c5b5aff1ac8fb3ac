/* Releases the nodes of groups that Baton no longer guards. For a group that was deleted while
 * batond was down, it uses the copy of the configuration in the state directory. */
#include "base/memory.h"
#include "base/text.h"
#include "engine/group/memory.h"
#include "live/removal/removal.h"
#include "programs/batond/accepted.h"
#include "programs/batond/check.h"
#include "programs/batond/internal.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <systemd/sd-daemon.h>

#define ADVICE "see \"Cleaning a node by hand\" in baton-servers(7)"

bool release_is_sole_controller(const struct daemon *daemon)
{
    return !daemon->setup.shadow && daemon->config->config->pool == NULL;
}

/* Returns true if a group of `config`, from the index `first` on, has a node with that address. */
static bool has_server(const struct config *config, int first, const char *address)
{
    for (int i = first; config != NULL && i < config->n_groups; i++) {
        for (int k = 0; k < config->group[i].n_nodes; k++) {
            if (strcmp(config->group[i].node[k].address, address) == 0) {
                return true;
            }
        }
    }
    return false;
}

struct pending_write {
    bool has_ended;
    struct baton_error error;
};

static void on_written(void *arg, int64_t seq, const struct baton_error *failed)
{
    struct pending_write *pending = arg;

    (void)seq;
    pending->has_ended = true;
    if (failed != NULL) {
        pending->error = *failed;
    }
}

/* Comes before any change of a node. If the group returns, Baton must rely neither on its armed
 * watchers nor on its proven stops. */
static enum baton_err record_removal(
    struct daemon *daemon, const char *name, int64_t seq, struct baton_error *error)
{
    struct group_record record = {
        .kind = GROUP_REC_NOTE,
        .seq = seq,
        .node = GROUP_NOBODY,
        .name = GROUP_NOTE_REMOVED,
        .text = "Baton no longer guards the group"};
    struct pending_write pending = {0};

    journal_write_records(
        daemon->journal, name, NULL, &record, 1, world_now_ms(daemon->world),
        daemon->world->ops->wall_ms(daemon->world), on_written, &pending);
    while (!pending.has_ended) {
        event_base_loop(daemon->base, EVLOOP_ONCE);
    }
    *error = pending.error;
    return error->code;
}

static void clean_nodes(struct daemon *daemon, struct removal *removal)
{
    struct daemon_policy loaded = {NULL, NULL};
    struct group_memory memory = {0};
    struct baton_error error = {0};
    struct group *state = NULL;
    enum baton_err err = daemon_load_state(daemon, removal->group, &memory, &error);

    removal->owner = memory.wanted == GROUP_WANT_STOPPED ? GROUP_NOBODY : memory.owner;
    if (err == BATON_OK) {
        err = record_removal(daemon, removal->group->name, memory.seq_max + 1, &error);
    }
    if (err == BATON_OK) {
        err = daemon_policy_load(daemon, daemon->config, removal->group, &loaded, &error);
    }
    if (err == BATON_OK) {
        state = loader_bind_empty_state(loaded.policy, daemon->world);
        removal->policy = loaded.policy;
        removal_run(removal);
    } else {
        removal_fail(removal, error.text);
    }
    daemon_policy_fini(&loaded);
    group_free(state);
    memory_free(memory.start_record);
}

static void log_result(struct daemon *daemon, const struct removal *removal, int node)
{
    const char *group = removal->group->name;
    const char *name = removal->group->node[node].name;
    char advice[REMOVAL_ADVICE_MAX];

    if (removal->node[node].error[0] == '\0') {
        daemon_log(
            daemon, WORLD_INFO, group,
            "Baton no longer guards the group; %s is released, and %s its units at boot", name,
            node == removal->owner ? "starts" : "does not start");
        return;
    }
    removal_format_advice(removal, node, &(struct text_buffer){advice, sizeof advice, 0});
    daemon_log(daemon, WORLD_ALERT, group, "can't release %s: %s", name, removal->node[node].error);
    daemon_log(daemon, WORLD_ALERT, group, "%s", advice);
}

static void release_group(
    struct daemon *daemon, int index, const struct config *kept, json_t *silent)
{
    const struct config *config = daemon->config->config;
    const struct config_group *group = &config->group[index];
    struct removal removal = {
        .config = config,
        .group = group,
        .world = daemon->world,
        .base = daemon->base,
        .silent = silent};

    for (int i = 0; i < group->n_nodes; i++) {
        const char *address = group->node[i].address;

        removal.node[i].leaves = true;
        removal.node[i].is_last =
            !has_server(kept, 0, address) && !has_server(config, index + 1, address);
    }
    sd_notifyf(0, "EXTEND_TIMEOUT_USEC=%lld", 1000LL * REMOVAL_NODE_MS * group->n_nodes);
    clean_nodes(daemon, &removal);
    for (int i = 0; i < group->n_nodes; i++) {
        log_result(daemon, &removal, i);
    }
}

void release_groups(struct daemon *daemon, const struct config *kept)
{
    const struct config *config = daemon->config->config;
    json_t *silent = json_object();

    for (int i = 0; i < config->n_groups && !daemon->setup.shadow; i++) {
        const struct config_group *group = &config->group[i];

        if (!group->enabled || reload_find_group(kept, group->name) != NULL) {
            continue;
        }
        if (config->pool == NULL) {
            release_group(daemon, i, kept, silent);
        } else {
            daemon_log(
                daemon, WORLD_WARNING, group->name,
                "Baton's files stay on the nodes, for the other members of the pool. Without any "
                "member, the service does not start after a reboot; " ADVICE);
        }
    }
    json_decref(silent);
}

void release_log_nodes(
    struct daemon *daemon, const struct config_group *was, const struct config_group *wanted)
{
    for (int i = 0; i < was->n_nodes; i++) {
        if (reload_find_node(wanted, was->node[i].name) == NULL) {
            daemon_log(
                daemon, WORLD_INFO, was->name,
                "%s has left the group. After an edit by hand, Baton's files stay there; " ADVICE,
                was->node[i].name);
        }
    }
}

static enum baton_err run_copy(struct daemon *daemon, const json_t *copy, struct baton_error *error)
{
    struct daemon_config *current = daemon->config;
    struct config *config;
    enum baton_err err =
        accepted_load(copy, current->config->state_directory, NULL, &config, error);

    if (err == BATON_OK) {
        config->hooks_user = current->config->hooks_user;
        daemon->config = daemon_config_new(config);
        live_set_config(daemon->live, config);
        release_groups(daemon, current->config);
        live_set_config(daemon->live, current->config);
        daemon_config_unref(daemon->config);
        daemon->config = current;
    }
    return err;
}

static json_t *read_copy(const char *state_directory)
{
    return accepted_exists(state_directory) ? accepted_read(state_directory, NULL)
                                            : accepted_read_old(state_directory);
}

enum baton_err release_removed_groups(struct daemon *daemon, struct baton_error *error)
{
    const struct config *config = daemon->config->config;
    json_t *copy = release_is_sole_controller(daemon) ? read_copy(config->state_directory) : NULL;
    struct baton_error failure = {0};
    const char *removed = NULL;
    const json_t *name;
    enum baton_err err;
    size_t i;

    json_array_foreach(json_object_get(copy, "groups"), i, name)
    {
        if (reload_find_group(config, json_string_value(name)) == NULL) {
            removed = json_string_value(name);
        }
    }
    err = removed != NULL ? check_all_policies(config, error) : BATON_OK;
    if (removed != NULL && err == BATON_OK && run_copy(daemon, copy, &failure) != BATON_OK) {
        daemon_log(
            daemon, WORLD_ALERT, removed,
            "can't release the nodes of this removed group: %s; " ADVICE, failure.text);
    }
    json_decref(copy);
    return err;
}

/* Releases the nodes of groups that Baton no longer guards. For a group that was deleted while
 * batond was down, it uses the copy of the configuration in the state directory. */
#include "base/memory.h"
#include "base/text.h"
#include "engine/group/memory.h"
#include "live/removal/removal.h"
#include "programs/batond/internal.h"
#include "system/json_file.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <systemd/sd-daemon.h>

#define COPY_FILE "last-config.json"
#define ADVICE    "see \"Cleaning a node by hand\" in baton-servers(7)"

/* A pool of controllers may go on guarding a group without this daemon. */
static bool is_sole_controller(const struct daemon *daemon)
{
    return !daemon->setup.shadow && daemon->config->config->pool == NULL;
}

void release_save_config(const struct daemon *daemon)
{
    const struct config *config = daemon->config->config;
    char *file = text_format_alloc("%s/" COPY_FILE, config->state_directory);
    json_t *groups = json_array(), *sources = json_array();
    json_t *copy = json_pack("{s:o,s:o}", "groups", groups, "sources", sources);

    for (int i = 0; i < config->n_groups && is_sole_controller(daemon); i++) {
        if (config->group[i].enabled) {
            json_array_append_new(groups, json_string(config->group[i].name));
        }
    }
    for (int i = 0; i < config->n_sources; i++) {
        json_array_append_new(
            sources, json_pack("[s,s]", config->source[i].file, config->source[i].text));
    }
    json_file_save(file, copy);
    json_decref(copy);
    free(file);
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

static enum baton_err run_copy(
    struct daemon *daemon, const json_t *sources, struct baton_error *error)
{
    struct config_source *source = calloc(json_array_size(sources) + 1, sizeof *source);
    struct daemon_config *current = daemon->config, copy = {.refcount = 1};
    enum baton_err err;
    int count = 0;

    while (json_unpack(
               json_array_get(sources, (size_t)count), "[s,s]", &source[count].file,
               &source[count].text) == 0) {
        count++;
    }
    err = count > 0 ? config_load_copy(source, count, &copy.config, error)
                    : baton_fail(error, BATON_INVALID, COPY_FILE " is damaged");
    if (err == BATON_OK) {
        copy.config->hooks_user = current->config->hooks_user;
        daemon->config = &copy;
        live_set_config(daemon->live, copy.config);
        release_groups(daemon, current->config);
        live_set_config(daemon->live, current->config);
        daemon->config = current;
    }
    config_free(copy.config);
    free(source);
    return err;
}

void release_removed_groups(struct daemon *daemon)
{
    char *file = text_format_alloc("%s/" COPY_FILE, daemon->config->config->state_directory);
    json_t *copy = is_sole_controller(daemon) ? json_file_load(file) : NULL;
    struct baton_error error = {0};
    const char *removed = NULL;
    const json_t *name;
    size_t i;

    json_array_foreach(json_object_get(copy, "groups"), i, name)
    {
        if (reload_find_group(daemon->config->config, json_string_value(name)) == NULL) {
            removed = json_string_value(name);
        }
    }
    if (removed != NULL && run_copy(daemon, json_object_get(copy, "sources"), &error) != BATON_OK) {
        daemon_log(
            daemon, WORLD_ALERT, removed,
            "can't release the nodes of this removed group: %s; " ADVICE, error.text);
    }
    json_decref(copy);
    free(file);
}

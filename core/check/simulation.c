/* A group put on stage. Files are read once, into memory of libc's: the pure parts' memory may
 * be taken back to an earlier moment, what was read must not go with it. */
#include "check/simulation.h"
#include "base/embed.h"
#include "check/etcd_placement.h"
#include "check/loader.h"
#include "engine/policy/host.h"
#include "live/exec/hooks.h"

#include <lauxlib.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

EMBED_TEXT(simulated_edit, BATON_SIMULATED_EDIT);

struct stage_module {
    struct stage_module *next;
    char *name, *text;
    size_t len;
    char file[]; /* its name for messages */
};

/* ---- Reading ------------------------------------------------------------------------------ */

/* A copy for the policy host, which frees it. */
static void give_module(
    const struct stage_module *module, char **text, size_t *len, char *file, size_t file_size)
{
    *text = malloc(module->len + 1);
    memcpy(*text, module->text, module->len + 1);
    *len = module->len;
    snprintf(file, file_size, "%s", module->file);
}

static enum baton_err read_module(
    void *arg, const char *name, char **text, size_t *len, char *file, size_t file_size,
    struct baton_error *error)
{
    struct simulation *stage = arg;
    struct loader_want want = {.lua_directory = stage->lua_directory};
    struct stage_module *module;
    size_t room;
    enum baton_err err;

    for (module = stage->modules; module != NULL; module = module->next) {
        if (strcmp(module->name, name) == 0) {
            give_module(module, text, len, file, file_size);
            return BATON_OK;
        }
    }
    err = loader_read_module(&want, name, text, len, file, file_size, error);
    if (err != BATON_OK) {
        return err;
    }
    room = strlen(file) + 1;
    module = calloc(1, sizeof *module + room);
    module->name = strdup(name);
    memcpy(module->file, file, room);
    module->text = *text;
    module->len = *len;
    module->next = stage->modules;
    stage->modules = module;
    give_module(module, text, len, file, file_size);
    return BATON_OK;
}

/* [-0, +0] MAY_THROW */
static void add_globals_and_edit(lua_State *L)
{
    const struct site *site = host_policy(L)->site;

    loader_add_globals(L);
    if (site->edits == 0) {
        return;
    }
    if (luaL_loadbufferx(L, simulated_edit, strlen(simulated_edit), "=edit", "t") != LUA_OK) {
        lua_error(L);
    }
    lua_pushinteger(L, site->edits);
    lua_pushinteger(L, site->renames);
    lua_call(L, 2, 0);
}

/* See run.h. */
static enum baton_err stage_load(
    void *arg, struct world *world, const struct scenario *scenario, struct site *site,
    struct policy **out, struct baton_error *error)
{
    struct simulation *stage = arg;
    struct loader_want want = {
        .file = stage->policy_file, .site = site, .limits = stage->limits, .world = world};
    struct policy_source source = {
        .file = stage->policy_file,
        .text = stage->policy_text,
        .len = stage->policy_len,
        .read = read_module,
        .add_globals = add_globals_and_edit,
        .read_arg = stage,
        .declares = true,
        .chunks = &stage->chunks,
    };

    (void)scenario;
    return loader_source(&want, &source, out, error);
}

/* Who owns the programs is not checked: a simulation may run as any user, from a copy of the files.
 */
static bool has_fence_hook(const struct config *config)
{
    struct hooks_folder folder;
    char path[4096];
    bool found = false;

    snprintf(path, sizeof path, "%s/fence.d", config->hooks_directory);
    hooks_folder_read(path, &folder);
    for (int i = 0; i < folder.n; i++) {
        found = found || folder.file[i].state == HOOKS_ON || folder.file[i].state == HOOKS_REFUSED;
    }
    hooks_folder_fini(&folder);
    return found;
}

void simulation_setup(struct simulation *stage, struct run_setup *setup)
{
    setup->group = stage->site.group;
    setup->site = &stage->site;
    setup->peers = stage->peers.times.ttl_ms > 0 ? &stage->peers : NULL;
    setup->pool = stage->pool.ttl_ms > 0 ? &stage->pool : NULL;
    setup->store = stage->store;
    setup->no_fence_hook = stage->config != NULL && !has_fence_hook(stage->config);
    setup->load = stage_load;
    setup->load_arg = stage;
}

/* ---- Life ----------------------------------------------------------------------------------- */

void simulation_close(struct simulation *stage)
{
    if (stage == NULL) {
        return;
    }
    policy_chunks_free(stage->chunks);
    while (stage->modules != NULL) {
        struct stage_module *module = stage->modules;

        stage->modules = module->next;
        free(module->name);
        free(module->text);
        free(module);
    }
    free(stage->policy_text);
    config_free(stage->config);
    free(stage);
}

static enum baton_err no_group(
    const struct config *config, const char *group, struct baton_error *error)
{
    char names[BATON_ERROR_TEXT_MAX / 2] = "none";

    if (config->n_groups > 0) {
        names_list(NAMES_OF(config->group, config->n_groups), names, sizeof names);
    }
    if (group == NULL) {
        return baton_fail(
            error, BATON_NOT_FOUND, "%s: no group is enabled; there are: %s", config->file, names);
    }
    return baton_fail(
        error, BATON_NOT_FOUND, "%s: there is no group %s; there are: %s", config->file, group,
        names);
}

static enum baton_err stage_find_group(
    struct simulation *stage, const char *group, struct baton_error *error)
{
    int i;

    for (i = 0; i < stage->config->n_groups; i++) {
        const struct config_group *one = &stage->config->group[i];

        if (group != NULL ? strcmp(one->name, group) == 0 : one->enabled) {
            stage->group = one;
            return BATON_OK;
        }
    }
    return no_group(stage->config, group, error);
}

void simulation_among(struct simulation *stage, const struct config_peers *peers)
{
    if (peers != NULL) {
        stage->peers = (struct run_peers){
            .times = peers->times, .guardian = peers->guardian, .peer_consent = peers->failsafe};
    }
}

enum baton_err simulation_open(
    const char *config_file, const char *group, const char *lua_directory, struct simulation **out,
    struct baton_error *error)
{
    struct simulation *stage = calloc(1, sizeof *stage);
    enum baton_err err;

    *out = NULL;
    err = config_load(config_file, &stage->config, error);
    if (err == BATON_OK) {
        err = stage_find_group(stage, group, error);
    }
    if (err == BATON_OK) {
        stage->policy_file = stage->group->policy_file;
        stage->lua_directory = lua_directory != NULL ? lua_directory : stage->config->lua_directory;
        stage->limits =
            (struct policy_limits){stage->group->memory_max, stage->group->instructions_max};
        config_site(stage->config, stage->group, &stage->site);
        simulation_among(stage, stage->config->peers);
        stage->store = etcd_placement_of_config(stage->config, stage->group);
        if (stage->config->pool != NULL) {
            stage->pool =
                (struct run_pool){stage->config->pool->ttl_ms, stage->config->pool->renew_ms,
                                  CONFIG_POOL_STOP_MS + CONFIG_POOL_MARGIN_MS};
        }
        err = loader_read(stage->policy_file, &stage->policy_text, &stage->policy_len, error);
    }
    if (err != BATON_OK) {
        simulation_close(stage);
        return err;
    }
    *out = stage;
    return BATON_OK;
}

enum baton_err simulation_open_policy(
    const char *policy_file, const char *lua_directory, const struct policy_limits *limits,
    const struct site *site, struct simulation **out, struct baton_error *error)
{
    struct simulation *stage = calloc(1, sizeof *stage);
    enum baton_err err;

    *out = NULL;
    stage->policy_file = policy_file;
    stage->lua_directory = lua_directory;
    stage->limits = *limits;
    stage->site = *site;
    err = loader_read(policy_file, &stage->policy_text, &stage->policy_len, error);
    if (err != BATON_OK) {
        simulation_close(stage);
        return err;
    }
    *out = stage;
    return BATON_OK;
}

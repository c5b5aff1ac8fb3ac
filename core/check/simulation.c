/* Prepares a group for the simulator. Files are cached with malloc, outside the simulator's heap,
 * so that restoring a snapshot of that heap does not discard them. */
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

struct cached_module {
    struct cached_module *next;
    char *name, *file, *text;
    size_t len;
};

/* ---- Loading the policy ------------------------------------------------------------------- */

/* Returns a copy of a module's text and path from the cache. The policy host frees the text. */
static enum baton_err read_module_cached(
    void *arg, const char *name, char **text, size_t *len, char *file, size_t file_size,
    struct baton_error *error)
{
    struct simulation *simulation = arg;
    struct cached_module *module = simulation->modules;

    while (module != NULL && strcmp(module->name, name) != 0) {
        module = module->next;
    }
    if (module == NULL) {
        struct loader_options options = {
            .file = simulation->policy_file, .lua_directory = simulation->lua_directory};
        enum baton_err err = loader_read_module(&options, name, text, len, file, file_size, error);

        if (err != BATON_OK) {
            return err;
        }
        module = malloc(sizeof *module);
        *module =
            (struct cached_module){simulation->modules, strdup(name), strdup(file), *text, *len};
        simulation->modules = module;
    }
    *text = memcpy(malloc(module->len + 1), module->text, module->len + 1);
    *len = module->len;
    snprintf(file, file_size, "%s", module->file);
    return BATON_OK;
}

/* Registers the Lua globals, and applies any simulated configuration edit. [-0, +0] MAY_THROW */
static void prepare_lua(lua_State *L)
{
    const struct site *site = host_get_policy(L)->site;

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

/* Loads the policy from the cached text; the `load` callback of struct run_setup. */
static enum baton_err load_cached_policy(
    void *arg, struct world *world, const struct scenario *scenario, struct site *site,
    struct policy **out, struct baton_error *error)
{
    struct simulation *simulation = arg;
    struct policy_source source = {
        .file = simulation->policy_file,
        .text = simulation->policy_text,
        .len = simulation->policy_len,
        .read = read_module_cached,
        .add_globals = prepare_lua,
        .read_arg = simulation,
        .declares = true,
        .chunks = &simulation->chunks,
    };

    (void)scenario;
    return policy_new(&source, site, &simulation->limits, world, out, error);
}

/* Returns true if fence.d has a program. File ownership is not checked, because a simulation may
 * run as any user, from a copy of the files. */
static bool has_fence_hook(const struct config *config)
{
    struct hooks_folder folder;
    char path[4096];
    bool found = false;

    snprintf(path, sizeof path, "%s/fence.d", config->hooks_directory);
    hooks_scan_directory(path, &folder);
    for (int i = 0; i < folder.n; i++) {
        found = found || folder.file[i].state == HOOKS_ON || folder.file[i].state == HOOKS_REFUSED;
    }
    hooks_folder_fini(&folder);
    return found;
}

void simulation_fill_setup(struct simulation *simulation, struct run_setup *setup)
{
    setup->group = simulation->site.group;
    setup->site = &simulation->site;
    setup->peers = simulation->peers.times.ttl_ms > 0 ? &simulation->peers : NULL;
    setup->pool = simulation->pool.ttl_ms > 0 ? &simulation->pool : NULL;
    setup->store = simulation->store;
    setup->no_fence_hook = simulation->config != NULL && !has_fence_hook(simulation->config);
    setup->load = load_cached_policy;
    setup->load_arg = simulation;
}

/* ---- Opening and closing -------------------------------------------------------------------- */

void simulation_free(struct simulation *simulation)
{
    if (simulation == NULL) {
        return;
    }
    policy_free_bytecode_cache(simulation->chunks);
    while (simulation->modules != NULL) {
        struct cached_module *module = simulation->modules;

        simulation->modules = module->next;
        free(module->name);
        free(module->file);
        free(module->text);
        free(module);
    }
    free(simulation->policy_text);
    config_free(simulation->config);
    free(simulation);
}

static enum baton_err fail_unknown_group(
    const struct config *config, const char *group, struct baton_error *error)
{
    char names[BATON_ERROR_TEXT_MAX / 2] = "none";

    if (config->n_groups > 0) {
        names_join(NAMES_OF(config->group, config->n_groups), names, sizeof names);
    }
    if (group == NULL) {
        return baton_fail(
            error, BATON_NOT_FOUND, "%s: no group is enabled; the groups are: %s", config->file,
            names);
    }
    return baton_fail(
        error, BATON_NOT_FOUND, "%s: there is no group %s; the groups are: %s", config->file, group,
        names);
}

/* Selects the named group, or the first enabled group if `group` is NULL. */
static enum baton_err select_group(
    struct simulation *simulation, const char *group, struct baton_error *error)
{
    int i;

    for (i = 0; i < simulation->config->n_groups; i++) {
        const struct config_group *one = &simulation->config->group[i];

        if (group != NULL ? strcmp(one->name, group) == 0 : one->enabled) {
            simulation->group = one;
            return BATON_OK;
        }
    }
    return fail_unknown_group(simulation->config, group, error);
}

void simulation_enable_peers(struct simulation *simulation, const struct config_peers *peers)
{
    if (peers != NULL) {
        simulation->peers = (struct sim_peers){
            .times = peers->times, .guardian = peers->guardian, .peer_consent = peers->failsafe};
    }
}

enum baton_err simulation_load_config(
    const char *config_file, const char *group, const char *lua_directory, struct simulation **out,
    struct baton_error *error)
{
    struct simulation *simulation = calloc(1, sizeof *simulation);
    enum baton_err err;

    *out = NULL;
    err = config_load(config_file, &simulation->config, error);
    if (err == BATON_OK) {
        err = select_group(simulation, group, error);
    }
    if (err == BATON_OK) {
        simulation->policy_file = simulation->group->policy_file;
        simulation->lua_directory =
            lua_directory != NULL ? lua_directory : simulation->config->lua_directory;
        simulation->limits = (struct policy_limits){simulation->group->memory_max,
                                                    simulation->group->instructions_max};
        config_describe_group(simulation->config, simulation->group, &simulation->site);
        simulation_enable_peers(simulation, simulation->config->peers);
        simulation->store = etcd_placement_from_config(simulation->config, simulation->group);
        if (simulation->config->pool != NULL) {
            simulation->pool = (struct run_pool){simulation->config->pool->ttl_ms,
                                                 simulation->config->pool->renew_ms,
                                                 CONFIG_POOL_STOP_MS + CONFIG_POOL_MARGIN_MS};
        }
        err = loader_read_file(
            simulation->policy_file, &simulation->policy_text, &simulation->policy_len, error);
    }
    if (err != BATON_OK) {
        simulation_free(simulation);
        return err;
    }
    *out = simulation;
    return BATON_OK;
}

enum baton_err simulation_load_policy(
    const char *policy_file, const char *lua_directory, const struct policy_limits *limits,
    const struct site *site, struct simulation **out, struct baton_error *error)
{
    struct simulation *simulation = calloc(1, sizeof *simulation);
    enum baton_err err;

    *out = NULL;
    simulation->policy_file = policy_file;
    simulation->lua_directory = lua_directory;
    simulation->limits = *limits;
    simulation->site = *site;
    err = loader_read_file(policy_file, &simulation->policy_text, &simulation->policy_len, error);
    if (err != BATON_OK) {
        simulation_free(simulation);
        return err;
    }
    *out = simulation;
    return BATON_OK;
}

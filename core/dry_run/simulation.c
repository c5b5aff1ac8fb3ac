/* Prepares a group for the simulator. Files are cached with malloc, outside the simulator's heap,
 * so that restoring a snapshot of that heap does not discard them. */
#include "dry_run/simulation.h"
#include "base/embed.h"
#include "base/text.h"
#include "base/text_json.h"
#include "dry_run/reporter.h"
#include "engine/controller/readiness.h"
#include "engine/policy/host.h"
#include "live/exec/hooks.h"
#include "readiness/etcd_placement.h"

#include <lauxlib.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

EMBED_TEXT(simulated_edit, BATON_SIMULATED_EDIT);

/* ---- Loading the policy ------------------------------------------------------------------- */

static struct loader_options make_options(const struct simulation *simulation)
{
    const struct config *config = simulation->config;

    return (struct loader_options){.cache = simulation->cache,
                                   .snapshot = config != NULL ? config->snapshot : NULL,
                                   .file = simulation->policy_file,
                                   .lua_directory = simulation->lua_directory};
}

/* The argument of policy_source.read. */
struct loading {
    struct loader_options options; /* first, for loader_read_cached */
    const struct simulation *simulation;
};

/* Registers the Lua globals, and applies any simulated configuration edit. [-0, +0] MAY_THROW */
static void prepare_lua(lua_State *L)
{
    const struct site *site = host_get_policy(L)->site;
    const struct loading *loading = host_get_policy(L)->source->read_arg;

    loader_add_globals(L);
    if (loading->simulation->instrument != NULL) {
        loading->simulation->instrument(L, loading->simulation->instrument_arg);
    }
    if (site->edits == 0 && site->added == NULL) {
        return;
    }
    if (luaL_loadbufferx(L, simulated_edit, strlen(simulated_edit), "=edit", "t") != LUA_OK) {
        lua_error(L);
    }
    lua_pushinteger(L, site->edits);
    lua_pushinteger(L, site->renames);
    lua_pushstring(L, site->added);
    lua_call(L, 3, 0);
}

/* The built-in checks take time to load, so only a scenario that involves one gets them. */
static bool needs_builtin_checks(const struct scenario *scenario)
{
    for (int i = 0; scenario != NULL && i < scenario->n_events; i++) {
        const struct scenario_action *action = &scenario->event[i].action;
        const struct sim_stub *stub =
            action->kind == SCENARIO_STUB ? &scenario->stub[action->stub] : NULL;
        bool names_check = stub != NULL && stub->kind == SIM_STUB_CHECK &&
                           strcmp(stub->match, READINESS_FENCING_TOKENS) != 0;

        if (names_check ||
            (action->kind == SCENARIO_FAULT && action->fault.kind == SIM_LOCAL_DATA)) {
            return true;
        }
    }
    return false;
}

/* Loads the policy from the cached text; the `load` callback of struct run_setup. */
static enum baton_err load_cached_policy(
    void *arg, struct world *world, const struct scenario *scenario, struct site *site,
    struct policy **out, struct baton_error *error)
{
    struct simulation *simulation = arg;
    struct loading loading = {make_options(simulation), simulation};
    struct policy_source source = {
        .file = simulation->policy_file,
        .text = simulation->policy_text,
        .len = simulation->policy_len,
        .read = loader_read_cached,
        .add_globals = prepare_lua,
        .read_arg = &loading,
        .checks = needs_builtin_checks(scenario),
        .declares = true,
        .chunks = &simulation->cache->chunks,
    };

    return policy_new(&source, site, &simulation->limits, world, out, error);
}

enum baton_err simulation_inspect_policy(
    struct simulation *simulation, struct policy **out, struct baton_error *error)
{
    return load_cached_policy(simulation, loader_stub_world(), NULL, &simulation->site, out, error);
}

enum baton_err simulation_set_policy(
    struct simulation *simulation, const char *policy_file, struct baton_error *error)
{
    char *name = text_format_alloc(POLICY_PATH "%s", policy_file), path[4096];
    struct loader_options options = make_options(simulation);
    enum baton_err err;

    free(simulation->policy_text);
    simulation->policy_text = NULL;
    simulation->policy_file = policy_file;
    err = loader_read_cached(
        &options, name, &simulation->policy_text, &simulation->policy_len, path, sizeof path,
        error);
    free(name);
    return err;
}

/* Implements sim_hooks.list. File ownership and interpreters count only in batond, because a
 * command may run as any user, on a copy of the files. */
static const char *list_hooks(void *arg, const char *event)
{
    struct simulation *simulation = arg;

    if (json_object_get(simulation->hooks, event) == NULL) {
        char path[4096], names[1024] = "";
        struct text_buffer out = {names, sizeof names, 0};
        struct hooks_folder folder;

        snprintf(path, sizeof path, "%s/%s.d", simulation->config->hooks_directory, event);
        hooks_scan_directory(path, &folder);
        for (int i = 0; i < folder.n && (folder.refused[0] == '\0' || !simulation->borrows); i++) {
            enum hooks_state state = folder.file[i].state;
            bool is_unusable = state == HOOKS_REFUSED || state == HOOKS_BROKEN;

            if (state == HOOKS_ON || (is_unusable && !simulation->borrows)) {
                text_append(&out, "%s%s", out.len > 0 ? ", " : "", folder.file[i].name);
            }
        }
        hooks_folder_fini(&folder);
        json_object_set_new(simulation->hooks, event, text_to_json(names));
    }
    return json_text_at(simulation->hooks, event);
}

static bool has_hook_that_misses_migration(const struct config *config)
{
    struct hooks_folder folder;
    char path[4096];
    bool misses = false;

    snprintf(path, sizeof path, "%s/fence-status.d", config->hooks_directory);
    hooks_scan_directory(path, &folder);
    for (int i = 0; i < folder.n; i++) {
        misses |= folder.file[i].state != HOOKS_OFF && folder.file[i].state != HOOKS_NOT_RUN &&
                  !hooks_has_line(path, folder.file[i].name, HOOKS_FOLLOWS_LINE);
    }
    hooks_folder_fini(&folder);
    return misses;
}

static void convert_beginning(struct scenario *scenario)
{
    struct tm local = {
        .tm_year = scenario->begins.tm_year,
        .tm_mon = scenario->begins.tm_mon,
        .tm_mday = scenario->begins.tm_mday,
        .tm_hour = scenario->begins.tm_hour,
        .tm_min = scenario->begins.tm_min,
        .tm_sec = scenario->begins.tm_sec,
        .tm_isdst = -1};

    scenario->wall_ms = local.tm_mday != 0 ? (int64_t)mktime(&local) * 1000 : 0;
}

enum baton_err simulation_read_scenario(
    const struct simulation *simulation, const char *file, const char *text, size_t len,
    struct scenario **out, struct baton_error *error)
{
    enum baton_err err = scenario_read(file, text, len, &simulation->site, out, error);

    if (err == BATON_OK) {
        convert_beginning(*out);
    }
    return err;
}

void simulation_fill_setup(struct simulation *simulation, struct run_setup *setup)
{
    setup->site = &simulation->site;
    setup->pool = simulation->pool.ttl_ms > 0 ? &simulation->pool : NULL;
    setup->store = simulation->store;
    setup->hooks = (struct sim_hooks){.arg = simulation};
    if (simulation->config != NULL) {
        setup->hooks.list = list_hooks;
        setup->hooks.misses_migration = has_hook_that_misses_migration(simulation->config);
    }
    setup->reporter = &reporter_ops;
    setup->load = load_cached_policy;
    setup->load_arg = simulation;
}

/* ---- Opening and closing -------------------------------------------------------------------- */

void simulation_free(struct simulation *simulation)
{
    if (simulation == NULL) {
        return;
    }
    if (!simulation->borrows) {
        loader_clear_cache(simulation->cache);
        free(simulation->cache);
        config_free(simulation->config);
    }
    json_decref(simulation->hooks);
    free(simulation->shipped_lua);
    free(simulation->policy_text);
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
    for (int i = 0; i < simulation->config->n_groups; i++) {
        const struct config_group *one = &simulation->config->group[i];

        if (group != NULL ? strcmp(one->name, group) == 0 : one->enabled) {
            simulation->group = one;
            return BATON_OK;
        }
    }
    return fail_unknown_group(simulation->config, group, error);
}

static struct simulation *create_simulation(struct loader_cache *cache)
{
    struct simulation *simulation = calloc(1, sizeof *simulation);

    simulation->borrows = cache != NULL;
    simulation->cache = cache != NULL ? cache : calloc(1, sizeof *cache);
    simulation->hooks = json_object();
    return simulation;
}

/* Hands out the simulation, or frees it after an error. Returns `err`. */
static enum baton_err finish_opening(
    struct simulation *simulation, enum baton_err err, struct simulation **out)
{
    *out = err == BATON_OK ? simulation : NULL;
    if (err != BATON_OK) {
        simulation_free(simulation);
    }
    return err;
}

static enum baton_err describe_group(struct simulation *simulation, struct baton_error *error)
{
    const struct config *config = simulation->config;
    const struct config_group *group = simulation->group;

    simulation->lua_directory = config->lua_directory;
    simulation->limits = (struct policy_limits){group->memory_max, group->instructions_max, true};
    config_describe_group(config, group, &simulation->site);
    simulation->store = etcd_placement_from_config(config, group);
    if (config->pool != NULL) {
        simulation->pool = (struct run_pool){config->pool->ttl_ms, config->pool->renew_ms,
                                             CONFIG_POOL_STOP_MS + CONFIG_POOL_MARGIN_MS};
    }
    return simulation_set_policy(simulation, group->policy_file, error);
}

enum baton_err simulation_load_config(
    const char *config_file, const char *group, const char *lua_directory, struct simulation **out,
    struct baton_error *error)
{
    struct simulation *simulation = create_simulation(NULL);
    enum baton_err err = config_load_offline(config_file, NULL, &simulation->config, error);

    err = err == BATON_OK ? select_group(simulation, group, error) : err;
    err = err == BATON_OK ? describe_group(simulation, error) : err;
    if (lua_directory != NULL) {
        simulation->lua_directory = lua_directory;
    }
    return finish_opening(simulation, err, out);
}

enum baton_err simulation_open_group(
    struct config *config, const struct config_group *group, struct loader_cache *cache,
    struct simulation **out, struct baton_error *error)
{
    struct simulation *simulation = create_simulation(cache);

    simulation->config = config;
    simulation->group = group;
    return finish_opening(simulation, describe_group(simulation, error), out);
}

enum baton_err simulation_load_policy(
    const char *policy_file, const char *lua_directory, const struct policy_limits *limits,
    const struct site *site, struct simulation **out, struct baton_error *error)
{
    struct simulation *simulation = create_simulation(NULL);

    if (lua_directory == NULL) {
        lua_directory = simulation->shipped_lua = config_shipped_path("lua");
    }
    simulation->lua_directory = lua_directory;
    simulation->limits = *limits;
    simulation->site = *site;
    return finish_opening(simulation, simulation_set_policy(simulation, policy_file, error), out);
}

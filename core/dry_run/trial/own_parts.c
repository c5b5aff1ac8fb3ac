/* Loads a policy with own_parts.lua and coverage.lua, which watch and change how it is built. */
#include "base/embed.h"
#include "engine/policy/host.h"
#include "internal.h"

#include <lauxlib.h>
#include <string.h>

#define TRIALS_MAX 200000 /* calls of all guards together */

EMBED_TEXT(own_parts_script, BATON_OWN_PARTS);
EMBED_TEXT(coverage_script, BATON_COVERAGE);

static void load_script(lua_State *L, const char *text)
{
    if (luaL_loadbufferx(L, text, strlen(text), "=trial", "t") != LUA_OK) {
        lua_error(L);
    }
}

/* Implements simulation.instrument. `arg` is the part to omit, or NULL. [-0, +0] MAY_THROW */
static void watch_parts(lua_State *L, const void *arg)
{
    const int *omitted = arg;

    load_script(L, own_parts_script);
    lua_pushinteger(L, omitted != NULL ? *omitted + 1 : 0);
    lua_pushboolean(L, omitted != NULL && *omitted == OWN_PARTS_ALL);
    lua_call(L, 2, 1);
    lua_rawsetp(L, LUA_REGISTRYINDEX, own_parts_script);
}

struct simulation own_parts_omit(const struct simulation *simulation, const int *part)
{
    struct simulation copy = *simulation;

    copy.instrument = watch_parts;
    copy.instrument_arg = part;
    return copy;
}

/* Pushes the name and the value of a function's upvalue, or nothing. [-0, +(0|2)] MAY_THROW */
static int get_upvalue(lua_State *L)
{
    const char *name = lua_getupvalue(L, 1, (int)luaL_checkinteger(L, 2));

    lua_pushstring(L, name);
    lua_insert(L, -2);
    return name != NULL ? 2 : 0;
}

static int get_metatable(lua_State *L)
{
    return lua_getmetatable(L, 1);
}

/* Implements simulation.instrument. `arg` is the simulation. [-0, +0] MAY_THROW */
static void watch_guards(lua_State *L, const void *arg)
{
    const struct simulation *simulation = arg;

    watch_parts(L, NULL);
    load_script(L, coverage_script);
    lua_rawgetp(L, LUA_REGISTRYINDEX, own_parts_script);
    lua_pushboolean(L, simulation->config != NULL);
    lua_pushcfunction(L, get_upvalue);
    lua_pushcfunction(L, get_metatable);
    lua_call(L, 4, 1);
    lua_rawsetp(L, LUA_REGISTRYINDEX, coverage_script);
}

/* Calls one guard once, and sets the flag in the argument if there is more to do. MAY_THROW */
static int run_trial(lua_State *L)
{
    bool *has_more = lua_touserdata(L, 1);

    lua_rawgetp(L, LUA_REGISTRYINDEX, coverage_script);
    lua_call(L, 0, 1);
    *has_more = lua_toboolean(L, -1);
    return 0;
}

/* Returns the top table's strings, integers and booleans as a JSON object. [-0, +0] */
static json_t *record_to_json(lua_State *L)
{
    json_t *object = json_object();

    for (lua_pushnil(L); lua_next(L, -2); lua_pop(L, 1)) {
        json_t *value = json_boolean(lua_toboolean(L, -1));

        if (lua_isinteger(L, -1)) {
            value = json_integer(lua_tointeger(L, -1));
        } else if (lua_type(L, -1) == LUA_TSTRING) {
            value = text_to_json(lua_tostring(L, -1));
        }
        json_object_set_new(object, lua_tostring(L, -2), value);
    }
    return object;
}

/* Copies the lists of own_parts.lua into the JSON object in the argument. MAY_THROW */
static int read_lists(lua_State *L)
{
    static const char *const names[] = {"parts", "findings"};
    json_t *own = lua_touserdata(L, 1);

    lua_rawgetp(L, LUA_REGISTRYINDEX, own_parts_script);
    for (int i = 0; i < 2; i++) {
        lua_getfield(L, 2, names[i]);
        for (int k = 1; lua_rawgeti(L, -1, k) == LUA_TTABLE; k++) {
            json_array_append_new(json_object_get(own, names[i]), record_to_json(L));
            lua_pop(L, 1);
        }
    }
    return 0;
}

static void list_probes_and_repairs(const struct policy *policy, json_t *own)
{
    const struct group_rules *rules = &policy->table.rules;

    for (int i = 0; i < rules->n_probes; i++) {
        if (rules->probe[i].custom && policy->probe_place[i].file == policy->file[1]) {
            json_array_append_new(
                json_object_get(own, "probes"), json_string(rules->probe[i].name));
        }
    }
    for (int i = 0; i < rules->n_remediations; i++) {
        struct host_location place = policy->remediation_place[i];

        if (place.file == policy->file[1] && place.line > 0) {
            json_array_append_new(
                json_object_get(own, "repairs"),
                json_pack(
                    "{s:s,s:i}", "name", rules->remediation[i].action.name, "line", place.line));
        }
    }
}

json_t *own_parts_inspect(const struct simulation *simulation)
{
    json_t *own = json_pack("{s:[],s:[],s:[],s:[]}", "parts", "findings", "probes", "repairs");
    struct group_setup setup = {.site = &simulation->site, .memory.owner = GROUP_NOBODY};
    struct simulation watched = *simulation;
    struct baton_error ignored; /* Lint reports a guard that exceeds its limits. */
    struct policy *policy;
    struct group *group;
    bool has_more = true;

    watched.instrument = watch_guards;
    watched.instrument_arg = simulation;
    if (simulation_inspect_policy(&watched, &policy, &ignored) != BATON_OK) {
        return own;
    }
    setup.rules = &policy->table.rules;
    group = group_new(&setup);
    policy_bind_group(policy, group);
    for (int i = 0; i < TRIALS_MAX && has_more; i++) {
        has_more = false;
        limits_reset_budget(policy);
        (void)host_call_protected(policy, run_trial, &has_more, &ignored);
    }
    limits_reset_budget(policy);
    (void)host_call_protected(policy, read_lists, own, &ignored);
    list_probes_and_repairs(policy, own);
    policy_free(policy);
    group_free(group);
    return own;
}

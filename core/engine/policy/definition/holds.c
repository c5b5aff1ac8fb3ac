/* Reads a policy's key `holds`, and lets lua/runtime/holds.lua see which holds are lifted. */
#include "engine/policy/host.h"

#include <lauxlib.h>

static constexpr double USUAL_SECONDS = 45 * 60; /* of a hold that the policy does not name */

/* core.is_hold_lifted(name) [-0, +1] MAY_THROW */
static int is_hold_lifted(lua_State *L)
{
    struct policy *policy = host_get_policy(L);
    enum hold_name name = holds_parse_name(luaL_checkstring(L, 1));

    luaL_argcheck(L, name != HOLD_NONE, 1, "no such hold");
    memo_record_read(policy, READ_HOLDS, 0, 0);
    lua_pushboolean(L, policy->group != nullptr && group_is_hold_lifted(policy->group, name));
    return 1;
}

void policy_holds_register_functions(lua_State *L)
{
    lua_pushcfunction(L, is_hold_lifted);
    lua_setfield(L, -2, "is_hold_lifted");
}

/* [-0, +0] MAY_THROW */
static void check_name(lua_State *L, int index, const char *name)
{
    enum hold_name found = holds_parse_name(name);
    char names[2 * GROUP_TEXT_MAX] = "";

    if (found != HOLD_NONE && holds_get_row(found)->class == HOLD_JUDGEMENT) {
        return;
    }
    for (enum hold_name other = HOLD_NONE + 1; other < HOLDS; other++) {
        if (holds_get_row(other)->class == HOLD_JUDGEMENT) {
            names_append(names, sizeof names, holds_get_row(other)->name);
        }
    }
    if (found == HOLD_NONE) {
        table_raise_error(L, index, "holds: there is no hold '%s'; there are: %s", name, names);
    }
    table_raise_error(
        L, index, "holds: %s is a %s hold, which no policy can change. A policy can change: %s",
        name, holds_class_name(holds_get_row(found)->class), names);
}

/* [-0, +0] MAY_THROW */
static void read_hold(lua_State *L, int index, enum hold_name name)
{
    struct policy *policy = host_get_policy(L);
    const char *key = holds_get_row(name)->name;
    int type = lua_getfield(L, index, key);

    policy->table.hold_ms[name] = (int64_t)(USUAL_SECONDS * 1000);
    if (type == LUA_TFUNCTION) {
        policy->table.replaced_holds |= UINT64_C(1) << name;
        policy->release_ref[name] = luaL_ref(L, LUA_REGISTRYINDEX);
        return;
    }
    if (type == LUA_TBOOLEAN) {
        policy->table.rules.dropped_holds |= (uint64_t)!lua_toboolean(L, -1) << name;
    } else if (type != LUA_TNIL && holds_get_row(name)->needs_service) {
        table_raise_error(
            L, index,
            "holds: %s stands only while clients are served, and has no time: write false or a "
            "guard",
            key);
    } else {
        policy->table.hold_ms[name] = table_get_duration_ms(L, index, key, USUAL_SECONDS, 1);
    }
    lua_pop(L, 1);
}

void policy_holds_read(lua_State *L, int index)
{
    lua_getfield(L, index, "holds");

    int at = lua_gettop(L);

    luaL_checktype(L, at, LUA_TTABLE);
    for (lua_pushnil(L); lua_next(L, at); lua_pop(L, 1)) {
        if (lua_type(L, -2) != LUA_TSTRING) {
            table_raise_error(L, at, "each entry of holds must have a name: { NAME = false }");
        }
        check_name(L, at, lua_tostring(L, -2));
    }
    for (enum hold_name name = HOLD_NONE + 1; name < HOLDS; name++) {
        read_hold(L, at, name);
    }
    lua_pop(L, 1);
}

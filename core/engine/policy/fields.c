/* Fields of any table of a policy, read with errors that name its line; and what marks a table as a
 * probe, an action, a check or a step. */
#include "engine/policy/host.h"

#include <lauxlib.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

/* ---- Reading fields, with errors that name the line of the table ------------------------ */

int table_fail(lua_State *L, int index, const char *format, ...)
{
    struct policy *policy = host_policy(L);
    const char *file = policy->file[1];
    int line = policy->table_line > 0 ? policy->table_line : 1;
    char text[BATON_ERROR_TEXT_MAX];
    va_list args;

    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    limits_birth(L, index, &file, &line);
    lua_pushfstring(L, "%s:%d: %s", file, line, text);
    return lua_error(L);
}

struct host_place table_place(lua_State *L, int index)
{
    const struct policy *policy = host_policy(L);
    struct host_place place = {.file = 1};
    const char *file = NULL;

    if (limits_birth(L, index, &file, &place.line)) {
        for (place.file = 0; file != policy->file[place.file]; place.file++) {
        }
    }
    return place;
}

static bool contains(const char *const *words, const char *word)
{
    for (int i = 0; words[i] != NULL; i++) {
        if (strcmp(words[i], word) == 0) {
            return true;
        }
    }
    return false;
}

static void join(const char *const *words, char *buffer, size_t size)
{
    buffer[0] = '\0';
    for (int i = 0; words[i] != NULL; i++) {
        names_append(buffer, size, words[i]);
    }
}

void table_plain(lua_State *L, int index, const char *what)
{
    const struct policy *policy = host_policy(L);

    index = lua_absindex(L, index);
    if (lua_getmetatable(L, index)) {
        lua_pop(L, 1);
        if (!table_is(L, index, policy->probe_meta_ref) &&
            !table_is(L, index, policy->action_meta_ref) &&
            !table_is(L, index, policy->check_meta_ref) &&
            !table_is(L, index, policy->step_meta_ref)) {
            run_blame(L, "%s wants a plain table, without a metatable", what);
        }
    }
}

const char *table_anchor(lua_State *L, int index)
{
    if (lua_type(L, index) != LUA_TSTRING) {
        return NULL;
    }
    lua_pushvalue(L, index);
    luaL_ref(L, LUA_REGISTRYINDEX);
    return lua_tostring(L, index);
}

void table_keys(lua_State *L, int index, const char *what, const char *const *keys)
{
    const char *wrong = NULL;
    char known[700];

    table_plain(L, index, what);
    for (lua_pushnil(L); lua_next(L, index); lua_pop(L, 1)) {
        if (lua_type(L, -2) != LUA_TSTRING) {
            table_fail(L, index, "%s has a value without a key; keys: write name = value", what);
        }
        if (!contains(keys, lua_tostring(L, -2)) &&
            (wrong == NULL || strcmp(lua_tostring(L, -2), wrong) < 0)) {
            wrong = lua_tostring(L, -2); /* the table keeps it alive */
        }
    }
    if (wrong != NULL) {
        join(keys, known, sizeof known);
        table_fail(L, index, "%s has no key '%s'; there are: %s", what, wrong, known);
    }
}

int64_t table_ms(lua_State *L, int index, const char *key, double otherwise, double min)
{
    double seconds = otherwise;
    int64_t ms;
    int type = lua_getfield(L, index, key);

    if (type == LUA_TNUMBER) {
        seconds = lua_tonumber(L, -1);
    } else if (type != LUA_TNIL) {
        table_fail(L, index, "%s wants seconds, not a %s", key, lua_typename(L, type));
    }
    if (!(seconds >= min && seconds <= 86400.0 * 366)) {
        table_fail(L, index, "%s = %.10g: wants seconds of at least %.10g", key, seconds, min);
    }
    lua_pop(L, 1);
    ms = (int64_t)(seconds * 1000 + 0.5);
    if (type == LUA_TNUMBER && time_units_look_like_ms(key, ms)) {
        struct host_place place = table_place(L, index);

        time_units_note(host_policy(L), key, ms, place.file == 1 ? place.line : 0);
    }
    return ms;
}

bool table_bool(lua_State *L, int index, const char *key, bool otherwise)
{
    int type = lua_getfield(L, index, key);
    bool value = type == LUA_TNIL ? otherwise : lua_toboolean(L, -1);

    if (type != LUA_TNIL && type != LUA_TBOOLEAN) {
        table_fail(L, index, "%s wants true or false, not a %s", key, lua_typename(L, type));
    }
    lua_pop(L, 1);
    return value;
}

int table_int(lua_State *L, int index, const char *key, int otherwise, int min, int max)
{
    lua_Integer value = otherwise;
    int is_integer = 1, type = lua_getfield(L, index, key);

    if (type != LUA_TNIL) {
        value = type == LUA_TNUMBER ? lua_tointegerx(L, -1, &is_integer) : (is_integer = 0);
    }
    if (!is_integer || value < min || value > max) {
        table_fail(L, index, "%s wants a whole number from %d to %d", key, min, max);
    }
    lua_pop(L, 1);
    return (int)value;
}

int table_word(lua_State *L, int index, const char *key, const char *const *words, int otherwise)
{
    int found = otherwise, type = lua_getfield(L, index, key);
    char known[256];

    if (type != LUA_TNIL) {
        found = -1;
        for (int i = 0; type == LUA_TSTRING && words[i] != NULL; i++) {
            if (strcmp(words[i], lua_tostring(L, -1)) == 0) {
                found = i;
            }
        }
        if (found < 0) {
            join(words, known, sizeof known);
            table_fail(
                L, index, "%s = %s: there is no such choice; there are: %s", key,
                sandbox_tostring(L, -1), known);
        }
    }
    lua_pop(L, 1);
    return found;
}

bool table_is(lua_State *L, int index, int meta_ref)
{
    bool is;

    if (lua_type(L, index) != LUA_TTABLE || !lua_getmetatable(L, index)) {
        return false;
    }
    lua_rawgeti(L, LUA_REGISTRYINDEX, meta_ref);
    is = lua_rawequal(L, -1, -2);
    lua_pop(L, 2);
    return is;
}

/* ---- Objects: probes and actions ------------------------------------------------------------- */

static int meta_of(const struct policy *policy, const char *what)
{
    return strcmp(what, "probe") == 0   ? policy->probe_meta_ref
           : strcmp(what, "check") == 0 ? policy->check_meta_ref
           : strcmp(what, "step") == 0  ? policy->step_meta_ref
                                        : policy->action_meta_ref;
}

/* [-0, +0] */
static void note_effect(lua_State *L, const struct policy *policy, int action)
{
    if (lua_getfield(L, action, "effect") == LUA_TSTRING) {
        lua_rawgeti(L, LUA_REGISTRYINDEX, policy->declared_ref);
        lua_insert(L, -2);
        lua_rawseti(L, -2, (lua_Integer)lua_rawlen(L, -2) + 1);
    }
    lua_pop(L, 1);
}

/* core.make(what, kind, table): a copy of the table that counts as made on the same line,
 * marked as a probe of that kind, an action, a check or a step. */
static int make_field_table(lua_State *L)
{
    struct policy *policy = host_policy(L);
    const char *what = luaL_checkstring(L, 1), *kind = luaL_optstring(L, 2, "");

    if (lua_type(L, 3) != LUA_TTABLE) {
        return run_blame(
            L, "%s%s%s wants a table { … }, not a %s", what, kind[0] != '\0' ? "." : "", kind,
            luaL_typename(L, 3));
    }
    lua_settop(L, 3);
    lua_newtable(L);
    for (lua_pushnil(L); lua_next(L, 3); lua_pop(L, 1)) {
        lua_pushvalue(L, -2);
        lua_pushvalue(L, -2);
        lua_rawset(L, 4);
    }
    if (strcmp(what, "policy") == 0) {
        limits_adopt(L, 3, 4);
        return 1;
    }
    if (strcmp(what, "probe") == 0) {
        lua_pushvalue(L, 2);
        lua_setfield(L, 4, "kind");
    }
    if (strcmp(what, "action") == 0 && policy->declared_ref != LUA_NOREF) {
        note_effect(L, policy, 4);
    }
    lua_rawgeti(L, LUA_REGISTRYINDEX, meta_of(policy, what));
    lua_setmetatable(L, 4);
    limits_adopt(L, 3, 4);
    return 1;
}

/* core.refuse(table, text): raises an error with the line on which the table was made. */
static int refuse(lua_State *L)
{
    return table_fail(L, 1, "%s", luaL_checkstring(L, 2));
}

static int new_meta(lua_State *L, const char *name)
{
    lua_createtable(L, 0, 2);
    lua_pushstring(L, name);
    lua_setfield(L, -2, "__name");
    lua_pushstring(L, name);
    lua_setfield(L, -2, "__metatable");
    return luaL_ref(L, LUA_REGISTRYINDEX);
}

void table_register(lua_State *L)
{
    static const luaL_Reg functions[] = {
        {"make", make_field_table}, {"refuse", refuse}, {NULL, NULL}};
    struct policy *policy = host_policy(L);

    policy->probe_meta_ref = new_meta(L, "probe");
    policy->action_meta_ref = new_meta(L, "action");
    policy->check_meta_ref = new_meta(L, "check");
    policy->step_meta_ref = new_meta(L, "step");
    luaL_setfuncs(L, functions, 0);
}

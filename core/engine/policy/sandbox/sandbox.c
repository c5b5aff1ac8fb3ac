#include "engine/policy/host.h"

#include <lauxlib.h>
#include <lualib.h>
#include <stdlib.h>
#include <string.h>

#define SCAN_COST  16  /* instructions charged for beginning to iterate over a table */
#define CATCH_COST 200 /* instructions charged for a caught error: Lua scans the whole stack */

/* ---- Errors ------------------------------------------------------------------------ */

static int base_error(lua_State *L)
{
    int level = (int)luaL_optinteger(L, 2, 1);

    lua_settop(L, 1);
    if (lua_type(L, 1) == LUA_TSTRING && level > 0) {
        luaL_where(L, level);
        lua_pushvalue(L, 1);
        lua_concat(L, 2);
    }
    return lua_error(L);
}

static int base_assert(lua_State *L)
{
    if (lua_toboolean(L, 1)) {
        return lua_gettop(L);
    }
    luaL_checkany(L, 1);
    lua_remove(L, 1);
    lua_pushliteral(L, "assertion failed!");
    lua_settop(L, 1);
    return base_error(L);
}

bool sandbox_is_deliberate(lua_State *L, int level)
{
    const struct policy *policy = host_get_policy(L);
    lua_Debug ar;
    lua_CFunction function;

    if (!lua_getstack(L, level, &ar) || !lua_checkstack(L, 1)) {
        return false;
    }
    lua_getinfo(L, "f", &ar);
    function = lua_tocfunction(L, -1);
    lua_pop(L, 1);
    if (function != NULL &&
        (function == policy->rethrowers[0] || function == policy->rethrowers[1])) {
        return policy->current != NULL && policy->current->deliberate;
    }
    return function == base_error || function == base_assert;
}

/* Finishes pcall like Lua's own library, but does not catch the error for an exceeded limit. */
static int finish_pcall(lua_State *L, int status, lua_KContext extra)
{
    limits_rethrow(L, status);
    if (status != LUA_OK && status != LUA_YIELD) {
        limits_charge(L, CATCH_COST);
        lua_pushboolean(L, 0);
        lua_pushvalue(L, -2);
        return 2;
    }
    return lua_gettop(L) - (int)extra;
}

static int base_pcall(lua_State *L)
{
    luaL_checkany(L, 1);
    lua_pushboolean(L, 1);
    lua_insert(L, 1);
    return finish_pcall(L, lua_pcallk(L, lua_gettop(L) - 2, LUA_MULTRET, 0, 0, finish_pcall), 0);
}

/* Calls the policy's xpcall message handler (the upvalue), unless a limit was exceeded. Hooks are
 * disabled while the count hook throws, so a script that ran then could not be stopped. */
static int call_message_handler(lua_State *L)
{
    if (!host_get_policy(L)->limits.broken) {
        lua_pushvalue(L, lua_upvalueindex(1));
        lua_insert(L, 1);
        lua_call(L, lua_gettop(L) - 1, 1);
    }
    return 1;
}

static int base_xpcall(lua_State *L)
{
    int n = lua_gettop(L);

    luaL_checktype(L, 2, LUA_TFUNCTION);
    lua_pushvalue(L, 2);
    lua_pushcclosure(L, call_message_handler, 1);
    lua_replace(L, 2);
    lua_pushboolean(L, 1);
    lua_pushvalue(L, 1);
    lua_rotate(L, 3, 2);
    return finish_pcall(L, lua_pcallk(L, n - 2, LUA_MULTRET, 2, 2, finish_pcall), 2);
}

/* Implements core.deliberate() for message handlers: true if error() or assert() was the cause. */
static int core_deliberate(lua_State *L)
{
    lua_pushboolean(L, sandbox_is_deliberate(L, 3)); /* level 3: above this call and two handlers */
    return 1;
}

/* ---- Iterating over tables in sorted order ---------------------------------------------- */

struct key {
    enum {
        KEY_NUMBER,
        KEY_TEXT,
        KEY_TRUTH,
        KEY_NODE
    } kind;
    lua_Integer integer;
    lua_Number number;
    bool is_integer;
    const char *text; /* borrowed from a string key of the table */
    size_t len;
};

/* Converts the table key at `index` for sorting. MAY_THROW if keys of its type can't be sorted. */
static struct key make_key(lua_State *L, int index)
{
    struct key key = {.kind = KEY_NUMBER};

    switch (lua_type(L, index)) {
    case LUA_TNUMBER:
        key.is_integer = lua_isinteger(L, index);
        key.integer = lua_tointeger(L, index);
        key.number = lua_tonumber(L, index);
        break;
    case LUA_TSTRING:
        key.kind = KEY_TEXT;
        key.text = lua_tolstring(L, index, &key.len);
        break;
    case LUA_TBOOLEAN:
        key.kind = KEY_TRUTH;
        key.integer = lua_toboolean(L, index);
        break;
    default:
        key.kind = KEY_NODE;
        key.integer = view_to_node(L, index);
        if (key.integer == GROUP_NOBODY) {
            host_raise_error(
                L, "pairs and next can't sort table keys of type %s", luaL_typename(L, index));
        }
    }
    return key;
}

static int compare_keys(const void *left, const void *right)
{
    const struct key *a = left, *b = right;
    int order;

    if (a->kind != b->kind) {
        return a->kind < b->kind ? -1 : 1;
    }
    if (a->kind == KEY_TEXT) {
        size_t len = a->len < b->len ? a->len : b->len;

        order = memcmp(a->text, b->text, len);
        return order != 0 ? order : (a->len > b->len) - (a->len < b->len);
    }
    if (a->kind != KEY_NUMBER || (a->is_integer && b->is_integer)) {
        return (a->integer > b->integer) - (a->integer < b->integer);
    }
    return (a->number > b->number) - (a->number < b->number);
}

static void push_key(lua_State *L, const struct key *key)
{
    switch (key->kind) {
    case KEY_NUMBER:
        if (key->is_integer) {
            lua_pushinteger(L, key->integer);
        } else {
            lua_pushnumber(L, key->number);
        }
        break;
    case KEY_TEXT:
        lua_pushlstring(L, key->text, key->len);
        break;
    case KEY_TRUTH:
        lua_pushboolean(L, (int)key->integer);
        break;
    case KEY_NODE:
        lua_rawgeti(L, LUA_REGISTRYINDEX, host_get_policy(L)->node_ref[key->integer]);
        break;
    }
}

/* Implements the iterator of pairs. Upvalues: the table, its sorted keys, the last index. */
static int iterate_pairs(lua_State *L)
{
    lua_Integer i = lua_tointeger(L, lua_upvalueindex(3));

    for (;;) {
        i++;
        if (lua_rawgeti(L, lua_upvalueindex(2), i) == LUA_TNIL) {
            return 1;
        }
        lua_pushvalue(L, -1);
        if (lua_rawget(L, lua_upvalueindex(1)) != LUA_TNIL) {
            lua_pushinteger(L, i);
            lua_replace(L, lua_upvalueindex(3));
            return 2;
        }
        lua_pop(L, 2); /* the key was removed during the iteration */
    }
}

static int base_pairs(lua_State *L)
{
    lua_Integer count = 0, i = 0;
    struct key *keys;

    if (luaL_getmetafield(L, 1, "__pairs") != LUA_TNIL) {
        lua_pushvalue(L, 1);
        lua_call(L, 1, 3);
        return 3;
    }
    luaL_checktype(L, 1, LUA_TTABLE);
    for (lua_pushnil(L); lua_next(L, 1); lua_pop(L, 1)) {
        count++;
    }
    limits_charge(L, count + SCAN_COST);
    keys = lua_newuserdatauv(L, (size_t)(count + 1) * sizeof *keys, 0);
    for (lua_pushnil(L); lua_next(L, 1); lua_pop(L, 1)) {
        keys[i++] = make_key(L, -2);
    }
    qsort(keys, (size_t)count, sizeof *keys, compare_keys);
    lua_pushvalue(L, 1);
    lua_createtable(L, (int)count, 0);
    for (i = 0; i < count; i++) {
        push_key(L, &keys[i]);
        lua_rawseti(L, -2, i + 1);
    }
    lua_pushinteger(L, 0);
    lua_pushcclosure(L, iterate_pairs, 3);
    return 1;
}

/* Implements next: returns the smallest key above the given one, in the order of pairs. */
static int base_next(lua_State *L)
{
    struct key last, best;
    bool found = false, first;

    luaL_checktype(L, 1, LUA_TTABLE);
    lua_settop(L, 2);
    limits_charge(L, SCAN_COST);
    first = lua_isnil(L, 2);
    memset(&last, 0, sizeof last);
    memset(&best, 0, sizeof best);
    if (!first) {
        last = make_key(L, 2);
    }
    for (lua_pushnil(L); lua_next(L, 1); lua_pop(L, 1)) {
        struct key key = make_key(L, -2);

        limits_charge(L, 1);
        if ((first || compare_keys(&key, &last) > 0) && (!found || compare_keys(&key, &best) < 0)) {
            best = key;
            found = true;
        }
    }
    if (!found) {
        lua_pushnil(L);
        return 1;
    }
    push_key(L, &best);
    lua_pushvalue(L, -1);
    lua_rawget(L, 1);
    return 2;
}

/* ---- Values ------------------------------------------------------------------------------ */

const char *sandbox_tostring(lua_State *L, int index)
{
    int type = lua_type(L, index), name_type;

    index = lua_absindex(L, index);
    if (type == LUA_TFUNCTION || type == LUA_TTHREAD || type == LUA_TLIGHTUSERDATA) {
        return lua_pushstring(L, lua_typename(L, type));
    }
    if (type == LUA_TTABLE || type == LUA_TUSERDATA) {
        if (luaL_getmetafield(L, index, "__tostring") != LUA_TNIL) {
            lua_pop(L, 1);
            return luaL_tolstring(L, index, NULL);
        }
        name_type = luaL_getmetafield(L, index, "__name");
        if (name_type == LUA_TSTRING) {
            return lua_tostring(L, -1);
        }
        if (name_type != LUA_TNIL) {
            lua_pop(L, 1);
        }
        return lua_pushstring(L, lua_typename(L, type));
    }
    return luaL_tolstring(L, index, NULL);
}

static int base_tostring(lua_State *L)
{
    luaL_checkany(L, 1);
    sandbox_tostring(L, 1);
    return 1;
}

/* setmetatable installs a copy of the metatable. Otherwise a script could add __mode later, and
 * garbage collection of weak keys can't be interrupted. The copy refers to the original under the
 * address of this variable. */
static const char original_key;

static int base_getmetatable(lua_State *L)
{
    if (lua_type(L, 1) != LUA_TTABLE || !lua_getmetatable(L, 1)) {
        return 0;
    }
    if (luaL_getmetafield(L, 1, "__metatable") == LUA_TNIL &&
        lua_rawgetp(L, -1, &original_key) == LUA_TNIL) {
        lua_pop(L, 1);
    }
    return 1;
}

/* Pushes a copy of the metatable at `index`. [-0, +1] */
static void copy_metatable(lua_State *L, int index)
{
    static const char *const names[] = {
        "__index", "__newindex", "__call", "__tostring", "__name", "__pairs", "__metatable",
        "__len",   "__eq",       "__lt",   "__le",       "__add",  "__sub",   "__mul",
        "__mod",   "__pow",      "__div",  "__idiv",     "__unm",  "__band",  "__bor",
        "__bxor",  "__bnot",     "__shl",  "__shr",      NULL,
    };

    lua_createtable(L, 0, 4);
    for (int i = 0; names[i] != NULL; i++) {
        lua_pushstring(L, names[i]);
        lua_pushvalue(L, -1);
        if (lua_rawget(L, index) != LUA_TNIL) {
            lua_rawset(L, -3);
        } else {
            lua_pop(L, 2);
        }
    }
    lua_pushvalue(L, index);
    lua_rawsetp(L, -2, &original_key);
}

static int base_setmetatable(lua_State *L)
{
    /* Debian 12's Lua writes to a freed stack if __concat makes the stack grow. */
    static const char *const refused[] = {"__gc", "__mode", "__close", "__concat", NULL};

    luaL_checktype(L, 1, LUA_TTABLE);
    luaL_argexpected(L, lua_isnil(L, 2) || lua_istable(L, 2), 2, "nil or table");
    if (luaL_getmetafield(L, 1, "__metatable") != LUA_TNIL) {
        return luaL_error(L, "cannot change a protected metatable");
    }
    lua_settop(L, 2);
    for (int i = 0; refused[i] != NULL && lua_istable(L, 2); i++) {
        lua_pushstring(L, refused[i]);
        if (lua_rawget(L, 2) != LUA_TNIL) {
            return host_raise_error(L, "%s is not available in policies", refused[i]);
        }
        lua_pop(L, 1);
    }
    if (lua_istable(L, 2)) {
        copy_metatable(L, 2);
    }
    lua_setmetatable(L, 1);
    lua_settop(L, 1);
    return 1;
}

/* ---- Wrappers for Lua's standard libraries ----------------------------------------------- */

int sandbox_call_builtin(lua_State *L)
{
    int n = lua_gettop(L);

    lua_pushvalue(L, lua_upvalueindex(1));
    lua_insert(L, 1);
    lua_call(L, n, LUA_MULTRET);
    return lua_gettop(L);
}

/* Charges for the string arguments, then calls the library function in the upvalue. Even math.floor
 * may read a string of any length, because it converts strings to numbers. */
static int call_metered(lua_State *L)
{
    limits_charge_strings(L);
    return sandbox_call_builtin(L);
}

void sandbox_meter_functions(lua_State *L, const char *const *names)
{
    for (int i = 0; names[i] != NULL; i++) {
        lua_getfield(L, -1, names[i]);
        lua_pushcclosure(L, call_metered, 1);
        lua_setfield(L, -2, names[i]);
    }
}

static void remove_fields(lua_State *L, int index, const char *const *names)
{
    index = lua_absindex(L, index);
    for (int i = 0; names[i] != NULL; i++) {
        lua_pushnil(L);
        lua_setfield(L, index, names[i]);
    }
}

void sandbox_create_globals(lua_State *L)
{
    static const luaL_Reg functions[] = {
        {"error", base_error},
        {"assert", base_assert},
        {"pcall", base_pcall},
        {"xpcall", base_xpcall},
        {"pairs", base_pairs},
        {"next", base_next},
        {"tostring", base_tostring},
        {"getmetatable", base_getmetatable},
        {"setmetatable", base_setmetatable},
        {NULL, NULL},
    };
    static const char *const base[] = {
        "collectgarbage", "dofile", "load", "loadfile", "print",
        "rawget",         "rawset", "warn", "_VERSION", NULL,
    };
    static const char *const math[] = {"random", "randomseed", NULL};
    static const char *const charged_base[] = {"tonumber", "rawequal", NULL};
    static const char *const charged_math[] = {
        "abs", "acos", "asin", "atan", "ceil", "cos",  "deg", "exp", "floor",     "fmod", "log",
        "max", "min",  "modf", "rad",  "sin",  "sqrt", "tan", "ult", "tointeger", NULL,
    };
    static const char *const charged_utf8[] = {"char", "codepoint", "codes", "len", "offset", NULL};

    luaL_requiref(L, LUA_GNAME, luaopen_base, 1);
    remove_fields(L, -1, base);
    luaL_setfuncs(L, functions, 0);
    sandbox_meter_functions(L, charged_base);
    lua_pop(L, 1);
    luaL_requiref(L, LUA_MATHLIBNAME, luaopen_math, 1);
    remove_fields(L, -1, math);
    sandbox_meter_functions(L, charged_math);
    lua_pop(L, 1);
    luaL_requiref(L, LUA_UTF8LIBNAME, luaopen_utf8, 1);
    sandbox_meter_functions(L, charged_utf8);
    lua_pop(L, 1);
    table_library_install(L);
    string_library_install(L);
    lua_pushnil(L);
    lua_setfield(L, LUA_REGISTRYINDEX, LUA_LOADED_TABLE);
}

/* Implements core.raise(value): raises an error that, unlike error(), counts as a script bug. */
static int core_raise(lua_State *L)
{
    lua_settop(L, 1);
    return lua_error(L);
}

/* Implements core.reject_result(text): the same, for a function that returns the wrong type. */
static int core_reject_result(lua_State *L)
{
    host_get_policy(L)->wrong_result = true;
    return core_raise(L);
}

/* Implements core.raise_here(text): the same, with the location of the calling script. */
static int core_raise_here(lua_State *L)
{
    return host_raise_error(L, "%s", luaL_checkstring(L, 1));
}

static int finish_call(lua_State *L, int status, lua_KContext context)
{
    (void)status;
    (void)context;
    return lua_gettop(L);
}

static int call_upvalue(lua_State *L)
{
    lua_pushvalue(L, lua_upvalueindex(1));
    lua_insert(L, 1);
    lua_callk(L, lua_gettop(L) - 1, LUA_MULTRET, 0, finish_call);
    return lua_gettop(L);
}

/* Implements core.keep_caller(f): wraps f in a C function. `return f(…)` then keeps the caller's
 * stack frame, so that an error in f can name the caller's line. */
static int core_keep_caller(lua_State *L)
{
    lua_pushcclosure(L, call_upvalue, 1);
    return 1;
}

void sandbox_register_functions(lua_State *L)
{
    lua_pushcfunction(L, core_keep_caller);
    lua_setfield(L, -2, "keep_caller");
    lua_pushcfunction(L, core_deliberate);
    lua_setfield(L, -2, "deliberate");
    lua_pushcfunction(L, core_raise);
    lua_setfield(L, -2, "raise");
    lua_pushcfunction(L, core_reject_result);
    lua_setfield(L, -2, "reject_result");
    lua_pushcfunction(L, core_raise_here);
    lua_setfield(L, -2, "raise_here");
}

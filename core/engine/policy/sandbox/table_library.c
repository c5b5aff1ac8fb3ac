/* The table library. It loops in C over as many elements as it is told to, so each of its functions
 * counts for that many instructions. */
#include "engine/policy/host.h"

#include <lauxlib.h>
#include <lualib.h>

/* What an element counts for, in instructions: it is read and written. */
#define ELEMENT_COST 2
#define ASKED_COST   16 /* an element that a metamethod in C is asked for */

/* A place in a list as the library reads it: 1e15 and "7" are numbers to it, too. */
static lua_Integer place(lua_State *L, int index, lua_Integer otherwise)
{
    int is_number;
    lua_Integer value = lua_tointegerx(L, index, &is_number);

    return is_number ? value : otherwise;
}

static lua_Integer cost(lua_State *L, int index)
{
    if (lua_type(L, index) != LUA_TTABLE) {
        return ASKED_COST;
    }
    if (lua_getmetatable(L, index)) {
        lua_pop(L, 1);
        return ASKED_COST;
    }
    return ELEMENT_COST;
}

static lua_Integer length(lua_State *L)
{
    if (luaL_getmetafield(L, 1, "__len") != LUA_TNIL) {
        run_blame(L, "lists with a __len of their own are not allowed here");
    }
    return (lua_Integer)lua_rawlen(L, 1);
}

/* The elements from `first` to `last` are gone through. */
static void charge(lua_State *L, lua_Integer first, lua_Integer last, lua_Integer each)
{
    lua_Unsigned more = last > first ? (lua_Unsigned)last - (lua_Unsigned)first : 0;

    limits_charge(
        L, more < LUA_MAXINTEGER / ASKED_COST ? ((lua_Integer)more + 1) * each : LUA_MAXINTEGER);
}

static int concat(lua_State *L)
{
    charge(L, place(L, 3, 1), place(L, 4, length(L)), cost(L, 1));
    return sandbox_pass_on(L);
}

/* What is behind the place moves on. */
static int insert(lua_State *L)
{
    lua_Integer end = length(L) + 1;

    charge(L, lua_gettop(L) > 2 ? place(L, 2, end) : end, end, cost(L, 1));
    return sandbox_pass_on(L);
}

static int take_out(lua_State *L)
{
    lua_Integer end = length(L);

    charge(L, place(L, 2, end), end, cost(L, 1));
    return sandbox_pass_on(L);
}

static int move(lua_State *L)
{
    lua_Integer from = cost(L, 1), to = lua_isnoneornil(L, 5) ? from : cost(L, 5);

    charge(L, place(L, 2, 1), place(L, 3, 0), from > to ? from : to);
    return sandbox_pass_on(L);
}

static int unpack(lua_State *L)
{
    charge(L, place(L, 2, 1), place(L, 3, length(L)), cost(L, 1));
    return sandbox_pass_on(L);
}

/* upvalues: the order that the script gives, or nil; what an element costs. One call for each
 * comparison: a sort in C would take its time unseen, with long texts or an order that is none. */
static int compare(lua_State *L)
{
    size_t a = lua_type(L, 1) == LUA_TSTRING ? lua_rawlen(L, 1) : 0;
    size_t b = lua_type(L, 2) == LUA_TSTRING ? lua_rawlen(L, 2) : 0;

    limits_charge(
        L, lua_tointeger(L, lua_upvalueindex(2)) + (lua_Integer)((a < b ? a : b) / LIMITS_BYTES));
    if (lua_isnil(L, lua_upvalueindex(1))) {
        lua_pushboolean(L, lua_compare(L, 1, 2, LUA_OPLT));
    } else {
        lua_pushvalue(L, lua_upvalueindex(1));
        lua_insert(L, 1);
        lua_call(L, 2, 1);
    }
    return 1;
}

static int sort(lua_State *L)
{
    lua_Integer each = cost(L, 1);

    charge(L, 1, length(L), each);
    if (!lua_isnoneornil(L, 2)) {
        luaL_checktype(L, 2, LUA_TFUNCTION);
    }
    lua_settop(L, 2);
    lua_pushinteger(L, each);
    lua_pushcclosure(L, compare, 2);
    return sandbox_pass_on(L);
}

void table_library_open(lua_State *L)
{
    static const luaL_Reg functions[] = {
        {"concat", concat},   {"insert", insert}, {"move", move},
        {"remove", take_out}, {"sort", sort},     {"unpack", unpack},
    };

    luaL_requiref(L, LUA_TABLIBNAME, luaopen_table, 1);
    for (size_t i = 0; i < sizeof functions / sizeof functions[0]; i++) {
        lua_getfield(L, -1, functions[i].name);
        lua_pushcclosure(L, functions[i].func, 1);
        lua_setfield(L, -2, functions[i].name);
    }
    lua_pop(L, 1);
}

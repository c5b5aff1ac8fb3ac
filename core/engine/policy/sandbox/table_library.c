/* Wraps Lua's table library. Its functions loop in C, where the count hook does not run, so each
 * wrapper charges the budget for the elements that the call processes. */
#include "engine/policy/host.h"

#include <lauxlib.h>
#include <lualib.h>

/* Instructions charged for reading and writing one element. */
#define ELEMENT_COST    2
#define METAMETHOD_COST 16 /* instructions for an element that may go through a metamethod */

/* Reads a position argument as the table library does, which also accepts 1e15 and "7". */
static lua_Integer read_position(lua_State *L, int index, lua_Integer otherwise)
{
    int is_number;
    lua_Integer value = lua_tointegerx(L, index, &is_number);

    return is_number ? value : otherwise;
}

static lua_Integer element_cost(lua_State *L, int index)
{
    if (lua_type(L, index) != LUA_TTABLE) {
        return METAMETHOD_COST;
    }
    if (lua_getmetatable(L, index)) {
        lua_pop(L, 1);
        return METAMETHOD_COST;
    }
    return ELEMENT_COST;
}

static lua_Integer list_length(lua_State *L)
{
    if (luaL_getmetafield(L, 1, "__len") != LUA_TNIL) {
        host_raise_error(L, "the table library does not accept a list with a __len metamethod");
    }
    return (lua_Integer)lua_rawlen(L, 1);
}

/* Charges the script's budget `each` instructions per table element from `first` to `last`. */
static void charge_elements(lua_State *L, lua_Integer first, lua_Integer last, lua_Integer each)
{
    lua_Unsigned more = last > first ? (lua_Unsigned)last - (lua_Unsigned)first : 0;

    limits_charge(
        L,
        more < LUA_MAXINTEGER / METAMETHOD_COST ? ((lua_Integer)more + 1) * each : LUA_MAXINTEGER);
}

static int table_concat(lua_State *L)
{
    charge_elements(
        L, read_position(L, 3, 1), read_position(L, 4, list_length(L)), element_cost(L, 1));
    return sandbox_call_builtin(L);
}

/* Wraps table.insert, charging the CPU budget for the elements that are shifted. */
static int table_insert(lua_State *L)
{
    lua_Integer end = list_length(L) + 1;

    charge_elements(L, lua_gettop(L) > 2 ? read_position(L, 2, end) : end, end, element_cost(L, 1));
    return sandbox_call_builtin(L);
}

static int table_remove(lua_State *L)
{
    lua_Integer end = list_length(L);

    charge_elements(L, read_position(L, 2, end), end, element_cost(L, 1));
    return sandbox_call_builtin(L);
}

static int table_move(lua_State *L)
{
    lua_Integer from = element_cost(L, 1), to = lua_isnoneornil(L, 5) ? from : element_cost(L, 5);

    charge_elements(L, read_position(L, 2, 1), read_position(L, 3, 0), from > to ? from : to);
    return sandbox_call_builtin(L);
}

static int table_unpack(lua_State *L)
{
    charge_elements(
        L, read_position(L, 2, 1), read_position(L, 3, list_length(L)), element_cost(L, 1));
    return sandbox_call_builtin(L);
}

/* Compares two elements for table.sort and charges for it, since long strings or an inconsistent
 * order could make a sort slow. Upvalues: the script's comparator or nil; the cost of an
 * element. */
static int compare_elements(lua_State *L)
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

static int table_sort(lua_State *L)
{
    lua_Integer each = element_cost(L, 1);

    charge_elements(L, 1, list_length(L), each);
    if (!lua_isnoneornil(L, 2)) {
        luaL_checktype(L, 2, LUA_TFUNCTION);
    }
    lua_settop(L, 2);
    lua_pushinteger(L, each);
    lua_pushcclosure(L, compare_elements, 2);
    return sandbox_call_builtin(L);
}

void table_library_install(lua_State *L)
{
    static const luaL_Reg functions[] = {
        {"concat", table_concat}, {"insert", table_insert}, {"move", table_move},
        {"remove", table_remove}, {"sort", table_sort},     {"unpack", table_unpack},
    };

    luaL_requiref(L, LUA_TABLIBNAME, luaopen_table, 1);
    for (size_t i = 0; i < sizeof functions / sizeof functions[0]; i++) {
        lua_getfield(L, -1, functions[i].name);
        lua_pushcclosure(L, functions[i].func, 1);
        lua_setfield(L, -2, functions[i].name);
    }
    lua_pop(L, 1);
}

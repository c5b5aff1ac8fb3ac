#include "base/base64.h"
#include "engine/policy/host.h"

#include <lauxlib.h>
#include <lualib.h>
#include <stdint.h>
#include <string.h>

/* upvalue: string.byte. It counts for what it gives, not for the text. */
static int byte(lua_State *L)
{
    int count = sandbox_pass_on(L);

    limits_charge(L, count / LIMITS_BYTES);
    return count;
}

/* upvalue: string.pack, packsize or unpack, which go through their format letter by letter. */
static int packing(lua_State *L)
{
    limits_charge(L, lua_type(L, 1) == LUA_TSTRING ? (lua_Integer)lua_rawlen(L, 1) : 0);
    return sandbox_pass_on(L);
}

static int rep(lua_State *L)
{
    size_t len, separator_len;
    const char *text = luaL_checklstring(L, 1, &len);
    lua_Integer n = luaL_checkinteger(L, 2);
    const char *separator = luaL_optlstring(L, 3, "", &separator_len);
    luaL_Buffer buffer;

    if (n <= 0) {
        lua_pushliteral(L, "");
        return 1;
    }
    if (len + separator_len > 0 && (size_t)n > HOST_STRING_MAX / (len + separator_len)) {
        return run_blame(
            L, "string.rep: the result would be longer than %zu bytes", HOST_STRING_MAX);
    }
    limits_charge(L, n / 16);
    luaL_buffinit(L, &buffer);
    for (; len + separator_len > 0 && n > 0; n--) {
        luaL_addlstring(&buffer, text, len);
        if (n > 1) {
            luaL_addlstring(&buffer, separator, separator_len);
        }
    }
    luaL_pushresult(&buffer);
    return 1;
}

/* upvalue: string.format. Tables and functions come as words, not as addresses. */
static int format(lua_State *L)
{
    size_t len;
    const char *p = luaL_checklstring(L, 1, &len), *end = p + len;
    int n = lua_gettop(L);

    limits_charge_texts(L);
    while ((p = memchr(p, '%', (size_t)(end - p))) != NULL) {
        p += 1 + strspn(p + 1, "-+ #0123456789.");
        if (*p == 'p') {
            return run_blame(L, "string.format: %%p is not available in policies");
        }
        if (*p != '\0') {
            p++;
        }
    }
    luaL_checkstack(L, 4, NULL);
    for (int i = 2; i <= n; i++) {
        int type = lua_type(L, i);

        if (type != LUA_TSTRING && type != LUA_TNUMBER && type != LUA_TBOOLEAN &&
            type != LUA_TNIL) {
            sandbox_tostring(L, i);
            lua_replace(L, i);
        }
    }
    lua_pushvalue(L, lua_upvalueindex(1));
    lua_insert(L, 1);
    lua_call(L, n, 1);
    return 1;
}

void string_library_open(lua_State *L)
{
    static const char *const names[] = {"char", "upper", "lower", "reverse", NULL};
    static const luaL_Reg wrapped[] = {
        {"byte", byte},        {"format", format},  {"pack", packing},
        {"packsize", packing}, {"unpack", packing},
    };
    /* What makes "2" + 1 a 3. */
    static const char *const sums[] = {
        "__add", "__sub", "__mul", "__mod", "__pow", "__div", "__idiv", "__unm", NULL,
    };

    luaL_requiref(L, LUA_STRLIBNAME, luaopen_string, 1);
    lua_pushnil(L);
    lua_setfield(L, -2, "dump");
    sandbox_weigh(L, names);
    lua_pushliteral(L, "");
    lua_getmetatable(L, -1);
    sandbox_weigh(L, sums);
    lua_pop(L, 2);
    string_match_open(L);
    lua_pushcfunction(L, rep);
    lua_setfield(L, -2, "rep");
    for (size_t i = 0; i < sizeof wrapped / sizeof wrapped[0]; i++) {
        lua_getfield(L, -1, wrapped[i].name);
        lua_pushcclosure(L, wrapped[i].func, 1);
        lua_setfield(L, -2, wrapped[i].name);
    }
    lua_pop(L, 1);
}

/* ---- Base64 ---------------------------------------------------------------------------------- */

/* What scripts see of base/base64: to_base64 and from_base64. */

#define BYTES_A_CHARGE 16 /* one instruction for so many */

/* (bytes) → text [-0, +1] MAY_THROW */
static int to_base64(lua_State *L)
{
    size_t len;
    const char *bytes = luaL_checklstring(L, 1, &len);
    luaL_Buffer buffer;

    limits_charge(L, (lua_Integer)(len / BYTES_A_CHARGE));
    luaL_checkstack(L, 4, NULL);
    base64_encode_into(luaL_buffinitsize(L, &buffer, BASE64_SIZE(len)), bytes, len);
    luaL_pushresultsize(&buffer, BASE64_SIZE(len));
    return 1;
}

/* (text) → bytes, or nil and why [-0, +1 or +2] MAY_THROW */
static int from_base64(lua_State *L)
{
    size_t len, n;
    const char *text = luaL_checklstring(L, 1, &len);
    luaL_Buffer buffer;

    limits_charge(L, (lua_Integer)(len / BYTES_A_CHARGE));
    luaL_checkstack(L, 4, NULL);
    n = base64_decode_into(luaL_buffinitsize(L, &buffer, len / 4 * 3), text, len);
    if (n == SIZE_MAX) {
        lua_pushnil(L);
        lua_pushliteral(L, "it is not base64");
        return 2;
    }
    luaL_pushresultsize(&buffer, n);
    return 1;
}

void bytes_register(lua_State *L)
{
    static const luaL_Reg functions[] = {
        {"to_base64", to_base64}, {"from_base64", from_base64}, {NULL, NULL}};

    luaL_setfuncs(L, functions, 0);
}

#include "base/base64.h"
#include "engine/policy/host.h"

#include <lauxlib.h>
#include <lualib.h>
#include <stdint.h>
#include <string.h>

/* Wraps string.byte (the upvalue), charging the CPU budget per result, not per input byte. */
static int string_byte(lua_State *L)
{
    int count = sandbox_call_builtin(L);

    limits_charge(L, count / LIMITS_BYTES);
    return count;
}

/* Wraps string.pack, packsize or unpack (the upvalue), charging the CPU budget per format byte. */
static int string_pack(lua_State *L)
{
    limits_charge(L, lua_type(L, 1) == LUA_TSTRING ? (lua_Integer)lua_rawlen(L, 1) : 0);
    return sandbox_call_builtin(L);
}

static int string_rep(lua_State *L)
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
        return host_raise_error(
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

/* Wraps string.format (the upvalue), so that tables and functions print without addresses. */
static int string_format(lua_State *L)
{
    size_t len;
    const char *p = luaL_checklstring(L, 1, &len), *end = p + len;
    int n = lua_gettop(L);

    limits_charge_strings(L);
    while ((p = memchr(p, '%', (size_t)(end - p))) != NULL) {
        p += 1 + strspn(p + 1, "-+ #0123456789.");
        if (*p == 'p') {
            return host_raise_error(L, "string.format: %%p is not available in policies");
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
    return sandbox_call_builtin(L);
}

void string_library_install(lua_State *L)
{
    static const char *const names[] = {"char", "upper", "lower", "reverse", NULL};
    static const luaL_Reg wrapped[] = {
        {"byte", string_byte},     {"format", string_format}, {"pack", string_pack},
        {"packsize", string_pack}, {"unpack", string_pack},
    };
    /* The string metamethods that make "2" + 1 evaluate to 3. */
    static const char *const arithmetic[] = {
        "__add", "__sub", "__mul", "__mod", "__pow", "__div", "__idiv", "__unm", NULL,
    };

    luaL_requiref(L, LUA_STRLIBNAME, luaopen_string, 1);
    lua_pushnil(L);
    lua_setfield(L, -2, "dump");
    sandbox_meter_functions(L, names);
    lua_pushliteral(L, "");
    lua_getmetatable(L, -1);
    sandbox_meter_functions(L, arithmetic);
    lua_pop(L, 2);
    string_match_install(L);
    lua_pushcfunction(L, string_rep);
    lua_setfield(L, -2, "rep");
    for (size_t i = 0; i < sizeof wrapped / sizeof wrapped[0]; i++) {
        lua_getfield(L, -1, wrapped[i].name);
        lua_pushcclosure(L, wrapped[i].func, 1);
        lua_setfield(L, -2, wrapped[i].name);
    }
    lua_pop(L, 1);
}

int string_library_to_base64(lua_State *L)
{
    size_t len;
    const char *bytes = luaL_checklstring(L, 1, &len);
    luaL_Buffer buffer;

    limits_charge(L, (lua_Integer)(len / LIMITS_BYTES));
    luaL_checkstack(L, 4, NULL);
    base64_encode_into(luaL_buffinitsize(L, &buffer, BASE64_SIZE(len)), bytes, len);
    luaL_pushresultsize(&buffer, BASE64_SIZE(len));
    return 1;
}

int string_library_from_base64(lua_State *L)
{
    size_t len, n;
    const char *text = luaL_checklstring(L, 1, &len);
    luaL_Buffer buffer;

    limits_charge(L, (lua_Integer)(len / LIMITS_BYTES));
    luaL_checkstack(L, 4, NULL);
    n = base64_decode_into(luaL_buffinitsize(L, &buffer, len / 4 * 3), text, len);
    if (n == SIZE_MAX) {
        lua_pushnil(L);
        lua_pushliteral(L, "the text is not base64");
        return 2;
    }
    luaL_pushresultsize(&buffer, n);
    return 1;
}

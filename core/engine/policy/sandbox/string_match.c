#include "engine/policy/sandbox/pattern.h"

#include <lauxlib.h>
#include <string.h>

/* Converts string.find's start position to a 0-based offset. Returns false if beyond the end. */
static bool read_start_offset(lua_State *L, int index, size_t len, size_t *start)
{
    lua_Integer init = luaL_optinteger(L, index, 1), end = (lua_Integer)len;

    if (init > 0) {
        *start = (size_t)init - 1;
    } else {
        *start = init == 0 || init < -end ? 0 : (size_t)(end + init);
    }
    return *start <= len;
}

static bool is_literal_pattern(const char *text, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        if (text[i] != '\0' && strchr("^$*+?.([%-", text[i]) != NULL) {
            return false;
        }
    }
    return true;
}

/* Searches argument 1 for the literal argument 2, and pushes the start and end, or nil. */
static int find_literal(lua_State *L, size_t start)
{
    size_t len, wanted_len;
    const char *subject = lua_tolstring(L, 1, &len), *wanted = lua_tolstring(L, 2, &wanted_len);
    const char *found;

    found = memmem(subject + start, len - start, wanted, wanted_len);
    limits_charge(
        L, (lua_Integer)((found != NULL ? (size_t)(found - subject) : len) - start + wanted_len) /
               LIMITS_BYTES);
    if (found == NULL) {
        luaL_pushfail(L);
        return 1;
    }
    lua_pushinteger(L, found - subject + 1);
    lua_pushinteger(L, found - subject + (lua_Integer)wanted_len);
    return 2;
}

/* Implements string.find if `with_place`, and otherwise string.match. */
static int find_first_match(lua_State *L, bool with_place)
{
    struct search search = {0};
    size_t pattern_len, start;
    const char *pattern;

    search.subject = luaL_checklstring(L, 1, &search.len);
    pattern = luaL_checklstring(L, 2, &pattern_len);
    if (!read_start_offset(L, 3, search.len, &start)) {
        luaL_pushfail(L);
        return 1;
    }
    if (with_place && (lua_toboolean(L, 4) || is_literal_pattern(pattern, pattern_len))) {
        return find_literal(L, start);
    }
    search.pattern = pattern_compile(L, pattern, pattern_len, true);
    if (!pattern_search_find(L, &search, start, SEARCH_NOWHERE)) {
        luaL_pushfail(L);
        return 1;
    }
    if (!with_place) {
        return pattern_search_push_captures(L, &search);
    }
    lua_pushinteger(L, (lua_Integer)search.from + 1);
    lua_pushinteger(L, (lua_Integer)search.to);
    return search.pattern->n_captures > 0 ? 2 + pattern_search_push_captures(L, &search) : 2;
}

static int string_find(lua_State *L)
{
    return find_first_match(L, true);
}

static int string_match(lua_State *L)
{
    return find_first_match(L, false);
}

/* Iterates for gmatch. Upvalues: subject, pattern, next offset, end of the last match or -1. */
static int iterate_gmatch(lua_State *L)
{
    lua_Integer last = lua_tointeger(L, lua_upvalueindex(4));
    struct search search = {.pattern = lua_touserdata(L, lua_upvalueindex(2))};

    search.subject = lua_tolstring(L, lua_upvalueindex(1), &search.len);
    if (!pattern_search_find(
            L, &search, (size_t)lua_tointeger(L, lua_upvalueindex(3)),
            last >= 0 ? (size_t)last : SEARCH_NOWHERE)) {
        return 0;
    }
    lua_pushinteger(L, (lua_Integer)search.to);
    lua_copy(L, -1, lua_upvalueindex(3));
    lua_replace(L, lua_upvalueindex(4));
    return pattern_search_push_captures(L, &search);
}

static int string_gmatch(lua_State *L)
{
    size_t len, pattern_len, start;
    const char *pattern;

    luaL_checklstring(L, 1, &len);
    pattern = luaL_checklstring(L, 2, &pattern_len);
    if (!read_start_offset(L, 3, len, &start)) {
        start = len + 1;
    }
    lua_pushvalue(L, 1);
    pattern_compile(L, pattern, pattern_len, false);
    lua_pushinteger(L, (lua_Integer)start);
    lua_pushinteger(L, -1);
    lua_pushcclosure(L, iterate_gmatch, 4);
    return 1;
}

#define REPLACEMENT 3 /* stack index of gsub's replacement argument */

static void append_text(lua_State *L, luaL_Buffer *buffer, const char *text, size_t len)
{
    limits_charge(L, (lua_Integer)len / 16);
    luaL_addlstring(buffer, text, len);
}

/* Appends gsub's replacement string, expanding %0 to %9 and %%. [-0, +0, buffer] */
static void append_replacement_string(
    lua_State *L, luaL_Buffer *buffer, const struct search *search)
{
    size_t len, done = 0;
    const char *text = lua_tolstring(L, REPLACEMENT, &len);

    for (const char *mark; (mark = memchr(text + done, '%', len - done)) != NULL;) {
        size_t at = (size_t)(mark - text);
        char what = mark[1]; /* the character after '%'; may be the terminating zero */

        limits_charge(L, 1);
        append_text(L, buffer, text + done, at - done);
        if (what == '%') {
            luaL_addchar(buffer, '%');
        } else if (what == '0') {
            append_text(L, buffer, search->subject + search->from, search->to - search->from);
        } else if (what >= '1' && what <= '9') {
            if (what - '1' >= search->pattern->n_captures && what != '1') {
                luaL_error(L, "invalid capture index %%%c in replacement string", what);
            }
            pattern_search_push_capture(L, search, what - '1');
            limits_charge(L, (lua_Integer)lua_rawlen(L, -1) / 16);
            luaL_addvalue(buffer);
        } else {
            luaL_error(L, "invalid use of '%%' in replacement string");
        }
        done = at + 2;
    }
    append_text(L, buffer, text + done, len - done);
}

/* Appends the value that gsub's replacement table or function gives for the match. False or nil
 * keeps the match unchanged. [-0, +0, buffer] */
static void append_replacement_value(lua_State *L, luaL_Buffer *buffer, const struct search *search)
{
    if (lua_type(L, REPLACEMENT) == LUA_TTABLE) {
        pattern_search_push_capture(L, search, 0);
        lua_gettable(L, REPLACEMENT);
    } else {
        lua_pushvalue(L, REPLACEMENT);
        lua_call(L, pattern_search_push_captures(L, search), 1);
    }
    if (!lua_toboolean(L, -1)) {
        lua_pop(L, 1);
        append_text(L, buffer, search->subject + search->from, search->to - search->from);
    } else if (lua_isstring(L, -1)) {
        limits_charge(L, (lua_Integer)lua_rawlen(L, -1) / 16);
        luaL_addvalue(buffer);
    } else {
        luaL_error(L, "invalid replacement value (a %s)", luaL_typename(L, -1));
    }
}

static int string_gsub(lua_State *L)
{
    struct search search = {0};
    size_t pattern_len, done = 0;
    const char *pattern;
    lua_Integer n = 0, max;
    int type = lua_type(L, REPLACEMENT);
    luaL_Buffer buffer;

    search.subject = luaL_checklstring(L, 1, &search.len);
    pattern = luaL_checklstring(L, 2, &pattern_len);
    luaL_argexpected(
        L,
        type == LUA_TSTRING || type == LUA_TNUMBER || type == LUA_TTABLE || type == LUA_TFUNCTION,
        REPLACEMENT, "string/function/table");
    max = luaL_optinteger(L, 4, (lua_Integer)search.len + 1);
    search.pattern = pattern_compile(L, pattern, pattern_len, true);
    luaL_buffinit(L, &buffer);
    while (n < max && pattern_search_find(L, &search, done, n > 0 ? search.to : SEARCH_NOWHERE)) {
        append_text(L, &buffer, search.subject + done, search.from - done);
        if (type == LUA_TTABLE || type == LUA_TFUNCTION) {
            append_replacement_value(L, &buffer, &search);
        } else {
            append_replacement_string(L, &buffer, &search);
        }
        n++;
        done = search.to;
        if (search.pattern->anchored) {
            break;
        }
    }
    append_text(L, &buffer, search.subject + done, search.len - done);
    luaL_pushresult(&buffer);
    lua_pushinteger(L, n);
    return 2;
}

void string_match_install(lua_State *L)
{
    static const luaL_Reg functions[] = {
        {"find", string_find},
        {"match", string_match},
        {"gmatch", string_gmatch},
        {"gsub", string_gsub},
        {NULL, NULL},
    };

    luaL_setfuncs(L, functions, 0);
}

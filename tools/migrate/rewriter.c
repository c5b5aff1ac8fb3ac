/* Lua bindings for tools/migrate/rewrite: rewriter, failover_settings and failover_config. */
#include "rewriter.h"

#include "base/memory.h"
#include "engine/policy/host.h"
#include "migrate/rewrite/rewrite.h"
#include "policy_loader/loader.h"

#include <lauxlib.h>
#include <stdlib.h>
#include <string.h>

#define REWRITER         "rewriter"
#define RULES_MAX        16
#define REWRITERS_MAX    8  /* limit of open path rewriters, whose memory Lua does not count */
#define BYTES_PER_CHARGE 16 /* input bytes that count as one instruction in Lua's CPU limit */
#define DRIVES_MAX       100

static int n_rewriters; /* unfinished rewriters; global, as the program loads one policy */

struct rewriter {
    bool counted;
    struct rewrite *rewrite; /* NULL once finished */
    char *in;
    size_t in_len;
    struct rewritten out;
    size_t returned;                 /* bytes of `out` that finish has returned */
    char (*drive)[REWRITE_PATH_MAX]; /* paths that no rule matched; NULL if not collected */
    int n_drives;
};

static void collect_unmatched_path(void *arg, const char *path)
{
    struct rewriter *rewriter = arg;
    int i;

    for (i = 0; i < rewriter->n_drives; i++) {
        if (strcmp(rewriter->drive[i], path) == 0) {
            return;
        }
    }
    if (i < DRIVES_MAX) {
        memcpy(rewriter->drive[rewriter->n_drives++], path, strlen(path) + 1);
    }
}

static void rewriter_fini(struct rewriter *rewriter)
{
    if (rewriter->counted) {
        n_rewriters--;
    }
    rewrite_free(rewriter->rewrite);
    free(rewriter->in);
    free(rewriter->out.bytes);
    memory_free(rewriter->drive);
    *rewriter = (struct rewriter){0};
}

static int lua_rewriter_gc(lua_State *L)
{
    rewriter_fini(lua_touserdata(L, 1));
    return 0;
}

static int push_failure(lua_State *L, const struct baton_error *error)
{
    lua_pushnil(L);
    lua_pushstring(L, error->text);
    return 2;
}

/* Returns the rewriter in argument 1, recognised by its metatable, or raises a Lua error. */
static struct rewriter *check_rewriter(lua_State *L)
{
    struct rewriter *rewriter = luaL_testudata(L, 1, REWRITER);

    if (rewriter == NULL) {
        host_raise_error(
            L, "the methods feed and finish must be called with a colon, as in r:feed(bytes)");
    } else if (rewriter->rewrite == NULL) {
        host_raise_error(L, "this rewriter is finished");
    }
    return rewriter;
}

static int lua_rewriter_feed(lua_State *L)
{
    struct rewriter *rewriter = check_rewriter(L);
    struct baton_error error = {0};
    size_t len;
    const char *bytes = luaL_checklstring(L, 2, &len);

    limits_charge(L, (lua_Integer)(len / BYTES_PER_CHARGE));
    if (rewriter->in_len + len > REWRITE_BYTES_MAX) {
        rewriter_fini(rewriter);
        baton_set_error(
            &error, BATON_LIMIT, "the file is larger than %ld MiB; change its paths by hand",
            REWRITE_BYTES_MAX >> 20);
        return push_failure(L, &error);
    }
    rewriter->in = realloc(rewriter->in, rewriter->in_len + len + 1);
    memcpy(rewriter->in + rewriter->in_len, bytes, len + 1);
    rewriter->in_len += len;
    lua_pushliteral(L, "");
    return 1;
}

static void push_unmatched_paths(lua_State *L, const struct rewriter *rewriter)
{
    lua_createtable(L, rewriter->n_drives, 0);
    for (int i = 0; i < rewriter->n_drives; i++) {
        lua_pushstring(L, rewriter->drive[i]);
        lua_rawseti(L, -2, i + 1);
    }
}

static void push_counts(lua_State *L, const struct rewriter *rewriter)
{
    lua_createtable(L, 0, 6);
    lua_pushinteger(L, rewriter->out.replaced);
    lua_setfield(L, -2, "replaced");
    lua_pushinteger(L, (lua_Integer)rewriter->in_len);
    lua_setfield(L, -2, "bytes_in");
    lua_pushinteger(L, (lua_Integer)rewriter->out.len);
    lua_setfield(L, -2, "bytes_out");
    lua_pushstring(L, rewriter->out.sha256_in);
    lua_setfield(L, -2, "sha256_in");
    lua_pushstring(L, rewriter->out.sha256_out);
    lua_setfield(L, -2, "sha256_out");
    push_unmatched_paths(L, rewriter);
    lua_setfield(L, -2, "drives");
}

static int lua_rewriter_finish(lua_State *L)
{
    struct rewriter *rewriter = check_rewriter(L);
    size_t size = (size_t)luaL_optinteger(L, 2, LUA_MAXINTEGER), left;
    struct baton_error error;

    if (rewriter->out.bytes == NULL &&
        rewrite_run(rewriter->rewrite, rewriter->in, rewriter->in_len, &rewriter->out, &error) !=
            BATON_OK) {
        rewriter_fini(rewriter);
        return push_failure(L, &error);
    }
    left = rewriter->out.len - rewriter->returned;
    lua_pushlstring(L, rewriter->out.bytes + rewriter->returned, size < left ? size : left);
    if (size < left) {
        rewriter->returned += size;
        return 1;
    }
    push_counts(L, rewriter);
    rewriter_fini(rewriter);
    return 2;
}

static const char *read_rule_path(lua_State *L, int index, const char *key)
{
    const char *text;

    table_check_no_metatable(L, index, "a rule of rewriter");
    if (lua_getfield(L, index, key) != LUA_TSTRING) {
        host_raise_error(L, "each rule passed to rewriter() must have %s = \"…\"", key);
    }
    text = lua_tostring(L, -1);
    if (strlen(text) != lua_rawlen(L, -1)) {
        host_raise_error(L, "a rule passed to rewriter() has a zero byte in its field %s", key);
    }
    lua_pop(L, 1); /* the table keeps the string alive */
    return text;
}

static int read_rules(lua_State *L, struct rewrite_rule rules[RULES_MAX])
{
    int count;

    table_check_no_metatable(L, 1, "rewriter");
    if (lua_getfield(L, 1, "rules") != LUA_TTABLE) {
        host_raise_error(
            L, "rewriter() needs the option rules = { { from = \"…\", to = \"…\" }, … }");
    }
    count = (int)lua_rawlen(L, -1);
    if (count > RULES_MAX) {
        host_raise_error(L, "rewriter() takes at most %d path replacement rules", RULES_MAX);
    }
    for (int i = 0; i < count; i++) {
        if (lua_rawgeti(L, -1, i + 1) != LUA_TTABLE) {
            host_raise_error(
                L, "rewriter() needs the option rules = { { from = \"…\", to = \"…\" }, … }");
        }
        rules[i].from = read_rule_path(L, lua_gettop(L), "from");
        rules[i].to = read_rule_path(L, lua_gettop(L), "to");
        lua_pop(L, 1);
    }
    lua_pop(L, 1);
    return count;
}

static int lua_rewriter(lua_State *L)
{
    static const char *const formats[] = {"auto", "xml", "json", NULL};
    static const char *const kinds[] = {"no", "windows", "linux", NULL};
    struct rewrite_rule rules[RULES_MAX];
    struct baton_error error = {0};
    struct rewriter *rewriter;
    int format, count, drives;

    lua_settop(L, 1);
    luaL_checktype(L, 1, LUA_TTABLE);
    luaL_checkstack(L, 6, NULL);
    format = table_get_choice(L, 1, "format", formats, REWRITE_AUTO);
    count = read_rules(L, rules);
    if (n_rewriters == REWRITERS_MAX) {
        lua_gc(L, LUA_GCCOLLECT, 0); /* free unreferenced rewriters */
    }
    if (n_rewriters == REWRITERS_MAX) {
        return host_raise_error(
            L, "more than %d rewriters are open: call finish() on some", REWRITERS_MAX);
    }
    rewriter = lua_newuserdatauv(L, sizeof *rewriter, 0);
    *rewriter = (struct rewriter){.in = calloc(1, 1)};
    luaL_setmetatable(L, REWRITER);
    rewriter->counted = true;
    n_rewriters++;
    if (rewrite_new(rules, count, (enum rewrite_format)format, &rewriter->rewrite, &error) !=
        BATON_OK) {
        return host_raise_error(L, "rewriter: %s", error.text);
    }
    drives = table_get_choice(L, 1, "drives", kinds, 0);
    if (drives > 0) {
        rewriter->drive = memory_calloc(DRIVES_MAX, sizeof *rewriter->drive);
        rewrite_watch_unmatched(rewriter->rewrite, drives == 2, collect_unmatched_path, rewriter);
    }
    return 1;
}

static void push_settings(lua_State *L, const struct failover_settings *settings)
{
    lua_createtable(L, 0, 3);
    lua_pushstring(L, settings->shared_system_files_path);
    lua_setfield(L, -2, "SharedSystemFilesPath");
    lua_pushstring(L, settings->failover_ip_address);
    lua_setfield(L, -2, "FailoverIPAddress");
    if (settings->is_enabled >= 0) {
        lua_pushboolean(L, settings->is_enabled);
        lua_setfield(L, -2, "IsEnabled");
    }
}

struct found { /* settings or text of failoverConfig.xml, to be returned to Lua */
    struct failover_settings settings;
    char *text;
    size_t len;
};

static int push_result(lua_State *L)
{
    const struct found *found = lua_touserdata(L, 1);

    if (found->text != NULL) {
        lua_pushlstring(L, found->text, found->len);
    } else {
        push_settings(L, &found->settings);
    }
    return 1;
}

/* Pushes the failoverConfig.xml result onto the Lua stack, and frees it even on a Lua error. */
static int return_result(lua_State *L, struct found *found)
{
    int status;

    lua_pushcfunction(L, push_result);
    lua_pushlightuserdata(L, found);
    status = lua_pcall(L, 1, 1, 0);
    free(found->text);
    failover_config_fini(&found->settings);
    return status == LUA_OK ? 1 : lua_error(L);
}

static int lua_failover_settings(lua_State *L)
{
    struct found found = {.text = NULL};
    struct baton_error error = {0};
    size_t len;
    const char *text = luaL_checklstring(L, 1, &len);

    limits_charge(L, (lua_Integer)(len / BYTES_PER_CHARGE));
    luaL_checkstack(L, 6, NULL);
    if (failover_config_read(text, len, &found.settings, &error) != BATON_OK) {
        return push_failure(L, &error);
    }
    return return_result(L, &found);
}

static char *read_setting(lua_State *L, const char *key)
{
    int type = lua_getfield(L, 2, key);
    char *text = type == LUA_TSTRING ? (char *)lua_tostring(L, -1) : NULL;

    if (type != LUA_TNIL && (type != LUA_TSTRING || strlen(text) != lua_rawlen(L, -1))) {
        host_raise_error(L, "%s wants a text, not %s", key, sandbox_tostring(L, -1));
    }
    lua_pop(L, 1);
    return text;
}

static int lua_failover_config(lua_State *L)
{
    struct failover_settings wanted = {.is_enabled = -1};
    struct found found = {.settings = {.is_enabled = -1}};
    struct baton_error error = {0};
    size_t len;
    const char *text = luaL_checklstring(L, 1, &len);
    int type;

    luaL_checktype(L, 2, LUA_TTABLE);
    table_check_no_metatable(L, 2, "failover_config");
    luaL_checkstack(L, 6, NULL);
    limits_charge(L, (lua_Integer)(len / BYTES_PER_CHARGE));
    wanted.shared_system_files_path = read_setting(L, "SharedSystemFilesPath");
    wanted.failover_ip_address = read_setting(L, "FailoverIPAddress");
    type = lua_getfield(L, 2, "IsEnabled");
    if (type != LUA_TNIL && type != LUA_TBOOLEAN) {
        host_raise_error(L, "IsEnabled wants true or false, not %s", sandbox_tostring(L, -1));
    }
    wanted.is_enabled = type == LUA_TBOOLEAN ? lua_toboolean(L, -1) : -1;
    lua_pop(L, 1);
    if (failover_config_edit(text, len, &wanted, &found.text, &found.len, &error) != BATON_OK) {
        return push_failure(L, &error);
    }
    return return_result(L, &found);
}

void rewriter_register(lua_State *L)
{
    static const luaL_Reg functions[] = {
        {"rewriter", lua_rewriter},
        {"failover_settings", lua_failover_settings},
        {"failover_config", lua_failover_config},
        {NULL, NULL},
    };
    static const luaL_Reg methods[] = {
        {"feed", lua_rewriter_feed}, {"finish", lua_rewriter_finish}, {NULL, NULL}};

    loader_add_globals(L);
    lua_pushglobaltable(L);
    luaL_setfuncs(L, functions, 0);
    lua_pushboolean(L, 1);
    lua_setfield(L, -2, "migrating");
    lua_pop(L, 1);
    luaL_newmetatable(L, REWRITER);
    lua_createtable(L, 0, 2);
    luaL_setfuncs(L, methods, 0);
    lua_setfield(L, -2, "__index");
    lua_pushcfunction(L, lua_rewriter_gc);
    lua_setfield(L, -2, "__gc");
    lua_pushboolean(L, 0);
    lua_setfield(L, -2, "__metatable");
    lua_pop(L, 1);
}

/* Reads and compiles a policy's files, caches their bytecode, and implements require. */
#include "base/bom.h"
#include "base/memory.h"
#include "engine/policy/host.h"
#include "engine/policy/lint/hint.h"

#include <lauxlib.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

void module_hash_source(struct policy *policy, const char *text, size_t len)
{
    if (policy->generic) {
        return;
    }
    for (size_t i = 0; i < len; i++) { /* FNV-1a */
        policy->digest = (policy->digest ^ (unsigned char)text[i]) * 0x100000001b3u;
    }
    policy->digest = (policy->digest ^ len) * 0x100000001b3u;
}

void module_allocate_name(struct policy *policy)
{
    policy->file[policy->n_files++] = memory_calloc(1, HOST_FILE_MAX);
}

struct policy_chunk {
    struct policy_chunk *next;
    char name[HOST_FILE_MAX + 1]; /* Lua chunk name: "@" and the file name */
    char *code;
    size_t len;
};

void policy_free_bytecode_cache(struct policy_chunk *chunks)
{
    while (chunks != NULL) {
        struct policy_chunk *next = chunks->next;

        free(chunks->code);
        free(chunks);
        chunks = next;
    }
}

static int append_bytecode(lua_State *L, const void *code, size_t len, void *arg)
{
    struct policy_chunk *chunk = arg;

    (void)L;
    chunk->code = realloc(chunk->code, chunk->len + len);
    memcpy(chunk->code + chunk->len, code, len);
    chunk->len += len;
    return 0;
}

int module_compile(lua_State *L, int slot, const char *text, size_t len)
{
    struct policy *policy = host_get_policy(L);
    struct policy_chunk **cache = policy->source->chunks, *chunk, made = {0};
    int status;

    snprintf(made.name, sizeof made.name, "@%s", policy->file[slot]);
    for (chunk = cache != NULL ? *cache : NULL; chunk != NULL; chunk = chunk->next) {
        if (strcmp(chunk->name, made.name) == 0) {
            return luaL_loadbufferx(L, chunk->code, chunk->len, chunk->name, "b");
        }
    }
    text = bom_skip(text, &len);
    status = luaL_loadbufferx(L, text, len, made.name, "t");
    if (status == LUA_ERRSYNTAX) {
        hint_explain_syntax_error(L, text, len);
    }
    if (status == LUA_OK && cache != NULL) {
        lua_dump(L, append_bytecode, &made, 0);
        made.next = *cache;
        *cache = memcpy(malloc(sizeof made), &made, sizeof made);
    }
    return status;
}

void module_load(lua_State *L, const char *name, int slot)
{
    struct policy *policy = host_get_policy(L);
    const struct policy_source *source = policy->source;
    struct baton_error error = {0};
    char *text = NULL;
    size_t len = 0;
    int status;

    if (source->read(
            source->read_arg, name, &text, &len, policy->file[slot], HOST_FILE_MAX, &error) !=
        BATON_OK) {
        host_raise_error(L, "module \"%s\": %s", name, error.text);
    }
    module_hash_source(policy, text, len);
    status = module_compile(L, slot, text, len);
    free(text);
    if (status != LUA_OK) {
        limits_rethrow(L, status);
        lua_error(L);
    }
}

/* Accepts names like "dovecot/status.sh". Only the suffix has a dot, which rules out "..". */
static bool is_valid_script_name(const char *name)
{
    const char *suffix = name + strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789_/");

    return strcmp(suffix, ".sh") == 0 || strcmp(suffix, ".ps1") == 0 ||
           strcmp(suffix, ".pl") == 0 || strcmp(suffix, ".awk") == 0;
}

static int push_script_text(lua_State *L)
{
    lua_pushlstring(L, lua_touserdata(L, 1), (size_t)lua_tointeger(L, 2));
    return 1;
}

int module_script_file(lua_State *L)
{
    struct policy *policy = host_get_policy(L);
    const struct policy_source *source = policy->source;
    const char *name = luaL_checkstring(L, 1), *begin, *end, *line_end;
    struct baton_error error = {0};
    char file[HOST_FILE_MAX], *text = NULL;
    size_t len = 0;
    int status;

    if (!is_valid_script_name(name)) {
        return host_raise_error(
            L, "script_file: \"%.100s\" is not a name like \"mail/start.sh\"", name);
    }
    if (source == NULL) {
        return host_raise_error(
            L, "script_file \"%.100s\": allowed only while the policy is being loaded", name);
    }
    name = lua_pushfstring(L, POLICY_SCRIPTS "%s", name);
    if (source->read(source->read_arg, name, &text, &len, file, sizeof file, &error) != BATON_OK) {
        return host_raise_error(L, "script_file: %s", error.text);
    }
    module_hash_source(policy, text, len);
    begin = bom_skip(text, &len);
    end = begin + len - (len > 0 && begin[len - 1] == '\n');
    while ((line_end = memchr(begin, '\n', (size_t)(end - begin))) != NULL && begin[0] == '#') {
        begin = line_end + 1;
    }
    /* Push in a protected call, so that `text` is freed even if the policy is out of memory. */
    lua_pushcfunction(L, push_script_text);
    lua_pushlightuserdata(L, (void *)begin);
    lua_pushinteger(L, end - begin);
    status = lua_pcall(L, 2, 1, 0);
    free(text);
    if (status != LUA_OK) {
        limits_rethrow(L, status);
        lua_error(L);
    }
    return 1;
}

int module_require(lua_State *L)
{
    struct policy *policy = host_get_policy(L);
    size_t len;
    const char *name = luaL_checklstring(L, 1, &len);

    if (len == 0 || len >= GROUP_NAME_MAX || name[0] < 'a' || name[0] > 'z' ||
        strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789_") != len) {
        return host_raise_error(L, "require: \"%.100s\" is not a module name", name);
    }
    lua_settop(L, 1);
    lua_rawgeti(L, LUA_REGISTRYINDEX, policy->modules_ref);
    switch (lua_getfield(L, 2, name)) {
    case LUA_TNIL:
        break;
    case LUA_TLIGHTUSERDATA:
        return host_raise_error(L, "require: module \"%s\" requires itself", name);
    default:
        return 1;
    }
    if (policy->source == NULL) {
        return host_raise_error(
            L, "require \"%s\": allowed only while the policy is being loaded", name);
    }
    if (policy->n_files == HOST_FILES_MAX) {
        return host_raise_error(
            L, "require \"%s\": more than %d modules", name, HOST_FILES_MAX - 2);
    }
    lua_pushlightuserdata(L, policy);
    lua_setfield(L, 2, name);
    module_allocate_name(policy);
    module_load(L, name, policy->n_files - 1);
    lua_pushvalue(L, 1);
    lua_call(L, 1, 1);
    if (lua_isnil(L, -1)) {
        lua_pushboolean(L, 1);
    }
    lua_pushvalue(L, -1);
    lua_setfield(L, 2, name);
    return 1;
}

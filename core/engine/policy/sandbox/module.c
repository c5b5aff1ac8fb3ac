/* Reads and compiles a policy's files, caches their bytecode, and implements require. */
#include "base/memory.h"
#include "engine/policy/host.h"
#include "engine/policy/sandbox/hint.h"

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
    size_t len, size;
    struct shared_code *shared; /* NULL until a policy wants it */
    struct shared_bytes *text;  /* not NULL: this is no file, but a text of `len` bytes */
};

void policy_free_bytecode_cache(struct policy_chunk *chunks)
{
    while (chunks != NULL) {
        struct policy_chunk *next = chunks->next;

        shared_code_free(chunks->shared);
        shared_code_release(chunks->text);
        free(chunks->code);
        free(chunks);
        chunks = next;
    }
}

static int append_bytecode(lua_State *L, const void *code, size_t len, void *arg)
{
    struct policy_chunk *chunk = arg;

    (void)L;
    if (chunk->len + len > chunk->size) {
        chunk->size = 2 * (chunk->len + len);
        chunk->code = realloc(chunk->code, chunk->size);
    }
    memcpy(chunk->code + chunk->len, code, len);
    chunk->len += len;
    return 0;
}

static struct shared_bytes **add_reference(struct policy *policy)
{
    size_t size = (size_t)++policy->n_shared * sizeof(struct shared_bytes *);

    policy->shared = memory_resize(policy->shared, size);
    return &policy->shared[policy->n_shared - 1];
}

static int push_shared_text(lua_State *L)
{
    size_t len = (size_t)lua_tointeger(L, lua_upvalueindex(2));

    limits_charge(L, (lua_Integer)(len / LIMITS_BYTES));
    lua_pushlstring(L, lua_touserdata(L, lua_upvalueindex(1)), len);
    return 1;
}

static bool has_text(const struct policy_chunk *chunk, const char *text, size_t len)
{
    return chunk->text != NULL && chunk->len == len && memcmp(chunk->text->bytes, text, len) == 0;
}

int module_share_text(lua_State *L)
{
    struct policy *policy = host_get_policy(L);
    const struct policy_source *source = policy->source;
    struct policy_chunk *chunk;
    size_t len;
    const char *text = luaL_checklstring(L, 1, &len);

    if (source == NULL || source->chunks == NULL || !source->shares_code) {
        return 0;
    }
    for (chunk = *source->chunks; chunk != NULL && !has_text(chunk, text, len);) {
        chunk = chunk->next;
    }
    if (chunk == NULL) {
        chunk = calloc(1, sizeof *chunk);
        *chunk = (struct policy_chunk){
            .next = *source->chunks, .len = len, .text = shared_code_allocate(len)};
        memcpy(chunk->text->bytes, text, len);
        *source->chunks = chunk;
    }
    chunk->text->references++;
    *add_reference(policy) = chunk->text;
    lua_pushlightuserdata(L, chunk->text->bytes);
    lua_pushinteger(L, (lua_Integer)len);
    lua_pushcclosure(L, push_shared_text, 2);
    return 1;
}

static int load_shared(lua_State *L, struct policy_chunk *chunk)
{
    struct policy *policy = host_get_policy(L);

    if (chunk->shared == NULL) {
        chunk->shared = shared_code_new(chunk->code, chunk->len);
    }
    return shared_code_load(L, chunk->shared, &policy->offer, add_reference(policy));
}

/* Compiles `text`, the source of file `slot`, and pushes the function or the error. Bytecode is
 * accepted only from this function's own cache. Returns the status of lua_load. [-0, +1] */
static int compile_cached(lua_State *L, int slot, const char *text, size_t len, bool shares)
{
    struct policy *policy = host_get_policy(L);
    bool is_policy_file = slot == 1;
    struct policy_chunk **cache = is_policy_file ? NULL : policy->source->chunks;
    struct policy_chunk *chunk, made = {0};
    int status;

    snprintf(made.name, sizeof made.name, "@%s", policy->file[slot]);
    for (chunk = cache != NULL ? *cache : NULL; chunk != NULL; chunk = chunk->next) {
        if (strcmp(chunk->name, made.name) == 0) {
            return shares ? load_shared(L, chunk)
                          : luaL_loadbufferx(L, chunk->code, chunk->len, chunk->name, "b");
        }
    }
    status = luaL_loadbufferx(L, text, len, made.name, "t");
    if (status == LUA_ERRSYNTAX) {
        hint_explain_syntax_error(L, text, len);
    }
    if (status == LUA_OK && cache != NULL) {
        lua_dump(L, append_bytecode, &made, 0);
        made.next = *cache;
        *cache = memcpy(malloc(sizeof made), &made, sizeof made);
        if (shares) {
            lua_pop(L, 1);
            status = load_shared(L, *cache);
        }
    }
    return status;
}

static int push_text(lua_State *L)
{
    lua_pushlstring(L, lua_touserdata(L, 1), (size_t)lua_tointeger(L, 2));
    return 1;
}

/* Pushes `len` bytes at `text` and frees `buffer`, also if memory runs out. [-0, +1] MAY_THROW */
static void push_buffer(lua_State *L, char *buffer, const char *text, size_t len)
{
    int status;

    lua_pushcfunction(L, push_text);
    lua_pushlightuserdata(L, (void *)text);
    lua_pushinteger(L, (lua_Integer)len);
    status = lua_pcall(L, 2, 1, 0);
    free(buffer);
    if (status != LUA_OK) {
        limits_rethrow(L, status);
        lua_error(L);
    }
}

/* Pushes the text of the file `name`. Returns false, and pushes nothing, if it is `optional` and
 * does not exist. MAY_THROW */
static bool read_source(lua_State *L, const char *name, int slot, bool optional)
{
    struct policy *policy = host_get_policy(L);
    const struct policy_source *source = policy->source;
    struct baton_error error = {0};
    char *text = NULL;
    size_t len = 0;
    enum baton_err err = source->read(
        source->read_arg, name, &text, &len, policy->file[slot], HOST_FILE_MAX, &error);

    if (err == BATON_NOT_FOUND && optional) {
        return false;
    }
    if (err != BATON_OK) {
        host_raise_error(L, "module \"%s\": %s", name, error.text);
    }
    policy->file[slot] = memory_resize(policy->file[slot], strlen(policy->file[slot]) + 1);
    module_hash_source(policy, text, len);
    push_buffer(L, text, text, len);
    return true;
}

/* Compiles the text on top of the stack, and inserts the function below it. [-0, +1] MAY_THROW */
static void compile_source(lua_State *L, int slot, bool shares)
{
    int status = compile_cached(L, slot, lua_tostring(L, -1), lua_rawlen(L, -1), shares);

    if (status != LUA_OK) {
        limits_rethrow(L, status);
        lua_error(L);
    }
    lua_insert(L, -2);
}

void module_load(lua_State *L, const char *name, int slot)
{
    read_source(L, name, slot, false);
    compile_source(L, slot, host_get_policy(L)->source->shares_code);
    lua_pop(L, 1);
}

/* Returns the slot for one more source file. MAY_THROW */
static int add_file(lua_State *L, const char *name)
{
    struct policy *policy = host_get_policy(L);

    if (policy->source == NULL) {
        host_raise_error(L, "require \"%s\": allowed only while the policy is being loaded", name);
    }
    if (policy->n_files == HOST_FILES_MAX) {
        host_raise_error(L, "require \"%s\": more than %d modules", name, HOST_FILES_MAX - 2);
    }
    module_allocate_name(policy);
    return policy->n_files - 1;
}

int module_load_file(lua_State *L)
{
    struct policy *policy = host_get_policy(L);
    const char *name = luaL_optstring(L, 1, NULL);
    int slot = name != NULL ? add_file(L, name) : 1;

    if (name == NULL) {
        lua_pushlstring(L, policy->text, policy->len);
    } else if (!read_source(L, name, slot, true)) {
        memory_free(policy->file[--policy->n_files]);
        return 0;
    }
    compile_source(L, slot, false);
    lua_pushvalue(L, 2);
    lua_setupvalue(L, -3, 1); /* _ENV */
    return 2;
}

/* Accepts names like "dovecot/status.sh". Only the suffix has a dot, which rules out "..". */
static bool is_valid_script_name(const char *name)
{
    const char *suffix = name + strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789_/");

    return strcmp(suffix, ".sh") == 0 || strcmp(suffix, ".ps1") == 0 ||
           strcmp(suffix, ".pl") == 0 || strcmp(suffix, ".awk") == 0;
}

/* Removes the lines that are only a comment, and returns the new length. Each group keeps its own
 * copy of a script, and comments are a quarter of that. */
static size_t remove_comment_lines(char *text, size_t len)
{
    size_t kept = 0, line_len;

    for (const char *line = text; line < text + len; line += line_len) {
        line_len = strcspn(line, "\n");
        line_len += line + line_len < text + len;
        if (strncmp(line + strspn(line, " "), "# ", 2) != 0) {
            memmove(text + kept, line, line_len);
            kept += line_len;
        }
    }
    return kept;
}

int module_script_file(lua_State *L)
{
    struct policy *policy = host_get_policy(L);
    const struct policy_source *source = policy->source;
    const char *name = luaL_checkstring(L, 1), *begin, *end, *line_end;
    struct baton_error error = {0};
    char file[HOST_FILE_MAX], *text = NULL;
    size_t len = 0;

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
    if (strcmp(strchr(name, '.'), ".sh") == 0) {
        len = remove_comment_lines(text, len);
    }
    begin = text;
    end = begin + len - (len > 0 && begin[len - 1] == '\n');
    while ((line_end = memchr(begin, '\n', (size_t)(end - begin))) != NULL && begin[0] == '#') {
        begin = line_end + 1;
    }
    push_buffer(L, text, begin, (size_t)(end - begin));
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
    module_load(L, name, add_file(L, name));
    lua_pushlightuserdata(L, policy);
    lua_setfield(L, 2, name);
    lua_pushvalue(L, 1);
    lua_call(L, 1, 1);
    if (lua_isnil(L, -1)) {
        lua_pushboolean(L, 1);
    }
    lua_pushvalue(L, -1);
    lua_setfield(L, 2, name);
    return 1;
}

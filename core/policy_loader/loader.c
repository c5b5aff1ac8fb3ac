#include "policy_loader/loader.h"

#include "base/text.h"
#include "config/snapshot.h"
#include "system/input/text_file.h"
#include "system/trust.h"

#include <dirent.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <uthash.h>

/* ---- Files ---------------------------------------------------------------------------- */

enum baton_err loader_read_file(
    const char *file, char **text, size_t *len, struct baton_error *error)
{
    struct text_file content;
    enum baton_err err =
        text_file_read(file, (struct text_file_options){.max = LOADER_FILE_MAX}, &content);

    if (err != BATON_OK) {
        return baton_fail(error, err, "%s: %s", file, content.why);
    }
    if ((content.status.st_mode & S_IWOTH) != 0) {
        free(content.text);
        return baton_fail(
            error, BATON_INVALID,
            "%s: the file is world-writable (mode %04o), so any user could run commands on the "
            "nodes: chmod o-w %s",
            file, (unsigned)content.status.st_mode & 07777, file);
    }
    *text = content.text;
    *len = content.len;
    return BATON_OK;
}

static enum baton_err read_trusted_file(
    const struct loader_options *options, const char *file, char **text, size_t *len,
    struct baton_error *error)
{
    char why[1000];

    if (options->check_trust && access(file, F_OK) == 0 &&
        !trust_check_path(file, TRUST_FILE, why, sizeof why)) {
        return baton_fail(error, BATON_INVALID, "%s", why);
    }
    return loader_read_file(file, text, len, error);
}

static bool is_shipped_file(const char *file)
{
    char *shipped = config_shipped_path("policies/");
    bool is_inside = strncmp(file, shipped, strlen(shipped)) == 0;

    free(shipped);
    return is_inside;
}

/* Reads a policy or a module by its path. */
static enum baton_err read_own_file(
    const struct loader_options *options, const char *file, char **text, size_t *len,
    struct baton_error *error)
{
    struct snapshot *snapshot = options->snapshot;
    enum baton_err err = BATON_OK;

    if (snapshot == NULL || is_shipped_file(file)) {
        return read_trusted_file(options, file, text, len, error);
    }
    bool is_kept = snapshot->is_offline || (options->check_trust && !options->is_unused);

    snapshot_watch(snapshot, file);
    *text = snapshot_find(snapshot, file, len);
    if (*text == NULL && snapshot_hides(snapshot, file)) {
        return baton_fail(error, BATON_NOT_FOUND, "%s: is missing in the saved copy", file);
    }
    if (*text == NULL) {
        err = read_trusted_file(options, file, text, len, error);
    }
    if (err == BATON_OK && is_kept) {
        snapshot_add(snapshot, file, *text, *len);
    }
    return err;
}

static bool is_module_name(const char *name)
{
    return name[0] >= 'a' && name[0] <= 'z' &&
           strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789_") == strlen(name);
}

/* Sets `file` to the module's path in the first subdirectory, in name order, that contains it. */
static void find_module(const char *directory, const char *name, char *file, size_t size)
{
    struct dirent **entries = NULL;
    int count = scandir(directory, &entries, NULL, alphasort);
    bool found = false;

    for (int i = 0; i < count; i++) {
        char path[PATH_MAX];
        int len = snprintf(path, sizeof path, "%s/%s/%s.lua", directory, entries[i]->d_name, name);

        if (!found && is_module_name(entries[i]->d_name) && (size_t)len < size &&
            access(path, F_OK) == 0) {
            snprintf(file, size, "%s", path);
            found = true;
        }
        free(entries[i]);
    }
    free(entries);
}

/* Sets `file` to the shipped policy `name`, which is beside the Lua directory or where Baton is
 * installed. A policy that has replaced a shipped file does not extend itself. */
static void find_shipped(
    const struct loader_options *options, const char *name, char *file, size_t size)
{
    char *path = text_format_alloc("%s/../%s", options->lua_directory, name);
    char *found = realpath(path, NULL),
         *own = options->file != NULL ? realpath(options->file, NULL) : NULL;

    if (found == NULL || (own != NULL && strcmp(found, own) == 0)) {
        free(found);
        found = config_shipped_path(name);
    }
    snprintf(file, size, "%s", found);
    free(found);
    free(own);
    free(path);
}

enum baton_err loader_read_module(
    void *arg, const char *name, char **text, size_t *len, char *file, size_t file_size,
    struct baton_error *error)
{
    const struct loader_options *options = arg;
    bool is_script = strncmp(name, POLICY_SCRIPTS, strlen(POLICY_SCRIPTS)) == 0;
    int n;

    if (strncmp(name, POLICY_SHIPPED, strlen(POLICY_SHIPPED)) == 0) {
        find_shipped(options, name, file, file_size);
        return read_trusted_file(options, file, text, len, error);
    }
    if (strncmp(name, POLICY_PATH, strlen(POLICY_PATH)) == 0) {
        snprintf(file, file_size, "%s", name + strlen(POLICY_PATH));
        return read_own_file(options, name + strlen(POLICY_PATH), text, len, error);
    }
    if (!is_script && !is_module_name(name)) {
        return baton_fail(error, BATON_INVALID, "\"%.64s\" is not a valid module name", name);
    }
    n = snprintf(file, file_size, "%s/%s%s", options->lua_directory, name, is_script ? "" : ".lua");
    if (n < 0 || (size_t)n >= file_size) {
        return baton_fail(
            error, BATON_LIMIT, "%s: the path of the Lua directory is too long",
            options->lua_directory);
    }
    if (!is_script && access(file, F_OK) != 0) {
        find_module(options->lua_directory, name, file, file_size);
    }
    return read_trusted_file(options, file, text, len, error);
}

/* ---- A stub world that performs no I/O ------------------------------------------------- */

static int64_t stub_get_time(struct world *world)
{
    (void)world;
    return 1;
}

static uint64_t stub_get_random(struct world *world)
{
    (void)world;
    return 4;
}

static void stub_log(struct world *world, const struct world_log *line)
{
    (void)world;
    (void)line;
}

struct world *loader_stub_world(void)
{
    static const struct world_ops ops = {
        .now_ms = stub_get_time,
        .wall_ms = stub_get_time,
        .random = stub_get_random,
        .log = stub_log,
    };
    static struct world world = {&ops};

    return &world;
}

/* ---- Loading -------------------------------------------------------------------------- */

struct loader_file {
    char *key, *path, *text;
    size_t len;
    UT_hash_handle hh;
};

enum baton_err loader_read_cached(
    void *arg, const char *name, char **text, size_t *len, char *file, size_t file_size,
    struct baton_error *error)
{
    const struct loader_options *options = arg;
    bool is_shipped = strncmp(name, POLICY_SHIPPED, strlen(POLICY_SHIPPED)) == 0;
    char *key = text_format_alloc("%s %s", name, is_shipped ? options->file : "");
    struct loader_file *found;
    enum baton_err err = BATON_OK;

    HASH_FIND_STR(options->cache->files, key, found);
    if (found == NULL &&
        (err = loader_read_module(arg, name, text, len, file, file_size, error)) == BATON_OK) {
        found = calloc(1, sizeof *found);
        *found = (struct loader_file){
            .key = strdup(key), .path = strdup(file), .text = *text, .len = *len};
        HASH_ADD_KEYPTR(hh, options->cache->files, found->key, strlen(key), found);
    }
    if (found != NULL) {
        snprintf(file, file_size, "%s", found->path);
        *text = memcpy(malloc(found->len + 1), found->text, found->len + 1);
        *len = found->len;
    }
    free(key);
    return err;
}

bool loader_has_string(const struct loader_cache *cache, const char *word)
{
    char *in_double = text_format_alloc("\"%s\"", word),
         *in_single = text_format_alloc("'%s'", word);
    bool found = false;

    for (const struct loader_file *file = cache->files; file != NULL && !found;
         file = file->hh.next) {
        if (strncmp(file->key, POLICY_PATH, strlen(POLICY_PATH)) == 0) {
            const char *source = file->text;

            found = strstr(source, in_double) != NULL || strstr(source, in_single) != NULL;
        }
    }
    free(in_double);
    free(in_single);
    return found;
}

void loader_clear_cache(struct loader_cache *cache)
{
    struct loader_file *file = cache->files, *next;

    HASH_CLEAR(hh, cache->files);
    for (; file != NULL; file = next) {
        next = file->hh.next;
        free(file->key);
        free(file->path);
        free(file->text);
        free(file);
    }
    loader_trim_cache(cache);
}

void loader_trim_cache(struct loader_cache *cache)
{
    policy_free_bytecode_cache(cache->chunks);
    cache->chunks = NULL;
}

enum baton_err loader_load_policy(
    const struct loader_options *options, struct policy **out, struct baton_error *error)
{
    struct loader_options reading = *options;
    struct policy_source source = {
        .file = options->file,
        .read = options->cache != NULL ? loader_read_cached : loader_read_module,
        .chunks = options->cache != NULL ? &options->cache->chunks : NULL,
        .read_arg = &reading,
        .add_globals = options->add_globals != NULL ? options->add_globals : loader_add_globals,
        .checks = options->checks,
        .shares_code = options->shares_code,
    };
    char *text = NULL, *name = text_format_alloc(POLICY_PATH "%s", options->file), path[PATH_MAX];
    enum baton_err err = source.read(&reading, name, &text, &source.len, path, sizeof path, error);

    free(name);
    *out = NULL;
    if (err != BATON_OK) {
        return err;
    }
    source.text = text;
    err = policy_new(&source, options->site, &options->limits, options->world, out, error);
    free(text);
    return err;
}

struct loader_options loader_make_options(
    const struct config *config, const struct config_group *group, struct world *world,
    struct site *site)
{
    struct loader_options options = {
        .snapshot = config->snapshot,
        .file = group->policy_file,
        .lua_directory = config->lua_directory,
        .site = site,
        .limits = {group->memory_max, group->instructions_max, false},
        .world = world,
        .check_trust = true,
        .checks = true,
    };

    config_describe_group(config, group, site);
    return options;
}

enum baton_err loader_load_group(
    const struct config *config, const struct config_group *group, struct world *world,
    struct site *site, struct policy **out, struct baton_error *error)
{
    struct loader_options options = loader_make_options(config, group, world, site);

    return loader_load_policy(&options, out, error);
}

uint64_t loader_hash(const struct policy *policy, const struct site *site)
{
    return site_hash(policy_digest(policy), site);
}

struct group *loader_bind_empty_state(struct policy *policy, struct world *world)
{
    struct group_setup setup = {
        .site = policy_site(policy),
        .rules = &policy_definition(policy)->rules,
        .memory = {.owner = GROUP_NOBODY},
        .now_ms = world_now_ms(world),
    };
    struct group *state = group_new(&setup);

    policy_bind_group(policy, state);
    return state;
}

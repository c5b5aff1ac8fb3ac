/* Policies and modules, from their files. */
#include "check/loader.h"

#include "engine/policy/host.h"
#include "system/trust.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <lauxlib.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* ---- Files ---------------------------------------------------------------------------- */

static enum baton_err check_file(
    const char *file, const struct stat *status, struct baton_error *error)
{
    if (!S_ISREG(status->st_mode)) {
        return baton_fail(error, BATON_INVALID, "%s: is not a regular file", file);
    }
    if ((status->st_mode & S_IWOTH) != 0) {
        return baton_fail(
            error, BATON_INVALID,
            "%s: everybody may write it (mode %04o), and so run commands on the nodes: chmod o-w "
            "%s",
            file, (unsigned)status->st_mode & 07777, file);
    }
    if (status->st_size > LOADER_FILE_MAX) {
        return baton_fail(
            error, BATON_LIMIT, "%s: has %lld bytes, a policy has at most %d", file,
            (long long)status->st_size, LOADER_FILE_MAX);
    }
    return BATON_OK;
}

/* Read all; one byte more than the size says, so that a file that grows is noticed. */
static enum baton_err read_all(
    int fd, const char *file, size_t size, char **text, size_t *len, struct baton_error *error)
{
    char *buffer = malloc(size + 1);
    size_t used = 0;
    ssize_t n = 0;

    while (used <= size && (n = read(fd, buffer + used, size + 1 - used)) > 0) {
        used += (size_t)n;
    }
    if (n < 0 || used > size) {
        free(buffer);
        return baton_fail(
            error, BATON_IO, "%s: %s", file, n < 0 ? strerror(errno) : "changed while it was read");
    }
    buffer[used] = '\0';
    *text = buffer;
    *len = used;
    return BATON_OK;
}

enum baton_err loader_read(const char *file, char **text, size_t *len, struct baton_error *error)
{
    int fd = open(file, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
    struct stat status;
    enum baton_err err;

    if (fd < 0) {
        return baton_fail(
            error, errno == ENOENT ? BATON_NOT_FOUND : BATON_IO, "%s: %s", file, strerror(errno));
    }
    if (fstat(fd, &status) != 0) {
        err = baton_fail(error, BATON_IO, "%s: %s", file, strerror(errno));
        goto out;
    }
    err = check_file(file, &status, error);
    if (err == BATON_OK) {
        err = read_all(fd, file, (size_t)status.st_size, text, len, error);
    }
out:
    close(fd);
    return err;
}

static enum baton_err read_wanted(
    const struct loader_want *want, const char *file, char **text, size_t *len,
    struct baton_error *error)
{
    char why[1000];

    if (want->acts && access(file, F_OK) == 0 && !trust_path(file, TRUST_FILE, why, sizeof why)) {
        return baton_fail(error, BATON_INVALID, "%s", why);
    }
    return loader_read(file, text, len, error);
}

static bool is_module_name(const char *name)
{
    return name[0] >= 'a' && name[0] <= 'z' &&
           strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789_") == strlen(name);
}

/* Changes `file` to the module in the first subfolder that has it, in the order of their names. */
static void find_in_subfolders(const char *directory, const char *name, char *file, size_t size)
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

enum baton_err loader_read_module(
    void *arg, const char *name, char **text, size_t *len, char *file, size_t file_size,
    struct baton_error *error)
{
    const struct loader_want *want = arg;
    bool is_script = strncmp(name, POLICY_SCRIPTS, strlen(POLICY_SCRIPTS)) == 0;
    int n;

    if (!is_script && !is_module_name(name)) {
        return baton_fail(error, BATON_INVALID, "\"%.64s\" is not a valid module name", name);
    }
    n = snprintf(file, file_size, "%s/%s%s", want->lua_directory, name, is_script ? "" : ".lua");
    if (n < 0 || (size_t)n >= file_size) {
        return baton_fail(
            error, BATON_LIMIT, "%s: this folder's name is too long", want->lua_directory);
    }
    if (!is_script && access(file, F_OK) != 0) {
        find_in_subfolders(want->lua_directory, name, file, file_size);
    }
    return read_wanted(want, file, text, len, error);
}

/* ---- The world in which nothing happens ------------------------------------------------ */

static int64_t idle_time(struct world *world)
{
    (void)world;
    return 1;
}

static uint64_t idle_random(struct world *world)
{
    (void)world;
    return 4;
}

static uint64_t idle_start(
    struct world *world, const struct world_request *request, world_done_fn *done, void *arg)
{
    (void)world;
    (void)request;
    (void)done;
    (void)arg;
    return 1; /* and never ends */
}

static void idle_cancel(struct world *world, uint64_t request)
{
    (void)world;
    (void)request;
}

static void idle_record(
    struct world *world, const char *group, const struct group *names,
    const struct group_record *records, int count, world_recorded_fn *done, void *arg)
{
    (void)world;
    (void)group;
    (void)names;
    (void)records;
    (void)count;
    (void)done;
    (void)arg;
}

static void idle_observe(
    struct world *world, const char *group, const char *node, const char *probe,
    enum group_outcome outcome, int64_t latency_us, const char *detail)
{
    (void)world;
    (void)group;
    (void)node;
    (void)probe;
    (void)outcome;
    (void)latency_us;
    (void)detail;
}

static void idle_log(struct world *world, const struct world_log *line)
{
    (void)world;
    (void)line;
}

struct world *loader_world(void)
{
    static const struct world_ops ops = {
        .now_ms = idle_time,
        .wall_ms = idle_time,
        .random = idle_random,
        .start = idle_start,
        .cancel = idle_cancel,
        .record = idle_record,
        .observe = idle_observe,
        .log = idle_log,
    };
    static struct world world = {&ops};

    return &world;
}

/* ---- failoverConfig.xml, for the checks of a policy --------------------------------------- */

/* failover_settings(text). The values are copied first, because a push may throw. */
static int failover_settings(lua_State *L)
{
    struct config_failover found;
    struct baton_error error;
    char path[PATH_MAX], address[64];
    size_t len;
    const char *text = luaL_checklstring(L, 1, &len);

    limits_charge(L, (lua_Integer)len + 1000);
    if (config_parse_failover(text, len, &found, &error) != BATON_OK) {
        lua_pushnil(L);
        lua_pushstring(L, error.text);
        return 2;
    }
    snprintf(
        path, sizeof path, "%s",
        found.shared_system_files_path != NULL ? found.shared_system_files_path : "");
    snprintf(
        address, sizeof address, "%s",
        found.failover_ip_address != NULL ? found.failover_ip_address : "");
    free(found.shared_system_files_path);
    free(found.failover_ip_address);
    lua_createtable(L, 0, 3);
    lua_pushstring(L, path);
    lua_setfield(L, -2, "SharedSystemFilesPath");
    lua_pushstring(L, address);
    lua_setfield(L, -2, "FailoverIPAddress");
    if (found.has_enabled) {
        lua_pushboolean(L, found.is_enabled);
        lua_setfield(L, -2, "IsEnabled");
    }
    return 1;
}

void loader_add_globals(lua_State *L)
{
    lua_register(L, "failover_settings", failover_settings);
}

/* ---- Loading -------------------------------------------------------------------------- */

enum baton_err loader_source(
    const struct loader_want *want, const struct policy_source *source, struct policy **out,
    struct baton_error *error)
{
    enum baton_err err = policy_new(source, want->site, &want->limits, want->world, out, error);

    if (err != BATON_OK) {
        *out = NULL;
    }
    return err;
}

enum baton_err loader_policy(
    const struct loader_want *want, struct policy **out, struct baton_error *error)
{
    struct loader_want reading = *want;
    struct policy_source source = {
        .file = want->file,
        .read = loader_read_module,
        .read_arg = &reading,
        .add_globals = want->add_globals != NULL ? want->add_globals : loader_add_globals,
        .checks = want->checks,
    };
    char *text = NULL;
    enum baton_err err = read_wanted(want, want->file, &text, &source.len, error);

    *out = NULL;
    if (err != BATON_OK) {
        return err;
    }
    source.text = text;
    err = loader_source(want, &source, out, error);
    free(text);
    return err;
}

struct loader_want loader_want_group(
    const struct config *config, const struct config_group *group, struct world *world,
    struct site *site)
{
    struct loader_want want = {
        .file = group->policy_file,
        .lua_directory = config->lua_directory,
        .site = site,
        .limits = {group->memory_max, group->instructions_max},
        .world = world,
        .acts = true,
        .checks = true,
    };

    memset(site, 0, sizeof *site);
    config_site(config, group, site);
    return want;
}

enum baton_err loader_group(
    const struct config *config, const struct config_group *group, struct world *world,
    struct site *site, struct policy **out, struct baton_error *error)
{
    struct loader_want want = loader_want_group(config, group, world, site);

    return loader_policy(&want, out, error);
}

enum baton_err loader_watched_group(
    const struct config *config, const struct config_group *group, struct world *world,
    struct site *site, struct policy **out, struct baton_error *error)
{
    struct loader_want want = loader_want_group(config, group, world, site);

    want.checks = group->ready_every_ms > 0;
    return loader_policy(&want, out, error);
}

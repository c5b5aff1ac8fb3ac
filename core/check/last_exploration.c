#include "check/last_exploration.h"

#include "system/json_file.h"
#include "system/owner.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define EXPLORED_PATH_MAX  4096
#define EXPLORED_BYTES_MAX ((size_t)64 * 1024) /* size limit; a normal file has about 500 bytes */

static bool format_path(
    const char *state_directory, const char *group, const char *suffix, char *path, size_t size)
{
    return snprintf(path, size, "%s/explored/%s%s", state_directory, group, suffix) < (int)size;
}

static enum baton_err write_file(
    const char *state_directory, const char *group, const struct explored *explored,
    struct baton_error *error)
{
    char path[EXPLORED_PATH_MAX], temp_path[EXPLORED_PATH_MAX], digest[32];
    json_t *object;
    bool ok;
    int fd;

    snprintf(path, sizeof path, "%s/explored", state_directory);
    if (mkdir(path, 0755) != 0 && errno != EEXIST) {
        return baton_fail(
            error, BATON_IO, "%s: can't create the directory: %s", path, strerror(errno));
    }
    if (!format_path(state_directory, group, ".json", path, sizeof path) ||
        !format_path(state_directory, group, ".new", temp_path, sizeof temp_path)) {
        return baton_fail(error, BATON_LIMIT, "%s: the path is too long", path);
    }
    snprintf(digest, sizeof digest, "%016" PRIx64, explored->digest);
    object = json_pack(
        "{s:s,s:I,s:b,s:b,s:i,s:I,s:s}", "digest", digest, "wall_ms", (json_int_t)explored->wall_ms,
        "complete", explored->complete, "failed", explored->failed, "faults", explored->faults,
        "runs", (json_int_t)explored->runs, "text", explored->text);
    unlink(temp_path);
    fd = open(temp_path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644);
    ok = fd >= 0 && object != NULL && json_dumpfd(object, fd, JSON_INDENT(2)) == 0;
    ok = fd >= 0 && close(fd) == 0 && ok && rename(temp_path, path) == 0;
    json_decref(object);
    if (!ok) {
        baton_fail(error, BATON_IO, "%s: can't be written: %s", path, strerror(errno));
        unlink(temp_path);
        return BATON_IO;
    }
    return BATON_OK;
}

enum baton_err last_exploration_save(
    const char *state_directory, const char *group, const struct explored *explored,
    struct baton_error *error)
{
    char path[EXPLORED_PATH_MAX];
    struct owner_saved saved;
    enum baton_err err;

    format_path(state_directory, group, ".json", path, sizeof path);
    err = owner_impersonate(path, TRUST_NO_USER, &saved)
              ? write_file(state_directory, group, explored, error)
              : baton_fail(error, BATON_IO, "%s: can't be written: %s", path, strerror(errno));
    owner_restore(&saved);
    return err;
}

enum baton_err last_exploration_load(
    const char *state_directory, const char *group, struct explored *explored,
    struct baton_error *error)
{
    char path[EXPLORED_PATH_MAX];
    const char *digest = NULL, *text = NULL;
    json_int_t wall_ms = 0, runs = 0;
    int complete = 0, failed = 0;
    json_error_t json_error;
    json_t *object;
    enum baton_err err = BATON_OK;
    int fd;

    memset(explored, 0, sizeof *explored);
    if (!format_path(state_directory, group, ".json", path, sizeof path)) {
        return baton_fail(error, BATON_LIMIT, "%s: the path is too long", path);
    }
    fd = owner_open_file(path);
    if (fd < 0) {
        return baton_fail(
            error, errno == ENOENT ? BATON_NOT_FOUND : BATON_IO, "%s: %s", path, strerror(errno));
    }
    object = json_file_read(fd, EXPLORED_BYTES_MAX, &json_error);
    close(fd);
    if (object == NULL) {
        return baton_fail(error, BATON_INVALID, "%s: %s", path, json_error.text);
    }
    if (json_unpack(
            object, "{s:s,s:I,s:b,s:b,s:i,s:I,s:s}", "digest", &digest, "wall_ms", &wall_ms,
            "complete", &complete, "failed", &failed, "faults", &explored->faults, "runs", &runs,
            "text", &text) != 0) {
        err = baton_fail(error, BATON_INVALID, "%s: has an unknown format", path);
    } else {
        explored->digest = strtoull(digest, NULL, 16);
        explored->wall_ms = wall_ms;
        explored->complete = complete != 0;
        explored->failed = failed != 0;
        explored->runs = runs;
        snprintf(explored->text, sizeof explored->text, "%s", text);
    }
    json_decref(object);
    return err;
}

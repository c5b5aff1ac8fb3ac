/* What has been done of a set-up, in a file. */
#include "setup.h"

#include "base/date.h"
#include "system/json_file.h"
#include "system/owner.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define FILE_BYTES_MAX ((size_t)16 << 20) /* what hundreds of steps have said for their undo */

struct record {
    char directory[PATH_MAX], file[PATH_MAX];
    const char *name; /* the last part of `file` */
    int folder;       /* `directory`, through which all files are opened; -1: there is none yet */
    int lock;
    json_t *all, *steps; /* `steps` is in `all` */
};

static const char *const state_names[] = {
    [RECORD_NONE] = "none",       [RECORD_RUNNING] = "running", [RECORD_DONE] = "done",
    [RECORD_ALREADY] = "already", [RECORD_FAILED] = "failed",   [RECORD_WAITS] = "waits",
    [RECORD_SKIPPED] = "skipped", [RECORD_UNDONE] = "undone",
};

/* ---- Steps ------------------------------------------------------------------------------- */

static json_t *setup_record_find(const struct record *record, const char *step, const char *node)
{
    json_t *one;
    size_t i;

    json_array_foreach(record->steps, i, one)
    {
        if (strcmp(text_at(one, "step"), step) == 0 && strcmp(text_at(one, "node"), node) == 0) {
            return one;
        }
    }
    return NULL;
}

enum record_state record_state(const struct record *record, const char *step, const char *node)
{
    const char *name = text_at(setup_record_find(record, step, node), "state");
    size_t i;

    for (i = 0; i < sizeof state_names / sizeof state_names[0]; i++) {
        if (strcmp(state_names[i], name) == 0) {
            return (enum record_state)i;
        }
    }
    return RECORD_NONE;
}

const char *record_memo(const struct record *record, const char *step, const char *node)
{
    return json_string_value(json_object_get(setup_record_find(record, step, node), "memo"));
}

const char *record_time(const struct record *record, const char *step, const char *node)
{
    return text_at(setup_record_find(record, step, node), "time");
}

bool record_is_empty(const struct record *record)
{
    return json_array_size(record->steps) == 0;
}

int record_count(const struct record *record)
{
    return (int)json_array_size(record->steps);
}

void record_at(const struct record *record, int index, const char **step, const char **node)
{
    const json_t *one = json_array_get(record->steps, (size_t)index);

    *step = text_at(one, "step");
    *node = text_at(one, "node");
}

/* ---- The file ---------------------------------------------------------------------------- */

static bool write_whole_record(int fd, const char *text, size_t len)
{
    while (len > 0) {
        ssize_t n = write(fd, text, len);

        if (n < 0 && errno == EINTR) {
            continue;
        }
        if (n <= 0) {
            return false;
        }
        text += n;
        len -= (size_t)n;
    }
    return true;
}

static enum baton_err save(struct record *record, struct baton_error *error)
{
    char *text = json_dumps(record->all, JSON_INDENT(1) | JSON_PRESERVE_ORDER);
    char beside[PATH_MAX + 8];
    bool ok = false;
    int fd, why;

    snprintf(beside, sizeof beside, "%s.new", record->name);
    fd =
        openat(record->folder, beside, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd >= 0) {
        ok = write_whole_record(fd, text, strlen(text)) && write_whole_record(fd, "\n", 1) &&
             fsync(fd) == 0;
        why = errno;
        ok = close(fd) == 0 && ok;
        errno = why;
    }
    ok = ok && renameat(record->folder, beside, record->folder, record->name) == 0 &&
         fsync(record->folder) == 0;
    free(text);
    if (!ok) {
        why = errno;
        unlinkat(record->folder, beside, 0);
        return baton_fail(
            error, BATON_IO, "%s: can't record what has been done: %s", record->file,
            strerror(why));
    }
    return BATON_OK;
}

static json_t *time_now(void)
{
    char text[DATE_SIZE];

    return json_string(date_text(time(NULL) * INT64_C(1000), false, text));
}

/* --undo goes by the order of the begins. */
static void begin_anew(struct record *record, json_t *one)
{
    size_t at = 0;

    while (json_array_get(record->steps, at) != one) {
        at++;
    }
    json_incref(one);
    json_array_remove(record->steps, at);
    json_object_del(one, "memo");
    json_array_append_new(record->steps, one);
}

enum baton_err record_put(
    struct record *record, const char *step, const char *node, enum record_state state,
    const char *memo, const char *detail, struct baton_error *error)
{
    json_t *one = setup_record_find(record, step, node), *old;
    json_t *memo_text = memo != NULL ? json_string(memo) : NULL;
    enum baton_err err;

    if (memo != NULL && memo_text == NULL) {
        return baton_fail(
            error, BATON_INVALID, "step %s: the data for its undo is not UTF-8", step);
    }
    old = json_deep_copy(record->steps);
    if (one == NULL) {
        one = json_pack("{s:s,s:s}", "step", step, "node", node);
        json_array_append_new(record->steps, one);
    } else if (state == RECORD_RUNNING && record_state(record, step, node) == RECORD_UNDONE) {
        begin_anew(record, one);
    }
    json_object_set_new(one, "state", json_string(state_names[state]));
    if (memo_text != NULL) {
        json_object_set_new(one, "memo", memo_text);
    }
    json_object_set_new(one, "detail", text_json(detail != NULL ? detail : ""));
    json_object_set_new(one, "time", time_now());
    err = save(record, error);
    if (err != BATON_OK) { /* what is in memory is what is in the file */
        json_object_set(record->all, "steps", old);
        record->steps = json_object_get(record->all, "steps");
    }
    json_decref(old);
    return err;
}

enum baton_err record_retire(struct record *record, const char *word, struct baton_error *error)
{
    char aside[PATH_MAX + 32];

    snprintf(
        aside, sizeof aside, "%.*s.%s.json", (int)(strlen(record->name) - strlen(".json")),
        record->name, word);
    if ((renameat(record->folder, record->name, record->folder, aside) != 0 && errno != ENOENT) ||
        fsync(record->folder) != 0) {
        return baton_fail(
            error, BATON_IO, "%s: can't be put aside: %s", record->file, strerror(errno));
    }
    json_array_clear(record->steps);
    return BATON_OK;
}

/* ---- Open and close ---------------------------------------------------------------------- */

/* -1 with errno. A link of the daemon's user must not lead root to a folder of somebody else. */
static int open_state(const struct record *record, const char *state_directory, bool make)
{
    uid_t owner = trust_path_owner(record->directory, TRUST_NO_USER);
    struct owner_saved saved;
    struct stat st;
    int fd = -1;

    if (owner_enter(record->directory, TRUST_NO_USER, &saved) &&
        (!make || mkdir(state_directory, 0700) == 0 || errno == EEXIST)) {
        fd = open(state_directory, O_PATH | O_DIRECTORY | O_CLOEXEC);
    }
    owner_leave(&saved);
    if (fd >= 0 && owner != 0 && (fstat(fd, &st) != 0 || st.st_uid != owner)) {
        close(fd);
        errno = EACCES;
        return -1;
    }
    return fd;
}

static enum baton_err open_folder(
    struct record *record, const char *state_directory, bool make, struct baton_error *error)
{
    int state = open_state(record, state_directory, make), why;
    struct stat st;

    if (state >= 0 && (!make || mkdirat(state, RECORD_FOLDER, 0700) == 0 || errno == EEXIST)) {
        record->folder =
            openat(state, RECORD_FOLDER, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    }
    why = errno;
    if (state >= 0) {
        close(state);
    }
    if (record->folder < 0) {
        return !make && (why == ENOENT || why == ENOTDIR)
                   ? BATON_OK
                   : baton_fail(
                         error, BATON_IO, "%s: can't be %s: %s", record->directory,
                         make ? "made" : "read", strerror(why));
    }
    if (fstat(record->folder, &st) != 0 || st.st_uid != geteuid() || (st.st_mode & 022) != 0) {
        return baton_fail(
            error, BATON_REFUSED,
            "%s: another user can change these records, and an undo runs what they say. If they "
            "are right: chown -R %u %s; chmod 700 %s",
            record->directory, (unsigned)geteuid(), record->directory, record->directory);
    }
    return BATON_OK;
}

static enum baton_err lock(struct record *record, struct baton_error *error)
{
    char path[PATH_MAX + 8];

    snprintf(path, sizeof path, "%s/lock", record->directory);
    record->lock = openat(record->folder, "lock", O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (record->lock < 0) {
        return baton_fail(error, BATON_IO, "%s: %s", path, strerror(errno));
    }
    /* Unlike one of flock(), this lock ends with the process, whatever children it leaves. */
    if (lockf(record->lock, F_TLOCK, 0) != 0) {
        return baton_fail(
            error, BATON_REFUSED,
            "another baton init or migrate runs on this machine (it holds %s); wait for its end",
            path);
    }
    return BATON_OK;
}

static enum baton_err read_file(
    struct record *record, const char *group, const char *setup, struct baton_error *error)
{
    json_error_t why;
    int fd = record->folder >= 0 ? openat(record->folder, record->name, O_RDONLY | O_CLOEXEC) : -1;

    if (record->folder >= 0 && fd < 0 && errno != ENOENT) {
        return baton_fail(error, BATON_IO, "%s: %s", record->file, strerror(errno));
    }
    if (fd < 0) {
        record->all = json_pack("{s:s,s:s,s:[]}", "group", group, "setup", setup, "steps");
    } else {
        record->all = json_file_read(fd, FILE_BYTES_MAX, &why);
        close(fd);
        if (record->all == NULL) {
            return baton_fail(
                error, BATON_INVALID,
                "%s:%d: %s. This file records what has been done: repair it, or put it aside to "
                "begin anew",
                record->file, why.line, why.text);
        }
    }
    record->steps = json_object_get(record->all, "steps");
    if (!json_is_array(record->steps) || strcmp(text_at(record->all, "setup"), setup) != 0) {
        return baton_fail(
            error, BATON_INVALID, "%s: is not a record of baton %s; put it aside to begin anew",
            record->file, setup);
    }
    return BATON_OK;
}

enum baton_err record_open(
    const char *state_directory, const char *group, const char *setup, bool only_look,
    struct record **out, struct baton_error *error)
{
    struct record *record = calloc(1, sizeof *record);
    enum baton_err err;
    size_t n;

    record->folder = record->lock = -1;
    snprintf(record->directory, sizeof record->directory, "%s/" RECORD_FOLDER, state_directory);
    n = (size_t)snprintf(
        record->file, sizeof record->file, "%s/%s-%s.json", record->directory, group, setup);
    if (n >= sizeof record->file) {
        err = baton_fail(error, BATON_LIMIT, "%s: this folder's name is too long", state_directory);
    } else {
        record->name = strrchr(record->file, '/') + 1;
        err = open_folder(record, state_directory, !only_look, error);
    }
    if (err == BATON_OK && !only_look) {
        err = lock(record, error);
    }
    if (err == BATON_OK) {
        err = read_file(record, group, setup, error);
    }
    if (err != BATON_OK) {
        record_close(record);
        return err;
    }
    *out = record;
    return BATON_OK;
}

void record_close(struct record *record)
{
    if (record == NULL) {
        return;
    }
    if (record->lock >= 0) {
        close(record->lock);
    }
    if (record->folder >= 0) {
        close(record->folder);
    }
    json_decref(record->all);
    free(record);
}

const char *record_file(const struct record *record)
{
    return record->file;
}

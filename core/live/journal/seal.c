#include "live/journal/seal.h"

#include "engine/group/memory.h"
#include "system/descriptor.h"

#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#define NO_SLOT (-1) /* the journal is new, or has just been migrated */

static const char *const slot_names[] = {"seal-0", "seal-1"};

static int open_directory(const struct store *store)
{
    char path[PATH_MAX];

    snprintf(path, sizeof path, "%s", store->file);
    return open(dirname(path), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
}

static int64_t to_ns(struct statx_timestamp time)
{
    return time.tv_sec * INT64_C(1000000000) + time.tv_nsec;
}

/* Returns the seal's ctime, or -1 if there is no such seal. A chown or chmod changes the ctime too,
 * so a seal whose mtime is still its birth time yields that time, which was its first ctime. */
static int64_t read_ctime_ns(int directory, bool slot)
{
    struct statx status;

    if (statx(
            directory, slot_names[slot], AT_SYMLINK_NOFOLLOW,
            STATX_BTIME | STATX_MTIME | STATX_CTIME, &status) != 0) {
        return -1;
    }

    bool has_birth_time = (status.stx_mask & STATX_BTIME) != 0;
    bool is_untouched = has_birth_time && to_ns(status.stx_mtime) == to_ns(status.stx_btime);

    return to_ns(is_untouched ? status.stx_btime : status.stx_ctime);
}

/* Only a copy is created after its newest record. */
static bool is_created_after(const char *file, int64_t wall_ms)
{
    struct statx status;

    return statx(AT_FDCWD, file, 0, STATX_BTIME, &status) == 0 &&
           (status.stx_mask & STATX_BTIME) != 0 && status.stx_btime.tv_sec * 1000 > wall_ms;
}

static bool fits_seal(const struct store *store, int64_t slot, int64_t ctime_ns, int64_t newest_ms)
{
    int directory = open_directory(store);
    bool fits;

    if (slot == NO_SLOT) { /* A seal shows that a newer journal has been here. */
        fits = read_ctime_ns(directory, 0) < 0 && read_ctime_ns(directory, 1) < 0 &&
               !is_created_after(store->file, newest_ms);
    } else {
        fits = read_ctime_ns(directory, slot == 1) == ctime_ns;
    }
    descriptor_close(directory);
    return fits;
}

/* The ctime 0 fits no seal, so a crash before the next renewal only repeats this. */
static enum baton_err mark_restored(struct store *store, struct baton_error *error)
{
    enum baton_err err = store_exec(
        store,
        "BEGIN IMMEDIATE;"
        "UPDATE seal SET slot = max(slot, 0), ctime_ns = 0,"
        " restored_id = (SELECT coalesce(max(id), 0) FROM record);"
        "UPDATE start_record SET text = '" GROUP_RESTORED_MARK "' || text"
        " WHERE unicode(text) <> 10 AND text NOT LIKE '" GROUP_RESTORED_MARK "%';"
        "COMMIT",
        "mark it as restored", error);

    if (!sqlite3_get_autocommit(store->db)) {
        sqlite3_exec(store->db, "ROLLBACK", NULL, NULL, NULL);
    }
    return err;
}

enum baton_err seal_check(struct store *store, bool *is_restored, struct baton_error *error)
{
    int64_t slot = NO_SLOT, ctime_ns = 0, newest_ms = 0;
    enum baton_err err = store_query_integer(store, "SELECT slot FROM seal", &slot, error);

    if (err == BATON_OK) {
        err = store_query_integer(store, "SELECT ctime_ns FROM seal", &ctime_ns, error);
    }
    if (err == BATON_OK) {
        err = store_query_integer(
            store, "SELECT coalesce((SELECT wall_ms FROM record ORDER BY id DESC LIMIT 1), -1)",
            &newest_ms, error);
    }
    *is_restored =
        err == BATON_OK && newest_ms >= 0 && !fits_seal(store, slot, ctime_ns, newest_ms);
    return *is_restored ? mark_restored(store, error) : err;
}

static bool create_seal(int directory, bool slot)
{
    int fd;
    bool ok;

    unlinkat(directory, slot_names[slot], 0);
    fd = openat(directory, slot_names[slot], O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    ok = fd >= 0 && fsync(fd) == 0 && fsync(directory) == 0;
    descriptor_close(fd);
    return ok;
}

bool seal_renew(struct store *store)
{
    int directory = open_directory(store);
    int64_t old = NO_SLOT;
    bool ok = store_query_integer(store, "SELECT slot FROM seal", &old, NULL) == BATON_OK;
    bool slot = old == 0;
    char sql[128];

    ok = ok && create_seal(directory, slot);
    if (ok) {
        snprintf(
            sql, sizeof sql,
            "PRAGMA synchronous = FULL; UPDATE seal SET slot = %d, ctime_ns = %lld", slot,
            (long long)read_ctime_ns(directory, slot));
        ok = store_exec(store, sql, "write", NULL) == BATON_OK;
        unlinkat(directory, slot_names[ok ? !slot : slot], 0);
    }
    descriptor_close(directory);
    return ok;
}

enum baton_err seal_read_restored_id(struct store *store, int64_t *id, struct baton_error *error)
{
    return store_query_integer(store, "SELECT restored_id FROM seal", id, error);
}

enum baton_err seal_break(const char *file, struct baton_error *error)
{
    struct store *store = NULL;
    enum baton_err err = store_open(file, &store, error);

    if (err == BATON_OK) {
        err = mark_restored(store, error);
    }
    store_close(store);
    return err;
}

/* Writes records and probe results to the journal, and deletes old probe results. */
#include "live/journal/store.h"

#include "system/descriptor.h"

#include <fcntl.h>
#include <stdbool.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

static const char insert_record[] =
    "INSERT INTO record(id, wall_ms, boot_ms, grp, seq, kind, epoch, move_id, move_kind, node,"
    " step, attempt, name, from_, to_, row, outcome, text, value1, value2)"
    " VALUES(?1,?2,?3,?4,?5,?6,?7,?8,?9,?10,?11,?12,?13,?14,?15,?16,?17,?18,?19,?20)"
    " ON CONFLICT(grp, seq) DO NOTHING";

static const char same_record[] =
    "SELECT 1 FROM record WHERE grp = ?4 AND seq = ?5 AND kind = ?6 AND epoch = ?7"
    " AND move_id IS ?8 AND move_kind IS ?9 AND node IS ?10 AND step IS ?11 AND attempt IS ?12"
    " AND name IS ?13 AND from_ IS ?14 AND to_ IS ?15 AND row IS ?16 AND outcome IS ?17"
    " AND text IS ?18 AND value1 IS ?19 AND value2 IS ?20 AND ?1 + ?2 + ?3 IS NOT NULL";

static const char insert_observation[] =
    "INSERT INTO observation(id, wall_ms, boot_ms, grp, node, name, outcome, latency_us, text)"
    " VALUES(?1,?2,?3,?4,?5,?6,?7,?8,?9)";

enum baton_err store_prepare_writes(struct store *store, struct baton_error *error)
{
    enum baton_err err = store_prepare(store, insert_record, &store->insert_record, error);

    if (err == BATON_OK) {
        err = store_prepare(store, same_record, &store->same_record, error);
    }
    if (err == BATON_OK) {
        err = store_prepare(store, insert_observation, &store->insert_observation, error);
    }
    return err;
}

static void bind_text(sqlite3_stmt *stmt, int at, const char *text)
{
    if (text == NULL || text[0] == '\0') {
        sqlite3_bind_null(stmt, at);
    } else {
        sqlite3_bind_text(stmt, at, text, -1, SQLITE_STATIC);
    }
}

static void bind_number(sqlite3_stmt *stmt, int at, int64_t value, int64_t none)
{
    if (value == none) {
        sqlite3_bind_null(stmt, at);
    } else {
        sqlite3_bind_int64(stmt, at, value);
    }
}

static void bind_record(sqlite3_stmt *stmt, const struct store_record *r)
{
    sqlite3_bind_int64(stmt, 1, r->id);
    sqlite3_bind_int64(stmt, 2, r->wall_ms);
    sqlite3_bind_int64(stmt, 3, r->boot_ms);
    bind_text(stmt, 4, r->group);
    sqlite3_bind_int64(stmt, 5, r->seq);
    bind_text(stmt, 6, r->kind);
    sqlite3_bind_int64(stmt, 7, r->epoch);
    bind_number(stmt, 8, r->move_id, 0);
    bind_text(stmt, 9, r->move_kind);
    bind_text(stmt, 10, r->node);
    bind_number(stmt, 11, r->step, -1);
    bind_number(stmt, 12, r->attempt, -1);
    bind_text(stmt, 13, r->name);
    bind_text(stmt, 14, r->from);
    bind_text(stmt, 15, r->to);
    bind_number(stmt, 16, r->row, 0);
    bind_text(stmt, 17, r->outcome);
    bind_text(stmt, 18, r->text);
    bind_number(stmt, 19, r->value[0], -1);
    bind_number(stmt, 20, r->value[1], -1);
}

/* Inserts a record, unless the journal already contains it. */
static enum baton_err write_record(
    struct store *store, const struct store_record *r, struct baton_error *error)
{
    enum baton_err err = BATON_OK;
    bool same;

    bind_record(store->insert_record, r);
    if (sqlite3_step(store->insert_record) != SQLITE_DONE) {
        err = store_report_error(store, "write", error);
    }
    sqlite3_reset(store->insert_record);
    if (err != BATON_OK || sqlite3_changes(store->db) == 1) {
        return err;
    }
    bind_record(store->same_record, r);
    same = sqlite3_step(store->same_record) == SQLITE_ROW;
    sqlite3_reset(store->same_record);
    return same ? BATON_OK
                : baton_fail(
                      error, BATON_BUG,
                      "journal %s: group %s already has a different record number %lld: there are "
                      "two writers, or an older journal was restored; restart batond",
                      store->file, r->group, (long long)r->seq);
}

static enum baton_err save_start_commands(
    struct store *store, const struct store_record *r, struct baton_error *error)
{
    sqlite3_stmt *stmt = NULL;
    enum baton_err err =
        store_prepare(store, "REPLACE INTO start_record(grp, text) VALUES(?1, ?2)", &stmt, error);

    if (err == BATON_OK) {
        bind_text(stmt, 1, r->group);
        bind_text(stmt, 2, r->start_record);
        err = sqlite3_step(stmt) == SQLITE_DONE ? BATON_OK
                                                : store_report_error(store, "write", error);
    }
    sqlite3_finalize(stmt);
    return err;
}

/* A later group of the same name must not inherit self-fencing leases. */
static enum baton_err delete_start_commands(
    struct store *store, const char *group, struct baton_error *error)
{
    char *sql = sqlite3_mprintf("DELETE FROM start_record WHERE grp = %Q", group);
    enum baton_err err = store_exec(store, sql, "write", error);

    sqlite3_free(sql);
    return err;
}

static enum baton_err write_probe(
    struct store *store, const struct store_observation *o, struct baton_error *error)
{
    sqlite3_stmt *stmt = store->insert_observation;
    enum baton_err err = BATON_OK;

    sqlite3_bind_int64(stmt, 1, o->id);
    sqlite3_bind_int64(stmt, 2, o->wall_ms);
    sqlite3_bind_int64(stmt, 3, o->ran_ms);
    bind_text(stmt, 4, o->group);
    bind_text(stmt, 5, o->node);
    bind_text(stmt, 6, o->probe);
    bind_text(stmt, 7, o->outcome);
    sqlite3_bind_int64(stmt, 8, o->latency_us);
    bind_text(stmt, 9, o->detail);
    if (sqlite3_step(stmt) != SQLITE_DONE) {
        err = store_report_error(store, "write", error);
    }
    sqlite3_reset(stmt);
    return err;
}

/* Commits if `err` is BATON_OK; otherwise rolls back. */
static enum baton_err end_transaction(
    struct store *store, enum baton_err err, struct baton_error *error)
{
    if (err == BATON_OK) {
        err = store_exec(store, "COMMIT", "write", error);
    }
    if (!sqlite3_get_autocommit(store->db)) {
        sqlite3_exec(store->db, "ROLLBACK", NULL, NULL, NULL);
    }
    return err;
}

/* A file next to the journal reserves disk space, and shrinks when the disk is full. A failover
 * must be recorded before it is made, and a full disk on the controller must not prevent it. Probe
 * results, which are most of the data, are not written until the space is reserved again. */
#define RESERVE_BYTES (2 << 20)
/* Whatever has filled the disk takes all that is freed, so most is kept for later writes, and for
 * the next start. */
#define RELEASE_BYTES (64 << 10)

static void format_reserve_path(const struct store *store, char *name, size_t size)
{
    snprintf(name, size, "%s-reserve", store->file);
}

/* Reserves disk space for records. Returns false if the space can't be allocated. */
static bool reserve_space(struct store *store)
{
    char name[4096];
    struct stat old;
    int fd;

    if (store->has_reserve) {
        return true;
    }
    format_reserve_path(store, name, sizeof name);
    fd = open(name, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0 || fstat(fd, &old) != 0) {
        descriptor_close(fd);
        return false;
    }
    store->has_reserve = posix_fallocate(fd, 0, RESERVE_BYTES) == 0;
    if (!store->has_reserve && (old.st_size == 0 || ftruncate(fd, old.st_size) != 0)) {
        unlink(name);
    }
    close(fd);
    return store->has_reserve;
}

bool store_release_space(struct store *store)
{
    char name[4096];
    struct stat status;

    format_reserve_path(store, name, sizeof name);
    store->has_reserve = false;
    if (lstat(name, &status) != 0) { /* the file may be left from before a restart */
        return false;
    }
    if (S_ISREG(status.st_mode) && status.st_size > RELEASE_BYTES &&
        truncate(name, status.st_size - RELEASE_BYTES) == 0) {
        return true;
    }
    return unlink(name) == 0;
}

static enum baton_err write_records(
    struct store *store, const struct store_record *record, int count, struct baton_error *error)
{
    enum baton_err err =
        store_exec(store, "PRAGMA synchronous = FULL; BEGIN IMMEDIATE", "write", error);

    if (err != BATON_OK) {
        return err;
    }
    for (int i = 0; i < count && err == BATON_OK; i++) {
        err = write_record(store, &record[i], error);
        if (err == BATON_OK && record[i].start_record != NULL) {
            err = save_start_commands(store, &record[i], error);
        }
        if (err == BATON_OK && record[i].removes_group) {
            err = delete_start_commands(store, record[i].group, error);
        }
    }
    return end_transaction(store, err, error);
}

enum baton_err store_write_records(
    struct store *store, const struct store_record *record, int count, struct baton_error *error)
{
    enum baton_err err = write_records(store, record, count, error);

    while (err == BATON_IO && store_release_space(store)) {
        err = write_records(store, record, count, error);
    }
    return err;
}

/* Probe results and spans are written without fsync; the next record's fsync covers them. A power
 * failure can lose the last few, but never a record. */
static enum baton_err begin_unsynced(struct store *store, struct baton_error *error)
{
    if (!reserve_space(store)) {
        return baton_fail(
            error, BATON_IO,
            "journal %s: its file system is nearly full, only moves are still recorded; free some "
            "space (df -h %s)",
            store->file, store->file);
    }
    return store_exec(store, "PRAGMA synchronous = NORMAL; BEGIN IMMEDIATE", "write", error);
}

enum baton_err store_write_probes(
    struct store *store, const struct store_observation *observation, int count,
    struct baton_error *error)
{
    enum baton_err err = begin_unsynced(store, error);

    if (err == BATON_OK) {
        for (int i = 0; i < count && err == BATON_OK; i++) {
            err = write_probe(store, &observation[i], error);
        }
        err = end_transaction(store, err, error);
    }
    return err;
}

enum baton_err store_write_spans(
    struct store *store, const struct span *span, int count, struct baton_error *error)
{
    static const char insert[] =
        "INSERT INTO span VALUES(?1,?2,?3,?4,?5,?6,?7) ON CONFLICT(grp, began_ms)"
        " DO UPDATE SET ended_ms = ?3, noticed_ms = ?4, state = ?5, text = ?6, nodes = ?7";
    sqlite3_stmt *stmt = NULL;
    enum baton_err err = begin_unsynced(store, error);

    if (err == BATON_OK) {
        err = store_prepare(store, insert, &stmt, error);
    }
    for (int i = 0; i < count && err == BATON_OK; i++) {
        bind_text(stmt, 1, span[i].group);
        sqlite3_bind_int64(stmt, 2, span[i].began_ms);
        sqlite3_bind_int64(stmt, 3, span[i].ended_ms);
        sqlite3_bind_int64(stmt, 4, span[i].noticed_ms);
        sqlite3_bind_int(
            stmt, 5,
            (int)span_get_final_state(&span[i]) | (span[i].has_cause ? SPAN_HAS_CAUSE : 0) |
                (span[i].is_at_most ? SPAN_IS_AT_MOST : 0) |
                (span[i].is_at_least ? SPAN_IS_AT_LEAST : 0));
        bind_text(stmt, 6, span[i].why);
        bind_text(stmt, 7, span[i].nodes);
        if (sqlite3_step(stmt) != SQLITE_DONE) {
            err = store_report_error(store, "write", error);
        }
        sqlite3_reset(stmt);
    }
    sqlite3_finalize(stmt);
    return end_transaction(store, err, error);
}

enum baton_err store_prune_probes(
    struct store *store, int64_t before_ms, int max, int *removed, struct baton_error *error)
{
    char sql[256];
    enum baton_err err;

    snprintf(
        sql, sizeof sql,
        "PRAGMA synchronous = NORMAL; DELETE FROM observation WHERE boot_ms < %lld AND id IN "
        "(SELECT id FROM observation ORDER BY id LIMIT %d)",
        (long long)before_ms, max);
    *removed = 0;
    err = store_exec(store, sql, "remove old observations", error);
    if (err == BATON_OK) {
        *removed = sqlite3_changes(store->db);
    }
    return err;
}

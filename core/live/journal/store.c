/* Opens, creates and checks the journal's database file, and turns SQLite errors into messages. */
#include "live/journal/store.h"

#include "live/journal/migration.h"
#include "system/descriptor.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define BUSY_MS 2000    /* time to wait for another program's lock, such as a backup's */
#define ROW_MAX 1048576 /* maximum row size in bytes; a larger row is damaged */

/* ---- Errors ---- */

enum baton_err store_report_damage(const char *file, const char *why, struct baton_error *error)
{
    return baton_fail(
        error, BATON_IO,
        "journal %s is damaged: %s; the file was not changed. Keep a copy of it and its -wal file, "
        "then restore a backup, or salvage the data with `sqlite3 %s .recover`. Without the "
        "journal Baton doesn't know which node is active: move it away only after checking that at "
        "most one node runs the service",
        file, why, file);
}

enum baton_err store_report_error(
    const struct store *store, const char *what, struct baton_error *error)
{
    const char *file = store->file;
    int rc = sqlite3_errcode(store->db) & 0xff;
    int os = sqlite3_system_errno(store->db);
    const char *why = sqlite3_errmsg(store->db);

    if (rc == SQLITE_CORRUPT || rc == SQLITE_NOTADB || rc == SQLITE_TOOBIG) {
        return store_report_damage(file, why, error);
    }
    if (rc == SQLITE_FULL || (rc == SQLITE_IOERR && (os == ENOSPC || os == EDQUOT))) {
        return baton_fail(
            error, BATON_IO,
            "journal %s: can't %s: no space left on its file system; free some (df -h %s). What "
            "was recorded before is safe",
            file, what, file);
    }
    if (rc == SQLITE_INTERRUPT) {
        return baton_fail(
            error, BATON_TIMEOUT,
            "the history is too long to search: timed out after %d s; narrow the query by time, "
            "group, or node and probe",
            JOURNAL_READ_MS / 1000);
    }
    if (rc == SQLITE_BUSY || rc == SQLITE_LOCKED) {
        return baton_fail(
            error, BATON_TIMEOUT,
            "journal %s: can't %s: another program has had it locked for %d ms; find it with "
            "`fuser %s` and end it",
            file, what, BUSY_MS, file);
    }
    if (rc == SQLITE_READONLY || rc == SQLITE_CANTOPEN || rc == SQLITE_PERM) {
        return baton_fail(
            error, BATON_IO,
            "journal %s: can't %s: %s; check that the file and its directory can be read and "
            "written, and that the file system isn't mounted read-only",
            file, what, why);
    }
    return baton_fail(
        error, BATON_IO, "journal %s: can't %s: %s%s%s; look for disk errors in the system log",
        file, what, why, os != 0 ? ": " : "", os != 0 ? strerror(os) : "");
}

enum baton_err store_prepare(
    struct store *store, const char *sql, sqlite3_stmt **out, struct baton_error *error)
{
    if (sqlite3_prepare_v2(store->db, sql, -1, out, NULL) != SQLITE_OK) {
        return store_report_error(store, "read", error);
    }
    return BATON_OK;
}

enum baton_err store_exec(
    struct store *store, const char *sql, const char *what, struct baton_error *error)
{
    if (sqlite3_exec(store->db, sql, NULL, NULL, NULL) != SQLITE_OK) {
        return store_report_error(store, what, error);
    }
    return BATON_OK;
}

enum baton_err store_query_integer(
    struct store *store, const char *sql, int64_t *value, struct baton_error *error)
{
    sqlite3_stmt *stmt = NULL;
    enum baton_err err = store_prepare(store, sql, &stmt, error);

    if (err == BATON_OK && sqlite3_step(stmt) != SQLITE_ROW) {
        err = store_report_error(store, "read", error);
    }
    if (err == BATON_OK) {
        *value = sqlite3_column_int64(stmt, 0);
    }
    sqlite3_finalize(stmt);
    return err;
}

/* ---- Open and close ---- */

/* Connects the store to the database `name`, in place of any other. */
static enum baton_err connect_store(
    struct store *store, const char *name, int flags, struct baton_error *error)
{
    sqlite3_close(store->db);
    /* No mutex is needed: only one thread at a time uses a connection. */
    if (sqlite3_open_v2(name, &store->db, flags | SQLITE_OPEN_URI | SQLITE_OPEN_NOMUTEX, NULL) !=
        SQLITE_OK) {
        return store_report_error(store, "open", error);
    }
    sqlite3_extended_result_codes(store->db, 1);
    sqlite3_busy_timeout(store->db, BUSY_MS);
    sqlite3_limit(store->db, SQLITE_LIMIT_LENGTH, ROW_MAX);
    return BATON_OK;
}

static enum baton_err open_connection(
    const char *file, int flags, struct store **out, struct baton_error *error)
{
    struct store *store = calloc(1, sizeof *store);
    enum baton_err err;

    store->file = strdup(file);
    err = connect_store(store, file, flags, error);
    if (err != BATON_OK) {
        store_close(store);
        return err;
    }
    *out = store;
    return BATON_OK;
}

void store_close(struct store *store)
{
    if (store == NULL) {
        return;
    }
    sqlite3_finalize(store->insert_record);
    sqlite3_finalize(store->same_record);
    sqlite3_finalize(store->insert_observation);
    sqlite3_close(store->db);
    owner_restore(&store->owner);
    free(store->file);
    free(store);
}

static enum baton_err check_integrity(struct store *store, struct baton_error *error)
{
    sqlite3_stmt *stmt = NULL;
    enum baton_err err = store_prepare(store, "PRAGMA quick_check('record')", &stmt, error);

    if (err == BATON_OK) {
        if (sqlite3_step(stmt) != SQLITE_ROW) {
            err = store_report_error(store, "read", error);
        } else if (strcmp((const char *)sqlite3_column_text(stmt, 0), "ok") != 0) {
            err =
                store_report_damage(store->file, (const char *)sqlite3_column_text(stmt, 0), error);
        }
    }
    sqlite3_finalize(stmt);
    return err;
}

/* Checks the application ID and the format, and says if that needs migrating. Writes nothing. */
static enum baton_err check_format(struct store *store, bool *is_old, struct baton_error *error)
{
    int64_t application = 0, version = 0;
    enum baton_err err = store_query_integer(store, "PRAGMA application_id", &application, error);

    if (err == BATON_OK) {
        err = store_query_integer(store, "PRAGMA user_version", &version, error);
    }
    if (err != BATON_OK) {
        return err;
    }
    if (application != STORE_APPLICATION) {
        return baton_fail(
            error, BATON_INVALID,
            "%s is a database, but not a Baton journal: configure another state directory",
            store->file);
    }
    *is_old = version == MIGRATION_FROM;
    if (version != STORE_VERSION && !*is_old) {
        return baton_fail(
            error, BATON_REFUSED,
            "journal %s has format %lld, and this Baton reads only the formats %d to %d; the file "
            "was not changed. Use the Baton release that wrote it, or move it away after checking "
            "that at most one node runs the service",
            store->file, (long long)version, MIGRATION_FROM, STORE_VERSION);
    }
    return BATON_OK;
}

static enum baton_err sync_path(
    const char *path, const char *file, const char *what, struct baton_error *error)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC), failed = fd < 0 || fsync(fd) != 0 ? errno : 0;

    descriptor_close(fd);
    return failed == 0 ? BATON_OK
                       : baton_fail(
                             error, BATON_IO, "journal %s: can't sync %s to disk: %s", file, what,
                             strerror(failed));
}

static enum baton_err sync_parent_directory(const char *file, struct baton_error *error)
{
    char path[PATH_MAX];

    snprintf(path, sizeof path, "%s", file);
    return sync_path(dirname(path), file, "its directory", error);
}

static void remove_database_files(const char *file)
{
    static const char *const suffixes[] = {"", "-journal", "-wal", "-shm"};
    char path[PATH_MAX];

    for (size_t i = 0; i < sizeof suffixes / sizeof suffixes[0]; i++) {
        snprintf(path, sizeof path, "%s%s", file, suffixes[i]);
        unlink(path);
    }
}

/* Returns true if the open database file has been deleted, renamed or replaced. */
static bool is_file_lost(struct store *store)
{
    int moved = 0;

    sqlite3_file_control(store->db, "main", SQLITE_FCNTL_HAS_MOVED, &moved);
    return moved != 0;
}

/* Renames a file that has replaced the open journal to FILE.found-TIME, with its -wal file. */
static void rename_foreign_file(struct store *store)
{
    char log[PATH_MAX], memory[PATH_MAX], kept[PATH_MAX + 32], kept_log[PATH_MAX + 40];
    struct stat st;

    snprintf(log, sizeof log, "%s-wal", store->file);
    snprintf(memory, sizeof memory, "%s-shm", store->file);
    snprintf(kept, sizeof kept, "%s.found-%lld", store->file, (long long)time(NULL));
    snprintf(kept_log, sizeof kept_log, "%s-wal", kept);
    if (is_file_lost(store) && rename(store->file, kept) == 0 && stat(log, &st) == 0 &&
        st.st_size > 0) {
        rename(log, kept_log);
    }
    unlink(log);
    unlink(memory);
}

static enum baton_err copy_database(struct store *from, struct store *to, struct baton_error *error)
{
    sqlite3_backup *copy = sqlite3_backup_init(to->db, "main", from->db, "main");
    bool is_complete = sqlite3_backup_step(copy, -1) == SQLITE_DONE;

    return sqlite3_backup_finish(copy) == SQLITE_OK && is_complete
               ? BATON_OK
               : store_report_error(to, "copy", error);
}

/* Creates the journal as a copy of `from`, or empty if `from` is NULL. The file gets its final name
 * only when it is complete and in WAL mode. So an empty or partial file under that name always
 * means damage, and readers never encounter a rollback journal. */
static enum baton_err create_journal_file(
    const char *file, struct store *from, struct baton_error *error)
{
    char temporary[PATH_MAX];
    struct store *store = NULL;
    enum baton_err err;
    int fd;

    snprintf(temporary, sizeof temporary, "%s.new", file);
    remove_database_files(temporary);
    /* SQLite's -wal file inherits this file's mode. */
    fd = open(temporary, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0) {
        return baton_fail(
            error, BATON_IO, "can't create journal %s: %s; check its directory", file,
            strerror(errno));
    }
    close(fd);
    err = open_connection(temporary, SQLITE_OPEN_READWRITE, &store, error);
    if (err == BATON_OK) {
        err = store_exec(store, "PRAGMA synchronous = OFF", "create the database", error);
    }
    if (err == BATON_OK) {
        err = from == NULL ? migration_create(store, error) : copy_database(from, store, error);
    }
    if (err == BATON_OK) {
        err = store_exec(store, "PRAGMA journal_mode = WAL", "create the database", error);
    }
    store_close(store);
    if (err == BATON_OK) { /* one fsync here replaces the eight that SQLite would do */
        err = sync_path(temporary, file, "the new file", error);
    }
    if (err == BATON_OK && from != NULL) {
        rename_foreign_file(from);
    }
    if (err == BATON_OK && rename(temporary, file) != 0) {
        err = baton_fail(
            error, BATON_IO, "journal %s: can't rename the new file into place: %s", file,
            strerror(errno));
    }
    if (err != BATON_OK) {
        remove_database_files(temporary);
        return err;
    }
    return sync_parent_directory(file, error);
}

static enum baton_err check_journal_file(const char *file, bool *exists, struct baton_error *error)
{
    char wal[PATH_MAX];
    struct stat st;

    *exists = stat(file, &st) == 0;
    if (!*exists && errno != ENOENT) {
        return baton_fail(error, BATON_IO, "journal %s: %s", file, strerror(errno));
    }
    if (*exists && !S_ISREG(st.st_mode)) {
        return baton_fail(
            error, BATON_INVALID, "journal %s is not a regular file: move it away", file);
    }
    if (*exists && st.st_size == 0) {
        return store_report_damage(file, "the file is empty", error);
    }
    snprintf(wal, sizeof wal, "%s-wal", file);
    if (!*exists && stat(wal, &st) == 0) {
        return store_report_damage(
            file, "the SQLite file is missing, but its -wal file exists", error);
    }
    return BATON_OK;
}

static enum baton_err check_and_migrate(struct store *store, struct baton_error *error)
{
    static const char set_up[] =
        "PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL; PRAGMA cache_size = -256;"
        "PRAGMA wal_autocheckpoint = 256; PRAGMA journal_size_limit = 1048576;"
        "PRAGMA temp_store = MEMORY; PRAGMA secure_delete = OFF; PRAGMA trusted_schema = OFF";
    bool is_old = false;
    enum baton_err err = check_format(store, &is_old, error);

    if (err == BATON_OK) {
        err = check_integrity(store, error);
    }
    if (err == BATON_OK) {
        err = store_exec(store, set_up, "open", error);
    }
    return err == BATON_OK && is_old ? migration_run(store, error) : err;
}

enum baton_err store_open(const char *file, struct store **out, struct baton_error *error)
{
    struct store *store = NULL;
    bool exists;
    enum baton_err err = check_journal_file(file, &exists, error);

    if (err == BATON_OK && !exists) {
        err = create_journal_file(file, NULL, error);
    }
    if (err == BATON_OK) {
        err = open_connection(file, SQLITE_OPEN_READWRITE, &store, error);
    }
    if (err == BATON_OK) { /* a rejected journal must stay unchanged: no checkpoint on close */
        sqlite3_db_config(store->db, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, NULL);
        err = check_and_migrate(store, error);
        /* Even the first read needs disk space, for the -shm file. */
        while (err == BATON_IO && store_release_space(store)) {
            err = check_and_migrate(store, error);
        }
    }
    if (err == BATON_OK) {
        sqlite3_db_config(store->db, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 0, NULL);
        err = store_prepare_writes(store, error);
    }
    if (err != BATON_OK) {
        store_close(store);
        return err;
    }
    *out = store;
    return BATON_OK;
}

/* Swaps the SQLite connections of two stores, but not their file names, which the reader thread may
 * be using. */
static void swap_connections(struct store *store, struct store *other)
{
    struct store old = *store;

    store->db = other->db;
    store->insert_record = other->insert_record;
    store->same_record = other->same_record;
    store->insert_observation = other->insert_observation;
    store->has_reserve = false;
    other->db = old.db;
    other->insert_record = old.insert_record;
    other->same_record = old.same_record;
    other->insert_observation = old.insert_observation;
}

enum baton_err store_restore(struct store *store, bool *restored, struct baton_error *error)
{
    char log[PATH_MAX];
    struct store *other = NULL;
    enum baton_err err;

    *restored = false;
    snprintf(log, sizeof log, "%s-wal", store->file);
    if (!is_file_lost(store) && access(log, F_OK) == 0) {
        return BATON_OK;
    }
    /* Empty the old WAL, so that it can't be mistaken for the WAL of the new file. */
    sqlite3_wal_checkpoint_v2(store->db, NULL, SQLITE_CHECKPOINT_TRUNCATE, NULL, NULL);
    err = create_journal_file(store->file, store, error);
    if (err == BATON_OK) {
        err = store_open(store->file, &other, error);
    }
    if (err == BATON_OK) {
        swap_connections(store, other);
        store_close(other);
        *restored = true;
    }
    return err;
}

void store_checkpoint(struct store *store)
{
    sqlite3_wal_checkpoint_v2(store->db, NULL, SQLITE_CHECKPOINT_PASSIVE, NULL, NULL);
}

/* Checks that the journal is readable, and that SQLite won't block on a FIFO named FILE-journal. */
static enum baton_err check_readable(const char *file, struct baton_error *error)
{
    char rollback[PATH_MAX];
    struct stat st;
    bool exists;
    enum baton_err err = check_journal_file(file, &exists, error);

    if (err == BATON_OK && !exists) {
        return baton_fail(
            error, BATON_NOT_FOUND,
            "journal %s does not exist; specify the correct state directory", file);
    }
    if (err == BATON_OK && faccessat(AT_FDCWD, file, R_OK, AT_EACCESS) != 0) {
        return baton_fail(
            error, BATON_IO, "journal %s: %s%s", file, strerror(errno),
            getuid() != geteuid() ? ". Root reads the journal as the user who owns its directory"
                                  : "");
    }
    snprintf(rollback, sizeof rollback, "%s-journal", file);
    if (err == BATON_OK && stat(rollback, &st) == 0 && !S_ISREG(st.st_mode)) {
        return baton_fail(error, BATON_INVALID, "%s is not a regular file: move it away", rollback);
    }
    return err;
}

/* Root opens the journal as the owner of its directory, and keeps that user ID until store_close,
 * because SQLite may create files next to the journal at any time. */
static enum baton_err open_for_reading(
    const char *file, struct store **out, bool *is_old, struct baton_error *error)
{
    struct store *store = NULL;
    struct owner_saved owner;
    enum baton_err err = owner_impersonate(file, &owner)
                             ? check_readable(file, error)
                             : baton_fail(error, BATON_IO, "journal %s: %s", file, strerror(errno));

    if (err == BATON_OK) {
        err = open_connection(file, SQLITE_OPEN_READONLY, &store, error);
    }
    if (err != BATON_OK) {
        owner_restore(&owner);
        return err;
    }
    store->owner = owner;
    err = check_format(store, is_old, error);
    if (err != BATON_OK) {
        store_close(store);
        return err;
    }
    *out = store;
    return BATON_OK;
}

static enum baton_err switch_to_copy(struct store *store, struct baton_error *error)
{
    enum baton_err err = connect_store(store, ":memory:", SQLITE_OPEN_READWRITE, error);

    return err == BATON_OK ? migration_copy(store, error) : err;
}

enum baton_err store_open_read_only(const char *file, struct store **out, struct baton_error *error)
{
    struct store *store = NULL;
    bool is_old = false;
    enum baton_err err = open_for_reading(file, &store, &is_old, error);

    if (err == BATON_OK && is_old) {
        err = switch_to_copy(store, error);
    }
    if (err != BATON_OK) {
        store_close(store);
        return err;
    }
    *out = store;
    return BATON_OK;
}

enum baton_err journal_check_format(const char *file, struct baton_error *error)
{
    struct store *store = NULL;
    bool is_old = false;
    enum baton_err err = open_for_reading(file, &store, &is_old, error);

    if (err == BATON_OK && is_old) {
        bool can_migrate =
            check_integrity(store, error) == BATON_OK && switch_to_copy(store, error) == BATON_OK;

        err = can_migrate ? BATON_OK : BATON_REFUSED;
    }
    store_close(store);
    return err;
}

enum baton_err store_save_copy(const char *file, const char *copy, struct baton_error *error)
{
    struct store *from = NULL, *to = NULL;
    bool is_old;
    enum baton_err err = open_connection(copy, SQLITE_OPEN_READWRITE, &to, error);

    if (err == BATON_OK) { /* The journal's owner can create no file beside the copy. */
        err = store_exec(to, "PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF", "copy", error);
    }
    if (err == BATON_OK) {
        err = open_for_reading(file, &from, &is_old, error);
    }
    if (err == BATON_OK) {
        err = copy_database(from, to, error);
    }
    store_close(from);
    store_close(to);
    return err;
}

enum baton_err store_read_last_id(struct store *store, int64_t *id, struct baton_error *error)
{
    return store_query_integer(
        store,
        "SELECT max(coalesce((SELECT max(id) FROM record), 0),"
        " coalesce((SELECT max(id) FROM observation), 0))",
        id, error);
}

enum baton_err store_read_run_time(struct store *store, int64_t *ran_ms, struct baton_error *error)
{
    return store_query_integer(
        store, "SELECT coalesce((SELECT boot_ms FROM observation ORDER BY id DESC LIMIT 1), 0)",
        ran_ms, error);
}

#include "live/journal/migration.h"

#include "base/text.h"

#include <event2/http.h>
#include <stdlib.h>

/* ---- Format 1. These statements never change. ---- */

static const char state_tables[] =
    "CREATE TABLE record("
    " id INTEGER PRIMARY KEY, wall_ms INTEGER NOT NULL, boot_ms INTEGER NOT NULL,"
    " grp TEXT NOT NULL, seq INTEGER NOT NULL, kind TEXT NOT NULL, epoch INTEGER NOT NULL,"
    " move_id INTEGER, move_kind TEXT, node TEXT, step INTEGER, attempt INTEGER, name TEXT,"
    " from_ TEXT, to_ TEXT, row INTEGER, outcome TEXT, text TEXT, value1 INTEGER, value2 INTEGER,"
    " UNIQUE(grp, seq));"
    "CREATE INDEX record_kind ON record(grp, kind, seq);"
    "CREATE INDEX record_move ON record(grp, kind, move_id);"
    "CREATE TABLE start_record(grp TEXT PRIMARY KEY, text TEXT NOT NULL);";

/* A journal has this table only if a controller of version 3.0 or later has seen a service. */
static const char span_table[] =
    "CREATE TABLE IF NOT EXISTS span(grp TEXT NOT NULL, began_ms INTEGER NOT NULL,"
    " ended_ms INTEGER NOT NULL, noticed_ms INTEGER NOT NULL, state INTEGER NOT NULL,"
    " text TEXT, nodes TEXT, UNIQUE(grp, began_ms));";

/* The column boot_ms holds batond's total run time, not the uptime. */
static const char probe_table[] =
    "CREATE TABLE observation("
    " id INTEGER PRIMARY KEY, wall_ms INTEGER NOT NULL, boot_ms INTEGER NOT NULL,"
    " grp TEXT NOT NULL, node TEXT, name TEXT NOT NULL, outcome TEXT NOT NULL,"
    " latency_us INTEGER NOT NULL, text TEXT);"
    "CREATE INDEX observation_time ON observation(wall_ms);"
    "CREATE INDEX observation_bucket ON observation(" STORE_BUCKET("grp") ", wall_ms);";

/* ---- From format 1 to format 2 ---- */

/* A step is SQL or a function. No group is protected while the steps run, so they leave the table
 * observation alone, which has millions of rows. */
static const struct step {
    const char *sql;
    enum baton_err (*run)(struct store *store, struct baton_error *error);
} steps[] = {
    {.sql = span_table},
    /* The peers of version 2.0 tested their journal with a note that readers had to hide. It takes
     * the name of another note that is hidden and has no effect. */
    {.sql = "UPDATE record SET name = 'start-record' WHERE kind = 'note' AND name = 'prepare'"},
    /* An outage that no span has measured, stored with its last record. */
    {.sql = "CREATE TABLE outage_estimate(record_id INTEGER PRIMARY KEY,"
            " began_ms INTEGER NOT NULL, ended_ms INTEGER NOT NULL)"},
    {.sql = "CREATE INDEX record_time ON record(wall_ms)"},
    /* See replay_index.h. A span is written late, and may belong before a place. */
    {.sql = "CREATE TABLE replay_start(grp TEXT, newest_ms INTEGER, seq INTEGER, span_ms INTEGER,"
            " incidents INTEGER, owner TEXT, oldest_ms INTEGER,"
            " PRIMARY KEY(grp, newest_ms, seq, span_ms)) WITHOUT ROWID;"
            "CREATE TRIGGER late_span AFTER INSERT ON span BEGIN DELETE FROM replay_start"
            " WHERE grp = NEW.grp AND newest_ms >= min(NEW.began_ms, NEW.noticed_ms); END"},
    /* See seal.h. */
    {.sql = "CREATE TABLE seal(slot INTEGER NOT NULL, ctime_ns INTEGER NOT NULL,"
            " restored_id INTEGER NOT NULL); INSERT INTO seal VALUES(-1, 0, 0)"},
    /* This step reads format 2, so it is the last. */
    {.run = migration_estimate_outages},
};

/* Runs the steps within the open transaction, unless `err` is an error, and ends it. */
static enum baton_err commit_steps(
    struct store *store, enum baton_err err, const char *what, struct baton_error *error)
{
    char commit[128];

    for (size_t i = 0; i < sizeof steps / sizeof steps[0] && err == BATON_OK; i++) {
        err = steps[i].sql != NULL ? store_exec(store, steps[i].sql, what, error)
                                   : steps[i].run(store, error);
    }
    sqlite3_snprintf(
        sizeof commit, commit, "PRAGMA application_id = %d; PRAGMA user_version = %d; COMMIT",
        STORE_APPLICATION, STORE_VERSION);
    if (err == BATON_OK) {
        err = store_exec(store, commit, what, error);
    }
    if (!sqlite3_get_autocommit(store->db)) {
        sqlite3_exec(store->db, "ROLLBACK", NULL, NULL, NULL);
    }
    return err;
}

enum baton_err migration_create(struct store *store, struct baton_error *error)
{
    char *sql = text_format_alloc("BEGIN; %s %s", state_tables, probe_table);
    enum baton_err err = store_exec(store, sql, "create the database", error);

    free(sql);
    return commit_steps(store, err, "create the database", error);
}

enum baton_err migration_run(struct store *store, struct baton_error *error)
{
    enum baton_err err =
        store_exec(store, "PRAGMA synchronous = FULL; BEGIN IMMEDIATE", MIGRATION_ACTION, error);

    return commit_steps(store, err, MIGRATION_ACTION, error);
}

/* ---- A copy, for those who only read ---- */

/* Attaches the file as the schema "stored", and begins the transaction that reads it. */
static enum baton_err attach_file(struct store *store, struct baton_error *error)
{
    char *path = evhttp_encode_uri(store->file);
    char *sql = sqlite3_mprintf("ATTACH 'file:%q?mode=ro' AS stored; BEGIN", path);
    enum baton_err err = store_exec(store, sql, "read", error);
    int64_t version = 0;

    sqlite3_free(sql);
    free(path);
    if (err == BATON_OK) {
        err = store_query_integer(store, "PRAGMA stored.user_version", &version, error);
    }
    if (err == BATON_OK && version != MIGRATION_FROM) {
        return baton_fail(
            error, BATON_IO, "journal %s: batond has just migrated it; try again", store->file);
    }
    return err;
}

enum baton_err migration_copy(struct store *store, struct baton_error *error)
{
    char *sql = text_format_alloc(
        "%s %s INSERT INTO main.record SELECT * FROM stored.record;"
        "INSERT INTO main.start_record SELECT * FROM stored.start_record",
        state_tables, span_table);
    enum baton_err err = attach_file(store, error);

    if (err == BATON_OK) {
        err = store_exec(store, sql, "read", error);
    }
    free(sql);
    if (err == BATON_OK &&
        sqlite3_table_column_metadata(
            store->db, "stored", "span", NULL, NULL, NULL, NULL, NULL, NULL) == SQLITE_OK) {
        err = store_exec(store, "INSERT INTO main.span SELECT * FROM stored.span", "read", error);
    }
    return commit_steps(store, err, "read", error);
}

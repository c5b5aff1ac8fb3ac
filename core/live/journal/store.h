/* One SQLite connection to the journal, and its operations. All calls are synchronous, and only one
 * thread at a time may use a store. Error messages name the file and the fix. */
#pragma once

#include "base/error.h"
#include "engine/group/group.h"
#include "live/journal/journal.h"
#include "system/owner.h"

#include <jansson.h>
#include <sqlite3.h>
#include <stdint.h>

#define STORE_VERSION     2          /* the format; see migration.h */
#define STORE_APPLICATION 0x4241544e /* "BATN": application ID that marks a journal */

/* SQL expression that hashes a group name to one of 32 buckets, to index probe results. An index on
 * group, node and probe would write one or two disk pages per result. */
#define STORE_BUCKET(name)                                                                         \
    "(unicode(" name ") + 3 * unicode(substr(" name ", -1)) + 7 * unicode(substr(" name            \
    ", -2))) % 32"

/* A record of a group's history as a database row, with names instead of indexes. Empty strings and
 * NULL are stored as SQL NULL. */
struct store_record {
    int64_t id; /* row id; records and probe results share one counter */
    int64_t wall_ms, boot_ms;
    int64_t seq, epoch, move_id;            /* move_id is 0 if the record belongs to no move */
    const char *kind, *move_kind, *outcome; /* static strings; NULL: none */
    int step, attempt;                      /* step of a move, and its attempt number; -1: none */
    int row; /* row number in the state transition or decision table; 0: none */
    char group[GROUP_NAME_MAX], node[GROUP_NAME_MAX];
    char from[GROUP_NAME_MAX], to[GROUP_NAME_MAX];
    char name[GROUP_NAME_MAX], text[GROUP_TEXT_MAX];
    int64_t value[2];   /* two numbers whose meaning depends on `kind`; -1: none */
    char *start_record; /* commands that started the resources; NULL: unchanged */
    bool removes_group;
};

struct store_observation {
    int64_t id;
    int64_t wall_ms, latency_us;
    int64_t ran_ms;      /* batond's total run time since the journal was created */
    const char *outcome; /* outcome of the probe as text; not to be freed */
    char group[GROUP_NAME_MAX], node[GROUP_NAME_MAX], probe[GROUP_NAME_MAX];
    char detail[GROUP_TEXT_MAX / 2];
};

struct store {
    sqlite3 *db;
    char *file;
    sqlite3_stmt *insert_record, *same_record, *insert_observation;
    struct owner_saved owner; /* user ID to switch back to on close */
    bool has_reserve;         /* the file that reserves disk space exists */
};

/* Opens the database, creating it if it is missing, and migrating it if it has format 1. A file
 * that has an unknown format, is damaged or is not a journal is refused and left unchanged. */
enum baton_err store_open(const char *file, struct store **out, struct baton_error *error);

/* Opens the database read-only; the daemon may be running. A file of format 1 is read as if it
 * had been migrated. */
enum baton_err store_open_read_only(
    const char *file, struct store **out, struct baton_error *error);
void store_close(struct store *store);

/* Writes one committed state of the journal `file` to the empty file `copy`, in the same format.
 * The daemon may be running, and is not delayed. */
enum baton_err store_save_copy(const char *file, const char *copy, struct baton_error *error);

/* Recreates the database with all its content if the file or its -wal was deleted or replaced since
 * it was opened. A replacing file is kept as FILE.found-TIME. */
enum baton_err store_restore(struct store *store, bool *restored, struct baton_error *error);

/* Copies as much of the WAL as possible into the database file, without waiting, so that the file
 * is complete even without its -wal. */
void store_checkpoint(struct store *store);

/* Writes records atomically; they are on disk on return. An identical existing record is not an
 * error, so a caller may retry a write whose result is unknown. */
enum baton_err store_write_records(
    struct store *store, const struct store_record *record, int count, struct baton_error *error);

/* Writes probe results atomically. They reach the disk with the next record, or slightly later. */
enum baton_err store_write_probes(
    struct store *store, const struct store_observation *observation, int count,
    struct baton_error *error);

/* Writes spans atomically. They reach the disk as probe results do. */
enum baton_err store_write_spans(
    struct store *store, const struct span *span, int count, struct baton_error *error);

/* Frees a part of the disk space that is reserved for records. Returns false if none is left. */
bool store_release_space(struct store *store);

/* Deletes at most `max` probe results, oldest first, whose `ran_ms` is less than `before_ms`. */
enum baton_err store_prune_probes(
    struct store *store, int64_t before_ms, int max, int *removed, struct baton_error *error);

/* Gets batond's total run time as saved with the newest probe result, or 0 if there is none. */
enum baton_err store_read_run_time(struct store *store, int64_t *ran_ms, struct baton_error *error);

/* Gets the highest row id in the journal, or 0 if the journal is empty. */
enum baton_err store_read_last_id(struct store *store, int64_t *id, struct baton_error *error);

/* Synchronous implementations of journal_load_state and journal_query_history. */
enum baton_err store_load_state(
    struct store *store, const struct site *site, struct group_memory *memory,
    struct baton_error *error);
enum baton_err store_query_history(
    struct store *store, const struct journal_query *query, json_t **rows,
    struct baton_error *error);

/* Inserts a row of the kind STORE_OUTAGE for each outage that the query selects, by its time, and
 * keeps the `limit` newest rows. Those rows have no id. */
#define STORE_OUTAGE "outage"
enum baton_err store_add_outages(
    struct store *store, const struct journal_query *query, int limit, json_t *rows,
    struct baton_error *error);

/* The part of store_query_history that answers a query for incidents. */
enum baton_err store_query_incidents(
    struct store *store, const struct journal_query *query, json_t **answer,
    struct baton_error *error);

/* Returns the text in a column of the current row; "" for NULL. */
const char *store_get_text(sqlite3_stmt *stmt, int column);

/* Returns true if the history query includes probe results. */
bool store_query_has_probes(const struct journal_query *query);

/* Registers the SQL function found(FIELD, …), which searches fields for `needle`, ignoring case. */
enum baton_err store_register_search(
    struct store *store, const char *needle, struct baton_error *error);

/* Sets `error` from SQLite's last error. `what` is the failed action, such as "write" or "read". */
enum baton_err store_report_error(
    const struct store *store, const char *what, struct baton_error *error);

/* Sets `error` to report a damaged journal file, with advice on recovery. */
enum baton_err store_report_damage(const char *file, const char *why, struct baton_error *error);

/* Executes SQL that returns no rows. `what` names the action in the error message. */
enum baton_err store_exec(
    struct store *store, const char *sql, const char *what, struct baton_error *error);

/* Gets the first column of the one row that the SQL returns. */
enum baton_err store_query_integer(
    struct store *store, const char *sql, int64_t *value, struct baton_error *error);

/* Prepares the INSERT and lookup statements that are cached until store_close. */
enum baton_err store_prepare_writes(struct store *store, struct baton_error *error);

/* Prepares an SQL statement, which the caller must finalise. */
enum baton_err store_prepare(
    struct store *store, const char *sql, sqlite3_stmt **out, struct baton_error *error);

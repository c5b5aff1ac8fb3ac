/* The store: one SQLite connection and what it can be asked. No thread, no queue, no
 * loop: journal.c gives it to one thread at a time.
 *
 * Errors name the file and say what to do.
 */
#ifndef BATON_LIVE_JOURNAL_STORE_H
#define BATON_LIVE_JOURNAL_STORE_H

#include "base/error.h"
#include "engine/group/group.h"
#include "live/journal/journal.h"
#include "system/owner.h"

#include <jansson.h>
#include <sqlite3.h>
#include <stdint.h>

#define STORE_VERSION     3          /* of the schema; any other is refused */
#define STORE_APPLICATION 0x4241544e /* "BATN": this is a journal, no other database */

/* SQL: which of 32 shelves a group's observations are on, a number of its name. An index by group,
 * node and probe would write a page or two of the disk for each observation. */
#define STORE_SHELF(name)                                                                          \
    "(unicode(" name ") + 3 * unicode(substr(" name ", -1)) + 7 * unicode(substr(" name            \
    ", -2))) % 32"

/* A record with names instead of numbers. An empty string and a NULL are kept as NULL. */
struct store_record {
    int64_t id; /* one sequence for records and observations */
    int64_t wall_ms, boot_ms;
    int64_t seq, epoch, plan;               /* plan 0: none */
    const char *kind, *move_kind, *outcome; /* static strings; NULL: none */
    int step, attempt;                      /* -1: none */
    int row;                                /* 0: none */
    char group[GROUP_NAME_MAX], node[GROUP_NAME_MAX];
    char from[GROUP_NAME_MAX], to[GROUP_NAME_MAX];
    char name[GROUP_NAME_MAX], text[GROUP_TEXT_MAX];
    int64_t value[2];   /* -1: none */
    char *start_record; /* NULL, or what replaces the group's start record */
};

struct store_observation {
    int64_t id;
    int64_t wall_ms, latency_us;
    int64_t ran_ms;      /* how long batond had run since the journal was made */
    const char *outcome; /* static */
    char group[GROUP_NAME_MAX], node[GROUP_NAME_MAX], probe[GROUP_NAME_MAX];
    char detail[GROUP_TEXT_MAX / 2];
};

struct store {
    sqlite3 *db;
    char *file;
    sqlite3_stmt *insert_record, *same_record, *insert_observation;
    struct owner_saved owner; /* see store_open_read */
    bool has_reserve;         /* see store_keep_reserve */
};

/* Open the database, make it where it isn't there. What has another version, is damaged or no
 * journal at all is refused and left as it is. */
enum baton_err store_open(const char *file, struct store **out, struct baton_error *error);

/* Open for reading only, beside a running daemon. */
enum baton_err store_open_read(const char *file, struct store **out, struct baton_error *error);
void store_close(struct store *store);

/* Was the file or its -wal deleted, or another put there, since it was opened? Then everything goes
 * into a new one, and what was found there is kept beside it as FILE.found-TIME. */
enum baton_err store_restore(struct store *store, bool *restored, struct baton_error *error);

/* Bring what is in the -wal into the file itself, which is whole then also without it. What can't
 * be brought stays where it is. */
void store_settle(struct store *store);

/* Keep room on the disk for records. False: there is none. */
bool store_keep_reserve(struct store *store);
/* Let it go, as the disk is full. False: there was none. */
bool store_use_reserve(struct store *store);

/* Write all or none, on disk when it returns. A record that is there already, word for
 * word, is fine: so a caller that doesn't know may write again. */
enum baton_err store_write_records(
    struct store *store, const struct store_record *record, int count, struct baton_error *error);

/* Write all or none; on disk with the next record, or a little later. */
enum baton_err store_write_observations(
    struct store *store, const struct store_observation *observation, int count,
    struct baton_error *error);

/* Remove at most `max` observations, the oldest first, whose `ran_ms` is less than `before_ms`. */
enum baton_err store_prune(
    struct store *store, int64_t before_ms, int max, int *removed, struct baton_error *error);

/* `ran_ms` of the newest observation, 0 where there is none. */
enum baton_err store_last_ran(struct store *store, int64_t *ran_ms, struct baton_error *error);

/* The highest id in use, 0 where nothing is there. */
enum baton_err store_last_id(struct store *store, int64_t *id, struct baton_error *error);

/* See journal_recall and journal_history. */
enum baton_err store_recall(
    struct store *store, const struct site *site, struct group_memory *memory,
    struct baton_error *error);
enum baton_err store_history(
    struct store *store, const struct journal_query *query, json_t **rows,
    struct baton_error *error);

/* Does the query want observations, too? */
bool store_observes(const struct journal_query *query);

/* From now on SQL has found(FIELD, …): are `words` in one of the fields, in any case? */
enum baton_err store_search(struct store *store, const char *words, struct baton_error *error);

/* The words for what SQLite answered. `what` is what was tried ("write", "read"). */
enum baton_err store_fail(const struct store *store, const char *what, struct baton_error *error);

/* The same for a file whose content makes no sense: what to do before it is given up. */
enum baton_err store_damaged(const char *file, const char *why, struct baton_error *error);

/* Statements without rows; `what` as in store_fail. */
enum baton_err store_run(
    struct store *store, const char *sql, const char *what, struct baton_error *error);

/* The statements that stay with the store. */
enum baton_err store_prepare_writes(struct store *store, struct baton_error *error);

/* A statement of one use. */
enum baton_err store_prepare(
    struct store *store, const char *sql, sqlite3_stmt **out, struct baton_error *error);

#endif

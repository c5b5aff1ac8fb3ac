/* The journal: what happened, durable, in SQLite (WAL, synchronous FULL).
 *
 * One worker thread owns the database, so that no fsync ever blocks the loop. Jobs are
 * done in the order they were given. Records of moves are one transaction each job and
 * acknowledged when they are on disk; observations are batched (each 10 s, a second after a
 * record, or 512) and not acknowledged. Records survive kill -9 at any instant.
 *
 * The state directory is locked (flock) for the life of the journal: a second controller
 * on it is refused. A journal of another schema version is refused, never altered. One that is
 * deleted or replaced while it is open is made anew, with everything that was in it, before
 * anything else is written.
 */
#ifndef BATON_LIVE_JOURNAL_JOURNAL_H
#define BATON_LIVE_JOURNAL_JOURNAL_H

#include "base/error.h"
#include "engine/group/group.h"

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define JOURNAL_FILE    "journal.db" /* in the state directory */
#define JOURNAL_READ_MS 5000         /* no answer takes longer */

struct journal;
struct event_base;

struct journal_setup {
    const char *directory;   /* of the state; made with mode 0700 if it isn't there */
    struct event_base *base; /* completions are called on this loop */
    int64_t keep_ms;         /* observations go when batond has run so long after them */
};

typedef void journal_done_fn(void *arg, int64_t seq, const struct baton_error *failed);
/* `rows` is a JSON array, owned by the callee; NULL with `failed` on error. */
typedef void journal_rows_fn(void *arg, json_t *rows, const struct baton_error *failed);

enum baton_err journal_open(
    const struct journal_setup *setup, struct journal **out, struct baton_error *error);

/* Finishes what was given, then closes. Completions of this time are still called, on the
 * calling thread: close it before what their `arg` points to is freed. NULL is fine. */
void journal_close(struct journal *journal);

/* What it remembers of a group. Blocks; for the start only. Nodes that the journal names
 * and the configuration no longer has: the owner becomes GROUP_NOBODY with an error
 * BATON_INVALID that says so (the caller decides). */
enum baton_err journal_recall(
    struct journal *journal, const struct site *site, struct group_memory *memory,
    struct baton_error *error);

/* Reads beside a running daemon. `*text` is set as by memory_set_text, if the group has one. */
enum baton_err journal_read_start_record(
    const char *file, const char *group, char **text, struct baton_error *error);

/* Write records durably, all or none; `group` gives the names of nodes and steps.
 * `boot_ms` and `wall_ms` are the clocks now. Everything is copied. Completions come in the
 * order of the calls, from the loop. Records that failed may be given again, also where some
 * are there. */
void journal_record(
    struct journal *journal, const char *name, const struct group *group,
    const struct group_record *records, int count, int64_t boot_ms, int64_t wall_ms,
    journal_done_fn *done, void *arg);

/* Writes that failed since it was opened, of records and of observations. */
int64_t journal_errors(const struct journal *journal);

/* What a person must know and no completion says: observations can't be written (each 10 minutes),
 * or the file had to be made anew. Once; false: nothing. */
bool journal_news(struct journal *journal, char *text, size_t size);

void journal_observe(
    struct journal *journal, const char *group, const char *node, const char *probe,
    enum group_outcome outcome, int64_t latency_us, const char *detail, int64_t boot_ms,
    int64_t wall_ms);

/* Rows of the history, oldest first, at most `limit` newest ones. With `observations` they are
 * merged in. What is NULL here asks for nothing. Each row: {"id","time" (RFC 3339, UTC),"wall_ms",
 * "group","kind","epoch","plan","plan_kind","node","step","attempt","name","from","to",
 * "row","outcome","text"}; keys that mean nothing for a kind are left out. */
struct journal_query {
    const char *group;
    const char *node;   /* what has to do with it: also moves from and to it */
    const char *kind;   /* of rows ("grant"), of their plans ("failover") or "observation", with
                         * commas between; BATON_INVALID names all that there are */
    const char *probe;  /* what it observed, and nothing else */
    const char *search; /* as it stands, in any case: in text, name, node, kind, outcome … */
    int64_t since_ms, until_ms; /* wall; 0: no bound */
    int64_t after_id;           /* 0: from the start */
    int limit;                  /* 0: 1000 */
    bool observations;
};
/* It is read beside the worker, so nothing that is recorded waits for it. BATON_TIMEOUT where a
 * search has gone through too much by JOURNAL_READ_MS. */
void journal_history(
    struct journal *journal, const struct journal_query *query, journal_rows_fn *done, void *arg);

/* The same from a file, read-only, without a daemon; blocks. NULL with an error. */
json_t *journal_read(
    const char *file, const struct journal_query *query, struct baton_error *error);

/* The kinds of rows that a query may name, from 0 on; NULL after the last. */
const char *journal_kind(int i);

/* When the last planned move of a group (a failback, or a move by an operator) ended well, as the
 * file says; 0: never. Read-only, one row by an index, without a daemon; blocks. */
enum baton_err journal_last_drill(
    const char *file, const char *group, int64_t *wall_ms, struct baton_error *error);

#endif

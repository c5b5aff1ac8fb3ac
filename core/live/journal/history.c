/* Rows of the history as JSON. */
#include "base/date.h"
#include "base/text_json.h"
#include "live/journal/store.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#define ROWS_DEFAULT 1000
#define ROWS_MAX     100000
#define OBSERVATION  "observation"

/* The columns of both tables, in the order of the keys. */
#define RECORD_COLUMNS                                                                             \
    "id, wall_ms, grp, kind, epoch, plan, plan_kind, node, step, attempt, name, from_, to_, row,"  \
    " outcome, NULL AS latency_us, text"
#define OBSERVATION_COLUMNS                                                                        \
    "id, wall_ms, grp, '" OBSERVATION "' AS kind, NULL, NULL, NULL, node, NULL, NULL, name, NULL," \
    " NULL, NULL, outcome, latency_us, text"

/* Which records a node has to do with: also those of moves from and to it. */
#define OF_NODE  "(node = ?6 OR (kind = 'plan-begin' AND (from_ = ?6 OR to_ = ?6)))"
#define OF_KINDS "(instr(?8, ',' || kind || ',') OR instr(?8, ',' || plan_kind || ','))"
/* What the engine records only for itself. It is shown if its kind is asked for by name. */
#define NOT_INTERNAL "kind != 'belief'"
#define NOT_INTERNAL_NOTE                                                                          \
    "(kind != 'note' OR name IS NULL OR name NOT IN ('start-record', 'told', 'prepare'))"
#define FOUND       "found(text, name, node, kind, plan_kind, from_, to_, outcome)"
#define SELECT_SIZE 2048

static const char *const keys[] = {"id",        "wall_ms", "group",   "kind",       "epoch", "plan",
                                   "plan_kind", "node",    "step",    "attempt",    "name",  "from",
                                   "to",        "row",     "outcome", "latency_us", "text"};
#define KEYS ((int)(sizeof keys / sizeof keys[0]))

static json_t *value_of(sqlite3_stmt *stmt, int column)
{
    if (sqlite3_column_type(stmt, column) == SQLITE_INTEGER) {
        return json_integer(sqlite3_column_int64(stmt, column));
    }
    return text_json((const char *)sqlite3_column_text(stmt, column));
}

static json_t *row_of(sqlite3_stmt *stmt)
{
    char time[DATE_SIZE];
    json_t *row = json_object();
    int i;

    for (i = 0; i < KEYS; i++) {
        if (sqlite3_column_type(stmt, i) != SQLITE_NULL) {
            json_object_set_new(row, keys[i], value_of(stmt, i));
        }
        if (i == 0) {
            json_object_set_new(
                row, "time", json_string(date_text(sqlite3_column_int64(stmt, 1), true, time)));
        }
    }
    return row;
}

static enum baton_err collect(
    struct store *store, sqlite3_stmt *stmt, json_t **out, struct baton_error *error)
{
    json_t *rows = json_array();
    int rc;

    while ((rc = sqlite3_step(stmt)) == SQLITE_ROW) {
        json_array_append_new(rows, row_of(stmt));
    }
    if (rc != SQLITE_DONE) {
        json_decref(rows);
        return store_fail(store, "read", error);
    }
    *out = rows;
    return BATON_OK;
}

/* ---- Choosing ---- */

static void history_add(char *sql, const char *words)
{
    size_t used = strlen(sql);

    assert(used + strlen(words) < SELECT_SIZE);
    memcpy(sql + used, words, strlen(words) + 1);
}

static void add_if(char *sql, bool given, const char *condition)
{
    if (given) {
        history_add(sql, " AND ");
        history_add(sql, condition);
    }
}

/* Only what is asked for is a condition, so that an index can serve it. */
static void add_records(char *sql, const struct journal_query *query)
{
    history_add(sql, "SELECT * FROM (SELECT " RECORD_COLUMNS " FROM record WHERE id > ?4");
    add_if(sql, query->group != NULL, "grp = ?1");
    add_if(sql, query->since_ms > 0, "wall_ms >= ?2");
    add_if(sql, query->until_ms > 0, "wall_ms <= ?3");
    add_if(sql, query->node != NULL, OF_NODE);
    add_if(sql, true, query->kind != NULL ? OF_KINDS : NOT_INTERNAL);
    add_if(sql, true, NOT_INTERNAL_NOTE);
    add_if(sql, query->search != NULL, FOUND);
    history_add(sql, " ORDER BY id DESC LIMIT ?5)");
}

/* There may be millions, so they are read backwards along an index until there are enough; but what
 * follows an id is little, and found by that. */
static void add_observations(char *sql, const struct journal_query *query)
{
    bool by_time = query->since_ms > 0 || query->until_ms > 0 || query->probe != NULL ||
                   (query->group != NULL && query->after_id == 0);

    history_add(sql, "SELECT * FROM (SELECT " OBSERVATION_COLUMNS " FROM observation WHERE ");
    history_add(sql, by_time ? "+id > ?4" : "id > ?4");
    /* "+": else SQLite puts ?1 in the place of each grp, and sees no index */
    add_if(sql, query->group != NULL, "+grp = ?1");
    add_if(sql, query->group != NULL && by_time, STORE_SHELF("grp") " = " STORE_SHELF("?1"));
    add_if(sql, query->since_ms > 0, "wall_ms >= ?2");
    add_if(sql, query->until_ms > 0, "wall_ms <= ?3");
    add_if(sql, query->node != NULL, "node = ?6");
    add_if(sql, query->probe != NULL, "name = ?7");
    add_if(sql, query->search != NULL, "found(text, name, node, outcome)");
    history_add(
        sql, by_time ? " ORDER BY wall_ms DESC, id DESC LIMIT ?5)" : " ORDER BY id DESC LIMIT ?5)");
}

static void compose(char *sql, const struct journal_query *query, bool observations)
{
    sql[0] = '\0';
    history_add(sql, "SELECT * FROM (");
    if (query->probe == NULL) {
        add_records(sql, query);
    }
    if (observations) {
        history_add(sql, query->probe == NULL ? " UNION ALL " : "");
        add_observations(sql, query);
    }
    history_add(sql, " ORDER BY id DESC LIMIT ?5) ORDER BY id");
}

/* Of records, of plans, and one more. */
const char *journal_kind(int i)
{
    if (i <= GROUP_REC_DRILL) {
        return group_record_name((enum group_record_kind)i);
    }
    i -= GROUP_REC_DRILL; /* no plan has the kind 0 */
    if (i <= GROUP_MOVE_START) {
        return group_move_name((enum group_move_kind)i);
    }
    return i == GROUP_MOVE_START + 1 ? OBSERVATION : NULL;
}

static enum baton_err no_kind(const char *word, size_t len, struct baton_error *error)
{
    char known[512] = "";

    for (int i = 0; journal_kind(i) != NULL; i++) {
        names_append(known, sizeof known, journal_kind(i));
    }
    return baton_fail(
        error, BATON_INVALID, "the history has no kind \"%.*s\"; there is: %s",
        len < 64 ? (int)len : 64, word, known);
}

/* `list` gets the kinds with a comma before and behind each. */
static enum baton_err read_kinds(
    const char *kinds, char *list, size_t size, struct baton_error *error)
{
    const char *word;
    size_t len;
    int i;

    for (word = kinds; word != NULL; word = word[len] == ',' ? word + len + 1 : NULL) {
        len = strcspn(word, ",");
        for (i = 0; journal_kind(i) != NULL; i++) {
            if (strlen(journal_kind(i)) == len && strncmp(word, journal_kind(i), len) == 0) {
                break;
            }
        }
        if (journal_kind(i) == NULL) {
            return no_kind(word, len, error);
        }
    }
    if ((size_t)snprintf(list, size, ",%s,", kinds) >= size) {
        return baton_fail(error, BATON_INVALID, "too many kinds: name each once");
    }
    return BATON_OK;
}

bool store_observes(const struct journal_query *query)
{
    return query->observations || query->probe != NULL ||
           (query->kind != NULL && strstr(query->kind, OBSERVATION) != NULL);
}

static void bind_text(sqlite3_stmt *stmt, int at, const char *text)
{
    if (text != NULL) {
        sqlite3_bind_text(stmt, at, text, -1, SQLITE_STATIC);
    }
}

enum baton_err store_history(
    struct store *store, const struct journal_query *query, json_t **rows,
    struct baton_error *error)
{
    int limit = query->limit > 0 ? query->limit : ROWS_DEFAULT;
    bool observations = store_observes(query);
    char sql[SELECT_SIZE], kinds[256] = "";
    sqlite3_stmt *stmt = NULL;
    enum baton_err err = BATON_OK;

    if (query->kind != NULL) {
        err = read_kinds(query->kind, kinds, sizeof kinds, error);
    }
    if (err == BATON_OK && query->search != NULL) {
        err = store_search(store, query->search, error);
    }
    if (err == BATON_OK) {
        compose(sql, query, observations);
        err = store_prepare(store, sql, &stmt, error);
    }
    if (err == BATON_OK) { /* a condition that isn't there has no parameter */
        bind_text(stmt, 1, query->group);
        sqlite3_bind_int64(stmt, 2, query->since_ms);
        sqlite3_bind_int64(stmt, 3, query->until_ms);
        sqlite3_bind_int64(stmt, 4, query->after_id);
        sqlite3_bind_int(stmt, 5, limit < ROWS_MAX ? limit : ROWS_MAX);
        bind_text(stmt, 6, query->node);
        bind_text(stmt, 7, query->probe);
        bind_text(stmt, 8, kinds);
        err = collect(store, stmt, rows, error);
    }
    sqlite3_finalize(stmt);
    return err;
}

json_t *journal_read(const char *file, const struct journal_query *query, struct baton_error *error)
{
    struct store *store = NULL;
    json_t *rows = NULL;

    if (store_open_read(file, &store, error) == BATON_OK) {
        store_history(store, query, &rows, error);
    }
    store_close(store);
    return rows;
}

enum baton_err journal_last_drill(
    const char *file, const char *group, int64_t *wall_ms, struct baton_error *error)
{
    static const char sql[] =
        "SELECT wall_ms FROM record WHERE grp = ?1 AND kind = 'plan-end'"
        " AND plan_kind IN ('failback', 'move') AND outcome = 'ok' ORDER BY seq DESC LIMIT 1";
    struct store *store = NULL;
    sqlite3_stmt *stmt = NULL;
    enum baton_err err = store_open_read(file, &store, error);
    int rc;

    *wall_ms = 0;
    if (err == BATON_OK) {
        err = store_prepare(store, sql, &stmt, error);
    }
    if (err == BATON_OK) {
        sqlite3_bind_text(stmt, 1, group, -1, SQLITE_STATIC);
        rc = sqlite3_step(stmt);
        if (rc == SQLITE_ROW) {
            *wall_ms = sqlite3_column_int64(stmt, 0);
        } else if (rc != SQLITE_DONE) {
            err = store_fail(store, "read", error);
        }
    }
    sqlite3_finalize(stmt);
    store_close(store);
    return err;
}

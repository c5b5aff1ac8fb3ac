/* Queries the journal's history, and returns the rows as JSON. */
#include "base/date.h"
#include "base/text_json.h"
#include "live/journal/store.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#define ROWS_DEFAULT 1000
#define ROWS_MAX     100000
#define OBSERVATION  "observation"

/* Columns selected from the event and probe result tables, in the order of `keys`. */
#define RECORD_COLUMNS                                                                             \
    "id, wall_ms, grp, kind, epoch, move_id, move_kind, node, step, attempt, name, from_, to_, "   \
    "row,"                                                                                         \
    " outcome, NULL AS latency_us, text"
#define OBSERVATION_COLUMNS                                                                        \
    "id, wall_ms, grp, '" OBSERVATION "' AS kind, NULL, NULL, NULL, node, NULL, NULL, name, NULL," \
    " NULL, NULL, outcome, latency_us, text"

/* SQL condition for the ids of a period. The unary "+" makes SQLite use the index of the times. */
#define OF_PERIOD "FROM record WHERE wall_ms BETWEEN ?2 AND ?3"
#define IN_PERIOD "id BETWEEN (SELECT min(+id) " OF_PERIOD ") AND (SELECT max(+id) " OF_PERIOD ")"
/* SQL condition for the records of a node, including moves from and to the node. */
#define OF_NODE  "(node = ?6 OR (kind = 'move-begin' AND (from_ = ?6 OR to_ = ?6)))"
#define OF_KINDS "(instr(?8, ',' || kind || ',') OR instr(?8, ',' || move_kind || ','))"
/* SQL conditions that hide internal records. Records of kind "belief" (whether a node may be
 * running the service) are shown only if the query names that kind. */
#define NOT_INTERNAL "kind != 'belief'"
#define NOT_INTERNAL_NOTE                                                                          \
    "(kind != 'note' OR name IS NULL OR name NOT IN ('start-record', 'token-stored',"              \
    " 'try-restart', 'try-move', 'tries-end', 'work', 'work-end'))"
#define FOUND       "found(text, name, node, kind, move_kind, from_, to_, outcome)"
#define SELECT_SIZE 2048

static const char *const keys[] = {
    "id",      "wall_ms", "group", "kind", "epoch", "move_id", "move_kind",  "node", "step",
    "attempt", "name",    "from",  "to",   "row",   "outcome", "latency_us", "text"};
#define KEYS ((int)(sizeof keys / sizeof keys[0]))

static json_t *column_to_json(sqlite3_stmt *stmt, int column)
{
    if (sqlite3_column_type(stmt, column) == SQLITE_INTEGER) {
        return json_integer(sqlite3_column_int64(stmt, column));
    }
    return text_to_json((const char *)sqlite3_column_text(stmt, column));
}

static json_t *row_to_json(sqlite3_stmt *stmt)
{
    char time[DATE_SIZE];
    json_t *row = json_object();

    for (int i = 0; i < KEYS; i++) {
        if (sqlite3_column_type(stmt, i) != SQLITE_NULL) {
            json_object_set_new(row, keys[i], column_to_json(stmt, i));
        }
        if (i == 0) {
            json_object_set_new(
                row, "time", json_string(date_format(sqlite3_column_int64(stmt, 1), true, time)));
        }
    }
    return row;
}

static enum baton_err fetch_rows(
    struct store *store, sqlite3_stmt *stmt, json_t **out, struct baton_error *error)
{
    json_t *rows = json_array();
    int rc;

    while ((rc = sqlite3_step(stmt)) == SQLITE_ROW) {
        json_array_append_new(rows, row_to_json(stmt));
    }
    if (rc != SQLITE_DONE) {
        json_decref(rows);
        return store_report_error(store, "read", error);
    }
    *out = rows;
    return BATON_OK;
}

/* ---- Building the SQL query ---- */

static void append_sql(char *sql, const char *fragment)
{
    size_t used = strlen(sql);

    assert(used + strlen(fragment) < SELECT_SIZE);
    memcpy(sql + used, fragment, strlen(fragment) + 1);
}

static void append_condition(char *sql, bool given, const char *condition)
{
    if (given) {
        append_sql(sql, " AND ");
        append_sql(sql, condition);
    }
}

/* Appends the SELECT for records. Unused filters are omitted, so that SQLite can use an index. */
static void select_records(char *sql, const struct journal_query *query)
{
    bool by_time = query->since_ms > 0 && query->after_id == 0;

    append_sql(sql, "SELECT * FROM (SELECT " RECORD_COLUMNS " FROM record WHERE ");
    append_sql(sql, by_time ? IN_PERIOD : "id > ?4");
    append_condition(sql, query->group != NULL, by_time ? "+grp = ?1" : "grp = ?1");
    append_condition(sql, query->since_ms > 0, "+wall_ms >= ?2");
    append_condition(sql, query->until_ms > 0, "+wall_ms <= ?3");
    append_condition(sql, query->node != NULL, OF_NODE);
    append_condition(sql, true, query->kind != NULL ? OF_KINDS : NOT_INTERNAL);
    append_condition(sql, true, NOT_INTERNAL_NOTE);
    append_condition(sql, query->search != NULL, FOUND);
    append_sql(sql, " ORDER BY id DESC LIMIT ?5)");
}

/* Appends the SELECT for probe results. There may be millions, so they are read backwards along an
 * index up to the limit. Rows after a given id are few, and are found by the primary key. */
static void select_probes(char *sql, const struct journal_query *query)
{
    bool by_time = query->since_ms > 0 || query->until_ms > 0 || query->probe != NULL ||
                   (query->group != NULL && query->after_id == 0);

    append_sql(sql, "SELECT * FROM (SELECT " OBSERVATION_COLUMNS " FROM observation WHERE ");
    append_sql(sql, by_time ? "+id > ?4" : "id > ?4");
    /* The unary "+" stops SQLite from substituting ?1 for the column grp in the next condition,
     * which would then no longer match the index. */
    append_condition(sql, query->group != NULL, "+grp = ?1");
    append_condition(
        sql, query->group != NULL && by_time, STORE_BUCKET("grp") " = " STORE_BUCKET("?1"));
    append_condition(sql, query->since_ms > 0, "wall_ms >= ?2");
    append_condition(sql, query->until_ms > 0, "wall_ms <= ?3");
    append_condition(sql, query->node != NULL, "node = ?6");
    append_condition(sql, query->probe != NULL, "name = ?7");
    append_condition(sql, query->search != NULL, "found(text, name, node, outcome)");
    append_sql(
        sql, by_time ? " ORDER BY wall_ms DESC, id DESC LIMIT ?5)" : " ORDER BY id DESC LIMIT ?5)");
}

static void build_query(char *sql, const struct journal_query *query, bool observations)
{
    sql[0] = '\0';
    append_sql(sql, "SELECT * FROM (");
    if (query->probe == NULL) {
        select_records(sql, query);
    }
    if (observations) {
        append_sql(sql, query->probe == NULL ? " UNION ALL " : "");
        select_probes(sql, query);
    }
    append_sql(sql, " ORDER BY id DESC LIMIT ?5) ORDER BY id");
}

/* Returns the i-th name that a history query accepts as `kind`: first record kinds, then move
 * kinds, then "observation" and "outage". */
const char *journal_kind_name(int i)
{
    if (i <= GROUP_REC_DRILL) {
        return group_record_kind_name((enum group_record_kind)i);
    }
    i -= GROUP_REC_DRILL; /* skips move kind 0, GROUP_MOVE_NONE */
    if (i <= GROUP_MOVE_START) {
        return group_move_kind_name((enum group_move_kind)i);
    }
    if (i == GROUP_MOVE_START + 1) {
        return OBSERVATION;
    }
    return i == GROUP_MOVE_START + 2 ? STORE_OUTAGE : NULL;
}

static enum baton_err report_unknown_kind(const char *name, size_t len, struct baton_error *error)
{
    char known[512] = "";

    for (int i = 0; journal_kind_name(i) != NULL; i++) {
        names_append(known, sizeof known, journal_kind_name(i));
    }
    return baton_fail(
        error, BATON_INVALID, "the history has no kind \"%.*s\"; valid kinds are: %s",
        len < 64 ? (int)len : 64, name, known);
}

/* Validates the comma-separated `kinds`, and copies them to `list` with a comma at each end. */
static enum baton_err parse_kinds(
    const char *kinds, char *list, size_t size, struct baton_error *error)
{
    size_t len;
    int i;

    for (const char *name = kinds; name != NULL; name = name[len] == ',' ? name + len + 1 : NULL) {
        len = strcspn(name, ",");
        for (i = 0; journal_kind_name(i) != NULL; i++) {
            if (strlen(journal_kind_name(i)) == len &&
                strncmp(name, journal_kind_name(i), len) == 0) {
                break;
            }
        }
        if (journal_kind_name(i) == NULL) {
            return report_unknown_kind(name, len, error);
        }
    }
    if ((size_t)snprintf(list, size, ",%s,", kinds) >= size) {
        return baton_fail(
            error, BATON_INVALID,
            "the list of history kinds is too long: give each kind only once");
    }
    return BATON_OK;
}

bool store_query_has_probes(const struct journal_query *query)
{
    return query->observations || query->probe != NULL ||
           (query->kind != NULL && strstr(query->kind, OBSERVATION) != NULL);
}

enum baton_err store_query_history(
    struct store *store, const struct journal_query *query, json_t **rows,
    struct baton_error *error)
{
    int limit = query->limit > 0 ? query->limit : ROWS_DEFAULT;
    bool observations = store_query_has_probes(query);
    char sql[SELECT_SIZE], kinds[256] = "";
    sqlite3_stmt *stmt = NULL;
    enum baton_err err = BATON_OK;

    if (query->incidents) {
        return store_query_incidents(store, query, rows, error);
    }
    if (query->kind != NULL) {
        err = parse_kinds(query->kind, kinds, sizeof kinds, error);
    }
    if (err == BATON_OK && query->search != NULL) {
        err = store_register_search(store, query->search, error);
    }
    if (err == BATON_OK) {
        build_query(sql, query, observations);
        err = store_prepare(store, sql, &stmt, error);
    }
    if (err == BATON_OK) { /* SQLite ignores values for unused filters */
        sqlite3_bind_text(stmt, 1, query->group, -1, SQLITE_STATIC);
        sqlite3_bind_int64(stmt, 2, query->since_ms);
        sqlite3_bind_int64(stmt, 3, query->until_ms > 0 ? query->until_ms : INT64_MAX);
        sqlite3_bind_int64(stmt, 4, query->after_id);
        sqlite3_bind_int(stmt, 5, limit < ROWS_MAX ? limit : ROWS_MAX);
        sqlite3_bind_text(stmt, 6, query->node, -1, SQLITE_STATIC);
        sqlite3_bind_text(stmt, 7, query->probe, -1, SQLITE_STATIC);
        sqlite3_bind_text(stmt, 8, kinds, -1, SQLITE_STATIC);
        err = fetch_rows(store, stmt, rows, error);
    }
    sqlite3_finalize(stmt);
    if (err == BATON_OK && query->after_id == 0 && strstr(kinds, "," STORE_OUTAGE ",") != NULL) {
        err = store_add_outages(store, query, limit < ROWS_MAX ? limit : ROWS_MAX, *rows, error);
    }
    return err;
}

json_t *journal_read_history(
    const char *file, const struct journal_query *query, struct baton_error *error)
{
    struct store *store = NULL;
    json_t *rows = NULL;

    if (store_open_read_only(file, &store, error) == BATON_OK) {
        (void)store_query_history(store, query, &rows, error);
    }
    store_close(store);
    return rows;
}

enum baton_err journal_last_planned_move(
    const char *file, const char *group, int64_t *wall_ms, struct baton_error *error)
{
    static const char sql[] =
        "SELECT wall_ms FROM record WHERE grp = ?1 AND kind = 'move-end'"
        " AND move_kind IN ('failback', 'move') AND outcome = 'ok' ORDER BY seq DESC LIMIT 1";
    struct store *store = NULL;
    sqlite3_stmt *stmt = NULL;
    enum baton_err err = store_open_read_only(file, &store, error);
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
            err = store_report_error(store, "read", error);
        }
    }
    sqlite3_finalize(stmt);
    store_close(store);
    return err;
}

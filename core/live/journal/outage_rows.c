/* Adds the outages, which the journal stores as spans, to the rows of a query for events. */
#include "base/date.h"
#include "base/text_json.h"
#include "live/journal/store.h"
#include "report/history/span.h"
#include "report/history/wording.h"

static json_t *outage_to_json(sqlite3_stmt *stmt)
{
    int64_t began_ms = sqlite3_column_int64(stmt, 1);
    int state = sqlite3_column_int(stmt, 3);
    json_t *outage = json_pack(
        "{s:I,s:b,s:b}", "outage_ms", (json_int_t)(sqlite3_column_int64(stmt, 2) - began_ms),
        "outage_at_most", state & SPAN_IS_AT_MOST, "outage_at_least", state & SPAN_IS_AT_LEAST);
    char time[DATE_SIZE], text[2 * GROUP_TEXT_MAX];

    if ((state & SPAN_STATE_MASK) == SPAN_UNREACHABLE) {
        json_object_set_new(outage, "outage_ms", json_null());
    }
    wording_add_to_incident(outage);
    snprintf(text, sizeof text, "%s: %s", json_text_at(outage, "summary"), store_get_text(stmt, 4));
    json_decref(outage);
    return json_pack(
        "{s:s,s:I,s:o,s:s,s:o}", "time", date_format(began_ms, true, time), "wall_ms",
        (json_int_t)began_ms, "group", text_to_json(store_get_text(stmt, 0)), "kind", STORE_OUTAGE,
        "text", text_to_json(text));
}

enum baton_err store_add_outages(
    struct store *store, const struct journal_query *query, int limit, json_t *rows,
    struct baton_error *error)
{
    char sql[512];
    size_t at = json_array_size(rows);
    sqlite3_stmt *stmt = NULL;
    enum baton_err err;
    int rc;

    snprintf(
        sql, sizeof sql,
        "SELECT grp, began_ms, ended_ms, state, text FROM span WHERE state & %d IN (%d, %d)"
        " AND (?1 IS NULL OR grp = ?1) AND began_ms BETWEEN ?2 AND ?3"
        " AND (ended_ms - began_ms != 1 OR state & %d = %d)" /* see span_tracker_update */
        " AND (?4 IS NULL OR instr(text, ?4)) %s ORDER BY began_ms DESC LIMIT ?5",
        SPAN_STATE_MASK, SPAN_DOWN, SPAN_UNREACHABLE, SPAN_STATE_MASK, SPAN_DOWN,
        query->search != NULL ? "AND found(text, 'outage', 'down')" : "");
    err = store_prepare(store, sql, &stmt, error);
    if (err != BATON_OK) {
        return err;
    }
    sqlite3_bind_text(stmt, 1, query->group, -1, SQLITE_STATIC);
    sqlite3_bind_int64(stmt, 2, query->since_ms);
    sqlite3_bind_int64(stmt, 3, query->until_ms > 0 ? query->until_ms : INT64_MAX);
    sqlite3_bind_text(stmt, 4, query->node, -1, SQLITE_STATIC);
    sqlite3_bind_int(stmt, 5, limit);
    while ((rc = sqlite3_step(stmt)) == SQLITE_ROW) {
        while (at > 0 && json_int_at(json_array_get(rows, at - 1), "wall_ms") >=
                             sqlite3_column_int64(stmt, 1)) {
            at--;
        }
        json_array_insert_new(rows, at, outage_to_json(stmt));
    }
    err = rc == SQLITE_DONE ? BATON_OK : store_report_error(store, "read", error);
    sqlite3_finalize(stmt);
    while (json_array_size(rows) > (size_t)limit) {
        json_array_remove(rows, 0);
    }
    return err;
}

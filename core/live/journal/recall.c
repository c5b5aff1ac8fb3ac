/* What a group remembers after a restart: its records are taken one after the other, as they came
 * (engine/group/memory.h). */
#include "base/memory.h"
#include "engine/group/memory.h"
#include "live/journal/store.h"

#include <stdio.h>
#include <string.h>

/* A node that the configuration no longer has. */
#define STRANGER (-100)

static const char *text_at(sqlite3_stmt *stmt, int column)
{
    const char *text = (const char *)sqlite3_column_text(stmt, column);

    return text != NULL ? text : "";
}

static int node_index(const struct site *site, const char *name)
{
    int node = names_find(NODES_OF(site), name);

    return node != GROUP_NOBODY || name[0] == '\0' ? node : STRANGER;
}

static int outcome_of_name(const char *name)
{
    return strcmp(name, group_outcome_name(GROUP_OK)) == 0     ? GROUP_OK
           : strcmp(name, group_outcome_name(GROUP_FAIL)) == 0 ? GROUP_FAIL
                                                               : GROUP_UNKNOWN;
}

static int64_t value_at(sqlite3_stmt *stmt, int column)
{
    return sqlite3_column_type(stmt, column) == SQLITE_NULL ? -1
                                                            : sqlite3_column_int64(stmt, column);
}

/* False where the row has numbers that were never given. */
static bool read_record(sqlite3_stmt *stmt, const struct site *site, struct group_record *record)
{
    memset(record, 0, sizeof *record);
    record->seq = sqlite3_column_int64(stmt, 0);
    if (!group_record_named(text_at(stmt, 1), &record->kind)) {
        record->kind = GROUP_REC_BLOCKED; /* which says nothing of what is remembered */
    }
    record->epoch = sqlite3_column_int64(stmt, 2);
    record->move_id = sqlite3_column_int64(stmt, 3);
    record->move_kind = (int)group_move_named(text_at(stmt, 4));
    record->node = node_index(site, text_at(stmt, 5));
    record->outcome = outcome_of_name(text_at(stmt, 7));
    snprintf(record->name, sizeof record->name, "%s", text_at(stmt, 6));
    snprintf(record->text, sizeof record->text, "%s", text_at(stmt, 8));
    record->value[0] = value_at(stmt, 10);
    record->value[1] = value_at(stmt, 11);
    return record->seq >= 0 && record->seq <= GROUP_NUMBER_MAX && record->epoch >= 0 &&
           record->epoch <= GROUP_NUMBER_MAX && record->move_id >= 0 &&
           record->move_id <= GROUP_NUMBER_MAX;
}

/* A note or a step of a node that is no more is nobody's. Who had the baton is told by his name. */
static void recall_take(
    struct group_memory *memory, struct group_record *record, const char *node, int64_t wall_ms,
    char stranger[GROUP_NAME_MAX])
{
    bool gone = record->node == STRANGER;

    if (record->kind == GROUP_REC_GRANT || record->kind == GROUP_REC_RELEASE) {
        snprintf(
            stranger, GROUP_NAME_MAX, "%s", gone && record->kind == GROUP_REC_GRANT ? node : "");
    } else if (gone && record->kind != GROUP_REC_MOVE_BEGIN) {
        record->kind = GROUP_REC_BLOCKED;
    }
    record->node = gone ? GROUP_NOBODY : record->node;
    group_memory_take(memory, record, wall_ms > 0 ? wall_ms : 1); /* 0 means: never */
}

static enum baton_err take_all(
    struct store *store, sqlite3_stmt *stmt, const struct site *site, struct group_memory *memory,
    char stranger[GROUP_NAME_MAX], struct baton_error *error)
{
    struct group_record record;
    int rc;

    while ((rc = sqlite3_step(stmt)) == SQLITE_ROW) {
        if (!read_record(stmt, site, &record)) {
            return store_damaged(
                store->file, "its records have numbers that were never assigned", error);
        }
        recall_take(memory, &record, text_at(stmt, 5), sqlite3_column_int64(stmt, 9), stranger);
    }
    return rc == SQLITE_DONE ? BATON_OK : store_fail(store, "read", error);
}

static enum baton_err recall_start_record(
    struct store *store, const char *group, char **text, struct baton_error *error)
{
    sqlite3_stmt *stmt = NULL;
    enum baton_err err =
        store_prepare(store, "SELECT text FROM start_record WHERE grp = ?1", &stmt, error);
    int rc;

    if (err != BATON_OK) {
        return err;
    }
    sqlite3_bind_text(stmt, 1, group, -1, SQLITE_STATIC);
    rc = sqlite3_step(stmt);
    if (rc == SQLITE_ROW) {
        memory_set_text(text, text_at(stmt, 0));
    } else if (rc != SQLITE_DONE) {
        err = store_fail(store, "read", error);
    }
    sqlite3_finalize(stmt);
    return err;
}

enum baton_err journal_read_start_record(
    const char *file, const char *group, char **text, struct baton_error *error)
{
    struct store *store = NULL;
    enum baton_err err = store_open_read(file, &store, error);

    if (err == BATON_OK) {
        err = recall_start_record(store, group, text, error);
    }
    store_close(store);
    return err;
}

enum baton_err store_recall(
    struct store *store, const struct site *site, struct group_memory *memory,
    struct baton_error *error)
{
    const char *sql = "SELECT seq, kind, epoch, plan, plan_kind, node, name, outcome, text,"
                      " wall_ms, value1, value2 FROM record WHERE grp = ?1 ORDER BY seq";
    char stranger[GROUP_NAME_MAX] = "";
    sqlite3_stmt *stmt = NULL;
    enum baton_err err = store_prepare(store, sql, &stmt, error);

    group_memory_init(memory);
    if (err == BATON_OK) {
        sqlite3_bind_text(stmt, 1, site->group, -1, SQLITE_STATIC);
        err = take_all(store, stmt, site, memory, stranger, error);
    }
    sqlite3_finalize(stmt);
    if (err == BATON_OK) {
        err = recall_start_record(store, site->group, &memory->start_record, error);
    }
    if (err == BATON_OK && stranger[0] != '\0') {
        err = baton_fail(
            error, BATON_INVALID,
            "journal %s: group %s: by the record %s owns the group with epoch %lld, but the "
            "configuration has no such node: put it back, or make sure that it doesn't serve and "
            "accept that the record is set aside",
            store->file, site->group, stranger, (long long)memory->epoch);
    }
    return err;
}

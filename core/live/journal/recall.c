/* Restores a group's persistent state after a restart by replaying its journal records in order;
 * see engine/group/memory.h. */
#include "base/memory.h"
#include "engine/group/memory.h"
#include "live/journal/seal.h"

#include <stdio.h>
#include <string.h>

/* Node index for a name in the journal that is no longer in the configuration. */
#define REMOVED_NODE (-100)

const char *store_get_text(sqlite3_stmt *stmt, int column)
{
    const char *text = (const char *)sqlite3_column_text(stmt, column);

    return text != NULL ? text : "";
}

static int find_node(const struct site *site, const char *name)
{
    int node = names_find(NODES_OF(site), name);

    return node != GROUP_NOBODY || name[0] == '\0' ? node : REMOVED_NODE;
}

static int parse_outcome(const char *name)
{
    if (strcmp(name, group_outcome_name(GROUP_OK)) == 0) {
        return GROUP_OK;
    }
    return strcmp(name, group_outcome_name(GROUP_FAIL)) == 0 ? GROUP_FAIL : GROUP_UNKNOWN;
}

static int parse_state(const char *name)
{
    enum fsm_state state = FSM_UNKNOWN;

    (void)fsm_state_parse(name, &state, NULL);
    return (int)state;
}

static int64_t get_column_int64(sqlite3_stmt *stmt, int column)
{
    return sqlite3_column_type(stmt, column) == SQLITE_NULL ? -1
                                                            : sqlite3_column_int64(stmt, column);
}

/* Converts a row to a record. Returns false if its seq, epoch or move id is out of range. */
static bool row_to_record(sqlite3_stmt *stmt, const struct site *site, struct group_record *record)
{
    memset(record, 0, sizeof *record);
    record->seq = sqlite3_column_int64(stmt, 0);
    if (!group_parse_record_kind(store_get_text(stmt, 1), &record->kind)) {
        record->kind = GROUP_REC_BLOCKED; /* unknown kind: use one that has no effect on replay */
    }
    record->epoch = sqlite3_column_int64(stmt, 2);
    record->move_id = sqlite3_column_int64(stmt, 3);
    record->move_kind = (int)group_parse_move_kind(store_get_text(stmt, 4));
    record->node = find_node(site, store_get_text(stmt, 5));
    record->outcome = parse_outcome(store_get_text(stmt, 7));
    snprintf(record->name, sizeof record->name, "%s", store_get_text(stmt, 6));
    snprintf(record->text, sizeof record->text, "%s", store_get_text(stmt, 8));
    record->value[0] = get_column_int64(stmt, 10);
    record->value[1] = get_column_int64(stmt, 11);
    if (record->kind == GROUP_REC_TRANSITION) {
        record->to = parse_state(store_get_text(stmt, 13));
    }
    return record->seq >= 0 && record->seq <= GROUP_NUMBER_MAX && record->epoch >= 0 &&
           record->epoch <= GROUP_NUMBER_MAX && record->move_id >= 0 &&
           record->move_id <= GROUP_NUMBER_MAX;
}

/* Replays a journal record into the group's state, ignoring data of nodes that are no longer
 * configured. If such a node owns the group, its name is stored in `removed_owner`. */
static void apply_record(
    struct group_memory *memory, struct group_record *record, const char *node, int64_t wall_ms,
    char removed_owner[GROUP_NAME_MAX])
{
    bool gone = record->node == REMOVED_NODE;

    if (record->kind == GROUP_REC_GRANT || record->kind == GROUP_REC_RELEASE ||
        group_memory_is_removal(record)) {
        snprintf(
            removed_owner, GROUP_NAME_MAX, "%s",
            gone && record->kind == GROUP_REC_GRANT ? node : "");
    } else if (gone && record->kind != GROUP_REC_MOVE_BEGIN) {
        record->kind = GROUP_REC_BLOCKED;
    }
    record->node = gone ? GROUP_NOBODY : record->node;
    group_memory_replay(memory, record, wall_ms > 0 ? wall_ms : 1); /* 0 would mean "never" */
}

static enum baton_err replay_records(
    struct store *store, sqlite3_stmt *stmt, const struct site *site, struct group_memory *memory,
    char removed_owner[GROUP_NAME_MAX], struct baton_error *error)
{
    struct group_record record;
    int64_t restored_id = 0;
    int rc;

    if (seal_read_restored_id(store, &restored_id, error) != BATON_OK) {
        return BATON_IO;
    }
    while ((rc = sqlite3_step(stmt)) == SQLITE_ROW) {
        if (!row_to_record(stmt, site, &record)) {
            return store_report_damage(
                store->file, "a record has an invalid sequence number, epoch or move id", error);
        }
        apply_record(
            memory, &record, store_get_text(stmt, 5), sqlite3_column_int64(stmt, 9), removed_owner);
        if (sqlite3_column_int64(stmt, 12) <= restored_id) {
            group_memory_forget_proofs(memory, site->n_nodes);
        }
    }
    return rc == SQLITE_DONE ? BATON_OK : store_report_error(store, "read", error);
}

static enum baton_err load_start_commands(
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
        memory_replace_string(text, store_get_text(stmt, 0));
    } else if (rc != SQLITE_DONE) {
        err = store_report_error(store, "read", error);
    }
    sqlite3_finalize(stmt);
    return err;
}

char *journal_read_start_record(const char *file, const char *group)
{
    struct store *store = NULL;
    struct baton_error ignored;
    char *text = NULL;

    if (store_open_read_only(file, &store, &ignored) == BATON_OK) {
        (void)load_start_commands(store, group, &text, &ignored);
    }
    store_close(store);
    return text;
}

enum baton_err store_load_state(
    struct store *store, const struct site *site, struct group_memory *memory,
    struct baton_error *error)
{
    const char *sql = "SELECT seq, kind, epoch, move_id, move_kind, node, name, outcome, text,"
                      " wall_ms, value1, value2, id, to_ FROM record WHERE grp = ?1 ORDER BY seq";
    char removed_owner[GROUP_NAME_MAX] = "";
    sqlite3_stmt *stmt = NULL;
    enum baton_err err = store_prepare(store, sql, &stmt, error);

    group_memory_init(memory);
    if (err == BATON_OK) {
        sqlite3_bind_text(stmt, 1, site->group, -1, SQLITE_STATIC);
        err = replay_records(store, stmt, site, memory, removed_owner, error);
    }
    sqlite3_finalize(stmt);
    if (err == BATON_OK) {
        err = load_start_commands(store, site->group, &memory->start_record, error);
    }
    if (err == BATON_OK && removed_owner[0] != '\0') {
        err = baton_fail(
            error, BATON_INVALID,
            "journal %s: group %s: the recorded active node %s (epoch %lld) is no longer in the "
            "configuration; add the node back unless it was removed on purpose",
            store->file, site->group, removed_owner, (long long)memory->epoch);
    }
    return err;
}

#include "remember.h"

#include "fuzz.h"
#include "live/journal/store.h"
#include "some_group.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

const char *fuzz_journal_path(void)
{
    static char file[96];

    snprintf(file, sizeof file, "%s/journal.db", fuzz_directory());
    return file;
}

void remove_journal(void)
{
    static const char *const tails[] = {"", "-wal", "-shm", "-journal"};
    char path[128];

    for (size_t i = 0; i < sizeof tails / sizeof tails[0]; i++) {
        snprintf(path, sizeof path, "%s%s", fuzz_journal_path(), tails[i]);
        unlink(path);
    }
}

/* Checks that a group can start from the loaded state, however odd the records are. */
static void check_group_starts(const struct group_memory *memory)
{
    struct group_event tick = {.kind = GROUP_EV_TICK};
    struct group *group = some_group(memory);

    fuzz_assert(memory->epoch >= 0 && memory->epoch < INT64_MAX && memory->seq_max < INT64_MAX);
    some_group_step(group, &tick);
    group_free(group);
}

static void load_state(const char *from)
{
    static const struct site nodes = {
        .group = "mail", .n_nodes = 2, .node = {{.name = "server01"}, {.name = "server02"}}};
    struct group_memory memory;
    struct store *store = NULL;
    struct baton_error error;
    int64_t id;

    if (store_open(from, &store, &error) == BATON_OK) {
        if (store_load_state(store, &nodes, &memory, &error) == BATON_OK) {
            check_group_starts(&memory);
        }
        store_read_last_id(store, &id, &error);
    }
    store_close(store);
}

void read_journal(const char *from)
{
    static const struct journal_query all = {.observations = true};
    static const struct journal_query incidents = {.incidents = true, .now_ms = 1795521700000};
    static const struct journal_query some = {
        .group = "mail", .node = "server01", .kind = "grant,failover", .search = "Ä"};
    struct baton_error error;
    int64_t number = 0;

    load_state(from);
    json_decref(journal_read_history(from, &all, &error));
    json_decref(journal_read_history(from, &some, &error));
    json_decref(journal_read_history(from, &incidents, &error));
    journal_last_planned_move(from, "mail", &number, &error);
}

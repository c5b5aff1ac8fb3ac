#include "remember.h"

#include "fuzz.h"
#include "live/journal/store.h"
#include "some_group.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

const char *remember_file(void)
{
    static char file[96];

    snprintf(file, sizeof file, "%s/journal.db", fuzz_directory());
    return file;
}

void remember_remove(void)
{
    static const char *const tails[] = {"", "-wal", "-shm", "-journal"};
    char path[128];

    for (size_t i = 0; i < sizeof tails / sizeof tails[0]; i++) {
        snprintf(path, sizeof path, "%s%s", remember_file(), tails[i]);
        unlink(path);
    }
}

/* What a group begins with must be healthy for it, however odd the records are. */
static void begin_with(const struct group_memory *memory)
{
    struct group_event tick = {.kind = GROUP_EV_TICK};
    struct group *group = some_group(memory, false);

    fuzz_must(memory->epoch >= 0 && memory->epoch < INT64_MAX && memory->seq_max < INT64_MAX);
    some_group_step(group, &tick);
    group_free(group);
}

static void recall(const char *from)
{
    static const struct site nodes = {
        .group = "mail", .n_nodes = 2, .node = {{.name = "server01"}, {.name = "server02"}}};
    struct group_memory memory;
    struct store *store = NULL;
    struct baton_error error;
    int64_t id;

    if (store_open(from, &store, &error) == BATON_OK) {
        if (store_recall(store, &nodes, &memory, &error) == BATON_OK) {
            begin_with(&memory);
        }
        store_last_id(store, &id, &error);
    }
    store_close(store);
}

void remember(const char *from)
{
    static const struct journal_query all = {.observations = true};
    static const struct journal_query some = {
        .group = "mail", .node = "server01", .kind = "grant,failover", .search = "Ä"};
    struct baton_error error;
    int64_t number = 0;

    recall(from);
    json_decref(journal_read(from, &all, &error));
    json_decref(journal_read(from, &some, &error));
    journal_last_drill(from, "mail", &number, &error);
}

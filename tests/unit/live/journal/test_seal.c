/* Tests that a journal which was put back proves nothing, and that one which was not still does. */
#include "base/memory.h"
#include "engine/group/memory.h"
#include "fixtures/journal_fixture.h"
#include "live/journal/seal.h"
#include "unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

static struct bench bench;

static void setup(void)
{
    bench_start(&bench);
}

static void teardown(void)
{
    bench_end(&bench);
}

static void write_belief(int node, enum group_belief belief)
{
    struct group_record record = bench_new_record(&bench, GROUP_REC_BELIEF);

    record.node = node;
    record.value[0] = belief;
    record.value[1] = 1;
    ck_assert(bench_write(&bench, &record, 1) == BATON_OK);
}

/* Leaves a closed journal in which server01 serves, and server02 is stopped. */
static void write_history(void)
{
    static char start_record[] = "state\nkept";
    struct group_record grant;

    bench_open(&bench);
    write_belief(0, GROUP_MAY_RUN);
    write_belief(1, GROUP_CLEAR);
    grant = bench_new_record(&bench, GROUP_REC_GRANT);
    grant.node = 0;
    grant.epoch = 1;
    grant.start_record = start_record;
    ck_assert(bench_write(&bench, &grant, 1) == BATON_OK);
    bench_close(&bench);
}

static void check_state(enum group_belief standby, const char *start_record)
{
    static const struct site site = {
        .group = "mail", .n_nodes = 2, .node = {{.name = "server01"}, {.name = "server02"}}};
    struct group_memory memory;

    ck_assert(journal_load_state(bench.journal, &site, &memory, NULL) == BATON_OK);
    ck_assert(memory.owner == 0 && memory.epoch == 1);
    ck_assert(memory.belief[1] == standby);
    ck_assert(strcmp(memory.start_record, start_record) == 0);
    memory_free(memory.start_record);
}

FIXTURE(.set_up = setup, .tear_down = teardown)

TEST(a_restart_keeps_the_proofs)
{
    write_history();
    bench_open(&bench);
    write_belief(0, GROUP_MAY_RUN);
    bench_reopen(&bench);
    check_state(GROUP_CLEAR, "state\nkept");
}

TEST(a_copy_that_is_written_over_the_journal_proves_nothing)
{
    size_t len;
    char *copy;

    write_history();
    copy = bench_read_file(bench.file, &len);
    bench_open(&bench);
    write_belief(1, GROUP_MAY_RUN);
    bench_close(&bench);
    bench_write_file(bench.file, copy, len);
    free(copy);
    bench_open(&bench);
    check_state(GROUP_NO_RECORD, GROUP_RESTORED_MARK "state\nkept");
}

/* The seal must be new before a clean end, which a crash would not reach. */
TEST(a_start_and_a_grant_replace_the_seal)
{
    char path[sizeof bench.directory + 16];
    struct group_record grant;

    snprintf(path, sizeof path, "%s/seal-0", bench.directory);
    bench_open(&bench);
    ck_assert(access(path, F_OK) == 0);
    grant = bench_new_record(&bench, GROUP_REC_GRANT);
    grant.node = 0;
    grant.epoch = 1;
    ck_assert(bench_write(&bench, &grant, 1) == BATON_OK);
    write_belief(0, GROUP_MAY_RUN);
    ck_assert(access(path, F_OK) != 0);
}

/* Makes the journal look as one of version 3.3 does after its migration. */
static void remove_seal(int64_t newest_ms)
{
    char sql[128], path[sizeof bench.directory + 16];
    sqlite3 *db;

    snprintf(
        sql, sizeof sql, "UPDATE seal SET slot = -1; UPDATE record SET wall_ms = %lld",
        (long long)newest_ms);
    ck_assert(sqlite3_open(bench.file, &db) == SQLITE_OK);
    ck_assert(sqlite3_exec(db, sql, NULL, NULL, NULL) == SQLITE_OK);
    sqlite3_close(db);
    for (int slot = 0; slot < 2; slot++) {
        snprintf(path, sizeof path, "%s/seal-%d", bench.directory, slot);
        unlink(path);
    }
}

TEST(an_upgrade_keeps_the_proofs)
{
    write_history();
    remove_seal((time(NULL) + 1) * INT64_C(1000));
    bench_open(&bench);
    check_state(GROUP_CLEAR, "state\nkept");
}

TEST(a_copy_of_a_journal_without_a_seal_proves_nothing)
{
    write_history();
    remove_seal((time(NULL) - 3600) * INT64_C(1000));
    bench_open(&bench);
    check_state(GROUP_NO_RECORD, GROUP_RESTORED_MARK "state\nkept");
}

TEST(a_silent_node_stays_unproven_over_later_restarts)
{
    write_history();
    ck_assert(seal_break(bench.file, NULL) == BATON_OK);
    bench_open(&bench);
    write_belief(0, GROUP_MAY_RUN);
    bench_reopen(&bench);
    check_state(GROUP_NO_RECORD, GROUP_RESTORED_MARK "state\nkept");
    write_belief(1, GROUP_CLEAR);
    bench_reopen(&bench);
    check_state(GROUP_CLEAR, GROUP_RESTORED_MARK "state\nkept");
}

static void run_in_directory(const char *command)
{
    char line[sizeof bench.directory + 128];

    snprintf(line, sizeof line, "cd '%s' && %s", bench.directory, command);
    /* NOLINTNEXTLINE(cert-env33-c): the test is about the real programs */
    ck_assert(system(line) == 0);
}

TEST(a_new_owner_or_mode_is_no_restore)
{
    write_history();
    run_in_directory("chown -R \"$(id -u)\" . && chmod -R g+r .");
    bench_open(&bench);
    check_state(GROUP_CLEAR, "state\nkept");
}

TEST(a_copy_that_keeps_all_times_proves_nothing)
{
    write_history();
    run_in_directory("for file in *; do cp -a $file copy && mv copy $file; done");
    bench_open(&bench);
    check_state(GROUP_NO_RECORD, GROUP_RESTORED_MARK "state\nkept");
}

/* SECURITY.md gives this as the way to declare a snapshot. */
TEST(touching_both_seals_declares_a_restore)
{
    char path[sizeof bench.directory + 16];

    write_history();
    for (int slot = 0; slot < 2; slot++) {
        snprintf(path, sizeof path, "%s/seal-%d", bench.directory, slot);
        bench_write_file(path, "x", 1);
    }
    bench_open(&bench);
    check_state(GROUP_NO_RECORD, GROUP_RESTORED_MARK "state\nkept");
}

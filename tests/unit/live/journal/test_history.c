/* Rows of the history, chosen: by node, kind, probe and words. */
#include "fixtures/journal_fixture.h"
#include "unit.h"

#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static struct bench bench;

static void note(const char *name, int node, const char *text)
{
    struct group_record r = bench_record(&bench, GROUP_REC_NOTE);

    r.node = node;
    snprintf(r.name, sizeof r.name, "%s", name);
    snprintf(r.text, sizeof r.text, "%s", text);
    ck_assert_int_eq(bench_write(&bench, &r, 1), BATON_OK);
}

static void move(enum group_record_kind kind, enum group_move_kind plan)
{
    struct group_record r = bench_record(&bench, kind);

    r.move_id = 1;
    r.move_kind = (int)plan;
    r.node = r.to = 1;
    r.from = 0;
    r.outcome = GROUP_OK;
    ck_assert_int_eq(bench_write(&bench, &r, 1), BATON_OK);
}

static void observe(const char *node, const char *probe, const char *text)
{
    bench.wall_ms += 1000;
    journal_observe(bench.journal, "mail", node, probe, GROUP_OK, 1, text, 1, bench.wall_ms);
}

static void setup(void)
{
    bench_start(&bench);
    bench_open(&bench);
    note("hook", 0, "the disk is 100% full");         /* 1 */
    note("hook", 1, "the disk is 1000 blocks long");  /* 2 */
    move(GROUP_REC_MOVE_BEGIN, GROUP_MOVE_FAILOVER);  /* 3 */
    move(GROUP_REC_MOVE_END, GROUP_MOVE_FAILOVER);    /* 4 */
    observe("server01", "smtp", "220 Grüße");         /* 5 */
    observe("server02", "smtp", "refused");           /* 6 */
    observe("server01", "imap", "* OK");              /* 7 */
    note("mail_01", GROUP_NOBODY, "GRÜSSE, Störung"); /* 8 */
}

static void teardown(void)
{
    bench_end(&bench);
}

static void asks(const struct journal_query *query, const char *ids)
{
    struct baton_error error;
    json_t *rows;

    ck_assert_str_eq(bench_ids(bench_history(&bench, query)), ids);
    rows = journal_read(bench.file, query, &error);
    ck_assert_msg(rows != NULL, "%s", error.text);
    ck_assert_str_eq(bench_ids(rows), ids);
}

FIXTURE(.set_up = setup, .tear_down = teardown)

TEST(internal_notes_are_not_shown)
{
    note("told", 0, "it has a fencing token");
    note("reload", 0, "reload by root"); /* 10 */
    asks(&(struct journal_query){.node = "server01"}, "1 3 10");
}

TEST(by_the_node_moves_from_and_to_it_included)
{
    asks(&(struct journal_query){.node = "server01"}, "1 3");
    asks(&(struct journal_query){.node = "server02"}, "2 3 4");
    asks(&(struct journal_query){.node = "server01", .observations = true}, "1 3 5 7");
    asks(&(struct journal_query){.node = "server03", .observations = true}, "");
}

TEST(by_the_kind_of_row_or_move)
{
    asks(&(struct journal_query){.kind = "plan-end"}, "4");
    asks(&(struct journal_query){.kind = "failover"}, "3 4");
    asks(&(struct journal_query){.kind = "note,plan-begin"}, "1 2 3 8");
    asks(&(struct journal_query){.kind = "observation"}, "5 6 7");
    asks(&(struct journal_query){.kind = "observation,note", .limit = 2}, "7 8");
}

TEST(by_the_probe)
{
    asks(&(struct journal_query){.probe = "smtp"}, "5 6");
    asks(&(struct journal_query){.group = "mail", .node = "server01", .probe = "smtp"}, "5");
    asks(&(struct journal_query){.probe = "smtp", .limit = 1}, "6");
    asks(&(struct journal_query){.probe = "smtp", .until_ms = BENCH_WALL_MS + 1000}, "5");
    asks(&(struct journal_query){.probe = "smtp", .since_ms = BENCH_WALL_MS + 1001}, "6");
    asks(&(struct journal_query){.probe = "hook"}, "");
}

static int most_steps; /* that SQLite took for one statement */

static int on_ran(unsigned what, void *arg, void *stmt, void *ns)
{
    int steps = sqlite3_stmt_status(stmt, SQLITE_STMTSTATUS_VM_STEP, 0);

    (void)what;
    (void)arg;
    (void)ns;
    most_steps = steps > most_steps ? steps : most_steps;
    return 0;
}

static int watch(sqlite3 *db, char **error, const struct sqlite3_api_routines *api)
{
    (void)error;
    (void)api;
    return sqlite3_trace_v2(db, SQLITE_TRACE_PROFILE, on_ran, NULL);
}

TEST(what_other_groups_have_seen_is_not_gone_through)
{
    const struct journal_query one = {.group = "mail", .probe = "smtp"};
    struct baton_error error;
    json_t *rows;

    for (int i = 0; i < 3000; i++) {
        journal_observe(bench.journal, "other", "x", "smtp", GROUP_OK, 1, "", 1, ++bench.wall_ms);
    }
    ck_assert_str_eq(bench_ids(bench_history(&bench, &one)), "5 6"); /* all is written now */
    sqlite3_auto_extension((void (*)(void))watch);
    rows = journal_read(bench.file, &one, &error);
    sqlite3_reset_auto_extension();
    ck_assert_str_eq(bench_ids(rows), "5 6");
    ck_assert_int_gt(most_steps, 0);
    ck_assert_int_lt(most_steps, 3000);
}

TEST(by_words_as_they_stand_in_any_case)
{
    asks(&(struct journal_query){.search = "100%"}, "1");
    asks(&(struct journal_query){.search = "DISK"}, "1 2");
    asks(&(struct journal_query){.search = "mail_01"}, "8");
    asks(&(struct journal_query){.search = "l_0"}, "8");
    asks(&(struct journal_query){.search = "STÖRUNG"}, "8");
    asks(&(struct journal_query){.search = "grü", .observations = true}, "5 8");
    asks(&(struct journal_query){.search = "'; DROP TABLE record; --"}, "");
    asks(&(struct journal_query){.search = "\xff\xc3"}, "");
    asks(&(struct journal_query){.search = "failover"}, "3 4");
    asks(&(struct journal_query){.search = "disk", .node = "server02"}, "2");
    asks(&(struct journal_query){.search = "", .limit = 1}, "8");
}

TEST(a_kind_that_is_none_is_answered_with_all_that_are)
{
    static const char *const wrong[] = {"grants", "", "grant,", "grant,,blocked", "none", "gran"};
    struct baton_error error;
    size_t i;

    for (i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        ck_assert_ptr_null(
            journal_read(bench.file, &(struct journal_query){.kind = wrong[i]}, &error));
        ck_assert_int_eq(error.code, BATON_INVALID);
        ck_assert_ptr_nonnull(strstr(error.text, "there is: transition, plan-begin"));
        ck_assert_ptr_nonnull(strstr(error.text, "failback"));
    }
}

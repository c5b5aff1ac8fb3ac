/* Tests `baton preflight` and `baton status --servers` with the policy
 * tests/unit/fixtures/preflight.lua. */
#include "fixtures/cli_fixture.h"
#include "live/journal/journal.h"
#include "unit.h"

#include <event2/event.h>
#include <jansson.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

/* Writes baton.xml. `sets` goes into <policy>, `elements` into <group>. */
static void write_config_with(const char *sets, const char *elements)
{
    char text[2048];

    snprintf(
        text, sizeof text,
        "<baton><state directory=\"state\"/><control socket=\"sock\"/><lua directory=\"" SOURCE_DIR
        "/lua\"/><hooks directory=\"hooks\"/>\n<group name=\"mail\"><resources><address "
        "ip=\"10.9.0.100/24\"/></resources><share path=\"%sshare\"/><fencing-tokens keep=\"no\"/>"
        "<policy file=\"" SOURCE_DIR "/tests/unit/fixtures/preflight.lua\">%s</policy>%s\n"
        "<node name=\"server01\" address=\"127.0.0.1\" priority=\"1\"><local/></node>\n"
        "<node name=\"server02\" address=\"127.0.0.2\" priority=\"2\"><ssh port=\"1\"/></node>\n"
        "</group></baton>\n",
        cli_path(""), sets, elements);
    cli_write_file("baton.xml", text);
}

static void write_config(const char *sets)
{
    write_config_with(sets, "");
}

static void set_up(void)
{
    cli_set_up();
    unsetenv("BATON_SOCKET");
    ck_assert_int_eq(mkdir(cli_path("share"), 0700), 0);
    ck_assert_int_eq(mkdir(cli_path("hooks"), 0700), 0);
    write_config("");
}

/* ---- Recorded drills ---- */

static void on_recorded(void *arg, int64_t seq, const struct baton_error *failed)
{
    (void)seq;
    ck_assert_ptr_null(failed);
    *(bool *)arg = true;
}

/* Writes a successful failback into the journal, dated `age_ms` ago. */
static void record_drill(int64_t age_ms)
{
    struct event_base *base = event_base_new();
    struct journal_setup setup = {
        .directory = cli_path("state"), .base = base, .keep_ms = 86400000};
    struct group_node nodes[2] = {{.name = "server01"}, {.name = "server02"}};
    struct group group = {.name = "mail", .n_nodes = 2, .node = nodes};
    struct group_record record = {
        .seq = 1,
        .kind = GROUP_REC_MOVE_END,
        .move_id = 1,
        .move_kind = GROUP_MOVE_FAILBACK,
        .node = 0,
        .step = -1,
        .attempt = -1,
        .outcome = GROUP_OK,
    };
    struct baton_error error = {0};
    struct journal *journal;
    struct timespec now;
    bool done = false;

    clock_gettime(CLOCK_REALTIME, &now);
    ck_assert_msg(journal_open(&setup, &journal, &error) == BATON_OK, "%s", error.text);
    journal_write_records(
        journal, "mail", &group, &record, 1, 1, (int64_t)now.tv_sec * 1000 - age_ms, on_recorded,
        &done);
    journal_close(journal);
    ck_assert(done);
    event_base_free(base);
}

static void record_readiness(void)
{
    ck_assert_int_eq(mkdir(cli_path("state"), 0700), 0);
    record_drill(5 * 3600000);
}

/* ---- Text -------------------------------------------------------------------------------- */

FIXTURE(.set_up = set_up, .tear_down = cli_tear_down)

TEST(all_checks_pass)
{
    record_readiness();
    cli_run(cli_add_config("preflight mail"));
    cli_expect_exit(0);
    cli_expect(
        "mail  25 of 25 passed, 1 not checked\n\ngroup  server01  server02  \n"
        " ok                        there are two servers or more: 2 servers: server01, server02\n"
        " ok                        the clients' address is not a server's own address: "
        "10.9.0.100, and 2 server addresses\n"
        "         ok        ok      links to the shared data are as on the active node\n"
        "         ok        ok      the last drill has left no finding: none\n"
        "         ok         -      the server has run the service\n"
        "                           server02: not checked: the service has not run here yet\n"
        " ok                        NFS delegations (advice only): the share is not on NFS 4\n"
        "         ok        ok      no data lies below the share's mount point: none is known\n"
        "         ok        ok      the thing is there: it is\n"
        " ok                        all is well: it is\n"
        "         ok        ok      it is reached, by this policy's own word: it is\n"
        "         ok        ok      clock: it is\n"
        " ok                        programs: it is\n"
        "         ok        ok      share: it is\n"
        " ok                        share-same: it is\n"
        "         ok        ok      probes: it is\n"
        " ok                        the handling of an unreachable server is configured: "
        "no fence: a failover waits until you confirm that the server is off (baton "
        "confirm-stopped)\n");
    cli_expect(" ok                        a planned move was tested recently: 5 h ago\n");
    cli_expect_not("do this");
    cli_expect_not("\033");
}

TEST(failed_and_unknown_checks_have_advice)
{
    record_readiness();
    cli_write_file("share/no-own-server02", "");
    cli_write_file("share/blind-whole", "");
    cli_run(cli_add_config("preflight mail"));
    cli_expect_exit(1);
    cli_expect("mail  23 of 25 passed, 1 failed, 1 unknown, 1 not checked\n");
    cli_expect("         ok        NO      the thing is there\n"
               "                           server02: it says \"no\" & <no>\n"
               "                           do this: put it there\n"
               "  ?                        all is well\n"
               "                           nobody can see it\n"
               "                           do this: open your eyes\n");
}

TEST(skipped_check_has_not_passed)
{
    record_readiness();
    cli_write_file("share/skip-whole", "");
    cli_run(cli_add_config("preflight mail"));
    cli_expect_exit(0);
    cli_expect("mail  24 of 24 passed, 2 not checked\n");
    cli_expect("  -                        all is well\n"
               "                           not checked: there is nothing to go by\n");
}

TEST(identical_advice_is_printed_once)
{
    cli_write_file("share/no-own-server01", "");
    cli_write_file("share/no-own-server02", "");
    cli_run(cli_add_config("preflight mail"));
    cli_expect("         NO        NO      the thing is there\n"
               "                           server01: it says \"no\" & <no>\n"
               "                           do this: put it there\n"
               "                           server02: it says \"no\" & <no>\n"
               " ok                        all is well");
}

TEST(a_terminal_gets_signs_and_progress)
{
    cli_write_file("share/no-whole", "");
    cli_run_on_tty(120, cli_add_config("preflight mail"));
    cli_expect_exit(1);
    cli_expect("\r\033[K\033[33m▸\033[0m 1 of 26  ");
    cli_expect("\r\033[K\033[33m▸\033[0m 26 of 26  ");
    cli_expect("\033[32m ✓ \033[0m");
    cli_expect("\033[31m ✗ \033[0m");
}

/* Checks that are unknown only because the node is unreachable get no explanation of their own. */
TEST(unreachable_node_is_reported_once)
{
    cli_write_file("share/no-reached-server02", "");
    cli_write_file("share/blind-own-server02", "");
    cli_write_file("share/blind-whole", "");
    cli_run(cli_add_config("preflight mail"));
    cli_expect_exit(1);
    cli_expect("         ok         ?      the thing is there\n"
               "  ?                        all is well\n"
               "                           nobody can see it\n"
               "                           do this: open your eyes\n"
               "         ok        NO      it is reached, by this policy's own word\n"
               "                           server02: it says \"no\" & <no>\n");
}

/* ---- Checks of fences and drills ---- */

TEST(missing_drill_is_only_advice)
{
    cli_run(cli_add_config("preflight mail"));
    cli_expect_exit(0);
    cli_expect(" tip                       a planned move was tested recently\n"
               "                           no planned move is in the journal\n"
               "                           do this: test a move at a quiet hour: baton drill mail "
               "--wait\n");
}

TEST(fence_hook_needs_an_enabled_program)
{
    write_config_with("", "<fence kind=\"hook\"/>");
    cli_run(cli_add_config("preflight mail"));
    cli_expect(" NO                        the handling of an unreachable server is configured\n"
               "                           the fence would fail: no program can be run in ");
    cli_expect("do this: put a program that switches the server off into ");
    ck_assert_int_eq(mkdir(cli_path("hooks/fence.d"), 0700), 0);
    cli_write_file("hooks/fence.d/10-off.disabled", "");
    chmod(cli_path("hooks/fence.d/10-off.disabled"), 0755);
    cli_run(cli_add_config("preflight mail"));
    cli_expect("the fence would fail: no program can be run in ");
    cli_write_file("hooks/fence.d/10-off", "#!/bin/sh\n");
    chmod(cli_path("hooks/fence.d/10-off"), 0755);
    cli_run(cli_add_config("preflight mail"));
    cli_expect(" ok                        the handling of an unreachable server is configured: "
               "the server is fenced, then the service moves: hook fence\n");
    cli_write_file("hooks/fence.d/20-bom", "\xef\xbb\xbf#!/bin/sh\n");
    chmod(cli_path("hooks/fence.d/20-bom"), 0755);
    cli_run(cli_add_config("preflight mail"));
    cli_expect("the fence would fail: ");
    cli_expect("(BOM)");
}

TEST(old_drill_is_only_advice)
{
    ck_assert_int_eq(mkdir(cli_path("state"), 0700), 0);
    record_drill(91 * (int64_t)86400000);
    cli_run(cli_add_config("preflight mail"));
    cli_expect_exit(0);
    cli_expect(" tip                       a planned move was tested recently\n"
               "                           91 d ago\n");
}

/* ---- Errors ---- */

TEST(check_with_a_script_error_is_unknown)
{
    write_config("<set name=\"broken\" value=\"true\"/>");
    cli_run(cli_add_config("preflight mail"));
    cli_expect_exit(1);
    cli_expect("          ?         ?      wrong\n");
    cli_expect("preflight.lua:");
    cli_expect("do this: correct the check: its script has an error\n");
}

TEST(bad_arguments_or_configuration_exit_with_2)
{
    cli_run(cli_add_config("preflight other"));
    cli_expect_exit(2);
    cli_expect("there is no group other");
    cli_write_file("baton.xml", "<baton>");
    cli_run(cli_add_config("preflight mail"));
    cli_expect_exit(2);
    cli_run(cli_add_config("preflight a b"));
    cli_expect_exit(2);
}

TEST(interrupt_ends_the_preflight)
{
    struct cli cli;

    cli_write_file("share/slow-own-server01", "");
    cli = cli_begin(cli_add_config("preflight mail"));
    cli_wait_for_file("share/began");
    kill(cli.pid, SIGINT);
    cli_end(&cli);
    cli_expect_exit(1);
    cli_expect("stopped after ");
}

/* ---- JSON ---- */

TEST(json_has_stable_keys)
{
    json_t *result, *checks, *check;

    record_readiness();
    cli_write_file("share/no-own-server02", "");
    cli_run(cli_add_config("preflight --json"));
    cli_expect_exit(1);
    result = json_loads(cli_out, 0, NULL);
    ck_assert_ptr_nonnull(result);
    check = json_array_get(json_object_get(result, "groups"), 0);
    ck_assert_str_eq(json_string_value(json_object_get(check, "group")), "mail");
    ck_assert(json_is_false(json_object_get(check, "ok")));
    ck_assert(json_is_string(json_object_get(check, "at")));
    checks = json_object_get(check, "checks");
    ck_assert_int_eq(json_array_size(checks), 26);
    check = json_array_get(checks, 12);
    ck_assert_str_eq(json_string_value(json_object_get(check, "name")), "own");
    ck_assert_str_eq(json_string_value(json_object_get(check, "title")), "the thing is there");
    ck_assert_str_eq(json_string_value(json_object_get(check, "node")), "server02");
    ck_assert_str_eq(json_string_value(json_object_get(check, "outcome")), "fail");
    ck_assert_str_eq(json_string_value(json_object_get(check, "detail")), "it says \"no\" & <no>");
    ck_assert_str_eq(json_string_value(json_object_get(check, "advice")), "put it there");
    check = json_array_get(checks, 0);
    ck_assert(json_is_null(json_object_get(check, "node")));
    ck_assert(json_is_null(json_object_get(check, "advice")));
    json_decref(result);
}

/* ---- baton status --servers
 * ----------------------------------------------------------------------- */

TEST(cluster_lists_the_servers)
{
    cli_run(cli_add_config("status --servers mail"));
    cli_expect_exit(0);
    cli_expect(
        "mail  10.9.0.100/24  (no status from batond: the roles are taken from the configuration)\n"
        "SERVER    ADDRESS    PRIORITY  ROLE     THING             LUCK\n"
        "server01  127.0.0.1  1         primary  server01 has one  none\n"
        "server02  127.0.0.2  2         standby  server02 has one  can't say\n");
}

TEST(cluster_lists_the_servers_as_json)
{
    json_t *result, *servers, *column;

    cli_run(cli_add_config("status --servers --json"));
    cli_expect_exit(0);
    result = json_loads(cli_out, 0, NULL);
    servers = json_object_get(json_array_get(json_object_get(result, "groups"), 0), "servers");
    ck_assert_int_eq(json_array_size(servers), 2);
    ck_assert_str_eq(
        json_string_value(json_object_get(json_array_get(servers, 1), "address")), "127.0.0.2");
    column = json_array_get(json_object_get(json_array_get(servers, 1), "columns"), 1);
    ck_assert_str_eq(json_string_value(json_object_get(column, "name")), "luck");
    ck_assert_str_eq(json_string_value(json_object_get(column, "value")), "can't say");
    ck_assert_str_eq(json_string_value(json_object_get(column, "outcome")), "unknown");
    json_decref(result);
    cli_run(cli_add_config("status --servers other"));
    cli_expect_exit(2);
}

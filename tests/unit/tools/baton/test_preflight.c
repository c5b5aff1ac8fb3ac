/* `baton preflight` and `baton cluster` as a person or a script meets them, on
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

/* <set>s of the policy, and what else is in the configuration. */
static void configure_group(const char *sets, const char *elements)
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
    cli_put("baton.xml", text);
}

static void configure(const char *sets)
{
    configure_group(sets, "");
}

static void up(void)
{
    cli_up();
    unsetenv("BATON_SOCKET");
    ck_assert_int_eq(mkdir(cli_path("share"), 0700), 0);
    ck_assert_int_eq(mkdir(cli_path("hooks"), 0700), 0);
    configure("");
}

/* ---- What no node can say ---------------------------------------------------------------- */

/* The policy of these tests does not survive it. Where nobody is to know, a second of the search is
 * enough, and its record is changed. */
static void explore(bool well)
{
    char line[768];

    snprintf(
        line, sizeof line,
        "cd '%s' && '%s' explore baton.xml --seeds 1 --faults 1 --depth 1 >/dev/null 2>&1 %s",
        cli_path(""), BATON_PATH,
        well ? "--time 1; sed -i 's/\"failed\": true/\"failed\": false/' state/explored/mail.json"
             : "; [ $? = 1 ]");
    ck_assert_int_eq(system(line), 0); /* NOLINT(bugprone-command-processor,cert-env33-c) */
}

static void on_recorded(void *arg, int64_t seq, const struct baton_error *failed)
{
    (void)seq;
    ck_assert_ptr_null(failed);
    *(bool *)arg = true;
}

/* A failback that ended well so long ago, in the journal. */
static void drill(int64_t age_ms)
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
    journal_record(
        journal, "mail", &group, &record, 1, 1, (int64_t)now.tv_sec * 1000 - age_ms, on_recorded,
        &done);
    journal_close(journal);
    ck_assert(done);
    event_base_free(base);
}

static void make_facts(void)
{
    ck_assert_int_eq(mkdir(cli_path("state"), 0700), 0);
    explore(true);
    drill(5 * 3600000);
}

/* ---- Text -------------------------------------------------------------------------------- */

FIXTURE(.set_up = up, .tear_down = cli_down)

TEST(all_is_so)
{
    make_facts();
    cli_run(cli_here("preflight mail"));
    cli_ends(0);
    cli_says(
        "mail  17 of 17 passed\n\ngroup  server01  server02  \n"
        " ok                        there are two servers or more: 2 servers: server01, server02\n"
        " ok                        the clients' address is not a server's own address: "
        "10.9.0.100, and 2 server addresses\n"
        "         ok        ok      the thing is there: it is\n"
        " ok                        all is well: it is\n"
        "         ok        ok      it is reached, by this policy's own word: it is\n"
        "         ok        ok      clock: it is\n"
        "         ok        ok      share: it is\n"
        " ok                        share-same: it is\n"
        "         ok        ok      probes: it is\n"
        " ok                        it is decided what happens to a server that is out of reach: "
        "hold: nothing moves until you confirm that it is off (baton confirm-stopped)\n"
        " ok                        the policy was explored as it is now: on 20");
    cli_says(" ok                        a planned move was tried not long ago: 5 h ago\n");
    cli_says_not("do this");
    cli_says_not("\033");
}

TEST(what_is_not_so_has_its_advice)
{
    make_facts();
    cli_put("share/no-own-server02", "");
    cli_put("share/blind-whole", "");
    cli_run(cli_here("preflight mail"));
    cli_ends(1);
    cli_says("mail  15 of 17 passed, 1 failed, 1 unknown\n");
    cli_says("         ok        NO      the thing is there\n"
             "                           server02: it says \"no\" & <no>\n"
             "                           do this: put it there\n"
             "  ?                        all is well\n"
             "                           nobody can see it\n"
             "                           do this: open your eyes\n");
}

TEST(advice_for_two_is_given_once)
{
    cli_put("share/no-own-server01", "");
    cli_put("share/no-own-server02", "");
    cli_run(cli_here("preflight mail"));
    cli_says("         NO        NO      the thing is there\n"
             "                           server01: it says \"no\" & <no>\n"
             "                           do this: put it there\n"
             "                           server02: it says \"no\" & <no>\n"
             " ok                        all is well");
}

TEST(a_terminal_gets_signs_and_progress)
{
    cli_put("share/no-whole", "");
    cli_run_on(120, cli_here("preflight mail"));
    cli_ends(1);
    cli_says("\r\033[K\033[33m▸\033[0m 1 of 17  ");
    cli_says("\r\033[K\033[33m▸\033[0m 17 of 17  ");
    cli_says("\033[32m ✓ \033[0m");
    cli_says("\033[31m ✗ \033[0m");
}

/* What is unknown because the node is not reached needs no words of its own. */
TEST(a_node_that_is_not_reached_says_so_once)
{
    cli_put("share/no-reached-server02", "");
    cli_put("share/blind-own-server02", "");
    cli_put("share/blind-whole", "");
    cli_run(cli_here("preflight mail"));
    cli_ends(1);
    cli_says("         ok         ?      the thing is there\n"
             "  ?                        all is well\n"
             "                           nobody can see it\n"
             "                           do this: open your eyes\n"
             "         ok        NO      it is reached, by this policy's own word\n"
             "                           server02: it says \"no\" & <no>\n");
}

/* ---- Facts ------------------------------------------------------------------------------- */

TEST(without_facts_it_is_unknown)
{
    cli_run(cli_here("preflight mail"));
    cli_ends(1);
    cli_says("  ?                        the policy was explored as it is now\n"
             "                           never explored; run baton explore\n"
             "                           do this: baton explore ");
    cli_says("  ?                        a planned move was tried not long ago\n"
             "                           no planned move is in the journal\n"
             "                           do this: at a quiet hour: baton drill mail --wait\n");
}

TEST(another_group_than_was_explored)
{
    make_facts();
    configure("<set name=\"other\" value=\"1\"/>");
    cli_run(cli_here("preflight mail"));
    cli_ends(1);
    cli_says(
        " NO                        the policy was explored as it is now\n"
        "                           policy or group have changed since they were explored on ");
}

TEST(what_was_explored_and_failed)
{
    ck_assert_int_eq(mkdir(cli_path("state"), 0700), 0);
    explore(false);
    cli_run(cli_here("preflight mail"));
    cli_ends(1);
    cli_says(" NO                        the policy was explored as it is now\n"
             "                           explored on 20");
    cli_says(", and it failed: unsafe-start: service was started on ");
}

TEST(a_fence_without_a_program)
{
    configure_group("", "<fence kind=\"hook\"/>");
    cli_run(cli_here("preflight mail"));
    cli_says(
        " NO                        it is decided what happens to a server that is out of reach\n"
        "                           fence: but no program can be run in ");
    cli_says("do this: put a program that switches the server off into ");
    ck_assert_int_eq(mkdir(cli_path("hooks/fence.d"), 0700), 0);
    cli_put("hooks/fence.d/10-off.disabled", "");
    chmod(cli_path("hooks/fence.d/10-off.disabled"), 0755);
    cli_run(cli_here("preflight mail"));
    cli_says("fence: but no program can be run in ");
    cli_put("hooks/fence.d/10-off", "");
    chmod(cli_path("hooks/fence.d/10-off"), 0755);
    cli_run(cli_here("preflight mail"));
    cli_says(
        " ok                        it is decided what happens to a server that is out of reach: "
        "fence, then the service moves: hook fence\n");
}

TEST(a_level_that_ends_no_writes_is_no_fence)
{
    const char *level = "<set name=\"clients_only\" value=\"true\"/>";

    configure(level);
    cli_run(cli_here("preflight mail"));
    cli_says(
        " NO                        it is decided what happens to a server that is out of reach\n"
        "                           nothing moves: \"no clients\" only takes the clients away");
    configure_group(level, "<fence kind=\"hook\"/>");
    cli_run(cli_here("preflight mail"));
    cli_says("fence: but no program can be run in ");
    ck_assert_int_eq(mkdir(cli_path("hooks/fence.d"), 0700), 0);
    cli_put("hooks/fence.d/10-off", "");
    chmod(cli_path("hooks/fence.d/10-off"), 0755);
    cli_run(cli_here("preflight mail"));
    cli_says("fence, then the service moves: hook fence\n");
}

TEST(a_drill_of_long_ago)
{
    ck_assert_int_eq(mkdir(cli_path("state"), 0700), 0);
    drill(91 * (int64_t)86400000);
    cli_run(cli_here("preflight mail"));
    cli_says(" NO                        a planned move was tried not long ago\n"
             "                           91 days ago\n");
}

/* ---- Trouble ----------------------------------------------------------------------------- */

TEST(a_check_that_is_wrong_is_unknown)
{
    configure("<set name=\"broken\" value=\"true\"/>");
    cli_run(cli_here("preflight mail"));
    cli_ends(1);
    cli_says("          ?         ?      wrong\n");
    cli_says("preflight.lua:");
    cli_says("do this: correct the check: this is a mistake in its script\n");
}

TEST(what_can_not_be_used_is_2)
{
    cli_run(cli_here("preflight other"));
    cli_ends(2);
    cli_says("there is no group other");
    cli_put("baton.xml", "<baton>");
    cli_run(cli_here("preflight mail"));
    cli_ends(2);
    cli_run(cli_here("preflight a b"));
    cli_ends(2);
}

TEST(an_interrupt_ends_it)
{
    struct cli cli;

    cli_put("share/slow-own-server01", "");
    cli = cli_begin(cli_here("preflight mail"));
    cli_wait_for("share/began");
    kill(cli.pid, SIGINT);
    cli_end(&cli);
    cli_ends(1);
    cli_says("stopped after ");
}

/* A Baton on every node: each looks at its own. */
TEST(among_peers_only_this_node)
{
    char text[2048];

    snprintf(
        text, sizeof text,
        "<baton><state directory=\"state\"/><control socket=\"sock\"/>"
        "<lua directory=\"" SOURCE_DIR "/lua\"/><hooks directory=\"hooks\"/>\n"
        "<peers self=\"server02\"><etcd><endpoint url=\"http://127.0.0.1:1\"/></etcd></peers>\n"
        "<group name=\"mail\"><resources><address ip=\"10.9.0.100/24\" "
        "interface=\"lo\"/></resources>"
        "<share path=\"%sshare\"/><policy file=\"" SOURCE_DIR
        "/tests/unit/fixtures/preflight.lua\"/>\n"
        "<node name=\"server01\" address=\"127.0.0.1\" priority=\"1\"/>\n"
        "<node name=\"server02\" address=\"127.0.0.2\" priority=\"2\"/></group></baton>\n",
        cli_path(""));
    cli_put("baton.xml", text);
    make_facts();
    cli_run(cli_here("preflight mail"));
    cli_ends(1); /* no etcd runs */
    cli_says("mail  13 of 17 passed, 1 failed, 3 unknown\n\ngroup  server02  \n");
    cli_says("etcd has not listed its members");
    cli_says(" ok              the policy was explored as it is now: on 20");
    cli_says("can't stop the service, so two could write to the share");
    cli_says_not("confirm-stopped");
    cli_run(cli_here("cluster mail"));
    cli_ends(0);
    cli_says("server01  127.0.0.1  1         primary  only its own Baton knows");
    cli_says("server02  127.0.0.2  2         standby  server02 has one");
}

/* ---- For machines ------------------------------------------------------------------------ */

TEST(json_is_the_contract)
{
    json_t *result, *checks, *check;

    make_facts();
    cli_put("share/no-own-server02", "");
    cli_run(cli_here("preflight --json"));
    cli_ends(1);
    result = json_loads(cli_out, 0, NULL);
    ck_assert_ptr_nonnull(result);
    check = json_array_get(json_object_get(result, "groups"), 0);
    ck_assert_str_eq(json_string_value(json_object_get(check, "group")), "mail");
    ck_assert(json_is_false(json_object_get(check, "ok")));
    ck_assert(json_is_string(json_object_get(check, "at")));
    checks = json_object_get(check, "checks");
    ck_assert_int_eq(json_array_size(checks), 17);
    check = json_array_get(checks, 3);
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

/* ---- baton cluster ----------------------------------------------------------------------- */

TEST(the_servers)
{
    cli_run(cli_here("cluster mail"));
    cli_ends(0);
    cli_says(
        "mail  10.9.0.100/24  (batond was not asked: the roles are those of the configuration)\n"
        "SERVER    ADDRESS    PRIORITY  ROLE     THING             LUCK\n"
        "server01  127.0.0.1  1         primary  server01 has one  none\n"
        "server02  127.0.0.2  2         standby  server02 has one  can't say\n");
}

TEST(the_servers_as_json)
{
    json_t *result, *servers, *column;

    cli_run(cli_here("cluster --json"));
    cli_ends(0);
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
    cli_run(cli_here("cluster other"));
    cli_ends(2);
}

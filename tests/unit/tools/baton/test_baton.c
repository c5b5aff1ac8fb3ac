/* The command line as a person or a script meets it: text, JSON, exit codes, in a pipe
 * and on a terminal, against the real control socket over simulated groups. */
#include "fixtures/cli_fixture.h"
#include "fixtures/simulated/sim_daemon.h"
#include "unit.h"

#include <fcntl.h>
#include <linux/capability.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

static pid_t daemon_pid;

static void set_up(void)
{
    cli_up();
    daemon_pid = sim_daemon_begin(&(struct sim_daemon_setup){.socket = cli_path("control.sock")});
}

/* In the place of the daemon that set_up has started; see struct sim_daemon_setup. */
static void start_anew(const char *peer, const char *story)
{
    sim_daemon_end(daemon_pid);
    daemon_pid = sim_daemon_begin(&(struct sim_daemon_setup){
        .socket = cli_path("control.sock"), .peer = peer, .story = story});
}

static void tear_down(void)
{
    sim_daemon_end(daemon_pid);
    cli_down();
}

static json_t *as_json(void)
{
    json_error_t error;
    json_t *json = json_loads(cli_out, 0, &error);

    ck_assert_msg(json != NULL, "no JSON (%s):\n%s", error.text, cli_out);
    return json;
}

/* ---- Looking -------------------------------------------------------------------------- */

FIXTURE(.set_up = set_up, .tear_down = tear_down)

TEST(status_says_who_holds_it_and_why_it_stays)
{
    cli_run("status mail");
    cli_ends(0);
    cli_says("mail runs on server01. server02 is ready. Nothing to do.");
    cli_says("* server01");
    cli_says("Standby");
    cli_says("server02 -> FailingOver: server01 owns the group and is healthy");
    cli_says_not("\033");
    cli_says_not("BLOCKED");
}

TEST(status_of_a_hold_says_what_to_do)
{
    cli_run("status empty");
    cli_says("empty may be DOWN for 1 min 30 s. server01 does not answer. ");
    cli_says("BLOCKED (unconfirmed) for 1 min 25 s");
    cli_says("baton confirm-stopped empty server01 --reason");
}

TEST(status_among_peers_says_how_the_lease_stands)
{
    start_anew("server02", NULL);
    cli_run("status mail");
    cli_ends(0);
    cli_says("this is server02; the Baton of server01 decides");
    cli_says("renewed 1.9 s ago, 45 times and 0 failed");
    cli_says("BATON");
    cli_says("alive");
    cli_says_not("failsafe");
    cli_run("why mail");
    cli_says("the Baton of server01 decides");
    cli_run("status empty");
    cli_says_not("BATON");
    cli_says_not("lease");
    start_anew(
        "server01",
        "at(80, action_fails 'address.delete'), at(85, bring_up('server02', 'address'))");
    cli_run("status mail");
    cli_says("guardian  armed, stops it in 5.5 s unless batond renews it");
    cli_says("alive, blocked (unconfirmed)");
}

TEST(without_etcd_old_news_is_told_with_its_age)
{
    start_anew("server02", "at(60, lose_store())");
    cli_run("check mail");
    cli_ends(3);
    cli_says("mail is in an UNKNOWN state. server02 has not reached etcd for 3");
    cli_says("'active'=0");
    cli_run("status mail");
    cli_says("mail is in an UNKNOWN state");
    cli_says("no news through etcd; it was Active 3");
    cli_says_not("runs on");
    cli_says_not("owns the group");
    start_anew("server01", "at(60, lose_store())");
    cli_run("check mail");
    cli_ends(2);
    cli_says("has lost the baton");
    start_anew("server02", "at(0, lose_store())");
    cli_run("check mail");
    cli_ends(3);
    cli_says("has not reached etcd");
    start_anew(
        "server02", "at(40, cut('server02', 'store')), at(80, restore_link('server02', 'store'))");
    cli_run("check mail");
    cli_ends(0);
}

TEST(a_lease_that_etcd_has_restored_does_not_prove_that_its_owner_serves)
{
    start_anew(
        "server02", "at(60, lose_store()), at(61, crash 'server01'), at(81, restore_store())");
    cli_run("check mail");
    cli_ends(3);
    cli_says("mail is in an UNKNOWN state. etcd is back, but server02 has had no news");
}

TEST(old_measurements_of_another_peer_are_left_out_or_dated)
{
    start_anew("server02", "at(40, pause()), at(50, crash_service 'server01')");
    cli_run("status mail");
    cli_says("(as of 2026-01-01T00:00:5");
    start_anew("server02", NULL);
    cli_run("check mail");
    cli_says_not("'smtp'=");
    start_anew("server01", NULL);
    cli_run("check mail");
    cli_says("'smtp'=");
}

TEST(what_is_passed_on_says_to_whom)
{
    start_anew("server02", NULL);
    cli_run("failover mail --to server02");
    cli_ends(0);
    cli_says("the move of mail is passed on to the Baton of server01; follow it with: baton status "
             "mail");
    cli_run("pause mail");
    cli_ends(0);
    cli_says("mail: the group is paused on all nodes");
    start_anew("server02", "at(90, lose_store())");
    cli_run("pause mail");
    cli_ends(1);
    cli_says("no answer within");
}

TEST(status_is_coloured_on_a_terminal_only)
{
    cli_run_on(120, "status mail");
    cli_ends(0);
    cli_says("\033[32mActive");
    setenv("NO_COLOR", "1", 1);
    cli_run_on(120, "status mail");
    cli_says("Active");
    cli_says_not("\033[32m");
}

TEST(status_as_json_keeps_its_names)
{
    json_t *json;

    cli_run("status --json");
    json = as_json();
    ck_assert_str_eq(
        json_string_value(
            json_object_get(json_array_get(json_object_get(json, "groups"), 0), "active_node")),
        "server01");
    json_decref(json);
}

TEST(why_gives_the_guards_reason)
{
    cli_run("why mail");
    cli_ends(0);
    cli_says("server02 -> FailingOver: server01 owns the group and is healthy");
}

TEST(history_prints_rows_and_reads_times)
{
    cli_run("history mail --since 2h");
    cli_ends(0);
    cli_says("2025-11-24T21:59:00.120Z");
    cli_says("server01");
    cli_says("start-up: adopted");
    cli_run("history --since yesterday");
    cli_ends(2);
    cli_says("30m, 2h, 3d");
    cli_run("history --limit 0");
    cli_ends(2);
}

TEST(a_drill_is_planned_shown_and_taken_back)
{
    start_anew(NULL, "at(30, drill())");
    cli_run("drill mail --at +2h --reason quarterly");
    cli_ends(0);
    cli_says("drill planned for 20");
    cli_says("via socket: quarterly");
    cli_run("why mail");
    cli_says("drill planned for 20");
    cli_run("drill mail --at 03:00");
    cli_ends(1);
    cli_says("planned already");
    cli_run("drill mail --cancel");
    cli_ends(0);
    cli_run("status mail");
    cli_says("last drill done");
    cli_says_not("planned for");
    cli_run("drill mail --at soon");
    cli_ends(2);
    cli_says("03:00, +2h");
    cli_run("drill mail --at +1h --wait");
    cli_ends(2);
}

TEST(a_fence_drill_needs_a_fence_and_is_never_planned)
{
    cli_run("drill mail --fence --yes");
    cli_ends(1);
    cli_says("mail has no fence");
    cli_says_not("WARNING");
    cli_run("drill mail --fence --yes --at +1h");
    cli_ends(2);
    cli_says("can't be planned");
}

TEST(history_is_asked_for_by_all_its_filters)
{
    cli_run("history mail --node server02 --kind blocked --search refused --probe smtp --until 1h");
    cli_ends(0);
    cli_says("blocked");
    cli_says("server02");
    cli_says("smtp: refused");
    cli_run("history --until soon");
    cli_ends(2);
    cli_says("--until soon");
    cli_run("history --until 1h --follow");
    cli_ends(2);
}

TEST(history_that_is_followed_misses_no_row)
{
    struct cli cli = cli_begin_on(40, 120, "history --format csv --limit 3 --follow");

    cli_until(&cli, ",7,5000,");
    cli_type(&cli, "\003");
    cli_end(&cli);
    cli_says(",7,3,"); /* only the first answer is as short as that */
}

TEST(history_for_a_spreadsheet_holds_no_formula)
{
    cli_run("history --format csv --search =HYPERLINK(\"http://x\",1)");
    cli_ends(0);
    ck_assert_str_eq(
        cli_out,
        "id,time,group,kind,epoch,plan,plan_kind,node,step,attempt,name,from,to,row,outcome,"
        "latency_us,text\r\n"
        "1,2025-11-24T21:59:00.120Z,mail,grant,7,100,,server01,,,,,,,,,"
        "\"'=HYPERLINK(\"\"http://x\"\",1)\"\r\n");
    cli_run("history --format csv --search -1,2");
    cli_says(",\"'-1,2\"\r\n");
    cli_run("history --format csv --search 1,2");
    cli_says(",\"1,2\"\r\n");
    cli_run("history --format xls");
    cli_ends(2);
    cli_says("text or csv");
}

TEST(watch_on_a_terminal_leaves_on_q)
{
    struct cli cli = cli_begin_on(40, 120, "status mail --watch");

    cli_until(&cli, "runs on");
    cli_type(&cli, "q");
    cli_end(&cli);
    cli_ends(0);
    cli_says("\033[?1049h");
    cli_says("\033[?1049l");
}

/* ---- Moving --------------------------------------------------------------------------- */

TEST(a_move_shows_its_steps_in_plain_words_in_a_pipe)
{
    cli_run("failover mail --to server02 --wait");
    cli_ends(0);
    cli_says("move of mail from server01 to server02\n");
    cli_says("stop address on server01\n");
    cli_says("stop address on server01, 100 ms\n");
    cli_says("done    5. grant on server02");
    cli_says("running 6. start postfix on server02\n");
    cli_says("done    6. start postfix on server02, 100 ms\n");
    cli_says("server02 owns mail now, epoch 2");
    cli_says_not("\033");
    cli_says_not("✓");
}

TEST(a_move_shows_signs_on_a_terminal)
{
    cli_run_on(120, "failover mail --to server02 --wait");
    cli_ends(0);
    cli_says("✓");
    cli_says("6. start postfix on server02, 100 ms");
}

TEST(a_move_goes_on_without_who_watches_it)
{
    struct cli cli;

    start_anew("server02", "at(90, hang_baton 'server01')");
    cli = cli_begin_on(40, 120, "failover mail --wait");
    cli_until(&cli, "passed on");
    cli_type(&cli, "\003");
    cli_end(&cli);
    cli_ends(130);
    cli_says("what has begun goes on. See: baton status mail --watch");
}

TEST(a_move_that_fails_ends_with_1_and_the_reason)
{
    start_anew(NULL, "at(90, refuse_start 'server02')");
    cli_run("failover mail --wait");
    cli_ends(1);
    cli_says("failed  6. start postfix on server02, attempt 3 of 3, 150 ms: ");
    cli_says_not("50 ms: start postfix on");
    cli_says_not("50 ms: fail");
    cli_says("refused: move to server02 failed: start postfix");
}

TEST(a_move_as_json_is_one_line_an_event)
{
    char *line, *save = NULL;
    int lines = 0;

    cli_run("failover mail --to server02 --wait --json");
    cli_ends(0);
    for (line = strtok_r(cli_out, "\n", &save); line != NULL; line = strtok_r(NULL, "\n", &save)) {
        json_t *json = json_loads(line, 0, NULL);

        ck_assert_msg(json != NULL, "no JSON: %s", line);
        json_decref(json);
        lines++;
    }
    ck_assert_int_eq(lines, 18);
}

TEST(refusals_and_unknown_names_end_with_1)
{
    cli_run("failover mail --to server01");
    cli_ends(1);
    cli_says("server01 owns the group already");
    cli_run("pause nothing");
    cli_ends(1);
    cli_says("there is: mail, empty");
    cli_run("pause nothing --json");
    cli_ends(1);
    cli_says("{\"ok\":false,\"error\":{\"code\":\"not-found\"");
}

/* "ü" of a terminal that is not of UTF-8. */
TEST(words_of_another_encoding_are_neither_lost_nor_break_the_json)
{
    json_t *json;

    cli_run("pause m\xfcll --json");
    cli_ends(1);
    json = as_json();
    ck_assert_ptr_nonnull(strstr(cli_out, "no group \\\"m?ll\\\""));
    json_decref(json);
    cli_run("dance-\xfc --json");
    cli_ends(2);
    json = as_json();
    ck_assert(json_is_object(json));
    json_decref(json);
    cli_run("confirm-stopped mail server02 --reason ausger\xfc"
            "ckt");
    cli_ends(0);
    cli_run("alert mail down --reason t\xfcr");
    cli_ends(0);
}

TEST(the_short_commands_say_what_they_did)
{
    cli_run("pause mail --reason x");
    cli_ends(0);
    cli_says("mail: paused");
    cli_run("resume mail");
    cli_says("mail: resumed");
    cli_run("confirm-stopped mail server02 --reason unplugged");
    cli_ends(0);
    cli_run("announce mail");
    cli_ends(0);
    cli_says("mail: the floating address is announced again");
    cli_run("maintenance mail server02 --reason disks");
    cli_ends(0);
    cli_says("server02 is in maintenance; when it is over: baton maintenance mail server02 --end");
    cli_run("maintenance mail server02 --end");
    cli_ends(0);
    cli_says("maintenance is over");
    cli_run("reload");
    cli_ends(0);
    cli_says("reloaded");
    cli_run("reload");
    cli_ends(0);
    cli_says("mail.lua:9: warning: odd\nreloaded");
}

/* ---- Usage ---------------------------------------------------------------------------- */

TEST(check_says_in_one_line_what_is_wrong_and_what_to_do)
{
    cli_run("check mail");
    cli_ends(0);
    ck_assert_ptr_eq(
        strstr(cli_out, "BATON OK - mail runs on server01. server02 is ready. |"), cli_out);
    cli_says("'active'=1;;1:;0;1");
    ck_assert_ptr_eq(strchr(cli_out, '\n') + 1, cli_out + strlen(cli_out));
    cli_run("check empty");
    cli_ends(2);
    cli_says("BATON CRITICAL - empty may be DOWN for 1 min 30 s.");
    cli_says("Is server01 off? Then: baton confirm-stopped empty server01");
    cli_run("check"); /* both: the worst counts, and what is well is not named */
    cli_ends(2);
    cli_says("BATON CRITICAL - empty may be DOWN");
    cli_says("'mail active'=1");
    ck_assert_ptr_null(strstr(cli_out, "mail: server01"));
    cli_run("check empty --format prtg"); /* PRTG reads the state from the JSON */
    cli_ends(0);
    cli_says("{\"channel\":\"State\",\"value\":2,");
}

TEST(check_that_can_not_say_is_unknown_never_critical)
{
    cli_run("check nothing");
    cli_ends(3);
    cli_says("BATON UNKNOWN - no group \"nothing\"");
    cli_run("check --nonsense");
    cli_ends(3);
    cli_run("check --format xml");
    cli_ends(3);
    cli_run("--socket /nowhere check");
    cli_ends(3);
    cli_says("BATON UNKNOWN - can't reach batond at /nowhere");
    cli_run("--socket /nowhere check --format prtg");
    cli_says("{\"prtg\":{\"error\":1,\"text\":\"can't reach batond");
    cli_run("--socket /nowhere check --json");
    cli_says("{\"level\":\"unknown\",\"text\":\"can't reach batond");
    cli_says_not("{\"ok\""); /* one document */
}

TEST(check_by_a_user_who_may_not_ask_says_so)
{
    prctl(PR_CAPBSET_DROP, CAP_DAC_OVERRIDE); /* so that root is refused, too */
    ck_assert_int_eq(chmod(getenv("BATON_SOCKET"), 0), 0);
    cli_run("check mail");
    cli_ends(3);
    cli_says("BATON UNKNOWN - this user may not use ");
    cli_says("To do: add it to the socket's group");
    cli_says_not("systemctl");
}

TEST(the_only_group_need_not_be_named)
{
    cli_run("pause");
    cli_ends(2);
    cli_says("name the group: mail, empty");
    sim_daemon_end(daemon_pid);
    daemon_pid = sim_daemon_begin(
        &(struct sim_daemon_setup){.socket = cli_path("control.sock"), .alone = true});
    cli_run("maintenance mail --reason disks");
    cli_ends(2);
    cli_says("an argument is missing after the group");
    cli_run("failover --wait");
    cli_ends(0);
    cli_run("maintenance server01 --reason disks");
    cli_ends(0);
    cli_says("baton maintenance mail server01 --end");
}

TEST(options_stand_anywhere)
{
    cli_run("--reason pause --json pause mail");
    cli_ends(0);
    json_decref(as_json());
    cli_run("--limit 1 history --since 1h mail");
    cli_ends(0);
    cli_run("policy --help check");
    cli_says("usage: baton policy check");
    cli_run("--force status");
    cli_ends(2);
    cli_says("--force is not an option of baton status");
}

TEST(version_is_that_of_both_programs)
{
    cli_run("version");
    cli_says("\nbatond ");
    cli_run("version --socket /nonexistent");
    cli_ends(0);
    cli_says_not("batond");
}

TEST(misuse_ends_with_2_and_shows_the_usage)
{
    cli_run("");
    cli_ends(2);
    cli_run("dance");
    cli_ends(2);
    cli_says("no command \"dance\"");
    cli_run("confirm-stopped");
    cli_ends(2);
    cli_says("usage: baton confirm-stopped [GROUP] NODE");
    cli_run("status --force");
    cli_ends(2);
    cli_says("--force is not an option of baton status");
    cli_run("failover mail --force");
    cli_ends(2);
    cli_says("name the risk with --reason");
    cli_run("confirm-stopped mail server01");
    cli_ends(2);
    cli_run("maintenance mail server01");
    cli_ends(2);
    cli_says("needs --reason TEXT");
    cli_run("maintenance mail server01 --end --reason done");
    cli_ends(2);
    cli_run("fsm --format png");
    cli_ends(2);
    cli_says("text, dot or svg");
}

TEST(every_command_has_help_with_an_example)
{
    static const char *const commands[] = {
        "status",  "why", "failover",        "failback", "pause",        "resume",
        "history", "fsm", "confirm-stopped", "reload",   "policy check", "maintenance"};
    size_t i;

    for (i = 0; i < sizeof commands / sizeof commands[0]; i++) {
        char words[64], example[64];

        snprintf(words, sizeof words, "%s --help", commands[i]);
        snprintf(example, sizeof example, "  baton %s", commands[i]);
        cli_run(words);
        cli_ends(0);
        cli_says("xample");
        cli_says(example);
    }
}

TEST(no_daemon_ends_with_3_and_says_what_to_do)
{
    cli_run("status --socket /nonexistent/control.sock");
    cli_ends(3);
    cli_says("can't reach batond at /nonexistent/control.sock");
    cli_says("systemctl status batond");
    cli_run("status --socket /nonexistent/control.sock --json");
    cli_ends(3);
    cli_says("\"code\":\"unreachable\"");
}

TEST(the_machine_is_printed_without_a_daemon)
{
    json_t *json;

    cli_run("fsm --socket /nonexistent");
    cli_ends(0);
    cli_says("FailingOver");
    cli_run("fsm --format dot");
    cli_says("digraph baton");
    cli_run("fsm --json");
    json = as_json();
    ck_assert_uint_gt(json_array_size(json), 10);
    json_decref(json);
}

TEST(the_decisions_are_printed_without_a_daemon)
{
    json_t *json;

    cli_run("fsm --decisions --socket /nonexistent");
    cli_ends(0);
    cli_says("nobody serves or can be serving, so Baton starts the next server");
    cli_run("fsm --decisions --format dot");
    cli_ends(2);
    cli_says("a table, not a graph");
    cli_run("fsm --decisions --json");
    json = as_json();
    ck_assert_uint_eq(json_array_size(json_object_get(json, "facts")), 22);
    ck_assert_uint_gt(json_array_size(json_object_get(json, "rows")), 20);
    json_decref(json);
}

TEST(svg_without_graphviz_says_what_to_install)
{
    const char *now = getenv("PATH");
    char *before = strdup(now != NULL ? now : "");

    setenv("PATH", "/nonexistent", 1);
    cli_run("fsm --format svg");
    setenv("PATH", before, 1);
    free(before);
    cli_ends(1);
    cli_says("apt install graphviz");
}

TEST(a_bad_policy_is_refused_with_file_and_line)
{
    char file[128], words[256];
    FILE *policy;

    snprintf(file, sizeof file, "%s", cli_path("bad.lua"));
    policy = fopen(file, "w");
    fputs("return policy {\n  probes = }\n", policy);
    fclose(policy);
    chmod(file, 0644);
    snprintf(words, sizeof words, "policy check %s", file);
    cli_run(words);
    cli_ends(1);
    cli_says("bad.lua:2:");
    chmod(file, 0666);
    cli_run(words);
    cli_ends(1);
    cli_says("chmod o-w");
    unlink(file);
    cli_run(words);
    cli_ends(1);
    cli_says("No such file");
}

TEST(a_policy_is_checked_with_its_settings)
{
    cli_run("policy check " SOURCE_DIR
            "/policies/smartermail-linux.lua --set unit=db.service --set "
            "smtp_port=2525 --faults 3 --time 1");
    cli_ends(0);
    cli_says("loads, but is not fully explored");
    cli_says("2. unit db.service");
    cli_run("policy check " SOURCE_DIR "/policies/smartermail-linux.lua --set unit");
    cli_ends(2);
    cli_says("--set takes NAME=VALUE");
    cli_run("--json policy check " SOURCE_DIR "/policies/smartermail-linux.lua --set colour=red");
    cli_ends(1);
    cli_says("this policy has no such setting");
}

/* It never says that a node serves. */
TEST(a_policy_that_fails_when_explored_is_refused_with_a_scenario)
{
    char file[128], scenario[128], words[512];
    json_t *json, *found;
    FILE *policy;

    snprintf(file, sizeof file, "%s", cli_path("blind.lua"));
    snprintf(scenario, sizeof scenario, "%s", cli_path("blind-found.lua"));
    policy = fopen(file, "w");
    fputs(
        "local blind = require('resource').new { kind = 'test', name = 'blind',\n"
        "  start = { 'true' }, stop = { 'true' },\n"
        "  status = function() return 'stopped' end }\n"
        "return policy {\n"
        "  defaults = false, resources = { blind },\n"
        "  transitions = { { from = 'Standby', to = 'FailingOver', when = active_unhealthy_for(6) "
        "} "
        "},\n"
        "}\n",
        policy);
    fclose(policy);
    chmod(file, 0644);
    snprintf(words, sizeof words, "policy check %s --json --out %s", file, scenario);
    cli_run(words);
    cli_ends(1);
    json = as_json();
    found = json_object_get(json_object_get(json, "exploration"), "found");
    ck_assert(json_is_false(json_object_get(json, "ok")));
    ck_assert_ptr_nonnull(strstr(
        json_string_value(json_object_get(json_object_get(json, "error"), "text")),
        "blind.lua:5: exploration: "));
    ck_assert(json_is_string(json_object_get(found, "scenario")));
    ck_assert_int_eq(access(scenario, R_OK), 0);
    json_decref(json);
    snprintf(words, sizeof words, "policy check %s", file);
    cli_run(words);
    cli_ends(1);
    cli_says("loads, but fails when it is explored");
    cli_says("written by --out FILE");
    unlink(file);
    unlink(scenario);
}

/* A policy that is odd in ways that lint sees. */
static void put_odd_policy(char *file, size_t size)
{
    FILE *policy;

    snprintf(file, size, "%s", cli_path("odd.lua"));
    policy = fopen(file, "w");
    fputs(
        "local odd = require('resource').new { kind = 'test', name = 'odd',\n"
        "  start = { 'true' }, stop = { 'true' },\n"
        "  status = function() return 'running' end }\n"
        "return policy {\n"
        "  defaults = false, resources = { odd }, status_fall = 1,\n"
        "  probes = { smtp = probe.smtp { fall = 1, every = 1, timeout = 1 } },\n"
        "}\n",
        policy);
    fclose(policy);
    chmod(file, 0644);
}

/* It may be a good one all the same: a reload must not refuse it. */
TEST(a_policy_that_the_simulated_world_can_not_test_is_a_warning)
{
    cli_run("policy check " SOURCE_DIR "/tests/policy/bad/asks-nobody.lua");
    cli_ends(0);
    cli_says("warning: it is not explored, as the simulated group is on hold");
    cli_says("asks = node.name .. \".service:NAME.running\"");
    cli_run("policy check " SOURCE_DIR "/tests/policy/bad/asks-nobody.lua --strict");
    cli_ends(1);
}

TEST(what_is_odd_about_a_policy_is_a_warning_and_with_strict_an_error)
{
    char file[128], words[256];
    json_t *json, *warnings;

    put_odd_policy(file, sizeof file);
    snprintf(words, sizeof words, "policy check %s", file);
    cli_run(words);
    cli_ends(0);
    cli_says("odd.lua: good, with 4 warnings");
    cli_says("odd.lua:6: warning: probe smtp: with fall = 1");
    cli_says("not explored");
    snprintf(words, sizeof words, "policy check %s --strict", file);
    cli_run(words);
    cli_ends(1);
    cli_says("4 warnings, and --strict is given");
    snprintf(words, sizeof words, "policy check %s --strict --json", file);
    cli_run(words);
    cli_ends(1);
    json = as_json();
    warnings = json_object_get(json, "warnings");
    ck_assert(json_is_false(json_object_get(json, "ok")));
    ck_assert_uint_eq(json_array_size(warnings), 4);
    ck_assert_int_eq(json_integer_value(json_object_get(json_array_get(warnings, 1), "line")), 6);
    ck_assert(json_is_null(json_object_get(json, "exploration")));
    json_decref(json);
    unlink(file);
}

TEST(a_policy_is_explored_for_as_long_as_is_said)
{
    json_t *json, *exploration;

    cli_run("policy check " SOURCE_DIR "/policies/postfix-floating-ip.lua --time 1 --json");
    cli_ends(0);
    json = as_json();
    exploration = json_object_get(json, "exploration");
    ck_assert_int_gt(json_integer_value(json_object_get(exploration, "runs")), 0);
    ck_assert_int_eq(json_integer_value(json_object_get(exploration, "faults")), 1);
    ck_assert(json_is_boolean(json_object_get(exploration, "complete")));
    ck_assert(json_is_null(json_object_get(exploration, "found")));
    ck_assert_uint_eq(json_array_size(json_object_get(json, "warnings")), 0);
    json_decref(json);
}

#define NEVER_RESTS SOURCE_DIR "/tests/policy/bad/never-rests.lua --lua " SOURCE_DIR "/lua"

/* One run of it takes minutes. */
TEST(a_policy_that_never_rests_is_explored_no_longer)
{
    cli_run("policy check " NEVER_RESTS " --time 1");
    cli_ends(0);
    cli_says("not all of them in this time");
}

TEST(what_is_odd_is_said_before_a_policy_is_explored)
{
    struct cli cli = cli_begin("policy check " NEVER_RESTS " --time 600000");

    cli_until(&cli, "never-rests.lua:18: warning: remediation remediation-1: 1000 attempts");
    ck_assert_int_eq(kill(cli.pid, SIGKILL), 0);
    cli_end(&cli);
    cli_ends(128 + SIGKILL);
}

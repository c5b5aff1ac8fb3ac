/* Tests the `baton` command against a real control socket with simulated groups: text, JSON and
 * exit codes, in a pipe and on a terminal. */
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
#include <time.h>
#include <unistd.h>

static pid_t daemon_pid;

static void set_up(void)
{
    cli_set_up();
    daemon_pid = sim_daemon_begin(&(struct sim_daemon_setup){.socket = cli_path("control.sock")});
}

/* Replaces the daemon that set_up() started. For the arguments see struct sim_daemon_setup. */
static void restart_daemon(const char *actions)
{
    sim_daemon_end(daemon_pid);
    daemon_pid = sim_daemon_begin(
        &(struct sim_daemon_setup){.socket = cli_path("control.sock"), .actions = actions});
}

static void tear_down(void)
{
    sim_daemon_end(daemon_pid);
    cli_tear_down();
}

static json_t *parse_json_output(void)
{
    json_error_t error;
    json_t *json = json_loads(cli_out, 0, &error);

    ck_assert_msg(json != NULL, "no JSON (%s):\n%s", error.text, cli_out);
    return json;
}

/* ---- Status and history ---- */

FIXTURE(.set_up = set_up, .tear_down = tear_down)

TEST(status_shows_the_owner_and_why_nothing_moves)
{
    cli_run("status mail --details");
    cli_expect_exit(0);
    cli_expect("mail runs on server01. server02 is ready. Nothing to do.");
    cli_expect("* server01");
    cli_expect("Standby");
    cli_expect("no failover to server02: server01 owns the group and is healthy");
    cli_expect_not("\033");
    cli_expect_not("BLOCKED");
}

static int count_output_lines(void)
{
    int count = 0;

    for (const char *at = cli_out; *at != '\0'; at++) {
        count += *at == '\n';
    }
    return count;
}

TEST(status_of_a_healthy_group_is_its_sentence_and_its_servers)
{
    cli_run("status mail");
    cli_expect("Nothing to do.\n* server01  Active   for ");
    cli_expect("healthy\n  server02  Standby  for ");
    cli_expect("needs a person");
    ck_assert_int_eq(count_output_lines(), 4);
}

static json_t *list_undelivered(void *arg)
{
    (void)arg;
    return json_pack(
        "[{s:s,s:s,s:s}]", "severity", "warning", "cause", "No mail is sent.", "advice",
        "Repair it.");
}

TEST(status_has_something_to_do_while_batond_has_a_problem)
{
    sim_daemon_end(daemon_pid);
    daemon_pid = sim_daemon_begin(&(struct sim_daemon_setup){.socket = cli_path("control.sock"),
                                                             .list_problems = list_undelivered});
    cli_run("status mail");
    cli_expect("server02 is ready.\n");
    cli_expect("Repair it.");
    cli_expect_not("Nothing to do");
}

TEST(status_gives_each_group_one_row_and_the_troubled_one_comes_first)
{
    cli_run("status");
    ck_assert_ptr_eq(strstr(cli_out, "empty may be DOWN"), cli_out);
    cli_expect("\nmail  runs on server01. server02 is ready.\n");
    cli_expect("baton status empty\n");
    cli_run_on_tty(70, "status");
    cli_expect("needs a person");
    ck_assert_int_eq(count_output_lines(), 4);
}

TEST(metrics_list_the_problems)
{
    cli_run("check --format prometheus");
    cli_expect("baton_problem{group=\"empty\",code=\"blocked\",subject=\"server01\",item="
               "\"unconfirmed\",severity=\"critical\",planned=\"no\"} 1");
    cli_expect("baton_problem{group=\"empty\",code=\"down\"");
}

TEST(status_of_a_blocked_group_gives_advice)
{
    cli_run("status empty --details");
    cli_expect("empty may be DOWN (1 min 30 s so far). server01 does not answer. ");
    cli_expect("BLOCKED (unconfirmed) for 1 min 25 s");
    cli_expect("baton confirm-stopped empty server01 --reason");
}

TEST(status_is_coloured_on_a_terminal_only)
{
    cli_run_on_tty(120, "status mail");
    cli_expect_exit(0);
    cli_expect("\033[32mActive");
    setenv("NO_COLOR", "1", 1);
    cli_run_on_tty(120, "status mail");
    cli_expect("Active");
    cli_expect_not("\033[32m");
}

TEST(json_status_has_stable_keys)
{
    json_t *json;

    cli_run("status --json");
    json = parse_json_output();
    ck_assert_str_eq(
        json_string_value(
            json_object_get(json_array_get(json_object_get(json, "groups"), 0), "active_node")),
        "server01");
    json_decref(json);
}

TEST(why_gives_the_guards_reason)
{
    cli_run("status mail --why");
    cli_expect_exit(0);
    cli_expect("no failover to server02: server01 owns the group and is healthy");
}

TEST(history_prints_rows_and_reads_times)
{
    cli_run("history mail --since 2h --events");
    cli_expect_exit(0);
    cli_expect("2025-11-24T21:59:00.120Z");
    cli_expect("server01");
    cli_expect("start-up: adopted");
    cli_run("history --since yesterday");
    cli_expect_exit(2);
    cli_expect("30m, 2h, 3d");
    cli_run("history --limit 0");
    cli_expect_exit(2);
}

TEST(drill_is_planned_shown_and_cancelled)
{
    /* baton reads --at by the real clock. */
    sim_daemon_end(daemon_pid);
    daemon_pid = sim_daemon_begin(&(struct sim_daemon_setup){.socket = cli_path("control.sock"),
                                                             .actions = "at(30, drill())",
                                                             .wall_ms = time(NULL) * 1000});
    cli_run("drill mail --at +2h --reason quarterly");
    cli_expect_exit(0);
    cli_expect("drill planned for 20");
    cli_expect("via the command line: quarterly");
    cli_run("status mail --why");
    cli_expect("drill planned for 20");
    cli_run("drill mail --at +3h");
    cli_expect_exit(1);
    cli_expect("planned already");
    cli_run("drill mail --cancel");
    cli_expect_exit(0);
    cli_run("status mail --details");
    cli_expect("last drill passed");
    cli_expect_not("planned for");
    cli_run("drill mail --at soon");
    cli_expect_exit(2);
    cli_expect("03:00, +2h");
    cli_run("drill mail --at +1h --wait");
    cli_expect_exit(2);
}

TEST(a_fence_drill_needs_a_fence_and_is_never_planned)
{
    cli_run("drill mail --fence --yes");
    cli_expect_exit(1);
    cli_expect("mail has no fence");
    cli_expect_not("WARNING");
    cli_run("drill mail --fence --yes --at +1h");
    cli_expect_exit(2);
    cli_expect("can't be planned");
}

TEST(history_passes_on_all_filters)
{
    cli_run("history mail --node server02 --kind blocked --search refused --probe smtp --until 1h");
    cli_expect_exit(0);
    cli_expect("blocked");
    cli_expect("server02");
    cli_expect("smtp: refused");
    cli_run("history --until soon");
    cli_expect_exit(2);
    cli_expect("--until soon");
    cli_run("history --until 1h --follow");
    cli_expect_exit(2);
}

TEST(history_that_is_followed_misses_no_row)
{
    struct cli cli = cli_begin_on_tty(40, 120, "history --format csv --limit 3 --follow");

    cli_read_until(&cli, ",7,5000,");
    cli_type(&cli, "\003");
    cli_end(&cli);
    cli_expect(",7,3,"); /* --limit applies only to the first response */
}

TEST(history_that_is_followed_keeps_since_until_a_row_arrives)
{
    struct cli cli =
        cli_begin_on_tty(40, 120, "history --format csv --probe quiet --since 1h --follow");

    cli_read_until(&cli, ",new");
    cli_type(&cli, "\003");
    cli_end(&cli);
    cli_expect_not(",old");
}

TEST(csv_history_escapes_spreadsheet_formulas)
{
    cli_run("history --format csv --search =HYPERLINK(\"http://x\",1)");
    cli_expect_exit(0);
    ck_assert_str_eq(
        cli_out,
        "id,time,group,kind,epoch,move_id,move_kind,node,step,attempt,name,from,to,row,outcome,"
        "latency_us,text\r\n"
        "1,2025-11-24T21:59:00.120Z,mail,grant,7,100,,server01,,,,,,,,,"
        "\"'=HYPERLINK(\"\"http://x\"\",1)\"\r\n");
    cli_run("history --format csv --search -1,2");
    cli_expect(",\"'-1,2\"\r\n");
    cli_run("history --format csv --search 1,2");
    cli_expect(",\"1,2\"\r\n");
    cli_run("history --format xls");
    cli_expect_exit(2);
    cli_expect("text or csv");
}

TEST(watch_on_a_terminal_leaves_on_q)
{
    struct cli cli = cli_begin_on_tty(40, 120, "status mail --watch");

    cli_read_until(&cli, "runs on");
    cli_type(&cli, "q");
    cli_end(&cli);
    cli_expect_exit(0);
    cli_expect("\033[?1049h");
    cli_expect("\033[?1049l");
}

/* ---- Moves and other commands ---- */

TEST(a_move_shows_its_steps_in_plain_words_in_a_pipe)
{
    cli_run("failover mail --to server02 --wait");
    cli_expect_exit(0);
    cli_expect("move of mail from server01 to server02\n");
    cli_expect("stop address on server01, 100 ms\n");
    cli_expect("done    5. record the takeover on server02");
    ck_assert_ptr_null(strstr(cli_out, "running 6."));
    cli_expect("done    6. start postfix on server02, 100 ms\n");
    cli_expect("server02 owns mail now, after");
    cli_expect_not("\033");
    cli_expect_not("✓");
}

TEST(a_move_shows_signs_on_a_terminal)
{
    cli_run_on_tty(120, "failover mail --to server02 --wait");
    cli_expect_exit(0);
    cli_expect("✓");
    cli_expect("6. start postfix on server02, 100 ms");
}

TEST(move_continues_after_the_client_is_interrupted)
{
    struct cli cli;

    sim_daemon_end(daemon_pid);
    daemon_pid = sim_daemon_begin(
        &(struct sim_daemon_setup){.socket = cli_path("control.sock"), .paused = true});
    cli = cli_begin_on_tty(40, 120, "failover mail --wait");
    cli_read_until(&cli, "server02");
    cli_type(&cli, "\003");
    cli_end(&cli);
    cli_expect_exit(130);
    cli_expect("the operation continues. See: baton status mail --watch");
}

TEST(a_move_that_fails_ends_with_1_and_the_reason)
{
    restart_daemon("at(90, refuse_start 'server02')");
    cli_run("failover mail --wait");
    cli_expect_exit(1);
    cli_expect("failed  6. start postfix on server02, attempt 3 of 3, 200 ms: ");
    cli_expect_not("00 ms: start postfix on");
    cli_expect_not("00 ms: fail");
    cli_expect("failed: move to server02 failed: start postfix");
}

TEST(a_move_as_json_is_one_line_an_event)
{
    char *line, *save = NULL;
    int lines = 0;

    cli_run("failover mail --to server02 --wait --json");
    cli_expect_exit(0);
    for (line = strtok_r(cli_out, "\n", &save); line != NULL; line = strtok_r(NULL, "\n", &save)) {
        json_t *json = json_loads(line, 0, NULL);

        ck_assert_msg(json != NULL, "no JSON: %s", line);
        json_decref(json);
        lines++;
    }
    ck_assert_int_eq(lines, 18);
}

TEST(asking_for_what_is_already_so_succeeds)
{
    static const char *const commands[] = {
        "failover mail --to server01", "failover mail --to server01 --wait", "failback mail",
        "failback mail --dry-run"};

    for (size_t i = 0; i < sizeof commands / sizeof commands[0]; i++) {
        cli_run(commands[i]);
        cli_expect_exit(0);
        cli_expect("mail: server01 owns the group already");
    }
    cli_run("resume mail --json");
    cli_expect_exit(0);
    cli_expect("\"changed\": false");
}

TEST(refusals_and_unknown_names_end_with_1)
{
    cli_run("confirm-stopped mail server01 --reason mistake");
    cli_expect_exit(1);
    cli_expect("still runs the service");
    cli_run("pause nothing");
    cli_expect_exit(1);
    cli_expect("known groups: mail, empty");
    cli_run("pause nothing --json");
    cli_expect_exit(1);
    cli_expect("{\"ok\":false,\"error\":{\"code\":\"not-found\"");
}

/* The byte 0xFC is "ü" from a Latin-1 terminal. */
TEST(non_utf8_arguments_are_accepted_and_keep_the_json_valid)
{
    json_t *json;

    cli_run("pause m\xfcll --json");
    cli_expect_exit(1);
    json = parse_json_output();
    ck_assert_ptr_nonnull(strstr(cli_out, "no group \\\"m?ll\\\""));
    json_decref(json);
    cli_run("dance-\xfc --json");
    cli_expect_exit(2);
    json = parse_json_output();
    ck_assert(json_is_object(json));
    json_decref(json);
    cli_run("confirm-stopped mail server02 --reason ausger\xfc"
            "ckt");
    cli_expect_exit(1);
    cli_expect("server02 needs no confirmation");
    cli_run("alert mail down --reason t\xfcr");
    cli_expect_exit(0);
}

TEST(simple_commands_print_a_confirmation)
{
    cli_run("pause mail --reason x");
    cli_expect_exit(0);
    cli_expect("mail: paused");
    cli_run("resume mail");
    cli_expect("mail: resumed");
    cli_run("announce mail");
    cli_expect_exit(0);
    cli_expect("mail: the floating address is announced again");
    cli_run("maintenance mail server02 --reason disks");
    cli_expect_exit(0);
    cli_expect("server02 is in maintenance; to end it: baton maintenance mail server02 --end");
    cli_run("maintenance mail server02 --end");
    cli_expect_exit(0);
    cli_expect("maintenance has ended");
    cli_run("reload");
    cli_expect_exit(0);
    cli_expect("reloaded");
    cli_run("reload");
    cli_expect_exit(0);
    cli_expect("mail.lua:9: warning: odd\nreloaded");
}

/* ---- Checks and usage ---- */

TEST(check_says_in_one_line_what_is_wrong_and_what_to_do)
{
    cli_run("check mail");
    cli_expect_exit(0);
    ck_assert_ptr_eq(
        strstr(cli_out, "BATON OK - mail runs on server01. server02 is ready. |"), cli_out);
    cli_expect("'active'=1;;1:;0;1");
    ck_assert_ptr_eq(strchr(cli_out, '\n') + 1, cli_out + strlen(cli_out));
    cli_run("check empty");
    cli_expect_exit(2);
    cli_expect("BATON CRITICAL - empty may be DOWN (1 min 30 s so far).");
    cli_expect("Is server01 off? Then: baton confirm-stopped empty server01");
    cli_run("check"); /* all groups: the worst counts, healthy ones are omitted */
    cli_expect_exit(2);
    cli_expect("BATON CRITICAL - empty may be DOWN");
    cli_expect("'mail active'=1");
    ck_assert_ptr_null(strstr(cli_out, "mail: server01"));
    cli_run("check empty --format prtg"); /* PRTG reads the state from the JSON */
    cli_expect_exit(0);
    cli_expect("{\"channel\":\"State\",\"value\":2,");
}

TEST(check_without_a_result_is_unknown_never_critical)
{
    cli_run("check nothing");
    cli_expect_exit(3);
    cli_expect("BATON UNKNOWN - no group \"nothing\"");
    cli_run("check --nonsense");
    cli_expect_exit(3);
    cli_run("check --format xml");
    cli_expect_exit(3);
    cli_run("--socket /nowhere check");
    cli_expect_exit(3);
    cli_expect("BATON UNKNOWN - can't reach batond at /nowhere");
    cli_run("--socket /nowhere check --format prtg");
    cli_expect("{\"prtg\":{\"error\":1,\"text\":\"can't reach batond");
    cli_run("--socket /nowhere check --json");
    cli_expect("{\"level\":\"unknown\",\"text\":\"can't reach batond");
    cli_expect_not("{\"ok\""); /* only one JSON document */
}

TEST(check_reports_missing_socket_permission)
{
    prctl(PR_CAPBSET_DROP, CAP_DAC_OVERRIDE); /* so that root is refused, too */
    /* NOLINTNEXTLINE(*NonNullParamChecker): the fixture sets the variable */
    ck_assert_int_eq(chmod(getenv("BATON_SOCKET"), 0), 0);
    cli_run("check mail");
    cli_expect_exit(3);
    cli_expect("BATON UNKNOWN - this user may not use ");
    cli_expect("To do: add it to the socket's group");
    cli_expect_not("systemctl");
}

TEST(the_only_group_need_not_be_named)
{
    cli_run("pause");
    cli_expect_exit(2);
    cli_expect("name the group: mail, empty");
    sim_daemon_end(daemon_pid);
    daemon_pid = sim_daemon_begin(
        &(struct sim_daemon_setup){.socket = cli_path("control.sock"), .alone = true});
    cli_run("confirm-stopped mail --reason off");
    cli_expect_exit(2);
    cli_expect("an argument is missing after the group");
    cli_run("failover --wait");
    cli_expect_exit(0);
    cli_run("maintenance server01 --reason disks");
    cli_expect_exit(0);
    cli_expect("baton maintenance server01 --end");
}

TEST(options_are_accepted_in_any_position)
{
    cli_run("--reason pause --json pause mail");
    cli_expect_exit(0);
    json_decref(parse_json_output());
    cli_run("--limit 1 history --since 1h mail");
    cli_expect_exit(0);
    cli_run("policy --help check");
    cli_expect("usage: baton policy check");
    cli_run("--force status");
    cli_expect_exit(2);
    cli_expect("--force is not an option of baton status");
}

TEST(version_is_that_of_both_programs)
{
    cli_run("version");
    cli_expect("\nbatond ");
    cli_run("version --socket /nonexistent");
    cli_expect_exit(0);
    cli_expect_not("batond");
}

TEST(misuse_ends_with_2_and_shows_the_usage)
{
    cli_run("");
    cli_expect_exit(2);
    cli_run("dance");
    cli_expect_exit(2);
    cli_expect("no command \"dance\"");
    cli_run("confirm-stopped");
    cli_expect_exit(2);
    cli_expect("usage: baton confirm-stopped [GROUP] NODE");
    cli_run("status --force");
    cli_expect_exit(2);
    cli_expect("--force is not an option of baton status");
    cli_run("failover mail --force");
    cli_expect_exit(2);
    cli_expect("unhealthy node, so it needs --reason");
    cli_run("confirm-stopped mail server01");
    cli_expect_exit(2);
    cli_run("maintenance mail server01");
    cli_expect_exit(2);
    cli_expect("needs either --reason TEXT");
    cli_run("maintenance mail server01 --end --reason done");
    cli_expect_exit(2);
    cli_run("fsm --format png");
    cli_expect_exit(2);
    cli_expect("text, dot or svg");
}

TEST(every_command_has_help_with_an_example)
{
    static const char *const commands[] = {
        "status",  "stop", "failover",        "failback", "pause",        "resume",
        "history", "fsm",  "confirm-stopped", "reload",   "policy check", "maintenance"};
    size_t i;

    for (i = 0; i < sizeof commands / sizeof commands[0]; i++) {
        char words[64], example[64];

        snprintf(words, sizeof words, "%s --help", commands[i]);
        snprintf(example, sizeof example, "  baton %s", commands[i]);
        cli_run(words);
        cli_expect_exit(0);
        cli_expect("xample");
        cli_expect(example);
    }
}

TEST(no_daemon_ends_with_3_and_says_what_to_do)
{
    cli_run("status --socket /nonexistent/control.sock");
    cli_expect_exit(3);
    cli_expect("can't reach batond at /nonexistent/control.sock");
    cli_expect("systemctl status batond");
    cli_run("status --socket /nonexistent/control.sock --json");
    cli_expect_exit(3);
    cli_expect("\"code\":\"unreachable\"");
}

TEST(state_machine_is_printed_without_a_daemon)
{
    json_t *json;

    cli_run("fsm --socket /nonexistent");
    cli_expect_exit(0);
    cli_expect("FailingOver");
    cli_run("fsm --format dot");
    cli_expect("digraph baton");
    cli_run("fsm --json");
    json = parse_json_output();
    ck_assert_uint_gt(json_array_size(json), 10);
    json_decref(json);
}

TEST(the_conditions_are_printed_without_a_daemon)
{
    json_t *json;

    cli_run("fsm");
    cli_expect(" 60  failed     it has crashed");
    cli_run("fsm --conditions --json");
    json = parse_json_output();
    ck_assert_uint_eq(json_array_size(json_object_get(json, "rows")), 11);
    json_decref(json);
}

TEST(the_decisions_are_printed_without_a_daemon)
{
    json_t *json;

    cli_run("fsm --decisions --socket /nonexistent");
    cli_expect_exit(0);
    cli_expect("no server is active, so Baton activates the best one");
    cli_run("fsm --decisions --format dot");
    cli_expect_exit(2);
    cli_expect("a table, not a graph");
    cli_run("fsm --decisions --json");
    json = parse_json_output();
    ck_assert_uint_eq(json_array_size(json_object_get(json, "facts")), 21);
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
    cli_expect_exit(1);
    cli_expect("apt install graphviz");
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
    cli_expect_exit(1);
    cli_expect("bad.lua:2:");
    chmod(file, 0666);
    cli_run(words);
    cli_expect_exit(1);
    cli_expect("chmod o-w");
    unlink(file);
    cli_run(words);
    cli_expect_exit(1);
    cli_expect("No such file");
}

TEST(a_policy_is_checked_with_its_settings)
{
    cli_run("policy check " SOURCE_DIR
            "/policies/smartermail-linux.lua --set unit=db.service --set "
            "smtp_port=2525 --faults 3 --time 1 --all");
    cli_expect_exit(1);
    cli_expect("loads, but not all faults were simulated");
    cli_expect("2. unit db.service");
    cli_run("policy check " SOURCE_DIR "/policies/smartermail-linux.lua --set unit");
    cli_expect_exit(2);
    cli_expect("--set takes NAME=VALUE");
    cli_run("--json policy check " SOURCE_DIR "/policies/smartermail-linux.lua --set colour=red");
    cli_expect_exit(1);
    cli_expect("this policy has no such setting");
}

/* The policy's status function never reports "running". */
TEST(a_policy_that_fails_when_explored_is_refused_with_a_scenario)
{
    char file[128], scenario[128], words[512];
    json_t *json, *exploration, *found;
    FILE *policy;

    snprintf(file, sizeof file, "%s", cli_path("blind.lua"));
    snprintf(scenario, sizeof scenario, "%s", cli_path("blind-found.lua"));
    policy = fopen(file, "w");
    fputs(
        "local blind = require('resource').new { kind = 'test', name = 'blind',\n"
        "  start = { 'true' }, stop = { 'true' },\n"
        "  status = function() return 'stopped' end }\n"
        "return policy {\n"
        "  extends = false, resources = { blind },\n"
        "  transitions = { { from = 'Standby', to = 'FailingOver', when = active_unhealthy_for(6) "
        "} "
        "},\n"
        "}\n",
        policy);
    fclose(policy);
    chmod(file, 0644);
    snprintf(words, sizeof words, "policy check %s --faults 1 --json --out %s", file, scenario);
    cli_run(words);
    cli_expect_exit(1);
    json = parse_json_output();
    exploration = json_object_get(json, "exploration");
    found = json_object_get(exploration, "found");
    ck_assert(json_is_false(json_object_get(json, "ok")));
    ck_assert_int_gt(json_integer_value(json_object_get(exploration, "runs")), 0);
    ck_assert_ptr_nonnull(strstr(
        json_string_value(json_object_get(json_object_get(json, "error"), "text")),
        "blind.lua:5: simulation: "));
    ck_assert(json_is_string(json_object_get(found, "scenario")));
    ck_assert_int_eq(access(scenario, R_OK), 0);
    json_decref(json);
    snprintf(words, sizeof words, "policy check %s", file);
    cli_run(words);
    cli_expect_exit(1);
    cli_expect("loads, but fails under simulated faults");
    cli_expect("--out FILE writes");
    unlink(file);
    unlink(scenario);
}

/* Writes a policy that triggers lint warnings. */
static void write_lint_policy(char *file, size_t size)
{
    FILE *policy;

    snprintf(file, size, "%s", cli_path("odd.lua"));
    policy = fopen(file, "w");
    fputs(
        "local odd = require('resource').new { kind = 'test', name = 'odd',\n"
        "  start = { 'true' }, stop = { 'true' },\n"
        "  status = function() return 'running' end }\n"
        "settings.declare { fall = 1 } "
        "return policy {\n"
        "  extends = false, resources = { odd },\n"
        "  probes = { smtp = probe.smtp { fall = 1, every = 1, timeout = 1 } },\n"
        "}\n",
        policy);
    fclose(policy);
    chmod(file, 0644);
}

/* Such a policy may still be correct, so a reload must not refuse it. */
TEST(a_policy_that_the_simulated_world_can_not_test_is_a_warning)
{
    cli_run("policy check " SOURCE_DIR "/tests/policy/bad/asks-nobody.lua");
    cli_expect_exit(0);
    cli_expect("warning: the group is not well even without a fault");
    cli_run("policy check " SOURCE_DIR "/tests/policy/bad/asks-nobody.lua --strict");
    cli_expect_exit(1);
}

TEST(lint_findings_are_warnings_and_errors_with_strict)
{
    char file[128], words[256];
    json_t *json, *warnings;

    write_lint_policy(file, sizeof file);
    snprintf(words, sizeof words, "policy check %s", file);
    cli_run(words);
    cli_expect_exit(0);
    cli_expect("odd.lua: loads, but the simulation proves nothing");
    cli_expect("odd.lua:6: warning: probe smtp: with fall = 1");
    snprintf(words, sizeof words, "policy check %s --strict", file);
    cli_run(words);
    cli_expect_exit(1);
    cli_expect("4 warnings, and --strict is given");
    snprintf(words, sizeof words, "policy check %s --strict --json", file);
    cli_run(words);
    cli_expect_exit(1);
    json = parse_json_output();
    warnings = json_object_get(json, "warnings");
    ck_assert(json_is_false(json_object_get(json, "ok")));
    ck_assert_uint_eq(json_array_size(warnings), 4);
    ck_assert_int_eq(json_integer_value(json_object_get(json_array_get(warnings, 2), "line")), 6);
    ck_assert(json_is_null(json_object_get(json, "exploration")));
    json_decref(json);
    unlink(file);
}

TEST(exploration_honours_the_time_option)
{
    json_t *json, *exploration;

    cli_run("policy check " SOURCE_DIR
            "/policies/postfix-floating-ip.lua --faults 2 --time 1 --json");
    cli_expect_exit(1);
    json = parse_json_output();
    exploration = json_object_get(json, "exploration");
    ck_assert_int_ge(json_integer_value(json_object_get(exploration, "took_ms")), 1000);
    ck_assert_int_eq(json_integer_value(json_object_get(exploration, "faults")), 2);
    ck_assert(json_is_false(json_object_get(exploration, "complete")));
    ck_assert(json_is_null(json_object_get(exploration, "found")));
    ck_assert_uint_eq(json_array_size(json_object_get(json, "warnings")), 0);
    json_decref(json);
}

#define NEVER_SETTLES SOURCE_DIR "/tests/policy/bad/never-rests.lua --lua " SOURCE_DIR "/lua"

/* A single run of this policy would take minutes. */
TEST(time_limit_applies_to_a_policy_that_never_settles)
{
    cli_run("policy check " NEVER_SETTLES " --time 5");
    cli_expect_exit(1);
    cli_expect("no endless remediation");
}

TEST(lint_warnings_are_printed_before_the_exploration)
{
    struct cli cli = cli_begin("policy check " NEVER_SETTLES " --time 600000");

    cli_read_until(&cli, "never-rests.lua:17: warning: remediation remediation-1: 1000 attempts");
    ck_assert_int_eq(kill(cli.pid, SIGKILL), 0);
    cli_end(&cli);
    cli_expect_exit(128 + SIGKILL);
}

/* `baton init` as a person or a script meets it, on tests/unit/tools/migrate/setup.lua. */
#include "fixtures/cli_fixture.h"
#include "fixtures/simulated/sim_daemon.h"
#include "unit.h"

#include <errno.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

/* <set>s of the policy, and what else is in the configuration. */
static void configure(const char *sets)
{
    char text[2048];

    snprintf(
        text, sizeof text,
        "<baton><state directory=\"state\"/><control socket=\"sock\"/><lua directory=\"" SOURCE_DIR
        "/lua\"/>\n<group name=\"mail\"><share path=\"%sshare\"/>"
        "<policy file=\"" SOURCE_DIR "/tests/unit/tools/migrate/setup.lua\">%s</policy>\n"
        "<node name=\"server01\" address=\"127.0.0.1\" priority=\"1\"><local/></node>\n"
        "<node name=\"server02\" address=\"127.0.0.2\" priority=\"2\"><ssh port=\"1\"/></node>\n"
        "</group></baton>\n",
        cli_path(""), sets);
    cli_put("baton.xml", text);
}

static void up(void)
{
    cli_up();
    unsetenv("BATON_SOCKET");
    ck_assert_int_eq(mkdir(cli_path("share"), 0700), 0);
    configure("");
}

/* The record and all of it are of no concern for what a step did. */
static void story_is(const char *wanted)
{
    const char *story = cli_get("share/story");

    ck_assert_msg(strcmp(story, wanted) == 0, "the story is:\n%sand not:\n%s", story, wanted);
}

/* ---- Before anything is done ------------------------------------------------------------- */

FIXTURE(.set_up = up, .tear_down = cli_down)

TEST(a_dry_run_says_all_and_changes_nothing)
{
    cli_run(cli_here("init mail --dry-run"));
    cli_ends(0);
    cli_says("baton init mail: 7 steps on server01 (primary), server02. This is a dry run");
    cli_says("would run    1/7 the mark one\n        mail: touch ");
    cli_says("/share/one\n        and more\n");
    cli_says("would run    3/7 a long copy, server01\n        server01: rsync /a /b\n");
    cli_says("waits        4/7 seen to be done: this will be for you to do\n        Make the file "
             "seen.\n"
             "        By hand.\n");
    cli_says("Nothing was changed. To do it: baton init mail\n");
    cli_says_not("\033");
    cli_says_not("\r");
    ck_assert(!cli_has("state"));
    story_is("");
}

/* Whatever a plan asks for: what acts is not made. */
TEST(a_plan_that_acts_does_not)
{
    configure("<set name=\"acting_plan\" value=\"yes\"/>");
    cli_run(cli_here("init mail --dry-run"));
    cli_ends(1);
    cli_says("unknown      1/7 the mark one: would run on the controller (service.start): touch ");
    cli_says("1 step can't be planned; nothing was changed");
}

TEST(without_a_terminal_it_wants_yes)
{
    cli_run(cli_here("init mail"));
    cli_ends(1);
    cli_says("there is no terminal to ask on: add --yes to begin, or --dry-run");
    story_is("");
    cli_run(cli_here("init mail --undo"));
    cli_ends(0);
    cli_says("There is nothing to take back");
}

TEST(what_is_not_there_is_said)
{
    cli_run(cli_here("init news --dry-run"));
    cli_ends(1);
    cli_says("baton.xml: there is no group news");
    cli_run(cli_here("migrate mail --dry-run"));
    cli_ends(1);
    cli_says("this policy has no steps for baton migrate (migrate = { … })");
}

/* Whoever may write it would command the servers. */
TEST(a_configuration_that_others_may_write_is_refused)
{
    configure("<set name=\"without\" value=\"copy seen told\"/>");
    ck_assert_int_eq(chmod(cli_path("baton.xml"), 0664), 0);
    cli_run(cli_here("init mail --yes"));
    cli_ends(1);
    cli_says("baton.xml can be written by its group (mode 0664): chmod g-w");
    story_is("");
}

/* ---- One run after another --------------------------------------------------------------- */

TEST(goes_on_where_it_stopped_and_then_has_nothing_to_do)
{
    struct stat status;

    cli_put("share/go", "");
    cli_run(cli_here("init mail --yes"));
    cli_ends(1);
    cli_says("done         1/7 the mark one: made\n");
    cli_says("done         2/7 the mark two, server01: made\n");
    cli_says("            server01: 100 %, 2.0 MB, 20 files");
    cli_says("done         3/7 a long copy, server01: copied, 2.0 MB in 20 files");
    cli_says("waits        4/7 seen to be done: this is for you to do; now: seen\n        Make the "
             "file seen.\n");
    cli_says(
        "stopped at step 4 of 7. To go on: baton init mail; to take back what was done: baton init "
        "mail --undo");
    cli_says_not("\033");
    cli_says_not("\r");
    cli_run(cli_here("init mail --yes")); /* it is not there yet */
    cli_ends(1);
    cli_says("done before  3/7 a long copy, server01: 20");
    cli_says("waits        4/7 seen to be done: this is for you to do; now: seen\n");
    cli_put("share/seen", "");
    cli_run(cli_here("init mail --yes")); /* what nobody can look at is asked for once */
    cli_ends(1);
    cli_says("done         4/7 seen to be done: seen\n");
    cli_says("waits        5/7 told to be done: this is for you to do\n        Think of it.\n");
    cli_run(cli_here("init mail --yes"));
    cli_ends(0);
    cli_says("done         5/7 told to be done: confirmed by you\n");
    cli_says("All is done. Now let batond guard mail");
    story_is("do one\ndo two\ndo copy\ndo bare\ndo last\n");
    cli_run(cli_here("init mail")); /* nothing to begin: it needs no yes */
    cli_ends(0);
    cli_says("done before  7/7 the mark last: 20");
    cli_says("There is nothing left to do");
    story_is("do one\ndo two\ndo copy\ndo bare\ndo last\n");
    ck_assert_int_eq(stat(cli_path("state/setup/mail-init.json"), &status), 0);
    ck_assert_uint_eq(status.st_mode & 0777, 0600);
}

#define ONLY_MARKS "<set name=\"without\" value=\"copy seen told\"/>"

TEST(what_is_so_already_is_left_and_not_undone)
{
    configure(ONLY_MARKS);
    cli_put("share/two", "");
    cli_run(cli_here("init mail --yes"));
    cli_ends(0);
    cli_says("already ok   2/4 the mark two, server01: two\n");
    cli_run(cli_here("init mail --undo --yes"));
    cli_ends(0);
    cli_says("stays        2/4 the mark two, server01: Baton did not change it\n");
    ck_assert(cli_has("share/two"));
    ck_assert(!cli_has("share/one"));
    story_is(
        "do one\ndo bare\ndo last\nundo last with memo\nundo bare with memo\nundo one with memo\n");
    ck_assert(cli_has("state/setup/mail-init.undone.json"));
    cli_run(cli_here("init mail --yes")); /* from the start again */
    cli_ends(0);
    cli_says("done         1/4 the mark one: made\n");
}

TEST(a_step_that_fails_ends_it_and_is_tried_again)
{
    configure(ONLY_MARKS);
    cli_put("share/fail-two", "");
    cli_run(cli_here("init mail --yes"));
    cli_ends(1);
    cli_says("failed       2/4 the mark two, server01: it does not want to\n");
    cli_says("stopped at step 2 of 4");
    unlink(cli_path("share/fail-two"));
    cli_run(cli_here("init mail --yes"));
    cli_ends(0);
    cli_says("done before  1/4");
    cli_says("done         2/4");
    story_is("do one\ndo two\ndo two\ndo bare\ndo last\n");
}

TEST(what_can_not_be_seen_is_not_touched)
{
    configure(ONLY_MARKS);
    cli_put("share/blind", "");
    cli_run(cli_here("init mail --yes"));
    cli_ends(1);
    cli_says("unknown      1/4 the mark one: nobody can look\n");
    story_is("");
}

TEST(an_undo_that_fails_goes_on_there)
{
    configure(ONLY_MARKS);
    cli_run(cli_here("init mail --yes"));
    cli_ends(0);
    cli_put("share/fail-two", "");
    cli_run(cli_here("init mail --undo --yes"));
    cli_ends(1);
    cli_says("undone       3/4");
    cli_says("failed       2/4");
    cli_says("not all is taken back. To go on: baton init mail --undo");
    ck_assert(cli_has("share/one"));
    unlink(cli_path("share/fail-two"));
    cli_run(cli_here("init mail --undo --dry-run"));
    cli_ends(0);
    cli_says("would run    2/4 the mark two, server01: would be undone\n");
    cli_says_not("3/4");
    cli_run(cli_here("init mail --undo --yes"));
    cli_ends(0);
    ck_assert(!cli_has("share/one"));
}

/* It may have been done, or half done; what it said is lost. */
TEST(killed_in_the_middle_it_goes_on)
{
    struct cli cli = cli_begin(cli_here("init mail --yes"));

    cli_wait_for("share/pid");
    kill(cli.pid, SIGKILL);
    cli_end(&cli);
    cli_ends(128 + SIGKILL);
    ck_assert_ptr_nonnull(strstr(cli_get("state/setup/mail-init.json"), "\"running\""));
    cli_put("share/go", ""); /* also ends the copy that is left over */
    cli_put("share/seen", "");
    cli_run(cli_here("init mail --yes"));
    cli_ends(1);
    cli_says("done before  2/7");
    cli_says("done         3/7");
    cli_says("waits        5/7");
    story_is("do one\ndo two\ndo copy\ndo copy\n");
}

/* Gone, or waiting for init to take note of its end. */
static bool has_ended(pid_t pid)
{
    char path[64], state = 'Z';
    FILE *file;

    snprintf(path, sizeof path, "/proc/%d/stat", (int)pid);
    file = fopen(path, "r");
    if (file != NULL) {
        ck_assert_int_eq(fscanf(file, "%*d (%*[^)]) %c", &state), 1);
        fclose(file);
    }
    return state == 'Z';
}

/* Ctrl-C, or a terminal that is closed. */
TEST_EACH(a_signal_ends_the_step_and_its_program, 2)
{
    const int signals[] = {SIGINT, SIGHUP};
    struct cli cli;
    pid_t copy;

    signal(SIGHUP, SIG_DFL);
    cli = cli_begin(cli_here("init mail --yes"));
    cli_wait_for("share/pid");
    do {
        copy = atoi(cli_get("share/pid"));
    } while (copy == 0);
    kill(cli.pid, signals[_i]);
    cli_end(&cli);
    cli_ends(1);
    cli_says("stopped      3/7 a long copy, server01: stopped");
    cli_says("stopped at step 3 of 7. To go on: baton init mail");
    ck_assert(has_ended(copy));
    cli_run(cli_here("init mail --undo --yes"));
    cli_ends(0);
    cli_says("stays        3/7 a long copy, server01: this step has no undo\n");
    story_is("do one\ndo two\ndo copy\nundo two with memo\nundo one with memo\n");
}

TEST(what_was_done_is_looked_at_again_in_each_run)
{
    configure(ONLY_MARKS);
    cli_run(cli_here("init mail --yes"));
    cli_ends(0);
    cli_run(cli_here("init mail --yes"));
    cli_says("There is nothing left to do");
    unlink(cli_path("share/two"));
    cli_run(cli_here("init mail --yes"));
    cli_ends(0);
    cli_says("done before  1/4 the mark one: ");
    cli_says("done         2/4 the mark two, server01: made\n");
    cli_run(cli_here("init mail --undo --yes"));
    cli_ends(0);
    ck_assert(!cli_has("share/one") && !cli_has("share/two"));
}

TEST(what_was_to_hold_for_a_while_is_taken_back_when_the_run_ends)
{
    configure(ONLY_MARKS "<set name=\"passing\" value=\"true\"/>");
    cli_put("share/fail-bare", "");
    cli_run(cli_here("init mail --yes"));
    cli_ends(1);
    cli_says("undone       2/4 the mark two, server01\n");
    story_is("do one\ndo two\ndo bare\nundo two with memo\n");
    unlink(cli_path("share/fail-bare"));
    cli_run(cli_here("init mail --yes"));
    cli_ends(0);
    ck_assert(cli_has("share/two"));
}

TEST(what_an_undo_needs_is_written_down_before_it_is_changed)
{
    struct cli cli;

    configure(ONLY_MARKS "<set name=\"passing\" value=\"true\"/>");
    cli_put("share/hang-two", "");
    cli = cli_begin(cli_here("init mail --yes"));
    cli_wait_for("share/hangs");
    kill(cli.pid, SIGKILL);
    cli_end(&cli);
    unlink(cli_path("share/hang-two"));
    cli_run(cli_here("init mail --undo --yes"));
    cli_ends(0);
    story_is("do one\ndo two\nundo two with memo\nundo one with memo\n");
}

/* ---- Its record -------------------------------------------------------------------------- */

TEST(what_can_not_be_written_down_is_not_done)
{
    configure(ONLY_MARKS);
    ck_assert_int_eq(mkdir(cli_path("state"), 0700), 0);
    ck_assert_int_eq(mkdir(cli_path("state/setup"), 0700), 0);
    ck_assert_int_eq(mkdir(cli_path("state/setup/mail-init.json.new"), 0700), 0);
    cli_run(cli_here("init mail --yes"));
    cli_ends(1);
    cli_says("mail-init.json: can't record what has been done: Is a directory");
    story_is("");
}

TEST(a_record_that_is_no_record_is_left_alone)
{
    static const char *const wrong[] = {
        "{", "[]", "{\"group\":\"mail\",\"setup\":\"migrate\",\"steps\":[]}", ""};
    size_t i;

    configure(ONLY_MARKS);
    ck_assert_int_eq(mkdir(cli_path("state"), 0700), 0);
    ck_assert_int_eq(mkdir(cli_path("state/setup"), 0700), 0);
    for (i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        cli_put("state/setup/mail-init.json", wrong[i]);
        cli_run(cli_here("init mail --yes"));
        cli_ends(1);
        cli_says("mail-init.json");
        cli_says("aside to begin anew");
        ck_assert_str_eq(cli_get("state/setup/mail-init.json"), wrong[i]);
    }
    story_is("");
}

TEST(two_at_once_are_refused)
{
    struct cli cli = cli_begin(cli_here("init mail --yes"));

    cli_wait_for("share/pid");
    cli_run(cli_here("init mail --yes"));
    cli_ends(1);
    cli_says("another baton init or migrate runs on this machine");
    cli_run(cli_here("init mail --dry-run")); /* looking is fine */
    cli_ends(0);
    cli_says("done before  2/7");
    kill(cli.pid, SIGTERM);
    cli_end(&cli);
    cli_ends(1);
}

TEST(a_memo_that_is_no_text_is_said)
{
    configure("<set name=\"bytes\" value=\"yes\"/>");
    cli_run(cli_here("init mail --yes"));
    cli_ends(1);
    cli_says("step bytes: the data for its undo is not UTF-8");
    cli_run(cli_here("init mail --undo --yes")); /* it has no memo then */
    cli_ends(0);
    story_is("do bytes\nundo bytes without\n");
}

/* ---- JSON -------------------------------------------------------------------------------- */

TEST(json_is_one_object_a_line)
{
    static const char *const outcomes[] = {"done", "done", "done", "waits", NULL};
    char *line, *save = NULL;
    int n = 0;

    cli_put("share/go", "");
    cli_run(cli_here("init mail --yes --json"));
    cli_ends(1);
    for (line = strtok_r(cli_out, "\n", &save); line != NULL;
         line = strtok_r(NULL, "\n", &save), n++) {
        json_t *object = json_loads(line, 0, NULL);

        ck_assert_msg(json_is_object(object), "%s", line);
        if (n < 4) {
            ck_assert_str_eq(json_string_value(json_object_get(object, "outcome")), outcomes[n]);
            ck_assert_int_eq(json_integer_value(json_object_get(object, "number")), n + 1);
        } else {
            ck_assert(json_is_false(json_object_get(object, "ok")));
            ck_assert_int_eq(json_integer_value(json_object_get(object, "done")), 3);
        }
        json_decref(object);
    }
    ck_assert_int_eq(n, 5);
}

TEST(json_has_the_plan_as_lines)
{
    char *end;
    json_t *object;

    cli_run(cli_here("init mail --dry-run --json"));
    cli_ends(0);
    end = strchr(cli_out, '\n');
    ck_assert_ptr_nonnull(end);
    *end = '\0';
    object = json_loads(cli_out, 0, NULL);
    ck_assert_int_eq(json_array_size(json_object_get(object, "plan")), 2);
    ck_assert_str_eq(
        json_string_value(json_array_get(json_object_get(object, "plan"), 1)), "and more");
    json_decref(object);
}

/* ---- On a terminal ----------------------------------------------------------------------- */

static void answer(struct cli *cli, const char *question, const char *keys)
{
    cli_until(cli, question);
    cli_type(cli, keys);
}

TEST(a_person_is_asked_and_not_believed)
{
    struct cli cli = cli_begin_on(40, 120, cli_here("init mail"));

    answer(&cli, "Begin? [y/N] ", "y\n");
    cli_until(&cli, " %, ");
    cli_put("share/go", "");
    answer(&cli, "Done? [y/N/skip] ", "y\n");
    cli_until(&cli, "Not done yet: seen");
    cli_put("share/seen", "");
    answer(&cli, "Done? [y/N/skip] ", "y\n");
    answer(&cli, "Done? [y/N/skip] ", "skip\n");
    cli_end(&cli);
    cli_ends(0);
    cli_says("\033[32m✓  1/7 the mark one\033[0m: made");
    cli_says("░");
    cli_says("–  5/7 told to be done\033[0m: skipped");
    cli_says("All is done.");
    story_is("do one\ndo two\ndo copy\ndo bare\ndo last\n");
}

TEST(a_person_may_say_no)
{
    struct cli cli = cli_begin_on(40, 120, cli_here("init mail"));

    answer(&cli, "Begin? [y/N] ", "\n");
    cli_end(&cli);
    cli_ends(1);
    cli_says("nothing was begun");
    story_is("");
    cli_put("share/go", "");
    cli = cli_begin_on(40, 120, cli_here("init mail"));
    answer(&cli, "Begin? [y/N] ", "yes\n");
    answer(&cli, "Done? [y/N/skip] ", "\n");
    cli_end(&cli);
    cli_ends(1);
    cli_says("stopped at step 4 of 7");
    cli = cli_begin_on(40, 120, cli_here("init mail"));
    answer(&cli, "Begin? [y/N] ", "y\n");
    answer(&cli, "Done? [y/N/skip] ", "\003");
    cli_end(&cli);
    cli_ends(1);
    cli_says("stopped at step 4 of 7");
}

/* ---- Beside a daemon --------------------------------------------------------------------- */

static void command(const char *words)
{
    char line[256];

    snprintf(
        line, sizeof line, "%s --socket %s %s >/dev/null", BATON_PATH, cli_path("sock"), words);
    ck_assert_int_eq(system(line), 0); /* NOLINT(bugprone-command-processor,cert-env33-c) */
}

TEST(a_daemon_that_controls_the_group_is_paused_first)
{
    pid_t daemon;

    configure(ONLY_MARKS);
    daemon = sim_daemon_begin(&(struct sim_daemon_setup){.socket = cli_path("sock")});
    cli_run(cli_here("init mail --yes"));
    cli_ends(1);
    cli_says("batond controls mail, and would move it meanwhile. Pause it first: baton pause mail");
    story_is("");
    cli_run(cli_here("init mail --dry-run"));
    cli_ends(0);
    command("pause mail");
    cli_run(cli_here("init mail --yes"));
    cli_ends(0);
    command("resume mail");
    cli_run(cli_here("init mail --undo --yes"));
    cli_ends(1);
    cli_says("batond controls mail");
    sim_daemon_end(daemon);
}

/* $BATON_SOCKET is for another one, as of a shadow. */
TEST(the_daemon_of_the_configuration_is_asked_whatever_socket_is_named)
{
    pid_t daemon;

    configure(ONLY_MARKS);
    daemon = sim_daemon_begin(&(struct sim_daemon_setup){.socket = cli_path("sock")});
    cli_run(cli_here("init mail --yes --socket /nowhere"));
    cli_ends(1);
    cli_says("batond controls mail, and would move it meanwhile");
    story_is("");
    sim_daemon_end(daemon);
}

TEST(a_daemon_that_is_resumed_meanwhile_ends_it)
{
    struct cli cli;
    pid_t daemon;

    configure("<set name=\"without\" value=\"seen told\"/>");
    daemon = sim_daemon_begin(&(struct sim_daemon_setup){.socket = cli_path("sock")});
    command("pause mail");
    cli = cli_begin(cli_here("init mail --yes"));
    cli_wait_for("share/pid");
    command("resume mail");
    cli_put("share/go", "");
    cli_end(&cli);
    cli_ends(1);
    cli_says("done         3/5 a long copy");
    cli_says("failed       4/5 the mark bare: batond controls mail");
    story_is("do one\ndo two\ndo copy\n");
    sim_daemon_end(daemon);
}

TEST(something_that_does_not_answer_is_not_nobody)
{
    pid_t daemon;

    configure(ONLY_MARKS);
    daemon = sim_daemon_begin(&(struct sim_daemon_setup){.socket = cli_path("sock")});
    kill(daemon, SIGSTOP);
    cli_run(cli_here("init mail --yes"));
    cli_ends(1);
    cli_says("does not say whether it controls mail");
    sim_daemon_end(daemon);
}

/* Somebody who says this, whatever is asked. */
static pid_t say(const char *answer)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    pid_t pid;

    snprintf(address.sun_path, sizeof address.sun_path, "%s", cli_path("sock"));
    ck_assert_int_eq(bind(fd, (struct sockaddr *)&address, sizeof address), 0);
    ck_assert_int_eq(listen(fd, 4), 0);
    pid = fork();
    while (pid == 0) {
        int client = accept(fd, NULL, NULL);
        char request[512];

        if (read(client, request, sizeof request) > 0) {
            dprintf(client, "HTTP/1.0 404 Not Found\r\n\r\n%s\n", answer);
        }
        close(client);
    }
    close(fd);
    return pid;
}

TEST(a_group_that_another_controller_has_is_left)
{
    pid_t daemon;

    configure(ONLY_MARKS);
    daemon =
        say("{\"ok\":false,\"error\":{\"code\":\"elsewhere\",\"text\":\"mail is watched by the "
            "controller control02: ask there\"}}");
    cli_run(cli_here("init mail --yes"));
    cli_ends(1);
    cli_says("mail is watched by the controller control02: ask there");
    story_is("");
    kill(daemon, SIGKILL);
    waitpid(daemon, NULL, 0);
}

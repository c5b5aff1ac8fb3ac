/* Marks and orders on a modelled Windows node: test_token.c's promises, kept by PowerShell. */
#include "fixtures/windows_fixture.h"
#include "unit.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define RACERS  8
#define FILE_AT "lab.server01.files['c:\\\\programdata\\\\baton\\\\marks\\\\mail@server01"

static struct windows w;

static struct {
    bool ended;
    enum world_outcome outcome;
    struct world_fencing_token fencing_token;
    char detail[512];
} a;

static void up(void)
{
    windows_up(&w, WINDOWS_HTTP, false);
}

static void down(void)
{
    windows_down(&w, true);
}

static void keep(void *arg, uint64_t request, const struct world_result *result)
{
    (void)arg;
    (void)request;
    a.ended = true;
    a.outcome = result->outcome;
    a.fencing_token = result->fencing_token;
    snprintf(a.detail, sizeof a.detail, "%s", result->detail);
}

static bool has_ended(void *arg)
{
    (void)arg;
    return a.ended;
}

static void ask(enum world_fencing_token_op op, int64_t epoch, uint64_t token)
{
    struct world_request request = {
        .kind = WORLD_FENCING_TOKEN, .timeout_ms = 20000, .group = "mail"};

    memset(&a, 0, sizeof a);
    request.u.fencing_token.op = op;
    request.u.fencing_token.node = "server01";
    request.u.fencing_token.epoch = epoch;
    request.u.fencing_token.token = token;
    world_start(w.f.world, &request, keep, NULL);
    fixture_until(&w.f, has_ended, NULL);
}

static void expect(enum world_outcome outcome, int64_t epoch, uint64_t token)
{
    ck_assert_msg(
        a.outcome == outcome && a.fencing_token.epoch == epoch && a.fencing_token.token == token,
        "outcome %d, epoch %" PRId64 ", token %" PRIx64 ": %s", (int)a.outcome,
        a.fencing_token.epoch, a.fencing_token.token, a.detail);
}

static void expect_file(const char *suffix, const char *text)
{
    char chunk[256];

    snprintf(chunk, sizeof chunk, "return tostring(" FILE_AT "%s'])", suffix);
    ck_assert_str_eq(windows_lua(&w, chunk), text);
}

static void put_file(const char *suffix, const char *text)
{
    char chunk[256];

    snprintf(chunk, sizeof chunk, FILE_AT "%s'] = %s", suffix, text);
    windows_lua(&w, chunk);
}

FIXTURE(.set_up = up, .tear_down = down, .obstacle = windows_missing)

TEST(a_node_that_was_never_marked_has_epoch_0)
{
    ask(WORLD_FENCING_TOKEN_READ, 0, 0);
    expect(WORLD_OK, 0, 0);
    ck_assert_str_eq(
        windows_lua(
            &w, "return tostring(next(lab.server01.files) or next(lab.server01.directories))"),
        "nil");
}

TEST(a_mark_is_read_as_it_was_written)
{
    ask(WORLD_FENCING_TOKEN_WRITE, 7, 0xfedcba9876543210);
    expect(WORLD_OK, 7, 0xfedcba9876543210);
    ask(WORLD_FENCING_TOKEN_READ, 0, 0);
    expect(WORLD_OK, 7, 0xfedcba9876543210);
    expect_file("", "7 fedcba9876543210");
    expect_file(".new", "nil");
    ck_assert_str_eq(
        windows_lua(&w, "return lab.server01.directories['c:\\\\programdata\\\\baton\\\\marks']"),
        "D:P(A;OICI;FA;;;SY)(A;OICI;FA;;;BA)(A;OICI;FA;;;OW)");
}

TEST(only_a_newer_epoch_takes_its_place)
{
    ask(WORLD_FENCING_TOKEN_WRITE, 9, 0xb);
    ask(WORLD_FENCING_TOKEN_WRITE, 9, 0xb);
    expect(WORLD_OK, 9, 0xb);
    ask(WORLD_FENCING_TOKEN_WRITE, 9, 0xc);
    expect(WORLD_FAIL, 9, 0xb);
    ask(WORLD_FENCING_TOKEN_WRITE, 7, 0xa);
    expect(WORLD_FAIL, 9, 0xb);
    ck_assert_str_eq(a.detail, "server01 was given epoch 9 by somebody else");
    ask(WORLD_FENCING_TOKEN_WRITE, 10, 0xd); /* more digits, but more */
    expect(WORLD_OK, 10, 0xd);
    ask(WORLD_FENCING_TOKEN_READ, 0, 0);
    expect(WORLD_OK, 10, 0xd);
}

TEST(what_is_no_mark_is_left_as_it_is_and_says_nothing)
{
    ask(WORLD_FENCING_TOKEN_WRITE, 9, 0xb);
    put_file("", "'9 00000000'");
    ask(WORLD_FENCING_TOKEN_WRITE, 10, 0xc);
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    ck_assert_msg(strstr(a.detail, "mail@server01 holds no fencing token") != NULL, "%s", a.detail);
    expect_file("", "9 00000000");
    ask(WORLD_FENCING_TOKEN_READ, 0, 0);
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
}

/* ReplaceFile failed between its two names; or the first writer died while it wrote. */
TEST(a_new_file_alone_counts_where_it_is_whole)
{
    ask(WORLD_FENCING_TOKEN_WRITE, 9, 0xb);
    put_file("", "nil");
    put_file(".new", "'11 000000000000000e'");
    ask(WORLD_FENCING_TOKEN_READ, 0, 0);
    expect(WORLD_OK, 11, 0xe);
    ask(WORLD_FENCING_TOKEN_WRITE, 10, 0xc);
    expect(WORLD_FAIL, 11, 0xe);
    ask(WORLD_FENCING_TOKEN_WRITE, 11, 0xe);
    expect(WORLD_OK, 11, 0xe);
    expect_file("", "11 000000000000000e");
    put_file("", "nil");
    put_file(".new", "'12 0000'");
    ask(WORLD_FENCING_TOKEN_READ, 0, 0);
    expect(WORLD_OK, 0, 0);
    ask(WORLD_FENCING_TOKEN_WRITE, 1, 0xa);
    expect(WORLD_OK, 1, 0xa);
}

TEST(names_are_not_pasted)
{
    char hostile[] = "C:\\it's $(exit 5) \"%PATH%\" ü☃";

    w.group.token_directory = hostile;
    ask(WORLD_FENCING_TOKEN_WRITE, 4, 0xa);
    expect(WORLD_OK, 4, 0xa);
    ck_assert_str_eq(
        windows_lua(
            &w, "return lab.server01.files[('C:\\\\it\\'s $(exit 5) \"%PATH%\" ü☃"
                "\\\\mail@server01'):lower()]"),
        "4 000000000000000a");
    w.group.token_directory = NULL;
}

TEST(a_lock_that_stays_says_nothing)
{
    ask(WORLD_FENCING_TOKEN_WRITE, 9, 0xb);
    windows_lua(
        &w,
        "lab.hold(lab.server01, [[C:\\ProgramData\\Baton\\fencing-tokens\\mail@server01.lock]])");
    ask(WORLD_FENCING_TOKEN_WRITE, 10, 0xc);
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    ck_assert_msg(strstr(a.detail, "being used by another process") != NULL, "%s", a.detail);
    expect_file("", "9 000000000000000b");
}

static int won, ended;

static void race_ends(void *arg, uint64_t request, const struct world_result *result)
{
    (void)arg;
    (void)request;
    ended++;
    won += result->outcome == WORLD_OK;
}

static bool all_ended(void *arg)
{
    (void)arg;
    return ended == RACERS;
}

TEST(of_several_that_mark_one_epoch_exactly_one_wins)
{
    struct world_request request = {
        .kind = WORLD_FENCING_TOKEN, .timeout_ms = 20000, .group = "mail"};

    won = ended = 0;
    request.u.fencing_token.op = WORLD_FENCING_TOKEN_WRITE;
    request.u.fencing_token.node = "server01";
    request.u.fencing_token.epoch = 3;
    for (int i = 0; i < RACERS; i++) {
        request.u.fencing_token.token = (uint64_t)i + 1;
        world_start(w.f.world, &request, race_ends, NULL);
    }
    fixture_until(&w.f, all_ended, NULL);
    ck_assert_int_eq(won, 1);
}

/* ---- Orders: the node checks them by the uptime that it has told with its mark ---- */

#define START "$s = 'MailService'; Start-Service $s"
#define STOP  "$s = 'MailService'; Stop-Service $s"
#define SLOW  "$s = 'MailService'; Stop-Service $s; Start-Sleep 2; Start-Service $s"

static void send_program(const char *const *argv, int64_t number, bool starts, world_done_fn *done)
{
    struct world_request request = {.kind = WORLD_EXEC, .timeout_ms = 20000, .group = "mail"};

    memset(&a, 0, sizeof a);
    request.acts = true;
    request.starts = starts;
    request.order = number;
    request.u.exec.node = "server01";
    request.u.exec.argv = argv;
    request.u.exec.output_max = 1024;
    world_start(w.f.world, &request, done, NULL);
}

static void send_script(const char *script, int64_t number, bool starts, world_done_fn *done)
{
    send_program(WINDOWS_SCRIPT(script), number, starts, done);
}

static bool is_stopped(void *arg)
{
    (void)arg;
    return strcmp(windows_lua(&w, "return lab.server01.services.MailService.status"), "Stopped") ==
           0;
}

static void order(const char *script, int64_t number, bool starts, enum world_outcome outcome)
{
    send_script(script, number, starts, keep);
    fixture_until(&w.f, has_ended, NULL);
    ck_assert_msg(a.outcome == outcome, "outcome %d: %s", (int)a.outcome, a.detail);
}

static bool one_ended(void *arg)
{
    (void)arg;
    return ended == 1;
}

TEST_EACH(an_order_after_its_last_moment_does_nothing, 2)
{
    ask(_i == 0 ? WORLD_FENCING_TOKEN_READ : WORLD_FENCING_TOKEN_WRITE, 1, 0xa);
    order(STOP, 1, false, WORLD_OK);
    windows_lua(&w, "lab.server01.uptime_ahead_s = 40");
    order(START, 2, true, WORLD_UNKNOWN);
    ck_assert_str_eq(a.detail, WORLD_LATE);
    ck_assert(is_stopped(NULL));
    ask(WORLD_FENCING_TOKEN_READ, 0, 0);
    order(START, 3, true, WORLD_OK);
}

TEST(a_start_ends_at_its_last_moment)
{
    ask(WORLD_FENCING_TOKEN_READ, 0, 0);
    order(STOP, 1, false, WORLD_OK);
    ask(WORLD_FENCING_TOKEN_READ, 0, 0);
    windows_lua(&w, "lab.server01.uptime_ahead_s = 19");
    send_script(SLOW, 2, true, keep);
    fixture_until(&w.f, has_ended, NULL);
    ck_assert(is_stopped(NULL));
}

TEST(an_older_start_does_nothing_and_an_older_stop_runs)
{
    order(START, 9, true, WORLD_OK);
    order(STOP, 7, false, WORLD_OK);
    order(START, 8, true, WORLD_UNKNOWN);
    ck_assert_str_eq(a.detail, WORLD_SUPERSEDED);
    ck_assert(is_stopped(NULL));
}

TEST(a_newer_order_ends_an_older_one_that_still_runs)
{
    won = ended = 0;
    send_script(SLOW, 1, true, race_ends);
    fixture_until(&w.f, is_stopped, NULL);
    order(STOP, 2, false, WORLD_OK);
    fixture_until(&w.f, one_ended, NULL);
    ck_assert(is_stopped(NULL));
}

TEST(a_process_that_had_an_older_order_or_has_its_id_is_left_alone)
{
    order(STOP, 1, false, WORLD_OK);
    send_script("Start-Sleep 600", 0, false, race_ends);
    windows_until(&w, "return lab.server01.scripts", "2");
    send_script("Start-Sleep 600", 0, false, race_ends);
    windows_until(&w, "return lab.server01.scripts", "3");
    windows_lua(
        &w, "before = {} for number, session in pairs(require 'processes'.sessions) do "
            "before[number] = true select(2, next(lab.server01.registry))"
            "[('1 %d 5'):format(session.pid)] = '' end");
    order("exit 0", 2, true, WORLD_OK);
    ck_assert_str_eq(
        windows_lua(
            &w, "for number in pairs(before) do "
                "if not require 'processes'.sessions[number] then return 'ended' end end"),
        "nil");
}

TEST(a_stop_runs_if_the_node_cannot_remember)
{
    windows_lua(&w, "lab.server01.faults.registry = 'denied'");
    order(STOP, 1, false, WORLD_OK);
    ck_assert(is_stopped(NULL));
}

TEST(a_program_is_checked_like_a_script)
{
    const char *argv[] = {"fail", "7", "it's ü", NULL};

    send_program(argv, 2, true, keep);
    fixture_until(&w.f, has_ended, NULL);
    ck_assert_str_eq(a.detail, "exit 7: it went wrong");
    send_program(argv, 1, true, keep);
    fixture_until(&w.f, has_ended, NULL);
    ck_assert_str_eq(a.detail, WORLD_SUPERSEDED);
}

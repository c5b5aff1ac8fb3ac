/* The winrm transport: NTLM and Basic, and what comes instead of an answer. */
#include "fixtures/live_server.h"
#include "fixtures/windows_fixture.h"
#include "live/windows/lockout.h"
#include "unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define DEADLINE_MS 25000

static struct windows w;

static void down(void)
{
    windows_down(&w, true);
}

static const char *lua(const char *chunk)
{
    return windows_lua(&w, chunk);
}

/* ---- Logging in ------------------------------------------------------------------------------ */

static void enter(void)
{
    struct world_request request = windows_request(WINDOWS_SCRIPT("exit 0"), DEADLINE_MS);

    request.u.exec.fresh = true;
    fixture_ask(&w.f, &request, &w.a);
}

static const char *const users[] = {"baton", ".\\baton", "LAB\\baton", "baton@lab.test"};

FIXTURE(.tear_down = down, .obstacle = windows_missing)

TEST_EACH(user_and_password_are_enough, COUNT(users))
{
    windows_up(&w, WINDOWS_HTTP, false);
    w.group.node[0].winrm.user = (char *)(uintptr_t)users[_i];
    enter();
    WINDOWS_EXPECT(w.a, WORLD_OK, "by NTLM, encrypted, on port");
    ck_assert_str_eq(lua("return #lab.refusals"), "0");
    ck_assert(!fixture_has(&w.f, LOCKOUT_FILE));
}

TEST(a_port_for_https_is_found_out_and_the_login_bound_to_its_certificate)
{
    windows_up(&w, WINDOWS_HTTP, false);
    w.group.node[0].winrm.port = w.https[0];
    enter();
    WINDOWS_EXPECT(w.a, WORLD_UNKNOWN, "certificate refused");
    w.group.node[0].winrm.ca_file = w.ca;
    windows_reload(&w);
    enter();
    WINDOWS_EXPECT(w.a, WORLD_OK, "by NTLM, in TLS, on port");
}

TEST(a_login_that_the_host_has_forgotten_is_made_anew)
{
    windows_up(&w, WINDOWS_HTTP, false);
    windows_ask(&w, "exit 0");
    lua("lab.server01.faults.forgets_logins = { true, times = 1 }");
    windows_ask(&w, "exit 0");
    WINDOWS_EXPECT(w.a, WORLD_OK, "");
    ck_assert_str_eq(
        lua("return #lab.logins .. ' ' .. lab.server01.started .. ' ' .. lab.server01.scripts"),
        "2 1 2");
}

TEST_EACH(a_wrong_password_is_tried_once_on_each_server, WINDOWS_SSH)
{
    struct answer answers[12] = {{0}};

    windows_up(&w, _i, false);
    fixture_file(&w.f, "password", 0600, "other\n");
    for (int round = 0; round < 3; round++) {
        for (int i = 0; i < 12; i++) {
            struct world_request request = windows_request(WINDOWS_SCRIPT("exit 0"), DEADLINE_MS);

            request.u.exec.node = i % 2 == 0 ? "server01" : "server02";
            request.acts = i % 3 == 0;
            answers[i].count = 0;
            world_start(w.f.world, &request, answer_keep, &answers[i]);
        }
        for (int i = 0; i < 12; i++) {
            fixture_wait(&w.f, &answers[i]);
            WINDOWS_EXPECT(
                answers[i], WORLD_UNKNOWN, "the account baton is refused: correct its <secret>");
            ck_assert_ptr_null(strstr(answers[i].detail, "other"));
            answer_fini(&answers[i]);
        }
        windows_start_anew(&w);
    }
    ck_assert_str_eq(lua("return #lab.refusals"), "2");
    fixture_file(&w.f, "password", 0644, WINDOWS_PASSWORD "\n");
    enter();
    WINDOWS_EXPECT(w.a, WORLD_UNKNOWN, "chmod 600");
    fixture_file(&w.f, "password", 0600, WINDOWS_PASSWORD "\n");
    enter();
    WINDOWS_EXPECT(w.a, WORLD_OK, "");
}

/* ---- What goes wrong ------------------------------------------------------------------------- */

static const struct {
    const char *fault, *says;
} wrong[] = {
    {"status = 503", "HTTP status 503"},
    {"status = 404", "is it WinRM that answers on port"},
    {"status = 500", "it wants the messages encrypted"},
    {"status = { 500, after = 3, times = 1 }", "it wants the messages encrypted"},
    {"status = { 200, after = 1, times = 1 }", "it would not encrypt, and nothing is sent"},
    {"page = 200", "a web page (HTTP 200) answers on port"},
    {"page = 401", "a web page (HTTP 401) answers on port"},
    {"page = { 200, after = 5, times = 1 }", "a web page (HTTP 200) answers on port"},
    {"page = { 502, after = 6, times = 1 }", "a web page (HTTP 502) answers on port"},
    {"no_ntlm = true", "it takes no NTLM: use an account of its domain"},
    {"fault = 2147942405", "not an administrator. There: Add-LocalGroupMember"},
    {"fault = 2150859173", "raise MaxShellsPerUser"},
    {"clear = { true, after = 1, times = 1 }", "it answers unencrypted"},
    {"flip = { true, after = 1, times = 1 }", "the answer was changed on its way"},
    {"garbage = { true, after = 1, times = 1 }", "not XML, or is cut off"},
    {"relates = { true, after = 1, times = 1 }", "relates to another message"},
};

TEST_EACH(what_goes_wrong_is_said, COUNT(wrong))
{
    char chunk[128];

    windows_up(&w, WINDOWS_HTTP, false);
    snprintf(chunk, sizeof chunk, "lab.server01.faults = { %s }", wrong[_i].fault);
    lua(chunk);
    windows_ask(&w, "exit 0");
    WINDOWS_EXPECT(w.a, WORLD_UNKNOWN, "winrm: server01: ");
    WINDOWS_EXPECT(w.a, WORLD_UNKNOWN, wrong[_i].says);
    ck_assert_uint_lt(strlen(w.a.detail), GROUP_TEXT_MAX);
    lua("lab.server01.faults = {}");
    unlink(strcat(strcpy(chunk, w.f.dir), "/" LOCKOUT_FILE));
    windows_ask(&w, "exit 0");
    WINDOWS_EXPECT(w.a, WORLD_OK, "");
}

/* The answers to Command, Send, Receive, Send and Receive, each at many places. */
TEST_EACH(an_answer_that_is_cut_anywhere_runs_nothing_twice, WINDOWS_SSH)
{
    struct world_request order = windows_request(WINDOWS_SCRIPT("exit 0"), DEADLINE_MS);
    char chunk[128];

    windows_up(&w, _i, false);
    order.acts = true;
    for (int at = 0; at < 20; at++) {
        snprintf(
            chunk, sizeof chunk,
            "lab.server01.scripts, lab.server01.faults.cut = 0, { %d, after = %d, times = 1 }",
            at * 53, 1 + at % 5);
        lua(chunk);
        fixture_ask(&w.f, &order, &w.a);
        WINDOWS_EXPECT(w.a, WORLD_UNKNOWN, "winrm: server01: ");
        windows_until(&w, "return lab.counts 'server01'", "0 shells, 0 commands");
        /* The shell may be deleted before PowerShell has read a script that was sent. */
        ck_assert_int_le(strtol(lua("return lab.server01.scripts"), NULL, 10), at % 5 < 3 ? 0 : 1);
        windows_ask(&w, "exit 0"); /* so that the last shell is known to be gone */
        windows_start_anew(&w);
        windows_until(&w, "return lab.counts 'server01'", "0 shells, 0 commands");
    }
}

TEST(tiny_pieces_are_put_together)
{
    windows_up(&w, WINDOWS_HTTP, false);
    lua("lab.server01.faults.tiny = true");
    windows_ask(&w, "'#baton: hällo'; exit 12");
    WINDOWS_EXPECT(w.a, WORLD_FAIL, "exit 12");
    ck_assert_str_eq(w.a.out, "#baton: hällo\r\n");
}

/* A start that was cut off would else go on beside the stop, and after it. */
TEST(an_order_that_was_given_up_is_ended_before_anything_else_is_asked)
{
    struct world_request request = windows_request(WINDOWS_SCRIPT("Start-Sleep 600"), DEADLINE_MS);
    struct answer answer = {0};
    uint64_t id;

    windows_up(&w, WINDOWS_HTTP, false);
    request.acts = true;
    id = world_start(w.f.world, &request, answer_keep, &answer);
    windows_until(&w, "return lab.server01.scripts", "1");
    lua("lab.server01.faults.status = { 503, times = 1 }");
    world_cancel(w.f.world, id);
    windows_ask(&w, "exit 0");
    WINDOWS_EXPECT(w.a, WORLD_UNKNOWN, "HTTP status 503");
    ck_assert_str_eq(lua("return lab.counts 'server01'"), "1 shells, 1 commands");
    windows_ask(&w, "exit 0");
    WINDOWS_EXPECT(w.a, WORLD_OK, "");
    ck_assert_str_eq(
        lua("return lab.counts 'server01' .. ' ' .. lab.server01.started"),
        "1 shells, 1 commands 2");
}

/* `down` finds nothing open there afterwards. */
TEST_EACH(an_end_closes_a_shell_that_is_only_being_made, WINDOWS_SSH)
{
    struct world_request request = windows_request(WINDOWS_SCRIPT("exit 0"), DEADLINE_MS);

    windows_up(&w, _i, false);
    world_start(w.f.world, &request, answer_keep, &w.a);
    windows_until(&w, "return lab.counts 'server01':sub(1, 1)", "1");
}

/* Told at once that there is no such name: nobody is asked for it (RFC 1035, 2.3.4). */
TEST(a_name_that_can_t_be_one_is_said)
{
    static char longest[80];

    windows_up(&w, WINDOWS_HTTP, false);
    w.group.node[0].address = memset(longest, 'a', 70);
    enter();
    WINDOWS_EXPECT(w.a, WORLD_UNKNOWN, "not resolved");
}

TEST(nobody_listens)
{
    windows_up(&w, WINDOWS_HTTP, false);
    w.group.node[0].winrm.port = port_closed();
    enter();
    WINDOWS_EXPECT(w.a, WORLD_UNKNOWN, "connection refused");
}

/* ---- Whom to trust --------------------------------------------------------------------------- */

static void enter_with(char *ca_file, char *fingerprint, const char *host)
{
    w.group.node[0].winrm.ca_file = ca_file;
    w.group.node[0].winrm.fingerprint = fingerprint;
    w.group.node[0].winrm.host = (char *)(uintptr_t)host;
    windows_reload(&w);
    enter();
}

TEST(a_certificate_is_checked)
{
    static char other[] = "00000000000000000000000000000000000000000000000000000000000000ff";

    windows_up(&w, WINDOWS_BASIC, false);
    enter_with(NULL, NULL, NULL);
    WINDOWS_EXPECT(w.a, WORLD_UNKNOWN, "certificate refused");
    enter_with(w.ca, NULL, "server01.lan");
    WINDOWS_EXPECT(w.a, WORLD_OK, "by Basic, in TLS");
    enter_with(w.ca, NULL, "server09.lan");
    WINDOWS_EXPECT(w.a, WORLD_UNKNOWN, "'server09.lan'. Correct host=, ca= or fingerprint=");
    enter_with(NULL, w.fingerprint, "server09.lan");
    WINDOWS_EXPECT(w.a, WORLD_OK, "");
    enter_with(NULL, other, NULL);
    WINDOWS_EXPECT(w.a, WORLD_UNKNOWN, "certificate refused");
}

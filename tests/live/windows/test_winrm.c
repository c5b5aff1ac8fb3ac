/* Tests the winrm transport: NTLM and Basic authentication, and error responses. */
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

static void tear_down(void)
{
    windows_tear_down(&w, true);
}

static const char *run_lua(const char *chunk)
{
    return windows_run_lua(&w, chunk);
}

/* ---- Logging in ------------------------------------------------------------------------------ */

static void log_in(void)
{
    struct world_request request = windows_request(WINDOWS_SCRIPT("exit 0"), DEADLINE_MS);

    request.u.exec.fresh = true;
    fixture_run_request(&w.f, &request, &w.a);
}

static const char *const users[] = {"baton", ".\\baton", "LAB\\baton", "baton@lab.test"};

FIXTURE(.tear_down = tear_down, .obstacle = windows_skip_reason)

TEST_EACH(user_and_password_are_enough, COUNT(users))
{
    windows_set_up(&w, WINDOWS_HTTP, false);
    w.group.node[0].winrm.user = (char *)(uintptr_t)users[_i];
    log_in();
    WINDOWS_EXPECT(w.a, WORLD_OK, "by NTLM, encrypted, on port");
    ck_assert_str_eq(run_lua("return #lab.refusals"), "0");
    ck_assert(!fixture_has_file(&w.f, LOCKOUT_FILE));
}

/* The host's quota, and Baton's own limit. */
static const struct {
    int sessions;
    const char *faults, *counts;
} full[] = {
    {5, "lab.server01.faults = {}", "5 shells, 5 commands"},
    {8, "lab.server01.faults = { no_shell_quota = true }", "8 shells, 8 commands"},
};

TEST_EACH(a_login_test_passes_although_all_sessions_were_busy, COUNT(full))
{
    struct world_request request = windows_request(WINDOWS_SCRIPT("Start-Sleep 3"), DEADLINE_MS);
    static struct answer busy[8];

    windows_set_up(&w, WINDOWS_HTTP, false);
    run_lua(full[_i].faults);
    request.u.exec.urgent = true;
    for (int i = 0; i < full[_i].sessions; i++) {
        world_start(w.f.world, &request, answer_store, &busy[i]);
    }
    windows_wait_for(&w, "return lab.counts 'server01'", full[_i].counts);
    request = windows_request(WINDOWS_SCRIPT("exit 0"), DEADLINE_MS);
    request.u.exec.fresh = true;
    fixture_run_request(&w.f, &request, &w.a);
    WINDOWS_EXPECT(w.a, WORLD_OK, "by NTLM");
}

TEST(https_port_is_detected_and_channel_binding_used)
{
    windows_set_up(&w, WINDOWS_HTTP, false);
    w.group.node[0].winrm.port = w.https[0];
    log_in();
    WINDOWS_EXPECT(w.a, WORLD_UNKNOWN, "certificate refused");
    w.group.node[0].winrm.ca_file = w.ca;
    windows_reload(&w);
    log_in();
    WINDOWS_EXPECT(w.a, WORLD_OK, "by NTLM, in TLS, on port");
}

TEST(expired_login_is_repeated)
{
    windows_set_up(&w, WINDOWS_HTTP, false);
    windows_run_script(&w, "exit 0");
    run_lua("lab.server01.faults.forgets_logins = { true, times = 1 }");
    windows_run_script(&w, "exit 0");
    WINDOWS_EXPECT(w.a, WORLD_OK, "");
    ck_assert_str_eq(
        run_lua("return #lab.logins .. ' ' .. lab.server01.started .. ' ' .. lab.server01.scripts"),
        "2 1 2");
}

TEST_EACH(a_wrong_password_is_tried_once_on_each_server, WINDOWS_SSH)
{
    struct answer answers[12] = {{0}};

    windows_set_up(&w, _i, false);
    fixture_write_file(&w.f, "password", 0600, "other\n");
    for (int round = 0; round < 3; round++) {
        for (int i = 0; i < 12; i++) {
            struct world_request request = windows_request(WINDOWS_SCRIPT("exit 0"), DEADLINE_MS);

            request.u.exec.node = i % 2 == 0 ? "server01" : "server02";
            request.acts = i % 3 == 0;
            answers[i].count = 0;
            world_start(w.f.world, &request, answer_store, &answers[i]);
        }
        for (int i = 0; i < 12; i++) {
            fixture_wait(&w.f, &answers[i]);
            WINDOWS_EXPECT(
                answers[i], WORLD_UNKNOWN, "the account baton is refused: correct its <secret>");
            ck_assert_ptr_null(strstr(answers[i].detail, "other"));
            answer_fini(&answers[i]);
        }
        windows_recreate_world(&w);
    }
    ck_assert_str_eq(run_lua("return #lab.refusals"), "2");
    fixture_write_file(&w.f, "password", 0644, WINDOWS_PASSWORD "\n");
    log_in();
    WINDOWS_EXPECT(w.a, WORLD_UNKNOWN, "chmod 600");
    fixture_write_file(&w.f, "password", 0600, WINDOWS_PASSWORD "\n");
    log_in();
    WINDOWS_EXPECT(w.a, WORLD_OK, "");
}

/* ---- Errors ---------------------------------------------------------------------------------- */

static const struct {
    const char *fault, *message;
} wrong[] = {
    {"status = 503", "HTTP status 503"},
    {"status = 404", "HTTP status 404: check that port"},
    {"status = 500", "the server requires encrypted messages"},
    {"status = { 500, after = 3, times = 1 }", "the server requires encrypted messages"},
    {"status = { 200, after = 1, times = 1 }", "encryption is impossible and nothing was sent"},
    {"page = 200", "a web page (HTTP 200) answers on port"},
    {"page = 401", "a web page (HTTP 401) answers on port"},
    {"page = { 200, after = 5, times = 1 }", "a web page (HTTP 200) answers on port"},
    {"page = { 502, after = 6, times = 1 }", "a web page (HTTP 502) answers on port"},
    {"no_ntlm = true", "the server does not accept NTLM: use a domain account"},
    {"fault = 2147942405", "not an administrator. On the server: Add-LocalGroupMember"},
    {"fault = 2150859173", "raise MaxShellsPerUser"},
    {"clear = { true, after = 1, times = 1 }", "rejected because it is not encrypted"},
    {"flip = { true, after = 1, times = 1 }", "the response was modified in transit"},
    {"garbage = { true, after = 1, times = 1 }", "not XML, or is cut off"},
    {"relates = { true, after = 1, times = 1 }", "relates to another message"},
};

TEST_EACH(each_server_error_is_reported, COUNT(wrong))
{
    char chunk[128];

    windows_set_up(&w, WINDOWS_HTTP, false);
    snprintf(chunk, sizeof chunk, "lab.server01.faults = { %s }", wrong[_i].fault);
    run_lua(chunk);
    windows_run_script(&w, "exit 0");
    WINDOWS_EXPECT(w.a, WORLD_UNKNOWN, "winrm: server01: ");
    WINDOWS_EXPECT(w.a, WORLD_UNKNOWN, wrong[_i].message);
    ck_assert_uint_lt(strlen(w.a.detail), GROUP_TEXT_MAX);
    run_lua("lab.server01.faults = {}");
    unlink(strcat(strcpy(chunk, w.f.dir), "/" LOCKOUT_FILE));
    windows_run_script(&w, "exit 0");
    WINDOWS_EXPECT(w.a, WORLD_OK, "");
}

/* Truncates the responses to Command, Send, Receive, Send and Receive, each at several offsets. */
TEST_EACH(an_answer_that_is_cut_anywhere_runs_nothing_twice, WINDOWS_SSH)
{
    struct world_request operation = windows_request(WINDOWS_SCRIPT("exit 0"), DEADLINE_MS);
    char chunk[128];

    windows_set_up(&w, _i, false);
    operation.acts = true;
    for (int at = 0; at < 20; at++) {
        snprintf(
            chunk, sizeof chunk,
            "lab.server01.scripts, lab.server01.faults.cut = 0, { %d, after = %d, times = 1 }",
            at * 53, 1 + at % 5);
        run_lua(chunk);
        fixture_run_request(&w.f, &operation, &w.a);
        WINDOWS_EXPECT(w.a, WORLD_UNKNOWN, "winrm: server01: ");
        windows_wait_for(&w, "return lab.counts 'server01'", "0 shells, 0 commands");
        /* The shell may be deleted before PowerShell has read a script that was sent. */
        ck_assert_int_le(
            strtol(run_lua("return lab.server01.scripts"), NULL, 10), at % 5 < 3 ? 0 : 1);
        windows_run_script(&w, "exit 0"); /* so that the last shell is known to be gone */
        windows_recreate_world(&w);
        windows_wait_for(&w, "return lab.counts 'server01'", "0 shells, 0 commands");
    }
}

TEST(fragmented_output_is_reassembled)
{
    windows_set_up(&w, WINDOWS_HTTP, false);
    run_lua("lab.server01.faults.tiny = true");
    windows_run_script(&w, "'#baton: hällo'; exit 12");
    WINDOWS_EXPECT(w.a, WORLD_FAIL, "exit 12");
    ck_assert_str_eq(w.a.out, "#baton: hällo\r\n");
}

/* Otherwise a cancelled start could keep running during and after the stop. */
TEST(cancelled_operation_is_terminated_before_the_next_request)
{
    struct world_request request = windows_request(WINDOWS_SCRIPT("Start-Sleep 600"), DEADLINE_MS);
    struct answer answer = {0};
    uint64_t id;

    windows_set_up(&w, WINDOWS_HTTP, false);
    request.acts = true;
    id = world_start(w.f.world, &request, answer_store, &answer);
    windows_wait_for(&w, "return lab.server01.scripts", "1");
    run_lua("lab.server01.faults.status = { 503, times = 1 }");
    world_cancel(w.f.world, id);
    windows_run_script(&w, "exit 0");
    WINDOWS_EXPECT(w.a, WORLD_UNKNOWN, "HTTP status 503");
    ck_assert_str_eq(run_lua("return lab.counts 'server01'"), "1 shells, 1 commands");
    windows_run_script(&w, "exit 0");
    WINDOWS_EXPECT(w.a, WORLD_OK, "");
    ck_assert_str_eq(
        run_lua("return lab.counts 'server01' .. ' ' .. lab.server01.started"),
        "1 shells, 1 commands 2");
}

/* tear_down asserts that no shell is left on the host. */
TEST_EACH(shutdown_closes_a_shell_that_is_still_being_created, WINDOWS_SSH)
{
    struct world_request request = windows_request(WINDOWS_SCRIPT("exit 0"), DEADLINE_MS);

    windows_set_up(&w, _i, false);
    world_start(w.f.world, &request, answer_store, &w.a);
    windows_wait_for(&w, "return lab.counts 'server01':sub(1, 1)", "1");
}

/* A label of over 63 bytes fails at once, without a DNS query (RFC 1035, 2.3.4). */
TEST(invalid_host_name_is_reported)
{
    static char longest[80];

    windows_set_up(&w, WINDOWS_HTTP, false);
    w.group.node[0].address = memset(longest, 'a', 70);
    log_in();
    WINDOWS_EXPECT(w.a, WORLD_UNKNOWN, "not resolved");
}

TEST(closed_winrm_port_is_unknown)
{
    windows_set_up(&w, WINDOWS_HTTP, false);
    w.group.node[0].winrm.port = reserve_closed_port();
    log_in();
    WINDOWS_EXPECT(w.a, WORLD_UNKNOWN, "connection refused");
}

/* ---- Certificates ---------------------------------------------------------------------------- */

static void log_in_with_tls(char *ca_file, char *fingerprint, const char *host)
{
    w.group.node[0].winrm.ca_file = ca_file;
    w.group.node[0].winrm.fingerprint = fingerprint;
    w.group.node[0].winrm.host = (char *)(uintptr_t)host;
    windows_reload(&w);
    log_in();
}

TEST(a_certificate_is_checked)
{
    static char other[] = "00000000000000000000000000000000000000000000000000000000000000ff";

    windows_set_up(&w, WINDOWS_BASIC, false);
    log_in_with_tls(NULL, NULL, NULL);
    WINDOWS_EXPECT(w.a, WORLD_UNKNOWN, "certificate refused");
    log_in_with_tls(w.ca, NULL, "server01.lan");
    WINDOWS_EXPECT(w.a, WORLD_OK, "by Basic, in TLS");
    log_in_with_tls(w.ca, NULL, "server09.lan");
    WINDOWS_EXPECT(w.a, WORLD_UNKNOWN, "'server09.lan'. Correct host=, ca= or fingerprint=");
    log_in_with_tls(NULL, w.fingerprint, "server09.lan");
    WINDOWS_EXPECT(w.a, WORLD_OK, "");
    log_in_with_tls(NULL, other, NULL);
    WINDOWS_EXPECT(w.a, WORLD_UNKNOWN, "certificate refused");
}

/* Tests the live world's requests to the guardian, which the world starts on demand. */
#include "fixtures/live_fixture.h"
#include "system/guardian/protocol.h"
#include "unit.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

#define FAR_MS 100000

static struct fixture f;
static struct config_peers peers;
static struct config_group group;
static char script[160], socket_path[96];
static char name[] = "mail", nowhere[] = "/nonexistent/watchdog";

static int64_t now_ms(void)
{
    return world_now_ms(f.world);
}

static void setup(void)
{
    ck_assert_int_eq(setenv("BATON_GUARDIAN", GUARDIAN_PATH, 1), 0);
    fixture_prepare(&f);
    f.config.log_level = WORLD_ALERT + 1;
    snprintf(script, sizeof script, "touch %s/stopped", f.dir);
    snprintf(socket_path, sizeof socket_path, "%s/guardian.sock", f.dir);
    group = (struct config_group){.name = name};
    peers = (struct config_peers){.guardian = true, .times = lease_times_default()};
    f.config.peers = &peers;
    f.config.n_groups = 1;
    f.config.group = &group;
    fixture_begin(&f);
}

/* Returns the PID of the guardian that listens on the socket, or 0. */
static pid_t guardian_pid(void)
{
    struct sockaddr_un to = {.sun_family = AF_UNIX};
    struct ucred who = {0};
    socklen_t len = sizeof who;
    int fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);

    snprintf(to.sun_path, sizeof to.sun_path, "%s", socket_path);
    if (connect(fd, (struct sockaddr *)&to, sizeof to) == 0) {
        getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &who, &len);
    }
    close(fd);
    return who.pid;
}

static bool are_processes_gone(void *arg)
{
    const long *pids = arg;

    return process_is_gone(pids[0]) && (pids[1] == 0 || process_is_gone(pids[1]));
}

static void kill_guardian(void)
{
    long pids[2] = {guardian_pid(), 0}; /* the guardian and its log writer */
    char path[96];
    FILE *file;

    if (pids[0] <= 0) {
        return;
    }
    snprintf(path, sizeof path, "/proc/%ld/task/%ld/children", pids[0], pids[0]);
    file = fopen(path, "re");
    if (file != NULL) {
        if (fscanf(file, "%ld", &pids[1]) != 1) {
            pids[1] = 0;
        }
        fclose(file);
    }
    kill((pid_t)pids[0], SIGKILL);
    fixture_run_until(&f, are_processes_gone, pids);
}

static void teardown(void)
{
    struct world *world = f.world;

    f.world = NULL; /* otherwise the world would start another guardian */
    live_free(world);
    kill_guardian();
    fixture_tear_down(&f);
}

static struct answer send_to_guardian(enum world_guard_op op, int64_t until_ms)
{
    struct world_request request = {.kind = WORLD_GUARD, .timeout_ms = 20000, .group = "mail"};
    static struct answer answer;

    request.u.guard.op = op;
    request.u.guard.stop_list = script;
    request.u.guard.until_ms = until_ms;
    request.u.guard.epoch = 3;
    fixture_run_request(&f, &request, &answer);
    answer_fini(&answer);
    return answer;
}

static bool has_stopped(void *arg)
{
    (void)arg;
    return fixture_has_file(&f, "stopped");
}

FIXTURE(.set_up = setup, .tear_down = teardown)

TEST(guardian_is_started_on_demand)
{
    struct answer answer = send_to_guardian(WORLD_GUARD_ASK, 0);

    ck_assert_msg(answer.outcome == WORLD_FAIL, "%s", answer.detail);
    ck_assert_str_eq(answer.detail, "not armed");
    answer = send_to_guardian(WORLD_GUARD_ARM, now_ms() + FAR_MS);
    ck_assert_msg(answer.outcome == WORLD_OK, "%s", answer.detail);
    answer = send_to_guardian(WORLD_GUARD_ASK, 0);
    ck_assert_int_eq(answer.outcome, WORLD_OK);
    ck_assert_str_eq(answer.detail, "armed, epoch 3");
    ck_assert_int_eq(send_to_guardian(WORLD_GUARD_DISARM, 0).outcome, WORLD_OK);
    ck_assert_int_eq(send_to_guardian(WORLD_GUARD_ASK, 0).outcome, WORLD_FAIL);
    ck_assert(!fixture_has_file(&f, "stopped"));
}

TEST(guardian_runs_the_stop_list_at_the_deadline)
{
    struct answer answer;

    send_to_guardian(WORLD_GUARD_ASK, 0); /* starts the guardian */
    ck_assert_int_eq(send_to_guardian(WORLD_GUARD_ARM, now_ms() + 2000).outcome, WORLD_OK);
    fixture_run_until(&f, has_stopped, NULL);
    do {
        answer = send_to_guardian(WORLD_GUARD_ASK, 0);
        ck_assert_int_eq(answer.outcome, WORLD_FAIL);
    } while (strstr(answer.detail, "is stopping") != NULL);
    ck_assert_ptr_nonnull(strstr(answer.detail, "stopped the service"));
}

/* The guardian stays (0), or dies and is replaced (1). */
TEST_EACH(a_changed_stop_list_reaches_the_guardian, 2)
{
    snprintf(script, sizeof script, "true");
    send_to_guardian(WORLD_GUARD_ARM, now_ms() + FAR_MS);
    snprintf(script, sizeof script, "touch %s/stopped", f.dir);
    send_to_guardian(WORLD_GUARD_ARM, now_ms() + FAR_MS);
    if (_i == 1) {
        kill_guardian();
    }
    send_to_guardian(WORLD_GUARD_ARM, now_ms() - 1);
    fixture_run_until(&f, has_stopped, NULL);
}

TEST(restarted_daemon_finds_the_guardian_armed)
{
    int64_t until_ms = now_ms() + FAR_MS;
    pid_t before;

    ck_assert_int_eq(send_to_guardian(WORLD_GUARD_ARM, until_ms).outcome, WORLD_OK);
    before = guardian_pid();
    live_free(f.world);
    event_base_free(f.base);
    fixture_begin(&f);
    ck_assert_int_eq(send_to_guardian(WORLD_GUARD_ASK, 0).outcome, WORLD_OK);
    ck_assert_int_eq(guardian_pid(), before);
}

TEST(restarted_daemon_logs_a_stop_by_the_guardian)
{
    char path[96];

    send_to_guardian(WORLD_GUARD_ARM, now_ms() - 1);
    fixture_run_until(&f, has_stopped, NULL);
    live_free(f.world);
    event_base_free(f.base);
    snprintf(path, sizeof path, "%s/errors", f.dir);
    ck_assert_ptr_nonnull(freopen(path, "we", stderr));
    f.config.log_level = WORLD_ALERT;
    fixture_begin(&f);
    while (strstr(send_to_guardian(WORLD_GUARD_ASK, 0).detail, "is stopping") != NULL) {
    }
    live_free(f.world);
    event_base_free(f.base);
    ck_assert_msg(
        strstr(fixture_read_file(&f, "errors"), "the guardian stopped the service") != NULL, "%s",
        fixture_read_file(&f, "errors"));
    fixture_begin(&f);
}

TEST(a_guardian_that_dies_is_replaced_and_armed_again)
{
    struct answer answer;
    pid_t before;

    ck_assert_int_eq(send_to_guardian(WORLD_GUARD_ARM, now_ms() + FAR_MS).outcome, WORLD_OK);
    before = guardian_pid();
    kill_guardian();
    answer = send_to_guardian(WORLD_GUARD_ASK, 0);
    ck_assert_msg(answer.outcome == WORLD_OK, "%s", answer.detail);
    ck_assert_int_ne(guardian_pid(), before);
    ck_assert_int_eq(send_to_guardian(WORLD_GUARD_DISARM, 0).outcome, WORLD_OK);
    kill_guardian();
    ck_assert_int_eq(send_to_guardian(WORLD_GUARD_ASK, 0).outcome, WORLD_FAIL);
}

TEST(request_to_a_frozen_guardian_is_unknown)
{
    struct world_request request = {.kind = WORLD_GUARD, .timeout_ms = 100, .group = "mail"};
    struct answer answer = {0};
    pid_t pid;

    send_to_guardian(WORLD_GUARD_ASK, 0);
    pid = guardian_pid();
    kill(pid, SIGSTOP);
    request.u.guard.op = WORLD_GUARD_ARM;
    request.u.guard.stop_list = script;
    request.u.guard.until_ms = now_ms() + FAR_MS;
    for (int i = 0; i < 3; i++) {
        fixture_run_request(&f, &request, &answer);
        ck_assert_int_eq(answer.outcome, WORLD_UNKNOWN);
    }
    answer_fini(&answer);
    kill(pid, SIGCONT);
    ck_assert_int_eq(send_to_guardian(WORLD_GUARD_ARM, now_ms() + FAR_MS).outcome, WORLD_OK);
}

TEST(arming_after_the_deadline_fails)
{
    struct answer answer = send_to_guardian(WORLD_GUARD_ARM, now_ms() - 1);

    ck_assert_int_eq(answer.outcome, WORLD_FAIL);
    ck_assert_ptr_nonnull(strstr(answer.detail, "too late"));
    fixture_run_until(&f, has_stopped, NULL);
}

TEST(arming_with_a_missing_watchdog_fails)
{
    struct answer answer;

    peers.watchdog = nowhere;
    peers.times.watchdog_ms = 2000;
    answer = send_to_guardian(WORLD_GUARD_ARM, now_ms() + FAR_MS);
    ck_assert_int_eq(answer.outcome, WORLD_FAIL);
    ck_assert_ptr_nonnull(strstr(answer.detail, "watchdog can't be opened"));
    ck_assert_int_eq(
        send_to_guardian(WORLD_GUARD_ASK, 0).outcome, WORLD_OK); /* armed despite the error */
    send_to_guardian(WORLD_GUARD_DISARM, 0);
    peers.watchdog = NULL;
    live_set_config(f.world, &f.config);
    ck_assert_int_eq(send_to_guardian(WORLD_GUARD_ARM, now_ms() + FAR_MS).outcome, WORLD_OK);
}

TEST(request_without_a_configured_guardian_is_unknown)
{
    struct answer answer;

    peers.guardian = false;
    answer = send_to_guardian(WORLD_GUARD_ASK, 0);
    ck_assert_int_eq(answer.outcome, WORLD_UNKNOWN);
    ck_assert_str_eq(answer.detail, "no guardian is configured");
}

TEST(guardian_start_failure_is_reported)
{
    struct world_request request = {.kind = WORLD_GUARD, .timeout_ms = 2000, .group = "mail"};
    struct answer answer = {0};

    ck_assert_int_eq(setenv("BATON_GUARDIAN", "/bin/false", 1), 0);
    request.u.guard.op = WORLD_GUARD_ASK;
    fixture_run_request(&f, &request, &answer);
    ck_assert_int_eq(answer.outcome, WORLD_UNKNOWN);
    ck_assert_ptr_nonnull(strstr(answer.detail, "baton-guardian could not be started: exit 1"));
    answer_fini(&answer);
}

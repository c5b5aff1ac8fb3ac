#include "fixtures/live_fixture.h"
#include "fixtures/sshd_fixture.h"
#include "unit.h"

#include "live/ssh/ssh_command.h"

#include <event2/listener.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

static struct fixture f;
static struct answer a;
static struct sshd sshd;
static struct config_group group;

static void set_up(void)
{
    fixture_prepare(&f);
    sshd_create_keys(&sshd, f.dir);
    sshd_begin(&sshd, "host");
    sshd_init_group(&sshd, &group);
    f.config.n_groups = 1;
    f.config.group = &group;
    fixture_begin(&f);
}

static void tear_down(void)
{
    answer_fini(&a);
    sshd_kill(&sshd);
    fixture_tear_down(&f);
}

static struct world_request make_request(const char *const *argv, int64_t timeout_ms)
{
    struct world_request request = {.kind = WORLD_EXEC, .group = "mail", .timeout_ms = timeout_ms};

    request.u.exec.node = "server01";
    request.u.exec.argv = argv;
    request.u.exec.output_max = 4096;
    return request;
}

static void run_script(const char *script, int64_t timeout_ms)
{
    const char *argv[] = {"sh", "-c", script, NULL};
    struct world_request request = make_request(argv, timeout_ms);

    fixture_run_request(&f, &request, &a);
}

static bool has_socket(void *arg)
{
    return fixture_has_file(&f, arg);
}

/* Runs a command and waits for the ssh master, which is ready once its control socket exists. */
static void wait_for_master(char *socket)
{
    run_script("exit 0", 20000);
    ck_assert_msg(a.outcome == WORLD_OK, "%s / %s", a.detail, a.err);
    fixture_run_until(&f, has_socket, socket);
}

/* Returns the client's TCP port as sshd sees it, which identifies the connection. */
static long get_client_port(void)
{
    run_script("echo $SSH_CONNECTION", 20000);
    ck_assert_msg(a.outcome == WORLD_OK, "%s / %s", a.detail, a.err);
    return strtol(strchr(a.out, ' '), NULL, 10);
}

FIXTURE(.set_up = set_up, .tear_down = tear_down, .obstacle = sshd_skip_reason)

TEST(output_errors_and_exit_code_come_back)
{
    run_script("echo out; echo 'no such mailbox' >&2; exit 3", 20000);
    ck_assert_int_eq(a.outcome, WORLD_FAIL);
    ck_assert_int_eq(a.code, 3);
    ck_assert_str_eq(a.out, "out\n");
    ck_assert_str_eq(a.err, "no such mailbox\n");
    ck_assert_str_eq(a.detail, "exit 3: no such mailbox");
}

TEST(hostile_arguments_arrive_unchanged)
{
    const char *argv[] = {
        "printf",
        "%s|",
        "a b",
        "$(touch /tmp/x)`id`",
        "'; exit 9; '",
        "\"\\",
        "*",
        "",
        "-n",
        "~",
        "a\nb",
        "!!",
        "\xc3\xbc \x80",
        "&",
        NULL};
    struct world_request request = make_request(argv, 20000);

    fixture_run_request(&f, &request, &a);
    ck_assert_int_eq(a.outcome, WORLD_OK);
    ck_assert_str_eq(
        a.out, "a b|$(touch /tmp/x)`id`|'; exit 9; '|\"\\|*||-n|~|a\nb|!!|\xc3\xbc \x80|&|");
}

TEST(input_goes_in_and_comes_out_again)
{
    const char *argv[] = {"cat", NULL};
    struct world_request request = make_request(argv, 20000);
    char input[3000];

    memset(input, 'x', sizeof input);
    request.u.exec.input = input;
    request.u.exec.input_len = sizeof input;
    fixture_run_request(&f, &request, &a);
    ck_assert_uint_eq(a.out_len, sizeof input);
}

TEST(a_program_that_the_node_does_not_have_is_unknown)
{
    const char *argv[] = {"no-such-program", NULL};
    struct world_request request = make_request(argv, 20000);

    fixture_run_request(&f, &request, &a);
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    ck_assert_int_eq(a.code, 127);
}

TEST(death_by_a_signal_is_unknown)
{
    run_script("kill -KILL $$", 20000);
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
}

static bool is_zero(void *arg)
{
    return *(const int *)arg == 0;
}

static void count_down(void *arg, uint64_t request, const struct world_result *result)
{
    (void)request;
    ck_assert_msg(result->outcome == WORLD_OK, "%s / %s", result->detail, result->err);
    ck_assert_str_eq(result->err, "");
    --*(int *)arg;
}

TEST(more_commands_at_once_than_a_connection_allows_all_succeed)
{
    const char *argv[] = {"sleep", "0.5", NULL};
    struct world_request request = make_request(argv, 30000);
    int waiting = 20, i;

    wait_for_master((char *)"ssh-1");
    for (i = 0; i < 20; i++) {
        world_start(f.world, &request, count_down, &waiting);
    }
    fixture_run_until(&f, is_zero, &waiting);
}

TEST(ssh_errors_are_parsed_even_if_no_output_is_kept)
{
    const char *argv[] = {"true", NULL};
    struct world_request request = make_request(argv, 20000);

    sshd_kill(&sshd);
    sshd_begin(&sshd, "host-other");
    request.u.exec.output_max = 0;
    fixture_run_request(&f, &request, &a);
    ck_assert_ptr_nonnull(strstr(a.detail, "host key of server01 has changed"));
}

TEST(commands_share_one_connection)
{
    long first;

    wait_for_master((char *)"ssh-1");
    first = get_client_port();
    ck_assert_int_eq(get_client_port(), first);
    ck_assert_int_eq(get_client_port(), first);
}

TEST(the_master_ends_with_the_world)
{
    wait_for_master((char *)"ssh-1");
    live_free(f.world);
    f.world = NULL;
    ck_assert(!fixture_has_file(&f, "ssh-1")); /* fixture_tear_down checks for leftover processes */
}

TEST(changed_host_key_is_reported_with_advice)
{
    sshd_kill(&sshd);
    sshd_begin(&sshd, "host-other");
    run_script("exit 0", 20000);
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    ck_assert_int_eq(a.code, -1);
    ck_assert_str_eq(
        a.detail, "host key of server01 has changed. If you expected that: baton replace server01");
}

TEST(an_unknown_host_key_is_refused)
{
    fixture_write_file(&f, "known_hosts", 0600, "");
    run_script("touch /tmp/never", 20000);
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    ck_assert_ptr_nonnull(strstr(a.detail, "host key of server01 is not known; check it and add"));
}

TEST(wrong_client_key_is_unknown_and_does_not_prompt)
{
    strcat(group.node[0].ssh.identity, "-other");
    run_script("exit 0", 20000);
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    ck_assert_ptr_nonnull(
        strstr(a.detail, "server01 refused the login (Permission denied): check"));
}

TEST(a_node_without_sshd_is_unknown)
{
    sshd_kill(&sshd);
    run_script("exit 0", 20000);
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    ck_assert_ptr_nonnull(strstr(a.detail, "ssh to server01 failed: "));
    ck_assert_ptr_nonnull(strstr(a.detail, "Connection refused"));
    ck_assert_ptr_null(strstr(a.detail, "sshconnect.c"));
}

static bool is_running(void *arg)
{
    (void)arg;
    return fixture_has_file(&f, "running");
}

static void start_long_command(const char *rest, int64_t timeout_ms)
{
    static char script[512];
    static const char *argv[] = {"sh", "-c", script, NULL};
    struct world_request request;

    snprintf(
        script, sizeof script, "echo $$ >%s/new; mv %s/new %s/running; %s", f.dir, f.dir, f.dir,
        rest);
    request = make_request(argv, timeout_ms);
    world_start(f.world, &request, answer_store, &a);
    fixture_run_until(&f, is_running, NULL);
}

TEST(sshd_killed_in_mid_command_is_unknown_and_the_next_call_works)
{
    struct answer next = {0};
    const char *argv[] = {"true", NULL};
    struct world_request request = make_request(argv, 20000);

    wait_for_master((char *)"ssh-1");
    a.count = 0;
    start_long_command("sleep 600", 600000);
    sshd_kill(&sshd);
    fixture_wait(&f, &a);
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    ck_assert_int_eq(a.code, -1);
    sshd_begin(&sshd, "host");
    fixture_run_request(&f, &request, &next);
    ck_assert_msg(next.outcome == WORLD_OK, "%s / %s", next.detail, next.err);
    answer_fini(&next);
}

static bool is_gone(void *arg)
{
    return process_is_gone(*(const long *)arg);
}

TEST(timed_out_command_is_killed_on_the_node)
{
    long pid;

    wait_for_master((char *)"ssh-1");
    a.count = 0;
    start_long_command("sleep 600", 6000);
    pid = strtol(fixture_read_file(&f, "running"), NULL, 10);
    ck_assert(!process_is_gone(pid));
    fixture_wait(&f, &a);
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    ck_assert_ptr_nonnull(strstr(a.detail, "timed out after 6 s"));
    fixture_run_until(&f, is_gone, &pid);
}

TEST(multiplexed_command_needs_no_local_process)
{
    char command[128];
    struct answer count = {0};

    wait_for_master((char *)"ssh-1");
    a.count = 0;
    start_long_command("sleep 1; echo done", 30000);
    snprintf(command, sizeof command, "pgrep -c -x -P %ld ssh", (long)getpid());
    fixture_run_shell(&f, command, 20000, &count);
    ck_assert_str_eq(count.out, "1\n"); /* the master */
    answer_fini(&count);
    fixture_wait(&f, &a);
    ck_assert_str_eq(a.out, "done\n");
}

static void on_fake_master_accept(
    struct evconnlistener *listener, evutil_socket_t fd, struct sockaddr *from, int len, void *arg)
{
    const struct iovec *reply = arg;

    (void)listener;
    (void)from;
    (void)len;
    ck_assert_int_eq(send(fd, reply->iov_base, reply->iov_len, MSG_NOSIGNAL), (int)reply->iov_len);
    close(fd);
}

static char noise[8192] = "AAAA";
static const struct iovec no_sessions[] = {
    {(char *)"", 0},
    {(char *)"\0\0\0\10\0\0\0\1\0\0\0\4" /* hello, and a failure */
             "\0\0\0\16\200\0\0\3\0\0\0\1\0\0\0\2no",
     30},
    {noise, sizeof noise},
};

/* Keeps the current session busy, so that the next command needs a new one. */
static void occupy_session(void)
{
    start_long_command("sleep 600", 600000);
}

/* Starts an ssh master and replaces its control socket with a fake listener. */
static struct evconnlistener *replace_master(evconnlistener_cb on_accept, void *arg)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    struct evconnlistener *listener;

    occupy_session();
    snprintf(address.sun_path, sizeof address.sun_path, "%.90s/ssh-1", f.dir);
    unlink(address.sun_path);
    listener = evconnlistener_new_bind(
        f.base, on_accept, arg, LEV_OPT_CLOSE_ON_FREE, 4, (struct sockaddr *)&address,
        sizeof address);
    ck_assert_ptr_nonnull(listener);
    return listener;
}

TEST_EACH(master_that_opens_no_session_is_bypassed, 3)
{
    struct evconnlistener *listener =
        replace_master(on_fake_master_accept, (void *)&no_sessions[_i]);

    run_script("cat; echo by itself", 20000);
    ck_assert_msg(a.outcome == WORLD_OK, "%s / %s", a.detail, a.err);
    ck_assert_str_eq(a.out, "by itself\n");
    evconnlistener_free(listener);
}

TEST(a_slow_command_does_not_end_others_on_its_connection)
{
    struct answer slow = {0};
    const char *argv[] = {"sleep", "600", NULL};
    struct world_request request = make_request(argv, 1500);

    wait_for_master((char *)"ssh-1");
    a.count = 0;
    start_long_command("sleep 4; echo done", 30000);
    fixture_run_request(&f, &request, &slow);
    ck_assert_int_eq(slow.outcome, WORLD_UNKNOWN);
    answer_fini(&slow);
    fixture_wait(&f, &a);
    ck_assert_msg(a.outcome == WORLD_OK, "%s / %s", a.detail, a.err);
    ck_assert_str_eq(a.out, "done\n");
}

TEST(a_connection_outlives_a_reload)
{
    long first = get_client_port();

    live_set_config(f.world, &f.config);
    occupy_session();
    ck_assert_int_eq(get_client_port(), first);
}

TEST(a_reload_with_another_login_takes_another_connection)
{
    long first = get_client_port();

    group.node[0].ssh.user = NULL;
    live_set_config(f.world, &f.config);
    ck_assert_int_ne(get_client_port(), first);
    ck_assert(!fixture_has_file(&f, "ssh-1"));
}

TEST(each_group_has_its_own_login)
{
    static struct config_group groups[3];
    struct world_request request =
        make_request((const char *[]){"printenv", "SSH_CONNECTION", NULL}, 20000);
    long first = get_client_port();

    groups[0] = groups[1] = groups[2] = group;
    groups[0].name = (char *)"other";
    groups[0].node[0].ssh.user = (char *)"no-such-user";
    groups[2].name = (char *)"same";
    f.config.group = groups;
    f.config.n_groups = 3;
    live_set_config(f.world, &f.config);
    request.group = "other";
    fixture_run_request(&f, &request, &a);
    ck_assert_ptr_nonnull(strstr(a.detail, "refused the login"));
    request.group = "same";
    fixture_run_request(&f, &request, &a);
    ck_assert_int_eq(strtol(strchr(a.out, ' '), NULL, 10), first);
    ck_assert_int_eq(get_client_port(), first);
}

TEST(a_state_directory_may_be_too_long_for_a_socket)
{
    static char directory[200];

    snprintf(directory, sizeof directory, "%s/%0100d", f.dir, 0);
    ck_assert_int_eq(mkdir(directory, 0700), 0);
    f.config.state_directory = directory;
    get_client_port();
}

FIXTURE()

TEST(quoting_preserves_every_argument)
{
    const char *argv[] = {"it's", "", "a b", NULL};
    const char *none[] = {NULL};
    char *line = ssh_quote_argv(argv);

    ck_assert_str_eq(line, "'it'\\''s' '' 'a b'");
    free(line);
    line = ssh_quote_argv(none);
    ck_assert_str_eq(line, "");
    free(line);
}

FIXTURE(.set_up = set_up, .tear_down = tear_down, .obstacle = sshd_skip_reason)

static bool has_no_socket(void *arg)
{
    return !fixture_has_file(&f, arg);
}

TEST(a_node_that_is_back_gets_a_master_with_its_first_answer)
{
    wait_for_master((char *)"ssh-1");
    sshd_kill(&sshd);
    fixture_run_until(&f, has_no_socket, (char *)"ssh-1");
    sshd_begin(&sshd, "host");
    wait_for_master((char *)"ssh-2");
}

/* ---- sshd's limits ---- */

static void restart_sshd(const char *options)
{
    sshd_kill(&sshd);
    sshd.options = options;
    sshd_begin(&sshd, "host");
}

static void probe_ssh(int64_t timeout_ms, int64_t response_timeout_ms)
{
    struct world_request request = {
        .kind = WORLD_SSH,
        .group = "mail",
        .timeout_ms = timeout_ms,
        .response_timeout_ms = response_timeout_ms};

    request.u.ssh.node = "server01";
    fixture_run_request(&f, &request, &a);
}

static void expect_probe_ok(void)
{
    probe_ssh(20000, 0);
    ck_assert_msg(a.outcome == WORLD_OK, "%s", a.detail);
}

static int count_substring(const char *text, const char *part)
{
    int count = 0;

    for (; (text = strstr(text, part)) != NULL; text++) {
        count++;
    }
    return count;
}

/* Asserts that every connection in sshd's log was a successful login. Returns their number. */
static int count_logins(void)
{
    const char *log = sshd_read_log(&sshd);
    int count = count_substring(log, "Connection from");

    ck_assert_msg(count == count_substring(log, "Accepted publickey"), "%.3000s", log);
    return count;
}

TEST(probes_and_commands_share_one_login)
{
    restart_sshd("LogLevel VERBOSE");
    for (int i = 0; i < 50; i++) {
        expect_probe_ok();
    }
    run_script("exit 0", 20000);
    ck_assert_int_eq(a.outcome, WORLD_OK);
    ck_assert_int_eq(count_logins(), 1);
}

TEST(a_login_outlives_the_request_that_began_it)
{
    restart_sshd("LogLevel VERBOSE");
    sshd_freeze(&sshd);
    for (int i = 0; i < 3; i++) {
        run_script("exit 0", 100);
        ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
        live_set_config(f.world, &f.config);
    }
    sshd_thaw(&sshd);
    expect_probe_ok();
    ck_assert_int_eq(count_logins(), 1);
}

static const char *const strict[] = {
    "MaxStartups 2\nMaxSessions 1", "MaxStartups 2\nMaxSessions 2", "MaxStartups 2"};

TEST_EACH(many_commands_keep_within_max_startups_and_max_sessions, 3)
{
    const char *argv[] = {"sleep", "0.1", NULL};
    struct world_request request = make_request(argv, 60000);
    int waiting = 24;

    restart_sshd(strict[_i]);
    expect_probe_ok();
    for (int i = 0; i < 24; i++) {
        world_start(f.world, &request, count_down, &waiting);
    }
    fixture_run_until(&f, is_zero, &waiting);
    expect_probe_ok();
    ck_assert_ptr_null(strstr(sshd_read_log(&sshd), "MaxStartups"));
}

TEST(a_refused_login_is_not_repeated_and_the_node_counts_as_alive)
{
    restart_sshd("LogLevel VERBOSE");
    strcat(group.node[0].ssh.identity, "-other");
    for (int i = 0; i < 5; i++) {
        expect_probe_ok();
        ck_assert_ptr_nonnull(strstr(a.detail, "sshd answers, but server01 refused the login"));
        run_script("exit 0", 20000);
        ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
        ck_assert_ptr_nonnull(strstr(a.detail, "(next login within 10 s)"));
    }
    ck_assert_int_eq(count_substring(sshd_read_log(&sshd), "Connection from"), 1);
    live_set_config(f.world, &f.config);
    run_script("exit 0", 20000);
    run_script("exit 0", 20000);
    ck_assert_ptr_nonnull(strstr(a.detail, "(next login within 60 s)"));
    sshd_kill(&sshd);
    probe_ssh(20000, 0);
    ck_assert_int_eq(a.outcome, WORLD_FAIL);
}

TEST(a_lack_of_descriptors_is_not_blamed_on_sshd)
{
    struct rlimit limit;

    restart_sshd("LogLevel VERBOSE");
    occupy_session();
    ck_assert_int_eq(getrlimit(RLIMIT_NOFILE, &limit), 0);
    setrlimit(RLIMIT_NOFILE, &(struct rlimit){0, limit.rlim_max});
    run_script("exit 0", 200);
    setrlimit(RLIMIT_NOFILE, &limit);
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    ck_assert_str_eq(
        a.detail, "timed out after 0.2 s, waiting for a session: ssh to server01 failed: on the "
                  "controller: Too many open files");
    run_script("exit 0", 20000);
    ck_assert_msg(a.outcome == WORLD_OK, "%s", a.detail);
    ck_assert_int_eq(count_substring(sshd_read_log(&sshd), "Connection from"), 1);
}

TEST(corrected_known_hosts_ends_the_login_backoff)
{
    fixture_write_file(&f, "known_hosts", 0600, "");
    run_script("exit 0", 20000);
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    restart_sshd(NULL); /* writes the file again */
    run_script("exit 0", 20000);
    ck_assert_msg(a.outcome == WORLD_OK, "%s", a.detail);
}

TEST(the_probe_waits_for_a_slow_sshd)
{
    expect_probe_ok();
    sshd_freeze(&sshd);
    probe_ssh(1000, 1500);
    ck_assert_msg(a.outcome == WORLD_FAIL, "%s", a.detail);
    ck_assert_str_eq(a.detail, "connected, but no login within 1.5 s");
    sshd_thaw(&sshd);
    expect_probe_ok();
}

/* Not after a freeze: a resumed sshd may still send a second answer, which would pass a probe. */
TEST(the_probe_does_not_wait_for_a_dead_sshd)
{
    expect_probe_ok();
    sshd_kill(&sshd);
    probe_ssh(20000, 30000);
    ck_assert_msg(a.outcome == WORLD_FAIL, "%s", a.detail);
    ck_assert_msg(strstr(a.detail, "within") == NULL, "%s", a.detail);
}

TEST(the_keepalive_channel_answers_client_alive_messages)
{
    restart_sshd("LogLevel VERBOSE\nClientAliveInterval 1\nClientAliveCountMax 1");
    expect_probe_ok();
    run_script("sleep 3", 20000);
    ck_assert_msg(a.outcome == WORLD_OK, "%s", a.detail);
    expect_probe_ok();
    ck_assert_int_eq(count_logins(), 1);
}

/* Simulates a firewall that has dropped the connection's state: sshd still accepts new logins. */
TEST(a_connection_that_is_silent_is_replaced_when_a_new_login_succeeds)
{
    expect_probe_ok();
    get_client_port();
    sshd_freeze(&sshd);
    kill(sshd.pid, SIGCONT);
    probe_ssh(400, 20000);
    ck_assert_msg(a.outcome == WORLD_OK, "%s", a.detail);
    run_script("exit 0", 4000); /* the keepalive timeout would take 6 s */
    ck_assert_msg(a.outcome == WORLD_OK, "%s", a.detail);
}

TEST(a_command_does_not_wait_for_its_deadline_on_a_silent_connection)
{
    start_long_command("sleep 600", 20000);
    sshd_freeze(&sshd);
    fixture_wait(&f, &a);
    ck_assert_msg(strstr(a.detail, "the connection was lost") != NULL, "%s", a.detail);
}

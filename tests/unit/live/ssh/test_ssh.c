#include "fixtures/live_fixture.h"
#include "fixtures/sshd_fixture.h"
#include "unit.h"

#include "live/ssh/ssh.h"
#include "live/ssh/ssh_command.h"

#include <event2/listener.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

static struct fixture f;
static struct answer a;
static struct sshd sshd;
static struct config_group group;

static void up(void)
{
    fixture_prepare(&f);
    sshd_keys(&sshd, f.dir);
    sshd_begin(&sshd, "host");
    sshd_group(&sshd, &group);
    f.config.n_groups = 1;
    f.config.group = &group;
    fixture_begin(&f);
}

static void down(void)
{
    answer_fini(&a);
    sshd_kill(&sshd);
    fixture_down(&f);
}

static struct world_request remote(const char *const *argv, int64_t timeout_ms)
{
    struct world_request request = {.kind = WORLD_EXEC, .timeout_ms = timeout_ms};

    request.u.exec.node = "server01";
    request.u.exec.argv = argv;
    request.u.exec.output_max = 4096;
    return request;
}

static void ask(const char *script, int64_t timeout_ms)
{
    const char *argv[] = {"sh", "-c", script, NULL};
    struct world_request request = remote(argv, timeout_ms);

    fixture_ask(&f, &request, &a);
}

static bool has_socket(void *arg)
{
    return fixture_has(&f, arg);
}

/* The master is there as soon as its socket is. */
static void ask_until_master(char *socket)
{
    ask("exit 0", 20000);
    ck_assert_msg(a.outcome == WORLD_OK, "%s / %s", a.detail, a.err);
    fixture_until(&f, has_socket, socket);
}

/* Process number of the connection's server, which sshd's child is a child of. */
static long connection(void)
{
    ask("echo $PPID; ps -o ppid= -p $PPID", 20000);
    ck_assert_msg(a.outcome == WORLD_OK, "%s / %s", a.detail, a.err);
    return strtol(strchr(a.out, '\n'), NULL, 10);
}

FIXTURE(.set_up = up, .tear_down = down, .obstacle = sshd_missing)

TEST(output_errors_and_exit_code_come_back)
{
    ask("echo out; echo 'no such mailbox' >&2; exit 3", 20000);
    ck_assert_int_eq(a.outcome, WORLD_FAIL);
    ck_assert_int_eq(a.code, 3);
    ck_assert_str_eq(a.out, "out\n");
    ck_assert_str_eq(a.err, "no such mailbox\n");
    ck_assert_str_eq(a.detail, "exit 3: no such mailbox");
}

TEST(hostile_words_arrive_as_they_are)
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
    struct world_request request = remote(argv, 20000);

    fixture_ask(&f, &request, &a);
    ck_assert_int_eq(a.outcome, WORLD_OK);
    ck_assert_str_eq(
        a.out, "a b|$(touch /tmp/x)`id`|'; exit 9; '|\"\\|*||-n|~|a\nb|!!|\xc3\xbc \x80|&|");
}

TEST(input_goes_in_and_comes_out_again)
{
    const char *argv[] = {"cat", NULL};
    struct world_request request = remote(argv, 20000);
    char input[3000];

    memset(input, 'x', sizeof input);
    request.u.exec.input = input;
    request.u.exec.input_len = sizeof input;
    fixture_ask(&f, &request, &a);
    ck_assert_uint_eq(a.out_len, sizeof input);
}

TEST(a_program_that_the_node_does_not_have_is_unknown)
{
    const char *argv[] = {"no-such-program", NULL};
    struct world_request request = remote(argv, 20000);

    fixture_ask(&f, &request, &a);
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    ck_assert_int_eq(a.code, 127);
}

TEST(death_by_a_signal_is_unknown)
{
    ask("kill -KILL $$", 20000);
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
    struct world_request request = remote(argv, 30000);
    int waiting = 20, i;

    ask_until_master((char *)"ssh-1");
    for (i = 0; i < 20; i++) {
        world_start(f.world, &request, count_down, &waiting);
    }
    fixture_until(&f, is_zero, &waiting);
}

TEST(what_ssh_says_is_understood_even_where_no_output_is_kept)
{
    const char *argv[] = {"true", NULL};
    struct world_request request = remote(argv, 20000);

    sshd_kill(&sshd);
    sshd_begin(&sshd, "host-other");
    request.u.exec.output_max = 0;
    fixture_ask(&f, &request, &a);
    ck_assert_ptr_nonnull(strstr(a.detail, "host key of server01 has changed"));
}

TEST(commands_share_one_connection)
{
    long first;

    ask_until_master((char *)"ssh-1");
    first = connection();
    ck_assert_int_eq(connection(), first);
    ck_assert_int_eq(connection(), first);
}

TEST(the_master_ends_with_the_world)
{
    ask_until_master((char *)"ssh-1");
    live_free(f.world);
    f.world = NULL;
    ck_assert(!fixture_has(&f, "ssh-1")); /* fixture_down sees that no process is left */
}

TEST(a_changed_host_key_is_said_and_says_what_to_do)
{
    char wanted[512];

    sshd_kill(&sshd);
    sshd_begin(&sshd, "host-other");
    ask("exit 0", 20000);
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    ck_assert_int_eq(a.code, 255);
    snprintf(
        wanted, sizeof wanted,
        "host key of server01 has changed: it was reinstalled, or somebody intercepts the "
        "connection; when "
        "you know which, fix known_hosts %s (ssh-keygen -R [127.0.0.1]:%d -f %s)",
        group.node[0].ssh.known_hosts, sshd.port, group.node[0].ssh.known_hosts);
    ck_assert_str_eq(a.detail, wanted);
}

TEST(an_unknown_host_key_is_refused)
{
    fixture_file(&f, "known_hosts", 0600, "");
    ask("touch /tmp/never", 20000);
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    ck_assert_ptr_nonnull(strstr(a.detail, "host key of server01 is not known; check it and add"));
}

TEST(a_wrong_key_is_unknown_and_asks_nobody)
{
    strcat(group.node[0].ssh.identity, "-other");
    ask("exit 0", 20000);
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    ck_assert_ptr_nonnull(strstr(a.detail, "server01 refused the login: "));
    ck_assert_ptr_nonnull(strstr(a.detail, group.node[0].ssh.identity));
}

TEST(a_node_without_sshd_is_unknown)
{
    sshd_kill(&sshd);
    ask("exit 0", 20000);
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    ck_assert_ptr_nonnull(strstr(a.detail, "ssh to server01 failed: "));
    ck_assert_ptr_nonnull(strstr(a.detail, "Connection refused"));
    ck_assert_ptr_null(strstr(a.detail, "sshconnect.c"));
}

static bool is_running(void *arg)
{
    (void)arg;
    return fixture_has(&f, "running");
}

static void begin_long(const char *rest, int64_t timeout_ms)
{
    static char script[512];
    static const char *argv[] = {"sh", "-c", script, NULL};
    struct world_request request;

    snprintf(
        script, sizeof script, "echo $$ >%s/new; mv %s/new %s/running; %s", f.dir, f.dir, f.dir,
        rest);
    request = remote(argv, timeout_ms);
    world_start(f.world, &request, answer_keep, &a);
    fixture_until(&f, is_running, NULL);
}

TEST(sshd_killed_in_mid_command_is_unknown_and_the_next_call_works)
{
    struct answer next = {0};
    const char *argv[] = {"true", NULL};
    struct world_request request = remote(argv, 20000);

    ask_until_master((char *)"ssh-1");
    a.count = 0;
    begin_long("sleep 600", 600000);
    sshd_kill(&sshd);
    fixture_wait(&f, &a);
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    ck_assert_int_eq(a.code, 255);
    sshd_begin(&sshd, "host");
    fixture_ask(&f, &request, &next);
    ck_assert_msg(next.outcome == WORLD_OK, "%s / %s", next.detail, next.err);
    answer_fini(&next);
}

static bool is_gone(void *arg)
{
    return process_is_gone(*(const long *)arg);
}

TEST(a_command_without_end_is_ended_on_the_node_too)
{
    long pid;

    ask_until_master((char *)"ssh-1");
    a.count = 0;
    begin_long("sleep 600", 6000);
    pid = strtol(fixture_text(&f, "running"), NULL, 10);
    ck_assert(!process_is_gone(pid));
    fixture_wait(&f, &a);
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    ck_assert_ptr_nonnull(strstr(a.detail, "timed out after 6 s"));
    fixture_until(&f, is_gone, &pid);
}

TEST(a_stuck_connection_does_not_hang_later_calls)
{
    struct sshd other = sshd;
    struct answer next = {0};
    const char *argv[] = {"true", NULL};
    struct world_request request = remote(argv, 20000);

    ask_until_master((char *)"ssh-1");
    sshd_freeze(&sshd);
    ask("exit 0", 2000);
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    /* The node answers again, by another sshd; the old connection stays as it is. */
    ck_assert(!fixture_has(&f, "ssh-1"));
    other.pid = 0;
    other.port = 0;
    sshd_begin(&other, "host");
    group.node[0].ssh.port = other.port;
    fixture_ask(&f, &request, &next);
    ck_assert_msg(next.outcome == WORLD_OK, "%s / %s", next.detail, next.err);
    answer_fini(&next);
    sshd_thaw(&sshd);
    sshd_kill(&other);
}

TEST(a_command_by_the_master_takes_no_process_here)
{
    char command[128];
    struct answer count = {0};

    ask_until_master((char *)"ssh-1");
    a.count = 0;
    begin_long("sleep 1; echo done", 30000);
    snprintf(command, sizeof command, "pgrep -c -x -P %ld ssh", (long)getpid());
    fixture_sh(&f, command, 20000, &count);
    ck_assert_str_eq(count.out, "1\n"); /* the master */
    answer_fini(&count);
    fixture_wait(&f, &a);
    ck_assert_str_eq(a.out, "done\n");
}

/* Says a line of as many "x" as it is asked for, in one piece with the end of the answer. */
static const char teller[] = "while read -r n; do\n"
                             "    x=$(printf %\"$n\"s | tr ' ' x)\n"
                             "    printf '%s\\nover %s\\n' \"$x\" \"$n\"\n"
                             "done";

TEST(an_answer_that_is_too_long_is_nobody_else_s)
{
    const char *argv[] = {"sh", "-c", teller, NULL};
    struct world_request request = remote(argv, 20000);
    struct answer next = {0};

    ask_until_master((char *)"ssh-1");
    a.count = 0;
    request.u.exec.until = "over ";
    request.u.exec.output_max = 100;
    request.u.exec.input = "2000\n";
    request.u.exec.input_len = 5;
    world_start(f.world, &request, answer_keep, &a);
    request.u.exec.input = "3\n";
    request.u.exec.input_len = 2;
    fixture_ask(&f, &request, &next);
    ck_assert_msg(next.outcome == WORLD_OK, "%s / %s", next.detail, next.err);
    ck_assert_str_eq(next.out, "xxx\nover 3\n");
    fixture_wait(&f, &a);
    ck_assert(a.cut);
    answer_fini(&next);
}

static void on_false_master(
    struct evconnlistener *listener, evutil_socket_t fd, struct sockaddr *from, int len, void *arg)
{
    const struct iovec *says = arg;

    (void)listener;
    (void)from;
    (void)len;
    ck_assert_int_eq(send(fd, says->iov_base, says->iov_len, MSG_NOSIGNAL), (int)says->iov_len);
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

/* Once there is one. */
static struct evconnlistener *replace_master(evconnlistener_cb on_accept, void *arg)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    struct evconnlistener *listener;

    ask_until_master((char *)"ssh-1");
    snprintf(address.sun_path, sizeof address.sun_path, "%.90s/ssh-1", f.dir);
    unlink(address.sun_path);
    listener = evconnlistener_new_bind(
        f.base, on_accept, arg, LEV_OPT_CLOSE_ON_FREE, 4, (struct sockaddr *)&address,
        sizeof address);
    ck_assert_ptr_nonnull(listener);
    return listener;
}

TEST_EACH(a_master_that_opens_no_session_is_gone_round, 3)
{
    struct evconnlistener *listener = replace_master(on_false_master, (void *)&no_sessions[_i]);

    ask("cat; echo by itself", 20000);
    ck_assert_msg(a.outcome == WORLD_OK, "%s / %s", a.detail, a.err);
    ck_assert_str_eq(a.out, "by itself\n");
    evconnlistener_free(listener);
}

static void on_let_go(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    close((int)(intptr_t)arg);
}

/* As one whose network is gone, until it notices. */
static void on_slow_master(
    struct evconnlistener *listener, evutil_socket_t fd, struct sockaddr *from, int len, void *arg)
{
    (void)from;
    (void)len;
    (void)arg;
    event_base_once(
        evconnlistener_get_base(listener), -1, EV_TIMEOUT, on_let_go, (void *)(intptr_t)fd,
        &(struct timeval){.tv_sec = 3});
}

TEST(a_command_that_begins_late_ends_no_later)
{
    struct evconnlistener *listener = replace_master(on_slow_master, NULL);

    ask("ps -o args= -p $PPID", 20000); /* "timeout -k 1.000 19.000 sh …" */
    ck_assert_msg(a.outcome == WORLD_OK, "%s / %s", a.detail, a.err);
    ck_assert_msg(strncmp(a.out, "timeout -k 1.000 ", 17) == 0, "%s", a.out);
    ck_assert_msg(strtod(a.out + 17, NULL) < 17, "%s", a.out); /* it took 3 */
    evconnlistener_free(listener);
}

TEST(a_slow_command_does_not_end_others_on_its_connection)
{
    struct answer slow = {0};
    const char *argv[] = {"sleep", "600", NULL};
    struct world_request request = remote(argv, 1500);

    ask_until_master((char *)"ssh-1");
    a.count = 0;
    begin_long("sleep 4; echo done", 30000);
    fixture_ask(&f, &request, &slow);
    ck_assert_int_eq(slow.outcome, WORLD_UNKNOWN);
    answer_fini(&slow);
    fixture_wait(&f, &a);
    ck_assert_msg(a.outcome == WORLD_OK, "%s / %s", a.detail, a.err);
    ck_assert_str_eq(a.out, "done\n");
}

TEST(a_reload_takes_another_connection)
{
    long first;

    ask_until_master((char *)"ssh-1");
    first = connection();
    live_set_config(f.world, &f.config);
    ck_assert_int_ne(connection(), first);
    fixture_until(&f, has_socket, (char *)"ssh-2");
    ck_assert(!fixture_has(&f, "ssh-1"));
}

FIXTURE()

TEST(quoting_keeps_every_word_whole)
{
    const char *argv[] = {"it's", "", "a b", NULL};
    const char *none[] = {NULL};
    char *line = ssh_quote(argv);

    ck_assert_str_eq(line, "'it'\\''s' '' 'a b'");
    free(line);
    line = ssh_quote(none);
    ck_assert_str_eq(line, "");
    free(line);
}

TEST(a_state_folder_with_a_long_name_is_no_place_for_sockets)
{
    struct event_base *base = event_base_new();
    struct children *children = children_new(base);
    char directory[128];
    struct ssh *ssh;

    memset(directory, 'a', sizeof directory);
    directory[0] = '/';
    directory[sizeof directory - 1] = 0;
    ssh = ssh_new(children, directory, NULL);
    ck_assert_ptr_nonnull(ssh);
    ssh_free(ssh);
    children_free(children, 0);
    event_base_free(base);
}

FIXTURE(.set_up = up, .tear_down = down, .obstacle = sshd_missing)

TEST(a_program_that_hangs_is_asked_nothing_more)
{
    static const char hangs[] =
        "while read -r n; do [ $n != 7 ] || sleep 600; echo \"over $n\"; done";
    const char *argv[] = {"sh", "-c", hangs, NULL};
    struct world_request request = remote(argv, 0);
    int i;

    ask_until_master((char *)"ssh-1");
    request.u.exec.until = "over ";
    request.u.exec.output_max = 100;
    request.u.exec.input_len = 2;
    for (i = 0; i < 3; i++) {
        request.timeout_ms = 500; /* too short to say anything of the connection */
        request.u.exec.input = "7\n";
        fixture_ask(&f, &request, &a);
        ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
        request.timeout_ms = 20000;
        request.u.exec.input = "3\n";
        fixture_ask(&f, &request, &a);
        ck_assert_msg(a.outcome == WORLD_OK, "%s / %s", a.detail, a.err);
        ck_assert_str_eq(a.out, "over 3\n");
    }
}

/* A line for a server, run by this machine's shell: exit code, and how long it took. */
static int run_line(const char *script, const struct ssh_order *order, double *seconds)
{
    const char *argv[] = {"sh", "-c", script, NULL};
    char *command = ssh_quote(argv), *line = ssh_line(command, 20000, 21000, order);
    struct timespec began, ended;
    int code;

    clock_gettime(CLOCK_MONOTONIC, &began);
    code = system(line);
    clock_gettime(CLOCK_MONOTONIC, &ended);
    *seconds =
        (double)(ended.tv_sec - began.tv_sec) + (double)(ended.tv_nsec - began.tv_nsec) / 1e9;
    free(line);
    free(command);
    return WIFEXITED(code) ? WEXITSTATUS(code) : -1;
}

static int run_until(const char *script, int64_t last_ms, double *seconds)
{
    return run_line(script, &(struct ssh_order){.last_ms = last_ms}, seconds);
}

TEST(an_order_does_nothing_after_its_last_moment)
{
    struct timespec up;
    int64_t up_ms;
    double seconds;

    clock_gettime(CLOCK_BOOTTIME, &up);
    up_ms = (int64_t)up.tv_sec * 1000 + up.tv_nsec / 1000000;
    ck_assert_int_eq(run_until("exit 3", 0, &seconds), 3); /* not known */
    ck_assert_int_eq(run_until("exit 3", up_ms + 60000, &seconds), 3);
    ck_assert_int_eq(run_until("exit 3", up_ms - 1, &seconds), 126);
    ck_assert_int_eq(run_until("exit 3", 1, &seconds), 126);
    /* Under way by then, it is ended: 20 s were allowed. */
    ck_assert_int_eq(run_until("sleep 20", up_ms + 4000, &seconds), 124);
    ck_assert_msg(seconds < 15, "it went on for %.1f s", seconds);
}

/* A server that was suspended in the middle of a start knows nothing of the time that has passed.
 */
TEST(a_newer_order_is_the_end_of_older_ones)
{
    struct ssh_order order = {0};
    char runs[256], memo[SSH_ORDER_MAX + 64];
    double seconds;
    pid_t older;
    int status;

    snprintf(order.of, sizeof order.of, "test@%d", (int)getpid());
    snprintf(
        memo, sizeof memo, "%s/baton-%s",
        access("/run", W_OK) == 0 ? "/run" : getenv("XDG_RUNTIME_DIR"), order.of);
    if (strncmp(memo, "(null)", 6) == 0) {
        return; /* it has nowhere to remember anything */
    }
    snprintf(runs, sizeof runs, "echo >%s/runs; sleep 20; echo >%s/done", f.dir, f.dir);
    order.starts = true;
    order.number = 100;
    ck_assert_int_eq(run_line("exit 3", &order, &seconds), 3); /* a step looks before it acts */
    older = fork();
    if (older == 0) {
        _exit(run_line(runs, &order, &seconds));
    }
    while (!fixture_has(&f, "runs")) {
        usleep(1000);
    }
    ck_assert_int_eq(run_line("exit 3", &order, &seconds), 3); /* beside it, in the same step */
    order.starts = false;
    order.number = 101;
    ck_assert_int_eq(run_line("exit 3", &order, &seconds), 3);
    ck_assert(waitpid(older, &status, 0) == older);
    ck_assert(!fixture_has(&f, "done"));
    order.number = 100;
    ck_assert_int_eq(run_line("exit 3", &order, &seconds), 3); /* a stop never harms */
    order.starts = true;
    ck_assert_int_eq(run_line("exit 3", &order, &seconds), 126);
    order.number = 102;
    ck_assert_int_eq(run_line("exit 3", &order, &seconds), 3);
    unlink(memo);
}

static bool has_no_socket(void *arg)
{
    return !fixture_has(&f, arg);
}

TEST(a_node_that_is_back_gets_a_master_with_its_first_answer)
{
    ask_until_master((char *)"ssh-1");
    sshd_kill(&sshd);
    fixture_until(&f, has_no_socket, (char *)"ssh-1");
    sshd_begin(&sshd, "host");
    ask_until_master((char *)"ssh-2");
}

/* ---- sshd's limits ---- */

static void restart_sshd(const char *options)
{
    sshd_kill(&sshd);
    sshd.options = options;
    sshd_begin(&sshd, "host");
}

static void probe(int64_t timeout_ms, int64_t patience_ms)
{
    struct world_request request = {
        .kind = WORLD_SSH, .timeout_ms = timeout_ms, .patience_ms = patience_ms};

    request.u.ssh.node = "server01";
    fixture_ask(&f, &request, &a);
}

static void probe_passes(void)
{
    probe(20000, 0);
    ck_assert_msg(a.outcome == WORLD_OK, "%s", a.detail);
}

static int count_in(const char *text, const char *part)
{
    int count = 0;

    for (; (text = strstr(text, part)) != NULL; text++) {
        count++;
    }
    return count;
}

/* Each connection that sshd has seen was a login that succeeded. Returns their number. */
static int count_logins(void)
{
    const char *log = sshd_read_log(&sshd);
    int count = count_in(log, "Connection from");

    ck_assert_msg(count == count_in(log, "Accepted publickey"), "%.3000s", log);
    return count;
}

TEST(probes_and_commands_share_one_login)
{
    restart_sshd("LogLevel VERBOSE");
    for (int i = 0; i < 50; i++) {
        probe_passes();
    }
    ask("exit 0", 20000);
    ck_assert_int_eq(a.outcome, WORLD_OK);
    ck_assert_int_eq(count_logins(), 1);
}

TEST(a_login_outlives_the_request_that_began_it)
{
    restart_sshd("LogLevel VERBOSE");
    sshd_freeze(&sshd);
    for (int i = 0; i < 3; i++) {
        ask("exit 0", 100);
        ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
        live_set_config(f.world, &f.config);
    }
    sshd_thaw(&sshd);
    probe_passes();
    ck_assert_int_eq(count_logins(), 1);
}

static const char *const strict[] = {
    "MaxStartups 2\nMaxSessions 1", "MaxStartups 2\nMaxSessions 2", "MaxStartups 2"};

TEST_EACH(many_commands_keep_within_max_startups_and_max_sessions, 3)
{
    const char *argv[] = {"sleep", "0.1", NULL};
    struct world_request request = remote(argv, 60000);
    int waiting = 24;

    restart_sshd(strict[_i]);
    probe_passes();
    for (int i = 0; i < 24; i++) {
        world_start(f.world, &request, count_down, &waiting);
    }
    fixture_until(&f, is_zero, &waiting);
    probe_passes();
    ck_assert_ptr_null(strstr(sshd_read_log(&sshd), "MaxStartups"));
}

TEST(a_refused_login_is_not_repeated_and_the_node_counts_as_alive)
{
    restart_sshd("LogLevel VERBOSE");
    strcat(group.node[0].ssh.identity, "-other");
    for (int i = 0; i < 5; i++) {
        probe_passes();
        ck_assert_ptr_nonnull(strstr(a.detail, "sshd answers, but server01 refused the login"));
        ask("exit 0", 20000);
        ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
        ck_assert_ptr_nonnull(strstr(a.detail, "(next login within 10 s, or after"));
    }
    ck_assert_int_eq(count_in(sshd_read_log(&sshd), "Connection from"), 1);
    live_set_config(f.world, &f.config);
    ask("exit 0", 20000);
    ask("exit 0", 20000);
    ck_assert_ptr_nonnull(strstr(a.detail, "(next login within 60 s, or after"));
    sshd_kill(&sshd);
    probe(20000, 0);
    ck_assert_int_eq(a.outcome, WORLD_FAIL);
}

TEST(a_lack_of_descriptors_is_not_blamed_on_sshd)
{
    struct rlimit limit;

    restart_sshd("LogLevel VERBOSE");
    ask("exit 0", 20000);
    ck_assert_int_eq(getrlimit(RLIMIT_NOFILE, &limit), 0);
    setrlimit(RLIMIT_NOFILE, &(struct rlimit){0, limit.rlim_max});
    ask("exit 0", 20000);
    setrlimit(RLIMIT_NOFILE, &limit);
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    ck_assert_str_eq(a.detail, "ssh to server01 failed: on the controller: Too many open files");
    ask("exit 0", 20000);
    ck_assert_msg(a.outcome == WORLD_OK, "%s", a.detail);
    ck_assert_int_eq(count_in(sshd_read_log(&sshd), "Connection from"), 1);
}

TEST(a_corrected_known_hosts_ends_the_pause)
{
    fixture_file(&f, "known_hosts", 0600, "");
    ask("exit 0", 20000);
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    restart_sshd(NULL); /* writes the file again */
    ask("exit 0", 20000);
    ck_assert_msg(a.outcome == WORLD_OK, "%s", a.detail);
}

TEST(the_probe_waits_for_a_slow_sshd_and_not_for_a_dead_one)
{
    probe_passes();
    sshd_freeze(&sshd);
    probe(1000, 1500);
    ck_assert_int_eq(a.outcome, WORLD_FAIL);
    ck_assert_str_eq(a.detail, "connected, but no login within 1.5 s");
    sshd_thaw(&sshd);
    probe_passes();
    sshd_kill(&sshd);
    probe(20000, 30000);
    ck_assert_int_eq(a.outcome, WORLD_FAIL);
    ck_assert_msg(strstr(a.detail, "within") == NULL, "%s", a.detail);
}

TEST(the_keepalive_channel_answers_client_alive_messages)
{
    restart_sshd("LogLevel VERBOSE\nClientAliveInterval 1\nClientAliveCountMax 1");
    probe_passes();
    ask("sleep 3", 20000);
    ck_assert_msg(a.outcome == WORLD_OK, "%s", a.detail);
    probe_passes();
    ck_assert_int_eq(count_logins(), 1);
}

/* ---- Prepared commands ---- */

static char slow[256];
static const char *const *const prepared[] = {
    (const char *[]){"sh", "-c", "ps -o ppid= -p $PPID", NULL}, /* of timeout(1): the shell */
    (const char *[]){"sh", "-c", "printf 'out\n\nend'; echo 'it'\\''s 3' >&2; exit 3", NULL},
    (const char *[]){"sh", "-c", slow, NULL},
    (const char *[]){"sh", "-c", "yes | head -c 300000; yes | head -c 300000 >&2; exit 4", NULL},
    (const char *[]){"sh", "-c", "kill -9 $$", NULL},
    (const char *[]){"no-such-program", "daemon-of-the-test", NULL},
    (const char *[]){"sh", "-c", "cat; pgrep -f '[d]aemon-of-the-test' || env | grep BATON_SH",
                     NULL},
    (const char *[]){"sh", "-c", "exit 150", NULL},
    (const char *[]){"sh", "-c", "sleep 3 >/dev/null 2>&1 &", NULL},
    (const char *[]){"sh", "-c", "sleep 3 >/dev/null &", NULL},
    (const char *[]){"sh", "-c", "sleep 3 2>/dev/null &", NULL},
    NULL,
};
static bool starts; /* what is asked */
enum {
    WHO,
    SAYS,
    SLOW,
    FLOODS,
    DIES,
    MISSING,
    SEARCHES,
    SAYS_150,
    DETACHES,
    KEEPS_ERRORS,
    KEEPS_OUTPUT
};

static void begin_prepared(int which, int64_t timeout_ms, int64_t order, struct answer *answer)
{
    struct world_request request = remote(prepared[which], timeout_ms);
    static char name[32];

    snprintf(name, sizeof name, "test%d", (int)getpid());
    snprintf(
        slow, sizeof slow, "echo half; echo $$ >%s/new; mv %s/new %s/running; sleep 600", f.dir,
        f.dir, f.dir);
    request.u.exec.prepared = prepared;
    request.group = name;
    request.order = order;
    request.starts = starts;
    answer->count = 0;
    world_start(f.world, &request, answer_keep, answer);
}

static void ask_prepared(int which)
{
    begin_prepared(which, 20000, starts, &a);
    fixture_wait(&f, &a);
}

static long shell_that_waits(void)
{
    ask_prepared(WHO);
    ck_assert_msg(a.outcome == WORLD_OK, "%s / %s", a.detail, a.err);
    return strtol(a.out, NULL, 10);
}

static void prepared_commands_answer_as_others_do(void)
{
    ask_prepared(SAYS);
    ck_assert_int_eq(a.outcome, WORLD_FAIL);
    ck_assert_str_eq(a.out, "out\n\nend");
    ck_assert_str_eq(a.detail, "exit 3: it's 3");
    ck_assert(!a.cut);
    ask_prepared(FLOODS);
    ck_assert_int_eq(a.code, 4);
    ck_assert(a.cut && a.out_len == 4096 && a.err_len == 4096);
    ask_prepared(MISSING);
    ck_assert(a.outcome == WORLD_UNKNOWN && a.code == 127);
    ask_prepared(SEARCHES); /* it reads no orders, and finds no word of another command */
    ck_assert_msg(a.code == 1 && a.out_len == 0, "%s", a.out);
    ask_prepared(SAYS_150);
    ck_assert(a.outcome == WORLD_FAIL && a.code == 150);
    ask_prepared(DIES);
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
}

TEST(prepared_commands_are_run_by_one_shell_that_stays)
{
    long shell;

    ask_until_master((char *)"ssh-1");
    shell = shell_that_waits();
    prepared_commands_answer_as_others_do();
    ck_assert_int_eq(shell_that_waits(), shell);
}

static void forget_orders(void)
{
    char memo[64];

    snprintf(memo, sizeof memo, "/run/baton-test%d@server01", (int)getpid());
    ck_assert_int_eq(unlink(memo), 0);
}

/* It would die with the connection. */
TEST(a_start_does_not_end_while_its_daemon_keeps_the_streams)
{
    ask_until_master((char *)"ssh-1");
    starts = true;
    prepared_commands_answer_as_others_do();
    for (int which = DETACHES; which <= KEEPS_OUTPUT; which++) {
        begin_prepared(which, 2000, 1, &a);
        fixture_wait(&f, &a);
        ck_assert_int_eq(a.outcome, which == DETACHES ? WORLD_OK : WORLD_UNKNOWN);
        ask_until_master((char *)(which == KEEPS_ERRORS ? "ssh-2"
                                  : which == DETACHES   ? "ssh-1"
                                                        : "ssh-3"));
    }
    forget_orders();
}

TEST(a_prepared_command_waits_for_the_login)
{
    ask_prepared(SAYS);
    ck_assert_str_eq(a.out, "out\n\nend");
    ck_assert_str_eq(a.detail, "exit 3: it's 3");
}

/* More of them than there may be shells. */
TEST(no_prepared_command_waits_behind_another)
{
    struct answer slow_ones[4] = {0};

    ask_until_master((char *)"ssh-1");
    for (int i = 0; i < 4; i++) {
        begin_prepared(SLOW, 5000, 0, &slow_ones[i]);
    }
    prepared_commands_answer_as_others_do();
    for (int i = 0; i < 4; i++) {
        fixture_wait(&f, &slow_ones[i]);
        ck_assert_int_eq(slow_ones[i].outcome, WORLD_UNKNOWN);
        ck_assert_ptr_nonnull(strstr(slow_ones[i].detail, "timed out after 5 s"));
        ck_assert_str_eq(slow_ones[i].out, "half\n");
        answer_fini(&slow_ones[i]);
    }
}

TEST_EACH(a_newer_order_ends_a_prepared_command_and_not_its_shell, 2)
{
    struct answer older = {0};
    long shell;

    ask_until_master((char *)"ssh-1");
    shell = shell_that_waits();
    starts = _i == 1;
    begin_prepared(SLOW, 600000, 1000, &older);
    starts = false;
    fixture_until(&f, is_running, NULL);
    begin_prepared(SAYS, 20000, 1001, &a);
    fixture_wait(&f, &older);
    fixture_wait(&f, &a);
    ck_assert_int_eq(older.outcome, WORLD_UNKNOWN);
    ck_assert_int_eq(shell_that_waits(), shell);
    answer_fini(&older);
    forget_orders();
}

TEST(a_shell_that_is_killed_says_nothing_of_its_command)
{
    long shell;

    ask_until_master((char *)"ssh-1");
    shell = shell_that_waits();
    begin_prepared(SLOW, 3000, 0, &a);
    fixture_until(&f, is_running, NULL);
    kill((pid_t)shell, SIGKILL);
    fixture_wait(&f, &a);
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    ck_assert_int_ne(shell_that_waits(), shell);
}

/* Who has a restricted key can choose the input of a line that it has learned. */
static const char *const unwanted[] = {
    "1 99 0 1000 100 0 0 0",   "1 1 0 1000 100 0 0",      "1 1 0 1000 100 0 0 0 0",
    "1 * 0 1000 100 0 0 0",    "1 1 0 x=1 100 0 0 0",     "1 1 a[$(echo)] 1000 100 0 0 0",
    "1 1;id 0 1000 100 0 0 0", "1 1 0 1000 100 0 0 0;id", "1 1 0:1 1000 100 0 0 0",
    "1 1 1 1000 100 0 0 0", /* too late */
};

TEST_EACH(a_shell_runs_nothing_but_what_its_line_names, COUNT(unwanted))
{
    char *line = ssh_shell_line(prepared, "test");
    const char *argv[] = {"sh", "-c", line, NULL};
    struct world_request request = remote(argv, 20000);
    char input[64];

    request.u.exec.node = NULL;
    request.u.exec.input = input;
    request.u.exec.input_len = (size_t)snprintf(input, sizeof input, "%s\n", unwanted[_i]);
    fixture_ask(&f, &request, &a);
    ck_assert_msg(a.code == 126 ? a.out_len == 0 : strcmp(a.out, "\n1 126\n") == 0, "%s", a.out);
    free(line);
}

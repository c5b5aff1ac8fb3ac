#include "fixtures/temporary.h"
#include "live/exec/child.h"
#include "live/exec/runner_link.h"
#include "system/runner/protocol.h"
#include "system/runner/server.h"
#include "unit.h"

#include <event2/event.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

static const char *const argv[] = {"/bin/sh", "-c", "echo \"$X\"", "", NULL};
static const char *const env[] = {"X=1 2", "BATON_WHY=", NULL};

TEST(call_survives_a_round_trip)
{
    const struct program program = {.argv = argv, .reaped = true, .bound = true};
    char data[200];
    size_t len = runner_serialize_request(&program, env, data, sizeof data);
    struct runner_call call;
    int i;

    ck_assert(runner_parse_request(data, len, &call));
    ck_assert(call.reaped && call.bound && !call.sweep);
    for (i = 0; argv[i] != NULL; i++) {
        ck_assert_str_eq(call.argv[i], argv[i]);
    }
    ck_assert_ptr_null(call.argv[i]);
    ck_assert_str_eq(call.env[0], env[0]);
    ck_assert_str_eq(call.env[1], env[1]);
    ck_assert_ptr_null(call.env[2]);
}

TEST(truncated_or_overlong_call_is_refused)
{
    const struct program program = {.argv = argv};
    char data[200] = {0};
    size_t len = runner_serialize_request(&program, env, data, sizeof data), n;
    struct runner_call call;

    for (n = 0; n < len; n++) {
        ck_assert_msg(!runner_parse_request(data, n, &call), "%zu bytes of %zu", n, len);
    }
    ck_assert(runner_parse_request(data, len, &call));
    ck_assert(!runner_parse_request(data, len + 1, &call));
    data[0]++; /* another version */
    ck_assert(!runner_parse_request(data, len, &call));
}

TEST(call_with_a_short_buffer_or_too_many_arguments_is_not_written)
{
    const char *many[SPAWN_ARGS_MAX + 2] = {NULL};
    struct program program = {.argv = argv};
    char data[4096];
    size_t len = runner_serialize_request(&program, NULL, data, sizeof data), n;

    ck_assert_uint_gt(len, 0);
    for (n = 0; n < len; n++) {
        ck_assert_uint_eq(runner_serialize_request(&program, NULL, data, n), 0);
    }
    for (n = 0; n <= SPAWN_ARGS_MAX; n++) {
        many[n] = "x";
    }
    program.argv = many;
    ck_assert_uint_eq(runner_serialize_request(&program, NULL, data, sizeof data), 0);
    program.argv = argv;
    ck_assert_uint_eq(runner_serialize_request(&program, many, data, sizeof data), 0);
}

/* ---- A socket-activated runner ---- */

static struct sockaddr_un at;

static void make_socket_path(void)
{
    char folder[96];

    snprintf(folder, sizeof folder, "%s/baton-runner-XXXXXX", temporary());
    ck_assert_ptr_nonnull(mkdtemp(folder));
    at = (struct sockaddr_un){.sun_family = AF_UNIX};
    snprintf(at.sun_path, sizeof at.sun_path, "%s/socket", folder);
}

static void remove_socket_path(void)
{
    unlink(at.sun_path);
    *strrchr(at.sun_path, '/') = '\0';
    rmdir(at.sun_path);
}

static pid_t start_runner(void)
{
    int listener = socket(AF_UNIX, SOCK_SEQPACKET, 0);
    pid_t pid;

    unlink(at.sun_path);
    ck_assert_int_eq(bind(listener, (struct sockaddr *)&at, sizeof at), 0);
    ck_assert_int_eq(listen(listener, 4), 0);
    pid = fork();
    if (pid == 0) {
        exit(runner_serve(listener, true, NULL) == BATON_OK ? 0 : 1);
    }
    close(listener);
    return pid;
}

static void stop_runner(pid_t pid)
{
    kill(pid, SIGKILL);
    ck_assert_int_eq(waitpid(pid, NULL, 0), pid);
}

TEST(invalid_client_is_disconnected_and_the_next_is_served)
{
    pid_t pid;
    int i;

    make_socket_path();
    pid = start_runner();
    for (i = 0; i < 3; i++) {
        int fd = socket(AF_UNIX, SOCK_SEQPACKET, 0);
        char byte;

        ck_assert_int_eq(connect(fd, (const struct sockaddr *)&at, sizeof at), 0);
        ck_assert_int_eq(send(fd, "GET / HTTP/1.1\r\n\r\n", 18, 0), 18);
        ck_assert_int_eq(recv(fd, &byte, 1, 0), 0);
        close(fd);
    }
    stop_runner(pid);
    remove_socket_path();
}

static struct event_base *base;

static void on_child_done(void *arg, const struct child_result *result)
{
    int *code = arg;

    *code = result->code;
    event_base_loopbreak(base);
}

/* Runs `exit 3` through the runner. Returns the exit code, or -2 and sets `why` if the start
 * fails. */
static int run_exit_3(struct children *children, struct runner_link *link, char *why, size_t size)
{
    const char *const three[] = {"/bin/sh", "-c", "exit 3", NULL};
    int code = -2;
    const struct child_setup setup = {
        .program.argv = three,
        .runner = link,
        .output_max = 100,
        .done = on_child_done,
        .arg = &code};

    if (child_start(children, &setup, why, size) != NULL) {
        event_base_dispatch(base);
    }
    return code;
}

TEST(link_reconnects_after_the_runner_restarts)
{
    struct children *children;
    struct runner_link *link;
    char why[300] = "";
    pid_t pid;

    ck_assert_ptr_null(runner_link_new(0, NULL));
    ck_assert_ptr_null(runner_link_new(0, ""));
    signal(SIGPIPE, SIG_IGN);
    make_socket_path();
    base = event_base_new();
    children = children_new(base);
    link = runner_link_new(0, at.sun_path);
    ck_assert_int_eq(run_exit_3(children, link, why, sizeof why), -2);
    ck_assert_ptr_nonnull(strstr(why, "systemctl restart baton-runner.socket"));
    pid = start_runner();
    ck_assert_int_eq(run_exit_3(children, link, why, sizeof why), 3);
    stop_runner(pid);
    pid = start_runner();
    ck_assert_int_eq(run_exit_3(children, link, why, sizeof why), 3);
    ck_assert_int_eq(run_exit_3(children, link, why, sizeof why), 3);
    stop_runner(pid);
    ck_assert_int_eq(run_exit_3(children, link, why, sizeof why), -2);
    ck_assert_ptr_nonnull(strstr(why, "Connection refused"));
    runner_link_free(link);
    children_free(children, 100);
    event_base_free(base);
    remove_socket_path();
}

TEST(stalled_runner_does_not_block_the_caller)
{
    static char text[100000];
    const char *const argv_long[] = {"echo", text, NULL};
    const struct program wanted = {.argv = argv_long};
    struct spawn_pipes pipes;
    struct runner_link *link;
    char why[300] = "";
    int pair[2], program, n = 0;

    memset(text, 'x', sizeof text - 1);
    ck_assert_int_eq(socketpair(AF_UNIX, SOCK_SEQPACKET, 0, pair), 0);
    ck_assert(spawn_pipes_create(&pipes, "/dev/null"));
    link = runner_link_new(pair[0], NULL);
    while ((program = runner_link_spawn(link, &wanted, &pipes, why, sizeof why)) >= 0 &&
           n++ < 1000) {
        close(program);
    }
    ck_assert_int_lt(n, 1000);
    ck_assert_str_eq(why, "can't run echo as another user: the runner is overloaded");
    spawn_pipes_close(&pipes);
    runner_link_free(link);
    close(pair[1]);
}

/* ---- A runner that batond starts before it drops root ---- */

TEST(runner_launched_by_root_runs_as_the_hook_user)
{
    const char *const who[] = {"/bin/sh", "-c", "exit $(($(id -u) == 65534 ? 7 : 8))", NULL};
    struct hooks_user user;
    struct children *children;
    struct runner_link *link;
    char why[300] = "";
    int fd = 0, code = -2;
    struct child_setup setup = {
        .program.argv = who, .output_max = 100, .done = on_child_done, .arg = &code};

    if (geteuid() != 0) {
        puts("skipped: only root can switch users");
        return;
    }
    ck_assert_int_eq(hooks_find_user("nobody", false, &user, NULL), BATON_OK);
    setenv("BATON_RUNNER", RUNNER_PATH, 1);
    ck_assert_int_eq(runner_link_fork(&user, &fd, NULL), BATON_OK);
    base = event_base_new();
    children = children_new(base);
    link = setup.runner = runner_link_new(fd, NULL);
    ck_assert_msg(child_start(children, &setup, why, sizeof why) != NULL, "%s", why);
    event_base_dispatch(base);
    /* -1 if the user "nobody" can't access the build directory; the error goes to stderr. */
    ck_assert_msg(code == 7 || code == -1, "%d", code);
    runner_link_free(link);
    children_free(children, 100);
    event_base_free(base);
}

TEST(missing_runner_program_is_reported)
{
    const struct hooks_user user = {.name = "somebody", .uid = 1};
    struct baton_error error;
    int fd = 0;

    setenv("BATON_RUNNER", "/no/such/runner", 1);
    ck_assert_int_eq(runner_link_fork(&user, &fd, &error), BATON_IO);
    ck_assert_int_eq(fd, 0);
    ck_assert_ptr_nonnull(strstr(error.text, "hooks can't be run as somebody: /no/such/runner: "));
}

#include "fixtures/live_fixture.h"
#include "unit.h"

#include "live/exec/streams.h"
#include "system/spawn.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#define DESCRIPTORS 200

static struct fixture f;
static struct answer a;

static void set_up(void)
{
    fixture_set_up(&f);
}

static void set_up_with_runner(void)
{
    fixture_set_up_with_runner(&f);
}

static void tear_down(void)
{
    answer_fini(&a);
    fixture_tear_down(&f);
}

static void run_argv(const char *const *argv, size_t output_max, int64_t timeout_ms)
{
    struct world_request request = {.kind = WORLD_EXEC, .timeout_ms = timeout_ms};

    request.u.exec.argv = argv;
    request.u.exec.output_max = output_max;
    fixture_run_request(&f, &request, &a);
}

/* ---- Output -------------------------------------------------------------------------- */

/* Defines a test that runs twice: batond starts the program itself, and the runner starts it. */
#define TEST_BOTH(name)                                                                            \
    static void name(int _i);                                                                      \
    FIXTURE(.set_up = set_up_with_runner, .tear_down = tear_down)                                  \
    TEST_AGAIN(name, 1)                                                                            \
    FIXTURE(.set_up = set_up, .tear_down = tear_down)                                              \
    TEST(name)

FIXTURE(.set_up = set_up, .tear_down = tear_down)

TEST_BOTH(output_errors_and_exit_code_come_back)
{
    fixture_run_shell(
        &f, "echo out; echo first >&2; echo 'no such mailbox' >&2; exit 3", 10000, &a);
    ck_assert_int_eq(a.outcome, WORLD_FAIL);
    ck_assert_int_eq(a.code, 3);
    ck_assert_str_eq(a.out, "out\n");
    ck_assert_str_eq(a.err, "first\nno such mailbox\n");
    ck_assert_str_eq(a.detail, "exit 3: no such mailbox");
    ck_assert(!a.truncated);
    ck_assert_int_gt(a.latency_us, 0);
}

TEST_BOTH(output_up_to_the_limit_is_whole)
{
    const char *argv[] = {"head", "-c", "1000", "/dev/zero", NULL};

    run_argv(argv, 1000, 10000);
    ck_assert_uint_eq(a.out_len, 1000);
    ck_assert(!a.truncated);
}

TEST_BOTH(output_beyond_the_limit_is_thrown_away_and_marked)
{
    const char *argv[] = {"head", "-c", "20000000", "/dev/zero", NULL};

    run_argv(argv, 1000, 20000);
    ck_assert_int_eq(a.outcome, WORLD_OK);
    ck_assert_uint_eq(a.out_len, 1000);
    ck_assert_uint_eq(a.err_len, 0);
    ck_assert(a.truncated);
}

TEST(stderr_has_its_own_size_limit)
{
    fixture_run_shell(&f, "head -c 3000 /dev/zero; head -c 5000 /dev/zero >&2", 10000, &a);
    ck_assert_uint_eq(a.out_len, 3000);
    ck_assert_uint_eq(a.err_len, 4096);
    ck_assert(a.truncated);
}

TEST(limit_of_zero_keeps_no_output)
{
    const char *argv[] = {"echo", "word", NULL};

    run_argv(argv, 0, 10000);
    ck_assert_int_eq(a.outcome, WORLD_OK);
    ck_assert_uint_eq(a.out_len, 0);
    ck_assert(a.truncated);
}

TEST_BOTH(a_flood_ends_at_the_deadline_and_others_are_served_meanwhile)
{
    const char *argv[] = {"yes", NULL};
    struct world_request flood = {.kind = WORLD_EXEC, .timeout_ms = 1500};
    struct answer other = {0};

    flood.u.exec.argv = argv;
    flood.u.exec.output_max = 100;
    world_start(f.world, &flood, answer_store, &a);
    fixture_run_shell(&f, "exit 0", 20000, &other);
    ck_assert_int_eq(other.outcome, WORLD_OK);
    answer_fini(&other);
    fixture_wait(&f, &a);
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    ck_assert_uint_eq(a.out_len, 100);
    ck_assert(a.truncated);
}

struct streamed {
    size_t len;
    int pieces, before_it_ended;
    const struct answer *answer;
};

static void on_output_chunk(void *arg, const char *out, size_t len)
{
    struct streamed *streamed = arg;

    (void)out;
    streamed->len += len;
    streamed->pieces++;
    streamed->before_it_ended += streamed->answer->count == 0;
}

static bool has_output(void *arg)
{
    return ((struct streamed *)arg)->len > 0;
}

TEST_BOTH(stdout_is_streamed_and_stderr_is_not)
{
    static const char script[] =
        "echo one; echo no >&2; until [ -e \"$0/go\" ]; do sleep 0.01; done; echo two";
    const char *argv[] = {"sh", "-c", script, f.dir, NULL};
    struct world_request request = {.kind = WORLD_EXEC, .timeout_ms = 20000};
    struct streamed streamed = {.answer = &a};

    request.u.exec.argv = argv;
    request.u.exec.output_max = 100;
    request.u.exec.on_output = on_output_chunk;
    request.u.exec.output_arg = &streamed;
    world_start(f.world, &request, answer_store, &a);
    fixture_run_until(&f, has_output, &streamed);
    ck_assert_int_eq(a.count, 0);
    fixture_write_file(&f, "go", 0600, "");
    fixture_wait(&f, &a);
    ck_assert_int_eq(a.outcome, WORLD_OK);
    ck_assert_str_eq(a.out, "one\ntwo\n");
    ck_assert_uint_eq(streamed.len, 8);
    ck_assert_int_eq(streamed.pieces, streamed.before_it_ended);
}

TEST_BOTH(output_beyond_the_limit_is_still_streamed)
{
    const char *argv[] = {"head", "-c", "20000000", "/dev/zero", NULL};
    struct world_request request = {.kind = WORLD_EXEC, .timeout_ms = 20000};
    struct streamed streamed = {.answer = &a};

    request.u.exec.argv = argv;
    request.u.exec.output_max = 10;
    request.u.exec.on_output = on_output_chunk;
    request.u.exec.output_arg = &streamed;
    fixture_run_request(&f, &request, &a);
    ck_assert_int_eq(a.outcome, WORLD_OK);
    ck_assert_uint_eq(a.out_len, 10);
    ck_assert_uint_eq(streamed.len, 20000000);
}

/* ---- Input and arguments ------------------------------------------------------------- */

TEST_BOTH(a_megabyte_of_input_goes_in_and_comes_out_again)
{
    const char *argv[] = {"cat", NULL};
    struct world_request request = {.kind = WORLD_EXEC, .timeout_ms = 20000};
    size_t len = 1 << 20, i;
    char *input = malloc(len);

    ck_assert_ptr_nonnull(input);
    for (i = 0; i < len; i++) {
        input[i] = (char)(i * 31);
    }
    request.u.exec.argv = argv;
    request.u.exec.output_max = len;
    request.u.exec.input = input;
    request.u.exec.input_len = len;
    fixture_run_request(&f, &request, &a);
    ck_assert_int_eq(a.outcome, WORLD_OK);
    ck_assert_uint_eq(a.out_len, len);
    ck_assert(memcmp(a.out, input, len) == 0);
    ck_assert(!a.truncated);
    free(input);
}

TEST_BOTH(a_program_that_reads_no_input_does_no_harm)
{
    const char *argv[] = {"true", NULL};
    struct world_request request = {.kind = WORLD_EXEC, .timeout_ms = 20000};
    size_t len = 1 << 20;
    char *input = calloc(1, len);

    ck_assert_ptr_nonnull(input);
    request.u.exec.argv = argv;
    request.u.exec.input = input;
    request.u.exec.input_len = len;
    fixture_run_request(&f, &request, &a);
    ck_assert_int_eq(a.outcome, WORLD_OK);
    free(input);
}

TEST_BOTH(arguments_are_passed_verbatim)
{
    const char *argv[] = {"printf", "%s|", "a b", "$(reboot)", "'\"", "*", "", ";\n", NULL};

    run_argv(argv, 1000, 10000);
    ck_assert_str_eq(a.out, "a b|$(reboot)|'\"|*||;\n|");
}

/* ---- Inherited state ----------------------------------------------------------------- */

TEST_BOTH(no_descriptor_leaks_into_a_child)
{
    const char *argv[] = {"ls", "/proc/self/fd", NULL};
    int fd = open("/dev/null", O_RDONLY); /* without O_CLOEXEC, as a library would */
    int high = fcntl(fd, F_DUPFD, 300);

    ck_assert_int_eq(high, 300);
    run_argv(argv, 1000, 10000);
    ck_assert_str_eq(a.out, "0\n1\n2\n3\n"); /* 3 is the folder that ls reads */
    close(high);
    close(fd);
}

TEST(a_daemon_started_without_stdin_and_stdout_can_run_programs)
{
    const char *argv[] = {"cat", NULL};
    struct world_request request = {.kind = WORLD_EXEC, .timeout_ms = 10000};
    int in = dup(0), out = dup(1);

    request.u.exec.argv = argv;
    request.u.exec.output_max = 100;
    request.u.exec.input = "word";
    request.u.exec.input_len = 4;
    close(0);
    close(1);
    fixture_run_request(&f, &request, &a);
    dup2(in, 0);
    dup2(out, 1);
    close(in);
    close(out);
    ck_assert_int_eq(a.outcome, WORLD_OK);
    ck_assert_str_eq(a.out, "word");
}

TEST_BOTH(the_environment_is_clean)
{
    const char *argv[] = {"env", NULL}, *home = getenv("HOME");
    char wanted[512];

    ck_assert_ptr_nonnull(home);
    snprintf(
        wanted, sizeof wanted,
        "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin\n"
        "LANG=C.UTF-8\nHOME=%s\n",
        home);
    setenv("LD_PRELOAD_SECRET", "x", 1);
    unsetenv("TZ");
    run_argv(argv, 1000, 10000);
    ck_assert_str_eq(a.out, wanted);
}

TEST_BOTH(signals_are_neither_blocked_nor_ignored_in_a_child)
{
    const char *argv[] = {"sed", "-n", "s/Sig\\(Blk\\|Ign\\):/0x/p", "/proc/self/status", NULL};
    unsigned long long blocked, ignored;
    char *next;
    sigset_t usr1;

    sigemptyset(&usr1);
    sigaddset(&usr1, SIGUSR1);
    sigprocmask(SIG_BLOCK, &usr1, NULL);
    run_argv(argv, 1000, 10000);
    sigprocmask(SIG_UNBLOCK, &usr1, NULL);
    ck_assert_int_eq(strncmp(a.out, "0x\t", 3), 0);
    blocked = strtoull(a.out + 3, &next, 16);
    ck_assert_int_eq(strncmp(next, "\n0x\t", 4), 0);
    ignored = strtoull(next + 4, NULL, 16);
    ck_assert_uint_eq(blocked, 0);
    ck_assert_uint_eq(ignored & 0x7fffffff, 0); /* 32 and 33 are libc's own */
}

TEST_BOTH(a_child_is_a_session_of_its_own_in_the_root_folder)
{
    fixture_run_shell(&f, "pwd; test $$ = $(ps -o sid= -p $$)", 10000, &a);
    ck_assert_str_eq(a.out, "/\n");
    ck_assert_int_eq(a.code, 0);
}

/* ---- Termination --------------------------------------------------------------------- */

TEST(a_program_that_is_not_there_is_unknown)
{
    const char *argv[] = {"/usr/bin/no-such-program", NULL};
    const char *elsewhere[] = {"/no/such/program", NULL};

    run_argv(argv, 100, 10000);
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    ck_assert_str_eq(a.detail, "can't run /usr/bin/no-such-program: No such file or directory");
    run_argv(elsewhere, 1000, 10000);
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    ck_assert_int_eq(a.code, 127);
}

TEST_BOTH(program_outside_system_directories_gets_its_arguments)
{
    char path[128];
    const char *argv[] = {path, "a b", "'$x'", NULL};

    fixture_write_file(&f, "my check", 0755, "#!/bin/sh\nprintf '%s|' \"$0\" \"$@\"\nexit 4\n");
    snprintf(path, sizeof path, "%s/my check", f.dir);
    run_argv(argv, 1000, 10000);
    ck_assert_int_eq(a.code, 4);
    ck_assert_int_eq(strncmp(a.out, f.dir, strlen(f.dir)), 0);
    ck_assert_str_eq(a.out + strlen(f.dir), "/my check|a b|'$x'|");
}

TEST_BOTH(script_is_run_by_its_own_interpreter_or_not_at_all)
{
    char path[128], line[160];
    const char *argv[] = {path, NULL};

    snprintf(path, sizeof path, "%s/off", f.dir);
    snprintf(line, sizeof line, "%s --password=secret", path);
    fixture_write_file(&f, "off", 0755, "\xef\xbb\xbf#!/bin/bash\nexit 0\n");
    run_argv(argv, 1000, 10000);
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    ck_assert_ptr_nonnull(strstr(a.detail, "/off: it begins with a byte order mark (BOM)"));
    fixture_run_shell(&f, line, 10000, &a);
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    ck_assert_ptr_nonnull(strstr(a.detail, "/off: it begins with a byte order mark (BOM)"));

    fixture_write_file(&f, "off", 0755, "exit 0\n");
    run_argv(argv, 1000, 10000);
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    ck_assert_ptr_nonnull(strstr(a.detail, "/off: its first line names no interpreter"));
    fixture_run_shell(&f, line, 10000, &a); /* A shell line has asked for the shell. */
    ck_assert_int_eq(a.outcome, WORLD_OK);
}

TEST_BOTH(death_by_a_signal_is_unknown)
{
    fixture_run_shell(&f, "kill -SEGV $$", 10000, &a);
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    ck_assert_int_eq(a.code, -1);
    ck_assert_str_eq(a.detail, "killed by signal 11 (Segmentation fault)");
}

TEST(child_reaped_elsewhere_is_unknown)
{
    struct sigaction ignore = {.sa_handler = SIG_IGN}, before; /* the kernel reaps */

    sigaction(SIGCHLD, &ignore, &before);
    fixture_run_shell(&f, "exit 1", 10000, &a);
    sigaction(SIGCHLD, &before, NULL);
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    ck_assert_str_eq(a.detail, "the program's exit status is unknown");
}

TEST_BOTH(program_gets_sigterm_before_its_deadline)
{
    fixture_run_shell(
        &f, "trap 'echo tidied; exit 0' TERM; echo began; while :; do sleep 0.05; done", 6000, &a);
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    ck_assert_str_eq(a.out, "began\ntidied\n");
    ck_assert_str_eq(a.detail, "timed out after 6 s: the command was terminated");
}

static bool are_processes_gone(void *arg)
{
    char *at = arg, *next;
    long pid;
    int n = 0;

    for (; (pid = strtol(at, &next, 10)) > 0; at = next, n++) {
        if (!process_is_gone(pid)) {
            return false;
        }
    }
    ck_assert_int_eq(n, 3);
    return true;
}

TEST_BOTH(the_deadline_kills_the_whole_group)
{
    fixture_run_shell(
        &f,
        "trap '' TERM; (trap '' TERM; sleep 600 & echo $!; while :; do sleep 1; done) & echo $!; "
        "echo $$; while :; do sleep 1; done",
        3000, &a);
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    ck_assert_str_eq(a.detail, "timed out after 3 s");
    fixture_run_until(&f, are_processes_gone, a.out);
}

static bool has_pids(void *arg)
{
    (void)arg;
    return strlen(fixture_read_file(&f, "pids")) > 0 &&
           strchr(fixture_read_file(&f, "pids"), '.') != NULL;
}

TEST_BOTH(a_cancel_kills_the_whole_group)
{
    char script[256], pids[128];
    const char *argv[] = {"/bin/sh", "-c", script, NULL};
    struct world_request request = {.kind = WORLD_EXEC, .timeout_ms = 600000};
    uint64_t id;

    snprintf(
        script, sizeof script,
        "trap '' TERM HUP; sleep 600 & a=$!; sleep 601 & echo $$ $a $! . >%s/pids; wait", f.dir);
    request.u.exec.argv = argv;
    id = world_start(f.world, &request, answer_store, &a);
    fixture_run_until(&f, has_pids, NULL);
    snprintf(pids, sizeof pids, "%s", fixture_read_file(&f, "pids"));
    world_cancel(f.world, id);
    fixture_run_until(&f, are_processes_gone, pids);
    ck_assert_int_eq(a.count, 0);
}

static bool has_no_child(void *arg)
{
    (void)arg;
    return waitid(P_ALL, 0, NULL, WEXITED | WNOHANG | WNOWAIT) != 0 && errno == ECHILD;
}

/* With a single CPU, the cancellation arrives before the child has run at all. */
TEST_BOTH(a_step_that_is_cancelled_at_once_does_nothing_more)
{
    const char *argv[] = {"/bin/sh", "-c", "sleep 600", NULL};
    struct world_request request = {.kind = WORLD_EXEC, .timeout_ms = 600000, .starts = true};
    cpu_set_t one;
    int i;

    CPU_ZERO(&one);
    CPU_SET(sched_getcpu(), &one);
    ck_assert_int_eq(sched_setaffinity(0, sizeof one, &one), 0);
    request.u.exec.argv = argv;
    for (i = 0; i < 50; i++) {
        world_cancel(f.world, world_start(f.world, &request, answer_store, &a));
    }
    fixture_run_until(&f, has_no_child, NULL);
    ck_assert_int_eq(a.count, 0);
}

/* Asserts that the process whose PID the command printed is still running, and kills it. */
static void ck_service_survives(void)
{
    long pid;

    ck_assert_int_eq(a.outcome, WORLD_OK);
    pid = strtol(a.out, NULL, 10);
    ck_assert_int_gt(pid, 1);
    ck_assert(!process_is_gone(pid));
    kill((pid_t)pid, SIGKILL);
}

TEST_BOTH(a_service_that_was_started_lives_on_and_is_not_waited_for)
{
    fixture_run_shell(&f, "sleep 600 & echo $!", 600000, &a);
    ck_service_survives();
}

/* Unlike other commands, a step that changes a node runs under a reaper process. */
TEST(a_service_that_a_step_has_started_lives_on_too)
{
    const char *argv[] = {"/bin/sh", "-c", "sleep 600 >/dev/null 2>&1 & echo $!", NULL};
    struct world_request request = {.kind = WORLD_EXEC, .timeout_ms = 600000, .starts = true};

    request.u.exec.argv = argv;
    request.u.exec.output_max = 100;
    fixture_run_request(&f, &request, &a);
    ck_service_survives();
}

/* Otherwise a start could complete after another node has started the service. */
TEST(a_step_dies_with_the_daemon_that_began_it)
{
    char script[256], pids[128];
    const char *argv[] = {"/bin/sh", "-c", script, NULL};
    const struct program program = {.argv = argv, .bound = true};
    struct spawn_pipes pipes;
    pid_t daemon, step;

    snprintf(
        script, sizeof script, "sleep 600 & a=$!; sleep 601 & echo $$ $a $! . >%s/pids; wait",
        f.dir);
    daemon = fork();
    if (daemon == 0) {
        if (spawn_pipes_create(&pipes, "/dev/null") &&
            spawn_program(&program, &pipes, &step) == 0) {
            pause();
        }
        _exit(1);
    }
    fixture_run_until(&f, has_pids, NULL);
    snprintf(pids, sizeof pids, "%s", fixture_read_file(&f, "pids"));
    kill(daemon, SIGKILL);
    waitpid(daemon, NULL, 0);
    fixture_run_until(&f, are_processes_gone, pids);
}

static bool is_zero(void *arg)
{
    return *(const int *)arg == 0;
}

static void count_down(void *arg, uint64_t request, const struct world_result *result)
{
    (void)request;
    ck_assert_msg(result->outcome == WORLD_OK, "%s", result->detail);
    ck_assert_str_eq(result->out, "x\n");
    --*(int *)arg;
}

TEST_BOTH(hundred_concurrent_children_leave_no_zombie)
{
    const char *argv[] = {"echo", "x", NULL};
    struct world_request request = {.kind = WORLD_EXEC, .timeout_ms = 30000};
    int waiting = 100, i;
    siginfo_t info;

    request.u.exec.argv = argv;
    request.u.exec.output_max = 10;
    for (i = 0; i < 100; i++) {
        world_start(f.world, &request, count_down, &waiting);
    }
    fixture_run_until(&f, is_zero, &waiting);
    ck_assert_int_ne(waitid(P_ALL, 0, &info, WEXITED | WNOHANG | WNOWAIT), 0);
}

/* Uses up all descriptors except `spare`. Returns the number stored in `fds`. */
static int exhaust_descriptors(int *fds, int spare)
{
    struct rlimit limit;
    int n = 0;

    getrlimit(RLIMIT_NOFILE, &limit);
    limit.rlim_cur = DESCRIPTORS;
    setrlimit(RLIMIT_NOFILE, &limit);
    while (n < DESCRIPTORS && (fds[n] = fcntl(2, F_DUPFD_CLOEXEC, 0)) >= 0) {
        n++;
    }
    ck_assert_int_lt(n, DESCRIPTORS);
    for (; spare > 0; spare--) {
        close(fds[--n]); /* NOLINT(clang-analyzer-core.CallAndMessage) */
    }
    return n;
}

static void release_descriptors(const int *fds, int n)
{
    while (n > 0) {
        close(fds[--n]);
    }
}

TEST(descriptor_exhaustion_is_unknown_and_recovers)
{
    int fds[DESCRIPTORS], n, spare;

    for (spare = 0; spare < 5; spare++) {
        n = exhaust_descriptors(fds, spare);
        fixture_run_shell(&f, "exit 0", 10000, &a);
        release_descriptors(fds, n);
        ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
        ck_assert_msg(strstr(a.detail, "Too many open files") != NULL, "%d: %s", spare, a.detail);
    }
    fixture_run_shell(&f, "exit 0", 10000, &a);
    ck_assert_int_eq(a.outcome, WORLD_OK);
}

TEST(exit_is_detected_without_a_pidfd)
{
    const char *argv[] = {"echo", "seen", NULL};
    struct world_request request = {.kind = WORLD_EXEC, .timeout_ms = 10000};
    int fds[DESCRIPTORS], n;

    request.u.exec.argv = argv;
    request.u.exec.output_max = 10;
    n = exhaust_descriptors(fds, 5); /* two pipes and /dev/null, but not one more */
    world_start(f.world, &request, answer_store, &a);
    release_descriptors(fds, n);
    fixture_wait(&f, &a);
    ck_assert_int_eq(a.outcome, WORLD_OK);
    ck_assert_str_eq(a.out, "seen\n");
}

TEST(pending_stdin_data_is_limited)
{
    static char text[STREAMS_WAIT_MAX];
    const struct child_setup setup = {.input = "a", .input_len = 1, .keep_stdin = true};
    struct streams streams;
    struct spawn_pipes pipes;

    streams_init(&streams, f.base, &setup);
    ck_assert(spawn_pipes_create(&pipes, NULL));
    ck_assert(streams_start(&streams, &setup, &pipes));
    ck_assert(streams_write_stdin(&streams, text, sizeof text - 1));
    ck_assert(!streams_write_stdin(&streams, text, 1));
    streams_free(&streams);
    spawn_pipes_close(&pipes);
}

/* ---- By a runner ------------------------------------------------------------------------ */

FIXTURE(.set_up = set_up_with_runner, .tear_down = tear_down)

TEST(program_that_the_runner_cannot_start_is_unknown)
{
    const char *argv[] = {"no-such-program", NULL};

    run_argv(argv, 1000, 10000);
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    ck_assert_str_eq(a.detail, "exit 127: can't run no-such-program: No such file or directory");
}

TEST(a_command_that_is_too_long_for_the_runner_is_unknown)
{
    char *text = calloc(1, 200000);
    const char *argv[] = {"echo", text, NULL};

    ck_assert_ptr_nonnull(text);
    memset(text, 'x', 199999);
    run_argv(argv, 1000, 10000);
    free(text);
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    ck_assert_str_eq(a.detail, "can't run echo: the command is too long");
}

TEST(dead_runner_is_reported_with_advice)
{
    fixture_run_shell(&f, "kill -KILL $PPID", 10000, &a);
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    ck_assert_str_eq(a.detail, "the program's exit status is unknown");
    do { /* the runner's socket may close a little later than the program's */
        fixture_run_shell(&f, "true", 10000, &a);
        ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    } while (strcmp(a.detail, "the program's exit status is unknown") == 0);
    ck_assert_ptr_nonnull(strstr(a.detail, "has died: restart batond"));
}

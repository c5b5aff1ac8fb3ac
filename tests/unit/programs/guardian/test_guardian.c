/* Tests the guardian as a process, and the validation of its messages. Builds without sanitizers
 * use a guardian that aborts if it allocates memory after startup. */
#include "check/loader.h"
#include "system/guardian/protocol.h"
#include "unit.h"

#include "fixtures/temporary.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#ifdef GUARDIAN_STRICT_PATH
#define GUARDIAN GUARDIAN_STRICT_PATH
#else
#define GUARDIAN GUARDIAN_PATH
#endif

#define WAIT_MAX_S 30
#define DISTANT_MS 100000 /* a deadline that no test runs long enough to reach */

static char dir[64], socket_path[96];
static pid_t guardian;
static uint64_t number;

/* ---- Files and processes ---- */

static int64_t clock_ms(clockid_t id)
{
    struct timespec now;

    clock_gettime(id, &now);
    return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

static int64_t now_ms(void)
{
    return clock_ms(CLOCK_BOOTTIME);
}

static void sleep_briefly(void)
{
    nanosleep(&(struct timespec){0, 5000000}, NULL);
}

/* Polls until `condition` is true; fails after WAIT_MAX_S. */
#define UNTIL(condition)                                                                           \
    do {                                                                                           \
        int64_t give_up_ms = now_ms() + WAIT_MAX_S * 1000;                                         \
        while (!(condition)) {                                                                     \
            ck_assert_msg(now_ms() < give_up_ms, "timed out waiting for: %s", #condition);         \
            sleep_briefly();                                                                       \
        }                                                                                          \
    } while (0)

static const char *format_path(const char *name)
{
    static char path[2][128];
    static int turn;

    turn ^= 1;
    snprintf(path[turn], sizeof path[turn], "%s/%s", dir, name);
    return path[turn];
}

static bool file_exists(const char *name)
{
    return access(format_path(name), F_OK) == 0;
}

static const char *read_file(const char *name)
{
    static char text[4096];
    FILE *file = fopen(format_path(name), "re");
    size_t n = file != NULL ? fread(text, 1, sizeof text - 1, file) : 0;

    if (file != NULL) {
        fclose(file);
    }
    text[n] = 0;
    return text;
}

static void create_file(const char *name)
{
    int fd = open(format_path(name), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);

    ck_assert_int_ge(fd, 0);
    close(fd);
}

static int try_connect(void)
{
    struct sockaddr_un to = {.sun_family = AF_UNIX};
    int fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);

    ck_assert_int_ge(fd, 0);
    snprintf(to.sun_path, sizeof to.sun_path, "%s", socket_path);
    if (connect(fd, (struct sockaddr *)&to, sizeof to) != 0) {
        close(fd);
        return -1;
    }
    setsockopt(
        fd, SOL_SOCKET, SO_RCVTIMEO, &(struct timeval){WAIT_MAX_S, 0}, sizeof(struct timeval));
    return fd;
}

static int connect_guardian(void)
{
    int fd = -1;

    UNTIL((fd = try_connect()) >= 0);
    return fd;
}

static pid_t start_guardian(void)
{
    pid_t pid = fork();

    if (pid == 0) {
        execl(
            GUARDIAN, "baton-guardian", "--socket", socket_path, "--log", format_path("log"), NULL);
        _exit(127);
    }
    ck_assert_int_gt(pid, 0);
    close(connect_guardian());
    return pid;
}

static int wait_for_exit(pid_t pid)
{
    int status = 0;

    UNTIL(waitpid(pid, &status, WNOHANG) == pid);
    return status;
}

static void setup(void)
{
    const char *tmp = getenv("TMPDIR");

    snprintf(dir, sizeof dir, "%.40s/guardian-XXXXXX", tmp != NULL ? tmp : "/tmp");
    ck_assert_ptr_nonnull(mkdtemp(dir));
    snprintf(socket_path, sizeof socket_path, "%s/socket", dir);
    guardian = start_guardian();
}

static void teardown(void)
{
    if (guardian > 0) {
        ck_assert_msg(waitpid(guardian, NULL, WNOHANG) == 0, "the guardian died by itself");
        kill(guardian, SIGKILL);
        waitpid(guardian, NULL, 0);
    }
    /* The guardian's logger process may still be writing. */
    ck_assert_msg(temporary_remove(dir), "%s can't be removed", dir);
}

/* ---- Requests ---- */

static struct guardian_answer exchange_request(
    int fd, const struct guardian_request *request, size_t size)
{
    struct guardian_answer answer;
    ssize_t n;

    ck_assert_int_eq(send(fd, request, size, MSG_NOSIGNAL), (ssize_t)size);
    n = recv(fd, &answer, sizeof answer, 0);
    ck_assert_msg(n > 0, "no answer: %s", n == 0 ? "end" : strerror(errno));
    ck_assert_ptr_null(guardian_validate_answer(&answer, (size_t)n));
    ck_assert_uint_eq(answer.head.number, request->head.number);
    return answer;
}

static struct guardian_answer send_op(
    int fd, enum guardian_op op, const char *group, int64_t until_ms)
{
    struct guardian_request request;

    ck_assert(guardian_request_init(&request, op, ++number, group));
    request.until_ms = until_ms;
    request.epoch = 7;
    return exchange_request(fd, &request, sizeof request);
}

static int query_state(int fd, const char *group)
{
    return send_op(fd, GUARDIAN_QUERY, group, 0).state;
}

static struct guardian_message message;

/* Fills `message` with an ARM, and returns its size. */
static size_t format_arm(const char *group, int budget_ms, const char *stop_list)
{
    ck_assert(guardian_request_init(&message.request, GUARDIAN_ARM, ++number, group));
    message.request.budget_ms = budget_ms;
    message.request.until_ms = now_ms() + DISTANT_MS;
    message.request.epoch = 7;
    snprintf(message.stop_list, sizeof message.stop_list, "%s", stop_list);
    return sizeof message.request + strlen(message.stop_list) + 1;
}

static int arm_with_stop_list(int fd, const char *group, int budget_ms, const char *stop_list)
{
    return exchange_request(fd, &message.request, format_arm(group, budget_ms, stop_list)).result;
}

/* Leaves the group disarmed, with a stop list whose script runs in the test's folder. */
static void set_stop_list(int fd, const char *group, int budget_ms, const char *stop_list)
{
    const char *script = stop_list_script(stop_list);
    static char text[STOP_LIST_MAX];

    snprintf(text, sizeof text, "%.*scd %s; %s", (int)(script - stop_list), stop_list, dir, script);
    ck_assert_int_eq(arm_with_stop_list(fd, group, budget_ms, text), GUARDIAN_DONE);
    send_op(fd, GUARDIAN_DISARM, group, 0);
}

static int set_mail_stop_list(int fd, const char *script)
{
    set_stop_list(fd, "mail", 20000, script);
    return fd;
}

static struct guardian_answer set_watchdog(int fd, const char *path, int timeout_ms)
{
    struct guardian_request request;

    ck_assert(guardian_request_init(&request, GUARDIAN_WATCHDOG, ++number, ""));
    snprintf(request.path, sizeof request.path, "%s", path);
    request.budget_ms = timeout_ms;
    return exchange_request(fd, &request, sizeof request);
}

/* ---- Arming, disarming and firing ---- */

FIXTURE(.set_up = setup, .tear_down = teardown)

TEST(guardian_arms_and_disarms_on_request)
{
    int fd = set_mail_stop_list(connect_guardian(), "touch stopped");
    struct guardian_answer answer;
    int64_t until_ms = now_ms() + DISTANT_MS;

    ck_assert_uint_ne(send_op(fd, GUARDIAN_HELLO, "", 0).instance, 0);
    ck_assert_int_eq(query_state(fd, "mail"), GUARDIAN_DISARMED);
    ck_assert_int_eq(query_state(fd, "files"), GUARDIAN_NONE);
    answer = send_op(fd, GUARDIAN_ARM, "mail", until_ms);
    ck_assert_int_eq(answer.result, GUARDIAN_DONE);
    ck_assert_int_eq(answer.state, GUARDIAN_ARMED);
    answer = send_op(fd, GUARDIAN_QUERY, "mail", 0);
    ck_assert_int_eq(answer.until_ms, until_ms);
    ck_assert_int_eq(answer.epoch, 7);
    ck_assert_int_eq(send_op(fd, GUARDIAN_DISARM, "mail", 0).state, GUARDIAN_DISARMED);
    ck_assert_int_eq(send_op(fd, GUARDIAN_ARM, "files", until_ms).result, GUARDIAN_REFUSED);
    close(fd);
}

TEST(missed_deadline_runs_stop_and_then_sync)
{
    const char *script = "#share /srv\necho $1 $BATON_GROUP $BATON_EPOCH >>order";
    int fd = connect_guardian();
    int64_t until_ms = now_ms() + 50;
    struct guardian_answer answer;

    set_stop_list(fd, "mail", 20000, script);
    send_op(fd, GUARDIAN_ARM, "mail", until_ms);
    UNTIL(query_state(fd, "mail") == GUARDIAN_FIRED);
    ck_assert_str_eq(read_file("order"), "stop mail 7\nsync mail 7\n");
    answer = send_op(fd, GUARDIAN_QUERY, "mail", 0);
    ck_assert_int_ge(answer.fired_ms, until_ms);
    ck_assert_int_ge(answer.finished_ms, answer.fired_ms);
    UNTIL(strstr(read_file("log"), "group mail: the service is stopped") != NULL);
    close(fd);
}

/* Forks a fake batond that arms the guardian and never renews the deadline. */
static pid_t start_daemon(int64_t arm_ms)
{
    int ready[2];
    char byte;
    pid_t pid;

    ck_assert_int_eq(pipe2(ready, O_CLOEXEC), 0);
    pid = fork();
    if (pid == 0) {
        int fd = set_mail_stop_list(connect_guardian(), "touch stopped");

        send_op(fd, GUARDIAN_ARM, "mail", now_ms() + arm_ms);
        if (write(ready[1], "", 1) == 1) {
            pause();
        }
        _exit(0);
    }
    close(ready[1]);
    ck_assert_int_eq(read(ready[0], &byte, 1), 1);
    close(ready[0]);
    return pid;
}

TEST(service_is_stopped_if_the_daemon_is_killed)
{
    pid_t daemon = start_daemon(300);
    int fd;

    kill(daemon, SIGKILL);
    wait_for_exit(daemon);
    UNTIL(file_exists("stopped"));
    fd = connect_guardian();
    UNTIL(query_state(fd, "mail") == GUARDIAN_FIRED); /* a later client sees the result */
    close(fd);
}

TEST(service_is_stopped_if_the_daemon_is_frozen)
{
    pid_t daemon = start_daemon(300);

    kill(daemon, SIGSTOP);
    UNTIL(file_exists("stopped"));
    kill(daemon, SIGKILL);
    wait_for_exit(daemon);
}

TEST(daemon_restarted_before_the_deadline_keeps_the_service)
{
    int64_t first_ms = now_ms() + 3000;
    pid_t daemon = start_daemon(3000);
    int fd;

    kill(daemon, SIGKILL);
    wait_for_exit(daemon);
    fd = connect_guardian();
    ck_assert_int_eq(query_state(fd, "mail"), GUARDIAN_ARMED);
    ck_assert_int_eq(
        send_op(fd, GUARDIAN_ARM, "mail", now_ms() + DISTANT_MS).result, GUARDIAN_DONE);
    UNTIL(now_ms() > first_ms + 100);
    ck_assert_int_eq(query_state(fd, "mail"), GUARDIAN_ARMED);
    ck_assert(!file_exists("stopped"));
    close(fd);
}

TEST(renewals_extend_the_deadline)
{
    int fd = set_mail_stop_list(connect_guardian(), "touch stopped");

    for (int i = 0; i < 1000; i++) {
        ck_assert_int_eq(
            send_op(fd, GUARDIAN_ARM, "mail", now_ms() + 5000 + i).result, GUARDIAN_DONE);
    }
    ck_assert_int_eq(send_op(fd, GUARDIAN_DISARM, "mail", 0).state, GUARDIAN_DISARMED);
    ck_assert(!file_exists("stopped"));
    close(fd);
}

TEST(arming_with_a_past_deadline_stops_the_service_at_once)
{
    int fd = set_mail_stop_list(connect_guardian(), "touch stopped");

    ck_assert_int_eq(send_op(fd, GUARDIAN_ARM, "mail", now_ms() - 1).result, GUARDIAN_REFUSED);
    UNTIL(query_state(fd, "mail") == GUARDIAN_FIRED);
    ck_assert(file_exists("stopped"));
    ck_assert_int_eq(send_op(fd, GUARDIAN_DISARM, "mail", 0).state, GUARDIAN_FIRED);
    ck_assert_int_eq(
        send_op(fd, GUARDIAN_ARM, "mail", now_ms() + DISTANT_MS).state, GUARDIAN_ARMED);
    close(fd);
}

TEST(stop_in_progress_cannot_be_cancelled)
{
    int fd = set_mail_stop_list(
        connect_guardian(), "touch began; while ! [ -e go ]; do sleep 0.01; done");

    send_op(fd, GUARDIAN_ARM, "mail", now_ms());
    UNTIL(file_exists("began"));
    ck_assert_int_eq(
        send_op(fd, GUARDIAN_ARM, "mail", now_ms() + DISTANT_MS).result, GUARDIAN_REFUSED);
    ck_assert_int_eq(send_op(fd, GUARDIAN_DISARM, "mail", 0).result, GUARDIAN_REFUSED);
    ck_assert_int_eq(query_state(fd, "mail"), GUARDIAN_FIRING);
    create_file("go");
    UNTIL(query_state(fd, "mail") == GUARDIAN_FIRED);
    close(fd);
}

/* ---- Failing stop commands ---- */

static bool is_process_gone(long pid)
{
    char path[64], state = 'X';
    FILE *file;

    snprintf(path, sizeof path, "/proc/%ld/stat", pid);
    file = fopen(path, "re");
    if (file == NULL) {
        return true;
    }
    if (fscanf(file, "%*d (%*[^)]) %c", &state) != 1) {
        state = 'X';
    }
    fclose(file);
    return state == 'Z' || state == 'X';
}

TEST(a_stop_that_hangs_is_ended_with_its_children_and_the_kill_runs)
{
    int fd = connect_guardian();
    struct guardian_answer answer;

    set_stop_list(
        fd, "mail", 3000, "touch $1; [ $1 = kill ] || { sleep 1000 & echo $! >child; wait; }");
    send_op(fd, GUARDIAN_ARM, "mail", now_ms());
    UNTIL((answer = send_op(fd, GUARDIAN_QUERY, "mail", 0)).state == GUARDIAN_FIRED);
    ck_assert(file_exists("kill"));
    ck_assert_int_ge(answer.finished_ms - answer.fired_ms, 1000);
    ck_assert_int_lt(answer.finished_ms - answer.fired_ms, 3000);
    UNTIL(
        strchr(read_file("child"), '\n') != NULL &&
        is_process_gone(strtol(read_file("child"), NULL, 10)));
    close(fd);
}

TEST(a_stop_that_failed_is_tried_again_until_it_succeeds)
{
    int fd = set_mail_stop_list(connect_guardian(), "echo $1 >>tries; [ -e well ]");

    send_op(fd, GUARDIAN_ARM, "mail", now_ms());
    UNTIL(query_state(fd, "mail") == GUARDIAN_FAILED);
    create_file("well");
    UNTIL(query_state(fd, "mail") == GUARDIAN_FIRED);
    ck_assert_str_eq(read_file("tries"), "stop\nkill\nstop\n");
    close(fd);
}

TEST(a_kill_that_is_too_slow_gets_more_time_at_the_next_attempt)
{
    int fd = connect_guardian();

    set_stop_list(fd, "mail", 30, "sleep 3.2");
    send_op(fd, GUARDIAN_ARM, "mail", now_ms());
    UNTIL(query_state(fd, "mail") == GUARDIAN_FAILED);
    UNTIL(query_state(fd, "mail") == GUARDIAN_FIRED);
    close(fd);
}

TEST(a_sync_that_fails_is_a_failure_and_its_error_is_logged)
{
    int fd = set_mail_stop_list(
        connect_guardian(), "#share /srv\n[ $1 != sync ] || ! echo stale handle >&2");

    send_op(fd, GUARDIAN_ARM, "mail", now_ms());
    UNTIL(query_state(fd, "mail") == GUARDIAN_FAILED);
    UNTIL(strstr(read_file("log"), "sync: failed: stale handle") != NULL);
    ck_assert_int_eq(send_op(fd, GUARDIAN_DISARM, "mail", 0).state, GUARDIAN_DISARMED);
    close(fd);
}

TEST(a_renamed_group_releases_its_old_name_only_for_the_same_resources)
{
    int fd = connect_guardian();

    arm_with_stop_list(fd, "old", 1000, "#address 192.0.2.9/24 gd0\n: one");
    close(fd);
    fd = connect_guardian();
    arm_with_stop_list(fd, "new", 1000, "#address 192.0.2.9/24 gd0\n: two");
    ck_assert_int_eq(query_state(fd, "old"), GUARDIAN_ARMED);
    arm_with_stop_list(fd, "new", 1000, "#address 192.0.2.9/24 gd0\n: one");
    ck_assert_int_eq(query_state(fd, "old"), GUARDIAN_DISARMED);
    close(fd);
}

TEST(groups_are_stopped_concurrently)
{
    const char *first = "touch one; while ! [ -e two ]; do sleep 0.01; done";
    const char *second = "touch two; while ! [ -e one ]; do sleep 0.01; done";
    int fd = connect_guardian();

    set_stop_list(fd, "mail", 25000, first);
    set_stop_list(fd, "files", 25000, second);
    send_op(fd, GUARDIAN_ARM, "mail", now_ms());
    send_op(fd, GUARDIAN_ARM, "files", now_ms());
    UNTIL(query_state(fd, "mail") == GUARDIAN_FIRED && query_state(fd, "files") == GUARDIAN_FIRED);
    close(fd);
}

/* ---- The stop list of a policy ---------------------------------------------------------- */

static struct baton_error error;

/* Sends the guardian the stop list of a policy with these resources. `file(NAME, STOP, KILL,
 * FIELDS)` is a resource that runs while the file NAME exists. Returns false and sets `error` if
 * the policy is refused. */
static bool send_resources(int fd, int budget_ms, const char *resources)
{
    const struct site site = {
        .group = "mail",
        .self = "a",
        .share = "/dev/shm",
        .n_nodes = 2,
        .node = {
            {.name = "a", .address = "127.0.0.1", .priority = 1, .transport = "local"},
            {.name = "b", .address = "127.0.0.2", .priority = 2, .transport = "peer"}}};
    const struct loader_options want = {
        .file = format_path("policy.lua"),
        .lua_directory = SOURCE_DIR "/lua",
        .site = &site,
        .world = loader_stub_world()};
    FILE *file = fopen(want.file, "we");
    struct policy *policy;

    ck_assert_ptr_nonnull(file);
    fprintf(
        file,
        "local function file(name, stop, kill, fields)\n"
        "  local function sh(line) return { 'sh', '-c', line, name } end\n"
        "  local spec = { kind = 'file', name = name, start = sh 'touch $0',\n"
        "    stop = sh('echo stop $0 >>order; ' .. stop), kill = sh(kill or 'touch killed'),\n"
        "    status = sh '[ -e $0 ] && echo running: up || echo stopped restarts=0: down' }\n"
        "  for key, value in pairs(fields or {}) do spec[key] = value end\n"
        "  return require('resource').new(spec)\n"
        "end\n"
        "return policy { resources = { %s } }\n",
        resources);
    fclose(file);
    if (loader_load_policy(&want, &policy, &error) != BATON_OK) {
        return false;
    }
    set_stop_list(fd, "mail", budget_ms, policy_definition(policy)->stop_list);
    policy_free(policy);
    return true;
}

/* Starts the resources a, b and c, lets the deadline expire, and waits for the guardian's
 * `state`. */
static void expire_lease(int budget_ms, const char *resources, int state)
{
    int fd = connect_guardian();

    create_file("a");
    create_file("b");
    create_file("c");
    ck_assert_msg(send_resources(fd, budget_ms, resources), "%s", error.text);
    send_op(fd, GUARDIAN_ARM, "mail", now_ms());
    UNTIL(query_state(fd, "mail") == state);
    close(fd);
}

TEST(resources_are_stopped_last_to_first_but_addresses_before_all)
{
    expire_lease(
        60000, "file('a', 'rm a', nil, { address = true }), file('b', 'rm b'), file('c', 'rm c')",
        GUARDIAN_FIRED);
    ck_assert_str_eq(read_file("order"), "stop a\nstop c\nstop b\n");
    ck_assert(!file_exists("killed"));
    UNTIL(strstr(read_file("log"), "sync: done") != NULL);
}

TEST(resource_that_survives_its_stop_is_killed_before_the_disk_is_stopped)
{
    expire_lease(
        1500, "file('a', '[ -e b ] || rm a', nil, { disk = true }), file('b', 'true', 'rm b')",
        GUARDIAN_FIRED);
    ck_assert_str_eq(read_file("order"), "stop b\nstop a\n");
    ck_assert(!file_exists("a") && !file_exists("b") && !file_exists("killed"));
}

TEST(unkillable_resource_blocks_only_the_stop_of_the_disk)
{
    expire_lease(
        300,
        "file('a', 'rm a', nil, { disk = true }), file('b', 'true', 'rm b'), file('c', 'true')",
        GUARDIAN_FAILED);
    ck_assert(file_exists("a") && !file_exists("b"));
    UNTIL(strstr(read_file("log"), "kill: timed out: c: running: up") != NULL);
}

/* As with a lost pid file: the status reports "stopped" for a process that no command can find. */
TEST_EACH(after_a_failed_kill_only_some_kinds_prove_a_stop_by_their_status, 2)
{
    expire_lease(
        _i == 0 ? 600 : 60000,
        _i == 0 ? "file('lost', 'false', 'false')"
                : "file('lost', 'false', 'false', { status_is_proof = true })",
        _i == 0 ? GUARDIAN_FAILED : GUARDIAN_FIRED);
}

TEST(command_gets_its_arguments_input_and_environment_unchanged)
{
    expire_lease(
        60000,
        "file('a', '', nil, { stop = { input = [[it's]], env = { X = '$y *' }, command = { "
        "'sh', '-c', [[rm a; echo \"$(cat)|$X|$0\" >got]] .. (' '):rep(300), '`z`' } } })",
        GUARDIAN_FIRED);
    ck_assert_str_eq(read_file("got"), "it's|$y *|`z`\n");
}

TEST(stop_list_fits_many_units_and_refuses_lua_functions)
{
    int fd = connect_guardian();

    ck_assert_msg(
        send_resources(
            fd, 1000,
            "(function() local all = {} for i = 1, 12 do all[i] = require('systemd').unit('u' .. "
            "i) end return all end)()"),
        "%s", error.text);
    ck_assert(!send_resources(fd, 1000, "file('a', '', nil, { kill = function() end })"));
    ck_assert_ptr_nonnull(
        strstr(error.text, "file a can't be used with <peers>: its kill is a Lua"));
    ck_assert(!send_resources(fd, 1000, "file('a', '', nil, { parse = function() end })"));
    ck_assert(!send_resources(fd, 1000, "file('a', (' '):rep(100000))"));
    ck_assert_ptr_nonnull(strstr(error.text, "too long for the guardian"));
    close(fd);
}

/* ---- The hardware watchdog ------------------------------------------------------------- */

static off_t get_file_size(const char *name)
{
    struct stat info;

    ck_assert_int_eq(stat(format_path(name), &info), 0);
    return info.st_size;
}

static bool file_ends_with(const char *name, char byte)
{
    const char *text = read_file(name);
    size_t len = strlen(text);

    return len > 0 && text[len - 1] == byte;
}

/* Returns the modification time of a file, converted to CLOCK_BOOTTIME. */
static int64_t get_mtime_ms(const char *name)
{
    int64_t offset_ms = now_ms() - clock_ms(CLOCK_REALTIME);
    struct stat info;

    ck_assert_int_eq(stat(format_path(name), &info), 0);
    return (int64_t)info.st_mtim.tv_sec * 1000 + info.st_mtim.tv_nsec / 1000000 + offset_ms;
}

TEST(the_watchdog_is_not_fed_beyond_the_bound_unless_the_stop_succeeds)
{
    int fd = set_mail_stop_list(connect_guardian(), "[ -e well ]");
    const int timeout_ms = 600, budget_ms = 300;
    const char *script = "[ -e well ]";
    int64_t until_ms;
    off_t size;

    set_stop_list(fd, "mail", budget_ms, script);
    create_file("dog");
    ck_assert_int_eq(set_watchdog(fd, format_path("dog"), timeout_ms).result, GUARDIAN_DONE);
    UNTIL(get_file_size("dog") >= 3); /* nothing is armed */
    until_ms = now_ms() + 1500;
    send_op(fd, GUARDIAN_ARM, "mail", until_ms);
    UNTIL(query_state(fd, "mail") == GUARDIAN_FAILED);
    UNTIL(now_ms() > until_ms + 2 * timeout_ms);
    size = get_file_size("dog");
    /* The reset must happen by until_ms + timeout_ms. 10 ms allows for the clock conversion. */
    ck_assert_int_le(get_mtime_ms("dog"), until_ms + 10);
    ck_assert_int_gt(size, 3); /* the watchdog was fed while armed */
    create_file("well");
    UNTIL(query_state(fd, "mail") == GUARDIAN_FIRED);
    UNTIL(get_file_size("dog") >= size + 2);
    close(fd);
}

TEST(a_watchdog_shorter_than_the_budget_leaves_the_stop_its_time)
{
    const char *script = "while ! [ -e well ]; do sleep 0.01; done";
    int fd = connect_guardian();
    int64_t until_ms;
    off_t size;

    create_file("dog");
    set_stop_list(fd, "mail", 25000, script);
    ck_assert_int_eq(set_watchdog(fd, format_path("dog"), 300).result, GUARDIAN_DONE);
    until_ms = now_ms();
    send_op(fd, GUARDIAN_ARM, "mail", until_ms);
    size = get_file_size("dog");
    UNTIL(get_file_size("dog") > size + 1);
    ck_assert_int_gt(get_mtime_ms("dog"), until_ms);
    ck_assert_int_eq(query_state(fd, "mail"), GUARDIAN_FIRING);
    create_file("well");
    UNTIL(query_state(fd, "mail") == GUARDIAN_FIRED);
    close(fd);
}

TEST(watchdog_is_disabled_on_clean_exit)
{
    int fd = set_mail_stop_list(connect_guardian(), "true");

    create_file("dog");
    ck_assert_int_eq(set_watchdog(fd, format_path("dog"), 600).result, GUARDIAN_DONE);
    UNTIL(get_file_size("dog") > 0);
    kill(guardian, SIGTERM);
    ck_assert_int_eq(wait_for_exit(guardian), 0);
    guardian = 0;
    ck_assert(file_ends_with("dog", 'V'));
    ck_assert(!file_exists("socket"));
    close(fd);
}

TEST(sigterm_is_deferred_while_armed)
{
    int fd = set_mail_stop_list(connect_guardian(), "true");

    create_file("dog");
    ck_assert_int_eq(set_watchdog(fd, format_path("dog"), 600).result, GUARDIAN_DONE);
    send_op(fd, GUARDIAN_ARM, "mail", now_ms() + DISTANT_MS);
    kill(guardian, SIGTERM);
    kill(guardian, SIGINT);
    kill(guardian, SIGHUP);
    kill(guardian, SIGPIPE);
    UNTIL(strstr(read_file("log"), "received SIGTERM") != NULL);
    ck_assert_int_eq(query_state(fd, "mail"), GUARDIAN_ARMED);
    ck_assert_int_eq(waitpid(guardian, NULL, WNOHANG), 0);
    ck_assert(file_ends_with("dog", '\n'));
    send_op(fd, GUARDIAN_DISARM, "mail", 0);
    ck_assert_int_eq(wait_for_exit(guardian), 0);
    guardian = 0;
    ck_assert(file_ends_with("dog", 'V'));
    close(fd);
}

TEST(watchdog_cannot_be_removed_while_armed)
{
    int fd = set_mail_stop_list(connect_guardian(), "true");
    struct guardian_answer answer;

    create_file("dog");
    ck_assert_int_eq(set_watchdog(fd, "/nonexistent/watchdog", 600).result, GUARDIAN_REFUSED);
    ck_assert_int_eq(set_watchdog(fd, format_path("dog"), 600).result, GUARDIAN_DONE);
    send_op(fd, GUARDIAN_ARM, "mail", now_ms() + DISTANT_MS);
    answer = set_watchdog(fd, "", 0);
    ck_assert_int_eq(answer.result, GUARDIAN_DONE);
    ck_assert_str_ne(answer.text, "");
    ck_assert(file_ends_with("dog", '\n'));
    send_op(fd, GUARDIAN_DISARM, "mail", 0);
    ck_assert_str_eq(set_watchdog(fd, "", 0).text, "");
    ck_assert(file_ends_with("dog", 'V'));
    close(fd);
}

/* ---- Restart ---- */

/* Makes the guardian exit for a restart. Returns the interim guardian, which becomes our child. */
static pid_t begin_restart(void)
{
    const char *line;

    ck_assert_int_eq(prctl(PR_SET_CHILD_SUBREAPER, 1), 0);
    unlink(format_path("log"));
    kill(guardian, SIGUSR2);
    ck_assert_int_eq(wait_for_exit(guardian), 0);
    guardian = 0;
    UNTIL((line = strstr(read_file("log"), "]: restarting")) != NULL);
    while (line[-1] != '[') {
        line--;
    }
    return (pid_t)strtol(line, NULL, 10);
}

TEST(a_restart_keeps_the_deadline_the_watchdog_and_the_daemon)
{
    int fd = set_mail_stop_list(connect_guardian(), "touch stopped");
    int64_t until_ms = now_ms() + DISTANT_MS;

    create_file("dog");
    set_watchdog(fd, format_path("dog"), 600);
    for (int i = 0; i < 2; i++) {
        pid_t interim;
        off_t fed;

        send_op(fd, GUARDIAN_ARM, "mail", until_ms);
        interim = begin_restart();
        send_op(fd, GUARDIAN_ARM, "mail", ++until_ms);
        guardian = start_guardian();
        ck_assert_int_eq(wait_for_exit(interim), 0);
        ck_assert_int_eq(send_op(fd, GUARDIAN_QUERY, "mail", 0).until_ms, until_ms);
        fed = get_file_size("dog");
        UNTIL(get_file_size("dog") > fed);
    }
    ck_assert_ptr_null(strchr(read_file("dog"), 'V'));
    ck_assert(!file_exists("stopped"));
    send_op(fd, GUARDIAN_ARM, "mail", now_ms());
    UNTIL(file_exists("stopped"));
    close(fd);
}

/* batond never reconnects. The new guardian starts only if _i is 1. */
TEST_EACH(service_is_stopped_in_time_whether_or_not_the_restart_completes, 2)
{
    int fd = set_mail_stop_list(connect_guardian(), "touch stopped");
    pid_t interim;

    send_op(fd, GUARDIAN_ARM, "mail", now_ms() + DISTANT_MS);
    interim = begin_restart();
    send_op(fd, GUARDIAN_ARM, "mail", now_ms() + 500);
    close(fd);
    guardian = _i ? start_guardian() : 0;
    UNTIL(file_exists("stopped"));
    ck_assert_int_eq(wait_for_exit(interim), 0);
}

TEST(a_successor_that_dies_before_it_took_over_changes_nothing)
{
    int fd = set_mail_stop_list(connect_guardian(), "true"), successor;
    pid_t interim;
    char byte;

    send_op(fd, GUARDIAN_ARM, "mail", now_ms() + DISTANT_MS);
    interim = begin_restart();
    snprintf(socket_path, sizeof socket_path, "%s/socket.restart", dir);
    successor = connect_guardian();
    ck_assert_int_eq(recv(successor, &byte, 1, 0), 1);
    close(successor);
    ck_assert_int_eq(query_state(fd, "mail"), GUARDIAN_ARMED);
    send_op(fd, GUARDIAN_DISARM, "mail", 0);
    ck_assert_int_eq(wait_for_exit(interim), 0);
    close(fd);
}

/* ---- Access control and invalid messages ---- */

TEST(second_daemon_is_rejected)
{
    int fd = set_mail_stop_list(connect_guardian(), "true"), other = connect_guardian();
    struct guardian_answer answer;

    ck_assert_int_eq(recv(other, &answer, sizeof answer, 0), sizeof answer);
    ck_assert_int_eq(answer.result, GUARDIAN_BUSY);
    ck_assert_int_eq(recv(other, &answer, sizeof answer, 0), 0);
    close(other);
    ck_assert_int_eq(query_state(fd, "mail"), GUARDIAN_DISARMED);
    close(fd);
}

TEST(client_of_another_user_is_rejected)
{
    char byte;
    int fd;

    if (geteuid() != 0) {
        return;
    }
    ck_assert_int_eq(chmod(dir, 0755), 0);
    ck_assert_int_eq(chmod(socket_path, 0777), 0);
    ck_assert_int_eq(seteuid(65534), 0);
    fd = connect_guardian();
    ck_assert_int_eq(seteuid(0), 0);
    ck_assert_int_eq(recv(fd, &byte, 1, 0), 0);
    close(fd);
}

TEST(group_count_is_limited_and_disarmed_slots_are_reused)
{
    char name[GUARDIAN_NAME_MAX];
    int fd = connect_guardian();

    for (int i = 0; i < GUARDIAN_GROUPS_MAX; i++) {
        snprintf(name, sizeof name, "group%d", i);
        ck_assert_int_eq(arm_with_stop_list(fd, name, 1000, ""), GUARDIAN_DONE);
    }
    ck_assert_int_eq(arm_with_stop_list(fd, "more", 1000, ""), GUARDIAN_REFUSED);
    send_op(fd, GUARDIAN_DISARM, "group1", 0);
    ck_assert_int_eq(arm_with_stop_list(fd, "more", 1000, ""), GUARDIAN_DONE);
    ck_assert_int_eq(query_state(fd, "group0"), GUARDIAN_ARMED);
    ck_assert_int_eq(query_state(fd, "group1"), GUARDIAN_NONE);
    close(fd);
}

/* Returns the next number of a xorshift sequence with a fixed seed. */
static uint32_t next_random(void)
{
    static uint64_t state = 88172645463325252ULL;

    state ^= state << 13;
    state ^= state >> 7;
    state ^= state << 17;
    return (uint32_t)(state >> 16);
}

/* Fills `message` with either a valid request with a few corrupted bytes, or random bytes. Returns
 * the size. */
static size_t make_fuzzed_message(void)
{
    struct guardian_request *request = &message.request;
    unsigned char *bytes = (unsigned char *)&message;
    size_t size =
        format_arm(next_random() % 2 != 0 ? "noise" : "", 1000, "#address 192.0.2.9/24 gd0");

    request->head.op = (uint16_t)(1 + next_random() % GUARDIAN_QUERY);
    size = request->head.op == GUARDIAN_ARM ? size : sizeof *request;
    if (next_random() % 2 != 0) {
        for (uint32_t i = 0; i < 1 + next_random() % 8; i++) {
            bytes[next_random() % size] = (unsigned char)next_random();
        }
    } else {
        size = next_random() % (2 * sizeof *request);
        for (size_t i = 0; i < size; i++) {
            bytes[i] = (unsigned char)next_random();
        }
        if (next_random() % 2 != 0 && size >= sizeof request->head) {
            request->head.magic = GUARDIAN_MAGIC;
        }
    }
    return size;
}

FIXTURE()

TEST(fuzzed_messages_are_validated_without_overreads)
{
    int good = 0;

    for (int i = 0; i < 200000; i++) {
        size_t size = make_fuzzed_message();
        void *copy = malloc(size > 0 ? size : 1); /* exact size, so that ASan detects overreads */

        ck_assert_ptr_nonnull(copy);
        memcpy(copy, &message, size);
        good += guardian_validate_request(copy, size) == NULL;
        guardian_validate_answer(copy, size);
        free(copy);
    }
    ck_assert_int_gt(good, 100);
    ck_assert_int_lt(good, 199000);
}

FIXTURE(.set_up = setup, .tear_down = teardown)

TEST(fuzzed_messages_do_not_disturb_the_guardian)
{
    int fd = set_mail_stop_list(connect_guardian(), "touch stopped");

    send_op(fd, GUARDIAN_ARM, "mail", now_ms() + DISTANT_MS);
    close(fd);
    for (int i = 0; i < 1000; i++) {
        size_t size = make_fuzzed_message();

        if (strcmp(message.request.group, "mail") == 0) {
            continue;
        }
        fd = connect_guardian();
        send(fd, &message, size, MSG_NOSIGNAL | MSG_DONTWAIT);
        shutdown(fd, SHUT_WR);
        close(fd);
    }
    fd = connect_guardian();
    ck_assert_int_eq(query_state(fd, "mail"), GUARDIAN_ARMED);
    ck_assert(!file_exists("stopped"));
    close(fd);
}

TEST(protocol_version_mismatch_is_reported)
{
    struct guardian_request request;
    struct guardian_answer answer;
    int fd = connect_guardian();

    ck_assert(guardian_request_init(&request, GUARDIAN_HELLO, ++number, ""));
    request.head.version = GUARDIAN_VERSION + 1;
    answer = exchange_request(fd, &request, sizeof request);
    ck_assert_int_eq(answer.result, GUARDIAN_BAD_REQUEST);
    ck_assert_ptr_nonnull(strstr(answer.text, "another version"));
    ck_assert_int_eq(recv(fd, &answer, sizeof answer, 0), 0);
    close(fd);
}

FIXTURE()

TEST(oversized_or_malformed_fields_are_refused)
{
    static char big[STOP_LIST_MAX];
    struct guardian_request request;
    unsigned char bytes[16];
    int family, prefix;

    memset(big, 'x', sizeof big - 1);
    ck_assert_ptr_null(guardian_validate_request(&message, format_arm("mail", 1, big)));
    ck_assert_ptr_nonnull(guardian_validate_request(&message, format_arm("mail", 1, big) - 1));
    ck_assert_ptr_nonnull(
        guardian_validate_request(&message, format_arm("mail", 1, "#address fd00::100 gd0")));
    ck_assert(!guardian_request_init(&request, GUARDIAN_ARM, 1, big));
    ck_assert(guardian_request_init(&request, GUARDIAN_ARM, 1, "mail"));
    request.until_ms = INT64_MAX;
    ck_assert_ptr_nonnull(guardian_validate_request(&request, sizeof request));
    request.until_ms = 1;
    ck_assert_ptr_null(guardian_validate_request(&request, sizeof request));
    ck_assert(guardian_parse_cidr("10.9.0.100/24", &family, bytes, &prefix));
    ck_assert_int_eq(prefix, 24);
    ck_assert(guardian_parse_cidr("fd00::9/64", &family, bytes, &prefix));
    ck_assert_int_eq(family, AF_INET6);
    ck_assert(!guardian_parse_cidr("10.9.0.100", &family, bytes, &prefix));
    ck_assert(!guardian_parse_cidr("10.9.0.100/33", &family, bytes, &prefix));
    ck_assert(!guardian_parse_cidr("10.9.0.100/", &family, bytes, &prefix));
    ck_assert(!guardian_parse_cidr("10.9.0/24", &family, bytes, &prefix));
}

/* ---- The process ------------------------------------------------------------------------- */

FIXTURE(.set_up = setup, .tear_down = teardown)

TEST(guardian_is_memory_locked_and_realtime_but_its_children_are_not)
{
    char path[64], line[128];
    long locked = -1;
    FILE *file;
    int fd;

    if (geteuid() != 0) {
        return;
    }
    /* Setting the scheduler is the guardian's last startup step; a container may forbid it. */
    UNTIL(
        sched_getscheduler(guardian) != SCHED_OTHER || strstr(read_file("log"), "normal") != NULL);
    snprintf(path, sizeof path, "/proc/%d/status", (int)guardian);
    file = fopen(path, "re");
    ck_assert_ptr_nonnull(file);
    while (fgets(line, sizeof line, file) != NULL) {
        if (strncmp(line, "VmLck:", 6) == 0) {
            locked = strtol(line + 6, NULL, 10);
        }
    }
    fclose(file);
#ifdef GUARDIAN_STRICT_PATH /* a sanitizer makes mlockall do nothing */
    ck_assert_int_gt(locked, 100);
#else
    ck_assert_int_ge(locked, 0);
#endif
    if (strstr(read_file("log"), "normal") == NULL) {
        ck_assert_int_eq(sched_getscheduler(guardian) & ~SCHED_RESET_ON_FORK, SCHED_RR);
    }
    fd = set_mail_stop_list(
        connect_guardian(), "cat /proc/self/oom_score_adj >score; ulimit -l >lock; "
                            "cut -d' ' -f41 /proc/self/stat >policy; umask >mask; touch done");
    send_op(fd, GUARDIAN_ARM, "mail", now_ms());
    UNTIL(file_exists("done"));
    ck_assert_str_eq(read_file("score"), "0\n");
    ck_assert_str_eq(read_file("policy"), "0\n");
    ck_assert_str_eq(read_file("mask"), "0022\n");
    close(fd);
}

TEST(killed_logger_process_is_restarted)
{
    int fd = set_mail_stop_list(connect_guardian(), "true");
    long logger = 0;
    char path[64];
    FILE *file;

    snprintf(path, sizeof path, "/proc/%d/task/%d/children", (int)guardian, (int)guardian);
    file = fopen(path, "re");
    if (file == NULL) {
        return; /* the kernel lacks /proc/PID/task/TID/children */
    }
    ck_assert_int_eq(fscanf(file, "%ld", &logger), 1);
    fclose(file);
    kill((pid_t)logger, SIGKILL);
    UNTIL(is_process_gone(logger));
    do {
        send_op(fd, GUARDIAN_ARM, "mail", now_ms());
        UNTIL(query_state(fd, "mail") == GUARDIAN_FIRED);
        for (int i = 0; i < 20; i++) {
            sleep_briefly();
        }
    } while (strstr(read_file("log"), "the service is stopped") == NULL);
    close(fd);
}

static int run_detached(void)
{
    pid_t pid = fork();

    if (pid == 0) {
        execl(GUARDIAN, "baton-guardian", "--detach", "--socket", socket_path, NULL);
        _exit(127);
    }
    return WEXITSTATUS(wait_for_exit(pid));
}

TEST(detached_guardian_outlives_its_parent_and_is_unique)
{
    struct ucred who;
    socklen_t len = sizeof who;
    int fd;

    kill(guardian, SIGKILL);
    wait_for_exit(guardian);
    guardian = 0;
    UNTIL(run_detached() == 0);
    ck_assert_int_eq(run_detached(), 3);
    fd = connect_guardian();
    ck_assert_int_eq(getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &who, &len), 0);
    ck_assert_int_ne(getsid(who.pid), getsid(0));
    ck_assert_int_ne(getpgid(who.pid), getpgid(0));
    kill(who.pid, SIGTERM);
    UNTIL(!file_exists("socket"));
    close(fd);
}

static void run_shell(const char *command)
{
    ck_assert_int_eq(system(command), 0); /* NOLINT(bugprone-command-processor,cert-env33-c) */
}

/* The network namespace and its veth pair disappear when the test process exits. */
TEST(addresses_are_removed_first_and_a_namespace_gets_no_watchdog)
{
    int fd;

    if (geteuid() != 0 || unshare(CLONE_NEWNET) != 0) {
        printf("skipped: no network namespace can be made\n");
        return;
    }
    kill(guardian, SIGKILL);
    wait_for_exit(guardian);
    guardian = start_guardian(); /* inside the namespace */
    run_shell(
        "ip link add gd0 type veth peer name gd1 && ip link set gd0 up && ip addr add 10.9.8.1/24 "
        "dev gd0 && "
        "ip addr add 10.9.8.100/24 dev gd0 && ip addr add 10.9.8.100/32 dev gd0 && "
        "ip addr add fd09::100/64 dev gd0 nodad && ip addr add 10.9.7.100/24 dev gd1 && "
        "ip addr add fd07::100/112 dev gd1 nodad && ip addr add 10.9.7.101/24 dev gd1 && "
        "echo 0 | tee /proc/sys/net/ipv4/conf/*/promote_secondaries >/dev/null");
    fd = connect_guardian();
    ck_assert_ptr_nonnull(strstr(set_watchdog(fd, "/dev/null", 2000).text, "would hit its host"));
    set_stop_list(
        fd, "mail", 20000, "#address 10.9.8.100/24 gd0\nip -o addr show dev gd0 >>seen; false");
    set_stop_list(fd, "six", 20000, "#address fd09::100/128 gd0\nfalse");
    arm_with_stop_list(
        fd, "nothing", 20000,
        "#address 10.9.8.77/24 gd0\n#address 10.9.7.100/24 gd1\n#address fd07::100/64 gd1\n");
    send_op(fd, GUARDIAN_ARM, "mail", now_ms());
    send_op(fd, GUARDIAN_ARM, "six", now_ms());
    send_op(fd, GUARDIAN_ARM, "nothing", now_ms());
    UNTIL(query_state(fd, "mail") == GUARDIAN_FAILED && query_state(fd, "six") == GUARDIAN_FAILED);
    UNTIL(query_state(fd, "nothing") == GUARDIAN_FIRED);
    ck_assert(strstr(read_file("seen"), "10.9.8.1/") && !strstr(read_file("seen"), "10.9.8.100"));
    run_shell("! ip -o addr show dev gd0 | grep -q '10.9.8.100\\|fd09::100'");
    run_shell("! ip -o addr show dev gd1 | grep -q '10.9.7.100\\|fd07::100'");
    run_shell("ip -o addr show dev gd0 | grep -q 10.9.8.1/24");
    run_shell(
        "ip -o addr show dev gd1 | grep -q 10.9.7.101/24"); /* a secondary of a deleted address */
    close(fd);
}

/* Starts the guardian by socket activation; see sd_listen_fds(3). */
static pid_t start_socket_activated(int listener)
{
    pid_t pid = fork();

    if (pid == 0) {
        char me[32];

        snprintf(me, sizeof me, "%ld", (long)getpid());
        setenv("LISTEN_PID", me, 1);
        setenv("LISTEN_FDS", "1", 1);
        dup2(listener, 3);
        execl(
            GUARDIAN, "baton-guardian", "--socket", socket_path, "--log", format_path("log"), NULL);
        _exit(127);
    }
    ck_assert_int_gt(pid, 0);
    return pid;
}

TEST(activation_socket_is_used_and_not_unlinked)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int listener = socket(AF_UNIX, SOCK_SEQPACKET, 0), fd;

    kill(guardian, SIGKILL);
    wait_for_exit(guardian);
    unlink(socket_path);
    snprintf(address.sun_path, sizeof address.sun_path, "%s", socket_path);
    ck_assert_int_eq(bind(listener, (struct sockaddr *)&address, sizeof address), 0);
    ck_assert_int_eq(listen(listener, 4), 0);
    fd = try_connect(); /* before the guardian starts */
    ck_assert_int_ge(fd, 0);
    guardian = start_socket_activated(listener);
    ck_assert_uint_ne(send_op(fd, GUARDIAN_HELLO, "", 0).instance, 0);
    kill(guardian, SIGTERM);
    ck_assert_int_eq(wait_for_exit(guardian), 0);
    ck_assert(file_exists("socket"));
    close(fd);
    fd = try_connect(); /* queued for the next guardian */
    guardian = start_socket_activated(listener);
    ck_assert_uint_ne(send_op(fd, GUARDIAN_HELLO, "", 0).instance, 0);
    close(fd);
    close(listener);
}

/* The guardian, as the process that it is, and the messages that it gets. Where there is no
 * sanitizer it is the one that ends at its first allocation. */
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
#define FAR_MS     100000 /* so far away that no test lives to see it */

static char dir[64], socket_path[96];
static pid_t guardian;
static uint64_t number;

/* ---- Around it ----------------------------------------------------------------------- */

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

static void nap(void)
{
    nanosleep(&(struct timespec){0, 5000000}, NULL);
}

/* What a wait waits for, tried again and again. */
#define UNTIL(condition)                                                                           \
    do {                                                                                           \
        int64_t give_up_ms = now_ms() + WAIT_MAX_S * 1000;                                         \
        while (!(condition)) {                                                                     \
            ck_assert_msg(now_ms() < give_up_ms, "did not come to be: %s", #condition);            \
            nap();                                                                                 \
        }                                                                                          \
    } while (0)

static const char *path_of(const char *name)
{
    static char path[2][128];
    static int turn;

    turn ^= 1;
    snprintf(path[turn], sizeof path[turn], "%s/%s", dir, name);
    return path[turn];
}

static bool has(const char *name)
{
    return access(path_of(name), F_OK) == 0;
}

static const char *text_of(const char *name)
{
    static char text[4096];
    FILE *file = fopen(path_of(name), "re");
    size_t n = file != NULL ? fread(text, 1, sizeof text - 1, file) : 0;

    if (file != NULL) {
        fclose(file);
    }
    text[n] = 0;
    return text;
}

static void put(const char *name)
{
    int fd = open(path_of(name), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);

    ck_assert_int_ge(fd, 0);
    close(fd);
}

static int dial(void)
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

static int dial_up(void)
{
    int fd = -1;

    UNTIL((fd = dial()) >= 0);
    return fd;
}

static pid_t start_guardian(void)
{
    pid_t pid = fork();

    if (pid == 0) {
        execl(GUARDIAN, "baton-guardian", "--socket", socket_path, "--log", path_of("log"), NULL);
        _exit(127);
    }
    ck_assert_int_gt(pid, 0);
    close(dial_up());
    return pid;
}

static int end_of(pid_t pid)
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
    /* The process that writes its log may still be at it. */
    ck_assert_msg(temporary_remove(dir), "%s can't be removed", dir);
}

/* ---- Talking to it ------------------------------------------------------------------- */

static struct guardian_answer exchange(int fd, const struct guardian_request *request, size_t size)
{
    struct guardian_answer answer;
    ssize_t n;

    ck_assert_int_eq(send(fd, request, size, MSG_NOSIGNAL), (ssize_t)size);
    n = recv(fd, &answer, sizeof answer, 0);
    ck_assert_msg(n > 0, "no answer: %s", n == 0 ? "end" : strerror(errno));
    ck_assert_ptr_null(guardian_answer_check(&answer, (size_t)n));
    ck_assert_uint_eq(answer.head.number, request->head.number);
    return answer;
}

static struct guardian_answer say_to(
    int fd, enum guardian_op op, const char *group, int64_t until_ms)
{
    struct guardian_request request;

    ck_assert(guardian_request_begin(&request, op, ++number, group));
    request.until_ms = until_ms;
    request.epoch = 7;
    return exchange(fd, &request, sizeof request);
}

static int state_of(int fd, const char *group)
{
    return say_to(fd, GUARDIAN_ASK, group, 0).state;
}

static struct guardian_message message;

/* Fills `message` with an ARM, and returns its size. */
static size_t format_arm(const char *group, int budget_ms, const char *stop_list)
{
    ck_assert(guardian_request_begin(&message.request, GUARDIAN_ARM, ++number, group));
    message.request.budget_ms = budget_ms;
    message.request.until_ms = now_ms() + FAR_MS;
    message.request.epoch = 7;
    snprintf(message.stop_list, sizeof message.stop_list, "%s", stop_list);
    return sizeof message.request + strlen(message.stop_list) + 1;
}

static int arm_with(int fd, const char *group, int budget_ms, const char *stop_list)
{
    return exchange(fd, &message.request, format_arm(group, budget_ms, stop_list)).word;
}

/* Leaves the group disarmed, with a stop list whose script runs in the test's folder. */
static void tell(int fd, const char *group, int budget_ms, const char *stop_list)
{
    const char *script = stop_list_script(stop_list);
    static char text[STOP_LIST_MAX];

    snprintf(text, sizeof text, "%.*scd %s; %s", (int)(script - stop_list), stop_list, dir, script);
    ck_assert_int_eq(arm_with(fd, group, budget_ms, text), GUARDIAN_DONE);
    say_to(fd, GUARDIAN_DISARM, group, 0);
}

static int tell_one(int fd, const char *script)
{
    tell(fd, "mail", 20000, script);
    return fd;
}

static struct guardian_answer set_watchdog(int fd, const char *path, int timeout_ms)
{
    struct guardian_request request;

    ck_assert(guardian_request_begin(&request, GUARDIAN_WATCHDOG, ++number, ""));
    snprintf(request.path, sizeof request.path, "%s", path);
    request.budget_ms = timeout_ms;
    return exchange(fd, &request, sizeof request);
}

/* ---- Armed, disarmed, fired ---------------------------------------------------------- */

FIXTURE(.set_up = setup, .tear_down = teardown)

TEST(is_armed_and_disarmed_as_it_is_told)
{
    int fd = tell_one(dial_up(), "touch stopped");
    struct guardian_answer answer;
    int64_t until_ms = now_ms() + FAR_MS;

    ck_assert_uint_ne(say_to(fd, GUARDIAN_HELLO, "", 0).instance, 0);
    ck_assert_int_eq(state_of(fd, "mail"), GUARDIAN_DISARMED);
    ck_assert_int_eq(state_of(fd, "files"), GUARDIAN_NONE);
    answer = say_to(fd, GUARDIAN_ARM, "mail", until_ms);
    ck_assert_int_eq(answer.word, GUARDIAN_DONE);
    ck_assert_int_eq(answer.state, GUARDIAN_ARMED);
    answer = say_to(fd, GUARDIAN_ASK, "mail", 0);
    ck_assert_int_eq(answer.until_ms, until_ms);
    ck_assert_int_eq(answer.epoch, 7);
    ck_assert_int_eq(say_to(fd, GUARDIAN_DISARM, "mail", 0).state, GUARDIAN_DISARMED);
    ck_assert_int_eq(say_to(fd, GUARDIAN_ARM, "files", until_ms).word, GUARDIAN_REFUSED);
    close(fd);
}

TEST(a_silent_daemon_is_stopped_for_in_order)
{
    const char *script = "#share /srv\necho $1 $BATON_GROUP $BATON_EPOCH >>order";
    int fd = dial_up();
    int64_t until_ms = now_ms() + 50;
    struct guardian_answer answer;

    tell(fd, "mail", 20000, script);
    say_to(fd, GUARDIAN_ARM, "mail", until_ms);
    UNTIL(state_of(fd, "mail") == GUARDIAN_FIRED);
    ck_assert_str_eq(text_of("order"), "stop mail 7\nsync mail 7\n");
    answer = say_to(fd, GUARDIAN_ASK, "mail", 0);
    ck_assert_int_ge(answer.fired_ms, until_ms);
    ck_assert_int_ge(answer.over_ms, answer.fired_ms);
    UNTIL(strstr(text_of("log"), "group mail: the service is stopped") != NULL);
    close(fd);
}

/* A daemon that arms and then says no more. */
static pid_t start_daemon(int64_t arm_ms)
{
    int ready[2];
    char byte;
    pid_t pid;

    ck_assert_int_eq(pipe2(ready, O_CLOEXEC), 0);
    pid = fork();
    if (pid == 0) {
        int fd = tell_one(dial_up(), "touch stopped");

        say_to(fd, GUARDIAN_ARM, "mail", now_ms() + arm_ms);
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

TEST(a_killed_daemon_is_stopped_for)
{
    pid_t daemon = start_daemon(300);
    int fd;

    kill(daemon, SIGKILL);
    end_of(daemon);
    UNTIL(has("stopped"));
    fd = dial_up();
    UNTIL(state_of(fd, "mail") == GUARDIAN_FIRED); /* told to whoever comes later */
    close(fd);
}

TEST(a_frozen_daemon_is_stopped_for)
{
    pid_t daemon = start_daemon(300);

    kill(daemon, SIGSTOP);
    UNTIL(has("stopped"));
    kill(daemon, SIGKILL);
    end_of(daemon);
}

TEST(a_daemon_that_comes_back_in_time_goes_on)
{
    int64_t first_ms = now_ms() + 3000;
    pid_t daemon = start_daemon(3000);
    int fd;

    kill(daemon, SIGKILL);
    end_of(daemon);
    fd = dial_up();
    ck_assert_int_eq(state_of(fd, "mail"), GUARDIAN_ARMED);
    ck_assert_int_eq(say_to(fd, GUARDIAN_ARM, "mail", now_ms() + FAR_MS).word, GUARDIAN_DONE);
    UNTIL(now_ms() > first_ms + 100);
    ck_assert_int_eq(state_of(fd, "mail"), GUARDIAN_ARMED);
    ck_assert(!has("stopped"));
    close(fd);
}

TEST(renewals_push_the_end_away)
{
    int fd = tell_one(dial_up(), "touch stopped");

    for (int i = 0; i < 1000; i++) {
        ck_assert_int_eq(say_to(fd, GUARDIAN_ARM, "mail", now_ms() + 5000 + i).word, GUARDIAN_DONE);
    }
    ck_assert_int_eq(say_to(fd, GUARDIAN_DISARM, "mail", 0).state, GUARDIAN_DISARMED);
    ck_assert(!has("stopped"));
    close(fd);
}

TEST(armed_too_late_it_stops_at_once)
{
    int fd = tell_one(dial_up(), "touch stopped");

    ck_assert_int_eq(say_to(fd, GUARDIAN_ARM, "mail", now_ms() - 1).word, GUARDIAN_REFUSED);
    UNTIL(state_of(fd, "mail") == GUARDIAN_FIRED);
    ck_assert(has("stopped"));
    ck_assert_int_eq(say_to(fd, GUARDIAN_DISARM, "mail", 0).state, GUARDIAN_FIRED);
    ck_assert_int_eq(say_to(fd, GUARDIAN_ARM, "mail", now_ms() + FAR_MS).state, GUARDIAN_ARMED);
    close(fd);
}

TEST(while_it_stops_the_service_it_can_not_be_called_back)
{
    int fd = tell_one(dial_up(), "touch began; while ! [ -e go ]; do sleep 0.01; done");

    say_to(fd, GUARDIAN_ARM, "mail", now_ms());
    UNTIL(has("began"));
    ck_assert_int_eq(say_to(fd, GUARDIAN_ARM, "mail", now_ms() + FAR_MS).word, GUARDIAN_REFUSED);
    ck_assert_int_eq(say_to(fd, GUARDIAN_DISARM, "mail", 0).word, GUARDIAN_REFUSED);
    ck_assert_int_eq(state_of(fd, "mail"), GUARDIAN_FIRING);
    put("go");
    UNTIL(state_of(fd, "mail") == GUARDIAN_FIRED);
    close(fd);
}

/* ---- Commands that go wrong ------------------------------------------------------------ */

static bool is_gone(long pid)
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
    int fd = dial_up();
    struct guardian_answer answer;

    tell(fd, "mail", 3000, "touch $1; [ $1 = kill ] || { sleep 1000 & echo $! >child; wait; }");
    say_to(fd, GUARDIAN_ARM, "mail", now_ms());
    UNTIL((answer = say_to(fd, GUARDIAN_ASK, "mail", 0)).state == GUARDIAN_FIRED);
    ck_assert(has("kill"));
    ck_assert_int_ge(answer.over_ms - answer.fired_ms, 1000);
    ck_assert_int_lt(answer.over_ms - answer.fired_ms, 3000);
    UNTIL(strchr(text_of("child"), '\n') != NULL && is_gone(strtol(text_of("child"), NULL, 10)));
    close(fd);
}

TEST(a_stop_that_failed_is_tried_again_until_it_succeeds)
{
    int fd = tell_one(dial_up(), "echo $1 >>tries; [ -e well ]");

    say_to(fd, GUARDIAN_ARM, "mail", now_ms());
    UNTIL(state_of(fd, "mail") == GUARDIAN_FAILED);
    put("well");
    UNTIL(state_of(fd, "mail") == GUARDIAN_FIRED);
    ck_assert_str_eq(text_of("tries"), "stop\nkill\nstop\n");
    close(fd);
}

TEST(a_kill_that_is_too_slow_gets_more_time_at_the_next_attempt)
{
    int fd = dial_up();

    tell(fd, "mail", 30, "sleep 3.2");
    say_to(fd, GUARDIAN_ARM, "mail", now_ms());
    UNTIL(state_of(fd, "mail") == GUARDIAN_FAILED);
    UNTIL(state_of(fd, "mail") == GUARDIAN_FIRED);
    close(fd);
}

TEST(a_sync_that_fails_is_a_failure_and_its_error_is_logged)
{
    int fd = tell_one(dial_up(), "#share /srv\n[ $1 != sync ] || ! echo stale handle >&2");

    say_to(fd, GUARDIAN_ARM, "mail", now_ms());
    UNTIL(state_of(fd, "mail") == GUARDIAN_FAILED);
    UNTIL(strstr(text_of("log"), "sync: failed: stale handle") != NULL);
    ck_assert_int_eq(say_to(fd, GUARDIAN_DISARM, "mail", 0).state, GUARDIAN_DISARMED);
    close(fd);
}

TEST(a_renamed_group_releases_its_old_name_only_for_the_same_resources)
{
    int fd = dial_up();

    arm_with(fd, "old", 1000, "#address 192.0.2.9/24 gd0\n: one");
    close(fd);
    fd = dial_up();
    arm_with(fd, "new", 1000, "#address 192.0.2.9/24 gd0\n: two");
    ck_assert_int_eq(state_of(fd, "old"), GUARDIAN_ARMED);
    arm_with(fd, "new", 1000, "#address 192.0.2.9/24 gd0\n: one");
    ck_assert_int_eq(state_of(fd, "old"), GUARDIAN_DISARMED);
    close(fd);
}

TEST(groups_are_stopped_side_by_side)
{
    const char *first = "touch one; while ! [ -e two ]; do sleep 0.01; done";
    const char *second = "touch two; while ! [ -e one ]; do sleep 0.01; done";
    int fd = dial_up();

    tell(fd, "mail", 25000, first);
    tell(fd, "files", 25000, second);
    say_to(fd, GUARDIAN_ARM, "mail", now_ms());
    say_to(fd, GUARDIAN_ARM, "files", now_ms());
    UNTIL(state_of(fd, "mail") == GUARDIAN_FIRED && state_of(fd, "files") == GUARDIAN_FIRED);
    close(fd);
}

/* ---- The stop list of a policy ---------------------------------------------------------- */

static struct baton_error error;

/* Gives the guardian the stop list of these resources. `file(NAME, STOP, KILL, FIELDS)` is one that
 * runs while the file NAME exists. False, with `error`: the policy is refused. */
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
    const struct loader_want want = {
        .file = path_of("policy.lua"),
        .lua_directory = SOURCE_DIR "/lua",
        .site = &site,
        .world = loader_world()};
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
    if (loader_policy(&want, &policy, &error) != BATON_OK) {
        return false;
    }
    tell(fd, "mail", budget_ms, policy_table(policy)->stop_list);
    policy_free(policy);
    return true;
}

/* The resources a, b and c run, and the lease ends. Waits for that state of the guardian. */
static void expire_lease(int budget_ms, const char *resources, int state)
{
    int fd = dial_up();

    put("a");
    put("b");
    put("c");
    ck_assert_msg(send_resources(fd, budget_ms, resources), "%s", error.text);
    say_to(fd, GUARDIAN_ARM, "mail", now_ms());
    UNTIL(state_of(fd, "mail") == state);
    close(fd);
}

TEST(resources_are_stopped_last_to_first_but_addresses_before_all)
{
    expire_lease(
        60000, "file('a', 'rm a', nil, { address = true }), file('b', 'rm b'), file('c', 'rm c')",
        GUARDIAN_FIRED);
    ck_assert_str_eq(text_of("order"), "stop a\nstop c\nstop b\n");
    ck_assert(!has("killed"));
    UNTIL(strstr(text_of("log"), "sync: done") != NULL);
}

TEST(what_survives_its_stop_is_killed_before_the_disk_is_stopped)
{
    expire_lease(
        1500, "file('a', '[ -e b ] || rm a', nil, { disk = true }), file('b', 'true', 'rm b')",
        GUARDIAN_FIRED);
    ck_assert_str_eq(text_of("order"), "stop b\nstop a\n");
    ck_assert(!has("a") && !has("b") && !has("killed"));
}

TEST(what_survives_its_kill_keeps_the_disk_but_no_other_resource)
{
    expire_lease(
        300,
        "file('a', 'rm a', nil, { disk = true }), file('b', 'true', 'rm b'), file('c', 'true')",
        GUARDIAN_FAILED);
    ck_assert(has("a") && !has("b"));
    UNTIL(strstr(text_of("log"), "kill: timed out: c: running: up") != NULL);
}

/* As with a lost pid file: the status says "stopped" of a process that no command can find. */
TEST_EACH(after_a_failed_kill_only_some_kinds_prove_a_stop_by_their_status, 2)
{
    expire_lease(
        _i == 0 ? 600 : 60000,
        _i == 0 ? "file('lost', 'false', 'false')"
                : "file('lost', 'false', 'false', { status_is_proof = true })",
        _i == 0 ? GUARDIAN_FAILED : GUARDIAN_FIRED);
}

TEST(a_command_gets_its_words_input_and_environment_unchanged)
{
    expire_lease(
        60000,
        "file('a', '', nil, { stop = { input = [[it's]], env = { X = '$y *' }, command = { "
        "'sh', '-c', [[rm a; echo \"$(cat)|$X|$0\" >got]] .. (' '):rep(300), '`z`' } } })",
        GUARDIAN_FIRED);
    ck_assert_str_eq(text_of("got"), "it's|$y *|`z`\n");
}

TEST(many_units_fit_and_what_is_not_plain_data_is_refused)
{
    int fd = dial_up();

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

static off_t size_of(const char *name)
{
    struct stat info;

    ck_assert_int_eq(stat(path_of(name), &info), 0);
    return info.st_size;
}

static bool ends_with(const char *name, char byte)
{
    const char *text = text_of(name);
    size_t len = strlen(text);

    return len > 0 && text[len - 1] == byte;
}

/* When it was written last, by CLOCK_BOOTTIME. */
static int64_t written_ms(const char *name)
{
    int64_t offset_ms = now_ms() - clock_ms(CLOCK_REALTIME);
    struct stat info;

    ck_assert_int_eq(stat(path_of(name), &info), 0);
    return (int64_t)info.st_mtim.tv_sec * 1000 + info.st_mtim.tv_nsec / 1000000 + offset_ms;
}

TEST(the_watchdog_is_not_fed_beyond_the_bound_unless_the_stop_succeeds)
{
    int fd = tell_one(dial_up(), "[ -e well ]");
    const int timeout_ms = 600, budget_ms = 300;
    const char *script = "[ -e well ]";
    int64_t until_ms;
    off_t size;

    tell(fd, "mail", budget_ms, script);
    put("dog");
    ck_assert_int_eq(set_watchdog(fd, path_of("dog"), timeout_ms).word, GUARDIAN_DONE);
    UNTIL(size_of("dog") >= 3); /* nothing is armed */
    until_ms = now_ms() + 1500;
    say_to(fd, GUARDIAN_ARM, "mail", until_ms);
    UNTIL(state_of(fd, "mail") == GUARDIAN_FAILED);
    UNTIL(now_ms() > until_ms + 2 * timeout_ms);
    size = size_of("dog");
    /* It would be reset by until + timeout. 10 ms: what the two clocks of this test may be apart.
     */
    ck_assert_int_le(written_ms("dog"), until_ms + 10);
    ck_assert_int_gt(size, 3); /* fed while armed, though */
    put("well");
    UNTIL(state_of(fd, "mail") == GUARDIAN_FIRED);
    UNTIL(size_of("dog") >= size + 2);
    close(fd);
}

TEST(a_watchdog_shorter_than_the_budget_leaves_the_stop_its_time)
{
    const char *script = "while ! [ -e well ]; do sleep 0.01; done";
    int fd = dial_up();
    int64_t until_ms;
    off_t size;

    put("dog");
    tell(fd, "mail", 25000, script);
    ck_assert_int_eq(set_watchdog(fd, path_of("dog"), 300).word, GUARDIAN_DONE);
    until_ms = now_ms();
    say_to(fd, GUARDIAN_ARM, "mail", until_ms);
    size = size_of("dog");
    UNTIL(size_of("dog") > size + 1);
    ck_assert_int_gt(written_ms("dog"), until_ms);
    ck_assert_int_eq(state_of(fd, "mail"), GUARDIAN_FIRING);
    put("well");
    UNTIL(state_of(fd, "mail") == GUARDIAN_FIRED);
    close(fd);
}

TEST(the_watchdog_rests_after_an_end_in_good_order)
{
    int fd = tell_one(dial_up(), "true");

    put("dog");
    ck_assert_int_eq(set_watchdog(fd, path_of("dog"), 600).word, GUARDIAN_DONE);
    UNTIL(size_of("dog") > 0);
    kill(guardian, SIGTERM);
    ck_assert_int_eq(end_of(guardian), 0);
    guardian = 0;
    ck_assert(ends_with("dog", 'V'));
    ck_assert(!has("socket"));
    close(fd);
}

TEST(asked_to_end_while_armed_it_guards_on)
{
    int fd = tell_one(dial_up(), "true");

    put("dog");
    ck_assert_int_eq(set_watchdog(fd, path_of("dog"), 600).word, GUARDIAN_DONE);
    say_to(fd, GUARDIAN_ARM, "mail", now_ms() + FAR_MS);
    kill(guardian, SIGTERM);
    kill(guardian, SIGINT);
    kill(guardian, SIGHUP);
    kill(guardian, SIGPIPE);
    UNTIL(strstr(text_of("log"), "asked to end") != NULL);
    ck_assert_int_eq(state_of(fd, "mail"), GUARDIAN_ARMED);
    ck_assert_int_eq(waitpid(guardian, NULL, WNOHANG), 0);
    ck_assert(ends_with("dog", '\n'));
    say_to(fd, GUARDIAN_DISARM, "mail", 0);
    ck_assert_int_eq(end_of(guardian), 0);
    guardian = 0;
    ck_assert(ends_with("dog", 'V'));
    close(fd);
}

TEST(the_watchdog_is_not_taken_away_while_armed)
{
    int fd = tell_one(dial_up(), "true");
    struct guardian_answer answer;

    put("dog");
    ck_assert_int_eq(set_watchdog(fd, "/nonexistent/watchdog", 600).word, GUARDIAN_REFUSED);
    ck_assert_int_eq(set_watchdog(fd, path_of("dog"), 600).word, GUARDIAN_DONE);
    say_to(fd, GUARDIAN_ARM, "mail", now_ms() + FAR_MS);
    answer = set_watchdog(fd, "", 0);
    ck_assert_int_eq(answer.word, GUARDIAN_DONE);
    ck_assert_str_ne(answer.text, "");
    ck_assert(ends_with("dog", '\n'));
    say_to(fd, GUARDIAN_DISARM, "mail", 0);
    ck_assert_str_eq(set_watchdog(fd, "", 0).text, "");
    ck_assert(ends_with("dog", 'V'));
    close(fd);
}

/* ---- A restart --------------------------------------------------------------------------- */

/* The old process exits. Returns the interim guardian, which becomes our child. */
static pid_t begin_restart(void)
{
    const char *line;

    ck_assert_int_eq(prctl(PR_SET_CHILD_SUBREAPER, 1), 0);
    unlink(path_of("log"));
    kill(guardian, SIGUSR2);
    ck_assert_int_eq(end_of(guardian), 0);
    guardian = 0;
    UNTIL((line = strstr(text_of("log"), "]: restarting")) != NULL);
    while (line[-1] != '[') {
        line--;
    }
    return (pid_t)strtol(line, NULL, 10);
}

TEST(a_restart_keeps_the_deadline_the_watchdog_and_the_daemon)
{
    int fd = tell_one(dial_up(), "touch stopped");
    int64_t until_ms = now_ms() + FAR_MS;

    put("dog");
    set_watchdog(fd, path_of("dog"), 600);
    for (int i = 0; i < 2; i++) {
        pid_t interim;
        off_t fed;

        say_to(fd, GUARDIAN_ARM, "mail", until_ms);
        interim = begin_restart();
        say_to(fd, GUARDIAN_ARM, "mail", ++until_ms);
        guardian = start_guardian();
        ck_assert_int_eq(end_of(interim), 0);
        ck_assert_int_eq(say_to(fd, GUARDIAN_ASK, "mail", 0).until_ms, until_ms);
        fed = size_of("dog");
        UNTIL(size_of("dog") > fed);
    }
    ck_assert_ptr_null(strchr(text_of("dog"), 'V'));
    ck_assert(!has("stopped"));
    say_to(fd, GUARDIAN_ARM, "mail", now_ms());
    UNTIL(has("stopped"));
    close(fd);
}

/* batond does not come back, and the new guardian does (_i) or does not. */
TEST_EACH(the_service_is_stopped_in_time_whatever_becomes_of_a_restart, 2)
{
    int fd = tell_one(dial_up(), "touch stopped");
    pid_t interim;

    say_to(fd, GUARDIAN_ARM, "mail", now_ms() + FAR_MS);
    interim = begin_restart();
    say_to(fd, GUARDIAN_ARM, "mail", now_ms() + 500);
    close(fd);
    guardian = _i ? start_guardian() : 0;
    UNTIL(has("stopped"));
    ck_assert_int_eq(end_of(interim), 0);
}

TEST(a_successor_that_dies_before_it_took_over_changes_nothing)
{
    int fd = tell_one(dial_up(), "true"), successor;
    pid_t interim;
    char byte;

    say_to(fd, GUARDIAN_ARM, "mail", now_ms() + FAR_MS);
    interim = begin_restart();
    snprintf(socket_path, sizeof socket_path, "%s/socket.restart", dir);
    successor = dial_up();
    ck_assert_int_eq(recv(successor, &byte, 1, 0), 1);
    close(successor);
    ck_assert_int_eq(state_of(fd, "mail"), GUARDIAN_ARMED);
    say_to(fd, GUARDIAN_DISARM, "mail", 0);
    ck_assert_int_eq(end_of(interim), 0);
    close(fd);
}

/* ---- Who may speak, and what ------------------------------------------------------------- */

TEST(a_second_daemon_is_sent_away)
{
    int fd = tell_one(dial_up(), "true"), other = dial_up();
    struct guardian_answer answer;

    ck_assert_int_eq(recv(other, &answer, sizeof answer, 0), sizeof answer);
    ck_assert_int_eq(answer.word, GUARDIAN_BUSY);
    ck_assert_int_eq(recv(other, &answer, sizeof answer, 0), 0);
    close(other);
    ck_assert_int_eq(state_of(fd, "mail"), GUARDIAN_DISARMED);
    close(fd);
}

TEST(a_stranger_is_sent_away)
{
    char byte;
    int fd;

    if (geteuid() != 0) {
        return;
    }
    ck_assert_int_eq(chmod(dir, 0755), 0);
    ck_assert_int_eq(chmod(socket_path, 0777), 0);
    ck_assert_int_eq(seteuid(65534), 0);
    fd = dial_up();
    ck_assert_int_eq(seteuid(0), 0);
    ck_assert_int_eq(recv(fd, &byte, 1, 0), 0);
    close(fd);
}

TEST(groups_have_a_named_maximum_and_disarmed_ones_make_room)
{
    char name[GUARDIAN_NAME_MAX];
    int fd = dial_up();

    for (int i = 0; i < GUARDIAN_GROUPS_MAX; i++) {
        snprintf(name, sizeof name, "group%d", i);
        ck_assert_int_eq(arm_with(fd, name, 1000, ""), GUARDIAN_DONE);
    }
    ck_assert_int_eq(arm_with(fd, "more", 1000, ""), GUARDIAN_REFUSED);
    say_to(fd, GUARDIAN_DISARM, "group1", 0);
    ck_assert_int_eq(arm_with(fd, "more", 1000, ""), GUARDIAN_DONE);
    ck_assert_int_eq(state_of(fd, "group0"), GUARDIAN_ARMED);
    ck_assert_int_eq(state_of(fd, "group1"), GUARDIAN_NONE);
    close(fd);
}

/* Numbers that are the same in each run. */
static uint32_t dice(void)
{
    static uint64_t state = 88172645463325252ULL;

    state ^= state << 13;
    state ^= state >> 7;
    state ^= state << 17;
    return (uint32_t)(state >> 16);
}

/* Half of them sound but for some bytes, half of them noise. */
static size_t make_noise(void)
{
    struct guardian_request *request = &message.request;
    unsigned char *bytes = (unsigned char *)&message;
    size_t size = format_arm(dice() % 2 != 0 ? "noise" : "", 1000, "#address 192.0.2.9/24 gd0");

    request->head.op = (uint16_t)(1 + dice() % GUARDIAN_ASK);
    size = request->head.op == GUARDIAN_ARM ? size : sizeof *request;
    if (dice() % 2 != 0) {
        for (uint32_t i = 0; i < 1 + dice() % 8; i++) {
            bytes[dice() % size] = (unsigned char)dice();
        }
    } else {
        size = dice() % (2 * sizeof *request);
        for (size_t i = 0; i < size; i++) {
            bytes[i] = (unsigned char)dice();
        }
        if (dice() % 2 != 0 && size >= sizeof request->head) {
            request->head.magic = GUARDIAN_MAGIC;
        }
    }
    return size;
}

FIXTURE()

TEST(noise_is_judged_without_reading_beyond_it)
{
    int good = 0;

    for (int i = 0; i < 200000; i++) {
        size_t size = make_noise();
        void *copy = malloc(size > 0 ? size : 1); /* exactly, for the sanitizer */

        ck_assert_ptr_nonnull(copy);
        memcpy(copy, &message, size);
        good += guardian_request_check(copy, size) == NULL;
        guardian_answer_check(copy, size);
        free(copy);
    }
    ck_assert_int_gt(good, 100);
    ck_assert_int_lt(good, 199000);
}

FIXTURE(.set_up = setup, .tear_down = teardown)

TEST(noise_does_not_disturb_the_guardian)
{
    int fd = tell_one(dial_up(), "touch stopped");

    say_to(fd, GUARDIAN_ARM, "mail", now_ms() + FAR_MS);
    close(fd);
    for (int i = 0; i < 1000; i++) {
        size_t size = make_noise();

        if (strcmp(message.request.group, "mail") == 0) {
            continue;
        }
        fd = dial_up();
        send(fd, &message, size, MSG_NOSIGNAL | MSG_DONTWAIT);
        shutdown(fd, SHUT_WR);
        close(fd);
    }
    fd = dial_up();
    ck_assert_int_eq(state_of(fd, "mail"), GUARDIAN_ARMED);
    ck_assert(!has("stopped"));
    close(fd);
}

TEST(another_version_is_told_so)
{
    struct guardian_request request;
    struct guardian_answer answer;
    int fd = dial_up();

    ck_assert(guardian_request_begin(&request, GUARDIAN_HELLO, ++number, ""));
    request.head.version = GUARDIAN_VERSION + 1;
    answer = exchange(fd, &request, sizeof request);
    ck_assert_int_eq(answer.word, GUARDIAN_STRANGE);
    ck_assert_ptr_nonnull(strstr(answer.text, "another version"));
    ck_assert_int_eq(recv(fd, &answer, sizeof answer, 0), 0);
    close(fd);
}

FIXTURE()

TEST(what_does_not_fit_into_a_message_is_refused)
{
    static char big[STOP_LIST_MAX];
    struct guardian_request request;
    unsigned char bytes[16];
    int family, prefix;

    memset(big, 'x', sizeof big - 1);
    ck_assert_ptr_null(guardian_request_check(&message, format_arm("mail", 1, big)));
    ck_assert_ptr_nonnull(guardian_request_check(&message, format_arm("mail", 1, big) - 1));
    ck_assert_ptr_nonnull(
        guardian_request_check(&message, format_arm("mail", 1, "#address fd00::100 gd0")));
    ck_assert(!guardian_request_begin(&request, GUARDIAN_ARM, 1, big));
    ck_assert(guardian_request_begin(&request, GUARDIAN_ARM, 1, "mail"));
    request.until_ms = INT64_MAX;
    ck_assert_ptr_nonnull(guardian_request_check(&request, sizeof request));
    request.until_ms = 1;
    ck_assert_ptr_null(guardian_request_check(&request, sizeof request));
    ck_assert(guardian_address_parse("10.9.0.100/24", &family, bytes, &prefix));
    ck_assert_int_eq(prefix, 24);
    ck_assert(guardian_address_parse("fd00::9/64", &family, bytes, &prefix));
    ck_assert_int_eq(family, AF_INET6);
    ck_assert(!guardian_address_parse("10.9.0.100", &family, bytes, &prefix));
    ck_assert(!guardian_address_parse("10.9.0.100/33", &family, bytes, &prefix));
    ck_assert(!guardian_address_parse("10.9.0.100/", &family, bytes, &prefix));
    ck_assert(!guardian_address_parse("10.9.0/24", &family, bytes, &prefix));
}

/* ---- The process ------------------------------------------------------------------------- */

FIXTURE(.set_up = setup, .tear_down = teardown)

TEST(it_is_locked_first_in_line_and_what_it_runs_is_not)
{
    char path[64], line[128];
    long locked = -1;
    FILE *file;
    int fd;

    if (geteuid() != 0) {
        return;
    }
    /* Its last preparation; a container may forbid it. */
    UNTIL(sched_getscheduler(guardian) != SCHED_OTHER || strstr(text_of("log"), "normal") != NULL);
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
    if (strstr(text_of("log"), "normal") == NULL) {
        ck_assert_int_eq(sched_getscheduler(guardian) & ~SCHED_RESET_ON_FORK, SCHED_RR);
    }
    fd = tell_one(
        dial_up(), "cat /proc/self/oom_score_adj >score; ulimit -l >lock; "
                   "cut -d' ' -f41 /proc/self/stat >policy; umask >mask; touch done");
    say_to(fd, GUARDIAN_ARM, "mail", now_ms());
    UNTIL(has("done"));
    ck_assert_str_eq(text_of("score"), "0\n");
    ck_assert_str_eq(text_of("policy"), "0\n");
    ck_assert_str_eq(text_of("mask"), "0022\n");
    close(fd);
}

TEST(the_process_that_writes_its_log_is_replaced)
{
    int fd = tell_one(dial_up(), "true");
    long logger = 0;
    char path[64];
    FILE *file;

    snprintf(path, sizeof path, "/proc/%d/task/%d/children", (int)guardian, (int)guardian);
    file = fopen(path, "re");
    if (file == NULL) {
        return; /* a kernel that does not tell */
    }
    ck_assert_int_eq(fscanf(file, "%ld", &logger), 1);
    fclose(file);
    kill((pid_t)logger, SIGKILL);
    UNTIL(is_gone(logger));
    do {
        say_to(fd, GUARDIAN_ARM, "mail", now_ms());
        UNTIL(state_of(fd, "mail") == GUARDIAN_FIRED);
        for (int i = 0; i < 20; i++) {
            nap();
        }
    } while (strstr(text_of("log"), "the service is stopped") == NULL);
    close(fd);
}

static int run_detached(void)
{
    pid_t pid = fork();

    if (pid == 0) {
        execl(GUARDIAN, "baton-guardian", "--detach", "--socket", socket_path, NULL);
        _exit(127);
    }
    return WEXITSTATUS(end_of(pid));
}

TEST(detached_it_outlives_who_started_it_and_there_is_one_only)
{
    struct ucred who;
    socklen_t len = sizeof who;
    int fd;

    kill(guardian, SIGKILL);
    end_of(guardian);
    guardian = 0;
    UNTIL(run_detached() == 0);
    ck_assert_int_eq(run_detached(), 3);
    fd = dial_up();
    ck_assert_int_eq(getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &who, &len), 0);
    ck_assert_int_ne(getsid(who.pid), getsid(0));
    ck_assert_int_ne(getpgid(who.pid), getpgid(0));
    kill(who.pid, SIGTERM);
    UNTIL(!has("socket"));
    close(fd);
}

static void sh(const char *command)
{
    ck_assert_int_eq(system(command), 0); /* NOLINT(bugprone-command-processor,cert-env33-c) */
}

/* Its end is gone with the test's process. */
TEST(the_addresses_go_first_and_a_namespace_gets_no_watchdog)
{
    int fd;

    if (geteuid() != 0 || unshare(CLONE_NEWNET) != 0) {
        printf("skipped: no network namespace can be made\n");
        return;
    }
    kill(guardian, SIGKILL);
    end_of(guardian);
    guardian = start_guardian(); /* in there */
    sh("ip link add gd0 type veth peer name gd1 && ip link set gd0 up && ip addr add 10.9.8.1/24 "
       "dev gd0 && "
       "ip addr add 10.9.8.100/24 dev gd0 && ip addr add 10.9.8.100/32 dev gd0 && "
       "ip addr add fd09::100/64 dev gd0 nodad && ip addr add 10.9.7.100/24 dev gd1 && "
       "ip addr add fd07::100/112 dev gd1 nodad && ip addr add 10.9.7.101/24 dev gd1 && "
       "echo 0 | tee /proc/sys/net/ipv4/conf/*/promote_secondaries >/dev/null");
    fd = dial_up();
    ck_assert_ptr_nonnull(strstr(set_watchdog(fd, "/dev/null", 2000).text, "would hit its host"));
    tell(fd, "mail", 20000, "#address 10.9.8.100/24 gd0\nip -o addr show dev gd0 >>seen; false");
    tell(fd, "six", 20000, "#address fd09::100/128 gd0\nfalse");
    arm_with(
        fd, "nothing", 20000,
        "#address 10.9.8.77/24 gd0\n#address 10.9.7.100/24 gd1\n#address fd07::100/64 gd1\n");
    say_to(fd, GUARDIAN_ARM, "mail", now_ms());
    say_to(fd, GUARDIAN_ARM, "six", now_ms());
    say_to(fd, GUARDIAN_ARM, "nothing", now_ms());
    UNTIL(state_of(fd, "mail") == GUARDIAN_FAILED && state_of(fd, "six") == GUARDIAN_FAILED);
    UNTIL(state_of(fd, "nothing") == GUARDIAN_FIRED);
    ck_assert(strstr(text_of("seen"), "10.9.8.1/") && !strstr(text_of("seen"), "10.9.8.100"));
    sh("! ip -o addr show dev gd0 | grep -q '10.9.8.100\\|fd09::100'");
    sh("! ip -o addr show dev gd1 | grep -q '10.9.7.100\\|fd07::100'");
    sh("ip -o addr show dev gd0 | grep -q 10.9.8.1/24");
    sh("ip -o addr show dev gd1 | grep -q 10.9.7.101/24"); /* a secondary of one that has gone */
    close(fd);
}

/* As a service manager does it; sd_listen_fds(3). */
static pid_t activate(int listener)
{
    pid_t pid = fork();

    if (pid == 0) {
        char me[32];

        snprintf(me, sizeof me, "%ld", (long)getpid());
        setenv("LISTEN_PID", me, 1);
        setenv("LISTEN_FDS", "1", 1);
        dup2(listener, 3);
        execl(GUARDIAN, "baton-guardian", "--socket", socket_path, "--log", path_of("log"), NULL);
        _exit(127);
    }
    ck_assert_int_gt(pid, 0);
    return pid;
}

TEST(a_socket_that_is_passed_on_is_taken_and_left)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int listener = socket(AF_UNIX, SOCK_SEQPACKET, 0), fd;

    kill(guardian, SIGKILL);
    end_of(guardian);
    unlink(socket_path);
    snprintf(address.sun_path, sizeof address.sun_path, "%s", socket_path);
    ck_assert_int_eq(bind(listener, (struct sockaddr *)&address, sizeof address), 0);
    ck_assert_int_eq(listen(listener, 4), 0);
    fd = dial(); /* before there is a guardian */
    ck_assert_int_ge(fd, 0);
    guardian = activate(listener);
    ck_assert_uint_ne(say_to(fd, GUARDIAN_HELLO, "", 0).instance, 0);
    kill(guardian, SIGTERM);
    ck_assert_int_eq(end_of(guardian), 0);
    ck_assert(has("socket"));
    close(fd);
    fd = dial(); /* waits for the next one */
    guardian = activate(listener);
    ck_assert_uint_ne(say_to(fd, GUARDIAN_HELLO, "", 0).instance, 0);
    close(fd);
    close(listener);
}

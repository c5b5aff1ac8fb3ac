/* batond itself, as a process: arguments, checks, start, reload, end. Its service is a file
 * for each node on this machine; nothing listens but the control socket. */
#include "base/memory.h"
#include "fixtures/temporary.h"
#include "unit.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

static const char policy[] =
    "local function run(program, option, node)\n"
    "  return exec { command = { program, option, param.up .. node.name } }.ok\n"
    "end\n"
    "local file = require('resource').new { kind = 'test', name = 'file',\n"
    "  start = group.peers and { 'true' } or function(node) return run('touch', '--', node) end,\n"
    "  stop = group.peers and { 'true' } or function(node) return run('rm', '-f', node) end,\n"
    "  status = group.peers and { 'echo', 'stopped:' } or\n"
    "    function(node) return run('test', '-e', node) and 'running' or 'stopped' end }\n"
    "return policy { defaults = false, resources = { file }, status_every = 1,\n"
    "  transitions = { { from = 'Standby', to = 'FailingOver', when = active_unhealthy_for(1) } "
    "},\n"
    "}\n";

/* The same for the simulated world, which is told what each command does and asks. It adds a
 * byte to `beat` with each probe. %s: the body of the resource's status. */
static const char simulated[] =
    "local function command(verb, program, option)\n"
    "  return function(node)\n"
    "    return node:exec { command = { program, option, param.up .. node.name },\n"
    "      effect = 'service:file.' .. verb }\n"
    "  end\n"
    "end\n"
    "local function state(node)\n"
    "  local result = node:exec { command = { 'test', '-e', param.up .. node.name },\n"
    "    timeout = 2, asks = 'service:file.running' }\n"
    "  return result.ok and 'running' or result.failed and 'stopped' or nil, result.detail\n"
    "end\n"
    "local file = require('resource').new { kind = 'test', name = 'file',\n"
    "  start = command('start', 'touch', '--'), stop = command('stop', 'rm', '-f'),\n"
    "  status = function(node) %s end, start_timeout = 10, stop_timeout = 10 }\n"
    "return policy { defaults = false, resources = { file }, status_every = 1,\n"
    "  probes = { up = probe.exec { command = { 'sh', '-c', 'printf x >>' .. param.beat },\n"
    "    every = 0.1, timeout = 0.09 } },\n"
    "  transitions = { { from = 'Standby', to = 'FailingOver', when = active_unhealthy_for(6) } "
    "},\n"
    "}\n";
/* The slow one keeps the explorer busy until its time is over. */
static const char honest[] = "return state(node)",
                  slow[] = "for _ = 1, 200000 do end return state(node)",
                  blind[] = "return 'stopped', 'it never runs'";

static char folder[64], config[100], out[1 << 16];
static int code, notify_fd;

static void put_file(const char *name, const char *text)
{
    char path[160];
    FILE *file;

    snprintf(path, sizeof path, "%s/%s", folder, name);
    file = fopen(path, "w");
    ck_assert_ptr_nonnull(file);
    fputs(text, file);
    fclose(file);
    ck_assert_int_eq(chmod(path, 0644), 0);
}

static void put_simulated(const char *status)
{
    char text[4096];

    snprintf(text, sizeof text, simulated, status);
    put_file("policy.lua", text);
}

static bool is_there(const char *name)
{
    char path[160];

    snprintf(path, sizeof path, "%s/%s", folder, name);
    return access(path, F_OK) == 0;
}

static const char *floating = ""; /* the first elements of every group, such as <address> */
static const char *settings = "<state directory=\"state\"/><log to=\"stderr\" level=\"info\"/>";
static const char *server02 = "127.0.0.2", *beat = "beat";

static void put_config(const char *second_policy)
{
    static const char group[] = "<group name=\"%s\">%s<policy file=\"%s\">"
                                "<set name=\"up\" value=\"%s/up-%s-\"/>"
                                "<set name=\"beat\" value=\"%s/%s\"/></policy>"
                                "<node name=\"server01\" address=\"127.0.0.1\" priority=\"1\">"
                                "<local/></node>"
                                "<node name=\"server02\" address=\"%s\" priority=\"2\">"
                                "<ssh/></node></group>\n";
    char text[2048];
    size_t used;

    used = (size_t)snprintf(
        text, sizeof text,
        "<baton>%s<control socket=\"%s/control.sock\"/><lua directory=\"%s/lua\"/>\n", settings,
        folder, SOURCE_DIR);
    used += (size_t)snprintf(
        text + used, sizeof text - used, group, "mail", floating, "policy.lua", folder, "mail",
        folder, beat, server02);
    if (second_policy != NULL) {
        used += (size_t)snprintf(
            text + used, sizeof text - used, group, "web", floating, second_policy, folder, "web",
            folder, beat, server02);
    }
    snprintf(text + used, sizeof text - used, "</baton>\n");
    put_file("baton.xml", text);
}

static void set_up(void)
{
    static const struct timeval patience = {20, 0}; /* with a daemon that has died */
    struct sockaddr_un address = {.sun_family = AF_UNIX};

    snprintf(folder, sizeof folder, "%s/baton-daemon-XXXXXX", temporary());
    ck_assert_ptr_nonnull(mkdtemp(folder));
    snprintf(config, sizeof config, "%s/baton.xml", folder);
    put_file("policy.lua", policy);
    put_config(NULL);
    notify_fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    snprintf(address.sun_path, sizeof address.sun_path, "%s/notify", folder);
    ck_assert_int_eq(setsockopt(notify_fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience), 0);
    ck_assert_int_eq(bind(notify_fd, (struct sockaddr *)&address, sizeof address), 0);
    setenv("NOTIFY_SOCKET", address.sun_path, 1);
    setenv("LC_ALL", "C", 1);
}

static void tear_down(void)
{
    close(notify_fd);
    ck_assert_msg(temporary_remove(folder), "%s can't be removed", folder);
}

/* ---- Running -------------------------------------------------------------------------- */

static pid_t start(int *from, char *const argv[])
{
    int fd[2];
    pid_t pid;

    ck_assert_int_eq(pipe2(fd, O_CLOEXEC), 0);
    pid = fork();
    ck_assert_int_ge(pid, 0);
    if (pid == 0) {
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        dup2(fd[1], STDOUT_FILENO);
        dup2(fd[1], STDERR_FILENO);
        execv(BATOND_PATH, argv);
        _exit(99);
    }
    close(fd[1]);
    *from = fd[0];
    return pid;
}

static int newest_says = -1; /* the output of the daemon that was started last */

static pid_t start_daemon(int *from)
{
    char *const argv[] = {(char *)"batond", (char *)"--config", config, NULL};
    pid_t pid = start(from, argv);

    newest_says = *from;
    return pid;
}

static size_t heard; /* so much of what the daemon says is in `out` already */

static void wait_until_it_says(int from, const char *part)
{
    ssize_t n;

    while (strstr(out, part) == NULL) {
        n = read(from, out + heard, sizeof out - 1 - heard);
        ck_assert_msg(n > 0, "does not say \"%s\":\n%s", part, out);
        heard += (size_t)n;
        out[heard] = '\0';
    }
}

/* Read what is left and the exit code. */
static void finish(pid_t pid, int from)
{
    size_t used = heard;
    ssize_t n;
    int status;

    while ((n = read(from, out + used, sizeof out - 1 - used)) > 0) {
        used += (size_t)n;
    }
    out[used] = '\0';
    heard = 0;
    close(from);
    ck_assert_int_eq(waitpid(pid, &status, 0), pid);
    ck_assert_msg(WIFEXITED(status), "batond died by signal %d: %s", WTERMSIG(status), out);
    code = WEXITSTATUS(status);
}

static void run(char *const argv[])
{
    int from;
    pid_t pid = start(&from, argv);

    finish(pid, from);
}

static void check_config(void)
{
    run((char *[]){(char *)"batond", (char *)"--config", config, (char *)"--check", NULL});
}

static void says(const char *part)
{
    ck_assert_msg(strstr(out, part) != NULL, "does not say \"%s\":\n%s", part, out);
}

/* The daemon says so itself. */
static void wait_for_state(const char *state)
{
    char text[256];
    ssize_t n;

    do {
        n = recv(notify_fd, text, sizeof text - 1, 0);
        if (n <= 0) {
            fcntl(newest_says, F_SETFL, O_NONBLOCK);
            n = read(newest_says, out, 2000);
            ck_abort_msg("batond does not say %s, but:\n%.*s", state, n > 0 ? (int)n : 0, out);
        }
        text[n] = '\0';
    } while (strncmp(text, state, strlen(state)) != 0);
}

/* ---- A reload's child ----------------------------------------------------------------- */

static int64_t size_of(const char *name)
{
    struct stat status;
    char path[160];

    snprintf(path, sizeof path, "%s/%s", folder, name);
    return stat(path, &status) == 0 ? (int64_t)status.st_size : -1;
}

static void pause_a_little(void)
{
    static const struct timespec little = {0, 2000000};

    nanosleep(&little, NULL);
}

/* Is this the check that a daemon runs, past the shell that starts it? */
static bool is_check(pid_t pid)
{
    char path[64], words[4096];
    ssize_t n, i;
    int fd;

    snprintf(path, sizeof path, "/proc/%d/cmdline", (int)pid);
    fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return false;
    }
    n = read(fd, words, sizeof words - 1);
    close(fd);
    words[n > 0 ? n : 0] = '\0';
    for (i = 0; i < n; i += (ssize_t)strlen(words + i) + 1) {
        if (strcmp(words + i, "--for-reload") == 0) {
            return strcmp(words, "/bin/sh") != 0;
        }
    }
    return false;
}

/* A child of this process that is a check, or (`any`) whatever it is; -1: there is none. */
static pid_t child_of(pid_t parent, bool any)
{
    char path[64], text[256], *at, *end;
    ssize_t n;
    int fd;

    snprintf(path, sizeof path, "/proc/%d/task/%d/children", (int)parent, (int)parent);
    fd = open(path, O_RDONLY | O_CLOEXEC);
    n = fd < 0 ? 0 : read(fd, text, sizeof text - 1);
    if (fd >= 0) {
        close(fd);
    }
    text[n > 0 ? n : 0] = '\0';
    for (at = text;; at = end) {
        pid_t pid = (pid_t)strtol(at, &end, 10);

        if (end == at) {
            return -1;
        }
        if (any || is_check(pid)) {
            return pid;
        }
    }
}

/* The check that a reload has begun, stopped where it is; `exploring`: not before it has read
 * all, and has a worker. */
static pid_t catch_check(pid_t daemon, bool exploring)
{
    int tries;

    for (tries = 0; tries < 5000; tries++) {
        pid_t pid = child_of(daemon, false);

        if (pid > 0 && (!exploring || child_of(pid, true) > 0)) {
            ck_assert_int_eq(kill(-pid, SIGSTOP), 0);
            return pid;
        }
        pause_a_little();
    }
    ck_abort_msg("no check was seen to run");
    return -1;
}

/* Wait until nobody of this process group is left. `ours`: its parent is dead, so its leader
 * became ours; it must have been killed, not have come to its own end. */
static void wait_until_gone(pid_t group, bool ours)
{
    bool killed = false;
    int tries, status;

    for (tries = 0; tries < 5000; tries++) {
        pid_t pid;

        while ((pid = waitpid(-group, &status, WNOHANG)) > 0) {
            killed = killed || (pid == group && WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL);
        }
        if (kill(-group, 0) != 0 && errno == ESRCH) {
            ck_assert_msg(killed || !ours, "the check went on after its daemon's death");
            return;
        }
        pause_a_little();
    }
    ck_abort_msg("the check outlives the daemon");
}

static void beats_on(void)
{
    int64_t before = size_of("beat");
    int tries;

    for (tries = 0; tries < 5000 && size_of("beat") < before + 3; tries++) {
        pause_a_little();
    }
    ck_assert_int_ge(size_of("beat"), before + 3);
}

/* ---- Tests ---------------------------------------------------------------------------- */

FIXTURE(.set_up = set_up, .tear_down = tear_down)

TEST(wrong_arguments_end_with_2)
{
    run((char *[]){(char *)"batond", NULL});
    ck_assert_int_eq(code, 2);
    says("--config FILE");
    run((char *[]){(char *)"batond", (char *)"--dance", NULL});
    ck_assert_int_eq(code, 2);
    run((char *[]){(char *)"batond", (char *)"--config", config, (char *)"more", NULL});
    ck_assert_int_eq(code, 2);
    run((char *[]){(char *)"batond", (char *)"--help", NULL});
    ck_assert_int_eq(code, 0);
    says("SIGHUP");
}

TEST(the_check_starts_nothing)
{
    check_config();
    ck_assert_msg(code == 0, "%s", out);
    ck_assert(!is_there("state"));
    ck_assert(!is_there("control.sock"));
}

TEST(the_check_finds_what_is_wrong_with_each_policy)
{
    put_file("policy.lua", "return policy {\n  probes = }\n");
    put_file("web.lua", "return policy {\n\n  strat = 1 }\n");
    put_config("web.lua");
    check_config();
    ck_assert_int_eq(code, 1);
    says("policy.lua:2:");
    says("web.lua:3:");
}

TEST(a_configuration_that_is_missing_or_malformed_ends_with_1)
{
    put_file("baton.xml", "<baton>\n<grup/></baton>\n");
    check_config();
    ck_assert_int_eq(code, 1);
    says("baton.xml:2:");
    unlink(config);
    check_config();
    ck_assert_int_eq(code, 1);
    says("baton.xml");
}

TEST(one_bad_policy_keeps_the_daemon_from_starting)
{
    int from;
    pid_t pid;

    put_file("web.lua", "return 5\n");
    put_config("web.lua");
    pid = start_daemon(&from);
    finish(pid, from);
    ck_assert_int_eq(code, 1);
    says("web.lua:1:");
    ck_assert(!is_there("control.sock"));
}

TEST(it_starts_tells_systemd_and_ends_without_touching_the_service)
{
    int from;
    pid_t pid;

    put_file("up-mail-server01", "");
    pid = start_daemon(&from);
    wait_for_state("READY=1");
    ck_assert(is_there("control.sock"));
    kill(pid, SIGTERM);
    wait_for_state("STOPPING=1");
    finish(pid, from);
    ck_assert_msg(code == 0, "%s", out);
    says("SIGTERM: ending; every service stays where it is");
    ck_assert(!is_there("control.sock"));
    ck_assert(is_there("up-mail-server01"));
    ck_assert(!is_there("up-mail-server02"));
}

TEST(a_reload_with_an_error_changes_nothing_and_says_so)
{
    int from;
    pid_t pid;

    put_file("up-mail-server01", ""); /* else it is being started, and nothing reloaded */
    pid = start_daemon(&from);
    wait_for_state("READY=1");
    put_file("policy.lua", "return policy {\n  probes = }\n");
    kill(pid, SIGHUP);
    wait_for_state("RELOADING=1");
    wait_for_state("READY=1");
    put_file("policy.lua", policy);
    kill(pid, SIGHUP);
    wait_for_state("RELOADING=1");
    wait_for_state("READY=1");
    put_file("other.lua", policy);
    put_config("other.lua");
    kill(pid, SIGHUP);
    wait_for_state("RELOADING=1");
    wait_for_state("READY=1");
    kill(pid, SIGINT);
    finish(pid, from);
    ck_assert_msg(code == 0, "%s", out);
    says("not reloaded, nothing has changed");
    says("policy.lua:2:");
    says("event=daemon text=\"reloaded ");
    says("group=web event=daemon text=\"new group, from ");
}

static void reload_with(pid_t pid, const char *element)
{
    floating = element;
    put_config(NULL);
    kill(pid, SIGHUP);
    wait_for_state("RELOADING=1");
    wait_for_state("READY=1");
}

/* Nobody would look at the old one any more. */
TEST(a_server_that_serves_does_not_become_another_machine_by_a_reload)
{
    int from;
    pid_t pid;

    put_file("up-mail-server02", "");
    pid = start_daemon(&from);
    wait_until_it_says(from, "event=adopted");
    server02 = "127.0.0.3";
    reload_with(pid, "");
    kill(pid, SIGTERM);
    finish(pid, from);
    ck_assert_msg(code == 0, "%s", out);
    ck_assert_ptr_null(strstr(out, "event=daemon text=\"reloaded "));
    says("server02 now names another machine or another way to reach it, but the old one serves "
         "and would keep running. Move the service away first (baton failover mail), then reload");
}

/* One resource, which runs where the file "up-mail-NODE" exists; only server01 is reachable. */
static void put_resource(const char *name, const char *detail)
{
    char text[1024];

    snprintf(
        text, sizeof text,
        "local ignored = param.up .. param.beat\n"
        "return policy { defaults = false, resources = { require('resource').new {\n"
        "  kind = 'test', name = '%s', start = { 'true' }, stop = { 'true' },\n"
        "  status = { 'echo', 'running: %s' } } } }\n",
        name, detail);
    put_file("policy.lua", text);
}

static const char *const changed_resources[][2] = {{"other", "up"}, {"db", "elsewhere"}};

TEST_EACH(a_changed_resource_is_still_seen_after_a_reload_or_a_restart, 4)
{
    int from;
    pid_t pid;

    put_resource("db", "up");
    pid = start_daemon(&from);
    wait_until_it_says(from, "event=blocked");
    put_resource(changed_resources[_i % 2][0], changed_resources[_i % 2][1]);
    if (_i < 2) {
        reload_with(pid, "");
    } else {
        kill(pid, SIGTERM);
        finish(pid, from);
        pid = start_daemon(&from);
    }
    wait_until_it_says(from, "db keeps its previous configuration until the next move");
    kill(pid, SIGTERM);
    finish(pid, from);
    ck_assert_msg(code == 0, "%s", out);
}

TEST(a_server_that_is_stopped_becomes_another_machine_by_a_reload)
{
    int from;
    pid_t pid;

    put_file("up-mail-server01", "");
    pid = start_daemon(&from);
    wait_until_it_says(from, "event=adopted");
    server02 = "127.0.0.3";
    reload_with(pid, "");
    kill(pid, SIGTERM);
    finish(pid, from);
    says("event=daemon text=\"reloaded ");
}

#define STATE "<state directory=\"state\"/>"

static const struct {
    const char *settings, *of_group, *says;
} startup_settings[] = {
    {STATE, "<fencing-tokens directory=\"/nowhere\"/>",
     "the fencing token on server01 has changed"},
    {STATE, "<fencing-tokens keep=\"no\"/>", "the fencing token on server01 has changed"},
    {"<state directory=\"other\"/>", "", "<state directory> has changed; that takes a restart"},
    {"<state directory=\"state\" keep=\"1d\"/>", "", "<state keep> has changed"},
    {STATE "<log to=\"syslog\"/>", "", "<log to> has changed"},
};

TEST_EACH(a_reload_refuses_what_only_a_start_applies, COUNT(startup_settings))
{
    int from;
    pid_t pid;

    put_file("up-mail-server01", "");
    pid = start_daemon(&from);
    wait_until_it_says(from, "event=adopted");
    settings = startup_settings[_i].settings;
    reload_with(pid, startup_settings[_i].of_group);
    kill(pid, SIGTERM);
    finish(pid, from);
    ck_assert_ptr_null(strstr(out, "event=daemon text=\"reloaded "));
    says(startup_settings[_i].says);
}

TEST(the_check_explores)
{
    put_simulated(honest);
    check_config();
    ck_assert_msg(code == 0, "%s", out);
    says("mail: ");
    says(" runs in ");
    put_simulated(blind);
    check_config();
    ck_assert_int_eq(code, 1);
    says("policy.lua:15: exploration: ");
    says("--group mail --out FILE)");
}

TEST(a_reload_whose_policy_fails_when_explored_keeps_the_old_one)
{
    int from;
    pid_t pid;

    put_file("up-mail-server01", ""); /* nothing is started, so a reload may come at once */
    pid = start_daemon(&from);
    wait_for_state("READY=1");
    put_simulated(blind);
    kill(pid, SIGHUP);
    wait_for_state("RELOADING=1");
    wait_for_state("READY=1");
    ck_assert_int_eq(size_of("beat"), -1); /* that one was never run */
    put_simulated(honest);
    kill(pid, SIGHUP);
    wait_for_state("RELOADING=1");
    wait_for_state("READY=1");
    beats_on();
    kill(pid, SIGTERM);
    finish(pid, from);
    ck_assert_msg(code == 0, "%s", out);
    says("not reloaded, nothing has changed");
    says("policy.lua:15: exploration: ");
    says("event=daemon text=\"reloaded ");
}

TEST(the_loop_goes_on_while_a_reload_is_checked_and_one_more_waits)
{
    int from;
    pid_t pid, check;

    put_simulated(slow);
    put_file("up-mail-server01", "");
    pid = start_daemon(&from);
    wait_for_state("READY=1");
    beats_on();
    kill(pid, SIGHUP);
    check = catch_check(pid, true);
    beats_on();
    put_file("policy.lua", "return policy {\n  probes = }\n"); /* it has read the other one */
    kill(pid, SIGHUP);
    beats_on();
    kill(-check, SIGCONT);
    wait_for_state("RELOADING=1");
    wait_for_state("READY=1");
    wait_for_state("RELOADING=1"); /* what came after READY=1 is not forgotten */
    wait_for_state("READY=1");
    beats_on();
    kill(pid, SIGTERM);
    finish(pid, from);
    ck_assert_msg(code == 0, "%s", out);
    says("policy.lua:2:");
}

TEST(a_policy_that_changes_while_it_is_checked_is_not_taken)
{
    int from;
    pid_t pid, check;

    put_simulated(slow);
    put_file("up-mail-server01", "");
    pid = start_daemon(&from);
    wait_for_state("READY=1");
    kill(pid, SIGHUP);
    check = catch_check(pid, true);
    put_file("policy.lua", policy);
    kill(-check, SIGCONT);
    wait_for_state("RELOADING=1");
    wait_for_state("READY=1");
    kill(pid, SIGTERM);
    finish(pid, from);
    ck_assert_msg(code == 0, "%s", out);
    says("has changed while it was checked; reload again");
}

static void die_without_a_word(pid_t pid, int from)
{
    kill(pid, SIGKILL);
    ck_assert_int_eq(waitpid(pid, NULL, 0), pid);
    close(from);
}

TEST(a_check_never_outlives_its_daemon)
{
    int from;
    pid_t pid, check;

    ck_assert_int_eq(prctl(PR_SET_CHILD_SUBREAPER, 1), 0);
    put_simulated(slow);
    put_file("up-mail-server01", "");
    pid = start_daemon(&from);
    wait_for_state("READY=1");
    kill(pid, SIGHUP);
    check = catch_check(pid, true);
    kill(pid, SIGTERM);
    finish(pid, from);
    ck_assert_msg(code == 0, "%s", out);
    wait_until_gone(check, false);

    pid = start_daemon(&from);
    wait_for_state("READY=1");
    kill(pid, SIGHUP);
    check = catch_check(pid, true);
    die_without_a_word(pid, from);
    kill(-check, SIGCONT);
    wait_until_gone(check, true);

    pid = start_daemon(&from);
    wait_for_state("READY=1");
    kill(pid, SIGHUP);
    check = catch_check(pid, false); /* it may not know yet whose it is */
    die_without_a_word(pid, from);
    kill(-check, SIGCONT);
    wait_until_gone(check, true);
    while (waitpid(-1, NULL, 0) > 0) { /* a probe of the dead daemon may still write its file */
    }
}

/* A request to the control socket; what it answers is in `out`. */
static void ask(const char *request)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    size_t used = 0;
    ssize_t n;

    snprintf(address.sun_path, sizeof address.sun_path, "%s/control.sock", folder);
    ck_assert_int_eq(connect(fd, (struct sockaddr *)&address, sizeof address), 0);
    ck_assert_int_eq(send(fd, request, strlen(request), 0), (ssize_t)strlen(request));
    while ((n = read(fd, out + used, sizeof out - 1 - used)) > 0) {
        used += (size_t)n;
    }
    out[used] = '\0';
    close(fd);
}

/* From now on that process gets no more than a little. */
static void leave_little_memory(pid_t pid)
{
    struct rlimit limit = {0, RLIM_INFINITY};
    unsigned long pages;
    char path[64];
    FILE *file;

    snprintf(path, sizeof path, "/proc/%d/statm", (int)pid);
    file = fopen(path, "re");
    ck_assert_ptr_nonnull(file);
    ck_assert_int_eq(fscanf(file, "%lu", &pages), 1);
    fclose(file);
    limit.rlim_cur = pages * (rlim_t)sysconf(_SC_PAGESIZE) + ((rlim_t)4 << 20);
    ck_assert_int_eq(prlimit(pid, RLIMIT_AS, &limit, NULL), 0);
}

TEST(without_memory_it_ends_and_the_next_one_goes_on)
{
    int from;
    pid_t pid, check;

    if (SANITIZED) {
        puts("skipped: a sanitizer has an allocator of its own");
        return;
    }
    put_file("up-mail-server01", "");
    put_simulated(slow);
    put_file("up-mail-server01", "");
    pid = start_daemon(&from);
    wait_for_state("READY=1");
    ask("POST /v1/groups/mail/pause HTTP/1.0\r\nContent-Type: application/json\r\n"
        "Content-Length: 22\r\n\r\n{\"reason\":\"new disks\"}");
    says("\"ok\":true");
    kill(pid, SIGHUP);
    check = catch_check(pid, true);
    leave_little_memory(pid); /* it reads its configuration when the check has ended */
    kill(-check, SIGCONT);
    finish(pid, from);
    ck_assert_msg(code == MEMORY_EXIT, "%d: %s", code, out);
    says("batond: out of memory (");
    ck_assert(is_there("up-mail-server01"));

    pid = start_daemon(&from);
    wait_for_state("READY=1");
    ask("GET /v1/groups HTTP/1.0\r\n\r\n");
    says("\"paused\":true");
    says("new disks");
    kill(pid, SIGTERM);
    finish(pid, from);
    ck_assert_int_eq(code, 0);
    ck_assert(is_there("up-mail-server01"));
}

TEST(a_second_daemon_on_the_same_state_is_refused)
{
    int from, second_from;
    pid_t pid = start_daemon(&from), second;

    wait_for_state("READY=1");
    second = start_daemon(&second_from);
    finish(second, second_from);
    ck_assert_int_eq(code, 1);
    ck_assert(is_there("control.sock"));
    kill(pid, SIGTERM);
    finish(pid, from);
    ck_assert_int_eq(code, 0);
}

/* ---- A Baton on every node ---- */

/* There is no store at that address: what a daemon makes of that is none of these tests. */
static void put_peers(const char *inside)
{
    static const char group[] = "<group name=\"%s\"><policy file=\"policy.lua\">"
                                "<set name=\"up\" value=\"%s/up-%s-\"/></policy>"
                                "<node name=\"%s\" address=\"127.0.0.1\" priority=\"1\"/>"
                                "<node name=\"server02\" address=\"127.0.0.2\" priority=\"2\"/>"
                                "</group>\n";
    char text[2048];
    size_t used;

    setenv("BATON_GUARDIAN", "/bin/false", 1); /* a real one would outlive the test */
    used = (size_t)snprintf(
        text, sizeof text,
        "<baton><state directory=\"state\"/><control socket=\"%s/control.sock\"/>"
        "<log to=\"stderr\" level=\"info\"/><lua directory=\"%s/lua\"/>\n"
        "<peers><etcd><endpoint url=\"http://127.0.0.1:1\"/></etcd>"
        "%s</peers>\n",
        folder, SOURCE_DIR, inside);
    used += (size_t)snprintf(
        text + used, sizeof text - used, group, "mail", folder, "mail", "server01");
    used +=
        (size_t)snprintf(text + used, sizeof text - used, group, "web", folder, "web", "server03");
    snprintf(text + used, sizeof text - used, "</baton>\n");
    put_file("baton.xml", text);
}

TEST(which_node_it_is_can_be_said_and_is_checked)
{
    put_peers("<lease ttl='10s'/>");
    check_config();
    ck_assert_int_eq(code, 1);
    says("baton.xml:2: <peers>: which node is this one?");
    run((char *[]){(char *)"batond", (char *)"--config", config, (char *)"--check",
                   (char *)"--node", (char *)"server03", NULL});
    ck_assert_msg(code == 0, "%s", out);
    run((char *[]){(char *)"batond", (char *)"--config", config, (char *)"--node",
                   (char *)"server09", NULL});
    ck_assert_int_eq(code, 1);
    says("--node server09 is none of them (server01, server02, server03)");
    ck_assert(!is_there("control.sock"));
}

TEST_EACH(a_peer_refuses_two_groups_that_it_cannot_tell_apart, 2)
{
    put_peers("");
    run((char *[]){(char *)"batond", (char *)"--config", config, (char *)"--node",
                   (char *)"server02", _i == 0 ? (char *)"--check" : NULL, NULL});
    ck_assert_int_eq(code, 1);
    says("groups \"mail\" and \"web\" have no address, and their resources have the same names");
}

TEST(a_lease_that_is_too_short_does_not_start)
{
    put_peers("<lease ttl='7s'/>");
    run((char *[]){(char *)"batond", (char *)"--config", config, (char *)"--node",
                   (char *)"server01", NULL});
    ck_assert_int_eq(code, 1);
    says("baton.xml:2: <lease>: 2 × 2 s renew + 3 s stop + 1.5 s guardian + 1 s margin = 9.5 s");
}

TEST(the_check_finds_what_the_guardian_will_miss)
{
    char text[2048];

    snprintf(
        text, sizeof text,
        "<baton><lua directory=\"%s/lua\"/>\n"
        "<peers self=\"server01\"><etcd><endpoint url=\"http://127.0.0.1:1\"/></etcd>\n"
        "<guardian watchdog=\"%s/watchdog7\" watchdog-timeout=\"2s\"/></peers>\n"
        "<group name=\"mail\"><policy file=\"policy.lua\"><set name=\"up\" value=\"%s/up-\"/>"
        "</policy>\n"
        "<node name=\"server01\" address=\"127.0.0.1\" priority=\"1\"/>"
        "<node name=\"server02\" address=\"127.0.0.2\" priority=\"2\"/></group></baton>\n",
        SOURCE_DIR, folder, folder);
    put_file("baton.xml", text);
    check_config();
    ck_assert_msg(code == 0, "%s", out);
    says("baton.xml:2: warning: <guardian>: watchdog ");
    says("/watchdog7: No such file or directory. Without it this node takes no baton");
}

TEST(there_is_no_shadow_among_peers)
{
    put_peers("<lease ttl='10s'/>");
    run((char *[]){(char *)"batond", (char *)"--config", config, (char *)"--shadow",
                   (char *)"--node", (char *)"server01", NULL});
    ck_assert_int_eq(code, 1);
    says("baton.xml:2: with <peers> there is no shadow");
}

TEST(a_disabled_guardian_is_logged)
{
    char *const argv[] = {(char *)"batond", (char *)"--config", config,
                          (char *)"--node", (char *)"server01", NULL};
    int from;
    pid_t pid;

    put_peers("<guardian enabled='no'/>");
    pid = start(&from, argv);
    wait_for_state("READY=1");
    kill(pid, SIGTERM);
    finish(pid, from);
    says("there is no guardian");
}

TEST(a_reload_takes_no_other_lease)
{
    char *const argv[] = {(char *)"batond", (char *)"--config", config,
                          (char *)"--node", (char *)"server01", NULL};
    int from;
    pid_t pid;

    put_peers("<lease ttl='10s'/>");
    pid = start(&from, argv);
    wait_for_state("READY=1");
    put_peers("<lease ttl='20s'/>");
    kill(pid, SIGHUP);
    wait_for_state("RELOADING=1");
    wait_for_state("READY=1");
    put_peers("<lease ttl='10s'/>");
    kill(pid, SIGHUP);
    wait_for_state("RELOADING=1");
    wait_for_state("READY=1");
    kill(pid, SIGTERM);
    finish(pid, from);
    ck_assert_msg(code == 0, "%s", out);
    says("this is server01, one of several Batons");
    says("not watched: server01 is not one of its nodes");
    says("not reloaded, nothing has changed");
    says("baton.xml:2: <peers> has changed");
    says("event=daemon text=\"reloaded ");
}

/* ---- Rights --------------------------------------------------------------------------- */

/* Where its user finds all that it needs, and another one could change none of it. */
static void put_all_for(const char *user)
{
    char text[2048], line[256];

    snprintf(
        line, sizeof line, "cp -R %s/lua %s/lua && chmod -R a+rX,go-w %s", SOURCE_DIR, folder,
        folder);
    ck_assert_int_eq(system(line), 0); /* NOLINT(bugprone-command-processor,cert-env33-c) */
    snprintf(line, sizeof line, "%s/notify", folder);
    ck_assert_int_eq(chmod(line, 0777), 0);
    snprintf(
        text, sizeof text,
        "<baton><daemon user=\"%s\"/><hooks user=\"nobody\"/><state directory=\"%s/state\"/>"
        "<control socket=\"%s/run/control.sock\"/><log to=\"stderr\"/><lua directory=\"%s/lua\"/>"
        "<api enabled=\"no\"/><group name=\"mail\"><policy file=\"policy.lua\">"
        "<set name=\"up\" value=\"%s/up\"/><set name=\"beat\" value=\"%s/beat\"/></policy>"
        "<node name=\"server01\" address=\"127.0.0.1\" priority=\"1\"><local/></node>"
        "<node name=\"server02\" address=\"127.0.0.2\" "
        "priority=\"2\"><ssh/></node></group></baton>\n",
        user, folder, folder, folder, folder, folder);
    put_file("baton.xml", text);
}

#define TWO_CAPABILITIES 0x3000u /* net_admin and net_raw */

static unsigned long long effective(const char *status)
{
    const char *line = strstr(status, "\nCapEff:\t");

    ck_assert_msg(line != NULL, "%s", status);
    return strtoull(line + strlen("\nCapEff:\t"), NULL, 16);
}

static void read_status(pid_t pid, char *status, size_t size)
{
    char path[64];
    FILE *file;

    snprintf(path, sizeof path, "/proc/%d/status", (int)pid);
    file = fopen(path, "r");
    ck_assert_ptr_nonnull(file);
    status[fread(status, 1, size - 1, file)] = '\0';
    fclose(file);
}

TEST(root_becomes_the_user_with_two_capabilities)
{
    char status[4096];
    unsigned long long ours; /* of the two: a container has fewer */
    int from;
    pid_t pid;

    if (geteuid() != 0) {
        puts("skipped: only root can become somebody else");
        return;
    }
    setenv("ASAN_OPTIONS", "detect_leaks=0", 1); /* who has given up his rights can't look */
    put_all_for("nobody");
    pid = start_daemon(&from);
    wait_for_state("READY=1");
    read_status(getpid(), status, sizeof status);
    ours = effective(status) & TWO_CAPABILITIES;
    read_status(pid, status, sizeof status);
    ck_assert_msg(strstr(status, "\nUid:\t65534\t65534\t65534\t65534\n") != NULL, "%s", status);
    ck_assert_uint_eq(effective(status), ours);
    kill(pid, SIGTERM);
    finish(pid, from);
    ck_assert_int_eq(code, 0);
    says("runs as nobody (user 65534) with ");
    ck_assert(ours != TWO_CAPABILITIES || strstr(out, " with net_admin, net_raw") != NULL);
}

TEST(what_an_earlier_daemon_left_as_root_is_said)
{
    char path[128];

    if (geteuid() != 0) {
        puts("skipped: only root can become somebody else");
        return;
    }
    setenv("ASAN_OPTIONS", "detect_leaks=0", 1);
    snprintf(path, sizeof path, "%s/state", folder);
    ck_assert_int_eq(mkdir(path, 0700), 0);
    put_all_for("nobody");
    run((char *[]){(char *)"batond", (char *)"--config", config, NULL});
    ck_assert_int_ne(code, 0);
    says("the user nobody can't write in");
    says("chown -R nobody: ");
}

/* Tests batond --shadow as a process, also next to a normal batond: it follows moves made by other
 * tools, reports the moves it would make, and changes nothing. */
#include "fixtures/temporary.h"
#include "unit.h"

#include <errno.h>
#include <jansson.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

/* A node runs the service while its file up-NODE exists, and is healthy while ok-NODE exists. */
static const char policy[] =
    "local there = function(what, node)\n"
    "  return exec { command = { 'test', '-e', param.folder .. what .. node.name } }.ok\n"
    "end\n"
    "local function change(program, option)\n"
    "  return function(node)\n"
    "    return exec { command = { program, option, param.folder .. 'up-' .. node.name } }.ok\n"
    "  end\n"
    "end\n"
    "local file = require('resource').new { kind = 'test', name = 'file',\n"
    "  start = change('touch', '--'), stop = change('rm', '-f'),\n"
    "  status = function(node) return there('up-', node) and 'running' or 'stopped' end }\n"
    "settings.declare { every = 0.2, settle = 1 } "
    "return policy { extends = false, resources = { file },\n"
    "  probes = { ok = probe.custom { every = 0.2, fall = 2, rise = 2, run = function(node)\n"
    "    return there('ok-', node) end } },\n"
    "  health = function(node) return node.ok.ok end,\n"
    "  transitions = { { from = 'Standby', to = 'FailingOver', when = active_unhealthy_for(0.5) } "
    "},\n"
    "}\n";

static char folder[64], out[1 << 18];
static int code;
static pid_t shadow;

static void format_path(char *path, size_t size, const char *name)
{
    ck_assert_int_lt(snprintf(path, size, "%s/%s", folder, name), (int)size);
}

static void write_file(const char *name, const char *text)
{
    char path[160];
    FILE *file;

    format_path(path, sizeof path, name);
    file = fopen(path, "w");
    ck_assert_ptr_nonnull(file);
    fputs(text, file);
    fclose(file);
    ck_assert_int_eq(chmod(path, 0644), 0);
}

static void remove_file(const char *name)
{
    char path[160];

    format_path(path, sizeof path, name);
    ck_assert_int_eq(unlink(path), 0);
}

static bool file_exists(const char *name)
{
    char path[160];

    format_path(path, sizeof path, name);
    return access(path, F_OK) == 0;
}

static void write_config(void)
{
    char text[2048];

    snprintf(
        text, sizeof text,
        "<baton><state directory=\"state\"/><control socket=\"%s/control.sock\"/>"
        "<log to=\"stderr\" level=\"warning\"/><lua directory=\"%s/lua\"/>"
        "<group name=\"mail\"><policy file=\"policy.lua\">"
        "<set name=\"folder\" value=\"%s/\"/></policy>"
        "<node name=\"server01\" address=\"127.0.0.1\" priority=\"1\"><local/></node>"
        "<node name=\"server02\" address=\"127.0.0.2\" priority=\"2\"><ssh/></node>"
        "</group></baton>\n",
        folder, SOURCE_DIR, folder);
    write_file("baton.xml", text);
}

static pid_t start_daemon(bool in_shadow)
{
    char config[160], log[160];
    char *argv[] = {
        (char *)"batond", (char *)"--config", config, in_shadow ? (char *)"--shadow" : NULL, NULL};
    pid_t pid;

    format_path(config, sizeof config, "baton.xml");
    format_path(log, sizeof log, in_shadow ? "shadow.log" : "real.log");
    pid = fork();
    ck_assert_int_ge(pid, 0);
    if (pid == 0) {
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        if (freopen(log, "w", stderr) != NULL) {
            execv(BATOND_PATH, argv);
        }
        _exit(99);
    }
    return pid;
}

static void stop_daemon(pid_t pid)
{
    int status;

    kill(pid, SIGTERM);
    ck_assert_int_eq(waitpid(pid, &status, 0), pid);
    ck_assert_msg(WIFEXITED(status) && WEXITSTATUS(status) == 0, "batond ended with %d", status);
}

static void set_up(void)
{
    snprintf(folder, sizeof folder, "%s/baton-shadow-XXXXXX", temporary());
    ck_assert_ptr_nonnull(mkdtemp(folder));
    write_file("policy.lua", policy);
    write_config();
    write_file("up-server01", "");
    write_file("ok-server01", "");
    write_file("ok-server02", "");
    setenv("LC_ALL", "C", 1);
    unsetenv("NOTIFY_SOCKET");
    shadow = start_daemon(true);
}

static void tear_down(void)
{
    stop_daemon(shadow);
    ck_assert_msg(temporary_remove(folder), "%s can't be removed", folder);
}

/* Runs `baton WORDS --socket SOCKET` and stores the output in `out`. */
static void run_baton(const char *socket, const char *words)
{
    char path[160], copy[200], *argv[16] = {(char *)"baton"}, *save = NULL, *word;
    int fd[2], n = 1, status;
    size_t used = 0;
    ssize_t got;
    pid_t pid;

    format_path(path, sizeof path, socket);
    snprintf(copy, sizeof copy, "%s", words);
    for (word = strtok_r(copy, " ", &save); word != NULL; word = strtok_r(NULL, " ", &save)) {
        argv[n++] = word;
    }
    argv[n++] = (char *)"--socket";
    argv[n++] = path;
    argv[n] = NULL;
    ck_assert_int_eq(pipe(fd), 0);
    pid = fork();
    ck_assert_int_ge(pid, 0);
    if (pid == 0) {
        dup2(fd[1], STDOUT_FILENO);
        dup2(fd[1], STDERR_FILENO);
        close(fd[0]);
        execv(BATON_PATH, argv);
        _exit(99);
    }
    close(fd[1]);
    while ((got = read(fd[0], out + used, sizeof out - 1 - used)) > 0) {
        used += (size_t)got;
    }
    out[used] = '\0';
    close(fd[0]);
    ck_assert_int_eq(waitpid(pid, &status, 0), pid);
    code = WEXITSTATUS(status);
}

static void assert_output(const char *part)
{
    ck_assert_msg(strstr(out, part) != NULL, "output lacks \"%s\":\n%s", part, out);
}

/* Polls `baton status` until the output contains `part`. Only the test's timeout ends the wait. */
static void wait_for_status(const char *socket, const char *part)
{
    do {
        run_baton(socket, "status");
    } while (strstr(out, part) == NULL);
}

#define SHADOW_SOCKET "control.sock.shadow"

FIXTURE(.set_up = set_up, .tear_down = tear_down)

TEST(shadow_reports_what_it_would_do_and_changes_nothing)
{
    wait_for_status(SHADOW_SOCKET, "* server01  Active");
    wait_for_status(SHADOW_SOCKET, "Standby");
    assert_output("SHADOW  takes no action; batond would not have moved the service so far");
    remove_file("ok-server01");
    wait_for_status(
        SHADOW_SOCKET, "ago it would have failed over from server01 to server02, epoch 2: "
                       "server01 unhealthy for ");
    assert_output("skipped: stop file on server01: would run on the controller: rm -f ");
    ck_assert(file_exists("up-server01") && !file_exists("up-server02"));
    run_baton(SHADOW_SOCKET, "status mail --why");
    assert_output("SHADOW  takes no action");
    assert_output("not allowed now: shadow mode moves nothing, and this move was already reported");
    run_baton(SHADOW_SOCKET, "history mail --events");
    assert_output("would have failed over from server01 to server02, epoch 2");
    assert_output("would run on the controller: rm -f ");
    ck_assert_ptr_eq(strstr(out, "epoch 2\n"), NULL); /* no grant */
}

TEST(json_status_shows_shadow_mode_and_the_withheld_move)
{
    json_t *json, *group;
    const char *kind, *from, *target;

    wait_for_status(SHADOW_SOCKET, "Standby");
    remove_file("ok-server01");
    wait_for_status(SHADOW_SOCKET, "would have failed over");
    run_baton(SHADOW_SOCKET, "status --json");
    json = json_loads(out, 0, NULL);
    ck_assert_ptr_nonnull(json);
    group = json_array_get(json_object_get(json, "groups"), 0);
    ck_assert(json_is_true(json_object_get(group, "shadow")));
    ck_assert_int_eq(
        json_unpack(
            json_object_get(group, "would"), "{s:s,s:s,s:s}", "kind", &kind, "from", &from,
            "target", &target),
        0);
    ck_assert_str_eq(kind, "failover");
    ck_assert_str_eq(from, "server01");
    ck_assert_str_eq(target, "server02");
    json_decref(json);
}

TEST(shadow_follows_a_move_by_another_tool)
{
    wait_for_status(SHADOW_SOCKET, "* server01  Active");
    wait_for_status(SHADOW_SOCKET, "Standby");
    remove_file("up-server01");
    write_file("up-server02", "");
    wait_for_status(SHADOW_SOCKET, "* server02  Active");
    ck_assert(!file_exists("up-server01") && file_exists("up-server02"));
    run_baton(SHADOW_SOCKET, "history mail --events");
    assert_output("another tool has moved the service");
    ck_assert_ptr_eq(strstr(out, "unexpected-instance"), NULL);
}

TEST(operator_move_is_refused_with_an_explanation)
{
    wait_for_status(SHADOW_SOCKET, "Standby");
    run_baton(SHADOW_SOCKET, "failover mail --to server02");
    ck_assert_int_eq(code, 1);
    assert_output(
        "runs in shadow mode and takes no action: move mail with your current failover tool");
    run_baton(SHADOW_SOCKET, "pause mail");
    ck_assert_int_eq(code, 0);
}

TEST(reload_keeps_shadow_mode)
{
    wait_for_status(SHADOW_SOCKET, "Standby");
    run_baton(SHADOW_SOCKET, "reload");
    ck_assert_msg(code == 0, "%s", out);
    remove_file("ok-server01");
    wait_for_status(SHADOW_SOCKET, "would have failed over");
    ck_assert(file_exists("up-server01") && !file_exists("up-server02"));
}

TEST(normal_daemon_can_share_the_configuration_with_a_shadow)
{
    pid_t real;

    wait_for_status(SHADOW_SOCKET, "Standby");
    real = start_daemon(false);
    wait_for_status("control.sock", "* server01  Active");
    wait_for_status("control.sock", "Standby");
    ck_assert_ptr_eq(strstr(out, "SHADOW"), NULL);
    remove_file("ok-server01");
    wait_for_status("control.sock", "* server02  Active");
    wait_for_status(SHADOW_SOCKET, "* server02  Active");
    ck_assert(!file_exists("up-server01") && file_exists("up-server02"));
    ck_assert(file_exists("state/journal.db") && file_exists("state/shadow/journal.db"));
    stop_daemon(real);
    ck_assert(file_exists(SHADOW_SOCKET) && !file_exists("control.sock"));
}

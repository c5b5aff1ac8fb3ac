#include "world/live/ssh_internal.h"

#include "base/text.h"
#include "world/live/mux.h"
#include "world/live/request.h"

#include <assert.h>
#include <errno.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <utlist.h>

/* At once by one master, with its dialogs and shells: what sshd allows by default (MaxSessions). */
#define SSH_SESSIONS_MAX 10
#define SSH_AGAIN_US     (SSH_AGAIN_MS * INT64_C(1000))
#define SSH_PATIENCE_US  (SSH_PATIENCE_MS * INT64_C(1000))
#define SSH_SETPRIV      "/usr/bin/setpriv"

/* ssh's environment: the default one and, where there is one, the agent. */
static const char *const *environment(void)
{
    static char agent[256];
    static const char *env[16];
    const char *const *common = spawn_environment();
    const char *socket = getenv("SSH_AUTH_SOCK");
    int n;

    for (n = 0; common[n] != NULL; n++) {
        env[n] = common[n];
    }
    if (socket != NULL) {
        snprintf(agent, sizeof agent, "SSH_AUTH_SOCK=%s", socket);
        env[n++] = agent;
    }
    env[n] = NULL;
    return env;
}

/* ---- Masters ------------------------------------------------------------------------- */

static void master_free(struct master *master)
{
    dialogs_end(&master->dialogs);
    shells_end(&master->shells);
    child_stop(master->child);
    unlink(master->path);
    DL_DELETE(master->ssh->masters, master);
    master->ssh->n_masters--;
    free(master->key);
    free(master);
}

static void master_retire(struct master *master)
{
    master->retired = true;
    unlink(master->path);
    if (master->users == 0) {
        master_free(master);
    }
}

static void master_ended(void *arg, const struct child_result *result)
{
    struct master *master = arg;

    (void)result; /* the commands that connect by themselves say what is wrong */
    master->child = NULL;
    unlink(master->path);
    if (master->retired && master->users == 0) {
        master_free(master);
    }
}

/* By the way of a call that has succeeded. The master dies with us, also when we are
 * killed: nobody would end it then. */
static void master_start(struct master *master, const struct ssh_call *way)
{
    const char *words[SSH_WORDS_MAX + 16];
    struct child_setup setup = {
        .program = {.argv = words, .env = environment()}, .done = master_ended, .arg = master};
    char path[sizeof master->path + 16], why[128];
    int n = 0, i;

    if (access(SSH_SETPRIV, X_OK) == 0) {
        words[n++] = SSH_SETPRIV;
        words[n++] = "--pdeathsig";
        words[n++] = "KILL";
        words[n++] = "--";
    }
    snprintf(path, sizeof path, "ControlPath=\"%s\"", master->path);
    for (i = 0; i < way->n_way; i++) {
        words[n++] = way->words.word[i];
    }
    words[n++] = "-o";
    words[n++] = path;
    words[n++] = "-M";
    words[n++] = "-N";
    words[n++] = "--";
    words[n++] = way->host;
    words[n] = NULL;
    unlink(master->path); /* of a daemon that was killed */
    master->started_us = live_now_us();
    master->child = child_start(master->ssh->children, &setup, why, sizeof why);
}

/* Takes `key`. */
static struct master *master_new(struct ssh *ssh, char *key)
{
    struct master *master = calloc(1, sizeof *master);

    master->ssh = ssh;
    master->key = key;
    snprintf(
        master->path, sizeof master->path, "%.*s/ssh-%d", SSH_SOCKET_PATH_MAX - 16, ssh->directory,
        ++ssh->last_socket);
    DL_APPEND(ssh->masters, master);
    ssh->n_masters++;
    return master;
}

/* The master for that way, running or not; NULL: there can be none. */
static struct master *master_get(struct ssh *ssh, const struct ssh_call *way)
{
    struct master *master;
    char *words, *key;

    if (ssh->directory[0] == 0) {
        return NULL;
    }
    words = ssh_quote((const char *const *)way->words.word);
    key = text_format("%s %s", words, way->host);
    free(words);
    DL_FOREACH(ssh->masters, master)
    {
        if (!master->retired && strcmp(master->key, key) == 0) {
            break;
        }
    }
    if (master == NULL && ssh->n_masters < SSH_MASTERS_MAX) {
        return master_new(ssh, key);
    }
    free(key);
    return master;
}

/* ---- Calls --------------------------------------------------------------------------- */

static void call_free(struct ssh_call *call)
{
    mux_stop(call->mux);
    child_stop(call->child);
    free(call->input);
    free(call->command);
    free(call->shell_line);
    ssh_words_free(&call->words);
    free(call->name);
    free(call->host);
    free(call->known_hosts);
    free(call->identity);
    free(call);
}

static char *copy_or_null(const char *text)
{
    return text != NULL ? strdup(text) : NULL;
}

static void add_program(struct ssh_call *call)
{
    const struct ssh *ssh = call->ssh;
    const char *as[] = {SSH_SETPRIV,     "--reuid",     ssh->user, "--regid", ssh->group,
                        "--init-groups", "--pdeathsig", "KILL",    "--"};
    size_t i;

    for (i = 0; ssh->user[0] != 0 && i < sizeof as / sizeof as[0]; i++) {
        ssh_words_add(&call->words, as[i]);
    }
    ssh_words_add(&call->words, "ssh");
}

static void add_master(struct ssh_call *call)
{
    call->n_way = call->words.count;
    call->master = master_get(call->ssh, call);
    if (call->master != NULL) {
        call->by_master = call->master->child != NULL;
        call->master->users++;
    }
}

struct ssh_call *ssh_call_new(
    struct ssh *ssh, const struct config_node *node, const char *const *argv, int64_t term_ms,
    int64_t timeout_ms)
{
    struct ssh_call *call = calloc(1, sizeof *call);
    const char *host = node->ssh.host != NULL ? node->ssh.host : node->address;

    call->ssh = ssh;
    call->began_us = live_now_us();
    call->term_ms = term_ms;
    call->timeout_ms = timeout_ms;
    call->windows = node->ssh.powershell;
    call->command = call->windows ? strdup(argv[0]) : ssh_quote(argv);
    call->port = node->ssh.port;
    call->name = strdup(node->name);
    call->host = strdup(host);
    call->known_hosts = copy_or_null(node->ssh.known_hosts);
    call->identity = copy_or_null(node->ssh.identity);
    add_program(call);
    ssh_words_way(&call->words, node);
    if (!call->windows) {
        add_master(call);
    }
    ssh_words_option(&call->words, "ControlPath=none");
    ssh_words_connect_timeout(&call->words, timeout_ms);
    ssh_words_add(&call->words, "--");
    ssh_words_add(&call->words, host);
    return call;
}

void ssh_call_alone(struct ssh_call *call)
{
    call->by_master = false;
}

void ssh_call_order(struct ssh_call *call, const struct ssh_order *order)
{
    call->order = *order;
}

static bool is_same_command(const struct ssh_call *call, const char *const *argv)
{
    char *command = ssh_quote(argv);
    bool same = strcmp(command, call->command) == 0;

    free(command);
    return same;
}

void ssh_call_prepared(struct ssh_call *call, const char *const *const *commands)
{
    while (commands[call->which] != NULL && !is_same_command(call, commands[call->which])) {
        call->which++;
    }
    if (commands[call->which] != NULL) {
        call->shell_line = ssh_shell_line(commands, call->order.of);
    }
}

/* Where a master has kept us waiting in vain the command has so much less time: it would run on
 * after we have given it up. */
static int64_t term_left_ms(const struct ssh_call *call)
{
    int64_t term_ms = call->term_ms - (live_now_us() - call->began_us) / 1000;

    return term_ms > 1 ? term_ms : 1;
}

static char *choice_of(const struct ssh_call *call)
{
    int64_t term_ms = term_left_ms(call);

    return ssh_shell_choice(
        call->which, term_ms, term_ms + call->timeout_ms - call->term_ms, &call->order);
}

/* For the node's shell, in a session of the call's own. A prepared command has the same line as in
 * a shell that waits, or a restricted key might not have learned it; its choice becomes the input.
 */
static char *line_of(struct ssh_call *call, struct child_setup *setup)
{
    int64_t term_ms = term_left_ms(call);

    if (call->windows) {
        return strdup(call->command);
    }
    if (call->shell_line != NULL) {
        char *choice = choice_of(call);

        free(call->input);
        setup->input = call->input = text_format("0 %s", choice);
        setup->input_len = strlen(call->input);
        free(choice);
        return strdup(call->shell_line);
    }
    if (call->term_ms == 0) {
        return ssh_line(call->command, 0, 0, &call->order);
    }
    return ssh_line(
        call->command, term_ms, term_ms + call->timeout_ms - call->term_ms, &call->order);
}

/* One call less. A master is started when a call has shown that the way is good, so that a
 * node that is down or refuses us is not asked twice. It is given up when a call by it got
 * stuck and none has come back since. */
static void master_leave(struct master *master, const struct ssh_call *call, bool ended)
{
    int64_t now_us = live_now_us();

    assert(master->users > 0);
    master->users--;
    if (master->retired) {
        if (master->users == 0) {
            master_free(master);
        }
    } else if (ended) {
        master->ok_us = now_us;
        if (master->child == NULL &&
            (master->started_us == 0 || now_us - master->started_us >= SSH_AGAIN_US)) {
            master_start(master, call);
        }
    } else if (
        call->by_master && master->ok_us < call->began_us &&
        now_us - call->began_us >= SSH_PATIENCE_US) {
        master_retire(master);
    }
}

void ssh_call_free(struct ssh_call *call, bool ended)
{
    if (call != NULL) {
        dialog_forget(call->question); /* while there is one: it ends with the master */
        call->question = NULL;
        shell_stop(call->shell);
        if (call->master != NULL) {
            call->master->sessions -= call->mux != NULL;
            master_leave(call->master, call, ended);
        }
        call_free(call);
    }
}

static void child_ended(void *arg, const struct child_result *result)
{
    struct ssh_call *call = arg;

    call->child = NULL;
    call->setup.done(call->setup.arg, result);
}

static bool connect_itself(struct ssh_call *call, char *why, size_t why_size)
{
    struct child_setup setup = call->setup;
    char *line = line_of(call, &setup);

    ssh_words_add(&call->words, line);
    free(line);
    setup.program.argv = (const char *const *)call->words.word;
    setup.program.env = environment();
    setup.done = child_ended;
    setup.arg = call;
    call->by_master = false;
    call->child = child_start(call->ssh->children, &setup, why, why_size);
    return call->child != NULL;
}

static void session_ended(void *arg, const struct child_result *result)
{
    struct ssh_call *call = arg;
    struct child_result failed = {.code = SSH_FAILED, .out = ""};
    char why[256];

    call->master->sessions -= call->mux != NULL;
    call->mux = NULL;
    call->question = NULL;
    call->shell = NULL;
    if (result->code != MUX_NOT_OPENED) {
        call->setup.done(call->setup.arg, result);
    } else if (!connect_itself(call, why, sizeof why)) {
        failed.err = why;
        failed.err_len = strlen(why);
        call->setup.done(call->setup.arg, &failed);
    }
}

static bool has_room(const struct master *master)
{
    return master->sessions + dialogs_count(&master->dialogs) + shells_count(&master->shells) <
           SSH_SESSIONS_MAX;
}

/* By a program that waits on the node, else in a session of its own. False: neither is to be had.
 */
static bool start_by_master(struct ssh_call *call, struct child_setup *setup)
{
    struct event_base *base = children_base(call->ssh->children);
    struct master *master = call->master;
    char *line;

    if (call->shell_line != NULL &&
        (has_room(master) || shells_have_idle(&master->shells, call->shell_line))) {
        char *choice = choice_of(call);

        call->shell =
            shell_run(&master->shells, base, master->path, call->shell_line, choice, setup);
        free(choice);
    }
    if (call->shell != NULL || !has_room(master)) {
        return call->shell != NULL;
    }
    line = line_of(call, setup);
    if (setup->until != NULL) {
        call->question = dialog_ask(&master->dialogs, base, master->path, line, setup);
    }
    if (call->question == NULL) {
        call->mux = mux_start(base, master->path, line, setup);
        master->sessions += call->mux != NULL;
    }
    free(line);
    return call->question != NULL || call->mux != NULL;
}

bool ssh_call_start(
    struct ssh_call *call, const struct child_setup *setup, char *why, size_t why_size)
{
    struct child_setup by_master;

    call->setup = *setup;
    if (setup->input_len > 0) {
        call->setup.input = call->input = malloc(setup->input_len);
        memcpy(call->input, setup->input, setup->input_len);
    }
    by_master = call->setup;
    by_master.done = session_ended;
    by_master.arg = call;
    return (call->by_master && start_by_master(call, &by_master)) ||
           connect_itself(call, why, why_size);
}

bool ssh_call_feed(struct ssh_call *call, const char *text, size_t len)
{
    return call->child != NULL && child_feed(call->child, text, len);
}

void ssh_call_peek(const struct ssh_call *call, struct child_result *result)
{
    if (call->mux != NULL) {
        mux_peek(call->mux, result);
    } else if (call->shell != NULL) {
        shell_peek(call->shell, result);
    } else if (call->child != NULL) {
        child_peek(call->child, result);
    } else {
        *result = (struct child_result){.code = -1, .out = "", .err = ""};
    }
}

/* ---- All of it ----------------------------------------------------------------------- */

/* Who runs ssh: `user`, or we. */
static void find_user(struct ssh *ssh, const char *user)
{
    char buffer[4096];
    struct passwd entry, *found = NULL;
    int wrong = user != NULL ? getpwnam_r(user, &entry, buffer, sizeof buffer, &found)
                             : getpwuid_r(geteuid(), &entry, buffer, sizeof buffer, &found);
    bool known = wrong == 0 && found != NULL;

    ssh->uid = geteuid();
    snprintf(
        ssh->known_hosts, sizeof ssh->known_hosts, "%s/.ssh/known_hosts",
        known ? entry.pw_dir : "~");
    if (user != NULL && known && access(SSH_SETPRIV, X_OK) == 0) {
        ssh->uid = entry.pw_uid;
        snprintf(ssh->user, sizeof ssh->user, "%s", user);
        snprintf(ssh->group, sizeof ssh->group, "%u", (unsigned)entry.pw_gid);
    }
}

struct ssh *ssh_new(struct children *children, const char *directory, const char *user)
{
    struct ssh *ssh = calloc(1, sizeof *ssh);
    char own[] = "/tmp/baton-XXXXXX";
    struct stat info;

    ssh->children = children;
    find_user(ssh, user);
    if (ssh->user[0] == 0 && directory != NULL && strlen(directory) <= SSH_SOCKET_PATH_MAX - 16 &&
        strchr(directory, '%') == NULL && stat(directory, &info) == 0 && S_ISDIR(info.st_mode)) {
        snprintf(ssh->directory, sizeof ssh->directory, "%s", directory);
    } else if (mkdtemp(own) != NULL) {
        snprintf(ssh->directory, sizeof ssh->directory, "%s", own);
        ssh->own_directory = true;
        if (ssh->user[0] != 0 && chown(own, ssh->uid, (gid_t)-1) != 0) {
            errno = 0; /* then each command connects by itself */
        }
    }
    return ssh;
}

void ssh_forget(struct ssh *ssh)
{
    struct master *master, *next;

    DL_FOREACH_SAFE(ssh->masters, master, next)
    {
        if (!master->retired) {
            master_retire(master);
        }
    }
}

void ssh_free(struct ssh *ssh)
{
    struct master *master, *next;

    if (ssh == NULL) {
        return;
    }
    DL_FOREACH_SAFE(ssh->masters, master, next)
    {
        assert(master->users == 0);
        master_free(master);
    }
    if (ssh->own_directory) {
        rmdir(ssh->directory);
    }
    free(ssh);
}

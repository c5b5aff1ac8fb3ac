/* Runs the login of one ssh master, tracks its progress, and backs off after a failure. */
#include "live/ssh/ssh_pool.h"

#include "live/request.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define SECOND_US INT64_C(1000000)
#define SYN_US    (5 * SECOND_US) /* give up connecting: SYN retransmissions are rare by then */

/* Delays after an ssh login that was cut off. sshd's penalties add up only if they come faster than
 * they expire: 1 s without an authentication attempt, 5 s after a failed one (sshd_config(5)). */
#define PAUSE_DROPPED_S 2
#define PAUSE_BROKEN_S  6

/* Back-off after the first, second and later consecutive refusals. This allows at most 4 logins in
 * 10 minutes; by default fail2ban bans at the fifth. */
static const int pause_refused_s[] = {10, 60, 300};

/* Errors of ssh that persist until a key or the configuration is changed. */
static const char *const refusals[] = {
    "Permission denied (",
    "Host key verification failed",
    "Too many authentication failures",
    "Unable to negotiate",
};

/* The ssh debug messages that mark the stages of a login. The LogVerbose option enables them. */
static const struct {
    const char *phrase;
    enum ssh_login_stage stage;
} progress[] = {
    {": Connecting to ", SSH_LOGIN_CONNECTING},
    {": Executing proxy ", SSH_LOGIN_PROXYING},
    {": Connection established", SSH_LOGIN_CONNECTED},
    {": Remote protocol version ", SSH_LOGIN_GREETED},
};

/* Returns the environment for ssh: the default environment, plus SSH_AUTH_SOCK if it is set. */
static const char *const *build_environment(void)
{
    static char agent[256];
    static const char *env[16];
    const char *const *common = spawn_default_environment();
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

/* Returns a hash that changes with the content or permissions of the key or of known_hosts. */
static int64_t hash_key_files(const struct ssh_endpoint *endpoint)
{
    const char *files[] = {
        endpoint->identity,
        endpoint->known_hosts != NULL ? endpoint->known_hosts : endpoint->ssh->known_hosts};
    struct stat info;
    int64_t hash = 0;

    for (size_t i = 0; i < sizeof files / sizeof files[0]; i++) {
        if (files[i] != NULL && stat(files[i], &info) == 0) {
            hash += (int64_t)info.st_ctim.tv_sec * SECOND_US + info.st_ctim.tv_nsec;
        }
    }
    return hash;
}

static void append_error(struct ssh_login *login, const char *line)
{
    size_t len = strlen(login->errors);

    if (len + strlen(line) + 2 > sizeof login->errors) {
        len /= 2; /* keep the first lines and the last, which matter most */
    }
    snprintf(login->errors + len, sizeof login->errors - len, "\n%s", line);
}

/* Extracts the address and port from "Connecting to server01 [192.0.2.1] port 22." */
static void parse_connected_address(struct ssh_login *login, const char *text)
{
    const char *begin = strchr(text, '['), *end = strstr(text, "] port ");

    if (begin != NULL && end != NULL && begin < end) {
        snprintf(login->address, sizeof login->address, "%.*s", (int)(end - begin - 1), begin + 1);
        login->port = (int)strtol(end + strlen("] port "), NULL, 10);
    }
}

/* Skips the prefix "file.c:function():line (pid=N): " that LogVerbose adds to a message. */
static const char *skip_log_prefix(const char *line)
{
    const char *origin = strstr(line, "():"), *end = strstr(line, "): ");

    return origin != NULL && end != NULL && origin < end ? end + strlen("): ") : line;
}

static void parse_log_line(struct ssh_login *login, const char *line)
{
    if (strncmp(line, "debug", strlen("debug")) != 0) {
        append_error(login, skip_log_prefix(line));
        return;
    }
    if (strstr(line, ": " SSH_DROP_NOTICE) != NULL) {
        append_error(login, SSH_DROP_NOTICE);
    }
    for (size_t i = 0; i < sizeof progress / sizeof progress[0]; i++) {
        const char *found = strstr(line, progress[i].phrase);

        if (found != NULL && progress[i].stage >= login->stage) {
            login->stage = progress[i].stage;
            parse_connected_address(login, found);
        }
    }
}

static void on_stderr(void *arg, const char *text, size_t len)
{
    struct ssh_master *master = arg;
    struct ssh_login *login = &master->endpoint->login;

    for (size_t i = 0; i < len && master == master->endpoint->connecting; i++) {
        if (text[i] == '\n') {
            login->line[login->line_len] = '\0';
            login->line_len = 0;
            parse_log_line(login, login->line);
        } else if (text[i] != '\r' && login->line_len < sizeof login->line - 1) {
            login->line[login->line_len++] = text[i];
        }
    }
}

/* setpriv --pdeathsig kills the ssh master if batond dies, even by SIGKILL. */
bool ssh_login_start(struct ssh_master *master, child_done_fn *done)
{
    struct ssh_endpoint *endpoint = master->endpoint;
    struct ssh_login *login = &endpoint->login;
    char path[sizeof master->path + 16];
    const char *const bound[] = {SSH_SETPRIV, "--pdeathsig", "KILL", "--", NULL};
    const char *const verbose = "-oLogVerbose=*:ssh_connect_direct():*,*:ssh_proxy_*connect():*,"
                                "*:kex_exchange_identification():*";
    const char *const own[] = {verbose, path, "-M", "-N", "--", endpoint->host, NULL};
    const char *const *parts[] = {bound, (const char *const *)endpoint->args.arg, own};
    const char *args[SSH_ARGS_MAX + 16] = {NULL};
    struct child_setup setup = {
        .program = {.argv = args, .env = build_environment()},
        .done = done,
        .arg = master,
        .on_stderr = on_stderr,
        .output_arg = master};
    int n = 0;

    *login = (struct ssh_login){.refusals = login->refusals, .files = hash_key_files(endpoint)};
    if (endpoint->ssh->directory[0] == '\0') {
        append_error(login, "no directory for ssh's control socket: make /tmp writable");
        return false;
    }
    snprintf(path, sizeof path, "-oControlPath=\"%s\"", master->path);
    for (int part = access(SSH_SETPRIV, X_OK) == 0 ? 0 : 1; part < 3; part++) {
        for (int i = 0; parts[part][i] != NULL; i++) {
            args[n++] = parts[part][i];
        }
    }
    unlink(master->path); /* a killed daemon may have left a stale socket */
    master->child =
        child_start(endpoint->ssh->live->children, &setup, login->errors, sizeof login->errors);
    return master->child != NULL;
}

bool ssh_login_is_stalled(const struct ssh_master *master)
{
    return master->endpoint->login.stage == SSH_LOGIN_CONNECTING &&
           live_uptime_us() - master->started_us >= SYN_US;
}

bool ssh_login_was_refused(const struct ssh_login *login)
{
    for (size_t i = 0; i < sizeof refusals / sizeof refusals[0]; i++) {
        if (strstr(login->errors, refusals[i]) != NULL) {
            return true;
        }
    }
    return false;
}

void ssh_login_back_off(struct ssh_endpoint *endpoint, const char *why)
{
    struct ssh_login *login = &endpoint->login;
    int last = sizeof pause_refused_s / sizeof pause_refused_s[0] - 1;
    int pause_s = 0;

    if (login->stage == SSH_LOGIN_GREETED) {
        pause_s = PAUSE_BROKEN_S;
    } else if (login->stage == SSH_LOGIN_CONNECTED) {
        pause_s = PAUSE_DROPPED_S;
    }
    if (why != NULL) {
        append_error(login, why);
    }
    if (ssh_login_was_refused(login)) {
        pause_s = pause_refused_s[login->refusals];
        login->refusals += login->refusals < last;
    }
    login->failed_us = live_uptime_us();
    login->pause_us = pause_s * SECOND_US;
}

int64_t ssh_login_delay_us(const struct ssh_endpoint *endpoint)
{
    const struct ssh_login *login = &endpoint->login;
    int64_t left_us = login->failed_us + login->pause_us - live_uptime_us();

    return left_us > 0 && login->files == hash_key_files(endpoint) ? left_us : 0;
}

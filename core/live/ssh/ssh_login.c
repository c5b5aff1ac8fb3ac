/* One login of a master: its progress, its failure, and the pause after that. */
#include "live/ssh/ssh_pool.h"

#include "live/request.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define SECOND_US INT64_C(1000000)
#define SYN_US    (5 * SECOND_US) /* the kernel's retransmissions become rare after this */

/* sshd's penalties add up only if they come faster than they expire: 1 s for a connection without
 * an attempt to authenticate, 5 s for one with a failed attempt (sshd_config(5)). */
#define PAUSE_DROPPED_S 2
#define PAUSE_BROKEN_S  6

/* After the first, second and later refusals in a row. No 10 minutes hold more than 4 logins, and
 * fail2ban's default is to ban at the fifth. */
static const int pause_refused_s[] = {10, 60, 300};

/* Errors that will come again until somebody changes a key or a configuration. */
static const char *const refusals[] = {
    "Permission denied (",
    "Host key verification failed",
    "Too many authentication failures",
    "Unable to negotiate",
};

/* The debug messages that the option LogVerbose selects below. */
static const struct {
    const char *phrase;
    enum ssh_login_stage stage;
} progress[] = {
    {": Connecting to ", SSH_LOGIN_CONNECTING},
    {": Executing proxy ", SSH_LOGIN_PROXYING},
    {": Connection established", SSH_LOGIN_CONNECTED},
    {": Remote protocol version ", SSH_LOGIN_GREETED},
};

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

/* Changes when the key or known_hosts is edited, replaced or given other permissions. */
static int64_t hash_files(const struct ssh_endpoint *endpoint)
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

static void add_error(struct ssh_login *login, const char *line)
{
    size_t len = strlen(login->errors);

    if (len + strlen(line) + 2 > sizeof login->errors) {
        len /= 2; /* the first lines and the last one say the most */
    }
    snprintf(login->errors + len, sizeof login->errors - len, "\n%s", line);
}

/* "Connecting to server01 [192.0.2.1] port 22." */
static void parse_address(struct ssh_login *login, const char *text)
{
    const char *begin = strchr(text, '['), *end = strstr(text, "] port ");

    if (begin != NULL && end != NULL && begin < end) {
        snprintf(login->address, sizeof login->address, "%.*s", (int)(end - begin - 1), begin + 1);
        login->port = (int)strtol(end + strlen("] port "), NULL, 10);
    }
}

/* With LogVerbose, a message begins with "file.c:function():line (pid=N): ". */
static const char *skip_origin(const char *line)
{
    const char *origin = strstr(line, "():"), *end = strstr(line, "): ");

    return origin != NULL && end != NULL && origin < end ? end + strlen("): ") : line;
}

static void parse_line(struct ssh_login *login, const char *line)
{
    if (strncmp(line, "debug", strlen("debug")) != 0) {
        add_error(login, skip_origin(line));
        return;
    }
    for (size_t i = 0; i < sizeof progress / sizeof progress[0]; i++) {
        const char *found = strstr(line, progress[i].phrase);

        if (found != NULL && progress[i].stage >= login->stage) {
            login->stage = progress[i].stage;
            parse_address(login, found);
        }
    }
}

static void on_errors(void *arg, const char *text, size_t len)
{
    struct ssh_master *master = arg;
    struct ssh_login *login = &master->endpoint->login;

    for (size_t i = 0; i < len && master == master->endpoint->connecting; i++) {
        if (text[i] == '\n') {
            login->line[login->line_len] = '\0';
            login->line_len = 0;
            parse_line(login, login->line);
        } else if (text[i] != '\r' && login->line_len < sizeof login->line - 1) {
            login->line[login->line_len++] = text[i];
        }
    }
}

/* The master dies with us, also when we are killed: nobody would end it then. */
bool ssh_login_start(struct ssh_master *master, child_done_fn *done)
{
    struct ssh_endpoint *endpoint = master->endpoint;
    struct ssh_login *login = &endpoint->login;
    char path[sizeof master->path + 16];
    const char *const bound[] = {SSH_SETPRIV, "--pdeathsig", "KILL", "--", NULL};
    const char *const verbose = "-oLogVerbose=*:ssh_connect_direct():*,*:ssh_proxy_*connect():*,"
                                "*:kex_exchange_identification():*";
    const char *const own[] = {verbose, path, "-M", "-N", "--", endpoint->host, NULL};
    const char *const *parts[] = {bound, (const char *const *)endpoint->words.word, own};
    const char *words[SSH_WORDS_MAX + 16] = {NULL};
    struct child_setup setup = {
        .program = {.argv = words, .env = environment()},
        .done = done,
        .arg = master,
        .heard_errors = on_errors,
        .heard_arg = master};
    int n = 0;

    *login = (struct ssh_login){.refusals = login->refusals, .files = hash_files(endpoint)};
    if (endpoint->ssh->directory[0] == '\0') {
        add_error(login, "no directory for its control socket: make /tmp writable");
        return false;
    }
    snprintf(path, sizeof path, "-oControlPath=\"%s\"", master->path);
    for (int part = access(SSH_SETPRIV, X_OK) == 0 ? 0 : 1; part < 3; part++) {
        for (int i = 0; parts[part][i] != NULL; i++) {
            words[n++] = parts[part][i];
        }
    }
    unlink(master->path); /* of a daemon that was killed */
    master->child =
        child_start(endpoint->ssh->children, &setup, login->errors, sizeof login->errors);
    return master->child != NULL;
}

bool ssh_login_is_unanswered(const struct ssh_master *master)
{
    return master->endpoint->login.stage == SSH_LOGIN_CONNECTING &&
           live_now_us() - master->started_us >= SYN_US;
}

static bool was_refused(const struct ssh_login *login)
{
    for (size_t i = 0; i < sizeof refusals / sizeof refusals[0]; i++) {
        if (strstr(login->errors, refusals[i]) != NULL) {
            return true;
        }
    }
    return false;
}

void ssh_login_fail(struct ssh_endpoint *endpoint, const char *why)
{
    struct ssh_login *login = &endpoint->login;
    int last = sizeof pause_refused_s / sizeof pause_refused_s[0] - 1;
    int pause_s = login->stage == SSH_LOGIN_GREETED     ? PAUSE_BROKEN_S
                  : login->stage == SSH_LOGIN_CONNECTED ? PAUSE_DROPPED_S
                                                        : 0;

    if (why != NULL) {
        add_error(login, why);
    }
    if (was_refused(login)) {
        pause_s = pause_refused_s[login->refusals];
        login->refusals += login->refusals < last;
    }
    login->failed_us = live_now_us();
    login->pause_us = pause_s * SECOND_US;
}

int64_t ssh_login_pause_left_us(const struct ssh_endpoint *endpoint)
{
    const struct ssh_login *login = &endpoint->login;
    int64_t left_us = login->failed_us + login->pause_us - live_now_us();

    return left_us > 0 && login->files == hash_files(endpoint) ? left_us : 0;
}

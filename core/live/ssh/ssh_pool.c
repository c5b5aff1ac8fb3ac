#include "live/ssh/ssh_pool.h"

#include "live/request.h"
#include "live/ssh/mux_keepalive.h"

#include <assert.h>
#include <errno.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <utlist.h>

#define SESSIONS_MAX 10       /* of one master: sshd's default for MaxSessions */
#define MASTERS_MAX  64       /* of one endpoint */
#define SYN_US       1000000  /* at the end, for the answer to a SYN */
#define IDLE_US      60000000 /* then a master other than the primary one is closed */
#define RETRY_US     2000000  /* from a failed login to one that only adds sessions */
#define EXIT_US      3000000  /* at the end, for all logins in progress together */
#define TICK_S       2        /* between two keepalives of a master */
#define TICKS_MAX    3        /* without an answer; then the connection is lost */
#define POLL_MIN_US  2000     /* for the control socket, which appears after authentication */

static void schedule_turn(struct ssh_endpoint *endpoint, int64_t delay_us)
{
    event_add(endpoint->turn, &(struct timeval){delay_us / 1000000, delay_us % 1000000});
}

/* ---- Masters ------------------------------------------------------------------------- */

static void master_free(struct ssh_master *master)
{
    assert(master->users == 0);
    child_stop(master->child);
    mux_keepalive_free(master->keepalive);
    unlink(master->path);
    free(master);
}

static void master_retire(struct ssh_master *master)
{
    master->retired = true;
    unlink(master->path);
    schedule_turn(master->endpoint, 0);
}

/* Its channels end at once. */
static void master_abort(struct ssh_master *master)
{
    child_stop(master->child);
    master->child = NULL;
    master_retire(master);
}

static int count_sessions(const struct ssh_master *master)
{
    return master->users + (master->keepalive != NULL);
}

static bool is_primary(const struct ssh_master *master)
{
    const struct ssh_master *first = master->endpoint->masters;

    while (first != NULL && first->retired) {
        first = first->next;
    }
    return master == first;
}

static struct ssh_master *find_keepalive(const struct ssh_endpoint *endpoint)
{
    struct ssh_master *master = endpoint->masters;

    while (master != NULL && (master->retired || master->keepalive == NULL)) {
        master = master->next;
    }
    return master;
}

void ssh_master_leave(struct ssh_master *master)
{
    assert(master->users > 0);
    master->users--;
    master->used_us = live_now_us();
    schedule_turn(master->endpoint, 0);
}

/* sshd's MaxSessions is lower than its default, or commands that were given up still hold sessions
 * there. A master that can run nothing is replaced, unless MaxSessions is 1 and its keepalive
 * channel is that one. */
void ssh_master_refused(struct ssh_master *master)
{
    struct ssh_endpoint *endpoint = master->endpoint;

    master->sessions_max = count_sessions(master);
    if (!master->retired && master->users == 0) {
        if (!master->worked && master->keepalive == NULL && endpoint->connecting == NULL) {
            ssh_login_fail(endpoint, "sshd opened no session: check MaxSessions in sshd_config");
        }
        if (master->worked || master->keepalive == NULL) {
            master_retire(master);
        } else {
            endpoint->one_session = true;
        }
    }
    schedule_turn(endpoint, 0);
}

/* ---- Waiters ------------------------------------------------------------------------- */

static void dequeue(struct ssh_endpoint *endpoint, struct ssh_waiter *waiter)
{
    if (waiter->queued) {
        DL_DELETE(endpoint->waiters, waiter);
        waiter->queued = waiter->due = false;
    }
}

static bool suits(const struct ssh_master *master, const struct ssh_waiter *waiter)
{
    return !master->retired && master->started_us >= waiter->login_after_us &&
           (waiter->need != SSH_NEED_CONNECTION ||
            (!master->used &&
             (!master->endpoint->probed || master != find_keepalive(master->endpoint))));
}

/* False: one of the open masters will serve the waiter sooner or later. */
static bool depends_on_login(const struct ssh_endpoint *endpoint, const struct ssh_waiter *waiter)
{
    const struct ssh_master *master;

    if (waiter->need == SSH_NEED_ANSWER) {
        master = find_keepalive(endpoint);
        return master == NULL || master->slow;
    }
    DL_FOREACH(endpoint->masters, master)
    {
        if (suits(master, waiter) && master->sessions_max > (master->keepalive != NULL)) {
            return false;
        }
    }
    return true;
}

/* A callback may add and remove waiters, so those that are due are marked first. */
static void finish_waiters(struct ssh_endpoint *endpoint, bool answered)
{
    struct ssh_waiter *waiter;

    DL_FOREACH(endpoint->waiters, waiter)
    {
        waiter->due =
            answered ? waiter->need == SSH_NEED_ANSWER : depends_on_login(endpoint, waiter);
    }
    for (;;) {
        DL_SEARCH_SCALAR(endpoint->waiters, waiter, due, true);
        if (waiter == NULL) {
            return;
        }
        dequeue(endpoint, waiter);
        waiter->done(waiter, answered);
    }
}

/* False: the waiter has a use for another master. */
static bool serve_waiter(struct ssh_endpoint *endpoint, struct ssh_waiter *waiter)
{
    struct ssh_master *master;

    if (waiter->need == SSH_NEED_ANSWER) {
        master = find_keepalive(endpoint);
        if (master != NULL) {
            mux_keepalive_send(master->keepalive);
        }
        return !depends_on_login(endpoint, waiter);
    }
    DL_FOREACH(endpoint->masters, master)
    {
        if (suits(master, waiter) && !master->slow &&
            count_sessions(master) < master->sessions_max && waiter->start(waiter, master)) {
            master->users++;
            master->used = true;
            master->retired = waiter->need == SSH_NEED_CONNECTION;
            dequeue(endpoint, waiter);
            return true;
        }
    }
    return false;
}

void ssh_endpoint_enqueue(struct ssh_endpoint *endpoint, struct ssh_waiter *waiter)
{
    assert(!waiter->queued);
    waiter->queued = true;
    DL_APPEND(endpoint->waiters, waiter);
    endpoint->probed = endpoint->probed || waiter->need == SSH_NEED_ANSWER;
    schedule_turn(endpoint, 0);
}

void ssh_endpoint_suspect(struct ssh_endpoint *endpoint)
{
    struct ssh_master *master = find_keepalive(endpoint);

    if (master != NULL && mux_keepalive_is_pending(master->keepalive)) {
        master->slow = true;
        schedule_turn(endpoint, 0);
    }
}

/* ---- Logins -------------------------------------------------------------------------- */

static void fail_login(struct ssh_endpoint *endpoint, const char *why)
{
    master_free(endpoint->connecting);
    endpoint->connecting = NULL;
    ssh_login_fail(endpoint, why);
    schedule_turn(endpoint, 0);
    finish_waiters(endpoint, false);
}

static void complete_login(struct ssh_endpoint *endpoint)
{
    struct ssh_master *master = endpoint->connecting;

    endpoint->connecting = NULL;
    endpoint->login.refusals = 0;
    master->used_us = live_now_us();
    DL_APPEND(endpoint->masters, master);
    schedule_turn(endpoint, 0);
    finish_waiters(endpoint, true);
}

static void on_master_ended(void *arg, const struct child_result *result)
{
    struct ssh_master *master = arg;

    (void)result;
    master->child = NULL;
    if (master == master->endpoint->connecting) {
        fail_login(master->endpoint, NULL);
    } else {
        master_retire(master);
    }
}

static void on_keepalive(void *arg, bool answered)
{
    struct ssh_master *master = arg;
    struct ssh_endpoint *endpoint = master->endpoint;

    if (master == endpoint->connecting && answered) {
        complete_login(endpoint);
    } else if (master == endpoint->connecting) {
        fail_login(endpoint, "sshd opened no session: check its log, and MaxSessions");
    } else if (answered) {
        if (master->slow) {
            schedule_turn(endpoint, 0);
        }
        master->slow = false;
        master->unanswered = 0;
        finish_waiters(endpoint, true);
    } else {
        master_retire(master);
    }
}

static void begin_login(struct ssh_endpoint *endpoint)
{
    struct ssh_master *master = endpoint->connecting = calloc(1, sizeof *master);

    master->endpoint = endpoint;
    master->sessions_max = SESSIONS_MAX;
    master->started_us = live_now_us();
    snprintf(
        master->path, sizeof master->path, "%.*s/ssh-%d", SSH_SOCKET_PATH_MAX - 16,
        endpoint->ssh->directory, ++endpoint->ssh->last_socket);
    if (!ssh_login_start(master, on_master_ended)) {
        fail_login(endpoint, NULL);
    }
}

/* The keepalive channel is opened before any command can take the last session. If the older
 * connection is still silent although a whole login has succeeded, it is broken. */
static void poll_login(struct ssh_endpoint *endpoint)
{
    struct ssh_master *master = endpoint->connecting, *older = find_keepalive(endpoint);

    if (ssh_login_is_unanswered(master)) {
        fail_login(endpoint, "Connection timed out");
        return;
    }
    if (master->keepalive != NULL || access(master->path, F_OK) != 0) {
        return;
    }
    if (older != NULL && older->slow) {
        master_abort(older);
    }
    if (endpoint->one_session && find_keepalive(endpoint) != NULL) {
        complete_login(endpoint);
        return;
    }
    /* A failure is this machine's own, such as a lack of descriptors: the next poll tries again. */
    master->keepalive = mux_keepalive_new(
        children_base(endpoint->ssh->children), master->path, on_keepalive, master);
}

/* Some waiter has a use for another master. Returns the time until the next attempt. */
static int64_t request_login(struct ssh_endpoint *endpoint)
{
    int64_t wait_us = ssh_login_pause_left_us(endpoint);
    const struct ssh_waiter *waiter = endpoint->waiters;
    const struct ssh_master *master;
    int count;

    if (wait_us > 0) {
        finish_waiters(endpoint, false);
        return wait_us;
    }
    while (waiter != NULL && !depends_on_login(endpoint, waiter)) {
        waiter = waiter->next;
    }
    DL_COUNT(endpoint->masters, master, count);
    if (count >= MASTERS_MAX ||
        (waiter == NULL && live_now_us() - endpoint->login.failed_us < RETRY_US)) {
        return RETRY_US;
    }
    begin_login(endpoint);
    return POLL_MIN_US;
}

/* ---- Endpoints ----------------------------------------------------------------------- */

/* One spare master is kept for the next burst of commands, and those that were used in the last
 * minute. */
static void close_unused_masters(struct ssh_endpoint *endpoint)
{
    struct ssh_master *master, *next;
    bool has_spare = false;

    DL_FOREACH_SAFE(endpoint->masters, master, next)
    {
        bool spare = !master->retired && master->users == 0 && master != find_keepalive(endpoint) &&
                     !is_primary(master);

        if ((master->retired && master->users == 0) ||
            (spare &&
             ((has_spare && !master->used) || live_now_us() - master->used_us >= IDLE_US))) {
            DL_DELETE(endpoint->masters, master);
            master_free(master);
        }
        has_spare = has_spare || spare;
    }
}

static void on_turn(evutil_socket_t fd, short what, void *arg)
{
    struct ssh_endpoint *endpoint = arg;
    struct ssh_waiter *waiter, *next;
    bool wants_master = false;
    int64_t delay_us = IDLE_US;

    (void)fd;
    (void)what;
    if (endpoint->connecting != NULL) {
        poll_login(endpoint);
    }
    DL_FOREACH_SAFE(endpoint->waiters, waiter, next)
    {
        wants_master = !serve_waiter(endpoint, waiter) || wants_master;
    }
    close_unused_masters(endpoint);
    if (endpoint->connecting != NULL) {
        delay_us = POLL_MIN_US + (live_now_us() - endpoint->connecting->started_us) / 32;
    } else if (wants_master) {
        delay_us = request_login(endpoint);
    }
    if (!event_pending(endpoint->turn, EV_TIMEOUT, NULL)) {
        schedule_turn(endpoint, delay_us);
    }
}

static void on_keepalive_tick(evutil_socket_t fd, short what, void *arg)
{
    const struct ssh_endpoint *endpoint = arg;

    (void)fd;
    (void)what;
    for (struct ssh_master *master = endpoint->masters; master != NULL; master = master->next) {
        if (master->keepalive != NULL && !mux_keepalive_is_pending(master->keepalive)) {
            mux_keepalive_send(master->keepalive);
        } else if (master->keepalive != NULL && ++master->unanswered == TICKS_MAX) {
            master_abort(master);
        }
    }
}

static char *copy_or_null(const char *text)
{
    return text != NULL ? strdup(text) : NULL;
}

static void add_program(const struct ssh *ssh, struct ssh_words *words)
{
    const char *as[] = {SSH_SETPRIV,     "--reuid",     ssh->user, "--regid", ssh->group,
                        "--init-groups", "--pdeathsig", "KILL",    "--"};

    for (size_t i = 0; ssh->user[0] != 0 && i < sizeof as / sizeof as[0]; i++) {
        ssh_words_add(words, as[i]);
    }
    ssh_words_add(words, "ssh");
}

static const char *host_of(const struct config_node *node)
{
    return node->ssh.host != NULL ? node->ssh.host : node->address;
}

char *ssh_format_endpoint(const struct config_node *node)
{
    struct ssh_words words = {0};
    char *key;

    ssh_words_add_login(&words, node);
    ssh_words_add(&words, host_of(node));
    ssh_words_add(&words, node->ssh.powershell ? "powershell" : "sh");
    key = ssh_quote((const char *const *)words.word);
    ssh_words_free(&words);
    return key;
}

struct ssh_endpoint *ssh_endpoint_acquire(struct ssh *ssh, const struct config_node *node)
{
    char *key = ssh_format_endpoint(node);
    struct ssh_endpoint *endpoint;

    HASH_FIND_STR(ssh->endpoints, key, endpoint);
    if (endpoint != NULL) {
        free(key);
    } else {
        endpoint = calloc(1, sizeof *endpoint);
        endpoint->ssh = ssh;
        endpoint->key = key;
        add_program(ssh, &endpoint->words);
        ssh_words_add_login(&endpoint->words, node);
        endpoint->host = strdup(host_of(node));
        endpoint->known_hosts = copy_or_null(node->ssh.known_hosts);
        endpoint->identity = copy_or_null(node->ssh.identity);
        endpoint->port = node->ssh.port;
        endpoint->windows = node->ssh.powershell;
        endpoint->turn = event_new(children_base(ssh->children), -1, 0, on_turn, endpoint);
        endpoint->tick =
            event_new(children_base(ssh->children), -1, EV_PERSIST, on_keepalive_tick, endpoint);
        event_add(endpoint->tick, &(struct timeval){TICK_S, 0});
        HASH_ADD_KEYPTR(hh, ssh->endpoints, key, strlen(key), endpoint);
    }
    endpoint->references++;
    return endpoint;
}

void ssh_endpoint_release(struct ssh_endpoint *endpoint, struct ssh_waiter *waiter)
{
    dequeue(endpoint, waiter);
    assert(endpoint->references > 0);
    endpoint->references--;
}

static void endpoint_free(struct ssh_endpoint *endpoint)
{
    struct ssh_master *master, *next;

    assert(endpoint->references == 0);
    if (endpoint->connecting != NULL) {
        master_free(endpoint->connecting);
    }
    DL_FOREACH_SAFE(endpoint->masters, master, next)
    {
        master_free(master);
    }
    HASH_DEL(endpoint->ssh->endpoints, endpoint);
    event_free(endpoint->turn);
    event_free(endpoint->tick);
    ssh_words_free(&endpoint->words);
    free(endpoint->key);
    free(endpoint->host);
    free(endpoint->known_hosts);
    free(endpoint->identity);
    free(endpoint);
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

/* The masters' sockets are in the state directory, or under /tmp if its path is too long for a
 * socket. Root runs ssh as the daemon's user, whose keys and known hosts it needs. */
void *ssh_create(struct live *live)
{
    const char *directory = live_config(live)->state_directory;
    struct ssh *ssh = calloc(1, sizeof *ssh);
    char own[] = "/tmp/baton-XXXXXX";
    struct stat info;

    ssh->children = live_children(live);
    find_user(ssh, geteuid() == 0 ? live_config(live)->user : NULL);
    if (ssh->user[0] == 0 && directory != NULL && strlen(directory) <= SSH_SOCKET_PATH_MAX - 16 &&
        strchr(directory, '%') == NULL && stat(directory, &info) == 0 && S_ISDIR(info.st_mode)) {
        snprintf(ssh->directory, sizeof ssh->directory, "%s", directory);
    } else if (mkdtemp(own) != NULL) {
        /* The user gets a subdirectory: in /tmp he could replace his own by a symbolic link. */
        snprintf(ssh->directory, sizeof ssh->directory, "%s/ssh", own);
        ssh->own_directory = true;
        if (mkdir(ssh->directory, 0700) != 0 || chown(ssh->directory, ssh->uid, (gid_t)-1) != 0 ||
            chmod(own, 0711) != 0) {
            errno = 0; /* ssh then says that it can't make its socket */
        }
    }
    return ssh;
}

static void mark_configured(struct ssh *ssh, const struct config_node *node)
{
    char *key = ssh_format_endpoint(node);
    struct ssh_endpoint *endpoint;

    HASH_FIND_STR(ssh->endpoints, key, endpoint);
    if (endpoint != NULL && node->transport == CONFIG_SSH) {
        endpoint->configured = true;
    }
    free(key);
}

/* A login that was refused is tried again at once. The masters of a login that is gone end with
 * their last channel. */
void ssh_reload(void *state, const struct config *config)
{
    struct ssh *ssh = state;
    struct ssh_endpoint *endpoint, *next;

    for (int g = 0; g < config->n_groups; g++) {
        for (int n = 0; n < config->group[g].n_nodes; n++) {
            mark_configured(ssh, &config->group[g].node[n]);
        }
    }
    HASH_ITER(hh, ssh->endpoints, endpoint, next)
    {
        for (struct ssh_master *master = endpoint->masters; master != NULL && !endpoint->configured;
             master = master->next) {
            master_retire(master);
        }
        endpoint->configured = false;
        endpoint->login.pause_us = 0;
        schedule_turn(endpoint, 0);
        if (endpoint->references == 0 && endpoint->masters == NULL &&
            endpoint->connecting == NULL && endpoint->login.refusals == 0) {
            endpoint_free(endpoint);
        }
    }
}

/* The event loop has ended, so the stage is the last one known. A SYN that has been unanswered for
 * a second is taken to stay so. */
static void await_login(const struct ssh_endpoint *endpoint, int64_t end_us)
{
    const struct ssh_master *master = endpoint->connecting;

    if (endpoint->login.stage == SSH_LOGIN_CONNECTING && master->started_us + SYN_US < end_us) {
        end_us = master->started_us + SYN_US;
    }
    while (access(master->path, F_OK) != 0 && live_now_us() < end_us) {
        usleep(POLL_MIN_US);
    }
}

void ssh_destroy(void *state)
{
    struct ssh *ssh = state;
    struct ssh_endpoint *endpoint, *next;
    int64_t end_us = live_now_us() + EXIT_US;

    HASH_ITER(hh, ssh->endpoints, endpoint, next)
    {
        if (endpoint->connecting != NULL) {
            await_login(endpoint, end_us);
        }
        endpoint_free(endpoint);
    }
    if (ssh->own_directory) {
        rmdir(ssh->directory);
        *strrchr(ssh->directory, '/') = '\0';
        rmdir(ssh->directory);
    }
    free(ssh);
}

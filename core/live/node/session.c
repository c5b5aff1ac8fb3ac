#include "live/node/session.h"

#include "base/text.h"
#include "live/exec/child.h"
#include "live/node/node_script.h"
#include "live/node/operation.h"
#include "live/node/transport.h"
#include "live/request.h"
#include "live/windows/wsman/wsman.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <utlist.h>

#define START_MS 60000 /* timeout for the login and the script's startup */
/* An urgent job waits for a shell session that is starting only if it began this recently. */
#define RECENT_MS     1000
#define DRAIN_MS      2000  /* wait for a cancelled job's response, to reuse its session */
#define LOGIN_TEST_MS 60000 /* idle timeout of a session opened to test the login */
/* A session of this age gets a successor, which limits memory use and stale privileges. The old one
 * works until the new one is ready, but not beyond twice this age. */
#define SESSION_AGE_MAX_MS 3600000
#define DISPATCH_MS        50        /* interval for assigning waiting jobs to sessions */
#define GRACE_MS           1000      /* maximum time from SIGTERM to the deadline */
#define NOISE_MAX          (1 << 20) /* limit on a node's output outside of responses */
#define ERRORS_MAX         8192      /* bytes of output kept if the script fails to start */

/* A burst of short jobs is not worth more sessions than this. Further ones are opened only if no
 * session has become free for STALL_MS, or one by one if a job has used up half of its time. */
#define EAGER_MAX               8
#define STALL_MS                200

#define TRANSPORT_ROW(ID, name) &name##_transport,
static const struct transport *const transports[CONFIG_TRANSPORT_COUNT] = {
    CONFIG_TRANSPORTS(TRANSPORT_ROW)};

enum session_state {
    SESSION_STARTING = 0,
    SESSION_IDLE,
    SESSION_BUSY,
};

struct session {
    struct channel channel; /* must be first, so that pointers can be cast */
    struct session_pool *pool;
    enum session_state state;
    struct session_job *job; /* current job; NULL if idle or if the job was cancelled */
    struct frame_response response;
    struct node_clock clock;
    struct event *timer;
    int64_t opened_ms, sent_ms;
    bool has_leaked; /* a failed command may have left files open; the session counts as old */
    bool is_open, used;
    char error[1024]; /* error that ended the session, or "" */
    bool unread;      /* after an error: the script certainly did not start the job */
    struct session *prev, *next;
};

struct session_pool {
    struct sessions *all;
    char *key;
    char node[GROUP_NAME_MAX];
    const struct transport *transport;
    const struct node_script *script;
    bool sudo;
    struct session *sessions; /* oldest first; older sessions are preferred for jobs */
    struct session_job *waiting;
    int64_t start_failed_ms;
    int64_t sent_ms;       /* when a job was last sent */
    char start_error[256]; /* error of the most recent session startup, or "" */
    struct event *dispatch_timer;
    UT_hash_handle hh;
};

struct sessions {
    struct live *live;
    void *transport_state[CONFIG_TRANSPORT_COUNT];
    struct session_pool *pools;
    struct operation_scope *scopes;
};

static int64_t session_now_ms(void)
{
    return live_uptime_us() / 1000;
}

static void link_job(struct session_pool *pool, struct session_job *job)
{
    job->pool = pool;
    job->failed = false;
    DL_APPEND(pool->waiting, job);
    event_active(pool->dispatch_timer, EV_TIMEOUT, 0);
}

static void unlink_job(struct session_job *job)
{
    if (job->pool != NULL) {
        DL_DELETE(job->pool->waiting, job);
    }
    if (job->session != NULL) {
        job->session->job = NULL;
        job->session->response.on_stdout = NULL;
    }
    job->pool = NULL;
    job->session = NULL;
}

/* Fails the queued jobs whose `failed` flag is set. The scan restarts after each callback, which
 * may change the queue. */
static void fail_marked_jobs(struct session_pool *pool, const char *error)
{
    for (struct session_job *job = pool->waiting; job != NULL;) {
        if (job->failed) {
            unlink_job(job);
            job->done(job, NULL, error);
            job = pool->waiting;
        } else {
            job = job->next;
        }
    }
}

static int count_sessions(const struct session_pool *pool, enum session_state state)
{
    int count = 0;

    for (const struct session *one = pool->sessions; one != NULL; one = one->next) {
        count += one->state == state;
    }
    return count;
}

/* ---- One session ---- */

static void close_session(struct session *session, bool abandoned)
{
    struct session_pool *pool = session->pool;

    assert(session->job == NULL);
    DL_DELETE(pool->sessions, session);
    if (session->is_open) {
        pool->transport->close(&session->channel, abandoned);
    }
    event_active(pool->dispatch_timer, EV_TIMEOUT, 0);
    event_free(session->timer);
    frame_response_fini(&session->response);
    free(session);
}

/* Records the session's first error, to be handled in the next event loop iteration. */
__attribute__((format(printf, 2, 3))) static void set_error(
    struct session *session, const char *format, ...)
{
    if (session->error[0] == '\0') {
        TEXT_FORMAT_ARGUMENTS(session->error, sizeof session->error, format);
    }
    event_active(session->timer, EV_TIMEOUT, 0);
}

static void on_output(struct channel *channel, int stream, const char *data, size_t len)
{
    struct session *session = (struct session *)channel;
    struct frame_response *response = &session->response;

    frame_parse_response(response, stream, data, len);
    response->noise_len += session->state == SESSION_STARTING ? len : 0;
    if (channel->expects_data && response->stream[0].ended &&
        (response->stream[1].ended || !session->pool->script->ends_stderr)) {
        channel->expects_data = false;
        response->stream[1].ended = true;
        event_active(session->timer, EV_TIMEOUT, 0);
    } else if (response->noise_len > NOISE_MAX) {
        set_error(
            session, "%s sent more than 1 MiB outside of a response: check its login scripts",
            session->pool->node);
    }
}

static void on_ended(struct channel *channel, int code, const char *error, bool unread)
{
    struct session *session = (struct session *)channel;
    const struct session_pool *pool = session->pool;
    struct frame_output *err =
        session->response.err.len > 0 ? &session->response.err : &session->response.out;
    char line[200];

    session->unread = !session->response.begun && (unread || error == NULL);
    if (error != NULL) {
        set_error(session, "%s", error);
    } else if (session->state != SESSION_STARTING) {
        set_error(
            session, "%s on %s ended during the command, with exit %d", pool->script->name,
            pool->node, code);
    } else {
        channel->denied = true; /* for example by sudo */
        wsman_convert_clixml(&err->text, &err->len);
        child_last_line(err->text, err->len, line, sizeof line);
        set_error(
            session, "%s failed to start on %s: exit %d%s%s%s %s", pool->script->name, pool->node,
            code, line[0] != '\0' ? ": " : "", line,
            line[0] != '\0' && line[strlen(line) - 1] == '.' ? "" : ".",
            pool->script->advise(code));
    }
}

/* Ends the idle time of the newest idle session, if there is one. */
static void expire_spare_session(struct session_pool *pool)
{
    struct session *spare = NULL;

    for (struct session *one = pool->sessions; one != NULL; one = one->next) {
        spare = one->state == SESSION_IDLE ? one : spare;
    }
    if (spare != NULL) {
        event_active(spare->timer, EV_TIMEOUT, 0);
    }
}

/* Closes a failed session. An idle session may have died unnoticed; its job is then retried, unless
 * the job modifies the node and may have started. If a session fails to start, the waiting jobs
 * fail too, unless another session can run them: the node may limit the number of sessions.
 * If the pool's own sessions use up that limit, one makes room for a test of the login. */
static void close_failed_session(struct session *session)
{
    struct session_pool *pool = session->pool;
    struct session_job *job = session->job;
    bool abandoned = job != NULL && job->request.changes && !session->unread;

    if (job != NULL) {
        unlink_job(job);
        if (session->used && !session->response.begun && !abandoned) {
            link_job(pool, job);
        } else {
            job->done(job, &session->response, session->error);
        }
    } else if (session->state == SESSION_STARTING) {
        int others = count_sessions(pool, SESSION_IDLE) + count_sessions(pool, SESSION_BUSY);
        bool can_make_room;

        /* Count sessions that are still starting, because the node may refuse one session before
         * the others are ready. Ignore much newer ones, or jobs for a dead node would never
         * fail. */
        for (const struct session *one = pool->sessions; one != NULL; one = one->next) {
            others += one->state == SESSION_STARTING && one->error[0] == '\0' &&
                      one->opened_ms < session->opened_ms + RECENT_MS;
        }
        can_make_room = session->channel.is_full && others > 1;
        if (can_make_room && session->channel.new_login) {
            expire_spare_session(pool);
        }
        pool->start_failed_ms = session_now_ms();
        text_copy(pool->start_error, sizeof pool->start_error, session->error);
        DL_FOREACH(pool->waiting, job)
        {
            job->failed = others == 0 || (job->new_login && !can_make_room);
            job->denied = job->failed && session->channel.denied;
            job->account_refused = job->failed && session->channel.account_refused;
        }
        fail_marked_jobs(pool, session->error);
    }
    close_session(session, abandoned);
}

static bool is_old(const struct session *session)
{
    return session->has_leaked || session_now_ms() - session->opened_ms >= SESSION_AGE_MAX_MS;
}

/* Returns a session that is not old, and is ready unless `may_be_starting`; or NULL. */
static const struct session *find_successor(const struct session_pool *pool, bool may_be_starting)
{
    const struct session *one = pool->sessions;

    while (one != NULL && (is_old(one) || (!may_be_starting && one->state == SESSION_STARTING))) {
        one = one->next;
    }
    return one;
}

static void close_old_sessions(struct session_pool *pool)
{
    struct session *one, *next;

    DL_FOREACH_SAFE(pool->sessions, one, next)
    {
        if (one->state == SESSION_IDLE && is_old(one)) {
            close_session(one, false);
        }
    }
}

static void open_successor(struct session_pool *pool, const struct session_job *job);

static void handle_response(struct session *session)
{
    struct session_pool *pool = session->pool;
    struct session_job *job = session->job;
    struct frame_response *response = &session->response;
    int spare_ms = job != NULL && job->new_login ? LOGIN_TEST_MS : pool->script->spare_ms;
    bool retires;

    if (job != NULL && pool->script->leaks && job->request.changes && response->code == 1) {
        session->has_leaked = true;
        open_successor(pool, job);
    }
    retires = session->error[0] != '\0' ||
              (is_old(session) && find_successor(pool, false) != NULL) ||
              session_now_ms() - session->opened_ms >= (int64_t)2 * SESSION_AGE_MAX_MS;
    if (!retires && !is_old(session)) {
        close_old_sessions(pool);
    }
    operation_update_clock(
        &session->clock, response->uptime_ms, session->sent_ms, session_now_ms());
    session->used = session->state == SESSION_BUSY;
    if (job != NULL) {
        unlink_job(job);
        job->login = session->channel.login;
        if (operation_sync_number(
                pool->all->scopes, job->request.scope, response->newest, session_now_ms()) &&
            response->status == FRAME_SUPERSEDED) {
            link_job(pool, job);
        } else {
            job->done(job, response, NULL);
        }
    }
    if (retires ||
        (pool->waiting == NULL && count_sessions(pool, SESSION_IDLE) >= pool->script->idle_max)) {
        close_session(session, false);
        return;
    }
    session->state = SESSION_IDLE;
    util_set_timer_ms(session->timer, pool->sessions == session ? pool->script->idle_ms : spare_ms);
    event_active(pool->dispatch_timer, EV_TIMEOUT, 0);
}

/* Handles a complete response, an error, or the session's timeout. */
static void on_session_event(evutil_socket_t fd, short what, void *arg)
{
    struct session *session = arg;
    const struct session_pool *pool = session->pool;
    bool starting = session->state == SESSION_STARTING;
    bool answered = session->state != SESSION_IDLE && !session->channel.expects_data;

    (void)fd;
    (void)what;
    event_del(session->timer);
    if (starting && !answered) {
        set_error(
            session, "%s on %s did not start within %d s: is the node overloaded?",
            pool->script->name, pool->node, START_MS / 1000);
    } else if (starting && session->response.code != FRAME_PROTOCOL) {
        set_error(
            session,
            "%s answered with an unknown protocol: does Baton's key have a forced command there?",
            pool->node);
    }
    if (answered && !(starting && session->error[0] != '\0')) {
        handle_response(session);
    } else {
        close_failed_session(session);
    }
}

/* Writes `text` to the session's stdin, then wipes and frees it. */
static void write_stdin(struct session *session, char *text)
{
    session->sent_ms = session_now_ms();
    session->channel.expects_data = true;
    if (!session->is_open ||
        !session->pool->transport->write(&session->channel, text, strlen(text))) {
        session->unread = true;
        set_error(
            session, "can't write to the session on %s: its stdin is closed", session->pool->node);
    }
    frame_free_string(text);
}

static void open_session(struct session_pool *pool, const struct config_node *node, bool new_login)
{
    struct session *session = calloc(1, sizeof *session);

    pool->start_error[0] = '\0';
    session->pool = pool;
    session->opened_ms = session_now_ms();
    session->channel = (struct channel){
        .command = pool->sudo ? pool->script->sudo_command : pool->script->command,
        .new_login = new_login,
        .on_data = on_output,
        .on_end = on_ended,
    };
    session->timer = evtimer_new(pool->all->live->base, on_session_event, session);
    util_set_timer_ms(session->timer, START_MS);
    frame_response_reset(&session->response, 0, ERRORS_MAX, ERRORS_MAX);
    DL_APPEND(pool->sessions, session);
    session->is_open = pool->transport->open(
        sessions_get_transport(pool->all, node->transport), node, &session->channel, session->error,
        sizeof session->error);
    write_stdin(session, pool->script->format());
}

static void send_job(struct session *session, struct session_job *job)
{
    struct sessions *all = session->pool->all;
    struct world *world = &all->live->world;
    struct frame_request *request = &job->request;
    int64_t now_ms = session_now_ms(), left_ms = job->began_ms + job->timeout_ms - now_ms;

    unlink_job(job);
    job->session = session;
    session->job = job;
    session->state = SESSION_BUSY;
    session->pool->sent_ms = now_ms;
    event_del(session->timer);
    request->id = (int64_t)(world->ops->random(world) >> 6 | UINT64_C(1) << 57);
    request->timeout_ms = left_ms > 0 ? left_ms : 0;
    request->grace_ms = request->timeout_ms < 10 * GRACE_MS ? request->timeout_ms / 10 : GRACE_MS;
    request->deadline_ms = now_ms + session->clock.ahead_ms + request->timeout_ms;
    request->operation = operation_get_number(
        &all->scopes, request->scope, job->operation_ms, live_wall_ms() - now_ms);
    frame_response_reset(&session->response, request->id, job->out_max, job->err_max);
    session->response.on_stdout = job->on_stdout;
    session->response.arg = job->arg;
    write_stdin(session, frame_serialize_request(request));
}

/* ---- A pool ---- */

char *session_format_login(const struct config_node *node, bool sudo)
{
    char *endpoint = transports[node->transport]->format_endpoint(node);
    char *key = text_format_alloc("%s %d %d %s", node->name, (int)node->transport, sudo, endpoint);

    free(endpoint);
    return key;
}

static const struct node_script *choose_script(
    const struct config_node *node, const struct session_job *job)
{
    if (config_node_is_windows(node)) {
        return &node_script_windows;
    }
    return job->awaits_events ? &node_script_events : &node_script_posix;
}

/* Returns the malloc'd key of a pool. */
static char *format_key(const struct config_node *node, bool sudo, const struct node_script *script)
{
    char *login = session_format_login(node, sudo);
    char *key = text_format_alloc("%d %s", script == &node_script_events, login);

    free(login);
    return key;
}

static bool pool_matches(const struct session_pool *pool, const struct config_node *node)
{
    char *key = node != NULL ? format_key(node, pool->sudo, pool->script) : NULL;
    bool same = key != NULL && strcmp(key, pool->key) == 0;

    free(key);
    return same;
}

static bool can_run_job(const struct session *session, const struct session_job *job)
{
    return session->error[0] == '\0' &&
           (!job->new_login || (session->channel.new_login && session->opened_ms >= job->began_ms));
}

/* Returns true if the job needs a new session. `ahead` is the number of jobs queued before it. */
static bool needs_new_session(
    const struct session_pool *pool, const struct session_job *job, int ahead)
{
    const struct node_script *script = pool->script;
    int64_t now_ms = session_now_ms(), waited_ms = now_ms - job->began_ms;
    int count = 0, starting_count = 0;

    for (const struct session *one = pool->sessions; one != NULL; one = one->next) {
        if (one->state == SESSION_STARTING && one->error[0] != '\0') {
            return false; /* The session failed to start, which may yet fail the job. */
        }
        count++;
        starting_count += one->state == SESSION_STARTING && can_run_job(one, job) &&
                          (!job->urgent || one->opened_ms >= job->began_ms - RECENT_MS);
    }
    if (starting_count > ahead || (count > 0 && now_ms - pool->start_failed_ms < RECENT_MS)) {
        return false;
    }
    if (count >= EAGER_MAX && !job->new_login &&
        (starting_count >= script->starting_max ||
         (now_ms - pool->sent_ms < STALL_MS &&
          (starting_count > 0 || waited_ms < job->timeout_ms / 2)))) {
        return false;
    }
    if (count == 0 || job->urgent) {
        /* A test of the login can't use an open session, so it may have one more. */
        return count < script->urgent_max + job->new_login;
    }
    return count < script->sessions_max && starting_count < script->starting_max &&
           (waited_ms >= script->patience_ms || waited_ms >= job->timeout_ms / 3);
}

/* Opens a session with the job's login. Returns false if a reload has changed that login. */
static bool open_job_session(struct session_pool *pool, const struct session_job *job)
{
    const struct config_node *node = live_find_node(pool->all->live, job->group, job->node);

    if (!pool_matches(pool, node)) {
        return false;
    }
    open_session(pool, node, job->new_login);
    return true;
}

/* Opens a session if all are old, unless a login has just failed. */
static void open_successor(struct session_pool *pool, const struct session_job *job)
{
    if (find_successor(pool, true) == NULL &&
        session_now_ms() - pool->start_failed_ms >= START_MS) {
        open_job_session(pool, job);
    }
}

/* Sends the job to an idle session, or opens one. Returns false if the job must keep waiting. */
static bool assign_job(struct session_pool *pool, struct session_job *job, int ahead)
{
    for (struct session *one = pool->sessions; one != NULL; one = one->next) {
        if (one->state == SESSION_IDLE && can_run_job(one, job)) {
            open_successor(pool, job);
            send_job(one, job);
            return true;
        }
    }
    job->failed = needs_new_session(pool, job, ahead) && !open_job_session(pool, job);
    return false;
}

static void free_pool(struct session_pool *pool)
{
    assert(pool->waiting == NULL);
    while (pool->sessions != NULL) {
        close_session(pool->sessions, false);
    }
    HASH_DEL(pool->all->pools, pool);
    event_free(pool->dispatch_timer);
    free(pool->key);
    free(pool);
}

static void dispatch_jobs(evutil_socket_t fd, short what, void *arg)
{
    struct session_pool *pool = arg;
    struct session_job *job, *next;
    int ahead = 0;

    (void)fd;
    (void)what;
    for (int urgent = 1; urgent >= 0; urgent--) {
        DL_FOREACH_SAFE(pool->waiting, job, next)
        {
            ahead += job->urgent == urgent && !assign_job(pool, job, ahead);
        }
    }
    if (pool->waiting != NULL) {
        util_set_timer_ms(pool->dispatch_timer, DISPATCH_MS);
        fail_marked_jobs(pool, "not run: a reload has changed the node's login");
    } else if (pool->sessions == NULL) {
        free_pool(pool);
    }
}

void session_enqueue_job(
    struct sessions *all, const struct config_node *node, struct session_job *job)
{
    const struct node_script *script = choose_script(node, job);
    char *key = format_key(node, job->sudo, script);
    struct session_pool *pool;

    HASH_FIND_STR(all->pools, key, pool);
    if (pool == NULL) {
        pool = calloc(1, sizeof *pool);
        pool->all = all;
        pool->key = strdup(key);
        snprintf(pool->node, sizeof pool->node, "%s", node->name);
        pool->transport = transports[node->transport];
        pool->script = script;
        pool->sudo = job->sudo;
        pool->dispatch_timer = evtimer_new(all->live->base, dispatch_jobs, pool);
        HASH_ADD_KEYPTR(hh, all->pools, pool->key, strlen(key), pool);
    }
    free(key);
    link_job(pool, job);
}

struct frame_response *session_peek_response(const struct session_job *job)
{
    return job->session != NULL ? &job->session->response : NULL;
}

const char *session_wait_reason(const struct session_job *job)
{
    const struct session_pool *pool = job->pool;

    if (pool == NULL) {
        return NULL;
    }
    if (pool->start_error[0] != '\0') {
        return pool->start_error;
    }
    if (count_sessions(pool, SESSION_STARTING) > 0) {
        return "the login gets no answer yet";
    }
    return "all sessions are busy";
}

void session_cancel_job(struct session_job *job)
{
    struct session *session = job->session;

    unlink_job(job);
    if (session != NULL && job->request.changes) {
        close_session(session, true);
    } else if (session != NULL && !evtimer_pending(session->timer, NULL)) {
        util_set_timer_ms(session->timer, DRAIN_MS);
        if (job->awaits_events && session->is_open) { /* Any input ends events.pl. */
            session->pool->transport->write(&session->channel, "\n", 1);
        }
    }
}

/* ---- All pools ---- */

struct sessions *sessions_new(struct live *live)
{
    struct sessions *all = calloc(1, sizeof *all);

    all->live = live;
    return all;
}

void *sessions_get_transport(struct sessions *all, enum config_transport transport)
{
    if (all->transport_state[transport] == NULL) {
        all->transport_state[transport] = transports[transport]->create(all->live);
    }
    return all->transport_state[transport];
}

void sessions_reload(struct sessions *all)
{
    for (int i = 0; i < CONFIG_TRANSPORT_COUNT; i++) {
        if (all->transport_state[i] != NULL) {
            transports[i]->reload(all->transport_state[i], all->live->config);
        }
    }
}

void sessions_free(struct sessions *all)
{
    if (all == NULL) {
        return;
    }
    while (all->pools != NULL) {
        free_pool(all->pools);
    }
    for (int i = 0; i < CONFIG_TRANSPORT_COUNT; i++) {
        if (all->transport_state[i] != NULL) {
            transports[i]->destroy(all->transport_state[i]);
        }
    }
    operation_free_scopes(all->scopes);
    free(all);
}

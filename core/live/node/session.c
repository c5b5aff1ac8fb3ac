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

#define START_MS                60000 /* for the login and the start of the script */
#define RECENT_MS               1000 /* an urgent job counts on a session that began to start so long ago */
#define DRAIN_MS                2000 /* for the answer to a cancelled job, which saves a new session */
#define LOGIN_TEST_MS           60000 /* until a session that only tested the login is closed */
#define AGE_MS                  3600000 /* of a session: it holds memory, and the rights of its login */
#define TICK_MS                 50      /* between two turns of a pool in which jobs wait */
#define GRACE_MS                1000      /* at most, from SIGTERM to the deadline */
#define NOISE_MAX               (1 << 20) /* bytes from one request to the next */
#define ERRORS_MAX              8192      /* bytes that are kept of a script that does not start */

#define TRANSPORT_ROW(ID, name) &name##_transport,
static const struct transport *const transports[CONFIG_PEER] = {CONFIG_TRANSPORTS(TRANSPORT_ROW)};

enum session_state {
    SESSION_STARTING = 0,
    SESSION_IDLE,
    SESSION_BUSY,
};

struct session {
    struct channel channel; /* first: a struct channel * is a struct session * */
    struct session_pool *pool;
    enum session_state state;
    struct session_job *job; /* NULL also while it runs a job that was cancelled */
    struct frame_answer answer;
    struct node_clock clock;
    struct event *timer;
    int64_t opened_ms, sent_ms;
    bool is_open, used;
    char error[1024]; /* not "": the session is over */
    bool unread;      /* with an error: the script has certainly not begun the job */
    struct session *prev, *next;
};

struct session_pool {
    struct sessions *all;
    char *key;
    char node[GROUP_NAME_MAX];
    const struct transport *transport;
    const struct node_script *script;
    bool sudo;
    struct session *sessions; /* the oldest first, so that the others fall idle */
    struct session_job *waiting;
    int64_t start_failed_ms;
    char start_error[256]; /* of the last session that began to start; "": none */
    struct event *turn;
    UT_hash_handle hh;
};

struct sessions {
    struct live *live;
    void *transport_state[CONFIG_PEER];
    struct session_pool *pools;
    struct operation_scope *scopes;
};

static int64_t session_now_ms(void)
{
    return live_now_us() / 1000;
}

static void set_timer(struct event *timer, int64_t ms)
{
    event_add(timer, &(struct timeval){ms / 1000, ms % 1000 * 1000});
}

static void enqueue_job(struct session_pool *pool, struct session_job *job)
{
    job->pool = pool;
    job->failed = false;
    DL_APPEND(pool->waiting, job);
    event_active(pool->turn, EV_TIMEOUT, 0);
}

static void detach_job(struct session_job *job)
{
    if (job->pool != NULL) {
        DL_DELETE(job->pool->waiting, job);
    }
    if (job->session != NULL) {
        job->session->job = NULL;
        job->session->answer.on_stdout = NULL;
    }
    job->pool = NULL;
    job->session = NULL;
}

/* Ends the jobs that are marked as failed. A callback may submit and cancel others. */
static void fail_marked_jobs(struct session_pool *pool, const char *error)
{
    for (struct session_job *job = pool->waiting; job != NULL;) {
        if (job->failed) {
            detach_job(job);
            job->done(job, NULL, error);
            job = pool->waiting;
        } else {
            job = job->next;
        }
    }
}

static int count_sessions_in(const struct session_pool *pool, enum session_state state)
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
    event_active(pool->turn, EV_TIMEOUT, 0);
    event_free(session->timer);
    frame_answer_fini(&session->answer);
    free(session);
}

/* The first error counts. It is handled in the next turn of the loop. */
__attribute__((format(printf, 2, 3))) static void set_error(
    struct session *session, const char *format, ...)
{
    va_list args;

    if (session->error[0] == '\0') {
        va_start(args, format);
        vsnprintf(session->error, sizeof session->error, format, args);
        va_end(args);
    }
    event_active(session->timer, EV_TIMEOUT, 0);
}

static void on_channel_data(struct channel *channel, int stream, const char *data, size_t len)
{
    struct session *session = (struct session *)channel;
    struct frame_answer *answer = &session->answer;

    frame_parse(answer, stream, data, len);
    answer->noise_len += session->state == SESSION_STARTING ? len : 0;
    if (channel->expects_data && answer->stream[0].ended &&
        (answer->stream[1].ended || !session->pool->script->ends_stderr)) {
        channel->expects_data = false;
        answer->stream[1].ended = true;
        event_active(session->timer, EV_TIMEOUT, 0);
    } else if (answer->noise_len > NOISE_MAX) {
        set_error(
            session, "%s sent more than 1 MiB outside of an answer: check its login scripts",
            session->pool->node);
    }
}

static void on_channel_end(struct channel *channel, int code, const char *error, bool unread)
{
    struct session *session = (struct session *)channel;
    const struct session_pool *pool = session->pool;
    struct frame_output *err =
        session->answer.err.len > 0 ? &session->answer.err : &session->answer.out;
    char line[200];

    session->unread = !session->answer.begun && (unread || error == NULL);
    if (error != NULL) {
        set_error(session, "%s", error);
    } else if (session->state != SESSION_STARTING) {
        set_error(
            session, "%s on %s ended during the command, with exit %d", pool->script->name,
            pool->node, code);
    } else {
        wsman_clixml_replace(&err->text, &err->len);
        child_last_line(err->text, err->len, line, sizeof line);
        set_error(
            session, "%s does not start on %s: exit %d%s%s%s %s", pool->script->name, pool->node,
            code, line[0] != '\0' ? ": " : "", line,
            line[0] != '\0' && line[strlen(line) - 1] == '.' ? "" : ".",
            pool->script->advise(code));
    }
}

/* A session may have died unnoticed while it was idle. Its job then gets another, unless the job
 * changes something and may have begun. If a session does not start, the waiting jobs fail with it,
 * unless another session can run them: the node may allow no more. */
static void handle_error(struct session *session)
{
    struct session_pool *pool = session->pool;
    struct session_job *job = session->job;
    bool abandoned = job != NULL && job->request.changes && !session->unread;

    if (job != NULL) {
        detach_job(job);
        if (session->used && !session->answer.begun && !abandoned) {
            enqueue_job(pool, job);
        } else {
            job->done(job, &session->answer, session->error);
        }
    } else if (session->state == SESSION_STARTING) {
        int others = count_sessions_in(pool, SESSION_IDLE) + count_sessions_in(pool, SESSION_BUSY);

        /* A refusal may come before an earlier session has started. Later ones do not count, or
         * jobs for a dead node would never fail. */
        for (const struct session *one = pool->sessions; one != NULL; one = one->next) {
            others += one->state == SESSION_STARTING && one->error[0] == '\0' &&
                      one->opened_ms < session->opened_ms + RECENT_MS;
        }
        pool->start_failed_ms = session_now_ms();
        text_copy(pool->start_error, sizeof pool->start_error, session->error);
        DL_FOREACH(pool->waiting, job)
        {
            job->failed = others == 0 || job->new_login;
        }
        fail_marked_jobs(pool, session->error);
    }
    close_session(session, abandoned);
}

static void handle_answer(struct session *session)
{
    struct session_pool *pool = session->pool;
    struct session_job *job = session->job;
    struct frame_answer *answer = &session->answer;
    int spare_ms = job != NULL && job->new_login ? LOGIN_TEST_MS : pool->script->spare_ms;
    bool retires = session->error[0] != '\0' || session_now_ms() - session->opened_ms >= AGE_MS;

    operation_update_clock(&session->clock, answer->uptime_ms, session->sent_ms, session_now_ms());
    session->used = session->state == SESSION_BUSY;
    if (job != NULL) {
        retires = retires || (pool->script->leaks && job->request.changes && answer->code == 1);
        detach_job(job);
        job->login = session->channel.login;
        if (operation_observe(
                pool->all->scopes, job->request.scope, answer->newest, session_now_ms()) &&
            answer->status == FRAME_SUPERSEDED) {
            enqueue_job(pool, job);
        } else {
            job->done(job, answer, NULL);
        }
    }
    if (retires || (pool->waiting == NULL &&
                    count_sessions_in(pool, SESSION_IDLE) >= pool->script->idle_max)) {
        close_session(session, false);
        return;
    }
    session->state = SESSION_IDLE;
    set_timer(session->timer, pool->sessions == session ? pool->script->idle_ms : spare_ms);
    event_active(pool->turn, EV_TIMEOUT, 0);
}

/* An answer is complete, or there is an error, or the session's time is over. */
static void on_session_timer(evutil_socket_t fd, short what, void *arg)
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
    } else if (starting && session->answer.code != FRAME_PROTOCOL) {
        set_error(
            session, "%s has the forced command of another version: run `baton restrict` again",
            pool->node);
    }
    if (answered && !(starting && session->error[0] != '\0')) {
        handle_answer(session);
    } else {
        handle_error(session);
    }
}

/* Takes `text`. */
static void send_text(struct session *session, char *text)
{
    session->sent_ms = session_now_ms();
    session->channel.expects_data = true;
    if (!session->is_open ||
        !session->pool->transport->write(&session->channel, text, strlen(text))) {
        session->unread = true;
        set_error(session, "the session on %s takes no more input", session->pool->node);
    }
    frame_wipe(text);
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
        .on_data = on_channel_data,
        .on_end = on_channel_end,
    };
    session->timer = evtimer_new(live_base(pool->all->live), on_session_timer, session);
    set_timer(session->timer, START_MS);
    frame_expect(&session->answer, 0, ERRORS_MAX, ERRORS_MAX);
    DL_APPEND(pool->sessions, session);
    session->is_open = pool->transport->open(
        sessions_transport_state(pool->all, node->transport), node, &session->channel,
        session->error, sizeof session->error);
    send_text(session, pool->script->format());
}

static void send_job(struct session *session, struct session_job *job)
{
    struct sessions *all = session->pool->all;
    struct world *world = live_world(all->live);
    struct frame_request *request = &job->request;
    int64_t now_ms = session_now_ms(), left_ms = job->began_ms + job->timeout_ms - now_ms;

    detach_job(job);
    job->session = session;
    session->job = job;
    session->state = SESSION_BUSY;
    event_del(session->timer);
    request->id = (int64_t)(world->ops->random(world) >> 6 | UINT64_C(1) << 57);
    request->timeout_ms = left_ms > 0 ? left_ms : 0;
    request->grace_ms = request->timeout_ms < 10 * GRACE_MS ? request->timeout_ms / 10 : GRACE_MS;
    request->deadline_ms = now_ms + session->clock.ahead_ms + request->timeout_ms;
    request->operation = operation_number(
        &all->scopes, request->scope, job->operation_ms, live_wall_ms(all->live) - now_ms);
    frame_expect(&session->answer, request->id, job->out_max, job->err_max);
    session->answer.on_stdout = job->on_stdout;
    session->answer.arg = job->arg;
    send_text(session, frame_format(request));
}

/* ---- A pool ---- */

static char *format_key(const struct config_node *node, bool sudo)
{
    char *endpoint = transports[node->transport]->format_endpoint(node);
    char *key = text_format("%s %d %d %s", node->name, (int)node->transport, sudo, endpoint);

    free(endpoint);
    return key;
}

/* The node with the job's login: `node` itself, which may be NULL, or `copy`. */
static const struct config_node *with_login(
    const struct config_node *node, const struct session_job *job, struct config_node *copy)
{
    if (node == NULL || job->ssh_user == NULL) {
        return node;
    }
    *copy = *node;
    copy->ssh.user = job->ssh_user[0] != '\0' ? job->ssh_user : NULL;
    return copy;
}

static bool is_pool_of(const struct session_pool *pool, const struct config_node *node)
{
    char *key =
        node != NULL && node->transport != CONFIG_PEER ? format_key(node, pool->sudo) : NULL;
    bool same = key != NULL && strcmp(key, pool->key) == 0;

    free(key);
    return same;
}

static bool can_run(const struct session *session, const struct session_job *job)
{
    return session->error[0] == '\0' &&
           (!job->new_login || (session->channel.new_login && session->opened_ms >= job->began_ms));
}

/* `ahead`: so many jobs wait before this one. */
static bool needs_session(const struct session_pool *pool, const struct session_job *job, int ahead)
{
    const struct node_script *script = pool->script;
    int64_t now_ms = session_now_ms(), waited_ms = now_ms - job->began_ms;
    int count = 0, coming = 0;

    for (const struct session *one = pool->sessions; one != NULL; one = one->next) {
        if (one->state == SESSION_STARTING && one->error[0] != '\0') {
            return false; /* Its error is handled next, and may end the job. */
        }
        count++;
        coming += one->state == SESSION_STARTING && can_run(one, job) &&
                  (!job->urgent || one->opened_ms >= job->began_ms - RECENT_MS);
    }
    if (coming > ahead || (count > 0 && now_ms - pool->start_failed_ms < RECENT_MS)) {
        return false;
    }
    if (count == 0 || job->urgent) {
        return count < script->urgent_max;
    }
    return count < script->sessions_max && coming < script->starting_max &&
           (waited_ms >= script->patience_ms || waited_ms >= job->timeout_ms / 3);
}

/* False: the job goes on waiting. */
static bool serve_job(struct session_pool *pool, struct session_job *job, int ahead)
{
    for (struct session *one = pool->sessions; one != NULL; one = one->next) {
        if (one->state == SESSION_IDLE && can_run(one, job)) {
            send_job(one, job);
            return true;
        }
    }
    if (needs_session(pool, job, ahead)) {
        struct config_node copy;
        const struct config_node *node =
            with_login(live_node(pool->all->live, job->group, job->node), job, &copy);

        job->failed = !is_pool_of(pool, node);
        if (!job->failed) {
            open_session(pool, node, job->new_login);
        }
    }
    return false;
}

static void free_pool(struct session_pool *pool)
{
    assert(pool->waiting == NULL);
    while (pool->sessions != NULL) {
        close_session(pool->sessions, false);
    }
    HASH_DEL(pool->all->pools, pool);
    event_free(pool->turn);
    free(pool->key);
    free(pool);
}

static void on_pool_turn(evutil_socket_t fd, short what, void *arg)
{
    struct session_pool *pool = arg;
    struct session_job *job, *next;
    int ahead = 0;

    (void)fd;
    (void)what;
    for (int urgent = 1; urgent >= 0; urgent--) {
        DL_FOREACH_SAFE(pool->waiting, job, next)
        {
            ahead += job->urgent == urgent && !serve_job(pool, job, ahead);
        }
    }
    if (pool->waiting != NULL) {
        set_timer(pool->turn, TICK_MS);
        fail_marked_jobs(pool, "not run: a reload has changed the node's login");
    } else if (pool->sessions == NULL) {
        free_pool(pool);
    }
}

void session_submit(struct sessions *all, const struct config_node *node, struct session_job *job)
{
    struct config_node copy;
    char *key = format_key(with_login(node, job, &copy), job->sudo);
    struct session_pool *pool;

    HASH_FIND_STR(all->pools, key, pool);
    if (pool == NULL) {
        pool = calloc(1, sizeof *pool);
        pool->all = all;
        pool->key = strdup(key);
        snprintf(pool->node, sizeof pool->node, "%s", node->name);
        pool->transport = transports[node->transport];
        pool->script = config_node_is_windows(node) ? &node_script_windows : &node_script_posix;
        pool->sudo = job->sudo;
        pool->turn = evtimer_new(live_base(all->live), on_pool_turn, pool);
        HASH_ADD_KEYPTR(hh, all->pools, pool->key, strlen(key), pool);
    }
    free(key);
    enqueue_job(pool, job);
}

struct frame_answer *session_peek(const struct session_job *job)
{
    return job->session != NULL ? &job->session->answer : NULL;
}

const char *session_explain_wait(const struct session_job *job)
{
    const struct session_pool *pool = job->pool;

    return pool == NULL                                    ? NULL
           : pool->start_error[0] != '\0'                  ? pool->start_error
           : count_sessions_in(pool, SESSION_STARTING) > 0 ? "still logging in"
                                                           : "all are busy";
}

void session_cancel(struct session_job *job)
{
    struct session *session = job->session;

    detach_job(job);
    if (session != NULL && job->request.changes) {
        close_session(session, true);
    } else if (session != NULL && !evtimer_pending(session->timer, NULL)) {
        set_timer(session->timer, DRAIN_MS);
    }
}

/* ---- All pools ---- */

struct sessions *sessions_new(struct live *live)
{
    struct sessions *all = calloc(1, sizeof *all);

    all->live = live;
    return all;
}

void *sessions_transport_state(struct sessions *all, enum config_transport transport)
{
    if (all->transport_state[transport] == NULL) {
        all->transport_state[transport] = transports[transport]->create(all->live);
    }
    return all->transport_state[transport];
}

void sessions_reload(struct sessions *all)
{
    for (int i = 0; i < CONFIG_PEER; i++) {
        if (all->transport_state[i] != NULL) {
            transports[i]->reload(all->transport_state[i], live_config(all->live));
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
    for (int i = 0; i < CONFIG_PEER; i++) {
        if (all->transport_state[i] != NULL) {
            transports[i]->destroy(all->transport_state[i]);
        }
    }
    operation_free_scopes(all->scopes);
    free(all);
}

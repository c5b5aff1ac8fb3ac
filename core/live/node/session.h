/* Sessions: the one way by which a request reaches a node.
 *
 * A session is the node's script (node_script.h) on a channel of the node's transport
 * (transport.h). It runs one job at a time, and stays for the next. All groups that have the same
 * login on a node share a pool of sessions, which grows while jobs wait: so a job that hangs blocks
 * no other. A session belongs to no job. It has its own long timeout to start, and outlives a
 * reload.
 *
 * What a node reports, its uptime and its newest operation number, is used only for that node.
 */
#ifndef BATON_LIVE_NODE_SESSION_H
#define BATON_LIVE_NODE_SESSION_H

#include "config/config.h"
#include "live/node/frame.h"

struct live;
struct sessions;

struct session_job {
    /* Set by the caller. The session layer fills in the request's id, operation and times. */
    struct frame_request request;
    char group[GROUP_NAME_MAX], node[GROUP_NAME_MAX];
    int64_t began_ms, timeout_ms; /* by the world's clock */
    int64_t operation_ms;         /* when its operation began; 0: it belongs to none */
    bool sudo;                    /* in a session that runs under sudo */
    char *ssh_user;               /* as world_request.login.user */
    bool urgent;                  /* a move waits for it */
    bool new_login;
    size_t out_max, err_max;
    world_heard_fn *on_stdout;
    void *arg;
    /* Called once, from the event loop. `answer` is NULL if the job was never sent. If `error` is
     * not NULL, the answer is incomplete. May free the job, or submit it again. */
    void (*done)(struct session_job *job, struct frame_answer *answer, const char *error);
    const char *login; /* during `done` with a whole answer: see struct channel */

    struct session_pool *pool; /* in which it waits; else NULL */
    struct session *session;   /* which runs it; else NULL */
    bool failed;
    struct session_job *prev, *next;
};

struct sessions *sessions_new(struct live *live);
/* The configuration has changed. The sessions of a login that is gone end when they are idle. */
void sessions_reload(struct sessions *all);
/* All jobs must have ended. NULL is fine. */
void sessions_free(struct sessions *all);
/* The state of a transport, which is created if need be. */
void *sessions_transport_state(struct sessions *all, enum config_transport transport);

/* `node` is the job's node, and has a transport. */
void session_submit(struct sessions *all, const struct config_node *node, struct session_job *job);
/* What has arrived so far; NULL if the job has not been sent. */
struct frame_answer *session_peek(const struct session_job *job);
/* Why the job has no session yet; NULL if it does not wait for one. */
const char *session_explain_wait(const struct session_job *job);
/* `done` is not called. The node ends a job that changes something at once, and any other within
 * two seconds. A job that has ended or was never submitted is fine. */
void session_cancel(struct session_job *job);

#endif

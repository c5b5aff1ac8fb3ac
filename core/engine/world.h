/* The one door from Baton to anything outside itself.
 *
 * Time, random, network, processes, addresses, hooks, lease store, guardian, journal and log
 * are reached through this table and nowhere else. Behind it are the live world (libevent, libcurl,
 * netlink, processes), the simulated one (virtual clock, modelled nodes), and the shadow one
 * (live, but what would change anything is not made). Whoever holds a `struct world *` does
 * not know which it is.
 *
 * A request is started and completes later. Rules that every world keeps:
 *
 *  - `start` copies what it needs from the request before it returns.
 *  - `done` is never called from within `start` or `cancel`. It is called exactly once
 *    for each started request that was not cancelled, and never after a cancel.
 *  - A request always ends: at the latest `timeout_ms` after its start it completes
 *    with WORLD_UNKNOWN or WORLD_FAIL (see below) and everything it used is gone: socket
 *    closed, process group killed and reaped. Only what a server would punish if it were cut short
 *    goes on in the background: a login by ssh, and the QUIT of an SMTP session.
 *  - What a completion carries (text, output) is valid during the call of `done` only.
 *  - Nothing blocks, name look-ups included.
 *
 * Unknown is not failed. WORLD_FAIL means: it was asked, and the answer is no — refused,
 * silent until the deadline, wrong banner, exit code not 0. WORLD_UNKNOWN means: it
 * could not be asked — no route of our own, no descriptor left, name not resolved, ssh
 * itself failed, a script that did not end in time.
 */
#ifndef BATON_ENGINE_WORLD_H
#define BATON_ENGINE_WORLD_H

#include "base/error.h"
#include "base/site.h"
#include "engine/group/group.h"
#include "engine/lease/kv.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct world;

enum world_kind {
    WORLD_SLEEP = 0, /* ends WORLD_OK after timeout_ms */
    WORLD_TCP,       /* connect; optionally expect the start of what the server says */
    WORLD_PING,      /* an ICMP echo */
    WORLD_MAIL,      /* smtp, imap, pop3: banner, greeting (EHLO, CAPABILITY, CAPA), end */
    WORLD_HTTP,
    WORLD_EXEC,          /* a program, on the controller or on a node through its transport */
    WORLD_ADDRESS,       /* a floating address on a node, by netlink or by its `ip` */
    WORLD_HOOK,          /* all programs in hooks/EVENT.d, in order of their names */
    WORLD_SSH,           /* does a node's sshd answer on the connection that its commands use? */
    WORLD_STORE,         /* one call to the lease store */
    WORLD_PEER,          /* the Baton of another node, asked directly */
    WORLD_GUARD,         /* this node's guardian */
    WORLD_FENCING_TOKEN, /* what a node remembers of the last epoch that anybody granted */
    WORLD_PROCESS,       /* the end of a process, on the machine that asks */
    /* These two only the front of engine/lease/protocol/client.h takes. It makes calls of them. */
    WORLD_LEASE, /* the baton of a group with a batond on every node */
    WORLD_POOL,  /* groups that several controllers share */
};

/* What is asked of the lease store. OK: it is so, or was done in one transaction. FAIL: the
 * store says no; what it has instead is in the detail. UNKNOWN: no answer of the store; what
 * was asked may have been done all the same. */
enum world_lease_op {
    WORLD_LEASE_RENEW = 0, /* keep this Baton's lease of the group alive, `ttl_ms` from now. The
                              first of a run takes up the lease that the baton is bound to, where
                              it names this node; or makes one. FAIL: the lease was gone, and with
                              it the baton and what was published; there is a new one now */
    WORLD_LEASE_WATCH,     /* ends OK as soon as the store has something newer than revision
                              `seen` (at once where that is 0), with `snapshot`; UNKNOWN at the
                              deadline,     which says only that nothing was new or the store is out of
                              reach:     `code` is 0 where it answered, else -1 */
    WORLD_LEASE_ACQUIRE,   /* nobody has the baton and the last epoch is `epoch` - 1: take it. Every
                              earlier grant of this epoch is excluded by the transaction */
    WORLD_LEASE_PASS,      /* this one has it with `epoch` - 1 and `to` has a live lease: now `to`
                              has it, bound to its lease, with `epoch` */
    WORLD_LEASE_RELEASE,   /* this one has it with `epoch`: now nobody does. The epoch stays */
    WORLD_LEASE_PUBLISH,   /* `member`, for as long as the lease lives */
    WORLD_LEASE_VERIFY,    /* is what was published last still there? Makes no new revision. With
                              `try_write` it also finds out whether the store accepts writes */
    WORLD_LEASE_PAUSE, /* `why` not NULL: the group is paused, for all; NULL: no more. A lower epoch
                          in the store is raised to `epoch` */
    WORLD_LEASE_FORWARD,    /* put `forwarded`; its id is the revision that it gets, in `value` */
    WORLD_LEASE_ANSWER,     /* put `answer`, and the forwarded command of that id is gone */
    WORLD_LEASE_STRIKE_OUT, /* `to` is gone for good: no change of the configuration waits for it */
};

/* A ping sends so many, evenly until its deadline, while none has come back: one lost packet says
 * nothing. */
#define WORLD_ECHOES 3

/* What is asked of the Baton of another node, over mutual TLS. */
enum world_peer_op {
    WORLD_PEER_ASK = 0, /* "do you not serve, and will you not take the baton for `consent_ms`,
                           while `owner` has it with `epoch`?" OK: so it is, and consent is given
                           from when it was asked. FAIL: no. UNKNOWN: no answer */
    WORLD_PEER_LISTEN,  /* ends OK when one asks, with `question` */
    WORLD_PEER_ANSWER,  /* to the question `ticket`: `yes`, and `why` */
};

enum world_guard_op {
    WORLD_GUARD_ARM = 0, /* unless it is told otherwise before, the guardian stops the service at
                            `until_ms`. OK: it has understood */
    WORLD_GUARD_DISARM,  /* this node serves no more */
    WORLD_GUARD_ASK,     /* OK: it is armed, until `value`; FAIL: it is not armed */
};

/* Asked of a node by the controller that acts on it. A fencing token is an epoch and the token that
 * was drawn for it, so that two controllers that grant the same epoch don't look alike. */
enum world_fencing_token_op {
    WORLD_FENCING_TOKEN_READ =
        0,                     /* OK: `fencing_token` is what is there, epoch 0 where nothing is */
    WORLD_FENCING_TOKEN_WRITE, /* OK: `epoch` and `token` stand there now, and what stood there was
                         older or the same. FAIL: newer, or another token; `fencing_token` says
                         which. Atomic and durable */
    WORLD_FENCING_TOKEN_TRY, /* as WRITE, in a file of its own: could the node keep a fencing token?
                              */
};

/* What a controller that shares groups with others asks of the store. Outcomes as of
 * world_lease_op; texts are in the result's `out`. */
enum world_pool_op {
    /* Keep this controller's lease alive, `ttl_ms` from now; the first makes it. OK: `out` has who
     * is there: a line each, the name, a blank and the `text` of the first. FAIL: the lease was
     * gone, and with it all groups, and the next one makes another; or there is a controller of
     * this name. */
    WORLD_POOL_RENEW = 0,
    WORLD_POOL_TAKE, /* nobody has the group, and now this one has: `out` is what was kept of
                        it ("": nothing), `value` the revision of that. FAIL: `out` is who has it */
    WORLD_POOL_KEEP, /* keep `text` of the group, which this one has, in the place of what has the
                        revision `seen`; `value` is the new one. FAIL: it has it no more */
    WORLD_POOL_GIVE, /* nobody has the group; what was kept of it, at `seen`, stays */
    WORLD_POOL_END,  /* the lease is no more, and nobody has what this one had */
};

enum world_mail_proto {
    WORLD_SMTP = 0,
    WORLD_IMAP,
    WORLD_POP3
};
enum world_tls {
    WORLD_PLAIN = 0,
    WORLD_STARTTLS,
    WORLD_TLS
};
enum world_address_op {
    WORLD_ADDRESS_ADD = 0,  /* add (an address that is there already is fine) and announce */
    WORLD_ADDRESS_DELETE,   /* gone already is fine */
    WORLD_ADDRESS_PRESENT,  /* WORLD_OK: there; WORLD_FAIL: not there */
    WORLD_ADDRESS_ANNOUNCE, /* only if the node has it */
    WORLD_ADDRESS_UNIQUE, /* WORLD_FAIL: another machine answers for it; `out` is its MAC address */
};

typedef void world_heard_fn(void *arg, const char *out, size_t len);

struct world_hook_end { /* of one program */
    const char *name;   /* "10-mail" */
    bool said;          /* it ended by itself: `code` is its exit code */
    int code;
    int64_t took_us;
    const char *detail; /* what went wrong, or "" */
    const char *out, *err;
};
typedef void world_hook_ended_fn(void *arg, const struct world_hook_end *end);

struct world_request {
    enum world_kind kind;
    int64_t timeout_ms;
    int64_t patience_ms; /* TCP, MAIL, HTTP, SSH: who has taken the connection may answer for so
                            long, if that is longer than timeout_ms */
    const char *group;   /* whose node and login are meant; may be NULL if it names no node */
    bool acts;   /* made by what is there to change something: a step or a remediation, not a
                    probe, a look or a verification. The shadow world asks; others ignore it */
    bool starts; /* made by a start or a remediation: on this machine it ends with who asked for it,
                    or it could come to its end after another node has started */
    int64_t
        order; /* when that began to which it belongs, by the world's clock: a server starts
                  nothing that was ordered before the last order that it heard, and ends what of
                  an older one still runs. So does a look, where nothing is under way. 0: none */
    /* EXEC and ADDRESS over ssh: the login with which a resource was started, instead of the
     * configured one. The key is always the configured one. */
    struct {
        const char *user; /* NULL: both are as configured; "": the default of ssh */
        bool sudo;
    } login;
    union {
        struct {
            const char *host; /* address or name */
            int port;
            const char *send; /* NULL, or bytes to send first; then an answer is required */
            size_t send_len;
            const char *expect; /* NULL, or what the first line must start with */
            bool hold;          /* stay connected, whatever is said: FAIL as soon as the other end
                                   lets go, OK at the deadline. `expect` is not asked */
        } tcp;
        struct {
            const char *host; /* an address */
        } ping;
        struct {
            const char *node;
        } ssh;
        struct {
            enum world_mail_proto proto;
            enum world_tls tls;
            const char *host;
            int port;
            bool verify;         /* check the certificate */
            const char *ca_file; /* NULL: the system's */
        } mail;
        struct {
            const char *method, *url;
            const char *connect_to; /* NULL, or the host to connect to instead of the URL's */
            const char *body;
            size_t body_len;
            const struct world_pair *header;
            int n_headers;
            int expect;        /* status wanted; 0: any below 400 */
            const char *match; /* NULL, or a string that the body must contain */
            bool verify;
            const char *ca_file;
            const char *secret;      /* NULL, or the name of a configured secret, sent as bearer */
            const char *body_secret; /* NULL, or the name of one that takes the place of each
                                        {{secret}} in the body, escaped as JSON text is */
            size_t body_max;         /* of the answer; more is cut and marked */
            const char *effect;      /* as of exec: the simulated world's */
            const char *asks;        /* likewise */
        } http;
        struct {
            const char *node; /* NULL: on `host`, or on the controller itself */
            const char *host; /* NULL, or the name of a <host> of a fence. The simulated world has
                                 no such machine, and runs the command on the controller */
            const char *const *argv; /* ends with NULL; no shell interprets the words */
            /* Further environment variables. The value in `secret` is the name of a configured
             * secret, which is replaced by stars in the output. */
            const struct world_pair *env, *secret;
            int n_env, n_secrets;
            const char *input;
            size_t input_len;
            size_t output_max;  /* of each stream; more is read and thrown away, marked */
            const char *effect; /* NULL, or what it changes ("service.stop"): the simulated
                                   world applies it to its model; others ignore it */
            const char *asks;   /* NULL, or what it asks ("address.up"): the simulated world
                                   answers by exit code; others ignore it */
            bool fresh;         /* log in anew: a connection that is open may outlive the login */
            bool share;         /* on Windows: it uses the group's share, and logs in there first */
            bool urgent;        /* it gets a session before probes do, as a step does */
            bool housekeeping;  /* it changes only what Baton keeps on the node, no resource */
            bool confidential;  /* input and output are a file's content: no report may show them */
            const char *progress;  /* NULL, or how its output tells how far it is ("rsync",
                                      "robocopy"): for whoever shows it; worlds ignore it */
            world_heard_fn *heard; /* NULL, or told of standard output as it comes, all of it,
                                      until `done` or a cancel, but not from within `start`; may
                                      not cancel. The result has it all the same, up to
                                      output_max */
            void *heard_arg;
        } exec;
        struct {
            enum world_address_op op;
            const char *node, *interface, *address; /* "10.0.0.9/24" or "fd00::9/64" */
            const char *label;                      /* ADD: "eth0:mail", or NULL */
        } address;
        struct {
            const char *event;
            int64_t wall_ms;               /* when it happened; the fact TIME, RFC 3339 in UTC */
            const struct world_pair *fact; /* BATON_* variables without the prefix */
            int n_facts;
            const char *json;           /* on standard input */
            world_hook_ended_fn *ended; /* NULL, or told of each program as it ends; may not cancel
                                         */
            void *ended_arg;
        } hook; /* WORLD_FAIL: one said no (exit not 0); UNKNOWN: none could say */
        struct {
            struct kv_call *call; /* the world takes a reference of its own */
            int64_t whole_ms;     /* of the request that it is a part of: for the sentence */
        } store; /* OK: `answer`, and `out` is who gave it; a watch has news. FAIL: refused */
        struct {
            enum world_lease_op op;
            int64_t ttl_ms;                            /* RENEW */
            int64_t seen;                              /* WATCH */
            int64_t epoch;                             /* ACQUIRE, PASS, RELEASE, PAUSE */
            const char *to;                            /* PASS, STRIKE_OUT */
            enum group_move_kind how;                  /* ACQUIRE, PASS */
            const char *why;                           /* ACQUIRE, PASS, PAUSE */
            const struct group_member *member;         /* PUBLISH */
            bool try_write;                            /* VERIFY */
            const struct forwarded_command *forwarded; /* FORWARD */
            const struct lease_answer *answer;         /* ANSWER */
        } lease;
        struct {
            enum world_peer_op op;
            const char *node;          /* ASK: who is asked */
            const char *owner;         /* ASK: who asks */
            int64_t epoch, consent_ms; /* ASK */
            uint64_t ticket;           /* ANSWER */
            bool yes;                  /* ANSWER */
            const char *why;           /* ANSWER */
        } peer;
        struct {
            enum world_guard_op op;
            int64_t until_ms; /* of the world's clock */
            int64_t epoch;
            const char *stop_list; /* ARM: see base/stop_list.h */
        } guard;
        struct {
            enum world_fencing_token_op op;
            const char *node;
            int64_t epoch;
            uint64_t token;
        } fencing_token;
        struct {
            const char *pid_file; /* begins with its number */
            const char *asks;     /* as of exec, or NULL */
            int port; /* where it listens; only the simulated world reads this and `asks` */
        } process;    /* FAIL as soon as it has ended, OK at the deadline. UNKNOWN: no such file */
        struct {
            enum world_pool_op op;
            int64_t ttl_ms;   /* RENEW */
            int64_t seen;     /* KEEP, GIVE */
            const char *text; /* KEEP, RENEW */
        } pool;
    } u;
};

/* What it says that it changes, or asks; NULL: nothing. */
static inline const char *world_effect(const struct world_request *request)
{
    return request->kind == WORLD_EXEC   ? request->u.exec.effect
           : request->kind == WORLD_HTTP ? request->u.http.effect
                                         : NULL;
}

static inline const char *world_asks(const struct world_request *request)
{
    return request->kind == WORLD_EXEC   ? request->u.exec.asks
           : request->kind == WORLD_HTTP ? request->u.http.asks
                                         : NULL;
}

/* The name of the node on which the request is carried out; NULL: it names none. Among peers a
 * world carries out no request for another node: the result is WORLD_UNKNOWN, with this detail. */
#define WORLD_OTHER_PEER "not run: with <peers>, Baton acts only on its own node"
/* The name of the node, or of a fence's host, that carries out the request; NULL: neither does. */
static inline const char *world_node(const struct world_request *request)
{
    if (request->kind == WORLD_EXEC && request->u.exec.host != NULL) {
        return request->u.exec.host;
    }
    return request->kind == WORLD_EXEC            ? request->u.exec.node
           : request->kind == WORLD_ADDRESS       ? request->u.address.node
           : request->kind == WORLD_FENCING_TOKEN ? request->u.fencing_token.node
                                                  : NULL;
}

/* The details of a request that its node has refused, with WORLD_UNKNOWN. */
#define WORLD_LATE       "not run: it reached the node after its deadline"
#define WORLD_SUPERSEDED "not run: a newer operation has reached the node"

enum world_outcome {
    WORLD_UNKNOWN = 0,
    WORLD_OK,
    WORLD_FAIL
}; /* = enum group_outcome */

struct world_question { /* of another node's Baton */
    uint64_t ticket;
    const char *owner;
    int64_t epoch, consent_ms;
};

struct world_fencing_token {
    int64_t epoch; /* 0: none */
    uint64_t token;
};

struct world_result {
    enum world_outcome outcome;
    int64_t latency_us;
    int code;           /* exit code, HTTP status or mail reply code; -1: none */
    const char *detail; /* one sentence, never NULL: "connection refused" */
    const char *out;    /* standard output, body, or the store's endpoint; never NULL */
    size_t out_len;
    const char *err; /* standard error; never NULL */
    size_t err_len;
    bool cut;        /* some of out or err was thrown away */
    bool terminated; /* the node has ended the command, shortly before its deadline */
    bool shadowed;   /* it was not made (WORLD_UNKNOWN): `detail` says what would have been */
    /* With WORLD_FAIL. TCP: the host is there, and nothing listens on that port. LEASE: the store
     * takes nothing that is written, from nobody. GUARD ASK: it lacks its hardware watchdog. */
    bool refused;
    int64_t value;          /* LEASE FORWARD, GUARD ASK, POOL TAKE and KEEP */
    const char *difference; /* LEASE PUBLISH and VERIFY: how our configuration differs from the
                               agreed one; NULL: it does not */
    const struct kv_answer *answer;           /* STORE */
    const struct store_snapshot *snapshot;    /* LEASE WATCH */
    const struct world_question *question;    /* PEER LISTEN */
    struct world_fencing_token fencing_token; /* FENCING_TOKEN */
};

typedef void world_done_fn(void *arg, uint64_t request, const struct world_result *result);
typedef void world_recorded_fn(void *arg, int64_t seq, const struct baton_error *failed);

enum world_level {
    WORLD_DEBUG = 0,
    WORLD_INFO,
    WORLD_WARNING,
    WORLD_ALERT
};

struct world_log {
    enum world_level level;
    const char *group, *node; /* NULL: none */
    const char *event;        /* one word: "transition", "step", "hold" … */
    const char *text;
};

struct world_ops {
    /* Milliseconds of a monotonic clock that runs during suspend. */
    int64_t (*now_ms)(struct world *world);
    /* Milliseconds since 1970, UTC; for people only. */
    int64_t (*wall_ms)(struct world *world);
    /* Nanoseconds of processor time that the calling thread has used; all that is decided by it is
     * that a script has held everybody up for too long. NULL or always 0 where nobody is: time
     * stands still. */
    int64_t (*meter_ns)(struct world *world);
    uint64_t (*random)(struct world *world);
    /* Returns the request's number, never 0: a request that can't be started completes
     * with WORLD_UNKNOWN and the reason, like any other. */
    uint64_t (*start)(
        struct world *world, const struct world_request *request, world_done_fn *done, void *arg);
    /* A number that is not running any more is fine. */
    void (*cancel)(struct world *world, uint64_t request);
    /* Write records durably, in order, all or none; `done` gets the last one's seq and
     * NULL, or the error. Calls for one group complete in the order they were made. */
    void (*record)(
        struct world *world, const char *group, const struct group *names,
        const struct group_record *records, int count, world_recorded_fn *done, void *arg);
    /* Keep one observation; batched, no answer. */
    void (*observe)(
        struct world *world, const char *group, const char *node, const char *probe,
        enum group_outcome outcome, int64_t latency_us, const char *detail);
    void (*log)(struct world *world, const struct world_log *line);
};

struct world {
    const struct world_ops *ops;
};

static inline int64_t world_now_ms(struct world *world)
{
    return world->ops->now_ms(world);
}

static inline int64_t world_meter_ns(struct world *world)
{
    return world->ops->meter_ns != NULL ? world->ops->meter_ns(world) : 0;
}

static inline uint64_t world_start(
    struct world *world, const struct world_request *request, world_done_fn *done, void *arg)
{
    return world->ops->start(world, request, done, arg);
}

static inline void world_cancel(struct world *world, uint64_t request)
{
    world->ops->cancel(world, request);
}

#endif

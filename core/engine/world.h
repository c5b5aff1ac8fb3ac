/* The engine's only interface to I/O: clocks, random numbers, network, processes, addresses, hooks,
 * key-value store, journal and log.
 *
 * There are three implementations: the live world (libevent, libcurl, processes), the
 * simulated world (virtual clock, modelled nodes), and the shadow world (live, but requests that
 * would change anything are not executed). Callers can't tell which one they use.
 *
 * Requests are asynchronous. Every implementation follows these rules:
 *
 *  - `start` copies the data that it needs from the request before it returns.
 *  - `done` is never called from within `start` or `cancel`. It is called exactly once for each
 *    started request that was not cancelled, and never after a cancel.
 *  - At the latest `timeout_ms` after its start, a request completes with WORLD_UNKNOWN or
 *    WORLD_FAIL, its socket is closed, and its process group is killed and reaped. Only an ssh
 *    login and the QUIT of an SMTP session continue in the background, because servers penalise
 *    clients that abort them.
 *  - The strings and buffers of a result are valid only during the call of `done`.
 *  - No function blocks, not even for name resolution.
 *
 * WORLD_FAIL is a negative result: connection refused, no reply before the deadline, wrong banner,
 * non-zero exit code. WORLD_UNKNOWN means that there is no result: no local route, no free file
 * descriptor, name not resolved, ssh itself failed, or a script timed out. */
#pragma once

#include "base/error.h"
#include "base/site.h"
#include "engine/group/group.h"
#include "engine/pool/kv.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

struct world;

enum world_kind {
    WORLD_SLEEP = 0, /* a timer: completes with WORLD_OK after timeout_ms */
    WORLD_TCP,       /* connects, and optionally checks the server's first line */
    WORLD_PING,      /* an ICMP echo */
    WORLD_MAIL,      /* SMTP, IMAP, POP3: reads the banner, sends EHLO, CAPABILITY or CAPA, quits */
    WORLD_HTTP,
    WORLD_EXEC,          /* runs a program on the controller or on a node */
    WORLD_ADDRESS,       /* manages a floating address on a node */
    WORLD_HOOK,          /* runs all programs in hooks/EVENT.d, sorted by name */
    WORLD_SSH,           /* checks that a node's sshd replies on the open ssh connection */
    WORLD_STORE,         /* one request to the key-value store (etcd) */
    WORLD_FENCING_TOKEN, /* reads or writes the fencing token that is stored on a node */
    /* The lease client (lease/protocol/client.h) translates the next kind into etcd requests. */
    WORLD_POOL, /* the etcd state of groups that several controllers share */
};

/* Maximum number of echo requests per ping, spread evenly over its timeout, so that one lost packet
 * is not a failure. */
#define WORLD_ECHOES 3

/* Operations on the fencing token that a controller stores on a node. The token is an epoch and a
 * random number, which distinguishes two controllers that grant the same epoch. */
enum world_fencing_token_op {
    WORLD_FENCING_TOKEN_READ = 0, /* Reads a node's fencing token; epoch 0: it has none. */
    /* Stores `epoch` and `token` atomically and durably. FAIL: the node has a newer epoch or a
     * different token, returned in `fencing_token`. */
    WORLD_FENCING_TOKEN_WRITE,
    WORLD_FENCING_TOKEN_TRY, /* Writes a test file, to check that a node can store tokens. */
};

/* etcd operations of a controller that shares groups with other controllers. WORLD_FAIL: etcd
 * rejected the operation. WORLD_UNKNOWN: etcd did not reply; the operation may still have taken
 * effect. Text is returned in the result's `out`. */
enum world_pool_op {
    /* Creates this controller's lease, or extends it to `ttl_ms` from now. OK: `out` has one line
     * per registered controller: its name, a space and its `text`. FAIL: the lease has expired and
     * all groups are lost (the next renewal creates a new lease), or the name is already in use. */
    WORLD_POOL_RENEW = 0,
    /* Acquires an unassigned group. OK: `out` is its saved state ("" if none) and `value` the
     * revision of that state. FAIL: `out` names the controller that has the group. */
    WORLD_POOL_ACQUIRE,
    /* Replaces the group's saved state at revision `seen` with `text`; `value` is the new revision.
     * FAIL: this controller no longer has the group. */
    WORLD_POOL_SAVE,
    WORLD_POOL_RELEASE, /* Releases a group for other controllers; its saved state stays. */
    WORLD_POOL_END,     /* Revokes the lease, which releases all groups of this controller. */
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
    WORLD_ADDRESS_ADD = 0,  /* adds and announces the address; OK if it is already present */
    WORLD_ADDRESS_DELETE,   /* removes the address; OK if it is already absent */
    WORLD_ADDRESS_PRESENT,  /* checks the floating address. OK: the node has it; FAIL: it doesn't */
    WORLD_ADDRESS_ANNOUNCE, /* announces the address to the network if the node has it */
    WORLD_ADDRESS_UNIQUE,   /* checks for an address conflict. FAIL: found; `out` is the MAC */
};

typedef void world_output_fn(void *arg, const char *out, size_t len);

/* The command { WORLD_EVENTS, WORDS } waits on a Linux node until one of the words no longer holds,
 * and prints those; see events.pl. With `shared`, all groups on the server use one request. */
#define WORLD_EVENTS       "baton:events"

#define WORLD_HOOK_SKIPPED 199 /* exit code of a hook that does not apply to the group */

/* Writes the name by which users know a hook: "completed.d/50-update-dns". Returns `name`. */
static inline char *world_format_hook_name(
    const char *event, const char *program, char name[GROUP_NAME_MAX])
{
    snprintf(name, GROUP_NAME_MAX, "%s.d/%s", event, program);
    return name;
}

struct world_hook_end { /* the result of one hook program */
    const char *name;   /* the program's file name, e.g. "10-mail" */
    bool exited;        /* the program exited by itself, with exit code `code` */
    bool timed_out;
    bool is_missing; /* the request's `only` is not installed, or disabled */
    int code;
    int64_t took_us;
    const char *detail; /* error message, or "" */
    const char *out, *err;
};
typedef void world_hook_ended_fn(void *arg, const struct world_hook_end *end);

struct world_request {
    enum world_kind kind;
    int64_t timeout_ms;
    /* TCP, MAIL, HTTP, SSH: time that a server gets to reply once it has accepted the connection,
     * if longer than timeout_ms. */
    int64_t response_timeout_ms;
    const char *group; /* name of the group that the request is for; NULL if it needs no node */
    /* The request comes from a start, stop, fence or other action, not from a probe, status check
     * or verification. Only shadow (dry-run) mode uses this flag. */
    bool acts;
    /* The request comes from a start or a remediation. A local process of this kind is killed when
     * its caller exits; otherwise it could finish after another node has started. */
    bool starts;
    /* EXEC on a node, and ADDRESS: the request only asks about the server, so one request may serve
     * all groups that make it at the same time. */
    bool shared;
    /* With `shared`: a successful result that another group got within this time will do. */
    int64_t max_age_ms;
    int64_t
        /* When the start, stop or other action that made this request began; 0: not from an action.
         * A node rejects requests that are older than the newest action that it has seen, and
         * terminates any that are still running. */
        operation_ms;
    union {
        struct {
            const char *host; /* IP address or host name */
            int port;
            /* NULL, or bytes to send after connecting; a reply is then required */
            const char *send;
            size_t send_len;
            const char *expect; /* NULL, or the required prefix of the server's first line */
            /* Keeps the TCP connection open and ignores all input. The request fails as soon as the
             * server closes the connection, and succeeds at the deadline. */
            bool stay_connected;
        } tcp;
        struct {
            const char *host; /* the IP address to ping; host names are not accepted */
        } ping;
        struct {
            const char *node;
        } ssh;
        struct {
            enum world_mail_proto proto;
            enum world_tls tls;
            const char *host;
            int port;
            bool verify;         /* verify the server's certificate */
            const char *ca_file; /* NULL: use the system's CA store */
            /* The address for RCPT TO; NULL: "postmaster". The result's `out` is the reply. */
            const char *recipient;
        } mail;
        struct {
            const char *method, *url;
            const char *connect_to; /* NULL, or the host to connect to instead of the URL's */
            const char *body;
            size_t body_len;
            const struct world_pair *header;
            int n_headers;
            int expect;        /* expected HTTP status; 0: any below 400 */
            const char *match; /* NULL, or a string that the body must contain */
            /* Probes the page / of a site: follows redirects within the site. A redirect that
             * can't be followed passes as a `misfit`. */
            bool is_site;
            bool verify;
            const char *ca_file;
            const char *secret; /* NULL, or the name of the secret to send as bearer token */
            /* NULL, or the name of a secret whose JSON-escaped value replaces each {{secret}} in
             * the body */
            const char *body_secret;
            size_t body_max;    /* response size limit in bytes; the rest is truncated */
            const char *effect; /* names the change made ("service.stop"), for the simulator */
            const char *query;  /* names the state queried ("address.up"), for the simulator */
        } http;
        struct {
            const char *node; /* NULL: run on `host`, or on the controller itself */
            /* NULL, or the name of a fence's <host>. The simulator does not model such hosts, and
             * runs the command on the controller. */
            const char *host;
            const char *const *argv; /* NULL-terminated; not interpreted by a shell */
            /* Additional environment variables. A value in `secret` is the name of a configured
             * secret, which is masked with asterisks in the output. */
            const struct world_pair *env, *secret;
            int n_env, n_secrets;
            const char *input;
            size_t input_len;
            size_t output_max; /* size limit per output stream; the rest is discarded */
            /* NULL, or the change that the command makes ("service.stop"). The simulator applies
             * this change to its model. */
            const char *effect;
            /* NULL, or the state that the command queries ("address.up"). The simulator replies
             * with an exit code. */
            const char *query;
            /* use a new ssh login: an open connection may outlive the right to log in */
            bool fresh;
            const char *summary; /* what a dry run shows instead of `argv`, or NULL */
            bool share;          /* Windows: log in to the group's share before the command runs */
            bool urgent;         /* the command gets a remote session ahead of waiting probes */
            bool housekeeping;   /* the command changes only Baton's own files, not a resource */
            bool confidential;   /* input and output are file contents, which reports must omit */
            /* NULL, or the tool ("rsync", "robocopy") whose progress output the command prints.
             * Used only to display the progress. */
            const char *progress;
            /* NULL, or a callback for all stdout as it arrives. It is not called from within
             * `start` or after `done` or a cancel, and must not cancel the request. The result
             * still contains the output, up to output_max. */
            world_output_fn *on_output;
            void *output_arg;
        } exec;
        struct {
            enum world_address_op op;
            const char *node, *address; /* address in CIDR form: "10.0.0.9/24" */
            const char *interface;      /* "": the node finds it by the address's subnet */
            const char *label;          /* interface label for the address ("eth0:mail"), or NULL */
        } address;
        struct {
            const char *event;
            const char *program; /* a shipped hook that runs instead of the event's; or NULL */
            const char *only;    /* NULL, or the world_format_hook_name of the one hook to run */
            bool only_looks;     /* with `only`: runs nothing, but reports a missing hook */
            bool is_test;        /* runs only the hooks that declare support for BATON_TEST */
            int64_t wall_ms;     /* time of the event; passed as BATON_TIME (RFC 3339, UTC) */
            const struct world_pair *fact; /* environment variables, without their prefix BATON_ */
            int n_facts;
            const char *json;           /* passed to each hook on stdin */
            world_hook_ended_fn *ended; /* called when each hook exits, or NULL; must not cancel */
            void *ended_arg;
            /* The request fails if a hook exits non-zero, and is unknown if one did not finish. */
        } hook;
        struct {
            struct kv_call *call;     /* the etcd request; a reference is taken */
            int64_t total_timeout_ms; /* timeout of the enclosing request, for error messages */
            /* Result: OK if etcd replied or a watched key changed, FAIL if etcd refused. */
        } store;
        struct {
            enum world_fencing_token_op op;
            const char *node;
            int64_t epoch;
            uint64_t token;
        } fencing_token;
        struct {
            enum world_pool_op op;
            int64_t ttl_ms;   /* RENEW */
            int64_t seen;     /* etcd revision of the group's saved state */
            const char *text; /* the group's state to save, or the hash of the groups */
        } pool;
    } u;
};

/* Returns the change that an I/O request declares ("service.stop"), or NULL if it declares none. */
static inline const char *world_request_effect(const struct world_request *request)
{
    if (request->kind == WORLD_EXEC) {
        return request->u.exec.effect;
    }
    if (request->kind == WORLD_HTTP) {
        return request->u.http.effect;
    }
    return NULL;
}

static inline const char *world_request_query(const struct world_request *request)
{
    if (request->kind == WORLD_EXEC) {
        return request->u.exec.query;
    }
    if (request->kind == WORLD_HTTP) {
        return request->u.http.query;
    }
    return NULL;
}

/* Returns the name of the node or fence host that executes the request, or NULL if none does. */
static inline const char *world_request_node(const struct world_request *request)
{
    if (request->kind == WORLD_EXEC && request->u.exec.host != NULL) {
        return request->u.exec.host;
    }
    if (request->kind == WORLD_EXEC) {
        return request->u.exec.node;
    }
    if (request->kind == WORLD_ADDRESS) {
        return request->u.address.node;
    }
    if (request->kind == WORLD_FENCING_TOKEN) {
        return request->u.fencing_token.node;
    }
    return NULL;
}

/* Error details (with WORLD_UNKNOWN) for requests that a node has refused to run. */
#define WORLD_LATE       "not run: it reached the node after its deadline"
#define WORLD_SUPERSEDED "not run: a newer operation has reached the node"

enum world_outcome {
    WORLD_UNKNOWN = 0,
    WORLD_OK,
    WORLD_FAIL
}; /* must have the same values as enum group_outcome */

struct world_fencing_token {
    int64_t epoch; /* 0: the node has no fencing token */
    uint64_t token;
};

/* The `code` of a command that was not run, because WinRM has refused the account. */
#define WORLD_ACCOUNT_REFUSED 401

#define WORLD_FULL            75 /* a TCP probe has passed, but the service refuses new clients */

struct world_result {
    enum world_outcome outcome;
    int64_t latency_us;
    int code;           /* exit code, HTTP status or mail reply code; -1: none */
    const char *detail; /* message for the user, like "connection refused"; never NULL */
    const char *out;    /* standard output, HTTP body, or the etcd endpoint; never NULL */
    size_t out_len;
    const char *err; /* standard error; never NULL */
    size_t err_len;
    bool truncated;  /* `out` or `err` was truncated */
    bool terminated; /* the node killed the command shortly before its deadline */
    bool denied;     /* the node has answered, but refused the login or the command */
    bool invented;   /* the simulator does not know the command or URL, and made the result up */
    bool shadowed;   /* shadow mode skipped the request (WORLD_UNKNOWN); `detail` describes it */
    /* The host is up, but nothing listens on the TCP port. With WORLD_OK: an SMTP server refuses
     * the mail, and not by a limit for this client. */
    bool refused;
    bool unreachable;               /* no route, or an ICMP error, as some firewalls send */
    bool hung_up;                   /* the service has closed the connection without a word */
    bool misfit;                    /* a site's redirect can't be followed; see `is_site` */
    bool bad_body;                  /* an HTTP response has broken off, or lacks `match` */
    int64_t value;                  /* an etcd revision */
    uint32_t programs_hash;         /* HOOK: of the programs that confirm; 0: none */
    bool follows_machine;           /* HOOK: each of those has HOOKS_FOLLOWS_LINE */
    const struct kv_answer *answer; /* STORE */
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
    const char *event;        /* the log line's event name: "transition", "step", "hook" … */
    const char *text;
};

struct world_ops {
    /* Optional: returns the result that a scenario prescribes for a probe, or GROUP_UNKNOWN. */
    enum group_outcome (*probe_stub)(struct world *world, int node, const char *probe);
    /* The same for a readiness check. */
    enum group_outcome (*check_stub)(struct world *world, int node, const char *check);
    /* Optional: sets `value` and returns true if a scenario prescribes what a probe measures. */
    bool (*value_stub)(struct world *world, int node, const char *probe, double *value);
    /* Returns milliseconds of a monotonic clock that keeps running during suspend. */
    int64_t (*now_ms)(struct world *world);
    /* Returns milliseconds since 1970, UTC; for display only. */
    int64_t (*wall_ms)(struct world *world);
    /* Returns the CPU time of the calling thread in nanoseconds. Used only to detect a script that
     * blocks the event loop for too long. NULL, or always 0, if time is simulated. */
    int64_t (*cpu_time_ns)(struct world *world);
    uint64_t (*random)(struct world *world);
    /* Starts a request and returns its id, which is never 0. A request that can't be started
     * completes asynchronously with WORLD_UNKNOWN and the reason. */
    uint64_t (*start)(
        struct world *world, const struct world_request *request, world_done_fn *done, void *arg);
    /* Cancels a request. The id of a request that has already completed is ignored. */
    void (*cancel)(struct world *world, uint64_t request);
    /* Writes journal records durably, in order and atomically. `done` gets the last record's seq
     * and NULL, or the error. Calls for one group complete in the order in which they were made. */
    void (*record)(
        struct world *world, const char *group, const struct group *names,
        const struct group_record *records, int count, world_recorded_fn *done, void *arg);
    /* Stores one probe result in the journal. Writes are batched, and there is no callback. */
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

static inline int64_t world_cpu_time_ns(struct world *world)
{
    return world->ops->cpu_time_ns != NULL ? world->ops->cpu_time_ns(world) : 0;
}

static inline uint64_t world_start(
    struct world *world, const struct world_request *request, world_done_fn *done, void *arg)
{
    return world->ops->start(world, request, done, arg);
}

/* Does nothing if `request` is 0. */
static inline void world_cancel(struct world *world, uint64_t request)
{
    if (request != 0) {
        world->ops->cancel(world, request);
    }
}

/* Cancels `*request`, if there is one, and sets it to 0. */
static inline void world_cancel_pending(struct world *world, uint64_t *request)
{
    world_cancel(world, *request);
    *request = 0;
}

static inline enum group_outcome world_check_stub(struct world *world, int node, const char *check)
{
    return world->ops->check_stub != NULL ? world->ops->check_stub(world, node, check)
                                          : GROUP_UNKNOWN;
}

static inline bool world_value_stub(struct world *world, int node, const char *probe, double *value)
{
    return world->ops->value_stub != NULL && world->ops->value_stub(world, node, probe, value);
}

static inline enum group_outcome world_probe_stub(struct world *world, int node, const char *probe)
{
    return world->ops->probe_stub != NULL ? world->ops->probe_stub(world, node, probe)
                                          : GROUP_UNKNOWN;
}

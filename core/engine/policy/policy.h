/* The policy host: one closed Lua state for each group.
 *
 * A policy file is run once; the table that it returns is read into C (`policy_table`)
 * and checked: unknown keys, wrong types and transitions that are no edge of the machine
 * are refused with file and line. After that Lua is entered for three things only:
 *
 *  - a verdict (fit, a guard of a transition, `when` of a remediation): may not wait,
 *  - a task (a probe of its own, a look, an action): a coroutine that may wait,
 *  - the resumption of a task whose request has completed.
 *
 * All three go through one function (policy_enter in policy_run.c) which sets the
 * instruction budget, catches every error, and adds the traceback.
 *
 * The host makes no system call. Files are read by the caller (`policy_source.read`), and
 * everything a policy waits for goes through the world.
 *
 * What a policy sees is deterministic: `pairs` in sorted order, no addresses in strings,
 * no finalizers, time and random from the world only. There is no io, os, debug, load,
 * coroutine, collectgarbage. Memory is capped by the allocator, processor time by an
 * instruction budget for each entry and, where the world has a meter, by what the entry takes;
 * waiting by deadlines. A budget that is used up can't be caught by pcall.
 */
#ifndef BATON_ENGINE_POLICY_POLICY_H
#define BATON_ENGINE_POLICY_POLICY_H

#include "base/error.h"
#include "engine/group/group.h"
#include "engine/world.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct lua_State;
struct policy;
struct policy_task;

#define POLICY_MEMORY_DEFAULT       ((size_t)4 << 20) /* bytes for one policy */
#define POLICY_INSTRUCTIONS_DEFAULT 1000000           /* of Lua, for one entry */
#define POLICY_TRANSITIONS_MAX      8
#define POLICY_TASKS_MAX            256 /* tasks and branches of parallel at once */
#define POLICY_CHECKS_MAX           64
#define POLICY_STEPS_MAX            48 /* of each list */

#define POLICY_SCRIPTS              "scripts/"

struct policy_source {
    const char *file; /* as messages name it */
    const char *text;
    size_t len;
    /* Text of the module `name` ([a-z][a-z0-9_]*, checked before), or of the library's file `name`
     * if that begins with POLICY_SCRIPTS. `*text` is freed with free(); `file` gets its name for
     * messages. BATON_NOT_FOUND if there is none. */
    enum baton_err (*read)(
        void *arg, const char *name, char **text, size_t *len, char *file, size_t file_size,
        struct baton_error *error);
    void *read_arg;
    /* NULL, or adds pure functions of a higher layer to the globals. [-0, +0] MAY_THROW */
    void (*add_globals)(struct lua_State *L);
    bool checks;   /* add the checks that every policy gets (lua/preflight.lua) to its own; they are
                      no part of policy_digest, as they decide nothing */
    bool declares; /* remember what policy_declared tells */
    /* For one who loads the same texts again and again: a list in which each file is kept as it was
     * compiled, empty at first, and freed with policy_chunks_free. NULL: nothing is kept. */
    struct policy_chunk **chunks;
};

void policy_chunks_free(struct policy_chunk *chunks);

struct policy_limits {
    size_t memory_max;    /* bytes; 0: default */
    int instructions_max; /* 0: default */
};

/* ---- The table, read into C ------------------------------------------------------- */

struct policy_probe {
    int64_t every_ms, timeout_ms;
    bool scripted; /* runs a Lua function; else `request` is made as it stands */
    bool floating; /* asks the floating address, not the node's */
    bool tripwire; /* between two probes the owner's service is watched: policy_tripwire_request */
    const char *pid_file; /* the tripwire watches this process; NULL: it watches a connection */
    int64_t expires_ms; /* probe.alert: what a monitoring system said is unknown after this time */
    /* kind and fields but for the host, which the caller fills in: policy_probe_request */
    struct world_request request;
};

struct policy_transition {
    enum fsm_state from, to;
    enum fsm_event on; /* FSM_PROMOTE or FSM_RECLAIM */
    int line;
};

struct policy_resource {
    const char *thing;      /* what the simulator calls it: "service:postfix" */
    const char *start_hook; /* the event whose hooks run before its start, or NULL */
    int port;               /* 0: none */
};

struct policy_table {
    const char *stop_list; /* of today's resources; NULL without peers. See policy_stop_list */

    struct policy_resource resource[GROUP_RESOURCES_MAX]; /* as rules.resource[] */
    struct group_rules rules;                             /* probe[i] here names probe[i] below */
    struct policy_probe probe[GROUP_PROBES_MAX];
    int64_t status_every_ms; /* between two status checks */
    int n_transitions;
    struct policy_transition transition[POLICY_TRANSITIONS_MAX];
};

/* Run the file and read its table. On BATON_OK `*out` is owned by the caller. On
 * BATON_INVALID or BATON_LIMIT the error starts with "file:line:". `world` is kept for
 * the tasks and must outlive the policy. */
enum baton_err policy_new(
    const struct policy_source *source, const struct site *site, const struct policy_limits *limits,
    struct world *world, struct policy **out, struct baton_error *error);

/* Stops all tasks (their `done` is not called) and frees everything. */
void policy_free(struct policy *policy);

const struct policy_table *policy_table(const struct policy *policy);
const struct site *policy_of_site(const struct policy *policy); /* as policy_new got it */
const char *policy_file(const struct policy *policy);
int policy_line(const struct policy *policy); /* of its table in the file */

/* A hash of all text that was read to load it: the file and its modules. */
uint64_t policy_digest(const struct policy *policy);

/* The group that verdicts and tasks look at from now on; borrowed. Must be set before
 * the first verdict or task, and have the same nodes and rules. */
void policy_bind(struct policy *policy, const struct group *group);

#define POLICY_START_RECORD_MAX (512 << 10) /* bytes; the journal and etcd accept twice as many */

/* What one policy of a group leaves to the next: see lua/start_record.lua. */
struct policy_start_record {
    char *data;   /* ASCII, for memory_free; NULL: there is none yet */
    bool changed; /* set by the policy, and cleared when the text is queued for the journal */
    int64_t seq;  /* the text is durable with this record of the group */
    void (*on_awaited)(void *arg); /* a task waits for the changed text; may be NULL */
    void *arg;
};

/* Before the first verdict or task; borrowed. Without this call the policy knows only today's
 * resources, and a start waits for no journal. */
void policy_bind_start_record(struct policy *policy, struct policy_start_record *record);

/* ---- Verdicts --------------------------------------------------------------------- */

struct policy_verdict {
    enum group_answer answer;
    int64_t again_ms;         /* ask again at this time, nothing observed meanwhile;
                                 GROUP_NEVER_MS if only an observation can change it */
    char why[GROUP_TEXT_MAX]; /* never empty */
};

/* All verdicts until the round ends share one budget: who asks for many at once is held up by them
 * no longer than by one. */
void policy_round(struct policy *policy, bool begins);

/* Is `node` fit? A "no" that rests on a probe that is unknown, while none that was read
 * has failed, is GROUP_UNSURE: unknown is not failed. Where the policy gives no reason,
 * the probes that it read make one ("smtp failed 3/3: connection refused"). Any error is
 * the policy's fault: hold the group. */
enum baton_err policy_health(
    struct policy *policy, int node, struct policy_verdict *verdict, struct baton_error *error);

/* Does the guard of transition `index` hold for `node`? */
enum baton_err policy_guard(
    struct policy *policy, int index, int node, struct policy_verdict *verdict,
    struct baton_error *error);

/* Should remediation `index` be tried on `node`? */
enum baton_err policy_remediation_when(
    struct policy *policy, int index, int node, struct policy_verdict *verdict,
    struct baton_error *error);

/* With peers: the guardian's stop list (base/stop_list.h) for all that may have been started on
 * `node`. It never grows during the life of a policy. `*text` is valid until the next verdict. */
enum baton_err policy_stop_list(
    struct policy *policy, int node, const char **text, struct baton_error *error);

/* ---- Set-up: what is asked and done outside of the machine ------------------------- */

enum policy_on {
    POLICY_ON_GROUP = 0, /* once, for no node */
    POLICY_ON_EACH,
    POLICY_ON_PRIMARY,  /* the node of the lowest priority number */
    POLICY_ON_STANDBYS, /* all others */
};

/* One thing that must be so for the group to be ready (`checks`), or one column of `baton
 * cluster` (`cluster`). Checks change nothing and decide nothing. */
struct policy_check {
    char name[GROUP_NAME_MAX];
    const char *title;   /* "the clocks are in step"; never NULL */
    const char *advice;  /* what to do where it isn't so; NULL: none, or its own result says */
    enum policy_on on;   /* POLICY_ON_EACH or _GROUP */
    bool preflight_only; /* batond does not repeat it */
    int64_t timeout_ms;
};

/* One step of `baton init`, `baton migrate`, or `baton migrate --clean`. */
enum policy_setup {
    POLICY_INIT = 0,
    POLICY_MIGRATE,
    POLICY_CLEAN,
};
#define POLICY_SETUPS 3
struct policy_step {
    char name[GROUP_NAME_MAX];
    const char *title; /* "failoverConfig.xml on the primary"; never NULL */
    const char *human; /* what a person does, in words; NULL: Baton does it */
    enum policy_on on;
    int64_t deadline_ms;
    int after; /* an earlier step that changes what this one's look sees; -1: none does */
    const char
        *undo_until; /* a later step: where the run ends before it, this one is undone; or NULL */
    bool question;   /* `human` asks for a yes, unless the look finds that none is needed */
    bool has_status, has_plan, has_run, has_undo;
    bool unbroken; /* who is told to stop after it has begun, or after such a one before it, goes on
                      to the end of it */
};

/* All are borrowed from the policy; the order is that of its lists. */
const struct policy_check *policy_checks(const struct policy *policy, int *count);
const struct policy_check *policy_columns(const struct policy *policy, int *count);
const struct policy_step *policy_steps(
    const struct policy *policy, enum policy_setup setup, int *count);
/* `index` of POLICY_STEP_STATUS to POLICY_STEP_UNDO. */
#define POLICY_STEP_INDEX(setup, step) ((int)(setup) * POLICY_STEPS_MAX + (step))
/* What the step's `run` said on that node (policy_result.more), for its `undo` and for another run.
 * Copied. NULL: nothing. BATON_LIMIT */
enum baton_err policy_remember(
    struct policy *policy, int step_index, int node, const char *memo, struct baton_error *error);

/* ---- Tasks ------------------------------------------------------------------------ */

enum policy_entry {
    POLICY_PROBE = 0, /* index: probe; scripted probes only */
    POLICY_STATUS,    /* index: 1 if periodic, else 0. Does the node serve? OK: yes, FAIL: no */
    POLICY_FENCE,
    POLICY_FENCE_STATUS, /* index: of the fence action. OK: the server is off already */
    POLICY_REMEDIATION,
    POLICY_RESOURCE_START, /* index: resource. OK: it runs, and its probes have passed */
    POLICY_RESOURCE_STOP,  /* OK: it is proven stopped. UNKNOWN: the node does not answer */
    POLICY_RESOURCE_KILL,  /* likewise */
    POLICY_SYNC,           /* index: 0. OK: the node's writes have reached the share */
    POLICY_ARM,         /* index: 0. OK: the watcher is armed, or the fence will not rely on it */
    POLICY_CHECK,       /* node: any where it is POLICY_ON_GROUP; OK: so it is */
    POLICY_COLUMN,      /* likewise; `detail` is what stands in the cell */
    POLICY_STEP_STATUS, /* index: POLICY_STEP_INDEX. OK: it is done already */
    POLICY_STEP_PLAN,   /* `more`: what would change, one thing a line */
    POLICY_STEP_RUN,    /* `more`: what its undo needs */
    POLICY_STEP_UNDO,
};

struct policy_result {
    enum group_outcome outcome; /* UNKNOWN: it could not be found out */
    bool broken;   /* the script broke a rule, not the world: hold the group. `detail` has
                      file, line and traceback */
    bool shadowed; /* it ended (GROUP_UNKNOWN) at a request that a shadow world did not make;
                      `detail` says which */
    int64_t latency_us;
    double value;
    const char *detail;                /* never NULL; valid during the call */
    const struct group_status *status; /* of a status check that the node answered; else NULL */
    const char *more; /* CHECK: what to do; STEP_PLAN, STEP_RUN: see there; else NULL */
};

typedef void policy_done_fn(void *arg, const struct policy_result *result);

/* Start a task for `node`. It ends by `done`, once, never from within policy_run, at
 * the latest at `deadline_ms` (absolute) with GROUP_UNKNOWN for probes and looks and
 * GROUP_FAIL for actions ("timed out after 10 s"). NULL with an error where it can't be
 * started (too many tasks, the policy's memory cap). */
struct policy_task *policy_run(
    struct policy *policy, enum policy_entry entry, int index, int node, int64_t deadline_ms,
    policy_done_fn *done, void *arg, struct baton_error *error);

/* Stop a task: its requests are cancelled, `done` is not called. */
void policy_cancel(struct policy_task *task);

/* When the node last answered a command of a script, whatever that has made of it; 0: never. A
 * server that has just answered is not silent, though the whole look has no end yet. */
int64_t policy_heard_ms(const struct policy *policy, int node);

/* What is asked of the world to hear at once that a probe's service ends on that node: it FAILs
 * then. Strings are borrowed. False: nothing can tell. */
bool policy_tripwire_request(
    const struct policy *policy, int probe, int node, struct world_request *request);

/* The request of a probe that is not scripted, for one node: the probe's template with
 * host and group filled in. Strings are borrowed from policy and site. */
struct world_request policy_probe_request(const struct policy *policy, int probe, int node);

/* Where the service's clients come: the floating address and a port on it, of the first probe that
 * asks there. NULL: the policy names none. Borrowed. */
struct policy_client_endpoint {
    char host[GROUP_NAME_MAX];
    int port;
    char expect[GROUP_NAME_MAX]; /* what the server says first; "": it need not speak */
};
const struct policy_client_endpoint *policy_client_endpoint(const struct policy *policy);

/* A bound for stopping all resources on one node and starting them on another. It does not know
 * the timeouts that only a node reports, and includes no fence. */
int64_t policy_move_ms(const struct policy_table *table);

/* The effect of every action that the policy or a module has made, used or not, from 0 on; NULL
 * after the last. Only where the source `declares`; borrowed from the policy. */
const char *policy_declared(const struct policy *policy, int index);

/* Figures for `baton status` and metrics. */
struct policy_usage {
    size_t memory, memory_max;     /* bytes now, cap */
    int64_t entries, instructions; /* since the start; instructions in whole hook counts */
    int64_t ran_ns; /* of processor time in Lua, from a sample; 0 where the world has no meter */
    int tasks;
};
struct policy_usage policy_usage(const struct policy *policy);

#endif

/* The policy host: runs a group's Lua policy in a sandboxed Lua state of its own.
 *
 * The policy file is run once, and the table that it returns is validated and copied into C
 * (`policy_table`). Unknown keys, wrong types and transitions that are not edges of the state
 * machine are rejected with file and line. After that, Lua is entered only for:
 *
 *  - a verdict (`health`, a transition's guard, a remediation's `when`), which must not wait,
 *  - a task (a scripted probe, a status check, an action), which is a coroutine that may wait,
 *  - the resumption of a task whose request has completed.
 *
 * All three go through host_resume, which catches every error and adds the traceback.
 *
 * The host makes no system call: the caller reads the files (`policy_source.read`), and all I/O of
 * a policy goes through the world.
 *
 * Policies are deterministic: `pairs` is sorted, strings contain no addresses, there are no
 * finalizers, and time and random numbers come from the world. io, os, debug, load, coroutine and
 * collectgarbage are absent. Each entry into Lua has a budget of instructions, each function an
 * account of the memory that it holds, and deadlines limit waiting. pcall can't catch the error for
 * an exceeded limit.
 *
 * An error affects only the function in which it happens. The host logs it once, supplies a
 * substitute answer, and keeps calling the function (errors.c). */
#pragma once

#include "base/error.h"
#include "engine/group/group.h"
#include "engine/world.h"

#include <jansson.h>

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct lua_State;
struct policy;
struct server_member; /* see engine/server.h */
struct server_turn;
struct policy_task;

#define POLICY_MEMORY_DEFAULT       ((size_t)32 << 20) /* memory limit of one policy, in bytes */
#define POLICY_INSTRUCTIONS_DEFAULT 1000000            /* instruction limit per call into Lua */
#define POLICY_TASKS_MAX            256 /* concurrent Lua coroutines, child tasks included */
#define POLICY_CHECKS_MAX           64
#define POLICY_STEPS_MAX            48 /* most steps of `baton init` or `baton migrate` */

/* Prefixes of the names for policy_source.read. */
#define POLICY_SCRIPTS     "scripts/"  /* a script of the library */
#define POLICY_SHIPPED     "policies/" /* a shipped policy's file */
#define POLICY_PATH        "file:"     /* the path of an administrator's module */

#define POLICY_ERROR_EVENT "policy-error" /* event name of the log lines about errors */

struct policy_source {
    const char *file; /* file name for messages */
    const char *text;
    size_t len;
    /* Reads the module `name` (already validated as [a-z][a-z0-9_]*), or the file that a name with
     * one of the above prefixes stands for. The host frees `*text` with free(). `file`
     * receives the file name for messages. Returns BATON_NOT_FOUND if no such file exists. */
    enum baton_err (*read)(
        void *arg, const char *name, char **text, size_t *len, char *file, size_t file_size,
        struct baton_error *error);
    void *read_arg;
    /* Optional: adds a higher layer's pure functions to the Lua globals. [-0, +0] MAY_THROW */
    void (*add_globals)(struct lua_State *L);
    /* also load the built-in checks of preflight.lua; the policy's hash excludes them */
    bool checks;
    bool declares; /* collect the `effect` names of all actions */
    /* Cache of compiled files, for callers that load the same sources repeatedly. The list starts
     * empty and is freed with policy_free_bytecode_cache. NULL: no caching. */
    struct policy_chunk **chunks;
    /* With `chunks`: see sandbox/shared_code.h. Not within a region of memory.h. */
    bool shares_code;
};

void policy_free_bytecode_cache(struct policy_chunk *chunks);

struct policy_limits {
    size_t memory_max;    /* Lua memory limit in bytes; 0: default */
    int instructions_max; /* instruction limit for each call into Lua; 0: default */
    bool is_short_lived;  /* garbage may wait longer: faster, but with up to twice the memory */
};

/* ---- The policy's table, copied into C -------------------------------------------- */

struct policy_probe {
    int64_t every_ms, timeout_ms;
    /* The interval while nothing suggests a fault; 0: always `every_ms`. */
    int64_t quiet_every_ms;
    bool scripted;      /* the probe runs a Lua function; otherwise `request` is sent as it is */
    bool warn_only;     /* a failure does not make the node unhealthy */
    bool has_period;    /* the policy has set `start_period` */
    bool must_answer;   /* once it has passed, a command that hangs on the node has failed */
    bool confirmable;   /* after a timeout, the probe's Lua task connects from the nodes */
    bool floating;      /* the target is the floating address, not the node's own */
    bool tripwire;      /* between probes, also watch the active service for a sudden exit */
    int64_t expires_ms; /* age at which a monitoring system's report becomes unknown */
    char tests[64];     /* what a library's probe without a role tests, for people; or "" */
    const struct policy_replies *replies; /* the meaning of its request's codes */
    /* Request for the first node; policy_probe_request returns the request for any node. */
    struct world_request request;
};

/* Returns the name of a role in Lua and JSON. */
const char *policy_role_name(enum group_probe_role role);

/* Returns the TCP port of the service to which the probe connects, or 0. */
int policy_probe_port(const struct policy_probe *probe);

struct policy_transition {
    const char *file;
    int line;
    const char *condition;              /* the guard as text: "active_unhealthy_for(6)" */
    bool has_function;                  /* `when` of a planned move has a function of the policy */
    bool is_builtin;                    /* the whole guard consists of Baton's own guards */
    int64_t delay_ms, witness_delay_ms; /* the longest that its text states */
};

struct policy_resource {
    const char *sim_name;   /* the resource's name in the simulator: "service:postfix" */
    const char *unit;       /* its systemd unit, or NULL */
    const char *start_hook; /* hook event that runs before the start, or NULL */
    int port;               /* the resource's port; 0: none */
};

struct policy_table {
    bool has_own_health, has_own_restart; /* the policy has its own conditions for these */
    bool asks_restart; /* those conditions are a reason for a restart, and don't only restrict it */
    bool is_shipped;   /* the user has changed at most its settings */
    int64_t fail_after_ms;                  /* the setting */
    bool watches_service;                   /* false: it sees only addresses, disks and servers */
    const char *idle_setting;               /* the name of a <set> without effect, or NULL */
    const char *health_at, *remediation_at; /* where these keys are: "default.lua:34"; or NULL */

    int64_t hold_ms[HOLDS];  /* for how long a judgement hold stands while clients are down */
    uint64_t replaced_holds; /* a bit set of those for which the policy has a guard instead */

    struct policy_resource resource[GROUP_RESOURCES_MAX]; /* same order as rules.resource[] */
    struct group_rules rules; /* rules.probe[i] describes probe[i] below */
    struct policy_probe probe[GROUP_PROBES_MAX];
    struct policy_transition transition[GROUP_TRANSITIONS_MAX]; /* same order as in `rules` */
};

/* Runs the policy file and reads its table. On BATON_OK the caller owns `*out`. On BATON_INVALID or
 * BATON_LIMIT the error starts with "file:line:". The I/O layer `world` must outlive it. */
enum baton_err policy_new(
    const struct policy_source *source, const struct site *site, const struct policy_limits *limits,
    struct world *world, struct policy **out, struct baton_error *error);

/* Cancels all tasks, without calling their `done` callbacks, and frees the policy. */
void policy_free(struct policy *policy);

const struct policy_table *policy_definition(const struct policy *policy);
const struct site *policy_site(const struct policy *policy);
const char *policy_file(const struct policy *policy);
int policy_definition_line(const struct policy *policy);

/* Returns a hash of the policy file and of the modules and scripts that it loaded. */
uint64_t policy_digest(const struct policy *policy);

/* Sets the group (borrowed) whose state the policy's functions read. Must be called before any of
 * them runs. The group must have the same nodes and rules as the policy. */
void policy_bind_group(struct policy *policy, const struct group *group);

/* The commands with which the resources were started, kept so that they survive a reload. */
struct policy_start_record {
    char *data;          /* ASCII, freed with memory_free; NULL: no record yet */
    bool changed;        /* set by the policy; cleared when `data` is queued for the journal */
    bool has_new_values; /* the same for `group.kept`, which nothing waits for */
    int64_t seq;         /* number of the journal record that stores `data` */
    void (*on_awaited)(void *arg); /* called if a script waits for `data` to be saved; or NULL */
    void *arg;
};

/* Sets the saved start commands (borrowed), before any policy function runs. Without them the
 * policy knows only the configured resources, and a start does not wait for the journal. */
void policy_bind_start_record(struct policy *policy, struct policy_start_record *record);

/* Returns how the configured resources differ from those that the active node runs, or "". Each
 * status check updates the text, and so does policy_update_pending. */
const char *policy_pending_change(const struct policy *policy);
void policy_update_pending(struct policy *policy);

/* Returns the open finding about data on the node, or with GROUP_NOBODY about that of the service
 * wherever it runs; or "". It is up to date whenever the pending change is. */
const char *policy_data_finding(const struct policy *policy, int node);

/* What mail_queue.lua has last seen of a node's mail queue. */
struct policy_mail_queue {
    int64_t count;        /* all mails; -1: the queue was never read */
    int64_t blocked;      /* those that wait for something on the node */
    int64_t seen_wall_ms; /* when the queue was read */
    bool is_shared;       /* the queue moves with the service */
    bool is_stopped;      /* the mail server did not run */
    bool was_active;      /* the node owned the group */
    bool needs_drain;     /* a move stops the mail server, and may leave the queue behind */
    char directory[GROUP_TEXT_MAX];
    char reason[GROUP_TEXT_MAX]; /* why a blocked mail waits */
};

/* Returns NULL if the policy watches no mail queue. */
const struct policy_mail_queue *policy_get_mail_queue(const struct policy *policy, int node);

/* The last result of a setting such as on_gain on one node, as node_hooks.lua has reported it. */
struct policy_node_hook {
    char *error;       /* NULL unless the command has failed */
    bool is_requested; /* an operator wants it repeated, and there is no new result yet */
    bool is_sent;      /* node_hooks.lua has taken that request */
};
#define POLICY_NODE_HOOKS 3
extern const char *const policy_node_hook_names[POLICY_NODE_HOOKS + 1];
const struct policy_node_hook *policy_get_node_hook(
    const struct policy *policy, int node, int hook);
/* Repeats the command wherever it has failed. Returns false if it has failed nowhere. */
bool policy_retry_node_hook(struct policy *policy, const char *name);

/* Returns the values of `group.kept` as a new JSON object. */
json_t *policy_read_kept(const struct policy *policy);
/* Sets one of them, and takes over the reference; NULL removes it. BATON_INVALID: too many. */
enum baton_err policy_keep(
    struct policy *policy, const char *name, json_t *value, struct baton_error *error);

/* ---- Verdicts --------------------------------------------------------------------- */

struct policy_verdict {
    enum group_answer answer;
    /* time at which to re-evaluate even without a new probe result; GROUP_NEVER_MS if only a new
     * result can change the answer */
    int64_t again_ms;
    enum hold_name hold;      /* the one that the runtime's tests have found */
    char why[GROUP_TEXT_MAX]; /* reason for the answer; never empty */
};

/* The following functions always set `verdict`. If they return an error, it is the default policy's
 * answer for health and for a guard to FailingOver, and otherwise "no". */

/* Evaluates whether `node` is healthy. A "no" becomes GROUP_UNSURE if the policy read an unknown
 * probe and no failed one. If the policy gives no reason, the reason describes the probes that it
 * read ("smtp failed 3/3: connection refused"). */
enum baton_err policy_evaluate_health(
    struct policy *policy, int node, struct policy_verdict *verdict, struct baton_error *error);

/* Evaluates the guard of transition `index` for `node`. */
enum baton_err policy_evaluate_guard(
    struct policy *policy, int index, int node, struct policy_verdict *verdict,
    struct baton_error *error);

/* Evaluates whether the reason of the planned move `index` holds on `node`, which may be a standby.
 * The answer is UNSURE while a probe that the reason reads is undecided, and NO after an error. */
void policy_evaluate_reason(
    struct policy *policy, int index, int node, struct policy_verdict *verdict);

/* Evaluates whether the runtime has fresh evidence that the move of transition `index` would help.
 */
void policy_evaluate_move(
    struct policy *policy, int index, int node, struct policy_verdict *verdict);

/* The same for remediation `index`. */
void policy_evaluate_repair(
    struct policy *policy, int index, int node, struct policy_verdict *verdict);
/* Evaluates the guard with which the policy has replaced the hold. GROUP_YES lifts the hold. */
enum baton_err policy_evaluate_release(
    struct policy *policy, enum hold_name name, int node, struct policy_verdict *verdict);

/* Evaluates whether remediation `index` should be tried on `node`. */
enum baton_err policy_evaluate_remediation(
    struct policy *policy, int index, int node, struct policy_verdict *verdict,
    struct baton_error *error);

/* ---- Checks and set-up steps, which run outside the state machine ------------------ */

enum policy_on {
    POLICY_ON_GROUP = 0, /* the check or setup step runs once for the group, without a node */
    POLICY_ON_EACH,
    POLICY_ON_PRIMARY,  /* runs on the primary: the node with the lowest priority number */
    POLICY_ON_STANDBYS, /* runs on all nodes but the primary */
};

/* A readiness check (`checks`), or a column of `baton status --servers` (`cluster`). Checks are
 * read-only and do not affect failover decisions. */
struct policy_check {
    char name[GROUP_NAME_MAX];
    const char *title;   /* description, such as "the clocks are in step"; never NULL */
    const char *advice;  /* what to do if the check fails; NULL: none, or given by the result */
    enum policy_on on;   /* whether the check runs on each node or once for the group */
    bool preflight_only; /* batond does not run the check periodically */
    bool per_server; /* a pass counts for all groups on the server with the same login and fences */
    int64_t timeout_ms;
};

/* The commands that run setup steps: `baton init`, `baton migrate` and `baton migrate --clean`. */
enum policy_setup {
    POLICY_INIT = 0,
    POLICY_MIGRATE,
    POLICY_CLEAN,
};
#define POLICY_SETUPS 3
struct policy_step {
    char name[GROUP_NAME_MAX];
    const char *title;        /* description of the setup step for the user; never NULL */
    const char *instructions; /* instructions for a manual step; NULL: Baton runs the step */
    enum policy_on on;
    int64_t deadline_ms;
    int after;              /* index of an earlier step that changes this step's status; -1: none */
    const char *undo_until; /* undo this step if setup aborts before the step named here; or NULL */
    bool question; /* the manual step asks the user to confirm, unless it is already done */
    bool has_status, has_plan, has_run, has_undo;
    bool uninterruptible; /* adjacent steps with this flag are not interrupted once the first has
                             begun */
};

/* Return readiness checks, `baton status --servers` columns and setup steps. The policy owns the
 * arrays. */
const struct policy_check *policy_readiness_checks(const struct policy *policy, int *count);
const struct policy_check *policy_cluster_columns(const struct policy *policy, int *count);
const struct policy_step *policy_setup_steps(
    const struct policy *policy, enum policy_setup setup, int *count);
/* Combines a setup command and a step number into the `index` for policy_start_task. */
#define POLICY_STEP_INDEX(setup, step) ((int)(setup) * POLICY_STEPS_MAX + (step))
/* Stores a copy of the undo data that a setup step returned for `node` (policy_result.more), for
 * the step's `undo` or a later run. `memo` may be NULL. Fails with BATON_LIMIT. */
enum baton_err policy_set_undo_data(
    struct policy *policy, int step_index, int node, const char *memo, struct baton_error *error);

/* ---- Tasks ------------------------------------------------------------------------ */

enum policy_entry {
    POLICY_PROBE = 0, /* runs the scripted probe `index` */
    POLICY_REFUSAL,   /* see policy_judge_refusal */
    POLICY_SESSIONS,  /* after probe `index` got no answer. OK: the service is only full */
    POLICY_STATUS,    /* checks the resources on a node. OK: they run; FAIL: they don't */
    POLICY_FENCE,
    POLICY_FENCE_STATUS, /* checks fence action `index`. OK: the server is already off */
    POLICY_EARLY_FENCE,  /* does the work `index`, an enum policy_early */
    POLICY_REMEDIATION,
    POLICY_RESOURCE_START, /* starts resource `index`. OK: it runs and its probes passed */
    POLICY_RESOURCE_STOP,  /* stops resource `index`. OK: proven stopped; UNKNOWN: no answer */
    POLICY_RESOURCE_KILL,  /* kills resource `index`; results as for POLICY_RESOURCE_STOP */
    POLICY_SYNC,           /* flushes a node's writes to shared storage; index is 0 */
    POLICY_ARM,            /* starts the watcher with which a node fences itself, if needed */
    POLICY_DRAIN,          /* empties the node's mail queue; `index` is an enum group_drain */
    POLICY_HOUSEKEEPING,   /* does the work that follows from the last status of a node */
    POLICY_SURVEY,         /* only reads. OK: a resource runs on the node; UNKNOWN: no answer */
    POLICY_REMOVE,         /* takes the group's files off a node; `index` is 1 for the owner */
    POLICY_CHECK,          /* runs readiness check `index`. OK: the check passed */
    POLICY_COLUMN, /* computes a cell of column `index` of `baton status --servers`, as `detail` */
    POLICY_DRILL_OBSERVE, /* observes the service before a drill's move to the node; `more` has a
                             line for each finding. `index` is 1 if no move follows */
    POLICY_DRILL_VERIFY, /* tries the service's ports after that move; both need the built-in checks
                          */
    POLICY_STEP_STATUS,  /* checks a setup step. OK: the step is already done */
    POLICY_STEP_PLAN,    /* lists a setup step's planned changes in the result's `more` */
    POLICY_STEP_RUN,     /* runs a setup step; the result's `more` is its undo data */
    POLICY_STEP_UNDO,
    POLICY_ENTRIES,
};

/* What fences can do before a server counts as silent. */
enum policy_early {
    POLICY_EARLY_ASK = 0, /* asks the proven power fence. OK: the server is off */
    POLICY_EARLY_LISTEN,  /* counts the silence of the ARP fence */
    POLICY_EARLY_READ,    /* asks the proven fence about a server that answers. OK: it is on */
};

/* Returns true if the group has such a fence for the node. Not for POLICY_EARLY_READ. */
bool policy_has_early_work(const struct policy *policy, int node, enum policy_early work);

struct policy_result {
    enum group_outcome outcome; /* GROUP_UNKNOWN: the task could not determine the result */
    /* the script has a bug or exceeded a limit; `detail` has file,
     * line and traceback */
    bool broken;
    /* the task ended, with GROUP_UNKNOWN, at a request that shadow mode suppressed; `detail` names
     * the request */
    bool raised; /* the task has ended with an error of any kind */
    bool shadowed;
    int64_t latency_us;
    double value;
    enum group_reply reply; /* of a probe */
    bool lacks_value;       /* a probe has measured nothing, and `value` is 0 */
    const char *detail;     /* the result's message; never NULL; valid during the callback */
    const struct group_status *status; /* result of an answered status check; else NULL */
    const char *more; /* a check's advice, a setup step's plan or undo data, or NULL */
};

/* Returns the result of a probe whose request has ended. Only this function reads the code. */
struct policy_result policy_judge_reply(
    const struct policy *policy, const struct policy_replies *replies,
    const struct world_result *result);

typedef void policy_done_fn(void *arg, const struct policy_result *result);

/* The reply with which a mail server has refused the recipient of a probe. */
struct policy_refusal {
    enum group_reply reply;
    int code;
    const char *line;
    bool is_accepted_elsewhere;
};

/* Starts the task of lua/record/refusals.lua, like policy_start_task. FAIL: the probe has failed;
 * OK: only the controller's mail is refused; UNKNOWN: the reply stands as a warning. */
struct policy_task *policy_judge_refusal(
    struct policy *policy, int probe, int node, int64_t deadline_ms,
    const struct policy_refusal *refusal, policy_done_fn *done, void *arg);

/* Starts a task for `node`. `done` is called exactly once, and never from within policy_start_task.
 * At `deadline_ms` (absolute) the task times out, with GROUP_UNKNOWN for probes and status checks
 * and GROUP_FAIL for actions. Returns NULL and sets `error` if there are too many tasks or the
 * policy has reached its memory cap. */
struct policy_task *policy_start_task(
    struct policy *policy, enum policy_entry entry, int index, int node, int64_t deadline_ms,
    policy_done_fn *done, void *arg, struct baton_error *error);
/* Like policy_start_task, for a status check or probe. The task acquires `turn`
 * before its first command on a node, except for shared and urgent ones. If it must wait, it has no
 * deadline any more, and `on_granted` must cancel it and start it again. The caller releases
 * `turn`. */
struct policy_task *policy_start_check(
    struct policy *policy, enum policy_entry entry, int index, int node, int64_t deadline_ms,
    struct server_turn *turn, policy_done_fn *done, void *arg, struct baton_error *error);
/* Gives the policy its nodes' places on their servers. `members` is borrowed. */
void policy_bind_servers(struct policy *policy, struct server_member *members);
/* Returns true if server_is_busy for any node. Work that can wait is then not begun. */
bool policy_has_busy_server(const struct policy *policy);
/* Returns the node's place on its server, or NULL if the policy is not bound to servers. */
struct server_member *policy_get_member(const struct policy *policy, int node);

/* Fills in the evidence of an event that the runtime has reported: `sightings` and what follows. */
void policy_add_evidence(const struct policy *policy, struct group_event *event);

/* Cancels a task and its requests, without calling its `done` callback. Accepts NULL. */
void policy_cancel_task(struct policy_task *task);
/* Returns true if the task has ended, and only its callback is outstanding. */
bool policy_has_task_ended(const struct policy_task *task);
/* Returns false if the node's last POLICY_HOUSEKEEPING had nothing to do, and neither the report
 * nor a fact that it read has changed since. */
bool policy_is_housekeeping_due(const struct policy *policy, int node);
/* Returns the words for WORLD_EVENTS that follow from the node's last report, or "". */
const char *policy_get_event_words(const struct policy *policy, int node);

/* Records the result of a command on `node`. The commands of scripts are recorded already. */
void policy_record_answer(struct policy *policy, int node, const struct world_result *result);

/* Records that the floating address has answered the controller itself. Until then, the controller
 * is taken to be in another network; see lua/runtime/witness.lua. */
void policy_mark_address_reached(struct policy *policy);
bool policy_has_reached_address(const struct policy *policy);
/* Fills in when the node's login last answered, even to a status check that is still running. */
void policy_get_answers(const struct policy *policy, int node, struct group_answers *answers);

/* Builds a request that fails as soon as the probed service exits on `node`. Strings are borrowed.
 * Returns false if the service can't be watched. */
bool policy_tripwire_request(
    const struct policy *policy, int probe, int node, struct world_request *request);

/* Returns the request that a non-scripted probe sends for `node`. Its strings are borrowed from the
 * policy and the site. */
struct world_request policy_probe_request(const struct policy *policy, int probe, int node);

/* The address and port to which clients connect, taken from the first probe of the floating
 * address. policy_client_endpoint returns a borrowed pointer, or NULL without such a probe. */
struct policy_client_endpoint {
    char host[GROUP_NAME_MAX];
    int port;
    char expect[GROUP_NAME_MAX]; /* the server's greeting; "": none is expected */
};
const struct policy_client_endpoint *policy_client_endpoint(const struct policy *policy);

/* Returns an upper bound for stopping all resources on one node and starting them on another. The
 * bound excludes fencing, and timeouts that only the nodes report. */
int64_t policy_max_move_ms(const struct policy_table *table);

/* Returns the name of the change, such as "address.add", that the policy's action number `index`
 * declares; NULL after the last action. Needs policy_source.declares. The string is borrowed. */
const char *policy_effect_name(const struct policy *policy, int index);

/* Returns the error, with file and line, of a function that failed at its last call; or NULL. */
const char *policy_current_error(const struct policy *policy);

/* Resource usage of a policy, for `baton status` and metrics. */
struct policy_usage {
    size_t memory, memory_max;     /* bytes in use, and the cap */
    int64_t entries, instructions; /* calls into Lua and (rounded) instructions since loading */
    int64_t ran_ns;                /* sampled CPU time in Lua; 0 if CPU time can't be measured */
    int tasks;
};
struct policy_usage policy_get_usage(const struct policy *policy);

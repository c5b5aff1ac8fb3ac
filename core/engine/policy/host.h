/* Internal declarations of the policy host. Outside core/engine/policy, only tests and the
 * functions for policy_source.add_globals include this header.
 *
 * Its folders are layers, and each calls only those above it in this list:
 *
 *   sandbox/      runs Lua safely: limits, the restricted globals, modules, errors and their hints
 *   facts/        what a policy sees of the group, nodes and probes; the cache of its verdicts
 *   definition/   copies the policy's table into C: probes, resources, checks and their requests
 *   tasks/        runs the policy: scripts that wait for the world, and verdicts that don't
 *   entry/        creates, loads and frees a policy
 *   lint/         finds likely mistakes in a policy
 *
 * Functions marked MAY_THROW may exit by longjmp. They are called only inside
 * host_resume or host_call_protected, and hold no C resource when they call Lua. Stack effects are
 * written as in the Lua manual: [-popped, +pushed]. */
#pragma once

#include "base/text.h"
#include "engine/policy/policy.h"
#include "engine/policy/sandbox/shared_code.h"
#include "engine/server.h"

#include <lua.h>

#define HOST_FILES_MAX   208               /* maximum number of Lua files in one policy */
#define HOST_FILE_MAX    256               /* maximum length of a Lua file's name */
#define HOST_ORIGINS_MAX 8192              /* most Lua tables whose source line is recorded */
#define HOST_STRING_MAX  ((size_t)4 << 20) /* maximum size of one Lua string in bytes */
#define HOST_READS_MAX   64   /* a policy function that reads more fields is not cached */
#define HOST_SAMPLED     31   /* CPU time is measured for one in this many coroutine resumes */
#define HOST_TASK_COST   200  /* instructions charged for starting or resuming a coroutine */
#define HOST_LINE_COST   5000 /* instructions charged to a script for logging one line */

#define HOST_ASSUMED                                                                               \
    "assumed to pass, with the value 0: the scenario does not say what its command or URL answers"

struct host_location { /* a position in the policy's source files or in the configuration */
    const char *file;  /* for a source file, a pointer from policy->file */
    int line;          /* 0: unknown */
};

struct host_table_origin { /* source line that created a table during loading */
    const void *table;
    struct host_location place;
    bool pending; /* the table's source line is corrected at the next Lua instruction */
};

#define HOST_ODD_TIMES_MAX 16
struct host_time { /* a duration that seems to be in milliseconds, not seconds */
    char key[24];
    struct host_location place; /* where the duration is set */
    bool of_request; /* the duration was passed to a request at run time, not set while loading */
    int64_t ms;      /* the duration in ms, if its number is read as seconds */
};

#define HOST_FETCHES_MAX 64
struct host_fetches { /* the probes that one policy function accessed as `node.NAME`, in order */
    int count;
    struct {
        int probe;
        bool read; /* the script went on to read a field of the probe, such as .ok */
    } fetch[HOST_FETCHES_MAX];
    int replaced; /* index of the probe access that lint replaces with `stand_in`; -1: none */
    enum group_answer stand_in;
    int line; /* policy line of the probe access that lint replaced; 0: in another file */
};

/* The parts of a policy whose memory and errors are kept apart. From HOST_GUARDS on, the index of
 * the guard, remediation, fence or probe is added. */
enum host_account {
    HOST_LOADING = 0,
    HOST_SETUP,   /* checks and set-up steps, whose callers show the errors */
    HOST_RUNTIME, /* the runtime's own verdicts */
    HOST_STATUS,
    HOST_START,
    HOST_STOP,
    HOST_HEALTH,
    HOST_HOLDS, /* the guards that replace holds */
    HOST_GUARDS,
    HOST_FENCES = HOST_GUARDS + GROUP_TRANSITIONS_MAX,
    HOST_WHENS = HOST_FENCES + GROUP_ACTIONS_MAX,
    HOST_REPAIRS = HOST_WHENS + GROUP_ACTIONS_MAX,
    HOST_PROBES = HOST_REPAIRS + GROUP_ACTIONS_MAX,
    HOST_ACCOUNTS = HOST_PROBES + GROUP_PROBES_MAX,
};

struct host_limits {
    bool is_short_lived; /* see policy_limits */
    bool uses_slabs;     /* as all policies that share code do */
    size_t memory, memory_max;
    size_t collected;           /* `memory` after the last full collection, or less since */
    size_t held[HOST_ACCOUNTS]; /* bytes that each account has allocated, and that are not freed */
    int account;                /* the account of the running function */
    size_t churn;               /* bytes allocated in this call into Lua, freed ones included */
    int64_t left;               /* instructions left in the budget of this call into Lua */
    int64_t granted;            /* the whole budget of this call */
    int step;                   /* instructions between two calls of the count hook */
    int instructions_max;
    int64_t entries, instructions;
    int64_t began_ms; /* when this call into Lua began, in monotonic ms */
    int64_t slow_ns;  /* CPU time at which this call was first seen to run long; 0: it was not */
    int64_t resumes, ran_ns;        /* number of coroutine resumes, and their CPU time */
    bool too_many_keys;             /* the last allocation failed for a table with too many keys */
    bool broken;                    /* this Lua call exceeded a limit; pcall can't catch that */
    char why[BATON_ERROR_TEXT_MAX]; /* which limit was exceeded, and where */
};

/* A Lua coroutine that may wait for I/O. policy_start_task creates a root task; parallel() and
 * deadline() create child tasks, which their parent owns. Lua allocates the struct. A later task
 * reuses the struct, and also the coroutine if that ended without an error. */
struct policy_task {
    int slot;
    lua_State *co; /* the task's coroutine, kept alive by this userdata; NULL: not created yet */
    /* All following fields are zero while this task struct is unused. */
    bool used, ready, queued, started, ended, failed, timed_out, shadowed;
    int account;       /* enum host_account; that of the parent, unless the task is isolated */
    bool isolated;     /* an error ends only this task and its children; true for a root task */
    int invented;      /* number of results that the simulator made up */
    size_t answer_len; /* length of the task's longest answer, which raises its budget */
    bool pure;         /* the policy declares that the task changes no Lua state */
    bool deliberate;   /* the task failed by error() or assert(), not by a script bug */
    struct policy *policy;
    struct policy_task *parent; /* NULL for a root task */
    struct policy_task *children;
    struct policy_task *prev, *next;             /* links in the parent's `children` */
    struct policy_task *ready_prev, *ready_next; /* links in the policy's ready queue */
    int nargs;               /* number of arguments for the coroutine's first resume */
    int nresults;            /* number of results on the stack of `co` */
    int waits_for;           /* number of child tasks that have not ended */
    uint64_t request, timer; /* IDs of the pending I/O request and timer; 0: none */
    bool runs_on_node;       /* the pending I/O request is a command on the task's node */
    bool sets_pace;          /* the latency of that command shows how busy the server is */
    const struct world_result *result; /* result of the I/O request; valid only while resuming */
    int64_t began_ms, span_ms;         /* start time, and length of the timeout */
    /* The following fields are used by root tasks only. */
    enum policy_entry entry;
    int node;
    bool is_operation; /* the task changes a server (start, stop, fence …), outside setup */
    bool probed_ports, made_other_request; /* kinds of I/O that the task has requested so far */
    struct server_turn *turn;              /* see policy_start_check; NULL: the task needs none */
    struct advice_pairs *answered;         /* what a check's answers had; NULL: none has come */
    policy_done_fn *done;
    void *arg;
    /* task_free clears only the first byte of these strings. */
    char text[BATON_ERROR_TEXT_MAX]; /* error message, or the result's detail */
    char note[GROUP_TEXT_MAX];       /* what the task is waiting for, for the timeout message */
};

enum host_read_kind {  /* a field that a policy can read; from READ_STATUS on, a probe's field */
    READ_CONSTANT = 0, /* the field never changes during the policy's lifetime */
    READ_OWNER,
    READ_EPOCH,
    READ_WANTED,
    READ_MOVES,
    READ_PLANNED_MOVES,
    READ_HOME,
    READ_DOWN_AGE,
    READ_STATE,
    READ_STATE_WHY,
    READ_STATE_AGE,
    READ_HEALTHY,
    READ_HEALTH_WHY,
    READ_HEALTH_AGE,
    READ_RUNNING,
    READ_STATUS_WHY,
    READ_CLEAR,
    READ_SILENT,
    READ_SHUTTING_DOWN,
    READ_WITNESSED_AGE,
    READ_CONDITIONS, /* the states and conditions of the node's resources */
    READ_REQUESTED_MOVE,
    READ_WALL_SECOND,
    READ_WALL_MINUTE,
    READ_OPERATION,
    READ_HOLDS,       /* the set of lifted holds */
    READ_SWITCHED_ON, /* see evidence_is_switched_on_by_others */
    READ_FAILED,      /* the set of the node's failed probes */
    READ_STATUS,      /* the probe's status, and whether the probe is inactive */
    READ_LATENCY,
    READ_VALUE,
    READ_DETAIL,
    READ_RUN,
    READ_LONG_RUN, /* stands for READ_RUN once the same result has repeated for a minute */
    READ_SINCE_AGE,
    READ_SEEN_AGE,
    READ_LAST,
    READ_REPLY,
};

struct host_read { /* a field that a policy function read, and its value (strings: a hash) */
    uint8_t what, node, probe;
    uint64_t value;
};

struct host_read_log { /* the fields that the running policy function has read */
    bool open;         /* a health, guard or `when` function is running */
    bool cacheable;    /* the policy function's result may be cached */
    bool is_builtin;   /* the function has no code of the user */
    bool read_age;     /* the policy function read an age, which changes with the clock */
    bool read_old;     /* a built-in function read an age or a run of over a minute */
    int count;
    struct host_read read[HOST_READS_MAX];
};

struct host_memo { /* cached result of one health, guard or `when` function on one node */
    bool valid;
    uint64_t generation; /* policy->memo_generation when the result was cached */
    int64_t until_ms;    /* when the cached result expires */
    int count, size;
    struct host_read *read;
    struct policy_verdict verdict;
    bool failed; /* the function raised an error, and `verdict` is the substitute */
};

struct host_report {    /* the last report of a node */
    lua_Integer serial; /* see NodeStatus in node_report.lua */
    void *parsed;       /* the used part of its struct group_status; NULL: there is none yet */
    struct host_memo housekeeping; /* valid while housekeeping has nothing to do for this report */
    char *event_words;             /* see node_events.lua; NULL: there are none yet */
};

enum host_verdict {
    HOST_HEALTH_VERDICT = 0,
    HOST_GUARD_VERDICT,
    HOST_WHEN_VERDICT,
    HOST_REASON_VERDICT,  /* `when` of a planned move, without its further conditions */
    HOST_MOVE_VERDICT,    /* the runtime's objections to the move of a transition */
    HOST_REPAIR_VERDICT,  /* those to a remediation */
    HOST_RELEASE_VERDICT, /* the guard that replaces a hold */
};

/* Lua functions that prelude.lua exports to the C code, besides those that run tasks (enum
 * policy_entry). A task's function returns true, false or nil, then the rest of policy_result. */
enum host_function {
    HOST_REQUEST = POLICY_ENTRIES, /* builds a probe's I/O request for a node; nil if scripted */
    HOST_REPLIES,                  /* returns a probe's compiled replies, or nil and an error */
    HOST_KIND,                     /* returns the definition of a probe's type, or nil */
    HOST_GENERIC,                  /* returns the list of built-in preflight checks */
    HOST_LOAD,                     /* runs the policy file, and returns the completed table */
    HOST_DEFAULT_HEALTH,           /* the default policy's health function */
    HOST_TRACK_PENDING,            /* reports the pending change to start_record.c */
    HOST_FUNCTIONS,
};

struct host_checks {
    int count;
    struct policy_check check[POLICY_CHECKS_MAX];
    int ref[POLICY_CHECKS_MAX];
};

struct host_steps {
    int count;
    struct policy_step step[POLICY_STEPS_MAX];
    int ref[POLICY_STEPS_MAX];
};

struct host_setup {
    struct host_checks checks, columns;
    struct host_steps steps[POLICY_SETUPS];
    int memos_ref; /* registry reference to the undo data that setup steps returned */
};

#define HOST_WARNINGS_MAX 32
struct host_warning { /* a likely mistake that the loader has found in the policy's text */
    char file[HOST_FILE_MAX], text[BATON_ERROR_TEXT_MAX];
    int line;
};

struct policy {
    char *text; /* copy of the policy file, to explain Lua errors */
    size_t len;
    char *code; /* the same without comments and strings */
    int n_warnings;
    struct host_warning *warning;
    uint64_t hint_hash;              /* hash of the last Lua error */
    char hint[BATON_ERROR_TEXT_MAX]; /* the last Lua error with its likely cause */
    lua_State *L;
    lua_CFunction
        rethrowers[2]; /* parallel and deadline, which pass on the error of a child task */
    struct world *world;
    const struct group *group;
    const struct site *site;
    struct server_member *member;           /* one for each node, or NULL */
    struct policy_client_endpoint endpoint; /* port 0: the policy has no client endpoint */
    struct host_limits limits;
    struct policy_table table;
    int table_line;  /* line of the policy file that begins `policy { … }` */
    uint64_t digest; /* hash of all loaded source files */
    struct policy_start_record *start_record;
    char pending[GROUP_TEXT_MAX];                           /* see policy_pending_change */
    char data_finding[1 + GROUP_NODES_MAX][GROUP_TEXT_MAX]; /* of the group, and of each node */
    struct policy_mail_queue *mail_queue;                   /* of each node; or NULL */
    char *unsaved;     /* holds the kept values while there is no start record */
    bool wrong_result; /* the last verdict or dry run has returned a value of the wrong type */
    int shutdown_node; /* with the next two: the last note of a shutdown, and when it was read */
    char shutdown_boot[GROUP_NAME_MAX];
    int64_t shutdown_ms;
    struct policy_node_hook node_hook[GROUP_NODES_MAX][POLICY_NODE_HOOKS];
    int64_t sighted_ms[GROUP_NODES_MAX], recovery_ms; /* end times; see policy_add_evidence */

    /* The following fields are used only during loading. */
    const struct policy_source *source;
    bool loading; /* the source line of each new table is recorded */
    bool generic; /* the built-in preflight checks are loading; the policy hash omits them */
    struct host_table_origin *origins;
    int n_origins, size_origins;
    int blame_line; /* for errors: line of the table that is being read; 0: none */

    int n_files;                /* file[0] is the prelude, file[1] the policy file */
    char *file[HOST_FILES_MAX]; /* file names, of less than HOST_FILE_MAX bytes */

    /* References into the Lua registry. */
    int tasks_ref, names_ref, modules_ref;
    int function_ref[HOST_FUNCTIONS];
    int node_ref[GROUP_NODES_MAX], group_ref;
    int none_ref, list_meta_ref; /* a shared empty list; the metatable of read-only lists */
    int probe_meta_ref, action_meta_ref, check_meta_ref, step_meta_ref, view_meta_ref;
    int health_ref;   /* LUA_NOREF: the policy has no health function */
    int declared_ref; /* registry reference to the actions' effect names, or LUA_NOREF */
    int probe_ref[GROUP_PROBES_MAX];
    int guard_ref[GROUP_TRANSITIONS_MAX], helps_ref[GROUP_TRANSITIONS_MAX];
    int fallback_ref[GROUP_TRANSITIONS_MAX]; /* the guard that counts after an error, or LUA_NOREF
                                              */
    int reason_ref[GROUP_TRANSITIONS_MAX];   /* only for planned moves */
    int repair_helps_ref[GROUP_ACTIONS_MAX];
    int release_ref[HOLDS]; /* only for the table's `replaced_holds` */
    int fence_ref[GROUP_ACTIONS_MAX];
    struct host_location probe_place[GROUP_PROBES_MAX], remediation_place[GROUP_ACTIONS_MAX];
    int remediation_when_ref[GROUP_ACTIONS_MAX], remediation_run_ref[GROUP_ACTIONS_MAX];

    struct world_request *request; /* request of each non-scripted probe: [probe * nodes + node] */
    struct host_setup *setup;      /* readiness checks and setup steps; NULL: none */

    /* Per node, bit masks of the probes that the running policy function has read: `read` through
     * .ok or .failed, `read_unknown` through .unknown or .status. */
    uint32_t read[GROUP_NODES_MAX], read_unknown[GROUP_NODES_MAX];
    uint32_t unmeasured[GROUP_NODES_MAX]; /* likewise through .value, while there was none */
    uint32_t touched; /* bit mask of the probes that were read on any node; lint.c resets it */

    int64_t answered_ms[GROUP_NODES_MAX], denied_ms[GROUP_NODES_MAX]; /* see group_answers */

    struct host_error *error[HOST_ACCOUNTS]; /* NULL: the account has never had an error */
    uint64_t resume_timer;                   /* timer that resumes the paused Lua tasks; 0: none */
    struct host_read_log read_log;
    struct host_memo *memo; /* cached result of each health, guard and `when` function per node */
    struct host_report *report; /* one for each node */
    uint64_t memo_generation;   /* incrementing this invalidates all cached policy results */
    struct shared_offer offer;
    struct shared_bytes **shared; /* the references that the Lua state needs */
    int n_shared;
    bool has_early_work[GROUP_NODES_MAX][POLICY_EARLY_READ];
    bool has_reached_address; /* see policy_mark_address_reached */
    uint32_t pure_probes;     /* bit mask of the probes that change no Lua state */
    bool only_ports;          /* for lint: a status check said "stopped" after testing only ports */

    /* State for lint.c. */
    bool no_result;               /* the last policy function returned no value, not even nil */
    struct host_fetches *fetches; /* lint's log of the probes that a script accesses, or NULL */
    int n_odd_times;
    struct host_time odd_time[HOST_ODD_TIMES_MAX];

    lua_State *verdict_co;       /* coroutine for all health, guard and `when` functions */
    lua_State *running;          /* the running coroutine, or NULL */
    struct policy_task *current; /* the running Lua task; NULL in loading, guards and `health` */
    struct policy_task *ready;
    int n_tasks;
    struct policy_task *task[POLICY_TASKS_MAX]; /* reusable task structs; NULL: never used */
};

static inline struct policy *host_get_policy(lua_State *L)
{
    return *(struct policy **)lua_getextraspace(L);
}

/* ---- limits.c ---------------------------------------------------------------------- */

/* Implements lua_Alloc, and enforces the policy's memory limit. */
void *limits_alloc(void *policy, void *block, size_t old_size, size_t new_size);
/* Installs the instruction count hook on `L`; new threads inherit it. Call again after loading. */
void limits_install_hook(lua_State *L);
/* Frees all garbage if the memory has grown. Does nothing while Lua code runs. */
void limits_collect_garbage(struct policy *policy);
/* Restores the full instruction budget for a new call into Lua. */
void limits_reset_budget(struct policy *policy);
/* Raises the budget of this call, so that it suffices to parse an answer of `len` bytes. */
void limits_allow_answer(struct policy *policy, size_t len);
/* Deducts `n` instructions from the script's CPU budget, for work done in C. [-0, +0] MAY_THROW */
void limits_charge(lua_State *L, lua_Integer n);
#define LIMITS_BYTES 16 /* bytes processed in C that count as one Lua instruction */
/* Deducts the cost of reading the string arguments from the CPU budget. [-0, +0] MAY_THROW */
void limits_charge_strings(lua_State *L);
/* Throws again after a protected call if a limit was exceeded. [-0, +0] MAY_THROW */
void limits_rethrow(lua_State *L, int status);
/* Formats the reason why the last allocation was refused. */
void limits_format_memory_error(const struct host_limits *limits, char *text, size_t size);
/* Returns where the table at `index` was created; if that is unknown, line 0 of the policy file. */
struct host_location limits_table_location(lua_State *L, int index);
/* Gives the table at `copy` the source location of the table at `index`. */
void limits_copy_location(lua_State *L, int index, int copy);

/* ---- run.c -------------------------------------------------------------------------- */

enum run_end {
    RUN_DONE = 0,
    RUN_WAITS,
    RUN_FAILED
};

struct run_failure {
    enum baton_err code;             /* BATON_INVALID or BATON_LIMIT */
    bool deliberate;                 /* raised by the policy's error() or assert() */
    char text[BATON_ERROR_TEXT_MAX]; /* "file:line: …" and the traceback */
};

/* Starts or resumes the coroutine `co` with the `nargs` values on top of its stack, and leaves
 * `*nresults` results there. All scripts run through this function. Never throws. */
enum run_end host_resume(
    struct policy *policy, lua_State *co, int nargs, int *nresults, struct run_failure *failure);

/* Calls a C function in protected mode on the main state, with `arg` as light userdata. Meant for
 * code that allocates Lua memory but runs no script. [-0, +0] */
enum baton_err host_call_protected(
    struct policy *policy, lua_CFunction function, void *arg, struct baton_error *error);

/* Formats "file:line" of the innermost Lua function on L, skipping prelude.lua if `outside`. */
void host_format_location(lua_State *L, bool outside, char *buffer, size_t size);

/* Returns the line of the innermost call in the policy file on L's stack, or 0. */
int host_current_line(lua_State *L);

/* Returns the line at which the policy file defines Lua function `ref`, else that of policy { }. */
int host_function_line(const struct policy *policy, int ref);

/* Raises an error like luaL_error, at the innermost script outside prelude.lua. MAY_THROW */
int host_raise_error(lua_State *L, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* Returns true if the function at `index` is in the policy file, and has no `return`. [-0, +0] */
bool host_lacks_return(lua_State *L, int index);

/* ---- errors.c ----------------------------------------------------------------------- */

/* Records how a call of the account's function for `node` has ended; `failure` is NULL for success.
 */
void errors_record(struct policy *policy, int account, int node, const struct baton_error *failure);
/* Returns the last error of an account that has had one. */
const struct baton_error *errors_last(const struct policy *policy, int account);
/* Returns until when a function that has exceeded a limit is not called for `node`; 0: it has not.
 */
int64_t errors_retry_ms(const struct policy *policy, int account, int node);
void errors_fini(struct policy *policy);

/* ---- sandbox.c, string_library.c, table_library.c --------------------------------------- */

/* Creates the restricted global environment. [-0, +0] MAY_THROW */
void sandbox_create_globals(lua_State *L);
void string_library_install(lua_State *L);
void table_library_install(lua_State *L);
/* Calls the wrapped library function (the first upvalue) with all arguments. MAY_THROW */
int sandbox_call_builtin(lua_State *L);
/* Wraps the named functions of the table on top of the stack, so that their string arguments are
 * charged to the budget. [-0, +0] MAY_THROW */
void sandbox_meter_functions(lua_State *L, const char *const *names);
/* Lua functions that encode and decode base64. Decoding returns nil and a message for bad input. */
int string_library_to_base64(lua_State *L);
int string_library_from_base64(lua_State *L);
/* Adds find, match, gmatch and gsub to the table on top of the stack. [-0, +0] MAY_THROW */
void string_match_install(lua_State *L);
/* Adds the Lua error-handling helpers `deliberate`, `raise` and `keep_caller` to the table on top
 * of the stack. [-0, +0] MAY_THROW */
void sandbox_register_functions(lua_State *L);
/* Converts a value like tostring, but never prints an address. [-0, +1] MAY_THROW */
const char *sandbox_tostring(lua_State *L, int index);
/* Returns true if the current error of L was raised by error() or assert() at stack level `level`,
 * and false if it is a runtime error of Lua or of the host. */
bool sandbox_is_deliberate(lua_State *L, int level);

/* ---- module.c ------------------------------------------------------------------------- */

/* Adds a source file to policy->digest, unless the built-in preflight checks are loading. */
void module_hash_source(struct policy *policy, const char *text, size_t len);

/* Allocates the name buffer for one more source file. */
void module_allocate_name(struct policy *policy);

/* Reads and compiles the module `name`. [-0, +1] MAY_THROW */
void module_load(lua_State *L, const char *name, int slot);

/* Implements core.load(name, env): compiles a file outside the library with its own globals.
 * Returns the function and the file's text, or nothing if there is no such file. Without a name,
 * the file is the policy's. MAY_THROW */
int module_load_file(lua_State *L);
/* Implements core.share_text of shared_text.lua. [-0, +(0|1)] MAY_THROW */
int module_share_text(lua_State *L);

/* Implements require(name) for the library. */
int module_require(lua_State *L);
/* Implements Lua's script_file(name): returns the text of a bundled shell script. MAY_THROW */
int module_script_file(lua_State *L);

/* ---- task_slots.c ------------------------------------------------------------------------ */

/* Returns an unused task struct whose coroutine has stack space for `room` values. It stays unused
 * until task_claim_slot. [-0, +0] MAY_THROW */
struct policy_task *task_find_free_slot(lua_State *L, struct policy *policy, int room);
void task_claim_slot(struct policy *policy, struct policy_task *task);
/* Add a task to the queue of tasks to resume, or remove it from the queue. */
void task_enqueue(struct policy_task *task);
void task_dequeue(struct policy_task *task);
/* Cancels the task's request and timer, frees its child tasks, and takes it off the ready queue. */
void task_cancel(struct policy_task *task);
/* Marks the task struct as free for reuse. Never allocates memory. */
void task_free(struct policy_task *task);

/* ---- task.c, wait.c --------------------------------------------------------------------- */

struct policy_task *task_find_root(struct policy_task *task);
/* Creates a child task of `parent` that will call the function below the top `nargs` values.
 * [-(nargs + 1), +0] MAY_THROW */
struct policy_task *task_create_child(lua_State *L, struct policy_task *parent, int nargs);
void task_set_timeout(struct policy_task *task, int64_t span_ms);
/* Starts an asynchronous I/O request; the task's coroutine is resumed with the result. */
void task_start_request(struct policy_task *task, struct world_request *request);

/* Adds the Lua functions wait, parallel, deadline, isolate and note to the top table. [-0, +0]
 * MAY_THROW */
void wait_register_functions(lua_State *L);

/* ---- advice.c ------------------------------------------------------------------------- */

/* Records a result that the task is about to read, if the task is part of a readiness check. */
void advice_record_answer(struct policy_task *task, const struct world_result *result);
/* Adds the Lua functions is_plain and repeats_answer to the top table. [-0, +0] MAY_THROW */
void advice_register_functions(lua_State *L);

/* ---- request.c ------------------------------------------------------------------------ */

/* Parses the request table on top of the stack. `node` overrides the table's node unless it is
 * GROUP_NOBODY. Strings are borrowed from the table; the pushed value owns the arrays. [-0, +1]
 * MAY_THROW */
void request_read(lua_State *L, enum world_kind kind, int node, struct world_request *request);
enum world_kind request_parse_kind(lua_State *L, const char *name); /* MAY_THROW */
/* Pushes a request's result as a Lua table. [-0, +1] MAY_THROW */
void request_push_result(lua_State *L, const struct world_result *result);

/* ---- setting.c -------------------------------------------------------------------------- */

/* Returns where the configuration file sets policy parameter `index`; NULL if set elsewhere. */
const struct site_origin *setting_origin(const struct site *site, int index);
/* Formats the error and returns true if `co` failed because settings.lua rejected a setting.
 * Allocates no Lua memory. [-0, +0] */
bool setting_format_error(lua_State *co, struct text_buffer *sentence);

/* ---- mistakes.c, probe_condition.c, dry_run.c: helpers of lint.c ------------------------ */

/* Returns true if the duration for `key`, given in seconds, was probably meant as milliseconds. */
bool time_units_look_like_ms(const char *key, int64_t ms);
/* Records a duration for a lint warning if it looks like milliseconds instead of seconds.
 * `own_line` is its line in the policy file, or 0. */
void time_units_record(struct policy *policy, const char *key, int64_t ms, int own_line);
/* Implements core.note_seconds(key, seconds): records for lint a duration that looks like ms. */
int time_units_note_seconds(lua_State *L);

struct host_condition {
    int probe, line; /* a probe used as a boolean, and its policy line (0: in another file) */
    bool breaks;     /* the policy function returns the probe object, which is an error */
};
/* Finds a probe that a policy function uses as a boolean, except those in the mask `known`. */
bool probe_condition_find(
    struct policy *policy, enum host_verdict kind, int index, int node, uint32_t known,
    struct host_condition *found);
/* Records in policy->fetches that a script fetches a node's probe. Returns true if a substitute
 * value was pushed instead of the probe. [-0, +(0|1)] */
bool probe_condition_record_fetch(lua_State *L, int probe);
/* Records for lint that a script reads a field of a probe, and so does not use it as a boolean. */
void probe_condition_record_read(struct host_fetches *fetches, int probe);

#define HOST_DRY_TURNS_MAX 64 /* maximum number of results delivered in one dry run */
struct host_dry {
    /* Input of the dry run of a script. Each of its I/O requests either fails or times out. */
    bool silent;            /* all requests time out */
    int unanswered_command; /* requests time out from this command on (counted from 1); 0: never */
    /* Output of the dry run. */
    bool ended;
    enum group_outcome outcome; /* result of the script; valid if `ended` */
    int commands;               /* number of requests other than connections and sleeps */
    struct baton_error error;   /* the bug that ended the script; empty text: none */
    int line;                   /* policy line of the first I/O request that timed out; 0: none */
};
/* Runs a policy script for the first node with simulated I/O, so that no real request is made. */
void dry_run_task(struct policy *policy, enum policy_entry entry, int index, struct host_dry *dry);

/* ---- client_endpoint.c ------------------------------------------------------------------ */

/* Takes the clients' address and port from the request of a probe of the floating address. The
 * request's table is at `index`. [-0, +0] MAY_THROW */
void client_endpoint_read(lua_State *L, int index, const struct world_request *request);

/* ---- fields.c, table.c, probes.c ------------------------------------------------------------- */

/* Adds the Lua functions that tag and reject policy tables to the top table. [-0, +0] MAY_THROW */
void table_register_functions(lua_State *L);
/* Reads the table that the policy file returned, from the top of the stack. [-0, +0] MAY_THROW */
void table_read_policy(lua_State *L);
void probes_read(lua_State *L, int index);

/* Builds the requests of the probes of the floating address again. [-0, +0] MAY_THROW */
void probes_rebuild_floating(lua_State *L);

/* Raises "file:line: …" with the location that created the table at `index`. MAY_THROW */
int table_raise_error(lua_State *L, int index, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Rejects a table with a metatable set by the script: reading a field would run code, which could
 * free strings that were read earlier. [-0, +0] MAY_THROW */
void table_check_no_metatable(lua_State *L, int index, const char *what);
/* Returns the string at `index`, or NULL for another type. A registry reference keeps the string
 * alive as long as the policy. [-0, +0] MAY_THROW */
const char *table_anchor_string(lua_State *L, int index);
/* Rejects the table at `index` if it has a key that is not in the NULL-terminated list `keys`, or a
 * metatable set by the script. MAY_THROW */
void table_check_keys(lua_State *L, int index, const char *what, const char *const *keys);
/* Read a field of the table at `index`, with `otherwise` as the default. [-0, +0] MAY_THROW */
int64_t table_get_duration_ms(
    lua_State *L, int index, const char *key, double otherwise, double min);
/* Replaces a text like "10m" at `index` by its seconds. Returns the type that the value has then.
 * [-0, +0] */
int table_convert_duration(lua_State *L, int index);
int table_get_int(lua_State *L, int index, const char *key, int otherwise, int min, int max);
bool table_get_bool(lua_State *L, int index, const char *key, bool otherwise);
/* Returns true if field `key` of the table at `index` is a function, false if it is nil. Any other
 * type raises an error that names the expected `signature`. [-0, +0] MAY_THROW */
bool table_has_function(lua_State *L, int index, const char *key, const char *signature);
/* Sets a field of the table on top of the stack; NULL gives nil. [-0, +0] MAY_THROW */
void table_set_string(lua_State *L, const char *key, const char *value);
/* Returns the index of a table field's string value in the NULL-terminated list of choices. */
int table_get_choice(
    lua_State *L, int index, const char *key, const char *const *words, int otherwise);
/* Returns true if the value at `index` is a table with the metatable `meta_ref`. */
bool table_has_metatable(lua_State *L, int index, int meta_ref);

/* ---- holds.c ------------------------------------------------------------------------------ */

/* Adds this file's primitive to the table on top of the stack. [-0, +0] MAY_THROW */
void policy_holds_register_functions(lua_State *L);
/* Reads the key `holds` of the policy at `index`. [-0, +0] MAY_THROW */
void policy_holds_read(lua_State *L, int index);

/* ---- replies.c ---------------------------------------------------------------------------- */

/* Adds this file's primitives to the table on top of the stack. [-0, +0] MAY_THROW */
void replies_register_functions(lua_State *L);
/* Reads the outcomes of the replies from the policy at `index`. [-0, +0] MAY_THROW */
void replies_read_meanings(lua_State *L, int index);
/* Returns the rows of the probe at `index`, which live as long as the policy. [-0, +0] MAY_THROW */
const struct policy_replies *replies_read_probe(lua_State *L, int index);

/* ---- resources.c -------------------------------------------------------------------------- */

/* Copies the list `resources` of the policy table at `index` into C. [-0, +0] MAY_THROW */
void resources_read(lua_State *L, int index);
/* Parses the Lua table at `index`, the result of a status check of all resources. Returns false if
 * the value is not a table. The next value is its serial number. Allocates no Lua memory. [-0, +0]
 */
bool resources_parse_status(lua_State *L, int index, int node, struct group_status *status);

/* Adds the C functions that start_record.lua needs to the top Lua table. [-0, +0] MAY_THROW */
void start_record_register_functions(lua_State *L);
/* Pushes the object `group.kept`. [-0, +1] MAY_THROW */
void kept_push_view(lua_State *L);

/* The same for the functions of evidence.c. */
void evidence_register_functions(lua_State *L);
void evidence_fini(struct policy *policy);
/* Returns true if another group may switch the node's server on after a fence. */
bool evidence_is_switched_on_by_others(const struct policy *policy, int node);

/* ---- setup.c ------------------------------------------------------------------------------ */

/* Implements core.memo(step, node or nil): returns the undo data that a setup step saved for that
 * node. The data of a step without a node is stored under the first node. */
int setup_memo(lua_State *L);
/* Reads the readiness checks, `baton status --servers` columns and setup steps. [-0, +0] MAY_THROW
 */
void setup_read(lua_State *L, int index);
/* Returns the Lua registry reference of the readiness check, column or setup step that a task of
 * kind `entry` runs. */
int setup_entry_ref(const struct policy *policy, enum policy_entry entry, int index);

/* ---- verdict.c ------------------------------------------------------------------------ */

/* Creates the coroutine in which health and guard functions run. Returns 0. [-0, +0] MAY_THROW */
int verdict_create_coroutine(lua_State *L);
/* Releases the coroutine of health functions and guards; the next evaluation creates a new one.
 * Allocates nothing, because the reference is in a table's array part. [-0, +0] */
void verdict_release_coroutine(struct policy *policy);
/* Returns the result of a health, guard or `when` function: cached if still valid, else fresh. */
enum baton_err verdict_evaluate(
    struct policy *policy, enum host_verdict kind, int index, int node,
    struct policy_verdict *verdict, struct baton_error *error);

/* ---- memo.c ----------------------------------------------------------------------------
 *
 * The verdict cache. Each field of the group that a verdict reads is recorded with its value, and
 * the result is reused while all these values are unchanged. Running a task invalidates the cache,
 * because the task may change the policy's variables, unless the task is pure (`pure = true` in a
 * probe). A verdict is never cached if it read the exact time or a random number, wrote to the log,
 * or read more than HOST_READS_MAX fields. A verdict that read an age (such as health_for) expires
 * when the clock advances; if it returned the time at which it may change, it expires then, but
 * after one second at the latest.
 *
 * Housekeeping that had nothing to do is skipped by the same rules.
 *
 * Verdicts may therefore read variables that tasks set, but must not set any themselves: a verdict
 * that counts its own calls would miss the cached ones. */

/* Allocates the cache for the results of a policy's health, guard and `when` functions. */
void memo_init(struct policy *policy);
void memo_fini(struct policy *policy);
struct host_memo *memo_find(struct policy *policy, enum host_verdict verdict, int index, int node);
/* Copies a policy function's cached result to `*verdict` and returns true, if still valid. */
bool memo_get_verdict(
    const struct policy *policy, const struct host_memo *memo, struct policy_verdict *verdict);
/* Starts recording which fields a policy function reads. memo_store_verdict ends the recording. */
void memo_begin_recording(struct policy *policy, bool is_builtin);
void memo_store_verdict(
    struct policy *policy, struct host_memo *memo, const struct policy_verdict *verdict);
/* Records that the running policy function read a field, so its cached result depends on that. */
void memo_record_read(struct policy *policy, enum host_read_kind what, int node, int probe);
/* Prevents the result of the running policy function from being cached. */
void memo_mark_uncacheable(struct policy *policy);

/* ---- facts.c -------------------------------------------------------------------------- */

enum facts_of {
    FACTS_PROBE = 0,
    FACTS_NODE,
    FACTS_GROUP,
};

/* Pushes a table from field names of a group, node or probe to their IDs. [-0, +1] MAY_THROW */
void facts_push_field_ids(lua_State *L, enum facts_of what);
/* Push a field's current value, and record the read for the result cache. [-0, +1] MAY_THROW */
int facts_push_probe_field(lua_State *L, int node, int probe, int id);
int facts_push_node_field(lua_State *L, int node, int id);
int facts_push_group_field(lua_State *L, int id);
/* Pushes a list with one table for each XML element of the configuration. [-0, +1] MAY_THROW */
void facts_push_elements(lua_State *L, const struct site_element *element, int count);
/* Pushes name-value pairs as a table. [-0, +1] MAY_THROW */
void facts_push_pairs(lua_State *L, const struct world_pair *pair, int count);
/* Raises an error for an unknown field name, listing the valid names. MAY_THROW, never returns */
int facts_raise_unknown_field(lua_State *L, enum facts_of what, const char *name);

/* ---- view.c --------------------------------------------------------------------------- */

/* Creates the Lua objects (views) of the group and its nodes, and adds core.group and core.method
 * to the table on top of the stack. [-0, +0] MAY_THROW */
void view_create_objects(lua_State *L);
/* Makes `probe` a field of each node's Lua object; its name is on the stack. [-0, +0] MAY_THROW */
void view_add_probe(lua_State *L, int probe);
/* Returns true if nodes have a field or method with the name on top of the stack. [-0, +0] */
bool view_node_has_field(lua_State *L);
/* Returns the index of the node whose Lua object is at `index`, or else GROUP_NOBODY. */
int view_to_node(lua_State *L, int index);

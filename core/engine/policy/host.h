/* What the files of the policy host share. Outside core/engine/policy, only tests and the
 * functions for policy_source.add_globals include this header.
 *
 *   policy.c                life of a policy, loading; module.c its files
 *   sandbox/limits.c        memory cap, instruction budget, where tables were made
 *   sandbox/sandbox.c       the closed environment; sandbox/string_library.c its string library
 *   sandbox/string_match.c  find, match, gmatch, gsub; sandbox/pattern.h what they share with
 *                           sandbox/pattern.c, which compiles Lua's patterns, and
 *                           sandbox/pattern_search.c, which looks for matches
 *   run.c                   the one function that enters Lua, and the words for what went wrong
 *                           there
 *   task_slots.c            where tasks live
 *   task.c                  coroutines that wait: tasks; wait.c what they call: requests, parallel,
 *                           deadline
 *   request.c               a Lua table read as a request to the world, a result made a Lua table
 *   fields.c                fields of a table, with errors that name its line
 *   table.c                 the policy's table read into C; probes.c its probes
 *   resources.c             its resources, and the result of a status check
 *   setup.c                 its checks, columns and steps
 *   setting.c               a wrong <set>, reported at its line of the configuration
 *   lint/                   likely mistakes in a policy
 *   facts.c                 the facts of group, nodes and probes; view.c the objects that show them
 *   verdict.c               a node's health, guards, and the conditions of remediations
 *   memo.c                  the cache of verdicts, valid while the facts that they read stay
 *
 * Functions marked MAY_THROW may leave by longjmp. They are called from inside run_enter
 * or run_protected only, and hold no C resource when they call Lua. Stack effects are
 * written as in the Lua manual: [-popped, +pushed].
 */
#ifndef BATON_ENGINE_POLICY_HOST_H
#define BATON_ENGINE_POLICY_HOST_H

#include "base/text.h"
#include "engine/policy/lint/lint.h"
#include "engine/policy/policy.h"

#include <lua.h>

#define MAY_THROW

#define HOST_FILES_MAX  64                /* the policy's file and its modules */
#define HOST_FILE_MAX   256               /* bytes of a file's name in messages */
#define HOST_BIRTHS_MAX 8192              /* tables whose place of birth is kept while loading */
#define HOST_STRING_MAX ((size_t)1 << 20) /* bytes of one string */
#define HOST_READS_MAX  64                /* fields that a verdict may read and be kept */
#define HOST_METERED    31  /* one of so many turns is measured: asking for the time costs, too */
#define HOST_TASK_COST  200 /* instructions that starting or resuming a coroutine counts for */
#define HOST_LINE_COST                                                                             \
    5000 /* instructions that a line of the log counts for: other groups use the log, too */

struct host_birth { /* a table made while loading */
    const void *table;
    int file, line;
    bool pending; /* the line is not sure before the next instruction */
};

struct host_place { /* where something was made */
    int file, line; /* line 0: that is not known */
};

struct host_action { /* what the group's rules do not say of an action */
    struct host_place place;
    const char *effect; /* that it declares, or NULL; the action's table keeps it alive */
};

#define HOST_ODD_TIMES_MAX 16
struct host_time { /* a time that looks like milliseconds */
    char key[24];
    const char *file; /* set by seconds_locate: the policy or the configuration */
    int line;
    bool of_request; /* A script gave it while it ran. */
    int64_t ms;      /* what Baton takes it for */
};

#define HOST_FETCHES_MAX 64
struct host_fetches { /* each `node.NAME` of one verdict that gave a probe */
    int count;
    struct {
        int probe;
        bool read; /* A field of it was read before the next one was fetched. */
    } fetch[HOST_FETCHES_MAX];
    int replaced; /* the fetch that gives `stand_in` instead; -1: none */
    enum group_answer stand_in;
    int line; /* of the replaced one, in the policy's own file; 0: not there */
};

struct host_text { /* a long string that lives */
    const void *block;
    size_t size;
};

struct host_limits {
    size_t memory, memory_max;
    struct host_text *text;
    int n_texts, size_texts;
    size_t longest;          /* of them; 0: there is none */
    size_t churn, churn_max; /* bytes given out in this entry, freed ones included */
    int64_t left;            /* instructions of this entry */
    int step;                /* instructions between two calls of the hook */
    int instructions_max;
    int64_t entries, instructions;
    int64_t began_ms;               /* this entry, by the world's clock */
    bool slow;                      /* it takes long: from now on its time is counted */
    int64_t seen_ms, seen_ns;       /* clock and meter when last looked at */
    int64_t slow_ns;                /* processor time counted since the entry became slow */
    int64_t turns, ran_ns;          /* how often a coroutine was resumed, and what that took */
    bool saves;                     /* it reads or writes the start record, which may take longer */
    bool crowded;                   /* memory was refused last to a table with too many keys */
    bool broken;                    /* a limit was reached in this entry: nothing may catch it */
    char why[BATON_ERROR_TEXT_MAX]; /* which limit was reached, and where */
};

/* One coroutine that may wait. A root is what policy_run returned; the others are
 * branches of parallel and deadline, and belong to their parent. Its memory is Lua's and
 * stays for the next task, with its coroutine if that ended well. */
struct policy_task {
    int slot;
    lua_State *co; /* the user value of the task; NULL: the next one makes it */
    /* all below is zero while the slot is free */
    bool used, ready, started, ended, failed, timed_out, shadowed;
    bool pure;       /* changes nothing that outlives it, says the policy */
    bool deliberate; /* failed by error() or assert(), not by a broken rule */
    struct policy *policy;
    struct policy_task *parent; /* NULL: a root */
    struct policy_task *children;
    struct policy_task *prev, *next;             /* among the parent's children */
    struct policy_task *ready_prev, *ready_next; /* among those to be resumed */
    int nargs;                                   /* to be passed at the first resume */
    int nresults;                                /* on co's stack when ended */
    int waits_for;                               /* children that have not ended */
    uint64_t request, timer;                     /* in the world; 0: none */
    bool asks_node;                              /* the request is a command on its node */
    const struct world_result *result;           /* of the request, during the resume only */
    int64_t began_ms, span_ms;                   /* of its deadline */
    /* roots only */
    enum policy_entry entry;
    int node;
    bool ordered; /* its requests have the number of an order */
    bool asked_ports,
        asked_more; /* it has asked whether a port answers; it has asked anything else */
    policy_done_fn *done;
    void *arg;
    /* texts: the first byte says it all */
    char text[BATON_ERROR_TEXT_MAX]; /* why it failed */
    char note[GROUP_TEXT_MAX];       /* what it is waiting for, in words */
};

enum host_what { /* something a verdict can read; READ_STATUS and those after it are a probe's */
    READ_CONSTANT = 0, /* the same as long as the policy lives */
    READ_OWNER,
    READ_EPOCH,
    READ_PAUSED,
    READ_MOVES,
    READ_STATE,
    READ_STATE_WHY,
    READ_STATE_AGE,
    READ_HEALTHY,
    READ_HEALTH_WHY,
    READ_HEALTH_AGE,
    READ_RUNNING,
    READ_STATUS_WHY,
    READ_CLEAR,
    READ_WANTED,
    READ_FAILED, /* which of its probes have */
    READ_STATUS, /* and whether it rests */
    READ_LATENCY,
    READ_VALUE,
    READ_DETAIL,
    READ_RUN,
    READ_SINCE_AGE,
    READ_SEEN_AGE,
    READ_LAST,
};

struct host_read { /* what was read, and what it was worth: itself, or a hash of its text */
    uint8_t what, node, probe;
    uint64_t value;
};

struct host_notes { /* of the verdict that runs now */
    bool open;      /* one runs */
    bool lasting;   /* it may be kept */
    bool aged;      /* it has read an age */
    int count;
    struct host_read read[HOST_READS_MAX];
};

struct host_memo { /* one verdict on one node */
    bool kept;
    uint64_t age;     /* policy->memo_age when it was made */
    int64_t until_ms; /* from then on it is asked again */
    int count, size;
    struct host_read *read;
    struct policy_verdict verdict;
};

enum host_verdict {
    HOST_HEALTH_VERDICT = 0,
    HOST_GUARD_VERDICT,
    HOST_WHEN_VERDICT,
};

enum host_function {      /* what prelude.lua gives the host, kept in the registry */
    HOST_REQUEST = 0,     /* (probe, node) → request table, or nil: scripted */
    HOST_KIND,            /* (probe) → its row in the table of kinds, or nil */
    HOST_PROBE,           /* (probe, node) → true|false|nil, detail, value */
    HOST_ACT,             /* (action, node) → true|false|nil, detail */
    HOST_STATUS,          /* the same; asks only */
    HOST_CHECK,           /* (check, node) → true|false|nil, detail, advice */
    HOST_STEP_STATUS,     /* (step, node) → true|false|nil, detail */
    HOST_STEP_PLAN,       /* (step, node) → true, detail, lines */
    HOST_STEP_RUN,        /* (step, node) → true|false|nil, detail, memo */
    HOST_STEP_UNDO,       /* (step, node) → true|false|nil, detail */
    HOST_GENERIC,         /* (table of the policy) → the checks that every policy gets */
    HOST_RESOURCE_STATUS, /* (_, node) → true|false|nil, detail, share, status */
    HOST_RESOURCE_START,  /* (number from 1, node, seconds) → true|false|nil, detail */
    HOST_RESOURCE_STOP,
    HOST_RESOURCE_KILL,
    HOST_STOP_LIST, /* (node) → text */
    HOST_SYNC,
    HOST_ARM,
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
    int memos_ref; /* what steps said for their undo */
};

struct policy {
    lua_State *L;
    struct world *world;
    const struct group *group;
    const struct site *site;
    char floating[GROUP_NAME_MAX];       /* without the prefix length */
    struct policy_client_endpoint front; /* port 0: none */
    struct host_limits limits;
    struct policy_table table;
    int table_line;  /* where the policy's table is made */
    uint64_t digest; /* of all text that was read */
    struct policy_start_record *start_record;

    /* while loading only */
    const struct policy_source *source;
    bool loading; /* tables are noted with the line that makes them */
    bool generic; /* what is read now decides nothing, and does not count for the digest */
    struct host_birth *births;
    int n_births, size_births;
    int blame_line; /* of the table that is being read; 0: none */

    int n_files;                /* 0: prelude, 1: the policy's own file */
    char *file[HOST_FILES_MAX]; /* [HOST_FILE_MAX] each */

    /* in Lua's registry */
    int tasks_ref, names_ref, modules_ref, base_ref;
    int function_ref[HOST_FUNCTIONS];
    int node_ref[GROUP_NODES_MAX], group_ref;
    int none_ref, list_meta_ref; /* an empty list, and what keeps lists from being added to */
    int probe_meta_ref, action_meta_ref, check_meta_ref, step_meta_ref, view_meta_ref;
    int health_ref;   /* LUA_NOREF: the policy has none */
    int declared_ref; /* LUA_NOREF: nobody asks */
    int probe_ref[GROUP_PROBES_MAX];
    int guard_ref[POLICY_TRANSITIONS_MAX];
    int fence_ref[GROUP_ACTIONS_MAX];
    struct host_place probe_place[GROUP_PROBES_MAX];
    struct host_action remediation_action[GROUP_ACTIONS_MAX];
    int remediation_when_ref[GROUP_ACTIONS_MAX], remediation_run_ref[GROUP_ACTIONS_MAX];

    struct world_request *request; /* [GROUP_PROBES_MAX * nodes]: of plain probes */
    struct host_setup *setup;      /* NULL: the policy has no checks and no steps */

    /* which probes a verdict has read: bit = probe */
    uint32_t read[GROUP_NODES_MAX], asked[GROUP_NODES_MAX];
    uint32_t touched; /* of which any field was read, on any node; lint.c empties it */

    int64_t heard_ms[GROUP_NODES_MAX]; /* see policy_heard_ms */

    bool in_round;           /* verdicts share a budget */
    uint64_t rest;           /* in the world, until its tasks go on; 0: none */
    int64_t silent_until_ms; /* no verdict is asked for before: it took too long for something */
    char silent_why[BATON_ERROR_TEXT_MAX];
    struct host_notes notes;
    struct host_memo *memo; /* [(1 + transitions + remediations) * nodes], see memo_of */
    uint64_t memo_age;      /* rises when policy code ran that may have changed its variables */
    uint32_t pure_probes;   /* bit: probe whose code changes nothing that outlives it */
    bool only_ports;        /* A status has said "stopped" only because a port does not answer. */

    /* for lint.c */
    bool no_result;               /* The last verdict returned nothing, not even nil. */
    struct host_fetches *fetches; /* NULL: they are not noted */
    int n_odd_times;
    struct host_time odd_time[HOST_ODD_TIMES_MAX];

    lua_State *verdict_co;       /* used again and again */
    lua_State *running;          /* the coroutine that runs now */
    struct policy_task *current; /* its task; NULL while loading and in verdicts */
    struct policy_task *ready;
    int n_tasks;
    struct policy_task *task[POLICY_TASKS_MAX]; /* NULL: not needed so far */
};

static inline struct policy *host_policy(lua_State *L)
{
    return *(struct policy **)lua_getextraspace(L);
}

/* ---- limits.c ---------------------------------------------------------------------- */

void *limits_alloc(void *policy, void *block, size_t old_size, size_t new_size);
/* Count instructions on this thread and on those made from it; call it again when the
 * loading is over. */
void limits_watch(lua_State *L);
/* How often, as slow as it is now. */
void limits_pace(lua_State *L);
/* A new entry: the whole budget again. */
void limits_refill(struct policy *policy);
/* A C function is about to do work that is worth `n` instructions. [-0, +0] MAY_THROW */
void limits_charge(lua_State *L, lua_Integer n);
/* The same for the texts among the arguments, of which a C function reads every byte.
 * [-0, +0] MAY_THROW */
#define LIMITS_BYTES 16 /* that count for one instruction */
void limits_charge_texts(lua_State *L);
/* After something was caught: throw again if a limit was reached. [-0, +0] MAY_THROW */
void limits_rethrow(lua_State *L, int status);
/* Until when code that broke a limit in this entry is to rest, so that it has only a small part of
 * the daemon's time: by what it took. Now, where it broke none. */
int64_t limits_rest_until_ms(const struct policy *policy);
/* What the cap did not allow, in words. */
void limits_say_cap(const struct host_limits *limits, char *text, size_t size);
/* Where the table at `index` was made; false if that is not known. */
bool limits_birth(lua_State *L, int index, const char **file, int *line);
/* The table at `copy` counts as made where the one at `index` was. */
void limits_adopt(lua_State *L, int index, int copy);

/* ---- run.c -------------------------------------------------------------------------- */

enum run_end {
    RUN_DONE = 0,
    RUN_WAITS,
    RUN_FAILED
};

struct run_failure {
    enum baton_err code;             /* BATON_INVALID or BATON_LIMIT */
    bool deliberate;                 /* error() or assert() of the policy */
    char text[BATON_ERROR_TEXT_MAX]; /* "file:line: …" and the traceback */
};

/* The only way into Lua: start or resume `co` with `nargs` values on its top.
 * [-(nargs, +1 for the function), +nresults] on co. Never throws. */
enum run_end run_enter(
    struct policy *policy, lua_State *co, int nargs, int *nresults, struct run_failure *failure);

/* Call a C function on the main state, protected, with `arg` as light userdata. For
 * what allocates but runs no script. [-0, +0] */
enum baton_err run_protected(
    struct policy *policy, lua_CFunction function, void *arg, struct baton_error *error);

/* "file:line" of the innermost Lua function on L; outside of prelude.lua if `outside`. */
void run_where(lua_State *L, bool outside, char *buffer, size_t size);

/* The innermost line of the policy's own file that runs on L; 0 if there is none. */
int run_own_line(lua_State *L);

/* luaL_error with the place of the innermost script outside of prelude.lua. MAY_THROW */
int run_blame(lua_State *L, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* ---- sandbox.c, string_library.c, table_library.c
 * ------------------------------------------------------ */

/* The closed global environment. [-0, +0] MAY_THROW */
void sandbox_open(lua_State *L);
void string_library_open(lua_State *L);
void table_library_open(lua_State *L);
/* Call the function that is the first upvalue, one of Lua's own, with all arguments. MAY_THROW */
int sandbox_pass_on(lua_State *L);
/* Let these functions of the table on the top count for the texts they get. [-0, +0] MAY_THROW */
void sandbox_weigh(lua_State *L, const char *const *names);
/* find, match, gmatch and gsub into the table on the top. [-0, +0] MAY_THROW */
void string_match_open(lua_State *L);
/* core.deliberate into the table on the top. [-0, +0] MAY_THROW */
void sandbox_register(lua_State *L);
/* tostring without addresses. [-0, +1] MAY_THROW */
const char *sandbox_tostring(lua_State *L, int index);
/* Was the error that is being thrown, or of which L died, raised by error() or assert() in
 * the function at `level`? Else a rule of Lua or of the host was broken. */
bool sandbox_deliberate(lua_State *L, int level);

/* ---- policy.c ------------------------------------------------------------------------- */

/* Primitives of site, time and log into the table on the top. [-0, +0] MAY_THROW */
void policy_register(lua_State *L);

/* ---- module.c ------------------------------------------------------------------------- */

/* The text counts for policy_digest. */
void module_digest(struct policy *policy, const char *text, size_t len);

/* Room for the name of one more file. */
void module_add_file(struct policy *policy);

/* The text of the file in `slot` as a function, or the error. Only what was compiled here is ever
 * read as bytecode. Returns as lua_load. [-0, +1] */
int module_compile(lua_State *L, int slot, const char *text, size_t len);

/* Read and compile module `name`. [-0, +1] MAY_THROW */
void module_load(lua_State *L, const char *name, int slot);

/* require(name), for scripts. */
int module_require(lua_State *L);
/* The global script_file. MAY_THROW */
int module_read_script(lua_State *L);

/* ---- task_slots.c ------------------------------------------------------------------------ */

/* A free slot with a coroutine on whose stack is room for `room` values; taken by
 * task_take. [-0, +0] MAY_THROW */
struct policy_task *task_find(lua_State *L, struct policy *policy, int room);
void task_take(struct policy *policy, struct policy_task *task);
/* To be resumed, or not any more. */
void task_ready(struct policy_task *task);
void task_unready(struct policy_task *task);
/* Nothing is to happen to this task any more: no request, no timer, no branch. */
void task_quiet(struct policy_task *task);
/* Nothing is allocated. */
void task_free(struct policy_task *task);

/* ---- task.c, wait.c --------------------------------------------------------------------- */

struct policy_task *task_root(struct policy_task *task);
/* Code of the policy has ended, and broke a limit, says `why`: tasks and verdicts rest for a while.
 */
void task_rest(struct policy *policy, const char *why);
/* A branch of `parent` that will call the function below the `nargs` values on the top.
 * [-(nargs + 1), +0] MAY_THROW */
struct policy_task *task_branch(lua_State *L, struct policy_task *parent, int nargs);
/* It ends after so long, whatever it does. */
void task_limit(struct policy_task *task, int64_t span_ms);
/* Start a request; the task is resumed with its result. */
void task_ask(struct policy_task *task, struct world_request *request);

/* core.wait, parallel, deadline, note into the table on the top. [-0, +0] MAY_THROW */
void wait_register(lua_State *L);
/* Does `function` pass on what a branch raised by error() or assert()? */
bool wait_passes_on(lua_State *L, lua_CFunction function);

/* ---- request.c ------------------------------------------------------------------------ */

/* Read the request table on the top; `node` is for whom, or GROUP_NOBODY: as the table says.
 * Strings are borrowed from the table, arrays from what is pushed. [-0, +1] MAY_THROW */
void request_read(lua_State *L, enum world_kind kind, int node, struct world_request *request);
enum world_kind request_kind(lua_State *L, const char *name); /* MAY_THROW */
/* [-0, +1] MAY_THROW */
void request_push_result(lua_State *L, const struct world_result *result);

/* ---- setting.c -------------------------------------------------------------------------- */

/* Where the configuration sets the site's parameter `index`; NULL if it comes from elsewhere. */
const struct site_origin *setting_origin(const struct site *site, int index);
/* If `co` died because lua/settings.lua refused a setting, say so and return true. Allocates
 * nothing in Lua. [-0, +0] */
bool setting_explain(lua_State *co, struct text_buffer *sentence);
/* A policy that reads `param` itself refuses no setting: warn of those that are nearly one that its
 * text `source` reads. Returns how many. */
int setting_warn(const struct policy *policy, const char *source, lint_found_fn *found, void *arg);

/* ---- time_units.c, probe_condition.c, dry_run.c: for lint.c
 * ------------------------------------------ */

/* Does this time, given in seconds for `key`, look like a number of milliseconds? */
bool time_units_look_like_ms(const char *key, int64_t ms);
/* If so, add it to policy->odd_time. `own_line` is the line of the policy's own file that gave it,
 * or 0. */
void time_units_note(struct policy *policy, const char *key, int64_t ms, int own_line);
/* Warn of each, at the line of `source`, the policy's text, or of the configuration that has the
 * number. Returns how many. */
int time_units_warn(struct policy *policy, const char *source, lint_found_fn *found, void *arg);
/* core.note_seconds into the table on the top. [-0, +0] MAY_THROW */
void time_units_register(lua_State *L);

struct host_condition {
    int probe, line; /* line 0: not in the policy's own file */
    bool breaks;     /* The verdict returns the probe itself, which is an error. */
};
/* Does this verdict take a probe for true or false? Probes with a bit in `known` are passed over.
 */
bool probe_condition_find(
    struct policy *policy, enum host_verdict kind, int index, int node, uint32_t known,
    struct host_condition *found);
/* While policy->fetches is set: a script fetches a probe of a node. True if a stand-in was pushed
 * for it. [-0, +(0|1)] */
bool probe_condition_fetched(lua_State *L, int probe);
/* While policy->fetches is set: a script reads a field of a probe. */
void probe_condition_read(struct host_fetches *fetches, int probe);

#define HOST_DRY_TURNS_MAX 64 /* answers to one task */
struct host_dry {
    /* Set by the caller. Requests that get an answer get a no. */
    bool silent;            /* No request gets an answer. */
    int unanswered_command; /* This one, counted from 1, gets none, nor what follows it; 0: none. */
    /* What came of it. */
    bool ended;
    enum group_outcome outcome; /* if it has ended */
    int commands;               /* requests that are no connection and no sleep */
    int line; /* of the policy's own file that made a request without an answer; 0: none */
};
/* Run a task for the first node. Nothing reaches the policy's world. */
void dry_run(struct policy *policy, enum policy_entry entry, int index, struct host_dry *dry);

/* ---- client_endpoint.c
 * ---------------------------------------------------------------------------- */

/* The probe at `index` may say where the clients come. [-0, +0] MAY_THROW */
void client_endpoint_read(lua_State *L, int index);

/* ---- tripwire_request.c
 * ----------------------------------------------------------------------------- */

/* `tripwire` of the probe at `index`. [-0, +0] MAY_THROW */
void tripwire_request_read(lua_State *L, int index, struct policy_probe *into);

/* ---- fields.c, table.c, probes.c ------------------------------------------------------------- */

/* core.make into the table on the top. [-0, +0] MAY_THROW */
void table_register(lua_State *L);
/* Where the table at `index` was made. [-0, +0] */
struct host_place table_place(lua_State *L, int index);
/* Read what the policy's file returned, on the top. [-0, +0] MAY_THROW */
void table_read(lua_State *L);
void probes_read(lua_State *L, int index);
/* Has its kind this field set, in `kinds` of prelude.lua? [-0, +0] MAY_THROW */
bool probes_is(lua_State *L, int index, const char *trait);

/* Raise "file:line: …" with the place where the table at `index` was made. MAY_THROW */
int table_fail(lua_State *L, int index, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Refuse a table with a metatable of the script's own: reading a field would run code, which could
 * take away what was read before. [-0, +0] MAY_THROW */
void table_plain(lua_State *L, int index, const char *what);
/* The text at `index`, or NULL; it stays as long as the policy, whatever becomes of the table that
 * it was found in. [-0, +0] MAY_THROW */
const char *table_anchor(lua_State *L, int index);
/* Refuse keys of the table at `index` that are not in `keys` (ends with NULL), and a table that is
 * not plain. MAY_THROW */
void table_keys(lua_State *L, int index, const char *what, const char *const *keys);
/* Fields of the table at `index`. [-0, +0] MAY_THROW */
int64_t table_ms(lua_State *L, int index, const char *key, double otherwise, double min);
int table_int(lua_State *L, int index, const char *key, int otherwise, int min, int max);
bool table_bool(lua_State *L, int index, const char *key, bool otherwise);
/* Index of the word in `words` (ends with NULL). */
int table_word(lua_State *L, int index, const char *key, const char *const *words, int otherwise);
/* Is the value at `index` an object that core.make made with this metatable? */
bool table_is(lua_State *L, int index, int meta_ref);

/* ---- string_library.c: base64
 * ----------------------------------------------------------------------- */

/* to_base64 and from_base64 into the table on the top. [-0, +0] MAY_THROW */
void bytes_register(lua_State *L);

/* ---- resources.c -------------------------------------------------------------------------- */

/* Read `resources` of the policy's table at `index`. [-0, +0] MAY_THROW */
void resources_read(lua_State *L, int index);
/* Read what List:status of lua/resource_list.lua returns. False if the value at `index` is not
 * that. Allocates nothing in Lua. [-0, +0] */
bool resources_read_status(lua_State *L, int index, struct group_status *status);

/* start_record.c: adds its primitives to the table on the top. [-0, +0] MAY_THROW */
void start_record_register(lua_State *L);

/* ---- setup.c ------------------------------------------------------------------------------ */

/* core.memo into the table on the top. [-0, +0] MAY_THROW */
void setup_register(lua_State *L);
/* Read checks, cluster, init and migrate of the policy's table at `index`. [-0, +0] MAY_THROW */
void setup_read(lua_State *L, int index);
/* What an entry of POLICY_CHECK to POLICY_STEP_UNDO runs: its object in the registry, and the
 * function that is called with it. */
int setup_item(
    const struct policy *policy, enum policy_entry entry, int index, enum host_function *function);

/* ---- verdict.c ------------------------------------------------------------------------ */

/* Let go of the verdicts' coroutine and all that its stack holds; the next verdict makes
 * another. Its slot is in the array part of its table, so nothing is allocated. [-0, +0] */
void verdict_drop(struct policy *policy);
/* What was said last, or the policy asked anew. */
enum baton_err verdict_ask(
    struct policy *policy, enum host_verdict kind, int index, int node,
    struct policy_verdict *verdict, struct baton_error *error);

/* ---- memo.c ----------------------------------------------------------------------------
 *
 * A verdict is a function of what it reads. While it runs, each read of the group is noted
 * with its value; as long as all of them have these values it is not asked again: its word
 * is the same. It is asked again all the same when policy code other than a verdict ran
 * meanwhile, unless that code is pure (`pure = true` of a probe): it may have changed a
 * variable of the policy. A verdict that asked for the time of day, for a random number, that
 * wrote a log line, or that read more than HOST_READS_MAX fields is never kept. Ages
 * (health_for …) are kept for as long as the clock stands; if the verdict says when it may change,
 * until then, and for a second at most.
 *
 * So verdicts may read what tasks leave behind, but leave nothing for one another: one that
 * counts its own calls counts too few.
 */

/* Room for the memos of a policy that is loaded. */
void memo_start(struct policy *policy);
void memo_stop(struct policy *policy);
struct host_memo *memo_of(struct policy *policy, enum host_verdict verdict, int index, int node);
/* Is the kept verdict still the word? */
bool memo_recall(
    const struct policy *policy, const struct host_memo *memo, struct policy_verdict *verdict);
/* From now on what is read is noted, until memo_keep: with the verdict, or NULL where it came
 * to none. */
void memo_begin(struct policy *policy);
void memo_keep(struct policy *policy, struct host_memo *memo, const struct policy_verdict *verdict);
/* A bit for each probe that has failed there. */
uint32_t memo_failed(const struct group *group, int node);
/* The verdict that runs, if any, reads this. `node` and `probe` are 0 if they mean nothing. */
void memo_note(struct policy *policy, enum host_what what, int node, int probe);
/* The verdict that runs is not to be kept. */
void memo_never(struct policy *policy);

/* ---- facts.c -------------------------------------------------------------------------- */

enum facts_of {
    FACTS_PROBE = 0,
    FACTS_NODE,
    FACTS_GROUP,
};

/* A table from their names to their numbers. [-0, +1] MAY_THROW */
void facts_push_names(lua_State *L, enum facts_of what);
/* What a fact is worth now; the running verdict is noted to have read it. [-0, +1] MAY_THROW */
int facts_push_probe(lua_State *L, int node, int probe, int fact);
int facts_push_node(lua_State *L, int node, int fact);
int facts_push_group(lua_State *L, int fact);
/* There is none of this name: say which there are. MAY_THROW, always does */
int facts_refuse(lua_State *L, enum facts_of what, const char *name);

/* ---- view.c --------------------------------------------------------------------------- */

/* Make the views of group and nodes; core.group, core.nodes, core.method into the table
 * on the top. [-0, +0] MAY_THROW */
void view_register(lua_State *L);
/* Give all nodes a view of probe `probe`, whose name is on the top. [-0, +0] MAY_THROW */
void view_add_probe(lua_State *L, int probe);
/* Is the name on the top a field or method of nodes? [-0, +0] */
bool view_has_name(lua_State *L);
/* Index of the node whose view is at `index`, GROUP_NOBODY if it is something else. */
int view_node(lua_State *L, int index);

#endif

/* Private declarations of core/sim/scenario.
 *
 *   read.c              reads a scenario file, using the functions of language.lua
 *   run.c               creates a run, and advances the world and the scenario in time
 *   instance.c          starts and kills the simulated daemons
 *   sim_pool.c          two controllers that share the group
 *   build.c             builds the world of a run
 *   inject.c            executes actions: faults, kills, commands
 *   edit.c              edits and reloads the configuration
 *   second_group.c      a second group on the same nodes
 *   trace.c             turns the world's events into decision points, counters and entries
 *   controller_trace.c  does the same for the controller's records
 *   timeline.c          stores entries, spans and their strings
 *   request_trace.c     adds requests to the timeline
 *   command_text.c      formats a request as a command line
 *   expectation.c       checks the expectations during the run
 *   audit.c             feeds the checks of the promises
 *   settle.c            runs until nothing more is to be expected
 *   stall.c             explains why no failover happens during an outage
 *   verdict.c           formats the result of each expectation
 *   digest.c            hashes the state of a run */
#pragma once

#include "engine/group/memory.h"
#include "engine/pool/pool.h"
#include "engine/world_proxy.h"
#include "sim/scenario/run.h"

#define RUN_PENDING_MAX      64  /* most delayed scenario actions and daemon restarts */
#define RUN_REQUESTS_MAX     64  /* unfinished requests that the timeline tracks */
#define RUN_QUERIES_MAX      128 /* read-only commands whose last result is cached */
#define STALL_REPORTED_MAX   32  /* distinct reasons for not failing over shown per outage */
#define RUN_COMMAND_TEXT_MAX 480 /* bytes of a command in the timeline */

/* ---- Snapshot of the group and the world --------------------------------------------------- */

struct snapshot {
    int n_nodes;
    bool up; /* the daemon runs; otherwise the nodes have an unknown state */
    enum fsm_state state[GROUP_NODES_MAX];
    enum group_answer healthy[GROUP_NODES_MAX];
    int owner; /* active node, according to the controller */
    int64_t epoch;
    enum group_blocked blocked; /* why failover is blocked */
    unsigned serves;            /* bit mask of the nodes that really serve */
    bool client;
};

struct watch { /* progress of one scenario expectation */
    bool broken, met;
    int64_t at_ms;        /* when the expectation was first broken or met, or last counted */
    struct snapshot was;  /* the group's state at `at_ms` */
    int64_t gap_ms;       /* expect.outage: start of the current outage; -1: none */
    int64_t longest_ms;   /* expect.outage: duration of the longest outage */
    int64_t longest_from; /* expect.outage: start of the longest outage */
    int moves;
    size_t matched; /* expect.logged: bytes of the expected text matched so far, in whole lines */
};

/* ---- Timeline -------------------------------------------------------------------------------- */

struct timeline_string {
    struct timeline_string *next;
    char text[];
};

struct timeline {
    bool keep;
    struct run_entry *entry;
    int n_entries, size_entries;
    struct run_span *span;
    int n_spans, size_spans;
    int open_span[GROUP_NODES_MAX];  /* each node's current state interval in `span`; -1: none */
    struct timeline_string *strings; /* the strings of all entries, as a list */
};

void timeline_init(struct timeline *timeline, bool keep);
void timeline_free(struct timeline *timeline);
/* Appends a timeline entry, copying its strings. Returns its index; -1 if no timeline is kept. */
int timeline_add(struct timeline *timeline, const struct run_entry *entry);
/* Replaces the text of an existing timeline entry. */
void timeline_set_text(struct timeline *timeline, int entry, const char *text);
void timeline_update_spans(
    struct timeline *timeline, int64_t now_ms, const struct snapshot *snapshot, bool last);

/* ---- A run ----------------------------------------------------------------------------------- */

struct run_pending { /* a delayed scenario action or daemon restart */
    int64_t at_ms;
    int event; /* index of the scenario's event; -1 - i: restart daemon i */
};

struct run_request { /* an unfinished request, and its timeline entry */
    uint64_t request;
    int instance;       /* the daemon that sent the request */
    enum run_kind kind; /* RUN_COMMAND, RUN_QUERY or RUN_HOOK */
    int entry;          /* index in the timeline; -1: none */
    int node;
    bool has_effect;                /* the command declares a named effect */
    uint64_t query;                 /* for a read-only command: hash of it and its node */
    char effect[SIM_NAME_MAX + 32]; /* name of the change ("address.add") or of the query */
    char *text;                     /* text of the timeline entry; owned */
    char *items;                    /* resources of a status check, or NULL; owned */
};

struct run_query_result {
    uint64_t query;
    enum world_outcome outcome;
    int code;
    uint64_t out; /* hash of the output of a status check */
};

struct run_requests {
    int n_active;
    struct run_request active[RUN_REQUESTS_MAX];
    int n_answers, next_answer;
    struct run_query_result answer[RUN_QUERIES_MAX];
};

struct run_point { /* the last point at which a fault could be injected; formatted on demand */
    enum run_kind kind;
    int node;
    bool begins;
    char copy[GROUP_NAME_MAX * 2];
    char text[GROUP_NAME_MAX * 4];
};

struct livelock {    /* counts automatic restarts since the scenario's last action */
    int64_t from_ms; /* when the counting of automatic restarts began */
    int remediations;
    int64_t at_ms; /* when the limit of automatic restarts was reached; -1: never */
    char text[GROUP_TEXT_MAX];
};

struct stall { /* an outage during which no failover is in progress */
    int64_t since_ms;
    int n_reported;
    uint64_t reported[STALL_REPORTED_MAX]; /* hashes of the shown reasons for not failing over */
};

struct run_instance {         /* a simulated daemon */
    struct world_proxy front; /* I/O interface of the controller pool; must be the first member */
    struct run *run;
    int place;                     /* the daemon's host in the simulated network */
    struct site site;              /* this daemon's view of the configuration */
    struct controller *controller; /* NULL if the daemon is down or does not have the group */
    struct pool *pool;             /* controller pool membership; NULL if none or down */
    bool being_killed;             /* the daemon is being killed, and may send no request */
    struct group_memory memory;    /* the state stored in the daemon's journal */
    struct group_memory backup;    /* a copy of that state */
    bool home_down;                /* the daemon is down because its machine is off */
};

struct audit {
    struct promise *promise; /* NULL: the run is not checked against the promises */
    void *reports;           /* state of setup.reporter; NULL: the truth is not checked */
    bool has_news;
    int64_t news_ms, observed_ms, reported_ms;
};

struct run {
    struct run_setup setup;
    const struct scenario *scenario;
    struct site site;
    struct world_pair *param;
    struct run_settings *settings; /* settings after the last config edit; NULL: no edit yet */
    struct {
        struct run *run;   /* simulation of the second group; NULL if there is none */
        struct run *first; /* in that simulation: the first group's; otherwise NULL */
        int64_t ahead_ms;  /* the second group's clock minus this run's clock */
        int copied;        /* number of the second group's timeline entries processed */
    } second;
    struct sim *sim;
    int n_instances;
    struct run_instance *instance; /* [n_instances] */
    int current;                   /* index of the controller that acquired the group last */
    bool resources_declared;       /* the policy's resources were declared to the simulator */
    bool texts;                    /* timeline texts are formatted, for output or expect.logged */
    int next_at, n_at;             /* position in, and length of, the timed events in `order` */
    int *order;
    int n_steps; /* number of scenario events that wait for a failover step */
    int *seen;   /* for each scenario event, how often its failover step has occurred */
    int n_pending;
    struct run_pending pending[RUN_PENDING_MAX];
    struct run_requests *tracked; /* requests shown in the timeline; NULL unless `texts` is set */
    struct timeline timeline;
    struct snapshot snapshot; /* the group's state after the last simulator event */
    int64_t snapshot_ms;      /* when `snapshot` last changed */
    bool serves_stale;        /* the set of serving nodes must be recomputed */
    bool served_once;         /* the client has been served at least once */
    int64_t outage_from_ms;
    int64_t first_ms[SCENARIO_NEVERS]; /* when each expect.never event first occurred; -1: never */
    int last_owner;                    /* the node that was last granted ownership */
    struct watch *watch;               /* [scenario->n_expects] */
    struct run_verdict *verdict;       /* results of the expectations, filled in at the end */
    int n_verdicts;
    int64_t effect_ms; /* time of the timeline's last fault or state-changing command */
    int state_line; /* timeline index of the last state change, or -1; `state_why` is its reason */
    char state_why[GROUP_TEXT_MAX];
    int64_t frozen_ms, broken_ms; /* when an invariant first broke; first policy error; -1: never */
    char frozen[GROUP_TEXT_MAX], broken[GROUP_TEXT_MAX];
    uint32_t failing[GROUP_NODES_MAX]; /* the probes that the timeline last showed as not ok */
    int64_t points;
    struct run_point *point;
    struct livelock livelock;
    struct stall stall;
    struct audit audit;
    struct run_statistics statistics;
    struct baton_error failed; /* error from a callback that can't return one */
};

static inline bool instance_is_running(const struct run_instance *instance)
{
    return instance->controller != NULL || instance->pool != NULL;
}

/* edit.c */
void edit_apply(struct run *run, const struct scenario_action *action);
/* Reloads the daemon `only`, or all for GROUP_NOBODY. A refused reload returns BATON_OK. */
enum baton_err edit_reload_daemons(struct run *run, int only, struct baton_error *error);
/* Declares to the simulator the resources of a policy that was loaded with edited settings. */
void edit_declare_resources(struct run *run, const struct policy_table *table);
void edit_fini(struct run *run);

/* second_group.c */
/* Implements `add_answers` of controller_setup; `arg` is a run_instance. */
void second_group_add_answers(void *arg, int node, struct group_answers *answers);
/* Runs a scenario action in the second simulated group, which its first action creates. */
enum baton_err second_group_run_action(
    struct run *run, const struct scenario_action *action, struct baton_error *error);
/* Advances the second group to the first group's time, and copies node power states to it. Also
 * applies `action` to it, if that is not NULL and affects both groups. */
enum baton_err second_group_sync(
    struct run *run, const struct scenario_action *action, struct baton_error *error);
int64_t second_group_next_event_ms(const struct run *run);
/* Runs the second group's next events, which must not be due after those of the first group. */
enum baton_err second_group_step(struct run *run, struct baton_error *error);

/* sim_pool.c */
void sim_pool_join(struct run_instance *instance);
/* Frees the controller. Call after sim_kill_daemon. */
void sim_pool_kill_daemon(struct run_instance *instance);

/* instance.c */
enum baton_err instance_load_policy(
    struct run_instance *instance, struct world *world, struct policy **policy,
    struct baton_error *error);
/* Loads a daemon's policy and creates its controller. */
enum baton_err instance_create_controller(
    struct run_instance *instance, struct world *world, const struct group_memory *memory,
    struct baton_error *error);
void instance_init_all(struct run *run);
void instance_fini_all(struct run *run);
enum baton_err instance_start(struct run *run, int instance, struct baton_error *error);
void instance_kill(struct run *run, int instance, bool keep_records);
/* Saves or restores the journal of a daemon that is down. */
void instance_copy_journal(struct run *run, int index, enum scenario_journal what);
/* Returns the daemon that an action addresses: `instance`, or for GROUP_NOBODY the controller that
 * acquired the group last. */
int instance_select(const struct run *run, int instance);
/* Returns the index of the daemon on a host of the simulated network; -1 if there is none. */
int instance_find(const struct run *run, int place);
/* Returns true if the machine on which a daemon runs is off. */
bool instance_is_powered_off(const struct run_instance *instance);
/* Gives a daemon its view of the current configuration. */
void instance_init_site(struct run_instance *instance);
/* Kills the daemons whose machine went off, and starts those whose machine has booted. */
enum baton_err instance_sync_power(struct run *run, struct baton_error *error);
/* Writes "the daemon" or "batond on server01" into `text`, and returns `text`. */
const char *instance_format_name(const struct run *run, int instance, char *text, size_t size);

/* run.c */
const char *run_node_name(const struct run *run, int node);
/* Formats the nodes of a bit mask as "server01 and server02", or "nobody". */
void run_format_nodes(const struct run *run, unsigned nodes, char text[GROUP_TEXT_MAX]);
/* Takes a new snapshot after an event, and updates the expectations and the timeline. */
void run_update_snapshot(struct run *run);

/* build.c */
void build_world(struct run *run);
/* Declares the policy's resources and commands to the simulator. Call before the first request. */
void build_declare_resources(struct run *run, const struct policy *policy);

/* inject.c */
/* Gives commands and URLs their answers of the time 0 before the first probes are sent. */
void inject_first_answers(struct run *run);
int64_t inject_next_due_ms(const struct run *run); /* GROUP_NEVER_MS: no action is left */
enum baton_err inject_next_action(struct run *run, struct baton_error *error);
/* Schedules the scenario's actions that wait for this step to begin or end. */
void inject_at_step(struct run *run, const char *name, int node, bool begins);

/* trace.c */
void trace_on_event(void *arg, const struct sim_trace *trace);
/* Adds a timeline entry at the current time. Returns its index; -1 if no timeline is kept. */
int trace_add_entry(struct run *run, const struct run_entry *entry, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Replaces the text and the outcome of an existing timeline entry. */
void trace_update_entry(
    struct run *run, int line, enum group_outcome outcome, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
/* Adds the differences between the group's states run->snapshot and `now` to the timeline. */
void trace_snapshot_changes(struct run *run, const struct snapshot *now);

/* Records a point at which the explorer can inject a fault. `text` is copied, and may be NULL. */
void trace_add_decision(
    struct run *run, enum run_kind kind, int node, bool begins, const char *text);
/* Records the first occurrence of an event that expect.never can forbid. */
void trace_record_occurrence(struct run *run, enum scenario_never what);

/* controller_trace.c; `arg` is the struct run_instance of the recording daemon */
void controller_trace_on_row(
    void *arg, const struct controller *controller, const struct group_record *record);
void controller_trace_on_record(
    void *arg, const struct controller *controller, const struct group_record *record);

/* request_trace.c */
bool request_trace_changes_state(const struct world_request *request);
void request_trace_on_start(struct run *run, const struct sim_trace *trace);
void request_trace_on_result(struct run *run, const struct sim_trace *trace);
bool request_trace_is_pending(const struct run *run, int node, const char *resource);
void request_trace_drop_unfinished(struct run *run, int instance);

/* command_text.c */
void command_text_format(const struct world_request *request, char *text, size_t size);
/* Returns the untruncated command line, which the caller frees with memory_free. */
char *command_text_format_full(const struct world_request *request);
uint64_t command_text_hash(const struct world_request *request, int node);

/* expectation.c */
/* Checks the scenario's expectations for a time interval; `last` includes the interval's end. */
void expectation_check_interval(struct run *run, int64_t from_ms, int64_t to_ms, bool last);
void expectation_check_log(struct run *run, const char *text);
void expectation_check_decision(struct run *run); /* call after each event */
void expectation_count_owner_change(struct run *run);

/* expectation.c: detection of endless automatic restarts */
void expectation_reset_restarts(struct run *run); /* call after each scenario action */
void expectation_count_restart(struct run *run, const struct group *group);

/* audit.c */
void audit_init(struct run *run);
void audit_fini(struct run *run);
void audit_set_policy(struct run *run, const struct policy *policy);
void audit_note_action(struct run *run, const struct scenario_action *action);
void audit_note_maintenance(struct run *run, int node, bool begins, int64_t until_wall_ms);
void audit_note_trace(struct run *run, const struct sim_trace *trace);
void audit_note_row(
    struct run *run, const struct controller *controller, const struct group_record *record);
void audit_note_record(
    struct run *run, const struct controller *controller, const struct group_record *record);
void audit_note_outage(void *instance, const struct controller *controller);
void audit_update(struct run *run); /* call after each event */

/* stall.c */
void stall_explain(struct run *run);

/* verdict.c */
enum baton_err verdict_evaluate_all(struct run *run, struct baton_error *error);

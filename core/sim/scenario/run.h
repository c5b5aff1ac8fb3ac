/* One run of a group in the simulated world, and its timeline.
 *
 * A run uses the daemon's own controller, group and policy code; only the `struct world` is
 * simulated. `baton simulate` calls run_scenario; the explorer calls run_next_event for each
 * event. */
#pragma once

#include "base/error.h"
#include "engine/controller/controller.h"
#include "sim/promise/promise.h"
#include "sim/scenario/scenario.h"
#include "sim/world/sim.h"

#define RUN_STUCK_MAX 20000 /* events at one instant that count as an endless loop */
/* Limits of a run whose promises are checked, for each hour that it has begun. The busiest stories
 * of the tests have 450000 events and 1000 decisions in an hour. */
#define RUN_EVENTS_MAX    3000000
#define RUN_DECISIONS_MAX 30000

enum run_kind { /* kind of a timeline entry; run_timeline_kind_name gives the name for reports */
    RUN_FAULT = 0,
    RUN_OPERATOR, /* an operator's command, and whether it was refused */
    RUN_DAEMON,   /* a daemon started, reloaded or was killed */
    RUN_PROBE,    /* a probe's status changed */
    RUN_STATE,    /* a node's state (Active, Standby …) changed */
    RUN_NOTICE,   /* a notification, such as that a failover has completed */
    RUN_STEP,     /* a step of a failover or other operation began or ended */
    RUN_GRANT,
    RUN_COMMAND, /* a command that changes state, and its effect */
    RUN_QUERY,   /* a read-only command whose result has changed */
    RUN_HOOK,
    RUN_CHANGE,  /* a service or address on a node really came up or went down */
    RUN_OUTAGE,  /* an outage or a split brain began or ended */
    RUN_LOG,     /* the policy's log(), and warnings */
    RUN_WATCHER, /* self-fencing acted on a node */
    RUN_ALERT,   /* an alert of a monitoring system, and its result */
};
const char *run_timeline_kind_name(enum run_kind kind);

struct run_entry {
    int64_t at_ms;
    enum run_kind kind;
    int node;                   /* index of the node concerned, or GROUP_NOBODY */
    enum fsm_state from, to;    /* old and new node state, for RUN_STATE */
    int64_t epoch;              /* ownership epoch, for RUN_GRANT and RUN_STEP */
    bool begins;                /* a step, outage or fault begins, or a resource came up */
    enum group_outcome outcome; /* result of a finished failover step, probe or command */
    enum world_level level;     /* severity */
    /* Name of the timeline entry's step, probe, fault, hook, notice or query, its command's effect,
     * its changed resource or its log event; "split brain" for such an outage; else "". */
    const char *name;
    const char *text;    /* human-readable message with node names; never NULL */
    const char *command; /* the untruncated command line of a RUN_COMMAND entry; else "" */
    /* The reason of a state, a command as a person would type it, or the program of a hook;
     * else "". */
    const char *summary;
    const char *policy_line; /* what has decided a state or remediation: "shop.lua:3"; or "" */
};

/* An interval in which a node's state, ownership and service did not change; used for drawing. */
struct run_span {
    int64_t from_ms, to_ms;
    int node;
    enum fsm_state state;
    bool owns;
    bool serves; /* the node really serves */
};

/* Lease times of a pool of two controllers that share the group. The first is preferred. */
struct run_pool {
    int64_t ttl_ms, renew_ms, stop_ms;
};

/* Produces batond's headline, messages and history, whose code is above the simulator. */
struct run_reporter {
    void *(*open)(void);
    void (*add_record)(
        void *state, const struct controller *controller, struct world *world,
        const struct group_record *record);
    /* Call for controller_setup.on_outage. */
    void (*note_outage)(void *state, const struct controller *controller, struct world *world);
    /* Call for each record of controller_setup.on_row. */
    void (*add_row)(void *state, const struct group *group, const struct group_record *record);
    /* Call every few seconds. `is_quiet` allows to repeat the last headline. */
    struct promise_report (*read)(
        void *state, const struct controller *controller, struct world *world, bool is_quiet);
    void (*close)(void *state);
};

struct run_setup {
    const struct site *site;     /* the group's configuration; must outlive the run */
    const struct run_pool *pool; /* NULL: no second controller. Must outlive the run */
    struct site_etcd store;      /* all zero: no etcd member runs on a node */
    /* Loads the policy for `world`, at each start and reload of a daemon. `site` is that daemon's
     * view of the configuration, with the scenario's settings applied; it outlives the policy. */
    enum baton_err (*load)(
        void *arg, struct world *world, const struct scenario *scenario, struct site *site,
        struct policy **out, struct baton_error *error);
    void *load_arg;
    controller_record_fn *on_record; /* also receives each daemon's journal records; may be NULL */
    controller_record_fn *on_row;    /* likewise for controller_setup.on_row */
    void *record_arg;
    const struct scenario *scenario;
    uint64_t seed;
    struct sim_hooks hooks;
    /* The edited configuration, whose site, hooks and policy a reload loads; or NULL. Its nodes and
     * floating addresses must be the same. */
    const struct run_setup *edited;
    const struct run_reporter *reporter; /* may be NULL */
    bool audited;     /* check the promises even if the scenario does not expect that */
    bool quiet;       /* keep no timeline, only states and counters (for the explorer) */
    bool unchecked;   /* nodes execute even expired commands; to test the explorer */
    bool all_queries; /* show all read-only commands, even with unchanged results */
    /* this simulation is of a second group on the same nodes (second_group.c): it serves on
     * `second_node`, and ignores the scenario's events */
    bool second;
    int second_node;
};

struct run;

/* Creates the simulated network and its daemons at time 0. */
enum baton_err run_new(const struct run_setup *setup, struct run **out, struct baton_error *error);
void run_free(struct run *run);

/* Runs the next event of the world or the scenario. If none is due by `until_ms`, advances the
 * clock to that time and clears *more. Returns BATON_LIMIT for an endless loop of events. */
enum baton_err run_next_event(
    struct run *run, int64_t until_ms, bool *more, struct baton_error *error);
/* Executes an action (a fault, kill or command) now. A refused command returns BATON_OK; the
 * refusal is in the timeline. */
enum baton_err run_execute_action(
    struct run *run, const struct scenario_action *action, struct baton_error *error);

/* Runs the scenario to its end, and checks its expectations. Returns BATON_OK if all pass, or
 * BATON_REFUSED with the first failure: "file:line: expected server02 Active from 75 s to 880 s:
 * its state was Standby at 75 s". Any other error means that the scenario could not be run. Every
 * run also fails on a split brain that no manual action caused, a start while another node is not
 * stopped (world/exclusion.c), a broken invariant (the group is frozen), a policy error, or endless
 * remediation. */
enum baton_err run_scenario(struct run *run, struct baton_error *error);

bool run_is_too_busy(const struct run *run);

/* Runs all events up to `until_ms`. */
enum baton_err run_advance(struct run *run, int64_t until_ms, struct baton_error *error);

/* Runs the scenario until its actions are done and no further reaction is to be expected, but for
 * at most half an hour more. With `awaits_failback` it goes on to the next failback, if that is due
 * before the scenario's end. */
enum baton_err run_until_quiet(struct run *run, bool awaits_failback, struct baton_error *error);

/* Finds a guard of a transition to the state `to` that waits for a time; the earliest. */
bool run_find_waiting_guard(
    const struct controller *controller, enum fsm_state to, struct group_verdict *found);

/* Returns the number of decision points so far: a probe or a node's health changed, a move or step
 * began or ended, or a record became durable. The explorer injects faults at these points. */
int64_t run_count_decisions(const struct run *run);
/* Describes the last point at which a fault can be injected: "server01 smtp ok → fail". */
const char *run_describe_last_decision(const struct run *run);

int64_t run_now_ms(const struct run *run);
struct sim *run_get_sim(const struct run *run);
/* Return the controller that acquired the group last, and its group; NULL while it is down. */
struct controller *run_get_controller(const struct run *run);
const struct group *run_get_group(const struct run *run);
/* Returns the group's active node, according to the controller. */
int run_get_owner(const struct run *run);
const struct run_setup *run_get_setup(const struct run *run);

/* Returns true if all daemons have journalled their resources, and so can detect a config edit. */
bool edit_is_detectable(const struct run *run);

/* Returns the number of timeline entries, and sets *entry to their array, in time order. */
int run_get_entries(const struct run *run, const struct run_entry **entry);
int run_get_spans(const struct run *run, const struct run_span **span);
/* The result of one expectation, after run_scenario. `why` is "" if it passed. */
struct run_verdict {
    const struct scenario_expect *expect; /* NULL for a built-in check, or if `of_step` */
    bool of_step;                         /* a failover step that the scenario awaits never ran */
    int line;                             /* line in the scenario file */
    bool passed;
    char text[GROUP_TEXT_MAX]; /* description of the expectation */
    char why[GROUP_TEXT_MAX];
};
int run_get_verdicts(const struct run *run, const struct run_verdict **verdict);

struct run_statistics {
    int64_t probes, requests, events, outage_ms, outage_longest_ms, split_brain_ms;
    int moves, grants;
};
struct run_statistics run_get_statistics(struct run *run);

/* Returns a hash of all state that determines the run's future: the model, the group (with times
 * relative to now) and pending requests. Runs with equal hashes behave alike, unless the policy
 * keeps state of its own. */
uint64_t run_hash_state(const struct run *run);

/* Returns the checks of the promises, or NULL if the run is not checked. */
const struct promise *run_get_promise(const struct run *run);

/* Begins or ends the checks of the truth. Their state is not part of a checkpoint of the memory. */
void run_check_reports(struct run *run, bool on);

/* Returns the first error that a function of the policy has had in this run, or NULL. */
const char *run_policy_error(const struct run *run);

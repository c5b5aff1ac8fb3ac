/* Checks a simulated run against the promises of baton-promises(7): "never without its data",
 * "never none", "no harm", that Baton reports the truth, and that it ends a second instance. That
 * it starts none is an invariant of the world (world/exclusion.c).
 *
 * A check reads the simulated world, the configuration, the results of probes, and what Baton does
 * and shows. It has no access to the engine, and so can't share a wrong belief. It applies while a
 * controller runs, and to faults that a configured check can see.
 *
 * A check excuses only the waits and prices that the manual states, each for a limited time. Their
 * cost is counted: the time in which clients were down although the service could be had. */
#pragma once

#include "engine/policy/policy.h"
#include "sim/world/sim.h"

#define PROMISE_TICK_MS  1000   /* longest time between two calls of promise_observe */
#define PROMISE_CHECK_MS 600000 /* period of the readiness checks */

enum promise_kind {
    PROMISE_NEVER_NONE = 0,
    PROMISE_NEVER_TWO,
    PROMISE_DATA,
    PROMISE_NO_HARM,
    PROMISE_TRUTH,
};

/* Why clients were down. The first ones are the prices of baton-rules(7). */
enum promise_cause {
    PROMISE_REPAIRED_STANDBY = 0,
    PROMISE_LONG_START,
    PROMISE_UNSEEN_START,
    PROMISE_ENDED_FAULT,
    PROMISE_CUT_OFF,
    PROMISE_SELF_FENCED,
    PROMISE_HIDDEN_PORTS,
    PROMISE_BAD_LINK,
    PROMISE_UNREPAIRED,
    PROMISE_UNWATCHED,
    PROMISE_DETECTION,
    PROMISE_GUARD,
    PROMISE_RECOVERY,
    PROMISE_WORK,
    PROMISE_REPAIR,
    PROMISE_STOP,
    PROMISE_FENCE,
    PROMISE_START,
    PROMISE_RETRY,
    PROMISE_CAUSES, /* as a value: none */
};

#define PROMISE_PRICES PROMISE_UNWATCHED

struct promise_cost {
    int64_t count, ms; /* how often a cause has kept clients waiting, and for how long */
};

/* Return the name of a cause in baton-rules(7), and what it means for the user. */
const char *promise_cause_name(enum promise_cause cause);
const char *promise_cause_meaning(enum promise_cause cause);

struct promise_result {
    /* The wording of the first broken clause, which also identifies it; NULL if all have held. */
    const char *clause;
    enum promise_kind kind;
    char text[GROUP_TEXT_MAX]; /* which promise is broken, when and how */
    struct promise_cost cost[PROMISE_CAUSES];
};

/* What an operator has ordered, and what Baton is doing, as `baton status` shows it. */
struct promise_status {
    bool has_member;     /* a member of a pool runs, and reaches a quorum of etcd */
    bool has_controller; /* if false, the following members are unset */
    int64_t wall_ms;     /* by the clock of its machine */
    enum group_wanted wanted;
    enum group_blocked blocked; /* counts only if the world gives a reason for it */
    int owner;                  /* the node of the last grant */
    unsigned maintenance;       /* bit set of nodes; held against the commands */
    unsigned forbidden;         /* nodes to which the policy's own guards allow no failover */
    enum group_answer
        own_health; /* of the owner, by the policy's own `health`; UNSURE without one */
    struct promise_move {
        int64_t id, began_ms;
        enum group_move_kind kind; /* GROUP_MOVE_NONE: there is none */
        int from, target, remediation;
        bool by_operator;
    } move;
    struct promise_step {
        int64_t id, began_ms; /* id 0: no step runs */
        enum group_step_kind kind;
        int node, action;
    } step;
};

/* What batond tells people. */
struct promise_report {
    bool says_up;    /* the headline says that the service runs */
    bool says_down;  /* it says that the service is or may be down */
    bool says_ok;    /* `baton check` finds no problem, and so no alert rule does */
    unsigned warned; /* bit set of the nodes that a warning has called lost, and none called back */

    /* Since the last report: */
    unsigned named;      /* bit set of the nodes in the causes of the history's failures */
    int messages;        /* other than about planned work */
    bool resolved;       /* a message has called a failure resolved */
    int64_t outage_ms;   /* time that the history has gained as an outage, or as unknown */
    int64_t incident_ms; /* outage that its incidents have gained, which the page shows */
    int64_t metric_ms;   /* and that baton_outage_seconds_total has gained */
};

struct promise;

/* Borrows `sim`. `needs_approval` is for failover="ask". Free the result with memory_free. */
struct promise *promise_new(const struct sim *sim, bool needs_approval);

/* Call when a controller starts, and after each reload. */
void promise_set_policy(struct promise *p, const struct policy_table *table);

/* Call before each command of an operator. */
void promise_note_command(struct promise *p, enum group_command command, bool is_forced);
/* Call when Baton has accepted the command. `until_wall_ms` is 0 if it has no end. */
void promise_note_maintenance(struct promise *p, int node, bool begins, int64_t until_wall_ms);
void promise_note_trace(struct promise *p, const struct sim_trace *trace);
void promise_note_probe(
    struct promise *p, int node, int probe, enum group_outcome outcome, int64_t took_ms);

/* Runs the checks of "never none" and "no harm". Call after each change of the world or `status`.
 */
void promise_observe(struct promise *p, const struct promise_status *status);

/* Runs the checks of the truth. */
void promise_check_report(struct promise *p, const struct promise_report *report);

/* True while the service is down, and can be had. */
bool promise_is_service_owed(const struct promise *p);

const struct promise_result *promise_get_result(const struct promise *p);

/* Private declarations of core/sim/promise.
 *
 *   promise.c      keeps what the checks need to know of the past
 *   takeover.c     says on which nodes the service can be had
 *   orders.c       follows the maintenances that operators have ordered
 *   cost.c         counts the time without service, by cause
 *   overload.c     the clauses of "no harm" about a full service
 *   never_none.c, no_harm.c, truth.c   one function for each clause */
#pragma once

#include "sim/promise/promise.h"
#include "sim/world/ability.h"

#define MINUTE_MS     INT64_C(60000)
#define ANSWER_MS     10000 /* until the next attempt to reach a server */
#define SLOW_WRITE_MS 19000 /* a longer write looks like a hang */
#define IDLE_MS       (2 * MINUTE_MS)
#define ATTEMPT_START GROUP_ACTIONS_MAX /* an attempt other than a remediation */

/* A condition, and when it has last changed. */
struct period {
    bool holds;
    int64_t since_ms, before_ms; /* before_ms: for how long the opposite had been true */
};

enum order_state {
    ORDER_NONE = 0,
    ORDER_WAITING, /* for the service to leave the node */
    ORDER_IN_FORCE,
    ORDER_LOST, /* the record of the last change may be lost, so either state is right */
};

struct promise_node {
    struct {
        enum order_state state;
        int64_t until_wall_ms;   /* 0: no end */
        int64_t unsaved_ms;      /* time of a change that may not be in the journal yet, or 0 */
        struct period misstated; /* the status differs */
    } maintenance;
    struct ability can;
    struct period reachable, silent, frozen, worked_on, hidden, unready, instance;
    struct period overdue;   /* work on it has taken so long that it counts as a fault */
    struct period job;       /* a resource is starting or stopping */
    struct period rejects;   /* a firewall rejects Baton's login */
    struct period flaky;     /* its link to the controller loses or delays packets */
    int64_t lost_start_ms;   /* when Baton gave up a start during which the node was frozen */
    int64_t answered_ms;     /* when it was last reachable for long enough to answer */
    struct period faulty;    /* it has a defect, or a probe that could reach it has failed */
    struct period healthy;   /* it could take over as it is */
    struct period candidate; /* the service can be had there */
    struct period idle;      /* the controller can see that nothing runs there */
    struct period lost;      /* it is silent, or lacks the share */
    struct period bare;      /* it does not have the share's data */
    struct period foreign;   /* it has the share's data, but not those of the owner */
    struct period failing;   /* it has the service, which is visibly down */
    struct period unfit;     /* a probe of its disk, gateway or link fails */
    struct period isolated;  /* it is frozen, or has neither the controller nor the share */
    struct period second;    /* it has an instance that Baton could stop, while the owner serves */
    struct period condemned; /* a probe has failed `fall` times, or the status shows a fault */
    int failures[GROUP_PROBES_MAX]; /* of each probe, since it has last passed */
    uint32_t last_failed;           /* the probes whose last result was a failure that counts */
    uint32_t failed_probes; /* by the last result that was not due to the network or to work */
    uint32_t outage_probes; /* those of them that have failed while the client was not served */
    bool is_clear;          /* as baton-rules(7) defines it */
    bool is_spared;         /* it has been clear during its maintenance */
    bool was_incomplete;    /* when Baton could last log in, a resource was down or starting */
    bool is_rescued, has_hung_watcher;
    bool was_unmounted, had_other_volume; /* at the last observation */
    bool is_known_foreign;                /* it has been `foreign` for long enough to be noticed */
    bool is_unrepaired;      /* Baton's last start there has not made the service work */
    bool had_two_faults;     /* a probe of the policy was failing too, or the owner has shut down */
    uint32_t uncured_probes; /* the probes that showed that, if the status did not */
    bool owes_message;       /* it was a healthy standby, and no message has followed its loss */
    bool was_warned;         /* at the last report, the messages had called it lost */
    unsigned left_for; /* the nodes that its present fault has tried, while its service worked */

    /* In this outage: */
    bool is_tried;
    bool has_failed;     /* the service has been down there, and Baton has not seen it work since */
    int failed_resource; /* the service that has failed there, and is not mended; or -1 */
    bool has_failed_status, has_looped; /* how it has failed, if not by answering with errors */
    int attempts[ATTEMPT_START + 1];
};

struct promise {
    const struct sim *sim;
    struct policy_table policy;
    int64_t notice_ms;                   /* time that the probes need */
    int64_t start_ms, shortest_start_ms; /* the longest and shortest configured start timeout */
    bool needs_approval;
    struct promise_status status;
    struct promise_node node[SIM_NODES_MAX];
    uint32_t passed_probes;                /* a probe that has never passed only warns */
    int64_t moved_ms;                      /* when the last failover began */
    uint64_t query_hash[GROUP_PROBES_MAX]; /* of what each probe asks its node */
    struct period running;                 /* a controller runs, and has the group */
    struct period able;      /* it has its network and its journal, and a pool its quorum */
    struct period leading;   /* it may act, and has its network, so that its probes count */
    struct period unclaimed; /* no member of the pool has the group, although one could take it */
    struct period served;    /* as the client sees it */
    struct period down;      /* the client is not served, and a configured check can see that */
    struct period proven;    /* the same, without the help of a probe of the policy */
    struct period possible;  /* the client is not served, and the service can be had */
    struct period owed;      /* the service is down, and can be had */
    struct period outside;   /* the controller has no link to the clients' network */
    struct period lacks_optional; /* the owner serves, and could run an optional resource too */
    struct period all_silent, no_share, stopped;
    bool is_rolled_back; /* the pool's store was restored from a backup */
    int failed_node;     /* the owner whose fault has begun the last outage, or GROUP_NOBODY */
    int64_t change_ms;   /* of the last command, or change in what some node is able to do */
    int64_t command_ms;  /* of the last command that stops or moves the service */
    bool is_forced;      /* that command allows a fence */
    int64_t guarded_ms;  /* when the guards of a failover have begun to count, or 0 */
    int64_t owner_ms;    /* when the owner has last changed */
    int64_t ahead_ms;    /* the controller's wall clock, less the simulated time */
    int64_t busy_ms;     /* when Baton has last acted, or had to wait */
    int64_t restart_ms;  /* when it has last restarted the service in this outage, or 0 */
    int64_t doubled_ms;  /* the start timeout after the long starts of this outage, or 0 */
    int64_t excused_ms;  /* when a price has last explained the outage */
    struct {             /* Baton's interruptions of a full service */
        int count;
        int64_t last_ms, move_id;
    } overload;
    struct { /* Baton's recent restarts and failovers of a service that listens */
        int count;
        int64_t last_ms;
    } tries;
    struct {                   /* what the service keeps on its server */
        struct period shown;   /* a check has got its name, and no other answer since */
        struct period visible; /* a check would get it */
        bool is_known;
        int node; /* that has it */
    } data;
    struct {
        enum promise_cause cause; /* of the outage, since `since_ms` */
        int64_t since_ms, counted_ms;
        int64_t acted_ms;         /* when a step has last run */
        enum promise_cause price; /* for which the move `move_id` has ended a working service */
        int64_t paid_ms, move_id;
    } cost;
    struct {
        bool is_open;        /* the last message was not an all-clear */
        int64_t message_ms;  /* when it was sent */
        int64_t report_ms;   /* of the last report */
        int64_t headline_ms; /* of the last one whose headline did not say "runs" */
        int64_t calm_ms;     /* of the last one at which the service had worked for a while */
        int64_t down_ms, history_ms;    /* outage since then: at least, and by the history */
        int64_t incident_ms, metric_ms; /* likewise, by the incidents and by the metric */
        int64_t check_ms;               /* when `baton check` last found a problem */
        int64_t skew_ms; /* by how much the controller's clock has jumped or drifted since then */
        unsigned named;  /* the nodes that the history has named since then */
    } shown;
    struct promise_result result;
};

static inline void period_set(const struct promise *p, struct period *period, bool holds)
{
    if (period->holds != holds) {
        *period = (struct period){holds, p->sim->now_ms, p->sim->now_ms - period->since_ms};
    }
}

/* True if the condition has held throughout the last `ms`. */
static inline bool has_lasted(const struct promise *p, struct period period, int64_t ms)
{
    return period.holds && p->sim->now_ms - period.since_ms >= ms;
}

/* True if the condition has held at some time since `at_ms`. */
static inline bool has_occurred(struct period period, int64_t at_ms)
{
    return period.holds || (period.since_ms > 0 && period.since_ms >= at_ms);
}

static inline const char *name_of(const struct promise *p, int node)
{
    return p->sim->node[node].name;
}

/* promise.c */
void promise_break(struct promise *p, enum promise_kind kind, const char *clause, ...)
    __attribute__((format(printf, 3, 4)));
/* True if the move follows a command that an operator has really given. */
bool promise_is_ordered(const struct promise *p, const struct promise_move *move);
/* True if a probe of the service needs an answer, and not only an open port. */
bool promise_has_answer_probe(const struct promise *p);
/* True for the built-in restart of the active node's service. */
bool promise_is_restart(const struct promise *p, int remediation);

/* orders.c */
void orders_update(struct promise *p);
bool orders_has_maintenance(const struct promise *p, int node);

/* takeover.c */
void takeover_update(struct promise *p);

/* cost.c */
/* Charges the outage that follows to a price of "no harm". */
void cost_pay(struct promise *p, enum promise_cause price);
/* Counts the time since the last call. `wait` is the result of never_none_check. */
void cost_update(struct promise *p, enum promise_cause wait);

/* The checks. Those of a move or step run when it begins. */
/* Returns the stated wait or price that keeps the service down, or PROMISE_CAUSES. */
enum promise_cause never_none_check(struct promise *p);
/* Returns for how long the configuration delays a failover from the present owner. */
int64_t never_none_guard_ms(const struct promise *p);
void never_none_check_pool(struct promise *p);
void never_none_check_second(struct promise *p);
void never_none_check_move(struct promise *p, const struct promise_move *move);
void data_update(struct promise *p);
/* True if only a person may move the service to the node, because its data would stay behind. */
bool data_forbids(const struct promise *p, int node);
void data_check_step(struct promise *p, const struct promise_step *step);
void overload_note_move(struct promise *p, const struct promise_move *move);
/* True while rule 10 of "no harm" makes the next try wait. */
bool overload_is_pausing(const struct promise *p);
void overload_check_step(struct promise *p, const struct promise_step *step);
void no_harm_update(struct promise *p);
void no_harm_check_move(struct promise *p, const struct promise_move *move);
void no_harm_check_step(struct promise *p, const struct promise_step *step);
void no_harm_check_reset(struct promise *p, int node);

/* Returns true if the policy has changed the hold, or clients have been down for its time since the
 * last failover. */
bool promise_may_lift(const struct promise *p, enum hold_name name);

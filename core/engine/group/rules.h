/* Defines a group's settings from the policy and the configuration, and its persistent state. */
#pragma once

#include "base/names.h"
#include "base/site.h"
#include "engine/fsm/fsm.h"
#include "engine/group/reply.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define GROUP_NODES_MAX       SITE_NODES_MAX
#define GROUP_RESOURCES_MAX   96 /* per group: 64 addresses and 32 other resources */
#define GROUP_PROBES_MAX      32
#define GROUP_ACTIONS_MAX     16 /* maximum number of fence levels, and of remediations */
#define GROUP_TRANSITIONS_MAX 8
#define GROUP_NAME_MAX        64
#define GROUP_TEXT_MAX        256
#define GROUP_MOVES_MAX       32
#define GROUP_EFFECTS_MAX     128
#define GROUP_DAY_MS          (24 * 3600 * INT64_C(1000))
#define GROUP_HOOKS_MS        GROUP_DAY_MS /* of awaited hooks; <hooks deadline> limits each one */
#define GROUP_START_PERIOD_MS 60000        /* the shortest default of `start_period` */
#define GROUP_HOT_WAIT_MS     30000        /* the longest wait beside a healthy hot standby */
#define GROUP_RECONNECT_MS    2000         /* for a service to find its restarted backend again */
#define GROUP_NOBODY          (-1)
#define GROUP_NEVER_MS        INT64_MAX
#define GROUP_ALERTS_MAX      1024                        /* maximum number of open alarms */
#define GROUP_ALERT_MS        (24 * 3600 * INT64_C(1000)) /* an alarm expires unless repeated */
#define GROUP_WANTED_MS       (15 * 60 * INT64_C(1000))   /* lifetime of an alarm's move request */

/* Upper limit of epochs, move IDs and sequence numbers. A larger stored value is corrupt, and the
 * limit leaves room to increment without overflow. */
#define GROUP_NUMBER_MAX (INT64_MAX / 2)

/* Selects the nodes on which a probe runs. On other nodes the probe is inactive: it has no result
 * and does not affect the node's health. */
enum group_probe_on : uint8_t {
    GROUP_ON_ALL = 0,
    GROUP_ON_OWNER,  /* probe only the group's owner, also while it is starting */
    GROUP_ON_OTHERS, /* probe all nodes except the owner */
};

/* The role that a probe gets from its constructor in Lua. A probe's name decides nothing. */
enum group_probe_role : uint8_t {
    GROUP_ROLE_NONE,      /* any other probe, such as one of the service */
    GROUP_ROLE_LOGIN,     /* probe.login, probe.ssh */
    GROUP_ROLE_HEARTBEAT, /* probe.heartbeat, probe.ping of the node */
    GROUP_ROLE_UPLINK,    /* probe.uplink */
    GROUP_ROLE_GATEWAY,   /* probe.gateway */
    GROUP_ROLE_CARRIER,   /* probe.carrier */
    GROUP_ROLE_DISK,      /* probe.disk */
    GROUP_ROLE_CLOCK,     /* probe.clock */
    GROUP_ROLE_SHARE,     /* probe.share */
    GROUP_ROLE_ANNOUNCE,  /* probe.announce */
    GROUP_ROLE_NEIGHBOUR, /* probe.neighbour */
    GROUP_ROLE_ADDRESS,   /* the same two, for the floating addresses after the first */
    GROUP_ROLE_CLIENTS,   /* probe.clients */
    GROUP_ROLE_ALERT,     /* probe.alert: not run, but reported by a monitoring system */
    GROUP_ROLE_WATCHER,   /* arms self-fencing; the value is the lease in seconds */
    GROUP_ROLE_LEASE,     /* renews the lease of self-fencing */
    GROUP_ROLE_POWER,     /* switches a fenced server on again */
    GROUP_ROLE_FENCE,     /* asks the fences about a server that answers */
    GROUP_ROLE_ADMISSION, /* the service admits logins; a failure is only reported */
    GROUP_ROLE_QUEUES,    /* probe.queues */
    GROUP_ROLE_MAIL,      /* probe.mail_queue */
    GROUP_ROLE_RESOLVER,  /* probe.resolver */
    GROUP_ROLE_LOOKUPS,   /* probe.lookups */
    GROUP_ROLES
};

struct group_probe_rules {
    char name[GROUP_NAME_MAX];
    enum group_probe_role role;
    int rise; /* consecutive successes after which the status becomes OK */
    int fall; /* consecutive failures (or unknowns) after which the status changes */
    int64_t response_timeout_ms; /* a failure that took this long counts at once, despite `fall`; 0:
                                    off */
    bool answers;       /* the probe contacts the node; a success proves that the node is up */
    bool only_connects; /* the probe needs no response, so a hung server passes it too */
    bool own;           /* the probe tests the service; a failure means that it is down */
    bool needed;        /* a requirement: the service can't be started while the probe fails */
    bool custom;        /* not built in: its port, URL, command or function may be mistyped */
    bool only_warns;    /* the probe has no bearing on the health */
    bool optional;      /* the probe judges only an optional resource */
    bool seldom;        /* the probe runs so rarely that no decision waits for it */
    bool warms_up;      /* the probe gets `start_period_ms` to pass after a start of the service */
    int64_t
        start_period_ms; /* also the time that the probe gets after a repair of a side service */
    enum group_probe_on on;
};

/* Returns true if the probe tests what any service needs of its server. */
static inline bool group_probe_is_vital(const struct group_probe_rules *rules)
{
    return rules->role == GROUP_ROLE_DISK || rules->role == GROUP_ROLE_GATEWAY ||
           rules->role == GROUP_ROLE_CARRIER;
}

/* Returns true if the probe keeps its last value while it can measure none. */
static inline bool group_probe_measures(const struct group_probe_rules *rules)
{
    return rules->role == GROUP_ROLE_NONE || rules->role == GROUP_ROLE_CLOCK;
}

struct group_action_rules {
    char name[GROUP_NAME_MAX];
    int64_t deadline_ms; /* timeout of one attempt of the action */
    int64_t retry_ms;    /* delay between attempts */
    int attempts;        /* maximum number of attempts; at least 1 */
    /* A fence level that switches the server off, for all groups on it: a hash that identifies the
     * switch. Otherwise 0. */
    uint64_t power_switch;
    bool is_fence_hook; /* the action runs the programs in hooks/fence.d */
};

struct group_remediation_rules {
    struct group_action_rules action;
    int attempts_max; /* remediation attempts per `within_ms`; then the policy may fail over */
    int64_t within_ms;
    bool on_any;      /* the remediation may also run on nodes that do not own the group */
    bool restarts;    /* built-in repair: the engine restarts the resources itself */
    bool last_resort; /* the moves get their turn first */
    bool pauses;      /* unless the owner is unhealthy, an attempt gets time to take effect */
    bool requirement; /* the remediation repairs a prerequisite, and starts no resource */
};

/* An automatic move of the policy. Its guard decides when the move happens. */
struct group_transition {
    enum fsm_state from, to; /* from FSM_DEGRADED also matches a node of unknown health */
    enum fsm_event
        on;          /* FSM_PROMOTE: failover; FSM_RECLAIM: failback; FSM_RELEASED: planned move */
    bool only_waits; /* the guard is certain to become true while the service is down */
    char name[2 * GROUP_NAME_MAX]; /* for the history: "Standby → FailingOver, shop.lua:12" */
};

/* One resource of the group. The list is started first to last, and stopped last to first. */
struct group_resource_rules {
    char name[GROUP_NAME_MAX];
    char kind[GROUP_NAME_MAX / 2]; /* for display, such as "address" or "unit" */
    /* Configured timeouts. 0: use the timeout that the resource's status reports, or 5 minutes. */
    int64_t start_timeout_ms, stop_timeout_ms;
    int64_t restart_deadline_ms; /* start timeout in a remediation; 0: the usual one */
    uint32_t probes;             /* bit set of the probes that judge the resource */
    bool is_probed;              /* one of them tests the resource in any case */
    bool address;     /* a floating address, which is restored without a service restart */
    bool disk;        /* a file system or volume */
    bool exclusive;   /* must never run on two nodes; only such resources block a takeover */
    bool optional;    /* the service works without it; such resources end the list */
    bool stops_first; /* stopped before all other resources, regardless of list order */
};

struct group_rules {
    int n_resources;
    int n_required; /* services that run on all nodes; in `resource`, they follow the resources */
    struct group_resource_rules resource[GROUP_RESOURCES_MAX];
    int n_probes;
    struct group_probe_rules probe[GROUP_PROBES_MAX];
    struct group_reply_rules reply[GROUP_REPLIES];
    uint64_t dropped_holds; /* a bit set by enum hold_name */
    int start_attempts;     /* attempts for a start that fails quickly; at least 1 */
    int n_fences;
    /* fence levels, in the order they are tried */
    struct group_action_rules fence[GROUP_ACTIONS_MAX];
    int n_remediations;
    struct group_remediation_rules remediation[GROUP_ACTIONS_MAX];
    int n_transitions;
    struct group_transition transition[GROUP_TRANSITIONS_MAX]; /* in order of preference */
    int self_fence;    /* 1-based fence level that waits for a node to fence itself; 0: none */
    int drill_fence;   /* first 1-based fence level that resets or powers off a node; 0: none */
    bool ask;          /* failover="ask": a failover needs an operator's approval */
    int64_t settle_ms; /* time after start-up to collect results before starting anything */
    int64_t status_deadline_ms; /* timeout of one status check */
    int64_t status_every_ms;    /* interval between status checks */
    int64_t upgrade_wait_ms;    /* how long a package upgrade may keep a resource stopped */
    int status_fall;            /* consecutive bad status checks before the owner is down */
    bool alert_failover;        /* an external alarm requests a failover; false: only recorded */
    bool alert_failback;        /* an all-clear requests a failback; false: only recorded */
};

/* Returns the number of resources and required services. */
static inline int group_count_judged(const struct group_rules *rules)
{
    return rules->n_resources + rules->n_required;
}

/* Returns the number of resources that are not optional. They come first. */
static inline int group_count_essential(const struct group_rules *rules)
{
    int count = rules->n_resources;

    while (count > 0 && rules->resource[count - 1].optional) {
        count--;
    }
    return count;
}

/* Returns true if the service runs on all nodes, and of its parts only addresses move. */
static inline bool group_has_hot_standby(const struct group_rules *rules)
{
    for (int i = 0; i < group_count_essential(rules); i++) {
        if (!rules->resource[i].address) {
            return false;
        }
    }
    return rules->n_required > 0;
}

/* Journalled phases of a drill, which is a test move to a standby and back (controller/drill.c). */
enum group_drill : uint8_t {
    GROUP_DRILL_PLANNED = 0,
    GROUP_DRILL_CANCELLED, /* the planned drill was cancelled */
    GROUP_DRILL_BEGAN,
    GROUP_DRILL_OBSERVED, /* one thing that the drill has seen */
    GROUP_DRILL_DONE,
    GROUP_DRILL_FAILED, /* the drill could not be started or completed */
};

struct group_drills {
    int64_t at_ms;            /* wall time of the planned drill; 0: none is planned */
    char why[GROUP_TEXT_MAX]; /* who planned the drill, and why */
    bool open;                /* a drill has begun and has not ended */
    int64_t last_ms;          /* wall time at which the last drill ended; 0: none yet */
    bool done;                /* the last drill succeeded */
    int64_t outage_ms[2];     /* downtime of the move out and the move back; -1: unknown */
    char last[GROUP_TEXT_MAX];
};

/* The times of a node's maintenance, in ms since 1970, UTC. */
struct group_maintenance_wall {
    int64_t since_ms;
    int64_t until_ms;    /* end of the maintenance; 0: it ends only by a command */
    int64_t reminded_ms; /* time of the last maintenance reminder; 0: none was sent */
};

/* A move that has a MOVE_BEGIN record in the journal, but no MOVE_END record. */
struct group_open_move {
    int kind; /* enum group_move_kind; 0: no move is unfinished */
    int64_t id;
    int target;
    bool by_operator;
};

/* Whether resources may be running on a node. Only GROUP_CLEAR rules that out. The other values
 * differ in the evidence needed to clear the node (belief.c). The journal stores these numbers. */
enum group_belief : uint8_t {
    GROUP_NO_RECORD = 0,
    GROUP_MAY_RUN,   /* a resource was started or seen on the node */
    GROUP_UNCHECKED, /* the node was stopped before a pause, and needs a new status check */
    GROUP_CLEAR,
};

enum group_answer : uint8_t {
    GROUP_UNSURE = 0,
    GROUP_YES,
    GROUP_NO
};

/* The last failed start on a node, for display. The controller maintains it. */
struct group_start_failure {
    char step[GROUP_NAME_MAX]; /* name of the step, such as "start postfix"; "": no failure */
    char error[GROUP_TEXT_MAX];
    int64_t wall_ms;
};

/* How long the service needs to get from one node to another. The controller maintains it. */
struct group_move_time {
    int64_t began_wall_ms; /* of the running move; 0: unknown */
    int64_t took_ms;       /* by the last move; 0: none has been measured */
};

/* A failure of the service on a node. It stands until the same check passes there (standing.c). */
struct group_failure {
    char why[GROUP_TEXT_MAX]; /* "": there is none */
    uint32_t check;           /* hash of the failed probe's name; 0: the status of the resources */
    bool unrepaired;          /* the node's last start or repair did not cure the service */
    bool retried;             /* an all-clear has had its one try */
    int64_t passed_epoch;     /* in which another node has passed the check since; 0: none has */
};

#define GROUP_FAILED_HOOKS_MAX 16

/* The journal stores these numbers. */
enum group_hook_state : uint8_t {
    GROUP_HOOK_CURED = 0, /* the hook has succeeded since, or was removed */
    GROUP_HOOK_FAILED,
    GROUP_HOOK_RETRIED, /* it has failed, and is repeated while its epoch lasts */
};

/* A hook program that has failed. The controller maintains it. */
struct group_failed_hook {
    char name[GROUP_NAME_MAX]; /* "completed.d/50-update-dns" */
    char error[GROUP_TEXT_MAX];
    enum group_hook_state state;
    int node, move_kind; /* of the event */
    int64_t epoch;
};

/* What an operator wants of a group. decision/wanted.c has the transitions. */
enum group_wanted : uint8_t {
    GROUP_WANT_RUNNING = 0,
    GROUP_WANT_STOPPED, /* Baton keeps the service stopped on all nodes */
    GROUP_WANT_PAUSED,  /* Baton leaves the service as it is */
};

/* The tries for one fault of a service that runs and listens (brake.c). */
struct group_tries {
    int64_t wall_ms; /* of the last try; 0: there is no such fault */
    int64_t probes;  /* bit set of the probes that have shown the fault, by a hash of their names */
    int restarts, pauses;
    bool has_had[GROUP_NODES_MAX]; /* the nodes that the fault has had */
};

/* The state of a group that survives a restart (memory.h). Times are ms since 1970; 0: never. */
struct group_memory {
    /* The commands with which the resources were started (start_record.lua), or NULL. The group
     * ignores this field. The code that loaded the struct frees it with memory_free. */
    char *start_record;

    int64_t seq_max; /* highest sequence number of a record; 0: the journal is empty */
    int64_t move_id_max;
    int64_t epoch;  /* highest epoch ever granted */
    uint64_t token; /* random fencing token of the last grant; 0: unknown */
    int owner;      /* index of the node that owns the group, or GROUP_NOBODY */
    bool released;  /* there was no grant since `released_node` released ownership */
    int released_node;
    int64_t granted_wall_ms;
    bool forced; /* an operator forced a move to the unhealthy `forced_node` (override.c) */
    int forced_node;
    enum group_wanted wanted;
    char wanted_why[GROUP_TEXT_MAX]; /* reason for the pause or stop; "" if unknown */
    bool is_pause_imposed; /* by batond, because the journal does not fit the configuration */
    enum group_belief belief[GROUP_NODES_MAX];
    uint32_t belief_scope[GROUP_NODES_MAX]; /* resources proven stopped, or else a boot hash */
    struct group_open_move open;
    struct group_move_time last_move;
    bool has_owner_failed; /* a failover has begun since a node last became Active */
    struct group_start_failure start_failure[GROUP_NODES_MAX];
    struct group_failure failure[GROUP_NODES_MAX]; /* of the unrepaired nodes */
    struct group_tries tries;
    int64_t work_wall_ms[GROUP_NODES_MAX]; /* since when Baton awaits somebody's work (work.c) */
    int n_failed_hooks;
    struct group_failed_hook failed_hook[GROUP_FAILED_HOOKS_MAX];
    int n_moves;
    int64_t move_wall_ms[GROUP_MOVES_MAX]; /* times of unplanned failovers, oldest first */
    int n_planned;
    int64_t planned_wall_ms[GROUP_MOVES_MAX]; /* the same for planned moves */
    struct group_drills drills;
    char maintenance[GROUP_NODES_MAX][GROUP_TEXT_MAX]; /* who began each maintenance, and why */
    bool leaving[GROUP_NODES_MAX];                     /* maintenance is requested, not begun */
    struct group_maintenance_wall maintenance_wall[GROUP_NODES_MAX];
    bool has_token[GROUP_NODES_MAX];
    uint32_t token_endpoint[GROUP_NODES_MAX];  /* endpoint hash at the last fencing token write */
    uint32_t token_directory[GROUP_NODES_MAX]; /* hash of each fencing token directory */
    int64_t
        alert_wall_ms[GROUP_NODES_MAX + 1]; /* last open alarm per node; last entry: the service */
};

struct group_setup {
    const struct site *site;         /* the group's name and nodes, which are copied */
    const struct group_rules *rules; /* the policy's settings, copied into the group */
    struct group_memory memory;
    int64_t now_ms, wall_ms; /* current time on the group's clock and on the wall clock */
    bool shadow;             /* shadow mode: only observe, while another tool moves the service */
    int64_t waited_ms;       /* the part of rules.settle_ms that has passed already */
    bool fencing_tokens;     /* store the last epoch on each node: see fencing_token.c */
    uint64_t token;          /* random fencing token that is stored with each granted epoch */
};

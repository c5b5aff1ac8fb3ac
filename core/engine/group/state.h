/* Defines the runtime state of a group. Any code may read it; only core/engine/group writes it. */
#pragma once

#include "engine/group/knowledge/health/condition.h"
#include "engine/group/rules.h"
#include "engine/group/tables/decision.h"

enum group_outcome : uint8_t {
    GROUP_UNKNOWN = 0,
    GROUP_OK,
    GROUP_FAIL
};

struct group_health {          /* state of one probe on one node */
    enum group_outcome status; /* result after the rise and fall thresholds; initially UNKNOWN */
    enum group_outcome last;   /* result of the probe's most recent run */
    bool resting;              /* the probe is inactive on this node in its current role */
    enum group_reply reply;    /* of the most recent run */
    enum group_reply passed_reply; /* of the most recent pass */
    int run;                       /* number of consecutive probe results that equal `last` */
    int64_t since_ms;              /* when the probe's status last changed */
    int64_t seen_ms;               /* time of the probe's last result; 0 before the first */
    int64_t passed_ms;             /* when the probe last passed; 0: never */
    int64_t latency_us;            /* duration of the probe's most recent run */
    double value;                  /* for policies and people: a measurement, or the reply's code */
    int64_t measured_ms;           /* time of `value`; 0: the probe has measured nothing yet */
    char detail[GROUP_TEXT_MAX / 2];
};

/* Returns the reply of a result that has no code. */
static inline enum group_reply group_plain_reply(enum group_outcome outcome)
{
    if (outcome == GROUP_UNKNOWN) {
        return GROUP_REPLY_NONE;
    }
    return outcome == GROUP_OK ? GROUP_REPLY_OK : GROUP_REPLY_FAILED;
}

/* Returns true if the probe's last run has passed, but its detail names a problem. */
static inline bool group_probe_warns(const struct group_rules *rules, const struct group_health *h)
{
    enum group_reply_outcome outcome = rules->reply[h->reply].outcome;

    return h->last == GROUP_OK && (outcome == GROUP_REPLY_WARNS || outcome == GROUP_REPLY_FAILS);
}

enum group_resource_state : uint8_t {
    GROUP_RESOURCE_UNKNOWN = 0, /* no status check has reported the resource yet */
    GROUP_RESOURCE_STOPPED,     /* no job and no process of the resource exists */
    GROUP_RESOURCE_STARTING,    /* queued or activating */
    GROUP_RESOURCE_RUNNING,
    GROUP_RESOURCE_STOPPING,
    GROUP_RESOURCE_FAILED,  /* the resource is at least partly present, but does not work */
    GROUP_RESOURCE_PENDING, /* never reported: see group_summarize_resource */
    GROUP_RESOURCE_WAITING, /* likewise */
};

/* The status of one resource, as reported by a status check. */
struct group_resource_status {
    enum group_resource_state state;
    bool added;          /* newly configured, and not started yet */
    bool job;            /* its service manager is starting or stopping it */
    bool stopped_by_job; /* it is not running, and its last job was a stop */
    bool package_lock;   /* a package manager is at work on the node */
    bool crashed;        /* it ended uncleanly, and not by a stop job */
    bool lost_processes; /* an active unit has no processes any more */
    bool unready;        /* it could not be started on this node; an address: reached there */
    bool outside;        /* the resource is stopped; the state is that of the service on its port */
    int restarts;        /* running count of automatic restarts by systemd or Windows */
    int64_t start_id;    /* changes with each start; 0: unknown */
    int64_t start_timeout_ms, stop_timeout_ms; /* the resource's own timeouts; 0: none */
    char detail[GROUP_TEXT_MAX / 2];
};

/* The result of one successful status check of a node. */
struct group_status {
    char boot[GROUP_NAME_MAX]; /* boot ID, which changes with each reboot; "": unknown */
    /* The node is shutting down, and has stopped all resources and synced the shares by itself. */
    bool stopped_at_shutdown;
    bool has_other_data; /* the node's share is known not to be that of the last active node */
    bool has_share;      /* the resources write to a share, which must be synced after a stop */
    int64_t age_ms;      /* age of the oldest result that the node has cached; 0: none is cached */
    char listener[GROUP_TEXT_MAX / 2]; /* foreign process on a resource's port; "": none */
    /* A resource that was started, and that its status check has never seen run or fail. Its state
     * "stopped" proves nothing. "": none. */
    char unseen_resource[GROUP_NAME_MAX];
    uint32_t unproven_probes; /* bit set of probes that only warn, as they have never passed */
    struct group_resource_status resource[GROUP_RESOURCES_MAX]; /* group_count_judged entries */
};

#define GROUP_UNSEEN_TEXT "the status check has never seen %s run or fail, so it proves no stop"

#define GROUP_CRASH_LOOP  3 /* this many automatic restarts within two minutes are a crash loop */

/* The failures of an optional resource on the owner (optional.c). */
struct group_optional {
    bool follows;     /* it has no probe, and an earlier service was restarted under it */
    bool has_run;     /* it has worked, and neither Baton nor an upgrade has stopped it since */
    int tries;        /* starts since it has last worked for long */
    int64_t next_ms;  /* the end of the pause after the last try; 0: none is to be judged */
    int64_t works_ms; /* since when it works; 0: not since its last failure */
    char why[GROUP_TEXT_MAX]; /* of the failure, until it has worked for a while; "": none */
};

/* One resource on one node. The last state is kept while the node is unreachable. */
struct group_resource {
    struct group_resource_status status;
    int64_t restart_ms[GROUP_CRASH_LOOP]; /* times of the last automatic restarts, oldest first */
    int64_t
        repaired_ms; /* when its failure last caused a restart by Baton (failures.c); 0: never */
    struct condition_result condition;
    struct condition_history history;
    struct group_optional optional;
};

struct group_fsm {
    enum fsm_state state;
    int64_t since_ms;
    char why[GROUP_TEXT_MAX];
};

struct group_node_health {
    enum group_answer verdict; /* health according to the policy; UNSURE if a probe is unknown */
    char verdict_why[GROUP_TEXT_MAX];
    int64_t excused_ms;   /* since when a wait has set the verdict aside; 0: none does */
    enum group_answer ok; /* like `verdict`, but an owner that does not serve is unhealthy */
    bool lacks_data;      /* what group_lacks_data returned when `ok` was computed */
    int64_t since_ms;
    char why[GROUP_TEXT_MAX];
    struct group_health *probe; /* array of rules.n_probes entries */
};

/* What a server has answered to one or more groups. A time of 0 means never. */
struct group_answers {
    int64_t answered_ms; /* when a command last completed, or a probe of a service passed */
    int64_t denied_ms;   /* when the server last refused a login */
    bool is_answering;   /* the latest attempt to reach a login or a service has succeeded */
    char paused[GROUP_NAME_MAX]; /* a paused group that still answers on the server, or "" */
    int64_t witnessed_ms; /* since when a service answers another node, but not the controller */
    bool answers_clients; /* that is a real answer at the floating address; see group_is_spared */
};

/* The failed attempts of one kind since a server's last answer. */
struct group_misses {
    int count;
    int64_t first_ms;
    bool is_lost; /* Baton has waited long enough */
    bool is_off;  /* of pings: a proven fence has ended the wait */
};

/* Whether a node's server is silent. A time of 0 means never. */
struct group_contact {
    enum group_answer silent; /* UNSURE: no contact yet, or an attempt has just failed */
    int64_t since_ms;
    struct group_answers server; /* as in the last event */
    struct group_misses ping, login, status;
    bool drops_pings;     /* the server has responded while pings were lost */
    int64_t answered_ms;  /* the last answer to any group */
    int64_t heard_ms;     /* the last sign of life: also a ping, or another node's word */
    int64_t returned_ms;  /* the end of the owner's last silence, or of a stall of batond */
    int64_t witnessed_ms; /* since when another node says that the service answers */
};

/* What runs on a node. */
struct group_node_status {
    enum group_belief belief;
    /* If the node may run resources: hash of the last boot in which one may have run (0: any).
     * Otherwise: the number of resources that were proven stopped (0: all). */
    uint32_t belief_scope;
    uint32_t boot;                   /* hash of the boot ID in the last status; 0: unknown */
    uint32_t known_boot;             /* last non-zero boot ID hash; never proves a stop */
    struct group_resource *resource; /* array of group_count_judged entries */
    char boot_id[GROUP_NAME_MAX];    /* the last known boot ID; "": none */
    uint32_t unproven_probes;  /* as in the last status, without those that have passed since */
    uint32_t version;          /* rises when a resource's state or condition changes */
    bool is_current;           /* the last status check was answered, and still counts */
    enum group_answer running; /* YES: an exclusive resource is not stopped; UNSURE: no status */
    bool whole;                /* all but the optional resources run, as far as is known */
    bool has_other_data;       /* as in struct group_status */
    bool has_share;            /* the node writes to a share that a stop must sync */
    bool shutting_down;        /* the node has stopped all resources for its shutdown */
    bool only_listened;        /* the node is a standby that only a listener has made suspect */
    bool may_be_rescued; /* its instance appeared while Baton did not see this node, or the owner */
    bool met;            /* the node has answered a status check since start-up or the last pause */
    char listener[GROUP_TEXT_MAX / 2];    /* foreign process on a resource's port; "": none */
    char unseen_resource[GROUP_NAME_MAX]; /* as in struct group_status */
    int run;                              /* consecutive status checks with the same result */
    int64_t seen_ms, since_ms;            /* last and first check with this status */
    char why[GROUP_TEXT_MAX];
    int64_t evidence_ms; /* status checks that were sent before this time are stale */
    /* The same for the proof of a shutdown, which the node repeats only for a second. The end of a
     * step that may start a resource advances this time; that of a successful stop does not. */
    int64_t shutdown_evidence_ms;
    int64_t failing_ms; /* when a resource went down without Baton stopping it; 0: none did */
    int64_t cached_ms;  /* time of the oldest cached result in the last status; 0: none */
};

struct group_failures {
    bool abandoned;         /* the owner is unreachable, and a failover is wanted */
    bool instance_reported; /* an unexpected instance on this node has been reported */
    int stops;              /* number of consecutive failed stops */
    int64_t stop_failed_ms, stop_unanswered_ms; /* last failed and last unanswered stop; 0: none */
    bool stop_was_planned;           /* the last failed stop was part of a planned move */
    char stop_error[GROUP_TEXT_MAX]; /* error message of the last failed stop */
    int starts, start_timeouts;      /* counts since the node last served for a minute */
    int64_t start_backoff_ms; /* end of the back-off after a failed start; operators override it */
    bool proven;              /* the node has served without failure for a minute */
    bool given_up; /* the policy failed over from this node, which has not served well since */
    int repairs[GROUP_ACTIONS_MAX]; /* attempts of each remediation since its first_repair_ms */
    int64_t first_repair_ms[GROUP_ACTIONS_MAX];
    int64_t next_repair_ms[GROUP_ACTIONS_MAX]; /* end of the pause after the last attempt */
    int vain_repairs[GROUP_ACTIONS_MAX]; /* attempts since the node was last Active and healthy */
    uint32_t
        left_probes; /* those that failed when a failover left its working service, and still do */
    unsigned left_for; /* bit set of the nodes that were tried for that fault */
};

struct group_standing {
    struct group_failure kept;
    bool suspected;     /* a start or repair has failed, perhaps only because the server died */
    uint32_t boot;      /* hash of the boot ID that the next status is compared with; 0: unknown */
    int64_t failed_ms;  /* only later results can end the failure */
    int64_t attempt_ms; /* when the last start or repair in this boot began; 0: none did */
    int64_t epoch;      /* in which the node became unrepaired */
};

/* The last start on a node, whoever has made it. Times are 0 if Baton has seen none. */
struct group_start {
    int64_t began_ms; /* when the wait for the service began */
    int64_t ended_ms; /* when the resource ran, and its own probes passed */
};

/* Somebody else's start, restart or upgrade of the service on a node, as the journal has it. */
struct group_work {
    bool is_open;
    int64_t inherited_ms; /* when an earlier controller began to wait; 0: none did */
};

/* Which machine a node is. */
struct group_identity {
    uint32_t endpoint, token_directory; /* hashes of the endpoint and fencing token directory */
    bool has_token;                     /* the node has stored a fencing token */
    bool stranger;  /* new address or lost fencing token: the node may be another machine */
    bool has_moved; /* the journal lacks the endpoint that a reload has given the node */
    bool forgetful; /* storing the fencing token failed: last choice as a target */
};

struct group_maintenance {
    char why[GROUP_TEXT_MAX];     /* who began the maintenance, and why; "": none */
    char leaving[GROUP_TEXT_MAX]; /* reason for a maintenance that waits for a move */
    struct group_maintenance_wall wall;
};

/* What shadow mode has reported about a node. */
struct group_reports {
    unsigned moves, remediations;       /* bit sets */
    enum group_answer healthy, running; /* the node's last known health and running state */
};

/* Each part is written only by the file that its comment names. */
struct group_node {
    char name[GROUP_NAME_MAX];
    int priority;
    struct group_fsm fsm;                 /* node.c */
    struct group_node_health health;      /* node.c */
    struct group_contact contact;         /* silence.c */
    struct group_node_status status;      /* belief.c */
    struct group_failures failures;       /* failures.c */
    struct group_standing standing;       /* standing.c */
    struct group_start start;             /* start_period.c */
    struct group_work work;               /* work.c */
    struct group_identity identity;       /* fencing_token.c */
    struct group_maintenance maintenance; /* maintenance.c */
    struct group_reports would;           /* shadow.c */
    unsigned guards;   /* transition.c: bit set of the transitions whose guards are true */
    int64_t fenced_ms; /* when another group switched the server off, until that counts; or 0 */
    int64_t reset_ms;  /* when an operator last confirmed a reset of the server; or 0 */
};

static inline bool group_node_is_clear(const struct group_node *node)
{
    return node->status.belief == GROUP_CLEAR;
}

enum group_move_kind : uint8_t {
    GROUP_MOVE_NONE = 0,
    GROUP_MOVE_FAILOVER,    /* the owner has failed, or the group has no owner */
    GROUP_MOVE_FAILBACK,    /* from a healthy owner to a preferred node */
    GROUP_MOVE_MANUAL,      /* an operator or the policy moves the service off a healthy owner */
    GROUP_MOVE_RESTORE,     /* restart the service on the owner, which does not serve */
    GROUP_MOVE_REMEDIATION, /* one remediation on one node */
    GROUP_MOVE_EVICT,       /* stop a node that runs an unexpected instance */
    GROUP_MOVE_START,       /* first start of the group, on the preferred healthy node */
};

enum group_step_kind : uint8_t {
    GROUP_STEP_ASK = 0, /* run the hooks that may veto a planned move */
    GROUP_STEP_STOP,    /* stop one resource */
    GROUP_STEP_STATUS,  /* check the status of all resources */
    GROUP_STEP_POWER,   /* query a fence device whether the node is already off */
    GROUP_STEP_FENCE,
    GROUP_STEP_GRANT,
    GROUP_STEP_START, /* start one resource */
    GROUP_STEP_KILL,  /* kill one resource */
    GROUP_STEP_SYNC,  /* flush writes to the share */
    GROUP_STEP_REMEDIATION,
    GROUP_STEP_ARM,   /* arm the self-fencing watcher on the node */
    GROUP_STEP_DRAIN, /* empty the node's own mail queue; the action is an enum group_drain */
};

enum group_drain : uint8_t {
    GROUP_DRAIN_OPEN = 0, /* clients still send mail: deliver what is queued now */
    GROUP_DRAIN_CLOSED,   /* the queue must become empty */
};

enum group_step_status : uint8_t {
    GROUP_STEP_PENDING = 0,
    GROUP_STEP_RECORDING, /* waiting for the journal to write the step's record */
    GROUP_STEP_RUNNING,
    GROUP_STEP_RESTING, /* the step waits for its next attempt */
    GROUP_STEP_DONE,
    GROUP_STEP_FAILED,
    GROUP_STEP_SKIPPED,
};

struct group_step_state {
    bool queued; /* the step is RUNNING, but has had to wait for its turn on the server */
    enum group_step_kind kind;
    enum group_step_status status;
    int node;
    int action; /* index of the step's resource, fence level or remediation */
    int attempt;
    int64_t record_seq; /* sequence number of this attempt's STEP_BEGIN record */
    int64_t began_ms, ended_ms, due_ms;
    char detail[GROUP_TEXT_MAX];
};

#define GROUP_STEPS_MAX (3 * GROUP_RESOURCES_MAX + GROUP_NODES_MAX + 7) /* of one operation */

/* The checks that judge a start or repair after its last step (recheck.c). */
struct group_recheck {
    bool active, awaits_status;
    uint32_t probes, awaited; /* bit sets: the probes that are run, and those without a result */
    uint32_t starting;        /* the probes that get their start period */
    int64_t began_ms, repeat_ms, due_ms;
};

/* The steps that execute one row of the decision table. A group runs one operation at a time. */
/* An operation's check of the storage on which the service is to start (storage.c). */
struct group_storage_check {
    int node;
    uint32_t awaited, failed; /* bit sets of probes */
    int64_t ended_ms;         /* 0: no check has ended */
};

/* What an operation does with a resource that may be running (restart.c). */
enum group_restart : uint8_t {
    GROUP_RESTART_NO = 0,
    GROUP_RESTART_YES,
    GROUP_RESTART_SPARED, /* only if the recheck shows that it has not survived the others' */
    GROUP_RESTART_LATER,  /* after that recheck, because a spared resource precedes it */
};

struct group_operation {
    const struct decision_row *row; /* NULL: no operation is in progress */
    int node;
    int64_t began_ms;       /* time at which the operation began */
    int64_t start_ms;       /* timeout of each resource start in a repair; 0: none */
    bool was_whole;         /* all resources were running when the operation began */
    bool had_failure;       /* a resource had failed by then */
    uint32_t failed_probes; /* bit set of the probes that had failed by then */
    int optional;           /* the resource of DECISION_START_OPTIONAL */
    enum group_restart restart[GROUP_RESOURCES_MAX];
    int count, cursor;
    struct {
        uint8_t kind, node, action;
    } list[GROUP_STEPS_MAX];
    struct group_storage_check storage;
    struct group_recheck recheck;
    struct group_step_state step; /* state of the current step, list[cursor] */
    char error[GROUP_TEXT_MAX];   /* error of the stop that ended the operation; "": none */
};

/* A requested move of the service to `target`. It is only an input of the decision table. */
struct group_intent {
    enum group_move_kind kind; /* NONE: no move is requested; otherwise a change of owner */
    int target;
    bool by_operator;
    bool fences; /* fence drill: fence the active node instead of stopping it; not persistent */
    bool forced; /* --force: an active node that can't be stopped is fenced; not persistent */
};

/* The policy's recent planned moves, which delay its next one (intent.c). Not persistent. */
struct group_planned {
    int done;         /* completed moves by Active → Standby */
    int failed;       /* consecutive tries that were vetoed or have failed, including failbacks */
    int64_t after_ms; /* no move by Active → Standby before this time */
};

/* The tries for one fault of a service that runs and listens (brake.c). */
struct group_brake {
    unsigned tried;  /* bit set of the nodes that the fault has had; 0: there is no such fault */
    uint32_t probes; /* bit set of the probes that have shown it */
    int restarts;
    int pauses;      /* the tries that have had to wait for one */
    int64_t next_ms; /* the end of the present pause */
    int64_t seen_ms; /* when the fault was last there */
};

/* The remediation that the policy has proposed. It is valid for one call of group_process_event. */
struct group_repair {
    const char *why; /* the policy's reason; NULL: no remediation is proposed */
    int node, remediation;
};

/* A move as shown to users: all operations for one move request, or a single operation. No decision
 * depends on this struct. */
struct group_move {
    enum group_move_kind kind; /* NONE: the move has ended */
    int64_t id;
    int from, target; /* the move's source and target nodes, or GROUP_NOBODY */
    int remediation;  /* for GROUP_MOVE_REMEDIATION: index of the remediation */
    bool granted, by_operator;
    int64_t began_ms;
    char why[GROUP_TEXT_MAX];
    int n_steps;                    /* number of steps that have begun */
    struct group_step_state *steps; /* array of group.steps_max entries */
};

enum group_blocked : uint8_t { /* why the group can't move */
    GROUP_BLOCKED_NONE = 0,
    GROUP_BLOCKED_SPLIT_BRAIN, /* several nodes serve, and no record names the owner */
    GROUP_BLOCKED_UNCONFIRMED, /* a node can't be confirmed stopped */
    GROUP_BLOCKED_JOURNAL,     /* the journal can't be written */
    GROUP_BLOCKED_FROZEN,      /* an invariant was violated, which is a bug */
    /* epoch conflict: a second controller exists, or the journal is an old copy */
    GROUP_BLOCKED_EPOCH,
    GROUP_BLOCKED_ASK, /* failover="ask": a failover needs an operator's approval */
};
#define GROUP_BLOCKED_REASONS (GROUP_BLOCKED_ASK + 1)

enum group_phase : uint8_t {
    GROUP_SETTLING = 0,
    GROUP_RUNNING
};

/* An open alarm from an external monitoring system: received, and not cleared since. */
struct group_alert {
    int node;                  /* node named in the alarm; GROUP_NOBODY: the service */
    int about;                 /* `node`, or the owner when the alarm began; may be GROUP_NOBODY */
    char name[GROUP_NAME_MAX]; /* distinguishes the alarms of one node; may be "" */
    char by[GROUP_NAME_MAX];
    int64_t began_ms, heard_ms;
};

/* The open alarms of external monitoring systems, and the move that they request (alert.c). */
struct group_alerts {
    int count, room;
    struct group_alert *alert;
    struct group_alert more;    /* placeholder for the alarms beyond the list's limit */
    enum group_move_kind wants; /* requested move: FAILOVER, FAILBACK or NONE */
    int wants_node; /* node that an alarm moves the service off, or back to; or GROUP_NOBODY */
    int64_t wants_until_ms;
    char why[GROUP_TEXT_MAX];
    int64_t heard_ms; /* time of the last alarm or all-clear; 0: none */
    char summary[GROUP_TEXT_MAX], done[GROUP_TEXT_MAX];
};

/* The last action that a group in shadow mode would have taken. */
struct group_would {
    enum group_move_kind kind; /* GROUP_MOVE_NONE: no action was reported yet */
    int from, target;          /* source and target of the reported move, or GROUP_NOBODY */
    int64_t at_ms;             /* time of the decision */
    char why[GROUP_TEXT_MAX];
    char text[GROUP_TEXT_MAX]; /* message: "would have failed over from A to B, …" */
    char end[GROUP_TEXT_MAX];  /* the first skipped step, and the command it would have run */
    int owner;                 /* the owner at the time of the shadow mode reports */
};

/* The group's work that waits for other groups on the same server; see engine/server.h. */
struct group_queue {
    int64_t step_seq; /* record_seq of the step that waits; 0: none */
    unsigned checks;  /* bit set of nodes whose status check has had to wait, and has not ended */
};

struct group {
    char name[GROUP_NAME_MAX];
    struct group_rules rules;
    int n_nodes;
    struct group_node *node; /* n_nodes entries, sorted by priority, then configuration order */
    unsigned sightings;      /* as in the last event */
    unsigned local_data;     /* as in the last event */
    unsigned local_mail;     /* likewise */
    struct group_queue queue;
    enum group_phase phase;
    int64_t now_ms, born_ms;
    int64_t waited_ms; /* the part of rules.settle_ms that had passed at born_ms */
    int64_t wall_ms;   /* wall time at `now_ms`; used only for maintenance */
    int owner;         /* node index, or GROUP_NOBODY */
    int64_t epoch;     /* epoch of the last ownership grant; 0 before the first */
    bool was_owned;    /* the group has had an owner, so the next start is a failover */
    enum group_wanted wanted;
    bool is_pause_imposed;            /* as in group_memory */
    char restart_why[GROUP_TEXT_MAX]; /* an operator's restart, for one event; "": none */
    bool restarts_addresses;          /* that restart applies an edit, so it stops everything */
    int64_t pause_at_ms; /* the pause takes effect at this time, so that a running move can end */
    char wanted_why[GROUP_TEXT_MAX];
    enum group_blocked blocked;
    char blocked_why[GROUP_TEXT_MAX];
    int64_t blocked_since_ms;
    int blocked_node;      /* UNCONFIRMED: the node that may still run. ASK: the proposed target */
    uint64_t lifted_holds; /* as of the last event */
    int64_t recovery_ms;   /* no stop before this time, after a prerequisite failed on all nodes */
    int64_t all_silent_ms; /* when no server has answered for the last time; 0: never */
    char fence_error[GROUP_TEXT_MAX]; /* why the last failed fence operation has failed */
    int fence_fails;                  /* number of consecutive failed fence operations */
    int64_t fence_ms;                 /* earliest time of the next fence attempt */
    int forced;             /* unhealthy node that an operator forced a move to, or GROUP_NOBODY */
    uint32_t forced_failed; /* bit set of the probes that had failed before the forced move */
    uint32_t forced_unprobed;  /* bit set of the forced node's probes without a result yet */
    int64_t failback_after_ms; /* no failback before this time, after a failed planned move */
    struct group_planned planned;
    struct group_brake brake;
    struct group_intent intent;
    struct group_repair repair;
    struct group_operation operation;
    struct group_move move;
    bool awaits_rules; /* a reload is about to replace the rules */
    bool move_ended;   /* a move ended in the last call of group_process_event */
    int steps_max;
    int64_t move_id, seq, recorded_seq;
    int n_moves;
    int64_t move_ms[GROUP_MOVES_MAX]; /* times of recent unplanned failovers */
    int n_planned;
    int64_t planned_ms[GROUP_MOVES_MAX]; /* the same for planned moves; only policies read them */

    struct group_alerts alerts;
    int home;              /* the node that was last Active; a failed start does not count */
    int moved_to;          /* the most recent owner */
    int64_t moved_ms;      /* when `moved_to` became the owner; INT64_MIN: unknown */
    int64_t checked_epoch; /* highest epoch that group_check_invariants has seen */
    int64_t down_since_ms; /* when the service was found down; GROUP_NEVER_MS: it is not down */
    char illegal_event[GROUP_TEXT_MAX / 2]; /* why the state machine refused an event; "": none */
    bool shadow;
    struct group_would *would; /* NULL except in shadow mode */
    bool fencing_tokens;
    uint64_t token, own_token; /* fencing tokens: the current epoch's (0: unknown), and ours */
    int64_t grant_seq;         /* sequence number of the last GRANT record */
    int64_t nodes_epoch;       /* highest epoch that a node is known to store */
    bool token_asked[GROUP_NODES_MAX]; /* the node's fencing token was requested since start-up */
};

/* Defines the events that are passed to group_process_event, and the effects that
 * group_process_event returns. */
#pragma once

#include "engine/group/state.h"

/* ---- Events: the input of group_process_event ---- */

enum group_event_kind : uint8_t {
    GROUP_EV_TICK = 0,    /* the time from group_next_wakeup_ms has been reached */
    GROUP_EV_AWOKE,       /* this process was suspended, so its probe results are stale */
    GROUP_EV_OBSERVED,    /* a probe has returned a result */
    GROUP_EV_STATUS,      /* a status check of a node has ended */
    GROUP_EV_VERDICT,     /* the policy has evaluated the health of a node */
    GROUP_EV_PROPOSE,     /* the policy proposes a transition */
    GROUP_EV_GUARDS,      /* the results of the policy's guards have changed */
    GROUP_EV_REMEDIATION, /* the policy proposes a remediation */
    GROUP_EV_RECORDED,    /* the journal has written all records up to seq */
    GROUP_EV_UNRECORDED,  /* the journal could not be written */
    GROUP_EV_STEP_ENDED,
    GROUP_EV_OPERATOR,
    GROUP_EV_FENCED,        /* a fence has proven, outside any step, that a server is off */
    GROUP_EV_FENCING_TOKEN, /* a node has reported the fencing token that it stores */
    GROUP_EV_ALERT,         /* an external monitoring system reports "down" or "all clear" */
    GROUP_EV_READINESS,     /* a readiness check failed or recovered; only recorded */
    GROUP_EV_DRILL,         /* a drill was planned, began or ended; only recorded */
    GROUP_EV_HOOK,          /* a hook has failed, or works again; only journalled */
    GROUP_EV_START_RECORD,  /* the saved resource start commands changed; only journalled */
    GROUP_EV_RELOAD,        /* group_set_rules comes next, so work in the background must end */
};

enum group_command : uint8_t {
    GROUP_CMD_FAILOVER = 0, /* move to `node`; GROUP_NOBODY: to the best healthy node */
    GROUP_CMD_FAILBACK,     /* move to the preferred healthy node */
    GROUP_CMD_PAUSE,
    GROUP_CMD_RESUME,          /* end a pause, and unblock the group */
    GROUP_CMD_CONFIRM_STOPPED, /* the operator confirms that `node` is switched off */
    GROUP_CMD_MAINTENANCE,     /* move the service off `node`, and keep it away */
    GROUP_CMD_MAINTAINED,      /* end the maintenance of `node` */
    GROUP_CMD_DRILL,           /* test move to a standby and back; run by the controller */
    GROUP_CMD_OBSERVE,         /* only the observation of a drill; run by the controller */
    GROUP_CMD_FENCE_DRILL,     /* fail over to `node`, fencing the active node instead of a stop */
    GROUP_CMD_STOP,            /* keep the service stopped until GROUP_CMD_START */
    GROUP_CMD_START,
    GROUP_CMD_RESTART,       /* restart the service on the owner */
    GROUP_CMD_CONFIRM_RESET, /* like GROUP_CMD_CONFIRM_STOPPED, and opens a shut traffic fence */
    GROUP_CMD_RELOAD,        /* record that the policy was reloaded */
    GROUP_CMD_REMOVE, /* record that the group is removed, so that its name can be used again */
};

/* How the group has handled an alarm from a monitoring system. */
enum group_alert_end : uint8_t {
    GROUP_ALERT_NOTED = 0, /* the alarm is only recorded: the policy lets no alarm cause a move */
    GROUP_ALERT_NOTHING,   /* no move is needed, or the alarm is out of date */
    GROUP_ALERT_REFUSED,   /* the group is paused or blocked */
    GROUP_ALERT_WANTED,    /* the alarm requests a move; the policy's guards decide */
};

struct group_alert_answer {
    enum group_alert_end end;
    bool changed; /* the event opened or closed an alarm; false for a repeat */
    int about;    /* the node that the alarm concerns; GROUP_NOBODY: none, or all */
    char text[GROUP_TEXT_MAX];
};

/* Identifies one attempt of a step. A result whose `seq` is not the current one is dropped. */
struct group_step_ref {
    int64_t seq; /* sequence number of the attempt's STEP_BEGIN record */
    int64_t epoch;
    int step; /* index of the step in the move; -1: there is no move */
    int attempt;
};

struct hold;

struct group_event {
    enum group_event_kind kind;
    int64_t now_ms;
    int64_t wall_ms; /* wall time of the event in ms since 1970, UTC; 0: unknown */
    unsigned
        sightings; /* bit set of nodes on which an unfinished status check has seen a resource */
    unsigned local_data; /* bit set of nodes on which the service keeps data that does not move */
    unsigned local_mail; /* bit set of nodes where a stop of the service could strand queued mail */
    int64_t recovery_ms; /* end of the recovery from a requirement's outage on all nodes; 0: none */
    uint64_t lifted_holds; /* a bit set by enum hold_name: the judgement holds that have ended */
    int shutdown_node;     /* its note on the share says that it has stopped all resources ... */
    const char *shutdown_boot; /* ... at the end of this boot; NULL: there is no such note */
    /* For each node: its server's answers to the other groups, and to this group's commands. NULL:
     * no news. */
    const struct group_answers *answers;
    union {
        struct {
            int64_t stalled_ms; /* lower bound of the time that the process was suspended */
        } awoke;
        struct {
            int node;
            int64_t began_ms; /* when that fence began */
            const char *why;
            bool is_silent; /* the server has answered nothing since, and nothing is waited for */
        } fenced;
        struct {
            int node, probe;
            enum group_outcome outcome;
            int64_t latency_us;
            double value; /* NAN: the probe has measured nothing */
            const char *detail;
            enum group_reply reply;
        } observed;
        struct {
            int node;
            int64_t began_ms;                  /* when the status check began */
            const struct group_status *status; /* NULL: the node did not answer */
            const char *detail;
        } status;
        struct {
            int node;
            enum group_answer healthy;
            const char *why;
        } verdict;
        struct {
            int node, transition;
            const char *why;
            struct hold *hold; /* gets the reason of a refusal; may be nullptr */
        } propose;
        unsigned guards[GROUP_NODES_MAX]; /* for each node, the transitions whose guards are true */
        struct {
            int node, remediation;
            const char *why;
            struct hold *hold; /* likewise */
        } remediation;
        struct {
            int64_t seq;
            const char *why; /* UNRECORDED: the journal's error message */
        } recorded;
        struct {
            struct group_step_ref ref;
            enum group_outcome outcome; /* UNKNOWN: the result could not be determined */
            bool shadowed;              /* shadow mode skipped the step; `detail` has its command */
            const struct group_status *status; /* result of a status step; NULL: no answer */
            const char *detail;
        } step_ended;
        struct {
            enum group_command command;
            int node;
            bool force; /* move to a node that is not healthy */
            const char *by, *reason;
            int64_t until_wall_ms; /* MAINTENANCE: wall time of the automatic end; 0: none */
            /* by node: a readiness check that it fails and the owner does not, or ""; may be NULL
             */
            char (*finding)[GROUP_TEXT_MAX];
            bool has_pending_change; /* RESTART: the owner runs an earlier configuration */
        } operator;
        struct {
            bool down;                         /* true: an alarm; false: an all-clear */
            int node;                          /* GROUP_NOBODY: the alarm concerns the service */
            int64_t since_ms;                  /* when the condition began; INT64_MIN: not given */
            const char *name, *by, *text;      /* never NULL; see struct group_alert */
            struct group_alert_answer *answer; /* output: how the alarm was handled */
        } alert;
        struct {
            int node;
            enum group_outcome outcome; /* FAIL: the node has a newer or rival fencing token */
            int64_t asked_epoch; /* epoch to write to the node's fencing token; 0: only read */
            int64_t epoch;       /* the epoch in the node's fencing token */
        } fencing_token;
        struct {
            bool ready;
            int node;
            const char *why;
        } readiness;
        struct {
            enum group_drill what;
            int node;
            int64_t value[2];
            const char *text;
        } drill;
        struct group_failed_hook hook;
    } u;
};

/* ---- Effects: the output of group_process_event ---- */

/* Notifications for administrators. The name of each (see group_notice_name) is also the name of a
 * directory of hooks, `hooks/EVENT.d`. */
enum group_notice : uint8_t {
    GROUP_NOTICE_TRANSITION = 0, /* a node has changed its state */
    GROUP_NOTICE_FAILOVER,       /* a failover or an operator's move begins */
    GROUP_NOTICE_FAILBACK,       /* a failback begins */
    GROUP_NOTICE_COMPLETED,      /* a move is complete and verified */
    GROUP_NOTICE_CANCELLED,      /* a move ended before its target became the owner */
    GROUP_NOTICE_FAILED,         /* a move failed after its target became the owner */
    GROUP_NOTICE_UNEXPECTED,     /* a standby runs a resource */
    GROUP_NOTICE_REMEDIATION,    /* a remediation begins (`value[0]` is 1) or ends */
    GROUP_NOTICE_BLOCKED,        /* the group is blocked and makes no move */
    GROUP_NOTICE_PAUSED,         /* an operator has paused the group */
    GROUP_NOTICE_RESUMED,        /* the group is no longer paused or blocked */
    GROUP_NOTICE_ADOPTED,        /* a node was adopted as the owner, without a start */
    GROUP_NOTICE_STALE,          /* a late result or outdated probe results were dropped */
    GROUP_NOTICE_UNREADY,        /* a readiness check fails */
    GROUP_NOTICE_READY,          /* all readiness checks pass again */
    GROUP_NOTICE_DRILLED,        /* a drill succeeded; reports the clients' downtime */
    GROUP_NOTICE_DRILL_FAILED,   /* a drill could not be started or completed */

    GROUP_NOTICE_MAINTENANCE,          /* maintenance begins, or has a new end: `value[0]` */
    GROUP_NOTICE_MAINTENANCE_END,      /* the maintenance of a node has ended */
    GROUP_NOTICE_MAINTENANCE_REMINDER, /* a node has been in maintenance for hours */
    GROUP_NOTICE_DOWN,                 /* clients get no answer; sent by the controller */
    GROUP_NOTICE_UP,                   /* clients are served again; sent by the controller */

    GROUP_NOTICE_SHADOWED, /* an action that shadow mode has suppressed; no hook runs */
    GROUP_NOTICE_ALERT,    /* a monitoring system sent an alarm or all-clear; no hook runs */
    GROUP_NOTICE_NOTED, /* a reload, a confirmed stop, a planned or cancelled drill; no hook runs */
};
#define GROUP_NOTICES 22 /* number of notices that run hooks */

enum group_record_kind : uint8_t {
    /* The following kinds of records are stored in the journal. */
    GROUP_REC_TRANSITION = 0,
    GROUP_REC_MOVE_BEGIN,
    GROUP_REC_STEP_BEGIN,
    GROUP_REC_STEP_END,
    GROUP_REC_GRANT,   /* `node` owns the group from this epoch on */
    GROUP_REC_RELEASE, /* the group has no owner any more */
    GROUP_REC_MOVE_END,
    GROUP_REC_PAUSE,
    GROUP_REC_RESUME,
    GROUP_REC_BLOCKED,
    GROUP_REC_BELIEF, /* `node` is now confirmed stopped, or may be running resources */
    GROUP_REC_NOTE,   /* any other event that is useful for troubleshooting */
    GROUP_REC_DRILL,  /* a drill changed its phase, which `name` gives */
    /* The following kinds are published but not stored. The group creates GROUP_REC_NOTICE, and the
     * controller creates the others. */
    GROUP_REC_NOTICE,
    GROUP_REC_STEP_RUNS, /* a step is journalled and now runs; `text` names the step */
    GROUP_REC_OBSERVED,  /* a probe result (see the node's `health`); very frequent */
    GROUP_REC_PROBE,     /* the status of the probe `name` has changed */
    GROUP_REC_WRITTEN,   /* the journal is written up to recorded_seq; FAIL: error in `text` */
};

/* Describes something that happened in a group. The journal, the log, hooks, metrics, clients that
 * follow a move and the simulator's timeline all read this struct. */
struct group_record {
    int64_t seq; /* sequence number within the group; 0: not stored in the journal */
    enum group_record_kind kind;
    enum group_notice notice; /* valid for NOTICE and TRANSITION records */
    int64_t epoch;
    int64_t move_id; /* 0: the record belongs to no move */
    int move_kind;   /* enum group_move_kind */
    int node;
    int step, attempt;              /* -1: the record belongs to no step */
    enum group_step_kind step_kind; /* valid for STEP_BEGIN, STEP_RUNS and STEP_END */
    int from, to;                   /* TRANSITION: states; MOVE_BEGIN: nodes; PROBE: outcomes */
    int probe;                      /* index of the probe, for OBSERVED and PROBE */
    int row;     /* TRANSITION: row of the state machine; STEP_BEGIN, GRANT: decision row */
    int outcome; /* STEP_END, MOVE_END, WRITTEN: enum group_outcome */
    /* Depends on the kind. DRILL: the wall time of a planned drill, or the downtime in ms of both
     * moves of a finished one (-1: unknown). NOTE "token-stored": the node's endpoint hash and
     * token directory hash. NOTE "maintenance", "maintenance-until": the wall time of the start or
     * end. NOTE with a hook's name: its enum group_hook_state, and the event's kind of move.
     * MOVE_BEGIN: 1 if an operator requested the move. PAUSE: 1 for a stop. */
    int64_t value[2];
    char name[GROUP_NAME_MAX]; /* name of the step, the block or the note */
    char text[GROUP_TEXT_MAX]; /* human-readable reason; never parsed */
    const char *start_record;  /* resource start commands to journal, or NULL */
};
static inline bool group_record_is_notice(const struct group_record *record)
{
    return record->kind == GROUP_REC_NOTICE || record->kind == GROUP_REC_TRANSITION;
}

static inline bool group_record_is_step(const struct group_record *record)
{
    return record->kind == GROUP_REC_STEP_BEGIN || record->kind == GROUP_REC_STEP_RUNS ||
           record->kind == GROUP_REC_STEP_END;
}

enum group_effect_kind : uint8_t {
    GROUP_DO_RECORD = 0,   /* write a journal record; reply with RECORDED or UNRECORDED */
    GROUP_DO_RUN,          /* run one attempt of a step; reply with STEP_ENDED */
    GROUP_DO_CANCEL,       /* cancel the running step; no reply is expected */
    GROUP_DO_NOTICE,       /* publish `record` without storing it in the journal */
    GROUP_DO_STATUS_CHECK, /* check the node's status now; reply with GROUP_EV_STATUS */
    GROUP_DO_PROBE,        /* run probes anew; reply with GROUP_EV_OBSERVED for each */
};

struct group_effect {
    enum group_effect_kind kind;
    union {
        struct group_record record;
        struct {
            struct group_step_ref ref;
            enum group_step_kind kind;
            int node, action;
            int64_t deadline_ms; /* the step's deadline, on the group's clock */
        } run;                   /* the step to run or cancel */
        struct {
            int node;
        } status_check;
        struct {
            int node;
            uint32_t set; /* one bit for each probe */
        } probes;
    } u;
};

struct group_effects {
    int count;
    struct group_effect effect[GROUP_EFFECTS_MAX];
};

/* What happens to a group, and what it wants done: one goes into group_step, the other comes out.
 */
#ifndef BATON_ENGINE_GROUP_EVENTS_H
#define BATON_ENGINE_GROUP_EVENTS_H

#include "engine/group/state.h"

/* ---- In: events ---------------------------------------------------------------------- */

enum group_event_kind {
    GROUP_EV_TICK = 0,    /* time has come that group_wake_ms named */
    GROUP_EV_AWOKE,       /* this process stood still: what it knows is old */
    GROUP_EV_OBSERVED,    /* a probe ended */
    GROUP_EV_STATUS,      /* somebody looked whether a node serves */
    GROUP_EV_VERDICT,     /* the policy's word on a node's fitness */
    GROUP_EV_PROPOSE,     /* the policy proposes a transition */
    GROUP_EV_REMEDIATION, /* the policy proposes a remediation */
    GROUP_EV_RECORDED,    /* the journal has all records up to seq */
    GROUP_EV_UNRECORDED,  /* the journal could not be written */
    GROUP_EV_STEP_ENDED,
    GROUP_EV_POLICY_BROKEN, /* the policy can't be trusted: hold */
    GROUP_EV_OPERATOR,
    GROUP_EV_FENCING_TOKEN, /* what a node remembers of the last epoch that anybody granted */
    GROUP_EV_ALERT,         /* a monitoring system outside says "down" or "all clear" */
    GROUP_EV_READINESS, /* what must be so for the group to be ready is not, or is again: noted */
    GROUP_EV_DRILL,     /* a drill is planned, has begun, has ended: noted */
    GROUP_EV_START_RECORD, /* the start record has changed: noted */
    /* among peers */
    GROUP_EV_STORE,   /* what the lease store says */
    GROUP_EV_PROVEN,  /* our lease was renewed, or the others consent; or it is gone */
    GROUP_EV_MEMBER,  /* what a node's own Baton says of it, or that it says nothing any more */
    GROUP_EV_CONSENT, /* the owner asks us not to take the baton for a while. BATON_OK is the
 consent; BATON_REFUSED where we serve, hold it or are about to take it */
    GROUP_EV_PREPARE, /* the active node asks whether this node will take over: noted */
};

enum group_command {
    GROUP_CMD_FAILOVER = 0, /* to `node` (or GROUP_NOBODY: the best fit one) */
    GROUP_CMD_FAILBACK,     /* to the preferred healthy node */
    GROUP_CMD_PAUSE,
    GROUP_CMD_RESUME,          /* ends a pause and clears a hold */
    GROUP_CMD_CONFIRM_STOPPED, /* the operator confirms that `node` is switched off */
    GROUP_CMD_MAINTENANCE, /* somebody works on `node`: the service goes elsewhere and stays there
                            */
    GROUP_CMD_MAINTAINED,  /* that is over */
    GROUP_CMD_DRILL,       /* to the best standby and back: the controller makes two moves of it */
    GROUP_CMD_FENCE_DRILL, /* a failover to `node` that fences the active node in place of a stop */
    GROUP_CMD_RELOAD,      /* its policy was loaded anew: nothing to do, but for the record */
};

/* What came of an alarm, as far as the group itself can say. */
enum group_alert_end {
    GROUP_ALERT_NOTED = 0, /* the policy lets it move nothing */
    GROUP_ALERT_NOTHING,   /* there is nothing to move, or it is too old */
    GROUP_ALERT_REFUSED,   /* the group is paused, on hold, or has moved enough */
    GROUP_ALERT_WANTED,    /* the policy's guards see it now */
};

struct group_alert_answer {
    enum group_alert_end end;
    bool changed; /* it was not told before */
    int about;    /* the node of which it speaks; GROUP_NOBODY: none, or all of them */
    char text[GROUP_TEXT_MAX];
};

/* One attempt of one step. An end with another `seq` than the current one is dropped. */
struct group_step_ref {
    int64_t seq; /* of the record of its begin */
    int64_t epoch;
    int step; /* its index in the move; -1: there is no move */
    int attempt;
};

struct group_event {
    enum group_event_kind kind;
    int64_t now_ms;
    int64_t wall_ms; /* the same moment in ms since 1970, UTC; 0: not known */
    union {
        struct {
            int64_t stalled_ms; /* at least so long */
        } awoke;
        struct {
            int node, probe;
            enum group_outcome outcome;
            int64_t latency_us;
            double value;
            const char *detail;
        } observed;
        struct {
            int node;
            int64_t began_ms;                  /* when the look began */
            const struct group_status *status; /* NULL: the node did not answer */
            const char *detail;
        } status;
        struct {
            int node;
            enum group_answer healthy;
            const char *why;
        } verdict;
        struct {
            int node;
            enum fsm_event on; /* FSM_PROMOTE or FSM_RECLAIM */
            const char *why;
        } propose;
        struct {
            int node, remediation;
            const char *why;
        } remediation;
        struct {
            int64_t seq;
            const char *why; /* UNRECORDED: what failed */
        } recorded;
        struct {
            struct group_step_ref ref;
            enum group_outcome outcome; /* UNKNOWN: could not be found out */
            bool shadowed;              /* it was not made: `detail` says what it would have run */
            const struct group_status *status; /* STATUS: NULL if the node did not answer */
            const char *detail;
        } step_ended;
        struct {
            const char *why;
        } policy_broken;
        struct {
            enum group_command command;
            int node;   /* or GROUP_NOBODY */
            bool force; /* move to a node that is not healthy */
            const char *by, *reason;
            int64_t until_wall_ms; /* MAINTENANCE: it ends by itself then; 0: it does not */
        } operator;
        struct {
            bool down;                         /* false: all clear */
            int node;                          /* or GROUP_NOBODY: it speaks of the service */
            int64_t since_ms;                  /* it is so since then; INT64_MIN: it does not say */
            const char *name, *by, *text;      /* never NULL; see struct group_alert */
            struct group_alert_answer *answer; /* filled in */
        } alert;
        struct {
            int node;
            enum group_outcome outcome; /* FAIL: it knows of a newer grant, or of another one */
            int64_t asked_epoch;        /* it was asked to remember this one; 0: only asked */
            int64_t epoch;              /* OK, FAIL: it remembers this one */
        } fencing_token;
        struct {
            bool ready;
            int node; /* or GROUP_NOBODY */
            const char *why;
        } readiness;
        struct {
            enum group_drill what;
            int node;         /* or GROUP_NOBODY */
            int64_t value[2]; /* as in struct group_record */
            const char *text;
        } drill;
        struct {
            int64_t epoch, granted_at; /* as in struct store_snapshot */
            int owner;
            bool mine, passed;
            enum group_move_kind how;
            const char *why;
        } store;
        struct {
            int64_t stop_at_ms; /* 0: the lease is gone, or was never there */
            bool by_consent;
            const char *why;
            const char *refusal;    /* why the store takes nothing that is written; NULL: it does */
            const char *difference; /* from the agreed configuration; NULL or "": none */
        } proven;
        struct {
            int node;
            const struct group_member *member; /* NULL: its lease has run out */
        } member;
        struct {
            int64_t until_ms, epoch;
            int owner;
        } consent;
    } u;
};

/* ---- Out: effects -------------------------------------------------------------------- */

/* Things an administrator would want to be told. Each is the name of a folder of hooks
 * (`hooks/EVENT.d`) too. */
enum group_notice {
    GROUP_NOTICE_TRANSITION = 0, /* "transition" */
    GROUP_NOTICE_FAILOVER,       /* "failover": begins; also an operator's move */
    GROUP_NOTICE_FAILBACK,       /* "failback": begins */
    GROUP_NOTICE_COMPLETED,      /* "completed": a handover is done and verified */
    GROUP_NOTICE_CANCELLED,      /* "cancelled": ended before the grant */
    GROUP_NOTICE_FAILED,         /* "failed": undone after the grant */
    GROUP_NOTICE_UNEXPECTED,     /* "unexpected-instance": a standby runs a resource */
    GROUP_NOTICE_REMEDIATION,    /* "remediation": one begins or ends */
    GROUP_NOTICE_BLOCKED,        /* "blocked": no move until somebody decides */
    GROUP_NOTICE_PAUSED,         /* "paused" */
    GROUP_NOTICE_RESUMED,        /* "resumed" */
    GROUP_NOTICE_ADOPTED,        /* "adopted": start-up found the owner */
    GROUP_NOTICE_STALE,          /* "stale": a late completion was dropped */
    GROUP_NOTICE_LEASE,          /* "lease": not proven any more, failsafe, proven again */
    GROUP_NOTICE_UNREADY,        /* "unready": a readiness check does not pass */
    GROUP_NOTICE_READY,          /* "ready": all readiness checks pass again */
    GROUP_NOTICE_DRILLED,        /* "drilled": a drill went well; says what it cost the clients */
    GROUP_NOTICE_DRILL_FAILED,   /* "drill-failed": it was not made, or not to its end */

    GROUP_NOTICE_MAINTENANCE,          /* "maintenance": begins, or got another end: `value[0]` */
    GROUP_NOTICE_MAINTENANCE_END,      /* "maintenance-end" */
    GROUP_NOTICE_MAINTENANCE_REMINDER, /* "maintenance-reminder": it may have been forgotten */
    GROUP_NOTICE_DOWN,                 /* "down": clients get no answer. The controller sends it */
    GROUP_NOTICE_UP,                   /* "up": clients get an answer again. Likewise */

    GROUP_NOTICE_SHADOWED, /* "shadowed": what it would have done. In shadow no hook runs */
    GROUP_NOTICE_ALERT,    /* "alert": a monitoring system said something. No hook runs */
    GROUP_NOTICE_NOTED,    /* "noted": what else is in the history: a reload, a server that was
                              confirmed stopped, a drill planned or taken back. No hook runs */
};
#define GROUP_NOTICES 23 /* that have hooks */

enum group_record_kind {
    /* The journal keeps these for ever. */
    GROUP_REC_TRANSITION = 0,
    GROUP_REC_MOVE_BEGIN,
    GROUP_REC_STEP_BEGIN,
    GROUP_REC_STEP_END,
    GROUP_REC_GRANT,   /* node owns the group with this epoch */
    GROUP_REC_RELEASE, /* nobody holds it */
    GROUP_REC_MOVE_END,
    GROUP_REC_PAUSE,
    GROUP_REC_RESUME,
    GROUP_REC_BLOCKED,
    GROUP_REC_BELIEF, /* `value`: the enum group_belief of `node`, and its belief_scope */
    GROUP_REC_NOTE,   /* anything else worth knowing at 3 a.m. */
    GROUP_REC_DRILL,  /* its name is that of a group_drill */
    /* These are told and not kept. The group makes the first, the controller the others. */
    GROUP_REC_NOTICE,
    GROUP_REC_STEP_RUNS, /* its STEP_BEGIN is on the disk; `text` names the step */
    GROUP_REC_OBSERVED,  /* a probe has ended; the node's `health` has what it saw. Thousands come
                            each second */
    GROUP_REC_PROBE,     /* the status of the probe `name` has changed */
    GROUP_REC_ANSWER,    /* among peers: what came of a command that was forwarded */
    GROUP_REC_WRITTEN,   /* the journal has all up to group->recorded_seq; FAIL: `text` says why not
                          */
};

/* Something that happened in a group. The journal, the log, hooks, metrics, those who follow a
 * move and the simulator's timeline all read this one shape. */
struct group_record {
    int64_t seq; /* rises by one in each group; 0: it is not kept */
    enum group_record_kind kind;
    enum group_notice notice; /* NOTICE, TRANSITION */
    int64_t epoch;
    int64_t move_id;                /* 0: none */
    int move_kind;                  /* enum group_move_kind */
    int node;                       /* or GROUP_NOBODY */
    int step, attempt;              /* -1: none */
    enum group_step_kind step_kind; /* STEP_BEGIN, STEP_RUNS, STEP_END */
    int from, to;                   /* TRANSITION: states; MOVE_BEGIN: nodes; PROBE: outcomes */
    int probe;                      /* OBSERVED, PROBE */
    int row;     /* TRANSITION: of the machine; STEP_BEGIN, GRANT: of the table of decisions */
    int outcome; /* STEP_END, MOVE_END, ANSWER, WRITTEN: enum group_outcome */
    /* DRILL: of one that is planned its wall time; of one that is done how long clients had no
     * answer, there and back, in ms; -1: not known. NOTE "told": the way to that node. NOTE
     * "maintenance", "maintenance-until": the wall time of its begin, of its end. MOVE_BEGIN: 1 if
     * an operator wants it */
    int64_t value[2];
    char name[GROUP_NAME_MAX]; /* of the step's action, the hold or the note */
    char text[GROUP_TEXT_MAX]; /* why; for people only */
    const char *start_record;  /* NULL, or the new start record: only in a call to the journal */
};

/* Has it the name of a notice, and so a folder of hooks? */
static inline bool group_record_is_notice(const struct group_record *record)
{
    return record->kind == GROUP_REC_NOTICE || record->kind == GROUP_REC_TRANSITION;
}

static inline bool group_record_is_step(const struct group_record *record)
{
    return record->kind == GROUP_REC_STEP_BEGIN || record->kind == GROUP_REC_STEP_RUNS ||
           record->kind == GROUP_REC_STEP_END;
}

enum group_effect_kind {
    GROUP_DO_RECORD = 0,   /* write it; answer RECORDED or UNRECORDED */
    GROUP_DO_RUN,          /* run this attempt of this step; answer STEP_ENDED */
    GROUP_DO_CANCEL,       /* its deadline passed: stop it; no answer wanted */
    GROUP_DO_NOTICE,       /* tell `record`, which is not kept */
    GROUP_DO_STATUS_CHECK, /* look now whether the node serves; answer LOOKED */
};

struct group_effect {
    enum group_effect_kind kind;
    union {
        struct group_record record;
        struct {
            struct group_step_ref ref;
            enum group_step_kind kind;
            int node, action;
            int64_t deadline_ms; /* absolute */
        } run;                   /* also CANCEL */
        struct {
            int node;
        } look;
    } u;
};

struct group_effects {
    int count;
    struct group_effect effect[GROUP_EFFECTS_MAX];
};

#endif

/* What a group is at a moment. Written in core/engine/group only, read by anyone who has the group.
 */
#ifndef BATON_ENGINE_GROUP_STATE_H
#define BATON_ENGINE_GROUP_STATE_H

#include "engine/group/decision/decision.h"
#include "engine/group/rules.h"

enum group_outcome {
    GROUP_UNKNOWN = 0,
    GROUP_OK,
    GROUP_FAIL
}; /* of one observation */

struct group_health {          /* one probe on one node */
    enum group_outcome status; /* after rise and fall; GROUP_UNKNOWN at first */
    enum group_outcome last;   /* the last observation */
    bool resting;              /* not asked on this node now */
    int run;                   /* length of the run of `last` */
    int64_t since_ms;          /* `status` holds since then */
    int64_t seen_ms;           /* time of the last observation; 0 before the first */
    int64_t latency_us;        /* of the last observation */
    double value;              /* what it measured, if it measures (clock offset, …) */
    char detail[GROUP_TEXT_MAX / 2];
};

enum group_resource_state {
    GROUP_RESOURCE_UNKNOWN = 0, /* no status has reported it */
    GROUP_RESOURCE_STOPPED,     /* nothing of it is there: no job and no process */
    GROUP_RESOURCE_STARTING,    /* queued, activating, or its probe has not passed yet */
    GROUP_RESOURCE_RUNNING,
    GROUP_RESOURCE_STOPPING,
    GROUP_RESOURCE_FAILED,  /* something of it is there, and does not work */
    GROUP_RESOURCE_PENDING, /* only in reports: added or renamed, and not started yet */
};

/* What a status check reports of one resource. */
struct group_resource_status {
    enum group_resource_state state;
    bool by_probe; /* FAILED: its kind reports it as running, but its probe fails */
    int restarts;  /* automatic ones by systemd or Windows, as a counter that rises */
    int64_t start_timeout_ms, stop_timeout_ms; /* its own; 0: none, or infinite */
    char detail[GROUP_TEXT_MAX / 2];
};

/* What one status check found on a node that answered. */
struct group_status {
    char boot[GROUP_NAME_MAX]; /* differs after each boot of the node; "": not known */
    /* The node has run the whole stop list by itself, at its shutdown, and has synced the shares.
     */
    bool stopped_at_shutdown;
    bool has_share;      /* its resources write to a share, which a stop has to sync */
    int64_t recovery_ms; /* what is left of a recovery from before the restart: see struct group */
    char listener[GROUP_TEXT_MAX / 2]; /* a process of no resource on a resource's port; "": none */
    struct group_resource_status resource[GROUP_RESOURCES_MAX]; /* [rules.n_resources] are valid */
};

#define GROUP_CRASH_LOOP 3 /* automatic restarts within two minutes */

/* One resource on one node. It keeps its last state while the node does not answer. */
struct group_resource {
    struct group_resource_status status;
    int64_t since_ms;                     /* it has that state since then */
    int64_t restart_ms[GROUP_CRASH_LOOP]; /* of its last automatic restarts, the oldest first */
    enum group_resource_state
        shown; /* to people. PENDING needs no repair, so `status` has RUNNING */
};

struct group_node {
    char name[GROUP_NAME_MAX];
    int priority;
    uint32_t way, token_directory; /* as in struct site */
    enum fsm_state state;
    int64_t state_since_ms;
    char state_why[GROUP_TEXT_MAX];
    enum group_answer verdict; /* the policy's last word; GROUP_UNSURE rests on an unknown */
    char verdict_why[GROUP_TEXT_MAX];
    enum group_answer healthy; /* the verdict; but an owner that does not serve is not healthy */
    int64_t health_since_ms;
    char health_why[GROUP_TEXT_MAX];
    bool managed;       /* this controller checks it and acts on it */
    bool alive;         /* it is not managed, and its own Baton publishes its state */
    const char *barred; /* why it can't become the owner; NULL: it can */

    /* Written by belief.c only. */
    enum group_belief belief;
    /* MAY_RUN: the last boot in which anything may have run. Otherwise the number of resources that
     * were proven stopped. 0: any boot, or all resources. */
    uint32_t belief_scope;
    uint32_t boot;                   /* hash of its boot ID at the last status; 0: not known */
    uint32_t known_boot;             /* the last `boot` that was not 0; only a drill reads it */
    struct group_resource *resource; /* [rules.n_resources] */
    enum group_answer running;       /* is an exclusive resource not stopped? UNSURE: no status */
    bool whole;                      /* all resources were up, as far as is known */
    bool has_share;                  /* as in struct group_status */
    bool shutting_down;              /* it has run the stop list by itself */
    bool met; /* it has answered a status check since batond started or a pause ended */
    char listener[GROUP_TEXT_MAX / 2]; /* as in struct group_status */
    int status_run;                    /* status checks in a row with this `serving` and `whole` */
    int64_t running_seen_ms, status_since_ms; /* of the last of them, and of the first */
    char status_why[GROUP_TEXT_MAX / 2];
    int64_t evidence_ms; /* a status that was requested before then is out of date */

    int64_t failing_ms;     /* it was whole until then, and Baton has not stopped it; 0: not so */
    bool abandoned;         /* it owns the group and does not answer, and another node is wanted */
    bool instance_reported; /* people were told that it runs resources without owning the group */
    int stop_fails;         /* in a row */
    int64_t stop_failed_ms, stop_unanswered_ms; /* of the last such stop; 0: there was none */
    char stop_error[GROUP_TEXT_MAX];            /* of the last failed stop */
    int start_fails, start_timeouts;            /* since it was last proven */
    int64_t start_rest_ms; /* only an operator starts anything on it before then */
    bool proven;           /* it has served well for a minute */
    bool given_up;         /* the policy has moved the service away, and it was not proven since */

    bool has_token; /* it has stored a fencing token */
    bool stranger;  /* it has another address now, or no token: it may be another machine */
    bool forgetful; /* it answers, but could not store its fencing token: it is the last choice */

    char maintenance[GROUP_TEXT_MAX]; /* an operator works on it: by whom, and why; "": nobody */
    char leaving[GROUP_TEXT_MAX];     /* likewise, as soon as another server serves in its place */
    struct group_maintenance_wall maintenance_wall;

    int64_t heard_ms;            /* of its last answer to anything; 0: there was none */
    bool missed;                 /* the last heartbeat was missed */
    bool answered;               /* it has answered another probe since that heartbeat */
    struct group_health *health; /* [rules.n_probes] */
    int remediation_tries[GROUP_ACTIONS_MAX];
    int64_t remediation_first_ms[GROUP_ACTIONS_MAX];
    unsigned would_moves, would_remediations;   /* shadow: told of it, and all is as it was then */
    enum group_answer would_fit, would_serving; /* shadow: the last of each that was sure */
};

static inline bool group_is_clear(const struct group_node *node)
{
    return node->belief == GROUP_CLEAR;
}

enum group_move_kind {
    GROUP_MOVE_NONE = 0,
    GROUP_MOVE_FAILOVER,    /* the owner failed, or there is none */
    GROUP_MOVE_FAILBACK,    /* from a healthy owner to a preferred node */
    GROUP_MOVE_MANUAL,      /* an operator moves it from a healthy owner to any healthy node */
    GROUP_MOVE_RESTORE,     /* the owner does not serve: start it again where it is */
    GROUP_MOVE_REMEDIATION, /* one remediation on one node */
    GROUP_MOVE_EVICT,       /* stop a node that runs an unexpected instance */
    GROUP_MOVE_START, /* start-up: nobody serves, the preferred healthy node does from now on */
};

enum group_step_kind {
    GROUP_STEP_ASK = 0, /* hooks that may veto a planned move */
    GROUP_STEP_STOP,    /* of one resource */
    GROUP_STEP_STATUS,  /* of all resources */
    GROUP_STEP_POWER,   /* asks a fence level whether the node is off already */
    GROUP_STEP_FENCE,
    GROUP_STEP_GRANT,
    GROUP_STEP_START, /* of one resource */
    GROUP_STEP_KILL,  /* of one resource */
    GROUP_STEP_SYNC,  /* of the share */
    GROUP_STEP_REMEDIATION,
    GROUP_STEP_RELEASE, /* peers: give the baton back to the store */
    GROUP_STEP_PREPARE, /* peers: the target agrees to take over, before anything is stopped */
    GROUP_STEP_ARM,     /* the watcher of self-fencing */
};

enum group_step_status {
    GROUP_STEP_PENDING = 0,
    GROUP_STEP_RECORDING, /* waits until the journal has it */
    GROUP_STEP_RUNNING,
    GROUP_STEP_RESTING, /* between two attempts */
    GROUP_STEP_DONE,
    GROUP_STEP_FAILED,
    GROUP_STEP_SKIPPED,
};

struct group_step_state {
    enum group_step_kind kind;
    enum group_step_status status;
    int node;
    int action; /* index of its resource, fence level or remediation */
    int attempt;
    int64_t record_seq; /* of the begin of this attempt */
    int64_t began_ms, ended_ms, due_ms;
    char detail[GROUP_TEXT_MAX];
};

#define GROUP_STEPS_MAX (3 * GROUP_RESOURCES_MAX + 4) /* of one operation */

/* What one row of the decision table has ordered. A group runs one at a time. */
struct group_operation {
    const struct decision_row *row; /* NULL: none is under way */
    int node;
    int64_t epoch, began_ms; /* at its begin */
    int64_t kill_after_ms;   /* the node must stop at once, and has this long; 0: not so */
    int64_t start_ms;        /* the policy's timeout for each start of a repair; 0: none */
    int count, cursor;
    struct {
        uint8_t kind, node, action;
    } list[GROUP_STEPS_MAX];
    struct group_step_state step; /* list[cursor] */
    char error[GROUP_TEXT_MAX];   /* of the stop that has halted the list; "": none has */
};

/* Where the policy, an operator or the decision table wants the service. It starts nothing. */
struct group_intent {
    enum group_move_kind kind; /* NONE: nothing is wanted. Otherwise a handover */
    int target;
    bool by_operator;
    bool fences; /* a fence drill: the active node is fenced, not stopped. A restart forgets this */
};

/* The remediation that the policy asks for. It counts for one call of group_step. */
struct group_repair {
    const char *why; /* NULL: none */
    int node, remediation;
};

/* What people see as one piece of work: the operations that serve an intent, or a single one. No
 * decision depends on it. */
struct group_move {
    enum group_move_kind kind; /* NONE: it has ended */
    int64_t id;
    int from, target; /* GROUP_NOBODY where there is none */
    int remediation;  /* REMEDIATION: its index */
    bool granted, by_operator;
    int64_t began_ms;
    char why[GROUP_TEXT_MAX];
    int n_steps;                    /* that have begun */
    struct group_step_state *steps; /* [group.steps_max] */
};

enum group_blocked { /* why the group makes no move; an operator's resume clears any */
    GROUP_BLOCKED_NONE = 0,
    GROUP_BLOCKED_SPLIT_BRAIN, /* start-up: two serve and no record says who may */
    GROUP_BLOCKED_UNCONFIRMED, /* a node can't be confirmed stopped */
    GROUP_BLOCKED_POLICY,      /* the policy broke a rule or a cap */
    GROUP_BLOCKED_JOURNAL,     /* the journal can't be written */
    GROUP_BLOCKED_FROZEN,      /* a broken invariant: a bug */
    GROUP_BLOCKED_EPOCH, /* a higher epoch than ours was seen, or the store's went back: another
                         controller grants, or this one's state is an old copy */
    GROUP_BLOCKED_ASK,   /* failover="ask": a failover waits for a person's yes */
};
#define GROUP_BLOCKED_REASONS (GROUP_BLOCKED_ASK + 1)

enum group_phase {
    GROUP_SETTLING = 0,
    GROUP_RUNNING
};

/* An alarm from outside that stands: told, and not cleared since. */
struct group_alert {
    int node;                  /* as it was named; GROUP_NOBODY: it speaks of the service */
    int about;                 /* the node that had the baton then; GROUP_NOBODY: nobody knows */
    char name[GROUP_NAME_MAX]; /* several of one node are told apart by it; may be "" */
    char by[GROUP_NAME_MAX];
    int64_t began_ms, heard_ms;
};

/* What monitoring systems outside have said (alert.c). */
struct group_alerts {
    int count, room;
    struct group_alert *alert;
    struct group_alert more;    /* for those that found no room: it may be of any node */
    enum group_move_kind wants; /* FAILOVER, FAILBACK; NONE: nothing */
    int wants_node;             /* FAILOVER: away from there. FAILBACK: to it, or GROUP_NOBODY */
    int64_t wants_until_ms;
    char why[GROUP_TEXT_MAX];
    int64_t
        heard_ms; /* the last one that changed anything; 0: none. Its words, and what was done: */
    char said[GROUP_TEXT_MAX], done[GROUP_TEXT_MAX];
};

/* What a group in shadow would have done last. */
struct group_would {
    enum group_move_kind kind; /* GROUP_MOVE_NONE: nothing yet */
    int from, target;          /* GROUP_NOBODY where there is none */
    int64_t at_ms;             /* when it was decided */
    char why[GROUP_TEXT_MAX];
    char text[GROUP_TEXT_MAX]; /* "would have failed over from server01 to server02, …" */
    char end[GROUP_TEXT_MAX];  /* the step at which it ended, and what that would have run */
    int owner;                 /* when anything was told last */
};

/* What a group among peers knows of its baton in the lease store. */
struct group_peers {
    int self;
    int64_t candidate_ms, kill_after_ms; /* see struct group_setup */
    bool has_journal;                    /* the records at the start had a grant */
    bool held_before;    /* they name this node as owner, and the store has not said otherwise */
    bool watchdog;       /* see struct group_setup */
    int64_t lapse_epoch; /* this baton could not be handed over: its lease is to run out */
    bool has_snapshot;   /* the store has said something since the start */
    int owner;           /* what it said last: a node, GROUP_NOBODY or GROUP_STRANGER */
    bool mine;           /* bound to our own lease */
    int64_t epoch;       /* of the last grant that it told of */
    int64_t known_at;    /* the store's revision of the last grant that is not in doubt; 0: none */
    int known_owner;     /* the node that got it by that grant */
    bool passed;         /* the last grant was made by the owner before */
    int passed_by;       /* the previous owner, until it has reported that it is clear */
    enum group_move_kind how;
    char why[GROUP_TEXT_MAX];
    int64_t owner_since_ms; /* the store has named `owner` since then */
    int64_t free_since_ms;
    int64_t stop_at_ms;          /* from then on we must not serve; 0: not proven at all */
    bool by_consent;             /* proven by the other nodes, not by the store */
    int64_t lease_ms;            /* our lease in the store stands until then; 0: it is gone */
    int64_t consent_ms;          /* the others, or the guardian, let us serve until then */
    bool proof_known;            /* something of this was said since the start */
    int64_t consent_given_ms;    /* the baton is not taken before, the owner has our consent */
    int64_t consent_given_epoch; /* the epoch with which that owner had it */
    int64_t forgot_ms;           /* nor before: consent may be forgotten */
    int64_t gone_epoch;          /* our batons up to this one are over for certain */
    int64_t given_epoch; /* those up to this one were to be given away: nothing starts with them */
    int64_t had_epoch;   /* what it was granted for is done: with this one we have served */
    int64_t tried_epoch; /* we asked for this one and do not know what came of it */
    int64_t void_seq;    /* the lease expired during the grant with this record */
    int64_t retry_ms;    /* the store is not asked for anything before */
    bool refused;        /* the store or the guardian said no; else it said nothing */
    char refused_why[GROUP_TEXT_MAX];
    int64_t reported_wall_ms[GROUP_NODES_MAX]; /* as in struct group_member */
    char refusal[GROUP_TEXT_MAX];    /* why the store takes nothing that is written; "": it does */
    char difference[GROUP_TEXT_MAX]; /* from the agreed configuration; "": none */
    bool let_be;                   /* it serves, nobody has the baton and this node never had it */
    bool lost;                     /* it has lost the lease, and is not clear yet */
    bool rests[GROUP_NODES_MAX];   /* starts there failed a moment ago */
    int blocked[GROUP_NODES_MAX];  /* enum group_blocked of its Baton */
    int declines[GROUP_NODES_MAX]; /* moves in a row to which that node did not agree */
    int64_t declined_until_ms[GROUP_NODES_MAX]; /* only an operator asks it again before then */
};

struct group {
    char name[GROUP_NAME_MAX];
    struct group_rules rules;
    int n_nodes;
    struct group_node *node; /* [n_nodes], in order of priority, then of configuration */
    enum group_phase phase;
    int64_t now_ms, born_ms;
    int64_t wall_ms;       /* the wall clock at `now_ms`; only maintenance goes by it */
    int owner;             /* node index, or GROUP_NOBODY */
    int64_t epoch;         /* of the last grant; 0 before the first */
    int64_t kill_after_ms; /* this node runs resources without a right: its time to stop; else 0 */
    bool was_owned;        /* some node has owned the group: the next start is a failover */
    bool paused;
    int64_t pause_at_ms; /* a move that was under way at the pause may go on until then */
    char paused_why[GROUP_TEXT_MAX];
    enum group_blocked blocked;
    char blocked_why[GROUP_TEXT_MAX];
    int64_t blocked_since_ms;
    bool rules_new;      /* POLICY: another one was loaded, the next event ends it */
    int blocked_node;    /* UNCONFIRMED: can't be confirmed stopped. ASK: could take over */
    int64_t recovery_ms; /* a requirement had failed on all nodes: nothing is stopped until then */
    int fence_fails;     /* fences in a row that failed */
    int64_t fence_ms;    /* the next fence is not tried before */
    int forced;          /* put there by force although not healthy; or GROUP_NOBODY */
    uint32_t forced_failed;  /* probes that had failed there by then, a bit each */
    uint32_t forced_unasked; /* probes that have not answered since a restart */
    int64_t rest_until_ms;   /* no failback before: the last planned move came to nothing */
    struct group_intent intent;
    int64_t intent_seq; /* of its record */
    struct group_repair repair;
    struct group_operation operation;
    struct group_move move;
    bool move_ended; /* in the last call of group_step */
    int steps_max;
    int64_t move_id, seq, recorded_seq;
    int n_moves;
    int64_t move_ms[GROUP_MOVES_MAX]; /* times of recent unplanned handovers */

    struct group_alerts alerts;
    int home;              /* who was Active last; a start that fails does not count */
    int moved_to;          /* who had the baton last */
    int64_t moved_ms;      /* since when he has it; INT64_MIN: longer than anybody remembers */
    int64_t checked_epoch; /* what the check of the invariants saw last */
    bool shadow;
    struct group_would *would; /* in shadow only */
    const struct ownership *ownership;
    struct group_peers *peers; /* NULL: one controller acts on all nodes */
    bool fencing_tokens;
    uint64_t token, own_token;         /* of the last grant, 0: not known; of ours */
    int64_t grant_seq;                 /* of the record of the last grant */
    int64_t nodes_epoch;               /* the highest that a node is known to remember */
    bool token_asked[GROUP_NODES_MAX]; /* the node was asked since the start */
};

/* ---- Among peers -------------------------------------------------------------------- */

/* What the keeper of the lease tells a group, and what the group makes of it:
 *
 *   STORE     is told once for every snapshot of the store, in the order of its revisions, read so
 *             that it is not older than the last answer of the store; and again where only `mine`
 *             changed, as when a lease is taken up. One whose epoch is below ours is an old copy of
 *             the store, and believed: it says what the next grant will be made from.
 *   PROVEN    without `by_consent` speaks of our lease, which gives a right to serve only together
 *             with a baton that is bound to it. 0 says that the lease is gone, and with it the
 *             baton: that one is not ours any more, whatever a late snapshot says. The consent of
 *             the others stands until its own end, or until the store names another owner. The
 *             first PROVEN before the first STORE is what the guardian still holds.
 *   GRANT     to this node is made as WORLD_LEASE_ACQUIRE, to another one as WORLD_LEASE_PASS, each
 *             with the epoch of the step + 1; RELEASE with the epoch of the step. FAIL means that
 *             it was not done and will not be; whoever does not know that says UNKNOWN.
 *
 * A node whose Baton asked to pass or release the baton and got no answer starts nothing with that
 * epoch any more, even if the store goes on naming it: the transaction may still arrive. It
 * gives the baton up until the store has confirmed it. */

struct group_member_probe {
    char name[GROUP_NAME_MAX];
    enum group_outcome status, last;
    bool resting;
    int run;
    int64_t latency_us;
    double value;
    char detail[GROUP_TEXT_MAX / 2];
};

/* The active node asks the target of a move whether it will take over (GROUP_STEP_PREPARE). */
struct group_prepare_request {
    int64_t id; /* 0: there is no request */
    char target[GROUP_NAME_MAX];
};

struct group_prepare_reply {
    int64_t id;                   /* of the request; 0: there is no reply */
    char refusal[GROUP_TEXT_MAX]; /* the reason; "": the target agrees */
};

/* What the Baton of a node says of it, published by each for the others when it changes. */
struct group_member {
    int64_t reported_wall_ms; /* by its own clock; counters and measurements are of that moment */
    enum fsm_state state;
    enum group_answer running, healthy;
    bool may_run;          /* a resource was started or seen on it, and no stop has cleared it */
    uint32_t belief_scope; /* see struct group_node; 0 if it may run */
    bool has_listener;     /* see struct group_status; `status_why` names it */
    char state_why[GROUP_TEXT_MAX], health_why[GROUP_TEXT_MAX], status_why[GROUP_TEXT_MAX / 2];
    bool rests; /* it takes no baton now: starts there failed a moment ago, it is in maintenance, or
                   has another configuration */
    int blocked;                                        /* enum group_blocked of its Baton */
    uint64_t policy;                                    /* digest: all Batons should run the same */
    char maintenance[GROUP_TEXT_MAX];                   /* see struct group_node */
    int64_t maintenance_since_ms, maintenance_until_ms; /* wall times */
    struct group_prepare_request request;
    struct group_prepare_reply reply;
    uint8_t resource[GROUP_RESOURCES_MAX]; /* enum group_resource_state, in the order of the list */
    char resource_detail[GROUP_TEXT_MAX / 2]; /* see controller_unsettled_resource */
    struct group_start_failure start_failure;
    int n_probes;
    struct group_member_probe probe[GROUP_PROBES_MAX];
};

#endif

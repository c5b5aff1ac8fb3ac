/* What the files of core/engine/controller know of one another; nobody else includes it.
 *
 *   controller.c      life, commands, reload, the one way of an event into the group
 *   schedule.c        probes and looks: when, and what came of them
 *   tripwire.c        what tells at once that the owner's service ends, and what that says
 *   evaluate.c        the policy's verdicts, remediations and proposals
 *   executor.c        the group's effects carried out: steps, notices
 *   alert.c           what monitoring systems outside say, and what came of it
 *   fencing_token.c   what the nodes remember of the last epoch
 *   record_queue.c    records on their way to the journal, in order, none lost
 *   hook_queue.c      hooks of notices, one after another
 *   service.c         whether clients are served
 *   availability.c    the events "down" and "up"; failed starts
 *   readiness_loop.c  the checks of readiness, one after another; readiness.c what they said
 *
 *   drill.c           a planned move there and back; outage_probe.c what it costs the clients
 *   drill_fence.c     what a drill of the fence needs, and what proves it
 *   drill_schedule.c  when one is planned for
 *
 * Among peers, for the one keeper:
 *
 *   peers/lease_keeper.c      its life, and the lease: renewed in time, and what that proves
 *   peers/snapshot.c          what the store says, told to the group
 *   peers/publish.c           what this node's Baton says of it, for the others
 *   peers/guardian_control.c  the guardian: armed while this node may serve
 *   peers/peer_consent.c      the other nodes are asked for their consent, and the other way round
 *   peers/prepare.c           the target of a move agrees before anything is stopped
 *   peers/grant.c             steps that the store has to take
 *   peers/forward.c           commands that are carried out elsewhere, and those from elsewhere
 */
#ifndef BATON_ENGINE_CONTROLLER_INTERNAL_H
#define BATON_ENGINE_CONTROLLER_INTERNAL_H

#include "engine/controller/controller.h"

#define CONTROLLER_RECORDS_MAX  8192 /* on their way to the journal */
#define CONTROLLER_REWRITE_MS   2000 /* after a journal write that failed */
#define CONTROLLER_LATER_MS     5  /* for so long a record that nobody waits for waits for others */
#define CONTROLLER_HOOKS_MAX    64 /* notices whose hooks have not run yet */
#define CONTROLLER_PENDING_MAX  16
#define CONTROLLER_URGENT_MS    2     /* between two urgent questions */
#define CONTROLLER_BEATS_KEPT   10    /* of so many answers to a heartbeat one is reported */
#define CONTROLLER_SAMPLE_MS    10000 /* an unchanged result of a probe is journaled so often */
#define CONTROLLER_STALL_MS     2000  /* a beat so late: this process stood still */
#define CONTROLLER_STATUS_CHECK (-1)  /* "probe" number of a look */

/* One probe on one node, or the look at one node. */
struct schedule_slot {
    struct controller *controller;
    int node, probe;
    uint64_t timer, request;
    uint64_t slow_request; /* repeats a probe that has timed out, with more time; 0: none */
    int64_t latency_ms;    /* of the last probe if it has passed, else 0 */
    struct policy_task *task;
    int64_t due_ms;      /* the last beat, or the next, on its grid */
    int64_t expected_ms; /* when the timer should end */
    int64_t began_ms;
    bool busy, again;
    /* The outcome that is expected: the probe is repeated at once until it confirms or refutes that
     * outcome. GROUP_UNKNOWN: the probe runs at its usual interval. */
    enum group_outcome urgent;
    bool asked;      /* the probe has run since `urgent` was set */
    uint64_t wire;   /* the tripwire; 0: none */
    int64_t wire_ms; /* when the last tripwire was made */
    bool wire_blind; /* the last tripwire could not be made, and the log says so */
    bool kept;       /* LOOK: one was kept before */
    enum group_outcome kept_outcome;
};

/* The step of a plan that runs now. */
struct act_step {
    struct controller *controller;
    struct group_step_ref ref;
    enum group_step_kind kind;
    bool busy;
    uint64_t request;
    struct policy_task *task;
};

/* What a write under way comes back to. It outlives a controller that ends first, and then
 * has none. */
struct ledger_ticket {
    struct controller *controller;
    int under_way;
};

struct record_queue {
    struct ledger_ticket *ticket;
    struct group_record *record;
    int count, size, writing;
    uint64_t timer; /* of the next try after a failure, or of what nobody waits for */
    bool failed;
};

/* A record for hooks, with how the group stood when it was told: they may run much later. */
struct hook_call {
    struct group_record record;
    int owner;
    int64_t epoch, wall_ms;
    enum group_blocked blocked;
    int old_node, new_node; /* of a move or an outage; otherwise GROUP_NOBODY */
};

struct availability {
    bool unexpected[GROUP_NODES_MAX];    /* "unexpected-instance" was sent, and its end was not */
    enum controller_service_level level; /* after the last event */
    bool down;                           /* "down" was sent, and "up" is still to come */
    int64_t served_ms; /* clients were served until then, or the controller started */
    int64_t failed_ms; /* the service is unreachable or down since then */
    int server;        /* the node that served last, or GROUP_NOBODY */
    int moved_from;    /* the old node of the last move, or GROUP_NOBODY */
    struct group_start_failure *start_failure; /* [n_nodes], owned */
};

struct hook_queue {
    struct hook_call *call; /* the first is the one that runs */
    int count, size;
    int64_t dropped;
    uint64_t request; /* of the one that runs; 0: none */
};

/* ---- Among peers ---- */

#define KEEPER_SERVICE_MAX    1024  /* bytes that say what a policy controls */
#define KEEPER_WATCH_MS       60000 /* for one request that waits for news */
#define KEEPER_TELL_MS        60000 /* between two log lines that say the same of a store that is away */
#define KEEPER_SOON_MS        250 /* between two publications of what others act on */
#define KEEPER_REWORDINGS_MAX 4   /* so a reason that never stops changing can't fill the store */
#define KEEPER_HOLD_MAX       3600000 /* no consent is given for longer: the longest ttl */

/* The lease: renewed each `renew_ms`. */
struct keeper_lease {
    uint64_t request, timer;
    int64_t sent_ms;     /* of the renewal under way, or the last one */
    int64_t good_ms;     /* when the last one that succeeded was sent; 0: there was none */
    int64_t silent_ms;   /* unanswered since; 0: the last one was answered */
    int64_t reported_ms; /* when the log said so last */
    bool ours;           /* there is one in the store that we know of */
    int64_t answered_ms, renewals, failures; /* for controller_lease */
    char detail[256], endpoint[256];         /* of the last one */
    bool failed;                             /* the last one has failed */
};

/* The watch of the store's snapshots. */
struct keeper_snapshot {
    uint64_t request, timer;
    int64_t began_ms, revision; /* of the last snapshot */
    int owner;
    bool received, mine, paused,
        waits; /* waits: the group is told when the guardian has answered */
    bool silent;
    int64_t
        current_ms; /* When the last snapshot was last known to be current; at first, the start. */
    int64_t restored_until_ms; /* Until then the owner's lease proves nothing; 0: it does. */
    struct group_member *member[GROUP_NODES_MAX]; /* of each other node, owned; NULL: no lease */
    int64_t epoch, granted_at;
    enum group_move_kind how;
    bool passed;
    char why[GROUP_TEXT_MAX], paused_why[GROUP_TEXT_MAX];
    char left_out[GROUP_TEXT_MAX]; /* what could not be read of the last snapshot, as it was told */
};

struct keeper_publication {
    uint64_t request, timer, verification;
    bool made;
    int64_t made_ms, next_ms, timer_ms;
    int64_t tried_ms; /* when it was last tried whether the store accepts writes */
    int rewordings;   /* publications of a new reason alone, since the last change */
    int64_t observed_ms[GROUP_PROBES_MAX]; /* when the observations in `last` were made */
    struct group_member last;              /* as it was published */
    char refusal[256];               /* why the store takes nothing that is written; "": it does */
    char difference[GROUP_TEXT_MAX]; /* between our configuration and the agreed one; "": none */
};

struct keeper_guard {
    uint64_t request;
    bool asked;        /* the guardian has said at the start what it holds */
    int64_t until_ms;  /* it is armed until then; 0: it is not */
    int64_t wanted_ms; /* it was asked to be armed until then */
    int64_t next_ms;   /* after a failure: not asked before */
    bool doubtful;     /* it may be armed, although it did not say so */
    bool refused;      /* the last request to arm it was refused, not just left unanswered */
    bool silent;
    char detail[256]; /* of the last failure; "" where there is none */

    char *stop_list;       /* NULL: the policy has failed to give one, so nothing is armed */
    bool stop_list_sent;   /* with an ARM that has not failed */
    int64_t stop_list_seq; /* of the start record from which it was made; -1: none yet */
    int64_t stop_list_retry_ms;
};

struct keeper_consent {
    uint64_t timer, ask[GROUP_NODES_MAX];
    int64_t due_ms, asked_ms;
    int open, no; /* of the asks of this round */
    bool granted; /* the last round succeeded */
    char why[GROUP_TEXT_MAX];
    uint64_t listen;  /* or the answer */
    int given_to;     /* The owner that got our consent last. */
    int64_t given_ms; /* When it got that; 0: never. */
};

struct keeper_prepare {
    /* As the active node: */
    struct act_step *step; /* that waits for the reply; NULL: none */
    int target;
    struct group_prepare_request request;
    /* As the target: */
    int64_t received_id; /* of the request that the store has for this node; 0: none */
    uint64_t guardian_check;
    char guardian_error[GROUP_TEXT_MAX]; /* "": none */
    struct group_prepare_reply reply;
};

/* The step that the store takes now. */
struct keeper_grant {
    struct act_step *step; /* NULL: none */
    bool arming;
};

struct keeper_forwarded { /* ours, carried out by another Baton */
    uint64_t request, timer;
    bool open;
    bool accepted; /* the other Baton began it, and may still report that it was cancelled */
    enum group_command command;
    int64_t id; /* of the forwarded command; 0: not known yet */
    char by[GROUP_NAME_MAX + GROUP_NAME_MAX], reason[GROUP_TEXT_MAX];
};

struct keeper_answer { /* ours, to the forwarded command of another Baton */
    uint64_t request;
    int64_t next_ms, handled;      /* handled: the last forwarded command that was dealt with */
    struct lease_answer open;      /* id 0: none */
    int64_t move_id;               /* of the move that `handled` began; 0: none */
    struct lease_answer cancelled; /* follows `open` if that move is cancelled; id 0: none */
};

struct lease_keeper {
    int self;
    bool guardian, peer_consent;
    struct lease_times times;
    struct keeper_lease lease;
    struct keeper_snapshot snapshot;
    struct keeper_publication publication;
    struct keeper_guard guard;
    struct keeper_consent consent;
    struct keeper_prepare prepare;
    struct keeper_grant grant;
    struct keeper_forwarded order;
    struct keeper_answer answer;
    struct lease_answer heard; /* the last answer that the store had */
};

/* Another controller is noticed so soon: after the start or a grant, and where nothing moves. */
#define TOKENS_SOON_MS  1000
#define TOKENS_EVERY_MS 30000
#define TOKENS_MS       2000 /* for one question; what can't be asked in that time says nothing */
#define TOKENS_FRESH_MS 1000 /* nothing is started by an older answer */
#define TOKENS_LATER_MS 100  /* after a grant: first it is served again */

/* What the nodes are asked to remember. */
struct fencing_tokens {
    bool on;
    int64_t epoch;    /* that the nodes are told, or will be */
    int64_t every_ms; /* they are asked again after that; longer each time */
    uint64_t timer, request[GROUP_NODES_MAX];
    int64_t asked_epoch[GROUP_NODES_MAX]; /* by the question under way, or the last one */
    uint64_t asked_token[GROUP_NODES_MAX];
    bool write_due[GROUP_NODES_MAX];     /* it is to be told once that is over */
    int64_t done_epoch[GROUP_NODES_MAX]; /* it was asked for this one, and did not say no; -1 */
    int64_t sent_ms[GROUP_NODES_MAX],
        good_ms[GROUP_NODES_MAX];        /* when it was last asked, and last agreed; 0: never */
    int64_t said_epoch[GROUP_NODES_MAX]; /* that it remembers */
    struct {
        bool waits; /* a step that runs once that node has answered */
        int node;
        struct group_effect effect;
    } step;
};

#define READY_START_MS 5000  /* after the start, which is for other things */
#define READY_FIRST_MS 500   /* between two checks, until each was made once */
#define READY_LEAST_MS 200   /* between two checks later on, however many there are */
#define READY_WAIT_MS  5000  /* while a plan runs */
#define READY_FACT_MS  15000 /* what costs no node anything, while it is not so */
#define READY_AGAIN_MS                                                                             \
    15000 /* what says otherwise than before is asked once more; sooner where all are              \
             made soon */

struct ready {
    struct readiness *checks; /* NULL: none are made */
    int64_t every_ms, drilled_ms;
    readiness_fact_fn *fact;
    void *fact_arg;
    bool certificates;
    bool etcd; /* `fact` also answers the facts of etcd */
    uint64_t timer, fact_timer;
    int next;      /* that is asked next */
    int doubt;     /* that said otherwise than before, once; -1: none */
    bool reported; /* each was made once, and what they say was told */
    enum group_outcome *believed;
};

#define METER_ASKS 48 /* connections at once */

struct meter_ask {
    struct controller *controller;
    uint64_t request; /* 0: it has ended */
    int64_t began_ms, ended_ms;
    bool over, answered;
};

struct outage_probe {
    bool on;
    struct policy_client_endpoint front;
    uint64_t timer;
    struct meter_ask ask[METER_ASKS]; /* a ring, in the order in which they began */
    int first, n_asks;
    bool answered;         /* at all */
    bool gap;              /* not by the last one */
    int64_t good_ms;       /* last answer; or the beginning */
    int64_t good_began_ms; /* when the connection of the last answer began */
    int64_t longest_ms;    /* without an answer */
};

#define DRILL_LOOK_MS 250 /* between two looks whether it can go on */

struct drill {
    struct controller_drill says;
    uint64_t timer;
    char by[GROUP_NAME_MAX * 3], reason[GROUP_TEXT_MAX];
    int64_t looks_ms; /* the next target is looked at since then, and must answer; 0: no more */
    int64_t move_id, began_ms, over_ms; /* of the move that runs, or did last; over_ms 0: it runs */
    char heard[GROUP_TEXT_MAX];         /* why it came to nothing */
    bool fences;                        /* the first move is made by the fence */
    uint32_t boot;                      /* of the fenced node, before that move */
    struct outage_probe outage_probe;
};

struct controller {
    struct drill drill;
    struct fencing_tokens fencing_tokens;
    struct ready ready;
    struct group *group;
    struct lease_keeper *keeper;       /* NULL: not among peers */
    struct lease_client *lease_client; /* among peers; `world` is its front then */
    struct policy *policy;
    struct world *world;
    int64_t delay_ms; /* until the first probes; 0 from then on */
    double phase;
    controller_news_fn *news;
    void *news_arg;
    char *(*headline)(const struct controller *controller, struct world *world);
    int n_slots;
    struct schedule_slot *slot;
    int first_node, end_node; /* it probes and judges these nodes */
    struct act_step step;
    struct record_queue ledger;
    struct policy_start_record start_record;
    struct hook_queue hook_queue;
    struct availability availability;
    bool taking;                                        /* an event happens to the group now */
    struct group_event pending[CONTROLLER_PENDING_MAX]; /* ends known at once, fed next */
    char pending_text[CONTROLLER_PENDING_MAX][GROUP_TEXT_MAX];
    int n_pending;
    bool settling;
    int64_t awoke_ms; /* it stood still until then; 0: never */
    uint64_t wake;    /* timer */
    int64_t wake_ms, again_ms;
    struct controller_why *why; /* [nodes * transitions] */
    int n_why;
    int64_t broken_ms; /* when the log was last told that the policy is broken; 0: never */
    char broken_why[GROUP_TEXT_MAX];
};

static inline bool controller_watches(const struct controller *c, int node)
{
    return node >= c->first_node && node < c->end_node;
}

static inline bool controller_watches_all(const struct controller *c)
{
    return c->end_node - c->first_node == c->group->n_nodes;
}

/* controller.c: let the event happen to the group and carry out its effects; then let what
 * follows from it happen. `feed` is both. */
enum baton_err controller_take(
    struct controller *c, const struct group_event *event, struct baton_error *error);
void controller_settle(struct controller *c);
enum baton_err controller_feed(
    struct controller *c, const struct group_event *event, struct baton_error *error);
struct group_event controller_event(struct controller *c, enum group_event_kind kind);
/* The one way of what has happened to the log, to hooks and to whoever listens. */
void controller_tell(struct controller *c, const struct group_record *news);
void controller_log(
    struct controller *c, enum world_level level, int node, const char *event, const char *format,
    ...) __attribute__((format(printf, 5, 6)));

/* schedule.c */
void schedule_start(struct controller *c);
void schedule_stop(struct controller *c);
void schedule_let_go(struct controller *c, int node); /* no tripwire there keeps it from stopping */
void schedule_look_now(struct controller *c, int node);
/* Has it failed? Now, and quickly again until `fall` failures in a row or one ok settle it. */
void schedule_ask_urgently(struct schedule_slot *slot);
/* A probe that is never made was told something: that is true until it expires. */
void schedule_external(struct controller *c, int node, int probe);

/* tripwire.c: after a probe that saw this: the owner of a service that is well has one. */
void tripwire_tend(struct schedule_slot *slot, enum group_outcome seen);
void tripwire_cut(struct schedule_slot *slot);

/* evaluate.c; evaluate_start makes room for the policy's verdicts, again after a reload */
void evaluate_start(struct controller *c);
void evaluate_policy(struct controller *c);
/* A probe or a verdict broke a rule. The log is not told at every turn. */
void evaluate_broken(struct controller *c, int node, const char *why);

/* executor.c */
void executor_effects(struct controller *c, const struct group_effects *effects);
void executor_stop(struct controller *c);
void executor_end(
    struct act_step *step, enum group_outcome outcome, bool shadowed, const char *detail);
/* A step that can't begin: it ends as soon as the group is ready to hear of it. */
void executor_fail_soon(
    struct controller *c, const struct group_step_ref *ref, enum group_outcome outcome,
    const char *detail);

void executor_run(struct controller *c, const struct group_effect *effect);

/* fencing_token.c */
void fencing_token_begin(struct controller *c);
void fencing_token_review(struct controller *c);
/* True: the step waits until its node was asked whether another controller grants too. */
bool fencing_token_hold(struct controller *c, const struct group_effect *effect);
void fencing_token_forget(struct controller *c); /* the step is cancelled */
void fencing_token_stop(struct controller *c);

/* readiness_loop.c; readiness_loop_start after the policy was bound, also after a reload */
void readiness_loop_setup(struct controller *c, const struct controller_setup *setup);
void readiness_loop_start(struct controller *c);
void readiness_loop_stop(struct controller *c);
void readiness_loop_recorded(struct controller *c, const struct group_record *record);

/* drill.c */
void drill_start(struct controller *c, const struct group_drills *kept);
void drill_stop(struct controller *c);
enum baton_err drill_begin(
    struct controller *c, bool fences, const char *by, const char *reason,
    struct baton_error *error);
void drill_review(struct controller *c); /* after everything that happened */
void drill_heard(struct controller *c, enum group_notice notice, const char *text);
void drill_answered(struct controller *c); /* the meter has had an answer */
void drill_arm(
    struct controller *c, int64_t delay_ms); /* it, or its appointment, is seen to then */
void drill_disarm(struct controller *c);
/* `value`: as in struct group_record; NULL: none. */
void drill_tell(
    struct controller *c, enum group_drill what, int node, const int64_t *value, const char *text);
/* May there be any here, whenever it is? */
enum baton_err drill_may_ever(const struct controller *c, struct baton_error *error);

/* May one begin now? Then `standby` is its target. */
enum baton_err drill_may_now(const struct controller *c, int *standby, struct baton_error *error);

/* drill_fence.c */
enum baton_err drill_fence_admit(const struct controller *c, int node, struct baton_error *error);
/* After the first move: did the fence reset the node? GROUP_UNSURE until the node answers. */
enum group_answer drill_fence_is_proven(const struct controller *c);
const char *drill_fence_describe_proof(const struct controller *c); /* follows the node's name */

/* drill_schedule.c */
void drill_schedule_keep(struct controller *c); /* its time has come, or is over */

/* outage_probe.c; what it has measured stays when it has ended */
void outage_probe_begin(struct controller *c);
void outage_probe_end(struct controller *c);

/* record_queue.c */
void record_queue_start(struct controller *c);
void record_queue_add(struct controller *c, const struct group_record *record);
/* Now where somebody waits for a record; else a moment later, with what comes meanwhile: while
 * nobody serves, a start need not wait for the disk twice. */
void record_queue_write(struct controller *c);
void record_queue_stop(struct controller *c);

void availability_start(struct controller *c, const struct group_memory *memory, int n_nodes);
/* To be called with each record of the group, before its notices are sent. */
void availability_record(struct controller *c, const struct group_record *record);
/* Sends "down" or "up" if the last events call for it. */
void availability_review(struct controller *c);
/* The old and the new node of a notice, or of GROUP_REC_MOVE_BEGIN; GROUP_NOBODY if it has none. */
void availability_nodes(
    const struct controller *c, const struct group_record *record, int *old_node, int *new_node);
void availability_stop(struct controller *c);

void hook_queue_add(struct controller *c, const struct group_record *record);
/* Start the hooks that may say no to a planned move. Returns the request. */
uint64_t hook_ask(
    struct controller *c, const struct group_move *plan, int64_t timeout_ms, world_done_fn *done,
    void *arg);
void hook_queue_stop(struct controller *c);

/* lease_keeper.c; `review` follows up what the group is now, after everything that happened */
/* Fills in the ownership of the group that is about to be made. */
void lease_keeper_describe(const struct controller_setup *setup, struct group_setup *group);
/* What the Baton of a node has published; NULL: nothing. Only for a node that is not watched. */
const struct group_member *lease_keeper_member(const struct controller *c, int node);
void lease_keeper_start(struct controller *c, const struct controller_setup *setup);
void lease_keeper_begin(struct controller *c);  /* the guardian has said what it holds */
void lease_keeper_reload(struct controller *c); /* at the start, and after a reload */
void lease_keeper_review(struct controller *c);
void lease_keeper_stop(struct controller *c);
struct world_request lease_keeper_request(
    const struct controller *c, enum world_kind kind, int64_t timeout_ms);
uint64_t lease_keeper_sleep(struct controller *c, int64_t until_ms, world_done_fn *done);
void lease_keeper_drop(struct controller *c, uint64_t *request);
void lease_keeper_proven(
    struct controller *c, int64_t stop_at_ms, bool by_consent, const char *why);
bool lease_keeper_shadow(const struct controller *c);
/* "05:31:07 UTC", of a moment of the world's clock. Returns `text`. */
const char *lease_keeper_clock(const struct controller *c, int64_t at_ms, char text[16]);

/* snapshot.c */
void snapshot_watch(struct controller *c);
void snapshot_confirm(struct controller *c); /* after each renewal of the lease */
void snapshot_again(
    struct controller *c); /* whatever is under way may be older than what we know */
void snapshot_deliver(struct controller *c);
void snapshot_pause(struct controller *c);
void snapshot_stop(struct controller *c);

/* publish.c */
void publish_review(struct controller *c);
void publish_verify(struct controller *c); /* after each renewal of the lease */
void publish_afresh(struct controller *c);
void publish_stop(struct controller *c);

/* guardian_control.c */
void guardian_control_ask(struct controller *c);
void guardian_control_review(struct controller *c);
bool guardian_control_wanted(const struct controller *c); /* there is a guardian to be armed */
bool guardian_control_stands(const struct controller *c);
/* The guardian would stop in time what serves here, or may. */
bool guardian_control_stands_for_service(
    const struct controller *c);                 /* it is armed, where it has to be */
bool guardian_control_arm(struct controller *c); /* false: there is no proof to arm it with */
void guardian_control_read_policy(struct controller *c); /* at the start, and after a reload */
void guardian_control_stop(struct controller *c);

/* peer_consent.c */
void peer_consent_review(struct controller *c);
void peer_consent_listen(struct controller *c);
void peer_consent_stop(struct controller *c);

/* grant.c */
void grant_run(struct controller *c, struct act_step *step, const struct group_effect *effect);
void grant_armed(struct controller *c, const char *failed);
bool grant_under_way(const struct controller *c);
void grant_cancelled(struct controller *c, const struct act_step *step);

/* prepare.c: `run` and `cancel` begin and end the request of a step. `read` looks for a request or
 * a reply in a snapshot; `review` sets the reply as soon as it is known. publish.c sends both. */
void prepare_run(struct controller *c, struct act_step *step, int target);
void prepare_cancel(struct controller *c, const struct act_step *step);
void prepare_read(struct controller *c, const struct store_snapshot *snapshot);
void prepare_review(struct controller *c);
void prepare_stop(struct controller *c);

/* forward.c */
enum baton_err forward_command(
    struct controller *c, const struct group_event *event, struct baton_error *error);
void forward_heard(struct controller *c, const struct store_snapshot *snapshot, bool first);
/* A move was cancelled. If another node forwarded its command, that node is told. */
void forward_cancelled(struct controller *c, const char *why);
void forward_review(struct controller *c);
void forward_stop(struct controller *c);

#endif

/* Internal declarations of core/engine/controller.
 *
 * Its folders are layers, and each calls only those above it in this list:
 *
 *   events/      events, timers and the log
 *   journal/     the queue of records for the journal, and their texts
 *   readiness/   runs a readiness check, and keeps the results
 *   probes/      starts probes and status checks, and reads their replies
 *   output/      passes records to the log, the daemon and the hooks
 *   service/     determines whether clients are served; dates each outage, and finds its cause
 *   action/      executes the group's effects: steps and fencing tokens
 *   dispatch/    passes an event to the group, and its effects to action/
 *   guards/      evaluates the policy: health, remediations and moves
 *   drill/       a planned move and back, with its outages measured
 *   entry/       creation, reload, commands, alarms, and the callbacks of the world
 *
 * A result that the group must learn arrives in entry/. A lower layer returns its reading of that
 * result, queues an event in `pending`, or sets `is_unsettled`. */
#pragma once

#include "engine/controller/controller.h"
#include "engine/server.h"

#define CONTROLLER_RECORDS_MAX      8192 /* maximum number of records queued for the journal */
#define CONTROLLER_REWRITE_MS       2000 /* retry delay after a failed journal write */
#define CONTROLLER_BATCH_MS         5    /* batching delay for journal writes that nothing awaits */
#define CONTROLLER_HOOKS_MAX        64   /* maximum number of events queued for hooks */
#define CONTROLLER_PENDING_MAX      16
#define CONTROLLER_URGENT_MS        2     /* interval between rapid repeats of a probe */
#define CONTROLLER_HEARTBEAT_SAMPLE 10    /* one in this many good heartbeats is reported */
#define CONTROLLER_SAMPLE_MS        10000 /* journal interval for unchanged probe results */
#define CONTROLLER_KEPT_MS          5000  /* minimum interval between writes of kept values */
#define CONTROLLER_POLL_MS          20   /* while a step waits for something that causes no event */
#define CONTROLLER_STALL_MS         2000 /* a timer this late means that the process stalled */
#define CONTROLLER_STATUS_CHECK     (-1) /* probe index that stands for the status check */

/* The question whether a probe's service is only full; see sessions.c. */
struct slot_sessions {
    struct policy_task *task; /* NULL: none runs */
    int64_t asked_ms;
    bool has_failure; /* `failure` waits for the task's result */
    struct controller_observation failure;
    char error[GROUP_TEXT_MAX / 2]; /* its detail */
    bool are_served;                /* by the last answer, and no probe has passed since */
    int64_t full_ms;                /* when the service was last found full */
    int64_t silence_ms;             /* since its last answer, when the probe last passed */
    char detail[GROUP_TEXT_MAX / 2];
};

/* The request that waits for a node's events; see node_events.c. */
struct node_events {
    uint64_t request; /* 0: none waits */
    uint64_t timer;   /* ends a pause */
    uint64_t words_hash;
    int64_t began_ms, resume_ms; /* of the last request; the earliest time of the next */
    int pauses;                  /* consecutive requests that have ended soon */
    int repeats;                 /* status checks that may still follow the last event */
};

/* The wait for a lost carrier; see carrier.c. */
struct carrier_wait {
    uint64_t timer;     /* 0: Baton does not wait */
    int64_t lost_ms;    /* when the last wait began; 0: none has */
    int64_t blink_ms;   /* when the link last returned between the short and the full wait */
    bool is_gone;       /* no status check has shown the link since `lost_ms` */
    bool awaits_others; /* the wait ends when the other nodes have shown their links */
};

/* The second opinions that repeat a probe. */
enum slot_question : uint8_t {
    SLOT_ASKS_WITNESS, /* witness.c */
    SLOT_ASKS_WRITE,   /* slow_write.c */
    SLOT_ASKS_MAIL,    /* refusal.c */
};

/* Scheduling state of one probe, or of the status check, on one node. */
struct schedule_slot {
    struct controller *controller;
    int node, probe;
    uint64_t timer, request;
    uint64_t slow_request; /* repeats a timed-out probe with a longer timeout; 0: none */
    int64_t latency_ms;    /* latency of the last probe if it passed, else 0 */
    struct policy_task *task;
    struct policy_task *witness; /* gets a second opinion; NULL: none */
    enum slot_question question; /* what that task asks */
    int64_t witness_ms;          /* when that began */
    bool awaits_witness;         /* the controller's failures don't count until its verdict */
    char refusal[160];           /* the result that a witness is to confirm; see refusal.c */
    double refusal_code;
    enum group_reply refusal_reply;
    int64_t write_hung_ms; /* when a second write has last failed; see slow_write.c */
    struct slot_sessions sessions;
    struct node_events events;   /* of the status check */
    struct carrier_wait carrier; /* of probe.carrier */
    int64_t held_ms;             /* regular runs are skipped until then, after an extra one */
    int64_t due_ms;              /* time of the probe's previous or next regular run */
    int64_t expected_ms;         /* when the timer is expected to fire */
    int64_t began_ms;
    bool busy, again;
    struct server_turn turn;
    bool delayed;      /* the current run has waited for its turn */
    bool periodic;     /* no decision waits for the current run */
    int timeouts;      /* consecutive runs that timed out on a reachable node */
    int64_t resume_ms; /* regular runs are skipped until then, after such a timeout */
    /* While a probe is repeated rapidly: the outcome that the repeats are to confirm or refute.
     * GROUP_UNKNOWN: the probe runs at its usual interval. */
    enum group_outcome urgent;
    bool asked;         /* the probe has run since its rapid repeats began */
    uint64_t wire;      /* id of the request that watches for the service's exit; 0: none */
    int64_t wire_ms;    /* when the watch for the service's exit was last started */
    bool wire_failed;   /* the watch for the service's exit could not start, which was logged */
    bool wire_released; /* the watch was ended because the current run is overdue */
    double value;       /* the last value other than 0 that the probe has measured */
    bool kept;          /* a status check result has been journaled */
    enum group_outcome journaled_outcome;
};

/* How long a judgement hold has stood in this outage; see hold_clock.c. */
struct hold_clock {
    int64_t since_ms, seen_ms; /* 0: it does not stand */
    bool is_logged;
};

/* The housekeeping of one node. */
struct housekeeping {
    struct controller *controller;
    int node;
    struct policy_task *task; /* NULL: none runs */
    struct server_turn turn;
};

/* The pings of one node's server, and the tasks that they begin; see ping_watch.c. */
struct ping_watch {
    struct controller *controller;
    int node;
    bool is_in_charge;            /* this group pings for all groups on the server */
    uint64_t request;             /* the ping, or the timer before it; 0: no pings are sent */
    int64_t answered_ms, lost_ms; /* the last answer, and the first loss since; 0: none */
    struct policy_task *reading, *question, *listening; /* NULL: none runs */
    int64_t read_ms, asked_ms;
    uint32_t boot;         /* of the node at the last reading */
    bool is_on;            /* by that reading */
    int errors, questions; /* consecutive readings without "on"; questions since the last one */
};

/* The step of a move or another operation that is currently running. */
struct running_step {
    struct controller *controller;
    struct group_step_ref ref;
    enum group_step_kind kind;
    bool busy;
    uint64_t request;
    struct policy_task *task;
    struct server_turn turn;
    int64_t queued_seq;   /* ref.seq while the step waits for its turn or for hooks; otherwise 0 */
    int64_t announced_ms; /* start of the last operation that has run the `before-stop` hooks */
    const char *failure;  /* the step fails with this text, as it just has for another group */
};

/* Callback argument of journal writes. It outlives a controller that is freed while writes are
 * pending; `controller` is then NULL. */
struct record_ticket {
    struct controller *controller;
    int n_pending_writes;
};

struct record_queue {
    struct record_ticket *ticket;
    struct group_record *record;
    int count, size, writing;
    uint64_t timer; /* timer for a retry or a batched write */
    bool failed;
};

/* An event queued for hooks, with the group's state at that time, since hooks may run later. */
struct hook_call {
    const char *event; /* a static string */
    struct group_record record;
    int owner;
    int64_t epoch, wall_ms;
    enum group_blocked blocked;
    int old_node, new_node;    /* nodes of a move or an outage; otherwise GROUP_NOBODY */
    char only[GROUP_NAME_MAX]; /* "": all hooks of the event; see struct world_request */
    bool only_looks;
};

struct hook_failure {
    struct group_failed_hook kept;
    struct hook_call call;
    enum group_hook_state journaled;
    int64_t journaled_epoch;
    int tries; /* for this event */
    int64_t retry_ms;
};

struct hook_failures {
    struct hook_failure *item;
    int count;
    uint64_t timer;
    int64_t poll_ms; /* when the hooks are next looked for, or retried */
};

struct availability {
    bool unexpected[GROUP_NODES_MAX];    /* a stray service instance is reported on the node */
    enum controller_service_level level; /* the service's health after the last event */
    bool down;                           /* the event "down" was sent, but "up" not yet */
    int64_t reported_ms;                 /* the sum of the outages before that event */
    int64_t failed_ms;                   /* since when the service has been unreachable or down */
    int server;                          /* the node that served last, or GROUP_NOBODY */
    int moved_from;                      /* the old node of the last move, or GROUP_NOBODY */
    struct group_start_failure *start_failure; /* [n_nodes], owned */
    struct group_move_time last_move;
};

/* What has shown that the service fails on the node that served last. Times are 0 if nothing has.
 */
struct outage_evidence {
    int64_t working_ms; /* the last time at which a source that sees the failure did not */
    int64_t failing_ms; /* the first time at which one did */
    bool is_stopped;    /* Baton has begun to stop, fence or repair the node */
    int rank;           /* of the cause */
    char cause[GROUP_TEXT_MAX];
};

struct outage_tracker {
    struct controller_outage last;
    struct outage_evidence evidence;
    int64_t served_ms;  /* since when the node serves; 0: none has since the start or a stop */
    int64_t running_ms; /* its last status in which all resources ran */
    int64_t certain_ms; /* when it was last known to serve, if that is in doubt now; else 0 */
    int64_t tripped_ms; /* when a tripwire was last closed */
    int64_t opened_ms;  /* when the outage was noticed */
    uint32_t boot;      /* hash of the node's boot ID before the failure */
    int64_t passed_ms[GROUP_PROBES_MAX]; /* the group forgets these when a silent node returns */
    bool follows_stop;  /* the service has not been up since an operator stopped it */
    bool outlasts_stop; /* it still answers, although Baton has stopped it */
};

/* outage.c. `is_overdue`: a service that has not been up yet now counts as down. */
void outage_update(struct controller *c, const struct controller_service *service, bool is_overdue);
void outage_handle_record(struct controller *c, const struct group_record *record);

/* service.c */
#define SERVICE_OVERDUE_MS 6000 /* a probe that has not passed for this long is no evidence */

/* Returns true for a resource's probe, and for one of the policy that connects to the service. */
bool service_has_probe(const struct group *g, int node, int probe);
/* Returns true for such a probe if it runs on the node, and connects as a client does. */
bool service_is_client_probe(const struct group *g, int node, int probe);
/* Returns true if there are such probes, and all have just passed. */
bool service_answers(const struct group *g, int node);
/* Returns for how long the probe has been running or retried without passing. */
int64_t service_probe_pending_ms(const struct controller *c, int node, int probe);

struct hook_queue {
    struct hook_call *call; /* the queue; the hooks of the first entry are running */
    int count, size;
    uint64_t request;         /* request id of the running hooks; 0: none */
    struct hook_call awaited; /* the last call of hook_queue_run_now */
};

/* Interval between fencing token checks: the minimum (after startup or a new owner) and maximum. */
#define TOKENS_SOON_MS  1000
#define TOKENS_EVERY_MS 30000
#define TOKENS_MS       2000 /* timeout for reading or writing a fencing token */
#define TOKENS_FRESH_MS 1000 /* maximum age of a fencing token check before a start */
#define TOKENS_LATER_MS 100  /* delay of a fencing token write, so that the service starts first */

/* State of the fencing token checks on all nodes. */
struct fencing_tokens {
    int64_t epoch;    /* the fencing token epoch that is being written to the nodes */
    int64_t every_ms; /* interval of fencing token checks; doubles after each round */
    uint64_t timer, request[GROUP_NODES_MAX];
    int64_t asked_epoch[GROUP_NODES_MAX]; /* epoch of the last fencing token request */
    uint64_t asked_token[GROUP_NODES_MAX];
    bool write_due[GROUP_NODES_MAX];     /* a fencing token write is due after this request */
    int64_t done_epoch[GROUP_NODES_MAX]; /* last fencing token epoch not rejected, or -1 */
    int64_t sent_ms[GROUP_NODES_MAX],
        good_ms[GROUP_NODES_MAX]; /* send times of the last and the last accepted fencing token */
    int64_t reported_epoch[GROUP_NODES_MAX]; /* epoch of the node's fencing token */
    struct {
        bool waits; /* the step is waiting for the fencing token check of `node` */
        int node;
        struct group_effect effect;
    } step;
};

#define READY_START_MS 5000  /* delay between startup and the first readiness check */
#define READY_FIRST_MS 500   /* interval between readiness checks in the first round */
#define READY_LEAST_MS 200   /* minimum interval between readiness checks in later rounds */
#define READY_WAIT_MS  5000  /* retry interval for readiness checks during a move */
#define READY_FACT_MS  15000 /* interval for repeating failed group-wide readiness checks */
#define READY_AGAIN_MS 15000 /* maximum delay before a changed readiness result is rechecked */

struct ready {
    int64_t requested_ms;     /* when `baton preflight` last had all checks run */
    struct readiness *checks; /* NULL: readiness checks are disabled */
    int64_t every_ms, drilled_ms;
    int hurried;      /* number of checks that are still to run at the pace of the first round */
    int n_findings;   /* failed checks and warning probes, at the last count */
    int64_t found_ms; /* when a new one has last caused such a round, or 0 */
    readiness_fact_fn *fact;
    void *fact_arg;
    bool certificates;
    bool etcd; /* the `fact` callback also checks etcd's health */
    uint64_t timer, fact_timer;
    int next;        /* index of the next readiness check to run */
    int unconfirmed; /* index of a readiness check to repeat, to confirm a change; -1: none */
    bool reported;   /* all readiness checks have run once, and the result was reported */
    enum group_outcome *confirmed;
};

#define OUTAGE_CONNECTIONS_MAX 48 /* maximum number of concurrent outage probe connections */

struct outage_connection {
    struct controller *controller;
    uint64_t request; /* 0: the connection attempt has ended */
    int64_t began_ms, ended_ms;
    bool answered;
};

struct outage_probe {
    bool on;
    struct policy_client_endpoint front;
    uint64_t timer;
    struct outage_connection connection[OUTAGE_CONNECTIONS_MAX]; /* ring buffer, in start order */
    int first, n_connections;
    bool answered;         /* at least one connection got a reply */
    bool gap;              /* the last evaluated connection to the service got no reply */
    int64_t good_ms;       /* time of the service's last reply, or the start of the measurement */
    int64_t good_began_ms; /* start time of the last connection that got a reply */
    int64_t longest_ms;    /* longest period without a reply from the service */
};

#define DRILL_POLL_MS 250 /* poll interval while a drill waits to continue */

struct drill {
    struct controller_drill state;
    uint64_t timer;
    char by[GROUP_NAME_MAX * 3], reason[GROUP_TEXT_MAX];
    int64_t target_check_ms;             /* start of the status check of the next target; 0: none */
    int64_t move_id, began_ms, ended_ms; /* current or last move; ended_ms is 0 while it runs */
    char move_error[GROUP_TEXT_MAX];     /* why the last move was cancelled or failed */
    int64_t earlier_outage_ms;           /* controller_sum_outages at the drill's beginning */
    int64_t restart_outage_ms;           /* what its observation has added to that */
    uint32_t boot;                       /* boot ID of the fenced node before the first move */
    struct outage_probe outage_probe;
    struct policy_task *task;     /* the running step of drill_observe.c, or NULL */
    bool had_optional_failure;    /* an optional resource had failed before the first move */
    char seen[GROUP_TEXT_MAX];    /* what the first of those steps has observed */
    char failure[GROUP_TEXT_MAX]; /* why one of them has failed, or "" */
};

/* The functions of entry/ that a lower layer gives to a request or timer. It never calls them. */
struct controller_callbacks {
    world_recorded_fn *records_written;
    world_done_fn *readiness_timer, *hook_timer, *token_reply;
    world_done_fn *probe_timer, *probe_request;
    policy_done_fn *probe_task, *opinion, *sessions, *housekeeping;
    void (*step_turn)(void *arg);
    world_done_fn *step_wait, *step_request;
    policy_done_fn *step_task, *drill_step, *power_answer;
    world_done_fn *drill_timer, *drill_connection;
};

struct controller {
    const struct controller_callbacks *on;
    struct drill drill;
    struct fencing_tokens fencing_tokens;
    struct ready ready;
    struct group *group;
    struct policy *policy;
    struct world *world;
    int64_t delay_ms; /* delay before the first probes; 0 afterwards */
    double phase;
    bool held;
    struct servers *servers;
    struct server_member *member; /* one for each node; NULL without `servers` */
    controller_record_fn *on_record, *on_row;
    void (*on_outage)(void *arg, const struct controller *controller);
    void *record_arg;
    bool (*hands_over)(void *arg, const char *group);     /* see controller_setup */
    enum group_answer (*needs_node)(void *arg, int node); /* likewise */
    bool (*is_etcd_full)(void *arg);                      /* likewise */
    bool has_inherited_failover; /* the previous controller has left one unfinished */
    void (*add_answers)(void *arg, int node, struct group_answers *answers); /* likewise */
    char *(*headline)(const struct controller *controller, struct world *world);
    int n_slots;
    struct schedule_slot *slot;
    struct housekeeping housekeeping[GROUP_NODES_MAX];
    struct ping_watch ping_watch[GROUP_NODES_MAX];
    struct running_step step;
    struct record_queue journal_queue;
    struct policy_start_record start_record;
    int64_t values_due_ms; /* earliest time of the next journal write for `group.kept` */
    struct hook_queue hook_queue;
    struct hook_failures hook_failures;
    struct availability availability;
    struct outage_tracker outage;
    bool stepping;                                      /* the group is processing an event */
    struct group_event pending[CONTROLLER_PENDING_MAX]; /* results of steps that failed to start */
    char pending_text[CONTROLLER_PENDING_MAX][GROUP_TEXT_MAX];
    int n_pending;
    bool is_unsettled, settling; /* settle_group has work to do; it is running */
    int64_t awoke_ms;            /* end of the last stall of this process; 0: never */
    uint64_t wake;               /* id of the wake-up timer */
    int64_t wake_ms, again_ms;
    struct group_verdict *why; /* results of the policy's guards, per node and transition */
    int n_why;
    struct {
        struct hold repair;       /* of the first repair of the owner that the policy wants */
        struct hold_clock *clock; /* by enum hold_name; nullptr while none runs */
        int64_t moved_ms;         /* the group's, when the clocks were last reset */
        int moves;                /* in this outage, after a hold had ended */
        uint64_t lifted;
        uint64_t replaced; /* by a guard of the policy that has no error */
    } holds;
    bool refusal_reported; /* in this outage, the alarm has named the guard that forbids a move */
};

extern const struct controller_callbacks callbacks_table;

/* settle.c: settle_event dispatches an event, and then calls settle_group, as does settle_tick. */
void settle_group(struct controller *c); /* does nothing in a nested call */
enum baton_err settle_event(
    struct controller *c, const struct group_event *event, struct baton_error *error);
void settle_tick(struct controller *c);
void settle_arm_timer(struct controller *c);

/* dispatch.c: the caller in entry/ runs settle_group afterwards. */
enum baton_err dispatch_event(
    struct controller *c, const struct group_event *event, struct baton_error *error);
void dispatch_start_record(struct controller *c, int64_t now_ms); /* if that has changed */

/* emit.c */
void emit_record(struct controller *c, const struct group_record *record);

/* events.c */
struct group_event controller_make_event(struct controller *c, enum group_event_kind kind);
void controller_log(
    struct controller *c, enum world_level level, int node, const char *event, const char *format,
    ...) __attribute__((format(printf, 5, 6)));

/* Calls `done` with `arg` after `delay_ms`. Returns the timer's request id. */
uint64_t controller_start_timer(
    struct controller *c, int64_t delay_ms, world_done_fn *done, void *arg);
/* Cancels `*timer` if it is running, and starts it anew. `done` gets the controller. */
void controller_restart_timer(
    struct controller *c, uint64_t *timer, int64_t delay_ms, world_done_fn *done);

/* schedule.c */
void schedule_start_probes(struct controller *c);
void schedule_stop_probes(struct controller *c);
void schedule_close_tripwires(struct controller *c, int node); /* before a stop */
void schedule_status_check(struct controller *c, int node);
/* Runs a bit set of probes on the node at once. Their runs in progress are cancelled. */
void schedule_probes_now(struct controller *c, int node, uint32_t probes);
/* Returns the `checks` of struct group_queue. */
unsigned schedule_delayed_checks(const struct controller *c);
/* Returns by how much the latest timer is overdue, of those that were set since the last stall. */
int64_t schedule_measure_stall(const struct controller *c, int64_t now_ms);
/* Returns the slot of a probe or of CONTROLLER_STATUS_CHECK. There must be slots. */
const struct schedule_slot *schedule_get_slot(const struct controller *c, int node, int probe);
/* Runs a probe now, and repeats it rapidly until it has passed once or failed `fall` times. */
void schedule_rapid_repeats(struct schedule_slot *slot);
void schedule_continue_repeats(struct schedule_slot *slot); /* when a run has ended */
/* Runs the passing probes that connect to the node now, unless they are due within `within_ms`. */
void schedule_refresh_answers(struct controller *c, int node, int64_t within_ms);
/* Runs the login probe and a status check now, and counts the probe's interval from now on, until
 * schedule_align_login. */
void schedule_check_login(struct controller *c, int node);
void schedule_align_login(struct controller *c, int node);
/* Restarts the timer after which the result that an external alarm gave a probe expires. */
void schedule_alert_expiry(struct controller *c, int node, int probe);
void schedule_run_due(struct schedule_slot *slot); /* after its timer */

/* slot.c */
int64_t slot_interval_ms(const struct schedule_slot *slot);
int64_t slot_timeout_ms(const struct schedule_slot *slot);
/* Returns the extended timeout for a slow server, or 0 for a probe that makes no connection. */
int64_t slot_long_timeout_ms(const struct schedule_slot *slot);
bool slot_is_external(const struct schedule_slot *slot);
bool slot_has_role(const struct schedule_slot *slot, enum group_probe_role role);
bool slot_is_inactive(const struct schedule_slot *slot);
/* Starts the slot's probe or status check. `periodic`: no decision waits for it. */
void slot_start_run(struct schedule_slot *slot, bool periodic);
void slot_end_run(struct schedule_slot *slot);
void slot_cancel_run(struct schedule_slot *slot);

/* reply.c: these return false if `seen` has nothing to report, and for a status check. */

/* Expires a probe result that an external alarm has set. After a restart, sets it from an open
 * alarm. */
bool reply_refresh_external(struct schedule_slot *slot, struct controller_observation *seen);
bool reply_read(
    struct schedule_slot *slot, uint64_t request, const struct world_result *result,
    struct policy_result *seen, char mount[GROUP_TEXT_MAX]);
bool reply_end_run(
    struct schedule_slot *slot, const struct policy_result *result,
    struct controller_observation *seen);

/* observation.c: reports the result of a slot's probe or status check. */
policy_done_fn observation_end_task;
void observation_report(struct schedule_slot *slot, struct controller_observation *seen);

/* sessions.c: sessions_review and sessions_end return true if `seen` is to be reported now. */
bool sessions_review(struct schedule_slot *slot, struct controller_observation *seen);
bool sessions_end(
    struct schedule_slot *slot, const struct policy_result *result,
    struct controller_observation *seen);
/* Asks while the probe still waits, so that the answer delays no repair. */
void sessions_ask_early(struct schedule_slot *slot);
void sessions_cancel(struct schedule_slot *slot);

/* node_events.c */
void node_events_update(struct schedule_slot *slot); /* after a status check with a result */

/* carrier.c */
void carrier_track_status(struct controller *c, int node); /* likewise */
/* Takes the outcome of probe.carrier before the group does. */
void carrier_track_probe(struct schedule_slot *slot, enum group_outcome outcome);

/* hold_clock.c: before and after the policy's repairs and guards are evaluated */
void hold_clock_lift(struct controller *c);
void hold_clock_advance(struct controller *c);
/* Sets when the hold ends at the latest, and adds the reason of a guard that has replaced it. */
void hold_clock_complete(const struct controller *c, struct hold *hold);

/* hold_find.c: raises an alarm, once in an outage, if the policy keeps forbidding the failover. */
void hold_find_report_guard(struct controller *c);

/* ping_watch.c */
void ping_watch_reset(struct controller *c); /* ends all its work; needed before any other call */
void ping_watch_update(struct controller *c, int node); /* after each status check */
/* Returns true if the answer proves that the server is off. */
bool ping_watch_end_question(struct ping_watch *own, const struct policy_result *result);

/* quiet.c */
bool quiet_skips_run(const struct schedule_slot *slot);
/* Runs a node's quiet probes now, and the readiness checks soon, if a passing probe of its service
 * has measured a new value. */
void quiet_track_value(struct schedule_slot *slot, double value);

/* slot.c */
struct controller_observation slot_observe(
    const struct schedule_slot *slot, const struct policy_result *result);
/* Starts the task of a second opinion, unless one runs. Returns true if one runs then. */
bool slot_ask_opinion(struct schedule_slot *slot, enum slot_question question, int64_t timeout_ms);

/* refusal.c: refusal_judge compares a reply with those of the other nodes. Both return true if
 * `seen` is to be reported. */
bool refusal_judge(struct schedule_slot *slot, const char *line, struct policy_result *seen);
bool refusal_end(
    struct schedule_slot *slot, const struct policy_result *result,
    struct controller_observation *seen, char text[GROUP_TEXT_MAX]);

/* slow_write.c: slow_write_applies returns true if a probe of a disk or share has timed out. The
 * other two return true if the result is to be reported. */
bool slow_write_applies(const struct schedule_slot *slot, const struct policy_result *seen);
bool slow_write_judge(struct schedule_slot *slot, struct policy_result *seen);
bool slow_write_end(struct schedule_slot *slot, const struct policy_result *result);

/* tripwire.c: watches for the service's exit only while the probe passes on the active node. */
void tripwire_update(struct schedule_slot *slot, enum group_outcome seen);
void tripwire_release(struct schedule_slot *slot); /* ends the watch if the probe is overdue */

/* witness.c: witness_update starts or cancels the witness after a probe. It returns true if the
 * witness's result replaces the probe's. */
bool witness_update(
    struct schedule_slot *slot, const struct world_result *result, enum group_reply reply);
/* After a lost ping, a controller outside the clients' network asks the nodes at once: the
 * heartbeat may fail before a probe of the service has timed out. */
void witness_start_early(struct controller *c, int node);
/* Returns true if the nodes run the probe in place of the controller, which is in another network.
 */
bool witness_is_regular(const struct schedule_slot *slot);
bool witness_end(
    struct schedule_slot *slot, const struct policy_result *result,
    struct controller_observation *seen);
void witness_cancel(struct schedule_slot *slot);

/* evaluate.c: the array of guard results is allocated at startup, and again after each policy
 * reload. */
void evaluate_init(struct controller *c);
/* Evaluates the health of all nodes, then the remediations, then the guards of moves. */
void evaluate_policy(struct controller *c);

/* executor.c */
void executor_run_effects(struct controller *c, const struct group_effects *effects);
void executor_cancel_step(struct controller *c);

void executor_run_step(struct controller *c, const struct group_effect *effect);

/* membership.c: membership_update registers the nodes after each policy load. */
void membership_update(struct controller *c);
void membership_end(struct controller *c);
/* Fills in the node's entry of group_event.answers. */
void membership_gather_answers(const struct controller *c, int node, struct group_answers *answers);
void membership_publish_answers(struct controller *c);
/* Calls schedule_refresh_answers for all groups on the node's server. */
void membership_request_answers(struct controller *c, int node, int64_t within_ms);
/* Returns true if the step may run now. Otherwise the group runs it again when its turn has come.
 */
bool membership_admit_step(struct controller *c, const struct group_effect *effect);

/* fencing_token.c */
void fencing_token_start_checks(struct controller *c);
void fencing_token_schedule_checks(struct controller *c);
/* Starts a fencing token check if the step needs one. Returns true if the step must wait for it. */
bool fencing_token_check_step(struct controller *c, const struct group_effect *effect);
struct group_event fencing_token_read_reply(
    struct controller *c, uint64_t request, const struct world_result *result);
/* Once the group has that event: resumes a waiting step, and repeats the request if need be. */
void fencing_token_continue(struct controller *c, int node, bool write_due);
void fencing_token_stop_checks(struct controller *c);

/* readiness_loop.c: readiness_loop_start is called after each policy load, also on reload. */
void readiness_loop_init(struct controller *c, const struct controller_setup *setup);
void readiness_loop_start(struct controller *c);
world_done_fn readiness_loop_continue;
void readiness_loop_stop(struct controller *c);

/* readiness_state.c */
/* Returns true if the check's node is healthy, and recovered or became reachable after the check.
 * For a check of the whole group, that may be any node. */
bool readiness_state_has_recovered(const struct controller *c, const struct readiness_item *item);
/* Runs the next round of checks quickly, because the configuration of a server may have changed. */
void readiness_state_hurry(struct controller *c);
/* Hurries the checks after a new finding, because its cause may fail others too. */
void readiness_state_follow_findings(struct controller *c);
/* Returns true, with the reason, if `node` fails a check that the owner does not fail. */
bool readiness_state_find_failure(const struct controller *c, int node, char why[GROUP_TEXT_MAX]);
/* Describes, by node, a check that fails there and not on the owner; "" if there is none. A result
 * from before the node's recovery is left out. */
void readiness_state_list_findings(const struct controller *c, char finding[][GROUP_TEXT_MAX]);
/* Returns true until each check has run once. */
bool readiness_state_is_starting(const struct controller *c);
void readiness_state_handle_record(struct controller *c, const struct group_record *record);

/* drill.c */
void drill_init(struct controller *c, const struct group_drills *kept);
void drill_stop(struct controller *c);
enum baton_err drill_begin(
    struct controller *c, enum group_command kind, const char *by, const char *reason,
    struct baton_error *error);
void drill_advance(struct controller *c); /* called after every event */
void drill_handle_timer(struct controller *c);
/* Sets the timer that continues the running drill, or starts the scheduled one. */
void drill_set_timer(struct controller *c, int64_t delay_ms);
/* Reports that a drill has failed before its first move. */
void drill_abort(struct controller *c, const char *why);
/* Reports a drill's new phase to the group. `value`: planned time, the two outages, or NULL. */
void drill_report(
    struct controller *c, enum group_drill what, int node, const int64_t *value, const char *text);
/* Checks that the group's mode and size allow drills at all. */
enum baton_err drill_check_supported(const struct controller *c, struct baton_error *error);

/* Checks that a drill can start now, and sets `standby` to its target. */
enum baton_err drill_check_preconditions(
    const struct controller *c, bool is_scheduled, int *standby, struct baton_error *error);

/* drill_observe.c: does nothing without the built-in readiness checks. */

/* Starts POLICY_DRILL_OBSERVE or POLICY_DRILL_VERIFY, after which all readiness checks run. */
void drill_observe_start(struct controller *c, enum policy_entry step);
/* Returns true while that step or a check runs. */
bool drill_observe_is_busy(struct controller *c);
/* Sets `failure` from the first failed check. Without `all`, only the drill's own findings count.
 */
void drill_observe_judge(struct controller *c, bool all);
/* Fails the observation, because its policy is about to be freed. */
void drill_observe_cancel(struct controller *c);

/* drill_fence.c */
enum baton_err drill_fence_check(const struct controller *c, int node, struct baton_error *error);
/* Returns whether the fence has reset the node; GROUP_UNSURE until the node responds. */
enum group_answer drill_fence_result(const struct controller *c);
const char *drill_fence_describe(const struct controller *c);

/* drill_schedule.c */

/* Starts the scheduled drill if it is due; otherwise sets the timer. */
void drill_schedule_poll(struct controller *c);

/* outage_probe.c: the measurements remain valid after outage_probe_stop. */
void outage_probe_start(struct controller *c);
void outage_probe_end_connection(
    struct outage_connection *connection, const struct world_result *result);
void outage_probe_stop(struct controller *c);

/* record_queue.c */
void record_queue_init(struct controller *c);
void record_queue_add(struct controller *c, const struct group_record *record);
/* Writes the queued journal records now if the group waits for them, else after a short batching
 * delay, so that a start does not wait for two disk writes during an outage. */
void record_queue_submit(struct controller *c);
/* Drops the written records, or prepares a retry. Returns NULL if the controller is freed. */
struct controller *record_queue_end_write(
    struct record_ticket *ticket, const struct baton_error *failed);
void record_queue_fini(struct controller *c);

void availability_init(struct controller *c, const struct group_memory *memory, int n_nodes);
/* Must be called with each journal record of the group, before notifications are sent. */
void availability_handle_record(struct controller *c, const struct group_record *record);
/* Sends the event "down" or "up" if the availability of the service has changed. */
void availability_update(struct controller *c);
void availability_report_guard(struct controller *c, const char *why);

/* Queues the hooks of a notice, and lets the queue go on at the end of a veto step. */
void hook_queue_handle_record(struct controller *c, const struct group_record *record);
/* Starts hooks that the current move waits for, past the queue. Returns the request id. */
uint64_t hook_queue_run_now(
    struct controller *c, const char *event, int node, world_done_fn *done, void *arg);
struct hook_call hook_queue_make_call(
    const struct controller *c, const char *event, const struct group_record *record);
void hook_queue_add(struct controller *c, const struct hook_call *call);
/* Returns the last queued or running call for only this hook, or NULL. */
const struct hook_call *hook_queue_find(const struct controller *c, const char *name);
void hook_queue_stop(struct controller *c);

/* hook_failures.c */
void hook_failures_init(struct controller *c, const struct group_memory *memory);
/* Notes how one program of the call has ended. May be called while the group processes an event. */
void hook_failures_note(
    struct controller *c, const struct hook_call *call, const struct world_hook_end *end);
/* Returns true with a change that the journal lacks. Drops the hooks that work again. */
bool hook_failures_pop_change(struct controller *c, struct group_failed_hook *change);
void hook_failures_poll(struct controller *c);
void hook_failures_stop(struct controller *c);

/* housekeeping.c. A node has at most one such task; a start does nothing while that runs. */
void housekeeping_start(struct controller *c, int node);
void housekeeping_end(struct housekeeping *work);
void housekeeping_cancel(struct controller *c, int node);

/* For an event that reports a fact, which the group never refuses. */
static inline void dispatch_fact(struct controller *c, const struct group_event *event)
{
    (void)dispatch_event(c, event, nullptr);
}

static inline void settle_fact(struct controller *c, const struct group_event *event)
{
    (void)settle_event(c, event, nullptr);
}

/* The controller of one group: turns observations into actions.
 *
 *     world completion → observation → group_process_event → verdicts and guards of the policy
 *                      → proposal → group_process_event → effects → world, policy tasks
 *
 * The controller schedules probes and status checks, and executes the group's effects. It makes no
 * decisions: the group decides what is safe, and the policy what is desirable. It uses neither
 * libevent nor sockets, so the daemon and the simulator run the same code.
 *
 * The journal gets each change of a probe and, under the name CONTROLLER_STATUS_NAME, of the status
 * check. In between it gets one result of each probe every 10 s, for the charts of the web page. */
#pragma once

#include "base/error.h"
#include "engine/controller/readiness.h"
#include "engine/group/group.h"
#include "engine/policy/policy.h"
#include "engine/world.h"

#define CONTROLLER_STATUS_NAME "status" /* name of the status check; no probe may have it */
#define CONTROLLER_HOOK_MS     60000    /* total timeout for the hooks of one event */

struct controller;

/* Callback for a group's records: all that are not journaled, and also state transitions, ownership
 * grants and step results. `record` is valid only during the call. */
typedef void controller_record_fn(
    void *arg, const struct controller *controller, const struct group_record *record);

/* Return a journal record's message (in `text` or in the record itself), and its log level. */
#define CONTROLLER_RECORD_TEXT_MAX (2 * GROUP_TEXT_MAX)
const char *controller_format_record(
    const struct group *group, const struct group_record *record,
    char text[CONTROLLER_RECORD_TEXT_MAX]);
enum world_level controller_record_level(const struct group_record *record);
/* Returns the line of the policy's `health`, as "shop.lua:3", if that has caused this change of
 * state; else NULL. The reason for a move names its line itself. */
const char *controller_find_health_line(
    const struct controller *controller, const struct group_record *record);

struct controller_setup {
    struct group_memory memory; /* state recovered from the journal */
    struct policy *policy;      /* owned by the controller once created; also lists the nodes */
    struct world *world;        /* borrowed */
    struct servers *servers;    /* borrowed; shared with the other groups. NULL: there are none */
    bool shadow;                /* dry run (see group.h); `world` must then be read-only */
    bool held;           /* the policy begins no remediation or move before controller_assume */
    bool fencing_tokens; /* store the last epoch on each node as a fencing token */
    int64_t delay_ms;    /* delay before the first probes and status checks */
    /* Fraction (0 to 1) of its interval by which each probe is advanced once, so that the probes of
     * many groups don't coincide. The probes of a server take both values from its first group. */
    double phase;
    int64_t ready_every_ms;  /* period of one round of readiness checks; 0: disabled */
    int64_t drilled_ms;      /* wall time of the last successful planned move; 0: none */
    readiness_fact_fn *fact; /* runs the group-wide readiness checks; may be NULL */
    void *fact_arg;
    bool certificates;               /* the `fact` callback also checks certificate expiry */
    bool etcd;                       /* the `fact` callback also checks etcd's health */
    controller_record_fn *on_record; /* callback for group events; may be NULL */
    controller_record_fn *on_row;    /* gets each record for the journal, before `on_record` does */
    /* Called when an outage has begun or ended, of which no record may tell. May be NULL. */
    void (*on_outage)(void *arg, const struct controller *controller);
    void *record_arg;
    int64_t waited_ms; /* in a pool: pool_get_age_ms, which counts towards the policy's `settle` */
    /* In a pool: called with `record_arg` before a fence. True: another member is about to take the
     * group, so the fence is left to that one. Must not free the controller. NULL: no pool. */
    bool (*hands_over)(void *arg, const char *group);
    /* In a pool: called with `record_arg` before a power fence. YES: etcd would lose its majority
     * with the node. UNSURE: ask again in a moment. NULL: no pool. */
    enum group_answer (*needs_node)(void *arg, int node);
    /* In a pool: called with `record_arg` before a move of the policy. True: etcd has no room for
     * the next owner. NULL: no pool. */
    bool (*is_etcd_full)(void *arg);
    /* For the simulator, whose groups have no `servers` in common: merges the other groups' answers
     * from the node's server into `answers`. Gets `record_arg`. May be NULL. */
    void (*add_answers)(void *arg, int node, struct group_answers *answers);
    /* Returns a one-line group status for hooks, which the caller frees. May be NULL. */
    char *(*headline)(const struct controller *controller, struct world *world);
};

/* Creates the controller and its group, and starts the probes. */
struct controller *controller_new(const struct controller_setup *setup);

/* Cancels all running requests and frees the controller. The service keeps running. */
void controller_free(struct controller *controller);

/* Why another member of a pool should run the group at once. */
enum controller_obstacle {
    CONTROLLER_NO_OBSTACLE = 0,
    CONTROLLER_CUT_OFF,     /* no node answers, except perhaps the controller's own machine */
    CONTROLLER_BLIND_FENCE, /* likewise, and one of those nodes is about to be fenced */
    CONTROLLER_OWN_FENCE,   /* the controller's own machine must be fenced */
};
enum controller_obstacle controller_find_obstacle(const struct controller *controller);

/* Announces the floating address on the network now, by running the policy's probe.announce.
 * Returns BATON_REFUSED if there is no active node or no such probe. */
enum baton_err controller_announce_address(
    struct controller *controller, struct baton_error *error);

/* Updates the connection endpoint and fencing token directory of `node` from the configuration. */
void controller_set_endpoint(struct controller *controller, int node, const struct site *site);

/* Executes an operator's command. `node` may be GROUP_NOBODY. `by` names the requester ("root via
 * the command line"); `reason` may be NULL if the command needs none. May return BATON_REFUSED, or
 * BATON_ALREADY if the command asks for what is already so. */
enum baton_err controller_run_command(
    struct controller *controller, enum group_command command, int node, bool force, const char *by,
    const char *reason, struct baton_error *error);
/* Starts a maintenance of `node` that ends at `until_wall_ms` (0: only by a command). If the node
 * is already in maintenance, only the end time changes. */
enum baton_err controller_start_maintenance(
    struct controller *controller, int node, int64_t until_wall_ms, const char *by,
    const char *reason, struct baton_error *error);
/* Returns the refusal that a move or maintenance command would get now, or BATON_OK. Changes
 * nothing. `command` has only `u.operator`. */
enum baton_err controller_check_command(
    struct controller *controller, const struct group_event *command, struct baton_error *error);

/* For the simulator: applies group_assume, and ends `held`. */
void controller_assume(struct controller *controller, const struct group_assumption *assumption);

/* Schedule a drill for the wall time `at_ms`, or cancel it. The schedule survives a restart, and an
 * earlier drill replaces it. GROUP_CMD_DRILL (without node or force) starts a drill immediately. A
 * drill is a planned move to the best standby and back that measures both outages as a client sees
 * them, and ends with the notice DRILLED or DRILL_FAILED. */
enum baton_err controller_schedule_drill(
    struct controller *controller, int64_t at_ms, const char *by, const char *reason,
    struct baton_error *error);
enum baton_err controller_cancel_drill(
    struct controller *controller, const char *by, const char *reason, struct baton_error *error);

/* Returns the reason why a fence drill (a test failover that fences the active node) would be
 * refused, or writes the warning that the operator must see first; changes nothing.
 * GROUP_CMD_FENCE_DRILL takes the node whose reset the operator accepts, or GROUP_NOBODY for the
 * active one. */
#define CONTROLLER_WARNING_MAX 640
enum baton_err controller_preview_fence_drill(
    const struct controller *controller, char warning[CONTROLLER_WARNING_MAX],
    struct baton_error *error);

enum controller_drill_phase {
    CONTROLLER_DRILL_NONE = 0,
    CONTROLLER_DRILL_CHECKING,  /* checking that the standby responds, before anything stops */
    CONTROLLER_DRILL_OBSERVING, /* observing the service across a restart, and judging that */
    CONTROLLER_DRILL_OUTBOUND,  /* moving to the standby */
    CONTROLLER_DRILL_WAITING,   /* drill: on the standby, waiting to move back */
    CONTROLLER_DRILL_BACK,      /* moving back to the original node */
};
struct controller_drill {
    enum controller_drill_phase phase;
    bool fences;                      /* the drill's first move fences the active node */
    bool only_observes;               /* the drill ends before its moves */
    int home, away;                   /* original node and target of the current or last drill */
    int64_t took_ms[2], outage_ms[2]; /* duration and outage of both drill moves; -1: unknown */
    struct group_drills kept;         /* the scheduled drill, and the last result */
};
const struct controller_drill *controller_drill_state(const struct controller *controller);
/* Returns true during those steps of a drill that interrupt the service on purpose. */
bool controller_is_drill_interrupting(const struct controller *controller);
/* Returns true if a move or a drill is in progress. */
bool controller_is_busy(const struct controller *controller);

/* An alarm or all-clear from an external monitoring system, about a node or the service. Depending
 * on the policy it counts as a probe result (probe.alert), requests a move (`alerts`), or is only
 * noted. */
struct controller_alert {
    bool down;
    int node;         /* GROUP_NOBODY: the alarm is about the service */
    int64_t since_ms; /* wall time at which the reported state began; 0: unknown */
    const char *by;   /* the sender, e.g. "prometheus" */
    const char *name; /* the sender's name for the alarm; "" if it has only one */
    const char *text;
};

enum controller_alert_result {
    CONTROLLER_ALERT_NOTED = 0, /* "noted": the policy ignores alarms */
    CONTROLLER_ALERT_OBSERVED,  /* "observed": passed to an alert probe of the policy */
    CONTROLLER_ALERT_NOTHING,   /* "nothing": the alarm requires no action */
    CONTROLLER_ALERT_REFUSED,   /* "refused": e.g. the group is paused or blocked */
    CONTROLLER_ALERT_WAITS,     /* "waits": the requested move is not possible yet */
    CONTROLLER_ALERT_MOVES,     /* "moves": a move has begun */
};
const char *controller_alert_result_name(enum controller_alert_result end);

struct controller_alert_reply {
    enum controller_alert_result end;
    char text[3 * GROUP_TEXT_MAX];
};

void controller_handle_alert(
    struct controller *controller, const struct controller_alert *alert,
    struct controller_alert_reply *answer);

/* Replaces the policy, for the same nodes, and keeps the group's state. On BATON_OK the controller
 * frees the old policy and owns the new one; otherwise the caller still owns the new one. Returns
 * BATON_REFUSED during a move. With NULL the policy stays, and only its probes, readiness checks
 * and counts of remediations begin anew. */
enum baton_err controller_reload_policy(
    struct controller *controller, struct policy *policy, struct baton_error *error);

/* A probe's latest result. It is ignored if the probe is disabled in that node's role. */
struct controller_observation {
    int node, probe;
    enum group_outcome outcome;
    int64_t latency_us;
    double value;
    const char *detail;
    enum group_reply reply;
};
void controller_report_probe(
    struct controller *controller, const struct controller_observation *observation);

/* Sets a value of `group.kept` for a simulation; see policy_keep. */
enum baton_err controller_keep(
    struct controller *controller, const char *name, json_t *value, struct baton_error *error);

const struct group *controller_group(const struct controller *controller);
const struct policy *controller_policy(const struct controller *controller);

/* An interruption that Baton has planned is reported as "down" only if it lasts this long. */
#define CONTROLLER_PLANNED_OUTAGE_MS 10000
/* An operator's start or restart is an outage after this time, and so is reported in a minute. */
#define CONTROLLER_EXCUSED_MS 45000

/* Availability of the service, ordered from best to worst. */
enum controller_service_level {
    SERVICE_UP = 0,      /* all resources run on a node, and its requirements and probes pass */
    SERVICE_IN_DOUBT,    /* some health data is missing, old or contradictory */
    SERVICE_UNREACHABLE, /* no node is seen to serve, but an unreachable one may */
    SERVICE_DOWN,        /* the service is proven to be stopped or broken */
};

struct controller_service {
    enum controller_service_level level;
    int node;                     /* the node that is closest to serving, or GROUP_NOBODY */
    char why[2 * GROUP_TEXT_MAX]; /* reason for the service's health level; "" for SERVICE_UP */
    int failed_port;              /* if one port of the service fails while another works; or 0 */
};

/* Determines whether clients are being served; see service.c for the rule. */
void controller_assess_service(const struct controller *controller, struct controller_service *out);
/* Returns true between the events "down" and "up". */
bool controller_is_down(const struct controller *controller);

enum outage_bound {
    OUTAGE_AT_LEAST = 0, /* it may have begun before Baton could notice it */
    OUTAGE_ABOUT,
    OUTAGE_AT_MOST, /* it may have been more than a few seconds shorter */
    OUTAGE_PLAIN,   /* only for controller_format_outage: like ABOUT, but without that word */
};

/* A time in which clients are not served, whether that is planned or not. */
struct controller_outage {
    bool is_open;   /* the service is not yet up again */
    bool is_proven; /* it was stopped or broken, and not only unreachable */
    enum outage_bound bound;
    int64_t began_ms;   /* before the service is up: the controller's start, or the end of a stop */
    int64_t ended_ms;   /* when the service answered again; 0: it does not */
    int64_t earlier_ms; /* the sum of the proven outages that are closed */
    char cause[GROUP_TEXT_MAX]; /* "server02 rebooted"; "" if it is planned, or unknown */
    int node;                   /* the one that the cause names */
};

/* Returns the open outage, or else the last one. No report has another source. */
const struct controller_outage *controller_last_outage(const struct controller *controller);
/* Returns the length of all proven outages since the controller's start, in ms. It never falls. */
int64_t controller_sum_outages(const struct controller *controller);
/* Writes "about 8 s", "up to 24 s" or "less than 1 s", and returns `text`. Probes measure no less
 * than whole seconds. */
const char *controller_format_outage(
    int64_t outage_ms, enum outage_bound bound, char *text, size_t size);

/* Returns the node and time of a failback whose guard only waits for time to pass, or GROUP_NOBODY.
 */
int controller_find_failback(const struct controller *controller, int64_t *at_ms);
/* Returns the last failed start on `node`; NULL if there was none, or a start has since succeeded
 * on that node. The result is valid until the next event. */
const struct group_start_failure *controller_last_failed_start(
    const struct controller *controller, int node);

/* A hook that has failed, and has neither succeeded nor been removed since. */
struct controller_failed_hook {
    const char *name; /* "completed.d/50-update-dns", or a setting such as "on_gain" */
    const char *error;
    int node;        /* where the command of a setting has run; else GROUP_NOBODY */
    bool is_retried; /* Baton repeats the hook by itself */
    bool is_running; /* it is being repeated now */
};
typedef void controller_hook_fn(void *arg, const struct controller_failed_hook *hook);
void controller_list_failed_hooks(
    const struct controller *controller, controller_hook_fn *found, void *arg);
/* Runs a failed hook again. Returns BATON_NOT_FOUND if none has that name. */
enum baton_err controller_retry_hook(
    struct controller *controller, const char *name, struct baton_error *error);

/* Returns the readiness checks, which run in rotation except during a move; NULL if disabled. */
const struct readiness *controller_readiness(const struct controller *controller);
/* Returns true during a round of all checks at a faster pace: after a start, a move or a finding.
 */
bool controller_is_rechecking(const struct controller *controller);
/* Returns whether a drill has observed where the service keeps its data. GROUP_UNSURE: there is
 * nothing to observe, or the check has not run yet. */
enum group_answer controller_is_observed(const struct controller *controller);
/* Runs all readiness checks now, and accepts their results without a second run. */
void controller_check_readiness(struct controller *controller);
/* Sets the period of one round of readiness checks, and restarts the checks if it has changed. */
void controller_set_readiness_period(struct controller *controller, int64_t ready_every_ms);

/* Copies at most `max` results of the guards, and returns their total number. */
int controller_get_verdicts(
    const struct controller *controller, struct group_verdict *why, int max);

#define CONTROLLER_REFUSAL_MS 30000 /* for so long, a guard may delay a failover and be no hold */
constexpr size_t CONTROLLER_HOLD_TEXT_MAX = 3 * GROUP_TEXT_MAX;

/* Finds the hold that stands against the most urgent action that the policy wants: a failover, a
 * repair of the active node, or a planned move. All outputs show this one. */
bool controller_find_hold(const struct controller *controller, struct hold *hold);
/* Writes a sentence without its full stop. The hold's time counts from `now_ms`. */
void controller_format_hold(
    const struct controller *controller, const struct hold *hold, int64_t now_ms,
    char text[CONTROLLER_HOLD_TEXT_MAX]);

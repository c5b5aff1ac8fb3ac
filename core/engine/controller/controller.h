/* The controller of one group: the straight way from an observation to an action.
 *
 *     world completion → observation → group_step → verdicts and guards of the policy
 *                      → proposal → group_step → effects → world, policy tasks
 *
 * It owns the schedule of probes and looks, and carries out the group's effects. It
 * decides nothing: what is legal is the group's, what is wise the policy's. It knows no
 * libevent and no socket, so the daemon and the simulator run the same controller.
 *
 * The journal gets each change of a probe and, under the name CONTROLLER_STATUS_NAME, of the status
 * check. In between it gets one result of each probe every 10 s, for the charts of the web page.
 */
#ifndef BATON_ENGINE_CONTROLLER_CONTROLLER_H
#define BATON_ENGINE_CONTROLLER_CONTROLLER_H

#include "base/error.h"
#include "engine/controller/readiness.h"
#include "engine/group/group.h"
#include "engine/lease/protocol/client.h"
#include "engine/policy/policy.h"
#include "engine/world.h"

#define CONTROLLER_STATUS_NAME "status" /* no probe has this name: nodes have a field of it */
#define CONTROLLER_HOOK_MS     60000    /* for all hooks of a notice */

struct controller;

/* Something has happened. `news` is valid during the call. Each record that is not kept comes, and
 * of the others transitions, grants and the ends of steps. */
typedef void controller_news_fn(
    void *arg, const struct controller *controller, const struct group_record *news);

/* Its sentence, which is in `text` or in the record; and how bad it is. */
#define CONTROLLER_WORDS_MAX (2 * GROUP_TEXT_MAX)
const char *controller_words(
    const struct group *group, const struct group_record *record, char text[CONTROLLER_WORDS_MAX]);
enum world_level controller_level(const struct group_record *record);

struct controller_setup {
    struct group_memory memory; /* from the journal */
    struct policy *policy;      /* owned by the controller on success; its site has the nodes */
    struct world *world;        /* borrowed */
    bool shadow;                /* the group's, see group.h; the world must be a shadow too */
    bool fencing_tokens; /* the nodes are to remember the last epoch (engine/group/fencing_token.c)
                          */
    bool peers;          /* a Baton on every node */
    int self;            /* peers: the node of this Baton, which looks at no other */
    struct lease_times times; /* peers */
    uint32_t machine;         /* peers: as of lease_client_new */
    bool peer_consent;        /* peers: ask the others where the store is out of reach */
    bool guardian;            /* peers: there is one, and it is to be armed */
    int64_t delay_ms;         /* nothing is observed before this time has passed */
    double phase; /* once, each probe comes this part of its interval earlier, 0 to 1: so many
                     groups do not ask all at once */
    int64_t ready_every_ms;  /* all checks of readiness are made within that; 0: none is */
    int64_t drilled_ms;      /* wall time of the last planned move that ended well; 0: none */
    readiness_fact_fn *fact; /* what no node can say, but the drill; may be NULL */
    void *fact_arg;
    bool certificates;        /* `fact` also answers READINESS_CERTIFICATES */
    bool etcd;                /* `fact` also answers the facts of etcd */
    controller_news_fn *news; /* may be NULL */
    void *news_arg;
    /* For hooks: how the group stands, in one line that is then freed. May be NULL. */
    char *(*headline)(const struct controller *controller, struct world *world);
};

/* Make the group and start observing. */
struct controller *controller_new(const struct controller_setup *setup);

/* Cancels everything that runs; the service is not touched. */
void controller_free(struct controller *controller);

/* Tell the neighbours now where the floating address is, by the policy's probe of that name.
 * BATON_REFUSED where nobody has it, or the policy has none. */
#define CONTROLLER_ANNOUNCED "announced"
enum baton_err controller_announce(struct controller *controller, struct baton_error *error);

/* As group_set_endpoint. */
void controller_set_endpoint(struct controller *controller, int node, const struct site *site);

/* An operator's command. `node` may be GROUP_NOBODY. `by` says who ("root via socket"),
 * `reason` may be NULL where the command needs none. BATON_REFUSED says why not.
 *
 * Among peers a move or a maintenance that another node's Baton has to make, a pause and a resume
 * are passed on by the store. BATON_OK says then that it is on its way; what came of it is news
 * (ANSWER). */
enum baton_err controller_command(
    struct controller *controller, enum group_command command, int node, bool force, const char *by,
    const char *reason, struct baton_error *error);
/* GROUP_CMD_MAINTENANCE that ends by itself at `until_wall_ms`; 0: only by a command. For a node
 * that is in maintenance already this sets another end. */
enum baton_err controller_maintenance(
    struct controller *controller, int node, int64_t until_wall_ms, const char *by,
    const char *reason, struct baton_error *error);
/* Among peers only: `server` is gone for good, so that a new configuration is agreed without it. It
 * need not be in this node's configuration any more. Passed on as a pause is; BATON_REFUSED if
 * another command is on its way. */
enum baton_err controller_strike_out(
    struct controller *controller, const char *server, const char *by, const char *reason,
    struct baton_error *error);
/* Was such a command passed on, and not answered yet? */
bool controller_awaits_store(const struct controller *controller, enum group_command command);

/* GROUP_CMD_DRILL makes a drill at once: a planned move to the best standby and back, with the
 * outage of each measured as a client would see it. It takes no node and no force. How it ends is a
 * notice (DRILLED, DRILL_FAILED); here it is planned for a time, `at_ms` of the wall clock, which a
 * restart does not forget, or taken back. One that is made before takes its place. */
enum baton_err controller_plan_drill(
    struct controller *controller, int64_t at_ms, const char *by, const char *reason,
    struct baton_error *error);
enum baton_err controller_cancel_drill(
    struct controller *controller, const char *by, const char *reason, struct baton_error *error);

/* GROUP_CMD_FENCE_DRILL is a drill whose first move is made by the fence. Its node is the one whose
 * reset the operator accepts, or GROUP_NOBODY for whichever is active. This function returns its
 * refusal, or writes the warning that the operator must see first. It changes nothing. */
#define CONTROLLER_WARNING_MAX 640
enum baton_err controller_preview_fence_drill(
    const struct controller *controller, char warning[CONTROLLER_WARNING_MAX],
    struct baton_error *error);

enum controller_drill_phase {
    CONTROLLER_DRILL_NONE = 0,
    CONTROLLER_DRILL_CHECKING, /* does the standby answer, now? Nothing is stopped before */
    CONTROLLER_DRILL_THERE,    /* moved to the standby */
    CONTROLLER_DRILL_STAYS,    /* there, until the way back is clear */
    CONTROLLER_DRILL_BACK,     /* moved back */
};
struct controller_drill {
    enum controller_drill_phase phase;
    int home, away; /* the drill goes from `home` to `away`; if none runs, the last one did */
    int64_t took_ms[2], outage_ms[2]; /* of the moves that are over; -1: not known */
    struct group_drills kept;         /* what is planned, and how the last one ended */
};
const struct controller_drill *controller_drill(const struct controller *controller);
/* Is a plan or a drill under way? */
bool controller_is_busy(const struct controller *controller);

/* A monitoring system outside says that a node, or the service, is down, or that all is clear. What
 * it may bring about the policy says: it is one more observation (probe.alert), or wants a move
 * (`alerts`), or is only noted. */
struct controller_alert {
    bool down;
    int node;         /* or GROUP_NOBODY: it speaks of the service */
    int64_t since_ms; /* wall time since when it is so; 0: not known */
    const char *by;   /* who says it: "prometheus" … */
    const char *name; /* which alarm of theirs; "" where there is but one */
    const char *text;
};

enum controller_alerted {
    CONTROLLER_ALERT_NOTED = 0, /* "noted": the policy takes no alarms */
    CONTROLLER_ALERT_OBSERVED,  /* "observed": by a probe of the policy */
    CONTROLLER_ALERT_NOTHING,   /* "nothing": there is nothing to do for it */
    CONTROLLER_ALERT_REFUSED,   /* "refused": the group is paused, on hold … */
    CONTROLLER_ALERT_WAITS,     /* "waits": what it wants is not possible yet */
    CONTROLLER_ALERT_MOVES,     /* "moves": a move has begun */
};
const char *controller_alerted_name(enum controller_alerted end);

struct controller_alert_answer {
    enum controller_alerted end;
    char text[3 * GROUP_TEXT_MAX];
};

void controller_alert(
    struct controller *controller, const struct controller_alert *alert,
    struct controller_alert_answer *answer);

/* Another policy for the same nodes; the group's state stays. On BATON_OK the old policy
 * is freed and the new one owned; else the old one goes on and the new one is still the
 * caller's. BATON_REFUSED while a handover runs. */
enum baton_err controller_reload(
    struct controller *controller, struct policy *policy, struct baton_error *error);

/* The result of a probe, now. A probe that rests on the node is left out. */
struct controller_observation {
    int node, probe;
    enum group_outcome outcome;
    int64_t latency_us;
    double value;
    const char *detail;
};
void controller_observed(
    struct controller *controller, const struct controller_observation *observation);

const struct group *controller_group(const struct controller *controller);
const struct policy *controller_policy(const struct controller *controller);

/* Among peers: how the lease stands, for people; all zero without peers. Times are of the
 * world's clock, 0: never, or none. What the store says of the baton is in the group. */
struct controller_lease {
    int64_t sent_ms;       /* the last renewal that succeeded was sent then */
    int64_t answered_ms;   /* the store answered last, whatever it was */
    int64_t renewals;      /* that succeeded since the start */
    int64_t failures;      /* renewals that failed since the start */
    char store[128];       /* what answered the last one: its endpoint, as the detail says it */
    char store_error[256]; /* why the last one failed; "" where it succeeded */
    char refusal[256];     /* why the store takes nothing that is written; "": it does */
    bool asks_peers;       /* failsafe: it asks the others now */
    int64_t consent_ms;    /* when it last asked the others and all said yes */
    char peers_error[256]; /* why not all did; "" where they did */
    int64_t guard_ms;      /* the guardian is armed until then; 0: it is not */
    char guard_error[256]; /* why there is none that listens; "" where there is */
};
void controller_lease(const struct controller *controller, struct controller_lease *out);

/* Among peers: how well this node knows the others, for what is shown. No decision rests on it. */
struct controller_sight {
    int64_t current_ms;   /* When the store's news was last known to be current. */
    int64_t stale_ms;     /* Age of the store's last news if it is too old to trust, else 0. */
    int failsafe_owner;   /* Another node that keeps the baton by our consent, or GROUP_NOBODY. */
    int64_t asked_ago_ms; /* How long ago that node asked for it. */
    bool blind; /* Another node held the baton last, or may have, and we can't see if it serves. */
};
void controller_sight(const struct controller *controller, struct controller_sight *out);

/* An interruption that Baton has planned is reported as "down" only if it lasts this long. */
#define CONTROLLER_PLANNED_OUTAGE_MS 10000

/* From the best to the worst. */
enum controller_service_level {
    SERVICE_UP = 0,      /* all resources run on a node, and its requirements and probes pass */
    SERVICE_IN_DOUBT,    /* some evidence is missing, old or contradictory */
    SERVICE_UNREACHABLE, /* no node is seen to serve, but one that does not answer may */
    SERVICE_DOWN,        /* it is proven stopped or broken */
};

struct controller_service {
    enum controller_service_level level;
    int node;                     /* that comes closest to serving, or GROUP_NOBODY */
    char why[2 * GROUP_TEXT_MAX]; /* a sentence without its full stop; "" if it is up */
};

/* Do clients get an answer? service.c has the rule. */
void controller_service(const struct controller *controller, struct controller_service *out);
/* When clients were last served, or the controller started. */
int64_t controller_served_ms(const struct controller *controller);
/* The first resource on `node` that has failed, else is starting, else is stopping; or -1. */
int controller_unsettled_resource(const struct group *group, int node);
/* What the last status check said of a resource. Another peer reports that only for its unsettled
 * resource; "" for the others. */
const char *controller_resource_detail(const struct controller *controller, int node, int resource);
/* The last failed start on `node`; NULL if there was none, or a start has succeeded there since.
 * Valid until the next event. */
const struct group_start_failure *controller_start_failure(
    const struct controller *controller, int node);

const struct lease_client *controller_lease_client(
    const struct controller *controller); /* NULL without peers */

/* What a move would need: the checks of the policy, made one after another all the time, but not
 * while a plan runs. NULL: none are made. */
const struct readiness *controller_readiness(const struct controller *controller);
/* As of the set-up, from now on. */
void controller_ready_every(struct controller *controller, int64_t ready_every_ms);

/* Why does the group not move now? One verdict for each transition and node, as they
 * were at the last evaluation. Returns how many there are; fills at most `max`. */
struct controller_why {
    int node;
    enum fsm_state from, to;
    enum group_answer answer; /* the guard's */
    int64_t again_ms;
    char why[GROUP_TEXT_MAX];   /* the guard's reason */
    char legal[GROUP_TEXT_MAX]; /* empty, or what C has against it */
};
int controller_why(const struct controller *controller, struct controller_why *why, int max);

#endif

/* What the policy and the configuration lay down for a group, and what the journal remembers of it.
 */
#ifndef BATON_ENGINE_GROUP_RULES_H
#define BATON_ENGINE_GROUP_RULES_H

#include "base/names.h"
#include "base/site.h"
#include "engine/fsm/fsm.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define GROUP_NODES_MAX     SITE_NODES_MAX
#define GROUP_RESOURCES_MAX 96 /* 64 addresses and 32 others */
#define GROUP_PROBES_MAX    32
#define GROUP_ACTIONS_MAX   16 /* in one list of a policy */
#define GROUP_NAME_MAX      64
#define GROUP_TEXT_MAX      256
#define GROUP_MOVES_MAX     32
#define GROUP_EFFECTS_MAX   128
#define GROUP_DAY_MS        (24 * 3600 * INT64_C(1000))
#define GROUP_NOBODY        (-1)
#define GROUP_STRANGER      (-2) /* peers: the baton names a node that is not in our configuration */
#define GROUP_NEVER_MS      INT64_MAX
#define GROUP_ALERTS_MAX    1024                        /* of outside alarms that are told apart */
#define GROUP_ALERT_MS      (24 * 3600 * INT64_C(1000)) /* not heard again: it does not stand */
#define GROUP_WANTED_MS     (15 * 60 * INT64_C(1000))   /* what an alarm wants is tried so long */

/* No epoch, plan or record has a larger number: what says so was never given out, and one more must
 * be possible. */
#define GROUP_NUMBER_MAX (INT64_MAX / 2)

/* On which nodes a probe is made. On the others it rests: it has no outcome and no part
 * in the node's fitness. */
enum group_probe_on {
    GROUP_ON_ALL = 0,
    GROUP_ON_OWNER,  /* the node that owns the group, or is being started with it */
    GROUP_ON_OTHERS, /* all but the owner */
};

struct group_probe_rules {
    char name[GROUP_NAME_MAX];
    int rise;            /* so many ok in a row make it ok */
    int fall;            /* so many fail (or unknown) in a row make it fail (or unknown) */
    int64_t patience_ms; /* one that was waited for so long counts at once; 0: none does */
    bool external;       /* never made: monitoring systems say it, see controller_alert */
    bool heartbeat;      /* asks the node itself, often: where it fails, nothing there answers */
    bool answers;        /* the node itself is asked: where this is ok, it is there */
    bool own;            /* asks the service itself: where it fails, the owner does not serve */
    bool needed;         /* where it fails, the service can't be started */
    bool seldom;         /* made far less often than a look: nothing waits for it to fail */
    enum group_probe_on on;
};

struct group_action_rules {
    char name[GROUP_NAME_MAX];
    int64_t deadline_ms; /* for one attempt */
    int64_t retry_ms;    /* pause between attempts */
    int attempts;        /* at least 1 */
    bool clients_only;   /* a fence level that can't end the writes of a silent node */
};

struct group_remediation_rules {
    struct group_action_rules action;
    int attempts_max; /* within `within_ms`; then the policy may give the owner up */
    int64_t within_ms;
    bool on_any;      /* also on nodes that do not own the group */
    bool restarts;    /* it has no action: the engine repairs by the list of resources */
    bool requirement; /* it repairs a requirement, and starts no resource */
};

/* One resource of the group. The list is started first to last, and stopped last to first. */
struct group_resource_rules {
    char name[GROUP_NAME_MAX];
    char kind[GROUP_NAME_MAX / 2]; /* for people: "address", "unit" */
    /* As configured. 0: the timeout that its status reports, else 5 minutes. */
    int64_t start_timeout_ms, stop_timeout_ms;
    bool address;     /* if it is lost, it is put back without a restart */
    bool exclusive;   /* it must never run on two nodes; otherwise it makes no node "may run" */
    bool stops_first; /* it is stopped before all others, whatever its place in the list */
};

struct group_rules {
    int n_resources;
    struct group_resource_rules resource[GROUP_RESOURCES_MAX];
    int n_probes;
    struct group_probe_rules probe[GROUP_PROBES_MAX];
    int start_attempts; /* of a start that fails at once; at least 1 */
    int n_fences;
    struct group_action_rules fence[GROUP_ACTIONS_MAX]; /* the levels, in their order */
    int n_remediations;
    struct group_remediation_rules remediation[GROUP_ACTIONS_MAX];
    int self_fence;    /* the level, from 1, that waits for the lease of a watcher; 0: none */
    int drill_fence;   /* the first level, from 1, that resets or switches off a node; 0: none */
    bool stateless;    /* only addresses move, and there is no share: nothing has to recover */
    bool ask;          /* failover="ask" in the configuration */
    int64_t settle_ms; /* after start-up, before anything is started */
    int64_t status_deadline_ms; /* for one fresh look at whether a node serves */
    int status_fall;            /* so many looks in a row before an owner "does not serve" */
    bool alert_failover;        /* an alarm from outside wants a failover; else it is only noted */
    bool alert_failback;        /* an all-clear wants a failback; else it is only noted */
};

/* What is kept of drills: planned moves there and back (core/engine/controller/drill.c). */
enum group_drill {
    GROUP_DRILL_PLANNED = 0,
    GROUP_DRILL_CANCELLED, /* that one is not made */
    GROUP_DRILL_BEGAN,
    GROUP_DRILL_DONE,
    GROUP_DRILL_FAILED, /* not made, or not to its end */
};

struct group_drills {
    int64_t at_ms;            /* wall time of the one that is planned; 0: none is */
    char why[GROUP_TEXT_MAX]; /* who planned that one, and why */
    bool open;                /* one had begun and has not ended */
    int64_t last_ms;          /* wall time of the end of the last one; 0: there was none */
    bool done;                /* the last one went well */
    int64_t outage_ms[2];     /* clients had no answer for so long, there and back; -1: not known */
    char last[GROUP_TEXT_MAX];
};

/* The times of a node's maintenance, in ms since 1970, UTC. */
struct group_maintenance_wall {
    int64_t since_ms;
    int64_t until_ms;    /* it ends by itself then; 0: only by a command */
    int64_t reminded_ms; /* of the last reminder; 0: there was none */
};

/* An intent that has no end in the records. */
struct group_open_move {
    int kind; /* enum group_move_kind; 0: there is none */
    int64_t id;
    int target;
    bool by_operator;
};

/* May a node run a resource? It may, unless it is GROUP_CLEAR. The other values differ in the
 * evidence that clears it: see belief.c. Journals keep these numbers. */
enum group_belief {
    GROUP_NO_RECORD = 0,
    GROUP_MAY_RUN,   /* a resource was started or seen on it */
    GROUP_UNCHECKED, /* it was clear until a pause ended */
    GROUP_CLEAR,
};

enum group_answer {
    GROUP_UNSURE = 0,
    GROUP_YES,
    GROUP_NO
}; /* of a verdict or look */

/* The last start on a node that failed, for people. The controller keeps it. */
struct group_start_failure {
    char step[GROUP_NAME_MAX]; /* "start postfix"; "": there is no failure */
    char error[GROUP_TEXT_MAX];
    int64_t wall_ms;
};

/* What a group remembers over a restart: see memory.h. Times are ms since 1970, UTC; 0: never. */
struct group_memory {
    /* See lua/start_record.lua; NULL: there is none. The group ignores it. Whoever has loaded the
     * memory frees it with memory_free. */
    char *start_record;

    int64_t seq_max; /* highest record number; 0: there is no record */
    int64_t move_id_max;
    int64_t epoch;  /* the highest ever granted */
    uint64_t token; /* drawn at random for that grant; 0: not known */
    int owner;      /* node index, or GROUP_NOBODY */
    bool released;  /* nobody was granted the baton since `released_node` gave it up */
    int released_node;
    int64_t granted_wall_ms;
    bool forced; /* an operator chose `forced_node` although it was not healthy: override.c */
    int forced_node;
    bool paused;
    char paused_why[GROUP_TEXT_MAX]; /* "" if it is not known */
    enum group_belief belief[GROUP_NODES_MAX];
    uint32_t belief_scope[GROUP_NODES_MAX]; /* see struct group_node */
    struct group_open_move open;
    struct group_start_failure start_failure[GROUP_NODES_MAX];
    int n_moves;
    int64_t move_wall_ms[GROUP_MOVES_MAX]; /* unplanned handovers; the newest is the last */
    struct group_drills drills;
    char maintenance[GROUP_NODES_MAX][GROUP_TEXT_MAX]; /* see struct group_node */
    bool leaving[GROUP_NODES_MAX];                     /* that maintenance has not begun yet */
    struct group_maintenance_wall maintenance_wall[GROUP_NODES_MAX];
    bool has_token[GROUP_NODES_MAX];
    uint32_t
        token_endpoint[GROUP_NODES_MAX]; /* by which way it was told: see struct group_node_rules */
    uint32_t token_directory[GROUP_NODES_MAX]; /* where it keeps the token: see struct site */
    int64_t
        alert_wall_ms[GROUP_NODES_MAX + 1]; /* of the alarm that stands; the last: of the service */
};

struct group_setup {
    const struct site *site;         /* its name and its nodes are copied */
    const struct group_rules *rules; /* copied */
    struct group_memory memory;
    int64_t now_ms, wall_ms; /* the same moment by the group's clock, and by that of `memory` */
    bool shadow;             /* takes no action: something else moves the service */
    bool fencing_tokens;     /* the nodes remember the last epoch: see fencing_token.c */
    uint64_t token; /* fencing tokens: drawn at random, stands beside every epoch that is granted */
    bool peers;     /* there is a Baton on every node */
    bool watchdog;  /* peers: this machine is reset if its service can't be stopped in time */
    int self;       /* peers: the node of this Baton */
    int64_t kill_after_ms; /* peers: the time for a stop after the lease was lost */
    int64_t candidate_ms;  /* peers: how long a node leaves a free baton to each one before it */
    int64_t forgot_ms;     /* peers: for so long after the start no free baton is taken, because a
                              consent may be forgotten: one ttl with failsafe, else 0 */
};

#endif

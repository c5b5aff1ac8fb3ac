/* The simulated world: a virtual clock and a model of nodes behind the one door.
 *
 * Nothing here happens by itself. `sim_step` takes what is due next, in the order of its
 * time and then of its making, so the same seed and the same faults give the same bytes.
 *
 * The model. A *place* is the controller, the client, the gateway, the share's server, the
 * lease store or a node; between each two of them is a link, one for each direction. A node
 * is on, hung or off, has a clock, and has *things*: "address", "service" (or, where there
 * are several, "address:fd00::100" and "service:postfix"; the short name then means all of them),
 * "share", or whatever a policy names. An exec or address
 * request says in `effect` ("service:postfix.start", "address.delete") what it changes, and
 * in `asks` ("service.running", "address.up") what it wants to know; the part before the
 * last dot is the thing. Probes are answered by what the model says: a node that is off or
 * hung is silent, a service that is down refuses, one that hangs says nothing, the floating
 * address leads to the node that took it last. A port that a service of the node is well known for
 * (ports.c) is its alone; all others are every service's.
 *
 * A command takes effect at its end, and then its answer sets out: where only the way back is
 * cut it is done and nobody hears of it. It runs on when nobody waits any more. As in the live
 * world the node checks it: it does nothing after its last moment, by the node's uptime, and
 * starts nothing if a newer order was heard there. A node that hangs is a suspended virtual
 * machine: its uptime stands still, and the command ends when it goes on.
 *
 * A service has the life cycle of a systemd unit (lifecycle.c). Its start, stop and kill commands
 * return at once and may leave a job, which a status check shows (status.c). Each start is checked
 * against the invariant of exclusion.c.
 *
 * A node *serves* when it is on and not hung, any of its addresses is up (if the group has some)
 * and its services run (hung ones too: they may wake up). The *client* is served when it gets an
 * answer at every address over its link before it gives up: that is what outage means.
 *
 * Among peers there is a Baton on every node: each has a world of its own (`sim_instance_world`),
 * whose requests set out from its node, whose clock is that node's and drifts with it, and which
 * hangs or is killed by itself. The lease store is a place with a clock that is right; what is
 * asked of it goes over the link there, is done, and its answer sets out: so it may be done and
 * nobody hears of it. What the Batons ask each other goes over the links between their nodes. Each
 * node has a memory for the fencing token of a grant, which survives all but being forgotten.
 *
 * A guardian lives on each node beside its Baton and outlives it. At the moment until which it was
 * armed last it runs the stop list that it was armed with: it removes the addresses, cancels jobs
 * and stops. What is left then, or refuses to stop, is killed after `guard_ms`, the latest that the
 * lease allows. If something survives or the sync fails, it tries again. It hangs with its
 * node, and what was due then is due at once when that goes on. Where there is a watchdog, a node
 * that hangs is off so long after the guardian fed it last, as the real one would.
 *
 * The honest limit without a watchdog: a node that hangs for longer than its lease and then goes on
 * serves again until its guardian, due at once, is through; nothing that runs on a node can stop
 * that node from waking up. Where another one has taken over meanwhile, after the guardian was
 * due, two serve for up to `guard_ms`. That is counted in two_woken_ms, and not blamed; everything
 * beyond it is.
 *
 * Faults are data: one row for each kind says how it is written in a scenario, what lifts
 * it and what it does, so the scenarios, the explorer and the manual all have the same.
 */
#ifndef BATON_SIM_WORLD_SIM_H
#define BATON_SIM_WORLD_SIM_H

#include "base/error.h"
#include "engine/lease/lease.h"
#include "engine/world.h"

#define SIM_NODES_MAX        GROUP_NODES_MAX
#define SIM_THINGS_MAX       (7 + GROUP_RESOURCES_MAX)
#define SIM_NAME_MAX         64
#define SIM_SSH_PORT         22
#define SIM_WINRM_PORT       5986
#define SIM_WINRM_PLAIN_PORT 5985
#define SIM_HAND_MS          60000 /* so long what comes from outside goes unseen by who is awake */

/* A client gives up where an answer takes longer, or where more of its packets, or of those back,
 * are lost. */
#define SIM_CLIENT_PATIENCE_MS 10000
#define SIM_CLIENT_LOSS_MAX    0.5

/* ---- Places and links ------------------------------------------------------------------ */

enum sim_place {
    SIM_NOWHERE = -1,
    SIM_CONTROLLER = 0,
    SIM_CONTROLLER2, /* if two share the group; its clock is the first one's */
    SIM_CLIENT,
    SIM_GATEWAY, /* and all that lies behind it: ping hosts, names that are no node's */
    SIM_SHARE,   /* the server of the shared directory */
    SIM_STORE,   /* the lease store */
    SIM_NODE,    /* node i is place SIM_NODE + i */
};
#define SIM_PLACES    (SIM_NODE + SIM_NODES_MAX)
#define SIM_INSTANCES (SIM_NODES_MAX + 2)

struct sim_link { /* one direction */
    bool cut;
    double loss;      /* 0 to 1: a packet's chance; a lost one comes again a second later */
    int64_t delay_ms; /* more than usual */
};

/* ---- Faults ------------------------------------------------------------------------------ */

enum sim_fault_kind {
    SIM_CRASH = 0, /* of a node: off at once, all it ran is gone */
    SIM_HANG,      /* of a node or the controller: silent, keeps all it has */
    SIM_HANG_DISK, /* of a node: nobody can log in, no service does its work; the kernel answers */
    SIM_FILL_NODE_DISK, /* of a node: nothing can be written there, so no service does its work */
    SIM_REFUSE_LOGIN,   /* of a node: all else there goes on */
    SIM_REPLACE,        /* another machine answers under the name of a node */
    SIM_DELAY_WRITES,   /* of a node: its writes stay in its cache until a sync */
    SIM_SHUT_DOWN,      /* of a node: it runs the stop list, waits 10 s and is off */
    SIM_HANG_WATCHER,   /* of self-fencing: systemd's watchdog resets the node */
    SIM_RECOVER,        /* boots, or goes on where it hung; its disk and its login work */
    SIM_CRASH_SERVICE,
    SIM_HANG_SERVICE,  /* runs, takes connections, answers nothing */
    SIM_SLOW_SERVICE,  /* answers SIM_SLOW_SERVICE_MS later, whoever restarts it */
    SIM_JAM_SERVICE,   /* takes connections, answers nothing, whoever restarts it */
    SIM_BREAK_SERVICE, /* answers, and does no work, whoever restarts it: its disk is full */
    SIM_CRASH_LOOP,    /* crashes after each start, and the service manager restarts it */
    SIM_RECOVER_SERVICE,
    SIM_FAIL_UNIT,        /* the unit has failed, and its processes keep running */
    SIM_RUN_OUTSIDE_UNIT, /* started by hand: the unit is stopped, and only the port shows it */
    SIM_END_OUTSIDE_UNIT,
    SIM_REFUSE_STOP, /* its stop fails and it goes on running */
    SIM_REFUSE_START,
    SIM_SLOW_START,
    SIM_SLOW_STOP,
    SIM_QUEUE_START,  /* a start waits in the job queue */
    SIM_SURVIVE_STOP, /* its stop succeeds, and its processes keep running until a kill */
    SIM_SURVIVE_KILL,
    SIM_OBEY,
    SIM_BRING_UP, /* somebody's hand, or another program: a thing is up */
    SIM_BRING_DOWN,
    SIM_CUT, /* a link */
    SIM_LOSSY,
    SIM_SLOW,
    SIM_RESTORE_LINK,
    SIM_LOSE_SHARE, /* on one node or, with SIM_NOWHERE, for all */
    SIM_READ_ONLY_SHARE,
    SIM_RESTORE_SHARE,
    SIM_JUMP_CLOCK,   /* of a node or the controller, by `ms` */
    SIM_DRIFT_CLOCK,  /* by `value` parts per million from now on */
    SIM_ACTION_FAILS, /* requests with this effect do nothing and fail */
    SIM_ACTION_SLOW,
    SIM_ACTION_LATE,   /* the order arrives `ms` later, whether anybody waits for it or not */
    SIM_ACTION_TWICE,  /* the order arrives in time, and again `ms` later */
    SIM_ACTION_LIES,   /* reports success, does nothing */
    SIM_ACTION_DENIES, /* does it, reports failure */
    SIM_ACTION_WORKS,
    SIM_FENCE_FAILS,
    SIM_FENCE_LIES, /* reports success, the node goes on */
    SIM_FENCE_WORKS,
    SIM_VETO, /* a before-move hook says no */
    SIM_NO_VETO,
    SIM_STEAL_ADDRESS, /* another machine answers for the floating address */
    SIM_GIVE_ADDRESS_BACK,
    SIM_MISS_ADDRESS, /* when it moves next, the network learns it only when it is announced again
                       */
    SIM_FILL_DISK,    /* of the journal; of one node or, with SIM_NOWHERE, of all */
    SIM_FREE_DISK,
    SIM_POSTPONE, /* the answer that is due next comes `ms` later */
    /* among peers */
    SIM_HANG_BATON, /* of a node: its daemon is stopped by a signal, all else there goes on */
    SIM_RECOVER_BATON,
    SIM_KILL_GUARDIAN,      /* it is there again when its Baton wants something of it */
    SIM_LOSE_STORE,         /* it answers nobody; no lease runs out */
    SIM_RESTORE_STORE,      /* each lease has its whole time again, as after a new leader */
    SIM_RESTORE_STORE_LATE, /* or its time went on, and what is over is gone at once */
    SIM_ROLL_BACK_STORE,    /* to what it was before the last grant */
    SIM_FORGET_FENCING_TOKEN,
};
#define SIM_FAULTS          65
#define SIM_SLOW_SERVICE_MS 10000 /* as where a name server is dead */

struct sim_fault {
    enum sim_fault_kind kind;
    int place, other;        /* SIM_NOWHERE where there is none; LINK: both */
    bool one_way;            /* LINK: from `place` to `other` only */
    char what[SIM_NAME_MAX]; /* a thing, or an effect; "" for the only or any service */
    int times;               /* ACTION: so many requests; 0: all until it is lifted */
    int64_t ms;
    double value;
};

enum sim_shape {            /* how the fault is written: what it takes */
    SIM_SHAPE_NONE = 0,     /* veto() */
    SIM_SHAPE_NODE,         /* crash "server01" */
    SIM_SHAPE_SERVICE,      /* crash_service("server01"[, "postfix"]) */
    SIM_SHAPE_THING,        /* bring_up("server02", "address") */
    SIM_SHAPE_LINK,         /* cut("controller", "server01"[, { one_way = true }]) */
    SIM_SHAPE_LINK_VALUE,   /* lossy("client", "server01", 0.3[, { one_way = true }]) */
    SIM_SHAPE_SHARE,        /* lose_share() or lose_share "server01" */
    SIM_SHAPE_CLOCK,        /* jump_clock("server01", -3600) */
    SIM_SHAPE_ACTION,       /* action_fails("address.add"[, { on = "server02", times = 3 }]) */
    SIM_SHAPE_ACTION_TIME,  /* action_slow("service.start", 20[, { on = …, times = … }]) */
    SIM_SHAPE_TIME,         /* postpone(1.5) */
    SIM_SHAPE_JOURNAL,      /* fill_disk() or, among peers, fill_disk "server01" */
    SIM_SHAPE_ADDRESS,      /* steal_address() for all, or steal_address "fd00::100" */
    SIM_SHAPE_SERVICE_TIME, /* slow_start("server02", 45[, "postfix"]) */
};

struct sim_fault_row {
    enum sim_fault_kind kind;
    const char *name; /* in scenarios: "crash_service" */
    enum sim_shape shape;
    bool lifts;                    /* ends a fault and is none itself */
    enum sim_fault_kind lifted_by; /* of a fault: what ends it; its own kind: it is over as
                                      soon as it has happened */
    bool in_ms;                    /* its number is seconds, kept in `ms`; else in `value` */
    double least, most;            /* of its number, in the scenario's unit */
    const char *about;             /* one sentence, for people */
};
const struct sim_fault_row *sim_fault_row(enum sim_fault_kind kind);
/* Possible among peers only? */
bool sim_fault_wants_peers(enum sim_fault_kind kind);
/* Of those: does it strike the store, which controllers that share a group have, too? */
bool sim_fault_is_of_store(enum sim_fault_kind kind);

/* ---- The world --------------------------------------------------------------------------- */

enum sim_job { /* of the service manager; the thing is not up meanwhile */
    SIM_JOB_NONE = 0,
    SIM_JOB_QUEUED, /* a start waits, and no process exists yet */
    SIM_JOB_STARTING,
    SIM_JOB_STOPPING,
    SIM_JOB_LOOPING, /* a crash loop */
};

enum sim_hand { /* did a person start the thing, and has a status check reported it since? */
    SIM_HAND_NONE = 0,
    SIM_HAND_UNSEEN,
    SIM_HAND_SEEN,
};

#define SIM_ANY_VERSION (-1)

struct sim_thing {
    char name[SIM_NAME_MAX];
    bool up, hung;
    bool slow, broken, jammed; /* until that is lifted */
    bool crashed;              /* down by a fault: it comes up again when that is lifted */
    bool keeps_up, keeps_down; /* refuses to stop, to start */
    int64_t taken_ms;          /* when it came up last */
    enum sim_job job;
    int64_t job_ms;         /* when the job ends; LOOPING: when it began */
    bool orphaned, outside; /* it is up, but its unit has failed; or does not know of it */
    bool port_checked;      /* a status check has seen it listen */
    enum sim_hand hand;
    bool auto_restart; /* the service manager has begun its start, and no command */
    int64_t seen_ms;   /* SEEN: since when */
    int version;       /* of the commands that have started it: see edit_model.c */
    bool optional;     /* an edit has added or removed it */
    bool was_up;       /* on the machine that has lost the node's name */
    uint8_t copy;      /* of a replicated disk: see replica.c */
    /* Faults that are in force: */
    int64_t start_ms, stop_ms, queue_ms;
    bool survives_stop, survives_kill, loops;
};
/* True if the thing has neither a process nor a job. */
bool sim_is_stopped(const struct sim_thing *thing);
/* False for a replicated disk whose copy on this node is stale, or can't be known not to be. */
bool sim_copy_is_current(const struct sim_thing *thing);

struct sim_resource { /* see sim_declare_resource */
    char thing[SIM_NAME_MAX];
    int port;
    bool exclusive;
};

struct sim_address {
    char ip[GROUP_NAME_MAX];  /* without prefix length */
    char thing[SIM_NAME_MAX]; /* a node has the address while this thing is up there */
    bool stolen;              /* another machine answers for it */
    bool will_miss, missed;   /* the network misses its next move; it has missed the last one */
};

enum sim_share {
    SIM_SHARE_OK = 0,
    SIM_SHARE_READ_ONLY,
    SIM_SHARE_GONE
};

enum sim_system {
    SIM_ANY_SYSTEM = 0,
    SIM_LINUX,
    SIM_WINDOWS
};

struct sim_watcher { /* of self-fencing: see watcher.c */
    int64_t grant;   /* 0: it is not armed */
    int64_t lease_ms, watchdog_ms;
    int64_t echoed_ms, share_ms; /* of the last renewal by the controller, and by the share */
    bool renews;                 /* the share renews the lease now */
    bool was_seen;               /* the controller's last answer has shown it as armed */
    int64_t hung_ms;             /* since when it hangs; 0: it does not */
    int64_t stop_ms;             /* its orderly stop begins or continues then; 0: never */
    bool stopping;               /* as the files of these names in lua/scripts/watcher/common.sh */
    bool kills;                  /* on Windows: its lease has ended */
    bool died_unseen;            /* on Windows: it is dead, and the controller can't know that */
    int64_t barred_ms;
    int64_t kill_ms;      /* the orderly stop kills from then on */
    int64_t last_created; /* the newest grant on the share */
    int64_t attempt;      /* all grants below this number are revoked */
    int64_t drilled;      /* all grants below this number get no orderly stop */
};

/* The names of the fence levels that work only on a node which its neighbours don't hear. */
#define SIM_LEVEL_ARP   "ARP silence"
#define SIM_LEVEL_SHARE "cut off the share"

struct sim_node {
    char name[GROUP_NAME_MAX], address[GROUP_NAME_MAX];
    bool on, hung;
    int boots;
    bool disk_hangs, disk_full, locked; /* until it recovers; locked: it refuses the login */
    enum sim_share share;
    enum sim_system system;    /* a program of the other system fails on it */
    bool delays_writes, dirty; /* dirty: it has writes that have not reached the share yet */
    bool share_cut;            /* the file server drops its packets, also after a reboot */
    bool unheard; /* it had an address, and no answer reached the node that asked for that */
    bool excused; /* see sim_excuse */
    bool shuts_down, stopped_at_shutdown;
    bool reboots;     /* it boots 20 s after its shutdown has ended */
    int64_t off_ms;   /* when its shutdown ends; GROUP_NEVER_MS while the stop list runs */
    int64_t clock_ms; /* ahead of true time, as of clock_at_ms */
    int64_t clock_at_ms;
    double drift_ppm;
    struct world_fencing_token fencing_token;
    struct sim_watcher watcher;
    int64_t newest_order;             /* that it has heard since it booted */
    int64_t hung_at_ms, suspended_ms; /* when it began to hang last; how long it hung before */
    struct {                          /* the machine that had this name before; nobody reaches it */
        bool exists, serves;
        struct world_fencing_token fencing_token;
    } old;
    int64_t jumped_ms; /* what its clock has jumped by, in all: its monotonic clock has not */
    int n_things;
    struct sim_thing thing[SIM_THINGS_MAX];
};

/* What happened in the world, for whoever writes it down. Valid during the call. A sleep, a
 * WATCH and a LISTEN are no requests here. Whoever is told changes nothing in the world. */
enum sim_trace_kind {
    SIM_TRACE_LOG = 0, /* a line of the daemon's log */
    SIM_TRACE_REQUEST, /* a request was made */
    SIM_TRACE_ANSWER,  /* a request has ended, with what came of it */
    SIM_TRACE_OBSERVED,
    SIM_TRACE_RECORD, /* records became durable */
    SIM_TRACE_FAULT,
    SIM_TRACE_CHANGE,      /* a thing of a node came up or went down, by whatever cause */
    SIM_TRACE_SERVED,      /* who serves, or whether the client is served, is not as before */
    SIM_TRACE_GUARD,       /* the guardian of the node begins to stop it (`up`), or is through */
    SIM_TRACE_SELF_FENCED, /* the lease of its watcher has ended; `up`: late, after a hang */
    SIM_TRACE_RESET, /* the watchdog has switched the node off: whoever drives the world kills its
                      Baton before the next step */
};
struct sim_trace {
    enum sim_trace_kind kind;
    int place; /* LOG, REQUEST, ANSWER, OBSERVED, RECORD: of the Baton whose it is; as for
                * sim_instance_world
                */
    int node;  /* or GROUP_NOBODY */
    const struct world_log *log;       /* LOG */
    uint64_t request;                  /* REQUEST, ANSWER: its number */
    const struct world_request *asked; /* REQUEST */
    const struct world_result *answer; /* ANSWER */
    const char *effect;                /* ANSWER: what it changed, whatever it says of itself;
                                          NULL: nothing */
    const char *probe;                 /* OBSERVED */
    enum group_outcome outcome;        /* OBSERVED */
    const char *detail;                /* OBSERVED */
    const struct group_record *record; /* RECORD */
    int n_records;                     /* RECORD */
    const struct sim_fault *fault;     /* FAULT */
    const char *thing;                 /* CHANGE */
    bool up;                           /* CHANGE */
};
typedef void sim_trace_fn(void *arg, const struct sim_trace *trace);

/* A Baton in this world: the one controller, or among peers the one on a node. */
struct sim_instance {
    struct world world; /* first: a struct world * is a struct sim_instance * */
    struct sim *sim;
    int place;       /* SIM_CONTROLLER, or SIM_NODE + i: the Baton of node i */
    bool hung;       /* its machine is: answers wait until it goes on */
    bool stopped;    /* it alone is, by a signal: likewise; what it has begun runs on */
    bool killed;     /* and no new daemon has asked for anything */
    bool disk_full;  /* of its journal */
    int64_t away_ms; /* since when it is hung or stopped, or among peers killed, if it is */
    int64_t records; /* written */
};

struct sim {
    int64_t now_ms; /* true time; what an instance calls now is world_now_ms of its world */
    struct sim_instance instance[SIM_INSTANCES]; /* the controller's, each node's, controller2's */
    bool peers;                                  /* there is a daemon on every node */
    bool shared;                                 /* two controllers share the group */
    int monitor; /* not among peers: the place of the controller that took the group last */
    int64_t
        guard_ms; /* how long a guardian takes to stop; sim_set_peers sets it to the most it may */
    int n_nodes;
    struct sim_node node[SIM_NODES_MAX];
    struct sim_link link[SIM_PLACES][SIM_PLACES]; /* [from][to] */
    int home;        /* node on which the controller runs; GROUP_NOBODY: its own.
                        Who drives the world kills the daemon when it is off. */
    int n_addresses; /* floating ones */
    struct sim_address address[SITE_ADDRESSES_MAX];
    char gateway[GROUP_NAME_MAX];
    int ssh_port;                         /* what answers there is the node, not a service, as at
                                             the usual ports of ssh and WinRM */
    int64_t exec_ms, probe_ms, record_ms; /* how long things take when nothing is wrong */
    int64_t clock_ms, clock_at_ms;        /* the controller's own clock, as a node's */
    double drift_ppm;
    bool unchecked; /* nodes carry out every order, however late: for tests of the explorer */
    bool veto;
    bool has_share, has_replica;
    int64_t job_ended_ms; /* when a node last finished a job or a shutdown */
    bool beyond_watcher;  /* a Windows node counts as fenced, but its watcher has failed */
    bool hears_nodes;     /* a fence relies on ARP, so the nodes' own answers are modelled */
    bool no_fence_hook;   /* the hooks fence and fence-status fail: there is no program */
    struct {              /* the first start that broke the invariant of exclusion.c */
        int64_t at_ms;    /* -1: none did */
        char text[GROUP_TEXT_MAX * 2];
    } unsafe;
    enum sim_fault_kind fence; /* SIM_FENCE_WORKS, _FAILS or _LIES */
    sim_trace_fn *on_trace;    /* may be NULL */
    void *on_trace_arg;
    struct {         /* kept at every change of the model; `sim_account` brings it up to now */
        int running; /* nodes that serve now */
        bool client; /* is the client served? */
        int64_t since_ms;
        int64_t outage_ms, outage_longest_ms; /* since sim_account_from */
        int64_t two_ms;                       /* two nodes or more served at once, in all */
        int64_t two_blamed_ms; /* the part of two_ms that a command caused, and not a person or the
                                  start of the story */
        int64_t two_woken_ms;  /* two served because one woke up after its lease, until its guardian
                                  was through: see above. Neither blamed nor avoidable */
        int64_t two_first_ms;  /* when that first began; -1: never */
        int64_t unserved_ms;   /* since when the client is not served, if it isn't */
    } count;
    struct sim_queue *queue;                    /* what is due */
    struct sim_store *store;                    /* the lease store */
    struct sim_inside *inside;                  /* what is nobody else's */
    struct sim_injected_fault *injected_faults; /* ACTION faults that are in force */
    int n_injected;
    uint64_t random_state;
    int64_t steps; /* events taken, in all */
    int64_t stuck; /* events taken since the clock last moved */
    /* For tests: lines of log with virtual time. Not kept unless trace_on. */
    bool trace_on;
    char *trace;
    size_t trace_len, trace_size;
    enum world_level trace_level; /* lines below it are not kept */
};

struct sim *sim_new(uint64_t seed);
void sim_free(struct sim *sim);

/* NULL where there are too many. Names are copied. */
struct sim_node *sim_add_node(struct sim *sim, const char *name, const char *address);

/* A floating address, with or without its prefix length. `apart`: it comes and goes by itself, as
 * the thing "address:IP"; else it does so with all others, as "address". */
void sim_add_address(struct sim *sim, const char *ip, bool apart);
bool sim_is_address(const char *thing);

/* The thing of that name; made (down) if the node doesn't have it yet. NULL: too many.
 * Who changes it calls sim_changed after. */
struct sim_thing *sim_thing(struct sim_node *node, const char *name);
/* The model was changed from outside: count anew who serves. */
void sim_changed(struct sim *sim);

/* A thing that a policy's start brings up ("address", "service:postfix"): it is up where the
 * service is, and down on a node that booted. All others are up on every node, and come up
 * with it. To be said before the first request; a thing that no one named is made then. */
void sim_moves_with_baton(struct sim *sim, const char *thing);
/* Declares a resource's thing: the port at which it listens (0: not known), and whether it must
 * never run on two nodes. A thing that is not declared is exclusive. */
void sim_declare_resource(struct sim *sim, const char *thing, int port, bool exclusive);
/* From now on, requests may have the commands of another version. */
void sim_edit_commands(struct sim *sim);
/* A policy was loaded again, and may have other resources. New ones are down on all nodes. */
void sim_edit_resources(struct sim *sim, const struct sim_resource *resource, int count);
/* A person or a fence has reported the node as stopped. Whatever runs on the node is not Baton's
 * fault, until the node boots or Baton starts something there. */
void sim_excuse(struct sim *sim, int node);
/* An effect that an action of the policy declares: faults may name it, and its thing. */
void sim_declares(struct sim *sim, const char *effect);
/* Is a thing missing on the node that the policy only requires, and can't start? */
bool sim_lacks_requirement(const struct sim *sim, int node);
/* This node serves at the start. More than one call: several serve. */
void sim_serves_at_start(struct sim *sim, int node);

/* Among peers: the times that the store and the guardians go by. To be said before the first
 * request. The store's own clock is true time. */
struct sim_peers {
    struct lease_times times;
    bool guardian;     /* there is one on each node */
    bool peer_consent; /* the Batons answer each other */
};
/* The times are taken as they are, checked or not. */
void sim_set_peers(struct sim *sim, const struct sim_peers *peers);
/* The store has `total` members, of which `on_node[i]` run on node i. It is lost while no majority
 * of them runs, and to whoever is cut off from a majority. Until this is called none is on a node.
 */
void sim_place_store(struct sim *sim, int total, const int on_node[SIM_NODES_MAX]);
/* The world of a daemon: SIM_CONTROLLER, SIM_CONTROLLER2, or among peers SIM_NODE + i. Its requests
 * set out from there; among peers it acts on its own node only, and all its times are of that
 * node's clock. */
struct world *sim_instance_world(struct sim *sim, int place);
/* Another number for each place, and after each boot there. Never 0. */
uint32_t sim_machine(const struct sim *sim, int place);
/* Does the Baton there hang, alone or with its machine? Then it answers nobody. */
bool sim_hangs(const struct sim *sim, int place);

/* Place of that name: "controller", "client", "gateway", "share", "store" or a node's;
 * SIM_NOWHERE if there is none. And the other way round. */
int sim_find_place(const struct sim *sim, const char *name);
const char *sim_place_name(const struct sim *sim, int place);

/* Let a fault happen, or lift one, now. BATON_INVALID where it can't be: says what there
 * is instead. */
enum baton_err sim_inject(
    struct sim *sim, const struct sim_fault *fault, struct baton_error *error);
/* As a scenario writes it: `cut("controller", "server01", { one_way = true })`. */
void sim_fault_print(const struct sim *sim, const struct sim_fault *fault, char *text, size_t size);
/* In words: "the link from controller to server01 is cut". */
void sim_fault_describe(
    const struct sim *sim, const struct sim_fault *fault, char *text, size_t size);

/* When the next event is due, GROUP_NEVER_MS if nothing is. */
int64_t sim_due_ms(const struct sim *sim);
/* Let the clock go to the next event and take it. False, and nothing done, where there is
 * none before or at `until_ms`. */
bool sim_step(struct sim *sim, int64_t until_ms);
/* All of them, and then the clock to `until_ms`. */
void sim_run(struct sim *sim, int64_t until_ms);

/* Bring the counts up to now. sim_account_from forgets outage until now: start-up, during
 * which nobody expects service, is not counted. */
void sim_account(struct sim *sim);
void sim_account_from(struct sim *sim);
/* Does this node serve, in truth? */
bool sim_serves(const struct sim *sim, int node);
/* Is an order on its way that its node would still carry out, though nobody waits for it? */
bool sim_has_late_order(const struct sim *sim);
/* True while a node works on a job or shuts down. */
bool sim_has_job(const struct sim *sim);
/* SIM_ROLL_BACK_STORE goes back to what the store has now. Among peers each grant does this. */
void sim_back_up_store(struct sim *sim);
/* Is `place` cut off from the nodes that have a majority of the store's members? */
bool sim_store_is_cut_off(const struct sim *sim, int place);
/* Rises with each change of a key. */
int64_t sim_store_revision(const struct sim *sim);
/* The lease store answers nobody. */
bool sim_store_is_lost(const struct sim *sim);
/* Among peers: the guardian of this node was killed, and no other one is armed yet: until then
 * nothing stops the service where its Baton can't. */
bool sim_guardian_is_dead(const struct sim *sim, int node);
/* Among peers: whom the lease store names as the owner now, in truth, whoever can reach it; and
 * the epoch of the last grant in it, which may be NULL. GROUP_NOBODY where nobody has the baton or
 * all in the store is lost. */
int sim_owner(const struct sim *sim, int64_t *epoch);

/* The daemon is killed: nothing that it waits for is answered any more. Requests under way
 * take effect on the nodes all the same; records not durable yet are lost, unless
 * `keep_records`: then they are durable now. The caller frees the controller before the next
 * sim_step, and what that still hands to the journal is lost too; the next request is the
 * new daemon's. What waits for a record hears at the next step, or by sim_free, that it
 * failed, and can free what it holds. */
void sim_kill(struct sim *sim, int place, bool keep_records);
/* What waits for a record of the daemon that was killed there hears now what came of it. */
void sim_end_records(struct sim *sim, int place);

/* A hash of the model without the clock: what a node is and has, links, faults in force, and
 * what is under way, by how long it still takes. Equal for worlds that go on alike. */
uint64_t sim_digest(const struct sim *sim);
/* For a digest: what the number of a lease, or a revision, stands for in the store now. `arg` is
 * the sim. */
uint64_t sim_name_lease(const void *arg, int64_t lease);
uint64_t sim_name_revision(const void *arg, int64_t revision);

/* Add a line of the story to the trace. */
void sim_say(struct sim *sim, const char *format, ...) __attribute__((format(printf, 2, 3)));

#endif

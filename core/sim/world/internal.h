/* What the files of core/sim/world know of one another; nobody else includes it.
 *
 *   sim.c           life and time
 *   instance.c      each daemon's struct world: its calls, its clock, hanging and being killed
 *   queue.c         what is due, by time and then by number
 *   model.c         places, links, nodes and their things
 *   availability.c  who serves, and for how long nobody or too many did
 *   sim_request.c   a request is made: where it goes, and what it finds there
 *   ports.c         which service of a node a request finds at a port
 *   sim_response.c  what it meets on its way, and what its answer says
 *   exec.c          what a command, an address request or a hook does to a node
 *   lifecycle.c     jobs, surviving processes, cached writes and the shutdown of a node
 *   watcher.c       self-fencing
 *   status.c        the answer to a status check
 *   exclusion.c     the invariant that each start is checked against
 *   fault.c         the one table of faults; is one possible here and now?
 *   fault_apply.c   what each does
 *   store.c         the lease store: keys, values, leases and a watch
 *   consent.c       what the Batons of the nodes ask each other
 *   guardian.c      the guardian and the watchdog of each node, and its fencing token
 *   fault_text.c    faults as a scenario writes them and in words
 *   digest.c        a hash of all that decides how it goes on
 *   peers_digest.c  a hash of what there is among peers only
 */
#ifndef BATON_SIM_WORLD_INTERNAL_H
#define BATON_SIM_WORLD_INTERNAL_H

#include "sim/world/sim.h"

#define SIM_WORDS_MAX           96 /* "service:postfix.start" */
#define SIM_INJECTED_FAULTS_MAX 32
#define SIM_MOVES_MAX           (SIM_THINGS_MAX * 2)
#define SIM_KNOWN_MAX           (SIM_THINGS_MAX * 2)
#define SIM_WALL_MS             INT64_C(1767225600000) /* 2026-01-01T00:00:00Z, at time 0 */

/* ---- queue.c ----------------------------------------------------------------------------- */

enum event_kind {
    EVENT_SLEEP = 0,
    EVENT_PROBE, /* tcp, mail, http */
    EVENT_EXEC,
    EVENT_ADDRESS,
    EVENT_HOOK,
    EVENT_RECORD,
    EVENT_STORE,
    EVENT_PEER,
    EVENT_FENCING_TOKEN,
    EVENT_GUARD,
    /* no requests: */
    EVENT_EXPIRE,   /* a lease in the store runs out */
    EVENT_GUARDIAN, /* a guardian begins to stop the service, or is through */
    EVENT_WATCHDOG, /* a watchdog was not fed */
};

enum event_phase {
    PHASE_FREE = 0,
    PHASE_WORKS,   /* due: it does what it does, and the answer sets out */
    PHASE_ANSWERS, /* due: the answer is there */
    PHASE_WAITS, /* for what others do; due: its time is up. TCP: a connection that is held open */
};

/* How it ends. Texts are made of it when they are wanted. */
enum event_end {
    END_DONE = 0,
    END_ANSWERED,
    END_STATUS,  /* an HTTP status, in `code` */
    END_REFUSED, /* nobody listens at the port */
    END_BROKEN,  /* it answers, and does no work */
    END_LET_GO,  /* a connection was held open, and the service ended it */
    END_SILENT,  /* no answer until the deadline */
    END_LATE,    /* it came too late */
    END_NO,      /* what was asked is not so */
    END_REFUSES, /* the thing refuses to stop or start */
    END_FAILS,   /* a spell */
    END_CLOCK,   /* the node's clock, in `value` */
    END_VETO,
    END_UNFENCED,
    END_NO_HOOK,
    END_NO_PROGRAM, /* the command is for the other operating system */
    END_LOCKED,     /* the login was refused */
    END_VOID,       /* the node refused the request, because of its deadline */
    END_SUPERSEDED, /* or because of a newer operation */
    END_POWERED,
    END_THERE, /* an address */
    END_NOT_THERE,
    END_NOT_OURS, /* among peers: of another node */
    END_SAID,     /* the answer is yes, and the detail is its text */
    END_SAID_NO,  /* the answer is no, and the detail is its text */
    END_UNASKED,  /* it could not be asked, and the detail says why */
};

/* What only few events carry. */
struct event_more {
    char words[SIM_WORDS_MAX];                /* effect or question */
    int version;                              /* of its command */
    char *text;                               /* HTTP: the body; ADDRESS: "10.9.0.100/24 … eth0" */
    char *out;                                /* a status check: its output; `text` has its items */
    uint8_t reported[SIM_THINGS_MAX / 8 + 1]; /* a bit for each hand-started thing in a status */
    struct group_record *record;
    int n_records;
    int64_t seq;
    struct kv_call *call;                     /* STORE */
    struct kv_answer answer;                  /* STORE */
    struct peer_talk *talk;                   /* PEER */
    struct world_fencing_token fencing_token; /* FENCING_TOKEN */
};

struct event {
    uint64_t number; /* of the request; its low bits are the place in the table */
    int64_t at_ms, began_ms, deadline_ms;
    union {
        world_done_fn *done;
        world_recorded_fn *recorded;
    } u;
    void *arg;
    struct event_more *more;
    int64_t value;      /* END_CLOCK: the clock; PROBE that holds, or is taken: its port */
    int64_t late_ms;    /* POSTPONE: the answer sets out so much later */
    int64_t order;      /* as in its request */
    int64_t arrives_ms; /* at its node */
    int64_t last_ms;    /* its last moment, in the uptime of its node; 0: it has none */
    int heap_at;        /* -1: not in the heap */
    int next;           /* free: the next free one */
    int16_t code;       /* exit code, status; -1: none */
    int8_t instance; /* whose request or records it is: its place in sim->instance. Of no request:
                    of which node's clock it is, or 0 */
    int8_t from;     /* the place that asked */
    int8_t to;       /* the place that is asked */
    int8_t node;     /* the node that it is about, or GROUP_NOBODY */
    uint8_t kind, phase, end;
    uint8_t injected; /* enum sim_fault_kind of it, or 0 for none: SIM_CRASH is no spell */
    uint8_t op;       /* of the kind: enum world_address_op, event_hook, kv_call_kind … */
    bool asks;        /* EXEC: `words` is a question */
    bool foreign;     /* EXEC: the program is for the other operating system */
    bool starts;      /* as in its request */
    bool effect;      /* something is still to be changed on the node */
    bool applied;     /* the effect has taken place; RECORD: it is durable */
    bool lost;   /* RECORD: not written, the daemon was killed; an order: its machine went off */
    bool held;   /* due while its Baton hung: waits until that goes on */
    bool parked; /* likewise, its node */
    bool holds;  /* PROBE: the connection stays open */
    bool taken;  /* PROBE: the connection is taken by a service that hangs */
};

enum event_hook {
    HOOK_OTHER = 0,
    HOOK_VETO,
    HOOK_FENCE,
    HOOK_STATUS
};

struct due {
    int64_t at_ms;
    uint64_t order;
    int event;
};

struct sim_queue {
    struct due *heap;
    struct event *event;
    int n_due, n_events, size;
    int free; /* the first free event; -1: none */
    uint64_t made, order;
};

void queue_start(struct sim *sim);
void queue_stop(struct sim *sim);
/* A new event, all zero but its number; it is not due before `queue_put`. The pointer holds
 * until the next one is made. */
struct event *queue_new(struct sim *sim);
void queue_put(struct sim *sim, struct event *event, int64_t at_ms);
void queue_take(struct sim *sim, struct event *event); /* out of the heap again */
void queue_free(struct sim *sim, struct event *event); /* with all it has */
/* An event by its number: it comes no more, and the number is 0. */
void queue_stop_timer(struct sim *sim, uint64_t *timer);
struct event *queue_find(struct sim *sim, uint64_t number);
struct event *queue_first(const struct sim *sim); /* NULL: nothing is due */
struct event_more *queue_more(struct event *event, const char *words);
void queue_drop_more(struct event *event); /* and all that hangs on it */
/* Nobody's request, and not freed with a Baton. */
static inline bool queue_is_nobodys(const struct event *event)
{
    return event->kind >= EVENT_EXPIRE;
}

/* ---- edit_model.c ------------------------------------------------------------------------ */

/* Removes "#N" from `words` and returns N; 0 if there is none. */
int edit_model_cut_version(char *words);
/* Is something of the thing there that commands of this version don't know? */
bool edit_model_hides(const struct sim_thing *thing, int version);
/* A service that was added or removed is not missed while another one runs on the node. */
bool edit_model_is_spare(const struct sim_node *node, const struct sim_thing *thing);

/* ---- replica.c --------------------------------------------------------------------------- */

/* Is it the thing of a replicated disk? */
bool replica_is(const char *thing);
/* Does this primary wait for its handler, so that nothing is written? */
bool replica_is_suspended(const struct sim *sim, const struct sim_thing *thing);
/* True if DRBD refuses the start of this thing, or lets it wait for the handler. */
bool replica_holds_back(struct sim *sim, struct sim_thing *thing);
/* Connects the copies if they can reach each other. */
void replica_update(struct sim *sim);
/* Answers or carries out a request about a copy. False if it is none. */
bool replica_serve(struct sim *sim, struct event *event);

/* ---- model.c ----------------------------------------------------------------------------- */

enum serve_cause { /* of a change */
    SERVE_BY_START = 0,
    SERVE_BY_FAULT, /* or what lifts one */
    SERVE_BY_HAND,
    SERVE_BY_COMMAND,
};

struct sim_injected_fault { /* an ACTION fault that is in force */
    enum sim_fault_kind kind;
    int node; /* or GROUP_NOBODY: any */
    int times;
    int64_t ms;
    char effect[SIM_WORDS_MAX];
};

enum serve_blame {
    BLAME_NONE = 0,
    BLAME_UNLESS_WOKEN, /* two serve, and one hung with its guardian overdue when the other took
                           over */
    BLAME_ALWAYS        /* two serve, and one of them must not */
};

struct sim_guard { /* of a node */
    bool there, armed, firing;
    bool kills;  /* while it fires: the stop has left something */
    bool failed; /* something has remained, and it tries again */
    bool syncs;  /* its stop list has a share */
    bool checks_ports;
    bool saved; /* it was armed when it was killed, so the next one is armed too */
    int n_stops;
    uint8_t stop[SIM_THINGS_MAX];    /* its stop list, as indexes of the node's things */
    uint8_t version[SIM_THINGS_MAX]; /* of the commands of each: see edit_model.c */
    bool killed;                     /* and not armed again since */
    bool woken;         /* its node went on when it was overdue, and it is not through yet */
    int64_t resumed_ms; /* when its node last went on */
    int64_t until_ms;   /* of the node's clock */
    int64_t epoch;
    uint64_t timer;    /* the number of its event; 0: none */
    uint64_t watchdog; /* likewise, of the watchdog */
};

struct sim_inside {
    bool edited; /* see sim_edit_commands */
    int n_moves;
    char moves[SIM_MOVES_MAX][SIM_NAME_MAX]; /* things that go where the baton goes */
    int n_known;
    char known[SIM_KNOWN_MAX][SIM_NAME_MAX]; /* effects that the policy declares, each once */
    int n_resources;
    struct sim_resource resource[SIM_MOVES_MAX];
    int64_t lifecycle_ms;                  /* when lifecycle_run is due */
    bool starts[SIM_NODES_MAX];            /* who serves at the start */
    bool several;                          /* more than one served at the start */
    bool had_all[SIM_NODES_MAX];           /* it had all that serving takes */
    enum serve_cause cause[SIM_NODES_MAX]; /* what gave it all that serving takes */
    int64_t cause_ms[SIM_NODES_MAX];
    uint8_t blamed[SIM_NODES_MAX][SIM_NODES_MAX]; /* enum serve_blame: of two that both have all
                                                     that serving takes */
    bool two_blamed, two_woken;                   /* the overlap that there is now */
    struct sim_peers setup;
    struct sim_guard guard[SIM_NODES_MAX];
    bool sight[SIM_NODES_MAX];       /* whoever acts there could look */
    int64_t sight_ms[SIM_NODES_MAX]; /* how long in all it could be looked at while it ran */
    bool running_known[SIM_NODES_MAX];
    uint64_t loss_state; /* random, for lost packets only */
};

/* Which floating address the first `len` bytes are; -1: none. */
int model_address(const struct sim *sim, const char *ip, size_t len);
bool model_is_service(const char *thing);
/* Does the thing go where the baton goes? */
bool model_moves(const struct sim *sim, const char *thing);
bool model_is_exclusive(const struct sim *sim, const char *thing);
/* Does `name`, where it may be the bare "service", mean this thing? */
bool model_means(const char *name, const char *thing);
/* The thing of that name, made as it would be on that node now. NULL: too many things. */
struct sim_thing *model_thing(struct sim *sim, int node, const char *name);
/* Also ends the thing's job. */
void model_set(struct sim *sim, int node, struct sim_thing *thing, bool up);
void model_power_off(struct sim *sim, int node);
void model_boot(struct sim *sim, int node);
/* A machine that has just booted takes the node's name; the old one gets it back. */
void model_replace(struct sim *sim, int node);
void model_put_back(struct sim *sim, int node);
/* The controller's is that of its node, where it has one. */
int model_real_place(const struct sim *sim, int place);
/* A node's monotonic clock at a true time: it drifts, and does not jump. */
int64_t model_clock_ms(const struct sim *sim, int node, int64_t true_ms);
/* A node that is off or hangs. */
bool model_is_silent(const struct sim *sim, int place);
/* Nothing is cut, either way. */
bool model_open(const struct sim *sim, int a, int b);
bool model_share_ok(const struct sim *sim, int node);
int64_t model_wall_ms(const struct sim *sim, int node); /* GROUP_NOBODY: the controller's */
uint64_t model_random(uint64_t *state);
/* Does a packet come through, and how much later? Draws random where the link is lossy. */
bool model_passes(struct sim *sim, int from, int to, int64_t *delay_ms);
/* The same for one that nobody sends again. */
bool model_carries(struct sim *sim, int from, int to, int64_t *delay_ms);

/* ---- availability.c -----------------------------------------------------------------------------
 */

/* Count anew after a change. */
void availability_count(struct sim *sim, enum serve_cause cause);
/* What a hand has just brought up on a node, so long ago for a controller that was awake; or the
 * start, where several served, in the time that one could look there. -1: nothing, or there
 * was time enough to see it. */
int64_t availability_outside_ms(const struct sim *sim, int node);
void availability_wakes(
    struct sim *sim, const struct sim_instance *instance); /* its Baton goes on */
/* How many machines serve that have lost their names. */
int availability_replaced(const struct sim *sim);
/* The node that took this floating address last, or GROUP_NOBODY. */
int availability_floating(const struct sim *sim, const struct sim_address *address);
/* The node that clients reach at this floating address, or GROUP_NOBODY. */
int availability_reached(const struct sim *sim, const struct sim_address *address);

/* ---- instance.c ------------------------------------------------------------------------------ */

void sim_instances_open(struct sim *sim);
static inline struct sim_instance *sim_instance_of(struct sim *sim, const struct event *event)
{
    return &sim->instance[event->instance];
}
static inline int sim_instance_index(int place)
{
    return place >= SIM_NODE         ? 1 + place - SIM_NODE
           : place == SIM_CONTROLLER ? 0
                                     : SIM_INSTANCES - 1;
}
/* Whose Baton looks after this node. */
static inline const struct sim_instance *sim_instance_at(const struct sim *sim, int node)
{
    return &sim->instance[sim->peers ? 1 + node : sim_instance_index(sim->monitor)];
}
static inline bool sim_instance_waits(const struct sim_instance *instance)
{
    return instance->hung || instance->stopped;
}
/* Where its requests set out from. */
int sim_instance_place(const struct sim_instance *instance);
bool sim_instance_disk_is_full(
    const struct sim_instance *instance); /* that of its journal, or of its node */
/* When its clock shows that. */
int64_t sim_instance_true_ms(const struct sim_instance *instance, int64_t its_ms);
/* Its machine, or it alone, hangs or goes on. */
void sim_instance_hang(struct sim_instance *instance, bool hung, bool stopped);
/* Of a node, whose clock went by `before` until now: what waits for a time of it is due anew. */
void sim_instance_clock_changed(struct sim *sim, int node, const struct sim_node *before);

/* ---- sim_request.c ------------------------------------------------------------------------------
 */

/* It waits for news, and is no request for whoever writes things down. */
bool sim_request_is_patient(const struct event *event);
/* A service of the node is down, while its kernel runs: connections to its ports end. */
void sim_request_hang_up(struct sim *sim, int node);
/* Take a request. Returns its number. */
uint64_t sim_request_start(
    struct sim_instance *instance, const struct world_request *request, world_done_fn *done,
    void *arg);

/* ---- ports.c ----------------------------------------------------------------------------- */

/* What a connection to a service's port finds on a node that is on: END_ANSWERED, END_REFUSED or
 * END_SILENT. `patient`: the connection alone is enough. */
/* Does what answers there do no work? `*slow`: it answers late. */
bool ports_are_ill(const struct sim *sim, int node, int port, bool *slow);
enum event_end ports_answer(const struct sim *sim, int node, int port, bool patient);
/* The service that listens at the port; NULL: none does. */
const struct sim_thing *ports_listener(const struct sim *sim, int node, int port);

/* ---- lifecycle.c ------------------------------------------------------------------------- */

/* The commands. They return false if they fail. The caller calls availability_count. */
bool lifecycle_start(struct sim *sim, int node, struct sim_thing *thing);
bool lifecycle_stop(struct sim *sim, int node, struct sim_thing *thing, bool kill);
/* Writes the node's cache to the share. False: the share can't be reached, and the sync hangs. */
bool lifecycle_sync(struct sim *sim, int node);
void lifecycle_shut_down(struct sim *sim, int node);
/* A status check has asked whether the node has run its stop list. If so, the node is off sooner.
 */
void lifecycle_fetch_proof(struct sim *sim, int node);
/* Applies a fault of the life cycle; and lifts those that RECOVER_SERVICE or OBEY lifts. */
void lifecycle_strike(
    struct sim *sim, int node, struct sim_thing *thing, const struct sim_fault *fault);
void lifecycle_repair(struct sim *sim, int node, struct sim_thing *thing, enum sim_fault_kind kind);
/* After each change of the model: computes `dirty` and `lifecycle_ms`. */
void lifecycle_update(struct sim *sim);
/* Finishes the jobs and shutdowns that are due. */
void lifecycle_run(struct sim *sim);

/* ---- watcher.c --------------------------------------------------------------------------- */

/* After each change of the model. Returns when watcher_run is due. */
int64_t watcher_update(struct sim *sim, int node);
void watcher_run(struct sim *sim, int node);
/* Answers a request of lua/fences/watcher.lua. False: the event is another request. */
bool watcher_serve(struct sim *sim, struct event *event);
/* True if all resources are stopped, and the share can be synced. */
bool watcher_may_disarm(const struct sim *sim, int node);
void watcher_end(struct sim_watcher *w);
/* The node hangs, and its lease has ended meanwhile. */
bool watcher_is_overdue(const struct sim *sim, int node);
/* The lease has ended: resets the node, or on Windows kills its resources. */
void watcher_expire(struct sim *sim, int node);
void watcher_hang(struct sim *sim, int node);
/* An answer says that the node has no watcher. */
void watcher_report_none(struct sim *sim, int node);
uint64_t watcher_mix(uint64_t hash, const struct sim *sim, int node);

/* ---- status.c, exclusion.c --------------------------------------------------------------- */

/* Sets the output of a status check. */
void status_answer(struct sim *sim, struct event *event);

void exclusion_start_by_hand(struct sim_thing *thing);
/* Edited commands have started a second instance on the same node. */
void exclusion_start_twice(struct sim *sim, int node, const char *thing);

/* The file server lets the node in again, which is unsafe if the node could still write. */
void exclusion_give_share_back(struct sim *sim, int node);
/* Baton has received the status of these things of the node, a bit for each. */
void exclusion_report(struct sim *sim, int node, const uint8_t *things);
/* A start that Baton sent at `sent_ms` takes effect. Sets `sim->unsafe` if it must not. */
void exclusion_check_start(struct sim *sim, int node, const char *thing, int64_t sent_ms);

/* ---- sim_response.c ----------------------------------------------------------------------------
 */

/* It will have been done at `at_ms`, or be too late then. */
void sim_response_set_out(struct sim *sim, struct event *event, int64_t at_ms);
/* A copy that nobody waits for is done at `at_ms`. Returns where the event itself is now. */
struct event *sim_response_repeat(struct sim *sim, struct event *event, int64_t at_ms);
/* It ends by this sentence: END_SAID, END_SAID_NO or END_UNASKED. */
void sim_response_set(struct event *event, enum event_end end, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Its answer sets out to who asked. */
void sim_response_back(struct sim *sim, struct event *event);
/* It ends now: nothing sets out. */
void sim_response_no(struct sim *sim, struct event *event, enum event_end end);
/* It ends at its deadline. */
void sim_response_at_deadline(struct sim *sim, struct event *event, enum event_end end);
/* The event is due. */
void sim_response_due(struct sim *sim, struct event *event);
/* Records are written, or not. */
void sim_response_written(struct sim *sim, struct event *event);
/* A Baton or a node goes on where it hung, and with it what waited for it. */
void sim_response_resume(struct sim *sim, const struct sim_instance *instance);
void sim_response_unpark(struct sim *sim, int node);
/* The answer that is due next, of a request that somebody waits for; NULL: none. */
struct event *sim_response_next(struct sim *sim);
void sim_response_postpone(struct sim *sim, struct event *event, int64_t ms);

/* ---- exec.c ------------------------------------------------------------------------------ */

struct exec_delays {
    int64_t way_ms, work_ms; /* longer than usual */
    int64_t again_ms;        /* a copy arrives so much later; 0: none does */
};
/* Apply the spells on what it changes. */
struct exec_delays exec_injected_faults(struct sim *sim, struct event *event);
/* The thing of "service:postfix.start" and, returned, its verb. NULL: there is no dot. */
const char *exec_split(const char *words, char thing[SIM_NAME_MAX]);
/* It runs on its node now: change the model, or answer from it. */
void exec_work(struct sim *sim, struct event *event);
/* Commands under way on that thing of a node, made before `number`, come to nothing. */
void exec_replace(struct sim *sim, int node, const char *thing, uint64_t number);

/* ---- exec.c: orders -------------------------------------------------------------------------- */

/* Give a command to a node its last moment. */
void order_stamp(const struct sim *sim, struct event *event);
/* Would its node refuse it now? */
bool order_is_void(const struct sim *sim, const struct event *event);
/* The node hears of it. False if it is refused. */
bool order_admit(struct sim *sim, const struct event *event);

/* ---- store.c ------------------------------------------------------------------------------- */

struct store_lease {
    int64_t id, ttl_ms;
    int64_t until_ms; /* true time */
    uint64_t timer;
    int instance;     /* who made it: for the digest */
    uint32_t machine; /* on which it did: for the digest */
};

struct store_content {
    int64_t revision; /* 0: there is no such content */
    int n_pairs, n_leases;
    struct kv_pair **pair; /* by their keys; one without a value was deleted at its revision */
    struct store_lease *lease;
};

struct sim_store {
    bool lost;
    int64_t term;
    bool struck;                           /* by SIM_LOSE_STORE; `lost` also counts the nodes */
    int n_members, on_node[SIM_NODES_MAX]; /* see sim_place_store */
    struct store_content now;
    struct store_content backup; /* as it was before the last grant */
    int owner;                   /* for sim_owner */
    int64_t epoch;
};

void sim_store_open(struct sim *sim);
void sim_store_close(struct sim *sim);
struct store_lease *sim_store_lease(
    const struct store_content *content, int64_t id); /* NULL: gone */
/* A call sets out; it has come there; a lease has run out. */
void sim_store_start(struct sim *sim, struct event *event, const struct world_request *request);
void sim_store_work(struct sim *sim, struct event *event);
void sim_store_expire(struct sim *sim, struct event *event);
/* A link or a Baton works again: calls that wait for that go on. */
void sim_store_wake(struct sim *sim);
/* A node may have gone off or come back: the store loses or regains its majority. Events may move.
 */
void sim_store_follow_nodes(struct sim *sim);
/* The store is lost, restored or rolled back. */
void sim_store_strike(struct sim *sim, enum sim_fault_kind kind);

/* ---- consent.c ------------------------------------------------------------------------------- */

struct peer_talk {
    char owner[GROUP_NAME_MAX];
    int64_t epoch, consent_ms;
    uint64_t ticket;
    bool asked; /* ASK: a LISTEN has taken it */
};

void sim_consent_start(struct sim *sim, struct event *event, const struct world_request *request);
void sim_consent_work(struct sim *sim, struct event *event);
void sim_consent_late(struct sim *sim, struct event *event);
/* What whoever asked or listened hears; `question` is the caller's, to point to. */
void sim_consent_result(
    const struct event *event, struct world_result *result, struct world_question *question);
/* Those whom this Baton asked, or that asked it, hear no more of it. */
void sim_consent_forget(struct sim *sim, const struct sim_instance *instance);

/* ---- guardian.c ---------------------------------------------------------------------------- */

void sim_guardian_start(struct sim *sim, struct event *event, const struct world_request *request);
void sim_guardian_work(struct sim *sim, struct event *event);
void sim_guardian_due(
    struct sim *sim, struct event *event); /* the guardian's own, or the watchdog's */
void sim_guardian_kill(struct sim *sim, int node);
void sim_guardian_node_hangs(struct sim *sim, int node);
void sim_guardian_node_goes_on(struct sim *sim, int node);
void sim_guardian_node_off(struct sim *sim, int node);
void sim_guardian_node_boots(struct sim *sim, int node);
/* It should have stopped the service by now, and its node hangs. */
bool sim_guardian_overdue(const struct sim *sim, int node);

void sim_fencing_token_work(struct sim *sim, struct event *event);

/* ---- fault.c, fault_apply.c ---------------------------------------------------------------------
 */

/* The name of the thing that a fault's `what` means on its node. */
void fault_thing(const struct sim *sim, const struct sim_fault *fault, char name[SIM_NAME_MAX]);

/* fault_targets.c. BATON_INVALID, with those that there are, where nobody knows the name. */
bool fault_targets_has(const struct sim_node *node, const char *thing);
/* Of what moves with the baton and of what the policy's actions declare, maybe more than once;
 * `name` is room for it. NULL after the last. */
const char *fault_targets_thing(const struct sim *sim, int i, char name[SIM_NAME_MAX]);
/* Each service that the policy acts on is a thing of the node from now on. */
void fault_targets_make_services(struct sim *sim, int node);
enum baton_err fault_targets_check_thing(
    const struct sim *sim, const struct sim_node *node, const char *thing,
    struct baton_error *error);
enum baton_err fault_targets_check_address(
    const struct sim *sim, const char *ip, struct baton_error *error);
enum baton_err fault_targets_check_effect(
    const struct sim *sim, const char *effect, struct baton_error *error);
void fault_apply(struct sim *sim, const struct sim_fault *fault);

/* ---- digest.c, peers_digest.c -------------------------------------------------------------------
 */

uint64_t digest_mix(uint64_t hash, uint64_t value);
uint64_t digest_mix_text(uint64_t hash, const char *text);
uint64_t digest_mix_double(uint64_t hash, double value);
/* The store, guardians and fencing tokens. */
uint64_t peers_digest_mix(uint64_t hash, const struct sim *sim);
/* What a request to the store or to another Baton carries. */
uint64_t peers_digest_mix_event(uint64_t hash, const struct sim *sim, const struct event *event);

#endif

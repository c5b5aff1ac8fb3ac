/* Internal declarations of core/sim/world.
 *
 *   sim.c            creation, destruction and the virtual clock
 *   instance.c       each daemon's struct world, its clock, and hanging or killing it
 *   queue.c          the event queue
 *   model.c          places, links, nodes and their resources
 *   edit_model.c     the effect of a configuration edit on the resources
 *   availability.c   which nodes serve; outage and split brain counters
 *   ability.c        what a node could do, for the checks of the promises
 *   sim_request.c    starts a request and routes it to its target
 *   ports.c          maps a node's ports to its services
 *   sessions.c       the clients' open sessions, and the service's limit on them
 *   sim_response.c   delivers requests and builds their results
 *   exec/            executes commands, address requests and hooks; answers queries
 *   hook_model.c     hook programs, on_gain and on_loss
 *   lifecycle.c      jobs, surviving processes, cached writes and the shutdown of a node
 *   replica.c        disks that DRBD replicates
 *   watcher.c        self-fencing
 *   status.c         the output of a status check
 *   report.c         the report of one resource in that output
 *   fingerprint.c    the node's fingerprint, for the status cache
 *   exclusion.c      the invariant that each start is checked against
 *   store.c          the lease store: keys, values, leases and a watch
 *   digest/          a hash of the state, with etcd and the fencing tokens
 *   fault/           the table of faults; validating, applying and formatting a fault */
#pragma once

#include "base/text.h"
#include "sim/world/sim.h"

#define SIM_ACTION_MAX          96 /* size of an action name such as "service:postfix.start" */
#define SIM_INJECTED_FAULTS_MAX 32
#define SIM_MOVES_MAX           (SIM_RESOURCES_MAX * 2)
#define SIM_KNOWN_MAX           (SIM_RESOURCES_MAX * 2)
/* default wall clock at time 0: 2026-01-01T00:00:00Z */
#define SIM_WALL_MS INT64_C(1767225600000)

static inline void sim_emit_trace(struct sim *sim, const struct sim_trace *trace)
{
    if (sim->on_trace != NULL) {
        sim->on_trace(sim->on_trace_arg, trace);
    }
}

/* ---- queue.c ----------------------------------------------------------------------------- */

enum event_kind {
    EVENT_SLEEP = 0,
    EVENT_PROBE, /* a TCP, mail or HTTP probe */
    EVENT_EXEC,
    EVENT_ADDRESS,
    EVENT_HOOK,
    EVENT_RECORD,
    EVENT_STORE,
    EVENT_FENCING_TOKEN,
    /* The remaining kind is an internal timer, not a request. */
    EVENT_EXPIRE, /* a lease in the simulated etcd expires */
};

enum event_phase {
    PHASE_FREE = 0,
    PHASE_EXECUTE, /* when the event is due, the request executes and its response is sent */
    PHASE_RESPOND, /* when the event is due, the request's response is delivered */
    PHASE_WAIT, /* the request waits for another event or holds a connection, until its timeout */
};

/* How a request ends. format_detail derives the result's text from this value. */
enum event_end {
    END_DONE = 0,
    END_ANSWERED,
    END_STATUS,      /* the request got an HTTP response, whose status is in `code` */
    END_REFUSED,     /* no service listens on the port */
    END_BROKEN,      /* the service responds with an error */
    END_NO_MAIL,     /* a mail server answers, and refuses the mail */
    END_GREYLISTED,  /* a mail server answers, and defers this client's mail */
    END_FULL,        /* a mail server greets with its limit of connections */
    END_CLOSED,      /* the service closed a connection that was held open */
    END_NO_RESPONSE, /* no response before the deadline */
    END_TIMEOUT,     /* the request timed out */
    END_NO,          /* a yes/no query was answered with no */
    END_REFUSES,     /* the resource refuses to stop or start */
    END_FAILS,       /* the action failed, usually by an injected fault */
    END_CLOCK,       /* the node's clock was read, and is in `value` */
    END_VETO,
    END_UNFENCED,
    END_NO_HOOK,
    END_NO_PROGRAM,    /* the command is for the other operating system */
    END_LOGIN_DENIED,  /* the login was refused */
    END_LOGIN_BLOCKED, /* the connection for the login was rejected */
    END_EXPIRED,       /* the node rejected the request, because its deadline had passed */
    END_SUPERSEDED,    /* the node rejected the request, because it has seen a newer one */
    END_POWERED,
    END_ADDRESS_PRESENT, /* the queried IP address is configured on the node */
    END_ADDRESS_ABSENT,
    END_OK_TEXT,      /* the request succeeded; the payload's text has the details */
    END_FAIL_TEXT,    /* the request failed; the payload's text has the details */
    END_UNKNOWN_TEXT, /* the request could not be made; the reason is in the payload's text */
};

/* Optional data of an event, allocated separately because few events need it. */
struct event_payload {
    char action[SIM_ACTION_MAX]; /* name of the command's change or query: "address.add" */
    int version;                 /* configuration version of the command; see edit_model.c */
    char *text;                  /* HTTP body, "ADDRESS INTERFACE", or detail text */
    char *out;                   /* output of a status check; `text` lists the checked resources */
    uint8_t
        reported[SIM_RESOURCES_MAX / 8 + 1]; /* bitmap of the manual starts that `out` reveals */
    struct group_record *record;
    int n_records;
    int64_t seq;
    struct kv_call *call;    /* the etcd request, for EVENT_STORE */
    struct kv_answer answer; /* etcd's response, for EVENT_STORE */
    struct world_fencing_token fencing_token;
};

struct event {
    const struct sim_stub *stub; /* the answer that the scenario prescribes, or NULL */
    bool mismatch;   /* the prescribed answer is not the one that the HTTP request expects */
    bool bad_body;   /* that answer lacks the request's `match` */
    bool invented;   /* neither the model nor the scenario knows the command or URL */
    uint64_t number; /* request ID; its low bits are the index in the event table */
    int64_t at_ms, began_ms, deadline_ms;
    union {
        world_done_fn *done;
        world_recorded_fn *recorded;
    } u;
    void *arg;
    struct event_payload *payload;
    int64_t value;        /* clock reading, port or lease ID, depending on `kind` */
    int64_t late_ms;      /* additional delay of the response, as by SIM_POSTPONE */
    int64_t limit_ms;     /* the command ends itself after this time; 0: it does not */
    int64_t operation_ms; /* start time of the request's operation, to detect outdated commands */
    int64_t arrives_ms;   /* time at which the request arrives at its node */
    int64_t node_deadline_ms; /* deadline in terms of the node's uptime; 0: none */
    int heap_at;              /* index in the heap; -1: not in the heap */
    int next;                 /* index of the next event in the free list */
    int16_t code;             /* exit code or protocol status; -1: none */
    /* Index in sim->instance of the requesting daemon. */
    int8_t instance;
    int8_t from; /* host that sent the request */
    int8_t to;   /* host that receives the request */
    int8_t node; /* index of the node concerned, or GROUP_NOBODY */
    uint8_t kind, phase, end;
    uint8_t injected; /* enum sim_fault_kind of the fault injected into this request; 0: none */
    uint8_t op;       /* depends on `kind`: enum world_address_op, event_hook, kv_call_kind … */
    bool is_query;    /* the payload's `action` names a read-only query, not a change */
    bool foreign;     /* the command's program is for the other operating system */
    bool starts;      /* the request starts a resource */
    bool effect;      /* the request has yet to change the node's state */
    bool applied;     /* the request has changed the node's state; a journal write is durable */
    bool lost;        /* a journal write's daemon was killed, or a command's node lost power */
    bool deferred;    /* the event became due while the daemon hung; waits until it resumes */
    bool parked;      /* the event became due while the node hung; waits until it resumes */
    bool keeps_open;  /* the probe keeps its connection open, or the command awaits events */
    bool accepted;    /* a hung service has accepted the probe's connection */
};

enum event_hook {
    HOOK_OTHER = 0,
    HOOK_MISSING, /* an action needs a hook that is not installed */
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
    int free; /* index of the first free event; -1: none */
    uint64_t made, order;
};

void queue_destroy(struct sim *sim);
/* Allocates a zeroed event with a new number; queue_insert schedules it. The pointer is valid only
 * until the next event is allocated. */
struct event *queue_new_event(struct sim *sim);
void queue_insert(struct sim *sim, struct event *event, int64_t at_ms);
/* Removes an event from the queue without freeing it. */
void queue_unschedule(struct sim *sim, struct event *event);
void queue_free_event(struct sim *sim, struct event *event); /* also frees the event's payload */
/* Cancels the event whose number is `*timer`, and sets `*timer` to 0. */
void queue_stop_timer(struct sim *sim, uint64_t *timer);
struct event *queue_find_event(struct sim *sim, uint64_t number);
struct event *queue_first_event(const struct sim *sim); /* returns NULL if no event is scheduled */
struct event_payload *queue_alloc_payload(struct event *event, const char *action);
void queue_free_payload(struct event *event);
/* True for an internal timer, which belongs to no daemon and survives a daemon's death. */
static inline bool queue_is_internal_timer(const struct event *event)
{
    return event->kind == EVENT_EXPIRE;
}

/* ---- edit_model.c ------------------------------------------------------------------------ */

/* Removes the version suffix "#N" from `action` and returns N; 0 if there is none. */
int edit_model_strip_version(char *action);
/* True if commands of another configuration version than `version` have started the resource. */
bool edit_model_version_differs(const struct sim_resource *resource, int version);
/* Call before a resource goes down. If it was added and has worked, clients need it from now on. */
void edit_model_note_stop(struct sim *sim, const struct sim_resource *resource);
/* True if a configuration edit has added or removed this stopped service, and the node runs another
 * service or has none. The node then still counts as serving. */
bool edit_model_is_optional(const struct sim_node *node, const struct sim_resource *resource);

/* needs.c */
void needs_apply_fault(
    struct sim *sim, int node, struct sim_resource *resource, const struct sim_fault *fault);
/* Gives errors to the services that lack the one which they need. */
void needs_update(struct sim *sim);
/* Stops the units that require this one, as systemd does with its stop. */
void needs_stop_dependents(struct sim *sim, int node, const struct sim_resource *resource);

/* ---- replica.c --------------------------------------------------------------------------- */

/* True if the resource name denotes a replicated disk. */
bool replica_is_disk(const char *resource);
/* True if this DRBD primary has suspended its writes to wait for its fence-peer handler. */
bool replica_is_suspended(const struct sim *sim, const struct sim_resource *resource);
/* True if DRBD refuses to promote this resource, or first waits for its fence-peer handler. */
bool replica_blocks_promotion(struct sim *sim, struct sim_resource *resource);
/* Connects the DRBD copies if their nodes can reach each other. */
void replica_update_connections(struct sim *sim);
/* Handles a request about a DRBD copy. Returns false for any other request. */
bool replica_handle_request(struct sim *sim, struct event *event);

/* ---- model.c ----------------------------------------------------------------------------- */

enum serve_cause { /* why a node began to serve */
    SERVE_BY_START = 0,
    SERVE_BY_FAULT, /* the node began to serve because a fault was injected or lifted */
    SERVE_BY_MANUAL_START,
    SERVE_BY_COMMAND,
};

struct sim_injected_fault { /* an injected fault that affects matching commands */
    enum sim_fault_kind kind;
    int node; /* affected node; GROUP_NOBODY: all nodes */
    int times;
    int64_t ms;
    char effect[SIM_ACTION_MAX];
};

struct sim_inside {
    int n_required_ports;
    struct sim_declaration required_port[GROUP_PROBES_MAX];
    bool edited; /* the configuration was edited; see sim_mark_config_edited */
    int n_moves;
    char moves[SIM_MOVES_MAX][SIM_NAME_MAX]; /* names of the resources that move with the group */
    int n_known;
    char known[SIM_KNOWN_MAX][SIM_NAME_MAX]; /* names of the policy's state-changing commands */
    int n_declarations;
    struct sim_declaration declaration[SIM_MOVES_MAX];
    int64_t lifecycle_ms;                  /* time when lifecycle_run_due_jobs must run next */
    bool starts[SIM_NODES_MAX];            /* the nodes that serve at the start */
    bool several;                          /* more than one node served when the simulation began */
    bool had_resources[SIM_NODES_MAX];     /* last result of has_required_resources for each node */
    enum serve_cause cause[SIM_NODES_MAX]; /* why each node began to serve */
    int64_t cause_ms[SIM_NODES_MAX];
    bool blamed[SIM_NODES_MAX][SIM_NODES_MAX]; /* Baton has caused this pair of nodes to serve */
    bool split_brain_blamed;                   /* Baton has caused the current split brain */
    bool observable[SIM_NODES_MAX];            /* the controller can reach the node now */
    int64_t observable_ms[SIM_NODES_MAX]; /* total time in which the daemon could check the node */
    bool running_known[SIM_NODES_MAX];
    uint64_t loss_state; /* state of the random generator for packet loss */
};

/* Returns the index of the floating address given by the first `len` bytes of `ip`, or -1. */
int model_find_address(const struct sim *sim, const char *ip, size_t len);
bool model_is_resource_exclusive(const struct sim *sim, const char *resource);
/* True if `name` matches the resource; "service" and "address" match all of their kind. */
bool model_resource_matches(const char *name, const char *resource);
/* Returns the node's resource of that name, and creates it in its default state if necessary.
 * Returns NULL if the node has too many resources. */
struct sim_resource *model_ensure_resource(struct sim *sim, int node, const char *name);
/* Sets a resource up or down, and ends its job. */
void model_set_resource_state(struct sim *sim, int node, struct sim_resource *resource, bool up);
/* Ends a resource's processes, and records how. Keeps the ending of a stopped resource. */
void model_end_resource(
    struct sim *sim, int node, struct sim_resource *resource, enum sim_ending ending);
/* Reloads the node's systemd, as a package manager does. */
void model_reload_units(struct sim_node *node);
void model_power_off_node(struct sim *sim, int node);
void model_boot_node(struct sim *sim, int node);
/* model_replace_machine gives the node's name to a freshly booted machine; model_restore_machine
 * gives it back to the old one. */
void model_replace_machine(struct sim *sim, int node);
void model_restore_machine(struct sim *sim, int node);
/* Maps SIM_CONTROLLER to the node on which the controller runs, if any; else returns `place`. */
int model_resolve_host(const struct sim *sim, int place);
/* True if the host `place` is a node that is off or hung. */
bool model_is_host_unresponsive(const struct sim *sim, int place);
/* True if the network link between two hosts is cut in neither direction. */
bool model_is_link_up(const struct sim *sim, int a, int b);
bool model_is_share_usable(const struct sim *sim, int node);
/* Returns the wall clock of a node, or of the controller for GROUP_NOBODY. */
int64_t model_wall_ms(const struct sim *sim, int node);
/* Simulates sending a packet with retransmission, and adds the latency to `*delay_ms`. Returns
 * false if the link is cut. Draws random numbers if the link is lossy. */
bool model_send_reliably(struct sim *sim, int from, int to, int64_t *delay_ms);
/* Like model_send_reliably, but a lost packet is not resent. */
bool model_send_datagram(struct sim *sim, int from, int to, int64_t *delay_ms);

/* ---- availability.c ---- */

/* Recomputes which nodes serve and updates the counters. Call it after each change of the model. */
void availability_refresh(struct sim *sim, enum serve_cause cause);
/* Returns how long the daemon has had to notice a service that it did not start: one started
 * manually, or one of several at the start. Returns -1 if there is none, or SIM_NOTICE_MS has
 * passed. */
int64_t availability_unnoticed_ms(const struct sim *sim, int node);
/* Call when a daemon resumes: its downtime does not count as time to notice a manual start. */
void availability_extend_grace(struct sim *sim, const struct sim_instance *instance);
/* Returns the number of replaced machines (SIM_REPLACE) that still serve. */
int availability_count_replaced(const struct sim *sim);
/* Returns the node that added this floating address last and still has it, or GROUP_NOBODY. */
int availability_address_holder(const struct sim *sim, const struct sim_address *address);
/* Returns the node that clients reach at this floating address, or GROUP_NOBODY. */
int availability_route_address(const struct sim *sim, const struct sim_address *address);

/* ---- instance.c ------------------------------------------------------------------------------ */

void sim_daemons_init(struct sim *sim);
static inline struct sim_instance *sim_daemon_for_event(struct sim *sim, const struct event *event)
{
    return &sim->instance[event->instance];
}
/* Returns the daemon that acquired the group last. */
static inline const struct sim_instance *sim_current_daemon(const struct sim *sim)
{
    return &sim->instance[sim->controller_place];
}
/* Returns the host from which the daemon's requests originate. */
int sim_daemon_host(const struct sim_instance *instance);
bool sim_daemon_disk_is_full(
    const struct sim_instance *instance); /* true if the journal's or the node's disk is full */
/* Sets whether the daemon's machine hangs. */
void sim_daemon_set_hung(struct sim_instance *instance, bool hung);

/* ---- sim_request.c ---- */

/* True for a long poll: an etcd watch or a held connection. Not traced. */
bool sim_request_is_long_poll(const struct event *event);
/* Closes the connections to those services of a running node that have stopped. */
void sim_request_close_connections(struct sim *sim, int node);
/* Starts a request, and returns its number. */
uint64_t sim_request_start(
    struct sim_instance *instance, const struct world_request *request, world_done_fn *done,
    void *arg);

/* ---- ports.c ----------------------------------------------------------------------------- */

/* True if the service on the port responds with errors. Sets `*slow` if it responds late. */
bool ports_is_service_broken(const struct sim *sim, int node, int port, bool *slow);
/* True if the port depends on several services, of which the last works and another has errors. */
bool ports_has_broken_backend(const struct sim *sim, int node, int port);
/* Returns the result of connecting to a service's port on a running node: END_ANSWERED, END_REFUSED
 * or END_NO_RESPONSE. With `connect_only`, a hung service also counts as answering. */
enum event_end ports_connect(const struct sim *sim, int node, int port, bool connect_only);
/* True if the resource has a port, as declared or as a well-known service. */
bool ports_has_port(const struct sim *sim, const char *resource);
/* Returns the service that listens on the port, or NULL. */
const struct sim_resource *ports_find_listener(const struct sim *sim, int node, int port);

/* ---- sessions.c ---- */

void sessions_apply_fault(struct sim *sim, enum sim_fault_kind kind);
/* Call after each change of the model, with the node that answers clients or GROUP_NOBODY. */
void sessions_update(struct sim *sim, int answering);
/* Returns how a working service treats a further connection that needs an answer. */
enum event_end sessions_connect(const struct sim *sim, int node, int port);
/* Returns how long a connection waits until the service accepts it. */
int64_t sessions_delay_ms(const struct sim *sim, int node);
/* Sets the output of probe/sessions.sh. */
void sessions_build_output(struct sim *sim, struct event *event, int port);
/* Sets the output of probe/connections.sh. */
void sessions_list_connections(struct sim *sim, struct event *event);

/* mail.c. Answers the queries "mail.look" and "mail.list", and applies "mail.flush". */
void mail_handle_request(struct sim *sim, struct event *event);

/* ---- lifecycle.c ------------------------------------------------------------------------- */

/* Start or stop a resource; return false on failure. The caller must update which nodes serve. */
bool lifecycle_start_resource(struct sim *sim, int node, struct sim_resource *resource);
bool lifecycle_stop_resource(struct sim *sim, int node, struct sim_resource *resource, bool kill);
/* Flushes the node's cached writes to the share. Returns false if the share is unreachable. */
bool lifecycle_flush_writes(struct sim *sim, int node);
void lifecycle_begin_shutdown(struct sim *sim, int node);
/* Shortens a node's shutdown, once batond has acknowledged that its resources have stopped. */
void lifecycle_shorten_shutdown(struct sim *sim, int node);
/* Applies a life cycle fault to a resource, or lifts such faults. */
void lifecycle_apply_fault(
    struct sim *sim, int node, struct sim_resource *resource, const struct sim_fault *fault);
/* Recomputes which nodes have unflushed writes, and when the next systemd job or shutdown ends. */
void lifecycle_update(struct sim *sim);
/* Finishes the systemd jobs and node shutdowns that are due. */
void lifecycle_run_due_jobs(struct sim *sim);

/* ---- watcher.c --------------------------------------------------------------------------- */

/* Updates a node's self-fencing state. Returns when watcher_handle_timer is due. */
int64_t watcher_update(struct sim *sim, int node);
void watcher_handle_timer(struct sim *sim, int node);
/* Handles a self-fencing request (lua/safeguards/watcher.lua). Returns false for any other. */
bool watcher_handle_request(struct sim *sim, struct event *event);
/* True if all resources of the node are stopped, and its writes can be flushed to the share. */
bool watcher_may_disarm(const struct sim *sim, int node);
void watcher_disarm(struct sim_watcher *w);
/* True if the node hangs, and its self-fencing lease has expired meanwhile. */
bool watcher_is_overdue(const struct sim *sim, int node);
/* Handles an expired self-fencing lease: resets the node, or on Windows kills its resources. */
void watcher_handle_expiry(struct sim *sim, int node);
void watcher_hang(struct sim *sim, int node);
/* Records that a response tells the controller that the node's self-fencing is not armed. */
void watcher_mark_seen_disarmed(struct sim *sim, int node);
uint64_t watcher_hash(uint64_t hash, const struct sim *sim, int node);

/* ---- report.c, fingerprint.c ---- */

/* Returns the status script of a kind of resource, such as "unit". */
enum sim_script report_find_script(const char *kind);
/* True if the resource's reports tell a restart or an upgrade from a crash. */
bool report_shows_jobs(const struct sim_resource *resource);
/* Appends the resource's status line, without a newline. */
void report_append(
    struct text_buffer *out, const struct sim *sim, int node, const struct sim_resource *resource);
/* False for a unit without the permit, whose status script does not look up how it has ended. */
bool report_shows_ending(const struct sim *sim, int node, const struct sim_resource *resource);
/* Return the PID and the unit by which a report and a fingerprint refer to a resource. */
int fingerprint_pid(const struct sim_node *node, const struct sim_resource *resource);
const char *fingerprint_unit_name(const struct sim_resource *resource);
/* Sets the output of a fingerprint request, and consumes the words in the payload's text. */
void fingerprint_build_output(struct sim *sim, struct event *event);
bool fingerprint_has_exited(const struct sim_node *at, const char *pid);
bool fingerprint_has_address(struct sim *sim, int node, const char *ip);

/* ---- events.c ---- */

/* Responds to a request of WORLD_EVENTS if one of its words no longer holds, or lets it wait. */
void events_execute_request(struct sim *sim, struct event *event);
void events_wake_requests(struct sim *sim, int node); /* after a change on the node */

/* ---- status.c, exclusion.c --------------------------------------------------------------- */

/* Sets the output of a status check. */
void status_build_output(struct sim *sim, struct event *event);
/* Sets the output of the query for the listener on the port of the resource `name`. */
void status_identify_listener(struct sim *sim, struct event *event, const char *name);
/* Sets the output of the query for the note of the clean shutdown of `node`. */
void status_read_note(const struct sim *sim, struct event *event, int node);
/* Returns the node whose service a `check` tests. If the command names a floating IPv4 address,
 * that is the node with the address, or GROUP_NOBODY. */
int sim_request_find_checked(const struct sim *sim, const struct event *event);
/* Executes "connect:PORT:HOST", a connection from a node, as lua/scripts/probe/connect.sh does. */
void sim_request_connect(struct sim *sim, struct event *event);
/* Returns the node that has this address as seen from the place `from`, or GROUP_NOBODY. */
int sim_request_find_node(const struct sim *sim, int from, const char *host);

/* Returns true if the other nodes get no answer from the ports of the node's services. */
bool firewall_drops_nodes(const struct sim *sim, int node);
/* Set the output of lua/scripts/probe/filters.sh, and that of arrivals.sh for "arrivals:SECONDS".
 */
void firewall_list_rules(const struct sim *sim, struct event *event);
void firewall_await_client(const struct sim *sim, struct event *event);

/* Records a violation: after a configuration edit, a resource was started twice on one node. */
void exclusion_report_double_start(struct sim *sim, int node, const char *resource);

/* Restores the node's access to the share; records a violation if the node could still write. */
void exclusion_restore_access(struct sim *sim, int node);
/* Marks the manual starts in the bitmap `resources` as reported to the daemon by a status check. */
void exclusion_mark_seen(struct sim *sim, int node, const uint8_t *resources);
/* Checks that a start command sent at `sent_ms` risks no split brain; else sets `sim->unsafe`. */
void exclusion_check_start(struct sim *sim, int node, const char *resource, int64_t sent_ms);

/* ---- sim_response.c ---- */

/* Schedules the request to execute at `at_ms`; it times out if that is after its deadline. */
void sim_schedule_request(struct sim *sim, struct event *event, int64_t at_ms);
/* Schedules a duplicate of the request, without a callback, for `at_ms`. Returns the new address of
 * the original event. */
struct event *sim_schedule_duplicate(struct sim *sim, struct event *event, int64_t at_ms);
/* Sets the result and its detail text. `end` is END_OK_TEXT, END_FAIL_TEXT or END_UNKNOWN_TEXT. */
void sim_response_set_result(struct event *event, enum event_end end, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Sends the response back to the host that made the request. */
void sim_response_send(struct sim *sim, struct event *event);
/* Ends the request immediately, without using the network. */
void sim_response_end(struct sim *sim, struct event *event, enum event_end end);
/* Ends the request immediately, with `text` as the result's detail. */
void sim_response_end_with_text(
    struct sim *sim, struct event *event, enum event_end end, const char *text);
/* Ends the request at its deadline, with the result `end`. */
void sim_response_end_at_deadline(struct sim *sim, struct event *event, enum event_end end);
/* Handles an event that has become due, according to its kind and phase. */
void sim_dispatch_event(struct sim *sim, struct event *event);
/* Counts and traces the records of a journal write that has become durable. */
void sim_response_trace_records(struct sim_instance *instance, const struct event_payload *payload);
/* Completes a journal write, successfully or not, and calls its callback. */
void sim_response_finish_write(struct sim *sim, struct event *event);
/* Reschedules the events held up by a daemon's hang or, if `instance` is NULL, by a node's hang. */
void sim_resume_requests(struct sim *sim, const struct sim_instance *instance, int node);
/* Returns the next due request for which a caller waits, or NULL. */
struct event *sim_next_request(struct sim *sim);
void sim_response_postpone(struct sim *sim, struct event *event, int64_t ms);

/* ---- exec/ ------------------------------------------------------------------------------- */

/* Executes a request on its node: changes the simulated state, or answers its query. */
void exec_run_request(struct sim *sim, struct event *event);

/* Splits an action such as "service:postfix.start": copies the resource name to `resource` and
 * returns the verb, or NULL if there is no dot. */
const char *action_split(const char *action, char resource[SIM_NAME_MAX]);
/* Returns the node named at the start of a name such as "server01.address", or GROUP_NOBODY. */
int action_parse_node(const struct sim *sim, const char *resource, const char **what);
/* True if the host that executes the request can exchange packets with the node. */
bool action_reaches_node(struct sim *sim, const struct event *event, int node);

struct injection_delays {
    int64_t transit_ms, work_ms; /* additional network delay and execution time */
    int64_t duplicate_ms;        /* delay of a duplicate of the request; 0: no duplicate */
};
/* Applies the injected command faults that match the request, and returns their delays. */
struct injection_delays injection_apply(struct sim *sim, struct event *event);

void effect_apply(struct sim *sim, struct event *event);
void effect_fence_node(struct sim *sim, struct event *event, int node);

void query_evaluate(struct sim *sim, struct event *event);
/* What the fence's status says. */
bool query_is_fence_broken(const struct sim *sim);
bool query_is_reported_on(const struct sim *sim, int node);

/* Sets the deadline, in the node's uptime, after which the node rejects the command. */
void expiry_set(const struct sim *sim, struct event *event);
/* True if the node would now reject the command as expired or superseded. */
bool expiry_is_outdated(const struct sim *sim, const struct event *event);
/* Returns false if the node rejects the command as outdated; else records its operation's time. */
bool expiry_admit(struct sim *sim, const struct event *event);

/* ---- store.c ------------------------------------------------------------------------------- */

struct store_lease {
    int64_t id, ttl_ms;
    int64_t until_ms; /* the lease's expiry in simulation time */
    uint64_t timer;
    int instance; /* index of the daemon that created the lease, for the state hash */
};

struct store_content {
    int64_t revision; /* etcd revision; 0: no content, as in a backup that was never taken */
    int n_pairs, n_leases;
    struct kv_pair **pair; /* sorted by key; a pair without a value was deleted at its revision */
    struct store_lease *lease;
};

struct sim_store {
    bool lost;
    int64_t term;
    bool forced_lost; /* an injected fault has disabled etcd; `lost` also covers a lost quorum */
    int n_members, on_node[SIM_NODES_MAX]; /* etcd members in total, and on each node */
    struct store_content now;
    struct store_content backup; /* etcd's content before ownership was last granted */
};

void sim_store_free(struct sim *sim);
struct store_lease *sim_store_find_lease(
    const struct store_content *content, int64_t id); /* returns NULL if the lease does not exist */
/* Send a request to the simulated etcd; execute one that has arrived; expire a lease. */
void sim_store_start_request(
    struct sim *sim, struct event *event, const struct world_request *request);
void sim_store_execute_request(struct sim *sim, struct event *event);
void sim_store_expire_lease(struct sim *sim, struct event *event);
/* Retries the waiting etcd requests, after a link or a daemon has recovered. */
void sim_store_retry_requests(struct sim *sim);
/* Recomputes whether a majority of etcd's members is running. Invalidates event pointers. */
void sim_store_update_quorum(struct sim *sim);
/* Applies a fault that disables, restores or rolls back the simulated etcd. */
void sim_store_apply_fault(struct sim *sim, enum sim_fault_kind kind);

/* ---- fault/ ---- */

/* Resolves a fault's `what` to the full name of a resource on the fault's node. */
void fault_resolve_resource(
    const struct sim *sim, const struct sim_fault *fault, char name[SIM_NAME_MAX]);

/* True if the node has a resource that matches the name. */
bool fault_targets_has_resource(const struct sim_node *node, const char *resource);
/* True if a fault that names no service means this service of the node. */
bool fault_targets_is_main_service(const struct sim *sim, int node, const char *service);
/* True for a <require command> that is about something other than the group's service. */
bool fault_targets_is_side_check(const struct sim *sim, int node, const char *service);
/* Returns the i-th resource name that the policy declares, or NULL after the last. Names may
 * repeat. `name` is a buffer for the result. */
const char *fault_targets_resource_name(const struct sim *sim, int i, char name[SIM_NAME_MAX]);
/* Creates on the node every service that the policy acts on. */
void fault_targets_create_services(struct sim *sim, int node);
/* Checks the resource name in a fault. `where` begins the error message: "server01 has". */
enum baton_err fault_targets_check_resource(
    const struct sim *sim, const char *where, const char *resource, struct baton_error *error);
enum baton_err fault_targets_check_address(
    const struct sim *sim, const char *ip, struct baton_error *error);
bool fault_targets_has_command(const struct sim *sim, const char *effect);
void fault_apply(struct sim *sim, const struct sim_fault *fault);
void fault_set_unplugged(struct sim *sim, int place, bool unplugged);
/* Ends the hang of a node. One that is suspended beyond its lease fences itself. */
void fault_resume_node(struct sim *sim, int node);

/* ---- digest.c, store_digest.c ---- */

uint64_t digest_mix(uint64_t hash, uint64_t value);
uint64_t digest_mix_text(uint64_t hash, const char *text);
/* Mixes the state of etcd and the fencing tokens into `hash`. */
uint64_t store_digest_mix_state(uint64_t hash, const struct sim *sim);
/* Mixes the payload of a request to etcd or for a fencing token into `hash`. */
uint64_t store_digest_mix_request(uint64_t hash, const struct sim *sim, const struct event *event);

/* ---- hook_model.c ---- */

/* If the scenario lets a hook of the request fail, sets the result and returns true. */
bool hook_model_apply_failure(
    const struct sim *sim, struct event *event, const struct world_request *request);
/* Calls the request's `ended` for each program. */
void hook_model_report(const struct sim *sim, const struct world_request *request);
/* Runs on_gain, on_loss or before_start, if the request is for one that is due. */
int64_t hook_model_duration_ms(const struct sim *sim, const char *event);
void hook_model_run_command(struct sim *sim, struct event *event);

/* ---- stub.c ---- */

/* Looks up the scenario's answer for a command or an HTTP request that has just been started. */
void stub_attach(const struct sim *sim, struct event *event, const struct world_request *request);
/* Replaces the result with that answer, unless the host did not respond. */
void stub_apply(
    const struct event *event, struct world_result *result, char detail[GROUP_TEXT_MAX]);
enum group_outcome stub_find_check(const struct sim *sim, int node, const char *check);
bool stub_find_value(const struct sim *sim, int node, const char *probe, double *value);
enum group_outcome stub_find_probe(const struct sim *sim, int node, const char *probe);

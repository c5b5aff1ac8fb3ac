/* The simulated world: implements the engine's I/O interface with a virtual clock and a node model.
 *
 * Time advances only in `sim_step`, which handles events in the order of their due time and then of
 * their creation. The same seed and the same faults therefore give identical output.
 *
 * The model. A *place* is a network location: the controller, the client, the gateway, the file
 * server, the lease store or a node. Each pair of places has one link per direction. A node is on,
 * hung or off, and has a clock and named resources (struct sim_resource): "address", "service",
 * "share", or any name that a policy uses. Several of a kind are "address:fd00::100" or
 * "service:postfix"; the short name then matches all of them. An exec or address request names its
 * change ("service:postfix.start", "address.delete") or its query ("service.running",
 * "address.up"); the part before the last dot is the resource. Probes are answered from the model:
 * a node that is off or hung does not respond, a stopped service refuses connections, a hung
 * service does not respond, and a floating address leads to the node that added it last. A
 * well-known port (ports.c) belongs to its service alone; all other ports belong to every service.
 * A controller that is cut off from the client is in another network than the floating addresses.
 *
 * A command takes effect when it ends, and its response is sent afterwards: if only the return path
 * is cut, the command succeeds and the caller never learns that. A command keeps running when the
 * caller stops waiting. As in the live world, the node rejects a command after its deadline,
 * measured in the node's uptime, and rejects a start if it has seen a newer operation. A hung node
 * is a suspended virtual machine: its uptime stops, and its commands end when it resumes.
 *
 * A service has the life cycle of a systemd unit (lifecycle.c). Its start, stop and kill commands
 * return at once and may leave a job, which a status check shows (status.c). Each start is checked
 * against the invariant of exclusion.c.
 *
 * A node *serves* if it is on and not hung, one of its addresses is up (if the group has any) and
 * its services run (hung ones too: they may resume). The *client* is served if it gets a timely
 * response at every address; any other time counts as outage.
 *
 * Each daemon of a pool has its own world (`sim_daemon_world`), and can hang or be killed
 * separately. The lease store is a place with an exact clock; a call to it may also take effect
 * although its response is lost. Each node keeps a fencing token.
 *
 * Faults are data: one table row per kind gives its syntax in a scenario and the fault that lifts
 * it, so that the scenarios and the explorer use the same definitions. */
#pragma once

#include "base/error.h"
#include "engine/world.h"

#define SIM_NODES_MAX        GROUP_NODES_MAX
#define SIM_RESOURCES_MAX    (7 + GROUP_RESOURCES_MAX)
#define SIM_NAME_MAX         64
#define SIM_SSH_PORT         22
#define SIM_WINRM_PORT       5986
#define SIM_WINRM_PLAIN_PORT 5985
/* Time that a running daemon is given to notice a resource which it has not started. */
#define SIM_NOTICE_MS 60000

/* The simulated client gives up if the round trip takes longer than this timeout, or if the packet
 * loss in either direction exceeds this fraction. */
#define SIM_CLIENT_TIMEOUT_MS 10000
#define SIM_CLIENT_LOSS_MAX   0.5

static inline int64_t sim_max_ms(int64_t a_ms, int64_t b_ms)
{
    return a_ms > b_ms ? a_ms : b_ms;
}

/* Returns the interface of an address request, or a placeholder if the node would find it. */
static inline const char *sim_name_interface(const struct world_request *request)
{
    return request->u.address.interface[0] != '\0' ? request->u.address.interface : "INTERFACE";
}

/* ---- Places and links ------------------------------------------------------------------ */

enum sim_place {
    SIM_NOWHERE = -1,
    SIM_CONTROLLER = 0,
    SIM_CONTROLLER2, /* second controller of a controller pool; uses the first one's clock */
    SIM_CLIENT,
    SIM_GATEWAY, /* also stands for ping hosts and any other unknown host */
    SIM_SHARE,   /* the server of the shared directory */
    SIM_STORE,   /* the simulated etcd cluster, which stores the leases */
    SIM_NODE,    /* node i is host number SIM_NODE + i */
};
#define SIM_PLACES    (SIM_NODE + SIM_NODES_MAX)
#define SIM_INSTANCES 2 /* the daemons on SIM_CONTROLLER and SIM_CONTROLLER2 */

struct sim_link { /* one direction of a network link */
    bool cut;
    double loss;      /* packet loss probability, 0 to 1; a lost packet is resent after 1 s */
    int64_t delay_ms; /* additional latency */
};

/* ---- Faults ------------------------------------------------------------------------------ */

enum sim_fault_kind {
    SIM_CRASH = 0,      /* a node loses power, and all its processes end */
    SIM_HANG,           /* a node or the controller freezes, and keeps its state */
    SIM_HANG_DISK,      /* a node's disk hangs: logins and services fail, but the kernel responds */
    SIM_SLOW_DISK,      /* a write to a node's disk takes `ms`; its services still answer */
    SIM_SLOW_SHARE,     /* the same for a node's writes to the share */
    SIM_BLOCK_MAIL,     /* queued mail waits for the node's content filter */
    SIM_DEFER_MAIL,     /* queued mail waits for another domain */
    SIM_FILL_NODE_DISK, /* a node's disk is full, so its services can't do their work */
    SIM_REFUSE_LOGIN,   /* a node refuses the credentials, and otherwise works */
    SIM_BLOCK_LOGIN,    /* a firewall rejects connections to a node's login port */
    SIM_REPLACE,        /* another machine answers under the name of a node */
    SIM_DELAY_WRITES,   /* a node's writes stay in its cache until a sync */
    SIM_SHUT_DOWN,      /* a node stops its resources, waits 10 s and powers off */
    SIM_HANG_WATCHER,   /* the self-fencing watcher hangs, so systemd resets the node */
    SIM_HIDE_PORTS,     /* a firewall drops the controller's connections to the services */
    SIM_CLOSE_FIREWALL, /* it drops all connections to the services, but the node's own */
    SIM_BAN,            /* fail2ban rejects those of the controller and the other nodes */
    SIM_FILTER_BATON,   /* a filter that the node does not know of drops the same */
    SIM_LOSE_RESOLVER,  /* DNS does not answer a node, whose mail server then defers real mail */
    SIM_LOSE_TABLES,    /* the server of its mail server's tables does not answer a node */
    SIM_DELETE_MAILBOX, /* a node's mail server no longer has the probe's recipient */
    SIM_EXHAUST_PORTS,  /* the node has no free port for a connection of its own */
    SIM_LOSE_EVENTS,    /* the request that waits for the node's events never returns */
    SIM_OCCUPY_PORTS,   /* another program takes the ports of stopped services */
    SIM_LOCK_PACKAGES,  /* a package manager holds its lock, and touches no service */
    SIM_RECOVER,        /* a node boots or resumes; its disk and login work again */
    SIM_UNPLUG,         /* all links of a node or the controller are cut */
    SIM_PLUG_IN,
    SIM_LOSE_CARRIER, /* on the interface of the floating addresses; the login uses another one */
    SIM_RESTORE_CARRIER,
    SIM_RESCUE, /* a person runs `baton-node rescue` on a node */
    SIM_CRASH_SERVICE,
    SIM_HANG_SERVICE,      /* a service accepts connections, but never responds */
    SIM_SLOW_SERVICE,      /* a service responds SIM_SLOW_SERVICE_MS late, even after a restart */
    SIM_JAM_SERVICE,       /* like SIM_HANG_SERVICE, but a restart does not help */
    SIM_BREAK_SERVICE,     /* a service responds with errors, even after a restart */
    SIM_REFUSE_MAIL,       /* a mail server refuses all mail, without naming a fault of its own */
    SIM_GREYLIST,          /* a mail server defers only the controller's mail */
    SIM_CRASH_LOOP,        /* a service crashes after each start, and systemd restarts it */
    SIM_TERMINATE_SERVICE, /* a service gets SIGTERM, and exits cleanly without a stop job */
    SIM_LOSE_DAEMON,       /* the daemon of an init script dies, and its unit stays active */
    SIM_HANG_STATUS,       /* a service's own status command hangs, until the service stops */
    SIM_BLIND_STATUS,      /* a service's status check says "stopped", whatever runs */
    SIM_RECOVER_SERVICE,
    SIM_LOSE_BACKEND, /* a service responds with errors; if it starts meanwhile, until its stop */
    SIM_RESTORE_BACKEND,
    SIM_NEED_SERVICE,     /* the service answers with errors while another one does not work */
    SIM_CONNECT_ONCE,     /* likewise, and after a restart of that one until its own restart */
    SIM_REQUIRE_UNIT,     /* like SIM_NEED_SERVICE, and systemd stops it with the other */
    SIM_RESTART_SERVICE,  /* by a person; the port opens `ms` after the unit is active */
    SIM_UPGRADE_SERVICE,  /* a package manager stops a service, and runs for `ms` */
    SIM_FAIL_UNIT,        /* the unit has failed, and its processes keep running */
    SIM_RUN_OUTSIDE_UNIT, /* a service is started outside systemd; only its open port reveals it */
    SIM_END_OUTSIDE_UNIT,
    SIM_REFUSE_STOP, /* the stop command fails, and the service keeps running */
    SIM_REFUSE_START,
    SIM_UNINSTALL_SERVICE, /* a start fails, and the status shows that beforehand */
    SIM_SLOW_START,
    SIM_SLOW_WARM_UP, /* a service runs at once, but responds with errors at first */
    SIM_SLOW_STOP,
    SIM_QUEUE_START,  /* a service's start waits in systemd's job queue */
    SIM_SURVIVE_STOP, /* the stop succeeds, but the processes run until a kill */
    SIM_SURVIVE_KILL,
    SIM_ALLOW_START_STOP,
    SIM_BRING_UP, /* a person or another program starts a resource */
    SIM_BRING_DOWN,
    SIM_CUT, /* a network link drops all packets */
    SIM_LOSSY,
    SIM_SLOW,
    SIM_RESTORE_LINK,
    SIM_LOSE_SHARE, /* the share is unavailable on one node or, with SIM_NOWHERE, on all */
    SIM_READ_ONLY_SHARE,
    SIM_FILL_SHARE,
    SIM_REPLACE_SHARE, /* another volume is mounted at the share's path */
    SIM_RESTORE_SHARE,
    SIM_JUMP_CLOCK,   /* the clock of a node or the controller jumps by `ms` */
    SIM_DRIFT_CLOCK,  /* the clock drifts by `value` parts per million from now on */
    SIM_ACTION_FAILS, /* commands with the given name do nothing and fail */
    SIM_ACTION_SLOW,
    SIM_ACTION_LATE,   /* the command arrives `ms` late, even if it was cancelled */
    SIM_ACTION_TWICE,  /* the command arrives on time, and again `ms` later */
    SIM_ACTION_LIES,   /* the command reports success, but does nothing */
    SIM_ACTION_DENIES, /* the command takes effect, but reports failure */
    SIM_ACTION_WORKS,
    SIM_FENCE_FAILS,
    SIM_FENCE_LIES,      /* the fence reports success, but the node keeps running */
    SIM_BLIND_FENCE,     /* the fence's status says "off" for every node */
    SIM_MISDIRECT_FENCE, /* a node's fence controls another machine, which is off after `ms` */
    SIM_DELAY_FENCE,     /* the answer of the fence's status about a node arrives `ms` late */
    SIM_MIGRATE,         /* a virtual machine pauses for `ms`, and resumes on another host */
    SIM_FENCE_WORKS,
    SIM_LOCAL_DATA, /* the service keeps its data in a file on the server that runs it */
    SIM_SHARED_DATA,
    SIM_LOCAL_QUEUE,       /* a mail server that moves has its queue on each server */
    SIM_OPEN_SESSIONS,     /* clients keep sessions open, and use them all the time */
    SIM_IDLE_SESSIONS,     /* they only wait in those sessions */
    SIM_BUSY_SESSIONS,     /* they slow the service down, which still has room */
    SIM_DOWNLOAD_SESSIONS, /* they download slowly, so that the kernel feeds them from its buffers
                            */
    SIM_FORKED_SESSIONS, /* each has a process of its own, which works on while the service hangs */
    SIM_REFUSE_SESSIONS, /* a full SMTP server greets with 421 */
    SIM_OVERLOAD,        /* they want more sessions than the service allows */
    SIM_CLOSE_SESSIONS,
    SIM_VETO, /* a before-move hook rejects planned moves */
    SIM_NO_VETO,
    SIM_STEAL_ADDRESS, /* another machine answers for the floating address */
    SIM_RELEASE_ADDRESS,
    /* the network keeps routing a floating address to its old node until it is announced again */
    SIM_MISS_ADDRESS,
    SIM_FILL_DISK, /* the journal's disk is full */
    SIM_FREE_DISK,
    SIM_POSTPONE, /* the next due response is delayed by `ms` */
    /* The remaining faults need a controller pool. */
    SIM_LOSE_STORE,         /* etcd stops responding; no lease expires meanwhile */
    SIM_RESTORE_STORE,      /* etcd is back; leases restart their TTL, as with a new leader */
    SIM_RESTORE_STORE_LATE, /* etcd is back; leases that ran out meanwhile expire at once */
    SIM_ROLL_BACK_STORE,    /* etcd reverts to its state before ownership was last granted */
};
#define SIM_FAULTS          (SIM_ROLL_BACK_STORE + 1)
#define SIM_SLOW_SERVICE_MS 10000 /* typical delay if a name server is down */

struct sim_fault {
    enum sim_fault_kind kind;
    int place, other;          /* the fault's host, and a link's other end; SIM_NOWHERE if unused */
    bool one_way;              /* link faults: only the direction from `place` to `other` */
    char what[SIM_NAME_MAX];   /* the faulty resource or command; "" for all services */
    char needed[SIM_NAME_MAX]; /* the second service of SIM_SHAPE_SERVICES */
    int times;                 /* number of commands that the fault affects; 0: all until lifted */
    int64_t ms;
    double value;
};

enum sim_shape {            /* the arguments that a fault takes in a scenario */
    SIM_SHAPE_NONE = 0,     /* fault without arguments: veto() */
    SIM_SHAPE_NODE,         /* fault of a node: crash "server01" */
    SIM_SHAPE_SERVICE,      /* fault of a service: crash_service("server01"[, "postfix"]) */
    SIM_SHAPE_RESOURCE,     /* fault of a resource: bring_up("server02", "address") */
    SIM_SHAPE_LINK,         /* fault of a network link: cut("controller", "server01") */
    SIM_SHAPE_LINK_VALUE,   /* link fault with a magnitude: lossy("client", "server01", 0.3) */
    SIM_SHAPE_SHARE,        /* fault of the file share: lose_share() or lose_share "server01" */
    SIM_SHAPE_CLOCK,        /* fault of a clock: jump_clock("server01", -3600) */
    SIM_SHAPE_ACTION,       /* fault of a command: action_fails("address.add", { times = 3 }) */
    SIM_SHAPE_ACTION_TIME,  /* command fault with a duration: action_slow("service.start", 20) */
    SIM_SHAPE_TIME,         /* fault with only a duration: postpone(1.5) */
    SIM_SHAPE_ADDRESS,      /* fault of a floating address: steal_address(["fd00::100"]) */
    SIM_SHAPE_SERVICE_TIME, /* service fault with a duration: slow_start("server02", 45) */
    SIM_SHAPE_NODE_TIME,    /* node fault with a duration: slow_disk("server01", 15) */
    SIM_SHAPE_SERVICES,     /* a tie between two services: need_service("server01", "shop", "db") */
};

struct sim_fault_definition {
    enum sim_fault_kind kind;
    const char *name; /* function name in scenarios, such as "crash_service" */
    enum sim_shape shape;
    bool lifts; /* this fault kind repairs another fault, and is not a fault itself */
    /* the fault kind that repairs this fault; the fault's own kind if there is none */
    enum sim_fault_kind lifted_by;
    bool in_ms; /* the fault's numeric argument is a duration in `ms`; else it is in `value` */
    double least, most; /* range of the fault's numeric argument, as written in a scenario */
};
const struct sim_fault_definition *sim_fault_definition(enum sim_fault_kind kind);
/* True if the fault affects etcd, which a pool of controllers uses. */
bool sim_fault_affects_etcd(enum sim_fault_kind kind);
/* True if a fault of SIM_SHAPE_NODE may also name a controller. */
bool sim_fault_takes_controller(enum sim_fault_kind kind);

/* ---- The world --------------------------------------------------------------------------- */

enum sim_job { /* pending systemd job; the resource is not up meanwhile */
    SIM_JOB_NONE = 0,
    SIM_JOB_QUEUED, /* the start job waits in systemd's queue, and no process exists yet */
    SIM_JOB_STARTING,
    SIM_JOB_STOPPING,
    SIM_JOB_LOOPING, /* the service is in a crash loop */
};

/* Whether a person has started the resource, and whether a status check has reported that since. */
enum sim_manual_start {
    SIM_MANUAL_NONE = 0,
    SIM_MANUAL_UNSEEN,
    SIM_MANUAL_SEEN,
};

/* How a resource has last ended. A start and a boot erase that. */
enum sim_ending {
    SIM_ENDING_NONE = 0,
    SIM_ENDING_STOP,  /* by a stop job */
    SIM_ENDING_CLEAN, /* with exit code 0, without a job */
    SIM_ENDING_CRASH,
    SIM_ENDING_UNNOTICED, /* its processes are gone, but its unit is still active */
};

/* The status script of a resource, which determines the fields of its report. */
enum sim_script {
    SIM_SCRIPT_UNIT = 0,
    SIM_SCRIPT_CONTAINER,
    SIM_SCRIPT_WINDOWS,
    SIM_SCRIPT_OCF,
    SIM_SCRIPT_COMMANDS,
    SIM_SCRIPT_OTHER,
};

/* The last of on_gain, on_loss and on_standby that was due on a node since its boot. */
enum sim_role {
    SIM_ROLE_NONE = 0,
    SIM_ROLE_GAIN,
    SIM_ROLE_LOSS,
    SIM_ROLE_STANDBY,
};

#define SIM_ANY_VERSION (-1)

struct sim_resource {
    char name[SIM_NAME_MAX];
    bool up, hung;
    bool slow, broken, jammed;    /* injected service faults, which last until they are lifted */
    bool refuses_mail, greylists; /* likewise */
    bool lacks_backend, missed_backend; /* now; and when the service started */
    int needed;               /* 1 + the index of a service that this one needs; 0: none */
    enum sim_fault_kind need; /* how it needs that one */
    bool lacks_needed;
    bool dispensable; /* the configuration calls it optional, so clients are served without it */
    bool crashed;     /* down because of a fault; starts again when the fault is lifted */
    bool keeps_up, keeps_down; /* injected faults: the stop fails, or the start fails */
    int64_t up_since_ms;       /* time when the resource last came up */
    enum sim_job job;
    int64_t job_ms;         /* end time of the systemd job; for a crash loop, its start time */
    bool orphaned, outside; /* running although its systemd unit failed; running outside systemd */
    bool port_checked;      /* a status check has seen the resource's port open */
    enum sim_manual_start manual;
    bool auto_restart;    /* systemd restarted the service by itself */
    int64_t seen_ms;      /* time when a status check reported the manual start */
    int version;          /* configuration version that started the resource; see edit_model.c */
    bool optional;        /* a configuration edit has added or removed the resource */
    bool added;           /* it has added it; `optional` then ends once it has worked */
    bool was_up;          /* the resource ran on the node's old machine, before SIM_REPLACE */
    uint8_t copy;         /* state flags of a replicated disk; see replica.c */
    int64_t restarted_ms; /* when a person's restart makes the unit active; 0: no such restart */
    int64_t restart_began_ms; /* when a person has last restarted it */
    int invocation;           /* differs between any two starts */
    enum sim_ending ending;
    enum sim_script script; /* as the last status check has named it */
    /* Injected life cycle faults: */
    int64_t start_ms, stop_ms, queue_ms, warm_up_ms;
    int64_t warm_ms; /* when the present warm-up ends; 0: there is none */
    bool survives_stop, survives_kill, loops, status_hangs, status_is_blind, uninstalled;
    bool was_started; /* a start command has succeeded here */
    bool was_shown;   /* a status check here has shown that it runs or has failed */
};
/* True for a service without which clients are not served. */
bool sim_is_essential_service(const struct sim_resource *resource);
/* True if the resource has neither a process nor a job. */
bool sim_is_resource_stopped(const struct sim_resource *resource);
static inline bool sim_has_errors(const struct sim_resource *resource)
{
    return resource->broken || resource->lacks_backend || resource->missed_backend ||
           resource->lacks_needed || resource->warm_ms != 0 || resource->refuses_mail;
}

/* False for a replicated disk whose copy on this node is stale, or may be stale. */
bool sim_is_replica_current(const struct sim_resource *resource);

struct sim_declaration { /* a resource's port and exclusivity, as the policy declares them */
    char name[SIM_NAME_MAX];
    int port;
    bool exclusive;
};

struct sim_address {
    char ip[GROUP_NAME_MAX];     /* IP address without prefix length */
    char resource[SIM_NAME_MAX]; /* name of the resource that holds this address on a node */
    bool stolen;                 /* another machine answers for the address */
    bool will_miss, missed;      /* ARP caches will miss, or missed, the address's move */
};

struct sim_sessions { /* see sessions.c */
    bool are_wanted, are_too_many, are_idle, are_busy, are_downloads, are_forked, are_refused;
    bool are_open; /* on `node`, since `opened_ms` */
    int node;
    int64_t opened_ms;
    int64_t stalled_ms; /* since when they get no answer; 0: they do */
};

enum sim_share {
    SIM_SHARE_OK = 0,
    SIM_SHARE_READ_ONLY,
    SIM_SHARE_FULL,
    SIM_SHARE_GONE,
    SIM_SHARE_OTHER, /* works, but has other data */
};

enum sim_system {
    SIM_ANY_SYSTEM = 0,
    SIM_LINUX,
    SIM_WINDOWS
};

struct sim_watcher { /* state of a node's self-fencing watcher; see watcher.c */
    int64_t grant;   /* number of the self-fencing lease; 0: self-fencing is not armed */
    int64_t lease_ms, watchdog_ms;
    /* when the controller, and the file share, last renewed the self-fencing lease */
    int64_t echoed_ms, share_ms;
    bool renews;     /* the self-fencing lease is being renewed through the file share */
    bool was_seen;   /* the last response to the controller showed self-fencing as armed */
    int64_t hung_ms; /* time when the self-fencing watcher began to hang; 0: not hung */
    int64_t stop_ms; /* when self-fencing next tries to stop the resources; 0: never */
    /* Self-fencing is stopping or has stopped the resources, since barred_ms. */
    bool stopping;
    bool kills;       /* Windows: the self-fencing lease has expired, so resources are killed */
    bool died_unseen; /* Windows: the self-fencing watcher died, unknown to the controller */
    int64_t barred_ms;
    int64_t kill_ms;      /* time from which self-fencing kills the resources */
    int64_t last_created; /* number of the newest self-fencing lease on the file share */
    int64_t attempt;      /* all self-fencing leases below this number are revoked */
    int64_t drilled;      /* self-fencing leases below this number end without a clean stop */
};

/* Names of the fence methods that work only if the other nodes get no response from the target. */
#define SIM_LEVEL_ARP   "ARP silence"
#define SIM_LEVEL_SHARE "cut off the share"

struct sim_node {
    char name[GROUP_NAME_MAX], address[GROUP_NAME_MAX];
    bool on, hung;
    int boots;
    bool disk_hangs, disk_full, locked; /* node faults until SIM_RECOVER; locked: refuses logins */
    int64_t disk_write_ms, share_write_ms; /* until SIM_RECOVER too; 0: fast */
    bool blocks_login;                     /* see SIM_BLOCK_LOGIN; implies `locked` */
    bool hides_ports, ports_occupied;      /* likewise */
    bool bans_baton, filters_baton;        /* likewise */
    bool ports_exhausted;                  /* likewise */
    bool loses_events;                     /* likewise */
    bool is_firewalled, lacks_resolver, lacks_tables, lacks_mailbox; /* likewise */
    bool lacks_carrier;
    struct {
        int blocked, deferred; /* mails that wait for the node itself, and for other domains */
        bool is_failing;       /* until SIM_RECOVER, a delivery fails */
    } mail;
    bool packages_locked;       /* likewise */
    int64_t upgrade_ms;         /* a package upgrade runs until this time */
    int reloads;                /* number of times that systemd has reloaded its units */
    bool reloaded, lacks_files; /* since Baton installed its files: a reload; a boot */
    bool has_permit;            /* people can start a unit of the group */
    enum sim_role role;
    int noted_boot; /* 1 + the boot whose clean shutdown is noted on the share; 0: none */
    enum sim_share share;
    bool unmounted; /* the node has booted without the share, and nothing has mounted it since */
    enum sim_system system;    /* operating system; programs for the other system fail */
    bool delays_writes, dirty; /* dirty: cached writes have not reached the share yet */
    bool share_cut;            /* the file server drops the node's packets, also after a reboot */
    bool traffic_cut;          /* a fence has shut its port at the switch; implies `share_cut` */
    bool arp_reply_lost; /* the node held an address, but its ARP reply did not reach the prober */
    bool excused;        /* this node is exempt from the split-brain check */
    bool shuts_down, stopped_at_shutdown;
    bool reboots;     /* the node boots again 20 s after its shutdown has ended */
    int64_t off_ms;   /* when the shutdown ends; GROUP_NEVER_MS while resources are stopping */
    int64_t clock_ms; /* offset of the wall clock from simulation time, as of clock_at_ms */
    int64_t clock_at_ms;
    double drift_ppm;
    struct world_fencing_token fencing_token;
    struct { /* until SIM_FENCE_WORKS */
        bool is_misdirected;
        int64_t other_off_ms; /* from when the machine that the fence then controls is off */
        int64_t delay_ms;
        bool has_migrated;
        /* The last status request went to the host that the machine has left by a migration.
         * A power-off on that host fails. */
        bool is_at_old_host;
    } fence;
    int64_t resumes_ms; /* when the pause of a migration ends; 0: there is none */
    struct sim_watcher watcher;
    int64_t newest_operation_ms; /* start time of the newest operation seen since the node booted */
    /* when the node last began to hang; total duration of its earlier hangs */
    int64_t hung_at_ms, suspended_ms;
    struct { /* the unreachable machine that SIM_REPLACE has replaced */
        bool exists, serves;
        struct world_fencing_token fencing_token;
    } old;
    int n_resources;
    struct sim_resource resource[SIM_RESOURCES_MAX];
};

/* Events reported to the on_trace callback. The data is valid only during the call, and the
 * callback must not change the simulation. Sleeps and long polls are not reported. */
enum sim_trace_kind {
    SIM_TRACE_LOG = 0, /* a line of the daemon's log */
    SIM_TRACE_REQUEST, /* a request was made */
    SIM_TRACE_ANSWER,  /* a request has ended, with its result */
    SIM_TRACE_OBSERVED,
    SIM_TRACE_RECORD, /* journal records became durable */
    SIM_TRACE_FAULT,
    SIM_TRACE_CHANGE,      /* a resource of a node came up or went down, for any reason */
    SIM_TRACE_SERVED,      /* the set of serving nodes or the client's availability has changed */
    SIM_TRACE_SELF_FENCED, /* self-fencing fired; `up` is true if late, after a hang */
};
struct sim_trace {
    enum sim_trace_kind kind;
    /* host of the daemon that logged, made the request, probed or wrote the journal record */
    int place;
    int node;                          /* index of the node concerned, or GROUP_NOBODY */
    const struct world_log *log;       /* the log line, for SIM_TRACE_LOG */
    uint64_t request;                  /* request number, for SIM_TRACE_REQUEST and _ANSWER */
    const struct world_request *asked; /* the request, for SIM_TRACE_REQUEST */
    const struct world_result *answer; /* the result, for SIM_TRACE_ANSWER */
    const char *effect;         /* SIM_TRACE_ANSWER: the change that the request made, or NULL */
    const char *probe;          /* probe name, for SIM_TRACE_OBSERVED */
    enum group_outcome outcome; /* probe outcome, for SIM_TRACE_OBSERVED */
    const char *detail;         /* probe detail text, for SIM_TRACE_OBSERVED */
    const struct group_record *record; /* journal records, for SIM_TRACE_RECORD */
    int n_records;
    const struct sim_fault *fault; /* the injected fault, for SIM_TRACE_FAULT */
    const char *resource;          /* resource name, for SIM_TRACE_CHANGE */
    bool up;                       /* new state of the resource, for SIM_TRACE_CHANGE */
};
typedef void sim_trace_fn(void *arg, const struct sim_trace *trace);

/* One simulated daemon. */
struct sim_instance {
    struct world world; /* the daemon's I/O interface; must be first, for casts */
    struct sim *sim;
    int place;       /* SIM_CONTROLLER or SIM_CONTROLLER2 */
    bool hung;       /* the daemon's machine hangs; responses wait until it resumes */
    bool killed;     /* the daemon was killed, and no successor has made a request yet */
    bool disk_full;  /* the journal's disk is full */
    int64_t away_ms; /* time when the daemon hung */
    int64_t records; /* number of journal records written */
};

/* An answer that a scenario prescribes for a policy's own probe, command, URL or hook, or for a
 * readiness check. */
struct sim_stub {
    enum {
        SIM_STUB_PROBE,
        SIM_STUB_COMMAND,
        SIM_STUB_URL,
        SIM_STUB_HOOK,
        SIM_STUB_CHECK,
        SIM_STUB_VALUE, /* `out` is the number that a probe measures */
        SIM_STUB_DELAY  /* the hooks of an event take `code` ms */
    } kind;
    int node;    /* GROUP_NOBODY: any host */
    char *match; /* the probe's or hook's name, or a part of the command or URL */
    char *out;   /* the output or body */
    int code;    /* exit code or HTTP status; for a probe, 0 means that it passes */
};

#define SIM_STUBS_MAX 128

/* Puts the borrowed `stub` in force, in place of an earlier one for the same question. */
void sim_add_stub(struct sim *sim, const struct sim_stub *stub);

/* The installed hooks. `list` returns an event's programs as "10-a, 20-b", or "". Without it, every
 * hook that an action needs counts as installed. */
struct sim_hooks {
    const char *(*list)(void *arg, const char *event);
    void *arg;
    bool misses_migration; /* a program in fence-status.d does not follow the machine */
};

static inline bool sim_lacks_hook(const struct sim_hooks *hooks, const char *event)
{
    return hooks->list != NULL && hooks->list(hooks->arg, event)[0] == '\0';
}

/* One program of a hook event. */
struct sim_hook {
    char name[256];
    const char *only;               /* as in struct world_request */
    const char *rest;               /* the programs after this one; NULL before the first */
    const struct sim_stub *failure; /* NULL unless the scenario lets the program fail */
};

/* Advances `hook`, which begins zeroed, to the next program that the event runs. Returns false
 * after the last. */
bool sim_next_hook(const struct sim *sim, const char *event, struct sim_hook *hook);
/* Returns BATON_INVALID unless `name` is that of an installed hook; see fail_hook. */
enum baton_err sim_check_hook(const struct sim *sim, const char *name, struct baton_error *error);
/* True if `effect` is "on_gain", "on_loss" or "on_standby"; and if the node would run that now. */
bool sim_is_node_hook(const char *effect);
bool sim_is_node_hook_due(const struct sim *sim, int node, const char *effect);

struct sim {
    int64_t wall_ms; /* wall clock at time 0 */
    int n_stubs;
    const struct sim_stub *stub[SIM_STUBS_MAX]; /* borrowed; the last match counts */
    int64_t now_ms;                             /* simulation time */
    /* the simulated daemons, indexed by their hosts */
    struct sim_instance instance[SIM_INSTANCES];
    bool shared;          /* two controllers share the group */
    int controller_place; /* host of the controller that acquired the group last */
    int n_nodes;
    struct sim_node node[SIM_NODES_MAX];
    /* network links, indexed by source host, then destination host */
    struct sim_link link[SIM_PLACES][SIM_PLACES];
    bool unplugged[SIM_PLACES];
    /* Node on which the controller runs; GROUP_NOBODY: a separate machine. The caller kills the
     * daemon when that node is off. */
    int home;
    int n_addresses; /* number of floating addresses */
    struct sim_address address[SITE_ADDRESSES_MAX];
    /* the configured ssh or WinRM port, which is open whether or not the services run */
    int ssh_port;
    int64_t exec_ms, probe_ms, record_ms; /* durations of commands, probes and journal writes */
    int64_t clock_ms, clock_at_ms; /* offset of the controller's clock; see struct sim_node */
    double drift_ppm;
    bool unchecked; /* nodes execute even expired commands; for tests of the explorer */
    bool veto;
    bool needs_share; /* a node without the share answers no client */
    bool has_share, has_replica;
    bool mounts_share;    /* the share is a mount that can fail at boot, and the policy mounts it */
    bool marks_other;     /* the last test file was written to the other volume */
    int64_t job_ended_ms; /* when a node last finished a systemd job or a shutdown */
    bool beyond_watcher;  /* a Windows node counts as fenced, but still runs resources */
    bool models_arp;      /* a fence relies on ARP, so the nodes' ARP replies are modelled */
    bool models_checks;   /* readiness checks pass unless a stub lets them fail */
    struct sim_hooks hooks;
    struct {           /* the first start of a resource while another node had not stopped */
        int64_t at_ms; /* time of the violation; -1: none */
        char text[GROUP_TEXT_MAX * 2];
    } unsafe;
    enum sim_fault_kind fence; /* whether fencing works, fails or falsely reports success */
    bool fence_is_blind;       /* see SIM_BLIND_FENCE */
    struct {
        bool is_modelled; /* the check `local-data` runs, and needs no stub */
        bool is_local;    /* see SIM_LOCAL_DATA */
        bool was_shown;   /* the last answer to that check has named the file */
    } data;
    struct sim_sessions sessions;
    uint16_t counted_port[8]; /* see sessions.c */
    bool has_local_queue;     /* see SIM_LOCAL_QUEUE */
    sim_trace_fn *on_trace;   /* callback for trace events; may be NULL */
    void *on_trace_arg;
    struct {         /* availability counters; sim_update_counters brings them up to date */
        int running; /* number of nodes that serve now */
        bool client; /* the client is served now */
        int64_t since_ms;
        int64_t outage_ms, outage_longest_ms; /* total and longest outage since the last reset */
        int64_t split_brain_ms;               /* total time in which two or more nodes served */
        /* Part of split_brain_ms caused by Baton, and not by a person or the initial state. */
        int64_t split_brain_blamed_ms;
        int64_t
            split_brain_first_ms; /* start of the first split brain that Baton caused; -1: none */
        int64_t unserved_ms;      /* start of the current outage, if the client is not served */
    } count;
    struct sim_queue *queue;                    /* pending events */
    struct sim_store *store;                    /* the simulated etcd */
    struct sim_inside *inside;                  /* state that is private to core/sim/world */
    struct sim_injected_fault *injected_faults; /* command faults that are in force */
    int n_injected;
    uint64_t random_state;
    int64_t steps; /* total number of events handled */
    int64_t stuck; /* number of events handled since the clock last advanced */
    /* For tests: log lines with virtual timestamps, collected only if trace_on is set. */
    bool trace_on;
    char *trace;
    size_t trace_len, trace_size;
    enum world_level trace_level; /* minimum level of the collected log lines */
};

struct sim *sim_new(uint64_t seed);
void sim_free(struct sim *sim);

/* Adds a node, and copies the strings. There must be fewer than SIM_NODES_MAX. */
struct sim_node *sim_add_node(struct sim *sim, const char *name, const char *address);

/* Adds a floating address, with or without its prefix length. If `apart` is set, the address is a
 * resource of its own, "address:IP"; else all addresses move together as the resource "address". */
void sim_add_address(struct sim *sim, const char *ip, bool apart);
bool sim_is_address_resource(const char *resource);
bool sim_is_service_resource(const char *resource);
/* True for a verb that brings a resource down, such as "stop" in "service.stop". */
bool sim_is_stop_verb(const char *verb);

/* Returns the node's resource of that name, and creates it (down) if necessary; NULL if there are
 * too many. After changing the resource, call sim_refresh_availability. */
struct sim_resource *sim_node_ensure_resource(struct sim_node *node, const char *name);
/* Recomputes which nodes serve, after the caller has changed the model directly. */
void sim_refresh_availability(struct sim *sim);

/* Declares a resource that a policy's start brings up ("address", "service:postfix"): it is up on
 * the active node, and down after a boot. All other resources are up on every node that is on. Call
 * this before the first request; undeclared resources are created on first use. */
void sim_add_movable_resource(struct sim *sim, const char *resource);
void sim_mark_optional(struct sim *sim, const char *resource);
/* Declares the port on which a resource listens (0: unknown), and whether the resource must never
 * run on two nodes. An undeclared resource is exclusive. */
void sim_declare_resource(struct sim *sim, const char *resource, int port, bool exclusive);
/* Marks the configuration as edited: later requests may use changed resource commands. */
void sim_mark_config_edited(struct sim *sim);
/* Applies the resource list of a reloaded policy. New resources are down on all nodes. */
void sim_reload_resources(struct sim *sim, const struct sim_declaration *declaration, int count);
/* Records that a person or a fence has reported the node as stopped. Resources that run on the node
 * are not blamed on Baton, until the node boots or Baton starts a resource on it. */
void sim_exempt_node(struct sim *sim, int node);
/* Registers the name of a policy command ("service.start"), so that faults may refer to it. The
 * name "service:db.listen:5432" declares a port of a required service instead. */
void sim_declare_command(struct sim *sim, const char *effect);
/* True if the policy can start the resource ("service:postfix"), false if it only probes it. */
bool sim_is_managed(const struct sim *sim, const char *resource);
/* True if a resource is down on the node that the policy requires but can't start. */
bool sim_is_requirement_down(const struct sim *sim, int node);
/* Makes the node serve at the start of the simulation. May be called for several nodes. */
void sim_set_initially_active(struct sim *sim, int node);

/* Gives etcd `total` members, of which `on_node[i]` run on node i. etcd is unavailable without a
 * majority, and to any host that is cut off from the majority. By default no member runs on a
 * node. */
void sim_store_set_members(struct sim *sim, int total, const int on_node[SIM_NODES_MAX]);
/* Returns the I/O interface of the daemon on host SIM_CONTROLLER or SIM_CONTROLLER2. Its requests
 * originate from that host. */
struct world *sim_daemon_world(struct sim *sim, int place);
/* True if the daemon at `place` does not respond because it or its machine hangs. */
bool sim_is_daemon_hung(const struct sim *sim, int place);

/* Names of the simulated hosts that are not nodes: "controller", "client" … */
extern const char *const sim_place_name[SIM_NODE];
const char *sim_host_name(const struct sim *sim, int place);

/* Injects or lifts a fault now. If the fault is impossible, returns BATON_INVALID with a message
 * that lists the valid choices. */
enum baton_err sim_inject_fault(
    struct sim *sim, const struct sim_fault *fault, struct baton_error *error);
/* Formats a fault in scenario syntax: `cut("controller", "server01", { one_way = true })`. */
void sim_fault_format(
    const struct sim *sim, const struct sim_fault *fault, char *text, size_t size);
/* Formats a fault as a sentence: "the link from controller to server01 is cut". */
void sim_fault_describe(
    const struct sim *sim, const struct sim_fault *fault, char *text, size_t size);

/* Returns the due time of the next event, or GROUP_NEVER_MS if there is none. */
int64_t sim_next_event_ms(const struct sim *sim);
/* Advances the clock to the next event and handles it. Returns false, and does nothing, if no event
 * is due by `until_ms`. */
bool sim_step(struct sim *sim, int64_t until_ms);
/* Handles all events that are due by `until_ms`, and then advances the clock to that time. */
void sim_run_until(struct sim *sim, int64_t until_ms);

/* sim_update_counters brings the availability counters up to the current time.
 * sim_reset_outage_counters also zeroes the outage, so that startup is not counted. */
void sim_update_counters(struct sim *sim);
void sim_reset_outage_counters(struct sim *sim);
/* True if a policy's own command restarts one of the group's services, which `service` receives. */
bool sim_find_restarted(
    const struct sim *sim, const struct world_request *request, int node,
    char service[SIM_NAME_MAX]);
bool sim_runs_service(const struct sim *sim, int node); /* one that moves, not a required one */
bool sim_has_hung_service(const struct sim *sim, int node);
/* True if the node's service answers its open sessions, and has no room for another. */
bool sim_is_service_full(const struct sim *sim, int node);
/* True if the resource moves with the group, and so runs only on the active node. */
bool sim_is_resource_movable(const struct sim *sim, const char *resource);
/* Returns true if the file server answers the node, whether or not the share is mounted. */
bool sim_reaches_share(const struct sim *sim, int node);
/* True if the node really serves according to the model, whatever the daemons believe. */
bool sim_is_node_serving(const struct sim *sim, int node);
/* True if a command is in transit that its node would still execute, although no caller waits. */
bool sim_has_orphaned_command(const struct sim *sim);
/* True while a node works on a systemd job or shuts down. */
bool sim_has_pending_job(const struct sim *sim);
/* Saves etcd's content for SIM_ROLL_BACK_STORE. */
void sim_store_back_up(struct sim *sim);
/* True if the host `place` reaches a majority of etcd's members, but not without the node. */
bool sim_store_needs_node(const struct sim *sim, int place, int node);
/* True if the host `place` can't reach a majority of etcd's members. */
bool sim_store_is_cut_off(const struct sim *sim, int place);
/* Returns the simulated etcd's revision, which increases with each change of a key. */
int64_t sim_store_revision(const struct sim *sim);
/* True if the simulated etcd responds to no client. */
bool sim_store_is_unavailable(const struct sim *sim);

/* Kills the daemon at `place`, so that its pending requests get no response. Commands in transit
 * still take effect on the nodes. Pending journal records are lost, or become durable if
 * `keep_records` is set. The caller must free the controller before the next sim_step; records that
 * the controller writes until then are lost, and the next request belongs to the new daemon. The
 * callback of a lost record is called with an error at the next step or by sim_free. */
void sim_kill_daemon(struct sim *sim, int place, bool keep_records);
/* Calls the callbacks of the killed daemon's pending journal writes now. */
void sim_abort_journal_writes(struct sim *sim, int place);

/* Returns a hash of the model without the absolute time: nodes, links, active faults, and pending
 * events with their remaining time. Worlds that will behave alike have equal hashes. */
uint64_t sim_hash_state(const struct sim *sim);
/* Map an etcd lease ID or revision to a canonical value for the state hash. `arg` is the sim. */
uint64_t sim_canonical_lease(const void *arg, int64_t lease);
uint64_t sim_canonical_revision(const void *arg, int64_t revision);

/* Returns the next number of the splitmix64 generator (Steele, Lea, Flood). */
uint64_t sim_random(uint64_t *state);

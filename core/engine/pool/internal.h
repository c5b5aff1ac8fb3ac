/* Internal declarations of core/engine/pool: pool.c manages the lease and the groups' locks,
 * placement.c chooses each group's member, replicate.c copies the groups' state to the store, and
 * saved_state.c encodes that state. */
#pragma once

#include "engine/pool/pool.h"
#include "engine/world_proxy.h"

#define POOL_MEMBERS_MAX 256   /* maximum number of controllers in a pool */
#define POOL_STEADY_MS   60000 /* how long a regained lease must last */

enum pool_assignment {
    POOL_OTHERS = 0, /* the group belongs to another controller, or to none */
    POOL_ACQUIRING,
    POOL_OURS,
    POOL_RELEASING, /* no longer managed here, but locked in etcd until its state is saved */
};

/* A batch of records that is being written to the journal, and as group state to etcd. */
struct pool_job {
    struct pool_group *group;
    int64_t seq;
    world_recorded_fn *done;
    void *arg;
    bool written; /* the journal has written the batch of records */
    bool refused; /* the journal has refused the batch of records */
    struct baton_error error;
    struct pool_job *prev, *next;
};

/* Groups that share a server, directly or through other groups. One member runs all of them. */
struct pool_set {
    char *key;                /* the lowest address of the servers, which names the set in etcd */
    struct pool_group *first; /* the group with the lowest name; it is acquired before the others */
    const char *assigned;     /* name of the member that is to run the groups; "": none is known */
    int64_t turn;             /* this member's place in the queue for the set; the lowest wins */
    bool is_urgent;           /* this member is handing over, and does not wait for a move to end */
    int64_t handover_ms;      /* when this member last went to the back of the queue */
    int64_t backoff_ms;       /* the time that must pass before it does so again */
    int64_t stay_until_ms;    /* until then, a member on an owner keeps a set that has come back */
    struct pool_set *next;
};

/* A registered controller. The strings point into pool.registrations. */
struct pool_member {
    const char *name;
    const char *turns; /* " KEY=TURN" for each set in which its turn is not 0 */
    bool is_alike;     /* the member has the same groups, nodes and members as this one */
};

struct pool_group { /* the controller pool's state for one group */
    struct pool *pool;
    int index; /* index into the controller pool's groups */
    enum pool_assignment has;
    bool may_be_locked; /* by this member: an acquire had no reply, or a write was refused */
    struct pool_set *set;
    struct pool_group *next_in_set;
    uint64_t request; /* id of the pending etcd request to acquire or release the group */
    int64_t again_ms; /* earliest time of the next attempt to acquire the group */
    /* Valid while this controller has the group, and until its final state is saved: */
    struct group_memory *memory;
    int64_t revision;      /* etcd revision of the group's saved state */
    int64_t seq;           /* number of the last journal record saved to etcd; -1: none yet */
    char *text;            /* the serialised state that is being saved */
    int64_t text_seq;      /* number of the last journal record that `text` includes */
    uint64_t save_request; /* id of the save request, or of its retry timer */
    struct pool_job *jobs;
};

struct pool {
    struct world_proxy front;    /* must be first, so that the pointer types can be cast */
    struct lease_client *client; /* the etcd lease client, which `front` wraps */
    struct pool_setup setup;
    char self[GROUP_NAME_MAX];
    struct pool_group **group;     /* [n_groups]; allocated singly, as requests point to them */
    int n_here, n_acquiring, next; /* next: the group to try to acquire first */
    struct pool_set *sets;
    int n_members;
    struct pool_member member[POOL_MEMBERS_MAX];
    char *registrations;        /* the last list of members from etcd, split into their strings */
    char groups[16];            /* hash of all group and node names */
    char other[GROUP_NAME_MAX]; /* name of a controller configured with other groups, or "" */
    int64_t sent_ms, good_ms;   /* when the last, and last successful, lease renewal was sent */
    int64_t joined_ms;          /* since when the lease has been valid */
    bool proven;                /* the lease is known to be valid */
    bool has_lost_lease;        /* at least once */
    bool has_flapped;           /* it has lost the lease again within POOL_STEADY_MS */
    uint64_t renewal, pause, end, retry; /* ids of pending requests; 0: none */
    int64_t end_at_ms;                   /* when shutdown stops waiting for state to be saved */
    void (*ended)(void *arg);            /* shutdown callback; set during shutdown */
    void *ended_arg;
    bool silent; /* the failure to renew the lease has been logged */
    char why[GROUP_TEXT_MAX];
};

static inline struct world *pool_inner_world(const struct pool *pool)
{
    return pool->front.behind;
}

static inline const struct site *pool_group_site(const struct pool_group *group)
{
    return &group->pool->setup.group[group->index];
}

/* Sends an etcd request about a group, or about the controller's lease if `group` is NULL. */
uint64_t pool_send_request(
    struct pool *pool, enum world_pool_op op, const struct pool_group *group, const char *text,
    int64_t timeout_ms, world_done_fn *done, void *arg);
uint64_t pool_start_timer(struct pool *pool, int64_t ms, world_done_fn *done, void *arg);
struct pool_group *pool_find_group(const struct pool *pool, const char *group); /* or NULL */
/* Handle the outcome of saving a group's state to etcd: continue a pending release of the group, or
 * drop the group because another controller has it now. */
void pool_resume_release(struct pool_group *group);
void pool_drop_group(struct pool_group *group, const char *why);

void pool_log(
    struct pool *pool, enum world_level level, const struct pool_group *group, const char *text);

/* ---- placement.c ---- */

/* Divides the configured groups into sets. A set that existed before keeps this member's turn. */
void placement_build_sets(struct pool *pool);
void placement_fini(struct pool *pool);
/* Returns what this member publishes: the hash of its groups, and its turns. Use memory_free. */
char *placement_format_registration(const struct pool *pool);
/* Reads lines of "NAME REGISTRATION", one for each member, and assigns each set to one of them. */
void placement_assign(struct pool *pool, const char *registrations);
bool placement_is_ours(const struct pool_group *group);
/* Sends this member to the back of the set's queue if another is better placed to run the groups.
 * Returns true if it has done so now. */
bool placement_review(struct pool *pool, struct pool_set *set);

/* ---- replicate.c ---- */

/* Start and stop copying a group's state to etcd. `text` is the state that the previous controller
 * saved, or "". Starting also calls the pool's on_acquired callback. */
void replicate_start(struct pool_group *group, const char *text, int64_t revision);
void replicate_stop(struct pool_group *group);
/* Returns true if etcd has the group's state up to the last journal record, or needs none. */
bool replicate_is_saved(const struct pool_group *group);
/* Writes records to the journal and the group's state to etcd; implements world_ops.record. */
void replicate_write(
    struct world *world, const char *name, const struct group *names,
    const struct group_record *records, int count, world_recorded_fn *done, void *arg);

/* ---- saved_state.c ---- */

/* Serialises a group's state as JSON, with nodes by name. Free the result with memory_free. */
char *saved_state_format(const struct group_memory *memory, const struct site *group);
/* Parses a group's saved state. If it is unreadable, the group is paused with the reason. */
void saved_state_parse(const char *text, const struct site *group, struct group_memory *memory);

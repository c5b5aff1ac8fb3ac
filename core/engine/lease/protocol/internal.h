/* Internal declarations of core/engine/lease/protocol.
 *
 *   client.c       drives an operation: sends calls and handles replies until LEASE_END
 *   operation.c    the state machines of a peer's lease operations
 *   transaction.c  builds the store calls for those operations
 *   view.c         parses the keys of a group
 *   agreement.c    the configuration that all peers must share
 *   pool.c         the operations of controllers that share groups */
#ifndef BATON_ENGINE_LEASE_PROTOCOL_INTERNAL_H
#define BATON_ENGINE_LEASE_PROTOCOL_INTERNAL_H

#include "engine/lease/kv.h"
#include "engine/world.h"

#define LEASE_DETAIL_MAX 512
#define LEASE_CLAIM_MAX  128
#define LEASE_TRIES_MAX  6 /* maximum attempts of an etcd transaction that has conflicts */

/* The names of the etcd keys that hold the configuration on which a group's peers agreed. */
struct lease_claims {
    int count;
    struct lease_claim {
        char name[LEASE_CLAIM_MAX];
    } *claim;
};

struct lease_site {
    char self[GROUP_NAME_MAX];
    uint32_t machine;
    char group[GROUP_NAME_MAX], keys[GROUP_NAME_MAX + 1]; /* name ("mail"), key prefix ("mail/") */
    int n_nodes;
    struct {
        char name[GROUP_NAME_MAX];
    } node[GROUP_NODES_MAX];
    /* The configuration that all peers must share, as JSON with the sorted keys "group", "address",
     * "service", "lease" and "servers". */
    struct kv_value *shared;
    struct lease_claims claims; /* etcd key names for the shared configuration */
};

/* State that a lease client keeps between operations. */
struct lease_memory {
    int64_t lease; /* id of this daemon's lease; 0: none, or expired */
    bool known;    /* etcd was already searched for the previous batond process's lease */
    bool gone;     /* the lease has expired, and the caller has not been notified yet */
    int64_t member_revision, seen_revision;
    uint64_t seen_hash;                  /* hash of the group's etcd keys when last read */
    int64_t seen_lease[GROUP_NODES_MAX]; /* lease id of each node's batond; 0: none */
};

enum lease_next {
    LEASE_CALL = 0, /* the lease operation needs another etcd request */
    LEASE_WAIT,     /* etcd has no changes yet; read again after a change or the poll interval */
    LEASE_END,
};

struct lease_end { /* the result of a lease operation */
    enum world_outcome outcome;
    bool refused; /* etcd currently rejects all writes, not just this one */
    int64_t value;
    char detail[LEASE_DETAIL_MAX];
};

/* Sets the outcome and the message of a lease operation. Always returns LEASE_END. */
enum lease_next lease_op_end(
    struct lease_end *end, enum world_outcome outcome, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* ---- view.c --------------------------------------------------------------------------------- */

/* All etcd keys of a group at one revision. */
struct lease_view {
    int64_t term;
    bool done;          /* the transaction's conditions held; no keys are returned then */
    uint64_t keys_hash; /* hash of the names and revisions of all keys */
    int64_t owner_lease, forwarded_revision, answer_revision, pause_revision;
    uint64_t forwarded_nonce;
    char owner[GROUP_NAME_MAX]; /* node name in etcd's owner key */
    int64_t member_lease[GROUP_NODES_MAX], member_revision[GROUP_NODES_MAX];
    /* The parsed etcd keys, except for `mine`. The nodes' states point into etcd's reply. */
    struct store_snapshot snapshot;
};

/* Parses a group's keys; without `values`, only their names and revisions. An unreadable node
 * state, forwarded command or command result is ignored. An unreadable owner becomes
 * GROUP_UNKNOWN_OWNER (so no node acquires the group); an unreadable pause key means paused. */
void lease_view_parse(
    const struct lease_site *site, const struct kv_answer *answer, bool values,
    struct lease_view *view);

/* ---- operation.c ---- */

enum lease_stage {
    LEASE_STAGE_ALL = 0, /* read all etcd keys of the group */
    LEASE_STAGE_CHECK,   /* poll the group's etcd keys for changes, without their values */
    LEASE_STAGE_KEEP,    /* send etcd a keep-alive for the lease */
    LEASE_STAGE_PROOF,   /* confirm by a quorum read that etcd's leader renewed the lease */
    LEASE_STAGE_GRANT,
    LEASE_STAGE_OWNER,  /* bind the group's owner key in etcd to a new lease */
    LEASE_STAGE_MEMBER, /* bind this node's state key in etcd to a new lease */
    LEASE_STAGE_CHANGE, /* run the lease operation's main etcd transaction */
    LEASE_STAGE_OFFER,  /* propose this node's configuration, and read the peers' agreed one */
    LEASE_STAGE_AGREE,  /* store this node's configuration as the one all peers share */
    LEASE_STAGE_TRY,    /* test that etcd accepts writes, without changing a key */
    LEASE_STAGE_LATE,   /* write the result of a forwarded command that was already deleted */
};

/* The result of comparing this node's configuration with the one that the peers agreed on. */
struct lease_agreement {
    enum {
        LEASE_UNREAD = 0,
        LEASE_AGREED,
        LEASE_AGREEABLE, /* no peer has the old configuration any more, so ours may replace it */
        LEASE_DIFFERENT,
    } state;
    int64_t revision;                /* etcd revision at which the configurations were read */
    struct lease_claims old;         /* etcd keys that only the old configuration uses */
    bool target_listed;              /* the peers' agreed configuration lists the target node */
    struct kv_value *target_offer;   /* the target node's configuration; NULL: none */
    char difference[GROUP_TEXT_MAX]; /* how this node's configuration differs, or "" */
};

struct lease_op {
    enum world_lease_op op;
    enum lease_stage stage;
    const struct lease_site *site;
    struct lease_memory *memory;
    int tries;
    int64_t ttl_ms, seen, epoch, lease, to_lease, term, answer_revision;
    uint64_t random; /* random id for a new lease, or nonce of a forwarded command */
    int to;
    char target[GROUP_NAME_MAX]; /* name of the target node, which need not be configured */
    struct lease_agreement agreement;
    enum group_move_kind how;
    bool rebind;
    struct kv_value *value; /* the value that the lease operation writes to etcd */
    struct lease_view view;
    struct lease_end end;
};

/* Starts the lease operation for `request` in a zeroed `op`. `world` supplies random numbers. */
enum lease_next lease_op_begin(
    struct lease_op *op, const struct lease_site *site, struct lease_memory *memory,
    const struct world_request *request, struct world *world);
enum lease_next lease_op_handle_reply(struct lease_op *op, const struct kv_answer *answer);
/* Continues watching the group's keys after etcd reported a change or the poll interval passed. */
enum lease_next lease_op_continue_watch(struct lease_op *op, bool changed);
/* On a timeout, reports a lease renewal as failed if the lease is known to have expired. */
void lease_op_handle_timeout(struct lease_op *op);
void lease_op_fini(struct lease_op *op);

/* ---- transaction.c: each function returns a new call ---- */

/* Builds a request that grants, renews or revokes a lease. */
struct kv_call *transaction_new_lease(enum kv_call_kind kind, int64_t lease, int64_t ttl_ms);
struct kv_call *transaction_new_watch(const struct lease_op *op);
struct kv_call *lease_op_build_request(const struct lease_op *op);

/* ---- agreement.c ---- */

void agreement_set_config(
    struct lease_site *ours, const struct site *site, const struct lease_times *times,
    const char *service);
void agreement_free_config(struct lease_site *ours);
/* Extends an etcd transaction to write this node's configuration and read those of its peers. */
void agreement_propose(const struct lease_op *op, struct kv_call *call);
/* Extends an etcd transaction to read the peers' configurations, without writing this node's. */
void agreement_read_peers(const struct lease_op *op, struct kv_call *call);
/* Compares the configurations in etcd's reply with this node's, and fills in `op->agreement`. */
void agreement_compare(struct lease_op *op, const struct kv_answer *answer);
void agreement_fini(struct lease_agreement *agreement);
/* Extends an etcd transaction to require that this node's configuration is the one that the peers
 * agreed on, or to store it as such if no peer has the old one any more. */
void agreement_require_config(const struct lease_op *op, struct kv_call *call);
/* Adds transaction conditions that the node `op->target` has the peers' agreed configuration. */
void agreement_require_target(const struct lease_op *op, struct kv_call *call);
/* Extends a transaction to mark the node `op->target` as removed for good, if it has no lease. */
void agreement_remove_server(const struct lease_op *op, struct kv_call *call);

/* ---- pool.c --------------------------------------------------------------------------------- */

enum pool_stage {
    POOL_STAGE_READ = 0, /* read the pool's controllers, or a group's controller and state */
    POOL_STAGE_GRANT,    /* create an etcd lease for this controller */
    POOL_STAGE_JOIN,     /* register this controller's name in etcd, under its lease */
    POOL_STAGE_ALIVE,    /* send etcd a keep-alive for this controller's lease */
    POOL_STAGE_PROOF,    /* confirm the lease renewal by reading the list of controllers */
    POOL_STAGE_UPDATE,   /* write the new hash of this controller's groups to etcd */
    POOL_STAGE_CHANGE,   /* run the operation's main etcd transaction */
    POOL_STAGE_REVOKE,
};

struct pool_op {
    enum world_pool_op op;
    enum pool_stage stage;
    struct lease_memory *memory;
    const char *self;
    char group[GROUP_NAME_MAX];
    int tries;
    int64_t ttl_ms, seen, term, lease;
    char *text, *out; /* owned strings: the request's text and the result's text */
    struct lease_end end;
};

/* Like the lease_op functions, but for the etcd operations of a controller pool. */
enum lease_next pool_op_begin(
    struct pool_op *op, const struct lease_site *site, struct lease_memory *memory,
    const struct world_request *request, struct world *world);
struct kv_call *pool_op_build_request(const struct pool_op *op);
enum lease_next pool_op_handle_reply(struct pool_op *op, const struct kv_answer *answer);
void pool_op_fini(struct pool_op *op);

#endif

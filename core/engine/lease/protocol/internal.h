/* What the files of core/engine/lease/protocol share.
 *
 *   client.c       carries a dialogue on: an operation is begun, asks, hears, until it says
 *                  LEASE_END
 *   operation.c    the operations of a node's own batond
 *   transaction.c  their calls
 *   view.c         the keys of a group, read
 *   agreement.c    the configuration that all must share
 *   pool.c         the operations of controllers that share groups
 */
#ifndef BATON_ENGINE_LEASE_PROTOCOL_INTERNAL_H
#define BATON_ENGINE_LEASE_PROTOCOL_INTERNAL_H

#include "engine/lease/kv.h"
#include "engine/world.h"

#define LEASE_DETAIL_MAX 512
#define LEASE_CLAIM_MAX  128
#define LEASE_TRIES_MAX  6 /* a transaction that is overtaken by another one each time */

/* The names under which a configuration is kept. */
struct lease_claims {
    int count;
    struct lease_claim {
        char name[LEASE_CLAIM_MAX];
    } *claim; /* owned */
};

struct lease_site {
    char self[GROUP_NAME_MAX];
    uint32_t machine;
    char group[GROUP_NAME_MAX], keys[GROUP_NAME_MAX + 1]; /* "mail", "mail/" */
    int n_nodes;
    struct {
        char name[GROUP_NAME_MAX];
    } node[GROUP_NODES_MAX];
    struct kv_value *shared;    /* what all must have alike, as JSON with sorted keys: "group",
                                   "address", "service", "lease", "servers" */
    struct lease_claims claims; /* of `shared` */
};

/* What a client remembers of the store for as long as it lives. */
struct lease_memory {
    int64_t lease; /* 0: none, or it is gone */
    bool known;    /* looked up once: the lease of an earlier run is taken up once only */
    bool gone;     /* the lease of the earlier run is gone, and nobody has been told yet */
    int64_t member_revision, seen_revision;
    uint64_t seen_hash;                  /* keys_hash at seen_revision */
    int64_t seen_lease[GROUP_NODES_MAX]; /* of the batond of each node; 0: none */
};

enum lease_next {
    LEASE_ASK = 0, /* there is another call */
    LEASE_WAIT,    /* WATCH: nothing new; ask again in a while, or as soon as there is news */
    LEASE_END,
};

struct lease_end { /* what came of an operation */
    enum world_outcome outcome;
    bool refused; /* FAIL: not for what was asked, but because the store takes nothing now */
    int64_t value;
    char detail[LEASE_DETAIL_MAX];
};

/* Say what came of an operation. Always LEASE_END. */
enum lease_next lease_end(
    struct lease_end *end, enum world_outcome outcome, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* ---- view.c --------------------------------------------------------------------------------- */

/* All keys of a group at one revision. */
struct lease_view {
    int64_t term;
    bool done;          /* of a transaction: its conditions held. Then there are no keys */
    uint64_t keys_hash; /* of the names and revisions of all keys */
    int64_t baton_lease, forwarded_revision, answer_revision, pause_revision;
    uint64_t forwarded_nonce;
    char owner[GROUP_NAME_MAX]; /* the name in the baton */
    int64_t member_lease[GROUP_NODES_MAX], member_revision[GROUP_NODES_MAX];
    struct store_snapshot snapshot; /* all but `mine`; its members point into the answer */
};

/* Without `values` only the number and the revisions of the keys. A value that can't be read never
 * breaks the rest: a member is left out, a forwarded command or answer is none, a baton has a
 * stranger for its owner (nobody takes it then), a pause pauses. */
void lease_view_read(
    const struct lease_site *site, const struct kv_answer *answer, bool values,
    struct lease_view *view);

/* ---- operation.c
 * ----------------------------------------------------------------------------------- */

enum lease_stage {
    LEASE_STAGE_ALL = 0, /* all keys */
    LEASE_STAGE_CHECK,   /* WATCH: all keys, without their values, while nothing is new */
    LEASE_STAGE_KEEP,    /* RENEW: keep the lease alive */
    LEASE_STAGE_PROOF,   /* RENEW: have the leading server confirm the lease, see operation.c */
    LEASE_STAGE_GRANT,
    LEASE_STAGE_BATON,  /* RENEW: bind the baton to the new lease */
    LEASE_STAGE_MEMBER, /* RENEW: bind the member to the new lease */
    LEASE_STAGE_CHANGE, /* the transaction */
    LEASE_STAGE_OFFER,  /* offer our configuration, and read the agreed one */
    LEASE_STAGE_AGREE,  /* PUBLISH, VERIFY: ours becomes the agreed one */
    LEASE_STAGE_TRY,    /* VERIFY: a write whose condition never holds */
    LEASE_STAGE_LATE,   /* ANSWER to a forwarded command that isn't there any more */
};

/* How our configuration stands to the agreed one. */
struct lease_agreement {
    enum {
        LEASE_UNREAD = 0,
        LEASE_AGREED,
        LEASE_AGREEABLE, /* no server is left that has the old one */
        LEASE_DIFFERENT,
    } state;
    int64_t revision;                /* at which it was read */
    struct lease_claims old;         /* of the agreed one, and not of ours */
    bool target_listed;              /* the agreed one has the target of the operation */
    struct kv_value *target_offer;   /* NULL: none */
    char difference[GROUP_TEXT_MAX]; /* DIFFERENT: in words; else "" */
};

struct lease_op {
    enum world_lease_op op;
    enum lease_stage stage;
    const struct lease_site *site;
    struct lease_memory *memory;
    int tries;
    int64_t ttl_ms, seen, epoch, lease, to_lease, term, answer_revision;
    uint64_t random; /* RENEW: the number of a new lease; FORWARD: its nonce */
    int to;
    char target[GROUP_NAME_MAX]; /* the name of `to`, which need not be in the configuration */
    struct lease_agreement agreement;
    enum group_move_kind how;
    bool rebind;
    struct kv_value *value; /* what is to be put */
    struct lease_view view;
    struct lease_end end;
};

/* Begin what `request` asks for, in an `op` that is all zero. `world` gives random numbers. */
enum lease_next lease_op_begin(
    struct lease_op *op, const struct lease_site *site, struct lease_memory *memory,
    const struct world_request *request, struct world *world);
struct kv_call *lease_op_ask(const struct lease_op *op);
enum lease_next lease_op_hear(struct lease_op *op, const struct kv_answer *answer);
/* WATCH: it has waited, until there was `news` or for a while. */
enum lease_next lease_op_waited(struct lease_op *op, bool news);
/* Time is up before the end: what is known all the same goes into `end`. */
void lease_op_late(struct lease_op *op);
void lease_op_fini(struct lease_op *op);

/* ---- transaction.c: each returns a new call
 * ------------------------------------------------------- */

struct kv_call *transaction_lease(enum kv_call_kind kind, int64_t lease, int64_t ttl_ms);
struct kv_call *transaction_all(const struct lease_site *site, bool keys_only);
struct kv_call *transaction_proof(const struct lease_site *site);
struct kv_call *transaction_watch(const struct lease_op *op);
struct kv_call *transaction_try_write(const struct lease_site *site);
/* The transaction of its operation and stage. If a condition does not hold, it reads all keys. */
struct kv_call *transaction_for_operation(const struct lease_op *op);

/* ---- agreement.c --------------------------------------------------------------------------------
 */

void agreement_describe(
    struct lease_site *ours, const struct site *site, const struct lease_times *times,
    const char *service);
void agreement_forget(struct lease_site *ours);
/* Add to a transaction: offer our configuration, and read the agreed one and all offers. */
void agreement_offer(const struct lease_op *op, struct kv_call *call);
/* Add to a transaction: if our offer is there already, read the same without writing. */
void agreement_verify(const struct lease_op *op, struct kv_call *call);
/* Fill in `op->agreement` from the answer to either transaction. */
void agreement_read(struct lease_op *op, const struct kv_answer *answer);
void agreement_fini(struct lease_agreement *agreement);
/* Add to a transaction: ours is the agreed one, or becomes it now if it was found agreeable. */
void agreement_require(const struct lease_op *op, struct kv_call *call);
/* Add to a transaction: `op->target` has the agreed one. */
void agreement_require_of_target(const struct lease_op *op, struct kv_call *call);
/* Add to a transaction: `op->target` has no lease, and no change waits for it any more. */
void agreement_strike_out(const struct lease_op *op, struct kv_call *call);

/* ---- pool.c --------------------------------------------------------------------------------- */

enum pool_stage {
    POOL_STAGE_LOOK = 0, /* who is there, or has the group, and what is kept */
    POOL_STAGE_GRANT,    /* RENEW: get a lease */
    POOL_STAGE_JOIN,     /* RENEW: bind our name to the lease */
    POOL_STAGE_ALIVE,    /* RENEW: keep it alive */
    POOL_STAGE_PROOF,  /* RENEW: have the leading server confirm the lease, and list the members */
    POOL_STAGE_UPDATE, /* RENEW: our groups have changed, so write their sum anew */
    POOL_STAGE_CHANGE, /* the transaction */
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
    char *text, *out; /* owned */
    struct lease_end end;
};

/* As those of a node's own batond. */
enum lease_next pool_op_begin(
    struct pool_op *op, const struct lease_site *site, struct lease_memory *memory,
    const struct world_request *request, struct world *world);
struct kv_call *pool_op_ask(const struct pool_op *op);
enum lease_next pool_op_hear(struct pool_op *op, const struct kv_answer *answer);
void pool_op_fini(struct pool_op *op);

#endif

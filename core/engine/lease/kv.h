/* The lease store as keys and values: all that a world has to offer of it (WORLD_STORE).
 *
 * It is the part of etcd's interface that Baton uses (rpc.proto, 3.4): linearizable reads,
 * transactions, leases and a watch. Every change has a higher revision than the one before. A key
 * that is bound to a lease goes when the lease does. What the keys mean is lease/protocol's.
 *
 * Keys are relative to the configured prefix. Values are structs here; lease/etcd writes them as
 * JSON. Values, pairs and calls are shared by counting references, and don't change once shared.
 */
#ifndef BATON_ENGINE_LEASE_KV_H
#define BATON_ENGINE_LEASE_KV_H

#include "engine/lease/lease.h"

#include <stddef.h>

#define KV_KEY_MAX 160

/* ---- Values ------------------------------------------------------------------------------- */

enum kv_kind {
    KV_TEXT = 0,
    KV_BATON,      /* struct kv_baton */
    KV_MEMBER,     /* struct group_member */
    KV_PAUSE,      /* struct kv_pause */
    KV_COMMAND,    /* struct kv_command */
    KV_ANSWER,     /* struct lease_answer */
    KV_UNREADABLE, /* a text that says why */
};

struct kv_baton {
    char owner[GROUP_NAME_MAX];
    int64_t epoch;
    enum group_move_kind how;
    bool passed;
    char why[GROUP_TEXT_MAX];
};

struct kv_pause {
    bool paused;
    char why[GROUP_TEXT_MAX];
};

struct kv_command {
    struct forwarded_command command; /* without its id and its node */
    char node[GROUP_NAME_MAX];        /* "": none */
    uint64_t nonce;                   /* by which its sender knows it again */
};

struct kv_value {
    int refs;
    enum kv_kind kind;
    uint64_t digest; /* for the simulator to keep; 0: not made yet */
    _Alignas(int64_t) char bytes[];
};

/* A copy of `bytes`, or of `text`, with one reference. */
struct kv_value *kv_value_new(enum kv_kind kind, const void *bytes, size_t size);
struct kv_value *kv_text(const char *text);
void kv_value_drop(struct kv_value *value); /* NULL is fine */

/* What it holds, if it is of that kind; else NULL. `value` may be NULL. */
const void *kv_as(const struct kv_value *value, enum kv_kind kind);

struct kv_pair {
    int refs;
    int64_t revision, lease; /* of its last change; 0: it is bound to none */
    struct kv_value *value;  /* NULL: not read */
    char key[KV_KEY_MAX];
};

/* Takes the reference to `value`. A key that is too long is cut. */
struct kv_pair *kv_pair_new(
    const char *key, struct kv_value *value, int64_t revision, int64_t lease);
void kv_pair_drop(struct kv_pair *pair);

/* ---- Calls -------------------------------------------------------------------------------- */

enum kv_call_kind {
    KV_READ = 0,    /* its one step */
    KV_TRANSACTION, /* if all its conditions hold, its other steps, at one revision */
    KV_GRANT,       /* make `lease`, which lives for `ttl_ms`, rounded up to seconds */
    KV_KEEP_ALIVE,  /* give `lease` its whole time again */
    KV_REVOKE,
    KV_WATCH, /* answers when a key that begins as its one step's has changed after revision
                 `number` */
};

enum kv_op {
    KV_IF_ABSENT = 0,
    KV_IF_REVISION,  /* it was changed last at `number`; 0: it is absent */
    KV_IF_UNCHANGED, /* not after `number` */
    KV_IF_LEASE,     /* it is bound to `number` */
    KV_IF_TEXT,
    KV_PUT,    /* bound to the lease `number`; 0: to none */
    KV_REBIND, /* likewise, and its value stays */
    KV_DELETE,
    KV_GET,
    KV_GET_ALL,      /* that begin with `key`, which ends in '/' */
    KV_ELSE_GET_ALL, /* the same, and the only step if a condition does not hold */
};

struct kv_step {
    enum kv_op op;
    char key[KV_KEY_MAX];
    int64_t number;
    struct kv_value *value; /* IF_TEXT, PUT */
};

/* A call may be sent twice, and arrive late: each is made so that this does no harm. */
struct kv_call {
    int refs;
    enum kv_call_kind kind;
    int64_t lease, ttl_ms;
    bool keys_only; /* values need not be read */
    bool takes_no;  /* a refusal is its end; else it is sent again until its time is up */
    char group[GROUP_NAME_MAX + 1]; /* "mail/": the keys below have structs as values; "": none has
                                     */
    int n_steps;
    struct kv_step *step;
};

struct kv_call *kv_call_new(enum kv_call_kind kind);
void kv_call_drop(struct kv_call *call); /* NULL is fine */

/* One more step, whose key is these parts one after the other. Takes the reference to `value`. */
#define kv_add(call, op, number, value, ...)                                                       \
    kv_add_parts(call, op, number, value, (const char *const[]){__VA_ARGS__, NULL})
void kv_add_parts(
    struct kv_call *call, enum kv_op op, int64_t number, struct kv_value *value,
    const char *const *parts);

/* Does it change anything? */
bool kv_writes(const struct kv_call *call);

/* ---- Answers ------------------------------------------------------------------------------ */

struct kv_answer {
    bool no_lease;    /* the lease that a key was to be bound to is gone; nothing was done */
    bool done;        /* TRANSACTION: its conditions held */
    int64_t revision; /* of the store */
    int64_t term;     /* of the server that answered: it rises with each new leader */
    int64_t ttl_s;    /* KEEP_ALIVE; 0: the lease is gone */
    int n_pairs;
    struct kv_pair **pair; /* all that was read */
};

void kv_answer_add(struct kv_answer *answer, struct kv_pair *pair); /* takes the reference */
void kv_answer_fini(struct kv_answer *answer);

/* What follows `prefix` in `key`; NULL if that does not begin so. */
const char *kv_below(const char *key, const char *prefix);

#endif

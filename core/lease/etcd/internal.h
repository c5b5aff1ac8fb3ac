/* What the files of core/lease/etcd share. */
#ifndef BATON_LEASE_ETCD_INTERNAL_H
#define BATON_LEASE_ETCD_INTERNAL_H

#include "base/text_json.h"
#include "lease/etcd/etcd.h"

#define ETCD_VERSION 1 /* of the values that are put */

/* ---- op.c -------------------------------------------------------------------------------- */

/* Say what came of an operation. Always ETCD_END. */
enum etcd_next etcd_end(struct etcd_end *end, enum world_outcome outcome, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* ---- value.c: the values of the keys, as JSON objects ----------------------------------- */

struct etcd_baton {
    char holder[GROUP_NAME_MAX];
    int64_t epoch;
    enum group_plan_kind how;
    bool passed;
    char why[GROUP_TEXT_MAX];
};

/* New references. */
json_t *value_of_baton(const struct etcd_baton *baton);
json_t *value_of_member(const struct group_member *member);
json_t *value_of_pause(bool paused, const char *why);
json_t *value_of_forwarded(
    const struct etcd_site *site, const struct forwarded_command *forwarded, uint64_t nonce);
json_t *value_of_answer(const struct lease_answer *answer);

/* Read a value of `len` bytes. False, with the sentence: not JSON, another version, not ours.
 * `member->node` is the caller's to set. */
bool value_to_baton(const char *text, size_t len, struct etcd_baton *baton, char *why, size_t size);
bool value_to_member(
    const char *text, size_t len, struct group_member *member, char *why, size_t size);
bool value_to_pause(
    const char *text, size_t len, bool *paused, char text_out[GROUP_TEXT_MAX], char *why,
    size_t size);
bool value_to_forwarded(
    const struct etcd_site *site, const char *text, size_t len, struct forwarded_command *forwarded,
    uint64_t *nonce, char *why, size_t size);
bool value_to_answer(
    const char *text, size_t len, struct lease_answer *answer, char *why, size_t size);

/* ---- call.c: what bodies of calls are made of -------------------------------------------- */

/* New references. Each takes what it is given as json_t. */
json_t *call_number(int64_t value);
json_t *call_bytes(const char *data, size_t len);
/* A comparison: `what` of the key is `value`: CREATE, MOD, LEASE with their field. */
json_t *call_is(json_t *name, const char *what, const char *field, int64_t value);
/* Changes. `lease` 0: not bound to one. */
json_t *call_put(json_t *name, const char *text, int64_t lease);
json_t *call_is_text(json_t *name, const char *value);
json_t *call_delete(json_t *name);
/* As text, freed by free. */
char *call_body(json_t *object);
/* What an answer has in base64: "" where there is nothing. Likewise. */
char *call_text(const json_t *object, const char *field);

/* ---- ask.c: bodies of calls --------------------------------------------------------------- */

char *ask_grant(int64_t lease, int64_t ttl_ms);
char *ask_keep(int64_t lease);
char *ask_all(const struct etcd_site *site, bool keys_only);
char *ask_proof(const struct etcd_site *site);
char *ask_watch(const struct etcd_site *site, int64_t from);
char *ask_acquire(const struct etcd_op *op);
char *ask_pass(const struct etcd_op *op);
char *ask_release(const struct etcd_op *op);
char *ask_publish(const struct etcd_op *op);
/* A transaction of nothing but what `fill`, a function of agree.c, adds. */
char *ask_agreement(const struct etcd_op *op, void (*fill)(const struct etcd_op *, json_t *));
char *ask_pause(const struct etcd_op *op);
char *ask_forward(const struct etcd_op *op);
char *ask_answer(const struct etcd_op *op, bool forwarded_is_there);
/* Bind the baton, or the member, to another lease. */
char *ask_rebind(const struct etcd_op *op, bool baton);

/* ---- agree.c: the configuration that all must share ------------------------------------------ */

/* Add to a transaction: offer our configuration, and read the agreed one and all offers. */
void agree_offer(const struct etcd_op *op, json_t *txn);
/* Fill in `op->agreement` from the answer to such a transaction. */
void agree_read(struct etcd_op *op, const char *body);
/* Add to a transaction: ours is the agreed one, or becomes it now if it was found agreeable. */
void agree_require(const struct etcd_op *op, json_t *txn);
/* Add to a transaction: `op->target` has the agreed one. */
void agree_require_of_target(const struct etcd_op *op, json_t *txn);
/* Add to a transaction: `op->target` has no lease, and no change waits for it any more. */
void agree_strike_out(const struct etcd_op *op, json_t *txn);

/* ---- answer.c ------------------------------------------------------------------------------- */

/* A number that may be a string, as 64-bit ones are; 0 where it isn't there (the gateway
 * leaves out what is 0). */
int64_t answer_number(const json_t *object, const char *key);

/* The lease's time to live in seconds and the answering server's term, by the answer of
 * /lease/keepalive. A ttl of 0: the lease is gone. */
bool answer_kept(const char *body, int64_t *ttl_s, int64_t *term, char *why, size_t size);

#endif

/* Controllers that share groups: an operation, call by call. Each can be sent twice, and arrive
 * late: a transaction names the revision of what it changes. */
#include "base/memory.h"
#include "base/text.h"
#include "internal.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define CONTROLLERS "pool/controller/"
#define GROUPS      "pool/group/"

static enum lease_next go(struct pool_op *op, enum pool_stage stage)
{
    op->stage = stage;
    return LEASE_ASK;
}

/* ---- What is asked ------------------------------------------------------------------------- */

static struct kv_call *with_read(const struct pool_op *op, struct kv_call *call, enum kv_op read)
{
    if (op->op == WORLD_POOL_RENEW) {
        kv_add(call, read, 0, NULL, CONTROLLERS);
    } else {
        kv_add(call, read, 0, NULL, GROUPS, op->group, "/");
    }
    return call;
}

/* If a condition does not hold, it reads what is there. */
static struct kv_call *pool_transaction(const struct pool_op *op)
{
    struct kv_call *call = kv_call_new(KV_TRANSACTION);

    if (op->op == WORLD_POOL_RENEW) {
        kv_add(
            call, op->stage == POOL_STAGE_JOIN ? KV_IF_ABSENT : KV_IF_LEASE,
            op->stage == POOL_STAGE_JOIN ? 0 : op->lease, NULL, CONTROLLERS, op->self);
        kv_add(call, KV_PUT, op->lease, kv_text(op->text), CONTROLLERS, op->self);
        return with_read(op, call, KV_ELSE_GET_ALL);
    }
    kv_add(
        call, op->op == WORLD_POOL_TAKE ? KV_IF_ABSENT : KV_IF_LEASE, op->lease, NULL, GROUPS,
        op->group, "/has");
    kv_add(call, KV_IF_REVISION, op->seen, NULL, GROUPS, op->group, "/kept");
    if (op->op == WORLD_POOL_TAKE) {
        kv_add(call, KV_PUT, op->lease, kv_text(op->self), GROUPS, op->group, "/has");
    } else if (op->op == WORLD_POOL_KEEP) {
        kv_add(call, KV_PUT, 0, kv_text(op->text), GROUPS, op->group, "/kept");
    } else {
        kv_add(call, KV_DELETE, 0, NULL, GROUPS, op->group, "/has");
    }
    return with_read(op, call, KV_ELSE_GET_ALL);
}

struct kv_call *pool_op_ask(const struct pool_op *op)
{
    switch (op->stage) {
    case POOL_STAGE_LOOK:
    case POOL_STAGE_PROOF:
        return with_read(op, kv_call_new(KV_READ), KV_GET_ALL);
    case POOL_STAGE_GRANT:
        return transaction_lease(KV_GRANT, op->lease, op->ttl_ms);
    case POOL_STAGE_ALIVE:
        return transaction_lease(KV_KEEP_ALIVE, op->lease, 0);
    case POOL_STAGE_REVOKE:
        return transaction_lease(KV_REVOKE, op->lease, 0);
    default:
        return pool_transaction(op);
    }
}

/* ---- What is there ------------------------------------------------------------------------- */

struct there { /* its texts are in the answer */
    const struct kv_answer *answer;
    const char *has;  /* the name of who has the group; NULL: nobody */
    const char *kept; /* NULL: nothing */
    const char *sum;  /* of our groups, as the other controllers see it; NULL: we are not there */
    int64_t lease;    /* of who has it, or of our own name among the controllers; 0: none */
    int64_t kept_revision;
};

static const char *last_part(const struct kv_pair *pair)
{
    const char *slash = strrchr(pair->key, '/');

    return slash != NULL ? slash + 1 : pair->key;
}

static struct there there_of(const struct pool_op *op, const struct kv_answer *answer)
{
    struct there there = {.answer = answer};

    for (int i = 0; i < answer->n_pairs; i++) {
        const struct kv_pair *pair = answer->pair[i];

        if (op->op == WORLD_POOL_RENEW) {
            if (strcmp(last_part(pair), op->self) == 0) {
                there.lease = pair->lease;
                there.sum = pair->value->bytes;
            }
        } else if (strcmp(last_part(pair), "has") == 0) {
            there.lease = pair->lease;
            there.has = pair->value->bytes;
        } else if (strcmp(last_part(pair), "kept") == 0) {
            there.kept_revision = pair->revision;
            there.kept = pair->value->bytes;
        }
    }
    return there;
}

static void append_text(char **text, const char *more)
{
    size_t len = *text != NULL ? strlen(*text) : 0, size = strlen(more) + 1;

    *text = memory_resize(*text, len + size);
    memcpy(*text + len, more, size);
}

static void set_out(struct pool_op *op, const char *text)
{
    memory_free(op->out);
    op->out = NULL;
    append_text(&op->out, text != NULL ? text : "");
}

/* ---- The lease, and who is there ----------------------------------------------------------- */

static enum lease_next name_is_taken(struct pool_op *op)
{
    op->memory->lease = 0;
    return lease_end(
        &op->end, WORLD_FAIL,
        "there is a controller %s already: if that is this one's last run, wait a moment; "
        "otherwise set self=\"NAME\" in <controllers>",
        op->self);
}

static enum lease_next lease_is_gone(struct pool_op *op)
{
    op->memory->lease = 0;
    return lease_end(
        &op->end, WORLD_FAIL, "the lease of %s is gone, and with it its groups", op->self);
}

/* Whoever renewed the lease was leading only if a majority says so now. */
static enum lease_next proven(struct pool_op *op, const struct there *there)
{
    if (there->answer->term != op->term) {
        return ++op->tries < LEASE_TRIES_MAX
                   ? go(op, POOL_STAGE_ALIVE)
                   : lease_end(&op->end, WORLD_UNKNOWN, "the store keeps changing its leader");
    }
    if (there->lease != op->lease) {
        return lease_is_gone(op);
    }
    if (there->sum != NULL && strcmp(there->sum, op->text) != 0 && op->tries++ == 0) {
        return go(op, POOL_STAGE_UPDATE);
    }
    for (int i = 0; i < there->answer->n_pairs; i++) {
        append_text(&op->out, last_part(there->answer->pair[i]));
        append_text(&op->out, " ");
        append_text(&op->out, there->answer->pair[i]->value->bytes);
        append_text(&op->out, "\n");
    }
    return lease_end(&op->end, WORLD_OK, "lease %" PRIx64 " renewed", (uint64_t)op->lease);
}

static enum lease_next renew_heard(struct pool_op *op, const struct there *there)
{
    switch (op->stage) {
    case POOL_STAGE_LOOK:
        return there->lease != 0 ? name_is_taken(op) : go(op, POOL_STAGE_GRANT);
    case POOL_STAGE_GRANT:
        return go(op, POOL_STAGE_JOIN);
    case POOL_STAGE_JOIN:
        if (!there->answer->done && there->lease != op->lease) {
            return name_is_taken(op);
        }
        op->memory->lease = op->lease;
        return go(op, POOL_STAGE_ALIVE);
    case POOL_STAGE_UPDATE:
        return go(op, POOL_STAGE_PROOF);
    case POOL_STAGE_PROOF:
        return proven(op, there);
    default:
        op->term = there->answer->term;
        return there->answer->ttl_s > 0 ? go(op, POOL_STAGE_PROOF) : lease_is_gone(op);
    }
}

/* ---- A group ------------------------------------------------------------------------------- */

static enum lease_next is_ours(struct pool_op *op, const struct there *there)
{
    set_out(op, there->kept);
    op->end.value = there->kept_revision;
    return lease_end(&op->end, WORLD_OK, "taken");
}

static enum lease_next take_heard(struct pool_op *op, const struct there *there)
{
    if (there->answer->done) {
        return lease_end(
            &op->end, WORLD_OK, "taken"); /* `out` and `value` are what was seen before */
    }
    if (there->has != NULL && there->lease == op->lease) {
        return is_ours(op, there);
    }
    if (there->has != NULL) {
        set_out(op, there->has);
        return lease_end(&op->end, WORLD_FAIL, "%s has it", op->out);
    }
    if (++op->tries > LEASE_TRIES_MAX) {
        return lease_end(
            &op->end, WORLD_UNKNOWN, "lost against other transactions %d times", LEASE_TRIES_MAX);
    }
    set_out(op, there->kept);
    op->end.value = op->seen = there->kept_revision;
    return go(op, POOL_STAGE_CHANGE);
}

static enum lease_next change_heard(struct pool_op *op, const struct there *there)
{
    bool ours = there->has != NULL && there->lease == op->lease;

    if (there->answer->done) {
        op->end.value = there->answer->revision;
        return lease_end(&op->end, WORLD_OK, "done");
    }
    if (op->op == WORLD_POOL_GIVE && !ours) {
        return lease_end(&op->end, WORLD_OK, "it was already handed over");
    }
    if (ours && op->op == WORLD_POOL_KEEP && there->kept != NULL &&
        strcmp(there->kept, op->text) == 0) { /* a copy of this very call */
        op->end.value = there->kept_revision;
        return lease_end(&op->end, WORLD_OK, "done");
    }
    return lease_end(
        &op->end, WORLD_FAIL, "%s has the group now",
        ours                 ? "another run of this controller"
        : there->has != NULL ? there->has
                             : "nobody");
}

/* ---- The calls ----------------------------------------------------------------------------- */

enum lease_next pool_op_begin(
    struct pool_op *op, const struct lease_site *site, struct lease_memory *memory,
    const struct world_request *request, struct world *world)
{
    op->op = request->u.pool.op;
    op->memory = memory;
    op->self = site->self;
    text_copy(op->group, sizeof op->group, request->group != NULL ? request->group : "");
    op->ttl_ms = request->u.pool.ttl_ms;
    op->seen = request->u.pool.seen;
    op->lease = memory->lease;
    append_text(&op->text, request->u.pool.text != NULL ? request->u.pool.text : "");
    if (op->op == WORLD_POOL_RENEW && op->lease == 0) {
        op->lease = (int64_t)(world->ops->random(world) >> 1) | 1; /* above 0 */
        return go(op, POOL_STAGE_LOOK);
    }
    if (op->op == WORLD_POOL_RENEW) {
        return go(op, POOL_STAGE_ALIVE);
    }
    if (op->lease == 0) {
        return lease_end(
            &op->end, op->op == WORLD_POOL_END ? WORLD_OK : WORLD_FAIL, "%s has no lease",
            op->self);
    }
    if (op->op == WORLD_POOL_END) {
        memory->lease = 0;
        return go(op, POOL_STAGE_REVOKE);
    }
    return go(op, op->op == WORLD_POOL_TAKE ? POOL_STAGE_LOOK : POOL_STAGE_CHANGE);
}

enum lease_next pool_op_hear(struct pool_op *op, const struct kv_answer *answer)
{
    struct there there = there_of(op, answer);

    if (op->op == WORLD_POOL_END) {
        return lease_end(&op->end, WORLD_OK, "ended");
    }
    if (answer->no_lease) {
        return lease_is_gone(op);
    }
    return op->op == WORLD_POOL_RENEW  ? renew_heard(op, &there)
           : op->op == WORLD_POOL_TAKE ? take_heard(op, &there)
                                       : change_heard(op, &there);
}

void pool_op_fini(struct pool_op *op)
{
    memory_free(op->text);
    memory_free(op->out);
}

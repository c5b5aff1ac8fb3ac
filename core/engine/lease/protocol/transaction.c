/* The calls about a group. */
#include "internal.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

static struct kv_call *about_group(const struct lease_site *site, enum kv_call_kind kind)
{
    struct kv_call *call = kv_call_new(kind);

    memcpy(call->group, site->keys, sizeof call->group);
    return call;
}

struct kv_call *transaction_lease(enum kv_call_kind kind, int64_t lease, int64_t ttl_ms)
{
    struct kv_call *call = kv_call_new(kind);

    call->lease = lease;
    call->ttl_ms = ttl_ms;
    return call;
}

struct kv_call *transaction_all(const struct lease_site *site, bool keys_only)
{
    struct kv_call *call = about_group(site, KV_READ);

    call->keys_only = keys_only;
    kv_add(call, KV_GET_ALL, 0, NULL, site->keys);
    return call;
}

struct kv_call *transaction_proof(const struct lease_site *site)
{
    struct kv_call *call = about_group(site, KV_READ);

    call->keys_only = true;
    kv_add(call, KV_GET, 0, NULL, site->keys, "epoch");
    return call;
}

/* From the revision that was read last: older changes were no news, and would be told again. */
struct kv_call *transaction_watch(const struct lease_op *op)
{
    struct kv_call *call = about_group(op->site, KV_WATCH);
    int64_t read = op->view.snapshot.revision;

    kv_add(call, KV_GET_ALL, read > op->seen ? read : op->seen, NULL, op->site->keys);
    return call;
}

/* ---- Transactions --------------------------------------------------------------------------- */

static struct kv_value *epoch_text(int64_t epoch)
{
    char text[24];

    snprintf(text, sizeof text, "%" PRId64, epoch);
    return kv_text(text);
}

/* The last grant was that of `epoch`; 0: there has been none. */
static void if_epoch(struct kv_call *call, int64_t epoch)
{
    if (epoch == 0) {
        kv_add(call, KV_IF_ABSENT, 0, NULL, call->group, "epoch");
    } else {
        kv_add(call, KV_IF_TEXT, 0, epoch_text(epoch), call->group, "epoch");
    }
}

static void put_own_value(
    const struct lease_op *op, struct kv_call *call, int64_t lease, const char *key,
    const char *name)
{
    op->value->refs++;
    kv_add(call, KV_PUT, lease, op->value, call->group, key, name);
}

static void add_grant(const struct lease_op *op, struct kv_call *call, int64_t lease)
{
    if_epoch(call, op->epoch - 1);
    put_own_value(op, call, lease, "baton", "");
    kv_add(call, KV_PUT, 0, epoch_text(op->epoch), call->group, "epoch");
}

static void add_pause(const struct lease_op *op, struct kv_call *call)
{
    kv_add(call, KV_IF_REVISION, op->view.pause_revision, NULL, call->group, "pause");
    put_own_value(op, call, 0, "pause", "");
    if (op->epoch > op->view.snapshot.epoch) {
        if_epoch(call, op->view.snapshot.epoch);
        kv_add(call, KV_PUT, 0, epoch_text(op->epoch), call->group, "epoch");
    }
}

static void add_answer(const struct lease_op *op, struct kv_call *call)
{
    const struct lease_answer *answer = kv_as(op->value, KV_ANSWER);

    put_own_value(op, call, 0, "answer", "");
    if (op->stage == LEASE_STAGE_LATE) {
        kv_add(call, KV_IF_REVISION, op->view.answer_revision, NULL, call->group, "answer");
    } else {
        kv_add(call, KV_IF_REVISION, answer->id, NULL, call->group, "wish");
        kv_add(call, KV_DELETE, 0, NULL, call->group, "wish");
    }
}

/* Bind the baton, or our member, to the new lease. */
static void add_rebind(const struct lease_op *op, struct kv_call *call)
{
    const char *key = op->stage == LEASE_STAGE_BATON ? "baton" : "member/";
    const char *name = op->stage == LEASE_STAGE_BATON ? "" : op->site->self;

    kv_add(call, KV_IF_LEASE, op->lease, NULL, call->group, key, name);
    kv_add(call, KV_REBIND, (int64_t)op->random, NULL, call->group, key, name);
}

static void add_change(const struct lease_op *op, struct kv_call *call)
{
    const char *keys = call->group, *self = op->site->self;

    switch (op->op) {
    case WORLD_LEASE_ACQUIRE:
        kv_add(call, KV_IF_ABSENT, 0, NULL, keys, "baton");
        add_grant(op, call, op->lease);
        agreement_require(op, call);
        break;
    case WORLD_LEASE_PASS:
        kv_add(call, KV_IF_LEASE, op->lease, NULL, keys, "baton");
        kv_add(call, KV_IF_LEASE, op->to_lease, NULL, keys, "member/", op->target);
        add_grant(op, call, op->to_lease);
        agreement_require_of_target(op, call);
        break;
    case WORLD_LEASE_RELEASE:
        kv_add(call, KV_IF_LEASE, op->lease, NULL, keys, "baton");
        if_epoch(call, op->epoch);
        kv_add(call, KV_DELETE, 0, NULL, keys, "baton");
        break;
    case WORLD_LEASE_PUBLISH:
        kv_add(call, KV_IF_REVISION, op->memory->member_revision, NULL, keys, "member/", self);
        put_own_value(op, call, op->lease, "member/", self);
        agreement_offer(op, call);
        break;
    case WORLD_LEASE_VERIFY:
        kv_add(call, KV_IF_REVISION, op->memory->member_revision, NULL, keys, "member/", self);
        kv_add(call, KV_IF_LEASE, op->lease, NULL, keys, "member/", self);
        agreement_verify(op, call);
        break;
    case WORLD_LEASE_PAUSE:
        add_pause(op, call);
        break;
    case WORLD_LEASE_FORWARD:
        kv_add(call, KV_IF_REVISION, op->view.forwarded_revision, NULL, keys, "wish");
        kv_add(call, KV_IF_REVISION, op->answer_revision, NULL, keys, "answer");
        put_own_value(op, call, 0, "wish", "");
        break;
    case WORLD_LEASE_ANSWER:
        add_answer(op, call);
        break;
    case WORLD_LEASE_STRIKE_OUT:
        agreement_strike_out(op, call);
        break;
    case WORLD_LEASE_RENEW:
        add_rebind(op, call);
        break;
    case WORLD_LEASE_WATCH:
        break;
    }
}

/* etcd checks its quota, its alarms and the user's permissions before it evaluates the conditions.
 * So it refuses this transaction whenever it would refuse a real write, and never changes a key. */
struct kv_call *transaction_try_write(const struct lease_site *site)
{
    struct kv_call *call = about_group(site, KV_TRANSACTION);

    kv_add(call, KV_IF_REVISION, -1, NULL, site->keys, "never");
    kv_add(call, KV_PUT, 0, kv_text(""), site->keys, "never");
    call->takes_no = true;
    return call;
}

struct kv_call *transaction_for_operation(const struct lease_op *op)
{
    struct kv_call *call = about_group(op->site, KV_TRANSACTION);

    if (op->stage == LEASE_STAGE_OFFER) {
        agreement_offer(op, call);
    } else if (op->stage == LEASE_STAGE_AGREE) {
        agreement_require(op, call);
    } else {
        add_change(op, call);
    }
    kv_add(call, KV_ELSE_GET_ALL, 0, NULL, call->group);
    /* A baton that could not be given back is still ours, and an answer is still owed: both are
     * tried again. */
    call->takes_no = (op->stage == LEASE_STAGE_CHANGE || op->stage == LEASE_STAGE_OFFER) &&
                     op->op != WORLD_LEASE_RELEASE && op->op != WORLD_LEASE_ANSWER;
    return call;
}

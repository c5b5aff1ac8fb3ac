/* Builds the etcd requests for a group's lease operations. */
#include "internal.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

static struct kv_call *new_call(const struct lease_site *site, enum kv_call_kind kind)
{
    struct kv_call *call = kv_call_new(kind);

    memcpy(call->group, site->keys, sizeof call->group);
    return call;
}

struct kv_call *transaction_new_lease(enum kv_call_kind kind, int64_t lease, int64_t ttl_ms)
{
    struct kv_call *call = kv_call_new(kind);

    call->lease = lease;
    call->ttl_ms = ttl_ms;
    return call;
}

static struct kv_call *build_group_read(const struct lease_site *site, bool keys_only)
{
    struct kv_call *call = new_call(site, KV_READ);

    call->keys_only = keys_only;
    kv_add(call, KV_GET_ALL, 0, NULL, site->keys);
    return call;
}

static struct kv_call *build_leader_check(const struct lease_site *site)
{
    struct kv_call *call = new_call(site, KV_READ);

    call->keys_only = true;
    kv_add(call, KV_GET, 0, NULL, site->keys, "epoch");
    return call;
}

/* Watches from the last revision that was read, so that older changes are not reported again. */
struct kv_call *transaction_new_watch(const struct lease_op *op)
{
    struct kv_call *call = new_call(op->site, KV_WATCH);
    int64_t read = op->view.snapshot.revision;

    kv_add(call, KV_GET_ALL, read > op->seen ? read : op->seen, NULL, op->site->keys);
    return call;
}

static struct kv_value *make_epoch_value(int64_t epoch)
{
    char text[24];

    snprintf(text, sizeof text, "%" PRId64, epoch);
    return kv_value_from_text(text);
}

/* Adds the etcd transaction condition that the group's epoch is `epoch`; 0: it has none yet. */
static void add_epoch_condition(struct kv_call *call, int64_t epoch)
{
    if (epoch == 0) {
        kv_add(call, KV_IF_ABSENT, 0, NULL, call->group, "epoch");
    } else {
        kv_add(call, KV_IF_TEXT, 0, make_epoch_value(epoch), call->group, "epoch");
    }
}

static void add_write(
    const struct lease_op *op, struct kv_call *call, int64_t lease, const char *key,
    const char *name)
{
    op->value->refs++;
    kv_add(call, KV_PUT, lease, op->value, call->group, key, name);
}

static void add_owner_writes(const struct lease_op *op, struct kv_call *call, int64_t lease)
{
    add_epoch_condition(call, op->epoch - 1);
    add_write(op, call, lease, "owner", "");
    kv_add(call, KV_PUT, 0, make_epoch_value(op->epoch), call->group, "epoch");
}

static void add_pause_writes(const struct lease_op *op, struct kv_call *call)
{
    kv_add(call, KV_IF_REVISION, op->view.pause_revision, NULL, call->group, "pause");
    add_write(op, call, 0, "pause", "");
    if (op->epoch > op->view.snapshot.epoch) {
        add_epoch_condition(call, op->view.snapshot.epoch);
        kv_add(call, KV_PUT, 0, make_epoch_value(op->epoch), call->group, "epoch");
    }
}

static void add_result_writes(const struct lease_op *op, struct kv_call *call)
{
    const struct lease_answer *answer = kv_value_get(op->value, KV_ANSWER);

    add_write(op, call, 0, "answer", "");
    if (op->stage == LEASE_STAGE_LATE) {
        kv_add(call, KV_IF_REVISION, op->view.answer_revision, NULL, call->group, "answer");
    } else {
        kv_add(call, KV_IF_REVISION, answer->id, NULL, call->group, "command");
        kv_add(call, KV_DELETE, 0, NULL, call->group, "command");
    }
}

/* Extends a transaction to bind the owner key, or this node's state key, to the new lease. */
static void add_rebind(const struct lease_op *op, struct kv_call *call)
{
    const char *key = op->stage == LEASE_STAGE_OWNER ? "owner" : "member/";
    const char *name = op->stage == LEASE_STAGE_OWNER ? "" : op->site->self;

    kv_add(call, KV_IF_LEASE, op->lease, NULL, call->group, key, name);
    kv_add(call, KV_REBIND, (int64_t)op->random, NULL, call->group, key, name);
}

static void add_steps(const struct lease_op *op, struct kv_call *call)
{
    const char *keys = call->group, *self = op->site->self;

    switch (op->op) {
    case WORLD_LEASE_ACQUIRE:
        kv_add(call, KV_IF_ABSENT, 0, NULL, keys, "owner");
        add_owner_writes(op, call, op->lease);
        agreement_require_config(op, call);
        break;
    case WORLD_LEASE_PASS:
        kv_add(call, KV_IF_LEASE, op->lease, NULL, keys, "owner");
        kv_add(call, KV_IF_LEASE, op->to_lease, NULL, keys, "member/", op->target);
        add_owner_writes(op, call, op->to_lease);
        agreement_require_target(op, call);
        break;
    case WORLD_LEASE_RELEASE:
        kv_add(call, KV_IF_LEASE, op->lease, NULL, keys, "owner");
        add_epoch_condition(call, op->epoch);
        kv_add(call, KV_DELETE, 0, NULL, keys, "owner");
        break;
    case WORLD_LEASE_PUBLISH:
        kv_add(call, KV_IF_REVISION, op->memory->member_revision, NULL, keys, "member/", self);
        add_write(op, call, op->lease, "member/", self);
        agreement_propose(op, call);
        break;
    case WORLD_LEASE_VERIFY:
        kv_add(call, KV_IF_REVISION, op->memory->member_revision, NULL, keys, "member/", self);
        kv_add(call, KV_IF_LEASE, op->lease, NULL, keys, "member/", self);
        agreement_read_peers(op, call);
        break;
    case WORLD_LEASE_PAUSE:
        add_pause_writes(op, call);
        break;
    case WORLD_LEASE_FORWARD:
        kv_add(call, KV_IF_REVISION, op->view.forwarded_revision, NULL, keys, "command");
        kv_add(call, KV_IF_REVISION, op->answer_revision, NULL, keys, "answer");
        add_write(op, call, 0, "command", "");
        break;
    case WORLD_LEASE_ANSWER:
        add_result_writes(op, call);
        break;
    case WORLD_LEASE_STRIKE_OUT:
        agreement_remove_server(op, call);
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
static struct kv_call *build_write_test(const struct lease_site *site)
{
    struct kv_call *call = new_call(site, KV_TRANSACTION);

    kv_add(call, KV_IF_REVISION, -1, NULL, site->keys, "never");
    kv_add(call, KV_PUT, 0, kv_value_from_text(""), site->keys, "never");
    call->refusal_is_final = true;
    return call;
}

/* Builds a lease operation's next etcd transaction, which reads all keys if a condition fails. */
static struct kv_call *build_transaction(const struct lease_op *op)
{
    struct kv_call *call = new_call(op->site, KV_TRANSACTION);

    if (op->stage == LEASE_STAGE_OFFER) {
        agreement_propose(op, call);
    } else if (op->stage == LEASE_STAGE_AGREE) {
        agreement_require_config(op, call);
    } else {
        add_steps(op, call);
    }
    kv_add(call, KV_ELSE_GET_ALL, 0, NULL, call->group);
    /* If etcd refuses the request, retry only a release of ownership or the write of a command's
     * result, because other nodes wait for those. */
    call->refusal_is_final = (op->stage == LEASE_STAGE_CHANGE || op->stage == LEASE_STAGE_OFFER) &&
                             op->op != WORLD_LEASE_RELEASE && op->op != WORLD_LEASE_ANSWER;
    return call;
}

struct kv_call *lease_op_build_request(const struct lease_op *op)
{
    switch (op->stage) {
    case LEASE_STAGE_ALL:
    case LEASE_STAGE_CHECK:
        return build_group_read(op->site, op->stage == LEASE_STAGE_CHECK);
    case LEASE_STAGE_PROOF:
        return build_leader_check(op->site);
    case LEASE_STAGE_TRY:
        return build_write_test(op->site);
    case LEASE_STAGE_KEEP:
        return transaction_new_lease(KV_KEEP_ALIVE, op->lease, 0);
    case LEASE_STAGE_GRANT:
        return transaction_new_lease(KV_GRANT, (int64_t)op->random, op->ttl_ms);
    default:
        return build_transaction(op);
    }
}

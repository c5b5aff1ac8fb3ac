/* The state machines of a peer's lease operations.
 *
 * A renewal is confirmed by a read, because the etcd leader renews a lease without consulting its
 * followers. A leader that was stopped or partitioned for a while keeps acting as the leader until
 * it learns of its successor, and its renewals are lost. A linearizable read requires a majority to
 * agree on the leader. If both replies have the same Raft term, the real leader made the renewal;
 * otherwise the lease is renewed again. */
#include "base/text.h"
#include "internal.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

enum lease_next lease_op_end(
    struct lease_end *end, enum world_outcome outcome, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    vsnprintf(end->detail, sizeof end->detail, format, args);
    va_end(args);
    end->outcome = outcome;
    return LEASE_END;
}

static enum lease_next enter_stage(struct lease_op *op, enum lease_stage stage)
{
    op->stage = stage;
    return LEASE_CALL;
}

/* Retries at `stage` after a conflict with another transaction, up to LEASE_TRIES_MAX times. */
static enum lease_next retry_stage(struct lease_op *op, enum lease_stage stage)
{
    if (++op->tries >= LEASE_TRIES_MAX) {
        return lease_op_end(
            &op->end, WORLD_UNKNOWN, "the etcd transaction conflicted with others %d times",
            LEASE_TRIES_MAX);
    }
    return enter_stage(op, stage);
}

static bool has_no_owner(const struct lease_view *view)
{
    return view->snapshot.owner == GROUP_NOBODY;
}

static bool is_owned_by_us(const struct lease_op *op)
{
    return op->lease != 0 && op->view.owner_lease == op->lease;
}

/* Ends a lease operation with a message that names the group's current owner and epoch. */
static enum lease_next end_with_owner(
    struct lease_op *op, enum world_outcome outcome, const char *what)
{
    const struct lease_view *view = &op->view;

    if (has_no_owner(view)) {
        return lease_op_end(
            &op->end, outcome, "%s: no node owns the group, the last epoch is %" PRId64, what,
            view->snapshot.epoch);
    }
    return lease_op_end(
        &op->end, outcome, "%s: %s owns the group with epoch %" PRId64 "%s", what,
        view->owner[0] != 0 ? view->owner : "an unknown node", view->snapshot.epoch,
        strcmp(view->owner, op->site->self) == 0 && !is_owned_by_us(op) ? ", under another lease"
                                                                        : "");
}

/* A lease id is positive and encodes the machine that created it. Otherwise a second machine with
 * the same configuration would mistake the lease for that of its own previous run, and both would
 * serve. A client that does not know its machine creates an odd id. */
#define MACHINE_BITS (UINT64_C(0xfffff) << 1)

static uint64_t make_lease_id(const struct lease_site *site, uint64_t random)
{
    if (site->machine == 0) {
        return (random & INT64_MAX) | 1;
    }
    return (random & INT64_MAX & ~(MACHINE_BITS | 1)) | UINT64_C(1) << 62 |
           ((uint64_t)site->machine << 1 & MACHINE_BITS);
}

static bool is_local_lease(const struct lease_site *site, int64_t lease)
{
    return lease != 0 && ((lease & 1) != 0 ||
                          (((uint64_t)lease ^ (uint64_t)site->machine << 1) & MACHINE_BITS) == 0);
}

static enum lease_next begin_renewal(struct lease_op *op)
{
    if (!op->memory->known) {
        return enter_stage(op, LEASE_STAGE_ALL);
    }
    return enter_stage(op, op->lease != 0 ? LEASE_STAGE_KEEP : LEASE_STAGE_GRANT);
}

/* On the first renewal after startup, reuses the previous batond process's lease, if any. */
static enum lease_next obtain_lease(struct lease_op *op)
{
    const struct lease_view *view = &op->view;
    int self = names_find(NODES_OF(op->site), op->site->self);

    if (strcmp(view->owner, op->site->self) == 0 && is_local_lease(op->site, view->owner_lease)) {
        op->lease = view->owner_lease;
    }
    if (op->lease == 0 && self >= 0 && is_local_lease(op->site, view->member_lease[self])) {
        op->lease = view->member_lease[self];
    }
    return enter_stage(op, op->lease != 0 ? LEASE_STAGE_KEEP : LEASE_STAGE_GRANT);
}

static enum lease_next handle_keepalive_reply(struct lease_op *op, const struct kv_answer *answer)
{
    int64_t ttl_s = answer->ttl_s;

    op->term = answer->term;
    if (ttl_s <= 0) {
        op->memory->lease = op->lease = 0;
        op->memory->known = op->memory->gone = true;
        op->memory->member_revision = 0;
        return enter_stage(op, LEASE_STAGE_GRANT);
    }
    /* Replace a lease whose TTL is shorter than configured, or whose id names no machine. */
    op->rebind = ttl_s * 1000 < op->ttl_ms || ((op->lease & 1) != 0 && op->site->machine != 0);
    return enter_stage(op, op->rebind ? LEASE_STAGE_GRANT : LEASE_STAGE_PROOF);
}

static enum lease_next confirm_renewal(struct lease_op *op)
{
    if (op->view.term != op->term) {
        return retry_stage(op, LEASE_STAGE_KEEP);
    }
    op->memory->lease = op->lease;
    op->memory->known = true;
    return lease_op_end(&op->end, WORLD_OK, "lease %" PRIx64 " renewed", (uint64_t)op->lease);
}

static enum lease_next handle_grant_reply(struct lease_op *op)
{
    struct lease_memory *memory = op->memory;
    bool gone = memory->gone;

    if (op->rebind && op->stage == LEASE_STAGE_GRANT) {
        return enter_stage(op, LEASE_STAGE_OWNER);
    }
    if (op->rebind && op->stage == LEASE_STAGE_OWNER) {
        return enter_stage(op, LEASE_STAGE_MEMBER);
    }
    op->lease = (int64_t)op->random;
    memory->lease = op->lease;
    memory->known = true;
    memory->gone = false;
    memory->member_revision = 0;
    return gone
               ? lease_op_end(
                     &op->end, WORLD_FAIL, "the lease had expired; created the new lease %" PRIx64,
                     (uint64_t)op->lease)
               : lease_op_end(&op->end, WORLD_OK, "lease %" PRIx64 " created", (uint64_t)op->lease);
}

static enum lease_next handle_renewal_reply(struct lease_op *op, const struct kv_answer *answer)
{
    switch (op->stage) {
    case LEASE_STAGE_ALL:
        return obtain_lease(op);
    case LEASE_STAGE_KEEP:
        return handle_keepalive_reply(op, answer);
    case LEASE_STAGE_PROOF:
        return confirm_renewal(op);
    default:
        return handle_grant_reply(op);
    }
}

/* Returns true if the keys changed. The highest revision is not enough: a deleted key has none, and
 * a store that was restored from a backup reuses revisions for other writes. */
static bool have_keys_changed(const struct lease_op *op)
{
    const struct lease_memory *memory = op->memory;

    return op->view.snapshot.revision < op->seen || memory->seen_revision != op->seen ||
           memory->seen_hash != op->view.keys_hash;
}

static enum lease_next handle_watch_reply(struct lease_op *op)
{
    struct store_snapshot *snapshot = &op->view.snapshot;
    struct lease_memory *memory = op->memory;

    if (op->seen > 0 && !have_keys_changed(op)) {
        return LEASE_WAIT;
    }
    if (op->stage == LEASE_STAGE_CHECK) {
        return enter_stage(op, LEASE_STAGE_ALL);
    }
    memory->seen_revision = snapshot->revision;
    memory->seen_hash = op->view.keys_hash;
    memcpy(memory->seen_lease, op->view.member_lease, sizeof memory->seen_lease);
    /* Before the first renewal, the lease that this daemon is going to reuse counts as its own. */
    snapshot->mine = memory->known ? memory->lease != 0 && op->view.owner_lease == memory->lease
                                   : is_local_lease(op->site, op->view.owner_lease) &&
                                         strcmp(op->view.owner, op->site->self) == 0;
    return lease_op_end(
        &op->end, WORLD_OK, "revision %" PRId64 "%s%s", snapshot->revision,
        op->view.snapshot.left_out[0] != 0 ? "; unreadable: " : "", op->view.snapshot.left_out);
}

/* Handles an ownership change that etcd rejected only because the peers' configurations differ. */
static enum lease_next handle_config_mismatch(struct lease_op *op, const char *what)
{
    if (op->agreement.state == LEASE_UNREAD ||
        (op->agreement.state == LEASE_AGREEABLE && op->tries < 3)) {
        return retry_stage(op, LEASE_STAGE_OFFER);
    }
    return lease_op_end(
        &op->end, WORLD_FAIL, "%s: %s", what,
        op->op == WORLD_LEASE_PASS
            ? "the target server's configuration differs from the one agreed in etcd"
        : op->agreement.state == LEASE_DIFFERENT
            ? op->agreement.difference
            : "the group was renamed, and etcd still has an owner under its old name");
}

static enum lease_next handle_proposal_reply(struct lease_op *op, const struct kv_answer *answer)
{
    agreement_compare(op, answer);
    if (op->op == WORLD_LEASE_STRIKE_OUT && !op->agreement.target_listed) {
        return lease_op_end(
            &op->end, WORLD_FAIL, "%s is not on the agreed list of servers", op->target);
    }
    return enter_stage(op, LEASE_STAGE_CHANGE);
}

static enum lease_next handle_acquire_reply(struct lease_op *op)
{
    if (op->view.done) {
        return lease_op_end(
            &op->end, WORLD_OK, "ownership acquired with epoch %" PRId64, op->epoch);
    }
    if (is_owned_by_us(op) && op->view.snapshot.epoch == op->epoch) {
        return lease_op_end(
            &op->end, WORLD_OK, "ownership acquired with epoch %" PRId64 " already", op->epoch);
    }
    if (has_no_owner(&op->view) && op->view.snapshot.epoch == op->epoch - 1) {
        return handle_config_mismatch(op, "ownership not acquired");
    }
    return end_with_owner(op, WORLD_FAIL, "ownership not acquired");
}

/* Determines whether a transfer has happened, can be tried or is impossible. If this node is no
 * longer the owner, a duplicate of this call may have made the transfer, and ownership may have
 * moved again; the outcome is then unknown. */
static enum lease_next handle_transfer_reply(struct lease_op *op)
{
    const struct lease_view *view = &op->view;
    const char *to = op->target;

    if (view->done) {
        return lease_op_end(
            &op->end, WORLD_OK, "ownership transferred to %s with epoch %" PRId64, to, op->epoch);
    }
    if (strcmp(view->owner, to) == 0 && view->snapshot.passed &&
        view->snapshot.epoch == op->epoch) {
        return lease_op_end(
            &op->end, WORLD_OK, "ownership transferred to %s with epoch %" PRId64 " already", to,
            op->epoch);
    }
    if (!is_owned_by_us(op) || view->snapshot.epoch != op->epoch - 1) {
        return end_with_owner(
            op, view->snapshot.epoch >= op->epoch ? WORLD_UNKNOWN : WORLD_FAIL,
            "ownership not transferred");
    }
    if (op->stage != LEASE_STAGE_ALL && op->to_lease == view->member_lease[op->to] &&
        op->to_lease != 0) {
        return handle_config_mismatch(op, "ownership not transferred");
    }
    op->to_lease = view->member_lease[op->to];
    if (op->to_lease == 0) {
        return lease_op_end(
            &op->end, WORLD_FAIL,
            "ownership not transferred: %s has no live lease; is batond running there?", to);
    }
    return retry_stage(op, LEASE_STAGE_CHANGE);
}

static enum lease_next handle_release_reply(struct lease_op *op)
{
    if (op->view.done) {
        return lease_op_end(
            &op->end, WORLD_OK, "ownership released with epoch %" PRId64, op->epoch);
    }
    if (has_no_owner(&op->view) && op->view.snapshot.epoch == op->epoch) {
        return lease_op_end(
            &op->end, WORLD_OK, "ownership was already released, epoch %" PRId64, op->epoch);
    }
    return end_with_owner(op, WORLD_FAIL, "ownership not released");
}

static enum lease_next handle_publish_reply(struct lease_op *op, const struct kv_answer *answer)
{
    int self = names_find(NODES_OF(op->site), op->site->self);

    if (op->stage == LEASE_STAGE_CHANGE && op->view.done) {
        op->memory->member_revision = op->view.snapshot.revision;
        agreement_compare(op, answer);
        if (op->agreement.state == LEASE_AGREEABLE) {
            return enter_stage(
                op, LEASE_STAGE_AGREE); /* on conflict, the next state write retries this */
        }
    }
    if (op->stage == LEASE_STAGE_AGREE || op->view.done) {
        return lease_op_end(
            &op->end, WORLD_OK, "published at revision %" PRId64, op->memory->member_revision);
    }
    op->memory->member_revision = self != GROUP_NOBODY ? op->view.member_revision[self] : 0;
    return retry_stage(op, LEASE_STAGE_CHANGE);
}

static enum lease_next handle_verify_reply(struct lease_op *op, const struct kv_answer *answer)
{
    if (op->stage == LEASE_STAGE_TRY) {
        return enter_stage(op, LEASE_STAGE_CHANGE);
    }
    if (op->stage == LEASE_STAGE_CHANGE && !op->view.done) {
        return lease_op_end(
            &op->end, WORLD_FAIL, "etcd no longer has the state that this node published");
    }
    if (op->stage == LEASE_STAGE_CHANGE) {
        agreement_compare(op, answer);
        if (op->agreement.state == LEASE_AGREEABLE) {
            return enter_stage(op, LEASE_STAGE_AGREE);
        }
    }
    return lease_op_end(&op->end, WORLD_OK, "unchanged");
}

static enum lease_next handle_pause_reply(struct lease_op *op)
{
    const struct store_snapshot *snapshot = &op->view.snapshot;
    const struct kv_pause *pause = kv_value_get(op->value, KV_PAUSE);

    if (!op->view.done && (snapshot->epoch < op->epoch || snapshot->paused != pause->paused ||
                           snapshot->stopped != pause->stopped ||
                           (pause->paused && strcmp(snapshot->paused_why, pause->why) != 0))) {
        return retry_stage(op, LEASE_STAGE_CHANGE);
    }
    return lease_op_end(&op->end, WORLD_OK, pause->paused ? "paused" : "resumed");
}

static enum lease_next handle_forward_reply(struct lease_op *op)
{
    const struct lease_view *view = &op->view;

    if (view->done || (view->snapshot.forwarded.id != 0 && view->forwarded_nonce == op->random)) {
        op->end.value = view->done ? view->snapshot.revision : view->forwarded_revision;
        return lease_op_end(&op->end, WORLD_OK, "command %" PRId64, op->end.value);
    }
    if (op->stage == LEASE_STAGE_ALL) {
        op->answer_revision = view->answer_revision;
    } else if (view->answer_revision != op->answer_revision) {
        return lease_op_end(
            &op->end, WORLD_UNKNOWN,
            "a command, possibly this one, was answered in the meantime: \"%.200s\"; check its "
            "result before you repeat the command",
            view->snapshot.answer.text);
    }
    return retry_stage(op, LEASE_STAGE_CHANGE);
}

static enum lease_next handle_result_reply(struct lease_op *op)
{
    const struct lease_answer *stored = &op->view.snapshot.answer,
                              *ours = kv_value_get(op->value, KV_ANSWER);
    int64_t id = ours->id;

    /* An accepted forwarded command can still be refused later, if its move is cancelled. */
    if (op->view.done || (stored->id == id && (stored->refused || !ours->refused))) {
        return lease_op_end(&op->end, WORLD_OK, "answered command %" PRId64, id);
    }
    if (stored->id > id) {
        return lease_op_end(
            &op->end, WORLD_FAIL,
            "command %" PRId64 " is obsolete: command %" PRId64 " is answered already", id,
            stored->id);
    }
    return retry_stage(op, LEASE_STAGE_LATE);
}

static bool needs_lease(enum world_lease_op op)
{
    return op == WORLD_LEASE_ACQUIRE || op == WORLD_LEASE_PASS || op == WORLD_LEASE_RELEASE ||
           op == WORLD_LEASE_PUBLISH || op == WORLD_LEASE_VERIFY || op == WORLD_LEASE_STRIKE_OUT;
}

/* Returns the value that a lease operation writes to etcd, or NULL if it has none. */
static struct kv_value *build_value(const struct lease_op *op, const struct world_request *request)
{
    const char *why = request->u.lease.why != NULL ? request->u.lease.why : "";
    struct kv_owner grant = {
        .epoch = op->epoch, .how = op->how, .passed = op->op == WORLD_LEASE_PASS};
    struct kv_pause pause = {
        .paused = request->u.lease.why != NULL, .stopped = request->u.lease.stops};
    struct kv_command wanted = {.nonce = op->random};

    switch (op->op) {
    case WORLD_LEASE_ACQUIRE:
    case WORLD_LEASE_PASS:
        text_copy(grant.owner, sizeof grant.owner, grant.passed ? op->target : op->site->self);
        text_copy(grant.why, sizeof grant.why, why);
        return kv_value_new(KV_OWNER, &grant, sizeof grant);
    case WORLD_LEASE_PUBLISH:
        return kv_value_new(KV_MEMBER, request->u.lease.member, sizeof(struct group_member));
    case WORLD_LEASE_PAUSE:
        text_copy(pause.why, sizeof pause.why, why);
        return kv_value_new(KV_PAUSE, &pause, sizeof pause);
    case WORLD_LEASE_FORWARD:
        wanted.command = *request->u.lease.forwarded;
        if (wanted.command.node != GROUP_NOBODY) {
            memcpy(wanted.node, op->site->node[wanted.command.node].name, sizeof wanted.node);
        }
        return kv_value_new(KV_COMMAND, &wanted, sizeof wanted);
    case WORLD_LEASE_ANSWER:
        return kv_value_new(KV_ANSWER, request->u.lease.answer, sizeof(struct lease_answer));
    default:
        return NULL;
    }
}

static enum lease_next choose_first_stage(struct lease_op *op, const struct world_request *request)
{
    switch (op->op) {
    case WORLD_LEASE_RENEW:
        return begin_renewal(op);
    case WORLD_LEASE_WATCH: /* if etcd's revision `seen` was already read, just wait for a change */
        op->stage = LEASE_STAGE_ALL;
        return op->seen > 0 && op->seen == op->memory->seen_revision ? LEASE_WAIT : LEASE_CALL;
    case WORLD_LEASE_PASS:
        if (op->to == GROUP_NOBODY) {
            return lease_op_end(&op->end, WORLD_UNKNOWN, "can't transfer ownership: no such node");
        }
        op->to_lease = op->memory->seen_lease[op->to];
        return enter_stage(op, op->to_lease != 0 ? LEASE_STAGE_CHANGE : LEASE_STAGE_ALL);
    case WORLD_LEASE_VERIFY:
        return enter_stage(op, request->u.lease.try_write ? LEASE_STAGE_TRY : LEASE_STAGE_CHANGE);
    case WORLD_LEASE_STRIKE_OUT:
        return enter_stage(op, LEASE_STAGE_OFFER);
    case WORLD_LEASE_PAUSE:
    case WORLD_LEASE_FORWARD:
        return enter_stage(op, LEASE_STAGE_ALL);
    default:
        return enter_stage(op, LEASE_STAGE_CHANGE);
    }
}

enum lease_next lease_op_begin(
    struct lease_op *op, const struct lease_site *site, struct lease_memory *memory,
    const struct world_request *request, struct world *world)
{
    op->op = request->u.lease.op;
    op->site = site;
    op->memory = memory;
    op->lease = memory->lease;
    op->ttl_ms = request->u.lease.ttl_ms;
    op->seen = request->u.lease.seen;
    op->epoch = request->u.lease.epoch;
    op->how = request->u.lease.how;
    op->to = names_find(NODES_OF(site), request->u.lease.to);
    text_copy(
        op->target, sizeof op->target, request->u.lease.to != NULL ? request->u.lease.to : "");
    if (op->op == WORLD_LEASE_RENEW || op->op == WORLD_LEASE_FORWARD) {
        op->random = make_lease_id(site, world->ops->random(world));
    }
    op->value = build_value(op, request);
    if (needs_lease(op->op) && op->lease == 0) {
        return lease_op_end(&op->end, WORLD_UNKNOWN, "this node has no lease in etcd yet");
    }
    return choose_first_stage(op, request);
}

static enum lease_next dispatch_reply(struct lease_op *op, const struct kv_answer *answer)
{
    switch (op->op) {
    case WORLD_LEASE_RENEW:
        return handle_renewal_reply(op, answer);
    case WORLD_LEASE_WATCH:
        return handle_watch_reply(op);
    case WORLD_LEASE_ACQUIRE:
        return handle_acquire_reply(op);
    case WORLD_LEASE_PASS:
        return handle_transfer_reply(op);
    case WORLD_LEASE_RELEASE:
        return handle_release_reply(op);
    case WORLD_LEASE_PUBLISH:
        return handle_publish_reply(op, answer);
    case WORLD_LEASE_VERIFY:
        return handle_verify_reply(op, answer);
    case WORLD_LEASE_STRIKE_OUT:
        return op->view.done
                   ? lease_op_end(
                         &op->end, WORLD_OK, "%s is marked as permanently removed", op->target)
                   : lease_op_end(
                         &op->end, WORLD_FAIL, "batond is still running on %s", op->target);
    case WORLD_LEASE_PAUSE:
        return handle_pause_reply(op);
    case WORLD_LEASE_FORWARD:
        return handle_forward_reply(op);
    default:
        return handle_result_reply(op);
    }
}

/* Ends an operation that tried to bind a key to an expired lease. */
static enum lease_next fail_lease_expired(struct lease_op *op)
{
    if (op->op == WORLD_LEASE_RENEW) {
        return lease_op_end(&op->end, WORLD_UNKNOWN, "the new lease expired immediately");
    }
    return lease_op_end(
        &op->end, WORLD_FAIL, "the lease of %s has expired",
        op->op == WORLD_LEASE_PASS && op->stage != LEASE_STAGE_OFFER ? op->target : "this node");
}

enum lease_next lease_op_handle_reply(struct lease_op *op, const struct kv_answer *answer)
{
    if (op->stage != LEASE_STAGE_KEEP && op->stage != LEASE_STAGE_GRANT) {
        if (answer->no_lease) {
            return fail_lease_expired(op);
        }
        lease_view_parse(
            op->site, answer, op->stage != LEASE_STAGE_CHECK && op->stage != LEASE_STAGE_PROOF,
            &op->view);
    }
    return op->stage == LEASE_STAGE_OFFER ? handle_proposal_reply(op, answer)
                                          : dispatch_reply(op, answer);
}

enum lease_next lease_op_continue_watch(struct lease_op *op, bool changed)
{
    return enter_stage(op, changed ? LEASE_STAGE_ALL : LEASE_STAGE_CHECK);
}

void lease_op_handle_timeout(struct lease_op *op)
{
    if (op->op == WORLD_LEASE_RENEW && op->memory->gone) {
        op->memory->gone = false;
        lease_op_end(
            &op->end, WORLD_FAIL, "the lease has expired, and a new one could not be created yet");
    }
}

void lease_op_fini(struct lease_op *op)
{
    kv_value_unref(op->value);
    agreement_fini(&op->agreement);
}

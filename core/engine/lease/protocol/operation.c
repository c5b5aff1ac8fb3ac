/* An operation, call by call.
 *
 * Why a renewal is proven by a read: a lease is renewed by the server that leads, without asking
 * the others. One that was stopped for a while (or whose network was) goes on as if it still
 * led, until it hears of the new leader; what it renews then, nobody else knows of. So a
 * renewal is followed by a linearizable read, for which a majority must agree who leads. Where
 * the answers to both have the same raft term, whoever answered the renewal was leading, or
 * asked the one that was. Where not, the lease is renewed once more.
 */
#include "base/text.h"
#include "internal.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

enum lease_next lease_end(
    struct lease_end *end, enum world_outcome outcome, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    vsnprintf(end->detail, sizeof end->detail, format, args);
    va_end(args);
    end->outcome = outcome;
    return LEASE_END;
}

static enum lease_next go(struct lease_op *op, enum lease_stage stage)
{
    op->stage = stage;
    return LEASE_ASK;
}

/* Another transaction came between the read and ours: once more. */
static enum lease_next again(struct lease_op *op, enum lease_stage stage)
{
    if (++op->tries >= LEASE_TRIES_MAX) {
        return lease_end(
            &op->end, WORLD_UNKNOWN, "lost against other transactions %d times", LEASE_TRIES_MAX);
    }
    return go(op, stage);
}

/* ---- What the store has ------------------------------------------------------------------ */

static bool baton_is_free(const struct lease_view *view)
{
    return view->snapshot.owner == GROUP_NOBODY;
}

static bool baton_is_ours(const struct lease_op *op)
{
    return op->lease != 0 && op->view.baton_lease == op->lease;
}

/* "b has the baton with epoch 8", ends the operation. */
static enum lease_next end_with_owner(
    struct lease_op *op, enum world_outcome outcome, const char *what)
{
    const struct lease_view *view = &op->view;

    if (baton_is_free(view)) {
        return lease_end(
            &op->end, outcome, "%s: nobody has the baton, the last epoch is %" PRId64, what,
            view->snapshot.epoch);
    }
    return lease_end(
        &op->end, outcome, "%s: %s has the baton with epoch %" PRId64 "%s", what,
        view->owner[0] != 0 ? view->owner : "somebody unknown", view->snapshot.epoch,
        strcmp(view->owner, op->site->self) == 0 && !baton_is_ours(op) ? ", under another lease"
                                                                       : "");
}

/* ---- Renew --------------------------------------------------------------------------------- */

/* The number of a lease is positive, and names the machine that made it: another machine with the
 * same configuration would take the lease for that of its own earlier run, and both would serve.
 * A client that does not know its machine makes an odd number. */
#define MACHINE_BITS (UINT64_C(0xfffff) << 1)

static uint64_t new_lease_number(const struct lease_site *site, uint64_t random)
{
    if (site->machine == 0) {
        return (random & INT64_MAX) | 1;
    }
    return (random & INT64_MAX & ~(MACHINE_BITS | 1)) | UINT64_C(1) << 62 |
           ((uint64_t)site->machine << 1 & MACHINE_BITS);
}

static bool may_take_up(const struct lease_site *site, int64_t lease)
{
    return lease != 0 && ((lease & 1) != 0 ||
                          (((uint64_t)lease ^ (uint64_t)site->machine << 1) & MACHINE_BITS) == 0);
}

static enum lease_next renew_begin(struct lease_op *op)
{
    if (!op->memory->known) {
        return go(op, LEASE_STAGE_ALL);
    }
    return go(op, op->lease != 0 ? LEASE_STAGE_KEEP : LEASE_STAGE_GRANT);
}

/* The first of a run: is there a lease of an earlier one? */
static enum lease_next renew_found(struct lease_op *op)
{
    const struct lease_view *view = &op->view;
    int self = names_find(NODES_OF(op->site), op->site->self);

    if (strcmp(view->owner, op->site->self) == 0 && may_take_up(op->site, view->baton_lease)) {
        op->lease = view->baton_lease;
    }
    if (op->lease == 0 && self >= 0 && may_take_up(op->site, view->member_lease[self])) {
        op->lease = view->member_lease[self];
    }
    return go(op, op->lease != 0 ? LEASE_STAGE_KEEP : LEASE_STAGE_GRANT);
}

static enum lease_next renew_kept(struct lease_op *op, const struct kv_answer *answer)
{
    int64_t ttl_s = answer->ttl_s;

    op->term = answer->term;
    if (ttl_s <= 0) {
        op->memory->lease = op->lease = 0;
        op->memory->known = op->memory->gone = true;
        op->memory->member_revision = 0;
        return go(op, LEASE_STAGE_GRANT);
    }
    /* Made for a shorter time than we would count on, or by a version that named no machine. */
    op->rebind = ttl_s * 1000 < op->ttl_ms || ((op->lease & 1) != 0 && op->site->machine != 0);
    return go(op, op->rebind ? LEASE_STAGE_GRANT : LEASE_STAGE_PROOF);
}

static enum lease_next renew_proven(struct lease_op *op)
{
    if (op->view.term != op->term) {
        return again(op, LEASE_STAGE_KEEP);
    }
    op->memory->lease = op->lease;
    op->memory->known = true;
    return lease_end(&op->end, WORLD_OK, "lease %" PRIx64 " renewed", (uint64_t)op->lease);
}

static enum lease_next renew_granted(struct lease_op *op)
{
    struct lease_memory *memory = op->memory;
    bool gone = memory->gone;

    if (op->rebind && op->stage == LEASE_STAGE_GRANT) {
        return go(op, LEASE_STAGE_BATON);
    }
    if (op->rebind && op->stage == LEASE_STAGE_BATON) {
        return go(op, LEASE_STAGE_MEMBER);
    }
    op->lease = (int64_t)op->random;
    memory->lease = op->lease;
    memory->known = true;
    memory->gone = false;
    memory->member_revision = 0;
    return gone ? lease_end(
                      &op->end, WORLD_FAIL, "the lease was gone; there is a new one, %" PRIx64,
                      (uint64_t)op->lease)
                : lease_end(&op->end, WORLD_OK, "lease %" PRIx64 " made", (uint64_t)op->lease);
}

static enum lease_next renew_heard(struct lease_op *op, const struct kv_answer *answer)
{
    switch (op->stage) {
    case LEASE_STAGE_ALL:
        return renew_found(op);
    case LEASE_STAGE_KEEP:
        return renew_kept(op, answer);
    case LEASE_STAGE_PROOF:
        return renew_proven(op);
    default:
        return renew_granted(op);
    }
}

/* ---- Watch --------------------------------------------------------------------------------- */

/* The highest revision does not show every change: a deleted key has none, and a store that was
 * restored from a backup uses the same revisions again for other writes. */
static bool is_new(const struct lease_op *op)
{
    const struct lease_memory *memory = op->memory;

    return op->view.snapshot.revision < op->seen || memory->seen_revision != op->seen ||
           memory->seen_hash != op->view.keys_hash;
}

static enum lease_next watch_heard(struct lease_op *op)
{
    struct store_snapshot *snapshot = &op->view.snapshot;
    struct lease_memory *memory = op->memory;

    if (op->seen > 0 && !is_new(op)) {
        return LEASE_WAIT;
    }
    if (op->stage == LEASE_STAGE_CHECK) {
        return go(op, LEASE_STAGE_ALL);
    }
    memory->seen_revision = snapshot->revision;
    memory->seen_hash = op->view.keys_hash;
    memcpy(memory->seen_lease, op->view.member_lease, sizeof memory->seen_lease);
    /* Before the first renewal of a run: the lease that it will take up. */
    snapshot->mine = memory->known ? memory->lease != 0 && op->view.baton_lease == memory->lease
                                   : may_take_up(op->site, op->view.baton_lease) &&
                                         strcmp(op->view.owner, op->site->self) == 0;
    return lease_end(
        &op->end, WORLD_OK, "revision %" PRId64 "%s%s", snapshot->revision,
        op->view.snapshot.left_out[0] != 0 ? "; left out: " : "", op->view.snapshot.left_out);
}

/* ---- Grants ---------------------------------------------------------------------------------- */

/* Baton, epoch and leases allow the grant, so it was the configuration that refused it. */
static enum lease_next judge_agreement(struct lease_op *op, const char *what)
{
    if (op->agreement.state == LEASE_UNREAD ||
        (op->agreement.state == LEASE_AGREEABLE && op->tries < 3)) {
        return again(op, LEASE_STAGE_OFFER);
    }
    return lease_end(
        &op->end, WORLD_FAIL, "%s: %s", what,
        op->op == WORLD_LEASE_PASS ? "that server does not have the agreed configuration"
        : op->agreement.state == LEASE_DIFFERENT
            ? op->agreement.difference
            : "the baton of the group's old name is still held");
}

static enum lease_next offer_heard(struct lease_op *op, const struct kv_answer *answer)
{
    agreement_read(op, answer);
    if (op->op == WORLD_LEASE_STRIKE_OUT && !op->agreement.target_listed) {
        return lease_end(
            &op->end, WORLD_FAIL, "%s is not on the agreed list of servers", op->target);
    }
    return go(op, LEASE_STAGE_CHANGE);
}

static enum lease_next acquire_heard(struct lease_op *op)
{
    if (op->view.done) {
        return lease_end(&op->end, WORLD_OK, "taken with epoch %" PRId64, op->epoch);
    }
    if (baton_is_ours(op) && op->view.snapshot.epoch == op->epoch) {
        return lease_end(&op->end, WORLD_OK, "taken with epoch %" PRId64 " already", op->epoch);
    }
    if (baton_is_free(&op->view) && op->view.snapshot.epoch == op->epoch - 1) {
        return judge_agreement(op, "not taken");
    }
    return end_with_owner(op, WORLD_FAIL, "not taken");
}

/* Whether it was passed, can be, or can't. What isn't ours any more may have been passed by an
 * earlier copy of this, and may have moved on since: then nobody can tell. */
static enum lease_next pass_judge(struct lease_op *op)
{
    const struct lease_view *view = &op->view;
    const char *to = op->target;

    if (strcmp(view->owner, to) == 0 && view->snapshot.passed &&
        view->snapshot.epoch == op->epoch) {
        return lease_end(
            &op->end, WORLD_OK, "passed to %s with epoch %" PRId64 " already", to, op->epoch);
    }
    if (!baton_is_ours(op) || view->snapshot.epoch != op->epoch - 1) {
        return end_with_owner(
            op, view->snapshot.epoch >= op->epoch ? WORLD_UNKNOWN : WORLD_FAIL, "not passed");
    }
    if (op->stage != LEASE_STAGE_ALL && op->to_lease == view->member_lease[op->to] &&
        op->to_lease != 0) {
        return judge_agreement(op, "not passed");
    }
    op->to_lease = view->member_lease[op->to];
    if (op->to_lease == 0) {
        return lease_end(
            &op->end, WORLD_FAIL,
            "not passed: the Baton of %s has no live lease; does it run there?", to);
    }
    return again(op, LEASE_STAGE_CHANGE);
}

static enum lease_next pass_heard(struct lease_op *op)
{
    if (op->view.done) {
        return lease_end(
            &op->end, WORLD_OK, "passed to %s with epoch %" PRId64, op->target, op->epoch);
    }
    return pass_judge(op);
}

static enum lease_next release_heard(struct lease_op *op)
{
    if (op->view.done) {
        return lease_end(&op->end, WORLD_OK, "released with epoch %" PRId64, op->epoch);
    }
    if (baton_is_free(&op->view) && op->view.snapshot.epoch == op->epoch) {
        return lease_end(&op->end, WORLD_OK, "nobody has it any more, epoch %" PRId64, op->epoch);
    }
    return end_with_owner(op, WORLD_FAIL, "not released");
}

/* ---- Member, pause, forwarded command, answer ------------------------------------------------ */

static enum lease_next publish_heard(struct lease_op *op, const struct kv_answer *answer)
{
    int self = names_find(NODES_OF(op->site), op->site->self);

    if (op->stage == LEASE_STAGE_CHANGE && op->view.done) {
        op->memory->member_revision = op->view.snapshot.revision;
        agreement_read(op, answer);
        if (op->agreement.state == LEASE_AGREEABLE) {
            return go(op, LEASE_STAGE_AGREE); /* if that is overtaken, the next one tries again */
        }
    }
    if (op->stage == LEASE_STAGE_AGREE || op->view.done) {
        return lease_end(
            &op->end, WORLD_OK, "published at revision %" PRId64, op->memory->member_revision);
    }
    op->memory->member_revision = self != GROUP_NOBODY ? op->view.member_revision[self] : 0;
    return again(op, LEASE_STAGE_CHANGE);
}

static enum lease_next verify_heard(struct lease_op *op, const struct kv_answer *answer)
{
    if (op->stage == LEASE_STAGE_TRY) {
        return go(op, LEASE_STAGE_CHANGE);
    }
    if (op->stage == LEASE_STAGE_CHANGE && !op->view.done) {
        return lease_end(&op->end, WORLD_FAIL, "the store does not have what was published last");
    }
    if (op->stage == LEASE_STAGE_CHANGE) {
        agreement_read(op, answer);
        if (op->agreement.state == LEASE_AGREEABLE) {
            return go(op, LEASE_STAGE_AGREE);
        }
    }
    return lease_end(&op->end, WORLD_OK, "unchanged");
}

static enum lease_next pause_heard(struct lease_op *op)
{
    const struct store_snapshot *snapshot = &op->view.snapshot;
    const struct kv_pause *pause = kv_as(op->value, KV_PAUSE);

    if (!op->view.done && (snapshot->epoch < op->epoch || snapshot->paused != pause->paused ||
                           (pause->paused && strcmp(snapshot->paused_why, pause->why) != 0))) {
        return again(op, LEASE_STAGE_CHANGE);
    }
    return lease_end(&op->end, WORLD_OK, pause->paused ? "paused" : "not paused any more");
}

static enum lease_next forwarded_heard(struct lease_op *op)
{
    const struct lease_view *view = &op->view;

    if (view->done || (view->snapshot.forwarded.id != 0 && view->forwarded_nonce == op->random)) {
        op->end.value = view->done ? view->snapshot.revision : view->forwarded_revision;
        return lease_end(&op->end, WORLD_OK, "command %" PRId64, op->end.value);
    }
    if (op->stage == LEASE_STAGE_ALL) {
        op->answer_revision = view->answer_revision;
    } else if (view->answer_revision != op->answer_revision) {
        return lease_end(
            &op->end, WORLD_UNKNOWN,
            "a command was answered meanwhile, which may have been this one: \"%.200s\"; check its "
            "result before you give it again",
            view->snapshot.answer.text);
    }
    return again(op, LEASE_STAGE_CHANGE);
}

static enum lease_next answer_heard(struct lease_op *op)
{
    const struct lease_answer *there = &op->view.snapshot.answer,
                              *ours = kv_as(op->value, KV_ANSWER);
    int64_t id = ours->id;

    /* A command that was accepted is refused afterwards if its move is cancelled. */
    if (op->view.done || (there->id == id && (there->refused || !ours->refused))) {
        return lease_end(&op->end, WORLD_OK, "answered command %" PRId64, id);
    }
    if (there->id > id) {
        return lease_end(
            &op->end, WORLD_FAIL, "command %" PRId64 " is past: %" PRId64 " is answered already",
            id, there->id);
    }
    return again(op, LEASE_STAGE_LATE);
}

/* ---- The dialogue ---------------------------------------------------------------------------- */

static bool needs_lease(enum world_lease_op op)
{
    return op == WORLD_LEASE_ACQUIRE || op == WORLD_LEASE_PASS || op == WORLD_LEASE_RELEASE ||
           op == WORLD_LEASE_PUBLISH || op == WORLD_LEASE_VERIFY || op == WORLD_LEASE_STRIKE_OUT;
}

/* What the operation puts; NULL: nothing of its own. */
static struct kv_value *value_to_put(const struct lease_op *op, const struct world_request *request)
{
    const char *why = request->u.lease.why != NULL ? request->u.lease.why : "";
    struct kv_baton baton = {
        .epoch = op->epoch, .how = op->how, .passed = op->op == WORLD_LEASE_PASS};
    struct kv_pause pause = {.paused = request->u.lease.why != NULL};
    struct kv_command wanted = {.nonce = op->random};

    switch (op->op) {
    case WORLD_LEASE_ACQUIRE:
    case WORLD_LEASE_PASS:
        text_copy(baton.owner, sizeof baton.owner, baton.passed ? op->target : op->site->self);
        text_copy(baton.why, sizeof baton.why, why);
        return kv_value_new(KV_BATON, &baton, sizeof baton);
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

static enum lease_next first_call(struct lease_op *op, const struct world_request *request)
{
    switch (op->op) {
    case WORLD_LEASE_RENEW:
        return renew_begin(op);
    case WORLD_LEASE_WATCH: /* What was read last need not be read again. */
        op->stage = LEASE_STAGE_ALL;
        return op->seen > 0 && op->seen == op->memory->seen_revision ? LEASE_WAIT : LEASE_ASK;
    case WORLD_LEASE_PASS:
        if (op->to == GROUP_NOBODY) {
            return lease_end(&op->end, WORLD_UNKNOWN, "no such node to pass it to");
        }
        op->to_lease = op->memory->seen_lease[op->to];
        return go(op, op->to_lease != 0 ? LEASE_STAGE_CHANGE : LEASE_STAGE_ALL);
    case WORLD_LEASE_VERIFY:
        return go(op, request->u.lease.try_write ? LEASE_STAGE_TRY : LEASE_STAGE_CHANGE);
    case WORLD_LEASE_STRIKE_OUT:
        return go(op, LEASE_STAGE_OFFER);
    case WORLD_LEASE_PAUSE:
    case WORLD_LEASE_FORWARD:
        return go(op, LEASE_STAGE_ALL);
    default:
        return go(op, LEASE_STAGE_CHANGE);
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
        op->random = new_lease_number(site, world->ops->random(world));
    }
    op->value = value_to_put(op, request);
    if (needs_lease(op->op) && op->lease == 0) {
        return lease_end(&op->end, WORLD_UNKNOWN, "this Baton has no lease in the store yet");
    }
    return first_call(op, request);
}

struct kv_call *lease_op_ask(const struct lease_op *op)
{
    switch (op->stage) {
    case LEASE_STAGE_ALL:
    case LEASE_STAGE_CHECK:
        return transaction_all(op->site, op->stage == LEASE_STAGE_CHECK);
    case LEASE_STAGE_PROOF:
        return transaction_proof(op->site);
    case LEASE_STAGE_TRY:
        return transaction_try_write(op->site);
    case LEASE_STAGE_KEEP:
        return transaction_lease(KV_KEEP_ALIVE, op->lease, 0);
    case LEASE_STAGE_GRANT:
        return transaction_lease(KV_GRANT, (int64_t)op->random, op->ttl_ms);
    default:
        return transaction_for_operation(op);
    }
}

static enum lease_next heard(struct lease_op *op, const struct kv_answer *answer)
{
    switch (op->op) {
    case WORLD_LEASE_RENEW:
        return renew_heard(op, answer);
    case WORLD_LEASE_WATCH:
        return watch_heard(op);
    case WORLD_LEASE_ACQUIRE:
        return acquire_heard(op);
    case WORLD_LEASE_PASS:
        return pass_heard(op);
    case WORLD_LEASE_RELEASE:
        return release_heard(op);
    case WORLD_LEASE_PUBLISH:
        return publish_heard(op, answer);
    case WORLD_LEASE_VERIFY:
        return verify_heard(op, answer);
    case WORLD_LEASE_STRIKE_OUT:
        return op->view.done ? lease_end(&op->end, WORLD_OK, "%s is struck out", op->target)
                             : lease_end(&op->end, WORLD_FAIL, "the Baton of %s runs", op->target);
    case WORLD_LEASE_PAUSE:
        return pause_heard(op);
    case WORLD_LEASE_FORWARD:
        return forwarded_heard(op);
    default:
        return answer_heard(op);
    }
}

/* A lease that was to get a key is gone. */
static enum lease_next lease_missing(struct lease_op *op)
{
    if (op->op == WORLD_LEASE_RENEW) {
        return lease_end(&op->end, WORLD_UNKNOWN, "the new lease was gone at once");
    }
    return lease_end(
        &op->end, WORLD_FAIL, "the lease of %s is gone",
        op->op == WORLD_LEASE_PASS && op->stage != LEASE_STAGE_OFFER ? op->target : "this Baton");
}

enum lease_next lease_op_hear(struct lease_op *op, const struct kv_answer *answer)
{
    if (op->stage != LEASE_STAGE_KEEP && op->stage != LEASE_STAGE_GRANT) {
        if (answer->no_lease) {
            return lease_missing(op);
        }
        lease_view_read(
            op->site, answer, op->stage != LEASE_STAGE_CHECK && op->stage != LEASE_STAGE_PROOF,
            &op->view);
    }
    return op->stage == LEASE_STAGE_OFFER ? offer_heard(op, answer) : heard(op, answer);
}

enum lease_next lease_op_waited(struct lease_op *op, bool news)
{
    return go(op, news ? LEASE_STAGE_ALL : LEASE_STAGE_CHECK);
}

void lease_op_late(struct lease_op *op)
{
    if (op->op == WORLD_LEASE_RENEW && op->memory->gone) {
        op->memory->gone = false;
        lease_end(&op->end, WORLD_FAIL, "the lease is gone, and a new one could not be made yet");
    }
}

void lease_op_fini(struct lease_op *op)
{
    kv_value_drop(op->value);
    agreement_fini(&op->agreement);
}

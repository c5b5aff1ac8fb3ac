/* An operation, call by call.
 *
 * Why a renewal is proven by a read: a lease is renewed by the server that leads, without asking
 * the others. One that was stopped for a while (or whose network was) goes on as if it still
 * led, until it hears of the new leader; what it renews then, nobody else knows of. So a
 * renewal is followed by a linearizable read, for which a majority must agree who leads. Where
 * the answers to both have the same raft term, whoever answered the renewal was leading, or
 * asked the one that was. Where not, the lease is renewed once more.
 */
#include "internal.h"

#include <assert.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum etcd_next etcd_end(struct etcd_end *end, enum world_outcome outcome, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    vsnprintf(end->detail, sizeof end->detail, format, args);
    va_end(args);
    end->outcome = outcome;
    return ETCD_END;
}

static enum etcd_next go(struct etcd_op *op, enum etcd_stage stage)
{
    op->stage = stage;
    return ETCD_ASK;
}

/* Another transaction came between the read and ours: once more. */
static enum etcd_next again(struct etcd_op *op, enum etcd_stage stage)
{
    if (++op->tries >= ETCD_TRIES_MAX) {
        return etcd_end(
            &op->end, WORLD_UNKNOWN, "overtaken by other transactions %d times", ETCD_TRIES_MAX);
    }
    return go(op, stage);
}

const char *etcd_op_name(enum world_lease_op op)
{
    static const char *const names[] = {
        [WORLD_LEASE_RENEW] = "renew",     [WORLD_LEASE_WATCH] = "watch",
        [WORLD_LEASE_ACQUIRE] = "acquire", [WORLD_LEASE_PASS] = "pass",
        [WORLD_LEASE_RELEASE] = "release", [WORLD_LEASE_PUBLISH] = "publish",
        [WORLD_LEASE_PAUSE] = "pause",     [WORLD_LEASE_FORWARD] = "forward",
        [WORLD_LEASE_ANSWER] = "answer",   [WORLD_LEASE_STRIKE_OUT] = "strike out",
    };

    return (unsigned)op < sizeof names / sizeof names[0] ? names[op] : "?";
}

/* ---- What the store has ------------------------------------------------------------------ */

static bool baton_is_free(const struct etcd_view *view)
{
    return view->snapshot.holder == GROUP_NOBODY;
}

static bool baton_is_ours(const struct etcd_op *op)
{
    return op->lease != 0 && op->view.baton_lease == op->lease;
}

/* "b has the baton with epoch 8", ends the operation. */
static enum etcd_next end_with_holder(
    struct etcd_op *op, enum world_outcome outcome, const char *what)
{
    const struct etcd_view *view = &op->view;

    if (baton_is_free(view)) {
        return etcd_end(
            &op->end, outcome, "%s: nobody has the baton, the last epoch is %" PRId64, what,
            view->snapshot.epoch);
    }
    return etcd_end(
        &op->end, outcome, "%s: %s has the baton with epoch %" PRId64 "%s", what,
        view->holder[0] != 0 ? view->holder : "somebody unknown", view->snapshot.epoch,
        strcmp(view->holder, op->site->self) == 0 && !baton_is_ours(op) ? ", under another lease"
                                                                        : "");
}

static enum etcd_next end_without_lease(struct etcd_op *op, const char *whose)
{
    return etcd_end(&op->end, WORLD_FAIL, "the lease of %s is gone", whose);
}

/* ---- Renew --------------------------------------------------------------------------------- */

/* The number of a lease is positive, and names the machine that made it: another machine with the
 * same configuration would take the lease for that of its own earlier run, and both would serve.
 * Odd numbers, as older versions make them, name no machine. */
#define MACHINE_BITS (UINT64_C(0xfffff) << 1)

static uint64_t new_lease_number(const struct etcd_site *site, uint64_t random)
{
    if (site->machine == 0) {
        return (random & INT64_MAX) | 1;
    }
    return (random & INT64_MAX & ~(MACHINE_BITS | 1)) | UINT64_C(1) << 62 |
           ((uint64_t)site->machine << 1 & MACHINE_BITS);
}

static bool may_take_up(const struct etcd_site *site, int64_t lease)
{
    return lease != 0 && ((lease & 1) != 0 ||
                          (((uint64_t)lease ^ (uint64_t)site->machine << 1) & MACHINE_BITS) == 0);
}

static enum etcd_next renew_begin(struct etcd_op *op)
{
    if (!op->memory->known) {
        return go(op, ETCD_STAGE_ALL);
    }
    return go(op, op->lease != 0 ? ETCD_STAGE_KEEP : ETCD_STAGE_GRANT);
}

/* The first of a run: is there a lease of an earlier one? */
static enum etcd_next renew_found(struct etcd_op *op)
{
    const struct etcd_view *view = &op->view;
    int self = -1;

    for (int i = 0; i < op->site->n_nodes; i++) {
        self = strcmp(op->site->node[i], op->site->self) == 0 ? i : self;
    }
    if (strcmp(view->holder, op->site->self) == 0 && may_take_up(op->site, view->baton_lease)) {
        op->lease = view->baton_lease;
    }
    if (op->lease == 0 && self >= 0 && may_take_up(op->site, view->member_lease[self])) {
        op->lease = view->member_lease[self];
    }
    return go(op, op->lease != 0 ? ETCD_STAGE_KEEP : ETCD_STAGE_GRANT);
}

static enum etcd_next renew_kept(struct etcd_op *op, const char *body)
{
    int64_t ttl_s = 0;
    char why[GROUP_TEXT_MAX];

    if (!answer_kept(body, &ttl_s, &op->term, why, sizeof why)) {
        return etcd_end(&op->end, WORLD_UNKNOWN, "%s", why);
    }
    if (ttl_s <= 0) {
        op->memory->lease = op->lease = 0;
        op->memory->known = op->memory->gone = true;
        op->memory->member_revision = 0;
        return go(op, ETCD_STAGE_GRANT);
    }
    /* Made for a shorter time than we would count on, or by a version that named no machine. */
    op->rebind = ttl_s * 1000 < op->ttl_ms || ((op->lease & 1) != 0 && op->site->machine != 0);
    return go(op, op->rebind ? ETCD_STAGE_GRANT : ETCD_STAGE_PROOF);
}

static enum etcd_next renew_proven(struct etcd_op *op)
{
    if (op->view.term != op->term) {
        return again(op, ETCD_STAGE_KEEP);
    }
    op->memory->lease = op->lease;
    op->memory->known = true;
    return etcd_end(&op->end, WORLD_OK, "lease %" PRIx64 " renewed", (uint64_t)op->lease);
}

static enum etcd_next renew_granted(struct etcd_op *op)
{
    struct etcd_memory *memory = op->memory;
    bool gone = memory->gone;

    if (op->rebind && op->stage == ETCD_STAGE_GRANT) {
        return go(op, ETCD_STAGE_BATON);
    }
    if (op->rebind && op->stage == ETCD_STAGE_BATON) {
        return go(op, ETCD_STAGE_MEMBER);
    }
    op->lease = (int64_t)op->random;
    memory->lease = op->lease;
    memory->known = true;
    memory->gone = false;
    memory->member_revision = 0;
    return gone ? etcd_end(
                      &op->end, WORLD_FAIL, "the lease was gone; there is a new one, %" PRIx64,
                      (uint64_t)op->lease)
                : etcd_end(&op->end, WORLD_OK, "lease %" PRIx64 " made", (uint64_t)op->lease);
}

static enum etcd_next renew_heard(struct etcd_op *op, const char *body)
{
    switch (op->stage) {
    case ETCD_STAGE_ALL:
        return renew_found(op);
    case ETCD_STAGE_KEEP:
        return renew_kept(op, body);
    case ETCD_STAGE_PROOF:
        return renew_proven(op);
    default:
        return renew_granted(op);
    }
}

/* ---- Watch --------------------------------------------------------------------------------- */

/* A key that was deleted has no revision any more: their number tells. */
static bool is_new(const struct etcd_op *op)
{
    const struct etcd_memory *memory = op->memory;

    return op->view.newest > op->seen || op->view.snapshot.revision < op->seen ||
           memory->seen_revision != op->seen || memory->seen_keys != op->view.n_keys;
}

static enum etcd_next watch_heard(struct etcd_op *op)
{
    struct store_snapshot *snapshot = &op->view.snapshot;
    struct etcd_memory *memory = op->memory;

    if (op->seen > 0 && !is_new(op)) {
        op->stage = ETCD_STAGE_CHECK;
        return ETCD_WAIT;
    }
    if (op->stage == ETCD_STAGE_CHECK) {
        return go(op, ETCD_STAGE_ALL);
    }
    memory->seen_revision = snapshot->revision;
    memory->seen_keys = op->view.n_keys;
    memcpy(memory->seen_lease, op->view.member_lease, sizeof memory->seen_lease);
    /* Before the first renewal of a run: the lease that it will take up. */
    snapshot->mine = memory->known ? memory->lease != 0 && op->view.baton_lease == memory->lease
                                   : may_take_up(op->site, op->view.baton_lease) &&
                                         strcmp(op->view.holder, op->site->self) == 0;
    return etcd_end(
        &op->end, WORLD_OK, "revision %" PRId64 "%s%s", snapshot->revision,
        op->view.snapshot.left_out[0] != 0 ? "; left out: " : "", op->view.snapshot.left_out);
}

/* ---- Grants ---------------------------------------------------------------------------------- */

/* Baton, epoch and leases allow the grant, so it was the configuration that refused it. */
static enum etcd_next judge_agreement(struct etcd_op *op, const char *what)
{
    if (op->agreement.state == ETCD_UNREAD ||
        (op->agreement.state == ETCD_AGREEABLE && op->tries < 3)) {
        return again(op, ETCD_STAGE_OFFER);
    }
    return etcd_end(
        &op->end, WORLD_FAIL, "%s: %s", what,
        op->op == WORLD_LEASE_PASS ? "that server does not have the agreed configuration"
        : op->agreement.state == ETCD_DIFFERENT
            ? op->agreement.difference
            : "the baton of the group's old name is still held");
}

static enum etcd_next offer_heard(struct etcd_op *op, enum etcd_meaning meaning, const char *body)
{
    if (meaning == ETCD_NO_LEASE) {
        return end_without_lease(op, "this Baton");
    }
    agree_read(op, body);
    if (op->op == WORLD_LEASE_STRIKE_OUT && !op->agreement.target_listed) {
        return etcd_end(
            &op->end, WORLD_FAIL, "%s is not on the agreed list of servers", op->target);
    }
    return go(op, ETCD_STAGE_CHANGE);
}

static enum etcd_next acquire_heard(struct etcd_op *op, enum etcd_meaning meaning)
{
    if (meaning == ETCD_NO_LEASE) {
        return end_without_lease(op, "this Baton");
    }
    if (op->view.done) {
        return etcd_end(&op->end, WORLD_OK, "taken with epoch %" PRId64, op->epoch);
    }
    if (baton_is_ours(op) && op->view.snapshot.epoch == op->epoch) {
        return etcd_end(&op->end, WORLD_OK, "taken with epoch %" PRId64 " already", op->epoch);
    }
    if (op->site->shared[0] != '\0' && baton_is_free(&op->view) &&
        op->view.snapshot.epoch == op->epoch - 1) {
        return judge_agreement(op, "not taken");
    }
    return end_with_holder(op, WORLD_FAIL, "not taken");
}

/* Whether it was passed, can be, or can't. What isn't ours any more may have been passed by an
 * earlier copy of this, and may have moved on since: then nobody can tell. */
static enum etcd_next pass_judge(struct etcd_op *op)
{
    const struct etcd_view *view = &op->view;
    const char *to = op->site->node[op->to];

    if (strcmp(view->holder, to) == 0 && view->snapshot.passed &&
        view->snapshot.epoch == op->epoch) {
        return etcd_end(
            &op->end, WORLD_OK, "passed to %s with epoch %" PRId64 " already", to, op->epoch);
    }
    if (!baton_is_ours(op) || view->snapshot.epoch != op->epoch - 1) {
        return end_with_holder(
            op, view->snapshot.epoch >= op->epoch ? WORLD_UNKNOWN : WORLD_FAIL, "not passed");
    }
    if (op->site->shared[0] != '\0' && op->stage != ETCD_STAGE_ALL &&
        op->to_lease == view->member_lease[op->to] && op->to_lease != 0) {
        return judge_agreement(op, "not passed");
    }
    op->to_lease = view->member_lease[op->to];
    if (op->to_lease == 0) {
        return etcd_end(
            &op->end, WORLD_FAIL,
            "not passed: the Baton of %s has no live lease; does it run there?", to);
    }
    return again(op, ETCD_STAGE_CHANGE);
}

static enum etcd_next pass_heard(struct etcd_op *op, enum etcd_meaning meaning)
{
    if (meaning == ETCD_NO_LEASE) {
        return end_without_lease(op, op->site->node[op->to]);
    }
    if (op->view.done) {
        return etcd_end(
            &op->end, WORLD_OK, "passed to %s with epoch %" PRId64, op->site->node[op->to],
            op->epoch);
    }
    return pass_judge(op);
}

static enum etcd_next release_heard(struct etcd_op *op)
{
    if (op->view.done) {
        return etcd_end(&op->end, WORLD_OK, "released with epoch %" PRId64, op->epoch);
    }
    if (baton_is_free(&op->view) && op->view.snapshot.epoch == op->epoch) {
        return etcd_end(&op->end, WORLD_OK, "nobody has it any more, epoch %" PRId64, op->epoch);
    }
    return end_with_holder(op, WORLD_FAIL, "not released");
}

/* ---- Member, pause, forwarded command, answer ------------------------------------------------ */

static enum etcd_next publish_heard(struct etcd_op *op, enum etcd_meaning meaning, const char *body)
{
    const struct etcd_site *site = op->site;

    if (meaning == ETCD_NO_LEASE) {
        return end_without_lease(op, "this Baton");
    }
    if (op->stage == ETCD_STAGE_CHANGE && op->view.done) {
        op->memory->member_revision = op->view.snapshot.revision;
        if (site->shared[0] != '\0') {
            agree_read(op, body);
        }
        if (op->agreement.state == ETCD_AGREEABLE) {
            return go(op, ETCD_STAGE_AGREE); /* if that is overtaken, the next one tries again */
        }
    }
    if (op->stage == ETCD_STAGE_AGREE || op->view.done) {
        return etcd_end(
            &op->end, WORLD_OK, "published at revision %" PRId64, op->memory->member_revision);
    }
    op->memory->member_revision = 0;
    for (int i = 0; i < site->n_nodes; i++) {
        if (strcmp(site->node[i], site->self) == 0) {
            op->memory->member_revision = op->view.member_revision[i];
        }
    }
    return again(op, ETCD_STAGE_CHANGE);
}

static enum etcd_next pause_heard(struct etcd_op *op)
{
    const struct store_snapshot *snapshot = &op->view.snapshot;

    if (!op->view.done && (snapshot->epoch < op->epoch || snapshot->paused != op->paused ||
                           (op->paused && strcmp(snapshot->paused_why, op->why) != 0))) {
        return again(op, ETCD_STAGE_CHANGE);
    }
    return etcd_end(&op->end, WORLD_OK, op->paused ? "paused" : "not paused any more");
}

static enum etcd_next forwarded_heard(struct etcd_op *op)
{
    const struct etcd_view *view = &op->view;

    if (view->done || (view->snapshot.forwarded.id != 0 && view->forwarded_nonce == op->random)) {
        op->end.value = view->done ? view->snapshot.revision : view->forwarded_revision;
        return etcd_end(&op->end, WORLD_OK, "command %" PRId64, op->end.value);
    }
    if (op->stage == ETCD_STAGE_ALL) {
        op->answer_revision = view->answer_revision;
    } else if (view->answer_revision != op->answer_revision) {
        return etcd_end(
            &op->end, WORLD_UNKNOWN,
            "a command was answered meanwhile, which may have been this one: \"%.200s\"; see what "
            "came of it before you give it again",
            view->snapshot.answer.text);
    }
    return again(op, ETCD_STAGE_CHANGE);
}

static enum etcd_next answer_heard(struct etcd_op *op)
{
    const struct lease_answer *there = &op->view.snapshot.answer;

    if (op->view.done || there->id == op->answer.id) {
        return etcd_end(&op->end, WORLD_OK, "answered command %" PRId64, op->answer.id);
    }
    if (there->id > op->answer.id) {
        return etcd_end(
            &op->end, WORLD_FAIL, "command %" PRId64 " is past: %" PRId64 " is answered already",
            op->answer.id, there->id);
    }
    return again(op, ETCD_STAGE_LATE);
}

/* ---- The dialogue ---------------------------------------------------------------------------- */

static bool needs_lease(enum world_lease_op op)
{
    return op == WORLD_LEASE_ACQUIRE || op == WORLD_LEASE_PASS || op == WORLD_LEASE_RELEASE ||
           op == WORLD_LEASE_PUBLISH || op == WORLD_LEASE_STRIKE_OUT;
}

static void copy_request(struct etcd_op *op, const struct world_request *request)
{
    op->op = request->u.lease.op;
    op->ttl_ms = request->u.lease.ttl_ms;
    op->seen = request->u.lease.seen;
    op->epoch = request->u.lease.epoch;
    op->how = request->u.lease.how;
    op->paused = request->u.lease.why != NULL;
    snprintf(op->why, sizeof op->why, "%s", op->paused ? request->u.lease.why : "");
    snprintf(
        op->target, sizeof op->target, "%s",
        request->u.lease.to != NULL ? request->u.lease.to : "");
    if (request->u.lease.member != NULL) {
        op->member = *request->u.lease.member;
    }
    if (request->u.lease.forwarded != NULL) {
        op->forwarded = *request->u.lease.forwarded;
    }
    if (request->u.lease.answer != NULL) {
        op->answer = *request->u.lease.answer;
    }
    for (int i = 0; request->u.lease.to != NULL && i < op->site->n_nodes; i++) {
        op->to = strcmp(op->site->node[i], request->u.lease.to) == 0 ? i : op->to;
    }
}

enum etcd_next etcd_op_begin(
    struct etcd_op *op, const struct etcd_site *site, struct etcd_memory *memory,
    const struct world_request *request, uint64_t random)
{
    memset(op, 0, sizeof *op);
    op->site = site;
    op->memory = memory;
    op->lease = memory->lease;
    op->random = new_lease_number(site, random);
    op->to = GROUP_NOBODY;
    copy_request(op, request);
    if (needs_lease(op->op) && op->lease == 0) {
        return etcd_end(&op->end, WORLD_UNKNOWN, "this Baton has no lease in the store yet");
    }
    switch (op->op) {
    case WORLD_LEASE_RENEW:
        return renew_begin(op);
    case WORLD_LEASE_WATCH:
        return go(op, ETCD_STAGE_ALL);
    case WORLD_LEASE_PASS:
        if (op->to == GROUP_NOBODY) {
            return etcd_end(&op->end, WORLD_UNKNOWN, "no such node to pass it to");
        }
        op->to_lease = memory->seen_lease[op->to];
        return go(op, op->to_lease != 0 ? ETCD_STAGE_CHANGE : ETCD_STAGE_ALL);
    case WORLD_LEASE_STRIKE_OUT:
        return go(op, ETCD_STAGE_OFFER);
    case WORLD_LEASE_PAUSE:
    case WORLD_LEASE_FORWARD:
        return go(op, ETCD_STAGE_ALL);
    default:
        return go(op, ETCD_STAGE_CHANGE);
    }
}

static char *ask_change(const struct etcd_op *op)
{
    switch (op->op) {
    case WORLD_LEASE_ACQUIRE:
        return ask_acquire(op);
    case WORLD_LEASE_PASS:
        return ask_pass(op);
    case WORLD_LEASE_RELEASE:
        return ask_release(op);
    case WORLD_LEASE_PUBLISH:
        return ask_publish(op);
    case WORLD_LEASE_PAUSE:
        return ask_pause(op);
    case WORLD_LEASE_FORWARD:
        return ask_forward(op);
    case WORLD_LEASE_STRIKE_OUT:
        return ask_agreement(op, agree_strike_out);
    default:
        return ask_answer(op, true);
    }
}

char *etcd_op_ask(const struct etcd_op *op, const char **path)
{
    *path = "/kv/range";
    switch (op->stage) {
    case ETCD_STAGE_ALL:
        return ask_all(op->site, false);
    case ETCD_STAGE_CHECK:
        return ask_all(op->site, true);
    case ETCD_STAGE_PROOF:
        return ask_proof(op->site);
    case ETCD_STAGE_KEEP:
        *path = "/lease/keepalive";
        return ask_keep(op->lease);
    case ETCD_STAGE_GRANT:
        *path = "/lease/grant";
        return ask_grant((int64_t)op->random, op->ttl_ms);
    default:
        break;
    }
    *path = "/kv/txn";
    switch (op->stage) {
    case ETCD_STAGE_BATON:
    case ETCD_STAGE_MEMBER:
        return ask_rebind(op, op->stage == ETCD_STAGE_BATON);
    case ETCD_STAGE_LATE:
        return ask_answer(op, false);
    case ETCD_STAGE_OFFER:
        return ask_agreement(op, agree_offer);
    case ETCD_STAGE_AGREE:
        return ask_agreement(op, agree_require);
    default:
        return ask_change(op);
    }
}

static enum etcd_next heard(struct etcd_op *op, enum etcd_meaning meaning, const char *body)
{
    switch (op->op) {
    case WORLD_LEASE_RENEW:
        return renew_heard(op, body);
    case WORLD_LEASE_WATCH:
        return watch_heard(op);
    case WORLD_LEASE_ACQUIRE:
        return acquire_heard(op, meaning);
    case WORLD_LEASE_PASS:
        return pass_heard(op, meaning);
    case WORLD_LEASE_RELEASE:
        return release_heard(op);
    case WORLD_LEASE_PUBLISH:
        return publish_heard(op, meaning, body);
    case WORLD_LEASE_STRIKE_OUT:
        return op->view.done ? etcd_end(&op->end, WORLD_OK, "%s is struck out", op->target)
                             : etcd_end(&op->end, WORLD_FAIL, "the Baton of %s runs", op->target);
    case WORLD_LEASE_PAUSE:
        return pause_heard(op);
    case WORLD_LEASE_FORWARD:
        return forwarded_heard(op);
    default:
        return answer_heard(op);
    }
}

/* A baton that could not be given back is still ours, and an answer is still owed: both are tried
 * again. */
bool etcd_op_takes_no(const struct etcd_op *op)
{
    return (op->stage == ETCD_STAGE_CHANGE || op->stage == ETCD_STAGE_OFFER) &&
           op->op != WORLD_LEASE_RELEASE && op->op != WORLD_LEASE_ANSWER;
}

enum etcd_next etcd_op_hear(struct etcd_op *op, enum etcd_meaning meaning, const char *body)
{
    bool is_view = op->stage != ETCD_STAGE_KEEP && op->stage != ETCD_STAGE_GRANT;
    bool values = op->stage != ETCD_STAGE_CHECK && op->stage != ETCD_STAGE_PROOF;
    char why[GROUP_TEXT_MAX];

    if (meaning == ETCD_REFUSED) {
        op->end.refused = true;
        return etcd_end(&op->end, WORLD_FAIL, "the store refuses it: %.400s", body);
    }
    assert(meaning == ETCD_GOOD || meaning == ETCD_NO_LEASE || meaning == ETCD_LEASE_THERE);
    if (meaning == ETCD_GOOD && is_view &&
        !etcd_view_read(op->site, body, values, &op->view, why, sizeof why)) {
        return etcd_end(&op->end, WORLD_UNKNOWN, "%s", why);
    }
    if (meaning == ETCD_LEASE_THERE && op->stage != ETCD_STAGE_GRANT) {
        return etcd_end(&op->end, WORLD_UNKNOWN, "etcd speaks of a lease that nobody asked for");
    }
    return op->stage == ETCD_STAGE_OFFER ? offer_heard(op, meaning, body)
                                         : heard(op, meaning, body);
}

void etcd_op_news(struct etcd_op *op)
{
    assert(op->op == WORLD_LEASE_WATCH);
    op->stage = ETCD_STAGE_ALL;
}

void etcd_op_late(struct etcd_op *op)
{
    op->end.outcome = WORLD_UNKNOWN;
    op->end.detail[0] = 0;
    if (op->op == WORLD_LEASE_RENEW && op->memory->gone) {
        op->memory->gone = false;
        etcd_end(&op->end, WORLD_FAIL, "the lease is gone, and a new one could not be made yet");
    }
}

char *etcd_op_watch(const struct etcd_op *op)
{
    return ask_watch(op->site, op->seen + 1);
}

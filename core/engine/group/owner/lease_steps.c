/* Ownership by a lease: the steps that ask the store for a grant or a release. */
#include "engine/group/owner/lease.h"

/* Notes what may come of the request. False: it makes no sense any more. */
static bool begin_request(struct group *g)
{
    struct group_peers *p = g->peers;
    const struct group_operation *op = &g->operation;

    if (g->epoch != op->epoch || g->now_ms >= p->lease_ms) {
        return false;
    }
    if (op->step.kind == GROUP_STEP_GRANT && op->node == p->self) {
        if (p->owner != GROUP_NOBODY || (peer_free_ms(g) > g->now_ms && g->owner != p->self)) {
            return false;
        }
        p->tried_epoch = op->epoch + 1;
    } else if (!p->mine || !group_is_clear(self_of(g))) {
        return false;
    } else {
        p->given_epoch = op->epoch;
    }
    peer_weigh(p);
    return true;
}

const char *peer_begin_step(struct group *g)
{
    const struct group_step_state *step = &g->operation.step;

    if ((step->kind == GROUP_STEP_GRANT || step->kind == GROUP_STEP_RELEASE) && !begin_request(g)) {
        return "not requested: the baton or the lease has changed";
    }
    if (step->kind == GROUP_STEP_START && !peer_may_serve(g)) {
        return "not begun: the lease is not proven";
    }
    return NULL;
}

/* The store has made the grant. A snapshot may have reported it already, and what came after. */
static bool accept_grant(struct group *g, struct group_effects *fx)
{
    struct group_peers *p = g->peers;
    const struct group_operation *op = &g->operation;
    bool to_self = op->node == p->self, in_snapshot = g->epoch > op->epoch;
    bool moves = g->intent.kind != GROUP_MOVE_NONE;

    if (p->void_seq == op->step.record_seq || g->epoch > op->epoch + 1 ||
        (in_snapshot && p->owner != op->node)) {
        return false;
    }
    p->owner = op->node;
    p->epoch = op->epoch + 1;
    p->passed = !to_self;
    p->how = group_grant_kind(g);
    if (!in_snapshot) {
        p->mine = to_self;
        peer_note_grant(g, fx, p->epoch, op->node, moves ? g->move.why : op->row->why)->move_id =
            moves ? g->move.id : 0;
    }
    if (!to_self) {
        p->consent_ms = 0;
    }
    peer_weigh(p);
    if (to_self && (!peer_may_serve(g) || peer_gave_consent(g))) {
        return false; /* The lease is used once it is proven. */
    }
    if (moves) {
        peer_set_owner(g, fx, op->node, "stopped, and the baton is passed on");
    }
    return true;
}

/* No peer counts the move of an operator as unplanned. */
enum group_move_kind group_grant_kind(const struct group *group)
{
    const struct group_intent *intent = &group->intent;

    return intent->kind == GROUP_MOVE_NONE                              ? GROUP_MOVE_RESTORE
           : intent->kind == GROUP_MOVE_FAILOVER && intent->by_operator ? GROUP_MOVE_MANUAL
                                                                        : intent->kind;
}

/* A pass without an answer may still arrive, so the lease is not used any more. */
static bool grant_ended(struct group *g, struct group_effects *fx, enum group_outcome outcome)
{
    struct group_peers *p = g->peers;
    const struct group_operation *op = &g->operation;
    int64_t refused_ms = p->let_be ? GROUP_TAKE_UP_MS : GROUP_REFUSED_MS;

    if (outcome == GROUP_OK) {
        return accept_grant(g, fx);
    }
    p->refused = outcome == GROUP_FAIL && p->void_seq != op->step.record_seq;
    p->retry_ms = g->now_ms + (p->refused ? refused_ms : GROUP_UNANSWERED_MS);
    if (op->node != p->self && p->refused) {
        p->given_epoch = op->epoch - 1;
        p->declined_until_ms[op->node] = p->retry_ms;
    } else if (op->node != p->self && g->owner == p->self) {
        peer_give_up(g, fx, "the baton may have been passed on");
    }
    return false;
}

static bool release_ended(struct group *g, enum group_outcome outcome)
{
    struct group_peers *p = g->peers;

    p->refused = false;
    p->retry_ms = g->now_ms + (outcome == GROUP_UNKNOWN ? GROUP_UNANSWERED_MS : 0);
    if (outcome == GROUP_UNKNOWN) {
        return false;
    }
    p->gone_epoch = g->operation.epoch > p->gone_epoch ? g->operation.epoch : p->gone_epoch;
    if (p->mine && p->epoch <= p->gone_epoch) {
        p->mine = false;
        if (outcome == GROUP_OK) {
            p->owner = GROUP_NOBODY;
            p->free_since_ms = g->now_ms;
        }
    }
    return outcome == GROUP_OK;
}

/* Other nodes are preferred to one that did not agree to a move, for longer each time. */
static void prepare_ended(struct group *g, int node, bool agreed)
{
    struct group_peers *p = g->peers;

    p->declines[node] = agreed ? 0 : p->declines[node] + 1;
    p->declined_until_ms[node] =
        agreed ? 0
               : g->now_ms +
                     blocked_backoff_ms(GROUP_REFUSED_MS, 2, p->declines[node], GROUP_AGAIN_MAX_MS);
}

bool peer_end_step(
    struct group *g, struct group_effects *fx, enum group_outcome outcome, const char *detail)
{
    const struct group_step_state *step = &g->operation.step;
    bool counts = true;

    if (step->kind == GROUP_STEP_PREPARE) {
        prepare_ended(g, step->node, outcome == GROUP_OK);
    } else if (step->kind == GROUP_STEP_GRANT || step->kind == GROUP_STEP_RELEASE) {
        counts = step->kind == GROUP_STEP_GRANT ? grant_ended(g, fx, outcome)
                                                : release_ended(g, outcome);
        SET_TEXT(g->peers->refused_why, detail);
        peer_weigh(g->peers);
    }
    return counts;
}

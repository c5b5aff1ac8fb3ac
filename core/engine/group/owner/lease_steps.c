/* Peer mode: handles the steps that acquire, pass or release the group's ownership in etcd. */
#include "engine/group/owner/lease.h"

/* Notes that the ownership request about to be sent may succeed. Returns false if it is
 * obsolete. */
static bool admit_request(struct group *g)
{
    struct group_peers *p = g->peers;
    const struct group_operation *op = &g->operation;

    if (g->epoch != op->epoch || g->now_ms >= p->lease_ms) {
        return false;
    }
    if (op->step.kind == GROUP_STEP_GRANT && op->node == p->self) {
        if (p->owner != GROUP_NOBODY || (peer_ban_end_ms(g) > g->now_ms && g->owner != p->self)) {
            return false;
        }
        p->tried_epoch = op->epoch + 1;
    } else if (!p->mine || !group_node_is_clear(local_node(g))) {
        return false;
    } else {
        p->given_epoch = op->epoch;
    }
    peer_update_stop_deadline(p);
    return true;
}

const char *peer_begin_step(struct group *g)
{
    const struct group_step_state *step = &g->operation.step;

    if ((step->kind == GROUP_STEP_GRANT || step->kind == GROUP_STEP_RELEASE) && !admit_request(g)) {
        return "step skipped: the owner or the etcd lease has changed";
    }
    if (step->kind == GROUP_STEP_START && !peer_may_serve(g)) {
        return "start skipped: the etcd lease could not be renewed";
    }
    return NULL;
}

/* Applies a change of owner that etcd accepted. Returns false if it is outdated or unusable. */
static bool apply_owner_change(struct group *g, struct group_effects *fx)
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
    p->how = group_grant_move_kind(g);
    if (!in_snapshot) {
        p->mine = to_self;
        peer_record_owner(g, fx, p->epoch, op->node, moves ? g->move.why : op->row->why)->move_id =
            moves ? g->move.id : 0;
    }
    if (!to_self) {
        p->consent_ms = 0;
    }
    peer_update_stop_deadline(p);
    if (to_self && (!peer_may_serve(g) || peer_is_takeover_banned(g))) {
        return false; /* Start only with a renewed lease, and no open promise not to take over. */
    }
    if (moves) {
        peer_set_owner(
            g, fx, op->node, "the service is stopped, and ownership has passed to another node");
    }
    return true;
}

/* An operator's failover is stored as a manual move, so that no peer counts it as unplanned. */
enum group_move_kind group_grant_move_kind(const struct group *group)
{
    const struct group_intent *intent = &group->intent;

    return intent->kind == GROUP_MOVE_NONE                              ? GROUP_MOVE_RESTORE
           : intent->kind == GROUP_MOVE_FAILOVER && intent->by_operator ? GROUP_MOVE_MANUAL
                                                                        : intent->kind;
}

/* Handles etcd's reply to an ownership request. An unanswered request to pass ownership may still
 * be applied, so this node gives up ownership. */
static bool handle_grant_result(
    struct group *g, struct group_effects *fx, enum group_outcome outcome)
{
    struct group_peers *p = g->peers;
    const struct group_operation *op = &g->operation;
    int64_t refused_ms = p->serves_unowned ? GROUP_ADOPT_RETRY_MS : GROUP_REFUSED_MS;

    if (outcome == GROUP_OK) {
        return apply_owner_change(g, fx);
    }
    p->refused = outcome == GROUP_FAIL && p->void_seq != op->step.record_seq;
    p->retry_ms = g->now_ms + (p->refused ? refused_ms : GROUP_UNANSWERED_MS);
    if (op->node != p->self && p->refused) {
        p->given_epoch = op->epoch - 1;
        p->declined_until_ms[op->node] = p->retry_ms;
    } else if (op->node != p->self && g->owner == p->self) {
        peer_give_up_ownership(g, fx, "ownership may have passed to another node");
    }
    return false;
}

static bool handle_release_result(struct group *g, enum group_outcome outcome)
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

/* Updates the back-off of a peer that declined a move. The back-off doubles with each refusal. */
static void update_backoff(struct group *g, int node, bool agreed)
{
    struct group_peers *p = g->peers;

    p->declines[node] = agreed ? 0 : p->declines[node] + 1;
    p->declined_until_ms[node] =
        agreed ? 0
               : g->now_ms +
                     group_backoff_ms(GROUP_REFUSED_MS, 2, p->declines[node], GROUP_AGAIN_MAX_MS);
}

bool peer_end_step(
    struct group *g, struct group_effects *fx, enum group_outcome outcome, const char *detail)
{
    const struct group_step_state *step = &g->operation.step;
    bool counts = true;

    if (step->kind == GROUP_STEP_PREPARE) {
        update_backoff(g, step->node, outcome == GROUP_OK);
    } else if (step->kind == GROUP_STEP_GRANT || step->kind == GROUP_STEP_RELEASE) {
        counts = step->kind == GROUP_STEP_GRANT ? handle_grant_result(g, fx, outcome)
                                                : handle_release_result(g, outcome);
        SET_TEXT(g->peers->refused_why, detail);
        peer_update_stop_deadline(g->peers);
    }
    return counts;
}

/* Among peers: our own steps in the store (a grant, a release), and the plans that begin with a
 * baton that we have, or with one that we want to be rid of. */
#include "internal.h"

/* A grant or release is about to be asked for. False: it makes no sense any more. */
bool peer_asks(struct group *g, const struct group_plan *plan)
{
    struct group_peers *p = g->peers;
    const struct group_step_state *step = &plan->steps[plan->step];

    if (step->kind == GROUP_STEP_RELEASE) {
        p->given_epoch = plan->epoch; /* whether it can be asked for now or later */
    }
    if (g->epoch != plan->epoch || g->now_ms >= p->lease_ms) {
        return false;
    }
    if (step->kind == GROUP_STEP_GRANT && plan->target == p->self) {
        if (p->holder != GROUP_NOBODY || (peer_free_ms(g) > g->now_ms && g->holder != p->self)) {
            return false;
        }
        p->tried_epoch = plan->epoch + 1;
    } else {
        if (!p->mine || !g->node[p->self].confirmed_out) {
            return false;
        }
        p->given_epoch = plan->epoch;
    }
    peer_weigh(p);
    return true;
}

static void passed_on(struct group *g, struct group_effects *fx, struct group_plan *plan)
{
    struct group_peers *p = g->peers;

    plan->granted = true;
    p->gone_epoch = plan->epoch;
    p->mine = false;
    p->consent_ms = 0;
    g->holder = plan->target;
    node_stepped_down(g, fx, p->self, FSM_RELEASED, "stopped, and the baton is passed on");
}

/* The grant is made, says the store: is it still worth anything? A snapshot may have told of it
 * before, and of what came after. */
static bool granted(struct group *g, struct group_effects *fx, struct group_plan *plan)
{
    struct group_peers *p = g->peers;
    bool to_self = plan->target == p->self;
    bool in_snapshot = g->epoch > plan->epoch;

    if (p->void_plan == plan->id || g->epoch > plan->epoch + 1 ||
        (in_snapshot && p->holder != plan->target)) {
        return false;
    }
    p->holder = plan->target;
    p->epoch = plan->epoch + 1;
    p->passed = !to_self;
    p->how = plan->kind;
    p->was_held = true;
    p->tried_epoch = 0;
    if (!in_snapshot) {
        p->mine = to_self;
        peer_count_move(g, plan->kind, plan->by_operator);
        peer_note_grant(g, fx, plan->epoch + 1, plan->target, plan->why)->plan_id = plan->id;
    }
    if (to_self) {
        peer_weigh(p);
        if (!peer_may_serve(g) || peer_gave_consent(g)) {
            return false; /* it is ours, and taken up when it is proven */
        }
        if (plan->kind != GROUP_PLAN_RESTORE) { /* else it serves already; peer_follow adopts it */
            p->had_epoch = p->epoch;
            plan->granted = true;
            node_granted(g, p->self);
        }
    } else {
        passed_on(g, fx, plan);
    }
    plan->epoch++;
    return true;
}

/* Nobody knows whether it was passed or released: we have it no more, and whoever has is told by
 * the store. */
static void given_up(struct group *g, struct group_effects *fx, const struct group_plan *plan)
{
    struct group_peers *p = g->peers;

    if (plan->kind == GROUP_PLAN_EVICT || plan->undoing || g->holder != p->self) {
        return;
    }
    node_release(g, fx, p->self, "it may have been passed on");
    node_stepped_down(g, fx, p->self, FSM_RELEASED, "the baton may have been passed on");
}

static bool grant_ended(
    struct group *g, struct group_effects *fx, struct group_plan *plan, enum group_outcome outcome)
{
    struct group_peers *p = g->peers;
    bool to_self = plan->target == p->self;
    int64_t refused_ms = p->let_be ? GROUP_TAKE_UP_MS : GROUP_REFUSED_MS;

    if (outcome == GROUP_OK) {
        return granted(g, fx, plan);
    }
    if (p->void_plan == plan->id) {
        outcome = GROUP_UNKNOWN;
    }
    p->refused = outcome == GROUP_FAIL;
    p->retry_ms = g->now_ms + (p->refused ? refused_ms : GROUP_UNANSWERED_MS);
    if (outcome == GROUP_FAIL && !to_self) {
        p->given_epoch = plan->epoch - 1;
    } else if (outcome != GROUP_FAIL && !to_self) {
        given_up(g, fx, plan);
    }
    return false;
}

static bool release_ended(
    struct group *g, const struct group_plan *plan, enum group_outcome outcome)
{
    struct group_peers *p = g->peers;

    p->refused = false;
    p->retry_ms = g->now_ms + (outcome == GROUP_UNKNOWN ? GROUP_UNANSWERED_MS : 0);
    if (outcome == GROUP_UNKNOWN) {
        return false;
    }
    p->gone_epoch = plan->epoch > p->gone_epoch ? plan->epoch : p->gone_epoch;
    if (p->mine && p->epoch <= p->gone_epoch) {
        p->mine = false;
        if (outcome == GROUP_OK) {
            p->holder = GROUP_NOBODY;
            p->free_since_ms = g->now_ms;
        }
    }
    return outcome == GROUP_OK;
}

/* A grant or release has ended. True where it is done and still counts. */
bool peer_asked(
    struct group *g, struct group_effects *fx, struct group_plan *plan, enum group_outcome outcome,
    const char *detail)
{
    bool good = plan->steps[plan->step].kind == GROUP_STEP_GRANT ? grant_ended(g, fx, plan, outcome)
                                                                 : release_ended(g, plan, outcome);

    SET_TEXT(g->peers->refused_why, detail);
    peer_weigh(g->peers);
    return good;
}

/* The store says that the baton is ours, and this node does not serve yet. */
static void begin_granted(struct group *g, struct group_effects *fx, const struct decision_row *row)
{
    struct group_peers *p = g->peers;
    struct group_node *n = &g->node[p->self];
    bool again = p->epoch <= p->had_epoch;
    enum group_plan_kind kind = again || !plan_is_handover(p->how) ? GROUP_PLAN_START : p->how;
    const char *why = again ? "it is stopped, and the store still names this node" : p->why;
    bool back = kind == GROUP_PLAN_FAILBACK && n->state == FSM_STANDBY;
    struct group_plan *plan;

    if (kind == GROUP_PLAN_MOVE && n->fit != GROUP_YES) {
        override_take(g, fx, p->self); /* only an operator does that */
    }
    node_transit(
        g, fx, p->self, back ? FSM_RECLAIM : FSM_PROMOTE,
        FSM_IDLE | FSM_HOLDER_GONE | FSM_PREFERRED | FSM_REACHABLE |
            (n->state != FSM_STANDBY ? FSM_FORCED : 0u),
        why, NULL);
    plan = move_steps_open(g, kind, p->self, ++g->plan_id, why);
    plan->from = GROUP_NOBODY;
    plan->granted = true;
    plan->row = row;
    g->holder = p->self;
    p->had_epoch = p->epoch;
    node_new_role(g, p->self);
    n->confirmed_out = false;
    move_steps_start(g, plan, p->self);
    move_steps_record(g, fx, plan);
    move_steps_announce(g, fx, plan);
}

/* This node is to serve, and has not held the baton until now: it has it already, or asks for it.
 */
void peer_start(struct group *g, struct group_effects *fx, const struct decision_row *row)
{
    enum group_plan_kind kind = g->peers->was_held ? GROUP_PLAN_FAILOVER : GROUP_PLAN_START;

    if (peer_is_named(g)) {
        begin_granted(g, fx, row);
    } else {
        plan_begin(g, fx, kind, g->peers->self, 0, row, row->why, NULL);
    }
}

/* Nobody holds the baton, and this node serves: it is taken up as it is. */
void peer_take_up(struct group *g, struct group_effects *fx, const char *why)
{
    const struct group_peers *p = g->peers;
    struct group_plan *plan;

    if (!plan_none(g) || p->mine || g->node[p->self].serving != GROUP_YES ||
        g->now_ms < p->retry_ms || g->now_ms >= p->lease_ms || g->hold == GROUP_HOLD_JOURNAL ||
        g->hold == GROUP_HOLD_EPOCH) {
        return;
    }
    plan = move_steps_open(g, GROUP_PLAN_RESTORE, p->self, ++g->plan_id, why);
    move_steps_add(g, plan, GROUP_STEP_GRANT, plan->target, 0);
    move_steps_record(g, fx, plan);
}

/* Among peers: it is stopped here, and the store still names this node. */
void peer_begin_release(struct group *g, struct group_effects *fx, const char *why)
{
    struct group_plan *plan =
        move_steps_open(g, GROUP_PLAN_EVICT, g->peers->self, ++g->plan_id, why);

    move_steps_add(g, plan, GROUP_STEP_RELEASE, plan->target, 0);
    move_steps_record(g, fx, plan);
}

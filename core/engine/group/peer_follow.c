/* Among peers: who holds the baton follows the store and our lease. What is done then, the table of
 * decisions says, as everywhere. Safe to do twice. */
#include "internal.h"

static struct group_node *self_of(const struct group *g)
{
    return &g->node[g->peers->self];
}

/* ---- The dead man ---- */

/* It is stopped and confirmed out, and the store is being asked to pass or release it: the answer
 * says what became of it. */
static bool gives_away(const struct group *g)
{
    const struct group_plan *plan = &g->plan[0];
    const struct group_step_state *step = &plan->steps[plan->step];

    if (plan->kind == GROUP_PLAN_NONE || !self_of(g)->confirmed_out) {
        return false;
    }
    if (plan->step == plan->n_steps) {
        return plan->undoing; /* it ends in a moment, and the baton is given up with it */
    }
    return step->status == GROUP_STEP_RUNNING &&
           (step->kind == GROUP_STEP_RELEASE ||
            (step->kind == GROUP_STEP_GRANT && plan->target != g->peers->self));
}

/* A handover needs the journal, and a stop that works. If the stop has failed, a watchdog may end
 * the service; the lease is kept until this Baton ends with it. */
static bool cannot_hand_over(const struct group *g)
{
    const struct group_plan *plan = &g->plan[0];
    const struct group_step_state *step = &plan->steps[plan->step];
    bool hangs = plan->kind != GROUP_PLAN_NONE && plan->step < plan->n_steps &&
                 step->status == GROUP_STEP_RECORDING &&
                 g->now_ms - step->began_ms >= GROUP_LEAVE_MS;

    return hangs ||
           (g->hold == GROUP_HOLD_JOURNAL &&
            g->now_ms - self_of(g)->fit_since_ms >= GROUP_LEAVE_MS) ||
           (g->peers->watchdog && facts_stuck(g) == g->peers->self);
}

/* Clients get no answer here, another node could serve, and the baton can't be handed over, as if
 * this server's disk is full or hangs. It is given up as if the store were out of reach. */
static void step_down(struct group *g)
{
    struct group_peers *p = g->peers;

    if (g->holder == p->self && p->mine && !p->by_consent && !g->paused &&
        self_of(g)->fit == GROUP_NO &&
        (self_of(g)->serving == GROUP_NO || facts_own(g, p->self) == GROUP_NO) &&
        cannot_hand_over(g) && peer_has_successor(g)) {
        p->given_epoch = p->lapse_epoch = p->epoch;
        p->consent_ms = 0;
    }
}

bool group_lets_lease_lapse(const struct group *group)
{
    const struct group_peers *p = group->peers;

    return p->mine && p->epoch == p->lapse_epoch && self_of(group)->confirmed_out;
}

static const char *why_lost(const struct group *g)
{
    const struct group_peers *p = g->peers;

    if (p->mine && p->epoch == p->lapse_epoch) {
        return "it does not serve, and can't hand over";
    }
    if (p->has_snapshot && p->holder != p->self && p->holder != GROUP_NOBODY) {
        return "the store names another holder";
    }
    if (p->lease_ms == 0) {
        return "the lease in the store is gone";
    }
    return p->has_snapshot && p->holder == GROUP_NOBODY
               ? "the store says that the baton is free"
               : "the lease in the store is not proven any more";
}

static void lose(struct group *g, struct group_effects *fx)
{
    const char *why = why_lost(g);
    struct group_peers *p = g->peers;
    struct group_node *n = self_of(g);

    effects_notice(
        fx, GROUP_NOTICE_LEASE, p->self, "%s does not hold the baton any more: %s%s", n->name, why,
        n->confirmed_out ? "" : "; it is stopped");
    node_release(g, fx, p->self, why);
    p->evict_owed = !n->confirmed_out;
    plan_abandon(g, fx, &g->plan[0], why);
    if (n->state == FSM_ACTIVE || n->state == FSM_DEGRADED) {
        node_transit(g, fx, p->self, FSM_LOST, 0, why, NULL);
    }
    node_judge(g, p->self);
}

static void let_be(struct group *g, struct group_effects *fx)
{
    struct group_node *n = self_of(g);
    struct group_peers *p = g->peers;
    bool was = p->let_be;

    p->let_be = g->holder != p->self && p->had_epoch == 0 && peer_goes_on(g);
    n->rogue_reported = n->rogue_reported && p->let_be == was;
    if (p->let_be && p->refused && g->now_ms < p->retry_ms && !n->rogue_reported) {
        effects_notice(
            fx, GROUP_NOTICE_ROGUE, p->self,
            "%s serves without the baton, which it can't take up: %s. It is left alone until "
            "another node has the baton",
            n->name, p->refused_why);
        n->rogue_reported = true;
    }
}

/* ---- It is ours ---- */

static void adopt(struct group *g, struct group_effects *fx, const char *why)
{
    struct group_peers *p = g->peers;

    g->holder = p->self;
    p->had_epoch = p->epoch;
    p->evict_owed = false;
    self_of(g)->confirmed_out = false;
    node_adopted(g, fx, p->self, why);
}

/* The store names this node: what serves is the holder's from now on. What does not is started, as
 * the table says; where nothing may be begun now, it is the holder all the same. */
static void follow_own(struct group *g, struct group_effects *fx)
{
    const struct group_peers *p = g->peers;
    bool bars = g->hold == GROUP_HOLD_FROZEN || g->hold == GROUP_HOLD_EPOCH ||
                (!p->passed && (g->paused || g->hold == GROUP_HOLD_JOURNAL));

    if (g->holder == p->self || !peer_is_named(g) || !plan_none(g)) {
        return;
    }
    if (self_of(g)->serving == GROUP_YES) {
        adopt(g, fx, "it serves, and the store names it");
    } else if (bars && !peer_waits_to_begin(g)) {
        adopt(g, fx, "the store names it");
    }
}

/* ---- It is not, or should not be ---- */

static void give_back(struct group *g, struct group_effects *fx)
{
    struct group_peers *p = g->peers;

    if (p->mine && p->epoch <= p->given_epoch && p->epoch == g->epoch && g->holder != p->self &&
        plan_none(g) && self_of(g)->confirmed_out && g->now_ms < p->lease_ms &&
        g->now_ms >= p->retry_ms) {
        peer_begin_release(g, fx, "it was to be given away, and the store still names this node");
    }
}

/* ---- The others ---- */

/* That is its own Baton's business: here it is only said, once, where it goes on. */
static void tell_rogues(struct group *g, struct group_effects *fx)
{
    const struct group_peers *p = g->peers;
    int i;

    for (i = 0; i < g->n_nodes; i++) {
        struct group_node *n = &g->node[i];
        bool rogue = p->has_snapshot && p->holder != GROUP_NOBODY && i != p->self &&
                     i != p->holder && n->serving == GROUP_YES && p->alive[i] &&
                     g->now_ms - n->serving_since_ms >= GROUP_RESTORE_MS &&
                     g->now_ms - p->holder_since_ms >= GROUP_RESTORE_MS;

        if (rogue && !n->rogue_reported) {
            effects_notice(
                fx, GROUP_NOTICE_ROGUE, i,
                "%s serves without the baton (%s has it): its own Baton should have stopped it",
                n->name, group_node_name(g, p->holder));
        }
        if (i != p->self) {
            n->rogue_reported = rogue || (n->rogue_reported && n->serving == GROUP_YES);
        }
    }
}

/* ---- All of it ---- */

/* Who holds it, where it is not us: as the store says. */
static void follow_snapshot(struct group *g, struct group_effects *fx)
{
    struct group_peers *p = g->peers;
    int other =
        p->has_snapshot && p->holder >= 0 && p->holder != p->self ? p->holder : GROUP_NOBODY;

    if (g->holder != p->self && g->holder != other) {
        g->holder = other;
    }
    if (p->has_snapshot && g->recorded.holder == p->self &&
        (g->holder == p->self || p->holder != p->self)) {
        if (g->holder != p->self && g->epoch == g->recorded.epoch) {
            effects_record(g, fx, GROUP_REC_RELEASE, "the store does not name it")->node = p->self;
        }
        g->recorded.holder = GROUP_NOBODY;
    }
    if (g->phase == GROUP_SETTLING && p->has_snapshot &&
        (self_of(g)->serving_seen_ms > 0 || g->now_ms - g->born_ms >= g->rules.settle_ms)) {
        g->phase = GROUP_RUNNING;
        node_judge(g, p->self);
    }
}

void peer_follow(struct group *g, struct group_effects *fx)
{
    struct group_peers *p = g->peers;

    settle_close_move(g, fx, "interrupted by a restart; the store says how far it came");
    step_down(g);
    peer_weigh(p);
    if (g->holder == p->self && !peer_may_serve(g) && !gives_away(g)) {
        lose(g, fx);
    }
    follow_snapshot(g, fx);
    p->evict_owed = p->evict_owed && !self_of(g)->confirmed_out;
    let_be(g, fx);
    if (g->hold == GROUP_HOLD_FROZEN) {
        return;
    }
    follow_own(g, fx);
    give_back(g, fx);
    if (g->holder == p->self && p->holder == GROUP_NOBODY) { /* our lease was gone for a moment */
        peer_take_up(g, fx, "the lease was gone and the baton is free: it serves on");
    }
    tell_rogues(g, fx);
}

int64_t peer_wake_ms(const struct group *g)
{
    const struct group_peers *p = g->peers;
    const struct group_node *n = self_of(g);
    int64_t at = GROUP_NEVER_MS;

    at = sooner_ms(g, at, g->born_ms + g->rules.settle_ms);
    at = sooner_ms(g, at, p->retry_ms);
    at = sooner_ms(g, at, p->consent_given_ms);
    at = sooner_ms(g, at, p->forgot_ms);
    at = sooner_ms(g, at, n->retry_after_ms);
    for (int i = 0; i < g->n_nodes; i++) {
        at = sooner_ms(g, at, p->declined_until_ms[i]);
    }
    if (g->holder == p->self || n->serving == GROUP_YES || n->may_serve) {
        at = sooner_ms(g, at, p->stop_at_ms);
        at = sooner_ms(g, at, p->lease_ms);
    }
    if (p->has_snapshot && p->holder == GROUP_NOBODY) {
        at = sooner_ms(g, at, peer_turn_ms(g));
    }
    return at;
}

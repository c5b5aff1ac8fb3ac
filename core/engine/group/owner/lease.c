/* Ownership with a Baton on every node: the owner follows the store and this node's lease. */
#include "engine/group/owner/lease.h"
#include "base/memory.h"

#define REPORT_AFTER_MS 10000 /* for a peer to stop its own unexpected instance */

void peer_set_owner(struct group *g, struct group_effects *fx, int node, const char *why)
{
    struct group_peers *p = g->peers;
    int from = g->owner;

    g->owner = node;
    if (node == p->self) {
        p->had_epoch = p->epoch;
    } else if (node != GROUP_NOBODY) {
        p->passed_by = node;
    }
    node_change_roles(g, fx, from, why);
}

void peer_give_up(struct group *g, struct group_effects *fx, const char *why)
{
    effects_record(g, fx, GROUP_REC_RELEASE, why)->node = g->peers->self;
    peer_set_owner(g, fx, GROUP_NOBODY, why);
}

/* Records a grant that any peer has made. */
struct group_record *peer_note_grant(
    struct group *g, struct group_effects *fx, int64_t epoch, int owner, const char *why)
{
    struct group_record *record;

    if (g->peers->has_snapshot && g->peers->how == GROUP_MOVE_FAILOVER) {
        blocked_count_move(g);
    }
    g->epoch = epoch;
    record = effects_record(g, fx, GROUP_REC_GRANT, why);
    record->node = owner >= 0 ? owner : GROUP_NOBODY;
    record->move_kind = (int)g->peers->how;
    return record;
}

/* ---- Losing the lease ---- */

/* The answer of the store will say what became of the lease. */
static bool gives_away(const struct group *g)
{
    return group_is_clear(self_of(g)) && peer_awaits(g, GROUP_STEP_GRANT) &&
           g->operation.node != g->peers->self;
}

/* A handover needs the journal, and a stop that works. If the stop has failed, a watchdog may end
 * the service; the lease is kept until this Baton ends with it. */
static bool cannot_hand_over(const struct group *g)
{
    const struct group_step_state *step = &g->operation.step;
    bool hangs = g->operation.row != NULL && step->status == GROUP_STEP_RECORDING &&
                 g->now_ms - step->began_ms >= GROUP_LEAVE_MS;

    return hangs ||
           (g->blocked == GROUP_BLOCKED_JOURNAL &&
            g->now_ms - self_of(g)->health_since_ms >= GROUP_LEAVE_MS) ||
           (g->peers->watchdog && facts_stuck(g, g->peers->self));
}

/* Clients get no answer here, another node could serve, and the baton can't be handed over, as if
 * this server's disk is full or hangs. It is given up as if the store were out of reach. */
static void step_down(struct group *g)
{
    struct group_peers *p = g->peers;

    if (g->owner == p->self && p->mine && !p->by_consent && !g->paused &&
        (!self_of(g)->whole ||
         (self_of(g)->healthy == GROUP_NO && facts_own(g, p->self) == GROUP_NO)) &&
        cannot_hand_over(g) && peer_has_successor(g)) {
        p->given_epoch = p->lapse_epoch = p->epoch;
        p->consent_ms = 0;
    }
}

bool group_lets_lease_lapse(const struct group *group)
{
    const struct group_peers *p = group->peers;

    return p->mine && p->epoch == p->lapse_epoch && group_is_clear(self_of(group));
}

static const char *why_lost(const struct group *g)
{
    const struct group_peers *p = g->peers;

    if (p->mine && p->epoch == p->lapse_epoch) {
        return "it does not serve, and can't hand over";
    }
    if (p->has_snapshot && p->owner != p->self && p->owner != GROUP_NOBODY) {
        return "the store names another active node";
    }
    if (p->lease_ms == 0) {
        return "the lease in the store is gone";
    }
    return p->has_snapshot && p->owner == GROUP_NOBODY
               ? "the store says that the baton is free"
               : "the lease in the store is not proven any more";
}

static void lose(struct group *g, struct group_effects *fx)
{
    const char *why = why_lost(g);
    struct group_peers *p = g->peers;
    struct group_node *n = self_of(g);

    effects_notice(
        fx, GROUP_NOTICE_LEASE, p->self, "%s does not own the group any more: %s%s", n->name, why,
        group_is_clear(n) ? "" : "; it is stopped");
    peer_give_up(g, fx, why);
    p->lost = n->instance_reported = !group_is_clear(n);
    n->stop_fails = 0;
    if (operation_is(g, DECISION_START) && step_starts_resource(g)) {
        node_start_failed(g, p->self); /* On a bad line no start may ever end: others go first. */
    }
    operation_abort(g, fx, why);
}

static void let_be(struct group *g, struct group_effects *fx)
{
    struct group_node *n = self_of(g);
    struct group_peers *p = g->peers;
    bool was = p->let_be;

    p->let_be = g->owner != p->self && p->had_epoch == 0 && peer_goes_on(g);
    n->instance_reported = n->instance_reported && p->let_be == was;
    if (p->let_be && p->refused && g->now_ms < p->retry_ms && !n->instance_reported) {
        effects_notice(
            fx, GROUP_NOTICE_UNEXPECTED, p->self,
            "%s runs an unexpected instance, which it can't take up: %s. It is left alone until "
            "another node has the baton",
            n->name, p->refused_why);
        n->instance_reported = true;
    } else if (
        g->paused && g->owner != GROUP_NOBODY && n->running == GROUP_YES && !n->instance_reported &&
        peer_has_no_right(g)) {
        effects_notice(
            fx, GROUP_NOTICE_UNEXPECTED, p->self,
            "%s runs an unexpected instance; in a pause only its guardian stops it. To move it by "
            "hand, confirm first that the active node is stopped",
            n->name);
        n->instance_reported = true;
    }
}

/* ---- It is ours ---- */

/* The store names this node. What serves is adopted; otherwise the grant is the intent to start. A
 * lease that was passed belongs to a move from before any pause. */
static void follow_own(struct group *g, struct group_effects *fx)
{
    const struct group_peers *p = g->peers;
    bool again = p->epoch <= p->had_epoch, runs = self_of(g)->running == GROUP_YES;
    bool barred = g->blocked == GROUP_BLOCKED_EPOCH ||
                  ((again || !p->passed) && (g->paused || g->blocked == GROUP_BLOCKED_JOURNAL));
    enum group_move_kind kind = again || !group_is_handover(p->how) ? GROUP_MOVE_START : p->how;

    if (g->owner == p->self || !peer_is_named(g) || !operation_gives_way(g) ||
        (!runs && peer_waits_to_begin(g))) {
        return;
    }
    operation_abort(g, fx, "the store names this node");
    peer_set_owner(g, fx, p->self, "");
    if (runs || barred) {
        node_adopted(
            g, fx, p->self, runs ? "it serves, and the store names it" : "the store names it");
        return;
    }
    if (kind == GROUP_MOVE_MANUAL) {
        override_take(g, fx, p->self);
    }
    g->pause_at_ms = g->now_ms + GROUP_FINISH_MS;
    intent_set(
        g, fx, (struct group_intent){kind, p->self, false, false},
        again ? "it is stopped, and the store still names this node" : p->why);
}

/* ---- The others ---- */

/* That is its own Baton's business: here it is only said, once, where it goes on. */
static void report_peer_instances(struct group *g, struct group_effects *fx)
{
    const struct group_peers *p = g->peers;

    for (int i = 0; i < g->n_nodes; i++) {
        struct group_node *n = &g->node[i];
        bool rogue = p->has_snapshot && p->owner != GROUP_NOBODY && i != p->self && i != p->owner &&
                     n->running == GROUP_YES && g->node[i].alive &&
                     g->now_ms - n->status_since_ms >= REPORT_AFTER_MS &&
                     g->now_ms - p->owner_since_ms >= REPORT_AFTER_MS;

        if (rogue && !n->instance_reported) {
            effects_notice(
                fx, GROUP_NOTICE_UNEXPECTED, i,
                "%s runs an unexpected instance (%s is active): its own Baton should have stopped "
                "it",
                n->name, group_node_name(g, p->owner));
        }
        if (i != p->self) {
            n->instance_reported = rogue || (n->instance_reported && n->running == GROUP_YES);
        }
    }
}

/* ---- All of it ---- */

/* Who holds it, where it is not us: as the store says. */
static void follow_snapshot(struct group *g, struct group_effects *fx)
{
    struct group_peers *p = g->peers;
    int other = p->has_snapshot && p->owner >= 0 && p->owner != p->self ? p->owner : GROUP_NOBODY;

    if (g->owner != p->self && g->owner != other) {
        peer_set_owner(g, fx, other, "");
    }
    if (g->owner == p->self && p->passed_by != GROUP_NOBODY &&
        g->node[p->passed_by].belief != GROUP_MAY_RUN) {
        p->passed_by = GROUP_NOBODY;
    }
    if (p->has_snapshot && p->held_before && (g->owner == p->self || p->owner != p->self)) {
        if (g->owner != p->self && g->epoch == p->had_epoch) {
            effects_record(g, fx, GROUP_REC_RELEASE, "the store does not name it")->node = p->self;
        }
        p->held_before = false;
    }
}

static void follow_lease(struct group *g, struct group_effects *fx)
{
    struct group_peers *p = g->peers;

    if (!p->has_snapshot) {
        intent_end(g, fx, false, "batond was restarted; the store says how far the move came");
    }
    step_down(g);
    peer_weigh(p);
    if (g->owner == p->self && !peer_may_serve(g) && !gives_away(g)) {
        lose(g, fx);
    }
    follow_snapshot(g, fx);
    p->lost = p->lost && !group_is_clear(self_of(g));
    let_be(g, fx);
    g->kill_after_ms =
        peer_has_no_right(g) && self_of(g)->running != GROUP_NO ? p->kill_after_ms : 0;
    if (g->kill_after_ms > 0 && g->operation.row != NULL && !operation_is(g, DECISION_STOP)) {
        operation_abort(g, fx, "this node runs the service without the lease");
    }
    if (g->blocked != GROUP_BLOCKED_FROZEN) {
        follow_own(g, fx);
        report_peer_instances(g, fx);
    }
}

static int64_t peer_wake_ms(const struct group *g)
{
    const struct group_peers *p = g->peers;
    const struct group_node *n = self_of(g);
    int64_t at = GROUP_NEVER_MS;

    at = sooner_ms(g, at, g->born_ms + g->rules.settle_ms);
    at = sooner_ms(g, at, p->retry_ms);
    at = sooner_ms(g, at, p->consent_given_ms);
    at = sooner_ms(g, at, p->forgot_ms);

    for (int i = 0; i < g->n_nodes; i++) {
        at = sooner_ms(g, at, p->declined_until_ms[i]);
    }
    if (g->owner == p->self || n->belief == GROUP_MAY_RUN) {
        at = sooner_ms(g, at, p->stop_at_ms);
        at = sooner_ms(g, at, p->lease_ms);
    }
    if (p->has_snapshot && p->owner == GROUP_NOBODY) {
        at = sooner_ms(g, at, peer_turn_ms(g));
    }
    return at;
}

static bool is_lease_settled(const struct group *g, struct group_effects *fx)
{
    (void)fx;
    return g->peers->has_snapshot &&
           (self_of(g)->running_seen_ms > 0 || g->now_ms - g->born_ms >= g->rules.settle_ms);
}

static bool grant_by_store(struct group *g, struct group_effects *fx)
{
    (void)g, (void)fx;
    return false;
}

static void release_lease(struct group *g, struct group_effects *fx, const char *why)
{
    g->peers->given_epoch = g->peers->epoch;
    peer_give_up(g, fx, why);
}

static enum baton_err resume_lease(
    struct group *g, struct group_effects *fx, struct baton_error *error)
{
    if (g->blocked == GROUP_BLOCKED_EPOCH) {
        return baton_fail(error, BATON_REFUSED, "the lease store has to raise its epoch first");
    }
    effects_look(fx, g->peers->self);
    return BATON_OK;
}

static const struct ownership by_lease = {
    .read_event = peer_take,
    .follow = follow_lease,
    .is_settled = is_lease_settled,
    .describe = peer_describe,
    .wake_ms = peer_wake_ms,
    .decides = peer_decides,
    .admit = peer_admit,
    .grant_at_once = grant_by_store,
    .begin_step = peer_begin_step,
    .end_step = peer_end_step,
    .release = release_lease,
    .resume = resume_lease,
};

void peer_begin(struct group *g, const struct group_setup *setup)
{
    const struct group_memory *memory = &setup->memory;
    struct group_peers *p = g->peers = memory_zeroed(1, sizeof *p);

    g->ownership = &by_lease;
    g->node[setup->self].managed = true;
    p->self = setup->self;
    p->candidate_ms = setup->candidate_ms;
    p->kill_after_ms = setup->kill_after_ms;
    p->watchdog = setup->watchdog;
    g->owner = p->owner = p->passed_by = GROUP_NOBODY;
    p->has_journal = memory->epoch > 0;
    p->held_before = p->has_journal && memory->owner == setup->self;
    p->had_epoch = p->held_before ? memory->epoch : 0;
    /* A node that owned the group has given no consent that it could have forgotten. */
    p->forgot_ms = p->held_before ? 0 : setup->now_ms + setup->forgot_ms;
    /* The lease was given away, or a request to pass it may still arrive. */
    if (!p->held_before ||
        (memory->open.kind != GROUP_MOVE_NONE && memory->open.target != setup->self)) {
        p->given_epoch = memory->epoch;
    }
}

/* Implements group ownership in peer mode: etcd and the local node's lease determine the owner. */
#include "engine/group/owner/lease.h"
#include "base/memory.h"

#define REPORT_AFTER_MS 10000 /* time that a peer gets to stop its own unexpected instance */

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
    node_handle_owner_change(g, fx, from, why);
}

void peer_give_up_ownership(struct group *g, struct group_effects *fx, const char *why)
{
    effects_add_record(g, fx, GROUP_REC_RELEASE, why)->node = g->peers->self;
    peer_set_owner(g, fx, GROUP_NOBODY, why);
}

/* Records a change of owner in the local journal, regardless of which peer made it. */
struct group_record *peer_record_owner(
    struct group *g, struct group_effects *fx, int64_t epoch, int owner, const char *why)
{
    struct group_record *record;

    if (g->peers->has_snapshot && g->peers->how == GROUP_MOVE_FAILOVER) {
        group_record_failover(g);
    }
    g->epoch = epoch;
    record = effects_add_record(g, fx, GROUP_REC_GRANT, why);
    record->node = owner >= 0 ? owner : GROUP_NOBODY;
    record->move_kind = (int)g->peers->how;
    return record;
}

static bool is_passing_ownership(const struct group *g)
{
    return group_node_is_clear(local_node(g)) && peer_is_step_running(g, GROUP_STEP_GRANT) &&
           g->operation.node != g->peers->self;
}

/* Returns true if this node can't perform a move, because the journal or the stop does not work. A
 * failed stop counts only with a watchdog, which ends the service together with this daemon. */
static bool is_handover_stuck(const struct group *g)
{
    const struct group_step_state *step = &g->operation.step;
    bool hangs = g->operation.row != NULL && step->status == GROUP_STEP_RECORDING &&
                 g->now_ms - step->began_ms >= GROUP_LEAVE_MS;

    return hangs ||
           (g->blocked == GROUP_BLOCKED_JOURNAL &&
            g->now_ms - local_node(g)->health.since_ms >= GROUP_LEAVE_MS) ||
           (g->peers->watchdog && facts_in_stop_backoff(g, g->peers->self));
}

/* Gives up ownership as if etcd were unreachable, if the service is down, another node could serve,
 * and a regular move is impossible, for example because the local disk is full or hangs. */
static void check_handover(struct group *g)
{
    struct group_peers *p = g->peers;

    if (g->owner == p->self && p->mine && !p->by_consent && !g->paused &&
        (!local_node(g)->status.whole ||
         (local_node(g)->health.ok == GROUP_NO && facts_service_health(g, p->self) == GROUP_NO)) &&
        is_handover_stuck(g) && peer_has_takeover_candidate(g)) {
        p->given_epoch = p->lapse_epoch = p->epoch;
        p->consent_ms = 0;
    }
}

bool group_should_drop_lease(const struct group *group)
{
    const struct group_peers *p = group->peers;

    return p->mine && p->epoch == p->lapse_epoch && group_node_is_clear(local_node(group));
}

static const char *describe_ownership_loss(const struct group *g)
{
    const struct group_peers *p = g->peers;

    if (p->mine && p->epoch == p->lapse_epoch) {
        return "the service is down, and the node can't hand it over";
    }
    if (p->has_snapshot && p->owner != p->self && p->owner != GROUP_NOBODY) {
        return "etcd names another active node";
    }
    if (p->lease_ms == 0) {
        return "the etcd lease has expired";
    }
    return p->has_snapshot && p->owner == GROUP_NOBODY
               ? "etcd shows that the group has no owner"
               : "the etcd lease could not be renewed in time";
}

static void handle_ownership_loss(struct group *g, struct group_effects *fx)
{
    const char *why = describe_ownership_loss(g);
    struct group_peers *p = g->peers;
    struct group_node *n = local_node(g);

    effects_add_notice(
        fx, GROUP_NOTICE_LEASE, p->self, "%s does not own the group any more: %s%s", n->name, why,
        group_node_is_clear(n) ? "" : "; the service is being stopped");
    peer_give_up_ownership(g, fx, why);
    p->lost = !group_node_is_clear(n);
    failures_mark_reported(g, p->self, p->lost);
    failures_reset_stops(g, p->self);
    if (operation_has_kind(g, DECISION_START) && step_starts_resource(g)) {
        /* On a flaky link to etcd, no service start may ever finish: prefer other nodes. */
        failures_count_start(g, p->self, false);
    }
    operation_abort(g, fx, why);
}

/* Warns if this node serves without owning the group. */
static void check_unowned_service(struct group *g, struct group_effects *fx)
{
    struct group_node *n = local_node(g);
    struct group_peers *p = g->peers;
    bool was = p->serves_unowned;

    p->serves_unowned = g->owner != p->self && p->had_epoch == 0 && peer_may_serve_unowned(g);
    failures_mark_reported(g, p->self, n->failures.instance_reported && p->serves_unowned == was);
    if (p->serves_unowned && p->refused && g->now_ms < p->retry_ms &&
        !n->failures.instance_reported) {
        effects_add_notice(
            fx, GROUP_NOTICE_UNEXPECTED, p->self,
            "%s runs an unexpected instance, and can't become the owner. It keeps running until "
            "another node owns the group: %s",
            n->name, p->refused_why);
        failures_mark_reported(g, p->self, true);
    } else if (
        g->paused && g->owner != GROUP_NOBODY && n->status.running == GROUP_YES &&
        !n->failures.instance_reported && peer_runs_without_lease(g)) {
        effects_add_notice(
            fx, GROUP_NOTICE_UNEXPECTED, p->self,
            "%s runs an unexpected instance; during a pause only baton-guardian stops it. To move "
            "the service by hand, confirm first that the active node is stopped",
            n->name);
        failures_mark_reported(g, p->self, true);
    }
}

/* Assumes ownership when etcd names this node, and adopts or starts the service. A pause does not
 * prevent the start if ownership was passed, because that move began before the pause. */
static void assume_ownership(struct group *g, struct group_effects *fx)
{
    const struct group_peers *p = g->peers;
    bool again = p->epoch <= p->had_epoch, runs = local_node(g)->status.running == GROUP_YES;
    bool barred = g->blocked == GROUP_BLOCKED_EPOCH ||
                  ((again || !p->passed) && (g->paused || g->blocked == GROUP_BLOCKED_JOURNAL));
    enum group_move_kind kind =
        again || !group_move_changes_owner(p->how) ? GROUP_MOVE_START : p->how;

    if (g->owner == p->self || !peer_owns_group(g) || !operation_is_preemptible(g) ||
        (!runs && peer_must_delay_start(g))) {
        return;
    }
    operation_abort(g, fx, "etcd names this node as the owner");
    peer_set_owner(g, fx, p->self, "");
    if (runs || barred) {
        node_adopt(
            g, fx, p->self,
            runs ? "the node serves, and etcd names it as the owner"
                 : "etcd names the node as the owner");
        return;
    }
    if (kind == GROUP_MOVE_MANUAL) {
        override_pin_node(g, fx, p->self);
    }
    g->pause_at_ms = g->now_ms + GROUP_FINISH_MS;
    intent_begin_move(
        g, fx, (struct group_intent){kind, p->self, false, false},
        again ? "the service is stopped, and etcd still names this node as the owner" : p->why);
}

/* Reports, once, a peer that keeps running the service without owning the group. */
static void report_unexpected_instances(struct group *g, struct group_effects *fx)
{
    const struct group_peers *p = g->peers;

    for (int i = 0; i < g->n_nodes; i++) {
        struct group_node *n = &g->node[i];
        bool unexpected = p->has_snapshot && p->owner != GROUP_NOBODY && i != p->self &&
                          i != p->owner && n->status.running == GROUP_YES &&
                          g->node[i].member.alive &&
                          g->now_ms - n->status.since_ms >= REPORT_AFTER_MS &&
                          g->now_ms - p->owner_since_ms >= REPORT_AFTER_MS;

        if (unexpected && !n->failures.instance_reported) {
            effects_add_notice(
                fx, GROUP_NOTICE_UNEXPECTED, i,
                "%s runs an unexpected instance (%s is active): its own batond should have stopped "
                "it",
                n->name, group_node_name(g, p->owner));
        }
        if (i != p->self) {
            failures_mark_reported(
                g, i,
                unexpected || (n->failures.instance_reported && n->status.running == GROUP_YES));
        }
    }
}

static void update_owner(struct group *g, struct group_effects *fx)
{
    struct group_peers *p = g->peers;
    int other = p->has_snapshot && p->owner >= 0 && p->owner != p->self ? p->owner : GROUP_NOBODY;

    if (g->owner != p->self && g->owner != other) {
        peer_set_owner(g, fx, other, "");
    }
    if (g->owner == p->self && p->passed_by != GROUP_NOBODY &&
        g->node[p->passed_by].status.belief != GROUP_MAY_RUN) {
        p->passed_by = GROUP_NOBODY;
    }
    if (p->has_snapshot && p->held_before && (g->owner == p->self || p->owner != p->self)) {
        if (g->owner != p->self && g->epoch == p->had_epoch) {
            effects_add_record(
                g, fx, GROUP_REC_RELEASE, "etcd does not name this node as the owner")
                ->node = p->self;
        }
        p->held_before = false;
    }
}

static void peer_sync_owner(struct group *g, struct group_effects *fx)
{
    struct group_peers *p = g->peers;

    if (!p->has_snapshot) {
        intent_end_move(
            g, fx, false, "batond was restarted; etcd determines the result of the move");
    }
    check_handover(g);
    peer_update_stop_deadline(p);
    if (g->owner == p->self && !peer_may_serve(g) && !is_passing_ownership(g)) {
        handle_ownership_loss(g, fx);
    }
    update_owner(g, fx);
    p->lost = p->lost && !group_node_is_clear(local_node(g));
    check_unowned_service(g, fx);
    g->kill_after_ms = peer_runs_without_lease(g) && local_node(g)->status.running != GROUP_NO
                           ? p->kill_after_ms
                           : 0;
    if (g->kill_after_ms > 0 && g->operation.row != NULL && !operation_has_kind(g, DECISION_STOP)) {
        operation_abort(g, fx, "this node runs the service without holding the etcd lease");
    }
    if (g->blocked != GROUP_BLOCKED_FROZEN) {
        assume_ownership(g, fx);
        report_unexpected_instances(g, fx);
    }
}

static int64_t peer_next_wakeup_ms(const struct group *g)
{
    const struct group_peers *p = g->peers;
    const struct group_node *n = local_node(g);
    int64_t at = GROUP_NEVER_MS;

    at = earliest_future_ms(g, at, g->born_ms + g->rules.settle_ms);
    at = earliest_future_ms(g, at, p->retry_ms);
    at = earliest_future_ms(g, at, p->consent_given_ms);
    at = earliest_future_ms(g, at, p->forgot_ms);

    for (int i = 0; i < g->n_nodes; i++) {
        at = earliest_future_ms(g, at, p->declined_until_ms[i]);
    }
    if (g->owner == p->self || n->status.belief == GROUP_MAY_RUN) {
        at = earliest_future_ms(g, at, p->stop_at_ms);
        at = earliest_future_ms(g, at, p->lease_ms);
    }
    if (p->has_snapshot && p->owner == GROUP_NOBODY) {
        at = earliest_future_ms(g, at, peer_earliest_takeover_ms(g));
    }
    return at;
}

/* Returns true once etcd has replied, and the local node's status is known or overdue. */
static bool peer_is_settled(const struct group *g, struct group_effects *fx)
{
    (void)fx;
    return g->peers->has_snapshot &&
           (local_node(g)->status.seen_ms > 0 || g->now_ms - g->born_ms >= g->rules.settle_ms);
}

/* Always returns false, because only etcd can grant ownership. */
static bool peer_grant_at_once(struct group *g, struct group_effects *fx)
{
    (void)g, (void)fx;
    return false;
}

static void peer_release(struct group *g, struct group_effects *fx, const char *why)
{
    g->peers->given_epoch = g->peers->epoch;
    peer_give_up_ownership(g, fx, why);
}

static enum baton_err peer_resume(
    struct group *g, struct group_effects *fx, struct baton_error *error)
{
    if (g->blocked == GROUP_BLOCKED_EPOCH) {
        return baton_fail(
            error, BATON_REFUSED,
            "the group can't resume until its outdated epoch number in etcd is raised");
    }
    if (g->stopped && g->peers->self != g->home) { /* The last owner goes first. */
        g->peers->free_since_ms = g->now_ms + g->n_nodes * g->peers->candidate_ms;
    }
    effects_add_status_check(fx, g->peers->self);
    return BATON_OK;
}

static const struct ownership by_lease = {
    .handle_event = peer_handle_event,
    .sync_owner = peer_sync_owner,
    .is_settled = peer_is_settled,
    .gather_facts = peer_gather_facts,
    .next_wakeup_ms = peer_next_wakeup_ms,
    .check_authority = peer_check_authority,
    .check_target = peer_check_target,
    .grant_at_once = peer_grant_at_once,
    .begin_step = peer_begin_step,
    .end_step = peer_end_step,
    .release = peer_release,
    .resume = peer_resume,
};

void peer_init(struct group *g, const struct group_setup *setup)
{
    const struct group_memory *memory = &setup->memory;
    struct group_peers *p = g->peers = memory_calloc(1, sizeof *p);

    g->ownership = &by_lease;
    g->first_node = setup->self;
    g->end_node = setup->self + 1;
    p->self = setup->self;
    p->candidate_ms = setup->candidate_ms;
    p->kill_after_ms = setup->kill_after_ms;
    p->watchdog = setup->watchdog;
    g->owner = p->owner = p->passed_by = GROUP_NOBODY;
    p->has_journal = memory->epoch > 0;
    p->held_before = p->has_journal && memory->owner == setup->self;
    p->had_epoch = p->held_before ? memory->epoch : 0;
    /* A node that was the owner can't have promised, before its restart, not to take over. */
    p->forgot_ms = p->held_before ? 0 : setup->now_ms + setup->forgot_ms;
    /* Ownership was given away before the restart, or a request to pass it may still be applied. */
    if (!p->held_before ||
        (memory->open.kind != GROUP_MOVE_NONE && memory->open.target != setup->self)) {
        p->given_epoch = memory->epoch;
    }
}

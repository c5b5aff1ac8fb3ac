/* Peer mode: derives the input of the decision table from etcd's keys and the lease. Each daemon
 * acts only on its own server. Of the other servers it knows what they publish, and that a server
 * without a lease has stopped. */
#include "engine/group/owner/lease.h"

/* Returns true if etcd names this node as owner, and no pending request can change that. */
bool peer_owns_group(const struct group *g)
{
    const struct group_peers *p = g->peers;

    return p->mine && p->epoch > p->given_epoch && g->now_ms < p->lease_ms;
}

/* Returns true if resources may run on the local node. After a restart, this is false until the
 * first status arrives, because the service may be adopted. */
static bool may_run_locally(const struct group *g)
{
    return local_node(g)->status.belief == GROUP_MAY_RUN &&
           (g->peers->lost || local_node(g)->status.seen_ms > 0);
}

/* Returns true for a short time while this node, which already serves, requests ownership. */
static bool is_acquiring_ownership(const struct group *g)
{
    return operation_has_kind(g, DECISION_ADOPT) &&
           g->now_ms - g->operation.began_ms <= g->rules.status_deadline_ms;
}

/* Returns true if the group has no owner and this node may acquire it: its etcd lease is valid, it
 * has not promised to wait, and its configuration matches that of the peers. */
static bool is_ownership_available(const struct group *g)
{
    const struct group_peers *p = g->peers;

    return p->has_snapshot && p->owner == GROUP_NOBODY && g->now_ms < p->lease_ms &&
           peer_ban_end_ms(g) <= g->now_ms && p->difference[0] == '\0';
}

/* Returns true if the local service may keep running while the group has no owner. A former owner
 * must stop, unless it can acquire ownership again at once. */
bool peer_may_serve_unowned(const struct group *g)
{
    const struct group_peers *p = g->peers;

    if (!is_ownership_available(g) || p->lost || local_node(g)->status.running != GROUP_YES ||
        g->blocked == GROUP_BLOCKED_FROZEN || g->blocked == GROUP_BLOCKED_EPOCH) {
        return false;
    }
    return p->had_epoch == 0 ||
           (p->consent_ms == 0 &&
            (is_acquiring_ownership(g) ||
             (g->now_ms >= p->retry_ms && g->blocked != GROUP_BLOCKED_JOURNAL)));
}

/* Returns true during the start-up grace period: a node that was the owner when batond stopped, or
 * that serves before there was any owner, keeps serving until etcd has responded. */
static bool is_in_startup_grace(const struct group *g)
{
    const struct group_peers *p = g->peers;
    bool may_be_ours = !p->has_journal || p->held_before;

    if (p->lost || g->now_ms - g->born_ms >= g->rules.settle_ms) {
        return false;
    }
    if (!p->has_snapshot) {
        return may_be_ours || !p->proof_known;
    }
    if (p->owner == GROUP_NOBODY) {
        return may_be_ours && p->lease_ms == 0; /* Ownership is acquired once there is a lease. */
    }
    return p->owner == p->self && !p->mine && p->epoch > p->gone_epoch;
}

/* Returns true if the local service runs without a lease, and so must stop with top priority. */
bool peer_runs_without_lease(const struct group *g)
{
    return g->owner != g->peers->self && !peer_owns_group(g) && !peer_may_serve(g) &&
           may_run_locally(g) && !peer_may_serve_unowned(g) && !is_in_startup_grace(g);
}

/* Returns true if all service probes fail, or an owner-only probe does. One failing probe is not
 * enough: if the IMAP or disk probe fails on every server, SMTP clients must still be served. */
static bool is_service_failing(const struct group *g)
{
    int asked = 0, failed = 0;

    for (int i = 0; i < g->rules.n_probes; i++) {
        const struct group_probe_rules *probe = &g->rules.probe[i];
        bool fails = probe->own && local_node(g)->health.probe[i].status == GROUP_FAIL;

        if (fails && probe->on == GROUP_ON_OWNER) {
            return true;
        }
        asked += probe->own;
        failed += fails;
    }
    return failed > 0 && failed == asked;
}

/* Returns true if this node serves clients. A status check that times out does not change that. */
bool group_is_serving_locally(const struct group *group, int64_t now_ms)
{
    const struct group_node *n = local_node(group);

    return group->owner == group->peers->self && now_ms < group->peers->stop_at_ms &&
           n->status.met && n->status.whole && !is_service_failing(group) &&
           !(operation_has_kind(group, DECISION_STOP) &&
             group->operation.step.node == group->owner);
}

static bool can_take_over(const struct group *g, int node)
{
    const struct group_peers *p = g->peers;

    if (!g->node[node].member.alive || p->unavailable[node] ||
        blocked_is_daemon_fault((enum group_blocked)p->blocked[node])) {
        return false;
    }
    return g->node[node].health.ok == GROUP_YES ||
           (g->node[node].health.ok == GROUP_UNSURE &&
            !g->was_owned); /* At a cold start, health may not be evaluated yet. */
}
bool peer_has_takeover_candidate(const struct group *g)
{
    for (int i = 0; i < g->n_nodes; i++) {
        if (i != g->peers->self && can_take_over(g, i)) {
            return true;
        }
    }
    return false;
}

/* Returns the end of the wait before a group's very first start. The preferred node may boot last,
 * and a serving node that can't reach etcd stops only after its own start-up wait. */
int64_t peer_cold_start_end_ms(const struct group *g)
{
    return g->born_ms + g->rules.settle_ms + g->peers->candidate_ms;
}

/* Returns when this node may acquire an unowned group. It waits a little for each usable node of
 * higher priority, and longer if it is unhealthy itself. */
int64_t peer_earliest_takeover_ms(const struct group *g)
{
    const struct group_peers *p = g->peers;
    int64_t at = p->free_since_ms > peer_ban_end_ms(g) ? p->free_since_ms : peer_ban_end_ms(g);
    bool healthy = g->node[p->self].health.ok == GROUP_YES;

    if (!g->was_owned) {
        int64_t ready_ms = peer_cold_start_end_ms(g);

        ready_ms = g->node[p->self].health.since_ms > ready_ms ? g->node[p->self].health.since_ms
                                                               : ready_ms;
        at = at > ready_ms ? at : ready_ms;
    }
    for (int i = 0; i < g->n_nodes; i++) {
        at +=
            i != p->self && (i < p->self || !healthy) && can_take_over(g, i) ? p->candidate_ms : 0;
    }
    return healthy ? at : at + GROUP_LEAVE_MS;
}

/* Returns true if the new owner must delay its start: its first status check is still pending, or
 * its promise to another node not to take over has not expired. */
bool peer_must_delay_start(const struct group *g)
{
    const struct group_peers *p = g->peers;

    return peer_is_takeover_banned(g) || (local_node(g)->status.seen_ms == 0 && !p->passed &&
                                          g->now_ms - g->born_ms < g->rules.settle_ms);
}

/* Describes a peer to the decision table. A peer that owns the group is managed by its own batond.
 * Any other peer that may run a resource blocks a start, unless it has just passed ownership to
 * this node: its report of the stop arrives later. */
static void gather_peer(
    const struct group *g, const struct group_intent *intent, int node, struct situation *now)
{
    const struct group_peers *p = g->peers;
    const struct group_node *n = &g->node[node];
    struct situation_server *s = &now->server[node];
    bool lacks = s->lacks;

    *s = (struct situation_server){.clear = true,
                                   .lacks = true,
                                   .unhealthy = n->health.ok != GROUP_YES,
                                   .forbidden = s->forbidden,
                                   .rank = s->rank};
    if (now->owner == node) {
        s->clear = false;
        s->seen = true;
        s->serves =
            !(n->member.alive && n->status.running == GROUP_NO && n->fsm.state == FSM_DEGRADED);
    } else if (now->owner == p->self) {
        s->clear =
            n->status.belief != GROUP_MAY_RUN || (now->target == p->self && node == p->passed_by);
        s->seen = n->member.alive && s->clear;
        /* A takeover waits until the peer has stopped its instance, or reports that it can't. */
        now->unsure = now->unsure || (!s->clear && now->target == p->self &&
                                      p->blocked[node] == GROUP_BLOCKED_NONE);
        s->lacks =
            lacks || peer_check_target(
                         g, node, intent->by_operator && intent->target == node, NULL) != BATON_OK;
    } else if (
        now->owner == GROUP_NOBODY && !now->elsewhere &&
        !(may_run_locally(g) && local_node(g)->status.whole)) {
        /* Before the group's first owner, the service may run on a node that has no batond yet. */
        s->clear = (n->status.belief != GROUP_MAY_RUN || may_run_locally(g)) &&
                   (n->status.met || g->epoch > 0 || intent->by_operator);
    }
}

void peer_gather_facts(
    const struct group *g, const struct group_intent *intent, struct situation *now)
{
    const struct group_peers *p = g->peers;
    struct situation_server *self = &now->server[p->self];
    bool owns = g->owner == p->self, wanted = intent->kind != GROUP_MOVE_NONE;
    bool may_ask = g->now_ms >= p->retry_ms && g->now_ms < p->lease_ms &&
                   (p->mine || p->owner == GROUP_NOBODY) && g->blocked != GROUP_BLOCKED_JOURNAL;

    now->may_fence = false;
    now->elsewhere =
        now->owner == GROUP_NOBODY &&
        !(is_ownership_available(g) && (!may_run_locally(g) || peer_may_serve_unowned(g)));
    for (int i = 0; i < g->n_nodes; i++) {
        if (i != p->self) {
            gather_peer(g, intent, i, now);
        }
    }
    self->seen = self->seen || local_node(g)->status.listener[0] == '\0';
    if (owns) {
        self->lease_free = may_ask && !wanted && !p->mine && !self->clear;
        /* The previous owner handed over to this node, so no back-off or prerequisite delays it. */
        if (wanted && intent->target == p->self && p->passed) {
            self->backs_off = self->lacks = false;
        }
    } else {
        self->clear = !may_run_locally(g);
        self->lacks = self->lacks || now->owner != GROUP_NOBODY || now->elsewhere ||
                      peer_check_target(g, p->self, wanted, NULL) != BATON_OK;
        self->lease_unused = may_ask && p->mine && p->epoch <= p->given_epoch &&
                             p->epoch == g->epoch && group_node_is_clear(local_node(g));
    }
    if (peer_runs_without_lease(g)) {
        now->unsure = false;
        now->paused = g->paused && !p->lost && now->owner != GROUP_NOBODY;
        now->stuck = GROUP_NOBODY;
    } else if (!owns) {
        now->unsure = now->unsure || peer_owns_group(g) ||
                      (may_run_locally(g) && !(peer_may_serve_unowned(g) && may_ask));
    }
}

/* Among peers: what the lease store says of who may serve, as the table of decisions wants it. Each
 * Baton acts on its own server only. Of the others it knows what their Batons publish, and that
 * whoever has no lease has stopped. */
#include "engine/group/owner/lease.h"

/* The store names this node, and nothing that we asked for may still take the baton away. */
bool peer_is_named(const struct group *g)
{
    const struct group_peers *p = g->peers;

    return p->mine && p->epoch > p->given_epoch && g->now_ms < p->lease_ms;
}

/* After a restart the first status is awaited: the service may be adopted. */
static bool runs_here(const struct group *g)
{
    return self_of(g)->belief == GROUP_MAY_RUN &&
           (g->peers->lost || self_of(g)->running_seen_ms > 0);
}

/* It is being asked for, by one who serves already. That is for a moment only. */
static bool is_being_taken_up(const struct group *g)
{
    return operation_is(g, DECISION_ADOPT) &&
           g->now_ms - g->operation.began_ms <= g->rules.status_deadline_ms;
}

/* The baton is free, and no other node takes it while this one's lease stands, by which they see
 * that it serves. With another configuration they may not see that. */
static bool is_free(const struct group *g)
{
    const struct group_peers *p = g->peers;

    return p->has_snapshot && p->owner == GROUP_NOBODY && g->now_ms < p->lease_ms &&
           peer_free_ms(g) <= g->now_ms && p->difference[0] == '\0';
}

/* What serves here without the baton goes on while that is free. Who has had it may have lost it:
 * unless it is taken up at once, it stops. */
bool peer_goes_on(const struct group *g)
{
    const struct group_peers *p = g->peers;

    if (!is_free(g) || p->lost || self_of(g)->running != GROUP_YES ||
        g->blocked == GROUP_BLOCKED_FROZEN || g->blocked == GROUP_BLOCKED_EPOCH) {
        return false;
    }
    return p->had_epoch == 0 ||
           (p->consent_ms == 0 && (is_being_taken_up(g) || (g->now_ms >= p->retry_ms &&
                                                            g->blocked != GROUP_BLOCKED_JOURNAL)));
}

/* The way in: who held it when this Baton stopped, and who serves where there was none before,
 * goes on until the store has had its say. */
static bool is_coming_in(const struct group *g)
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
        return may_be_ours && p->lease_ms == 0; /* and is taken up as soon as we have a lease */
    }
    return p->owner == p->self && !p->mine && p->epoch > p->gone_epoch;
}

/* It has to stop, whatever else is under way, recorded or in an operator's hand. */
bool peer_has_no_right(const struct group *g)
{
    return g->owner != g->peers->self && !peer_is_named(g) && !peer_may_serve(g) && runs_here(g) &&
           !peer_goes_on(g) && !is_coming_in(g);
}

/* One failing probe is not enough, unless it is made for the owner alone: if IMAP or the disk's
 * probe fails on every server, SMTP must still get its clients. */
static bool answers_nobody(const struct group *g)
{
    int asked = 0, failed = 0;

    for (int i = 0; i < g->rules.n_probes; i++) {
        const struct group_probe_rules *probe = &g->rules.probe[i];
        bool fails = probe->own && self_of(g)->health[i].status == GROUP_FAIL;

        if (fails && probe->on == GROUP_ON_OWNER) {
            return true;
        }
        asked += probe->own;
        failed += fails;
    }
    return failed > 0 && failed == asked;
}

/* A look that times out does not take the clients from an owner that was seen to serve. */
bool group_serves_here(const struct group *group, int64_t now_ms)
{
    const struct group_node *n = self_of(group);

    return group->owner == group->peers->self && now_ms < group->peers->stop_at_ms && n->met &&
           n->whole && !answers_nobody(group) &&
           !(operation_is(group, DECISION_STOP) && group->operation.step.node == group->owner);
}

/* ---- Whose turn it is ---- */

static bool is_candidate(const struct group *g, int node)
{
    const struct group_peers *p = g->peers;

    if (!g->node[node].alive || p->rests[node] ||
        blocked_is_fault((enum group_blocked)p->blocked[node])) {
        return false;
    }
    return g->node[node].healthy == GROUP_YES ||
           (g->node[node].healthy == GROUP_UNSURE &&
            !g->was_owned); /* not judged yet, at a cold start */
}

/* Would another node take the baton if it were free? */
bool peer_has_successor(const struct group *g)
{
    for (int i = 0; i < g->n_nodes; i++) {
        if (i != g->peers->self && is_candidate(g, i)) {
            return true;
        }
    }
    return false;
}

/* At a cold start all come up at once, the best not always first. Who serves already and does not
 * hear the store by the end of the settling time is stopped then, which takes a moment. */
int64_t peer_cold_ms(const struct group *g)
{
    return g->born_ms + g->rules.settle_ms + g->peers->candidate_ms;
}

/* When this node may take the free baton, as far as the others go: each better one has its time.
 * One that is not healthy goes last. */
int64_t peer_turn_ms(const struct group *g)
{
    const struct group_peers *p = g->peers;
    int64_t at = p->free_since_ms > peer_free_ms(g) ? p->free_since_ms : peer_free_ms(g);
    bool healthy = g->node[p->self].healthy == GROUP_YES;

    if (!g->was_owned) {
        int64_t ready_ms = peer_cold_ms(g);

        ready_ms = g->node[p->self].health_since_ms > ready_ms ? g->node[p->self].health_since_ms
                                                               : ready_ms;
        at = at > ready_ms ? at : ready_ms;
    }
    for (int i = 0; i < g->n_nodes; i++) {
        at += i != p->self && (i < p->self || !healthy) && is_candidate(g, i) ? p->candidate_ms : 0;
    }
    return healthy ? at : at + GROUP_LEAVE_MS;
}

/* ---- The facts ---- */

/* The baton is ours, and whether it serves here is seen in a moment; or we gave consent to another
 * node for a while. */
bool peer_waits_to_begin(const struct group *g)
{
    const struct group_peers *p = g->peers;

    return peer_gave_consent(g) || (self_of(g)->running_seen_ms == 0 && !p->passed &&
                                    g->now_ms - g->born_ms < g->rules.settle_ms);
}

/* A peer that owns the group is looked after by its own Baton. Another one that may run a resource
 * blocks a start, but not the one for which it has just passed the lease: its report comes later.
 */
static void describe_other(
    const struct group *g, const struct group_intent *intent, int node, struct situation *now)
{
    const struct group_peers *p = g->peers;
    const struct group_node *n = &g->node[node];
    struct situation_server *s = &now->server[node];
    bool lacks = s->lacks;

    *s = (struct situation_server){.clear = true, .lacks = true, .badly = n->healthy != GROUP_YES};
    if (now->owner == node) {
        s->clear = false;
        s->seen = true;
        s->serves = !(n->alive && n->running == GROUP_NO && n->state == FSM_DEGRADED);
    } else if (now->owner == p->self) {
        s->clear = n->belief != GROUP_MAY_RUN || (now->target == p->self && node == p->passed_by);
        s->seen = n->alive && s->clear;
        /* A takeover waits until the peer has stopped its instance, or reports that it can't. */
        now->unsure = now->unsure || (!s->clear && now->target == p->self &&
                                      p->blocked[node] == GROUP_BLOCKED_NONE);
        s->lacks =
            lacks ||
            peer_admit(g, node, intent->by_operator && intent->target == node, NULL) != BATON_OK;
    } else if (
        now->owner == GROUP_NOBODY && !now->elsewhere && !(runs_here(g) && self_of(g)->whole)) {
        /* Before the first grant, the service may run on a node that has no Baton yet. */
        s->clear = (n->belief != GROUP_MAY_RUN || runs_here(g)) &&
                   (n->met || g->epoch > 0 || intent->by_operator);
    }
}

void peer_describe(const struct group *g, const struct group_intent *intent, struct situation *now)
{
    const struct group_peers *p = g->peers;
    struct situation_server *self = &now->server[p->self];
    bool owns = g->owner == p->self, wanted = intent->kind != GROUP_MOVE_NONE;
    bool may_ask = g->now_ms >= p->retry_ms && g->now_ms < p->lease_ms &&
                   (p->mine || p->owner == GROUP_NOBODY) && g->blocked != GROUP_BLOCKED_JOURNAL;

    now->may_fence = false;
    now->elsewhere =
        now->owner == GROUP_NOBODY && !(is_free(g) && (!runs_here(g) || peer_goes_on(g)));
    for (int i = 0; i < g->n_nodes; i++) {
        if (i != p->self) {
            describe_other(g, intent, i, now);
        }
    }
    self->seen = self->seen || self_of(g)->listener[0] == '\0';
    if (owns) {
        self->lease_free = may_ask && !wanted && !p->mine && !self->clear;
        if (wanted && intent->target == p->self && p->passed) { /* The last owner has chosen. */
            self->rests = self->lacks = false;
        }
    } else {
        self->clear = !runs_here(g);
        self->lacks = self->lacks || now->owner != GROUP_NOBODY || now->elsewhere ||
                      peer_admit(g, p->self, wanted, NULL) != BATON_OK;
        self->lease_unused = may_ask && p->mine && p->epoch <= p->given_epoch &&
                             p->epoch == g->epoch && group_is_clear(self_of(g));
    }
    if (peer_has_no_right(g)) {
        now->unsure = false;
        now->paused = g->paused && !p->lost && now->owner != GROUP_NOBODY;
        now->stuck = GROUP_NOBODY;
    } else if (!owns) {
        now->unsure =
            now->unsure || peer_is_named(g) || (runs_here(g) && !(peer_goes_on(g) && may_ask));
    }
}

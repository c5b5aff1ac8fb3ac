/* Among peers: what the store, our lease and the other nodes' Batons say. It is kept here and
 * acted on in lease.c, so that its order does not matter.
 *
 * This node may serve until `stop_at_ms`: as long as the baton is bound to our lease and the
 * lease stands, or the others consent. A baton that we wanted to give away, and do not
 * know whether the store has done it, gives no right. */

#include "engine/group/owner/lease.h"

#include <assert.h>
#include <string.h>

bool peer_may_serve(const struct group *g)
{
    return g->now_ms < g->peers->stop_at_ms;
}

bool group_serves_by_consent(const struct group *group)
{
    return group->peers->by_consent && peer_may_serve(group);
}

void peer_weigh(struct group_peers *p)
{
    int64_t by_lease_ms = p->mine && p->epoch > p->given_epoch ? p->lease_ms : 0;

    p->by_consent = p->consent_ms > by_lease_ms;
    p->stop_at_ms = p->by_consent ? p->consent_ms : by_lease_ms;
}

/* ---- The store ---- */

/* An epoch alone does not say it: after an old copy of the store the same one is granted again. */
static bool is_known_grant(const struct group *g, const struct group_event *ev)
{
    const struct group_peers *p = g->peers;

    return ev->u.store.epoch == g->epoch && p->known_at != 0 &&
           ev->u.store.granted_at == p->known_at && ev->u.store.owner == p->known_owner;
}

static void take_store(struct group *g, struct group_effects *fx, const struct group_event *ev)
{
    struct group_peers *p = g->peers;
    int64_t epoch = ev->u.store.epoch;
    bool mine = ev->u.store.mine && ev->u.store.owner == p->self;

    if (epoch < g->epoch) {
        blocked_begin(
            g, fx, GROUP_BLOCKED_EPOCH, GROUP_NOBODY,
            "the store is at epoch %lld, and was at %lld before: it is an old copy, or another "
            "one. If it is the right one, run: baton resume %s",
            (long long)epoch, (long long)g->epoch, g->name);
    } else if (mine && epoch <= p->gone_epoch) {
        return; /* from before we gave it up, or our lease went */
    } else if (g->blocked == GROUP_BLOCKED_EPOCH && is_known_grant(g, ev)) {
        blocked_end(g, fx, "the store has the last known grant again");
    } else if (g->blocked == GROUP_BLOCKED_EPOCH && epoch > g->epoch) {
        blocked_end(g, fx, "the store's epoch is higher than any known before");
        p->free_since_ms = g->now_ms; /* the others' holds end, too: better nodes go first */
        memset(p->blocked, 0, sizeof p->blocked);
    }
    if (g->blocked != GROUP_BLOCKED_EPOCH && ev->u.store.granted_at != 0) {
        p->known_at = ev->u.store.granted_at;
        p->known_owner = ev->u.store.owner;
    }
    if (epoch > g->epoch && (!p->has_snapshot || ev->u.store.owner == GROUP_NOBODY)) {
        g->home = GROUP_NOBODY; /* another node has had the baton, unseen */
    }
    if (!p->has_snapshot || p->owner != ev->u.store.owner) {
        p->owner_since_ms = g->now_ms;
    }
    if (ev->u.store.owner == GROUP_NOBODY && (!p->has_snapshot || p->owner != GROUP_NOBODY)) {
        p->free_since_ms = g->now_ms;
    }
    if (!p->refused || p->owner != ev->u.store.owner || p->mine != mine || p->epoch != epoch) {
        p->retry_ms = 0; /* what was refused may be taken now; what came of it is known */
    }
    p->owner = ev->u.store.owner;
    p->mine = mine;
    p->epoch = epoch;
    p->passed = ev->u.store.passed;
    p->how = ev->u.store.how;
    SET_TEXT(p->why, ev->u.store.why != NULL ? ev->u.store.why : "");
    g->was_owned =
        g->was_owned || p->owner != GROUP_NOBODY || (p->has_snapshot && epoch > g->epoch);
    if (epoch > g->epoch) {

        peer_note_grant(g, fx, epoch, p->owner, p->why);
    }
    if (p->owner != GROUP_NOBODY && p->owner != p->self) {
        p->consent_ms = 0;
    }
    if (epoch == 0 && !p->has_snapshot && !p->has_journal) {
        p->forgot_ms = 0; /* nobody ever held it: there was nobody to give consent to */
    }
    p->has_snapshot = true;
}

/* ---- The lease ---- */

/* Our lease is gone, and what was bound to it. A grant that is being asked for was, too. */
static void lease_gone(struct group *g)
{
    struct group_peers *p = g->peers;

    p->lease_ms = 0;
    if (p->mine) {
        p->gone_epoch = p->epoch > p->gone_epoch ? p->epoch : p->gone_epoch;
        p->mine = false;
    }
    if (peer_awaits(g, GROUP_STEP_GRANT) && g->operation.node == p->self) {
        p->void_seq = g->operation.step.record_seq;
    }
}

static void take_proven(struct group *g, struct group_effects *fx, const struct group_event *ev)
{
    struct group_peers *p = g->peers;
    int64_t until_ms = ev->u.proven.stop_at_ms;
    bool before = p->by_consent, served = g->owner == p->self && peer_may_serve(g);

    if (ev->u.proven.by_consent || (!p->proof_known && !p->has_snapshot)) {
        p->consent_ms = until_ms > p->consent_ms ? until_ms : p->consent_ms;
    }
    if (!ev->u.proven.by_consent && until_ms == 0) {
        lease_gone(g);
    } else if (!ev->u.proven.by_consent) {
        p->lease_ms = until_ms > p->lease_ms ? until_ms : p->lease_ms;
    }
    p->proof_known = true;
    SET_TEXT(p->difference, ev->u.proven.difference != NULL ? ev->u.proven.difference : "");
    self_of(g)->barred = p->difference[0] != '\0' ? p->difference : NULL;
    node_judge(g, p->self);
    SET_TEXT(p->refusal, ev->u.proven.refusal != NULL ? ev->u.proven.refusal : "");
    peer_weigh(p);
    if (served && peer_may_serve(g) && before != p->by_consent) {
        effects_notice(
            fx, GROUP_NOTICE_LEASE, p->self, "%s%s%s",
            p->by_consent
                ? "the store is out of reach, and all other nodes consent that this one serves"
                : "the lease in the store is proven again",
            ev->u.proven.why != NULL ? ": " : "", ev->u.proven.why != NULL ? ev->u.proven.why : "");
    }
}

/* ---- The others ---- */

static void mirror_probes(struct group *g, struct group_node *n, const struct group_member *member)
{
    for (int i = 0; i < g->rules.n_probes; i++) {
        struct group_health *h = &n->health[i];
        const struct group_member_probe *from = NULL;

        for (int j = 0; member != NULL && j < member->n_probes; j++) {
            if (strcmp(member->probe[j].name, g->rules.probe[i].name) == 0) {
                from = &member->probe[j];
            }
        }
        if (from == NULL) {
            memset(h, 0, sizeof *h);
            h->since_ms = g->now_ms;
            continue;
        }
        if (h->status != from->status) {
            h->since_ms = g->now_ms;
        }
        if (h->run != from->run || h->last != from->last) { /* else it is the same observation */
            h->seen_ms = from->run > 0 ? g->now_ms : 0;
        }
        h->status = from->status;
        h->last = from->last;
        h->resting = from->resting;
        h->run = from->run;
        h->latency_us = from->latency_us;
        h->value = from->value;
        SET_TEXT(h->detail, from->detail);
    }
}

static void take_member(struct group *g, struct group_effects *fx, const struct group_event *ev)
{
    static const struct group_member silent = {
        .state_why = "its Baton is silent",
        .health_why = "its Baton is silent",
        .status_why = "its Baton is silent"};
    const struct group_member *m = ev->u.member.member;
    int node = ev->u.member.node;
    struct group_node *n = &g->node[node];
    struct group_peers *p = g->peers;

    if (node == p->self) {
        return;
    }
    mirror_probes(g, n, m);
    if (m != NULL) {
        maintenance_mirror(g, fx, node, m);
    }
    g->node[node].alive = m != NULL;
    p->rests[node] = m != NULL && m->rests;
    p->blocked[node] = m != NULL ? m->blocked : GROUP_BLOCKED_NONE;
    m = m != NULL ? m : &silent;
    p->reported_wall_ms[node] = m->reported_wall_ms;
    if (n->state != m->state) {
        n->state = m->state;
        n->state_since_ms = g->now_ms;
    }
    if (n->healthy != m->healthy) {
        n->healthy = n->verdict = m->healthy;
        n->health_since_ms = g->now_ms;
    }
    if (n->belief == GROUP_MAY_RUN && !m->may_run) {
        p->free_since_ms = g->now_ms; /* No node could take the lease before. */
    }
    belief_mirror(g, node, m);
    SET_TEXT(n->state_why, m->state_why);
    SET_TEXT(n->health_why, m->health_why);
    SET_TEXT(n->verdict_why, m->health_why);
}

/* ---- Consent for the owner ---- */

/* The owner is cut off from the store and asks us not to take the baton. What might still come
 * of a grant that we asked for must be older than his. */
static enum baton_err give_consent(
    struct group *g, const struct group_event *ev, struct baton_error *error)
{
    struct group_peers *p = g->peers;
    const struct group_node *n = &g->node[p->self];
    int64_t epoch = ev->u.consent.epoch;

    if (g->owner == p->self || p->mine) {
        return baton_fail(error, BATON_REFUSED, "%s owns the group itself", n->name);
    }
    if (!group_is_clear(n)) {
        return baton_fail(
            error, BATON_REFUSED, "%s %s", n->name,
            n->running == GROUP_YES ? "serves" : "is not seen stopped");
    }
    if (intent_involves(g, p->self)) {
        return baton_fail(error, BATON_REFUSED, "%s is about to take the baton", n->name);
    }
    if (p->tried_epoch > epoch && p->tried_epoch > g->epoch) {
        return baton_fail(
            error, BATON_REFUSED, "%s asked the store for the baton, and does not know the result",
            n->name);
    }
    if (g->epoch > epoch || (p->has_snapshot && p->owner != GROUP_NOBODY && p->epoch == epoch &&
                             p->owner != ev->u.consent.owner)) {
        return baton_fail(
            error, BATON_REFUSED, "the baton was granted to %s with epoch %lld",
            p->owner >= 0 ? group_node_name(g, p->owner) : "another node", (long long)g->epoch);
    }
    if (g->recorded_seq < g->seq) {
        return baton_fail(error, BATON_REFUSED, "the journal of %s lags behind", n->name);
    }
    if (ev->u.consent.until_ms > p->consent_given_ms) {
        p->consent_given_ms = ev->u.consent.until_ms;
    }
    p->consent_given_epoch = epoch > p->consent_given_epoch ? epoch : p->consent_given_epoch;
    return BATON_OK;
}

bool peer_gave_consent(const struct group *g)
{
    const struct group_peers *p = g->peers;

    /* Who had our consent has passed it on himself. */
    if (p->mine && p->passed && p->epoch > p->consent_given_epoch && p->consent_given_epoch > 0) {
        return false;
    }
    return g->now_ms < p->consent_given_ms;
}

/* No free baton is taken before. */
int64_t peer_free_ms(const struct group *g)
{
    const struct group_peers *p = g->peers;

    return p->forgot_ms > p->consent_given_ms ? p->forgot_ms : p->consent_given_ms;
}

enum baton_err peer_take(
    struct group *g, const struct group_event *ev, struct group_effects *fx,
    struct baton_error *error)
{
    switch (ev->kind) {
    case GROUP_EV_STORE:
        take_store(g, fx, ev);
        break;
    case GROUP_EV_PROVEN:
        take_proven(g, fx, ev);
        break;
    case GROUP_EV_MEMBER:
        take_member(g, fx, ev);
        break;
    case GROUP_EV_PREPARE: /* Writing the note shows whether the journal works. */
        effects_note(g, fx, g->peers->self, "prepare", "was asked to take over");
        break;
    default:
        assert(ev->kind == GROUP_EV_CONSENT);
        return give_consent(g, ev, error);
    }
    peer_weigh(g->peers);
    return BATON_OK;
}

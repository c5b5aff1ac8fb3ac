/* Peer mode: handles events about etcd's keys, the lease and the peers. This file only saves their
 * data; lease.c acts on it, so that the order of the events does not matter.
 *
 * This node may serve until `stop_at_ms`: while ownership is attached to its valid lease, or while
 * all peers allow it without etcd. Ownership that it may already have given away does not count. */

#include "engine/group/owner/lease.h"

#include <assert.h>
#include <string.h>

bool peer_may_serve(const struct group *g)
{
    return g->now_ms < g->peers->stop_at_ms;
}

bool group_is_serving_without_etcd(const struct group *group)
{
    return group->peers->by_consent && peer_may_serve(group);
}

void peer_update_stop_deadline(struct group_peers *p)
{
    int64_t by_lease_ms = p->mine && p->epoch > p->given_epoch ? p->lease_ms : 0;

    p->by_consent = p->consent_ms > by_lease_ms;
    p->stop_at_ms = p->by_consent ? p->consent_ms : by_lease_ms;
}

/* Returns true if etcd shows the last change of owner that this node knows of. Comparing epochs is
 * not enough, because an etcd restored from a backup uses the same epoch again. */
static bool is_known_grant(const struct group *g, const struct group_event *ev)
{
    const struct group_peers *p = g->peers;

    return ev->u.store.epoch == g->epoch && p->known_at != 0 &&
           ev->u.store.granted_at == p->known_at && ev->u.store.owner == p->known_owner;
}

static void apply_snapshot(struct group *g, struct group_effects *fx, const struct group_event *ev)
{
    struct group_peers *p = g->peers;
    int64_t epoch = ev->u.store.epoch;
    bool mine = ev->u.store.mine && ev->u.store.owner == p->self;

    if (epoch < g->epoch) {
        blocked_set(
            g, fx, GROUP_BLOCKED_EPOCH, GROUP_NOBODY,
            "etcd is at epoch %lld, but was at %lld before: it was restored from an old copy, or "
            "is another cluster. If it is the right one, run: baton resume %s",
            (long long)epoch, (long long)g->epoch, g->name);
    } else if (mine && epoch <= p->gone_epoch) {
        return; /* The etcd snapshot predates this node's release or loss of ownership. */
    } else if (g->blocked == GROUP_BLOCKED_EPOCH && is_known_grant(g, ev)) {
        blocked_clear(g, fx, "etcd has the last known grant of ownership again");
    } else if (g->blocked == GROUP_BLOCKED_EPOCH && epoch > g->epoch) {
        blocked_clear(g, fx, "the epoch in etcd is now higher than any known before");
        p->free_since_ms = g->now_ms; /* Restart the takeover delay: preferred nodes go first. */
        memset(p->blocked, 0, sizeof p->blocked);
    }
    if (g->blocked != GROUP_BLOCKED_EPOCH && ev->u.store.granted_at != 0) {
        p->known_at = ev->u.store.granted_at;
        p->known_owner = ev->u.store.owner;
    }
    if (epoch > g->epoch && (!p->has_snapshot || ev->u.store.owner == GROUP_NOBODY)) {
        g->home = GROUP_NOBODY; /* Another node has owned the group in the meantime. */
    }
    if (!p->has_snapshot || p->owner != ev->u.store.owner) {
        p->owner_since_ms = g->now_ms;
    }
    if (ev->u.store.owner == GROUP_NOBODY && (!p->has_snapshot || p->owner != GROUP_NOBODY)) {
        p->free_since_ms = g->now_ms;
    }
    if (!p->refused || p->owner != ev->u.store.owner || p->mine != mine || p->epoch != epoch) {
        p->retry_ms = 0; /* etcd shows how the last request ended, so a retry is allowed. */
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

        peer_record_owner(g, fx, epoch, p->owner, p->why);
    }
    if (p->owner != GROUP_NOBODY && p->owner != p->self) {
        p->consent_ms = 0;
    }
    if (epoch == 0 && !p->has_snapshot && !p->has_journal) {
        p->forgot_ms = 0; /* No owner ever existed, so none was promised a takeover delay. */
    }
    p->has_snapshot = true;
}

/* Handles the loss of the etcd lease, which also voids ownership and a pending request for it. */
static void clear_lease(struct group *g)
{
    struct group_peers *p = g->peers;

    p->lease_ms = 0;
    if (p->mine) {
        p->gone_epoch = p->epoch > p->gone_epoch ? p->epoch : p->gone_epoch;
        p->mine = false;
    }
    if (peer_is_step_running(g, GROUP_STEP_GRANT) && g->operation.node == p->self) {
        p->void_seq = g->operation.step.record_seq;
    }
}

static void apply_lease_update(
    struct group *g, struct group_effects *fx, const struct group_event *ev)
{
    struct group_peers *p = g->peers;
    int64_t until_ms = ev->u.proven.stop_at_ms;
    bool before = p->by_consent, served = g->owner == p->self && peer_may_serve(g);

    if (ev->u.proven.by_consent || (!p->proof_known && !p->has_snapshot)) {
        p->consent_ms = until_ms > p->consent_ms ? until_ms : p->consent_ms;
    }
    if (!ev->u.proven.by_consent && until_ms == 0) {
        clear_lease(g);
    } else if (!ev->u.proven.by_consent) {
        p->lease_ms = until_ms > p->lease_ms ? until_ms : p->lease_ms;
    }
    p->proof_known = true;
    SET_TEXT(p->difference, ev->u.proven.difference != NULL ? ev->u.proven.difference : "");
    local_node(g)->member.barred = p->difference[0] != '\0' ? p->difference : NULL;
    node_update_health(g, p->self);
    SET_TEXT(p->refusal, ev->u.proven.refusal != NULL ? ev->u.proven.refusal : "");
    peer_update_stop_deadline(p);
    if (served && peer_may_serve(g) && before != p->by_consent) {
        effects_add_notice(
            fx, GROUP_NOTICE_LEASE, p->self, "%s%s%s",
            p->by_consent
                ? "etcd is unreachable, and all other nodes consent that this node keeps serving"
                : "the etcd lease is being renewed again",
            ev->u.proven.why != NULL ? ": " : "", ev->u.proven.why != NULL ? ev->u.proven.why : "");
    }
}

static void apply_peer_report(
    struct group *g, struct group_effects *fx, const struct group_event *ev)
{
    static const struct group_member silent = {
        .state_why = "the node's batond is not responding",
        .health_why = "the node's batond is not responding",
        .status_why = "the node's batond is not responding"};
    const struct group_member *m = ev->u.member.member;
    int node = ev->u.member.node;
    struct group_node *n = &g->node[node];
    struct group_peers *p = g->peers;

    if (node == p->self) {
        return;
    }
    if (m != NULL) {
        maintenance_copy_from_peer(g, fx, node, m);
    }
    g->node[node].member.alive = m != NULL;
    p->unavailable[node] = m != NULL && m->unavailable;
    p->blocked[node] = m != NULL ? m->blocked : GROUP_BLOCKED_NONE;
    m = m != NULL ? m : &silent;
    p->reported_wall_ms[node] = m->reported_wall_ms;
    if (n->status.belief == GROUP_MAY_RUN && !m->may_run) {
        /* The takeover delay starts now: no node could take over while the peer ran the service. */
        p->free_since_ms = g->now_ms;
    }
    belief_copy_from_peer(g, node, m);
    node_copy_from_peer(g, node, m);
}

/* Handles the request of an owner that is cut off from etcd: this node promises not to take over
 * for a while. Any unresolved ownership request of this node must predate the owner's epoch. */
static enum baton_err handle_consent_request(
    struct group *g, const struct group_event *ev, struct baton_error *error)
{
    struct group_peers *p = g->peers;
    const struct group_node *n = &g->node[p->self];
    int64_t epoch = ev->u.consent.epoch;

    if (g->owner == p->self || p->mine) {
        return baton_fail(error, BATON_REFUSED, "%s owns the group itself", n->name);
    }
    if (!group_node_is_clear(n)) {
        return baton_fail(
            error, BATON_REFUSED, "%s %s", n->name,
            n->status.running == GROUP_YES ? "serves" : "is not confirmed stopped");
    }
    if (intent_involves_node(g, p->self)) {
        return baton_fail(error, BATON_REFUSED, "%s is about to take over the group", n->name);
    }
    if (p->tried_epoch > epoch && p->tried_epoch > g->epoch) {
        return baton_fail(
            error, BATON_REFUSED,
            "%s has requested ownership from etcd, and does not know the result", n->name);
    }
    if (g->epoch > epoch || (p->has_snapshot && p->owner != GROUP_NOBODY && p->epoch == epoch &&
                             p->owner != ev->u.consent.owner)) {
        return baton_fail(
            error, BATON_REFUSED, "ownership was granted to %s with epoch %lld",
            p->owner >= 0 ? group_node_name(g, p->owner) : "another node", (long long)g->epoch);
    }
    if (g->recorded_seq < g->seq) {
        return baton_fail(
            error, BATON_REFUSED, "%s has journal records that are not on disk yet", n->name);
    }
    if (ev->u.consent.until_ms > p->consent_given_ms) {
        p->consent_given_ms = ev->u.consent.until_ms;
    }
    p->consent_given_epoch = epoch > p->consent_given_epoch ? epoch : p->consent_given_epoch;
    return BATON_OK;
}

bool peer_is_takeover_banned(const struct group *g)
{
    const struct group_peers *p = g->peers;

    /* A promise not to take over is void once its recipient has passed ownership to this node. */
    if (p->mine && p->passed && p->epoch > p->consent_given_epoch && p->consent_given_epoch > 0) {
        return false;
    }
    return g->now_ms < p->consent_given_ms;
}

/* Returns when this node's promises to the owner not to take over expire. */
int64_t peer_ban_end_ms(const struct group *g)
{
    const struct group_peers *p = g->peers;

    return p->forgot_ms > p->consent_given_ms ? p->forgot_ms : p->consent_given_ms;
}

enum baton_err peer_handle_event(
    struct group *g, const struct group_event *ev, struct group_effects *fx,
    struct baton_error *error)
{
    switch (ev->kind) {
    case GROUP_EV_STORE:
        apply_snapshot(g, fx, ev);
        break;
    case GROUP_EV_PROVEN:
        apply_lease_update(g, fx, ev);
        break;
    case GROUP_EV_MEMBER:
        apply_peer_report(g, fx, ev);
        break;
    case GROUP_EV_PREPARE: /* The journal write tests this node's journal before a takeover. */
        effects_add_note(
            g, fx, g->peers->self, "prepare", "the active node has asked this node to take over");
        break;
    default:
        assert(ev->kind == GROUP_EV_CONSENT);
        return handle_consent_request(g, ev, error);
    }
    peer_update_stop_deadline(g->peers);
    return BATON_OK;
}

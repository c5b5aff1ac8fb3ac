/* Among peers: whose Baton decides, and what stands against a move that is this one's to make. */
#include "engine/group/owner/lease.h"

/* Where another node's Baton decides. BATON_OK where it is this one's business. */
enum baton_err peer_decides(const struct group *g, int node, struct baton_error *error)
{
    const struct group_peers *p = g->peers;

    if (!p->has_snapshot) {
        return baton_fail(
            error, BATON_REFUSED,
            "the lease store has not answered yet: the active node is not known");
    }
    if (p->owner == GROUP_STRANGER) {
        return baton_fail(
            error, BATON_REFUSED,
            "the baton is held by a node that is not in this configuration: its own Baton decides");
    }
    if (p->owner >= 0 && p->owner != p->self) {
        return baton_fail(
            error, BATON_REFUSED, "%s owns the group: its own Baton decides",
            g->node[p->owner].name);
    }
    if (p->owner == p->self && g->owner != p->self) {
        return baton_fail(
            error, BATON_REFUSED,
            "the store names %s as active node, but that node has not taken up the baton yet",
            g->node[p->self].name);
    }
    if (p->owner == GROUP_NOBODY && p->difference[0] != '\0') {
        return baton_fail(
            error, BATON_REFUSED, "%s takes no baton: %s", g->node[p->self].name, p->difference);
    }
    if (p->owner == GROUP_NOBODY && g->owner == GROUP_NOBODY && node != p->self && node >= 0) {
        return baton_fail(
            error, BATON_REFUSED, "nobody owns the group: %s can only be started by its own Baton",
            group_node_name(g, node));
    }
    return BATON_OK;
}

enum group_answer group_can_take_over(const struct group *group, struct baton_error *error)
{
    const struct group_peers *p = group->peers;
    const struct group_node *n = &group->node[p->self];

    if (blocked_is_fault(group->blocked)) {
        baton_fail(error, BATON_REFUSED, "it is on hold: %s", group->blocked_why);
    } else if (p->difference[0] != '\0') {
        baton_fail(error, BATON_REFUSED, "%s", p->difference);
    } else if (n->maintenance[0] != '\0') {
        baton_fail(error, BATON_REFUSED, "%s", n->maintenance);
    } else {
        return group->phase == GROUP_RUNNING && operation_gives_way(group) &&
                       group->now_ms < p->lease_ms && group->recorded_seq >= group->seq
                   ? GROUP_YES
                   : GROUP_UNSURE;
    }
    return GROUP_NO;
}

static enum baton_err may_pass(const struct group *g, int node, struct baton_error *error)
{
    const struct group_peers *p = g->peers;
    const char *name = g->node[node].name;
    enum group_blocked blocked = (enum group_blocked)p->blocked[node];

    if (!p->mine || g->now_ms >= p->lease_ms) {
        return baton_fail(
            error, BATON_REFUSED, "the lease store is out of reach: nothing can be passed on");
    }
    if (p->refusal[0] != '\0') {
        return baton_fail(
            error, BATON_REFUSED,
            "nothing can be passed on, because nothing can be written to the lease store: %s",
            p->refusal);
    }
    if (!g->node[node].alive) {
        return baton_fail(
            error, BATON_REFUSED, "the Baton of %s is silent: nobody would start it there", name);
    }
    if (blocked_is_fault(blocked)) {
        return baton_fail(
            error, BATON_REFUSED, "the Baton of %s is on hold (%s)", name,
            group_blocked_name(blocked));
    }
    return BATON_OK;
}

/* The baton is free. Whoever serves already is to take it up, or is stopped, before another one
 * starts; at a cold start he needs a moment to say so. */
static enum baton_err may_take(const struct group *g, struct baton_error *error)
{
    const struct group_peers *p = g->peers;

    for (int i = 0; i < g->n_nodes; i++) {
        if (i != p->self && g->node[i].belief == GROUP_MAY_RUN) {
            return baton_fail(
                error, BATON_REFUSED,
                "%s serves, and nobody owns the group: its own Baton takes it up or stops it",
                g->node[i].name);
        }
        /* It may have found that it serves and lost the store then; it goes on while its lease
         * stands. Its first look ends, or its lease does. */
        if (i != p->self && g->node[i].alive && !g->was_owned &&
            g->node[i].running == GROUP_UNSURE && g->node[i].status_why[0] == '\0') {
            return baton_fail(
                error, BATON_REFUSED, "%s has not reported yet whether it serves", g->node[i].name);
        }
    }
    if (!g->was_owned && g->now_ms < peer_cold_ms(g)) {
        return baton_fail(
            error, BATON_REFUSED,
            "Baton is still starting: another node may serve already, and would report that within "
            "%lld s",
            seconds_until(g, peer_cold_ms(g)));
    }
    return BATON_OK;
}

/* Can this node's Baton do it now, apart from whether it should? */
static enum baton_err peer_can_move(const struct group *g, int node, struct baton_error *error)
{
    const struct group_peers *p = g->peers;

    if (node != p->self) {
        return may_pass(g, node, error);
    }
    if (g->now_ms >= p->lease_ms) {
        return baton_fail(
            error, BATON_REFUSED, "the lease of %s in the store is not proven: it takes nothing",
            g->node[node].name);
    }
    if (p->owner == GROUP_NOBODY && may_take(g, error) != BATON_OK) {
        return BATON_REFUSED;
    }
    if (peer_free_ms(g) > g->now_ms) {
        return baton_fail(
            error, BATON_REFUSED,
            "%s waits %lld s more, because another node may still own the group",
            g->node[node].name, seconds_until(g, peer_free_ms(g)));
    }
    if (g->now_ms < p->retry_ms) {
        return baton_fail(
            error, BATON_REFUSED, "it failed, and is tried again in %lld s: %s",
            seconds_until(g, p->retry_ms), p->refused_why);
    }
    return BATON_OK;
}

/* An operator need not wait for the turn of the node. */
enum baton_err peer_admit(
    const struct group *g, int node, bool by_operator, struct baton_error *error)
{
    const struct group_peers *p = g->peers;
    enum baton_err err = peer_can_move(g, node, error);

    if (err != BATON_OK || by_operator) {
        return err;
    }
    if (node != p->self && p->rests[node]) {
        err = baton_fail(
            error, BATON_REFUSED,
            "%s is not tried now: a start there failed a moment ago, or it is in maintenance",
            g->node[node].name);
    } else if (g->now_ms < p->declined_until_ms[node]) {
        err = baton_fail(
            error, BATON_REFUSED, "%s did not agree to the last move; next try in %lld s",
            g->node[node].name, seconds_until(g, p->declined_until_ms[node]));
    } else if (node == p->self && peer_turn_ms(g) > g->now_ms) {
        err = baton_fail(
            error, BATON_REFUSED, "better nodes go first: it is the turn of %s in %lld ms",
            g->node[node].name, (long long)(peer_turn_ms(g) - g->now_ms));
    }
    return err;
}

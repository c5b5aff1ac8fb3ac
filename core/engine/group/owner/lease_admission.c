/* Peer mode: checks which daemon decides on a move, and whether the local daemon can make it. */
#include "engine/group/owner/lease.h"

enum baton_err peer_check_authority(const struct group *g, int node, struct baton_error *error)
{
    const struct group_peers *p = g->peers;

    if (!p->has_snapshot) {
        return baton_fail(
            error, BATON_REFUSED, "etcd has not answered yet: the active node is not known");
    }
    if (p->owner == GROUP_UNKNOWN_OWNER) {
        return baton_fail(
            error, BATON_REFUSED,
            "the group is owned by a node that is not in this configuration: its own batond "
            "decides");
    }
    if (p->owner >= 0 && p->owner != p->self) {
        return baton_fail(
            error, BATON_REFUSED, "%s owns the group: its own batond decides",
            g->node[p->owner].name);
    }
    if (p->owner == p->self && g->owner != p->self) {
        return baton_fail(
            error, BATON_REFUSED,
            "etcd names %s as active node, but that node has not taken over yet",
            g->node[p->self].name);
    }
    if (p->owner == GROUP_NOBODY && p->difference[0] != '\0') {
        return baton_fail(
            error, BATON_REFUSED, "%s can't become the active node: %s", g->node[p->self].name,
            p->difference);
    }
    if (p->owner == GROUP_NOBODY && g->owner == GROUP_NOBODY && node != p->self && node >= 0) {
        return baton_fail(
            error, BATON_REFUSED, "nobody owns the group: %s can only be started by its own batond",
            group_node_name(g, node));
    }
    return BATON_OK;
}

enum group_answer group_can_take_over(const struct group *group, struct baton_error *error)
{
    const struct group_peers *p = group->peers;
    const struct group_node *n = &group->node[p->self];

    if (blocked_is_daemon_fault(group->blocked)) {
        baton_fail(error, BATON_REFUSED, "its batond is blocked: %s", group->blocked_why);
    } else if (p->difference[0] != '\0') {
        baton_fail(error, BATON_REFUSED, "%s", p->difference);
    } else if (n->maintenance.why[0] != '\0') {
        baton_fail(error, BATON_REFUSED, "%s", n->maintenance.why);
    } else {
        return group->phase == GROUP_RUNNING && operation_is_preemptible(group) &&
                       group->now_ms < p->lease_ms && group->recorded_seq >= group->seq
                   ? GROUP_YES
                   : GROUP_UNSURE;
    }
    return GROUP_NO;
}

static enum baton_err check_pass(const struct group *g, int node, struct baton_error *error)
{
    const struct group_peers *p = g->peers;
    const char *name = g->node[node].name;
    enum group_blocked blocked = (enum group_blocked)p->blocked[node];

    if (!p->mine || g->now_ms >= p->lease_ms) {
        return baton_fail(error, BATON_REFUSED, "etcd is unreachable, so the group can't be moved");
    }
    if (p->refusal[0] != '\0') {
        return baton_fail(
            error, BATON_REFUSED, "the group can't be moved, because etcd rejects writes: %s",
            p->refusal);
    }
    if (!g->node[node].member.alive) {
        return baton_fail(
            error, BATON_REFUSED,
            "batond on %s is not responding, so it could not start the service", name);
    }
    if (blocked_is_daemon_fault(blocked)) {
        return baton_fail(
            error, BATON_REFUSED, "batond on %s is blocked (%s)", name,
            group_blocked_name(blocked));
    }
    return BATON_OK;
}

/* Checks whether this node may acquire an unowned group. A node that already serves must become the
 * owner or stop first. At a cold start, the peers need a moment to report that they serve. */
static enum baton_err check_acquire(const struct group *g, struct baton_error *error)
{
    const struct group_peers *p = g->peers;

    for (int i = 0; i < g->n_nodes; i++) {
        if (i != p->self && g->node[i].status.belief == GROUP_MAY_RUN) {
            return baton_fail(
                error, BATON_REFUSED,
                "%s serves, and nobody owns the group: its own batond will acquire the group or "
                "stop the service",
                g->node[i].name);
        }
        /* The peer may be serving while cut off from etcd, which is allowed while its lease lasts.
         * Wait until it reports its first status, or its lease expires. */
        if (i != p->self && g->node[i].member.alive && !g->was_owned &&
            g->node[i].status.running == GROUP_UNSURE && g->node[i].status.why[0] == '\0') {
            return baton_fail(
                error, BATON_REFUSED, "%s has not reported yet whether it serves", g->node[i].name);
        }
    }
    if (!g->was_owned && g->now_ms < peer_cold_start_end_ms(g)) {
        return baton_fail(
            error, BATON_REFUSED,
            "Baton is still starting: another node may serve already, and would report that within "
            "%lld s",
            seconds_until(g, peer_cold_start_end_ms(g)));
    }
    return BATON_OK;
}

static enum baton_err check_owner_change(const struct group *g, int node, struct baton_error *error)
{
    const struct group_peers *p = g->peers;

    if (node != p->self) {
        return check_pass(g, node, error);
    }
    if (g->now_ms >= p->lease_ms) {
        return baton_fail(
            error, BATON_REFUSED,
            "%s can't become the active node: its etcd lease has not been renewed",
            g->node[node].name);
    }
    if (p->owner == GROUP_NOBODY && check_acquire(g, error) != BATON_OK) {
        return BATON_REFUSED;
    }
    if (peer_ban_end_ms(g) > g->now_ms) {
        return baton_fail(
            error, BATON_REFUSED,
            "%s waits %lld s more, because another node may still own the group",
            g->node[node].name, seconds_until(g, peer_ban_end_ms(g)));
    }
    if (g->now_ms < p->retry_ms) {
        return baton_fail(
            error, BATON_REFUSED, "the last request to etcd failed, and is retried in %lld s: %s",
            seconds_until(g, p->retry_ms), p->refused_why);
    }
    return BATON_OK;
}

/* Checks that `node` may take over. An operator's command skips back-offs and priority delays. */
enum baton_err peer_check_target(
    const struct group *g, int node, bool by_operator, struct baton_error *error)
{
    const struct group_peers *p = g->peers;
    enum baton_err err = check_owner_change(g, node, error);

    if (err != BATON_OK || by_operator) {
        return err;
    }
    if (node != p->self && p->unavailable[node]) {
        err = baton_fail(
            error, BATON_REFUSED,
            "%s is skipped as a target: a start failed there recently, or it is in maintenance",
            g->node[node].name);
    } else if (g->now_ms < p->declined_until_ms[node]) {
        err = baton_fail(
            error, BATON_REFUSED, "%s did not agree to the last move; next try in %lld s",
            g->node[node].name, seconds_until(g, p->declined_until_ms[node]));
    } else if (node == p->self && peer_earliest_takeover_ms(g) > g->now_ms) {
        err = baton_fail(
            error, BATON_REFUSED, "preferred nodes go first: %s must wait %lld ms to take over",
            g->node[node].name, (long long)(peer_earliest_takeover_ms(g) - g->now_ms));
    }
    return err;
}

/* What the store says: watched without a pause, and told to the group, of each node what its
 * own Baton says of it first, then who has the baton. Each snapshot is told once. */
#include "base/memory.h"
#include "engine/controller/internal.h"

#include <stdio.h>
#include <string.h>

static void watched(void *arg, uint64_t request, const struct world_result *result);

void snapshot_watch(struct controller *c)
{
    struct keeper_snapshot *w = &c->keeper->snapshot;
    struct world_request request = lease_keeper_request(c, WORLD_LEASE, KEEPER_WATCH_MS);

    if (w->request != 0 || w->timer != 0 || w->waits || grant_under_way(c)) {
        return;
    }
    request.u.lease.op = WORLD_LEASE_WATCH;
    request.u.lease.seen = w->revision;
    w->began_ms = world_now_ms(c->world);
    w->request = world_start(c->world, &request, watched, c);
}

void snapshot_again(struct controller *c)
{
    struct keeper_snapshot *w = &c->keeper->snapshot;

    lease_keeper_drop(c, &w->request);
    lease_keeper_drop(c, &w->timer);
    snapshot_watch(c);
}

/* ---- The baton ---- */

void snapshot_deliver(struct controller *c)
{
    struct keeper_snapshot *w = &c->keeper->snapshot;
    struct group_event event = controller_event(c, GROUP_EV_STORE);

    w->waits = false;
    event.u.store.epoch = w->epoch;
    event.u.store.granted_at = w->granted_at;
    event.u.store.owner = w->owner;
    event.u.store.mine = w->mine;
    event.u.store.passed = w->passed;
    event.u.store.how = w->how;
    event.u.store.why = w->why;
    if (c->group->peers != NULL) {
        controller_take(c, &event, NULL);
    }
    snapshot_watch(c);
}

static void take_baton(struct controller *c, const struct store_snapshot *snapshot)
{
    struct keeper_snapshot *w = &c->keeper->snapshot;
    /* The lease of an earlier run may end before it is taken up. The first renewal would then prove
     * a new one, to which no baton is bound. */
    bool mine = snapshot->mine && c->keeper->lease.ours;
    /* A store that was restored from a backup can have another grant at the same revision. */
    bool same = w->received && w->revision == snapshot->revision && w->mine == mine &&
                w->epoch == snapshot->epoch && w->owner == snapshot->owner &&
                w->granted_at == snapshot->granted_at;

    w->received = true;
    w->revision = snapshot->revision;
    w->owner = snapshot->owner;
    w->mine = mine;
    w->epoch = snapshot->epoch;
    w->granted_at = snapshot->granted_at;
    w->how = snapshot->how;
    w->passed = snapshot->passed;
    snprintf(w->why, sizeof w->why, "%s", snapshot->why);
    if (same) {
        return;
    }
    /* It was passed to us: the start steps come next, and the guardian before them. */
    if (w->mine && guardian_control_wanted(c) && !guardian_control_stands(c) &&
        guardian_control_arm(c)) {
        w->waits = true;
        return;
    }
    snapshot_deliver(c);
}

/* ---- The others ---- */

/* A group in shadow follows who is seen serving: their own Batons see it. */
static void tell_shadow(struct controller *c, int node, const struct group_member *member)
{
    struct group_event event = controller_event(c, GROUP_EV_STATUS);
    struct group_status status = {.boot = ""};

    if (member != NULL && member->running != GROUP_UNSURE) {
        for (int i = 0; i < c->group->rules.n_resources; i++) {
            status.resource[i].state = member->resource[i];
        }
        event.u.status.status = &status;
    }
    event.u.status.node = node;
    event.u.status.began_ms = event.now_ms;
    event.u.status.detail = member != NULL ? member->status_why : "its Baton is silent";
    controller_take(c, &event, NULL);
    event = controller_event(c, GROUP_EV_VERDICT);
    event.u.verdict.node = node;
    event.u.verdict.healthy = member != NULL ? member->healthy : GROUP_UNSURE;
    event.u.verdict.why = member != NULL ? member->health_why : "its Baton is silent";
    controller_take(c, &event, NULL);
}

static void warn_of_policy(struct controller *c, int node, const struct group_member *member)
{
    if (member->policy != policy_digest(c->policy)) {
        controller_log(
            c, WORLD_WARNING, node, "policy",
            "%s runs another policy, or another version of it, than this node: all of a group "
            "should run the same",
            group_node_name(c->group, node));
    }
}

static void deliver_member(struct controller *c, int node)
{
    struct group_event event = controller_event(c, GROUP_EV_MEMBER);

    event.u.member.node = node;
    event.u.member.member = c->keeper->snapshot.member[node];
    if (lease_keeper_shadow(c)) {
        tell_shadow(c, node, event.u.member.member);
    } else {
        controller_take(c, &event, NULL);
    }
}

/* A probe has just failed on `node`, which may now wait to hear whether it passes here. */
static void repeat_failed_probes(struct controller *c, int node)
{
    const struct group *g = c->group;

    for (int i = 0; i < c->n_slots; i++) {
        struct schedule_slot *slot = &c->slot[i];
        int probe = slot->probe;

        if (slot->node == c->keeper->self && probe != CONTROLLER_STATUS_CHECK &&
            !g->rules.probe[probe].external && !group_probe_rests(g, slot->node, probe) &&
            g->node[slot->node].health[probe].status == GROUP_OK &&
            g->node[node].health[probe].status == GROUP_FAIL &&
            g->node[node].health[probe].since_ms == g->now_ms) {
            schedule_ask_urgently(slot);
        }
    }
}

static void take_member(struct controller *c, int node, const struct group_member *member)
{
    struct keeper_snapshot *w = &c->keeper->snapshot;
    struct group_member **known = &w->member[node];

    /* Both were all zero before they were filled in, their padding too. */
    if (w->received &&
        (member == NULL || *known == NULL
             ? member == *known
             : memcmp(member, *known, sizeof *member) == 0)) { /* NOLINT(*-comparison,cert-*) */
        return;
    }
    if (member != NULL && *known == NULL) {
        warn_of_policy(c, node, member);
    }
    if (node == w->owner) {
        w->restored_until_ms = 0;
    }
    memory_free(*known);
    *known =
        member != NULL ? memcpy(memory_resize(NULL, sizeof *member), member, sizeof *member) : NULL;
    deliver_member(c, node);
    repeat_failed_probes(c, node);
}

static void take_members(struct controller *c, const struct store_snapshot *snapshot)
{
    for (int node = 0; node < c->group->n_nodes; node++) {
        if (node != c->keeper->self) {
            take_member(c, node, snapshot->member[node]);
        }
    }
}

/* ---- The pause ---- */

void snapshot_pause(struct controller *c)
{
    const struct keeper_snapshot *w = &c->keeper->snapshot;
    const struct keeper_forwarded *order = &c->keeper->order;
    struct group_event event = controller_event(c, GROUP_EV_OPERATOR);
    bool own = order->open && order->command == GROUP_CMD_RESUME;

    if (!w->received || w->paused == c->group->paused) {
        return;
    }
    if (!w->paused && c->group->blocked == GROUP_BLOCKED_EPOCH) {
        return; /* an old copy of the store knows of no pause: nobody has ended it */
    }
    event.u.operator.node = GROUP_NOBODY;
    event.u.operator.command = w->paused ? GROUP_CMD_PAUSE : GROUP_CMD_RESUME;
    event.u.operator.by = w->paused ? w->paused_why
    : own                           ? order->by
                                    : "an operator, for all nodes";
    event.u.operator.reason = own && order->reason[0] != '\0' ? order->reason : NULL;
    controller_feed(c, &event, NULL);
}

/* ---- The watch ---- */

/* After an outage etcd gives each lease its whole time again, also that of an owner that has died
 * meanwhile. Our own lease shows that: it is still there after a silence that it can't survive. An
 * owner that is alive has asked for our consent, or has stopped and will publish that. */
static void notice_restored_leases(struct controller *c, int owner, bool has_lease)
{
    struct lease_keeper *k = c->keeper;
    struct keeper_snapshot *w = &k->snapshot;
    int64_t now_ms = world_now_ms(c->world), ttl_ms = k->times.ttl_ms;
    bool has_asked = k->consent.given_ms != 0 && now_ms - k->consent.given_ms < ttl_ms;

    if (owner != w->owner || owner < 0 || owner == k->self || has_asked) {
        w->restored_until_ms = 0;
    } else if (w->restored_until_ms == 0 && now_ms - w->current_ms > ttl_ms && has_lease) {
        w->restored_until_ms = now_ms + 2 * ttl_ms;
    }
}

static void mark_current(struct controller *c)
{
    struct keeper_snapshot *w = &c->keeper->snapshot;

    if (world_now_ms(c->world) >= w->restored_until_ms) {
        w->current_ms = world_now_ms(c->world);
        w->restored_until_ms = 0;
    }
}

/* The watch would have brought any news. A peer publishes only changes: while it has its lease,
 * what it published last is still so. The group may have forgotten that, by a reload or a suspend.
 */
void snapshot_confirm(struct controller *c)
{
    notice_restored_leases(c, c->keeper->snapshot.owner, true);
    mark_current(c);
    for (int node = 0; node < c->group->n_nodes; node++) {
        if (c->keeper->snapshot.member[node] != NULL) {
            deliver_member(c, node);
        }
    }
}

static void snapshot_take(struct controller *c, const struct store_snapshot *snapshot)
{
    struct keeper_snapshot *w = &c->keeper->snapshot;
    bool first = !w->received;

    if (w->silent) {
        controller_log(c, WORLD_INFO, c->keeper->self, "store", "it answers again");
    }
    w->silent = false;
    notice_restored_leases(c, snapshot->owner, snapshot->member[c->keeper->self] != NULL);
    take_members(c, snapshot);
    mark_current(c);
    w->paused = snapshot->paused;
    snprintf(w->paused_why, sizeof w->paused_why, "%s", snapshot->paused_why);
    take_baton(c, snapshot);
    if (!lease_keeper_shadow(c)) {
        forward_heard(c, snapshot, first);
        prepare_read(c, snapshot);
    }
    controller_settle(c);
    snapshot_watch(c);
}

static void rested(void *arg, uint64_t request, const struct world_result *result)
{
    struct controller *c = arg;

    (void)request;
    (void)result;
    c->keeper->snapshot.timer = 0;
    snapshot_watch(c);
}

/* Another version's keys, or somebody's hand in them. */
static void tell_left_out(struct controller *c, const char *text)
{
    struct keeper_snapshot *w = &c->keeper->snapshot;

    if (strcmp(text, w->left_out) != 0 && text[0] != '\0') {
        controller_log(c, WORLD_WARNING, c->keeper->self, "store", "can't be read: %s", text);
    }
    snprintf(w->left_out, sizeof w->left_out, "%s", text);
}

static void watched(void *arg, uint64_t request, const struct world_result *result)
{
    struct controller *c = arg;
    struct keeper_snapshot *w = &c->keeper->snapshot;
    bool silent = result->outcome != WORLD_OK && result->code != 0;

    (void)request;
    w->request = 0;
    if (result->outcome == WORLD_OK && result->snapshot != NULL) {
        tell_left_out(c, result->snapshot->left_out);
        snapshot_take(c, result->snapshot);
        return;
    }
    if (silent && !w->silent) {
        w->silent = true;
        controller_log(
            c, WORLD_WARNING, c->keeper->self, "store", "no longer answers: %s", result->detail);
    }
    if (silent || world_now_ms(c->world) == w->began_ms) {
        w->timer =
            lease_keeper_sleep(c, world_now_ms(c->world) + c->keeper->times.renew_ms, rested);
    } else {
        snapshot_watch(c);
    }
}

void snapshot_stop(struct controller *c)
{
    for (int node = 0; node < GROUP_NODES_MAX; node++) {
        memory_free(c->keeper->snapshot.member[node]);
    }
    lease_keeper_drop(c, &c->keeper->snapshot.request);
    lease_keeper_drop(c, &c->keeper->snapshot.timer);
}

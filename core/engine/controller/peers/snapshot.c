/* Watches the group's keys in etcd, and passes each new version to the group once: first the state
 * that each peer has published, then the owner. */
#include "base/memory.h"
#include "engine/controller/internal.h"

#include <stdio.h>
#include <string.h>

static void on_watch_reply(void *arg, uint64_t request, const struct world_result *result);

void snapshot_start_watch(struct controller *c)
{
    struct store_watch *w = &c->keeper->snapshot;
    struct world_request request = lease_keeper_make_request(c, WORLD_LEASE, WATCH_TIMEOUT_MS);

    if (w->request != 0 || w->timer != 0 || w->waits || grant_is_pending(c)) {
        return;
    }
    request.u.lease.op = WORLD_LEASE_WATCH;
    request.u.lease.seen = w->revision;
    w->began_ms = world_now_ms(c->world);
    w->request = world_start(c->world, &request, on_watch_reply, c);
}

void snapshot_restart_watch(struct controller *c)
{
    struct store_watch *w = &c->keeper->snapshot;

    controller_cancel_request(c, &w->request);
    controller_cancel_request(c, &w->timer);
    snapshot_start_watch(c);
}

void snapshot_report_owner(struct controller *c)
{
    struct store_watch *w = &c->keeper->snapshot;
    struct group_event event = controller_make_event(c, GROUP_EV_STORE);

    w->waits = false;
    event.u.store.epoch = w->epoch;
    event.u.store.granted_at = w->granted_at;
    event.u.store.owner = w->owner;
    event.u.store.mine = w->mine;
    event.u.store.passed = w->passed;
    event.u.store.how = w->how;
    event.u.store.why = w->why;
    if (c->group->peers != NULL) {
        controller_dispatch(c, &event, NULL);
    }
    snapshot_start_watch(c);
}

static void track_owner(struct controller *c, const struct store_snapshot *snapshot)
{
    struct store_watch *w = &c->keeper->snapshot;
    /* The lease of the previous batond process may expire before it is reused. The first renewal
     * would then create a new lease, to which etcd's owner key is not bound. */
    bool mine = snapshot->mine && c->keeper->lease.ours;
    /* An etcd that was restored from a backup can have another owner at the same revision. */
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
    /* This node was made the owner: arm baton-guardian before the service is started. */
    if (w->mine && !guardian_control_is_armed(c) && guardian_control_arm(c)) {
        w->waits = true;
        return;
    }
    snapshot_report_owner(c);
}

/* In shadow mode, turns a peer's published state into status and health events. */
static void report_shadow_state(struct controller *c, int node, const struct group_member *member)
{
    struct group_event event = controller_make_event(c, GROUP_EV_STATUS);
    struct group_status status = {.boot = ""};

    if (member != NULL && member->running != GROUP_UNSURE) {
        for (int i = 0; i < c->group->rules.n_resources; i++) {
            status.resource[i].state = member->resource[i];
        }
        event.u.status.status = &status;
    }
    event.u.status.node = node;
    event.u.status.began_ms = event.now_ms;
    event.u.status.detail =
        member != NULL ? member->status_why : "the node's batond is not responding";
    controller_dispatch(c, &event, NULL);
    event = controller_make_event(c, GROUP_EV_VERDICT);
    event.u.verdict.node = node;
    event.u.verdict.healthy = member != NULL ? member->healthy : GROUP_UNSURE;
    event.u.verdict.why =
        member != NULL ? member->health_why : "the node's batond is not responding";
    controller_dispatch(c, &event, NULL);
}

static void check_peer_policy(struct controller *c, int node, const struct group_member *member)
{
    if (member->policy != policy_digest(c->policy)) {
        controller_log(
            c, WORLD_WARNING, node, "policy",
            "%s runs a different policy, or policy version, than this node: all nodes of a group "
            "should run the same one",
            group_node_name(c->group, node));
    }
}

static void report_peer_state(struct controller *c, int node)
{
    struct group_event event = controller_make_event(c, GROUP_EV_MEMBER);

    event.u.member.node = node;
    event.u.member.member = c->keeper->snapshot.member[node];
    if (c->group->shadow) {
        report_shadow_state(c, node, event.u.member.member);
    } else {
        controller_dispatch(c, &event, NULL);
    }
}

/* Repeats on this node the probes that have just failed on the peer `node`, which may need the
 * results to decide on a failover. */
static void repeat_failed_probes(struct controller *c, int node)
{
    const struct group *g = c->group;

    for (int i = 0; i < c->n_slots; i++) {
        struct schedule_slot *slot = &c->slot[i];
        int probe = slot->probe;

        if (slot->node == c->keeper->self && probe != CONTROLLER_STATUS_CHECK &&
            !g->rules.probe[probe].external && !group_is_probe_inactive(g, slot->node, probe) &&
            g->node[slot->node].health.probe[probe].status == GROUP_OK &&
            g->node[node].health.probe[probe].status == GROUP_FAIL &&
            g->node[node].health.probe[probe].since_ms == g->now_ms) {
            schedule_rapid_repeats(slot);
        }
    }
}

static void apply_peer_state(struct controller *c, int node, const struct group_member *member)
{
    struct store_watch *w = &c->keeper->snapshot;
    struct group_member **known = &w->member[node];

    /* memcmp is safe: both structs, including their padding, were zeroed before use. */
    if (w->received &&
        (member == NULL || *known == NULL
             ? member == *known
             : memcmp(member, *known, sizeof *member) == 0)) { /* NOLINT(*-comparison,cert-*) */
        return;
    }
    if (member != NULL && *known == NULL) {
        check_peer_policy(c, node, member);
    }
    if (node == w->owner) {
        w->restored_until_ms = 0;
    }
    memory_free(*known);
    *known =
        member != NULL ? memcpy(memory_resize(NULL, sizeof *member), member, sizeof *member) : NULL;
    report_peer_state(c, node);
    repeat_failed_probes(c, node);
}

void snapshot_apply_pause(struct controller *c)
{
    const struct store_watch *w = &c->keeper->snapshot;
    const struct pending_command *forwarding = &c->keeper->forwarding;
    struct group_event event = controller_make_event(c, GROUP_EV_OPERATOR);
    bool own = forwarding->open && forwarding->command == GROUP_CMD_RESUME;

    if (!w->received || (w->paused == c->group->paused && w->stopped == c->group->stopped)) {
        return;
    }
    if (!w->paused && c->group->blocked == GROUP_BLOCKED_EPOCH) {
        return; /* etcd lost the pause in a restore from backup; no operator has resumed */
    }
    event.u.operator.node = GROUP_NOBODY;
    event.u.operator.command = w->stopped ? GROUP_CMD_STOP
    : w->paused                           ? GROUP_CMD_PAUSE
                                          : GROUP_CMD_RESUME;
    event.u.operator.by = w->paused ? w->paused_why
    : own                           ? forwarding->by
                                    : "an operator, for all nodes";
    event.u.operator.reason = own && forwarding->reason[0] != '\0' ? forwarding->reason : NULL;
    controller_handle_event(c, &event, NULL);
}

/* Detects leases that etcd has revived. After an outage etcd resets every lease to its full TTL,
 * even that of an owner that has died. The sign is that this node's lease has outlived its TTL. A
 * live owner would have asked to serve without etcd, or has stopped and will publish that. */
static void detect_revived_leases(struct controller *c, int owner, bool has_lease)
{
    struct lease_keeper *k = c->keeper;
    struct store_watch *w = &k->snapshot;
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
    struct store_watch *w = &c->keeper->snapshot;

    if (world_now_ms(c->world) >= w->restored_until_ms) {
        w->current_ms = world_now_ms(c->world);
        w->restored_until_ms = 0;
    }
}

/* Marks our copy of etcd's keys as current after a lease renewal, since the watch would have
 * reported any change. Passes each peer's published state to the group again, because the group may
 * have discarded it after a policy reload or a suspend of this machine. */
void snapshot_refresh(struct controller *c)
{
    detect_revived_leases(c, c->keeper->snapshot.owner, true);
    mark_current(c);
    for (int node = 0; node < c->group->n_nodes; node++) {
        if (c->keeper->snapshot.member[node] != NULL) {
            report_peer_state(c, node);
        }
    }
}

static void apply_snapshot(struct controller *c, const struct store_snapshot *snapshot)
{
    struct store_watch *w = &c->keeper->snapshot;
    bool first = !w->received;

    if (w->silent) {
        controller_log(c, WORLD_INFO, c->keeper->self, "store", "etcd answers again");
    }
    w->silent = false;
    detect_revived_leases(c, snapshot->owner, snapshot->member[c->keeper->self] != NULL);
    for (int node = 0; node < c->group->n_nodes; node++) {
        if (node != c->keeper->self) {
            apply_peer_state(c, node, snapshot->member[node]);
        }
    }
    mark_current(c);
    w->paused = snapshot->paused;
    w->stopped = snapshot->stopped;
    snprintf(w->paused_why, sizeof w->paused_why, "%s", snapshot->paused_why);
    track_owner(c, snapshot);
    if (!c->group->shadow) {
        forward_handle_snapshot(c, snapshot, first);
        prepare_handle_snapshot(c, snapshot);
    }
    controller_evaluate(c);
    snapshot_start_watch(c);
}

static void on_retry_timer(void *arg, uint64_t request, const struct world_result *result)
{
    struct controller *c = arg;

    (void)request;
    (void)result;
    c->keeper->snapshot.timer = 0;
    snapshot_start_watch(c);
}

/* Logs unreadable etcd keys, which come from another Baton version or from manual edits. */
static void log_unreadable_keys(struct controller *c, const char *text)
{
    struct store_watch *w = &c->keeper->snapshot;

    if (strcmp(text, w->left_out) != 0 && text[0] != '\0') {
        controller_log(
            c, WORLD_WARNING, c->keeper->self, "store", "unreadable keys in etcd: %s", text);
    }
    snprintf(w->left_out, sizeof w->left_out, "%s", text);
}

static void on_watch_reply(void *arg, uint64_t request, const struct world_result *result)
{
    struct controller *c = arg;
    struct store_watch *w = &c->keeper->snapshot;
    bool silent = result->outcome != WORLD_OK && result->code != 0;

    (void)request;
    w->request = 0;
    if (result->outcome == WORLD_OK && result->snapshot != NULL) {
        log_unreadable_keys(c, result->snapshot->left_out);
        apply_snapshot(c, result->snapshot);
        return;
    }
    if (silent && !w->silent) {
        w->silent = true;
        controller_log(
            c, WORLD_WARNING, c->keeper->self, "store", "etcd no longer answers: %s",
            result->detail);
    }
    if (silent || world_now_ms(c->world) == w->began_ms) {
        w->timer = lease_keeper_set_timer(
            c, world_now_ms(c->world) + c->keeper->times.renew_ms, on_retry_timer);
    } else {
        snapshot_start_watch(c);
    }
}

/* The lease keeper is the part of a peer's controller that communicates with etcd, the other peers
 * and baton-guardian. It only exchanges state; the group makes the decisions.
 *
 * This file starts and stops the lease keeper, and renews the etcd lease. A renewal counts from the
 * time it was sent, and times out when the next is due. Shadow mode only watches etcd. */
#include "base/memory.h"
#include "base/text.h"
#include "engine/controller/internal.h"

#include <stdio.h>
#include <string.h>

static void renew_lease(struct controller *c);

struct world_request lease_keeper_make_request(
    const struct controller *c, enum world_kind kind, int64_t timeout_ms)
{
    return (struct world_request){.kind = kind, .timeout_ms = timeout_ms, .group = c->group->name};
}

uint64_t lease_keeper_set_timer(struct controller *c, int64_t until_ms, world_done_fn *done)
{
    int64_t now = world_now_ms(c->world);
    struct world_request wait =
        lease_keeper_make_request(c, WORLD_SLEEP, until_ms > now ? until_ms - now : 1);

    return world_start(c->world, &wait, done, c);
}

const char *lease_keeper_format_time(const struct controller *c, int64_t at_ms, char text[16])
{
    int64_t wall = c->world->ops->wall_ms(c->world) + at_ms - world_now_ms(c->world);
    int64_t s = wall / 1000 % 86400;

    snprintf(text, 16, "%02d:%02d:%02d UTC", (int)(s / 3600), (int)(s / 60 % 60), (int)(s % 60));
    return text;
}

void lease_keeper_report_deadline(
    struct controller *c, int64_t stop_at_ms, bool by_consent, const char *why)
{
    struct group_event event = controller_make_event(c, GROUP_EV_PROVEN);

    event.u.proven.stop_at_ms = stop_at_ms;
    event.u.proven.by_consent = by_consent;
    event.u.proven.why = why;
    event.u.proven.refusal =
        c->keeper->publication.refusal[0] != '\0' ? c->keeper->publication.refusal : NULL;
    event.u.proven.difference = c->keeper->publication.difference;
    controller_handle_event(c, &event, NULL);
}

static void mark_reachable(struct controller *c)
{
    struct lease_renewal *lease = &c->keeper->lease;

    if (lease->reported_ms != 0) {
        controller_log(
            c, WORLD_INFO, c->keeper->self, "lease", "the lease was renewed again, after %.1f s",
            (double)(world_now_ms(c->world) - lease->silent_ms) / 1000);
    }
    lease->silent_ms = lease->reported_ms = 0;
}

static void handle_renewed(struct controller *c)
{
    struct lease_keeper *k = c->keeper;
    bool first = !k->lease.ours;

    mark_reachable(c);
    k->lease.ours = true;
    k->lease.good_ms = k->lease.sent_ms;
    if (k->snapshot.received && !k->snapshot.silent) {
        snapshot_refresh(c);
    }
    publish_verify(c);
    if (first && k->snapshot.received && !k->snapshot.mine && k->snapshot.owner == k->self) {
        k->snapshot.revision = 0; /* etcd's owner key may be bound to the lease just reused */
        snapshot_restart_watch(c);
    }
    lease_keeper_report_deadline(
        c, lease_stop_deadline_ms(&k->times, k->lease.sent_ms), false, "the lease was renewed");
}

static void handle_expired(struct controller *c, const char *detail)
{
    struct lease_keeper *k = c->keeper;

    mark_reachable(c);
    controller_log(
        c, WORLD_WARNING, k->self, "lease",
        "this node's lease had expired, which ends any ownership of the group (etcd: %s); it has a "
        "new lease",
        detail);
    k->lease.ours = true;
    k->lease.good_ms = 0;
    publish_invalidate(c);
    snapshot_restart_watch(c);
    lease_keeper_report_deadline(c, 0, false, detail);
}

static void handle_unanswered(struct controller *c, const char *detail)
{
    struct lease_keeper *k = c->keeper;
    const struct group_peers *peers = c->group->peers;
    int64_t now = world_now_ms(c->world);
    bool serving = c->group->owner == k->self && now < peers->stop_at_ms;
    char at[16];

    if (k->lease.silent_ms == 0) {
        k->lease.silent_ms = k->lease.good_ms != 0 ? k->lease.good_ms : k->lease.sent_ms;
    }
    if (!serving && k->lease.reported_ms != 0 &&
        now - k->lease.reported_ms < RENEWAL_LOG_INTERVAL_MS) {
        return;
    }
    k->lease.reported_ms = now;
    controller_log(
        c, WORLD_WARNING, k->self, "lease", "the lease was not renewed for %.1f s (etcd: %s)%s%s%s",
        (double)(now - k->lease.silent_ms) / 1000, detail, serving ? "; serving until " : "",
        serving ? lease_keeper_format_time(c, peers->stop_at_ms, at) : "",
        serving ? " at the latest" : "");
    peer_consent_schedule(c);
}

static void on_renewal_timer(void *arg, uint64_t request, const struct world_result *result);

static void on_reachability_reply(void *arg, uint64_t request, const struct world_result *result)
{
    struct controller *c = arg;
    struct lease_keeper *k = c->keeper;

    (void)request;
    k->lease.request = 0;
    if (result->outcome == WORLD_OK) {
        renew_lease(c);
    } else {
        k->lease.timer = lease_keeper_set_timer(
            c, world_now_ms(c->world) + k->times.renew_ms / 2, on_renewal_timer);
    }
}

/* Returns true if renewals must pause so that the lease can expire. Renewals may reach etcd while
 * their replies are lost or late, which would leave a stopped node as the owner for ever. They
 * resume early if etcd answers a read in time. */
static bool must_pause_renewals(const struct controller *c)
{
    const struct lease_keeper *k = c->keeper;
    int64_t now_ms = world_now_ms(c->world);

    return k->lease.silent_ms != 0 && now_ms - k->lease.silent_ms >= k->times.ttl_ms &&
           now_ms >= c->group->peers->stop_at_ms && now_ms - k->lease.sent_ms < 2 * k->times.ttl_ms;
}

static void on_renewal_timer(void *arg, uint64_t request, const struct world_result *result)
{
    struct controller *c = arg;
    struct lease_keeper *k = c->keeper;
    int64_t now_ms = world_now_ms(c->world);

    (void)request;
    (void)result;
    k->lease.timer = 0;
    if (group_should_drop_lease(c->group) && now_ms - k->lease.sent_ms < 2 * k->times.ttl_ms) {
        k->lease.timer =
            lease_keeper_set_timer(c, now_ms + k->times.renew_ms / 2, on_renewal_timer);
    } else if (must_pause_renewals(c)) {
        struct world_request read =
            lease_keeper_make_request(c, WORLD_LEASE, c->keeper->times.renew_ms / 2);

        read.u.lease.op = WORLD_LEASE_WATCH;
        c->keeper->lease.request = world_start(c->world, &read, on_reachability_reply, c);
    } else {
        renew_lease(c);
    }
}

static void update_statistics(struct controller *c, const struct world_result *result)
{
    struct controller_lease *lease = &c->keeper->lease.statistics;
    bool ok = result->outcome == WORLD_OK;

    lease->renewals += ok;
    lease->failures += !ok;
    snprintf(lease->store, sizeof lease->store, "%s", ok ? result->out : "");
    snprintf(lease->store_error, sizeof lease->store_error, "%s", ok ? "" : result->detail);
}

static void on_renewal_reply(void *arg, uint64_t request, const struct world_result *result)
{
    struct controller *c = arg;
    struct lease_renewal *lease = &c->keeper->lease;

    (void)request;
    lease->request = 0;
    update_statistics(c, result);
    lease->timer =
        lease_keeper_set_timer(c, lease->sent_ms + c->keeper->times.renew_ms, on_renewal_timer);
    switch (result->outcome) {
    case WORLD_OK:
        handle_renewed(c);
        break;
    case WORLD_FAIL:
        handle_expired(c, result->detail);
        break;
    case WORLD_UNKNOWN:
        handle_unanswered(c, result->detail);
        break;
    }
}

static void renew_lease(struct controller *c)
{
    struct lease_keeper *k = c->keeper;
    struct world_request request = lease_keeper_make_request(c, WORLD_LEASE, k->times.renew_ms);

    request.u.lease.op = WORLD_LEASE_RENEW;
    request.u.lease.ttl_ms = k->times.ttl_ms;
    k->lease.sent_ms = world_now_ms(c->world);
    k->lease.request = world_start(c->world, &request, on_renewal_reply, c);
}

void lease_keeper_load_config(struct controller *c)
{
    const struct policy_table *table = policy_definition(c->policy);
    const struct site *site = policy_site(c->policy);
    char text[SERVICE_TEXT_MAX] = "";
    struct text_buffer service = {.text = text, .size = sizeof text};

    if (c->keeper == NULL) {
        return;
    }
    for (int i = 0; i < table->rules.n_resources; i++) {
        const struct group_resource_rules *resource = &table->rules.resource[i];

        if (strcmp(resource->kind, "address") != 0) { /* IP addresses come from the configuration */
            text_append(
                &service, "%s%s=%s", text[0] != '\0' ? " " : "", resource->kind, resource->name);
        }
    }
    lease_client_configure(c->lease_client, site, &c->keeper->times, text);
    guardian_control_load_stop_list(c);
}

void lease_keeper_start_renewing(struct controller *c)
{
    renew_lease(c);
    snapshot_start_watch(c);
    if (c->keeper->peer_consent) {
        peer_consent_listen(c);
    }
}

const struct group_member *lease_keeper_peer_state(const struct controller *c, int node)
{
    return c->keeper->snapshot.member[node];
}

void lease_keeper_configure_group(const struct controller_setup *setup, struct group_setup *group)
{
    if (setup->peers && !setup->shadow) { /* shadow mode never owns the group; it only observes */
        group->peers = true;
        group->self = setup->self;
        group->watchdog = setup->guardian && setup->times.watchdog_ms > 0;
        group->kill_after_ms = setup->times.stop_ms;
        group->candidate_ms = setup->times.renew_ms;
        group->forgot_ms = setup->peer_consent ? lease_takeover_ban_ms(setup->times.ttl_ms) : 0;
    }
}

void lease_keeper_start(struct controller *c, const struct controller_setup *setup)
{
    struct lease_keeper *k;

    if (!setup->peers) {
        return;
    }
    k = c->keeper = memory_calloc(1, sizeof *k);

    c->lease_client =
        lease_client_new(c->world, group_node_name(c->group, setup->self), setup->machine);
    c->world = lease_client_world(c->lease_client);
    k->self = setup->self;
    k->times = setup->times;
    k->guardian = setup->guardian && !setup->shadow;
    k->peer_consent = setup->peer_consent && !setup->shadow;
    k->snapshot.owner = GROUP_NOBODY;
    k->snapshot.current_ms = world_now_ms(c->world);
    lease_keeper_load_config(c);
    if (setup->shadow) {
        snapshot_start_watch(c);
    } else {
        guardian_control_query(c);
    }
}

void lease_keeper_sync(struct controller *c)
{
    if (c->keeper == NULL) {
        return;
    }
    snapshot_apply_pause(c);
    if (c->group->shadow) {
        return;
    }
    guardian_control_update(c);
    peer_consent_schedule(c);
    prepare_reply(c);
    publish_update(c);
    forward_write_result(c);
}

void lease_keeper_stop(struct controller *c)
{
    struct lease_keeper *k = c->keeper;

    if (k == NULL) {
        return;
    }
    controller_cancel_request(c, &k->lease.request);
    controller_cancel_request(c, &k->lease.timer);
    controller_cancel_request(c, &k->snapshot.request);
    controller_cancel_request(c, &k->snapshot.timer);
    controller_cancel_request(c, &k->prepare.guardian_check);
    controller_cancel_request(c, &k->publication.request);
    controller_cancel_request(c, &k->publication.verification);
    controller_cancel_request(c, &k->publication.timer);
    controller_cancel_request(c, &k->guard.request);
    for (int node = 0; node < c->group->n_nodes; node++) {
        controller_cancel_request(c, &k->consent.ask[node]);
        memory_free(k->snapshot.member[node]);
    }
    controller_cancel_request(c, &k->consent.timer);
    controller_cancel_request(c, &k->consent.listen);
    controller_cancel_request(c, &k->forwarding.request);
    controller_cancel_request(c, &k->forwarding.timer);
    controller_cancel_request(c, &k->answer.request);
    memory_free(k->guard.stop_list);
    memory_free(k);
    c->keeper = NULL;
}

const struct lease_client *controller_lease_client(const struct controller *controller)
{
    return controller->lease_client;
}

/* A peer's published state is trusted for as long as one renewal lets an owner serve. After that,
 * the owner may have stopped without being able to publish the change. */
void controller_get_staleness(
    const struct controller *controller, struct controller_peer_visibility *out)
{
    const struct lease_keeper *k = controller->keeper;
    const struct group_peers *p = controller->group->peers;
    int64_t now_ms = world_now_ms(controller->world);

    *out = (struct controller_peer_visibility){.failsafe_owner = GROUP_NOBODY};
    if (p == NULL) {
        return;
    }
    out->current_ms = k->snapshot.current_ms;
    if (now_ms >= lease_stop_deadline_ms(&k->times, out->current_ms)) {
        out->stale_ms = now_ms - out->current_ms;
    }
    if (k->consent.given_ms != 0 &&
        now_ms < lease_stop_deadline_ms(&k->times, k->consent.given_ms) &&
        (out->stale_ms > 0 || p->owner == GROUP_NOBODY)) {
        out->failsafe_owner = k->consent.given_to;
        out->asked_ago_ms = now_ms - k->consent.given_ms;
    }
    out->service_unknown =
        out->failsafe_owner != GROUP_NOBODY ||
        (out->stale_ms > 0 && controller->group->owner != p->self &&
         (!p->has_snapshot || (p->owner != p->self && p->owner != GROUP_NOBODY)));
}

void controller_get_lease_status(const struct controller *controller, struct controller_lease *out)
{
    const struct lease_keeper *k = controller->keeper;

    memset(out, 0, sizeof *out);
    if (k == NULL) {
        return;
    }
    *out = k->lease.statistics;
    out->sent_ms = k->lease.good_ms;
    snprintf(out->refusal, sizeof out->refusal, "%s", k->publication.refusal);
    out->asks_peers = k->consent.open > 0 || group_is_serving_without_etcd(controller->group);
    out->consent_ms = k->consent.granted ? k->consent.asked_ms : 0;
    snprintf(
        out->peers_error, sizeof out->peers_error, "%s", k->consent.no > 0 ? k->consent.why : "");
    out->guard_ms = k->guard.until_ms;
    snprintf(out->guard_error, sizeof out->guard_error, "%s", k->guard.detail);
}

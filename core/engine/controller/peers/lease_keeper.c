/* The keeper: the part of a controller among peers that talks to the lease store, to the other
 * Batons and to the guardian. It asks and tells; what follows is the group's decision.
 *
 * Here: its life, and the lease. A renewal proves the lease from the moment before it was sent,
 * and waits no longer than until the next one is due. In shadow the store is only watched. */
#include "base/memory.h"
#include "base/text.h"
#include "engine/controller/internal.h"

#include <stdio.h>
#include <string.h>

static void renew(struct controller *c);

/* ---- What its parts share ---- */

struct world_request lease_keeper_request(
    const struct controller *c, enum world_kind kind, int64_t timeout_ms)
{
    struct world_request request = {.kind = kind, .timeout_ms = timeout_ms};

    request.group = c->group->name;
    return request;
}

uint64_t lease_keeper_sleep(struct controller *c, int64_t until_ms, world_done_fn *done)
{
    int64_t now = world_now_ms(c->world);
    struct world_request wait =
        lease_keeper_request(c, WORLD_SLEEP, until_ms > now ? until_ms - now : 1);

    return world_start(c->world, &wait, done, c);
}

void lease_keeper_drop(struct controller *c, uint64_t *request)
{
    if (*request != 0) {
        world_cancel(c->world, *request);
        *request = 0;
    }
}

bool lease_keeper_shadow(const struct controller *c)
{
    return c->group->shadow;
}

const char *lease_keeper_clock(const struct controller *c, int64_t at_ms, char text[16])
{
    int64_t wall = c->world->ops->wall_ms(c->world) + at_ms - world_now_ms(c->world);
    int64_t s = wall / 1000 % 86400;

    snprintf(text, 16, "%02d:%02d:%02d UTC", (int)(s / 3600), (int)(s / 60 % 60), (int)(s % 60));
    return text;
}

void lease_keeper_proven(struct controller *c, int64_t stop_at_ms, bool by_consent, const char *why)
{
    struct group_event event = controller_event(c, GROUP_EV_PROVEN);

    event.u.proven.stop_at_ms = stop_at_ms;
    event.u.proven.by_consent = by_consent;
    event.u.proven.why = why;
    event.u.proven.refusal =
        c->keeper->publication.refusal[0] != '\0' ? c->keeper->publication.refusal : NULL;
    event.u.proven.difference = c->keeper->publication.difference;
    controller_feed(c, &event, NULL);
}

/* ---- The lease ---- */

static void keeper_answered(struct controller *c)
{
    struct keeper_lease *lease = &c->keeper->lease;

    if (lease->reported_ms != 0) {
        controller_log(
            c, WORLD_INFO, c->keeper->self, "lease", "renewed again, after %.1f s",
            (double)(world_now_ms(c->world) - lease->silent_ms) / 1000);
    }
    lease->silent_ms = lease->reported_ms = 0;
}

static void renewed_in_time(struct controller *c)
{
    struct lease_keeper *k = c->keeper;
    bool first = !k->lease.ours;

    keeper_answered(c);
    k->lease.ours = true;
    k->lease.good_ms = k->lease.sent_ms;
    if (k->snapshot.received && !k->snapshot.silent) {
        snapshot_confirm(c);
    }
    publish_verify(c);
    if (first && k->snapshot.received && !k->snapshot.mine && k->snapshot.owner == k->self) {
        k->snapshot.revision = 0; /* the baton may be bound to the lease that was taken up */
        snapshot_again(c);
    }
    lease_keeper_proven(
        c, lease_stop_at_ms(&k->times, k->lease.sent_ms), false, "the lease was renewed");
}

static void was_gone(struct controller *c, const char *detail)
{
    struct lease_keeper *k = c->keeper;

    keeper_answered(c);
    controller_log(
        c, WORLD_WARNING, k->self, "lease",
        "the lease was gone, and with it the baton where this node had it (store: %s); there is a "
        "new lease",
        detail);
    k->lease.ours = true;
    k->lease.good_ms = 0;
    publish_afresh(c);
    snapshot_again(c);
    lease_keeper_proven(c, 0, false, detail);
}

static void unanswered(struct controller *c, const char *detail)
{
    struct lease_keeper *k = c->keeper;
    const struct group_peers *peers = c->group->peers;
    int64_t now = world_now_ms(c->world);
    bool holds = c->group->owner == k->self && now < peers->stop_at_ms;
    char at[16];

    if (k->lease.silent_ms == 0) {
        k->lease.silent_ms = k->lease.good_ms != 0 ? k->lease.good_ms : k->lease.sent_ms;
    }
    if (!holds && k->lease.reported_ms != 0 && now - k->lease.reported_ms < KEEPER_TELL_MS) {
        return;
    }
    k->lease.reported_ms = now;
    controller_log(
        c, WORLD_WARNING, k->self, "lease", "not renewed for %.1f s (store: %s)%s%s%s",
        (double)(now - k->lease.silent_ms) / 1000, detail, holds ? "; serving until " : "",
        holds ? lease_keeper_clock(c, peers->stop_at_ms, at) : "", holds ? " at the latest" : "");
    peer_consent_review(c);
}

static void due(void *arg, uint64_t request, const struct world_result *result);

static void store_tried(void *arg, uint64_t request, const struct world_result *result)
{
    struct controller *c = arg;
    struct lease_keeper *k = c->keeper;

    (void)request;
    k->lease.request = 0;
    if (result->outcome == WORLD_OK) {
        renew(c);
    } else {
        k->lease.timer = lease_keeper_sleep(c, world_now_ms(c->world) + k->times.renew_ms / 2, due);
    }
}

/* Renewals may arrive while their answers are lost or late. They would keep the baton for ever with
 * a node that has stopped. So it lets its lease run out between two of them, unless the store
 * answers a read in good time. */
static bool must_let_lapse(const struct controller *c)
{
    const struct lease_keeper *k = c->keeper;
    int64_t now_ms = world_now_ms(c->world);

    return k->lease.silent_ms != 0 && now_ms - k->lease.silent_ms >= k->times.ttl_ms &&
           now_ms >= c->group->peers->stop_at_ms && now_ms - k->lease.sent_ms < 2 * k->times.ttl_ms;
}

static void due(void *arg, uint64_t request, const struct world_result *result)
{
    struct controller *c = arg;
    struct lease_keeper *k = c->keeper;
    int64_t now_ms = world_now_ms(c->world);

    (void)request;
    (void)result;
    k->lease.timer = 0;
    if (group_lets_lease_lapse(c->group) && now_ms - k->lease.sent_ms < 2 * k->times.ttl_ms) {
        k->lease.timer = lease_keeper_sleep(c, now_ms + k->times.renew_ms / 2, due);
    } else if (must_let_lapse(c)) {
        struct world_request read =
            lease_keeper_request(c, WORLD_LEASE, c->keeper->times.renew_ms / 2);

        read.u.lease.op = WORLD_LEASE_WATCH;
        c->keeper->lease.request = world_start(c->world, &read, store_tried, c);
    } else {
        renew(c);
    }
}

static void count_renewal(struct controller *c, const struct world_result *result)
{
    struct keeper_lease *lease = &c->keeper->lease;

    lease->failed = result->outcome != WORLD_OK;
    lease->renewals += !lease->failed;
    lease->failures += lease->failed;
    if (result->outcome != WORLD_UNKNOWN) {
        lease->answered_ms = world_now_ms(c->world);
    }
    snprintf(lease->detail, sizeof lease->detail, "%s", result->detail);
    snprintf(lease->endpoint, sizeof lease->endpoint, "%s", result->out);
}

static void renewed(void *arg, uint64_t request, const struct world_result *result)
{
    struct controller *c = arg;
    struct keeper_lease *lease = &c->keeper->lease;

    (void)request;
    lease->request = 0;
    count_renewal(c, result);
    lease->timer = lease_keeper_sleep(c, lease->sent_ms + c->keeper->times.renew_ms, due);
    switch (result->outcome) {
    case WORLD_OK:
        renewed_in_time(c);
        break;
    case WORLD_FAIL:
        was_gone(c, result->detail);
        break;
    case WORLD_UNKNOWN:
        unanswered(c, result->detail);
        break;
    }
}

static void renew(struct controller *c)
{
    struct lease_keeper *k = c->keeper;
    struct world_request request = lease_keeper_request(c, WORLD_LEASE, k->times.renew_ms);

    request.u.lease.op = WORLD_LEASE_RENEW;
    request.u.lease.ttl_ms = k->times.ttl_ms;
    k->lease.sent_ms = world_now_ms(c->world);
    k->lease.request = world_start(c->world, &request, renewed, c);
}

/* ---- Life ---- */

static void lease_keeper_read_policy(struct controller *c)
{
    const struct policy_table *table = policy_table(c->policy);
    const struct site *site = policy_of_site(c->policy);
    char text[KEEPER_SERVICE_MAX] = "";
    struct text_buffer service = {.text = text, .size = sizeof text};

    for (int i = 0; i < table->rules.n_resources; i++) {
        const struct group_resource_rules *resource = &table->rules.resource[i];

        if (strcmp(resource->kind, "address") != 0) { /* the site has those */
            text_append(
                &service, "%s%s=%s", text[0] != '\0' ? " " : "", resource->kind, resource->name);
        }
    }
    lease_client_describe(c->lease_client, site, &c->keeper->times, text);
    guardian_control_read_policy(c);
}

void lease_keeper_begin(struct controller *c)
{
    renew(c);
    snapshot_watch(c);
    if (c->keeper->peer_consent) {
        peer_consent_listen(c);
    }
}

void lease_keeper_reload(struct controller *c)
{
    if (c->keeper != NULL) {
        lease_keeper_read_policy(c);
    }
}

const struct group_member *lease_keeper_member(const struct controller *c, int node)
{
    return c->keeper->snapshot.member[node];
}

void lease_keeper_describe(const struct controller_setup *setup, struct group_setup *group)
{
    if (setup->peers && !setup->shadow) { /* a shadow takes no baton, and follows who serves */
        group->peers = true;
        group->self = setup->self;
        group->watchdog = setup->guardian && setup->times.watchdog_ms > 0;
        group->kill_after_ms = setup->times.stop_ms;
        group->candidate_ms = setup->times.renew_ms;
        group->forgot_ms = setup->peer_consent ? lease_hold_ms(setup->times.ttl_ms) : 0;
    }
}

void lease_keeper_start(struct controller *c, const struct controller_setup *setup)
{
    struct lease_keeper *k;

    if (!setup->peers) {
        return;
    }
    k = c->keeper = memory_zeroed(1, sizeof *k);
    c->first_node = setup->self;
    c->end_node = setup->self + 1;

    c->lease_client =
        lease_client_new(c->world, group_node_name(c->group, setup->self), setup->machine);
    c->world = lease_client_world(c->lease_client);
    k->self = setup->self;
    k->times = setup->times;
    k->guardian = setup->guardian && !setup->shadow;
    k->peer_consent = setup->peer_consent && !setup->shadow;
    k->snapshot.owner = GROUP_NOBODY;
    k->snapshot.current_ms = world_now_ms(c->world);
    lease_keeper_read_policy(c);
    if (setup->shadow) {
        snapshot_watch(c);
    } else {
        guardian_control_ask(c);
    }
}

void lease_keeper_review(struct controller *c)
{
    if (c->keeper == NULL) {
        return;
    }
    snapshot_pause(c);
    if (lease_keeper_shadow(c)) {
        return;
    }
    guardian_control_review(c);
    peer_consent_review(c);
    prepare_review(c);
    publish_review(c);
    forward_review(c);
}

void lease_keeper_stop(struct controller *c)
{
    struct lease_keeper *k = c->keeper;

    if (k == NULL) {
        return;
    }
    lease_keeper_drop(c, &k->lease.request);
    lease_keeper_drop(c, &k->lease.timer);
    snapshot_stop(c);
    prepare_stop(c);
    publish_stop(c);
    guardian_control_stop(c);
    peer_consent_stop(c);
    forward_stop(c);
    memory_free(k);
    c->keeper = NULL;
}

/* ---- Questions ---- */

const struct lease_client *controller_lease_client(const struct controller *controller)
{
    return controller->lease_client;
}

/* News of another node counts for as long as a renewal lets an owner serve. After that, the owner
 * may have stopped without a word. */
void controller_sight(const struct controller *controller, struct controller_sight *out)
{
    const struct lease_keeper *k = controller->keeper;
    const struct group_peers *p = controller->group->peers;
    int64_t now_ms = world_now_ms(controller->world);

    *out = (struct controller_sight){.failsafe_owner = GROUP_NOBODY};
    if (p == NULL) {
        return;
    }
    out->current_ms = k->snapshot.current_ms;
    if (now_ms >= lease_stop_at_ms(&k->times, out->current_ms)) {
        out->stale_ms = now_ms - out->current_ms;
    }
    if (k->consent.given_ms != 0 && now_ms < lease_stop_at_ms(&k->times, k->consent.given_ms) &&
        (out->stale_ms > 0 || p->owner == GROUP_NOBODY)) {
        out->failsafe_owner = k->consent.given_to;
        out->asked_ago_ms = now_ms - k->consent.given_ms;
    }
    out->blind = out->failsafe_owner != GROUP_NOBODY ||
                 (out->stale_ms > 0 && controller->group->owner != p->self &&
                  (!p->has_snapshot || (p->owner != p->self && p->owner != GROUP_NOBODY)));
}

void controller_lease(const struct controller *controller, struct controller_lease *out)
{
    const struct lease_keeper *k = controller->keeper;

    memset(out, 0, sizeof *out);
    if (k == NULL) {
        return;
    }
    out->sent_ms = k->lease.good_ms;
    out->answered_ms = k->lease.answered_ms;
    out->renewals = k->lease.renewals;
    out->failures = k->lease.failures;
    if (k->lease.failed) {
        snprintf(out->store_error, sizeof out->store_error, "%s", k->lease.detail);
    } else {
        snprintf(out->store, sizeof out->store, "%s", k->lease.endpoint);
    }
    snprintf(out->refusal, sizeof out->refusal, "%s", k->publication.refusal);
    out->asks_peers = k->consent.open > 0 || group_serves_by_consent(controller->group);
    out->consent_ms = k->consent.granted ? k->consent.asked_ms : 0;
    snprintf(
        out->peers_error, sizeof out->peers_error, "%s", k->consent.no > 0 ? k->consent.why : "");
    out->guard_ms = k->guard.until_ms;
    snprintf(out->guard_error, sizeof out->guard_error, "%s", k->guard.detail);
}

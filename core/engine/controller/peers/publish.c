/* Publishes this node's state in etcd for the other peers.
 *
 * Every write is a new revision, which etcd keeps until it is compacted. So the state is written
 * only when it changes. Counters, latencies and measured values are included in a write but never
 * cause one. The lease, which creates no revision, shows the peers that the state is current.
 * Between changes this node only checks that etcd still has its state. */
#include "engine/controller/internal.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

/* Copies a string into a zeroed buffer of the same size; faster than strncpy, which pads. */
static void copy_string(char *to, const char *text)
{
    memcpy(to, text, strlen(text) + 1);
}

static void fill_probe(
    struct group_member_probe *probe, const char *name, const struct group_health *health)
{
    copy_string(probe->name, name);
    probe->status = health->status;
    probe->last = health->last;
    probe->resting = health->resting;
    probe->run = health->run;
    probe->latency_us = health->latency_us;
    probe->value = health->value;
    copy_string(probe->detail, health->detail);
}

static void fill_resources(const struct controller *c, struct group_member *member)
{
    const struct group *g = c->group;
    int self = c->keeper->self, unsettled = controller_unsettled_resource(g, self);
    const struct group_start_failure *failure = controller_last_failed_start(c, self);

    for (int i = 0; i < g->rules.n_resources; i++) {
        member->resource[i] = (uint8_t)g->node[self].status.resource[i].shown;
    }
    if (unsettled >= 0) {
        copy_string(member->resource_detail, controller_resource_detail(c, self, unsettled));
    }
    if (failure != NULL) {
        member->start_failure = *failure;
    }
}

/* Fills in this node's state, and returns its size; unused probe entries are not touched. */
static size_t fill_state(const struct controller *c, struct group_member *member)
{
    const struct group *g = c->group;
    const struct group_node *n = &g->node[c->keeper->self];
    size_t size =
        offsetof(struct group_member, probe) + (size_t)g->rules.n_probes * sizeof member->probe[0];
    int i;

    memset(member, 0, size);
    member->state = n->fsm.state;
    member->running = n->status.running;
    member->may_run = n->status.belief == GROUP_MAY_RUN;
    member->belief_scope = member->may_run ? 0 : n->status.belief_scope;
    member->has_listener = n->status.listener[0] != '\0';
    member->healthy = n->health.ok;
    copy_string(member->state_why, n->fsm.why);
    copy_string(member->health_why, n->health.why);
    copy_string(member->status_why, n->status.why);
    member->unavailable =
        (n->failures.starts > 0 && world_now_ms(c->world) < n->failures.start_backoff_ms) ||
        g->peers->difference[0] != '\0' || n->maintenance.why[0] != '\0';
    member->blocked = (int)g->blocked;
    member->policy = policy_digest(c->policy);
    if (n->maintenance.why[0] != '\0') {
        copy_string(member->maintenance, n->maintenance.why);
        member->maintenance_since_ms = n->maintenance.wall.since_ms;
        member->maintenance_until_ms = n->maintenance.wall.until_ms;
    }
    member->request = c->keeper->prepare.request;
    member->reply = c->keeper->prepare.reply;
    fill_resources(c, member);
    member->n_probes = g->rules.n_probes;
    for (i = 0; i < g->rules.n_probes; i++) {
        fill_probe(&member->probe[i], g->rules.probe[i].name, &n->health.probe[i]);
    }
    return size;
}

/* Returns true if the two states differ in a field that the peers' decisions depend on. */
static bool has_significant_change(const struct group_member *now, const struct group_member *then)
{
    int i;

    if (now->state != then->state || now->running != then->running ||
        now->healthy != then->healthy || now->may_run != then->may_run ||
        now->has_listener != then->has_listener || now->belief_scope != then->belief_scope ||
        now->unavailable != then->unavailable || now->blocked != then->blocked ||
        now->policy != then->policy || now->maintenance_until_ms != then->maintenance_until_ms ||
        (now->status_why[0] == '\0') != (then->status_why[0] == '\0') ||
        now->request.id != then->request.id || now->n_probes != then->n_probes ||
        memcmp(now->resource, then->resource, sizeof now->resource) != 0) {
        return true;
    }
    for (i = 0; i < now->n_probes; i++) {
        if (now->probe[i].status != then->probe[i].status ||
            now->probe[i].resting != then->probe[i].resting ||
            strcmp(now->probe[i].name, then->probe[i].name) != 0) {
            return true;
        }
    }
    return false;
}

/* Returns true for a new takeover request or reply, which is written to etcd without delay. */
static bool has_new_takeover(const struct group_member *now, const struct group_member *then)
{
    return (now->request.id != 0 && now->request.id != then->request.id) ||
           now->reply.id != then->reply.id;
}

/* Returns true if a probe's last outcome has changed, which the policy on other nodes may read. */
static bool has_new_outcome(const struct group_member *now, const struct group_member *then)
{
    for (int i = 0; i < now->n_probes; i++) {
        if (now->probe[i].last != then->probe[i].last ||
            (now->probe[i].run == 0) != (then->probe[i].run == 0)) {
            return true;
        }
    }
    return false;
}

/* Returns true if a peer is waiting for a fresh probe result from this node. After a probe fails,
 * the service moves only to a node that has passed it since, because the fault may be shared. */
static bool has_awaited_result(const struct controller *c)
{
    const struct group *g = c->group;
    const struct lease_keeper *k = c->keeper;

    for (int node = 0; node < g->n_nodes; node++) {
        for (int i = 0; node != k->self && i < g->rules.n_probes; i++) {
            const struct group_health *other = &g->node[node].health.probe[i];

            if (other->status == GROUP_FAIL && k->publication.observed_ms[i] <= other->since_ms &&
                g->node[k->self].health.probe[i].seen_ms > other->since_ms) {
                return true;
            }
        }
    }
    return false;
}

static const char *skip_number(const char *text)
{
    while (isdigit((unsigned char)*text) || *text == '.' || *text == '-') {
        text++;
    }
    return text;
}

/* Returns true if two texts differ in more than their numbers. */
static bool has_wording_changed(const char *a, const char *b)
{
    while (*(a = skip_number(a)) == *(b = skip_number(b)) && *a != '\0') {
        a++;
        b++;
    }
    return *a != *b;
}

/* Returns true if the reason for a failure has changed since it was last written to etcd. */
static bool has_new_reason(const struct group_member *now, const struct group_member *then)
{
    for (int i = 0; i < now->n_probes; i++) {
        if (now->probe[i].last != GROUP_OK &&
            has_wording_changed(now->probe[i].detail, then->probe[i].detail)) {
            return true;
        }
    }
    return has_wording_changed(now->resource_detail, then->resource_detail) ||
           (now->healthy != GROUP_YES && has_wording_changed(now->health_why, then->health_why)) ||
           (now->running != GROUP_YES && has_wording_changed(now->status_why, then->status_why));
}

static bool has_state_changed(const struct group_member *now, const struct group_member *then)
{
    return has_significant_change(now, then) || has_new_outcome(now, then) ||
           now->start_failure.wall_ms != then->start_failure.wall_ms ||
           strcmp(now->maintenance, then->maintenance) != 0 ||
           now->maintenance_since_ms != then->maintenance_since_ms;
}

/* Tracks whether etcd rejects writes, which must be known before a move needs etcd. */
static void track_write_refusal(struct controller *c, const struct world_result *result)
{
    struct member_publication *p = &c->keeper->publication;
    bool refused = p->refusal[0] != '\0';

    if (result->outcome == WORLD_OK && refused) {
        controller_log(c, WORLD_INFO, c->keeper->self, "store", "etcd accepts writes again");
        p->refusal[0] = '\0';
    } else if (result->refused && !refused) {
        controller_log(
            c, WORLD_ALERT, c->keeper->self, "store",
            "etcd rejects writes, so no node can acquire or transfer the group: %s",
            result->detail);
        snprintf(p->refusal, sizeof p->refusal, "%s", result->detail);
    }
}

/* Logs a configuration mismatch early, because it keeps this node from becoming active. */
static void track_config_mismatch(struct controller *c, const struct world_result *result)
{
    struct lease_keeper *k = c->keeper;
    const char *now = result->difference != NULL ? result->difference : "";

    if (result->outcome != WORLD_OK || strcmp(now, k->publication.difference) == 0) {
        return;
    }
    if (result->difference != NULL) {
        controller_log(
            c, WORLD_ALERT, k->self, "store",
            "this server can't become the active node, because %s", now);
    } else {
        controller_log(
            c, WORLD_INFO, k->self, "store", "all servers now have the same configuration");
    }
    snprintf(k->publication.difference, sizeof k->publication.difference, "%s", now);
    if (k->lease.good_ms != 0) {
        lease_keeper_report_deadline(
            c, lease_stop_deadline_ms(&k->times, k->lease.good_ms), false, NULL);
    }
}

static void on_write_reply(void *arg, uint64_t request, const struct world_result *result)
{
    struct controller *c = arg;
    struct member_publication *p = &c->keeper->publication;

    (void)request;
    p->request = 0;
    track_write_refusal(c, result);
    track_config_mismatch(c, result);
    if (result->outcome != WORLD_OK) {
        p->made = false;
        p->next_ms = world_now_ms(c->world) + c->keeper->times.renew_ms;
    }
    publish_update(c);
}

/* Publishes this node's state again if etcd has lost it. */
static void on_verify_reply(void *arg, uint64_t request, const struct world_result *result)
{
    struct controller *c = arg;
    struct member_publication *p = &c->keeper->publication;

    (void)request;
    p->verification = 0;
    if (result->outcome == WORLD_FAIL) {
        publish_invalidate(c);
    } else if (result->outcome == WORLD_UNKNOWN) {
        p->tried_ms = 0;
    }
    track_write_refusal(c, result);
    track_config_mismatch(c, result);
    publish_update(c);
}

void publish_verify(struct controller *c)
{
    struct lease_keeper *k = c->keeper;
    struct member_publication *p = &k->publication;
    struct world_request request = lease_keeper_make_request(c, WORLD_LEASE, k->times.renew_ms);
    int64_t now_ms = world_now_ms(c->world);

    if (!p->made || p->request != 0 || p->verification != 0) {
        return;
    }
    request.u.lease.op = WORLD_LEASE_VERIFY;
    request.u.lease.try_write = now_ms - p->tried_ms >= k->times.ttl_ms;
    if (request.u.lease.try_write) {
        p->tried_ms = now_ms;
    }
    p->verification = world_start(c->world, &request, on_verify_reply, c);
}

static void on_timer(void *arg, uint64_t request, const struct world_result *result)
{
    struct controller *c = arg;

    (void)request;
    (void)result;
    c->keeper->publication.timer = 0;
    publish_update(c);
}

static void write_state(struct controller *c, const struct group_member *member, size_t size)
{
    struct member_publication *p = &c->keeper->publication;
    struct world_request request =
        lease_keeper_make_request(c, WORLD_LEASE, c->keeper->times.renew_ms);

    controller_cancel_request(c, &p->timer);
    controller_cancel_request(c, &p->verification);
    if (has_state_changed(member, &p->last)) {
        p->rewordings = 0;
    } else if (has_new_reason(member, &p->last)) {
        p->rewordings++;
    }
    memset(&p->last, 0, sizeof p->last);
    memcpy(&p->last, member, size);
    p->last.reported_wall_ms = c->world->ops->wall_ms(c->world);
    for (int i = 0; i < member->n_probes; i++) {
        p->observed_ms[i] = c->group->node[c->keeper->self].health.probe[i].seen_ms;
    }
    p->made = true;
    p->made_ms = p->tried_ms = world_now_ms(c->world);
    p->next_ms = 0;
    request.u.lease.op = WORLD_LEASE_PUBLISH;
    request.u.lease.member = &p->last;
    p->request = world_start(c->world, &request, on_write_reply, c);
}

void publish_update(struct controller *c)
{
    struct lease_keeper *k = c->keeper;
    struct member_publication *p = &k->publication;
    struct group_member now;
    int64_t at_ms = p->next_ms;
    size_t size;

    if (!k->lease.ours || p->request != 0) {
        return;
    }
    size = fill_state(c, &now);
    if (p->made && has_new_takeover(&now, &p->last)) {
        at_ms = 0;
    } else if (p->made && (has_significant_change(&now, &p->last) || has_awaited_result(c))) {
        at_ms = p->made_ms + PUBLISH_INTERVAL_MS;
    } else if (p->made) {
        if (!has_state_changed(&now, &p->last) &&
            (p->rewordings >= PUBLISH_REWORDINGS_MAX || !has_new_reason(&now, &p->last))) {
            return;
        }
        at_ms = p->made_ms + k->times.renew_ms;
    }
    if (at_ms <= world_now_ms(c->world)) {
        write_state(c, &now, size);
        return;
    }
    if (p->timer == 0 || p->timer_ms != at_ms) {
        controller_cancel_request(c, &p->timer);
        p->timer = lease_keeper_set_timer(c, at_ms, on_timer);
        p->timer_ms = at_ms;
    }
}

/* Schedules a new write of this node's state, because etcd no longer has the last one. */
void publish_invalidate(struct controller *c)
{
    controller_cancel_request(c, &c->keeper->publication.verification);
    c->keeper->publication.made = false;
    c->keeper->publication.next_ms = 0;
}

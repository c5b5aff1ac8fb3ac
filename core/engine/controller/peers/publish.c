/* Publishes this node's state for the other peers.
 *
 * Every write to the store is a new revision, which etcd keeps until it is compacted. So the state
 * is written only when it changes. Counters, latencies and measured values go along with a change
 * and never cause one. The lease, which makes no revision, tells the others that the state is
 * current. Between changes the publication is only verified. */
#include "engine/controller/internal.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

/* Into a text of the same size that is all zero. Cheap, as it is done after every event. */
static void copy_text(char *to, const char *text)
{
    memcpy(to, text, strlen(text) + 1);
}

static void describe_probe(
    struct group_member_probe *probe, const char *name, const struct group_health *health)
{
    copy_text(probe->name, name);
    probe->status = health->status;
    probe->last = health->last;
    probe->resting = health->resting;
    probe->run = health->run;
    probe->latency_us = health->latency_us;
    probe->value = health->value;
    copy_text(probe->detail, health->detail);
}

static void describe_resources(const struct controller *c, struct group_member *member)
{
    const struct group *g = c->group;
    int self = c->keeper->self, unsettled = controller_unsettled_resource(g, self);
    const struct group_start_failure *failure = controller_start_failure(c, self);

    for (int i = 0; i < g->rules.n_resources; i++) {
        member->resource[i] = (uint8_t)g->node[self].resource[i].shown;
    }
    if (unsettled >= 0) {
        copy_text(member->resource_detail, controller_resource_detail(c, self, unsettled));
    }
    if (failure != NULL) {
        member->start_failure = *failure;
    }
}

/* Returns how many bytes of it are filled in: those behind its last probe are not touched. */
static size_t publish_describe(const struct controller *c, struct group_member *member)
{
    const struct group *g = c->group;
    const struct group_node *n = &g->node[c->keeper->self];
    size_t size =
        offsetof(struct group_member, probe) + (size_t)g->rules.n_probes * sizeof member->probe[0];
    int i;

    memset(member, 0, size);
    member->state = n->state;
    member->running = n->running;
    member->may_run = n->belief == GROUP_MAY_RUN;
    member->belief_scope = member->may_run ? 0 : n->belief_scope;
    member->has_listener = n->listener[0] != '\0';
    member->healthy = n->healthy;
    copy_text(member->state_why, n->state_why);
    copy_text(member->health_why, n->health_why);
    copy_text(member->status_why, n->status_why);
    member->rests = (n->start_fails > 0 && world_now_ms(c->world) < n->start_rest_ms) ||
                    g->peers->difference[0] != '\0' || n->maintenance[0] != '\0';
    member->blocked = (int)g->blocked;
    member->policy = policy_digest(c->policy);
    if (n->maintenance[0] != '\0') {
        copy_text(member->maintenance, n->maintenance);
        member->maintenance_since_ms = n->maintenance_wall.since_ms;
        member->maintenance_until_ms = n->maintenance_wall.until_ms;
    }
    member->request = c->keeper->prepare.request;
    member->reply = c->keeper->prepare.reply;
    describe_resources(c, member);
    member->n_probes = g->rules.n_probes;
    for (i = 0; i < g->rules.n_probes; i++) {
        describe_probe(&member->probe[i], g->rules.probe[i].name, &n->health[i]);
    }
    return size;
}

/* Do the others act on the difference? */
static bool matters(const struct group_member *now, const struct group_member *then)
{
    int i;

    if (now->state != then->state || now->running != then->running ||
        now->healthy != then->healthy || now->may_run != then->may_run ||
        now->has_listener != then->has_listener || now->belief_scope != then->belief_scope ||
        now->rests != then->rests || now->blocked != then->blocked || now->policy != then->policy ||
        now->maintenance_until_ms != then->maintenance_until_ms ||
        (now->status_why[0] == '\0') != (then->status_why[0] == '\0') || /* its first look */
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

/* A move waits for a new request or reply, so that is published without delay. */
static bool is_awaited(const struct group_member *now, const struct group_member *then)
{
    return (now->request.id != 0 && now->request.id != then->request.id) ||
           now->reply.id != then->reply.id;
}

/* Is a probe on its way to another status, or back? Guards read that of other nodes, too. */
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

/* A node on which a probe has failed moves the service only to one that has passed the probe since:
 * the fault may be in what they share. So the first observation after such a failure is news. */
static bool has_awaited_observation(const struct controller *c)
{
    const struct group *g = c->group;
    const struct lease_keeper *k = c->keeper;

    for (int node = 0; node < g->n_nodes; node++) {
        for (int i = 0; node != k->self && i < g->rules.n_probes; i++) {
            const struct group_health *other = &g->node[node].health[i];

            if (other->status == GROUP_FAIL && k->publication.observed_ms[i] <= other->since_ms &&
                g->node[k->self].health[i].seen_ms > other->since_ms) {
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

/* Do two texts differ in more than their numbers? */
static bool is_reworded(const char *a, const char *b)
{
    while (*(a = skip_number(a)) == *(b = skip_number(b)) && *a != '\0') {
        a++;
        b++;
    }
    return *a != *b;
}

/* Is something wrong for another reason than before? */
static bool has_new_reason(const struct group_member *now, const struct group_member *then)
{
    for (int i = 0; i < now->n_probes; i++) {
        if (now->probe[i].last != GROUP_OK &&
            is_reworded(now->probe[i].detail, then->probe[i].detail)) {
            return true;
        }
    }
    return is_reworded(now->resource_detail, then->resource_detail) ||
           (now->healthy != GROUP_YES && is_reworded(now->health_why, then->health_why)) ||
           (now->running != GROUP_YES && is_reworded(now->status_why, then->status_why));
}

static bool has_changed(const struct group_member *now, const struct group_member *then)
{
    return matters(now, then) || has_new_outcome(now, then) ||
           now->start_failure.wall_ms != then->start_failure.wall_ms ||
           strcmp(now->maintenance, then->maintenance) != 0 ||
           now->maintenance_since_ms != then->maintenance_since_ms;
}

/* A store that refuses writes must be known before a move needs it. */
static void hear_refusal(struct controller *c, const struct world_result *result)
{
    struct keeper_publication *p = &c->keeper->publication;
    bool refused = p->refusal[0] != '\0';

    if (result->outcome == WORLD_OK && refused) {
        controller_log(c, WORLD_INFO, c->keeper->self, "store", "it can be written to again");
        p->refusal[0] = '\0';
    } else if (result->refused && !refused) {
        controller_log(
            c, WORLD_ALERT, c->keeper->self, "store",
            "nothing can be written to it, so the baton can't be passed on or taken: %s",
            result->detail);
        snprintf(p->refusal, sizeof p->refusal, "%s", result->detail);
    }
}

/* A node with another configuration takes no baton. A person is told before one is needed. */
static void hear_difference(struct controller *c, const struct world_result *result)
{
    struct lease_keeper *k = c->keeper;
    const char *now = result->difference != NULL ? result->difference : "";

    if (result->outcome != WORLD_OK || strcmp(now, k->publication.difference) == 0) {
        return;
    }
    if (result->difference != NULL) {
        controller_log(
            c, WORLD_ALERT, k->self, "store", "this server takes no baton, because %s", now);
    } else {
        controller_log(c, WORLD_INFO, k->self, "store", "all servers have this configuration now");
    }
    snprintf(k->publication.difference, sizeof k->publication.difference, "%s", now);
    if (k->lease.good_ms != 0) {
        lease_keeper_proven(c, lease_stop_at_ms(&k->times, k->lease.good_ms), false, NULL);
    }
}

static void publish_answered(void *arg, uint64_t request, const struct world_result *result)
{
    struct controller *c = arg;
    struct keeper_publication *p = &c->keeper->publication;

    (void)request;
    p->request = 0;
    hear_refusal(c, result);
    hear_difference(c, result);
    if (result->outcome != WORLD_OK) {
        p->made = false;
        p->next_ms = world_now_ms(c->world) + c->keeper->times.renew_ms;
    }
    publish_review(c);
}

static void on_verified(void *arg, uint64_t request, const struct world_result *result)
{
    struct controller *c = arg;
    struct keeper_publication *p = &c->keeper->publication;

    (void)request;
    p->verification = 0;
    if (result->outcome == WORLD_FAIL) {
        publish_afresh(c);
    } else if (result->outcome == WORLD_UNKNOWN) {
        p->tried_ms = 0;
    }
    hear_refusal(c, result);
    hear_difference(c, result);
    publish_review(c);
}

void publish_verify(struct controller *c)
{
    struct lease_keeper *k = c->keeper;
    struct keeper_publication *p = &k->publication;
    struct world_request request = lease_keeper_request(c, WORLD_LEASE, k->times.renew_ms);
    int64_t now_ms = world_now_ms(c->world);

    if (!p->made || p->request != 0 || p->verification != 0) {
        return;
    }
    request.u.lease.op = WORLD_LEASE_VERIFY;
    request.u.lease.try_write = now_ms - p->tried_ms >= k->times.ttl_ms;
    if (request.u.lease.try_write) {
        p->tried_ms = now_ms;
    }
    p->verification = world_start(c->world, &request, on_verified, c);
}

static void waited(void *arg, uint64_t request, const struct world_result *result)
{
    struct controller *c = arg;

    (void)request;
    (void)result;
    c->keeper->publication.timer = 0;
    publish_review(c);
}

static void publish(struct controller *c, const struct group_member *member, size_t size)
{
    struct keeper_publication *p = &c->keeper->publication;
    struct world_request request = lease_keeper_request(c, WORLD_LEASE, c->keeper->times.renew_ms);

    lease_keeper_drop(c, &p->timer);
    lease_keeper_drop(c, &p->verification);
    if (has_changed(member, &p->last)) {
        p->rewordings = 0;
    } else if (has_new_reason(member, &p->last)) {
        p->rewordings++;
    }
    memset(&p->last, 0, sizeof p->last);
    memcpy(&p->last, member, size);
    p->last.reported_wall_ms = c->world->ops->wall_ms(c->world);
    for (int i = 0; i < member->n_probes; i++) {
        p->observed_ms[i] = c->group->node[c->keeper->self].health[i].seen_ms;
    }
    p->made = true;
    p->made_ms = p->tried_ms = world_now_ms(c->world);
    p->next_ms = 0;
    request.u.lease.op = WORLD_LEASE_PUBLISH;
    request.u.lease.member = &p->last;
    p->request = world_start(c->world, &request, publish_answered, c);
}

void publish_review(struct controller *c)
{
    struct lease_keeper *k = c->keeper;
    struct keeper_publication *p = &k->publication;
    struct group_member now;
    int64_t at_ms = p->next_ms;
    size_t size;

    if (!k->lease.ours || p->request != 0) {
        return;
    }
    size = publish_describe(c, &now);
    if (p->made && is_awaited(&now, &p->last)) {
        at_ms = 0;
    } else if (p->made && (matters(&now, &p->last) || has_awaited_observation(c))) {
        at_ms = p->made_ms + KEEPER_SOON_MS;
    } else if (p->made) {
        if (!has_changed(&now, &p->last) &&
            (p->rewordings >= KEEPER_REWORDINGS_MAX || !has_new_reason(&now, &p->last))) {
            return;
        }
        at_ms = p->made_ms + k->times.renew_ms;
    }
    if (at_ms <= world_now_ms(c->world)) {
        publish(c, &now, size);
        return;
    }
    if (p->timer == 0 || p->timer_ms != at_ms) {
        lease_keeper_drop(c, &p->timer);
        p->timer = lease_keeper_sleep(c, at_ms, waited);
        p->timer_ms = at_ms;
    }
}

/* The store no longer has what was published. */
void publish_afresh(struct controller *c)
{
    lease_keeper_drop(c, &c->keeper->publication.verification);
    c->keeper->publication.made = false;
    c->keeper->publication.next_ms = 0;
}

void publish_stop(struct controller *c)
{
    lease_keeper_drop(c, &c->keeper->publication.request);
    lease_keeper_drop(c, &c->keeper->publication.verification);
    lease_keeper_drop(c, &c->keeper->publication.timer);
}

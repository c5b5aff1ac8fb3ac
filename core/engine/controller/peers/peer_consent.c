/* Failsafe mode: if etcd is unreachable, the active node asks all other nodes to confirm that they
 * are not serving and won't take over. If any node refuses or does not reply, the active node stops
 * when its lease runs out. This file also passes such requests from other nodes to the group. */
#include "engine/controller/internal.h"

#include <stdio.h>

/* Lets this node serve longer without etcd, if all peers have consented. */
static void extend_deadline(struct controller *c)
{
    struct lease_keeper *k = c->keeper;
    struct consent_state *s = &k->consent;
    int64_t stop_at_ms = lease_stop_deadline_ms(&k->times, s->asked_ms);
    char at[16];

    if (s->no > 0) {
        controller_log(
            c, WORLD_WARNING, k->self, "failsafe",
            "not all peers consent to this node serving without etcd: %s", s->why);
        s->granted = false;
        return;
    }
    if (!s->granted) {
        controller_log(
            c, WORLD_WARNING, k->self, "failsafe",
            "all peers consent to this node serving without etcd: serving until %s, and longer "
            "while they consent",
            lease_keeper_format_time(c, stop_at_ms, at));
    }
    s->granted = true;
    lease_keeper_report_deadline(
        c, stop_at_ms, true, "all peers consent to this node serving without etcd");
}

static void on_reply(void *arg, uint64_t request, const struct world_result *result)
{
    struct controller *c = arg;
    struct consent_state *s = &c->keeper->consent;
    int i;

    for (i = 0; i < c->group->n_nodes && s->ask[i] != request; i++) {
    }
    s->ask[i] = 0;
    if (result->outcome != WORLD_OK) {
        s->no++;
        snprintf(s->why, sizeof s->why, "%s: %.180s", group_node_name(c->group, i), result->detail);
    }
    if (--s->open == 0) {
        extend_deadline(c);
    }
}

static void request_consent(struct controller *c)
{
    struct lease_keeper *k = c->keeper;
    struct consent_state *s = &k->consent;
    struct world_request request = lease_keeper_make_request(c, WORLD_PEER, k->times.renew_ms);
    int i;

    for (i = 0; i < c->group->n_nodes; i++) {
        controller_cancel_request(c, &s->ask[i]);
    }
    s->asked_ms = world_now_ms(c->world);
    s->open = s->no = 0;
    request.u.peer.op = WORLD_PEER_ASK;
    request.u.peer.owner = group_node_name(c->group, k->self);
    request.u.peer.epoch = c->group->epoch;
    request.u.peer.consent_ms = k->times.ttl_ms;
    for (i = 0; i < c->group->n_nodes; i++) {
        if (i != k->self) {
            request.u.peer.node = group_node_name(c->group, i);
            s->open++;
            s->ask[i] = world_start(c->world, &request, on_reply, c);
        }
    }
    if (s->open == 0) {
        extend_deadline(c);
    }
}

/* Returns when to ask the peers for consent to serve without etcd: once half of the time that the
 * last lease renewal allows has passed. */
static int64_t next_request_ms(const struct controller *c)
{
    const struct lease_keeper *k = c->keeper;
    const struct group_peers *p = c->group->peers;
    int64_t sent_ms = lease_renewal_from_stop(&k->times, p->stop_at_ms);

    /* The consent of all peers is safe only if all nodes have the same list of servers. */
    if (!k->peer_consent || p->difference[0] != '\0' || c->group->owner != k->self ||
        world_now_ms(c->world) >= p->stop_at_ms) {
        return GROUP_NEVER_MS;
    }
    if (p->by_consent || k->consent.asked_ms >= sent_ms) {
        return k->consent.asked_ms + k->times.renew_ms;
    }
    return sent_ms + (p->stop_at_ms - sent_ms) / 2;
}

static void on_request_timer(void *arg, uint64_t request, const struct world_result *result)
{
    struct controller *c = arg;

    (void)request;
    (void)result;
    c->keeper->consent.timer = 0;
    request_consent(c);
    peer_consent_schedule(c);
}

void peer_consent_schedule(struct controller *c)
{
    struct consent_state *s = &c->keeper->consent;
    int64_t at_ms = next_request_ms(c);

    if (s->timer != 0 && s->due_ms == at_ms) {
        return;
    }
    controller_cancel_request(c, &s->timer);
    s->due_ms = at_ms;
    if (at_ms != GROUP_NEVER_MS) {
        s->timer = lease_keeper_set_timer(c, at_ms, on_request_timer);
    }
    if (!c->group->peers->by_consent && s->granted) {
        s->granted = false;
    }
}

static void on_request(void *arg, uint64_t request, const struct world_result *result);

void peer_consent_listen(struct controller *c)
{
    struct world_request request = lease_keeper_make_request(c, WORLD_PEER, WATCH_TIMEOUT_MS);

    request.u.peer.op = WORLD_PEER_LISTEN;
    c->keeper->consent.listen = world_start(c->world, &request, on_request, c);
}

static void on_listen_timer(void *arg, uint64_t request, const struct world_result *result)
{
    (void)request;
    (void)result;
    peer_consent_listen(arg);
}

/* Decides whether the requesting peer may keep serving without etcd. */
static enum baton_err decide_consent(
    struct controller *c, const struct world_question *question, struct baton_error *error)
{
    struct group_event event = controller_make_event(c, GROUP_EV_CONSENT);
    enum baton_err err;

    event.u.consent.owner = group_find_node(c->group, question->owner);
    event.u.consent.epoch = question->epoch;
    event.u.consent.until_ms = event.now_ms + lease_takeover_ban_ms(question->consent_ms);
    if (event.u.consent.owner == GROUP_NOBODY || event.u.consent.owner == c->keeper->self) {
        return baton_fail(
            error, BATON_REFUSED, "%s is not one of the other nodes in this configuration",
            question->owner);
    }
    if (question->consent_ms <= 0 || question->consent_ms > CONSENT_MAX_MS) {
        return baton_fail(
            error, BATON_REFUSED, "the requested consent time, %lld ms, is out of range",
            (long long)question->consent_ms);
    }
    err = controller_handle_event(c, &event, error);
    if (err == BATON_OK) {
        c->keeper->consent.given_to = event.u.consent.owner;
        c->keeper->consent.given_ms = event.now_ms;
    }
    return err;
}

static void on_request(void *arg, uint64_t request, const struct world_result *result)
{
    struct controller *c = arg;
    struct lease_keeper *k = c->keeper;
    const struct world_question *question = result->question;
    struct world_request answer = lease_keeper_make_request(c, WORLD_PEER, k->times.renew_ms);
    struct baton_error error = {
        BATON_OK, "this node is not serving, and will not acquire the group"};

    (void)request;
    k->consent.listen = 0;
    if (result->outcome != WORLD_OK || question == NULL) {
        k->consent.listen =
            lease_keeper_set_timer(c, world_now_ms(c->world) + k->times.renew_ms, on_listen_timer);
        return;
    }
    answer.u.peer.op = WORLD_PEER_ANSWER;
    answer.u.peer.ticket = question->ticket;
    answer.u.peer.yes = decide_consent(c, question, &error) == BATON_OK;
    answer.u.peer.why = error.text;
    controller_log(
        c, WORLD_WARNING, k->self, "failsafe",
        "%s can't reach etcd and asks whether it may remain the active node: %s%s%s",
        question->owner, answer.u.peer.yes ? "yes" : "no", answer.u.peer.yes ? "" : ", ",
        answer.u.peer.yes ? "" : error.text);
    k->consent.listen = world_start(c->world, &answer, on_listen_timer, c);
}

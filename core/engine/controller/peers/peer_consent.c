/* Failsafe: the store does not answer, and the owner asks all other nodes for their consent, that
 * they do not serve and leave the baton alone. One no, or one that is silent, and the lease goes
 * on running out. And the other way round: what another owner asks us, the group answers. */
#include "engine/controller/internal.h"

#include <stdio.h>

/* ---- We ask ---- */

static void drop_round(struct controller *c)
{
    struct keeper_consent *s = &c->keeper->consent;
    int i;

    for (i = 0; i < c->group->n_nodes; i++) {
        lease_keeper_drop(c, &s->ask[i]);
    }
    s->open = 0;
}

static void round_over(struct controller *c)
{
    struct lease_keeper *k = c->keeper;
    struct keeper_consent *s = &k->consent;
    int64_t stop_at_ms = lease_stop_at_ms(&k->times, s->asked_ms);
    char at[16];

    if (s->no > 0) {
        controller_log(
            c, WORLD_WARNING, k->self, "failsafe",
            "not all other nodes consent that this one serves: %s", s->why);
        s->granted = false;
        return;
    }
    if (!s->granted) {
        controller_log(
            c, WORLD_WARNING, k->self, "failsafe",
            "all other nodes consent that this one serves: serving until %s, and longer while they "
            "consent",
            lease_keeper_clock(c, stop_at_ms, at));
    }
    s->granted = true;
    lease_keeper_proven(c, stop_at_ms, true, "all other nodes consent that this one serves");
}

static void on_consent(void *arg, uint64_t request, const struct world_result *result)
{
    struct controller *c = arg;
    struct keeper_consent *s = &c->keeper->consent;
    int i;

    for (i = 0; i < c->group->n_nodes && s->ask[i] != request; i++) {
    }
    s->ask[i] = 0;
    if (result->outcome != WORLD_OK) {
        s->no++;
        snprintf(s->why, sizeof s->why, "%s: %.180s", group_node_name(c->group, i), result->detail);
    }
    if (--s->open == 0) {
        round_over(c);
    }
}

static void ask_all(struct controller *c)
{
    struct lease_keeper *k = c->keeper;
    struct keeper_consent *s = &k->consent;
    struct world_request request = lease_keeper_request(c, WORLD_PEER, k->times.renew_ms);
    int i;

    drop_round(c);
    s->asked_ms = world_now_ms(c->world);
    s->no = 0;
    request.u.peer.op = WORLD_PEER_ASK;
    request.u.peer.owner = group_node_name(c->group, k->self);
    request.u.peer.epoch = c->group->epoch;
    request.u.peer.consent_ms = k->times.ttl_ms;
    for (i = 0; i < c->group->n_nodes; i++) {
        if (i != k->self) {
            request.u.peer.node = group_node_name(c->group, i);
            s->open++;
            s->ask[i] = world_start(c->world, &request, on_consent, c);
        }
    }
    if (s->open == 0) {
        round_over(c);
    }
}

/* Nobody asks while the store proves it. Half of the time is left for the others. */
static int64_t when_to_ask(const struct controller *c)
{
    const struct lease_keeper *k = c->keeper;
    const struct group_peers *p = c->group->peers;
    int64_t sent_ms = lease_sent_ms(&k->times, p->stop_at_ms);

    /* Our list of servers counts only if it is the agreed one. */
    if (!k->peer_consent || p->difference[0] != '\0' || c->group->owner != k->self ||
        world_now_ms(c->world) >= p->stop_at_ms) {
        return GROUP_NEVER_MS;
    }
    if (p->by_consent || k->consent.asked_ms >= sent_ms) {
        return k->consent.asked_ms + k->times.renew_ms;
    }
    return sent_ms + (p->stop_at_ms - sent_ms) / 2;
}

static void due(void *arg, uint64_t request, const struct world_result *result)
{
    struct controller *c = arg;

    (void)request;
    (void)result;
    c->keeper->consent.timer = 0;
    ask_all(c);
    peer_consent_review(c);
}

void peer_consent_review(struct controller *c)
{
    struct keeper_consent *s = &c->keeper->consent;
    int64_t at_ms = when_to_ask(c);

    if (s->timer != 0 && s->due_ms == at_ms) {
        return;
    }
    lease_keeper_drop(c, &s->timer);
    s->due_ms = at_ms;
    if (at_ms != GROUP_NEVER_MS) {
        s->timer = lease_keeper_sleep(c, at_ms, due);
    }
    if (!c->group->peers->by_consent && s->granted) {
        s->granted = false;
    }
}

/* ---- We are asked ---- */

static void heard(void *arg, uint64_t request, const struct world_result *result);

void peer_consent_listen(struct controller *c)
{
    struct world_request request = lease_keeper_request(c, WORLD_PEER, KEEPER_WATCH_MS);

    request.u.peer.op = WORLD_PEER_LISTEN;
    c->keeper->consent.listen = world_start(c->world, &request, heard, c);
}

static void listen_again(void *arg, uint64_t request, const struct world_result *result)
{
    (void)request;
    (void)result;
    peer_consent_listen(arg);
}

static enum baton_err give_consent(
    struct controller *c, const struct world_question *question, struct baton_error *error)
{
    struct group_event event = controller_event(c, GROUP_EV_CONSENT);
    enum baton_err err;

    event.u.consent.owner = group_find_node(c->group, question->owner);
    event.u.consent.epoch = question->epoch;
    event.u.consent.until_ms = event.now_ms + lease_hold_ms(question->consent_ms);
    if (event.u.consent.owner == GROUP_NOBODY || event.u.consent.owner == c->keeper->self) {
        return baton_fail(
            error, BATON_REFUSED, "%s is not one of the other nodes in this configuration",
            question->owner);
    }
    if (question->consent_ms <= 0 || question->consent_ms > KEEPER_HOLD_MAX) {
        return baton_fail(
            error, BATON_REFUSED, "consent can't be given for %lld ms",
            (long long)question->consent_ms);
    }
    err = controller_feed(c, &event, error);
    if (err == BATON_OK) {
        c->keeper->consent.given_to = event.u.consent.owner;
        c->keeper->consent.given_ms = event.now_ms;
    }
    return err;
}

static void heard(void *arg, uint64_t request, const struct world_result *result)
{
    struct controller *c = arg;
    struct lease_keeper *k = c->keeper;
    const struct world_question *question = result->question;
    struct world_request answer = lease_keeper_request(c, WORLD_PEER, k->times.renew_ms);
    struct baton_error error = {BATON_OK, "it does not serve here, and nobody takes the baton"};

    (void)request;
    k->consent.listen = 0;
    if (result->outcome != WORLD_OK || question == NULL) {
        k->consent.listen =
            lease_keeper_sleep(c, world_now_ms(c->world) + k->times.renew_ms, listen_again);
        return;
    }
    answer.u.peer.op = WORLD_PEER_ANSWER;
    answer.u.peer.ticket = question->ticket;
    answer.u.peer.yes = give_consent(c, question, &error) == BATON_OK;
    answer.u.peer.why = error.text;
    controller_log(
        c, WORLD_WARNING, k->self, "failsafe",
        "%s can't reach the store and asks whether this node leaves it the baton: %s%s%s",
        question->owner, answer.u.peer.yes ? "yes" : "no", answer.u.peer.yes ? "" : ", ",
        answer.u.peer.yes ? "" : error.text);
    k->consent.listen = world_start(c->world, &answer, listen_again, c);
}

void peer_consent_stop(struct controller *c)
{
    drop_round(c);
    lease_keeper_drop(c, &c->keeper->consent.timer);
    lease_keeper_drop(c, &c->keeper->consent.listen);
}

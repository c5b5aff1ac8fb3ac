/* Simulates consent requests between peers, by which a node asks the others to confirm that they
 * are not serving and will not start for a while. */
#include "base/memory.h"
#include "internal.h"

#include <stdio.h>

/* Delivers the oldest waiting consent request from another peer to a daemon, if it is listening. */
static void deliver_request(struct sim *sim, const struct sim_instance *instance)
{
    struct event *question = NULL, *listener = NULL;
    int i;

    for (i = 0; i < sim->queue->n_events; i++) {
        struct event *event = &sim->queue->event[i];

        if (event->phase != PHASE_WAIT || event->kind != EVENT_PEER || event->deferred) {
            continue;
        }
        if (event->op == WORLD_PEER_LISTEN && sim_daemon_for_event(sim, event) == instance) {
            listener = event;
        } else if (
            event->op == WORLD_PEER_ASK && event->to == instance->place &&
            !event->payload->consent->asked &&
            (question == NULL || event->number < question->number)) {
            question = event;
        }
    }
    if (question == NULL || listener == NULL) {
        return;
    }
    question->payload->consent->asked = true;
    *listener->payload->consent = *question->payload->consent;
    listener->payload->consent->ticket = question->number;
    sim_response_set_result(
        listener, END_OK_TEXT, "consent request from %s", question->payload->consent->owner);
    queue_unschedule(sim, listener);
    sim_response_end(sim, listener, END_OK_TEXT);
}

static void send_request(struct sim *sim, struct event *event, const struct world_request *request)
{
    int64_t transit_ms = sim->probe_ms;

    event->node = (int8_t)names_find(NODES_OF(sim), request->u.peer.node);
    snprintf(
        event->payload->consent->owner, sizeof event->payload->consent->owner, "%s",
        request->u.peer.owner);
    event->payload->consent->epoch = request->u.peer.epoch;
    event->payload->consent->consent_ms = request->u.peer.consent_ms;
    if (event->node == GROUP_NOBODY) {
        sim_response_end_with_text(sim, event, END_UNKNOWN_TEXT, "unknown node name");
        return;
    }
    event->to = (int8_t)(SIM_NODE + event->node);
    if (model_is_host_unresponsive(sim, event->to) ||
        !model_send_reliably(sim, event->from, event->to, &transit_ms)) {
        sim_response_end_at_deadline(sim, event, END_NO_RESPONSE);
    } else {
        sim_schedule_request(sim, event, sim->now_ms + transit_ms);
    }
}

/* Replies to a peer's request for consent to serve. The reply arrives after the network delay. */
static void send_reply(struct sim *sim, struct event *event, const struct world_request *request)
{
    struct event *question = queue_find_event(sim, request->u.peer.ticket);
    int64_t transit_ms = 0;

    if (question == NULL || question->kind != EVENT_PEER || question->op != WORLD_PEER_ASK ||
        question->phase != PHASE_WAIT || question->to != event->from ||
        !question->payload->consent->asked) {
        sim_response_end_with_text(
            sim, event, END_FAIL_TEXT,
            "the peer's request for failsafe consent is no longer pending");
        return;
    }
    sim_response_end_with_text(sim, event, END_OK_TEXT, "answered");
    if (!model_send_reliably(sim, question->to, question->from, &transit_ms) ||
        sim->now_ms + transit_ms > question->deadline_ms) {
        return; /* the reply is lost or too late, so the request times out */
    }
    sim_response_set_result(
        question, request->u.peer.yes ? END_OK_TEXT : END_FAIL_TEXT, "%s",
        request->u.peer.why != NULL ? request->u.peer.why
        : request->u.peer.yes       ? "yes"
                                    : "no");
    question->phase = PHASE_RESPOND;
    question->deferred = false;
    queue_unschedule(sim, question);
    queue_insert(sim, question, sim->now_ms + transit_ms);
}

void sim_consent_start_request(
    struct sim *sim, struct event *event, const struct world_request *request)
{
    event->kind = EVENT_PEER;
    event->op = (uint8_t)request->u.peer.op;
    event->to = event->from;
    queue_alloc_payload(event, "");
    event->payload->consent = memory_calloc(1, sizeof *event->payload->consent);
    if (event->instance == 0 || !sim->inside->setup.peer_consent) {
        sim_response_end_with_text(
            sim, event, END_UNKNOWN_TEXT,
            "failsafe mode is off, so peers exchange no consent requests");
        return;
    }
    switch (request->u.peer.op) {
    case WORLD_PEER_ASK:
        send_request(sim, event, request);
        break;
    case WORLD_PEER_LISTEN:
        event->phase = PHASE_WAIT;
        queue_insert(sim, event, event->deadline_ms);
        deliver_request(sim, sim_daemon_for_event(sim, event));
        break;
    case WORLD_PEER_ANSWER:
        send_reply(sim, event, request);
        break;
    }
}

void sim_consent_receive_request(struct sim *sim, struct event *event)
{
    const struct sim_instance *instance = &sim->instance[1 + event->node];

    if (instance->killed) {
        sim_response_set_result(event, END_UNKNOWN_TEXT, "connection refused");
        sim_response_send(sim, event);
        return;
    }
    event->phase = PHASE_WAIT;
    queue_insert(sim, event, event->deadline_ms);
    deliver_request(sim, instance);
}

void sim_consent_on_timeout(struct sim *sim, struct event *event)
{
    if (event->op == WORLD_PEER_ASK) {
        sim_response_end_at_deadline(sim, event, END_NO_RESPONSE);
    } else {
        sim_response_end_with_text(sim, event, END_UNKNOWN_TEXT, "no consent request arrived");
    }
}

void sim_consent_discard_requests(struct sim *sim, const struct sim_instance *instance)
{
    int i;

    for (i = 0; i < sim->queue->n_events; i++) {
        struct event *event = &sim->queue->event[i];

        if (event->phase == PHASE_WAIT && event->kind == EVENT_PEER &&
            event->op == WORLD_PEER_ASK && event->to == instance->place) {
            event->payload->consent->asked = true; /* hide the request from the next daemon */
        }
    }
}

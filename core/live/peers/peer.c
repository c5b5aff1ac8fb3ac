/* Implements WORLD_PEER: peers ask each other for consent to keep running without etcd; see
 * peer.h. */
#include "live/peers/peer.h"

#include "base/text_json.h"
#include "live/curl.h"
#include "live/request.h"

#include <jansson.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct peer {
    struct live_request head;
    enum world_peer_op op;
    /* State of an outgoing request: */
    struct curl_transfer transfer;
    char node[GROUP_NAME_MAX];
    /* State of a wait for an incoming request: */
    struct peer_wait wait;
    struct world_question question;
    char owner[GROUP_NAME_MAX];
};

/* Parses a peer's response. Without status 200 and a boolean "yes", the outcome is unknown. */
static void handle_response(struct peer *peer, int status)
{
    json_t *body =
        json_loadb(peer->transfer.body, peer->transfer.body_len, JSON_REJECT_DUPLICATES, NULL);
    const json_t *yes = json_object_get(body, "yes");
    const char *reason = json_string_value(json_object_get(body, "why"));
    enum world_outcome outcome = WORLD_UNKNOWN;
    char why[GROUP_TEXT_MAX];

    snprintf(why, sizeof why, "%s", reason != NULL ? reason : "no reason given");
    if (status == 200 && json_is_boolean(yes)) {
        outcome = json_is_true(yes) ? WORLD_OK : WORLD_FAIL;
    }
    json_decref(body);
    if (outcome == WORLD_UNKNOWN) {
        live_request_end_printf(
            &peer->head, outcome, status, "%s: HTTP status %d: %s", peer->node, status, why);
    } else {
        live_request_end_printf(
            &peer->head, outcome, status, "%s answered %s: %s", peer->node,
            outcome == WORLD_OK ? "yes" : "no", why);
    }
}

static void on_transfer_done(struct curl_transfer *transfer, CURLcode code)
{
    struct peer *peer = (struct peer *)((char *)transfer - offsetof(struct peer, transfer));
    char text[320];
    long status = 0;

    if (code == CURLE_OK) {
        curl_easy_getinfo(transfer->easy, CURLINFO_RESPONSE_CODE, &status);
        handle_response(peer, (int)status);
        return;
    }
    curl_transfer_classify(transfer, code, text, sizeof text);
    live_request_end_printf(&peer->head, WORLD_UNKNOWN, -1, "%s: %s", peer->node, text);
}

static void set_body(struct peer *peer, const struct world_request *wanted)
{
    json_t *body = json_pack(
        "{s:o, s:I, s:I}", "owner", text_to_json(wanted->u.peer.owner), "epoch",
        (json_int_t)wanted->u.peer.epoch, "consent_ms", (json_int_t)wanted->u.peer.consent_ms);
    char *text = json_dumps(body, JSON_COMPACT);

    json_decref(body);
    curl_easy_setopt(peer->transfer.easy, CURLOPT_POSTFIELDSIZE, (long)strlen(text));
    curl_easy_setopt(peer->transfer.easy, CURLOPT_COPYPOSTFIELDS, text);
    free(text);
    curl_transfer_add_header(&peer->transfer, "Content-Type: application/json");
}

/* Asks another peer for consent to run without etcd. Its certificate must match its node name. */
static bool send_request(
    struct peer *peer, const struct world_request *wanted, const struct config_peers *peers,
    char *why, size_t why_size)
{
    const struct config_node *node =
        live_find_node(peer->head.live, wanted->group, wanted->u.peer.node);
    char url[256];
    CURL *easy;

    if (node == NULL) {
        snprintf(why, why_size, "node %.64s is not in the configuration", wanted->u.peer.node);
        return false;
    }
    curl_transfer_init(&peer->transfer, peer->head.live, on_transfer_done);
    easy = peer->transfer.easy;
    set_body(peer, wanted);
    snprintf(peer->node, sizeof peer->node, "%s", node->name);
    snprintf(
        url, sizeof url, "https://%.64s:%d/v1/peer/%.64s", node->name, peers->failsafe_port,
        wanted->group);
    curl_easy_setopt(easy, CURLOPT_URL, url);
    curl_transfer_buffer_body(&peer->transfer, PEER_BYTES_MAX);
    curl_easy_setopt(easy, CURLOPT_SSLVERSION, (long)CURL_SSLVERSION_TLSv1_2);
    curl_easy_setopt(easy, CURLOPT_SSLCERT, peers->failsafe_certificate);
    curl_easy_setopt(easy, CURLOPT_SSLKEY, peers->failsafe_key);
    curl_transfer_set_verify(&peer->transfer, true, peers->failsafe_ca);
    return curl_transfer_start(
        &peer->transfer, node->address, peers->failsafe_port, true, why, why_size);
}

static void on_request(void *arg, const struct world_question *question)
{
    struct peer *peer = arg;
    struct world_result result = {.outcome = WORLD_OK, .code = -1, .detail = "asked"};

    peer->question = *question; /* copy: the result may be delivered after this call */
    snprintf(peer->owner, sizeof peer->owner, "%s", question->owner);
    peer->question.owner = peer->owner;
    result.question = &peer->question;
    live_request_end(&peer->head, &result);
}

static void await_request(struct peer *peer, const struct world_request *wanted)
{
    snprintf(peer->wait.group, sizeof peer->wait.group, "%s", wanted->group);
    peer->wait.on_request = on_request;
    peer->wait.arg = peer;
    peer_listener_wait(peer->head.live->listener, &peer->wait);
}

static void send_response(struct peer *peer, const struct world_request *wanted)
{
    const char *why = wanted->u.peer.why != NULL ? wanted->u.peer.why : "";

    if (peer_listener_respond(
            peer->head.live->listener, wanted->u.peer.ticket, wanted->u.peer.yes, why)) {
        live_request_end_printf(&peer->head, WORLD_OK, -1, "answered");
    } else {
        live_request_end_printf(
            &peer->head, WORLD_FAIL, -1, "the requesting peer has disconnected");
    }
}

static bool peer_start(
    struct live_request *request, const struct world_request *wanted, char *why, size_t why_size)
{
    struct peer *peer = (struct peer *)request;
    struct live *live = request->live;
    const struct config_peers *peers = live->config->peers;

    if (peers == NULL || !peers->failsafe || wanted->group == NULL) {
        snprintf(why, why_size, "no failsafe is configured");
        return false;
    }
    peer->op = wanted->u.peer.op;
    if (peer->op == WORLD_PEER_ASK) {
        return send_request(peer, wanted, peers, why, why_size);
    }
    if (live->listener == NULL) {
        live->listener = peer_listener_new(live);
    }
    if (peer->op == WORLD_PEER_LISTEN) {
        await_request(peer, wanted);
    } else {
        send_response(peer, wanted);
    }
    return true;
}

static void on_timeout(struct live_request *request, struct world_result *result)
{
    struct peer *peer = (struct peer *)request;

    if (peer->op == WORLD_PEER_LISTEN && peer_listener_error(request->live->listener)[0] != 0) {
        result->detail = peer_listener_error(request->live->listener);
    }
}

static void peer_stop(struct live_request *request)
{
    struct peer *peer = (struct peer *)request;

    curl_transfer_fini(&peer->transfer);
    peer_listener_cancel(&peer->wait);
}

const struct live_kind live_kind_peer = {
    .size = sizeof(struct peer),
    .start = peer_start,
    .stop = peer_stop,
    .on_deadline = WORLD_UNKNOWN,
    .at_deadline = on_timeout,
};

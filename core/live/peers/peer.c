/* Asking the Baton of another node, and being asked: see peer.h for the listener. */
#include "live/peers/peer.h"

#include "base/text_json.h"
#include "live/curl.h"
#include "live/internal.h"

#include <jansson.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct peer {
    struct live_request head;
    enum world_peer_op op;
    /* ASK */
    struct curl_transfer transfer;
    struct curl_slist *headers;
    char node[GROUP_NAME_MAX];
    size_t len;
    char body[PEER_BYTES_MAX];
    /* LISTEN */
    struct peer_wait wait;
    struct world_question question;
    char owner[GROUP_NAME_MAX];
};

static struct peer *peer_of(struct live_request *request)
{
    return (struct peer *)request;
}

/* ---- Asking ------------------------------------------------------------------------------ */

/* CURLOPT_WRITEFUNCTION */
static size_t on_body(char *data, size_t one, size_t len, void *arg)
{
    struct peer *peer = arg;

    if (len > sizeof peer->body - peer->len) {
        return CURL_WRITEFUNC_ERROR;
    }
    memcpy(peer->body + peer->len, data, len);
    peer->len += len;
    return one * len;
}

/* Only what says "yes" in so many words is a yes, and only "no" is a no. */
static void take_answer(struct peer *peer, int status)
{
    json_t *body = json_loadb(peer->body, peer->len, JSON_REJECT_DUPLICATES, NULL);
    const json_t *yes = json_object_get(body, "yes");
    const char *said = json_string_value(json_object_get(body, "why"));
    enum world_outcome outcome = WORLD_UNKNOWN;
    char why[GROUP_TEXT_MAX];

    snprintf(why, sizeof why, "%s", said != NULL ? said : "no reason given");
    if (status == 200 && json_is_boolean(yes)) {
        outcome = json_is_true(yes) ? WORLD_OK : WORLD_FAIL;
    }
    json_decref(body);
    if (outcome == WORLD_UNKNOWN) {
        live_request_say(
            &peer->head, outcome, status, "%s: HTTP status %d: %s", peer->node, status, why);
    } else {
        live_request_say(
            &peer->head, outcome, status, "%s says %s: %s", peer->node,
            outcome == WORLD_OK ? "yes" : "no", why);
    }
}

static void on_live_peer_done(struct curl_transfer *transfer, CURLcode code)
{
    struct peer *peer = (struct peer *)((char *)transfer - offsetof(struct peer, transfer));
    char text[320];
    long status = 0;

    if (code == CURLE_OK) {
        curl_easy_getinfo(transfer->easy, CURLINFO_RESPONSE_CODE, &status);
        take_answer(peer, (int)status);
        return;
    }
    curl_transfer_judge(transfer, code, text, sizeof text);
    live_request_say(&peer->head, WORLD_UNKNOWN, -1, "%s: %s", peer->node, text);
}

static void set_body(struct peer *peer, const struct world_request *wanted)
{
    json_t *body = json_pack(
        "{s:o, s:I, s:I}", "owner", text_json(wanted->u.peer.owner), "epoch",
        (json_int_t)wanted->u.peer.epoch, "consent_ms", (json_int_t)wanted->u.peer.consent_ms);
    char *text = json_dumps(body, JSON_COMPACT);

    json_decref(body);
    curl_easy_setopt(peer->transfer.easy, CURLOPT_POSTFIELDSIZE, (long)strlen(text));
    curl_easy_setopt(peer->transfer.easy, CURLOPT_COPYPOSTFIELDS, text);
    free(text);
    peer->headers = curl_slist_append(NULL, "Content-Type: application/json");
    curl_easy_setopt(peer->transfer.easy, CURLOPT_HTTPHEADER, peer->headers);
}

/* Its address is connected to, its name is what the certificate must have. */
static bool live_peer_ask(
    struct peer *peer, const struct world_request *wanted, const struct config_peers *peers,
    char *why, size_t why_size)
{
    const struct config_node *node = live_node(peer->head.live, wanted->group, wanted->u.peer.node);
    char url[256];
    CURL *easy;

    if (node == NULL) {
        snprintf(why, why_size, "no node %.64s", wanted->u.peer.node);
        return false;
    }
    if (!curl_transfer_init(&peer->transfer, peer->head.live, on_live_peer_done, why, why_size)) {
        return false;
    }
    easy = peer->transfer.easy;
    set_body(peer, wanted);
    snprintf(peer->node, sizeof peer->node, "%s", node->name);
    snprintf(
        url, sizeof url, "https://%.64s:%d/v1/peer/%.64s", node->name, peers->failsafe_port,
        wanted->group);
    curl_easy_setopt(easy, CURLOPT_URL, url);
    curl_easy_setopt(easy, CURLOPT_USERAGENT, "baton");
    curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, on_body);
    curl_easy_setopt(easy, CURLOPT_WRITEDATA, peer);
    curl_easy_setopt(easy, CURLOPT_SSLVERSION, (long)CURL_SSLVERSION_TLSv1_2);
    curl_easy_setopt(easy, CURLOPT_SSLCERT, peers->failsafe_certificate);
    curl_easy_setopt(easy, CURLOPT_SSLKEY, peers->failsafe_key);
    curl_transfer_trust(&peer->transfer, true, peers->failsafe_ca);
    return curl_transfer_run(
        &peer->transfer, node->address, peers->failsafe_port, true, why, why_size);
}

/* ---- Being asked ------------------------------------------------------------------------- */

static void on_asked(void *arg, const struct world_question *question)
{
    struct peer *peer = arg;
    struct world_result result = {.outcome = WORLD_OK, .code = -1, .detail = "asked"};

    peer->question = *question; /* it outlives the call where this is within start */
    snprintf(peer->owner, sizeof peer->owner, "%s", question->owner);
    peer->question.owner = peer->owner;
    result.question = &peer->question;
    live_request_end(&peer->head, &result);
}

static void be_asked(struct peer *peer, const struct world_request *wanted)
{
    snprintf(peer->wait.group, sizeof peer->wait.group, "%s", wanted->group);
    peer->wait.asked = on_asked;
    peer->wait.arg = peer;
    peer_listener_wait(peer->head.live->listener, &peer->wait);
}

static void live_peer_answer(struct peer *peer, const struct world_request *wanted)
{
    const char *why = wanted->u.peer.why != NULL ? wanted->u.peer.why : "";

    if (peer_listener_answer(
            peer->head.live->listener, wanted->u.peer.ticket, wanted->u.peer.yes, why)) {
        live_request_say(&peer->head, WORLD_OK, -1, "answered");
    } else {
        live_request_say(&peer->head, WORLD_FAIL, -1, "the peer that asked has disconnected");
    }
}

/* ---- The kind ---------------------------------------------------------------------------- */

static bool live_peer_start(
    struct live_request *request, const struct world_request *wanted, char *why, size_t why_size)
{
    struct peer *peer = peer_of(request);
    struct live *live = request->live;
    const struct config_peers *peers = live_config(live)->peers;

    if (peers == NULL || !peers->failsafe || wanted->group == NULL) {
        snprintf(why, why_size, "no failsafe is configured");
        return false;
    }
    peer->op = wanted->u.peer.op;
    if (peer->op == WORLD_PEER_ASK) {
        return live_peer_ask(peer, wanted, peers, why, why_size);
    }
    if (live->listener == NULL) {
        live->listener = peer_listener_new(live);
    }
    if (peer->op == WORLD_PEER_LISTEN) {
        be_asked(peer, wanted);
    } else {
        live_peer_answer(peer, wanted);
    }
    return true;
}

static void live_peer_at_deadline(struct live_request *request, struct world_result *result)
{
    struct peer *peer = peer_of(request);

    if (peer->op == WORLD_PEER_LISTEN && peer_listener_why(request->live->listener)[0] != 0) {
        result->detail = peer_listener_why(request->live->listener);
    }
}

static void live_peer_stop(struct live_request *request)
{
    struct peer *peer = peer_of(request);

    if (peer->op == WORLD_PEER_ASK) {
        curl_transfer_fini(&peer->transfer);
        curl_slist_free_all(peer->headers);
    }
    peer_listener_leave(&peer->wait);
}

const struct live_kind live_kind_peer = {
    .size = sizeof(struct peer),
    .start = live_peer_start,
    .stop = live_peer_stop,
    .on_deadline = WORLD_UNKNOWN,
    .at_deadline = live_peer_at_deadline,
};

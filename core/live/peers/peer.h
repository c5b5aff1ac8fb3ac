/* Listener for the failsafe requests of other peers. The protocol is HTTPS with mutual TLS, one
 * request per connection:
 *
 *     POST /v1/peer/GROUP    {"owner": "server01", "epoch": 5, "consent_ms": 10000}
 *     200                    {"yes": true, "why": "…"}
 *
 * The client needs a certificate from the configured CA that is issued to `owner` (as DNS name or
 * IP address, or as CN if it has neither), and `owner` must be another node of the group; otherwise
 * the status is 403. An unknown group gets 404, and a malformed request 400, 411 or 413. The status
 * is 503 if the group's controller does not accept or answer the request in time.
 *
 * The number of connections (total and per address), the request size and the time of each stage
 * are limited. TLS 1.2 or later is required, without session resumption. The certificate files are
 * read when the listener is opened and at each reload. */
#ifndef BATON_LIVE_PEERS_PEER_H
#define BATON_LIVE_PEERS_PEER_H

#include "engine/world.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define PEER_BYTES_MAX       4096 /* maximum size of a whole request, or of a response body */
#define PEER_CONNECTIONS_MAX 32
#define PEER_PER_ADDRESS_MAX 8 /* maximum connections from one address */
#define PEER_READ_MS         3000
#define PEER_QUEUED_MS       2000
#define PEER_UNANSWERED_MS   5000
#define PEER_CLOSE_MS        1000
#define PEER_CONSENT_MAX_MS  3600000

struct live;
struct peer_listener;

/* Receives a peer's request, valid only during the call. May run within peer_listener_wait. */
typedef void peer_request_fn(void *arg, const struct world_question *question);

struct peer_wait { /* a wait for a peer's next request; part of the caller's struct */
    struct peer_listener *listener; /* NULL if not waiting */
    char group[GROUP_NAME_MAX];
    peer_request_fn *on_request;
    void *arg;
    struct peer_wait *prev, *next;
};

/* Creates the listener. Its socket is opened by the first peer_listener_wait. */
struct peer_listener *peer_listener_new(struct live *live);
/* Closes the listener and cancels all waits. Accepts NULL. */
void peer_listener_free(struct peer_listener *listener);
/* Closes all connections and reopens the listener with the new configuration. */
void peer_listener_reload(struct peer_listener *listener);

/* Waits for a request for wait->group. If undelivered requests are queued, the oldest is delivered
 * at once. If the listener can't be opened, each call tries again. */
void peer_listener_wait(struct peer_listener *listener, struct peer_wait *wait);
void peer_listener_cancel(struct peer_wait *wait); /* does nothing if not waiting */

/* Sends the response to the request `ticket`. Returns false if the peer has disconnected. */
bool peer_listener_respond(
    struct peer_listener *listener, uint64_t ticket, bool yes, const char *why);

/* Returns the reason why the listener is closed, or "" if it is open. */
const char *peer_listener_error(const struct peer_listener *listener);

/* A peer's HTTP request for permission to keep running a group without etcd (failsafe mode). */

struct peer_request {
    char group[GROUP_NAME_MAX], owner[GROUP_NAME_MAX];
    int64_t epoch, consent_ms;
};

/* Parses a request into `out`. Returns 200, 0 if more bytes are needed, or an HTTP error. */
int peer_parse_request(const char *text, size_t len, struct peer_request *out);

#endif

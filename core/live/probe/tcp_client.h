/* A TCP connection of a request's own, on the loop.
 *
 * A name is looked up, and its addresses are tried one after the other. What fails ends the request
 * with a sentence that says why: WORLD_FAIL where the other side or the way to it said no,
 * WORLD_UNKNOWN where it could not be asked. */
#ifndef BATON_LIVE_PROBE_TCP_CLIENT_H
#define BATON_LIVE_PROBE_TCP_CLIENT_H

#include "live/request.h"

#include <event2/event_struct.h>

struct resolve;

/* The connection is there and, where something is to be heard, has something to read: called each
 * time that it does. May end the request. */
typedef void dial_ready_fn(struct live_request *request);

struct tcp_client { /* within the request's struct; zeroed: there is none */
    struct live_request *request;
    dial_ready_fn *ready;
    struct resolve *resolve;
    struct evutil_addrinfo *found, *next; /* of a name; the next one to try */
    struct event event;
    int fd; /* while `open` */
    bool open, connected, six;
    bool hears;  /* set before: what the other end says is wanted, and not only the connection */
    bool sends;  /* set before, with `hears`: `ready` is also called once when it is connected */
    bool lasts;  /* set before: it is held open for long, and nobody says anything */
    int said_no; /* errno of an address that refused; outweighs those that can't be asked */
};

void tcp_client_start(
    struct tcp_client *dial, struct live_request *request, const char *host, int port,
    dial_ready_fn *ready);

/* Close and free all; a zeroed one is fine. `reset`: without a farewell, so that it leaves no
 * TIME-WAIT behind. At some thousands a second that would use up our ports. */
void tcp_client_end(struct tcp_client *dial, bool reset);

/* Hand the socket over to the caller. -1: there is no established connection. */
int tcp_client_detach(struct tcp_client *dial);

/* The other end has taken the connection. From now on its machine is asked each second whether it
 * is still there. */
bool tcp_client_is_connected(struct tcp_client *dial);

/* The same of any socket. */
bool tcp_client_keeps(int fd);

/* WORLD_FAIL where the other side or the way to it said no; WORLD_UNKNOWN where we could not
 * ask: no route, descriptor or port of our own. */
enum world_outcome tcp_client_outcome(int error);

/* End the request with the outcome and the sentence of that errno. */
void tcp_client_end_by_error(struct live_request *request, int error);

/* "connection refused"; never NULL, valid until the next call. */
const char *tcp_client_sentence(int error);

/* What a stranger said goes into logs, JSON and terminals: all that is not printable ASCII
 * becomes '?', the line ends at its first line break. */
void tcp_client_printable(char *line);

#endif

/* Declarations shared by peer_listener.c and peer_connection.c. */
#ifndef BATON_LIVE_PEERS_PEER_INTERNAL_H
#define BATON_LIVE_PEERS_PEER_INTERNAL_H

#include "live/peers/peer.h"
#include "live/request.h"

#include <event2/bufferevent.h>
#include <netinet/in.h>
#include <openssl/ssl.h>

enum peer_stage {
    PEER_READING = 0, /* in the TLS handshake, or reading the request */
    PEER_WAITING,     /* request queued until the group is ready to receive it */
    PEER_DELIVERED,   /* request delivered; waiting for the controller's decision */
    PEER_RESPONDING,  /* sending the response */
};

struct peer_connection {
    struct peer_listener *listener;
    struct bufferevent *io;
    struct event *deadline;
    enum peer_stage stage;
    struct in6_addr from;
    char from_text[INET6_ADDRSTRLEN];
    uint64_t ticket;
    struct peer_request request;
    struct peer_connection *prev, *next;
};

struct peer_listener {
    struct live *live;
    SSL_CTX *tls; /* NULL if the listener is closed */
    struct evconnlistener *acceptor;
    struct event *resume_timer;
    int n_connections;
    struct peer_connection *connections; /* open connections, oldest first */
    struct peer_wait *waits;
    uint64_t last_ticket;
    int64_t logged_ms;
    char why[256]; /* reason why the listener is closed, or "" */
};

/* Handles an accepted connection. Takes ownership of `fd`, even on failure. */
void peer_connection_new(
    struct peer_listener *listener, evutil_socket_t fd, const struct sockaddr *from);
void peer_connection_free(struct peer_connection *conn);
/* Delivers the connection's request to the callback of `wait`. */
void peer_connection_deliver(struct peer_connection *conn, struct peer_wait *wait);
void peer_connection_respond(struct peer_connection *conn, int status, bool yes, const char *why);

#endif

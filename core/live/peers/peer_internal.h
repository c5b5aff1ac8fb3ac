/* What peer_listener.c and peer_connection.c share. */
#ifndef BATON_LIVE_PEERS_PEER_INTERNAL_H
#define BATON_LIVE_PEERS_PEER_INTERNAL_H

#include "live/internal.h"
#include "live/peers/peer.h"

#include <event2/bufferevent.h>
#include <netinet/in.h>
#include <openssl/ssl.h>

enum peer_stage {
    PEER_READING = 0, /* the handshake and the question */
    PEER_WAITING,     /* nobody listens for the group yet */
    PEER_ASKED,       /* somebody has the question */
    PEER_LEAVING,     /* the answer is on its way */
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
    SSL_CTX *tls; /* NULL: closed */
    struct evconnlistener *acceptor;
    struct event *rest;
    int n_visitors;
    struct peer_connection *visitors; /* oldest first */
    struct peer_wait *waits;
    uint64_t last_ticket;
    int64_t complained_ms;
    char why[256]; /* it is closed */
};

void peer_listener_tell_log(
    struct peer_listener *listener, enum world_level level, const char *text);

/* TLS 1.2 or later, our certificate, and a must of one of the CA from the other side. NULL with
 * the sentence, which names the file. */
SSL_CTX *peer_tls_new(const struct config_peers *peers, char *why, size_t size);

/* Is the (verified) certificate of the other side made out to `name`: DNS name, IP address, or
 * the CN where it has no name else (RFC 6125, 6.4; no wildcards)? */
bool peer_tls_is(SSL *ssl, const char *name);

/* peer_connection.c: one connection, from the handshake to the answer. */

/* Takes `fd` in any case. */
void peer_connection_new(
    struct peer_listener *listener, evutil_socket_t fd, const struct sockaddr *from);
void peer_connection_free(struct peer_connection *visitor);
/* Its question, to one who waits for it. */
void peer_connection_give(struct peer_connection *visitor, struct peer_wait *wait);
void peer_connection_answer(struct peer_connection *visitor, int status, bool yes, const char *why);

#endif

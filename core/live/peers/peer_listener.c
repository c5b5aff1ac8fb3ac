/* The peers' listener, open and closed: see peer.h. */
#include "live/peers/peer_internal.h"
#include "system/tls.h"

#include <errno.h>
#include <event2/listener.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <utlist.h>

#define LISTENER_REST_MS 500 /* after no descriptor was left for a visitor */

void peer_listener_tell_log(
    struct peer_listener *listener, enum world_level level, const char *text)
{
    struct world *world = live_world(listener->live);

    world->ops->log(world, &(struct world_log){.level = level, .event = "peer", .text = text});
}

/* ---- Open and closed --------------------------------------------------------------------- */

static void on_rested(evutil_socket_t fd, short what, void *arg)
{
    struct peer_listener *listener = arg;

    (void)fd;
    (void)what;
    if (listener->acceptor != NULL) {
        evconnlistener_enable(listener->acceptor);
    }
}

static void on_visitor(
    struct evconnlistener *acceptor, evutil_socket_t fd, struct sockaddr *from, int len, void *arg)
{
    (void)acceptor;
    (void)len;
    peer_connection_new(arg, fd, from);
}

/* No descriptor is left, most likely: libevent would come back here at once, for ever. */
static void on_no_visitor(struct evconnlistener *acceptor, void *arg)
{
    struct peer_listener *listener = arg;

    evconnlistener_disable(acceptor);
    event_add(listener->rest, &(struct timeval){0, LISTENER_REST_MS * 1000});
}

static void listener_close(struct peer_listener *listener)
{
    while (listener->visitors != NULL) {
        peer_connection_free(listener->visitors);
    }
    if (listener->acceptor != NULL) {
        evconnlistener_free(listener->acceptor);
        listener->acceptor = NULL;
    }
    SSL_CTX_free(listener->tls);
    listener->tls = NULL;
}

/* A kernel may be without IPv6. */
static int make_socket(bool *is_six)
{
    const int type = SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC;
    int fd = socket(AF_INET6, type, 0);

    *is_six = fd >= 0;
    if (fd >= 0) {
        return fd;
    }
    return socket(AF_INET, type, 0);
}

static int peer_listener_listen_on(int port)
{
    struct sockaddr_in6 six = {
        .sin6_family = AF_INET6, .sin6_addr = in6addr_any, .sin6_port = htons((uint16_t)port)};
    struct sockaddr_in four = {
        .sin_family = AF_INET,
        .sin_addr.s_addr = htonl(INADDR_ANY),
        .sin_port = htons((uint16_t)port)};
    int on = 1, off = 0;
    bool is_six, bound;
    int fd = make_socket(&is_six);

    if (fd < 0) {
        return -1;
    }
    setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    if (is_six) {
        setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof off);
    }
    bound = is_six ? bind(fd, (struct sockaddr *)&six, sizeof six) == 0
                   : bind(fd, (struct sockaddr *)&four, sizeof four) == 0;
    if (!bound || listen(fd, PEER_VISITORS_MAX) != 0) {
        int error = errno;

        close(fd);
        errno = error;
        return -1;
    }
    return fd;
}

static bool listener_open(struct peer_listener *listener, char *why, size_t size)
{
    const struct config_peers *peers = live_config(listener->live)->peers;
    int fd;

    if (peers == NULL || !peers->failsafe) {
        snprintf(why, size, "no failsafe is configured");
        return false;
    }
    listener->tls = peer_tls_new(peers, why, size);
    if (listener->tls == NULL) {
        return false;
    }
    fd = peer_listener_listen_on(peers->failsafe_port);
    if (fd < 0) {
        snprintf(why, size, "can't listen on port %d: %s", peers->failsafe_port, strerror(errno));
        return false;
    }
    listener->acceptor = evconnlistener_new(
        live_base(listener->live), on_visitor, listener,
        LEV_OPT_CLOSE_ON_FREE | LEV_OPT_CLOSE_ON_EXEC, 0, fd);
    evconnlistener_set_error_cb(listener->acceptor, on_no_visitor);
    return true;
}

static void listener_try(struct peer_listener *listener)
{
    char why[sizeof listener->why] = "";

    if (listener->acceptor != NULL) {
        return;
    }
    if (!listener_open(listener, why, sizeof why)) {
        listener_close(listener);
        if (strcmp(why, listener->why) != 0) {
            peer_listener_tell_log(listener, WORLD_ALERT, why);
        }
    }
    memcpy(listener->why, why, sizeof why);
}

/* ---- For others -------------------------------------------------------------------------- */

struct peer_listener *peer_listener_new(struct live *live)
{
    struct peer_listener *listener = calloc(1, sizeof *listener);

    listener->live = live;
    listener->complained_ms = INT64_MIN / 2;
    listener->rest = event_new(live_base(live), -1, 0, on_rested, listener);
    return listener;
}

void peer_listener_free(struct peer_listener *listener)
{
    if (listener == NULL) {
        return;
    }
    while (listener->waits != NULL) {
        peer_listener_leave(listener->waits);
    }
    listener_close(listener);
    event_free(listener->rest);
    free(listener);
}

void peer_listener_reload(struct peer_listener *listener)
{
    const struct config_peers *peers = live_config(listener->live)->peers;

    listener_close(listener);
    if (peers != NULL && peers->failsafe) {
        listener_try(listener);
    }
}

void peer_listener_wait(struct peer_listener *listener, struct peer_wait *wait)
{
    struct peer_connection *visitor;

    listener_try(listener);
    wait->listener = listener;
    DL_APPEND(listener->waits, wait);
    DL_FOREACH(listener->visitors, visitor)
    {
        if (visitor->stage == PEER_WAITING && strcmp(visitor->request.group, wait->group) == 0) {
            peer_connection_give(visitor, wait);
            return;
        }
    }
}

void peer_listener_leave(struct peer_wait *wait)
{
    if (wait->listener != NULL) {
        DL_DELETE(wait->listener->waits, wait);
        wait->listener = NULL;
    }
}

bool peer_listener_answer(
    struct peer_listener *listener, uint64_t ticket, bool yes, const char *why)
{
    struct peer_connection *visitor;

    DL_FOREACH(listener->visitors, visitor)
    {
        if (visitor->stage == PEER_ASKED && visitor->ticket == ticket) {
            peer_connection_answer(visitor, 200, yes, why);
            return true;
        }
    }
    return false;
}

const char *peer_listener_why(const struct peer_listener *listener)
{
    return listener->why;
}

/* ---- TLS ------------------------------------------------------------------------------------- */

SSL_CTX *peer_tls_new(const struct config_peers *peers, char *why, size_t size)
{
    const struct tls_files files = {
        .certificate = peers->failsafe_certificate,
        .key = peers->failsafe_key,
        .ca = peers->failsafe_ca,
    };
    char reason[512];
    SSL_CTX *tls;

    if (files.ca == NULL || files.certificate == NULL || files.key == NULL) {
        snprintf(why, size, "failsafe needs a CA, a certificate and a key");
        return NULL;
    }
    tls = tls_server(&files, reason, sizeof reason);
    if (tls == NULL) {
        snprintf(why, size, "failsafe: %s", reason);
        return NULL;
    }
    SSL_CTX_set_verify(tls, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, NULL);
    return tls;
}

bool peer_tls_is(SSL *ssl, const char *name)
{
    X509 *certificate = SSL_get1_peer_certificate(ssl);
    bool is;

    if (certificate == NULL || SSL_get_verify_result(ssl) != X509_V_OK) {
        X509_free(certificate);
        return false;
    }
    is = X509_check_host(certificate, name, 0, X509_CHECK_FLAG_NO_WILDCARDS, NULL) == 1 ||
         X509_check_ip_asc(certificate, name, 0) == 1;
    X509_free(certificate);
    return is;
}

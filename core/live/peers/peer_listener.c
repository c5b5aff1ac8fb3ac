/* Opens and closes the peer listener, and matches its requests with waiters; see peer.h. */
#include "live/peers/peer_internal.h"
#include "system/tls.h"

#include <errno.h>
#include <event2/listener.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <utlist.h>

#define LISTENER_PAUSE_MS 500 /* pause after accept() fails for lack of descriptors */

static void resume_accepting(evutil_socket_t fd, short what, void *arg)
{
    struct peer_listener *listener = arg;

    (void)fd;
    (void)what;
    if (listener->acceptor != NULL) {
        evconnlistener_enable(listener->acceptor);
    }
}

static void on_accept(
    struct evconnlistener *acceptor, evutil_socket_t fd, struct sockaddr *from, int len, void *arg)
{
    (void)acceptor;
    (void)len;
    peer_connection_new(arg, fd, from);
}

/* Pauses the listener after accept() failed, most likely for lack of descriptors. Otherwise
 * libevent would call back in a busy loop. */
static void on_accept_error(struct evconnlistener *acceptor, void *arg)
{
    struct peer_listener *listener = arg;

    evconnlistener_disable(acceptor);
    event_add(listener->resume_timer, &(struct timeval){0, LISTENER_PAUSE_MS * 1000});
}

static void listener_close(struct peer_listener *listener)
{
    while (listener->connections != NULL) {
        peer_connection_free(listener->connections);
    }
    if (listener->acceptor != NULL) {
        evconnlistener_free(listener->acceptor);
        listener->acceptor = NULL;
    }
    SSL_CTX_free(listener->tls);
    listener->tls = NULL;
}

static int listen_on_port(int port)
{
    struct sockaddr_in6 six = {
        .sin6_family = AF_INET6, .sin6_addr = in6addr_any, .sin6_port = htons((uint16_t)port)};
    struct sockaddr_in four = {
        .sin_family = AF_INET,
        .sin_addr.s_addr = htonl(INADDR_ANY),
        .sin_port = htons((uint16_t)port)};
    int on = 1, off = 0;
    int type = SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, fd = socket(AF_INET6, type, 0);
    bool is_six = fd >= 0, bound;

    fd = is_six ? fd : socket(AF_INET, type, 0); /* the kernel may have no IPv6 */
    if (fd < 0) {
        return -1;
    }
    setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    if (is_six) {
        setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof off);
    }
    bound = is_six ? bind(fd, (struct sockaddr *)&six, sizeof six) == 0
                   : bind(fd, (struct sockaddr *)&four, sizeof four) == 0;
    if (!bound || listen(fd, PEER_CONNECTIONS_MAX) != 0) {
        int error = errno;

        close(fd);
        errno = error;
        return -1;
    }
    return fd;
}

/* Creates a server context that requires a client certificate from the CA; NULL on failure. */
static SSL_CTX *create_tls_context(const struct config_peers *peers, char *why, size_t size)
{
    const struct tls_files files = {
        .certificate = peers->failsafe_certificate,
        .key = peers->failsafe_key,
        .ca = peers->failsafe_ca,
    };
    char reason[512];
    SSL_CTX *tls;

    if (files.ca == NULL || files.certificate == NULL || files.key == NULL) {
        snprintf(
            why, size,
            "failsafe mode (serving without etcd) needs a TLS CA, a certificate and a key");
        return NULL;
    }
    tls = tls_create_server(&files, reason, sizeof reason);
    if (tls == NULL) {
        snprintf(why, size, "failsafe: %s", reason);
        return NULL;
    }
    SSL_CTX_set_verify(tls, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, NULL);
    return tls;
}

static bool listener_open(struct peer_listener *listener, char *why, size_t size)
{
    const struct config_peers *peers = listener->live->config->peers;
    int fd;

    if (peers == NULL || !peers->failsafe) {
        snprintf(why, size, "no failsafe is configured");
        return false;
    }
    listener->tls = create_tls_context(peers, why, size);
    if (listener->tls == NULL) {
        return false;
    }
    fd = listen_on_port(peers->failsafe_port);
    if (fd < 0) {
        snprintf(why, size, "can't listen on port %d: %s", peers->failsafe_port, strerror(errno));
        return false;
    }
    listener->acceptor = evconnlistener_new(
        listener->live->base, on_accept, listener, LEV_OPT_CLOSE_ON_FREE | LEV_OPT_CLOSE_ON_EXEC, 0,
        fd);
    evconnlistener_set_error_cb(listener->acceptor, on_accept_error);
    return true;
}

static void ensure_open(struct peer_listener *listener)
{
    char why[sizeof listener->why] = "";

    if (listener->acceptor != NULL) {
        return;
    }
    if (!listener_open(listener, why, sizeof why)) {
        listener_close(listener);
        if (strcmp(why, listener->why) != 0) {
            live_log(listener->live, WORLD_ALERT, "peer", why);
        }
    }
    memcpy(listener->why, why, sizeof why);
}

struct peer_listener *peer_listener_new(struct live *live)
{
    struct peer_listener *listener = calloc(1, sizeof *listener);

    listener->live = live;
    listener->logged_ms = INT64_MIN / 2;
    listener->resume_timer = event_new(live->base, -1, 0, resume_accepting, listener);
    return listener;
}

void peer_listener_free(struct peer_listener *listener)
{
    if (listener == NULL) {
        return;
    }
    while (listener->waits != NULL) {
        peer_listener_cancel(listener->waits);
    }
    listener_close(listener);
    event_free(listener->resume_timer);
    free(listener);
}

void peer_listener_reload(struct peer_listener *listener)
{
    const struct config_peers *peers = listener->live->config->peers;

    listener_close(listener);
    if (peers != NULL && peers->failsafe) {
        ensure_open(listener);
    }
}

void peer_listener_wait(struct peer_listener *listener, struct peer_wait *wait)
{
    struct peer_connection *conn;

    ensure_open(listener);
    wait->listener = listener;
    DL_APPEND(listener->waits, wait);
    DL_FOREACH(listener->connections, conn)
    {
        if (conn->stage == PEER_WAITING && strcmp(conn->request.group, wait->group) == 0) {
            peer_connection_deliver(conn, wait);
            return;
        }
    }
}

void peer_listener_cancel(struct peer_wait *wait)
{
    if (wait->listener != NULL) {
        DL_DELETE(wait->listener->waits, wait);
        wait->listener = NULL;
    }
}

bool peer_listener_respond(
    struct peer_listener *listener, uint64_t ticket, bool yes, const char *why)
{
    struct peer_connection *conn;

    DL_FOREACH(listener->connections, conn)
    {
        if (conn->stage == PEER_DELIVERED && conn->ticket == ticket) {
            peer_connection_respond(conn, 200, yes, why);
            return true;
        }
    }
    return false;
}

const char *peer_listener_error(const struct peer_listener *listener)
{
    return listener->why;
}

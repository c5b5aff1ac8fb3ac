/* Handles one connection to the peer listener; peer.h describes the protocol. */
#include "base/text_json.h"
#include "live/peers/peer_internal.h"
#include "system/tls.h"

#include <arpa/inet.h>
#include <event2/buffer.h>
#include <event2/bufferevent_ssl.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <utlist.h>

#define REJECT_LOG_MS 10000 /* minimum interval between log lines about rejections */

/* Logs a rejected connection, rate-limited so that unauthenticated clients can't fill the log. */
static void log_rejection(struct peer_connection *conn, const char *why)
{
    struct peer_listener *listener = conn->listener;
    int64_t now_ms = live_uptime_us() / 1000;
    char text[384];

    if (now_ms - listener->logged_ms >= REJECT_LOG_MS) {
        listener->logged_ms = now_ms;
        snprintf(text, sizeof text, "rejected a connection from %s: %s", conn->from_text, why);
        live_log(listener->live, WORLD_WARNING, "peer", text);
    }
}

static const char *http_reason_phrase(int status)
{
    switch (status) {
    case 200:
        return "OK";
    case 403:
        return "Forbidden";
    case 404:
        return "Not Found";
    case 411:
        return "Length Required";
    case 413:
        return "Content Too Large";
    case 503:
        return "Service Unavailable";
    default:
        return "Bad Request";
    }
}

void peer_connection_free(struct peer_connection *conn)
{
    struct peer_listener *listener = conn->listener;

    DL_DELETE(listener->connections, conn);
    listener->n_connections--;
    event_free(conn->deadline);
    bufferevent_free(conn->io);
    free(conn);
}

static void set_stage(struct peer_connection *conn, enum peer_stage stage, int timeout_ms)
{
    conn->stage = stage;
    util_set_timer_ms(conn->deadline, timeout_ms);
}

void peer_connection_respond(struct peer_connection *conn, int status, bool yes, const char *why)
{
    json_t *body = json_pack("{s:b, s:o}", "yes", yes, "why", text_to_json(why));
    char *text = json_dumps(body, JSON_COMPACT);

    json_decref(body);
    bufferevent_disable(conn->io, EV_READ);
    evbuffer_add_printf(
        bufferevent_get_output(conn->io),
        "HTTP/1.1 %d %s\r\nContent-Type: application/json\r\nContent-Length: %zu\r\n"
        "Connection: close\r\n\r\n%s",
        status, http_reason_phrase(status), strlen(text), text);
    free(text);
    set_stage(conn, PEER_RESPONDING, PEER_CLOSE_MS);
}

static void reject_request(struct peer_connection *conn, int status, const char *why)
{
    log_rejection(conn, why);
    peer_connection_respond(conn, status, false, why);
}

static void on_timeout(evutil_socket_t fd, short what, void *arg)
{
    struct peer_connection *conn = arg;

    (void)fd;
    (void)what;
    if (conn->stage == PEER_WAITING || conn->stage == PEER_DELIVERED) {
        peer_connection_respond(conn, 503, false, "no answer in time");
        return;
    }
    if (conn->stage == PEER_READING) {
        log_rejection(conn, "timed out reading the request");
    }
    peer_connection_free(conn);
}

void peer_connection_deliver(struct peer_connection *conn, struct peer_wait *wait)
{
    struct world_question question = {
        .ticket = conn->ticket,
        .owner = conn->request.owner,
        .epoch = conn->request.epoch,
        .consent_ms = conn->request.consent_ms,
    };

    set_stage(conn, PEER_DELIVERED, PEER_UNANSWERED_MS);
    peer_listener_cancel(wait);
    wait->on_request(wait->arg, &question);
}

/* Returns true if the peer's verified certificate is issued to `name`: as DNS name, IP address, or
 * as CN if it has no other name (RFC 6125, 6.4; no wildcards). */
static bool certificate_matches(const SSL *ssl, const char *name)
{
    X509 *certificate = SSL_get0_peer_certificate(ssl);

    return certificate != NULL && SSL_get_verify_result(ssl) == X509_V_OK &&
           (X509_check_host(certificate, name, 0, X509_CHECK_FLAG_NO_WILDCARDS, NULL) == 1 ||
            X509_check_ip_asc(certificate, name, 0) == 1);
}

/* Returns 200 if the group exists, and the client's certificate belongs to the request's owner,
 * which must be another node of the group. Otherwise returns an HTTP error and sets `why`. */
static int authorize_request(struct peer_connection *conn, const char **why)
{
    const struct config *config = conn->listener->live->config;
    const struct peer_request *request = &conn->request;
    int group = names_find(NAMES_OF(config->group, config->n_groups), request->group);

    if (group < 0) {
        *why = "no such group on this node";
        return 404;
    }
    *why = "the certificate does not belong to the active node named in the request";
    if (!certificate_matches(bufferevent_openssl_get_ssl(conn->io), request->owner)) {
        return 403;
    }
    *why = "the active node named in the request is not another node of the group";
    return names_find(NODES_OF(&config->group[group]), request->owner) != GROUP_NOBODY &&
                   strcmp(request->owner, config->peers->self) != 0
               ? 200
               : 403;
}

static void admit_request(struct peer_connection *conn)
{
    struct peer_listener *listener = conn->listener;
    struct peer_wait *wait;
    const char *why;
    int status = authorize_request(conn, &why);

    if (status != 200) {
        reject_request(conn, status, why);
        return;
    }
    bufferevent_disable(conn->io, EV_READ); /* only one request per connection */
    conn->ticket = ++listener->last_ticket;
    set_stage(conn, PEER_WAITING, PEER_QUEUED_MS);
    DL_FOREACH(listener->waits, wait)
    {
        if (strcmp(wait->group, conn->request.group) == 0) {
            peer_connection_deliver(conn, wait);
            return;
        }
    }
}

static void on_readable(struct bufferevent *io, void *arg)
{
    struct peer_connection *conn = arg;
    struct evbuffer *input = bufferevent_get_input(io);
    size_t len = evbuffer_get_length(input);
    const char *text = (const char *)evbuffer_pullup(input, -1);
    int status = conn->stage == PEER_READING ? peer_parse_request(text, len, &conn->request) : 0;

    if (status == 200) {
        admit_request(conn);
    } else if (status != 0) {
        reject_request(conn, status, "invalid request");
    }
}

static void on_written(struct bufferevent *io, void *arg)
{
    struct peer_connection *conn = arg;

    if (conn->stage == PEER_RESPONDING) {
        SSL_shutdown(bufferevent_openssl_get_ssl(io));
        peer_connection_free(conn);
    }
}

static void on_socket_event(struct bufferevent *io, short what, void *arg)
{
    struct peer_connection *conn = arg;
    char text[256];

    if ((what & (BEV_EVENT_EOF | BEV_EVENT_ERROR)) == 0) {
        return; /* The TLS handshake has completed. */
    }
    if ((what & BEV_EVENT_ERROR) != 0 && conn->stage == PEER_READING) {
        unsigned long error = bufferevent_get_openssl_error(io);

        tls_format_error(error, text, sizeof text);
        if (error != 0) {
            log_rejection(conn, text);
        }
    }
    peer_connection_free(conn);
}

/* Stores the client's address in the connection; IPv4 is mapped, as in ::ffff:1.2.3.4. */
static void store_client_address(const struct sockaddr *from, struct peer_connection *conn)
{
    if (from->sa_family == AF_INET6) {
        conn->from = ((const struct sockaddr_in6 *)(const void *)from)->sin6_addr;
    } else {
        conn->from.s6_addr[10] = conn->from.s6_addr[11] = 0xff;
        memcpy(
            &conn->from.s6_addr[12], &((const struct sockaddr_in *)(const void *)from)->sin_addr,
            4);
    }
    inet_ntop(AF_INET6, &conn->from, conn->from_text, sizeof conn->from_text);
}

static bool is_over_limit(const struct peer_listener *listener, const struct peer_connection *conn)
{
    const struct peer_connection *each;
    int same = 0;

    DL_FOREACH(listener->connections, each)
    {
        same += memcmp(&each->from, &conn->from, sizeof each->from) == 0;
    }
    return listener->n_connections >= PEER_CONNECTIONS_MAX || same >= PEER_PER_ADDRESS_MAX;
}

static bool start_tls_handshake(struct peer_connection *conn, evutil_socket_t fd)
{
    struct peer_listener *listener = conn->listener;

    conn->io = bufferevent_openssl_socket_new(
        listener->live->base, fd, SSL_new(listener->tls), BUFFEREVENT_SSL_ACCEPTING,
        BEV_OPT_CLOSE_ON_FREE);
    conn->deadline = event_new(listener->live->base, -1, 0, on_timeout, conn);
    bufferevent_openssl_set_allow_dirty_shutdown(conn->io, 1);
    bufferevent_setwatermark(conn->io, EV_READ, 0, PEER_BYTES_MAX);
    bufferevent_setcb(conn->io, on_readable, on_written, on_socket_event, conn);
    return bufferevent_enable(conn->io, EV_READ | EV_WRITE) == 0;
}

void peer_connection_new(
    struct peer_listener *listener, evutil_socket_t fd, const struct sockaddr *from)
{
    struct peer_connection *conn = calloc(1, sizeof *conn);

    conn->listener = listener;
    store_client_address(from, conn);
    if (is_over_limit(listener, conn)) {
        log_rejection(conn, "too many connections");
        close(fd);
        free(conn);
        return;
    }
    DL_APPEND(listener->connections, conn);
    listener->n_connections++;
    if (start_tls_handshake(conn, fd)) {
        set_stage(conn, PEER_READING, PEER_READ_MS);
    } else {
        peer_connection_free(conn);
    }
}

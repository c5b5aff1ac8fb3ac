/* One visitor at the peers' listener: see peer.h. */
#include "base/text_json.h"
#include "live/peers/peer_internal.h"
#include "system/tls.h"

#include <arpa/inet.h>
#include <event2/buffer.h>
#include <event2/bufferevent_ssl.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <utlist.h>

#define VISITOR_COMPLAIN_MS 10000 /* between two lines in the log on who was sent away */

/* ---- Words ------------------------------------------------------------------------------- */

/* Strangers must not be able to fill the log. */
static void tell_sent_away(struct peer_connection *visitor, const char *why)
{
    struct peer_listener *listener = visitor->listener;
    int64_t now_ms = live_now_us() / 1000;
    char text[384];

    if (now_ms - listener->complained_ms >= VISITOR_COMPLAIN_MS) {
        listener->complained_ms = now_ms;
        snprintf(text, sizeof text, "refused %s: %s", visitor->from_text, why);
        peer_listener_tell_log(listener, WORLD_WARNING, text);
    }
}

static const char *status_text(int status)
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

/* ---- Visitors ---------------------------------------------------------------------------- */

void peer_connection_free(struct peer_connection *visitor)
{
    struct peer_listener *listener = visitor->listener;

    DL_DELETE(listener->visitors, visitor);
    listener->n_visitors--;
    event_free(visitor->deadline);
    bufferevent_free(visitor->io);
    free(visitor);
}

static void visitor_stage(struct peer_connection *visitor, enum peer_stage stage, int timeout_ms)
{
    visitor->stage = stage;
    event_add(visitor->deadline, &(struct timeval){timeout_ms / 1000, timeout_ms % 1000 * 1000});
}

void peer_connection_answer(struct peer_connection *visitor, int status, bool yes, const char *why)
{
    json_t *body = json_pack("{s:b, s:o}", "yes", yes, "why", text_json(why));
    char *text = json_dumps(body, JSON_COMPACT);

    json_decref(body);
    bufferevent_disable(visitor->io, EV_READ);
    evbuffer_add_printf(
        bufferevent_get_output(visitor->io),
        "HTTP/1.1 %d %s\r\nContent-Type: application/json\r\nContent-Length: %zu\r\n"
        "Connection: close\r\n\r\n%s",
        status, status_text(status), strlen(text), text);
    free(text);
    visitor_stage(visitor, PEER_LEAVING, PEER_GOODBYE_MS);
}

static void peer_visitor_refuse(struct peer_connection *visitor, int status, const char *why)
{
    tell_sent_away(visitor, why);
    peer_connection_answer(visitor, status, false, why);
}

static void on_deadline(evutil_socket_t fd, short what, void *arg)
{
    struct peer_connection *visitor = arg;

    (void)fd;
    (void)what;
    if (visitor->stage == PEER_WAITING || visitor->stage == PEER_ASKED) {
        peer_connection_answer(visitor, 503, false, "no answer in time");
        return;
    }
    if (visitor->stage == PEER_READING) {
        tell_sent_away(visitor, "it was too slow");
    }
    peer_connection_free(visitor);
}

void peer_connection_give(struct peer_connection *visitor, struct peer_wait *wait)
{
    struct world_question question = {
        .ticket = visitor->ticket,
        .owner = visitor->request.owner,
        .epoch = visitor->request.epoch,
        .consent_ms = visitor->request.consent_ms,
    };

    visitor_stage(visitor, PEER_ASKED, PEER_UNANSWERED_MS);
    peer_listener_leave(wait);
    wait->asked(wait->arg, &question);
}

/* 200: the group is ours, and the one who asks is the other node of it that it says. */
static int peer_visitor_judge(struct peer_connection *visitor, const char **why)
{
    const struct config *config = live_config(visitor->listener->live);
    const struct peer_request *request = &visitor->request;
    int group = names_find(NAMES_OF(config->group, config->n_groups), request->group);

    if (group < 0) {
        *why = "no such group here";
        return 404;
    }
    *why = "the certificate does not belong to the active node named in the request";
    if (!peer_tls_is(bufferevent_openssl_get_ssl(visitor->io), request->owner)) {
        return 403;
    }
    *why = "the active node is not another node of the group";
    return names_find(NODES_OF(&config->group[group]), request->owner) != GROUP_NOBODY &&
                   strcmp(request->owner, config->peers->self) != 0
               ? 200
               : 403;
}

static void on_question(struct peer_connection *visitor)
{
    struct peer_listener *listener = visitor->listener;
    struct peer_wait *wait;
    const char *why;
    int status = peer_visitor_judge(visitor, &why);

    if (status != 200) {
        peer_visitor_refuse(visitor, status, why);
        return;
    }
    bufferevent_disable(visitor->io, EV_READ); /* it has said all that it may */
    visitor->ticket = ++listener->last_ticket;
    visitor_stage(visitor, PEER_WAITING, PEER_UNLISTENED_MS);
    DL_FOREACH(listener->waits, wait)
    {
        if (strcmp(wait->group, visitor->request.group) == 0) {
            peer_connection_give(visitor, wait);
            return;
        }
    }
}

static void on_read(struct bufferevent *io, void *arg)
{
    struct peer_connection *visitor = arg;
    struct evbuffer *input = bufferevent_get_input(io);
    size_t len = evbuffer_get_length(input);
    const char *text = (const char *)evbuffer_pullup(input, -1);
    int status = visitor->stage == PEER_READING ? peer_parse(text, len, &visitor->request) : 0;

    if (status == 200) {
        on_question(visitor);
    } else if (status != 0) {
        peer_visitor_refuse(visitor, status, "unknown request");
    }
}

static void on_written(struct bufferevent *io, void *arg)
{
    struct peer_connection *visitor = arg;

    if (visitor->stage == PEER_LEAVING) {
        SSL_shutdown(bufferevent_openssl_get_ssl(io));
        peer_connection_free(visitor);
    }
}

static void on_event(struct bufferevent *io, short what, void *arg)
{
    struct peer_connection *visitor = arg;
    char text[256];

    if ((what & (BEV_EVENT_EOF | BEV_EVENT_ERROR)) == 0) {
        return; /* shaken hands */
    }
    if ((what & BEV_EVENT_ERROR) != 0 && visitor->stage == PEER_READING) {
        unsigned long error = bufferevent_get_openssl_error(io);

        tls_say(error, text, sizeof text);
        if (error != 0) {
            tell_sent_away(visitor, text);
        }
    }
    peer_connection_free(visitor);
}

/* IPv4 ones as ::ffff:1.2.3.4. */
static void address_of(const struct sockaddr *from, struct peer_connection *visitor)
{
    if (from->sa_family == AF_INET6) {
        visitor->from = ((const struct sockaddr_in6 *)(const void *)from)->sin6_addr;
    } else {
        visitor->from.s6_addr[10] = visitor->from.s6_addr[11] = 0xff;
        memcpy(
            &visitor->from.s6_addr[12], &((const struct sockaddr_in *)(const void *)from)->sin_addr,
            4);
    }
    inet_ntop(AF_INET6, &visitor->from, visitor->from_text, sizeof visitor->from_text);
}

static bool is_crowded(const struct peer_listener *listener, const struct peer_connection *visitor)
{
    const struct peer_connection *each;
    int same = 0;

    DL_FOREACH(listener->visitors, each)
    {
        same += memcmp(&each->from, &visitor->from, sizeof each->from) == 0;
    }
    return listener->n_visitors >= PEER_VISITORS_MAX || same >= PEER_SAME_MAX;
}

static bool visitor_begin(struct peer_connection *visitor, evutil_socket_t fd)
{
    struct peer_listener *listener = visitor->listener;

    visitor->io = bufferevent_openssl_socket_new(
        live_base(listener->live), fd, SSL_new(listener->tls), BUFFEREVENT_SSL_ACCEPTING,
        BEV_OPT_CLOSE_ON_FREE);
    visitor->deadline = event_new(live_base(listener->live), -1, 0, on_deadline, visitor);
    bufferevent_openssl_set_allow_dirty_shutdown(visitor->io, 1);
    bufferevent_setwatermark(visitor->io, EV_READ, 0, PEER_BYTES_MAX);
    bufferevent_setcb(visitor->io, on_read, on_written, on_event, visitor);
    return bufferevent_enable(visitor->io, EV_READ | EV_WRITE) == 0;
}

void peer_connection_new(
    struct peer_listener *listener, evutil_socket_t fd, const struct sockaddr *from)
{
    struct peer_connection *visitor = calloc(1, sizeof *visitor);

    visitor->listener = listener;
    address_of(from, visitor);
    if (is_crowded(listener, visitor)) {
        tell_sent_away(visitor, "too many connections");
        close(fd);
        free(visitor);
        return;
    }
    DL_APPEND(listener->visitors, visitor);
    listener->n_visitors++;
    if (visitor_begin(visitor, fd)) {
        visitor_stage(visitor, PEER_READING, PEER_READ_MS);
    } else {
        peer_connection_free(visitor);
    }
}

/* An ICMP echo (RFC 792; RFC 4443, 4.1), and whose answer it is.
 *
 * The kernel's ping sockets need no rights, but on many hosts no group may use them; then it is raw
 * ones, for which batond keeps CAP_NET_RAW. Each echo carries a number that was drawn for this
 * process and the request's own, so that nobody else's answer, and no late one, is taken for ours.
 */
#include "live/probe/ping.h"

#include "live/internal.h"
#include "live/probe/tcp_client.h"
#include "live/resolve.h"

#include <errno.h>
#include <event2/event_struct.h>
#include <netinet/icmp6.h>
#include <netinet/ip.h>
#include <netinet/ip_icmp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define PING_READS 64 /* in one turn of the loop */

struct echo { /* both versions have the same head, RFC 4443, 4.1 */
    uint8_t type, code;
    uint16_t sum, id, number;
    uint64_t cookie, request;
};

struct pinger_end {
    struct pinger *pinger;
    int family, fd; /* fd -1: none yet */
    bool raw;
    struct event *event;
};

struct pinger {
    struct live *live;
    uint64_t cookie;
    struct pinger_end end[2];
};

struct ping {
    struct live_request head;
    struct sockaddr_storage address;
    socklen_t len;
    struct event again;
    int sent;
};

/* ---- Answers --------------------------------------------------------------------------- */

/* Of what came on a raw socket of IPv4 the IP header is there, too. */
static const uint8_t *skip_header(const struct pinger_end *end, const uint8_t *packet, size_t *len)
{
    size_t header =
        end->raw && end->family == AF_INET && *len > 0 ? (size_t)(packet[0] & 15) * 4 : 0;

    header = header < *len ? header : *len;
    *len -= header;
    return packet + header;
}

static void ping_take(const struct pinger_end *end, const uint8_t *packet, size_t len)
{
    struct live_request *request = NULL;
    struct echo echo;

    packet = skip_header(end, packet, &len);
    if (len < sizeof echo) {
        return;
    }
    memcpy(&echo, packet, sizeof echo);
    if (echo.type != (end->family == AF_INET ? ICMP_ECHOREPLY : ICMP6_ECHO_REPLY) ||
        echo.cookie != end->pinger->cookie) {
        return;
    }
    HASH_FIND(hh, end->pinger->live->requests, &echo.request, sizeof echo.request, request);
    if (request != NULL && request->kind == &live_kind_ping && !request->ended) {
        live_request_say(request, WORLD_OK, -1, "answered");
    }
}

static void on_ping_answer(evutil_socket_t fd, short what, void *arg)
{
    uint8_t packet[512];
    ssize_t len = 0;
    int i;

    (void)what;
    for (i = 0; i < PING_READS && len >= 0; i++) {
        len = recv(fd, packet, sizeof packet, 0);
        if (len > 0) {
            ping_take(arg, packet, (size_t)len);
        }
    }
}

/* ---- Questions ------------------------------------------------------------------------- */

static bool open_end(struct pinger *pinger, struct pinger_end *end, int family)
{
    int protocol = family == AF_INET ? (int)IPPROTO_ICMP : (int)IPPROTO_ICMPV6;

    end->pinger = pinger;
    end->family = family;
    end->fd = socket(family, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, protocol);
    end->raw = end->fd < 0;
    if (end->raw) {
        end->fd = socket(family, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, protocol);
    }
    if (end->fd < 0) {
        return false;
    }
    end->event =
        event_new(live_base(pinger->live), end->fd, EV_READ | EV_PERSIST, on_ping_answer, end);
    return event_add(end->event, NULL) == 0;
}

static struct pinger *pinger_of(struct live *live)
{
    struct pinger *pinger = live->pinger;

    if (pinger == NULL) {
        pinger = live->pinger = calloc(1, sizeof *pinger);
        pinger->cookie = live->world.ops->random(&live->world);
        pinger->live = live;
        pinger->end[0].fd = pinger->end[1].fd = -1;
    }
    return pinger;
}

static struct pinger_end *end_for(struct live *live, int family)
{
    struct pinger *pinger = pinger_of(live);
    struct pinger_end *end = &pinger->end[family == AF_INET6];

    return end->fd >= 0 || open_end(pinger, end, family) ? end : NULL;
}

/* RFC 1071. That of IPv6 the kernel makes. */
static uint16_t sum_of(const struct echo *echo)
{
    uint16_t word[sizeof *echo / 2];
    uint32_t sum = 0;
    size_t i;

    memcpy(word, echo, sizeof *echo);
    for (i = 0; i < sizeof word / sizeof word[0]; i++) {
        sum += word[i];
    }
    sum = (sum >> 16) + (sum & 0xffff);
    return (uint16_t)~(sum + (sum >> 16));
}

/* 0, or errno. */
static int send_echo(struct ping *ping, const struct pinger_end *end)
{
    struct echo echo = {.request = ping->head.id, .cookie = end->pinger->cookie};
    const struct sockaddr *to = (const struct sockaddr *)&ping->address;

    echo.type = end->family == AF_INET ? ICMP_ECHO : ICMP6_ECHO_REQUEST;
    echo.number = (uint16_t)(ping->head.id * WORLD_ECHOES + (uint64_t)ping->sent++);
    echo.sum = sum_of(&echo);
    return sendto(end->fd, &echo, sizeof echo, 0, to, ping->len) < 0 ? errno : 0;
}

static void ping_arm(struct ping *ping)
{
    int64_t gap_us = ping->head.timeout_ms * 1000 / WORLD_ECHOES;
    struct timeval gap = {gap_us / 1000000, gap_us % 1000000};

    if (ping->sent < WORLD_ECHOES) {
        event_add(&ping->again, &gap);
    }
}

static void on_again(evutil_socket_t fd, short what, void *arg)
{
    struct ping *ping = arg;

    (void)fd;
    (void)what;
    send_echo(ping, end_for(ping->head.live, ping->address.ss_family));
    ping_arm(ping);
}

static bool ping_start(
    struct live_request *request, const struct world_request *wanted, char *why, size_t why_size)
{
    struct ping *ping = (struct ping *)request;
    const char *host = wanted->u.ping.host;
    const struct pinger_end *end;
    int error;

    event_assign(&ping->again, live_base(request->live), -1, 0, on_again, ping);
    if (host == NULL || !resolve_literal(host, 0, &ping->address, &ping->len)) {
        snprintf(
            why, why_size, "a ping needs an address, not \"%.100s\"", host != NULL ? host : "");
        return false;
    }
    end = end_for(request->live, ping->address.ss_family);
    if (end == NULL) {
        snprintf(why, why_size, "no socket for a ping (needs CAP_NET_RAW): %s", strerror(errno));
        return false;
    }
    error = send_echo(ping, end);
    if (error != 0) {
        tcp_client_end_by_error(request, error);
    } else {
        ping_arm(ping);
    }
    return true;
}

static void ping_stop(struct live_request *request)
{
    event_del(&((struct ping *)request)->again);
}

static void ping_at_deadline(struct live_request *request, struct world_result *result)
{
    static char text[64];

    snprintf(text, sizeof text, "no answer within %.6g s", (double)request->timeout_ms / 1000);
    result->detail = text;
}

const struct live_kind live_kind_ping = {
    .size = sizeof(struct ping),
    .start = ping_start,
    .stop = ping_stop,
    .on_deadline = WORLD_FAIL,
    .observes = true,
    .at_deadline = ping_at_deadline,
};

void pinger_free(struct pinger *pinger)
{
    int i;

    for (i = 0; pinger != NULL && i < 2; i++) {
        if (pinger->end[i].event != NULL) {
            event_free(pinger->end[i].event);
        }
        if (pinger->end[i].fd >= 0) {
            close(pinger->end[i].fd);
        }
    }
    free(pinger);
}

#include "world/live/tcp.h"

#include "world/live/dial.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#define TCP_LINE_MAX 512 /* RFC 5321, 4.5.3.1.5 */

struct tcp {
    struct live_request head;
    struct dial dial;
    bool hold;
    char *expect; /* NULL: a connection is enough */
    size_t line_len;
    char line[TCP_LINE_MAX];
};

enum world_outcome tcp_outcome(int error)
{
    switch (error) {
    case ECONNREFUSED:
    case ECONNRESET:
    case ECONNABORTED:
    case ETIMEDOUT:
    case EHOSTUNREACH:
    case EHOSTDOWN:
    case EPIPE:
        return WORLD_FAIL;
    default:
        return WORLD_UNKNOWN;
    }
}

const char *tcp_sentence(int error)
{
    static char text[160];

    switch (error) {
    case ECONNREFUSED:
        return "connection refused";
    case ECONNRESET:
    case ECONNABORTED:
    case EPIPE:
        return "connection reset";
    case ETIMEDOUT:
        return "no answer, connection timed out";
    case EHOSTUNREACH:
    case EHOSTDOWN:
        return "host unreachable";
    case ENETUNREACH:
        return "this host has no route there";
    case EMFILE:
    case ENFILE:
        return "this host has no file descriptor left";
    case EADDRNOTAVAIL:
        return "this host has no local address or port left for it";
    case EPERM:
    case EACCES:
        return "this host's own firewall forbids it";
    default:
        snprintf(text, sizeof text, "this host could not ask: %s", strerror(error));
        return text;
    }
}

void tcp_end_by_error(struct live_request *request, int error)
{
    struct world_result result = {
        .outcome = tcp_outcome(error),
        .code = -1,
        .detail = tcp_sentence(error),
        .refused = error == ECONNREFUSED,
    };

    live_request_end(request, &result);
}

void tcp_printable(char *line)
{
    line[strcspn(line, "\r\n")] = 0;
    for (; *line != 0; line++) {
        if (*line < 0x20 || *line > 0x7e) {
            *line = '?';
        }
    }
}

static struct tcp *tcp_of(struct live_request *request)
{
    return (struct tcp *)request;
}

static bool banner_right(const struct tcp *tcp)
{
    return strncmp(tcp->line, tcp->expect, strlen(tcp->expect)) == 0;
}

static void judge_banner(struct tcp *tcp)
{
    bool right = banner_right(tcp);

    tcp_printable(tcp->line);
    if (right) {
        live_request_say(&tcp->head, WORLD_OK, -1, "connected, banner \"%.200s\"", tcp->line);
    } else {
        live_request_say(
            &tcp->head, WORLD_FAIL, -1, "banner \"%.200s\" instead of \"%.100s\"", tcp->line,
            tcp->expect);
    }
}

/* Whatever it says, until it lets go. */
static void on_held(struct tcp *tcp)
{
    char heard[TCP_LINE_MAX];
    ssize_t n = recv(tcp->dial.fd, heard, sizeof heard, 0);

    if (n == 0) {
        live_request_say(&tcp->head, WORLD_FAIL, -1, "the other end let go of the connection");
    } else if (n < 0 && errno != EAGAIN && errno != EINTR) {
        tcp_end_by_error(&tcp->head, errno);
    }
}

static void on_line(struct tcp *tcp)
{
    ssize_t n =
        recv(tcp->dial.fd, tcp->line + tcp->line_len, sizeof tcp->line - 1 - tcp->line_len, 0);

    if (n < 0 && (errno == EAGAIN || errno == EINTR)) {
        return;
    }
    if (n < 0) {
        tcp_end_by_error(&tcp->head, errno);
    } else if (n == 0 && tcp->line_len == 0) {
        live_request_say(&tcp->head, WORLD_FAIL, -1, "closed without a banner");
    } else {
        tcp->line_len += (size_t)n;
        tcp->line[tcp->line_len] = 0;
        if (n == 0 || banner_right(tcp) || strpbrk(tcp->line, "\r\n") != NULL ||
            tcp->line_len == sizeof tcp->line - 1) {
            judge_banner(tcp);
        }
    }
}

static void on_ready(struct live_request *request)
{
    struct tcp *tcp = tcp_of(request);

    if (tcp->hold) {
        on_held(tcp);
    } else if (tcp->expect != NULL) {
        on_line(tcp);
    } else {
        live_request_say(request, WORLD_OK, -1, "connected");
    }
}

static bool tcp_start(
    struct live_request *request, const struct world_request *wanted, char *why, size_t why_size)
{
    struct tcp *tcp = tcp_of(request);

    tcp->hold = tcp->dial.lasts = wanted->u.tcp.hold;
    if (!tcp->hold && wanted->u.tcp.expect != NULL && wanted->u.tcp.expect[0] != 0) {
        tcp->expect = strdup(wanted->u.tcp.expect);
    }
    return dial_start(
        &tcp->dial, request, wanted->u.tcp.host, wanted->u.tcp.port,
        tcp->hold || tcp->expect != NULL, on_ready, why, why_size);
}

static void tcp_at_deadline(struct live_request *request, struct world_result *result)
{
    static char text[128];
    struct tcp *tcp = tcp_of(request);
    double seconds = (double)request->timeout_ms / 1000;

    result->detail = text;
    if (!dial_was_connected(&tcp->dial, result, text, sizeof text)) {
        return;
    }
    if (tcp->hold) {
        result->outcome = WORLD_OK;
        snprintf(text, sizeof text, "still connected after %.6g s", seconds);
    } else if (tcp->line_len > 0) {
        tcp_printable(tcp->line);
        snprintf(text, sizeof text, "only \"%.60s\" of a banner within %.6g s", tcp->line, seconds);
    } else {
        snprintf(text, sizeof text, "connected, but no banner within %.6g s", seconds);
    }
}

static bool tcp_is_connected(struct live_request *request)
{
    return dial_is_connected(&tcp_of(request)->dial);
}

static void tcp_stop(struct live_request *request)
{
    struct tcp *tcp = tcp_of(request);

    dial_end(&tcp->dial, true);
    free(tcp->expect);
}

const struct live_kind live_kind_tcp = {
    .name = "tcp",
    .size = sizeof(struct tcp),
    .start = tcp_start,
    .stop = tcp_stop,
    .on_deadline = WORLD_FAIL,
    .observes = true,
    .at_deadline = tcp_at_deadline,
    .is_connected = tcp_is_connected,
};

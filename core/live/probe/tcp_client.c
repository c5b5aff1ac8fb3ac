#include "live/probe/tcp_client.h"

#include "live/internal.h"
#include "live/resolve.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* ---- What a failed connection says ------------------------------------------------------ */

enum world_outcome tcp_client_outcome(int error)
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

const char *tcp_client_sentence(int error)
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

void tcp_client_end_by_error(struct live_request *request, int error)
{
    struct world_result result = {
        .outcome = tcp_client_outcome(error),
        .code = -1,
        .detail = tcp_client_sentence(error),
        .refused = error == ECONNREFUSED,
    };

    live_request_end(request, &result);
}

void tcp_client_printable(char *line)
{
    line[strcspn(line, "\r\n")] = 0;
    for (; *line != 0; line++) {
        if (*line < 0x20 || *line > 0x7e) {
            *line = '?';
        }
    }
}

/* ---- A connection ----------------------------------------------------------------------- */

static void dial_let_go(struct tcp_client *dial)
{
    if (dial->open) {
        event_del(&dial->event);
        close(dial->fd);
        dial->open = false;
    }
}

static void dial_next(struct tcp_client *dial, int error);

static void on_dial_socket(evutil_socket_t fd, short what, void *arg)
{
    struct tcp_client *dial = arg;
    int error = 0;
    socklen_t len = sizeof error;

    /* One that failed can be read and written, says epoll: what can only be written has not. */
    if (!dial->connected && what != EV_WRITE &&
        (getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &len) != 0 || error != 0)) {
        dial_next(dial, error);
        return;
    }
    if (dial->sends && !dial->connected) {
        event_del(&dial->event);
        event_assign(
            &dial->event, live_base(dial->request->live), fd, EV_READ | EV_PERSIST, on_dial_socket,
            dial);
        if (event_add(&dial->event, NULL) != 0) {
            tcp_client_end_by_error(dial->request, errno);
            return;
        }
    }
    dial->connected = true;
    dial->ready(dial->request);
}

/* A firewall forgets a connection on which nothing is said, mostly after some minutes, and drops
 * what comes later: also that the other end has closed it. */
static void keep_alive(int fd)
{
    setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &(int){1}, sizeof(int));
    setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &(int){30}, sizeof(int));
    setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &(int){10}, sizeof(int));
    setsockopt(fd, IPPROTO_TCP, TCP_KEEPCNT, &(int){3}, sizeof(int));
}

/* Begin with one address. Returns 0, or errno where that failed at once. */
static int dial_one(struct tcp_client *dial, const struct sockaddr *address, socklen_t len)
{
    short wanted = EV_READ | EV_PERSIST | (dial->hears && !dial->sends ? 0 : EV_WRITE);

    dial->six = address->sa_family == AF_INET6;
    dial->fd = socket(address->sa_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (dial->fd < 0) {
        return errno;
    }
    dial->open = true;
    if (!dial->hears) {
        /* tcp(7). It is reset before we acknowledge that it is there: the service is not woken, and
         * has nobody to complain of in its log who said nothing. */
        setsockopt(dial->fd, IPPROTO_TCP, TCP_QUICKACK, &(int){0}, sizeof(int));
    }
    if (dial->lasts) {
        keep_alive(dial->fd);
    }
    event_assign(
        &dial->event, live_base(dial->request->live), dial->fd, wanted, on_dial_socket, dial);
    if ((connect(dial->fd, address, len) != 0 && errno != EINPROGRESS) ||
        event_add(&dial->event, NULL) != 0) {
        int error = errno;

        dial_let_go(dial);
        return error;
    }
    return 0;
}

/* The next address that can be tried, else the end with what one of them said. */
static void dial_next(struct tcp_client *dial, int error)
{
    dial_let_go(dial);
    for (;;) {
        struct evutil_addrinfo *at = dial->next;

        if (tcp_client_outcome(error) == WORLD_FAIL) {
            dial->said_no = error;
        }
        if (at == NULL) {
            break;
        }
        dial->next = at->ai_next;
        error = dial_one(dial, at->ai_addr, (socklen_t)at->ai_addrlen);
        if (error == 0) {
            return;
        }
    }
    error = dial->said_no != 0 ? dial->said_no : error;
    tcp_client_end_by_error(dial->request, error);
}

static void on_resolved(void *arg, struct evutil_addrinfo *found, const char *why)
{
    struct tcp_client *dial = arg;

    dial->resolve = NULL;
    if (found == NULL) {
        live_request_say(dial->request, WORLD_UNKNOWN, -1, "%s", why);
        return;
    }
    dial->found = dial->next = found;
    dial_next(dial, EADDRNOTAVAIL);
}

void tcp_client_start(
    struct tcp_client *dial, struct live_request *request, const char *host, int port,
    dial_ready_fn *ready)
{
    struct sockaddr_storage address;
    socklen_t len = 0;
    int error;

    dial->request = request;
    dial->ready = ready;
    if (!resolve_literal(host, port, &address, &len)) {
        dial->resolve = resolve_start(request->live, host, port, on_resolved, dial);
        return;
    }
    error = dial_one(dial, (const struct sockaddr *)&address, len);
    if (error != 0) {
        tcp_client_end_by_error(request, error);
    }
}

void tcp_client_end(struct tcp_client *dial, bool reset)
{
    static const struct linger at_once = {.l_onoff = 1, .l_linger = 0}; /* close sends a RST */

    resolve_cancel(dial->resolve);
    if (dial->open && reset) {
        setsockopt(dial->fd, SOL_SOCKET, SO_LINGER, &at_once, sizeof at_once);
    }
    dial_let_go(dial);
    if (dial->found != NULL) {
        evutil_freeaddrinfo(dial->found);
    }
}

int tcp_client_detach(struct tcp_client *dial)
{
    struct sockaddr_storage other;
    socklen_t len = sizeof other;

    if (!dial->open || getpeername(dial->fd, (struct sockaddr *)&other, &len) != 0) {
        return -1;
    }
    event_del(&dial->event);
    dial->open = false;
    return dial->fd;
}

/* A machine that dies meanwhile says nothing: its kernel is asked. */
bool tcp_client_keeps(int fd)
{
    static const struct {
        int level, name, value;
    } options[] = {
        {SOL_SOCKET, SO_KEEPALIVE, 1},         {IPPROTO_TCP, TCP_KEEPIDLE, 1},
        {IPPROTO_TCP, TCP_KEEPINTVL, 1},       {IPPROTO_TCP, TCP_KEEPCNT, 3},
        {IPPROTO_TCP, TCP_USER_TIMEOUT, 3000},
    };
    struct sockaddr_storage other;
    socklen_t len = sizeof other;
    size_t i;

    if (getpeername(fd, (struct sockaddr *)&other, &len) != 0) {
        return false;
    }
    for (i = 0; i < sizeof options / sizeof options[0]; i++) {
        setsockopt(
            fd, options[i].level, options[i].name, &options[i].value, sizeof options[i].value);
    }
    return true;
}

bool tcp_client_is_connected(struct tcp_client *dial)
{
    return dial->open && tcp_client_keeps(dial->fd);
}

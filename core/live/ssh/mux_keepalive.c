#include "live/ssh/mux_keepalive.h"

#include "live/ssh/mux.h"

#include <arpa/inet.h>
#include <errno.h>
#include <event2/buffer.h>
#include <event2/event.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define MUX_C_PROXY       0x1000000f
#define MUX_REPLIES       2 /* to the hello and to MUX_C_PROXY; then the server's messages follow */
#define WRITES_MAX        4
#define KEEPALIVE_IN_MAX  4096
#define KEEPALIVE_PACKETS 32768 /* the least that RFC 4253, 6.1 allows; none is ever sent */

enum message { /* RFC 4254, 9 */
    CHANNEL_OPEN = 90,
    CHANNEL_OPEN_CONFIRMATION = 91,
    CHANNEL_OPEN_FAILURE = 92,
    CHANNEL_CLOSE = 97,
    CHANNEL_REQUEST = 98,
    CHANNEL_SUCCESS = 99,
    CHANNEL_FAILURE = 100,
};

struct mux_keepalive {
    int fd;
    struct event *readable;
    struct evbuffer *in, *body;
    int replies;
    uint32_t channel; /* the server's number for it */
    bool pending, closed;
    mux_keepalive_fn *heard;
    void *arg;
};

/* Also after a short or interrupted write. False: not all of `body` was written. */
static bool write_body(struct mux_keepalive *keepalive)
{
    for (int i = 0; i < WRITES_MAX && evbuffer_get_length(keepalive->body) > 0; i++) {
        evbuffer_write(keepalive->body, keepalive->fd);
    }
    return evbuffer_get_length(keepalive->body) == 0;
}

/* Send `body` as a message. It always fits into the socket's buffer; if the master has gone, the
 * next read says so. */
static void send_message(struct mux_keepalive *keepalive, enum message type)
{
    uint32_t len = htonl((uint32_t)evbuffer_get_length(keepalive->body) + 2);
    const uint8_t head[] = {0, (uint8_t)type}; /* no padding */

    evbuffer_prepend(keepalive->body, head, sizeof head);
    evbuffer_prepend(keepalive->body, &len, sizeof len);
    write_body(keepalive);
    evbuffer_drain(keepalive->body, evbuffer_get_length(keepalive->body));
}

void mux_keepalive_send(struct mux_keepalive *keepalive)
{
    if (!keepalive->pending && !keepalive->closed) {
        keepalive->pending = true;
        mux_put(keepalive->body, keepalive->channel);
        mux_put_text(keepalive->body, "keepalive@openssh.com");
        evbuffer_add(keepalive->body, "\1", 1); /* want reply */
        send_message(keepalive, CHANNEL_REQUEST);
    }
}

bool mux_keepalive_is_pending(const struct mux_keepalive *keepalive)
{
    return keepalive->pending;
}

static uint32_t read_uint32(const uint8_t *bytes)
{
    uint32_t number;

    memcpy(&number, bytes, sizeof number);
    return ntohl(number);
}

/* The length of the padding, the type, our channel, and what the type has. True: an answer. */
static bool parse_message(struct mux_keepalive *keepalive, const uint8_t *message, size_t len)
{
    switch (len >= 6 ? message[1] : CHANNEL_CLOSE) {
    case CHANNEL_OPEN_CONFIRMATION:
        keepalive->channel = len >= 10 ? read_uint32(message + 6) : 0;
        return true;
    case CHANNEL_SUCCESS:
    case CHANNEL_FAILURE:
        return true;
    case CHANNEL_REQUEST: /* sshd's ClientAliveInterval uses any open channel */
        if (len > 10 && read_uint32(message + 6) < len - 10 &&
            message[10 + read_uint32(message + 6)] != 0) {
            mux_put(keepalive->body, keepalive->channel);
            send_message(keepalive, CHANNEL_FAILURE);
        }
        return false;
    case CHANNEL_OPEN_FAILURE:
    case CHANNEL_CLOSE:
        keepalive->closed = true;
        return false;
    default:
        return false;
    }
}

/* All complete packets. True: one was an answer. */
static bool parse_packets(struct mux_keepalive *keepalive)
{
    bool answered = false;

    for (;;) {
        size_t len = evbuffer_get_length(keepalive->in), size;
        const uint8_t *packet = evbuffer_pullup(keepalive->in, -1);

        if (len < 4 || len - 4 < (size = read_uint32(packet))) {
            return answered;
        }
        if (keepalive->replies < MUX_REPLIES) {
            keepalive->replies++;
        } else {
            answered = parse_message(keepalive, packet + 4, size) || answered;
        }
        evbuffer_drain(keepalive->in, 4 + size);
    }
}

static void on_master_data(evutil_socket_t fd, short what, void *arg)
{
    struct mux_keepalive *keepalive = arg;
    int got = evbuffer_read(keepalive->in, fd, KEEPALIVE_IN_MAX);
    bool failed = got == 0 || (got < 0 && errno != EAGAIN && errno != EINTR);
    bool answered = parse_packets(keepalive);

    (void)what;
    if (failed || keepalive->closed || evbuffer_get_length(keepalive->in) > KEEPALIVE_IN_MAX) {
        keepalive->closed = true;
        event_del(keepalive->readable);
        keepalive->heard(keepalive->arg, false);
    } else if (answered) {
        keepalive->pending = false;
        keepalive->heard(keepalive->arg, true);
    }
}

struct mux_keepalive *mux_keepalive_new(
    struct event_base *base, const char *socket, mux_keepalive_fn *heard, void *arg)
{
    struct mux_keepalive *keepalive = calloc(1, sizeof *keepalive);

    keepalive->fd = mux_connect(socket);
    keepalive->readable =
        event_new(base, keepalive->fd, EV_READ | EV_PERSIST, on_master_data, keepalive);
    keepalive->in = evbuffer_new();
    keepalive->body = evbuffer_new();
    keepalive->pending = true;
    keepalive->heard = heard;
    keepalive->arg = arg;
    mux_put_hello(keepalive->body);
    mux_put(keepalive->body, 8);
    mux_put(keepalive->body, MUX_C_PROXY);
    mux_put(keepalive->body, 1); /* the number of the request */
    if (keepalive->fd < 0 || !write_body(keepalive) || event_add(keepalive->readable, NULL) != 0) {
        mux_keepalive_free(keepalive);
        return NULL;
    }
    mux_put_text(keepalive->body, "session");
    mux_put(keepalive->body, 0); /* our number for the channel */
    mux_put(keepalive->body, 0); /* window */
    mux_put(keepalive->body, KEEPALIVE_PACKETS);
    send_message(keepalive, CHANNEL_OPEN);
    return keepalive;
}

void mux_keepalive_free(struct mux_keepalive *keepalive)
{
    if (keepalive != NULL) {
        event_free(keepalive->readable);
        evbuffer_free(keepalive->in);
        evbuffer_free(keepalive->body);
        if (keepalive->fd >= 0) {
            close(keepalive->fd);
        }
        free(keepalive);
    }
}

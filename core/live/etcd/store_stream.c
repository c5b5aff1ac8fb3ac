/* Runs an etcd watch, whose HTTP response is an endless stream of lines. */
#include "live/etcd/store_internal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct store_stream {
    struct curl_transfer transfer; /* must be first: the libcurl callback casts it */
    store_watch_fn *on_event;
    void *arg;
    struct event notify; /* runs the callback from the event loop, outside libcurl */
    bool ended;
};

static void schedule_callback(struct store_stream *stream)
{
    event_active(&stream->notify, EV_TIMEOUT, 0);
}

static void run_callback(evutil_socket_t fd, short what, void *arg)
{
    struct store_stream *stream = arg;

    (void)fd;
    (void)what;
    stream->on_event(stream->arg, stream->ended);
}

/* Buffers the watch response and handles each complete line (CURLOPT_WRITEFUNCTION). */
static size_t on_data(char *data, size_t item_size, size_t len, void *arg)
{
    struct store_stream *stream = arg;
    struct curl_transfer *t = &stream->transfer;
    char *line, *end;

    if (curl_transfer_append_body(data, item_size, len, t) != item_size * len) {
        return 0; /* ends the transfer */
    }
    line = t->body;
    while ((end = memchr(line, '\n', t->body_len - (size_t)(line - t->body))) != NULL) {
        enum etcd_stream kind = etcd_classify_watch(line, (size_t)(end - line));

        if (kind != ETCD_STREAM_QUIET) {
            stream->ended = stream->ended || kind == ETCD_STREAM_OVER;
            schedule_callback(stream);
        }
        line = end + 1;
    }
    t->body_len -= (size_t)(line - t->body);
    memmove(t->body, line, t->body_len);
    return item_size * len;
}

static void on_closed(struct curl_transfer *transfer, CURLcode code)
{
    struct store_stream *stream = (struct store_stream *)transfer;

    (void)code;
    stream->ended = true;
    schedule_callback(stream);
}

struct store_stream *store_stream_start(
    struct store *store, char *body, store_watch_fn *on_event, void *arg)
{
    struct store_stream *stream = calloc(1, sizeof *stream);
    const char *gateway = store->endpoint[store->last_good].gateway;
    char path[32], why[ETCD_DETAIL_MAX];

    stream->on_event = on_event;
    stream->arg = arg;
    event_assign(&stream->notify, store->live->base, -1, 0, run_callback, stream);
    snprintf(path, sizeof path, "%s/watch", gateway != NULL ? gateway : "/v3");
    if (!store_start_transfer(
            store, &stream->transfer, store->last_good, path, body, on_closed, why, sizeof why)) {
        stream->ended = true;
        schedule_callback(stream);
    } else {
        curl_easy_setopt(stream->transfer.easy, CURLOPT_WRITEFUNCTION, on_data);
        /* Leave the pooled connection free for the read that follows a watch event. */
        curl_easy_setopt(stream->transfer.easy, CURLOPT_FRESH_CONNECT, 1L);
    }
    free(body);
    return stream;
}

void store_stream_stop(struct store_stream *stream)
{
    if (stream == NULL) {
        return;
    }
    curl_transfer_fini(&stream->transfer);
    event_del(&stream->notify);
    free(stream);
}

#include "live/exec/streams.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define STREAM_READ_MAX  65536 /* bytes read of one stream in one turn of the loop */
#define STREAM_DRAIN_MAX 32    /* reads of a stream after the end; then it is left */
#define STREAM_REST_US   5000  /* between two reads of what is thrown away, where it rests */

/* ---- What it says -------------------------------------------------------------------- */

static void stream_close(struct stream *stream)
{
    if (stream->event != NULL) {
        event_free(stream->event);
        stream->event = NULL;
        close(stream->fd);
    }
    stream->fd = -1;
}

static void stream_keep(
    struct streams *streams, struct stream *stream, const char *text, size_t len)
{
    size_t room = stream->max - stream->len;
    size_t keep = len < room ? len : room;

    if (stream->len + keep + 1 > stream->size) {
        stream->size = stream->size == 0 ? 256 : stream->size;
        while (stream->size < stream->len + keep + 1) {
            stream->size *= 2;
        }
        stream->text = realloc(stream->text, stream->size);
    }
    memcpy(stream->text + stream->len, text, keep);
    stream->len += keep;
    stream->text[stream->len] = 0;
    streams->cut = streams->cut || keep < len;
}

/* False: nothing there now, or no more to come. */
static bool stream_read(struct streams *streams, struct stream *stream)
{
    static char buffer[STREAM_READ_MAX];
    ssize_t got = read(stream->fd, buffer, sizeof buffer);

    if (got > 0) {
        stream_keep(streams, stream, buffer, (size_t)got);
        if (stream->heard != NULL) {
            stream->heard(streams->heard_arg, buffer, (size_t)got);
        }
        return true;
    }
    if (got == 0 || (errno != EAGAIN && errno != EINTR)) {
        stream_close(stream);
    }
    return false;
}

static void on_rested(evutil_socket_t fd, short what, void *arg)
{
    struct streams *streams = arg;

    (void)fd;
    (void)what;
    if (streams->out.event != NULL) {
        event_add(streams->out.event, NULL);
    }
    if (streams->err.event != NULL) {
        event_add(streams->err.event, NULL);
    }
}

/* Who floods us waits for us: his pipe is full while we rest, and the loop is free for others. */
static void rest_from(struct streams *streams, struct stream *stream)
{
    const struct timeval rest = {0, STREAM_REST_US};

    if (streams->rest == NULL) {
        streams->rest = event_new(streams->base, -1, 0, on_rested, streams);
    }
    event_add(streams->rest, &rest);
    event_del(stream->event);
}

static void on_output(evutil_socket_t fd, short what, void *arg)
{
    struct streams *streams = arg;
    struct stream *stream = fd == streams->out.fd ? &streams->out : &streams->err;

    (void)what;
    if (stream_read(streams, stream) && streams->rests && stream->len == stream->max) {
        rest_from(streams, stream);
    }
}

static void stream_drain(struct streams *streams, struct stream *stream)
{
    int i;

    for (i = 0; i < STREAM_DRAIN_MAX && stream->event != NULL && stream_read(streams, stream);
         i++) {
    }
    stream_close(stream);
}

/* ---- What it is told ----------------------------------------------------------------- */

static void feed_close(struct streams *streams)
{
    if (streams->feed != NULL) {
        event_free(streams->feed);
        streams->feed = NULL;
    }
    if (streams->feed_fd >= 0) {
        close(streams->feed_fd);
        streams->feed_fd = -1;
    }
    free(streams->input);
    streams->input = NULL;
}

static void on_feed(evutil_socket_t fd, short what, void *arg)
{
    struct streams *streams = arg;
    ssize_t put = write(fd, streams->input + streams->fed, streams->input_len - streams->fed);

    (void)what;
    if (put > 0) {
        streams->fed += (size_t)put;
    }
    if ((streams->fed == streams->input_len && !streams->talks) ||
        (put < 0 && errno != EAGAIN && errno != EINTR)) {
        feed_close(streams);
    } else if (streams->fed == streams->input_len) {
        explicit_bzero(streams->input, streams->input_len); /* it may hold a secret */
        event_del(streams->feed);
    }
}

bool streams_write(struct streams *streams, const char *text, size_t len)
{
    size_t left = streams->input_len - streams->fed;
    char *all;

    if (streams->feed == NULL || (left > 0 && left + len > STREAMS_WAIT_MAX)) {
        return false;
    }
    all = malloc(left + len);
    memcpy(all, streams->input + streams->fed, left);
    memcpy(all + left, text, len);
    free(streams->input);
    streams->input = all;
    streams->input_len = left + len;
    streams->fed = 0;
    return event_add(streams->feed, NULL) == 0;
}

/* ---- All three ------------------------------------------------------------------------- */

static bool watch_output(struct streams *streams, struct stream *stream, int *fd)
{
    stream->event = event_new(streams->base, *fd, EV_READ | EV_PERSIST, on_output, streams);
    stream->fd = *fd;
    *fd = -1;
    return event_add(stream->event, NULL) == 0;
}

static bool watch_input(struct streams *streams, const struct child_setup *setup, int *fd)
{
    if (setup->input_len == 0 && !setup->talks) {
        return true;
    }
    streams->input = malloc(setup->input_len + 1);
    streams->feed = event_new(streams->base, *fd, EV_WRITE | EV_PERSIST, on_feed, streams);
    memcpy(streams->input, setup->input_len > 0 ? setup->input : "", setup->input_len);
    streams->input_len = setup->input_len;
    streams->feed_fd = *fd;
    *fd = -1;
    return event_add(streams->feed, NULL) == 0;
}

void streams_init(struct streams *streams, struct event_base *base, const struct child_setup *setup)
{
    *streams = (struct streams){.base = base, .feed_fd = -1, .heard_arg = setup->heard_arg};
    streams->out.heard = setup->heard;
    streams->err.heard = setup->heard_errors;
    streams->out.fd = streams->err.fd = -1;
    streams->out.max = setup->output_max;
    streams->err.max =
        setup->output_max > setup->errors_min ? setup->output_max : setup->errors_min;
    streams->talks = setup->talks;
    streams->rests = setup->program.reaped;
}

bool streams_watch(
    struct streams *streams, const struct child_setup *setup, struct spawn_pipes *pipes)
{
    return watch_output(streams, &streams->out, &pipes->out[0]) &&
           watch_output(streams, &streams->err, &pipes->err[0]) &&
           watch_input(streams, setup, &pipes->in[1]);
}

void streams_drain(struct streams *streams)
{
    stream_drain(streams, &streams->out);
    stream_drain(streams, &streams->err);
}

void streams_close(struct streams *streams)
{
    feed_close(streams);
    stream_close(&streams->out);
    stream_close(&streams->err);
    if (streams->rest != NULL) {
        event_free(streams->rest);
        streams->rest = NULL;
    }
}

void streams_free(struct streams *streams)
{
    streams_close(streams);
    free(streams->out.text);
    free(streams->err.text);
}

void streams_peek(const struct streams *streams, struct child_result *result)
{
    result->cut = streams->cut;
    result->out = streams->out.text != NULL ? streams->out.text : "";
    result->out_len = streams->out.len;
    result->err = streams->err.text != NULL ? streams->err.text : "";
    result->err_len = streams->err.len;
}

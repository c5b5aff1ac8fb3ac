/* What a program is told and what it says, by three pipes on the loop. What it says is kept up to a
 * limit; the rest is read and thrown away. For child.c and mux.c. */
#ifndef BATON_LIVE_EXEC_STREAMS_H
#define BATON_LIVE_EXEC_STREAMS_H

#include "live/exec/child.h"
#include "system/spawn.h"

#define STREAMS_WAIT_MAX (1 << 20) /* bytes that a program was told and has not read yet */

struct stream {          /* what it says */
    struct event *event; /* NULL: closed */
    int fd;
    char *text;
    size_t len, size, max;
    child_heard_fn *heard;
};

struct streams {
    struct event_base *base;
    struct event *feed, *rest;
    int feed_fd;
    char *input;
    size_t input_len, fed;
    struct stream out, err;
    bool cut;
    bool talks; /* its input stays open: streams_write */
    bool rests; /* who floods us waits for us */
    void *heard_arg;
};

/* Limits, and who hears it; nothing is open yet. */
void streams_init(
    struct streams *streams, struct event_base *base, const struct child_setup *setup);
/* Take our ends of the pipes, which are -1 there then. False with errno: some are taken, too. */
bool streams_watch(
    struct streams *streams, const struct child_setup *setup, struct spawn_pipes *pipes);
/* More input, behind what is still to be written. False: it is closed, or too much waits already.
 */
bool streams_write(struct streams *streams, const char *text, size_t len);
/* Read what is there still, and close. Somebody else may hold a pipe open (a service that was
 * started): that is not waited for. */
void streams_drain(struct streams *streams);
void streams_close(struct streams *streams);
/* Also the texts. */
void streams_free(struct streams *streams);
/* What it has said so far; of the result nothing else is touched. */
void streams_peek(const struct streams *streams, struct child_result *result);

#endif

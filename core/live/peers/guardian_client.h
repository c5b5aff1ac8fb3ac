/* The connection to this node's guardian (system/guardian/protocol.h), one for all groups.
 *
 * Made when it is needed first and kept from then on. Where no guardian listens, one is
 * started, which outlives the daemon. A guardian is told of the watchdog whenever
 * one is connected to; one that is new is armed again as the last one was. Nothing blocks.
 */
#ifndef BATON_LIVE_PEERS_GUARDIAN_CLIENT_H
#define BATON_LIVE_PEERS_GUARDIAN_CLIENT_H

#include "system/guardian/protocol.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct live;
struct guardian_link;

/* Called once for what was sent, unless it was forgotten before. `problem`: "", or why this
 * guardian can't be relied on. Valid during the call. */
typedef void guard_answer_fn(void *arg, const struct guardian_answer *answer, const char *problem);

/* One ARM, DISARM or ASK that waits for its answer. Lives in the caller's struct. */
struct guardian_link_call {
    struct guardian_link *link; /* NULL: not under way */
    struct guardian_request request;
    char *stop_list; /* ARM; the caller owns it */
    bool sent;
    guard_answer_fn *answered;
    void *arg;
    struct guardian_link_call *prev, *next;
};

/* Doesn't connect yet. */
struct guardian_link *guardian_link_new(struct live *live);
/* The guardian stays as it is. NULL is fine. */
void guardian_link_free(struct guardian_link *link);
/* The configuration is another one: tell the guardian. */
void guardian_link_send(struct guardian_link *link);

/* Sent as soon as there is a guardian, again if that one dies before it has answered. */
void guardian_link_call(struct guardian_link *link, struct guardian_link_call *call);
/* No answer is wanted any more. One that is over is fine. */
void guardian_link_forget(struct guardian_link_call *call);

/* Why there is no guardian now, "" where there is one. */
const char *guardian_link_why(const struct guardian_link *link);

#endif

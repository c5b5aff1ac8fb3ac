/* The connection to baton-guardian, which stops a service if batond fails to renew its deadline.
 *
 * The connection is opened on first use and then kept. If no guardian is listening, one is started,
 * which outlives the daemon. The watchdog configuration is sent on every connect, and a new
 * guardian is armed in the same way as its predecessor. No function blocks. */
#ifndef BATON_LIVE_PEERS_GUARDIAN_CLIENT_H
#define BATON_LIVE_PEERS_GUARDIAN_CLIENT_H

#include "system/guardian/protocol.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct live;
struct guardian_link;

/* Receives the response to a call, unless the call was cancelled. `problem` is the reason why the
 * guardian is unreliable, or "". The arguments are valid only during the callback. */
typedef void guardian_response_fn(
    void *arg, const struct guardian_answer *answer, const char *problem);

/* A pending ARM, DISARM or status request to the guardian. Embedded in the caller's struct. */
struct guardian_link_call {
    struct guardian_link *link; /* connection to the guardian; NULL if not pending */
    struct guardian_request request;
    char *stop_list; /* commands that stop the group, for ARM; owned by the caller */
    bool sent;
    guardian_response_fn *on_response;
    void *arg;
    struct guardian_link_call *prev, *next;
};

/* Creates the link to the guardian, without connecting yet. */
struct guardian_link *guardian_link_new(struct live *live);
/* Closes the link; the guardian keeps running and stays armed. Accepts NULL. */
void guardian_link_free(struct guardian_link *link);
/* Sends the configuration to the guardian again, after a reload. */
void guardian_link_reload(struct guardian_link *link);

/* Sends a call once a guardian is connected, and again if the guardian dies before responding. */
void guardian_link_submit(struct guardian_link *link, struct guardian_link_call *call);
/* Cancels a call, so that its callback is not invoked. Does nothing if the call has ended. */
void guardian_link_cancel(struct guardian_link_call *call);

/* Returns the reason why no guardian is connected, or "" if one is. */
const char *guardian_link_error(const struct guardian_link *link);

#endif

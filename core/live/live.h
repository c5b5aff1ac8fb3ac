/* The live world: libevent's loop, libcurl on it, processes, netlink, journal, log.
 *
 * See world.h for what every world keeps. Callbacks here cast, look at the timeout
 * first, make a result and hand it on; they decide nothing.
 */
#ifndef BATON_LIVE_LIVE_H
#define BATON_LIVE_LIVE_H

#include "base/error.h"
#include "config/config.h"
#include "engine/world.h"
#include "live/journal/journal.h"

struct event_base;

struct live_setup {
    struct event_base *base;
    struct journal *journal;     /* may be NULL (tests): records are acknowledged unwritten */
    const struct config *config; /* transports of the nodes, hooks, secrets, log; borrowed */
    const char *state_directory; /* NULL, or batond's own, if the configuration names another */
    int runner;   /* 0, or a connection to one, see runner_link.h; the world's own then */
    bool patient; /* no other group waits for a script: it may take its time */
};

enum baton_err live_new(
    const struct live_setup *setup, struct world **out, struct baton_error *error);

/* Cancels all requests, kills and reaps all children, flushes the log. */
void live_free(struct world *world);

/* Can hooks run as `user` (NULL: the default) from now on? Only root can change their user. */
bool live_can_run_hooks_as(struct world *world, const char *user);

/* Another configuration from now on (reload); running requests end as they began. The caller has
 * asked live_can_run_hooks_as. */
void live_set_config(struct world *world, const struct config *config);

/* A number that differs from one machine to another, and with each boot; 0: not known. */
uint32_t live_machine(void);

#endif

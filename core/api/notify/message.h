/* A message for the receivers of <notify>, as JSON: {"phase","subject","why","group","wall_ms"}.
 * The phase is "begin", "action", "update", "end", "planned" or "test"; "why" is the body. */
#ifndef BATON_API_NOTIFY_MESSAGE_H
#define BATON_API_NOTIFY_MESSAGE_H

#include "config/config.h"

#include <jansson.h>

#define MESSAGE_EXIT_PARTIAL 67 /* from notify-mail: only some recipients were refused */

json_t *message_new(
    const char *phase, const char *subject, const char *body, const char *groups, int64_t wall_ms);

/* Returns the message about an incident (see incident.h) in one of its phases. */
json_t *message_describe(const json_t *incident, const char *phase, int64_t wall_ms);

/* Runs the receiver's program, and returns the request. Returns 0 if a secret can't be read. */
uint64_t message_send(
    struct world *world, const struct config *config, const struct config_receiver *receiver,
    const json_t *message, world_done_fn *done, void *arg, struct baton_error *error);

#endif

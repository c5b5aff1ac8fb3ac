/* Translates a request of the world into one for a node's script. No I/O. */
#ifndef BATON_LIVE_NODE_NODE_REQUEST_H
#define BATON_LIVE_NODE_NODE_REQUEST_H

#include "config/config.h"
#include "live/node/frame.h"

/* Fills in the verb, scope, flags, fields and input of `out`, which is zeroed. `wanted` is of the
 * kind WORLD_EXEC, WORLD_ADDRESS or WORLD_FENCING_TOKEN. `secrets` has the value of each of a
 * command's secrets. The caller frees the texts of `out`, also after an error. */
enum baton_err node_request_build(
    const struct config *config, const struct world_request *wanted, char *const *secrets,
    struct frame_request *out, struct baton_error *error);

/* The request as an entry of the list $baton_allowed of node.sh. The caller frees it. NULL: it is
 * not a valid request. */
char *node_request_summarize(const struct config *config, const struct world_request *wanted);

/* Does the request run in a session under sudo? */
bool node_request_uses_sudo(
    const struct config_group *group, const struct config_node *node,
    const struct world_request *wanted);

#endif

/* A node as it is shown in status, events and metrics.
 *
 * Among peers a group keeps what the store said last of the other nodes, however old that is. If it
 * is stale, such a node is shown as Unknown, with its last state and the age of that as the reason.
 */
#ifndef BATON_API_STATUS_NODE_VIEW_H
#define BATON_API_STATUS_NODE_VIEW_H

#include "engine/controller/controller.h"

/* Returns the group's own node, or `copy`, which is filled in then. */
const struct group_node *node_view_node(
    const struct controller *controller, int node, struct group_node *copy);

/* The result of a status check as a word: "running", "stopped" or "unknown". */
const char *node_view_status(enum group_answer running);

/* Is the node's own Baton known to run? Without peers: true. */
bool node_view_alive(const struct controller *controller, int node);

/* As controller_service, but old news of the other nodes says nothing. */
void node_view_service(const struct controller *controller, struct controller_service *out);

/* The same in short: up, down, or neither is proven. */
enum group_answer node_view_serves(const struct controller *controller);

/* What a group is waiting for. */
struct node_view_wait {
    int node;
    char what[GROUP_TEXT_MAX]; /* "start postfix" */
    const char *detail;        /* of the resource's last status; valid until the next event */
    int64_t since_ms;
    int64_t due_ms; /* its timeout; GROUP_NEVER_MS if none is known */
};

/* The running step of the plan, else a resource that is starting or stopping on a node that
 * answers. Returns false if there is neither. */
bool node_view_wait(const struct controller *controller, struct node_view_wait *wait);

#endif

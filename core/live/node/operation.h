/* The controller's half of the check against late operations: the deadline on a node's own clock,
 * and the operation's number. node.sh describes the node's half. No I/O. */
#ifndef BATON_LIVE_NODE_OPERATION_H
#define BATON_LIVE_NODE_OPERATION_H

#include <stdbool.h>
#include <stdint.h>

/* How far a node's uptime is ahead of the controller's clock, at least. So a deadline never passes
 * later on the node than on the controller. Zeroed: not known. */
struct node_clock {
    bool known;
    int64_t ahead_ms;
};

/* The node has read `uptime_ms` between the controller's times `sent_ms` and `received_ms`. */
void operation_update_clock(
    struct node_clock *clock, int64_t uptime_ms, int64_t sent_ms, int64_t received_ms);

/* A table of the numbers of each scope, "GROUP@NODE". NULL is the empty table. */
struct operation_scope;

/* The number of the operation that began at `began_ms`; 0 if that is 0. A scope's numbers start at
 * the wall time, which is `wall_ahead_ms` ahead, so that they also rise over a restart. */
int64_t operation_number(
    struct operation_scope **scopes, const char *name, int64_t began_ms, int64_t wall_ahead_ms);
/* Takes `newest`, the highest number that the scope's node reports. If that number lies in the
 * future, the scope's numbers continue above it.
 *
 * Returns true if the node's first report was in the future: the wall clock was set back, and the
 * caller may send a refused request again. In later reports such a number is another controller's.
 */
bool operation_observe(
    struct operation_scope *scopes, const char *name, int64_t newest, int64_t now_ms);
void operation_free_scopes(struct operation_scope *scopes);

#endif

#include "live/node/operation.h"

#include "live/node/frame.h"

#include <stdio.h>
#include <stdlib.h>
#include <uthash.h>

#define UPTIME_STEP_MS 12 /* /proc/uptime has 10 ms resolution, plus rounding on our side */

struct operation_scope {
    char name[FRAME_SCOPE_MAX];
    int64_t offset;    /* sequence number = an operation's start time + offset */
    int64_t latest_ms; /* start time of the newest operation */
    bool observed;     /* the node has reported its highest operation number */
    UT_hash_handle hh;
};

/* Keeps the best estimate of the offset to a node's uptime, which the fastest response gives.
 * Starts over if a response contradicts the estimate, as after the node was suspended. */
void operation_update_clock(
    struct node_clock *clock, int64_t uptime_ms, int64_t sent_ms, int64_t received_ms)
{
    int64_t least_ms = uptime_ms - received_ms, most_ms = uptime_ms + UPTIME_STEP_MS - sent_ms;

    if (!clock->known || clock->ahead_ms < least_ms || clock->ahead_ms > most_ms) {
        *clock = (struct node_clock){.known = true, .ahead_ms = least_ms};
    }
}

int64_t operation_get_number(
    struct operation_scope **scopes, const char *name, int64_t began_ms, int64_t wall_ahead_ms)
{
    struct operation_scope *scope;

    if (began_ms == 0) {
        return 0;
    }
    HASH_FIND_STR(*scopes, name, scope);
    if (scope == NULL) {
        scope = calloc(1, sizeof *scope);
        snprintf(scope->name, sizeof scope->name, "%s", name);
        scope->offset = wall_ahead_ms > 0 ? wall_ahead_ms : 0;
        HASH_ADD_STR(*scopes, name, scope);
    }
    scope->latest_ms = began_ms > scope->latest_ms ? began_ms : scope->latest_ms;
    return began_ms + scope->offset;
}

/* Ignores a node's sequence number in the upper half of the range, because no clock produces one.
 * Continuing above it could exhaust the range, and then not even a stop could be sent. */
bool operation_sync_number(
    struct operation_scope *scopes, const char *name, int64_t newest, int64_t now_ms)
{
    struct operation_scope *scope;
    bool first;

    HASH_FIND_STR(scopes, name, scope);
    if (scope == NULL || newest == 0) {
        return false;
    }
    first = !scope->observed;
    scope->observed = true;
    if (newest <= now_ms + scope->offset || newest >= FRAME_NUMBER_MAX / 2) {
        return false;
    }
    scope->offset = newest + 1 - scope->latest_ms;
    return first;
}

void operation_free_scopes(struct operation_scope *scopes)
{
    struct operation_scope *scope = scopes, *next;

    HASH_CLEAR(hh, scopes);
    for (; scope != NULL; scope = next) {
        next = scope->hh.next;
        free(scope);
    }
}

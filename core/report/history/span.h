/* A span is a time in which a controller saw a group's service in one state. The journal has no
 * span for time without a controller, however that controller ended. */
#pragma once

#include "engine/group/group.h"

#include <jansson.h>

#define SPAN_DAY_MS   INT64_C(86400000)
#define SPAN_TIME_MAX (INT64_C(1) << 46) /* later than any real time; sums can't overflow */

/* The journal stores these numbers. */
enum span_state {
    SPAN_UNKNOWN = 0,
    SPAN_UP = 1,
    SPAN_DOWN = 2,
    SPAN_STOPPED = 3,
    SPAN_UNREACHABLE = 4, /* only the controller may have been cut off; counts as unknown */
};

/* The journal adds these flags to the state. */
#define SPAN_STATE_MASK  0xff
#define SPAN_HAS_CAUSE   0x100
#define SPAN_IS_AT_MOST  0x200
#define SPAN_IS_AT_LEAST 0x400

/* All times are wall times. `group` and `began_ms` identify a span. */
struct span {
    char group[GROUP_NAME_MAX];
    enum span_state state;
    int64_t began_ms, ended_ms;
    int64_t noticed_ms; /* an outage is noticed some time after its beginning */
    char why[GROUP_TEXT_MAX];
    bool has_cause;   /* `why` says what has failed; otherwise it describes the service's state */
    bool is_at_most;  /* the outage may have begun more than a few seconds later */
    bool is_at_least; /* it may have begun earlier */
    bool is_unproven; /* so far, only the controller may be cut off; not stored */
    char nodes[GROUP_NODES_MAX * GROUP_NAME_MAX + 2]; /* the group's nodes, like ",a,b," */
};

/* Returns the state that the span has if it ends now. */
static inline enum span_state span_get_final_state(const struct span *span)
{
    return span->state == SPAN_DOWN && span->is_unproven ? SPAN_UNREACHABLE : span->state;
}

/* Returns the availability of a period of which nothing is known yet: {"began_ms", "ended_ms",
 * "percent", "up_ms", "down_ms", "stopped_ms", "unknown_ms", "days"}. "days" has the same keys for
 * each 24 hours of the period's last year. "percent" is null without time up or down. */
json_t *span_new_availability(int64_t since_ms, int64_t until_ms);

/* Counts a time as `to` that has counted as `from`, as far as it is within the period. */
void span_recount(
    json_t *availability, int64_t began_ms, int64_t ended_ms, enum span_state from,
    enum span_state to);

/* Adds the times of `other`, which is of the same period, to `sum`. */
void span_add_availability(json_t *sum, const json_t *other);

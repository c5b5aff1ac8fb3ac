/* Follows a controller, and divides its time into spans. No I/O. */
#ifndef BATON_LIVE_JOURNAL_INCIDENTS_SPAN_TRACKER_H
#define BATON_LIVE_JOURNAL_INCIDENTS_SPAN_TRACKER_H

#include "engine/controller/controller.h"
#include "live/journal/incidents/span.h"

#define SPAN_TRACKER_S 10 /* longest interval between two updates */

struct span_tracker {      /* begins zeroed */
    struct span span;      /* the current state of the service */
    bool is_outage_proven; /* in this span, the service was seen stopped or broken */
};

/* Extends the current span, or begins the next; it then returns true, and the last one in `ended`.
 * Call it for each record of the controller, and periodically with NULL. */
bool span_tracker_update(
    struct span_tracker *t, const struct controller *controller, struct world *world,
    const struct group_record *record, struct span *ended);

#endif

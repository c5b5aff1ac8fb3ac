/* What a group's records say of it, taken one after the other: who owns the group, what was
 * under way. The journal reads them so after a restart (core/live/journal/recall.c).
 *
 * Pure; the struct is the caller's and owns nothing.
 */
#ifndef BATON_ENGINE_GROUP_MEMORY_H
#define BATON_ENGINE_GROUP_MEMORY_H

#include "engine/group/group.h"

#define GROUP_NOTE_MOVES       "moves-allowed" /* an operator resumed: those before do not count */
#define GROUP_NOTE_FORCED      "forced" /* an operator chose that node, though it was not healthy */
#define GROUP_NOTE_FREE        "forced-over"       /* that choice no longer counts */
#define GROUP_NOTE_MAINTENANCE "maintenance"       /* somebody works on that node */
#define GROUP_NOTE_LEAVING     "maintenance-asked" /* it begins when another node serves */
#define GROUP_NOTE_MAINTAINED  "maintenance-end"   /* the maintenance of that node has ended */
#define GROUP_NOTE_UNBLOCKED   "unblocked"         /* nothing holds the group any more */
#define GROUP_NOTE_HAS_TOKEN   "told"              /* that node remembers an epoch from now on */
#define GROUP_NOTE_CONFIRMED   "confirm-stopped" /* an operator confirmed that it is switched off */

#define GROUP_NOTE_UNTIL       "maintenance-until"    /* it ends by itself at a given time */
#define GROUP_NOTE_REMINDED    "maintenance-reminder" /* people were told that it still lasts */

/* The journal stores the start record (lua/start_record.lua) together with this note. */
#define GROUP_NOTE_START_RECORD "start-record"

/* Nothing is remembered. */
void group_memory_init(struct group_memory *memory);

/* One record that is durable, written at `wall_ms` (ms since 1970, UTC). Records come in the
 * order of their numbers; one that was taken already is passed over. */
void group_memory_take(
    struct group_memory *memory, const struct group_record *record, int64_t wall_ms);

/* Updates the last failed start of the node of `record`. */
void group_memory_track_start(
    struct group_start_failure *failure, const struct group_record *record, int64_t wall_ms);

#endif

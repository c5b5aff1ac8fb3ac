/* Rebuilds a group's persistent state, such as its owner and any unfinished move, by replaying
 * journal records in order after a restart. The functions do no I/O; the caller owns the struct. */
#pragma once

#include "engine/group/group.h"

#define GROUP_NOTE_MOVES       "moves-allowed" /* `baton resume` reset the count of failovers */
#define GROUP_NOTE_FORCED      "forced"        /* an operator forced a move to an unhealthy node */
#define GROUP_NOTE_FREE        "forced-end"    /* the service is no longer forced onto a node */
#define GROUP_NOTE_MAINTENANCE "maintenance"   /* the node's maintenance has begun */
#define GROUP_NOTE_LEAVING     "maintenance-requested" /* maintenance waits for a move */
#define GROUP_NOTE_MAINTAINED  "maintenance-end"       /* the node's maintenance has ended */
#define GROUP_NOTE_UNBLOCKED   "unblocked"             /* the group is no longer blocked */
#define GROUP_NOTE_HAS_TOKEN   "token-stored"          /* the node now stores a fencing token */
#define GROUP_NOTE_CONFIRMED   "confirm-stopped" /* an operator confirmed that the node is off */

#define GROUP_NOTE_REMOVED     "group-removed"        /* earlier records are of another group */
#define GROUP_NOTE_UNTIL       "maintenance-until"    /* the maintenance has an end time */
#define GROUP_NOTE_REMINDED    "maintenance-reminder" /* a maintenance reminder was sent */

#define GROUP_NOTE_UNREPAIRED  "unrepaired"       /* value[0] is the failed check */
#define GROUP_NOTE_OWN_FAULT   "unrepaired-alone" /* that check has passed on the owner */
#define GROUP_NOTE_RETRIED     "unrepaired-retry" /* an all-clear has tried the node */
#define GROUP_NOTE_REPAIRED    "repaired"         /* the node is no longer unrepaired */

/* The tries for one fault. The values are `probes` and `pauses` of struct group_tries. */
#define GROUP_NOTE_TRY_RESTART  "try-restart"
#define GROUP_NOTE_TRY_MOVE     "try-move"
#define GROUP_NOTE_TRIES_END    "tries-end"

#define GROUP_NOTE_OPTIONAL     "optional-failed" /* an optional resource has failed */
#define GROUP_NOTE_OPTIONAL_END "optional-works"  /* it has worked for a while since */
#define GROUP_NOTE_WORK         "work"     /* Baton waits for somebody's work on the service */
#define GROUP_NOTE_WORK_END     "work-end" /* that wait has ended */

/* Names the journal record that saves the resources' start commands (start_record.lua). */
#define GROUP_NOTE_START_RECORD "start-record"

/* Begins the start record of a restored journal. stored_form.lua removes it, and the proofs. */
#define GROUP_RESTORED_MARK "restored:"

void group_memory_init(struct group_memory *memory);

/* Returns true for the record that ends a group. */
bool group_memory_is_removal(const struct group_record *record);

/* Applies one durable record that was written at `wall_ms` (ms since 1970, UTC). Records must come
 * in order of their sequence numbers; a record that was already applied is ignored. */
void group_memory_replay(
    struct group_memory *memory, const struct group_record *record, int64_t wall_ms);

/* Forgets what the records so far say about where the service is stopped or runs, and any move
 * under way, because they come from a backup. The owner and the operators' orders stay. */
void group_memory_forget_proofs(struct group_memory *memory, int n_nodes);

void group_memory_time_move(
    struct group_move_time *time, const struct group_record *record, int64_t wall_ms);
void group_memory_track_start(
    struct group_start_failure *failure, const struct group_record *record, int64_t wall_ms);

/* Says when a message is due. What has happened to the service, its kind, cause and outage, is the
 * incident of history/replay.h, which this module only reads. It follows three topics:
 *
 *   failure   a problem of the service lasts, or Baton acts on it. A message at its beginning, one
 *             at its end, and one in between if it worsens
 *   risk      the warnings about one server. A message when one has lasted. All that it lists are
 *             one incident, with one message when the last has ended. A warning that a failure's
 *             message has listed gets none of its own
 *   planned   an operator's work, a failback or a policy's planned move. One message afterwards
 *
 * Groups share a topic if it is about the same server. Times are wall times in ms, because they
 * must survive a reboot. */
#pragma once

#include "report/history/recent.h"

#include <jansson.h>

struct topics { /* the open ones, oldest first; begins zeroed */
    struct topic *first;
    int count;
    json_t *departures; /* when each announced warning was last seen, if it has ended lately */
};

void topic_clear(struct topics *open);

/* Opens a topic for an event of the group, or adds the event to an open one. */
void topic_add_record(
    struct topics *open, const struct controller *controller, const struct recent *recent,
    const struct group_record *record);

/* Updates the topics from the group's list of problems. Call it at least every 5 s. Returns a
 * new reference to the status that has the list. */
json_t *topic_update(
    struct topics *open, const struct controller *controller, const struct recent *recent,
    struct world *world, bool in_pool);

/* Notes in its topics that this daemon no longer guards the group. They then end. */
void topic_remove_group(struct topics *open, const char *group);
/* Removes the group from its topics, without a message. */
void topic_forget_group(struct topics *open, const char *group);

/* Returns true if the group has a failure, even a suspected one, or planned work. */
bool topic_has_group(const struct topics *open, const char *group);

/* Returns true if topic_update must run for the group before topic_take_messages. After a
 * step of the clock or a suspension, an old status would look like the end of its problems. */
bool topic_needs_update(const struct topics *open, const char *group, int64_t wall_ms);

/* Returns a new array of the messages that are due, and removes the topics that have ended. */
json_t *topic_take_messages(struct topics *open, int64_t wall_ms);

/* ---- saved.c: the members of a pool share this format, also during an upgrade ---- */

json_t *topic_save(const struct topics *open);
/* Adds what topic_save has returned. Its groups count as removed until their next update. */
void topic_restore(struct topics *open, const json_t *saved);

/* Returns a new array with the group's part of its topics, for its next controller. It leaves
 * out what changes every second. */
json_t *topic_export(const struct topics *open, const char *group);
/* Continues the topics that topic_export has returned. `exported` may be NULL. */
void topic_import(struct topics *open, const char *group, const json_t *exported, int64_t wall_ms);

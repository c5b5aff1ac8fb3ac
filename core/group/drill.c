/* What is kept of drills: one that is planned, one under way, how the last one ended. The
 * controller makes them (core/controller/drill.c), as two moves of an operator. */
#include "internal.h"

#include <string.h>

const char *group_drill_name(enum group_drill what)
{
    static const char *const names[] = {
        [GROUP_DRILL_PLANNED] = "planned", [GROUP_DRILL_CANCELLED] = "cancelled",
        [GROUP_DRILL_BEGAN] = "began",     [GROUP_DRILL_DONE] = "done",
        [GROUP_DRILL_FAILED] = "failed",
    };

    return names[what];
}

void drill_note(struct group *g, struct group_effects *fx, const struct group_event *ev)
{
    enum group_drill what = ev->u.drill.what;
    struct group_record *record = effects_record(g, fx, GROUP_REC_DRILL, ev->u.drill.text);

    record->node = ev->u.drill.node;
    memcpy(record->value, ev->u.drill.value, sizeof record->value);
    FORMAT_TEXT(record->name, "%s", group_drill_name(what));
    if (what == GROUP_DRILL_DONE || what == GROUP_DRILL_FAILED) {
        effects_notice(
            fx, what == GROUP_DRILL_DONE ? GROUP_NOTICE_DRILLED : GROUP_NOTICE_DRILL_FAILED,
            ev->u.drill.node, "%s", ev->u.drill.text);
    } else if (what == GROUP_DRILL_PLANNED) {
        effects_notice(
            fx, GROUP_NOTICE_NOTED, GROUP_NOBODY, "a drill is planned for %s", ev->u.drill.text);
    } else if (what == GROUP_DRILL_CANCELLED) {
        effects_notice(
            fx, GROUP_NOTICE_NOTED, GROUP_NOBODY, "the planned drill is taken back %s",
            ev->u.drill.text);
    }
}

void group_drill_take(
    struct group_drills *drills, enum group_drill what, const int64_t value[2], const char *text,
    int64_t wall_ms)
{
    drills->at_ms = 0;
    drills->open = what == GROUP_DRILL_BEGAN;
    if (what == GROUP_DRILL_PLANNED) {
        drills->at_ms = value[0];
        text += strcspn(text, " "); /* it begins with the time, for people */
        SET_TEXT(drills->why, text + (*text == ' '));
    } else if (what == GROUP_DRILL_DONE || what == GROUP_DRILL_FAILED) {
        memcpy(drills->outage_ms, value, sizeof drills->outage_ms);
        drills->last_ms = wall_ms;
        drills->done = what == GROUP_DRILL_DONE;
        SET_TEXT(drills->last, text);
    }
}

/* Drills that are scheduled for a given time. The journal keeps the schedule across restarts. */
#include "base/date.h"
#include "engine/controller/internal.h"

#include <stdio.h>

#define SCHEDULE_POLL_MS 60000  /* poll interval for the wall clock, which may jump */
#define SCHEDULE_LATE_MS 300000 /* a drill that is later than this is skipped */

static void fail_scheduled_drill(struct controller *c, const char *why)
{
    c->drill.state.away = GROUP_NOBODY;
    drill_abort(c, why);
}

/* Starts the scheduled drill if it is due, fails it if it was missed, or keeps waiting. */
void drill_schedule_poll(struct controller *c)
{
    struct group_drills *kept = &c->drill.state.kept;
    int64_t late_ms = c->world->ops->wall_ms(c->world) - kept->at_ms;
    struct baton_error error = {0};
    char why[GROUP_TEXT_MAX], at[DATE_SIZE];
    int standby;

    if (late_ms < 0) {
        drill_set_timer(c, -late_ms < SCHEDULE_POLL_MS ? -late_ms : SCHEDULE_POLL_MS);
        return;
    }
    if (late_ms > SCHEDULE_LATE_MS) {
        date_format(kept->at_ms, false, at);
        snprintf(why, sizeof why, "batond was not running at the planned time, %s", at);
        fail_scheduled_drill(c, why);
        return;
    }
    if (c->group->phase == GROUP_SETTLING || readiness_state_is_starting(c)) {
        drill_set_timer(c, DRILL_POLL_MS);
        return;
    }
    snprintf(why, sizeof why, "planned %.*s", GROUP_TEXT_MAX - 16, kept->why);
    if (drill_check_preconditions(c, true, &standby, &error) != BATON_OK ||
        drill_begin(c, GROUP_CMD_DRILL, "schedule", why, &error) != BATON_OK) {
        fail_scheduled_drill(c, error.text);
    }
}

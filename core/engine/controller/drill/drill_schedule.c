/* Drills that are scheduled for a given time. The journal keeps the schedule across restarts. */
#include "base/date.h"
#include "engine/controller/internal.h"

#include <stdio.h>

#define SCHEDULE_POLL_MS  60000  /* poll interval for the wall clock, which may jump */
#define SCHEDULE_LATE_MS  300000 /* a drill that is later than this is skipped */
#define SCHEDULE_AHEAD_MS (366 * 86400 * INT64_C(1000)) /* how far ahead a drill may be set */

static int64_t current_wall_ms(const struct controller *c)
{
    return c->world->ops->wall_ms(c->world);
}

static void fail_scheduled_drill(struct controller *c, const char *why)
{
    c->drill.state.away = GROUP_NOBODY;
    drill_abort(c, why);
}

/* Starts the scheduled drill if it is due, fails it if it was missed, or keeps waiting. */
void drill_schedule_poll(struct controller *c)
{
    struct group_drills *kept = &c->drill.state.kept;
    int64_t late_ms = current_wall_ms(c) - kept->at_ms;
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
    if (c->group->phase == GROUP_SETTLING || readiness_loop_is_starting(c)) {
        drill_set_timer(c, DRILL_POLL_MS);
        return;
    }
    if (drill_check_preconditions(c, &standby, &error) == BATON_OK &&
        group_is_unrepaired(c->group, standby)) {
        snprintf(
            why, sizeof why, "%s is unrepaired; repair it, and then run: baton drill %s",
            c->group->node[standby].name, c->group->name);
        fail_scheduled_drill(c, why);
        return;
    }
    snprintf(why, sizeof why, "planned %.*s", GROUP_TEXT_MAX - 16, kept->why);
    if (drill_begin(c, false, "schedule", why, &error) != BATON_OK) {
        fail_scheduled_drill(c, error.text);
    }
}

enum baton_err controller_schedule_drill(
    struct controller *controller, int64_t at_ms, const char *by, const char *reason,
    struct baton_error *error)
{
    struct controller *c = controller;
    struct group_drills *kept = &c->drill.state.kept;
    int64_t ahead_ms = at_ms - current_wall_ms(c);
    char text[GROUP_TEXT_MAX], at[DATE_SIZE];
    enum baton_err err = drill_check_supported(c, error);

    if (err != BATON_OK) {
        return err;
    }
    if (ahead_ms <= 0 || ahead_ms > SCHEDULE_AHEAD_MS) {
        return baton_fail(
            error, BATON_INVALID, "give a time for the drill in the future, within a year");
    }
    if (kept->at_ms != 0) {
        date_format(kept->at_ms, false, at);
        return baton_fail(
            error, BATON_REFUSED,
            "a drill of %s is planned already, for %s; `baton drill %s --cancel` cancels it",
            c->group->name, at, c->group->name);
    }
    if (c->drill.state.phase != CONTROLLER_DRILL_NONE) {
        return baton_fail(error, BATON_REFUSED, "a drill of %s is under way", c->group->name);
    }
    date_format(at_ms, false, at);
    snprintf(
        text, sizeof text, "%s by %.100s%s%.100s", at, by, reason != NULL ? ": " : "",
        reason != NULL ? reason : "");
    drill_report(c, GROUP_DRILL_PLANNED, GROUP_NOBODY, (int64_t[2]){at_ms, -1}, text);
    drill_set_timer(c, ahead_ms < SCHEDULE_POLL_MS ? ahead_ms : SCHEDULE_POLL_MS);
    return BATON_OK;
}

enum baton_err controller_cancel_drill(
    struct controller *controller, const char *by, const char *reason, struct baton_error *error)
{
    struct controller *c = controller;
    char text[GROUP_TEXT_MAX];

    if (c->drill.state.phase != CONTROLLER_DRILL_NONE) {
        return baton_fail(
            error, BATON_REFUSED,
            "the drill of %s has already begun: `baton pause %s` keeps the service where it is "
            "after the current move",
            c->group->name, c->group->name);
    }
    if (c->drill.state.kept.at_ms == 0) {
        return baton_fail(error, BATON_REFUSED, "no drill of %s is planned", c->group->name);
    }
    controller_cancel_request(c, &c->drill.timer);
    snprintf(
        text, sizeof text, "by %.100s%s%.140s", by, reason != NULL ? ": " : "",
        reason != NULL ? reason : "");
    drill_report(c, GROUP_DRILL_CANCELLED, GROUP_NOBODY, NULL, text);
    return BATON_OK;
}

/* A drill that is planned for a time. It is kept in the journal, so that a restart does not forget
 * it. */
#include "base/date.h"
#include "internal.h"

#include <stdio.h>

#define APPOINTMENT_WAIT_MS  60000  /* between two looks at the wall clock, which may be set */
#define APPOINTMENT_LATE_MS  300000 /* one that is missed by more is not made */
#define APPOINTMENT_AHEAD_MS (366 * 86400 * INT64_C(1000)) /* no later than this */

static int64_t appointment_wall_ms(const struct controller *c)
{
    return c->world->ops->wall_ms(c->world);
}

static void refused(struct controller *c, const char *why)
{
    char text[GROUP_TEXT_MAX];

    snprintf(text, sizeof text, "not made: %.*s", GROUP_TEXT_MAX - 16, why);
    c->drill.says.away = GROUP_NOBODY;
    drill_tell(c, GROUP_DRILL_FAILED, GROUP_NOBODY, NULL, text);
}

/* Its time has come, or is over. */
void drill_schedule_keep(struct controller *c)
{
    struct group_drills *kept = &c->drill.says.kept;
    int64_t late_ms = appointment_wall_ms(c) - kept->at_ms;
    struct baton_error error = {0};
    char why[GROUP_TEXT_MAX], at[DATE_SIZE];

    if (late_ms < 0) {
        drill_arm(c, -late_ms < APPOINTMENT_WAIT_MS ? -late_ms : APPOINTMENT_WAIT_MS);
        return;
    }
    if (late_ms > APPOINTMENT_LATE_MS) {
        date_text(kept->at_ms, false, at);
        snprintf(why, sizeof why, "batond did not run at %s, when it was planned", at);
        refused(c, why);
        return;
    }
    if (c->group->phase == GROUP_SETTLING) {
        drill_arm(c, DRILL_LOOK_MS);
        return;
    }
    snprintf(why, sizeof why, "planned %.*s", GROUP_TEXT_MAX - 16, kept->why);
    if (drill_begin(c, false, "appointment", why, &error) != BATON_OK) {
        refused(c, error.text);
    }
}

enum baton_err controller_plan_drill(
    struct controller *controller, int64_t at_ms, const char *by, const char *reason,
    struct baton_error *error)
{
    struct controller *c = controller;
    struct group_drills *kept = &c->drill.says.kept;
    int64_t ahead_ms = at_ms - appointment_wall_ms(c);
    char text[GROUP_TEXT_MAX], at[DATE_SIZE];
    enum baton_err err = drill_may_ever(c, error);

    if (err != BATON_OK) {
        return err;
    }
    if (ahead_ms <= 0 || ahead_ms > APPOINTMENT_AHEAD_MS) {
        return baton_fail(
            error, BATON_INVALID, "give a time for the drill in the future, within a year");
    }
    if (kept->at_ms != 0) {
        date_text(kept->at_ms, false, at);
        return baton_fail(
            error, BATON_REFUSED,
            "a drill of %s is planned already, for %s; `baton drill %s --cancel` cancels it",
            c->group->name, at, c->group->name);
    }
    if (c->drill.says.phase != CONTROLLER_DRILL_NONE) {
        return baton_fail(error, BATON_REFUSED, "a drill of %s is under way", c->group->name);
    }
    date_text(at_ms, false, at);
    snprintf(
        text, sizeof text, "%s by %.100s%s%.100s", at, by, reason != NULL ? ": " : "",
        reason != NULL ? reason : "");
    drill_tell(c, GROUP_DRILL_PLANNED, GROUP_NOBODY, (int64_t[2]){at_ms, -1}, text);
    drill_arm(c, ahead_ms < APPOINTMENT_WAIT_MS ? ahead_ms : APPOINTMENT_WAIT_MS);
    return BATON_OK;
}

enum baton_err controller_cancel_drill(
    struct controller *controller, const char *by, const char *reason, struct baton_error *error)
{
    struct controller *c = controller;
    char text[GROUP_TEXT_MAX];

    if (c->drill.says.phase != CONTROLLER_DRILL_NONE) {
        return baton_fail(
            error, BATON_REFUSED,
            "the drill of %s has begun: `baton pause %s` keeps the service where it is after the "
            "move that runs",
            c->group->name, c->group->name);
    }
    if (c->drill.says.kept.at_ms == 0) {
        return baton_fail(error, BATON_REFUSED, "no drill of %s is planned", c->group->name);
    }
    drill_disarm(c);
    snprintf(
        text, sizeof text, "by %.100s%s%.140s", by, reason != NULL ? ": " : "",
        reason != NULL ? reason : "");
    drill_tell(c, GROUP_DRILL_CANCELLED, GROUP_NOBODY, NULL, text);
    return BATON_OK;
}

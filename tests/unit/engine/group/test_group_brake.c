/* The tries for one fault of a service that runs and listens, across restarts of the controller. */
#include "fixtures/simulated/group_fixture.h"
#include "unit.h"

#include <string.h>

enum {
    SMTP,
    QUEUE
};

static struct group_fixture s;
static struct baton_error error;

static void set_up(void)
{
    fixture_begin(&s, 2);
    s.rules.remediation[FIXTURE_RESTART].attempts_max = 1;
    s.rules.remediation[FIXTURE_RESTART].within_ms = 600000;
    fixture_adopt(&s);
}

static void tear_down(void)
{
    ck_assert_int_ne(s.group->blocked, GROUP_BLOCKED_FROZEN);
    fixture_end(&s);
}

static void fail_owner(int probe)
{
    fixture_report_probe(&s, s.group->owner, probe, GROUP_FAIL, 3);
    fixture_set_health(&s, s.group->owner, GROUP_NO, "slow");
}

static enum baton_err fail_over(int probe)
{
    int target = 1 - s.group->owner;
    enum baton_err err;

    fixture_set_health(&s, target, GROUP_YES, "well");
    fail_owner(probe);
    err = fixture_propose(&s, target, FSM_PROMOTE, "unhealthy", &error);
    fixture_advance(&s, 5000);
    return err;
}

static void restart_controller(void)
{
    fixture_boot(&s);
    fixture_run_until(&s, s.group->phase == GROUP_RUNNING);
}

FIXTURE(.set_up = set_up, .tear_down = tear_down)

TEST(a_new_controller_has_the_same_tries)
{
    fail_owner(QUEUE);
    ck_assert_int_eq(fixture_remediate(&s, 0, FIXTURE_RESTART, &error), BATON_OK);
    fixture_run_until(&s, !group_is_busy(s.group));
    ck_assert_int_eq(fail_over(QUEUE), BATON_OK);

    struct group_brake before = s.group->brake;

    restart_controller();
    ck_assert_int_eq(s.group->brake.tried, 3);
    ck_assert_int_eq(s.group->brake.probes, 1 << QUEUE);
    ck_assert_int_eq(s.group->brake.restarts, 1);
    ck_assert_int_eq(s.group->brake.next_ms / 1000, before.next_ms / 1000);
    fail_owner(QUEUE);

    struct hold_request restart = {.kind = HOLD_REPAIR, .node = 1, .remediation = FIXTURE_RESTART};

    ck_assert_int_eq(holds_find(s.group, &restart, nullptr), HOLD_SAME_FAULT);
}

TEST_EACH(the_journal_forgets_a_fault_after_the_window_or_a_resume, 2)
{
    ck_assert_int_eq(fail_over(QUEUE), BATON_OK);
    ck_assert_int_ne(s.memory.tries.wall_ms, 0);
    if (_i == 0) {
        fixture_advance(&s, 600000);
    } else {
        fixture_command(&s, GROUP_CMD_RESUME, GROUP_NOBODY, false, "a test", &error);
        fixture_advance(&s, 1000);
    }
    restart_controller();
    ck_assert_int_eq(s.memory.tries.wall_ms, 0);
    ck_assert_int_eq(s.group->brake.tried, 0);
}

TEST(another_fault_begins_anew_in_the_journal_too)
{
    fail_owner(QUEUE);
    ck_assert_int_eq(fixture_remediate(&s, 0, FIXTURE_RESTART, &error), BATON_OK);
    fixture_run_until(&s, !group_is_busy(s.group));
    fixture_report_probe(&s, 0, QUEUE, GROUP_OK, 1);
    ck_assert_int_eq(fail_over(SMTP), BATON_OK);
    restart_controller();
    ck_assert_int_eq(s.group->brake.restarts, 0);
    ck_assert_int_eq(s.group->brake.probes, 1 << QUEUE | 1 << SMTP);
}

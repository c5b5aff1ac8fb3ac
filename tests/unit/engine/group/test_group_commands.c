/* Tests an operator's stop, restart and removal of a group, and the support for dry runs. */
#include "fixtures/simulated/group_fixture.h"
#include "unit.h"

#include <string.h>

static struct group_fixture s;
static struct baton_error error;

static void set_up(void)
{
    fixture_set_up_active(&s, 2);
}

static void tear_down(void)
{
    ck_assert_int_ne(s.group->blocked, GROUP_BLOCKED_FROZEN);
    fixture_end(&s);
}

static enum baton_err run_command(enum group_command command)
{
    return fixture_command(&s, command, GROUP_NOBODY, false, "a test", &error);
}

#define ck_accepted(command) ck_assert_msg(run_command(command) == BATON_OK, "%s", error.text)
#define ck_refused(command, why)                                                                   \
    do {                                                                                           \
        ck_assert_int_eq(run_command(command), BATON_REFUSED);                                     \
        ck_contains(error.text, why);                                                              \
    } while (0)

FIXTURE(.set_up = set_up, .tear_down = tear_down)

/* ---- Stop, restart and removal ---- */

TEST(shadow_mode_refuses_a_stop_and_a_restart)
{
    s.setup.shadow = true;
    fixture_boot(&s);
    fixture_advance(&s, 3000);
    ck_refused(GROUP_CMD_STOP, "shadow mode");
    ck_refused(GROUP_CMD_RESTART, "shadow mode");
}

TEST(a_paused_group_can_be_stopped_once_its_move_has_ended)
{
    ck_accepted(GROUP_CMD_FAILOVER);
    fixture_run_until(&s, fixture_is_in_step(&s, GROUP_STEP_STOP));
    ck_accepted(GROUP_CMD_PAUSE);
    ck_refused(GROUP_CMD_STOP, "has not ended yet");
    fixture_advance(&s, 10000);
    ck_accepted(GROUP_CMD_STOP);
    fixture_advance(&s, 10000);
    ck_assert(fixture_is_stopped(&s, 0) && fixture_is_stopped(&s, 1));
}

TEST(only_a_start_ends_a_stop)
{
    ck_assert_int_eq(run_command(GROUP_CMD_START), BATON_ALREADY);
    ck_accepted(GROUP_CMD_STOP);
    fixture_advance(&s, 10000);
    fixture_boot(&s);
    fixture_advance(&s, 10000);
    ck_assert_int_eq(run_command(GROUP_CMD_STOP), BATON_ALREADY);
    ck_refused(GROUP_CMD_PAUSE, "baton start");
    ck_refused(GROUP_CMD_RESUME, "baton start");
    ck_assert(fixture_is_stopped(&s, 0) && fixture_is_stopped(&s, 1));
    ck_accepted(GROUP_CMD_START);
    fixture_advance(&s, 10000);
    ck_assert_int_eq(s.memory.wanted, GROUP_WANT_RUNNING);
    ck_assert(!fixture_is_stopped(&s, 0));
}

TEST(a_resume_unblocks_a_stopped_group_and_starts_nothing)
{
    ck_accepted(GROUP_CMD_STOP);
    fixture_advance(&s, 10000);
    s.group->blocked = GROUP_BLOCKED_FROZEN;
    ck_accepted(GROUP_CMD_RESUME);
    fixture_advance(&s, 10000);
    ck_assert(fixture_is_stopped(&s, 0) && fixture_is_stopped(&s, 1));
}

TEST(a_start_does_not_end_a_pause)
{
    ck_accepted(GROUP_CMD_PAUSE);
    ck_refused(GROUP_CMD_START, "baton resume");
}

TEST(a_start_is_refused_beside_another_controller_and_without_a_journal)
{
    ck_accepted(GROUP_CMD_STOP);
    fixture_advance(&s, 10000);
    s.group->blocked = GROUP_BLOCKED_EPOCH;
    strcpy(s.group->blocked_why, "another controller");
    ck_refused(GROUP_CMD_START, "another controller");
    s.group->blocked = GROUP_BLOCKED_JOURNAL;
    ck_refused(GROUP_CMD_START, "the journal can't be written");
    ck_assert_int_eq(s.group->wanted, GROUP_WANT_STOPPED);
}

TEST(a_paused_group_is_not_restarted)
{
    ck_accepted(GROUP_CMD_PAUSE);
    ck_refused(GROUP_CMD_RESTART, "paused");
}

TEST(an_unreachable_service_is_not_restarted)
{
    s.node[0].up = false;
    fixture_check_status(&s, 0);
    ck_refused(GROUP_CMD_RESTART, "on no active node");
}

TEST(no_restart_while_another_node_may_run_the_service)
{
    s.memory.belief[1] = GROUP_MAY_RUN;
    s.node[1].up = false;
    fixture_boot(&s);
    fixture_advance(&s, 60000);
    ck_refused(GROUP_CMD_RESTART, "server02 is not confirmed stopped");
}

TEST(no_restart_without_a_requirement)
{
    s.group->rules.probe[0].needed = true;
    fixture_report_probe(&s, 1, 0, GROUP_FAIL, 3);
    fixture_report_probe(&s, 0, 0, GROUP_FAIL, 3);
    ck_refused(GROUP_CMD_RESTART, "could not start again");
}

TEST(a_restart_that_is_refused_after_a_failed_stop_does_not_happen_later)
{
    s.node[0].stop_fails = true;
    ck_accepted(GROUP_CMD_RESTART);
    fixture_run_until(&s, s.group->node[0].failures.stop_error[0] != '\0');
    ck_refused(GROUP_CMD_RESTART, s.group->node[0].failures.stop_error);
    ck_assert_str_eq(s.group->restart_why, "");
}

TEST(a_removed_group_leaves_no_owner_and_no_proof_in_the_journal)
{
    ck_accepted(GROUP_CMD_REMOVE);
    fixture_advance(&s, 100);
    ck_assert_int_eq(s.memory.owner, GROUP_NOBODY);
    ck_assert_int_eq(s.memory.belief[1], GROUP_NO_RECORD);
}

/* ---- Maintenance, moves and repairs ---- */

TEST(a_repeated_maintenance_keeps_its_end_and_names_it)
{
    struct group_event event = {.kind = GROUP_EV_OPERATOR};

    event.u.operator.command = GROUP_CMD_MAINTENANCE;
    event.u.operator.node = 1;
    event.u.operator.by = "root";
    event.u.operator.reason = "disks";
    event.u.operator.until_wall_ms = s.group->wall_ms + 3600000;
    ck_assert_msg(fixture_send_event(&s, &event, &error) == BATON_OK, "%s", error.text);
    event.u.operator.until_wall_ms = 0;
    ck_assert_int_eq(fixture_send_event(&s, &event, &error), BATON_ALREADY);
    ck_contains(error.text, "server02 is in maintenance already, until ");
}

TEST(planned_moves_of_long_ago_no_longer_lengthen_the_delay)
{
    s.group->planned = (struct group_planned){.done = 3, .after_ms = s.now_ms - GROUP_DAY_MS};
    ck_accepted(GROUP_CMD_FAILOVER);
    ck_assert_int_eq(s.group->planned.done, 0);
}

TEST(a_repair_does_not_start_a_resource_whose_upgrade_has_just_begun)
{
    fixture_set_resource(&s, 0, 1, GROUP_RESOURCE_STOPPED);
    fixture_check_status(&s, 0);
    fixture_set_resource(&s, 0, 0, GROUP_RESOURCE_STOPPED);
    s.node[0].resource[0].facts.stopped_by_job = true;
    s.node[0].resource[0].facts.package_lock = true;
    ck_assert_msg(fixture_remediate(&s, 0, FIXTURE_RESTART, &error) == BATON_OK, "%s", error.text);
    fixture_advance(&s, 3000);
    fixture_expect_steps(&s, "status 1, start address 1");
}

TEST(a_new_resource_that_is_not_started_yet_is_no_reason_to_try_an_unrepaired_node)
{
    struct group_assumption past = {.kind = GROUP_ASSUME_UNREPAIRED, .node = 1};

    s.group->rules.resource[0].probes = 1;
    s.group->rules.probe[0].own = true;
    s.group->rules.probe[0].response_timeout_ms = 1000;
    fixture_report_probe(&s, 0, 0, GROUP_OK, 3);
    fixture_set_health(&s, 0, GROUP_NO, "the check has failed");
    fixture_set_resource(&s, 0, 1, GROUP_RESOURCE_STOPPED);
    s.node[0].resource[1].facts.added = true;
    fixture_check_status(&s, 0);
    group_assume(s.group, &past);
    ck_assert(group_is_unrepaired(s.group, 1));
    ck_assert_int_eq(fixture_propose(&s, 1, FSM_PROMOTE, "unhealthy", &error), BATON_REFUSED);
    ck_contains(error.text, "a move would not help");
}

/* ---- Dry runs ---- */

TEST(checking_a_command_does_not_change_the_group)
{
    struct group_event event = {.kind = GROUP_EV_OPERATOR, .now_ms = s.now_ms};

    event.u.operator.command = GROUP_CMD_FAILOVER;
    event.u.operator.by = "root";
    ck_assert_int_eq(group_check_command(s.group, &event, &error), BATON_ALREADY);
    event.u.operator.node = 1;
    ck_assert_int_eq(group_check_command(s.group, &event, &error), BATON_OK);
    fixture_advance(&s, 10000);
    fixture_expect(&s, "");
}

TEST(assumed_attempts_failovers_and_forced_moves_count)
{
    struct group_assumption past = {GROUP_ASSUME_ATTEMPT, 0, FIXTURE_RESTART, s.now_ms - 1000};

    group_assume(s.group, &past);
    ck_assert_int_eq(s.group->node[0].failures.repairs[FIXTURE_RESTART], 1);
    past.kind = GROUP_ASSUME_FAILOVER;
    group_assume(s.group, &past);
    ck_assert_int_eq(s.group->n_moves, 1);
    fixture_set_health(&s, 0, GROUP_NO, "smtp failed");
    past.kind = GROUP_ASSUME_FORCED;
    group_assume(s.group, &past);
    ck_assert_int_eq(s.group->forced, 0);
}

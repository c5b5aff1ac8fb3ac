/* Tests a group that shares its servers with other groups: their fences, and queued work. */
#include "fixtures/simulated/group_fixture.h"
#include "unit.h"

#include <string.h>

static struct group_fixture s;

static void set_up(void)
{
    fixture_set_up_active(&s, 2);
}

static void tear_down(void)
{
    ck_assert_int_ne(s.group->blocked, GROUP_BLOCKED_FROZEN);
    ck_assert_int_eq(s.unsafe_starts + s.split_brains, 0);
    fixture_end(&s);
}

static void report_fence(int node)
{
    struct group_event event = {
        GROUP_EV_FENCED, .u.fenced = {node, s.now_ms, "web has fenced it", false}};

    fixture_send_event(&s, &event, NULL);
}

static void power_off(int node)
{
    fixture_power_off(&s, node);
    fixture_check_status(&s, node);
}

static void move_until(enum group_step_kind kind)
{
    ck_assert_int_eq(fixture_command(&s, GROUP_CMD_FAILOVER, 1, false, NULL, NULL), BATON_OK);
    fixture_run_until(&s, fixture_is_in_step(&s, kind));
}

FIXTURE(.set_up = set_up, .tear_down = tear_down)

/* ---- Another group's fence ---- */

TEST(a_fence_counts_only_once_the_node_is_silent)
{
    report_fence(0);
    ck_assert(!group_node_is_clear(&s.group->node[0]));
    power_off(0);
    fixture_run_until(&s, group_node_is_clear(&s.group->node[0]));
}

TEST(a_proven_fence_that_says_off_ends_the_wait)
{
    struct group_event event = {GROUP_EV_FENCED, .u.fenced = {0, s.now_ms, "it is off", true}};

    fixture_power_off(&s, 0);
    fixture_send_event(&s, &event, NULL);
    ck_assert(group_is_silent(s.group, 0));
    ck_assert(group_node_is_clear(&s.group->node[0]));
}

TEST(a_fence_that_the_node_has_survived_never_counts)
{
    report_fence(0);
    fixture_advance(&s, 30000);
    s.node[0].up = false;
    fixture_advance(&s, 60000);
    ck_assert(!group_node_is_clear(&s.group->node[0]));
}

TEST(a_fence_of_the_target_ends_a_move)
{
    s.node[1].start_hangs = true;
    move_until(GROUP_STEP_START);
    fixture_advance(&s, 1000);
    power_off(1);
    report_fence(1);
    fixture_run_until(&s, group_node_is_clear(&s.group->node[1]));
    ck_traced("another group has fenced the server");
    fixture_run_until(&s, fixture_is_running(&s, 0));
}

/* ---- Queued work ---- */

TEST(a_group_does_not_settle_while_its_first_status_check_is_queued)
{
    s.node[1].up = false;
    fixture_boot(&s);
    group_record_queue(s.group, (struct group_queue){.checks = 1U << 1});
    fixture_advance(&s, 60000);
    ck_assert_int_eq(s.group->phase, GROUP_SETTLING);
    group_record_queue(s.group, (struct group_queue){0});
    fixture_run_until(&s, s.group->phase == GROUP_RUNNING);
}

TEST(a_node_is_not_fenced_while_its_status_check_is_queued)
{
    s.group->rules.n_fences = 1;
    s.node[0].up = false;
    fixture_check_status(&s, 0);
    group_record_queue(s.group, (struct group_queue){.checks = 1U << 0});
    fixture_set_health(&s, 0, GROUP_NO, "smtp failed");
    fixture_propose(&s, 1, FSM_PROMOTE, "unhealthy", NULL);
    fixture_advance(&s, 60000);
    ck_assert(!s.node[0].off);
    group_record_queue(s.group, (struct group_queue){0});
    fixture_run_until(&s, s.node[0].off);
}

TEST(a_queued_step_does_not_time_out_and_is_sent_again_at_its_turn)
{
    move_until(GROUP_STEP_STOP);
    s.run.busy = false;
    s.steps[0] = '\0';
    group_record_queue(
        s.group, (struct group_queue){.step_seq = s.group->operation.step.record_seq});
    fixture_advance(&s, 600000);
    fixture_expect_steps(&s, "");
    group_record_queue(s.group, (struct group_queue){0});
    fixture_run_until(&s, fixture_is_running(&s, 1));
    fixture_expect_steps(
        &s, "stop address 1, stop mail 1, status 1, start mail 2, start address 2");
}

/* The evidence table: when a node is clear, and when it may run. */
#include "fixtures/simulated/group_fixture.h"
#include "unit.h"

#include <string.h>

static struct group_fixture s;

/* The journal must agree. */
#define ck_belief(i, expected)                                                                     \
    do {                                                                                           \
        ck_assert_int_eq(s.group->node[i].belief, expected);                                       \
        ck_assert_int_eq(s.memory.belief[i], expected);                                            \
    } while (0)

static void set_up(void)
{
    fixture_begin(&s, 2);
    s.has_share = true;
    fixture_adopt(&s);
}

static void tear_down(void)
{
    fixture_end(&s);
}

static void order(enum group_command command, int node)
{
    ck_assert_int_eq(fixture_command(&s, command, node, false, "a test", NULL), BATON_OK);
}

FIXTURE(.set_up = set_up, .tear_down = tear_down)

TEST(a_node_without_a_record_may_run_until_a_status_shows_everything_stopped)
{
    group_memory_init(&s.memory);
    s.node[1].up = false;
    fixture_boot(&s);
    fixture_pass(&s, 30000);
    ck_belief(1, GROUP_NO_RECORD);
    s.node[1].up = true;
    fixture_check(&s, 1);
    ck_belief(1, GROUP_CLEAR);
}

TEST(may_run_is_in_the_journal_before_a_start_is_sent)
{
    s.write_ms = 500;
    order(GROUP_CMD_FAILOVER, 1);
    fixture_until(&s, s.group->owner == 1);
    ck_assert(group_awaits_journal(s.group));
    fixture_until(&s, fixture_is_at(&s, GROUP_STEP_START));
    ck_belief(0, GROUP_CLEAR);
    ck_belief(1, GROUP_MAY_RUN);
}

TEST(a_remediation_makes_a_node_may_run_unless_it_is_for_a_requirement)
{
    ck_assert_int_eq(fixture_remediation(&s, 1, FIXTURE_MOUNT, NULL), BATON_OK);
    ck_belief(1, GROUP_CLEAR);
    fixture_pass(&s, 1000);
    s.group->rules.remediation[FIXTURE_ACTION].on_any = true;
    ck_assert_int_eq(fixture_remediation(&s, 1, FIXTURE_ACTION, NULL), BATON_OK);
    ck_belief(1, GROUP_MAY_RUN);
    fixture_pass(&s, 1000);
    fixture_expect_steps(
        &s, "remediation mount 2, remediation restart 2, stop address 2, stop mail 2, status 2, "
            "sync 2");
    ck_assert_str_eq(s.rows, " 18 18 15 15 15 15");
    ck_belief(1, GROUP_CLEAR);
}

TEST_EACH(a_resource_in_any_state_but_stopped_makes_a_node_may_run, 4)
{
    fixture_set_resource(&s, 1, 0, (enum group_resource_state)(GROUP_RESOURCE_STARTING + _i));
    fixture_check(&s, 1);
    ck_belief(1, GROUP_MAY_RUN);
}

TEST(a_stop_clears_a_node_only_after_the_status_and_the_sync)
{
    order(GROUP_CMD_FAILOVER, 1);
    fixture_until(&s, fixture_is_at(&s, GROUP_STEP_SYNC));
    fixture_expect_steps(&s, "ask 2, stop address 1, stop mail 1, status 1, sync 1");
    fixture_check(&s, 0);
    ck_belief(0, GROUP_MAY_RUN);
    fixture_pass(&s, 100);
    ck_belief(0, GROUP_CLEAR);
}

TEST_EACH(a_sync_that_fails_or_gets_no_answer_clears_nothing, 2)
{
    order(GROUP_CMD_FAILOVER, 1);
    fixture_until(&s, fixture_is_at(&s, GROUP_STEP_SYNC));
    s.node[0].sync_fails = _i == 0;
    s.node[0].up = _i == 0;
    fixture_pass(&s, 60000);
    ck_belief(0, GROUP_MAY_RUN);
    ck_assert(fixture_stopped(&s, 1));
    ck_assert_int_eq(fixture_serves(&s, 0), _i == 0);
}

TEST_EACH(a_resource_that_is_seen_during_the_sync_needs_another_stop, 3)
{
    order(GROUP_CMD_FAILOVER, 1);
    fixture_until(&s, fixture_is_at(&s, GROUP_STEP_SYNC));
    s.run.heard_ms += 200;
    fixture_pass(&s, 100);
    fixture_set_resource(&s, 0, 0, GROUP_RESOURCE_RUNNING);
    fixture_check(&s, 0);
    s.node[0].up = _i != 1;
    fixture_set_resource(&s, 0, 0, _i == 2 ? GROUP_RESOURCE_STOPPED : GROUP_RESOURCE_RUNNING);
    fixture_check(&s, 0);
    fixture_pass(&s, 200);
    ck_belief(0, GROUP_MAY_RUN);
}

TEST(a_status_alone_never_clears_a_node_and_no_stop_is_skipped)
{
    fixture_set_running(&s, 0, false);
    fixture_check(&s, 0);
    ck_belief(0, GROUP_MAY_RUN);
    order(GROUP_CMD_FAILOVER, 1);
    fixture_pass(&s, 1000);
    fixture_expect_steps(
        &s, "stop address 1, stop mail 1, status 1, sync 1, start mail 2, start address 2");
}

TEST_EACH(a_reboot_clears_a_node_also_across_a_restart_of_batond, 2)
{
    order(GROUP_CMD_PAUSE, GROUP_NOBODY);
    fixture_power_off(&s, 0);
    if (_i == 1) {
        fixture_boot(&s);
    }
    s.node[0].up = true;
    fixture_check(&s, 0);
    ck_belief(0, GROUP_CLEAR);
}

TEST(a_reboot_before_a_start_is_no_evidence_after_it)
{
    s.status_every_ms = 60000;
    s.node[1].boots++;
    s.node[1].start_lost_ms = 30000;
    s.node[1].stop_fails = true;
    order(GROUP_CMD_FAILOVER, 1);
    fixture_pass(&s, 3000);
    ck_assert_int_eq(s.group->node[1].running, GROUP_NO);
    ck_belief(1, GROUP_MAY_RUN);
}

TEST(a_clean_shutdown_hands_over_without_a_stop_or_a_fence)
{
    fixture_set_running(&s, 0, false);
    s.node[0].dirty = false;
    s.node[0].stopped_at_shutdown = true;
    fixture_check(&s, 0);
    ck_belief(0, GROUP_CLEAR);
    fixture_pass(&s, 1000);
    fixture_expect_steps(&s, "start mail 2, start address 2");
    ck_traced("server01 does not serve: it is shutting down");
}

TEST(the_proof_of_a_shutdown_counts_during_an_operation)
{
    s.node[0].stop_hangs = true;
    order(GROUP_CMD_FAILOVER, 1);
    fixture_until(&s, fixture_is_at(&s, GROUP_STEP_STOP));
    fixture_set_running(&s, 0, false);
    s.node[0].dirty = false;
    s.node[0].stopped_at_shutdown = true;
    fixture_check(&s, 0);
    fixture_power_off(&s, 0);
    fixture_pass(&s, 1000);
    ck_assert(fixture_serves(&s, 1));
}

TEST_EACH(a_fence_or_an_operator_clears_a_node, 2)
{
    s.group->rules.n_fences = 1;
    fixture_power_off(&s, 0);
    fixture_check(&s, 0);
    order(_i == 0 ? GROUP_CMD_FAILOVER : GROUP_CMD_CONFIRM_STOPPED, _i == 0 ? 1 : 0);
    fixture_pass(&s, 500);
    ck_belief(0, GROUP_CLEAR);
    ck_assert(fixture_serves(&s, 1));
}

TEST(no_node_is_fenced_in_favour_of_one_that_does_not_answer)
{
    s.group->rules.n_fences = 1;
    s.status_every_ms = 60000;
    s.node[0].up = s.node[1].up = false;
    fixture_check(&s, 0);
    order(GROUP_CMD_FAILOVER, 1);
    fixture_pass(&s, 30000);
    fixture_expect_steps(&s, "is it off power 1, status 2");
}

TEST_EACH(after_a_pause_a_clear_node_needs_a_status_unless_the_active_node_serves, 2)
{
    order(GROUP_CMD_PAUSE, GROUP_NOBODY);
    s.node[1].up = false;
    fixture_set_running(&s, 0, _i == 1);
    order(GROUP_CMD_RESUME, GROUP_NOBODY);
    ck_belief(1, GROUP_UNCHECKED);
    fixture_pass(&s, 30000);
    ck_belief(0, GROUP_MAY_RUN);
    ck_belief(1, _i == 1 ? GROUP_CLEAR : GROUP_UNCHECKED);
    s.node[1].up = true;
    fixture_check(&s, 1);
    ck_belief(1, GROUP_CLEAR);
}

TEST(a_status_that_was_requested_in_the_pause_does_not_count_after_it)
{
    order(GROUP_CMD_PAUSE, GROUP_NOBODY);
    s.look_ms = 500;
    fixture_until(&s, s.look[1].busy);
    fixture_pass(&s, 100);
    order(GROUP_CMD_RESUME, GROUP_NOBODY);
    fixture_until(&s, !s.look[1].busy);
    ck_belief(1, GROUP_UNCHECKED);
}

TEST_EACH(an_older_status_replaces_neither_a_newer_one_nor_the_result_of_a_step, 2)
{
    s.look_ms = 1500;
    fixture_until(&s, s.look[0].busy);
    fixture_pass(&s, 50);
    if (_i == 0) {
        fixture_set_resource(&s, 0, 1, GROUP_RESOURCE_STOPPED);
        fixture_check(&s, 0);
    } else {
        s.node[0].stop_hangs = true;
        order(GROUP_CMD_FAILOVER, 1);
    }
    fixture_until(&s, !s.look[0].busy);
    ck_assert_int_eq(s.group->node[0].resource[1].status.state, GROUP_RESOURCE_STOPPED);
}

TEST(silence_and_a_restart_change_nothing)
{
    s.node[0].up = s.node[1].up = false;
    fixture_pass(&s, 60000);
    ck_assert_int_eq(s.group->node[0].resource[0].status.state, GROUP_RESOURCE_RUNNING);
    fixture_boot(&s);
    fixture_pass(&s, 60000);
    ck_belief(0, GROUP_MAY_RUN);
    ck_belief(1, GROUP_CLEAR);
    fixture_expect_steps(&s, "");
}

TEST(a_belief_that_the_journal_does_not_know_means_may_run)
{
    struct group_record record = {
        .kind = GROUP_REC_BELIEF, .seq = s.memory.seq_max + 1, .node = 1, .value = {9, 9}};

    group_memory_take(&s.memory, &record, s.now_ms);
    fixture_boot(&s);
    fixture_check(&s, 1);
    ck_belief(1, GROUP_MAY_RUN);
}

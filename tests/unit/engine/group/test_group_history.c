/* What a group shows of itself, and how earlier events change its next decision. */
#include "fixtures/simulated/group_fixture.h"
#include "unit.h"

#include <string.h>

#define HOUR_MS INT64_C(3600000)

static struct group_fixture s;
static struct baton_error error;

static void set_up(void)
{
    fixture_normal(&s, 2);
}

static void tear_down(void)
{
    ck_assert_int_ne(s.group->blocked, GROUP_BLOCKED_FROZEN);
    fixture_end(&s);
}

static const struct group_node *node(int i)
{
    return &s.group->node[i];
}

static enum baton_err order(enum group_command command, int i)
{
    return fixture_command(&s, command, i, false, "a test", &error);
}

static enum baton_err fail_over(int to)
{
    fixture_verdict(&s, to, GROUP_YES, "well");
    fixture_verdict(&s, 1 - to, GROUP_NO, "slow");
    return fixture_propose(&s, to, FSM_PROMOTE, "unhealthy", &error);
}

static void skip(int64_t ms)
{
    s.now_ms += ms - 50;
    fixture_pass(&s, 50);
}

FIXTURE(.set_up = set_up, .tear_down = tear_down)

/* ---- What people see ---- */

TEST(a_node_shows_since_when_and_why)
{
    struct group_event ev = {GROUP_EV_OBSERVED, .u.observed = {0, 1, GROUP_FAIL, 700, 1.5, "full"}};
    const struct group_health *queue = &node(0)->health[1];

    fixture_feed(&s, &ev, NULL);
    ck_assert(queue->latency_us == 700 && queue->value == 1.5 && queue->since_ms == s.now_ms);
    ck_assert_str_eq(queue->detail, "full");
    fixture_verdict(&s, 0, GROUP_NO, "slow");
    ck_assert(node(0)->state_since_ms == s.now_ms && node(0)->health_since_ms == s.now_ms);
    ck_assert_str_eq(node(0)->state_why, "slow");
    fixture_feed(&s, &(struct group_event){.kind = GROUP_EV_AWOKE}, NULL);
    ck_assert_int_eq(queue->since_ms, s.now_ms);
    ck_contains(node(0)->health_why, "this machine stood still");
}

TEST(a_move_shows_its_steps_and_a_resource_the_error_of_its_start)
{
    const struct group_move *move = &s.group->move;

    s.write_ms = 500;
    s.node[1].start_fails = true;
    fail_over(1);
    ck_assert_int_eq(move->steps[0].began_ms, s.now_ms);
    fixture_until(&s, move->n_steps == 5 && move->steps[4].status == GROUP_STEP_RESTING);
    ck_assert_int_eq(move->steps[0].ended_ms - move->steps[0].began_ms, s.step_ms);
    ck_assert(move->steps[3].kind == GROUP_STEP_GRANT && move->steps[3].status == GROUP_STEP_DONE);
    s.look_ms = 1000;
    fixture_until(&s, fixture_count(&s, "[failed]") > 0);
    ck_contains(node(1)->resource[0].status.detail, "it would not start");
}

TEST(the_effects_of_a_failed_move_can_be_read_before_the_next_move_begins)
{
    struct group_event ev = {
        GROUP_EV_STEP_ENDED, .u.step_ended = {.outcome = GROUP_FAIL, .detail = "no"}};

    s.group->rules.start_attempts = 1;
    fail_over(1);
    fixture_until(&s, fixture_is_at(&s, GROUP_STEP_START));
    ev.u.step_ended.ref = s.run.effect.u.run.ref;
    group_step(s.group, &ev, &s.fx, NULL);
    ck_assert(s.group->move.kind == GROUP_MOVE_NONE && s.group->move.target == 1);
    ck_assert_int_eq(group_wake_ms(s.group), s.now_ms);
}

TEST(a_move_keeps_its_number_over_a_restart_and_the_next_has_a_new_one)
{
    order(GROUP_CMD_FAILOVER, 1);
    s.memory.move_id_max += 5;
    fixture_boot(&s);
    fixture_pass(&s, 5000);
    ck_assert_int_eq(s.last[GROUP_REC_MOVE_END].move_id, 1);
    order(GROUP_CMD_FAILOVER, 0);
    ck_assert_int_eq(s.last[GROUP_REC_MOVE_BEGIN].move_id, 7);
}

TEST(the_reason_of_a_pause_or_a_hold_is_shown_for_as_long_as_it_lasts)
{
    struct group_event broken = {GROUP_EV_POLICY_BROKEN, .u.policy_broken.why = "a bug"};

    order(GROUP_CMD_PAUSE, GROUP_NOBODY);
    fixture_boot(&s);
    ck_assert_str_eq(s.group->paused_why, "pause by root: a test");
    order(GROUP_CMD_RESUME, GROUP_NOBODY);
    ck_assert_str_eq(s.group->paused_why, "");
    for (int i = 0; i < 2; i++) {
        fixture_feed(&s, &broken, NULL);
        fixture_pass(&s, 4000);
        ck_assert(
            s.group->blocked == GROUP_BLOCKED_POLICY &&
            s.group->blocked_since_ms == s.now_ms - 4000);
        group_set_rules(s.group, &s.rules, NULL);
        fixture_pass(&s, 4000);
        ck_assert_str_eq(s.group->blocked_why, "");
    }
}

TEST(a_failed_probe_of_the_service_requests_a_status)
{
    s.group->rules.probe[1].own = true;
    order(GROUP_CMD_PAUSE, GROUP_NOBODY);
    fixture_set_resource(&s, 0, 1, GROUP_RESOURCE_STOPPED);
    fixture_pass(&s, 10000);
    fixture_observe(&s, 0, 1, GROUP_FAIL, 1);
    ck_assert(s.look[0].busy);
    s.node[0].up = false;
    fixture_check(&s, 0);
    ck_assert(!group_node_answers(s.group, 0) && group_node_answers(s.group, 1));
}

TEST(a_planned_drill_and_its_cancellation_are_noted)
{
    struct group_event ev = {GROUP_EV_DRILL, .u.drill = {GROUP_DRILL_PLANNED, .text = "today"}};

    fixture_feed(&s, &ev, NULL);
    ev.u.drill.what = GROUP_DRILL_CANCELLED;
    fixture_feed(&s, &ev, NULL);
    fixture_expect(
        &s, "[noted] a drill is planned for today\n[noted] the planned drill is cancelled today\n");
    ev.u.drill.what = GROUP_DRILL_DONE;
    fixture_feed(&s, &ev, NULL);
    ck_assert_str_eq(s.memory.drills.last, "today");
}

/* ---- failover="ask" ---- */

TEST(a_failover_waits_for_a_yes_and_so_does_the_way_back)
{
    s.group->rules.ask = true;
    for (int to = 1; to >= 0; to--) {
        ck_assert_int_eq(fail_over(to), BATON_REFUSED);
        fixture_pass(&s, 10000);
        ck_assert_int_eq(group_decision(s.group)->id, 45);
        ck_assert_int_eq(order(GROUP_CMD_RESUME, GROUP_NOBODY), BATON_REFUSED);
        ck_assert_int_eq(order(GROUP_CMD_FAILOVER, to), BATON_OK);
        fixture_pass(&s, 1000);
        ck_assert(fixture_serves(&s, to) && s.group->blocked == GROUP_BLOCKED_NONE);
        ck_assert_int_eq(s.group->home, to);
    }
}

TEST_EACH(only_the_node_that_served_last_starts_without_a_yes_also_after_a_restart, 2)
{
    int last = _i;

    s.rules.ask = true;
    order(GROUP_CMD_FAILOVER, last);
    fixture_pass(&s, 1000);
    group_set_rules(s.group, &s.rules, NULL);
    fixture_power_off(&s, last);
    fixture_check(&s, last);
    order(GROUP_CMD_CONFIRM_STOPPED, last);
    fixture_boot(&s);
    fixture_pass(&s, 30000);
    ck_assert_int_eq(group_decision(s.group)->id, 74);
    s.node[last].up = true;
    fixture_pass(&s, 5000);
    ck_assert(fixture_serves(&s, last));
    ck_traced("failover begins: nobody");

    order(GROUP_CMD_FAILOVER, 1 - last);
    fixture_pass(&s, 1000);
    fixture_boot(&s);
    ck_assert_int_eq(s.group->home, 1 - last);
}

/* ---- Pauses ---- */

TEST(a_pause_waits_for_a_move_for_a_minute_at_most)
{
    s.group->rules.resource[0].start_timeout_ms = 300000;
    s.node[1].start_hangs = true;
    order(GROUP_CMD_FAILOVER, 1);
    order(GROUP_CMD_PAUSE, GROUP_NOBODY);
    fixture_pass(&s, 59950);
    ck_assert(group_is_busy(s.group));
    fixture_pass(&s, 100);
    ck_assert(!group_is_busy(s.group));
}

TEST(a_pause_waits_for_a_move_also_over_a_restart)
{
    order(GROUP_CMD_FAILOVER, 1);
    order(GROUP_CMD_PAUSE, GROUP_NOBODY);
    fixture_pass(&s, 200);
    fixture_boot(&s);
    fixture_pass(&s, 5000);
    ck_assert(fixture_serves(&s, 1));
    ck_assert_int_eq(group_decision(s.group)->id, 30);
}

TEST(what_was_stopped_in_a_pause_is_started_as_soon_as_all_nodes_have_answered)
{
    s.group->rules.n_fences = 1;
    fixture_pass(&s, 30000);
    order(GROUP_CMD_PAUSE, GROUP_NOBODY);
    fixture_set_running(&s, 0, false);
    fixture_pass(&s, 2000);
    s.look_ms = 4000;
    order(GROUP_CMD_RESUME, GROUP_NOBODY);
    fixture_check(&s, 0);
    fixture_pass(&s, 4200);
    fixture_expect_steps(&s, "start mail 1, start address 1");
}

/* ---- Rests ---- */

/* It dies at once, dies after a minute, or its node reboots. */
TEST_EACH(only_a_service_that_dies_within_a_minute_of_a_move_has_failed_to_start, 3)
{
    fixture_pass(&s, 61000);
    fail_over(1);
    fixture_pass(&s, 1000);
    fail_over(0);
    fixture_pass(&s, _i == 1 ? 63000 : 1000);
    ck_assert_int_eq(node(0)->given_up, _i != 1);
    fixture_set_running(&s, 0, false);
    s.node[0].boots += _i == 2;
    fixture_until(&s, fixture_serves(&s, 0));
    ck_assert_int_eq(node(0)->start_fails, _i == 0);
}

static int64_t ms_until_fence(void)
{
    int64_t began_ms = s.now_ms;

    fixture_until(&s, fixture_is_at(&s, GROUP_STEP_FENCE));
    fixture_pass(&s, s.step_ms);
    return s.now_ms - began_ms;
}

TEST_EACH(a_failed_fence_rests_longer_each_time_until_it_works_or_an_operator_resumes, 2)
{
    s.group->rules.n_fences = 1;
    s.node[0].up = false;
    s.node[0].fence_outcome = s.node[1].fence_outcome = GROUP_FAIL;
    fail_over(1);
    ms_until_fence();
    ck_assert_int_eq(ms_until_fence() / 1000, 60);
    ck_assert_int_eq(ms_until_fence() / 1000, 120);
    if (_i == 0) {
        fixture_pass(&s, 5000);
        order(GROUP_CMD_RESUME, GROUP_NOBODY);
    } else {
        s.node[0].fence_outcome = GROUP_OK;
        fixture_until(&s, fixture_serves(&s, 1));
        s.node[0].up = true;
        s.node[1].up = false;
        fixture_pass(&s, 5000);
        fail_over(0);
    }
    ck_assert_int_lt(ms_until_fence(), 1000);
    ck_assert_int_eq(ms_until_fence() / 1000, 60);
}

TEST_EACH(any_answer_of_a_node_delays_its_fence, 2)
{
    s.group->rules.n_fences = 1;
    s.group->rules.probe[0].answers = true;
    s.node[0].up = false;
    fixture_pass(&s, 4000);
    if (_i == 0) {
        group_heard(s.group, 0, s.now_ms);
    } else {
        fixture_observe(&s, 0, 0, GROUP_OK, 1);
    }
    fail_over(1);
    ck_assert_int_eq(ms_until_fence(), 3000 + s.step_ms);
}

TEST(a_resume_has_a_failed_stop_tried_again_at_once)
{
    s.node[1].stop_fails = true;
    fixture_set_resource(&s, 1, 0, GROUP_RESOURCE_RUNNING);
    fixture_pass(&s, 5000);
    order(GROUP_CMD_RESUME, GROUP_NOBODY);
    ck_assert(fixture_is_at(&s, GROUP_STEP_STOP));
}

TEST(a_silent_active_node_needs_a_person_only_once_the_policy_wants_another)
{
    for (int i = 0; i < 2; i++) {
        s.node[0].up = false;
        fixture_pass(&s, 10000);
        ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_NONE);
        ck_assert_int_eq(fail_over(1), BATON_REFUSED);
        ck_assert_int_eq(s.group->blocked_node, 0);
        s.node[0].up = true;
        fixture_check(&s, 0);
        ck_assert_int_eq(s.group->blocked_node, GROUP_NOBODY);
    }
}

/* ---- Maintenance ---- */

static enum baton_err maintain_until(int64_t wall_ms)
{
    struct group_event ev = {
        GROUP_EV_OPERATOR,
        .u.operator= {GROUP_CMD_MAINTENANCE, 1, .by = "root", .until_wall_ms = wall_ms} };

    return fixture_feed(&s, &ev, &error);
}

static void skip_and_restart(int64_t ms, bool restart)
{
    if (restart) {
        fixture_boot(&s);
    }
    skip(ms);
}

TEST_EACH(a_maintenance_ends_at_its_time_and_one_without_an_end_is_reminded_of, 2)
{
    ck_assert_int_eq(maintain_until(1), BATON_INVALID);
    maintain_until(s.now_ms + HOUR_MS);
    maintain_until(s.now_ms + 5 * HOUR_MS);
    skip_and_restart(5 * HOUR_MS - 50, _i);
    ck_assert_str_ne(node(1)->maintenance, "");
    skip(50);
    ck_traced("[maintenance-end] server02");
    ck_assert_str_eq(s.memory.maintenance[1], "");

    maintain_until(0);
    skip(HOUR_MS);
    skip_and_restart(3 * HOUR_MS - 50, _i);
    ck_assert(!group_maintenance_forgotten(node(1), s.now_ms));
    for (int i = 0; i < 2; i++) {
        ck_assert_int_eq(fixture_count(&s, "[maintenance-reminder]"), i);
        skip(50);
        ck_assert_int_eq(fixture_count(&s, "[maintenance-reminder]"), i + 1);
        skip_and_restart(GROUP_DAY_MS - 50, _i);
    }
}

TEST_EACH(the_maintenance_of_the_active_node_begins_once_and_only_after_the_move, 2)
{
    s.node[1].start_fails = _i == 0;
    order(GROUP_CMD_MAINTENANCE, 0);
    fixture_boot(&s);
    fixture_pass(&s, 20000);
    ck_assert_int_eq(fixture_count(&s, "[maintenance]"), _i);
    ck_assert_int_eq(node(0)->maintenance[0] != '\0', _i);
}

/* The life cycle of resources: order, timeouts, the escalation of a stop, crash loops and repair.
 */
#include "fixtures/simulated/group_fixture.h"
#include "unit.h"

#include <stdio.h>
#include <string.h>

enum {
    DB,
    ADDRESS,
    WEB
};

static struct group_fixture s;
static struct baton_error error;

static void reload_rules(void)
{
    ck_assert_int_eq(group_set_rules(s.group, &s.rules, NULL), BATON_OK);
}

static void set_up(void)
{
    fixture_begin(&s, 2);
    s.rules.n_resources = 3;
    s.rules.resource[WEB] = s.rules.resource[DB];
    strcpy(s.rules.resource[DB].name, "db");
    strcpy(s.rules.resource[WEB].name, "web");
    fixture_adopt(&s);
}

static void tear_down(void)
{
    ck_assert_int_ne(s.group->blocked, GROUP_BLOCKED_FROZEN);
    fixture_end(&s);
}

static void move_to(int node)
{
    ck_assert_msg(
        fixture_command(&s, GROUP_CMD_FAILOVER, node, false, NULL, &error) == BATON_OK, "%s",
        error.text);
}

static enum baton_err fail_over(void)
{
    fixture_set_health(&s, 0, GROUP_NO, "smtp failed");
    return fixture_propose(&s, 1, FSM_PROMOTE, "unhealthy", &error);
}

/* Advances time to the next step of this kind, and returns the timeout of that step. */
static int64_t await_timeout_ms(enum group_step_kind kind)
{
    fixture_run_until(&s, fixture_is_in_step(&s, kind));
    return s.run.effect.u.run.deadline_ms - s.now_ms;
}

static const struct group_resource *get_resource(int node, int i)
{
    return &s.group->node[node].status.resource[i];
}

static void set_requirement(enum group_outcome first, enum group_outcome second)
{
    s.group->rules.probe[0].needed = true;
    fixture_report_probe(&s, 0, 0, first, 3);
    fixture_report_probe(&s, 1, 0, second, 3);
}

FIXTURE(.set_up = set_up, .tear_down = tear_down)

/* ---- Order ---- */

TEST(a_resource_that_stops_first_also_starts_in_its_place)
{
    s.group->rules.resource[DB].stops_first = true;
    move_to(1);
    fixture_advance(&s, 1000);
    fixture_expect_steps(
        &s, "before-move 2, stop db 1, stop web 1, stop address 1, status 1, start db 2, start "
            "address 2, "
            "start web 2");
}

TEST(a_resource_that_is_not_exclusive_is_not_killed_and_blocks_nothing)
{
    s.rules.resource[WEB].exclusive = false;
    reload_rules();
    fail_over();
    s.node[0].stop_fails = true;
    fixture_advance(&s, 100);
    s.node[0].stop_fails = false;
    fixture_advance(&s, 10000);
    fixture_expect_steps(
        &s, "stop web 1, stop address 1, stop db 1, status 1, start db 2, start address 2, start "
            "web 2");
    ck_assert_int_eq(get_resource(0, WEB)->status.state, GROUP_RESOURCE_RUNNING);
}

TEST(a_resource_that_an_upgrade_has_left_stopped_starts_without_a_restart_of_later_ones)
{
    fixture_set_resource(&s, 0, DB, GROUP_RESOURCE_STOPPED);
    s.node[0].resource[DB].facts.stopped_by_job = true;
    s.node[0].resource[DB].facts.package_lock = true;
    fixture_check_status(&s, 0);
    s.node[0].resource[DB].facts.package_lock = false;
    fixture_check_status(&s, 0);
    fixture_remediate(&s, 0, FIXTURE_RESTART, NULL);
    fixture_advance(&s, 10000);
    fixture_expect_steps(&s, "start db 1");
}

TEST(a_later_resource_is_awaited_only_until_the_upgrade_before_it_has_failed)
{
    s.group->rules.resource[WEB].probes = 1;
    fixture_command(&s, GROUP_CMD_PAUSE, GROUP_NOBODY, false, NULL, NULL);
    fixture_set_resource(&s, 0, DB, GROUP_RESOURCE_STOPPED);
    s.node[0].resource[DB].facts.stopped_by_job = true;
    s.node[0].resource[DB].facts.package_lock = true;
    fixture_check_status(&s, 0);
    fixture_report_probe(&s, 0, 0, GROUP_FAIL, 3);
    fixture_advance(&s, 4000);
    ck_assert_int_eq(get_resource(0, WEB)->condition.value, CONDITION_STARTING);
    s.node[0].resource[DB].facts.package_lock = false;
    fixture_advance(&s, 8000);
    ck_assert_int_eq(get_resource(0, WEB)->condition.value, CONDITION_FAILED);
}

/* ---- Listeners ---- */

TEST(a_foreign_listener_is_named_and_blocks_a_start_but_causes_no_kill_or_fence)
{
    s.group->rules.n_fences = 1;
    fixture_set_running(&s, 0, false);
    s.node[0].listener = "pid 7 listens on port 25";
    fixture_advance(&s, 60000);
    ck_assert_int_eq(fail_over(), BATON_REFUSED);
    ck_traced("[blocked] server01 is not confirmed stopped: pid 7 listens on port 25");
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_CONFIRM_STOPPED, 0, false, "x", NULL), BATON_REFUSED);
    fixture_expect_steps(&s, "");
    s.node[0].listener = NULL;
    fixture_advance(&s, 10000);
    ck_assert(s.group->owner >= 0 && s.group->node[s.group->owner].status.whole);
    ck_assert_int_eq(s.group->node[s.group->owner].status.running, GROUP_YES);
}

TEST(a_listener_on_a_standby_blocks_a_move_but_not_a_restart)
{
    s.node[1].listener = "pid 7 listens on port 25";
    fixture_advance(&s, 10000);
    ck_assert_int_eq(fail_over(), BATON_REFUSED);
    fixture_set_running(&s, 0, false);
    fixture_advance(&s, 60000);
    ck_assert_int_eq(s.group->owner, 0);
    ck_assert(s.group->node[0].status.whole);
}

TEST(a_listener_that_survives_the_stop_list_blocks_until_its_node_is_confirmed_off)
{
    fail_over();
    s.node[0].listener = "pid 7 listens on port 25";
    fixture_advance(&s, 60000);
    fixture_expect_steps(&s, "stop web 1, stop address 1, stop db 1, status 1");
    fixture_power_off(&s, 0);
    fixture_check_status(&s, 0);
    fixture_command(&s, GROUP_CMD_CONFIRM_STOPPED, 0, false, "it is off", NULL);
    fixture_advance(&s, 10000);
    ck_assert(fixture_is_running(&s, 1));
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_NONE);
}

/* ---- Timeouts ---- */

static const struct {
    int64_t configured_ms, own_ms, planned_ms, failover_ms;
} timeouts[] = {
    {0, 0, 300000, 60000},
    {0, 90000, 92000, 60000},
    {0, 20000, 22000, 22000},
    {70000, 90000, 70000, 70000},
};

TEST_EACH(the_timeout_is_the_configured_one_or_the_resources_own_or_five_minutes, COUNT(timeouts))
{
    s.group->rules.resource[WEB].stop_timeout_ms = timeouts[_i].configured_ms;
    s.group->rules.resource[DB].start_timeout_ms = timeouts[_i].configured_ms;
    s.own_timeout_ms = timeouts[_i].own_ms;
    fixture_advance(&s, 2000);
    fail_over();
    ck_assert_int_eq(await_timeout_ms(GROUP_STEP_STOP), timeouts[_i].failover_ms);
    ck_assert_int_eq(await_timeout_ms(GROUP_STEP_START), timeouts[_i].planned_ms);
    fixture_set_health(&s, 0, GROUP_YES, "well");
    fixture_advance(&s, 2000);
    move_to(0);
    ck_assert_int_eq(await_timeout_ms(GROUP_STEP_STOP), timeouts[_i].planned_ms);
}

TEST(a_slow_start_is_kept_while_no_other_node_could_serve_and_its_time_doubles)
{
    set_requirement(GROUP_FAIL, GROUP_OK);
    s.node[1].start_ms = 60000;
    move_to(1);
    for (int64_t ms = 10000; ms <= 40000; ms *= 2) {
        ck_assert_int_eq(await_timeout_ms(GROUP_STEP_START), ms);
        fixture_run_until(&s, !s.run.busy);
    }
    ck_assert(fixture_is_running(&s, 1));
    ck_assert_ptr_null(strstr(s.steps, "stop db 2"));
    fixture_advance(&s, 65000);
    fixture_set_running(&s, 1, false);
    ck_assert_int_eq(await_timeout_ms(GROUP_STEP_START), 10000);
}

TEST(a_start_whose_answer_is_late_is_kept_if_clients_are_answered)
{
    s.group->rules.probe[1].own = true;
    move_to(1);
    fixture_run_until(&s, fixture_is_in_step(&s, GROUP_STEP_START));
    s.run.answer_ms = GROUP_NEVER_MS;
    fixture_report_probe(&s, 1, 1, GROUP_OK, 1);
    fixture_advance(&s, 12000);
    ck_traced("[completed] move to server02");
}

TEST(a_resource_that_starts_by_itself_is_waited_for_until_its_timeout)
{
    fixture_advance(&s, 60000);
    fixture_set_resource(&s, 0, DB, GROUP_RESOURCE_STARTING);
    fixture_check_status(&s, 0);
    fixture_advance(&s, 9900);
    ck_assert_int_eq(group_current_decision(s.group)->id, 17);
    ck_assert_int_eq(fail_over(), BATON_REFUSED);
    ck_assert_int_eq(fixture_remediate(&s, 0, FIXTURE_RESTART, NULL), BATON_REFUSED);
    fixture_advance(&s, 100);
    ck_assert_int_eq(fail_over(), BATON_OK);
}

TEST_EACH(a_second_instance_or_an_operator_interrupts_a_start, 2)
{
    s.node[1].start_hangs = true;
    move_to(1);
    fixture_advance(&s, 4000);
    s.write_ms = 50;
    if (_i == 0) {
        fixture_set_running(&s, 0, true);
        fixture_check_status(&s, 0);
    } else {
        move_to(0);
        ck_assert(fixture_is_in_step(&s, GROUP_STEP_STOP));
    }
    fixture_advance(&s, 1500);
    ck_assert(fixture_is_running(&s, 0) && fixture_is_stopped(&s, 1));
}

TEST(a_start_is_not_waited_for_on_a_node_that_has_died)
{
    s.group->rules.n_fences = 1;
    s.group->rules.resource[DB].start_timeout_ms = 300000;
    s.node[1].start_hangs = true;
    move_to(1);
    fixture_advance(&s, 2000);
    fixture_power_off(&s, 1);
    s.group->rules.probe[0].role = GROUP_ROLE_LOGIN;
    fixture_report_probe(&s, 1, 0, GROUP_FAIL, 3);
    fixture_advance(&s, 8000);
    ck_assert(fixture_is_running(&s, 0));
}

/* ---- A stop escalates ---- */

TEST(a_stop_that_times_out_is_followed_by_a_kill)
{
    s.node[0].stop_hangs = true;
    fail_over();
    ck_assert_int_eq(await_timeout_ms(GROUP_STEP_KILL), 10000);
    fixture_advance(&s, 12000);
    fixture_expect_steps(
        &s, "stop web 1, kill web 1, stop address 1, stop db 1, kill db 1, status 1, start db 2, "
            "start address 2, start web 2");
}

TEST(a_failed_kill_halts_the_list_and_the_fence_follows)
{
    s.group->rules.n_fences = 1;
    s.node[0].stop_fails = true;
    fail_over();
    fixture_advance(&s, 1000);
    fixture_expect_steps(
        &s,
        "stop web 1, kill web 1, status 1, fence-status power 1, status 2, fence power 1, start "
        "db 2, start address 2, start web 2");
}

TEST(an_earlier_failed_stop_on_another_node_does_not_interrupt_a_fence)
{
    s.group->rules.n_fences = 1;
    s.group->node[0].failures.stops = s.group->node[1].failures.stops = 1;
    s.group->node[0].failures.stop_failed_ms = s.now_ms;
    s.group->node[1].failures.stop_failed_ms = s.now_ms - 60000;
    fixture_set_running(&s, 1, true);
    fixture_set_health(&s, 0, GROUP_NO, "smtp failed");
    fixture_set_running(&s, 0, false);
    fixture_check_status(&s, 0);
    fixture_check_status(&s, 1);
    fixture_advance(&s, 300);
    ck_contains(s.steps, "fence-status power 1, status 2, fence power 1");
}

TEST(without_a_fence_a_failed_stop_is_reported_and_tried_every_30_seconds)
{
    s.node[1].stop_fails = true;
    fixture_set_resource(&s, 1, WEB, GROUP_RESOURCE_FAILED);
    fixture_check_status(&s, 1);
    for (int i = 0; i < 3; i++) {
        fixture_advance(&s, 30100);
        fixture_expect_steps(&s, "stop web 2, kill web 2, status 2");
        ck_assert_int_eq(group_current_decision(s.group)->id, 16);
        fixture_advance(&s, 150);
    }
    ck_assert_int_eq(fixture_count_in_trace(&s, "[blocked] server02 is not confirmed stopped"), 1);
    ck_assert_int_eq(fixture_count_in_trace(&s, "[unexpected-instance]"), 1);
    s.node[1].stop_fails = false;
    fixture_advance(&s, 1000);
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_NONE);
    fixture_set_resource(&s, 1, WEB, GROUP_RESOURCE_FAILED);
    fixture_check_status(&s, 1);
    ck_assert_int_eq(fixture_count_in_trace(&s, "[unexpected-instance]"), 2);
}

TEST(a_planned_move_whose_stop_fails_ends_where_it_began)
{
    move_to(1);
    fixture_advance(&s, 300);
    s.node[0].stop_fails = true;
    fixture_advance(&s, 2000);
    fixture_expect_steps(
        &s, "before-move 2, stop web 1, stop address 1, stop db 1, kill db 1, status 1, start "
            "address 1, "
            "start web 1");
    s.node[0].stop_fails = false;
    move_to(1);
    fixture_advance(&s, 1000);
    ck_assert(fixture_is_running(&s, 1));
}

TEST(stop_counts_as_failed_only_after_the_second_lost_response)
{
    s.node[1].answer_lost = true;
    fixture_set_resource(&s, 1, WEB, GROUP_RESOURCE_RUNNING);
    fixture_check_status(&s, 1);
    for (int i = 0; i < 2; i++) {
        fixture_advance(&s, 100);
        ck_assert_int_eq(s.group->node[1].failures.stops, i);
    }
}

/* ---- Crash loops ---- */

TEST_EACH(three_automatic_restarts_within_two_minutes_are_a_failure, 2)
{
    for (int i = 0; i < 3; i++) {
        fixture_advance(&s, _i == 0 ? 59000 : 61000);
        fixture_expect_steps(&s, "");
        s.node[0].resource[WEB].restarts++;
        fixture_check_status(&s, 0);
    }
    fixture_advance(&s, 1000);
    ck_assert(fixture_is_running(&s, _i == 0 ? 1 : 0));
    ck_assert_int_eq(
        fixture_count_in_trace(&s, "server01 does not serve: web is in a crash loop") > 0, _i == 0);
}

TEST(crash_loop_uses_up_the_restarts_and_is_not_treated_as_a_probe_failure)
{
    fixture_advance(&s, 60000);
    set_requirement(GROUP_OK, GROUP_FAIL);
    s.node[0].resource[WEB] = (struct fixture_resource){GROUP_RESOURCE_RUNNING, .restarts = 3};
    fixture_check_status(&s, 0);
    ck_assert(!s.group->node[0].status.whole);
    ck_assert_int_eq(fixture_remediate(&s, 0, FIXTURE_RESTART, &error), BATON_REFUSED);
    ck_contains(error.text, "repair was tried 2 times");
    fixture_advance(&s, 4000);
    s.node[0].resource[WEB].restarts++; /* The loop goes on. */
    fixture_check_status(&s, 0);
    fixture_advance(&s, 16000);
    fixture_expect_steps(&s, "stop web 1, start web 1");
}

TEST(a_crash_loop_ends_the_wait_for_a_start)
{
    s.node[1].start_hangs = true;
    move_to(1);
    fixture_advance(&s, 1000);
    s.node[1].resource[DB].restarts = 3;
    fixture_advance(&s, 3000);
    ck_traced("[failed] move to server02 failed: db is in a crash loop");
    ck_assert(fixture_is_running(&s, 0));
}

TEST(restarts_from_before_the_first_status_do_not_count)
{
    s.node[0].resource[DB].restarts = 50;
    fixture_boot(&s);
    fixture_advance(&s, 30000);
    fixture_expect_steps(&s, "");
}

/* ---- Repair ---- */

#define UP          GROUP_RESOURCE_RUNNING
#define DOWN        GROUP_RESOURCE_STOPPED
#define FAILED      GROUP_RESOURCE_FAILED
#define RESTART_ALL "status 1, stop web 1, stop db 1, start db 1, start web 1"

static const struct {
    enum group_resource_state state[3];
    const char *steps;
} repairs[] = {
    {{UP, UP, FAILED}, "status 1, stop web 1, start web 1"},
    {{UP, UP, DOWN}, "status 1, start web 1"},
    {{FAILED, UP, UP}, RESTART_ALL},
    {{DOWN, UP, UP}, RESTART_ALL},
    {{UP, DOWN, FAILED}, "status 1, start address 1"},
    {{UP, UP, UP}, RESTART_ALL},
};

TEST_EACH(a_repair_restarts_later_resources_without_probes_but_no_address, COUNT(repairs))
{
    for (int i = 0; i < 3; i++) {
        fixture_set_resource(&s, 0, i, repairs[_i].state[i]);
    }
    ck_assert_int_eq(fixture_remediate(&s, 0, FIXTURE_RESTART, NULL), BATON_OK);
    fixture_advance(&s, 900);
    fixture_expect_steps(&s, repairs[_i].steps);
}

TEST(a_repair_has_the_timeout_of_its_remediation)
{
    s.group->rules.remediation[FIXTURE_RESTART].action.deadline_ms = 4000;
    fixture_set_resource(&s, 0, WEB, DOWN);
    fixture_remediate(&s, 0, FIXTURE_RESTART, NULL);
    ck_assert_int_eq(await_timeout_ms(GROUP_STEP_START), 4000);
}

TEST(a_failing_probe_is_left_to_the_policy)
{
    s.group->rules.resource[WEB].probes = 1;
    fixture_report_probe(&s, 0, 0, GROUP_FAIL, 3);
    fixture_advance(&s, 60000);
    fixture_expect_steps(&s, "");
    fixture_remediate(&s, 0, FIXTURE_RESTART, NULL);
    fixture_run_until(&s, fixture_is_in_step(&s, GROUP_STEP_START));
    ck_assert(!s.group->node[0].status.whole);
    fixture_expect_steps(&s, "status 1, stop web 1, start web 1");
}

TEST(a_repair_ends_if_its_status_gets_no_answer)
{
    s.late_ms = s.status_every_ms = 60000;
    fixture_remediate(&s, 0, FIXTURE_RESTART, NULL);
    fixture_advance(&s, 6000);
    ck_traced("repair failed: status on server01: timed out");
    fixture_expect_steps(&s, "status 1");
    ck_assert(!group_is_busy(s.group));
}

TEST(the_attempts_of_a_remediation_count_anew_after_their_period)
{
    for (int i = 0; i < 6; i++) {
        fixture_advance(&s, i % 3 == 0 ? 60000 : 1000);
        ck_assert_int_eq(
            fixture_remediate(&s, 0, FIXTURE_ACTION, NULL), i % 3 < 2 ? BATON_OK : BATON_REFUSED);
    }
    fixture_set_running(&s, 0, false);
    fixture_advance(&s, 10000);
    ck_assert(fixture_is_running(&s, 1));
}

TEST(a_reload_renews_the_attempts_and_drops_the_steps_of_the_old_policy)
{
    for (int i = 0; i < 3; i++) {
        ck_assert_int_eq(fixture_remediate(&s, 0, FIXTURE_ACTION, NULL), BATON_OK);
        fixture_advance(&s, 1000);
        reload_rules();
        ck_assert_int_eq(s.group->move.n_steps, 0);
    }
}

TEST(policy_gets_its_grace_period_again_after_an_ineffective_repair)
{
    fixture_set_running(&s, 0, false);
    fixture_set_health(&s, 0, GROUP_NO, "smtp failed");
    fixture_advance(&s, 25000);
    fixture_remediate(&s, 0, FIXTURE_ACTION, NULL);
    fixture_advance(&s, 25000);
    fixture_expect_steps(&s, "remediation restart 1");
}

/* ---- Requirements ---- */

TEST(a_failed_requirement_bars_a_start_and_a_restart_but_not_its_own_remediation)
{
    set_requirement(GROUP_OK, GROUP_FAIL);
    ck_assert_int_eq(fail_over(), BATON_REFUSED);
    fixture_report_probe(&s, 1, 0, GROUP_OK, 2);
    fixture_report_probe(&s, 0, 0, GROUP_FAIL, 3);
    ck_assert_int_eq(fixture_remediate(&s, 0, FIXTURE_RESTART, &error), BATON_REFUSED);
    ck_contains(error.text, "a requirement of the service has failed on server01");
    ck_assert_int_eq(fixture_remediate(&s, 0, FIXTURE_MOUNT, NULL), BATON_OK);
}

TEST_EACH(nothing_is_stopped_or_fenced_during_a_recovery, 2)
{
    s.recovery_ms = s.now_ms + 120000;
    s.group->rules.n_fences = 1;
    set_requirement(GROUP_FAIL, GROUP_FAIL);
    fixture_report_probe(&s, 1, 0, GROUP_OK, 2);
    fixture_set_resource(&s, 0, DB, FAILED);
    s.node[0].up = _i == 0;
    fixture_advance(&s, 119000);
    ck_assert_int_eq(fail_over(), BATON_REFUSED);
    fixture_expect_steps(&s, "");
    fixture_advance(&s, 3000);
    ck_assert(fixture_is_running(&s, 1));
}

TEST(a_start_waits_for_a_status_check_that_has_seen_a_resource_elsewhere)
{
    s.sightings = 1;
    ck_assert_int_eq(fail_over(), BATON_OK);
    fixture_advance(&s, 4000);
    ck_assert(!fixture_is_running(&s, 1));
    s.sightings = 2;
    fixture_advance(&s, 4000);
    ck_assert(fixture_is_running(&s, 1));
}

TEST_EACH(a_start_relies_on_no_old_cached_status_of_another_node, 2)
{
    s.age_ms = _i == 0 ? 1 : 9000;
    fixture_advance(&s, 10000);
    ck_assert_int_eq(fail_over(), BATON_OK);
    fixture_advance(&s, 4000);
    ck_assert_int_eq(fixture_is_running(&s, 1), _i == 0);
    s.age_ms = 1;
    fixture_advance(&s, 4000);
    ck_assert(fixture_is_running(&s, 1));
    ck_assert_int_eq(
        s.group->operation.list[1].kind, _i == 0 ? GROUP_STEP_START : GROUP_STEP_STATUS);
}

TEST(a_cached_status_that_never_changes_allows_no_start)
{
    s.age_ms = 9000;
    fixture_advance(&s, 10000);
    ck_assert_int_eq(fail_over(), BATON_OK);
    while (s.group->intent.kind != GROUP_MOVE_NONE) {
        s.age_ms += 1000;
        fixture_advance(&s, 1000);
        ck_assert(!fixture_is_running(&s, 1));
    }
}

TEST(a_remediation_on_a_standby_gives_way_to_a_repair_of_the_active_node)
{
    s.step_ms = 9000;
    ck_assert_int_eq(fixture_remediate(&s, 1, FIXTURE_MOUNT, NULL), BATON_OK);
    ck_assert_int_eq(fixture_remediate(&s, 1, FIXTURE_MOUNT, NULL), BATON_REFUSED);
    ck_assert_int_eq(fixture_remediate(&s, 0, FIXTURE_ACTION, NULL), BATON_OK);
    fixture_expect_steps(&s, "remediation mount 2, remediation restart 1");
}

/* ---- Changed resource lists ---- */

TEST(a_resource_that_a_reload_adds_is_started)
{
    s.rules.resource[3] = s.rules.resource[WEB];
    strcpy(s.rules.resource[s.rules.n_resources++].name, "imap");
    reload_rules();
    ck_assert_int_eq(get_resource(0, WEB)->status.state, UP);
    fixture_advance(&s, 3000);
    fixture_expect_steps(&s, "start imap 1");
}

TEST_EACH(a_reload_may_remove_or_replace_the_resource_that_does_not_start, 2)
{
    set_requirement(GROUP_OK, GROUP_FAIL);
    s.rules = s.group->rules;
    s.node[0].start_fails = true;
    fixture_set_resource(&s, 0, WEB, DOWN);
    fixture_run_until(&s, fixture_count_in_trace(&s, "restore failed") > 0);
    s.status_every_ms = 60000;
    s.rules.n_resources = 2 + _i;
    strcpy(s.rules.resource[WEB].name, "imap");
    reload_rules();
    fixture_advance(&s, 30000);
    ck_assert_int_eq(group_current_decision(s.group)->id, 40);
}

TEST(the_largest_group_has_room_for_its_steps_and_effects)
{
    fixture_end(&s);
    fixture_begin(&s, GROUP_NODES_MAX);
    s.has_share = true;
    s.rules.n_resources = GROUP_RESOURCES_MAX;
    for (int i = 0; i < GROUP_RESOURCES_MAX; i++) {
        s.rules.resource[i] =
            (struct group_resource_rules){.stop_timeout_ms = 100, .exclusive = true};
        snprintf(s.rules.resource[i].name, GROUP_NAME_MAX, "unit%d", i);
    }
    fixture_adopt(&s);
    s.step_ms = 50;
    s.node[0].stop_hangs = true;
    fixture_set_resource(&s, 0, 0, FAILED);
    fixture_remediate(&s, 0, FIXTURE_RESTART, NULL);
    fixture_run_until(&s, !group_is_busy(s.group));
    ck_assert_int_eq(s.group->move.n_steps, 1 + 3 * GROUP_RESOURCES_MAX);
    move_to(15);
    fixture_run_until(&s, !group_is_busy(s.group));
    ck_assert(fixture_is_running(&s, 15));

    /* The pause and the maintenance of all other nodes end in one step. */
    for (int i = 0; i < 15; i++) {
        struct group_event ev = {
            GROUP_EV_OPERATOR,
            .u.operator= {GROUP_CMD_MAINTENANCE, i, .by = "root", .until_wall_ms = s.now_ms + 50} };

        ck_assert_int_eq(fixture_send_event(&s, &ev, NULL), BATON_OK);
    }
    fixture_command(&s, GROUP_CMD_PAUSE, GROUP_NOBODY, false, NULL, NULL);
    s.now_ms += 50;
    fixture_command(&s, GROUP_CMD_RESUME, GROUP_NOBODY, false, NULL, NULL);
    fixture_advance(&s, 3000);
    ck_assert_int_eq(s.group->node[15].fsm.state, FSM_ACTIVE);
    ck_assert_int_le(s.effects_max, GROUP_EFFECTS_MAX - 2 * GROUP_NODES_MAX);
}

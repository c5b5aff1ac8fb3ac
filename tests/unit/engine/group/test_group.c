/* Tests a group through start-up, failover, failback, pauses, probes and restarts. Each test drives
 * the group fixture and checks its trace. */
#include "base/text.h"
#include "fixtures/simulated/fixture_site.h"
#include "fixtures/simulated/group_fixture.h"
#include "unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static struct group_fixture s;

static void mark_owner_unhealthy(const char *why)
{
    fixture_set_health(&s, 0, GROUP_NO, why);
}

static bool trace_contains(const char *part)
{
    return strstr(s.trace, part) != NULL;
}

/* Makes the share a requirement for a start, and lets its probe pass only on `node`. */
static void require_share_only_on(int node)
{
    int i;

    s.group->rules.probe[0].needed = true;
    for (i = 0; i < s.group->n_nodes; i++) {
        s.group->node[i].health.probe[0].status = i == node ? GROUP_OK : GROUP_FAIL;
    }
}

/* ---- start-up ---- */

TEST(only_serving_node_is_adopted_without_any_step)
{
    fixture_begin(&s, 2);
    s.steps_in_trace = true;
    fixture_set_running(&s, 1, true);
    fixture_boot(&s);
    fixture_advance(&s, 3000);
    fixture_expect(
        &s, "server01 Unknown → Standby: all well\n"
            "  grant epoch 1 to server02\n"
            "server02 Unknown → Active: only this server runs the service, so Baton adopts it\n"
            "[adopted] server02 owns the group: only this server runs the service, so "
            "Baton adopts it\n");
    fixture_end(&s);
}

TEST(a_recorded_owner_that_serves_keeps_its_epoch)
{
    fixture_begin(&s, 2);
    fixture_set_running(&s, 0, true);
    fixture_boot(&s);
    fixture_advance(&s, 3000);
    ck_assert_int_eq(s.group->epoch, 1);
    s.trace[0] = '\0';
    fixture_boot(&s);
    fixture_advance(&s, 3000);
    fixture_expect(
        &s, "server01 Unknown → Active: the node serves, and is the recorded owner\n"
            "[adopted] server01 owns the group: the node serves, and is the recorded "
            "owner\n"
            "server02 Unknown → Standby: all well\n");
    fixture_end(&s);
}

TEST(preferred_healthy_node_starts_once_all_nodes_report_stopped)
{
    fixture_begin(&s, 2);
    s.steps_in_trace = true;
    fixture_boot(&s);
    fixture_expect(&s, "");
    fixture_advance(&s, 3000);
    fixture_expect(
        &s, "server01 Unknown → Standby: all well\n"
            "server02 Unknown → Standby: all well\n"
            "server01 Standby → FailingOver: no server is active, so Baton activates the best one\n"
            "[failover] start begins: nobody → server01: no server is active, so Baton activates "
            "the best one\n"
            "  grant epoch 1 to server01\n"

            "  start mail on server01\n"
            "  start address on server01\n"
            "server01 FailingOver → Active: start done in 200 ms\n"
            "[completed] start to server01 done in 200 ms\n");
    fixture_end(&s);
}

TEST(next_node_starts_if_the_preferred_node_is_unhealthy)
{
    fixture_begin(&s, 2);
    s.node[0].verdict = GROUP_NO;
    s.node[0].verdict_why = "smtp failed 3/3";
    fixture_boot(&s);
    fixture_advance(&s, 12000);
    ck_assert_int_eq(s.group->owner, 1);
    ck_assert_int_eq(s.group->node[1].fsm.state, FSM_ACTIVE);
    ck_assert_int_eq(s.group->node[0].fsm.state, FSM_DEGRADED);
    ck_traced("server01 Unknown → Degraded: smtp failed 3/3");
    fixture_end(&s);
}

TEST(first_start_waits_for_the_health_of_the_preferred_node)
{
    fixture_begin(&s, 2);
    s.node[0].verdict = GROUP_UNSURE;
    s.node[0].verdict_why = "smtp is unknown";
    fixture_boot(&s);
    fixture_advance(&s, 15000);
    ck_assert_int_eq(s.group->owner, GROUP_NOBODY);
    fixture_set_health(&s, 0, GROUP_YES, "all well");
    fixture_advance(&s, 3000);
    ck_assert_int_eq(s.group->owner, 0);
    fixture_end(&s);
    fixture_begin(&s, 2);
    s.node[0].verdict = GROUP_UNSURE; /* stays unknown, so the wait times out */
    s.node[0].verdict_why = "smtp is unknown";
    fixture_boot(&s);
    fixture_advance(&s, 23000);
    ck_assert_int_eq(s.group->owner, 1);
    fixture_end(&s);
}

TEST(unchecked_node_is_not_fenced_despite_a_short_settling_time)
{
    fixture_begin(&s, 2);
    s.rules.settle_ms = 0;
    s.rules.n_fences = 1;
    fixture_set_running(&s, 1, true);
    fixture_boot(&s);
    fixture_advance(&s, 30000);
    ck_assert_msg(fixture_is_running(&s, 1), "%s", s.trace);
    ck_assert_int_eq(s.group->owner, 1);
    fixture_end(&s);
}

/* Simulates a suspend of batond's machine, during which somebody starts the service manually. */
static void start_during_suspend(int node)
{
    s.now_ms += 60000;
    fixture_set_running(&s, node, true);
}

TEST(status_from_before_a_suspend_causes_no_start)
{
    fixture_begin(&s, 2);
    s.node[0].verdict = GROUP_UNSURE; /* prevents a start for now */
    fixture_boot(&s);
    fixture_advance(&s, 9000);
    start_during_suspend(1);
    fixture_set_health(&s, 0, GROUP_YES, "all well");
    fixture_advance(&s, 3000);
    ck_assert_int_eq(s.split_brains, 0);
    ck_assert_int_eq(s.group->owner, 1);
    ck_traced("[adopted] server02 owns the group: only this server runs the service");
    fixture_end(&s);
}

TEST(status_response_from_before_a_suspend_is_discarded)
{
    fixture_begin(&s, 2);
    s.status_check_ms = 100;
    fixture_boot(&s);
    do {
        fixture_advance(&s, 50);
    } while (!s.check[1].busy);
    start_during_suspend(1);
    fixture_advance(&s, 50);
    ck_assert(!s.check[1].busy || s.check[1].began_ms == s.now_ms); /* the response has arrived */
    ck_assert_int_eq(s.group->node[1].status.running, GROUP_UNSURE);
    ck_assert_str_eq(s.group->node[1].status.why, "the response to the status check came too late");
    fixture_advance(&s, 3000);
    ck_assert_int_eq(s.group->owner, 1);
    fixture_end(&s);
}

TEST(split_brain_is_resolved_in_favour_of_the_recorded_owner)
{
    fixture_begin(&s, 2);
    s.memory.seq_max = 1;
    s.memory.epoch = 7;
    s.memory.owner = 1;
    fixture_set_running(&s, 0, true);
    fixture_set_running(&s, 1, true);
    fixture_boot(&s);
    fixture_advance(&s, 4000);
    ck_traced("[adopted] server02 owns the group: the node serves, and is the "
              "recorded owner");
    ck_assert_int_eq(s.group->epoch, 7);
    ck_traced("[unexpected-instance] server01 runs an unexpected instance");
    ck_assert(fixture_is_stopped(&s, 0) && fixture_is_running(&s, 1));
    ck_assert_int_eq(s.group->node[0].fsm.state, FSM_STANDBY);
    s.split_brains = 0; /* the split brain predates Baton */
    fixture_end(&s);
}

TEST(split_brain_without_a_record_blocks_until_one_node_is_stopped_manually)
{
    fixture_begin(&s, 2);
    fixture_set_running(&s, 0, true);
    fixture_set_running(&s, 1, true);
    s.steps_in_trace = true;
    fixture_boot(&s);
    fixture_advance(&s, 30000);
    fixture_expect(
        &s,
        "[blocked] several servers run the service and none is recorded as active: stop it by hand "
        "on all but one, which Baton then adopts\n");
    fixture_set_running(&s, 0, false);
    fixture_advance(&s, 4000);
    ck_traced("server02 Unknown → Active: only this server runs the service");
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_NONE);
    s.split_brains = 0;
    fixture_end(&s);
}

TEST(split_brain_without_a_record_stays_blocked_if_a_node_becomes_unreachable)
{
    struct baton_error error;

    fixture_begin(&s, 2);
    fixture_set_running(&s, 0, true);
    fixture_set_running(&s, 1, true);
    fixture_boot(&s);
    fixture_advance(&s, 15000);
    ck_traced("[blocked] several servers run the service and none is recorded as active");
    s.node[1].up = false;
    fixture_advance(&s, 30000);
    ck_traced(
        "[blocked] server02 is not confirmed stopped: ssh: no answer. Is server02 off? Then: baton "
        "confirm-stopped mail server02");
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_UNCONFIRMED);
    ck_assert_int_eq(s.group->owner, GROUP_NOBODY);
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_CONFIRM_STOPPED, 1, false, "pulled the plug", &error),
        BATON_OK);
    fixture_advance(&s, 3000);
    ck_assert_int_eq(s.group->owner, 0);
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_NONE);
    s.split_brains = 0;
    fixture_end(&s);
}

/* An enabled unit runs on both nodes. The node that also has the address is unreachable. */
TEST(adoption_without_a_record_is_blocked_by_an_unreachable_node)
{
    struct baton_error error;

    fixture_begin(&s, 2);
    s.node[0].up = false;
    fixture_set_running(&s, 1, true);
    fixture_boot(&s);
    fixture_advance(&s, 15000);
    ck_traced(
        "[blocked] server01 is not confirmed stopped: ssh: no answer. Is server01 off? Then: baton "
        "confirm-stopped mail server01");
    ck_assert_int_eq(s.group->owner, GROUP_NOBODY);
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_CONFIRM_STOPPED, 0, false, "pulled the plug", &error),
        BATON_OK);
    fixture_advance(&s, 3000);
    ck_assert_int_eq(s.group->owner, 1);
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_NONE);
    fixture_end(&s);
}

TEST(adoption_is_blocked_while_the_recorded_owner_is_unreachable)
{
    struct baton_error error;

    fixture_begin(&s, 2);
    s.memory.seq_max = 1;
    s.memory.epoch = 3;
    s.memory.owner = 0;
    s.node[0].up = false;
    fixture_set_running(&s, 1, true);
    fixture_boot(&s);
    fixture_advance(&s, 12000);
    ck_traced("[blocked] server01 is not confirmed stopped: ssh: no answer");
    ck_assert(fixture_is_running(&s, 1));
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_CONFIRM_STOPPED, 0, false, "pulled the plug", &error),
        BATON_OK);
    fixture_advance(&s, 3000);
    ck_assert_int_eq(s.group->owner, 1);
    ck_assert_int_eq(s.group->epoch, 4);
    fixture_end(&s);
}

/* According to the journal server02 is not the owner, but its last status showed it serving. */
TEST(node_last_seen_serving_is_not_cleared_by_the_journal)
{
    struct baton_error error;

    fixture_begin(&s, 3);
    s.memory.seq_max = 1;
    s.memory.epoch = 3;
    s.memory.owner = 0;
    s.node[0].up = false;
    fixture_set_running(&s, 0, true);
    fixture_set_running(&s, 1, true);
    fixture_boot(&s);
    fixture_advance(&s, 3000);
    s.node[1].up = false;
    fixture_advance(&s, 3000);
    s.node[0].up = true;
    fixture_advance(&s, 3000);
    ck_assert_int_eq(s.group->owner, 0);
    ck_assert(!group_node_is_clear(&s.group->node[1]));
    ck_assert(group_node_is_clear(&s.group->node[2]));
    mark_owner_unhealthy("smtp failed 3/3: connection refused");
    ck_assert_int_eq(fixture_propose(&s, 2, FSM_PROMOTE, "unhealthy", &error), BATON_REFUSED);
    ck_assert_str_eq(
        error.text, "server02 is not confirmed stopped: ssh: no answer (hold unconfirmed)");
    fixture_advance(&s, 20000);
    ck_assert(fixture_is_stopped(&s, 2));
    s.split_brains = 0; /* the split brain predates Baton */
    fixture_end(&s);
}

static void report_status(int node, enum group_answer running)
{
    s.node[node].up = running != GROUP_UNSURE;
    if (s.node[node].up) {
        fixture_set_running(&s, node, running == GROUP_YES);
    }
    fixture_check_status(&s, node);
}

TEST(interrupted_start_does_not_resume_if_another_node_was_seen_serving)
{
    fixture_begin(&s, 2);
    s.memory.seq_max = 1;
    s.memory.epoch = 3;
    s.memory.owner = 0;
    s.memory.open.kind = GROUP_MOVE_FAILOVER;
    s.memory.open.target = 0;
    s.node[1].up = false;
    fixture_set_running(&s, 1, true);
    fixture_boot(&s);
    report_status(1, GROUP_YES);
    report_status(1, GROUP_UNSURE);
    report_status(0, GROUP_NO);
    fixture_advance(&s, 30000);
    ck_assert(fixture_is_stopped(&s, 0));
    fixture_end(&s);
}

TEST(split_brain_found_after_the_settling_time_blocks_the_group)
{
    fixture_begin(&s, 2);
    s.rules.settle_ms = 300;
    s.status_check_ms = 4000;
    fixture_boot(&s);
    fixture_advance(&s, 1000);
    report_status(0, GROUP_YES);
    fixture_advance(&s, 1000);
    ck_assert_int_eq(s.group->owner, GROUP_NOBODY);
    report_status(1, GROUP_YES);
    ck_traced("[blocked] several servers run the service and none is recorded as active");
    fixture_end(&s);
}

TEST(block_names_the_node_that_did_not_answer_in_the_settling_time)
{
    fixture_begin(&s, 2);
    s.status_check_ms = 30000;
    fixture_boot(&s);
    fixture_advance(&s, 15000);
    ck_traced(
        "[blocked] server01 is not confirmed stopped: no answer yet. Is server01 off? Then: baton "
        "confirm-stopped mail server01");
    fixture_end(&s);
}

TEST(nothing_starts_without_a_record_while_a_node_is_unreachable)
{
    struct baton_error error;

    fixture_begin(&s, 2);
    s.node[1].up = false;
    fixture_boot(&s);
    fixture_advance(&s, 15000);
    ck_traced("[blocked] server02 is not confirmed stopped: ssh: no answer");
    ck_assert(fixture_is_stopped(&s, 0));
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_CONFIRM_STOPPED, 1, false, NULL, &error), BATON_INVALID);
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_CONFIRM_STOPPED, 1, false, "it is in the workshop", &error),
        BATON_OK);
    fixture_advance(&s, 3000);
    ck_assert(fixture_is_running(&s, 0));
    fixture_end(&s);
}

TEST(unreachable_recorded_owner_keeps_ownership)
{
    fixture_begin(&s, 2);
    s.memory.seq_max = 1;
    s.memory.epoch = 3;
    s.memory.owner = 0;
    s.node[0].up = false;
    fixture_boot(&s);
    fixture_advance(&s, 12000);
    ck_traced("server01 Unknown → Degraded: the journal names the node as the owner");
    ck_assert_int_eq(s.group->owner, 0);
    ck_assert_int_eq(s.group->epoch, 3);
    ck_assert(fixture_is_stopped(&s, 1));
    fixture_end(&s);
}

/* ---- failover ---- */

TEST(a_failover_stops_confirms_grants_starts_in_this_order)
{
    struct baton_error error;

    fixture_set_up_active(&s, 2);
    s.steps_in_trace = true;
    mark_owner_unhealthy("smtp failed 3/3: connection refused");
    ck_assert_int_eq(
        fixture_propose(&s, 1, FSM_PROMOTE, "server01 unhealthy for 6 s", &error), BATON_OK);
    fixture_advance(&s, 2000);
    fixture_expect(
        &s, "server01 Active → Degraded: smtp failed 3/3: connection refused\n"
            "server02 Standby → FailingOver: server01 unhealthy for 6 s (guard)\n"
            "[failover] failover begins: server01 → server02: server01 unhealthy for 6 s (guard)\n"
            "  stop address on server01\n"
            "  stop mail on server01\n"
            "  status on server01\n"
            "  grant epoch 2 to server02\n"
            "server01 Degraded → Degraded: confirmed stopped\n"
            "  start mail on server02\n"
            "  start address on server02\n"
            "server02 FailingOver → Active: failover done in 500 ms\n"
            "[completed] failover to server02 done in 500 ms\n");
    ck_assert(fixture_is_stopped(&s, 0) && fixture_is_running(&s, 1));
    fixture_end(&s);
}

TEST(unreachable_owner_is_never_assumed_to_be_stopped)
{
    struct baton_error error;

    fixture_set_up_active(&s, 2);
    s.node[0].up = false; /* unreachable, and may still serve */
    mark_owner_unhealthy("ssh failed 3/3");
    fixture_propose(&s, 1, FSM_PROMOTE, "server01 unhealthy", &error);
    fixture_advance(&s, 5000);
    ck_traced(
        "[cancelled] failover to server02 cancelled: server01 is not confirmed stopped: ssh: no "
        "answer");
    ck_traced("Is server01 off? Then: baton confirm-stopped mail server01");
    ck_assert(fixture_is_stopped(&s, 1));
    ck_assert_int_eq(s.group->owner, 0);
    ck_assert_int_eq(s.group->n_moves, 0); /* a cancelled move is not counted */
    ck_assert_int_eq(fixture_propose(&s, 1, FSM_PROMOTE, "again", &error), BATON_REFUSED);
    ck_assert_str_eq(
        error.text, "server01 is not confirmed stopped: ssh: no answer (hold unconfirmed)");
    fixture_end(&s);
}

TEST(unreachable_owner_is_fenced_if_the_policy_has_a_fence)
{
    struct baton_error error;

    fixture_set_up_active(&s, 2);
    s.group->rules.n_fences = 1;
    s.steps_in_trace = true;
    s.node[0].up = false;
    mark_owner_unhealthy("ssh failed 3/3");
    fixture_propose(&s, 1, FSM_PROMOTE, "server01 unhealthy", &error);
    fixture_advance(&s, 5000);
    fixture_expect_steps(
        &s, "stop address 1, fence-status power 1, status 2, fence power 1, start mail 2, start "
            "address 2");
    ck_assert(fixture_is_running(&s, 1));
    fixture_end(&s);
}

/* Configures a fence, and makes the owner unhealthy by a failed heartbeat probe. */
static void fail_owner_heartbeat(void)
{
    s.group->rules.n_fences = 1;
    s.group->rules.probe[0].role = GROUP_ROLE_HEARTBEAT;
    fixture_report_probe(&s, 0, 0, GROUP_OK, 2);
    fixture_report_probe(&s, 0, 0, GROUP_FAIL, 3);
    s.steps_in_trace = true;
    mark_owner_unhealthy("alive failed 3/3");
}

TEST(unhealthy_node_takes_over_if_no_other_node_can_serve)
{
    struct baton_error error;

    fixture_set_up_active(&s, 2);
    fixture_set_health(&s, 1, GROUP_NO, "imap failed");
    s.node[0].up = false;
    fail_owner_heartbeat();
    fixture_set_health(&s, 0, GROUP_NO, "smtp failed");
    ck_assert_int_eq(
        fixture_propose(&s, 1, FSM_PROMOTE, "server01 unhealthy", &error), BATON_REFUSED);
    ck_assert_str_eq(error.text, "server02 is not healthy: imap failed (hold unhealthy)");
    fixture_advance(&s, 30 * 1000);
    s.last_resort = true;
    ck_assert_int_eq(fixture_propose(&s, 1, FSM_PROMOTE, "server01 unhealthy", &error), BATON_OK);
    fixture_advance(&s, 10 * 1000);
    ck_assert_msg(fixture_is_running(&s, 1), "%s", s.trace);
    fixture_end(&s);
}

TEST(a_server_in_maintenance_is_no_target)
{
    struct baton_error error;

    fixture_set_up_active(&s, 2);
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_MAINTENANCE, 1, false, "new disks", &error), BATON_OK);
    ck_traced("server02 Standby → Degraded: maintenance by root: new disks");
    s.group->rules.remediation[0].on_any = true;
    ck_assert_int_eq(fixture_remediate(&s, 1, 0, &error), BATON_REFUSED);
    ck_assert_str_eq(error.text, "server02: maintenance by root: new disks (hold maintenance)");
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_MAINTENANCE, GROUP_NOBODY, false, "x", &error),
        BATON_INVALID);
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_MAINTENANCE, 1, false, "again", &error), BATON_ALREADY);
    ck_assert_str_eq(
        error.text, "server02 is in maintenance already: maintenance by root: new disks");
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_FAILOVER, 1, true, "all the same", &error), BATON_REFUSED);
    ck_assert_str_eq(
        error.text, "server02: maintenance by root: new disks; to end the maintenance: baton "
                    "maintenance mail server02 --end (hold maintenance)");
    fixture_set_running(&s, 0, false);
    fixture_advance(&s, 300 * 1000);
    ck_assert(fixture_is_stopped(&s, 1));
    fixture_boot(&s);
    fixture_advance(&s, 300 * 1000);
    ck_assert(fixture_is_stopped(&s, 1));
    ck_assert_int_eq(fixture_command(&s, GROUP_CMD_MAINTAINED, 1, false, NULL, &error), BATON_OK);
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_MAINTAINED, 1, false, NULL, &error), BATON_ALREADY);
    ck_assert_str_eq(error.text, "server02 is not in maintenance");
    fixture_advance(&s, 10 * 1000);
    ck_assert_int_eq(s.group->node[1].fsm.state, FSM_STANDBY);
    fixture_end(&s);
}

TEST(maintenance_of_the_owner_begins_when_another_server_serves)
{
    struct baton_error error;

    fixture_set_up_active(&s, 2);
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_MAINTENANCE, 0, false, "disks", &error), BATON_OK);
    ck_assert_str_eq(s.group->node[0].maintenance.why, "");
    fixture_advance(&s, 5000);
    ck_assert(fixture_is_running(&s, 1));
    ck_assert_str_eq(s.group->node[0].maintenance.why, "maintenance by root: disks");
    fixture_command(&s, GROUP_CMD_MAINTENANCE, 1, false, "this one, too", &error);
    ck_assert_str_eq(error.text, "no node is healthy to take over (hold unhealthy)");
    ck_assert_str_eq(s.group->node[1].maintenance.why, "");
    fixture_end(&s);
}

TEST(a_maintenance_that_has_not_begun_can_be_ended)
{
    fixture_set_up_active(&s, 2);
    ck_assert_int_eq(fixture_command(&s, GROUP_CMD_MAINTENANCE, 0, false, "disks", NULL), BATON_OK);
    ck_assert_int_eq(fixture_command(&s, GROUP_CMD_MAINTAINED, 0, false, NULL, NULL), BATON_OK);
    fixture_advance(&s, 30000);
    ck_assert(fixture_is_running(&s, 1));
    ck_assert_str_eq(s.group->node[0].maintenance.why, "");
    fixture_end(&s);
}

TEST(requested_maintenance_survives_a_restart_during_the_move)
{
    fixture_set_up_active(&s, 2);
    ck_assert_int_eq(fixture_command(&s, GROUP_CMD_MAINTENANCE, 0, false, "disks", NULL), BATON_OK);
    fixture_run_until(&s, s.memory.owner == 1);
    fixture_boot(&s);
    fixture_advance(&s, 30000);
    ck_assert(fixture_is_running(&s, 1));
    ck_assert_str_eq(s.group->node[0].maintenance.why, "maintenance by root: disks");
    fixture_end(&s);
}

TEST(maintenance_does_not_begin_if_no_other_node_takes_over)
{
    struct baton_error error;

    fixture_set_up_active(&s, 2);
    s.node[1].start_fails = true;
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_MAINTENANCE, 0, false, "disks", &error), BATON_OK);
    fixture_advance(&s, 20000);
    ck_traced("[noted] the maintenance of server01 has not begun: no other server could take over");
    ck_assert_str_eq(s.group->node[0].maintenance.why, "");
    ck_assert(fixture_is_running(&s, 0));
    fixture_end(&s);
}

TEST(owner_without_a_heartbeat_is_fenced_without_a_stop_attempt)
{
    struct baton_error error;

    fixture_set_up_active(&s, 2);
    s.node[0].up = false;
    fail_owner_heartbeat();
    fixture_propose(&s, 1, FSM_PROMOTE, "server01 unhealthy", &error);
    fixture_advance(&s, 5000);
    ck_traced("  fence power on server01\n"
              "  grant epoch 2 to server02\n");
    ck_assert(strstr(s.trace, "stop address on server01") == NULL);
    ck_assert(fixture_is_running(&s, 1));
    fixture_end(&s);
}

TEST(a_silent_owner_that_answers_again_is_not_fenced)
{
    struct baton_error error;

    fixture_set_up_active(&s, 2);
    s.node[0].up = false;
    fail_owner_heartbeat();
    fixture_propose(&s, 1, FSM_PROMOTE, "server01 unhealthy", &error);
    fixture_advance(&s, 500);
    s.node[0].up = true; /* reachable again after half a second */
    fixture_advance(&s, 5000);
    ck_traced("[cancelled] failover to server02 cancelled: server01 answers again");
    ck_assert(!trace_contains("fence power") && fixture_is_running(&s, 0));
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_NONE);
    fixture_end(&s);
}

/* The owner's disk hangs: its kernel answers pings, but logins fail. */
TEST(owner_that_answers_only_pings_is_fenced)
{
    struct group_event ev = {.kind = GROUP_EV_OBSERVED};
    struct baton_error error;
    int i;

    fixture_set_up_active(&s, 2);
    s.group->rules.n_fences = 1;
    s.group->rules.probe[0].answers = true;
    s.node[0].up = false;
    ev.u.observed.outcome = GROUP_OK;
    ev.u.observed.detail = "answered";
    mark_owner_unhealthy("imap failed 3/3");
    fixture_propose(&s, 1, FSM_PROMOTE, "server01 unhealthy", &error);
    for (i = 0; i < 150; i++) {
        fixture_send_event(&s, &ev, NULL);
        fixture_advance(&s, 100);
    }
    ck_assert_msg(fixture_is_running(&s, 1), "%s", s.trace);
    fixture_end(&s);
}

TEST(a_fence_that_fails_confirms_nothing)
{
    struct baton_error error;

    fixture_set_up_active(&s, 2);
    s.group->rules.n_fences = 1;
    s.node[0].up = false;
    s.node[0].fence_outcome = GROUP_UNKNOWN;
    mark_owner_unhealthy("ssh failed 3/3");
    fixture_propose(&s, 1, FSM_PROMOTE, "server01 unhealthy", &error);
    fixture_advance(&s, 5000);
    ck_traced("no fence worked: fence: power on server01: the power switch does not answer");
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_UNCONFIRMED);
    ck_assert(fixture_is_stopped(&s, 1));
    fixture_end(&s);
}

TEST(a_status_does_not_make_up_for_a_failed_fence)
{
    struct baton_error error;

    fixture_set_up_active(&s, 2);
    s.group->rules.n_fences = 1;
    s.node[0].stop_fails = true;
    s.node[0].fence_outcome = GROUP_FAIL;
    mark_owner_unhealthy("smtp failed 3/3");
    fixture_propose(&s, 1, FSM_PROMOTE, "server01 unhealthy", &error);
    fixture_run_until(&s, s.group->operation.step.kind == GROUP_STEP_FENCE);
    fixture_set_running(&s, 0, false); /* the service stops after all */
    fixture_advance(&s, 5000);
    ck_assert(fixture_is_stopped(&s, 1));
    s.node[0].stop_fails = false;
    fixture_advance(&s, 65000);
    ck_assert(fixture_is_running(&s, 0) != fixture_is_running(&s, 1));
    fixture_end(&s);
}

TEST(owner_whose_stop_has_no_effect_is_fenced)
{
    struct baton_error error;

    fixture_set_up_active(&s, 2);
    s.group->rules.n_fences = 1;
    s.node[0].stop_lies = true; /* the stop reports success but has no effect */
    mark_owner_unhealthy("smtp failed 3/3");
    fixture_propose(&s, 1, FSM_PROMOTE, "server01 unhealthy", &error);
    fixture_advance(&s, 5000);
    ck_assert(fixture_is_stopped(&s, 0) && fixture_is_running(&s, 1));
    fixture_end(&s);
}

TEST(operator_can_confirm_that_a_powered_off_node_is_stopped)
{
    struct baton_error error;

    fixture_set_up_active(&s, 2);
    s.node[0].up = false;
    mark_owner_unhealthy("ssh failed 3/3");
    fixture_propose(&s, 1, FSM_PROMOTE, "server01 unhealthy", &error);
    fixture_advance(&s, 5000);
    fixture_set_running(&s, 0, false); /* the node is now really off */
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_CONFIRM_STOPPED, 0, false, "plug pulled", &error), BATON_OK);
    ck_traced("server01 Degraded → Degraded: confirm-stopped by root: plug pulled");
    fixture_advance(&s, 3000);
    ck_assert(fixture_is_running(&s, 1));
    ck_traced("failover begins: nobody → server02");
    fixture_end(&s);
}

TEST(serving_node_cannot_be_confirmed_stopped)
{
    struct baton_error error;

    fixture_set_up_active(&s, 2);
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_CONFIRM_STOPPED, 0, false, "I think it's off", &error),
        BATON_REFUSED);
    ck_assert_str_eq(
        error.text, "server01 can't be confirmed stopped: it still runs the service (it serves)");
    fixture_end(&s);
}

TEST(standby_that_answers_cannot_be_confirmed_stopped)
{
    struct baton_error error;

    fixture_set_up_active(&s, 2);
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_CONFIRM_STOPPED, 1, false, "it is off", &error),
        BATON_REFUSED);
    ck_assert_str_eq(
        error.text, "server02 needs no confirmation: it answers, and does not run the service");
    s.group->rules.n_fences = 0;
    s.node[0].up = false;
    fixture_advance(&s, 15000);
    fixture_propose(&s, 1, FSM_PROMOTE, "unhealthy", &error);
    fixture_advance(&s, 15000);
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_CONFIRM_STOPPED, 1, false, "it is off", &error),
        BATON_REFUSED);
    ck_assert_ptr_nonnull(strstr(error.text, ". Baton is waiting for server01"));
    ck_assert_ptr_null(strstr(s.trace, "confirm-stopped by"));
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_UNCONFIRMED);
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_CONFIRM_STOPPED, 1, true, "it is replaced", &error),
        BATON_OK);
    fixture_end(&s);
}

TEST(unreachable_node_that_answers_clients_cannot_be_confirmed_stopped)
{
    struct group_event ev = {.kind = GROUP_EV_OBSERVED};
    struct baton_error error;

    fixture_set_up_active(&s, 2);
    s.group->rules.probe[0].answers = s.group->rules.probe[0].own = true;
    s.node[0].up = false;
    ev.u.observed.outcome = GROUP_OK;
    ev.u.observed.detail = "220";
    for (int i = 0; i < 150; i++) {
        fixture_advance(&s, 100);
        fixture_send_event(&s, &ev, NULL);
    }
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_CONFIRM_STOPPED, 0, false, "I can't log in", &error),
        BATON_REFUSED);
    ck_assert_ptr_nonnull(strstr(error.text, "the service still answers on server01"));
    fixture_end(&s);
}

TEST(block_ends_when_the_owner_is_reachable_again)
{
    struct baton_error error;

    fixture_set_up_active(&s, 2);
    s.node[0].up = false;
    mark_owner_unhealthy("ssh failed 3/3");
    fixture_propose(&s, 1, FSM_PROMOTE, "server01 unhealthy", &error);
    fixture_advance(&s, 5000);
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_UNCONFIRMED);
    s.node[0].up = true;
    fixture_advance(&s, 3000);
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_NONE);
    ck_assert_int_eq(fixture_propose(&s, 1, FSM_PROMOTE, "server01 unhealthy", &error), BATON_OK);
    fixture_advance(&s, 3000);
    ck_assert_int_eq(s.group->owner, 1);
    fixture_end(&s);
}

TEST(failed_stop_of_a_reachable_owner_is_retried_after_a_minute)
{
    struct baton_error error;

    fixture_set_up_active(&s, 2);
    s.node[0].stop_fails = true; /* the connection dropped the command */
    mark_owner_unhealthy("smtp failed 3/3");
    fixture_propose(&s, 1, FSM_PROMOTE, "server01 unhealthy", &error);
    fixture_advance(&s, 5000);
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_UNCONFIRMED);
    s.node[0].stop_fails = false;
    fixture_advance(&s, 50000);
    ck_assert_int_eq(fixture_propose(&s, 1, FSM_PROMOTE, "again", &error), BATON_REFUSED);
    fixture_advance(&s, 10000);

    ck_assert_int_eq(fixture_propose(&s, 1, FSM_PROMOTE, "server01 unhealthy", &error), BATON_OK);
    fixture_advance(&s, 3000);
    ck_assert_int_eq(s.group->owner, 1);
    fixture_end(&s);
}

TEST(probe_results_are_reset_when_a_serving_owner_is_reachable_again)
{
    struct group_health *smtp;
    struct baton_error error;

    fixture_set_up_active(&s, 2);
    smtp = &s.group->node[0].health.probe[0];
    smtp->status = smtp->last = GROUP_FAIL;
    s.node[0].up = false;
    mark_owner_unhealthy("smtp failed 3/3: no answer");
    fixture_propose(&s, 1, FSM_PROMOTE, "server01 unhealthy", &error);
    fixture_advance(&s, 5000);
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_UNCONFIRMED);
    ck_assert_int_eq(smtp->status, GROUP_FAIL);
    s.node[0].up = true; /* the link is back; the node never stopped serving */
    fixture_advance(&s, 3000);
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_NONE);
    ck_assert_int_eq(smtp->status, GROUP_UNKNOWN);
    fixture_end(&s);
}

TEST(a_start_that_fails_is_stopped_and_another_server_is_started)
{
    struct baton_error error;

    fixture_set_up_active(&s, 2);
    s.steps_in_trace = true;
    s.node[1].start_fails = true;
    mark_owner_unhealthy("smtp failed 3/3");
    fixture_propose(&s, 1, FSM_PROMOTE, "server01 unhealthy", &error);
    fixture_advance(&s, 6000);
    fixture_expect_steps(
        &s, "stop address 1, stop mail 1, status 1, start mail 2, start mail 2, stop address 2, "
            "stop mail 2, status 2, start mail 1, start address 1");
    ck_traced("server02 FailingOver → Degraded: start mail on server02: it would not start");
    ck_assert_msg(fixture_is_running(&s, 0), "%s", s.trace);
    fixture_end(&s);
}

TEST(failed_start_is_retried_if_no_other_node_can_serve)
{
    struct baton_error error;

    fixture_set_up_active(&s, 2);
    require_share_only_on(1);
    s.node[1].start_fails = true;
    mark_owner_unhealthy("smtp failed 3/3");
    fixture_propose(&s, 1, FSM_PROMOTE, "server01 unhealthy", &error);
    fixture_advance(&s, 3000);
    ck_traced("[failed] failover to server02 failed: start mail on server02: it would not start");
    s.node[1].start_fails = false;
    fixture_advance(&s, 6000);
    ck_traced("[remediation] restore on server02 begins");
    ck_assert_msg(fixture_is_running(&s, 1), "%s", s.trace);
    fixture_end(&s);
}

TEST(other_nodes_are_tried_if_no_node_is_healthy)
{
    struct baton_error error;

    fixture_set_up_active(&s, 2);
    s.node[0].start_fails = true;
    fixture_set_running(&s, 0, false);
    mark_owner_unhealthy("smtp failed 3/3");
    fixture_set_health(&s, 1, GROUP_NO, "the licence has ended");
    ck_assert_int_eq(fixture_propose(&s, 1, FSM_PROMOTE, "unhealthy", &error), BATON_REFUSED);
    fixture_advance(&s, 60000);
    ck_assert_msg(fixture_is_running(&s, 1), "%s", s.trace);
    fixture_end(&s);
}

TEST(failed_start_is_retried_after_a_backoff)
{
    struct baton_error error;

    fixture_set_up_active(&s, 2);
    require_share_only_on(1);
    s.node[1].start_fails = true;
    mark_owner_unhealthy("smtp failed 3/3");
    fixture_propose(&s, 1, FSM_PROMOTE, "server01 unhealthy", &error);
    fixture_advance(&s, 6000);
    fixture_set_health(&s, 1, GROUP_YES, "all well");
    fixture_run_until(&s, s.group->move.kind == GROUP_MOVE_NONE);
    ck_assert(fixture_is_stopped(&s, 1));
    ck_assert_int_le(group_next_wakeup_ms(s.group), s.group->node[1].failures.start_backoff_ms);
    s.node[1].start_fails = false;
    fixture_advance(&s, 25000);
    ck_assert_int_eq(s.group->owner, 1);
    ck_assert_int_gt(s.group->node[1].failures.starts, 0);
    fixture_advance(&s, 60000); /* the node has served for a minute */
    ck_assert_int_eq(s.group->node[1].failures.starts, 0);
    ck_assert_int_eq(group_start_backoff_ms(1), 5000);
    ck_assert_int_eq(group_start_backoff_ms(3), 20000);
    ck_assert_int_eq(group_start_backoff_ms(32), 120000);
    fixture_end(&s);
}

TEST(start_is_not_retried_on_an_unreachable_target)
{
    struct baton_error error;

    fixture_set_up_active(&s, 2);
    s.steps_in_trace = true;
    mark_owner_unhealthy("smtp failed 3/3");
    fixture_propose(&s, 1, FSM_PROMOTE, "server01 unhealthy", &error);
    fixture_run_until(&s, s.memory.epoch >= 2);
    s.node[1].up = false;
    fixture_advance(&s, 6000);
    ck_assert_int_eq(fixture_count_in_trace(&s, "  start mail on server02\n"), 1);
    ck_traced("server02 FailingOver → Degraded: start mail on server02");
    fixture_end(&s);
}

TEST(a_step_that_never_ends_is_ended_by_its_deadline)
{
    struct baton_error error;

    fixture_set_up_active(&s, 2);
    require_share_only_on(1);
    s.node[1].start_hangs = true;
    mark_owner_unhealthy("smtp failed 3/3");
    fixture_propose(&s, 1, FSM_PROMOTE, "server01 unhealthy", &error);
    fixture_advance(&s, 30000);
    ck_traced("start mail on server02: timed out after 10 s");
    fixture_end(&s);
}

TEST(late_step_result_is_dropped)
{
    struct baton_error error;
    struct group_event late = {.kind = GROUP_EV_STEP_ENDED};

    fixture_set_up_active(&s, 2);
    mark_owner_unhealthy("smtp failed 3/3");
    fixture_propose(&s, 1, FSM_PROMOTE, "server01 unhealthy", &error);
    fixture_advance(&s, 50);
    late.u.step_ended.ref = s.run.effect.u.run.ref;
    late.u.step_ended.outcome = GROUP_OK;
    late.u.step_ended.detail = "at last";
    fixture_advance(&s, 3000);
    s.trace[0] = '\0';
    fixture_send_event(&s, &late, NULL);
    fixture_expect(&s, "[stale] the late result of a step of epoch 1 was dropped: at last\n");
    fixture_end(&s);
}

TEST(failover_from_a_healthy_owner_is_refused)
{
    struct baton_error error;

    fixture_set_up_active(&s, 2);
    ck_assert_int_eq(
        fixture_propose(&s, 1, FSM_PROMOTE, "a policy that always wants", &error), BATON_REFUSED);
    ck_assert_str_eq(
        error.text,
        "server01 is Active and healthy: there is nothing to fail over from (hold active_health)");
    fixture_expect(&s, "");
    fixture_end(&s);
}

TEST(unhealthy_or_unknown_node_is_not_promoted)
{
    struct baton_error error;

    fixture_set_up_active(&s, 2);
    mark_owner_unhealthy("smtp failed 3/3");
    fixture_set_health(&s, 1, GROUP_UNSURE, "clock unknown");
    ck_assert_int_eq(fixture_propose(&s, 1, FSM_PROMOTE, "x", &error), BATON_REFUSED);
    ck_assert_str_eq(error.text, "server02 is of unknown health: clock unknown (hold unhealthy)");
    fixture_set_health(&s, 1, GROUP_NO, "share failed 3/3");
    ck_assert_int_eq(fixture_propose(&s, 1, FSM_PROMOTE, "x", &error), BATON_REFUSED);
    ck_assert_str_eq(error.text, "server02 is not healthy: share failed 3/3 (hold unhealthy)");
    fixture_end(&s);
}

/* Marks the serving owner unhealthy for a new reason, and proposes a failover to the other node. */
static enum baton_err propose_move_from_owner(struct baton_error *error)
{
    int from = s.group->owner;
    enum baton_err err;

    s.group->brake = (struct group_brake){0};
    fixture_set_health(&s, 1 - from, GROUP_YES, "well");
    fixture_advance(&s, 1000);
    fixture_set_health(&s, from, GROUP_NO, "slow");
    err = fixture_propose(&s, 1 - from, FSM_PROMOTE, "unhealthy", error);
    fixture_advance(&s, err == BATON_OK ? 5000 : 0);
    return err;
}

TEST(damping_of_a_serving_owner_grows_with_the_number_of_moves)
{
    struct baton_error error;
    int64_t minutes = 1;
    int i;

    fixture_set_up_active(&s, 2);
    ck_assert_int_eq(propose_move_from_owner(&error), BATON_OK);
    ck_assert_int_eq(propose_move_from_owner(&error), BATON_OK);
    ck_assert_int_eq(propose_move_from_owner(&error), BATON_OK);
    for (i = 0; i < 3; i++) {
        fixture_advance(&s, minutes * 60000 - 15000);
        ck_assert_int_eq(propose_move_from_owner(&error), BATON_REFUSED);
        ck_assert(
            strstr(error.text, "unplanned moves within a day the service stays on server") != NULL);
        ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_NONE);
        ck_assert_int_le(group_next_wakeup_ms(s.group), s.now_ms + 15000);
        fixture_advance(&s, 15000);
        ck_assert_int_eq(propose_move_from_owner(&error), BATON_OK);
        minutes *= 4;
    }
    ck_assert_int_eq(group_count_recent_failovers(s.group), 6);
    s.now_ms += GROUP_DAY_MS;
    fixture_advance(&s, 50);
    ck_assert_int_eq(group_count_recent_failovers(s.group), 0);
    fixture_end(&s);
}

TEST(damping_does_not_apply_to_an_owner_that_does_not_serve)
{
    struct baton_error error;
    int i;

    fixture_set_up_active(&s, 2);
    s.group->rules.probe[0].own = true;
    for (i = 0; i < 10; i++) {
        int from = s.group->owner;

        fixture_set_health(&s, 1 - from, GROUP_YES, "well");
        fixture_advance(&s, 61000); /* a minute of service resets the failure count */
        s.group->node[from].health.probe[0].status = GROUP_FAIL;
        fixture_set_health(&s, from, GROUP_NO, "smtp failed 3/3");
        ck_assert_int_eq(fixture_propose(&s, 1 - from, FSM_PROMOTE, "unhealthy", &error), BATON_OK);
        fixture_advance(&s, 5000);
        ck_assert_int_eq(s.group->owner, 1 - from);
        s.group->node[from].health.probe[0].status = GROUP_OK;
    }
    fixture_end(&s);
}

/* The probe is wrong, or both nodes have the same fault: the service appears to be down wherever it
 * runs. */
TEST(moves_become_rarer_if_the_next_node_fails_too)
{
    struct baton_error error;
    int i;

    fixture_set_up_active(&s, 2);
    s.group->rules.probe[0].own = true;
    s.group->rules.remediation[1].within_ms = 600000; /* the default of restarts_within */
    for (i = 0; i < 3600; i++) {
        int owner = s.group->owner;

        if (owner != GROUP_NOBODY && s.group->move.kind == GROUP_MOVE_NONE) {
            s.group->node[owner].health.probe[0].status = GROUP_FAIL;
            fixture_set_health(&s, 1 - owner, GROUP_YES, "well");
            fixture_set_health(&s, owner, GROUP_NO, "smtp failed 3/3");
            fixture_propose(&s, 1 - owner, FSM_PROMOTE, "unhealthy", &error);
        }
        fixture_advance(&s, 1000);
    }
    ck_assert_int_ge(group_count_recent_failovers(s.group), 3);
    ck_assert_int_le(group_count_recent_failovers(s.group), 10);
    fixture_end(&s);
}

TEST(resume_resets_the_damping)
{
    struct baton_error error;

    fixture_set_up_active(&s, 2);
    ck_assert_int_eq(propose_move_from_owner(&error), BATON_OK);
    ck_assert_int_eq(propose_move_from_owner(&error), BATON_OK);
    ck_assert_int_eq(propose_move_from_owner(&error), BATON_OK);
    ck_assert_int_eq(propose_move_from_owner(&error), BATON_REFUSED);
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_RESUME, GROUP_NOBODY, false, "seen to", &error), BATON_OK);
    ck_assert_int_eq(s.group->n_moves, 0);
    ck_assert_int_eq(propose_move_from_owner(&error), BATON_OK);
    fixture_end(&s);
}

/* ---- failback and operator's moves ---- */

static void set_up_with_server02_active(void)
{
    struct baton_error error;

    fixture_set_up_active(&s, 2);
    mark_owner_unhealthy("smtp failed 3/3");
    fixture_propose(&s, 1, FSM_PROMOTE, "server01 unhealthy", &error);
    fixture_advance(&s, 3000);
    ck_assert_int_eq(s.group->owner, 1);
    fixture_set_health(&s, 0, GROUP_YES, "well again");
    fixture_advance(&s, 3000);
    ck_assert_int_eq(s.group->node[0].fsm.state, FSM_STANDBY);
    s.trace[0] = '\0';
}

TEST(failback_runs_the_hooks_and_then_its_steps_in_order)
{
    struct baton_error error;

    set_up_with_server02_active();
    s.steps_in_trace = true;
    ck_assert_int_eq(
        fixture_propose(&s, 0, FSM_RECLAIM, "server01 healthy for 600 s", &error), BATON_OK);
    fixture_advance(&s, 3000);
    fixture_expect(
        &s, "server01 Standby → FailingBack: server01 healthy for 600 s (guard)\n"
            "[failback] failback begins: server02 → server01: server01 healthy for 600 s (guard)\n"
            "  before-move on server01\n"
            "  status on server01\n"
            "  stop address on server02\n"
            "  stop mail on server02\n"
            "  status on server02\n"
            "  grant epoch 3 to server01\n"
            "server02 Active → Standby: confirmed stopped\n"
            "  start mail on server01\n"
            "  start address on server01\n"
            "server01 FailingBack → Active: failback done in 700 ms\n"
            "[completed] failback to server01 done in 700 ms\n");
    fixture_end(&s);
}

TEST(a_hook_vetoes_a_failback_before_anything_is_touched)
{
    struct baton_error error;

    set_up_with_server02_active();
    s.veto = true;
    fixture_propose(&s, 0, FSM_RECLAIM, "server01 healthy for 600 s", &error);
    fixture_advance(&s, 1000);
    ck_traced("[cancelled] failback to server01 cancelled: vetoed by a before-move hook: backup is "
              "running");
    ck_traced("server01 FailingBack → Standby");
    ck_assert(fixture_is_running(&s, 1));
    ck_assert_int_eq(s.group->node[1].fsm.state, FSM_ACTIVE);
    ck_assert_int_eq(fixture_propose(&s, 0, FSM_RECLAIM, "again", &error), BATON_REFUSED);
    ck_assert(strstr(error.text, "the last planned move failed") != NULL);
    s.veto = false;
    fixture_advance(&s, 60000);
    ck_assert_int_eq(fixture_propose(&s, 0, FSM_RECLAIM, "again", &error), BATON_OK);
    fixture_end(&s);
}

TEST(failback_is_cancelled_if_the_owner_does_not_stop)
{
    struct baton_error error;

    set_up_with_server02_active();
    s.node[1].stop_lies = true;
    fixture_propose(&s, 0, FSM_RECLAIM, "server01 fit", &error);
    fixture_advance(&s, 5000);
    ck_traced("failback to server01 cancelled: it serves");
    ck_assert(fixture_is_stopped(&s, 0) && fixture_is_running(&s, 1));
    ck_assert_int_eq(s.group->node[1].fsm.state, FSM_ACTIVE);
    fixture_end(&s);
}

TEST(owner_is_restarted_after_a_cancelled_failback)
{
    struct baton_error error;

    set_up_with_server02_active();
    fixture_propose(&s, 0, FSM_RECLAIM, "server01 fit", &error);
    fixture_run_until(&s, !fixture_is_running(&s, 1));
    s.node[0].up = false;
    report_status(0, GROUP_UNSURE);
    fixture_advance(&s, 6000);
    ck_traced("failback to server01 cancelled");
    ck_assert(fixture_is_running(&s, 1));
    ck_assert_int_eq(s.group->owner, 1);
    ck_assert_int_eq(s.group->epoch, 2);
    fixture_end(&s);
}

TEST(failback_is_refused_while_an_unreachable_third_node_may_serve)
{
    struct baton_error error;

    fixture_set_up_active(&s, 3);
    mark_owner_unhealthy("smtp failed 3/3");
    fixture_propose(&s, 1, FSM_PROMOTE, "server01 unhealthy", &error);
    fixture_advance(&s, 3000);
    fixture_set_health(&s, 0, GROUP_YES, "well again");
    s.group->node[2].status.belief = GROUP_MAY_RUN;
    s.node[2].up = false;
    fixture_advance(&s, 3000);
    ck_assert_int_eq(fixture_propose(&s, 0, FSM_RECLAIM, "server01 fit", &error), BATON_REFUSED);
    ck_assert_str_eq(
        error.text, "server03 is not confirmed stopped: ssh: no answer (hold unconfirmed)");
    ck_assert(fixture_is_running(&s, 1));
    fixture_end(&s);
}

TEST(failback_to_a_less_preferred_node_is_refused)
{
    struct baton_error error;

    fixture_set_up_active(&s, 2);
    ck_assert_int_eq(fixture_propose(&s, 1, FSM_RECLAIM, "too eager", &error), BATON_REFUSED);
    ck_assert(strstr(error.text, "the node is preferred over the active node") != NULL);
    fixture_end(&s);
}

TEST(an_operator_moves_a_healthy_service_and_back)
{
    struct baton_error error;

    fixture_set_up_active(&s, 2);
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_FAILOVER, GROUP_NOBODY, false, "maintenance", &error),
        BATON_OK);
    fixture_advance(&s, 3000);
    ck_traced("server02 Standby → FailingOver: failover by root: maintenance");
    ck_traced("server01 Active → Standby: confirmed stopped");
    ck_assert_int_eq(s.group->owner, 1);
    ck_assert_int_eq(s.group->n_moves, 0);
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_FAILBACK, GROUP_NOBODY, false, NULL, &error), BATON_OK);
    fixture_advance(&s, 3000);
    ck_traced("server01 Standby → FailingBack: failback by root");
    ck_assert_int_eq(s.group->owner, 0);
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_FAILBACK, GROUP_NOBODY, false, NULL, &error), BATON_ALREADY);
    ck_assert_str_eq(error.text, "server01 owns the group already");
    fixture_end(&s);
}

TEST(forced_move_to_an_unhealthy_node_requires_a_reason)
{
    struct baton_error error;

    fixture_set_up_active(&s, 2);
    fixture_set_health(&s, 1, GROUP_NO, "share failed 3/3");
    ck_assert_int_eq(fixture_command(&s, GROUP_CMD_FAILOVER, 1, false, "x", &error), BATON_REFUSED);
    ck_assert_str_eq(
        error.text, "server02 is not healthy: share failed 3/3. To move there anyway, add --force "
                    "and --reason (hold unhealthy)");
    ck_assert_int_eq(fixture_command(&s, GROUP_CMD_FAILOVER, 1, true, NULL, &error), BATON_INVALID);
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_FAILOVER, 1, true, "the share check is wrong", &error),
        BATON_OK);
    fixture_advance(&s, 3000);
    ck_traced("server02 Degraded → FailingOver: failover by root: the share check is wrong");
    ck_assert_int_eq(s.group->owner, 1);
    fixture_end(&s);
}

TEST(move_can_be_forced_to_a_node_of_unknown_health)
{
    struct baton_error error;

    fixture_begin(&s, 2);
    fixture_set_running(&s, 0, true);
    s.node[1].verdict = GROUP_UNSURE;
    s.node[1].verdict_why = "smtp is unknown";
    fixture_boot(&s);
    fixture_advance(&s, 3000);
    ck_assert_int_eq(s.group->node[1].fsm.state, FSM_UNKNOWN);
    ck_assert_int_eq(fixture_command(&s, GROUP_CMD_FAILOVER, 1, true, "now", &error), BATON_OK);
    ck_traced("server02 Unknown → FailingOver: failover by root: now");
    fixture_advance(&s, 3000);
    ck_assert(fixture_is_running(&s, 1));
    fixture_end(&s);
}

TEST(a_probe_that_failed_during_a_start_is_run_again)
{
    struct baton_error error;
    struct group_event ev;
    struct group_health *queue;

    fixture_set_up_active(&s, 2);
    s.step_ms = 400;
    queue = &s.group->node[1].health.probe[1];
    fixture_command(&s, GROUP_CMD_FAILOVER, GROUP_NOBODY, false, "maintenance", &error);
    for (int i = 0; i < 100 && s.group->owner != 1; i++) {
        fixture_advance(&s, 100);
    }
    ck_assert_int_eq(s.group->node[1].fsm.state, FSM_FAILING_OVER);
    ev = (struct group_event){.kind = GROUP_EV_OBSERVED, .now_ms = s.now_ms};
    ev.u.observed.node = 1;
    ev.u.observed.probe = 1;
    ev.u.observed.outcome = GROUP_FAIL;
    ev.u.observed.detail = "connection refused";
    ck_assert_int_eq(fixture_send_event(&s, &ev, &error), BATON_OK);
    ck_assert_int_eq(queue->status, GROUP_FAIL);
    fixture_set_health(&s, 1, GROUP_NO, "queue failed 1/1");
    fixture_advance(&s, 5000);
    ck_assert_int_eq(s.group->node[1].fsm.state, FSM_FAILING_OVER);
    fixture_report_probe(&s, 1, 1, GROUP_OK, 1);
    ck_assert_int_eq(s.group->node[1].fsm.state, FSM_ACTIVE);
    ck_assert_int_eq(queue->status, GROUP_OK);
    ck_assert_int_eq(s.group->node[1].health.verdict, GROUP_UNSURE);
    fixture_set_health(&s, 1, GROUP_NO, "queue failed 1/1"); /* a failure after the start counts */
    ck_traced("server02 Active → Degraded: queue failed 1/1");
    fixture_end(&s);
}

/* Models a cold standby whose smtp probe always runs: the node is healthy although the probe fails,
 * because a standby need not answer. */
TEST(a_failed_probe_of_a_standby_is_run_again_after_its_start)
{
    struct baton_error error;
    struct group_health *smtp;

    fixture_set_up_active(&s, 2);
    s.step_ms = 400;
    smtp = &s.group->node[1].health.probe[0];
    s.group->rules.probe[0].custom = true;
    smtp->status = smtp->last = GROUP_FAIL;
    mark_owner_unhealthy("smtp failed 3/3: connection refused");
    ck_assert_int_eq(
        fixture_propose(&s, 1, FSM_PROMOTE, "server01 unhealthy for 6 s", &error), BATON_OK);
    for (int i = 0; i < 100 && s.group->owner != 1; i++) {
        fixture_advance(&s, 100);
    }
    fixture_set_health(&s, 1, GROUP_NO, "smtp failed 3/3"); /* the owner must pass this probe */
    fixture_advance(&s, 5000);
    fixture_report_probe(&s, 1, 0, GROUP_OK, 1);
    ck_traced("server02 FailingOver → Active: failover done");
    ck_assert_msg(!trace_contains("server02 Active → Degraded"), "%s", s.trace);
    ck_assert_int_eq(smtp->status, GROUP_OK);
    ck_assert_int_eq(s.group->node[1].health.verdict, GROUP_UNSURE);
    ck_assert_str_eq(s.group->node[1].health.why, "just started");
    fixture_end(&s);
}

TEST(failure_of_a_probe_for_all_nodes_counts_during_a_start)
{
    struct baton_error error;
    struct group_health *share;

    fixture_set_up_active(&s, 2);
    s.step_ms = 400;
    share = &s.group->node[1].health.probe[0];
    mark_owner_unhealthy("smtp failed 3/3: connection refused");
    ck_assert_int_eq(
        fixture_propose(&s, 1, FSM_PROMOTE, "server01 unhealthy for 6 s", &error), BATON_OK);
    for (int i = 0; i < 100 && s.group->owner != 1; i++) {
        fixture_advance(&s, 100);
    }
    fixture_advance(&s, 50);
    share->status = share->last = GROUP_FAIL;
    share->since_ms = s.now_ms;
    fixture_set_health(&s, 1, GROUP_NO, "share failed 3/3");
    fixture_advance(&s, 5000);
    ck_traced("server02 Active → Degraded: share failed 3/3");
    fixture_end(&s);
}

TEST(forced_move_keeps_the_probe_failures_of_the_target)
{
    struct baton_error error;
    struct group_health *smtp;

    fixture_set_up_active(&s, 2);
    smtp = &s.group->node[1].health.probe[0];
    smtp->status = smtp->last = GROUP_FAIL;
    fixture_set_health(&s, 1, GROUP_NO, "smtp failed 3/3");
    fixture_command(&s, GROUP_CMD_FAILOVER, 1, true, "the check is wrong", &error);
    fixture_advance(&s, 3000);
    ck_assert_int_eq(s.group->owner, 1);
    ck_assert_int_eq(smtp->status, GROUP_FAIL);
    ck_assert_int_eq(s.group->node[1].fsm.state, FSM_DEGRADED);
    ck_assert_int_eq(s.group->forced, 1);
    fixture_end(&s);
}

TEST(forced_node_stays_active_until_another_probe_fails)
{
    struct baton_error error;
    struct group_health *smtp;

    fixture_set_up_active(&s, 2);
    fixture_set_health(&s, 1, GROUP_NO, "share failed 3/3");
    fixture_command(&s, GROUP_CMD_FAILOVER, 1, true, "the share check is wrong", &error);
    fixture_advance(&s, 3000);
    ck_assert_int_eq(s.group->node[1].fsm.state, FSM_DEGRADED);
    ck_assert_int_eq(
        fixture_propose(&s, 0, FSM_PROMOTE, "server02 unhealthy for 120 s", &error), BATON_REFUSED);
    ck_assert_str_eq(
        error.text,
        "server02 serves after a forced failover: the service stays there until that "
        "node is healthy, another probe fails there, or an operator moves it (hold forced)");
    smtp = &s.group->node[1].health.probe[0];
    smtp->status = smtp->last = GROUP_FAIL; /* a new failure since the forced move */
    ck_assert_int_eq(fixture_propose(&s, 0, FSM_PROMOTE, "smtp failed", &error), BATON_OK);
    fixture_advance(&s, 3000);
    ck_assert_int_eq(s.group->owner, 0);
    ck_assert_int_eq(s.group->forced, GROUP_NOBODY);
    fixture_end(&s);
}

/* Forces a move to server02, on which the probe "smtp" has failed. */
static void force_move_to_server02(void)
{
    struct baton_error error;

    fixture_set_up_active(&s, 2);
    s.group->node[1].health.probe[0].status = s.group->node[1].health.probe[0].last = GROUP_FAIL;
    fixture_set_health(&s, 1, GROUP_NO, "smtp failed 3/3");
    fixture_command(&s, GROUP_CMD_FAILOVER, 1, true, "the check is wrong", &error);
    fixture_advance(&s, 3000);
    ck_assert_int_eq(s.group->owner, 1);
}

static void assert_forced_node_is_kept(void)
{
    struct baton_error error;
    struct group_health *queue = &s.group->node[1].health.probe[1];

    s.group->node[1].health.probe[0].status = s.group->node[1].health.probe[0].last = GROUP_FAIL;
    queue->status = queue->last = GROUP_OK;
    fixture_set_health(&s, 1, GROUP_NO, "smtp failed 3/3");
    ck_assert_int_eq(fixture_propose(&s, 0, FSM_PROMOTE, "unhealthy", &error), BATON_REFUSED);
    ck_assert_msg(strstr(error.text, "after a forced failover") != NULL, "%s", error.text);
    queue->status = queue->last = GROUP_FAIL; /* a new failure since the forced move */
    fixture_advance(&s, 2000);
    ck_assert_int_eq(fixture_propose(&s, 0, FSM_PROMOTE, "unhealthy", &error), BATON_OK);
    fixture_end(&s);
}

TEST(forced_node_stays_active_after_a_restart)
{
    force_move_to_server02();
    fixture_boot(&s);
    fixture_advance(&s, 15000);
    assert_forced_node_is_kept();
}

TEST(second_forced_move_tolerates_only_the_failures_known_at_that_time)
{
    force_move_to_server02();
    fixture_boot(&s);
    fixture_advance(&s, 3000);
    fixture_set_health(&s, 0, GROUP_NO, "share failed 3/3");
    fixture_command(&s, GROUP_CMD_FAILOVER, 0, true, "the check is wrong", NULL);
    fixture_advance(&s, 3000);
    fixture_set_health(&s, 1, GROUP_YES, "well");
    fixture_report_probe(&s, 0, 1, GROUP_FAIL, 1);
    ck_assert_int_eq(fixture_propose(&s, 1, FSM_PROMOTE, "unhealthy", NULL), BATON_OK);
    fixture_end(&s);
}

TEST(forced_node_stays_active_after_a_reload)
{
    struct group_rules rules;

    force_move_to_server02();
    rules = s.rules;
    rules.n_probes = 3; /* insert a probe at index 0 */
    memmove(&rules.probe[1], &rules.probe[0], 2 * sizeof rules.probe[0]);
    snprintf(rules.probe[0].name, sizeof rules.probe[0].name, "clock");
    ck_assert_int_eq(group_set_rules(s.group, &rules, NULL), BATON_OK);
    ck_assert_int_eq(fixture_propose(&s, 0, FSM_PROMOTE, "unhealthy", NULL), BATON_REFUSED);
    ck_assert_int_eq(group_set_rules(s.group, &s.rules, NULL), BATON_OK);
    assert_forced_node_is_kept();
}

TEST(forced_node_stays_active_after_a_pause)
{
    force_move_to_server02();
    fixture_command(&s, GROUP_CMD_PAUSE, GROUP_NOBODY, false, NULL, NULL);
    fixture_command(&s, GROUP_CMD_RESUME, GROUP_NOBODY, false, NULL, NULL);
    fixture_advance(&s, 5000);
    assert_forced_node_is_kept();
}

TEST(forced_node_loses_its_exemption_once_it_is_healthy)
{
    struct baton_error error;

    fixture_set_up_active(&s, 2);
    fixture_set_health(&s, 1, GROUP_NO, "share failed 3/3");
    fixture_command(&s, GROUP_CMD_FAILOVER, 1, true, "the share check is wrong", &error);
    fixture_advance(&s, 3000);
    fixture_set_health(&s, 1, GROUP_YES, "well");
    fixture_set_health(&s, 1, GROUP_NO, "share failed 3/3");
    ck_assert_int_eq(fixture_propose(&s, 0, FSM_PROMOTE, "unhealthy again", &error), BATON_OK);
    ck_assert(!s.memory.forced);
    fixture_end(&s);
}

TEST(move_to_an_unreachable_node_is_refused_even_with_force)
{
    struct baton_error error;

    fixture_begin(&s, 2);
    s.memory.seq_max = 1;
    s.memory.epoch = 3;
    s.memory.owner = 0;
    fixture_set_running(&s, 0, true);
    s.node[1].up = false; /* the probes pass, but ssh is down from the start */
    fixture_boot(&s);
    fixture_advance(&s, 12000);
    ck_assert_int_eq(s.group->node[1].fsm.state, FSM_UNKNOWN);
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_FAILOVER, 1, false, NULL, &error), BATON_REFUSED);
    ck_assert_str_eq(error.text, "server02 can't be reached: ssh: no answer (hold unreachable)");
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_FAILOVER, 1, true, "I know", &error), BATON_REFUSED);
    ck_assert(fixture_is_running(&s, 0));
    fixture_end(&s);
}

/* ---- pause ---- */

TEST_EACH(truncated_reason_ends_with_a_whole_utf8_character, 2)
{
    char reason[GROUP_TEXT_MAX * 2] = "x", whole[GROUP_TEXT_MAX];
    struct baton_error error;

    fixture_begin(&s, 2);
    fixture_boot(&s);
    for (size_t i = 1; i + 2 < sizeof reason; i += 2) {
        strcpy(reason + i, "ä");
    }
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_PAUSE, GROUP_NOBODY, false, reason + _i, &error), BATON_OK);
    strcpy(whole, s.group->wanted_why);
    text_repair_utf8(whole);
    ck_assert_str_eq(s.group->wanted_why, whole);
    ck_assert_uint_ge(strlen(whole), GROUP_TEXT_MAX - 2);
    fixture_end(&s);
}

TEST(a_paused_group_observes_and_makes_no_move)
{
    struct baton_error error;

    fixture_set_up_active(&s, 2);
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_PAUSE, GROUP_NOBODY, false, "patch day", &error), BATON_OK);
    mark_owner_unhealthy("smtp failed 3/3");
    ck_traced("server01 Active → Degraded: smtp failed 3/3");
    ck_assert_int_eq(fixture_propose(&s, 1, FSM_PROMOTE, "unhealthy", &error), BATON_REFUSED);
    ck_assert_str_eq(error.text, "the group is paused: pause by root: patch day (hold paused)");
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_FAILOVER, 1, false, NULL, &error), BATON_REFUSED);
    fixture_set_running(&s, 0, false); /* a manual stop */
    fixture_advance(&s, 20000);
    ck_assert(fixture_is_stopped(&s, 0) && fixture_is_stopped(&s, 1));
    fixture_end(&s);
}

static void move_during_pause(void)
{
    struct baton_error error;

    fixture_set_up_active(&s, 2);
    fixture_command(&s, GROUP_CMD_PAUSE, GROUP_NOBODY, false, "by hand", &error);
    fixture_set_running(&s, 0, false);
    fixture_set_running(&s, 1, true); /* a manual move */
    fixture_advance(&s, 10000);
    ck_traced("[unexpected-instance] server02 runs an unexpected instance: paused");
}

TEST(resume_checks_all_nodes_again)
{
    struct baton_error error;

    move_during_pause();
    ck_assert_msg(fixture_is_running(&s, 1), "what the operator started was stopped");
    s.trace[0] = '\0';
    fixture_command(&s, GROUP_CMD_RESUME, GROUP_NOBODY, false, NULL, &error);
    fixture_advance(&s, 5000);
    ck_traced("server02 Unknown → Active: only this server runs the service");
    ck_assert_int_eq(s.group->owner, 1);
    ck_assert_int_eq(s.group->epoch, 2);
    fixture_end(&s);
}

TEST(node_that_served_last_in_a_pause_becomes_owner_once_it_is_reachable)
{
    struct baton_error error;

    move_during_pause();
    s.node[1].up = false; /* the link to server02 breaks */
    fixture_command(&s, GROUP_CMD_RESUME, GROUP_NOBODY, false, NULL, &error);
    fixture_advance(&s, 60000);
    ck_traced("[blocked] server02 is not confirmed stopped: ssh: no answer");
    ck_assert(fixture_is_stopped(&s, 0));
    s.node[1].up = true;
    fixture_advance(&s, 5000);
    ck_assert_int_eq(s.group->owner, 1);
    ck_assert_int_eq(s.group->node[1].fsm.state, FSM_ACTIVE);
    fixture_end(&s);
}

TEST(nothing_starts_after_a_pause_while_a_node_is_unreachable)
{
    struct baton_error error;

    fixture_set_up_active(&s, 2);
    fixture_command(&s, GROUP_CMD_PAUSE, GROUP_NOBODY, false, "by hand", &error);
    fixture_set_running(&s, 0, false);
    s.node[1].up = false; /* logins to server02 fail from now on */
    fixture_advance(&s, 5000);
    fixture_set_running(&s, 1, true); /* a manual move */
    fixture_advance(&s, 5000);
    fixture_command(&s, GROUP_CMD_RESUME, GROUP_NOBODY, false, NULL, &error);
    fixture_advance(&s, 60000);
    ck_traced("[blocked] server02 is not confirmed stopped: ssh: no answer");
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_UNCONFIRMED);
    ck_assert(fixture_is_stopped(&s, 0));
    fixture_boot(&s); /* the block survives a restart */
    fixture_advance(&s, 60000);
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_UNCONFIRMED);
    ck_assert(fixture_is_stopped(&s, 0));
    s.node[1].up = true;
    fixture_advance(&s, 5000);
    ck_traced("server02 Unknown → Active: only this server runs the service");
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_NONE);
    fixture_end(&s);
}

TEST(manual_move_is_kept_if_both_nodes_are_unreachable_at_resume)
{
    struct baton_error error;

    move_during_pause();
    s.node[0].up = s.node[1].up = false;
    fixture_command(&s, GROUP_CMD_RESUME, GROUP_NOBODY, false, NULL, &error);
    fixture_advance(&s, 30000);
    s.node[1].up = true;
    fixture_advance(&s, 10000);
    ck_assert(fixture_is_running(&s, 1));
    s.node[0].up = true;
    fixture_advance(&s, 10000);
    ck_assert(fixture_is_running(&s, 1) && fixture_is_stopped(&s, 0));
    ck_assert_int_eq(s.group->node[1].fsm.state, FSM_ACTIVE);
    fixture_end(&s);
}

TEST_EACH(node_fenced_or_confirmed_stopped_before_a_pause_does_not_become_owner, 2)
{
    struct baton_error error;

    fixture_set_up_active(&s, 2);
    s.node[0].up = false;
    fixture_set_running(&s, 0, false); /* server01 dies */
    mark_owner_unhealthy("ssh failed 3/3");
    fixture_advance(&s, 5000);
    if (_i == 0) {
        fixture_command(&s, GROUP_CMD_CONFIRM_STOPPED, 0, false, "pulled the plug", &error);
    } else {
        s.group->rules.n_fences = 1;
    }
    fixture_propose(&s, 1, FSM_PROMOTE, "server01 unhealthy", &error);
    fixture_advance(&s, 5000);
    ck_assert_int_eq(s.group->owner, 1);
    s.group->rules.n_fences = 0;
    fixture_command(&s, GROUP_CMD_PAUSE, GROUP_NOBODY, false, "by hand", &error);
    fixture_set_running(&s, 1, false);
    fixture_advance(&s, 5000);
    fixture_command(&s, GROUP_CMD_RESUME, GROUP_NOBODY, false, NULL, &error);
    fixture_advance(&s, 30000);
    ck_assert_int_ne(s.group->owner, 0);
    ck_traced("[blocked] server01 is not confirmed stopped");
    fixture_end(&s);
}

TEST(move_cancelled_in_a_pause_restarts_the_service_on_the_owner)
{
    struct baton_error error;

    fixture_set_up_active(&s, 2);
    fixture_command(&s, GROUP_CMD_FAILOVER, 1, false, NULL, &error);
    fixture_advance(&s, 150); /* one resource is stopped by now */
    fixture_command(&s, GROUP_CMD_PAUSE, GROUP_NOBODY, false, "wait", &error);
    s.node[0].answer_lost = true;
    fixture_advance(&s, 1000);
    ck_traced("[cancelled]");
    ck_assert(!fixture_is_running(&s, 0));
    s.node[0].answer_lost = false;
    fixture_advance(&s, 15000);
    ck_assert_msg(fixture_is_running(&s, 0), "%s", s.trace);
    fixture_set_running(&s, 0, false); /* a manual stop */
    fixture_advance(&s, 60000);
    ck_assert(fixture_is_stopped(&s, 0));
    fixture_end(&s);
}

TEST(a_pause_survives_a_restart)
{
    struct baton_error error;

    fixture_set_up_active(&s, 2);
    fixture_command(&s, GROUP_CMD_PAUSE, GROUP_NOBODY, false, "patch day", &error);
    fixture_set_running(&s, 0, false);
    fixture_boot(&s);
    fixture_advance(&s, 30000);
    ck_assert(s.group->wanted == GROUP_WANT_PAUSED);
    ck_assert(fixture_is_stopped(&s, 0) && fixture_is_stopped(&s, 1));
    fixture_end(&s);
}

/* ---- unexpected instances, and an owner that does not serve ---- */

TEST(unexpected_instance_is_stopped_regardless_of_policy)
{
    fixture_set_up_active(&s, 2);
    fixture_set_running(&s, 1, true); /* a manual start */
    s.steps_in_trace = true;
    fixture_advance(&s, 4000);
    ck_assert_int_eq(fixture_count_in_trace(&s, "[unexpected-instance] server02"), 1);
    fixture_expect_steps(&s, "stop address 2, stop mail 2, status 2");
    ck_assert(fixture_is_running(&s, 0) && fixture_is_stopped(&s, 1));
    s.split_brains = 0; /* the split brain lasted until Baton detected it */
    fixture_end(&s);
}

TEST(recurring_unexpected_instance_is_stopped_again_at_once)
{
    fixture_set_up_active(&s, 2);
    fixture_set_running(&s, 1, true);
    fixture_advance(&s, 4000);
    ck_assert(fixture_is_stopped(&s, 1));
    fixture_set_running(&s, 1, true); /* another program keeps restarting the service */
    fixture_advance(&s, 3000);
    ck_assert(fixture_is_stopped(&s, 1));
    s.split_brains = 0;
    fixture_end(&s);
}

TEST(unexpected_instance_is_stopped_in_a_pause_if_the_owner_serves_too)
{
    struct baton_error error;

    fixture_set_up_active(&s, 2);
    fixture_command(&s, GROUP_CMD_PAUSE, GROUP_NOBODY, false, "by hand", &error);
    fixture_set_running(&s, 1, true); /* a mistake: server01 still serves */
    fixture_advance(&s, 4000);
    ck_assert(fixture_is_running(&s, 0) && fixture_is_stopped(&s, 1));
    s.split_brains = 0;
    fixture_end(&s);
}

TEST(unstoppable_unexpected_instance_blocks_the_group)
{
    fixture_set_up_active(&s, 2);
    fixture_set_running(&s, 1, true);
    s.node[1].stop_lies = true;
    fixture_advance(&s, 6000);
    ck_traced("[blocked] server02 is not confirmed stopped: it serves. Baton keeps trying");
    s.split_brains = 0;
    fixture_end(&s);
}

TEST(the_last_resort_does_not_apply_while_the_owner_serves)
{
    fixture_set_up_active(&s, 2);
    s.last_resort = true;
    fixture_set_health(&s, 1, GROUP_NO, "imap failed");
    ck_assert_int_eq(fixture_propose(&s, 1, FSM_PROMOTE, "always", NULL), BATON_REFUSED);
    fixture_set_health(&s, 0, GROUP_NO, "slow");
    ck_assert_int_eq(fixture_propose(&s, 1, FSM_PROMOTE, "always", NULL), BATON_REFUSED);
    s.group->rules.probe[0].own = true;
    fixture_report_probe(&s, 0, 0, GROUP_FAIL, 3);
    ck_assert_int_eq(fixture_propose(&s, 1, FSM_PROMOTE, "always", NULL), BATON_OK);
    fixture_end(&s);
}

TEST(stopped_owner_is_restarted_in_place)
{
    fixture_set_up_active(&s, 2);
    s.steps_in_trace = true;
    fixture_set_running(&s, 0, false); /* somebody removed the address */
    fixture_advance(&s, 8000);
    fixture_expect(
        &s, "server01 Active → Degraded: mail is stopped\n"
            "[remediation] restore on server01 begins: server01 does not serve: it is stopped\n"
            "  start mail on server01\n"
            "  start address on server01\n"
            "[remediation] server01: restore done in 200 ms\n"
            "server01 Degraded → Active: all well\n");
    fixture_end(&s);
}

TEST(restored_owner_is_healthy_at_once_and_keeps_the_group)
{
    struct baton_error error;

    fixture_set_up_active(&s, 2);
    fixture_set_running(&s, 0, false); /* somebody removed the address */
    fixture_run_until(&s, s.group->move.kind == GROUP_MOVE_RESTORE);
    fixture_run_until(&s, s.group->move.kind != GROUP_MOVE_RESTORE);
    ck_assert_int_eq(s.group->node[0].fsm.state, FSM_ACTIVE);
    ck_assert_int_eq(
        fixture_propose(&s, 1, FSM_PROMOTE, "unhealthy for 0 s", &error), BATON_REFUSED);
    fixture_end(&s);
}

TEST(next_node_starts_if_a_restore_fails)
{
    fixture_set_up_active(&s, 2);
    fixture_set_running(&s, 0, false);
    s.node[0].start_fails = true;
    fixture_advance(&s, 15000);
    ck_traced("restore failed");
    ck_assert_int_eq(s.group->owner, 1);
    fixture_end(&s);
}

/* All nodes have the same fault. However long the fault lasts, Baton finds the first node that can
 * start again. */
TEST(all_nodes_are_retried_until_one_can_start)
{
    int minutes;

    for (minutes = 1; minutes < 100; minutes *= 7) {
        fixture_set_up_active(&s, 3);
        fixture_set_running(&s, 0, false);
        s.node[0].start_fails = s.node[1].start_fails = s.node[2].start_fails = true;
        fixture_advance(&s, minutes * 60000);
        ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_NONE);
        s.node[2].start_fails = false;
        fixture_advance(&s, 125000);
        ck_assert_msg(fixture_is_running(&s, 2), "%s", s.trace);
        fixture_end(&s);
    }
}

TEST(remediation_attempts_are_limited)
{
    struct group_event ev = {.kind = GROUP_EV_REMEDIATION};
    struct baton_error error;
    int i;

    fixture_set_up_active(&s, 2);
    mark_owner_unhealthy("smtp failed 3/3");
    for (i = 0; i < 2; i++) {
        ev.u.remediation.node = ev.u.remediation.remediation = 0;
        ev.u.remediation.why = "smtp failed";
        ck_assert_int_eq(fixture_send_event(&s, &ev, &error), BATON_OK);
        ck_assert_int_eq(fixture_propose(&s, 1, FSM_PROMOTE, "unhealthy", &error), BATON_REFUSED);
        ck_assert_str_eq(
            error.text, "the operation \"repair\" on server01 is under way (hold busy)");
        fixture_advance(&s, 1000);
    }
    ck_assert_int_eq(fixture_send_event(&s, &ev, &error), BATON_REFUSED);
    ck_assert_str_eq(
        error.text, "restart was tried 2 times on server01 within 1 min (hold attempts)");
    ck_assert_int_eq(fixture_propose(&s, 1, FSM_PROMOTE, "unhealthy", &error), BATON_OK);
    fixture_end(&s);
}

TEST(restart_in_place_is_refused_while_an_unreachable_node_may_serve)
{
    struct group_event remediation = {
        .kind = GROUP_EV_REMEDIATION, .u.remediation.why = "smtp failed"};
    struct baton_error error;

    fixture_set_up_active(&s, 2);
    fixture_set_running(&s, 1, true);
    s.node[1].stop_fails = true;
    fixture_advance(&s, 9000);
    s.node[1].up = false;
    fixture_advance(&s, 9000);
    fixture_set_running(&s, 0, false);
    fixture_advance(&s, 2000);
    mark_owner_unhealthy("smtp failed 3/3");
    ck_assert_int_eq(fixture_send_event(&s, &remediation, &error), BATON_REFUSED);
    ck_assert_str_eq(
        error.text, "an unreachable server might run the service; it must answer again, or you "
                    "confirm it stopped (hold no_plan)");
    s.split_brains = 0; /* a manual start caused the split brain */
    fixture_end(&s);
}

TEST(each_step_is_recorded_with_the_row_that_ordered_it)
{
    struct group_event remediation = {
        .kind = GROUP_EV_REMEDIATION, .u.remediation.why = "smtp failed"};

    fixture_set_up_active(&s, 2);
    mark_owner_unhealthy("smtp failed 3/3");
    ck_assert_int_eq(fixture_send_event(&s, &remediation, NULL), BATON_OK);
    ck_assert_int_eq(group_current_decision(s.group)->id, 42);
    fixture_advance(&s, 1000);
    ck_assert_int_eq(fixture_propose(&s, 1, FSM_PROMOTE, "unhealthy", NULL), BATON_OK);
    fixture_advance(&s, 2000);
    ck_assert_str_eq(s.rows, " 42 46 46 46 80 80 80");
    fixture_end(&s);
}

/* ---- probes ---- */

TEST(restore_keeps_earlier_probe_failures)
{
    const struct group_node *n;

    fixture_set_up_active(&s, 2);
    n = &s.group->node[0];
    fixture_report_probe(&s, 0, 0, GROUP_FAIL, s.rules.probe[0].fall);
    ck_assert_int_eq(n->health.probe[0].status, GROUP_FAIL);
    mark_owner_unhealthy("smtp failed 3/3");
    fixture_set_running(&s, 0, false);
    fixture_set_health(&s, 1, GROUP_NO, "smtp failed 3/3");
    fixture_advance(&s, 35000);
    ck_assert(fixture_is_running(&s, 0));
    ck_assert_int_eq(n->health.probe[0].status, GROUP_FAIL);
    ck_assert_int_eq(n->health.ok, GROUP_NO);
    fixture_end(&s);
}

TEST(rise_and_fall_count_consecutive_results_and_unknown_is_no_failure)
{
    const struct group_health *smtp;

    fixture_set_up_active(&s, 2);
    smtp = &s.group->node[0].health.probe[0];
    ck_assert_int_eq(smtp->status, GROUP_UNKNOWN);
    fixture_report_probe(&s, 0, 0, GROUP_OK, 1);
    ck_assert_int_eq(smtp->status, GROUP_UNKNOWN);
    fixture_report_probe(&s, 0, 0, GROUP_OK, 1);
    ck_assert_int_eq(smtp->status, GROUP_OK);
    fixture_report_probe(&s, 0, 0, GROUP_FAIL, 2);
    fixture_report_probe(&s, 0, 0, GROUP_UNKNOWN, 1); /* resets the count of consecutive failures */
    fixture_report_probe(&s, 0, 0, GROUP_FAIL, 2);
    ck_assert_int_eq(smtp->status, GROUP_OK);
    fixture_report_probe(&s, 0, 0, GROUP_FAIL, 1);
    ck_assert_int_eq(smtp->status, GROUP_FAIL);
    fixture_report_probe(&s, 0, 0, GROUP_UNKNOWN, 2);
    ck_assert_int_eq(smtp->status, GROUP_FAIL);
    fixture_report_probe(&s, 0, 0, GROUP_UNKNOWN, 1);
    ck_assert_int_eq(smtp->status, GROUP_UNKNOWN);
    fixture_end(&s);
}

TEST(probe_fails_at_once_after_waiting_for_its_whole_patience)
{
    struct group_event ev = {.kind = GROUP_EV_OBSERVED};

    fixture_set_up_active(&s, 2);
    s.group->rules.probe[0].response_timeout_ms = 30000;
    fixture_report_probe(&s, 0, 0, GROUP_OK, 2);
    ev.u.observed.outcome = GROUP_FAIL;
    ev.u.observed.detail = "no greeting";
    ev.u.observed.latency_us = 29999999;
    fixture_send_event(&s, &ev, NULL);
    ck_assert_int_eq(s.group->node[0].health.probe[0].status, GROUP_OK);
    ev.u.observed.latency_us = 30000000;
    fixture_send_event(&s, &ev, NULL);
    ck_assert_int_eq(s.group->node[0].health.probe[0].status, GROUP_FAIL);
    fixture_end(&s);
}

TEST(heartbeat_that_never_passed_is_unknown)
{
    const struct group_health *alive;

    fixture_set_up_active(&s, 2);
    s.group->rules.probe[0].role = GROUP_ROLE_HEARTBEAT;
    alive = &s.group->node[0].health.probe[0];
    fixture_report_probe(&s, 0, 0, GROUP_FAIL, 6);
    ck_assert_int_eq(alive->status, GROUP_UNKNOWN);
    fixture_report_probe(&s, 0, 0, GROUP_OK, 2);
    ck_assert_int_eq(alive->status, GROUP_OK);
    fixture_report_probe(&s, 0, 0, GROUP_FAIL, 3);
    ck_assert_int_eq(alive->status, GROUP_FAIL);
    fixture_end(&s);
}

TEST(missed_heartbeat_is_ignored_while_the_node_answers_other_probes)
{
    const struct group_health *alive;
    int i;

    fixture_set_up_active(&s, 2);
    s.group->rules.probe[0].role = GROUP_ROLE_HEARTBEAT;
    s.group->rules.probe[1].answers = true;
    alive = &s.group->node[0].health.probe[0];
    fixture_report_probe(&s, 0, 0, GROUP_OK, 2);
    fixture_report_probe(&s, 0, 1, GROUP_OK, 1); /* precedes the first miss, so it proves nothing */
    fixture_report_probe(&s, 0, 0, GROUP_FAIL, 3);
    ck_assert_int_eq(alive->status, GROUP_FAIL);
    fixture_report_probe(&s, 0, 0, GROUP_OK, 2);
    fixture_report_probe(&s, 0, 0, GROUP_FAIL, 1);
    fixture_report_probe(&s, 0, 1, GROUP_OK, 1);
    for (i = 0; i < 6; i++) {
        fixture_report_probe(&s, 0, 0, GROUP_FAIL, 1);
        ck_assert_int_ne(alive->status, GROUP_FAIL);
    }
    ck_assert_int_eq(alive->status, GROUP_UNKNOWN);
    fixture_report_probe(&s, 0, 0, GROUP_OK, 2);
    fixture_report_probe(&s, 0, 0, GROUP_FAIL, 3);
    ck_assert_int_eq(alive->status, GROUP_FAIL);
    fixture_end(&s);
}

TEST(probe_results_from_before_a_suspend_are_discarded)
{
    struct group_event awoke = {.kind = GROUP_EV_AWOKE};
    const struct group_node *server01;

    fixture_set_up_active(&s, 2);
    s.group->rules.probe[1].role = GROUP_ROLE_ALERT;
    s.group->node[0].health.probe[1].status = GROUP_OK;
    server01 = &s.group->node[0];
    fixture_report_probe(&s, 0, 0, GROUP_OK, 2);
    fixture_report_probe(&s, 0, 0, GROUP_FAIL, 2);
    s.now_ms += 12000;
    awoke.u.awoke.stalled_ms = 12000;
    fixture_send_event(&s, &awoke, NULL);
    ck_traced(
        "[stale] this machine was suspended for 12 s: its probe results are out of date, so all "
        "servers are probed again");
    ck_assert_int_eq(server01->health.ok, GROUP_UNSURE);
    ck_assert_int_eq(s.group->node[1].health.ok, GROUP_UNSURE);
    fixture_report_probe(&s, 0, 0, GROUP_FAIL, 1);
    ck_assert_int_eq(server01->health.probe[0].status, GROUP_UNKNOWN);
    ck_assert_int_eq(server01->health.probe[0].run, 1);
    ck_assert_int_eq(server01->health.probe[1].status, GROUP_OK); /* an external result is kept */
    ck_assert_int_eq(server01->fsm.state, FSM_ACTIVE);
    fixture_end(&s);
}

TEST(owner_probe_is_inactive_on_other_nodes_and_is_reset_by_a_move)
{
    struct baton_error error;

    fixture_set_up_active(&s, 2);
    ck_assert(
        !s.group->node[0].health.probe[1].resting && s.group->node[1].health.probe[1].resting);
    s.group->node[0].health.probe[1].status = GROUP_FAIL;
    mark_owner_unhealthy("queue failed 1/1");
    fixture_propose(&s, 1, FSM_PROMOTE, "unhealthy", &error);
    fixture_advance(&s, 3000);
    ck_assert(
        s.group->node[0].health.probe[1].resting && !s.group->node[1].health.probe[1].resting);
    ck_assert_int_eq(s.group->node[0].health.probe[1].status, GROUP_UNKNOWN);
    fixture_end(&s);
}

TEST(owner_probe_stays_inactive_on_a_standby_that_is_confirmed_stopped)
{
    fixture_set_up_active(&s, 2);
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_CONFIRM_STOPPED, 1, true, "it is off", NULL), BATON_OK);
    ck_assert(s.group->node[1].health.probe[1].resting);
    fixture_end(&s);
}

/* ---- journal, restarts, invariants ---- */

TEST(full_journal_disk_blocks_moves_until_space_is_free)
{
    struct baton_error error;

    fixture_set_up_active(&s, 2);
    s.steps_in_trace = true;
    s.journal_full = true;
    mark_owner_unhealthy("smtp failed 3/3");
    ck_traced(
        "[blocked] the journal can't be written, so nothing is moved: no space left on device");
    ck_assert_int_eq(fixture_propose(&s, 1, FSM_PROMOTE, "unhealthy", &error), BATON_REFUSED);
    fixture_advance(&s, 5000);
    ck_assert_msg(!trace_contains("  stop"), "a step ran without a record:\n%s", s.trace);
    ck_assert(fixture_is_running(&s, 0));
    s.journal_full = false;
    fixture_set_health(&s, 1, GROUP_NO, "for a record");
    fixture_set_health(&s, 1, GROUP_YES, "well");
    fixture_advance(&s, 3000);
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_NONE);
    ck_assert_int_eq(fixture_propose(&s, 1, FSM_PROMOTE, "unhealthy", &error), BATON_OK);
    fixture_end(&s);
}

TEST(full_journal_disk_cancels_a_failover_before_its_first_step)
{
    struct baton_error error;

    fixture_set_up_active(&s, 2);
    mark_owner_unhealthy("smtp failed 3/3");
    s.journal_full = true;
    ck_assert_int_eq(fixture_propose(&s, 1, FSM_PROMOTE, "unhealthy", &error), BATON_OK);
    ck_traced("failover to server02 cancelled: the journal can't be written");
    ck_assert(fixture_is_running(&s, 0));
    ck_assert_int_eq(s.group->node[1].fsm.state, FSM_STANDBY);
    fixture_end(&s);
}

/* Acts as the policy: proposes a failover to server02 whenever that node is Standby and not the
 * owner. */
static void keep_proposing_server02(int rounds)
{
    int i;

    for (i = 0; i < rounds; i++) {
        fixture_advance(&s, 500);
        if (s.group->node[1].fsm.state == FSM_STANDBY && s.group->owner != 1) {
            fixture_propose(&s, 1, FSM_PROMOTE, "unhealthy", NULL);
        }
    }
}

TEST(a_daemon_killed_at_any_record_of_a_failover_ends_with_one_node_serving)
{
    int64_t kill_at;
    bool killed = true;

    for (kill_at = 1; killed; kill_at++) {
        int64_t epoch, base;

        fixture_set_up_active(&s, 2);
        base = s.group->seq;
        s.die_at_record = base + kill_at;
        mark_owner_unhealthy("smtp failed 3/3");
        fixture_propose(&s, 1, FSM_PROMOTE, "unhealthy", NULL);
        fixture_advance(&s, 10000);
        killed = s.dead;
        epoch = s.memory.epoch;
        if (killed) {
            fixture_boot(&s);
        }
        keep_proposing_server02(60);
        ck_assert_msg(
            fixture_is_running(&s, 1) && fixture_is_stopped(&s, 0) && s.group->owner == 1 &&
                s.group->node[1].fsm.state == FSM_ACTIVE,
            "killed at record %lld: server01 %d, server02 %d, active node %d\n%s",
            (long long)kill_at, fixture_is_running(&s, 0), fixture_is_running(&s, 1),
            s.group->owner, s.trace);
        ck_assert_int_ge(s.group->epoch, epoch);
        fixture_end(&s);
    }
    ck_assert_int_gt(kill_at, 15);
}

/* Proposes each node while the group has no owner. Asserts that exactly one node ends up serving,
 * without a split brain. */
static void assert_one_node_takes_over(int64_t ms)
{
    int64_t until = s.now_ms + ms;
    int i;

    while (s.now_ms < until) {
        fixture_advance(&s, 500);
        for (i = 0; i < 2 && s.group->owner == GROUP_NOBODY; i++) {
            fixture_propose(&s, i, FSM_PROMOTE, "nobody serves", NULL);
        }
    }
    ck_assert_int_eq(s.split_brains, 0);
    ck_assert_int_eq(fixture_is_running(&s, 0) + fixture_is_running(&s, 1), 1);
    ck_assert_int_eq(s.group->node[s.group->owner].fsm.state, FSM_ACTIVE);
}

/* The start was sent but never answered. It could still take effect while another node serves. */
TEST(unanswered_start_is_stopped_before_another_node_starts)
{
    fixture_set_up_active(&s, 2);
    s.node[1].start_lost_ms = 7000;
    mark_owner_unhealthy("smtp failed 3/3");
    fixture_propose(&s, 1, FSM_PROMOTE, "unhealthy", NULL);
    fixture_advance(&s, 3000);
    fixture_set_health(&s, 0, GROUP_YES, "well again");
    ck_contains(s.steps, "start mail 2, stop address 2, stop mail 2, status 2, start mail 1");
    assert_one_node_takes_over(30000);
    fixture_end(&s);
}

TEST(a_start_that_a_killed_daemon_left_behind_is_stopped_too)
{
    fixture_set_up_active(&s, 2);
    mark_owner_unhealthy("smtp failed 3/3");
    fixture_propose(&s, 1, FSM_PROMOTE, "unhealthy", NULL);
    fixture_run_until(&s, fixture_is_in_step(&s, GROUP_STEP_START));
    s.node[1].start_lost_ms = 9500;
    fixture_boot(&s);
    s.node[1].start_fails = true; /* "another start is under way" */
    fixture_set_health(&s, 0, GROUP_YES, "well again");
    assert_one_node_takes_over(30000);
    fixture_end(&s);
}

TEST(interrupted_failover_resumes_after_its_grant)
{
    fixture_set_up_active(&s, 2);
    s.steps_in_trace = true;
    mark_owner_unhealthy("smtp failed 3/3");
    fixture_propose(&s, 1, FSM_PROMOTE, "unhealthy", NULL);
    fixture_run_until(&s, s.memory.epoch >= 2);
    s.trace[0] = '\0';
    fixture_boot(&s);
    fixture_advance(&s, 4000);
    ck_traced("server02 Unknown → FailingOver: a new batond has taken over this move");
    ck_traced("  start address on server02\n"
              "server02 FailingOver → Active");
    ck_assert_int_eq(s.group->epoch, 2);
    fixture_end(&s);
}

TEST(interrupted_failback_resumes_after_its_grant)
{
    set_up_with_server02_active();
    fixture_propose(&s, 0, FSM_RECLAIM, "server01 is well again", NULL);
    fixture_run_until(&s, s.memory.epoch >= 3);
    s.trace[0] = '\0';
    fixture_boot(&s);
    fixture_advance(&s, 4000);
    ck_traced("server01 Unknown → FailingBack: a new batond has taken over this move");
    ck_traced("server01 FailingBack → Active");
    ck_assert_int_eq(s.group->epoch, 3);
    fixture_end(&s);
}

TEST(block_at_startup_ends_when_all_nodes_report_stopped)
{
    fixture_begin(&s, 2);
    s.node[1].up = false;
    fixture_boot(&s);
    fixture_advance(&s, 15000);
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_UNCONFIRMED);
    s.node[1].up = true;
    fixture_advance(&s, 5000);
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_NONE);
    ck_assert_int_eq(s.group->owner, 0);
    fixture_end(&s);
}

TEST(one_node_starts_after_both_sides_of_a_split_brain_were_stopped_manually)
{
    fixture_begin(&s, 2);
    fixture_set_running(&s, 0, true);
    fixture_set_running(&s, 1, true);
    fixture_boot(&s);
    fixture_advance(&s, 15000);
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_SPLIT_BRAIN);
    fixture_set_running(&s, 0, false);
    fixture_set_running(&s, 1, false);
    fixture_advance(&s, 15000);
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_NONE);
    ck_assert(fixture_is_running(&s, 0) && fixture_is_stopped(&s, 1));
    s.split_brains = 0;
    fixture_end(&s);
}

TEST(second_fence_is_tried_if_the_first_fails)
{
    fixture_begin(&s, 2);
    s.rules.n_fences = 1;
    s.rules.n_fences = 2;
    s.rules.fence[1] = s.rules.fence[0];
    fixture_set_running(&s, 0, true);
    fixture_boot(&s);
    fixture_advance(&s, 3000);
    s.steps_in_trace = true;
    s.node[0].up = false;
    s.node[0].fence_outcome = GROUP_FAIL;
    mark_owner_unhealthy("smtp failed 3/3");
    fixture_propose(&s, 1, FSM_PROMOTE, "unhealthy", NULL);
    fixture_advance(&s, 60000);
    ck_assert(fixture_is_stopped(&s, 1));
    ck_contains(s.steps, "fence power 1, status 2, fence power 1");
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_UNCONFIRMED);
    fixture_end(&s);
}

TEST(manual_start_on_a_third_node_prevents_the_grant)
{
    fixture_set_up_active(&s, 3);
    s.step_ms = 400;
    mark_owner_unhealthy("smtp failed 3/3");
    fixture_propose(&s, 1, FSM_PROMOTE, "unhealthy", NULL);
    fixture_set_running(&s, 2, true);
    fixture_advance(&s, 1500);
    ck_assert(fixture_is_stopped(&s, 1));
    fixture_set_running(&s, 2, false);
    s.split_brains = 0; /* a manual start caused the split brain */
    fixture_end(&s);
}

TEST(a_broken_invariant_freezes_the_group_and_moves_nothing)
{
    struct baton_error error;

    fixture_set_up_active(&s, 2);
    s.group->node[1].fsm.state = FSM_ACTIVE; /* simulates a bug */
    fixture_advance(&s, 2000);
    ck_traced("[blocked] invariant 1 is broken: an Active node must own the group");
    mark_owner_unhealthy("smtp failed 3/3");
    ck_assert_int_eq(fixture_propose(&s, 1, FSM_PROMOTE, "unhealthy", &error), BATON_REFUSED);
    ck_assert(strstr(error.text, "is blocked (frozen)") != NULL);
    ck_assert_int_eq(fixture_command(&s, GROUP_CMD_FAILOVER, 1, false, "x", &error), BATON_REFUSED);
    ck_assert(fixture_is_running(&s, 0) && fixture_is_stopped(&s, 1));
    fixture_end(&s);
}

TEST(a_frozen_group_stays_frozen_when_the_journal_fails_and_recovers)
{
    struct group_event failed = {.kind = GROUP_EV_UNRECORDED};
    struct group_event written = {.kind = GROUP_EV_RECORDED};

    fixture_set_up_active(&s, 2);
    s.group->node[1].fsm.state = FSM_ACTIVE; /* simulates a bug */
    fixture_advance(&s, 2000);
    s.group->node[1].fsm.state = FSM_STANDBY; /* the invariant holds again */
    failed.u.recorded.why = "no space left on device";
    written.u.recorded.seq = s.group->seq;
    fixture_send_event(&s, &failed, NULL);
    fixture_send_event(&s, &written, NULL);
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_FROZEN);
    fixture_end(&s);
}

TEST(grant_delayed_by_the_journal_happens_once_and_the_start_continues)
{
    fixture_begin(&s, 2);
    s.journal_full = true;
    fixture_boot(&s);
    fixture_advance(&s, 20000);
    ck_assert(fixture_is_stopped(&s, 0));
    s.journal_full = false;
    fixture_advance(&s, 5000);
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_NONE);
    ck_assert_int_eq(s.group->epoch, 1);
    ck_assert(fixture_is_running(&s, 0));
    fixture_end(&s);
}

static bool is_exactly_one_serving(void)
{
    return s.unsafe_starts == 0 && fixture_is_running(&s, 0) != fixture_is_running(&s, 1);
}

TEST(manual_start_while_the_grant_is_written_causes_no_split_brain)
{
    fixture_set_up_active(&s, 2);
    mark_owner_unhealthy("smtp failed 3/3");
    s.write_ms = 5000;
    fixture_propose(&s, 1, FSM_PROMOTE, "unhealthy", NULL);
    fixture_run_until(&s, s.group->owner == 1);
    fixture_set_running(&s, 0, true);
    s.node[0].stop_fails = true;
    fixture_advance(&s, 3000);
    s.write_ms = 0;
    fixture_advance(&s, 40000);
    ck_assert_msg(is_exactly_one_serving(), "%s", s.trace);
    ck_assert_int_ne(s.group->blocked, GROUP_BLOCKED_FROZEN);
    fixture_end(&s);
}

TEST(interrupted_move_does_not_resume_if_another_node_has_started)
{
    fixture_set_up_active(&s, 2);
    mark_owner_unhealthy("smtp failed 3/3");
    fixture_propose(&s, 1, FSM_PROMOTE, "unhealthy", NULL);
    fixture_run_until(&s, s.memory.epoch >= 2);
    fixture_set_running(&s, 0, true); /* the service started at boot */
    fixture_boot(&s);
    fixture_advance(&s, 20000);
    ck_assert_msg(is_exactly_one_serving(), "%s", s.trace);
    ck_assert_int_eq(s.split_brains, 0);
    ck_assert_int_eq(s.group->epoch, 3);
    fixture_end(&s);
}

TEST(adopted_instance_gets_the_next_epoch)
{
    struct baton_error error;

    fixture_set_up_active(&s, 2);
    fixture_boot(&s); /* makes the journal name server01 */
    fixture_advance(&s, 3000);
    require_share_only_on(0);
    fixture_set_health(&s, 1, GROUP_NO, "share failed 3/3");
    s.node[0].up = false;
    fixture_set_running(&s, 0, false);
    fixture_advance(&s, 3000);
    fixture_command(&s, GROUP_CMD_CONFIRM_STOPPED, 0, false, "plug pulled", &error);
    s.node[0].up = true;
    fixture_set_running(&s, 0, true);
    fixture_advance(&s, 3000);
    ck_assert_int_eq(s.group->owner, 0);
    ck_assert_int_eq(s.group->epoch, 2);
    ck_assert_int_eq(s.memory.owner, 0);
    fixture_end(&s);
}

TEST(exceeding_the_move_limit_does_not_block_an_operator_move)
{
    struct baton_error error;
    int i;

    fixture_set_up_active(&s, 2);
    for (i = 0; i < 5; i++) { /* as if restored from the journal */
        s.group->move_ms[s.group->n_moves++] = s.now_ms;
    }
    ck_assert_int_eq(fixture_command(&s, GROUP_CMD_FAILOVER, 1, false, NULL, &error), BATON_OK);
    fixture_advance(&s, 3000);
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_NONE);
    ck_assert_int_eq(s.group->owner, 1);
    fixture_end(&s);
}

TEST(operator_moves_do_not_count_towards_the_limit_after_a_restart)
{
    struct baton_error error;
    int i;

    fixture_set_up_active(&s, 2);
    for (i = 0; i < 4; i++) {
        mark_owner_unhealthy("smtp failed 3/3"); /* makes the move a failover */
        fixture_set_health(&s, 1, i % 2 == 0 ? GROUP_YES : GROUP_NO, "so be it");
        fixture_set_health(&s, 0, i % 2 == 0 ? GROUP_NO : GROUP_YES, "so be it");
        ck_assert_int_eq(
            fixture_command(&s, GROUP_CMD_FAILOVER, (i + 1) % 2, false, NULL, &error), BATON_OK);
        fixture_advance(&s, 3000);
    }
    ck_assert_int_eq(s.group->owner, 0);
    ck_assert_int_eq(s.group->n_moves, 0);
    fixture_boot(&s);
    ck_assert_int_eq(s.group->n_moves, 0);
    fixture_end(&s);
}

TEST(move_count_reset_by_resume_survives_a_restart)
{
    struct baton_error error;

    fixture_set_up_active(&s, 2);
    ck_assert_int_eq(propose_move_from_owner(&error), BATON_OK);
    ck_assert_int_eq(propose_move_from_owner(&error), BATON_OK);
    ck_assert_int_eq(propose_move_from_owner(&error), BATON_OK);
    fixture_boot(&s);
    ck_assert_int_eq(s.group->n_moves, 3);
    fixture_advance(&s, 5000);
    ck_assert_int_eq(propose_move_from_owner(&error), BATON_REFUSED);
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_RESUME, GROUP_NOBODY, false, NULL, &error), BATON_OK);
    fixture_boot(&s);
    ck_assert_int_eq(s.group->n_moves, 0);
    fixture_end(&s);
}

TEST(a_resume_during_start_up_keeps_the_record)
{
    struct baton_error error;

    fixture_begin(&s, 2);
    s.memory.seq_max = 1;
    s.memory.wanted = GROUP_WANT_PAUSED;
    s.memory.epoch = 3;
    s.memory.owner = 0;
    s.node[0].up = false;
    fixture_boot(&s);
    fixture_advance(&s, 1000);
    fixture_command(&s, GROUP_CMD_RESUME, GROUP_NOBODY, false, NULL, &error);
    fixture_advance(&s, 15000);
    ck_assert_int_eq(s.group->owner, 0);
    ck_assert_int_eq(s.group->epoch, 3);
    fixture_end(&s);
}

TEST(move_discarded_by_resume_is_closed_in_the_journal)
{
    struct baton_error error;

    fixture_begin(&s, 2);
    s.setup.fencing_tokens = true; /* delays decisions until the tokens are read */
    s.memory = (struct group_memory){.seq_max = 1, .wanted = GROUP_WANT_PAUSED, .epoch = 3};
    s.memory.open.id = s.memory.move_id_max = 7;
    s.memory.open.kind = GROUP_MOVE_FAILOVER;
    fixture_set_running(&s, 0, true);
    fixture_boot(&s);
    fixture_advance(&s, 1000);
    fixture_command(&s, GROUP_CMD_RESUME, GROUP_NOBODY, false, NULL, &error);
    fixture_advance(&s, 15000);
    ck_assert_int_eq(s.group->node[0].fsm.state, FSM_ACTIVE);
    ck_assert_int_eq(s.memory.open.kind, GROUP_MOVE_NONE);
    fixture_end(&s);
}

TEST(grant_with_a_decreasing_epoch_freezes_the_group)
{
    struct baton_error error;

    fixture_set_up_active(&s, 2);
    mark_owner_unhealthy("smtp failed 3/3");
    fixture_propose(&s, 1, FSM_PROMOTE, "unhealthy", &error);
    s.group->checked_epoch = 5; /* as if a higher epoch had been granted before */
    fixture_advance(&s, 3000);
    ck_traced("invariant 3 is broken");
    ck_assert(fixture_is_stopped(&s, 1));
    fixture_end(&s);
}

TEST(block_is_reported_once_even_if_its_reason_text_changes)
{
    static const char *const status_errors[] = {
        "ssh: no route to host", "ssh: connection timed out"};
    struct group_event ev;
    int i;

    fixture_begin(&s, 2);
    s.node[1].up = false;
    fixture_boot(&s);
    fixture_advance(&s, 15000);
    for (i = 0; i < 10; i++) {
        ev = (struct group_event){.kind = GROUP_EV_STATUS};
        ev.u.status.node = 1;
        ev.u.status.began_ms = s.now_ms;
        ev.u.status.detail = status_errors[i % 2];
        fixture_send_event(&s, &ev, NULL);
    }
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_UNCONFIRMED);
    ck_assert_int_eq(fixture_count_in_trace(&s, "[blocked]"), 1);
    fixture_end(&s);
}

TEST(advice_in_a_block_reason_is_never_truncated)
{
    static const char advice[] =
        "Then: baton confirm-stopped mail server02 --reason \"how I know\"";
    struct group_event ev = {.kind = GROUP_EV_STATUS};
    const char *end;

    fixture_begin(&s, 2);
    s.node[1].up = false;
    fixture_boot(&s);
    fixture_advance(&s, 10000);
    ev.u.status.node = 1;
    ev.u.status.began_ms = s.now_ms;
    ev.u.status.detail =
        "ssh: baton@server02.example.com: Permission denied (publickey,keyboard-interactive); the "
        "host key has changed, and is not in known_hosts";
    fixture_send_event(&s, &ev, NULL);
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_UNCONFIRMED);
    end = strstr(s.group->blocked_why, "Then:");
    ck_assert_msg(end != NULL && strcmp(end, advice) == 0, "%s", s.group->blocked_why);
    fixture_end(&s);
}

TEST_EACH(a_reload_keeps_a_failure_only_of_a_probe_that_has_passed, 2)
{
    fixture_set_up_active(&s, 2);
    if (_i == 1) {
        fixture_report_probe(&s, 1, 0, GROUP_OK, 1);
    }
    fixture_report_probe(&s, 0, 0, GROUP_FAIL, 3);
    ck_assert_int_eq(s.group->node[0].health.probe[0].status, GROUP_FAIL);
    ck_assert_int_eq(group_set_rules(s.group, &s.rules, NULL), BATON_OK);
    ck_assert_int_eq(s.group->node[0].health.probe[0].status, _i == 1 ? GROUP_FAIL : GROUP_UNKNOWN);
    fixture_end(&s);
}

TEST(a_reload_waits_for_the_end_of_a_move)
{
    struct baton_error error;

    fixture_set_up_active(&s, 2);
    ck_assert_int_eq(fixture_command(&s, GROUP_CMD_FAILOVER, 1, false, NULL, &error), BATON_OK);
    fixture_advance(&s, 50);
    ck_assert_int_eq(group_set_rules(s.group, &s.rules, &error), BATON_REFUSED);
    ck_assert_str_eq(error.text, "group mail: a move is under way: reload when it has ended");
    fixture_advance(&s, 3000);
    ck_assert_int_eq(s.group->owner, 1);
    fixture_end(&s);
}

/* Stories of a group: what happens, told in the words of the trace. */
#include "base/text.h"
#include "fixtures/simulated/fixture_site.h"
#include "fixtures/simulated/group_fixture.h"
#include "unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static struct group_fixture s;

static void owner_fails(const char *why)
{
    fixture_verdict(&s, 0, GROUP_NO, why);
}

static bool traced(const char *part)
{
    return strstr(s.trace, part) != NULL;
}

/* Without the share nothing is started, and only this server has it. */
static void share_is_on(int node)
{
    int i;

    s.group->rules.probe[0].needed = true;
    for (i = 0; i < s.group->n_nodes; i++) {
        s.group->node[i].health[0].status = i == node ? GROUP_OK : GROUP_FAIL;
    }
}

/* ---- start-up ---- */

TEST(the_one_that_serves_is_adopted_and_nothing_is_touched)
{
    fixture_begin(&s, 2);
    s.steps_in_trace = true;
    fixture_set_running(&s, 1, true);
    fixture_boot(&s);
    fixture_pass(&s, 3000);
    fixture_expect(
        &s, "server01 Unknown → Standby: all well\n"
            "  grant epoch 1 to server02\n"
            "server02 Unknown → Active: only this server runs the service, so Baton adopts it\n"
            "[adopted] server02 owns the group with epoch 1: only this server runs the service, so "
            "Baton adopts it\n");
    fixture_end(&s);
}

TEST(a_recorded_owner_that_serves_keeps_its_epoch)
{
    fixture_begin(&s, 2);
    fixture_set_running(&s, 0, true);
    fixture_boot(&s);
    fixture_pass(&s, 3000);
    ck_assert_int_eq(s.group->epoch, 1);
    s.trace[0] = '\0';
    fixture_boot(&s);
    fixture_pass(&s, 3000);
    fixture_expect(
        &s, "server01 Unknown → Active: it serves, as recorded\n"
            "[adopted] server01 owns the group with epoch 1: it serves, as recorded\n"
            "server02 Unknown → Standby: all well\n");
    fixture_end(&s);
}

TEST(none_serves_then_the_preferred_fit_node_is_started_when_all_have_answered)
{
    fixture_begin(&s, 2);
    s.steps_in_trace = true;
    fixture_boot(&s);
    fixture_expect(&s, "");
    fixture_pass(&s, 3000);
    fixture_expect(
        &s, "server01 Unknown → Standby: all well\n"
            "server02 Unknown → Standby: all well\n"
            "server01 Standby → FailingOver: nobody serves or can be serving, so Baton starts the "
            "next server\n"
            "[failover] start begins: nobody → server01: nobody serves or can be serving, so Baton "
            "starts the next server\n"
            "  grant epoch 1 to server01\n"

            "  start mail on server01\n"
            "  start address on server01\n"
            "server01 FailingOver → Active: start done in 200 ms\n"
            "[completed] start to server01 done in 200 ms, epoch 1\n");
    fixture_end(&s);
}

TEST(none_serves_and_the_preferred_is_unfit_then_the_next_is_started)
{
    fixture_begin(&s, 2);
    s.node[0].verdict = GROUP_NO;
    s.node[0].verdict_why = "smtp failed 3/3";
    fixture_boot(&s);
    fixture_pass(&s, 12000);
    ck_assert_int_eq(s.group->owner, 1);
    ck_assert_int_eq(s.group->node[1].state, FSM_ACTIVE);
    ck_assert_int_eq(s.group->node[0].state, FSM_DEGRADED);
    ck_traced("server01 Unknown → Degraded: smtp failed 3/3");
    fixture_end(&s);
}

TEST(none_serves_and_the_preferred_is_not_judged_yet_then_it_is_waited_for)
{
    fixture_begin(&s, 2);
    s.node[0].verdict = GROUP_UNSURE;
    s.node[0].verdict_why = "smtp is unknown";
    fixture_boot(&s);
    fixture_pass(&s, 15000);
    ck_assert_int_eq(s.group->owner, GROUP_NOBODY);
    fixture_verdict(&s, 0, GROUP_YES, "all well");
    fixture_pass(&s, 3000);
    ck_assert_int_eq(s.group->owner, 0);
    fixture_end(&s);
    fixture_begin(&s, 2);
    s.node[0].verdict = GROUP_UNSURE; /* and stays so: it is not waited for for ever */
    s.node[0].verdict_why = "smtp is unknown";
    fixture_boot(&s);
    fixture_pass(&s, 23000);
    ck_assert_int_eq(s.group->owner, 1);
    fixture_end(&s);
}

TEST(with_a_short_settling_time_who_was_not_looked_at_yet_is_not_fenced)
{
    fixture_begin(&s, 2);
    s.rules.settle_ms = 0;
    s.rules.n_fences = 1;
    fixture_set_running(&s, 1, true);
    fixture_boot(&s);
    fixture_pass(&s, 30000);
    ck_assert_msg(fixture_serves(&s, 1), "%s", s.trace);
    ck_assert_int_eq(s.group->owner, 1);
    fixture_end(&s);
}

/* The daemon's machine was suspended, and meanwhile somebody started the service by hand. */
static void sleep_while_started_by_hand(int node)
{
    s.now_ms += 60000;
    fixture_set_running(&s, node, true);
}

TEST(what_was_seen_before_a_sleep_starts_nobody)
{
    fixture_begin(&s, 2);
    s.node[0].verdict = GROUP_UNSURE; /* so nobody is started yet */
    fixture_boot(&s);
    fixture_pass(&s, 9000);
    sleep_while_started_by_hand(1);
    fixture_verdict(&s, 0, GROUP_YES, "all well");
    fixture_pass(&s, 3000);
    ck_assert_int_eq(s.two_served, 0);
    ck_assert_int_eq(s.group->owner, 1);
    ck_traced("[adopted] server02 owns the group with epoch 1: only this server runs the service");
    fixture_end(&s);
}

TEST(an_answer_from_before_a_sleep_is_no_answer)
{
    fixture_begin(&s, 2);
    s.look_ms = 100;
    fixture_boot(&s);
    do {
        fixture_pass(&s, 50);
    } while (!s.look[1].busy);
    sleep_while_started_by_hand(1);
    fixture_pass(&s, 50);
    ck_assert(!s.look[1].busy || s.look[1].began_ms == s.now_ms); /* it was heard */
    ck_assert_int_eq(s.group->node[1].running, GROUP_UNSURE);
    ck_assert_str_eq(s.group->node[1].status_why, "the answer came too late");
    fixture_pass(&s, 3000);
    ck_assert_int_eq(s.group->owner, 1);
    fixture_end(&s);
}

TEST(two_serve_and_the_record_names_one_then_the_other_is_stopped)
{
    fixture_begin(&s, 2);
    s.memory.seq_max = 1;
    s.memory.epoch = 7;
    s.memory.owner = 1;
    fixture_set_running(&s, 0, true);
    fixture_set_running(&s, 1, true);
    fixture_boot(&s);
    fixture_pass(&s, 4000);
    ck_traced("[adopted] server02 owns the group with epoch 7: it serves, as recorded");
    ck_traced("[unexpected-instance] server01 runs an unexpected instance");
    ck_assert(fixture_stopped(&s, 0) && fixture_serves(&s, 1));
    ck_assert_int_eq(s.group->node[0].state, FSM_STANDBY);
    s.two_served = 0; /* they did, before Baton came */
    fixture_end(&s);
}

TEST(two_serve_and_no_record_then_hold_until_one_is_stopped_by_hand)
{
    fixture_begin(&s, 2);
    fixture_set_running(&s, 0, true);
    fixture_set_running(&s, 1, true);
    s.steps_in_trace = true;
    fixture_boot(&s);
    fixture_pass(&s, 30000);
    fixture_expect(
        &s,
        "[blocked] several servers run the service and no record says which may: stop it by hand "
        "on all but one, which Baton then adopts\n");
    fixture_set_running(&s, 0, false);
    fixture_pass(&s, 4000);
    ck_traced("server02 Unknown → Active: only this server runs the service");
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_NONE);
    s.two_served = 0;
    fixture_end(&s);
}

TEST(two_serve_and_no_record_then_one_that_is_lost_from_sight_still_counts)
{
    struct baton_error error;

    fixture_begin(&s, 2);
    fixture_set_running(&s, 0, true);
    fixture_set_running(&s, 1, true);
    fixture_boot(&s);
    fixture_pass(&s, 15000);
    ck_traced("[blocked] several servers run the service and no record says which may");
    s.node[1].up = false;
    fixture_pass(&s, 30000);
    ck_traced(
        "[blocked] server02 is not confirmed stopped: ssh: no answer. Is server02 off? Then: baton "
        "confirm-stopped mail server02");
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_UNCONFIRMED);
    ck_assert_int_eq(s.group->owner, GROUP_NOBODY);
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_CONFIRM_STOPPED, 1, false, "pulled the plug", &error),
        BATON_OK);
    fixture_pass(&s, 3000);
    ck_assert_int_eq(s.group->owner, 0);
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_NONE);
    s.two_served = 0;
    fixture_end(&s);
}

/* A unit that starts by itself runs on both; the one that has the address, too, can't be asked. */
TEST(one_serves_and_no_record_then_one_that_was_never_seen_may_serve_too)
{
    struct baton_error error;

    fixture_begin(&s, 2);
    s.node[0].up = false;
    fixture_set_running(&s, 1, true);
    fixture_boot(&s);
    fixture_pass(&s, 15000);
    ck_traced(
        "[blocked] server01 is not confirmed stopped: ssh: no answer. Is server01 off? Then: baton "
        "confirm-stopped mail server01");
    ck_assert_int_eq(s.group->owner, GROUP_NOBODY);
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_CONFIRM_STOPPED, 0, false, "pulled the plug", &error),
        BATON_OK);
    fixture_pass(&s, 3000);
    ck_assert_int_eq(s.group->owner, 1);
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_NONE);
    fixture_end(&s);
}

TEST(one_serves_but_the_recorded_owner_cannot_be_seen_then_hold)
{
    struct baton_error error;

    fixture_begin(&s, 2);
    s.memory.seq_max = 1;
    s.memory.epoch = 3;
    s.memory.owner = 0;
    s.node[0].up = false;
    fixture_set_running(&s, 1, true);
    fixture_boot(&s);
    fixture_pass(&s, 12000);
    ck_traced("[blocked] server01 is not confirmed stopped: ssh: no answer");
    ck_assert(fixture_serves(&s, 1));
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_CONFIRM_STOPPED, 0, false, "pulled the plug", &error),
        BATON_OK);
    fixture_pass(&s, 3000);
    ck_assert_int_eq(s.group->owner, 1);
    ck_assert_int_eq(s.group->epoch, 4);
    fixture_end(&s);
}

/* The record says that it has no baton. It served all the same when it was seen last. */
TEST(who_was_seen_serving_is_not_out_by_the_record)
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
    fixture_pass(&s, 3000);
    s.node[1].up = false;
    fixture_pass(&s, 3000);
    s.node[0].up = true;
    fixture_pass(&s, 3000);
    ck_assert_int_eq(s.group->owner, 0);
    ck_assert(!group_is_clear(&s.group->node[1]));
    ck_assert(group_is_clear(&s.group->node[2]));
    owner_fails("smtp failed 3/3: connection refused");
    ck_assert_int_eq(fixture_propose(&s, 2, FSM_PROMOTE, "unhealthy", &error), BATON_REFUSED);
    ck_assert_str_eq(error.text, "server02 is not confirmed stopped: ssh: no answer");
    fixture_pass(&s, 20000);
    ck_assert(fixture_stopped(&s, 2));
    s.two_served = 0; /* that is how it was found */
    fixture_end(&s);
}

static void status(int node, enum group_answer running)
{
    s.node[node].up = running != GROUP_UNSURE;
    if (s.node[node].up) {
        fixture_set_running(&s, node, running == GROUP_YES);
    }
    fixture_check(&s, node);
}

TEST(an_interrupted_start_does_not_go_on_beside_who_was_seen_serving)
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
    status(1, GROUP_YES);
    status(1, GROUP_UNSURE);
    status(0, GROUP_NO);
    fixture_pass(&s, 30000);
    ck_assert(fixture_stopped(&s, 0));
    fixture_end(&s);
}

TEST(two_serve_and_one_answers_after_the_settling_time_then_hold)
{
    fixture_begin(&s, 2);
    s.rules.settle_ms = 300;
    s.look_ms = 4000;
    fixture_boot(&s);
    fixture_pass(&s, 1000);
    status(0, GROUP_YES);
    fixture_pass(&s, 1000);
    ck_assert_int_eq(s.group->owner, GROUP_NOBODY);
    status(1, GROUP_YES);
    ck_traced("[blocked] several servers run the service and no record says which may");
    fixture_end(&s);
}

TEST(who_has_not_answered_in_the_settling_time_is_named)
{
    fixture_begin(&s, 2);
    s.look_ms = 30000;
    fixture_boot(&s);
    fixture_pass(&s, 15000);
    ck_traced(
        "[blocked] server01 is not confirmed stopped: no answer yet. Is server01 off? Then: baton "
        "confirm-stopped mail server01");
    fixture_end(&s);
}

TEST(nobody_is_started_while_a_node_cannot_be_seen_and_nothing_is_recorded)
{
    struct baton_error error;

    fixture_begin(&s, 2);
    s.node[1].up = false;
    fixture_boot(&s);
    fixture_pass(&s, 15000);
    ck_traced("[blocked] server02 is not confirmed stopped: ssh: no answer");
    ck_assert(fixture_stopped(&s, 0));
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_CONFIRM_STOPPED, 1, false, NULL, &error), BATON_INVALID);
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_CONFIRM_STOPPED, 1, false, "it is in the workshop", &error),
        BATON_OK);
    fixture_pass(&s, 3000);
    ck_assert(fixture_serves(&s, 0));
    fixture_end(&s);
}

TEST(a_recorded_owner_that_cannot_be_seen_keeps_the_baton)
{
    fixture_begin(&s, 2);
    s.memory.seq_max = 1;
    s.memory.epoch = 3;
    s.memory.owner = 0;
    s.node[0].up = false;
    fixture_boot(&s);
    fixture_pass(&s, 12000);
    ck_traced("server01 Unknown → Degraded: the record names it");
    ck_assert_int_eq(s.group->owner, 0);
    ck_assert_int_eq(s.group->epoch, 3);
    ck_assert(fixture_stopped(&s, 1));
    fixture_end(&s);
}

/* ---- failover ---- */

TEST(a_failover_stops_confirms_grants_starts_in_this_order)
{
    struct baton_error error;

    fixture_normal(&s, 2);
    s.steps_in_trace = true;
    owner_fails("smtp failed 3/3: connection refused");
    ck_assert_int_eq(
        fixture_propose(&s, 1, FSM_PROMOTE, "server01 unhealthy for 6 s", &error), BATON_OK);
    fixture_pass(&s, 2000);
    fixture_expect(
        &s, "server01 Active → Degraded: smtp failed 3/3: connection refused\n"
            "server02 Standby → FailingOver: server01 unhealthy for 6 s\n"
            "[failover] failover begins: server01 → server02: server01 unhealthy for 6 s\n"
            "  stop address on server01\n"
            "  stop mail on server01\n"
            "  status on server01\n"
            "  grant epoch 2 to server02\n"
            "server01 Degraded → Degraded: confirmed stopped\n"
            "  start mail on server02\n"
            "  start address on server02\n"
            "server02 FailingOver → Active: failover done in 500 ms\n"
            "[completed] failover to server02 done in 500 ms, epoch 2\n");
    ck_assert(fixture_stopped(&s, 0) && fixture_serves(&s, 1));
    fixture_end(&s);
}

TEST(a_dead_owner_is_never_assumed_dead)
{
    struct baton_error error;

    fixture_normal(&s, 2);
    s.node[0].up = false; /* cut off; it may well serve on */
    owner_fails("ssh failed 3/3");
    fixture_propose(&s, 1, FSM_PROMOTE, "server01 unhealthy", &error);
    fixture_pass(&s, 5000);
    ck_traced(
        "[cancelled] failover to server02 cancelled: server01 is not confirmed stopped: ssh: no "
        "answer");
    ck_traced("Is server01 off? Then: baton confirm-stopped mail server01");
    ck_assert(fixture_stopped(&s, 1));
    ck_assert_int_eq(s.group->owner, 0);
    ck_assert_int_eq(s.group->n_moves, 0); /* it came to nothing */
    ck_assert_int_eq(fixture_propose(&s, 1, FSM_PROMOTE, "again", &error), BATON_REFUSED);
    ck_assert_str_eq(error.text, "server01 is not confirmed stopped: ssh: no answer");
    fixture_end(&s);
}

TEST(a_dead_owner_is_fenced_where_the_policy_says_so)
{
    struct baton_error error;

    fixture_normal(&s, 2);
    s.group->rules.n_fences = 1;
    s.steps_in_trace = true;
    s.node[0].up = false;
    owner_fails("ssh failed 3/3");
    fixture_propose(&s, 1, FSM_PROMOTE, "server01 unhealthy", &error);
    fixture_pass(&s, 5000);
    fixture_expect_steps(
        &s, "stop address 1, is it off power 1, status 2, fence power 1, start mail 2, start "
            "address 2");
    ck_assert(fixture_serves(&s, 1));
    fixture_end(&s);
}

/* The first probe is a heartbeat that has failed. */
static void owner_is_silent(void)
{
    s.group->rules.n_fences = 1;
    s.group->rules.probe[0].heartbeat = true;
    s.group->node[0].health[0].status = GROUP_FAIL;
    s.group->node[0].health[0].since_ms = s.now_ms;
    s.steps_in_trace = true;
    owner_fails("alive failed 3/3");
}

TEST(an_unfit_server_is_better_than_none)
{
    struct baton_error error;

    fixture_normal(&s, 2);
    fixture_verdict(&s, 1, GROUP_NO, "imap failed");
    s.node[0].up = false;
    owner_is_silent();
    fixture_verdict(&s, 0, GROUP_NO, "smtp failed");
    ck_assert_int_eq(
        fixture_propose(&s, 1, FSM_PROMOTE, "server01 unhealthy", &error), BATON_REFUSED);
    ck_assert_str_eq(error.text, "server02 is not healthy: imap failed");
    fixture_pass(&s, 30 * 1000);
    ck_assert_int_eq(fixture_propose(&s, 1, FSM_PROMOTE, "server01 unhealthy", &error), BATON_OK);
    fixture_pass(&s, 10 * 1000);
    ck_assert_msg(fixture_serves(&s, 1), "%s", s.trace);
    fixture_end(&s);
}

TEST(a_server_in_maintenance_is_no_target)
{
    struct baton_error error;

    fixture_normal(&s, 2);
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_MAINTENANCE, 1, false, "new disks", &error), BATON_OK);
    ck_traced("server02 Standby → Degraded: maintenance by root: new disks");
    s.group->rules.remediation[0].on_any = true;
    ck_assert_int_eq(group_may_remediation(s.group, 1, 0, &error), BATON_REFUSED);
    ck_assert_str_eq(error.text, "server02: maintenance by root: new disks");
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_MAINTENANCE, GROUP_NOBODY, false, "x", &error),
        BATON_INVALID);
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_MAINTENANCE, 1, false, "again", &error), BATON_REFUSED);
    ck_assert_str_eq(
        error.text, "server02 is in maintenance already: maintenance by root: new disks");
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_FAILOVER, 1, true, "all the same", &error), BATON_REFUSED);
    ck_assert_str_eq(
        error.text, "server02: maintenance by root: new disks; when that is over: baton "
                    "maintenance mail server02 --end");
    fixture_set_running(&s, 0, false);
    fixture_pass(&s, 300 * 1000);
    ck_assert(fixture_stopped(&s, 1));
    fixture_boot(&s);
    fixture_pass(&s, 300 * 1000);
    ck_assert(fixture_stopped(&s, 1));
    ck_assert_int_eq(fixture_command(&s, GROUP_CMD_MAINTAINED, 1, false, NULL, &error), BATON_OK);
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_MAINTAINED, 1, false, NULL, &error), BATON_REFUSED);
    ck_assert_str_eq(error.text, "server02 is not in maintenance");
    fixture_pass(&s, 10 * 1000);
    ck_assert_int_eq(s.group->node[1].state, FSM_STANDBY);
    fixture_end(&s);
}

TEST(maintenance_of_the_owner_begins_when_another_server_serves)
{
    struct baton_error error;

    fixture_normal(&s, 2);
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_MAINTENANCE, 0, false, "disks", &error), BATON_OK);
    ck_assert_str_eq(s.group->node[0].maintenance, "");
    fixture_pass(&s, 5000);
    ck_assert(fixture_serves(&s, 1));
    ck_assert_str_eq(s.group->node[0].maintenance, "maintenance by root: disks");
    fixture_command(&s, GROUP_CMD_MAINTENANCE, 1, false, "this one, too", &error);
    ck_assert_str_eq(error.text, "no node is healthy to take over");
    ck_assert_str_eq(s.group->node[1].maintenance, "");
    fixture_end(&s);
}

TEST(a_maintenance_that_has_not_begun_can_be_ended)
{
    fixture_normal(&s, 2);
    ck_assert_int_eq(fixture_command(&s, GROUP_CMD_MAINTENANCE, 0, false, "disks", NULL), BATON_OK);
    ck_assert_int_eq(fixture_command(&s, GROUP_CMD_MAINTAINED, 0, false, NULL, NULL), BATON_OK);
    fixture_pass(&s, 30000);
    ck_assert(fixture_serves(&s, 1));
    ck_assert_str_eq(s.group->node[0].maintenance, "");
    fixture_end(&s);
}

TEST(a_restart_in_the_move_does_not_forget_the_maintenance)
{
    fixture_normal(&s, 2);
    ck_assert_int_eq(fixture_command(&s, GROUP_CMD_MAINTENANCE, 0, false, "disks", NULL), BATON_OK);
    fixture_until(&s, s.memory.owner == 1);
    fixture_boot(&s);
    fixture_pass(&s, 30000);
    ck_assert(fixture_serves(&s, 1));
    ck_assert_str_eq(s.group->node[0].maintenance, "maintenance by root: disks");
    fixture_end(&s);
}

TEST(maintenance_does_not_begin_where_no_other_server_takes_over)
{
    struct baton_error error;

    fixture_normal(&s, 2);
    s.node[1].start_fails = true;
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_MAINTENANCE, 0, false, "disks", &error), BATON_OK);
    fixture_pass(&s, 20000);
    ck_traced("[noted] the maintenance of server01 has not begun: no other server could take over");
    ck_assert_str_eq(s.group->node[0].maintenance, "");
    ck_assert(fixture_serves(&s, 0));
    fixture_end(&s);
}

TEST(a_owner_that_is_silent_is_fenced_before_it_is_asked)
{
    struct baton_error error;

    fixture_normal(&s, 2);
    s.node[0].up = false;
    owner_is_silent();
    fixture_propose(&s, 1, FSM_PROMOTE, "server01 unhealthy", &error);
    fixture_pass(&s, 5000);
    ck_traced("  fence power on server01\n"
              "  grant epoch 2 to server02\n");
    ck_assert(strstr(s.trace, "stop address on server01") == NULL);
    ck_assert(fixture_serves(&s, 1));
    fixture_end(&s);
}

TEST(a_silent_owner_that_answers_again_is_not_fenced)
{
    struct baton_error error;

    fixture_normal(&s, 2);
    s.node[0].up = false;
    owner_is_silent();
    fixture_propose(&s, 1, FSM_PROMOTE, "server01 unhealthy", &error);
    fixture_pass(&s, 500);
    s.node[0].up = true; /* half a second without packets */
    fixture_pass(&s, 5000);
    ck_traced("[cancelled] failover to server02 cancelled: server01 answers again");
    ck_assert(!traced("fence power") && fixture_serves(&s, 0));
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_NONE);
    fixture_end(&s);
}

/* Its disk hangs: the kernel answers pings, and nobody can log in. */
TEST(a_owner_that_answers_pings_only_is_fenced)
{
    struct group_event ev = {.kind = GROUP_EV_OBSERVED};
    struct baton_error error;
    int i;

    fixture_normal(&s, 2);
    s.group->rules.n_fences = 1;
    s.group->rules.probe[0].answers = true;
    s.node[0].up = false;
    ev.u.observed.outcome = GROUP_OK;
    ev.u.observed.detail = "answered";
    owner_fails("imap failed 3/3");
    fixture_propose(&s, 1, FSM_PROMOTE, "server01 unhealthy", &error);
    for (i = 0; i < 150; i++) {
        fixture_feed(&s, &ev, NULL);
        fixture_pass(&s, 100);
    }
    ck_assert_msg(fixture_serves(&s, 1), "%s", s.trace);
    fixture_end(&s);
}

TEST(a_fence_that_fails_confirms_nothing)
{
    struct baton_error error;

    fixture_normal(&s, 2);
    s.group->rules.n_fences = 1;
    s.node[0].up = false;
    s.node[0].fence_outcome = GROUP_UNKNOWN;
    owner_fails("ssh failed 3/3");
    fixture_propose(&s, 1, FSM_PROMOTE, "server01 unhealthy", &error);
    fixture_pass(&s, 5000);
    ck_traced("no fence worked: fence: power on server01: the power switch does not answer");
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_UNCONFIRMED);
    ck_assert(fixture_stopped(&s, 1));
    fixture_end(&s);
}

TEST(a_status_does_not_make_up_for_a_failed_fence)
{
    struct baton_error error;

    fixture_normal(&s, 2);
    s.group->rules.n_fences = 1;
    s.node[0].stop_fails = true;
    s.node[0].fence_outcome = GROUP_FAIL;
    owner_fails("smtp failed 3/3");
    fixture_propose(&s, 1, FSM_PROMOTE, "server01 unhealthy", &error);
    fixture_until(&s, s.group->operation.step.kind == GROUP_STEP_FENCE);
    fixture_set_running(&s, 0, false); /* it did it all the same */
    fixture_pass(&s, 5000);
    ck_assert(fixture_stopped(&s, 1));
    s.node[0].stop_fails = false;
    fixture_pass(&s, 65000);
    ck_assert(fixture_serves(&s, 0) != fixture_serves(&s, 1));
    fixture_end(&s);
}

TEST(a_owner_that_will_not_stop_is_fenced_not_trusted)
{
    struct baton_error error;

    fixture_normal(&s, 2);
    s.group->rules.n_fences = 1;
    s.node[0].stop_lies = true; /* says stopped, serves on */
    owner_fails("smtp failed 3/3");
    fixture_propose(&s, 1, FSM_PROMOTE, "server01 unhealthy", &error);
    fixture_pass(&s, 5000);
    ck_assert(fixture_stopped(&s, 0) && fixture_serves(&s, 1));
    fixture_end(&s);
}

TEST(the_operator_vouches_for_a_node_that_is_switched_off)
{
    struct baton_error error;

    fixture_normal(&s, 2);
    s.node[0].up = false;
    owner_fails("ssh failed 3/3");
    fixture_propose(&s, 1, FSM_PROMOTE, "server01 unhealthy", &error);
    fixture_pass(&s, 5000);
    fixture_set_running(&s, 0, false); /* now it really is off */
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_CONFIRM_STOPPED, 0, false, "plug pulled", &error), BATON_OK);
    ck_traced("server01 Degraded → Degraded: confirm-stopped by root: plug pulled");
    fixture_pass(&s, 3000);
    ck_assert(fixture_serves(&s, 1));
    ck_traced("failover begins: nobody → server02");
    fixture_end(&s);
}

TEST(a_node_that_is_seen_serving_cannot_be_vouched_out)
{
    struct baton_error error;

    fixture_normal(&s, 2);
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_CONFIRM_STOPPED, 0, false, "I think it's off", &error),
        BATON_REFUSED);
    ck_assert_str_eq(error.text, "server01 is seen serving: it is not out (it serves)");
    fixture_end(&s);
}

TEST(nor_one_that_answers_its_clients_while_nobody_can_log_in)
{
    struct group_event ev = {.kind = GROUP_EV_OBSERVED};
    struct baton_error error;

    fixture_normal(&s, 2);
    s.group->rules.probe[0].answers = s.group->rules.probe[0].own = true;
    s.node[0].up = false;
    ev.u.observed.outcome = GROUP_OK;
    ev.u.observed.detail = "220";
    for (int i = 0; i < 150; i++) {
        fixture_pass(&s, 100);
        fixture_feed(&s, &ev, NULL);
    }
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_CONFIRM_STOPPED, 0, false, "I can't log in", &error),
        BATON_REFUSED);
    ck_assert_ptr_nonnull(strstr(error.text, "the service still answers on server01"));
    fixture_end(&s);
}

TEST(the_hold_ends_when_the_owner_can_be_seen_again)
{
    struct baton_error error;

    fixture_normal(&s, 2);
    s.node[0].up = false;
    owner_fails("ssh failed 3/3");
    fixture_propose(&s, 1, FSM_PROMOTE, "server01 unhealthy", &error);
    fixture_pass(&s, 5000);
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_UNCONFIRMED);
    s.node[0].up = true;
    fixture_pass(&s, 3000);
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_NONE);
    ck_assert_int_eq(fixture_propose(&s, 1, FSM_PROMOTE, "server01 unhealthy", &error), BATON_OK);
    fixture_pass(&s, 3000);
    ck_assert_int_eq(s.group->owner, 1);
    fixture_end(&s);
}

TEST(a_owner_that_answers_and_did_not_stop_is_asked_again_after_a_minute)
{
    struct baton_error error;

    fixture_normal(&s, 2);
    s.node[0].stop_fails = true; /* the line lost the command */
    owner_fails("smtp failed 3/3");
    fixture_propose(&s, 1, FSM_PROMOTE, "server01 unhealthy", &error);
    fixture_pass(&s, 5000);
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_UNCONFIRMED);
    s.node[0].stop_fails = false;
    fixture_pass(&s, 50000);
    ck_assert_int_eq(fixture_propose(&s, 1, FSM_PROMOTE, "again", &error), BATON_REFUSED);
    fixture_pass(&s, 10000);

    ck_assert_int_eq(fixture_propose(&s, 1, FSM_PROMOTE, "server01 unhealthy", &error), BATON_OK);
    fixture_pass(&s, 3000);
    ck_assert_int_eq(s.group->owner, 1);
    fixture_end(&s);
}

TEST(a_owner_that_comes_back_serving_is_asked_afresh)
{
    struct group_health *smtp;
    struct baton_error error;

    fixture_normal(&s, 2);
    smtp = &s.group->node[0].health[0];
    smtp->status = smtp->last = GROUP_FAIL;
    s.node[0].up = false;
    owner_fails("smtp failed 3/3: no answer");
    fixture_propose(&s, 1, FSM_PROMOTE, "server01 unhealthy", &error);
    fixture_pass(&s, 5000);
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_UNCONFIRMED);
    ck_assert_int_eq(smtp->status, GROUP_FAIL);
    s.node[0].up = true; /* the link is mended: it had served all the time */
    fixture_pass(&s, 3000);
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_NONE);
    ck_assert_int_eq(smtp->status, GROUP_UNKNOWN);
    fixture_end(&s);
}

TEST(a_start_that_fails_is_stopped_and_another_server_is_started)
{
    struct baton_error error;

    fixture_normal(&s, 2);
    s.steps_in_trace = true;
    s.node[1].start_fails = true;
    owner_fails("smtp failed 3/3");
    fixture_propose(&s, 1, FSM_PROMOTE, "server01 unhealthy", &error);
    fixture_pass(&s, 6000);
    fixture_expect_steps(
        &s, "stop address 1, stop mail 1, status 1, start mail 2, start mail 2, stop address 2, "
            "stop mail 2, status 2, start mail 1, start address 1");
    ck_traced("server02 FailingOver → Degraded: start mail on server02: it would not start");
    ck_assert_msg(fixture_serves(&s, 0), "%s", s.trace);
    fixture_end(&s);
}

TEST(a_start_that_fails_where_no_other_server_can_serve_is_tried_again)
{
    struct baton_error error;

    fixture_normal(&s, 2);
    share_is_on(1);
    s.node[1].start_fails = true;
    owner_fails("smtp failed 3/3");
    fixture_propose(&s, 1, FSM_PROMOTE, "server01 unhealthy", &error);
    fixture_pass(&s, 3000);
    ck_traced("[failed] failover to server02 failed: start mail on server02: it would not start");
    s.node[1].start_fails = false;
    fixture_pass(&s, 6000);
    ck_traced("[remediation] restore on server02 begins");
    ck_assert_msg(fixture_serves(&s, 1), "%s", s.trace);
    fixture_end(&s);
}

TEST(where_no_server_is_fit_the_others_are_tried_too)
{
    struct baton_error error;

    fixture_normal(&s, 2);
    s.node[0].start_fails = true;
    fixture_set_running(&s, 0, false);
    owner_fails("smtp failed 3/3");
    fixture_verdict(&s, 1, GROUP_NO, "the licence has ended");
    ck_assert_int_eq(fixture_propose(&s, 1, FSM_PROMOTE, "unhealthy", &error), BATON_REFUSED);
    fixture_pass(&s, 60000);
    ck_assert_msg(fixture_serves(&s, 1), "%s", s.trace);
    fixture_end(&s);
}

TEST(a_node_whose_start_failed_rests_and_is_tried_again_by_itself)
{
    struct baton_error error;

    fixture_normal(&s, 2);
    share_is_on(1);
    s.node[1].start_fails = true;
    owner_fails("smtp failed 3/3");
    fixture_propose(&s, 1, FSM_PROMOTE, "server01 unhealthy", &error);
    fixture_pass(&s, 6000);
    fixture_verdict(&s, 1, GROUP_YES, "all well");
    fixture_until(&s, s.group->move.kind == GROUP_MOVE_NONE);
    ck_assert(fixture_stopped(&s, 1));
    ck_assert_int_le(group_wake_ms(s.group), s.group->node[1].start_rest_ms);
    s.node[1].start_fails = false;
    fixture_pass(&s, 25000);
    ck_assert_int_eq(s.group->owner, 1);
    ck_assert_int_gt(s.group->node[1].start_fails, 0);
    fixture_pass(&s, 60000); /* it has served for a minute */
    ck_assert_int_eq(s.group->node[1].start_fails, 0);
    ck_assert_int_eq(group_start_rest_ms(1), 5000);
    ck_assert_int_eq(group_start_rest_ms(3), 20000);
    ck_assert_int_eq(group_start_rest_ms(32), 120000);
    fixture_end(&s);
}

TEST(a_target_that_cannot_be_asked_is_not_asked_to_start_again)
{
    struct baton_error error;

    fixture_normal(&s, 2);
    s.steps_in_trace = true;
    owner_fails("smtp failed 3/3");
    fixture_propose(&s, 1, FSM_PROMOTE, "server01 unhealthy", &error);
    fixture_until(&s, s.memory.epoch >= 2);
    s.node[1].up = false;
    fixture_pass(&s, 6000);
    ck_assert_int_eq(fixture_count(&s, "  start mail on server02\n"), 1);
    ck_traced("server02 FailingOver → Degraded: start mail on server02");
    fixture_end(&s);
}

TEST(a_step_that_never_ends_is_ended_by_its_deadline)
{
    struct baton_error error;

    fixture_normal(&s, 2);
    share_is_on(1);
    s.node[1].start_hangs = true;
    owner_fails("smtp failed 3/3");
    fixture_propose(&s, 1, FSM_PROMOTE, "server01 unhealthy", &error);
    fixture_pass(&s, 30000);
    ck_traced("start mail on server02: timed out after 10000 ms");
    fixture_end(&s);
}

TEST(a_late_end_of_a_step_is_dropped)
{
    struct baton_error error;
    struct group_event late = {.kind = GROUP_EV_STEP_ENDED};

    fixture_normal(&s, 2);
    owner_fails("smtp failed 3/3");
    fixture_propose(&s, 1, FSM_PROMOTE, "server01 unhealthy", &error);
    fixture_pass(&s, 50);
    late.u.step_ended.ref = s.run.effect.u.run.ref;
    late.u.step_ended.outcome = GROUP_OK;
    late.u.step_ended.detail = "at last";
    fixture_pass(&s, 3000);
    s.trace[0] = '\0';
    fixture_feed(&s, &late, NULL);
    fixture_expect(&s, "[stale] the late result of a step of epoch 1 was dropped: at last\n");
    fixture_end(&s);
}

TEST(a_healthy_owner_is_not_failed_over_from)
{
    struct baton_error error;

    fixture_normal(&s, 2);
    ck_assert_int_eq(
        fixture_propose(&s, 1, FSM_PROMOTE, "a policy that always wants", &error), BATON_REFUSED);
    ck_assert_str_eq(
        error.text, "server01 is Active and healthy: there is nothing to fail over from");
    fixture_expect(&s, "");
    fixture_end(&s);
}

TEST(an_unfit_or_unknown_node_is_not_promoted)
{
    struct baton_error error;

    fixture_normal(&s, 2);
    owner_fails("smtp failed 3/3");
    fixture_verdict(&s, 1, GROUP_UNSURE, "clock unknown");
    ck_assert_int_eq(fixture_propose(&s, 1, FSM_PROMOTE, "x", &error), BATON_REFUSED);
    ck_assert_str_eq(error.text, "server02 is not known to be healthy: clock unknown");
    fixture_verdict(&s, 1, GROUP_NO, "share failed 3/3");
    ck_assert_int_eq(fixture_propose(&s, 1, FSM_PROMOTE, "x", &error), BATON_REFUSED);
    ck_assert_str_eq(error.text, "server02 is not healthy: share failed 3/3");
    fixture_end(&s);
}

/* The owner serves, badly, and the policy would rather have it on the other server. */
static enum baton_err leave_owner(struct baton_error *error)
{
    int from = s.group->owner;
    enum baton_err err;

    fixture_verdict(&s, 1 - from, GROUP_YES, "well");
    fixture_pass(&s, 1000);
    fixture_verdict(&s, from, GROUP_NO, "slow");
    err = fixture_propose(&s, 1 - from, FSM_PROMOTE, "unhealthy", error);
    fixture_pass(&s, err == BATON_OK ? 5000 : 0);
    return err;
}

TEST(who_serves_is_kept_the_longer_the_more_often_it_was_moved)
{
    struct baton_error error;
    int64_t minutes = 1;
    int i;

    fixture_normal(&s, 2);
    ck_assert_int_eq(leave_owner(&error), BATON_OK);
    ck_assert_int_eq(leave_owner(&error), BATON_OK);
    ck_assert_int_eq(leave_owner(&error), BATON_OK);
    for (i = 0; i < 3; i++) {
        fixture_pass(&s, minutes * 60000 - 15000);
        ck_assert_int_eq(leave_owner(&error), BATON_REFUSED);
        ck_assert(
            strstr(error.text, "unplanned moves within a day the service stays on server") != NULL);
        ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_NONE);
        ck_assert_int_le(group_wake_ms(s.group), s.now_ms + 15000);
        fixture_pass(&s, 15000);
        ck_assert_int_eq(leave_owner(&error), BATON_OK);
        minutes *= 4;
    }
    ck_assert_int_eq(group_moves(s.group), 6);
    s.now_ms += GROUP_DAY_MS;
    fixture_pass(&s, 50);
    ck_assert_int_eq(group_moves(s.group), 0);
    fixture_end(&s);
}

TEST(who_does_not_serve_is_left_at_once_however_often_it_was_moved)
{
    struct baton_error error;
    int i;

    fixture_normal(&s, 2);
    s.group->rules.probe[0].own = true;
    for (i = 0; i < 10; i++) {
        int from = s.group->owner;

        fixture_verdict(&s, 1 - from, GROUP_YES, "well");
        fixture_pass(
            &s, 61000); /* it has served for a minute, and what failed before is forgiven */
        s.group->node[from].health[0].status = GROUP_FAIL;
        fixture_verdict(&s, from, GROUP_NO, "smtp failed 3/3");
        ck_assert_int_eq(fixture_propose(&s, 1 - from, FSM_PROMOTE, "unhealthy", &error), BATON_OK);
        fixture_pass(&s, 5000);
        ck_assert_int_eq(s.group->owner, 1 - from);
        s.group->node[from].health[0].status = GROUP_OK;
    }
    fixture_end(&s);
}

/* The probe is wrong, or the fault is the same on both: wherever the service is, it does not seem
 * to serve. */
TEST(where_the_next_server_does_no_better_it_is_moved_more_and_more_seldom)
{
    struct baton_error error;
    int i;

    fixture_normal(&s, 2);
    s.group->rules.probe[0].own = true;
    for (i = 0; i < 3600; i++) {
        int owner = s.group->owner;

        if (owner != GROUP_NOBODY && s.group->move.kind == GROUP_MOVE_NONE) {
            s.group->node[owner].health[0].status = GROUP_FAIL;
            fixture_verdict(&s, 1 - owner, GROUP_YES, "well");
            fixture_verdict(&s, owner, GROUP_NO, "smtp failed 3/3");
            fixture_propose(&s, 1 - owner, FSM_PROMOTE, "unhealthy", &error);
        }
        fixture_pass(&s, 1000);
    }
    ck_assert_int_ge(group_moves(s.group), 3);
    ck_assert_int_le(group_moves(s.group), 10);
    fixture_end(&s);
}

TEST(an_operator_lets_a_policy_move_it_again_at_once)
{
    struct baton_error error;

    fixture_normal(&s, 2);
    ck_assert_int_eq(leave_owner(&error), BATON_OK);
    ck_assert_int_eq(leave_owner(&error), BATON_OK);
    ck_assert_int_eq(leave_owner(&error), BATON_OK);
    ck_assert_int_eq(leave_owner(&error), BATON_REFUSED);
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_RESUME, GROUP_NOBODY, false, "seen to", &error), BATON_OK);
    ck_assert_int_eq(s.group->n_moves, 0);
    ck_assert_int_eq(leave_owner(&error), BATON_OK);
    fixture_end(&s);
}

/* ---- failback and operator's moves ---- */

static void on_server02(void)
{
    struct baton_error error;

    fixture_normal(&s, 2);
    owner_fails("smtp failed 3/3");
    fixture_propose(&s, 1, FSM_PROMOTE, "server01 unhealthy", &error);
    fixture_pass(&s, 3000);
    ck_assert_int_eq(s.group->owner, 1);
    fixture_verdict(&s, 0, GROUP_YES, "well again");
    fixture_pass(&s, 3000);
    ck_assert_int_eq(s.group->node[0].state, FSM_STANDBY);
    s.trace[0] = '\0';
}

TEST(a_failback_asks_the_hooks_and_moves_in_order)
{
    struct baton_error error;

    on_server02();
    s.steps_in_trace = true;
    ck_assert_int_eq(
        fixture_propose(&s, 0, FSM_RECLAIM, "server01 healthy for 600 s", &error), BATON_OK);
    fixture_pass(&s, 3000);
    fixture_expect(
        &s, "server01 Standby → FailingBack: server01 healthy for 600 s\n"
            "[failback] failback begins: server02 → server01: server01 healthy for 600 s\n"
            "  ask on server01\n"
            "  stop address on server02\n"
            "  stop mail on server02\n"
            "  status on server02\n"
            "  grant epoch 3 to server01\n"
            "server02 Active → Standby: confirmed stopped\n"
            "  start mail on server01\n"
            "  start address on server01\n"
            "server01 FailingBack → Active: failback done in 600 ms\n"
            "[completed] failback to server01 done in 600 ms, epoch 3\n");
    fixture_end(&s);
}

TEST(a_hook_vetoes_a_failback_before_anything_is_touched)
{
    struct baton_error error;

    on_server02();
    s.veto = true;
    fixture_propose(&s, 0, FSM_RECLAIM, "server01 healthy for 600 s", &error);
    fixture_pass(&s, 1000);
    ck_traced("[cancelled] failback to server01 cancelled: vetoed by a before-move hook: backup is "
              "running");
    ck_traced("server01 FailingBack → Standby");
    ck_assert(fixture_serves(&s, 1));
    ck_assert_int_eq(s.group->node[1].state, FSM_ACTIVE);
    ck_assert_int_eq(fixture_propose(&s, 0, FSM_RECLAIM, "again", &error), BATON_REFUSED);
    ck_assert(strstr(error.text, "the last planned move failed") != NULL);
    s.veto = false;
    fixture_pass(&s, 60000);
    ck_assert_int_eq(fixture_propose(&s, 0, FSM_RECLAIM, "again", &error), BATON_OK);
    fixture_end(&s);
}

TEST(a_failback_whose_owner_will_not_stop_is_cancelled_and_the_owner_serves_on)
{
    struct baton_error error;

    on_server02();
    s.node[1].stop_lies = true;
    fixture_propose(&s, 0, FSM_RECLAIM, "server01 fit", &error);
    fixture_pass(&s, 5000);
    ck_traced("failback to server01 cancelled: it serves");
    ck_assert(fixture_stopped(&s, 0) && fixture_serves(&s, 1));
    ck_assert_int_eq(s.group->node[1].state, FSM_ACTIVE);
    fixture_end(&s);
}

TEST(a_owner_that_a_cancelled_failback_stopped_is_started_again)
{
    struct baton_error error;

    on_server02();
    fixture_propose(&s, 0, FSM_RECLAIM, "server01 fit", &error);
    fixture_until(&s, !fixture_serves(&s, 1));
    s.node[0].up = false;
    status(0, GROUP_UNSURE);
    fixture_pass(&s, 6000);
    ck_traced("failback to server01 cancelled");
    ck_assert(fixture_serves(&s, 1));
    ck_assert_int_eq(s.group->owner, 1);
    ck_assert_int_eq(s.group->epoch, 2);
    fixture_end(&s);
}

TEST(nothing_is_stopped_for_a_failback_while_a_third_server_may_serve_unseen)
{
    struct baton_error error;

    fixture_normal(&s, 3);
    owner_fails("smtp failed 3/3");
    fixture_propose(&s, 1, FSM_PROMOTE, "server01 unhealthy", &error);
    fixture_pass(&s, 3000);
    fixture_verdict(&s, 0, GROUP_YES, "well again");
    s.group->node[2].belief = GROUP_MAY_RUN;
    s.node[2].up = false;
    fixture_pass(&s, 3000);
    ck_assert_int_eq(fixture_propose(&s, 0, FSM_RECLAIM, "server01 fit", &error), BATON_REFUSED);
    ck_assert_str_eq(error.text, "server03 is not confirmed stopped: ssh: no answer");
    ck_assert(fixture_serves(&s, 1));
    fixture_end(&s);
}

TEST(a_less_preferred_node_takes_nothing_back)
{
    struct baton_error error;

    fixture_normal(&s, 2);
    ck_assert_int_eq(fixture_propose(&s, 1, FSM_RECLAIM, "too eager", &error), BATON_REFUSED);
    ck_assert(strstr(error.text, "it is preferred over the active node") != NULL);
    fixture_end(&s);
}

TEST(an_operator_moves_a_healthy_service_and_back)
{
    struct baton_error error;

    fixture_normal(&s, 2);
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_FAILOVER, GROUP_NOBODY, false, "maintenance", &error),
        BATON_OK);
    fixture_pass(&s, 3000);
    ck_traced("server02 Standby → FailingOver: failover by root: maintenance");
    ck_traced("server01 Active → Standby: confirmed stopped");
    ck_assert_int_eq(s.group->owner, 1);
    ck_assert_int_eq(s.group->n_moves, 0);
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_FAILBACK, GROUP_NOBODY, false, NULL, &error), BATON_OK);
    fixture_pass(&s, 3000);
    ck_traced("server01 Standby → FailingBack: failback by root");
    ck_assert_int_eq(s.group->owner, 0);
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_FAILBACK, GROUP_NOBODY, false, NULL, &error), BATON_REFUSED);
    ck_assert_str_eq(
        error.text, "server01 is the preferred healthy node and owns the group already");
    fixture_end(&s);
}

TEST(an_operator_forces_a_move_to_an_unfit_node_only_with_a_reason)
{
    struct baton_error error;

    fixture_normal(&s, 2);
    fixture_verdict(&s, 1, GROUP_NO, "share failed 3/3");
    ck_assert_int_eq(fixture_command(&s, GROUP_CMD_FAILOVER, 1, false, "x", &error), BATON_REFUSED);
    ck_assert_str_eq(
        error.text,
        "server02 is not healthy: share failed 3/3. --force moves there all the same, with "
        "a --reason");
    ck_assert_int_eq(fixture_command(&s, GROUP_CMD_FAILOVER, 1, true, NULL, &error), BATON_INVALID);
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_FAILOVER, 1, true, "the share check is wrong", &error),
        BATON_OK);
    fixture_pass(&s, 3000);
    ck_traced("server02 Degraded → FailingOver: failover by root: the share check is wrong");
    ck_assert_int_eq(s.group->owner, 1);
    fixture_end(&s);
}

TEST(an_operator_forces_a_move_to_a_node_that_is_not_judged_yet)
{
    struct baton_error error;

    fixture_begin(&s, 2);
    fixture_set_running(&s, 0, true);
    s.node[1].verdict = GROUP_UNSURE;
    s.node[1].verdict_why = "smtp is unknown";
    fixture_boot(&s);
    fixture_pass(&s, 3000);
    ck_assert_int_eq(s.group->node[1].state, FSM_UNKNOWN);
    ck_assert_int_eq(fixture_command(&s, GROUP_CMD_FAILOVER, 1, true, "now", &error), BATON_OK);
    ck_traced("server02 Unknown → FailingOver: failover by root: now");
    fixture_pass(&s, 3000);
    ck_assert(fixture_serves(&s, 1));
    fixture_end(&s);
}

TEST(probes_that_fail_while_a_service_is_started_say_nothing_of_it)
{
    struct baton_error error;
    struct group_event ev;
    struct group_health *queue;

    fixture_normal(&s, 2);
    s.step_ms = 400;
    queue = &s.group->node[1].health[1];
    fixture_command(&s, GROUP_CMD_FAILOVER, GROUP_NOBODY, false, "maintenance", &error);
    for (int i = 0; i < 100 && s.group->owner != 1; i++) {
        fixture_pass(&s, 100);
    }
    ck_assert_int_eq(s.group->node[1].state, FSM_FAILING_OVER);
    ev = (struct group_event){.kind = GROUP_EV_OBSERVED, .now_ms = s.now_ms};
    ev.u.observed.node = 1;
    ev.u.observed.probe = 1;
    ev.u.observed.outcome = GROUP_FAIL;
    ev.u.observed.detail = "connection refused";
    ck_assert_int_eq(fixture_feed(&s, &ev, &error), BATON_OK);
    ck_assert_int_eq(queue->status, GROUP_FAIL);
    fixture_verdict(&s, 1, GROUP_NO, "queue failed 1/1");
    fixture_pass(&s, 5000);
    ck_assert_int_eq(s.group->node[1].state, FSM_ACTIVE);
    ck_assert_int_eq(queue->status, GROUP_UNKNOWN);
    ck_assert_int_eq(s.group->node[1].verdict, GROUP_UNSURE);
    fixture_verdict(&s, 1, GROUP_NO, "queue failed 1/1"); /* after it is another matter */
    ck_traced("server02 Active → Degraded: queue failed 1/1");
    fixture_end(&s);
}

/* As of a cold standby whose smtp is asked all the time: it is healthy, for it need not answer yet.
 */
TEST(what_had_failed_on_a_standby_says_nothing_once_it_was_started)
{
    struct baton_error error;
    struct group_health *smtp;

    fixture_normal(&s, 2);
    s.step_ms = 400;
    smtp = &s.group->node[1].health[0];
    smtp->status = smtp->last = GROUP_FAIL;
    owner_fails("smtp failed 3/3: connection refused");
    ck_assert_int_eq(
        fixture_propose(&s, 1, FSM_PROMOTE, "server01 unhealthy for 6 s", &error), BATON_OK);
    for (int i = 0; i < 100 && s.group->owner != 1; i++) {
        fixture_pass(&s, 100);
    }
    fixture_verdict(&s, 1, GROUP_NO, "smtp failed 3/3"); /* an owner must answer */
    fixture_pass(&s, 5000);
    ck_traced("server02 FailingOver → Active: failover done");
    ck_assert_msg(!traced("server02 Active → Degraded"), "%s", s.trace);
    ck_assert_int_eq(smtp->status, GROUP_UNKNOWN);
    ck_assert_int_eq(s.group->node[1].verdict, GROUP_UNSURE);
    ck_assert_str_eq(s.group->node[1].health_why, "just started");
    fixture_end(&s);
}

TEST(what_fails_for_every_node_while_a_service_is_started_is_news)
{
    struct baton_error error;
    struct group_health *share;

    fixture_normal(&s, 2);
    s.step_ms = 400;
    share = &s.group->node[1].health[0];
    owner_fails("smtp failed 3/3: connection refused");
    ck_assert_int_eq(
        fixture_propose(&s, 1, FSM_PROMOTE, "server01 unhealthy for 6 s", &error), BATON_OK);
    for (int i = 0; i < 100 && s.group->owner != 1; i++) {
        fixture_pass(&s, 100);
    }
    fixture_pass(&s, 50);
    share->status = share->last = GROUP_FAIL;
    share->since_ms = s.now_ms;
    fixture_verdict(&s, 1, GROUP_NO, "share failed 3/3");
    fixture_pass(&s, 5000);
    ck_traced("server02 Active → Degraded: share failed 3/3");
    fixture_end(&s);
}

TEST(what_had_failed_where_an_operator_moves_by_force_is_not_forgotten)
{
    struct baton_error error;
    struct group_health *smtp;

    fixture_normal(&s, 2);
    smtp = &s.group->node[1].health[0];
    smtp->status = smtp->last = GROUP_FAIL;
    fixture_verdict(&s, 1, GROUP_NO, "smtp failed 3/3");
    fixture_command(&s, GROUP_CMD_FAILOVER, 1, true, "the check is wrong", &error);
    fixture_pass(&s, 3000);
    ck_assert_int_eq(s.group->owner, 1);
    ck_assert_int_eq(smtp->status, GROUP_FAIL);
    ck_assert_int_eq(s.group->node[1].state, FSM_DEGRADED);
    ck_assert_int_eq(s.group->forced, 1);
    fixture_end(&s);
}

TEST(what_was_chosen_by_force_stays_until_more_fails_there)
{
    struct baton_error error;
    struct group_health *smtp;

    fixture_normal(&s, 2);
    fixture_verdict(&s, 1, GROUP_NO, "share failed 3/3");
    fixture_command(&s, GROUP_CMD_FAILOVER, 1, true, "the share check is wrong", &error);
    fixture_pass(&s, 3000);
    ck_assert_int_eq(s.group->node[1].state, FSM_DEGRADED);
    ck_assert_int_eq(
        fixture_propose(&s, 0, FSM_PROMOTE, "server02 unhealthy for 120 s", &error), BATON_REFUSED);
    ck_assert_str_eq(
        error.text,
        "server02 was chosen by force and serves: it stays until it is healthy, something "
        "else fails there, or an operator moves it");
    smtp = &s.group->node[1].health[0];
    smtp->status = smtp->last = GROUP_FAIL; /* this had not failed then */
    ck_assert_int_eq(fixture_propose(&s, 0, FSM_PROMOTE, "smtp failed", &error), BATON_OK);
    fixture_pass(&s, 3000);
    ck_assert_int_eq(s.group->owner, 0);
    ck_assert_int_eq(s.group->forced, GROUP_NOBODY);
    fixture_end(&s);
}

/* server02, where the probe "smtp" has failed. */
static void choose_by_force(void)
{
    struct baton_error error;

    fixture_normal(&s, 2);
    s.group->node[1].health[0].status = s.group->node[1].health[0].last = GROUP_FAIL;
    fixture_verdict(&s, 1, GROUP_NO, "smtp failed 3/3");
    fixture_command(&s, GROUP_CMD_FAILOVER, 1, true, "the check is wrong", &error);
    fixture_pass(&s, 3000);
    ck_assert_int_eq(s.group->owner, 1);
}

static void ck_stays(void)
{
    struct baton_error error;
    struct group_health *queue = &s.group->node[1].health[1];

    s.group->node[1].health[0].status = s.group->node[1].health[0].last = GROUP_FAIL;
    queue->status = queue->last = GROUP_OK;
    fixture_verdict(&s, 1, GROUP_NO, "smtp failed 3/3");
    ck_assert_int_eq(fixture_propose(&s, 0, FSM_PROMOTE, "unhealthy", &error), BATON_REFUSED);
    ck_assert_msg(strstr(error.text, "chosen by force") != NULL, "%s", error.text);
    queue->status = queue->last = GROUP_FAIL; /* this had not failed then */
    fixture_pass(&s, 2000);
    ck_assert_int_eq(fixture_propose(&s, 0, FSM_PROMOTE, "unhealthy", &error), BATON_OK);
    fixture_end(&s);
}

TEST(what_was_chosen_by_force_stays_after_a_restart)
{
    choose_by_force();
    fixture_boot(&s);
    fixture_pass(&s, 15000);
    ck_stays();
}

TEST(a_second_forced_move_tolerates_only_what_had_failed_by_then)
{
    choose_by_force();
    fixture_boot(&s);
    fixture_pass(&s, 3000);
    fixture_verdict(&s, 0, GROUP_NO, "share failed 3/3");
    fixture_command(&s, GROUP_CMD_FAILOVER, 0, true, "the check is wrong", NULL);
    fixture_pass(&s, 3000);
    fixture_verdict(&s, 1, GROUP_YES, "well");
    fixture_observe(&s, 0, 1, GROUP_FAIL, 1);
    ck_assert_int_eq(fixture_propose(&s, 1, FSM_PROMOTE, "unhealthy", NULL), BATON_OK);
    fixture_end(&s);
}

TEST(what_was_chosen_by_force_stays_after_a_reload)
{
    struct group_rules rules;

    choose_by_force();
    rules = s.rules;
    rules.n_probes = 3; /* another one comes first */
    memmove(&rules.probe[1], &rules.probe[0], 2 * sizeof rules.probe[0]);
    snprintf(rules.probe[0].name, sizeof rules.probe[0].name, "clock");
    ck_assert_int_eq(group_set_rules(s.group, &rules, NULL), BATON_OK);
    ck_assert_int_eq(fixture_propose(&s, 0, FSM_PROMOTE, "unhealthy", NULL), BATON_REFUSED);
    ck_assert_int_eq(group_set_rules(s.group, &s.rules, NULL), BATON_OK);
    ck_stays();
}

TEST(what_was_chosen_by_force_stays_after_a_pause)
{
    choose_by_force();
    fixture_command(&s, GROUP_CMD_PAUSE, GROUP_NOBODY, false, NULL, NULL);
    fixture_command(&s, GROUP_CMD_RESUME, GROUP_NOBODY, false, NULL, NULL);
    fixture_pass(&s, 5000);
    ck_stays();
}

TEST(what_was_chosen_by_force_is_like_any_other_once_it_is_fit)
{
    struct baton_error error;

    fixture_normal(&s, 2);
    fixture_verdict(&s, 1, GROUP_NO, "share failed 3/3");
    fixture_command(&s, GROUP_CMD_FAILOVER, 1, true, "the share check is wrong", &error);
    fixture_pass(&s, 3000);
    fixture_verdict(&s, 1, GROUP_YES, "well");
    fixture_verdict(&s, 1, GROUP_NO, "share failed 3/3");
    ck_assert_int_eq(fixture_propose(&s, 0, FSM_PROMOTE, "unhealthy again", &error), BATON_OK);
    ck_assert(!s.memory.forced);
    fixture_end(&s);
}

TEST(a_node_that_can_not_be_reached_takes_nothing_not_even_by_force)
{
    struct baton_error error;

    fixture_begin(&s, 2);
    s.memory.seq_max = 1;
    s.memory.epoch = 3;
    s.memory.owner = 0;
    fixture_set_running(&s, 0, true);
    s.node[1].up = false; /* its probes are fine, but ssh is down from the start */
    fixture_boot(&s);
    fixture_pass(&s, 12000);
    ck_assert_int_eq(s.group->node[1].state, FSM_UNKNOWN);
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_FAILOVER, 1, false, NULL, &error), BATON_REFUSED);
    ck_assert_str_eq(error.text, "server02 can't be reached: ssh: no answer");
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_FAILOVER, 1, true, "I know", &error), BATON_REFUSED);
    ck_assert(fixture_serves(&s, 0));
    fixture_end(&s);
}

/* ---- pause ---- */

TEST_EACH(a_reason_that_is_cut_ends_with_a_whole_letter, 2)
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
    strcpy(whole, s.group->paused_why);
    text_mend(whole);
    ck_assert_str_eq(s.group->paused_why, whole);
    ck_assert_uint_ge(strlen(whole), GROUP_TEXT_MAX - 2);
    fixture_end(&s);
}

TEST(a_paused_group_observes_and_makes_no_move)
{
    struct baton_error error;

    fixture_normal(&s, 2);
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_PAUSE, GROUP_NOBODY, false, "patch day", &error), BATON_OK);
    owner_fails("smtp failed 3/3");
    ck_traced("server01 Active → Degraded: smtp failed 3/3");
    ck_assert_int_eq(fixture_propose(&s, 1, FSM_PROMOTE, "unhealthy", &error), BATON_REFUSED);
    ck_assert_str_eq(error.text, "the group is paused: pause by root: patch day");
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_FAILOVER, 1, false, NULL, &error), BATON_REFUSED);
    fixture_set_running(&s, 0, false); /* by hand */
    fixture_pass(&s, 20000);
    ck_assert(fixture_stopped(&s, 0) && fixture_stopped(&s, 1));
    fixture_end(&s);
}

static void move_by_hand_in_a_pause(void)
{
    struct baton_error error;

    fixture_normal(&s, 2);
    fixture_command(&s, GROUP_CMD_PAUSE, GROUP_NOBODY, false, "by hand", &error);
    fixture_set_running(&s, 0, false);
    fixture_set_running(&s, 1, true); /* moved by hand */
    fixture_pass(&s, 10000);
    ck_traced("[unexpected-instance] server02 runs an unexpected instance: paused");
}

TEST(after_a_pause_the_group_is_looked_at_afresh)
{
    struct baton_error error;

    move_by_hand_in_a_pause();
    ck_assert_msg(fixture_serves(&s, 1), "what the operator started was stopped");
    s.trace[0] = '\0';
    fixture_command(&s, GROUP_CMD_RESUME, GROUP_NOBODY, false, NULL, &error);
    fixture_pass(&s, 5000);
    ck_traced("server02 Unknown → Active: only this server runs the service");
    ck_assert_int_eq(s.group->owner, 1);
    ck_assert_int_eq(s.group->epoch, 2);
    fixture_end(&s);
}

TEST(after_a_pause_who_was_seen_serving_last_is_the_owner_though_it_is_out_of_sight)
{
    struct baton_error error;

    move_by_hand_in_a_pause();
    s.node[1].up = false; /* the line to it breaks */
    fixture_command(&s, GROUP_CMD_RESUME, GROUP_NOBODY, false, NULL, &error);
    fixture_pass(&s, 60000);
    ck_traced("[blocked] server02 is not confirmed stopped: ssh: no answer");
    ck_assert(fixture_stopped(&s, 0));
    s.node[1].up = true;
    fixture_pass(&s, 5000);
    ck_assert_int_eq(s.group->owner, 1);
    ck_assert_int_eq(s.group->node[1].state, FSM_ACTIVE);
    fixture_end(&s);
}

TEST(after_a_pause_nobody_is_started_beside_one_that_cannot_be_seen)
{
    struct baton_error error;

    fixture_normal(&s, 2);
    fixture_command(&s, GROUP_CMD_PAUSE, GROUP_NOBODY, false, "by hand", &error);
    fixture_set_running(&s, 0, false);
    s.node[1].up = false; /* its login does not work any more */
    fixture_pass(&s, 5000);
    fixture_set_running(&s, 1, true); /* moved by hand */
    fixture_pass(&s, 5000);
    fixture_command(&s, GROUP_CMD_RESUME, GROUP_NOBODY, false, NULL, &error);
    fixture_pass(&s, 60000);
    ck_traced("[blocked] server02 is not confirmed stopped: ssh: no answer");
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_UNCONFIRMED);
    ck_assert(fixture_stopped(&s, 0));
    fixture_boot(&s); /* which changes nothing of that */
    fixture_pass(&s, 60000);
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_UNCONFIRMED);
    ck_assert(fixture_stopped(&s, 0));
    s.node[1].up = true;
    fixture_pass(&s, 5000);
    ck_traced("server02 Unknown → Active: only this server runs the service");
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_NONE);
    fixture_end(&s);
}

TEST(after_a_pause_with_neither_in_sight_it_stays_where_it_was_moved_to)
{
    struct baton_error error;

    move_by_hand_in_a_pause();
    s.node[0].up = s.node[1].up = false;
    fixture_command(&s, GROUP_CMD_RESUME, GROUP_NOBODY, false, NULL, &error);
    fixture_pass(&s, 30000);
    s.node[1].up = true;
    fixture_pass(&s, 10000);
    ck_assert(fixture_serves(&s, 1));
    s.node[0].up = true;
    fixture_pass(&s, 10000);
    ck_assert(fixture_serves(&s, 1) && fixture_stopped(&s, 0));
    ck_assert_int_eq(s.group->node[1].state, FSM_ACTIVE);
    fixture_end(&s);
}

TEST_EACH(after_a_pause_who_was_fenced_or_confirmed_out_before_did_not_serve_last, 2)
{
    struct baton_error error;

    fixture_normal(&s, 2);
    s.node[0].up = false;
    fixture_set_running(&s, 0, false); /* it dies */
    owner_fails("ssh failed 3/3");
    fixture_pass(&s, 5000);
    if (_i == 0) {
        fixture_command(&s, GROUP_CMD_CONFIRM_STOPPED, 0, false, "pulled the plug", &error);
    } else {
        s.group->rules.n_fences = 1;
    }
    fixture_propose(&s, 1, FSM_PROMOTE, "server01 unhealthy", &error);
    fixture_pass(&s, 5000);
    ck_assert_int_eq(s.group->owner, 1);
    s.group->rules.n_fences = 0;
    fixture_command(&s, GROUP_CMD_PAUSE, GROUP_NOBODY, false, "by hand", &error);
    fixture_set_running(&s, 1, false);
    fixture_pass(&s, 5000);
    fixture_command(&s, GROUP_CMD_RESUME, GROUP_NOBODY, false, NULL, &error);
    fixture_pass(&s, 30000);
    ck_assert_int_ne(s.group->owner, 0);
    ck_traced("[blocked] server01 is not confirmed stopped");
    fixture_end(&s);
}

TEST(a_move_that_is_cancelled_in_a_pause_gives_the_service_back)
{
    struct baton_error error;

    fixture_normal(&s, 2);
    fixture_command(&s, GROUP_CMD_FAILOVER, 1, false, NULL, &error);
    fixture_pass(&s, 150); /* a part is stopped */
    fixture_command(&s, GROUP_CMD_PAUSE, GROUP_NOBODY, false, "wait", &error);
    s.node[0].answer_lost = true;
    fixture_pass(&s, 1000);
    ck_traced("[cancelled]");
    ck_assert(!fixture_serves(&s, 0));
    s.node[0].answer_lost = false;
    fixture_pass(&s, 15000);
    ck_assert_msg(fixture_serves(&s, 0), "%s", s.trace);
    fixture_set_running(&s, 0, false); /* by hand */
    fixture_pass(&s, 60000);
    ck_assert(fixture_stopped(&s, 0));
    fixture_end(&s);
}

TEST(a_pause_survives_a_restart)
{
    struct baton_error error;

    fixture_normal(&s, 2);
    fixture_command(&s, GROUP_CMD_PAUSE, GROUP_NOBODY, false, "patch day", &error);
    fixture_set_running(&s, 0, false);
    fixture_boot(&s);
    fixture_pass(&s, 30000);
    ck_assert(s.group->paused);
    ck_assert(fixture_stopped(&s, 0) && fixture_stopped(&s, 1));
    fixture_end(&s);
}

/* ---- rogues and an owner that does not serve ---- */

TEST(a_rogue_is_stopped_at_once_whatever_the_policy_says)
{
    fixture_normal(&s, 2);
    fixture_set_running(&s, 1, true); /* somebody started it by hand */
    s.steps_in_trace = true;
    fixture_pass(&s, 4000);
    ck_assert_int_eq(fixture_count(&s, "[unexpected-instance] server02"), 1);
    fixture_expect_steps(&s, "stop address 2, stop mail 2, status 2");
    ck_assert(fixture_serves(&s, 0) && fixture_stopped(&s, 1));
    s.two_served = 0; /* until Baton saw it */
    fixture_end(&s);
}

TEST(a_rogue_that_comes_back_is_stopped_at_once_again)
{
    fixture_normal(&s, 2);
    fixture_set_running(&s, 1, true);
    fixture_pass(&s, 4000);
    ck_assert(fixture_stopped(&s, 1));
    fixture_set_running(&s, 1, true); /* another program starts it again and again */
    fixture_pass(&s, 3000);
    ck_assert(fixture_stopped(&s, 1));
    s.two_served = 0;
    fixture_end(&s);
}

TEST(in_a_pause_a_rogue_is_stopped_only_where_the_owner_serves_too)
{
    struct baton_error error;

    fixture_normal(&s, 2);
    fixture_command(&s, GROUP_CMD_PAUSE, GROUP_NOBODY, false, "by hand", &error);
    fixture_set_running(&s, 1, true); /* a mistake: server01 still serves */
    fixture_pass(&s, 4000);
    ck_assert(fixture_serves(&s, 0) && fixture_stopped(&s, 1));
    s.two_served = 0;
    fixture_end(&s);
}

TEST(a_rogue_that_cannot_be_stopped_is_an_alert_and_a_hold)
{
    fixture_normal(&s, 2);
    fixture_set_running(&s, 1, true);
    s.node[1].stop_lies = true;
    fixture_pass(&s, 6000);
    ck_traced("[blocked] server02 is not confirmed stopped: it serves. Baton keeps trying");
    s.two_served = 0;
    fixture_end(&s);
}

TEST(a_owner_that_does_not_serve_is_started_again_where_it_is)
{
    fixture_normal(&s, 2);
    s.steps_in_trace = true;
    fixture_set_running(&s, 0, false); /* somebody removed the address */
    fixture_pass(&s, 8000);
    fixture_expect(
        &s, "server01 Active → Degraded: it owns the group but does not serve: it is stopped\n"
            "[remediation] restore on server01 begins: server01 does not serve: it is stopped\n"
            "  start mail on server01\n"
            "  start address on server01\n"
            "[remediation] server01: restore done in 200 ms\n"
            "server01 Degraded → Active: all well\n");
    fixture_end(&s);
}

TEST(a_owner_that_was_restored_is_fit_at_once_and_not_failed_over_from)
{
    struct baton_error error;

    fixture_normal(&s, 2);
    fixture_set_running(&s, 0, false); /* somebody removed the address */
    fixture_until(&s, s.group->move.kind == GROUP_MOVE_RESTORE);
    fixture_until(&s, s.group->move.kind != GROUP_MOVE_RESTORE);
    ck_assert_int_eq(s.group->node[0].state, FSM_ACTIVE);
    ck_assert_int_eq(
        fixture_propose(&s, 1, FSM_PROMOTE, "unhealthy for 0 s", &error), BATON_REFUSED);
    fixture_end(&s);
}

TEST(where_a_restore_fails_the_next_server_is_started)
{
    fixture_normal(&s, 2);
    fixture_set_running(&s, 0, false);
    s.node[0].start_fails = true;
    fixture_pass(&s, 15000);
    ck_traced("restore failed");
    ck_assert_int_eq(s.group->owner, 1);
    fixture_end(&s);
}

/* A fault that is the same on all servers: whoever can start first is found, however long it
 * lasted. */
TEST(while_nobody_can_start_it_all_are_tried_again_and_again)
{
    int minutes;

    for (minutes = 1; minutes < 100; minutes *= 7) {
        fixture_normal(&s, 3);
        fixture_set_running(&s, 0, false);
        s.node[0].start_fails = s.node[1].start_fails = s.node[2].start_fails = true;
        fixture_pass(&s, minutes * 60000);
        ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_NONE);
        s.node[2].start_fails = false;
        fixture_pass(&s, 125000);
        ck_assert_msg(fixture_serves(&s, 2), "%s", s.trace);
        fixture_end(&s);
    }
}

TEST(a_remediation_is_tried_so_often_and_no_more)
{
    struct group_event ev = {.kind = GROUP_EV_REMEDIATION};
    struct baton_error error;
    int i;

    fixture_normal(&s, 2);
    owner_fails("smtp failed 3/3");
    for (i = 0; i < 2; i++) {
        ev.u.remediation.node = ev.u.remediation.remediation = 0;
        ev.u.remediation.why = "smtp failed";
        ck_assert_int_eq(fixture_feed(&s, &ev, &error), BATON_OK);
        ck_assert_int_eq(fixture_propose(&s, 1, FSM_PROMOTE, "unhealthy", &error), BATON_REFUSED);
        ck_assert_str_eq(error.text, "the operation \"repair\" on server01 is under way");
        fixture_pass(&s, 1000);
    }
    ck_assert_int_eq(fixture_feed(&s, &ev, &error), BATON_REFUSED);
    ck_assert_str_eq(error.text, "restart was tried 2 times on server01 within 60 s");
    ck_assert_int_eq(fixture_propose(&s, 1, FSM_PROMOTE, "unhealthy", &error), BATON_OK);
    fixture_end(&s);
}

TEST(nothing_is_restarted_in_place_while_another_server_may_serve_unseen)
{
    struct group_event remediation = {
        .kind = GROUP_EV_REMEDIATION, .u.remediation.why = "smtp failed"};
    struct baton_error error;

    fixture_normal(&s, 2);
    fixture_set_running(&s, 1, true);
    s.node[1].stop_fails = true;
    fixture_pass(&s, 9000);
    s.node[1].up = false;
    fixture_pass(&s, 9000);
    fixture_set_running(&s, 0, false);
    fixture_pass(&s, 2000);
    owner_fails("smtp failed 3/3");
    ck_assert_int_eq(fixture_feed(&s, &remediation, &error), BATON_REFUSED);
    ck_assert_str_eq(
        error.text, "an unreachable server may run the service; it must answer again, or you "
                    "confirm it stopped");
    s.two_served = 0; /* that was done by hand */
    fixture_end(&s);
}

TEST(each_step_is_recorded_with_the_row_that_ordered_it)
{
    struct group_event remediation = {
        .kind = GROUP_EV_REMEDIATION, .u.remediation.why = "smtp failed"};

    fixture_normal(&s, 2);
    owner_fails("smtp failed 3/3");
    ck_assert_int_eq(fixture_feed(&s, &remediation, NULL), BATON_OK);
    ck_assert_int_eq(group_decision(s.group)->id, 42);
    fixture_pass(&s, 1000);
    ck_assert_int_eq(fixture_propose(&s, 1, FSM_PROMOTE, "unhealthy", NULL), BATON_OK);
    fixture_pass(&s, 2000);
    ck_assert_str_eq(s.rows, " 42 46 46 46 80 80 80");
    fixture_end(&s);
}

/* ---- probes ---- */

TEST(what_had_failed_before_a_restore_says_nothing_after_it)
{
    const struct group_node *n;

    fixture_normal(&s, 2);
    n = &s.group->node[0];
    fixture_observe(&s, 0, 0, GROUP_FAIL, s.rules.probe[0].fall);
    ck_assert_int_eq(n->health[0].status, GROUP_FAIL);
    owner_fails("smtp failed 3/3");
    fixture_set_running(&s, 0, false);
    fixture_verdict(&s, 1, GROUP_NO, "smtp failed 3/3");
    fixture_pass(&s, 35000);
    ck_assert(fixture_serves(&s, 0));
    ck_assert_int_eq(n->health[0].status, GROUP_UNKNOWN);
    ck_assert_int_eq(n->healthy, GROUP_UNSURE);
    fixture_end(&s);
}

TEST(rise_and_fall_count_runs_and_unknown_is_not_failed)
{
    const struct group_health *smtp;

    fixture_normal(&s, 2);
    smtp = &s.group->node[0].health[0];
    ck_assert_int_eq(smtp->status, GROUP_UNKNOWN);
    fixture_observe(&s, 0, 0, GROUP_OK, 1);
    ck_assert_int_eq(smtp->status, GROUP_UNKNOWN);
    fixture_observe(&s, 0, 0, GROUP_OK, 1);
    ck_assert_int_eq(smtp->status, GROUP_OK);
    fixture_observe(&s, 0, 0, GROUP_FAIL, 2);
    fixture_observe(&s, 0, 0, GROUP_UNKNOWN, 1); /* breaks the run */
    fixture_observe(&s, 0, 0, GROUP_FAIL, 2);
    ck_assert_int_eq(smtp->status, GROUP_OK);
    fixture_observe(&s, 0, 0, GROUP_FAIL, 1);
    ck_assert_int_eq(smtp->status, GROUP_FAIL);
    fixture_observe(&s, 0, 0, GROUP_UNKNOWN, 2);
    ck_assert_int_eq(smtp->status, GROUP_FAIL);
    fixture_observe(&s, 0, 0, GROUP_UNKNOWN, 1);
    ck_assert_int_eq(smtp->status, GROUP_UNKNOWN);
    fixture_end(&s);
}

TEST(an_answer_that_was_waited_for_with_patience_fails_at_once)
{
    struct group_event ev = {.kind = GROUP_EV_OBSERVED};

    fixture_normal(&s, 2);
    s.group->rules.probe[0].patience_ms = 30000;
    fixture_observe(&s, 0, 0, GROUP_OK, 2);
    ev.u.observed.outcome = GROUP_FAIL;
    ev.u.observed.detail = "no greeting";
    ev.u.observed.latency_us = 29999999;
    fixture_feed(&s, &ev, NULL);
    ck_assert_int_eq(s.group->node[0].health[0].status, GROUP_OK);
    ev.u.observed.latency_us = 30000000;
    fixture_feed(&s, &ev, NULL);
    ck_assert_int_eq(s.group->node[0].health[0].status, GROUP_FAIL);
    fixture_end(&s);
}

TEST(a_heartbeat_that_was_never_heard_is_not_known)
{
    const struct group_health *alive;

    fixture_normal(&s, 2);
    s.group->rules.probe[0].heartbeat = true;
    alive = &s.group->node[0].health[0];
    fixture_observe(&s, 0, 0, GROUP_FAIL, 6);
    ck_assert_int_eq(alive->status, GROUP_UNKNOWN);
    fixture_observe(&s, 0, 0, GROUP_OK, 2);
    ck_assert_int_eq(alive->status, GROUP_OK);
    fixture_observe(&s, 0, 0, GROUP_FAIL, 3);
    ck_assert_int_eq(alive->status, GROUP_FAIL);
    fixture_end(&s);
}

TEST(a_missed_heartbeat_says_nothing_of_a_node_that_answers)
{
    const struct group_health *alive;
    int i;

    fixture_normal(&s, 2);
    s.group->rules.probe[0].heartbeat = true;
    s.group->rules.probe[1].answers = true;
    alive = &s.group->node[0].health[0];
    fixture_observe(&s, 0, 0, GROUP_OK, 2);
    fixture_observe(&s, 0, 1, GROUP_OK, 1); /* before the first miss: no sign of life after it */
    fixture_observe(&s, 0, 0, GROUP_FAIL, 3);
    ck_assert_int_eq(alive->status, GROUP_FAIL);
    fixture_observe(&s, 0, 0, GROUP_OK, 2);
    fixture_observe(&s, 0, 0, GROUP_FAIL, 1);
    fixture_observe(&s, 0, 1, GROUP_OK, 1);
    for (i = 0; i < 6; i++) {
        fixture_observe(&s, 0, 0, GROUP_FAIL, 1);
        ck_assert_int_ne(alive->status, GROUP_FAIL);
    }
    ck_assert_int_eq(alive->status, GROUP_UNKNOWN);
    fixture_observe(&s, 0, 0, GROUP_OK, 2);
    fixture_observe(&s, 0, 0, GROUP_FAIL, 3);
    ck_assert_int_eq(alive->status, GROUP_FAIL);
    fixture_end(&s);
}

TEST(what_was_seen_before_this_process_stood_still_does_not_count)
{
    struct group_event awoke = {.kind = GROUP_EV_AWOKE};
    const struct group_node *server01;

    fixture_normal(&s, 2);
    s.group->rules.probe[1].external = true;
    s.group->node[0].health[1].status = GROUP_OK;
    server01 = &s.group->node[0];
    fixture_observe(&s, 0, 0, GROUP_OK, 2);
    fixture_observe(&s, 0, 0, GROUP_FAIL, 2);
    s.now_ms += 12000;
    awoke.u.awoke.stalled_ms = 12000;
    fixture_feed(&s, &awoke, NULL);
    ck_traced("[stale] this machine stood still for 12 s: what it knew is out of date, so all "
              "servers are probed again");
    ck_assert_int_eq(server01->healthy, GROUP_UNSURE);
    ck_assert_int_eq(s.group->node[1].healthy, GROUP_UNSURE);
    fixture_observe(&s, 0, 0, GROUP_FAIL, 1);
    ck_assert_int_eq(server01->health[0].status, GROUP_UNKNOWN);
    ck_assert_int_eq(server01->health[0].run, 1);
    ck_assert_int_eq(server01->health[1].status, GROUP_OK); /* it was told, and that stands */
    ck_assert_int_eq(server01->state, FSM_ACTIVE);
    fixture_end(&s);
}

TEST(a_owner_whose_probe_is_about_to_fail_is_left_to_the_policy)
{
    fixture_normal(&s, 2);
    fixture_observe(&s, 0, 0, GROUP_OK, 2);
    fixture_set_running(&s, 0, false);
    fixture_observe(&s, 0, 0, GROUP_FAIL, 1);
    fixture_pass(&s, 9000);
    fixture_expect(&s, ""); /* not yet: whether that counts is known when the next ones are in */
    fixture_observe(&s, 0, 0, GROUP_FAIL, 2);
    fixture_expect(&s, "");
    owner_fails("smtp failed 3/3");
    fixture_pass(&s, 2000);
    fixture_expect(&s, "server01 Active → Degraded: smtp failed 3/3\n");
    fixture_end(&s);
    fixture_normal(&s, 2);
    fixture_observe(&s, 0, 0, GROUP_OK, 2);
    fixture_set_running(&s, 0, false);
    fixture_observe(&s, 0, 0, GROUP_FAIL, 1);
    fixture_pass(&s, 9000);
    fixture_observe(&s, 0, 0, GROUP_OK, 1); /* it was nothing */
    fixture_pass(&s, 3000);
    ck_traced("[remediation] restore on server01 begins: server01 does not serve");
    fixture_end(&s);
}

TEST(a_owner_is_not_left_to_the_policy_for_ever)
{
    fixture_normal(&s, 2);
    fixture_observe(&s, 0, 0, GROUP_OK, 2);
    fixture_set_running(&s, 0, false);
    fixture_observe(&s, 0, 0, GROUP_FAIL, 1); /* and is made no more for an hour */
    fixture_pass(&s, 28000);
    fixture_expect(&s, "");
    fixture_pass(&s, 10000);
    ck_traced("[remediation] restore on server01 begins: server01 does not serve");
    ck_assert(fixture_serves(&s, 0));
    fixture_end(&s);
}

TEST(a_probe_of_the_owner_rests_on_the_others_and_begins_anew)
{
    struct baton_error error;

    fixture_normal(&s, 2);
    ck_assert(!s.group->node[0].health[1].resting && s.group->node[1].health[1].resting);
    s.group->node[0].health[1].status = GROUP_FAIL;
    owner_fails("queue failed 1/1");
    fixture_propose(&s, 1, FSM_PROMOTE, "unhealthy", &error);
    fixture_pass(&s, 3000);
    ck_assert(s.group->node[0].health[1].resting && !s.group->node[1].health[1].resting);
    ck_assert_int_eq(s.group->node[0].health[1].status, GROUP_UNKNOWN);
    fixture_end(&s);
}

TEST(a_probe_of_the_owner_still_rests_on_a_standby_that_was_confirmed_out)
{
    fixture_normal(&s, 2);
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_CONFIRM_STOPPED, 1, false, "it is off", NULL), BATON_OK);
    ck_assert(s.group->node[1].health[1].resting);
    fixture_end(&s);
}

/* ---- journal, restarts, invariants ---- */

TEST(a_full_disk_under_the_journal_moves_nothing_and_is_over_when_there_is_room)
{
    struct baton_error error;

    fixture_normal(&s, 2);
    s.steps_in_trace = true;
    s.journal_full = true;
    owner_fails("smtp failed 3/3");
    ck_traced(
        "[blocked] the journal can't be written, so nothing is moved: no space left on device");
    ck_assert_int_eq(fixture_propose(&s, 1, FSM_PROMOTE, "unhealthy", &error), BATON_REFUSED);
    fixture_pass(&s, 5000);
    ck_assert_msg(!traced("  stop"), "a step ran without a record:\n%s", s.trace);
    ck_assert(fixture_serves(&s, 0));
    s.journal_full = false;
    fixture_verdict(&s, 1, GROUP_NO, "for a record");
    fixture_verdict(&s, 1, GROUP_YES, "well");
    fixture_pass(&s, 3000);
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_NONE);
    ck_assert_int_eq(fixture_propose(&s, 1, FSM_PROMOTE, "unhealthy", &error), BATON_OK);
    fixture_end(&s);
}

TEST(a_disk_that_fills_as_a_failover_begins_cancels_it_untouched)
{
    struct baton_error error;

    fixture_normal(&s, 2);
    owner_fails("smtp failed 3/3");
    s.journal_full = true;
    ck_assert_int_eq(fixture_propose(&s, 1, FSM_PROMOTE, "unhealthy", &error), BATON_OK);
    ck_traced("failover to server02 cancelled: the journal can't be written");
    ck_assert(fixture_serves(&s, 0));
    ck_assert_int_eq(s.group->node[1].state, FSM_STANDBY);
    fixture_end(&s);
}

/* Policy of these stories: promote server02 while server01 is unhealthy, or nobody holds. */
static void insist(int rounds)
{
    int i;

    for (i = 0; i < rounds; i++) {
        fixture_pass(&s, 500);
        if (s.group->node[1].state == FSM_STANDBY && s.group->owner != 1) {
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

        fixture_normal(&s, 2);
        base = s.group->seq;
        s.die_at_record = base + kill_at;
        owner_fails("smtp failed 3/3");
        fixture_propose(&s, 1, FSM_PROMOTE, "unhealthy", NULL);
        fixture_pass(&s, 10000);
        killed = s.dead;
        epoch = s.memory.epoch;
        if (killed) {
            fixture_boot(&s);
        }
        insist(60);
        ck_assert_msg(
            fixture_serves(&s, 1) && fixture_stopped(&s, 0) && s.group->owner == 1 &&
                s.group->node[1].state == FSM_ACTIVE,
            "killed at record %lld: server01 %d, server02 %d, active node %d\n%s",
            (long long)kill_at, fixture_serves(&s, 0), fixture_serves(&s, 1), s.group->owner,
            s.trace);
        ck_assert_int_ge(s.group->epoch, epoch);
        fixture_end(&s);
    }
    ck_assert_int_gt(kill_at, 15);
}

/* Whoever is healthy takes over from nobody, and never do two serve. */
static void ck_one_takes_over(int64_t ms)
{
    int64_t until = s.now_ms + ms;
    int i;

    while (s.now_ms < until) {
        fixture_pass(&s, 500);
        for (i = 0; i < 2 && s.group->owner == GROUP_NOBODY; i++) {
            fixture_propose(&s, i, FSM_PROMOTE, "nobody serves", NULL);
        }
    }
    ck_assert_int_eq(s.two_served, 0);
    ck_assert_int_eq(fixture_serves(&s, 0) + fixture_serves(&s, 1), 1);
    ck_assert_int_eq(s.group->node[s.group->owner].state, FSM_ACTIVE);
}

/* The start was sent, its end was never seen: it may come to it when another node serves. */
TEST(a_start_that_was_lost_sight_of_is_stopped_before_another_node_starts)
{
    fixture_normal(&s, 2);
    s.node[1].start_lost_ms = 7000;
    owner_fails("smtp failed 3/3");
    fixture_propose(&s, 1, FSM_PROMOTE, "unhealthy", NULL);
    fixture_pass(&s, 3000);
    fixture_verdict(&s, 0, GROUP_YES, "well again");
    ck_contains(s.steps, "start mail 2, stop address 2, stop mail 2, status 2, start mail 1");
    ck_one_takes_over(30000);
    fixture_end(&s);
}

TEST(a_start_that_a_killed_daemon_left_behind_is_stopped_too)
{
    fixture_normal(&s, 2);
    owner_fails("smtp failed 3/3");
    fixture_propose(&s, 1, FSM_PROMOTE, "unhealthy", NULL);
    fixture_until(&s, fixture_is_at(&s, GROUP_STEP_START));
    s.node[1].start_lost_ms = 9500;
    fixture_boot(&s);
    s.node[1].start_fails = true; /* "another start is under way" */
    fixture_verdict(&s, 0, GROUP_YES, "well again");
    ck_one_takes_over(30000);
    fixture_end(&s);
}

TEST(an_interrupted_failover_goes_on_after_its_grant)
{
    fixture_normal(&s, 2);
    s.steps_in_trace = true;
    owner_fails("smtp failed 3/3");
    fixture_propose(&s, 1, FSM_PROMOTE, "unhealthy", NULL);
    fixture_until(&s, s.memory.epoch >= 2);
    s.trace[0] = '\0';
    fixture_boot(&s);
    fixture_pass(&s, 4000);
    ck_traced("server02 Unknown → FailingOver: batond was restarted during this move");
    ck_traced("  start address on server02\n"
              "server02 FailingOver → Active");
    ck_assert_int_eq(s.group->epoch, 2);
    fixture_end(&s);
}

TEST(an_interrupted_failback_goes_on_after_its_grant)
{
    on_server02();
    fixture_propose(&s, 0, FSM_RECLAIM, "server01 is well again", NULL);
    fixture_until(&s, s.memory.epoch >= 3);
    s.trace[0] = '\0';
    fixture_boot(&s);
    fixture_pass(&s, 4000);
    ck_traced("server01 Unknown → FailingBack: batond was restarted during this move");
    ck_traced("server01 FailingBack → Active");
    ck_assert_int_eq(s.group->epoch, 3);
    fixture_end(&s);
}

TEST(a_hold_of_the_start_ends_when_all_are_seen_stopped)
{
    fixture_begin(&s, 2);
    s.node[1].up = false;
    fixture_boot(&s);
    fixture_pass(&s, 15000);
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_UNCONFIRMED);
    s.node[1].up = true;
    fixture_pass(&s, 5000);
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_NONE);
    ck_assert_int_eq(s.group->owner, 0);
    fixture_end(&s);
}

TEST(two_that_served_are_stopped_by_hand_and_one_is_started_again)
{
    fixture_begin(&s, 2);
    fixture_set_running(&s, 0, true);
    fixture_set_running(&s, 1, true);
    fixture_boot(&s);
    fixture_pass(&s, 15000);
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_SPLIT_BRAIN);
    fixture_set_running(&s, 0, false);
    fixture_set_running(&s, 1, false);
    fixture_pass(&s, 15000);
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_NONE);
    ck_assert(fixture_serves(&s, 0) && fixture_stopped(&s, 1));
    s.two_served = 0;
    fixture_end(&s);
}

TEST(the_second_fence_is_tried_where_the_first_fails)
{
    fixture_begin(&s, 2);
    s.rules.n_fences = 1;
    s.rules.n_fences = 2;
    s.rules.fence[1] = s.rules.fence[0];
    fixture_set_running(&s, 0, true);
    fixture_boot(&s);
    fixture_pass(&s, 3000);
    s.steps_in_trace = true;
    s.node[0].up = false;
    s.node[0].fence_outcome = GROUP_FAIL;
    owner_fails("smtp failed 3/3");
    fixture_propose(&s, 1, FSM_PROMOTE, "unhealthy", NULL);
    fixture_pass(&s, 60000);
    ck_assert(fixture_stopped(&s, 1));
    ck_contains(s.steps, "fence power 1, status 2, fence power 1");
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_UNCONFIRMED);
    fixture_end(&s);
}

TEST(a_third_node_that_was_started_by_hand_meanwhile_stops_the_grant)
{
    fixture_normal(&s, 3);
    s.step_ms = 400;
    owner_fails("smtp failed 3/3");
    fixture_propose(&s, 1, FSM_PROMOTE, "unhealthy", NULL);
    fixture_set_running(&s, 2, true);
    fixture_pass(&s, 1500);
    ck_assert(fixture_stopped(&s, 1));
    fixture_set_running(&s, 2, false);
    s.two_served = 0; /* that was by hand */
    fixture_end(&s);
}

TEST(a_broken_invariant_freezes_the_group_and_moves_nothing)
{
    struct baton_error error;

    fixture_normal(&s, 2);
    s.group->node[1].state = FSM_ACTIVE; /* a bug */
    fixture_pass(&s, 2000);
    ck_traced("[blocked] invariant 1 is broken: a node is Active without the baton");
    owner_fails("smtp failed 3/3");
    ck_assert_int_eq(fixture_propose(&s, 1, FSM_PROMOTE, "unhealthy", &error), BATON_REFUSED);
    ck_assert(strstr(error.text, "on hold (frozen)") != NULL);
    ck_assert_int_eq(fixture_command(&s, GROUP_CMD_FAILOVER, 1, false, "x", &error), BATON_REFUSED);
    ck_assert(fixture_serves(&s, 0) && fixture_stopped(&s, 1));
    fixture_end(&s);
}

TEST(a_frozen_group_stays_frozen_when_the_journal_fails_and_recovers)
{
    struct group_event failed = {.kind = GROUP_EV_UNRECORDED};
    struct group_event written = {.kind = GROUP_EV_RECORDED};

    fixture_normal(&s, 2);
    s.group->node[1].state = FSM_ACTIVE; /* a bug */
    fixture_pass(&s, 2000);
    s.group->node[1].state = FSM_STANDBY; /* what broke it is no more to be seen */
    failed.u.recorded.why = "no space left on device";
    written.u.recorded.seq = s.group->seq;
    fixture_feed(&s, &failed, NULL);
    fixture_feed(&s, &written, NULL);
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_FROZEN);
    fixture_end(&s);
}

TEST(a_grant_whose_record_waits_for_the_disk_is_given_once_and_goes_on)
{
    fixture_begin(&s, 2);
    s.journal_full = true;
    fixture_boot(&s);
    fixture_pass(&s, 20000);
    ck_assert(fixture_stopped(&s, 0));
    s.journal_full = false;
    fixture_pass(&s, 5000);
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_NONE);
    ck_assert_int_eq(s.group->epoch, 1);
    ck_assert(fixture_serves(&s, 0));
    fixture_end(&s);
}

static bool only_one_serves(void)
{
    return s.made_two == 0 && fixture_serves(&s, 0) != fixture_serves(&s, 1);
}

TEST(a_node_started_by_hand_while_the_grant_is_written_is_not_joined)
{
    fixture_normal(&s, 2);
    owner_fails("smtp failed 3/3");
    s.write_ms = 5000;
    fixture_propose(&s, 1, FSM_PROMOTE, "unhealthy", NULL);
    fixture_until(&s, s.group->owner == 1);
    fixture_set_running(&s, 0, true);
    s.node[0].stop_fails = true;
    fixture_pass(&s, 3000);
    s.write_ms = 0;
    fixture_pass(&s, 40000);
    ck_assert_msg(only_one_serves(), "%s", s.trace);
    ck_assert_int_ne(s.group->blocked, GROUP_BLOCKED_FROZEN);
    fixture_end(&s);
}

TEST(an_interrupted_handover_does_not_join_one_that_was_started_meanwhile)
{
    fixture_normal(&s, 2);
    owner_fails("smtp failed 3/3");
    fixture_propose(&s, 1, FSM_PROMOTE, "unhealthy", NULL);
    fixture_until(&s, s.memory.epoch >= 2);
    fixture_set_running(&s, 0, true); /* it started with its machine */
    fixture_boot(&s);
    fixture_pass(&s, 20000);
    ck_assert_msg(only_one_serves(), "%s", s.trace);
    ck_assert_int_eq(s.two_served, 0);
    ck_assert_int_eq(s.group->epoch, 3);
    fixture_end(&s);
}

TEST(a_stray_that_is_adopted_takes_the_next_epoch)
{
    struct baton_error error;

    fixture_normal(&s, 2);
    fixture_boot(&s); /* so that the record names server01 */
    fixture_pass(&s, 3000);
    share_is_on(0);
    fixture_verdict(&s, 1, GROUP_NO, "share failed 3/3");
    s.node[0].up = false;
    fixture_set_running(&s, 0, false);
    fixture_pass(&s, 3000);
    fixture_command(&s, GROUP_CMD_CONFIRM_STOPPED, 0, false, "plug pulled", &error);
    s.node[0].up = true;
    fixture_set_running(&s, 0, true);
    fixture_pass(&s, 3000);
    ck_assert_int_eq(s.group->owner, 0);
    ck_assert_int_eq(s.group->epoch, 2);
    ck_assert_int_eq(s.memory.owner, 0);
    fixture_end(&s);
}

TEST(more_moves_than_the_limit_do_not_freeze_what_an_operator_wants)
{
    struct baton_error error;
    int i;

    fixture_normal(&s, 2);
    for (i = 0; i < 5; i++) { /* as a restart may remember */
        s.group->move_ms[s.group->n_moves++] = s.now_ms;
    }
    ck_assert_int_eq(fixture_command(&s, GROUP_CMD_FAILOVER, 1, false, NULL, &error), BATON_OK);
    fixture_pass(&s, 3000);
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_NONE);
    ck_assert_int_eq(s.group->owner, 1);
    fixture_end(&s);
}

TEST(what_an_operator_moves_counts_for_no_limit_after_a_restart_either)
{
    struct baton_error error;
    int i;

    fixture_normal(&s, 2);
    for (i = 0; i < 4; i++) {
        owner_fails("smtp failed 3/3"); /* so that it is a failover */
        fixture_verdict(&s, 1, i % 2 == 0 ? GROUP_YES : GROUP_NO, "so be it");
        fixture_verdict(&s, 0, i % 2 == 0 ? GROUP_NO : GROUP_YES, "so be it");
        ck_assert_int_eq(
            fixture_command(&s, GROUP_CMD_FAILOVER, (i + 1) % 2, false, NULL, &error), BATON_OK);
        fixture_pass(&s, 3000);
    }
    ck_assert_int_eq(s.group->owner, 0);
    ck_assert_int_eq(s.group->n_moves, 0);
    fixture_boot(&s);
    ck_assert_int_eq(s.group->n_moves, 0);
    fixture_end(&s);
}

TEST(moves_that_an_operator_set_aside_are_so_after_a_restart)
{
    struct baton_error error;

    fixture_normal(&s, 2);
    ck_assert_int_eq(leave_owner(&error), BATON_OK);
    ck_assert_int_eq(leave_owner(&error), BATON_OK);
    ck_assert_int_eq(leave_owner(&error), BATON_OK);
    fixture_boot(&s);
    ck_assert_int_eq(s.group->n_moves, 3);
    fixture_pass(&s, 5000);
    ck_assert_int_eq(leave_owner(&error), BATON_REFUSED);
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
    s.memory.paused = true;
    s.memory.epoch = 3;
    s.memory.owner = 0;
    s.node[0].up = false;
    fixture_boot(&s);
    fixture_pass(&s, 1000);
    fixture_command(&s, GROUP_CMD_RESUME, GROUP_NOBODY, false, NULL, &error);
    fixture_pass(&s, 15000);
    ck_assert_int_eq(s.group->owner, 0);
    ck_assert_int_eq(s.group->epoch, 3);
    fixture_end(&s);
}

TEST(a_handover_that_is_set_aside_by_a_resume_is_over_for_the_next_restart_too)
{
    struct baton_error error;

    fixture_begin(&s, 2);
    s.setup.fencing_tokens = true; /* the nodes are asked first, so nothing is decided yet */
    s.memory = (struct group_memory){.seq_max = 1, .paused = true, .epoch = 3};
    s.memory.open.id = s.memory.move_id_max = 7;
    s.memory.open.kind = GROUP_MOVE_FAILOVER;
    fixture_set_running(&s, 0, true);
    fixture_boot(&s);
    fixture_pass(&s, 1000);
    fixture_command(&s, GROUP_CMD_RESUME, GROUP_NOBODY, false, NULL, &error);
    fixture_pass(&s, 15000);
    ck_assert_int_eq(s.group->node[0].state, FSM_ACTIVE);
    ck_assert_int_eq(s.memory.open.kind, GROUP_MOVE_NONE);
    fixture_end(&s);
}

TEST(a_grant_with_a_node_that_is_not_out_is_caught)
{
    struct baton_error error;

    fixture_normal(&s, 2);
    owner_fails("smtp failed 3/3");
    fixture_propose(&s, 1, FSM_PROMOTE, "unhealthy", &error);
    s.group->checked_epoch = 5; /* as if a higher epoch had been granted before */
    fixture_pass(&s, 3000);
    ck_traced("invariant 3 is broken");
    ck_assert(fixture_stopped(&s, 1));
    fixture_end(&s);
}

TEST(a_hold_is_told_once_though_its_reason_comes_in_other_words)
{
    static const char *const lines[] = {"mail.lua:7: no such host", "mail.lua:9: no field"};
    static const char *const looks[] = {"ssh: no route to host", "ssh: connection timed out"};
    struct group_event ev = {.kind = GROUP_EV_POLICY_BROKEN};
    int i;

    fixture_normal(&s, 2);
    for (i = 0; i < 10; i++) {
        ev.u.policy_broken.why = lines[i % 2];
        fixture_feed(&s, &ev, NULL);
    }
    ck_assert_int_eq(fixture_count(&s, "[blocked]"), 1);
    ck_assert_str_eq(s.group->blocked_why, lines[1]);
    fixture_end(&s);
    fixture_begin(&s, 2);
    s.node[1].up = false;
    fixture_boot(&s);
    fixture_pass(&s, 15000);
    for (i = 0; i < 10; i++) {
        ev = (struct group_event){.kind = GROUP_EV_STATUS};
        ev.u.status.node = 1;
        ev.u.status.began_ms = s.now_ms;
        ev.u.status.detail = looks[i % 2];
        fixture_feed(&s, &ev, NULL);
    }
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_UNCONFIRMED);
    ck_assert_int_eq(fixture_count(&s, "[blocked]"), 1);
    fixture_end(&s);
}

TEST(what_an_operator_can_do_about_a_hold_is_never_cut_off)
{
    static const char way[] = "Then: baton confirm-stopped mail server02 --reason \"how I know\"";
    struct group_event ev = {.kind = GROUP_EV_STATUS};
    const char *end;

    fixture_begin(&s, 2);
    s.node[1].up = false;
    fixture_boot(&s);
    fixture_pass(&s, 10000);
    ev.u.status.node = 1;
    ev.u.status.began_ms = s.now_ms;
    ev.u.status.detail =
        "ssh: baton@server02.example.com: Permission denied (publickey,keyboard-interactive); the "
        "host key has changed, and is not in known_hosts";
    fixture_feed(&s, &ev, NULL);
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_UNCONFIRMED);
    end = strstr(s.group->blocked_why, "Then:");
    ck_assert_msg(end != NULL && strcmp(end, way) == 0, "%s", s.group->blocked_why);
    fixture_end(&s);
}

TEST(a_broken_policy_holds_the_group_until_other_rules_come)
{
    struct group_event ev = {.kind = GROUP_EV_POLICY_BROKEN};
    struct baton_error error;

    fixture_normal(&s, 2);
    ev.u.policy_broken.why = "mail.lua:7: 1000000 instructions are used up";
    fixture_feed(&s, &ev, NULL);
    ck_traced("[blocked] mail.lua:7: 1000000 instructions are used up");
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_FAILOVER, 1, false, NULL, &error), BATON_REFUSED);
    ck_assert_int_eq(group_set_rules(s.group, &s.rules, &error), BATON_OK);
    ck_assert_int_eq(fixture_command(&s, GROUP_CMD_FAILOVER, 1, false, NULL, &error), BATON_OK);
    ck_traced("[resumed] hold \"policy\" ends: another policy was loaded");
    fixture_pass(&s, 50);
    ck_assert_int_eq(group_set_rules(s.group, &s.rules, &error), BATON_REFUSED);
    ck_assert_str_eq(error.text, "group mail: a move is under way: reload when it is over");
    fixture_pass(&s, 3000);
    ck_assert_int_eq(s.group->owner, 1);
    fixture_end(&s);
}

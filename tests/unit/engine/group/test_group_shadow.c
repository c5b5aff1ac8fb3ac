/* Stories of a group in shadow, whose service something else moves: what it would have done
 * is told once, nothing is done, and it follows what happens. */
#include "fixtures/simulated/group_fixture.h"
#include "unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static struct group_fixture s;

static bool traced(const char *part)
{
    return strstr(s.trace, part) != NULL;
}

/* server01 serves, and epoch 7 is known. */
static void begin(int n_nodes)
{
    fixture_begin(&s, n_nodes);
    s.setup.shadow = true;
    s.steps_in_trace = true;
    s.memory.seq_max = 1;
    s.memory.epoch = 7;
    s.memory.owner = 0;
    fixture_set_running(&s, 0, true);
    fixture_boot(&s);
    fixture_pass(&s, 3000);
    ck_assert_int_eq(s.group->node[0].state, FSM_ACTIVE);
    ck_assert_int_eq(s.group->node[1].state, FSM_STANDBY);
    s.trace[0] = '\0';
}

static enum baton_err want_failover(int node)
{
    struct baton_error error;

    return fixture_propose(
        &s, node, FSM_PROMOTE, "server01 unhealthy for 6 s: smtp failed 3/3", &error);
}

TEST(a_failover_ends_at_its_first_step_and_is_told_once)
{
    begin(2);
    ck_assert_int_eq(s.group->would->target, GROUP_NOBODY);
    fixture_verdict(&s, 0, GROUP_NO, "smtp failed 3/3");
    ck_assert_int_eq(want_failover(1), BATON_OK);
    fixture_pass(&s, 1000);
    ck_assert_int_eq(want_failover(1), BATON_REFUSED);
    fixture_pass(&s, 60000);
    ck_assert_int_eq(want_failover(1), BATON_REFUSED);
    fixture_expect(
        &s,
        "server01 Active → Degraded: smtp failed 3/3\n"
        "  stop address on server01\n"
        "[shadowed] would have failed over from server01 to server02, epoch 8: server01 unhealthy "
        "for 6 s: smtp failed 3/3\n");
    ck_assert(fixture_serves(&s, 0) && fixture_stopped(&s, 1));
    ck_assert_int_eq(s.group->epoch, 7);
    ck_assert_int_eq(s.group->owner, 0);
    ck_assert_int_eq(s.group->n_moves, 0);
    ck_assert_int_eq(s.group->would->kind, GROUP_MOVE_FAILOVER);
    ck_assert(s.group->would->from == 0 && s.group->would->target == 1);
    ck_assert_int_eq(s.group->would->at_ms, s.now_ms - 61000);
    ck_contains(s.group->would->why, "server01 unhealthy for 6 s");
    ck_assert_str_eq(s.group->would->end, "stop address on server01: would run it");
    ck_assert_int_eq(s.memory.open.kind, GROUP_MOVE_NONE);
    fixture_end(&s);
}

TEST(of_several_that_could_take_over_one_is_told)
{
    begin(3);
    fixture_verdict(&s, 0, GROUP_NO, "smtp failed 3/3");
    ck_assert_int_eq(want_failover(1), BATON_OK);
    fixture_pass(&s, 1000);
    ck_assert_int_eq(want_failover(2), BATON_REFUSED);
    fixture_verdict(&s, 1, GROUP_NO, "smtp failed 3/3"); /* then it would be the other one */
    ck_assert_int_eq(want_failover(2), BATON_OK);
    fixture_pass(&s, 1000);
    ck_traced("[shadowed] would have failed over from server01 to server02, epoch 8");
    ck_traced("[shadowed] would have failed over from server01 to server03, epoch 8");
    fixture_end(&s);
}

TEST(a_verdict_that_went_and_came_back_is_told_again_but_not_one_that_was_unsure)
{
    begin(2);
    fixture_verdict(&s, 0, GROUP_NO, "smtp failed 3/3");
    ck_assert_int_eq(want_failover(1), BATON_OK);
    fixture_pass(&s, 1000);
    fixture_verdict(&s, 0, GROUP_UNSURE, "smtp is unknown");
    fixture_verdict(&s, 0, GROUP_NO, "smtp failed 3/3");
    ck_assert_int_eq(want_failover(1), BATON_REFUSED);
    fixture_verdict(&s, 0, GROUP_YES, "all well");
    fixture_verdict(&s, 0, GROUP_NO, "smtp failed 3/3");
    s.trace[0] = '\0';
    ck_assert_int_eq(want_failover(1), BATON_OK);
    fixture_pass(&s, 1000);
    ck_traced("[shadowed] would have failed over from server01 to server02, epoch 8");
    fixture_end(&s);
}

TEST(the_node_that_is_seen_serving_is_followed_and_never_called_a_rogue)
{
    begin(2);
    fixture_verdict(&s, 0, GROUP_NO, "smtp failed 3/3");
    ck_assert_int_eq(want_failover(1), BATON_OK);
    fixture_pass(&s, 1000);
    s.trace[0] = '\0';
    fixture_set_running(&s, 0, false); /* by the software that is in charge */
    fixture_set_running(&s, 1, true);
    fixture_pass(&s, 3000);
    ck_traced("server01 Degraded → Degraded: something else has moved the service");
    ck_traced("[adopted] server02 owns the group with epoch 8");
    ck_assert(!traced("[unexpected-instance]") && !traced("  stop"));
    fixture_verdict(&s, 0, GROUP_YES, "all well");
    fixture_pass(&s, 3000);
    ck_assert_int_eq(s.group->node[0].state, FSM_STANDBY);
    s.trace[0] = '\0';
    ck_assert_int_eq(
        fixture_propose(&s, 0, FSM_RECLAIM, "server01 preferred, healthy for 600 s", NULL),
        BATON_OK);
    fixture_pass(&s, 3000);
    fixture_expect(
        &s, "  ask on server01\n"
            "[shadowed] would have failed back from server02 to server01, epoch 9: server01 "
            "preferred, healthy for 600 s\n");
    fixture_end(&s);
}

TEST(a_owner_that_vanished_is_followed_to_the_node_that_serves)
{
    begin(3);
    s.node[0].up = false;
    fixture_pass(&s, 3000);
    ck_assert_int_eq(s.group->owner, 0);
    fixture_set_running(&s, 0, false);
    fixture_set_running(&s, 2, true);
    fixture_pass(&s, 3000);
    ck_assert_int_eq(s.group->owner, 2);
    ck_assert_int_eq(s.group->node[2].state, FSM_ACTIVE);
    ck_assert(!traced("[unexpected-instance]") && !traced("  stop"));
    fixture_end(&s);
}

TEST(what_happens_outside_ends_a_decision_under_way)
{
    begin(2);
    fixture_verdict(&s, 0, GROUP_NO, "smtp failed 3/3");
    s.step_ms = 8000; /* the look before the first step takes its time */
    ck_assert_int_eq(want_failover(1), BATON_OK);
    fixture_pass(&s, 100);
    fixture_set_running(&s, 0, false);
    fixture_set_running(&s, 1, true);
    s.trace[0] = '\0';
    fixture_pass(&s, 3000);
    ck_traced("[shadowed] would have failed over from server01 to server02, epoch 8");
    ck_assert_int_eq(s.group->owner, 1);
    ck_assert_int_eq(s.group->node[1].state, FSM_ACTIVE);
    fixture_pass(&s, 20000);
    ck_assert(!traced("[stale]"));
    fixture_end(&s);
}

TEST(two_that_go_on_serving_are_told_of_and_left_alone)
{
    begin(2);
    fixture_set_running(&s, 1, true);
    fixture_pass(&s, 3000);
    fixture_expect(&s, "");
    fixture_pass(&s, 60000);
    fixture_expect(
        &s, "  stop address on server02\n"
            "[shadowed] would have stopped it on server02: the service also runs on another "
            "server; Baton stops it there, even in a pause\n");
    ck_assert_int_eq(s.group->owner, 0);
    fixture_set_running(&s, 1, false);
    fixture_pass(&s, 3000);
    fixture_set_running(&s, 1, true);
    fixture_pass(&s, 10000);
    ck_traced("would have stopped it on server02");
    s.two_served = 0; /* something else did that */
    fixture_end(&s);
}

TEST(a_second_one_that_dies_before_it_is_stopped_is_told_of_without_a_hold)
{
    begin(2);
    fixture_set_running(&s, 1, true);
    s.step_ms = 8000;
    fixture_until(&s, s.group->move.kind != GROUP_MOVE_NONE);
    s.node[1].up = false;
    fixture_pass(&s, 120000);
    ck_assert_str_eq(s.group->would->end, "stop address on server02: would run it");
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_NONE);
    s.two_served = 0; /* something else did that */
    fixture_end(&s);
}

TEST(a_dead_owner_that_cannot_be_confirmed_out_is_told_without_a_hold)
{
    begin(2);
    s.node[0].up = false;
    fixture_verdict(&s, 0, GROUP_NO, "smtp: no answer");
    fixture_pass(&s, 3000);
    s.trace[0] = '\0';
    ck_assert_int_eq(want_failover(1), BATON_OK);
    fixture_pass(&s, 30000);
    ck_traced("[shadowed] would have failed over from server01 to server02, epoch 8");
    ck_assert_msg(!traced("[blocked]") && !traced("[cancelled]"), "%s", s.trace);
    ck_assert_str_eq(s.group->would->end, "server01 is not confirmed stopped: ssh: no answer");
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_NONE);
    fixture_end(&s);
}

TEST(a_fence_is_only_told_of)
{
    begin(2);
    fixture_end(&s);
    fixture_begin(&s, 2);
    s.rules.n_fences = 1;
    s.setup.shadow = s.steps_in_trace = true;
    fixture_set_running(&s, 0, true);
    fixture_boot(&s);
    fixture_pass(&s, 3000);
    s.node[0].up = false;
    fixture_verdict(&s, 0, GROUP_NO, "smtp: no answer");
    fixture_pass(&s, 3000);
    ck_assert_int_eq(want_failover(1), BATON_OK);
    fixture_pass(&s, 30000);
    ck_assert_str_eq(s.group->would->end, "fence: power on server01: would run it");
    ck_assert_int_eq(s.group->owner, 0);
    ck_assert(fixture_serves(&s, 0));
    fixture_end(&s);
}

TEST(a_failover_from_a_dead_service_is_not_followed_by_a_restart)
{
    begin(2);
    fixture_set_running(&s, 0, false);
    fixture_verdict(&s, 0, GROUP_NO, "smtp failed 3/3");
    fixture_pass(&s, 3000);
    s.trace[0] = '\0';
    ck_assert_int_eq(want_failover(1), BATON_OK);
    fixture_pass(&s, 3000);
    ck_assert(!traced("grant") && !traced("start"));
    ck_assert_str_eq(s.group->would->end, "stop address on server01: would run it");
    ck_assert_int_eq(s.group->epoch, 7);
    fixture_end(&s);
}

TEST(a_owner_that_does_not_serve_is_told_of_once_until_it_served_again)
{
    begin(2);
    fixture_set_running(&s, 0, false);
    fixture_pass(&s, 700000);
    ck_traced("[shadowed] would have started it again on server01: server01 does not serve");
    s.trace[0] = '\0';
    fixture_pass(&s, 700000);
    fixture_expect(&s, "");
    fixture_set_running(&s, 0, true);
    fixture_pass(&s, 5000);
    fixture_set_running(&s, 0, false);
    fixture_pass(&s, 20000);
    ck_traced("[shadowed] would have started it again on server01");
    ck_assert(fixture_stopped(&s, 0));
    fixture_end(&s);
}

TEST(a_remediation_is_told_of_once)
{
    struct group_event ev = {.kind = GROUP_EV_REMEDIATION};

    begin(2);
    fixture_verdict(&s, 0, GROUP_NO, "smtp failed 3/3");
    s.trace[0] = '\0';
    ev.u.remediation.node = 0;
    ev.u.remediation.remediation = 0;
    ev.u.remediation.why = "smtp failed";
    ck_assert_int_eq(fixture_feed(&s, &ev, NULL), BATON_OK);
    fixture_pass(&s, 1000);
    ck_assert_int_eq(fixture_feed(&s, &ev, NULL), BATON_REFUSED);
    fixture_expect(
        &s, "  remediation restart on server01\n"
            "[shadowed] would have tried restart on server01: smtp failed\n");
    ck_assert_int_eq(want_failover(1), BATON_OK); /* a different decision */
    fixture_end(&s);
}

TEST(nobody_serves_at_the_start_then_the_start_is_told_and_who_serves_is_followed)
{
    fixture_begin(&s, 2);
    s.setup.shadow = s.steps_in_trace = true;
    fixture_boot(&s);
    fixture_pass(&s, 30000);
    ck_traced("[shadowed] would have started it on server01, epoch 1: nobody serves or can be "
              "serving, so Baton starts the next server");
    ck_assert(fixture_stopped(&s, 0) && fixture_stopped(&s, 1));
    ck_assert_int_eq(
        fixture_propose(&s, 0, FSM_PROMOTE, "nobody owns the group", NULL), BATON_REFUSED);
    s.trace[0] = '\0';
    fixture_set_running(&s, 1, true);
    fixture_pass(&s, 3000);
    ck_traced("[adopted] server02 owns the group with epoch 1");
    fixture_end(&s);
}

TEST(a_restart_follows_who_serves_though_the_record_names_one_that_cannot_be_seen)
{
    begin(2);
    s.node[0].up = false;
    fixture_set_running(&s, 0, false);
    fixture_set_running(&s, 1, true);
    fixture_boot(&s);
    fixture_pass(&s, 15000);
    ck_assert_int_eq(s.group->owner, 1);
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_NONE);
    fixture_end(&s);
}

TEST(what_a_real_one_left_half_done_is_not_gone_on_with)
{
    fixture_begin(&s, 2);
    s.setup.shadow = s.steps_in_trace = true;
    s.memory.seq_max = 1;
    s.memory.epoch = 3;
    s.memory.owner = s.memory.open.target = 1;
    s.memory.open.id = s.memory.move_id_max = 5;
    s.memory.open.kind = GROUP_MOVE_FAILOVER;
    fixture_boot(&s);
    fixture_pass(&s, 60000);
    ck_assert(fixture_stopped(&s, 0) && fixture_stopped(&s, 1));
    ck_assert(!traced("  start") || traced("[shadowed]"));
    ck_assert(!traced("FailingOver"));
    fixture_end(&s);
}

TEST(an_operators_move_is_refused_but_a_pause_is_not)
{
    struct baton_error error;

    begin(2);
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_FAILOVER, 1, true, "now", &error), BATON_REFUSED);
    ck_assert_ptr_nonnull(strstr(error.text, "runs in shadow and takes no action"));
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_FAILBACK, GROUP_NOBODY, false, NULL, &error), BATON_REFUSED);
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_PAUSE, GROUP_NOBODY, false, "work", &error), BATON_OK);
    fixture_verdict(&s, 0, GROUP_NO, "smtp failed 3/3");
    ck_assert_int_eq(want_failover(1), BATON_REFUSED);
    fixture_end(&s);
}

TEST(what_it_would_have_done_is_no_move_that_counts)
{
    int i;

    begin(2);
    for (i = 0; i < 10; i++) {
        fixture_verdict(&s, 0, GROUP_NO, "smtp failed 3/3");
        ck_assert_int_eq(want_failover(1), BATON_OK);
        fixture_pass(&s, 1000);
        fixture_verdict(&s, 0, GROUP_YES, "all well");
    }
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_NONE);
    s.memory.n_moves = 1;
    s.memory.move_wall_ms[0] = s.now_ms;
    fixture_boot(&s);
    ck_assert_int_eq(s.group->n_moves, 0);
    fixture_end(&s);
}

static uint64_t state;

static unsigned chance(unsigned n)
{
    state ^= state << 13;
    state ^= state >> 7;
    state ^= state << 17;
    return (unsigned)(state % n);
}

/* Whatever happens and whatever is wished: no node is touched, no invariant broken. */
TEST(random_stories_touch_nothing)
{
    const char *count = getenv("BATON_STORIES");
    int rounds = count != NULL ? atoi(count) : 300, round, i;

    for (round = 0; round < rounds; round++) {
        state = (uint64_t)round * UINT64_C(0x9e3779b97f4a7c15) + 1;
        fixture_begin(&s, 2 + (int)chance(3));
        s.setup.shadow = true;
        s.rules.n_fences = chance(2) == 0;
        fixture_set_running(&s, 0, chance(4) > 0);
        s.look_ms = chance(3) * 150;
        fixture_boot(&s);
        for (i = 0; i < 60; i++) {
            bool served[4], up[4];
            int node = (int)chance((unsigned)s.group->n_nodes), n;
            struct group_event ev = {.kind = GROUP_EV_REMEDIATION};

            switch (chance(7)) {
            case 0:
                fixture_set_running(&s, node, fixture_stopped(&s, node));
                break;
            case 1:
                s.node[node].up = !s.node[node].up;
                break;
            case 2:
                fixture_verdict(&s, node, (enum group_answer)chance(3), "so it is");
                break;
            case 3:
                fixture_propose(&s, node, FSM_PROMOTE, "wished", NULL);
                break;
            case 4:
                fixture_propose(&s, node, FSM_RECLAIM, "wished", NULL);
                break;
            case 5:
                ev.u.remediation.node = node;
                ev.u.remediation.why = "wished";
                fixture_feed(&s, &ev, NULL);
                break;
            default:
                fixture_command(
                    &s, (enum group_command)chance(5), node, chance(2) == 0, "because", NULL);
            }
            for (n = 0; n < s.n_nodes; n++) {
                served[n] = fixture_serves(&s, n);
                up[n] = s.node[n].up;
            }
            fixture_pass(&s, 50 * (int64_t)chance(100));
            for (n = 0; n < s.group->n_nodes; n++) {
                ck_assert_msg(
                    served[n] == fixture_serves(&s, n) && up[n] == s.node[n].up,
                    "round %d touched server%02d:\n%s", round, n + 1, s.trace);
                ck_assert(s.group->node[n].state != FSM_FAILING_OVER);
                ck_assert(s.group->node[n].state != FSM_FAILING_BACK);
            }
            ck_assert_msg(
                s.group->blocked != GROUP_BLOCKED_FROZEN, "round %d: %s", round,
                s.group->blocked_why);
            if (strlen(s.trace) > FIXTURE_TRACE_MAX / 2) {
                s.trace[0] = '\0';
            }
        }
        s.two_served = 0; /* the story did that */
        fixture_end(&s);
    }
}

/* Tests a group in shadow mode, where another tool moves the service. The group must report each
 * decision once, change nothing, and track the active node. */
#include "fixtures/simulated/group_fixture.h"
#include "unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static struct group_fixture s;

static bool trace_contains(const char *part)
{
    return strstr(s.trace, part) != NULL;
}

/* Starts a group in shadow mode in which server01 serves with epoch 7. */
static void start_shadow_group(int n_nodes)
{
    fixture_begin(&s, n_nodes);
    s.setup.shadow = true;
    s.steps_in_trace = true;
    s.memory.seq_max = 1;
    s.memory.epoch = 7;
    s.memory.owner = 0;
    fixture_set_running(&s, 0, true);
    fixture_boot(&s);
    fixture_advance(&s, 3000);
    ck_assert_int_eq(s.group->node[0].fsm.state, FSM_ACTIVE);
    ck_assert_int_eq(s.group->node[1].fsm.state, FSM_STANDBY);
    s.trace[0] = '\0';
}

static enum baton_err propose_failover(int node)
{
    struct baton_error error;

    return fixture_propose(
        &s, node, FSM_PROMOTE, "server01 unhealthy for 6 s: smtp failed 3/3", &error);
}

TEST(failover_ends_at_its_first_step_and_is_reported_once)
{
    start_shadow_group(2);
    ck_assert_int_eq(s.group->would->target, GROUP_NOBODY);
    fixture_set_health(&s, 0, GROUP_NO, "smtp failed 3/3");
    ck_assert_int_eq(propose_failover(1), BATON_OK);
    fixture_advance(&s, 1000);
    ck_assert_int_eq(propose_failover(1), BATON_REFUSED);
    fixture_advance(&s, 60000);
    ck_assert_int_eq(propose_failover(1), BATON_REFUSED);
    fixture_expect(
        &s,
        "server01 Active → Degraded: smtp failed 3/3\n"
        "  stop address on server01\n"
        "[shadowed] would have failed over from server01 to server02, epoch 8: server01 unhealthy "
        "for 6 s: smtp failed 3/3 (guard)\n");
    ck_assert(fixture_is_running(&s, 0) && fixture_is_stopped(&s, 1));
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

TEST(planned_move_of_the_policy_is_reported_as_such)
{
    struct baton_error error;

    start_shadow_group(2);
    s.group->rules.transition[FIXTURE_FAILOVER].from = FSM_ACTIVE;
    s.group->rules.transition[FIXTURE_FAILOVER].on = FSM_RELEASED;
    ck_assert_msg(
        fixture_propose(&s, 1, FSM_PROMOTE, "a reboot is due", &error) == BATON_OK, "%s",
        error.text);
    fixture_advance(&s, 1000);
    ck_traced("[shadowed] would have made a planned move from server01 to server02");
    ck_assert(fixture_is_running(&s, 0) && fixture_is_stopped(&s, 1));
    fixture_end(&s);
}

TEST(only_one_of_several_possible_targets_is_reported)
{
    start_shadow_group(3);
    fixture_set_health(&s, 0, GROUP_NO, "smtp failed 3/3");
    ck_assert_int_eq(propose_failover(1), BATON_OK);
    fixture_advance(&s, 1000);
    ck_assert_int_eq(propose_failover(2), BATON_REFUSED);
    fixture_set_health(&s, 1, GROUP_NO, "smtp failed 3/3"); /* server03 becomes the best target */
    ck_assert_int_eq(propose_failover(2), BATON_OK);
    fixture_advance(&s, 1000);
    ck_traced("[shadowed] would have failed over from server01 to server02, epoch 8");
    ck_traced("[shadowed] would have failed over from server01 to server03, epoch 8");
    fixture_end(&s);
}

TEST(failover_is_reported_again_after_a_recovery_but_not_after_unknown_health)
{
    start_shadow_group(2);
    fixture_set_health(&s, 0, GROUP_NO, "smtp failed 3/3");
    ck_assert_int_eq(propose_failover(1), BATON_OK);
    fixture_advance(&s, 1000);
    fixture_set_health(&s, 0, GROUP_UNSURE, "smtp is unknown");
    fixture_set_health(&s, 0, GROUP_NO, "smtp failed 3/3");
    ck_assert_int_eq(propose_failover(1), BATON_REFUSED);
    fixture_set_health(&s, 0, GROUP_YES, "all well");
    fixture_set_health(&s, 0, GROUP_NO, "smtp failed 3/3");
    s.trace[0] = '\0';
    ck_assert_int_eq(propose_failover(1), BATON_OK);
    fixture_advance(&s, 1000);
    ck_traced("[shadowed] would have failed over from server01 to server02, epoch 8");
    fixture_end(&s);
}

TEST(serving_node_is_adopted_and_never_reported_as_an_unexpected_instance)
{
    start_shadow_group(2);
    fixture_set_health(&s, 0, GROUP_NO, "smtp failed 3/3");
    ck_assert_int_eq(propose_failover(1), BATON_OK);
    fixture_advance(&s, 1000);
    s.trace[0] = '\0';
    fixture_set_running(&s, 0, false); /* the other tool moves the service */
    fixture_set_running(&s, 1, true);
    fixture_advance(&s, 3000);
    ck_traced("server01 Degraded → Degraded: another tool has moved the service");
    ck_traced("[adopted] server02 owns the group");
    ck_assert_int_eq(s.group->epoch, 8);
    ck_assert(!trace_contains("[unexpected-instance]") && !trace_contains("  stop"));
    fixture_set_health(&s, 0, GROUP_YES, "all well");
    fixture_advance(&s, 3000);
    ck_assert_int_eq(s.group->node[0].fsm.state, FSM_STANDBY);
    s.trace[0] = '\0';
    ck_assert_int_eq(
        fixture_propose(&s, 0, FSM_RECLAIM, "server01 preferred, healthy for 600 s", NULL),
        BATON_OK);
    fixture_advance(&s, 3000);
    fixture_expect(
        &s, "  before-move on server01\n"
            "[shadowed] would have failed back from server02 to server01, epoch 9: server01 "
            "preferred, healthy for 600 s (guard)\n");
    fixture_end(&s);
}

TEST(ownership_follows_the_serving_node_when_the_owner_is_unreachable)
{
    start_shadow_group(3);
    s.node[0].up = false;
    fixture_advance(&s, 3000);
    ck_assert_int_eq(s.group->owner, 0);
    fixture_set_running(&s, 0, false);
    fixture_set_running(&s, 2, true);
    fixture_advance(&s, 3000);
    ck_assert_int_eq(s.group->owner, 2);
    ck_assert_int_eq(s.group->node[2].fsm.state, FSM_ACTIVE);
    ck_assert(!trace_contains("[unexpected-instance]") && !trace_contains("  stop"));
    fixture_end(&s);
}

TEST(external_move_ends_a_pending_decision)
{
    start_shadow_group(2);
    fixture_set_health(&s, 0, GROUP_NO, "smtp failed 3/3");
    s.step_ms = 8000; /* slows the status check before the first step */
    ck_assert_int_eq(propose_failover(1), BATON_OK);
    fixture_advance(&s, 100);
    fixture_set_running(&s, 0, false);
    fixture_set_running(&s, 1, true);
    s.trace[0] = '\0';
    fixture_advance(&s, 3000);
    ck_traced("[shadowed] would have failed over from server01 to server02, epoch 8");
    ck_assert_int_eq(s.group->owner, 1);
    ck_assert_int_eq(s.group->node[1].fsm.state, FSM_ACTIVE);
    fixture_advance(&s, 20000);
    ck_assert(!trace_contains("[stale]"));
    fixture_end(&s);
}

TEST(split_brain_is_reported_and_left_alone)
{
    start_shadow_group(2);
    fixture_set_running(&s, 1, true);
    fixture_advance(&s, 3000);
    fixture_expect(&s, "");
    fixture_advance(&s, 60000);
    fixture_expect(
        &s,
        "  stop address on server02\n"
        "[shadowed] would have stopped the service on server02: the service also runs on another "
        "server; Baton stops it there, even in a pause\n");
    ck_assert_int_eq(s.group->owner, 0);
    fixture_set_running(&s, 1, false);
    fixture_advance(&s, 3000);
    fixture_set_running(&s, 1, true);
    fixture_advance(&s, 10000);
    ck_traced("would have stopped the service on server02");
    s.split_brains = 0; /* Baton did not cause the split brain */
    fixture_end(&s);
}

TEST(second_instance_that_dies_before_its_stop_is_reported_without_a_block)
{
    start_shadow_group(2);
    fixture_set_running(&s, 1, true);
    s.step_ms = 8000;
    fixture_run_until(&s, s.group->move.kind != GROUP_MOVE_NONE);
    s.node[1].up = false;
    fixture_advance(&s, 120000);
    ck_assert_str_eq(s.group->would->end, "stop address on server02: would run it");
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_NONE);
    s.split_brains = 0; /* Baton did not cause the split brain */
    fixture_end(&s);
}

TEST(unreachable_owner_is_reported_without_a_block)
{
    start_shadow_group(2);
    s.node[0].up = false;
    fixture_set_health(&s, 0, GROUP_NO, "smtp: no answer");
    fixture_advance(&s, 3000);
    s.trace[0] = '\0';
    ck_assert_int_eq(propose_failover(1), BATON_OK);
    fixture_advance(&s, 30000);
    ck_traced("[shadowed] would have failed over from server01 to server02, epoch 8");
    ck_assert_msg(!trace_contains("[blocked]") && !trace_contains("[cancelled]"), "%s", s.trace);
    ck_assert_str_eq(s.group->would->end, "server01 is not confirmed stopped: ssh: no answer");
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_NONE);
    fixture_end(&s);
}

TEST(fence_is_only_reported)
{
    start_shadow_group(2);
    fixture_end(&s);
    fixture_begin(&s, 2);
    s.rules.n_fences = 1;
    s.setup.shadow = s.steps_in_trace = true;
    fixture_set_running(&s, 0, true);
    fixture_boot(&s);
    fixture_advance(&s, 3000);
    s.node[0].up = false;
    fixture_set_health(&s, 0, GROUP_NO, "smtp: no answer");
    fixture_advance(&s, 3000);
    ck_assert_int_eq(propose_failover(1), BATON_OK);
    fixture_advance(&s, 30000);
    ck_assert_str_eq(s.group->would->end, "fence: power on server01: would run it");
    ck_assert_int_eq(s.group->owner, 0);
    ck_assert(fixture_is_running(&s, 0));
    fixture_end(&s);
}

TEST(a_failover_from_a_dead_service_is_not_followed_by_a_restart)
{
    start_shadow_group(2);
    fixture_set_running(&s, 0, false);
    fixture_set_health(&s, 0, GROUP_NO, "smtp failed 3/3");
    fixture_advance(&s, 3000);
    s.trace[0] = '\0';
    ck_assert_int_eq(propose_failover(1), BATON_OK);
    fixture_advance(&s, 3000);
    ck_assert(!trace_contains("grant") && !trace_contains("start"));
    ck_assert_str_eq(s.group->would->end, "stop address on server01: would run it");
    ck_assert_int_eq(s.group->epoch, 7);
    fixture_end(&s);
}

TEST(stopped_owner_is_reported_once_per_outage)
{
    start_shadow_group(2);
    fixture_set_running(&s, 0, false);
    fixture_advance(&s, 700000);
    ck_traced("[shadowed] would have restarted the service on server01: server01 does not serve");
    s.trace[0] = '\0';
    fixture_advance(&s, 700000);
    fixture_expect(&s, "");
    fixture_set_running(&s, 0, true);
    fixture_advance(&s, 5000);
    fixture_set_running(&s, 0, false);
    fixture_advance(&s, 20000);
    ck_traced("[shadowed] would have restarted the service on server01");
    ck_assert(fixture_is_stopped(&s, 0));
    fixture_end(&s);
}

TEST(remediation_is_reported_once)
{
    struct group_event ev = {.kind = GROUP_EV_REMEDIATION};

    start_shadow_group(2);
    fixture_set_health(&s, 0, GROUP_NO, "smtp failed 3/3");
    s.trace[0] = '\0';
    ev.u.remediation.node = 0;
    ev.u.remediation.remediation = 0;
    ev.u.remediation.why = "smtp failed";
    ck_assert_int_eq(fixture_send_event(&s, &ev, NULL), BATON_OK);
    fixture_advance(&s, 1000);
    ck_assert_int_eq(fixture_send_event(&s, &ev, NULL), BATON_REFUSED);
    fixture_expect(
        &s, "  remediation restart on server01\n"
            "[shadowed] would have tried restart on server01: smtp failed\n");
    ck_assert_int_eq(propose_failover(1), BATON_OK); /* a different decision */
    fixture_end(&s);
}

TEST(first_start_is_reported_and_the_serving_node_is_adopted)
{
    fixture_begin(&s, 2);
    s.setup.shadow = s.steps_in_trace = true;
    fixture_boot(&s);
    fixture_advance(&s, 30000);
    ck_traced("[shadowed] would have started the service on server01, epoch 1: no server is "
              "active, so Baton activates the best one");
    ck_assert(fixture_is_stopped(&s, 0) && fixture_is_stopped(&s, 1));
    ck_assert_int_eq(
        fixture_propose(&s, 0, FSM_PROMOTE, "nobody owns the group", NULL), BATON_REFUSED);
    s.trace[0] = '\0';
    fixture_set_running(&s, 1, true);
    fixture_advance(&s, 3000);
    ck_traced("[adopted] server02 owns the group");
    fixture_end(&s);
}

TEST(restart_adopts_the_serving_node_although_the_recorded_owner_is_unreachable)
{
    start_shadow_group(2);
    s.node[0].up = false;
    fixture_set_running(&s, 0, false);
    fixture_set_running(&s, 1, true);
    fixture_boot(&s);
    fixture_advance(&s, 15000);
    ck_assert_int_eq(s.group->owner, 1);
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_NONE);
    fixture_end(&s);
}

TEST(move_interrupted_before_shadow_mode_is_not_resumed)
{
    fixture_begin(&s, 2);
    s.setup.shadow = s.steps_in_trace = true;
    s.memory.seq_max = 1;
    s.memory.epoch = 3;
    s.memory.owner = s.memory.open.target = 1;
    s.memory.open.id = s.memory.move_id_max = 5;
    s.memory.open.kind = GROUP_MOVE_FAILOVER;
    fixture_boot(&s);
    fixture_advance(&s, 60000);
    ck_assert(fixture_is_stopped(&s, 0) && fixture_is_stopped(&s, 1));
    ck_assert(!trace_contains("  start") || trace_contains("[shadowed]"));
    ck_assert(!trace_contains("FailingOver"));
    fixture_end(&s);
}

TEST(an_operators_move_is_refused_but_a_pause_is_not)
{
    struct baton_error error;

    start_shadow_group(2);
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_FAILOVER, 1, true, "now", &error), BATON_REFUSED);
    ck_assert_ptr_nonnull(strstr(error.text, "runs in shadow mode and takes no action"));
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_FAILBACK, GROUP_NOBODY, false, NULL, &error), BATON_REFUSED);
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_PAUSE, GROUP_NOBODY, false, "work", &error), BATON_OK);
    fixture_set_health(&s, 0, GROUP_NO, "smtp failed 3/3");
    ck_assert_int_eq(propose_failover(1), BATON_REFUSED);
    fixture_end(&s);
}

TEST(shadowed_moves_are_not_counted)
{
    int i;

    start_shadow_group(2);
    for (i = 0; i < 10; i++) {
        fixture_set_health(&s, 0, GROUP_NO, "smtp failed 3/3");
        ck_assert_int_eq(propose_failover(1), BATON_OK);
        fixture_advance(&s, 1000);
        fixture_set_health(&s, 0, GROUP_YES, "all well");
    }
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_NONE);
    s.memory.n_moves = 1;
    s.memory.move_wall_ms[0] = s.now_ms;
    fixture_boot(&s);
    ck_assert_int_eq(s.group->n_moves, 0);
    fixture_end(&s);
}

static uint64_t state;

static unsigned random_below(unsigned n)
{
    state ^= state << 13;
    state ^= state >> 7;
    state ^= state << 17;
    return (unsigned)(state % n);
}

/* No sequence of events and proposals may change a node or break an invariant. */
TEST(random_scenarios_change_no_node)
{
    const char *count = getenv("BATON_RANDOM_RUNS");
    int rounds = count != NULL ? atoi(count) : 300, round, i;

    for (round = 0; round < rounds; round++) {
        state = (uint64_t)round * UINT64_C(0x9e3779b97f4a7c15) + 1;
        fixture_begin(&s, 2 + (int)random_below(3));
        s.setup.shadow = true;
        s.rules.n_fences = random_below(2) == 0;
        fixture_set_running(&s, 0, random_below(4) > 0);
        s.status_check_ms = random_below(3) * 150;
        fixture_boot(&s);
        for (i = 0; i < 60; i++) {
            bool served[4] = {0}, up[4] = {0};
            int node = (int)random_below((unsigned)s.group->n_nodes), n;
            struct group_event ev = {.kind = GROUP_EV_REMEDIATION};

            switch (random_below(7)) {
            case 0:
                fixture_set_running(&s, node, fixture_is_stopped(&s, node));
                break;
            case 1:
                s.node[node].up = !s.node[node].up;
                break;
            case 2:
                fixture_set_health(&s, node, (enum group_answer)random_below(3), "so it is");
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
                fixture_send_event(&s, &ev, NULL);
                break;
            default:
                fixture_command(
                    &s, (enum group_command)random_below(5), node, random_below(2) == 0, "because",
                    NULL);
            }
            for (n = 0; n < s.n_nodes; n++) {
                served[n] = fixture_is_running(&s, n);
                up[n] = s.node[n].up;
            }
            fixture_advance(&s, 50 * (int64_t)random_below(100));
            for (n = 0; n < s.group->n_nodes; n++) {
                ck_assert_msg(
                    served[n] == fixture_is_running(&s, n) && up[n] == s.node[n].up,
                    "round %d touched server%02d:\n%s", round, n + 1, s.trace);
                ck_assert(s.group->node[n].fsm.state != FSM_FAILING_OVER);
                ck_assert(s.group->node[n].fsm.state != FSM_FAILING_BACK);
            }
            ck_assert_msg(
                s.group->blocked != GROUP_BLOCKED_FROZEN, "round %d: %s", round,
                s.group->blocked_why);
            if (strlen(s.trace) > FIXTURE_TRACE_MAX / 2) {
                s.trace[0] = '\0';
            }
        }
        s.split_brains = 0; /* the test itself caused any split brain */
        fixture_end(&s);
    }
}

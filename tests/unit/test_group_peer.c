/* Stories of groups that share a leased baton, one for each node: what happens, told in the words
 * of their traces. "1: …" is said by the Baton of server01. */
#include "group/internal.h"
#include "peer_story.h"
#include "story_site.h"

#include <check.h>
#include <stdlib.h>
#include <string.h>

static struct peer_story s;

static struct group *group_of(int node)
{
    return s.node[node].group;
}

static bool traced(const char *part)
{
    return strstr(s.trace, part) != NULL;
}

#define ck_traced(part) ck_assert_msg(traced(part), "no \"%s\" in\n%s", part, s.trace)
#define ck_serves(who)  ck_assert_msg(s.node[who].serving, "it does not serve:\n%s", s.trace)

/* ---- who takes it ---- */

START_TEST(the_best_node_takes_the_free_baton_and_starts)
{
    peer_story_begin(&s, 2);
    s.steps_in_trace = true;
    peer_story_boot(&s, 0);
    peer_story_boot(&s, 1);
    peer_story_pass(&s, 6000);
    peer_story_expect(
        &s, "1: server01 Unknown → Standby: all well\n"
            "2: server02 Unknown → Standby: all well\n"
            "1: server01 Standby → FailingOver: nobody serves and nobody else can: the next server "
            "is started\n"
            "1: [failover] start begins: nobody → server01: nobody serves and nobody else can: the "
            "next server is started\n"
            "1:   grant on server01\n"
            "1:   start: mail on server01\n"
            "1:   verify: smtp on server01\n"
            "1: server01 FailingOver → Active: start done in 300 ms\n"
            "1: [completed] start to server01 done in 300 ms, epoch 1\n");
    peer_story_end(&s);
}
END_TEST

START_TEST(the_holder_loses_power_and_the_other_takes_over_when_the_lease_is_out)
{
    peer_story_normal(&s, 2);
    s.steps_in_trace = true;
    peer_story_kill(&s, 0);
    s.node[0].serving = false;
    peer_story_pass(&s, 15000);
    peer_story_expect(
        &s, "2: server02 Standby → FailingOver: nobody serves and nobody else can: the next server "
            "is started\n"
            "2: [failover] failover begins: nobody → server02: nobody serves and nobody else can: "
            "the next server is started\n"
            "2:   grant on server02\n"
            "2:   start: mail on server02\n"
            "2:   verify: smtp on server02\n"
            "2: server02 FailingOver → Active: failover done in 300 ms\n"
            "2: [completed] failover to server02 done in 300 ms, epoch 2\n");
    ck_assert_int_eq(group_of(1)->n_moves, 1);
    peer_story_end(&s);
}
END_TEST

START_TEST(a_better_node_that_does_not_take_it_has_its_time_and_no_more)
{
    peer_story_normal(&s, 3);
    s.node[1].start_fails = true;
    peer_story_kill(&s, 0);
    s.node[0].serving = false;
    peer_story_pass(&s, 7000);
    s.node[1].stalled_ms = s.now_ms + 12000; /* its lease lives on for a while */
    peer_story_pass(&s, 3200);
    ck_assert_int_eq(group_of(2)->peers->holder, GROUP_NOBODY);
    peer_story_pass(&s, 4000);
    ck_serves(2);
    peer_story_end(&s);
}
END_TEST

START_TEST(whoever_serves_before_the_first_baton_came_is_taken_up_as_it_is)
{
    peer_story_begin(&s, 2);
    s.steps_in_trace = true;
    s.node[1].serving = s.node[1].by_hand = true;
    peer_story_boot(&s, 0);
    peer_story_boot(&s, 1);
    peer_story_pass(&s, 6000);
    peer_story_expect(
        &s,
        "1: server01 Unknown → Standby: all well\n"
        "2:   grant on server02\n"
        "2: server02 Unknown → Active: it serves, and the store names it\n"
        "2: [adopted] server02 is the holder with epoch 1: it serves, and the store names it\n");
    peer_story_end(&s);
}
END_TEST

/* server01 serves since before there was a Baton, and its guardian can't be armed. */
static void unguarded_service(void)
{
    peer_story_begin(&s, 2);
    s.node[0].serving = s.node[0].by_hand = s.node[0].unguarded = true;
    peer_story_boot(&s, 0);
    peer_story_boot(&s, 1);
    peer_story_pass(&s, 20000);
}

START_TEST(what_serves_goes_on_where_the_free_baton_can_not_be_taken_up)
{
    struct baton_error error;

    unguarded_service();
    ck_serves(0);
    ck_assert(!s.node[1].serving);
    peer_story_expect(
        &s, "2: server02 Unknown → Standby: all well\n"
            "1: [rogue] server01 serves without the baton, which it can't take up: the store says "
            "no. It is left alone until another node has the baton\n");
    ck_assert_int_eq(
        peer_story_order(&s, 1, GROUP_CMD_FAILOVER, 1, false, NULL, &error), BATON_REFUSED);
    ck_assert_str_eq(
        error.text, "server01 serves, and nobody holds the baton: its own Baton takes it up or "
                    "stops it");
    s.node[0].unguarded = false;
    peer_story_pass(&s, 60000);
    peer_story_expect(
        &s,
        "1: server01 Unknown → Active: it serves, and the store names it\n"
        "1: [adopted] server01 is the holder with epoch 1: it serves, and the store names it\n");
    peer_story_end(&s);
}
END_TEST

START_TEST(the_best_node_goes_first_when_what_served_without_the_baton_stops)
{
    peer_story_begin(&s, 3);
    s.node[2].serving = s.node[2].by_hand = s.node[2].unguarded = true;
    peer_story_boot(&s, 2);
    peer_story_boot(&s, 1);
    peer_story_boot(&s, 0);
    peer_story_pass(&s, 20000);
    ck_serves(2);
    s.trace[0] = '\0';
    s.node[2].serving = false;
    peer_story_pass(&s, 3000);
    ck_serves(0);
    ck_assert_msg(!traced("2: "), "server02 wanted it too:\n%s", s.trace);
    peer_story_end(&s);
}
END_TEST

START_TEST(what_serves_without_the_baton_stops_before_the_others_hear_no_more_of_it)
{
    unguarded_service();
    s.node[0].cut = true;
    while (!s.node[1].serving) {
        peer_story_pass(&s, 50);
        ck_assert_msg(!s.node[0].serving || !s.node[1].serving, "two serve:\n%s", s.trace);
    }
    ck_traced("1: [rogue] server01 serves without the baton, which another server may have: it is "
              "stopped");
    peer_story_end(&s);
}
END_TEST

START_TEST(nobody_starts_it_before_whoever_serves_had_time_to_say_so)
{
    struct baton_error error;

    peer_story_begin(&s, 2);
    s.node[0].serving = s.node[0].by_hand = s.node[0].cut = true;
    peer_story_boot(&s, 0);
    peer_story_boot(&s, 1);
    peer_story_pass(&s, 1500);
    ck_assert_int_eq(
        peer_story_order(&s, 1, GROUP_CMD_FAILOVER, 1, false, NULL, &error), BATON_REFUSED);
    ck_assert_str_eq(
        error.text, "start-up is not over: another node may serve already, and says so within 4 s");
    while (!s.node[1].serving) {
        peer_story_pass(&s, 50);
        ck_assert_msg(!s.node[0].serving || !s.node[1].serving, "two serve:\n%s", s.trace);
    }
    ck_traced("1: [rogue] server01 serves without the baton, which another server may have: it is "
              "stopped");
    peer_story_end(&s);
}
END_TEST

START_TEST(a_daemon_that_comes_back_finds_its_service_untouched)
{
    peer_story_normal(&s, 2);
    s.steps_in_trace = true;
    peer_story_boot(&s, 0);
    peer_story_pass(&s, 4000);
    peer_story_expect(
        &s,
        "1: server01 Unknown → Active: it serves, and the store names it\n"
        "1: [adopted] server01 is the holder with epoch 1: it serves, and the store names it\n");
    ck_assert_int_eq(s.store.epoch, 1);
    peer_story_end(&s);
}
END_TEST

START_TEST(a_paused_group_takes_nothing)
{
    peer_story_normal(&s, 2);
    peer_story_pause(&s, true);
    peer_story_pass(&s, 500);
    s.trace[0] = '\0';
    peer_story_kill(&s, 0);
    s.node[0].serving = false;
    peer_story_pass(&s, 30000);
    peer_story_expect(&s, "");
    peer_story_pause(&s, false);
    peer_story_pass(&s, 2000);
    ck_serves(1);
    peer_story_end(&s);
}
END_TEST

START_TEST(nobody_takes_a_baton_that_a_stranger_holds)
{
    struct baton_error error;

    peer_story_normal(&s, 2);
    peer_story_kill(&s, 0);
    s.node[0].serving = false;
    s.store.lease = 99;
    s.store.holder = GROUP_STRANGER;
    s.store.epoch = 2;
    s.store.revision++;
    peer_story_pass(&s, 30000);
    ck_assert(!s.node[1].serving);
    ck_assert_int_eq(
        peer_story_propose(&s, 1, 1, FSM_PROMOTE, "nobody serves", &error), BATON_REFUSED);
    ck_assert_str_eq(
        error.text, "the baton is held by a node that is not in this configuration: its own Baton "
                    "decides");
    peer_story_end(&s);
}
END_TEST

/* ---- handing it over ---- */

static void to_server02(void)
{
    peer_story_normal(&s, 2);
    ck_assert_int_eq(
        peer_story_order(&s, 0, GROUP_CMD_FAILOVER, 1, false, "an exercise", NULL), BATON_OK);
    peer_story_pass(&s, 3000);
    ck_serves(1);
    ck_assert_int_eq(group_of(0)->node[0].state, FSM_STANDBY);
    ck_assert_int_eq(group_of(0)->n_moves + group_of(1)->n_moves, 0); /* it was wished */
    s.trace[0] = '\0';
}

START_TEST(the_holder_hands_it_to_the_preferred_node_and_that_one_starts)
{
    to_server02();
    s.steps_in_trace = true;
    ck_assert_int_eq(
        peer_story_propose(&s, 1, 0, FSM_RECLAIM, "server01 is well again", NULL), BATON_OK);
    peer_story_pass(&s, 3000);
    peer_story_expect(
        &s, "2: [failback] failback begins: server02 → server01: server01 is well again\n"
            "2:   ask on server01\n"
            "2:   stop: mail on server02\n"
            "2:   look on server02\n"
            "2:   grant on server01\n"
            "2: server02 Active → Standby: stopped, and the baton is passed on\n"
            "2: [lease] the baton is passed to server01, epoch 3: its own Baton starts it there\n"
            "1: server01 Standby → FailingBack: server01 is well again\n"
            "1: [failback] failback begins: nobody → server01: server01 is well again\n"
            "1:   start: mail on server01\n"
            "1:   verify: smtp on server01\n"
            "1: server01 FailingBack → Active: failback done in 200 ms\n"
            "1: [completed] failback to server01 done in 200 ms, epoch 3\n");
    ck_assert_int_eq(s.store.epoch, 3);
    peer_story_end(&s);
}
END_TEST

START_TEST(nothing_is_stopped_for_a_move_that_the_store_would_refuse)
{
    struct group_event ev = {.kind = GROUP_EV_PROVEN};
    struct baton_error error;

    peer_story_normal(&s, 2);
    ev.u.proven.stop_at_ms = s.now_ms + 4000;
    ev.u.proven.refusal = "database space exceeded";
    peer_story_feed(&s, 0, &ev, NULL);
    ck_assert_int_eq(
        peer_story_order(&s, 0, GROUP_CMD_FAILOVER, 1, false, NULL, &error), BATON_REFUSED);
    ck_assert_str_eq(
        error.text, "nothing can be passed on, because nothing can be written to the lease store: "
                    "database space exceeded");
    ck_serves(0);
    peer_story_end(&s);
}
END_TEST

START_TEST(a_move_that_is_another_batons_is_refused_with_its_name)
{
    struct baton_error error;

    to_server02();
    ck_assert_int_eq(
        peer_story_propose(&s, 0, 0, FSM_RECLAIM, "well again", &error), BATON_REFUSED);
    ck_assert_str_eq(error.text, "server02 holds the baton: its own Baton decides");
    ck_assert_int_eq(
        peer_story_order(&s, 0, GROUP_CMD_FAILBACK, GROUP_NOBODY, false, NULL, &error),
        BATON_REFUSED);
    ck_assert_str_eq(error.text, "server02 holds the baton: its own Baton decides");
    ck_assert_int_eq(group_may_remedy(group_of(0), 1, 0, &error), BATON_REFUSED);
    ck_assert_str_eq(error.text, "server02 is looked after by its own Baton");
    peer_story_end(&s);
}
END_TEST

START_TEST(a_veto_keeps_it_where_it_is)
{
    to_server02();
    s.node[1].veto = true;
    peer_story_propose(&s, 1, 0, FSM_RECLAIM, "server01 is well again", NULL);
    peer_story_pass(&s, 3000);
    ck_traced("2: [cancelled] failback to server01 cancelled: vetoed by a before-move hook");
    ck_serves(1);
    ck_assert_int_eq(s.store.epoch, 2);
    peer_story_end(&s);
}
END_TEST

START_TEST(it_was_passed_and_the_answer_is_lost)
{
    to_server02();
    s.steps_in_trace = true;
    s.lose_grant = true;
    peer_story_propose(&s, 1, 0, FSM_RECLAIM, "server01 is well again", NULL);
    peer_story_pass(&s, 5000);
    peer_story_expect(
        &s, "2: [failback] failback begins: server02 → server01: server01 is well again\n"
            "2:   ask on server01\n"
            "2:   stop: mail on server02\n"
            "2:   look on server02\n"
            "2:   grant on server01\n"
            "1: server01 Standby → FailingBack: server01 is well again\n"
            "1: [failback] failback begins: nobody → server01: server01 is well again\n"
            "1:   start: mail on server01\n"
            "1:   verify: smtp on server01\n"
            "1: server01 FailingBack → Active: failback done in 200 ms\n"
            "1: [completed] failback to server01 done in 200 ms, epoch 3\n"
            "2: server02 Active → Standby: the baton may have been passed on\n"
            "2: [cancelled] failback to server01 cancelled: grant on server01: no answer of the "
            "store\n");
    ck_serves(0);
    peer_story_end(&s);
}
END_TEST

/* The request stays on its way, and the store still names the one who asked. */
static void lose_the_pass_itself(void)
{
    to_server02();
    s.steps_in_trace = true;
    peer_story_propose(&s, 1, 0, FSM_RECLAIM, "server01 is well again", NULL);
    while (!s.node[1].run[0].busy || !s.node[1].run[0].in_store) {
        peer_story_pass(&s, 50);
    }
    s.trace[0] = '\0';
}

START_TEST(nobody_knows_whether_it_was_passed_then_it_is_not_served_with_any_more)
{
    int i;

    lose_the_pass_itself();
    for (i = 0; i < PEER_FLIGHT_MAX; i++) {
        if (s.flight[i].busy && s.flight[i].ask == PEER_GRANT) {
            s.flight[i].arrives_ms = s.now_ms + 2300; /* after it was given up */
        }
    }
    peer_story_pass(&s, 8000);
    peer_story_expect(
        &s,
        "2: server02 Active → Standby: the baton may have been passed on\n"
        "2: [cancelled] failback to server01 cancelled: grant on server01: no answer of the store\n"
        "2:   release on server02\n"
        "1: server01 Standby → FailingOver: nobody serves and nobody else can: the next server is "
        "started\n"
        "1: [failover] failover begins: nobody → server01: nobody serves and nobody else can: the "
        "next server is started\n"
        "1:   grant on server01\n"
        "1:   start: mail on server01\n"
        "1:   verify: smtp on server01\n"
        "1: server01 FailingOver → Active: failover done in 300 ms\n"
        "1: [completed] failover to server01 done in 300 ms, epoch 3\n");
    ck_assert_int_eq(s.node[0].serving + s.node[1].serving, 1);
    peer_story_end(&s);
}
END_TEST

START_TEST(a_failed_start_is_undone_and_released_and_the_next_one_takes_it)
{
    peer_story_normal(&s, 2);
    s.steps_in_trace = true;
    s.node[1].start_fails = true;
    peer_story_order(&s, 0, GROUP_CMD_FAILOVER, 1, false, "an exercise", NULL);
    peer_story_pass(&s, 4000);
    peer_story_expect(
        &s,
        "1: [failback] move begins: server01 → server02: failover by root: an exercise\n"
        "1:   ask on server02\n"
        "1:   stop: mail on server01\n"
        "1:   look on server01\n"
        "1:   grant on server02\n"
        "1: server01 Active → Standby: stopped, and the baton is passed on\n"
        "1: [lease] the baton is passed to server02, epoch 2: its own Baton starts it there\n"
        "2: server02 Standby → FailingOver: failover by root: an exercise\n"
        "2: [failback] move begins: nobody → server02: failover by root: an exercise\n"
        "2:   start: mail on server02\n"
        "2:   stop: mail on server02\n"
        "2:   look on server02\n"
        "2:   release on server02\n"
        "2: server02 FailingOver → Degraded: start: mail on server02: it failed\n"
        "2: [failed] move to server02 failed and is undone: start: mail on server02: it failed\n"
        "1: server01 Standby → FailingOver: nobody serves and nobody else can: the next server is "
        "started\n"
        "1: [failover] failover begins: nobody → server01: nobody serves and nobody else can: the "
        "next server is started\n"
        "1:   grant on server01\n"
        "1:   start: mail on server01\n"
        "2: server02 Degraded → Standby: all well\n"
        "1:   verify: smtp on server01\n"
        "1: server01 FailingOver → Active: failover done in 300 ms\n"
        "1: [completed] failover to server01 done in 300 ms, epoch 3\n");
    ck_serves(0);
    peer_story_end(&s);
}
END_TEST

START_TEST(a_node_that_cannot_be_stopped_keeps_the_baton)
{
    to_server02();
    s.node[1].stop_fails = true;
    peer_story_verdict(&s, 1, GROUP_NO, "disk full");
    peer_story_propose(&s, 1, 0, FSM_PROMOTE, "server02 is not fit", NULL);
    peer_story_pass(&s, 6000);
    peer_story_expect(
        &s, "2: server02 Active → Degraded: disk full\n"
            "2: [failover] failover begins: server02 → server01: server02 is not fit\n"
            "2: [cancelled] failover to server01 cancelled: server02 is not confirmed out: done\n"
            "2: [hold] server02 is not confirmed out: done; if it can't be mended, switch it off: "
            "another server takes over then\n");
    ck_assert_int_eq(s.store.holder, 1);
    peer_story_end(&s);
}
END_TEST

/* ---- the dead man ---- */

START_TEST(a_holder_that_is_cut_off_stops_before_the_other_starts)
{
    peer_story_normal(&s, 2);
    s.steps_in_trace = true;
    s.node[0].cut = true;
    peer_story_pass(&s, 15000);
    peer_story_expect(
        &s, "1: [lease] server01 does not hold the baton any more: the lease in the store is not "
            "proven any more; it is stopped\n"
            "1: server01 Active → Degraded: the lease in the store is not proven any more\n"
            "1:   stop: mail on server01\n"
            "1:   look on server01\n"
            "1: server01 Degraded → Standby: all well\n"
            "1: [rogue] server01: evict done in 200 ms\n"
            "2: server02 Standby → FailingOver: nobody serves and nobody else can: the next server "
            "is started\n"
            "2: [failover] failover begins: nobody → server02: nobody serves and nobody else can: "
            "the next server is started\n"
            "2:   grant on server02\n"
            "2:   start: mail on server02\n"
            "2:   verify: smtp on server02\n"
            "2: server02 FailingOver → Active: failover done in 300 ms\n"
            "2: [completed] failover to server02 done in 300 ms, epoch 2\n");
    peer_story_end(&s);
}
END_TEST

START_TEST(it_stops_in_time_although_the_journal_is_full)
{
    peer_story_normal(&s, 2);
    s.node[0].cut = s.node[0].journal_full = true;
    peer_story_pass(&s, 6000);
    ck_assert(!s.node[0].serving);
    peer_story_end(&s);
}
END_TEST

START_TEST(a_holder_that_is_cut_off_for_a_moment_takes_up_where_it_was)
{
    peer_story_normal(&s, 2);
    s.node[0].cut = true;
    peer_story_pass(&s, 5500);
    ck_assert(!s.node[0].serving);
    s.node[0].cut = false;
    peer_story_pass(&s, 4000);
    ck_serves(0);
    ck_assert_int_eq(s.store.epoch, 1);
    ck_traced("1: [failover] start begins: nobody → server01: it is stopped, and the store still "
              "names this node");
    peer_story_end(&s);
}
END_TEST

START_TEST(a_start_that_is_under_way_when_the_lease_ends_is_broken_off)
{
    peer_story_normal(&s, 2);
    s.steps_in_trace = true;
    s.step_ms = 1900;
    group_of(1)->rules.list[GROUP_LIST_START].action[0].deadline_ms = 20000;
    peer_story_kill(&s, 0);
    s.node[0].serving = false;
    while (!s.node[1].run[0].busy || s.node[1].run[0].effect.u.run.kind != GROUP_STEP_START) {
        peer_story_pass(&s, 50);
    }
    s.node[1].run[0].end_ms = s.now_ms + 9000;
    s.node[1].cut = true;
    s.trace[0] = '\0';
    peer_story_pass(&s, 9000);
    peer_story_expect(
        &s, "2: [lease] server02 does not hold the baton any more: the lease in the store is not "
            "proven any more; it is stopped\n"
            "2: server02 FailingOver → Degraded: the lease in the store is not proven any more\n"
            "2: server02 Degraded → Degraded: the lease in the store is not proven any more\n"
            "2: server02 Degraded → Standby: all well\n"
            "2:   stop: mail on server02\n"
            "2:   look on server02\n"
            "2:   look on server02\n");
    peer_story_end(&s);
}
END_TEST

/* Whatever was decided before, the lease is asked once more right before a start. */
START_TEST(no_start_is_begun_when_the_lease_has_run_out_while_it_was_recorded)
{
    static struct group_effects fx;
    struct group *g;
    struct group_step_state *step;

    peer_story_normal(&s, 2);
    s.write_ms = 500;
    g = group_of(1);
    peer_story_kill(&s, 0);
    s.node[0].serving = false;
    do {
        peer_story_pass(&s, 50);
        step = &g->plan[0].steps[g->plan[0].step];
    } while (step->kind != GROUP_STEP_START || step->status != GROUP_STEP_RECORDING);
    g->now_ms = g->peers->stop_at_ms;
    g->recorded_seq = step->record_seq;
    ck_assert(step_advance(g, &fx, &g->plan[0]));
    ck_assert_str_eq(fx.effect[0].u.record.text, "not begun: the lease is not proven");
    peer_story_end(&s);
}
END_TEST

START_TEST(a_daemon_that_stands_still_is_stopped_by_its_guardian)
{
    peer_story_normal(&s, 2);
    s.guardian = true;
    peer_story_pass(&s, 3000);
    s.node[0].stalled_ms = s.now_ms + 20000;
    peer_story_pass(&s, 16000);
    ck_serves(1);
    peer_story_pass(&s, 8000);
    ck_assert_int_eq(group_of(0)->node[0].state, FSM_STANDBY);
    peer_story_end(&s);
}
END_TEST

/* ---- failsafe ---- */

START_TEST(all_others_vouch_while_the_store_is_away_and_the_service_goes_on)
{
    peer_story_begin(&s, 2);
    s.failsafe = true;
    peer_story_boot(&s, 0);
    peer_story_boot(&s, 1);
    peer_story_pass(&s, 6000);
    s.trace[0] = '\0';
    s.steps_in_trace = true;
    s.node[0].cut = s.node[1].cut = true;
    peer_story_pass(&s, 60000);
    s.node[0].cut = s.node[1].cut = false;
    peer_story_pass(&s, 8000);
    peer_story_expect(
        &s,
        "1: [lease] the store is out of reach, and all other nodes consent that this one serves\n"
        "1:   grant on server01\n");
    ck_serves(0);
    ck_assert_int_eq(s.store.epoch, 2);
    peer_story_end(&s);
}
END_TEST

START_TEST(one_who_says_nothing_is_enough_to_stop)
{
    peer_story_begin(&s, 3);
    s.failsafe = true;
    peer_story_boot(&s, 0);
    peer_story_boot(&s, 1);
    peer_story_boot(&s, 2);
    peer_story_pass(&s, 6000);
    s.node[0].cut = s.node[2].apart = true;
    peer_story_pass(&s, 20000);
    ck_assert(!s.node[0].serving);
    ck_serves(2); /* server02 has given its promise for a while, and keeps it */
    peer_story_end(&s);
}
END_TEST

static enum baton_err ask(int node, int64_t epoch, struct baton_error *error)
{
    struct group_event ev = {.kind = GROUP_EV_CONSENT};

    ev.u.consent.until_ms = s.now_ms + 10000;
    ev.u.consent.epoch = epoch;
    ev.u.consent.holder = 0;
    return peer_story_feed(&s, node, &ev, error);
}

START_TEST(who_lost_it_and_was_stopped_vouches_for_the_next_one)
{
    struct baton_error error;

    peer_story_normal(&s, 2);
    s.node[0].cut = true;
    peer_story_pass(&s, 20000);
    ck_serves(1);
    s.node[0].cut = false;
    peer_story_pass(&s, 5000);
    {
        struct group_event ev = {.kind = GROUP_EV_CONSENT};

        ev.u.consent.until_ms = s.now_ms + 10000;
        ev.u.consent.epoch = 2;
        ev.u.consent.holder = 1;
        ck_assert_msg(peer_story_feed(&s, 0, &ev, &error) == BATON_OK, "%s", error.text);
    }
    peer_story_end(&s);
}
END_TEST

START_TEST(a_promise_keeps_a_free_baton_untaken)
{
    struct baton_error error;

    peer_story_normal(&s, 2);
    peer_story_kill(&s, 0);
    s.node[0].serving = false;
    peer_story_pass(&s, 5000);
    ck_assert_int_eq(ask(1, 1, &error), BATON_OK);
    peer_story_pass(&s, 9500);
    ck_assert_int_eq(group_may(group_of(1), 1, FSM_PROMOTE, &error), BATON_REFUSED);
    ck_assert_str_eq(
        error.text, "server02 leaves the baton to whoever holds it, or may hold it, for 1 s more");
    peer_story_pass(&s, 3000);
    ck_serves(1);
    ck_assert_int_eq(ask(1, 1, &error), BATON_REFUSED);
    ck_assert_str_eq(error.text, "server02 holds the baton itself");
    peer_story_end(&s);
}
END_TEST

START_TEST(no_promise_while_a_grant_may_still_come_of_what_was_asked)
{
    struct baton_error error;

    peer_story_normal(&s, 2);
    peer_story_kill(&s, 0);
    s.node[0].serving = false;
    while (!s.node[1].run[0].busy) {
        peer_story_pass(&s, 50);
    }
    ck_assert_int_eq(ask(1, 1, &error), BATON_REFUSED);
    ck_assert_str_eq(error.text, "server02 is about to take the baton");
    s.node[1].cut = true; /* it is on its way already, and no answer comes back */
    peer_story_pass(&s, 2600);
    ck_assert_int_eq(group_of(1)->plan[0].kind, GROUP_PLAN_NONE);
    ck_assert_int_eq(ask(1, 1, &error), BATON_REFUSED);
    ck_assert_str_eq(
        error.text, "server02 asked the store for the baton, and does not know what came of it");
    ck_assert_int_eq(ask(1, 2, &error), BATON_OK); /* somebody else has that one */
    peer_story_end(&s);
}
END_TEST

START_TEST(a_newer_grant_is_no_matter_for_a_promise)
{
    struct baton_error error;

    to_server02();
    ck_assert_int_eq(ask(0, 1, &error), BATON_REFUSED);
    ck_assert_str_eq(error.text, "the baton was granted to server02 with epoch 2");
    peer_story_end(&s);
}
END_TEST

/* ---- words that come late, or from elsewhere ---- */

static void snapshot(int node, int64_t epoch, int holder, bool mine)
{
    struct group_event ev = {.kind = GROUP_EV_STORE};

    ev.u.store.epoch = epoch;
    ev.u.store.granted_at = s.store.granted_at;
    ev.u.store.holder = holder;
    ev.u.store.mine = mine;
    ev.u.store.how = GROUP_PLAN_FAILOVER;
    ev.u.store.why = "a word";
    peer_story_feed(&s, node, &ev, NULL);
}

static void proven(int node, int64_t until_ms)
{
    struct group_event ev = {.kind = GROUP_EV_PROVEN};

    ev.u.proven.stop_at_ms = until_ms;
    peer_story_feed(&s, node, &ev, NULL);
}

static void set_back(int64_t epoch, int holder, int64_t lease)
{
    s.store.epoch = epoch;
    s.store.holder = holder;
    s.store.lease = lease;
    s.store.revision++;
}

START_TEST(the_guardian_vouches_for_what_serves_until_its_lease_is_taken_up)
{
    struct group_event gone = {.kind = GROUP_EV_PROVEN};

    peer_story_normal(&s, 2);
    s.guardian = true;
    peer_story_pass(&s, 3000);
    s.node[0].cut = true;
    peer_story_boot(&s, 0);
    group_of(0)->rules.settle_ms = 500;
    peer_story_feed(&s, 0, &gone, NULL); /* the lease of the Baton before */
    snapshot(0, 1, 0, false);
    s.steps_in_trace = true;
    peer_story_pass(&s, 1000);
    ck_assert_msg(!traced("stop"), "it was stopped:\n%s", s.trace);
    ck_serves(0);
    peer_story_end(&s);
}
END_TEST

START_TEST(what_is_started_by_hand_in_a_pause_takes_the_free_baton_up)
{
    to_server02();
    peer_story_pause(&s, true);
    peer_story_pass(&s, 500);
    peer_story_kill(&s, 1);
    s.node[1].serving = false;
    peer_story_pass(&s, 15000);
    ck_assert(!s.node[0].serving);
    s.node[0].serving = s.node[0].by_hand = true;
    peer_story_pass(&s, 3000);
    ck_serves(0);
    ck_assert_int_eq(s.store.holder, 0);
    peer_story_end(&s);
}
END_TEST

START_TEST(a_store_that_is_set_back_right_after_its_own_grant_is_believed)
{
    peer_story_normal(&s, 2);
    peer_story_kill(&s, 0);
    s.node[0].serving = false;
    while (group_of(1)->holder != 1) {
        peer_story_pass(&s, 50);
    }
    s.trace[0] = '\0';
    set_back(1, GROUP_NOBODY, 0); /* before it has heard of that grant */
    peer_story_pass(&s, 1000);
    peer_story_expect(
        &s, "2: [hold] the store is at epoch 1, and was at 2 before: it is an old copy, or another "
            "one. When it is the right one, say so: baton resume mail\n"
            "2: [lease] server02 does not hold the baton any more: the store has the baton free; "
            "it is stopped\n"
            "2: server02 FailingOver → Degraded: the store has the baton free\n"
            "2: server02 Degraded → Degraded: the store has the baton free\n"
            "2: server02 Degraded → Standby: all well\n"
            "2: [rogue] server02: evict done in 200 ms\n");
    peer_story_boot(&s, 0);
    peer_story_pass(&s, 10000);
    ck_serves(0);
    peer_story_end(&s);
}
END_TEST

START_TEST(the_same_epoch_granted_to_another_node_is_not_the_one_that_was_known)
{
    to_server02();
    peer_story_kill(&s, 0);
    set_back(1, GROUP_NOBODY, 0);
    s.node[0].memory.epoch = 1; /* it was down at that move */
    peer_story_pass(&s, 1000);
    peer_story_boot(&s, 0);
    peer_story_pass(&s, 10000);
    ck_serves(0);
    ck_assert_int_eq(s.store.epoch, 2);
    ck_assert_int_eq(group_of(1)->hold, GROUP_HOLD_EPOCH);
    peer_story_order(&s, 1, GROUP_CMD_RESUME, GROUP_NOBODY, false, NULL, NULL);
    peer_story_pass(&s, 1000);
    ck_assert_int_eq(group_of(1)->hold, GROUP_HOLD_NONE);
    peer_story_end(&s);
}
END_TEST

START_TEST(a_store_that_names_the_holder_before_a_move_again_holds_him_too)
{
    int64_t lease;

    peer_story_normal(&s, 2);
    lease = s.store.lease;
    ck_assert_int_eq(
        peer_story_order(&s, 0, GROUP_CMD_FAILOVER, 1, false, "an exercise", NULL), BATON_OK);
    peer_story_pass(&s, 3000);
    set_back(1, 0, lease);
    peer_story_pass(&s, 20000);
    ck_assert(!s.node[0].serving && !s.node[1].serving);
    ck_assert_int_eq(group_of(0)->hold, GROUP_HOLD_EPOCH);
    peer_story_order(&s, 0, GROUP_CMD_RESUME, GROUP_NOBODY, false, NULL, NULL);
    peer_story_pass(&s, 3000);
    ck_serves(0);
    peer_story_end(&s);
}
END_TEST

START_TEST(a_baton_whose_lease_is_gone_is_not_ours_again_by_a_late_snapshot)
{
    peer_story_normal(&s, 2);
    proven(0, 0);
    ck_assert_int_eq(group_of(0)->holder, GROUP_NOBODY);
    proven(0, s.now_ms + 4000); /* of a new lease */
    snapshot(0, 1, 0, true);
    ck_assert_int_eq(group_of(0)->holder, GROUP_NOBODY);
    ck_assert(!group_of(0)->peers->mine);
    peer_story_end(&s);
}
END_TEST

/* The store is asked to grant the baton to server02, and has not answered yet. */
static void ask_for_grant(void)
{
    peer_story_normal(&s, 2);
    peer_story_kill(&s, 0);
    s.node[0].serving = false;
    while (!s.node[1].run[0].busy) {
        peer_story_pass(&s, 50);
    }
}

static void answer_grant(void)
{
    struct group_event ev = {.kind = GROUP_EV_STEP_ENDED};

    ev.u.step_ended.ref = s.node[1].run[0].effect.u.run.ref;
    ev.u.step_ended.outcome = GROUP_OK;
    ev.u.step_ended.detail = "done";
    s.node[1].run[0].busy = false;
    peer_story_feed(&s, 1, &ev, NULL);
}

START_TEST(a_grant_to_a_lease_that_went_meanwhile_is_not_believed)
{
    ask_for_grant();
    proven(1, 0);
    proven(1, s.now_ms + 4000);
    answer_grant();
    ck_assert_int_eq(group_of(1)->holder, GROUP_NOBODY);
    ck_assert(!group_of(1)->peers->mine);
    peer_story_end(&s);
}
END_TEST

START_TEST(the_store_says_nothing_at_all_until_the_grant_is_overdue)
{
    int i;

    to_server02();
    s.lose_grant = true;
    peer_story_propose(&s, 1, 0, FSM_RECLAIM, "server01 is well again", NULL);
    while (s.lose_grant) {
        peer_story_pass(&s, 50);
    }
    for (i = 0; i < PEER_FLIGHT_MAX; i++) {
        if (s.flight[i].busy && s.flight[i].ask == PEER_GRANT) {
            s.flight[i].due_ms = INT64_MAX;
        }
    }
    s.node[1].cut = true;
    peer_story_pass(&s, s.rules.look_deadline_ms + 1000);
    ck_assert_ptr_nonnull(strstr(s.trace, "cancelled: grant on server01: timed out after "));
    ck_assert_ptr_nonnull(
        strstr(s.trace, "2: server02 Active → Standby: the baton may have been passed on\n"));
    ck_serves(0);
}
END_TEST

START_TEST(a_grant_whose_lease_is_not_proven_any_more_starts_nothing)
{
    ask_for_grant();
    group_of(1)->peers->lease_ms = s.now_ms; /* so long did the answer take */
    answer_grant();
    ck_assert_int_eq(group_of(1)->holder, GROUP_NOBODY);
    ck_assert(!s.node[1].serving);
    peer_story_end(&s);
}
END_TEST

START_TEST(the_store_told_of_the_grant_and_of_its_end_before_the_answer_came)
{
    ask_for_grant();
    snapshot(1, 2, GROUP_NOBODY, false);
    answer_grant();
    ck_assert_int_eq(group_of(1)->holder, GROUP_NOBODY);
    ck_assert(!group_of(1)->peers->mine);
    peer_story_end(&s);
}
END_TEST

START_TEST(the_snapshot_that_it_is_ours_comes_before_the_answer)
{
    peer_story_normal(&s, 2);
    s.steps_in_trace = true;
    peer_story_kill(&s, 0);
    s.node[0].serving = false;
    while (!s.node[1].run[0].busy) {
        peer_story_pass(&s, 50);
    }
    snapshot(1, 2, 1, true);
    ck_assert_int_eq(group_of(1)->holder, GROUP_NOBODY); /* nothing before the guardian is armed */
    peer_story_pass(&s, 2000);
    ck_serves(1);
    ck_assert_int_eq(group_of(1)->epoch, 2);
    ck_assert_int_eq(group_of(1)->n_moves, 1);
    peer_story_end(&s);
}
END_TEST

START_TEST(a_store_that_went_back_holds_the_group_until_somebody_says_it_is_right)
{
    to_server02();
    set_back(1, GROUP_NOBODY, 0);
    peer_story_pass(&s, 20000);
    ck_assert(!s.node[0].serving && !s.node[1].serving);
    ck_assert_int_eq(group_of(0)->hold, GROUP_HOLD_EPOCH);
    ck_traced("1: [hold] the store is at epoch 1, and was at 2 before: it is an old copy, or "
              "another one. When it is the right one, say so: baton resume mail");
    peer_story_order(&s, 1, GROUP_CMD_RESUME, GROUP_NOBODY, false, NULL, NULL);
    peer_story_pass(&s, 6000);
    ck_serves(0);
    ck_assert_int_eq(s.store.epoch, 1003);
    peer_story_end(&s);
}
END_TEST

START_TEST(a_node_with_another_configuration_is_not_fit_and_says_why)
{
    struct group_event proven = {.kind = GROUP_EV_PROVEN};

    peer_story_normal(&s, 2);
    proven.u.proven.stop_at_ms = group_of(1)->peers->lease_ms;
    proven.u.proven.difference = "its configuration differs from server01's";
    peer_story_feed(&s, 1, &proven, NULL);
    ck_assert_int_eq(group_of(1)->node[1].state, FSM_DEGRADED);
    ck_assert_str_eq(group_of(1)->node[1].fit_why, proven.u.proven.difference);
    peer_story_end(&s);
}
END_TEST

START_TEST(a_free_baton_is_taken_however_often_it_was_moved)
{
    int i;

    peer_story_normal(&s, 2);
    for (i = 0; i < 6; i++) {
        int holder = s.store.holder;

        peer_story_kill(&s, holder);
        s.node[holder].serving = false;
        peer_story_pass(&s, 15000);
        ck_serves(1 - holder);
        peer_story_boot(&s, holder);
        peer_story_pass(&s, 6000);
    }
    ck_assert_int_ge(group_moves(group_of(s.store.holder)), 3);
    peer_story_end(&s);
}
END_TEST

START_TEST(another_node_that_serves_unasked_is_told_of_once_and_left_to_its_baton)
{
    peer_story_normal(&s, 2);
    s.node[1].stop_fails = true;
    s.node[1].serving = s.node[1].by_hand = true;
    peer_story_pass(&s, 40000);
    s.node[1].serving = false;
    ck_traced("1: [rogue] server02 serves without the baton (server01 has it): its own Baton "
              "should have stopped it");
    ck_traced("2: [rogue] server02 serves without the baton (server01 has it): it is stopped");
    ck_serves(0);
    peer_story_end(&s);
}
END_TEST

/* ---- what seldom happens ---- */

START_TEST(a_group_that_no_store_can_serve_is_refused)
{
    struct site site = story_site(1);
    struct group_setup setup = {.site = &site, .peers = true, .shadow = true};
    struct baton_error error;
    struct group *g;

    peer_story_begin(&s, 2);
    setup.rules = &s.rules;
    setup.memory.holder = GROUP_NOBODY;
    ck_assert_int_eq(group_new(&setup, &g, &error), BATON_INVALID);
    ck_assert_str_eq(error.text, "group mail: a shadow takes no baton, so it has no lease store");
    setup.shadow = false;
    setup.self = 1;
    ck_assert_int_eq(group_new(&setup, &g, &error), BATON_INVALID);
    ck_assert(strstr(error.text, "this node is none of the group's") != NULL);
}
END_TEST

START_TEST(what_another_baton_says_of_its_probes_is_shown)
{
    struct group_event ev = {.kind = GROUP_EV_MEMBER};
    struct group_member m = {.node = 1, .state = FSM_STANDBY, .fit = GROUP_YES, .n_probes = 1};
    const struct group_health *h;
    struct baton_error error;

    peer_story_normal(&s, 2);
    strcpy(m.probe[0].name, s.rules.probe[0].name);
    strcpy(m.probe[0].detail, "no answer within 2 s");
    m.probe[0].status = m.probe[0].last = GROUP_FAIL;
    m.probe[0].run = 4;
    m.rests = true;
    ev.u.member.node = 1;
    ev.u.member.member = &m;
    peer_story_feed(&s, 0, &ev, NULL);
    h = &group_of(0)->node[1].health[0];
    ck_assert_int_eq(h->status, GROUP_FAIL);
    ck_assert_int_eq(h->run, 4);
    ck_assert_str_eq(h->detail, "no answer within 2 s");
    peer_story_verdict(&s, 0, GROUP_NO, "smtp failed 3/3");
    ck_assert_int_eq(group_may(group_of(0), 1, FSM_PROMOTE, &error), BATON_REFUSED);
    ck_assert_msg(strstr(error.text, "server02 rests") != NULL, "%s", error.text);
    peer_story_end(&s);
}
END_TEST

START_TEST(the_right_store_is_back_and_the_hold_ends)
{
    to_server02();
    snapshot(0, 1, GROUP_NOBODY, false);
    ck_assert_int_eq(group_of(0)->hold, GROUP_HOLD_EPOCH);
    snapshot(0, 2, 1, false);
    ck_assert_int_eq(group_of(0)->hold, GROUP_HOLD_NONE);
    peer_story_end(&s);
}
END_TEST

START_TEST(a_frozen_group_stops_in_time_all_the_same)
{
    peer_story_normal(&s, 2);
    group_of(0)->node[0].state = FSM_STANDBY; /* a bug */
    peer_story_pass(&s, 1000);
    ck_assert_int_eq(group_of(0)->hold, GROUP_HOLD_FROZEN);
    ck_serves(0);
    s.node[0].cut = true;
    peer_story_pass(&s, 20000);
    ck_assert(!s.node[0].serving);
    ck_serves(1);
    peer_story_end(&s);
}
END_TEST

START_TEST(paused_and_started_by_hand_elsewhere_it_is_left_alone)
{
    peer_story_normal(&s, 2);
    peer_story_pause(&s, true);
    peer_story_pass(&s, 3000);
    s.node[0].serving = false;
    peer_story_verdict(&s, 0, GROUP_NO, "smtp failed 3/3");
    peer_story_pass(&s, 8000);
    s.node[1].serving = s.node[1].by_hand = true;
    peer_story_pass(&s, 8000);
    ck_traced("server02 serves without the baton; the group is paused, so it is left alone");
    ck_serves(1);
    peer_story_end(&s);
}
END_TEST

START_TEST(who_is_out_is_the_stores_to_say)
{
    struct baton_error error;

    peer_story_normal(&s, 2);
    ck_assert_int_eq(
        peer_story_order(&s, 0, GROUP_CMD_CONFIRM_OUT, 1, false, "off", &error), BATON_REFUSED);
    ck_assert(strstr(error.text, "with a lease store nobody has to be confirmed out") != NULL);
    ck_assert_int_eq(
        peer_story_order(&s, 0, GROUP_CMD_MAINTENANCE, 1, false, "disks", &error), BATON_REFUSED);
    ck_assert_str_eq(error.text, "server02 is looked after by its own Baton: say it there");
    peer_story_end(&s);
}
END_TEST

START_TEST(maintenance_of_the_holder_begins_when_the_other_one_serves)
{
    peer_story_normal(&s, 2);
    ck_assert_int_eq(
        peer_story_order(&s, 0, GROUP_CMD_MAINTENANCE, 0, false, "disks", NULL), BATON_OK);
    ck_assert_str_eq(group_of(0)->node[0].maintenance, "");
    peer_story_pass(&s, 10000);
    ck_serves(1);
    ck_assert_str_eq(group_of(0)->node[0].maintenance, "maintenance by root: disks");
    peer_story_end(&s);
}
END_TEST

START_TEST(maintenance_does_not_begin_where_the_other_one_gives_the_baton_back)
{
    peer_story_normal(&s, 2);
    s.node[1].start_fails = true;
    ck_assert_int_eq(
        peer_story_order(&s, 0, GROUP_CMD_MAINTENANCE, 0, false, "disks", NULL), BATON_OK);
    peer_story_pass(&s, 60000);
    ck_traced("the maintenance of server01 has not begun: no other server could take over");
    ck_serves(0);
    peer_story_end(&s);
}
END_TEST

START_TEST(a_holder_whose_journal_hangs_gives_up_a_dead_service)
{
    peer_story_normal(&s, 2);
    s.write_ms = GROUP_DAY_MS;
    s.node[0].serving = false;
    peer_story_verdict(&s, 0, GROUP_NO, "smtp failed 3/3");
    peer_story_pass(&s, 29000);
    ck_assert(!group_lets_lease_lapse(group_of(0)));
    peer_story_pass(&s, 40000);
    ck_traced("server01 does not hold the baton any more: it does not serve, and can't hand over");
    ck_assert(group_lets_lease_lapse(group_of(0)));
    /* Only once it is seen stopped: a guardian whose stop reports success feeds the watchdog on. */
    group_of(0)->peers->watchdog = true;
    group_of(0)->node[0].confirmed_out = false;
    ck_assert(!group_lets_lease_lapse(group_of(0)));
    peer_story_end(&s);
}
END_TEST

START_TEST(an_alarm_told_to_the_wrong_baton_says_whom_to_tell)
{
    struct group_alert_answer answer = {0};
    struct group_event ev = {.kind = GROUP_EV_ALERT};

    peer_story_normal(&s, 2);
    group_of(1)->rules.alert_failover = true;
    ev.u.alert.down = true;
    ev.u.alert.node = 0;
    ev.u.alert.name = ev.u.alert.text = "";
    ev.u.alert.by = "prometheus";
    ev.u.alert.since_ms = INT64_MIN;
    ev.u.alert.answer = &answer;
    peer_story_feed(&s, 1, &ev, NULL);
    ck_assert_int_eq(answer.end, GROUP_ALERT_NOTHING);
    ck_assert_msg(strstr(answer.text, "alarms are to be sent to all Batons"), "%s", answer.text);
    peer_story_end(&s);
}
END_TEST

static void end_step(int node, enum group_outcome outcome)
{
    struct group_event ev = {.kind = GROUP_EV_STEP_ENDED};

    ev.u.step_ended.ref = s.node[node].run[0].effect.u.run.ref;
    ev.u.step_ended.outcome = outcome;
    ev.u.step_ended.detail = "refused";
    s.node[node].run[0].busy = false;
    peer_story_feed(&s, node, &ev, NULL);
}

START_TEST(the_store_refuses_to_pass_it_on_and_it_stays)
{
    peer_story_normal(&s, 2);
    peer_story_order(&s, 0, GROUP_CMD_FAILOVER, 1, false, "an exercise", NULL);
    while (!s.node[0].run[0].busy || s.node[0].run[0].effect.u.run.kind != GROUP_STEP_GRANT) {
        peer_story_pass(&s, 10);
    }
    end_step(0, GROUP_FAIL);
    ck_assert_int_eq(group_of(0)->holder, 0);
    peer_story_end(&s);
}
END_TEST

START_TEST(a_step_without_a_lease_or_on_the_node_of_another_baton_is_caught)
{
    struct group_effects *fx = &s.node[0].fx;
    struct group_effect *run = &fx->effect[0];

    peer_story_normal(&s, 2);
    memset(run, 0, sizeof *run);
    run->kind = GROUP_DO_RUN;
    run->u.run.kind = GROUP_STEP_STOP;
    run->u.run.node = 1;
    fx->count = 1;
    check_invariants(group_of(0), fx, 0);
    ck_assert(strstr(group_of(0)->hold_why, "a step runs on a node that has a Baton") != NULL);
    peer_story_end(&s);
    peer_story_normal(&s, 2);
    memset(run, 0, sizeof *run);
    run->kind = GROUP_DO_RUN;
    run->u.run.kind = GROUP_STEP_START;
    run->u.run.node = 0;
    run->u.run.ref.epoch = 1;
    fx->count = 1;
    group_of(0)->now_ms += 60000; /* the lease is over by now */
    check_invariants(group_of(0), fx, 0);
    ck_assert(strstr(group_of(0)->hold_why, "a start step runs without a proven lease") != NULL);
    fx->count = 0;
    peer_story_end(&s);
}
END_TEST

START_TEST(the_store_names_another_holder_while_something_runs_here)
{
    peer_story_normal(&s, 2);
    s.node[0].serving = false; /* it is started again where it is */
    s.step_ms = 2000;
    while (group_of(0)->plan[0].kind == GROUP_PLAN_NONE) {
        peer_story_pass(&s, 50);
    }
    snapshot(0, 2, 1, false);
    ck_assert_int_eq(group_of(0)->holder, 1);
    ck_traced("the store names another holder");
    peer_story_end(&s);
}
END_TEST

START_TEST(a_confirmed_holder_gives_the_baton_up)
{
    peer_story_normal(&s, 2);
    peer_story_pause(&s, true);
    peer_story_pass(&s, 3000);
    s.node[0].serving = false;
    peer_story_pass(&s, 3000);
    ck_assert_int_eq(
        peer_story_order(&s, 0, GROUP_CMD_CONFIRM_OUT, 0, false, "stopped", NULL), BATON_OK);
    ck_assert_int_eq(group_of(0)->holder, GROUP_NOBODY);
    peer_story_end(&s);
}
END_TEST

START_TEST(what_was_taken_meanwhile_is_not_asked_for_nor_given_up)
{
    peer_story_normal(&s, 2);
    peer_story_kill(&s, 0);
    s.node[0].serving = false;
    while (!s.node[1].run[0].busy) {
        peer_story_pass(&s, 50);
    }
    group_of(1)->peers->holder = 0;
    ck_assert(!peer_asks(group_of(1), &group_of(1)->plan[0]));
    peer_story_end(&s);
    peer_story_normal(&s, 2);
    peer_story_order(&s, 0, GROUP_CMD_FAILOVER, 1, false, "an exercise", NULL);
    while (!s.node[0].run[0].busy || s.node[0].run[0].effect.u.run.kind != GROUP_STEP_GRANT) {
        peer_story_pass(&s, 10);
    }
    group_of(0)->holder = GROUP_NOBODY;
    end_step(0, GROUP_UNKNOWN);
    ck_assert_int_eq(group_of(0)->holder, GROUP_NOBODY);
    peer_story_end(&s);
}
END_TEST

START_TEST(a_refusal_for_a_lease_that_went_meanwhile_proves_nothing)
{
    peer_story_normal(&s, 2);
    peer_story_kill(&s, 0);
    s.node[0].serving = false;
    while (!s.node[1].run[0].busy) {
        peer_story_pass(&s, 50);
    }
    proven(1, 0);
    proven(1, s.now_ms + 4000);
    end_step(1, GROUP_FAIL);
    ck_assert(!group_of(1)->peers->refused);
    peer_story_end(&s);
}
END_TEST

START_TEST(a_baton_that_comes_back_waits_until_it_has_looked_and_until_its_promise_is_over)
{
    struct baton_error error;

    peer_story_normal(&s, 2);
    s.node[0].serving = false;
    peer_story_boot(&s, 0);
    proven(0, s.now_ms + 4000);
    snapshot(0, 1, 0, true);
    ck_assert_int_eq(group_of(0)->holder, GROUP_NOBODY);
    peer_story_end(&s);
    peer_story_normal(&s, 2);
    ck_assert_int_eq(ask(1, 1, &error), BATON_OK);
    snapshot(1, 2, 1, true);
    ck_assert_int_eq(group_of(1)->holder, GROUP_NOBODY);
    peer_story_end(&s);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("group, among peers");
    SRunner *runner = srunner_create(suite);
    TCase *tc = tcase_create("stories");
    int failed;

    tcase_add_test(tc, the_best_node_takes_the_free_baton_and_starts);
    tcase_add_test(tc, the_holder_loses_power_and_the_other_takes_over_when_the_lease_is_out);
    tcase_add_test(tc, a_better_node_that_does_not_take_it_has_its_time_and_no_more);
    tcase_add_test(tc, whoever_serves_before_the_first_baton_came_is_taken_up_as_it_is);
    tcase_add_test(tc, what_serves_goes_on_where_the_free_baton_can_not_be_taken_up);
    tcase_add_test(tc, the_best_node_goes_first_when_what_served_without_the_baton_stops);
    tcase_add_test(tc, what_serves_without_the_baton_stops_before_the_others_hear_no_more_of_it);
    tcase_add_test(tc, nobody_starts_it_before_whoever_serves_had_time_to_say_so);
    tcase_add_test(tc, a_daemon_that_comes_back_finds_its_service_untouched);
    tcase_add_test(tc, a_paused_group_takes_nothing);
    tcase_add_test(tc, nobody_takes_a_baton_that_a_stranger_holds);
    tcase_add_test(tc, a_node_with_another_configuration_is_not_fit_and_says_why);
    tcase_add_test(tc, the_holder_hands_it_to_the_preferred_node_and_that_one_starts);
    tcase_add_test(tc, nothing_is_stopped_for_a_move_that_the_store_would_refuse);
    tcase_add_test(tc, a_move_that_is_another_batons_is_refused_with_its_name);
    tcase_add_test(tc, a_veto_keeps_it_where_it_is);
    tcase_add_test(tc, it_was_passed_and_the_answer_is_lost);
    tcase_add_test(tc, nobody_knows_whether_it_was_passed_then_it_is_not_served_with_any_more);
    tcase_add_test(tc, a_failed_start_is_undone_and_released_and_the_next_one_takes_it);
    tcase_add_test(tc, a_node_that_cannot_be_stopped_keeps_the_baton);
    tcase_add_test(tc, a_holder_that_is_cut_off_stops_before_the_other_starts);
    tcase_add_test(tc, it_stops_in_time_although_the_journal_is_full);
    tcase_add_test(tc, a_holder_that_is_cut_off_for_a_moment_takes_up_where_it_was);
    tcase_add_test(tc, a_start_that_is_under_way_when_the_lease_ends_is_broken_off);
    tcase_add_test(tc, a_daemon_that_stands_still_is_stopped_by_its_guardian);
    tcase_add_test(tc, no_start_is_begun_when_the_lease_has_run_out_while_it_was_recorded);
    tcase_add_test(tc, all_others_vouch_while_the_store_is_away_and_the_service_goes_on);
    tcase_add_test(tc, one_who_says_nothing_is_enough_to_stop);
    tcase_add_test(tc, who_lost_it_and_was_stopped_vouches_for_the_next_one);
    tcase_add_test(tc, a_promise_keeps_a_free_baton_untaken);
    tcase_add_test(tc, no_promise_while_a_grant_may_still_come_of_what_was_asked);
    tcase_add_test(tc, a_newer_grant_is_no_matter_for_a_promise);
    tcase_add_test(tc, the_guardian_vouches_for_what_serves_until_its_lease_is_taken_up);
    tcase_add_test(tc, what_is_started_by_hand_in_a_pause_takes_the_free_baton_up);
    tcase_add_test(tc, a_store_that_is_set_back_right_after_its_own_grant_is_believed);
    tcase_add_test(tc, the_same_epoch_granted_to_another_node_is_not_the_one_that_was_known);
    tcase_add_test(tc, a_store_that_names_the_holder_before_a_move_again_holds_him_too);
    tcase_add_test(tc, a_baton_whose_lease_is_gone_is_not_ours_again_by_a_late_snapshot);
    tcase_add_test(tc, a_grant_to_a_lease_that_went_meanwhile_is_not_believed);
    tcase_add_test(tc, the_store_says_nothing_at_all_until_the_grant_is_overdue);
    tcase_add_test(tc, a_grant_whose_lease_is_not_proven_any_more_starts_nothing);
    tcase_add_test(tc, the_store_told_of_the_grant_and_of_its_end_before_the_answer_came);
    tcase_add_test(tc, the_snapshot_that_it_is_ours_comes_before_the_answer);
    tcase_add_test(tc, a_store_that_went_back_holds_the_group_until_somebody_says_it_is_right);
    tcase_add_test(tc, a_free_baton_is_taken_however_often_it_was_moved);
    tcase_add_test(tc, another_node_that_serves_unasked_is_told_of_once_and_left_to_its_baton);
    suite_add_tcase(suite, tc);
    tcase_add_test(tc, a_group_that_no_store_can_serve_is_refused);
    tcase_add_test(tc, what_another_baton_says_of_its_probes_is_shown);
    tcase_add_test(tc, the_right_store_is_back_and_the_hold_ends);
    tcase_add_test(tc, a_frozen_group_stops_in_time_all_the_same);
    tcase_add_test(tc, paused_and_started_by_hand_elsewhere_it_is_left_alone);
    tcase_add_test(tc, who_is_out_is_the_stores_to_say);
    tcase_add_test(tc, maintenance_of_the_holder_begins_when_the_other_one_serves);
    tcase_add_test(tc, maintenance_does_not_begin_where_the_other_one_gives_the_baton_back);
    tcase_add_test(tc, a_holder_whose_journal_hangs_gives_up_a_dead_service);
    tcase_add_test(tc, an_alarm_told_to_the_wrong_baton_says_whom_to_tell);
    tcase_add_test(tc, the_store_refuses_to_pass_it_on_and_it_stays);
    tcase_add_test(tc, a_step_without_a_lease_or_on_the_node_of_another_baton_is_caught);
    tcase_add_test(tc, the_store_names_another_holder_while_something_runs_here);
    tcase_add_test(tc, a_confirmed_holder_gives_the_baton_up);
    tcase_add_test(tc, what_was_taken_meanwhile_is_not_asked_for_nor_given_up);
    tcase_add_test(tc, a_refusal_for_a_lease_that_went_meanwhile_proves_nothing);
    tcase_add_test(
        tc, a_baton_that_comes_back_waits_until_it_has_looked_and_until_its_promise_is_over);
    srunner_run_all(runner, CK_NORMAL);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}

/* What the nodes remember of the last epoch, and what a group makes of it. */
#include "fixtures/simulated/group_story.h"
#include "unit.h"

#include <stdlib.h>
#include <string.h>

static struct story s;

static void marked(int node, enum group_outcome outcome, int64_t asked_epoch, int64_t epoch)
{
    struct group_event ev = {.kind = GROUP_EV_FENCING_TOKEN};

    ev.u.fencing_token.node = node;
    ev.u.fencing_token.outcome = outcome;
    ev.u.fencing_token.asked_epoch = asked_epoch;
    ev.u.fencing_token.epoch = epoch;
    story_feed(&s, &ev, NULL);
}

/* server01 serves with epoch 1, and both nodes remember that. */
static void normal(void)
{
    story_begin(&s, 2);
    s.setup.fencing_tokens = true;
    story_set_serving(&s, 0, true);
    story_boot(&s);
    marked(0, GROUP_OK, 0, 0);
    marked(1, GROUP_OK, 0, 0);
    story_pass(&s, 10000);
    ck_assert_int_eq(s.group->node[0].state, FSM_ACTIVE);
    s.trace[0] = '\0';
}

static const char hold[] =
    "[blocked] server02 was given epoch 9 by another controller, and this one "
    "is at 1: there is a second one, or this one's state is an old copy. "
    "Stop the wrong one. If this one is right, run: baton resume mail\n";

TEST(a_server_under_a_new_address_is_a_stranger_until_it_shows_its_mark)
{
    normal();
    group_set_way(
        s.group, 0, &(struct site){.node[0].way = 4711}); /* the next start has another one */
    s.memory.has_token[0] = true;
    s.memory.token_way[0] = s.group->node[0].way;
    story_boot(&s);
    marked(0, GROUP_UNKNOWN, 1, 0);
    ck_assert_ptr_nonnull(
        strstr(s.trace, "server01: another machine answers under this name, or none"));
    marked(0, GROUP_OK, 1, 1);
    ck_assert_ptr_nonnull(strstr(s.trace, "server01: the old machine answers again"));
    story_end(&s);
}

/* The last start kept server01's token in another directory. */
static void restart_with_another_directory(uint32_t old_way)
{
    normal();
    group_set_way(s.group, 0, &(struct site){.node[0].way = old_way, .token_directory[0] = 4711});
    marked(0, GROUP_OK, 1, 1);
    story_pass(&s, 1000);
    ck_assert_uint_eq(s.memory.token_directory[0], 4711);
    story_boot(&s);
    marked(0, GROUP_OK, 1, 0);
    marked(1, GROUP_OK, 1, 0);
    story_pass(&s, 10000);
}

TEST(no_token_is_expected_in_a_new_directory_until_one_was_written)
{
    restart_with_another_directory(0);
    ck_assert_ptr_null(strstr(s.trace, "another machine"));
    ck_assert_int_eq(s.group->node[0].state, FSM_ACTIVE);
    marked(0, GROUP_OK, 1, 1);
    story_pass(&s, 1000);
    story_boot(&s);
    marked(0, GROUP_OK, 1, 0);
    ck_assert_ptr_nonnull(strstr(s.trace, "server01: another machine answers"));
    story_end(&s);
}

TEST(a_new_directory_does_not_excuse_a_new_address)
{
    restart_with_another_directory(4711);
    ck_assert_ptr_nonnull(strstr(s.trace, "server01: another machine answers"));
    story_end(&s);
}

TEST(a_server_that_cannot_remember_is_the_last_choice)
{
    struct baton_error error;

    story_begin(&s, 3);
    s.setup.fencing_tokens = true;
    story_set_serving(&s, 0, true);
    story_boot(&s);
    story_pass(&s, 20000);
    marked(1, GROUP_UNKNOWN, 1, 0);
    story_feed(
        &s,
        &(struct group_event){.kind = GROUP_EV_VERDICT,
                              .u.verdict = {.node = 0, .fit = GROUP_NO, .why = "smtp failed"}},
        NULL);
    ck_assert_int_eq(group_may(s.group, 1, FSM_PROMOTE, &error), BATON_REFUSED);
    ck_assert_str_eq(error.text, "server02 can't remember the last grant, so server03 goes first");
    marked(2, GROUP_UNKNOWN, 1, 0);
    ck_assert_int_eq(group_may(s.group, 1, FSM_PROMOTE, &error), BATON_OK);
    story_end(&s);
}

TEST(nothing_is_decided_before_each_node_was_asked_or_the_time_to_settle_is_over)
{
    story_begin(&s, 2);
    s.setup.fencing_tokens = true;
    story_set_serving(&s, 0, true);
    story_boot(&s);
    marked(0, GROUP_OK, 0, 0);
    story_pass(&s, s.rules.settle_ms - 100);
    ck_assert_int_eq(s.group->phase, GROUP_SETTLING);
    story_pass(&s, 3000);
    ck_assert_int_eq(s.group->node[0].state, FSM_ACTIVE);
    story_end(&s);
}

TEST(a_node_that_knows_of_a_newer_epoch_holds_the_group_and_nothing_is_touched)
{
    normal();
    marked(1, GROUP_FAIL, 1, 9);
    story_expect(&s, hold);
    s.node[0].verdict = GROUP_NO;
    s.node[0].verdict_why = "smtp failed 3/3";
    story_verdict(&s, 0, GROUP_NO, "smtp failed 3/3");
    ck_assert_int_eq(story_propose(&s, 1, FSM_PROMOTE, "server01 is not fit", NULL), BATON_REFUSED);
    story_set_serving(&s, 1, true); /* the other controller starts it there */
    story_set_serving(&s, 0, false);
    story_pass(&s, 60000);
    ck_assert(story_serves(&s, 1));
    story_end(&s);
}

TEST(a_second_controller_is_told_of_once_however_many_nodes_know_it)
{
    int i;

    normal();
    for (i = 0; i < 10; i++) {
        marked(1 - i % 2, GROUP_FAIL, 1, 9);
    }
    story_expect(&s, hold);
    story_end(&s);
}

TEST(a_second_controller_is_not_forgotten_for_a_full_disk_or_a_broken_policy)
{
    struct group_event ev = {.kind = GROUP_EV_POLICY_BROKEN};

    normal();
    marked(1, GROUP_FAIL, 1, 9);
    s.journal_full = true;
    story_order(&s, GROUP_CMD_RELOAD, GROUP_NOBODY, false, NULL, NULL); /* a record */
    story_pass(&s, 5000);
    s.journal_full = false;
    story_pass(&s, 5000);
    ck_assert_int_eq(s.group->hold, GROUP_HOLD_EPOCH);
    ev.u.policy_broken.why = "mail.lua:7: no field";
    story_feed(&s, &ev, NULL);
    ck_assert_int_eq(group_set_rules(s.group, &s.rules, NULL), BATON_OK);
    story_pass(&s, 5000);
    ck_assert_int_eq(s.group->hold, GROUP_HOLD_EPOCH);
    story_end(&s);
}

TEST(a_start_that_is_under_way_is_left_as_it_is)
{
    normal();
    s.node[0].verdict = GROUP_NO;
    story_verdict(&s, 0, GROUP_NO, "smtp failed 3/3");
    ck_assert_int_eq(story_propose(&s, 1, FSM_PROMOTE, "server01 is not fit", NULL), BATON_OK);
    story_until(&s, s.group->epoch >= 2);
    s.steps_in_trace = true;
    s.trace[0] = '\0';
    marked(1, GROUP_FAIL, 2, 2); /* the same epoch, and another token */
    story_pass(&s, 20000);
    ck_assert_ptr_null(strstr(s.trace, "  start"));
    ck_assert_ptr_null(strstr(s.trace, "  stop"));
    ck_assert_int_eq(s.group->hold, GROUP_HOLD_EPOCH);
    ck_assert_int_eq(s.group->node[1].state, FSM_DEGRADED);
    story_end(&s);
}

TEST(an_answer_from_before_our_own_grant_is_no_reason)
{
    normal();
    ck_assert_int_eq(story_order(&s, GROUP_CMD_FAILOVER, 1, false, "an exercise", NULL), BATON_OK);
    story_pass(&s, 10000);
    ck_assert_int_eq(s.group->epoch, 2);
    marked(0, GROUP_FAIL, 1, 2); /* asked with 1, and 2 had been written meanwhile: ours */
    ck_assert_int_eq(s.group->hold, GROUP_HOLD_NONE);
    story_end(&s);
}

TEST(an_operator_who_says_that_it_is_the_right_one_makes_its_next_grant_the_newest)
{
    normal();
    marked(1, GROUP_FAIL, 1, 9);
    ck_assert_int_eq(
        story_order(&s, GROUP_CMD_RESUME, GROUP_NOBODY, false, "the other is off", NULL), BATON_OK);
    ck_assert_int_eq(s.group->hold, GROUP_HOLD_NONE);
    ck_assert_uint_eq(s.group->token, 0);
    story_pass(&s, 10000);
    ck_assert_int_eq(s.group->node[0].state, FSM_ACTIVE);
    ck_assert_int_eq(s.group->epoch, 10);
    ck_assert_uint_eq(s.group->token, 0xabc);
    ck_assert_int_eq(s.group->grant_seq, s.last[GROUP_REC_GRANT].seq);
    story_boot(&s);
    ck_assert_uint_eq(s.group->token, 0xabc);
    story_end(&s);
}

TEST(a_node_that_cannot_be_asked_is_no_reason)
{
    normal();
    marked(1, GROUP_UNKNOWN, 1, 0);
    ck_assert_int_eq(s.group->hold, GROUP_HOLD_NONE);
    ck_assert_str_eq(s.trace, "");
    story_end(&s);
}

/* The old server01 goes on under another address. Where it was, a machine answers that has nothing.
 */
static void replace_server01(void)
{
    normal();
    marked(0, GROUP_OK, 1, 1);
    marked(1, GROUP_OK, 1, 1);
    story_pass(&s, 1000);
    story_boot(&s);
    story_set_serving(&s, 0, false); /* what the new machine says */
    story_pass(&s, 1000);
    s.trace[0] = '\0';
    marked(0, GROUP_OK, 0, 0);
    marked(1, GROUP_OK, 0, 1);
}

TEST(a_machine_that_remembers_nothing_is_not_the_one_that_was_told)
{
    replace_server01();
    ck_assert_ptr_nonnull(strstr(s.trace, "[unready] server01: another machine answers"));
    ck_assert_ptr_nonnull(strstr(s.trace, "baton confirm-stopped mail server01 --reason"));
    story_pass(&s, 600000);
    ck_assert_msg(
        story_stopped(&s, 0) && story_stopped(&s, 1), "the old one may serve: %s", s.trace);
    ck_assert_int_eq(
        story_order(&s, GROUP_CMD_CONFIRM_STOPPED, 0, false, "it is switched off", NULL), BATON_OK);
    story_pass(&s, 20000);
    ck_assert_msg(story_serves(&s, 0) || story_serves(&s, 1), "%s", s.trace);
    ck_assert(group_node_answers(s.group, 0));
    story_boot(&s); /* and so it stays */
    marked(0, GROUP_OK, 0, 0);
    marked(1, GROUP_OK, 0, 1);
    story_pass(&s, 20000);
    ck_assert(!s.group->node[0].stranger);
    story_end(&s);
}

TEST(the_old_machine_may_come_back)
{
    replace_server01();
    story_pass(&s, 30000);
    story_set_serving(&s, 0, true);
    marked(0, GROUP_OK, 0, 1);
    story_verdict(&s, 0, GROUP_YES, "all is well");
    story_pass(&s, 10000);
    ck_assert_ptr_nonnull(strstr(s.trace, "[ready] server01: the old machine answers again"));
    ck_assert_int_eq(s.group->owner, 0);
    ck_assert_int_eq(s.group->node[0].state, FSM_ACTIVE);
    ck_assert(group_node_answers(s.group, 0));
    story_end(&s);
}

TEST(a_standby_that_was_replaced_is_told_of_at_once_and_not_started)
{
    normal();
    marked(0, GROUP_OK, 1, 1);
    marked(1, GROUP_OK, 1, 1);
    marked(1, GROUP_OK, 0, 0);
    ck_assert_ptr_nonnull(strstr(s.trace, "[unready] server02: another machine answers"));
    story_pass(&s, 5000);
    ck_assert_int_eq(s.group->node[1].state, FSM_DEGRADED);
    ck_assert_int_eq(s.group->node[0].state, FSM_ACTIVE);
    story_end(&s);
}

TEST(the_token_of_a_grant_is_read_again_as_it_was_written)
{
    ck_assert_uint_eq(group_token("0123456789abcdef"), 0x0123456789abcdef);
    ck_assert_uint_eq(group_token(""), 0);
    ck_assert_uint_eq(group_token("0123456789abcdeg"), 0);
    ck_assert_uint_eq(group_token("0123456789abcdef0"), 0);
}

TEST_EACH(a_new_boot_clears_a_node_only_if_it_still_has_its_token, 2)
{
    normal();
    marked(0, GROUP_OK, 1, 1);
    story_order(&s, GROUP_CMD_PAUSE, GROUP_NOBODY, false, NULL, NULL);
    story_power_off(&s, 0);
    s.node[0].up = true;
    story_pass(&s, 5000);
    ck_assert(!group_is_clear(&s.group->node[0]));
    marked(0, GROUP_OK, 0, _i);
    ck_assert_int_eq(group_is_clear(&s.group->node[0]), _i);
    story_end(&s);
}

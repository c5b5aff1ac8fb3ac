/* What the nodes remember of the last epoch, and what a group makes of it. */
#include "fixtures/simulated/group_fixture.h"
#include "unit.h"

#include <stdlib.h>
#include <string.h>

static struct group_fixture s;

static void marked(int node, enum group_outcome outcome, int64_t asked_epoch, int64_t epoch)
{
    struct group_event ev = {.kind = GROUP_EV_FENCING_TOKEN};

    ev.u.fencing_token.node = node;
    ev.u.fencing_token.outcome = outcome;
    ev.u.fencing_token.asked_epoch = asked_epoch;
    ev.u.fencing_token.epoch = epoch;
    fixture_feed(&s, &ev, NULL);
}

/* server01 serves with epoch 1, and both nodes remember that. */
static void normal(void)
{
    fixture_begin(&s, 2);
    s.setup.fencing_tokens = true;
    fixture_set_running(&s, 0, true);
    fixture_boot(&s);
    marked(0, GROUP_OK, 0, 0);
    marked(1, GROUP_OK, 0, 0);
    fixture_pass(&s, 10000);
    ck_assert_int_eq(s.group->node[0].state, FSM_ACTIVE);
    s.trace[0] = '\0';
}

static const char blocked[] =
    "[blocked] server02 was given epoch 9 by another controller, and this one "
    "is at 1: there is a second one, or this one's state is an old copy. "
    "Stop the wrong one. If this one is right, run: baton resume mail\n";

TEST(a_server_under_a_new_address_is_a_stranger_until_it_shows_its_mark)
{
    normal();
    group_set_endpoint(
        s.group, 0, &(struct site){.node[0].way = 4711}); /* the next start has another one */
    s.memory.has_token[0] = true;
    s.memory.token_endpoint[0] = s.group->node[0].way;
    fixture_boot(&s);
    marked(0, GROUP_UNKNOWN, 1, 0);
    ck_assert_ptr_nonnull(
        strstr(s.trace, "server01: another machine answers under this name, or none"));
    marked(0, GROUP_OK, 1, 1);
    ck_assert_ptr_nonnull(strstr(s.trace, "server01: the old machine answers again"));
    fixture_end(&s);
}

/* The last start kept server01's token in another directory. */
static void restart_with_another_directory(uint32_t old_way)
{
    normal();
    group_set_endpoint(
        s.group, 0, &(struct site){.node[0].way = old_way, .token_directory[0] = 4711});
    marked(0, GROUP_OK, 1, 1);
    fixture_pass(&s, 1000);
    ck_assert_uint_eq(s.memory.token_directory[0], 4711);
    fixture_boot(&s);
    marked(0, GROUP_OK, 1, 0);
    marked(1, GROUP_OK, 1, 0);
    fixture_pass(&s, 10000);
}

TEST(no_token_is_expected_in_a_new_directory_until_one_was_written)
{
    restart_with_another_directory(0);
    ck_assert_ptr_null(strstr(s.trace, "another machine"));
    ck_assert_int_eq(s.group->node[0].state, FSM_ACTIVE);
    marked(0, GROUP_OK, 1, 1);
    fixture_pass(&s, 1000);
    fixture_boot(&s);
    marked(0, GROUP_OK, 1, 0);
    ck_assert_ptr_nonnull(strstr(s.trace, "server01: another machine answers"));
    fixture_end(&s);
}

TEST(a_new_directory_does_not_excuse_a_new_address)
{
    restart_with_another_directory(4711);
    ck_assert_ptr_nonnull(strstr(s.trace, "server01: another machine answers"));
    fixture_end(&s);
}

TEST(a_server_that_cannot_remember_is_the_last_choice)
{
    struct baton_error error;

    fixture_begin(&s, 3);
    s.setup.fencing_tokens = true;
    fixture_set_running(&s, 0, true);
    fixture_boot(&s);
    fixture_pass(&s, 20000);
    marked(1, GROUP_UNKNOWN, 1, 0);
    fixture_feed(
        &s,
        &(struct group_event){.kind = GROUP_EV_VERDICT,
                              .u.verdict = {.node = 0, .healthy = GROUP_NO, .why = "smtp failed"}},
        NULL);
    ck_assert_int_eq(group_may(s.group, 1, FSM_PROMOTE, &error), BATON_REFUSED);
    ck_assert_str_eq(error.text, "server02 can't remember the last grant, so server03 goes first");
    marked(2, GROUP_UNKNOWN, 1, 0);
    ck_assert_int_eq(group_may(s.group, 1, FSM_PROMOTE, &error), BATON_OK);
    fixture_end(&s);
}

TEST(nothing_is_decided_before_each_node_was_asked_or_the_time_to_settle_is_over)
{
    fixture_begin(&s, 2);
    s.setup.fencing_tokens = true;
    fixture_set_running(&s, 0, true);
    fixture_boot(&s);
    marked(0, GROUP_OK, 0, 0);
    fixture_pass(&s, s.rules.settle_ms - 100);
    ck_assert_int_eq(s.group->phase, GROUP_SETTLING);
    fixture_pass(&s, 3000);
    ck_assert_int_eq(s.group->node[0].state, FSM_ACTIVE);
    fixture_end(&s);
}

TEST(a_node_that_knows_of_a_newer_epoch_holds_the_group_and_nothing_is_touched)
{
    normal();
    marked(1, GROUP_FAIL, 1, 9);
    fixture_expect(&s, blocked);
    s.node[0].verdict = GROUP_NO;
    s.node[0].verdict_why = "smtp failed 3/3";
    fixture_verdict(&s, 0, GROUP_NO, "smtp failed 3/3");
    ck_assert_int_eq(
        fixture_propose(&s, 1, FSM_PROMOTE, "server01 is not healthy", NULL), BATON_REFUSED);
    fixture_set_running(&s, 1, true); /* the other controller starts it there */
    fixture_set_running(&s, 0, false);
    fixture_pass(&s, 60000);
    ck_assert(fixture_serves(&s, 1));
    fixture_end(&s);
}

TEST(a_second_controller_is_told_of_once_however_many_nodes_know_it)
{
    int i;

    normal();
    for (i = 0; i < 10; i++) {
        marked(1 - i % 2, GROUP_FAIL, 1, 9);
    }
    fixture_expect(&s, blocked);
    fixture_end(&s);
}

TEST(a_second_controller_is_not_forgotten_for_a_full_disk_or_a_broken_policy)
{
    struct group_event ev = {.kind = GROUP_EV_POLICY_BROKEN};

    normal();
    marked(1, GROUP_FAIL, 1, 9);
    s.journal_full = true;
    fixture_command(&s, GROUP_CMD_RELOAD, GROUP_NOBODY, false, NULL, NULL); /* a record */
    fixture_pass(&s, 5000);
    s.journal_full = false;
    fixture_pass(&s, 5000);
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_EPOCH);
    ev.u.policy_broken.why = "mail.lua:7: no field";
    fixture_feed(&s, &ev, NULL);
    ck_assert_int_eq(group_set_rules(s.group, &s.rules, NULL), BATON_OK);
    fixture_pass(&s, 5000);
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_EPOCH);
    fixture_end(&s);
}

TEST(a_start_that_is_under_way_is_left_as_it_is)
{
    normal();
    s.node[0].verdict = GROUP_NO;
    fixture_verdict(&s, 0, GROUP_NO, "smtp failed 3/3");
    ck_assert_int_eq(
        fixture_propose(&s, 1, FSM_PROMOTE, "server01 is not healthy", NULL), BATON_OK);
    fixture_until(&s, s.group->epoch >= 2);
    s.steps_in_trace = true;
    s.trace[0] = '\0';
    marked(1, GROUP_FAIL, 2, 2); /* the same epoch, and another token */
    fixture_pass(&s, 20000);
    ck_assert_ptr_null(strstr(s.trace, "  start"));
    ck_assert_ptr_null(strstr(s.trace, "  stop"));
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_EPOCH);
    ck_assert_int_eq(s.group->node[1].state, FSM_DEGRADED);
    fixture_end(&s);
}

TEST(an_answer_from_before_our_own_grant_is_no_reason)
{
    normal();
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_FAILOVER, 1, false, "an exercise", NULL), BATON_OK);
    fixture_pass(&s, 10000);
    ck_assert_int_eq(s.group->epoch, 2);
    marked(0, GROUP_FAIL, 1, 2); /* asked with 1, and 2 had been written meanwhile: ours */
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_NONE);
    fixture_end(&s);
}

TEST(an_operator_who_says_that_it_is_the_right_one_makes_its_next_grant_the_newest)
{
    normal();
    marked(1, GROUP_FAIL, 1, 9);
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_RESUME, GROUP_NOBODY, false, "the other is off", NULL),
        BATON_OK);
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_NONE);
    ck_assert_uint_eq(s.group->token, 0);
    fixture_pass(&s, 10000);
    ck_assert_int_eq(s.group->node[0].state, FSM_ACTIVE);
    ck_assert_int_eq(s.group->epoch, 10);
    ck_assert_uint_eq(s.group->token, 0xabc);
    ck_assert_int_eq(s.group->grant_seq, s.last[GROUP_REC_GRANT].seq);
    fixture_boot(&s);
    ck_assert_uint_eq(s.group->token, 0xabc);
    fixture_end(&s);
}

TEST(a_node_that_cannot_be_asked_is_no_reason)
{
    normal();
    marked(1, GROUP_UNKNOWN, 1, 0);
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_NONE);
    ck_assert_str_eq(s.trace, "");
    fixture_end(&s);
}

/* The old server01 goes on under another address. Where it was, a machine answers that has nothing.
 */
static void replace_server01(void)
{
    normal();
    marked(0, GROUP_OK, 1, 1);
    marked(1, GROUP_OK, 1, 1);
    fixture_pass(&s, 1000);
    fixture_boot(&s);
    fixture_set_running(&s, 0, false); /* what the new machine says */
    fixture_pass(&s, 1000);
    s.trace[0] = '\0';
    marked(0, GROUP_OK, 0, 0);
    marked(1, GROUP_OK, 0, 1);
}

TEST(a_machine_that_remembers_nothing_is_not_the_one_that_was_told)
{
    replace_server01();
    ck_assert_ptr_nonnull(strstr(s.trace, "[unready] server01: another machine answers"));
    ck_assert_ptr_nonnull(strstr(s.trace, "baton confirm-stopped mail server01 --reason"));
    fixture_pass(&s, 600000);
    ck_assert_msg(
        fixture_stopped(&s, 0) && fixture_stopped(&s, 1), "the old one may serve: %s", s.trace);
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_CONFIRM_STOPPED, 0, false, "it is switched off", NULL),
        BATON_OK);
    fixture_pass(&s, 20000);
    ck_assert_msg(fixture_serves(&s, 0) || fixture_serves(&s, 1), "%s", s.trace);
    ck_assert(group_node_answers(s.group, 0));
    fixture_boot(&s); /* and so it stays */
    marked(0, GROUP_OK, 0, 0);
    marked(1, GROUP_OK, 0, 1);
    fixture_pass(&s, 20000);
    ck_assert(!s.group->node[0].stranger);
    fixture_end(&s);
}

TEST(the_old_machine_may_come_back)
{
    replace_server01();
    fixture_pass(&s, 30000);
    fixture_set_running(&s, 0, true);
    marked(0, GROUP_OK, 0, 1);
    fixture_verdict(&s, 0, GROUP_YES, "all is well");
    fixture_pass(&s, 10000);
    ck_assert_ptr_nonnull(strstr(s.trace, "[ready] server01: the old machine answers again"));
    ck_assert_int_eq(s.group->owner, 0);
    ck_assert_int_eq(s.group->node[0].state, FSM_ACTIVE);
    ck_assert(group_node_answers(s.group, 0));
    fixture_end(&s);
}

TEST(a_standby_that_was_replaced_is_told_of_at_once_and_not_started)
{
    normal();
    marked(0, GROUP_OK, 1, 1);
    marked(1, GROUP_OK, 1, 1);
    marked(1, GROUP_OK, 0, 0);
    ck_assert_ptr_nonnull(strstr(s.trace, "[unready] server02: another machine answers"));
    fixture_pass(&s, 5000);
    ck_assert_int_eq(s.group->node[1].state, FSM_DEGRADED);
    ck_assert_int_eq(s.group->node[0].state, FSM_ACTIVE);
    fixture_end(&s);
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
    fixture_command(&s, GROUP_CMD_PAUSE, GROUP_NOBODY, false, NULL, NULL);
    fixture_power_off(&s, 0);
    s.node[0].up = true;
    fixture_pass(&s, 5000);
    ck_assert(!group_is_clear(&s.group->node[0]));
    marked(0, GROUP_OK, 0, _i);
    ck_assert_int_eq(group_is_clear(&s.group->node[0]), _i);
    fixture_end(&s);
}

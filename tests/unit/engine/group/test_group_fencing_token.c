/* Tests how a group uses the fencing token (the last epoch, stored on each node) to detect a second
 * controller or a replaced machine. */
#include "fixtures/simulated/group_fixture.h"
#include "unit.h"

#include <stdlib.h>
#include <string.h>

static struct group_fixture s;

static void report_token(int node, enum group_outcome outcome, int64_t asked_epoch, int64_t epoch)
{
    struct group_event ev = {.kind = GROUP_EV_FENCING_TOKEN};

    ev.u.fencing_token.node = node;
    ev.u.fencing_token.outcome = outcome;
    ev.u.fencing_token.asked_epoch = asked_epoch;
    ev.u.fencing_token.epoch = epoch;
    fixture_send_event(&s, &ev, NULL);
}

/* Starts a group with fencing tokens in which server01 serves with epoch 1. */
static void set_up_with_tokens(void)
{
    fixture_begin(&s, 2);
    s.setup.fencing_tokens = true;
    fixture_set_running(&s, 0, true);
    fixture_boot(&s);
    report_token(0, GROUP_OK, 0, 0);
    report_token(1, GROUP_OK, 0, 0);
    fixture_advance(&s, 10000);
    ck_assert_int_eq(s.group->node[0].fsm.state, FSM_ACTIVE);
    s.trace[0] = '\0';
}

static const char blocked[] =
    "[blocked] server02 got epoch 9 from another controller; this one is at 1. Either two "
    "controllers run, or this one's state is an old copy. "
    "Stop the wrong one. If this one is right, run: baton resume mail\n";

TEST(node_with_a_new_endpoint_is_distrusted_until_it_shows_its_token)
{
    set_up_with_tokens();
    group_set_endpoint(
        /* the next start of batond has another endpoint */
        s.group, 0, &(struct site){.node[0].endpoint_hash = 4711});
    s.memory.has_token[0] = true;
    s.memory.token_endpoint[0] = s.group->node[0].identity.endpoint;
    fixture_boot(&s);
    report_token(0, GROUP_UNKNOWN, 1, 0);
    ck_assert_ptr_nonnull(strstr(
        s.trace,
        "server01: the server's fencing token is not found, so this may be another machine"));
    report_token(0, GROUP_OK, 1, 1);
    ck_assert_ptr_nonnull(strstr(
        s.trace, "server01: the original machine, identified by its fencing token, answers again"));
    fixture_end(&s);
}

/* Restarts the group after server01's token was last stored in a different directory. */
static void restart_in_new_directory(uint32_t old_endpoint)
{
    set_up_with_tokens();
    group_set_endpoint(
        s.group, 0,
        &(struct site){.node[0].endpoint_hash = old_endpoint, .token_directory[0] = 4711});
    report_token(0, GROUP_OK, 1, 1);
    fixture_advance(&s, 1000);
    ck_assert_uint_eq(s.memory.token_directory[0], 4711);
    fixture_boot(&s);
    report_token(0, GROUP_OK, 1, 0);
    report_token(1, GROUP_OK, 1, 0);
    fixture_advance(&s, 10000);
}

TEST(no_token_is_expected_in_a_new_directory_until_one_was_written)
{
    restart_in_new_directory(0);
    ck_assert_ptr_null(strstr(s.trace, "another machine"));
    ck_assert_int_eq(s.group->node[0].fsm.state, FSM_ACTIVE);
    report_token(0, GROUP_OK, 1, 1);
    fixture_advance(&s, 1000);
    fixture_boot(&s);
    report_token(0, GROUP_OK, 1, 0);
    ck_assert_ptr_nonnull(strstr(s.trace, "server01: the server's fencing token is not found"));
    fixture_end(&s);
}

TEST(a_new_directory_does_not_excuse_a_new_address)
{
    restart_in_new_directory(4711);
    ck_assert_ptr_nonnull(strstr(s.trace, "server01: the server's fencing token is not found"));
    fixture_end(&s);
}

TEST(node_that_cannot_store_its_token_is_the_last_choice)
{
    struct baton_error error;

    fixture_begin(&s, 3);
    s.setup.fencing_tokens = true;
    fixture_set_running(&s, 0, true);
    fixture_boot(&s);
    fixture_advance(&s, 20000);
    report_token(1, GROUP_UNKNOWN, 1, 0);
    fixture_send_event(
        &s,
        &(struct group_event){.kind = GROUP_EV_VERDICT,
                              .u.verdict = {.node = 0, .healthy = GROUP_NO, .why = "smtp failed"}},
        NULL);
    ck_assert_int_eq(fixture_check_move(&s, 1, FIXTURE_FAILOVER, &error), BATON_REFUSED);
    ck_assert_str_eq(
        error.text,
        "server02 could not store its fencing token, so server03 is preferred (hold no_token)");
    report_token(2, GROUP_UNKNOWN, 1, 0);
    ck_assert_int_eq(fixture_check_move(&s, 1, FIXTURE_FAILOVER, &error), BATON_OK);
    fixture_end(&s);
}

TEST(decisions_wait_for_all_tokens_or_the_end_of_the_settling_time)
{
    fixture_begin(&s, 2);
    s.setup.fencing_tokens = true;
    fixture_set_running(&s, 0, true);
    fixture_boot(&s);
    report_token(0, GROUP_OK, 0, 0);
    fixture_advance(&s, s.rules.settle_ms - 100);
    ck_assert_int_eq(s.group->phase, GROUP_SETTLING);
    fixture_advance(&s, 3000);
    ck_assert_int_eq(s.group->node[0].fsm.state, FSM_ACTIVE);
    fixture_end(&s);
}

TEST(newer_epoch_on_a_node_blocks_the_group_and_no_step_runs)
{
    set_up_with_tokens();
    report_token(1, GROUP_FAIL, 1, 9);
    fixture_expect(&s, blocked);
    s.node[0].verdict = GROUP_NO;
    s.node[0].verdict_why = "smtp failed 3/3";
    fixture_set_health(&s, 0, GROUP_NO, "smtp failed 3/3");
    ck_assert_int_eq(
        fixture_propose(&s, 1, FSM_PROMOTE, "server01 is not healthy", NULL), BATON_REFUSED);
    fixture_set_running(&s, 1, true); /* the other controller starts server02 */
    fixture_set_running(&s, 0, false);
    fixture_advance(&s, 60000);
    ck_assert(fixture_is_running(&s, 1));
    fixture_end(&s);
}

TEST(second_controller_is_reported_only_once)
{
    int i;

    set_up_with_tokens();
    for (i = 0; i < 10; i++) {
        report_token(1 - i % 2, GROUP_FAIL, 1, 9);
    }
    fixture_expect(&s, blocked);
    fixture_end(&s);
}

TEST(an_outdated_controller_refuses_a_stop)
{
    set_up_with_tokens();
    report_token(1, GROUP_FAIL, 1, 9);
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_STOP, GROUP_NOBODY, false, NULL, NULL), BATON_REFUSED);
    fixture_end(&s);
}

TEST(epoch_block_outlasts_a_full_disk_and_a_reload)
{
    set_up_with_tokens();
    report_token(1, GROUP_FAIL, 1, 9);
    s.journal_full = true;
    /* causes a journal write */
    fixture_command(&s, GROUP_CMD_RELOAD, GROUP_NOBODY, false, NULL, NULL);
    fixture_advance(&s, 5000);
    s.journal_full = false;
    fixture_advance(&s, 5000);
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_EPOCH);
    ck_assert_int_eq(group_set_rules(s.group, &s.rules, NULL), BATON_OK);
    fixture_advance(&s, 5000);
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_EPOCH);
    fixture_end(&s);
}

TEST(token_conflict_halts_a_move_without_a_start_or_stop)
{
    set_up_with_tokens();
    s.node[0].verdict = GROUP_NO;
    fixture_set_health(&s, 0, GROUP_NO, "smtp failed 3/3");
    ck_assert_int_eq(
        fixture_propose(&s, 1, FSM_PROMOTE, "server01 is not healthy", NULL), BATON_OK);
    fixture_run_until(&s, s.group->epoch >= 2);
    s.steps_in_trace = true;
    s.trace[0] = '\0';
    report_token(1, GROUP_FAIL, 2, 2); /* the same epoch with a different token */
    fixture_advance(&s, 20000);
    ck_assert_ptr_null(strstr(s.trace, "  start"));
    ck_assert_ptr_null(strstr(s.trace, "  stop"));
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_EPOCH);
    ck_assert_int_eq(s.group->node[1].fsm.state, FSM_DEGRADED);
    fixture_end(&s);
}

TEST(token_response_that_crossed_our_own_grant_does_not_block)
{
    set_up_with_tokens();
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_FAILOVER, 1, false, "an exercise", NULL), BATON_OK);
    fixture_advance(&s, 10000);
    ck_assert_int_eq(s.group->epoch, 2);
    report_token(0, GROUP_FAIL, 1, 2); /* requested at epoch 1; epoch 2 is our own grant */
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_NONE);
    fixture_end(&s);
}

TEST(resume_after_an_epoch_block_grants_the_highest_epoch)
{
    set_up_with_tokens();
    report_token(1, GROUP_FAIL, 1, 9);
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_RESUME, GROUP_NOBODY, false, "the other is off", NULL),
        BATON_OK);
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_NONE);
    ck_assert_uint_eq(s.group->token, 0);
    fixture_advance(&s, 10000);
    ck_assert_int_eq(s.group->node[0].fsm.state, FSM_ACTIVE);
    ck_assert_int_eq(s.group->epoch, 10);
    ck_assert_uint_eq(s.group->token, 0xabc);
    ck_assert_int_eq(s.group->grant_seq, s.last[GROUP_REC_GRANT].seq);
    fixture_boot(&s);
    ck_assert_uint_eq(s.group->token, 0xabc);
    fixture_end(&s);
}

TEST(failed_token_request_does_not_block)
{
    set_up_with_tokens();
    report_token(1, GROUP_UNKNOWN, 1, 0);
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_NONE);
    ck_assert_str_eq(s.trace, "");
    fixture_end(&s);
}

/* Simulates a new, empty machine at server01's address, while the old machine keeps running under
 * another address. */
static void replace_server01(void)
{
    set_up_with_tokens();
    report_token(0, GROUP_OK, 1, 1);
    report_token(1, GROUP_OK, 1, 1);
    fixture_advance(&s, 1000);
    fixture_boot(&s);
    fixture_set_running(&s, 0, false); /* the status of the new machine */
    fixture_advance(&s, 1000);
    s.trace[0] = '\0';
    report_token(0, GROUP_OK, 0, 0);
    report_token(1, GROUP_OK, 0, 1);
}

TEST(machine_without_the_expected_token_is_treated_as_replaced)
{
    replace_server01();
    ck_assert_ptr_nonnull(
        strstr(s.trace, "[unready] server01: the server's fencing token is not found"));
    ck_assert_ptr_nonnull(strstr(s.trace, "baton confirm-stopped mail server01 --reason"));
    fixture_advance(&s, 600000);
    ck_assert_msg(
        fixture_is_stopped(&s, 0) && fixture_is_stopped(&s, 1),
        "the old machine may still serve: %s", s.trace);
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_CONFIRM_STOPPED, 0, false, "it is switched off", NULL),
        BATON_OK);
    fixture_advance(&s, 20000);
    ck_assert_msg(fixture_is_running(&s, 0) || fixture_is_running(&s, 1), "%s", s.trace);
    ck_assert(group_is_node_reachable(s.group, 0));
    fixture_boot(&s); /* the confirmation survives a restart */
    report_token(0, GROUP_OK, 0, 0);
    report_token(1, GROUP_OK, 0, 1);
    fixture_advance(&s, 20000);
    ck_assert(!s.group->node[0].identity.stranger);
    fixture_end(&s);
}

TEST(old_machine_is_trusted_again_when_its_token_reappears)
{
    replace_server01();
    fixture_advance(&s, 30000);
    fixture_set_running(&s, 0, true);
    report_token(0, GROUP_OK, 0, 1);
    fixture_set_health(&s, 0, GROUP_YES, "all is well");
    fixture_advance(&s, 10000);
    ck_assert_ptr_nonnull(strstr(
        s.trace,
        "[ready] server01: the original machine, identified by its fencing token, answers again"));
    ck_assert_int_eq(s.group->owner, 0);
    ck_assert_int_eq(s.group->node[0].fsm.state, FSM_ACTIVE);
    ck_assert(group_is_node_reachable(s.group, 0));
    fixture_end(&s);
}

TEST(replaced_standby_is_reported_at_once_and_not_started)
{
    set_up_with_tokens();
    report_token(0, GROUP_OK, 1, 1);
    report_token(1, GROUP_OK, 1, 1);
    report_token(1, GROUP_OK, 0, 0);
    ck_assert_ptr_nonnull(
        strstr(s.trace, "[unready] server02: the server's fencing token is not found"));
    fixture_advance(&s, 5000);
    ck_assert_int_eq(s.group->node[1].fsm.state, FSM_DEGRADED);
    ck_assert_int_eq(s.group->node[0].fsm.state, FSM_ACTIVE);
    fixture_end(&s);
}

TEST(token_is_parsed_only_from_16_hex_digits)
{
    ck_assert_uint_eq(group_parse_fencing_token("0123456789abcdef"), 0x0123456789abcdef);
    ck_assert_uint_eq(group_parse_fencing_token(""), 0);
    ck_assert_uint_eq(group_parse_fencing_token("0123456789abcdeg"), 0);
    ck_assert_uint_eq(group_parse_fencing_token("0123456789abcdef0"), 0);
}

TEST_EACH(a_new_boot_clears_a_node_only_if_it_still_has_its_token, 2)
{
    set_up_with_tokens();
    report_token(0, GROUP_OK, 1, 1);
    fixture_command(&s, GROUP_CMD_PAUSE, GROUP_NOBODY, false, NULL, NULL);
    fixture_power_off(&s, 0);
    s.node[0].up = true;
    fixture_advance(&s, 5000);
    ck_assert(!group_node_is_clear(&s.group->node[0]));
    report_token(0, GROUP_OK, 0, _i);
    ck_assert_int_eq(group_node_is_clear(&s.group->node[0]), _i);
    fixture_end(&s);
}

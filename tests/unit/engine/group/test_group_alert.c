/* Tests alarms from a monitoring system: which stay open, and when they request a move. */
#include "fixtures/simulated/group_fixture.h"
#include "unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static struct group_fixture s;
static struct group_alert_answer answer;

static void send_alert(bool down, int node, const char *name, int64_t since_ms)
{
    struct group_event ev = {.kind = GROUP_EV_ALERT};

    ev.u.alert.down = down;
    ev.u.alert.node = node;
    ev.u.alert.name = name;
    ev.u.alert.since_ms = since_ms;
    ev.u.alert.by = "prometheus";
    ev.u.alert.text = "";
    ev.u.alert.answer = &answer;
    ck_assert_int_eq(fixture_send_event(&s, &ev, NULL), BATON_OK);
}

static void send_alarm(int node)
{
    send_alert(true, node, "", INT64_MIN);
}

static void send_all_clear(int node)
{
    send_alert(false, node, "", INT64_MIN);
}

static void set_up_alert_moves(void)
{
    fixture_set_up_active(&s, 2);
    s.group->rules.alert_failover = s.group->rules.alert_failback = true;
}

#define ck_answer(wanted_end, part)                                                                \
    do {                                                                                           \
        ck_assert_msg(                                                                             \
            answer.end == (wanted_end) && strstr(answer.text, part) != NULL, "%d: %s",             \
            (int)answer.end, answer.text);                                                         \
    } while (0)

static void move_to(int node)
{
    ck_assert_int_eq(
        fixture_propose(&s, node, node == 0 ? FSM_RECLAIM : FSM_PROMOTE, "an alarm", NULL),
        BATON_OK);
    fixture_advance(&s, 5000);
    ck_assert_int_eq(s.group->owner, node);
}

TEST(an_alarm_moves_nothing_by_itself)
{
    struct baton_error error;

    fixture_set_up_active(&s, 2);
    send_alarm(0);
    ck_answer(GROUP_ALERT_NOTED, "the policy does not let alarms move the service");
    ck_assert_str_eq(s.group->alerts.done, answer.text);
    ck_assert_int_eq(s.group->alerts.heard_ms, s.now_ms);
    ck_assert(!group_alert_requests_move(s.group, 1, FSM_PROMOTE));
    ck_assert_int_eq(fixture_check_move(&s, 1, FIXTURE_FAILOVER, &error), BATON_REFUSED);
    fixture_advance(&s, 60000);
    fixture_expect(
        &s, "[alert] server01 is down, says prometheus; the policy does not let alarms move the "
            "service\n");
    fixture_end(&s);
}

TEST(alarm_moves_the_group_from_a_healthy_owner_if_the_policy_allows_it)
{
    set_up_alert_moves();
    ck_assert_int_eq(fixture_check_move(&s, 1, FIXTURE_FAILOVER, NULL), BATON_REFUSED);
    send_alarm(0);
    ck_answer(GROUP_ALERT_WANTED, "failover");
    ck_assert(group_alert_requests_move(s.group, 1, FSM_PROMOTE));
    ck_assert(!group_alert_requests_move(s.group, 0, FSM_PROMOTE));
    move_to(1);
    ck_assert_int_eq(s.group->n_moves, 1); /* counted like any other move */
    ck_assert(!group_alert_requests_move(s.group, 0, FSM_PROMOTE));
    fixture_end(&s);
}

TEST(alarm_repeated_after_the_move_is_ignored)
{
    set_up_alert_moves();
    send_alarm(0);
    move_to(1);
    send_alarm(0);
    ck_answer(GROUP_ALERT_NOTHING, "server02 owns the group");
    ck_assert(!answer.changed);
    send_alert(true, 1, "", s.now_ms - 60000); /* names the new owner, but predates the move */
    ck_answer(GROUP_ALERT_NOTHING, "before the last move");
    send_alarm(1);
    ck_answer(GROUP_ALERT_NOTHING, "before the last move"); /* a repeat of the same alarm */
    send_all_clear(1);
    fixture_advance(&s, 1000);
    send_alarm(1);
    ck_answer(GROUP_ALERT_WANTED, "");
    /* server01 has an open alarm too */
    ck_assert(!group_alert_requests_move(s.group, 0, FSM_PROMOTE));
    fixture_end(&s);
}

TEST(alarm_without_a_node_refers_to_the_owner_and_counts_once)
{
    set_up_alert_moves();
    send_alarm(GROUP_NOBODY);
    ck_answer(GROUP_ALERT_WANTED, "");
    ck_assert_int_eq(answer.about, 0);
    send_alarm(GROUP_NOBODY);
    ck_answer(GROUP_ALERT_NOTHING, "the alarm is a repeat");
    move_to(1);
    send_all_clear(GROUP_NOBODY);
    send_alarm(GROUP_NOBODY); /* a delayed alarm about the old fault */
    ck_answer(GROUP_ALERT_NOTHING, "before the last move");
    ck_assert_int_eq(answer.about, GROUP_NOBODY);
    fixture_advance(&s, 600000);
    send_all_clear(GROUP_NOBODY);
    send_alarm(GROUP_NOBODY);
    ck_answer(GROUP_ALERT_WANTED, "");
    ck_assert_int_eq(answer.about, 1);
    ck_assert(group_alert_requests_move(s.group, 0, FSM_PROMOTE));
    fixture_end(&s);
}

TEST(alarm_is_refused_while_the_group_is_paused_or_blocked)
{
    set_up_alert_moves();
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_PAUSE, GROUP_NOBODY, false, "patch day", NULL), BATON_OK);
    send_alarm(0);
    ck_answer(GROUP_ALERT_REFUSED, "paused: pause by root: patch day");
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_RESUME, GROUP_NOBODY, false, NULL, NULL), BATON_OK);
    fixture_advance(&s, 5000);
    ck_assert(!group_alert_requests_move(s.group, 1, FSM_PROMOTE)); /* refused, not postponed */
    send_alarm(0);
    ck_answer(GROUP_ALERT_WANTED, "");
    move_to(1);
    send_all_clear(0);
    ck_answer(GROUP_ALERT_WANTED, "failback");
    move_to(0);
    s.group->blocked = GROUP_BLOCKED_UNCONFIRMED;
    s.group->blocked_node = 1;
    send_alarm(0);
    ck_answer(GROUP_ALERT_REFUSED, "is blocked (unconfirmed)");
    s.group->blocked = GROUP_BLOCKED_NONE;
    fixture_end(&s);
}

TEST(failback_waits_until_all_alarms_of_the_node_are_closed)
{
    struct baton_error error;

    set_up_alert_moves();
    send_alert(true, 0, "MailDown#1", INT64_MIN);
    move_to(1);
    send_alert(true, 0, "MailDown#2", INT64_MIN);
    send_alert(false, 0, "MailDown#1", INT64_MIN);
    ck_answer(GROUP_ALERT_NOTHING, "another alarm of server01 is still open: MailDown");
    ck_assert_int_eq(fixture_check_move(&s, 0, FIXTURE_FAILBACK, &error), BATON_REFUSED);
    ck_assert_msg(
        strcmp(
            error.text, "server01 is reported down by prometheus, MailDown: the alarm has not been "
                        "cleared yet (hold alarm)") == 0,
        "%s", error.text);
    send_alert(false, 0, "MailDown#2", INT64_MIN);
    ck_answer(GROUP_ALERT_WANTED, "failback");
    ck_assert(group_alert_requests_move(s.group, 0, FSM_RECLAIM));
    move_to(0);
    send_all_clear(0);
    ck_answer(GROUP_ALERT_NOTHING, "server01 owns the group, and none is preferred");
    fixture_end(&s);
}

TEST(all_clear_cancels_the_requested_failover)
{
    set_up_alert_moves();
    send_alarm(0);
    ck_assert(group_alert_requests_move(s.group, 1, FSM_PROMOTE));
    send_all_clear(0);
    ck_assert(!group_alert_requests_move(s.group, 1, FSM_PROMOTE));
    send_alarm(0);
    s.trace[0] = '\0';
    fixture_advance(&s, GROUP_WANTED_MS + 5000);
    ck_assert(!group_alert_requests_move(s.group, 1, FSM_PROMOTE));
    fixture_expect(
        &s,
        "[alert] the alarm led to no failover within 15 min: server01 is down, says prometheus\n");
    fixture_end(&s);
}

TEST(alarm_expires_after_a_day_without_a_repeat)
{
    set_up_alert_moves();
    send_alarm(0);
    ck_assert_ptr_nonnull(group_find_open_alert(s.group, 0));
    s.now_ms += GROUP_ALERT_MS;
    fixture_advance(&s, 5000);
    ck_assert_ptr_null(group_find_open_alert(s.group, 0));
    send_alarm(0);
    ck_assert(answer.changed);
    fixture_end(&s);
}

TEST(open_alarms_survive_a_restart)
{
    set_up_alert_moves();
    fixture_advance(&s, 400000); /* the last move is long past */
    s.memory.alert_wall_ms[0] = s.now_ms - 60000;
    s.memory.alert_wall_ms[GROUP_NODES_MAX] = s.now_ms - 30000;
    fixture_boot(&s);
    fixture_advance(&s, 5000);
    s.group->rules.alert_failover = true;
    ck_assert_ptr_nonnull(group_find_open_alert(s.group, 0));
    send_alert(true, GROUP_NOBODY, "MailDown", INT64_MIN);
    ck_answer(GROUP_ALERT_NOTHING, "the alarm is a repeat");
    send_alert(false, 0, "WebDown", INT64_MIN); /* the name of the restored alarm is unknown */
    ck_assert_ptr_null(group_find_open_alert(s.group, 0));
    fixture_end(&s);
}

TEST(alarm_is_ignored_during_a_failover_or_without_an_owner)
{
    set_up_alert_moves();
    fixture_set_health(&s, 0, GROUP_NO, "smtp failed 3/3");
    fixture_propose(&s, 1, FSM_PROMOTE, "unhealthy", NULL);
    send_alarm(0);
    ck_answer(GROUP_ALERT_NOTHING, "a failover away from server01 is under way");
    fixture_end(&s);
    fixture_begin(&s, 2); /* no share is mounted, so nobody owns the group */
    s.rules.probe[0].needed = true;
    fixture_boot(&s);
    fixture_advance(&s, 20000);
    s.group->rules.alert_failover = s.group->rules.alert_failback = true;
    send_alarm(0);
    ck_answer(GROUP_ALERT_NOTHING, "nobody owns the group: there is nothing to move away");
    send_all_clear(0);
    ck_answer(GROUP_ALERT_NOTHING, "nobody owns the group: there is nothing to move back");
    fixture_end(&s);
}

TEST(all_clear_from_before_the_last_move_is_ignored)
{
    set_up_alert_moves();
    send_alarm(0);
    move_to(1);
    send_alert(false, 0, "", s.now_ms - 60000);
    ck_answer(GROUP_ALERT_NOTHING, "the all-clear dates from before the last move, to server02");
    fixture_end(&s);
}

TEST(hundreds_of_alarms_are_tracked_individually)
{
    char name[16];
    int i;

    set_up_alert_moves();
    send_alarm(0);
    for (i = 0; i < 300; i++) {
        snprintf(name, sizeof name, "alarm %d", i);
        send_alert(true, 0, name, INT64_MIN);
    }
    move_to(1);
    for (i = 0; i < 300; i++) {
        snprintf(name, sizeof name, "alarm %d", i);
        send_alert(true, 1, name, INT64_MIN);
    }
    for (i = 1; i < 300; i++) {
        snprintf(name, sizeof name, "alarm %d", i);
        send_alert(false, 0, name, INT64_MIN);
    }
    ck_answer(GROUP_ALERT_NOTHING, "another alarm of server01 is still open: alarm 0");
    send_alert(false, 0, "alarm 0", INT64_MIN);
    ck_answer(GROUP_ALERT_WANTED, "a failback is requested");
    fixture_end(&s);
}

/* If the alarm list overflows, only a general all-clear closes the alarms of a node. */
TEST(overflow_of_the_alarm_list_needs_a_general_all_clear)
{
    char name[16];
    int i;

    set_up_alert_moves();
    for (i = 0; i < 3 * GROUP_ALERTS_MAX; i++) {
        snprintf(name, sizeof name, "alarm %d", i);
        send_alert(true, i % 3 - 1, name, INT64_MIN);
    }
    ck_assert_int_eq(s.group->alerts.count, GROUP_ALERTS_MAX);
    for (i = 0; i < 3 * GROUP_ALERTS_MAX; i++) {
        snprintf(name, sizeof name, "alarm %d", i);
        send_alert(false, i % 3 - 1, name, INT64_MIN);
    }
    ck_assert_int_eq(s.group->alerts.count, 0);
    ck_contains(group_find_open_alert(s.group, 0)->name, "too many to list");
    ck_assert_str_eq(group_find_open_alert(s.group, 0)->by, "prometheus");
    send_alert(false, GROUP_NOBODY, "", INT64_MIN);
    ck_assert_ptr_null(group_find_open_alert(s.group, 0));
    fixture_end(&s);
}

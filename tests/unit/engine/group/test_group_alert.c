/* Stories of alarms from outside: what stands, what they want, and what they never do. */
#include "fixtures/simulated/group_fixture.h"
#include "unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static struct group_fixture s;
static struct group_alert_answer answer;

static void say(bool down, int node, const char *name, int64_t since_ms)
{
    struct group_event ev = {.kind = GROUP_EV_ALERT};

    ev.u.alert.down = down;
    ev.u.alert.node = node;
    ev.u.alert.name = name;
    ev.u.alert.since_ms = since_ms;
    ev.u.alert.by = "prometheus";
    ev.u.alert.text = "";
    ev.u.alert.answer = &answer;
    ck_assert_int_eq(fixture_feed(&s, &ev, NULL), BATON_OK);
}

static void is_down(int node)
{
    say(true, node, "", INT64_MIN);
}

static void all_clear(int node)
{
    say(false, node, "", INT64_MIN);
}

static void begin(void)
{
    fixture_normal(&s, 2);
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
    fixture_pass(&s, 5000);
    ck_assert_int_eq(s.group->owner, node);
}

TEST(an_alarm_moves_nothing_by_itself)
{
    struct baton_error error;

    fixture_normal(&s, 2);
    is_down(0);
    ck_answer(GROUP_ALERT_NOTED, "the policy does not let alarms move the service");
    ck_assert_str_eq(s.group->alerts.done, answer.text);
    ck_assert_int_eq(s.group->alerts.heard_ms, s.now_ms);
    ck_assert(!group_wanted(s.group, 1, FSM_PROMOTE));
    ck_assert_int_eq(group_may(s.group, 1, FSM_PROMOTE, &error), BATON_REFUSED);
    fixture_pass(&s, 60000);
    fixture_expect(
        &s, "[alert] server01 is down, says prometheus; the policy does not let alarms move the "
            "service\n");
    fixture_end(&s);
}

TEST(where_the_policy_says_so_it_may_take_the_baton_from_a_healthy_owner)
{
    begin();
    ck_assert_int_eq(group_may(s.group, 1, FSM_PROMOTE, NULL), BATON_REFUSED);
    is_down(0);
    ck_answer(GROUP_ALERT_WANTED, "failover");
    ck_assert(group_wanted(s.group, 1, FSM_PROMOTE));
    ck_assert(!group_wanted(s.group, 0, FSM_PROMOTE));
    move_to(1);
    ck_assert_int_eq(s.group->n_moves, 1); /* it counts as any other */
    ck_assert(!group_wanted(s.group, 0, FSM_PROMOTE));
    fixture_end(&s);
}

TEST(what_is_said_again_after_the_move_moves_nothing)
{
    begin();
    is_down(0);
    move_to(1);
    is_down(0);
    ck_answer(GROUP_ALERT_NOTHING, "server02 owns the group");
    ck_assert(!answer.changed);
    say(true, 1, "", s.now_ms - 60000); /* of the new owner, but from before it was one */
    ck_answer(GROUP_ALERT_NOTHING, "before the last move");
    is_down(1);
    ck_answer(GROUP_ALERT_NOTHING, "before the last move"); /* it is the same alarm */
    all_clear(1);
    fixture_pass(&s, 1000);
    is_down(1);
    ck_answer(GROUP_ALERT_WANTED, "");
    ck_assert(!group_wanted(s.group, 0, FSM_PROMOTE)); /* server01 is said to be down too */
    fixture_end(&s);
}

TEST(without_a_name_it_speaks_of_the_owner_and_counts_once)
{
    begin();
    is_down(GROUP_NOBODY);
    ck_answer(GROUP_ALERT_WANTED, "");
    ck_assert_int_eq(answer.about, 0);
    is_down(GROUP_NOBODY);
    ck_answer(GROUP_ALERT_NOTHING, "it is a repeat");
    move_to(1);
    all_clear(GROUP_NOBODY);
    is_down(GROUP_NOBODY); /* monitoring systems are late: it speaks of the old fault */
    ck_answer(GROUP_ALERT_NOTHING, "before the last move");
    ck_assert_int_eq(answer.about, GROUP_NOBODY);
    fixture_pass(&s, 600000);
    all_clear(GROUP_NOBODY);
    is_down(GROUP_NOBODY);
    ck_answer(GROUP_ALERT_WANTED, "");
    ck_assert_int_eq(answer.about, 1);
    ck_assert(group_wanted(s.group, 0, FSM_PROMOTE));
    fixture_end(&s);
}

TEST(a_pause_a_hold_and_too_many_moves_stand_against_it)
{
    begin();
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_PAUSE, GROUP_NOBODY, false, "patch day", NULL), BATON_OK);
    is_down(0);
    ck_answer(GROUP_ALERT_REFUSED, "paused: pause by root: patch day");
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_RESUME, GROUP_NOBODY, false, NULL, NULL), BATON_OK);
    fixture_pass(&s, 5000);
    ck_assert(!group_wanted(s.group, 1, FSM_PROMOTE)); /* it was refused, not put off */
    is_down(0);
    ck_answer(GROUP_ALERT_WANTED, "");
    move_to(1);
    all_clear(0);
    ck_answer(GROUP_ALERT_WANTED, "failback");
    move_to(0);
    s.group->blocked = GROUP_BLOCKED_UNCONFIRMED;
    s.group->blocked_node = 1;
    is_down(0);
    ck_answer(GROUP_ALERT_REFUSED, "on hold (unconfirmed)");
    s.group->blocked = GROUP_BLOCKED_NONE;
    fixture_end(&s);
}

TEST(a_server_is_well_when_all_its_alarms_are_over)
{
    struct baton_error error;

    begin();
    say(true, 0, "MailDown#1", INT64_MIN);
    move_to(1);
    say(true, 0, "MailDown#2", INT64_MIN);
    say(false, 0, "MailDown#1", INT64_MIN);
    ck_answer(GROUP_ALERT_NOTHING, "another alarm of server01 is still open: MailDown");
    ck_assert_int_eq(group_may(s.group, 0, FSM_RECLAIM, &error), BATON_REFUSED);
    ck_assert_msg(
        strcmp(
            error.text,
            "server01 is down, says prometheus, MailDown: the all-clear has not come yet") == 0,
        "%s", error.text);
    say(false, 0, "MailDown#2", INT64_MIN);
    ck_answer(GROUP_ALERT_WANTED, "failback");
    ck_assert(group_wanted(s.group, 0, FSM_RECLAIM));
    move_to(0);
    all_clear(0);
    ck_answer(GROUP_ALERT_NOTHING, "server01 owns the group, and none is preferred");
    fixture_end(&s);
}

TEST(an_all_clear_ends_what_the_alarm_wanted)
{
    begin();
    is_down(0);
    ck_assert(group_wanted(s.group, 1, FSM_PROMOTE));
    all_clear(0);
    ck_assert(!group_wanted(s.group, 1, FSM_PROMOTE));
    is_down(0);
    s.trace[0] = '\0';
    fixture_pass(&s, GROUP_WANTED_MS + 5000);
    ck_assert(!group_wanted(s.group, 1, FSM_PROMOTE));
    fixture_expect(
        &s,
        "[alert] the alarm led to no failover within 15 min: server01 is down, says prometheus\n");
    fixture_end(&s);
}

TEST(an_alarm_that_is_not_heard_for_a_day_is_over)
{
    begin();
    is_down(0);
    ck_assert_ptr_nonnull(group_alert_of(s.group, 0));
    s.now_ms += GROUP_ALERT_MS;
    fixture_pass(&s, 5000);
    ck_assert_ptr_null(group_alert_of(s.group, 0));
    is_down(0);
    ck_assert(answer.changed);
    fixture_end(&s);
}

TEST(what_stood_before_a_restart_stands_after_it)
{
    begin();
    fixture_pass(&s, 400000); /* the last move is long ago */
    s.memory.alert_wall_ms[0] = s.now_ms - 60000;
    s.memory.alert_wall_ms[GROUP_NODES_MAX] = s.now_ms - 30000;
    fixture_boot(&s);
    fixture_pass(&s, 5000);
    s.group->rules.alert_failover = true;
    ck_assert_ptr_nonnull(group_alert_of(s.group, 0));
    say(true, GROUP_NOBODY, "MailDown", INT64_MIN);
    ck_answer(GROUP_ALERT_NOTHING, "it is a repeat");
    say(false, 0, "WebDown", INT64_MIN); /* nobody knows which it was */
    ck_assert_ptr_null(group_alert_of(s.group, 0));
    fixture_end(&s);
}

TEST(what_is_under_way_already_or_can_not_be_wants_nothing)
{
    begin();
    fixture_verdict(&s, 0, GROUP_NO, "smtp failed 3/3");
    fixture_propose(&s, 1, FSM_PROMOTE, "unhealthy", NULL);
    is_down(0);
    ck_answer(GROUP_ALERT_NOTHING, "a failover away from server01 is under way");
    fixture_end(&s);
    fixture_begin(&s, 2); /* no share is mounted, so nobody owns the group */
    s.rules.probe[0].needed = true;
    fixture_boot(&s);
    fixture_pass(&s, 20000);
    s.group->rules.alert_failover = s.group->rules.alert_failback = true;
    is_down(0);
    ck_answer(GROUP_ALERT_NOTHING, "nobody owns the group: there is nothing to move away");
    all_clear(0);
    ck_answer(GROUP_ALERT_NOTHING, "nobody owns the group: there is nothing to move back");
    fixture_end(&s);
}

TEST(an_all_clear_from_before_the_last_move_wants_nothing)
{
    begin();
    is_down(0);
    move_to(1);
    say(false, 0, "", s.now_ms - 60000);
    ck_answer(GROUP_ALERT_NOTHING, "it is about the time before the last move, to server02");
    fixture_end(&s);
}

TEST(of_many_alarms_none_is_forgotten)
{
    char name[16];
    int i;

    begin();
    is_down(0);
    for (i = 0; i < 300; i++) {
        snprintf(name, sizeof name, "alarm %d", i);
        say(true, 0, name, INT64_MIN);
    }
    move_to(1);
    for (i = 0; i < 300; i++) {
        snprintf(name, sizeof name, "alarm %d", i);
        say(true, 1, name, INT64_MIN);
    }
    for (i = 1; i < 300; i++) {
        snprintf(name, sizeof name, "alarm %d", i);
        say(false, 0, name, INT64_MIN);
    }
    ck_answer(GROUP_ALERT_NOTHING, "another alarm of server01 is still open: alarm 0");
    say(false, 0, "alarm 0", INT64_MIN);
    ck_answer(GROUP_ALERT_WANTED, "a failback is wanted");
    fixture_end(&s);
}

/* More than can be told apart: a server is well again only when everything is. */
TEST(there_is_no_end_of_alarms)
{
    char name[16];
    int i;

    begin();
    for (i = 0; i < 3 * GROUP_ALERTS_MAX; i++) {
        snprintf(name, sizeof name, "alarm %d", i);
        say(true, i % 3 - 1, name, INT64_MIN);
    }
    ck_assert_int_eq(s.group->alerts.count, GROUP_ALERTS_MAX);
    for (i = 0; i < 3 * GROUP_ALERTS_MAX; i++) {
        snprintf(name, sizeof name, "alarm %d", i);
        say(false, i % 3 - 1, name, INT64_MIN);
    }
    ck_assert_int_eq(s.group->alerts.count, 0);
    ck_contains(group_alert_of(s.group, 0)->name, "too many to list");
    ck_assert_str_eq(group_alert_of(s.group, 0)->by, "prometheus");
    say(false, GROUP_NOBODY, "", INT64_MIN);
    ck_assert_ptr_null(group_alert_of(s.group, 0));
    fixture_end(&s);
}

/* Tests which messages a story causes, with a real controller and the default policy. */
#include "base/text_json.h"
#include "fixtures/simulated/messages_fixture.h"
#include "report/message/internal.h"
#include "report/message/message.h"
#include "report/status/status_json.h"
#include "sim/world/sim.h"
#include "unit.h"

#include <fnmatch.h>
#include <stdio.h>
#include <string.h>

#define END_S     400
#define FAILURE   "files *: *a failure on server01; *\n*"
#define RESOLVED  "files is up: resolved: a failure on server01; *"
#define BROKEN    "files is up: server01 still needs repair after a failure; check today\n*"
#define RISK      "files *: a failover is at risk*; check *\n*server02*"
#define RISK_END  "files is up: resolved: the warning about server02; no action needed\n*"
#define DAMAGE    "files *: ACTION NEEDED: check the data*The data may be damaged*consistency check*"
#define LEFT_DOWN "files * DOWN: ACTION NEEDED: "
#define PLANNED   "files *: planned work*"

/* Each expected message is a pattern for "SECOND SUBJECT\nBODY". */
static const struct {
    const char *events, *expected[5];
} stories[] = {
    /* clang-format off */
    {"at(60, restart_service('server01', 2)), at(70, restart_service('server01', 30))", {NULL}},
    {"at(60, crash 'server02'), at(70, recover 'server02')", {NULL}},
    {"at(60, crash_service 'server01')",
     {"6? " FAILURE "on server01 was killed*", "* " RESOLVED "was killed*Outage: about 1 s*"}},
    {"set { every = 20 }, at(61, hang_service 'server01')",
     {"* " FAILURE, "* " RESOLVED "stopped answering on port 21*Outage: up to *"}},
    {"at(60, shut_down 'server01')", {"* " FAILURE "Cause: server01 was shut down*", "* " BROKEN}},
    {"at(60, terminate_service 'server01')", {"* " FAILURE, "* " RESOLVED}},
    {"at(60, bring_down('server01', 'address'))", {"* " FAILURE, "* " RESOLVED}},
    {"set { fence = 'hook' }, at(60, crash 'server01'), at(300, recover 'server01')",
     {"* " FAILURE, "* " BROKEN}},
    {"set { fence = 'hook' }, at(60, cut('server01', 'controller'), cut('server01', 'client'))",
     {"* " FAILURE "may be DOWN*", "* " FAILURE "(up to 5? s so far)*",
      "* " BROKEN "stopped answering*Outage: up to 5[1-3] s*"}},
    {"set { fence = 'hook' }, at(60, cut('server01', 'controller')), at(80, restore_link('server01', 'controller')),"
     "at(200, crash 'server01')",
     {"* " FAILURE, "* " RESOLVED "none was seen*", "2?? " FAILURE, "* " BROKEN "Outage: about ? s*"}},
    {"at(60, crash 'server01'), at(200, confirm_stopped 'server01')",
     {"* ACTION NEEDED*confirm-stopped*", "* " BROKEN "Outage: about 2 min 2? s*"}},
    {"at(60, refuse_start 'server01', crash_service 'server01')",
     {"* " FAILURE "start vsftpd.service on server01: fail*", "* " BROKEN}},
    {"at(40, pause()), at(60, crash_service 'server01'), at(300, resume())",
     {"* " PLANNED, "1[01]? " LEFT_DOWN "a failure on server01; Baton is paused\n*end the pause: baton resume*", "3?? " RESOLVED "Outage: about 4 min*"}},
    {"at(60, upgrade_service('server01', 200))",
     {"1[01]? " FAILURE "upgrade*", "* " RESOLVED "Outage: about 3 min 2? s*"}},
    {"at(60, slow_start('server02', 65), failover())", {"1[01]? files is DOWN: planned work takes long; wait, it is still under way*", "* resolved: slow planned work*"}},
    {"at(60, crash_service 'server01'), at(72, upgrade_service('server01', 100))",
     {"6? " FAILURE, "12? " FAILURE "DOWN*", "* " RESOLVED}},
    /* Outages of 5 s and 8 s are one incident. A later incident does not count an earlier one's. */
    {"at(60, slow_start('server01', 3), slow_start('server02', 7), crash_service 'server01'),"
     "at(68, crash_service 'server01')",
     {"6? " FAILURE, "* " RESOLVED "Outage: about 1[2-4] s*"}},
    {"at(60, slow_start('server01', 3), crash_service 'server01'), at(200, hang_service 'server01')",
     {"6? " FAILURE, "* " RESOLVED "Outage: about [45] s*", "2?? " FAILURE, "* " RESOLVED "Outage: about 3[1-3] s*"}},
    {"at(60, slow_stop('server01', 80), restart_service('server01', 1)), at(100, crash 'server01'),"
     "at(120, confirm_stopped 'server01')",
     {"* a failure on server01*", "* " BROKEN "Outage: about 1 min*"}},
    {"set { fence = 'hook' }, at(60, unplug 'controller', crash 'server01'), at(80, rescue 'server02'),"
     "at(90, plug_in 'controller')",
     {"* " FAILURE, "* " BROKEN}},
    /* A process that survives its stop serves until the fence. */
    {"set { fence = 'hook' }, at(30, survive_kill 'server01', failover())",
     {"* " FAILURE, "* " BROKEN "Outage: less than 1 s*"}},
    {"at(60, stop())", {"* " PLANNED}},
    {"at(60, slow_stop('server01', 5), failover()), at(62, crash 'server02')",
     {"* a failure on server02*move to server02 was cancelled*", "* server02 still needs repair after a failure*"}},
    {"set { fence = 'hook' }, at(50, kill_daemon()), at(55, crash 'server01', slow_start('server02', 20)),"
     "at(60, start_daemon())", {"* " FAILURE "Cause: server01 lost power*", "* " BROKEN}},
    /* An outage of a minute spans a pause. */
    {"at(50, pause()), at(60, crash_service 'server01'), at(100, resume(), slow_start('server01', 20))",
     {"* " PLANNED, "10? " FAILURE, "* " RESOLVED "Outage: about 1 min*"}},
    {"at(60, upgrade_service('server01', 200)), at(150, stop())", {"* " FAILURE, "* files is stopped: on purpose, after a failure; no action needed*"}},
    {"at(40, pause()), at(60, crash 'server02'), at(200, recover 'server02')",
     {"* " PLANNED, "* " RISK, "2?? " RISK_END}},
    {"at(60, fill_node_disk 'server02'), at(200, crash 'server02'), at(300, recover 'server02')",
     {"* " RISK "disk*", "2?? " RISK "does not answer*", "3?? " RISK_END}},
    {"at(60, crash 'server02'), at(150, maintenance('server02', { reason = 'repair' }))",
     {"* " RISK, "* " PLANNED}},
    {"at(60, lose_share()), at(130, restore_share())", {"* " FAILURE, "* " RESOLVED}},
    {"at(60, crash 'server02'), at(151, jump_clock('controller', 60)), at(202, jump_clock('controller', -60))",
     {"* " RISK}},
    {"at(20, stop()), at(60, crash 'server02'), at(150, recover 'server02'), at(250, crash 'server02')",
     {"* " PLANNED, "* " RISK, "1?? files is stopped: the warning about server02 is over*", "2?? " RISK}},
    {"at(10, pause()), at(20, crash_service 'server01'), at(100, crash 'server02'),"
     "at(200, recover 'server02'), at(300, crash 'server02')",
     {"* " PLANNED, "* " FAILURE, "1?? " LEFT_DOWN "a failover is at risk*", "3?? " LEFT_DOWN "a failover is at risk*"}},
    {"at(60, crash 'server02'), at(200, recover 'server02')",
     {"* " RISK, "* " RISK_END "No longer true: server02 does not answer*"}},
    {"at(60, slow_stop('server01', 80), restart())", {"* planned work takes long*", "* resolved*Outage: about 1 min*"}},
    {"at(60, crash_service 'server01', refuse_start 'server01'),"
     "at(75, pause(), crash_service 'server02'), at(250, crash 'server01')",
     {"* " FAILURE, "* " FAILURE, "* files *: a failover is at risk*Problem: server01 does not answer*"}},
    {"at(60, crash_loop 'server01', crash_loop 'server02')", {"* " FAILURE, "* ACTION NEEDED*"}},
    {"at(60, bring_up('server02', 'vsftpd.service'))", {"* " DAMAGE, "* " DAMAGE "Outage: *"}},
    {"at(40, pause()), at(60, bring_up('server02', 'vsftpd.service'))", {"* " PLANNED, "* " DAMAGE, "* " DAMAGE}},
    {"at(60, bring_up('server02', 'address'))", {"* files *a failure on server02*", "* files *: resolved: *"}},
    {"at(60, drill())", {"* files is up: planned work: drill passed; no action needed\n*on the way back*"}},
    {"set { fence = 'hook' }, at(60, fence_drill()), at(200, recover 'server01')",
     {"* files is up: planned work: drill passed; no action needed\n*"}},
    {"at(60, veto(), failover())", {"* files is up: failover was cancelled; check today\n*"}},
    {"at(60, veto(), drill())", {"* files is up: drill was cancelled; check today\n*"}},
    /* A pause gives a repair one minute, and only then leaves the outage to a person. */
    {"at(60, slow_start('server01', 40), crash_service 'server01'), at(65, pause()), at(90, crash_service 'server01')",
     {"7? *; wait, repair is under way\n*will pause*but first finishes*", "* " BROKEN}},
    {"at(60, slow_start('server01', 40), crash_service 'server01'), at(65, pause()), at(99, crash_service 'server01')",
     {"7? *; wait, repair is under way\n*", "12? " LEFT_DOWN "a failure on server01; Baton is paused\n*"}},
    /* clang-format on */
};

/* Pairs of warnings that differ in only one part of their identity: code, subject or item. */
static const char *const warning_pairs[][2][3] = {
    {{"check-failed", "server02", "share"}, {"check-failed", "server02", "autostart"}},
    {{"check-failed", "server02", "share"}, {"check-failed", "server01", "share"}},
    {{"check-failed", "server02", "share"}, {"probe-broken", "server02", "share"}},
};
static const char *const (*warnings)[3];

/* The simulator runs no periodic checks. This adds one of `warnings` after each 100 s. */
static void add_warnings(struct topics *topics, struct run *run, int second)
{
    struct world *world = sim_daemon_world(run_get_sim(run), SIM_CONTROLLER);
    json_t *status = status_json_group(run_get_controller(run), world);

    for (int i = 0; i < 2 && i < second / 100; i++) {
        json_array_append_new(
            json_object_get(status, "problems"),
            json_pack(
                "{s:s,s:s,s:s,s:s}", "severity", "warning", "code", warnings[i][0], "subject",
                warnings[i][1], "item", warnings[i][2]));
    }
    risk_update(topics, run_get_controller(run), status, world->ops->wall_ms(world));
    json_decref(status);
}

static void play_story(const char *config, const char *events, const char *const *expected)
{
    json_t *texts = messages_play(
        &(struct messages_story){config, events, END_S, warnings != NULL ? add_warnings : NULL});

    messages_expect(texts, expected);
    json_decref(texts);
}

TEST_EACH(a_story_sends_exactly_its_messages, COUNT(stories))
{
    play_story("generic-address", stories[_i].events, stories[_i].expected);
}

TEST(an_outage_of_refusals_has_no_known_beginning)
{
    play_story(
        "postfix-hot",
        "at(60, refuse_mail('server01', 'postfix'), refuse_mail('server02', 'postfix')),"
        "at(150, recover_service 'server02')",
        (const char *const[]){"*DOWN: a failure*", "*still needs repair*Outage: at least *", NULL});
}

TEST(nothing_is_resolved_while_the_new_active_node_keeps_its_finding)
{
    play_story(
        "postfix-hot",
        "set { fence = 'hook' }, at(0, fail_check('server02', 'same-users')),"
        "at(100, crash 'server01')",
        (const char *const[]){
            "*at risk*", "* mail is up: some clients may still fail on server02; check now*",
            "* mail is up: some clients may still fail on server02; check now*", NULL});
}

/* The SMTP probe passes without DNS, but real mail does not. */
TEST(an_outage_for_a_lost_resolver_counts_from_its_last_answer)
{
    play_story(
        "postfix-hot", "at(60, lose_resolver 'server01')",
        (const char *const[]){"*a failure*DNS*", "*still needs repair*Outage: up to [12]? s*",
                              NULL});
}

/* The server boots without the floating address, and its service answers before its login. */
TEST(an_outage_lasts_while_only_the_servers_own_address_answers)
{
    play_story(
        "postfix-hot",
        "at(60, crash 'server01', crash 'server02'),"
        "at(86, recover 'server01', refuse_login 'server01'),"
        "at(92, recover 'server01'), at(100, recover 'server02')",
        (const char *const[]){"*a failure*", "*resolved*Outage: about 4[2-4] s*", NULL});
}

TEST_EACH(a_standing_warning_hides_no_other, COUNT(warning_pairs))
{
    warnings = warning_pairs[_i];
    play_story(
        "generic-address", "set { failback = false }",
        (const char *const[]){"13? *at risk*", "23? *at risk*", NULL});
}

TEST(a_warning_waits_for_the_end_of_a_planned_interruption)
{
    warnings = warning_pairs[0];
    play_story(
        "generic-address",
        "set { failback = false }, at(126, slow_start('server02', 7), failover())",
        (const char *const[]){"13? files is up: *at risk*", "* " PLANNED,
                              "23? files is up: *at risk*", NULL});
}

static const struct {
    const char *events, *kind, *summary;
} accounts[] = {
    {"at(60, upgrade_service('server01', 110))", "failure", "down 1 min 5? s"},
    {"at(60, crash_service 'server01'), at(72, crash_service 'server01')", "failure", "down ? s"},
    {"at(60, slow_start('server02', 65), failover())", "planned", "down 1 min ? s"},
    {"at(60, slow_start('server02', 20), drill())", "planned", "passed, down 2? s"},
    {"at(60, veto(), drill())", "risk", "failed, no outage"},
    {"at(60, refuse_start 'server02', drill())", "failure", "failed, down *"},
};

TEST_EACH(the_last_message_has_the_kind_and_outage_of_the_history, COUNT(accounts))
{
    json_t *texts = messages_play(&(struct messages_story){NULL, accounts[_i].events, END_S, NULL});
    const char *last = json_string_value(json_array_get(texts, json_array_size(texts) - 1));
    const json_t *incident = messages_get_incident();
    const char *summary = json_text_at(incident, "summary");

    ck_assert_str_eq(json_text_at(incident, "kind"), accounts[_i].kind);
    ck_assert_msg(fnmatch(accounts[_i].summary, summary, 0) == 0, "%s", summary);
    ck_assert_msg(
        (strstr(last, "planned work") != NULL) == (strcmp(accounts[_i].kind, "planned") == 0), "%s",
        last);
    ck_assert_msg(
        json_int_at(incident, "outage_ms") == 0 ||
            strstr(last, json_text_at(incident, "outage_text")) != NULL,
        "%s, but:\n%s", summary, last);
    json_decref(texts);
}

/* Each of these keeps the service down from 60 s on, for just over a minute. */
static const char *const outages[] = {
    "upgrade_service('server01', 62)",
    "slow_start('server01', 62), slow_start('server02', 62), crash_service 'server01'",
    "slow_start('server02', 62), failover()",
    "slow_start('server01', 62), restart()",
    ("hang_service 'server01', slow_stop('server01', 35), slow_start('server01', 20), "
     "slow_start('server02', 20)"),
};
static const int pauses[][2] = {{61, 64}, {61, 108}, {66, 100}, {90, 118}, {105, 112}, {65, 200}};

TEST_EACH(an_outage_of_a_minute_is_reported_across_a_pause, COUNT(outages) * COUNT(pauses))
{
    const int *pause = pauses[_i % COUNT(pauses)];
    char events[512];
    bool is_reported = false;
    json_t *texts, *text;
    size_t i;

    snprintf(
        events, sizeof events, "at(60, %s), at(%d, pause()), at(%d, resume())",
        outages[_i / COUNT(pauses)], pause[0], pause[1]);
    texts = messages_play(&(struct messages_story){NULL, events, 250, NULL});
    json_array_foreach(texts, i, text)
    {
        is_reported |= fnmatch("* DOWN: *", json_string_value(text), 0) == 0 &&
                       fnmatch("* planned work: *", json_string_value(text), 0) != 0;
    }
    ck_assert_msg(is_reported, "%s: %s", events, json_dumps(texts, 0));
    json_decref(texts);
}

static const char *const passing_faults[][2] = {
    {"hang_service 'server01'", "recover_service 'server01'"},
    {"jam_service 'server01'", "recover_service 'server01'"},
    {"crash 'server01'", "recover 'server01'"},
    {"unplug 'server01'", "plug_in 'server01'"},
    {"lose_share()", "restore_share()"},
};
static const int resumes[] = {75, 95, 108};

/* The end of a pause begins the probes anew. */
TEST_EACH(a_fault_of_a_minute_is_reported_across_a_resume, COUNT(passing_faults) * COUNT(resumes))
{
    const char *const *fault = passing_faults[_i / COUNT(resumes)];
    char events[512];
    json_t *texts;

    snprintf(
        events, sizeof events, "at(40, pause()), at(60, %s), at(%d, resume()), at(123, %s)",
        fault[0], resumes[_i % COUNT(resumes)], fault[1]);
    texts = messages_play(&(struct messages_story){NULL, events, 200, NULL});

    const char *second = json_string_value(json_array_get(texts, 1));

    ck_assert_msg(second != NULL && strstr(second, "a failure") != NULL, "%s", events);
    json_decref(texts);
}

TEST(long_names_are_shortened_in_the_middle)
{
    json_t *message = message_new(
        "end",
        "mail-of-the-northern-branch-offices is up: a failure on "
        "mx.dc1.northern-branch.example.com-02; check today",
        "", "", 0);

    ck_assert_str_eq(
        json_text_at(message, "subject"),
        "mail-of-t~-offices is up: a failure on mx.dc1.no~le.com-02; check today");
    json_decref(message);
}

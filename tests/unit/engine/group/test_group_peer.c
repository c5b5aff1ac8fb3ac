/* A group among peers, where a story in tests/scenario/peers can't reach: events in an order that
 * no fault brings about, the words of a refusal, and bugs. The simulated world sets the stage. */
#include "engine/controller/internal.h"
#include "engine/group/owner/lease.h"
#include "fixtures/simulated/fixture_site.h"
#include "fixtures/simulated/mail_policy.h"
#include "sim/world/internal.h"
#include "unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static struct site site;
static struct run_peers peers;
static struct scenario *scenario;
static struct run *run;
static struct baton_error error;
static bool with_guardians = true;

/* ---- The stage ---- */

static void tear_down(void)
{
    run_free(run);
    scenario_free(scenario);
    run = NULL;
    scenario = NULL;
}

/* `list`: that of a scenario. */
static void begin(int n_nodes, const char *list)
{
    struct run_setup setup = {
        .group = "mail", .site = &site, .peers = &peers, .load = mail_policy_load, .seed = 1};
    char text[1000];

    tear_down();
    site = mail_site("mail", n_nodes, true);
    peers = (struct run_peers){.times = lease_times_default(), .guardian = with_guardians};
    snprintf(text, sizeof text, "return scenario 'a story' { %s }", list);
    ck_assert_msg(
        scenario_read("a.lua", text, strlen(text), &site, &scenario, &error) == BATON_OK, "%s",
        error.text);
    setup.scenario = scenario;
    ck_assert_msg(run_new(&setup, &run, &error) == BATON_OK, "%s", error.text);
}

static bool step_until(int64_t until_ms)
{
    bool more;

    if (run_step(run, until_ms, &more, &error) != BATON_OK) {
        ck_abort_msg("%s", error.text);
    }
    return more;
}

static void pass_to(int64_t ms)
{
    while (step_until(ms)) {
    }
    ck_assert_int_eq(run_sim(run)->count.two_blamed_ms, 0);
}

#define until(condition)                                                                           \
    while (!(condition) &&                                                                         \
           (step_until(200000) || (print_timeline(), ck_abort_msg("never " #condition), false)))

static struct controller *at(int node)
{
    return run_controller_at(run, node);
}

static struct group *group_of(int node)
{
    return at(node)->group;
}

static int64_t now_ms(void)
{
    return run_now_ms(run);
}

static bool serves(int node)
{
    return sim_serves(run_sim(run), node);
}

/* In a line of the timeline, by the Baton of that node. */
static bool said(int node, const char *part)
{
    const struct run_entry *entry;

    for (int i = run_entries(run, &entry); i-- > 0;) {
        if (entry[i].baton == node && strstr(entry[i].text, part) != NULL) {
            return true;
        }
    }
    return false;
}

static void print_timeline(void)
{
    const struct run_entry *entry;

    for (int i = 0, n = run_entries(run, &entry); i < n; i++) {
        printf("%6lld %d %s\n", (long long)entry[i].at_ms, entry[i].baton + 1, entry[i].text);
    }
    fflush(stdout);
}

#define ck_said(node, part)                                                                        \
    ck_assert_msg(said(node, part) || (print_timeline(), false), "no %s", part)

/* server01 owns the group and serves, at 20 s. */
static void normal(const char *list)
{
    begin(2, list);
    pass_to(20000);
    ck_assert(serves(0) && group_of(0)->owner == 0);
}

static void to_server02(void)
{
    normal("at(21, failover { to = 'server02' })");
    pass_to(24000);
    ck_assert(serves(1));
    ck_assert_int_eq(group_of(0)->node[0].state, FSM_STANDBY);
    ck_assert_int_eq(group_of(0)->n_moves + group_of(1)->n_moves, 0); /* an operator's is free */
}

/* server02 has asked the store for the baton, and has no answer yet. */
static void ask_for_grant(void)
{
    normal("at(21, crash 'server01')");
    until(grant_under_way(at(1)) && !at(1)->keeper->grant.arming);
}

/* server01 has asked the store to pass the baton on, and has no answer yet. */
static void ask_to_pass(void)
{
    normal("at(21, failover { to = 'server02' })");
    until(grant_under_way(at(0)));
}

/* ---- Events, straight into a group ---- */

static enum baton_err feed(int node, struct group_event event)
{
    event.now_ms = now_ms();
    return controller_take(at(node), &event, &error);
}

static enum baton_err order(int by, enum group_command command, int node)
{
    struct group_event event = {.kind = GROUP_EV_OPERATOR};

    event.u.operator.command = command;
    event.u.operator.node = node;
    event.u.operator.by = "root";
    event.u.operator.reason = "a test";
    return feed(by, event);
}

static void snapshot(int node, int64_t epoch, int owner, bool mine)
{
    struct group_event event = {.kind = GROUP_EV_STORE};

    event.u.store.epoch = epoch;
    event.u.store.granted_at = group_of(node)->peers->known_at;
    event.u.store.owner = owner;
    event.u.store.mine = mine;
    event.u.store.how = GROUP_MOVE_FAILOVER;
    event.u.store.why = "a test";
    feed(node, event);
}

/* For so long from now on; 0: the lease is gone. */
static void proven(int node, int64_t ms)
{
    feed(
        node, (struct group_event){GROUP_EV_PROVEN, .u.proven.stop_at_ms = ms ? now_ms() + ms : 0});
}

static enum baton_err ask_consent(int node, int owner, int64_t epoch)
{
    struct group_event event = {.kind = GROUP_EV_CONSENT};

    event.u.consent.until_ms = now_ms() + 10000;
    event.u.consent.epoch = epoch;
    event.u.consent.owner = owner;
    return feed(node, event);
}

/* In the place of the store. */
static void answer_grant(int node, enum group_outcome outcome)
{
    struct group_event event = {.kind = GROUP_EV_STEP_ENDED};

    event.u.step_ended.ref = at(node)->keeper->grant.step->ref;
    event.u.step_ended.outcome = outcome;
    event.u.step_ended.detail = "as the test says";
    feed(node, event);
}

#define ck_refused(call, why)                                                                      \
    do {                                                                                           \
        ck_assert_int_eq(call, BATON_REFUSED);                                                     \
        ck_assert_msg(strstr(error.text, why) != NULL, "%s", error.text);                          \
    } while (0)

/* ---- What runs an unexpected instance ---- */

static void guardians_work(bool work)
{
    run_sim(run)->inside->setup.guardian = work;
}

static bool gets_clients(int node)
{
    return group_serves_here(group_of(node), group_of(node)->now_ms);
}

FIXTURE(.tear_down = tear_down)

TEST(a_load_balancer_is_sent_to_one_server_at_most_and_not_to_one_that_stops)
{
    begin(2, "running { 'server01' }, at(60, failover()), ends(100)");
    pass_to(50000);
    ck_assert(gets_clients(0) && !gets_clients(1));
    ck_assert(!group_serves_here(group_of(0), group_of(0)->peers->stop_at_ms));
    while (step_until(90000)) {
        ck_assert(!gets_clients(0) || (serves(0) && !gets_clients(1)));
    }
    ck_assert(gets_clients(1));
}

TEST(one_failing_probe_takes_the_clients_away_only_if_it_is_the_owners_own)
{
    struct group *g;

    begin(2, "running { 'server01' }, ends(100)");
    pass_to(50000);
    g = group_of(0);
    ck_assert_int_ge(g->rules.n_probes, 2);
    g->rules.probe[0].own = g->rules.probe[1].own = true;
    g->rules.probe[0].on = g->rules.probe[1].on = GROUP_ON_ALL;
    g->node[0].health[0].status = GROUP_FAIL;
    ck_assert(gets_clients(0));
    g->rules.probe[0].on = GROUP_ON_OWNER;
    ck_assert(!gets_clients(0));
}

TEST(what_serves_goes_on_while_the_free_baton_cannot_be_taken_up)
{
    begin(2, "");
    guardians_work(false);
    pass_to(20000);
    ck_assert(serves(0) && !serves(1));
    ck_said(0, "server01 runs an unexpected instance, which it can't take up");
    ck_refused(
        order(1, GROUP_CMD_FAILOVER, 1),
        "server01 serves, and nobody owns the group: its own Baton takes it up or stops it");
    guardians_work(true);
    pass_to(80000);
    ck_said(0, "server01 owns the group with epoch 1");
    ck_assert_int_eq(run_figures(run).outage_ms, 0);
}

TEST(the_best_node_goes_first_when_what_served_without_the_baton_stops)
{
    begin(
        3, "running { 'server03' }, at(21, bring_down('server03', 'address'), "
           "bring_down('server03', 'service:postfix'))");
    guardians_work(false);
    pass_to(20000);
    guardians_work(true);
    pass_to(30000);
    ck_assert(serves(0));
    ck_assert(!said(1, "→ FailingOver"));
}

TEST(what_serves_without_the_baton_stops_before_the_others_hear_no_more_of_it)
{
    begin(2, "at(20, cut('server01', 'store'))");
    guardians_work(false);
    pass_to(20000);
    guardians_work(true);
    until(serves(1));
    ck_assert_int_eq(run_figures(run).two_ms + serves(0), 0);
    ck_said(0, "server01 runs an unexpected instance: the active node may still serve");
}

TEST(nobody_starts_it_before_whoever_serves_had_time_to_say_so)
{
    begin(2, "at(0, cut('server01', 'store'))");
    pass_to(1500);
    ck_refused(
        order(1, GROUP_CMD_FAILOVER, 1),
        "Baton is still starting: another node may serve already, and would report that within");
    pass_to(30000);
    ck_said(1, "server01 is not confirmed stopped: its Baton is silent");
    ck_assert(!serves(1));
    ck_assert_int_eq(order(1, GROUP_CMD_FAILOVER, 1), BATON_OK);
    until(serves(1));
    ck_assert_int_eq(run_figures(run).two_ms + serves(0), 0);
}

TEST(another_node_that_serves_unasked_is_told_of_and_left_to_its_baton)
{
    with_guardians = false;
    normal("at(21, action_fails 'address.delete', bring_up('server02', 'address'))");
    with_guardians = true;
    pass_to(61000);
    ck_said(0, "(server01 is active): its own Baton should have stopped it");
    ck_assert(serves(0));
}

/* ---- Refusals ---- */

TEST(nobody_takes_a_baton_that_a_stranger_holds)
{
    normal("");
    snapshot(1, 2, GROUP_STRANGER, false);
    ck_refused(
        group_may(group_of(1), 1, FSM_PROMOTE, &error),
        "the baton is held by a node that is not in this configuration: its own Baton decides");
}

TEST(nothing_is_stopped_for_a_move_that_the_store_would_refuse)
{
    struct group_event event = {.kind = GROUP_EV_PROVEN};

    normal("");
    event.u.proven.stop_at_ms = now_ms() + 4000;
    event.u.proven.refusal = "database space exceeded";
    feed(0, event);
    ck_refused(
        order(0, GROUP_CMD_FAILOVER, 1),
        "nothing can be written to the lease store: database space exceeded");
}

TEST(what_is_another_batons_is_refused_with_its_name)
{
    to_server02();
    ck_refused(group_may(group_of(0), 0, FSM_RECLAIM, &error), "server02 owns the group: its own");
    ck_refused(order(0, GROUP_CMD_FAILBACK, GROUP_NOBODY), "server02 owns the group: its own");
    ck_refused(group_may_remediation(group_of(0), 1, 0, &error), "server02 is managed by its own");
    ck_refused(
        order(0, GROUP_CMD_MAINTENANCE, 1), "managed by its own Baton: run the command there");
    ck_refused(
        order(0, GROUP_CMD_CONFIRM_STOPPED, 1), "with a lease store nobody has to be confirmed");
}

TEST(what_an_operator_orders_from_an_unfit_owner_counts_as_no_failover)
{
    normal("");
    feed(
        0, (struct group_event){GROUP_EV_VERDICT,
                                .u.verdict = {.healthy = GROUP_NO, .why = "a test"}});
    ck_assert_int_eq(order(0, GROUP_CMD_FAILOVER, 1), BATON_OK);
    ck_assert_int_eq(group_grant_kind(group_of(0)), GROUP_MOVE_MANUAL);
}

TEST(without_the_store_nothing_is_passed_on)
{
    normal("");
    group_of(0)->peers->consent_ms = now_ms() + 4000; /* it goes on by that */
    group_of(0)->peers->lease_ms = now_ms();
    ck_refused(order(0, GROUP_CMD_FAILOVER, 1), "the lease store is out of reach");
}

TEST(an_alarm_told_to_the_wrong_baton_says_whom_to_tell)
{
    struct controller_alert alert = {.down = true, .by = "prometheus", .name = "", .text = ""};
    struct controller_alert_answer answer;

    normal("");
    group_of(1)->rules.alert_failover = true;
    controller_alert(at(1), &alert, &answer);
    ck_assert_msg(strstr(answer.text, "send alarms to all Batons"), "%s", answer.text);
}

TEST(a_node_with_another_configuration_is_not_fit_and_says_why)
{
    struct group_event event = {.kind = GROUP_EV_PROVEN};

    normal("");
    event.u.proven.stop_at_ms = group_of(1)->peers->lease_ms;
    event.u.proven.difference = "its configuration differs from server01's";
    feed(1, event);
    ck_assert_int_eq(group_of(1)->node[1].state, FSM_DEGRADED);
    ck_assert_str_eq(group_of(1)->node[1].health_why, event.u.proven.difference);
}

TEST(a_node_with_another_configuration_refuses_to_take_a_free_baton)
{
    struct group_event event = {.kind = GROUP_EV_PROVEN};

    normal("");
    event.u.proven.stop_at_ms = group_of(1)->peers->lease_ms;
    event.u.proven.difference = "its configuration differs";
    feed(1, event);
    snapshot(1, group_of(1)->epoch, GROUP_NOBODY, false);
    ck_refused(order(1, GROUP_CMD_FAILOVER, 1), "takes no baton: its configuration differs");
}

TEST(a_target_in_maintenance_or_with_another_configuration_does_not_agree)
{
    struct group_event event = {.kind = GROUP_EV_PROVEN};

    normal("");
    ck_assert_int_eq(order(1, GROUP_CMD_MAINTENANCE, 1), BATON_OK);
    ck_assert_int_eq(group_can_take_over(group_of(1), &error), GROUP_NO);
    ck_assert_ptr_nonnull(strstr(error.text, "a test"));
    event.u.proven.stop_at_ms = group_of(1)->peers->lease_ms;
    event.u.proven.difference = "its configuration differs";
    feed(1, event);
    ck_assert_int_eq(group_can_take_over(group_of(1), &error), GROUP_NO);
    ck_assert_str_eq(error.text, event.u.proven.difference);
}

TEST(what_another_baton_says_of_its_probes_is_shown)
{
    static struct group_member member = {
        .state = FSM_STANDBY, .healthy = GROUP_YES, .rests = true, .n_probes = 1};
    const struct group_health *health;

    normal("");
    strcpy(member.probe[0].name, group_of(0)->rules.probe[0].name);
    strcpy(member.probe[0].detail, "no answer within 2 s");
    member.probe[0].status = member.probe[0].last = GROUP_FAIL;
    member.probe[0].run = 4;
    feed(0, (struct group_event){GROUP_EV_MEMBER, .u.member = {.node = 1, .member = &member}});
    health = &group_of(0)->node[1].health[0];
    ck_assert_int_eq(health->status, GROUP_FAIL);
    ck_assert_int_eq(health->run, 4);
    ck_assert_str_eq(health->detail, "no answer within 2 s");
    feed(
        0, (struct group_event){GROUP_EV_VERDICT,
                                .u.verdict = {.healthy = GROUP_NO, .why = "a test"}});
    ck_refused(group_may(group_of(0), 1, FSM_PROMOTE, &error), "server02 is not tried now");
}

/* ---- Consent ---- */

TEST(who_lost_it_and_was_stopped_consents_to_the_next_one)
{
    normal("at(21, cut('server01', 'store')), at(41, restore_link('server01', 'store'))");
    pass_to(46000);
    ck_assert(serves(1));
    ck_assert_msg(ask_consent(0, 1, 2) == BATON_OK, "%s", error.text);
    ck_refused(ask_consent(0, 0, 1), "the baton was granted to server02 with epoch 2");
}

TEST(consent_keeps_a_free_baton_untaken)
{
    normal("at(21, crash 'server01')");
    pass_to(26000);
    ck_assert_int_eq(ask_consent(1, 0, 1), BATON_OK);
    pass_to(35500);
    ck_refused(
        group_may(group_of(1), 1, FSM_PROMOTE, &error),
        "server02 waits 1 s more, because another node may still own the group");
    pass_to(38500);
    ck_assert(serves(1));
    ck_refused(ask_consent(1, 0, 1), "server02 owns the group itself");
}

TEST(no_consent_while_a_grant_may_still_come_of_what_was_asked)
{
    ask_for_grant();
    ck_refused(ask_consent(1, 0, 1), "server02 is about to take the baton");
    answer_grant(1, GROUP_UNKNOWN);
    ck_refused(ask_consent(1, 0, 1), "asked the store for the baton, and does not know the result");
    until(group_of(1)->recorded_seq == group_of(1)->seq);
    ck_assert_msg(
        ask_consent(1, 0, 2) == BATON_OK, "%s", error.text); /* somebody else has that one */
}

TEST(no_consent_by_who_serves_or_whose_journal_lags_behind)
{
    normal("");
    group_of(1)->seq++;
    ck_refused(ask_consent(1, 0, 1), "the journal of server02 lags behind");
    group_of(1)->seq--;
    group_of(1)->node[1].belief = GROUP_MAY_RUN;
    ck_refused(ask_consent(1, 0, 1), "server02 is not seen stopped");
}

TEST(who_had_the_consent_may_pass_the_baton_on_at_once)
{
    normal("at(21, failover { to = 'server02' })");
    ck_assert_int_eq(ask_consent(1, 0, 1), BATON_OK);
    pass_to(22000);
    ck_assert(serves(1));
}

TEST(a_baton_that_is_not_passed_waits_until_the_consent_is_over)
{
    normal("");
    ck_assert_int_eq(ask_consent(1, 0, 1), BATON_OK);
    snapshot(1, 2, 1, true);
    ck_assert_int_eq(group_of(1)->owner, GROUP_NOBODY);
}

/* ---- Snapshots and answers in a strange order ---- */

TEST(a_daemon_that_comes_back_waits_until_it_has_looked)
{
    normal("at(21, kill_daemon('server01', { restart = 0 }))");
    pass_to(21000);
    proven(0, 4000);
    snapshot(0, 1, 0, true);
    ck_assert_int_eq(group_of(0)->owner, GROUP_NOBODY);
}

TEST(the_guardian_stands_for_what_serves_until_its_lease_is_taken_up)
{
    normal("at(20.5, cut('server01', 'store'), kill_daemon('server01', { restart = 0 }))");
    pass_to(20600);
    group_of(0)->rules.settle_ms = 500;
    snapshot(0, 1, 0, false);
    pass_to(22000);
    ck_assert(serves(0));
}

TEST(a_baton_whose_lease_is_gone_is_not_ours_again_by_a_late_snapshot)
{
    normal("");
    proven(0, 0);
    ck_assert_int_eq(group_of(0)->owner, GROUP_NOBODY);
    proven(0, 4000); /* of a new lease */
    snapshot(0, 1, 0, true);
    ck_assert(group_of(0)->owner == GROUP_NOBODY && !group_of(0)->peers->mine);
}

TEST_EACH(a_grant_is_not_believed_if_its_lease_or_it_went_before_the_answer_came, 3)
{
    ask_for_grant();
    if (_i == 0) {
        proven(1, 0);
        proven(1, 4000);
    } else if (_i == 1) {
        snapshot(1, 2, GROUP_NOBODY, false);
    } else {
        group_of(1)->peers->lease_ms = now_ms(); /* so long did the answer take */
    }
    answer_grant(1, GROUP_OK);
    ck_assert_int_eq(group_of(1)->owner, GROUP_NOBODY);
    ck_assert(_i == 2 || !group_of(1)->peers->mine);
}

TEST(a_refusal_for_a_lease_that_went_meanwhile_proves_nothing)
{
    ask_for_grant();
    proven(1, 0);
    proven(1, 4000);
    answer_grant(1, GROUP_FAIL);
    ck_assert(!group_of(1)->peers->refused);
}

TEST(the_snapshot_that_it_is_ours_comes_before_the_answer)
{
    ask_for_grant();
    snapshot(1, 2, 1, true);
    ck_assert_int_eq(group_of(1)->owner, GROUP_NOBODY);
    pass_to(now_ms() + 2000);
    ck_assert(serves(1));
    ck_assert_int_eq(group_of(1)->epoch, 2);
    ck_assert_int_eq(group_of(1)->n_moves, 1);
}

TEST(what_was_taken_meanwhile_is_not_asked_for_nor_given_up)
{
    ask_for_grant();
    group_of(1)->peers->owner = 0;
    ck_assert_ptr_nonnull(peer_begin_step(group_of(1)));
    ask_to_pass();
    group_of(0)->owner = GROUP_NOBODY;
    answer_grant(0, GROUP_UNKNOWN);
    ck_assert_int_eq(group_of(0)->owner, GROUP_NOBODY);
}

TEST(a_grant_is_not_asked_for_once_its_lease_or_the_baton_has_gone)
{

    normal("at(21, crash 'server01')");
    until(group_is_busy(group_of(1)));
    group_of(1)->peers->lease_ms = now_ms();
    pass_to(now_ms() + 100);
    ck_said(1, "not requested: the baton or the lease has changed");
    ask_to_pass();
    group_of(0)->peers->mine = false;
    ck_assert_ptr_nonnull(peer_begin_step(group_of(0)));
}

TEST(the_store_refuses_to_pass_it_on_and_it_stays)
{
    ask_to_pass();
    answer_grant(0, GROUP_FAIL);
    ck_assert_int_eq(group_of(0)->owner, 0);
}

TEST(nothing_at_all_is_heard_until_the_grant_is_overdue)
{
    struct controller *c;

    ask_to_pass();
    c = at(0);
    world_cancel(c->world, c->keeper->grant.step->request);
    pass_to(now_ms() + group_of(0)->rules.status_deadline_ms + 1000);
    ck_said(0, "cancelled: grant on server02: timed out after ");
    ck_assert(serves(1));
}

TEST(the_store_names_another_owner_while_something_runs_here)
{
    normal("at(21, bring_down('server01', 'address'))");
    until(group_of(0)->move.kind != GROUP_MOVE_NONE);
    snapshot(0, 2, 1, false);
    ck_assert_int_eq(group_of(0)->owner, 1);
    ck_said(0, "the store names another active node");
}

TEST(the_right_store_is_back_and_the_hold_ends)
{
    to_server02();
    snapshot(0, 1, GROUP_NOBODY, false);
    ck_assert_int_eq(group_of(0)->blocked, GROUP_BLOCKED_EPOCH);
    snapshot(0, 2, 1, false);
    ck_assert_int_eq(group_of(0)->blocked, GROUP_BLOCKED_NONE);
}

TEST(the_same_epoch_granted_to_another_node_is_not_the_one_that_was_known)
{
    to_server02();
    snapshot(1, 1, GROUP_NOBODY, false);
    snapshot(1, 2, 0, false);
    ck_assert_int_eq(group_of(1)->blocked, GROUP_BLOCKED_EPOCH);
    ck_refused(order(1, GROUP_CMD_RESUME, GROUP_NOBODY), "the lease store has to raise its epoch");
}

/* ---- The last line of defence ---- */

/* Whatever was decided before, the lease is asked once more right before a start. */
TEST(no_start_is_begun_when_the_lease_has_run_out_while_it_was_recorded)
{
    static struct group_effects fx;

    ask_for_grant();
    until(
        group_of(1)->operation.step.kind == GROUP_STEP_START &&
        group_of(1)->operation.step.status == GROUP_STEP_RECORDING);
    group_of(1)->now_ms = group_of(1)->peers->stop_at_ms;
    group_of(1)->recorded_seq = group_of(1)->operation.step.record_seq;
    ck_assert(step_advance(group_of(1), &fx));
    ck_assert_str_eq(fx.effect[0].u.record.text, "not begun: the lease is not proven");
}

TEST(a_owner_whose_journal_hangs_gives_up_a_dead_service)
{
    normal("at(21, bring_down('server01', 'address'), crash_service 'server01')");
    run_sim(run)->record_ms = GROUP_DAY_MS;
    pass_to(49000);
    ck_assert(!group_lets_lease_lapse(group_of(0)));
    until(group_lets_lease_lapse(group_of(0)));
    ck_said(0, "does not own the group any more: it does not serve, and can't hand over");
    /* Only once it is seen stopped: a guardian whose stop reports success feeds the watchdog on. */
    group_of(0)->peers->watchdog = true;
    group_of(0)->node[0].belief = GROUP_MAY_RUN;
    ck_assert(!group_lets_lease_lapse(group_of(0)));
}

TEST(a_frozen_group_stops_in_time_all_the_same)
{
    normal("at(22, cut('server01', 'store'))");
    group_of(0)->node[0].state = FSM_STANDBY; /* a bug */
    pass_to(21900);
    ck_assert_int_eq(group_of(0)->blocked, GROUP_BLOCKED_FROZEN);
    ck_assert(serves(0));
    pass_to(42000);
    ck_assert(!serves(0) && serves(1));
}

TEST(a_step_on_the_node_of_another_baton_is_caught)
{
    static struct group_effects fx = {
        .count = 1, .effect[0] = {GROUP_DO_RUN, .u.run = {.kind = GROUP_STEP_STOP, .node = 1}}};

    normal("");
    check_invariants(group_of(0), &fx, 0);
    ck_assert_ptr_nonnull(
        strstr(group_of(0)->blocked_why, "a step runs on a node that has a Baton"));
}

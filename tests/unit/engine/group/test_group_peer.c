/* Tests a group in peer mode, in cases that the scenarios in tests/scenario/peers can't reach:
 * event orders that no fault produces, the text of refusals, and simulated bugs. The simulator
 * provides the initial state. */
#include "engine/controller/internal.h"
#include "engine/group/owner/lease.h"
#include "fixtures/simulated/fixture_site.h"
#include "fixtures/simulated/mail_policy.h"
#include "sim/world/internal.h"
#include "unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define FAILOVER 0 /* the transitions of mail_policy.h */
#define FAILBACK 1

static struct site site;
static struct sim_peers peers;
static struct scenario *scenario;
static struct run *run;
static struct baton_error error;
static bool with_guardians = true;

/* ---- Set-up ---- */

static void tear_down(void)
{
    run_free(run);
    scenario_free(scenario);
    run = NULL;
    scenario = NULL;
}

/* Creates a simulation. `list` is the Lua body of its scenario. */
static void start_simulation(int n_nodes, const char *list)
{
    struct run_setup setup = {
        .group = "mail", .site = &site, .peers = &peers, .load = mail_policy_load, .seed = 1};
    char text[1000];

    tear_down();
    site = mail_site("mail", n_nodes, true);
    peers = (struct sim_peers){.times = lease_times_default(), .guardian = with_guardians};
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

    if (run_next_event(run, until_ms, &more, &error) != BATON_OK) {
        ck_abort_msg("%s", error.text);
    }
    return more;
}

static void run_until_ms(int64_t ms)
{
    while (step_until(ms)) {
    }
    ck_assert_int_eq(run_get_sim(run)->count.split_brain_blamed_ms, 0);
}

#define until(condition)                                                                           \
    while (!(condition) &&                                                                         \
           (step_until(200000) || (print_timeline(), ck_abort_msg("never " #condition), false)))

static struct controller *get_controller(int node)
{
    return run_get_controller(run, node);
}

static struct group *group_of(int node)
{
    return get_controller(node)->group;
}

static int64_t now_ms(void)
{
    return run_now_ms(run);
}

static bool is_serving(int node)
{
    return sim_is_node_serving(run_get_sim(run), node);
}

/* Returns true if the batond of `node` logged a timeline entry that contains `part`. */
static bool has_logged(int node, const char *part)
{
    const struct run_entry *entry;

    for (int i = run_get_entries(run, &entry); i-- > 0;) {
        if (entry[i].peer == node && strstr(entry[i].text, part) != NULL) {
            return true;
        }
    }
    return false;
}

static void print_timeline(void)
{
    const struct run_entry *entry;

    for (int i = 0, n = run_get_entries(run, &entry); i < n; i++) {
        printf("%6lld %d %s\n", (long long)entry[i].at_ms, entry[i].peer + 1, entry[i].text);
    }
    fflush(stdout);
}

#define ck_logged(node, part)                                                                      \
    ck_assert_msg(has_logged(node, part) || (print_timeline(), false), "no %s", part)

/* Runs a simulation for 20 s, after which server01 owns the group and serves. */
static void start_with_server01_active(const char *list)
{
    start_simulation(2, list);
    run_until_ms(20000);
    ck_assert(is_serving(0) && group_of(0)->owner == 0);
}

static void start_with_server02_active(void)
{
    start_with_server01_active("at(21, failover { to = 'server02' })");
    run_until_ms(24000);
    ck_assert(is_serving(1));
    ck_assert_int_eq(group_of(0)->node[0].fsm.state, FSM_STANDBY);
    /* an operator's move is not counted */
    ck_assert_int_eq(group_of(0)->n_moves + group_of(1)->n_moves, 0);
}

/* Runs until server02 has requested ownership from the store and awaits the response. */
static void run_until_grant_requested(void)
{
    start_with_server01_active("at(21, crash 'server01')");
    until(grant_is_pending(get_controller(1)) && !get_controller(1)->keeper->grant.arming);
}

/* Runs until server01 has requested the store to pass the lease on, and awaits the response. */
static void run_until_pass_requested(void)
{
    start_with_server01_active("at(21, failover { to = 'server02' })");
    until(grant_is_pending(get_controller(0)));
}

/* ---- Events fed directly into a group ---- */

static enum baton_err feed_event(int node, struct group_event event)
{
    event.now_ms = now_ms();
    return controller_dispatch(get_controller(node), &event, &error);
}

static enum baton_err run_command(int by, enum group_command command, int node)
{
    struct group_event event = {.kind = GROUP_EV_OPERATOR};

    event.u.operator.command = command;
    event.u.operator.node = node;
    event.u.operator.by = "root";
    event.u.operator.reason = "a test";
    return feed_event(by, event);
}

static void feed_store_snapshot(int node, int64_t epoch, int owner, bool mine)
{
    struct group_event event = {.kind = GROUP_EV_STORE};

    event.u.store.epoch = epoch;
    event.u.store.granted_at = group_of(node)->peers->known_at;
    event.u.store.owner = owner;
    event.u.store.mine = mine;
    event.u.store.how = GROUP_MOVE_FAILOVER;
    event.u.store.why = "a test";
    feed_event(node, event);
}

/* Reports the lease as valid for `ms` from now; 0 means that the lease is lost. */
static void report_lease(int node, int64_t ms)
{
    feed_event(
        node, (struct group_event){GROUP_EV_PROVEN, .u.proven.stop_at_ms = ms ? now_ms() + ms : 0});
}

static enum baton_err request_consent(int node, int owner, int64_t epoch)
{
    struct group_event event = {.kind = GROUP_EV_CONSENT};

    event.u.consent.until_ms = now_ms() + 10000;
    event.u.consent.epoch = epoch;
    event.u.consent.owner = owner;
    return feed_event(node, event);
}

/* Ends the pending grant with `outcome`, in place of the store. */
static void complete_grant(int node, enum group_outcome outcome)
{
    struct group_event event = {.kind = GROUP_EV_STEP_ENDED};

    event.u.step_ended.ref = get_controller(node)->keeper->grant.step->ref;
    event.u.step_ended.outcome = outcome;
    event.u.step_ended.detail = "as the test says";
    feed_event(node, event);
}

#define ck_refused(call, why)                                                                      \
    do {                                                                                           \
        ck_assert_int_eq(call, BATON_REFUSED);                                                     \
        ck_assert_msg(strstr(error.text, why) != NULL, "%s", error.text);                          \
    } while (0)

/* ---- Unexpected instances ---- */

static void set_guardians_enabled(bool work)
{
    run_get_sim(run)->inside->setup.guardian = work;
}

static bool is_routed_to(int node)
{
    return group_is_serving_locally(group_of(node), group_of(node)->now_ms);
}

FIXTURE(.tear_down = tear_down)

TEST(load_balancer_is_routed_to_at_most_one_node_and_never_to_a_stopping_one)
{
    start_simulation(2, "running { 'server01' }, at(60, failover()), ends(100)");
    run_until_ms(50000);
    ck_assert(is_routed_to(0) && !is_routed_to(1));
    ck_assert(!group_is_serving_locally(group_of(0), group_of(0)->peers->stop_at_ms));
    while (step_until(90000)) {
        ck_assert(!is_routed_to(0) || (is_serving(0) && !is_routed_to(1)));
    }
    ck_assert(is_routed_to(1));
}

TEST(single_failing_probe_diverts_clients_only_if_it_is_an_owner_probe)
{
    struct group *g;

    start_simulation(2, "running { 'server01' }, ends(100)");
    run_until_ms(50000);
    g = group_of(0);
    ck_assert_int_ge(g->rules.n_probes, 2);
    g->rules.probe[0].own = g->rules.probe[1].own = true;
    g->rules.probe[0].on = g->rules.probe[1].on = GROUP_ON_ALL;
    g->node[0].health.probe[0].status = GROUP_FAIL;
    ck_assert(is_routed_to(0));
    g->rules.probe[0].on = GROUP_ON_OWNER;
    ck_assert(!is_routed_to(0));
}

TEST(running_service_continues_while_the_free_lease_cannot_be_acquired)
{
    start_simulation(2, "");
    set_guardians_enabled(false);
    run_until_ms(20000);
    ck_assert(is_serving(0) && !is_serving(1));
    ck_logged(0, "server01 runs an unexpected instance, and can't become the owner");
    ck_refused(
        run_command(1, GROUP_CMD_FAILOVER, 1),
        "server01 serves, and nobody owns the group: its own batond will acquire the group or stop "
        "the service");
    set_guardians_enabled(true);
    run_until_ms(80000);
    ck_logged(0, "server01 owns the group with epoch 1");
    ck_assert_int_eq(run_get_statistics(run).outage_ms, 0);
}

TEST(best_node_goes_first_when_an_instance_without_the_lease_stops)
{
    start_simulation(
        3, "running { 'server03' }, at(21, bring_down('server03', 'address'), "
           "bring_down('server03', 'service:postfix'))");
    set_guardians_enabled(false);
    run_until_ms(20000);
    set_guardians_enabled(true);
    run_until_ms(30000);
    ck_assert(is_serving(0));
    ck_assert(!has_logged(1, "→ FailingOver"));
}

TEST(instance_without_the_lease_stops_before_its_peer_report_expires)
{
    start_simulation(2, "at(20, cut('server01', 'store'))");
    set_guardians_enabled(false);
    run_until_ms(20000);
    set_guardians_enabled(true);
    until(is_serving(1));
    ck_assert_int_eq(run_get_statistics(run).split_brain_ms + is_serving(0), 0);
    ck_logged(0, "server01 runs an unexpected instance: the active node might still serve");
}

TEST(no_start_before_a_serving_peer_had_time_to_report)
{
    start_simulation(2, "at(0, cut('server01', 'store'))");
    run_until_ms(1500);
    ck_refused(
        run_command(1, GROUP_CMD_FAILOVER, 1),
        "Baton is still starting: another node may serve already, and would report that within");
    run_until_ms(30000);
    ck_logged(1, "server01 is not confirmed stopped: the node's batond is not responding");
    ck_assert(!is_serving(1));
    ck_assert_int_eq(run_command(1, GROUP_CMD_FAILOVER, 1), BATON_OK);
    until(is_serving(1));
    ck_assert_int_eq(run_get_statistics(run).split_brain_ms + is_serving(0), 0);
}

TEST(unexpected_instance_on_a_peer_is_reported_and_left_to_its_batond)
{
    with_guardians = false;
    start_with_server01_active(
        "at(21, action_fails 'address.delete', bring_up('server02', 'address'))");
    with_guardians = true;
    run_until_ms(61000);
    ck_logged(0, "(server01 is active): its own batond should have stopped it");
    ck_assert(is_serving(0));
}

/* ---- Refusals ---- */

TEST(lease_of_an_unknown_node_is_not_taken)
{
    start_with_server01_active("");
    feed_store_snapshot(1, 2, GROUP_UNKNOWN_OWNER, false);
    ck_refused(
        group_check_takeover(group_of(1), 1, FAILOVER, &error),
        "the group is owned by a node that is not in this configuration: its own batond decides");
}

TEST(nothing_is_stopped_for_a_move_that_the_store_would_refuse)
{
    struct group_event event = {.kind = GROUP_EV_PROVEN};

    start_with_server01_active("");
    event.u.proven.stop_at_ms = now_ms() + 4000;
    event.u.proven.refusal = "database space exceeded";
    feed_event(0, event);
    ck_refused(
        run_command(0, GROUP_CMD_FAILOVER, 1),
        "because etcd rejects writes: database space exceeded");
}

TEST(command_for_another_batond_is_refused_with_its_name)
{
    start_with_server02_active();
    ck_refused(
        group_check_takeover(group_of(0), 0, FAILBACK, &error), "server02 owns the group: its own");
    ck_refused(
        run_command(0, GROUP_CMD_FAILBACK, GROUP_NOBODY), "server02 owns the group: its own");
    ck_refused(
        group_check_remediation(group_of(0), 1, 0, &error), "server02 is managed by its own");
    ck_refused(
        run_command(0, GROUP_CMD_MAINTENANCE, 1),
        "managed by its own batond: run the command there");
    ck_refused(
        run_command(0, GROUP_CMD_CONFIRM_STOPPED, 1), "confirm-stopped is not needed in peer mode");
}

TEST(operator_move_from_an_unhealthy_owner_is_not_a_failover)
{
    start_with_server01_active("");
    feed_event(
        0, (struct group_event){GROUP_EV_VERDICT,
                                .u.verdict = {.healthy = GROUP_NO, .why = "a test"}});
    ck_assert_int_eq(run_command(0, GROUP_CMD_FAILOVER, 1), BATON_OK);
    ck_assert_int_eq(group_grant_move_kind(group_of(0)), GROUP_MOVE_MANUAL);
}

TEST(lease_is_not_passed_on_while_the_store_is_unreachable)
{
    start_with_server01_active("");
    group_of(0)->peers->consent_ms = now_ms() + 4000; /* the node serves by consent only */
    group_of(0)->peers->lease_ms = now_ms();
    ck_refused(run_command(0, GROUP_CMD_FAILOVER, 1), "etcd is unreachable");
}

TEST(alarm_sent_to_the_wrong_peer_is_answered_with_advice)
{
    struct controller_alert alert = {.down = true, .by = "prometheus", .name = "", .text = ""};
    struct controller_alert_reply answer;

    start_with_server01_active("");
    group_of(1)->rules.alert_failover = true;
    controller_handle_alert(get_controller(1), &alert, &answer);
    ck_assert_msg(
        strstr(answer.text, "send alarms to the batond of every node"), "%s", answer.text);
}

TEST(node_with_a_different_configuration_is_degraded_with_a_reason)
{
    struct group_event event = {.kind = GROUP_EV_PROVEN};

    start_with_server01_active("");
    event.u.proven.stop_at_ms = group_of(1)->peers->lease_ms;
    event.u.proven.difference = "its configuration differs from server01's";
    feed_event(1, event);
    ck_assert_int_eq(group_of(1)->node[1].fsm.state, FSM_DEGRADED);
    ck_assert_str_eq(group_of(1)->node[1].health.why, event.u.proven.difference);
}

TEST(node_with_a_different_configuration_refuses_a_free_lease)
{
    struct group_event event = {.kind = GROUP_EV_PROVEN};

    start_with_server01_active("");
    event.u.proven.stop_at_ms = group_of(1)->peers->lease_ms;
    event.u.proven.difference = "its configuration differs";
    feed_event(1, event);
    feed_store_snapshot(1, group_of(1)->epoch, GROUP_NOBODY, false);
    ck_refused(
        run_command(1, GROUP_CMD_FAILOVER, 1),
        "can't become the active node: its configuration differs");
}

TEST(a_target_in_maintenance_or_with_another_configuration_does_not_agree)
{
    struct group_event event = {.kind = GROUP_EV_PROVEN};

    start_with_server01_active("");
    ck_assert_int_eq(run_command(1, GROUP_CMD_MAINTENANCE, 1), BATON_OK);
    ck_assert_int_eq(group_can_take_over(group_of(1), &error), GROUP_NO);
    ck_assert_ptr_nonnull(strstr(error.text, "a test"));
    event.u.proven.stop_at_ms = group_of(1)->peers->lease_ms;
    event.u.proven.difference = "its configuration differs";
    feed_event(1, event);
    ck_assert_int_eq(group_can_take_over(group_of(1), &error), GROUP_NO);
    ck_assert_str_eq(error.text, event.u.proven.difference);
}

TEST(probe_results_of_a_peer_are_shown)
{
    static struct group_member member = {
        .state = FSM_STANDBY, .healthy = GROUP_YES, .unavailable = true, .n_probes = 1};
    const struct group_health *health;

    start_with_server01_active("");
    strcpy(member.probe[0].name, group_of(0)->rules.probe[0].name);
    strcpy(member.probe[0].detail, "no answer within 2 s");
    member.probe[0].status = member.probe[0].last = GROUP_FAIL;
    member.probe[0].run = 4;
    feed_event(
        0, (struct group_event){GROUP_EV_MEMBER, .u.member = {.node = 1, .member = &member}});
    health = &group_of(0)->node[1].health.probe[0];
    ck_assert_int_eq(health->status, GROUP_FAIL);
    ck_assert_int_eq(health->run, 4);
    ck_assert_str_eq(health->detail, "no answer within 2 s");
    feed_event(
        0, (struct group_event){GROUP_EV_VERDICT,
                                .u.verdict = {.healthy = GROUP_NO, .why = "a test"}});
    ck_refused(
        group_check_takeover(group_of(0), 1, FAILOVER, &error), "server02 is skipped as a target");
}

/* ---- Consent ---- */

TEST(stopped_former_owner_consents_to_the_next_owner)
{
    start_with_server01_active(
        "at(21, cut('server01', 'store')), at(41, restore_link('server01', 'store'))");
    run_until_ms(46000);
    ck_assert(is_serving(1));
    ck_assert_msg(request_consent(0, 1, 2) == BATON_OK, "%s", error.text);
    ck_refused(request_consent(0, 0, 1), "ownership was granted to server02 with epoch 2");
}

TEST(consent_delays_taking_a_free_lease)
{
    start_with_server01_active("at(21, crash 'server01')");
    run_until_ms(26000);
    ck_assert_int_eq(request_consent(1, 0, 1), BATON_OK);
    run_until_ms(35500);
    ck_refused(
        group_check_takeover(group_of(1), 1, FAILOVER, &error),
        "server02 waits 1 s more, because another node may still own the group");
    run_until_ms(38500);
    ck_assert(is_serving(1));
    ck_refused(request_consent(1, 0, 1), "server02 owns the group itself");
}

TEST(no_consent_while_a_requested_grant_may_still_succeed)
{
    run_until_grant_requested();
    ck_refused(request_consent(1, 0, 1), "server02 is about to take over the group");
    complete_grant(1, GROUP_UNKNOWN);
    ck_refused(
        request_consent(1, 0, 1),
        "has requested ownership from etcd, and does not know the result");
    until(group_of(1)->recorded_seq == group_of(1)->seq);
    ck_assert_msg(
        request_consent(1, 0, 2) == BATON_OK, "%s", error.text); /* epoch 2 went to another node */
}

TEST(no_consent_from_a_node_that_may_serve_or_whose_journal_lags)
{
    start_with_server01_active("");
    group_of(1)->seq++;
    ck_refused(request_consent(1, 0, 1), "server02 has journal records that are not on disk yet");
    group_of(1)->seq--;
    group_of(1)->node[1].status.belief = GROUP_MAY_RUN;
    ck_refused(request_consent(1, 0, 1), "server02 is not confirmed stopped");
}

TEST(owner_with_consent_may_pass_the_lease_on_at_once)
{
    start_with_server01_active("at(21, failover { to = 'server02' })");
    ck_assert_int_eq(request_consent(1, 0, 1), BATON_OK);
    run_until_ms(22000);
    ck_assert(is_serving(1));
}

TEST(lease_that_was_not_passed_on_waits_for_the_consent_to_expire)
{
    start_with_server01_active("");
    ck_assert_int_eq(request_consent(1, 0, 1), BATON_OK);
    feed_store_snapshot(1, 2, 1, true);
    ck_assert_int_eq(group_of(1)->owner, GROUP_NOBODY);
}

/* ---- Snapshots and responses in unusual order ---- */

TEST(restarted_daemon_waits_for_its_first_status_check)
{
    start_with_server01_active("at(21, kill_daemon('server01', { restart = 0 }))");
    run_until_ms(21000);
    report_lease(0, 4000);
    feed_store_snapshot(0, 1, 0, true);
    ck_assert_int_eq(group_of(0)->owner, GROUP_NOBODY);
}

TEST(guardian_covers_a_running_service_until_its_lease_is_reacquired)
{
    start_with_server01_active(
        "at(20.5, cut('server01', 'store'), kill_daemon('server01', { restart = 0 }))");
    run_until_ms(20600);
    group_of(0)->rules.settle_ms = 500;
    feed_store_snapshot(0, 1, 0, false);
    run_until_ms(22000);
    ck_assert(is_serving(0));
}

TEST(late_snapshot_does_not_restore_ownership_after_a_lost_lease)
{
    start_with_server01_active("");
    report_lease(0, 0);
    ck_assert_int_eq(group_of(0)->owner, GROUP_NOBODY);
    report_lease(0, 4000); /* a new lease */
    feed_store_snapshot(0, 1, 0, true);
    ck_assert(group_of(0)->owner == GROUP_NOBODY && !group_of(0)->peers->mine);
}

TEST_EACH(grant_is_ignored_if_it_or_its_lease_ended_before_the_response, 3)
{
    run_until_grant_requested();
    if (_i == 0) {
        report_lease(1, 0);
        report_lease(1, 4000);
    } else if (_i == 1) {
        feed_store_snapshot(1, 2, GROUP_NOBODY, false);
    } else {
        group_of(1)->peers->lease_ms = now_ms(); /* the lease expired before the response */
    }
    complete_grant(1, GROUP_OK);
    ck_assert_int_eq(group_of(1)->owner, GROUP_NOBODY);
    ck_assert(_i == 2 || !group_of(1)->peers->mine);
}

TEST(refusal_for_a_lease_that_has_since_been_lost_is_ignored)
{
    run_until_grant_requested();
    report_lease(1, 0);
    report_lease(1, 4000);
    complete_grant(1, GROUP_FAIL);
    ck_assert(!group_of(1)->peers->refused);
}

TEST(snapshot_of_our_grant_may_arrive_before_the_response)
{
    run_until_grant_requested();
    feed_store_snapshot(1, 2, 1, true);
    ck_assert_int_eq(group_of(1)->owner, GROUP_NOBODY);
    run_until_ms(now_ms() + 2000);
    ck_assert(is_serving(1));
    ck_assert_int_eq(group_of(1)->epoch, 2);
    ck_assert_int_eq(group_of(1)->n_moves, 1);
}

TEST(ownership_taken_meanwhile_is_neither_requested_nor_released)
{
    run_until_grant_requested();
    group_of(1)->peers->owner = 0;
    ck_assert_ptr_nonnull(peer_begin_step(group_of(1)));
    run_until_pass_requested();
    group_of(0)->owner = GROUP_NOBODY;
    complete_grant(0, GROUP_UNKNOWN);
    ck_assert_int_eq(group_of(0)->owner, GROUP_NOBODY);
}

TEST(grant_is_not_requested_after_the_lease_or_ownership_is_lost)
{

    start_with_server01_active("at(21, crash 'server01')");
    until(group_is_busy(group_of(1)));
    while (group_of(1)->operation.step.status == GROUP_STEP_RECORDING) {
        group_of(1)->peers->lease_ms = now_ms(); /* also after a renewal */
        step_until(200000);
    }
    run_until_ms(now_ms() + 100);
    ck_logged(1, "step skipped: the owner or the etcd lease has changed");
    run_until_pass_requested();
    group_of(0)->peers->mine = false;
    ck_assert_ptr_nonnull(peer_begin_step(group_of(0)));
}

TEST(owner_stays_if_the_store_refuses_to_pass_the_lease_on)
{
    run_until_pass_requested();
    complete_grant(0, GROUP_FAIL);
    ck_assert_int_eq(group_of(0)->owner, 0);
}

TEST(grant_without_a_response_times_out)
{
    struct controller *c;

    run_until_pass_requested();
    c = get_controller(0);
    world_cancel(c->world, c->keeper->grant.step->request);
    run_until_ms(now_ms() + group_of(0)->rules.status_deadline_ms + 1000);
    ck_logged(0, "cancelled: grant on server02: timed out after ");
    ck_assert(is_serving(1));
}

TEST(the_store_names_another_owner_while_something_runs_here)
{
    start_with_server01_active("at(21, bring_down('server01', 'address'))");
    until(group_of(0)->move.kind != GROUP_MOVE_NONE);
    feed_store_snapshot(0, 2, 1, false);
    ck_assert_int_eq(group_of(0)->owner, 1);
    ck_logged(0, "etcd names another active node");
}

TEST(block_ends_when_the_store_has_the_expected_epoch_again)
{
    start_with_server02_active();
    feed_store_snapshot(0, 1, GROUP_NOBODY, false);
    ck_assert_int_eq(group_of(0)->blocked, GROUP_BLOCKED_EPOCH);
    feed_store_snapshot(0, 2, 1, false);
    ck_assert_int_eq(group_of(0)->blocked, GROUP_BLOCKED_NONE);
}

TEST(same_epoch_granted_to_another_node_keeps_the_group_blocked)
{
    start_with_server02_active();
    feed_store_snapshot(1, 1, GROUP_NOBODY, false);
    feed_store_snapshot(1, 2, 0, false);
    ck_assert_int_eq(group_of(1)->blocked, GROUP_BLOCKED_EPOCH);
    ck_refused(
        run_command(1, GROUP_CMD_RESUME, GROUP_NOBODY),
        "its outdated epoch number in etcd is raised");
}

/* ---- The last line of defence ---- */

/* The lease is checked again immediately before a start, regardless of earlier decisions. */
TEST(no_start_is_begun_when_the_lease_has_run_out_while_it_was_recorded)
{
    static struct group_effects fx;

    run_until_grant_requested();
    until(
        group_of(1)->operation.step.kind == GROUP_STEP_START &&
        group_of(1)->operation.step.status == GROUP_STEP_RECORDING);
    group_of(1)->now_ms = group_of(1)->peers->stop_at_ms;
    group_of(1)->recorded_seq = group_of(1)->operation.step.record_seq;
    ck_assert(step_advance(group_of(1), &fx));
    ck_assert_str_eq(
        fx.effect[0].u.record.text, "start skipped: the etcd lease could not be renewed");
}

TEST(owner_whose_journal_hangs_gives_up_a_dead_service)
{
    start_with_server01_active(
        "at(21, bring_down('server01', 'address'), crash_service 'server01')");
    run_get_sim(run)->record_ms = GROUP_DAY_MS;
    run_until_ms(49000);
    ck_assert(!group_should_drop_lease(group_of(0)));
    until(group_should_drop_lease(group_of(0)));
    ck_logged(
        0, "does not own the group any more: the service is down, and the node can't hand it over");
    /* The lease may expire only once the node is seen stopped: a guardian whose stop reports
     * success keeps feeding the watchdog. */
    group_of(0)->peers->watchdog = true;
    group_of(0)->node[0].status.belief = GROUP_MAY_RUN;
    ck_assert(!group_should_drop_lease(group_of(0)));
}

TEST(frozen_group_still_stops_before_its_lease_expires)
{
    start_with_server01_active("at(22, cut('server01', 'store'))");
    group_of(0)->node[0].fsm.state = FSM_STANDBY; /* simulates a bug */
    run_until_ms(21900);
    ck_assert_int_eq(group_of(0)->blocked, GROUP_BLOCKED_FROZEN);
    ck_assert(is_serving(0));
    run_until_ms(42000);
    ck_assert(!is_serving(0) && is_serving(1));
}

TEST(step_on_the_node_of_another_peer_breaks_an_invariant)
{
    static struct group_effects fx = {
        .count = 1, .effect[0] = {GROUP_DO_RUN, .u.run = {.kind = GROUP_STEP_STOP, .node = 1}}};

    start_with_server01_active("");
    group_check_invariants(group_of(0), &fx, 0);
    ck_assert_ptr_nonnull(strstr(
        group_of(0)->blocked_why,
        "batond must not run a step on a node that another batond manages"));
}

/* ---- Stops and dry runs ---- */

TEST(a_stopped_group_starts_on_its_last_owner)
{
    start_with_server01_active(
        "at(21, failover { to = 'server02' }), at(25, stop {}), at(40, start {})");
    run_until_ms(39000);
    ck_assert(!is_serving(0) && !is_serving(1));
    until(is_serving(0) || is_serving(1));
    ck_assert(is_serving(1));
}

TEST(checking_a_command_does_not_change_a_peer)
{
    struct group_event event = {
        GROUP_EV_OPERATOR, .u.operator= {.command = GROUP_CMD_FAILOVER, .node = 1, .by = "root"} };

    start_with_server01_active("");
    event.now_ms = now_ms();
    ck_assert_int_eq(group_check_command(group_of(0), &event, &error), BATON_OK);
    run_until_ms(40000);
    ck_assert(is_serving(0));
}

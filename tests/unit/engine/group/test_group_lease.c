/* Tests the group of one peer, server02 of three. The tests simulate the key-value store and the
 * other peers. */
#include "fixtures/simulated/group_fixture.h"
#include "unit.h"

#include <stdlib.h>
#include <string.h>

#define SELF         1
#define LONG_MS      3600000
#define CANDIDATE_MS 3000
#define KILL_MS      700

static struct group_fixture s;
static struct baton_error error;

static void report_store_state(int64_t epoch, int owner)
{
    struct group_event ev = {
        GROUP_EV_STORE, .u.store = {
                            epoch, epoch, owner, .mine = owner == SELF, .how = GROUP_MOVE_FAILOVER,
                            .why = "a grant"}};

    fixture_send_event(&s, &ev, NULL);
}

static void receive_lease(enum group_move_kind how)
{
    struct group_event ev = {
        GROUP_EV_STORE,
        .u.store = {2, 2, SELF, .mine = true, .passed = true, .how = how, .why = "passed on"}};

    fixture_send_event(&s, &ev, NULL);
}

/* Reports the lease as valid for `ms` from now; 0 means that the lease is lost. */
static void report_lease(int64_t ms, bool by_consent)
{
    struct group_event ev = {
        GROUP_EV_PROVEN, .u.proven = {ms != 0 ? s.now_ms + ms : 0, .by_consent = by_consent}};

    fixture_send_event(&s, &ev, NULL);
}

static void report_peer(int node, const struct group_member *member)
{
    fixture_send_event(
        &s, &(struct group_event){GROUP_EV_MEMBER, .u.member = {node, member}}, NULL);
}

static const struct group_member standby = {
    .state = FSM_STANDBY, .healthy = GROUP_YES, .running = GROUP_NO};
static const struct group_member active = {
    .state = FSM_ACTIVE, .healthy = GROUP_YES, .running = GROUP_YES, .may_run = true};

static enum baton_err run_command(enum group_command command, int node)
{
    return fixture_command(&s, command, node, false, "a test", &error);
}

static enum baton_err request_consent(int64_t epoch)
{
    struct group_event ev = {GROUP_EV_CONSENT, .u.consent = {s.now_ms + 10000, epoch, 0}};

    return fixture_send_event(&s, &ev, &error);
}

static void restart_group(int64_t epoch, int owner)
{
    fixture_boot(&s);
    report_lease(0, false);
    fixture_check_status(&s, SELF);
    report_lease(LONG_MS, false);
    report_store_state(epoch, owner);
    report_peer(0, &standby);
    report_peer(2, &standby);
}

static void start_group(int owner)
{
    fixture_set_running(&s, SELF, owner == SELF);
    fixture_boot(&s);
    report_lease(0, false);
    report_lease(LONG_MS, false);
    report_store_state(1, owner);
    report_peer(0, &standby);
    report_peer(2, &standby);
    fixture_advance(&s, 20000);
    ck_assert_int_eq(s.group->node[SELF].fsm.state, owner == SELF ? FSM_ACTIVE : FSM_STANDBY);
    s.trace[0] = '\0';
}

/* Advances time until a step of this kind runs. Returns the elapsed time. */
static int64_t measure_step_delay(enum group_step_kind kind)
{
    int64_t began_ms = s.now_ms;

    fixture_run_until(&s, fixture_is_in_step(&s, kind));
    return s.now_ms - began_ms;
}

static void set_up(void)
{
    fixture_begin(&s, 3);
    s.setup = (struct group_setup){
        .peers = true, .self = SELF, .candidate_ms = CANDIDATE_MS, .kill_after_ms = KILL_MS};
}

static void tear_down(void)
{
    ck_assert_msg(s.group->blocked != GROUP_BLOCKED_FROZEN, "%s", s.group->blocked_why);
    fixture_end(&s);
}

FIXTURE(.set_up = set_up, .tear_down = tear_down)

/* ---- Taking the lease ---- */

TEST_EACH(free_lease_is_left_to_a_better_node_first_unless_that_is_unavailable, 4)
{
    struct group_member better = standby;

    start_group(2);
    better.unavailable = _i == 1;
    better.blocked = _i == 2 ? GROUP_BLOCKED_JOURNAL : GROUP_BLOCKED_NONE;
    report_peer(0, _i == 3 ? NULL : &better);
    report_store_state(1, GROUP_NOBODY);
    ck_assert_int_eq(measure_step_delay(GROUP_STEP_GRANT), _i == 0 ? CANDIDATE_MS : 0);
    fixture_advance(&s, 1000);
    fixture_expect_steps(&s, "grant 2, start mail 2, start address 2");
    ck_traced("[completed] failover to server02");
    ck_assert_int_eq(s.memory.epoch, 2);
}

TEST(a_peer_that_may_run_blocks_a_start_until_its_lease_runs_out)
{
    start_group(2);
    report_peer(2, &active);
    report_store_state(1, GROUP_NOBODY);
    fixture_advance(&s, 60000);
    fixture_expect_steps(&s, "");
    report_peer(2, NULL);
    ck_assert(group_node_is_clear(&s.group->node[2]));
    ck_assert_int_eq(measure_step_delay(GROUP_STEP_GRANT), CANDIDATE_MS);
}

TEST_EACH(failed_grant_is_retried_after_a_backoff_or_a_change_in_the_store, 3)
{
    start_group(0);
    s.store_outcome = _i == 0 ? GROUP_FAIL : GROUP_UNKNOWN;
    report_store_state(1, GROUP_NOBODY);
    measure_step_delay(GROUP_STEP_GRANT);
    fixture_advance(&s, 100);
    ck_assert_int_eq(run_command(GROUP_CMD_FAILOVER, SELF), BATON_REFUSED);
    ck_contains(error.text, "s: the store's answer");
    if (_i == 2) {
        report_store_state(1, GROUP_NOBODY);
    }
    ck_assert_int_eq(measure_step_delay(GROUP_STEP_GRANT), _i == 0 ? 10000 : _i == 1 ? 2000 : 0);
}

TEST_EACH(after_a_restart_a_forgotten_consent_is_waited_out_unless_the_group_is_new, 2)
{
    s.setup.forgot_ms = 40000;
    restart_group(_i, GROUP_NOBODY);
    ck_assert_int_eq(
        measure_step_delay(GROUP_STEP_GRANT),
        CANDIDATE_MS + (_i == 1 ? 40000 : s.rules.settle_ms + CANDIDATE_MS));
}

TEST(a_passed_lease_is_used_at_once_also_in_a_pause_and_before_the_last_owner_reports)
{
    start_group(2);
    report_peer(2, &active);
    run_command(GROUP_CMD_PAUSE, GROUP_NOBODY);
    receive_lease(GROUP_MOVE_FAILBACK);
    fixture_advance(&s, 500);
    ck_traced("server02 Standby → FailingBack: passed on");
    ck_traced("[completed] failback to server02");
}

TEST_EACH(only_the_report_of_an_instance_interrupts_the_start_with_a_passed_lease, 2)
{
    start_group(2);
    report_peer(2, &active);
    receive_lease(GROUP_MOVE_FAILBACK);
    report_peer(2, &(struct group_member){.running = GROUP_NO});
    report_peer(
        2, &(struct group_member){
               .running = GROUP_NO, .may_run = true, .has_listener = _i, .status_why = "pid 7"});
    ck_assert_int_eq(s.group->operation.row == NULL, _i);
}

TEST(a_lease_that_expires_while_the_others_consent_is_taken_again_without_a_stop)
{
    start_group(SELF);
    report_lease(10000, true);
    report_lease(0, false);
    ck_assert(group_is_serving_without_etcd(s.group));
    report_store_state(1, GROUP_NOBODY);
    report_lease(LONG_MS, false);
    fixture_advance(&s, 60000);
    fixture_expect_steps(&s, "grant 2");
    ck_assert_str_eq(s.rows, " 13");
    ck_assert_int_eq(group_count_recent_failovers(s.group), 0);
    ck_assert(
        !group_is_serving_without_etcd(s.group) && group_is_serving_locally(s.group, s.now_ms));
}

/* ---- Losing the lease ---- */

TEST(without_the_lease_the_addresses_go_first_and_the_kill_comes_early_also_in_a_pause)
{
    struct group_resource_rules mail = s.rules.resource[0];

    s.rules.resource[0] = s.rules.resource[1];
    s.rules.resource[1] = mail;
    start_group(SELF);
    run_command(GROUP_CMD_PAUSE, GROUP_NOBODY);
    s.node[SELF].stop_hangs = true;
    report_lease(10000, true);
    report_store_state(2, 0);
    fixture_advance(&s, KILL_MS + 1000);
    fixture_expect_steps(&s, "stop address 2, stop mail 2, kill mail 2, status 2");
    ck_traced("server02 Active → Degraded: etcd names another active node");
    ck_assert_int_eq(fixture_count_in_trace(&s, "[unexpected-instance]"), 0);
}

TEST(a_lost_lease_interrupts_a_start)
{
    start_group(0);
    s.node[SELF].start_hangs = true;
    receive_lease(GROUP_MOVE_MANUAL);
    fixture_advance(&s, 3000);
    report_lease(0, false);
    fixture_advance(&s, 500);
    fixture_expect_steps(&s, "start mail 2, stop address 2, stop mail 2, status 2");
    ck_traced("server02 FailingOver → Degraded: the etcd lease has expired");
}

TEST(failed_stop_keeps_the_lease_and_is_retried_at_once_if_the_lease_is_lost)
{
    start_group(SELF);
    s.node[SELF].stop_fails = true;
    run_command(GROUP_CMD_FAILOVER, 0);
    fixture_advance(&s, 5000);
    ck_assert(s.group->owner == SELF && !group_should_drop_lease(s.group));
    fixture_set_health(&s, SELF, GROUP_NO, "slow");
    report_lease(0, false);
    ck_traced("server02 Degraded → Degraded: the etcd lease has expired");
    ck_assert_int_le(measure_step_delay(GROUP_STEP_STOP), 50);
}

TEST_EACH(a_dead_service_that_does_not_stop_is_left_to_the_watchdog_if_another_node_can_serve, 3)
{
    s.setup.watchdog = _i > 0;
    start_group(SELF);
    report_peer(0, NULL);
    report_peer(2, _i == 2 ? NULL : &standby);
    report_lease(60000, true);
    s.node[SELF].stop_fails = true;
    fixture_set_resource(&s, SELF, 0, GROUP_RESOURCE_FAILED);
    fixture_run_until(&s, fixture_is_in_step(&s, GROUP_STEP_KILL));
    fixture_advance(&s, 300);
    ck_assert_int_eq(s.group->owner, _i == 1 ? GROUP_NOBODY : SELF);
    ck_assert(!group_should_drop_lease(s.group));
}

TEST(lease_renewed_after_the_stop_is_used_again)
{
    fixture_boot(&s);
    report_lease(0, false);
    report_lease(10000, false);
    receive_lease(GROUP_MOVE_MANUAL);
    fixture_advance(&s, 11000);
    ck_traced("the etcd lease could not be renewed in time; the service is being stopped");
    ck_assert_int_eq(run_command(GROUP_CMD_FAILOVER, SELF), BATON_REFUSED);
    ck_contains(error.text, "has not taken over yet");
    report_lease(LONG_MS, false);
    ck_traced("start begins: nobody → server02: the service is stopped, and etcd still names this "
              "node as the owner");
}

TEST(an_instance_without_the_lease_interrupts_a_remediation)
{
    start_group(0);
    s.step_ms = 5000;
    fixture_remediate(&s, SELF, FIXTURE_MOUNT, NULL);
    fixture_set_running(&s, SELF, true);
    fixture_check_status(&s, SELF);
    fixture_expect_steps(&s, "remediation mount 2, stop address 2");
}

/* ---- Passing the lease on ---- */

TEST(a_move_is_prepared_stopped_and_passed_on)
{
    start_group(SELF);
    report_lease(60000, true);
    run_command(GROUP_CMD_FAILOVER, 0);
    fixture_advance(&s, 5000);
    fixture_expect_steps(
        &s, "before-move 1, prepare 1, stop address 2, stop mail 2, status 2, grant 1");
    ck_assert(
        s.group->owner == 0 && s.memory.epoch == 2 && group_count_recent_failovers(s.group) == 0);
    ck_assert(!group_is_serving_without_etcd(s.group));
    ck_assert(s.group->peers->passed);
    ck_assert_int_eq(request_consent(2), BATON_OK);
}

TEST(backoff_doubles_for_a_target_that_refuses_the_move)
{
    start_group(SELF);
    s.prepare_outcome = GROUP_FAIL;
    fixture_set_health(&s, SELF, GROUP_NO, "slow");
    for (int i = 0; i < 2; i++) {
        fixture_run_until(&s, fixture_propose(&s, 0, FSM_PROMOTE, "unhealthy", NULL) == BATON_OK);
        fixture_advance(&s, 100);
        ck_assert_int_eq(group_check_takeover(s.group, 0, FIXTURE_FAILOVER, &error), BATON_REFUSED);
        ck_contains(error.text, i == 0 ? "next try in 10 s" : "next try in 20 s");
    }
    run_command(GROUP_CMD_FAILOVER, GROUP_NOBODY);
    fixture_expect_steps(&s, "prepare 1, prepare 1, prepare 3");
}

TEST(after_a_pass_that_the_store_refused_the_service_is_started_again)
{
    start_group(SELF);
    s.store_outcome = GROUP_FAIL;
    run_command(GROUP_CMD_FAILOVER, 0);
    fixture_advance(&s, 2000);
    ck_contains(s.steps, "grant 1, start mail 2, start address 2");
    fixture_set_health(&s, SELF, GROUP_NO, "slow");
    ck_assert_int_eq(group_check_takeover(s.group, 0, FIXTURE_FAILOVER, NULL), BATON_REFUSED);
}

TEST_EACH(a_lease_that_may_have_been_passed_on_is_released_and_not_used, 2)
{
    start_group(SELF);
    s.store_outcome = GROUP_UNKNOWN;
    run_command(GROUP_CMD_FAILOVER, 0);
    measure_step_delay(GROUP_STEP_GRANT);
    s.steps[0] = s.rows[0] = '\0';
    if (_i == 1) {
        restart_group(1, SELF);
    }
    measure_step_delay(GROUP_STEP_RELEASE);
    fixture_advance(&s, 100);
    s.store_outcome = GROUP_OK;
    ck_assert_int_eq(measure_step_delay(GROUP_STEP_RELEASE), 2000);
    fixture_advance(&s, 100);
    report_store_state(1, SELF); /* a late snapshot */
    ck_assert_int_eq(measure_step_delay(GROUP_STEP_GRANT), CANDIDATE_MS);
    fixture_expect_steps(&s, "release 2, release 2, grant 2");
    ck_assert_str_eq(s.rows, " 14 14 80");
}

TEST(the_lease_of_a_dead_service_is_not_passed_on_before_the_move_is_in_the_journal)
{
    start_group(SELF);
    fixture_set_running(&s, SELF, false);
    fixture_check_status(&s, SELF);
    s.write_ms = 2000;
    run_command(GROUP_CMD_FAILOVER, 0);
    measure_step_delay(GROUP_STEP_GRANT);
    ck_assert_int_eq(s.memory.open.kind, GROUP_MOVE_FAILOVER);
}

TEST(a_node_that_is_confirmed_stopped_releases_its_lease)
{
    start_group(SELF);
    s.store_outcome = GROUP_FAIL;
    run_command(GROUP_CMD_FAILOVER, 0);
    fixture_advance(&s, 20000);
    s.steps[0] = '\0';
    s.store_outcome = GROUP_UNKNOWN;
    fixture_set_running(&s, SELF, false);
    fixture_check_status(&s, SELF);
    ck_assert_int_eq(run_command(GROUP_CMD_CONFIRM_STOPPED, SELF), BATON_OK);
    fixture_advance(&s, 100);
    report_store_state(1, SELF); /* The store answers again. */
    fixture_expect_steps(&s, "release 2, release 2");
}

/* ---- Reports of other peers ---- */

TEST(a_peers_report_is_shown_with_the_time_of_each_change)
{
    struct group_member member = {
        .reported_wall_ms = 77,
        .state = FSM_DEGRADED,
        .healthy = GROUP_NO,
        .state_why = "state",
        .health_why = "health",
        .resource = {GROUP_RESOURCE_FAILED},
        .n_probes = 1,
        .probe = {{"smtp", GROUP_FAIL, GROUP_OK, true, 4, 500, 2.5, "slow"}}};
    const struct group_node *n;
    int64_t changed_ms;

    start_group(SELF);
    n = &s.group->node[0];
    changed_ms = s.now_ms;
    report_peer(0, &member);
    fixture_advance(&s, 1000);
    report_peer(0, &member);
    ck_assert_int_eq(s.group->peers->reported_wall_ms[0], 77);
    ck_assert(n->fsm.since_ms == changed_ms && n->health.since_ms == changed_ms);
    ck_assert_str_eq(n->fsm.why, "state");
    ck_assert_str_eq(n->health.why, "health");
    ck_assert_str_eq(n->health.verdict_why, "health");
    ck_assert_int_eq(n->status.resource[0].status.state, GROUP_RESOURCE_FAILED);
    ck_assert(n->health.probe->since_ms == changed_ms && n->health.probe->seen_ms == changed_ms);
    ck_assert(
        n->health.probe->resting && n->health.probe->latency_us == 500 &&
        n->health.probe->value == 2.5);
    report_peer(0, NULL);
    ck_assert(n->health.probe->status == GROUP_UNKNOWN && n->health.probe->since_ms == s.now_ms);
}

TEST(a_peer_that_serves_without_the_lease_has_ten_seconds_and_is_reported_once)
{
    start_group(0);
    report_peer(0, &active);
    fixture_advance(&s, 20000);
    report_store_state(2, 2);
    fixture_advance(&s, 9000);
    fixture_expect(&s, "");
    fixture_advance(&s, 20000);
    ck_assert_int_eq(fixture_count_in_trace(&s, "[unexpected-instance] server01"), 1);
}

TEST(the_maintenance_of_a_peer_is_remembered_while_that_peer_is_off)
{
    struct group_member member = {
        .maintenance = "disks", .maintenance_since_ms = 5, .maintenance_until_ms = 60000};

    start_group(SELF);
    report_peer(0, &member);
    report_peer(2, &member);
    report_peer(0, NULL);
    report_peer(2, &standby);
    ck_assert_str_eq(s.memory.maintenance[0], "disks");
    ck_assert_str_eq(s.memory.maintenance[2], "");
    fixture_advance(&s, 40000);
    ck_traced("[maintenance-end] server01");
}

/* ---- Restarts ---- */

/* Cases: the journal is empty, names this node as the owner, or names another node. */
TEST_EACH(possibly_owned_service_keeps_running_while_waiting_for_the_store, 3)
{
    if (_i > 0) {
        start_group(_i);
    }
    fixture_set_running(&s, SELF, true);
    fixture_boot(&s);
    fixture_check_status(&s, SELF);
    ck_assert_int_eq(s.group->peers->owner, GROUP_NOBODY);
    ck_assert_int_eq(run_command(GROUP_CMD_FAILOVER, 0), BATON_REFUSED);
    ck_assert_int_eq(group_check_takeover(s.group, 0, FIXTURE_FAILOVER, &error), BATON_REFUSED);
    ck_contains(error.text, "etcd has not answered yet");
    report_lease(0, false);
    ck_assert_int_eq(measure_step_delay(GROUP_STEP_STOP), _i < 2 ? s.rules.settle_ms : 0);
}

TEST_EACH(
    a_free_lease_is_taken_for_a_running_service_and_only_a_former_owner_stops_if_that_fails, 2)
{
    if (_i == 1) {
        start_group(SELF);
    }
    fixture_set_running(&s, SELF, true);
    s.store_outcome = GROUP_FAIL;
    restart_group(_i, GROUP_NOBODY);
    fixture_advance(&s, 9000);
    ck_assert_int_eq(fixture_is_running(&s, SELF), _i == 0);
    ck_assert_int_eq(fixture_count_in_trace(&s, "and can't become the owner"), _i == 0);
    report_store_state(2, 0);
    fixture_advance(&s, 2000);
    ck_assert(fixture_is_stopped(&s, SELF));
    ck_assert_int_eq(fixture_count_in_trace(&s, "[unexpected-instance]"), 2 - _i);
}

TEST(missed_grant_makes_the_next_start_need_approval)
{
    s.rules.ask = true;
    start_group(SELF);
    fixture_set_running(&s, SELF, false);
    restart_group(2, GROUP_NOBODY);
    fixture_advance(&s, 60000);
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_ASK);
}

TEST(when_the_store_has_raised_its_epoch_the_better_node_goes_first)
{
    struct group_member blocked = standby;

    start_group(2);
    report_store_state(0, GROUP_NOBODY);
    blocked.blocked = GROUP_BLOCKED_EPOCH;
    report_peer(0, &blocked);
    fixture_advance(&s, 20000);
    ck_assert_int_eq(group_can_take_over(s.group, NULL), GROUP_NO);
    report_store_state(5, GROUP_NOBODY);
    ck_assert_int_eq(measure_step_delay(GROUP_STEP_GRANT), CANDIDATE_MS);
}

TEST(a_lost_lease_is_no_reason_for_a_stop_once_the_node_was_clear)
{
    start_group(SELF);
    report_store_state(2, 0);
    fixture_advance(&s, 1000);
    run_command(GROUP_CMD_PAUSE, GROUP_NOBODY);
    report_peer(0, &(struct group_member){.state = FSM_DEGRADED, .running = GROUP_NO});
    fixture_set_running(&s, SELF, true);
    fixture_advance(&s, 10000);
    ck_assert(fixture_is_running(&s, SELF));
    ck_traced("during a pause only baton-guardian stops it");
    ck_assert_int_eq(fixture_count_in_trace(&s, "[unexpected-instance]"), 1);
    run_command(GROUP_CMD_RESUME, GROUP_NOBODY);
    fixture_advance(&s, 1000);
    ck_assert(fixture_is_stopped(&s, SELF));
}

/* ---- Random events ---- */

static void apply_random_event(int what, int how)
{
    struct fixture_node *n = &s.node[SELF];
    bool *faults[] = {&n->stop_fails, &n->start_fails, &n->start_hangs, &n->up, &s.journal_full};
    const struct group_member *members[] = {NULL, &standby, &standby, &active};
    int node = how % 3;

    how /= 3;
    switch (what % 12) {
    case 0:
        report_store_state(s.group->epoch + 1, node);
        break;
    case 1:
        report_store_state(s.group->epoch, GROUP_NOBODY);
        break;
    case 2:
    case 3:
        report_lease(how % 4 * 10000, node == 0);
        break;
    case 4:
        report_peer(node, members[how % 4]);
        break;
    case 5:
        fixture_set_running(&s, SELF, how % 2);
        break;
    case 6:
        *faults[how % 5] = !*faults[how % 5];
        break;
    case 7:
        run_command((enum group_command)(how % GROUP_CMD_DRILL), node);
        break;
    case 8:
        fixture_set_health(&s, SELF, (enum group_answer)(how % 3), "a verdict");
        fixture_propose(&s, node, FSM_PROMOTE, "a policy", NULL);
        break;
    case 9:
        s.store_outcome = (enum group_outcome)(how % 3);
        s.write_ms = 100 * node;
        break;
    case 10:
        fixture_remediate(&s, SELF, how % 3, NULL);
        break;
    default:
        restart_group(s.group->epoch, s.group->peers->owner);
    }
}

TEST(node_without_the_lease_ends_stopped_after_any_random_events)
{
    const char *count = getenv("BATON_RANDOM_RUNS");

    for (int round = 0; round < (count != NULL ? atoi(count) : 1000 / ONE_IN); round++) {
        unsigned seed = (unsigned)round;

        group_free(s.group);
        set_up();
        s.steps_in_trace = true;
        start_group(round % 2);
        for (int i = 0; i < 25 && !s.spins && s.group->blocked != GROUP_BLOCKED_FROZEN; i++) {
            int what = rand_r(&seed);

            fixture_trace(&s, "-- event %d\n", what % 12);
            apply_random_event(what, rand_r(&seed));
            fixture_advance(&s, 50 * (rand_r(&seed) % (i % 3 == 0 ? 200 : 8)));
        }
        s.node[SELF].up = true;
        s.node[SELF].stop_fails = false;
        report_peer(0, &active);
        report_store_state(s.group->epoch + 1, 0);
        fixture_advance(&s, 35000);
        ck_assert_msg(
            fixture_is_stopped(&s, SELF) && !s.spins && s.group->blocked != GROUP_BLOCKED_FROZEN,
            "round %d:\n%s", round,
            s.trace + (strlen(s.trace) > 2500 ? strlen(s.trace) - 2500 : 0));
    }
}

static void add_resource(struct group_rules *rules)
{
    rules->resource[rules->n_resources] = rules->resource[0];
    strcpy(rules->resource[rules->n_resources++].name, "another");
}

TEST(a_peer_is_clear_only_of_the_resources_that_it_has)
{
    struct group_member member = standby;
    struct group_rules longer;

    start_group(0);
    member.belief_scope = s.group->node[SELF].status.belief_scope;
    report_peer(2, &member);
    ck_assert(group_node_is_clear(&s.group->node[2]));
    longer = s.rules;
    add_resource(&longer);
    ck_assert_int_eq(group_set_rules(s.group, &longer, NULL), BATON_OK);
    ck_assert(!group_node_is_clear(&s.group->node[2]));
    ck_assert(!group_node_is_clear(&s.group->node[SELF]));
    ck_assert_int_eq(group_set_rules(s.group, &s.rules, NULL), BATON_OK);
    ck_assert(group_node_is_clear(&s.group->node[2]));
}

TEST(a_standby_that_is_not_clear_never_stops_an_unhealthy_owner)
{
    struct group_member unhealthy = active;

    start_group(0);
    unhealthy.healthy = GROUP_NO;
    report_peer(0, &unhealthy);
    add_resource(&s.rules);
    ck_assert_int_eq(group_set_rules(s.group, &s.rules, NULL), BATON_OK);
    ck_assert(!decision_begins_operation(group_current_decision(s.group)));
}

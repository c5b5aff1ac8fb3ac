/* Tests the controller's periodic readiness checks: their schedule, the confirmation of changed
 * results, and the notices. */
#include "engine/controller/controller.h"
#include "fixtures/simulated/modules.h"
#include "sim/world/sim.h"
#include "unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define EVERY_MS 60000

static const char *policy_lua =
    "local service = require('resource').new { kind = 'test', name = 'service', sim_name = "
    "'service',\n"
    "    start = { 'start' }, stop = { 'stop' }, status = { 'status' },\n"
    "    before_stop = function() sleep(30) end }\n"
    "local function asks(thing) return function(node)\n"
    "  return node:exec { command = { 'ask', thing }, query = thing .. '.up' } end end\n"
    "settings.declare { settle = 1 } "
    "return policy { extends = false, resources = { service },\n"
    "  checks = { check { name = 'disk', title = 'the disk is there', run = asks 'disk', advice = "
    "'plug it in' },\n"
    "    check { name = 'fan', title = 'the fan turns', run = asks 'fan' } } }\n";

static struct sim *sim;
static struct controller *controller;
static struct site site;
static char notices[8192];
static int facts; /* number of calls of on_fact */
static bool unfenced;

static struct policy *load_policy(void)
{
    struct policy_source source = {
        .file = "test.lua",
        .text = policy_lua,
        .len = strlen(policy_lua),
        .read = modules_read,
        .chunks = &modules_cache.chunks,
    };
    struct policy *policy = NULL;
    struct baton_error error = {0};

    policy_new(&source, &site, NULL, sim_daemon_world(sim, SIM_CONTROLLER), &policy, &error);
    ck_assert_msg(policy != NULL, "%s", error.text);
    return policy;
}

static void on_record(void *arg, const struct controller *from, const struct group_record *record)
{
    size_t used = strlen(notices);

    (void)arg;
    if (group_record_is_notice(record) &&
        (record->notice == GROUP_NOTICE_READY || record->notice == GROUP_NOTICE_UNREADY)) {
        snprintf(
            notices + used, sizeof notices - used, "[%s] %s: %s\n",
            group_notice_name(record->notice),
            record->node == GROUP_NOBODY ? "-"
                                         : group_node_name(controller_group(from), record->node),
            record->text);
    }
}

static void on_fact(void *arg, enum readiness_fact fact, struct readiness_fact_result *result)
{
    (void)arg;
    facts++;
    result->outcome = fact == READINESS_FENCE && unfenced ? GROUP_FAIL : GROUP_OK;
    snprintf(result->detail, sizeof result->detail, "fine");
}

static struct sim_resource *get_sim_resource(int node, const char *name)
{
    return sim_node_ensure_resource(&sim->node[node], name);
}

static void set_up(void)
{
    sim = sim_new(1);
    sim_add_node(sim, "server01", "10.9.0.1");
    sim_add_node(sim, "server02", "10.9.0.2");
    sim_add_movable_resource(sim, "service");
    sim_set_initially_active(sim, 0);
    memset(&site, 0, sizeof site);
    site.group = "mail";
    site.n_nodes = 2;
    site.node[0] = (struct site_node){"server01", "10.9.0.1", "ssh", 1, NULL, 0, 0};
    site.node[1] = (struct site_node){"server02", "10.9.0.2", "ssh", 2, NULL, 0, 0};
    notices[0] = '\0';
    facts = 0;
    unfenced = false;
}

static void start_controller(int64_t every_ms)
{
    struct controller_setup setup = {

        .world = sim_daemon_world(sim, SIM_CONTROLLER),
        .memory = {.owner = GROUP_NOBODY},
        .ready_every_ms = every_ms,
        .drilled_ms = sim_daemon_world(sim, SIM_CONTROLLER)
                          ->ops->wall_ms(sim_daemon_world(sim, SIM_CONTROLLER)),
        .fact = on_fact,
        .on_record = on_record,
    };

    setup.policy = load_policy();
    controller = controller_new(&setup);
}

static void tear_down(void)
{
    controller_free(controller);
    controller = NULL;
    sim_run_until(sim, sim->now_ms + 1000);
    sim_free(sim);
}

static void advance_time(int64_t ms)
{
    sim_run_until(sim, sim->now_ms + ms);
}

static void assert_notices(const char *wanted)
{
    ck_assert_msg(
        strcmp(notices, wanted) == 0, "the notices are:\n%sbut should be:\n%s", notices, wanted);
    notices[0] = '\0';
}

static struct readiness_summary get_summary(void)
{
    return readiness_summary(controller_readiness(controller));
}

FIXTURE(.set_up = set_up, .tear_down = tear_down)

TEST(period_of_zero_disables_the_checks)
{
    start_controller(0);
    advance_time(120000);
    ck_assert_ptr_null(controller_readiness(controller));
    ck_assert_int_eq(facts, 0);
}

TEST(each_check_runs_soon_after_the_start)
{
    start_controller(EVERY_MS);
    advance_time(4900);
    ck_assert_int_eq(get_summary().asked, 0);
    advance_time(1000); /* the first round has no pauses */
    ck_assert_int_eq(get_summary().count, 6);
    ck_assert_int_eq(get_summary().ok, 6);
    assert_notices(""); /* readiness at start-up causes no notice */
}

/* Starts a group with eight checks that need the disk, and take 20 s on a node without a fan. */
static void start_slow_checks(int64_t every_ms)
{
    policy_lua =
        "local function ask(node, thing)\n"
        "  return node:exec { command = { 'ask' }, query = thing .. '.up' } end\n"
        "local function slow(node)\n"
        "  if not ask(node, 'fan').ok then sleep(20) end\n"
        "  return ask(node, 'disk') end\n"
        "local checks = {}\n"
        "for i = 1, 8 do checks[i] = check { name = 'c' .. i, title = 'c', run = slow } end\n"
        "settings.declare { settle = 1 }\n"
        "return policy { extends = false, resources = { require('resource').new {\n"
        "  kind = 'test', name = 'service', sim_name = 'service',\n"
        "  start = { 'start' }, stop = { 'stop' }, status = { 'status' } } },\n"
        "  checks = checks }\n";
    start_controller(every_ms);
}

TEST(slow_checks_do_not_pile_up_on_a_server)
{
    get_sim_resource(1, "fan")->up = false;
    start_slow_checks(6000);
    for (int second = 0; second < 240; second++) {
        advance_time(1000);
        ck_assert_int_le(readiness_count_running(controller_readiness(controller), 1), 1);
    }
    ck_assert_int_eq(get_summary().ok, get_summary().count);
}

TEST(first_round_ends_although_slow_checks_fail)
{
    get_sim_resource(1, "fan")->up = false;
    get_sim_resource(1, "disk")->up = false;
    start_slow_checks(EVERY_MS);
    advance_time(180000);
    ck_assert_int_eq(get_summary().asked, get_summary().count);
    ck_assert_ptr_nonnull(strstr(notices, "[unready] server02"));
}

TEST(slow_checks_that_fail_together_are_reported_and_stop_no_other)
{
    start_slow_checks(60000);
    advance_time(100000);
    get_sim_resource(1, "fan")->up = false;
    get_sim_resource(1, "disk")->up = false;
    advance_time(3600000);
    ck_assert_ptr_nonnull(strstr(notices, "[unready] server02"));
    ck_assert_int_gt(
        readiness_get_item(controller_readiness(controller), 0)->at_ms, sim->now_ms - 600000);
}

TEST(each_check_repeats_within_the_period)
{
    int64_t first_ms;

    start_controller(EVERY_MS);
    advance_time(15000);
    first_ms = readiness_get_item(controller_readiness(controller), 3)->at_ms;
    facts = 0;
    advance_time(EVERY_MS);
    ck_assert_int_gt(readiness_get_item(controller_readiness(controller), 3)->at_ms, first_ms);
    ck_assert_int_eq(facts, 1); /* one call per fact; the controller itself checks the drill */
}

TEST(failure_at_the_start_is_reported_once)
{
    get_sim_resource(1, "disk")->up = false;
    get_sim_resource(1, "fan")->up = false;
    start_controller(EVERY_MS);
    advance_time(15000);
    assert_notices("[unready] server02: check disk failed: disk.up: no; 4 of 6 passed\n");
    advance_time(EVERY_MS * 3);
    assert_notices("");
}

TEST(change_is_reported_after_it_was_seen_twice)
{
    start_controller(EVERY_MS);
    advance_time(15000);
    get_sim_resource(1, "disk")->up = false;
    advance_time(EVERY_MS + 20000);
    assert_notices("[unready] server02: check disk failed: disk.up: no; 5 of 6 passed\n");
    get_sim_resource(0, "fan")->up = false;
    advance_time(EVERY_MS + 20000);
    assert_notices("[unready] server01: check fan failed: fan.up: no; 4 of 6 passed\n");
    get_sim_resource(1, "disk")->up = true;
    advance_time(EVERY_MS + 20000);
    assert_notices(""); /* one check still fails */
    get_sim_resource(0, "fan")->up = true;
    advance_time(EVERY_MS + 20000);
    assert_notices("[ready] server01: all 6 checks passed\n");
}

static void inject_fault(enum sim_fault_kind kind)
{
    struct sim_fault fault = {.kind = kind, .place = SIM_NODE + 1, .other = SIM_NOWHERE};
    struct baton_error error;

    ck_assert_msg(sim_inject_fault(sim, &fault, &error) == BATON_OK, "%s", error.text);
}

TEST(failed_checks_are_repeated_when_the_server_is_back)
{
    start_controller(EVERY_MS * 10);
    advance_time(15000);
    inject_fault(SIM_CRASH);
    for (int i = 0; i < 1000 && get_summary().ok > 4; i++) {
        advance_time(1000);
    }
    advance_time(30000);
    ck_assert_int_eq(get_summary().ok, 4);
    inject_fault(SIM_RECOVER);
    advance_time(40000);
    ck_assert_int_eq(get_summary().ok, 6);
}

TEST(a_failed_check_of_the_group_is_repeated_when_a_server_is_back)
{
    policy_lua =
        "settings.declare { settle = 1 } "
        "return policy { extends = false, resources = { require('resource').new {\n"
        "    kind = 'test', name = 'service', sim_name = 'service',\n"
        "    start = { 'start' }, stop = { 'stop' }, status = { 'status' } } },\n"
        "  checks = { check { name = 'both', title = 'the standby answers', on = 'group',\n"
        "    run = function() return group.nodes[2]:exec { command = { 'ask' },\n"
        "      query = 'disk.up' } end } } }\n";
    start_controller(EVERY_MS * 10);
    advance_time(15000);
    inject_fault(SIM_CRASH);
    for (int i = 0; i < 1000 && get_summary().ok == get_summary().count; i++) {
        advance_time(1000);
    }
    advance_time(30000);
    ck_assert_int_eq(get_summary().ok, get_summary().count - 1);
    inject_fault(SIM_RECOVER);
    advance_time(40000);
    ck_assert_int_eq(get_summary().ok, get_summary().count);
}

TEST(transient_failure_is_not_reported)
{
    int i;

    start_controller(EVERY_MS);
    advance_time(15000);
    get_sim_resource(1, "disk")->up = false;
    for (i = 0; i < 1000 && get_summary().fail == 0; i++) {
        advance_time(100);
    }
    ck_assert_int_eq(get_summary().fail, 1);
    get_sim_resource(1, "disk")->up = true;
    advance_time(EVERY_MS * 2);
    ck_assert_int_eq(get_summary().fail, 0);
    assert_notices("");
}

TEST(new_fence_hook_is_noticed_before_the_period_ends)
{
    unfenced = true;
    start_controller(EVERY_MS * 10);
    advance_time(15000);
    assert_notices("[unready] -: check fence failed: fine; 5 of 6 passed\n");
    unfenced = false;
    advance_time(16000);
    assert_notices("[ready] -: all 6 checks passed\n");
}

TEST(move_suspends_the_checks_and_counts_as_a_drill)
{
    struct baton_error error;
    int64_t at_ms;
    int i;

    start_controller(EVERY_MS);
    advance_time(15000);
    ck_assert_int_eq(
        controller_run_command(controller, GROUP_CMD_FAILOVER, 1, false, "test", NULL, &error),
        BATON_OK);
    advance_time(200); /* lets running checks finish */
    at_ms = sim->now_ms;
    advance_time(25000);
    ck_assert_int_eq(controller_group(controller)->owner, 0);
    for (i = 0; i < 6; i++) {
        ck_assert_int_le(readiness_get_item(controller_readiness(controller), i)->at_ms, at_ms);
    }
    advance_time(20000);
    ck_assert_int_eq(controller_group(controller)->owner, 1);
    ck_assert_int_ge(readiness_get_item(controller_readiness(controller), 5)->at_ms, at_ms);
    ck_assert_str_eq(readiness_get_item(controller_readiness(controller), 5)->name, "drill");
    ck_assert_str_eq(
        readiness_get_item(controller_readiness(controller), 5)->detail, "within the last hour");
}

TEST(a_move_in_the_first_round_repeats_the_checks_before_it)
{
    struct baton_error error;
    int64_t moved_ms;

    get_sim_resource(1, "fan")->up = false;
    start_slow_checks(10 * 3600000);
    advance_time(50000);
    ck_assert_int_gt(get_summary().asked, 0);
    ck_assert_int_lt(get_summary().asked, get_summary().count);
    moved_ms = sim->now_ms;
    ck_assert_int_eq(
        controller_run_command(controller, GROUP_CMD_FAILOVER, 1, true, "test", "why", &error),
        BATON_OK);
    advance_time(600000);
    ck_assert_int_gt(readiness_get_item(controller_readiness(controller), 0)->at_ms, moved_ms);
}

/* The service may leave that node again before the rotation gets there. */
TEST(the_new_owner_is_recorded_as_tested_at_once)
{
    struct baton_error error;
    const struct readiness_item *item;

    policy_lua = "settings.declare { settle = 1 }\n"
                 "return policy { extends = false, resources = { require('resource').new {\n"
                 "  kind = 'test', name = 'service', sim_name = 'service',\n"
                 "  start = { 'start' }, stop = { 'stop' }, status = { 'status' } } },\n"
                 "  checks = { check { name = 'tested', title = 't',\n"
                 "    run = function(node) return true, node.state end } } }\n";
    start_controller(EVERY_MS);
    advance_time(15000);
    item = readiness_get_item(controller_readiness(controller), 1);
    ck_assert_str_eq(item->detail, "Standby");
    ck_assert_int_eq(
        controller_run_command(controller, GROUP_CMD_FAILOVER, 1, false, "test", NULL, &error),
        BATON_OK);
    advance_time(2000);
    ck_assert_str_eq(item->detail, "Active");
}

TEST(reload_restarts_the_checks)
{
    struct baton_error error = {0};

    start_controller(EVERY_MS);
    advance_time(15000);
    ck_assert_msg(
        controller_reload_policy(controller, load_policy(), &error) == BATON_OK, "%s", error.text);
    ck_assert_int_eq(get_summary().asked, 0);
    advance_time(15000);
    ck_assert_int_eq(get_summary().ok, 6);
    controller_set_readiness_period(controller, 0);
    ck_assert_ptr_null(controller_readiness(controller));
    controller_set_readiness_period(controller, EVERY_MS);
    advance_time(15000);
    ck_assert_int_eq(get_summary().ok, 6);
}

TEST(controller_can_be_freed_in_the_middle_of_a_round)
{
    start_controller(EVERY_MS);
    for (int ms = 0; ms < 6000 && get_summary().asked == 0; ms++) {
        advance_time(1);
    }
    ck_assert_int_gt(get_summary().asked, 0);
    ck_assert_int_lt(get_summary().asked, 6);
}

/* Runs complete scenarios through the controller, the group and a Lua policy in the simulator. */
#include "engine/controller/internal.h"
#include "engine/shadow/shadow.h"
#include "fixtures/simulated/modules.h"
#include "sim/world/sim.h"
#include "unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const char mail_lua[] =
    "local resource = require 'resource'\n"
    "local service = resource.new { kind = 'test', name = 'service', sim_name = 'service',\n"
    "  start = { 'svc', 'start' }, stop = { 'svc', 'stop' }, status = { 'svc', 'status' },\n"
    "  start_timeout = 10, stop_timeout = 2 }\n"
    "local address = resource.new { kind = 'test', name = 'address', sim_name = 'address',\n"
    "  start = { command = { 'ip', 'add' }, effect = 'address.up' },\n"
    "  stop = { command = { 'ip', 'del' }, effect = 'address.down' },\n"
    "  status = { 'ip', 'show' }, address = true, start_timeout = 10, stop_timeout = 2 }\n"
    "local restart = action { name = 'service',\n"
    "  run = function(node) return resource.start(service, node) end }\n"
    "settings.declare { status_deadline = 2, settle = 5 } "
    "return policy {\n"
    "  probes = {\n"
    "    smtp = probe.smtp { port = 25, every = 1, timeout = 0.5, fall = 3, rise = 2, on = "
    "'active', tripwire = param.tripwire },\n"
    "    ssh  = probe.tcp { port = 22, every = 1, timeout = 0.5, fall = 3, rise = 2 },\n"
    "    monitoring = param.alerts == 'observe' and probe.alert { expires = 60 } or nil,\n"
    "  },\n"
    "  extends = false, resources = { service, address },\n"
    "  health = function(node)\n"
    "    while param.loops and node.smtp.failed do end\n"
    "    if param.grows and node.smtp.failed then local t, big = {}, ('x'):rep(99999) while true "
    "do t[#t + 1] = "
    "big "
    ".. #t end end\n"
    "    if param.alerts == 'observe' and node.monitoring.failed then\n"
    "      return false, node.monitoring.detail end\n"
    "    return node.smtp.ok and node.ssh.ok\n"
    "  end,\n"
    "  remediation = { { when = function(node) return node.smtp.failed and node.ssh.ok and "
    "(param.restarts or 0) > 0, 'smtp failed, ssh works' end,\n"
    "    run = restart, attempts = 1, within = 60 } },\n"
    "  transitions = {\n"
    "    { from = 'Standby', to = 'FailingOver', when = active_unhealthy_for(2) },\n"
    "    { from = 'Standby', to = 'FailingBack', when = preferred_healthy_for(30) },\n"
    "  },\n"
    "}\n";

static struct sim *sim;
static struct controller *controller;
static struct world *shadow; /* wraps the simulated world; NULL outside shadow mode */
static struct site site;
static struct world_pair params[2];

static struct policy *load_policy(const char *text, struct baton_error *error)
{
    struct policy_source source = {
        .file = "mail.lua",
        .text = text,
        .len = strlen(text),
        .read = modules_read,
        .chunks = &modules_cache.chunks};
    struct policy *policy = NULL;

    policy_new(
        &source, &site, NULL, shadow != NULL ? shadow : sim_daemon_world(sim, SIM_CONTROLLER),
        &policy, error);
    return policy;
}

static void set_up(void)
{
    sim = sim_new(1);
    sim->trace_on = true;
    sim_add_address(sim, "10.9.0.100", false);
    sim_add_node(sim, "server01", "10.9.0.1");
    sim_add_node(sim, "server02", "10.9.0.2");
    sim_add_movable_resource(sim, "service");
    sim_add_movable_resource(sim, "address");
    memset(&site, 0, sizeof site);
    site.group = "mail";
    site.floating = "10.9.0.100/24";
    site.interface = "eth0";
    site.n_nodes = 2;
    site.node[0] = (struct site_node){"server01", "10.9.0.1", "ssh", 1, NULL, 0, 0};
    site.node[1] = (struct site_node){"server02", "10.9.0.2", "ssh", 2, NULL, 0, 0};
    site.param = params;
    site.n_params = 0;
}

/* Counts of requests and observations, and the variables of the hooks that ran. */
static struct {
    int acting, status_checks, probes, observations, stale;
    char blocked[32]; /* BLOCKED of the last hook */
    char hooks[512];  /* "failover:failover ": each event with its MOVE */
    char nodes[512];  /* "failover:server01>server02 ", each event with its old and new node */
} captured;

static void capture_hook(const struct world_request *hook)
{
    size_t used = strlen(captured.hooks);
    int i;

    for (i = 0; i < hook->u.hook.n_facts; i++) {
        if (strcmp(hook->u.hook.fact[i].name, "BLOCKED") == 0) {
            snprintf(captured.blocked, sizeof captured.blocked, "%s", hook->u.hook.fact[i].value);
        }
        if (strcmp(hook->u.hook.fact[i].name, "OLD_NODE") == 0 &&
            strcmp(hook->u.hook.event, "transition") != 0) {
            snprintf(
                captured.nodes + strlen(captured.nodes),
                sizeof captured.nodes - strlen(captured.nodes), "%s:%s>%s ", hook->u.hook.event,
                hook->u.hook.fact[i].value, hook->u.hook.fact[i + 1].value);
        }
        if (strcmp(hook->u.hook.fact[i].name, "MOVE") == 0 &&
            strcmp(hook->u.hook.event, "transition") != 0) {
            snprintf(
                captured.hooks + used, sizeof captured.hooks - used, "%s:%s ", hook->u.hook.event,
                hook->u.hook.fact[i].value);
        }
    }
}

static void on_sim_trace(void *arg, const struct sim_trace *traced)
{
    (void)arg;
    if (traced->kind == SIM_TRACE_REQUEST && traced->asked->kind == WORLD_HOOK) {
        capture_hook(traced->asked);
    }
    if (traced->kind == SIM_TRACE_REQUEST && shadow_blocks_request(traced->asked)) {
        captured.acting++;
    } else if (
        traced->kind == SIM_TRACE_OBSERVED && strcmp(traced->probe, CONTROLLER_STATUS_NAME) == 0) {
        captured.status_checks++;
    } else if (traced->kind == SIM_TRACE_OBSERVED) {
        captured.probes++;
    }
}

static void on_record(void *arg, const struct controller *from, const struct group_record *record)
{
    const struct group *group = controller_group(from);

    (void)arg;
    if (record->kind == GROUP_REC_OBSERVED) {
        captured.observations++;
        captured.stale +=
            group->node[record->node].health.probe[record->probe].seen_ms != sim->now_ms;
    }
}

static void start_with_memory(struct group_memory memory)
{
    struct controller_setup setup = {

        .world = sim_daemon_world(sim, SIM_CONTROLLER), .on_record = on_record};
    struct baton_error error = {BATON_OK, ""};

    setup.memory = memory;
    if (shadow != NULL) {
        setup.world = shadow;
        setup.shadow = true;
    }
    setup.policy = load_policy(mail_lua, &error);
    ck_assert_msg(setup.policy != NULL, "%s", error.text);
    controller = controller_new(&setup);
}

static void start_controller(void)
{
    start_with_memory((struct group_memory){.owner = GROUP_NOBODY});
}

static void tear_down(void)
{
    controller_free(controller);
    controller = NULL;
    shadow_free(shadow);
    shadow = NULL;
    sim_run_until(sim, sim->now_ms + 1000); /* flushes the pending journal records */
    ck_assert_msg(
        sim->count.split_brain_ms == 0, "two nodes served for %lld ms\n%s",
        (long long)sim->count.split_brain_ms, sim->trace);
    sim_free(sim);
}

static void set_serving_at_start(int node)
{
    sim_set_initially_active(sim, node);
}

static void kill_service(int node)
{
    sim_node_ensure_resource(&sim->node[node], "service")->up = false;
    sim_refresh_availability(sim);
}

static void inject_fault(enum sim_fault_kind kind, int place, int other)
{
    struct sim_fault fault = {.kind = kind, .place = place, .other = other};

    ck_assert_int_eq(sim_inject_fault(sim, &fault, NULL), BATON_OK);
}

static void start_with_server01_active(void)
{
    set_up();
    set_serving_at_start(0);
    start_controller();
    sim_run_until(sim, 10000);
    ck_assert_msg(controller_group(controller)->node[0].fsm.state == FSM_ACTIVE, "%s", sim->trace);
    ck_assert_int_eq(controller_group(controller)->node[1].fsm.state, FSM_STANDBY);
    sim->trace_len = 0;
    sim->trace[0] = '\0';
}

static void assert_trace_equals(const char *expected)
{
    if (sim->trace_len == 0 || strcmp(sim->trace, expected) != 0) {
        ck_abort_msg(
            "the trace is\n%s\nbut should be\n%s", sim->trace_len == 0 ? "" : sim->trace, expected);
    }
}

static void assert_traced(const char *part)
{
    ck_assert_msg(strstr(sim->trace, part) != NULL, "no \"%s\" in\n%s", part, sim->trace);
}

TEST(the_service_dies_and_the_standby_takes_over)
{
    start_with_server01_active();
    kill_service(0);
    sim_run_until(sim, 20000);
    assert_trace_equals(
        "  11.01 down: service on server01 was killed or crashed\n"
        "  13.01 probe: smtp ok → fail: connection refused\n"
        "  14.05 transition: server01 Active → Degraded: smtp failed 3/3: connection refused "
        "(mail.lua:18)\n"
        "  16.05 transition: server02 Standby → FailingOver: server01 unhealthy for 2 s: smtp "
        "failed 3/3: connection refused (Standby → FailingOver, mail.lua:28)\n"
        "  16.05 failover: failover begins: server01 → server02: server01 unhealthy for 2 s: smtp "
        "failed 3/3: connection refused (Standby → FailingOver, mail.lua:28)\n"
        "  16.05 step: stop address on server01\n"
        "  16.15 step: stop address on server01: ok: address is stopped\n"
        "  16.15 step: stop service on server01\n"
        "  16.25 step: stop service on server01: ok: service is stopped\n"
        "  16.25 step: status on server01\n"
        "  16.30 step: status on server01: ok: service is stopped; address is stopped\n"
        "  16.30 grant: epoch 2 to server02\n"
        "  16.30 transition: server01 Degraded → Degraded: confirmed stopped\n"
        "  16.30 transition: server01 Degraded → Standby: all probes ok (mail.lua:18)\n"
        "  16.30 step: start service on server02\n"
        "  16.40 step: start service on server02: ok: service is running\n"
        "  16.40 step: start address on server02\n"
        "  16.50 step: start address on server02: ok: address is running\n"
        "  16.51 transition: server02 FailingOver → Active: failover done in 459 ms\n"
        "  16.51 completed: failover to server02 done in 459 ms\n"
        "  16.51 probe: smtp unknown → ok: answered\n"
        "  16.51 up: clients are served by server02, after an outage of about 6 s\n");
    tear_down();
}

static void start_with_tripwire(void)
{
    set_up();
    params[0] = (struct world_pair){"tripwire", "true"};
    site.n_params = 1;
    set_serving_at_start(0);
    start_controller();
    sim_run_until(sim, 10500); /* between two probe intervals */
    sim->trace_len = 0;
    sim->trace[0] = '\0';
    memset(&captured, 0, sizeof captured);
    sim->on_trace = on_sim_trace;
}

static void bring_down_resource(const char *resource, bool stays_down)
{
    struct sim_fault down = {.kind = SIM_BRING_DOWN, .place = SIM_NODE, .other = SIM_NOWHERE};
    struct sim_fault up = {.kind = SIM_BRING_UP, .place = SIM_NODE, .other = SIM_NOWHERE};

    snprintf(down.what, sizeof down.what, "%s", resource);
    snprintf(up.what, sizeof up.what, "%s", resource);
    ck_assert_int_eq(sim_inject_fault(sim, &down, NULL), BATON_OK);
    ck_assert(stays_down || sim_inject_fault(sim, &up, NULL) == BATON_OK);
}

TEST(closed_tripwire_repeats_the_probe_at_once_until_it_is_conclusive)
{
    start_with_tripwire();
    bring_down_resource("service", true);
    sim_run_until(sim, 10700); /* The node confirms the rejection, which could be a ban. */
    assert_trace_equals(
        "  10.66 probe: smtp ok → fail: connection refused\n"
        "  10.66 transition: server01 Active → Degraded: smtp failed 3/3: "
        "connection refused (mail.lua:18)\n"
        "  10.66 down: the service on server01 failed the probe smtp: connection refused\n");
    ck_assert_int_le(captured.observations, 4);
    sim_run_until(sim, 11900); /* from now on, one probe per interval */
    ck_assert_int_le(captured.observations, 4 + 2 * 3);
    tear_down();
}

TEST(a_guard_that_waits_briefly_is_no_refusal)
{
    struct hold hold;

    start_with_server01_active();
    kill_service(0);
    while (sim->now_ms < 17000) {
        sim_run_until(sim, sim->now_ms + 100);
        ck_assert_msg(
            !controller_find_hold(controller, &hold) || hold.name != HOLD_GUARD, "%s", hold.why);
    }
    assert_traced("server01 unhealthy for 2 s");
    tear_down();
}

TEST(one_closed_connection_is_no_failure)
{
    start_with_tripwire();
    bring_down_resource("service", false);
    sim_run_until(sim, 10900);
    ck_assert_str_eq(sim->trace, "");
    ck_assert_int_eq(captured.observations, 1);
    sim_run_until(sim, 12500); /* the probes at 11 s and 12 s rearm the tripwire */
    bring_down_resource("service", true);
    sim_run_until(sim, 12700);
    assert_traced("server01 Active → Degraded: smtp failed 3/3");
    tear_down();
}

static int count_tripwires(void)
{
    int i, count = 0;

    for (i = 0; i < controller->n_slots; i++) {
        count += controller->slot[i].wire != 0;
    }
    return count;
}

/* A reloaded service may start its new process only when the last old one has no client. */
TEST(tripwire_is_closed_while_the_probe_waits_and_a_crash_is_still_noticed_at_once)
{
    start_with_tripwire();
    inject_fault(SIM_HANG_SERVICE, SIM_NODE, SIM_NOWHERE);
    sim_run_until(sim, 12100);
    ck_assert_int_eq(count_tripwires(), 0);
    bring_down_resource("service", true);
    sim_run_until(sim, 12300);
    assert_traced("server01 Active → Degraded: smtp failed 3/3");
    tear_down();
}

TEST(tripwire_is_replaced_each_minute_without_a_gap)
{
    const struct schedule_slot *slot;
    uint64_t first;

    start_with_tripwire();
    for (slot = controller->slot; slot->wire == 0;) {
        slot++;
    }
    first = slot->wire;
    while (sim->now_ms < 65000) {
        sim_run_until(sim, sim->now_ms + 100);
        ck_assert_uint_ne(slot->wire, 0);
    }
    ck_assert_uint_ne(slot->wire, first);
    tear_down();
}

/* A stopping service waits for its clients, including an idle tripwire connection. */
TEST(tripwire_is_closed_before_a_stop)
{
    struct group_event event = {.kind = GROUP_EV_OPERATOR, .now_ms = 10500};

    start_with_tripwire();
    ck_assert_int_gt(count_tripwires(), 0);
    event.u.operator.command = GROUP_CMD_FAILOVER;
    event.u.operator.node = 1;
    event.u.operator.by = "root";
    ck_assert_int_eq(dispatch_event(controller, &event, NULL), BATON_OK);
    while (group_is_busy(controller_group(controller))) {
        const struct group_step_state *step = &controller_group(controller)->operation.step;

        if (step->kind == GROUP_STEP_STOP && step->status == GROUP_STEP_RUNNING) {
            ck_assert_int_eq(count_tripwires(), 0);
        }
        sim_run_until(sim, sim->now_ms + 10);
    }
    sim_run_until(sim, sim->now_ms + 3000);
    ck_assert_int_gt(count_tripwires(), 0);
    tear_down();
}

TEST(a_dead_primary_is_fenced_and_failed_back_to_when_it_is_well_again)
{
    set_up();
    params[0] = (struct world_pair){"fence", "hook"};
    site.n_params = 1;
    set_serving_at_start(0);
    start_controller();
    sim_run_until(sim, 10000);
    inject_fault(SIM_CRASH, SIM_NODE, SIM_NOWHERE);
    sim_run_until(sim, 40000);
    assert_traced("fence");
    ck_assert_int_eq(controller_group(controller)->owner, 1);
    inject_fault(SIM_RECOVER, SIM_NODE, SIM_NOWHERE); /* boots with nothing running */
    sim_run_until(sim, 120000);
    assert_traced("server01 FailingBack → Active");
    ck_assert_int_eq(controller_group(controller)->owner, 0);
    ck_assert_int_eq(controller_group(controller)->epoch, 3);
    tear_down();
}

TEST(a_cut_off_primary_is_never_assumed_dead)
{
    start_with_server01_active();
    sim->on_trace = on_sim_trace;
    inject_fault(SIM_CUT, SIM_CONTROLLER, SIM_NODE); /* server01 is unreachable but keeps serving */
    inject_fault(SIM_CUT, SIM_NODE + 1, SIM_NODE);
    sim_run_until(sim, 120000);
    assert_traced("server01 is not confirmed stopped");
    ck_assert_int_eq(controller_group(controller)->owner, 0);
    ck_assert_int_eq(controller_group(controller)->blocked, GROUP_BLOCKED_UNCONFIRMED);
    ck_assert_str_eq(captured.blocked, "unconfirmed");
    inject_fault(SIM_RESTORE_LINK, SIM_CONTROLLER, SIM_NODE);
    sim_run_until(sim, 180000);
    ck_assert_int_eq(controller_group(controller)->blocked, GROUP_BLOCKED_NONE);
    ck_assert_str_eq(captured.blocked, "");
    ck_assert_int_eq(controller_group(controller)->node[0].fsm.state, FSM_ACTIVE);
    tear_down();
}

TEST(a_remediation_is_tried_before_the_owner_is_given_up)
{
    set_up();
    params[0] = (struct world_pair){"restarts", "1"};
    site.n_params = 1;
    set_serving_at_start(0);
    start_controller();
    sim_run_until(sim, 10000);
    kill_service(0);
    sim_run_until(sim, 20000);
    assert_traced("service on server01 begins: smtp failed, ssh works");
    ck_assert_int_eq(controller_group(controller)->owner, 0);
    ck_assert_int_eq(controller_group(controller)->node[0].fsm.state, FSM_ACTIVE);
    ck_assert(sim_node_ensure_resource(&sim->node[0], "service")->up);
    tear_down();
}

TEST(a_full_disk_touches_nothing_and_loses_no_record)
{
    start_with_server01_active();
    sim->instance[0].disk_full = true;
    kill_service(0);
    sim_run_until(sim, 40000);
    assert_traced("the journal can't be written, so nothing is moved");
    ck_assert(sim_node_ensure_resource(&sim->node[0], "address")->up);
    sim->instance[0].disk_full = false;
    sim_run_until(sim, 60000);
    ck_assert_int_eq(controller_group(controller)->owner, 1);
    ck_assert_int_eq(sim->instance[0].records, controller_group(controller)->seq);
    tear_down();
}

TEST(a_controller_that_ends_in_mid_write_loses_no_record)
{
    int64_t seq;

    start_with_server01_active();
    kill_service(0);
    sim->record_ms = 500;
    sim_run_until(sim, 16200); /* the failover's records are being written */
    seq = controller_group(controller)->seq;
    ck_assert_int_lt(controller_group(controller)->recorded_seq, seq);
    controller_free(controller);
    controller = NULL;
    sim_run_until(sim, 20000);
    ck_assert_int_eq(sim->instance[0].records, seq);
    tear_down();
}

TEST(only_a_start_waits_for_the_disk)
{
    start_with_server01_active();
    sim->exec_ms = 1;
    sim->record_ms = 500;
    kill_service(0);
    sim_run_until(sim, 25000);
    assert_traced("  16.01 grant: epoch 2 to server02\n"
                  "  16.01 transition: server01 Degraded → Degraded: confirmed stopped\n"
                  "  16.01 transition: server01 Degraded → Standby: all probes ok (mail.lua:18)\n"
                  "  17.01 step: start service on server02\n"
                  "  17.01 step: start service on server02: ok: service is running\n"
                  "  17.51 step: start address on server02\n");
    tear_down();
}

/* Makes the policy exceed a limit just when a failover is needed. The standby takes over anyway. */
static void check_runaway_policy(const char *how, const char *what)
{
    set_up();
    params[0] = (struct world_pair){how, "true"};
    site.n_params = 1;
    set_serving_at_start(0);
    start_controller();
    sim_run_until(sim, 10000);
    kill_service(0);
    sim_run_until(sim, 30000);
    assert_traced("mail.lua:");
    assert_traced(what);
    ck_assert_int_eq(controller_group(controller)->blocked, GROUP_BLOCKED_NONE);
    ck_assert_msg(controller_group(controller)->owner == 1, "%s", sim->trace);
    tear_down();
}

TEST(endless_policy_still_fails_over)
{
    check_runaway_policy("loops", "instructions");
}

TEST(policy_that_exhausts_memory_still_fails_over)
{
    check_runaway_policy("grows", "memory");
}

TEST(a_hook_vetoes_a_planned_move)
{
    struct baton_error error;

    start_with_server01_active();
    sim->veto = true;
    ck_assert_int_eq(
        controller_run_command(
            controller, GROUP_CMD_FAILOVER, 1, false, "root", "patch day", &error),
        BATON_OK);
    sim_run_until(sim, 12000);
    assert_traced("vetoed by a before-move hook: 10-backup: a backup is running");
    ck_assert_int_eq(controller_group(controller)->owner, 0);
    tear_down();
}

TEST(resource_that_is_unknown_or_starting_puts_the_service_in_doubt)
{
    struct controller_service service;
    struct group_node *node;

    start_with_server01_active();
    node = &controller->group->node[0];
    controller->group->rules.probe[0].own = true;
    node->status.resource[0].status.state = GROUP_RESOURCE_UNKNOWN;
    controller_assess_service(controller, &service);
    ck_assert_int_eq(service.level, SERVICE_IN_DOUBT);
    ck_assert_ptr_nonnull(strstr(service.why, "On server01, the state of service is unknown"));
    node->status.running = GROUP_UNSURE;
    node->status.resource[0].status.state = GROUP_RESOURCE_STARTING;
    controller_assess_service(controller, &service);
    ck_assert_int_eq(service.level, SERVICE_IN_DOUBT);
    node->status.resource[0].status.state = GROUP_RESOURCE_RUNNING;
    controller_assess_service(controller, &service);
    ck_assert_int_eq(service.level, SERVICE_UP);
    tear_down();
}

TEST(unreachable_active_node_fires_the_down_hook)
{
    start_with_server01_active();
    inject_fault(SIM_CRASH, SIM_NODE, SIM_NOWHERE);
    sim_run_until(sim, 20000);
    assert_traced("down: server01 stopped answering");
    tear_down();
}

TEST(hooks_receive_the_kind_and_the_nodes_of_the_move)
{
    struct baton_error error;

    start_with_server01_active();
    memset(&captured, 0, sizeof captured);
    sim->on_trace = on_sim_trace;
    kill_service(0);
    sim_run_until(sim, 20000);
    ck_assert_str_eq(
        captured.hooks,
        "down: before-stop:failover failover:failover completed:failover move-end:failover up: ");
    ck_assert_str_eq(
        captured.nodes, "down:server01> before-stop:server01>server02 failover:server01>server02 "
                        "completed:server01>server02 "
                        "move-end:server01>server02 up:server01>server02 ");
    captured.hooks[0] = '\0';
    sim->veto = true;
    ck_assert_int_eq(
        controller_run_command(
            controller, GROUP_CMD_FAILBACK, 0, true, "root", "patch day", &error),
        BATON_OK);
    sim_run_until(sim, sim->now_ms + 1000);
    ck_assert_str_eq(captured.hooks, "before-move:failback cancelled:failback move-end:failback ");
    tear_down();
}

TEST(a_failover_by_command_fires_failover_and_is_no_outage)
{
    struct baton_error error;

    start_with_server01_active();
    memset(&captured, 0, sizeof captured);
    sim->on_trace = on_sim_trace;
    ck_assert_int_eq(
        controller_run_command(
            controller, GROUP_CMD_FAILOVER, 1, false, "root", "patch day", &error),
        BATON_OK);
    sim_run_until(sim, sim->now_ms + 5000);
    ck_assert_str_eq(
        captured.nodes, "before-move:server01>server02 before-stop:server01>server02 "
                        "failover:server01>server02 completed:server01>server02 "
                        "move-end:server01>server02 ");
    tear_down();
}

TEST(verdicts_explain_why_no_move_happens)
{
    struct group_verdict why[16];
    int n, i;
    bool found = false;

    start_with_server01_active();
    n = controller_get_verdicts(controller, why, 16);
    ck_assert_int_eq(n, 2); /* failover and failback to server02 */
    for (i = 0; i < n; i++) {
        found = found || (why[i].node == 1 && why[i].to == FSM_FAILING_OVER &&
                          why[i].answer == GROUP_NO && strlen(why[i].why) > 5);
    }
    ck_assert(found);
    tear_down();
}

TEST(a_policy_is_reloaded_without_losing_state)
{
    struct baton_error error;
    struct policy *policy;

    start_with_server01_active();
    policy = load_policy(mail_lua, &error);
    ck_assert(policy != NULL);
    ck_assert_int_eq(controller_reload_policy(controller, policy, &error), BATON_OK);
    ck_assert_int_eq(controller_group(controller)->node[0].fsm.state, FSM_ACTIVE);
    ck_assert_int_eq(controller_group(controller)->epoch, 1);
    sim_run_until(sim, 20000);
    ck_assert_int_eq(controller_group(controller)->node[0].fsm.state, FSM_ACTIVE);
    ck_assert_msg(sim->trace_len == 0, "%s", sim->trace);
    tear_down();
}

/* ---- Alarms from a monitoring system ---- */

static struct controller_alert_reply answer;

static void send_alert(bool down, int node)
{
    struct controller_alert alert = {
        .down = down, .node = node, .by = "prometheus", .name = "MailDown#7", .text = "silent"};

    controller_handle_alert(controller, &alert, &answer);
}

static void set_up_with_alerts(const char *how)
{
    set_up();
    params[0] = (struct world_pair){"alerts", how};
    site.n_params = 1;
    set_serving_at_start(0);
}

static enum group_outcome get_alert_probe_status(int node)
{
    const struct group *group = controller_group(controller);
    int i;

    for (i = 0; i < group->rules.n_probes; i++) {
        if (strcmp(group->rules.probe[i].name, "monitoring") == 0) {
            return group->node[node].health.probe[i].status;
        }
    }
    ck_abort_msg("the policy has no probe \"monitoring\"");
    return GROUP_UNKNOWN;
}

TEST(reply_to_an_ignored_alarm_explains_how_to_enable_moves)
{
    set_up_with_alerts("ignore");
    start_controller();
    sim_run_until(sim, 10000);
    send_alert(true, 0);
    ck_assert_int_eq(answer.end, CONTROLLER_ALERT_NOTED);
    ck_assert_ptr_nonnull(strstr(answer.text, "<set name=\"alerts\" value=\"command\"/>"));
    ck_assert_ptr_nonnull(strstr(answer.text, "<set name=\"alerts\" value=\"command\"/>"));
    tear_down();
}

TEST(alarm_acts_as_a_probe_result_until_it_expires)
{
    struct baton_error error;
    struct policy *policy;

    set_up_with_alerts("observe");
    start_controller();
    sim_run_until(sim, 10000);
    ck_assert_int_eq(get_alert_probe_status(1), GROUP_UNKNOWN);
    send_alert(true, 1);
    ck_assert_int_eq(answer.end, CONTROLLER_ALERT_OBSERVED);
    ck_assert_int_eq(get_alert_probe_status(1), GROUP_FAIL);
    ck_assert_int_eq(get_alert_probe_status(0), GROUP_UNKNOWN);
    ck_assert_str_eq(
        controller_group(controller)->node[1].health.why,
        "down, says prometheus: MailDown: silent");
    policy = load_policy(mail_lua, &error);
    ck_assert_int_eq(controller_reload_policy(controller, policy, &error), BATON_OK);
    ck_assert_int_eq(get_alert_probe_status(1), GROUP_FAIL);
    sim_run_until(sim, 65000);
    ck_assert_int_eq(get_alert_probe_status(1), GROUP_FAIL); /* a reload restarts the expiry time */
    sim_run_until(sim, 75000);
    ck_assert_int_eq(get_alert_probe_status(1), GROUP_UNKNOWN);
    send_alert(false, 1);
    ck_assert_int_eq(get_alert_probe_status(0), GROUP_UNKNOWN);
    ck_assert_int_eq(get_alert_probe_status(1), GROUP_OK);
    send_alert(false, GROUP_NOBODY);
    ck_assert_int_eq(get_alert_probe_status(0), GROUP_OK);
    tear_down();
}

TEST(alarm_without_a_node_applies_to_the_owner)
{
    set_up_with_alerts("observe");
    start_controller();
    sim_run_until(sim, 10000);
    send_alert(true, GROUP_NOBODY);
    ck_assert_int_eq(get_alert_probe_status(0), GROUP_FAIL);
    ck_assert_int_eq(get_alert_probe_status(1), GROUP_UNKNOWN);
    sim_run_until(sim, 30000);
    ck_assert_int_eq(controller_group(controller)->owner, 1);
    tear_down();
}

TEST(an_alarm_from_before_the_restart_is_known_after_it)
{
    struct group_memory memory = {.owner = GROUP_NOBODY};
    struct world *world;

    set_up_with_alerts("observe");
    world = sim_daemon_world(sim, SIM_CONTROLLER);
    memory.alert_wall_ms[1] = world->ops->wall_ms(world) - 5000;
    start_with_memory(memory);
    sim_run_until(sim, 10000);
    ck_assert_int_eq(get_alert_probe_status(1), GROUP_FAIL);
    tear_down();
}

TEST(reply_to_a_commanding_alarm_states_its_effect)
{
    set_up_with_alerts("command");
    start_controller();
    sim_run_until(sim, 10000);
    kill_service(1);
    inject_fault(SIM_CRASH, SIM_NODE + 1, SIM_NOWHERE);
    sim_run_until(sim, 20000);
    send_alert(true, 0);
    ck_assert_int_eq(answer.end, CONTROLLER_ALERT_WAITS);
    ck_assert_msg(
        strstr(
            answer.text, "a failover to server02 is pending, for 15 minutes at most: server02 is"),
        "%s", answer.text);
    inject_fault(SIM_RECOVER, SIM_NODE + 1, SIM_NOWHERE);
    sim_run_until(sim, 60000);
    ck_assert_int_eq(controller_group(controller)->owner, 1);
    send_alert(false, 0);
    ck_assert_int_eq(answer.end, CONTROLLER_ALERT_MOVES);
    ck_assert_str_eq(answer.text, "a failback from server02 to server01 begins");
    sim_run_until(sim, 70000);
    ck_assert_int_eq(controller_group(controller)->owner, 0);
    tear_down();
}

TEST(in_shadow_an_alarm_moves_nothing)
{
    set_up_with_alerts("command");
    shadow = shadow_new(sim_daemon_world(sim, SIM_CONTROLLER));
    start_controller();
    sim_run_until(sim, 10000);
    send_alert(true, 0);
    ck_assert_int_eq(answer.end, CONTROLLER_ALERT_MOVES);
    ck_assert_ptr_nonnull(strstr(answer.text, "but shadow mode only logs it"));
    sim_run_until(sim, 30000);
    ck_assert_int_eq(controller_group(controller)->owner, 0);
    ck_assert_ptr_nonnull(
        strstr(controller_group(controller)->would->text, "would have failed over from server01"));
    tear_down();
}

TEST(shadow_mode_reports_everything_and_changes_nothing)
{
    memset(&captured, 0, sizeof captured);
    set_up();
    sim->on_trace = on_sim_trace;
    shadow = shadow_new(sim_daemon_world(sim, SIM_CONTROLLER));
    set_serving_at_start(0);
    start_controller();
    sim_run_until(sim, 10000);
    ck_assert_int_eq(controller_group(controller)->node[1].fsm.state, FSM_STANDBY);
    kill_service(0);
    sim_run_until(sim, 60000);
    assert_traced(
        "would have failed over from server01 to server02, epoch 2: server01 unhealthy for 2 s");
    assert_traced("would run on server01 (address.down): ip del");
    ck_assert_int_eq(captured.acting, 0);
    ck_assert(sim_node_ensure_resource(&sim->node[0], "address")->up);
    ck_assert(!sim_node_ensure_resource(&sim->node[1], "address")->up);
    sim_node_ensure_resource(&sim->node[0], "address")->up =
        false; /* another tool moves the service */
    sim_node_ensure_resource(&sim->node[1], "address")->up =
        sim_node_ensure_resource(&sim->node[1], "service")->up = true;
    sim_refresh_availability(sim);
    sim_run_until(sim, 70000);
    ck_assert_int_eq(controller_group(controller)->owner, 1);
    ck_assert_int_eq(controller_group(controller)->node[1].fsm.state, FSM_ACTIVE);
    ck_assert_int_eq(captured.acting, 0);
    tear_down();
}

TEST(status_is_journalled_only_when_it_changes)
{
    memset(&captured, 0, sizeof captured);
    set_up();
    sim->on_trace = on_sim_trace;
    set_serving_at_start(0);
    start_controller();
    sim_run_until(sim, 59000);
    ck_assert_int_eq(captured.status_checks, 2); /* once for each node */
    sim_run_until(sim, 299000);
    ck_assert_int_eq(captured.status_checks, 2);
    inject_fault(SIM_CRASH, SIM_NODE + 1, SIM_NOWHERE);
    sim_run_until(sim, 310000);
    ck_assert_int_eq(captured.status_checks, 3); /* server02's status is now unknown */
    tear_down();
}

/* The node's probes pass, so only this report shows that a move would be blocked. */
TEST(unknown_status_and_its_recovery_are_each_reported_once)
{
    start_with_server01_active();
    inject_fault(SIM_HANG, SIM_NODE + 1, SIM_NOWHERE);
    sim_run_until(sim, 30000);
    assert_traced(" probe: status no → unsure: ");
    ck_assert_ptr_null(strstr(strstr(sim->trace, "status") + 1, "status"));
    inject_fault(SIM_RECOVER, SIM_NODE + 1, SIM_NOWHERE);
    sim_run_until(sim, 60000);
    assert_traced(" probe: status unsure → no: service is stopped; address is stopped");
    tear_down();
}

TEST(each_observation_is_reported_after_the_health_is_updated)
{
    memset(&captured, 0, sizeof captured);
    set_up();
    sim->on_trace = on_sim_trace;
    set_serving_at_start(0);
    start_controller();
    sim_run_until(sim, 10000);
    ck_assert_int_ge(captured.observations, 20); /* per second: two ssh probes and one smtp probe */
    ck_assert_int_eq(captured.stale, 0);
    tear_down();
}

TEST(the_journal_gets_each_change_of_a_probe_and_a_sample_every_ten_seconds)
{
    set_up();
    sim->on_trace = on_sim_trace;
    set_serving_at_start(0);
    start_controller();
    sim_run_until(sim, 13000);
    captured.probes = 0;
    sim_run_until(sim, 73000);
    ck_assert_int_eq(captured.probes, 3 * 6); /* ssh on two nodes, and smtp */
    inject_fault(SIM_CRASH, SIM_NODE + 1, SIM_NOWHERE);
    sim_run_until(sim, 79000);
    ck_assert_int_eq(captured.probes, 3 * 6 + 1);
    tear_down();
}

TEST(same_scenario_gives_the_same_trace)
{
    char *first;

    start_with_server01_active();
    inject_fault(SIM_CRASH, SIM_NODE, SIM_NOWHERE);
    sim_run_until(sim, 60000);
    first = strdup(sim->trace);
    tear_down();
    start_with_server01_active();
    inject_fault(SIM_CRASH, SIM_NODE, SIM_NOWHERE);
    sim_run_until(sim, 60000);
    ck_assert_str_eq(sim->trace, first);
    free(first);
    tear_down();
}

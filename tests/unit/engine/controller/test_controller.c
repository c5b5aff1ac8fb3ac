/* Whole stories through controller, group and a real policy, in the simulated world. */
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
    "local service = resource.new { kind = 'test', name = 'service', thing = 'service',\n"
    "  start = { 'svc', 'start' }, stop = { 'svc', 'stop' }, status = { 'svc', 'status' },\n"
    "  start_timeout = 10, stop_timeout = 2 }\n"
    "local address = resource.new { kind = 'test', name = 'address', thing = 'address',\n"
    "  start = { command = { 'ip', 'add' }, effect = 'address.up' },\n"
    "  stop = { command = { 'ip', 'del' }, effect = 'address.down' },\n"
    "  status = { 'ip', 'show' }, address = true, start_timeout = 10, stop_timeout = 2 }\n"
    "local restart = action { name = 'service',\n"
    "  run = function(node) return resource.start(service, node) end }\n"
    "return policy {\n"
    "  probes = {\n"
    "    smtp = probe.smtp { port = 25, every = 1, timeout = 0.5, fall = 3, rise = 2, on = "
    "'active', tripwire = param.tripwire },\n"
    "    ssh  = probe.tcp { port = 22, every = 1, timeout = 0.5, fall = 3, rise = 2 },\n"
    "    monitoring = param.alerts == 'observe' and probe.alert { expires = 60 } or nil,\n"
    "  },\n"
    "  defaults = false, resources = { service, address }, status_deadline = 2,\n"
    "  health = function(node)\n"
    "    while param.loops and node.smtp.failed do end\n"
    "    if param.grows and node.smtp.failed then local t = {} while true do t[#t + 1] = "
    "('x'):rep(1000) "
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
    "  alerts = param.alerts == 'command' and { down = 'failover', clear = 'failback' } or nil,\n"
    "  settle = 5,\n"
    "}\n";

static struct sim *sim;
static struct controller *controller;
static struct world *shadow; /* before the simulated world, where there is one */
static struct site site;
static struct world_pair params[2];

static struct policy *load(const char *text, struct baton_error *error)
{
    struct policy_source source = {
        .file = "mail.lua", .text = text, .len = strlen(text), .read = modules_read};
    struct policy *policy = NULL;

    policy_new(
        &source, &site, NULL, shadow != NULL ? shadow : sim_instance_world(sim, SIM_CONTROLLER),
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
    sim_moves_with_baton(sim, "service");
    sim_moves_with_baton(sim, "address");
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

/* What comes through a shadow, and what looks say that is kept. */
static struct {
    int acting, looks, probes, news, odd;
    char blocked[32]; /* as the last hook had it */
    char hooks[512];  /* "failover:failover ", each event with its plan */
    char nodes[512];  /* "failover:server01>server02 ", each event with its old and new node */
} heard;

static void listen_to_hook(const struct world_request *hook)
{
    size_t used = strlen(heard.hooks);
    int i;

    for (i = 0; i < hook->u.hook.n_facts; i++) {
        if (strcmp(hook->u.hook.fact[i].name, "BLOCKED") == 0) {
            snprintf(heard.blocked, sizeof heard.blocked, "%s", hook->u.hook.fact[i].value);
        }
        if (strcmp(hook->u.hook.fact[i].name, "OLD_NODE") == 0 &&
            strcmp(hook->u.hook.event, "transition") != 0) {
            snprintf(
                heard.nodes + strlen(heard.nodes), sizeof heard.nodes - strlen(heard.nodes),
                "%s:%s>%s ", hook->u.hook.event, hook->u.hook.fact[i].value,
                hook->u.hook.fact[i + 1].value);
        }
        if (strcmp(hook->u.hook.fact[i].name, "PLAN") == 0 &&
            strcmp(hook->u.hook.event, "transition") != 0) {
            snprintf(
                heard.hooks + used, sizeof heard.hooks - used, "%s:%s ", hook->u.hook.event,
                hook->u.hook.fact[i].value);
        }
    }
}

static void listen(void *arg, const struct sim_trace *told)
{
    (void)arg;
    if (told->kind == SIM_TRACE_REQUEST && told->asked->kind == WORLD_HOOK) {
        listen_to_hook(told->asked);
    }
    if (told->kind == SIM_TRACE_REQUEST && shadow_stops(told->asked)) {
        heard.acting++;
    } else if (
        told->kind == SIM_TRACE_OBSERVED && strcmp(told->probe, CONTROLLER_STATUS_NAME) == 0) {
        heard.looks++;
    } else if (told->kind == SIM_TRACE_OBSERVED) {
        heard.probes++;
    }
}

static void on_news(void *arg, const struct controller *from, const struct group_record *news)
{
    const struct group *group = controller_group(from);

    (void)arg;
    if (news->kind == GROUP_REC_OBSERVED) {
        heard.news++;
        heard.odd += group->node[news->node].health[news->probe].seen_ms != sim->now_ms;
    }
}

static void start_with(struct group_memory memory)
{
    struct controller_setup setup = {

        .world = sim_instance_world(sim, SIM_CONTROLLER), .news = on_news};
    struct baton_error error = {BATON_OK, ""};

    setup.memory = memory;
    if (shadow != NULL) {
        setup.world = shadow;
        setup.shadow = true;
    }
    setup.policy = load(mail_lua, &error);
    ck_assert_msg(setup.policy != NULL, "%s", error.text);
    controller = controller_new(&setup);
}

static void start(void)
{
    start_with((struct group_memory){.owner = GROUP_NOBODY});
}

static void tear_down(void)
{
    controller_free(controller);
    controller = NULL;
    shadow_free(shadow);
    shadow = NULL;
    sim_run(sim, sim->now_ms + 1000); /* what was given to the journal last is written */
    ck_assert_msg(
        sim->count.two_ms == 0, "two nodes served for %lld ms\n%s", (long long)sim->count.two_ms,
        sim->trace);
    sim_free(sim);
}

static void running(int node)
{
    sim_serves_at_start(sim, node);
}

static void service_dies(int node)
{
    sim_thing(&sim->node[node], "service")->up = false;
    sim_changed(sim);
}

static void inject(enum sim_fault_kind kind, int place, int other)
{
    struct sim_fault fault = {.kind = kind, .place = place, .other = other};

    ck_assert_int_eq(sim_inject(sim, &fault, NULL), BATON_OK);
}

static void normal(void)
{
    set_up();
    running(0);
    start();
    sim_run(sim, 10000);
    ck_assert_msg(controller_group(controller)->node[0].state == FSM_ACTIVE, "%s", sim->trace);
    ck_assert_int_eq(controller_group(controller)->node[1].state, FSM_STANDBY);
    sim->trace_len = 0;
    sim->trace[0] = '\0';
}

static void ck_trace(const char *expected)
{
    if (sim->trace_len == 0 || strcmp(sim->trace, expected) != 0) {
        ck_abort_msg(
            "the trace is\n%s\nbut should be\n%s", sim->trace_len == 0 ? "" : sim->trace, expected);
    }
}

static void ck_has(const char *part)
{
    ck_assert_msg(strstr(sim->trace, part) != NULL, "no \"%s\" in\n%s", part, sim->trace);
}

TEST(the_service_dies_and_the_standby_takes_over)
{
    normal();
    service_dies(0);
    sim_run(sim, 20000);
    ck_trace(
        "  10.05 down: On server01, service is stopped\n"
        "  13.01 probe: smtp ok → fail: connection refused\n"
        "  13.01 transition: server01 Active → Degraded: smtp failed 3/3: connection refused\n"
        "  15.01 transition: server02 Standby → FailingOver: server01 unhealthy for 2 s: smtp "
        "failed 3/3: connection refused\n"
        "  15.01 failover: failover begins: server01 → server02: server01 unhealthy for 2 s: smtp "
        "failed 3/3: connection refused\n"
        "  15.01 step: stop address on server01\n"
        "  15.11 step: stop address on server01: ok: address is stopped\n"
        "  15.11 step: stop service on server01\n"
        "  15.21 step: stop service on server01: ok: service is stopped\n"
        "  15.21 step: status on server01\n"
        "  15.26 step: status on server01: ok: service is stopped; address is stopped\n"
        "  15.26 grant: epoch 2 to server02\n"
        "  15.26 transition: server01 Degraded → Degraded: confirmed stopped\n"
        "  15.26 transition: server01 Degraded → Standby: all probes ok\n"
        "  15.26 step: start service on server02\n"
        "  15.36 step: start service on server02: ok: service is running\n"
        "  15.36 step: start address on server02\n"
        "  15.46 step: start address on server02: ok: address is running\n"
        "  15.46 transition: server02 FailingOver → Active: failover done in 454 ms\n"
        "  15.46 completed: failover to server02 done in 454 ms, epoch 2\n"
        "  15.46 up: clients are served by server02, after an outage of 5.4 s\n"
        "  17.00 probe: smtp unknown → ok: answered\n");
    tear_down();
}

static void with_tripwire(void)
{
    set_up();
    params[0] = (struct world_pair){"tripwire", "true"};
    site.n_params = 1;
    running(0);
    start();
    sim_run(sim, 10500); /* between two beats */
    sim->trace_len = 0;
    sim->trace[0] = '\0';
    memset(&heard, 0, sizeof heard);
    sim->on_trace = listen;
}

static void ends(const char *thing, bool for_good)
{
    struct sim_fault down = {.kind = SIM_BRING_DOWN, .place = SIM_NODE, .other = SIM_NOWHERE};
    struct sim_fault up = {.kind = SIM_BRING_UP, .place = SIM_NODE, .other = SIM_NOWHERE};

    snprintf(down.what, sizeof down.what, "%s", thing);
    snprintf(up.what, sizeof up.what, "%s", thing);
    ck_assert_int_eq(sim_inject(sim, &down, NULL), BATON_OK);
    ck_assert(for_good || sim_inject(sim, &up, NULL) == BATON_OK);
}

TEST(a_service_that_hangs_up_is_asked_at_once_until_it_is_settled)
{
    with_tripwire();
    ends("service", true);
    sim_run(sim, 10600);
    ck_trace(
        "  10.52 probe: smtp ok → fail: connection refused\n"
        "  10.52 transition: server01 Active → Degraded: smtp failed 3/3: connection refused\n");
    ck_assert_int_le(heard.news, 4);
    sim_run(sim, 11900); /* from then on once a beat */
    ck_assert_int_le(heard.news, 4 + 2 * 3);
    tear_down();
}

TEST(one_closed_connection_is_no_failure)
{
    with_tripwire();
    ends("service", false);
    sim_run(sim, 10900);
    ck_assert_str_eq(sim->trace, "");
    ck_assert_int_eq(heard.news, 1);
    sim_run(sim, 12500); /* the next one is held: by the probes of 11 s and 12 s */
    ends("service", true);
    sim_run(sim, 12600);
    ck_has("server01 Active → Degraded: smtp failed 3/3");
    tear_down();
}

static int wires(void)
{
    int i, count = 0;

    for (i = 0; i < controller->n_slots; i++) {
        count += controller->slot[i].wire != 0;
    }
    return count;
}

/* A server that stops waits for its clients, for one that says nothing, too. */
TEST(before_a_stop_the_tripwire_is_let_go)
{
    struct group_event event = {.kind = GROUP_EV_OPERATOR, .now_ms = 10500};

    with_tripwire();
    ck_assert_int_gt(wires(), 0);
    event.u.operator.command = GROUP_CMD_FAILOVER;
    event.u.operator.node = 1;
    event.u.operator.by = "root";
    ck_assert_int_eq(controller_take(controller, &event, NULL), BATON_OK);
    while (group_is_busy(controller_group(controller))) {
        const struct group_step_state *step = &controller_group(controller)->operation.step;

        if (step->kind == GROUP_STEP_STOP && step->status == GROUP_STEP_RUNNING) {
            ck_assert_int_eq(wires(), 0);
        }
        sim_run(sim, sim->now_ms + 10);
    }
    sim_run(sim, sim->now_ms + 3000);
    ck_assert_int_gt(wires(), 0);
    tear_down();
}

TEST(a_dead_primary_is_fenced_and_failed_back_to_when_it_is_well_again)
{
    set_up();
    params[0] = (struct world_pair){"fence", "hook"};
    site.n_params = 1;
    running(0);
    start();
    sim_run(sim, 10000);
    inject(SIM_CRASH, SIM_NODE, SIM_NOWHERE);
    sim_run(sim, 40000);
    ck_has("fence");
    ck_assert_int_eq(controller_group(controller)->owner, 1);
    inject(SIM_RECOVER, SIM_NODE, SIM_NOWHERE); /* boots with nothing running */
    sim_run(sim, 120000);
    ck_has("server01 FailingBack → Active");
    ck_assert_int_eq(controller_group(controller)->owner, 0);
    ck_assert_int_eq(controller_group(controller)->epoch, 3);
    tear_down();
}

TEST(a_cut_off_primary_is_never_assumed_dead)
{
    normal();
    sim->on_trace = listen;
    inject(SIM_CUT, SIM_CONTROLLER, SIM_NODE); /* it serves on, unseen */
    sim_run(sim, 120000);
    ck_has("server01 is not confirmed stopped");
    ck_assert_int_eq(controller_group(controller)->owner, 0);
    ck_assert_int_eq(controller_group(controller)->blocked, GROUP_BLOCKED_UNCONFIRMED);
    ck_assert_str_eq(heard.blocked, "unconfirmed");
    inject(SIM_RESTORE_LINK, SIM_CONTROLLER, SIM_NODE);
    sim_run(sim, 180000);
    ck_assert_int_eq(controller_group(controller)->blocked, GROUP_BLOCKED_NONE);
    ck_assert_str_eq(heard.blocked, "");
    ck_assert_int_eq(controller_group(controller)->node[0].state, FSM_ACTIVE);
    tear_down();
}

TEST(a_remediation_is_tried_before_the_owner_is_given_up)
{
    set_up();
    params[0] = (struct world_pair){"restarts", "1"};
    site.n_params = 1;
    running(0);
    start();
    sim_run(sim, 10000);
    service_dies(0);
    sim_run(sim, 20000);
    ck_has("service on server01 begins: smtp failed, ssh works");
    ck_assert_int_eq(controller_group(controller)->owner, 0);
    ck_assert_int_eq(controller_group(controller)->node[0].state, FSM_ACTIVE);
    ck_assert(sim_thing(&sim->node[0], "service")->up);
    tear_down();
}

TEST(a_full_disk_touches_nothing_and_loses_no_record)
{
    normal();
    sim->instance[0].disk_full = true;
    service_dies(0);
    sim_run(sim, 40000);
    ck_has("the journal can't be written, so nothing is moved");
    ck_assert(sim_thing(&sim->node[0], "address")->up);
    sim->instance[0].disk_full = false;
    sim_run(sim, 60000);
    ck_assert_int_eq(controller_group(controller)->owner, 1);
    ck_assert_int_eq(sim->instance[0].records, controller_group(controller)->seq);
    tear_down();
}

TEST(a_controller_that_ends_in_mid_write_loses_no_record)
{
    int64_t seq;

    normal();
    service_dies(0);
    sim->record_ms = 500;
    sim_run(sim, 15200); /* the failover has begun, its records are under way */
    seq = controller_group(controller)->seq;
    ck_assert_int_lt(controller_group(controller)->recorded_seq, seq);
    controller_free(controller);
    controller = NULL;
    sim_run(sim, 20000);
    ck_assert_int_eq(sim->instance[0].records, seq);
    tear_down();
}

TEST(only_a_start_waits_for_the_disk)
{
    normal();
    sim->exec_ms = 1;
    sim->record_ms = 500;
    service_dies(0);
    sim_run(sim, 25000);
    ck_has("  15.01 grant: epoch 2 to server02\n"
           "  15.01 transition: server01 Degraded → Degraded: confirmed stopped\n"
           "  15.01 transition: server01 Degraded → Standby: all probes ok\n"
           "  16.01 step: start service on server02\n"
           "  16.01 step: start service on server02: ok: service is running\n"
           "  16.51 step: start address on server02\n");
    tear_down();
}

/* The policy goes wild in the very moment when it would be needed. */
static void goes_wild(const char *how, const char *what)
{
    struct baton_error error;
    struct policy *good;

    set_up();
    params[0] = (struct world_pair){how, "true"};
    site.n_params = 1;
    running(0);
    start();
    sim_run(sim, 10000);
    service_dies(0);
    sim_run(sim, 30000);
    ck_has("blocked: ");
    ck_has("mail.lua:");
    ck_has(what);
    ck_assert_int_eq(controller_group(controller)->blocked, GROUP_BLOCKED_POLICY);
    ck_assert_int_eq(controller_group(controller)->owner, 0);
    ck_assert_msg(sim_thing(&sim->node[0], "address")->up, "the node was touched\n%s", sim->trace);
    site.n_params = 0;
    good = load(mail_lua, &error);
    ck_assert_msg(good != NULL, "%s", error.text);
    ck_assert_int_eq(controller_reload(controller, good, &error), BATON_OK);
    ck_has("restore done"); /* A broken policy does not leave the service down. */
    service_dies(0);
    sim_run(sim, 60000);
    ck_assert_msg(controller_group(controller)->owner == 1, "%s", sim->trace);
    tear_down();
}

TEST(a_policy_that_loops_for_ever_holds_its_group_until_a_better_one_comes)
{
    goes_wild("loops", "instructions");
}

TEST(a_policy_that_eats_memory_holds_its_group_until_a_better_one_comes)
{
    goes_wild("grows", "memory");
}

TEST(a_hook_vetoes_a_planned_move)
{
    struct baton_error error;

    normal();
    sim->veto = true;
    ck_assert_int_eq(
        controller_command(controller, GROUP_CMD_FAILOVER, 1, false, "root", "patch day", &error),
        BATON_OK);
    sim_run(sim, 12000);
    ck_has("vetoed by a before-move hook: 10-backup: a backup is running");
    ck_assert_int_eq(controller_group(controller)->owner, 0);
    tear_down();
}

TEST(a_resource_that_is_unknown_or_was_starting_is_not_said_to_serve)
{
    struct controller_service service;
    struct group_node *node;

    normal();
    node = &controller->group->node[0];
    controller->group->rules.probe[0].own = true;
    node->resource[0].shown = GROUP_RESOURCE_UNKNOWN;
    controller_service(controller, &service);
    ck_assert_int_eq(service.level, SERVICE_IN_DOUBT);
    ck_assert_ptr_nonnull(strstr(service.why, "On server01, the state of service is unknown"));
    node->running = GROUP_UNSURE;
    node->resource[0].shown = GROUP_RESOURCE_STARTING;
    controller_service(controller, &service);
    ck_assert_int_eq(service.level, SERVICE_IN_DOUBT);
    node->resource[0].shown = GROUP_RESOURCE_RUNNING;
    controller_service(controller, &service);
    ck_assert_int_eq(service.level, SERVICE_UP);
    tear_down();
}

TEST(a_silent_active_node_fires_down)
{
    normal();
    inject(SIM_CRASH, SIM_NODE, SIM_NOWHERE);
    sim_run(sim, 20000);
    ck_has("down: server01 does not answer");
    tear_down();
}

TEST(hooks_are_told_of_which_plan_they_hear_the_end)
{
    struct baton_error error;

    normal();
    memset(&heard, 0, sizeof heard);
    sim->on_trace = listen;
    service_dies(0);
    sim_run(sim, 20000);
    ck_assert_str_eq(heard.hooks, "down: failover:failover completed:failover up: ");
    ck_assert_str_eq(
        heard.nodes, "down:server01> failover:server01>server02 completed:server01>server02 "
                     "up:server01>server02 ");
    heard.hooks[0] = '\0';
    sim->veto = true;
    ck_assert_int_eq(
        controller_command(controller, GROUP_CMD_FAILBACK, 0, true, "root", "patch day", &error),
        BATON_OK);
    sim_run(sim, sim->now_ms + 1000);
    ck_assert_str_eq(heard.hooks, "before-move:failback failback:failback cancelled:failback ");
    tear_down();
}

TEST(a_failover_by_command_fires_failover_and_is_no_outage)
{
    struct baton_error error;

    normal();
    memset(&heard, 0, sizeof heard);
    sim->on_trace = listen;
    ck_assert_int_eq(
        controller_command(controller, GROUP_CMD_FAILOVER, 1, false, "root", "patch day", &error),
        BATON_OK);
    sim_run(sim, sim->now_ms + 5000);
    ck_assert_str_eq(
        heard.nodes,
        "before-move:server01>server02 failover:server01>server02 completed:server01>server02 ");
    tear_down();
}

TEST(why_says_what_blocks_a_move_and_when_it_would_clear)
{
    struct controller_why why[16];
    int n, i;
    bool told = false;

    normal();
    n = controller_why(controller, why, 16);
    ck_assert_int_eq(n, 2); /* server02, over and back */
    for (i = 0; i < n; i++) {
        told = told || (why[i].node == 1 && why[i].to == FSM_FAILING_OVER &&
                        why[i].answer == GROUP_NO && strlen(why[i].why) > 5);
    }
    ck_assert(told);
    tear_down();
}

TEST(a_policy_is_reloaded_without_losing_state)
{
    struct baton_error error;
    struct policy *policy;

    normal();
    policy = load(mail_lua, &error);
    ck_assert(policy != NULL);
    ck_assert_int_eq(controller_reload(controller, policy, &error), BATON_OK);
    ck_assert_int_eq(controller_group(controller)->node[0].state, FSM_ACTIVE);
    ck_assert_int_eq(controller_group(controller)->epoch, 1);
    sim_run(sim, 20000);
    ck_assert_int_eq(controller_group(controller)->node[0].state, FSM_ACTIVE);
    ck_assert_msg(sim->trace_len == 0, "%s", sim->trace);
    tear_down();
}

/* ---- Alarms from outside ---- */

static struct controller_alert_answer answer;

static void say(bool down, int node)
{
    struct controller_alert alert = {
        .down = down, .node = node, .by = "prometheus", .name = "MailDown#7", .text = "silent"};

    controller_alert(controller, &alert, &answer);
}

static void with_alerts(const char *how)
{
    set_up();
    params[0] = (struct world_pair){"alerts", how};
    site.n_params = 1;
    running(0);
}

static enum group_outcome said_of(int node)
{
    const struct group *group = controller_group(controller);
    int i;

    for (i = 0; i < group->rules.n_probes; i++) {
        if (strcmp(group->rules.probe[i].name, "monitoring") == 0) {
            return group->node[node].health[i].status;
        }
    }
    ck_abort_msg("no probe listens");
    return GROUP_UNKNOWN;
}

TEST(an_alarm_that_moves_nothing_says_how_it_could)
{
    with_alerts("ignore");
    start();
    sim_run(sim, 10000);
    say(true, 0);
    ck_assert_int_eq(answer.end, CONTROLLER_ALERT_NOTED);
    ck_assert_ptr_nonnull(strstr(answer.text, "<set name=\"alerts\" value=\"command\"/>"));
    ck_assert_ptr_nonnull(strstr(answer.text, "alerts = { down = \"failover\" }"));
    tear_down();
}

TEST(what_is_said_is_a_probe_until_it_expires)
{
    struct baton_error error;
    struct policy *policy;

    with_alerts("observe");
    start();
    sim_run(sim, 10000);
    ck_assert_int_eq(said_of(1), GROUP_UNKNOWN);
    say(true, 1);
    ck_assert_int_eq(answer.end, CONTROLLER_ALERT_OBSERVED);
    ck_assert_int_eq(said_of(1), GROUP_FAIL);
    ck_assert_int_eq(said_of(0), GROUP_UNKNOWN);
    ck_assert_str_eq(
        controller_group(controller)->node[1].health_why,
        "down, says prometheus: MailDown: silent");
    policy = load(mail_lua, &error);
    ck_assert_int_eq(controller_reload(controller, policy, &error), BATON_OK);
    ck_assert_int_eq(said_of(1), GROUP_FAIL);
    sim_run(sim, 65000);
    ck_assert_int_eq(said_of(1), GROUP_FAIL); /* a reload gives it its whole time */
    sim_run(sim, 75000);
    ck_assert_int_eq(said_of(1), GROUP_UNKNOWN);
    say(false, 1);
    ck_assert_int_eq(said_of(0), GROUP_UNKNOWN);
    ck_assert_int_eq(said_of(1), GROUP_OK);
    say(false, GROUP_NOBODY);
    ck_assert_int_eq(said_of(0), GROUP_OK);
    tear_down();
}

TEST(what_was_said_of_the_service_is_the_owners)
{
    with_alerts("observe");
    start();
    sim_run(sim, 10000);
    say(true, GROUP_NOBODY);
    ck_assert_int_eq(said_of(0), GROUP_FAIL);
    ck_assert_int_eq(said_of(1), GROUP_UNKNOWN);
    sim_run(sim, 30000);
    ck_assert_int_eq(controller_group(controller)->owner, 1);
    tear_down();
}

TEST(an_alarm_from_before_the_restart_is_known_after_it)
{
    struct group_memory memory = {.owner = GROUP_NOBODY};
    struct world *world;

    with_alerts("observe");
    world = sim_instance_world(sim, SIM_CONTROLLER);
    memory.alert_wall_ms[1] = world->ops->wall_ms(world) - 5000;
    start_with(memory);
    sim_run(sim, 10000);
    ck_assert_int_eq(said_of(1), GROUP_FAIL);
    tear_down();
}

TEST(an_alarm_that_commands_is_answered_with_what_came_of_it)
{
    with_alerts("command");
    start();
    sim_run(sim, 10000);
    service_dies(1);
    inject(SIM_CRASH, SIM_NODE + 1, SIM_NOWHERE);
    sim_run(sim, 20000);
    say(true, 0);
    ck_assert_int_eq(answer.end, CONTROLLER_ALERT_WAITS);
    ck_assert_msg(
        strstr(answer.text, "a failover to server02 waits, for 15 minutes at most: server02 is"),
        "%s", answer.text);
    inject(SIM_RECOVER, SIM_NODE + 1, SIM_NOWHERE);
    sim_run(sim, 60000);
    ck_assert_int_eq(controller_group(controller)->owner, 1);
    say(false, 0);
    ck_assert_int_eq(answer.end, CONTROLLER_ALERT_MOVES);
    ck_assert_str_eq(answer.text, "a failback from server02 to server01 begins");
    sim_run(sim, 70000);
    ck_assert_int_eq(controller_group(controller)->owner, 0);
    tear_down();
}

TEST(in_shadow_an_alarm_moves_nothing)
{
    with_alerts("command");
    shadow = shadow_new(sim_instance_world(sim, SIM_CONTROLLER));
    start();
    sim_run(sim, 10000);
    say(true, 0);
    ck_assert_int_eq(answer.end, CONTROLLER_ALERT_MOVES);
    ck_assert_ptr_nonnull(strstr(answer.text, "in shadow it is only written down"));
    sim_run(sim, 30000);
    ck_assert_int_eq(controller_group(controller)->owner, 0);
    ck_assert_ptr_nonnull(
        strstr(controller_group(controller)->would->text, "would have failed over from server01"));
    tear_down();
}

TEST(in_shadow_all_is_said_and_nothing_done)
{
    memset(&heard, 0, sizeof heard);
    set_up();
    sim->on_trace = listen;
    shadow = shadow_new(sim_instance_world(sim, SIM_CONTROLLER));
    running(0);
    start();
    sim_run(sim, 10000);
    ck_assert_int_eq(controller_group(controller)->node[1].state, FSM_STANDBY);
    service_dies(0);
    sim_run(sim, 60000);
    ck_has("would have failed over from server01 to server02, epoch 2: server01 unhealthy for 2 s");
    ck_has("would run on server01 (address.down): ip del");
    ck_assert_int_eq(heard.acting, 0);
    ck_assert(sim_thing(&sim->node[0], "address")->up);
    ck_assert(!sim_thing(&sim->node[1], "address")->up);
    sim_thing(&sim->node[0], "address")->up = false; /* by what is in charge */
    sim_thing(&sim->node[1], "address")->up = sim_thing(&sim->node[1], "service")->up = true;
    sim_changed(sim);
    sim_run(sim, 70000);
    ck_assert_int_eq(controller_group(controller)->owner, 1);
    ck_assert_int_eq(controller_group(controller)->node[1].state, FSM_ACTIVE);
    ck_assert_int_eq(heard.acting, 0);
    tear_down();
}

TEST(what_looks_see_is_kept_when_it_changes)
{
    memset(&heard, 0, sizeof heard);
    set_up();
    sim->on_trace = listen;
    running(0);
    start();
    sim_run(sim, 59000);
    ck_assert_int_eq(heard.looks, 2); /* of two nodes, once */
    sim_run(sim, 299000);
    ck_assert_int_eq(heard.looks, 2);
    inject(SIM_CRASH, SIM_NODE + 1, SIM_NOWHERE);
    sim_run(sim, 310000);
    ck_assert_int_eq(heard.looks, 3); /* server02 can't say */
    tear_down();
}

/* Its probes are well, so nothing else says that a move would end on hold. */
TEST(a_look_that_can_not_say_is_told_once_and_when_it_can_again)
{
    normal();
    inject(SIM_HANG, SIM_NODE + 1, SIM_NOWHERE);
    sim_run(sim, 30000);
    ck_has(" probe: status no → unsure: ");
    ck_assert_ptr_null(strstr(strstr(sim->trace, "status") + 1, "status"));
    inject(SIM_RECOVER, SIM_NODE + 1, SIM_NOWHERE);
    sim_run(sim, 60000);
    ck_has(" probe: status unsure → no: service is stopped; address is stopped");
    tear_down();
}

TEST(each_observation_is_news_with_the_health_it_made)
{
    memset(&heard, 0, sizeof heard);
    set_up();
    sim->on_trace = listen;
    running(0);
    start();
    sim_run(sim, 10000);
    ck_assert_int_ge(heard.news, 20); /* ssh twice and smtp once a second, once settled */
    ck_assert_int_eq(heard.odd, 0);
    tear_down();
}

TEST(the_journal_gets_each_change_of_a_probe_and_a_sample_every_ten_seconds)
{
    set_up();
    sim->on_trace = listen;
    running(0);
    start();
    sim_run(sim, 13000);
    heard.probes = 0;
    sim_run(sim, 73000);
    ck_assert_int_eq(heard.probes, 3 * 6); /* ssh on two nodes, and smtp */
    inject(SIM_CRASH, SIM_NODE + 1, SIM_NOWHERE);
    sim_run(sim, 79000);
    ck_assert_int_eq(heard.probes, 3 * 6 + 1);
    tear_down();
}

TEST(the_same_story_gives_the_same_trace)
{
    char *first;

    normal();
    inject(SIM_CRASH, SIM_NODE, SIM_NOWHERE);
    sim_run(sim, 60000);
    first = strdup(sim->trace);
    tear_down();
    normal();
    inject(SIM_CRASH, SIM_NODE, SIM_NOWHERE);
    sim_run(sim, 60000);
    ck_assert_str_eq(sim->trace, first);
    free(first);
    tear_down();
}

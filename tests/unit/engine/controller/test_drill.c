/* Drills in a simulated world: what they cost the clients, when they are refused, where the service
 * is when they fail, and the ones that are planned. */
#include "engine/controller/controller.h"
#include "engine/group/memory.h"
#include "engine/shadow/shadow.h"
#include "fixtures/simulated/modules.h"
#include "sim/world/sim.h"
#include "unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ACTS                                                                                       \
    "local function asks(thing) return function(node)\n"                                           \
    "  return node:exec { command = { 'ask', thing }, asks = thing .. '.up' } end end\n"           \
    "return policy { defaults = false, settle = 1, resources = require('address').floating(),\n"   \
    "  health = function(node) return node.disk.ok, node.disk.detail end,\n"                       \
    "  checks = { check { name = 'fan', title = 'the fan turns', run = asks 'fan' } },\n"          \
    "  probes = { disk = probe.custom { every = 1, fall = 1, rise = 1, run = asks 'disk' },\n"

static const char seen[] =
    ACTS "clients = probe.tcp { port = 25, via = 'floating', on = 'active' } } }\n";
static const char unseen[] = ACTS "} }\n";

static struct sim *sim;
static struct world *shadow;
static struct controller *controller;
static struct site site;
static struct group_memory memory;
static const char *lua;
static char story[4096];
static struct baton_error error;

static void on_news(void *arg, const struct controller *from, const struct group_record *news)
{
    size_t used = strlen(story);

    (void)arg;
    (void)from;
    if (group_record_is_notice(news) &&
        (news->notice == GROUP_NOTICE_DRILLED || news->notice == GROUP_NOTICE_DRILL_FAILED)) {
        snprintf(
            story + used, sizeof story - used, "[%s] %s\n", group_notice_name(news->notice),
            news->text);
    }
}

/* The journal. */
static void on_told(void *arg, const struct sim_trace *told)
{
    struct world *world = sim_instance_world(sim, SIM_CONTROLLER);
    int i;

    (void)arg;
    for (i = 0; told->kind == SIM_TRACE_RECORD && i < told->n_records; i++) {
        group_memory_take(&memory, &told->record[i], world->ops->wall_ms(world));
    }
}

static void set_up(void)
{
    sim = sim_new(1);
    sim_add_node(sim, "server01", "10.9.0.1");
    sim_add_node(sim, "server02", "10.9.0.2");
    sim_add_address(sim, "10.9.0.100", false);
    sim_moves_with_baton(sim, "address");
    sim_serves_at_start(sim, 0);
    sim->on_trace = on_told;
    memset(&site, 0, sizeof site);
    site.group = "mail";
    site.floating = "10.9.0.100/24";
    site.interface = "eth0";
    site.n_nodes = 2;
    site.node[0] = (struct site_node){"server01", "10.9.0.1", "ssh", 1, NULL, 0, 0};
    site.node[1] = (struct site_node){"server02", "10.9.0.2", "ssh", 2, NULL, 0, 0};
    group_memory_init(&memory);
    story[0] = '\0';
    lua = seen;
    shadow = NULL;
    memset(&error, 0, sizeof error);
}

static int64_t wall_ms(void)
{
    struct world *world = sim_instance_world(sim, SIM_CONTROLLER);

    return world->ops->wall_ms(world);
}

static void start(void)
{
    struct controller_setup setup = {

        .world = shadow != NULL ? shadow : sim_instance_world(sim, SIM_CONTROLLER),
        .shadow = shadow != NULL,
        .ready_every_ms = 10000,
        .news = on_news,
    };
    struct policy_source source = {
        .file = "test.lua", .text = lua, .len = strlen(lua), .read = modules_read};

    setup.memory = memory;
    policy_new(&source, &site, NULL, setup.world, &setup.policy, &error);
    ck_assert_msg(setup.policy != NULL, "%s", error.text);
    controller = controller_new(&setup);
}

static void pass(int64_t ms)
{
    sim_run(sim, sim->now_ms + ms);
}

static void stop(void)
{
    sim_kill(sim, SIM_CONTROLLER, true);
    controller_free(controller);
    controller = NULL;
}

static void tear_down(void)
{
    controller_free(controller);
    controller = NULL;
    shadow_free(shadow);
    pass(1000);
    sim_free(sim);
}

static enum baton_err drill(void)
{
    return controller_command(
        controller, GROUP_CMD_DRILL, GROUP_NOBODY, false, "test", "monthly", &error);
}

static void refused(const char *why)
{
    ck_assert_int_eq(drill(), BATON_REFUSED);
    ck_assert_msg(strstr(error.text, why) != NULL, "%s", error.text);
}

static void tells(const char *wanted)
{
    ck_assert_msg(strstr(story, wanted) != NULL, "told was:\n%s", story);
    story[0] = '\0';
}

static int owner(void)
{
    return controller_group(controller)->owner;
}

static const struct group_drills *kept(void)
{
    return &controller_drill(controller)->kept;
}

/* ------------------------------------------------------------------------------------------- */

FIXTURE(.set_up = set_up, .tear_down = tear_down)

TEST(it_moves_there_and_back_and_says_what_the_clients_saw)
{
    const struct controller_drill *says;
    int64_t truth_ms;
    int i;

    start();
    pass(30000);
    sim_account_from(sim);
    ck_assert_msg(drill() == BATON_OK, "%s", error.text);
    pass(2000);
    ck_assert_int_eq(owner(), 1);
    says = controller_drill(controller);
    pass(20000);
    ck_assert_int_eq(owner(), 0);
    ck_assert_int_eq(says->phase, CONTROLLER_DRILL_NONE);
    tells("[drilled] server02 and back: clients had no answer for ");
    sim_account(sim);
    truth_ms = sim->count.outage_longest_ms;
    ck_assert_int_gt(truth_ms, 0);
    for (i = 0; i < 2; i++) { /* one connection each 25 ms */
        ck_assert_int_ge(kept()->outage_ms[i], truth_ms);
        ck_assert_int_le(kept()->outage_ms[i], truth_ms + 60);
    }
    ck_assert(kept()->done && !kept()->open);
    ck_assert_int_eq(controller_group(controller)->n_moves, 0); /* none was unplanned */
}

TEST(without_a_port_on_the_floating_address_it_says_only_how_long_it_took)
{
    lua = unseen;
    start();
    pass(30000);
    ck_assert_int_eq(drill(), BATON_OK);
    pass(20000);
    tells("what clients saw is not known: no probe of the policy asks the floating address");
    ck_assert_int_eq(kept()->outage_ms[0], -1);
    ck_assert(kept()->done);
}

TEST(it_is_refused_where_a_move_would_be)
{
    start();
    pass(10);
    refused("Baton is still starting");
    pass(30000);
    controller_command(controller, GROUP_CMD_PAUSE, GROUP_NOBODY, false, "test", "disks", &error);
    refused("disks");
    controller_command(controller, GROUP_CMD_RESUME, GROUP_NOBODY, false, "test", NULL, &error);
    pass(10000);
    sim_thing(&sim->node[1], "disk")->up = false;
    pass(2000);
    refused("no standby is healthy for a drill: server02 is not healthy");
    sim_thing(&sim->node[1], "disk")->up = true;
    pass(2000);
    sim_thing(&sim->node[1], "fan")->up = false;
    pass(30000);
    refused("not ready for a move: server02: the fan turns");
    sim_thing(&sim->node[1], "fan")->up = true;
    pass(30000);
    ck_assert_msg(drill() == BATON_OK, "%s", error.text);
    refused("under way");
    pass(2000);
    refused("under way"); /* between the moves */
    pass(20000);
    tells("[drilled]");
}

static void start_with_fence(const char *kind)
{
    static struct world_pair attribute = {"kind", NULL};
    static const struct site_element fence = {
        .tag = "fence", .file = "baton.xml", .line = 1, .n_attributes = 1, .attribute = &attribute};

    attribute.value = kind;
    site.n_fences = 1;
    site.fence = &fence;
    start();
    pass(30000);
}

static enum baton_err drill_fence(int node)
{
    return controller_command(controller, GROUP_CMD_FENCE_DRILL, node, false, "test", NULL, &error);
}

TEST(a_fence_drill_warns_of_the_active_node_and_fences_no_other)
{
    char warning[CONTROLLER_WARNING_MAX];

    start_with_fence("hook");
    ck_assert_msg(
        controller_preview_fence_drill(controller, warning, &error) == BATON_OK, "%s", error.text);
    ck_assert_ptr_nonnull(strstr(warning, "the active node server01 will be SWITCHED OFF"));
    ck_assert_int_eq(drill_fence(1), BATON_REFUSED);
    ck_assert_ptr_nonnull(strstr(error.text, "that is server01 now"));
    sim_thing(&sim->node[1], "disk")->up = false;
    pass(2000);
    ck_assert_int_eq(controller_preview_fence_drill(controller, warning, &error), BATON_REFUSED);
    ck_assert_int_eq(drill_fence(0), BATON_REFUSED);
    ck_assert_ptr_nonnull(strstr(error.text, "no standby is healthy"));
    ck_assert(sim->node[0].on);
}

TEST(a_fence_drill_fails_if_the_node_never_boots)
{
    start_with_fence("hook");
    ck_assert_msg(drill_fence(0) == BATON_OK, "%s", error.text);
    pass(1000000);
    tells("was not moved back to server01: it has not reported a new boot ID");
    ck_assert_int_eq(owner(), 1);
}

TEST(a_shadow_makes_none)
{
    shadow = shadow_new(sim_instance_world(sim, SIM_CONTROLLER));
    start();
    pass(30000);
    refused("shadow");
    ck_assert_int_eq(
        controller_plan_drill(controller, wall_ms() + 60000, "test", NULL, &error), BATON_REFUSED);
}

TEST(what_can_not_go_back_stays_where_it_serves)
{
    start();
    pass(30000);
    ck_assert_int_eq(drill(), BATON_OK);
    pass(1500);
    sim_thing(&sim->node[0], "disk")->up = false;
    pass(300000);
    tells("[drill-failed] the service is on server02, and was not moved back to server01: it is "
          "not healthy");
    ck_assert_int_eq(owner(), 1);
    ck_assert(!kept()->done);
}

TEST(a_pause_between_the_moves_keeps_it_there)
{
    start();
    pass(30000);
    ck_assert_int_eq(drill(), BATON_OK);
    pass(1500);
    controller_command(controller, GROUP_CMD_PAUSE, GROUP_NOBODY, false, "test", NULL, &error);
    pass(1000);
    tells("[drill-failed] the service is on server02, and was not moved back to server01: the "
          "group was");
    ck_assert_int_eq(owner(), 1);
}

TEST(a_veto_ends_it_before_anything_moves)
{
    sim->veto = true;
    start();
    pass(30000);
    ck_assert_int_eq(drill(), BATON_OK);
    pass(10000);
    tells("[drill-failed] move to server02 cancelled: ");
    ck_assert_int_eq(owner(), 0);
}

/* ---- Planned --------------------------------------------------------------------------------- */

static void plan(int64_t in_ms)
{
    ck_assert_msg(
        controller_plan_drill(controller, wall_ms() + in_ms, "test", "monthly", &error) == BATON_OK,
        "%s", error.text);
}

TEST(one_that_is_planned_is_made_at_its_time)
{
    start();
    pass(30000);
    plan(7200000);
    ck_assert_int_eq(
        controller_plan_drill(controller, wall_ms() + 1000000, "test", NULL, &error),
        BATON_REFUSED);
    pass(7190000);
    ck_assert_int_eq(owner(), 0);
    ck_assert_int_ne(kept()->at_ms, 0);
    pass(12000);
    ck_assert_int_eq(owner(), 1);
    pass(20000);
    tells("[drilled]");
    ck_assert_int_eq(kept()->at_ms, 0);
}

TEST(a_restart_does_not_forget_it)
{
    start();
    pass(30000);
    plan(600000);
    pass(1000);
    stop();
    pass(60000);
    start();
    ck_assert_str_eq(kept()->why, "by test: monthly");
    pass(560000);
    tells("[drilled]");
    stop();
    start();
    ck_assert(kept()->done && kept()->last_ms > 0 && kept()->outage_ms[0] > 0);
}

TEST(one_that_was_missed_is_not_made_later)
{
    start();
    pass(30000);
    plan(60000);
    pass(1000);
    stop();
    pass(600000);
    start();
    pass(30000);
    tells("[drill-failed] not made: batond did not run at ");
    ck_assert_int_eq(owner(), 0);
    ck_assert_int_eq(kept()->at_ms, 0);
}

TEST(one_that_is_refused_at_its_time_says_why)
{
    start();
    pass(30000);
    plan(60000);
    sim_thing(&sim->node[1], "disk")->up = false;
    pass(90000);
    tells("[drill-failed] not made: no standby is healthy");
}

TEST(one_that_is_taken_back_is_not_made)
{
    start();
    pass(30000);
    ck_assert_int_eq(controller_cancel_drill(controller, "test", NULL, &error), BATON_REFUSED);
    plan(60000);
    ck_assert_int_eq(controller_cancel_drill(controller, "test", NULL, &error), BATON_OK);
    pass(120000);
    ck_assert_str_eq(story, "");
    ck_assert_int_eq(owner(), 0);
    ck_assert_int_eq(
        controller_plan_drill(controller, wall_ms() - 1, "test", NULL, &error), BATON_INVALID);
}

TEST(one_that_a_restart_cut_off_is_not_gone_on_with)
{
    start();
    pass(30000);
    ck_assert_int_eq(drill(), BATON_OK);
    pass(2000);
    stop();
    start();
    pass(30000);
    tells("[drill-failed] batond ended while it was under way; server02 has the baton");
    ck_assert_int_eq(owner(), 1);
}

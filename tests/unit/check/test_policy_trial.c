/* Tests the exploration that checks a policy before it is used. */
#include "check/policy_trial.h"
#include "fixtures/simulated/site_resources.h"
#include "unit.h"

static void ignore_finding(void *arg, const char *file, int line, const char *text)
{
    (void)arg, (void)file, (void)line, (void)text;
}

/* The site as seen on server02: server02 is local and the other nodes are peers. */
TEST(peer_configuration_is_explored_in_peer_mode)
{
    static const struct world_pair unit[] = {{"name", "redis-server"}, {"port", "6379"}};
    const struct config_peers peers = {.times = lease_times_default(), .guardian = true};
    const struct policy_limits limits = {0};
    struct site site = {
        .group = "cache",
        .self = "server02",
        .floating = "10.9.0.100/24",
        .interface = "eth0",
        .n_nodes = 3,
        .node =
            {{"server01", "10.9.0.1", "peer", 1, NULL, 0, 0},
             {"server02", "10.9.0.2", "local", 2, NULL, 0, 0},
             {"server03", "10.9.0.3", "peer", 3, NULL, 0, 0}},
    };
    struct policy_trial_setup setup = {
        .faults = 1,
        .time_ms = 1000,
        .found = ignore_finding,
    };
    struct baton_error error = {0};
    struct policy_trial rehearsal;

    site_resources_set(&site, "unit", unit, 2);
    ck_assert_int_eq(
        simulation_load_policy(
            SOURCE_DIR "/policies/default.lua", SOURCE_DIR "/lua", &limits, &site,
            &setup.simulation, &error),
        BATON_OK);
    simulation_enable_peers(setup.simulation, &peers);
    ck_assert_msg(policy_trial_run(&setup, &rehearsal, &error) == BATON_OK, "%s", error.text);
    ck_assert(rehearsal.explored);
    ck_assert_msg(policy_trial_error(&rehearsal, &error) == BATON_OK, "%s", error.text);
    policy_trial_fini(&rehearsal);
    simulation_free(setup.simulation);
}

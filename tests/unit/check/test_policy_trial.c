/* The exploration of a policy before it is trusted. */
#include "check/policy_trial.h"
#include "fixtures/simulated/site_resources.h"
#include "unit.h"

static void ignore(void *arg, const char *file, int line, const char *text)
{
    (void)arg, (void)file, (void)line, (void)text;
}

/* As the configuration says it on server02: that one is here, and the others have a Baton each. */
TEST(where_every_node_has_a_baton_it_is_explored_so)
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
    const struct rehearsal_setup setup = {
        .file = SOURCE_DIR "/policies/default.lua",
        .lua_directory = SOURCE_DIR "/lua",
        .limits = &limits,
        .site = &site,
        .peers = &peers,
        .time_ms = 1000,
        .found = ignore,
    };
    struct baton_error error = {0};
    struct policy_trial rehearsal;

    site_resources_set(&site, "unit", unit, 2);
    ck_assert_msg(policy_trial_run(&setup, &rehearsal, &error) == BATON_OK, "%s", error.text);
    ck_assert(rehearsal.explored);
    ck_assert_msg(policy_trial_verdict(&rehearsal, &error) == BATON_OK, "%s", error.text);
    policy_trial_fini(&rehearsal);
}

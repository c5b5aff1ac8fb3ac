/* Tests the readiness check that reports whether a group's current policy has been explored. */
#include "check/last_exploration.h"
#include "check/loader.h"
#include "check/policy_trial.h"
#include "check/readiness_facts.h"
#include "fixtures/temporary.h"
#include "unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define EXPLORED_MS ((int64_t)1767225600000)

static char state[64];
static struct site site;
static struct policy *policy;
static struct readiness_fact_result result;

static void set_up(void)
{
    struct loader_options want = {
        .file = SOURCE_DIR "/tests/unit/fixtures/preflight.lua",
        .lua_directory = SOURCE_DIR "/lua",
        .site = &site,
        .world = loader_stub_world(),
    };
    struct baton_error error = {0};

    site = (struct site){.group = "mail", .n_nodes = 2};
    site.node[0] = (struct site_node){"server01", "10.9.0.1", "ssh", 1, NULL, 0, 0};
    site.node[1] = (struct site_node){"server02", "10.9.0.2", "ssh", 2, NULL, 0, 0};
    ck_assert_msg(loader_load_policy(&want, &policy, &error) == BATON_OK, "%s", error.text);
    snprintf(state, sizeof state, "%s/baton-facts-XXXXXX", temporary());
    ck_assert_ptr_nonnull(mkdtemp(state));
}

static void tear_down(void)
{
    char path[96];

    snprintf(path, sizeof path, "%s/explored/mail.json", state);
    unlink(path);
    snprintf(path, sizeof path, "%s/explored", state);
    rmdir(path);
    rmdir(state);
    policy_free(policy);
}

static void write_exploration(uint64_t digest)
{
    struct explored explored = {
        .digest = digest, .wall_ms = EXPLORED_MS, .complete = true, .faults = 2, .runs = 900};
    struct baton_error error = {0};

    ck_assert_msg(
        last_exploration_save(state, "mail", &explored, &error) == BATON_OK, "%s", error.text);
}

static void assert_fact(int64_t read_ms, enum group_outcome outcome, const char *detail)
{
    memset(&result, 0, sizeof result);
    readiness_check_explored(state, "baton.xml", policy, &site, read_ms, &result);
    ck_assert_str_eq(result.detail, detail);
    ck_assert_int_eq(result.outcome, outcome);
}

FIXTURE(.set_up = set_up, .tear_down = tear_down)

TEST(unchanged_explored_policy_passes)
{
    write_exploration(policy_trial_hash(policy, &site));
    assert_fact(
        EXPLORED_MS - 1, GROUP_OK, "simulation dated 2026-01-01: 900 runs, up to 2 faults at once");
    assert_fact(
        EXPLORED_MS + 1, GROUP_OK, "simulation dated 2026-01-01: 900 runs, up to 2 faults at once");
}

TEST(policy_changed_since_exploration_fails)
{
    write_exploration(policy_trial_hash(policy, &site) + 1);
    assert_fact(
        EXPLORED_MS + 1, GROUP_FAIL,
        "the policy or the group has changed since baton explore last ran, on 2026-01-01");
}

TEST(policy_explored_but_not_reloaded_fails)
{
    write_exploration(policy_trial_hash(policy, &site) + 1);
    assert_fact(
        EXPLORED_MS - 1, GROUP_FAIL,
        "batond runs an older policy or group than baton explore tested on 2026-01-01: run baton "
        "reload");
}

/* What no node can say of a group: was its policy explored? */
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
static struct readiness_word word;

static void up(void)
{
    struct loader_want want = {
        .file = SOURCE_DIR "/tests/unit/fixtures/preflight.lua",
        .lua_directory = SOURCE_DIR "/lua",
        .site = &site,
        .world = loader_world(),
    };
    struct baton_error error = {0};

    site = (struct site){.group = "mail", .n_nodes = 2};
    site.node[0] = (struct site_node){"server01", "10.9.0.1", "ssh", 1, NULL, 0, 0};
    site.node[1] = (struct site_node){"server02", "10.9.0.2", "ssh", 2, NULL, 0, 0};
    ck_assert_msg(loader_policy(&want, &policy, &error) == BATON_OK, "%s", error.text);
    snprintf(state, sizeof state, "%s/baton-facts-XXXXXX", temporary());
    ck_assert_ptr_nonnull(mkdtemp(state));
}

static void down(void)
{
    char path[96];

    snprintf(path, sizeof path, "%s/explored/mail.json", state);
    unlink(path);
    snprintf(path, sizeof path, "%s/explored", state);
    rmdir(path);
    rmdir(state);
    policy_free(policy);
}

static void keep(uint64_t digest)
{
    struct explored explored = {
        .digest = digest, .wall_ms = EXPLORED_MS, .complete = true, .faults = 2, .runs = 900};
    struct baton_error error = {0};

    ck_assert_msg(
        last_exploration_write(state, "mail", &explored, &error) == BATON_OK, "%s", error.text);
}

static void says(int64_t read_ms, enum group_outcome outcome, const char *detail)
{
    memset(&word, 0, sizeof word);
    readiness_facts_explored(state, "baton.xml", policy, &site, read_ms, &word);
    ck_assert_str_eq(word.detail, detail);
    ck_assert_int_eq(word.outcome, outcome);
}

FIXTURE(.set_up = up, .tear_down = down)

TEST(explored_as_it_is)
{
    keep(policy_trial_digest(policy, &site));
    says(EXPLORED_MS - 1, GROUP_OK, "on 2026-01-01, 900 runs, up to 2 faults at once");
    says(EXPLORED_MS + 1, GROUP_OK, "on 2026-01-01, 900 runs, up to 2 faults at once");
}

TEST(changed_since_it_was_explored)
{
    keep(policy_trial_digest(policy, &site) + 1);
    says(
        EXPLORED_MS + 1, GROUP_FAIL,
        "policy or group have changed since they were explored on 2026-01-01");
}

TEST(changed_and_explored_but_not_reloaded)
{
    keep(policy_trial_digest(policy, &site) + 1);
    says(
        EXPLORED_MS - 1, GROUP_FAIL,
        "what was explored on 2026-01-01 is not what batond runs: baton reload reads it anew");
}

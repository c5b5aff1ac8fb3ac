/* Tests the cache of policy verdicts. A verdict is re-evaluated only if a value that it read has
 * changed, if policy code has run that may have changed its variables, or if it used a volatile
 * value such as the time. The tests count the entries into Lua. */
#include "engine/policy/host.h"
#include "fixtures/simulated/policy_fake.h"
#include "unit.h"

#include <stdio.h>
#include <string.h>

static struct policy_verdict verdict;

static int64_t count_lua_entries(void)
{
    return policy_get_usage(fake_policy).entries;
}

/* Evaluates the health of `node` into `verdict`. Returns the number of entries into Lua. */
static int evaluate_health(int node)
{
    int64_t before = count_lua_entries();

    ck_assert_msg(
        policy_evaluate_health(fake_policy, node, &verdict, &fake_error) == BATON_OK, "%s",
        fake_error.text);
    return (int)(count_lua_entries() - before);
}

static int evaluate_guard(int node)
{
    int64_t before = count_lua_entries();

    ck_assert_msg(
        policy_evaluate_guard(fake_policy, 0, node, &verdict, &fake_error) == BATON_OK, "%s",
        fake_error.text);
    return (int)(count_lua_entries() - before);
}

static int evaluate_remediation(int node)
{
    int64_t before = count_lua_entries();

    ck_assert_msg(
        policy_evaluate_remediation(fake_policy, 0, node, &verdict, &fake_error) == BATON_OK, "%s",
        fake_error.text);
    return (int)(count_lua_entries() - before);
}

/* Loads a policy with one guard from Standby to FailingOver. */
static void load_guard(const char *function)
{
    char keys[1024];

    snprintf(
        keys, sizeof keys,
        "probes = { smtp = probe.smtp { } },\n"
        "transitions = { { from = 'Standby', to = 'FailingOver', when = %s } }",
        function);
    fake_load(fake_make_policy(keys));
}

FIXTURE(.set_up = fake_start, .tear_down = fake_stop)

TEST(verdict_is_cached_while_its_inputs_are_unchanged)
{
    fake_load(fake_make_policy("probes = { smtp = probe.smtp { } },\n"
                               "health = function(node) return node.smtp.ok, 'as smtp says' end"));
    fake_set_probe(0, 0, GROUP_OK, 2, "fine");
    ck_assert_int_eq(evaluate_health(0), 1);
    ck_assert_int_eq(evaluate_health(0), 0);
    ck_assert_int_eq(verdict.answer, GROUP_YES);
    ck_assert_str_eq(verdict.why, "as smtp says");
    fake_set_probe(0, 0, GROUP_OK, 3, "as fine as before");
    ck_assert_int_eq(evaluate_health(0), 0); /* health read neither `run` nor `detail` */
    fake_set_probe(0, 0, GROUP_FAIL, 3, "refused");
    ck_assert_int_eq(evaluate_health(0), 1);
    ck_assert_int_eq(verdict.answer, GROUP_NO);
}

TEST(verdicts_are_cached_per_node)
{
    fake_load(fake_make_policy("probes = { smtp = probe.smtp { } },\n"
                               "health = function(node) return node.smtp.ok, node.name end"));
    fake_set_probe(0, 0, GROUP_OK, 2, "");
    fake_set_probe(1, 0, GROUP_FAIL, 3, "");
    ck_assert_int_eq(evaluate_health(0), 1);
    ck_assert_int_eq(evaluate_health(1), 1);
    ck_assert_int_eq(evaluate_health(0), 0);
    ck_assert_str_eq(verdict.why, "server01");
    ck_assert_int_eq(evaluate_health(1), 0);
    ck_assert_str_eq(verdict.why, "server02");
    ck_assert_int_eq(verdict.answer, GROUP_NO);
}

TEST(the_probes_that_have_failed_are_named)
{
    fake_load(
        fake_make_policy("probes = { smtp = probe.smtp { }, imap = probe.imap { } },\n"
                         "health = function(node)\n"
                         "    return true, 'failed: ' .. table.concat(node.failed_probes, ' ')\n"
                         "end"));
    fake_set_probe(0, 0, GROUP_OK, 2, "");
    ck_assert_int_eq(evaluate_health(0), 1);
    ck_assert_str_eq(verdict.why, "failed: ");
    fake_set_probe(0, 1, GROUP_FAIL, 3, "");
    ck_assert_int_eq(evaluate_health(0), 1);
    ck_assert_str_eq(verdict.why, "failed: smtp");
    fake_set_probe(0, 0, GROUP_FAIL, 3, "");
    ck_assert_int_eq(evaluate_health(0), 1);
    ck_assert_str_eq(verdict.why, "failed: imap smtp");
    fake_set_probe(0, 0, GROUP_FAIL, 4, "");
    ck_assert_int_eq(evaluate_health(0), 0);
    fake_group->node[0].health.probe[1].resting = true;
    ck_assert_int_eq(evaluate_health(0), 1);
    ck_assert_str_eq(verdict.why, "failed: imap");
}

TEST(failed_probes_is_read_only)
{
    load_guard("function(node) table.insert(node.failed_probes, 'x') return true end");
    ck_assert_int_eq(
        policy_evaluate_guard(fake_policy, 0, 0, &verdict, &fake_error), BATON_INVALID);
    ck_assert_ptr_nonnull(strstr(fake_error.text, "read-only"));
}

/* The host builds the reason "smtp failed 3/3: refused" from fields that `health` did not read. */
TEST(generated_reason_follows_the_probe_details)
{
    fake_load(fake_make_policy("probes = { smtp = probe.smtp { } },\n"
                               "health = function(node) return node.smtp.ok end"));
    fake_set_probe(0, 0, GROUP_FAIL, 3, "refused");
    ck_assert_int_eq(evaluate_health(0), 1);
    ck_assert_str_eq(verdict.why, "smtp failed 3/3: refused");
    ck_assert_int_eq(evaluate_health(0), 0);
    fake_set_probe(0, 0, GROUP_FAIL, 3, "no answer");
    ck_assert_int_eq(evaluate_health(0), 1);
    ck_assert_str_eq(verdict.why, "smtp failed 3/3: no answer");
}

/* The fields that a policy can read. A change of any of them must invalidate the cache. */
static const char *const fields[] = {
    "node.smtp.ok",      "node.smtp.failed",  "node.smtp.unknown", "node.smtp.status",
    "node.smtp.latency", "node.smtp.value",   "node.smtp.detail",  "node.smtp.run",
    "node.smtp.last",    "node.smtp.resting", "node.state",        "node.state_why",
    "node.healthy",      "node.health_why",   "node.running",      "node.status_why",
    "node.clear",        "node.owns_group",   "group.active_node", "group.epoch",
    "group.paused",      "#group.moves"};

TEST_EACH(a_change_of_any_field_is_noticed, COUNT(fields))
{
    const char *field = fields[_i];
    char function[128];
    struct group_health *health;
    struct group_node *node;

    snprintf(function, sizeof function, "function(node, group) return %s == nil end", field);
    load_guard(function);
    evaluate_guard(1);
    ck_assert_msg(evaluate_guard(1) == 0, "%s: re-evaluated without a change", field);
    node = &fake_group->node[1];
    health = &node->health.probe[0];
    health->status = health->last = GROUP_OK;
    health->latency_us = 7;
    health->value = 0.5;
    health->measured_ms = 1;
    health->run = 2;
    snprintf(health->detail, sizeof health->detail, "fine");
    node->fsm.state = FSM_STANDBY;
    snprintf(node->fsm.why, sizeof node->fsm.why, "fit");
    node->health.ok = node->status.running = GROUP_YES;
    snprintf(node->health.why, sizeof node->health.why, "fit");
    snprintf(node->status.why, sizeof node->status.why, "seen");
    node->status.belief = GROUP_CLEAR;
    fake_group->owner = 1;
    fake_group->epoch = 3;
    fake_group->wanted = GROUP_WANT_PAUSED;
    fake_group->n_moves = 1;
    ck_assert_msg(evaluate_guard(1) == 1, "%s: its change was not noticed", field);
}

static const char *const ages[] = {
    "node.health_for", "node.state_for", "node.smtp.since_for", "node.smtp.seen_for"};

TEST_EACH(age_is_cached_until_the_clock_advances, COUNT(ages))
{
    char function[128];

    snprintf(function, sizeof function, "function(node) return %s > 5 end", ages[_i]);
    load_guard(function);
    fake_group->node[0].health.probe[0].seen_ms = 1;
    ck_assert_int_eq(evaluate_guard(0), 1);
    ck_assert_int_eq(verdict.answer, GROUP_NO);
    ck_assert_int_eq(evaluate_guard(0), 0);
    fake_group->now_ms += 10000;
    ck_assert_int_eq(evaluate_guard(0), 1);
    ck_assert_int_eq(verdict.answer, GROUP_YES);
}

TEST(reevaluation_time_is_relative_to_now)
{
    load_guard("function() return false, 'later', 5 end");
    ck_assert_int_eq(evaluate_guard(0), 1);
    ck_assert_int_eq(verdict.again_ms, fake_group->now_ms + 5000);
    fake_group->now_ms += 1000;
    ck_assert_int_eq(evaluate_guard(0), 1);
    ck_assert_int_eq(verdict.again_ms, fake_group->now_ms + 5000);
}

TEST(guard_with_a_deadline_is_reevaluated_then_and_once_a_second)
{
    load_guard("function(node) return node.health_for >= 1.5, 'soon', 1.5 - node.health_for end");
    fake_group->node[0].health.since_ms = fake_group->now_ms;
    ck_assert_int_eq(evaluate_guard(0), 1);
    fake_group->now_ms += 999;
    ck_assert_int_eq(evaluate_guard(0), 0);
    fake_group->now_ms += 1;
    ck_assert_int_eq(evaluate_guard(0), 1);
    fake_group->now_ms += 499;
    ck_assert_int_eq(evaluate_guard(0), 0);
    fake_group->now_ms += 1;
    ck_assert_int_eq(evaluate_guard(0), 1);
    ck_assert_int_eq(verdict.answer, GROUP_YES);
    fake_group->node[0].health.since_ms = fake_group->now_ms; /* resets the age */
    ck_assert_int_eq(evaluate_guard(0), 1);
    ck_assert_int_eq(verdict.answer, GROUP_NO);
}

static const char *const never[] = {"now()", "wall()", "random()", "log('x')"};

TEST_EACH(verdict_that_uses_time_random_or_log_is_not_cached, COUNT(never))
{
    char function[128];

    snprintf(function, sizeof function, "function() return %s == 0, 'so' end", never[_i]);
    load_guard(function);
    ck_assert_int_eq(evaluate_guard(0), 1);
    ck_assert_int_eq(evaluate_guard(0), 1);
}

static int64_t wall_clock_ms;

static int64_t read_wall_clock(struct world *world)
{
    (void)world;
    return wall_clock_ms;
}

TEST(time_window_is_cached_until_the_minute_changes)
{
    static struct world_ops ops;

    load_guard("within_hours { from = '00:01', to = '00:02', utc_offset = 0 }");
    ops = *fake_policy->world->ops;
    ops.wall_ms = read_wall_clock;
    fake_policy->world->ops = &ops;
    ck_assert_int_eq(evaluate_guard(0), 1);
    wall_clock_ms = 59999;
    ck_assert_int_eq(evaluate_guard(0), 0);
    ck_assert_int_eq(verdict.answer, GROUP_NO);
    wall_clock_ms = 60000;
    ck_assert_int_eq(evaluate_guard(0), 1);
    ck_assert_int_eq(verdict.answer, GROUP_YES);
    wall_clock_ms = 30000; /* The clock is set back. */
    ck_assert_int_eq(evaluate_guard(0), 1);
    ck_assert_int_eq(verdict.answer, GROUP_NO);
}

/* A policy whose custom probe changes a variable that `health` reads. */
#define SIDE_EFFECT_POLICY(pure)                                                                   \
    "local tired = false\n"                                                                        \
    "return policy {\n"                                                                            \
    "  extends = false, resources = { " FAKE_RESOURCE " },\n"                                      \
    "  probes = { mood = probe.custom { " pure "run = function()\n"                                \
    "    sleep(1) tired = true return true end } },\n"                                             \
    "  health = function() return not tired, 'mood' end }\n"

TEST(side_effect_of_a_task_invalidates_the_cache)
{
    fake_load(SIDE_EFFECT_POLICY(""));
    evaluate_health(0);
    ck_assert_int_eq(verdict.answer, GROUP_YES);
    fake_run_task(POLICY_PROBE, 0, 1, 5000);
    evaluate_health(0);
    ck_assert_int_eq(verdict.answer, GROUP_NO);
}

TEST(running_task_invalidates_the_cache)
{
    struct fake_end end = {0};
    struct policy_task *task;

    fake_load(SIDE_EFFECT_POLICY(""));
    evaluate_health(0);
    task = policy_start_task(
        fake_policy, POLICY_PROBE, 0, 1, fake.now_ms + 5000, fake_on_task_done, &end, &fake_error);
    ck_assert_ptr_nonnull(task);
    ck_assert_int_eq(evaluate_health(0), 1);
    ck_assert_int_eq(evaluate_health(0), 0);
    fake_run_until_idle();
    ck_assert_int_eq(evaluate_health(0), 1);
    ck_assert_int_eq(verdict.answer, GROUP_NO);
}

/* The probe is declared pure, so running it does not invalidate the cache. */
TEST(pure_task_keeps_the_cache_valid)
{
    fake_load(SIDE_EFFECT_POLICY("pure = true, "));
    evaluate_health(0);
    fake_run_task(POLICY_PROBE, 0, 1, 5000);
    ck_assert_int_eq(evaluate_health(0), 0);
    ck_assert_int_eq(verdict.answer, GROUP_YES);
}

TEST(pure_is_true_or_false)
{
    const char *text =
        fake_make_policy("probes = { a = probe.custom { run = function() end, pure = 'yes' } }");
    ck_assert_int_eq(fake_try_load(text, strlen(text), 0, 0), BATON_INVALID);
    ck_assert_msg(
        strstr(fake_error.text, "pure must be true or false, not a string") != NULL, "%s",
        fake_error.text);
}

TEST(remediation_verdict_is_cached)
{
    fake_load(fake_make_policy("probes = { smtp = probe.smtp { } },\n"
                               "remediation = { { run = nothing, when = function(node)\n"
                               "  return node.smtp.failed end } }"));
    fake_set_probe(0, 0, GROUP_FAIL, 3, "refused");
    ck_assert_int_eq(evaluate_remediation(0), 1);
    ck_assert_int_eq(evaluate_remediation(0), 0);
    ck_assert_int_eq(verdict.answer, GROUP_YES);
    fake_set_probe(0, 0, GROUP_OK, 3, "");
    ck_assert_int_eq(evaluate_remediation(0), 1);
    ck_assert_int_eq(verdict.answer, GROUP_NO);
}

TEST(an_error_is_cached_like_a_verdict)
{
    load_guard("function(node) return node.smtp.nosuch end");
    for (int i = 0; i < 2; i++) {
        int64_t before = count_lua_entries();

        ck_assert_int_eq(
            policy_evaluate_guard(fake_policy, 0, 0, &verdict, &fake_error), BATON_INVALID);
        ck_assert_int_eq(count_lua_entries() > before, i == 0);
    }
}

TEST(verdict_with_too_many_inputs_is_not_cached)
{
    char keys[4096] = "probes = { ";
    size_t len = strlen(keys);

    for (int i = 0; i < 20; i++) {
        len += (size_t)snprintf(
            keys + len, sizeof keys - len, "p%d = probe.tcp { port = %d }, ", i, i + 2);
    }
    snprintf(
        keys + len, sizeof keys - len,
        "}, health = function(node) for i = 0, 19 do local p = node['p' .. i]\n"
        "if p.ok and p.last and p.run and p.detail and p.value then end end return true end");
    fake_load(fake_make_policy(keys));
    for (int i = 0; i < 20; i++) {
        fake_set_probe(0, i, GROUP_OK, 3, "");
    }
    ck_assert_int_eq(evaluate_health(0), 1);
    ck_assert_int_eq(evaluate_health(0), 1);
}

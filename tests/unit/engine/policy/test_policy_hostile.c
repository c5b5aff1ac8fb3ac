/* Tests that the instruction budget and the memory cap contain hostile Lua code. */
#include "engine/policy/host.h"
#include "fixtures/simulated/policy_fake.h"
#include "unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Scripts that would loop forever, exhaust memory or evade error handling. Each runs as the policy
 * file, in `health`, in a task and in a branch of a task. */
static const struct {
    const char *name, *body;
    const char *words; /* expected in the error message */
} bombs[] = {
    {"endless loop", "while true do end", "budget"},
    {"endless loop under pcall", "pcall(function() while true do end end)", "budget"},
    {"endless pcall loop", "while true do pcall(function() while true do end end) end", "budget"},
    {"endless loop in a handler", "xpcall(error, function() while true do end end)", "budget"},
    {"endless error handler",
     "xpcall(function() local x; x() end, function(e) error(e) end) "
     "while true do end",
     "budget"},
    {"endless goto", "::a:: goto a", "budget"},
    {"endless metamethod",
     "local t = setmetatable({}, { __index = function(t, k) return t[k + 1] "
     "end }) pcall(function() return t[1] end) while true do end",
     "budget"},
    {"endless tail calls", "local function f() return f() end f()", "budget"},
    {"endless iterator", "for _ in function() return 1 end do end", "budget"},
    {"endless sort", "local t = {} for i = 1, 999 do t[i] = i end while true do table.sort(t) end",
     "budget"},
    {"a move without end", "table.move({}, 1, 1 << 50, 2)", "budget"},
    {"an insert without end",
     "table.insert(setmetatable({}, { __len = function() return 1 << 50 end }), 1, 1)",
     "__len metamethod"},
    {"a concat without end",
     "table.concat(setmetatable({}, { __len = function() return 1 << 50 end,"
     "__index = function() return '' end }))",
     "__len metamethod"},
    {"a pattern without end", "return (('a'):rep(5000)):find(('.-'):rep(30) .. 'b')", "budget"},
    {"a pattern without end in gsub", "return (('a'):rep(5000)):gsub(('a*'):rep(30) .. 'b', '')",
     "budget"},
    {"a pattern without end in gmatch",
     "for _ in (('a'):rep(5000)):gmatch(('a-'):rep(30) .. 'b') do end", "budget"},
    {"copies without end", "local s = ('x'):rep(500000) while true do local y = s .. 'y' end", ""},
    {"memory bomb", "local t = {} while true do t[#t + 1] = ('x'):rep(4000) .. #t end",
     "memory cap"},
    {"memory bomb under pcall",
     "pcall(function() local t = {} while true do t[#t + 1] = ('x'):rep(4000) .. #t end end) "
     "while true do end",
     "memory cap"},
    {"doubling string", "local s = 'x' while true do s = s .. s end", "memory cap"},
    {"string.rep", "local t = {} for i = 1, 99 do t[i] = ('x'):rep(1000000) .. i end",
     "memory cap"},
    {"big table", "local t = {} for i = 1, 1e9 do t[i] = i end", ""},
    {"deep recursion", "local function f() return 1 + f() end f()", ""},
    {"deep recursion under pcall", "local function f() pcall(f) return 1 + f() end f()", ""},
    {"deep nested pcall", "local function f() return pcall(f) end f() while true do end", ""},
    {"deep metatables",
     "local t = {} for i = 1, 3000 do t = setmetatable({}, { __index = t }) end "
     "local _ = t.x while true do end",
     ""},
    {"gsub recursion", "local function f() return (('x'):gsub('x', f)) end f()", "overflow"},
    {"tostring recursion",
     "local t t = setmetatable({}, { __tostring = function() return tostring(t) end }) "
     "tostring(t)",
     "overflow"},
    {"error object that throws",
     "error(setmetatable({}, { __tostring = function() error 'x' end }))",
     "with a table instead of a text"},
    {"error object under error", "error(setmetatable({}, { __index = error }))",
     "with a table instead of a text"},
    {"huge format", "return ('%99.99f'):format(1e308) .. ('%s'):rep(100000):format(1)", "no value"},
    {"huge error text", "error(('x'):rep(900000))", "xxxx"},
    {"unpack without end", "return table.unpack({}, 1, 1e7)", ""},
};

/* Asserts that the error begins with a file and line of the policy, and has the expected text. */
static void check_error_text(int i, const char *where, const char *text)
{
    int line = 0;

    ck_assert_msg(
        (sscanf(text, "test.lua:%d:", &line) == 1 ||
         sscanf(text, "lua/prelude.lua:%d:", &line) == 1) &&
            line > 0,
        "%s %s: %s", bombs[i].name, where, text);
    ck_assert_msg(strstr(text, bombs[i].words) != NULL, "%s %s: %s", bombs[i].name, where, text);
}

FIXTURE(.set_up = fake_start, .tear_down = fake_stop)

TEST_EACH(hostile_code_is_stopped_at_load, COUNT(bombs))
{
    enum baton_err err = fake_try_load(bombs[_i].body, strlen(bombs[_i].body), 0, 0);

    ck_assert_msg(err == BATON_LIMIT || err == BATON_INVALID, "%s: %d", bombs[_i].name, err);
    ck_assert_ptr_null(fake_policy);
    check_error_text(_i, "at load", fake_error.text);
}

TEST_EACH(hostile_code_is_stopped_in_health, COUNT(bombs))
{
    struct policy_verdict verdict;
    char keys[1024];

    snprintf(
        keys, sizeof keys,
        "health = function(node) if node.name == 'server02' then return true end\n"
        "%s end",
        bombs[_i].body);
    fake_load(fake_make_policy(keys));
    for (int i = 0; i < 2; i++) {
        enum baton_err err = policy_evaluate_health(fake_policy, 0, &verdict, &fake_error);

        ck_assert_msg(err == BATON_LIMIT || err == BATON_INVALID, "%s: %d", bombs[_i].name, err);
        check_error_text(_i, i == 0 ? "in health" : "in health again", fake_error.text);
        /* The host still works after the error. */
        ck_assert_msg(
            policy_evaluate_health(fake_policy, 1, &verdict, &fake_error) == BATON_OK, "%s",
            fake_error.text);
        ck_assert_int_eq(verdict.answer, GROUP_YES);
    }
}

TEST_EACH(hostile_code_is_stopped_in_a_task, COUNT(bombs))
{
    struct fake_end end;
    char keys[1024];

    snprintf(
        keys, sizeof keys,
        "fence = fences { action { run = function(node)\n"
        "if node.name == 'server02' then return true end sleep(1)\n%s end } }",
        bombs[_i].body);
    fake_load(fake_make_policy(keys));
    end = fake_run_task(POLICY_FENCE, 0, 0, 10000);
    ck_assert_int_eq(end.result.outcome, GROUP_FAIL);
    if (strncmp(bombs[_i].body, "error(", 6) != 0) { /* error() is an ordinary failure */
        ck_assert_msg(end.result.broken, "%s: %s", bombs[_i].name, end.detail);
        check_error_text(_i, "in a task", end.detail);
    }
    ck_assert_int_eq(fake_run_task(POLICY_FENCE, 0, 1, 10000).result.outcome, GROUP_OK);
}

TEST_EACH(hostile_code_is_stopped_in_a_branch, COUNT(bombs))
{
    struct fake_end end;
    char keys[1024];

    snprintf(
        keys, sizeof keys,
        "fence = fences { action { run = function(node)\n"
        "if node.name == 'server02' then return true end\n"
        "pcall(parallel, function() sleep(1) end, function() deadline(5, function()\n"
        "%s end) end) while true do pcall(sleep, 1) end end } }",
        bombs[_i].body);
    fake_load(fake_make_policy(keys));
    end = fake_run_task(POLICY_FENCE, 0, 0, 10000);
    ck_assert_int_eq(end.result.outcome, GROUP_FAIL);
    ck_assert_int_eq(fake_count_requests(), 0);
    if (strcmp(bombs[_i].words, "budget") == 0 || strcmp(bombs[_i].words, "memory cap") == 0) {
        ck_assert_msg(end.result.broken, "%s: %s", bombs[_i].name, end.detail);
        check_error_text(_i, "in a branch", end.detail);
    }
    ck_assert_int_eq(fake_run_task(POLICY_FENCE, 0, 1, 10000).result.outcome, GROUP_OK);
}

/* ---- Other abuse ---------------------------------------------------------------------------- */

TEST(endless_module_hits_the_budget)
{
    const char *text = "require 'endless'";

    ck_assert_int_eq(fake_try_load(text, strlen(text), 0, 200000), BATON_LIMIT);
    ck_assert_msg(strncmp(fake_error.text, "endless.lua:2:", 14) == 0, "%s", fake_error.text);
}

/* Reading a field of a request must run no Lua code, which could free the fields already read. */
TEST(requests_are_plain_tables)
{
    struct fake_end end;

    fake_load(
        fake_make_policy("fence = fences { action { run = function()\n"
                         "return exec(setmetatable({ command = { 'ok' } }, { __index = error }))\n"
                         "end } }"));
    end = fake_run_task(POLICY_FENCE, 0, 0, 10000);
    ck_assert(end.result.broken);
    ck_assert_msg(strstr(end.detail, "exec must be given a plain table") != NULL, "%s", end.detail);
    ck_assert_int_eq(fake.started, 2); /* the timers for its deadline and its end */
}

/* The host's data for a resource stays valid, whatever the script later does to the table. */
TEST(a_name_for_the_simulator_outlives_its_table)
{
    struct policy_verdict verdict;

    fake_load(fake_make_policy("resources = { (function() kept = " FAKE_RESOURCE "\n"
                               "kept.sim_name = ('service:'):rep(9) .. 'db' return kept end)() },\n"
                               "health = function() kept.sim_name = nil local s = ('x'):rep(9000)\n"
                               "for i = 1, 900 do local more = s .. i end return true end"));
    ck_assert_int_eq(policy_evaluate_health(fake_policy, 0, &verdict, &fake_error), BATON_OK);
    ck_assert_ptr_nonnull(
        strstr(policy_definition(fake_policy)->resource[0].sim_name, "service:db"));
}

TEST(endless_branching_hits_a_limit)
{
    struct fake_end end;

    fake_load(fake_make_policy(
        "fence = fences { action { run = function(node)\n"
        "while true do parallel(function() end, function() end) end end },\n"
        "action { run = function() local function f() parallel(f, f) end f() end } }"));
    end = fake_run_task(POLICY_FENCE, 0, 0, 10000);
    ck_assert(end.result.broken);
    ck_assert_msg(
        strstr(end.detail, "test.lua:5: the policy used up its budget") != NULL, "%s", end.detail);
    end = fake_run_task(POLICY_FENCE, 1, 0, 10000);
    ck_assert(end.result.broken);
    ck_assert_msg(strstr(end.detail, "256 Lua coroutines") != NULL, "%s", end.detail);
}

TEST(loop_of_zero_sleeps_times_out)
{
    struct fake_end end;

    fake_load(fake_make_policy(
        "fence = fences { action { run = function() while true do sleep(0) end end } }"));
    end = fake_run_task(POLICY_FENCE, 0, 0, 10000);
    ck_assert_str_eq(end.detail, "timed out after 10 s");
    ck_assert_int_eq(end.at_ms, 11000);
}

TEST(tasks_beyond_the_limit_are_refused)
{
    struct fake_end end = {0};

    fake_load(fake_make_policy("fence = fences { action { run = function() sleep(5) end } }"));
    for (int i = 0; i < POLICY_TASKS_MAX; i++) {
        ck_assert_ptr_nonnull(policy_start_task(
            fake_policy, POLICY_FENCE, 0, 0, fake.now_ms + 9000, fake_on_task_done, &end,
            &fake_error));
    }
    ck_assert_ptr_null(policy_start_task(
        fake_policy, POLICY_FENCE, 0, 0, fake.now_ms + 9000, fake_on_task_done, &end, &fake_error));
    ck_assert_int_eq(fake_error.code, BATON_LIMIT);
    fake_run_until_idle();
    ck_assert_int_eq(end.count, POLICY_TASKS_MAX);
}

TEST(a_policy_with_running_tasks_is_freed)
{
    struct fake_end end = {0};

    fake_load(fake_make_policy(
        "fence = fences { action { run = function() parallel(function() sleep(5) end,\n"
        "function() deadline(3, sleep, 2) end) end } }"));
    for (int i = 0; i < 20; i++) {
        policy_start_task(
            fake_policy, POLICY_FENCE, 0, 0, fake.now_ms + 9000, fake_on_task_done, &end,
            &fake_error);
    }
    ck_assert_int_gt(fake_count_requests(), 40);
    policy_free(fake_policy);
    fake_policy = NULL;
    ck_assert_int_eq(fake_count_requests(), 0);
    fake_run_until(20000);
    ck_assert_int_eq(end.count, 0);
}

/* Tries memory caps from almost zero up to the required size. Each must give a clean error. */
TEST(any_memory_cap_is_survived)
{
    const char *text = fake_make_policy("probes = { a = probe.smtp { }, b = probe.share { } }");
    enum baton_err err = BATON_LIMIT;
    int refused = 0;

    for (size_t cap = 500; err != BATON_OK; cap += cap < 40000 ? 97 : 3001) {
        ck_assert_uint_lt(cap, 5 << 18);
        err = fake_try_load(text, strlen(text), cap, 0);
        if (err != BATON_OK) {
            ck_assert_int_eq(err, BATON_LIMIT);
            ck_assert_msg(strstr(fake_error.text, "memory cap") != NULL, "%s", fake_error.text);
            ck_assert_msg(strstr(fake_error.text, ".lua:") != NULL, "%s", fake_error.text);
            refused++;
        }
    }
    ck_assert_int_gt(refused, 100);
}

TEST(any_instruction_budget_is_survived)
{
    const char *text = fake_make_policy("probes = { a = probe.smtp { }, b = probe.share { } }");
    enum baton_err err = BATON_LIMIT;

    for (int budget = 1; err != BATON_OK; budget += 137) {
        ck_assert_int_lt(budget, 100000);
        err = fake_try_load(text, strlen(text), 0, budget);
        if (err != BATON_OK) {
            ck_assert_int_eq(err, BATON_LIMIT);
            ck_assert_msg(strstr(fake_error.text, "budget") != NULL, "%s", fake_error.text);
        }
    }
}

/* Under any tight memory cap a task ends, with success or with a limit error. */
TEST(tasks_end_under_a_tight_memory_cap)
{
    const char *text =
        fake_make_policy("fence = fences { action { run = function(node) local t = {}\n"
                         "for i = 1, 200 do t[i] = parallel(function() sleep(0.01)\n"
                         "return ('x'):rep(i * 10) end) end end } }");
    struct group *group = NULL;
    size_t loaded;

    fake_load(text);
    loaded = policy_get_usage(fake_policy).memory;
    group = fake_group;
    policy_free(fake_policy);
    fake_policy = NULL;
    for (size_t cap = loaded; cap < loaded + 380000; cap += 9973) {
        struct fake_end end = {0};

        if (fake_try_load(text, strlen(text), cap, 0) != BATON_OK) {
            continue;
        }
        policy_bind_group(fake_policy, group);
        if (policy_start_task(
                fake_policy, POLICY_FENCE, 0, 0, fake.now_ms + 60000, fake_on_task_done, &end,
                &fake_error) != NULL) {
            fake_run_until_idle();
            ck_assert_int_eq(end.count, 1);
            ck_assert(end.result.outcome == GROUP_OK || end.result.broken);
        }
        ck_assert_int_eq(policy_get_usage(fake_policy).tasks, 0);
        policy_free(fake_policy);
        fake_policy = NULL;
    }
}

TEST(function_that_exceeds_a_limit_pauses_only_itself)
{
    struct policy_verdict verdict;
    int64_t instructions;

    fake_load(
        fake_make_policy("health = function(node) while node.index == 1 do end return false end"));
    ck_assert_int_eq(policy_evaluate_health(fake_policy, 0, &verdict, &fake_error), BATON_LIMIT);
    ck_assert_int_eq(verdict.answer, GROUP_YES); /* the default policy's answer */
    instructions = fake_policy->limits.instructions;
    fake_run_until(fake.now_ms + 2000);
    ck_assert_int_eq(policy_evaluate_health(fake_policy, 0, &verdict, &fake_error), BATON_LIMIT);
    ck_assert_int_eq(policy_evaluate_health(fake_policy, 1, &verdict, &fake_error), BATON_OK);
    ck_assert_int_eq(verdict.answer, GROUP_NO);
    ck_assert_int_lt(fake_policy->limits.instructions, instructions + 10000);
    fake_run_until(fake.now_ms + 3000);
    ck_assert_int_eq(policy_evaluate_health(fake_policy, 0, &verdict, &fake_error), BATON_LIMIT);
    ck_assert_int_gt(fake_policy->limits.instructions, instructions + 900000);
}

/* On this simulated machine, the loop takes most of a second. */
TEST(verdict_does_not_depend_on_the_speed_of_the_machine)
{
    struct policy_verdict verdict;

    fake_load(fake_make_policy("health = function() for _ = 1, 900000 do end return false end"));
    fake.step_ns = 200000;
    ck_assert_int_eq(policy_evaluate_health(fake_policy, 0, &verdict, &fake_error), BATON_OK);
}

TEST(leak_in_one_function_leaves_memory_to_the_others)
{
    struct policy_verdict verdict;

    fake_load(fake_make_policy(
        "probes = (function() local kept, big = {}, ('x'):rep(4000) return { p = probe.custom {\n"
        "run = function() while true do kept[#kept + 1] = big .. #kept end end } } end)(),\n"
        "health = function() return #('y'):rep(100000) == 0 end"));
    ck_assert_ptr_nonnull(
        strstr(fake_run_task(POLICY_PROBE, 0, 0, 1000).result.detail, "memory cap"));
    ck_assert_int_eq(policy_evaluate_health(fake_policy, 0, &verdict, &fake_error), BATON_OK);
    ck_assert(!fake_run_task(POLICY_STATUS, 0, 0, 1000).result.broken);
}

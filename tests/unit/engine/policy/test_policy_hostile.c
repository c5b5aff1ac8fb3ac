#include "engine/policy/host.h"
#include "fixtures/simulated/policy_fake.h"
#include "unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Scripts that would run for ever, or eat all memory, or fall through every net. Each is
 * tried as the policy's file, in fit, in a task and in a branch of a task. */
static const struct {
    const char *name, *body;
    const char *words; /* in the error */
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
     "__len of their own"},
    {"a concat without end",
     "table.concat(setmetatable({}, { __len = function() return 1 << 50 end,"
     "__index = function() return '' end }))",
     "__len of their own"},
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
    {"error object under error", "error(setmetatable({}, { __concat = error, __index = error }))",
     "with a table instead of a text"},
    {"huge format", "return ('%99.99f'):format(1e308) .. ('%s'):rep(100000):format(1)", "no value"},
    {"huge error text", "error(('x'):rep(900000))", "xxxx"},
    {"unpack without end", "return table.unpack({}, 1, 1e7)", ""},
};

/* Clean: an error of that kind that begins with a file of the policy and a line. */
static void check_clean(int i, const char *where, const char *text)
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

TEST_EACH(at_load, COUNT(bombs))
{
    enum baton_err err = fake_try(bombs[_i].body, strlen(bombs[_i].body), 0, 0);

    ck_assert_msg(err == BATON_LIMIT || err == BATON_INVALID, "%s: %d", bombs[_i].name, err);
    ck_assert_ptr_null(fake_policy);
    check_clean(_i, "at load", fake_error.text);
}

TEST_EACH(in_fit, COUNT(bombs))
{
    struct policy_verdict verdict;
    char keys[1024];

    snprintf(
        keys, sizeof keys,
        "health = function(node) if node.name == 'server02' then return true end\n"
        "%s end",
        bombs[_i].body);
    fake_load(fake_with(keys));
    for (int i = 0; i < 2; i++) {
        enum baton_err err = policy_health(fake_policy, 0, &verdict, &fake_error);

        ck_assert_msg(err == BATON_LIMIT || err == BATON_INVALID, "%s: %d", bombs[_i].name, err);
        check_clean(_i, i == 0 ? "in fit" : "in healthy again", fake_error.text);
        /* The host is as good as new. */
        ck_assert_msg(
            policy_health(fake_policy, 1, &verdict, &fake_error) == BATON_OK, "%s",
            fake_error.text);
        ck_assert_int_eq(verdict.answer, GROUP_YES);
    }
}

TEST_EACH(in_a_task, COUNT(bombs))
{
    struct fake_end end;
    char keys[1024];

    snprintf(
        keys, sizeof keys,
        "fence = { action { run = function(node)\n"
        "if node.name == 'server02' then return true end sleep(1)\n%s end } }",
        bombs[_i].body);
    fake_load(fake_with(keys));
    end = fake_task(POLICY_FENCE, 0, 0, 10000);
    ck_assert_int_eq(end.result.outcome, GROUP_FAIL);
    if (strncmp(bombs[_i].body, "error(", 6) != 0) { /* error() is no broken rule */
        ck_assert_msg(end.result.broken, "%s: %s", bombs[_i].name, end.detail);
        check_clean(_i, "in a task", end.detail);
    }
    ck_assert_int_eq(fake_task(POLICY_FENCE, 0, 1, 10000).result.outcome, GROUP_OK);
}

TEST_EACH(in_a_branch, COUNT(bombs))
{
    struct fake_end end;
    char keys[1024];

    snprintf(
        keys, sizeof keys,
        "fence = { action { run = function(node)\n"
        "if node.name == 'server02' then return true end\n"
        "pcall(parallel, function() sleep(1) end, function() deadline(5, function()\n"
        "%s end) end) while true do pcall(sleep, 1) end end } }",
        bombs[_i].body);
    fake_load(fake_with(keys));
    end = fake_task(POLICY_FENCE, 0, 0, 10000);
    ck_assert_int_eq(end.result.outcome, GROUP_FAIL);
    ck_assert_int_eq(fake_running(), 0);
    if (strcmp(bombs[_i].words, "budget") == 0 || strcmp(bombs[_i].words, "memory cap") == 0) {
        ck_assert_msg(end.result.broken, "%s: %s", bombs[_i].name, end.detail);
        check_clean(_i, "in a branch", end.detail);
    }
    ck_assert_int_eq(fake_task(POLICY_FENCE, 0, 1, 10000).result.outcome, GROUP_OK);
}

/* ---- Other ways to be a nuisance ------------------------------------------------------------- */

TEST(an_endless_module)
{
    const char *text = "require 'endless'";

    ck_assert_int_eq(fake_try(text, strlen(text), 0, 200000), BATON_LIMIT);
    ck_assert_msg(strncmp(fake_error.text, "lua/endless.lua:2:", 18) == 0, "%s", fake_error.text);
}

/* Reading a field must run no code: it could take away what was read before. */
TEST(requests_are_plain_tables)
{
    struct fake_end end;

    fake_load(fake_with("fence = { action { run = function()\n"
                        "return exec(setmetatable({ command = { 'ok' } }, { __index = error }))\n"
                        "end } }"));
    end = fake_task(POLICY_FENCE, 0, 0, 10000);
    ck_assert(end.result.broken);
    ck_assert_msg(strstr(end.detail, "exec wants a plain table") != NULL, "%s", end.detail);
    ck_assert_int_eq(fake.started, 2); /* its deadline, and its end */
}

/* What the host keeps of a resource stays, whatever the script does to it later. */
TEST(a_name_for_the_simulator_outlives_its_table)
{
    struct policy_verdict verdict;

    fake_load(fake_with("resources = { (function() kept = " FAKE_RESOURCE "\n"
                        "kept.thing = ('service:'):rep(9) .. 'db' return kept end)() },\n"
                        "health = function() kept.thing = nil local s = ('x'):rep(9000)\n"
                        "for i = 1, 900 do local more = s .. i end return true end"));
    ck_assert_int_eq(policy_health(fake_policy, 0, &verdict, &fake_error), BATON_OK);
    ck_assert_ptr_nonnull(strstr(policy_table(fake_policy)->resource[0].thing, "service:db"));
}

TEST(branches_without_end)
{
    struct fake_end end;

    fake_load(
        fake_with("fence = { action { run = function(node)\n"
                  "while true do parallel(function() end, function() end) end end },\n"
                  "action { run = function() local function f() parallel(f, f) end f() end } }"));
    end = fake_task(POLICY_FENCE, 0, 0, 10000);
    ck_assert(end.result.broken);
    ck_assert_msg(strstr(end.detail, "test.lua:5: used up its budget") != NULL, "%s", end.detail);
    end = fake_task(POLICY_FENCE, 1, 0, 10000);
    ck_assert(end.result.broken);
    ck_assert_msg(strstr(end.detail, "256 tasks and branches") != NULL, "%s", end.detail);
}

TEST(sleeps_of_no_time)
{
    struct fake_end end;

    fake_load(fake_with("fence = { action { run = function() while true do sleep(0) end end } }"));
    end = fake_task(POLICY_FENCE, 0, 0, 10000);
    ck_assert_str_eq(end.detail, "timed out after 10 s");
    ck_assert_int_eq(end.at_ms, 11000);
}

TEST(more_tasks_than_there_may_be)
{
    struct fake_end end = {0};

    fake_load(fake_with("fence = { action { run = function() sleep(5) end } }"));
    for (int i = 0; i < POLICY_TASKS_MAX; i++) {
        ck_assert_ptr_nonnull(policy_run(
            fake_policy, POLICY_FENCE, 0, 0, fake.now_ms + 9000, fake_done, &end, &fake_error));
    }
    ck_assert_ptr_null(policy_run(
        fake_policy, POLICY_FENCE, 0, 0, fake.now_ms + 9000, fake_done, &end, &fake_error));
    ck_assert_int_eq(fake_error.code, BATON_LIMIT);
    fake_idle();
    ck_assert_int_eq(end.count, POLICY_TASKS_MAX);
}

TEST(a_policy_with_running_tasks_is_freed)
{
    struct fake_end end = {0};

    fake_load(fake_with("fence = { action { run = function() parallel(function() sleep(5) end,\n"
                        "function() deadline(3, sleep, 2) end) end } }"));
    for (int i = 0; i < 20; i++) {
        policy_run(
            fake_policy, POLICY_FENCE, 0, 0, fake.now_ms + 9000, fake_done, &end, &fake_error);
    }
    ck_assert_int_gt(fake_running(), 40);
    policy_free(fake_policy);
    fake_policy = NULL;
    ck_assert_int_eq(fake_running(), 0);
    fake_until(20000);
    ck_assert_int_eq(end.count, 0);
}

/* Every cap from nothing up to what it takes: a clean refusal each time. */
TEST(any_memory_cap_is_survived)
{
    const char *text = fake_with("probes = { a = probe.smtp { }, b = probe.share { } }");
    enum baton_err err = BATON_LIMIT;
    int refused = 0;

    for (size_t cap = 500; err != BATON_OK; cap += cap < 40000 ? 97 : 1009) {
        ck_assert_uint_lt(cap, 1 << 20);
        err = fake_try(text, strlen(text), cap, 0);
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
    const char *text = fake_with("probes = { a = probe.smtp { }, b = probe.share { } }");
    enum baton_err err = BATON_LIMIT;

    for (int budget = 1; err != BATON_OK; budget += 37) {
        ck_assert_int_lt(budget, 100000);
        err = fake_try(text, strlen(text), 0, budget);
        if (err != BATON_OK) {
            ck_assert_int_eq(err, BATON_LIMIT);
            ck_assert_msg(strstr(fake_error.text, "budget") != NULL, "%s", fake_error.text);
        }
    }
}

/* A task under a memory cap that leaves ever less room ends, one way or the other. */
TEST(tasks_under_a_tight_cap)
{
    const char *text = fake_with("fence = { action { run = function(node) local t = {}\n"
                                 "for i = 1, 200 do t[i] = parallel(function() sleep(0.01)\n"
                                 "return ('x'):rep(i * 10) end) end end } }");
    struct group *group = NULL;
    size_t loaded;

    fake_load(text);
    loaded = policy_usage(fake_policy).memory;
    group = fake_group;
    policy_free(fake_policy);
    fake_policy = NULL;
    for (size_t cap = loaded; cap < loaded + 380000; cap += 9973) {
        struct fake_end end = {0};

        if (fake_try(text, strlen(text), cap, 0) != BATON_OK) {
            continue;
        }
        policy_bind(fake_policy, group);
        if (policy_run(
                fake_policy, POLICY_FENCE, 0, 0, fake.now_ms + 60000, fake_done, &end,
                &fake_error) != NULL) {
            fake_idle();
            ck_assert_int_eq(end.count, 1);
            ck_assert(end.result.outcome == GROUP_OK || end.result.broken);
        }
        ck_assert_int_eq(policy_usage(fake_policy).tasks, 0);
        policy_free(fake_policy);
        fake_policy = NULL;
    }
}

/* Time goes on here, as in the live world. */
TEST(who_breaks_a_limit_rests_before_the_next_task)
{
    struct fake_end first, second;

    fake_load(fake_with("fence = { action { run = function(node)\n"
                        "while node.name == 'server01' do end return true end } }"));
    fake_metered = true;
    first = fake_task(POLICY_FENCE, 0, 0, 10000);
    ck_assert(first.result.broken);
    ck_assert_ptr_nonnull(strstr(first.detail, "budget"));
    second = fake_task(POLICY_FENCE, 0, 1, 10000);
    fake_metered = false;
    ck_assert_int_eq(second.result.outcome, GROUP_OK);
    ck_assert_int_ge(second.at_ms - first.at_ms, 20); /* times as long as it took, a ms at least */
}

TEST(an_answer_is_taken_also_while_others_rest)
{
    struct fake_end asked = {0}, endless = {0};

    fake_load(fake_with("fence = { action { run = function(node)\n"
                        "while node.name == 'server01' do end\n"
                        "local said = exec { command = { 'say', 'hello' } }\n"
                        "return said.ok, said.out end } }"));
    fake_metered = true;
    ck_assert_ptr_nonnull(policy_run(
        fake_policy, POLICY_FENCE, 0, 1, fake.now_ms + 10000, fake_done, &asked, &fake_error));
    ck_assert_ptr_nonnull(policy_run(
        fake_policy, POLICY_FENCE, 0, 0, fake.now_ms + 10000, fake_done, &endless, &fake_error));
    ck_assert_uint_ne(fake_policy->rest, 0);
    fake_idle();
    fake_metered = false;
    ck_assert(endless.result.broken);
    ck_assert_int_eq(asked.result.outcome, GROUP_OK);
    ck_assert_str_eq(asked.detail, "hello");
}

TEST(a_verdict_that_breaks_a_limit_is_not_asked_for_at_once)
{
    struct policy_verdict verdict;
    int64_t entries;

    fake_load(fake_with("health = function(node) while true do end end"));
    fake_metered = true;
    ck_assert_int_eq(policy_health(fake_policy, 0, &verdict, &fake_error), BATON_LIMIT);
    entries = fake_policy->limits.entries;
    ck_assert_int_eq(policy_health(fake_policy, 1, &verdict, &fake_error), BATON_LIMIT);
    ck_assert_ptr_nonnull(strstr(fake_error.text, "budget"));
    ck_assert_int_eq(fake_policy->limits.entries, entries);
    fake_until(fake.now_ms + 2000);
    ck_assert_int_eq(policy_health(fake_policy, 1, &verdict, &fake_error), BATON_LIMIT);
    ck_assert_int_eq(fake_policy->limits.entries, entries + 1);
    fake_metered = false;
}

/* Tests the execution of a policy: verdicts (health, guards, remediation) and tasks. */
#include "fixtures/simulated/policy_fake.h"
#include "unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- Verdicts ------------------------------------------------------------------------------ */

static const char two_probes[] =
    "probes = { smtp = probe.smtp { }, share = probe.share { } },\n"
    "health = function(node) return node.smtp.ok and node.share.ok end";
enum {
    SHARE,
    SMTP
}; /* probe indexes, sorted by name */

static struct policy_verdict evaluate_health(int node)
{
    struct policy_verdict verdict;

    ck_assert_msg(
        policy_evaluate_health(fake_policy, node, &verdict, &fake_error) == BATON_OK, "%s",
        fake_error.text);
    return verdict;
}

FIXTURE(.set_up = fake_start, .tear_down = fake_stop)

TEST(health_reason_names_the_failed_probe)
{
    struct policy_verdict verdict;

    fake_load(fake_make_policy(two_probes));
    fake_set_probe(0, SMTP, GROUP_FAIL, 7, "connection refused");
    fake_set_probe(0, SHARE, GROUP_OK, 1, "");
    verdict = evaluate_health(0);
    ck_assert_int_eq(verdict.answer, GROUP_NO);
    ck_assert_str_eq(verdict.why, "smtp failed 3/3: connection refused");
    ck_assert(verdict.again_ms == GROUP_NEVER_MS);
}

TEST(unknown_is_not_failed)
{
    struct policy_verdict verdict;

    fake_load(fake_make_policy(two_probes));
    fake_set_probe(0, SMTP, GROUP_UNKNOWN, 3, "no route");
    fake_set_probe(0, SHARE, GROUP_OK, 1, "");
    verdict = evaluate_health(0);
    ck_assert_int_eq(verdict.answer, GROUP_UNSURE);
    ck_assert_str_eq(verdict.why, "smtp unknown 3/3: no route");
    fake_set_probe(0, SMTP, GROUP_OK, 3, "");
    verdict = evaluate_health(0);
    ck_assert_int_eq(verdict.answer, GROUP_YES);
    ck_assert(verdict.why[0] != '\0');
}

TEST(explicit_test_for_unknown_makes_the_verdict_definite)
{
    fake_load(fake_make_policy(
        "probes = { smtp = probe.smtp { } },\n"
        "health = function(node) return not node.smtp.unknown and node.smtp.ok end"));
    fake_set_probe(0, 0, GROUP_UNKNOWN, 3, "no route");
    ck_assert_int_eq(evaluate_health(0).answer, GROUP_NO);
}

TEST(inactive_probe_does_not_make_a_node_unhealthy)
{
    fake_load(fake_make_policy(two_probes));
    fake_set_probe(0, SHARE, GROUP_OK, 1, "");
    fake_group->node[0].health.probe[SMTP].resting = true;
    fake_group->node[0].health.probe[SMTP].status = GROUP_FAIL;
    ck_assert_int_eq(evaluate_health(0).answer, GROUP_YES);
}

TEST(without_a_health_function_every_probe_counts)
{
    struct policy_verdict verdict;

    fake_load(
        fake_make_policy("probes = { a = probe.tcp { port = 2 }, b = probe.tcp { port = 3 } }"));
    fake_set_probe(1, 0, GROUP_OK, 1, "");
    ck_assert_int_eq(evaluate_health(1).answer, GROUP_UNSURE);
    fake_set_probe(1, 1, GROUP_FAIL, 3, "refused");
    verdict = evaluate_health(1);
    ck_assert_int_eq(verdict.answer, GROUP_NO);
    ck_assert_str_eq(verdict.why, "b failed 3/3: refused");
    fake_set_probe(1, 1, GROUP_OK, 3, "");
    ck_assert_int_eq(evaluate_health(1).answer, GROUP_YES);
}

TEST(health_may_return_its_own_reason)
{
    struct policy_verdict verdict;

    fake_load(
        fake_make_policy("health = function(node) return false, node.name .. ' is tired' end"));
    verdict = evaluate_health(1);
    ck_assert_str_eq(verdict.why, "server02 is tired");
}

TEST(guard_returns_its_reevaluation_time)
{
    struct policy_verdict verdict;

    fake_load(fake_make_policy("transitions = { { from = 'Standby', to = 'FailingOver',\n"
                               "when = active_unhealthy_for(6) } }"));
    fake_group->owner = 0;
    fake_group->now_ms = 10000;
    fake_group->node[0].health.ok = GROUP_NO;
    fake_group->node[0].health.since_ms = 6000;
    snprintf(fake_group->node[0].health.why, GROUP_TEXT_MAX, "smtp failed");
    ck_assert_int_eq(policy_evaluate_guard(fake_policy, 0, 1, &verdict, &fake_error), BATON_OK);
    ck_assert_int_eq(verdict.answer, GROUP_NO);
    ck_assert_int_eq(verdict.again_ms, 12000);
    ck_assert_msg(
        strstr(verdict.why, "server01 unhealthy for 4 s of 6 s") != NULL, "%s", verdict.why);
    fake_group->now_ms = 12000;
    ck_assert_int_eq(policy_evaluate_guard(fake_policy, 0, 1, &verdict, &fake_error), BATON_OK);
    ck_assert_int_eq(verdict.answer, GROUP_YES);
}

TEST(remediation_is_proposed_with_its_reason)
{
    struct policy_verdict verdict;

    fake_load(fake_make_policy("probes = { smtp = probe.smtp { } },\n"
                               "remediation = { { when = function(n) return n.smtp.failed end,\n"
                               "run = function() end } }"));
    fake_set_probe(0, 0, GROUP_FAIL, 3, "refused");
    ck_assert_int_eq(
        policy_evaluate_remediation(fake_policy, 0, 0, &verdict, &fake_error), BATON_OK);
    ck_assert_int_eq(verdict.answer, GROUP_YES);
    ck_assert_str_eq(verdict.why, "smtp failed 3/3: refused");
}

TEST(a_broken_verdict_is_an_error_each_time)
{
    struct policy_verdict verdict;

    fake_load(fake_make_policy("health = function(node)\n return node.smtp.ok end"));
    for (int i = 0; i < 3; i++) {
        ck_assert_int_eq(
            policy_evaluate_health(fake_policy, 0, &verdict, &fake_error), BATON_INVALID);
        ck_assert_msg(
            strncmp(fake_error.text, "test.lua:5: a node has no 'smtp'", 32) == 0, "%s",
            fake_error.text);
    }
}

TEST(a_verdict_may_not_wait)
{
    struct policy_verdict verdict;

    fake_load(fake_make_policy("health = function(node)\n sleep(1) return true end"));
    ck_assert_int_eq(policy_evaluate_health(fake_policy, 0, &verdict, &fake_error), BATON_INVALID);
    ck_assert_msg(
        strncmp(fake_error.text, "test.lua:5: sleep is a blocking call", 36) == 0, "%s",
        fake_error.text);
    ck_assert_int_eq(fake.started, 0);
}

/* ---- Tasks ----------------------------------------------------------------------------------- */

/* Runs `body` as the function of a fence action, and returns the result. */
static struct fake_end run_action(const char *body)
{
    char keys[2048];

    snprintf(
        keys, sizeof keys,
        "fence = fences { action { name = 'go', run = function(node)\n%s\nend } }", body);
    fake_load(fake_make_policy(keys));
    return fake_run_task(POLICY_FENCE, 0, 0, 10000);
}

TEST(a_task_waits_for_the_world)
{
    struct fake_end end =
        run_action("sleep(2) local r = node:exec { command = { 'say', 5 } }\n"
                   "return r.out == '5' and r.ok and r.code == 0, 'out ' .. r.out");

    ck_assert_int_eq(end.result.outcome, GROUP_OK);
    ck_assert_str_eq(end.detail, "out 5");
    ck_assert_int_eq(end.at_ms, 1000 + 2000 + 10);
    ck_assert_int_eq(end.result.latency_us, 2010000);
    ck_assert_str_eq(fake.last_words, "say 5");
}

/* Bodies of actions, and the expected result of each. */
static const struct {
    const char *body;
    enum group_outcome outcome;
    bool broken;
    const char *detail;
} ends[] = {
    {"", GROUP_OK, false, "done"},
    {"return true", GROUP_OK, false, "done"},
    {"return false, 'no'", GROUP_FAIL, false, "no"},
    {"return false", GROUP_FAIL, false, "the action failed without giving a reason"},
    {"return nil, 'no'", GROUP_UNKNOWN, false, "no"},
    {"return exec { command = { 'fail' } }", GROUP_FAIL, false, "exit code 1"},
    {"error('no', 0)", GROUP_FAIL, false, "no"},
    {"error 'no'", GROUP_FAIL, false, "test.lua:5: no"},
    {"assert(false, 'no')", GROUP_FAIL, false, "test.lua:5: no"},
    {"return node.x.y", GROUP_FAIL, true, "test.lua:5: a node has no 'x'"},
    {"local x; x.y = 1", GROUP_FAIL, true, "test.lua:5: x is nil"},
    {"return 5", GROUP_FAIL, true, "must return true, false, nil or the result of a request"},
    {"sleep 'x'", GROUP_FAIL, true, "test.lua:5: timeout must be a number of seconds"},
    {"exec { }", GROUP_FAIL, true, "test.lua:5: exec must be given command"},
    {"exec { command = { 'ok' }, node = 'server09' }", GROUP_FAIL, true, "no node \"server09\""},
    {"exec { command = { 'a\\0b' } }", GROUP_FAIL, true, "zero byte"},
    {"parallel(5)", GROUP_FAIL, true, "test.lua:5: parallel() must be given functions"},
    {"deadline(0, sleep)", GROUP_FAIL, true,
     "test.lua:5: deadline() must be given a number of seconds"},
    {"parallel(function() error 'no' end, function() sleep(5) end)", GROUP_FAIL, false,
     "test.lua:5: no"},
    {"parallel(function() local x; x() end)", GROUP_FAIL, true, "test.lua:5: x does not exist"},
    {"return not pcall(parallel, function() error 'no' end)", GROUP_OK, false, "done"},
    {"return not pcall(function() sleep(1) error 'no' end)", GROUP_OK, false, "done"},
    {"local a, b = parallel(function() sleep(2) return 1 end, function() return 2 end)\n"
     "return a == 1 and b == 2",
     GROUP_OK, false, "done"},
    {"local t = now() parallel(function() sleep(2) end, function() sleep(3) end)\n"
     "return now() - t == 3",
     GROUP_OK, false, "done"},
    {"local r, why = deadline(1, function() exec { command = { 'hang' } } end)\n"
     "return r == nil and why == 'timed out after 1 s'",
     GROUP_OK, false, "done"},
    {"local a, b = deadline(1, function(x, y) sleep(0.1) return y, x end, 1, 2)\n"
     "return a == 2 and b == 1",
     GROUP_OK, false, "done"},
    {"local a = deadline(1, function() return parallel(function() return deadline(2,\n"
     "function() sleep(0.5) return 7 end) end) end) return a == 7",
     GROUP_OK, false, "done"},
    {"local n = 0 retry { attempts = 3, pause = 1, run = function() n = n + 1\n"
     "return n == 3 end } return n == 3 and now() == 3",
     GROUP_OK, false, "done"},
    {"retry { attempts = 2, pause = 1, run = function() error('no', 0) end }", GROUP_FAIL, false,
     "no"},
    {"retry { attempts = 9, run = function() local x; x.y = 1 end }", GROUP_FAIL, true,
     "attempt to index"},
    {"table.sort({ 2, 1 }, function() sleep(1) end)", GROUP_FAIL, true, "sleep is a blocking call"},
    {"log('hello')", GROUP_OK, false, "done"},
    /* Terminal control characters in a server's output are replaced. */
    {"return false, 'a\\27[2J\\194\\155b'", GROUP_FAIL, false, "a [2J b"},
    {"return tcp { host = 'h', port = 1 }", GROUP_FAIL, false, "connection refused"},
};

TEST_EACH(action_result_follows_its_return_value_or_error, COUNT(ends))
{
    struct fake_end end = run_action(ends[_i].body);

    ck_assert_msg(
        end.result.outcome == ends[_i].outcome, "%s: outcome %d: %s", ends[_i].body,
        end.result.outcome, end.detail);
    if (ends[_i].broken) { /* a traceback may follow the detail */
        ck_assert_msg(
            strstr(end.detail, ends[_i].detail) != NULL, "%s: %s", ends[_i].body, end.detail);
        ck_assert_msg(strstr(end.detail, "test.lua:") != NULL, "%s: %s", ends[_i].body, end.detail);
    } else {
        ck_assert_str_eq(end.detail, ends[_i].detail);
    }
    ck_assert_msg(end.result.broken == ends[_i].broken, "%s: %s", ends[_i].body, end.detail);
    ck_assert_int_eq(fake_count_requests(), 0);
}

TEST(the_deadline_ends_a_task_and_its_requests)
{
    struct fake_end end =
        run_action("parallel(function() exec { command = { 'hang' }, timeout = 900 } end,\n"
                   "function() deadline(800, function() sleep(700) end) end)");

    ck_assert_int_eq(end.result.outcome, GROUP_FAIL);
    ck_assert_str_eq(end.detail, "timed out after 10 s");
    ck_assert(!end.result.broken);
    ck_assert_int_eq(end.at_ms, 11000);
    ck_assert_int_eq(fake.cancelled, 3); /* the command, the deadline and the sleep */
}

/* Requests carry the flags `acts` and `starts`: shadow mode passes only read-only requests, and a
 * start, unlike a stop, must end when the daemon ends. */
TEST(requests_of_actions_carry_the_acts_and_starts_flags)
{
    static const struct {
        enum policy_entry entry;
        bool acts, starts;
    } rows[] = {
        {POLICY_RESOURCE_STOP, true, false}, {POLICY_RESOURCE_KILL, true, false},
        {POLICY_RESOURCE_START, true, true}, {POLICY_FENCE, true, false},
        {POLICY_REMEDIATION, true, true},    {POLICY_PROBE, false, false},
        {POLICY_STATUS, false, false},
    };
    size_t i;

    fake_load("local fences = require('fence_test').use\n"
              "local function ask() return exec { command = { 'ok' } }.ok end\n"
              "local function deep() parallel(function() deadline(5, ask) end) end\n"
              "local r = require('resource').new { kind = 'test', name = 'r', start = deep,\n"
              "  stop = deep, status = function() return ask() and 'stopped' end }\n"
              "return policy { extends = false, resources = { r }, fence = fences { action { run = "
              "deep } },\n"
              "probes = { p = probe.custom { run = ask } },\n"
              "remediation = { { when = function() return true end, run = ask } } }");
    for (i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        fake.last.acts = !rows[i].acts;
        fake.last.starts = !rows[i].starts;
        fake_run_task(rows[i].entry, 0, 0, 10000);
        ck_assert_int_eq(fake.last.kind, WORLD_EXEC);
        ck_assert_msg(
            fake.last.acts == rows[i].acts && fake.last.starts == rows[i].starts, "entry %d",
            rows[i].entry);
        ck_assert_str_eq(fake.last_words, "ok");
    }
}

static const char *const shadows[] = {
    "exec { command = { 'move' } } error 'went on'",
    "pcall(exec, { command = { 'move' } }) error 'went on'",
    "retry { attempts = 9, run = function() return exec { command = { 'move' } } end }",
    "deadline(5, function() exec { command = { 'move' } } end) return true",
    ("parallel(function() exec { command = { 'hang' }, timeout = 900 } end,\n"
     "function() exec { command = { 'move' } } end) return true"),
};

TEST_EACH(request_blocked_by_shadow_mode_ends_the_task, COUNT(shadows))
{
    struct fake_end end = run_action(shadows[_i]);

    ck_assert(end.result.shadowed);
    ck_assert(!end.result.broken);
    ck_assert_int_eq(end.result.outcome, GROUP_UNKNOWN);
    ck_assert_str_eq(end.detail, "would run move");
    ck_assert_int_eq(end.at_ms, 1010);
    ck_assert_int_eq(fake_count_requests(), 0);
}

TEST(action_is_skipped_if_its_status_is_already_true)
{
    struct fake_end end;

    fake_load(fake_make_policy(
        "remediation = { { when = function() return true end, run = action { name = 'mend',\n"
        "run = function() error 'ran' end,\n"
        "status = function(node) return node:exec { command = { 'ok' } } end } } }"));
    end = fake_run_task(POLICY_REMEDIATION, 0, 0, 10000);
    ck_assert_int_eq(end.result.outcome, GROUP_OK);
    ck_assert_str_eq(end.detail, "already done");
}

TEST(fence_runs_although_a_status_that_has_never_been_false_is_true)
{
    struct fake_end end;

    fake_load(
        fake_make_policy("fence = fences { action { run = function() return false, 'ran' end,\n"
                         "status = function() return true end },\n"
                         "action { status = function() return true end } }"));
    end = fake_run_task(POLICY_FENCE, 0, 0, 10000);
    ck_assert_int_eq(end.result.outcome, GROUP_FAIL);
    ck_assert_str_eq(end.detail, "ran");
    ck_assert_int_eq(fake_run_task(POLICY_FENCE, 1, 0, 10000).result.outcome, GROUP_FAIL);
    ck_assert_int_eq(fake_run_task(POLICY_FENCE_STATUS, 0, 0, 10000).result.outcome, GROUP_UNKNOWN);
}

TEST(action_waits_until_its_status_is_true)
{
    struct fake_end end;

    fake_load(fake_make_policy("fence = fences { action { run = function() end,\n"
                               "status = function() return now() >= 3, 'coming' end } }"));
    end = fake_run_task(POLICY_FENCE, 0, 0, 10000);
    ck_assert_int_eq(end.result.outcome, GROUP_OK);
    ck_assert_int_ge(end.at_ms, 3000);
    ck_assert_int_le(end.at_ms, 3200);
}

TEST(timeout_of_an_action_reports_its_last_status)
{
    struct fake_end end;

    fake_load(fake_make_policy("fence = fences { action { run = function() end,\n"
                               "status = function() return false, 'port 25 is shut' end } }"));
    end = fake_run_task(POLICY_FENCE, 0, 0, 2000);
    ck_assert_int_eq(end.result.outcome, GROUP_FAIL);
    ck_assert_str_eq(end.detail, "timed out after 2 s: waiting: port 25 is shut");
}

TEST(scripted_probe_returns_a_value)
{
    struct fake_end end;

    fake_load(fake_make_policy("probes = { a = probe.custom { run = function(node)\n"
                               "sleep(0.1) return true, 'fine', 2.5 end } }"));
    end = fake_run_task(POLICY_PROBE, 0, 1, 1000);
    ck_assert_int_eq(end.result.outcome, GROUP_OK);
    ck_assert_str_eq(end.detail, "fine");
    ck_assert(end.result.value == 2.5);
}

TEST(a_list_may_grow_by_insert)
{
    struct fake_end end;

    fake_load(fake_make_policy("probes = { a = probe.custom { run = function()\n"
                               "local t = {} for i = 1, 20000 do table.insert(t, i) end\n"
                               "while #t > 3 do table.remove(t) end\n"
                               "return true, table.concat(t, ' ') end } }"));
    end = fake_run_task(POLICY_PROBE, 0, 1, 1000);
    ck_assert_str_eq(end.detail, "1 2 3");
}

TEST(a_probe_that_does_not_end_is_unknown)
{
    struct fake_end end;

    fake_load(fake_make_policy("probes = { a = probe.custom { run = function() sleep(50) end } }"));
    end = fake_run_task(POLICY_PROBE, 0, 1, 1000);
    ck_assert_int_eq(end.result.outcome, GROUP_UNKNOWN);
    ck_assert_str_eq(end.detail, "timed out after 1 s");
}

/* Loads a policy with one resource, whose status has this body. */
static void load_status(const char *body)
{
    char keys[512];

    snprintf(
        keys, sizeof keys,
        "resources = { require('resource').new { kind = 'test', name = 'db',\n"
        "start = { 'start' }, stop = { 'stop' }, status = function(node) %s end } }",
        body);
    fake_load(fake_make_policy(keys));
}

TEST(the_status_is_that_of_the_resources)
{
    load_status("return node.name == 'server01' and 'running' or 'stopped'");
    ck_assert_int_eq(fake_run_task(POLICY_STATUS, 0, 0, 1000).result.outcome, GROUP_OK);
    ck_assert_int_eq(fake_run_task(POLICY_STATUS, 0, 1, 1000).result.outcome, GROUP_FAIL);
}

/* A service may spend minutes in crash recovery, writing its data without answering clients. */
TEST(closed_port_does_not_prove_that_the_service_has_stopped)
{
    struct fake_end end;

    load_status("return tcp { host = 'x', port = 1 }.ok and 'running' or 'stopped'");
    end = fake_run_task(POLICY_STATUS, 0, 0, 1000);
    ck_assert_int_eq(end.result.outcome, GROUP_UNKNOWN);
    ck_assert_str_eq(
        end.detail, "a port that does not answer is no proof that the service has stopped");
    ck_assert_ptr_null(end.result.status);
}

/* A slow start may be invisible for minutes, and would continue while the next server starts. */
TEST(a_stop_is_sent_whatever_the_status_says)
{
    load_status("return 'stopped'");
    ck_assert_int_eq(fake_run_task(POLICY_RESOURCE_STOP, 0, 0, 10000).result.outcome, GROUP_OK);
    ck_assert_str_eq(fake.last_words, "stop");
}

TEST(a_stop_needs_a_status_that_agrees)
{
    struct fake_end end;

    load_status("return 'stopping', 'it flushes'");
    end = fake_run_task(POLICY_RESOURCE_STOP, 0, 0, 2000);
    ck_assert_int_eq(end.result.outcome, GROUP_FAIL);
    ck_assert_str_eq(end.detail, "timed out after 2 s: db is stopping: it flushes");
}

TEST(a_start_waits_until_the_resource_runs)
{
    struct fake_end end;

    load_status("return now() >= 3 and 'running' or 'starting'");
    end = fake_run_task(POLICY_RESOURCE_START, 0, 0, 10000);
    ck_assert_int_eq(end.result.outcome, GROUP_OK);
    ck_assert_int_ge(end.at_ms, 3000);
    ck_assert_int_le(end.at_ms, 3300);
}

TEST(a_start_fails_with_its_hook)
{
    struct fake_end end;

    fake_load(fake_make_policy("resources = { require('address').floating { start_hook = 'ok' },\n"
                               "require('systemd').unit { 'db', start_hook = 'fail' } }"));
    ck_assert_int_eq(fake_run_task(POLICY_RESOURCE_START, 0, 0, 10000).result.outcome, GROUP_OK);
    end = fake_run_task(POLICY_RESOURCE_START, 1, 0, 10000);
    ck_assert_int_eq(end.result.outcome, GROUP_FAIL);
    ck_assert_str_eq(end.detail, "the hook fail has failed: exit code 1");
    ck_assert_int_eq(fake.last.kind, WORLD_HOOK);
}

TEST(cancelled_task_never_calls_back)
{
    struct fake_end end = {0};
    struct policy_task *task;

    fake_load(fake_make_policy(
        "fence = fences { action { run = function() parallel(function() sleep(5) end,\n"
        "function() exec { command = { 'hang' } } end) end } }"));
    task = policy_start_task(
        fake_policy, POLICY_FENCE, 0, 0, fake.now_ms + 9000, fake_on_task_done, &end, &fake_error);
    ck_assert_int_eq(fake_count_requests(), 3);
    policy_cancel_task(task);
    ck_assert_int_eq(fake_count_requests(), 0);
    fake_run_until(20000);
    ck_assert_int_eq(end.count, 0);
    ck_assert_int_eq(policy_get_usage(fake_policy).tasks, 0);
}

TEST(a_task_that_ended_at_once_can_be_cancelled)
{
    struct fake_end end = {0};
    struct policy_task *task;

    fake_load(fake_make_policy("fence = fences { nothing }"));
    task = policy_start_task(
        fake_policy, POLICY_FENCE, 0, 0, fake.now_ms + 9000, fake_on_task_done, &end, &fake_error);
    policy_cancel_task(task);
    fake_run_until_idle();
    ck_assert_int_eq(end.count, 0);
}

static void free_policy(void *arg, const struct policy_result *result)
{
    (void)result;
    *(int *)arg += 1;
    policy_free(fake_policy);
    fake_policy = NULL;
}

TEST(done_may_free_the_policy)
{
    int count = 0;

    fake_load(fake_make_policy("fence = fences { action { run = function() sleep(1) end } }"));
    for (int i = 0; i < 3; i++) {
        ck_assert_ptr_nonnull(policy_start_task(
            fake_policy, POLICY_FENCE, 0, i % 2, fake.now_ms + 9000, free_policy, &count,
            &fake_error));
    }
    fake_run_until_idle();
    ck_assert_int_eq(count, 1);
    ck_assert_int_eq(fake_count_requests(), 0);
}

TEST(tasks_run_side_by_side)
{
    struct fake_end ends_of[50] = {0};

    fake_load(fake_make_policy(
        "fence = fences { action { run = function(node) for i = 1, 5 do sleep(1) end\n"
        "return true, node.name end } }"));
    for (int i = 0; i < 50; i++) {
        policy_start_task(
            fake_policy, POLICY_FENCE, 0, i % 2, fake.now_ms + 9000, fake_on_task_done, &ends_of[i],
            &fake_error);
    }
    fake_run_until_idle();
    for (int i = 0; i < 50; i++) {
        ck_assert_int_eq(ends_of[i].count, 1);
        ck_assert_str_eq(ends_of[i].detail, i % 2 == 0 ? "server01" : "server02");
        ck_assert_int_eq(ends_of[i].at_ms, 6000);
    }
}

/* Tests a policy's readiness checks, and its steps for init and migrate. */
#include "fixtures/simulated/policy_fake.h"
#include "unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* A copy of policy_result.more, which is valid only during the `done` callback. */
static char more[256];
static struct fake_end end_of_task;

static void on_task_done(void *arg, const struct policy_result *result)
{
    (void)arg;
    strncpy(more, result->more != NULL ? result->more : "(none)", sizeof more - 1);
    fake_on_task_done(&end_of_task, result);
}

static struct fake_end run_task(enum policy_entry entry, int index, int node)
{
    memset(&end_of_task, 0, sizeof end_of_task);
    memset(more, 0, sizeof more);
    ck_assert_ptr_nonnull(policy_start_task(
        fake_policy, entry, index, node, fake.now_ms + 3600000, on_task_done, NULL, &fake_error));
    fake_run_until_idle();
    ck_assert_int_eq(end_of_task.count, 1);
    return end_of_task;
}

/* ---- Loading ------------------------------------------------------------------------------- */

FIXTURE(.set_up = fake_start, .tear_down = fake_stop)

TEST(checks_and_steps_are_optional)
{
    int count;

    fake_load(fake_make_policy("init = nil"));
    policy_readiness_checks(fake_policy, &count);
    ck_assert_int_eq(count, 0);
    policy_cluster_columns(fake_policy, &count);
    ck_assert_int_eq(count, 0);
    policy_setup_steps(fake_policy, POLICY_MIGRATE, &count);
    ck_assert_int_eq(count, 0);
}

TEST(reads_checks_and_steps)
{
    const struct policy_check *check;
    const struct policy_step *step;
    int count;

    fake_load(fake_make_policy(
        "checks = { check { name = 'clock', title = 'the clocks are in step', timeout = 5,\n"
        "    advice = 'start chronyd', run = function() return true end },\n"
        "  check { name = 'two', on = 'group', run = function() return true end } },\n"
        "cluster = { check { name = 'service', run = function() return true, 'runs' end } },\n"
        "init = { step { name = 'folder', on = 'primary', deadline = 7200, plan = function() "
        "return {} end,\n"
        "    run = function() end, status = function() end, undo = function() end },\n"
        "  step { name = 'licence', instructions = 'Activate the licence.' } }"));
    check = policy_readiness_checks(fake_policy, &count);
    ck_assert_int_eq(count, 2);
    ck_assert_str_eq(check[0].name, "clock");
    ck_assert_str_eq(check[0].title, "the clocks are in step");
    ck_assert_str_eq(check[0].advice, "start chronyd");
    ck_assert_int_eq(check[0].timeout_ms, 5000);
    ck_assert_int_eq(check[0].on, POLICY_ON_EACH);
    ck_assert_str_eq(check[1].title, "two");
    ck_assert_ptr_null(check[1].advice);
    ck_assert_int_eq(check[1].on, POLICY_ON_GROUP);
    policy_cluster_columns(fake_policy, &count);
    ck_assert_int_eq(count, 1);
    step = policy_setup_steps(fake_policy, POLICY_INIT, &count);
    ck_assert_int_eq(count, 2);
    ck_assert_int_eq(step[0].on, POLICY_ON_PRIMARY);
    ck_assert_int_eq(step[0].deadline_ms, 7200000);
    ck_assert(step[0].has_status && step[0].has_plan && step[0].has_run && step[0].has_undo);
    ck_assert_str_eq(step[1].instructions, "Activate the licence.");
    ck_assert(!step[1].has_run);
    policy_setup_steps(fake_policy, POLICY_MIGRATE, &count);
    ck_assert_int_eq(count, 0);
}

static const struct {
    const char *keys, *words;
} wrong[] = {
    {"checks = 5", "checks must be a table, not a number"},
    {"cluster = { { name = 'x' } }", "item 1 is a table: make it with check { … }"},
    {"checks = { a = check { name = 'x', run = print } }", "undefined global variable \"print\""},
    {"checks = { check { name = 'x' } }", "check x has no run"},
    {"checks = { check { run = function() end } }", "a check must have a name"},
    {"checks = { check { name = 'x', run = function() end, fix = 1 } }", "has no key 'fix'"},
    {"checks = { check { name = 'x', run = function() end, on = 'primary' } }", "there are: group"},
    {"checks = { check { name = 'x', run = function() end }, check { name = 'x', run = "
     "function() end } }",
     "two items have the name x"},
    {"cluster = { step { name = 'x', instructions = 'y' } }", "make it with check { … }"},
    {"init = { step { name = 'x' } }", "step x has neither a run function nor instructions"},
    {"init = { step { name = 'x', run = function() end } }", "step x has no plan"},
    {"init = { step { name = 'x', instructions = 'y', run = function() end } }",
     "a manual step (one with instructions) can't have a run or undo function"},
    {"init = { step { name = 'x', instructions = 'y', after = 'x' } }",
     "there is no earlier step x"},
    {"migrate = { step { name = 'x', run = 'rsync', plan = function() end } }",
     "run must be a function, not a string"},
};

TEST_EACH(invalid_check_or_step_is_refused_with_its_line, COUNT(wrong))
{
    const char *text = fake_make_policy(wrong[_i].keys);

    ck_assert_int_eq(fake_try_load(text, strlen(text), 0, 0), BATON_INVALID);
    ck_assert_msg(strstr(fake_error.text, wrong[_i].words) != NULL, "%s", fake_error.text);
    ck_assert_msg(strncmp(fake_error.text, "test.lua:", 9) == 0, "%s", fake_error.text);
}

/* ---- Running --------------------------------------------------------------------------------- */

TEST(a_check_answers_with_its_advice)
{
    struct fake_end end;

    fake_load(fake_make_policy(
        "checks = { check { name = 'a', advice = 'look there', run = function(node)\n"
        "    return node:exec { command = { 'fail' } } end },\n"
        "  check { name = 'b', on = 'group', run = function(node)\n"
        "    return node == nil and 'question', 'no node', 'do this' end } }"));
    end = run_task(POLICY_CHECK, 0, 1);
    ck_assert_int_eq(end.result.outcome, GROUP_FAIL);
    ck_assert_str_eq(end.detail, "exit code 1");
    ck_assert_str_eq(more, "look there");
    ck_assert(!fake.last.acts);
    end = run_task(POLICY_CHECK, 1, 0);
    ck_assert_int_eq(end.result.outcome, GROUP_OK);
    ck_assert_str_eq(more, "do this");
}

static const struct {
    const char *answer, *advice, *text;
} advised[] = {
    {"/srv/a", "{ 'rm %s; sync', out }", "rm /srv/a; sync"},
    {"/srv/a /etc", "{ 'rm %s; sync', out }", "rm /FULL/PATH; sync"},
    {"-rf", "{ 'on %s: %s', node.name, { 'rm %s', out } }", "on server02: rm NAME"},
    {"a;reboot", "'rm ' .. out .. ' && sync'", "rm NAME && sync"},
    {"x/a$(id)/y", "'rm /srv/' .. out:sub(3, -3)", "rm /FULL/PATH"},
    {"a ; reboot", "'rm ' .. out", "rm a NAME reboot"},
    {"a, (b)", "'see the log, and restart (as root)'", "see the log, and restart (as root)"},
};

TEST_EACH(only_plain_words_of_a_server_enter_advice, COUNT(advised))
{
    char checks[512];

    snprintf(
        checks, sizeof checks,
        "checks = { check { name = 'a', run = function(node)\n"
        "    local out = parallel(function() return node:exec { command = { 'say', '%s' } } "
        "end).out\n"
        "    return false, 'bad', %s end } }",
        advised[_i].answer, advised[_i].advice);
    fake_load(fake_make_policy(checks));
    run_task(POLICY_CHECK, 0, 1);
    ck_assert_str_eq(more, advised[_i].text);
}

TEST(check_that_returns_nil_is_unknown)
{
    fake_load(fake_make_policy("checks = { check { name = 'a', run = function()\n"
                               "    return nil, 'nobody answers' end } }"));
    ck_assert_int_eq(run_task(POLICY_CHECK, 0, 0).result.outcome, GROUP_UNKNOWN);
    ck_assert_str_eq(end_of_task.detail, "nobody answers");
}

TEST(a_plan_is_a_list_of_lines)
{
    fake_load(
        fake_make_policy("migrate = { step { name = 'a', on = 'each', run = function() end,\n"
                         "  plan = function(node) return { node.name .. ': one', 'two' } end } }"));
    ck_assert_int_eq(
        run_task(POLICY_STEP_PLAN, POLICY_STEP_INDEX(POLICY_MIGRATE, 0), 1).result.outcome,
        GROUP_OK);
    ck_assert_str_eq(more, "server02: one\ntwo");
}

static const char undone[] =
    "init = { step { name = 'skip', instructions = 'x' },\n"
    "  step { name = 'a', on = 'each', plan = function() return {} end,\n"
    "    run = function(node) node:exec { command = { 'say', 'x' } } return true, 'done so', "
    "'old value' end,\n"
    "    undo = function(node, memo) return memo == 'of ' .. node.name, tostring(memo) end },\n"
    "  step { name = 'b', plan = function() return {} end, run = function() end,\n"
    "    undo = function(node, memo) return node == nil and memo == 'mine', tostring(memo) end } }";

TEST(run_returns_the_memo_for_its_undo)
{
    int step = POLICY_STEP_INDEX(POLICY_INIT, 1);

    fake_load(fake_make_policy(undone));
    ck_assert_int_eq(run_task(POLICY_STEP_RUN, step, 0).result.outcome, GROUP_OK);
    ck_assert_str_eq(end_of_task.detail, "done so");
    ck_assert_str_eq(more, "old value");
    ck_assert(fake.last.acts);
    ck_assert_int_eq(run_task(POLICY_STEP_UNDO, step, 0).result.outcome, GROUP_FAIL);
    ck_assert_str_eq(end_of_task.detail, "nil");
    policy_set_undo_data(fake_policy, step, 0, "of server01", &fake_error);
    policy_set_undo_data(fake_policy, step, 1, "of server02", &fake_error);
    ck_assert_int_eq(run_task(POLICY_STEP_UNDO, step, 0).result.outcome, GROUP_OK);
    ck_assert_int_eq(run_task(POLICY_STEP_UNDO, step, 1).result.outcome, GROUP_OK);
    step = POLICY_STEP_INDEX(POLICY_INIT, 2);
    ck_assert_int_eq(run_task(POLICY_STEP_RUN, step, 0).result.outcome, GROUP_OK);
    policy_set_undo_data(fake_policy, step, 0, "mine", &fake_error);
    ck_assert_int_eq(run_task(POLICY_STEP_UNDO, step, 0).result.outcome, GROUP_OK);
}

TEST(exec_accepts_only_known_progress_formats)
{
    int step = POLICY_STEP_INDEX(POLICY_MIGRATE, 0);

    fake_load(fake_make_policy(
        "migrate = { step { name = 'a', plan = function() return {} end, run = function()\n"
        "  local result = exec { command = { 'ok' }, progress = 'robocopy' }\n"
        "  return result.ok, 'copied' end },\n"
        "  step { name = 'b', plan = function() return {} end, run = function()\n"
        "  return exec { command = { 'ok' }, progress = 'cp' } end } }"));
    ck_assert_int_eq(run_task(POLICY_STEP_RUN, step, 0).result.outcome, GROUP_OK);
    ck_assert_str_eq(fake.last.u.exec.progress, "robocopy");
    ck_assert_int_eq(run_task(POLICY_STEP_RUN, step + 1, 0).result.outcome, GROUP_FAIL);
    ck_assert(end_of_task.result.broken);
    ck_assert_msg(
        strstr(end_of_task.detail, "progress = \"cp\": there is no such choice") != NULL, "%s",
        end_of_task.detail);
}

TEST(shadow_mode_runs_no_step)
{
    fake_load(fake_make_policy("init = { step { name = 'a', plan = function() return {} end,\n"
                               "  run = function() return exec { command = { 'move' } } end } }"));
    run_task(POLICY_STEP_RUN, POLICY_STEP_INDEX(POLICY_INIT, 0), 0);
    ck_assert(end_of_task.result.shadowed);
    ck_assert_str_eq(end_of_task.detail, "would run move");
}

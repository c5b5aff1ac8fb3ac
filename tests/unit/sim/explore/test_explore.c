/* Tests the explorer: it finds the defects of bad policies, writes each as a scenario that fails in
 * the same way, and finds nothing in the shipped policies. */
#include "dry_run/simulation.h"
#include "fixtures/simulated/site_resources.h"
#include "fixtures/temporary.h"
#include "sim/explore/explore.h"
#include "unit.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- Helpers ---- */

static struct site make_two_node_site(void)
{
    return (struct site){.group = "mail",
                         .floating = "10.9.0.100/24",
                         .interface = "eth0",
                         .share = "/srv/mail",
                         .gateway = "10.9.0.254",
                         .n_nodes = 2,
                         .node = {
                             {"server01", "10.9.0.1", "ssh", 1, NULL, 0, 0},
                             {"server02", "10.9.0.2", "ssh", 2, NULL, 0, 0},
                         }};
}

static struct simulation *simulation;
static struct baton_error error;
static struct explore_result result;

static const char *library = SOURCE_DIR "/lua";

static void open_simulation(const char *file, const struct site *site)
{
    static char path[512]; /* the simulation keeps this pointer */

    snprintf(path, sizeof path, SOURCE_DIR "/%s", file);
    if (simulation_load_policy(
            path, library, &(struct policy_limits){0}, site, &simulation, &error) != BATON_OK) {
        ck_abort_msg("%s: %s", file, error.text);
    }
}

/* Runs the explorer, with two workers unless `setup` sets a number. */
static enum baton_err run_explorer(struct explore_setup setup)
{
    setup.jobs = setup.jobs == 0 ? 2 : setup.jobs;
    simulation_fill_setup(simulation, &setup.run);
    explore_result_fini(&result);
    return explore(&setup, &result, &error);
}

static void explore_bad_policy(const char *name, struct explore_setup setup)
{
    static const struct world_pair fence = {"fence", "test"};
    struct site site = make_two_node_site();
    char file[256];

    snprintf(file, sizeof file, "tests/policy/bad/%s.lua", name);
    site.param = &fence;
    site.n_params = strstr(name, "fence") != NULL;
    open_simulation(file, &site);
    if (run_explorer(setup) != BATON_OK) {
        ck_abort_msg("%s: %s", name, error.text);
    }
}

static void close_simulation(void)
{
    explore_result_fini(&result);
    simulation_free(simulation);
    simulation = NULL;
}

/* Parses and runs the scenario that the explorer wrote, as `baton simulate` does. The run must
 * fail, and leaves its message in `error`. */
static void replay_on_site(struct site site)
{
    const char *text = result.failure.scenario;
    struct run_setup setup = {.seed = 1};
    struct scenario *scenario = NULL;
    struct run *run = NULL;

    ck_assert_msg(
        scenario_read("found.lua", text, strlen(text), &site, &scenario, &error) == BATON_OK,
        "%s\n%s", error.text, text);
    simulation_fill_setup(simulation, &setup);
    setup.scenario = scenario;
    ck_assert_int_eq(run_new(&setup, &run, &error), BATON_OK);
    ck_assert_msg(run_scenario(run, &error) != BATON_OK, "the scenario does not fail:\n%s", text);
    run_free(run);
    scenario_free(scenario);
}

static void replay_failure(void)
{
    replay_on_site(make_two_node_site());
}

/* ---- Bad policies ---------------------------------------------------------------------------- */

static const struct bad {
    const char *name;
    int faults; /* number of faults needed */
    enum explore_failure_kind kind;
    const char *text;  /* substring of the explorer's message */
    const char *error; /* substring of the replay's error */
} bads[] = {
    {"no-fencing", 1, EXPLORE_UNSAFE_START, "while address was not stopped on server01",
     "no service start before all other nodes are stopped"},
    {"start-before-stop", 1, EXPLORE_SPLIT_BRAIN, "two nodes serve: server01 and server02",
     "two nodes serve"},
    /* The engine drops steps of an older epoch and stops unexpected instances, but it sees a
     * probe's side effects on a node only afterwards. */
    {"ignores-the-epoch", 1, EXPLORE_SPLIT_BRAIN, "two nodes serve: server01 and server02",
     "two nodes serve"},
    {"fences-the-wrong-node", 1, EXPLORE_LOST_DATA, "server02.power.off was done to server02",
     " in the timeline"},
    /* The engine ends each attempt at its deadline, undoes the start and tries another node. */
    {"waits-for-ever", 1, EXPLORE_FAILED_MOVE, "a move to server01 failed",
     "no move of the service that fails and is rolled back"},
    {"starts-the-wrong-unit", 1, EXPLORE_FAILED_MOVE, "a move to server02 failed",
     "no move of the service that fails and is rolled back"},
    {"verifies-the-wrong-node", 1, EXPLORE_FAILED_MOVE, "a move to server02 failed",
     "no move of the service that fails and is rolled back"},
    {"forgets-the-address", 1, EXPLORE_UNSAFE_START, "while address was not stopped on server01",
     "no service start before all other nodes are stopped"},
    {"believes-itself", 1, EXPLORE_NOT_SERVED, "although server01 could serve",
     "expected no broken promise"},
    {"believes-its-fence", 2, EXPLORE_UNSAFE_START, "while address was not stopped on server01",
     "no service start before all other nodes are stopped"},
    /* The message quotes the step's own error, with the failing line. */
    {"starts-a-typo", 1, EXPLORE_BROKEN, "starts-a-typo.lua:8: a node has no 'exce'",
     "no policy error"},
    {"asks-nobody", 1, EXPLORE_BLOCKED, "query = node.name .. \".service:NAME.running\"",
     "the group was blocked"},
    {"burns-its-budget", 1, EXPLORE_BROKEN, ": the policy used up its budget",
     "burns-its-budget.lua:"}, /* somewhere in its loop */
};

/* True in the suite "night". Other runs leave out the exhaustive searches. */
static bool is_exhaustive(void)
{
    return getenv("BATON_TEST_ALL") != NULL && getenv("BATON_TEST_SECONDS") == NULL && !SANITIZED;
}

/* Returns the number of rows to explore in a table of shipped policies. */
static int count_rows(int all)
{
    if (SANITIZED) {
        return 1;
    }
    return getenv("BATON_TEST_ALL") != NULL ? all : 0;
}

/* Returns the search for one of `rows` shipped policies: all single faults and a few stories.
 * With BATON_TEST_SECONDS, which the two tables share, it adds double faults and many new seeds. */
static struct explore_setup plan_search(int rows)
{
    const char *seconds = getenv("BATON_TEST_SECONDS"), *seed = getenv("BATON_SEED");

    if (seconds == NULL) {
        return (struct explore_setup){.faults = 1, .seeds = SANITIZED ? 3 : 20, .first_seed = 1};
    }
    return (struct explore_setup){.faults = 2,
                                  .seeds = 2000,
                                  .first_seed = seed != NULL ? strtoul(seed, NULL, 10) : 1,
                                  .time_ms = strtol(seconds, NULL, 10) * 1000 / 2 / rows};
}

FIXTURE(.timeout_s = 1800)

TEST_EACH(a_bad_policy_is_found_and_its_scenario_fails_likewise, is_exhaustive() ? COUNT(bads) : 1)
{
    const struct bad *bad = &bads[_i];

    explore_bad_policy(bad->name, (struct explore_setup){.faults = bad->faults});
    ck_assert_msg(result.failed, "%s: nothing found", bad->name);
    ck_assert_msg(
        result.failure.kind == bad->kind, "%s: %s: %s", bad->name,
        explore_failure_name(result.failure.kind), result.failure.text);
    ck_assert_msg(
        strstr(result.failure.text, bad->text) != NULL, "%s: %s", bad->name, result.failure.text);
    ck_assert_msg(result.failure.replays, "%s:\n%s", bad->name, result.failure.scenario);
    replay_failure();
    ck_assert_msg(
        strstr(error.text, bad->error) != NULL, "%s: %s\n%s", bad->name, error.text,
        result.failure.scenario);
    close_simulation();
}

/* A resource kind that reports another state as "stopped" defeats the proof of a stop. */
static const struct weak_kind {
    const char *state;
    enum sim_fault_kind fault;
    int faults;
} weak_kinds[] = {
    {"failed", SIM_FAIL_UNIT, 1},
};

TEST_EACH(a_kind_that_hides_a_state_is_found, is_exhaustive() ? COUNT(weak_kinds) : 0)
{
    const struct weak_kind *weak = &weak_kinds[_i];
    struct explore_setup setup = {.faults = weak->faults, .depth = 1};
    struct world_pair hidden = {"hidden_state", weak->state};
    struct site site = make_two_node_site();

    site.floating = site.interface = NULL;
    open_simulation("tests/policy/one-resource.lua", &site);
    ck_assert_msg(run_explorer(setup) == BATON_OK, "%s", error.text);
    ck_assert_msg(!result.failed, "%s", result.failure.scenario);
    close_simulation();

    site.param = &hidden;
    site.n_params = 1;
    open_simulation("tests/policy/one-resource.lua", &site);
    ck_assert_msg(run_explorer(setup) == BATON_OK, "%s", error.text);
    ck_assert(result.failed);
    ck_assert_msg(
        strstr(result.failure.scenario, sim_fault_definition(weak->fault)->name) != NULL, "%s",
        result.failure.scenario);
    ck_assert(result.failure.replays);
    close_simulation();
}

TEST_EACH(a_policy_that_forgets_its_start_record_is_found, is_exhaustive())
{
    struct explore_setup setup = {.faults = 1, .depth = 30};
    static char path[64];
    char directory[] = "/tmp/baton-library.XXXXXX", command[1024];
    struct world_pair forgets = {"forgets", "true"};
    struct site site = make_two_node_site();

    site.share = site.floating = site.interface = NULL;
    open_simulation("tests/policy/edited.lua", &site);
    ck_assert_msg(run_explorer(setup) == BATON_OK, "%s", error.text);
    ck_assert_msg(!result.failed, "%s", result.failure.scenario);
    close_simulation();

    /* A library in which the resources of an earlier configuration are forgotten. */
    ck_assert_ptr_nonnull(mkdtemp(directory));
    snprintf(
        command, sizeof command,
        "cd %s && cp -R " SOURCE_DIR "/lua " SOURCE_DIR
        "/policies . && echo 'return { new = function() end }' >lua/old_resources.lua",
        directory);
    ck_assert_int_eq(system(command), 0); /* NOLINT(cert-env33-c): the test's own folder */
    snprintf(path, sizeof path, "%s/lua", directory);
    library = path;
    site.param = &forgets;
    site.n_params = 1;
    open_simulation("tests/policy/edited.lua", &site);
    ck_assert_msg(run_explorer(setup) == BATON_OK, "%s", error.text);
    library = SOURCE_DIR "/lua";
    ck_assert(temporary_remove(directory));
    ck_assert(result.failed);
    ck_assert_msg(
        strstr(result.failure.scenario, "edit = ") != NULL, "%s", result.failure.scenario);
    ck_assert(result.failure.replays);
    close_simulation();
}

/* The explorer combines two faults only if each is harmless alone. */
TEST_EACH(two_fault_defect_is_not_found_with_one_fault, is_exhaustive())
{
    explore_bad_policy("believes-its-fence", (struct explore_setup){.faults = 1});
    ck_assert(!result.failed);
    ck_assert(result.complete);
    close_simulation();
}

/* Treating unknown as failed would move the service when only the link to the active node is cut.
 * The engine prevents that: a node that is not proven stopped is not clear, so the group blocks
 * until an operator decides. The explorer finds no failure, only runs that wait. */
TEST_EACH(engine_makes_treating_unknown_as_failed_harmless, is_exhaustive())
{
    explore_bad_policy("unknown-is-failed", (struct explore_setup){.faults = 1});
    ck_assert_msg(!result.failed, "%s", result.failure.text);
    ck_assert_int_gt(result.waits, 0);
    close_simulation();
}

/* The engine refuses to load a policy with a transition that the state machine does not have. */
TEST(invalid_state_transition_is_refused_at_load)
{
    struct site site = make_two_node_site();

    open_simulation("tests/policy/bad/no-such-edge.lua", &site);
    ck_assert_int_eq(run_explorer((struct explore_setup){.faults = 1}), BATON_INVALID);
    ck_assert_msg(
        strstr(error.text, "no-such-edge.lua:13:") != NULL && strstr(error.text, "Active") != NULL,
        "%s", error.text);
    close_simulation();
}

/* ---- Shipped policies ------------------------------------------------------------------------ */

static const struct shipped {
    const char *file;
    struct world_pair set[3];
    int n_sets;
} shippeds[] = {
    {"policies/postfix-floating-ip.lua", {{0}}, 0},
    {"policies/postfix-floating-ip.lua", {{"standby", "cold"}}, 1},
    {"policies/postfix-floating-ip.lua", {{"fence", "hook"}}, 1},
    {"policies/postfix-floating-ip.lua", {{"failback_after", "5"}, {"restarts", "0"}}, 2},
    {"policies/default.lua", {{"name", "licensed.service"}, {"port", "7000"}}, 2},
    {"policies/default.lua", {{"name", "a.service"}, {"fence", "hook"}}, 2},
    {"policies/smartermail-linux.lua", {{0}}, 0},
    {"policies/smartermail-linux.lua", {{"fence", "hook"}, {"restarts", "0"}}, 2},
    {"policies/smartermail-nlb.lua", {{0}}, 0},
    {"policies/smartermail-nlb.lua", {{"fence", "hook"}, {"order", "service-first"}}, 2},
    {"policies/default.lua",
     {{"name", "a.service"}, {"fence", "agent agent=a server01/plug=1 server02/plug=2"}},
     2},
    {"policies/smartermail-linux.lua", {{"fence", "share server=nas01"}}, 1},
    {"policies/smartermail-nlb.lua", {{"fence", "share server=nas01"}}, 1},
    {"policies/default.lua", {{"name", "a.service"}, {"fence", "self"}}, 2},
    {"policies/smartermail-nlb.lua", {{"fence", "self"}}, 1},
};

/* Leading pairs "name" and "port" are attributes of a <unit>; the others are settings. */
static void configure_site(struct site *site, const struct shipped *shipped)
{
    const struct world_pair *set = shipped->set;
    int n = 0;

    while (n < shipped->n_sets &&
           (strcmp(set[n].name, "name") == 0 || strcmp(set[n].name, "port") == 0)) {
        n++;
    }
    if (n > 0) {
        site_resources_set(site, "unit", set, n);
    }
    site->param = set + n;
    site->n_params = shipped->n_sets - n;
}

static void explore_shipped_policy(const struct shipped *shipped, struct explore_setup setup)
{
    struct site site = make_two_node_site();

    configure_site(&site, shipped);
    if (strstr(shipped->file, "nlb") != NULL) {
        site.interface = NULL;
        site.share = "\\\\NAS01\\SmarterMail";
        site.node[0].transport = site.node[1].transport = "winrm";
    }
    open_simulation(shipped->file, &site);
    if (run_explorer(setup) != BATON_OK) {
        ck_abort_msg("%s: %s", shipped->file, error.text);
    }
    ck_assert_msg(
        !result.failed, "%s: %s\n%s", shipped->file, result.failure.text, result.failure.scenario);
    ck_assert(result.complete || setup.time_ms > 0);
    simulation_free(simulation);
}

TEST_EACH(nothing_is_found_in_a_shipped_policy, count_rows(COUNT(shippeds)))
{
    explore_shipped_policy(&shippeds[_i], plan_search(COUNT(shippeds)));
    ck_assert(!result.complete || result.done.runs > 200);
    ck_assert(!result.complete || result.waits > 0);
    explore_result_fini(&result);
}

TEST_EACH(split_brain_occurs_if_nodes_do_not_check_late_operations, is_exhaustive())
{
    struct site site = make_two_node_site();
    struct explore_setup setup = {.faults = 2, .depth = 1, .jobs = 2};

    open_simulation("policies/postfix-floating-ip.lua", &site);
    simulation_fill_setup(simulation, &setup.run);
    setup.run.unchecked = true;
    ck_assert_int_eq(explore(&setup, &result, &error), BATON_OK);
    ck_assert(result.failed);
    ck_assert_int_eq(result.failure.kind, EXPLORE_SPLIT_BRAIN);
    ck_assert_msg(
        strstr(result.failure.scenario, "action_late") != NULL, "%s", result.failure.scenario);
    close_simulation();
}

/* ---- Search properties ---- */

TEST_EACH(pruning_hides_nothing, is_exhaustive())
{
    static const struct bad *const some[] = {&bads[0], &bads[3], &bads[5], &bads[8], &bads[9]};
    struct explore_failure pruned;
    int i;

    for (i = 0; i < COUNT(some); i++) {
        explore_bad_policy(some[i]->name, (struct explore_setup){.faults = some[i]->faults});
        ck_assert(result.failed);
        pruned = result.failure;
        result.failure.scenario = NULL;
        simulation_free(simulation);
        explore_bad_policy(
            some[i]->name, (struct explore_setup){.faults = some[i]->faults, .unpruned = true});
        ck_assert_int_eq(result.done.pruned, 0);
        ck_assert_int_eq(result.failure.kind, pruned.kind);
        ck_assert_str_eq(result.failure.text, pruned.text);
        ck_assert_str_eq(result.failure.scenario, pruned.scenario);
        free(pruned.scenario);
        close_simulation();
    }
    explore_shipped_policy(&shippeds[0], (struct explore_setup){.faults = 1, .unpruned = true});
    ck_assert_int_eq(result.done.pruned, 0);
    explore_result_fini(&result);
}

/* Formats the result of the exploration, without the elapsed time. */
static void format_result(char *text, size_t size)
{
    /* When one worker finds a failure, the others have run ahead. */
    int64_t runs = result.failure.scenario == NULL ? result.done.runs : 0;

    snprintf(
        text, size, "%lld %lld %lld %lld %lld %d\n%s\n%s", (long long)runs,
        (long long)result.done.states, (long long)result.done.pruned, (long long)result.points,
        (long long)result.waits, result.failure.faults, result.failure.text,
        result.failure.scenario != NULL ? result.failure.scenario : "");
}

TEST_EACH(the_number_of_workers_changes_nothing, is_exhaustive())
{
    static char one[8192], three[8192];
    struct explore_setup setup = {.faults = 2, .seeds = 10, .first_seed = 1, .jobs = 1};

    explore_bad_policy("believes-its-fence", setup);
    format_result(one, sizeof one);
    setup.jobs = 3;
    ck_assert_int_eq(run_explorer(setup), BATON_OK);
    format_result(three, sizeof three);
    ck_assert_str_eq(one, three);
    close_simulation();

    setup = (struct explore_setup){.faults = 1, .seeds = 10, .first_seed = 5, .jobs = 1};
    explore_shipped_policy(&shippeds[0], setup);
    format_result(one, sizeof one);
    setup.jobs = 3;
    explore_shipped_policy(&shippeds[0], setup);
    format_result(three, sizeof three);
    ck_assert_str_eq(one, three);
    explore_result_fini(&result);
}

TEST(a_random_failure_is_found_again_by_its_seed_alone)
{
    struct explore_setup setup = {.seeds = 200, .first_seed = 1};
    struct explore_failure first;

    explore_bad_policy("ignores-the-epoch", setup);
    ck_assert(result.failed);
    ck_assert(result.failure.replays);
    first = result.failure;
    result.failure.scenario = NULL;
    ck_assert_int_gt(first.seed, 0);
    setup.seeds = 1;
    setup.first_seed = first.seed;
    ck_assert_int_eq(run_explorer(setup), BATON_OK);
    ck_assert_str_eq(result.failure.text, first.text);
    ck_assert_str_eq(result.failure.scenario, first.scenario);
    replay_failure();
    free(first.scenario);
    close_simulation();
}

TEST(search_ends_on_interrupt_or_time_limit)
{
    static volatile sig_atomic_t stop = 1;

    explore_bad_policy("believes-its-fence", (struct explore_setup){.faults = 2, .stop = &stop});
    ck_assert(result.interrupted);
    ck_assert(!result.complete);
    ck_assert(!result.failed);
    ck_assert_int_eq(
        run_explorer((struct explore_setup){.faults = 4, .seeds = 1000000, .time_ms = 1}),
        BATON_OK);
    ck_assert(!result.complete);
    ck_assert(!result.interrupted);
    close_simulation();
}

/* Kills the first child of this process, which is a worker. */
static void kill_worker(void *arg, const struct explore_progress *progress)
{
    FILE *children = fopen("/proc/thread-self/children", "r");
    int pid;

    (void)arg;
    (void)progress;
    ck_assert_ptr_nonnull(children);
    if (fscanf(children, "%d", &pid) == 1) {
        kill(pid, SIGUSR2);
    }
    fclose(children);
}

TEST(the_death_of_a_worker_is_reported)
{
    struct site site = make_two_node_site();

    open_simulation("tests/policy/bad/no-fencing.lua", &site);
    ck_assert_int_eq(
        run_explorer((struct explore_setup){.faults = 1, .progress = kill_worker}), BATON_BUG);
    ck_assert_ptr_nonnull(strstr(error.text, "a worker process was killed by a signal"));
    ck_assert_ptr_nonnull(strstr(error.text, "; it was trying "));
    close_simulation();
}

static volatile sig_atomic_t enough;

/* Stops the search after the first work unit. One fault breaks this policy, and that unit's finding
 * is recorded before this callback runs. */
static void stop_after_first_unit(void *arg, const struct explore_progress *progress)
{
    (void)arg;
    enough = enough || (progress->level == 1 && progress->tasks_done > 0);
}

TEST(failure_found_before_an_interrupt_is_reported)
{
    explore_bad_policy(
        "no-fencing",
        (struct explore_setup){
            .faults = 1, .jobs = 1, .stop = &enough, .progress = stop_after_first_unit});
    ck_assert(result.interrupted);
    ck_assert(result.failed);
    ck_assert_int_eq(result.failure.kind, EXPLORE_UNSAFE_START);
    ck_assert(result.failure.cut);
    ck_assert(result.failure.untried);
    replay_failure(); /* the unshrunk scenario fails too */
    ck_assert_msg(strstr(error.text, "no service start before") != NULL, "%s", error.text);
    close_simulation();
}

TEST(time_bound_is_derived_from_the_policy_timeouts)
{
    struct policy_table *table = calloc(1, sizeof *table);
    int64_t least;

    ck_assert_ptr_nonnull(table);
    least = 120000 + 30000;
    ck_assert_int_eq(explore_allowed_recovery_ms(table), least);
    table->rules.n_resources = 1;
    table->rules.resource[0].start_timeout_ms = 3000;
    table->rules.resource[0].stop_timeout_ms = 2000;
    ck_assert_int_eq(explore_allowed_recovery_ms(table), least + 21000);
    free(table);
}

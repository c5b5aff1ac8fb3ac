/* The explorer: it finds what bad policies do, writes it as a scenario that fails in the same
 * way, and finds nothing in the shipped ones. */
#include "check/simulation.h"
#include "fixtures/simulated/site_resources.h"
#include "sim/explore/explore.h"
#include "unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- The stage ---------------------------------------------------------------------------- */

static struct site two_nodes(void)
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

/* A Baton on each, as the first one sees it. */
static struct site peer_nodes(int n_nodes)
{
    struct site site = two_nodes();

    site.self = site.node[0].name;
    site.n_nodes = n_nodes;
    site.node[0].transport = "local";
    site.node[1].transport = "peer";
    site.node[2] = (struct site_node){"server03", "10.9.0.3", "peer", 3, NULL, 0, 0};
    return site;
}

static struct simulation *stage;
static struct baton_error error;
static struct explore_result result;

static void open_stage(const char *file, const struct site *site)
{
    static char path[512]; /* the stage keeps it */

    snprintf(path, sizeof path, SOURCE_DIR "/%s", file);
    if (simulation_open_policy(
            path, SOURCE_DIR "/lua", &(struct policy_limits){0}, site, &stage, &error) !=
        BATON_OK) {
        ck_abort_msg("%s: %s", file, error.text);
    }
}

/* With two workers unless the set-up says more. */
static enum baton_err look_for(struct explore_setup setup)
{
    setup.jobs = setup.jobs == 0 ? 2 : setup.jobs;
    simulation_setup(stage, &setup.run);
    explore_result_fini(&result);
    return explore(&setup, &result, &error);
}

static void explore_bad(const char *name, struct explore_setup setup)
{
    struct site site = two_nodes();
    char file[256];

    snprintf(file, sizeof file, "tests/policy/bad/%s.lua", name);
    open_stage(file, &site);
    if (look_for(setup) != BATON_OK) {
        ck_abort_msg("%s: %s", name, error.text);
    }
}

static void close_stage(void)
{
    explore_result_fini(&result);
    simulation_close(stage);
    stage = NULL;
}

/* Read the scenario anew and play it, as `baton simulate` does; its error says what failed. */
static void replay_for(struct site site)
{
    const char *text = result.failure.scenario;
    struct run_setup setup = {.seed = 1};
    struct scenario *scenario = NULL;
    struct run *run = NULL;

    ck_assert_msg(
        scenario_read("found.lua", text, strlen(text), &site, &scenario, &error) == BATON_OK,
        "%s\n%s", error.text, text);
    simulation_setup(stage, &setup);
    setup.scenario = scenario;
    ck_assert_int_eq(run_new(&setup, &run, &error), BATON_OK);
    ck_assert_msg(run_scenario(run, &error) != BATON_OK, "it does not fail:\n%s", text);
    run_free(run);
    scenario_free(scenario);
}

static void replay(void)
{
    replay_for(two_nodes());
}

/* ---- Bad policies ---------------------------------------------------------------------------- */

static const struct bad {
    const char *name;
    int faults; /* so many it takes */
    enum explore_failure_kind kind;
    const char *text;  /* part of what the explorer says */
    const char *error; /* part of what the scenario's replay says */
} bads[] = {
    {"no-fencing", 1, EXPLORE_UNSAFE_START, "while address was not stopped on server01",
     "no start while another node is not stopped"},
    {"start-before-stop", 1, EXPLORE_SPLIT_BRAIN, "two nodes serve: server01 and server02",
     "two nodes serve"},
    /* C drops the steps of an older epoch, and stops who runs an unexpected instance; but what a
     * probe does on a node it sees only when it is done. */
    {"ignores-the-epoch", 1, EXPLORE_SPLIT_BRAIN, "two nodes serve: server01 and server02",
     "two nodes never to serve at once"},
    {"fences-the-wrong-node", 1, EXPLORE_LOST_DATA, "server02.power.off was done to server02",
     "not to be said"},
    /* C ends each attempt at its deadline, undoes the start and tries elsewhere. */
    {"waits-for-ever", 1, EXPLORE_FAILED_MOVE, "a move to server01 failed",
     "no move that is undone"},
    {"starts-the-wrong-unit", 1, EXPLORE_FAILED_MOVE, "a move to server02 failed",
     "no move that is undone"},
    {"verifies-the-wrong-node", 1, EXPLORE_FAILED_MOVE, "a move to server02 failed",
     "no move that is undone"},
    {"forgets-the-address", 1, EXPLORE_UNSAFE_START, "while address was not stopped on server01",
     "no start while another node is not stopped"},
    {"believes-itself", 1, EXPLORE_NOT_SERVED, "nobody serves for", "outage"},
    {"believes-its-fence", 2, EXPLORE_UNSAFE_START, "while address was not stopped on server01",
     "no start while another node is not stopped"},
    /* The step's own words, with the line that broke. */
    {"starts-a-typo", 1, EXPLORE_FAILED_MOVE, "starts-a-typo.lua:9: a node has no 'exce'",
     "no move that is undone"},
    {"asks-nobody", 1, EXPLORE_BLOCKED, "asks = node.name .. \".service:NAME.running\"", "hold"},
    {"burns-its-budget", 1, EXPLORE_BROKEN, ": used up its budget",
     "burns-its-budget.lua:"}, /* somewhere in its loop */
};

/* Without BATON_TEST_ALL, every other row of a table is explored. */
static int stride(void)
{
    return getenv("BATON_TEST_ALL") != NULL ? 1 : 2;
}

/* With sanitizers, only the first row is. */
static int count_rows(int all)
{
    return ONE_IN > 1 ? 1 : (all + stride() - 1) / stride();
}

FIXTURE(.timeout_s = 1800)

TEST_EACH(a_bad_policy_is_found_and_its_scenario_fails_likewise, ONE_IN > 1 ? 1 : COUNT(bads))
{
    const struct bad *bad = &bads[_i];

    explore_bad(bad->name, (struct explore_setup){.faults = bad->faults});
    ck_assert_msg(result.failed, "%s: nothing found", bad->name);
    ck_assert_msg(
        result.failure.kind == bad->kind, "%s: %s: %s", bad->name,
        explore_failure_name(result.failure.kind), result.failure.text);
    ck_assert_msg(
        strstr(result.failure.text, bad->text) != NULL, "%s: %s", bad->name, result.failure.text);
    ck_assert_msg(result.failure.replays, "%s:\n%s", bad->name, result.failure.scenario);
    replay();
    ck_assert_msg(
        strstr(error.text, bad->error) != NULL, "%s: %s\n%s", bad->name, error.text,
        result.failure.scenario);
    close_stage();
}

FIXTURE(.wide = true)

/* A kind that reports one of its states as "stopped" switches the proof of a stop off. */
static const struct weak_kind {
    const char *state;
    enum sim_fault_kind fault;
    int faults;
} weak_kinds[] = {
    {"failed", SIM_FAIL_UNIT, 1},
};

TEST_EACH(a_kind_that_hides_a_state_is_found, COUNT(weak_kinds))
{
    const struct weak_kind *weak = &weak_kinds[_i];
    struct explore_setup setup = {.faults = weak->faults, .depth = 1};
    struct world_pair hidden = {"hidden_state", weak->state};
    struct site site = two_nodes();

    site.floating = site.interface = NULL;
    open_stage("tests/policy/one-resource.lua", &site);
    ck_assert_msg(look_for(setup) == BATON_OK, "%s", error.text);
    ck_assert_msg(!result.failed, "%s", result.failure.scenario);
    close_stage();

    site.param = &hidden;
    site.n_params = 1;
    open_stage("tests/policy/one-resource.lua", &site);
    ck_assert_msg(look_for(setup) == BATON_OK, "%s", error.text);
    ck_assert(result.failed);
    ck_assert_msg(
        strstr(result.failure.scenario, sim_fault_row(weak->fault)->name) != NULL, "%s",
        result.failure.scenario);
    ck_assert(result.failure.replays);
    close_stage();
}

TEST(a_policy_that_forgets_its_start_record_is_found)
{
    struct explore_setup setup = {.faults = 1, .depth = 30};
    struct world_pair forgets = {"forgets", "true"};
    struct site site = two_nodes();

    site.share = site.floating = site.interface = NULL;
    open_stage("tests/policy/edited.lua", &site);
    ck_assert_msg(look_for(setup) == BATON_OK, "%s", error.text);
    ck_assert_msg(!result.failed, "%s", result.failure.scenario);
    close_stage();

    site.param = &forgets;
    site.n_params = 1;
    open_stage("tests/policy/edited.lua", &site);
    ck_assert_msg(look_for(setup) == BATON_OK, "%s", error.text);
    ck_assert(result.failed);
    ck_assert_msg(
        strstr(result.failure.scenario, "edit = ") != NULL, "%s", result.failure.scenario);
    ck_assert(result.failure.replays);
    close_stage();
}

/* Two faults at once are tried only where one alone does no harm. */
TEST(what_takes_two_faults_is_not_found_with_one)
{
    explore_bad("believes-its-fence", (struct explore_setup){.faults = 1});
    ck_assert(!result.failed);
    ck_assert(result.complete);
    close_stage();
}

/* Treating unknown as failed would move the service when only the way to the owner is cut.
 * C does not let it: who can't be seen out is not out, so the group holds and an operator
 * decides. Nothing is found, and there are runs that wait. */
TEST(that_unknown_is_taken_for_failed_is_harmless_by_c)
{
    explore_bad("unknown-is-failed", (struct explore_setup){.faults = 1});
    ck_assert_msg(!result.failed, "%s", result.failure.text);
    ck_assert_int_gt(result.waits, 0);
    close_stage();
}

/* A move without a handover is no edge of the machine: C does not load such a policy. */
TEST(an_edge_that_the_machine_does_not_have_is_refused_by_c)
{
    struct site site = two_nodes();

    open_stage("tests/policy/bad/no-such-edge.lua", &site);
    ck_assert_int_eq(look_for((struct explore_setup){.faults = 1}), BATON_INVALID);
    ck_assert_msg(
        strstr(error.text, "no-such-edge.lua:14:") != NULL && strstr(error.text, "Active") != NULL,
        "%s", error.text);
    close_stage();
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
#define FENCE_ROWS 5 /* the last ones; only a run of all tests has them */

/* Leading pairs "name" and "port" are attributes of a <unit>; the others are settings. */
static void configure(struct site *site, const struct shipped *shipped)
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

static void explore_shipped(const struct shipped *shipped, struct explore_setup setup)
{
    struct site site = two_nodes();

    configure(&site, shipped);
    if (strstr(shipped->file, "nlb") != NULL) {
        site.interface = NULL;
        site.share = "\\\\NAS01\\SmarterMail";
        site.node[0].transport = site.node[1].transport = "winrm";
    }
    open_stage(shipped->file, &site);
    if (look_for(setup) != BATON_OK) {
        ck_abort_msg("%s: %s", shipped->file, error.text);
    }
    ck_assert_msg(
        !result.failed, "%s: %s\n%s", shipped->file, result.failure.text, result.failure.scenario);
    ck_assert(result.complete);
    simulation_close(stage);
}

FIXTURE(.timeout_s = 1800)

TEST_EACH(
    nothing_is_found_in_a_shipped_policy,
    count_rows(COUNT(shippeds) - (stride() > 1 ? FENCE_ROWS : 0)))
{
    bool longer = getenv("BATON_TEST_LONG") != NULL;

    explore_shipped(
        &shippeds[_i * stride()], (struct explore_setup){.faults = longer ? 2 : 1,
                                                         .seeds = longer ? 2000 : 20,
                                                         .first_seed = 1});
    ck_assert_int_gt(result.done.runs, 200);
    ck_assert_int_gt(result.waits, 0);
    explore_result_fini(&result);
}

/* ---- Among peers ----------------------------------------------------------------------------- */

static const struct {
    int n_nodes;
    bool peer_consent;
    struct shipped shipped;
} peer_groups[] = {
    {2, false, {"policies/postfix-floating-ip.lua", {{0}}, 0}},
    {2, false, {"policies/postfix-floating-ip.lua", {{"standby", "cold"}}, 1}},
    {2, true, {"policies/postfix-floating-ip.lua", {{"fence", "hook"}}, 1}},
    {3, false, {"policies/postfix-floating-ip.lua", {{0}}, 0}},
    {2, true, {"policies/default.lua", {{"name", "a.service"}, {"port", "7000"}}, 2}},
    {3, true, {"policies/postfix-floating-ip.lua", {{"fence", "hook"}}, 1}},
    {2, true, {"policies/smartermail-linux.lua", {{0}}, 0}},
    {2, false, {"policies/default.lua", {{"name", "a.service"}}, 1}},
};

static void open_peers(int i, struct site *site, bool guardian)
{
    *site = peer_nodes(peer_groups[i].n_nodes);
    configure(site, &peer_groups[i].shipped);
    open_stage(peer_groups[i].shipped.file, site);
    stage->peers = (struct run_peers){.times = lease_times_default(),
                                      .guardian = guardian,
                                      .peer_consent = peer_groups[i].peer_consent};
}

TEST_EACH(nothing_is_found_in_a_shipped_policy_among_peers, count_rows(COUNT(peer_groups)))
{
    bool longer = getenv("BATON_TEST_LONG") != NULL;
    struct site site;

    open_peers(_i * stride(), &site, true);
    if (look_for((struct explore_setup){.faults = longer && site.n_nodes == 2 ? 2 : 1,
                                        .seeds = longer ? 2000 : 20,
                                        .first_seed = 1}) != BATON_OK) {
        ck_abort_msg("%s", error.text);
    }
    ck_assert_msg(!result.failed, "%s\n%s", result.failure.text, result.failure.scenario);
    ck_assert(result.complete);
    ck_assert_int_gt(result.done.runs, 400);
    close_stage();
}

FIXTURE(.wide = true)

TEST_EACH(if_servers_check_no_order_two_serve, stride() == 1)
{
    struct site site = two_nodes();
    struct explore_setup setup = {.faults = 2, .depth = 1, .jobs = 2};

    open_stage("policies/postfix-floating-ip.lua", &site);
    simulation_setup(stage, &setup.run);
    setup.run.unchecked = true;
    ck_assert_int_eq(explore(&setup, &result, &error), BATON_OK);
    ck_assert(result.failed);
    ck_assert_int_eq(result.failure.kind, EXPLORE_SPLIT_BRAIN);
    ck_assert_msg(
        strstr(result.failure.scenario, "action_late") != NULL, "%s", result.failure.scenario);
    close_stage();
}

FIXTURE()

/* A Baton that hangs stops nothing: that takes a guardian. */
TEST(without_guardians_two_serve)
{
    struct site site;

    open_peers(0, &site, false);
    ck_assert_int_eq(look_for((struct explore_setup){.faults = 1}), BATON_OK);
    ck_assert(result.failed);
    ck_assert_int_eq(result.failure.kind, EXPLORE_SPLIT_BRAIN);
    ck_assert_msg(strstr(result.failure.scenario, "hang") != NULL, "%s", result.failure.scenario);
    ck_assert(result.failure.replays);
    replay_for(peer_nodes(2));
    ck_assert_msg(strstr(error.text, "two nodes serve") != NULL, "%s", error.text);
    close_stage();
}

/* ---- How it looks ---------------------------------------------------------------------------- */

FIXTURE(.wide = true)

TEST_EACH(pruning_hides_nothing, stride() == 1)
{
    static const struct bad *const some[] = {&bads[0], &bads[3], &bads[5], &bads[8], &bads[9]};
    struct explore_failure pruned;
    int i;

    for (i = 0; i < COUNT(some); i++) {
        explore_bad(some[i]->name, (struct explore_setup){.faults = some[i]->faults});
        ck_assert(result.failed);
        pruned = result.failure;
        result.failure.scenario = NULL;
        simulation_close(stage);
        explore_bad(
            some[i]->name, (struct explore_setup){.faults = some[i]->faults, .unpruned = true});
        ck_assert_int_eq(result.done.pruned, 0);
        ck_assert_int_eq(result.failure.kind, pruned.kind);
        ck_assert_str_eq(result.failure.text, pruned.text);
        ck_assert_str_eq(result.failure.scenario, pruned.scenario);
        free(pruned.scenario);
        close_stage();
    }
    explore_shipped(&shippeds[0], (struct explore_setup){.faults = 1, .unpruned = true});
    ck_assert_int_eq(result.done.pruned, 0);
    explore_result_fini(&result);
}

/* All that is printed, but for the time. */
static void print(char *text, size_t size)
{
    snprintf(
        text, size, "%lld %lld %lld %lld %lld %d\n%s\n%s", (long long)result.done.runs,
        (long long)result.done.states, (long long)result.done.pruned, (long long)result.points,
        (long long)result.waits, result.failure.faults, result.failure.text,
        result.failure.scenario != NULL ? result.failure.scenario : "");
}

TEST_EACH(the_number_of_workers_changes_nothing, stride() == 1)
{
    static char one[8192], three[8192];
    struct explore_setup setup = {.faults = 2, .seeds = 10, .first_seed = 1, .jobs = 1};

    explore_bad("believes-its-fence", setup);
    print(one, sizeof one);
    setup.jobs = 3;
    ck_assert_int_eq(look_for(setup), BATON_OK);
    print(three, sizeof three);
    ck_assert_str_eq(one, three);
    close_stage();

    setup = (struct explore_setup){.faults = 1, .seeds = 10, .first_seed = 5, .jobs = 1};
    explore_shipped(&shippeds[0], setup);
    print(one, sizeof one);
    setup.jobs = 3;
    explore_shipped(&shippeds[0], setup);
    print(three, sizeof three);
    ck_assert_str_eq(one, three);
    explore_result_fini(&result);
}

FIXTURE()

TEST(a_random_failure_is_found_again_by_its_seed_alone)
{
    struct explore_setup setup = {.seeds = 200, .first_seed = 1};
    struct explore_failure first;

    explore_bad("ignores-the-epoch", setup);
    ck_assert(result.failed);
    ck_assert(result.failure.replays);
    first = result.failure;
    result.failure.scenario = NULL;
    ck_assert_int_gt(first.seed, 0);
    setup.seeds = 1;
    setup.first_seed = first.seed;
    ck_assert_int_eq(look_for(setup), BATON_OK);
    ck_assert_str_eq(result.failure.text, first.text);
    ck_assert_str_eq(result.failure.scenario, first.scenario);
    replay();
    free(first.scenario);
    close_stage();
}

TEST(it_ends_when_it_is_told_to)
{
    static volatile sig_atomic_t stop = 1;

    explore_bad("believes-its-fence", (struct explore_setup){.faults = 2, .stop = &stop});
    ck_assert(result.interrupted);
    ck_assert(!result.complete);
    ck_assert(!result.failed);
    ck_assert_int_eq(
        look_for((struct explore_setup){.faults = 4, .seeds = 1000000, .time_ms = 1}), BATON_OK);
    ck_assert(!result.complete);
    ck_assert(!result.interrupted);
    close_stage();
}

static volatile sig_atomic_t enough;

/* One fault alone breaks this policy: what the first unit finds is heard before this is called. */
static void stop_after_one(void *arg, const struct explore_progress *progress)
{
    (void)arg;
    enough = enough || (progress->level == 1 && progress->tasks_done > 0);
}

TEST(what_was_found_before_it_was_told_to_end_is_reported)
{
    explore_bad(
        "no-fencing", (struct explore_setup){
                          .faults = 1, .jobs = 1, .stop = &enough, .progress = stop_after_one});
    ck_assert(result.interrupted);
    ck_assert(result.failed);
    ck_assert_int_eq(result.failure.kind, EXPLORE_UNSAFE_START);
    ck_assert(result.failure.cut);
    ck_assert(result.failure.untried);
    replay(); /* as it was found it shows it, too */
    ck_assert_msg(strstr(error.text, "no start while") != NULL, "%s", error.text);
    close_stage();
}

TEST(the_bound_comes_from_the_rules)
{
    struct policy_table *table = calloc(1, sizeof *table);
    int64_t least;

    ck_assert_ptr_nonnull(table);
    least = 120000 + 30000;
    ck_assert_int_eq(explore_bound_ms(table, NULL), least);
    table->rules.n_resources = 1;
    table->rules.resource[0].start_timeout_ms = 3000;
    table->rules.resource[0].stop_timeout_ms = 2000;
    ck_assert_int_eq(explore_bound_ms(table, NULL), least + 21000);
    ck_assert_int_eq(
        explore_bound_ms(table, &(struct run_peers){.times = lease_times_default()}),
        least + 21000 + 2 * 10000);
    free(table);
}

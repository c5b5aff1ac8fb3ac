/* When the time of a search ends: a run is cut at its next event and is no finding, what was found
 * stays as it was found, and a policy that never comes to rest is named. No clock is asked: the
 * search is told to end at an event. */
#include "check/policy_trial.h"
#include "sim/explore/internal.h"
#include "unit.h"

#include <stdlib.h>
#include <string.h>

#define ENOUGH 5000 /* things that are told: far from the end of a run that has none */

static struct site site = {
    .group = "mail",
    .floating = "10.9.0.100/24",
    .interface = "eth0",
    .n_nodes = 2,
    .node = {
        {"server01", "10.9.0.1", "ssh", 1, NULL, 0, 0},
        {"server02", "10.9.0.2", "ssh", 2, NULL, 0, 0},
    }};
static struct simulation *stage;
static struct explore_setup setup;
static struct unit_place place;
static struct player *player = &place.player;
static struct limit *limit;
static struct sequence sequence;
static struct baton_error error;
static int told;

static void on_told(void *arg, const struct sim_trace *what)
{
    (void)arg;
    (void)what;
    if (++told == ENOUGH) {
        atomic_store(&limit->interrupted, true);
    }
}

static void set_up(void)
{
    ck_assert_msg(
        simulation_open_policy(
            SOURCE_DIR "/tests/policy/bad/never-rests.lua", SOURCE_DIR "/lua",
            &(struct policy_limits){0}, &site, &stage, &error) == BATON_OK,
        "%s", error.text);
    simulation_setup(stage, &setup.run);
    ck_assert_int_eq(player_init(player, &setup, 10000000, &error), BATON_OK);
    limit = time_limit_new(&setup);
    ck_assert_ptr_nonnull(limit);
    player->limit = limit;
    player->on_trace = on_told;
    sequence = (struct sequence){.repaired_ms = -1};
}

static void tear_down(void)
{
    time_limit_free(limit);
    player_fini(player);
    simulation_close(stage);
}

FIXTURE(.set_up = set_up, .tear_down = tear_down)

TEST(a_run_is_cut_and_the_policy_that_never_rests_is_named)
{
    struct policy_trial rehearsal = {.explored = true, .faults = 1};
    char text[REHEARSAL_TEXT_MAX];
    struct verdict verdict;

    player_play(player, &sequence, &verdict);
    ck_assert_int_eq(verdict.end, PLAY_CUT);
    ck_assert_int_le(told, ENOUGH + 100); /* one event tells several things */
    ck_assert_msg(
        strstr(time_limit_blamed(limit), "on server01: remediation-1 (always)") != NULL, "\"%s\"",
        time_limit_blamed(limit));
    snprintf(
        rehearsal.result.endless, sizeof rehearsal.result.endless, "%s", time_limit_blamed(limit));
    policy_trial_format(&rehearsal, text, sizeof text);
    ck_assert_msg(strstr(text, "; the group never settles: ") != NULL, "%s", text);
}

TEST(a_unit_that_is_cut_found_nothing)
{
    struct stem stem = {.start = SEQUENCE_ONE};
    struct work work = {.setup = &setup, .stem = &stem, .n_units = 1, .bare = true, .limit = limit};
    struct unit_result result = {0};
    atomic_llong runs = 0;

    place.work = &work;
    place.runs = &runs;
    work_unit_run(&place, 0, &result);
    ck_assert(result.stopped);
    ck_assert(!result.failed && !result.broken);
    ck_assert_int_eq(result.runs, 0);
    ck_assert_int_eq(atomic_load(&runs), 0);
    work_unit_result_fini(&result);
}

TEST(what_was_found_stays_when_there_is_no_time_to_shorten_it)
{
    struct verdict verdict = {.end = PLAY_FAILED, .kind = EXPLORE_SPLIT_BRAIN, .text = "two"};
    struct scenario_action action = {.kind = SCENARIO_KILL, .at = GROUP_NOBODY, .restart_ms = 1000};
    int before;

    sequence_add(&sequence, 61234, &action, false);
    sequence.end_ms = 62000;
    ck_assert(!shrink(player, &sequence, &verdict)); /* the first try has no end */
    before = told;
    ck_assert(!shrink(player, &sequence, &verdict)); /* and now there is none */
    ck_assert_int_eq(told, before);
    ck_assert_int_eq(verdict.end, PLAY_FAILED);
    ck_assert_str_eq(verdict.text, "two");
    ck_assert_int_eq(sequence.n, 1);
    ck_assert_int_eq(sequence.step[0].at_ms, 61234);
}

/* What the explorer can do it can write down, and what it has written is read as the same: each
 * action of its menu, with one controller and among peers, and what is expected for each kind of
 * failure. */
#include "base/memory.h"
#include "check/simulation.h"
#include "sim/explore/internal.h"
#include "unit.h"

#include <stdlib.h>
#include <string.h>

#define POLICY "policies/postfix-floating-ip.lua"

static struct site site;
static struct simulation *stage;
static struct explore_setup setup;
static struct player player;
static struct menu menu;
static struct baton_error error;

static void set_up(bool peers)
{
    site = (struct site){.group = "mail",
                         .floating = "10.9.0.100/24",
                         .interface = "eth0",
                         .share = "/srv/mail",
                         .gateway = "10.9.0.254",
                         .self = peers ? "server01" : NULL,
                         .n_nodes = 2,
                         .node = {
                             {"server01", "10.9.0.1", peers ? "local" : "ssh", 1, NULL, 0, 0},
                             {"server02", "10.9.0.2", peers ? "peer" : "ssh", 2, NULL, 0, 0},
                         }};
    ck_assert_msg(
        simulation_open_policy(
            SOURCE_DIR "/" POLICY, SOURCE_DIR "/lua", &(struct policy_limits){0}, &site, &stage,
            &error) == BATON_OK,
        "%s", error.text);
    if (peers) {
        stage->peers = (struct run_peers){
            .times = lease_times_default(), .guardian = true, .peer_consent = true};
    }
    simulation_setup(stage, &setup.run);
    ck_assert_int_eq(player_init(&player, &setup, 60000, &error), BATON_OK);
    ck_assert_int_eq(fault_list_fill(&menu, &player, &error), BATON_OK);
}

static void set_up_one(void)
{
    set_up(false);
}

static void set_up_peers(void)
{
    set_up(true);
}

static void tear_down(void)
{
    player_fini(&player);
    simulation_close(stage);
}

/* Written, and read again. */
static struct scenario *again(const struct sequence *sequence, enum explore_failure_kind kind)
{
    struct verdict verdict = {.end = PLAY_FAILED, .kind = kind, .text = "it\nfails"};
    struct scenario *scenario = NULL;
    char *text = scenario_writer_write(&player, sequence, &verdict, 7);

    memory_use(NULL, 0);
    ck_assert_ptr_nonnull(text);
    ck_assert_msg(
        scenario_read("found.lua", text, strlen(text), &site, &scenario, &error) == BATON_OK,
        "%s\n%s", error.text, text);
    free(text);
    return scenario;
}

FIXTURE(.set_up = set_up_peers, .tear_down = tear_down)

TEST(each_action_is_read_as_it_was_written)
{
    static struct sequence sequence;
    int i;

    ck_assert_int_gt(menu.n, 50);
    for (i = 0; i < menu.n; i++) {
        const struct scenario_action *action = &menu.item[i].action;
        struct scenario *scenario;

        sequence =
            (struct sequence){.start = i % SEQUENCE_STARTS, .repaired_ms = 2000, .end_ms = 3250};
        sequence_add(&sequence, 1500, action, i % 2 == 0);
        scenario = again(&sequence, EXPLORE_NOT_SERVED);
        ck_assert_int_eq(scenario->n_events, 1);
        ck_assert_int_eq(scenario->event[0].at_ms, 1500);
        ck_assert_msg(fault_list_same(&scenario->event[0].action, action), "item %d is another", i);
        scenario_free(scenario);
    }
}

FIXTURE(.set_up = set_up_one, .tear_down = tear_down)

TEST_AGAIN(each_action_is_read_as_it_was_written, 1)

/* What breaks every run needs no expectation, and a wrong fence is known by what it says. */
TEST_EACH(each_failure_is_expected_not_to_happen, EXPLORE_FAILED_MOVE + 1)
{
    static const bool expected[] = {
        [EXPLORE_SPLIT_BRAIN] = true, [EXPLORE_NOT_SERVED] = true,  [EXPLORE_LIVELOCK] = true,
        [EXPLORE_BROKEN] = false,     [EXPLORE_FAILED_MOVE] = true,
    };
    static struct sequence sequence = {.repaired_ms = 2000, .end_ms = 3000};
    struct scenario *scenario = again(&sequence, (enum explore_failure_kind)_i);

    ck_assert_int_eq(scenario->n_expects > 0, expected[_i]);
    scenario_free(scenario);
}

/* Controllers that share groups, in virtual time, around one store. */
#include "base/memory.h"
#include "engine/pool/internal.h"
#include "sim/world/sim.h"
#include "unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define INSTANCES  3
#define GROUPS     30
#define TTL_MS     10000
#define RENEW_MS   2000
#define STOP_MS    2000

#define LAST_EPOCH 100 /* of last words */

static const char *const controller_name[INSTANCES] = {"control01", "control02", "control03"};
static struct sim *sim;

/* Controller i runs on node i of the simulated world. */
static struct instance {
    struct world_proxy front; /* first */
    bool asleep;              /* it was stopped, and has not noticed yet that time has passed */
    int lost_gives;           /* so many of the next groups that it gives don't get through */
    struct pool *pool;
    bool runs[GROUPS]; /* a controller of the group is there */
    struct group_memory memory[GROUPS];
    int64_t seq[GROUPS]; /* of its next record */
    int written, refused;
    bool busy;
    bool last_words; /* each controller has a record still when it ends */
} instance[INSTANCES];

static struct site group[GROUPS];
static char group_name[GROUPS][16];

static int number_of(const struct instance *one)
{
    return (int)(one - instance);
}

static void strike(enum sim_fault_kind kind, int i, int other)
{
    struct sim_fault fault = {.kind = kind, .place = SIM_NODE + i, .other = other};
    struct baton_error error;

    ck_assert_msg(sim_inject(sim, &fault, &error) == BATON_OK, "%s", error.text);
}

static uint64_t start_or_lose(
    struct world *world, const struct world_request *request, world_done_fn *done, void *arg)
{
    struct instance *one = (struct instance *)world;
    const struct kv_call *call = request->kind == WORLD_STORE ? request->u.store.call : NULL;
    struct world_request instead = *request;

    if (call != NULL && call->n_steps > 2 && call->step[2].op == KV_DELETE &&
        one->lost_gives-- > 0) {
        instead.u.store.call = kv_call_new(KV_WATCH); /* of what never changes */
        kv_add(instead.u.store.call, KV_GET_ALL, 0, NULL, "nothing/");
        uint64_t number = world_start(one->front.behind, &instead, done, arg);

        kv_call_drop(instead.u.store.call);
        return number;
    }
    return world_start(one->front.behind, request, done, arg);
}

/* At no moment does a group run at two that are awake: one that is stopped does nothing. */
static void check_one(void)
{
    for (int g = 0; g < GROUPS; g++) {
        int runs = 0;

        for (int i = 0; i < INSTANCES; i++) {
            runs += instance[i].runs[g] && !instance[i].asleep;
        }
        ck_assert_msg(
            runs <= 1, "%s runs %d times at %d ms", group_name[g], runs, (int)sim->now_ms);
    }
}

static void run_for(int64_t ms)
{
    int64_t end_ms = sim->now_ms + ms;

    while (sim_step(sim, end_ms)) {
        check_one();
    }
    sim_run(sim, end_ms);
}

/* ---- Controllers --------------------------------------------------------------------------- */

static void on_recorded(void *arg, int64_t seq, const struct baton_error *failed)
{
    struct instance *one = arg;

    (void)seq;
    one->written += failed == NULL;
    one->refused += failed != NULL;
}

/* server02 gets the baton with this epoch. */
static void grant(int i, int g, int64_t epoch)
{
    struct world *world = pool_world(instance[i].pool);
    struct group_record one = {
        .kind = GROUP_REC_GRANT,
        .seq = ++instance[i].seq[g],
        .node = 1,
        .epoch = epoch,
        .move_id = 7};

    snprintf(one.name, sizeof one.name, "00000000000000ab");
    world->ops->record(world, group_name[g], NULL, &one, 1, on_recorded, &instance[i]);
}

static void on_took(void *arg, int g, bool known, struct group_memory *memory)
{
    struct instance *one = arg;

    ck_assert(!one->runs[g]);
    if (!known) {
        memory->epoch = 1; /* as its own journal says */
        memory->seq_max = 5;
    }
    one->runs[g] = true;
    one->memory[g] = *memory;
    one->seq[g] = memory->seq_max;
}

static void on_lost(void *arg, int g, const char *why)
{
    struct instance *one = arg;

    ck_assert(one->runs[g]);
    ck_assert_str_ne(why, "");
    if (one->last_words) {
        grant(number_of(one), g, LAST_EPOCH);
    }
    one->runs[g] = false;
}

static bool is_busy(void *arg, int g)
{
    (void)g;
    return ((struct instance *)arg)->busy;
}

static int n_groups = GROUPS; /* in the configuration of the next one */

static void begin(int i)
{
    struct pool_setup setup = {
        .world = &instance[i].front.world,
        .self = controller_name[i],
        .ttl_ms = TTL_MS,
        .renew_ms = RENEW_MS,
        .stop_ms = STOP_MS,
        .n_groups = n_groups,
        .group = group,
        .took = on_took,
        .lost = on_lost,
        .busy = is_busy,
        .arg = &instance[i],
    };

    world_proxy_init(&instance[i].front, sim_instance_world(sim, SIM_NODE + i));
    instance[i].front.ops.start = start_or_lose;
    instance[i].pool = pool_new(&setup);
}

static int count(int i)
{
    int n = 0;

    for (int g = 0; g < GROUPS; g++) {
        n += instance[i].runs[g];
    }
    return n;
}

static int all(void)
{
    return count(0) + count(1) + count(2);
}

static void up(void)
{
    memset(instance, 0, sizeof instance);
    n_groups = GROUPS;
    sim = sim_new(1);
    sim->probe_ms = 1;
    for (int i = 0; i < INSTANCES; i++) {
        sim_add_node(sim, controller_name[i], "");
    }
    sim_set_peers(sim, &(struct sim_peers){0});
    sim_run(sim, 1000);
    for (int g = 0; g < GROUPS; g++) {
        snprintf(group_name[g], sizeof group_name[g], "mail%02d", g + 1);
        group[g] = (struct site){.group = group_name[g],
                                 .n_nodes = 2,
                                 .node = {{.name = "server01"}, {.name = "server02"}}};
    }
}

static void down(void)
{
    for (int i = 0; i < INSTANCES; i++) {
        pool_free(instance[i].pool);
    }
    sim_free(sim);
}

static void begin_all(void)
{
    for (int i = 0; i < INSTANCES; i++) {
        begin(i);
    }
    run_for(10000);
    ck_assert_int_eq(all(), n_groups);
}

/* ---- What must hold ------------------------------------------------------------------------ */

FIXTURE(.set_up = up, .tear_down = down)

TEST(one_alone_has_all)
{
    struct pool_state state;

    begin(0);
    ck_assert_str_eq(pool_whose(instance[0].pool, "mail01"), "");
    run_for(100);
    ck_assert_int_eq(count(0), GROUPS);
    pool_look(instance[0].pool, &state);
    ck_assert_int_eq(state.n_here, GROUPS);
    ck_assert_int_eq(state.n_controllers, 1);
    ck_assert_str_eq(pool_whose(instance[0].pool, "mail01"), "control01");
    ck_assert_ptr_null(pool_whose(instance[0].pool, "nosuch"));
}

TEST(who_has_other_groups_in_its_configuration_is_named)
{
    struct pool_state state;

    begin(0);
    begin(1);
    run_for(10000);
    pool_look(instance[0].pool, &state);
    ck_assert_str_eq(state.other, "");
    n_groups = GROUPS - 1;
    begin(2);
    run_for(10000);
    pool_look(instance[0].pool, &state);
    ck_assert_str_eq(state.other, "control03");
}

TEST(new_groups_are_shared_out_and_no_old_one_moves)
{
    struct pool_state state;
    bool before[GROUPS];

    n_groups = GROUPS / 2;
    begin_all();
    memcpy(before, instance[0].runs, sizeof before);
    grant(0, (int)((bool *)memchr(before, 1, GROUPS) - before), 2); /* under way meanwhile */
    pool_grow(instance[0].pool, group, GROUPS);
    run_for(10000);
    pool_look(instance[1].pool, &state);
    ck_assert_str_eq(state.other, "control01");
    ck_assert_int_eq(instance[0].written, 1);
    pool_grow(instance[1].pool, group, GROUPS);
    pool_grow(instance[2].pool, group, GROUPS);
    run_for(10000);
    ck_assert_int_eq(all(), GROUPS);
    ck_assert_mem_eq(before, instance[0].runs, GROUPS / 2);
    for (int i = 0; i < INSTANCES; i++) {
        pool_look(instance[i].pool, &state);
        ck_assert_str_eq(state.other, "");
    }
}

TEST(who_comes_gets_a_share_and_nothing_else_moves)
{
    bool before[GROUPS];

    begin(0);
    begin(1);
    run_for(10000);
    ck_assert_int_gt(count(0), 0);
    ck_assert_int_gt(count(1), 0);
    memcpy(before, instance[0].runs, sizeof before);
    begin(2);
    run_for(10000);
    ck_assert_int_eq(all(), GROUPS);
    ck_assert_int_gt(count(2), 0);
    for (int g = 0; g < GROUPS; g++) {
        ck_assert(!instance[0].runs[g] || before[g]); /* nothing went from control02 to control01 */
    }
}

TEST(a_move_under_way_is_ended_where_it_began)
{
    begin(0);
    run_for(100);
    instance[0].busy = true;
    begin(1);
    run_for(30000);
    ck_assert_int_eq(count(0), GROUPS);
    instance[0].busy = false;
    run_for(10000);
    ck_assert_int_gt(count(1), 0);
    ck_assert_int_eq(all(), GROUPS);
}

TEST(who_dies_leaves_its_groups_and_what_it_knew)
{
    int g = 0;

    begin_all();
    while (!instance[1].runs[g]) {
        g++;
    }
    grant(1, g, 8);
    run_for(10);
    ck_assert_int_eq(instance[1].written, 1);
    strike(SIM_HANG_BATON, 1, SIM_NOWHERE); /* for good */
    memset(instance[1].runs, 0, sizeof instance[1].runs);
    run_for(TTL_MS + RENEW_MS + 100);
    ck_assert_int_eq(all(), GROUPS);
    ck_assert(instance[0].runs[g] || instance[2].runs[g]);
    for (int i = 0; i < INSTANCES; i += 2) {
        if (instance[i].runs[g]) {
            ck_assert_int_eq(instance[i].memory[g].epoch, 8);
            ck_assert_int_eq(instance[i].memory[g].owner, 1);
            ck_assert_uint_eq(instance[i].memory[g].token, 0xab);
        }
    }
}

static void on_ended(void *arg)
{
    *(bool *)arg = true;
}

TEST(a_group_that_is_given_in_vain_is_given_again)
{
    begin(0);
    run_for(100);
    instance[0].lost_gives = 3;
    begin(1);
    run_for(30000);
    ck_assert_int_gt(count(1), 0);
    ck_assert_int_eq(all(), GROUPS);
}

/* What it had begun on a node may go on there for a moment. */
TEST(who_ends_in_a_move_leaves_it_the_time_to_end)
{
    bool ended = false;

    begin(0);
    run_for(100);
    begin(1);
    instance[0].busy = true;
    pool_end(instance[0].pool, on_ended, &ended);
    run_for(STOP_MS - 100);
    ck_assert(!ended);
    ck_assert_int_eq(all(), 0);
    run_for(RENEW_MS + POOL_REFUSED_MS + 200);
    ck_assert(ended);
    ck_assert_int_eq(count(1), GROUPS);
}

TEST(who_ends_leaves_them_at_once)
{
    bool ended = false;

    begin_all();
    pool_end(instance[2].pool, on_ended, &ended);
    ck_assert_int_eq(count(2), 0);
    run_for(RENEW_MS + POOL_REFUSED_MS);
    ck_assert(ended);
    ck_assert_int_eq(count(0) + count(1), GROUPS);
}

static int know_the_last(int i)
{
    int n = 0;

    for (int g = 0; g < GROUPS; g++) {
        n += instance[i].runs[g] && instance[i].memory[g].epoch == LAST_EPOCH;
    }
    return n;
}

TEST(who_ends_leaves_its_last_records)
{
    bool ended = false;

    begin(0);
    run_for(100);
    begin(1);
    run_for(100);
    instance[0].last_words = true;
    pool_end(instance[0].pool, on_ended, &ended);
    run_for(RENEW_MS + POOL_REFUSED_MS + 200);
    ck_assert(ended);
    ck_assert_int_eq(know_the_last(1), GROUPS);
}

TEST(who_gives_a_group_gives_its_last_records_first)
{
    begin(0);
    run_for(100);
    instance[0].last_words = true;
    begin(1);
    run_for(10000);
    ck_assert_int_gt(count(1), 0);
    ck_assert_int_eq(know_the_last(1), count(1));
    ck_assert_int_eq(instance[0].refused, 0);
}

TEST(who_ends_cut_off_from_the_store_ends_all_the_same)
{
    bool ended = false;

    begin(0);
    run_for(100);
    instance[0].last_words = true;
    strike(SIM_CUT, 0, SIM_STORE);
    pool_end(instance[0].pool, on_ended, &ended);
    run_for(3100);
    ck_assert(ended);
}

TEST(who_is_cut_off_lets_go_before_others_take)
{
    begin_all();
    strike(SIM_CUT, 0, SIM_STORE);
    run_for(TTL_MS - STOP_MS + 10);
    ck_assert_int_eq(count(0), 0);
    run_for(STOP_MS + RENEW_MS + 100); /* check_one looks at each moment */
    ck_assert_int_eq(all(), GROUPS);
    strike(SIM_RESTORE_LINK, 0, SIM_STORE);
    run_for(10000);
    ck_assert_int_gt(count(0), 0);
    ck_assert_int_eq(all(), GROUPS);
}

/* For so long that it lets go, and not for so long that the store forgets it. */
TEST(who_was_cut_off_for_a_moment_keeps_nothing_from_the_others)
{
    begin(0);
    run_for(100);
    strike(SIM_CUT, 0, SIM_STORE);
    run_for(1000);
    begin(1);
    run_for(TTL_MS - STOP_MS - 1000);
    ck_assert_int_eq(count(0), 0);
    strike(SIM_RESTORE_LINK, 0, SIM_STORE);
    run_for(20000);
    ck_assert_int_eq(all(), GROUPS);
    ck_assert_int_gt(count(1), 0);
}

/* It wakes and thinks that it has the group still, for as long as it takes to find out. */
TEST(who_slept_writes_nothing_any_more)
{
    int g = 0;

    begin_all();
    while (!instance[0].runs[g]) {
        g++;
    }
    strike(SIM_HANG_BATON, 0, SIM_NOWHERE);
    instance[0].asleep = true;
    run_for(3 * TTL_MS);
    ck_assert_int_eq(count(1) + count(2), GROUPS);
    grant(0, g, 9); /* before it sees what is due */
    strike(SIM_RECOVER_BATON, 0, SIM_NOWHERE);
    run_for(100);
    ck_assert_int_eq(instance[0].written, 0);
    ck_assert_int_eq(instance[0].refused, 1);
    instance[0].asleep = false;
    run_for(10000);
    ck_assert(instance[0].runs[g]); /* again, with what the store has */
    ck_assert_int_eq(instance[0].memory[g].epoch, 1);
}

/* ---- What one leaves to the next ------------------------------------------------------------- */

TEST(all_that_records_say_arrives)
{
    struct group_memory sent, got;
    char *text, *again;

    memset(&sent, 0, sizeof sent);
    sent.seq_max = 900;
    sent.move_id_max = 12;
    sent.epoch = 8;
    sent.token = 0xfedcba9876543210;
    sent.owner = 1;
    sent.paused = true;
    snprintf(sent.paused_why, sizeof sent.paused_why, "the \"rack\" is moved, müde");
    sent.open = (struct group_open_move){GROUP_MOVE_MANUAL, 11, 0, true};
    sent.n_moves = 2;
    sent.move_wall_ms[0] = 1797761862056;
    sent.move_wall_ms[1] = 1797761862999;
    sent.granted_wall_ms = 1797761863000;
    sent.belief_scope[1] = 0xfedcba98;
    sent.forced = true;
    sent.forced_node = 1;
    sent.belief[0] = GROUP_CLEAR;
    sent.belief[1] = GROUP_MAY_RUN;
    sent.has_token[1] = true;
    snprintf(sent.maintenance[1], sizeof sent.maintenance[1], "new disks");
    sent.maintenance_wall[1] = (struct group_maintenance_wall){1, 2, 3};
    sent.alert_wall_ms[1] = 5;
    sent.alert_wall_ms[GROUP_NODES_MAX] = 6;
    sent.drills.at_ms = 7;
    snprintf(sent.drills.why, sizeof sent.drills.why, "root");
    sent.drills.open = true;
    sent.drills.last_ms = 8;
    sent.drills.done = true;
    sent.drills.outage_ms[0] = 40;
    sent.drills.outage_ms[1] = -1;
    snprintf(sent.drills.last, sizeof sent.drills.last, "well");
    text = saved_state_write(&sent, &group[0]);
    ck_assert_ptr_nonnull(text);
    memset(&got, 0, sizeof got);
    saved_state_read(text, &group[0], &got);
    again = saved_state_write(&got, &group[0]);
    ck_assert_str_eq(again, text);
    ck_assert_str_eq(got.paused_why, sent.paused_why);
    ck_assert_int_eq(got.belief_scope[1], 0xfedcba98);
    ck_assert(got.forced && got.forced_node == 1 && got.open.id == 11);
    ck_assert(got.belief[0] == GROUP_CLEAR && got.belief[1] == GROUP_MAY_RUN);
    ck_assert(got.open.by_operator);
    ck_assert(!got.has_token[0] && got.has_token[1]);
    ck_assert_str_eq(got.maintenance[1], "new disks");
    ck_assert_mem_eq(got.maintenance_wall, sent.maintenance_wall, sizeof sent.maintenance_wall);
    memory_free(text);
    memory_free(again);
}

static const struct {
    const char *text, *says;
} odd[] = {
    {"{\"version\":2,\"epoch\":8,\"seq\":3,\"owner\":\"server09\"}", "server09 had the baton"},
    {"{\"version\":3,\"epoch\":8}", "it is of another version, or damaged"},
    {"{\"version\":2,\"epoch\":-8}", "it is of another version, or damaged"},
    {"{\"version\":2,", "can't be read"},
};

TEST_EACH(what_cannot_be_understood_pauses_the_group, COUNT(odd))
{
    struct group_memory got;

    saved_state_read(odd[_i].text, &group[0], &got);
    ck_assert(got.paused);
    ck_assert_msg(strstr(got.paused_why, odd[_i].says) != NULL, "%s", got.paused_why);
    ck_assert_int_eq(got.owner, GROUP_NOBODY);
}

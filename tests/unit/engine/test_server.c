/* Tests the queue of a server that several groups share. */
#include "engine/server.h"
#include "sim/world/sim.h"
#include "unit.h"

#define GROUPS 100

static struct sim *sim;
static struct servers servers;
static struct server_member member[GROUPS];
static struct server_turn turn[GROUPS];
static int callbacks;

static void set_up(void)
{
    sim = sim_new(1);
    servers = (struct servers){.world = sim_daemon_world(sim, SIM_CONTROLLER)};
    callbacks = 0;
    for (int i = 0; i < GROUPS; i++) {
        server_join(&servers, &member[i], &(struct site_node){.address = "10.9.0.1"}, 0, 0);
    }
    server_record_pace(&member[0], 40);
}

static void tear_down(void)
{
    for (int i = 0; i < GROUPS; i++) {
        server_release(&turn[i]);
    }
    for (int i = 0; i < GROUPS; i++) {
        server_leave(&member[i]);
    }
    ck_assert_ptr_null(servers.list);
    sim_free(sim);
}

FIXTURE(.set_up = set_up, .tear_down = tear_down)

static void on_granted(void *arg)
{
    (void)arg;
    callbacks++;
}

static void acquire(int first, int end, enum server_class class, uint64_t key)
{
    for (int i = first; i < end; i++) {
        turn[i] = (struct server_turn){.member = &member[i],
                                       .class = class,
                                       .key = key,
                                       .awaited = class == SERVER_STEP,
                                       .on_granted = on_granted};
        server_acquire(&turn[i]);
    }
}

static int count_held_after(int64_t ms)
{
    int count = 0;

    sim_run_until(sim, sim->now_ms + ms);
    for (int i = 0; i < GROUPS; i++) {
        count += turn[i].held;
    }
    return count;
}

TEST(a_release_lets_the_next_check_run)
{
    acquire(0, GROUPS, SERVER_CHECK, 0);
    ck_assert_int_eq(count_held_after(100), 3);
    server_release(&turn[0]);
    ck_assert_int_eq(count_held_after(5), 3);
    ck_assert(turn[3].held);
    ck_assert_int_eq(callbacks, 1);
}

TEST(steps_go_before_checks_in_the_order_of_their_groups)
{
    acquire(50, GROUPS, SERVER_CHECK, 0);
    acquire(10, 20, SERVER_STEP, 0);
    acquire(0, 1, SERVER_STEP, 0);
    ck_assert(turn[10].held && turn[0].waiting);
    server_release(&turn[50]);
    ck_assert_int_eq(count_held_after(5), 5);
    ck_assert(turn[0].held);
}

TEST(hung_work_lets_other_work_pass_up_to_a_bound)
{
    acquire(0, 50, SERVER_CHECK, 0);
    ck_assert_int_eq(count_held_after(400), 6);
    ck_assert_int_eq(count_held_after(60000), 24);
    acquire(50, 51, SERVER_STEP, 0);
    ck_assert(turn[50].held);
}

TEST(a_slow_server_gets_no_more_work)
{
    for (int i = 0; i < 10; i++) {
        server_record_pace(&member[0], 2000);
    }
    acquire(0, GROUPS, SERVER_CHECK, 0);
    ck_assert_int_eq(count_held_after(4000), 3);
}

static int count_members(const struct server_member *own)
{
    const struct server_member *other = NULL;
    int count = 0;

    while ((other = server_next_member(own, other)) != NULL) {
        count++;
    }
    return count;
}

TEST(groups_with_different_logins_share_a_machine)
{
    struct server_member same = {0}, other = {0};

    server_join(
        &servers, &same, &(struct site_node){.address = "10.9.0.1", .endpoint_hash = 7}, 0, 0);
    server_join(&servers, &other, &(struct site_node){.address = "10.9.0.2"}, 0, 0);
    ck_assert_int_eq(count_members(&same), GROUPS + 1);
    ck_assert_int_eq(count_members(&member[3]), GROUPS + 1);
    ck_assert_int_eq(count_members(&other), 1);
    same.shares_address = true;
    ck_assert_int_eq(count_members(&same), 1);
    server_leave(&same);
    server_leave(&other);
    ck_assert_int_eq(count_members(&member[3]), GROUPS);
}

TEST(nothing_waits_in_a_stalled_queue)
{
    acquire(0, GROUPS, SERVER_CHECK, 0);
    server_record_answer(&member[0], true, 1);
    ck_assert_int_eq(count_held_after(50), 3);
    server_record_answer(&member[1], false, 1000);
    ck_assert_int_eq(count_held_after(100), 3);
    server_record_answer(&member[1], false, 100);
    ck_assert_int_eq(count_held_after(100), GROUPS);
}

TEST(common_work_takes_one_turn)
{
    acquire(0, 50, SERVER_CHECK, 7);
    acquire(50, GROUPS, SERVER_CHECK, 0);
    ck_assert_int_eq(count_held_after(0), 52);
}

TEST(a_power_switch_serves_one_group_at_a_time)
{
    acquire(0, GROUPS, SERVER_POWER, 7);
    ck_assert_int_eq(count_held_after(5000), 1);
    server_record_answer(&member[0], false, 1000);
    ck_assert_int_eq(count_held_after(60000), 1);
    server_release(&turn[1]);
    acquire(1, 2, SERVER_POWER, 8);
    ck_assert(turn[1].held);
}

TEST(a_group_does_not_wait_for_itself)
{
    for (int i = 0; i < GROUPS; i++) {
        turn[i] = (struct server_turn){.member = &member[0], .class = SERVER_BACKGROUND};
        ck_assert(server_acquire(&turn[i]));
    }
}

/* Tests the simulated world in peer mode: one world interface per node, the lease store, guardians
 * and watchdogs, consent requests between peers, fencing tokens, and the blame for split brain. */
#include "engine/lease/protocol/client.h"
#include "sim/world/sim.h"
#include "unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NODE(i) (SIM_NODE + (i))
#define TTL_MS  10000

static struct sim *sim;
static const char *const names[] = {"server01", "server02", "server03"};

/* The result of a request. */
struct end {
    int count, code;
    enum world_outcome outcome;
    int64_t at_ms, value; /* at_ms is global simulation time */
    char detail[GROUP_TEXT_MAX];
    struct store_snapshot snapshot; /* from a watch; the member pointers are invalid */
    int members;
    bool served[GROUP_NODES_MAX]; /* whether each member reports running */
    struct world_fencing_token fencing_token;
    struct world_question question;
    char owner[GROUP_NAME_MAX];
};
static struct end ends[64]; /* results of the test's requests, in start order */
static int n_ends;

/* ---- Helpers ---- */

static struct sim_peers make_default_setup(void)
{
    return (struct sim_peers){
        .times = lease_times_default(), .guardian = true, .peer_consent = true};
}

static struct lease_client *client[COUNT(names)];

static void new_client(int node)
{
    struct site site = {.group = "mail", .n_nodes = COUNT(names)};
    struct lease_times times = lease_times_default();

    for (int i = 0; i < COUNT(names); i++) {
        site.node[i].name = site.node[i].address = names[i];
    }
    lease_client_free(client[node]);
    client[node] = lease_client_new(
        sim_daemon_world(sim, NODE(node)), names[node], sim_machine_boot_id(sim, NODE(node)));
    lease_client_configure(client[node], &site, &times, "");
}

static void create_world(const struct sim_peers *setup)
{
    int i;

    n_ends = 0;
    memset(ends, 0, sizeof ends);
    sim = sim_new(1);
    sim_add_address(sim, "10.9.0.100", false);
    for (i = 0; i < COUNT(names); i++) {
        ck_assert_ptr_nonnull(sim_add_node(sim, names[i], ""));
    }
    sim_add_movable_resource(sim, "service");
    sim_add_movable_resource(sim, "address");
    sim_enable_peer_mode(sim, setup);
    for (i = 0; i < COUNT(names); i++) {
        new_client(i);
    }
}

static void set_up(void)
{
    struct sim_peers setup = make_default_setup();

    create_world(&setup);
}

static void tear_down(void)
{
    for (int i = 0; i < COUNT(names); i++) {
        lease_client_free(client[i]);
        client[i] = NULL;
    }
    sim_free(sim);
    sim = NULL;
}

static void recreate_world(const struct sim_peers *setup)
{
    tear_down();
    create_world(setup);
}

static void on_request_done(void *arg, uint64_t request, const struct world_result *result)
{
    struct end *end = arg;
    int i;

    (void)request;
    end->count++;
    end->code = result->code;
    end->outcome = result->outcome;
    end->at_ms = sim->now_ms;
    end->value = result->value;
    end->fencing_token = result->fencing_token;
    snprintf(end->detail, sizeof end->detail, "%s", result->detail);
    if (result->snapshot != NULL) {
        end->snapshot = *result->snapshot;
        for (i = 0; i < COUNT(names); i++) {
            const struct group_member *member = result->snapshot->member[i];

            end->members += member != NULL;
            end->served[i] = member != NULL && member->running == GROUP_YES;
        }
    }
    if (result->question != NULL) {
        end->question = *result->question;
        snprintf(end->owner, sizeof end->owner, "%s", result->question->owner);
    }
}

static struct end *start_request(int node, const struct world_request *request)
{
    struct end *end = &ends[n_ends++];

    ck_assert_int_le(n_ends, COUNT(ends));
    world_start(lease_client_world(client[node]), request, on_request_done, end);
    ck_assert_int_eq(end->count, 0); /* the callback is never synchronous */
    return end;
}

static struct end *wait_for_result(struct end *end)
{
    while (end->count == 0) {
        ck_assert(sim_step(sim, INT64_MAX - 1));
    }
    ck_assert_int_eq(end->count, 1);
    return end;
}

static void inject(struct sim_fault fault)
{
    struct baton_error error = {0};

    ck_assert_msg(sim_inject_fault(sim, &fault, &error) == BATON_OK, "%s", error.text);
}

static void inject_at(enum sim_fault_kind kind, int place)
{
    inject((struct sim_fault){.kind = kind, .place = place, .other = SIM_NOWHERE});
}

static void cut_link(int from, int to)
{
    inject((struct sim_fault){.kind = SIM_CUT, .place = from, .other = to, .one_way = true});
}

static void restore_link(int a, int b)
{
    inject((struct sim_fault){.kind = SIM_RESTORE_LINK, .place = a, .other = b});
}

/* ---- Requests -------------------------------------------------------------------------------- */

static struct world_request make_lease_request(enum world_lease_op op)
{
    struct world_request request = {.kind = WORLD_LEASE, .timeout_ms = 1000};

    request.u.lease.op = op;
    request.u.lease.ttl_ms = TTL_MS;
    return request;
}

static struct end *renew_lease(int node)
{
    struct world_request request = make_lease_request(WORLD_LEASE_RENEW);

    return wait_for_result(start_request(node, &request));
}

static struct end *acquire_group(int node, int64_t epoch)
{
    struct world_request request = make_lease_request(WORLD_LEASE_ACQUIRE);

    request.u.lease.epoch = epoch;
    request.u.lease.how = GROUP_MOVE_FAILOVER;
    request.u.lease.why = "it is free";
    return wait_for_result(start_request(node, &request));
}

static struct end *transfer_group(int node, int to, int64_t epoch)
{
    struct world_request request = make_lease_request(WORLD_LEASE_PASS);

    request.u.lease.epoch = epoch;
    request.u.lease.to = names[to];
    request.u.lease.how = GROUP_MOVE_FAILBACK;
    request.u.lease.why = "the preferred one is well";
    return wait_for_result(start_request(node, &request));
}

static struct end *release_group(int node, int64_t epoch)
{
    struct world_request request = make_lease_request(WORLD_LEASE_RELEASE);

    request.u.lease.epoch = epoch;
    return wait_for_result(start_request(node, &request));
}

static struct end *publish_member(int node, enum group_answer running)
{
    static struct group_member member;
    struct world_request request = make_lease_request(WORLD_LEASE_PUBLISH);

    member = (struct group_member){.running = running};
    request.u.lease.member = &member;
    return wait_for_result(start_request(node, &request));
}

static struct end *start_watch(int node, int64_t seen, int64_t timeout_ms)
{
    struct world_request request = make_lease_request(WORLD_LEASE_WATCH);

    request.timeout_ms = timeout_ms;
    request.u.lease.seen = seen;
    return start_request(node, &request);
}

/* Reads the current contents of the store. */
static struct end *read_snapshot(int node)
{
    return wait_for_result(start_watch(node, 0, 1000));
}

static struct end *call_guardian(int node, enum world_guard_op op, int64_t until_ms)
{
    struct world_request request = {.kind = WORLD_GUARD, .timeout_ms = 1000};

    request.u.guard.op = op;
    request.u.guard.until_ms = until_ms;
    request.u.guard.stop_list = "#resource address\n#resource service\n";
    request.u.guard.epoch = 1;
    return wait_for_result(start_request(node, &request));
}

static struct end *start_action(int node, int on, const char *effect)
{
    static const char *const argv[] = {"true", NULL};
    struct world_request request = {.kind = WORLD_EXEC, .timeout_ms = 10000};

    request.u.exec.node = names[on];
    request.u.exec.argv = argv;
    request.u.exec.effect = effect;
    return start_request(node, &request);
}

static void start_serving(int node)
{
    wait_for_result(start_action(node, node, "service.start"));
    wait_for_result(start_action(node, node, "address.add"));
    ck_assert(sim_is_node_serving(sim, node));
}

static struct end *request_consent(int node, int asked)
{
    struct world_request request = {.kind = WORLD_PEER, .timeout_ms = 1000};

    request.u.peer.op = WORLD_PEER_ASK;
    request.u.peer.node = names[asked];
    request.u.peer.owner = names[node];
    request.u.peer.epoch = 7;
    request.u.peer.consent_ms = TTL_MS;
    return start_request(node, &request);
}

static struct end *await_consent_request(int node)
{
    struct world_request request = {.kind = WORLD_PEER, .timeout_ms = 60000};

    request.u.peer.op = WORLD_PEER_LISTEN;
    return start_request(node, &request);
}

static struct end *send_consent_reply(int node, uint64_t ticket, bool yes, const char *why)
{
    struct world_request request = {.kind = WORLD_PEER, .timeout_ms = 1000};

    request.u.peer.op = WORLD_PEER_ANSWER;
    request.u.peer.ticket = ticket;
    request.u.peer.yes = yes;
    request.u.peer.why = why;
    return start_request(node, &request);
}

static struct end *access_fencing_token(
    int place, int node, enum world_fencing_token_op op, int64_t epoch, uint64_t token)
{
    struct world_request request = {.kind = WORLD_FENCING_TOKEN, .timeout_ms = 1000};
    struct end *end = &ends[n_ends++];

    request.u.fencing_token.op = op;
    request.u.fencing_token.node = names[node];
    request.u.fencing_token.epoch = epoch;
    request.u.fencing_token.token = token;
    world_start(sim_daemon_world(sim, place), &request, on_request_done, end);
    return wait_for_result(end);
}

static void assert_ok(const struct end *end)
{
    ck_assert_msg(end->outcome == WORLD_OK, "%s", end->detail);
}

/* Asserts a result's outcome, and that its detail text begins with `detail`. */
static void assert_result(const struct end *end, enum world_outcome outcome, const char *detail)
{
    ck_assert_msg(strncmp(end->detail, detail, strlen(detail)) == 0, "%s", end->detail);
    ck_assert_int_eq(end->outcome, outcome);
}

/* ---- One daemon per node ---- */

FIXTURE(.set_up = set_up, .tear_down = tear_down)

TEST(each_peer_acts_on_its_own_node_only)
{
    wait_for_result(start_action(0, 0, "service.start"));
    ck_assert(sim_node_ensure_resource(&sim->node[0], "service")->up);
    assert_result(
        wait_for_result(start_action(0, 1, "service.start")), WORLD_UNKNOWN, WORLD_OTHER_PEER);
    ck_assert(!sim_node_ensure_resource(&sim->node[1], "service")->up);
}

TEST(timers_use_the_clock_of_their_node)
{
    struct world_request sleeps = {.kind = WORLD_SLEEP, .timeout_ms = 1000000};
    struct end *fast, *right;

    inject((struct sim_fault){.kind = SIM_DRIFT_CLOCK, .place = NODE(0), .value = 500});
    fast = start_request(0, &sleeps);
    right = start_request(1, &sleeps);
    ck_assert_int_eq(wait_for_result(fast)->at_ms, 999501);
    ck_assert_int_eq(world_now_ms(sim_daemon_world(sim, NODE(0))), 1000000);
    ck_assert_int_eq(wait_for_result(right)->at_ms, 1000000);
}

TEST(a_timer_that_runs_follows_a_clock_that_begins_to_drift)
{
    struct world_request sleeps = {.kind = WORLD_SLEEP, .timeout_ms = 2000000};
    struct end *end = start_request(0, &sleeps);

    sim_run_until(sim, 1000000);
    inject((struct sim_fault){.kind = SIM_DRIFT_CLOCK, .place = NODE(0), .value = -500});
    ck_assert_int_eq(wait_for_result(end)->at_ms, 2000500);
    ck_assert_int_eq(world_now_ms(sim_daemon_world(sim, NODE(0))), 2000000);
}

TEST(monotonic_clock_does_not_jump)
{
    struct world_request sleeps = {.kind = WORLD_SLEEP, .timeout_ms = 5000};
    struct world *world = sim_daemon_world(sim, NODE(0));
    struct end *end = start_request(0, &sleeps);
    int64_t wall_ms = world->ops->wall_ms(world);

    inject((struct sim_fault){.kind = SIM_JUMP_CLOCK, .place = NODE(0), .ms = 3600000});
    ck_assert_int_eq(world_now_ms(world), 0);
    ck_assert(world->ops->wall_ms(world) == wall_ms + 3600000);
    ck_assert_int_eq(wait_for_result(end)->at_ms, 5000);
}

TEST(hung_daemon_affects_neither_peers_nor_its_running_commands)
{
    struct end *other, *own = start_action(0, 0, "service.start");

    inject_at(SIM_HANG_DAEMON, NODE(0));
    ck_assert(sim_is_daemon_hung(sim, NODE(0)) && !sim_is_daemon_hung(sim, NODE(1)));
    other = start_action(1, 1, "service.start");
    ck_assert_int_eq(wait_for_result(other)->at_ms, 50);
    sim_run_until(sim, 3000);
    ck_assert(sim_node_ensure_resource(&sim->node[0], "service")->up);
    ck_assert_int_eq(own->count, 0);
    inject_at(SIM_RECOVER_DAEMON, NODE(0));
    ck_assert_int_eq(wait_for_result(own)->at_ms, 3000);
    assert_ok(own);
}

TEST(hung_node_suspends_its_commands)
{
    struct end *own = start_action(0, 0, "service.start");

    inject_at(SIM_HANG, NODE(0));
    sim_run_until(sim, 3000);
    ck_assert(!sim_node_ensure_resource(&sim->node[0], "service")->up);
    inject_at(SIM_RECOVER, NODE(0));
    assert_ok(wait_for_result(own));
    ck_assert(sim_node_ensure_resource(&sim->node[0], "service")->up);
}

TEST(killing_one_daemon_does_not_affect_the_others)
{
    struct world_request sleeps = {.kind = WORLD_SLEEP, .timeout_ms = 100};
    struct end *killed = start_request(0, &sleeps), *lives = start_request(1, &sleeps);

    sim_kill_daemon(sim, NODE(0), false);
    wait_for_result(lives);
    sim_run_until(sim, 1000);
    ck_assert_int_eq(killed->count, 0);
    wait_for_result(start_request(0, &sleeps)); /* a new daemon */
}

static void on_recorded(void *arg, int64_t seq, const struct baton_error *failed)
{
    (void)seq;
    snprintf(arg, GROUP_TEXT_MAX, "%s", failed != NULL ? failed->text : "written");
}

TEST(each_peer_has_its_own_journal)
{
    struct group_record record = {.seq = 1};
    char description[2][GROUP_TEXT_MAX] = {"", ""};
    int i;

    inject_at(SIM_FILL_DISK, NODE(1));
    for (i = 0; i < 2; i++) {
        struct world *world = sim_daemon_world(sim, NODE(i));

        world->ops->record(world, "mail", NULL, &record, 1, on_recorded, description[i]);
    }
    sim_run_until(sim, 100);
    ck_assert_str_eq(description[0], "written");
    ck_assert_str_eq(description[1], "the journal: no space left on device");
    ck_assert_int_eq(sim->instance[1].records, 1);
    inject_at(SIM_FREE_DISK, SIM_NOWHERE);
    ck_assert(!sim->instance[2].disk_full);
}

/* ---- The lease store ------------------------------------------------------------------------- */

TEST(ownership_is_acquired_transferred_and_released)
{
    struct end *end;

    assert_ok(renew_lease(0));
    assert_ok(renew_lease(1));
    assert_result(acquire_group(0, 1), WORLD_OK, "ownership acquired with epoch 1");
    assert_result(acquire_group(0, 1), WORLD_OK, "ownership acquired with epoch 1 already");
    assert_result(
        acquire_group(1, 2), WORLD_FAIL,
        "ownership not acquired: server01 owns the group with epoch 1");
    assert_result(
        transfer_group(0, 1, 2), WORLD_FAIL,
        "ownership not transferred: server02 has no live lease; is batond running there?");
    assert_ok(publish_member(1, GROUP_NO));
    assert_result(
        transfer_group(1, 1, 2), WORLD_FAIL,
        "ownership not transferred: server01 owns the group with epoch 1");
    assert_result(
        transfer_group(0, 1, 3), WORLD_FAIL,
        "ownership not transferred: server01 owns the group with epoch 1");
    assert_result(
        transfer_group(0, 1, 2), WORLD_OK, "ownership transferred to server02 with epoch 2");
    assert_result(
        transfer_group(0, 1, 2), WORLD_OK,
        "ownership transferred to server02 with epoch 2 already");
    end = read_snapshot(1);
    ck_assert(end->snapshot.mine && end->snapshot.passed);
    ck_assert_int_eq(end->snapshot.owner, 1);
    ck_assert_int_eq(end->snapshot.epoch, 2);
    ck_assert_int_eq(end->snapshot.how, GROUP_MOVE_FAILBACK);
    ck_assert_str_eq(end->snapshot.why, "the preferred one is well");
    ck_assert(!read_snapshot(0)->snapshot.mine);
    assert_result(
        release_group(0, 2), WORLD_FAIL,
        "ownership not released: server02 owns the group with epoch 2");
    assert_result(release_group(1, 2), WORLD_OK, "ownership released with epoch 2");
    assert_result(release_group(1, 2), WORLD_OK, "ownership was already released, epoch 2");
    assert_result(
        acquire_group(0, 2), WORLD_FAIL,
        "ownership not acquired: no node owns the group, the last epoch is 2");
    assert_ok(acquire_group(0, 3));
    ck_assert_int_eq(sim_store_owner(sim, NULL), 0);
}

TEST(acquiring_requires_a_live_lease)
{
    assert_result(acquire_group(0, 1), WORLD_UNKNOWN, "this node has no lease in etcd yet");
    assert_ok(renew_lease(0));
    sim_run_until(sim, 20000);
    assert_result(acquire_group(0, 1), WORLD_FAIL, "the lease of this node has expired");
}

TEST(lease_expires_one_ttl_after_the_store_received_the_renewal)
{
    int64_t epoch;

    inject((struct sim_fault){
        .kind = SIM_SLOW, .place = NODE(0), .other = SIM_STORE, .one_way = true, .ms = 300});
    inject((struct sim_fault){.kind = SIM_DRIFT_CLOCK, .place = NODE(0), .value = 500});
    ck_assert_int_eq(renew_lease(0)->at_ms, 610); /* two calls */
    assert_ok(acquire_group(0, 1));
    assert_ok(publish_member(0, GROUP_YES));
    sim_run_until(sim, 610 + TTL_MS - 1);
    ck_assert_int_eq(sim_store_owner(sim, NULL), 0);
    sim_run_until(sim, 610 + TTL_MS);
    ck_assert_int_eq(sim_store_owner(sim, &epoch), GROUP_NOBODY);
    ck_assert_int_eq(epoch, 1);
    ck_assert_int_eq(read_snapshot(1)->members, 0);
    assert_result(renew_lease(0), WORLD_FAIL, "the lease had expired; created the new lease");
    assert_ok(renew_lease(0));
}

TEST(restarted_daemon_adopts_the_group_lease)
{
    assert_ok(renew_lease(0));
    assert_ok(acquire_group(0, 1));
    sim_run_until(sim, 4000);
    sim_kill_daemon(sim, NODE(0), false);
    new_client(0);
    ck_assert(read_snapshot(0)->snapshot.mine); /* the lease that the new daemon will adopt */
    assert_ok(renew_lease(0));
    sim_run_until(sim, 4000 + TTL_MS);
    ck_assert_int_eq(sim_store_owner(sim, NULL), 0);
    ck_assert(read_snapshot(0)->snapshot.mine);
    sim_run_until(sim, 60000);
    ck_assert_int_eq(sim_store_owner(sim, NULL), GROUP_NOBODY);
}

TEST(watch_reports_only_newer_revisions)
{
    struct end *first, *waits;
    int64_t seen;

    assert_ok(renew_lease(0));
    assert_ok(publish_member(0, GROUP_YES));
    first = read_snapshot(1);
    ck_assert_int_eq(first->members, 1);
    ck_assert(first->served[0]);
    seen = first->snapshot.revision;
    waits = start_watch(1, seen, 5000);
    assert_ok(renew_lease(0)); /* a renewal does not wake the watch */
    sim_run_until(sim, sim->now_ms + 1000);
    ck_assert_int_eq(waits->count, 0);
    assert_ok(publish_member(0, GROUP_NO));
    wait_for_result(waits);
    ck_assert_int_eq(waits->snapshot.revision, seen + 1);
    ck_assert(!waits->served[0]);
    waits = start_watch(1, seen + 1, 5000);
    assert_result(wait_for_result(waits), WORLD_UNKNOWN, "no changes");
    ck_assert_int_eq(waits->code, 0);
}

TEST(a_watch_notices_a_restored_store_that_has_reached_the_same_revision)
{
    struct end *waits;
    int64_t seen;

    assert_ok(renew_lease(0));
    assert_ok(renew_lease(2));
    assert_ok(publish_member(0, GROUP_NO));
    assert_ok(publish_member(2, GROUP_NO));
    assert_ok(acquire_group(0, 1));
    assert_ok(transfer_group(0, 2, 2));
    seen = read_snapshot(1)->snapshot.revision;
    inject_at(SIM_ROLL_BACK_STORE, SIM_NOWHERE);
    assert_ok(publish_member(2, GROUP_UNSURE));
    waits = start_watch(1, seen, 30000);
    assert_ok(wait_for_result(waits));
    ck_assert_int_eq(waits->snapshot.revision, seen);
    ck_assert_int_eq(waits->snapshot.epoch, 1);
}

TEST(watch_reports_an_expired_lease)
{
    struct end *waits;

    assert_ok(renew_lease(0));
    assert_ok(acquire_group(0, 1));
    waits = start_watch(1, read_snapshot(1)->snapshot.revision, 60000);
    wait_for_result(waits);
    ck_assert_int_eq(waits->at_ms, 15 + TTL_MS);
    ck_assert_int_eq(waits->snapshot.owner, GROUP_NOBODY);
    ck_assert_int_eq(waits->snapshot.epoch, 1);
}

TEST(watch_over_a_cut_link_completes_after_the_repair)
{
    struct end *waits;
    int64_t seen;

    assert_ok(renew_lease(0));
    seen = read_snapshot(1)->snapshot.revision;
    waits = start_watch(1, seen, 20000);
    sim_run_until(sim, 1000);
    cut_link(SIM_STORE, NODE(1));
    assert_ok(acquire_group(0, 1));
    sim_run_until(sim, 3000);
    ck_assert_int_eq(waits->count, 0);
    restore_link(SIM_STORE, NODE(1));
    ck_assert_int_eq(wait_for_result(waits)->at_ms, 3010);
    cut_link(NODE(1), SIM_STORE);
    waits = start_watch(1, waits->snapshot.revision, 2000);
    assert_result(wait_for_result(waits), WORLD_UNKNOWN, "no answer within");
    ck_assert_int_eq(waits->code, -1);
}

TEST(request_takes_effect_even_if_its_reply_is_lost)
{
    struct end *end;

    assert_ok(renew_lease(0));
    assert_ok(
        publish_member(0, GROUP_NO)); /* the configuration is now agreed, so a grant is one call */
    cut_link(SIM_STORE, NODE(0));
    end = acquire_group(0, 1);
    ck_assert_int_eq(end->outcome, WORLD_UNKNOWN);
    ck_assert_int_eq(end->at_ms, 1020);
    ck_assert_int_eq(sim_store_owner(sim, NULL), 0);
    restore_link(SIM_STORE, NODE(0));
    cut_link(NODE(0), SIM_STORE);
    ck_assert_int_eq(release_group(0, 1)->outcome, WORLD_UNKNOWN);
    ck_assert_int_eq(sim_store_owner(sim, NULL), 0); /* the release never arrived */
}

TEST(late_request_to_the_store_still_takes_effect)
{
    struct end *end;

    assert_ok(renew_lease(0));
    assert_ok(publish_member(0, GROUP_NO));
    inject((struct sim_fault){
        .kind = SIM_SLOW, .place = NODE(0), .other = SIM_STORE, .one_way = true, .ms = 4000});
    end = acquire_group(0, 1);
    ck_assert_int_eq(end->outcome, WORLD_UNKNOWN);
    ck_assert_int_eq(end->at_ms, 1020);
    sim_kill_daemon(sim, NODE(0), false); /* the request in flight survives its sender */
    ck_assert_int_eq(sim_store_owner(sim, NULL), GROUP_NOBODY);
    sim_run_until(sim, 5000);
    ck_assert_int_eq(sim_store_owner(sim, NULL), 0);
}

TEST(an_answer_of_the_store_can_be_postponed)
{
    struct world_request request = make_lease_request(WORLD_LEASE_RENEW);
    struct end *end = start_request(0, &request);

    inject((struct sim_fault){.kind = SIM_POSTPONE, .ms = 700});
    ck_assert_int_eq(wait_for_result(end)->at_ms, 710);
    assert_ok(end);
}

TEST(expired_lease_is_reported_even_if_the_first_reply_was_lost)
{
    assert_ok(renew_lease(0));
    sim_run_until(sim, 20000);
    cut_link(SIM_STORE, NODE(0));
    ck_assert_int_eq(renew_lease(0)->outcome, WORLD_UNKNOWN);
    restore_link(SIM_STORE, NODE(0));
    assert_result(renew_lease(0), WORLD_FAIL, "the lease had expired; created the new lease");
    assert_ok(renew_lease(0));
}

TEST(pause_forwarded_command_and_reply_are_visible_to_all_peers)
{
    struct world_request request = make_lease_request(WORLD_LEASE_FORWARD);
    struct forwarded_command forwarded = {
        .command = GROUP_CMD_FAILOVER, .node = 2, .by = "operator"};
    struct lease_answer answer = {.refused = true, .text = "server03 is not healthy"};
    struct end *end;

    request.u.lease.forwarded = &forwarded;
    end = wait_for_result(start_request(1, &request));
    assert_ok(end);
    answer.id = end->value;
    end = read_snapshot(0);
    ck_assert_int_eq(end->snapshot.forwarded.id, answer.id);
    ck_assert_int_eq(end->snapshot.forwarded.node, 2);
    request = make_lease_request(WORLD_LEASE_ANSWER);
    request.u.lease.answer = &answer;
    assert_ok(wait_for_result(start_request(0, &request)));
    assert_ok(wait_for_result(start_request(0, &request))); /* a repeated answer is harmless */
    end = read_snapshot(1);
    ck_assert_int_eq(end->snapshot.forwarded.id, 0);
    ck_assert_int_eq(end->snapshot.answer.id, answer.id);
    ck_assert_str_eq(end->snapshot.answer.text, "server03 is not healthy");
    request = make_lease_request(WORLD_LEASE_PAUSE);
    request.u.lease.why = "new disks";
    assert_ok(wait_for_result(start_request(1, &request)));
    ck_assert(read_snapshot(0)->snapshot.paused);
    ck_assert_str_eq(read_snapshot(0)->snapshot.paused_why, "new disks");
    request.u.lease.why = NULL;
    assert_ok(wait_for_result(start_request(2, &request)));
    ck_assert(!read_snapshot(0)->snapshot.paused);
}

TEST(while_the_store_is_lost_no_lease_runs_out)
{
    assert_ok(renew_lease(0));
    assert_ok(acquire_group(0, 1));
    inject_at(SIM_LOSE_STORE, SIM_NOWHERE);
    ck_assert_int_eq(renew_lease(0)->outcome, WORLD_UNKNOWN);
    sim_run_until(sim, 60000);
    ck_assert_int_eq(sim_store_owner(sim, NULL), 0);
    inject_at(SIM_RESTORE_STORE, SIM_NOWHERE);
    sim_run_until(sim, 60000 + TTL_MS - 1);
    ck_assert_int_eq(sim_store_owner(sim, NULL), 0);
    sim_run_until(sim, 60000 + TTL_MS);
    ck_assert_int_eq(sim_store_owner(sim, NULL), GROUP_NOBODY);
}

TEST(late_store_restore_expires_overdue_leases_at_once)
{
    assert_ok(renew_lease(0));
    assert_ok(acquire_group(0, 1));
    inject_at(SIM_LOSE_STORE, SIM_NOWHERE);
    sim_run_until(sim, 5000);
    inject_at(SIM_RESTORE_STORE_LATE, SIM_NOWHERE);
    sim_run_until(sim, TTL_MS + 9); /* the remainder of the original ttl */
    ck_assert_int_eq(sim_store_owner(sim, NULL), 0);
    sim_run_until(sim, TTL_MS + 10);
    ck_assert_int_eq(sim_store_owner(sim, NULL), GROUP_NOBODY);
    renew_lease(0);
    assert_ok(acquire_group(0, 2));
    inject_at(SIM_LOSE_STORE, SIM_NOWHERE);
    sim_run_until(sim, 60000);
    inject_at(SIM_RESTORE_STORE_LATE, SIM_NOWHERE);
    sim_run_until(sim, 60000);
    ck_assert_int_eq(sim_store_owner(sim, NULL), GROUP_NOBODY);
}

TEST(a_store_that_is_rolled_back_has_forgotten_the_last_grant)
{
    struct baton_error error;
    struct end *waits;

    ck_assert_int_eq(
        sim_inject_fault(sim, &(struct sim_fault){.kind = SIM_ROLL_BACK_STORE}, &error),
        BATON_INVALID);
    ck_assert_str_eq(
        error.text,
        "roll_back_store: the lease store can't be rolled back: no node has owned the group yet");
    assert_ok(renew_lease(0));
    assert_ok(renew_lease(1));
    assert_ok(publish_member(1, GROUP_NO));
    assert_ok(acquire_group(0, 1));
    assert_ok(transfer_group(0, 1, 2));
    assert_ok(renew_lease(2));
    waits = start_watch(1, read_snapshot(1)->snapshot.revision, 60000);
    sim_run_until(sim, 1000);
    inject_at(SIM_ROLL_BACK_STORE, SIM_NOWHERE);
    wait_for_result(waits);
    ck_assert_int_eq(waits->snapshot.epoch, 1);
    ck_assert_int_eq(waits->snapshot.owner, 0);
    ck_assert(read_snapshot(0)->snapshot.mine);
    assert_result(renew_lease(2), WORLD_FAIL, "the lease had expired; created the new lease");
    assert_ok(renew_lease(1));
    sim_run_until(sim, 1000 + TTL_MS - 1); /* each lease restarts with its full ttl */
    ck_assert_int_eq(sim_store_owner(sim, NULL), 0);
    sim_run_until(sim, 1000 + TTL_MS);
    ck_assert_int_eq(sim_store_owner(sim, NULL), GROUP_NOBODY);
}

/* ---- Guardian and watchdog ------------------------------------------------------------------- */

TEST(guardian_stops_group_resources_even_if_they_refuse)
{
    start_serving(0);
    sim_node_ensure_resource(&sim->node[0], "share")->up = true;
    inject_at(SIM_REFUSE_STOP, NODE(0));
    assert_ok(call_guardian(0, WORLD_GUARD_ARM, 5000));
    sim_kill_daemon(sim, NODE(0), false); /* the guardian outlives batond */
    sim_run_until(sim, 6499);
    ck_assert(sim_node_ensure_resource(&sim->node[0], "service")->up);
    ck_assert(!sim_node_ensure_resource(&sim->node[0], "address")->up);
    sim_run_until(sim, 6500); /* guardian_ms later */
    ck_assert(!sim_is_node_serving(sim, 0));
    ck_assert(!sim_node_ensure_resource(&sim->node[0], "service")->up);
    ck_assert(!sim_node_ensure_resource(&sim->node[0], "address")->up);
    ck_assert(sim_node_ensure_resource(&sim->node[0], "share")->up);
}

TEST(a_guardian_stops_only_what_its_stop_list_names)
{
    start_serving(0);
    sim_add_movable_resource(sim, "nlb");
    sim_node_ensure_resource(&sim->node[0], "nlb")->up = true;
    assert_ok(call_guardian(0, WORLD_GUARD_ARM, 5000));
    sim_run_until(sim, 10000);
    ck_assert(!sim_node_ensure_resource(&sim->node[0], "service")->up);
    ck_assert(sim_node_ensure_resource(&sim->node[0], "nlb")->up);
}

TEST(guardian_renewed_in_time_does_nothing)
{
    struct end *end;

    start_serving(0);
    assert_result(call_guardian(0, WORLD_GUARD_ASK, 0), WORLD_FAIL, "not armed");
    assert_ok(call_guardian(0, WORLD_GUARD_ARM, 5000));
    sim_run_until(sim, 4000);
    assert_ok(call_guardian(0, WORLD_GUARD_ARM, 9000));
    end = call_guardian(0, WORLD_GUARD_ASK, 0);
    assert_ok(end);
    ck_assert_int_eq(end->value, 9000);
    sim_run_until(sim, 8000);
    assert_ok(call_guardian(0, WORLD_GUARD_DISARM, 0));
    sim_run_until(sim, 60000);
    ck_assert(sim_is_node_serving(sim, 0));
    assert_result(
        call_guardian(0, WORLD_GUARD_ARM, 59000), WORLD_FAIL,
        "too late: the deadline has passed, so the guardian stops the service now");
    sim_run_until(sim, 60050);
    assert_result(
        call_guardian(0, WORLD_GUARD_DISARM, 0), WORLD_FAIL,
        "too late: the guardian is already stopping the service");
    sim_run_until(sim, 62000);
    ck_assert(!sim_is_node_serving(sim, 0));
}

TEST(guardian_uses_the_clock_of_its_node)
{
    start_serving(0);
    inject((struct sim_fault){.kind = SIM_DRIFT_CLOCK, .place = NODE(0), .value = -500});
    assert_ok(call_guardian(0, WORLD_GUARD_ARM, 1000000));
    sim_run_until(sim, 1000599);
    ck_assert(sim_is_node_serving(sim, 0)); /* the node's clock is half a second behind */
    sim_run_until(sim, 1000600);
    ck_assert(!sim_is_node_serving(sim, 0));
}

TEST(guardian_cancels_a_start_in_progress)
{
    inject((struct sim_fault){
        .kind = SIM_ACTION_SLOW, .place = NODE(0), .what = "service.start", .ms = 8000});
    wait_for_result(start_action(0, 0, "address.add"));
    start_action(0, 0, "service.start");
    assert_ok(call_guardian(0, WORLD_GUARD_ARM, 2000));
    inject_at(SIM_HANG_DAEMON, NODE(0));
    sim_run_until(sim, 60000);
    ck_assert(!sim_is_node_serving(sim, 0));
}

TEST(guardian_hangs_and_crashes_with_its_node)
{
    start_serving(0);
    assert_ok(call_guardian(0, WORLD_GUARD_ARM, 5000));
    inject_at(SIM_HANG, NODE(0));
    sim_run_until(sim, 20000);
    ck_assert(sim_node_ensure_resource(&sim->node[0], "service")->up);
    inject_at(SIM_RECOVER, NODE(0));
    sim_run_until(sim, 21500);
    ck_assert(!sim_is_node_serving(sim, 0));
    start_serving(0);
    assert_ok(call_guardian(0, WORLD_GUARD_ARM, 25000));
    inject_at(SIM_CRASH, NODE(0));
    inject_at(SIM_RECOVER, NODE(0));
    assert_result(call_guardian(0, WORLD_GUARD_ASK, 0), WORLD_FAIL, "not armed");
    start_serving(0);
    sim_run_until(sim, 60000);
    ck_assert(sim_is_node_serving(sim, 0));
}

TEST(a_guardian_that_is_killed_comes_back_with_its_deadline)
{
    start_serving(0);
    assert_ok(call_guardian(0, WORLD_GUARD_ARM, 5000));
    inject_at(SIM_KILL_GUARDIAN, NODE(0));
    sim_run_until(sim, 20000);
    ck_assert(sim_is_node_serving(sim, 0));
    assert_ok(call_guardian(0, WORLD_GUARD_ASK, 0));
    sim_run_until(sim, 21500);
    ck_assert(!sim_is_node_serving(sim, 0));
}

TEST(arming_fails_without_a_guardian)
{
    struct sim_peers setup = make_default_setup();

    setup.guardian = false;
    recreate_world(&setup);
    assert_result(
        call_guardian(0, WORLD_GUARD_ARM, 5000), WORLD_UNKNOWN, "no guardian is configured");
}

TEST(a_watchdog_switches_off_a_node_that_hangs)
{
    struct sim_peers setup = make_default_setup();

    setup.times.watchdog_ms = 3000;
    recreate_world(&setup);
    start_serving(0);
    assert_ok(call_guardian(0, WORLD_GUARD_ARM, 5000));
    sim_run_until(sim, 1000);
    inject_at(SIM_HANG, NODE(0));
    sim_run_until(sim, 3000);
    inject_at(SIM_RECOVER, NODE(0)); /* before the watchdog expires */
    assert_ok(call_guardian(0, WORLD_GUARD_ARM, 12000));
    sim_run_until(sim, 11000);
    inject_at(SIM_HANG, NODE(0));
    sim_run_until(sim, 13999);
    ck_assert(sim->node[0].on);
    sim_run_until(sim, 14000);
    ck_assert(!sim->node[0].on);
    inject_at(SIM_RECOVER, NODE(0));
    ck_assert(!sim_is_node_serving(sim, 0));
}

TEST(watchdog_is_not_fed_beyond_the_deadline)
{
    struct sim_peers setup = make_default_setup();

    setup.times.watchdog_ms = 3000;
    recreate_world(&setup);
    start_serving(0);
    assert_ok(call_guardian(0, WORLD_GUARD_ARM, 5000));
    sim_run_until(sim, 5050); /* the guardian is stopping the service */
    inject_at(SIM_HANG, NODE(0));
    sim_run_until(sim, 7999);
    ck_assert(sim->node[0].on);
    sim_run_until(sim, 8000);
    ck_assert(!sim->node[0].on);
}

TEST(a_guardian_that_is_killed_does_not_feed_its_watchdog)
{
    struct sim_peers setup = make_default_setup();

    setup.times.watchdog_ms = 3000;
    recreate_world(&setup);
    start_serving(0);
    assert_ok(call_guardian(0, WORLD_GUARD_ARM, 5000));
    inject_at(SIM_KILL_GUARDIAN, NODE(0));
    sim_run_until(sim, 2000);
    assert_ok(call_guardian(0, WORLD_GUARD_ARM, 6000)); /* a new guardian feeds the watchdog */
    inject_at(SIM_KILL_GUARDIAN, NODE(0));
    sim_run_until(sim, 5000);
    ck_assert(sim->node[0].on);
    sim_run_until(sim, 5001);
    ck_assert(!sim->node[0].on);
}

/* ---- Consent requests between peers ---- */

TEST(consent_request_reaches_the_listener_and_the_reply_returns)
{
    struct end *listens = await_consent_request(1), *asks = request_consent(0, 1);

    wait_for_result(listens);
    assert_ok(listens);
    ck_assert_str_eq(listens->owner, "server01");
    ck_assert_int_eq(listens->question.epoch, 7);
    ck_assert_int_eq(listens->question.consent_ms, TTL_MS);
    ck_assert_int_eq(asks->count, 0);
    assert_ok(
        wait_for_result(send_consent_reply(1, listens->question.ticket, true, "it is stopped")));
    assert_result(wait_for_result(asks), WORLD_OK, "it is stopped");
    assert_result(
        wait_for_result(send_consent_reply(1, listens->question.ticket, true, NULL)), WORLD_FAIL,
        "the peer's request for failsafe consent is no longer pending");
}

TEST(consent_requests_queue_in_order)
{
    struct end *first = request_consent(0, 1), *second = request_consent(2, 1), *listens;

    sim_run_until(sim, 100);
    listens = wait_for_result(await_consent_request(1));
    ck_assert_str_eq(listens->owner, "server01");
    wait_for_result(send_consent_reply(1, listens->question.ticket, false, "it serves"));
    assert_result(wait_for_result(first), WORLD_FAIL, "it serves");
    listens = wait_for_result(await_consent_request(1));
    ck_assert_str_eq(listens->owner, "server03");
    ck_assert_int_eq(second->count, 0);
    assert_result(wait_for_result(second), WORLD_UNKNOWN, "no answer within 1000 ms");
}

TEST(unreachable_peer_gives_an_unknown_outcome)
{
    struct end *listens;

    cut_link(NODE(0), NODE(1));
    assert_result(
        wait_for_result(request_consent(0, 1)), WORLD_UNKNOWN, "no answer within 1000 ms");
    restore_link(NODE(0), NODE(1));
    inject_at(SIM_HANG, NODE(1));
    assert_result(
        wait_for_result(request_consent(0, 1)), WORLD_UNKNOWN, "no answer within 1000 ms");
    inject_at(SIM_RECOVER, NODE(1));
    sim_kill_daemon(sim, NODE(1), false);
    assert_result(wait_for_result(request_consent(0, 1)), WORLD_UNKNOWN, "connection refused");
    listens = await_consent_request(1);
    cut_link(NODE(1), NODE(0)); /* the peer consents, but its reply is lost */
    request_consent(0, 1);
    wait_for_result(listens);
    assert_ok(wait_for_result(send_consent_reply(1, listens->question.ticket, true, NULL)));
    sim_run_until(sim, sim->now_ms + 5000);
    ck_assert_int_eq(ends[n_ends - 2].outcome, WORLD_UNKNOWN);
    ck_assert_int_eq(ends[n_ends - 2].count, 1);
}

TEST(hung_peer_receives_the_request_when_it_resumes)
{
    struct end *listens = await_consent_request(1), *asks;

    inject_at(SIM_HANG_DAEMON, NODE(1));
    asks = request_consent(0, 1);
    assert_result(wait_for_result(asks), WORLD_UNKNOWN, "no answer within 1000 ms");
    ck_assert_int_eq(listens->count, 0);
    inject_at(SIM_RECOVER_DAEMON, NODE(1));
    assert_ok(wait_for_result(listens));
    wait_for_result(
        send_consent_reply(1, listens->question.ticket, true, NULL)); /* too late, and harmless */
    ck_assert_int_eq(asks->count, 1);
}

TEST(request_to_a_killed_daemon_does_not_reach_its_successor)
{
    struct world_request sleeps = {.kind = WORLD_SLEEP, .timeout_ms = 1};
    struct end *asks = request_consent(0, 1), *listens;

    sim_run_until(sim, 100);
    sim_kill_daemon(sim, NODE(1), false);
    wait_for_result(start_request(1, &sleeps));
    listens = await_consent_request(1);
    assert_result(wait_for_result(asks), WORLD_UNKNOWN, "no answer within 1000 ms");
    assert_result(wait_for_result(listens), WORLD_UNKNOWN, "no consent request arrived");
}

/* ---- Fencing tokens ---- */

TEST(node_keeps_the_fencing_token_of_the_newest_grant)
{
    struct end *end = access_fencing_token(NODE(0), 0, WORLD_FENCING_TOKEN_READ, 0, 0);

    assert_ok(end);
    ck_assert_int_eq(end->fencing_token.epoch, 0);
    assert_ok(access_fencing_token(NODE(0), 0, WORLD_FENCING_TOKEN_WRITE, 3, 33));
    assert_ok(access_fencing_token(NODE(0), 0, WORLD_FENCING_TOKEN_WRITE, 3, 33));
    end = access_fencing_token(NODE(0), 0, WORLD_FENCING_TOKEN_WRITE, 3, 34);
    ck_assert_int_eq(end->outcome, WORLD_FAIL);
    ck_assert_uint_eq(end->fencing_token.token, 33);
    ck_assert_int_eq(
        access_fencing_token(NODE(0), 0, WORLD_FENCING_TOKEN_WRITE, 2, 22)->outcome, WORLD_FAIL);
    assert_ok(access_fencing_token(NODE(0), 0, WORLD_FENCING_TOKEN_WRITE, 4, 44));
    inject_at(SIM_CRASH, NODE(0));
    sim_kill_daemon(sim, NODE(0), false);
    inject_at(SIM_RECOVER, NODE(0));
    end = access_fencing_token(NODE(0), 0, WORLD_FENCING_TOKEN_READ, 0, 0);
    ck_assert_int_eq(end->fencing_token.epoch, 4);
    ck_assert_uint_eq(end->fencing_token.token, 44);
    inject_at(SIM_LOSE_FENCING_TOKEN, NODE(0));
    ck_assert_int_eq(
        access_fencing_token(NODE(0), 0, WORLD_FENCING_TOKEN_READ, 0, 0)->fencing_token.epoch, 0);
    assert_result(
        access_fencing_token(NODE(0), 1, WORLD_FENCING_TOKEN_READ, 0, 0), WORLD_UNKNOWN,
        WORLD_OTHER_PEER);
}

TEST(controller_writes_fencing_tokens_over_the_link_to_the_node)
{
    struct end *end;

    tear_down();
    sim = sim_new(1);
    sim_add_node(sim, names[0], "");
    assert_ok(access_fencing_token(SIM_CONTROLLER, 0, WORLD_FENCING_TOKEN_WRITE, 1, 11));
    cut_link(NODE(0), SIM_CONTROLLER);
    ck_assert_int_eq(
        access_fencing_token(SIM_CONTROLLER, 0, WORLD_FENCING_TOKEN_WRITE, 2, 22)->outcome,
        WORLD_UNKNOWN);
    ck_assert_int_eq(sim->node[0].fencing_token.epoch, 2); /* written, but the reply was lost */
    restore_link(NODE(0), SIM_CONTROLLER);
    inject((struct sim_fault){
        .kind = SIM_ACTION_FAILS, .place = NODE(0), .what = "token.write", .times = 1});
    assert_result(
        access_fencing_token(SIM_CONTROLLER, 0, WORLD_FENCING_TOKEN_WRITE, 3, 33), WORLD_UNKNOWN,
        "token.write fails");
    end = access_fencing_token(SIM_CONTROLLER, 0, WORLD_FENCING_TOKEN_READ, 0, 0);
    assert_ok(end);
    ck_assert_int_eq(end->fencing_token.epoch, 2);
}

/* ---- Blame for split brain ---- */

/* server01 serves with a guardian deadline of 5 s, hangs at 1 s and resumes at 20 s. server02
 * starts serving at `at_ms`. */
static void take_over_from_hung_node(int64_t at_ms)
{
    start_serving(0);
    assert_ok(call_guardian(0, WORLD_GUARD_ARM, 5000));
    sim_run_until(sim, 1000);
    inject_at(SIM_HANG, NODE(0));
    sim_run_until(sim, at_ms);
    start_serving(1);
    sim_run_until(sim, 20000);
    inject_at(SIM_RECOVER, NODE(0));
    sim_run_until(sim, 60000);
}

TEST(node_resumed_after_lease_expiry_is_not_blamed_while_its_guardian_stops_it)
{
    take_over_from_hung_node(10000);
    ck_assert(!sim_is_node_serving(sim, 0) && sim_is_node_serving(sim, 1));
    ck_assert_int_eq(sim->count.split_brain_ms, 100);
    ck_assert_int_eq(sim->count.split_brain_resumed_ms, 100);
    ck_assert_int_eq(sim->count.split_brain_blamed_ms, 0);
    ck_assert_int_eq(sim->count.split_brain_first_ms, -1);
}

TEST(takeover_before_lease_expiry_is_blamed_when_the_old_node_resumes)
{
    take_over_from_hung_node(3000);
    ck_assert_int_eq(sim->count.split_brain_resumed_ms, 0);
    ck_assert_int_eq(sim->count.split_brain_blamed_ms, 100);
}

TEST(node_resumed_without_a_guardian_is_blamed)
{
    start_serving(0);
    assert_ok(call_guardian(0, WORLD_GUARD_ARM, 5000));
    inject_at(SIM_HANG, NODE(0));
    sim_run_until(sim, 10000);
    start_serving(1);
    sim_run_until(sim, 20000);
    inject_at(SIM_RECOVER, NODE(0));
    sim_run_until(sim, 20050);
    inject_at(SIM_KILL_GUARDIAN, NODE(0));
    sim_run_until(sim, 30000);
    ck_assert_int_eq(sim->count.split_brain_resumed_ms, 50);
    ck_assert_int_eq(sim->count.split_brain_blamed_ms, 9950);
}

TEST(starting_two_nodes_is_blamed)
{
    start_serving(0);
    start_serving(1);
    sim_run_until(sim, 1000);
    ck_assert_int_gt(sim->count.split_brain_blamed_ms, 0);
    ck_assert_int_eq(sim->count.split_brain_resumed_ms, 0);
}

TEST(manual_start_is_not_blamed_while_the_local_daemon_is_down)
{
    start_serving(0);
    sim_kill_daemon(sim, NODE(1), false);
    inject((struct sim_fault){.kind = SIM_BRING_UP, .place = NODE(1), .what = "service"});
    inject((struct sim_fault){.kind = SIM_BRING_UP, .place = NODE(1), .what = "address"});
    sim_run_until(sim, 600000);
    wait_for_result(start_action(0, 0, "service.stop"));
    start_serving(2); /* the owner can't know what runs on server02 */
    sim_run_until(sim, 700000);
    ck_assert_int_gt(sim->count.split_brain_ms, 0);
    ck_assert_int_eq(sim->count.split_brain_blamed_ms, 0);
}

/* ---- Fault texts, traces and digests ---- */

static const struct {
    struct sim_fault fault;
    const char *written, *description;
} texts[] = {
    {{.kind = SIM_HANG_DAEMON, .place = NODE(0)},
     "hang_daemon \"server01\"",
     "batond on server01 hangs"},
    {{.kind = SIM_RECOVER_DAEMON, .place = NODE(0)},
     "recover_daemon \"server01\"",
     "batond on server01 resumes"},
    {{.kind = SIM_KILL_GUARDIAN, .place = NODE(1)},
     "kill_guardian \"server02\"",
     "the guardian of server02 is killed"},
    {{.kind = SIM_LOSE_STORE, .place = SIM_NOWHERE},
     "lose_store()",
     "the lease store stops responding"},
    {{.kind = SIM_RESTORE_STORE, .place = SIM_NOWHERE},
     "restore_store()",
     "the lease store is available again, and each lease restarts its TTL"},
    {{.kind = SIM_RESTORE_STORE_LATE, .place = SIM_NOWHERE},
     "restore_store_late()",
     "the lease store is available again, and leases that expired meanwhile are gone"},
    {{.kind = SIM_ROLL_BACK_STORE, .place = SIM_NOWHERE},
     "roll_back_store()",
     "the lease store is rolled back to before the last change of owner"},
    {{.kind = SIM_LOSE_FENCING_TOKEN, .place = NODE(2)},
     "lose_fencing_token \"server03\"",
     "server03 loses its fencing token"},
    {{.kind = SIM_FILL_DISK, .place = NODE(1)},
     "fill_disk \"server02\"",
     "the journal's disk is full on server02"},
};

TEST_EACH(every_fault_has_source_text_and_a_description, COUNT(texts))
{
    char text[256];

    sim_fault_format(sim, &texts[_i].fault, text, sizeof text);
    ck_assert_str_eq(text, texts[_i].written);
    sim_fault_describe(sim, &texts[_i].fault, text, sizeof text);
    ck_assert_str_eq(text, texts[_i].description);
    ck_assert_int_eq(COUNT(texts), SIM_FAULTS - SIM_HANG_DAEMON + 1);
}

TEST(peer_faults_are_refused_with_one_controller)
{
    struct baton_error error;
    int i;

    tear_down();
    sim = sim_new(1);
    sim_add_node(sim, names[0], "");
    for (i = SIM_HANG_DAEMON; i < SIM_FAULTS; i++) {
        struct sim_fault fault = {.kind = (enum sim_fault_kind)i, .place = NODE(0)};

        ck_assert_int_eq(sim_inject_fault(sim, &fault, &error), BATON_INVALID);
    }
    ck_assert_str_eq(
        error.text, "lose_fencing_token: this fault needs peer mode (a batond on each node)");
}

TEST(clocks_of_peers_drift_no_more_than_leases_allow)
{
    struct baton_error error;
    struct sim_fault fault = {.kind = SIM_DRIFT_CLOCK, .place = NODE(0), .value = 501};

    ck_assert_int_eq(sim_inject_fault(sim, &fault, &error), BATON_INVALID);
    ck_assert_str_eq(error.text, "drift_clock needs a number from -500 to 500 in peer mode");
}

static int trace_len;
static char trace[8192];

static void record_trace(void *arg, const struct sim_trace *it)
{
    (void)arg;
    if (it->kind == SIM_TRACE_GUARD) {
        trace_len += snprintf(
            trace + trace_len, sizeof trace - (size_t)trace_len, "%lld the guardian of %d: %d\n",
            (long long)sim->now_ms, it->node, it->up);
    } else if (it->kind == SIM_TRACE_REQUEST) {
        trace_len += snprintf(
            trace + trace_len, sizeof trace - (size_t)trace_len, "%lld %s asks\n",
            (long long)sim->now_ms, sim_host_name(sim, it->place));
    }
}

TEST(trace_includes_peer_requests_and_guardian_events)
{
    trace_len = 0;
    sim->on_trace = record_trace;
    start_watch(
        0, read_snapshot(0)->snapshot.revision,
        500); /* a blocking watch is not traced as a request */
    call_guardian(1, WORLD_GUARD_ARM, 100);
    sim_run_until(sim, 60000);
    ck_assert_str_eq(
        trace,
        "0 server01 asks\n5 server02 asks\n100 the guardian of 1: 1\n200 the guardian of 1: 0\n");
}

/* Returns the digest after one request of each kind, starting at `shift_ms`. If `other`, one
 * published value differs. */
static uint64_t compute_sample_digest(int64_t shift_ms, bool other)
{
    uint64_t digest;

    set_up();
    sim_run_until(sim, shift_ms);
    assert_ok(renew_lease(0));
    assert_ok(renew_lease(1));
    assert_ok(publish_member(1, other ? GROUP_YES : GROUP_NO));
    assert_ok(acquire_group(0, 1));
    assert_ok(
        call_guardian(0, WORLD_GUARD_ARM, world_now_ms(sim_daemon_world(sim, NODE(0))) + 5000));
    assert_ok(access_fencing_token(NODE(0), 0, WORLD_FENCING_TOKEN_WRITE, 1, 99));
    start_watch(1, read_snapshot(1)->snapshot.revision, 5000);
    request_consent(0, 1);
    await_consent_request(2);
    sim_run_until(sim, sim->now_ms + 100);
    digest = sim_hash_state(sim);
    tear_down();
    return digest;
}

TEST(worlds_that_differ_in_time_only_have_one_digest)
{
    uint64_t digest;

    tear_down();
    digest = compute_sample_digest(0, false);
    ck_assert(compute_sample_digest(12345, false) == digest);
    ck_assert(compute_sample_digest(0, true) != digest);
    set_up();
}

TEST(deadline_saved_by_a_killed_guardian_changes_the_digest)
{
    static const int64_t deadline_ms[] = {0, 5000, 6000}; /* 0: not armed */
    uint64_t seen[COUNT(deadline_ms)];

    for (int i = 0; i < COUNT(deadline_ms); i++) {
        struct sim_peers setup = make_default_setup();

        recreate_world(&setup);
        if (deadline_ms[i] > 0) {
            assert_ok(call_guardian(0, WORLD_GUARD_ARM, deadline_ms[i]));
        }
        inject_at(SIM_KILL_GUARDIAN, NODE(0));
        seen[i] = sim_hash_state(sim);
    }
    ck_assert(seen[0] != seen[1]);
    ck_assert(seen[1] != seen[2]);
}

TEST(every_peer_fault_changes_the_digest)
{
    static const enum sim_fault_kind kinds[] = {SIM_HANG_DAEMON,        SIM_KILL_GUARDIAN,
                                                SIM_LOSE_STORE,         SIM_ROLL_BACK_STORE,
                                                SIM_LOSE_FENCING_TOKEN, SIM_FILL_DISK};
    uint64_t seen[COUNT(kinds) + 1];
    int i, j;

    for (i = 0; i <= COUNT(kinds); i++) {
        struct sim_peers setup = make_default_setup();

        recreate_world(&setup);
        assert_ok(renew_lease(0));
        assert_ok(acquire_group(0, 1));
        assert_ok(call_guardian(0, WORLD_GUARD_ARM, 60000));
        assert_ok(access_fencing_token(NODE(0), 0, WORLD_FENCING_TOKEN_WRITE, 1, 99));
        if (i < COUNT(kinds)) {
            inject_at(kinds[i], NODE(0));
        }
        seen[i] = sim_hash_state(sim);
        for (j = 0; j < i; j++) {
            ck_assert_msg(seen[i] != seen[j], "states %d and %d have the same digest", i, j);
        }
    }
}

/* Tests the lease protocol against a real etcd of one or three members on loopback. */
#include "fixtures/live_fixture.h"
#include "fixtures/port.h"
#include "unit.h"

#include "engine/lease/protocol/client.h"
#include "live/etcd/store_survey.h"
#include "live/request.h"

#include <arpa/inet.h>
#include <event2/dns.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#define MEMBERS_MAX 3
#define TTL_MS      2000
#define A           "server01"
#define B           "server02"

extern char **environ;

static struct fixture f;
static struct config_peers peers;
static struct config_group group;
static char url[MEMBERS_MAX][64], *endpoint[MEMBERS_MAX];
static int client_port[MEMBERS_MAX], peer_port[MEMBERS_MAX], n_members;
static pid_t member[MEMBERS_MAX];
static char cluster[512];

static struct {
    bool ended;
    enum world_outcome outcome;
    int code;
    int64_t value;
    bool refused, has_snapshot;
    char detail[1024], out[1024];
} a;
static struct store_snapshot snapshot;
static struct group_member published[2]; /* copies that snapshot.member points to */

/* ---- etcd --------------------------------------------------------------------------------- */

static void start_member(int i)
{
    char name[16], data[128], peer[64], log[128];
    char *argv[] = {
        (char *)"etcd",
        (char *)"--name",
        name,
        (char *)"--data-dir",
        data,
        (char *)"--listen-client-urls",
        url[i],
        (char *)"--advertise-client-urls",
        url[i],
        (char *)"--listen-peer-urls",
        peer,
        (char *)"--initial-advertise-peer-urls",
        peer,
        (char *)"--initial-cluster",
        cluster,
        (char *)"--heartbeat-interval",
        (char *)"50",
        (char *)"--election-timeout",
        (char *)"500",
        (char *)"--log-outputs",
        log,
        (char *)"--logger",
        (char *)"zap",
        NULL,
    };

    snprintf(name, sizeof name, "m%d", i);
    snprintf(data, sizeof data, "%s/m%d", f.dir, i);
    snprintf(log, sizeof log, "%s/m%d.log", f.dir, i);
    snprintf(peer, sizeof peer, "http://127.0.0.1:%d", peer_port[i]);
    ck_assert_int_eq(posix_spawnp(&member[i], "etcd", NULL, NULL, argv, environ), 0);
}

static void kill_members(void)
{
    for (int i = 0; i < n_members; i++) {
        if (member[i] > 0) {
            kill(member[i], SIGKILL);
            waitpid(member[i], NULL, 0);
        }
        member[i] = 0;
    }
}

/* ---- Requests -------------------------------------------------------------------------------- */

static void store_result(void *arg, uint64_t request, const struct world_result *result)
{
    (void)arg;
    (void)request;
    a.ended = true;
    a.outcome = result->outcome;
    a.code = result->code;
    a.value = result->value;
    a.refused = result->refused;
    a.has_snapshot = result->snapshot != NULL;
    if (result->snapshot != NULL) {
        snapshot = *result->snapshot;
        for (int i = 0; i < 2; i++) {
            if (snapshot.member[i] != NULL) {
                published[i] = *snapshot.member[i];
                snapshot.member[i] = &published[i];
            }
        }
    }
    snprintf(a.detail, sizeof a.detail, "%s", result->detail);
    snprintf(a.out, sizeof a.out, "%s", result->out);
}

static bool has_ended(void *arg)
{
    (void)arg;
    return a.ended;
}

static int64_t ttl_ms = TTL_MS;
static const char *group_name = "mail", *service = "unit=postfix", *second_address;

static struct lease_client *clients[2][2]; /* by node (A, B) and group ("mail", other) */

/* Returns the world of this node's lease client, updated to the current configuration. */
static struct world *get_node_world(const char *node)
{
    struct lease_client **client = &clients[strcmp(node, A) != 0][strcmp(group_name, "mail") != 0];
    struct site site = {.group = group_name, .floating = group.floating, .n_nodes = group.n_nodes};

    for (int i = 0; i < group.n_nodes; i++) {
        site.node[i].name = group.node[i].name;
        site.node[i].address = group.node[i].address;
    }
    site.further = &(struct site_floating_ip){.ip = second_address};
    site.n_further = second_address != NULL;
    if (*client == NULL) {
        *client = lease_client_new(f.world, node, 1);
    }
    lease_client_configure(*client, &site, &peers.times, service);
    return lease_client_world(*client);
}

static void free_clients(void)
{
    for (int i = 0; i < 4; i++) {
        lease_client_free(clients[i / 2][i % 2]);
        clients[i / 2][i % 2] = NULL;
    }
}

static struct world_request make_request(enum world_lease_op op)
{
    struct world_request request = {.kind = WORLD_LEASE, .timeout_ms = 10000};

    request.u.lease.op = op;
    request.u.lease.ttl_ms = ttl_ms;
    request.u.lease.why = "a test";
    request.u.lease.how = GROUP_MOVE_FAILOVER;
    return request;
}

static void run_request(const char *node, const struct world_request *request)
{
    memset(&a, 0, sizeof a);
    world_start(get_node_world(node), request, store_result, NULL);
    fixture_run_until(&f, has_ended, NULL);
}

static void run_lease_op(enum world_lease_op op, const char *node, int64_t epoch, const char *to)
{
    struct world_request request = make_request(op);

    request.u.lease.epoch = epoch;
    request.u.lease.to = to;
    run_request(node, &request);
}

static enum fsm_state member_state = FSM_STANDBY;

static void publish_member(const char *node, const char *why)
{
    struct world_request request = make_request(WORLD_LEASE_PUBLISH);
    static struct group_member m;

    memset(&m, 0, sizeof m);
    m.state = member_state;
    m.healthy = GROUP_YES;
    snprintf(m.health_why, sizeof m.health_why, "%s", why);
    m.n_probes = 1;
    snprintf(m.probe[0].name, sizeof m.probe[0].name, "smtp");
    snprintf(m.probe[0].detail, sizeof m.probe[0].detail, "220 caf\xe9 \"mail\"");
    request.u.lease.member = &m;
    run_request(node, &request);
}

#define ck_outcome(wanted)                                                                         \
    ck_assert_msg(a.outcome == (wanted), "outcome %d: %s", (int)a.outcome, a.detail)

/* Reads the current state from etcd into `snapshot`. */
static void read_snapshot(const char *node)
{
    struct world_request request = make_request(WORLD_LEASE_WATCH);

    run_request(node, &request);
    ck_outcome(WORLD_OK);
    ck_assert(a.has_snapshot);
}

static void renew_lease(const char *node, enum world_outcome outcome)
{
    run_lease_op(WORLD_LEASE_RENEW, node, 0, NULL);
    ck_outcome(outcome);
}

static void verify_config(const char *node)
{
    struct world_request request = make_request(WORLD_LEASE_VERIFY);

    request.u.lease.try_write = true;
    run_request(node, &request);
}

static struct etcd_report report;

static void store_report(void *arg, const struct etcd_report *given)
{
    (void)arg;
    report = *given;
    a.ended = true;
}

static void survey_etcd(void)
{
    a.ended = false;
    store_survey_start((struct live *)f.world, store_report, NULL);
    fixture_run_until(&f, has_ended, NULL);
}

/* ---- Set-up ---------------------------------------------------------------------------------- */

static void start_cluster(int n, bool blackhole)
{
    size_t used = 0;

    fixture_prepare(&f);
    n_members = n;
    memset(&peers, 0, sizeof peers);
    memset(&group, 0, sizeof group);
    for (int i = 0; i < n; i++) {
        client_port[i] = reserve_closed_port();
        peer_port[i] = reserve_closed_port();
        snprintf(url[i], sizeof url[i], "http://127.0.0.1:%d", client_port[i]);
        used += (size_t)snprintf(
            cluster + used, sizeof cluster - used, "%sm%d=http://127.0.0.1:%d", i > 0 ? "," : "", i,
            peer_port[i]);
        endpoint[i] = url[i];
    }
    for (int i = 0; i < n; i++) {
        start_member(i);
    }
    if (blackhole) {
        endpoint[0] = (char *)"http://192.0.2.1:2379"; /* RFC 5737: unreachable */
    }
    peers.etcd.n_endpoints = n;
    peers.etcd.endpoint = endpoint;
    peers.etcd.prefix = (char *)"/baton";
    peers.self = (char *)A;
    group.name = (char *)"mail";
    group.n_nodes = 2;
    group.node[0].name = (char *)A;
    group.node[0].address = (char *)"127.0.0.1";
    group.node[1].name = (char *)B;
    group.node[1].address = (char *)"127.0.0.2";
    f.config.peers = &peers;
    f.config.n_groups = 1;
    f.config.group = &group;
    fixture_begin(&f);
}

static void set_up(void)
{
    start_cluster(1, false);
}

static void set_up_three_members(void)
{
    start_cluster(3, false);
}

static void tear_down(void)
{
    free_clients();
    kill_members();
    fixture_tear_down(&f);
}

/* ---- One member ------------------------------------------------------------------------------ */

static const char *etcd_skip_reason(void)
{
    int status = system("command -v etcd etcdctl >/dev/null"); /* NOLINT */

    return status != 0 ? "etcd is not installed" : NULL;
}

FIXTURE(.set_up = set_up, .tear_down = tear_down, .obstacle = etcd_skip_reason)

TEST(an_empty_store_has_no_owner_and_epoch_0)
{
    read_snapshot(A);
    ck_assert_int_eq(snapshot.owner, GROUP_NOBODY);
    ck_assert_int_eq(snapshot.epoch, 0);
    ck_assert(snapshot.member[0] == NULL && snapshot.member[1] == NULL);
    ck_assert(!snapshot.mine);
}

TEST(a_verification_makes_no_revision_and_notices_another_configuration)
{
    int64_t revision;

    renew_lease(A, WORLD_OK);
    publish_member(A, "well");
    read_snapshot(A);
    revision = snapshot.revision;
    verify_config(A);
    ck_outcome(WORLD_OK);
    read_snapshot(A);
    ck_assert_int_eq(snapshot.revision, revision);
    service = "unit=exim";
    verify_config(A);
    ck_outcome(WORLD_FAIL);
    ck_assert(!a.refused);
}

TEST(group_is_acquired_once_and_records_its_owner)
{
    renew_lease(A, WORLD_OK);
    renew_lease(B, WORLD_OK);
    run_lease_op(WORLD_LEASE_ACQUIRE, A, 1, NULL);
    ck_outcome(WORLD_OK);
    run_lease_op(WORLD_LEASE_ACQUIRE, A, 1, NULL); /* retry after a lost response */
    ck_outcome(WORLD_OK);
    run_lease_op(WORLD_LEASE_ACQUIRE, B, 1, NULL);
    ck_outcome(WORLD_FAIL);
    ck_assert_ptr_nonnull(strstr(a.detail, "server01 owns the group with epoch 1"));
    read_snapshot(A);
    ck_assert(snapshot.mine && snapshot.owner == 0 && snapshot.epoch == 1 && !snapshot.passed);
    ck_assert_int_eq(snapshot.how, GROUP_MOVE_FAILOVER);
    ck_assert_str_eq(snapshot.why, "a test");
    read_snapshot(B);
    ck_assert(!snapshot.mine && snapshot.owner == 0);
}

TEST(acquire_needs_a_lease)
{
    run_lease_op(WORLD_LEASE_ACQUIRE, A, 1, NULL);
    ck_outcome(WORLD_UNKNOWN);
    ck_assert_ptr_nonnull(strstr(a.detail, "no lease in etcd yet"));
}

TEST(epochs_are_granted_once_and_in_sequence)
{
    renew_lease(A, WORLD_OK);
    run_lease_op(WORLD_LEASE_ACQUIRE, A, 3, NULL);
    ck_outcome(WORLD_FAIL);
    run_lease_op(WORLD_LEASE_ACQUIRE, A, 1, NULL);
    run_lease_op(WORLD_LEASE_RELEASE, A, 1, NULL);
    ck_outcome(WORLD_OK);
    run_lease_op(WORLD_LEASE_RELEASE, A, 1, NULL);
    ck_outcome(WORLD_OK);
    run_lease_op(WORLD_LEASE_ACQUIRE, A, 1, NULL);
    ck_outcome(WORLD_FAIL);
    run_lease_op(WORLD_LEASE_ACQUIRE, A, 2, NULL);
    ck_outcome(WORLD_OK);
}

static void ck_refused(const char *why)
{
    ck_outcome(WORLD_FAIL);
    ck_assert_msg(strstr(a.detail, why) != NULL, "%s", a.detail);
}

/* Otherwise both nodes would own a group for the same address or, without one, the same unit. */
TEST_EACH(group_renamed_on_one_node_cannot_be_acquired, 2)
{
    ttl_ms = 600000;
    group.n_nodes = 2;
    group.floating = _i == 0 ? (char *)"10.9.0.100/24" : NULL;
    renew_lease(A, WORLD_OK);
    run_lease_op(WORLD_LEASE_ACQUIRE, A, 1, NULL);
    ck_outcome(WORLD_OK);
    group_name = "cache";
    renew_lease(B, WORLD_OK);
    run_lease_op(WORLD_LEASE_ACQUIRE, B, 1, NULL);
    ck_refused("differs from server01's: group is cache here, mail there");
    renew_lease(A, WORLD_OK);
    publish_member(A, "renamed, too");
    run_lease_op(WORLD_LEASE_ACQUIRE, B, 1, NULL);
    ck_refused("the group was renamed, and etcd still has an owner under its old name");
    group_name = "mail";
    run_lease_op(WORLD_LEASE_RELEASE, A, 1, NULL);
    group_name = "cache";
    run_lease_op(WORLD_LEASE_ACQUIRE, B, 1, NULL);
    ck_outcome(WORLD_OK);
    group_name = "mail";
    run_lease_op(WORLD_LEASE_ACQUIRE, A, 2, NULL);
    ck_refused("differs from server02's: group is mail here, cache there");
}

TEST(the_same_unit_on_other_machines_with_the_same_names_is_another_group)
{
    ttl_ms = 600000;
    group.n_nodes = 2;
    group.floating = NULL;
    renew_lease(A, WORLD_OK);
    run_lease_op(WORLD_LEASE_ACQUIRE, A, 1, NULL);
    ck_outcome(WORLD_OK);
    group_name = "cache";
    group.node[0].address = (char *)"127.0.1.1";
    group.node[1].address = (char *)"127.0.1.2";
    renew_lease(B, WORLD_OK);
    run_lease_op(WORLD_LEASE_ACQUIRE, B, 1, NULL);
    ck_outcome(WORLD_OK);
}

TEST(groups_that_share_a_second_address_are_not_both_acquired)
{
    ttl_ms = 600000;
    group.n_nodes = 2;
    group.floating = "10.9.0.100/24";
    second_address = "fd00::100/64";
    renew_lease(A, WORLD_OK);
    run_lease_op(WORLD_LEASE_ACQUIRE, A, 1, NULL);
    ck_outcome(WORLD_OK);
    group_name = "cache";
    group.floating = "10.9.0.101/24";
    renew_lease(B, WORLD_OK);
    run_lease_op(WORLD_LEASE_ACQUIRE, B, 1, NULL);
    ck_refused("its configuration differs from server01's");
}

/* A node without contact to etcd may still be serving in failsafe mode. */
TEST(changed_service_needs_all_nodes_to_agree_or_be_removed)
{
    ttl_ms = 600000;
    group.n_nodes = 3;
    group.node[2].name = (char *)"server03";
    group.node[2].address = (char *)"127.0.0.3";
    renew_lease(A, WORLD_OK);
    run_lease_op(WORLD_LEASE_ACQUIRE, A, 1, NULL);
    service = "unit=exim";
    renew_lease(B, WORLD_OK);
    publish_member(B, "changed");
    service = "unit=postfix";
    run_lease_op(WORLD_LEASE_PASS, A, 2, B);
    ck_refused("the target server's configuration differs from the one agreed in etcd");
    run_lease_op(WORLD_LEASE_RELEASE, A, 1, NULL);
    service = "unit=exim";
    run_lease_op(WORLD_LEASE_ACQUIRE, A, 2, NULL);
    ck_refused("server03's: service is unit=exim here, unit=postfix there. If server03 is "
               "permanently gone");
    run_lease_op(WORLD_LEASE_STRIKE_OUT, A, 0, B);
    ck_refused("batond is still running on server02");
    run_lease_op(WORLD_LEASE_STRIKE_OUT, A, 0, "server03");
    ck_outcome(WORLD_OK);
    run_lease_op(WORLD_LEASE_ACQUIRE, A, 2, NULL);
    ck_outcome(WORLD_OK);
    run_lease_op(WORLD_LEASE_PASS, A, 3, B);
    ck_outcome(WORLD_OK);
}

TEST(ownership_is_transferred_atomically_to_a_live_node)
{
    renew_lease(A, WORLD_OK);
    run_lease_op(WORLD_LEASE_ACQUIRE, A, 1, NULL);
    run_lease_op(WORLD_LEASE_PASS, A, 2, B);
    ck_outcome(WORLD_FAIL);
    ck_assert_ptr_nonnull(strstr(a.detail, "server02 has no live lease"));
    renew_lease(B, WORLD_OK);
    publish_member(B, "all well");
    ck_outcome(WORLD_OK);
    run_lease_op(WORLD_LEASE_PASS, A, 2, B);
    ck_outcome(WORLD_OK);
    run_lease_op(WORLD_LEASE_PASS, A, 2, B);
    ck_outcome(WORLD_OK);
    read_snapshot(B);
    ck_assert(snapshot.mine && snapshot.owner == 1 && snapshot.epoch == 2 && snapshot.passed);
    run_lease_op(WORLD_LEASE_PASS, A, 3, B);
    ck_outcome(WORLD_FAIL);
}

TEST(published_member_state_reaches_the_peers)
{
    renew_lease(A, WORLD_OK);
    member_state = FSM_UNKNOWN; /* the initial state */
    publish_member(A, "all well");
    read_snapshot(B);
    ck_assert(snapshot.member[0] != NULL && snapshot.member[1] == NULL);
    ck_assert_int_eq(snapshot.member[0]->state, FSM_UNKNOWN);
    member_state = FSM_STANDBY;
    publish_member(A, "share failed 3/3");
    read_snapshot(B);
    ck_assert(snapshot.member[0] != NULL && snapshot.member[1] == NULL);
    ck_assert_int_eq(snapshot.member[0]->state, FSM_STANDBY);
    ck_assert_str_eq(snapshot.member[0]->health_why, "share failed 3/3");
    ck_assert_str_eq(snapshot.member[0]->probe[0].detail, "220 caf? \"mail\"");
}

TEST(lease_expires_with_its_keys_unless_renewed)
{
    struct world_request request = make_request(WORLD_LEASE_WATCH);

    renew_lease(A, WORLD_OK);
    publish_member(A, "all well");
    run_lease_op(WORLD_LEASE_ACQUIRE, A, 1, NULL);
    read_snapshot(B);
    while (snapshot.owner != GROUP_NOBODY || snapshot.member[0] != NULL) {
        request.u.lease.seen = snapshot.revision;
        run_request(B, &request);
        ck_outcome(WORLD_OK);
    }
    ck_assert_int_eq(snapshot.epoch, 1);
    renew_lease(A, WORLD_FAIL); /* expired; a new lease is created */
    ck_assert_ptr_nonnull(strstr(a.detail, "the lease had expired"));
    renew_lease(A, WORLD_OK);
    read_snapshot(A);
    ck_assert(!snapshot.mine);
    run_lease_op(WORLD_LEASE_ACQUIRE, A, 2, NULL);
    ck_outcome(WORLD_OK);
}

/* The target's lease in the last snapshot has expired. */
TEST(ownership_is_transferred_to_a_node_with_a_new_lease)
{
    struct world_request request = make_request(WORLD_LEASE_WATCH);

    renew_lease(A, WORLD_OK);
    run_lease_op(WORLD_LEASE_ACQUIRE, A, 1, NULL);
    renew_lease(B, WORLD_OK);
    publish_member(B, "all well");
    read_snapshot(A);
    ck_assert_ptr_nonnull(snapshot.member[1]);
    request.timeout_ms = TTL_MS / 4;
    while (snapshot.member[1] != NULL) {
        renew_lease(A, WORLD_OK);
        request.u.lease.seen = snapshot.revision;
        run_request(B, &request);
    }
    renew_lease(B, WORLD_FAIL); /* expired; a new lease is created */
    publish_member(B, "all well");
    run_lease_op(WORLD_LEASE_PASS, A, 2, B);
    ck_outcome(WORLD_OK);
    read_snapshot(B);
    ck_assert(snapshot.mine && snapshot.epoch == 2);
}

/* After a restart, the daemon knows its earlier lease only from etcd. */
TEST(restarted_daemon_resumes_its_ownership_lease)
{
    renew_lease(A, WORLD_OK);
    run_lease_op(WORLD_LEASE_ACQUIRE, A, 1, NULL);
    free_clients();
    renew_lease(A, WORLD_OK);
    read_snapshot(A);
    ck_assert(snapshot.mine);
    ck_assert_int_eq(snapshot.epoch, 1);
}

static struct store_snapshot watched;
static bool watch_fired;

static void on_watch_result(void *arg, uint64_t request, const struct world_result *result)
{
    (void)arg;
    (void)request;
    watch_fired = result->outcome == WORLD_OK && result->snapshot != NULL;
    if (watch_fired) {
        watched = *result->snapshot;
    }
}

static bool has_watch_fired(void *arg)
{
    (void)arg;
    return watch_fired;
}

TEST(watch_reports_a_change_at_once)
{
    struct world_request request = make_request(WORLD_LEASE_WATCH);

    renew_lease(A, WORLD_OK);
    read_snapshot(B);
    request.timeout_ms = 30000;
    request.u.lease.seen = snapshot.revision;
    watch_fired = false;
    world_start(get_node_world(B), &request, on_watch_result, NULL);
    run_lease_op(WORLD_LEASE_ACQUIRE, A, 1, NULL);
    fixture_run_until(&f, has_watch_fired, NULL);
    ck_assert_int_eq(watched.owner, 0);
    ck_assert_int_eq(watched.epoch, 1);
}

TEST(idle_watch_times_out_and_reports_etcd_reachable)
{
    struct world_request request = make_request(WORLD_LEASE_WATCH);

    renew_lease(A, WORLD_OK);
    read_snapshot(B);
    request.timeout_ms = 300;
    request.u.lease.seen = snapshot.revision;
    run_request(B, &request);
    ck_outcome(WORLD_UNKNOWN);
    ck_assert_int_eq(a.code, 0);
}

TEST(pause_forwarded_command_and_answer_reach_all_peers)
{
    struct forwarded_command forwarded = {
        .command = GROUP_CMD_FAILOVER, .node = 1, .force = true, .by = "root", .reason = "why not"};
    struct lease_answer answer = {.refused = true, .text = "not now"};
    struct world_request request = make_request(WORLD_LEASE_PAUSE);

    run_request(A, &request);
    ck_outcome(WORLD_OK);
    read_snapshot(B);
    ck_assert(snapshot.paused);
    ck_assert_str_eq(snapshot.paused_why, "a test");
    request.u.lease.why = NULL;
    run_request(A, &request);
    read_snapshot(B);
    ck_assert(!snapshot.paused);

    request = make_request(WORLD_LEASE_FORWARD);
    request.u.lease.forwarded = &forwarded;
    run_request(A, &request);
    ck_outcome(WORLD_OK);
    read_snapshot(B);
    ck_assert_int_eq(snapshot.forwarded.id, a.has_snapshot ? snapshot.forwarded.id : 0);
    ck_assert(
        snapshot.forwarded.id > 0 && snapshot.forwarded.node == 1 && snapshot.forwarded.force);
    ck_assert_str_eq(snapshot.forwarded.reason, "why not");

    answer.id = snapshot.forwarded.id;
    request = make_request(WORLD_LEASE_ANSWER);
    request.u.lease.answer = &answer;
    run_request(B, &request);
    ck_outcome(WORLD_OK);
    read_snapshot(A);
    ck_assert_int_eq(snapshot.forwarded.id, 0);
    ck_assert_int_eq(snapshot.answer.id, answer.id);
    ck_assert(snapshot.answer.refused);
    ck_assert_str_eq(snapshot.answer.text, "not now");
}

static int n_done, n_won;

static void on_acquire_done(void *arg, uint64_t request, const struct world_result *result)
{
    (void)arg;
    (void)request;
    n_done++;
    n_won += result->outcome == WORLD_OK;
}

static bool are_both_done(void *arg)
{
    (void)arg;
    return n_done == 2;
}

TEST(exactly_one_of_two_concurrent_acquires_succeeds)
{
    struct world_request request = make_request(WORLD_LEASE_ACQUIRE);
    int64_t epoch;

    renew_lease(A, WORLD_OK);
    renew_lease(B, WORLD_OK);
    for (epoch = 1; epoch <= 40; epoch++) {
        n_done = n_won = 0;
        request.u.lease.epoch = epoch;
        world_start(get_node_world(epoch % 2 ? A : B), &request, on_acquire_done, NULL);
        world_start(get_node_world(epoch % 2 ? B : A), &request, on_acquire_done, NULL);
        fixture_run_until(&f, are_both_done, NULL);
        ck_assert_int_eq(n_won, 1);
        renew_lease(A, WORLD_OK);
        renew_lease(B, WORLD_OK);
        read_snapshot(A);
        run_lease_op(WORLD_LEASE_RELEASE, snapshot.owner == 0 ? A : B, epoch, NULL);
        ck_outcome(WORLD_OK);
    }
}

/* A lease lasts seconds, but a name server can be down for hours. */
TEST(etcd_stays_reachable_while_dns_is_down)
{
    struct world_request request = make_request(WORLD_LEASE_RENEW);
    struct evdns_base *dns = live_get_resolver((struct live *)f.world);
    char named[64], hosts[128];

    snprintf(named, sizeof named, "http://store.test:%d", client_port[0]);
    endpoint[0] = named;
    fixture_write_file(&f, "hosts", 0600, "127.0.0.9 store.test\n");
    snprintf(hosts, sizeof hosts, "%s/hosts", f.dir);
    evdns_base_clear_nameservers_and_suspend(dns);
    ck_assert_int_eq(evdns_base_load_hosts(dns, hosts), 0);
    request.timeout_ms = 500;
    run_request(A, &request);
    ck_outcome(WORLD_UNKNOWN);
    evdns_base_clear_host_addresses(dns); /* the address changes */
    fixture_write_file(&f, "hosts", 0600, "127.0.0.1 store.test\n");
    ck_assert_int_eq(evdns_base_load_hosts(dns, hosts), 0);
    renew_lease(A, WORLD_OK);
    evdns_base_clear_host_addresses(dns);
    renew_lease(A, WORLD_OK);
    run_lease_op(WORLD_LEASE_ACQUIRE, A, 1, NULL);
    ck_outcome(WORLD_OK);
}

/* ---- A slow endpoint ------------------------------------------------------------------------- */

#define SLOW_US 400000 /* longer than the wait before the next endpoint is tried */

static int connect_to_member(void)
{
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

    at.sin_port = htons((uint16_t)client_port[0]);
    return connect(fd, (struct sockaddr *)&at, sizeof at) == 0 ? fd : -1;
}

/* Proxies one connection to the etcd member, and delays the member's responses. */
static void proxy_with_delay(int client)
{
    char data[16384];
    struct pollfd end[2] = {{.fd = client, .events = POLLIN}, {.events = POLLIN}};
    ssize_t n = 1;

    end[1].fd = connect_to_member();
    while (n > 0 && poll(end, 2, -1) > 0) {
        int from = end[0].revents != 0 ? 0 : 1;

        n = read(end[from].fd, data, sizeof data);
        if (from == 1) {
            usleep(SLOW_US);
        }
        if (n > 0) {
            n = send(end[1 - from].fd, data, (size_t)n, MSG_NOSIGNAL);
        }
    }
}

static pid_t start_slow_proxy(int listener)
{
    pid_t pid = fork();

    if (pid == 0) {
        setpgid(0, 0);
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        signal(SIGCHLD, SIG_IGN);
        for (;;) {
            int client = accept(listener, NULL, NULL);

            if (fork() == 0) {
                proxy_with_delay(client);
                _exit(0);
            }
            close(client);
        }
    }
    setpgid(pid, pid);
    return pid;
}

TEST(single_slow_endpoint_is_waited_for)
{
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof at;
    int listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    char slow[64];
    pid_t pid;

    ck_assert(bind(listener, (struct sockaddr *)&at, len) == 0 && listen(listener, 16) == 0);
    getsockname(listener, (struct sockaddr *)&at, &len);
    snprintf(slow, sizeof slow, "http://127.0.0.1:%d", ntohs(at.sin_port));
    endpoint[0] = slow;
    pid = start_slow_proxy(listener);
    close(listener);
    ttl_ms = 60000;
    renew_lease(A, WORLD_OK);
    renew_lease(A, WORLD_OK);
    run_lease_op(WORLD_LEASE_ACQUIRE, A, 1, NULL);
    ck_outcome(WORLD_OK);
    kill(-pid, SIGKILL);
    waitpid(pid, NULL, 0);
}

/* ---- Three members --------------------------------------------------------------------------- */

/* Waits until the member answers a quorum read. It has then caught up, and the next member can be
 * killed. */
static void wait_for_member(int i)
{
    char command[256];

    snprintf(
        command, sizeof command,
        "ETCDCTL_API=3 etcdctl --endpoints=%s --dial-timeout=30s --command-timeout=30s get x "
        ">/dev/null 2>&1",
        url[i]);
    ck_assert_msg(
        system(command) == 0, "%s", command); /* NOLINT(bugprone-command-processor,cert-env33-c) */
}

FIXTURE(.set_up = set_up_three_members, .tear_down = tear_down, .obstacle = etcd_skip_reason)

TEST(the_loss_of_one_member_of_three_is_not_noticed)
{
    struct world_request request;
    int dead, i;

    ttl_ms = 60000; /* must outlast a leader election on a busy machine */
    request = make_request(WORLD_LEASE_RENEW);
    renew_lease(A, WORLD_OK);
    run_lease_op(WORLD_LEASE_ACQUIRE, A, 1, NULL);
    for (dead = 0; dead < 3; dead++) {
        kill(member[dead], SIGKILL);
        waitpid(member[dead], NULL, 0);
        request.timeout_ms = 10000; /* allows for a leader election */
        for (i = 0; i < 5; i++) {
            run_request(A, &request);
            ck_outcome(WORLD_OK);
        }
        read_snapshot(A);
        ck_assert(snapshot.mine);
        start_member(dead);
        wait_for_member(dead);
        run_request(A, &request);
    }
}

/* Stops a member and waits, because its threads run briefly after SIGSTOP is sent. */
static void freeze_member(int i)
{
    int status;

    kill(member[i], SIGSTOP);
    ck_assert_int_eq(waitpid(member[i], &status, WUNTRACED), member[i]);
    ck_assert(WIFSTOPPED(status));
}

TEST(hung_etcd_member_is_skipped)
{
    struct world_request request = make_request(WORLD_LEASE_RENEW);
    int hung;

    ttl_ms = request.u.lease.ttl_ms = 10000; /* allows for a leader election */
    renew_lease(A, WORLD_OK);
    run_lease_op(WORLD_LEASE_ACQUIRE, A, 1, NULL);
    for (hung = 0; hung < 3; hung++) {
        freeze_member(hung);
        request.timeout_ms = ttl_ms;
        run_request(A, &request);
        ck_outcome(WORLD_OK);
        kill(member[hung], SIGCONT);
        renew_lease(A, WORLD_OK);
    }
    read_snapshot(A);
    ck_assert(snapshot.mine);
}

TEST(renewal_fails_without_etcd_quorum)
{
    struct world_request request = make_request(WORLD_LEASE_RENEW);

    renew_lease(A, WORLD_OK);
    freeze_member(0);
    freeze_member(1);
    request.timeout_ms = 1000;
    run_request(A, &request);
    ck_outcome(WORLD_UNKNOWN);
    ck_assert_ptr_nonnull(strstr(a.detail, "no answer from etcd within 1 s"));
    kill(member[0], SIGCONT);
    kill(member[1], SIGCONT);
    request.timeout_ms = 10000;
    run_request(A, &request); /* the lease may have expired meanwhile */
    ck_assert_int_ne(a.outcome, WORLD_UNKNOWN);
}

FIXTURE(.obstacle = etcd_skip_reason)

TEST(unreachable_endpoint_is_skipped_quickly)
{
    struct world_request request = make_request(WORLD_LEASE_RENEW);

    start_cluster(2, true); /* the first endpoint is unreachable; both members run */
    renew_lease(A, WORLD_OK);
    request.timeout_ms = TTL_MS;
    run_request(A, &request);
    ck_outcome(WORLD_OK);
    tear_down();
}

/* ---- Users ----------------------------------------------------------------------------------- */

static void run_etcdctl(const char *words)
{
    char command[512];

    snprintf(
        command, sizeof command,
        "ETCDCTL_API=3 etcdctl --dial-timeout=60s --command-timeout=60s --endpoints=%s %s "
        ">/dev/null",
        url[0], words);
    ck_assert_msg(
        system(command) == 0, "%s", command); /* NOLINT(bugprone-command-processor,cert-env33-c) */
}

static struct config_secret secret;
static char secret_file[128];

static void enable_authentication(const char *password)
{
    read_snapshot(A); /* waits for etcd without a lease, which would expire during this set-up */
    run_etcdctl("user add root:top");
    run_etcdctl("user grant-role root root");
    run_etcdctl("user add baton:sesame");
    run_etcdctl("role add baton");
    run_etcdctl("role grant-permission baton --prefix=true readwrite /baton/");
    run_etcdctl("user grant-role baton baton");
    run_etcdctl("auth enable");
    fixture_write_file(&f, "password", 0600, password);
    snprintf(secret_file, sizeof secret_file, "%s/password", f.dir);
    secret.name = (char *)"store";
    secret.file = secret_file;
    f.config.n_secrets = 1;
    f.config.secret = &secret;
    peers.etcd.user = (char *)"baton";
    peers.etcd.password_secret = (char *)"store";
}

FIXTURE(.set_up = set_up, .tear_down = tear_down, .obstacle = etcd_skip_reason)

TEST(client_logs_in_if_etcd_requires_authentication)
{
    enable_authentication("sesame\n");
    renew_lease(A, WORLD_OK);
    run_lease_op(WORLD_LEASE_ACQUIRE, A, 1, NULL);
    ck_outcome(WORLD_OK);
    read_snapshot(A);
    ck_assert(snapshot.mine);
}

TEST(wrong_password_is_reported)
{
    struct world_request request = make_request(WORLD_LEASE_RENEW);

    enable_authentication("wrong\n");
    /* A busy etcd needs a long time to check a password. */
    for (request.timeout_ms = 2000; request.timeout_ms <= 16000; request.timeout_ms *= 2) {
        run_request(A, &request);
        ck_outcome(WORLD_UNKNOWN);
        if (strstr(a.detail, "under way") == NULL) {
            break;
        }
    }
    ck_assert_msg(strstr(a.detail, "invalid user ID or password") != NULL, "%s", a.detail);
    ck_assert_msg(strstr(a.detail, url[0]) != NULL, "%s", a.detail);
    ck_assert_ptr_null(strstr(a.detail, "wrong"));
}

/* Starts an etcd whose logins take several hundred milliseconds, as on a busy server. */
static void set_up_slow_login(void)
{
    /* etcd gives up on a password after 6 s, so other work must not starve it. Needs root. */
    setpriority(PRIO_PROCESS, 0, -10);
    ck_assert_int_eq(setenv("ETCD_BCRYPT_COST", "13", 1), 0);
    start_cluster(1, false);
    unsetenv("ETCD_BCRYPT_COST");
}

FIXTURE(.set_up = set_up_slow_login, .tear_down = tear_down, .obstacle = etcd_skip_reason)

TEST(slow_login_is_not_restarted)
{
    struct world_request request = make_request(WORLD_LEASE_WATCH);

    enable_authentication("sesame\n");
    request.timeout_ms = 40000;
    run_request(A, &request);
    ck_outcome(WORLD_OK);
}

/* ---- No space -------------------------------------------------------------------------------- */

/* Starts an etcd whose quota is so small that the first write raises the NOSPACE alarm. */
static void set_up_small_quota(void)
{
    ck_assert_int_eq(setenv("ETCD_QUOTA_BACKEND_BYTES", "100000", 1), 0);
    start_cluster(1, false);
    unsetenv("ETCD_QUOTA_BACKEND_BYTES");
}

FIXTURE(.set_up = set_up_small_quota, .tear_down = tear_down, .obstacle = etcd_skip_reason)

TEST(full_etcd_refuses_a_grant_at_once_without_retry)
{
    char command[512];

    renew_lease(A, WORLD_OK);
    snprintf(
        command, sizeof command,
        "head -c 90000 /dev/zero | tr '\\0' x | ETCDCTL_API=3 timeout 10 etcdctl --endpoints=%s "
        "put "
        "/junk >/dev/null 2>&1; true",
        url[0]);
    ck_assert_int_eq(system(command), 0); /* NOLINT(bugprone-command-processor,cert-env33-c) */
    renew_lease(A, WORLD_OK);
    run_lease_op(WORLD_LEASE_ACQUIRE, A, 1, NULL);
    ck_outcome(WORLD_FAIL);
    ck_assert(a.refused);
    ck_assert_msg(strstr(a.detail, "database space exceeded") != NULL, "%s", a.detail);
    verify_config(A);
    ck_outcome(WORLD_FAIL);
    ck_assert(a.refused);
    survey_etcd();
    ck_assert(report.no_space);
    ck_assert_int_eq(report.n_members, 1);
    ck_assert_str_eq(report.member[0].url[0], url[0]);
    ck_assert_int_gt(report.server[0].quota_bytes, 0);
    ck_assert_int_gt(report.server[0].size_bytes, 0);
    ck_assert_int_gt(report.server[0].revision, 0);
    ck_assert(!report.server[0].silent && !report.server[0].auto_compaction);
}

/* ---- Controllers that share groups ----------------------------------------------------------- */

static struct world *first, *other;

static void run_pool_op(
    struct world *world, enum world_pool_op op, const char *name, int64_t seen, const char *text)
{
    struct world_request request = {.kind = WORLD_POOL, .timeout_ms = 10000, .group = name};

    request.u.pool.op = op;
    request.u.pool.ttl_ms = TTL_MS;
    request.u.pool.seen = seen;
    request.u.pool.text = text;
    memset(&a, 0, sizeof a);
    world_start(world, &request, store_result, NULL);
    fixture_run_until(&f, has_ended, NULL);
}

static void register_controllers(void)
{
    first = lease_client_world(clients[0][0] = lease_client_new(f.world, "control01", 0));
    other = lease_client_world(clients[1][0] = lease_client_new(f.world, "control02", 0));
    run_pool_op(first, WORLD_POOL_RENEW, NULL, 0, NULL);
    ck_outcome(WORLD_OK);
    ck_assert_str_eq(a.out, "control01 \n");
    run_pool_op(other, WORLD_POOL_RENEW, NULL, 0, NULL);
    ck_outcome(WORLD_OK);
    ck_assert_str_eq(a.out, "control01 \ncontrol02 \n");
}

FIXTURE(.set_up = set_up, .tear_down = tear_down, .obstacle = etcd_skip_reason)

TEST(controllers_share_groups)
{
    register_controllers();
    run_pool_op(first, WORLD_POOL_ACQUIRE, "mail", 0, NULL);
    ck_outcome(WORLD_OK);
    ck_assert_str_eq(a.out, "");
    run_pool_op(other, WORLD_POOL_ACQUIRE, "mail", 0, NULL);
    ck_outcome(WORLD_FAIL);
    ck_assert_str_eq(a.out, "control01");
    run_pool_op(other, WORLD_POOL_ACQUIRE, "web", 0, NULL);
    ck_outcome(WORLD_OK);
    run_pool_op(first, WORLD_POOL_ACQUIRE, "mail", 0, NULL); /* already the owner */
    ck_outcome(WORLD_OK);
    run_pool_op(other, WORLD_POOL_END, NULL, 0, NULL);
    ck_outcome(WORLD_OK);
    run_pool_op(first, WORLD_POOL_ACQUIRE, "web", 0, NULL);
    ck_outcome(WORLD_OK);
    run_pool_op(first, WORLD_POOL_RENEW, NULL, 0, NULL);
    ck_assert_str_eq(a.out, "control01 \n");
}

TEST(saved_group_state_reaches_the_next_controller)
{
    int64_t seen;

    register_controllers();
    run_pool_op(first, WORLD_POOL_ACQUIRE, "mail", 0, NULL);
    run_pool_op(first, WORLD_POOL_SAVE, "mail", a.value, "{\"epoch\":7}");
    ck_outcome(WORLD_OK);
    seen = a.value;
    run_pool_op(first, WORLD_POOL_SAVE, "mail", seen, "{\"epoch\":8}");
    ck_outcome(WORLD_OK);
    ck_assert_int_gt(a.value, seen);
    run_pool_op(first, WORLD_POOL_SAVE, "mail", seen, "{\"epoch\":8}"); /* as after a lost answer */
    ck_outcome(WORLD_OK);
    run_pool_op(first, WORLD_POOL_RELEASE, "mail", a.value, NULL);
    ck_outcome(WORLD_OK);
    run_pool_op(other, WORLD_POOL_ACQUIRE, "mail", 0, NULL);
    ck_outcome(WORLD_OK);
    ck_assert_str_eq(a.out, "{\"epoch\":8}");
}

TEST(former_controller_cannot_change_group_state)
{
    int64_t seen;

    register_controllers();
    run_pool_op(first, WORLD_POOL_ACQUIRE, "mail", 0, NULL);
    run_pool_op(first, WORLD_POOL_SAVE, "mail", a.value, "{\"epoch\":7}");
    seen = a.value;
    run_etcdctl("del /baton/pool/group/mail/controller"); /* as if the lease had expired */
    run_pool_op(other, WORLD_POOL_ACQUIRE, "mail", 0, NULL);
    ck_outcome(WORLD_OK);
    run_pool_op(first, WORLD_POOL_SAVE, "mail", seen, "{\"epoch\":8}");
    ck_outcome(WORLD_FAIL);
    ck_assert_msg(strstr(a.detail, "control02 controls the group now") != NULL, "%s", a.detail);
    run_pool_op(first, WORLD_POOL_RELEASE, "mail", seen, NULL); /* must not affect the new owner */
    run_pool_op(first, WORLD_POOL_ACQUIRE, "mail", 0, NULL);
    ck_outcome(WORLD_FAIL);
    run_pool_op(other, WORLD_POOL_ACQUIRE, "mail", 0, NULL);
    ck_assert_str_eq(a.out, "{\"epoch\":7}");
}

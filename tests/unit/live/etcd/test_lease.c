/* The lease store, live: a real etcd, one member or three, on loopback. */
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
static struct group_member published[2]; /* in the snapshot */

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

static void end_members(void)
{
    for (int i = 0; i < n_members; i++) {
        if (member[i] > 0) {
            kill(member[i], SIGKILL);
            waitpid(member[i], NULL, 0);
        }
        member[i] = 0;
    }
}

/* ---- Questions ------------------------------------------------------------------------------- */

static void keep(void *arg, uint64_t request, const struct world_result *result)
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

static struct lease_client *clients[2][2]; /* of A and B, in a group "mail" and in another one */

/* That of the batond of this node, with the configuration as it is now. */
static struct world *world_of(const char *node)
{
    struct lease_client **client = &clients[strcmp(node, A) != 0][strcmp(group_name, "mail") != 0];
    struct site site = {.group = group_name, .floating = group.floating, .n_nodes = group.n_nodes};

    for (int i = 0; i < group.n_nodes; i++) {
        site.node[i].name = group.node[i].name;
        site.node[i].address = group.node[i].address;
    }
    site.further = &(struct site_address){.ip = second_address};
    site.n_further = second_address != NULL;
    if (*client == NULL) {
        *client = lease_client_new(f.world, node, 1);
    }
    lease_client_describe(*client, &site, &peers.times, service);
    return lease_client_world(*client);
}

static void end_clients(void)
{
    for (int i = 0; i < 4; i++) {
        lease_client_free(clients[i / 2][i % 2]);
        clients[i / 2][i % 2] = NULL;
    }
}

static struct world_request question(enum world_lease_op op)
{
    struct world_request request = {.kind = WORLD_LEASE, .timeout_ms = 10000};

    request.u.lease.op = op;
    request.u.lease.ttl_ms = ttl_ms;
    request.u.lease.why = "a test";
    request.u.lease.how = GROUP_MOVE_FAILOVER;
    return request;
}

static void ask(const char *node, const struct world_request *request)
{
    memset(&a, 0, sizeof a);
    world_start(world_of(node), request, keep, NULL);
    fixture_until(&f, has_ended, NULL);
}

static void do_it(enum world_lease_op op, const char *node, int64_t epoch, const char *to)
{
    struct world_request request = question(op);

    request.u.lease.epoch = epoch;
    request.u.lease.to = to;
    ask(node, &request);
}

static enum fsm_state member_state = FSM_STANDBY;

static void publish(const char *node, const char *why)
{
    struct world_request request = question(WORLD_LEASE_PUBLISH);
    static struct group_member m;

    memset(&m, 0, sizeof m);
    m.state = member_state;
    m.healthy = GROUP_YES;
    snprintf(m.health_why, sizeof m.health_why, "%s", why);
    m.n_probes = 1;
    snprintf(m.probe[0].name, sizeof m.probe[0].name, "smtp");
    snprintf(m.probe[0].detail, sizeof m.probe[0].detail, "220 caf\xe9 \"mail\"");
    request.u.lease.member = &m;
    ask(node, &request);
}

#define ck_outcome(wanted)                                                                         \
    ck_assert_msg(a.outcome == (wanted), "outcome %d: %s", (int)a.outcome, a.detail)

/* What the store says now. */
static void look(const char *node)
{
    struct world_request request = question(WORLD_LEASE_WATCH);

    ask(node, &request);
    ck_outcome(WORLD_OK);
    ck_assert(a.has_snapshot);
}

static void renew(const char *node, enum world_outcome outcome)
{
    do_it(WORLD_LEASE_RENEW, node, 0, NULL);
    ck_outcome(outcome);
}

static void verify(const char *node)
{
    struct world_request request = question(WORLD_LEASE_VERIFY);

    request.u.lease.try_write = true;
    ask(node, &request);
}

static struct etcd_report report;

static void keep_report(void *arg, const struct etcd_report *given)
{
    (void)arg;
    report = *given;
    a.ended = true;
}

static void survey(void)
{
    a.ended = false;
    store_survey_start((struct live *)f.world, keep_report, NULL);
    fixture_until(&f, has_ended, NULL);
}

/* ---- Set-up ---------------------------------------------------------------------------------- */

static void begin(int n, bool blackhole)
{
    size_t used = 0;

    fixture_prepare(&f);
    n_members = n;
    memset(&peers, 0, sizeof peers);
    memset(&group, 0, sizeof group);
    for (int i = 0; i < n; i++) {
        client_port[i] = port_closed();
        peer_port[i] = port_closed();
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
        endpoint[0] = (char *)"http://192.0.2.1:2379"; /* RFC 5737: nobody is there */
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

static void up(void)
{
    begin(1, false);
}

static void up_three(void)
{
    begin(3, false);
}

static void down(void)
{
    end_clients();
    end_members();
    fixture_down(&f);
}

/* ---- One member ------------------------------------------------------------------------------ */

static const char *etcd_missing(void)
{
    int status = system("command -v etcd etcdctl >/dev/null"); /* NOLINT */

    return status != 0 ? "etcd is not installed" : NULL;
}

FIXTURE(.set_up = up, .tear_down = down, .obstacle = etcd_missing)

TEST(an_empty_store_has_no_owner_and_epoch_0)
{
    look(A);
    ck_assert_int_eq(snapshot.owner, GROUP_NOBODY);
    ck_assert_int_eq(snapshot.epoch, 0);
    ck_assert(snapshot.member[0] == NULL && snapshot.member[1] == NULL);
    ck_assert(!snapshot.mine);
}

TEST(a_verification_makes_no_revision_and_notices_another_configuration)
{
    int64_t revision;

    renew(A, WORLD_OK);
    publish(A, "well");
    look(A);
    revision = snapshot.revision;
    verify(A);
    ck_outcome(WORLD_OK);
    look(A);
    ck_assert_int_eq(snapshot.revision, revision);
    service = "unit=exim";
    verify(A);
    ck_outcome(WORLD_FAIL);
    ck_assert(!a.refused);
}

TEST(the_baton_is_taken_once_and_names_its_owner)
{
    renew(A, WORLD_OK);
    renew(B, WORLD_OK);
    do_it(WORLD_LEASE_ACQUIRE, A, 1, NULL);
    ck_outcome(WORLD_OK);
    do_it(WORLD_LEASE_ACQUIRE, A, 1, NULL); /* as after an answer that was lost */
    ck_outcome(WORLD_OK);
    do_it(WORLD_LEASE_ACQUIRE, B, 1, NULL);
    ck_outcome(WORLD_FAIL);
    ck_assert_ptr_nonnull(strstr(a.detail, "server01 has the baton with epoch 1"));
    look(A);
    ck_assert(snapshot.mine && snapshot.owner == 0 && snapshot.epoch == 1 && !snapshot.passed);
    ck_assert_int_eq(snapshot.how, GROUP_MOVE_FAILOVER);
    ck_assert_str_eq(snapshot.why, "a test");
    look(B);
    ck_assert(!snapshot.mine && snapshot.owner == 0);
}

TEST(without_a_lease_nothing_is_taken)
{
    do_it(WORLD_LEASE_ACQUIRE, A, 1, NULL);
    ck_outcome(WORLD_UNKNOWN);
    ck_assert_ptr_nonnull(strstr(a.detail, "no lease in the store yet"));
}

TEST(an_epoch_is_granted_once_and_they_rise_by_one)
{
    renew(A, WORLD_OK);
    do_it(WORLD_LEASE_ACQUIRE, A, 3, NULL);
    ck_outcome(WORLD_FAIL);
    do_it(WORLD_LEASE_ACQUIRE, A, 1, NULL);
    do_it(WORLD_LEASE_RELEASE, A, 1, NULL);
    ck_outcome(WORLD_OK);
    do_it(WORLD_LEASE_RELEASE, A, 1, NULL);
    ck_outcome(WORLD_OK);
    do_it(WORLD_LEASE_ACQUIRE, A, 1, NULL);
    ck_outcome(WORLD_FAIL);
    do_it(WORLD_LEASE_ACQUIRE, A, 2, NULL);
    ck_outcome(WORLD_OK);
}

static void ck_refused(const char *why)
{
    ck_outcome(WORLD_FAIL);
    ck_assert_msg(strstr(a.detail, why) != NULL, "%s", a.detail);
}

/* Each would have a baton of its own for the same address; or, without one, for the same unit. */
TEST_EACH(a_group_that_one_node_calls_otherwise_takes_no_baton_there, 2)
{
    ttl_ms = 600000;
    group.n_nodes = 2;
    group.floating = _i == 0 ? (char *)"10.9.0.100/24" : NULL;
    renew(A, WORLD_OK);
    do_it(WORLD_LEASE_ACQUIRE, A, 1, NULL);
    ck_outcome(WORLD_OK);
    group_name = "cache";
    renew(B, WORLD_OK);
    do_it(WORLD_LEASE_ACQUIRE, B, 1, NULL);
    ck_refused("differs from server01's: group is cache here, mail there");
    renew(A, WORLD_OK);
    publish(A, "renamed, too");
    do_it(WORLD_LEASE_ACQUIRE, B, 1, NULL);
    ck_refused("the baton of the group's old name is still held");
    group_name = "mail";
    do_it(WORLD_LEASE_RELEASE, A, 1, NULL);
    group_name = "cache";
    do_it(WORLD_LEASE_ACQUIRE, B, 1, NULL);
    ck_outcome(WORLD_OK);
    group_name = "mail";
    do_it(WORLD_LEASE_ACQUIRE, A, 2, NULL);
    ck_refused("differs from server02's: group is mail here, cache there");
}

TEST(the_same_unit_on_other_machines_with_the_same_names_is_another_group)
{
    ttl_ms = 600000;
    group.n_nodes = 2;
    group.floating = NULL;
    renew(A, WORLD_OK);
    do_it(WORLD_LEASE_ACQUIRE, A, 1, NULL);
    ck_outcome(WORLD_OK);
    group_name = "cache";
    group.node[0].address = (char *)"127.0.1.1";
    group.node[1].address = (char *)"127.0.1.2";
    renew(B, WORLD_OK);
    do_it(WORLD_LEASE_ACQUIRE, B, 1, NULL);
    ck_outcome(WORLD_OK);
}

TEST(two_groups_that_share_a_second_address_do_not_both_get_a_baton)
{
    ttl_ms = 600000;
    group.n_nodes = 2;
    group.floating = "10.9.0.100/24";
    second_address = "fd00::100/64";
    renew(A, WORLD_OK);
    do_it(WORLD_LEASE_ACQUIRE, A, 1, NULL);
    ck_outcome(WORLD_OK);
    group_name = "cache";
    group.floating = "10.9.0.101/24";
    renew(B, WORLD_OK);
    do_it(WORLD_LEASE_ACQUIRE, B, 1, NULL);
    ck_refused("its configuration differs from server01's");
}

/* A server that the store does not hear may serve under failsafe. */
TEST(another_service_is_agreed_when_all_have_it_or_are_struck_out)
{
    ttl_ms = 600000;
    group.n_nodes = 3;
    group.node[2].name = (char *)"server03";
    group.node[2].address = (char *)"127.0.0.3";
    renew(A, WORLD_OK);
    do_it(WORLD_LEASE_ACQUIRE, A, 1, NULL);
    service = "unit=exim";
    renew(B, WORLD_OK);
    publish(B, "changed");
    service = "unit=postfix";
    do_it(WORLD_LEASE_PASS, A, 2, B);
    ck_refused("that server does not have the agreed configuration");
    do_it(WORLD_LEASE_RELEASE, A, 1, NULL);
    service = "unit=exim";
    do_it(WORLD_LEASE_ACQUIRE, A, 2, NULL);
    ck_refused("server03's: service is unit=exim here, unit=postfix there. If server03 is gone");
    do_it(WORLD_LEASE_STRIKE_OUT, A, 0, B);
    ck_refused("the Baton of server02 runs");
    do_it(WORLD_LEASE_STRIKE_OUT, A, 0, "server03");
    ck_outcome(WORLD_OK);
    do_it(WORLD_LEASE_ACQUIRE, A, 2, NULL);
    ck_outcome(WORLD_OK);
    do_it(WORLD_LEASE_PASS, A, 3, B);
    ck_outcome(WORLD_OK);
}

TEST(it_is_passed_to_a_node_that_lives_in_one_transaction)
{
    renew(A, WORLD_OK);
    do_it(WORLD_LEASE_ACQUIRE, A, 1, NULL);
    do_it(WORLD_LEASE_PASS, A, 2, B);
    ck_outcome(WORLD_FAIL);
    ck_assert_ptr_nonnull(strstr(a.detail, "the Baton of server02 has no live lease"));
    renew(B, WORLD_OK);
    publish(B, "all well");
    ck_outcome(WORLD_OK);
    do_it(WORLD_LEASE_PASS, A, 2, B);
    ck_outcome(WORLD_OK);
    do_it(WORLD_LEASE_PASS, A, 2, B);
    ck_outcome(WORLD_OK);
    look(B);
    ck_assert(snapshot.mine && snapshot.owner == 1 && snapshot.epoch == 2 && snapshot.passed);
    do_it(WORLD_LEASE_PASS, A, 3, B);
    ck_outcome(WORLD_FAIL);
}

TEST(what_is_published_is_read_by_the_others_as_it_was)
{
    renew(A, WORLD_OK);
    member_state = FSM_UNKNOWN; /* as it is at first */
    publish(A, "all well");
    look(B);
    ck_assert(snapshot.member[0] != NULL && snapshot.member[1] == NULL);
    ck_assert_int_eq(snapshot.member[0]->state, FSM_UNKNOWN);
    member_state = FSM_STANDBY;
    publish(A, "share failed 3/3");
    look(B);
    ck_assert(snapshot.member[0] != NULL && snapshot.member[1] == NULL);
    ck_assert_int_eq(snapshot.member[0]->state, FSM_STANDBY);
    ck_assert_str_eq(snapshot.member[0]->health_why, "share failed 3/3");
    ck_assert_str_eq(snapshot.member[0]->probe[0].detail, "220 caf? \"mail\"");
}

TEST(a_lease_that_is_not_renewed_runs_out_and_all_that_hung_on_it)
{
    struct world_request request = question(WORLD_LEASE_WATCH);

    renew(A, WORLD_OK);
    publish(A, "all well");
    do_it(WORLD_LEASE_ACQUIRE, A, 1, NULL);
    look(B);
    while (snapshot.owner != GROUP_NOBODY || snapshot.member[0] != NULL) {
        request.u.lease.seen = snapshot.revision;
        ask(B, &request);
        ck_outcome(WORLD_OK);
    }
    ck_assert_int_eq(snapshot.epoch, 1);
    renew(A, WORLD_FAIL); /* gone; there is a new one */
    ck_assert_ptr_nonnull(strstr(a.detail, "the lease was gone"));
    renew(A, WORLD_OK);
    look(A);
    ck_assert(!snapshot.mine);
    do_it(WORLD_LEASE_ACQUIRE, A, 2, NULL);
    ck_outcome(WORLD_OK);
}

/* The lease that it was seen with is gone. */
TEST(it_is_passed_to_a_node_that_has_another_lease_by_now)
{
    struct world_request request = question(WORLD_LEASE_WATCH);

    renew(A, WORLD_OK);
    do_it(WORLD_LEASE_ACQUIRE, A, 1, NULL);
    renew(B, WORLD_OK);
    publish(B, "all well");
    look(A);
    ck_assert_ptr_nonnull(snapshot.member[1]);
    request.timeout_ms = TTL_MS / 4;
    while (snapshot.member[1] != NULL) {
        renew(A, WORLD_OK);
        request.u.lease.seen = snapshot.revision;
        ask(B, &request);
    }
    renew(B, WORLD_FAIL); /* gone; there is a new one */
    publish(B, "all well");
    do_it(WORLD_LEASE_PASS, A, 2, B);
    ck_outcome(WORLD_OK);
    look(B);
    ck_assert(snapshot.mine && snapshot.epoch == 2);
}

/* A second daemon of the same node: what the first one had is in the store only. */
TEST(a_daemon_that_starts_again_takes_up_the_lease_of_its_baton)
{
    renew(A, WORLD_OK);
    do_it(WORLD_LEASE_ACQUIRE, A, 1, NULL);
    end_clients();
    renew(A, WORLD_OK);
    look(A);
    ck_assert(snapshot.mine);
    ck_assert_int_eq(snapshot.epoch, 1);
}

static struct store_snapshot heard;
static bool is_heard;

static void hear(void *arg, uint64_t request, const struct world_result *result)
{
    (void)arg;
    (void)request;
    is_heard = result->outcome == WORLD_OK && result->snapshot != NULL;
    if (is_heard) {
        heard = *result->snapshot;
    }
}

static bool was_heard(void *arg)
{
    (void)arg;
    return is_heard;
}

TEST(who_watches_hears_of_a_change_when_it_is_made)
{
    struct world_request request = question(WORLD_LEASE_WATCH);

    renew(A, WORLD_OK);
    look(B);
    request.timeout_ms = 30000;
    request.u.lease.seen = snapshot.revision;
    is_heard = false;
    world_start(world_of(B), &request, hear, NULL);
    do_it(WORLD_LEASE_ACQUIRE, A, 1, NULL);
    fixture_until(&f, was_heard, NULL);
    ck_assert_int_eq(heard.owner, 0);
    ck_assert_int_eq(heard.epoch, 1);
}

TEST(a_watch_without_news_ends_at_its_deadline_and_says_that_the_store_answers)
{
    struct world_request request = question(WORLD_LEASE_WATCH);

    renew(A, WORLD_OK);
    look(B);
    request.timeout_ms = 300;
    request.u.lease.seen = snapshot.revision;
    ask(B, &request);
    ck_outcome(WORLD_UNKNOWN);
    ck_assert_int_eq(a.code, 0);
}

TEST(a_pause_a_forwarded_command_and_its_answer_are_heard_by_all)
{
    struct forwarded_command forwarded = {
        .command = GROUP_CMD_FAILOVER, .node = 1, .force = true, .by = "root", .reason = "why not"};
    struct lease_answer answer = {.refused = true, .text = "not now"};
    struct world_request request = question(WORLD_LEASE_PAUSE);

    ask(A, &request);
    ck_outcome(WORLD_OK);
    look(B);
    ck_assert(snapshot.paused);
    ck_assert_str_eq(snapshot.paused_why, "a test");
    request.u.lease.why = NULL;
    ask(A, &request);
    look(B);
    ck_assert(!snapshot.paused);

    request = question(WORLD_LEASE_FORWARD);
    request.u.lease.forwarded = &forwarded;
    ask(A, &request);
    ck_outcome(WORLD_OK);
    look(B);
    ck_assert_int_eq(snapshot.forwarded.id, a.has_snapshot ? snapshot.forwarded.id : 0);
    ck_assert(
        snapshot.forwarded.id > 0 && snapshot.forwarded.node == 1 && snapshot.forwarded.force);
    ck_assert_str_eq(snapshot.forwarded.reason, "why not");

    answer.id = snapshot.forwarded.id;
    request = question(WORLD_LEASE_ANSWER);
    request.u.lease.answer = &answer;
    ask(B, &request);
    ck_outcome(WORLD_OK);
    look(A);
    ck_assert_int_eq(snapshot.forwarded.id, 0);
    ck_assert_int_eq(snapshot.answer.id, answer.id);
    ck_assert(snapshot.answer.refused);
    ck_assert_str_eq(snapshot.answer.text, "not now");
}

static int n_over, n_won;

static void race_over(void *arg, uint64_t request, const struct world_result *result)
{
    (void)arg;
    (void)request;
    n_over++;
    n_won += result->outcome == WORLD_OK;
}

static bool both_over(void *arg)
{
    (void)arg;
    return n_over == 2;
}

TEST(of_two_that_want_it_at_once_exactly_one_gets_it)
{
    struct world_request request = question(WORLD_LEASE_ACQUIRE);
    int64_t epoch;

    renew(A, WORLD_OK);
    renew(B, WORLD_OK);
    for (epoch = 1; epoch <= 40; epoch++) {
        n_over = n_won = 0;
        request.u.lease.epoch = epoch;
        world_start(world_of(epoch % 2 ? A : B), &request, race_over, NULL);
        world_start(world_of(epoch % 2 ? B : A), &request, race_over, NULL);
        fixture_until(&f, both_over, NULL);
        ck_assert_int_eq(n_won, 1);
        renew(A, WORLD_OK);
        renew(B, WORLD_OK);
        look(A);
        do_it(WORLD_LEASE_RELEASE, snapshot.owner == 0 ? A : B, epoch, NULL);
        ck_outcome(WORLD_OK);
    }
}

/* The lease lasts for seconds, and a name server may be away for hours. */
TEST(a_name_server_that_is_down_takes_no_store_away)
{
    struct world_request request = question(WORLD_LEASE_RENEW);
    struct evdns_base *dns = live_dns((struct live *)f.world);
    char named[64], hosts[128];

    snprintf(named, sizeof named, "http://store.test:%d", client_port[0]);
    endpoint[0] = named;
    fixture_file(&f, "hosts", 0600, "127.0.0.9 store.test\n");
    snprintf(hosts, sizeof hosts, "%s/hosts", f.dir);
    evdns_base_clear_nameservers_and_suspend(dns);
    ck_assert_int_eq(evdns_base_load_hosts(dns, hosts), 0);
    request.timeout_ms = 500;
    ask(A, &request);
    ck_outcome(WORLD_UNKNOWN);
    evdns_base_clear_host_addresses(dns); /* it has moved */
    fixture_file(&f, "hosts", 0600, "127.0.0.1 store.test\n");
    ck_assert_int_eq(evdns_base_load_hosts(dns, hosts), 0);
    renew(A, WORLD_OK);
    evdns_base_clear_host_addresses(dns);
    renew(A, WORLD_OK);
    do_it(WORLD_LEASE_ACQUIRE, A, 1, NULL);
    ck_outcome(WORLD_OK);
}

/* ---- A slow one ------------------------------------------------------------------------------ */

#define SLOW_US 400000 /* more than an endpoint has before the next one is asked */

static int dial_member(void)
{
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

    at.sin_port = htons((uint16_t)client_port[0]);
    return connect(fd, (struct sockaddr *)&at, sizeof at) == 0 ? fd : -1;
}

/* What the member says comes late. */
static void pass_on(int client)
{
    char data[16384];
    struct pollfd end[2] = {{.fd = client, .events = POLLIN}, {.events = POLLIN}};
    ssize_t n = 1;

    end[1].fd = dial_member();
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

static pid_t slow_way(int listener)
{
    pid_t pid = fork();

    if (pid == 0) {
        setpgid(0, 0);
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        signal(SIGCHLD, SIG_IGN);
        for (;;) {
            int client = accept(listener, NULL, NULL);

            if (fork() == 0) {
                pass_on(client);
                _exit(0);
            }
            close(client);
        }
    }
    setpgid(pid, pid);
    return pid;
}

TEST(the_only_endpoint_may_take_its_time)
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
    pid = slow_way(listener);
    close(listener);
    ttl_ms = 60000;
    renew(A, WORLD_OK);
    renew(A, WORLD_OK);
    do_it(WORLD_LEASE_ACQUIRE, A, 1, NULL);
    ck_outcome(WORLD_OK);
    kill(-pid, SIGKILL);
    waitpid(pid, NULL, 0);
}

/* ---- Three members --------------------------------------------------------------------------- */

/* It answers with what a majority knows: it has caught up, and the next one may be lost. */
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

FIXTURE(.set_up = up_three, .tear_down = down, .obstacle = etcd_missing)

TEST(the_loss_of_one_member_of_three_is_not_noticed)
{
    struct world_request request;
    int dead, i;

    ttl_ms = 60000; /* it is not to end while a new leader is found on a busy machine */
    request = question(WORLD_LEASE_RENEW);
    renew(A, WORLD_OK);
    do_it(WORLD_LEASE_ACQUIRE, A, 1, NULL);
    for (dead = 0; dead < 3; dead++) {
        kill(member[dead], SIGKILL);
        waitpid(member[dead], NULL, 0);
        request.timeout_ms = 10000; /* a new leader may have to be found */
        for (i = 0; i < 5; i++) {
            ask(A, &request);
            ck_outcome(WORLD_OK);
        }
        look(A);
        ck_assert(snapshot.mine);
        start_member(dead);
        wait_for_member(dead);
        ask(A, &request);
    }
}

/* Its threads run on for a moment after the signal. */
static void halt(int i)
{
    int status;

    kill(member[i], SIGSTOP);
    ck_assert_int_eq(waitpid(member[i], &status, WUNTRACED), member[i]);
    ck_assert(WIFSTOPPED(status));
}

TEST(a_member_that_hangs_is_passed_over)
{
    struct world_request request = question(WORLD_LEASE_RENEW);
    int hung;

    ttl_ms = request.u.lease.ttl_ms = 10000; /* a new leader may have to be found */
    renew(A, WORLD_OK);
    do_it(WORLD_LEASE_ACQUIRE, A, 1, NULL);
    for (hung = 0; hung < 3; hung++) {
        halt(hung);
        request.timeout_ms = ttl_ms;
        ask(A, &request);
        ck_outcome(WORLD_OK);
        kill(member[hung], SIGCONT);
        renew(A, WORLD_OK);
    }
    look(A);
    ck_assert(snapshot.mine);
}

TEST(a_minority_of_the_store_takes_no_renewal)
{
    struct world_request request = question(WORLD_LEASE_RENEW);

    renew(A, WORLD_OK);
    halt(0);
    halt(1);
    request.timeout_ms = 1000;
    ask(A, &request);
    ck_outcome(WORLD_UNKNOWN);
    ck_assert_ptr_nonnull(strstr(a.detail, "no answer from the store within 1 s"));
    kill(member[0], SIGCONT);
    kill(member[1], SIGCONT);
    request.timeout_ms = 10000;
    ask(A, &request); /* it may have run out meanwhile */
    ck_assert_int_ne(a.outcome, WORLD_UNKNOWN);
}

FIXTURE(.obstacle = etcd_missing)

TEST(an_endpoint_where_nobody_is_costs_a_quarter_of_a_second)
{
    struct world_request request = question(WORLD_LEASE_RENEW);

    begin(2, true); /* the first endpoint leads nowhere; both members run */
    renew(A, WORLD_OK);
    request.timeout_ms = TTL_MS;
    ask(A, &request);
    ck_outcome(WORLD_OK);
    down();
}

/* ---- Users ----------------------------------------------------------------------------------- */

static void ctl(const char *words)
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

static void with_users(const char *password)
{
    look(A); /* it runs; a lease would be gone by the time that all of this is done */
    ctl("user add root:top");
    ctl("user grant-role root root");
    ctl("user add baton:sesame");
    ctl("role add baton");
    ctl("role grant-permission baton --prefix=true readwrite /baton/");
    ctl("user grant-role baton baton");
    ctl("auth enable");
    fixture_file(&f, "password", 0600, password);
    snprintf(secret_file, sizeof secret_file, "%s/password", f.dir);
    secret.name = (char *)"store";
    secret.file = secret_file;
    f.config.n_secrets = 1;
    f.config.secret = &secret;
    peers.etcd.user = (char *)"baton";
    peers.etcd.password_secret = (char *)"store";
}

FIXTURE(.set_up = up, .tear_down = down, .obstacle = etcd_missing)

TEST(it_says_who_it_is_where_the_store_asks)
{
    with_users("sesame\n");
    renew(A, WORLD_OK);
    do_it(WORLD_LEASE_ACQUIRE, A, 1, NULL);
    ck_outcome(WORLD_OK);
    look(A);
    ck_assert(snapshot.mine);
}

TEST(a_wrong_password_is_named)
{
    struct world_request request = question(WORLD_LEASE_RENEW);

    with_users("wrong\n");
    /* A store that is busy takes its time to look at a password. */
    for (request.timeout_ms = 2000; request.timeout_ms <= 16000; request.timeout_ms *= 2) {
        ask(A, &request);
        ck_outcome(WORLD_UNKNOWN);
        if (strstr(a.detail, "under way") == NULL) {
            break;
        }
    }
    ck_assert_msg(strstr(a.detail, "invalid user ID or password") != NULL, "%s", a.detail);
    ck_assert_msg(strstr(a.detail, url[0]) != NULL, "%s", a.detail);
    ck_assert_ptr_null(strstr(a.detail, "wrong"));
}

/* Each login takes it some hundred milliseconds and more, as where a server has much to do. */
static void up_slow(void)
{
    ck_assert_int_eq(setenv("ETCD_BCRYPT_COST", "13", 1), 0);
    begin(1, false);
    unsetenv("ETCD_BCRYPT_COST");
}

FIXTURE(.set_up = up_slow, .tear_down = down, .obstacle = etcd_missing)

TEST(a_login_is_not_begun_anew_because_it_takes_long)
{
    struct world_request request = question(WORLD_LEASE_WATCH);

    with_users("sesame\n");
    request.timeout_ms = 40000;
    ask(A, &request);
    ck_outcome(WORLD_OK);
}

/* ---- No space -------------------------------------------------------------------------------- */

/* It has less room than an empty store takes, and raises its alarm at the first write. */
static void up_full(void)
{
    ck_assert_int_eq(setenv("ETCD_QUOTA_BACKEND_BYTES", "100000", 1), 0);
    begin(1, false);
    unsetenv("ETCD_QUOTA_BACKEND_BYTES");
}

FIXTURE(.set_up = up_full, .tear_down = down, .obstacle = etcd_missing)

TEST(a_full_store_refuses_a_grant_at_once_and_for_good)
{
    char command[512];

    renew(A, WORLD_OK);
    snprintf(
        command, sizeof command,
        "head -c 90000 /dev/zero | tr '\\0' x | ETCDCTL_API=3 timeout 10 etcdctl --endpoints=%s "
        "put "
        "/junk >/dev/null 2>&1; true",
        url[0]);
    ck_assert_int_eq(system(command), 0); /* NOLINT(bugprone-command-processor,cert-env33-c) */
    renew(A, WORLD_OK);
    do_it(WORLD_LEASE_ACQUIRE, A, 1, NULL);
    ck_outcome(WORLD_FAIL);
    ck_assert(a.refused);
    ck_assert_msg(strstr(a.detail, "database space exceeded") != NULL, "%s", a.detail);
    verify(A);
    ck_outcome(WORLD_FAIL);
    ck_assert(a.refused);
    survey();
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

static void share(
    struct world *world, enum world_pool_op op, const char *name, int64_t seen, const char *text)
{
    struct world_request request = {.kind = WORLD_POOL, .timeout_ms = 10000, .group = name};

    request.u.pool.op = op;
    request.u.pool.ttl_ms = TTL_MS;
    request.u.pool.seen = seen;
    request.u.pool.text = text;
    memset(&a, 0, sizeof a);
    world_start(world, &request, keep, NULL);
    fixture_until(&f, has_ended, NULL);
}

static void join_both(void)
{
    first = lease_client_world(clients[0][0] = lease_client_new(f.world, "control01", 0));
    other = lease_client_world(clients[1][0] = lease_client_new(f.world, "control02", 0));
    share(first, WORLD_POOL_RENEW, NULL, 0, NULL);
    ck_outcome(WORLD_OK);
    ck_assert_str_eq(a.out, "control01 \n");
    share(other, WORLD_POOL_RENEW, NULL, 0, NULL);
    ck_outcome(WORLD_OK);
    ck_assert_str_eq(a.out, "control01 \ncontrol02 \n");
}

FIXTURE(.set_up = up, .tear_down = down, .obstacle = etcd_missing)

TEST(controllers_share_groups)
{
    join_both();
    share(first, WORLD_POOL_TAKE, "mail", 0, NULL);
    ck_outcome(WORLD_OK);
    ck_assert_str_eq(a.out, "");
    share(other, WORLD_POOL_TAKE, "mail", 0, NULL);
    ck_outcome(WORLD_FAIL);
    ck_assert_str_eq(a.out, "control01");
    share(other, WORLD_POOL_TAKE, "web", 0, NULL);
    ck_outcome(WORLD_OK);
    share(first, WORLD_POOL_TAKE, "mail", 0, NULL); /* it has it */
    ck_outcome(WORLD_OK);
    share(other, WORLD_POOL_END, NULL, 0, NULL);
    ck_outcome(WORLD_OK);
    share(first, WORLD_POOL_TAKE, "web", 0, NULL);
    ck_outcome(WORLD_OK);
    share(first, WORLD_POOL_RENEW, NULL, 0, NULL);
    ck_assert_str_eq(a.out, "control01 \n");
}

TEST(what_a_controller_keeps_is_the_next_ones)
{
    int64_t seen;

    join_both();
    share(first, WORLD_POOL_TAKE, "mail", 0, NULL);
    share(first, WORLD_POOL_KEEP, "mail", a.value, "{\"epoch\":7}");
    ck_outcome(WORLD_OK);
    seen = a.value;
    share(first, WORLD_POOL_KEEP, "mail", seen, "{\"epoch\":8}");
    ck_outcome(WORLD_OK);
    ck_assert_int_gt(a.value, seen);
    share(first, WORLD_POOL_KEEP, "mail", seen, "{\"epoch\":8}"); /* as after a lost answer */
    ck_outcome(WORLD_OK);
    share(first, WORLD_POOL_GIVE, "mail", a.value, NULL);
    ck_outcome(WORLD_OK);
    share(other, WORLD_POOL_TAKE, "mail", 0, NULL);
    ck_outcome(WORLD_OK);
    ck_assert_str_eq(a.out, "{\"epoch\":8}");
}

TEST(a_controller_that_is_late_changes_nothing)
{
    int64_t seen;

    join_both();
    share(first, WORLD_POOL_TAKE, "mail", 0, NULL);
    share(first, WORLD_POOL_KEEP, "mail", a.value, "{\"epoch\":7}");
    seen = a.value;
    ctl("del /baton/pool/group/mail/has"); /* as when its lease runs out */
    share(other, WORLD_POOL_TAKE, "mail", 0, NULL);
    ck_outcome(WORLD_OK);
    share(first, WORLD_POOL_KEEP, "mail", seen, "{\"epoch\":8}");
    ck_outcome(WORLD_FAIL);
    ck_assert_msg(strstr(a.detail, "control02 has the group now") != NULL, "%s", a.detail);
    share(first, WORLD_POOL_GIVE, "mail", seen, NULL); /* it can't take it from the other one */
    share(first, WORLD_POOL_TAKE, "mail", 0, NULL);
    ck_outcome(WORLD_FAIL);
    share(other, WORLD_POOL_TAKE, "mail", 0, NULL);
    ck_assert_str_eq(a.out, "{\"epoch\":7}");
}

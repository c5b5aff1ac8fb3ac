/* Tests the lease protocol with scripted etcd responses that are hard to provoke. test_lease.c uses
 * a real etcd. */
#include "base/base64.h"
#include "fixtures/simulated/etcd_script.h"
#include "live/etcd/gateway/internal.h"
#include "unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define OURS 7 /* ID of this client's lease */

static struct etcd_script script;

static void start_pool_request(enum world_pool_op what, const char *text)
{
    struct world_request request = {.kind = WORLD_POOL, .timeout_ms = 1000, .group = "mail"};

    request.u.pool.op = what;
    request.u.pool.ttl_ms = 10000;
    request.u.pool.seen = 3;
    request.u.pool.text = text;
    etcd_script_start_request(&script, &request);
}

static void respond_with(const char *path, enum etcd_meaning meaning, const char *answer)
{
    ck_assert_msg(script.call != NULL, "no call is pending: %s", script.detail);
    ck_assert_str_eq(script.path, path);
    etcd_script_answer(&script, meaning, answer);
}

/* Asserts that the pending call goes to `path`, and answers it. */
static void respond(const char *path, const char *answer)
{
    respond_with(path, ETCD_GOOD, answer);
}

/* Formats a range response with at most one key, or a transaction response if `done` is 1
 * (succeeded) or -1 (failed). */
static const char *kv_response(int term, int done, const char *key, const char *value, int lease)
{
    static char text[1024];
    char *key64 = base64_encode(key, strlen(key)), *value64 = base64_encode(value, strlen(value));
    char kvs[512] = "";

    if (key[0] != '\0') {
        snprintf(
            kvs, sizeof kvs,
            "{\"key\":\"%s\",\"value\":\"%s\",\"lease\":\"%d\",\"mod_revision\":\"9\"}", key64,
            value64, lease);
    }
    snprintf(
        text, sizeof text,
        "{\"header\":{\"revision\":\"12\",\"raft_term\":\"%d\"},%s\"kvs\":[%s]%s}", term,
        done > 0   ? "\"succeeded\":true,"
        : done < 0 ? "\"responses\":[{\"response_range\":{"
                   : "",
        kvs, done < 0 ? "}}]" : "");
    free(key64);
    free(value64);
    return text;
}

static const char *keepalive_response(int term, int ttl)
{
    static char text[128];

    snprintf(
        text, sizeof text, "{\"result\":{\"header\":{\"raft_term\":\"%d\"},\"TTL\":\"%d\"}}", term,
        ttl);
    return text;
}

static void expect_result(enum world_outcome outcome, const char *detail_part)
{
    ck_assert_ptr_null(script.call);
    ck_assert_msg(script.outcome == outcome, "%s", script.detail);
    ck_assert_msg(strstr(script.detail, detail_part) != NULL, "%s", script.detail);
}

static void set_up(void)
{
    etcd_script_open(&script, "control01", 2 * OURS);
}

static void tear_down(void)
{
    etcd_script_close(&script);
}

static void join_pool(void)
{
    start_pool_request(WORLD_POOL_RENEW, NULL);
    respond("/kv/range", kv_response(2, 0, "", "", 0));
    respond("/lease/grant", "{}");
    respond("/kv/txn", kv_response(2, 1, "", "", 0));
    respond("/lease/keepalive", keepalive_response(2, 10));
    respond("/kv/range", kv_response(2, 0, "/baton/pool/controller/control01", "", OURS));
    expect_result(WORLD_OK, "renewed");
}

FIXTURE(.set_up = set_up, .tear_down = tear_down)

TEST(duplicate_controller_name_gets_no_lease)
{
    start_pool_request(WORLD_POOL_RENEW, NULL);
    respond("/kv/range", kv_response(2, 0, "/baton/pool/controller/control01", "", 99));
    expect_result(WORLD_FAIL, "a controller named control01 is already registered");
    start_pool_request(WORLD_POOL_RENEW, NULL);
    respond("/kv/range", kv_response(2, 0, "/baton/pool/controller/control02", "", 99));
    respond_with("/lease/grant", ETCD_LEASE_THERE, ""); /* a duplicate of the call came first */
    respond("/kv/txn", kv_response(2, -1, "/baton/pool/controller/control01", "", 99));
    expect_result(WORLD_FAIL, "a controller named control01 is already registered");
    start_pool_request(WORLD_POOL_ACQUIRE, NULL);
    expect_result(WORLD_FAIL, "control01 has no lease");
}

TEST(pool_renewal_counts_only_in_the_current_raft_term)
{
    start_pool_request(WORLD_POOL_RENEW, NULL);
    respond("/kv/range", kv_response(2, 0, "", "", 0));
    respond("/lease/grant", "{}");
    respond("/kv/txn", kv_response(2, 1, "", "", 0));
    respond("/lease/keepalive", keepalive_response(2, 10));
    respond(
        "/kv/range",
        kv_response(3, 0, "/baton/pool/controller/control01", "", OURS)); /* another term */
    respond("/lease/keepalive", keepalive_response(3, 10));
    respond("/kv/range", kv_response(3, 0, "/baton/pool/controller/control01", "", OURS));
    expect_result(WORLD_OK, "renewed");
    ck_assert_str_eq(script.out, "control01 \n");
    start_pool_request(WORLD_POOL_RENEW, NULL);
    for (int i = 0; script.call != NULL; i++) {
        respond("/lease/keepalive", keepalive_response(2 * i, 10));
        respond("/kv/range", kv_response(2 * i + 1, 0, "", "", 0));
    }
    expect_result(WORLD_UNKNOWN, "keeps changing its leader");
}

TEST(expired_lease_is_dropped)
{
    join_pool();
    start_pool_request(WORLD_POOL_RENEW, NULL);
    respond("/lease/keepalive", keepalive_response(2, 0));
    expect_result(WORLD_FAIL, "has expired");
    start_pool_request(WORLD_POOL_ACQUIRE, NULL);
    expect_result(WORLD_FAIL, "control01 has no lease");
    start_pool_request(WORLD_POOL_END, NULL);
    expect_result(WORLD_OK, "control01 has no lease");
    join_pool();
    start_pool_request(WORLD_POOL_RENEW, NULL);
    respond("/lease/keepalive", keepalive_response(2, 10));
    respond("/kv/range", kv_response(2, 0, "", "", 0)); /* the controller's key was deleted */
    expect_result(WORLD_FAIL, "has expired");
    join_pool();
    start_pool_request(WORLD_POOL_SAVE, "text");
    respond_with("/kv/txn", ETCD_NO_LEASE, "");
    expect_result(WORLD_FAIL, "has expired");
}

TEST(only_an_unowned_group_is_acquired)
{
    join_pool();
    start_pool_request(WORLD_POOL_ACQUIRE, NULL);
    respond("/kv/range", kv_response(2, 0, "/baton/pool/group/mail/state", "what it knew", 0));
    respond("/kv/txn", kv_response(2, 1, "", "", 0));
    expect_result(WORLD_OK, "taken");
    ck_assert_str_eq(script.out, "what it knew");
    ck_assert_int_eq(script.value, 9);
    start_pool_request(WORLD_POOL_ACQUIRE, NULL);
    respond("/kv/range", kv_response(2, 0, "", "", 0));
    respond("/kv/txn", kv_response(2, -1, "/baton/pool/group/mail/controller", "control02", 99));
    expect_result(WORLD_FAIL, "control02 controls the group");
    start_pool_request(WORLD_POOL_ACQUIRE, NULL);
    respond("/kv/range", kv_response(2, 0, "", "", 0));
    while (script.call != NULL) { /* each competitor has released the group again */
        respond("/kv/txn", kv_response(2, -1, "", "", 0));
    }
    expect_result(WORLD_UNKNOWN, "transaction conflicted with others");
}

TEST(only_the_owning_controller_saves_group_state)
{
    join_pool();
    start_pool_request(WORLD_POOL_SAVE, "new");
    respond("/kv/txn", kv_response(2, -1, "/baton/pool/group/mail/controller", "control02", 99));
    expect_result(WORLD_FAIL, "control02 controls the group now");
    start_pool_request(WORLD_POOL_SAVE, "new");
    respond("/kv/txn", kv_response(2, -1, "/baton/pool/group/mail/controller", "control01", OURS));
    expect_result(
        WORLD_FAIL, "another batond process with this controller's name controls the group now");
    start_pool_request(WORLD_POOL_SAVE, "new");
    respond("/kv/txn", kv_response(2, -1, "", "", 0));
    expect_result(WORLD_FAIL, "nobody controls the group now");
    start_pool_request(WORLD_POOL_RELEASE, NULL);
    respond("/kv/txn", kv_response(2, -1, "", "", 0));
    expect_result(WORLD_OK, "already released");
}

/* etcd 3.4, server/embed/serve.go */
TEST(certificate_rejected_by_the_gateway_is_reported)
{
    char text[512];

    ck_assert_int_eq(
        etcd_classify_response(
            400,
            "CommonName of client sending a request against gateway will be ignored and not used "
            "as "
            "expected\n",
            text, sizeof text),
        ETCD_REFUSED);
    ck_assert_msg(
        strstr(text, "expected: if etcd has user logins, the certificate") != NULL, "%s", text);
    ck_assert_int_eq(etcd_classify_response(404, "<html>", text, sizeof text), ETCD_ODD);
    ck_assert_msg(strstr(text, "is this the client URL of etcd?") != NULL, "%s", text);
}

TEST(unparsable_response_is_unknown)
{
    join_pool();
    start_pool_request(WORLD_POOL_ACQUIRE, NULL);
    respond("/kv/range", "{\"header\":");
    expect_result(WORLD_UNKNOWN, "can't be read");
    start_pool_request(WORLD_POOL_RENEW, NULL);
    respond("/lease/keepalive", "[]");
    expect_result(WORLD_UNKNOWN, "can't be read");
}

/* ---- A node's lease in peer mode ------------------------------------------------------------- */

static void start_lease_request(enum world_lease_op what, int64_t seen)
{
    static const struct group_member member;
    struct world_request request = {.kind = WORLD_LEASE, .timeout_ms = 1000};

    request.u.lease.op = what;
    request.u.lease.ttl_ms = 10000;
    request.u.lease.epoch = 2;
    request.u.lease.seen = seen;
    request.u.lease.to = "server02";
    request.u.lease.why = "a test";
    request.u.lease.member = &member;
    etcd_script_start_request(&script, &request);
}

static void set_up_with_lease(void)
{
    etcd_script_open(&script, "server01", OURS);
    start_lease_request(WORLD_LEASE_RENEW, 0);
    respond("/kv/range", kv_response(2, 0, "", "", 0));
    respond("/lease/grant", "{}");
    expect_result(WORLD_OK, "lease 7 created");
}

FIXTURE(.set_up = set_up_with_lease, .tear_down = tear_down)

/* A stalled former leader can renew a lease that has expired on the other members. */
TEST(renewal_by_a_former_leader_is_repeated)
{
    start_lease_request(WORLD_LEASE_RENEW, 0);
    respond("/lease/keepalive", keepalive_response(2, 10));
    respond("/kv/range", kv_response(3, 0, "", "", 0));
    respond("/lease/keepalive", keepalive_response(3, 10));
    respond("/kv/range", kv_response(3, 0, "", "", 0));
    expect_result(WORLD_OK, "renewed");
    start_lease_request(WORLD_LEASE_RENEW, 0);
    for (int i = 0; script.call != NULL; i++) {
        respond("/lease/keepalive", keepalive_response(2 * i, 10));
        respond("/kv/range", kv_response(2 * i + 1, 0, "", "", 0));
    }
    expect_result(WORLD_UNKNOWN, "conflicted with others");
}

/* An earlier run created the lease with a shorter TTL. The owner and member keys move to a new
 * lease. */
TEST(lease_with_too_short_a_ttl_is_replaced)
{
    script.random = 9;
    start_lease_request(WORLD_LEASE_RENEW, 0);
    respond("/lease/keepalive", keepalive_response(2, 5));
    respond("/lease/grant", "{}");
    respond("/kv/txn", kv_response(2, 1, "", "", 0));
    respond("/kv/txn", kv_response(2, 1, "", "", 0));
    expect_result(WORLD_OK, "lease 9 created");
}

/* The watch has already returned the target's lease ID, so no further read is needed. */
TEST(transfer_to_a_watched_node_needs_one_call)
{
    start_lease_request(WORLD_LEASE_WATCH, 0);
    respond("/kv/range", kv_response(2, 0, "/baton/mail/member/server02", "{}", 99));
    expect_result(WORLD_OK, "revision 12");
    start_lease_request(WORLD_LEASE_PASS, 0);
    respond("/kv/txn", kv_response(2, 1, "", "", 0));
    expect_result(WORLD_OK, "transferred to server02");
}

TEST(expired_lease_fails_acquire_and_publish)
{
    start_lease_request(WORLD_LEASE_ACQUIRE, 0);
    respond_with("/kv/txn", ETCD_NO_LEASE, "");
    expect_result(WORLD_FAIL, "has expired");
    start_lease_request(WORLD_LEASE_PUBLISH, 0);
    respond_with("/kv/txn", ETCD_NO_LEASE, "");
    expect_result(WORLD_FAIL, "has expired");
}

TEST(refusal_by_etcd_is_final_only_for_acquire)
{
    start_lease_request(WORLD_LEASE_ACQUIRE, 0);
    ck_assert(script.call->refusal_is_final);
    respond_with("/kv/txn", ETCD_REFUSED, "database space exceeded");
    expect_result(WORLD_FAIL, "etcd refused the request: database space exceeded");
    ck_assert(script.refused);
    start_lease_request(WORLD_LEASE_RELEASE, 0);
    ck_assert(!script.call->refusal_is_final);
    respond("/kv/txn", kv_response(2, 1, "", "", 0));
    start_lease_request(WORLD_LEASE_RENEW, 0);
    ck_assert(!script.call->refusal_is_final);
}

/* Serialises a value and parses it again, as a peer would. */
static struct kv_value *round_trip_value(
    const char *key, enum kv_kind kind, const void *what, size_t size)
{
    struct kv_value *value = kv_value_new(kind, what, size);
    char *text = etcd_serialize_value(value);

    kv_value_unref(value);
    value = etcd_parse_value(key, text, strlen(text));
    free(text);
    ck_assert_int_eq(value->kind, kind);
    return value;
}

TEST(a_member_carries_its_maintenance)
{
    static const struct group_member sent = {
        .maintenance = "disks", .maintenance_since_ms = 1, .maintenance_until_ms = 1797761863000};
    struct kv_value *value = round_trip_value("member/server02", KV_MEMBER, &sent, sizeof sent);
    const struct group_member *got = kv_value_get(value, KV_MEMBER);

    ck_assert_str_eq(got->maintenance, "disks");
    ck_assert_int_eq(got->maintenance_since_ms, 1);
    ck_assert_int_eq(got->maintenance_until_ms, sent.maintenance_until_ms);
    kv_value_unref(value);
}

TEST(a_member_carries_its_resources_and_its_failed_start)
{
    static const struct group_member sent = {
        .resource = {GROUP_RESOURCE_RUNNING, GROUP_RESOURCE_UNKNOWN, GROUP_RESOURCE_FAILED},
        .resource_detail = "crash loop",
        .start_failure = {"start postfix", "exit 1", 1797761863000}};
    struct kv_value *value = round_trip_value("member/server02", KV_MEMBER, &sent, sizeof sent);
    const struct group_member *got = kv_value_get(value, KV_MEMBER);

    ck_assert_mem_eq(got->resource, sent.resource, sizeof sent.resource);
    ck_assert_str_eq(got->resource_detail, "crash loop");
    ck_assert_mem_eq(&got->start_failure, &sent.start_failure, sizeof sent.start_failure);
    kv_value_unref(value);
}

TEST(a_member_carries_the_request_and_the_reply_of_a_move)
{
    static const struct group_member sent = {
        .request = {INT64_C(1) << 52 | 1, "server03"}, .reply = {7, "it is on hold"}};
    struct kv_value *value = round_trip_value("member/server02", KV_MEMBER, &sent, sizeof sent);
    const struct group_member *got = kv_value_get(value, KV_MEMBER);

    ck_assert_mem_eq(&got->request, &sent.request, sizeof sent.request);
    ck_assert_mem_eq(&got->reply, &sent.reply, sizeof sent.reply);
    kv_value_unref(value);
}

TEST(maintenance_is_forwarded_with_its_end_time)
{
    static const struct kv_command sent = {
        .command = {.command = GROUP_CMD_MAINTENANCE, .until_wall_ms = 1797761863000},
        .node = "server02"};
    struct kv_value *value = round_trip_value("command", KV_COMMAND, &sent, sizeof sent);
    const struct kv_command *got = kv_value_get(value, KV_COMMAND);

    ck_assert_int_eq(got->command.until_wall_ms, sent.command.until_wall_ms);
    kv_value_unref(value);
}

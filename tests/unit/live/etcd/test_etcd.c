/* The lease protocol before answers of etcd that are hard to come by; a real etcd is in
 * test_lease.c. */
#include "base/base64.h"
#include "fixtures/simulated/etcd_script.h"
#include "live/etcd/gateway/internal.h"
#include "unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define OURS 7 /* our lease */

static struct etcd_script script;

static void begin(enum world_pool_op what, const char *text)
{
    struct world_request request = {.kind = WORLD_POOL, .timeout_ms = 1000, .group = "mail"};

    request.u.pool.op = what;
    request.u.pool.ttl_ms = 10000;
    request.u.pool.seen = 3;
    request.u.pool.text = text;
    etcd_script_ask(&script, &request);
}

static void hear_as(const char *path, enum etcd_meaning meaning, const char *answer)
{
    ck_assert_msg(script.call != NULL, "it has ended: %s", script.detail);
    ck_assert_str_eq(script.path, path);
    etcd_script_answer(&script, meaning, answer);
}

/* Its question goes to `path`; this is the answer. */
static void hear(const char *path, const char *answer)
{
    hear_as(path, ETCD_GOOD, answer);
}

/* A range, or with `done` -1 or 1 a transaction, with up to one key. */
static const char *keys(int term, int done, const char *key, const char *value, int lease)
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

static const char *alive(int term, int ttl)
{
    static char text[128];

    snprintf(
        text, sizeof text, "{\"result\":{\"header\":{\"raft_term\":\"%d\"},\"TTL\":\"%d\"}}", term,
        ttl);
    return text;
}

static void ends(enum world_outcome outcome, const char *says)
{
    ck_assert_ptr_null(script.call);
    ck_assert_msg(script.outcome == outcome, "%s", script.detail);
    ck_assert_msg(strstr(script.detail, says) != NULL, "%s", script.detail);
}

static void up(void)
{
    etcd_script_open(&script, "control01", 2 * OURS);
}

static void down(void)
{
    etcd_script_close(&script);
}

static void join(void)
{
    begin(WORLD_POOL_RENEW, NULL);
    hear("/kv/range", keys(2, 0, "", "", 0));
    hear("/lease/grant", "{}");
    hear("/kv/txn", keys(2, 1, "", "", 0));
    hear("/lease/keepalive", alive(2, 10));
    hear("/kv/range", keys(2, 0, "/baton/pool/controller/control01", "", OURS));
    ends(WORLD_OK, "renewed");
}

FIXTURE(.set_up = up, .tear_down = down)

TEST(a_name_that_is_taken_is_no_lease)
{
    begin(WORLD_POOL_RENEW, NULL);
    hear("/kv/range", keys(2, 0, "/baton/pool/controller/control01", "", 99));
    ends(WORLD_FAIL, "there is a controller control01 already");
    begin(WORLD_POOL_RENEW, NULL);
    hear("/kv/range", keys(2, 0, "/baton/pool/controller/control02", "", 99));
    hear_as("/lease/grant", ETCD_LEASE_THERE, ""); /* a copy of the call was first */
    hear("/kv/txn", keys(2, -1, "/baton/pool/controller/control01", "", 99));
    ends(WORLD_FAIL, "there is a controller control01 already");
    begin(WORLD_POOL_TAKE, NULL);
    ends(WORLD_FAIL, "control01 has no lease");
}

TEST(a_lease_counts_where_the_leader_has_renewed_it)
{
    begin(WORLD_POOL_RENEW, NULL);
    hear("/kv/range", keys(2, 0, "", "", 0));
    hear("/lease/grant", "{}");
    hear("/kv/txn", keys(2, 1, "", "", 0));
    hear("/lease/keepalive", alive(2, 10));
    hear("/kv/range", keys(3, 0, "/baton/pool/controller/control01", "", OURS)); /* another term */
    hear("/lease/keepalive", alive(3, 10));
    hear("/kv/range", keys(3, 0, "/baton/pool/controller/control01", "", OURS));
    ends(WORLD_OK, "renewed");
    ck_assert_str_eq(script.out, "control01 \n");
    begin(WORLD_POOL_RENEW, NULL);
    for (int i = 0; script.call != NULL; i++) {
        hear("/lease/keepalive", alive(2 * i, 10));
        hear("/kv/range", keys(2 * i + 1, 0, "", "", 0));
    }
    ends(WORLD_UNKNOWN, "keeps changing its leader");
}

TEST(a_lease_that_is_gone_is_forgotten)
{
    join();
    begin(WORLD_POOL_RENEW, NULL);
    hear("/lease/keepalive", alive(2, 0));
    ends(WORLD_FAIL, "is gone");
    begin(WORLD_POOL_TAKE, NULL);
    ends(WORLD_FAIL, "control01 has no lease");
    begin(WORLD_POOL_END, NULL);
    ends(WORLD_OK, "control01 has no lease");
    join();
    begin(WORLD_POOL_RENEW, NULL);
    hear("/lease/keepalive", alive(2, 10));
    hear("/kv/range", keys(2, 0, "", "", 0)); /* somebody has removed our name */
    ends(WORLD_FAIL, "is gone");
    join();
    begin(WORLD_POOL_KEEP, "text");
    hear_as("/kv/txn", ETCD_NO_LEASE, "");
    ends(WORLD_FAIL, "is gone");
}

TEST(a_group_is_taken_from_nobody)
{
    join();
    begin(WORLD_POOL_TAKE, NULL);
    hear("/kv/range", keys(2, 0, "/baton/pool/group/mail/kept", "what it knew", 0));
    hear("/kv/txn", keys(2, 1, "", "", 0));
    ends(WORLD_OK, "taken");
    ck_assert_str_eq(script.out, "what it knew");
    ck_assert_int_eq(script.value, 9);
    begin(WORLD_POOL_TAKE, NULL);
    hear("/kv/range", keys(2, 0, "", "", 0));
    hear("/kv/txn", keys(2, -1, "/baton/pool/group/mail/has", "control02", 99));
    ends(WORLD_FAIL, "control02 has it");
    begin(WORLD_POOL_TAKE, NULL);
    hear("/kv/range", keys(2, 0, "", "", 0));
    while (script.call != NULL) { /* who took it has given it back each time */
        hear("/kv/txn", keys(2, -1, "", "", 0));
    }
    ends(WORLD_UNKNOWN, "lost against other transactions");
}

TEST(what_is_kept_is_changed_by_its_controller_only)
{
    join();
    begin(WORLD_POOL_KEEP, "new");
    hear("/kv/txn", keys(2, -1, "/baton/pool/group/mail/has", "control02", 99));
    ends(WORLD_FAIL, "control02 has the group now");
    begin(WORLD_POOL_KEEP, "new");
    hear("/kv/txn", keys(2, -1, "/baton/pool/group/mail/has", "control01", OURS));
    ends(WORLD_FAIL, "another run of this controller has the group now");
    begin(WORLD_POOL_KEEP, "new");
    hear("/kv/txn", keys(2, -1, "", "", 0));
    ends(WORLD_FAIL, "nobody has the group now");
    begin(WORLD_POOL_GIVE, NULL);
    hear("/kv/txn", keys(2, -1, "", "", 0));
    ends(WORLD_OK, "already handed over");
}

/* etcd 3.4, server/embed/serve.go */
TEST(a_certificate_that_the_gateway_does_not_take_is_named)
{
    char text[512];

    ck_assert_int_eq(
        etcd_meaning(
            400,
            "CommonName of client sending a request against gateway will be ignored and not used "
            "as "
            "expected\n",
            text, sizeof text),
        ETCD_REFUSED);
    ck_assert_msg(strstr(text, "expected: with users, the certificate") != NULL, "%s", text);
    ck_assert_int_eq(etcd_meaning(404, "<html>", text, sizeof text), ETCD_ODD);
    ck_assert_msg(strstr(text, "is this the client URL of etcd?") != NULL, "%s", text);
}

TEST(an_answer_that_cannot_be_read_says_nothing)
{
    join();
    begin(WORLD_POOL_TAKE, NULL);
    hear("/kv/range", "{\"header\":");
    ends(WORLD_UNKNOWN, "can't be read");
    begin(WORLD_POOL_RENEW, NULL);
    hear("/lease/keepalive", "[]");
    ends(WORLD_UNKNOWN, "can't be read");
}

/* ---- The lease of a node's own Baton --------------------------------------------------------- */

static void ask_lease(enum world_lease_op what, int64_t seen)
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
    etcd_script_ask(&script, &request);
}

static void up_with_lease(void)
{
    etcd_script_open(&script, "server01", OURS);
    ask_lease(WORLD_LEASE_RENEW, 0);
    hear("/kv/range", keys(2, 0, "", "", 0));
    hear("/lease/grant", "{}");
    ends(WORLD_OK, "lease 7 made");
}

FIXTURE(.set_up = up_with_lease, .tear_down = down)

/* A leader that stood still renews a lease that nobody else knows of any more. */
TEST(a_renewal_by_who_leads_no_more_proves_nothing)
{
    ask_lease(WORLD_LEASE_RENEW, 0);
    hear("/lease/keepalive", alive(2, 10));
    hear("/kv/range", keys(3, 0, "", "", 0));
    hear("/lease/keepalive", alive(3, 10));
    hear("/kv/range", keys(3, 0, "", "", 0));
    ends(WORLD_OK, "renewed");
    ask_lease(WORLD_LEASE_RENEW, 0);
    for (int i = 0; script.call != NULL; i++) {
        hear("/lease/keepalive", alive(2 * i, 10));
        hear("/kv/range", keys(2 * i + 1, 0, "", "", 0));
    }
    ends(WORLD_UNKNOWN, "lost against");
}

/* It was made by an earlier run, with a shorter ttl: baton and member get a longer one. */
TEST(a_lease_that_is_too_short_is_changed_for_another)
{
    script.random = 9;
    ask_lease(WORLD_LEASE_RENEW, 0);
    hear("/lease/keepalive", alive(2, 5));
    hear("/lease/grant", "{}");
    hear("/kv/txn", keys(2, 1, "", "", 0));
    hear("/kv/txn", keys(2, 1, "", "", 0));
    ends(WORLD_OK, "lease 9 made");
}

/* Who watches has seen the lease of the other node. */
TEST(the_baton_goes_to_a_node_that_was_seen_in_one_call)
{
    ask_lease(WORLD_LEASE_WATCH, 0);
    hear("/kv/range", keys(2, 0, "/baton/mail/member/server02", "{}", 99));
    ends(WORLD_OK, "revision 12");
    ask_lease(WORLD_LEASE_PASS, 0);
    hear("/kv/txn", keys(2, 1, "", "", 0));
    ends(WORLD_OK, "passed to server02");
}

TEST(without_its_lease_a_node_takes_and_publishes_nothing)
{
    ask_lease(WORLD_LEASE_ACQUIRE, 0);
    hear_as("/kv/txn", ETCD_NO_LEASE, "");
    ends(WORLD_FAIL, "is gone");
    ask_lease(WORLD_LEASE_PUBLISH, 0);
    hear_as("/kv/txn", ETCD_NO_LEASE, "");
    ends(WORLD_FAIL, "is gone");
}

TEST(a_store_that_takes_nothing_says_no_and_no_more_is_asked)
{
    ask_lease(WORLD_LEASE_ACQUIRE, 0);
    ck_assert(script.call->takes_no);
    hear_as("/kv/txn", ETCD_REFUSED, "database space exceeded");
    ends(WORLD_FAIL, "the store refuses it: database space exceeded");
    ck_assert(script.refused);
    ask_lease(WORLD_LEASE_RELEASE, 0);
    ck_assert(!script.call->takes_no);
    hear("/kv/txn", keys(2, 1, "", "", 0));
    ask_lease(WORLD_LEASE_RENEW, 0);
    ck_assert(!script.call->takes_no);
}

/* What another Baton reads of a value that was put. */
static struct kv_value *read_back(const char *key, enum kv_kind kind, const void *what, size_t size)
{
    struct kv_value *value = kv_value_new(kind, what, size);
    char *text = value_write(value);

    kv_value_drop(value);
    value = value_read(key, text, strlen(text));
    free(text);
    ck_assert_int_eq(value->kind, kind);
    return value;
}

TEST(a_member_tells_of_its_maintenance)
{
    static const struct group_member sent = {
        .maintenance = "disks", .maintenance_since_ms = 1, .maintenance_until_ms = 1797761863000};
    struct kv_value *value = read_back("member/server02", KV_MEMBER, &sent, sizeof sent);
    const struct group_member *got = kv_as(value, KV_MEMBER);

    ck_assert_str_eq(got->maintenance, "disks");
    ck_assert_int_eq(got->maintenance_since_ms, 1);
    ck_assert_int_eq(got->maintenance_until_ms, sent.maintenance_until_ms);
    kv_value_drop(value);
}

TEST(a_member_carries_its_resources_and_its_failed_start)
{
    static const struct group_member sent = {
        .resource = {GROUP_RESOURCE_RUNNING, GROUP_RESOURCE_UNKNOWN, GROUP_RESOURCE_FAILED},
        .resource_detail = "crash loop",
        .start_failure = {"start postfix", "exit 1", 1797761863000}};
    struct kv_value *value = read_back("member/server02", KV_MEMBER, &sent, sizeof sent);
    const struct group_member *got = kv_as(value, KV_MEMBER);

    ck_assert_mem_eq(got->resource, sent.resource, sizeof sent.resource);
    ck_assert_str_eq(got->resource_detail, "crash loop");
    ck_assert_mem_eq(&got->start_failure, &sent.start_failure, sizeof sent.start_failure);
    kv_value_drop(value);
}

TEST(a_member_carries_the_request_and_the_reply_of_a_move)
{
    static const struct group_member sent = {
        .request = {INT64_C(1) << 52 | 1, "server03"}, .reply = {7, "it is on hold"}};
    struct kv_value *value = read_back("member/server02", KV_MEMBER, &sent, sizeof sent);
    const struct group_member *got = kv_as(value, KV_MEMBER);

    ck_assert_mem_eq(&got->request, &sent.request, sizeof sent.request);
    ck_assert_mem_eq(&got->reply, &sent.reply, sizeof sent.reply);
    kv_value_drop(value);
}

TEST(a_maintenance_is_forwarded_with_its_end)
{
    static const struct kv_command sent = {
        .command = {.command = GROUP_CMD_MAINTENANCE, .until_wall_ms = 1797761863000},
        .node = "server02"};
    struct kv_value *value = read_back("wish", KV_COMMAND, &sent, sizeof sent);
    const struct kv_command *got = kv_as(value, KV_COMMAND);

    ck_assert_int_eq(got->command.until_wall_ms, sent.command.until_wall_ms);
    kv_value_drop(value);
}

/* What controllers that share groups ask of etcd, and what they make of its answers; the other
 * half, a real etcd, is in test_lease.c. */
#include "base/base64.h"
#include "lease/etcd/etcd.h"

#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define OURS 7 /* our lease */

static struct etcd_pool_memory memory;
static struct etcd_pool_op op;
static enum etcd_next next;

static void begin(enum world_pool_op what, const char *text)
{
    struct world_request request = {.kind = WORLD_POOL, .group = "mail"};

    request.u.pool.op = what;
    request.u.pool.self = "control01";
    request.u.pool.ttl_ms = 10000;
    request.u.pool.seen = 3;
    request.u.pool.text = text;
    etcd_pool_fini(&op);
    next = etcd_pool_begin(&op, &memory, "/baton", &request, 2 * OURS);
}

/* Its question goes to `path`; this is the answer. */
static void hear(const char *path, const char *answer)
{
    const char *to;
    char *body;

    ck_assert_int_eq(next, ETCD_ASK);
    body = etcd_pool_ask(&op, &to);
    ck_assert_ptr_nonnull(body);
    ck_assert_str_eq(to, path);
    free(body);
    next = etcd_pool_hear(&op, ETCD_GOOD, answer);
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
    ck_assert_int_eq(next, ETCD_END);
    ck_assert_msg(op.end.outcome == outcome, "%s", op.end.detail);
    ck_assert_msg(strstr(op.end.detail, says) != NULL, "%s", op.end.detail);
}

static void up(void)
{
    memory.lease = OURS;
}

static void down(void)
{
    etcd_pool_fini(&op);
}

START_TEST(a_name_that_is_taken_is_no_lease)
{
    memory.lease = 0;
    begin(WORLD_POOL_RENEW, NULL);
    hear("/kv/range", keys(2, 0, "/baton/pool/controller/control01", "", 99));
    ends(WORLD_FAIL, "there is a controller control01 already");
    begin(WORLD_POOL_RENEW, NULL);
    hear("/kv/range", keys(2, 0, "/baton/pool/controller/control02", "", 99));
    next = etcd_pool_hear(&op, ETCD_LEASE_THERE, ""); /* a copy of the call was first */
    hear("/kv/txn", keys(2, -1, "/baton/pool/controller/control01", "", 99));
    ends(WORLD_FAIL, "there is a controller control01 already");
    ck_assert_int_eq(memory.lease, 0);
}
END_TEST

START_TEST(a_lease_counts_where_the_leader_has_renewed_it)
{
    memory.lease = 0;
    begin(WORLD_POOL_RENEW, NULL);
    hear("/kv/range", keys(2, 0, "", "", 0));
    hear("/lease/grant", "{}");
    hear("/kv/txn", keys(2, 1, "", "", 0));
    hear("/lease/keepalive", alive(2, 10));
    hear("/kv/range", keys(3, 0, "/baton/pool/controller/control01", "", OURS)); /* another term */
    hear("/lease/keepalive", alive(3, 10));
    hear("/kv/range", keys(3, 0, "/baton/pool/controller/control01", "", OURS));
    ends(WORLD_OK, "renewed");
    ck_assert_str_eq(op.out, "control01 \n");
    ck_assert_int_eq(memory.lease, OURS);
    begin(WORLD_POOL_RENEW, NULL);
    for (int i = 0; next == ETCD_ASK; i++) {
        hear("/lease/keepalive", alive(2 * i, 10));
        hear("/kv/range", keys(2 * i + 1, 0, "", "", 0));
    }
    ends(WORLD_UNKNOWN, "changes its leader all the time");
}
END_TEST

START_TEST(a_lease_that_is_gone_is_forgotten)
{
    begin(WORLD_POOL_RENEW, NULL);
    hear("/lease/keepalive", alive(2, 0));
    ends(WORLD_FAIL, "is gone");
    ck_assert_int_eq(memory.lease, 0);
    begin(WORLD_POOL_TAKE, NULL);
    ends(WORLD_FAIL, "control01 has no lease");
    begin(WORLD_POOL_END, NULL);
    ends(WORLD_OK, "control01 has no lease");
    memory.lease = OURS;
    begin(WORLD_POOL_RENEW, NULL);
    hear("/lease/keepalive", alive(2, 10));
    hear("/kv/range", keys(2, 0, "", "", 0)); /* somebody has removed our name */
    ends(WORLD_FAIL, "is gone");
    memory.lease = OURS;
    begin(WORLD_POOL_KEEP, "text");
    next = etcd_pool_hear(&op, ETCD_NO_LEASE, "");
    ends(WORLD_FAIL, "is gone");
}
END_TEST

START_TEST(a_group_is_taken_from_nobody)
{
    begin(WORLD_POOL_TAKE, NULL);
    hear("/kv/range", keys(2, 0, "/baton/pool/group/mail/kept", "what it knew", 0));
    hear("/kv/txn", keys(2, 1, "", "", 0));
    ends(WORLD_OK, "taken");
    ck_assert_str_eq(op.out, "what it knew");
    ck_assert_int_eq(op.end.value, 9);
    begin(WORLD_POOL_TAKE, NULL);
    hear("/kv/range", keys(2, 0, "", "", 0));
    hear("/kv/txn", keys(2, -1, "/baton/pool/group/mail/has", "control02", 99));
    ends(WORLD_FAIL, "control02 has it");
    begin(WORLD_POOL_TAKE, NULL);
    hear("/kv/range", keys(2, 0, "", "", 0));
    while (next == ETCD_ASK) { /* who took it has given it back each time */
        hear("/kv/txn", keys(2, -1, "", "", 0));
    }
    ends(WORLD_UNKNOWN, "overtaken by others");
}
END_TEST

START_TEST(what_is_kept_is_changed_by_its_controller_only)
{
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
    ends(WORLD_OK, "given already");
}
END_TEST

/* etcd 3.4, server/embed/serve.go */
START_TEST(a_certificate_that_the_gateway_does_not_take_is_named)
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
END_TEST

START_TEST(an_answer_that_cannot_be_read_says_nothing)
{
    begin(WORLD_POOL_TAKE, NULL);
    hear("/kv/range", "{\"header\":");
    ends(WORLD_UNKNOWN, "can't be read");
    begin(WORLD_POOL_RENEW, NULL);
    hear("/lease/keepalive", "[]");
    ends(WORLD_UNKNOWN, "can't be read");
}
END_TEST

/* ---- The lease of a node's own Baton --------------------------------------------------------- */

static const struct etcd_site site = {
    .prefix = "/baton",
    .group = "mail",
    .self = "server01",
    .n_nodes = 2,
    .node = {"server01", "server02"}};
static struct etcd_memory own;
static struct etcd_op lease;

static void ask_lease(enum world_lease_op what)
{
    struct world_request request = {.kind = WORLD_LEASE, .group = "mail"};

    request.u.lease.op = what;
    request.u.lease.node = "server01";
    request.u.lease.ttl_ms = 10000;
    request.u.lease.epoch = 2;
    request.u.lease.to = "server02";
    request.u.lease.why = "a test";
    own = (struct etcd_memory){.lease = OURS, .known = true};
    next = etcd_op_begin(&lease, &site, &own, &request, 2 * OURS);
}

static void hear_lease(const char *path, enum etcd_meaning meaning, const char *answer)
{
    const char *to;
    char *body;

    ck_assert_int_eq(next, ETCD_ASK);
    body = etcd_op_ask(&lease, &to);
    ck_assert_ptr_nonnull(body);
    ck_assert_str_eq(to, path);
    free(body);
    next = etcd_op_hear(&lease, meaning, answer);
}

/* A leader that stood still renews a lease that nobody else knows of any more. */
START_TEST(a_renewal_by_who_leads_no_more_proves_nothing)
{
    int i;

    ask_lease(WORLD_LEASE_RENEW);
    hear_lease("/lease/keepalive", ETCD_GOOD, alive(2, 10));
    hear_lease("/kv/range", ETCD_GOOD, keys(3, 0, "", "", 0));
    hear_lease("/lease/keepalive", ETCD_GOOD, alive(3, 10));
    hear_lease("/kv/range", ETCD_GOOD, keys(3, 0, "", "", 0));
    ck_assert_int_eq(next, ETCD_END);
    ck_assert_int_eq(lease.end.outcome, WORLD_OK);
    ask_lease(WORLD_LEASE_RENEW);
    for (i = 0; next == ETCD_ASK; i++) {
        hear_lease("/lease/keepalive", ETCD_GOOD, alive(2 * i, 10));
        hear_lease("/kv/range", ETCD_GOOD, keys(2 * i + 1, 0, "", "", 0));
    }
    ck_assert_int_eq(lease.end.outcome, WORLD_UNKNOWN);
}
END_TEST

/* It was made by an earlier run, with a shorter ttl: baton and member get a longer one. */
START_TEST(a_lease_that_is_too_short_is_changed_for_another)
{
    ask_lease(WORLD_LEASE_RENEW);
    hear_lease("/lease/keepalive", ETCD_GOOD, alive(2, 5));
    hear_lease("/lease/grant", ETCD_GOOD, "{}");
    hear_lease("/kv/txn", ETCD_GOOD, keys(2, 1, "", "", 0));
    hear_lease("/kv/txn", ETCD_GOOD, keys(2, 1, "", "", 0));
    ck_assert_int_eq(next, ETCD_END);
    ck_assert_int_eq(lease.end.outcome, WORLD_OK);
    ck_assert_int_ne(own.lease, OURS);
    ck_assert_int_ne(own.lease, 0);
}
END_TEST

/* Who watches has seen the lease of the other node, and what is new is read at once. */
START_TEST(the_baton_goes_to_a_node_that_was_seen_in_one_call)
{
    struct world_request request = {.kind = WORLD_LEASE, .group = "mail"};

    request.u.lease.op = WORLD_LEASE_WATCH;
    request.u.lease.node = "server01";
    request.u.lease.seen = 3;
    request.u.lease.epoch = 2;
    request.u.lease.to = "server02";
    own = (struct etcd_memory){.lease = OURS, .known = true, .seen_revision = 3};
    next = etcd_op_begin(&lease, &site, &own, &request, 1);
    hear_lease("/kv/range", ETCD_GOOD, keys(2, 0, "/baton/mail/member/server02", "{}", 99));
    ck_assert_int_eq(next, ETCD_END);
    request.u.lease.op = WORLD_LEASE_PASS;
    next = etcd_op_begin(&lease, &site, &own, &request, 1);
    hear_lease("/kv/txn", ETCD_GOOD, keys(2, 1, "", "", 0));
    ck_assert_int_eq(next, ETCD_END);
    ck_assert_int_eq(lease.end.outcome, WORLD_OK);
}
END_TEST

START_TEST(without_its_lease_a_node_takes_passes_and_publishes_nothing)
{
    static const struct group_member member;
    struct world_request request = {.kind = WORLD_LEASE, .group = "mail"};

    ask_lease(WORLD_LEASE_ACQUIRE);
    hear_lease("/kv/txn", ETCD_NO_LEASE, "");
    ck_assert_int_eq(next, ETCD_END);
    ck_assert_int_eq(lease.end.outcome, WORLD_FAIL);
    request.u.lease.op = WORLD_LEASE_PUBLISH;
    request.u.lease.node = "server01";
    request.u.lease.member = &member;
    own = (struct etcd_memory){.lease = OURS, .known = true};
    next = etcd_op_begin(&lease, &site, &own, &request, 1);
    hear_lease("/kv/txn", ETCD_NO_LEASE, "");
    ck_assert_int_eq(next, ETCD_END);
    ck_assert_int_eq(lease.end.outcome, WORLD_FAIL);
}
END_TEST

START_TEST(a_store_that_takes_nothing_says_no_and_no_more_is_asked)
{
    ask_lease(WORLD_LEASE_ACQUIRE);
    ck_assert(etcd_op_takes_no(&lease));
    hear_lease("/kv/txn", ETCD_REFUSED, "database space exceeded");
    ck_assert_int_eq(next, ETCD_END);
    ck_assert_int_eq(lease.end.outcome, WORLD_FAIL);
    ck_assert(lease.end.refused);
    ck_assert_str_eq(lease.end.detail, "the store refuses it: database space exceeded");
    ask_lease(WORLD_LEASE_RELEASE);
    ck_assert(!etcd_op_takes_no(&lease));
    ask_lease(WORLD_LEASE_RENEW);
    ck_assert(!etcd_op_takes_no(&lease));
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("etcd");
    TCase *tcase = tcase_create("etcd");
    SRunner *runner;
    int failed;

    tcase_add_checked_fixture(tcase, up, down);
    tcase_add_test(tcase, a_name_that_is_taken_is_no_lease);
    tcase_add_test(tcase, a_lease_counts_where_the_leader_has_renewed_it);
    tcase_add_test(tcase, a_lease_that_is_gone_is_forgotten);
    tcase_add_test(tcase, a_group_is_taken_from_nobody);
    tcase_add_test(tcase, what_is_kept_is_changed_by_its_controller_only);
    tcase_add_test(tcase, a_certificate_that_the_gateway_does_not_take_is_named);
    tcase_add_test(tcase, an_answer_that_cannot_be_read_says_nothing);
    tcase_add_test(tcase, a_renewal_by_who_leads_no_more_proves_nothing);
    tcase_add_test(tcase, a_lease_that_is_too_short_is_changed_for_another);
    tcase_add_test(tcase, the_baton_goes_to_a_node_that_was_seen_in_one_call);
    tcase_add_test(tcase, without_its_lease_a_node_takes_passes_and_publishes_nothing);
    tcase_add_test(tcase, a_store_that_takes_nothing_says_no_and_no_more_is_asked);
    suite_add_tcase(suite, tcase);
    runner = srunner_create(suite);
    srunner_run_all(runner, CK_NORMAL);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed > 0;
}

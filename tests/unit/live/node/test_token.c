/* Tests fencing tokens, which store the last epoch on a node, through the node's shell. */
#include "fixtures/live_fixture.h"
#include "unit.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static struct fixture f;
static struct config_group group;
static char directory[96];

static struct {
    bool ended;
    enum world_outcome outcome;
    struct world_fencing_token fencing_token;
    char detail[512];
} a;

static void set_up(void)
{
    fixture_prepare(&f);
    snprintf(directory, sizeof directory, "%s/marks", f.dir);
    memset(&group, 0, sizeof group);
    group.name = (char *)"mail";
    group.token_directory = directory;
    group.n_nodes = 1;
    group.node[0].name = (char *)"server01";
    group.node[0].address = (char *)"127.0.0.1";
    group.node[0].transport = CONFIG_LOCAL;
    f.config.n_groups = 1;
    f.config.group = &group;
    fixture_begin(&f);
}

static void tear_down(void)
{
    fixture_tear_down(&f);
}

static void store_result(void *arg, uint64_t request, const struct world_result *result)
{
    (void)arg;
    (void)request;
    a.ended = true;
    a.outcome = result->outcome;
    a.fencing_token = result->fencing_token;
    snprintf(a.detail, sizeof a.detail, "%s", result->detail);
}

static bool has_ended(void *arg)
{
    (void)arg;
    return a.ended;
}

static void run_token_request(
    enum world_fencing_token_op op, const char *name, int64_t epoch, uint64_t token)
{
    struct world_request request = {
        .kind = WORLD_FENCING_TOKEN, .timeout_ms = 10000, .group = name};

    memset(&a, 0, sizeof a);
    request.u.fencing_token.op = op;
    request.u.fencing_token.node = "server01";
    request.u.fencing_token.epoch = epoch;
    request.u.fencing_token.token = token;
    world_start(f.world, &request, store_result, NULL);
    fixture_run_until(&f, has_ended, NULL);
}

static void expect(enum world_outcome outcome, int64_t epoch, uint64_t token)
{
    ck_assert_msg(
        a.outcome == outcome && a.fencing_token.epoch == epoch && a.fencing_token.token == token,
        "outcome %d, epoch %" PRId64 ", token %" PRIx64 ": %s", (int)a.outcome,
        a.fencing_token.epoch, a.fencing_token.token, a.detail);
}

FIXTURE(.set_up = set_up, .tear_down = tear_down)

TEST(node_without_a_token_has_epoch_0)
{
    run_token_request(WORLD_FENCING_TOKEN_READ, "mail", 0, 0);
    expect(WORLD_OK, 0, 0);
    ck_assert(!fixture_has_file(&f, "marks")); /* reading leaves nothing behind */
}

TEST(token_is_read_as_it_was_written)
{
    run_token_request(WORLD_FENCING_TOKEN_WRITE, "mail", 7, 0xfedcba9876543210);
    expect(WORLD_OK, 7, 0xfedcba9876543210);
    run_token_request(WORLD_FENCING_TOKEN_READ, "mail", 0, 0);
    expect(WORLD_OK, 7, 0xfedcba9876543210);
    ck_assert_str_eq(fixture_read_file(&f, "marks/mail@server01"), "7 fedcba9876543210\n");
}

TEST(write_is_idempotent_and_a_newer_epoch_replaces_it)
{
    run_token_request(WORLD_FENCING_TOKEN_WRITE, "mail", 7, 0xa);
    run_token_request(WORLD_FENCING_TOKEN_WRITE, "mail", 7, 0xa);
    expect(WORLD_OK, 7, 0xa);
    run_token_request(WORLD_FENCING_TOKEN_WRITE, "mail", 9, 0xb);
    expect(WORLD_OK, 9, 0xb);
}

TEST(older_epoch_is_refused_and_the_stored_token_returned)
{
    run_token_request(WORLD_FENCING_TOKEN_WRITE, "mail", 9, 0xb);
    run_token_request(WORLD_FENCING_TOKEN_WRITE, "mail", 7, 0xa);
    expect(WORLD_FAIL, 9, 0xb);
    ck_assert_str_eq(a.detail, "server01 has a fencing token with epoch 9 from another controller");
    run_token_request(WORLD_FENCING_TOKEN_READ, "mail", 0, 0);
    expect(WORLD_OK, 9, 0xb);
}

TEST(the_same_epoch_with_another_token_is_refused)
{
    run_token_request(WORLD_FENCING_TOKEN_WRITE, "mail", 9, 0xb);
    run_token_request(WORLD_FENCING_TOKEN_WRITE, "mail", 9, 0xc);
    expect(WORLD_FAIL, 9, 0xb);
}

TEST(malformed_token_is_unknown_and_left_unchanged)
{
    char path[128], longest[3000] = "";

    run_token_request(WORLD_FENCING_TOKEN_WRITE, "mail", 9, 0xb);
    snprintf(path, sizeof path, "%s/mail@server01", directory);
    fixture_write_file(&f, "marks/mail@server01", 0600, "999999999999999999 000000000000000a\n");
    run_token_request(WORLD_FENCING_TOKEN_READ, "mail", 0, 0);
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN); /* the epoch could not be incremented */
    fixture_write_file(&f, "marks/mail@server01", 0600, "x7 a\n");
    run_token_request(WORLD_FENCING_TOKEN_WRITE, "mail", 10, 0xc);
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    ck_assert_ptr_nonnull(strstr(a.detail, "marks/mail@server01 holds no fencing token"));
    ck_assert_str_eq(fixture_read_file(&f, "marks/mail@server01"), "x7 a\n");
    memset(longest, 'a', sizeof longest - 2);
    longest[sizeof longest - 2] = '\n';
    memcpy(longest, "10 ", 3); /* NOLINT(bugprone-not-null-terminated-result) */
    fixture_write_file(&f, "marks/mail@server01", 0600, longest);
    run_token_request(WORLD_FENCING_TOKEN_WRITE, "mail", 10, 0xc);
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    fixture_write_file(&f, "marks/mail@server01", 0600, "");
    run_token_request(WORLD_FENCING_TOKEN_WRITE, "mail", 10, 0xc);
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
}

TEST(unusable_token_directory_is_unknown)
{
    fixture_write_file(&f, "marks", 0600, "in the way");
    run_token_request(WORLD_FENCING_TOKEN_WRITE, "mail", 1, 0xa);
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    directory[0] = '\0';
    run_token_request(WORLD_FENCING_TOKEN_WRITE, "mail", 1, 0xa);
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    ck_assert_str_eq(a.detail, "group mail keeps no fencing tokens");
}

/* Happens after a change of the ssh user. Root can enter any directory, so the test drops
 * privileges. */
TEST(unreadable_token_is_not_treated_as_missing)
{
    bool root = geteuid() == 0;

    ck_assert_int_eq(mkdir(directory, 0), 0);
    ck_assert(!root || setresuid(65534, 65534, 0) == 0);
    run_token_request(WORLD_FENCING_TOKEN_READ, "mail", 0, 0);
    ck_assert(!root || setresuid(0, 0, 0) == 0);
    ck_assert_int_eq(chmod(directory, 0700), 0);
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    ck_assert_ptr_nonnull(strstr(a.detail, ": Permission denied"));
}

static int64_t won;
static int ended;

static void on_write_done(void *arg, uint64_t request, const struct world_result *result)
{
    (void)arg;
    (void)request;
    ended++;
    won += result->outcome == WORLD_OK;
}

static bool have_all_ended(void *arg)
{
    (void)arg;
    return ended == 8;
}

TEST(exactly_one_concurrent_write_of_an_epoch_wins)
{
    struct world_request request = {
        .kind = WORLD_FENCING_TOKEN, .timeout_ms = 20000, .group = "mail"};
    int i;

    won = ended = 0;
    request.u.fencing_token.op = WORLD_FENCING_TOKEN_WRITE;
    request.u.fencing_token.node = "server01";
    request.u.fencing_token.epoch = 3;
    for (i = 0; i < 8; i++) {
        request.u.fencing_token.token = (uint64_t)i + 1;
        world_start(f.world, &request, on_write_done, NULL);
    }
    fixture_run_until(&f, have_all_ended, NULL);
    ck_assert_int_eq(won, 1);
}

TEST(world_can_be_freed_during_a_token_request)
{
    struct world_request request = {
        .kind = WORLD_FENCING_TOKEN, .timeout_ms = 20000, .group = "mail"};

    request.u.fencing_token.node = "server01";
    world_start(f.world, &request, store_result, NULL);
    live_free(f.world);
    f.world = NULL;
}

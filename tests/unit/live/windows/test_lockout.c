/* Tests the limits on retrying a refused password, which prevent a Windows account lockout. */
#include "fixtures/live_fixture.h"
#include "live/windows/lockout.h"
#include "unit.h"

#include <stdlib.h>

#define MINUTE INT64_C(60000)

static struct fixture f;
static int64_t now_ms = INT64_C(1800000000000);

static void set_up(void)
{
    fixture_prepare(&f);
}

static void tear_down(void)
{
    fixture_tear_down(&f);
}

/* Tries a login with a fresh lockout object, as a separate process would. */
static enum lockout_verdict try_login(
    const char *server, const char *password, enum lockout_answer answer)
{
    struct lockout *lockout = lockout_new(f.dir);
    struct lockout_attempt try =
        lockout_make_attempt(LOCKOUT_LOGIN, "baton", password, server, now_ms);
    enum lockout_verdict verdict = lockout_begin_attempt(lockout, &try);

    if (verdict == LOCKOUT_GO) {
        lockout_end_attempt(lockout, &try, answer);
    }
    lockout_free(lockout);
    return verdict;
}

/* Requests a login with a wrong password every 5 s for `minutes`. Returns the number of attempts
 * that were allowed, and stores their times in `at_ms`. */
static int retry_wrong_password(int minutes, const char *const *servers, int64_t *at_ms)
{
    int count = 0;

    for (int64_t end_ms = now_ms + minutes * MINUTE; now_ms < end_ms; now_ms += 5000) {
        for (int i = 0; servers[i] != NULL; i++) {
            if (try_login(servers[i], "wrong", LOCKOUT_REFUSED) == LOCKOUT_GO) {
                at_ms[count++] = now_ms;
            }
        }
    }
    return count;
}

static const char *const groups[][5] = {{"a"}, {"a", "b"}, {"a", "b", "c", "d"}};

FIXTURE(.set_up = set_up, .tear_down = tear_down)

TEST_EACH(retries_continue_at_most_three_per_half_hour, 3)
{
    int64_t at_ms[256];
    int count = retry_wrong_password(600, groups[_i], at_ms);

    ck_assert_int_ge(count, 38);
    for (int i = 3; i < count; i++) {
        ck_assert_int_ge(at_ms[i] - at_ms[i - 3], 30 * MINUTE);
    }
}

TEST(refusal_by_one_server_does_not_block_another)
{
    int64_t at_ms[8];

    ck_assert_int_eq(retry_wrong_password(20, groups[0], at_ms), 2);
    ck_assert_int_eq(try_login("b", "wrong", LOCKOUT_ACCEPTED), LOCKOUT_GO);
    ck_assert_int_eq(try_login("a", "wrong", LOCKOUT_ACCEPTED), LOCKOUT_DENY);
    ck_assert_int_eq(try_login("a", "a new one", LOCKOUT_ACCEPTED), LOCKOUT_GO);
}

TEST(server_that_accepted_the_password_is_still_tried)
{
    struct lockout *daemon = lockout_new(f.dir);
    struct lockout_attempt try = lockout_make_attempt(LOCKOUT_LOGIN, "baton", "wrong", "c", now_ms);
    int64_t at_ms[8];

    lockout_end_attempt(daemon, &try, LOCKOUT_ACCEPTED);
    ck_assert_int_eq(retry_wrong_password(20, groups[1], at_ms), 3);
    try.at_ms = now_ms;
    ck_assert_int_eq(lockout_begin_attempt(daemon, &try), LOCKOUT_GO);
    lockout_end_attempt(daemon, &try, LOCKOUT_REFUSED);
    try.at_ms += 3 * MINUTE;
    ck_assert_int_eq(lockout_begin_attempt(daemon, &try), LOCKOUT_DENY);
    lockout_free(daemon);
}

TEST(share_refusals_do_not_block_server_logins)
{
    struct lockout *lockout = lockout_new(f.dir);

    for (int i = 0; i < 3; i++) {
        struct lockout_attempt try =
            lockout_make_attempt(LOCKOUT_SHARE, "baton", "x", groups[2][i], now_ms);

        lockout_end_attempt(lockout, &try, LOCKOUT_REFUSED);
    }
    lockout_free(lockout);
    ck_assert_int_eq(try_login("a", "x", LOCKOUT_ACCEPTED), LOCKOUT_GO);
}

TEST(only_refusals_are_counted)
{
    for (int i = 0; i < 10; i++) {
        ck_assert_int_eq(
            try_login("a", "x", i % 2 == 0 ? LOCKOUT_ACCEPTED : LOCKOUT_UNANSWERED), LOCKOUT_GO);
    }
    ck_assert(!fixture_has_file(&f, LOCKOUT_FILE));
}

TEST(pending_attempt_delays_the_next_until_its_timeout)
{
    struct lockout *killed = lockout_new(f.dir);
    struct lockout_attempt try = lockout_make_attempt(LOCKOUT_LOGIN, "BATON", "x", "a", now_ms);

    ck_assert_int_eq(lockout_begin_attempt(killed, &try), LOCKOUT_GO);
    lockout_free(killed);
    ck_assert_int_eq(try_login("a", "x", LOCKOUT_ACCEPTED), LOCKOUT_WAIT);
    now_ms += LOCKOUT_ANSWER_MS;
    ck_assert_int_eq(try_login("a", "x", LOCKOUT_ACCEPTED), LOCKOUT_GO);
}

TEST(clock_set_back_does_not_block_logins)
{
    try_login("a", "x", LOCKOUT_REFUSED);
    now_ms -= 600 * MINUTE;
    ck_assert_int_eq(try_login("a", "x", LOCKOUT_ACCEPTED), LOCKOUT_GO);
}

TEST(without_a_state_directory_attempts_are_counted_in_memory)
{
    struct lockout *alone = lockout_new("/proc/none");
    struct lockout_attempt try = lockout_make_attempt(LOCKOUT_LOGIN, "baton", "x", "a", now_ms);

    ck_assert_int_eq(lockout_begin_attempt(alone, &try), LOCKOUT_GO);
    lockout_end_attempt(alone, &try, LOCKOUT_REFUSED);
    ck_assert_int_eq(lockout_begin_attempt(alone, &try), LOCKOUT_DENY);
    lockout_free(alone);
}

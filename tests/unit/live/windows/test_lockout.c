/* How often a password that was refused is tried again. */
#include "fixtures/live_fixture.h"
#include "live/windows/lockout.h"
#include "unit.h"

#include <stdlib.h>

#define MINUTE INT64_C(60000)

static struct fixture f;
static int64_t now_ms = INT64_C(1800000000000);

static void up(void)
{
    fixture_prepare(&f);
}

static void down(void)
{
    fixture_down(&f);
}

/* Each time by another process. */
static enum lockout_verdict try_at(
    const char *server, const char *password, enum lockout_answer answer)
{
    struct lockout *lockout = lockout_new(f.dir);
    struct lockout_try try = lockout_try(LOCKOUT_LOGIN, "baton", password, server, now_ms);
    enum lockout_verdict verdict = lockout_begin(lockout, &try);

    if (verdict == LOCKOUT_GO) {
        lockout_end(lockout, &try, answer);
    }
    lockout_free(lockout);
    return verdict;
}

/* As often as it is asked, for so many minutes; returns the tries. */
static int refuse_for(int minutes, const char *const *servers, int64_t *at_ms)
{
    int count = 0;

    for (int64_t end_ms = now_ms + minutes * MINUTE; now_ms < end_ms; now_ms += 5000) {
        for (int i = 0; servers[i] != NULL; i++) {
            if (try_at(servers[i], "wrong", LOCKOUT_REFUSED) == LOCKOUT_GO) {
                at_ms[count++] = now_ms;
            }
        }
    }
    return count;
}

static const char *const groups[][5] = {{"a"}, {"a", "b"}, {"a", "b", "c", "d"}};

FIXTURE(.set_up = up, .tear_down = down)

TEST_EACH(no_half_hour_has_more_than_three_tries_and_they_never_end, 3)
{
    int64_t at_ms[256];
    int count = refuse_for(600, groups[_i], at_ms);

    ck_assert_int_ge(count, 38);
    for (int i = 3; i < count; i++) {
        ck_assert_int_ge(at_ms[i] - at_ms[i - 3], 30 * MINUTE);
    }
}

TEST(one_server_does_not_keep_baton_out_of_another)
{
    int64_t at_ms[8];

    ck_assert_int_eq(refuse_for(20, groups[0], at_ms), 2);
    ck_assert_int_eq(try_at("b", "wrong", LOCKOUT_ACCEPTED), LOCKOUT_GO);
    ck_assert_int_eq(try_at("a", "wrong", LOCKOUT_ACCEPTED), LOCKOUT_NO);
    ck_assert_int_eq(try_at("a", "a new one", LOCKOUT_ACCEPTED), LOCKOUT_GO);
}

TEST(a_server_that_took_the_password_is_tried_whatever_others_say)
{
    struct lockout *daemon = lockout_new(f.dir);
    struct lockout_try try = lockout_try(LOCKOUT_LOGIN, "baton", "wrong", "c", now_ms);
    int64_t at_ms[8];

    lockout_end(daemon, &try, LOCKOUT_ACCEPTED);
    ck_assert_int_eq(refuse_for(20, groups[1], at_ms), 3);
    try.at_ms = now_ms;
    ck_assert_int_eq(lockout_begin(daemon, &try), LOCKOUT_GO);
    lockout_end(daemon, &try, LOCKOUT_REFUSED);
    try.at_ms += 3 * MINUTE;
    ck_assert_int_eq(lockout_begin(daemon, &try), LOCKOUT_NO);
    lockout_free(daemon);
}

TEST(refusals_of_the_share_keep_baton_out_of_no_server)
{
    struct lockout *lockout = lockout_new(f.dir);

    for (int i = 0; i < 3; i++) {
        struct lockout_try try = lockout_try(LOCKOUT_SHARE, "baton", "x", groups[2][i], now_ms);

        lockout_end(lockout, &try, LOCKOUT_REFUSED);
    }
    lockout_free(lockout);
    ck_assert_int_eq(try_at("a", "x", LOCKOUT_ACCEPTED), LOCKOUT_GO);
}

TEST(what_is_not_refused_does_not_count)
{
    for (int i = 0; i < 10; i++) {
        ck_assert_int_eq(
            try_at("a", "x", i % 2 == 0 ? LOCKOUT_ACCEPTED : LOCKOUT_UNANSWERED), LOCKOUT_GO);
    }
    ck_assert(!fixture_has(&f, LOCKOUT_FILE));
}

TEST(a_try_under_way_holds_the_next_up_but_not_for_ever)
{
    struct lockout *killed = lockout_new(f.dir);
    struct lockout_try try = lockout_try(LOCKOUT_LOGIN, "BATON", "x", "a", now_ms);

    ck_assert_int_eq(lockout_begin(killed, &try), LOCKOUT_GO);
    lockout_free(killed);
    ck_assert_int_eq(try_at("a", "x", LOCKOUT_ACCEPTED), LOCKOUT_WAIT);
    now_ms += LOCKOUT_ANSWER_MS;
    ck_assert_int_eq(try_at("a", "x", LOCKOUT_ACCEPTED), LOCKOUT_GO);
}

TEST(a_clock_that_is_set_back_keeps_nobody_out)
{
    try_at("a", "x", LOCKOUT_REFUSED);
    now_ms -= 600 * MINUTE;
    ck_assert_int_eq(try_at("a", "x", LOCKOUT_ACCEPTED), LOCKOUT_GO);
}

TEST(without_a_directory_a_process_counts_for_itself)
{
    struct lockout *alone = lockout_new("/proc/none");
    struct lockout_try try = lockout_try(LOCKOUT_LOGIN, "baton", "x", "a", now_ms);

    ck_assert_int_eq(lockout_begin(alone, &try), LOCKOUT_GO);
    lockout_end(alone, &try, LOCKOUT_REFUSED);
    ck_assert_int_eq(lockout_begin(alone, &try), LOCKOUT_NO);
    lockout_free(alone);
}

/* Dates and times as people write them, and those that no calendar or clock shows. */
#include "api/datetime.h"
#include "unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define NOW_MS  INT64_C(1795521600000) /* 2026-11-24T12:00:00Z, an hour later by the clock here */
#define HOUR_MS INT64_C(3600000)

/* Central Europe, also where the machine knows no time zones. */
static void set_up(void)
{
    setenv("TZ", "CET-1CEST,M3.5.0,M10.5.0/3", 1);
    tzset();
}

FIXTURE(.set_up = set_up)

TEST(what_people_write_is_read)
{
    static const struct {
        const char *text;
        int64_t ahead_ms; /* of NOW_MS */
    } dates[] = {
        {"2026-11-24T12:00:00Z", 0},
        {"2026-11-24T12:00:00.250Z", 250},
        {"2026-11-24T12:00:00+01:00", -HOUR_MS},
        {"2026-11-24 13:00:01", 1000},
        {"2026-11-24T14:00", HOUR_MS},
        {"2026-11-25", 11 * HOUR_MS},
        {"1970-01-01", -HOUR_MS - NOW_MS},
        {"2028-02-29T12:00Z", 462 * 24 * HOUR_MS},
    };
    struct baton_error error;
    int64_t wall_ms;
    size_t i;

    for (i = 0; i < sizeof dates / sizeof dates[0]; i++) {
        ck_assert_msg(
            datetime_ago(dates[i].text, NOW_MS, &wall_ms, &error) == BATON_OK, "%s", error.text);
        ck_assert_int_eq(wall_ms - NOW_MS, dates[i].ahead_ms);
        ck_assert_msg(
            datetime_ahead(dates[i].text, NOW_MS, &wall_ms, &error) == BATON_OK, "%s", error.text);
        ck_assert_int_eq(wall_ms - NOW_MS, dates[i].ahead_ms);
    }
    ck_assert_int_eq(datetime_ago("2h", NOW_MS, &wall_ms, &error), BATON_OK);
    ck_assert_int_eq(wall_ms - NOW_MS, -2 * HOUR_MS);
    ck_assert_int_eq(datetime_ahead("+2h", NOW_MS, &wall_ms, &error), BATON_OK);
    ck_assert_int_eq(wall_ms - NOW_MS, 2 * HOUR_MS);
    ck_assert_int_eq(datetime_ahead("2h", NOW_MS, &wall_ms, &error), BATON_OK);
    ck_assert_int_eq(wall_ms - NOW_MS, 2 * HOUR_MS);
    ck_assert_int_eq(datetime_ahead("13:30", NOW_MS, &wall_ms, &error), BATON_OK);
    ck_assert_int_eq(wall_ms - NOW_MS, HOUR_MS / 2);
    ck_assert_int_eq(datetime_ahead("13:00", NOW_MS, &wall_ms, &error), BATON_OK);
    ck_assert_int_eq(wall_ms - NOW_MS, 24 * HOUR_MS);
}

TEST(what_is_not_there_is_refused)
{
    static const char *const wrong[] = {
        "2027-02-30",
        "2027-02-30T03:00:00Z",
        "2027-02-29",
        "2027-04-31T00:00",
        "2027-13-01",
        "2027-00-01",
        "2027-01-00",
        "2027-01-01T25:00",
        "2027-01-01 12:60",
        "2027-01-01T12:00:60Z",
        "2027-03-28T02:30", /* the clock went from 2:00 to 3:00 */
        "27-01-01",
        "2027-01",
        "2027-01-01x",
        "2027-01-01.5",
        "2027-01-01-05",
        "2027-01-01T",
        "2027-01-01T12:00:00.",
        "2027-01-01T12:00:00Z and more",
        "25:00",
        "12:00x",
        "2 h",
        "-2h",
        "++2h",
        "soon",
        "",
    };
    struct baton_error error;
    int64_t wall_ms;
    char says[80];
    size_t i;

    for (i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        snprintf(says, sizeof says, "%s: there is no such date or time; say ", wrong[i]);
        ck_assert_msg(
            datetime_ago(wrong[i], NOW_MS, &wall_ms, &error) == BATON_INVALID, "%s", wrong[i]);
        ck_assert_msg(strncmp(error.text, says, strlen(says)) == 0, "%s", error.text);
        ck_assert_ptr_nonnull(strstr(error.text, "how long ago (30m, 2h, 3d)"));
        ck_assert_msg(
            datetime_ahead(wrong[i], NOW_MS, &wall_ms, &error) == BATON_INVALID, "%s", wrong[i]);
        ck_assert_msg(strncmp(error.text, says, strlen(says)) == 0, "%s", error.text);
        ck_assert_ptr_nonnull(strstr(error.text, "03:00, +2h or 2026-11-24T03:00:00Z"));
    }
}

TEST(what_programs_send_has_its_zone)
{
    int64_t wall_ms;

    ck_assert(datetime_sent("2026-11-24T12:00:00.123Z", &wall_ms));
    ck_assert_int_eq(wall_ms, NOW_MS + 123);
    ck_assert(!datetime_sent("2026-11-24T12:00:00", &wall_ms));
    ck_assert(!datetime_sent("2026-02-30T12:00:00Z", &wall_ms));
    ck_assert(!datetime_sent("0001-01-01T00:00:00Z", &wall_ms));
    ck_assert(!datetime_sent("2h", &wall_ms));
}

/* Tests the parsing of dates, times and durations, including dates that don't exist. */
#include "api/command.h"
#include "api/datetime.h"
#include "unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>

#define NOW_MS  INT64_C(1795521600000) /* 2026-11-24T12:00:00Z, 13:00 local time */
#define HOUR_MS INT64_C(3600000)

/* Selects Central European Time with a POSIX rule, which needs no tzdata. */
static void set_up(void)
{
    setenv("TZ", "CET-1CEST,M3.5.0,M10.5.0/3", 1);
    tzset();
}

FIXTURE(.set_up = set_up)

TEST(common_date_and_time_formats_are_parsed)
{
    static const struct {
        const char *text;
        int64_t ahead_ms; /* relative to NOW_MS */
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
            datetime_parse_past(dates[i].text, NOW_MS, &wall_ms, &error) == BATON_OK, "%s",
            error.text);
        ck_assert_int_eq(wall_ms, MAX(NOW_MS + dates[i].ahead_ms, DATETIME_FIRST_MS));
        ck_assert_msg(
            datetime_parse_future(dates[i].text, NOW_MS, &wall_ms, &error) == BATON_OK, "%s",
            error.text);
        ck_assert_int_eq(wall_ms - NOW_MS, dates[i].ahead_ms);
    }
    ck_assert_int_eq(datetime_parse_past("2h", NOW_MS, &wall_ms, &error), BATON_OK);
    ck_assert_int_eq(wall_ms - NOW_MS, -2 * HOUR_MS);
    ck_assert_int_eq(datetime_parse_future("+2h", NOW_MS, &wall_ms, &error), BATON_OK);
    ck_assert_int_eq(wall_ms - NOW_MS, 2 * HOUR_MS);
    ck_assert_int_eq(datetime_parse_future("2h", NOW_MS, &wall_ms, &error), BATON_OK);
    ck_assert_int_eq(wall_ms - NOW_MS, 2 * HOUR_MS);
    ck_assert_int_eq(datetime_parse_future("13:30", NOW_MS, &wall_ms, &error), BATON_OK);
    ck_assert_int_eq(wall_ms - NOW_MS, HOUR_MS / 2);
    ck_assert_int_eq(datetime_parse_future("13:00", NOW_MS, &wall_ms, &error), BATON_OK);
    ck_assert_int_eq(wall_ms - NOW_MS, 24 * HOUR_MS);
}

TEST(a_number_that_may_be_a_time_of_day_is_refused)
{
    static const char *const unclear[] = {"0300", "22.30", "22", "90", "0", "22.30h", "0300h"};
    static const char *const clear[] = {"90s", "22h", "1.5h", "2160h", "0.25s", "1h05m"};
    struct baton_error error;
    int64_t wall_ms;

    for (int i = 0; i < COUNT(unclear); i++) {
        ck_assert_int_eq(datetime_parse_past(unclear[i], NOW_MS, &wall_ms, NULL), BATON_INVALID);
        ck_assert_int_eq(datetime_parse_until(unclear[i], NOW_MS, &wall_ms, &error), BATON_INVALID);
        ck_assert_ptr_nonnull(strstr(error.text, "may be a time of day"));
        ck_assert_ptr_nonnull(strstr(error.text, "give 03:00, +2h"));
    }
    ck_assert_int_eq(datetime_parse_future("+5", NOW_MS, &wall_ms, NULL), BATON_INVALID);
    for (int i = 0; i < COUNT(clear); i++) {
        ck_assert_int_eq(datetime_parse_future(clear[i], NOW_MS, &wall_ms, NULL), BATON_OK);
    }
}

TEST(a_maintenance_until_a_date_includes_that_day)
{
    int64_t end_ms, next_ms;

    ck_assert_int_eq(datetime_parse_until("2026-11-30", NOW_MS, &end_ms, NULL), BATON_OK);
    ck_assert_int_eq(datetime_parse_until("2026-12-01 00:00", NOW_MS, &next_ms, NULL), BATON_OK);
    ck_assert_int_eq(end_ms + 1, next_ms);
}

static enum baton_err parse_until(const char *json, bool in_query)
{
    json_t *given = json_pack("{s:o}", "until", json_loads(json, JSON_DECODE_ANY, NULL));
    struct command command;
    struct baton_error error;
    enum baton_err err = command_parse(given, in_query, "until", NOW_MS, &command, &error);

    json_decref(given);
    return err;
}

TEST(the_api_takes_a_number_only_as_milliseconds_since_1970)
{
    ck_assert_int_eq(parse_until("1795557540000", false), BATON_OK);
    ck_assert_int_eq(parse_until("\"1795557540000\"", true), BATON_OK);
    ck_assert_int_eq(parse_until("\"0\"", true), BATON_OK); /* no limit */
    ck_assert_int_eq(parse_until("\"1795557540\"", true), BATON_INVALID);
    ck_assert_int_eq(parse_until("\"22.30\"", true), BATON_INVALID);
    ck_assert_int_eq(parse_until("\"18\"", false), BATON_INVALID);
    ck_assert_int_eq(parse_until("18", false), BATON_INVALID);
    ck_assert_int_eq(parse_until("true", false), BATON_INVALID);
}

TEST(invalid_dates_and_times_are_refused)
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
        "2027-03-28T02:30", /* skipped by daylight saving time */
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
    char expected[80];
    size_t i;

    for (i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        snprintf(expected, sizeof expected, "%s: there is no such date or time; give ", wrong[i]);
        ck_assert_msg(
            datetime_parse_past(wrong[i], NOW_MS, &wall_ms, &error) == BATON_INVALID, "%s",
            wrong[i]);
        ck_assert_msg(strncmp(error.text, expected, strlen(expected)) == 0, "%s", error.text);
        ck_assert_ptr_nonnull(strstr(error.text, "how long ago (30m, 2h, 3d)"));
        ck_assert_msg(
            datetime_parse_future(wrong[i], NOW_MS, &wall_ms, &error) == BATON_INVALID, "%s",
            wrong[i]);
        ck_assert_msg(strncmp(error.text, expected, strlen(expected)) == 0, "%s", error.text);
        ck_assert_ptr_nonnull(strstr(error.text, "03:00, +2h or 2026-11-24T03:00:00Z"));
    }
}

TEST(rfc3339_time_requires_a_zone)
{
    int64_t wall_ms;

    ck_assert(datetime_parse_rfc3339("2026-11-24T12:00:00.123Z", &wall_ms));
    ck_assert_int_eq(wall_ms, NOW_MS + 123);
    ck_assert(!datetime_parse_rfc3339("2026-11-24T12:00:00", &wall_ms));
    ck_assert(!datetime_parse_rfc3339("2026-02-30T12:00:00Z", &wall_ms));
    ck_assert(!datetime_parse_rfc3339("0001-01-01T00:00:00Z", &wall_ms));
    ck_assert(!datetime_parse_rfc3339("2h", &wall_ms));
}

TEST(the_end_of_a_period_includes_the_day_of_a_date)
{
    int64_t end_ms, next_ms;

    ck_assert_int_eq(datetime_parse_end("2026-11-30", NOW_MS, &end_ms, NULL), BATON_OK);
    ck_assert_int_eq(datetime_parse_past("2026-12-01", NOW_MS, &next_ms, NULL), BATON_OK);
    ck_assert_int_eq(end_ms, next_ms - 1);
    ck_assert_int_eq(datetime_parse_end("2026-12-01 00:00", NOW_MS, &end_ms, NULL), BATON_OK);
    ck_assert_int_eq(end_ms, next_ms);
    ck_assert_int_eq(datetime_parse_end("2026-11-31", NOW_MS, &end_ms, NULL), BATON_INVALID);
}

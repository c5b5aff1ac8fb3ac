#include "api/datetime.h"

#include "base/spelling.h"

#include <ctype.h>
#include <time.h>

int64_t datetime_now(void)
{
    struct timespec now;

    clock_gettime(CLOCK_REALTIME, &now);
    return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

/* Converts `date` with `seconds_of`, which is mktime or timegm. Returns false for years before
 * 1970, and for a date that does not exist: those functions normalise 30 February to 2 March. */
static bool to_wall_ms(const struct tm *date, time_t (*seconds_of)(struct tm *), int64_t *wall_ms)
{
    struct tm real = *date;

    *wall_ms = (int64_t)seconds_of(&real) * 1000;
    return date->tm_year >= 70 && real.tm_mday == date->tm_mday && real.tm_hour == date->tm_hour &&
           real.tm_min == date->tm_min && real.tm_sec == date->tm_sec;
}

/* Parses a date and an optional time of day. Returns the rest of `text`, or NULL on error. */
static const char *scan_date(const char *text, struct tm *date, int *ms)
{
    const char *rest = strptime(text, "%Y-%m-%d", date);
    int unit = 100;

    if (rest == NULL || *rest == '\0') {
        return rest;
    }
    rest = *rest == 'T' || *rest == ' ' ? strptime(rest + 1, "%H:%M", date) : NULL;
    if (rest != NULL && *rest == ':') {
        rest = strptime(rest + 1, "%S", date);
        if (rest != NULL && *rest == '.' && isdigit((unsigned char)rest[1])) {
            for (rest++; isdigit((unsigned char)*rest); rest++, unit /= 10) {
                *ms += unit * (*rest - '0');
            }
        }
    }
    return rest;
}

bool datetime_parse_rfc3339(const char *text, int64_t *wall_ms)
{
    struct tm date = {0}, zone = {0};
    int ms = 0;
    const char *rest = scan_date(text, &date, &ms);

    rest = rest != NULL ? strptime(rest, "%z", &zone) : NULL;
    if (rest == NULL || *rest != '\0' || !to_wall_ms(&date, timegm, wall_ms)) {
        return false;
    }
    *wall_ms += ms - zone.tm_gmtoff * 1000;
    return true;
}

static bool parse_date(const char *text, int64_t *wall_ms)
{
    struct tm date = {.tm_isdst = -1};
    int ms = 0;
    const char *rest = scan_date(text, &date, &ms);

    if (rest == NULL || *rest != '\0') {
        return datetime_parse_rfc3339(text, wall_ms);
    }
    if (!to_wall_ms(&date, mktime, wall_ms)) {
        return false;
    }
    *wall_ms += ms;
    return true;
}

/* Parses "HH:MM" as the next occurrence of that local time. */
static bool parse_time_of_day(const char *text, int64_t now_ms, int64_t *wall_ms)
{
    time_t now = (time_t)(now_ms / 1000);
    struct tm local, given = {0};
    const char *rest = strptime(text, "%H:%M", &given);

    if (rest == NULL || *rest != '\0' || localtime_r(&now, &local) == NULL) {
        return false;
    }
    if (given.tm_hour * 60 + given.tm_min <= local.tm_hour * 60 + local.tm_min) {
        local.tm_mday++;
    }
    local.tm_hour = given.tm_hour;
    local.tm_min = given.tm_min;
    local.tm_sec = 0;
    local.tm_isdst = -1;
    *wall_ms = (int64_t)mktime(&local) * 1000;
    return true;
}

static enum baton_err fail_invalid_time(
    const char *text, const char *right, struct baton_error *error)
{
    const char *number = text + (text[0] == '+'), *cause = "there is no such date or time";

    if (spelling_lacks_unit(number)) {
        cause = "a number alone may be a time of day, or a duration in any unit";
    } else if (spelling_resembles_clock(number)) {
        cause = "this may be a time of day, or a number of hours";
    }
    return baton_fail(error, BATON_INVALID, "%.100s: %s; give %s", text, cause, right);
}

/* Where a time of day is as likely as a duration, only a unit tells them apart. */
static bool parse_span(const char *text, int64_t *ms)
{
    return !spelling_lacks_unit(text) && !spelling_resembles_clock(text) &&
           spelling_parse_duration(text, ms);
}

/* If `text` is a date without a time, sets `wall_ms` to the last moment of that day. */
static void include_day(const char *text, int64_t *wall_ms)
{
    struct tm day = {.tm_isdst = -1};
    const char *rest = strptime(text, "%Y-%m-%d", &day);

    if (rest != NULL && *rest == '\0') {
        day.tm_mday++; /* A day need not have 24 hours. */
        *wall_ms = (int64_t)mktime(&day) * 1000 - 1;
    }
}

enum baton_err datetime_parse_past(
    const char *text, int64_t now_ms, int64_t *wall_ms, struct baton_error *error)
{
    int64_t span_ms;

    if (parse_span(text, &span_ms)) {
        *wall_ms = now_ms - span_ms;
    } else if (!parse_date(text, wall_ms)) {
        return fail_invalid_time(
            text, "how long ago (30m, 2h, 3d) or when (2026-11-24T21:59:00Z, \"2026-11-24 21:59\")",
            error);
    }
    *wall_ms = *wall_ms > DATETIME_FIRST_MS ? *wall_ms : DATETIME_FIRST_MS;
    return BATON_OK;
}

enum baton_err datetime_parse_end(
    const char *text, int64_t now_ms, int64_t *wall_ms, struct baton_error *error)
{
    enum baton_err err = datetime_parse_past(text, now_ms, wall_ms, error);

    if (err == BATON_OK && *wall_ms > DATETIME_FIRST_MS) {
        include_day(text, wall_ms);
    }
    return err;
}

enum baton_err datetime_parse_future(
    const char *text, int64_t now_ms, int64_t *wall_ms, struct baton_error *error)
{
    int64_t span_ms;

    if (parse_span(text + (text[0] == '+'), &span_ms)) {
        *wall_ms = now_ms + span_ms;
        return BATON_OK;
    }
    return parse_time_of_day(text, now_ms, wall_ms) || parse_date(text, wall_ms)
               ? BATON_OK
               : fail_invalid_time(text, "03:00, +2h or 2026-11-24T03:00:00Z", error);
}

enum baton_err datetime_parse_until(
    const char *text, int64_t now_ms, int64_t *wall_ms, struct baton_error *error)
{
    enum baton_err err = datetime_parse_future(text, now_ms, wall_ms, error);

    if (err == BATON_OK) {
        include_day(text, wall_ms);
    }
    return err;
}

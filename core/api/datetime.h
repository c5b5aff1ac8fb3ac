/* Parses dates and times into milliseconds since 1970. The format is RFC 3339,
 * "2026-11-24T21:59:00Z". A space may replace the T; the seconds, the time of day and the zone
 * (then local time) may be omitted. A time that does not exist, such as 30 February, is refused.
 * So is a duration without a unit, or one that looks like a time of day. */
#pragma once

#include "base/error.h"

#include <stdbool.h>
#include <stdint.h>

/* A smaller number is not milliseconds since 1970, but seconds or a duration. This is in 1973. */
#define DATETIME_FIRST_MS INT64_C(100000000000)

/* Parses a date, or a duration before now such as "45s" or "3d". The result is at least
 * DATETIME_FIRST_MS. Returns BATON_INVALID with the cause, and examples of valid input. */
enum baton_err datetime_parse_past(
    const char *text, int64_t now_ms, int64_t *wall_ms, struct baton_error *error);

/* Like datetime_parse_past, for the end of a period: a date without a time includes that day. */
enum baton_err datetime_parse_end(
    const char *text, int64_t now_ms, int64_t *wall_ms, struct baton_error *error);

/* Parses a date, a duration from now ("2h", "+2h"), or the next occurrence of a local time
 * ("03:00"). A date in the past is accepted. */
enum baton_err datetime_parse_future(
    const char *text, int64_t now_ms, int64_t *wall_ms, struct baton_error *error);

/* Like datetime_parse_future, for the end of a period: a date without a time includes that day. */
enum baton_err datetime_parse_until(
    const char *text, int64_t now_ms, int64_t *wall_ms, struct baton_error *error);

/* Parses an RFC 3339 time that includes its zone. Returns false if `text` is invalid. */
bool datetime_parse_rfc3339(const char *text, int64_t *wall_ms);

int64_t datetime_now(void);

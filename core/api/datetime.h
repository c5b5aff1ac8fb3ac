/* Dates and times as people write them: "2026-11-24T21:59:00Z" (RFC 3339), also with a blank for
 * the T, without seconds, as a date alone, and without a zone in local time. One that does not
 * exist, such as 30 February or 25:00, is refused. All are ms since 1970. */
#ifndef BATON_API_DATETIME_H
#define BATON_API_DATETIME_H

#include "base/error.h"

#include <stdbool.h>
#include <stdint.h>

/* What has been: also "45s", "30m", "2h" or "3d" ago. BATON_INVALID says how it is written. */
enum baton_err datetime_ago(
    const char *text, int64_t now_ms, int64_t *wall_ms, struct baton_error *error);

/* What is to come: also "2h" or "+2h" from now, and "03:00", the next one in local time. A date may
 * be over. */
enum baton_err datetime_ahead(
    const char *text, int64_t now_ms, int64_t *wall_ms, struct baton_error *error);

/* What a program sends: a time of RFC 3339 with its zone; false where it is none. */
bool datetime_sent(const char *text, int64_t *wall_ms);

int64_t datetime_now(void);

#endif

/* Parses durations and booleans, which users write alike in the configuration, in policies, in
 * scenarios and on the command line. lua/util/duration.lua and hooks/lib/common.sh agree. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

/* What an error message asks for. */
#define SPELLING_DURATION     "a duration, like 90, 90s, 10m, 2h or 7d"
#define SPELLING_LUA_DURATION "a number of seconds or a duration like \"90s\" or \"10m\""

/* Parses seconds ("90", "0.5"), or numbers with the units ms, s, m or min, h and d ("10m", "1.5s",
 * "1h30m"). Returns false for any other text, a sign, or more than a million days. */
bool spelling_parse_duration(const char *text, int64_t *ms);

/* Returns true for a number alone, such as "90". */
bool spelling_lacks_unit(const char *text);

/* Returns true for a duration that may be meant as a time of day: "0300", "22.30", "22.30h". */
bool spelling_resembles_clock(const char *text);

/* Return true for "true" or "yes", and for "false" or "no". NULL is neither. */
bool spelling_is_true(const char *text);
bool spelling_is_false(const char *text);

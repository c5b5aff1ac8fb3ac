/* Wall time as text. */
#ifndef BATON_BASE_DATE_H
#define BATON_BASE_DATE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define DATE_SIZE 32

/* "2026-11-25T05:00:00Z", or with its milliseconds "2026-11-25T05:00:00.123Z" (RFC 3339, UTC), of
 * so many milliseconds since 1970. Returns `text`. Calls nothing that reads the time zone's files
 * or allocates. */
const char *date_text(int64_t wall_ms, bool with_ms, char text[DATE_SIZE]);

/* A length of time for people: "250 ms", "12 s", "3 h 2 min". Returns `text`. */
const char *date_span(int64_t ms, char *text, size_t size);

#endif

/* Text that others have made: what a server, a program, a policy or a monitoring system says need
 * be neither UTF-8 nor harmless, and what is too long is cut, maybe within a letter. JSON takes no
 * such bytes, grep takes a log with one for no text, and on a terminal a control character is a
 * command. */
#ifndef BATON_BASE_TEXT_H
#define BATON_BASE_TEXT_H

#include <stddef.h>
#include <stdint.h>

/* FNV-1a of `text`, going on from `hash`; begin with TEXT_HASH. NULL counts as empty. The result is
 * the same in every version, so it may be stored. */
#define TEXT_HASH UINT64_C(0xcbf29ce484222325)
uint64_t text_hash(uint64_t hash, const char *text);

/* As sprintf, into a text as long as it takes; freed with free(). */
char *text_format(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* A text that is built piece by piece in a buffer of the caller's, and cut when that is full. */
struct text_buffer {
    char *text;
    size_t size;
    size_t len; /* as of snprintf: it counts on when the buffer is full */
};

void text_append(struct text_buffer *buffer, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* In place: each byte that belongs to no letter of UTF-8 becomes a question mark, and a letter that
 * is cut off at the end is left out. */
void text_mend(char *text);

/* In place: blanks for control characters, but for those in `keep`, which are of ASCII. */
void text_plain(char *text, const char *keep);

/* Copy as much of `text` as fits, in whole characters. The two may overlap. */
void text_copy(char *to, size_t size, const char *text);

/* A hash with one more number in it. */
static inline uint64_t hash_mix(uint64_t hash, uint64_t value)
{
    hash = (hash ^ value) * 0x9e3779b97f4a7c15u;
    return hash ^ hash >> 29;
}

#endif

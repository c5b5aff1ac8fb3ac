#include "base/text.h"

#include <assert.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

char *text_format(const char *format, ...)
{
    va_list args;
    char *text;
    int len;

    va_start(args, format);
    len = vasprintf(&text, format, args);
    va_end(args);
    assert(len >= 0);
    return text;
}

void text_append(struct text_buffer *buffer, const char *format, ...)
{
    size_t room = buffer->len < buffer->size ? buffer->size - buffer->len : 0;
    va_list args;
    int len;

    va_start(args, format);
    len = vsnprintf(room > 0 ? buffer->text + buffer->len : NULL, room, format, args);
    va_end(args);
    buffer->len += len > 0 ? (size_t)len : 0;
}

/* How long the letter is that begins so; 0: none does (RFC 3629, section 4). */
static size_t letter_size(unsigned char lead)
{
    return lead < 0x80   ? 1
           : lead < 0xC2 ? 0
           : lead < 0xE0 ? 2
           : lead < 0xF0 ? 3
           : lead < 0xF5 ? 4
                         : 0;
}

/* May this byte be the second one? Some would say in more bytes what has fewer, or are half a
 * letter of UTF-16. */
static bool may_follow(unsigned char lead, unsigned char second)
{
    unsigned char least = lead == 0xE0 ? 0xA0 : lead == 0xF0 ? 0x90 : 0x80;
    unsigned char most = lead == 0xED ? 0x9F : lead == 0xF4 ? 0x8F : 0xBF;

    return second >= least && second <= most;
}

void text_copy(char *to, size_t size, const char *text)
{
    size_t len = strnlen(text, size - 1);

    memmove(to, text, len);
    to[len] = '\0';
    text_mend(to);
}

void text_mend(char *text)
{
    unsigned char *c = (unsigned char *)text;

    while (*c != '\0') {
        size_t size = letter_size(*c), i = 1;

        while (i < size && (i == 1 ? may_follow(*c, c[i]) : (c[i] & 0xC0) == 0x80)) {
            i++;
        }
        if (i < size && c[i] == '\0') {
            *c = '\0';
        } else if (i < size || size == 0) {
            *c++ = '?';
        } else {
            c += size;
        }
    }
}

static bool is_between(unsigned char byte, unsigned char first, unsigned char last)
{
    return byte >= first && byte <= last;
}

/* How many bytes a control character has that begins here; 0: none does. Those of two and three
 * bytes are Latin-1's, and all that turn the direction of writing around, so that a line reads
 * otherwise than it is (Unicode's Bidi_Control). */
static size_t control_size(const unsigned char *c)
{
    if (*c < ' ' || *c == 0x7F) {
        return 1;
    }
    if ((c[0] == 0xC2 && is_between(c[1], 0x80, 0x9F)) || (c[0] == 0xD8 && c[1] == 0x9C)) {
        return 2;
    }
    return c[0] == 0xE2 && ((c[1] == 0x80 &&
                             (is_between(c[2], 0x8E, 0x8F) || is_between(c[2], 0xAA, 0xAE))) ||
                            (c[1] == 0x81 && is_between(c[2], 0xA6, 0xA9)))
               ? 3
               : 0;
}

void text_plain(char *text, const char *keep)
{
    const unsigned char *from = (const unsigned char *)text;
    char *to = text;

    while (*from != '\0') {
        size_t size = control_size(from);

        *to++ = (char)(size > 1 || (size == 1 && strchr(keep, *from) == NULL) ? ' ' : *from);
        from += size > 1 ? size : 1;
    }
    *to = '\0';
}

uint64_t text_hash(uint64_t hash, const char *text)
{
    for (; text != NULL && *text != '\0'; text++) {
        hash = (hash ^ (unsigned char)*text) * 0x100000001b3u;
    }
    return hash;
}

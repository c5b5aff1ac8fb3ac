#include "internal.h"

#include <errno.h>
#include <iconv.h>
#include <stdio.h>
#include <string.h>

const struct charset charset_utf8 = {.kind = CHARSET_UTF8, .name = "UTF-8"};

/* Decodes one character. Rejects overlong forms, surrogates and values over U+10FFFF. */
static int decode_utf8(const uint8_t *at, size_t left, uint32_t *c)
{
    static const uint32_t least[] = {0, 0, 0x80, 0x800, 0x10000};
    int len = 4, i;

    if (at[0] < 0x80) {
        len = 1;
    } else if (at[0] < 0xC2) {
        len = 0;
    } else if (at[0] < 0xE0) {
        len = 2;
    } else if (at[0] < 0xF0) {
        len = 3;
    }
    if (len == 0 || at[0] > 0xF4) {
        return CHARSET_INVALID;
    }
    *c = len == 1 ? at[0] : at[0] & (0x7Fu >> len);
    for (i = 1; i < len; i++) {
        if ((size_t)i == left) {
            return 0;
        }
        if ((at[i] & 0xC0) != 0x80) {
            return CHARSET_INVALID;
        }
        *c = *c << 6 | (at[i] & 0x3F);
    }
    if (*c < least[len] || (*c >= 0xD800 && *c < 0xE000) || *c > 0x10FFFF) {
        return CHARSET_INVALID;
    }
    return len;
}

static int decode_utf16(const uint8_t *at, size_t left, bool big, uint32_t *c)
{
    uint32_t low;

    if (left < 2) {
        return 0;
    }
    *c = (uint32_t)(big ? at[0] << 8 | at[1] : at[1] << 8 | at[0]);
    if (*c < 0xD800 || *c >= 0xE000) {
        return 2;
    }
    if (*c >= 0xDC00) {
        return CHARSET_INVALID;
    }
    if (left < 4) {
        return 0;
    }
    low = (uint32_t)(big ? at[2] << 8 | at[3] : at[3] << 8 | at[2]);
    if (low < 0xDC00 || low >= 0xE000) {
        return CHARSET_INVALID;
    }
    *c = 0x10000 + ((*c & 0x3FF) << 10 | (low & 0x3FF));
    return 4;
}

int charset_decode(const struct charset *charset, const uint8_t *at, size_t left, uint32_t *c)
{
    switch (charset->kind) {
    case CHARSET_UTF8:
        return decode_utf8(at, left, c);
    case CHARSET_UTF16LE:
    case CHARSET_UTF16BE:
        return decode_utf16(at, left, charset->kind == CHARSET_UTF16BE, c);
    case CHARSET_TABLE:
        *c = at[0] < 0x80 ? at[0] : charset->high[at[0] - 0x80];
        return *c == 0 && at[0] != 0 ? CHARSET_INVALID : 1;
    }
    return CHARSET_INVALID;
}

static int count_utf8_bytes(uint32_t c)
{
    if (c < 0x80) {
        return 1;
    }
    if (c < 0x800) {
        return 2;
    }
    return c < 0x10000 ? 3 : 4;
}

static int encode_utf8(uint32_t c, uint8_t out[4])
{
    int len = count_utf8_bytes(c), i;

    for (i = len - 1; i > 0; i--) {
        out[i] = (uint8_t)(0x80 | (c & 0x3F));
        c >>= 6;
    }
    out[0] = (uint8_t)(len == 1 ? c : (0xF00u >> len & 0xFF) | c);
    return len;
}

static int write_utf16_unit(uint32_t c, bool big, uint8_t *out)
{
    out[big ? 0 : 1] = (uint8_t)(c >> 8);
    out[big ? 1 : 0] = (uint8_t)c;
    return 2;
}

static int encode_utf16(uint32_t c, bool big, uint8_t out[4])
{
    if (c < 0x10000) {
        return write_utf16_unit(c, big, out);
    }
    c -= 0x10000;
    return write_utf16_unit(0xD800 | c >> 10, big, out) +
           write_utf16_unit(0xDC00 | (c & 0x3FF), big, out + 2);
}

int charset_encode(const struct charset *charset, uint32_t c, uint8_t out[4])
{
    int i;

    switch (charset->kind) {
    case CHARSET_UTF8:
        return encode_utf8(c, out);
    case CHARSET_UTF16LE:
    case CHARSET_UTF16BE:
        return encode_utf16(c, charset->kind == CHARSET_UTF16BE, out);
    case CHARSET_TABLE:
        for (i = 0; c >= 0x80 && i < 128; i++) {
            if (charset->high[i] == c) {
                out[0] = (uint8_t)(0x80 + i);
                return 1;
            }
        }
        break;
    }
    out[0] = (uint8_t)c;
    return c < 0x80 ? 1 : 0;
}

/* Returns the code point of a single byte: 0 if it is unassigned, CHARSET_INVALID if it is part of
 * a multibyte sequence. */
static int32_t decode_byte(iconv_t converter, int byte)
{
    char in = (char)byte, *from = &in;
    uint8_t out[4];
    char *to = (char *)out;
    size_t in_left = 1, out_left = sizeof out;

    if (iconv(converter, &from, &in_left, &to, &out_left) == (size_t)-1) {
        return errno == EILSEQ ? 0 : CHARSET_INVALID;
    }
    iconv(converter, NULL, NULL, &to, &out_left); /* flush: iconv may await a combining accent */
    return out_left == sizeof out - 2 ? out[0] << 8 | out[1] : CHARSET_INVALID;
}

/* Fills the table of a single-byte encoding. Returns false if iconv does not know the encoding, or
 * if it is not a single-byte superset of ASCII. */
static bool fill_table(const char *name, struct charset *out)
{
    iconv_t converter = iconv_open("UTF-16BE", name);
    bool fits = true;

    if (converter == (iconv_t)-1) { /* NOLINT(performance-no-int-to-ptr) */
        return false;
    }
    for (int byte = 1; byte < 256 && fits; byte++) {
        int32_t c = decode_byte(converter, byte);

        fits = byte < 0x80 ? c == byte : c == 0 || c >= 0x80;
        if (byte >= 0x80) {
            out->high[byte - 0x80] = (uint16_t)c;
        }
    }
    iconv_close(converter);
    return fits;
}

bool charset_find(const char *name, struct charset *out)
{
    static const char *const same[][2] = {
        {"latin-1", "iso-8859-1"}, {"iso-latin-1", "iso-8859-1"}, {"tis-620", "windows-874"}};

    for (size_t i = 0; i < sizeof same / sizeof same[0]; i++) {
        name = strcasecmp(same[i][0], name) == 0 ? same[i][1] : name;
    }
    if (strcasecmp(name, "utf-8") == 0 || strcasecmp(name, "utf8") == 0) {
        *out = charset_utf8;
        return true;
    }
    *out = (struct charset){.kind = CHARSET_TABLE};
    snprintf(out->name, sizeof out->name, "%s", name);
    /* To iconv, an empty name means the locale's encoding, and a slash starts options. */
    return name[0] != '\0' && strchr(name, '/') == NULL && fill_table(name, out);
}

int64_t charset_count_newlines(const struct charset *charset, const uint8_t *at, size_t len)
{
    bool wide = charset->kind == CHARSET_UTF16LE || charset->kind == CHARSET_UTF16BE;
    int64_t lines = 0;
    size_t i;

    if (!wide) {
        for (i = 0; i < len; i++) {
            lines += at[i] == '\n';
        }
        return lines;
    }
    for (i = 0; i + 1 < len; i += 2) {
        uint32_t c = 0;

        lines += charset_decode(charset, at + i, len - i, &c) == 2 && c == '\n';
    }
    return lines;
}

/* Streaming parser for JSON (RFC 8259). Checks the syntax, and passes strings to prefix.c. */
#include "internal.h"

#include <string.h>

enum state {
    WANT_VALUE = 0,
    WANT_VALUE_OR_END, /* after '[' */
    WANT_KEY_OR_END,   /* after '{' */
    WANT_KEY,
    WANT_COLON,
    WANT_COMMA, /* expects a comma or a closing bracket */
    IN_STRING,
    IN_ESCAPE,
    IN_CODE, /* after \u */
    IN_LITERAL,
    NUMBER_SIGN,
    NUMBER_ZERO,
    NUMBER_WHOLE,
    NUMBER_DOT,
    NUMBER_PART,
    NUMBER_E,
    NUMBER_E_SIGN,
    NUMBER_E_PART,
};

static bool is_digit(uint32_t c)
{
    return c >= '0' && c <= '9';
}

static bool fail_unexpected_char(struct rewrite *rewrite, uint32_t c, const char *wanted)
{
    char name[16];

    return rewrite_set_error(
        rewrite, "%s where %s is expected", rewrite_format_char(c, name), wanted);
}

static bool open_container(struct rewrite *rewrite, bool object)
{
    struct json *json = &rewrite->json;

    if (json->depth == DEPTH_MAX) {
        return rewrite_set_error(rewrite, "more than %d levels of arrays and objects", DEPTH_MAX);
    }
    json->object[json->depth++] = object;
    json->state = object ? WANT_KEY_OR_END : WANT_VALUE_OR_END;
    return true;
}

static bool close_container(struct rewrite *rewrite, uint32_t c)
{
    struct json *json = &rewrite->json;

    if (json->depth == 0 || json->object[json->depth - 1] != (c == '}')) {
        return fail_unexpected_char(rewrite, c, "the matching bracket");
    }
    json->depth--;
    json->state = WANT_COMMA;
    return true;
}

static bool begin_value(struct rewrite *rewrite, uint32_t c)
{
    static const char *const literals[] = {"true", "false", "null"};
    struct json *json = &rewrite->json;
    size_t i;

    if (c == '{' || c == '[') {
        return open_container(rewrite, c == '{');
    }
    if (c == '"') {
        json->key = false;
        json->state = IN_STRING;
        return true;
    }
    if (c == '-') {
        json->state = NUMBER_SIGN;
        return true;
    }
    if (is_digit(c)) {
        json->state = c == '0' ? NUMBER_ZERO : NUMBER_WHOLE;
        return true;
    }
    for (i = 0; i < sizeof literals / sizeof literals[0]; i++) {
        if (c == (uint32_t)literals[i][0]) {
            json->literal = literals[i] + 1;
            json->state = IN_LITERAL;
            return true;
        }
    }
    return fail_unexpected_char(rewrite, c, "a value");
}

static bool parse_structural_char(struct rewrite *rewrite, uint32_t c)
{
    struct json *json = &rewrite->json;

    switch (json->state) {
    case WANT_VALUE:
        return begin_value(rewrite, c);
    case WANT_VALUE_OR_END:
        return c == ']' ? close_container(rewrite, c) : begin_value(rewrite, c);
    case WANT_KEY_OR_END:
    case WANT_KEY:
        if (c == '}' && json->state == WANT_KEY_OR_END) {
            return close_container(rewrite, c);
        }
        json->key = true;
        json->state = IN_STRING;
        return c == '"' || fail_unexpected_char(rewrite, c, "a name in quotes");
    case WANT_COLON:
        json->state = WANT_VALUE;
        return c == ':' || fail_unexpected_char(rewrite, c, "a colon");
    default:
        break;
    }
    if (json->depth == 0) {
        return fail_unexpected_char(rewrite, c, "the end of the file");
    }
    if (c == ',') {
        json->state = json->object[json->depth - 1] ? WANT_KEY : WANT_VALUE;
        return true;
    }
    return c == ']' || c == '}' ? close_container(rewrite, c)
                                : fail_unexpected_char(rewrite, c, "a comma or a closing bracket");
}

/* Returns the parser state after the next character of a number, or -1 if `c` ends the number. */
static int next_number_state(int state, uint32_t c)
{
    bool e = c == 'e' || c == 'E';

    switch (state) {
    case NUMBER_SIGN:
        if (c == '0') {
            return NUMBER_ZERO;
        }
        return is_digit(c) ? NUMBER_WHOLE : -1;
    case NUMBER_WHOLE:
    case NUMBER_ZERO:
        if (is_digit(c) && state == NUMBER_WHOLE) {
            return NUMBER_WHOLE;
        }
        if (c == '.') {
            return NUMBER_DOT;
        }
        return e ? NUMBER_E : -1;
    case NUMBER_DOT:
        return is_digit(c) ? NUMBER_PART : -1;
    case NUMBER_PART:
        if (is_digit(c)) {
            return NUMBER_PART;
        }
        return e ? NUMBER_E : -1;
    case NUMBER_E:
        if (c == '+' || c == '-') {
            return NUMBER_E_SIGN;
        }
        return is_digit(c) ? NUMBER_E_PART : -1;
    default:
        return is_digit(c) ? NUMBER_E_PART : -1;
    }
}

static bool is_number_complete(int state)
{
    return state == NUMBER_ZERO || state == NUMBER_WHOLE || state == NUMBER_PART ||
           state == NUMBER_E_PART;
}

static bool parse_number_char(struct rewrite *rewrite, uint32_t c)
{
    int next = next_number_state(rewrite->json.state, c);

    if (next >= 0) {
        rewrite->json.state = next;
        return true;
    }
    if (!is_number_complete(rewrite->json.state)) {
        return fail_unexpected_char(rewrite, c, "a digit");
    }
    rewrite->json.state = WANT_COMMA;
    return is_blank(c) || parse_structural_char(rewrite, c);
}

static bool save_escape(struct rewrite *rewrite, const uint8_t *raw, size_t len)
{
    struct unit *held = &rewrite->json.held;

    memcpy(held->raw + held->len, raw, len);
    held->len = (uint8_t)(held->len + len);
    return true;
}

static bool finish_escape(struct rewrite *rewrite, uint32_t c)
{
    rewrite->json.state = IN_STRING;
    return prefix_feed_char(rewrite, c, rewrite->json.held.raw, rewrite->json.held.len);
}

static bool parse_escape_char(struct rewrite *rewrite, uint32_t c)
{
    static const char from[] = "\"\\/bfnrt", to[] = "\"\\/\b\f\n\r\t";
    const char *at = c < 0x80 && c > 0 ? strchr(from, (int)c) : NULL;

    if (c == 'u') {
        rewrite->json.state = IN_CODE;
        rewrite->json.digits = 0;
        rewrite->json.code = 0;
        return true;
    }
    return at != NULL ? finish_escape(rewrite, (uint32_t)to[at - from])
                      : fail_unexpected_char(rewrite, c, "an escape such as \\n");
}

static bool parse_unicode_digit(struct rewrite *rewrite, uint32_t c)
{
    struct json *json = &rewrite->json;
    uint32_t letter = c | 0x20;

    if (!is_digit(c) && !(letter >= 'a' && letter <= 'f')) {
        return fail_unexpected_char(rewrite, c, "four hexadecimal digits");
    }
    json->code = json->code << 4 | (is_digit(c) ? c - '0' : letter - 'a' + 10);
    /* Treat \u0000 as 1, because the path prefix matcher takes 0 for the end of the string. */
    return ++json->digits < 4 || finish_escape(rewrite, json->code == 0 ? 1 : json->code);
}

static bool parse_string_char(struct rewrite *rewrite, uint32_t c, const uint8_t *raw, size_t len)
{
    struct json *json = &rewrite->json;

    if (c == '"') {
        json->state = json->key ? WANT_COLON : WANT_COMMA;
        return prefix_end_value(rewrite) && rewrite_write_raw(rewrite, raw, len);
    }
    if (c == '\\') {
        json->state = IN_ESCAPE;
        json->held.len = 0;
        return save_escape(rewrite, raw, len);
    }
    if (c < 0x20) {
        return rewrite_set_error(rewrite, "a JSON string is not closed before the end of its line");
    }
    return prefix_feed_char(rewrite, c, raw, len);
}

static bool parse_literal_char(struct rewrite *rewrite, uint32_t c)
{
    struct json *json = &rewrite->json;

    if (c != (uint32_t)*json->literal) {
        return fail_unexpected_char(rewrite, c, "true, false or null");
    }
    json->state = *++json->literal == '\0' ? WANT_COMMA : IN_LITERAL;
    return true;
}

bool json_parse_char(struct rewrite *rewrite, uint32_t c, const uint8_t *raw, size_t len)
{
    int state = rewrite->json.state;
    bool ok;

    if (state == IN_STRING) {
        return parse_string_char(rewrite, c, raw, len);
    }
    if (state == IN_ESCAPE || state == IN_CODE) {
        save_escape(rewrite, raw, len);
        return state == IN_ESCAPE ? parse_escape_char(rewrite, c) : parse_unicode_digit(rewrite, c);
    }
    if (state == IN_LITERAL) {
        ok = parse_literal_char(rewrite, c);
    } else if (state >= NUMBER_SIGN) {
        ok = parse_number_char(rewrite, c);
    } else {
        ok = is_blank(c) || parse_structural_char(rewrite, c);
    }
    if (ok && rewrite->json.state == IN_STRING) {
        prefix_begin_value(rewrite, VALUE_JSON);
    }
    return ok && rewrite_write_raw(rewrite, raw, len);
}

const uint8_t *json_copy_plain(struct rewrite *rewrite, const uint8_t *at, const uint8_t *end)
{
    return rewrite->json.state == IN_STRING ? prefix_copy_plain(rewrite, at, end, BYTE_JSON) : at;
}

bool json_check_complete(struct rewrite *rewrite)
{
    struct json *json = &rewrite->json;

    if (json->depth == 0 && (json->state == WANT_COMMA || is_number_complete(json->state))) {
        return true;
    }
    return rewrite_set_error(rewrite, "unexpected end of file");
}

#include "engine/policy/sandbox/pattern.h"

#include <assert.h>
#include <ctype.h>
#include <lauxlib.h>
#include <stdio.h>
#include <string.h>

/* CPU cost, in Lua instructions, of a class or range in a pattern's [set]. */
#define MEMBER_COST 32

/* ---- Character classes --------------------------------------------------------------------- */

static void add_byte_to_set(struct pattern_set *set, uint8_t byte)
{
    set->bits[byte / 32] |= (uint32_t)1 << (byte % 32);
}

bool pattern_class_contains(uint8_t letter, uint8_t byte)
{
    int c = byte < 0x80 ? byte : 0; /* ASCII only, independent of the locale */
    bool in;

    switch (tolower(letter)) {
    case 'a':
        in = isalpha(c);
        break;
    case 'c':
        in = byte < 0x80 && iscntrl(c);
        break;
    case 'd':
        in = isdigit(c);
        break;
    case 'g':
        in = isgraph(c);
        break;
    case 'l':
        in = islower(c);
        break;
    case 'p':
        in = ispunct(c);
        break;
    case 's':
        in = isspace(c);
        break;
    case 'u':
        in = isupper(c);
        break;
    case 'w':
        in = isalnum(c);
        break;
    case 'x':
        in = isxdigit(c);
        break;
    case 'z':
        in = byte == 0;
        break;
    default:
        return letter == byte;
    }
    return isupper(letter) ? !in : in;
}

/* ---- Compiling ---------------------------------------------------------------------------- */

struct parser {
    lua_State *L;
    struct pattern *pattern;
    const char *text;
    size_t len, at;
};

static bool is_byte_ahead(const struct parser *parser, size_t ahead, char byte)
{
    return parser->at + ahead < parser->len && parser->text[parser->at + ahead] == byte;
}

static struct pattern_item *add_item(struct parser *parser, enum pattern_kind kind)
{
    struct pattern *pattern = parser->pattern;
    struct pattern_item *item = &pattern->item[pattern->n_items++];

    assert(pattern->n_items <= pattern->items_max);
    *item = (struct pattern_item){.kind = kind};
    return item;
}

/* Adds a pattern item that raises the error `words`, and stops parsing: no match gets past it. */
static void add_error_item(struct parser *parser, const char *words)
{
    add_item(parser, ITEM_ERROR);
    snprintf(parser->pattern->wrong, sizeof parser->pattern->wrong, "%s", words);
    parser->at = parser->len;
}

/* Adds the members between a set's brackets to `set`. `end` is the index of the closing bracket. */
static void add_set_members(struct parser *parser, struct pattern_set *set, size_t from, size_t end)
{
    const char *text = parser->text;

    for (size_t i = from; i < end; i++) {
        if (text[i] == '%') {
            limits_charge(parser->L, MEMBER_COST);
            i++;
            for (int byte = 0; byte <= UINT8_MAX; byte++) {
                if (pattern_class_contains((uint8_t)text[i], (uint8_t)byte)) {
                    add_byte_to_set(set, (uint8_t)byte);
                }
            }
        } else if (i + 2 < end && text[i + 1] == '-') {
            limits_charge(parser->L, MEMBER_COST);
            for (int byte = (uint8_t)text[i]; byte <= (uint8_t)text[i + 2]; byte++) {
                add_byte_to_set(set, (uint8_t)byte);
            }
            i += 2;
        } else {
            add_byte_to_set(set, (uint8_t)text[i]);
        }
    }
}

/* Parses the set at the current position. A ']' does not end the set if it is the first member or
 * follows a '%'. */
static bool parse_set(struct parser *parser, uint32_t *index)
{
    struct pattern *pattern = parser->pattern;
    bool inverse = is_byte_ahead(parser, 1, '^');
    size_t first = parser->at + (inverse ? 2 : 1), end;
    struct pattern_set *set;

    for (end = first; end < parser->len; end++) {
        if (parser->text[end] == ']' && end > first) {
            break;
        }
        if (parser->text[end] == '%') {
            end++;
        }
    }
    if (end >= parser->len) {
        add_error_item(parser, "malformed pattern (missing ']')");
        return false;
    }
    *index = pattern->n_sets++;
    assert(pattern->n_sets <= pattern->sets_max);
    set = &pattern->set[*index];
    *set = (struct pattern_set){{0}};
    add_set_members(parser, set, first, end);
    for (int i = 0; inverse && i < 8; i++) {
        set->bits[i] = ~set->bits[i];
    }
    parser->at = end + 1;
    return true;
}

static enum pattern_repeat parse_repeat(struct parser *parser)
{
    enum pattern_repeat repeat = REPEAT_ONCE;

    if (is_byte_ahead(parser, 0, '?')) {
        repeat = REPEAT_MAYBE;
    } else if (is_byte_ahead(parser, 0, '*')) {
        repeat = REPEAT_ANY;
    } else if (is_byte_ahead(parser, 0, '+')) {
        repeat = REPEAT_SOME;
    } else if (is_byte_ahead(parser, 0, '-')) {
        repeat = REPEAT_FEW;
    }
    parser->at += repeat != REPEAT_ONCE;
    return repeat;
}

/* Parses an item that matches one byte, with its optional repetition suffix. */
static void parse_single_byte(struct parser *parser)
{
    char c = parser->text[parser->at];
    struct pattern_item item = {.kind = ITEM_BYTE, .byte = (uint8_t)c};

    if (c == '[') {
        item.kind = ITEM_SET;
        if (!parse_set(parser, &item.index)) {
            return;
        }
    } else if (c == '%') {
        if (parser->at + 1 == parser->len) {
            add_error_item(parser, "malformed pattern (ends with '%')");
            return;
        }
        item.kind = ITEM_CLASS;
        item.byte = (uint8_t)parser->text[parser->at + 1];
        parser->at += 2;
    } else {
        item.kind = c == '.' ? ITEM_ANY : ITEM_BYTE;
        parser->at++;
    }
    item.repeat = parse_repeat(parser);
    *add_item(parser, item.kind) = item;
}

static void parse_balanced(struct parser *parser)
{
    struct pattern_item *item;

    if (parser->at + 3 >= parser->len) {
        add_error_item(parser, "malformed pattern (missing arguments to '%b')");
        return;
    }
    item = add_item(parser, ITEM_BALANCE);
    item->byte = (uint8_t)parser->text[parser->at + 2];
    item->closer = (uint8_t)parser->text[parser->at + 3];
    parser->at += 4;
}

static void parse_frontier(struct parser *parser)
{
    uint32_t index;

    parser->at += 2;
    if (!is_byte_ahead(parser, 0, '[')) {
        add_error_item(parser, "missing '[' after '%f' in pattern");
    } else if (parse_set(parser, &index)) {
        add_item(parser, ITEM_FRONTIER)->index = index;
    }
}

/* Parses a back-reference, %1 to %9. A reference to a position capture never matches. */
static void parse_back_reference(struct parser *parser)
{
    const struct pattern *pattern = parser->pattern;
    int number = parser->text[parser->at + 1] - '0';
    char words[48];

    if (number < 1 || number > pattern->n_captures ||
        pattern->capture[number - 1].kind == CAPTURE_OPEN) {
        snprintf(words, sizeof words, "invalid capture index %%%d", number);
        add_error_item(parser, words);
    } else if (pattern->capture[number - 1].kind == CAPTURE_POSITION) {
        add_item(parser, ITEM_NEVER);
        parser->at += 2;
    } else {
        add_item(parser, ITEM_BACKREF)->index = (uint32_t)number - 1;
        parser->at += 2;
    }
}

static void parse_capture_open(struct parser *parser)
{
    struct pattern *pattern = parser->pattern;
    bool position = is_byte_ahead(parser, 1, ')');

    if (pattern->n_captures == PATTERN_CAPTURES_MAX) {
        add_error_item(parser, "too many captures");
        return;
    }
    add_item(parser, position ? ITEM_POSITION : ITEM_OPEN)->index = (uint32_t)pattern->n_captures;
    pattern->capture[pattern->n_captures++] =
        (struct pattern_capture){.kind = position ? CAPTURE_POSITION : CAPTURE_OPEN};
    parser->at += position ? 2 : 1;
}

static void parse_capture_close(struct parser *parser)
{
    struct pattern *pattern = parser->pattern;

    for (int i = pattern->n_captures - 1; i >= 0; i--) {
        if (pattern->capture[i].kind == CAPTURE_OPEN) {
            pattern->capture[i].kind = CAPTURE_SPAN;
            add_item(parser, ITEM_CLOSE)->index = (uint32_t)i;
            parser->at++;
            return;
        }
    }
    add_error_item(parser, "invalid pattern capture");
}

static void parse_item(struct parser *parser)
{
    char c = parser->text[parser->at];
    char next = '\0';

    if (parser->at + 1 < parser->len) {
        next = parser->text[parser->at + 1];
    }
    if (c == '(') {
        parse_capture_open(parser);
    } else if (c == ')') {
        parse_capture_close(parser);
    } else if (c == '$' && parser->at + 1 == parser->len) {
        add_item(parser, ITEM_LAST);
        parser->at++;
    } else if (c == '%' && next == 'b') {
        parse_balanced(parser);
    } else if (c == '%' && next == 'f') {
        parse_frontier(parser);
    } else if (c == '%' && next >= '0' && next <= '9') {
        parse_back_reference(parser);
    } else {
        parse_single_byte(parser);
    }
}

/* Allocates a pattern that is large enough for the compiled form of `text`. [-0, +1] MAY_THROW */
static struct pattern *allocate_pattern(lua_State *L, const char *text, size_t len)
{
    size_t captures = 0, sets = 0, choices = 0;
    struct pattern *pattern;

    for (size_t i = 0; i < len; i++) {
        captures += text[i] == '(' && captures < PATTERN_CAPTURES_MAX;
        sets += text[i] == '[';
        choices += text[i] == '*' || text[i] == '+' || text[i] == '-' || text[i] == '?';
    }
    pattern = lua_newuserdatauv(
        L,
        sizeof *pattern + captures * sizeof *pattern->capture + choices * sizeof *pattern->choice +
            sets * sizeof *pattern->set + (len + 1) * sizeof *pattern->item,
        0);
    memset(pattern, 0, sizeof *pattern);
    pattern->choice = (struct pattern_choice *)(pattern->capture + captures);
    pattern->set = (struct pattern_set *)(pattern->choice + choices);
    pattern->item = (struct pattern_item *)(pattern->set + sets);
    pattern->choices_max = (uint32_t)choices;
    pattern->sets_max = (uint32_t)sets;
    pattern->items_max = (uint32_t)len + 1;
    return pattern;
}

struct pattern *pattern_compile(lua_State *L, const char *text, size_t len, bool anchors)
{
    struct parser parser = {.L = L, .text = text, .len = len};

    if (len > HOST_STRING_MAX) {
        luaL_error(L, "pattern too long");
    }
    limits_charge(L, (lua_Integer)len / 2 + 1);
    parser.pattern = allocate_pattern(L, text, len);
    if (anchors && len > 0 && text[0] == '^') {
        parser.pattern->anchored = true;
        parser.at = 1;
    }
    while (parser.at < len) {
        parse_item(&parser);
    }
    if (parser.pattern->wrong[0] == '\0') {
        add_item(&parser, ITEM_DONE);
    }
    return parser.pattern;
}

/* Replaces path prefixes in a value, one character at a time.
 *
 * A match starts where a path may begin and ends at the end of a path component; the longest match
 * wins. Characters that may be part of a match wait in a queue. After a match, the replacement is
 * written. Otherwise the first queued character is written unchanged, and matching restarts at the
 * next one. */
#include "internal.h"

#include "base/memory.h"

#include <string.h>

static bool is_slash(uint32_t c)
{
    return c == '/' || c == '\\';
}

static bool is_word_character(uint32_t c)
{
    return (c >= '0' && c <= '9') || (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') ||
           c >= 0x80 || c == '_';
}

bool prefix_can_start(uint32_t before, uint32_t first)
{
    if (before == 0) {
        return true;
    }
    if (is_word_character(before) || is_slash(before) || before == '-' || before == '.') {
        return false;
    }
    /* The "/path" in "host:/path" or "C:/path" does not start a path; "C:" in "in:C:\path" does. */
    return !(before == ':' && is_slash(first));
}

#define CONTROL (BYTE_XML | BYTE_JSON | BYTE_END)

/* Character classes by byte. A blank does not end a path, because names may contain blanks. */
const uint8_t byte_kinds[256] = {
    [0 ... 8] = CONTROL,
    ['\t'] = BYTE_JSON | BYTE_END,
    ['\n'] = BYTE_JSON | BYTE_END,
    [11 ... 12] = CONTROL,
    ['\r'] = BYTE_JSON | BYTE_END,
    [14 ... 31] = CONTROL,
    ['"'] = BYTE_QUOTE | BYTE_JSON | BYTE_END,
    ['\''] = BYTE_QUOTE | BYTE_END,
    ['<'] = BYTE_XML | BYTE_END,
    ['&'] = BYTE_XML,
    [']'] = BYTE_XML | BYTE_END,
    ['>'] = BYTE_END,
    ['|'] = BYTE_END,
    ['?'] = BYTE_END,
    ['*'] = BYTE_END,
    [':'] = BYTE_END | BYTE_NAME,
    [';'] = BYTE_END,
    [','] = BYTE_END,
    [')'] = BYTE_END,
    ['}'] = BYTE_END,
    ['/'] = BYTE_SLASH,
    ['\\'] = BYTE_SLASH | BYTE_JSON,
    ['-'] = BYTE_NAME,
    ['.'] = BYTE_NAME,
    ['_'] = BYTE_NAME,
    ['0' ... '9'] = BYTE_NAME,
    ['A' ... 'Z'] = BYTE_NAME,
    ['a' ... 'z'] = BYTE_NAME,
    [0x80 ... 0xFF] = BYTE_HIGH,
};

static bool is_path_terminator(uint32_t c)
{
    return c < 0x80 && (byte_kinds[c] & BYTE_END) != 0;
}

static bool write_path_separator(struct rewrite *rewrite, uint32_t slash)
{
    return rewrite_write_escaped(rewrite, slash == '/' ? "/" : "\\", rewrite->prefix.kind);
}

static bool write_queued_char(struct rewrite *rewrite)
{
    struct prefix *prefix = &rewrite->prefix;
    const struct unit *unit = &prefix->queue[prefix->head++];

    drive_feed_char(rewrite, prefix->before, unit->c);
    prefix->before = unit->c;
    if (is_path_terminator(unit->c)) {
        prefix->rest = 0;
    }
    if (prefix->rest != 0 && is_slash(unit->c) && unit->c != prefix->rest) {
        return write_path_separator(rewrite, prefix->rest);
    }
    return rewrite_write_raw(rewrite, unit->raw, unit->len);
}

static bool write_replacement(struct rewrite *rewrite)
{
    struct prefix *prefix = &rewrite->prefix;
    const struct rule *rule = &rewrite->rule[prefix->best];
    bool ok = true;
    int i;

    drive_report_path(rewrite);
    if (rule->to == NULL) {
        for (i = 0; ok && i < prefix->best_len; i++) {
            ok = write_queued_char(rewrite);
        }
        drive_discard_path(rewrite);
        return ok;
    }
    prefix->head += prefix->best_len;
    prefix->before = 'x'; /* a letter keeps a new path match from starting here */
    prefix->rest = rule->slash;
    rewrite->count.replaced++;
    return rewrite_write_escaped(rewrite, rule->to, prefix->kind);
}

static uint32_t normalise_slash(uint32_t c)
{
    return c == '\\' ? '/' : c;
}

/* Returns the bit mask of those path prefixes in `alive` that have character `c` at index `at`. */
static uint32_t filter_prefixes(const struct rewrite *rewrite, uint32_t alive, int at, uint32_t c)
{
    uint32_t left = 0, exact = normalise_slash(c), folded = fold_case(exact);
    int i;

    for (i = 0; i < rewrite->n_rules; i++) {
        const struct rule *rule = &rewrite->rule[i];

        if ((alive >> i & 1) != 0 && at < rule->n &&
            rule->from[at] == (rule->exact ? exact : folded)) {
            left |= UINT32_C(1) << i;
        }
    }
    return left;
}

/* Records that a path prefix has matched completely, provided that `next` ends a path component. */
static void record_match(struct rewrite *rewrite, uint32_t next)
{
    struct prefix *prefix = &rewrite->prefix;
    int i;

    if (next != 0 && !is_slash(next) && !is_path_terminator(next)) {
        return;
    }
    for (i = 0; i < rewrite->n_rules; i++) {
        if ((prefix->alive >> i & 1) != 0 && rewrite->rule[i].n == prefix->at) {
            prefix->best = i;
            prefix->best_len = prefix->at;
            return; /* of two equal path prefixes, the first wins */
        }
    }
}

/* Returns 1 if "/.." follows the match, as in "/srv/mail/../disk2", which is a different path; 0 if
 * not; -1 if more input is needed. */
static int check_dot_dot(const struct prefix *prefix, bool ended)
{
    static const char up[] = "/..";
    int at = prefix->head + prefix->best_len, i;

    for (i = 0; up[i] != '\0'; i++) {
        if (at + i == prefix->tail) {
            return ended ? 0 : -1;
        }
        if (normalise_slash(prefix->queue[at + i].c) != (uint32_t)up[i]) {
            return 0;
        }
    }
    if (at + i == prefix->tail) {
        return ended ? 1 : -1;
    }
    return is_slash(prefix->queue[at + i].c) || is_path_terminator(prefix->queue[at + i].c);
}

/* Compares the buffered characters with the path prefixes, and writes out those that are decided.
 * `ended` is true if no more characters of the value follow. */
static bool process_queue(struct rewrite *rewrite, bool ended)
{
    struct prefix *prefix = &rewrite->prefix;
    bool ok = true;

    while (ok && prefix->head < prefix->tail) {
        const struct unit *first = &prefix->queue[prefix->head];
        bool more;

        if (!prefix->matching) {
            prefix->alive = prefix_can_start(prefix->before, first->c)
                                ? filter_prefixes(rewrite, UINT32_MAX, 0, first->c)
                                : 0;
            if (prefix->alive == 0) {
                ok = write_queued_char(rewrite);
                continue;
            }
            prefix->matching = true;
            prefix->at = 1;
            prefix->best = -1;
        }
        if (prefix->alive != 0) {
            more = prefix->head + prefix->at < prefix->tail;
            if (!more && !ended) {
                break;
            }
            record_match(rewrite, more ? first[prefix->at].c : 0);
            prefix->alive =
                more ? filter_prefixes(rewrite, prefix->alive, prefix->at, first[prefix->at].c) : 0;
            prefix->at++;
        }
        if (prefix->alive == 0) {
            int up = prefix->best >= 0 ? check_dot_dot(prefix, ended) : 1;

            if (up < 0) {
                break;
            }
            prefix->matching = false;
            ok = up == 0 ? write_replacement(rewrite) : write_queued_char(rewrite);
        }
    }
    if (prefix->head == prefix->tail) {
        prefix->head = prefix->tail = 0;
    }
    return ok;
}

void prefix_begin_value(struct rewrite *rewrite, enum value_kind kind)
{
    rewrite->prefix.kind = kind;
    rewrite->prefix.before = 0;
    rewrite->prefix.rest = 0;
}

bool prefix_feed_char(struct rewrite *rewrite, uint32_t c, const uint8_t *raw, size_t len)
{
    struct prefix *prefix = &rewrite->prefix;
    struct unit *unit;

    if (prefix->tail == prefix->size) { /* queue is full: move its contents to the front */
        memmove(
            prefix->queue, prefix->queue + prefix->head,
            (size_t)(prefix->tail - prefix->head) * sizeof *prefix->queue);
        prefix->tail -= prefix->head;
        prefix->head = 0;
    }
    unit = &prefix->queue[prefix->tail++];
    unit->c = c;
    unit->len = (uint8_t)len;
    memcpy(unit->raw, raw, len);
    return process_queue(rewrite, false);
}

bool prefix_end_value(struct rewrite *rewrite)
{
    bool ok = process_queue(rewrite, true);

    drive_report_path(rewrite);
    rewrite->prefix.matching = false;
    return ok;
}

const uint8_t *prefix_copy_plain(
    struct rewrite *rewrite, const uint8_t *at, const uint8_t *end, uint8_t stop)
{
    struct prefix *prefix = &rewrite->prefix;
    const uint8_t *from = at;

    if (prefix->head != prefix->tail || rewrite->drive.on_path != NULL) {
        return at;
    }
    stop |= BYTE_HIGH | (prefix->rest != 0 ? BYTE_END | BYTE_SLASH : 0);
    for (; at < end && (byte_kinds[*at] & stop) == 0; at++) {
        if (prefix->interesting[*at] &&
            prefix_can_start(at > from ? at[-1] : prefix->before, *at)) {
            break;
        }
    }
    if (at == from) {
        return at;
    }
    prefix->before = at[-1];
    return rewrite_write_raw(rewrite, from, (size_t)(at - from)) ? at : NULL;
}

void prefix_init(struct rewrite *rewrite)
{
    struct prefix *prefix = &rewrite->prefix;
    int longest = 0, i, c;

    for (i = 0; i < rewrite->n_rules; i++) {
        longest = rewrite->rule[i].n > longest ? rewrite->rule[i].n : longest;
        for (c = 0; c < 256; c++) {
            /* Any non-ASCII byte may be the start of a path prefix. */
            prefix->interesting[c] |=
                c >= 0x80 || rewrite->rule[i].from[0] == fold_case(normalise_slash((uint32_t)c));
        }
    }
    prefix->size = 2 * (longest + 4); /* longest prefix, plus 4 to look ahead for "/../" */
    prefix->queue = memory_calloc((size_t)prefix->size, sizeof *prefix->queue);
}

void prefix_fini(struct rewrite *rewrite)
{
    memory_free(rewrite->prefix.queue);
}

/* The path rewriter's main loop: decodes input chunks, feeds the parser, and buffers the output. */
#include "internal.h"

#include "base/memory.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- Errors ------------------------------------------------------------------------------ */

bool rewrite_set_error(struct rewrite *rewrite, const char *format, ...)
{
    char text[BATON_ERROR_TEXT_MAX - 64];
    int64_t line = rewrite->line;
    va_list args;

    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    if (rewrite->piece != NULL) {
        line += charset_count_newlines(
            &rewrite->charset, rewrite->piece, (size_t)(rewrite->now - rewrite->piece));
    }
    rewrite->failed =
        baton_fail(rewrite->error, BATON_INVALID, "line %lld: %s", (long long)line, text);
    return false;
}

const char *rewrite_format_char(uint32_t c, char text[16])
{
    snprintf(text, 16, c > 0x20 && c < 0x7F ? "'%c'" : "U+%04X", (unsigned)c);
    return text;
}

/* ---- Output ------------------------------------------------------------------------------ */

static bool flush_output(struct rewrite *rewrite)
{
    size_t len = rewrite->n_out;

    rewrite->n_out = 0;
    if (len == 0) {
        return true;
    }
    EVP_DigestUpdate(rewrite->sha_out, rewrite->out, len);
    rewrite->count.bytes_out += (int64_t)len;
    if (!rewrite->sink(rewrite->arg, (const char *)rewrite->out, len)) {
        rewrite->failed =
            baton_fail(rewrite->error, BATON_IO, "the rewritten text can't be written");
        return false;
    }
    return true;
}

bool rewrite_write_raw(struct rewrite *rewrite, const uint8_t *bytes, size_t len)
{
    while (len > 0) {
        size_t room = OUT_MAX - rewrite->n_out, some = len < room ? len : room;

        memcpy(rewrite->out + rewrite->n_out, bytes, some);
        rewrite->n_out += some;
        bytes += some;
        len -= some;
        if (rewrite->n_out == OUT_MAX && !flush_output(rewrite)) {
            return false;
        }
    }
    return true;
}

uint32_t rewrite_decode_utf8(const char **at)
{
    uint32_t c = 0;
    int len = charset_decode(&charset_utf8, (const uint8_t *)*at, 4, &c);

    *at += len > 0 ? len : 1;
    return c;
}

static bool write_encoded_char(struct rewrite *rewrite, uint32_t c)
{
    uint8_t bytes[4];
    int len = charset_encode(&rewrite->charset, c, bytes);
    char name[16];

    if (len == 0) {
        return rewrite_set_error(
            rewrite, "the character %s of the new path is not in the file's encoding, %s",
            rewrite_format_char(c, name), rewrite->charset.name);
    }
    return rewrite_write_raw(rewrite, bytes, (size_t)len);
}

static bool write_encoded_ascii(struct rewrite *rewrite, const char *word)
{
    bool ok = true;

    for (; ok && *word != '\0'; word++) {
        ok = write_encoded_char(rewrite, (uint8_t)*word);
    }
    return ok;
}

static const char *get_xml_entity(uint32_t c)
{
    switch (c) {
    case '&':
        return "&amp;";
    case '<':
        return "&lt;";
    case '>':
        return "&gt;";
    case '"':
        return "&quot;";
    default:
        return "&apos;";
    }
}

bool rewrite_write_escaped(struct rewrite *rewrite, const char *text, enum value_kind kind)
{
    bool ok = true;

    if (kind == VALUE_CDATA && strstr(text, "]]>") != NULL) {
        return rewrite_set_error(
            rewrite, "the new path contains \"]]>\", which is not allowed in a CDATA section");
    }
    while (ok && *text != '\0') {
        uint32_t c = rewrite_decode_utf8(&text);

        if (kind == VALUE_JSON && (c == '\\' || c == '"')) {
            ok = write_encoded_char(rewrite, '\\') && write_encoded_char(rewrite, c);
        } else if (kind == VALUE_XML && strchr("&<>\"'", (int)(c < 0x80 ? c : 'x')) != NULL) {
            ok = write_encoded_ascii(rewrite, get_xml_entity(c));
        } else {
            ok = write_encoded_char(rewrite, c);
        }
    }
    return ok;
}

/* ---- Input ------------------------------------------------------------------------------- */

static bool parse_char(struct rewrite *rewrite, uint32_t c, const uint8_t *raw, size_t len)
{
    return rewrite->format == REWRITE_XML ? xml_parse_char(rewrite, c, raw, len)
                                          : json_parse_char(rewrite, c, raw, len);
}

static bool is_utf16(const struct rewrite *rewrite)
{
    return rewrite->charset.kind == CHARSET_UTF16LE || rewrite->charset.kind == CHARSET_UTF16BE;
}

static bool fail_invalid_byte(struct rewrite *rewrite, const uint8_t *at)
{
    return rewrite_set_error(
        rewrite, "the byte %02X is not in the file's encoding, %s", *at, rewrite->charset.name);
}

/* Completes the character that the previous chunk left incomplete, and parses it. */
static bool parse_split_char(struct rewrite *rewrite, const uint8_t **at, const uint8_t *end)
{
    while (rewrite->n_carry > 0 && *at < end) {
        uint32_t c = 0;
        int len;

        rewrite->carry[rewrite->n_carry++] = *(*at)++;
        len = charset_decode(&rewrite->charset, rewrite->carry, rewrite->n_carry, &c);
        if (len == CHARSET_INVALID) {
            return fail_invalid_byte(rewrite, rewrite->carry);
        }
        if (len > 0) {
            rewrite->n_carry = 0;
            if (!parse_char(rewrite, c, rewrite->carry, (size_t)len)) {
                return false;
            }
            rewrite->line += c == '\n'; /* a newline split across chunks is counted only here */
        }
    }
    return true;
}

static bool parse_chars(struct rewrite *rewrite, const uint8_t *at, const uint8_t *end)
{
    bool wide = is_utf16(rewrite), is_xml = rewrite->format == REWRITE_XML;
    int64_t base = rewrite->offset;

    rewrite->piece = at;
    while (at < end) {
        uint32_t c = 0;
        int len;

        if (!wide) {
            rewrite->now = at;
            at = is_xml ? xml_copy_plain(rewrite, at, end) : json_copy_plain(rewrite, at, end);
            if (at == NULL) {
                return false;
            }
            if (at == end) {
                break;
            }
        }
        rewrite->now = at;
        rewrite->offset = base + (at - rewrite->piece);
        len = charset_decode(&rewrite->charset, at, (size_t)(end - at), &c);
        if (len == CHARSET_INVALID) {
            return fail_invalid_byte(rewrite, at);
        }
        if (len == 0) {
            rewrite->n_carry = (size_t)(end - at);
            memcpy(rewrite->carry, at, rewrite->n_carry);
            break;
        }
        if (!parse_char(rewrite, c, at, (size_t)len)) {
            return false;
        }
        at += len;
    }
    return true;
}

static bool parse_chunk(struct rewrite *rewrite, const uint8_t *bytes, size_t len)
{
    const uint8_t *at = bytes, *end = bytes + len;
    bool ok = parse_split_char(rewrite, &at, end);
    int64_t base = rewrite->count.bytes_in;

    rewrite->offset = base + (at - bytes);
    ok = ok && parse_chars(rewrite, at, end);
    if (rewrite->piece != NULL) {
        rewrite->line += charset_count_newlines(&rewrite->charset, at, (size_t)(end - at));
    }
    rewrite->piece = NULL;
    rewrite->count.bytes_in = base + (int64_t)len;
    return ok;
}

/* ---- Start of the file ------------------------------------------------------------------- */

/* Buffers the first bytes until the format is known, then parses them. Advances `*bytes`. */
static bool parse_head(struct rewrite *rewrite, const uint8_t **bytes, size_t *len, bool ended)
{
    size_t room = HEAD_MAX - rewrite->n_head, some = *len < room ? *len : room, mark;
    uint8_t head[HEAD_MAX];
    bool more;

    memcpy(rewrite->head + rewrite->n_head, *bytes, some);
    rewrite->n_head += some;
    *bytes += some;
    *len -= some;
    if (!head_detect_format(rewrite, ended, &more)) {
        return more;
    }
    if (is_utf16(rewrite)) {
        mark = 2;
    } else {
        mark = memcmp(rewrite->head, "\xEF\xBB\xBF", 3) == 0 ? 3 : 0;
    }
    memcpy(head, rewrite->head, rewrite->n_head);
    rewrite->count.bytes_in = (int64_t)mark;
    return rewrite_write_raw(rewrite, head, mark) &&
           parse_chunk(rewrite, head + mark, rewrite->n_head - mark);
}

/* ---- Public interface -------------------------------------------------------------------- */

enum baton_err rewrite_feed(
    struct rewrite *rewrite, const char *bytes, size_t len, struct baton_error *error)
{
    const uint8_t *at = (const uint8_t *)bytes;
    bool ok = true;

    rewrite->error = error;
    if (rewrite->failed != BATON_OK) {
        return baton_fail(
            error, rewrite->failed, "the path rewrite can't continue after an earlier error");
    }
    EVP_DigestUpdate(rewrite->sha_in, bytes, len);
    if (!rewrite->decided) {
        ok = parse_head(rewrite, &at, &len, false);
    }
    if (ok && len > 0) {
        ok = parse_chunk(rewrite, at, len);
    }
    return ok ? BATON_OK : rewrite->failed;
}

enum baton_err rewrite_finish(
    struct rewrite *rewrite, struct rewrite_count *count, struct baton_error *error)
{
    const uint8_t *nothing = (const uint8_t *)"";
    size_t len = 0;
    bool ok = true;

    rewrite->error = error;
    if (rewrite->failed != BATON_OK) {
        return baton_fail(
            error, rewrite->failed, "the path rewrite can't continue after an earlier error");
    }
    if (!rewrite->decided) {
        ok = parse_head(rewrite, &nothing, &len, true);
    }
    if (ok && rewrite->n_carry > 0) {
        ok = rewrite_set_error(rewrite, "unexpected end of file inside a character");
    }
    ok = ok &&
         (rewrite->format == REWRITE_XML ? xml_check_complete(rewrite)
                                         : json_check_complete(rewrite)) &&
         flush_output(rewrite);
    if (!ok) {
        return rewrite->failed;
    }
    sha256_finish(rewrite->sha_in, rewrite->count.sha256_in);
    sha256_finish(rewrite->sha_out, rewrite->count.sha256_out);
    rewrite->failed = BATON_INVALID; /* reject any further input */
    *count = rewrite->count;
    return BATON_OK;
}

/* ---- Setup and cleanup ------------------------------------------------------------------- */

bool rewrite_is_printable(const char *text)
{
    size_t left = strlen(text);
    uint32_t c;
    int len;

    for (; left > 0; text += len, left -= (size_t)len) {
        len = charset_decode(&charset_utf8, (const uint8_t *)text, left, &c);
        if (len <= 0 || c < 0x20) {
            return false;
        }
    }
    return true;
}

/* Returns the length of a path without its trailing slashes. */
static size_t trimmed_length(const char *text)
{
    size_t len = strlen(text);

    while (len > 0 && (text[len - 1] == '/' || text[len - 1] == '\\')) {
        len--;
    }
    return len;
}

static void set_rule_path(struct rule *rule, const char *path)
{
    const char *at = path, *end = path + trimmed_length(path);

    rule->exact = path[0] == '/' && path[1] != '/'; /* "//server/share" is a UNC path */
    while (at < end) {
        uint32_t c = rewrite_decode_utf8(&at);

        if (c == '\\') {
            c = '/';
        } else if (!rule->exact) {
            c = fold_case(c);
        }
        rule->from[rule->n++] = c;
    }
}

/* Makes the rewrite idempotent. For a rule from "/srv" to "/srv/mail", adds a rule that leaves
 * "/srv/mail" unchanged. A rule from a path to itself replaces nothing. */
static void add_identity_rule(struct rewrite *rewrite, struct rule *rule, const char *to)
{
    struct rule *same = &rewrite->rule[rewrite->n_rules];
    bool begins;

    set_rule_path(same, to);
    begins = same->n >= rule->n &&
             memcmp(same->from, rule->from, (size_t)rule->n * sizeof rule->from[0]) == 0;
    if (begins && same->n == rule->n) {
        memory_free(rule->to);
        rule->to = NULL;
        same->n = 0;
    } else if (begins && same->from[rule->n] == '/') {
        rewrite->n_rules++;
    } else {
        same->n = 0;
    }
}

static enum baton_err add_rule(
    struct rewrite *rewrite, const struct rewrite_rule *from, struct baton_error *error)
{
    struct rule *rule = &rewrite->rule[rewrite->n_rules];
    bool forward, back;

    if (from->from == NULL || from->to == NULL || !rewrite_is_printable(from->from) ||
        !rewrite_is_printable(from->to)) {
        return baton_fail(error, BATON_INVALID, "a path to rewrite is not valid UTF-8");
    }
    if (trimmed_length(from->from) == 0 || trimmed_length(from->to) == 0) {
        return baton_fail(
            error, BATON_INVALID, "a path to rewrite is empty: \"%.200s\" to \"%.200s\"",
            from->from, from->to);
    }
    if (strlen(from->from) >= RULE_CHARS_MAX || strlen(from->to) >= RULE_CHARS_MAX) {
        return baton_fail(error, BATON_LIMIT, "a path to rewrite is too long");
    }
    set_rule_path(rule, from->from);
    rule->to = memory_calloc(1, strlen(from->to) + 1);
    memcpy(rule->to, from->to, trimmed_length(from->to));
    forward = strchr(from->to, '/') != NULL;
    back = strchr(from->to, '\\') != NULL;
    rule->slash = 0;
    if (forward != back) {
        rule->slash = forward ? '/' : '\\';
    }
    rewrite->n_rules++;
    add_identity_rule(rewrite, rule, from->to);
    return BATON_OK;
}

enum baton_err rewrite_new(
    const struct rewrite_rule *rules, int n_rules, enum rewrite_format format,
    rewrite_sink_fn *sink, void *arg, struct rewrite **out, struct baton_error *error)
{
    struct rewrite *rewrite;
    enum baton_err err = BATON_OK;
    int i;

    if (n_rules < 0 || n_rules > RULES_MAX) {
        return baton_fail(error, BATON_LIMIT, "more than %d paths to rewrite", RULES_MAX);
    }
    rewrite = memory_calloc(1, sizeof *rewrite);
    rewrite->rule = memory_calloc(2 * (size_t)n_rules + 1, sizeof *rewrite->rule);
    rewrite->format = format;
    rewrite->sink = sink;
    rewrite->arg = arg;
    rewrite->line = 1;
    rewrite->sha_in = sha256_new();
    rewrite->sha_out = sha256_new();
    if (rewrite->sha_in == NULL || rewrite->sha_out == NULL) {
        err = baton_fail(error, BATON_IO, "OpenSSL has no SHA-256");
    }
    for (i = 0; i < n_rules && err == BATON_OK; i++) {
        err = add_rule(rewrite, &rules[i], error);
    }
    if (err != BATON_OK) {
        rewrite_free(rewrite);
        return err;
    }
    prefix_init(rewrite);
    *out = rewrite;
    return BATON_OK;
}

void rewrite_free(struct rewrite *rewrite)
{
    int i;

    if (rewrite == NULL) {
        return;
    }
    for (i = 0; i < rewrite->n_rules; i++) {
        memory_free(rewrite->rule[i].to);
    }
    memory_free(rewrite->rule);
    EVP_MD_CTX_free(rewrite->sha_in);
    EVP_MD_CTX_free(rewrite->sha_out);
    prefix_fini(rewrite);
    memory_free(rewrite);
}

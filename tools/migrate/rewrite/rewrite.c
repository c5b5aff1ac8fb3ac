/* Replaces path prefixes in the values of a document. */
#include "base/text.h"
#include "document.h"

#include <locale.h>
#include <openssl/sha.h>
#include <stdlib.h>
#include <string.h>
#include <wctype.h>

struct rule {
    wchar_t *from, *to; /* without trailing slashes */
    wchar_t slash;      /* the only kind that `to` has; 0: it has both or none */
};

struct rewrite {
    struct rule *rule;
    int n_rules;
    enum rewrite_format format;
    locale_t unicode;
    rewrite_path_fn *on_path;
    void *arg;
    bool linux_paths;
};

struct edit { /* one run over a document */
    const struct rewrite *rewrite;
    FILE *out;
    const char *copied; /* the old text before this point is in `out` */
    int64_t replaced;
    struct baton_error *error;
};

/* ---- Paths ------------------------------------------------------------------------------- */

static bool is_slash(wchar_t c)
{
    return c == '/' || c == '\\';
}

/* A blank does not end a path, because names may contain blanks. */
static bool ends_path(wchar_t c)
{
    return c < ' ' || wcschr(L"\"'<>|?*:;,)]}", c) != NULL;
}

static bool can_begin_path(const wchar_t *text, size_t at)
{
    wchar_t before = at > 0 ? text[at - 1] : ' ';

    if (before >= 0x80 || iswalnum((wint_t)before) ||
        (before != '\0' && wcschr(L"_-./\\", before) != NULL)) {
        return false;
    }
    return before != ':' || !is_slash(text[at]); /* as in "host:/path" */
}

/* Returns true if `path` is `prefix` or lies below it. Only a Linux prefix is case-sensitive. */
static bool has_prefix(const struct rewrite *rewrite, const wchar_t *path, const wchar_t *prefix)
{
    bool ignores_case = prefix[0] != '/' || prefix[1] == '/';

    for (; *prefix != '\0'; path++, prefix++) {
        bool is_alike = ignores_case && towupper_l((wint_t)*path, rewrite->unicode) ==
                                            towupper_l((wint_t)*prefix, rewrite->unicode);

        if (*path != *prefix && !is_alike && !(is_slash(*path) && is_slash(*prefix))) {
            return false;
        }
    }
    return is_slash(*path) || ends_path(*path);
}

/* Returns true if `path` has a new prefix that lies below the old one; it must not grow again. */
static bool is_rewritten(
    const struct rewrite *rewrite, const wchar_t *path, const struct rule *rule)
{
    return wcslen(rule->to) >= wcslen(rule->from) && has_prefix(rewrite, path, rule->to);
}

/* Returns the rule with the longest prefix of `path`, or NULL. A following "/.." leaves it. */
static const struct rule *find_rule(const struct rewrite *rewrite, const wchar_t *path)
{
    const struct rule *best = NULL;

    for (const struct rule *rule = rewrite->rule; rule < rewrite->rule + rewrite->n_rules; rule++) {
        if (has_prefix(rewrite, path, rule->from) &&
            (best == NULL || wcslen(rule->from) > wcslen(best->from))) {
            best = rule;
        }
    }
    if (best == NULL) {
        return NULL;
    }
    path += wcslen(is_rewritten(rewrite, path, best) ? best->to : best->from);
    return has_prefix(rewrite, path, L"/..") ? NULL : best;
}

static bool has_drive(const wchar_t *path)
{
    return *path < 0x80 && iswalpha((wint_t)*path) && path[1] == ':' && is_slash(path[2]);
}

/* Reports the absolute path that begins at `text[at]`, if one does. It ends at a list separator,
 * at the next drive, or at a character that Windows forbids in names. A Linux path must begin its
 * value, because "in/out" and "https://…" contain slashes too. */
static void report_path(const struct rewrite *rewrite, const wchar_t *text, size_t at)
{
    const wchar_t *path = text + at;
    size_t len = rewrite->linux_paths ? 1 : 3;
    char utf8[REWRITE_PATH_MAX] = "";
    FILE *out;

    if (rewrite->linux_paths ? at > 0 || *path != '/' : !has_drive(path)) {
        return;
    }
    while (path[len] >= ' ' && wcschr(L"\"<>|?*:;,", path[len]) == NULL &&
           !(has_drive(path + len) && can_begin_path(path, len))) {
        len++;
    }
    while (path[len - 1] == ' ') {
        len--;
    }
    out = fmemopen(utf8, sizeof utf8 - 1, "w");
    for (size_t i = 0; i < len; i++) {
        token_write_char(TOKEN_CDATA, path[i], out);
    }
    fclose(out);
    text_repair_utf8(utf8);
    if (len > 1) {
        rewrite->on_path(rewrite->arg, utf8);
    }
}

/* ---- Values ------------------------------------------------------------------------------ */

/* Replaces the text from `begin` to `end` in a value by the characters `to`. */
static void replace(
    struct edit *edit, enum token_kind kind, const char *begin, const char *end, const wchar_t *to)
{
    if (kind == TOKEN_CDATA && wcsstr(to, L"]]>") != NULL) {
        baton_set_error(
            edit->error, BATON_INVALID,
            "the new path contains \"]]>\", which is not allowed in a CDATA section");
    } else if (ftell(edit->out) > 2 * REWRITE_BYTES_MAX) {
        baton_set_error(edit->error, BATON_LIMIT, "the new paths make the file too large");
    }
    fwrite(edit->copied, 1, (size_t)(begin - edit->copied), edit->out);
    for (; *to != '\0' && edit->error->code == BATON_OK; to++) {
        token_write_char(kind, *to, edit->out);
    }
    edit->copied = end;
}

/* Replaces the paths in a value. All other characters keep their spelling. */
static void rewrite_value(struct edit *edit, const struct token *value)
{
    const struct rewrite *rewrite = edit->rewrite;
    size_t size = (size_t)(value->end - value->begin) + 1, len = 0;
    wchar_t *text = calloc(size, sizeof *text), slash[2] = {0};
    const char **source = calloc(size, sizeof *source); /* where each character is written */

    for (source[0] = value->begin; source[len] < value->end; len++) {
        source[len + 1] = source[len];
        text[len] = token_read_char(value->kind, &source[len + 1]);
    }
    for (size_t at = 0; at < len; at++) {
        const struct rule *rule = can_begin_path(text, at) ? find_rule(rewrite, text + at) : NULL;

        if (rule == NULL && rewrite->on_path != NULL && can_begin_path(text, at)) {
            report_path(rewrite, text, at);
        }
        if (ends_path(text[at])) {
            slash[0] = 0;
        }
        if (rule != NULL && !is_rewritten(rewrite, text + at, rule)) {
            replace(edit, value->kind, source[at], source[at + wcslen(rule->from)], rule->to);
            at += wcslen(rule->from) - 1;
            slash[0] = rule->slash;
            edit->replaced++;
        } else if (slash[0] != 0 && is_slash(text[at]) && text[at] != slash[0]) {
            replace(edit, value->kind, source[at], source[at + 1], slash);
        }
    }
    free(source);
    free(text);
}

/* Replaces the paths in the document's text, and returns their number. */
static int64_t rewrite_document(
    const struct rewrite *rewrite, struct document *document, struct baton_error *error)
{
    char *text;
    size_t len;
    struct edit edit = {rewrite, open_memstream(&text, &len), document->text, 0, error};
    struct token token, value;

    for (const char *at = document->text; token_next(document, &at, &token);) {
        if (token.kind == TOKEN_TAG) {
            for (const char *in = token.begin; token_next_attribute(&token, &in, &value);) {
                rewrite_value(&edit, &value);
            }
        } else if (token.kind != TOKEN_END_TAG && token.kind != TOKEN_COMMENT) {
            rewrite_value(&edit, &token);
        }
    }
    fputs(edit.copied, edit.out);
    fclose(edit.out);
    free(document->text);
    document->text = text;
    return edit.replaced;
}

/* ---- Public interface -------------------------------------------------------------------- */

static void format_hash(const char *bytes, size_t len, char hex[65])
{
    unsigned char digest[SHA256_DIGEST_LENGTH];

    SHA256((const unsigned char *)bytes, len, digest);
    for (size_t i = 0; i < sizeof digest; i++) {
        snprintf(hex + 2 * i, 3, "%02x", digest[i]);
    }
}

enum baton_err rewrite_run(
    const struct rewrite *rewrite, const char *bytes, size_t len, struct rewritten *out,
    struct baton_error *error)
{
    struct document document;

    *out = (struct rewritten){0};
    *error = (struct baton_error){0};
    if (document_read(&document, bytes, len, rewrite->format, error) == BATON_OK) {
        out->replaced = rewrite_document(rewrite, &document, error);
    }
    if (error->code == BATON_OK &&
        document_write(&document, &out->bytes, &out->len, error) == BATON_OK) {
        format_hash(bytes, len, out->sha256_in);
        format_hash(out->bytes, out->len, out->sha256_out);
    }
    free(document.text);
    return error->code;
}

/* Decodes a path, without its trailing slashes. Returns NULL if it is empty or not printable. */
static wchar_t *parse_path(const char *utf8)
{
    size_t len = 0;
    wchar_t *path;

    if (!document_is_printable(utf8) || utf8[strspn(utf8, "/\\")] == '\0') {
        return NULL;
    }
    path = calloc(strlen(utf8) + 1, sizeof *path);
    while (*utf8 != '\0') {
        path[len++] = token_read_char(TOKEN_CDATA, &utf8);
    }
    while (is_slash(path[len - 1])) {
        path[--len] = '\0';
    }
    return path;
}

enum baton_err rewrite_new(
    const struct rewrite_rule *rules, int n_rules, enum rewrite_format format, struct rewrite **out,
    struct baton_error *error)
{
    struct rewrite *rewrite = calloc(1, sizeof *rewrite);

    rewrite->format = format;
    rewrite->rule = calloc((size_t)n_rules + 1, sizeof *rewrite->rule);
    rewrite->unicode = newlocale(LC_CTYPE_MASK, "C.UTF-8", (locale_t)0);
    if (rewrite->unicode == (locale_t)0) {
        rewrite->unicode = newlocale(LC_CTYPE_MASK, "C", (locale_t)0);
    }
    for (int i = 0; i < n_rules; i++) {
        struct rule *rule = &rewrite->rule[rewrite->n_rules++];
        bool has_slash = strchr(rules[i].to, '/') != NULL;
        bool has_backslash = strchr(rules[i].to, '\\') != NULL;

        *rule = (struct rule){parse_path(rules[i].from), parse_path(rules[i].to), 0};
        if (rule->from == NULL || rule->to == NULL) {
            rewrite_free(rewrite);
            return baton_fail(
                error, BATON_INVALID, "a path to rewrite is empty or not valid UTF-8");
        }
        if (has_slash != has_backslash) {
            rule->slash = has_slash ? '/' : '\\';
        }
    }
    *out = rewrite;
    return BATON_OK;
}

void rewrite_watch_unmatched(
    struct rewrite *rewrite, bool linux_paths, rewrite_path_fn *on_path, void *arg)
{
    rewrite->linux_paths = linux_paths;
    rewrite->on_path = on_path;
    rewrite->arg = arg;
}

void rewrite_free(struct rewrite *rewrite)
{
    if (rewrite == NULL) {
        return;
    }
    for (int i = 0; i < rewrite->n_rules; i++) {
        free(rewrite->rule[i].from);
        free(rewrite->rule[i].to);
    }
    freelocale(rewrite->unicode);
    free(rewrite->rule);
    free(rewrite);
}

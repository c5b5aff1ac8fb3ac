/* Reads and edits three settings of failoverConfig.xml, found by local name at any depth. The
 * rewriter, run without rules, checks that the file is well-formed and reports element offsets. */
#include "internal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SETTINGS       3
#define NAME_MAX_BYTES 256
#define ROOT_MAX_BYTES 200 /* maximum length of the XML root element's name */

static const char *const names[SETTINGS] = {
    "SharedSystemFilesPath", "FailoverIPAddress", "IsEnabled"};

struct place {           /* location of a setting in the file */
    bool present, plain; /* the XML element exists; it contains only text */
    int line;
    int64_t content, slash, end; /* file offsets of its text, of "/>" (or -1), of its end tag */
    char name[NAME_MAX_BYTES];   /* element name with namespace prefix */
};

struct scan {
    struct rewrite *rewrite;
    const char *text;
    size_t len;
    struct place place[SETTINGS];
    int depth;
    int inside[DEPTH_MAX + 1]; /* per XML nesting depth: index of the open setting, or -1 */
    char root[NAME_MAX_BYTES];
    int64_t root_slash, root_end, root_content;
    int duplicate; /* index of a duplicate setting, or -1 */
    int duplicate_line;
};

/* ---- Locating the settings --------------------------------------------------------------- */

static int get_line_number(const struct scan *scan, int64_t at)
{
    return 1 + (int)charset_count_newlines(
                   &scan->rewrite->charset, (const uint8_t *)scan->text, (size_t)at);
}

static int find_setting(const char *name)
{
    const char *colon = strchr(name, ':');
    int i;

    for (i = 0; i < SETTINGS; i++) {
        if (strcmp(names[i], colon != NULL ? colon + 1 : name) == 0) {
            return i;
        }
    }
    return -1;
}

/* Records that the XML setting being parsed contains a child element, a comment or CDATA. */
static void on_markup(void *arg)
{
    struct scan *scan = arg;
    int around = scan->depth > 0 ? scan->inside[scan->depth] : -1;

    if (around >= 0) {
        scan->place[around].plain = false;
    }
}

static void on_element_open(void *arg, const char *name, int64_t content, int64_t slash)
{
    struct scan *scan = arg;
    int which = find_setting(name);

    on_markup(scan);
    if (scan->depth == 0) {
        snprintf(scan->root, sizeof scan->root, "%s", name);
        scan->root_slash = slash;
        scan->root_content = content;
    }
    scan->inside[++scan->depth] = which;
    if (which < 0) {
        return;
    }
    if (scan->place[which].present) {
        scan->duplicate = which;
        scan->duplicate_line = get_line_number(scan, content);
        return;
    }
    scan->place[which] = (struct place){.present = true,
                                        .plain = true,
                                        .line = get_line_number(scan, content),
                                        .content = content,
                                        .slash = slash};
    snprintf(scan->place[which].name, sizeof scan->place[which].name, "%s", name);
}

static void on_element_close(void *arg, int64_t at)
{
    struct scan *scan = arg;
    int which = scan->inside[scan->depth--];

    if (which >= 0) {
        scan->place[which].end = at;
    }
    if (scan->depth == 0) {
        scan->root_end = at;
    }
}

static bool discard_output(void *arg, const char *bytes, size_t len)
{
    (void)arg;
    (void)bytes;
    (void)len;
    return true;
}

/* Locates the settings in the file. The caller frees scan->rewrite, also after an error. */
static enum baton_err locate_settings(struct scan *scan, struct baton_error *error)
{
    struct xml_watch watch = {on_element_open, on_element_close, on_markup, scan};
    struct rewrite_count count;
    enum baton_err err =
        rewrite_new(NULL, 0, REWRITE_XML, discard_output, NULL, &scan->rewrite, error);
    int i;

    scan->duplicate = -1;
    if (err == BATON_OK) {
        scan->rewrite->xml.watch = &watch;
        err = rewrite_feed(scan->rewrite, scan->text, scan->len, error);
    }
    if (err == BATON_OK) {
        err = rewrite_finish(scan->rewrite, &count, error);
    }
    if (err == BATON_OK && scan->duplicate >= 0) {
        err = baton_fail(
            error, BATON_INVALID, "line %d: <%s> appears twice, also in line %d",
            scan->duplicate_line, names[scan->duplicate], scan->place[scan->duplicate].line);
    }
    for (i = 0; err == BATON_OK && i < SETTINGS; i++) {
        if (scan->place[i].present && !scan->place[i].plain) {
            err = baton_fail(
                error, BATON_INVALID, "line %d: <%s> must contain only text", scan->place[i].line,
                names[i]);
        }
    }
    return err;
}

/* ---- Reading the settings ---------------------------------------------------------------- */

/* Returns an element's text as UTF-8, trimmed and with references decoded. The caller frees it. */
static char *get_element_text(const struct scan *scan, const struct place *place)
{
    size_t len = place->slash >= 0 ? 0 : (size_t)(place->end - place->content), at = 0, n = 0, i;
    const uint8_t *from = (const uint8_t *)scan->text + place->content;
    char *plain = malloc(2 * len + 5), *out = plain;
    uint32_t c;
    int used;

    while (at < len &&
           (used = charset_decode(&scan->rewrite->charset, from + at, len - at, &c)) > 0) {
        at += (size_t)used;
        n += (size_t)charset_encode(&charset_utf8, c, (uint8_t *)plain + n);
    }
    plain[n] = '\0';
    for (i = 0, at = 0; i < n; at++) {
        if (plain[i] == '&') {
            size_t end = i + strcspn(plain + i, ";");

            plain[end] = '\0';
            c = xml_decode_reference(plain + i + 1);
            i = end + 1;
            at += (size_t)charset_encode(&charset_utf8, c, (uint8_t *)out + at) - 1;
        } else {
            out[at] = plain[i++];
        }
    }
    while (at > 0 && is_blank((uint8_t)out[at - 1])) {
        at--;
    }
    out[at] = '\0';
    i = strspn(out, " \t\r\n");
    memmove(out, out + i, at - i + 1);
    return out;
}

static int parse_boolean(const char *text)
{
    if (strcasecmp(text, "true") == 0) {
        return 1;
    }
    return strcasecmp(text, "false") == 0 ? 0 : -1;
}

static enum baton_err extract_settings(
    const struct scan *scan, struct failover_settings *out, struct baton_error *error)
{
    char *value[SETTINGS];
    enum baton_err err = BATON_OK;
    int i;

    for (i = 0; i < SETTINGS; i++) {
        value[i] = scan->place[i].present ? get_element_text(scan, &scan->place[i]) : NULL;
    }
    out->shared_system_files_path = value[0];
    out->failover_ip_address = value[1];
    out->is_enabled = value[2] != NULL ? parse_boolean(value[2]) : -1;
    if (value[2] != NULL && value[2][0] != '\0' && out->is_enabled < 0) {
        err = baton_fail(
            error, BATON_INVALID, "line %d: <IsEnabled> is \"%.40s\", and neither True nor False",
            scan->place[2].line, value[2]);
    }
    free(value[2]);
    return err;
}

enum baton_err failover_config_read(
    const char *text, size_t len, struct failover_settings *out, struct baton_error *error)
{
    struct scan *scan = calloc(1, sizeof *scan);
    enum baton_err err;

    *out = (struct failover_settings){.is_enabled = -1};
    scan->text = text;
    scan->len = len;
    err = locate_settings(scan, error);
    if (err == BATON_OK) {
        err = extract_settings(scan, out, error);
    }
    if (err != BATON_OK) {
        failover_config_fini(out);
    }
    rewrite_free(scan->rewrite);
    free(scan);
    return err;
}

void failover_config_fini(struct failover_settings *settings)
{
    free(settings->shared_system_files_path);
    free(settings->failover_ip_address);
    *settings = (struct failover_settings){.is_enabled = -1};
}

/* ---- Changing the settings --------------------------------------------------------------- */

struct byte_buffer {
    char *bytes;
    size_t len;
};

static void append_bytes(struct byte_buffer *all, const void *bytes, size_t len)
{
    all->bytes = realloc(all->bytes, all->len + len + 1);
    memcpy(all->bytes + all->len, bytes, len);
    all->len += len;
    all->bytes[all->len] = '\0';
}

/* Appends ASCII markup, or an escaped `value`, in the file's encoding. Returns false if the
 * encoding lacks one of the characters. */
static bool append_encoded(struct scan *scan, struct byte_buffer *all, const char *text, bool value)
{
    uint8_t bytes[4];

    while (*text != '\0') {
        uint32_t c = rewrite_decode_utf8(&text);
        bool needs_escape = c == '&' || c == '<';
        int len;

        if (value && needs_escape) {
            append_encoded(scan, all, c == '&' ? "&amp;" : "&lt;", false);
            continue;
        }
        len = charset_encode(&scan->rewrite->charset, c, bytes);
        if (len == 0) {
            return false;
        }
        append_bytes(all, bytes, (size_t)len);
    }
    return true;
}

static void copy_input(struct scan *scan, struct byte_buffer *all, int64_t *from, int64_t to)
{
    append_bytes(all, scan->text + *from, (size_t)(to - *from));
    *from = to;
}

static bool setting_equals_value(const struct scan *scan, int which, const char *wanted)
{
    char *now = get_element_text(scan, &scan->place[which]);
    bool same = which == 2 ? parse_boolean(now) == parse_boolean(wanted) : strcmp(now, wanted) == 0;

    free(now);
    return same;
}

static bool replace_setting(
    struct scan *scan, struct byte_buffer *all, int64_t *from, int which, const char *to)
{
    const struct place *place = &scan->place[which];

    if (setting_equals_value(scan, which, to)) {
        return true;
    }
    if (place->slash < 0) {
        copy_input(scan, all, from, place->content);
        *from = place->end;
        return append_encoded(scan, all, to, true);
    }
    copy_input(scan, all, from, place->slash);
    *from = place->content;
    return append_encoded(scan, all, ">", false) && append_encoded(scan, all, to, true) &&
           append_encoded(scan, all, "</", false) &&
           append_encoded(scan, all, place->name, false) && append_encoded(scan, all, ">", false);
}

/* Returns the line ending of the file's first line. */
static const char *detect_line_ending(const struct scan *scan)
{
    size_t i;
    char before = 0;

    for (i = 0; i < scan->len; i++) {
        if (scan->text[i] == '\n') {
            return before == '\r' ? "\r\n" : "\n";
        }
        if (scan->text[i] != '\0') { /* skip the zero bytes of UTF-16 */
            before = scan->text[i];
        }
    }
    return "\n";
}

static bool add_missing_settings(
    struct scan *scan, struct byte_buffer *all, int64_t *from, const char *const wanted[SETTINGS])
{
    const char *colon = strchr(scan->root, ':'), *end = detect_line_ending(scan);
    char tag[NAME_MAX_BYTES * 2];
    bool empty = scan->root_slash >= 0, any = false, ok;
    int i;

    for (i = 0; i < SETTINGS; i++) {
        any = any || (wanted[i] != NULL && !scan->place[i].present);
    }
    if (!any) {
        return true;
    }
    copy_input(scan, all, from, empty ? scan->root_slash : scan->root_end);
    ok = !empty || (append_encoded(scan, all, ">", false) && append_encoded(scan, all, end, false));
    for (i = 0; i < SETTINGS && ok; i++) {
        if (wanted[i] == NULL || scan->place[i].present) {
            continue;
        }
        snprintf(
            tag, sizeof tag, "%.*s%s", colon != NULL ? (int)(colon + 1 - scan->root) : 0,
            scan->root, names[i]);
        ok = append_encoded(scan, all, "  <", false) && append_encoded(scan, all, tag, false) &&
             append_encoded(scan, all, ">", false) && append_encoded(scan, all, wanted[i], true) &&
             append_encoded(scan, all, "</", false) && append_encoded(scan, all, tag, false) &&
             append_encoded(scan, all, ">", false) && append_encoded(scan, all, end, false);
    }
    if (ok && empty) {
        ok = append_encoded(scan, all, "</", false) &&
             append_encoded(scan, all, scan->root, false) && append_encoded(scan, all, ">", false);
        *from = scan->root_content;
    }
    return ok;
}

/* Builds the new file: replaces the settings in file order, then adds the missing ones. */
static bool write_settings(
    struct scan *scan, struct byte_buffer *all, const char *const wanted[SETTINGS])
{
    bool done[SETTINGS] = {false}, ok = true;
    int64_t from = 0;
    int turn, i;

    for (turn = 0; turn < SETTINGS && ok; turn++) {
        int first = -1;

        for (i = 0; i < SETTINGS; i++) {
            if (scan->place[i].present && !done[i] &&
                (first < 0 || scan->place[i].content < scan->place[first].content)) {
                first = i;
            }
        }
        if (first >= 0) {
            done[first] = true;
            ok = wanted[first] == NULL || replace_setting(scan, all, &from, first, wanted[first]);
        }
    }
    ok = ok && add_missing_settings(scan, all, &from, wanted);
    copy_input(scan, all, &from, (int64_t)scan->len);
    return ok;
}

/* Rejects values with invalid UTF-8 or control characters, which would corrupt the file. */
static enum baton_err check_printable(const char *const wanted[SETTINGS], struct baton_error *error)
{
    for (int i = 0; i < SETTINGS; i++) {
        if (wanted[i] != NULL && !rewrite_is_printable(wanted[i])) {
            return baton_fail(
                error, BATON_INVALID, "<%s> can't be set: the value is not valid UTF-8", names[i]);
        }
    }
    return BATON_OK;
}

static const char new_file[] =
    "<?xml version=\"1.0\" encoding=\"utf-8\"?>\n<FailoverConfig>\n</FailoverConfig>\n";

enum baton_err failover_config_edit(
    const char *text, size_t len, const struct failover_settings *settings, char **out,
    size_t *out_len, struct baton_error *error)
{
    const char *enabled = settings->is_enabled > 0 ? "True" : "False";
    const char *const wanted[SETTINGS] = {
        settings->shared_system_files_path, settings->failover_ip_address,
        settings->is_enabled < 0 ? NULL : enabled};
    struct scan *scan = calloc(1, sizeof *scan);
    struct failover_settings now = {.is_enabled = -1};
    struct byte_buffer edited = {0};
    enum baton_err err = check_printable(wanted, error);

    scan->text = len > 0 ? text : new_file;
    scan->len = len > 0 ? len : sizeof new_file - 1;
    if (err == BATON_OK) {
        err = locate_settings(scan, error);
    }
    if (err == BATON_OK) {
        err = extract_settings(scan, &now, error);
        failover_config_fini(&now);
    }
    if (err == BATON_OK && (find_setting(scan->root) >= 0 || strlen(scan->root) > ROOT_MAX_BYTES)) {
        err = baton_fail(
            error, BATON_INVALID, "the root element <%.60s> can't hold the failover settings",
            scan->root);
    }
    if (err == BATON_OK && !write_settings(scan, &edited, wanted)) {
        err = baton_fail(
            error, BATON_INVALID, "the new value can't be written in the file's encoding, %s",
            scan->rewrite->charset.name);
    }
    rewrite_free(scan->rewrite);
    free(scan);
    if (err != BATON_OK) {
        free(edited.bytes);
        return err;
    }
    *out = edited.bytes;
    *out_len = edited.len;
    return BATON_OK;
}

/* Reads and edits three settings of failoverConfig.xml, found by local name at any depth. */
#include "base/text.h"
#include "document.h"

#include <stdlib.h>
#include <string.h>

#define BLANKS     " \t\r\n"
#define IS_ENABLED "IsEnabled"

static const char new_file[] =
    "<?xml version=\"1.0\" encoding=\"utf-8\"?>\n<FailoverConfig>\n</FailoverConfig>\n";

struct element {
    const char *name; /* in its start tag; NULL if the element is missing */
    int name_len;
    int prefix_len;          /* of the namespace prefix, with its colon */
    bool is_empty;           /* written as <name/> */
    const char *begin, *end; /* of the content, or of the "/>" of an empty element */
};

static struct element parse_tag(const struct token *tag)
{
    struct element element = {.name = tag->begin + 1, .is_empty = tag->end[-2] == '/'};
    const char *colon;

    element.name_len = (int)strcspn(element.name, BLANKS "/>");
    colon = memchr(element.name, ':', (size_t)element.name_len);
    element.prefix_len = colon != NULL ? (int)(colon + 1 - element.name) : 0;
    element.begin = element.is_empty ? tag->end - 2 : tag->end;
    element.end = element.is_empty ? tag->end : strchr(tag->end, '<');
    return element;
}

static bool has_name(const struct element *element, const char *name)
{
    return (size_t)(element->name_len - element->prefix_len) == strlen(name) &&
           memcmp(element->name + element->prefix_len, name, strlen(name)) == 0;
}

static struct element find_root(const struct document *document)
{
    struct element root = {0};
    struct token token;

    for (const char *at = document->text; token_next(document, &at, &token);) {
        if (token.kind == TOKEN_TAG && root.name == NULL) {
            root = parse_tag(&token);
        } else if (token.kind == TOKEN_END_TAG) {
            root.end = token.begin;
        }
    }
    return root;
}

/* Returns the element of a setting. Sets `error` if it appears twice, or contains markup. */
static struct element find_setting(
    const struct document *document, const char *name, struct baton_error *error)
{
    struct element found = {0}, element;
    struct token token;

    for (const char *at = document->text; token_next(document, &at, &token);) {
        element = token.kind == TOKEN_TAG ? parse_tag(&token) : (struct element){0};
        if (has_name(&element, name) && found.name != NULL) {
            baton_set_error(
                error, BATON_INVALID, "line %d: <%s> appears twice, also in line %d",
                document_find_line(document, element.name), name,
                document_find_line(document, found.name));
            return found;
        }
        found = has_name(&element, name) ? element : found;
    }
    if (found.name != NULL && !found.is_empty && found.end[1] != '/') {
        baton_set_error(
            error, BATON_INVALID, "line %d: <%s> must contain only text",
            document_find_line(document, found.name), name);
    }
    return found;
}

/* ---- Reading the settings ---------------------------------------------------------------- */

/* Returns an element's text, trimmed and with references decoded; or NULL. The caller frees it. */
static char *read_text(struct element element)
{
    char *text;
    size_t len;
    FILE *out;

    if (element.name == NULL) {
        return NULL;
    }
    out = open_memstream(&text, &len);
    for (const char *at = element.begin; !element.is_empty && at < element.end;) {
        token_write_char(TOKEN_CDATA, token_read_char(TOKEN_TEXT, &at), out);
    }
    fclose(out);
    while (len > 0 && strchr(BLANKS, text[len - 1]) != NULL) {
        text[--len] = '\0';
    }
    text_copy(text, len + 1, text + strspn(text, BLANKS));
    return text;
}

static int read_is_enabled(const struct document *document, struct baton_error *error)
{
    struct element element = find_setting(document, IS_ENABLED, error);
    char *text = read_text(element);
    int is_enabled = text != NULL && text[0] != '\0' ? strcasecmp(text, "true") == 0 : -1;

    if (is_enabled == 0 && strcasecmp(text, "false") != 0 && error->code == BATON_OK) {
        baton_set_error(
            error, BATON_INVALID, "line %d: <IsEnabled> is \"%.40s\", and neither True nor False",
            document_find_line(document, element.name), text);
    }
    free(text);
    return is_enabled;
}

/* The caller frees the document's text and the settings, also after an error. */
static enum baton_err read_file(
    struct document *document, const char *bytes, size_t len, struct failover_settings *out,
    struct baton_error *error)
{
    *error = (struct baton_error){0};
    *out = (struct failover_settings){.is_enabled = -1};
    if (document_read(document, bytes, len, REWRITE_XML, error) == BATON_OK) {
        out->shared_system_files_path =
            read_text(find_setting(document, "SharedSystemFilesPath", error));
        out->failover_ip_address = read_text(find_setting(document, "FailoverIPAddress", error));
        out->is_enabled = read_is_enabled(document, error);
    }
    return error->code;
}

enum baton_err failover_config_read(
    const char *text, size_t len, struct failover_settings *out, struct baton_error *error)
{
    struct document document;

    if (read_file(&document, text, len, out, error) != BATON_OK) {
        failover_config_fini(out);
    }
    free(document.text);
    return error->code;
}

void failover_config_fini(struct failover_settings *settings)
{
    free(settings->shared_system_files_path);
    free(settings->failover_ip_address);
    *settings = (struct failover_settings){.is_enabled = -1};
}

/* ---- Changing the settings --------------------------------------------------------------- */

static void replace_content(
    struct document *document, const struct element *element, const char *content)
{
    char *old = document->text;
    int before = (int)(element->begin - old);

    if (element->is_empty) {
        document->text = text_format_alloc(
            "%.*s>%s</%.*s>%s", before, old, content, element->name_len, element->name,
            element->end);
    } else {
        document->text = text_format_alloc("%.*s%s%s", before, old, content, element->end);
    }
    free(old);
}

/* Appends an element to the root, with the root's prefix and the line ending of the first line. */
static void append_setting(struct document *document, const char *name, const char *content)
{
    const char *newline = strchr(document->text, '\n');
    const char *ending = newline > document->text && newline[-1] == '\r' ? "\r\n" : "\n";
    struct element root = find_root(document);
    char *line = text_format_alloc(
        "%s  <%.*s%s>%s</%.*s%s>%s", root.is_empty ? ending : "", root.prefix_len, root.name, name,
        content, root.prefix_len, root.name, name, ending);

    root.begin = root.is_empty ? root.begin : root.end;
    replace_content(document, &root, line);
    free(line);
}

/* Changes a setting from `now` to `value`, unless `value` is NULL or the same. */
static void write_setting(
    struct document *document, const char *name, const char *now, const char *value,
    struct baton_error *error)
{
    struct element element = find_setting(document, name, error), root = find_root(document);
    char *content;
    size_t len;
    FILE *out;

    if (value == NULL || (now != NULL && strcmp(now, value) == 0)) {
        return;
    }
    if (!document_is_printable(value)) {
        baton_set_error(
            error, BATON_INVALID, "<%s> can't be set: the value is not valid UTF-8", name);
        return;
    }
    if (element.name == root.name) {
        baton_set_error(
            error, BATON_INVALID, "the root element <%s> can't hold the settings", name);
        return;
    }
    out = open_memstream(&content, &len);
    while (*value != '\0') {
        token_write_char(TOKEN_TEXT, token_read_char(TOKEN_CDATA, &value), out);
    }
    fclose(out);
    if (element.name != NULL) {
        replace_content(document, &element, content);
    } else {
        append_setting(document, name, content);
    }
    free(content);
}

enum baton_err failover_config_edit(
    const char *text, size_t len, const struct failover_settings *settings, char **out,
    size_t *out_len, struct baton_error *error)
{
    static const char *const words[] = {NULL, "False", "True"};
    struct document document;
    struct failover_settings now;

    if (len == 0) {
        text = new_file;
        len = strlen(new_file);
    }
    if (read_file(&document, text, len, &now, error) == BATON_OK) {
        write_setting(
            &document, "SharedSystemFilesPath", now.shared_system_files_path,
            settings->shared_system_files_path, error);
        write_setting(
            &document, "FailoverIPAddress", now.failover_ip_address, settings->failover_ip_address,
            error);
        write_setting(
            &document, IS_ENABLED, words[now.is_enabled + 1], words[settings->is_enabled + 1],
            error);
    }
    if (error->code == BATON_OK) {
        (void)document_write(&document, out, out_len, error);
    }
    failover_config_fini(&now);
    free(document.text);
    return error->code;
}

#include "xml_edit.h"

#include "base/text.h"

#include <libxml/entities.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define BLANKS " \t\r\n"

static bool is_comment(const char *at)
{
    return strncmp(at, "<!--", 4) == 0;
}

/* Returns the text that ends a comment, a processing instruction or CDATA; NULL for a tag. */
static const char *get_closing(const char *at)
{
    if (is_comment(at)) {
        return "-->";
    }
    if (at[1] == '?') {
        return "?>";
    }
    return strncmp(at, "<![", 3) == 0 ? "]]>" : NULL;
}

/* Returns the end of the tag, comment or other markup that begins at `at`. */
static const char *skip_markup(const char *at)
{
    const char *closing = get_closing(at);
    char quote = '\0';

    if (closing != NULL && strstr(at, closing) != NULL) {
        return strstr(at, closing) + strlen(closing);
    }
    for (; *at != '\0' && (*at != '>' || quote != '\0'); at++) {
        if (*at == quote) {
            quote = '\0';
        } else if (quote == '\0' && (*at == '"' || *at == '\'')) {
            quote = *at;
        }
    }
    return at + (*at == '>');
}

static const char *skip_element(const char *at)
{
    const char *end;
    int depth = 0;

    do {
        end = skip_markup(at);
        depth += at[1] == '/' ? -1 : at[1] != '!' && at[1] != '?' && end[-2] != '/';
        at = strchr(end, '<');
    } while (depth > 0 && at != NULL);
    return end;
}

/* Returns the span of an attribute with the blanks before it. If it is missing, the span is empty
 * and follows the last attribute. */
static struct xml_span find_attribute(const char *text, size_t begin, const char *name)
{
    const char *at = text + begin + strcspn(text + begin, BLANKS "/>"), *end = at;

    for (; strchr("/>", at[strspn(at, BLANKS)]) == NULL; at = end) {
        const char *key = at + strspn(at, BLANKS), *quote = strpbrk(key, "\"'");

        end = strchr(quote + 1, *quote) + 1;
        if (strcspn(key, BLANKS "=") == strlen(name) && strncmp(key, name, strlen(name)) == 0) {
            break;
        }
    }
    return (struct xml_span){(size_t)(at - text), (size_t)(end - text)};
}

char *xml_edit_get(const char *text, struct xml_span element, const char *name)
{
    struct xml_span span = find_attribute(text, element.begin, name);
    size_t value = span.begin + strcspn(text + span.begin, "\"'") + 1;

    return span.begin < span.end ? strndup(text + value, span.end - 1 - value) : NULL;
}

struct xml_span xml_edit_find(
    const char *text, struct xml_span within, const char *tag, const char *name, const char *value)
{
    for (const char *at = strchr(text + within.begin, '<');
         at != NULL && (size_t)(at - text) < within.end; at = strchr(skip_markup(at), '<')) {
        if (strcspn(at + 1, BLANKS "/>") == strlen(tag) && strncmp(at + 1, tag, strlen(tag)) == 0) {
            struct xml_span span = {(size_t)(at - text), (size_t)(skip_element(at) - text)};
            char *found = name != NULL ? xml_edit_get(text, span, name) : NULL;
            bool matches = name == NULL || (found != NULL && strcmp(found, value) == 0);

            free(found);
            if (matches) {
                return span;
            }
        }
    }
    return (struct xml_span){0, 0};
}

/* Takes ownership of `with`. */
static void replace_span(char **text, struct xml_span span, char *with)
{
    char *edited = text_format_alloc("%.*s%s%s", (int)span.begin, *text, with, *text + span.end);

    free(with);
    free(*text);
    *text = edited;
}

void xml_edit_set(char **text, struct xml_span element, const char *name, const char *value)
{
    struct xml_span span = find_attribute(*text, element.begin, name);
    xmlChar *escaped = xmlEncodeSpecialChars(NULL, (const xmlChar *)(value != NULL ? value : ""));
    bool is_new = span.begin == span.end;

    if (value == NULL) {
        replace_span(text, span, strdup(""));
    } else if (is_new) {
        replace_span(text, span, text_format_alloc(" %s=\"%s\"", name, (const char *)escaped));
    } else {
        span.begin += strspn(*text + span.begin, BLANKS);
        replace_span(text, span, text_format_alloc("%s=\"%s\"", name, (const char *)escaped));
    }
    xmlFree(escaped);
}

static size_t find_line(const char *text, size_t at)
{
    const char *newline = memrchr(text, '\n', at);

    return newline != NULL ? (size_t)(newline - text) + 1 : 0;
}

/* Returns the malloc'd line break and indent of the line at this offset. */
static char *copy_indent(const char *text, size_t at)
{
    const char *line = text + find_line(text, at);

    return text_format_alloc(
        "%s\n%.*s", strstr(text, "\r\n") != NULL ? "\r" : "", (int)strspn(line, " \t"), line);
}

void xml_edit_remove(char **text, struct xml_span element)
{
    size_t line = find_line(*text, element.begin),
           rest = element.end + strspn(*text + element.end, " \t\r"), len;
    char *indent = copy_indent(*text, element.begin), *comments;
    FILE *out = open_memstream(&comments, &len);

    for (const char *at = *text + element.begin; at != NULL && at < *text + element.end;
         at = strchr(skip_markup(at), '<')) {
        if (is_comment(at)) {
            fprintf(out, "%s%.*s", ftell(out) > 0 ? indent : "", (int)(skip_markup(at) - at), at);
        }
    }
    fclose(out);
    free(indent);
    if (len == 0 && line + strspn(*text + line, " \t") == element.begin && (*text)[rest] == '\n') {
        element = (struct xml_span){line, rest + 1};
    }
    replace_span(text, element, comments);
}

struct xml_span xml_edit_append(char **text, struct xml_span element, const char *xml)
{
    const char *next = *text + element.end + strspn(*text + element.end, " \t");
    size_t at = is_comment(next) ? (size_t)(skip_markup(next) - *text) : element.end;
    char *indent = copy_indent(*text, element.begin);
    struct xml_span span = {at + strlen(indent), at + strlen(indent) + strlen(xml)};

    replace_span(text, (struct xml_span){at, at}, text_format_alloc("%s%s", indent, xml));
    free(indent);
    return span;
}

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

/* Returns the last child element of `parent` that begins before the offset `limit`. */
static struct xml_span find_last_child(const char *text, struct xml_span parent, size_t limit)
{
    struct xml_span child = {0, 0};
    const char *at = strchr(skip_markup(text + parent.begin), '<');

    while (at != NULL && at < text + limit && at[1] != '/') {
        const char *end = skip_element(at);

        if (get_closing(at) == NULL) {
            child = (struct xml_span){(size_t)(at - text), (size_t)(end - text)};
        }
        at = strchr(end, '<');
    }
    return child;
}

/* Returns the malloc'd lines of `xml`, each after `indent`. */
static char *indent_lines(const char *xml, const char *indent)
{
    char *lines;
    size_t len;
    FILE *out = open_memstream(&lines, &len);

    for (const char *line = xml; *line != '\0'; line += strspn(line, "\n")) {
        int width = (int)strcspn(line, "\n");

        fprintf(out, "%s%.*s", indent, width, line);
        line += width;
    }
    fclose(out);
    return lines;
}

void xml_edit_add_child(
    char **text, struct xml_span parent, struct xml_span before, const char *xml)
{
    const char *start = *text + parent.begin, *inside = skip_markup(start), *next;
    struct xml_span last = find_last_child(*text, parent, parent.end);
    struct xml_span previous =
        before.end != 0 ? find_last_child(*text, parent, before.begin) : last;
    size_t at = previous.end != 0 ? previous.end : (size_t)(inside - *text);
    char *outer = copy_indent(*text, parent.begin), *indent, *lines;

    if (last.end != 0 && find_line(*text, last.begin) > parent.begin) {
        indent = copy_indent(*text, last.begin);
    } else {
        indent = text_format_alloc("%s  ", outer);
    }
    lines = indent_lines(xml, indent);
    next = *text + at + strspn(*text + at, " \t");
    if (inside[-2] == '/') {
        replace_span(
            text, (struct xml_span){at - 2, at},
            text_format_alloc(
                ">%s%s</%.*s>", lines, outer, (int)strcspn(start + 1, BLANKS "/"), start + 1));
    } else {
        at = is_comment(next) ? (size_t)(skip_markup(next) - *text) : at;
        replace_span(text, (struct xml_span){at, at}, strdup(lines));
    }
    free(lines);
    free(indent);
    free(outer);
}

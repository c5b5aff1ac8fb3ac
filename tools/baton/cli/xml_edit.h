/* Edits the text of a well-formed XML file, and keeps all other bytes. A DOM would lose the
 * administrator's quotes, line breaks within tags, and entities. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

/* Byte offsets of an element. `end` is 0 if there is no such element. An edit invalidates all spans
 * that end after the place of the edit. */
struct xml_span {
    size_t begin, end;
};

/* Finds the first element `tag` that begins in `within`, and whose attribute `name` is `value`.
 * With a `name` of NULL, any such element matches. */
struct xml_span xml_edit_find(
    const char *text, struct xml_span within, const char *tag, const char *name, const char *value);
/* Returns the malloc'd text of an attribute as it is written, or NULL. */
char *xml_edit_get(const char *text, struct xml_span element, const char *name);

/* These replace the malloc'd `*text`. */

/* Sets or adds an attribute, or with NULL removes it. */
void xml_edit_set(char **text, struct xml_span element, const char *name, const char *value);
/* Removes an element, and its lines if nothing else is on them. Its comments stay. */
void xml_edit_remove(char **text, struct xml_span element);
/* Adds `xml` after an element and its comment, on a new line with the same indent. Returns its
 * span. */
struct xml_span xml_edit_append(char **text, struct xml_span element, const char *xml);
/* Adds the lines of `xml` to `parent`, with the indent of its children. They follow the last child
 * that begins before `before`; with an `end` of 0, the very last. */
void xml_edit_add_child(
    char **text, struct xml_span parent, struct xml_span before, const char *xml);

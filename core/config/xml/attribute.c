#include "config/xml/attribute.h"

#include "base/names.h"
#include "base/spelling.h"
#include "config/xml/value.h"
#include "config/xml/xml.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define MEMORY_MIN (256 << 10)
#define MEMORY_MAX ((int64_t)1 << 30)
#define VALUE_MAX  4096

void attribute_report_invalid(
    const struct reader *r, const xmlNode *node, const char *name, const char *value,
    const char *expected)
{
    report_add_error(
        r->report, BATON_INVALID, r->file, xml_line(node), "<%s>: %s=\"%.200s\" must be %s",
        node->name, name, value, expected);
}

char *attribute_get_raw(const struct reader *r, const xmlNode *node, const char *name)
{
    return config_adopt_text(r->config, xml_copy_attribute(node, name));
}

static const char *explain_invalid_text(bool is_empty, bool has_control)
{
    if (is_empty) {
        return "the attribute is empty: give a value, or leave it out";
    }
    if (has_control) {
        return "the attribute has a line break or a control character: remove it";
    }
    return "the attribute is longer than 4096 characters: shorten it";
}

char *attribute_get_text(const struct reader *r, const xmlNode *node, const char *name)
{
    char *value = attribute_get_raw(r, node, name);
    size_t i;

    if (value == NULL) {
        return NULL;
    }
    for (i = 0; value[i] != '\0' && (unsigned char)value[i] >= ' '; i++) {
    }
    if (i == 0 || value[i] != '\0' || i > VALUE_MAX) {
        report_add_error(
            r->report, BATON_INVALID, r->file, xml_line(node), "<%s>: %s: %s", node->name, name,
            explain_invalid_text(i == 0, value[i] != '\0'));
        return NULL;
    }
    return value;
}

char *attribute_get_validated(
    const struct reader *r, const xmlNode *node, const char *name, value_validator_fn *rule)
{
    char *value = attribute_get_text(r, node, name);
    const char *expected = "";

    if (value != NULL && !rule(value, &expected)) {
        attribute_report_invalid(r, node, name, value, expected);
        return NULL;
    }
    return value;
}

char *attribute_get_path(const struct reader *r, const xmlNode *node, const char *name)
{
    const char *value = attribute_get_text(r, node, name);

    return value != NULL ? config_adopt_text(r->config, files_resolve_path(r->file, value)) : NULL;
}

void attribute_override(char **field, char *value)
{
    if (value != NULL) {
        *field = value;
    }
}

/* Returns the unit that a number alone is probably meant in; NULL if seconds are plausible. */
static const char *find_likely_unit(const char *name, int64_t ms)
{
    static const struct {
        const char *name;
        int64_t least_s, most_s;
        const char *unit;
    } unlikely[] = {
        {"keep", 0, 999, "d"},
        {"renew", 100, INT32_MAX, "ms"},
        {"ttl", 1000, INT32_MAX, "ms"},
        {"deadline", 3601, INT32_MAX, "ms"},
    };
    int row = names_find(NAMES_OF(unlikely, sizeof unlikely / sizeof unlikely[0]), name);

    return row >= 0 && ms / 1000 >= unlikely[row].least_s && ms / 1000 <= unlikely[row].most_s
               ? unlikely[row].unit
               : NULL;
}

void attribute_get_duration(
    const struct reader *r, const xmlNode *node, const char *name, int64_t *ms)
{
    char *value = attribute_get_text(r, node, name);
    const char *expected;
    int64_t read_ms;

    if (value == NULL) {
        return;
    }
    if (!value_parse_duration(value, &read_ms, &expected)) {
        attribute_report_invalid(r, node, name, value, expected);
    } else if (spelling_lacks_unit(value) && (expected = find_likely_unit(name, read_ms)) != NULL) {
        report_add_error(
            r->report, BATON_INVALID, r->file, xml_line(node),
            "<%s>: %s=\"%s\" would be seconds, which is hardly meant; add the unit, as in \"%s%s\"",
            node->name, name, value, value, expected);
    } else {
        *ms = read_ms;
    }
}

int64_t attribute_get_number(
    const struct reader *r, const xmlNode *node, const char *name, int64_t min, int64_t max,
    int64_t fallback)
{
    char *value = attribute_get_text(r, node, name), expected[80];
    int64_t number = fallback;

    if (value != NULL && !value_parse_number(value, min, max, &number)) {
        snprintf(
            expected, sizeof expected, "a number from %lld to %lld", (long long)min,
            (long long)max);
        attribute_report_invalid(r, node, name, value, expected);
        number = fallback;
    }
    return number;
}

size_t attribute_get_memory(const struct reader *r, const xmlNode *node)
{
    char *value = attribute_get_text(r, node, "memory");
    const char *expected;
    int64_t bytes = 0;

    if (value != NULL && !value_parse_size(value, &bytes, &expected)) {
        attribute_report_invalid(r, node, "memory", value, expected);
        bytes = 0;
    } else if (value != NULL && (bytes < MEMORY_MIN || bytes > MEMORY_MAX)) {
        attribute_report_invalid(r, node, "memory", value, "from 256K to 1G");
        bytes = 0;
    }
    return (size_t)bytes;
}

int attribute_get_choice(const xmlNode *node, const char *name, const char *const *words, int count)
{
    char *value = xml_copy_attribute(node, name);
    int found = -1;

    for (int i = 0; value != NULL && i < count; i++) {
        found = strcmp(value, words[i]) == 0 ? i : found;
    }
    free(value);
    return found;
}

void *attribute_grow_array(
    const struct reader *r, const xmlNode *node, void *array, int count, int max, size_t size)
{
    size_t room = 1; /* a power of two, so that the array is seldom moved */
    char *more;

    if (count == max) {
        report_add_error(
            r->report, BATON_LIMIT, r->file, xml_line(node),
            "there are more than %d <%s> elements: remove some", max, node->name);
        return NULL;
    }
    while (room <= (size_t)count) {
        room *= 2;
    }
    more = config_realloc(r->config, array, room * size);
    memset(more + (size_t)count * size, 0, size);
    return more;
}

char *attribute_get_trusted_path(
    const struct reader *r, const xmlNode *node, const char *name, enum trust_rule rule)
{
    char *path = attribute_get_path(r, node, name);

    return path != NULL ? files_use_named(r, node, name, rule, path) : NULL;
}

bool attribute_get_flag(const xmlNode *node, const char *name, bool fallback)
{
    char *value = xml_copy_attribute(node, name);
    bool flag = fallback ? !spelling_is_false(value) : spelling_is_true(value);

    free(value);
    return flag;
}

/* Reads typed attributes from XML elements. Private to core/config. An invalid value is reported
 * with its line, and reading continues, so that all errors are found. */
#ifndef BATON_CONFIG_XML_ATTRIBUTE_H
#define BATON_CONFIG_XML_ATTRIBUTE_H

#include "config/read.h"

/* A validator from value.h. */
typedef bool value_validator_fn(const char *text, const char **expected);

/* Reports that an attribute has an invalid value; `expected` describes a valid one. */
void attribute_report_invalid(
    const struct reader *r, const xmlNode *node, const char *name, const char *value,
    const char *expected);

/* These five getters return an XML attribute's value, which the configuration owns, or NULL if it
 * is missing or invalid; the first accepts any text. The schema check reports a missing one. */
char *attribute_get_raw(const struct reader *r, const xmlNode *node, const char *name);
char *attribute_get_text(const struct reader *r, const xmlNode *node, const char *name);
char *attribute_get_validated_text(
    const struct reader *r, const xmlNode *node, const char *name, value_validator_fn *rule);
char *attribute_get_path(const struct reader *r, const xmlNode *node, const char *name);
char *attribute_get_trusted_file_path(
    const struct reader *r, const xmlNode *node, const char *name, enum trust_rule rule);

/* Stores a duration attribute in `*ms`, unless the attribute is missing or invalid. */
void attribute_get_duration(
    const struct reader *r, const xmlNode *node, const char *name, int64_t *ms);
int64_t attribute_get_number(
    const struct reader *r, const xmlNode *node, const char *name, int64_t min, int64_t max,
    int64_t fallback);
/* returns a size in bytes; 0: use the default */
size_t attribute_get_memory_limit(const struct reader *r, const xmlNode *node);

/* Returns the index of the attribute's value in `words`, or -1 if it is missing or unknown. The
 * schema check reports unknown values. */
int attribute_get_choice(
    const xmlNode *node, const char *name, const char *const *words, int count);
/* parses "yes" or "no" */
bool attribute_get_flag(const xmlNode *node, const char *name, bool fallback);

/* Sets `*field` to `value`, unless `value` is NULL. */
void attribute_assign_if_not_null(char **field, char *value);

/* Grows `array` by one zeroed entry and returns it. Reports an error and returns NULL if the array
 * already has `max` entries. */
void *attribute_grow_array_by_one(
    const struct reader *r, const xmlNode *node, void *array, int count, int max, size_t size);

#endif

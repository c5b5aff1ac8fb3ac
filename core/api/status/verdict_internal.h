/* What the files of the verdict share: they read a group's JSON, and write sentences. */
#ifndef BATON_API_STATUS_VERDICT_INTERNAL_H
#define BATON_API_STATUS_VERDICT_INTERNAL_H

#include "api/status/verdict.h"

#include <string.h>

/* Adds a sentence to one of the verdict's texts. */
#define SAY(field, ...) verdict_say(field, sizeof(field), __VA_ARGS__)
void verdict_say(char *text, size_t size, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* Adds the error of the last failed start on `node`. Returns false if there is none. */
bool verdict_add_start_failure(const json_t *node, struct verdict *verdict);

/* Says what endangers the next failover, and returns true; false if nothing does. */
bool verdict_judge_risks(const json_t *group, struct verdict *verdict);

/* Adds a warning if the service runs on the controller's own machine. */
void verdict_add_controller(const json_t *group, struct verdict *verdict);

/* Adds a certificate that ends soon, or has ended, to whatever was found. */
void verdict_add_certificates(const json_t *group, struct verdict *verdict);

#define EACH_NODE(group, i, node) json_array_foreach(json_object_get(group, "nodes"), i, node)

static inline const char *text_of(const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));

    return text == NULL ? "" : text;
}

static inline int64_t number_of(const json_t *object, const char *key)
{
    return json_integer_value(json_object_get(object, key));
}

static inline bool is(const json_t *object, const char *key, const char *word)
{
    return strcmp(text_of(object, key), word) == 0;
}

static inline bool is_set(const json_t *object, const char *key)
{
    return json_is_true(json_object_get(object, key));
}

/* The first element of the array `list` whose `key` is `word`, or NULL. */
static inline const json_t *first_with(
    const json_t *object, const char *list, const char *key, const char *word)
{
    const json_t *item;
    size_t i;

    json_array_foreach(json_object_get(object, list), i, item)
    {
        if (is(item, key, word)) {
            return item;
        }
    }
    return NULL;
}

static inline const json_t *owner_of(const json_t *group)
{
    return first_with(group, "nodes", "name", text_of(group, "active_node"));
}

#endif

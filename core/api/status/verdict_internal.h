/* Helpers shared by the verdict files, for reading a group's JSON and appending sentences. */
#ifndef BATON_API_STATUS_VERDICT_INTERNAL_H
#define BATON_API_STATUS_VERDICT_INTERNAL_H

#include "api/status/verdict.h"

#include <string.h>

/* Appends a sentence to one of the text buffers of a status headline. */
#define APPEND(field, ...) verdict_append(field, sizeof(field), __VA_ARGS__)
void verdict_append(char *text, size_t size, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* Adds the error of the last failed start on `node` to the headline. Returns false if none. */
bool verdict_add_start_failure(const json_t *node, struct verdict *verdict);

void verdict_set_state(struct verdict *verdict, const char *state);

/* verdict_planned.c. Each of the first three returns false if it does not apply. */
bool verdict_report_stopped(const json_t *group, struct verdict *verdict);
bool verdict_report_paused(const json_t *group, struct verdict *verdict);
bool verdict_report_maintenance(const json_t *group, struct verdict *verdict);
void verdict_add_failback(const json_t *group, struct verdict *verdict);

/* Returns true if the node's status check has failed, with the error in "status_why". */
bool verdict_has_status_error(const json_t *node);
/* Returns a failed readiness check of that server, or with NULL of any; or NULL. */
const json_t *verdict_find_failed_check(const json_t *group, const char *server);

/* Describes the first risk to the next failover and returns true. Returns false if there is
 * none. */
bool verdict_warn_risk(const json_t *group, struct verdict *verdict);

/* Adds a warning if the service runs on the controller's own machine. */
void verdict_warn_colocation(const json_t *group, struct verdict *verdict);

/* Adds a warning about a certificate that has expired or expires soon. */
void verdict_warn_advisory(const json_t *group, struct verdict *verdict);
void verdict_warn_probe(const json_t *group, struct verdict *verdict);

#define EACH_NODE(group, i, node) json_array_foreach(json_object_get(group, "nodes"), i, node)

static inline const char *get_string(const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));

    return text == NULL ? "" : text;
}

static inline int64_t get_integer(const json_t *object, const char *key)
{
    return json_integer_value(json_object_get(object, key));
}

static inline bool member_equals(const json_t *object, const char *key, const char *word)
{
    return strcmp(get_string(object, key), word) == 0;
}

static inline bool member_is_true(const json_t *object, const char *key)
{
    return json_is_true(json_object_get(object, key));
}

/* Returns the first element of the array `list` whose `key` equals `word`, or NULL. */
static inline const json_t *find_item(
    const json_t *object, const char *list, const char *key, const char *word)
{
    const json_t *item;
    size_t i;

    json_array_foreach(json_object_get(object, list), i, item)
    {
        if (member_equals(item, key, word)) {
            return item;
        }
    }
    return NULL;
}

static inline const json_t *find_active_node(const json_t *group)
{
    return find_item(group, "nodes", "name", get_string(group, "active_node"));
}

#endif

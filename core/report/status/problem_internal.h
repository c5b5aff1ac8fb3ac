/* Helpers for finding problems in a group's JSON, and for putting them into words. */
#pragma once

#include "base/text_json.h"
#include "report/status/problem.h"

#include <stdbool.h>
#include <stdint.h>
#include <string.h>

enum problem_severity {
    PROBLEM_WARNING = 0,
    PROBLEM_CRITICAL,
    PROBLEM_ADVICE,
};

struct problem {
    const char *code;
    const char *subject; /* a server; NULL for the whole group */
    const char *item;    /* a check, probe or resource; or NULL */
    enum problem_severity severity;
    bool planned;         /* an operator or the policy wants this state */
    bool busy;            /* Baton is moving or repairing the service */
    bool refuses_clients; /* a warning that some clients may feel now */
    char effect[160];     /* "is stopped"; "" if the probes tell the state of the service */
    char cause[1024];     /* complete sentences */
    char advice[512];
};

/* Adds a copy of `problem` to the list. */
void problem_add(json_t *problems, const struct problem *problem);

/* Appends a sentence to a text buffer. */
#define APPEND(field, ...) problem_append(field, sizeof(field), __VA_ARGS__)
void problem_append(char *text, size_t size, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* Each of these adds the problems of its kind to the list. */
void problem_find_outage(const json_t *group, json_t *problems);
void problem_find_stop(const json_t *group, json_t *problems);
bool problem_find_drill(const json_t *group, json_t *problems); /* true: it excuses the outage */
void problem_find_pause(const json_t *group, json_t *problems);
void problem_find_local_data(const json_t *group, json_t *problems);
void problem_find_questions(const json_t *group, json_t *problems);
void problem_find_active_findings(const json_t *group, json_t *problems);
void problem_find_unobserved(const json_t *group, json_t *problems);
void problem_find_lost_standbys(const json_t *group, json_t *problems);
void problem_find_maintenance(const json_t *group, json_t *problems);
void problem_find_optional(const json_t *group, json_t *problems);
void problem_find_risks(const json_t *group, json_t *problems);
void problem_find_mail(const json_t *group, json_t *problems);

/* Returns true if the problem `local-data` says what the check has found. */
bool problem_has_local_data(const json_t *group, const json_t *check);

/* Returns true if problem_find_active_findings reports the check. */
bool problem_is_active_finding(const json_t *group, const json_t *check);

/* Each of these appends sentences to the problem. */
bool problem_describe_local_data(
    const json_t *group, struct problem *problem); /* if there is any */
void problem_describe_node(const json_t *group, const json_t *node, struct problem *problem);
void problem_describe_standbys(const json_t *group, struct problem *problem);
void problem_describe_unseen(const json_t *node, struct problem *problem);
void problem_describe_pause(const json_t *group, struct problem *problem);
void problem_describe_maintenance(const json_t *node, struct problem *problem);

/* Appends the error of the last failed start on `node` to the cause. Returns false if none. */
bool problem_add_start_failure(const json_t *node, struct problem *problem);

/* Formats the names of the elements whose `key` equals `word` as "a, b and c". Returns their
 * count. */
int problem_join_names(const json_t *list, const char *key, const char *word, char names[256]);

/* Returns true if the node's status check has failed, with the error in "status_why". */
bool problem_has_status_error(const json_t *node);

/* Returns true if some node could take over, or is still being checked. */
bool problem_has_standby(const json_t *group);

/* Returns true for a node that should be a standby, and can't take over. */
bool problem_is_impaired(const json_t *node);

#define EACH_CHECK(group, i, check)                                                                \
    json_array_foreach(json_object_get(json_object_get(group, "readiness"), "checks"), i, check)
#define EACH_NODE(group, i, node) json_array_foreach(json_object_get(group, "nodes"), i, node)

static inline const char *get_string(const json_t *object, const char *key)
{
    return json_text_at(object, key);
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
    return json_find_item(json_object_get(object, list), key, word);
}

static inline const json_t *find_active_node(const json_t *group)
{
    return find_item(group, "nodes", "name", get_string(group, "active_node"));
}

static inline bool has_text(const json_t *object, const char *key)
{
    return get_string(object, key)[0] != '\0';
}

/* problem_load.c */
/* Returns true for a probe whose warning belongs to the problem "full" or "unavailable". */
bool problem_is_about_load(const json_t *node, const json_t *probe);
void problem_find_load(const json_t *group, json_t *problems);

/* Parses the parameters of a request from its query string or JSON body. */
#include "api/command.h"

#include "api/datetime.h"
#include "base/spelling.h"
#include "base/text.h"

#include <stdlib.h>
#include <string.h>

enum kind {
    TEXT,
    FLAG,
    COUNT,
    WORDS,
    OBJECT,
    TIME
};

static const struct key {
    const char *name;
    enum kind kind;
    size_t offset;
} keys[] = {
    {"group", TEXT, offsetof(struct command, group)},
    {"to", TEXT, offsetof(struct command, to)},
    {"node", TEXT, offsetof(struct command, node)},
    {"reason", TEXT, offsetof(struct command, reason)},
    {"by", TEXT, offsetof(struct command, by)},
    {"name", TEXT, offsetof(struct command, name)},
    {"role", TEXT, offsetof(struct command, role)},
    {"kind", TEXT, offsetof(struct command, kind)},
    {"probe", TEXT, offsetof(struct command, probe)},
    {"search", TEXT, offsetof(struct command, search)},
    {"at", TEXT, offsetof(struct command, at)},
    {"format", TEXT, offsetof(struct command, format)},
    {"removes", TEXT, offsetof(struct command, removes)},
    {"config", TEXT, offsetof(struct command, config)},
    {"main", TEXT, offsetof(struct command, main)},
    {"files", OBJECT, offsetof(struct command, files)},
    {"force", FLAG, offsetof(struct command, force)},
    {"wait", FLAG, offsetof(struct command, wait)},
    {"observations", FLAG, offsetof(struct command, observations)},
    {"cancel", FLAG, offsetof(struct command, cancel)},
    {"fence", FLAG, offsetof(struct command, fence)},
    {"reset", FLAG, offsetof(struct command, reset)},
    {"observe", FLAG, offsetof(struct command, observe)},
    {"dry_run", FLAG, offsetof(struct command, dry_run)},
    {"all", FLAG, offsetof(struct command, all)},
    {"html", FLAG, offsetof(struct command, html)},
    {"events", WORDS, offsetof(struct command, events)},
    {"seed", COUNT, offsetof(struct command, seed)},
    {"end", FLAG, offsetof(struct command, end)},
    {"since", TIME, offsetof(struct command, since_ms)},
    {"until", TIME, offsetof(struct command, until_ms)},
    {"id", COUNT, offsetof(struct command, id)},
    {"after", COUNT, offsetof(struct command, after)},
    {"limit", COUNT, offsetof(struct command, limit)},
    {"expires_ms", COUNT, offsetof(struct command, expires_ms)},
    {"epoch", COUNT, offsetof(struct command, epoch)},
};

static bool is_listed(const char *words, const char *name)
{
    size_t len = strlen(name);
    const char *at = words;

    while (len > 0 && strchr(name, ' ') == NULL && (at = strstr(at, name)) != NULL) {
        if ((at == words || at[-1] == ' ') && (at[len] == ' ' || at[len] == '\0')) {
            return true;
        }
        at += len;
    }
    return false;
}

/* Replaces control characters in a JSON string: an operator's reason must be one history line. */
static const char *sanitize_string(json_t *value)
{
    char *plain = strdup(json_string_value(value));

    text_replace_controls(plain, "");
    json_string_set(value, plain);
    free(plain);
    return json_string_value(value);
}

/* In a request body, "2h" means two hours from now. In a query string it means two hours ago. */
static enum baton_err parse_time(
    const char *name, const json_t *value, bool in_query, int64_t wall_ms, int64_t *at_ms,
    struct baton_error *error)
{
    const char *text = json_string_value(value);
    json_t *number = in_query && text != NULL ? json_loads(text, JSON_DECODE_ANY, NULL) : NULL;
    bool is_number = json_is_integer(value) || json_is_integer(number);
    struct baton_error why = {0};

    *at_ms = json_integer_value(number != NULL ? number : value);
    json_decref(number);
    if (is_number || text == NULL) {
        bool is_unlimited = is_number && in_query && *at_ms == 0;

        return *at_ms >= DATETIME_FIRST_MS || is_unlimited
                   ? BATON_OK
                   : baton_fail(
                         error, BATON_INVALID,
                         "\"%s\" must be a time, like 2026-11-24T21:59:00Z or 2h. A number alone "
                         "is "
                         "ms since 1970, like 1795557540000",
                         name);
    }
    if (!in_query) {
        (void)datetime_parse_until(text, wall_ms, at_ms, &why);
    } else if (strcmp(name, "until") == 0) {
        (void)datetime_parse_end(text, wall_ms, at_ms, &why);
    } else {
        (void)datetime_parse_past(text, wall_ms, at_ms, &why);
    }
    if (why.code == BATON_OK && *at_ms <= 0) {
        baton_set_error(&why, BATON_INVALID, "%.100s is in the past", text);
    }
    return why.code == BATON_OK
               ? BATON_OK
               : baton_fail(error, BATON_INVALID, "\"%s\" must be a time: %s", name, why.text);
}

static bool parse_parameter(const struct key *key, json_t *value, bool in_query, void *field)
{
    enum kind kind = key->kind;
    const char *text = json_string_value(value);
    json_t *typed = in_query ? json_loads(text, JSON_DECODE_ANY, NULL) : json_incref(value);
    bool good = true;

    if (kind == TEXT && text != NULL) {
        *(const char **)field = sanitize_string(value);
    } else if (kind == FLAG && json_is_boolean(typed)) {
        *(bool *)field = json_is_true(typed);
    } else if (kind == FLAG && in_query) {
        *(bool *)field = spelling_is_true(text);
        good = spelling_is_true(text) || spelling_is_false(text);
    } else if (kind == WORDS && json_is_array(value)) {
        *(json_t **)field = value;
        for (size_t i = 0; i < json_array_size(value); i++) {
            good = good && json_is_string(json_array_get(value, i));
        }
    } else if (kind == OBJECT && json_is_object(value)) {
        *(json_t **)field = value;
    } else if (kind == COUNT && json_is_integer(typed) && json_integer_value(typed) >= 0) {
        *(int64_t *)field = json_integer_value(typed);
    } else {
        good = false;
    }
    json_decref(typed);
    return good;
}

enum baton_err command_parse(
    json_t *given, bool in_query, const char *allowed, int64_t wall_ms, struct command *command,
    struct baton_error *error)
{
    static const char *const kinds[] = {
        "a string", "true or false", "a whole number, 0 or more",
        "a list of strings, like [\"crash\",\"server01\"]", "an object"};
    const char *name;
    json_t *value;

    *command = (struct command){.epoch = -1};
    json_object_foreach(given, name, value)
    {
        const struct key *key = keys;

        /* Reject unknown keys: ignoring a typo would run a command that the caller did not
         * intend. */
        if (!is_listed(allowed, name)) {
            return baton_fail(
                error, BATON_INVALID, "unknown key \"%.64s\" in the request; it takes: %s", name,
                allowed[0] != '\0' ? allowed : "nothing");
        }
        while (strcmp(key->name, name) != 0) {
            key++;
        }
        void *field = (char *)command + key->offset;

        if (key->kind == TIME) {
            if (parse_time(name, value, in_query, wall_ms, field, error) != BATON_OK) {
                return BATON_INVALID;
            }
        } else if (!parse_parameter(key, value, in_query, field)) {
            return baton_fail(error, BATON_INVALID, "\"%s\" must be %s", name, kinds[key->kind]);
        }
    }
    return BATON_OK;
}

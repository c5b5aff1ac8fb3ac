/* Converts the open topics to JSON and back: for the state directory, and for the next
 * controller of a pool. */
#include "report/message/internal.h"

#include <stddef.h>

struct field {
    const char *key; /* NULL ends a list */
    enum {
        NUMBER,
        FLAG,
        TEXT,
        LIST
    } type;
    size_t offset, size;
};

#define FIELD(owner, key, type, name)                                                              \
    {key, type, offsetof(struct owner, name), sizeof((struct owner *)NULL)->name}

/* NOLINTBEGIN(bugprone-sizeof-expression): the size of a list is that of its pointer */
static const struct field topic_fields[] = {
    FIELD(topic, "server", TEXT, server),
    FIELD(topic, "began_ms", NUMBER, began_ms),
    FIELD(topic, "opened_ms", NUMBER, opened_ms),
    FIELD(topic, "active_ms", NUMBER, active_ms),
    FIELD(topic, "announced", FLAG, is_announced),
    FIELD(topic, "urgency", NUMBER, urgency),
    FIELD(topic, "told_urgency", NUMBER, sent_urgency),
    FIELD(topic, "worse", FLAG, is_worse),
    FIELD(topic, "unrepaired", FLAG, is_unrepaired),
    FIELD(topic, "ended", LIST, ended),
    FIELD(topic, "owes_end", FLAG, owes_end),
    FIELD(topic, "code", TEXT, code),
    {0},
};

static const struct field entry_fields[] = {
    FIELD(entry, "cause", TEXT, cause),
    FIELD(entry, "actions", LIST, actions),
    FIELD(entry, "began_ms", NUMBER, began_ms),
    FIELD(entry, "excused_ms", NUMBER, excused_ms),
    FIELD(entry, "down_ms", NUMBER, down_ms),
    FIELD(entry, "outage_ms", NUMBER, outage_ms),
    FIELD(entry, "at_most", FLAG, is_at_most),
    FIELD(entry, "unmeasured", FLAG, is_at_least),
    FIELD(entry, "was_down", FLAG, is_unknown),
    FIELD(entry, "over", FLAG, is_over),
    FIELD(entry, "is_down", FLAG, is_down),
    FIELD(entry, "told_down", FLAG, sent_down),
    FIELD(entry, "told_idle", FLAG, sent_idle),
    FIELD(entry, "stalled", FLAG, is_stalled),
    FIELD(entry, "blind", FLAG, is_blind),
    FIELD(entry, "writers", TEXT, writers),
    FIELD(entry, "has_share", FLAG, has_share),
    FIELD(entry, "has_postgres", FLAG, has_postgres),
    FIELD(entry, "cancelled", FLAG, is_cancelled),
    FIELD(entry, "work", TEXT, work),
    FIELD(entry, "planned", FLAG, is_planned),
    FIELD(entry, "verdict", TEXT, verdict),
    {0},
};

static const struct field warning_fields[] = {
    FIELD(warning, "item", TEXT, item),
    FIELD(warning, "cause", TEXT, cause),
    FIELD(warning, "began_ms", NUMBER, began_ms),
    FIELD(warning, "seen_ms", NUMBER, seen_ms),
    FIELD(warning, "sent_ms", NUMBER, sent_ms),
    FIELD(warning, "patience_ms", NUMBER, patience_ms),
    FIELD(warning, "rank", NUMBER, rank),
    FIELD(warning, "groups", LIST, groups),
    FIELD(warning, "due", FLAG, is_due),
    FIELD(warning, "reported", FLAG, is_reported),
    FIELD(warning, "announced", FLAG, is_announced),
    {0},
};
/* NOLINTEND(bugprone-sizeof-expression) */

static const char *const kind_names[] = {"failure", "risk", "planned", "suspected"};

/* Returns an object with the fields that are set. */
static json_t *write_fields(const void *item, const struct field *fields)
{
    json_t *object = json_object();

    for (const struct field *field = fields; field->key != NULL; field++) {
        const void *value = (const char *)item + field->offset;

        if (field->type == LIST) {
            json_object_set_new(object, field->key, json_copy(*(json_t *const *)value));
        } else if (field->type == NUMBER && *(const int64_t *)value != 0) {
            json_object_set_new(object, field->key, json_integer(*(const int64_t *)value));
        } else if (field->type == FLAG && *(const bool *)value) {
            json_object_set_new(object, field->key, json_true());
        } else if (field->type == TEXT && *(const char *)value != '\0') {
            json_object_set_new(object, field->key, text_to_json(value));
        }
    }
    return object;
}

/* Sets the fields that the object has. Its lists are put before the item's. */
static void read_fields(void *item, const struct field *fields, const json_t *object)
{
    for (const struct field *field = fields; field->key != NULL; field++) {
        json_t *saved = json_object_get(object, field->key);
        void *value = (char *)item + field->offset;

        if (field->type == LIST) {
            json_object_update(*(json_t **)value, saved);
            for (size_t i = 0; i < json_array_size(saved); i++) {
                json_array_insert_new(*(json_t **)value, i, json_copy(json_array_get(saved, i)));
            }
        } else if (field->type == NUMBER && json_is_integer(saved)) {
            *(int64_t *)value = json_integer_value(saved);
        } else if (field->type == FLAG && json_is_boolean(saved)) {
            *(bool *)value = json_is_true(saved);
        } else if (field->type == TEXT && json_is_string(saved)) {
            text_copy(value, field->size, json_string_value(saved));
        }
    }
}

/* With a group, this leaves out the other groups, the unreported warnings and the changing times.
 */
static json_t *write_topic(const struct topic *topic, const char *group)
{
    json_t *object = write_fields(topic, topic_fields);
    json_t *entries = json_object(), *warnings = json_object();
    const struct entry *entry;
    const struct warning *warning;

    EACH(entry, topic->entries)
    {
        if (group == NULL || strcmp(entry->group, group) == 0) {
            json_object_set_new(entries, entry->group, write_fields(entry, entry_fields));
        }
    }
    EACH(warning, topic->warnings)
    {
        if (group == NULL) {
            json_object_set_new(warnings, warning->key, write_fields(warning, warning_fields));
        } else if (warning->is_reported && json_object_get(warning->groups, group) != NULL) {
            json_object_set_new(warnings, warning->key, write_fields(warning, warning_fields));
            json_object_del(json_object_get(warnings, warning->key), "seen_ms");
        }
    }
    if (group != NULL) {
        json_object_del(object, "active_ms");
        json_object_del(object, "ended");
        json_object_del(object, "owes_end");
    }
    json_object_set_new(object, "kind", json_string(kind_names[topic->kind]));
    json_object_set_new(object, "groups", entries);
    json_object_set_new(object, "problems", warnings);
    return object;
}

static enum topic_kind read_kind(const json_t *saved)
{
    enum topic_kind kind = TOPIC_SUSPECTED;

    while (kind > TOPIC_FAILURE && !member_equals(saved, "kind", kind_names[kind])) {
        kind--;
    }
    return kind;
}

/* Adds the saved entries and warnings. A warning without a time was last seen at `wall_ms`. */
static void read_parts(struct topic *topic, const json_t *saved, int64_t wall_ms)
{
    const char *key;
    json_t *part;

    json_object_foreach(json_object_get(saved, "groups"), key, part)
    {
        struct entry *entry = topic_get_entry(topic, key);

        entry = entry != NULL ? entry : topic_add_entry(topic, key);
        read_fields(entry, entry_fields, part);
        entry->is_at_least |= entry->is_down; /* The last controller has not counted that outage. */
    }
    json_object_foreach(json_object_get(saved, "problems"), key, part)
    {
        struct warning *warning = risk_get_warning(topic, key, wall_ms);

        warning->seen_ms = wall_ms;
        read_fields(warning, warning_fields, part);
    }
}

json_t *topic_save(const struct topics *open)
{
    json_t *saved = json_array();
    const struct topic *topic;

    EACH(topic, open->first)
    {
        json_array_append_new(saved, write_topic(topic, NULL));
    }
    return saved;
}

void topic_restore(struct topics *open, const json_t *saved)
{
    for (size_t i = 0; i < json_array_size(saved); i++) {
        const json_t *old = json_array_get(saved, i);
        struct topic *topic = topic_add(open, read_kind(old));
        const struct entry *entry;

        read_fields(topic, topic_fields, old);
        read_parts(topic, old, 0);
        EACH(entry, topic->entries)
        {
            topic_remove_group(open, entry->group);
        }
    }
}

json_t *topic_export(const struct topics *open, const char *group)
{
    json_t *exported = json_array();
    const struct topic *topic;

    EACH(topic, open->first)
    {
        const struct entry *entry = topic_get_entry(topic, group);
        bool is_doubtful = topic->kind == TOPIC_SUSPECTED ||
                           (entry != NULL && entry->is_blind && !topic->is_announced);

        if (entry == NULL || is_doubtful) {
            continue;
        }

        json_t *object = write_topic(topic, group);

        if (topic->kind != TOPIC_RISK ||
            json_object_size(json_object_get(object, "problems")) > 0) {
            json_array_append(exported, object);
        }
        json_decref(object);
    }
    return exported;
}

/* This controller may have noticed the same topic already, for this group or for another. */
void topic_import(struct topics *open, const char *group, const json_t *exported, int64_t wall_ms)
{
    for (size_t i = 0; i < json_array_size(exported); i++) {
        const json_t *old = json_array_get(exported, i);
        enum topic_kind kind = read_kind(old);
        const char *server = get_string(old, "server");
        struct topic *topic = topic_find(open, kind, group, kind == TOPIC_RISK ? server : NULL);

        topic = topic != NULL ? topic : topic_find(open, kind, NULL, server);
        topic = topic != NULL ? topic : topic_add(open, kind);
        read_parts(topic, old, wall_ms);
        if (!topic->is_announced) {
            read_fields(topic, topic_fields, old);
        }
        topic->active_ms = wall_ms;
    }
}

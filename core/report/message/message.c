#include "report/message/message.h"

#include "base/date.h"
#include "base/names.h"
#include "report/message/internal.h"

#define BODY_MAX  24000          /* chat services refuse much longer messages */
#define BODY_SIZE (4 * BODY_MAX) /* the last group may begin just below that limit */

json_t *message_new(
    const char *phase, const char *subject, const char *body, const char *groups, int64_t wall_ms)
{
    char time[DATE_SIZE], short_subject[TOPIC_TEXT_MAX];

    text_copy(short_subject, sizeof short_subject, subject);
    subject_shorten(short_subject);
    text_copy(short_subject, MESSAGE_SUBJECT_MAX + 1, short_subject);
    return json_pack(
        "{s:s,s:s,s:o,s:o,s:o,s:s,s:I}", "event", "notify", "phase", phase, "subject",
        text_to_json(short_subject), "why", text_to_json(body), "group", text_to_json(groups),
        "time", date_format(wall_ms, false, time), "wall_ms", (json_int_t)wall_ms);
}

/* Adds the problems that the headline leaves out. Returns true if it or they have the cause. */
static bool add_problems(struct text_buffer *out, const struct entry *entry, const char *headline)
{
    bool has_cause = strstr(headline, entry->cause) != NULL;
    const json_t *problem;
    size_t i;

    json_array_foreach(entry->now.problems, i, problem)
    {
        const char *text = get_string(problem, "cause");

        if (!member_equals(problem, "severity", "advice") && strstr(headline, text) == NULL) {
            text_append(out, "  Problem: %s %s\n", text, get_string(problem, "advice"));
            has_cause = has_cause || strstr(text, entry->cause) != NULL;
        }
    }
    return has_cause;
}

static void add_data_warning(struct text_buffer *out, const struct entry *entry)
{
    text_append(
        out,
        "  Data: The service has run on several servers at once (%s). %s may be damaged.\n"
        "    Read the service's log on those servers, run its consistency check, and keep your "
        "last backup from being overwritten.\n",
        entry->writers, entry->has_share ? "The data" : "If they share a disk or files, the data");
    if (entry->has_postgres) {
        text_append(
            out, "    Run CHECKPOINT in PostgreSQL on the active node at once, or it may not start "
                 "again.\n");
    }
    text_append(out, "    See \"The service runs twice\" in baton-failures(7).\n");
}

static const char *format_outage(const struct entry *entry, char *text, size_t size)
{
    enum outage_bound bound = entry->is_at_most ? OUTAGE_AT_MOST : OUTAGE_ABOUT;

    if (entry->outage_ms == 0) {
        return entry->is_unknown || entry->is_at_least ? "unknown" : "none was seen";
    }
    return controller_format_outage(
        entry->outage_ms, entry->is_at_least ? OUTAGE_AT_LEAST : bound, text, size);
}

static void add_group(
    struct text_buffer *out, const struct topic *topic, const struct entry *entry,
    const char *phase)
{
    bool is_risk = topic->kind == TOPIC_RISK;
    bool is_reminder = topic->kind == TOPIC_PLANNED && strcmp(entry->work, "reminder") == 0;
    bool is_end = strcmp(phase, "end") == 0 && !is_risk;
    const char *headline = entry->now.headline != NULL ? entry->now.headline : "";
    size_t count = json_array_size(entry->actions);
    char span[64];

    text_append(out, "%s\n", headline);
    if (topic->kind == TOPIC_FAILURE && subject_advises_waiting(topic, entry)) {
        text_append(
            out, "  Nothing to do yet. You get another message when it is up, or needs you.\n");
    }
    if (topic->kind == TOPIC_FAILURE && strcmp(entry->work, "drill") == 0) {
        text_append(out, "  This happened in a drill, which is a planned test of the failover.\n");
    }
    if (entry->writers[0] != '\0') {
        add_data_warning(out, entry);
    }
    /* The problem of a maintenance says all that its reminder would. */
    bool lacks_cause = !add_problems(out, entry, headline) && !is_reminder;
    bool lists_ended = is_risk && strcmp(phase, "begin") != 0 && json_array_size(topic->ended) > 0;

    if ((lacks_cause && !lists_ended) || is_end) {
        bool has_ended = is_risk && strcmp(phase, "end") == 0;

        text_append(out, "  %s: %s\n", has_ended ? "No longer true" : "Cause", entry->cause);
    }
    if (is_end || count > 0) {
        text_append(out, "  Done so far:%s\n", count == 0 ? " nothing by Baton" : "");
    }
    for (size_t i = 0; i < count; i++) {
        text_append(out, "    %s\n", json_string_value(json_array_get(entry->actions, i)));
    }
    if (is_end) {
        text_append(out, "  Outage: %s\n", format_outage(entry, span, sizeof span));
    } else if (strcmp(phase, "planned") == 0 && entry->outage_ms > 0) {
        text_append(out, "  Interruption: %s\n", format_outage(entry, span, sizeof span));
    }
    text_append(out, "\n");
}

/* Returns true if a failure has left nothing that a person must repair. */
static bool is_all_repaired(const struct topic *topic)
{
    const struct entry *entry;
    const json_t *problem;
    size_t i;

    EACH(entry, topic->entries)
    {
        if (!entry->now.is_served || entry->writers[0] != '\0' || entry->is_planned) {
            return false;
        }
        json_array_foreach(entry->now.problems, i, problem)
        {
            if (!member_equals(problem, "severity", "advice")) {
                return false;
            }
        }
    }
    return topic->kind == TOPIC_FAILURE && !topic->is_unrepaired;
}

json_t *message_describe(const struct topic *topic, const char *phase, int64_t wall_ms)
{
    char names[512] = "", began[DATE_SIZE];
    struct text_buffer body = {memory_calloc(1, BODY_SIZE), BODY_SIZE, 0};
    int64_t began_ms = topic->began_ms;
    const struct entry *entry;
    int omitted = 0;

    EACH(entry, topic->entries)
    {
        began_ms = entry->down_ms != 0 && entry->down_ms < began_ms ? entry->down_ms : began_ms;
        names_append(names, sizeof names, entry->group);
        if (body.len < BODY_MAX) {
            add_group(&body, topic, entry, phase);
        } else {
            omitted++;
        }
    }
    for (size_t i = 0; i < json_array_size(topic->ended); i++) {
        text_append(
            &body, "No longer true: %s\n", json_string_value(json_array_get(topic->ended, i)));
    }
    if (omitted > 0) {
        text_append(&body, "For %d more groups, see: baton status\n", omitted);
    }
    if (strcmp(phase, "end") == 0 && is_all_repaired(topic)) {
        text_append(
            &body, "Nothing is urgent. To learn why it failed, read the logs of %s.\n",
            topic->server[0] != '\0' ? topic->server : "the servers");
    }
    text_append(
        &body, "This began at %s. Details: baton history", date_format(began_ms, false, began));

    char *subject = subject_format(topic, phase);
    json_t *message = message_new(phase, subject, body.text, names, wall_ms);

    free(subject);
    memory_free(body.text);
    return message;
}

/* Says which message names a warning, and which one its end.
 *
 * A message lists all problems of its groups. So the warnings that it is the first to name are one
 * incident, whichever servers they are about, and only the end of the last one needs a message. */
#include "report/message/internal.h"

#include <stdio.h>
#include <sys/param.h>

#define FLAP_MS  900000 /* a warning that returns within this time has not really ended */
#define YIELD_MS 120000 /* a warning waits this long for the message about a worse one */
#define KEY_MAX  (GROUP_NAME_MAX + GROUP_TEXT_MAX)

#define EACH_WARNING(warning, topic, open)                                                         \
    EACH(topic, (open)->first) EACH(warning, (topic)->warnings)

static bool is_present(const struct warning *warning, int64_t wall_ms)
{
    return get_age_ms(warning->seen_ms, wall_ms) < TOPIC_STALE_MS;
}

static bool is_ending(const struct warning *warning, int64_t wall_ms)
{
    return !is_present(warning, wall_ms) && warning->patience_ms == 0;
}

/* Returns the number of the warning's groups that the topic's messages describe. */
static size_t count_listed(const struct topic *topic, const struct warning *warning)
{
    const struct entry *entry;
    size_t count = 0;

    EACH(entry, topic->entries)
    {
        count += json_object_get(warning->groups, entry->group) != nullptr;
    }
    return count;
}

static bool is_listed(const struct topic *topic, const struct warning *warning)
{
    return count_listed(topic, warning) == json_object_size(warning->groups);
}

/* ---- Flapping ---- */

static const char *format_key(const struct topic *risk, const struct warning *warning, char *key)
{
    snprintf(key, KEY_MAX, "%s %s", risk->server, warning->key);
    return key;
}

void warnings_note_seen(
    struct topics *open, const struct topic *risk, struct warning *warning, int64_t wall_ms)
{
    char key[KEY_MAX];
    int64_t seen_ms = warning->seen_ms != 0
                          ? warning->seen_ms
                          : get_integer(open->departures, format_key(risk, warning, key));
    int64_t away_ms = get_age_ms(seen_ms, wall_ms);
    bool has_returned = warning->seen_ms == 0 || warning->patience_ms > 0;

    if (has_returned && seen_ms != 0 && away_ms < FLAP_MS) {
        warning->patience_ms = MAX(warning->patience_ms, 2 * away_ms);
    }
    warning->seen_ms = wall_ms;
}

static void note_departure(
    struct topics *open, const struct topic *risk, const struct warning *warning, int64_t wall_ms)
{
    char key[KEY_MAX];
    const char *old;
    json_t *seen_ms;
    void *next;

    json_object_foreach_safe(open->departures, next, old, seen_ms)
    {
        if (get_age_ms(json_integer_value(seen_ms), wall_ms) >= FLAP_MS) {
            json_object_del(open->departures, old);
        }
    }
    if (open->departures == nullptr) {
        open->departures = json_object();
    }
    json_object_set_new_nocheck(
        open->departures, format_key(risk, warning, key), json_integer(warning->seen_ms));
}

/* ---- The end ---- */

/* Returns another topic, or the same one, whose last message will do for the warning's end: that of
 * a failure that is ending, or of a companion that leaves as much to do or is ending too. */
static struct topic *find_heir(
    const struct topics *open, const struct warning *ended, int64_t wall_ms)
{
    const struct warning *other;
    struct topic *topic;

    EACH(topic, open->first)
    {
        if (topic->kind == TOPIC_FAILURE && topic->is_announced && is_listed(topic, ended) &&
            get_age_ms(topic->active_ms, wall_ms) >= TOPIC_STALE_MS) {
            return topic;
        }
    }
    EACH_WARNING(other, topic, open)
    {
        bool is_companion = other != ended && other->is_announced &&
                            other->sent_ms == ended->sent_ms && ended->sent_ms != 0;

        if (is_companion && (other->rank >= ended->rank || is_ending(other, wall_ms))) {
            return topic;
        }
    }
    return nullptr;
}

static bool has_announced_warning(const struct topic *risk)
{
    const struct warning *warning = risk->warnings;

    while (warning != nullptr && !warning->is_announced) {
        warning = warning->next;
    }
    return warning != nullptr;
}

static void end_warning(
    struct topics *open, struct topic *risk, struct warning *warning, int64_t wall_ms)
{
    struct topic *heir = find_heir(open, warning, wall_ms);

    json_array_append_new(risk->ended, text_to_json(warning->cause));
    note_departure(open, risk, warning, wall_ms);
    risk_drop_warning(risk, warning);
    risk->owes_end |= heir == nullptr;
    if (heir != risk && !risk->owes_end) {
        json_array_extend(heir->ended, risk->ended);
        json_array_clear(risk->ended);
        risk->is_announced = has_announced_warning(risk);
    }
}

void warnings_remove_ended(struct topics *open, int64_t wall_ms)
{
    struct topic *risk;

    EACH(risk, open->first)
    {
        for (struct warning *warning = risk->warnings, *next; warning != nullptr; warning = next) {
            int64_t away_ms = get_age_ms(warning->seen_ms, wall_ms);

            next = warning->next;
            if (!warning->is_announced && away_ms >= REPLAY_RELAPSE_MS) {
                risk_drop_warning(risk, warning);
            } else if (away_ms >= REPLAY_RELAPSE_MS + warning->patience_ms) {
                end_warning(open, risk, warning, wall_ms);
            }
        }
    }
}

/* ---- The beginning ---- */

/* Returns the worst of the risk's warnings that are due and have had no message, or NULL. */
static const struct warning *find_due(const struct topic *risk)
{
    const struct warning *warning, *worst = nullptr;

    EACH(warning, risk->warnings)
    {
        if (warning->is_due && !warning->is_reported &&
            (worst == nullptr || warning->rank > worst->rank)) {
            worst = warning;
        }
    }
    return worst;
}

/* Returns true if a worse warning is about to have a message, which will list this one. */
static bool is_outranked(const struct topics *open, const struct warning *warning, int64_t wall_ms)
{
    bool can_wait = get_age_ms(warning->began_ms, wall_ms) < YIELD_MS;
    const struct warning *other;
    const struct topic *risk;

    EACH_WARNING(other, risk, open)
    {
        bool is_coming = other->is_due || (can_wait && is_present(other, wall_ms));

        if (!other->is_reported && is_coming && other->rank > warning->rank &&
            is_listed(risk, warning)) {
            return true;
        }
    }
    return false;
}

/* A warning of another risk is announced too, unless the subject would understate it. */
static void announce(
    struct topics *open, const struct topic *sender, enum warning_rank rank, int64_t wall_ms)
{
    struct warning *warning;
    struct topic *risk;

    EACH_WARNING(warning, risk, open)
    {
        bool is_covered = is_listed(sender, warning) && is_present(warning, wall_ms) &&
                          warning->rank <= rank && !risk_is_reminder(risk);

        if (!warning->is_reported && (risk == sender || is_covered)) {
            warning->is_reported = warning->is_announced = risk->is_announced = true;
            warning->sent_ms = wall_ms;
        }
    }
}

const char *warnings_take_phase(struct topics *open, struct topic *risk, int64_t wall_ms)
{
    const struct warning *due = find_due(risk), *warning;

    if (due != nullptr && !is_outranked(open, due, wall_ms)) {
        if (risk->code[0] == '\0' && due->rank == WARNING_MINOR) { /* No failover is at risk. */
            snprintf(risk->code, sizeof risk->code, "%.*s", (int)strcspn(due->key, " "), due->key);
        }
        announce(open, risk, due->rank, wall_ms);
        return "begin";
    }
    EACH(warning, risk->warnings)
    {
        if (!warning->is_reported || is_ending(warning, wall_ms)) {
            return nullptr; /* The message about that will name what has ended. */
        }
    }
    return risk->owes_end && risk->warnings != nullptr ? "update" : nullptr;
}

void warnings_mark_listed(struct topics *open, const struct topic *topic, int64_t wall_ms)
{
    const struct entry *entry;
    struct warning *warning;
    struct topic *risk;

    if (topic->kind == TOPIC_FAILURE) {
        EACH_WARNING(warning, risk, open)
        {
            warning->is_reported |= count_listed(topic, warning) > 0;
        }
        return;
    }
    /* Failed work is the beginning of an incident, whose warnings say why it has failed. */
    EACH(entry, topic->entries)
    {
        if (strcmp(entry->verdict, "failed") == 0) {
            announce(open, topic, WARNING_URGENT, wall_ms);
        }
    }
}

/* Translates the words of a command line into the actions of a scenario, which validates them.
 *
 *     crash server01 at 2m failover to=server01      at(11, crash("server01")),
 *                                                    at(131, failover({ to = "server01" })),
 *
 * "at TIME" belongs to the events after it; but if the line ends with a time, to the event before.
 */
#include "internal.h"

#include "base/spelling.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

#define EVENTS_MAX 64
#define DIGITS     "0123456789"

/* The actions that are not in the simulator's table of faults. */
static const char *const actions[] = {
    "fail_probe",  "pass_probe",      "fail_check",   "pass_check", "command_prints",
    "url_answers", "kill_daemon",     "start_daemon", "failover",   "failback",
    "maintenance", "end_maintenance", "pause",        "resume",     "confirm_stopped",
    "drill",       "fence_drill",     "reload",       "alert.down", "alert.clear",
    "stop",        "start",           "restart",      "fail_hook",  "pass_hook",
    "begins",      "slow_hook",       "probe_value",  "keep",       "confirm_reset",
};

struct typed_event {
    const char *name;
    size_t first, end; /* the words of the arguments */
    int64_t at_ms;
};

const char *dry_run_event_name(int index)
{
    if (index < SIM_FAULTS) {
        return sim_fault_definition((enum sim_fault_kind)index)->name;
    }
    return (size_t)(index - SIM_FAULTS) < sizeof actions / sizeof actions[0]
               ? actions[index - SIM_FAULTS]
               : NULL;
}

/* Returns the event that `word` names, also with "-" for "_"; or NULL. */
static const char *find_event(const char *word)
{
    const char *name;

    for (int i = 0; (name = dry_run_event_name(i)) != NULL; i++) {
        size_t at = 0;

        while (name[at] != '\0' && (word[at] == name[at] || (word[at] == '-' && name[at] == '_'))) {
            at++;
        }
        if (name[at] == '\0' && word[at] == '\0') {
            break;
        }
    }
    return name;
}

bool dry_run_is_event(const char *word)
{
    return find_event(word) != NULL || strcmp(word, "at") == 0;
}

static const char *get_word(const struct dry_run *dry_run, size_t index)
{
    const char *word = json_string_value(json_array_get(dry_run->events, index));

    return word != NULL ? word : "";
}

static bool is_node(const struct dry_run *dry_run, const char *word)
{
    return names_find(NODES_OF(&dry_run->simulation->site), word) >= 0;
}

static bool is_number(const char *word)
{
    const char *digits = word + (word[0] == '-'), *rest = digits + strspn(digits, DIGITS);

    return rest > digits &&
           (rest[0] == '\0' || (rest[0] == '.' && rest[1 + strspn(rest + 1, DIGITS)] == '\0'));
}

void words_write_string(FILE *out, const char *text)
{
    fputc('"', out);
    for (; *text != '\0'; text++) {
        bool is_special = *text == '"' || *text == '\\' || (unsigned char)*text < ' ';

        fprintf(out, is_special ? "\\%03d" : "%c", *text);
    }
    fputc('"', out);
}

static void write_value(FILE *out, const struct dry_run *dry_run, const char *word, bool is_text)
{
    int64_t ms;

    is_text = is_text || is_node(dry_run, word);
    if (!is_text && is_number(word)) {
        fputs(word, out);
    } else if (!is_text && spelling_is_true(word)) {
        fputs("true", out);
    } else if (!is_text && spelling_is_false(word)) {
        fputs("false", out);
    } else if (!is_text && spelling_parse_duration(word, &ms)) {
        fputs(TIME(ms), out);
    } else {
        words_write_string(out, word);
    }
}

/* Returns the number of arguments that an event takes as they are, such as the name of a probe. */
static size_t count_texts(const char *name)
{
    if (strstr(name, "_hook") != NULL) {
        return 1;
    }
    return strstr("fail_probe pass_probe fail_check pass_check command_prints url_answers", name) !=
                   NULL
               ? 2
               : 0;
}

static bool has_key(const char *word, const char *key)
{
    return strncmp(word, key, strlen(key)) == 0 && word[strlen(key)] == '=';
}

static void write_event(FILE *out, const struct dry_run *dry_run, const struct typed_event *event)
{
    bool has_options = false;
    int64_t ms;

    fprintf(out, "    at(%s, %s(", TIME(dry_run->present_ms + event->at_ms), event->name);
    for (size_t i = event->first; i < event->end; i++) {
        const char *word = get_word(dry_run, i);
        size_t key = strspn(word, "abcdefghijklmnopqrstuvwxyz_");
        bool is_text = i < event->first + count_texts(event->name);

        fputs(i > event->first ? ", " : "", out);
        if (is_text || key == 0 || word[key] != '=') {
            write_value(out, dry_run, word, is_text);
            continue;
        }
        fprintf(out, "%s[\"%.*s\"] = ", has_options ? "" : "{ ", (int)key, word);
        has_options = true;
        if (has_key(word, "ends") && spelling_parse_duration(word + 5, &ms)) {
            fputs(TIME(dry_run->present_ms + ms), out);
        } else {
            write_value(out, dry_run, word + key + 1, has_key(word, "reason"));
        }
    }
    if (strstr(event->name, "_probe") != NULL && event->end == event->first + 1) {
        fputs(", \"?\"", out); /* The error for this name lists the probes. */
    }
    fputs(has_options ? " })),\n" : ")),\n", out);
}

static enum baton_err fail_unknown_event(const char *word, struct baton_error *error)
{
    char names[BATON_ERROR_TEXT_MAX];
    struct text_buffer out = {names, sizeof names, 0};

    for (int i = 0; dry_run_event_name(i) != NULL; i++) {
        text_append(&out, "%s%s", i > 0 ? ", " : "", dry_run_event_name(i));
    }
    return baton_fail(
        error, BATON_INVALID,
        "there is no fault or event '%.40s'; there are: %s. See baton-scenario(7)", word, names);
}

/* Returns the index of the word after the arguments of an event. */
static size_t skip_arguments(const struct dry_run *dry_run, const struct typed_event *event)
{
    size_t i = event->first;

    for (int kind = 0; kind < SIM_FAULTS; kind++) {
        const struct sim_fault_definition *fault = sim_fault_definition((enum sim_fault_kind)kind);

        if (fault->name == event->name && fault->shape == SIM_SHAPE_NODE &&
            is_node(dry_run, get_word(dry_run, i))) {
            return i + 1;
        }
    }
    while (i < json_array_size(dry_run->events) &&
           (i < event->first + count_texts(event->name) || is_node(dry_run, get_word(dry_run, i)) ||
            !dry_run_is_event(get_word(dry_run, i)))) {
        i++;
    }
    return i;
}

static enum baton_err parse_events(
    const struct dry_run *dry_run, struct typed_event *events, size_t *count,
    struct baton_error *error)
{
    size_t n_words = json_array_size(dry_run->events);
    bool times_follow = n_words > 2 && strcmp(get_word(dry_run, n_words - 2), "at") == 0;
    int64_t at_ms = 0;

    for (size_t i = 0; i < n_words || *count == 0;) {
        struct typed_event event = {find_event(get_word(dry_run, i)), i + 1, 0, at_ms};

        if (strcmp(get_word(dry_run, i), "at") == 0) {
            if (!spelling_parse_duration(get_word(dry_run, i + 1), &at_ms) ||
                at_ms > SCENARIO_NEAR_MAX_MS ||
                spelling_resembles_clock(get_word(dry_run, i + 1))) {
                return baton_fail(
                    error, BATON_INVALID,
                    "'at %.40s': write a time from now, such as 90, 90s or 5m; at most a day. For "
                    "a time of day, write: begins 22:30",
                    get_word(dry_run, i + 1));
            }
            if (times_follow && *count > 0) {
                events[*count - 1].at_ms = at_ms;
            }
            i += 2;
        } else if (event.name == NULL) {
            return fail_unknown_event(get_word(dry_run, i), error);
        } else if (
            strstr(event.name, "_share") != NULL && dry_run->simulation->site.share == NULL) {
            return baton_fail(
                error, BATON_INVALID, "%s: the group %s has no <share>", event.name,
                dry_run->simulation->site.group);
        } else if (*count == EVENTS_MAX) {
            return baton_fail(
                error, BATON_LIMIT, "more than %d events: write a scenario file", EVENTS_MAX);
        } else {
            i = event.end = skip_arguments(dry_run, &event);
            events[(*count)++] = event;
        }
    }
    return BATON_OK;
}

static bool matches_format(const char *text, const char *format, struct tm *local)
{
    struct tm parsed = *local;
    const char *rest = strptime(text, format, &parsed);

    if (rest == NULL || *rest != '\0') {
        return false;
    }
    *local = parsed;
    return true;
}

/* Changes `*wall_ms` to "22:30" of the same day, "Sun 22:30" of the same or a following day, or
 * "2027-03-28 22:30". */
static bool parse_local_time(const char *text, int64_t *wall_ms)
{
    time_t now = (time_t)(*wall_ms / 1000);
    struct tm local;
    int today = localtime_r(&now, &local)->tm_wday;

    if (matches_format(text, "%a %H:%M", &local)) {
        local.tm_mday += (local.tm_wday - today + 7) % 7;
    } else if (
        !matches_format(text, "%H:%M", &local) && !matches_format(text, "%Y-%m-%d %H:%M", &local)) {
        return false;
    }
    local.tm_sec = 0;
    local.tm_isdst = -1;
    *wall_ms = (int64_t)mktime(&local) * 1000;
    return true;
}

enum baton_err words_read_beginning(struct dry_run *dry_run, struct baton_error *error)
{
    struct typed_event events[EVENTS_MAX];
    size_t count = 0;
    enum baton_err err = parse_events(dry_run, events, &count, error);

    for (size_t i = 0; i < count && err == BATON_OK; i++) {
        char text[GROUP_NAME_MAX] = "";
        struct text_buffer out = {text, sizeof text, 0};

        if (strcmp(events[i].name, "begins") != 0) {
            continue;
        }
        for (size_t k = events[i].first; k < events[i].end; k++) {
            text_append(&out, "%s%s", out.len > 0 ? " " : "", get_word(dry_run, k));
        }
        if (!parse_local_time(text, &dry_run->wall_ms)) {
            err = baton_fail(
                error, BATON_INVALID,
                "'begins %s': write a local time as 22:30, Sun 22:30 or 2027-03-28 22:30", text);
        }
    }
    return err;
}

static int compare_events(const void *left, const void *right)
{
    const struct typed_event *a = left, *b = right;

    return (a->at_ms != b->at_ms ? a->at_ms < b->at_ms : a->first < b->first) ? -1 : 1;
}

enum baton_err words_write_events(
    FILE *out, const struct dry_run *dry_run, int64_t *last_ms, struct baton_error *error)
{
    struct typed_event events[EVENTS_MAX];
    size_t count = 0;
    enum baton_err err = parse_events(dry_run, events, &count, error);

    qsort(events, count, sizeof events[0], compare_events);
    for (size_t i = 0; i < count; i++) {
        if (strcmp(events[i].name, "begins") != 0) {
            write_event(out, dry_run, &events[i]);
        }
        *last_ms = dry_run->present_ms + events[i].at_ms;
    }
    return err;
}

/* The subject of a message: "mail is up: a failure on server01; check today". */
#include "base/names.h"
#include "report/message/internal.h"
#include "report/message/message.h"

#define WORD_MAX 11 /* only a name is longer */

/* What a subject leaves to the body if it would be too long. */
enum omission {
    OMIT_NOTHING,
    OMIT_SERVER,
    OMIT_GROUPS, /* it only counts them */
};

struct subject {
    struct text_buffer out;
    enum omission omission;
};

/* The warnings that are not about a failover. */
static const struct {
    const char *name, *words; /* `name` is the problem's code */
    bool names_server;
} warning_words[] = {
    {"hook-failed", "a hook script has failed", true},
    {"full", "new clients are REFUSED", true},
    {"unavailable", "clients are REFUSED", true},
    {"probe-failed", "a probe fails", true},
    {"probe-warning", "a probe warns", false},
    {"optional-resource", "an optional resource has failed", false},
    {"clock", "the clock is wrong", true},
    {"local-data", "it can't fail over: its data is not shared", false},
    {"data-question", "a question about its data", false},
    {"mail-blocked", "queued mail is stuck", true},
    {"mail-stranded", "queued mail waits", true},
    {"certificate", "a certificate needs attention", false},
    {"program-missing", "a server lacks a program", false},
    {"change-pending", "a configuration change is not applied yet", false},
    {"on-controller", "it runs on Baton's own machine", false},
};

static int find_words(const char *code)
{
    return names_find(
        NAMES_OF(warning_words, sizeof warning_words / sizeof warning_words[0]), code);
}

bool subject_is_about_failover(const char *code)
{
    return find_words(code) < 0 || strcmp(code, "local-data") == 0;
}

static int rank_state(const struct entry *entry)
{
    if (strstr(entry->now.state, "DOWN") != NULL) {
        return strcmp(entry->now.state, "DOWN") == 0 ? 3 : 2;
    }
    return strcmp(entry->now.state, "up") == 0 ? 0 : 1;
}

/* Names the groups whose service is worst off, and returns one of them. */
static const struct entry *add_state(struct subject *subject, const struct topic *topic)
{
    const struct entry *entry, *worst = topic->entries;
    char names[GROUP_TEXT_MAX] = "";
    int count = 0;

    EACH(entry, topic->entries)
    {
        worst = rank_state(entry) > rank_state(worst) ? entry : worst;
    }
    EACH(entry, topic->entries)
    {
        if (strcmp(entry->now.state, worst->now.state) == 0) {
            names_append(names, sizeof names, entry->group);
            count++;
        }
    }
    if (count > 1 && subject->omission == OMIT_GROUPS) {
        snprintf(names, sizeof names, "%d groups", count);
    }
    text_append(&subject->out, "%s ", names);
    if (strcmp(worst->now.state, "may be DOWN") != 0) {
        text_append(&subject->out, "%s ", count > 1 ? "are" : "is");
    }
    text_append(&subject->out, "%s: ", worst->now.state);
    return worst;
}

/* Returns true if a group has a problem that nobody has asked for. NULL matches any code. */
static bool has_problem(const struct topic *topic, const char *code)
{
    const struct entry *entry;
    const json_t *problem;
    size_t i;

    EACH(entry, topic->entries)
    {
        json_array_foreach(entry->now.problems, i, problem)
        {
            bool counts = !member_equals(problem, "severity", "advice") &&
                          !member_is_true(problem, "planned");

            if (counts && (code == NULL || member_equals(problem, "code", code))) {
                return true;
            }
        }
    }
    return false;
}

/* Returns a warning that some clients may feel, or NULL. */
static const json_t *find_refusal(const struct topic *topic)
{
    const struct entry *entry;
    const json_t *problem;
    size_t i;

    EACH(entry, topic->entries)
    {
        json_array_foreach(entry->now.problems, i, problem)
        {
            if (member_is_true(problem, "refuses_clients")) {
                return problem;
            }
        }
    }
    return NULL;
}

static bool has_critical_problem(const struct entry *entry)
{
    return json_find_item(entry->now.problems, "severity", "critical") != NULL;
}

static const struct entry *find_writers(const struct topic *topic)
{
    const struct entry *entry = topic->entries;

    while (entry != NULL && entry->writers[0] == '\0') {
        entry = entry->next;
    }
    return entry;
}

static const struct entry *find_failed_work(const struct topic *topic)
{
    const struct entry *entry = topic->entries;

    while (entry != NULL && strcmp(entry->verdict, "failed") != 0) {
        entry = entry->next;
    }
    return entry;
}

static void add_server(struct subject *subject, const struct topic *topic, const char *link)
{
    if (topic->server[0] != '\0' && subject->omission == OMIT_NOTHING) {
        text_append(&subject->out, " %s %s", link, topic->server);
    }
}

static void add_planned(struct subject *subject, const struct topic *topic)
{
    const struct entry *failed = find_failed_work(topic), *first = topic->entries;

    if (failed != NULL) {
        text_append(
            &subject->out, "%s %s", failed->work[0] != '\0' ? failed->work : "the work",
            failed->is_cancelled ? "was cancelled" : "FAILED");
    } else if (strcmp(first->work, "reminder") == 0) {
        text_append(&subject->out, "a server is still in maintenance");
    } else {
        text_append(
            &subject->out, "planned work%s%s", first->work[0] != '\0' ? ": " : "", first->work);
        text_append(&subject->out, "%s%s", first->verdict[0] != '\0' ? " " : "", first->verdict);
        text_append(
            &subject->out, "%s", has_problem(topic, "hook-failed") ? ", but a hook failed" : "");
    }
}

/* Of several warnings about a server, one that clients feel names the message. */
static void add_risk(struct subject *subject, const struct topic *topic)
{
    const json_t *refusal = find_refusal(topic);
    bool is_felt = refusal != NULL &&
                   (topic->server[0] == '\0' || member_equals(refusal, "subject", topic->server));
    const char *code = is_felt ? get_string(refusal, "code") : topic->code;
    int row = find_words(code);

    /* A probe's warning that clients feel is more than a warning. */
    bool has_words = row >= 0 && !(is_felt && strcmp(code, "probe-warning") == 0);

    if (strcmp(code, "optional-resource") == 0 && topic->server[0] != '\0') {
        text_append(&subject->out, "an optional resource is at risk");
        add_server(subject, topic, "on");
    } else if (has_words) {
        text_append(&subject->out, "%s", warning_words[row].words);
        if (warning_words[row].names_server) {
            add_server(subject, topic, "on");
        }
    } else if (is_felt) {
        text_append(&subject->out, "some clients may fail");
        add_server(subject, topic, "on");
    } else {
        text_append(&subject->out, "a failover is at risk");
        add_server(subject, topic, "because of");
    }
}

static void add_risk_server(struct subject *subject, const struct topic *topic)
{
    int row = find_words(topic->code);

    if (row < 0 || warning_words[row].names_server) {
        add_server(subject, topic, "about");
    }
}

static bool is_failed_drill(const struct entry *entry)
{
    return strcmp(entry->work, "drill") == 0 && strcmp(entry->verdict, "failed") == 0;
}

static void add_failure(
    struct subject *subject, const struct topic *topic, const struct entry *worst)
{
    if (!worst->is_planned) {
        if (is_failed_drill(worst)) {
            text_append(&subject->out, "drill FAILED: ");
        } else if (worst->now.is_served && !has_critical_problem(worst)) {
            bool has_returned =
                json_find_item(worst->now.problems, "subject", topic->server) == NULL;

            text_append(&subject->out, "%s", has_returned ? "recovered from " : "in spite of ");
        }
        text_append(&subject->out, "a failure");
        add_server(subject, topic, "on");
    } else if (find_failed_work(topic) != NULL) {
        add_planned(subject, topic);
    } else {
        text_append(&subject->out, "planned work takes long");
    }
}

/* Only what has left nothing to repair, with the service up, is "resolved". */
static void add_failure_end(
    struct subject *subject, const struct topic *topic, const struct entry *worst)
{
    const char *what = worst->is_planned ? "slow planned work" : "a failure";
    bool names_server = topic->server[0] != '\0' && subject->omission == OMIT_NOTHING;

    if (worst->is_planned && find_failed_work(topic) != NULL) {
        add_planned(subject, topic);
    } else if (strcmp(worst->now.state, "stopped") == 0) {
        text_append(&subject->out, "on purpose, after %s", what);
    } else if (!worst->now.is_served) {
        text_append(&subject->out, "removed after %s", what);
    } else if (topic->is_unrepaired) {
        text_append(
            &subject->out, "%s still needs repair after %s",
            names_server ? topic->server : "a server", is_failed_drill(worst) ? "a drill" : what);
    } else if (has_problem(topic, "hook-failed")) {
        text_append(&subject->out, "a hook still fails after %s", what);
    } else {
        text_append(&subject->out, "resolved: %s", what);
        if (!worst->is_planned) {
            add_server(subject, topic, "on");
        }
    }
}

/* `is_end` is false if other warnings about the server remain. */
static void add_risk_end(
    struct subject *subject, const struct topic *topic, const struct entry *worst, bool is_end)
{
    bool is_resolved = is_end && worst->now.is_served;

    if (strcmp(worst->now.state, TOPIC_REMOVED) == 0) {
        text_append(&subject->out, "removed during the warning");
        add_risk_server(subject, topic);
        return;
    }
    text_append(&subject->out, "%s", is_resolved ? "resolved: " : "");
    text_append(&subject->out, "%s", is_end ? "the warning" : "one of the warnings");
    add_risk_server(subject, topic);
    text_append(&subject->out, "%s", is_resolved ? "" : " is over");
}

static bool is_down(const struct entry *entry)
{
    return strstr(entry->now.state, "DOWN") != NULL;
}

bool subject_advises_waiting(const struct topic *topic, const struct entry *entry)
{
    return is_down(entry) && entry->now.is_busy && topic->urgency == 0 && entry->writers[0] == '\0';
}

static const char *choose_action(const struct topic *topic, const struct entry *worst, bool is_end)
{
    bool is_warning = topic->kind == TOPIC_RISK && !is_end;

    if (subject_advises_waiting(topic, worst)) {
        return worst->is_planned ? "wait, it is still under way" : "wait, repair is under way";
    }
    if (is_down(worst) || strcmp(worst->now.state, TOPIC_UNKNOWN) == 0 ||
        find_refusal(topic) != NULL || has_problem(topic, "mail-blocked")) {
        return "check now";
    }
    if (is_warning || has_problem(topic, NULL) || find_failed_work(topic) != NULL ||
        strcmp(worst->work, "reminder") == 0 || strcmp(worst->now.state, TOPIC_REMOVED) == 0) {
        return "check today";
    }
    return "no action needed";
}

/* Baton does nothing about an outage in a pause. */
static bool is_left_down(const struct entry *entry)
{
    return is_down(entry) && !entry->now.is_busy &&
           topic_find_problem(entry->now.problems, "paused", NULL) != NULL;
}

static void write_subject(struct subject *subject, const struct topic *topic, const char *phase)
{
    const struct entry *worst = add_state(subject, topic);
    bool is_end = strcmp(phase, "end") == 0, is_update = strcmp(phase, "update") == 0;
    bool is_alarm = !is_end && !is_update && topic->kind != TOPIC_PLANNED;
    bool needs_person = is_alarm && (topic->urgency > 0 || is_left_down(worst));
    bool has_recovered = topic->kind == TOPIC_FAILURE && worst->now.is_served && !needs_person;
    const json_t *refusal = find_refusal(topic);

    /* Only a person can tell whether the data has survived a second instance. */
    if (find_writers(topic) != NULL) {
        text_append(&subject->out, "ACTION NEEDED: check the data; it ran on two servers");
        return;
    }
    /* Nothing is "resolved" or "recovered" while clients are refused. */
    if (refusal != NULL && (is_end || is_update || has_recovered)) {
        text_append(&subject->out, "some clients may still fail");
        if (subject->omission == OMIT_NOTHING && has_text(refusal, "subject")) {
            text_append(&subject->out, " on %s", get_string(refusal, "subject"));
        }
        text_append(&subject->out, "; check now");
        return;
    }
    text_append(&subject->out, "%s", needs_person ? "ACTION NEEDED: " : "");
    if (topic->kind == TOPIC_PLANNED) {
        add_planned(subject, topic);
    } else if (topic->kind == TOPIC_RISK && is_alarm) {
        add_risk(subject, topic);
    } else if (topic->kind == TOPIC_RISK) {
        add_risk_end(subject, topic, worst, is_end);
    } else if (is_alarm) {
        add_failure(subject, topic, worst);
    } else {
        add_failure_end(subject, topic, worst);
    }
    if (!needs_person) {
        text_append(&subject->out, "; %s", choose_action(topic, worst, is_end));
    } else if (topic->kind == TOPIC_FAILURE && is_left_down(worst)) {
        text_append(&subject->out, "; Baton is paused");
    }
}

static size_t measure_word(const char *word)
{
    return strcspn(word, " ,:;");
}

static char *find_longest_word(char *text)
{
    char *longest = text;

    for (char *at = text; *at != '\0'; at++) {
        longest = measure_word(at) > measure_word(longest) ? at : longest;
    }
    return longest;
}

/* A name loses its middle, because those of servers often differ at their end. */
bool subject_shorten(char *subject)
{
    while (strlen(subject) > MESSAGE_SUBJECT_MAX) {
        char *word = find_longest_word(subject);
        size_t length = measure_word(word);
        char *middle = word + length / 2;

        if (length <= WORD_MAX) {
            return false;
        }
        memmove(middle, middle + 1, strlen(middle));
        word[(length - 1) / 2] = '~';
    }
    return true;
}

char *subject_format(const struct topic *topic, const char *phase)
{
    char text[TOPIC_TEXT_MAX];

    for (enum omission omission = OMIT_NOTHING; omission <= OMIT_GROUPS; omission++) {
        write_subject(&(struct subject){{text, sizeof text, 0}, omission}, topic, phase);
        if (subject_shorten(text)) {
            break;
        }
    }
    return strdup(text);
}

/* Verdicts as monitoring systems want them. */
#include "api/status/verdict_internal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define STATE_LOOKUP "baton.state" /* tools/monitoring/baton.state.ovl */
#define NODE_LOOKUP  "baton.node"

static const char *const level_names[] = {"ok", "warning", "critical", "unknown"};
static const char *const level_words[] = {"OK", "WARNING", "CRITICAL", "UNKNOWN"};

json_t *verdict_json(const json_t *group)
{
    struct verdict verdict;

    verdict_judge(group, &verdict);
    return json_pack(
        "{s:s,s:b,s:s,s:s,s:s}", "level", level_names[verdict.level], "busy", verdict.busy, "state",
        verdict.state, "text", verdict.text, "advice", verdict.advice);
}

/* The names of the servers that are in maintenance; a new reference. */
static json_t *in_maintenance(const json_t *group)
{
    json_t *names = json_array();
    const json_t *node;
    size_t i;

    json_array_foreach(json_object_get(group, "nodes"), i, node)
    {
        if (text_of(node, "maintenance")[0] != '\0') {
            json_array_append(names, json_object_get(node, "name"));
        }
    }
    return names;
}

static int count_in_maintenance(const json_t *group)
{
    json_t *names = in_maintenance(group);
    int count = (int)json_array_size(names);

    json_decref(names);
    return count;
}

/* A probe that is made on this node now, and was. */
static bool has_latency(const json_t *probe)
{
    return !json_is_true(json_object_get(probe, "resting")) &&
           json_object_get(probe, "age_ms") != NULL;
}

/* How bad: what is known to be bad comes before what is not known. */
static int weight(enum verdict_level level)
{
    return level == VERDICT_CRITICAL  ? 3
           : level == VERDICT_WARNING ? 2
           : level == VERDICT_OK      ? 0
                                      : 1;
}

/* One line, without what has a meaning to Nagios. */
static void put_plain(FILE *out, const char *text)
{
    for (; *text != '\0'; text++) {
        fputc(*text == '|' ? '/' : (unsigned char)*text < ' ' ? ' ' : *text, out);
    }
}

/* ---- Nagios ---------------------------------------------------------------------------------- */

/* 'label'=value[unit];[warn];[crit];[min];[max], by the plugins' guidelines. */
static void put_figures(FILE *out, const json_t *group, bool alone)
{
    const json_t *moves = json_object_get(group, "moves"), *probe;
    const char *name = alone ? "" : text_of(group, "name"), *gap = alone ? "" : " ";
    size_t i;

    fprintf(
        out, " '%s%sactive'=%d;;1:;0;1", name, gap,
        strcmp(text_of(owner_of(group), "state"), "Active") == 0);
    fprintf(
        out, " '%s%smoves'=%d;;;0;%d", name, gap, (int)number_of(moves, "count"),
        (int)number_of(moves, "max"));
    if (!alone) {
        return;
    }
    fprintf(out, " 'epoch'=%lld", (long long)number_of(group, "epoch"));
    json_array_foreach(json_object_get(owner_of(group), "probes"), i, probe)
    {
        int64_t us = number_of(probe, "latency_us");

        if (has_latency(probe)) {
            fprintf(
                out, " '%s'=%lld.%06llds;;;0", text_of(probe, "name"), (long long)(us / 1000000),
                (long long)(us % 1000000));
        }
    }
    fprintf(out, " 'maintenance'=%d;;;0", count_in_maintenance(group));
}

static void put_one(FILE *out, const json_t *group, const struct verdict *verdict)
{
    char *headline = verdict_headline(group, verdict, true);

    put_plain(out, headline);
    free(headline);
}

/* Those that are not well, the worst first; or that all are. */
static void put_summary(
    FILE *out, const json_t *groups, const struct verdict *verdict, size_t count)
{
    const char *gap = "";
    int bad;
    size_t i;

    for (bad = 3; bad > 0; bad--) {
        for (i = 0; i < count; i++) {
            if (weight(verdict[i].level) == bad) {
                fputs(gap, out);
                put_one(out, json_array_get(groups, i), &verdict[i]);
                gap = " // ";
            }
        }
    }
    if (gap[0] != '\0') {
        return;
    }
    if (count == 1) {
        put_one(out, json_array_get(groups, 0), &verdict[0]);
    } else {
        fprintf(out, "%zu groups are served", count);
    }
}

static void put_nagios(
    FILE *out, const json_t *groups, const struct verdict *verdict, size_t count,
    enum verdict_level level)
{
    size_t i;

    fprintf(out, "BATON %s - ", level_words[level]);
    put_summary(out, groups, verdict, count);
    fputs(" |", out);
    for (i = 0; i < count; i++) {
        put_figures(out, json_array_get(groups, i), count == 1);
    }
    fputc('\n', out);
}

/* ---- PRTG ------------------------------------------------------------------------------------ */

/* Takes the reference of `value`. */
static void add_channel(
    json_t *result, const char *name, const char *unit, const char *lookup, json_t *value)
{
    json_t *channel = json_pack("{s:s,s:o,s:s}", "channel", name, "value", value, "unit", unit);

    if (lookup != NULL) {
        json_object_set_new(channel, "valuelookup", json_string(lookup));
    }
    if (json_is_real(value)) {
        json_object_set_new(channel, "float", json_integer(1));
    }
    json_array_append_new(result, channel);
}

static int node_value(const json_t *node)
{
    static const char *const states[] = {"Unknown",  "Standby",     "Active",
                                         "Degraded", "FailingOver", "FailingBack"};
    int i;

    for (i = 5; i > 0 && strcmp(states[i], text_of(node, "state")) != 0; i--) {
    }
    return i;
}

static void add_group(json_t *result, const json_t *group, const struct verdict *verdict)
{
    const json_t *item;
    int failed = 0;
    size_t i;

    add_channel(result, "State", "Custom", STATE_LOOKUP, json_integer((int)verdict->level));
    json_array_foreach(json_object_get(group, "nodes"), i, item)
    {
        add_channel(
            result, text_of(item, "name"), "Custom", NODE_LOOKUP, json_integer(node_value(item)));
    }
    json_array_foreach(json_object_get(json_object_get(group, "readiness"), "checks"), i, item)
    {
        failed += strcmp(text_of(item, "outcome"), "fail") == 0;
    }
    add_channel(result, "Checks that fail", "Count", NULL, json_integer(failed));
    add_channel(
        result, "Unplanned moves", "Count", NULL,
        json_integer(number_of(json_object_get(group, "moves"), "count")));
    add_channel(result, "Epoch", "Count", NULL, json_integer(number_of(group, "epoch")));
    json_array_foreach(json_object_get(owner_of(group), "probes"), i, item)
    {
        if (has_latency(item)) {
            char name[80];

            snprintf(name, sizeof name, "Probe %.64s", text_of(item, "name"));
            add_channel(
                result, name, "TimeResponse", NULL,
                json_real((double)number_of(item, "latency_us") / 1000));
        }
    }
    add_channel(
        result, "Servers in maintenance", "Count", NULL, json_integer(count_in_maintenance(group)));
}

static void put_json(FILE *out, json_t *object)
{
    if (object == NULL || json_dumpf(object, out, JSON_COMPACT | JSON_REAL_PRECISION(6)) != 0) {
        fputs("{}", out);
    }
    fputc('\n', out);
    json_decref(object);
}

/* What Nagios is told, as the sensor's message. */
static json_t *summary_json(const json_t *groups, const struct verdict *verdict, size_t count)
{
    char *text;
    size_t len;
    FILE *out = open_memstream(&text, &len);
    json_t *string;

    put_summary(out, groups, verdict, count);
    fclose(out);
    string = json_string(text);
    free(text);
    return string;
}

static void put_prtg(FILE *out, const json_t *groups, const struct verdict *verdict, size_t count)
{
    json_t *result = json_array();
    size_t i;

    if (count == 1) {
        add_group(result, json_array_get(groups, 0), verdict);
    }
    for (i = 0; i < count && count > 1; i++) {
        add_channel(
            result, text_of(json_array_get(groups, i), "name"), "Custom", STATE_LOOKUP,
            json_integer((int)verdict[i].level));
    }
    put_json(
        out, json_pack(
                 "{s:{s:o,s:o}}", "prtg", "result", result, "text",
                 summary_json(groups, verdict, count)));
}

/* ---- JSON, and the calls --------------------------------------------------------------------- */

static void put_plain_json(
    FILE *out, const json_t *groups, const struct verdict *verdict, size_t count,
    enum verdict_level level)
{
    json_t *list = json_array();
    size_t i;

    for (i = 0; i < count; i++) {
        const json_t *group = json_array_get(groups, i);
        char *text = verdict_headline(group, &verdict[i], false);

        json_array_append_new(
            list, json_pack(
                      "{s:s,s:s,s:s,s:s,s:o}", "name", text_of(group, "name"), "level",
                      level_names[verdict[i].level], "text", text, "advice", verdict[i].advice,
                      "maintenance", in_maintenance(group)));
        free(text);
    }
    put_json(
        out, json_pack(
                 "{s:s,s:o,s:o}", "level", level_names[level], "text",
                 summary_json(groups, verdict, count), "groups", list));
}

bool verdict_format_of(const char *name, enum verdict_format *format)
{
    static const char *const names[] = {"nagios", "prtg", "json"};
    int i;

    for (i = 0; i < 3; i++) {
        if (strcmp(name, names[i]) == 0) {
            *format = (enum verdict_format)i;
            return true;
        }
    }
    return false;
}

char *verdict_text(const json_t *groups, enum verdict_format format, enum verdict_level *level)
{
    size_t count = json_array_size(groups), i;
    struct verdict *verdict = calloc(count + 1, sizeof verdict[0]);
    char *text;
    size_t len;
    FILE *out = open_memstream(&text, &len);

    *level = count == 0 ? VERDICT_UNKNOWN : VERDICT_OK;
    for (i = 0; i < count; i++) {
        verdict_judge(json_array_get(groups, i), &verdict[i]);
        if (weight(verdict[i].level) > weight(*level)) {
            *level = verdict[i].level;
        }
    }
    if (format == VERDICT_NAGIOS) {
        put_nagios(out, groups, verdict, count, *level);
    } else if (format == VERDICT_PRTG) {
        put_prtg(out, groups, verdict, count);
    } else {
        put_plain_json(out, groups, verdict, count, *level);
    }
    free(verdict);
    fclose(out);
    return text;
}

char *verdict_none(enum verdict_level level, const char *why, enum verdict_format format)
{
    char *text;
    size_t len;
    FILE *out = open_memstream(&text, &len);
    json_t *result = json_array();

    if (format == VERDICT_NAGIOS) {
        fprintf(out, "BATON %s - ", level_words[level]);
        put_plain(out, why);
        fputc('\n', out);
    } else if (format == VERDICT_PRTG && level != VERDICT_UNKNOWN) {
        add_channel(result, "State", "Custom", STATE_LOOKUP, json_integer((int)level));
        put_json(out, json_pack("{s:{s:O,s:s}}", "prtg", "result", result, "text", why));
    } else if (format == VERDICT_PRTG) {
        put_json(out, json_pack("{s:{s:i,s:s}}", "prtg", "error", 1, "text", why));
    } else {
        put_json(
            out, json_pack("{s:s,s:s,s:[]}", "level", level_names[level], "text", why, "groups"));
    }
    json_decref(result);
    fclose(out);
    return text;
}

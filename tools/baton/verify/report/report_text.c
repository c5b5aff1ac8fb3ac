/* Prints a scenario's run as text, for a terminal or a log. */
#include "report.h"

#include <string.h>

#define STATES_MAX 16 /* states listed per node */

static const char *get_entry_colour(const struct run_entry *entry)
{
    switch (entry->kind) {
    case RUN_FAULT:
    case RUN_OPERATOR:
    case RUN_ALERT:
        return ansi_bold();
    case RUN_STATE:
        return ansi_status_colour(fsm_state_name(entry->to));
    case RUN_GRANT:
        return ansi_status_colour("running");
    case RUN_OUTAGE:
        return ansi_status_colour(entry->begins ? "fail" : "ok");
    case RUN_PROBE:
        return ansi_status_colour(group_outcome_name(entry->outcome));
    case RUN_STEP:
        return entry->begins ? "" : ansi_status_colour(group_outcome_name(entry->outcome));
    case RUN_QUERY:
    case RUN_HOOK:
    case RUN_CHANGE:
        return ansi_dim();
    default:
        return entry->level >= WORLD_WARNING ? ansi_status_colour("fail") : "";
    }
}

static void print_timeline_entry(
    const struct run_summary *summary, const struct run_entry *entry, int width)
{
    bool command = entry->kind == RUN_COMMAND || entry->kind == RUN_QUERY;
    const char *colour = get_entry_colour(entry);
    char time[48];

    printf(
        "%s %s%s%s ", report_format_time(entry->at_ms, summary->end_ms, time, sizeof time),
        ansi_status_colour("fail"), run_summary_in_outage(summary, entry->at_ms) ? "|" : " ",
        ansi_reset());
    printf(
        "%-*s  %s%-8s%s  ", width, run_summary_entry_node(summary, entry), ansi_dim(),
        run_timeline_kind_name(entry->kind), ansi_reset());
    printf(
        "%s%s%s%s", colour, command ? "$ " : "", run_summary_entry_text(summary, entry),
        colour[0] != '\0' ? ansi_reset() : "");
    if (entry->kind == RUN_COMMAND && entry->name[0] != '\0') {
        printf("  %s(%s)%s", ansi_dim(), entry->name, ansi_reset());
    }
    putchar('\n');
}

static int node_column_width(const struct run_summary *summary)
{
    int width = 0, i;

    for (i = 0; i < summary->n_nodes; i++) {
        width = (int)strlen(summary->node[i]) > width ? (int)strlen(summary->node[i]) : width;
    }
    return width;
}

static void print_state(const struct run_span *span)
{
    printf(
        "%s%s%s", ansi_status_colour(fsm_state_name(span->state)),
        span->state == FSM_UNKNOWN ? "not checked" : fsm_state_name(span->state), ansi_reset());
}

/* Prints a node's states, e.g. "server01  Active until 1:06.2, Degraded until 5:10.0, Standby". Of
 * too many states, only the first STATES_MAX and the last are printed. */
static void print_states(const struct run_summary *summary, int node, int width)
{
    const struct run_span *last = NULL;
    char time[48];
    int i, count = 0;

    printf("  %-*s  ", width, run_summary_node_name(summary, node));
    for (i = 0; i < summary->n_spans; i++) {
        const struct run_span *span = &summary->span[i];

        if (span->node != node || (last != NULL && last->state == span->state)) {
            continue;
        }
        if (last != NULL && count <= STATES_MAX) {
            report_format_time(span->from_ms, summary->end_ms, time, sizeof time);
            printf(" until %s, ", time + strspn(time, " "));
        }
        last = span;
        if (++count <= STATES_MAX) {
            print_state(span);
        }
    }
    if (count > STATES_MAX) {
        printf("%d more, at the end ", count - STATES_MAX);
        print_state(last);
    }
    putchar('\n');
}

void report_print_timeline(const struct run_summary *summary)
{
    int width = node_column_width(summary), i;

    printf("%s%s%s  %s\n\n", ansi_bold(), summary->name, ansi_reset(), summary->file);
    for (i = 0; i < summary->n_entries; i++) {
        print_timeline_entry(summary, &summary->entry[i], width);
    }
    putchar('\n');
    for (i = 0; i < summary->n_nodes; i++) {
        print_states(summary, i, width);
    }
    putchar('\n');
}

static void print_expectation(const struct run_verdict *verdict)
{
    printf(
        "  %s%s%s  %s", ansi_status_colour(verdict->passed ? "ok" : "fail"),
        verdict->passed ? "ok    " : "FAILED", ansi_reset(), verdict->text);
    if (verdict->expect != NULL) {
        printf(" %s(line %d)%s", ansi_dim(), verdict->expect->line, ansi_reset());
    }
    printf("%s%s\n", verdict->why[0] != '\0' ? ": " : "", verdict->why);
}

static void print_statistics(const struct run_summary *summary)
{
    const struct run_statistics *statistics = &summary->statistics;
    char outage[48], two[48], end[48];

    printf("  %s", ansi_dim());
    if (statistics->outage_longest_ms > 0) {
        printf(
            "longest outage %s",
            report_format_duration(statistics->outage_longest_ms, outage, sizeof outage));
    } else {
        printf("no outage");
    }
    if (statistics->split_brain_ms > 0) {
        printf(
            ", split brain for %s",
            report_format_duration(statistics->split_brain_ms, two, sizeof two));
    }
    printf(
        ", %d move%s, %lld probes, %s of virtual time%s\n", statistics->moves,
        statistics->moves == 1 ? "" : "s", (long long)statistics->probes,
        report_format_duration(summary->end_ms, end, sizeof end), ansi_reset());
}

void report_print_verdict(const struct run_summary *summary, bool every)
{
    int i;

    printf(
        "%s%s%s  %s  (%s)\n", ansi_status_colour(summary->passed ? "ok" : "fail"),
        summary->passed ? "passed" : "FAILED", ansi_reset(), summary->name, summary->file);
    for (i = 0; i < summary->n_verdicts; i++) {
        if (every || !summary->verdict[i].passed) {
            print_expectation(&summary->verdict[i]);
        }
    }
    if (!summary->passed && summary->n_ok == summary->n_verdicts) {
        printf("  %s\n", summary->why); /* a failure other than an unmet expectation */
    }
    if (every) {
        print_statistics(summary);
    }
}

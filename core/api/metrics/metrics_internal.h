/* Private to the metrics: metrics.c counts, metrics_text.c writes, exposition.c knows the format,
 * metrics_process.c what the kernel says of batond. */
#ifndef BATON_API_METRICS_METRICS_INTERNAL_H
#define BATON_API_METRICS_METRICS_INTERNAL_H

#include "api/metrics/metrics.h"

#include <uthash.h>

#define METRICS_LATENCIES 10 /* upper bounds of the histogram of probes */
#define METRICS_DURATIONS 10 /* upper bounds of the histogram of handovers */
#define METRICS_KINDS     4  /* of handovers */
#define METRICS_ENDS      3  /* completed, cancelled, failed */
#define METRICS_NOTICES   (GROUP_NOTICE_NOTED + 1)

struct metrics_probe { /* one probe on one node */
    char name[GROUP_NAME_MAX];
    int64_t outcomes[3];                      /* by enum group_outcome */
    int64_t latencies[METRICS_LATENCIES + 1]; /* that fell between a bound and the one before */
    int64_t latency_us;                       /* the sum of all that are in `latencies` */
};

struct metrics_moves { /* handovers of one kind */
    int64_t ends[METRICS_ENDS];
    int64_t durations[METRICS_DURATIONS + 1]; /* of those that were completed */
    int64_t duration_ms;
};

struct metrics_group {
    const struct controller *controller; /* each observation looks for its own by that */
    int n_probes;
    struct metrics_probe *probe; /* [node * n_probes + probe]; follows the policy by name */
    struct metrics_moves moves[METRICS_KINDS];
    int moving; /* the kind of the handover that runs, an index of `moves`; -1: none */
    int64_t began_ms;
    int64_t notices[METRICS_NOTICES];
    int32_t number; /* rises, so that a text goes on where it was, whoever has gone meanwhile */
    bool out;       /* no node is Active, and that is known */
    int64_t counted_ms, out_ms;
    UT_hash_handle hh; /* in the order of their coming */
};

struct metrics {
    struct world *world;
    int64_t began_wall_ms;
    struct metrics_group *groups;
    int32_t last_number;
};

extern const int64_t metrics_latency_us[METRICS_LATENCIES];
extern const int64_t metrics_duration_ms[METRICS_DURATIONS];
extern const enum group_move_kind metrics_kinds[METRICS_KINDS];

/* metrics.c: bring the count of the outage, and the probes, up to now. */
void metrics_review(struct metrics *metrics, struct metrics_group *group);

/* ---- exposition.c: a text that grows. ----------------------------------------------------- */

struct metrics_page {
    char *text;
    size_t len, size;
};

/* The labels of a series, without braces, escaped. */
struct metrics_labels {
    char text[4 * (2 * GROUP_NAME_MAX + 16) + 2 * GROUP_TEXT_MAX];
    size_t len;
};

void exposition_head(
    struct metrics_page *page, const char *name, const char *type, const char *help);
void exposition_label(struct metrics_labels *labels, const char *name, const char *value);
/* A line: the value, divided by `scale`, a power of ten. `labels` may be NULL. */
void exposition_value(
    struct metrics_page *page, const char *name, const struct metrics_labels *labels, int64_t value,
    int64_t scale);
/* A line with one label more. */
void exposition_one(
    struct metrics_page *page, const char *name, struct metrics_labels *labels, const char *label,
    const char *text, int64_t value);
/* `count`[n + 1] are not added up; `bound`[n] and `sum` are divided by `scale`. */
void exposition_histogram(
    struct metrics_page *page, const char *name, struct metrics_labels *labels,
    const int64_t *bound, const int64_t *count, int n, int64_t sum, int64_t scale);

/* ---- metrics_process.c ----------------------------------------------------------------------- */

void process_write(struct metrics_page *page, int64_t began_wall_ms);

#endif

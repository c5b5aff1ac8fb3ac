/* Layer 5 of 5, the tables: which row matches, and what is it called?
 *
 * It has the data and the helpers of all layers. It changes nothing but the list of effects, and
 * the sequence number of their records.
 *
 *   decision.c    the decision table; decision_print.c prints it
 *   situation.c   derives the table's facts from a snapshot of the group
 *   names.c       the names of states, steps and commands
 *   effects.c     appends to the list of effects */
#pragma once

#include "base/date.h"
#include "base/text.h"
#include "engine/group/group.h"
#include "engine/group/tables/situation.h"

/* Delays, back-offs and timeouts of a group, in milliseconds. */
constexpr int64_t GROUP_TIMEOUT_MS =
    300000; /* start or stop timeout of a resource without its own */
constexpr int64_t GROUP_MOVE_BACKOFF_MS = 60000; /* failback delay after a failed planned move */
constexpr int64_t GROUP_RETRY_START_MS =
    5000; /* delay after a failed start; doubles with each failure */
constexpr int64_t GROUP_RETRY_START_MAX_MS =
    120000;                                    /* upper limit of the delay after a failed start */
constexpr int64_t GROUP_KEEP_MS = 60000;       /* minimum stay on a node after the third failover */
constexpr int64_t GROUP_STOP_RETRY_MS = 30000; /* delay before a failed stop is retried */
constexpr int64_t GROUP_FINISH_MS =
    60000; /* time that a running move gets before the group pauses */
constexpr int64_t GROUP_LEAVE_MS = 30000;  /* time for the policy to react when the owner fails */
constexpr int64_t GROUP_SILENT_MS = 3000;  /* time without a response before a node is fenced */
constexpr int64_t GROUP_RETURN_MS = 15000; /* time for the other servers, after all were silent */
constexpr int64_t GROUP_REPORT_MS =
    3000; /* longest wait for the report that may explain a failed probe */
constexpr int64_t GROUP_LATE_MS = 500; /* grace period for a step's result after its deadline */
constexpr int64_t GROUP_STOP_AGAIN_MS = 60000; /* first retry delay after a failed fence or stop */
constexpr int64_t GROUP_AGAIN_MAX_MS =
    120000; /* upper limit of retry delays while the service is down */

#define GROUP_CRASH_LOOP_TEXT "crash loop: 3 automatic restarts within two minutes"

/* Returns `at_ms` if it is in the future and earlier than `first_ms`, otherwise `first_ms`. */
static inline int64_t earliest_future_ms(const struct group *g, int64_t first_ms, int64_t at_ms)
{
    return at_ms > g->now_ms && at_ms < first_ms ? at_ms : first_ms;
}

/* A duration in words, and the time until `at_ms` in whole seconds. Valid until the block ends. */
#define DURATION(ms)         date_format_duration(ms, (char[DATE_SIZE]){0}, DATE_SIZE)
#define TIME_UNTIL(g, at_ms) DURATION(((at_ms) - (g)->now_ms + 999) / 1000 * 1000)

/* Converts a wall time from the journal to the group's clock. The result is always in the past,
 * even if the wall clock was set back since. */
static inline int64_t to_monotonic_ms(const struct group_setup *setup, int64_t wall_ms)
{
    return setup->now_ms - (setup->wall_ms > wall_ms ? setup->wall_ms - wall_ms : 1);
}

/* Copy or format text into a char array, truncating it if it is too long. */
#define SET_TEXT(array, text)   text_copy(array, sizeof(array), text)
#define FORMAT_TEXT(array, ...) effects_format_text(array, sizeof(array), __VA_ARGS__)

/* names.c */
bool group_move_is_planned(enum group_move_kind kind);

/* effects.c */
struct group_record *effects_add_record(
    struct group *g, struct group_effects *fx, enum group_record_kind kind, const char *text);
/* Queues a free-form journal record, which `name` identifies when the journal is read back. */
struct group_record *effects_add_note(
    struct group *g, struct group_effects *fx, int node, const char *name, const char *text);
struct group_record *effects_add_notice(
    struct group_effects *fx, enum group_notice notice, int node, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
void effects_add_step(
    struct group_effects *fx, enum group_effect_kind kind, const struct group_step_ref *ref,
    const struct group_step_state *step);
void effects_add_status_check(struct group_effects *fx, int node);
void effects_add_probes(struct group_effects *fx, int node, uint32_t probes);
void effects_format_text(char *to, size_t size, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* What monitoring systems read: Prometheus' text format 0.0.4.
 *
 * It hears the controllers' news and counts what they don't keep: how long probes and handovers
 * took, and how long no node was Active. All else is read from the groups as they are when it is
 * asked. It decides nothing and opens nothing but /proc.
 *
 * A label holds a name of the configuration, of a policy or of a list in C, never a text that
 * changes, so the number of series is bounded by them. baton-monitoring(7) has each metric in a
 * table, which a test compares with metrics_names.
 */
#ifndef BATON_API_METRICS_METRICS_H
#define BATON_API_METRICS_METRICS_H

#include "base/error.h"
#include "engine/controller/controller.h"

#include <stddef.h>

struct metrics;

/* `controller` is borrowed, the array too. */
struct metrics *metrics_new(
    struct world *world, struct controller *const *controller, int n_controllers);
void metrics_free(struct metrics *metrics); /* NULL is fine */

/* There is one more controller; and one less. */
void metrics_add(struct metrics *metrics, const struct controller *controller);
void metrics_remove(struct metrics *metrics, const struct controller *controller);

/* Something happened. Cheap: each observation of a probe comes through here. */
void metrics_news(
    struct metrics *metrics, const struct controller *controller, const struct group_record *news);

/* What it is told when it is asked. */
struct metrics_facts {
    const char *version;
    int socket_clients, api_clients; /* connected now */
    int64_t journal_errors;          /* writes that failed, since the start */
    bool shares, proven;             /* one of several controllers; its lease holds */
};

/* The metrics of a thousand groups are 20 MB. They are written piece by piece, so that what else
 * there is to do is done in between: each is some `want` bytes of whole lines, ASCII. `*at` is 0 at
 * first, moves on, and is 0 again when nothing more comes. free() it. */
char *metrics_text(
    struct metrics *metrics, const struct metrics_facts *facts, size_t want, int64_t *at,
    size_t *len);

#endif

/* Journals when each group's service is up, down or stopped; see report/history/span.h.
 *
 * The current span is written when it begins, and again with a later end every few seconds. So a
 * crash or a power cut needs no record of its own. */
#include "programs/batond/internal.h"

#include <stdlib.h>

static void update_span(struct daemon_group *group)
{
    struct daemon *daemon = group->daemon;
    struct span ended;

    if (recent_update(group->recent, group->controller, daemon->world, &ended)) {
        journal_write_spans(
            daemon->journal, (struct span[]){ended, *recent_get_span(group->recent)}, 2);
    }
}

void uptime_add_record(struct daemon_group *group, const struct group_record *record)
{
    bool is_routine =
        record->kind == GROUP_REC_OBSERVED && recent_get_span(group->recent)->state == SPAN_UP;

    if (!is_routine) {
        update_span(group);
    }
}

void uptime_note_outage(void *group, const struct controller *controller)
{
    if (((struct daemon_group *)group)->controller == controller) {
        update_span(group);
    }
}

void uptime_save(struct daemon *daemon, struct daemon_group *const *group, int count)
{
    struct span *span = calloc((size_t)count + 1, sizeof *span);

    for (int i = 0; i < count; i++) {
        update_span(group[i]);
        span[i] = *recent_get_span(group[i]->recent);
    }
    journal_write_spans(daemon->journal, span, count);
    free(span);
}

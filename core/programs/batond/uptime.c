/* Journals when each group's service is up, down or stopped; see live/journal/incidents/span.h.
 *
 * The current span is written when it begins, and again with a later end every few seconds. So a
 * crash or a power cut needs no record of its own. */
#include "base/text.h"
#include "programs/batond/internal.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define SUSPENDED_MS (UPTIME_SAVE_S * 1500) /* so long without an update, batond did not run */

/* Returns true during the start that ends a stop. An outage from before the stop is not its own. */
static bool is_starting(const struct daemon_group *group, const struct controller_service *service)
{
    enum group_move_kind move = controller_group(group->controller)->move.kind;
    int64_t waited_ms =
        world_now_ms(group->daemon->world) - controller_last_served_ms(group->controller);

    if (group->span.state != SPAN_STOPPED || waited_ms >= CONTROLLER_EXCUSED_MS) {
        return false;
    }
    if (move == GROUP_MOVE_NONE) {
        return service->level != SERVICE_UP || controller_is_down(group->controller);
    }
    return move == GROUP_MOVE_START;
}

static enum span_state judge_state(
    const struct daemon_group *group, const struct controller_service *service)
{
    const struct group *g = controller_group(group->controller);
    bool is_down_in_shadow =
        g->shadow && g->phase == GROUP_RUNNING && service->level >= SERVICE_UNREACHABLE;

    if (g->wanted == GROUP_WANT_STOPPED || is_starting(group, service)) {
        return SPAN_STOPPED;
    }
    if (controller_is_down(group->controller) || is_down_in_shadow) {
        return SPAN_DOWN;
    }
    return service->level == SERVICE_UP ? SPAN_UP : group->span.state;
}

static struct span make_span(const struct group *g, int64_t wall_ms)
{
    struct span span = {.began_ms = wall_ms, .ended_ms = wall_ms, .noticed_ms = wall_ms};
    struct text_buffer nodes = {span.nodes, sizeof span.nodes, 0};

    text_copy(span.group, sizeof span.group, g->name);
    text_append(&nodes, ",");
    for (int i = 0; i < g->n_nodes; i++) {
        text_append(&nodes, "%s,", g->node[i].name);
    }
    return span;
}

/* Dates a change of state as the events "down" and "up" do, and ends the current span there. */
static void date_change(struct daemon_group *group, struct span *next, int64_t outage_ms)
{
    struct span *span = &group->span;
    bool has_recovered = span->state == SPAN_DOWN && next->state == SPAN_UP;

    if (next->state == SPAN_DOWN && span->state != SPAN_DOWN) {
        next->began_ms -=
            world_now_ms(group->daemon->world) - controller_last_served_ms(group->controller);
    } else if (has_recovered && outage_ms > 0) {
        next->began_ms = MIN(next->began_ms, span->began_ms + outage_ms);
    } else if (has_recovered && !group->is_outage_proven) {
        span->state = SPAN_UNREACHABLE;
    }
    next->began_ms = MAX(next->began_ms, span->began_ms);
    span->ended_ms = next->began_ms;
}

/* Extends the current span, or begins the next. `outage_ms` is from the event "up", or 0. */
static void update_span(struct daemon_group *group, int64_t outage_ms)
{
    struct daemon *daemon = group->daemon;
    int64_t wall_ms = daemon->world->ops->wall_ms(daemon->world);
    struct span *span = &group->span;
    struct span next = make_span(controller_group(group->controller), wall_ms);
    bool is_continuous = wall_ms >= span->ended_ms && wall_ms - span->ended_ms < SUSPENDED_MS;
    struct controller_service service;

    controller_assess_service(group->controller, &service);
    next.state = judge_state(group, &service);
    if (is_continuous && next.state == span->state && strcmp(next.nodes, span->nodes) == 0) {
        span->ended_ms = wall_ms;
    } else {
        if (is_continuous) {
            date_change(group, &next, outage_ms);
        }
        text_copy(next.why, sizeof next.why, service.why);
        journal_write_spans(daemon->journal, (struct span[]){*span, next}, 2);
        *span = next;
        group->is_outage_proven = false;
    }
    group->is_outage_proven = group->is_outage_proven || service.level == SERVICE_DOWN;
}

void uptime_add_record(struct daemon_group *group, const struct group_record *record)
{
    bool is_routine = record->kind == GROUP_REC_OBSERVED && group->span.state == SPAN_UP;
    bool is_up = record->kind == GROUP_REC_NOTICE && record->notice == GROUP_NOTICE_UP;

    if (!is_routine) {
        update_span(group, is_up ? record->value[0] : 0);
    }
}

void uptime_save(struct daemon *daemon, struct daemon_group *const *group, int count)
{
    struct span *span = calloc((size_t)count + 1, sizeof *span);

    for (int i = 0; i < count; i++) {
        update_span(group[i], 0);
        span[i] = group[i]->span;
    }
    journal_write_spans(daemon->journal, span, count);
    free(span);
}

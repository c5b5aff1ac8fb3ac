#include "report/history/span_tracker.h"
#include "base/text.h"

#include <string.h>
#include <sys/param.h>

#define SUSPENDED_MS (SPAN_TRACKER_S * 1500) /* so long without an update, batond did not run */

static enum span_state judge_state(
    const struct span *span, const struct controller *controller,
    const struct controller_service *service)
{
    if (controller_group(controller)->wanted == GROUP_WANT_STOPPED) {
        return SPAN_STOPPED;
    }
    if (controller_last_outage(controller)->is_open) {
        return SPAN_DOWN;
    }
    return service->level == SERVICE_UP || span->state == SPAN_DOWN ? SPAN_UP : span->state;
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

/* Ends the span where the controller's outage begins or ends. `offset_ms` makes its times wall
 * times. */
static void date_change(
    struct span *span, struct span *next, const struct controller_outage *outage, int64_t offset_ms)
{
    if (next->state == SPAN_DOWN && span->state != SPAN_DOWN) {
        next->began_ms = outage->began_ms + offset_ms;
    } else if (span->state == SPAN_DOWN && next->state != SPAN_DOWN) {
        /* A stop may show before the controller has ended the outage. */
        next->began_ms = outage->ended_ms != 0 ? outage->ended_ms + offset_ms : next->began_ms;
        span->is_unproven = !outage->is_proven;
    }
    next->began_ms = MAX(next->began_ms, span->began_ms + 1);
    next->ended_ms = MAX(next->ended_ms, next->began_ms);
    span->ended_ms = next->began_ms;
}

static void describe_outage(struct span *span, const struct controller_outage *outage)
{
    if (span->state == SPAN_DOWN && outage->cause[0] != '\0') {
        text_copy(span->why, sizeof span->why, outage->cause);
        span->has_cause = true;
    }
    span->is_at_most |= span->state == SPAN_DOWN && outage->bound == OUTAGE_AT_MOST;
    if (span->state == SPAN_DOWN && outage->is_open) {
        span->is_unproven = !outage->is_proven;
    }
}

bool span_tracker_update(
    struct span *span, const struct controller *controller, struct world *world, struct span *ended)
{
    const struct controller_outage *outage = controller_last_outage(controller);
    int64_t wall_ms = world->ops->wall_ms(world), offset_ms = wall_ms - world_now_ms(world);
    struct span next = make_span(controller_group(controller), wall_ms);
    bool is_continuous = wall_ms + 1 >= span->ended_ms && wall_ms - span->ended_ms < SUSPENDED_MS;
    struct controller_service service;

    controller_assess_service(controller, &service);
    next.state = judge_state(span, controller, &service);
    describe_outage(span, outage);
    if (is_continuous && next.state == span->state && strcmp(next.nodes, span->nodes) == 0) {
        span->ended_ms = MAX(span->ended_ms, wall_ms);
        return false;
    }
    if (is_continuous) {
        date_change(span, &next, outage, offset_ms);
    }
    span->state = span_get_final_state(span);
    if (span->state == SPAN_UNREACHABLE && next.state == SPAN_DOWN) {
        /* The outage may still be proven, so the next span has all of it. */
        span->ended_ms = span->began_ms + 1;
        next.began_ms = outage->began_ms + offset_ms;
    }
    text_copy(next.why, sizeof next.why, service.why);
    next.is_at_least = next.state == SPAN_DOWN && outage->bound == OUTAGE_AT_LEAST;
    describe_outage(&next, outage);
    *ended = *span;
    *span = next;
    return true;
}

#include "live/journal/incidents/span_tracker.h"
#include "base/text.h"

#include <string.h>
#include <sys/param.h>

#define SUSPENDED_MS (SPAN_TRACKER_S * 1500) /* so long without an update, batond did not run */

/* Returns true during the start that ends a stop. An outage from before the stop is not its own. */
static bool is_starting(
    const struct span_tracker *t, const struct controller *controller, struct world *world,
    const struct controller_service *service)
{
    enum group_move_kind move = controller_group(controller)->move.kind;
    int64_t waited_ms = world_now_ms(world) - controller_last_served_ms(controller);

    if (t->span.state != SPAN_STOPPED || waited_ms >= CONTROLLER_EXCUSED_MS) {
        return false;
    }
    if (move == GROUP_MOVE_NONE) {
        return service->level != SERVICE_UP || controller_is_down(controller);
    }
    return move == GROUP_MOVE_START;
}

static enum span_state judge_state(
    const struct span_tracker *t, const struct controller *controller, struct world *world,
    const struct controller_service *service)
{
    const struct group *g = controller_group(controller);
    bool is_down_in_shadow =
        g->shadow && g->phase == GROUP_RUNNING && service->level >= SERVICE_UNREACHABLE;

    if (g->wanted == GROUP_WANT_STOPPED || is_starting(t, controller, world, service)) {
        return SPAN_STOPPED;
    }
    if (controller_is_down(controller) || is_down_in_shadow) {
        return SPAN_DOWN;
    }
    return service->level == SERVICE_UP ? SPAN_UP : t->span.state;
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
static void date_change(
    struct span_tracker *t, const struct controller *controller, struct world *world,
    struct span *next, int64_t outage_ms)
{
    struct span *span = &t->span;
    bool has_recovered = span->state == SPAN_DOWN && next->state == SPAN_UP;

    if (next->state == SPAN_DOWN && span->state != SPAN_DOWN) {
        next->began_ms -= world_now_ms(world) - controller_last_served_ms(controller);
    } else if (has_recovered && outage_ms > 0) {
        next->began_ms = MIN(next->began_ms, span->began_ms + outage_ms);
    } else if (has_recovered && !t->is_outage_proven) {
        span->state = SPAN_UNREACHABLE;
    }
    next->began_ms = MAX(next->began_ms, span->began_ms);
    span->ended_ms = next->began_ms;
}

bool span_tracker_update(
    struct span_tracker *t, const struct controller *controller, struct world *world,
    const struct group_record *record, struct span *ended)
{
    int64_t wall_ms = world->ops->wall_ms(world);
    struct span *span = &t->span;
    struct span next = make_span(controller_group(controller), wall_ms);
    bool is_continuous = wall_ms >= span->ended_ms && wall_ms - span->ended_ms < SUSPENDED_MS;
    bool is_up =
        record != NULL && record->kind == GROUP_REC_NOTICE && record->notice == GROUP_NOTICE_UP;
    struct controller_service service;

    controller_assess_service(controller, &service);
    next.state = judge_state(t, controller, world, &service);
    if (is_continuous && next.state == span->state && strcmp(next.nodes, span->nodes) == 0) {
        span->ended_ms = wall_ms;
        t->is_outage_proven |= service.level == SERVICE_DOWN;
        return false;
    }
    if (is_continuous) {
        date_change(t, controller, world, &next, is_up ? record->value[0] : 0);
    }
    text_copy(next.why, sizeof next.why, service.why);
    *ended = *span;
    *span = next;
    t->is_outage_proven = service.level == SERVICE_DOWN;
    return true;
}

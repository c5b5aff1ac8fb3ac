/* What all layers of the controller use: events, timers and the log. */
#include "engine/controller/internal.h"

#include "base/text.h"

#include <string.h>

const struct group *controller_group(const struct controller *controller)
{
    return controller->group;
}

const struct policy *controller_policy(const struct controller *controller)
{
    return controller->policy;
}

struct group_event controller_make_event(struct controller *c, enum group_event_kind kind)
{
    struct group_event event;

    memset(&event, 0, sizeof event);
    event.kind = kind;
    event.now_ms = world_now_ms(c->world);
    event.wall_ms = c->world->ops->wall_ms(c->world);
    event.lifted_holds = c->holds.lifted;
    policy_add_evidence(c->policy, &event);
    return event;
}

uint64_t controller_start_timer(
    struct controller *c, int64_t delay_ms, world_done_fn *done, void *arg)
{
    struct world_request wait = {.kind = WORLD_SLEEP, .timeout_ms = delay_ms};

    return world_start(c->world, &wait, done, arg);
}

void controller_restart_timer(
    struct controller *c, uint64_t *timer, int64_t delay_ms, world_done_fn *done)
{
    world_cancel_pending(c->world, timer);
    *timer = controller_start_timer(c, delay_ms, done, c);
}

void controller_log(
    struct controller *c, enum world_level level, int node, const char *event, const char *format,
    ...)
{
    char text[BATON_ERROR_TEXT_MAX];
    struct world_log line = {.level = level, .event = event, .text = text};

    TEXT_FORMAT_ARGUMENTS(text, sizeof text, format);
    line.group = c->group->name;
    line.node = node == GROUP_NOBODY ? NULL : group_node_name(c->group, node);
    c->world->ops->log(c->world, &line);
}

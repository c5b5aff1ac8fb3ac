/* Life of a controller, commands, reload, and the one way of an event into the group. */
#include "base/memory.h"
#include "internal.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

static void arm_wake(struct controller *c);

struct group_event controller_event(struct controller *c, enum group_event_kind kind)
{
    struct group_event event;

    memset(&event, 0, sizeof event);
    event.kind = kind;
    event.now_ms = world_now_ms(c->world);
    event.wall_ms = c->world->ops->wall_ms(c->world);
    return event;
}

/* What the log calls it; NULL: it has no line there. */
static const char *log_name(const struct group_record *news)
{
    return group_record_is_notice(news)    ? group_notice_name(news->notice)
           : group_record_is_step(news)    ? "step"
           : news->kind == GROUP_REC_GRANT ? "grant"
           : news->kind == GROUP_REC_PROBE ? "probe"
                                           : NULL;
}

void controller_tell(struct controller *c, const struct group_record *news)
{
    const char *name = log_name(news);
    char text[CONTROLLER_WORDS_MAX];

    if (name != NULL) {
        controller_log(
            c, controller_level(news), news->node, name, "%s",
            controller_words(c->group, news, text));
    }
    if (c->news != NULL) {
        c->news(c->news_arg, c, news);
    }
    if (group_record_is_notice(news)) {
        if (news->notice == GROUP_NOTICE_UNEXPECTED) {
            c->availability.unexpected[news->node] = true;
        }
        drill_heard(c, news->notice, news->text);
        hook_queue_add(c, news);
    }
}

void controller_log(
    struct controller *c, enum world_level level, int node, const char *event, const char *format,
    ...)
{
    char text[BATON_ERROR_TEXT_MAX];
    struct world_log line = {.level = level, .event = event, .text = text};
    va_list args;

    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    line.group = c->group->name;
    line.node = node == GROUP_NOBODY ? NULL : group_node_name(c->group, node);
    c->world->ops->log(c->world, &line);
}

static enum baton_err step_group(
    struct controller *c, const struct group_event *event, struct baton_error *error)
{
    struct group_effects effects;
    enum baton_err err;
    int node;

    assert(!c->taking); /* nothing that an effect sets going may end at once */
    c->taking = true;
    effects.count = 0;
    for (node = 0; node < c->group->n_nodes; node++) {
        group_heard(c->group, node, policy_heard_ms(c->policy, node));
    }
    err = group_step(c->group, event, &effects, error);
    executor_effects(c, &effects);
    c->taking = false;
    return err;
}

static void queue_start_record(struct controller *c, int64_t now_ms)
{
    if (c->start_record.changed) {
        struct group_event event = controller_event(c, GROUP_EV_START_RECORD);

        event.now_ms = now_ms;
        c->start_record.changed = false;
        c->start_record.seq = INT64_MAX; /* until record_queue_add has the note */
        step_group(c, &event, NULL);
    }
}

/* The one way of an event into the group; its effects are carried out. The journal gets the start
 * record before any adoption that rests on it. */
enum baton_err controller_take(
    struct controller *c, const struct group_event *event, struct baton_error *error)
{
    queue_start_record(c, event->now_ms);
    return step_group(c, event, error);
}

/* What follows at once from what was taken: steps that could not begin, the policy's
 * judgement, and when to wake up next. Safe to call twice. */
void controller_settle(struct controller *c)
{
    if (c->settling) {
        return;
    }
    c->settling = true;
    do {
        while (c->n_pending > 0) {
            struct group_event next = c->pending[--c->n_pending];

            controller_take(c, &next, NULL);
        }
        drill_review(c);
        evaluate_policy(c);
        lease_keeper_review(c);
        fencing_token_review(c);
        queue_start_record(c, world_now_ms(c->world));
    } while (c->n_pending > 0);
    availability_review(c);
    c->settling = false;
    arm_wake(c);
}

enum baton_err controller_feed(
    struct controller *c, const struct group_event *event, struct baton_error *error)
{
    enum baton_err err = controller_take(c, event, error);

    controller_settle(c);
    return err;
}

static void woken(void *arg, uint64_t request, const struct world_result *result)
{
    struct controller *c = arg;
    struct group_event event = controller_event(c, GROUP_EV_TICK);

    (void)request;
    (void)result;
    c->wake = 0;
    c->wake_ms = GROUP_NEVER_MS;
    controller_feed(c, &event, NULL);
}

static void arm_wake(struct controller *c)
{
    int64_t now = world_now_ms(c->world);
    int64_t at = group_wake_ms(c->group);
    struct world_request wait = {.kind = WORLD_SLEEP};

    at = c->again_ms < at ? c->again_ms : at;
    if (at == c->wake_ms && c->wake != 0) {
        return;
    }
    if (c->wake != 0) {
        world_cancel(c->world, c->wake);
        c->wake = 0;
    }
    c->wake_ms = at;
    if (at != GROUP_NEVER_MS) {
        wait.timeout_ms = at > now ? at - now : 1;
        c->wake = world_start(c->world, &wait, woken, c);
    }
}

/* ---- Life ---- */

static void wake_at_once(void *arg)
{
    struct controller *c = arg;

    c->again_ms = world_now_ms(c->world);
    arm_wake(c);
}

/* A shadow starts nothing, so it always goes by today's resources. */
static void bind_policy(struct controller *c, struct policy *policy)
{
    c->policy = policy;
    c->start_record.on_awaited = wake_at_once;
    c->start_record.arg = c;
    policy_bind(policy, c->group);
    policy_bind_start_record(policy, c->group->shadow ? NULL : &c->start_record);
}

struct controller *controller_new(const struct controller_setup *setup)
{
    struct controller *c = memory_zeroed(1, sizeof *c);
    struct group_setup group = {.site = policy_of_site(setup->policy)};

    c->world = setup->world;
    c->delay_ms = setup->delay_ms;
    c->phase = setup->phase;
    c->news = setup->news;
    c->news_arg = setup->news_arg;
    c->headline = setup->headline;
    availability_start(c, &setup->memory, group.site->n_nodes);
    c->wake_ms = c->again_ms = GROUP_NEVER_MS;
    c->step.controller = c;
    group.rules = &policy_table(setup->policy)->rules;
    group.memory = setup->memory;
    group.shadow = setup->shadow;
    group.fencing_tokens = setup->fencing_tokens;
    group.token = group.fencing_tokens ? c->world->ops->random(c->world) : 0;
    lease_keeper_describe(setup, &group);
    group.now_ms = world_now_ms(c->world);
    group.wall_ms = c->world->ops->wall_ms(c->world);
    c->group = group_new(&group);
    record_queue_start(c);
    memory_set_text(&c->start_record.data, setup->memory.start_record);
    bind_policy(c, setup->policy);
    c->end_node = c->group->n_nodes;
    lease_keeper_start(c, setup);
    evaluate_start(c);
    schedule_start(c);
    readiness_loop_setup(c, setup);
    readiness_loop_start(c);
    drill_start(c, &setup->memory.drills);
    fencing_token_begin(c);
    arm_wake(c);
    return c;
}

void controller_free(struct controller *controller)
{
    if (controller == NULL) {
        return;
    }
    executor_stop(controller);
    fencing_token_stop(controller);
    lease_keeper_stop(controller);
    schedule_stop(controller);
    readiness_loop_stop(controller);
    drill_stop(controller);
    hook_queue_stop(controller);
    availability_stop(controller);
    record_queue_stop(controller);
    if (controller->wake != 0) {
        world_cancel(controller->world, controller->wake);
    }
    lease_client_free(controller->lease_client);
    policy_free(controller->policy);
    group_free(controller->group);
    memory_free(controller->start_record.data);
    memory_free(controller->why);
    memory_free(controller);
}

/* ---- Commands ---- */

static enum baton_err give_command(
    struct controller *c, struct group_event *event, int node, const char *by, const char *reason,
    struct baton_error *error)
{
    event->u.operator.node = node;
    event->u.operator.by = by;
    event->u.operator.reason = reason;
    return event->u.operator.command != GROUP_CMD_RELOAD ? forward_command(c, event, error)
                                                         : controller_feed(c, event, error);
}

enum baton_err controller_command(
    struct controller *controller, enum group_command command, int node, bool force, const char *by,
    const char *reason, struct baton_error *error)
{
    struct group_event event = controller_event(controller, GROUP_EV_OPERATOR);

    if (command == GROUP_CMD_FENCE_DRILL &&
        drill_fence_admit(controller, node, error) != BATON_OK) {
        return BATON_REFUSED;
    }
    if (command == GROUP_CMD_DRILL || command == GROUP_CMD_FENCE_DRILL) {
        return drill_begin(controller, command == GROUP_CMD_FENCE_DRILL, by, reason, error);
    }
    event.u.operator.command = command;
    event.u.operator.force = force;
    return give_command(controller, &event, node, by, reason, error);
}

enum baton_err controller_maintenance(
    struct controller *controller, int node, int64_t until_wall_ms, const char *by,
    const char *reason, struct baton_error *error)
{
    struct group_event event = controller_event(controller, GROUP_EV_OPERATOR);

    event.u.operator.command = GROUP_CMD_MAINTENANCE;
    event.u.operator.until_wall_ms = until_wall_ms;
    return give_command(controller, &event, node, by, reason, error);
}

enum baton_err controller_reload(
    struct controller *controller, struct policy *policy, struct baton_error *error)
{
    struct controller *c = controller;
    struct group_event event;
    enum baton_err err = group_set_rules(c->group, &policy_table(policy)->rules, error);

    if (err != BATON_OK) {
        return err;
    }
    schedule_stop(c);
    readiness_loop_stop(c);
    policy_free(c->policy);
    bind_policy(c, policy);
    lease_keeper_reload(c);
    evaluate_start(c);
    schedule_start(c);
    readiness_loop_start(c);
    event = controller_event(c, GROUP_EV_TICK);
    controller_feed(c, &event, NULL);
    return BATON_OK;
}

/* ---- Questions ---- */

const struct group *controller_group(const struct controller *controller)
{
    return controller->group;
}

const struct policy *controller_policy(const struct controller *controller)
{
    return controller->policy;
}

int controller_why(const struct controller *controller, struct controller_why *why, int max)
{
    int i;

    for (i = 0; i < controller->n_why && i < max; i++) {
        why[i] = controller->why[i];
    }
    return controller->n_why;
}

bool controller_is_busy(const struct controller *controller)
{
    return group_is_busy(controller->group) ||
           controller_drill(controller)->phase != CONTROLLER_DRILL_NONE;
}

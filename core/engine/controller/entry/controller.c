/* Creates, reloads and frees a controller, and passes the commands of operators to its group. */
#include "base/date.h"
#include "base/memory.h"
#include "engine/controller/internal.h"

#include <stdio.h>

#define SCHEDULE_AHEAD_MS (366 * 86400 * INT64_C(1000)) /* how far ahead a drill may be set */

static void schedule_wakeup(void *arg)
{
    struct controller *c = arg;

    c->again_ms = world_now_ms(c->world);
    settle_arm_timer(c);
}

/* Attaches the policy to the group. Shadow mode (observe only) starts nothing, so it gets no saved
 * start commands and uses the configured resources. */
static void attach_policy(struct controller *c, struct policy *policy)
{
    c->policy = policy;
    c->start_record.on_awaited = schedule_wakeup;
    c->start_record.arg = c;
    policy_bind_group(policy, c->group);
    policy_bind_start_record(policy, c->group->shadow ? NULL : &c->start_record);
    membership_update(c);
}

struct controller *controller_new(const struct controller_setup *setup)
{
    struct controller *c = memory_calloc(1, sizeof *c);
    struct group_setup group = {.site = policy_site(setup->policy)};

    c->on = &callbacks_table;
    c->world = setup->world;
    c->delay_ms = setup->delay_ms;
    c->phase = setup->phase;
    c->held = setup->held;
    c->servers = setup->servers;
    c->on_record = setup->on_record;
    c->on_outage = setup->on_outage;
    c->on_row = setup->on_row;
    c->record_arg = setup->record_arg;
    c->hands_over = setup->hands_over;
    c->needs_node = setup->needs_node;
    c->is_etcd_full = setup->is_etcd_full;
    c->has_inherited_failover = setup->memory.has_owner_failed;
    c->add_answers = setup->add_answers;
    c->headline = setup->headline;
    availability_init(c, &setup->memory, group.site->n_nodes);
    c->wake_ms = c->again_ms = GROUP_NEVER_MS;
    c->step.controller = c;
    group.rules = &policy_definition(setup->policy)->rules;
    group.memory = setup->memory;
    group.shadow = setup->shadow;
    group.waited_ms = setup->waited_ms;
    group.fencing_tokens = setup->fencing_tokens;
    group.token = group.fencing_tokens ? c->world->ops->random(c->world) : 0;
    group.now_ms = world_now_ms(c->world);
    group.wall_ms = c->world->ops->wall_ms(c->world);
    c->group = group_new(&group);
    record_queue_init(c);
    memory_replace_string(&c->start_record.data, setup->memory.start_record);
    ping_watch_reset(c);
    attach_policy(c, setup->policy);
    evaluate_init(c);
    schedule_start_probes(c);
    readiness_loop_init(c, setup);
    readiness_loop_start(c);
    hook_failures_init(c, &setup->memory);
    drill_init(c, &setup->memory.drills);
    fencing_token_start_checks(c);
    settle_arm_timer(c);
    return c;
}

void controller_free(struct controller *controller)
{
    if (controller == NULL) {
        return;
    }
    executor_cancel_step(controller);
    fencing_token_stop_checks(controller);
    schedule_stop_probes(controller);
    readiness_loop_stop(controller);
    drill_stop(controller);
    membership_end(controller);
    hook_queue_stop(controller);
    hook_failures_stop(controller);
    memory_free(controller->availability.start_failure);
    record_queue_fini(controller);
    world_cancel_pending(controller->world, &controller->wake);
    policy_free(controller->policy);
    group_free(controller->group);
    memory_free(controller->start_record.data);
    memory_free(controller->why);
    memory_free(controller->holds.clock);
    memory_free(controller);
}

/* Returns a probe of the owner's service whose latest run failed, even if only once; or -1. */
static int find_failing_probe(const struct group *g)
{
    for (int i = 0; i < g->rules.n_probes; i++) {
        const struct group_health *health = &g->node[g->owner].health.probe[i];
        bool tests_service = g->rules.probe[i].own || g->rules.probe[i].needed;

        if (tests_service && !health->resting && health->last == GROUP_FAIL) {
            return i;
        }
    }
    return -1;
}

/* Returns the result of a command, given the group's result `err`. A start or a move asks for a
 * working service, so BATON_ALREADY becomes a refusal unless the owner serves its clients. */
static enum baton_err confirm_result(
    const struct controller *c, enum group_command command, enum baton_err err,
    struct baton_error *error)
{
    const struct group *g = c->group;
    bool is_move = command == GROUP_CMD_FAILOVER || command == GROUP_CMD_FAILBACK;
    bool needs_service = is_move || command == GROUP_CMD_START;
    struct controller_service service;
    int probe;

    if (err != BATON_ALREADY || !needs_service) {
        return err;
    }
    controller_assess_service(c, &service);
    if (service.level != SERVICE_UP) {
        return baton_fail(
            error, BATON_REFUSED, "%s, but the service is %s. %s; see: baton status %s",
            is_move ? "that server owns the group already" : "the group is not stopped",
            service.level == SERVICE_DOWN ? "down" : "not proven to work", service.why, g->name);
    }
    if (service.node != g->owner) {
        return baton_fail(
            error, BATON_REFUSED,
            "the service runs on %s, which is not the active node; see: baton status %s",
            group_node_name(g, service.node), g->name);
    }
    probe = find_failing_probe(g);
    if (probe >= 0) {
        return baton_fail(
            error, BATON_REFUSED,
            "the service may be down: the probe %s has just failed on %s; see: baton status %s",
            g->rules.probe[probe].name, g->node[g->owner].name, g->name);
    }
    return BATON_ALREADY;
}

static enum baton_err submit_command(
    struct controller *c, struct group_event *event, int node, const char *by, const char *reason,
    struct baton_error *error)
{
    char finding[GROUP_NODES_MAX][GROUP_TEXT_MAX];

    readiness_state_list_findings(c, finding);
    event->u.operator.finding = finding;
    event->u.operator.node = node;
    event->u.operator.by = by;
    event->u.operator.reason = reason;
    event->u.operator.has_pending_change = policy_pending_change(c->policy)[0] != '\0';
    return confirm_result(c, event->u.operator.command, settle_event(c, event, error), error);
}

enum baton_err controller_check_command(
    struct controller *controller, const struct group_event *command, struct baton_error *error)
{
    struct group_event event = controller_make_event(controller, GROUP_EV_OPERATOR);
    char finding[GROUP_NODES_MAX][GROUP_TEXT_MAX];

    readiness_state_list_findings(controller, finding);
    event.u = command->u;
    event.u.operator.finding = finding;
    return confirm_result(
        controller, event.u.operator.command, group_check_command(controller->group, &event, error),
        error);
}

enum baton_err controller_run_command(
    struct controller *controller, enum group_command command, int node, bool force, const char *by,
    const char *reason, struct baton_error *error)
{
    struct group_event event = controller_make_event(controller, GROUP_EV_OPERATOR);

    if (command == GROUP_CMD_FENCE_DRILL &&
        drill_fence_check(controller, node, error) != BATON_OK) {
        return BATON_REFUSED;
    }
    if (command == GROUP_CMD_DRILL || command == GROUP_CMD_FENCE_DRILL ||
        command == GROUP_CMD_OBSERVE) {
        enum baton_err err = drill_begin(controller, command, by, reason, error);

        settle_group(controller);
        return err;
    }
    event.u.operator.command = command;
    event.u.operator.force = force;
    return submit_command(controller, &event, node, by, reason, error);
}

enum baton_err controller_start_maintenance(
    struct controller *controller, int node, int64_t until_wall_ms, const char *by,
    const char *reason, struct baton_error *error)
{
    struct group_event event = controller_make_event(controller, GROUP_EV_OPERATOR);

    event.u.operator.command = GROUP_CMD_MAINTENANCE;
    event.u.operator.until_wall_ms = until_wall_ms;
    return submit_command(controller, &event, node, by, reason, error);
}

enum baton_err controller_schedule_drill(
    struct controller *controller, int64_t at_ms, const char *by, const char *reason,
    struct baton_error *error)
{
    struct controller *c = controller;
    struct group_drills *kept = &c->drill.state.kept;
    int64_t ahead_ms = at_ms - c->world->ops->wall_ms(c->world);
    char text[GROUP_TEXT_MAX], at[DATE_SIZE];
    enum baton_err err = drill_check_supported(c, error);

    if (err != BATON_OK) {
        return err;
    }
    if (ahead_ms <= 0 || ahead_ms > SCHEDULE_AHEAD_MS) {
        return baton_fail(
            error, BATON_INVALID, "give a time for the drill in the future, within a year");
    }
    if (kept->at_ms != 0) {
        date_format(kept->at_ms, false, at);
        return baton_fail(
            error, BATON_REFUSED,
            "a drill of %s is planned already, for %s; `baton drill %s --cancel` cancels it",
            c->group->name, at, c->group->name);
    }
    if (c->drill.state.phase != CONTROLLER_DRILL_NONE) {
        return baton_fail(error, BATON_REFUSED, "a drill of %s is under way", c->group->name);
    }
    date_format(at_ms, false, at);
    snprintf(
        text, sizeof text, "%s by %.100s%s%.100s", at, by, reason != NULL ? ": " : "",
        reason != NULL ? reason : "");
    drill_report(c, GROUP_DRILL_PLANNED, GROUP_NOBODY, (int64_t[2]){at_ms, -1}, text);
    drill_schedule_poll(c);
    settle_group(c);
    return BATON_OK;
}

enum baton_err controller_cancel_drill(
    struct controller *controller, const char *by, const char *reason, struct baton_error *error)
{
    struct controller *c = controller;
    char text[GROUP_TEXT_MAX];

    if (c->drill.state.phase != CONTROLLER_DRILL_NONE) {
        return baton_fail(
            error, BATON_REFUSED,
            "the drill of %s has already begun: `baton pause %s` keeps the service where it is "
            "after the current move",
            c->group->name, c->group->name);
    }
    if (c->drill.state.kept.at_ms == 0) {
        return baton_fail(error, BATON_REFUSED, "no drill of %s is planned", c->group->name);
    }
    world_cancel_pending(c->world, &c->drill.timer);
    snprintf(
        text, sizeof text, "by %.100s%s%.140s", by, reason != NULL ? ": " : "",
        reason != NULL ? reason : "");
    drill_report(c, GROUP_DRILL_CANCELLED, GROUP_NOBODY, NULL, text);
    settle_group(c);
    return BATON_OK;
}

void controller_assume(struct controller *controller, const struct group_assumption *assumption)
{
    group_assume(controller->group, assumption);
    controller->held = false;
}

enum baton_err controller_keep(
    struct controller *controller, const char *name, json_t *value, struct baton_error *error)
{
    return policy_keep(controller->policy, name, value, error);
}

enum baton_err controller_reload_policy(
    struct controller *controller, struct policy *policy, struct baton_error *error)
{
    struct controller *c = controller;
    enum baton_err err;

    if (group_is_starting_optional(c->group)) {
        struct group_event event = controller_make_event(c, GROUP_EV_RELOAD);

        dispatch_fact(c, &event);
    }
    policy = policy != NULL ? policy : c->policy;
    err = group_set_rules(c->group, &policy_definition(policy)->rules, error);
    if (err != BATON_OK) {
        return err;
    }
    schedule_stop_probes(c);
    drill_observe_cancel(c);
    readiness_loop_stop(c);
    if (policy != c->policy) {
        policy_free(c->policy);
        attach_policy(c, policy);
        policy_update_pending(policy);
    }
    evaluate_init(c);
    schedule_start_probes(c);
    readiness_loop_start(c);
    settle_tick(c);
    return BATON_OK;
}

int controller_get_verdicts(const struct controller *controller, struct group_verdict *why, int max)
{
    for (int i = 0; i < controller->n_why && i < max; i++) {
        why[i] = controller->why[i];
    }
    return controller->n_why;
}

bool controller_is_busy(const struct controller *controller)
{
    return group_is_busy(controller->group) ||
           controller_drill_state(controller)->phase != CONTROLLER_DRILL_NONE;
}

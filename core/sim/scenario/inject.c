/* What the scenario lets happen: faults, kills and commands, at a time or at a step. */
#include "base/memory.h"
#include "internal.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

/* ---- When ------------------------------------------------------------------------------- */

static int first_pending(const struct run *run)
{
    int first = -1, i;

    for (i = 0; i < run->n_pending; i++) {
        if (first < 0 || run->pending[i].at_ms < run->pending[first].at_ms) {
            first = i;
        }
    }
    return first;
}

int64_t inject_due_ms(const struct run *run)
{
    int pending = first_pending(run);
    int64_t due_ms = GROUP_NEVER_MS;

    if (run->next_at < run->n_at) {
        due_ms = run->scenario->event[run->order[run->next_at]].at_ms;
    }
    if (pending >= 0 && run->pending[pending].at_ms < due_ms) {
        due_ms = run->pending[pending].at_ms;
    }
    return due_ms;
}

static void happen_later(struct run *run, int64_t at_ms, int event)
{
    if (run->n_pending == RUN_PENDING_MAX) {
        baton_fail(
            &run->failed, BATON_LIMIT, "%s:%d: more than %d things wait for their time",
            run->scenario->file,
            event >= 0 ? run->scenario->event[event].line : run->scenario->line, RUN_PENDING_MAX);
        return;
    }
    run->pending[run->n_pending++] = (struct run_pending){at_ms, event};
}

/* "start postfix" and "start: postfix" are the same. */
static bool same_words(const char *said, const char *name)
{
    while (*said == *name || *said == ':' || *name == ':') {
        said += *said == ':';
        name += *name == ':';
        if (*said != *name || *said == '\0') {
            break;
        }
        said++;
        name++;
    }
    return *said == '\0' && *name == '\0';
}

/* A step's name as the timeline has it, or shorter: its kind alone ("start"), or its action
 * alone ("hook fence"). */
static bool names(const char *said, const char *name)
{
    size_t kind = strcspn(name, ": ");
    const char *action = name[kind] == ':' ? name + kind + 2 : name;

    return same_words(said, name) || (strncmp(said, name, kind) == 0 && said[kind] == '\0') ||
           strcmp(said, action) == 0;
}

void inject_step(struct run *run, const char *name, int node, bool begins)
{
    enum scenario_when_kind when = begins ? SCENARIO_STEP_BEGINS : SCENARIO_STEP_ENDS;
    int i;

    for (i = 0; run->n_steps > 0 && i < run->scenario->n_events; i++) {
        const struct scenario_event *event = &run->scenario->event[i];

        if (event->when == when && names(event->step, name) &&
            (event->step_node == GROUP_NOBODY || event->step_node == node) &&
            ++run->seen[i] == event->nth) {
            happen_later(run, run->sim->now_ms + event->at_ms, i);
        }
    }
}

/* The time after a kill is over; where the machine is off, it is started with that. */
static enum baton_err start_again(struct run *run, int instance, struct baton_error *error)
{
    if (instance_runs(&run->instance[instance])) {
        return BATON_OK;
    }
    if (instance_is_off(run, instance)) {
        run->instance[instance].home_down = true;
        return BATON_OK;
    }
    return instance_start(run, instance, error);
}

enum baton_err inject_next(struct run *run, struct baton_error *error)
{
    int pending = first_pending(run);
    struct baton_error inner = {0};
    int event;
    enum baton_err err;

    if (pending >= 0 && run->pending[pending].at_ms == inject_due_ms(run)) {
        event = run->pending[pending].event;
        run->n_pending--;
        memmove(
            &run->pending[pending], &run->pending[pending + 1],
            (size_t)(run->n_pending - pending) * sizeof run->pending[0]);
    } else {
        event = run->order[run->next_at++];
    }
    if (event < 0) {
        return start_again(run, -1 - event, error);
    }
    err = run_do(run, &run->scenario->event[event].action, &inner);
    if (err != BATON_OK) {
        return baton_fail(
            error, err, "%s:%d: %.900s", run->scenario->file, run->scenario->event[event].line,
            inner.text);
    }
    return BATON_OK;
}

/* ---- What -------------------------------------------------------------------------------- */

/* Another machine takes a restart of the daemon. Among peers it has an empty journal. */
static enum baton_err restart_with_machine(struct run *run, int node, struct baton_error *error)
{
    int instance = instance_find(run, run_among_peers(run) ? node : GROUP_NOBODY);

    instance_kill(run, instance, true);
    if (run_among_peers(run)) {
        memory_free(run->instance[instance].memory.start_record);
        group_memory_init(&run->instance[instance].memory);
    }
    return start_again(run, instance, error);
}

static enum baton_err do_fault(
    struct run *run, const struct sim_fault *fault, struct baton_error *error)
{
    bool swaps =
        fault->kind == SIM_REPLACE || (fault->kind == SIM_RECOVER && fault->place >= SIM_NODE &&
                                       run->sim->node[fault->place - SIM_NODE].old.exists);
    enum baton_err err = sim_inject(run->sim, fault, error);

    if (err == BATON_OK && swaps) {
        err = restart_with_machine(run, fault->place - SIM_NODE, error);
    }
    if (err == BATON_OK) {
        err = instance_follow_machines(run, error);
    }
    return err;
}

static void do_kill(struct run *run, const struct scenario_action *action)
{
    int instance = instance_find(run, action->at);
    struct run_entry entry = {
        .kind = RUN_DAEMON, .node = run->instance[instance].node, .level = WORLD_WARNING};
    char text[SCENARIO_TIME_MAX], who[GROUP_TEXT_MAX];

    instance_words(run, instance, who, sizeof who);
    if (!instance_runs(&run->instance[instance])) {
        trace_line(run, &entry, "%s is down already", who);
        return;
    }
    if (action->restart_ms >= 0) {
        trace_line(
            run, &entry, "%s is killed, and starts again after %s", who,
            scenario_time(action->restart_ms, text));
        happen_later(run, run->sim->now_ms + action->restart_ms, -1 - instance);
    } else {
        trace_line(run, &entry, "%s is killed", who);
    }
    instance_kill(run, instance, action->keep_records);
}

static enum baton_err do_start(
    struct run *run, const struct scenario_action *action, struct baton_error *error)
{
    int instance = instance_find(run, action->at);
    struct run_entry entry = {
        .kind = RUN_DAEMON, .node = run->instance[instance].node, .level = WORLD_WARNING};
    char who[GROUP_TEXT_MAX];

    instance_words(run, instance, who, sizeof who);
    if (instance_runs(&run->instance[instance])) {
        trace_line(run, &entry, "%s runs already", who);
        return BATON_OK;
    }
    if (instance_is_off(run, instance)) {
        trace_line(
            run, &entry, "%s can't start: %s is off", who,
            run_node_name(
                run, run_among_peers(run) ? run->instance[instance].node : run->sim->home));
        return BATON_OK;
    }
    return instance_start(run, instance, error);
}

static void print_command(
    const struct run *run, const struct scenario_action *action, char *text, size_t size)
{
    bool on = action->command != GROUP_CMD_FAILOVER;

    snprintf(
        text, size, "operator: %s%s%s%s%s%s%s", group_command_name(action->command),
        action->node == GROUP_NOBODY ? ""
        : on                         ? " "
                                     : " to ",
        action->node == GROUP_NOBODY ? "" : run_node_name(run, action->node),
        action->force ? ", forced" : "", action->reason[0] != '\0' ? " (" : "", action->reason,
        action->reason[0] != '\0' ? ")" : "");
}

static void give_order(
    struct run *run, struct run_instance *instance, const struct scenario_action *action,
    struct baton_error *refused)
{
    const char *reason = action->reason[0] != '\0' ? action->reason : NULL;
    struct world *world = sim_instance_world(run->sim, instance->place);

    if (action->command == GROUP_CMD_MAINTENANCE && action->ends_ms >= 0) {
        controller_maintenance(
            instance->controller, action->node,
            world->ops->wall_ms(world) + action->ends_ms - run->sim->now_ms, "operator", reason,
            refused);
    } else {
        controller_command(
            instance->controller, action->command, action->node, action->force, "operator", reason,
            refused);
    }
}

/* Its line comes before what follows from it; whether it was refused is known after. */
static void do_command(struct run *run, const struct scenario_action *action)
{
    struct run_entry entry = {
        .kind = RUN_OPERATOR, .node = action->node, .level = WORLD_INFO, .outcome = GROUP_OK};
    struct baton_error refused = {0};
    char text[GROUP_TEXT_MAX * 2], who[GROUP_TEXT_MAX];
    int instance = instance_find(run, action->at), line;

    print_command(run, action, text, sizeof text);
    instance_words(run, instance, who, sizeof who);
    entry.baton = run->instance[instance].node;
    line = trace_line(run, &entry, "%s", text);
    if (run->instance[instance].controller == NULL) {
        baton_fail(
            &refused, BATON_IO, "%s %s", who,
            instance_runs(&run->instance[instance]) ? "does not watch the group now" : "is down");
    } else if (sim_hangs(run->sim, run->instance[instance].place)) {
        baton_fail(&refused, BATON_IO, "%s does not answer", who);
    } else {
        give_order(run, &run->instance[instance], action, &refused);
    }
    if (refused.code != BATON_OK) {
        trace_more(run, line, GROUP_FAIL, "%s: refused: %.600s", text, refused.text);
    } else if (action->command == GROUP_CMD_CONFIRM_STOPPED) {
        sim_excuse(run->sim, action->node);
    }
}

/* What a monitoring system says; what came of it stands in the same line. */
static void do_alert(struct run *run, const struct scenario_action *action)
{
    struct run_entry entry = {
        .kind = RUN_ALERT, .node = action->node, .level = WORLD_INFO, .outcome = GROUP_OK};
    struct controller_alert alert = {
        .down = action->down,
        .node = action->node,
        .by = "monitoring",
        .name = action->name,
        .text = action->reason};
    struct controller_alert_answer answer;
    int instance = instance_find(run, run_among_peers(run) ? action->at : GROUP_NOBODY), line;
    char text[GROUP_TEXT_MAX], who[GROUP_TEXT_MAX];

    snprintf(
        text, sizeof text, "monitoring: %s%s%s%.*s",
        action->node != GROUP_NOBODY ? run_node_name(run, action->node) : "the service",
        action->down ? " is down" : ": all clear", action->name[0] != '\0' ? ", " : "",
        GROUP_NAME_MAX, action->name);
    instance_words(run, instance, who, sizeof who);
    entry.baton = run->instance[instance].node;
    line = trace_line(run, &entry, "%s", text);
    if (run->instance[instance].controller == NULL ||
        sim_hangs(run->sim, run->instance[instance].place)) {
        trace_more(
            run, line, GROUP_FAIL, "%s: %s %s", text, who,
            run->instance[instance].controller == NULL ? "is down" : "does not answer");
        return;
    }
    if (action->since_ms >= 0) {
        struct world *world = sim_instance_world(run->sim, run->instance[instance].place);

        alert.since_ms = world->ops->wall_ms(world) - (run->sim->now_ms - action->since_ms);
    }
    controller_alert(run->instance[instance].controller, &alert, &answer);
    trace_more(
        run, line, answer.end == CONTROLLER_ALERT_REFUSED ? GROUP_FAIL : GROUP_OK, "%s: %s: %s",
        text, controller_alerted_name(answer.end), answer.text);
}

enum baton_err run_do(
    struct run *run, const struct scenario_action *action, struct baton_error *error)
{
    enum baton_err err = BATON_OK;

    livelock_reset(run);
    if (action->second) {
        return second_group_do(run, action, error);
    }
    edit_configuration(run, action);
    switch (action->kind) {
    case SCENARIO_FAULT:
        err = do_fault(run, &action->fault, error);
        break;
    case SCENARIO_KILL:
        do_kill(run, action);
        break;
    case SCENARIO_START:
        err = do_start(run, action, error);
        break;
    case SCENARIO_COMMAND:
        do_command(run, action);
        break;
    case SCENARIO_ALERT:
        do_alert(run, action);
        break;
    case SCENARIO_RELOAD:
        err = edit_reload(run, action->at, error);
        break;
    case SCENARIO_JOIN:
        break;
    }
    run_look(run);
    return err == BATON_OK ? second_group_follow(run, action, error) : err;
}

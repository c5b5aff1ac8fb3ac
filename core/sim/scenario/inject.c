/* Executes a scenario's actions (faults, daemon kills, commands) at their time or failover step. */
#include "base/date.h"
#include "internal.h"

#include <stdio.h>
#include <string.h>

/* ---- Scheduling ------------------------------------------------------------------------- */

static int find_next_delayed(const struct run *run)
{
    int first = -1;

    for (int i = 0; i < run->n_pending; i++) {
        if (first < 0 || run->pending[i].at_ms < run->pending[first].at_ms) {
            first = i;
        }
    }
    return first;
}

int64_t inject_next_due_ms(const struct run *run)
{
    int pending = find_next_delayed(run);
    int64_t due_ms = GROUP_NEVER_MS;

    if (run->next_at < run->n_at) {
        due_ms = run->scenario->event[run->order[run->next_at]].at_ms;
    }
    if (pending >= 0 && run->pending[pending].at_ms < due_ms) {
        due_ms = run->pending[pending].at_ms;
    }
    return due_ms;
}

static void schedule_delayed_action(struct run *run, int64_t at_ms, int event)
{
    if (run->n_pending == RUN_PENDING_MAX) {
        baton_set_error(
            &run->failed, BATON_LIMIT, "%s:%d: more than %d delayed actions are pending",
            run->scenario->file,
            event >= 0 ? run->scenario->event[event].line : run->scenario->line, RUN_PENDING_MAX);
        return;
    }
    run->pending[run->n_pending++] = (struct run_pending){at_ms, event};
}

/* Compares two step names without colons: "start postfix" equals "start: postfix". */
static bool is_same_step(const char *pattern, const char *name)
{
    while (*pattern == *name || *pattern == ':' || *name == ':') {
        pattern += *pattern == ':';
        name += *name == ':';
        if (*pattern != *name || *pattern == '\0') {
            break;
        }
        pattern++;
        name++;
    }
    return *pattern == '\0' && *name == '\0';
}

/* Returns true if `pattern` is a failover step's full name in the timeline, its kind alone
 * ("start"), or its action alone ("hook fence"). */
static bool matches_step(const char *pattern, const char *name)
{
    size_t kind = strcspn(name, ": ");
    const char *action = name[kind] == ':' ? name + kind + 2 : name;

    return is_same_step(pattern, name) ||
           (strncmp(pattern, name, kind) == 0 && pattern[kind] == '\0') ||
           strcmp(pattern, action) == 0;
}

void inject_at_step(struct run *run, const char *name, int node, bool begins)
{
    enum scenario_when_kind when = begins ? SCENARIO_STEP_BEGINS : SCENARIO_STEP_ENDS;

    for (int i = 0; run->n_steps > 0 && i < run->scenario->n_events; i++) {
        const struct scenario_event *event = &run->scenario->event[i];

        if (event->when == when && matches_step(event->step, name) &&
            (event->step_node == GROUP_NOBODY || event->step_node == node) &&
            ++run->seen[i] == event->nth) {
            schedule_delayed_action(run, run->sim->now_ms + event->at_ms, i);
        }
    }
}

/* Restarts a killed daemon. If its machine is off, the daemon starts when the machine boots. */
static enum baton_err restart_daemon(struct run *run, int instance, struct baton_error *error)
{
    if (instance_is_running(&run->instance[instance])) {
        return BATON_OK;
    }
    if (instance_is_powered_off(&run->instance[instance])) {
        run->instance[instance].home_down = true;
        return BATON_OK;
    }
    return instance_start(run, instance, error);
}

enum baton_err inject_next_action(struct run *run, struct baton_error *error)
{
    int pending = find_next_delayed(run);
    struct baton_error inner = {0};
    int event;
    enum baton_err err;

    if (pending >= 0 && run->pending[pending].at_ms == inject_next_due_ms(run)) {
        event = run->pending[pending].event;
        run->n_pending--;
        memmove(
            &run->pending[pending], &run->pending[pending + 1],
            (size_t)(run->n_pending - pending) * sizeof run->pending[0]);
    } else {
        event = run->order[run->next_at++];
    }
    if (event < 0) {
        return restart_daemon(run, -1 - event, error);
    }
    err = run_execute_action(run, &run->scenario->event[event].action, &inner);
    if (err != BATON_OK) {
        return baton_fail(
            error, err, "%s:%d: %.900s", run->scenario->file, run->scenario->event[event].line,
            inner.text);
    }
    return BATON_OK;
}

/* ---- Actions ---------------------------------------------------------------------------- */

/* Restarts the daemon after a node's machine was replaced. */
static enum baton_err replace_daemon(struct run *run, struct baton_error *error)
{
    instance_kill(run, run->current, true);
    return restart_daemon(run, run->current, error);
}

static enum baton_err inject_fault(
    struct run *run, const struct sim_fault *fault, struct baton_error *error)
{
    bool swaps =
        fault->kind == SIM_REPLACE || (fault->kind == SIM_RECOVER && fault->place >= SIM_NODE &&
                                       run->sim->node[fault->place - SIM_NODE].old.exists);
    enum baton_err err = sim_inject_fault(run->sim, fault, error);

    if (run->sim->models_checks && run_get_controller(run) != NULL) {
        controller_set_readiness_period(run_get_controller(run), PROMISE_CHECK_MS);
    }
    if (err == BATON_OK && swaps) {
        err = replace_daemon(run, error);
    }
    if (err == BATON_OK) {
        err = instance_sync_power(run, error);
    }
    return err;
}

static void kill_daemon(struct run *run, const struct scenario_action *action)
{
    int instance = instance_select(run, action->at);
    struct run_entry entry = {.kind = RUN_DAEMON, .node = GROUP_NOBODY, .level = WORLD_WARNING};
    char text[SCENARIO_TIME_MAX], who[GROUP_TEXT_MAX];

    instance_format_name(run, instance, who, sizeof who);
    if (!instance_is_running(&run->instance[instance])) {
        trace_add_entry(run, &entry, "%s is down already", who);
        return;
    }
    if (action->restart_ms >= 0) {
        trace_add_entry(
            run, &entry, "%s is killed, and starts again after %s", who,
            date_format_duration(action->restart_ms, text, sizeof text));
        schedule_delayed_action(run, run->sim->now_ms + action->restart_ms, -1 - instance);
    } else {
        trace_add_entry(run, &entry, "%s is killed", who);
    }
    instance_kill(run, instance, action->keep_records);
}

static enum baton_err start_daemon(
    struct run *run, const struct scenario_action *action, struct baton_error *error)
{
    int instance = instance_select(run, action->at);
    struct run_entry entry = {.kind = RUN_DAEMON, .node = GROUP_NOBODY, .level = WORLD_WARNING};
    char who[GROUP_TEXT_MAX];

    instance_format_name(run, instance, who, sizeof who);
    if (instance_is_running(&run->instance[instance])) {
        trace_add_entry(run, &entry, "%s is already running", who);
        return BATON_OK;
    }
    if (instance_is_powered_off(&run->instance[instance])) {
        trace_add_entry(
            run, &entry, "%s can't start: %s is off", who, run_node_name(run, run->sim->home));
        return BATON_OK;
    }
    return instance_start(run, instance, error);
}

static void format_operator_command(
    const struct run *run, const struct scenario_action *action, char *text, size_t size)
{
    const char *separator = action->command == GROUP_CMD_FAILOVER ? " to " : " ";

    snprintf(
        text, size, "operator: %s%s%s%s%s%s%s", group_command_name(action->command),
        action->node == GROUP_NOBODY ? "" : separator,
        action->node == GROUP_NOBODY ? "" : run_node_name(run, action->node),
        action->force ? ", forced" : "", action->reason[0] != '\0' ? " (" : "", action->reason,
        action->reason[0] != '\0' ? ")" : "");
}

static void send_operator_command(
    struct run *run, struct run_instance *instance, const struct scenario_action *action,
    struct baton_error *refused)
{
    const char *reason = action->reason[0] != '\0' ? action->reason : NULL;
    struct world *world = sim_daemon_world(run->sim, instance->place);
    bool begins = action->command == GROUP_CMD_MAINTENANCE;
    int64_t until_ms = 0;

    if (begins && action->ends_ms >= 0) {
        until_ms = world->ops->wall_ms(world) + action->ends_ms - run->sim->now_ms;
        (void)controller_start_maintenance(
            instance->controller, action->node, until_ms, "operator", reason, refused);
    } else {
        (void)controller_run_command(
            instance->controller, action->command, action->node, action->force, "operator", reason,
            refused);
    }
    if (refused->code == BATON_OK && (begins || action->command == GROUP_CMD_MAINTAINED)) {
        audit_note_maintenance(run, action->node, begins, until_ms);
    }
}

/* Runs an operator's command. Its timeline entry is added first, and updated if it is refused. */
static void run_operator_command(struct run *run, const struct scenario_action *action)
{
    struct run_entry entry = {
        .kind = RUN_OPERATOR, .node = action->node, .level = WORLD_INFO, .outcome = GROUP_OK};
    struct baton_error refused = {0};
    char text[GROUP_TEXT_MAX * 2], who[GROUP_TEXT_MAX];
    int instance = instance_select(run, action->at), line;

    format_operator_command(run, action, text, sizeof text);
    instance_format_name(run, instance, who, sizeof who);
    line = trace_add_entry(run, &entry, "%s", text);
    if (run->instance[instance].controller == NULL) {
        baton_set_error(
            &refused, BATON_IO, "%s %s", who,
            instance_is_running(&run->instance[instance]) ? "does not control the group now"
                                                          : "is down");
    } else if (sim_is_daemon_hung(run->sim, run->instance[instance].place)) {
        baton_set_error(&refused, BATON_IO, "%s does not answer", who);
    } else {
        send_operator_command(run, &run->instance[instance], action, &refused);
    }
    if (refused.code == BATON_ALREADY) {
        trace_update_entry(run, line, GROUP_OK, "%s: no change: %.600s", text, refused.text);
    } else if (refused.code != BATON_OK) {
        trace_update_entry(run, line, GROUP_FAIL, "%s: refused: %.600s", text, refused.text);
    } else if (
        action->command == GROUP_CMD_CONFIRM_STOPPED ||
        action->command == GROUP_CMD_CONFIRM_RESET) {
        sim_exempt_node(run->sim, action->node);
    }
}

/* Delivers an alert of a monitoring system, and appends the result to its timeline entry. */
static void deliver_alert(struct run *run, const struct scenario_action *action)
{
    struct run_entry entry = {
        .kind = RUN_ALERT, .node = action->node, .level = WORLD_INFO, .outcome = GROUP_OK};
    struct controller_alert alert = {
        .down = action->down,
        .node = action->node,
        .by = "monitoring",
        .name = action->name,
        .text = action->reason};
    struct controller_alert_reply answer;
    int instance = run->current, line;
    char text[GROUP_TEXT_MAX], who[GROUP_TEXT_MAX];

    snprintf(
        text, sizeof text, "monitoring: %s%s%s%.*s",
        action->node != GROUP_NOBODY ? run_node_name(run, action->node) : "the service",
        action->down ? " is down" : ": all clear", action->name[0] != '\0' ? ", " : "",
        GROUP_NAME_MAX, action->name);
    instance_format_name(run, instance, who, sizeof who);
    line = trace_add_entry(run, &entry, "%s", text);
    if (run->instance[instance].controller == NULL ||
        sim_is_daemon_hung(run->sim, run->instance[instance].place)) {
        trace_update_entry(
            run, line, GROUP_FAIL, "%s: %s %s", text, who,
            run->instance[instance].controller == NULL ? "is down" : "does not answer");
        return;
    }
    if (action->since_ms >= 0) {
        struct world *world = sim_daemon_world(run->sim, run->instance[instance].place);

        alert.since_ms = world->ops->wall_ms(world) - (run->sim->now_ms - action->since_ms);
    }
    controller_handle_alert(run->instance[instance].controller, &alert, &answer);
    trace_update_entry(
        run, line, answer.end == CONTROLLER_ALERT_REFUSED ? GROUP_FAIL : GROUP_OK, "%s: %s: %s",
        text, controller_alert_result_name(answer.end), answer.text);
}

/* Starts the readiness checks, which run only in a scenario that names one. */
static enum baton_err enable_check(
    struct run *run, const struct sim_stub *stub, struct baton_error *error)
{
    struct controller *controller = run_get_controller(run);
    char names[BATON_ERROR_TEXT_MAX / 2] = "";

    run->sim->models_checks = true;
    if (controller == NULL) {
        return BATON_OK;
    }
    controller_set_readiness_period(controller, PROMISE_CHECK_MS);
    for (int i = 0; i < readiness_count(controller_readiness(controller)); i++) {
        const struct readiness_item *item = readiness_get_item(controller_readiness(controller), i);

        if (item->node != stub->node && item->node != GROUP_NOBODY) {
            continue;
        }
        if (strcmp(item->name, stub->match) == 0) {
            return BATON_OK;
        }
        names_append(names, sizeof names, item->name);
    }
    return baton_fail(
        error, BATON_INVALID, "there is no readiness check '%s'; there are: %s", stub->match,
        names);
}

void inject_first_answers(struct run *run)
{
    for (int i = 0; i < run->scenario->n_events; i++) {
        const struct scenario_event *event = &run->scenario->event[i];

        if (event->when == SCENARIO_AT && event->at_ms == 0 &&
            event->action.kind == SCENARIO_STUB) {
            const struct sim_stub *stub = &run->scenario->stub[event->action.stub];

            if (stub->kind == SIM_STUB_COMMAND || stub->kind == SIM_STUB_URL) {
                sim_add_stub(run->sim, stub);
            }
        }
    }
}

static enum baton_err add_stub(
    struct run *run, const struct sim_stub *stub, struct baton_error *error)
{
    const struct controller *controller = run_get_controller(run);
    struct run_entry entry = {
        .kind = RUN_FAULT, .node = stub->node, .level = WORLD_INFO, .name = "answer"};
    const char *host = stub->node != GROUP_NOBODY ? run_node_name(run, stub->node) : "any host";

    if ((stub->kind == SIM_STUB_PROBE || stub->kind == SIM_STUB_VALUE) && controller != NULL) {
        const struct group_rules *rules = &controller_group(controller)->rules;
        char names[BATON_ERROR_TEXT_MAX / 2];

        if (names_find(NAMES_OF(rules->probe, rules->n_probes), stub->match) < 0) {
            names_join(NAMES_OF(rules->probe, rules->n_probes), names, sizeof names);
            return baton_fail(
                error, BATON_INVALID, "there is no probe '%s'; there are: %s", stub->match, names);
        }
    }
    if ((stub->kind == SIM_STUB_HOOK || stub->kind == SIM_STUB_DELAY) &&
        sim_check_hook(run->sim, stub->match, error) != BATON_OK) {
        return BATON_INVALID;
    }
    if (stub->kind == SIM_STUB_CHECK && enable_check(run, stub, error) != BATON_OK) {
        return BATON_INVALID;
    }
    sim_add_stub(run->sim, stub);
    if (stub->kind == SIM_STUB_HOOK) {
        trace_add_entry(
            run, &entry, "%s %s from now on", stub->match, stub->code == 0 ? "succeeds" : "fails");
    } else if (stub->kind == SIM_STUB_DELAY) {
        trace_add_entry(run, &entry, "%s takes %g s from now on", stub->match, stub->code / 1000.0);
    } else if (stub->kind == SIM_STUB_VALUE) {
        trace_add_entry(
            run, &entry, "the probe %s measures %s on %s", stub->match, stub->out, host);
    } else if (stub->kind == SIM_STUB_PROBE || stub->kind == SIM_STUB_CHECK) {
        trace_add_entry(
            run, &entry, "the %s %s %s on %s", stub->kind == SIM_STUB_PROBE ? "probe" : "check",
            stub->match, stub->code == 0 ? "passes" : "fails", host);
    } else {
        trace_add_entry(
            run, &entry, "on %s, %s answers with code %d: %.*s", host, stub->match, stub->code,
            (int)strcspn(stub->out, "\r\n"), stub->out);
    }
    return BATON_OK;
}

static enum baton_err apply_assumption(
    struct run *run, const struct scenario_action *action, struct baton_error *error)
{
    struct group_assumption fact = {
        action->assumption, action->node, 0, run->sim->now_ms - action->since_ms};

    for (int i = 0; i < run->n_instances; i++) {
        struct controller *controller = run->instance[i].controller;
        const struct group_rules *rules =
            controller != NULL ? &controller_group(controller)->rules : NULL;
        char known[BATON_ERROR_TEXT_MAX / 2] = "";

        if (rules == NULL) {
            continue;
        }
        fact.remediation = -1;
        for (int k = 0; k < rules->n_remediations; k++) {
            names_append(known, sizeof known, rules->remediation[k].action.name);
            fact.remediation =
                strcmp(rules->remediation[k].action.name, action->name) == 0 ? k : fact.remediation;
        }
        if (fact.kind == GROUP_ASSUME_ATTEMPT && fact.remediation < 0) {
            return baton_fail(
                error, BATON_INVALID, "there is no remediation '%s'; there are: %s", action->name,
                known);
        }
        controller_assume(controller, &fact);
    }
    return BATON_OK;
}

static enum baton_err keep_value(
    struct run *run, const struct scenario_action *action, struct baton_error *error)
{
    enum baton_err err = BATON_OK;

    for (int i = 0; i < run->n_instances && err == BATON_OK; i++) {
        if (run->instance[i].controller != NULL) {
            json_t *value = json_loads(action->reason, JSON_DECODE_ANY, NULL);

            err = controller_keep(run->instance[i].controller, action->name, value, error);
        }
    }
    return err;
}

enum baton_err run_execute_action(
    struct run *run, const struct scenario_action *action, struct baton_error *error)
{
    enum baton_err err = BATON_OK;

    expectation_reset_restarts(run);
    audit_note_action(run, action);
    if (action->second) {
        return second_group_run_action(run, action, error);
    }
    edit_apply(run, action);
    switch (action->kind) {
    case SCENARIO_FAULT:
        err = inject_fault(run, &action->fault, error);
        break;
    case SCENARIO_KILL:
        kill_daemon(run, action);
        instance_copy_journal(run, instance_select(run, action->at), action->journal);
        break;
    case SCENARIO_START:
        err = start_daemon(run, action, error);
        break;
    case SCENARIO_COMMAND:
        run_operator_command(run, action);
        break;
    case SCENARIO_ALERT:
        deliver_alert(run, action);
        break;
    case SCENARIO_RELOAD:
        err = edit_reload_daemons(run, action->at, error);
        break;
    case SCENARIO_STUB:
        err = add_stub(run, &run->scenario->stub[action->stub], error);
        break;
    case SCENARIO_ASSUME:
        err = apply_assumption(run, action, error);
        break;
    case SCENARIO_KEEP:
        err = keep_value(run, action, error);
        break;
    case SCENARIO_JOIN:
        break;
    }
    run_update_snapshot(run);
    audit_update(run);
    return err == BATON_OK ? second_group_sync(run, action, error) : err;
}

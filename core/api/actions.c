/* Handlers of the requests that change state: operator commands for a group, and reload. The group
 * itself decides whether to refuse a command. */
#include "api/command.h"
#include "api/datetime.h"
#include "api/http/api.h"
#include "api/pool/roster.h"
#include "base/text.h"
#include "report/status/problem.h"

#include <stdio.h>
#include <stdlib.h>

static void format_requester(
    const struct control_client *client, const struct command *command, char *by, size_t size)
{
    if (command->by != NULL && command->by[0] != '\0') {
        snprintf(by, size, "%.64s (%s) via %s", command->by, client->who, client->via);
    } else {
        snprintf(by, size, "%s via %s", client->who, client->via);
    }
}

/* Responds to a command that asks for what is already so. An earlier command may have caused that
 * only just now, so this response waits for the same things. */
static void send_unchanged(
    struct control_client *client, const struct controller *controller,
    const struct command *command, enum group_command what, const char *text)
{
    const struct group *group = controller_group(controller);
    json_t *answer = json_pack(
        "{s:b,s:o,s:o}", "changed", false, "text", text_to_json(text), "active_node",
        status_json_node(group, group->owner));

    if (what == GROUP_CMD_PAUSE) {
        control_wait_for_pause(client, controller, answer, command->wait);
    } else {
        control_wait_for_journal(client, controller, answer);
    }
}

static bool is_etcd_full(const struct control *control)
{
    return control->setup.roster != NULL && control->setup.roster->is_etcd_full;
}

static bool moves_service(const struct group *group, enum group_command what, int node)
{
    return what == GROUP_CMD_FAILOVER || what == GROUP_CMD_FAILBACK || what == GROUP_CMD_DRILL ||
           what == GROUP_CMD_FENCE_DRILL || (what == GROUP_CMD_MAINTENANCE && node == group->owner);
}

/* Submits a command to the group and returns its controller. If the command is refused, changes
 * nothing or is a dry run, handles the response and returns NULL. */
static struct controller *submit_command(
    struct control_client *client, const struct command *command, enum group_command what,
    const char *node_name)
{
    struct baton_error error = {0};
    struct controller *controller = control_require_group(client, command->group);
    const struct group *group;
    enum baton_err err;
    char by[256], known[512];
    int node;

    if (controller == NULL) {
        return NULL;
    }
    group = controller_group(controller);
    node = group_find_node(group, node_name);
    format_requester(client, command, by, sizeof by);
    if (node_name != NULL && node == GROUP_NOBODY) {
        err = baton_fail(
            &error, BATON_NOT_FOUND, "group \"%s\" has no node \"%.64s\"; it has: %s", group->name,
            node_name, names_join(NODES_OF(group), known, sizeof known));
    } else if (command->dry_run) {
        struct group_event event = {.u.operator= {
            .command = what,
            .node = node,
            .force = command->force,
            .by = by,
            .reason = command->reason,
            .until_wall_ms = command->until_ms} };

        control_dry_run_command(client, controller, &event);
        return NULL;
    } else if (is_etcd_full(client->control) && moves_service(group, what, node)) {
        err = baton_fail(
            &error, BATON_REFUSED,
            "etcd is full, so the service could be stopped but not started again; see \"When etcd "
            "fills up\" in baton-pool(7)");
    } else if (what == GROUP_CMD_MAINTENANCE) {
        err = controller_start_maintenance(
            controller, node, command->until_ms, by, command->reason, &error);
    } else {
        err = controller_run_command(
            controller, what, node, command->force, by, command->reason, &error);
    }
    if (err == BATON_ALREADY) {
        send_unchanged(client, controller, command, what, error.text);
        return NULL;
    }
    if (err != BATON_OK) {
        control_send_failure(client, &error);
        return NULL;
    }
    return controller;
}

/* Runs a command that moves the service. `to` is the node that the command names, or NULL to let
 * the group choose the target. */
static void run_move_command(
    struct control_client *client, const struct command *command, enum group_command what,
    const char *to)
{
    struct controller *controller;
    const struct group_move *move;

    controller = submit_command(client, command, what, to);
    if (controller == NULL) {
        return;
    }
    move = &controller_group(controller)->move;
    if (command->wait) {
        control_wait_for_move(client, controller);
        return;
    }
    control_send_ok(
        client, json_pack(
                    "{s:b,s:I,s:s}", "changed", true, "move_id",
                    (json_int_t)(move->kind == GROUP_MOVE_NONE ? 0 : move->id), "kind",
                    group_move_kind_name(move->kind)));
}

/* Returns a group with a node of this name, unless the name is that of a group. */
static const struct group *find_group_of_node(const struct control *control, const char *name)
{
    for (int i = 0; i < control->setup.n_controllers; i++) {
        const struct group *group = controller_group(control->setup.controller[i]);

        if (group_find_node(group, name) != GROUP_NOBODY) {
            return control_knows_group(control, name, NULL) ? NULL : group;
        }
    }
    return NULL;
}

void actions_failover(struct control_client *client, const struct command *command)
{
    const struct group *meant = find_group_of_node(client->control, command->group);
    struct baton_error error;

    if (meant != NULL) {
        baton_set_error(
            &error, BATON_NOT_FOUND,
            "%s is a server, not a group. To move there: baton failover %s --to %s", command->group,
            client->control->setup.n_controllers == 1 ? meant->name : "GROUP", command->group);
        control_send_failure(client, &error);
        return;
    }
    if (command->force && (command->reason == NULL || command->reason[0] == '\0')) {
        control_send_error(
            client, BATON_INVALID,
            "a forced failover needs a reason: name the risk that you accept");
        return;
    }
    run_move_command(client, command, GROUP_CMD_FAILOVER, command->to);
}

void actions_failback(struct control_client *client, const struct command *command)
{
    run_move_command(client, command, GROUP_CMD_FAILBACK, NULL);
}

static void send_drill_preview(struct control_client *client, const struct controller *controller)
{
    const struct group *group = controller_group(controller);
    struct baton_error error = {0};
    char warning[CONTROLLER_WARNING_MAX];

    if (controller_preview_fence_drill(controller, warning, &error) != BATON_OK) {
        control_send_failure(client, &error);
        return;
    }
    control_send_ok(
        client, json_pack(
                    "{s:s,s:o}", "active_node", group_node_name(group, group->owner), "text",
                    text_to_json(warning)));
}

/* Schedules a drill for `at`, or cancels the scheduled drill if `at` is NULL, and responds. */
static void schedule_drill(
    struct control_client *client, struct controller *controller, const struct command *command)
{
    struct world *world = client->control->setup.world;
    struct baton_error error = {0};
    int64_t at_ms;
    char by[256];

    format_requester(client, command, by, sizeof by);
    if (command->at == NULL) {
        (void)controller_cancel_drill(controller, by, command->reason, &error);
    } else if (
        datetime_parse_future(command->at, world->ops->wall_ms(world), &at_ms, &error) ==
        BATON_OK) {
        (void)controller_schedule_drill(controller, at_ms, by, command->reason, &error);
    }
    if (error.code != BATON_OK) {
        control_send_failure(client, &error);
        return;
    }
    control_wait_for_journal(
        client, controller, json_pack("{s:o}", "drill", status_json_drill(controller, world)));
}

static enum group_command choose_drill(const struct command *command)
{
    if (command->observe) {
        return GROUP_CMD_OBSERVE;
    }
    return command->fence ? GROUP_CMD_FENCE_DRILL : GROUP_CMD_DRILL;
}

void actions_drill(struct control_client *client, const struct command *command)
{
    struct baton_error error;
    struct controller *controller = control_find_group(client->control, command->group, &error);
    struct world *world = client->control->setup.world;

    if (command->fence != (command->node != NULL || command->dry_run) ||
        (command->fence && (command->at != NULL || command->cancel))) {
        control_send_error(
            client, BATON_INVALID,
            "a drill request with the key \"fence\" needs \"node\" (the active node, to be reset) "
            "or \"dry_run\", and can't have \"at\" or \"cancel\"; \"node\" and \"dry_run\" are "
            "valid only with \"fence\"");
    } else if (command->observe && (command->fence || command->at != NULL || command->cancel)) {
        control_send_error(
            client, BATON_INVALID,
            "a drill request with the key \"observe\" can't have \"fence\", \"at\" or \"cancel\"");
    } else if (command->dry_run && controller != NULL) {
        send_drill_preview(client, controller);
    } else if (command->at == NULL && !command->cancel) {
        controller = submit_command(client, command, choose_drill(command), command->node);
        if (controller != NULL && command->wait) {
            control_wait_for_drill(client, controller);
        } else if (controller != NULL) {
            control_send_ok(
                client, json_pack("{s:o}", "drill", status_json_drill(controller, world)));
        }
    } else if (controller == NULL) {
        control_send_failure(client, &error);
    } else if (command->wait || (command->at != NULL && command->cancel)) {
        control_send_error(
            client, BATON_INVALID,
            "a failover drill request may have only one of the keys \"wait\", \"at\" and "
            "\"cancel\"");
    } else {
        schedule_drill(client, controller, command);
    }
}

static void run_journaled_command(
    struct control_client *client, const struct command *command, enum group_command what,
    const char *node)
{
    const struct controller *controller = submit_command(client, command, what, node);

    if (controller != NULL) {
        control_wait_for_journal(client, controller, json_pack("{s:b}", "changed", true));
    }
}

void actions_pause(struct control_client *client, const struct command *command)
{
    const struct controller *controller = submit_command(client, command, GROUP_CMD_PAUSE, NULL);

    if (controller == NULL) {
        return;
    }
    control_wait_for_pause(
        client, controller,
        json_pack(
            "{s:b,s:s}", "changed", true, "text",
            "paused: Baton keeps monitoring, but makes no move; the service stays where it is"),
        command->wait);
}

void actions_resume(struct control_client *client, const struct command *command)
{
    run_journaled_command(client, command, GROUP_CMD_RESUME, NULL);
}

void actions_stop(struct control_client *client, const struct command *command)
{
    run_journaled_command(client, command, GROUP_CMD_STOP, NULL);
}

void actions_start(struct control_client *client, const struct command *command)
{
    run_journaled_command(client, command, GROUP_CMD_START, NULL);
}

void actions_restart(struct control_client *client, const struct command *command)
{
    run_journaled_command(client, command, GROUP_CMD_RESTART, NULL);
}

void actions_preflight(struct control_client *client, const struct command *command)
{
    const struct control_setup *setup = &client->control->setup;
    struct controller *controller = control_require_group(client, command->group);

    if (controller != NULL) {
        if (setup->retry_logins != NULL) {
            setup->retry_logins(setup->reload_arg);
        }
        controller_check_readiness(controller);
        control_send_ok(client, NULL);
    }
}

void actions_confirm_stopped(struct control_client *client, const struct command *command)
{
    if (command->node == NULL || command->reason == NULL || command->reason[0] == '\0') {
        control_send_error(
            client, BATON_INVALID,
            "confirm-stopped needs \"node\" and \"reason\": say how you know that the node is off");
        return;
    }
    run_journaled_command(
        client, command, command->reset ? GROUP_CMD_CONFIRM_RESET : GROUP_CMD_CONFIRM_STOPPED,
        command->node);
}

void actions_maintenance(struct control_client *client, const struct command *command)
{
    const struct controller *controller = control_find_group(client->control, command->group, NULL);
    const struct group *group = controller != NULL ? controller_group(controller) : NULL;
    int node = group != NULL ? group_find_node(group, command->node) : GROUP_NOBODY;
    bool only_until = node != GROUP_NOBODY && group->node[node].maintenance.why[0] != '\0' &&
                      command->until_ms != 0;

    if (command->end && command->until_ms != 0) {
        control_send_error(
            client, BATON_INVALID,
            "a maintenance request may have the key \"end\" (end it now) or \"until\" (end it "
            "later), but not both");
    } else if (command->node == NULL) {
        control_send_error(client, BATON_INVALID, "maintenance needs \"node\"");
    } else if (!command->end && !only_until && !command->dry_run && command->reason == NULL) {
        control_send_error(
            client, BATON_INVALID,
            "a new maintenance needs a reason, which is shown in the status");
    } else if (command->end) {
        run_journaled_command(client, command, GROUP_CMD_MAINTAINED, command->node);
    } else if (node != GROUP_NOBODY && group->owner == node && !only_until) {
        run_move_command(client, command, GROUP_CMD_MAINTENANCE, command->node);
    } else {
        run_journaled_command(client, command, GROUP_CMD_MAINTENANCE, command->node);
    }
}

void actions_announce(struct control_client *client, const struct command *command)
{
    struct baton_error error;
    struct controller *controller = control_find_group(client->control, command->group, &error);

    if (controller == NULL || controller_announce_address(controller, &error) != BATON_OK) {
        control_send_failure(client, &error);
        return;
    }
    control_send_ok(
        client,
        json_pack(
            "{s:s}", "node",
            group_node_name(controller_group(controller), controller_group(controller)->owner)));
}

void actions_retry_hook(struct control_client *client, const struct command *command)
{
    struct baton_error error;
    struct controller *controller = control_find_group(client->control, command->group, &error);
    const char *name = command->name != NULL ? command->name : "";

    if (controller == NULL || controller_retry_hook(controller, name, &error) != BATON_OK) {
        control_send_failure(client, &error);
    } else {
        control_send_ok(client, NULL);
    }
}

void actions_test_message(struct control_client *client, const struct command *command)
{
    const struct control_setup *setup = &client->control->setup;

    (void)command;
    if (setup->queue_test_message != NULL) {
        setup->queue_test_message(setup->reload_arg);
    }
    control_send_ok(client, NULL);
}

/* Records in each reloaded group's history who requested the reload, and why. */
static void record_reload(const struct control_async *async)
{
    const struct control_setup *setup = async->setup;
    struct baton_error ignored;

    for (int i = 0; i < setup->n_controllers; i++) {
        if (setup->reload_was_skipped != NULL && setup->reload_was_skipped(setup->reload_arg, i)) {
            continue;
        }
        (void)controller_run_command(
            setup->controller[i], GROUP_CMD_RELOAD, GROUP_NOBODY, false, async->by,
            async->reason[0] != '\0' ? async->reason : NULL, &ignored);
    }
}

/* Returns a line for each group in which an edit waits for a move or restart. */
static json_t *list_pending_changes(const struct control_setup *setup)
{
    json_t *lines = json_array();

    for (int i = 0; i < setup->n_controllers; i++) {
        const char *change = policy_pending_change(controller_policy(setup->controller[i]));
        const char *name = controller_group(setup->controller[i])->name;

        if (change[0] != '\0') {
            json_array_append_new(
                lines,
                json_sprintf(
                    "%s: " PROBLEM_PENDING_CAUSE " " PROBLEM_PENDING_ADVICE, name, change, name));
        }
    }
    return lines;
}

static void send_reload_response(struct control_client *client, const char *warnings)
{
    const char *api = api_listener_error(client->control->api);
    json_t *lines = status_json_lines(warnings);
    json_t *pending = list_pending_changes(&client->control->setup);

    if (api[0] != '\0') {
        char *line = text_format_alloc("warning: <api> is not in effect: %s", api);

        json_array_append_new(lines, text_to_json(line));
        free(line);
    }
    control_send_ok(
        client, json_pack(
                    "{s:O*,s:O*}", "warnings", json_array_size(lines) > 0 ? lines : NULL, "pending",
                    json_array_size(pending) > 0 ? pending : NULL));
    json_decref(lines);
    json_decref(pending);
}

static void on_reload_done(void *arg, const struct baton_error *failed, const char *warnings)
{
    struct control_client *client;

    if (failed == NULL) {
        record_reload(arg);
    }
    client = control_end_async(arg);

    if (client == NULL) {
        return;
    }
    if (failed != NULL) {
        control_send_failure(client, failed);
    } else {
        send_reload_response(client, warnings);
    }
}

void actions_reload(struct control_client *client, const struct command *command)
{
    const struct control_setup *setup = &client->control->setup;
    struct control_async *async;

    if (command->dry_run) {
        control_dry_run_reload(client, command->force);
        return;
    }
    async = control_begin_async(client);
    format_requester(client, command, async->by, sizeof async->by);
    snprintf(
        async->reason, sizeof async->reason, "%s", command->reason != NULL ? command->reason : "");
    snprintf(
        client->control->removes, sizeof client->control->removes, "%s",
        command->removes != NULL ? command->removes : "");
    setup->reload(setup->reload_arg, command->force, on_reload_done, async);
}

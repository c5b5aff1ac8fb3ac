/* What acts: orders for groups, and a reload. What is refused, the group refuses. */
#include "api/command.h"
#include "api/http/api.h"
#include "base/text.h"

#include <stdio.h>
#include <stdlib.h>

static enum baton_err request_find_node(
    const struct group *group, const char *name, int *node, struct baton_error *error)
{
    char known[512];

    *node = group_find_node(group, name);
    if (*node != GROUP_NOBODY) {
        return BATON_OK;
    }
    return baton_fail(
        error, BATON_NOT_FOUND, "group \"%s\" has no node \"%.64s\"; it has: %s", group->name, name,
        names_list(NODES_OF(group), known, sizeof known));
}

static void say_who(
    const struct control_client *client, const struct command *command, char *by, size_t size)
{
    if (command->by != NULL && command->by[0] != '\0') {
        snprintf(by, size, "%.64s (%s) via %s", command->by, client->who, client->via);
    } else {
        snprintf(by, size, "%s via %s", client->who, client->via);
    }
}

static bool is_peer(const struct group *group, const char *name)
{
    return group->peers != NULL && group_find_node(group, name) != group->peers->self;
}

/* Give the command to the group. NULL where it was refused, and that has been said. */
static struct controller *request_give(
    struct control_client *client, const struct command *command, enum group_command what,
    const char *node_name)
{
    struct baton_error error = {0};
    struct controller *controller = control_find(client->control, command->group, &error);
    int node = GROUP_NOBODY;
    enum baton_err err;
    char by[256];

    if (controller == NULL) {
        goto refused;
    }
    say_who(client, command, by, sizeof by);
    if (what == GROUP_CMD_CONFIRM_STOPPED && is_peer(controller_group(controller), node_name)) {
        if (controller_strike_out(controller, node_name, by, command->reason, &error) != BATON_OK) {
            goto refused;
        }
        return controller;
    }
    if (node_name != NULL &&
        request_find_node(controller_group(controller), node_name, &node, &error) != BATON_OK) {
        goto refused;
    }
    err = what == GROUP_CMD_MAINTENANCE
              ? controller_maintenance(
                    controller, node, command->until_ms, by, command->reason, &error)
              : controller_command(
                    controller, what, node, command->force, by, command->reason, &error);
    if (err != BATON_OK) {
        goto refused;
    }
    return controller;
refused:
    control_send_failed(client, &error);
    return NULL;
}

/* `to`: the server of which the command speaks; NULL: as the group finds best. */
static void run_move(
    struct control_client *client, const struct command *command, enum group_command what,
    const char *to)
{
    struct baton_error ignored;
    struct controller *controller = control_find(client->control, command->group, &ignored);
    int64_t before = controller != NULL ? controller_group(controller)->move.id : 0;
    const struct group_move *plan;

    controller = request_give(client, command, what, to);
    if (controller == NULL) {
        return;
    }
    if (control_peers_move(
            client, controller, before, what == GROUP_CMD_MAINTENANCE ? NULL : to, command->wait)) {
        return;
    }
    plan = &controller_group(controller)->move;
    if (command->wait) {
        control_wait_begin(client, controller);
        return;
    }
    control_send_ok(
        client, json_pack(
                    "{s:I,s:s}", "plan", (json_int_t)(plan->kind == GROUP_MOVE_NONE ? 0 : plan->id),
                    "kind", group_move_name(plan->kind)));
}

void actions_failover(struct control_client *client, const struct command *command)
{
    if (command->force && (command->reason == NULL || command->reason[0] == '\0')) {
        control_send_error(
            client, baton_err_name(BATON_INVALID),
            "a forced failover needs a reason: name the risk that you accept");
        return;
    }
    run_move(client, command, GROUP_CMD_FAILOVER, command->to);
}

void actions_failback(struct control_client *client, const struct command *command)
{
    run_move(client, command, GROUP_CMD_FAILBACK, NULL);
}

static void preview_fence_drill(struct control_client *client, const struct controller *controller)
{
    const struct group *group = controller_group(controller);
    struct baton_error error = {0};
    char warning[CONTROLLER_WARNING_MAX];

    if (controller_preview_fence_drill(controller, warning, &error) != BATON_OK) {
        control_send_failed(client, &error);
        return;
    }
    control_send_ok(
        client, json_pack(
                    "{s:s,s:o}", "active_node", group_node_name(group, group->owner), "text",
                    text_json(warning)));
}

void actions_drill(struct control_client *client, const struct command *command)
{
    struct baton_error error;
    struct controller *controller = control_find(client->control, command->group, &error);
    struct world *world = client->control->setup.world;
    char by[256];

    if (command->fence != (command->node != NULL || command->dry_run) ||
        (command->fence && (command->at != NULL || command->cancel))) {
        control_send_error(
            client, baton_err_name(BATON_INVALID),
            "\"fence\" resets the active node: name that node in \"node\", or give \"dry_run\". "
            "Both need \"fence\", which excludes \"at\" and \"cancel\"");
    } else if (command->dry_run && controller != NULL) {
        preview_fence_drill(client, controller);
    } else if (command->at == NULL && !command->cancel) {
        controller = request_give(
            client, command, command->fence ? GROUP_CMD_FENCE_DRILL : GROUP_CMD_DRILL,
            command->node);
        if (controller != NULL && command->wait) {
            control_wait_drill(client, controller);
        } else if (controller != NULL) {
            control_send_ok(
                client, json_pack("{s:o}", "drill", control_json_drill(controller, world)));
        }
    } else if (controller == NULL) {
        control_send_failed(client, &error);
    } else if (command->wait || (command->at != NULL && command->cancel)) {
        control_send_error(
            client, baton_err_name(BATON_INVALID),
            "a drill takes only one of \"wait\", \"at\" and \"cancel\"");
    } else {
        say_who(client, command, by, sizeof by);
        control_plan_drill(client, controller, command->at, by, command->reason);
    }
}

static void run_simple(
    struct control_client *client, const struct command *command, enum group_command what,
    const char *node)
{
    const struct controller *controller = request_give(client, command, what, node);

    if (controller != NULL && !control_peers_simple(client, controller, what)) {
        control_wait_record(client, controller, NULL);
    }
}

void actions_pause(struct control_client *client, const struct command *command)
{
    const struct controller *controller = request_give(client, command, GROUP_CMD_PAUSE, NULL);

    if (controller == NULL) {
        return;
    }
    if (control_peers_simple(client, controller, GROUP_CMD_PAUSE)) {
        client->wait.quiet = true;
        client->wait.tells = command->wait;
        return;
    }
    control_wait_pause(
        client, controller,
        json_pack(
            "{s:s}", "text",
            "paused: Baton only watches, but makes no move; the service stays where it is"),
        command->wait);
}

void actions_resume(struct control_client *client, const struct command *command)
{
    run_simple(client, command, GROUP_CMD_RESUME, NULL);
}

void actions_confirm_stopped(struct control_client *client, const struct command *command)
{
    if (command->node == NULL || command->reason == NULL || command->reason[0] == '\0') {
        control_send_error(
            client, baton_err_name(BATON_INVALID),
            "confirm-stopped needs \"node\" and \"reason\": say how you know that it is off");
        return;
    }
    run_simple(client, command, GROUP_CMD_CONFIRM_STOPPED, command->node);
}

void actions_maintenance(struct control_client *client, const struct command *command)
{
    struct baton_error ignored;
    const struct controller *controller = control_find(client->control, command->group, &ignored);
    const struct group *group = controller != NULL ? controller_group(controller) : NULL;
    int node = group != NULL && command->node != NULL ? group_find_node(group, command->node)
                                                      : GROUP_NOBODY;
    bool only_until =
        node != GROUP_NOBODY && group->node[node].maintenance[0] != '\0' && command->until_ms != 0;

    if (command->end && command->until_ms != 0) {
        control_send_error(
            client, baton_err_name(BATON_INVALID),
            "a maintenance ends now (\"end\") or at a time (\"until\"): give one of them");
    } else if (command->node == NULL || (!command->end && !only_until && command->reason == NULL)) {
        control_send_error(
            client, baton_err_name(BATON_INVALID),
            "maintenance needs \"node\", and \"reason\" or \"end\": others will ask why it is out");
    } else if (command->end) {
        run_simple(client, command, GROUP_CMD_MAINTAINED, command->node);
    } else if (node != GROUP_NOBODY && group->owner == node && !only_until) {
        run_move(client, command, GROUP_CMD_MAINTENANCE, command->node);
    } else {
        run_simple(client, command, GROUP_CMD_MAINTENANCE, command->node);
    }
}

void actions_announce(struct control_client *client, const struct command *command)
{
    struct baton_error error;
    struct controller *controller = control_find(client->control, command->group, &error);

    if (controller == NULL || controller_announce(controller, &error) != BATON_OK) {
        control_send_failed(client, &error);
        return;
    }
    control_send_ok(
        client,
        json_pack(
            "{s:s}", "node",
            group_node_name(controller_group(controller), controller_group(controller)->owner)));
}

/* So that the history of each group has who changed its policy. */
static void record_reload(const struct control_question *question)
{
    const struct control_setup *setup = question->setup;
    struct baton_error ignored;
    int i;

    for (i = 0; i < setup->n_controllers; i++) {
        if (setup->reload_skipped != NULL && setup->reload_skipped(setup->reload_arg, i)) {
            continue;
        }
        controller_command(
            setup->controller[i], GROUP_CMD_RELOAD, GROUP_NOBODY, false, question->by,
            question->reason[0] != '\0' ? question->reason : NULL, &ignored);
    }
}

static void send_reloaded(struct control_client *client, const char *warnings)
{
    const char *api = api_error(client->control->api);
    json_t *lines = control_json_lines(warnings);

    if (api[0] != '\0') {
        char *line = text_format("warning: <api> is not in effect: %s", api);

        json_array_append_new(lines, text_json(line));
        free(line);
    }
    control_send_ok(
        client, json_array_size(lines) > 0 ? json_pack("{s:O}", "warnings", lines) : NULL);
    json_decref(lines);
}

static void on_reloaded(void *arg, const struct baton_error *failed, const char *warnings)
{
    struct control_client *client;

    if (failed == NULL) {
        record_reload(arg);
    }
    client = control_question_end(arg);

    if (client == NULL) {
        return;
    }
    if (failed != NULL) {
        control_send_failed(client, failed);
    } else {
        send_reloaded(client, warnings);
    }
}

void actions_reload(struct control_client *client, const struct command *command)
{
    const struct control_setup *setup = &client->control->setup;
    struct control_question *question = control_question_begin(client);

    say_who(client, command, question->by, sizeof question->by);
    snprintf(
        question->reason, sizeof question->reason, "%s",
        command->reason != NULL ? command->reason : "");
    setup->reload(setup->reload_arg, on_reloaded, question);
}

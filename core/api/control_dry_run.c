/* Handlers of dry runs. The real group says whether it would refuse a command; the daemon then has
 * the simulator play it. */
#include "api/command.h"
#include "api/status/collect.h"
#include "base/text.h"
#include "config/config.h"
#include "config/snapshot.h"

#include <stdlib.h>
#include <string.h>

static void on_dry_run_done(void *arg, json_t *report, const struct baton_error *failed)
{
    struct control_client *client = control_end_async(arg);

    if (client == NULL) {
        json_decref(report);
    } else if (failed != NULL) {
        control_send_failure(client, failed);
    } else {
        control_send_ok(client, report);
    }
}

static void start_dry_run(
    struct control_client *client, const char *group, struct control_dry_run request)
{
    const struct control_setup *setup = &client->control->setup;

    text_copy(request.group, sizeof request.group, group);
    setup->dry_run(setup->reload_arg, &request, on_dry_run_done, control_begin_async(client));
}

void control_dry_run_reload(struct control_client *client, bool force)
{
    start_dry_run(
        client, "",
        (struct control_dry_run){
            .events = json_pack("[s]", "reload"), .is_command = true, .force = force});
}

static bool uses_config(const struct control_setup *setup, const char *file)
{
    char *own = snapshot_normalize_path(setup->get_config(setup->reload_arg)->file);
    char *other = snapshot_normalize_path(file);
    bool is_same = strcmp(own, other) == 0;

    free(own);
    free(other);
    return is_same;
}

void control_validate(struct control_client *client, const struct command *command)
{
    json_t *files;

    if (command->config != NULL && !uses_config(&client->control->setup, command->config)) {
        control_send_error(client, BATON_ELSEWHERE, "batond uses another configuration file");
        return;
    }
    files = snapshot_decode(command->files);
    if (files == NULL || (command->main != NULL && json_object_get(files, command->main) == NULL)) {
        json_decref(files);
        control_send_error(
            client, BATON_INVALID, "\"files\" must have the base64 of each file, and of \"main\"");
        return;
    }
    start_dry_run(
        client, "",
        (struct control_dry_run){.events = json_pack("[s]", "reload"),
                                 .candidate =
                                     json_pack("{s:o,s:s*}", "files", files, "main", command->main),
                                 .is_command = true,
                                 .force = command->force});
}

/* Returns a command in the words of `baton simulate`. */
static json_t *spell_command(const struct group *group, const struct group_event *command)
{
    enum group_command what = command->u.operator.command;
    int64_t until_ms = command->u.operator.until_wall_ms;
    json_t *words = json_pack(
        "[s]", what == GROUP_CMD_MAINTAINED ? "end_maintenance" : group_command_name(what));

    if (command->u.operator.node != GROUP_NOBODY) {
        json_array_append_new(words, json_sprintf("%s%s", what == GROUP_CMD_FAILOVER ? "to=" : "", group->node[command->u.operator.node].name));
    }
    if (command->u.operator.force) {
        json_array_append_new(words, json_string("force=true"));
    }
    if (command->u.operator.reason != NULL && command->u.operator.reason[0] != '\0') {
        char word[GROUP_TEXT_MAX / 2];

        snprintf(word, sizeof word, "reason=%s", command->u.operator.reason);
        json_array_append_new(words, text_to_json(word));
    }
    if (until_ms != 0) {
        json_array_append_new(
            words, json_sprintf("ends=%lld", ((long long)until_ms - group->wall_ms) / 1000 + 1));
    }
    return words;
}

void control_dry_run_command(
    struct control_client *client, struct controller *controller, const struct group_event *command)
{
    const struct group *group = controller_group(controller);
    struct baton_error error;
    enum baton_err err = controller_check_command(controller, command, &error);

    if (err == BATON_ALREADY) {
        control_send_ok(
            client, json_pack("{s:b,s:o}", "changed", false, "text", text_to_json(error.text)));
    } else if (err != BATON_OK) {
        control_send_failure(client, &error);
    } else {
        start_dry_run(
            client, group->name,
            (struct control_dry_run){.events = spell_command(group, command), .is_command = true});
    }
}

static void send_group_choice(struct control_client *client)
{
    json_t *names = collect_list_groups(client->control), *name;
    char text[BATON_ERROR_TEXT_MAX];
    struct text_buffer out = {text, sizeof text, 0};
    size_t i;

    text_append(&out, "batond has %zu groups: name one with --group", json_array_size(names));
    json_array_foreach(names, i, name)
    {
        text_append(&out, "%s %s", i == 0 ? ":" : ",", json_string_value(name));
    }
    json_decref(names);
    control_send_error(client, BATON_INVALID, text);
}

void control_simulate(struct control_client *client, const struct command *command)
{
    if (command->group == NULL) {
        send_group_choice(client);
    } else if (control_require_group(client, command->group) != NULL) {
        start_dry_run(
            client, command->group,
            (struct control_dry_run){.events = json_incref(command->events),
                                     .all = command->all,
                                     .html = command->html,
                                     .seed = command->seed});
    }
}

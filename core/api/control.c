/* Core of the control API: sends responses, looks up groups, and passes their records on to waiting
 * clients. */
#include "api/client.h"
#include "api/http/api.h"
#include "api/pool/forward.h"
#include "api/pool/roster.h"
#include "api/status/collect.h"
#include "api/tokens.h"
#include "base/text.h"
#include "report/status/headline.h"

#include <stdlib.h>
#include <string.h>
#include <utlist.h>

void control_log(struct control *control, enum world_level level, const char *format, ...)
{
    char text[BATON_ERROR_TEXT_MAX];
    struct world_log line = {.level = level, .event = "control", .text = text};

    TEXT_FORMAT_ARGUMENTS(text, sizeof text, format);
    control->setup.world->ops->log(control->setup.world, &line);
}

struct control_async *control_begin_async(struct control_client *client)
{
    client->async = calloc(1, sizeof *client->async);
    client->async->client = client;
    client->async->setup = &client->control->setup;
    return client->async;
}

struct control_client *control_end_async(struct control_async *async)
{
    struct control_client *client = async->client;

    free(async);
    if (client != NULL) {
        client->async = NULL;
    }
    return client;
}

void control_send_ok(struct control_client *client, json_t *line)
{
    json_t *answer = json_pack("{s:b}", "ok", 1);

    if (line != NULL) {
        json_object_update(answer, line);
        json_decref(line);
    }
    control_send_response(client, answer);
}

void control_send_error(struct control_client *client, enum baton_err code, const char *text)
{
    control_send_response(
        client, json_pack(
                    "{s:b,s:{s:s,s:o}}", "ok", 0, "error", "code", baton_err_name(code), "text",
                    text_to_json(text)));
}

void control_send_failure(struct control_client *client, const struct baton_error *error)
{
    control_send_error(client, error->code, error->text);
}

bool control_is_pool_group(const struct control *control, const char *name)
{
    const struct roster *roster = control->setup.roster;
    const struct config_group *group =
        roster != NULL ? config_find_group(roster->config, name) : NULL;

    return group != NULL && group->enabled;
}

static void fail_remote_group(
    const struct control *control, const char *name, struct baton_error *error)
{
    const char *member = forward_find_member(control, name, true, error);

    if (member != NULL) {
        baton_set_error(
            error, BATON_ELSEWHERE, "the controller %s runs %s now: ask there", member, name);
    }
}

static void fail_unknown_group(
    const struct control *control, const char *name, struct baton_error *error)
{
    json_t *names = collect_list_groups(control), *item;
    char known[512] = "";
    size_t i;

    json_array_foreach(names, i, item)
    {
        names_append(known, sizeof known, json_string_value(item));
    }
    json_decref(names);
    baton_set_error(
        error, BATON_NOT_FOUND, "no group \"%.64s\"; known groups: %s", name,
        known[0] == '\0' ? "none" : known);
}

struct controller *control_find_group(
    const struct control *control, const char *name, struct baton_error *error)
{
    const struct control_setup *setup = &control->setup;

    for (int i = 0; i < setup->n_controllers; i++) {
        if (strcmp(controller_group(setup->controller[i])->name, name) == 0) {
            return setup->controller[i];
        }
    }
    if (control_is_pool_group(control, name)) {
        fail_remote_group(control, name, error);
    } else if (collect_find_awaited(control, name) != NULL) {
        baton_set_error(
            error, BATON_NOT_FOUND,
            "%s is not guarded: its data is not on the share yet. See: baton status %s", name,
            name);
    } else {
        fail_unknown_group(control, name, error);
    }
    return NULL;
}

struct controller *control_require_group(struct control_client *client, const char *name)
{
    struct baton_error error;
    struct controller *controller = control_find_group(client->control, name, &error);

    if (controller == NULL) {
        control_send_failure(client, &error);
    }
    return controller;
}

bool control_knows_group(const struct control *control, const char *name, struct baton_error *error)
{
    return control_is_pool_group(control, name) || control_find_group(control, name, error) != NULL;
}

void control_add_controller(struct control *control, struct controller *const *all)
{
    const struct controller *controller = all[control->setup.n_controllers++];

    control->setup.controller = all;
    metrics_add_group(control->metrics, controller);
    api_add_group(control->api, controller);
}

void control_remove_controller(struct control *control, const struct controller *controller)
{
    struct control_client *client, *next;

    control->setup.n_controllers--;
    metrics_remove_group(control->metrics, controller);
    api_remove_group(control->api, controller);
    DL_FOREACH_SAFE(control->clients, client, next)
    {
        if (client->wait.controller == controller) {
            control_wait_finish(
                client, false,
                control->setup.roster != NULL
                    ? "the group has changed its controller, so the result is not known here"
                    : "a reload has removed the group, or changed its nodes");
        }
    }
}

enum baton_err control_new(
    const struct control_setup *setup, struct control **out, struct baton_error *error)
{
    struct control *control = calloc(1, sizeof *control);
    struct baton_error bad = {0};

    control->setup = *setup;
    control->setup.socket = NULL; /* a configuration reload frees the path string */
    control->metrics = metrics_new(setup->world);
    control->forward = forward_new(control);
    if (tokens_open(setup->state_directory, &control->tokens, &bad) != BATON_OK) {
        control_log(control, WORLD_ALERT, "%s", bad.text);
    }
    if (api_new(control, setup, error) != BATON_OK) {
        control_free(control);
        return error->code;
    }
    for (int i = 0; i < setup->n_controllers; i++) {
        metrics_add_group(control->metrics, setup->controller[i]);
        api_add_group(control->api, setup->controller[i]);
    }
    *out = control;
    return BATON_OK;
}

void control_free(struct control *control)
{
    if (control == NULL) {
        return;
    }
    api_free(control->api);
    forward_free(control->forward);
    tokens_free(control->tokens);
    metrics_free(control->metrics);
    free(control);
}

void control_reload(struct control *control, const struct config_api *config)
{
    struct baton_error bad = {0};

    if (tokens_reload(control->tokens, &bad) != BATON_OK) {
        control_log(control, WORLD_ALERT, "%s", bad.text);
    }
    api_configure(control->api, config);
}

void control_dispatch(
    struct control *control, const struct controller *controller, const struct group_record *record)
{
    struct control_client *client;
    json_t *line = NULL;

    if (record->kind == GROUP_REC_GRANT) {
        return; /* clients get no event for an ownership grant: the move's steps imply it */
    }
    if (record->kind == GROUP_REC_WRITTEN) { /* a journal write has finished */
        DL_FOREACH(control->clients, client)
        {
            control_wait_on_write(
                client, controller, record->outcome == GROUP_OK ? NULL : record->text);
        }
        return;
    }
    metrics_count_event(control->metrics, controller, record);
    api_publish_event(control->api, controller, record);
    if (record->kind == GROUP_REC_OBSERVED) {
        return; /* single probe results are not sent to waiting clients */
    }
    DL_FOREACH(control->clients, client)
    {
        if (client->wait.controller != controller) {
            continue;
        }
        if (line == NULL) {
            line = status_json_event(controller, control->setup.world, record);
        }
        control_wait_on_event(client, record, line);
    }
    json_decref(line);
}

bool control_is_removing(const struct control *control, const char *group)
{
    return strcmp(control->removes, group) == 0;
}

char *control_format_headline(const struct controller *controller, struct world *world)
{
    json_t *group = status_json_group(controller, world);
    char *headline = headline_format(group, true);

    json_decref(group);
    return headline;
}

/* What only looks. */
#include "api/command.h"
#include "api/status/fsm_json.h"
#include "engine/pool/pool.h"
#include <stdio.h>

void queries_health(struct control_client *client, const struct command *command)
{
    (void)command;
    control_send_ok(client, NULL);
}

void queries_whoami(struct control_client *client, const struct command *command)
{
    struct world *world = client->control->setup.world;

    (void)command;
    control_send_ok(
        client, json_pack(
                    "{s:s,s:s,s:s,s:o}", "name", client->who, "role",
                    client->may_act ? "operator" : "observer", "version", BATON_VERSION, "time",
                    control_json_time(world->ops->wall_ms(world))));
}

void queries_machine(struct control_client *client, const struct command *command)
{
    (void)command;
    control_send_ok(client, json_pack("{s:o}", "machine", control_json_machine()));
}

/* Where others watch the rest. */
static json_t *pool_json(const struct pool *pool)
{
    json_t *there = json_array();
    struct pool_state state;
    int i;

    pool_look(pool, &state);
    for (i = 0; i < state.n_controllers; i++) {
        json_array_append_new(there, text_json(pool_controller(pool, i)));
    }
    return json_pack(
        "{s:o,s:o,s:i,s:i,s:o,s:o}", "self", text_json(pool_self(pool)), "there", there, "groups",
        state.n_groups, "here", state.n_here, "other",
        state.other[0] != '\0' ? text_json(state.other) : json_null(), "error",
        state.why[0] != '\0' ? text_json(state.why) : json_null());
}

/* All groups, or with a "limit" so many after the first `after`: if there are more, "after" says
 * what they are asked with. */
static void put_groups(
    json_t *answer, const struct control_setup *setup, const struct command *command)
{
    json_t *groups = json_array();
    int64_t i, end = setup->n_controllers;

    if (command->limit > 0 && command->limit < end - command->after) {
        end = command->after + command->limit;
        json_object_set_new(answer, "after", json_integer(end));
    }
    for (i = command->after; i < end; i++) {
        json_array_append_new(groups, control_json_group(setup->controller[i], setup->world));
    }
    json_object_set_new(answer, "groups", groups);
}

void queries_status(struct control_client *client, const struct command *command)
{
    const struct control_setup *setup = &client->control->setup;
    struct controller *only = NULL;
    struct baton_error error;
    json_t *answer;

    if (command->group != NULL) {
        only = control_find(client->control, command->group, &error);
        if (only == NULL) {
            control_send_failed(client, &error);
            return;
        }
    }
    answer = json_pack(
        "{s:s,s:o}", "version", BATON_VERSION, "time",
        control_json_time(setup->world->ops->wall_ms(setup->world)));
    if (only == NULL) {
        put_groups(answer, setup, command);
    } else {
        json_object_set_new(
            answer, "groups", json_pack("[o]", control_json_group(only, setup->world)));
    }
    if (setup->pool != NULL) {
        json_object_set_new(answer, "controllers", pool_json(setup->pool));
    }
    control_send_ok(client, answer);
}

void queries_why(struct control_client *client, const struct command *command)
{
    struct baton_error error;
    struct controller *controller = control_find(client->control, command->group, &error);

    if (controller == NULL) {
        control_send_failed(client, &error);
        return;
    }
    control_send_ok(
        client,
        json_pack("{s:o}", "group", control_json_group(controller, client->control->setup.world)));
}

static void on_rows(void *arg, json_t *rows, const struct baton_error *failed)
{
    struct control_client *client = control_question_end(arg);

    if (client == NULL) {
        json_decref(rows);
        return;
    }
    if (failed != NULL) {
        control_send_failed(client, failed);
        json_decref(rows);
    } else {
        control_send_ok(client, json_pack("{s:o}", "rows", rows));
    }
}

void queries_history(struct control_client *client, const struct command *command)
{
    struct journal_query query = {
        .group = command->group,
        .node = command->node,
        .kind = command->kind,
        .probe = command->probe,
        .search = command->search,
        .since_ms = command->since_ms,
        .until_ms = command->until_ms,
        .after_id = command->after,
        .limit = command->limit > 0 && command->limit < CONTROL_ROWS_MAX ? (int)command->limit : 0,
        .observations = command->observations,
    };
    struct baton_error error;

    if (command->limit >= CONTROL_ROWS_MAX) {
        query.limit = CONTROL_ROWS_MAX;
    }
    if (command->group != NULL && !control_has_history(client->control, command->group, &error)) {
        control_send_failed(client, &error);
        return;
    }
    journal_history(
        client->control->setup.journal, &query, on_rows, control_question_begin(client));
}

/* Handlers of the read-only requests. */
#include "api/command.h"
#include "api/status/fsm_json.h"
#include "engine/pool/pool.h"

void queries_liveness(struct control_client *client, const struct command *command)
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
    control_send_ok(client, json_pack("{s:o}", "machine", fsm_json_transitions()));
}

static json_t *pool_to_json(const struct pool *pool)
{
    json_t *running = json_array();
    struct pool_state state;
    int i;

    pool_get_state(pool, &state);
    for (i = 0; i < state.n_controllers; i++) {
        json_array_append_new(running, text_to_json(pool_controller_name(pool, i)));
    }
    return json_pack(
        "{s:o,s:o,s:i,s:i,s:o,s:o}", "self", text_to_json(pool_own_name(pool)), "running", running,
        "groups", state.n_groups, "here", state.n_here, "other", control_json_text(state.other),
        "error", control_json_text(state.why));
}

/* Adds the groups to the response: all, or at most `limit` after skipping `after`. If more remain,
 * the response's "after" is the offset of the next page. */
static void add_groups(
    json_t *answer, const struct control_setup *setup, const struct command *command)
{
    json_t *groups = json_array();
    int64_t i, end = setup->n_controllers;

    if (command->limit > 0 && command->limit < end - command->after) {
        end = command->after + command->limit;
        json_object_set_new(answer, "after", json_integer(end));
    }
    for (i = command->after; i < end; i++) {
        json_array_append_new(groups, control_json_status(setup->controller[i], setup->world));
    }
    json_object_set_new(answer, "groups", groups);
}

void queries_groups(struct control_client *client, const struct command *command)
{
    const struct control_setup *setup = &client->control->setup;
    struct controller *only = NULL;
    json_t *answer;

    if (command->group != NULL) {
        only = control_require_group(client, command->group);
        if (only == NULL) {
            return;
        }
    }
    answer = json_pack(
        "{s:s,s:o}", "version", BATON_VERSION, "time",
        control_json_time(setup->world->ops->wall_ms(setup->world)));
    if (only == NULL) {
        add_groups(answer, setup, command);
    } else {
        json_object_set_new(
            answer, "groups", json_pack("[o]", control_json_status(only, setup->world)));
    }
    if (setup->pool != NULL) {
        json_object_set_new(answer, "controllers", pool_to_json(setup->pool));
    }
    control_send_ok(client, answer);
}

void queries_status(struct control_client *client, const struct command *command)
{
    struct controller *controller = control_require_group(client, command->group);
    struct world *world = client->control->setup.world;

    if (controller != NULL) {
        control_send_ok(
            client, json_pack("{s:o}", "group", control_json_status(controller, world)));
    }
}

static void on_history_rows(void *arg, json_t *rows, const struct baton_error *failed)
{
    struct control_client *client = control_end_async(arg);

    if (client == NULL) {
        json_decref(rows);
        return;
    }
    if (failed != NULL) {
        control_send_failure(client, failed);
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
        .limit = command->limit < CONTROL_ROWS_MAX ? (int)command->limit : CONTROL_ROWS_MAX,
        .observations = command->observations,
    };
    struct baton_error error;

    if (command->group != NULL && !control_knows_group(client->control, command->group, &error)) {
        control_send_failure(client, &error);
        return;
    }
    journal_query_history(
        client->control->setup.journal, &query, on_history_rows, control_begin_async(client));
}

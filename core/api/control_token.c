/* Handlers that create, list and remove API tokens. They are available only on the UNIX socket. */
#include "api/command.h"
#include "api/datetime.h"
#include "api/http/api.h"
#include "api/tokens.h"

#include <stdlib.h>
#include <string.h>

#define REQUEST_DELAY_MS 10000 /* the longest time that a command waits for batond */

/* Returns true if an earlier request like this one has made a token that is still valid. A time
 * such as 90d gives another end with each request, but the same lifetime. */
static bool is_repeated(
    const struct tokens *tokens, const struct command *command, bool may_act, int64_t now_ms)
{
    for (int i = 0; i < tokens_count(tokens); i++) {
        const struct token *token = tokens_get(tokens, i);
        int64_t off_ms = (command->expires_ms - now_ms) - (token->expires_ms - token->created_ms);
        bool has_same_life =
            command->expires_ms != 0 && token->expires_ms != 0 && llabs(off_ms) < REQUEST_DELAY_MS;
        bool has_expired = token->expires_ms != 0 && token->expires_ms <= now_ms;

        if (strcmp(token->name, command->name) == 0) {
            return token->may_act == may_act && !has_expired &&
                   (token->expires_ms == command->expires_ms || has_same_life);
        }
    }
    return false;
}

void control_token_add(struct control_client *client, const struct command *command)
{
    const char *name = command->name, *role = command->role;
    struct control *control = client->control;
    struct world *world = control->setup.world;
    bool may_act = role != NULL && strcmp(role, "operator") == 0;
    char text[TOKEN_TEXT_SIZE];
    struct baton_error error;

    if (name == NULL || (!may_act && (role == NULL || strcmp(role, "observer") != 0))) {
        control_send_error(
            client, BATON_INVALID,
            "a token needs a \"name\" and a \"role\": observer can read, operator can also act");
        return;
    }
    if (command->expires_ms != 0 && command->expires_ms < DATETIME_FIRST_MS) {
        control_send_error(
            client, BATON_INVALID, "\"expires_ms\" must be ms since 1970, like 1795557540000");
        return;
    }
    if (is_repeated(control->tokens, command, may_act, world->ops->wall_ms(world))) {
        control_send_ok(
            client, json_pack("{s:s,s:s,s:b}", "name", name, "role", role, "changed", false));
        return;
    }
    if (tokens_add(
            control->tokens, name, may_act, world->ops->wall_ms(world), command->expires_ms, text,
            &error) != BATON_OK) {
        control_send_failure(client, &error);
        return;
    }
    control_send_ok(
        client,
        json_pack("{s:s,s:s,s:s,s:b}", "name", name, "role", role, "token", text, "changed", true));
}

void control_token_remove(struct control_client *client, const struct command *command)
{
    const char *name = command->name;
    struct baton_error error;

    if (tokens_remove(client->control->tokens, name != NULL ? name : "", &error) != BATON_OK) {
        control_send_failure(client, &error);
        return;
    }
    control_send_ok(client, NULL);
}

void control_token_list(struct control_client *client, const struct command *command)
{
    const struct tokens *tokens = client->control->tokens;
    json_t *list = json_array();

    (void)command;
    for (int i = 0; i < tokens_count(tokens); i++) {
        const struct token *token = tokens_get(tokens, i);

        json_array_append_new(
            list, json_pack(
                      "{s:s,s:s,s:o,s:o}", "name", token->name, "role",
                      token->may_act ? "operator" : "observer", "created",
                      status_json_optional_time(token->created_ms), "expires",
                      status_json_optional_time(token->expires_ms)));
    }
    control_send_ok(
        client,
        json_pack("{s:o,s:o}", "tokens", list, "api", api_listener_to_json(client->control->api)));
}

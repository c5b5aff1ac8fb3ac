/* Answers, the groups, and what happens told to those who wait. */
#include "api/client.h"
#include "api/health.h"
#include "api/http/api.h"
#include "api/tokens.h"
#include "engine/pool/pool.h"

#include <stdlib.h>
#include <string.h>
#include <utlist.h>

void control_say(struct control *control, enum world_level level, const char *text)
{
    struct world_log line = {.level = level, .event = "control", .text = text};

    control->setup.world->ops->log(control->setup.world, &line);
}

/* ---- Clients -------------------------------------------------------------------------- */

struct control_question *control_question_begin(struct control_client *client)
{
    client->question = calloc(1, sizeof *client->question);
    client->question->client = client;
    client->question->setup = &client->control->setup;
    return client->question;
}

struct control_client *control_question_end(struct control_question *question)
{
    struct control_client *client = question->client;

    free(question);
    if (client != NULL) {
        client->question = NULL;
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
    control_answer(client, answer);
}

void control_send_error(struct control_client *client, const char *code, const char *text)
{
    control_answer(
        client,
        json_pack("{s:b,s:{s:s,s:o}}", "ok", 0, "error", "code", code, "text", text_json(text)));
}

void control_send_failed(struct control_client *client, const struct baton_error *error)
{
    control_send_error(client, baton_err_name(error->code), error->text);
}

/* ---- Groups --------------------------------------------------------------------------- */

static bool is_shared(const struct control *control, const char *name)
{
    return control->setup.pool != NULL && pool_whose(control->setup.pool, name) != NULL;
}

/* Who cuts this one off from the store may have cut off all, so that nobody watches the group. */
static void say_where(const struct pool *pool, const char *name, struct baton_error *error)
{
    const char *whose = pool_whose(pool, name);
    struct pool_state state;

    pool_look(pool, &state);
    if (state.proven_ms == 0) {
        baton_fail(
            error, BATON_ELSEWHERE, "%s is not watched by %s, which watches none now: %s", name,
            pool_self(pool), state.why[0] != '\0' ? state.why : "the store has not answered yet");
    } else if (strcmp(whose, pool_self(pool)) == 0) {
        baton_fail(
            error, BATON_ELSEWHERE, "%s is not watched yet: %s is about to take it; ask again",
            name, whose);
    } else {
        baton_fail(
            error, BATON_ELSEWHERE, "%s is watched by the controller %s: ask there", name, whose);
    }
}

struct controller *control_find(
    const struct control *control, const char *name, struct baton_error *error)
{
    const struct control_setup *setup = &control->setup;
    char known[512] = "";
    int i;

    for (i = 0; i < setup->n_controllers; i++) {
        const char *group = controller_group(setup->controller[i])->name;

        if (strcmp(group, name) == 0) {
            return setup->controller[i];
        }
        names_append(known, sizeof known, group);
    }
    if (is_shared(control, name)) {
        say_where(setup->pool, name, error);
        return NULL;
    }
    baton_fail(
        error, BATON_NOT_FOUND, "no group \"%.64s\"; there is: %s", name,
        setup->n_controllers == 0 ? "none" : known);
    return NULL;
}

bool control_has_history(const struct control *control, const char *name, struct baton_error *error)
{
    return is_shared(control, name) || control_find(control, name, error) != NULL;
}

void control_added(struct control *control, struct controller *const *all)
{
    const struct controller *controller = all[control->setup.n_controllers++];

    control->setup.controller = all;
    metrics_add(control->metrics, controller);
    api_added(control->api, controller);
}

void control_removed(struct control *control, const struct controller *controller)
{
    struct control_client *client, *next;

    control->setup.n_controllers--;
    metrics_remove(control->metrics, controller);
    api_removed(control->api, controller);
    DL_FOREACH_SAFE(control->clients, client, next)
    {
        if (client->wait.controller == controller) {
            control_wait_verdict(
                client, false,
                "another controller watches this group now: ask there for the result");
        }
    }
}

/* ---- The calls ------------------------------------------------------------------------ */

enum baton_err control_new(
    const struct control_setup *setup, struct control **out, struct baton_error *error)
{
    struct control *control = calloc(1, sizeof *control);
    struct baton_error bad = {0};

    control->setup = *setup;
    control->setup.socket = NULL; /* a reload frees the configuration's own */
    control->metrics = metrics_new(setup->world, setup->controller, setup->n_controllers);
    if (tokens_open(setup->state_directory, &control->tokens, &bad) != BATON_OK) {
        control_say(control, WORLD_ALERT, bad.text);
    }
    if (api_new(control, setup, error) != BATON_OK) {
        control_free(control);
        return error->code;
    }
    for (int i = 0; i < setup->n_controllers; i++) {
        api_added(control->api, setup->controller[i]);
    }
    if (setup->health_address != NULL) {
        control->health = health_new(control, setup->health_address, setup->health_port);
    }
    *out = control;
    return BATON_OK;
}

void control_free(struct control *control)
{
    if (control == NULL) {
        return;
    }
    health_free(control->health);
    api_free(control->api);
    tokens_free(control->tokens);
    metrics_free(control->metrics);
    free(control);
}

void control_configure(struct control *control, const struct config_api *config)
{
    struct baton_error bad = {0};

    if (tokens_read(control->tokens, &bad) != BATON_OK) {
        control_say(control, WORLD_ALERT, bad.text);
    }
    api_configure(control->api, config);
}

void control_news(
    struct control *control, const struct controller *controller, const struct group_record *news)
{
    struct control_client *client;
    json_t *line = NULL;

    if (news->kind == GROUP_REC_GRANT) {
        return; /* the steps around it tell of it */
    }
    if (news->kind == GROUP_REC_WRITTEN) { /* for who has given an order */
        DL_FOREACH(control->clients, client)
        {
            control_wait_recorded(
                client, controller, news->outcome == GROUP_OK ? NULL : news->text);
        }
        return;
    }
    metrics_news(control->metrics, controller, news);
    api_news(control->api, controller, news);
    if (news->kind == GROUP_REC_OBSERVED) {
        return; /* what it changes comes as GROUP_REC_PROBE */
    }
    DL_FOREACH(control->clients, client)
    {
        if (client->wait.controller != controller) {
            continue;
        }
        if (line == NULL) {
            line = control_json_news(controller, control->setup.world, news);
        }
        control_wait_news(client, controller, news, line);
    }
    json_decref(line);
}

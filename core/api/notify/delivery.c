#include "api/notify/delivery.h"

#include "base/text.h"
#include "base/text_json.h"
#include "live/secret.h"

#include <stdlib.h>
#include <string.h>

#define SEND_MS  40000
#define DEADLINE "deadline = 30\n"

static bool format_settings(
    const struct config *config, const struct config_receiver *receiver, struct text_buffer *out,
    struct baton_error *error)
{
    char value[SECRET_MAX + 1], why[512];

    text_append(out, DEADLINE "%s", receiver->settings);
    for (int i = 0; i < receiver->n_secrets; i++) {
        if (!secret_read(config, receiver->secret[i].value, value, why, sizeof why)) {
            baton_set_error(error, BATON_IO, "%s", why);
            return false;
        }
        text_append(out, "%s = %s\n", receiver->secret[i].name, value);
        explicit_bzero(value, sizeof value);
    }
    return true;
}

json_t *message_new_test(int64_t wall_ms)
{
    return message_new(
        "test", "TEST, nothing has happened",
        "Baton will send a message here when an incident begins, and when it ends.", "", wall_ms);
}

uint64_t message_send(
    struct world *world, const struct config *config, const struct config_receiver *receiver,
    const json_t *message, world_done_fn *done, void *arg, struct baton_error *error)
{
    size_t size = strlen(receiver->settings) + (size_t)3 * SECRET_MAX;
    struct text_buffer settings = {malloc(size), size, 0};
    const struct world_pair fact[] = {
        {"SETTINGS", settings.text},
        {"SUBJECT", json_text_at(message, "subject")},
        {"WHY", json_text_at(message, "why")},
        {"GROUP", json_text_at(message, "group")},
    };
    struct world_request request = {.kind = WORLD_HOOK, .timeout_ms = SEND_MS, .group = ""};
    char *json = json_dumps(message, JSON_COMPACT);
    uint64_t id = 0;

    request.u.hook.event = "notify";
    request.u.hook.program = receiver->program;
    request.u.hook.wall_ms = json_int_at(message, "wall_ms");
    request.u.hook.fact = fact;
    request.u.hook.n_facts = sizeof fact / sizeof fact[0];
    request.u.hook.json = json;
    if (format_settings(config, receiver, &settings, error)) {
        id = world_start(world, &request, done, arg);
    }
    explicit_bzero(settings.text, size);
    free(settings.text);
    free(json);
    return id;
}

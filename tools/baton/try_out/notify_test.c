/* baton hooks test notify: sends a test message as batond would. */
#include "api/notify/delivery.h"
#include "baton/cli/context.h"

#include <string.h>

static bool send_test(
    struct context *context, const struct config_receiver *receiver, struct baton_error *error)
{
    json_t *message = message_new_test(datetime_now());
    struct context_result result = {0};
    uint64_t request = message_send(
        context->world, context->config, receiver, message, context_store_result, &result, error);

    json_decref(message);
    if (request != 0 && !context_await(context, request, &result)) {
        baton_set_error(
            error, BATON_IO, "%s:%d: the test message was not delivered: %s", context->config->file,
            receiver->line, result.detail);
    }
    return result.is_ok;
}

enum baton_err notify_test_send(const char *file, FILE *out, struct baton_error *error)
{
    struct context context;
    enum baton_err err = context_init(&context, file, error);
    int count = err == BATON_OK ? context.config->n_receivers : 0;
    const struct config_receiver *heartbeat = err == BATON_OK ? context.config->heartbeat : NULL;

    if (err == BATON_OK && count == 0 && heartbeat == NULL) {
        err = baton_fail(
            error, BATON_NOT_FOUND,
            "%s has no receiver. Add one: <notify mail=\"ops@example.com\"/>",
            context.config->file);
    }
    for (int i = 0; i < count; i++) {
        const struct config_receiver *receiver = &context.config->receiver[i];

        if (send_test(&context, receiver, error)) {
            fprintf(
                out, "A test message was sent to %s.\n",
                strcmp(receiver->program, "notify-mail") == 0 ? receiver->target : "the webhook");
        } else {
            err = error->code;
        }
    }
    if (heartbeat != NULL) {
        if (send_test(&context, heartbeat, error)) {
            fprintf(out, "A heartbeat was sent.\n");
        } else {
            err = error->code;
        }
    }
    context_fini(&context);
    return err;
}

int command_notify_test(const struct args *args)
{
    struct baton_error error = {0};

    if (notify_test_send(args->config, args->json ? stderr : stdout, &error) != BATON_OK) {
        return print_error(args, BATON_NO, baton_err_name(error.code), "%s", error.text);
    }
    if (args->json) {
        print_owned_json(json_pack("{s:b}", "ok", true));
    }
    return BATON_DONE;
}

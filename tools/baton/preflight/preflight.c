/* baton preflight: checks in advance that everything a failover needs is in place. */
#include "preflight.h"

#include "baton/cli/context.h"
#include "policy_loader/hook_folders.h"

#include <string.h>
#include <unistd.h>

#define DAEMON_MS 30000 /* for batond to repeat the checks of a group */

static int print_result(const struct args *args, json_t *result)
{
    int code = json_bool_at(result, "ok") ? BATON_DONE : BATON_NO;

    if (result != NULL && args->json) {
        print_json(result);
    } else if (result != NULL) {
        preflight_print_tables(result);
    }
    json_decref(result);
    return code;
}

/* Returns true if batond has another result of a check, and one that is older than `age_ms`. */
static bool has_other_result(const json_t *status, const json_t *group, int64_t age_ms)
{
    const json_t *own, *other;
    size_t i, k;

    json_array_foreach(json_object_get(json_object_get(status, "readiness"), "checks"), i, other)
    {
        json_array_foreach(json_object_get(group, "checks"), k, own)
        {
            bool is_asked = json_object_get(other, "age_ms") != NULL;
            bool is_same =
                json_equal(json_object_get(own, "outcome"), json_object_get(other, "outcome")) &&
                json_bool_at(own, "skipped") == json_bool_at(other, "skipped") &&
                json_bool_at(own, "question") == json_bool_at(other, "question");

            if (json_equal(json_object_get(own, "name"), json_object_get(other, "name")) &&
                json_equal(json_object_get(own, "node"), json_object_get(other, "node")) &&
                (is_asked ? !is_same && json_int_at(other, "age_ms") >= age_ms
                          : strcmp(json_text_at(own, "outcome"), "fail") == 0)) {
                return true;
            }
        }
    }
    return false;
}

/* Has batond repeat a group's checks and logins if it has other results, and waits for that. */
static void update_group(struct client *client, const json_t *group)
{
    const char *name = json_text_at(group, "group");
    int64_t began_ms = 0;
    bool gone, differs;

    do {
        json_t *answer = client_request_pages(
            client, client_new_request("GET /v1/groups/{group}", name), DAEMON_MS, &gone);
        const json_t *status = json_object_get(answer, "group");

        differs = !json_is_object(json_object_get(status, "move")) &&
                  has_other_result(status, group, began_ms == 0 ? 0 : client_now_ms() - began_ms);
        if (began_ms == 0 &&
            (differs ||
             json_find_item(json_object_get(status, "nodes"), "status", "unknown") != NULL)) {
            json_decref(answer);
            began_ms = client_now_ms();
            answer = client_request_pages(
                client, client_new_request("POST /v1/groups/{group}/preflight", name), DAEMON_MS,
                &gone);
            differs = differs && json_bool_at(answer, "ok");
        }
        json_decref(answer);
    } while (differs && client_now_ms() - began_ms < DAEMON_MS && usleep(200000) == 0);
}

static void update_daemon(
    const struct args *args, const struct config *config, const json_t *result)
{
    struct args daemon = *args;
    const json_t *group;
    size_t i;

    daemon.socket = context_find_socket(args, config);
    json_array_foreach(json_object_get(result, "groups"), i, group)
    {
        struct client *client = client_can_connect(daemon.socket) ? client_open(&daemon) : NULL;

        if (client != NULL) {
            update_group(client, group);
        }
        client_close(client);
    }
}

static void warn_hook_settings(void *arg, const struct baton_error *mistake)
{
    (void)arg;
    fprintf(stderr, "warning: %s\n", mistake->text);
}

int command_preflight(const struct args *args)
{
    struct context context;
    struct baton_error error = {0};
    int code;

    if (args->script != NULL) {
        return preflight_write_script(args);
    }
    if (args->out != NULL) {
        return command_preflight_report(args);
    }
    if (context_load(&context, args->config, args_group_name(args), &error) == BATON_OK) {
        json_t *result = preflight_run(args, &context);

        update_daemon(args, context.config, result);
        code = print_result(args, result);
        hook_folders_check_settings(context.config, warn_hook_settings, NULL);
    } else {
        code = print_error(args, BATON_USAGE, baton_err_name(error.code), "%s", error.text);
    }
    context_fini(&context);
    return code;
}

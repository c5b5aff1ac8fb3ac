/* baton maintenance: takes one server out of service; also prints the maintenance status lines. */
#include "base/names.h"
#include "baton/cli/baton.h"

#include <stdlib.h>
#include <string.h>

void status_print_maintenance(FILE *out, const json_t *group)
{
    const json_t *node;
    char at[64];
    int64_t until_ms;
    size_t i;

    json_array_foreach(json_object_get(group, "nodes"), i, node)
    {
        if (json_text_at(node, "maintenance")[0] == '\0') {
            continue;
        }
        fprintf(
            out, "  %sMAINTENANCE%s  %s for %s", ansi_status_colour("paused"), ansi_reset(),
            json_text_at(node, "name"), json_duration_text(node, "maintenance_for_ms").text);
        if (datetime_parse_rfc3339(json_text_at(node, "maintenance_until"), &until_ms)) {
            fprintf(
                out, ", ends in %s at %s", json_duration_text(node, "maintenance_left_ms").text,
                format_wall_time(until_ms, false, at, sizeof at));
        }
        fprintf(out, " (%s)\n", json_text_at(node, "maintenance"));
    }
}

static void print_started(const struct args *args, int64_t until_ms)
{
    const char *node = args->arg[args->n_args - 1];
    char at[64];

    if (until_ms != 0) {
        printf(
            "%s is in maintenance until %s; to end it sooner: ", node,
            format_wall_time(until_ms, false, at, sizeof at));
    } else {
        printf("%s is in maintenance; to end it: ", node);
    }
    printf(
        "baton maintenance %s%s%s --end\n", args->n_args > 1 ? args->arg[0] : "",
        args->n_args > 1 ? " " : "", node);
}

static int request_for_group(const struct args *args, int64_t until_ms)
{
    json_t *request = move_build_request(args, "maintenance");

    json_object_set_new(request, "node", text_to_json(args->arg[1]));
    if (args->end) {
        json_object_set_new(request, "end", json_true());
        return args->dry_run
                   ? what_if_command(args, request)
                   : move_send_command(
                         args, request, "maintenance has ended: Baton checks the node again");
    }
    if (args->until != NULL) {
        /* The time is sent as Unix milliseconds, because batond may use another time zone. */
        json_object_set_new(request, "until", json_integer(until_ms));
    }
    if (args->dry_run) {
        return what_if_command(args, request);
    }
    json_object_set_new(request, "wait", json_true());
    return move_follow(args, request);
}

/* Returns the names of the server's groups that the command would change. If it would change none,
 * returns the first group, whose response says so. */
static json_t *list_groups(const struct args *args, const json_t *status)
{
    json_t *names = json_array(), *group, *first = NULL;
    size_t i;

    json_array_foreach(json_object_get(status, "groups"), i, group)
    {
        const json_t *node = json_find_item(json_object_get(group, "nodes"), "name", args->arg[0]);

        first = first == NULL && node != NULL ? group : first;
        if (node != NULL &&
            (args->until != NULL || args->end == (json_text_at(node, "maintenance")[0] != '\0'))) {
            json_array_append(names, json_object_get(group, "name"));
        }
    }
    if (json_array_size(names) == 0) {
        json_array_append(names, json_object_get(first, "name"));
    }
    return names;
}

/* In a pool, a group whose controller can't be asked may still use the server. */
static int report_unknown_groups(const struct args *args, const json_t *status, int code)
{
    const json_t *group;
    size_t i;

    json_array_foreach(json_object_get(status, "groups"), i, group)
    {
        if (json_object_get(group, "unknown_why") != NULL &&
            json_object_get(group, "awaits") == NULL) {
            code = print_error(
                args, BATON_NO, "elsewhere", "%s is left out, because %s; try again",
                json_text_at(group, "name"), json_text_at(group, "unknown_why"));
        }
    }
    return code;
}

/* One group's refusal does not keep the others from leaving the server. */
static int request_for_server(const struct args *args, int64_t until_ms)
{
    int code = BATON_DONE;
    json_t *status = client_request(args, client_new_status_request(NULL), &code), *name;
    json_t *names = list_groups(args, status);
    char failed[512] = "";
    size_t i;

    code = report_unknown_groups(args, status, code);
    if (code == BATON_DONE && json_array_size(names) == 0) {
        code = print_error(
            args, BATON_USAGE, "not-found",
            "no group has a server \"%s\"; baton status lists the servers", args->arg[0]);
    }
    json_array_foreach(names, i, name)
    {
        char *words[] = {strdup(json_string_value(name)), args->arg[0]};
        struct args one = *args;
        int result;

        one.arg = words;
        one.n_args = 2;
        result = code == BATON_INTERRUPTED ? code : request_for_group(&one, until_ms);
        if (result != BATON_DONE) {
            code = result;
            names_append(failed, sizeof failed, words[0]);
        }
        free(words[0]);
    }
    if (failed[0] != '\0' && json_array_size(names) > 1 && !args->dry_run) {
        print_error(
            args, code, "failed", "the maintenance of %s has NOT %s for: %s", args->arg[0],
            args->end ? "ended" : "begun", failed);
    }
    json_decref(names);
    json_decref(status);
    return code;
}

int command_maintenance(const struct args *args)
{
    struct baton_error error;
    int64_t until_ms = 0;
    int code;

    if (args->end == (args->reason != NULL || args->until != NULL) &&
        (args->end || !args->dry_run)) {
        return print_error(
            args, BATON_USAGE, "usage",
            "maintenance needs either --reason TEXT, which is shown in the status, or --end alone");
    }
    if (args->until != NULL &&
        datetime_parse_until(args->until, datetime_now(), &until_ms, &error) != BATON_OK) {
        return print_error(args, BATON_USAGE, "usage", "--until %s", error.text);
    }
    code =
        args->n_args > 1 ? request_for_group(args, until_ms) : request_for_server(args, until_ms);
    if (code == BATON_DONE && !args->json && !args->end && !args->dry_run) {
        print_started(args, until_ms);
    }
    return code;
}

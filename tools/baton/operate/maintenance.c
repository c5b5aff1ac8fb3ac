/* baton maintenance: takes one server out of service; also prints the maintenance status lines. */
#include "baton/cli/baton.h"

void status_print_maintenance(FILE *out, const json_t *group, bool advises)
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
        if (advises && !json_is_string(json_object_get(node, "maintenance_until"))) {
            fprintf(
                out, "    %sto do: baton maintenance %s %s --end, when the work is done\n",
                json_bool_at(node, "maintenance_forgotten") ? "Was the maintenance forgotten?\n    "
                                                            : "",
                json_text_at(group, "name"), json_text_at(node, "name"));
        }
    }
}

static void print_started(const struct args *args, int64_t until_ms)
{
    char at[64];

    if (until_ms != 0) {
        printf(
            "%s is in maintenance until %s; to end it sooner: ", args->arg[1],
            format_wall_time(until_ms, false, at, sizeof at));
    } else {
        printf("%s is in maintenance; to end it: ", args->arg[1]);
    }
    printf("baton maintenance %s %s --end\n", args->arg[0], args->arg[1]);
}

int command_maintenance(const struct args *args)
{
    struct baton_error error;
    int64_t until_ms = 0;
    json_t *request;
    int code;

    if (args->end == (args->reason != NULL || args->until != NULL) &&
        (args->end || !args->dry_run)) {
        return print_error(
            args, BATON_USAGE, "usage",
            "maintenance needs either --reason TEXT, which is shown in the status, or --end alone");
    }
    if (args->until != NULL &&
        datetime_parse_future(args->until, datetime_now(), &until_ms, &error) != BATON_OK) {
        return print_error(args, BATON_USAGE, "usage", "--until %s", error.text);
    }
    request = move_build_request(args, "maintenance");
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
    code = move_follow(args, request);
    if (code == BATON_DONE && !args->json) {
        print_started(args, until_ms);
    }
    return code;
}

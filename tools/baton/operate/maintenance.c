/* baton maintenance: one server out while somebody works on it; and its lines in the status. */
#include "baton/cli/baton.h"

void status_print_maintenance(FILE *out, const json_t *group, bool advises)
{
    const json_t *node;
    char age[64], at[64];
    int64_t until_ms;
    size_t i;

    json_array_foreach(json_object_get(group, "nodes"), i, node)
    {
        if (text_at(node, "maintenance")[0] == '\0') {
            continue;
        }
        fprintf(
            out, "  %sMAINTENANCE%s  %s for %s", print_colour("paused"), print_plain(),
            text_at(node, "name"), date_span(int_at(node, "maintenance_for_ms"), age, sizeof age));
        if (datetime_sent(text_at(node, "maintenance_until"), &until_ms)) {
            fprintf(
                out, ", ends in %s at %s",
                date_span(int_at(node, "maintenance_left_ms"), age, sizeof age),
                print_time(until_ms, false, at, sizeof at));
        }
        fprintf(out, " (%s)\n", text_at(node, "maintenance"));
        if (advises && !json_is_string(json_object_get(node, "maintenance_until"))) {
            fprintf(
                out, "    %sto do: baton maintenance %s %s --end, when the work is done\n",
                bool_at(node, "maintenance_forgotten") ? "Was it forgotten?\n    " : "",
                text_at(group, "name"), text_at(node, "name"));
        }
    }
}

static void print_begun(const struct args *args, int64_t until_ms)
{
    char at[64];

    if (until_ms != 0) {
        printf(
            "%s is in maintenance until %s; to end it sooner: ", args->word[1],
            print_time(until_ms, false, at, sizeof at));
    } else {
        printf("%s is in maintenance; when it is over: ", args->word[1]);
    }
    printf("baton maintenance %s %s --end\n", args->word[0], args->word[1]);
}

int command_maintenance(const struct args *args)
{
    struct baton_error error;
    int64_t until_ms = 0;
    json_t *request;
    int code;

    if (args->end == (args->reason != NULL || args->until != NULL)) {
        return print_error(
            args, BATON_USAGE, "usage",
            "maintenance needs --reason TEXT, which others read in the status; or --end alone");
    }
    if (args->until != NULL &&
        datetime_ahead(args->until, datetime_now(), &until_ms, &error) != BATON_OK) {
        return print_error(args, BATON_USAGE, "usage", "--until %s", error.text);
    }
    request = move_request(args, "maintenance");
    json_object_set_new(request, "node", text_json(args->word[1]));
    if (args->end) {
        json_object_set_new(request, "end", json_true());
        return move_simple(args, request, "maintenance is over: Baton checks the node again");
    }
    if (args->until != NULL) {
        /* As a number, so that it means the same to batond, whatever its time zone. */
        json_object_set_new(request, "until", json_integer(until_ms));
    }
    json_object_set_new(request, "wait", json_true());
    code = move_follow(args, request);
    if (code == BATON_DONE && !args->json) {
        print_begun(args, until_ms);
    }
    return code;
}

/* baton alert: what a monitoring system says, where it runs a program; and what is shown of it. */
#include "baton.h"

#include <string.h>

int command_alert(const struct args *args)
{
    json_t *request = client_request("POST /v1/groups/{group}/alerts", args->word[0]);
    const json_t *alert;
    json_t *answer;
    bool refused;
    int code;

    json_object_set_new(request, "status", text_json(args->word[1]));
    json_object_set_new(request, "source", json_string("baton alert"));
    if (args->node != NULL) {
        json_object_set_new(request, "node", text_json(args->node));
    }
    if (args->reason != NULL) {
        json_object_set_new(request, "reason", text_json(args->reason));
    }
    answer = client_ask(args, request, &code);
    if (answer == NULL) {
        return code;
    }
    alert = json_array_get(json_object_get(answer, "alerts"), 0);
    refused = strcmp(text_at(alert, "result"), "refused") == 0 ||
              strcmp(text_at(alert, "status"), "neither") == 0;
    if (args->json) {
        print_json(answer);
    } else {
        printf("%s: %s%s\n", args->word[0], refused ? "refused: " : "", text_at(alert, "text"));
    }
    json_decref(answer);
    return refused ? BATON_NO : BATON_DONE;
}

void alerts_print(FILE *out, const json_t *group)
{
    const json_t *alerts = json_object_get(group, "alerts");
    const json_t *last = json_object_get(alerts, "last");
    size_t standing = json_array_size(json_object_get(alerts, "standing"));
    char age[64];

    if (!json_is_object(last)) {
        return;
    }
    fprintf(
        out, "  %salarm%s  %s ago: %s; %s", print_colour(standing > 0 ? "fail" : "ok"),
        print_plain(), print_age(int_at(last, "for_ms"), age, sizeof age), text_at(last, "text"),
        text_at(last, "result"));
    if (text_at(alerts, "wanted")[0] != '\0') {
        fprintf(out, "; it waits for the policy, see below");
    }
    fputc('\n', out);
}

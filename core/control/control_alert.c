/* Alarms of monitoring systems: read, told to the group, answered. */
#include "control/alert_read.h"
#include "control/client.h"

#include <string.h>

static struct controller_alert_answer alert_tell(
    const struct control_client *client, struct controller *controller,
    const struct alert_read *alert)
{
    struct controller_alert_answer answer = {.end = CONTROLLER_ALERT_NOTHING};
    char by[GROUP_TEXT_MAX];

    if (alert->status == ALERT_NEITHER) {
        snprintf(
            answer.text, sizeof answer.text, "\"%s\" %s: nothing is done", alert->said,
            alert_is_placeholder(alert->said) ? "was not filled in by who sent it"
                                              : "is neither down nor clear");
        return answer;
    }
    snprintf(
        by, sizeof by, "%s%s%s via %s%s", alert->by, alert->by[0] != '\0' ? " (" : "", client->who,
        client->via, alert->by[0] != '\0' ? ")" : "");
    controller_alert(
        controller,
        &(struct controller_alert){
            .down = alert->status == ALERT_DOWN,
            .node = alert->node,
            .since_ms = alert->since_ms,
            .by = by,
            .name = alert->name,
            .text = alert->text},
        &answer);
    return answer;
}

static json_t *alert_say(
    const struct group *group, const struct alert_read *alert,
    const struct controller_alert_answer *answer)
{
    static const char *const words[] = {"clear", "down", "neither"};

    return json_pack(
        "{s:s,s:o,s:o,s:s,s:o}", "status", words[alert->status], "node",
        alert->node == GROUP_NOBODY ? json_null() : text_json(group_node_name(group, alert->node)),
        "name", text_json(alert->name), "result", controller_alerted_name(answer->end), "text",
        text_json(answer->text));
}

/* What is down is told first: an all-clear of one alarm is none while another one stands. */
static void tell_all(
    struct control_client *client, struct controller *controller, const struct alert_list *list)
{
    json_t *alerts = json_array();
    int i, round;

    for (i = 0; i < list->count; i++) {
        json_array_append_new(alerts, json_null());
    }
    for (round = 0; round < 2; round++) {
        for (i = 0; i < list->count; i++) {
            if ((list->alert[i].status == ALERT_DOWN) == (round == 0)) {
                struct controller_alert_answer answer =
                    alert_tell(client, controller, &list->alert[i]);

                json_array_set_new(
                    alerts, (size_t)i,
                    alert_say(controller_group(controller), &list->alert[i], &answer));
            }
        }
    }
    control_send_ok(client, json_pack("{s:o}", "alerts", alerts));
}

static const char *given(const char *text)
{
    return text != NULL ? text : "";
}

static enum baton_err read_keys(
    const struct control_alert *asked, const struct policy_site *site, struct alert_read *alert,
    struct baton_error *error)
{
    if (asked->status == NULL || !alert_read_status(asked->status, &alert->status) ||
        alert->status == ALERT_NEITHER) {
        return baton_fail(error, BATON_INVALID, "an alert needs a \"status\": down or clear");
    }
    alert->node = asked->node != NULL ? alert_read_node(asked->node, site) : GROUP_NOBODY;
    if (asked->node != NULL && alert->node == GROUP_NOBODY) {
        return baton_fail(
            error, BATON_NOT_FOUND,
            "group \"%s\" has no node \"%.64s\"; an alarm of the service itself names none",
            site->group, asked->node);
    }
    snprintf(alert->name, sizeof alert->name, "%s", given(asked->name));
    snprintf(alert->text, sizeof alert->text, "%s", given(asked->text));
    snprintf(alert->by, sizeof alert->by, "%s", given(asked->source));
    alert->since_ms = asked->since_ms;
    return BATON_OK;
}

void control_alert(struct control_client *client, const struct control_alert *alert)
{
    struct baton_error error = {BATON_OK, ""};
    struct controller *controller = control_find(client->control, alert->group, &error);
    struct alert_read one = {0};
    struct alert_list list = {.count = 1, .alert = &one};
    const struct policy_site *site;
    enum baton_err err;

    if (controller == NULL) {
        control_send_failed(client, &error);
        return;
    }
    site = policy_of_site(controller_policy(controller));
    err = alert->body != NULL
              ? alert_read_body(alert->type, alert->body, strlen(alert->body), site, &list, &error)
              : read_keys(alert, site, &one, &error);
    if (err != BATON_OK) {
        control_send_failed(client, &error);
        return;
    }
    tell_all(client, controller, &list);
    if (alert->body != NULL) {
        alert_list_free(&list);
    }
}

/* ---- How it stands ---------------------------------------------------------------------- */

json_t *control_json_alerts(const struct group *group)
{
    const struct group_alerts *a = &group->alerts;
    json_t *standing = json_array(), *last = json_null();
    int i;

    for (i = 0; i < a->count; i++) {
        const struct group_alert *alert = &a->alert[i];

        json_array_append_new(
            standing,
            json_pack(
                "{s:o,s:o,s:o,s:I}", "node",
                alert->node == GROUP_NOBODY ? json_null()
                                            : text_json(group_node_name(group, alert->node)),
                "name", text_json(alert->name), "by", text_json(alert->by), "for_ms",
                (json_int_t)(group->now_ms - alert->began_ms)));
    }
    if (a->heard_ms != 0) {
        last = json_pack(
            "{s:o,s:o,s:I}", "text", text_json(a->said), "result", text_json(a->done), "for_ms",
            (json_int_t)(group->now_ms - a->heard_ms));
    }
    return json_pack(
        "{s:s,s:s,s:o,s:o,s:o}", "down", group->rules.alert_failover ? "failover" : "nothing",
        "clear", group->rules.alert_failback ? "failback" : "nothing", "standing", standing,
        "wanted",
        a->wants == GROUP_PLAN_NONE ? json_null() : json_string(group_plan_name(a->wants)), "last",
        last);
}

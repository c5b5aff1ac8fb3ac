/* What monitoring systems call: one line or one object for a sensor, and all metrics. */
#include "api/status/verdict.h"
#include "baton/cli/baton.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define ANSWER_MS 8000 /* Nagios and PRTG give a plugin at least 10 s */

/* Monitoring systems show this line only, not what client_open has said. */
static void say_unreachable(const struct args *args, int reason, char *why, size_t size)
{
    if (reason == EACCES) {
        snprintf(
            why, size, "this user may not use %s. To do: add it to the socket's group",
            args->socket);
    } else {
        snprintf(
            why, size,
            "can't reach batond at %s; who serves is not known. To do: systemctl status batond",
            args->socket);
    }
}

/* One of several controllers that watches no group now: are the others enough, or is it cut off? */
static enum verdict_level judge_share(const json_t *pool, char *why, size_t size)
{
    const char *error = text_at(pool, "error");
    bool alone = json_array_size(json_object_get(pool, "there")) < 2;

    snprintf(
        why, size, "%s watches none of %lld groups%s%s", text_at(pool, "self"),
        (long long)int_at(pool, "groups"), error[0] != '\0' ? ", its lease is not renewed: " : "",
        error[0] != '\0' ? error
        : alone          ? " yet"
                         : ", the other controllers do");
    return error[0] != '\0' || alone ? VERDICT_UNKNOWN : VERDICT_OK;
}

/* Ask for groups. NULL: `why` says in one line what to tell the monitoring system. */
static json_t *ask_status(const struct args *args, char *why, size_t size)
{
    json_t *answer;
    struct args plain = *args;
    struct client *client;
    bool gone;

    plain.json = false; /* what it says is for standard error: the verdict is the only JSON */
    client = client_open(&plain);
    if (client == NULL) {
        say_unreachable(args, errno, why, size);
        return NULL;
    }
    answer = client_say(client, client_status(args_group(args)), ANSWER_MS, &gone);
    client_close(client);
    if (answer == NULL) {
        snprintf(why, size, "batond does not answer. To do: journalctl -u batond");
    } else if (!bool_at(answer, "ok")) {
        snprintf(why, size, "%s", text_at(json_object_get(answer, "error"), "text"));
        json_decref(answer);
        answer = NULL;
    }
    return answer;
}

/* All groups: those that are watched here may be well, and others be watched by nobody. */
static char *judge_all(
    const json_t *answer, enum verdict_format format, enum verdict_level *level, char *why,
    size_t size)
{
    const json_t *groups = json_object_get(answer, "groups");
    const json_t *pool = json_object_get(answer, "controllers");
    const char *other = text_at(pool, "other");
    char *text;

    if (pool != NULL && json_array_size(groups) == 0) {
        *level = judge_share(pool, why, size);
        return verdict_none(*level, why, format);
    }
    text = verdict_text(groups, format, level);
    if (*level != VERDICT_OK || other[0] == '\0') {
        return text;
    }
    free(text);
    *level = VERDICT_WARNING;
    snprintf(
        why, size,
        "%s has other groups or nodes in its configuration: some groups may be watched by nobody. "
        "To do: give all controllers the same configuration, and restart them",
        other);
    return verdict_none(*level, why, format);
}

int command_check(const struct args *args)
{
    enum verdict_format format = args->json ? VERDICT_JSON : VERDICT_NAGIOS;
    enum verdict_level level = VERDICT_UNKNOWN;
    char why[512], *text;
    json_t *answer;

    if (args->format != NULL && !verdict_format_of(args->format, &format)) {
        print_error(
            args, BATON_USAGE, "usage", "--format takes nagios, prtg or json, not %s",
            args->format);
        return VERDICT_UNKNOWN;
    }
    answer = ask_status(args, why, sizeof why);
    if (answer == NULL) {
        text = verdict_none(level, why, format);
    } else if (args->n_words > 0) {
        text = verdict_text(json_object_get(answer, "groups"), format, &level);
    } else {
        text = judge_all(answer, format, &level, why, sizeof why);
    }
    fputs(text, stdout);
    free(text);
    json_decref(answer);
    return format == VERDICT_PRTG ? BATON_DONE : (int)level;
}

int command_version(const struct args *args)
{
    struct client *client = client_listens(args->socket) ? client_open(args) : NULL;
    json_t *answer = NULL, *said;
    const char *running;
    bool gone;

    if (client != NULL) {
        json_t *request = client_request("GET /v1/groups", NULL);

        json_object_set_new(request, "limit", json_integer(1));
        client_send(client, request);
        answer = client_next(client, 1000, &gone);
        client_close(client);
    }
    running = json_string_value(json_object_get(answer, "version"));
    said = json_pack("{s:b,s:s,s:s?}", "ok", 1, "baton", BATON_VERSION, "batond", running);
    if (args->json) {
        print_json(said);
    } else {
        printf("baton %s\n", BATON_VERSION);
        if (running != NULL) {
            printf("batond %s\n", running);
        }
    }
    json_decref(said);
    json_decref(answer);
    return BATON_DONE;
}

int command_metrics(const struct args *args)
{
    int code;
    json_t *answer = client_ask(args, client_request("GET /metrics", NULL), &code);

    if (answer != NULL && args->json) {
        print_json(answer);
    } else if (answer != NULL) {
        fputs(text_at(answer, "text"), stdout);
    }
    json_decref(answer);
    return code;
}

/* ---- Alarms ---------------------------------------------------------------------------------- */

/* baton alert: what a monitoring system says, where it runs a program; and what is shown of it. */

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
        print_plain(), date_span(int_at(last, "for_ms"), age, sizeof age), text_at(last, "text"),
        text_at(last, "result"));
    if (text_at(alerts, "wanted")[0] != '\0') {
        fprintf(out, "; it waits for the policy, see below");
    }
    fputc('\n', out);
}

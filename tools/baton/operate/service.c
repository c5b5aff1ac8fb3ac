/* baton stop, start and restart. batond does the work; the command only waits for its result. */
#include "baton/cli/baton.h"

#include <string.h>
#include <unistd.h>

#define POLL_US 200000
#define IDLE_MS 20000 /* after this long without an operation, a start has failed */

enum progress {
    RUNNING,
    IDLE,
    DONE,
    FAILED
};

static enum progress judge_stop(const json_t *group, int64_t waited_ms)
{
    const json_t *node;
    size_t i;

    (void)waited_ms;
    if (!json_bool_at(group, "stopped")) {
        return IDLE;
    }
    json_array_foreach(json_object_get(group, "nodes"), i, node)
    {
        if (!json_bool_at(node, "clear")) {
            return json_bool_at(json_object_get(group, "headline"), "busy") ? RUNNING : FAILED;
        }
    }
    return json_is_null(json_object_get(group, "active_node")) ? DONE : IDLE;
}

/* Returns the node whose start has failed within the last `waited_ms`, or NULL. */
static const json_t *find_failed_start(const json_t *group, int64_t waited_ms)
{
    const json_t *node;
    size_t i;

    json_array_foreach(json_object_get(group, "nodes"), i, node)
    {
        const json_t *failure = json_object_get(node, "start_failure");

        if (json_is_object(failure) && json_int_at(failure, "age_ms") <= waited_ms) {
            return node;
        }
    }
    return NULL;
}

static enum progress judge_start(const json_t *group, int64_t waited_ms)
{
    const json_t *nodes = json_object_get(group, "nodes"), *node;
    size_t i;

    json_array_foreach(nodes, i, node)
    {
        if (json_text_at(node, "stop_error")[0] != '\0') {
            return FAILED;
        }
    }
    if (json_is_object(json_object_get(group, "move")) ||
        json_is_object(json_object_get(group, "waiting"))) {
        return RUNNING;
    }
    if (find_failed_start(group, waited_ms) != NULL) {
        return FAILED;
    }
    return strcmp(json_text_at(group, "serves"), "yes") == 0 &&
                   json_find_item(nodes, "state", "Active") != NULL
               ? DONE
               : IDLE;
}

static int print_result(
    const struct args *args, const char *verb, const json_t *answer, bool is_done,
    int64_t waited_ms)
{
    const json_t *group = json_object_get(answer, "group"),
                 *headline = json_object_get(group, "headline");
    const json_t *node = find_failed_start(group, waited_ms);

    if (!is_done && node != NULL) {
        return print_error(
            args, BATON_NO, "failed", "the %s has failed on %s: %s. Now %s %s; see: baton status",
            verb, json_text_at(node, "name"),
            json_text_at(json_object_get(node, "start_failure"), "error"), args->arg[0],
            json_text_at(headline, "state"));
    }
    if (!is_done) {
        return print_error(
            args, BATON_NO, "failed", "the %s has not succeeded: %s %s. %s %s", verb, args->arg[0],
            json_text_at(headline, "state"), json_text_at(headline, "text"),
            json_text_at(headline, "advice"));
    }
    if (args->json) {
        print_json(answer);
        return BATON_DONE;
    }
    return status_show_summary(args);
}

static void show_progress(const struct args *args, const json_t *wait)
{
    if (ansi_is_enabled() && !args->json) {
        printf("\r\033[K");
        if (json_is_object(wait)) {
            printf(
                "%s on %s, %s", json_text_at(wait, "what"), json_text_at(wait, "node"),
                json_duration_text(wait, "for_ms").text);
        }
        fflush(stdout);
    }
}

static int run_command(
    const struct args *args, const char *verb, enum progress (*judge)(const json_t *, int64_t))
{
    int64_t began_ms = client_now_ms(), busy_ms = began_ms;
    enum progress progress = RUNNING;
    int code;
    json_t *answer = client_request(args, move_build_request(args, verb), &code);
    bool has_changed = !json_is_false(json_object_get(answer, "changed"));

    print_response_warning(args, answer);
    while (answer != NULL && progress < DONE && client_now_ms() - busy_ms < IDLE_MS) {
        usleep(POLL_US);
        json_decref(answer);
        answer =
            client_request(args, client_new_request("GET /v1/groups/{group}", args->arg[0]), &code);
        progress = judge(json_object_get(answer, "group"), client_now_ms() - began_ms);
        busy_ms = progress == RUNNING ? client_now_ms() : busy_ms;
        show_progress(args, json_object_get(json_object_get(answer, "group"), "waiting"));
    }
    show_progress(args, NULL);
    json_object_set_new(answer, "changed", json_boolean(has_changed));
    code = answer != NULL
               ? print_result(args, verb, answer, progress == DONE, client_now_ms() - began_ms)
               : code;
    json_decref(answer);
    return code;
}

int command_stop(const struct args *args)
{
    return run_command(args, "stop", judge_stop);
}

int command_start(const struct args *args)
{
    return run_command(args, "start", judge_start);
}

int command_restart(const struct args *args)
{
    return run_command(args, "restart", judge_start);
}

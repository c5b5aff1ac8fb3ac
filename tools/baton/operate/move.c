/* The operator's commands: failover, failback, pause, resume, confirm-stopped, announce, reload. */
#include "baton/cli/baton.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>

/* Timeout of `baton reload`; longer than batond may take to validate a configuration twice. */
#define RELOAD_MS (10 * 60 * 1000)

json_t *move_build_request(const struct args *args, const char *verb)
{
    const char *by = getenv("SUDO_USER");
    char route[64];
    json_t *request;

    snprintf(route, sizeof route, "POST /v1/%s%s", args->n_args > 0 ? "groups/{group}/" : "", verb);
    request = client_new_request(route, args_group_name(args));
    if (args->reason != NULL) {
        json_object_set_new(request, "reason", text_to_json(args->reason));
    }
    if (by != NULL && by[0] != '\0') { /* root is a shared account; record who ran sudo */
        json_object_set_new(request, "by", text_to_json(by));
    }
    return request;
}

bool move_print_unchanged(const struct args *args, const json_t *answer)
{
    if (!json_is_false(json_object_get(answer, "changed"))) {
        return false;
    }
    printf("%s: %s\n", args->arg[0], json_text_at(answer, "text"));
    return true;
}

/* Prints one step of a move, without a total, because steps are added while the move runs. */
static void print_step(const json_t *step)
{
    const char *status = json_text_at(step, "status");
    bool running = strcmp(status, "running") == 0;
    char words[192];

    /* On a terminal, the result of a step overwrites its "running" line. A pipe gets only the
     * result. */
    if (running && !ansi_is_enabled()) {
        return;
    }
    printf("%s", ansi_is_enabled() ? "\r\033[K" : "");
    printf(
        "  %s%s%s %lld. %s on %s", ansi_status_colour(status), get_step_symbol(status),
        ansi_reset(), (long long)json_int_at(step, "step") + 1,
        format_step_name(step, words, sizeof words), json_text_at(step, "node"));
    print_step_result(stdout, step, !running);
    if (!running) {
        putchar('\n');
    }
}

/* Returns false for a notice that the heading, the steps or the result repeat. */
static bool is_news(const char *notice)
{
    static const char *const repeated[] = {"transition", "failover",     "failback", "completed",
                                           "drilled",    "drill-failed", NULL};

    return !is_name_listed(notice, repeated);
}

static void print_event(const json_t *line)
{
    const char *event = json_text_at(line, "event");
    const char *target = json_text_at(line, "target");

    if (strcmp(event, "move") == 0) {
        printf("%s of %s", json_text_at(line, "kind"), json_text_at(line, "group"));
        if (json_text_at(line, "from")[0] != '\0') {
            printf(" from %s", json_text_at(line, "from"));
        }
        printf(" to %s\n", target[0] != '\0' ? target : "nobody");
    } else if (strcmp(event, "waiting") == 0) {
        printf("%s: %s\n", json_text_at(line, "group"), json_text_at(line, "text"));
    } else if (strcmp(event, "step") == 0) {
        print_step(line);
    } else if (is_news(json_text_at(line, "notice"))) {
        printf(
            "%s  %s: %s\n", ansi_is_enabled() ? "\r\033[K" : "", json_text_at(line, "notice"),
            json_text_at(line, "text"));
    }
    fflush(stdout);
}

static int print_result(const struct args *args, const json_t *line)
{
    if (!json_bool_at(line, "ok")) {
        return client_report_error(args, line);
    }
    if (args->json) {
        print_json_line(line);
    } else if (json_object_get(line, "drill") != NULL) {
        printf("drill passed: %s\n", json_text_at(line, "text"));
    } else if (json_object_get(line, "took_ms") != NULL) {
        printf(
            "%s owns %s%s%s now, after %s\n",
            json_text_at(line, "active_node")[0] != '\0' ? json_text_at(line, "active_node")
                                                         : "nobody",
            ansi_bold(), args->arg[0], ansi_reset(), json_duration_text(line, "took_ms").text);
    } else if (json_object_get(line, "text") != NULL) {
        printf("%s: %s\n", args->arg[0], json_text_at(line, "text"));
    }
    print_response_warning(args, line);
    return BATON_DONE;
}

#define POLL_MS 500 /* maximum delay until Ctrl-C is noticed */

static volatile sig_atomic_t interrupted;

static void on_interrupt(int number)
{
    (void)number;
    interrupted = 1;
}

int move_follow(const struct args *args, json_t *request)
{
    struct sigaction action = {.sa_handler = on_interrupt, .sa_flags = (int)SA_RESETHAND};
    struct client *client = client_open(args);
    int code = -1;

    if (client == NULL) {
        json_decref(request);
        return BATON_UNREACHABLE;
    }
    client_send(client, request);
    sigaction(SIGINT, &action, NULL);
    while (code < 0) {
        bool gone;
        json_t *line = client_receive(client, POLL_MS, &gone);

        if (line == NULL && interrupted) {
            /* end the progress line on the terminal */
            fputs(ansi_is_enabled() ? "\n" : "", stdout);
            code = print_error(
                args, BATON_INTERRUPTED, "interrupted",
                "stopped watching; the operation continues. See: baton status %s --watch",
                args->arg[0]);
        } else if (line == NULL && gone) {
            code = client_report_closed(
                args, client,
                " before the command was complete. A move that was under way is resumed or "
                "cancelled when batond starts again; see: baton status");
        } else if (json_object_get(line, "ok") != NULL) {
            code = print_result(args, line);
        } else if (line != NULL && args->json) {
            print_json_line(line);
        } else if (line != NULL) {
            print_event(line);
        }
        json_decref(line);
    }
    client_close(client);
    return code;
}

static void print_started(const struct args *args, const json_t *answer)
{
    if (move_print_unchanged(args, answer)) {
        return;
    }
    printf("the %s of %s has begun", json_text_at(answer, "kind"), args->arg[0]);
    printf("; follow it with: baton status %s --watch\n", args->arg[0]);
}

static int request_move(const struct args *args, json_t *request)
{
    if (args->dry_run) {
        return what_if_command(args, request);
    }
    if (args->wait) {
        json_object_set_new(request, "wait", json_true());
        return move_follow(args, request);
    }
    return client_run_request(args, request, print_started);
}

int command_failover(const struct args *args)
{
    json_t *request;

    if (args->force && args->reason == NULL) {
        return print_error(
            args, BATON_USAGE, "usage",
            "--force may move the service to an unhealthy node, so it needs --reason TEXT");
    }
    request = move_build_request(args, "failover");
    if (args->to != NULL) {
        json_object_set_new(request, "to", text_to_json(args->to));
    }
    if (args->force) {
        json_object_set_new(request, "force", json_true());
    }
    return request_move(args, request);
}

int command_failback(const struct args *args)
{
    return request_move(args, move_build_request(args, "failback"));
}

int move_send_command(const struct args *args, json_t *request, const char *done)
{
    int code;
    json_t *answer = client_request(args, request, &code);

    if (answer == NULL) {
        return code;
    }
    if (args->json) {
        print_json(answer);
    } else if (!move_print_unchanged(args, answer)) {
        printf("%s: %s\n", args->arg[0], done);
    }
    print_response_warning(args, answer);
    json_decref(answer);
    return BATON_DONE;
}

int command_pause(const struct args *args)
{
    json_t *request = move_build_request(args, "pause");

    json_object_set_new(request, "wait", json_true());
    return move_follow(args, request);
}

int command_resume(const struct args *args)
{
    return move_send_command(
        args, move_build_request(args, "resume"), "resumed: the policy can move the service again");
}

int command_confirm_stopped(const struct args *args)
{
    char done[96];
    int code;
    json_t *request;

    if (args->reason == NULL) {
        return print_error(
            args, BATON_USAGE, "usage",
            "confirm-stopped needs --reason TEXT: say how you know that %s has stopped. If it has "
            "not, the service will run on two nodes",
            args->arg[1]);
    }
    request = move_build_request(args, "confirm-stopped");
    json_object_set_new(request, "node", text_to_json(args->arg[1]));
    if (args->reset) {
        json_object_set_new(request, "reset", json_true());
    }
    snprintf(
        done, sizeof done, "%.63s is recorded as %s", args->arg[1],
        args->reset ? "reset" : "stopped");
    code = move_send_command(args, request, done);
    return code == BATON_DONE && !args->json ? status_show_summary(args) : code;
}

int command_announce(const struct args *args)
{
    return move_send_command(
        args, move_build_request(args, "announce"), "the floating address is announced again");
}

int command_reload(const struct args *args)
{
    int code;
    json_t *request = move_build_request(args, "reload"), *answer, *line;
    size_t i;

    if (args->force) {
        json_object_set_new(request, "force", json_true());
    }
    if (args->dry_run) {
        return what_if_reload(args, request);
    }
    change_copy_host_keys(args);
    answer = client_request_with_timeout(args, request, RELOAD_MS, &code);
    if (answer == NULL) {
        return code;
    }
    if (args->json) {
        print_json(answer);
    } else {
        json_array_foreach(json_object_get(answer, "warnings"), i, line)
        {
            puts(json_string_value(line));
        }
        puts(
            json_object_get(answer, "pending") != NULL
                ? "reloaded, but a part of the configuration waits"
                : "reloaded: the new configuration and policies are in use");
        json_array_foreach(json_object_get(answer, "pending"), i, line)
        {
            puts(json_string_value(line));
        }
    }
    json_decref(answer);
    return BATON_DONE;
}

/* baton drill: a planned move there and back, now or at a time; and how it stands, for the status.
 */
#include "baton/cli/baton.h"

#include "base/date.h"

#include <string.h>
#include <strings.h>
#include <unistd.h>

static const char *local_time(const char *utc, char *text, size_t size)
{
    int64_t wall_ms;

    return datetime_sent(utc, &wall_ms) ? print_time(wall_ms, false, text, size) : utc;
}

static void print_last(FILE *out, const json_t *last)
{
    char age[64];

    fprintf(
        out, "  last drill %s%s%s, %s ago: ", print_colour(bool_at(last, "ok") ? "ok" : "fail"),
        bool_at(last, "ok") ? "done" : "FAILED", print_plain(),
        date_span(int_at(last, "for_ms"), age, sizeof age));
    if (json_is_integer(json_object_get(last, "there_ms"))) {
        fprintf(
            out, "no answer for %lld ms there, %lld ms back\n", (long long)int_at(last, "there_ms"),
            (long long)int_at(last, "back_ms"));
    } else {
        fprintf(out, "%s\n", text_at(last, "text"));
    }
}

void status_print_drill(FILE *out, const json_t *group)
{
    static const struct {
        const char *name, *words;
    } phases[] = {
        {"checking", "does the standby answer?"},
        {"there", "it moves to the standby"},
        {"stays", "it runs on the standby, and goes back"},
        {"back", "it moves back"},
    };
    const json_t *drill = json_object_get(group, "drill");
    const json_t *planned = json_object_get(drill, "planned");
    char age[64], at[64];
    size_t i;

    for (i = 0; i < sizeof phases / sizeof phases[0]; i++) {
        if (strcmp(text_at(drill, "phase"), phases[i].name) == 0) {
            fprintf(
                out, "  %sdrill%s  under way: %s\n", print_colour("running"), print_plain(),
                phases[i].words);
            return;
        }
    }
    if (json_is_object(planned)) {
        fprintf(
            out, "  drill planned for %s, in %s, %s\n",
            local_time(text_at(planned, "at"), at, sizeof at),
            date_span(int_at(planned, "in_ms"), age, sizeof age), text_at(planned, "why"));
    }
    if (json_is_object(json_object_get(drill, "last"))) {
        print_last(out, json_object_get(drill, "last"));
    }
}

static int planned(const struct args *args, json_t *request)
{
    int code;
    json_t *answer = client_ask(args, request, &code);

    if (answer == NULL) {
        return code;
    }
    if (args->json) {
        print_json(answer);
    } else if (args->cancel) {
        printf("%s: the planned drill is cancelled\n", args->word[0]);
    } else {
        printf("%s:\n", args->word[0]);
        status_print_drill(stdout, answer);
    }
    print_warning(args, answer);
    json_decref(answer);
    return BATON_DONE;
}

static int ask_about_reset(const struct args *args, const char *node)
{
    char line[16] = "";

    if (args->json || isatty(STDIN_FILENO) != 1) {
        return print_error(
            args, BATON_USAGE, "usage",
            "nothing was done: to accept that %s is fenced, add --yes, or run the command on a "
            "terminal",
            node);
    }
    fprintf(stderr, "Fence %s now? [y/N] ", node);
    if (fgets(line, sizeof line, stdin) == NULL ||
        (strcasecmp(line, "y\n") != 0 && strcasecmp(line, "yes\n") != 0)) {
        return print_error(args, BATON_REFUSED, "refused", "nothing was done: the answer was no");
    }
    return BATON_DONE;
}

/* Shows the warning. `request` then names the node, so that batond resets no other one if the
 * service moves before the answer. Returns the exit code. */
static int confirm_fence_drill(const struct args *args, json_t *request)
{
    json_t *preview = move_request(args, "drill"), *answer;
    int code;

    json_object_set_new(preview, "fence", json_true());
    json_object_set_new(preview, "dry_run", json_true());
    answer = client_ask(args, preview, &code);
    if (answer == NULL) {
        return code;
    }
    fprintf(stderr, "WARNING: %s\n", text_at(answer, "text"));
    code = args->yes ? BATON_DONE : ask_about_reset(args, text_at(answer, "active_node"));
    json_object_set_new(request, "fence", json_true());
    json_object_set(request, "node", json_object_get(answer, "active_node"));
    json_decref(answer);
    return code;
}

int command_drill(const struct args *args)
{
    json_t *request, *answer;
    struct baton_error error;
    char at[DATE_SIZE];
    int64_t at_ms = 0;
    int code;

    if ((args->at != NULL) + args->cancel + args->wait > 1) {
        return print_error(
            args, BATON_USAGE, "usage",
            "--at, --cancel and --wait exclude each other: give only one");
    }
    if (args->test_fence && (args->at != NULL || args->cancel)) {
        return print_error(
            args, BATON_USAGE, "usage",
            "a fence drill can't be planned: leave out --at and --cancel");
    }
    if (args->at != NULL && datetime_ahead(args->at, datetime_now(), &at_ms, &error) != BATON_OK) {
        return print_error(args, BATON_USAGE, "usage", "--at %s", error.text);
    }
    request = move_request(args, "drill");
    code = args->test_fence ? confirm_fence_drill(args, request) : BATON_DONE;
    if (code != BATON_DONE) {
        json_decref(request);
        return code;
    }
    if (args->wait) {
        json_object_set_new(request, "wait", json_true());
        return move_follow(args, request);
    }
    if (args->at != NULL) {
        /* In UTC, so that it means the same to batond, whatever its time zone. */
        json_object_set_new(request, "at", json_string(date_text(at_ms, false, at)));
        return planned(args, request);
    }
    if (args->cancel) {
        json_object_set_new(request, "cancel", json_true());
        return planned(args, request);
    }
    answer = client_ask(args, request, &code);
    if (answer == NULL) {
        return code;
    }
    if (args->json) {
        print_json(answer);
    } else {
        printf(
            "the drill of %s has begun; follow it with: baton status %s --watch\n", args->word[0],
            args->word[0]);
    }
    json_decref(answer);
    return BATON_DONE;
}

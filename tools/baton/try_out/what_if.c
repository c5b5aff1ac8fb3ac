/* baton simulate EVENT…, and --dry-run: asks "what if" of batond, a configuration or a policy. */
#include "baton/cli/baton.h"

#include "base/text.h"
#include "dry_run/dry_run.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define DRY_RUN_MS (30 * 60 * 1000) /* batond has its own limit, which is shorter */

static bool save_part(const struct args *args, const char *file, const json_t *text)
{
    if (file != NULL && !save_file(file, json_string_value(text), json_string_length(text))) {
        print_error(args, BATON_NO, "io", "%s: can't be written: %s", file, strerror(errno));
        return false;
    }
    return true;
}

/* Saves, prints and frees a report. Returns the exit code. */
static int show_report(
    const struct args *args, json_t *report, void (*print)(const struct args *, const json_t *))
{
    bool is_saved = save_part(args, args->out, json_object_get(report, "scenario")) &&
                    save_part(args, args->html, json_object_get(report, "html"));
    bool has_failed = json_is_false(json_object_get(report, "passed")) ||
                      json_object_get(report, "refusal") != NULL;

    json_object_del(report, "html");
    if (is_saved && args->json) {
        print_json(report);
    } else if (is_saved) {
        print(args, report);
    }
    if (is_saved && !args->json && args->out != NULL) {
        printf(
            "Saved. To play it again: baton simulate %s %s --group %s\n",
            json_text_at(json_object_get(report, "source"), "file"), args->out,
            json_text_at(report, "group"));
    }
    json_decref(report);
    return is_saved && !has_failed ? BATON_DONE : BATON_NO;
}

static int ask_daemon(
    const struct args *args, json_t *request, void (*print)(const struct args *, const json_t *))
{
    int code;
    json_t *report = client_request_with_timeout(args, request, DRY_RUN_MS, &code);

    return report != NULL ? show_report(args, report, print) : code;
}

static void print_command(const struct args *args, const json_t *answer)
{
    if (!move_print_unchanged(args, answer)) {
        simulate_print_run(args, answer);
    }
}

int what_if_command(const struct args *args, json_t *request)
{
    json_object_set_new(request, "dry_run", json_true());
    return ask_daemon(args, request, print_command);
}

static void print_parts(const json_t *parts)
{
    const json_t *removed = json_object_get(parts, "removed");
    const json_t *added = json_object_get(parts, "added"), *part;
    size_t i;

    json_array_foreach(removed, i, part)
    {
        printf("  - %s\n", json_string_value(part));
    }
    json_array_foreach(added, i, part)
    {
        printf("  + %s\n", json_string_value(part));
    }
    if (parts != NULL && json_array_size(removed) + json_array_size(added) == 0) {
        puts("  in a detail, such as a command or a function; no part is added or removed");
    }
    putchar('\n');
}

void what_if_print_group(const struct args *args, const json_t *group)
{
    const json_t *failures = json_object_get(group, "failures"), *row;
    size_t i;

    printf(
        "%s%s%s is %s\n", ansi_bold(), json_text_at(group, "name"), ansi_reset(),
        json_text_at(group, "change"));
    print_parts(json_object_get(group, "parts"));
    if (json_is_object(json_object_get(group, "dry_run"))) {
        simulate_print_run(args, json_object_get(group, "dry_run"));
    } else {
        puts("The reload itself is not simulated: the group or an address is new here.");
    }
    puts(
        json_array_size(failures) > 0 ? "\n  what changes       outage       outcome"
                                      : "\nThe common failures end as before.");
    json_array_foreach(failures, i, row)
    {
        simulate_print_failure(json_text_at(row, "failure"), json_object_get(row, "after"));
        if (json_is_object(json_object_get(row, "before"))) {
            simulate_print_failure("  until now", json_object_get(row, "before"));
        }
    }
    putchar('\n');
}

static void print_reload(const struct args *args, const json_t *answer)
{
    const json_t *item;
    size_t i;

    json_array_foreach(json_object_get(answer, "warnings"), i, item)
    {
        puts(json_string_value(item));
    }
    json_array_foreach(json_object_get(answer, "groups"), i, item)
    {
        what_if_print_group(args, item);
    }
    if (json_object_get(answer, "refusal") != NULL) {
        printf("A reload would be refused: %s\n", json_text_at(answer, "refusal"));
        return;
    }
    printf(
        "A reload would succeed%s. Nothing was reloaded.\n", i == 0 ? ", and change no group" : "");
}

int what_if_reload(const struct args *args, json_t *request)
{
    json_object_set_new(request, "dry_run", json_true());
    return ask_daemon(args, request, print_reload);
}

static int simulate_in_daemon(const struct args *args, json_t *events)
{
    json_t *request = client_new_request("POST /v1/simulate", NULL);

    json_object_update_new(
        request, json_pack(
                     "{s:O,s:I,s:b,s:b}", "events", events, "seed", (json_int_t)args->seed, "all",
                     args->all, "html", args->html != NULL));
    if (args->group != NULL) {
        json_object_set_new(request, "group", text_to_json(args->group));
    }
    return ask_daemon(args, request, simulate_print_run);
}

static int simulate_here(const struct args *args, const char *file, const json_t *events)
{
    struct dry_run dry_run = {
        .events = events,
        .wall_ms = datetime_now(),
        .seed = (uint64_t)args->seed,
        .awaits_failback = true,
        .all_queries = args->all,
        .html = args->html != NULL};
    struct baton_error error = {0};
    json_t *report = NULL;

    if (simulate_open(args, file, &dry_run.simulation, &error) == BATON_OK) {
        simulate_warn_of_policy(dry_run.simulation);
        report = dry_run_play(&dry_run, &error);
    }
    if (report != NULL && file == NULL) {
        char *text = text_format_alloc(
            "no batond listens at %s, so this is not the present state of your group; for that, "
            "start batond or use --socket",
            args->socket);

        json_object_update_missing_new(report, json_pack("{s:o}", "warning", text_to_json(text)));
        free(text);
    }
    simulation_free(dry_run.simulation);
    return report != NULL
               ? show_report(args, report, simulate_print_run)
               : print_error(args, BATON_NO, baton_err_name(error.code), "%s", error.text);
}

int what_if_simulate(const struct args *args, const char *file, char **words, int count)
{
    /* A batond that refuses the connection to this user is an error, not a reason to use the file.
     */
    bool has_daemon = file == NULL && (client_can_connect(args->socket) ||
                                       (errno != ENOENT && errno != ECONNREFUSED));
    json_t *events = json_array();
    int code;

    for (int i = 0; i < count; i++) {
        json_array_append_new(events, text_to_json(words[i]));
    }
    if (args->junit != NULL) {
        code = print_error(
            args, BATON_USAGE, "usage",
            "--junit needs a scenario with expectations; --save FILE writes one to add them to");
    } else {
        code = has_daemon ? simulate_in_daemon(args, events) : simulate_here(args, file, events);
    }
    json_decref(events);
    return code;
}

/* baton hooks: the one table of events, and what is switched on for each. */
#include "baton/cli/baton.h"

#include "baton/cli/context.h"
#include "config/config.h"
#include "live/exec/hooks.h"

#include <dirent.h>
#include <errno.h>
#include <libsmartcols.h>
#include <stdlib.h>
#include <string.h>

static const char *const words[] = {
    [HOOKS_NOTIFY] = "told", [HOOKS_ASKED] = "asked", [HOOKS_PROVE] = "proves"};
static const char *const states[] = {
    [HOOKS_ON] = "on", [HOOKS_OFF] = "off", [HOOKS_NOT_RUN] = "off", [HOOKS_REFUSED] = "refused"};

/* ---- As JSON ----------------------------------------------------------------------------- */

static json_t *file_json(const char *folder, const struct hooks_file *file, bool *ok)
{
    char path[4096], complaint[200] = "";
    const char *state = states[file->state], *why = file->why;

    if (file->state == HOOKS_ON) {
        snprintf(path, sizeof path, "%s/%s", folder, file->name);
        if (hooks_complaint(path, complaint, sizeof complaint)[0] != '\0') {
            state = "broken";
            why = complaint;
        }
    }
    *ok = *ok && (strcmp(state, "on") == 0 || strcmp(state, "off") == 0);
    return json_pack(
        "{s:s,s:s,s:s?}", "name", file->name, "state", state, "why",
        file->state != HOOKS_OFF && why[0] != '\0' ? why : NULL);
}

static json_t *event_json(
    const char *directory, const char *event, const char *when, enum hooks_role word, bool *ok)
{
    char path[4096];
    struct hooks_folder folder;
    json_t *files = json_array(), *object;
    const char *refused;
    int i;

    snprintf(path, sizeof path, "%s/%s.d", directory, event);
    hooks_folder_read(path, &folder);
    refused = folder.refused[0] != '\0' ? folder.refused : NULL;
    if (folder.error != 0 && folder.error != ENOENT) {
        refused = strerror(folder.error);
    }
    *ok = *ok && refused == NULL;
    for (i = 0; i < folder.n; i++) {
        json_array_append_new(files, file_json(path, &folder.file[i], ok));
    }
    object = json_pack(
        "{s:s,s:s,s:s,s:s?,s:o}", "event", event, "when", when, "word", words[word], "refused",
        refused, "hooks", files);
    hooks_folder_fini(&folder);
    return object;
}

static bool is_listed(const json_t *events, const char *name)
{
    const json_t *event;
    size_t i;

    json_array_foreach(events, i, event)
    {
        if (strcmp(text_at(event, "event"), name) == 0) {
            return true;
        }
    }
    return false;
}

/* Folders of events that a policy has made up. */
static void add_own(const char *directory, json_t *events, bool *ok)
{
    struct dirent **entry = NULL;
    int i, n = scandir(directory, &entry, NULL, alphasort);

    for (i = 0; i < n; i++) {
        char *name = entry[i]->d_name;
        size_t len = strlen(name);

        if (len > 2 && name[0] != '.' && strcmp(name + len - 2, ".d") == 0) {
            name[len - 2] = '\0';
            if (!is_listed(events, name)) {
                json_array_append_new(
                    events,
                    event_json(
                        directory, name, "a policy asks for it by its name", HOOKS_PROVE, ok));
            }
        }
        free(entry[i]);
    }
    free(entry);
}

/* ---- As a table -------------------------------------------------------------------------- */

static void hooks_add_line(
    struct libscols_table *table, const char *event, const char *when, const char *hook)
{
    struct libscols_line *line = scols_table_new_line(table, NULL);

    if (line != NULL) {
        scols_line_set_data(line, 0, event);
        scols_line_set_data(line, 1, when);
        scols_line_set_data(line, 2, hook);
    }
}

/* One that is on, or would not be run. */
static bool is_shown(const json_t *hook)
{
    return strcmp(text_at(hook, "state"), "off") != 0 || text_at(hook, "why")[0] != '\0';
}

/* The programs that are shown, one a line. */
static void add_event(struct libscols_table *table, const json_t *event)
{
    const char *name = text_at(event, "event"), *when = text_at(event, "when");
    const json_t *hook;
    char text[512];
    size_t i;
    int lines = 0;

    json_array_foreach(json_object_get(event, "hooks"), i, hook)
    {
        const char *why = text_at(hook, "why");

        if (is_shown(hook)) {
            snprintf(
                text, sizeof text, "%s%s%s", text_at(hook, "name"), why[0] != '\0' ? ": " : "",
                why);
            hooks_add_line(table, lines == 0 ? name : "", lines == 0 ? when : "", text);
            lines++;
        }
    }
    if (text_at(event, "refused")[0] != '\0') {
        snprintf(text, sizeof text, "its folder: %s", text_at(event, "refused"));
        hooks_add_line(table, lines == 0 ? name : "", lines == 0 ? when : "", text);
    } else if (lines == 0) {
        hooks_add_line(table, name, when, "-");
    }
}

static void print_table(const json_t *result)
{
    struct libscols_table *table = scols_new_table();
    const json_t *event;
    size_t i;

    if (table == NULL) {
        return;
    }
    scols_table_new_column(table, "EVENT", 0.1, 0);
    scols_table_new_column(table, "WHEN", 0.5, 0);
    scols_table_new_column(table, "PROGRAMS", 0.3, 0);
    scols_table_set_column_separator(table, "  ");
    json_array_foreach(json_object_get(result, "events"), i, event)
    {
        add_event(table, event);
    }
    scols_print_table(table);
    scols_unref_table(table);
}

/* ---- On a terminal, which has no room for the table ---------------------------------------- */

static void print_event(FILE *out, const json_t *event)
{
    const char *refused = text_at(event, "refused");
    const json_t *hook;
    size_t i;

    fprintf(
        out, "%s%-12s%s  %s\n", print_bold(), text_at(event, "event"), print_plain(),
        text_at(event, "when"));
    json_array_foreach(json_object_get(event, "hooks"), i, hook)
    {
        const char *state = text_at(hook, "state"), *why = text_at(hook, "why");

        if (is_shown(hook)) {
            fprintf(
                out, "%14s%s%s%s%s%s\n", "",
                print_colour(
                    strcmp(state, "on") == 0    ? "ok"
                    : strcmp(state, "off") == 0 ? "unknown"
                                                : "fail"),
                text_at(hook, "name"), print_plain(), why[0] != '\0' ? ": " : "", why);
        }
    }
    if (refused[0] != '\0') {
        fprintf(out, "%14s%sits folder%s: %s\n", "", print_colour("fail"), print_plain(), refused);
    }
}

static void print_all(const json_t *result)
{
    const json_t *event;
    struct wrap fold;
    FILE *out = wrap_open(&fold);
    size_t i;

    if (print_terminal()) {
        json_array_foreach(json_object_get(result, "events"), i, event)
        {
            print_event(out, event);
        }
    } else {
        print_table(result);
    }
    fprintf(
        out, "\nThey are in %s/EVENT.d and run as %s. Try them: baton hooks test EVENT\n",
        text_at(result, "directory"), text_at(result, "user"));
    wrap_close(&fold);
}

/* ---- The command ------------------------------------------------------------------------- */

int command_hooks(const struct args *args)
{
    struct baton_error error = {0};
    struct config *config = NULL;
    struct hooks_user user;
    json_t *events, *result;
    bool ok = true;
    size_t i;

    if (config_load(args->config != NULL ? args->config : CONTEXT_CONFIG, &config, &error) !=
        BATON_OK) {
        return print_error(args, BATON_USAGE, baton_err_name(error.code), "%s", error.text);
    }
    events = json_array();
    for (i = 0; i < hooks_n_events; i++) {
        const struct hooks_event *event = &hooks_events[i];

        json_array_append_new(
            events,
            event_json(config->hooks_directory, event->name, event->when, event->word, &ok));
    }
    add_own(config->hooks_directory, events, &ok);
    hooks_user_find(NULL, true, &user, NULL);
    result = json_pack(
        "{s:b,s:s,s:s,s:o}", "ok", ok, "directory", config->hooks_directory, "user",
        config->hooks_user != NULL ? config->hooks_user
        : user.name[0] != '\0'     ? user.name
                                   : "the user of batond",
        "events", events);
    if (args->json) {
        print_json(result);
    } else {
        print_all(result);
    }
    json_decref(result);
    config_free(config);
    return ok ? BATON_DONE : BATON_NO;
}

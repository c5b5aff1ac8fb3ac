/* baton hooks: lists all hook events, and the programs that are enabled for each. */
#include "baton/cli/baton.h"

#include "config/config.h"
#include "live/exec/hooks.h"
#include "policy_loader/hook_folders.h"
#include "policy_loader/hook_settings.h"

#include <dirent.h>
#include <errno.h>
#include <libsmartcols.h>
#include <stdlib.h>
#include <string.h>

static const char *const role_names[] = {
    [HOOKS_NOTIFY] = "notify", [HOOKS_VETO] = "veto", [HOOKS_CONFIRM] = "action"};
static const char *const states[] = {
    [HOOKS_ON] = "on",
    [HOOKS_OFF] = "off",
    [HOOKS_NOT_RUN] = "off",
    [HOOKS_REFUSED] = "refused",
    [HOOKS_BROKEN] = "broken"};

static json_t *file_to_json(
    const struct config *config, const char *folder, const struct hooks_file *file, bool *ok)
{
    const char *state = states[file->state], *why = file->why;
    struct baton_error mistake;

    if (file->state == HOOKS_ON &&
        hook_settings_check(config, folder, file->name, &mistake) != BATON_OK) {
        state = states[mistake.code == BATON_NOT_FOUND ? HOOKS_OFF : HOOKS_BROKEN];
        why = mistake.text;
    }
    *ok = *ok && (strcmp(state, "on") == 0 || strcmp(state, "off") == 0);
    return json_pack(
        "{s:s,s:s,s:s?}", "name", file->name, "state", state, "why", why[0] != '\0' ? why : NULL);
}

static json_t *event_to_json(
    const struct config *config, const char *event, const char *when, enum hook_role role, bool *ok)
{
    char path[4096];
    struct hooks_folder folder;
    json_t *files = json_array(), *object;
    const char *refused;

    snprintf(path, sizeof path, "%s/%s.d", config->hooks_directory, event);
    hooks_scan_directory(path, &folder);
    refused = folder.refused[0] != '\0' ? folder.refused : NULL;
    if (folder.error != 0 && folder.error != ENOENT) {
        refused = strerror(folder.error);
    }
    *ok = *ok && refused == NULL;
    for (int i = 0; i < folder.n; i++) {
        json_array_append_new(files, file_to_json(config, path, &folder.file[i], ok));
    }
    object = json_pack(
        "{s:s,s:s,s:s,s:s?,s:o}", "event", event, "when", when, "role", role_names[role], "refused",
        refused, "hooks", files);
    hooks_folder_fini(&folder);
    return object;
}

static void add_stray_folder(void *events, const char *folder, const char *text)
{
    json_array_append_new(
        events, json_pack(
                    "{s:o,s:s,s:s,s:o,s:[]}", "event", text_to_json(folder), "when", "never",
                    "role", role_names[HOOKS_NOTIFY], "refused", text_to_json(text), "hooks"));
}

/* Adds the hook directories of custom events, which a policy defines. */
static void add_custom_events(const struct config *config, json_t *events, bool *ok)
{
    struct dirent **entry = NULL;
    int n = scandir(config->hooks_directory, &entry, NULL, alphasort);

    for (int i = 0; i < n; i++) {
        char *name = entry[i]->d_name;
        size_t len = strlen(name);
        bool is_stray = json_find_item(events, "event", name) != NULL;

        if (!is_stray && len > 2 && name[0] != '.' && strcmp(name + len - 2, ".d") == 0) {
            name[len - 2] = '\0';
            if (json_find_item(events, "event", name) == NULL) {
                json_array_append_new(
                    events,
                    event_to_json(
                        config, name, "custom event, if a policy runs it", HOOKS_CONFIRM, ok));
            }
        }
        free(entry[i]);
    }
    free(entry);
}

static void add_row(
    struct libscols_table *table, const char *event, const char *when, const char *hook)
{
    struct libscols_line *line = scols_table_new_line(table, NULL);

    scols_line_set_data(line, 0, event);
    scols_line_set_data(line, 1, when);
    scols_line_set_data(line, 2, hook);
}

/* Adds the table rows of an event: one for each file. */
static void add_event_rows(struct libscols_table *table, const json_t *event)
{
    const char *name = json_text_at(event, "event"), *when = json_text_at(event, "when");
    const json_t *hook;
    char text[512];
    size_t i;
    int lines = 0;

    json_array_foreach(json_object_get(event, "hooks"), i, hook)
    {
        const char *why = json_text_at(hook, "why");

        snprintf(
            text, sizeof text, "%s%s%s", json_text_at(hook, "name"), why[0] != '\0' ? ": " : "",
            why);
        add_row(table, lines == 0 ? name : "", lines == 0 ? when : "", text);
        lines++;
    }
    if (json_text_at(event, "refused")[0] != '\0') {
        snprintf(text, sizeof text, "hook directory: %s", json_text_at(event, "refused"));
        add_row(table, lines == 0 ? name : "", lines == 0 ? when : "", text);
    } else if (lines == 0) {
        add_row(table, name, when, "-");
    }
}

static void print_table(const json_t *result)
{
    struct libscols_table *table = scols_new_table();
    const json_t *event;
    size_t i;

    scols_table_new_column(table, "EVENT", 0.1, 0);
    scols_table_new_column(table, "WHEN", 0.5, 0);
    scols_table_new_column(table, "PROGRAMS", 0.3, 0);
    scols_table_set_column_separator(table, "  ");
    json_array_foreach(json_object_get(result, "events"), i, event)
    {
        add_event_rows(table, event);
    }
    scols_print_table(table);
    scols_unref_table(table);
}

static const char *get_state_colour(const char *state)
{
    if (strcmp(state, "on") == 0) {
        return ansi_status_colour("ok");
    }
    return ansi_status_colour(strcmp(state, "off") == 0 ? "unknown" : "fail");
}

static void print_event(FILE *out, const json_t *event)
{
    const char *refused = json_text_at(event, "refused");
    const json_t *hook;
    size_t i;

    fprintf(
        out, "%s%-12s%s  %s\n", ansi_bold(), json_text_at(event, "event"), ansi_reset(),
        json_text_at(event, "when"));
    json_array_foreach(json_object_get(event, "hooks"), i, hook)
    {
        const char *state = json_text_at(hook, "state"), *why = json_text_at(hook, "why");

        fprintf(
            out, "%14s%s%s%s%s%s\n", "", get_state_colour(state), json_text_at(hook, "name"),
            ansi_reset(), why[0] != '\0' ? ": " : "", why);
    }
    if (refused[0] != '\0') {
        fprintf(
            out, "%14s%shook directory%s: %s\n", "", ansi_status_colour("fail"), ansi_reset(),
            refused);
    }
}

static void print_hooks(const json_t *result)
{
    const json_t *event;
    struct wrap fold;
    FILE *out = wrap_open(&fold);
    size_t i;

    if (stdout_is_tty()) {
        json_array_foreach(json_object_get(result, "events"), i, event)
        {
            print_event(out, event);
        }
    } else {
        print_table(result);
    }
    fprintf(
        out, "\nHooks are in %s/EVENT.d and run as %s. Try them: baton hooks test EVENT\n",
        json_text_at(result, "directory"), json_text_at(result, "user"));
    wrap_close(&fold);
}

int command_hooks(const struct args *args)
{
    struct baton_error error = {0};
    struct config *config = NULL;
    struct hooks_user user;
    json_t *events, *result;
    bool ok = true;

    if (config_load(args->config != NULL ? args->config : CONFIG_DEFAULT, &config, &error) !=
        BATON_OK) {
        return print_error(args, BATON_USAGE, baton_err_name(error.code), "%s", error.text);
    }
    events = json_array();
    for (size_t i = 0; i < hooks_n_events; i++) {
        const struct hooks_event *event = &hooks_events[i];

        json_array_append_new(
            events, event_to_json(config, event->name, event->when, event->role, &ok));
    }
    if (hook_folders_find_stray(config, NULL, add_stray_folder, events) > 0) {
        ok = false;
    }
    add_custom_events(config, events, &ok);
    (void)hooks_find_user(NULL, true, &user, NULL);
    const char *default_user = user.name[0] != '\0' ? user.name : "the user of batond";

    result = json_pack(
        "{s:b,s:s,s:s,s:o}", "ok", ok, "directory", config->hooks_directory, "user",
        config->hooks_user != NULL ? config->hooks_user : default_user, "events", events);
    if (args->json) {
        print_json(result);
    } else {
        print_hooks(result);
    }
    json_decref(result);
    config_free(config);
    return ok ? BATON_DONE : BATON_NO;
}

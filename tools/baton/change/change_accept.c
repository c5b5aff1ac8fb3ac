/* `baton accept`: adds entries to a group's setting `accepted`. The policy decides which kinds of
 * entries exist; see lua/policy/findings.lua. */
#include "change.h"

#include "base/text.h"

#include <stdlib.h>
#include <string.h>

#define PLACEHOLDER "/FULL/PATH" /* see advice_text.lua */

struct entries {
    int count;
    char *entry[ARGS_COUNT_MAX];
};

/* ---- The entries ---- */

static bool is_printable(const char *text)
{
    char *repaired = strdup(text);
    bool is_same;

    text_repair_utf8(repaired);
    text_replace_controls(repaired, "");
    is_same = strcmp(repaired, text) == 0;
    free(repaired);
    return is_same;
}

static bool is_canonical(const char *path)
{
    char *closed = text_format_alloc("%s/", path);
    bool has_detour = strstr(closed, "//") != nullptr || strstr(closed, "/./") != nullptr ||
                      strstr(closed, "/../") != nullptr;

    free(closed);
    return !has_detour;
}

/* Returns why the setting can't hold the entry, or why no finding would match it; otherwise NULL.
 * The entry has no final slash. */
static const char *find_mistake(const char *entry)
{
    if (entry[0] == '\0') {
        return "name a directory below /, a file, a unit or a port";
    }
    if (strchr(entry, ',') != nullptr) {
        return "separate findings by spaces. For a path with a comma, name the directory above it";
    }
    if (entry[0] == ' ' || entry[strlen(entry) - 1] == ' ') {
        return "it has a space at an end. Name the directory above it";
    }
    if (strchr(entry, '*') != nullptr) {
        return "patterns are not supported. A directory includes all that is below it";
    }
    if (entry[0] == '/' && !is_canonical(entry)) {
        return "write the path without \".\", \"..\" and \"//\"";
    }
    if (text_equals(entry, PLACEHOLDER)) {
        return "that is a placeholder. Replace it by the path on the server";
    }
    return nullptr;
}

static size_t measure_entry(const char *text, size_t len)
{
    while (len > 0 && text[len - 1] == '/') {
        len--;
    }
    return len;
}

/* Returns true if the comma-separated list has the entry, or a directory above it. */
static bool is_covered(const char *entry, const char *list)
{
    for (const char *at = list + strspn(list, ", "); *at != '\0'; at += strspn(at, ", ")) {
        size_t width = strcspn(at, ","), len = width;

        while (at[len - 1] == ' ') {
            len--;
        }
        len = measure_entry(at, len);
        if (strncmp(entry, at, len) == 0 && (entry[len] == '\0' || entry[len] == '/')) {
            return true;
        }
        at += width;
    }
    return false;
}

static bool is_listed(
    const struct config_group *group, const struct entries *new, const char *entry)
{
    int index = names_find(NAMES_OF(group->param, group->n_params), "accepted");

    for (int i = 0; i < new->count; i++) {
        if (is_covered(entry, new->entry[i])) {
            return true;
        }
    }
    return index >= 0 && is_covered(entry, group->param[index].value);
}

/* Fills `new` with the arguments that the group does not accept yet. */
static bool collect_entries(struct change *change, struct entries *new)
{
    const struct args *args = change->wizard.args;

    for (int i = 1; i < args->n_args; i++) {
        if (!is_printable(args->arg[i])) {
            return new_fail(
                &change->wizard, BATON_INVALID,
                "can't accept a name that is not printable UTF-8. Name the directory above it");
        }
        char *entry = strndup(args->arg[i], measure_entry(args->arg[i], strlen(args->arg[i])));
        const char *mistake = find_mistake(entry);

        if (mistake == nullptr && !is_listed(change->group[0], new, entry)) {
            new->entry[new->count++] = entry;
            continue;
        }
        free(entry);
        if (mistake != nullptr) {
            return new_fail(
                &change->wizard, BATON_INVALID, "can't accept \"%s\": %s", args->arg[i], mistake);
        }
    }
    return true;
}

/* ---- The main sequence ---- */

static bool select_group(struct change *change, const char *name)
{
    struct wizard *wizard = &change->wizard;

    change->group = calloc(1, sizeof change->group[0]);
    change->group[0] = config_find_group(wizard->existing, name);
    if (change->group[0] == nullptr) {
        return new_fail(
            wizard, BATON_NOT_FOUND, "%s has no group %s; see: baton status", wizard->file, name);
    }
    change->n_groups = 1;
    return true;
}

/* Edits the configuration in memory, and loads it with the group's policy. */
static bool edit_config(struct change *change, const struct entries *new)
{
    const struct config *config = change->wizard.existing;
    const struct config_group *group = change->group[0];
    struct context context = {};
    bool ok = change_read_config(change);

    for (int i = 0; ok && i < config->n_sources; i++) {
        bool has_group = is_same_file(group->file, config->source[i].file);

        for (int k = 0; ok && has_group && k < new->count; k++) {
            ok = new_add_accepted(&change->xml[i], group->name, new->entry[k]) ||
                 change_fail_edit(change, group->file);
        }
    }
    ok = ok && change_load_edits(change) &&
         context_load_copy(
             &context, change->draft, change->n_drafts, group->name, &change->wizard.error) ==
             BATON_OK;
    new_interrupted |= context.stopped;
    context_fini(&context);
    return ok;
}

static void print_plan(const struct change *change, const struct entries *new)
{
    const struct wizard *wizard = &change->wizard;

    fprintf(wizard->out, "Baton will:\n");
    for (int i = 0; i < new->count; i++) {
        fprintf(
            wizard->out, "  - accept %s%s\n", new->entry[i],
            new->entry[i][0] == '/' ? "; no move takes it along, and no check compares it" : "");
    }
    fprintf(
        wizard->out, "  - edit %s, and %s batond\n\n", change->group[0]->file,
        new_is_in_pool(wizard) ? "restart" : "reload");
}

/* The command itself answers a question. Only to give up data that bars a move does a person at a
 * terminal have to confirm it. */
static bool confirm_loss(struct change *change, const struct entries *new)
{
    struct wizard *wizard = &change->wizard;
    const char *finding =
        json_text_at(json_object_get(change_get_status(change, 0), "data"), "finding");

    if (wizard->args->yes || !new_can_prompt(wizard)) {
        return true;
    }
    for (int i = 0; i < new->count; i++) {
        if (strstr(finding, new->entry[i]) != nullptr) {
            fprintf(wizard->out, "A move would leave behind %s.\n", finding);
            return new_prompt_yes_no(wizard, "Can the service do without that?", "--yes");
        }
    }
    return true;
}

static int accept_entries(struct change *change, const struct entries *new)
{
    struct wizard *wizard = &change->wizard;

    if (!edit_config(change, new) || !change_fetch_status(change) || !new_check_pool(wizard)) {
        return new_report_failure(wizard, NEW_UNTOUCHED);
    }
    print_plan(change, new);
    if (wizard->args->dry_run) {
        return new_end_dry_run(wizard);
    }
    if (!confirm_loss(change, new) || new_interrupted) {
        return new_report_failure(wizard, NEW_UNTOUCHED);
    }
    if (!change_write_config(change) || !change_activate(change)) {
        return new_report_failure(wizard, change_undo(change));
    }
    fprintf(wizard->out, "batond uses the new configuration.\n");
    if (change_get_status(change, 0) == nullptr) {
        change->n_groups = 0; /* batond does not guard the group, so it has no headline. */
    }
    change_report_result(change);
    new_print_pool_steps(wizard);
    return BATON_DONE;
}

int change_accept(struct change *change, const char *group)
{
    struct wizard *wizard = &change->wizard;
    struct entries new = {};
    int code;

    change->daemon.socket = context_find_socket(wizard->args, wizard->existing);
    if (!select_group(change, group) || !collect_entries(change, &new)) {
        code = new_report_failure(wizard, NEW_UNTOUCHED);
    } else if (new.count == 0) {
        code = change_report_unchanged(change);
    } else {
        code = accept_entries(change, &new);
    }
    for (int i = 0; i < new.count; i++) {
        free(new.entry[i]);
    }
    return code;
}

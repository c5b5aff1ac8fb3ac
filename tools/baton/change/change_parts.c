/* `baton add` of a fence, a side service or a receiver. A part that exists is left as it is. */
#include "change.h"

#include "base/text.h"
#include "baton/cli/preflight_run.h"

#include <stdlib.h>
#include <string.h>

struct parts {
    struct change *change;
    bool adds_power, adds_receiver;
    const char *fence;          /* a new fence that needs no hardware, or NULL */
    char units[ARGS_LIST_SIZE]; /* those that the group lacks */
    int power_index;            /* among the group's fences, or -1 */
};

/* ---- What is missing ---- */

static bool select_group(struct change *change, const char *name)
{
    struct wizard *wizard = &change->wizard;
    const struct config *config = wizard->existing;
    bool needs_group = wizard->args->fence[0] != '\0' || wizard->args->units[0] != '\0';
    const struct config_group *group = config_find_group(config, name);

    if (name != NULL && group == NULL) {
        return new_fail(
            wizard, BATON_NOT_FOUND, "%s has no group %s; see: baton status", wizard->file, name);
    }
    if (group == NULL && needs_group && config->n_groups != 1) {
        return new_fail(wizard, BATON_INVALID, "name the group: baton add GROUP OPTION…");
    }
    change->group = calloc(1, sizeof(struct config_group *));
    if (!needs_group) {
        return change_fetch_status(change);
    }
    group = change->group[change->n_groups++] = group != NULL ? group : config->group;
    text_copy(wizard->group, sizeof wizard->group, group->name);
    new_list_members(wizard, group);
    return change_fetch_status(change) &&
           (group->awaits != NULL || change_get_status(change, 0) != NULL ||
            new_fail(
                wizard, BATON_REFUSED, "batond does not guard %s. Run: baton reload", group->name));
}

static int find_fence(const struct config_group *group, const char *kind)
{
    for (int i = 0; i < group->n_fences; i++) {
        if (text_equals(site_element_attribute(&group->fence[i], "kind"), kind)) {
            return i;
        }
    }
    return -1;
}

/* A power fence precedes the fences that prove less. Returns its position. */
static int place_power(const struct config_group *group)
{
    int self = find_fence(group, "self"), arp = find_fence(group, "arp"), place = group->n_fences;

    place = self >= 0 ? self : place;
    return arp >= 0 && arp < place ? arp : place;
}

static bool compare_fences(struct parts *parts, struct text_buffer *differences)
{
    struct wizard *wizard = &parts->change->wizard;
    const struct config_group *group = parts->change->group[0];

    wizard->shape = new_is_fence_given(wizard->args, "arp") ? NEW_PROXY : NEW_SHARE;
    if (!new_read_fence_options(wizard)) {
        return false;
    }
    if (wizard->has_fence && find_fence(group, new_choose_fence(wizard)) < 0) {
        parts->fence = new_choose_fence(wizard);
    }
    if (wizard->power.kind == NULL) {
        return true;
    }
    parts->power_index = new_find_power(wizard, group);
    parts->adds_power = parts->power_index < 0;
    if (parts->adds_power) {
        parts->power_index = place_power(group);
    } else {
        new_compare_power(wizard, group, differences);
    }
    return true;
}

static bool find_missing(struct parts *parts)
{
    struct change *change = parts->change;
    struct wizard *wizard = &change->wizard;
    char text[BATON_ERROR_TEXT_MAX / 2] = "";
    struct text_buffer differences = {text, sizeof text, 0};

    if (wizard->args->notify != NULL) {
        if (!new_set_receiver(wizard, wizard->args->notify)) {
            return false;
        }
        parts->adds_receiver = wizard->notify[0] != '\0' && !new_has_receiver(wizard);
    }
    if (!parts->adds_receiver) {
        wizard->notify[0] = '\0';
    }
    if (change->n_groups == 0) {
        return true;
    }
    if (!compare_fences(parts, &differences)) {
        return false;
    }
    new_find_missing_units(wizard, change->group[0], parts->units, &differences);
    return text[0] == '\0' ||
           new_fail(
               wizard, BATON_REFUSED,
               "the group %s has this already, with other values:\n%sTo change them, edit %s, and "
               "run: baton reload",
               wizard->group, text, change->group[0]->file);
}

/* ---- The new configuration ---- */

static struct xml_span find_nth_fence(const char *text, const struct config_group *group, int index)
{
    struct xml_span rest = change_find_group(text, group), fence = {0};

    for (int i = 0; i <= index; i++) {
        fence = xml_edit_find(text, rest, "fence", NULL, NULL);
        if (fence.end == 0) {
            return fence;
        }
        rest.begin = fence.end;
    }
    return fence;
}

/* Makes `xml` the group's fence number `index`, from 0. */
static void insert_fence(char **text, const struct config_group *group, int index, const char *xml)
{
    struct xml_span parent = change_find_group(*text, group);
    struct xml_span before = find_nth_fence(*text, group, index);

    if (before.end == 0 && index > 0) { /* It follows the last fence. */
        before.begin = before.end = find_nth_fence(*text, group, index - 1).end;
    } else if (before.end == 0) {
        before = xml_edit_find(*text, parent, "node", NULL, NULL);
    }
    xml_edit_add_child(text, parent, before, xml);
}

static void edit_fences(const struct parts *parts, char **text)
{
    const struct wizard *wizard = &parts->change->wizard;
    const struct config_group *group = parts->change->group[0];
    char *xml;
    size_t len;

    if (parts->fence != NULL) {
        xml = text_format_alloc("<fence kind=\"%s\"/>", parts->fence);
        insert_fence(text, group, group->n_fences, xml);
        free(xml);
    }
    if (parts->adds_power) {
        FILE *out = open_memstream(&xml, &len);

        new_print_power(wizard, wizard->power.secret, "", out);
        fclose(out);
        insert_fence(text, group, parts->power_index, xml);
        free(xml);
    }
}

/* `prefix` precedes the names of the secrets' files. */
static void edit_main_file(const struct parts *parts, char **text, const char *prefix)
{
    const struct wizard *wizard = &parts->change->wizard;
    struct xml_span root =
        xml_edit_find(*text, (struct xml_span){0, SIZE_MAX}, "baton", NULL, NULL);
    char *xml;
    size_t len;
    FILE *out = open_memstream(&xml, &len);

    for (int i = 0; i < wizard->n_secrets; i++) {
        fprintf(
            out, "<secret name=\"%s\" file=\"%s%s\"/>\n", wizard->secret[i].name, prefix,
            wizard->secret[i].file);
    }
    if (parts->adds_receiver) {
        new_print_receiver(wizard, wizard->webhook_secret, out);
    }
    fclose(out);
    if (len > 0) {
        xml_edit_add_child(text, root, xml_edit_find(*text, root, "group", NULL, NULL), xml);
    }
    free(xml);
}

static bool edit_config(const struct parts *parts, const char *prefix)
{
    struct change *change = parts->change;
    const struct config *config = change->wizard.existing;

    for (int i = 0; i < config->n_sources; i++) {
        const char *file = config->source[i].file;
        bool has_group = change->n_groups > 0 && is_same_file(change->group[0]->file, file);
        char **text = &change->xml[i];

        free(*text);
        *text = strdup(change->old_xml[i]);
        if (has_group ? change_find_group(*text, change->group[0]).end == 0
                      : i == 0 && strstr(*text, "<baton") == NULL) {
            return change_fail_edit(change, file);
        }
        if (has_group) {
            edit_fences(parts, text);
        }
        if (has_group && parts->units[0] != '\0') {
            change_edit_units(change, text);
        }
    }
    edit_main_file(parts, &change->xml[0], prefix);
    return change_load_edits(change);
}

static bool check_self_fencing(struct wizard *wizard, struct context *context)
{
    json_t *checks;
    bool ok;

    fprintf(wizard->out, "Checking self-fencing.\n");
    checks = preflight_run_some(wizard->args, context, "self-fencing", NULL);
    ok = (json_array_size(checks) > 0 && new_report_checks(wizard, checks) == 0) ||
         new_fail(wizard, BATON_REFUSED, "self-fencing is not possible");
    json_decref(checks);
    return ok;
}

/* Loads the edited configuration and the group's policy, with temporary copies of the secrets. */
static bool check_candidate(const struct parts *parts)
{
    struct change *change = parts->change;
    struct wizard *wizard = &change->wizard;
    char prefix[sizeof wizard->temp_dir + 1];
    struct context context = {0};
    bool ok;

    snprintf(prefix, sizeof prefix, "%s/", wizard->temp_dir);
    ok = change_read_config(change) && new_write_secrets(wizard, wizard->temp_dir) &&
         edit_config(parts, prefix) &&
         context_load_copy(
             &context, change->draft, change->n_drafts, change->n_groups > 0 ? wizard->group : NULL,
             &wizard->error) == BATON_OK;
    if (ok && text_equals(parts->fence, "self") && !wizard->args->dry_run) {
        ok = check_self_fencing(wizard, &context); /* It writes to the share. */
    }
    new_interrupted |= context.stopped;
    context_fini(&context);
    new_remove_secrets(wizard);
    return ok;
}

/* ---- The main sequence ---- */

static bool make_plan(struct parts *parts)
{
    struct change *change = parts->change;
    struct wizard *wizard = &change->wizard;

    if (!new_check_pool(wizard)) {
        return false;
    }
    if (parts->adds_power) {
        if (!new_settle_power(wizard)) {
            return false;
        }
        if (wizard->power.kind == NULL || new_find_power(wizard, change->group[0]) >= 0) {
            return new_fail(wizard, BATON_REFUSED, "no new power fence was chosen");
        }
        new_plan_power_secret(wizard);
    }
    return (parts->units[0] == '\0' || change_inspect_units(change, parts->units)) &&
           new_complete_receiver(wizard) && check_candidate(parts);
}

static void print_plan(const struct parts *parts)
{
    const struct wizard *wizard = &parts->change->wizard;
    FILE *out = wizard->out;

    fprintf(out, "\nBaton will:\n");
    if (parts->adds_receiver) {
        fprintf(
            out, "  - send a test message to %s, and then all messages\n",
            new_has_webhook(wizard) ? "the webhook" : wizard->notify);
    }
    if (parts->units[0] != '\0') {
        change_print_units_plan(parts->change);
    }
    if (parts->adds_power) {
        new_print_power_plan(wizard);
    }
    if (text_equals(parts->fence, "self")) {
        fprintf(
            out, "  - let the active server RESET itself, or on Windows KILL the service, if it "
                 "can reach neither batond nor the share\n");
    } else if (parts->fence != NULL) {
        fprintf(out, "  - let the standby take the address when no machine answers for it\n");
    }
    new_print_secrets_plan(wizard);
    fprintf(
        out, "  - edit the configuration, and %s batond\n\n",
        new_is_in_pool(wizard) ? "restart" : "reload");
    new_check_alarms(wizard);
}

static bool install_secrets(const struct parts *parts)
{
    struct wizard *wizard = &parts->change->wizard;
    bool ok = new_write_secrets(wizard, wizard->folder);

    for (int i = 0; ok && i < wizard->n_secrets; i++) {
        ok = new_chown_to_batond(wizard, wizard->existing, wizard->secret[i].written);
    }
    return ok;
}

/* batond runs a fence's program in a sandbox, so its result can differ from the trial's. */
static bool check_power_in_batond(const struct parts *parts)
{
    struct change *change = parts->change;

    if (parts->power_index < 0 || change->group[0]->awaits != NULL) {
        return true;
    }
    status_await_checks(&change->daemon, change->wizard.group);
    return change_fetch_status(change) &&
           new_check_power(&change->wizard, change_get_status(change, 0), parts->power_index);
}

static bool apply_plan(const struct parts *parts, bool *has_reloaded)
{
    struct change *change = parts->change;

    *has_reloaded = (!parts->adds_receiver || new_try_receiver(&change->wizard)) &&
                    install_secrets(parts) && edit_config(parts, "") &&
                    (parts->units[0] == '\0' || change_prepare_units(change)) && !new_interrupted &&
                    change_write_config(change) && change_activate(change);
    return *has_reloaded && check_power_in_batond(parts);
}

static const char *undo_changes(struct change *change, bool has_reloaded)
{
    struct wizard *wizard = &change->wizard;
    struct baton_error cause = wizard->error;
    bool ok = change_restore_files(change) && (!has_reloaded || change_activate(change));

    if (ok) {
        new_remove_secrets(wizard);
    } else {
        fprintf(wizard->out, "Could not undo a change: %s\n", wizard->error.text);
    }
    ok = new_restore_servers(wizard) && ok;
    wizard->error = cause;
    return ok ? "All changes were undone." : "Some changes remain; see above.";
}

static bool check_data(struct change *change)
{
    if (change->wizard.args->units[0] == '\0' ||
        !change_is_wanted_running(change_get_status(change, 0))) {
        return true;
    }
    status_await_checks(&change->daemon, change->wizard.group);
    return change_fetch_status(change) &&
           new_check_data(&change->wizard, change_get_status(change, 0));
}

/* An earlier run may have written the configuration, and then failed. */
static int confirm_parts(const struct parts *parts)
{
    struct change *change = parts->change;
    struct wizard *wizard = &change->wizard;
    bool has_fence = wizard->has_fence || parts->power_index >= 0;

    if (has_fence && json_is_false(json_object_get(change_get_status(change, 0), "has_fence"))) {
        baton_set_error(
            &wizard->error, BATON_REFUSED,
            "%s has this fence, but batond does not use it. Run: baton reload",
            change->group[0]->file);
        return new_report_failure(wizard, NEW_UNTOUCHED);
    }
    if (!check_power_in_batond(parts) || !check_data(change)) {
        return new_report_failure(wizard, NEW_UNTOUCHED);
    }
    return change_report_unchanged(change);
}

static int finish_parts(const struct parts *parts)
{
    struct change *change = parts->change;
    struct wizard *wizard = &change->wizard;
    bool is_guarded = change->n_groups > 0 && change->group[0]->awaits == NULL;

    fprintf(wizard->out, "batond uses the new configuration.\n");
    if (parts->units[0] != '\0' && !change_observe_units(change)) {
        new_print_pool_steps(wizard);
        return new_report_failure(wizard, "The new configuration was kept.");
    }
    change->n_groups = is_guarded;
    change_report_result(change);
    new_print_pool_steps(wizard);
    return parts->adds_power && is_guarded ? new_offer_drill(wizard) : BATON_DONE;
}

int change_add_parts(struct change *change, const char *group)
{
    struct wizard *wizard = &change->wizard;
    struct parts parts = {.change = change, .power_index = -1};
    bool has_reloaded;

    change->daemon.socket = context_find_socket(wizard->args, wizard->existing);
    if (!select_group(change, group) || !find_missing(&parts)) {
        return new_report_failure(wizard, NEW_UNTOUCHED);
    }
    if (!parts.adds_power && !parts.adds_receiver && parts.fence == NULL &&
        parts.units[0] == '\0') {
        return confirm_parts(&parts);
    }
    if (!make_plan(&parts)) {
        return new_report_failure(wizard, NEW_UNTOUCHED);
    }
    print_plan(&parts);
    if (wizard->args->dry_run) {
        return new_end_dry_run(wizard);
    }
    if (!wizard->args->yes && !new_prompt_yes_no(wizard, "Go ahead?", "--yes")) {
        return new_report_failure(wizard, NEW_UNTOUCHED);
    }
    if (!apply_plan(&parts, &has_reloaded)) {
        return new_report_failure(wizard, undo_changes(change, has_reloaded));
    }
    return finish_parts(&parts);
}

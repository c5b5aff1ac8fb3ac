/* baton add, accept, replace and remove: select the groups, print the plan, and carry it out. */
#include "change.h"

#include "base/text.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define READY_MS 60000
#define POLL_US  250000

const struct config_node *change_find_model(
    const struct change *change, const struct config_group *group)
{
    const struct config_node *node = &group->node[group->n_nodes - 1];

    while (node > group->node && (change->old != NULL ? strcmp(node->name, change->old) != 0
                                                      : node->transport == CONFIG_LOCAL)) {
        node--;
    }
    return node;
}

const json_t *change_get_status(const struct change *change, int group)
{
    const json_t *status = json_find_item(
        json_object_get(change->status, "groups"), "name", change->group[group]->name);

    return json_object_get(status, "unknown_why") == NULL ? status : NULL;
}

static const json_t *get_node(const struct change *change, int group, const char *name)
{
    return name != NULL
               ? json_find_item(
                     json_object_get(change_get_status(change, group), "nodes"), "name", name)
               : NULL;
}

const json_t *change_find_old_status(const struct change *change, int group)
{
    return get_node(change, group, change->old);
}

bool change_fetch_status(struct change *change)
{
    json_decref(change->status);
    change->status = context_fetch_status(&change->daemon, change->wizard.existing, NULL);
    return change->status != NULL ||
           new_fail(
               &change->wizard, BATON_REFUSED,
               "batond does not answer at %s, and only it knows where the service runs. Start it",
               change->daemon.socket);
}

/* ---- The plan ---- */

static bool has_same_nodes(const struct config_group *a, const struct config_group *b)
{
    bool is_same = a->n_nodes == b->n_nodes;

    for (int i = 0; is_same && i < a->n_nodes; i++) {
        is_same = names_find(NODES_OF(b), a->node[i].name) >= 0;
    }
    return is_same;
}

/* `name` may be NULL, for all groups of the old server, or all groups. */
static bool select_groups(struct change *change, const char *name)
{
    struct wizard *wizard = &change->wizard;
    const struct config *config = wizard->existing;

    change->group = calloc((size_t)config->n_groups + 1, sizeof(struct config_group *));
    for (const struct config_group *group = config->group; group < config->group + config->n_groups;
         group++) {
        if (name == NULL && change->old == NULL && !has_same_nodes(config->group, group)) {
            return new_fail(
                wizard, BATON_INVALID,
                "the groups have different servers. Name one: baton add GROUP HOST");
        }
        if ((name == NULL || strcmp(group->name, name) == 0) &&
            (change->old == NULL || names_find(NODES_OF(group), change->old) >= 0)) {
            change->group[change->n_groups++] = group;
        }
    }
    if (change->n_groups > 0) {
        return true;
    }
    const char *conjunction = name != NULL ? " with a server " : " or server ";

    return new_fail(
        wizard, BATON_NOT_FOUND, "%s has no group%s%s%s%s; see: baton status", wizard->file,
        name != NULL ? " " : "", name != NULL ? name : "", change->old != NULL ? conjunction : "",
        change->old != NULL ? change->old : "");
}

bool change_runs_on_old(const struct change *change, int group)
{
    const json_t *node = get_node(change, group, change->old);

    return json_bool_at(node, "owns_group") &&
           (strcmp(json_text_at(node, "status"), "running") == 0 ||
            (change->is_reinstalled &&
             strcmp(json_text_at(change_get_status(change, group), "serves"), "yes") == 0));
}

int change_find_owner(const struct change *change, int group)
{
    return names_find(
        NODES_OF(change->group[group]),
        json_text_at(change_get_status(change, group), "active_node"));
}

bool change_moves_only_addresses(const struct change *change, int group)
{
    const json_t *node = get_node(change, group, change->group[group]->node[0].name);
    const json_t *resources = json_object_get(node, "resources"), *resource;
    size_t i;

    json_array_foreach(resources, i, resource)
    {
        if (strcmp(json_text_at(resource, "kind"), "address") != 0) {
            return false;
        }
    }
    return json_array_size(resources) > 0;
}

bool change_is_wanted_running(const json_t *status)
{
    return !json_bool_at(status, "paused") && !json_bool_at(status, "stopped");
}

static bool is_staying(const struct change *change, int group)
{
    return json_bool_at(change->staying, change->group[group]->name);
}

static bool must_move(const struct change *change, int group)
{
    return change_runs_on_old(change, group) && !is_staying(change, group);
}

/* Sends a command for the group, with the keys of `more`, which it takes. */
static bool send_command(struct change *change, int group, const char *verb, json_t *more)
{
    char *name = strdup(change->group[group]->name);
    struct args args = change->daemon;
    json_t *request;

    args.arg = &name;
    args.n_args = 1;
    request = move_build_request(&args, verb);
    json_object_update_new(request, more);
    free(name);
    return new_request(&change->wizard, &change->daemon, request, change->group[group]->name);
}

static bool check_group(struct change *change, int index)
{
    const char *name = change->group[index]->name;
    const json_t *old = get_node(change, index, change->old),
                 *status = change_get_status(change, index);

    if (status == NULL) {
        return new_fail(
            &change->wizard, BATON_REFUSED,
            "batond does not guard %s. Edit the configuration by hand, or run: baton reload", name);
    }
    if (change->old != NULL && change->group[index]->n_nodes == 1 && !change->is_reinstalled) {
        return new_fail(
            &change->wizard, BATON_REFUSED,
            "%s is the only server of %s. Add another first, or run: baton remove %s", change->old,
            name, name);
    }
    if (must_move(change, index)) {
        return (json_find_item(json_object_get(status, "nodes"), "state", "Standby") != NULL &&
                change_is_wanted_running(status)) ||
               new_fail(
                   &change->wizard, BATON_REFUSED,
                   "%s runs on %s, and can't move away now; see: baton status %s", name,
                   change->old, name);
    }
    return old == NULL || json_bool_at(old, "clear") || is_staying(change, index) ||
           new_fail(
               &change->wizard, BATON_REFUSED,
               "%s may still run on %s. If it does not: baton confirm-stopped %s %s --reason \"how "
               "I know\"",
               name, change->old, name, change->old);
}

static void print_service(const struct change *change, int index)
{
    const struct config_group *group = change->group[index];
    const json_t *status = change_get_status(change, index);
    const char *active = json_text_at(status, "active_node");
    FILE *out = change->wizard.out;

    if (must_move(change, index)) {
        fprintf(out, "%s is interrupted briefly by its move, and keeps running.\n", group->name);
    } else if (active[0] == '\0' || strcmp(json_text_at(status, "serves"), "no") == 0) {
        fprintf(out, "%s is not running, and this command does not start it.\n", group->name);
    } else if (!change->removes_group) {
        fprintf(out, "%s keeps running on %s.\n", group->name, active);
    } else {
        fprintf(out, "%s KEEPS RUNNING on %s. Nothing repairs or moves it.\n", group->name, active);
        if (group->floating != NULL) {
            fprintf(out, "The address %s lasts until that server reboots.\n", group->floating);
        }
    }
}

/* Names the mail in the old server's own queue. Nothing watches that queue afterwards. */
static void print_queued_mail(const struct change *change, int index)
{
    const json_t *node = change_find_old_status(change, index);
    const json_t *queue = json_object_get(node, "mail_queue");
    long long count = json_integer_value(json_object_get(queue, "count"));
    bool is_known_empty =
        count == 0 && json_bool_at(node, "answers") && json_object_get(queue, "count") != NULL;
    FILE *out = change->wizard.out;

    if (queue == NULL || json_bool_at(queue, "shared") || is_known_empty || change->is_renumbered ||
        is_staying(change, index)) {
        return;
    }
    fprintf(out, "MAIL MAY WAIT on %s: its queue ", change->old);
    if (json_object_get(queue, "count") == NULL) {
        fputs("was never read.\n", out);
    } else {
        fprintf(
            out, "%s had %lld %s at %s.\n", json_text_at(queue, "directory"), count,
            count == 1 ? "mail" : "mails", json_text_at(queue, "time"));
    }
    fputs(
        "  Keep its disk. To save that mail, run `postqueue -f` there until `mailq` shows none, or "
        "copy the queue's files to the active server: see \"Saving queued mail\" in "
        "baton-mail(7).\n",
        out);
}

static void print_plan(const struct change *change)
{
    const struct wizard *wizard = &change->wizard;

    fprintf(wizard->out, "%sBaton will:\n", wizard->n_servers > 0 ? "\n" : "");
    if (wizard->n_servers > 0) {
        change_print_joining(change);
    }
    for (int i = 0; i < change->n_groups; i++) {
        const struct config_group *group = change->group[i];

        if (must_move(change, i)) {
            fprintf(wizard->out, "  - MOVE %s away from %s\n", group->name, change->old);
        }
        if (change->removes_group) {
            fprintf(wizard->out, "  - remove the group %s from %s\n", group->name, group->file);
        } else if (change->is_renumbered) {
            fprintf(
                wizard->out, "  - give %s its new address %s for %s in %s\n", change->old,
                wizard->server->address, group->name, group->file);
        } else if (change->is_reinstalled) {
            fprintf(
                wizard->out, "  - accept the %s of %s for %s\n",
                is_staying(change, i) ? "host key" : "new installation", change->old, group->name);
        } else if (change->old == NULL) {
            fprintf(
                wizard->out, "  - add %s (%s) to %s in %s\n", wizard->server->name,
                wizard->server->address, group->name, group->file);
        } else if (wizard->n_servers > 0) {
            fprintf(
                wizard->out, "  - replace %s by %s (%s) for %s in %s\n", change->old,
                wizard->server->name, wizard->server->address, group->name, group->file);
        } else {
            fprintf(
                wizard->out, "  - remove %s from %s in %s%s\n", change->old, group->name,
                group->file, group->n_nodes == 2 ? "; NO STANDBY remains" : "");
        }
    }
    fprintf(wizard->out, "  - %s batond\n", new_is_in_pool(wizard) ? "restart" : "reload");
    change_print_leaving(change);
    for (int i = 0; i < change->n_groups; i++) {
        print_service(change, i);
        print_queued_mail(change, i);
    }
    if (change->removes_group && !json_bool_at(change_get_status(change, 0), "stopped")) {
        fprintf(
            wizard->out, "To end the service and free its address, first run: baton stop %s\n",
            change->group[0]->name);
    }
    fputc('\n', wizard->out);
}

static bool make_plan(struct change *change, const char *group, bool adds, const char *host)
{
    struct wizard *wizard = &change->wizard;

    change->daemon.socket = context_find_socket(wizard->args, wizard->existing);
    if (!select_groups(change, group) || !change_fetch_status(change) ||
        (adds && !(new_prepare_askpass(wizard) && change_inspect_server(change, host) &&
                   change_fetch_status(change)))) {
        return false;
    }
    for (int i = 0; i < change->n_groups; i++) {
        if (!check_group(change, i)) {
            return false;
        }
    }
    return change_edit_config(change);
}

/* ---- Carrying it out ---- */

bool change_activate(struct change *change)
{
    json_t *request;

    if (new_is_in_pool(&change->wizard)) {
        /* Another member may have booted while the plan was shown. */
        return new_check_pool(&change->wizard) && new_restart_member(&change->wizard);
    }
    request = move_build_request(&change->daemon, "reload");
    if (change->removes_group) {
        json_object_set_new(request, "removes", text_to_json(change->group[0]->name));
    }
    return new_request(&change->wizard, &change->daemon, request, "batond refuses the change");
}

static bool apply_plan(struct change *change)
{
    struct wizard *wizard = &change->wizard;
    bool ok =
        (wizard->n_servers == 0 || change_prepare_server(change)) && change_fetch_status(change);

    for (int i = 0; ok && i < change->n_groups; i++) {
        ok = !new_interrupted && check_group(change, i);
        if (ok && must_move(change, i)) {
            fprintf(wizard->out, "Moving %s.\n", change->group[i]->name);
            ok = send_command(change, i, "failover", json_pack("{s:b}", "wait", true));
            change->has_moved |= ok;
        }
    }
    if (ok && change->removes_group && change_is_wanted_running(change_get_status(change, 0))) {
        ok = change->has_paused = send_command(change, 0, "pause", json_object());
    }
    return ok && !new_interrupted && change_write_config(change) && change_activate(change);
}

const char *change_undo(struct change *change)
{
    struct baton_error cause = change->wizard.error;
    bool ok = change_restore_files(change);

    ok = (!change->has_paused || send_command(change, 0, "resume", json_object())) && ok;
    ok = (change->wizard.n_servers == 0 || change_restore_server(change)) && ok;
    if (!ok) {
        fprintf(change->wizard.out, "Could not undo a change: %s\n", change->wizard.error.text);
    }
    change->wizard.error = cause;
    if (!ok) {
        return "Some changes remain; see above.";
    }
    return change->has_moved ? "All changes but the move were undone." : "All changes were undone.";
}

static bool is_settled(const struct change *change, int group)
{
    const json_t *status = change_get_status(change, group), *node;
    size_t i;

    json_array_foreach(json_object_get(status, "nodes"), i, node)
    {
        bool is_new = change->wizard.n_servers > 0 && !change->adds_parts &&
                      strcmp(json_text_at(node, "name"), change->wizard.server->name) == 0;
        bool is_barred =
            json_text_at(node, "maintenance")[0] != '\0' || json_bool_at(node, "lacks_data");

        if (is_new && !is_barred ? strcmp(json_text_at(node, "healthy"), "yes") != 0 ||
                                       strcmp(json_text_at(node, "state"), "Unknown") == 0
                                 : strcmp(json_text_at(node, "state"), "Unknown") == 0) {
            return false;
        }
    }
    return true;
}

void change_report_result(struct change *change)
{
    int64_t end_ms = client_now_ms() + READY_MS;

    if (change->removes_group) {
        fprintf(change->wizard.out, "Baton no longer guards %s. ", change->group[0]->name);
        print_service(change, 0);
    }
    for (int i = 0; i < change->n_groups && !change->removes_group; i++) {
        const json_t *headline;

        while (change_fetch_status(change) && !is_settled(change, i) && !new_interrupted &&
               client_now_ms() < end_ms) {
            usleep(POLL_US);
        }
        status_await_checks(&change->daemon, change->group[i]->name);
        change_fetch_status(change);
        headline = json_object_get(change_get_status(change, i), "headline");
        fprintf(
            change->wizard.out, "%s %s. %s\n", change->group[i]->name,
            json_text_at(headline, "state"), json_text_at(headline, "text"));
    }
    if (change->wizard.args->json) {
        print_owned_json(
            json_pack("{s:b,s:b,s:O}", "ok", true, "changed", true, "not_cleaned", change->left));
    }
}

int change_report_unchanged(const struct change *change)
{
    fputs("The configuration has this already. " NEW_UNTOUCHED "\n", change->wizard.out);
    if (change->wizard.args->json) {
        print_owned_json(json_pack("{s:b,s:b,s:{}}", "ok", true, "changed", false, "not_cleaned"));
    }
    return BATON_DONE;
}

static int run_change(struct change *change, const char *group, bool adds, const char *host)
{
    struct wizard *wizard = &change->wizard;

    if (!new_load_config(wizard) ||
        (wizard->existing == NULL &&
         !new_fail(
             wizard, BATON_NOT_FOUND, "there is no %s. Begin with: baton new", wizard->file))) {
        return new_report_failure(wizard, NEW_UNTOUCHED);
    }
    if (change->accepts) {
        return change_accept(change, group);
    }
    if (change->adds_parts) {
        return change_add_parts(change, group);
    }
    if (!adds && group == NULL && config_find_group(wizard->existing, change->old) != NULL) {
        group = change->old;
        change->old = NULL;
        change->removes_group = true;
    }
    if (adds && change->old == NULL && change_is_member(wizard->existing, group, host)) {
        return change_confirm_member(wizard, group, host);
    }
    if (!new_check_pool(wizard) || !make_plan(change, group, adds, host)) {
        return new_report_failure(wizard, NEW_UNTOUCHED);
    }
    print_plan(change);
    if (wizard->args->dry_run) {
        return new_end_dry_run(wizard);
    }
    if (!wizard->args->yes && !new_prompt_yes_no(wizard, "Go ahead?", "--yes")) {
        return new_report_failure(wizard, NEW_UNTOUCHED);
    }
    if (!apply_plan(change)) {
        return new_report_failure(wizard, change_undo(change));
    }
    /* The old machine was confirmed stopped, and the new one need not have its fencing token. */
    for (int i = 0; adds && change->old != NULL && strcmp(change->old, wizard->server->name) == 0 &&
                    i < change->n_groups;
         i++) {
        if (!is_staying(change, i)) {
            send_command(
                change, i, "confirm-stopped",
                json_pack("{s:s,s:b}", "node", change->old, "force", true));
        }
    }
    change_clean_servers(change);
    change_report_result(change);
    new_print_pool_steps(wizard);
    return BATON_DONE;
}

static char *format_reason(const char *old, bool adds, const char *host)
{
    if (old == NULL && !adds) {
        return strdup("baton accept");
    }
    if (old == NULL) {
        return host != NULL ? text_format_alloc("baton add %s", host) : strdup("baton add");
    }
    return text_format_alloc("baton %s %s", adds ? "replace" : "remove", old);
}

/* `baton accept` neither adds a server nor has an old one. */
static int run_command(
    const struct args *args, const char *group, const char *old, bool adds, const char *host)
{
    char *reason = format_reason(old, adds, host);
    struct change change = {
        .daemon = {.reason = reason},
        .old = old,
        .accepts = old == NULL && !adds,
        .adds_parts = adds && old == NULL && host == NULL,
        .saved = json_object(),
        .enabled = json_array(),
        .running = json_array(),
        .staying = json_object(),
        .left = json_object()};
    int code = new_wizard_init(&change.wizard, args)
                   ? run_change(&change, group, adds, host)
                   : new_report_failure(&change.wizard, NEW_UNTOUCHED);

    config_free(change.wanted);
    for (int i = 0; change.xml != NULL && i < change.wizard.existing->n_sources; i++) {
        free(change.xml[i]);
        free(change.old_xml[i]);
    }
    new_wizard_fini(&change.wizard);
    json_decref(change.status);
    json_decref(change.saved);
    json_decref(change.enabled);
    json_decref(change.running);
    json_decref(change.staying);
    json_decref(change.left);
    free(change.xml);
    free(change.old_xml);
    free(change.draft);
    free(change.group);
    free(reason);
    return code;
}

/* Returns why the options of `baton add` don't go together, or NULL. */
static const char *find_misuse(const struct args *args, bool adds_parts)
{
    if (args->n_args == (adds_parts ? 2 : 0)) {
        return "give either a HOST, or any of --fence, --unit and --notify";
    }
    if (text_equals(args->fence, NEW_NONE) || text_equals(args->notify, NEW_NONE)) {
        return "baton add removes nothing: for that, edit the configuration and reload it";
    }
    if (args->units[0] == '\0' && (args->ports[0] != '\0' || args->page != NULL)) {
        return "--port and --page need --unit";
    }
    if (args->units[0] == '\0' && args->optional != nullptr) {
        return "--optional needs --unit";
    }
    if (args->notify == NULL && args->mail_server != NULL) {
        return "--mail-server needs --notify";
    }
    if (args->fence[0] == '\0' &&
        (args->fence_password_file != NULL || (adds_parts && args->n_sets > 0))) {
        return "--fence-password-file, and --set without a HOST, need --fence";
    }
    return NULL;
}

int command_add(const struct args *args)
{
    bool adds_parts = args->fence[0] != '\0' || args->units[0] != '\0' || args->notify != NULL;
    const char *misuse = find_misuse(args, adds_parts);

    if (misuse != NULL) {
        return print_error(args, BATON_USAGE, "usage", "%s\nTry: baton add --help", misuse);
    }
    if (adds_parts) {
        return run_command(args, args_group_name(args), NULL, true, NULL);
    }
    return run_command(
        args, args->n_args > 1 ? args->arg[0] : NULL, NULL, true, args->arg[args->n_args - 1]);
}

int command_accept(const struct args *args)
{
    return run_command(args, args->arg[0], nullptr, false, nullptr);
}

int command_replace(const struct args *args)
{
    return run_command(args, NULL, args->arg[0], true, args->n_args > 1 ? args->arg[1] : NULL);
}

int command_remove(const struct args *args)
{
    return run_command(
        args, args->n_args > 1 ? args->arg[0] : NULL, args->arg[args->n_args - 1], false, NULL);
}

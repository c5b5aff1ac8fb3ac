/* Hands a group to batond after its setup, and takes it back after an undo.
 *
 * batond leaves a group with the attribute `awaits` alone. That is a part of the configuration, and
 * not an observation, so that no outage of the share can end the guarding of a group. */
#include "setup.h"

#include "baton/cli/xml_edit.h"
#include "system/owner.h"

#include <stdlib.h>
#include <string.h>

#define RELOAD_MS 120000

/* Returns the malloc'd text of the file, or NULL. */
static char *read_text(const char *path)
{
    int fd = owner_open_file(path);
    FILE *file = fd >= 0 ? fdopen(fd, "r") : NULL;
    char *text = NULL;
    size_t size = 0;

    if (file == NULL) {
        return NULL;
    }
    if (getdelim(&text, &size, '\0', file) < 0 || !feof(file)) {
        free(text);
        text = NULL;
    }
    fclose(file);
    return text;
}

/* Sets the group's attribute `awaits`, or with NULL removes it. */
static bool write_awaits(const struct setup *setup, const char *value)
{
    const struct config_group *group = setup->group;
    char *text = read_text(group->file);
    struct xml_span element;
    bool ok = false;

    if (text == NULL) {
        return false;
    }
    element = xml_edit_find(text, (struct xml_span){0, SIZE_MAX}, "group", "name", group->name);
    if (element.end != 0) {
        xml_edit_set(&text, element, "awaits", value);
        ok = save_file(group->file, text, strlen(text));
    }
    free(text);
    if (ok && setup->config->pool != NULL) {
        setup_print_note(setup, "%s has changed: copy it to the other controllers.", group->file);
    }
    return ok;
}

/* Returns true if batond runs, and has accepted the configuration. */
static bool reload_daemon(const struct setup *setup)
{
    struct args args = *setup->args;
    struct client *client;
    json_t *answer;
    bool ok, gone;

    args.socket = setup->config->control_socket;
    client = client_can_connect(args.socket) ? client_open(&args) : NULL;
    if (client == NULL) {
        return false;
    }
    client_send(client, client_new_request("POST /v1/reload", NULL));
    answer = client_receive(client, RELOAD_MS, &gone);
    ok = json_bool_at(answer, "ok");
    json_decref(answer);
    client_close(client);
    return ok;
}

int setup_begin_guarding(struct setup *setup)
{
    const struct config_group *group = setup->group;
    const char *result = setup->done == 0 ? "There is nothing left to do" : "All is done";

    if (group->awaits != NULL) {
        if (setup->which == POLICY_INIT && strcmp(group->awaits, "migrate") == 0) {
            return setup_print_summary(
                setup, BATON_DONE, "",
                "%s, but the data of %s is not on the share yet. Next: baton migrate %s", result,
                group->name, group->name);
        }
        if (!write_awaits(setup, NULL)) {
            return setup_print_summary(
                setup, BATON_NO, "refused",
                "%s can't be edited. Remove awaits=\"%s\" from the group %s, and run: baton reload",
                group->file, group->awaits, group->name);
        }
        if (setup->config->pool == NULL && reload_daemon(setup)) {
            return setup_print_summary(
                setup, BATON_DONE, "", "%s, and batond guards %s now. See: baton status %s", result,
                group->name, group->name);
        }
    }
    return setup_print_summary(
        setup, BATON_DONE, "",
        "%s. Now let batond guard %s: systemctl enable --now batond, or baton reload if it runs.",
        result, group->name);
}

void setup_end_guarding(const struct setup *setup)
{
    const struct config_group *group = setup->group;

    if (group->awaits != NULL || setup->which == POLICY_CLEAN) {
        return;
    }
    setup_print_note(
        setup,
        "Without its data on the share, %s must not fail over. %s awaits=\"%s\" to its <group> in "
        "%s.\nIf batond runs, restart it now: systemctl restart batond",
        group->name, write_awaits(setup, setup->name) ? "Baton has added" : "You must add",
        setup->name, group->file);
}

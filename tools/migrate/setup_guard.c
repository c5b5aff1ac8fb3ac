/* Hands a group to batond after its setup and checks it, and takes it back after an undo.
 *
 * batond leaves a group with the attribute `awaits` alone. That is a part of the configuration, and
 * not an observation, so that no outage of the share can end the guarding of a group. */
#include "setup.h"

#include "base/text.h"
#include "baton/cli/context.h"
#include "baton/cli/preflight_run.h"
#include "baton/cli/xml_edit.h"
#include "config/xml/xml.h"
#include "system/input/text_file.h"

#include <stdlib.h>
#include <string.h>

#define RELOAD_MS 120000
#define STATUS_MS 10000

/* Sets the group's attribute `awaits`, or with NULL removes it. */
static bool write_awaits(const struct setup *setup, const char *value)
{
    const struct config_group *group = setup->group;
    struct text_file_options options = {
        .max = XML_SIZE_MAX, .form = TEXT_FILE_VERBATIM, .as_owner = true};
    struct baton_error error;
    char *text = text_file_load(group->file, options, &error);
    struct xml_span element;
    bool ok = false;

    if (text == NULL) {
        setup_print_note(setup, "%s", error.text);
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

/* Has batond read the configuration again, if it runs. */
static void reload_daemon(const struct setup *setup)
{
    struct args args = *setup->args;
    struct client *client;
    bool gone;

    args.socket = setup->config->control_socket;
    client = client_can_connect(args.socket) ? client_open(&args) : NULL;
    if (client == NULL) {
        return;
    }
    client_send(client, client_new_request("POST /v1/reload", NULL));
    json_decref(client_receive(client, RELOAD_MS, &gone));
    client_close(client);
}

static bool has_step(const struct setup *setup, const char *name)
{
    for (int i = 0; i < setup->n_units; i++) {
        if (strcmp(setup->unit[i].step->name, name) == 0) {
            return true;
        }
    }
    return false;
}

/* Returns true if the group awaits `baton migrate`, and this command lacks some of its steps. */
static bool needs_migration(const struct setup *setup)
{
    const char *awaits = setup->group->awaits;
    int count;
    const struct policy_step *steps = policy_setup_steps(setup->policy, POLICY_MIGRATE, &count);

    if (awaits == NULL || strcmp(awaits, "migrate") != 0) {
        return false;
    }
    for (int i = 0; i < count; i++) {
        if (!has_step(setup, steps[i].name)) {
            return true;
        }
    }
    return count == 0;
}

/* Returns a malloc'd sentence that says whether batond guards the group, or how to let it. */
static char *describe_guarding(const struct setup *setup)
{
    const char *name = setup->group->name;
    json_t *status = client_fetch_status(setup->config->control_socket, STATUS_MS, NULL);
    const json_t *group = json_find_item(json_object_get(status, "groups"), "name", name);
    char *text;

    if (group == NULL || json_object_get(group, "awaits") != NULL) {
        text = text_format_alloc(
            "Now let batond guard %s: systemctl enable --now batond, or baton reload if it runs.",
            name);
    } else if (json_bool_at(group, "paused")) {
        text = text_format_alloc("Now let batond guard %s: baton resume %s", name, name);
    } else {
        text = text_format_alloc("batond guards %s now.", name);
    }
    json_decref(status);
    return text;
}

static void report_findings(struct setup *setup, const json_t *result)
{
    const json_t *group = json_array_get(json_object_get(result, "groups"), 0);
    json_t *check;
    size_t i;

    setup->findings = json_array();
    json_array_foreach(json_object_get(group, "checks"), i, check)
    {
        if (strcmp(json_text_at(check, "outcome"), "ok") != 0 && !preflight_is_advice(check)) {
            json_array_append(setup->findings, check);
            setup_print_finding(setup, check);
        }
    }
}

/* Runs the checks of `baton preflight`, and prints those that did not pass. */
static enum baton_err run_preflight(struct setup *setup, struct baton_error *error)
{
    struct context context;
    json_t *result = NULL;
    enum baton_err err;

    setup_close_world(setup); /* Only one event loop can receive signals. */
    setup_print_note(setup, "Running the preflight checks.");
    err = context_load(&context, setup->args->config, setup->group->name, error);
    if (err != BATON_OK) {
        goto out;
    }
    result = preflight_run(setup->args, &context);
    if (result == NULL) {
        err = baton_fail(error, BATON_REFUSED, "the checks were interrupted");
        goto out;
    }
    report_findings(setup, result);
    if (!json_bool_at(result, "ok")) {
        err =
            baton_fail(error, BATON_REFUSED, "a failover may fail until you correct its findings");
    }
out:
    json_decref(result);
    context_fini(&context);
    return err;
}

/* Checks the group, gives it to batond, and prints the summary. Returns the exit code. The checks
 * come first, because batond begins with the same trial of self-fencing, which would disturb them.
 */
static int hand_over_group(struct setup *setup)
{
    const char *name = setup->group->name;
    struct baton_error error = {0};
    enum baton_err err = run_preflight(setup, &error);
    char *guarding;
    int code;

    if (setup->group->awaits != NULL && setup->config->pool == NULL) {
        reload_daemon(setup);
    }
    guarding = describe_guarding(setup);
    if (err == BATON_OK) {
        code = setup_print_summary(
            setup, BATON_DONE, "",
            "%s, and preflight passes.\n%s\nNext, test a failover: baton drill %s --wait",
            setup->done == 0 ? "There is nothing left to do" : "All is done", guarding, name);
    } else {
        code = setup_print_summary(
            setup, BATON_NO, "preflight",
            "the steps are done, but preflight has not passed: %s.\n%s\n"
            "To check again: baton preflight %s",
            error.text, guarding, name);
    }
    free(guarding);
    return code;
}

int setup_begin_guarding(struct setup *setup)
{
    const struct config_group *group = setup->group;

    if (needs_migration(setup)) {
        return setup_print_summary(
            setup, BATON_DONE, "",
            "The steps are done, but the data of %s is not on the share yet. Next: baton migrate "
            "%s",
            group->name, group->name);
    }
    /* batond gets the group whatever the checks find, because nothing else starts the service after
     * a reboot. */
    if (group->awaits != NULL) {
        if (!write_awaits(setup, NULL)) {
            return setup_print_summary(
                setup, BATON_NO, "refused",
                "%s can't be edited. Remove awaits=\"%s\" from the group %s, and run: baton "
                "reload; baton preflight %s",
                group->file, group->awaits, group->name, group->name);
        }
    }
    return hand_over_group(setup);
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

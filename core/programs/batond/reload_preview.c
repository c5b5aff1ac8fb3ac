/* The dry run of a reload: the same checks, and then what the new files change in the simulator. It
 * runs in the child process of dry_run.c. */
#include "api/client.h"
#include "programs/batond/check.h"
#include "programs/batond/internal.h"

#include <string.h>
#include <unistd.h>

/* Returns the rows of the failure table that differ, as {"failure","before","after"}. */
static json_t *compare_failures(const json_t *before, const json_t *after)
{
    json_t *changes = json_array(), *row;
    size_t i;

    json_array_foreach(after, i, row)
    {
        json_t *old = json_array_get(before, i);
        int64_t change_ms = json_int_at(row, "outage_ms") - json_int_at(old, "outage_ms");

        if (old == NULL || strcmp(json_text_at(row, "brief"), json_text_at(old, "brief")) != 0 ||
            strcmp(json_text_at(row, "why"), json_text_at(old, "why")) != 0 ||
            (json_is_string(json_object_get(row, "serves")) && change_ms / 100 != 0)) {
            json_array_append_new(
                changes, json_pack(
                             "{s:s,s:O?,s:O}", "failure", json_text_at(row, "failure"), "before",
                             old, "after", row));
        }
    }
    return changes;
}

static bool has_same_addresses(const struct site *a, const struct site *b)
{
    bool is_same = site_count_floating_ips(a) == site_count_floating_ips(b);

    for (int i = 0; is_same && i < site_count_floating_ips(a); i++) {
        is_same = strcmp(site_get_floating_ip(a, i).ip, site_get_floating_ip(b, i).ip) == 0;
    }
    return is_same;
}

/* Returns the schema ReloadedGroup of openapi.json. Check `error`. */
static json_t *preview_group(
    struct daemon *daemon, struct daemon_config *config, const char *name, bool changed,
    struct dry_run dry_run, struct baton_error *error)
{
    int index = daemon_find_group(daemon, name);
    bool is_new = reload_find_group(daemon->config->config, name) == NULL;
    json_t *before = NULL, *after = NULL, *report = NULL, *changes;

    if (daemon_open_simulation(config, name, &dry_run.edited, error) == BATON_OK && !is_new) {
        daemon_open_simulation(
            index >= 0 ? daemon->group[index]->config : daemon->config, name, &dry_run.simulation,
            error);
    }
    if (error->code == BATON_OK && changed) {
        before = is_new ? NULL : dry_run_failures(dry_run.simulation, error);
        after = dry_run_failures(dry_run.edited, error);
    }
    if (error->code == BATON_OK && index >= 0 &&
        reload_keeps_nodes(
            reload_find_group(daemon->config->config, name),
            reload_find_group(config->config, name)) &&
        has_same_addresses(&dry_run.simulation->site, &dry_run.edited->site)) {
        dry_run.live = daemon->controller[index];
        report = dry_run_play(&dry_run, error);
    }
    changes = compare_failures(before, after);
    json_decref(before);
    json_decref(after);
    simulation_free(dry_run.simulation);
    simulation_free(dry_run.edited);
    return json_pack(
        "{s:s,s:s,s:o,s:o?}", "name", name, "change",
        is_new    ? "new"
        : changed ? "changed"
                  : "unchanged",
        "failures", changes, "dry_run", report);
}

json_t *reload_preview(
    struct daemon *daemon, const struct dry_run *dry_run, struct baton_error *error)
{
    char warnings[BATON_ERROR_TEXT_MAX * 4] = "";
    struct daemon_config *config = NULL;
    json_t *groups = json_array();

    if (reload_require_idle(daemon, error) != BATON_OK ||
        check_configuration(daemon->config->config->file, daemon->setup.node, "", error) !=
            BATON_OK ||
        daemon_config_load(&daemon->setup, &config, error) != BATON_OK ||
        reload_check_changes(daemon, config->config, error) != BATON_OK) {
        return NULL;
    }
    /* If no group has changed, a reload gives those that are not well another try. */
    for (int retries = 0; retries < 2 && json_array_size(groups) == 0; retries++) {
        for (int i = 0; i < config->config->n_groups && error->code == BATON_OK; i++) {
            const struct config_group *group = &config->config->group[i];
            int index = daemon_find_group(daemon, group->name);

            if (retries ? index >= 0 &&
                              !reload_is_group_well(controller_group(daemon->controller[index]))
                        : reload_changes_group(daemon, config, group, error)) {
                json_array_append_new(
                    groups, preview_group(daemon, config, group->name, !retries, *dry_run, error));
            }
        }
    }
    if (pread(STDERR_FILENO, warnings, sizeof warnings - 1, 0) < 0) {
        warnings[0] = '\0';
    }
    return error->code == BATON_OK
               ? json_pack("{s:o,s:o}", "groups", groups, "warnings", control_json_lines(warnings))
               : NULL;
}

/* The dry run of a reload: the same checks, and then what the new files change in the simulator. It
 * runs in the child process of dry_run.c. */
#include "api/client.h"
#include "base/text.h"
#include "programs/batond/check.h"
#include "programs/batond/internal.h"

#include <stdio.h>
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

__attribute__((format(printf, 2, 3))) static void add_part(json_t *parts, const char *format, ...)
{
    char line[GROUP_TEXT_MAX];

    TEXT_FORMAT_ARGUMENTS(line, sizeof line, format);
    text_repair_utf8(line);
    json_object_set_new(parts, line, json_true());
}

/* Returns an object whose keys describe the nodes of a group and the parts of its policy. */
static json_t *list_parts(struct simulation *simulation, struct baton_error *error)
{
    json_t *parts = json_object();
    const struct policy_table *table;
    const struct group_rules *rules;
    struct policy *policy;

    if (simulation == NULL || simulation_inspect_policy(simulation, &policy, error) != BATON_OK) {
        return parts;
    }
    table = policy_definition(policy);
    rules = &table->rules;
    for (int i = 0; i < simulation->site.n_nodes; i++) {
        const struct site_node *node = &simulation->site.node[i];

        add_part(parts, "node %s at %s", node->name, node->address);
    }
    for (int i = 0; i < rules->n_resources; i++) {
        add_part(parts, "%s %s", rules->resource[i].kind, rules->resource[i].name);
    }
    for (int i = 0; i < rules->n_probes; i++) {
        add_part(
            parts, "probe %s: every %g s, timeout %g s, fall %d, rise %d", rules->probe[i].name,
            (double)table->probe[i].every_ms / 1000, (double)table->probe[i].timeout_ms / 1000,
            rules->probe[i].fall, rules->probe[i].rise);
    }
    for (int i = 0; i < rules->n_remediations; i++) {
        add_part(
            parts, "remediation %s: at most %d in %g s", rules->remediation[i].action.name,
            rules->remediation[i].attempts_max, (double)rules->remediation[i].within_ms / 1000);
    }
    for (int i = 0; i < rules->n_transitions; i++) {
        add_part(
            parts, "%s → %s when %s", fsm_state_name(rules->transition[i].from),
            fsm_state_name(rules->transition[i].to), table->transition[i].condition);
    }
    for (int i = 0; i < rules->n_fences; i++) {
        add_part(parts, "fence %d: %s", i + 1, rules->fence[i].name);
    }
    policy_free(policy);
    return parts;
}

/* Returns the keys of `parts` that `others` lacks, as a list. */
static json_t *subtract_parts(json_t *parts, const json_t *others)
{
    json_t *rest = json_array(), *value;
    const char *part;

    json_object_foreach(parts, part, value)
    {
        if (json_object_get(others, part) == NULL) {
            json_array_append_new(rest, json_string(part));
        }
    }
    return rest;
}

/* Returns {"removed","added"}: the parts in which the edited group differs. */
static json_t *compare_parts(const struct dry_run *dry_run, struct baton_error *error)
{
    json_t *before = list_parts(dry_run->simulation, error);
    json_t *after = list_parts(dry_run->edited, error);
    json_t *difference = json_pack(
        "{s:o,s:o}", "removed", subtract_parts(before, after), "added",
        subtract_parts(after, before));

    json_decref(before);
    json_decref(after);
    return difference;
}

static bool has_same_addresses(const struct site *a, const struct site *b)
{
    bool is_same = site_count_floating_ips(a) == site_count_floating_ips(b);

    for (int i = 0; is_same && i < site_count_floating_ips(a); i++) {
        is_same = strcmp(site_get_floating_ip(a, i).ip, site_get_floating_ip(b, i).ip) == 0;
    }
    return is_same;
}

static const char *get_change_name(bool is_new, bool changed)
{
    if (is_new) {
        return "new";
    }
    return changed ? "changed" : "unchanged";
}

/* Returns the schema ReloadedGroup of openapi.json. Check `error`. */
static json_t *preview_group(
    struct daemon *daemon, struct daemon_config *config, const char *name, bool changed,
    struct dry_run dry_run, struct baton_error *error)
{
    int index = daemon_find_group(daemon, name);
    bool is_new = reload_find_group(daemon->config->config, name) == NULL;
    json_t *before = NULL, *after = NULL, *report = NULL, *parts = NULL, *changes;

    if (daemon_open_simulation(config, name, &dry_run.edited, error) == BATON_OK && !is_new) {
        (void)daemon_open_simulation(
            index >= 0 ? daemon->group[index]->config : daemon->config, name, &dry_run.simulation,
            error);
    }
    if (error->code == BATON_OK && changed) {
        parts = compare_parts(&dry_run, error);
        before = is_new ? NULL : dry_run_failures(dry_run.simulation, NULL, error);
        after = dry_run_failures(dry_run.edited, NULL, error);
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
        "{s:s,s:s,s:o*,s:o,s:o?}", "name", name, "change", get_change_name(is_new, changed),
        "parts", parts, "failures", changes, "dry_run", report);
}

json_t *reload_preview(
    struct daemon *daemon, const struct dry_run *dry_run, bool force, struct baton_error *error)
{
    char warnings[BATON_ERROR_TEXT_MAX * 4] = "";
    struct daemon_config *config = NULL;
    json_t *groups = json_array(), *inspection, *refusal;

    if (reload_require_idle(daemon, error) != BATON_OK ||
        check_configuration(
            daemon->config->config->file, daemon->setup.node, "", daemon->setup.candidate, error) !=
            BATON_OK ||
        daemon_config_load(&daemon->setup, &config, error) != BATON_OK) {
        return NULL;
    }
    inspection = reload_inspect(daemon, config, "", force);
    refusal = json_object_get(inspection, "refusal");
    daemon->machines = json_object_get(inspection, "machines");
    if (reload_check_changes(daemon, config->config, error) != BATON_OK) {
        return NULL;
    }
    /* If no group has changed, a reload gives those that are not well another try. That is no
     * change by a candidate. */
    int rounds = daemon->setup.candidate != NULL ? 1 : 2;

    for (int retries = 0; retries < rounds && json_array_size(groups) == 0; retries++) {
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
    return error->code == BATON_OK ? json_pack(
                                         "{s:o,s:o,s:O*}", "groups", groups, "warnings",
                                         status_json_lines(warnings), "refusal", refusal)
                                   : NULL;
}

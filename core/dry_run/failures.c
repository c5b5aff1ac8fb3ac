/* The table of common failures, for `baton policy check` and `baton reload --dry-run`. Each
 * function returns the events of one failure, or NULL if the group can't have it. */
#include "internal.h"

#include <string.h>

static void add_cut(json_t *events, const char *node, const char *other)
{
    json_array_append_new(events, json_string("cut"));
    json_array_append_new(events, json_string(node));
    json_array_append_new(events, json_string(other));
}

static json_t *kill_service(const struct site *site)
{
    return json_pack("[s,s]", "crash_service", site->node[0].name);
}

static json_t *hang_service(const struct site *site)
{
    return json_pack("[s,s]", "hang_service", site->node[0].name);
}

static json_t *kill_server(const struct site *site)
{
    return json_pack("[s,s]", "crash", site->node[0].name);
}

/* The active node is alone on its side of the split. */
static json_t *split_network(const struct site *site)
{
    const struct site_node *active = &site->node[0];
    bool has_daemon = site_find_controller(site) == 0;
    json_t *events = json_array();

    for (int place = 0; place < SIM_NODE; place++) {
        if (place == SIM_CONTROLLER ? !has_daemon : place != SIM_CONTROLLER2 || site->shared) {
            add_cut(events, active->name, sim_place_name[place]);
        }
    }
    for (int i = 1; i < site->n_nodes; i++) {
        add_cut(events, active->name, site->node[i].name);
    }
    return events;
}

static json_t *hang_share(const struct site *site)
{
    json_t *events = site->share != NULL ? json_array() : NULL;

    for (int i = 0; events != NULL && i < site->n_nodes; i++) {
        add_cut(events, site->node[i].name, sim_place_name[SIM_SHARE]);
    }
    return events;
}

static json_t *kill_standby(const struct site *site)
{
    return site->n_nodes > 1 ? json_pack("[s,s]", "crash", site->node[1].name) : NULL;
}

static json_t *kill_controller(const struct site *site)
{
    (void)site;
    return json_pack("[s]", "kill_daemon");
}

static const struct {
    const char *name;
    json_t *(*make_events)(const struct site *site);
    const char *if_impossible;
} failures[] = {
    {"service dies", kill_service, NULL},
    {"service hangs", hang_service, NULL},
    {"server dies", kill_server, NULL},
    {"network splits", split_network, NULL},
    {"share hangs", hang_share, "the group has no share"},
    {"standby dies", kill_standby, "the group has no standby"},
    {"controller dies", kill_controller, NULL},
};

static bool needs_service(json_t *(*make_events)(const struct site *))
{
    return make_events == kill_service || make_events == hang_service;
}

/* No policy can switch off the status checks, which notice a lost server. */
static bool needs_probe(json_t *(*make_events)(const struct site *))
{
    return make_events != kill_server && make_events != split_network &&
           make_events != kill_standby && make_events != kill_controller;
}

void dry_run_fill_row(json_t *row, json_t *report, json_t *story)
{
    json_object_update(row, json_object_get(report, "outcome"));
    json_object_set(row, "warning", json_object_get(report, "warning"));
    if (json_object_set(row, "why", json_object_get(report, "why")) == 0) {
        json_object_set(row, "scenario", json_object_get(report, "scenario"));
        json_object_set(row, "policy_error", json_object_get(report, "policy_error"));
    }
    json_array_extend(story, json_object_get(report, "story"));
    json_decref(report);
}

json_t *dry_run_failures(struct simulation *simulation, json_t *story, struct baton_error *error)
{
    struct dry_run dry_run = {.simulation = simulation, .seed = 1};
    json_t *rows = json_array();

    for (size_t i = 0; i < sizeof failures / sizeof failures[0]; i++) {
        json_t *events = failures[i].make_events(&simulation->site), *report = NULL;
        json_t *row = json_pack(
            "{s:s,s:o*,s:s*}", "failure", failures[i].name, "events", events, "brief",
            failures[i].if_impossible);
        struct baton_error problem = {0};

        json_array_append_new(rows, row);
        dry_run.events = events;
        report = events != NULL ? dry_run_play(&dry_run, &problem) : NULL;
        if (problem.code == BATON_INVALID && needs_service(failures[i].make_events)) {
            json_object_set_new(row, "brief", json_string("the group has no service"));
        } else if (problem.code != BATON_OK) {
            *error = problem;
            json_decref(rows);
            return NULL;
        }
        dry_run_fill_row(row, report, story);
    }
    return rows;
}

/* ---- Failures that an edit hides ---- */

struct edit {
    struct dry_run before, after;
    json_t *unnoticed;
    struct baton_error *error;
};

/* Takes over `events`. Returns false if they are NULL, or if the group can't have them. */
static bool play(
    struct dry_run *dry_run, json_t *events, bool *is_unnoticed, struct baton_error *error)
{
    struct baton_error problem = {0};
    json_t *report;

    dry_run->events = events;
    report = events != NULL ? dry_run_play(dry_run, &problem) : NULL;
    if (problem.code != BATON_OK && problem.code != BATON_INVALID) {
        *error = problem;
    }
    *is_unnoticed = json_bool_at(json_object_get(report, "outcome"), "unnoticed");
    json_decref(report);
    json_decref(events);
    return report != NULL;
}

/* Takes over the three JSON values. */
static void compare_failure(struct edit *edit, json_t *name, json_t *before, json_t *after)
{
    bool is_unnoticed, was_unnoticed;

    if (play(&edit->after, after, &is_unnoticed, edit->error) && is_unnoticed &&
        play(&edit->before, json_incref(before), &was_unnoticed, edit->error) && !was_unnoticed) {
        json_array_append(edit->unnoticed, name);
    }
    json_decref(before);
    json_decref(name);
}

static void compare_service(
    struct edit *edit, const char *name, const char *fault, const char *verb)
{
    compare_failure(
        edit, json_sprintf("service %s (%s)", verb, name),
        json_pack("[s,s,s]", fault, edit->before.simulation->site.node[0].name, name),
        json_pack("[s,s,s]", fault, edit->after.simulation->site.node[0].name, name));
}

/* Returns an object with the group's services, by their names in the simulator. The value is true
 * for a required service, which Baton does not stop when it is removed. */
static json_t *list_services(struct simulation *simulation, struct baton_error *error)
{
    json_t *services = json_object();
    const struct policy_table *table;
    struct policy *policy;

    if (simulation_inspect_policy(simulation, &policy, error) != BATON_OK) {
        return services;
    }
    table = policy_definition(policy);
    for (int i = 0; i < group_count_judged(&table->rules); i++) {
        const char *name = table->resource[i].sim_name;

        if (sim_is_service_resource(name) && strchr(name, ':') != NULL) {
            bool is_required = i >= table->rules.n_resources;

            json_object_set_new(services, strchr(name, ':') + 1, json_boolean(is_required));
        }
    }
    policy_free(policy);
    return services;
}

/* Compares each service alone. Returns false if that is not enough, because the edit keeps no
 * service, or may have given one another name. */
static bool compare_services(struct edit *edit)
{
    json_t *before = list_services(edit->before.simulation, edit->error), *is_required;
    json_t *after = list_services(edit->after.simulation, edit->error);
    const char *name;
    size_t kept = 0;
    bool adds, is_enough;

    json_object_foreach(before, name, is_required)
    {
        kept += json_object_get(after, name) != NULL;
    }
    adds = kept < json_object_size(after);
    is_enough = kept > 0 && (!adds || kept == json_object_size(before));
    json_object_foreach(before, name, is_required)
    {
        if (json_object_get(after, name) != NULL) {
            compare_service(edit, name, "hang_service", "hangs");
            compare_service(edit, name, "break_service", "answers with errors");
        } else if (is_enough && json_is_true(is_required)) {
            json_array_append_new(edit->unnoticed, json_sprintf("service dies (%s)", name));
        }
    }
    json_decref(before);
    json_decref(after);
    return is_enough;
}

json_t *dry_run_list_unnoticed(
    struct simulation *before, struct simulation *after, struct baton_error *error)
{
    struct edit edit = {
        {.simulation = before, .seed = 1}, {.simulation = after, .seed = 1}, json_array(), error};
    bool has_compared_services = compare_services(&edit);

    for (size_t i = 0; i < sizeof failures / sizeof failures[0]; i++) {
        json_t *(*make_events)(const struct site *) = failures[i].make_events;

        if (needs_probe(make_events) && !(needs_service(make_events) && has_compared_services)) {
            compare_failure(
                &edit, json_string(failures[i].name), make_events(&before->site),
                make_events(&after->site));
        }
    }
    return edit.unnoticed;
}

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

void dry_run_fill_row(json_t *row, json_t *report, json_t *story)
{
    json_object_update(row, json_object_get(report, "outcome"));
    json_object_set(row, "warning", json_object_get(report, "warning"));
    if (json_object_set(row, "why", json_object_get(report, "why")) == 0) {
        json_object_set(row, "scenario", json_object_get(report, "scenario"));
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
        bool needs_service =
            failures[i].make_events == kill_service || failures[i].make_events == hang_service;
        struct baton_error problem = {0};

        json_array_append_new(rows, row);
        dry_run.events = events;
        report = events != NULL ? dry_run_play(&dry_run, &problem) : NULL;
        if (problem.code == BATON_INVALID && needs_service) {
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

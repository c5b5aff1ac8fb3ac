/* Models the effect of a configuration edit on the resources of a node.
 *
 * After an edit, a request names its resource with the version of its commands: "service:db#2".
 * Such a request neither sees nor stops an instance that the commands of another version have
 * started. */
#include "internal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PROVEN_MS 15000 /* an added resource has worked once it has run for this long */

int edit_model_strip_version(char *action)
{
    char *suffix = strchr(action, '#'), *end;
    int version;

    if (suffix == NULL) {
        return 0;
    }
    version = (int)strtol(suffix + 1, &end, 10);
    memmove(suffix, end, strlen(end) + 1);
    return version;
}

bool edit_model_version_differs(const struct sim_resource *resource, int version)
{
    return !sim_is_resource_stopped(resource) && resource->version != SIM_ANY_VERSION &&
           resource->version != version;
}

void sim_mark_config_edited(struct sim *sim)
{
    sim->inside->edited = true;
    for (int node = 0; node < sim->n_nodes; node++) {
        for (int i = 0; i < sim->node[node].n_resources; i++) {
            struct sim_resource *resource = &sim->node[node].resource[i];

            resource->version =
                sim_is_resource_stopped(resource) ? SIM_ANY_VERSION : resource->version;
        }
    }
}

static void mark_resource(struct sim *sim, const char *name, bool optional, bool added)
{
    for (int node = 0; node < sim->n_nodes; node++) {
        struct sim_resource *resource = sim_node_ensure_resource(&sim->node[node], name);

        if (resource != NULL) {
            resource->optional = optional;
            resource->added = added;
        }
    }
}

void sim_reload_resources(struct sim *sim, const struct sim_declaration *declaration, int count)
{
    struct sim_inside *inside = sim->inside;
    bool kept[SIM_MOVES_MAX] = {false};
    int n_old = inside->n_declarations;

    for (int i = 0; i < count; i++) {
        char name[SIM_NAME_MAX];

        snprintf(name, sizeof name, "%s", declaration[i].name);
        edit_model_strip_version(name);
        for (int j = 0; j < inside->n_declarations; j++) {
            kept[j] = kept[j] || strcmp(inside->declaration[j].name, name) == 0;
        }
        if (!sim_is_resource_movable(sim, name) && inside->n_moves < SIM_MOVES_MAX) {
            memcpy(inside->moves[inside->n_moves++], name, sizeof name);
            sim_declare_resource(sim, name, declaration[i].port, declaration[i].exclusive);
        }
    }
    for (int j = 0; j < inside->n_declarations; j++) {
        if (!kept[j]) { /* the configuration edit has added or removed this resource */
            mark_resource(sim, inside->declaration[j].name, true, j >= n_old);
        }
    }
    sim_refresh_availability(sim);
}

void edit_model_note_stop(struct sim *sim, const struct sim_resource *resource)
{
    if (resource->added && resource->up && sim->now_ms - resource->up_since_ms >= PROVEN_MS) {
        mark_resource(sim, resource->name, false, true);
    }
}

bool edit_model_is_optional(const struct sim_node *node, const struct sim_resource *resource)
{
    bool has_other = false, runs_other = false;

    if (!resource->optional || resource->up) {
        return false;
    }
    for (const struct sim_resource *r = node->resource; r < node->resource + node->n_resources;
         r++) {
        if (r != resource && sim_is_essential_service(r)) {
            has_other = true;
            runs_other |= r->up;
        }
    }
    return runs_other || !has_other;
}

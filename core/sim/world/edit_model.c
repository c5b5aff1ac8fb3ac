/* What an edited configuration means for the things of a node.
 *
 * After an edit, a request names its thing with the version of its commands: "service:db#2". It
 * neither sees nor stops an instance that the commands of another version have started. */
#include "internal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

int edit_model_cut_version(char *words)
{
    char *mark = strchr(words, '#'), *end;
    int version;

    if (mark == NULL) {
        return 0;
    }
    version = (int)strtol(mark + 1, &end, 10);
    memmove(mark, end, strlen(end) + 1);
    return version;
}

bool edit_model_hides(const struct sim_thing *thing, int version)
{
    return !sim_is_stopped(thing) && thing->version != SIM_ANY_VERSION && thing->version != version;
}

void sim_edit_commands(struct sim *sim)
{
    sim->inside->edited = true;
    for (int node = 0; node < sim->n_nodes; node++) {
        for (int i = 0; i < sim->node[node].n_things; i++) {
            struct sim_thing *thing = &sim->node[node].thing[i];

            thing->version = sim_is_stopped(thing) ? SIM_ANY_VERSION : thing->version;
        }
    }
}

static void mark_optional(struct sim *sim, const char *name)
{
    for (int node = 0; node < sim->n_nodes; node++) {
        struct sim_thing *thing = sim_thing(&sim->node[node], name);

        if (thing != NULL) {
            thing->optional = true;
        }
    }
}

void sim_edit_resources(struct sim *sim, const struct sim_resource *resource, int count)
{
    struct sim_inside *inside = sim->inside;
    bool kept[SIM_MOVES_MAX] = {false};

    for (int i = 0; i < count; i++) {
        char name[SIM_NAME_MAX];

        snprintf(name, sizeof name, "%s", resource[i].thing);
        edit_model_cut_version(name);
        for (int j = 0; j < inside->n_resources; j++) {
            kept[j] = kept[j] || strcmp(inside->resource[j].thing, name) == 0;
        }
        if (!model_moves(sim, name) && inside->n_moves < SIM_MOVES_MAX) {
            memcpy(inside->moves[inside->n_moves++], name, sizeof name);
            sim_declare_resource(sim, name, resource[i].port, resource[i].exclusive);
        }
    }
    for (int j = 0; j < inside->n_resources; j++) {
        if (!kept[j]) { /* added or removed */
            mark_optional(sim, inside->resource[j].thing);
        }
    }
    sim_changed(sim);
}

bool edit_model_is_spare(const struct sim_node *node, const struct sim_thing *thing)
{
    for (int i = 0; thing->optional && !thing->up && i < node->n_things; i++) {
        if (node->thing[i].up && model_is_service(node->thing[i].name)) {
            return true;
        }
    }
    return false;
}

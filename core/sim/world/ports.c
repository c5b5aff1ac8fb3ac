/* Maps a node's ports to its services, so that one stopped service does not affect the others. */
#include "base/names.h"
#include "engine/known_ports.h"
#include "internal.h"

#include <stdio.h>
#include <string.h>

/* Writes a service's name for known_ports_list: "service:postfix@-.service" loses its suffix. */
static const char *format_list_name(const char *resource, char name[SIM_NAME_MAX])
{
    int length = sim_is_service_resource(resource) ? (int)strcspn(resource, "@.") : 0;

    snprintf(name, SIM_NAME_MAX, "%.*s", length, resource);
    return name;
}

static bool has_port(const struct sim_declaration *list, int count, const char *resource, int port)
{
    for (int i = 0; i < count; i++) {
        if (list[i].port == port && strcmp(list[i].name, resource) == 0) {
            return true;
        }
    }
    return false;
}

static bool is_known_port(const struct sim *sim, const char *resource, int port)
{
    const struct sim_inside *inside = sim->inside;
    char name[SIM_NAME_MAX];

    return has_port(inside->declaration, inside->n_declarations, resource, port) ||
           has_port(inside->required_port, inside->n_required_ports, resource, port) ||
           known_ports_find(format_list_name(resource, name), port) != NULL;
}

bool ports_has_port(const struct sim *sim, const char *resource)
{
    const struct sim_inside *inside = sim->inside;
    int declared = names_find(NAMES_OF(inside->declaration, inside->n_declarations), resource);
    char name[SIM_NAME_MAX];

    return (declared >= 0 && inside->declaration[declared].port != 0) ||
           known_ports_list(format_list_name(resource, name))[0] != '\0';
}

/* True if one of the node's services, or one that the policy acts on, is known to use the port. */
static bool is_port_used(const struct sim *sim, const struct sim_node *node, int port)
{
    char name[SIM_NAME_MAX];
    const char *resource;

    for (int i = 0; i < node->n_resources; i++) {
        if (is_known_port(sim, node->resource[i].name, port)) {
            return true;
        }
    }
    for (int i = 0; (resource = fault_targets_resource_name(sim, i, name)) != NULL; i++) {
        if (is_known_port(sim, resource, port)) {
            return true;
        }
    }
    return false;
}

/* True if a reload has added the service beside an older one. */
static bool is_addition(const struct sim_node *node, const struct sim_resource *resource)
{
    for (int i = 0; resource->added && i < node->n_resources; i++) {
        const struct sim_resource *other = &node->resource[i];

        if (sim_is_service_resource(other->name) && !other->added && !other->optional) {
            return true;
        }
    }
    return false;
}

/* True if the port depends on this service. The unnamed "service" stands for all services, and a
 * port without a known owner depends on every service but an addition. */
static bool serves_port(
    const struct sim *sim, const struct sim_node *node, const struct sim_resource *resource,
    int port)
{
    if (strcmp(resource->name, "service") == 0 || is_known_port(sim, resource->name, port)) {
        return true;
    }
    return !is_addition(node, resource) && !resource->dispensable && !is_port_used(sim, node, port);
}

bool ports_is_service_broken(const struct sim *sim, int node, int port, bool *slow)
{
    const struct sim_node *at = &sim->node[node];
    bool broken = at->disk_full;

    *slow = false;
    for (int i = 0; i < at->n_resources; i++) {
        const struct sim_resource *resource = &at->resource[i];

        if ((resource->slow || sim_has_errors(resource)) &&
            sim_is_service_resource(resource->name) && serves_port(sim, at, resource, port)) {
            *slow |= resource->slow;
            broken |= sim_has_errors(resource);
        }
    }
    return broken;
}

bool ports_has_broken_backend(const struct sim *sim, int node, int port)
{
    const struct sim_node *at = &sim->node[node];
    bool has_errors = false, is_behind = false;

    for (int i = 0; i < at->n_resources; i++) {
        const struct sim_resource *resource = &at->resource[i];

        if (sim_is_service_resource(resource->name) && serves_port(sim, at, resource, port)) {
            is_behind = has_errors && !sim_has_errors(resource);
            has_errors |= sim_has_errors(resource);
        }
    }
    return is_behind;
}

enum event_end ports_connect(const struct sim *sim, int node, int port, bool connect_only)
{
    const struct sim_node *at = &sim->node[node];
    enum event_end end = END_ANSWERED;

    for (int i = 0; i < at->n_resources; i++) {
        const struct sim_resource *resource = &at->resource[i];

        if (!sim_is_service_resource(resource->name) ||
            (resource->up && (!resource->hung || connect_only)) ||
            edit_model_is_optional(at, resource) || !serves_port(sim, at, resource, port)) {
            continue;
        }
        if (!resource->up) {
            return END_REFUSED;
        }
        end = END_NO_RESPONSE;
    }
    return end == END_ANSWERED && !connect_only ? sessions_connect(sim, node, port) : end;
}

const struct sim_resource *ports_find_listener(const struct sim *sim, int node, int port)
{
    const struct sim_node *at = &sim->node[node];

    for (int i = 0; i < at->n_resources; i++) {
        const struct sim_resource *resource = &at->resource[i];

        if (resource->up && sim_is_service_resource(resource->name) &&
            serves_port(sim, at, resource, port)) {
            return resource;
        }
    }
    return NULL;
}

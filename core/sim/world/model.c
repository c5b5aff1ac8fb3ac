/* The basic model of the simulator: hosts, network links, nodes and their resources. */
#include "internal.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

/* ---- Places ------------------------------------------------------------------------------ */

const char *const sim_place_name[SIM_NODE] = {
    "controller", "controller2", "client", "gateway", "share", "store",
};

const char *sim_host_name(const struct sim *sim, int place)
{
    if (place >= SIM_NODE && place < SIM_NODE + sim->n_nodes) {
        return sim->node[place - SIM_NODE].name;
    }
    return place >= 0 && place < SIM_NODE ? sim_place_name[place] : "nowhere";
}

int model_resolve_host(const struct sim *sim, int place)
{
    return place == SIM_CONTROLLER && sim->home != GROUP_NOBODY ? SIM_NODE + sim->home : place;
}

uint64_t sim_random(uint64_t *state)
{
    uint64_t z = (*state += 0x9e3779b97f4a7c15u);

    z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9u;
    z = (z ^ (z >> 27)) * 0x94d049bb133111ebu;
    return z ^ (z >> 31);
}

static bool is_link_cut(const struct sim_link *link)
{
    return link->cut || link->loss >= 1;
}

static bool is_packet_lost(struct sim *sim, const struct sim_link *link)
{
    return link->loss > 0 &&
           (double)(sim_random(&sim->inside->loss_state) >> 11) * 0x1p-53 < link->loss;
}

bool model_send_datagram(struct sim *sim, int from, int to, int64_t *delay_ms)
{
    const struct sim_link *link = &sim->link[from][to];

    if (from == to) {
        return true;
    }
    *delay_ms += link->delay_ms;
    return !is_link_cut(link) && !is_packet_lost(sim, link);
}

/* A lost packet is resent after 1 s, then 2 s, 4 s and so on (RFC 6298). */
bool model_send_reliably(struct sim *sim, int from, int to, int64_t *delay_ms)
{
    const struct sim_link *link = &sim->link[from][to];
    int64_t again_ms = 1000;

    if (from == to) {
        return true;
    }
    if (is_link_cut(link)) {
        return false;
    }
    *delay_ms += link->delay_ms;
    while (again_ms < 1000000 && is_packet_lost(sim, link)) {
        *delay_ms += again_ms;
        again_ms *= 2;
    }
    return true;
}

bool model_is_link_up(const struct sim *sim, int a, int b)
{
    return a == b || (!is_link_cut(&sim->link[a][b]) && !is_link_cut(&sim->link[b][a]));
}

/* ---- Nodes and resources ---- */

struct sim_node *sim_add_node(struct sim *sim, const char *name, const char *address)
{
    struct sim_node *node = &sim->node[sim->n_nodes];

    assert(sim->n_nodes < SIM_NODES_MAX);
    sim->n_nodes++;
    snprintf(node->name, sizeof node->name, "%s", name);
    snprintf(node->address, sizeof node->address, "%s", address);
    node->on = true;
    return node;
}

void sim_add_address(struct sim *sim, const char *ip, bool apart)
{
    struct sim_address *address = &sim->address[sim->n_addresses++];
    int len = (int)strcspn(ip, "/");

    assert(sim->n_addresses <= SITE_ADDRESSES_MAX);
    snprintf(address->ip, sizeof address->ip, "%.*s", len, ip);
    snprintf(
        address->resource, sizeof address->resource, "address%s%.*s", apart ? ":" : "",
        apart ? len : 0, ip);
}

int model_find_address(const struct sim *sim, const char *ip, size_t len)
{
    for (int i = 0; i < sim->n_addresses; i++) {
        if (strncmp(sim->address[i].ip, ip, len) == 0 && sim->address[i].ip[len] == '\0') {
            return i;
        }
    }
    return -1;
}

bool sim_is_address_resource(const char *resource)
{
    return resource[0] == 'a' && strncmp(resource, "address", 7) == 0 &&
           (resource[7] == '\0' || resource[7] == ':');
}

bool sim_is_service_resource(const char *resource)
{
    return resource[0] == 's' && strncmp(resource, "service", 7) == 0 &&
           (resource[7] == '\0' || resource[7] == ':');
}

bool model_resource_matches(const char *name, const char *resource)
{
    return strcmp(name, resource) == 0 ||
           (strcmp(name, "service") == 0 && sim_is_service_resource(resource)) ||
           (strcmp(name, "address") == 0 && sim_is_address_resource(resource));
}

bool model_is_host_unresponsive(const struct sim *sim, int place)
{
    return place >= SIM_NODE &&
           (!sim->node[place - SIM_NODE].on || sim->node[place - SIM_NODE].hung);
}

static struct sim_resource *find_resource(struct sim_node *node, const char *name)
{
    int i = names_find(NAMES_OF(node->resource, node->n_resources), name);

    return i >= 0 ? &node->resource[i] : NULL;
}

struct sim_resource *sim_node_ensure_resource(struct sim_node *node, const char *name)
{
    struct sim_resource *resource = find_resource(node, name);

    if (resource == NULL && node->n_resources < SIM_RESOURCES_MAX) {
        resource = &node->resource[node->n_resources++];
        memset(resource, 0, sizeof *resource);
        snprintf(resource->name, sizeof resource->name, "%s", name);
    }
    return resource;
}

bool sim_is_resource_movable(const struct sim *sim, const char *resource)
{
    if (sim->n_addresses > 0 && sim_is_address_resource(resource)) {
        return true;
    }
    for (int i = 0; i < sim->inside->n_moves; i++) {
        if (model_resource_matches(sim->inside->moves[i], resource)) {
            return true;
        }
    }
    return false;
}

void sim_declare_resource(struct sim *sim, const char *resource, int port, bool exclusive)
{
    struct sim_inside *inside = sim->inside;

    if (inside->n_declarations < SIM_MOVES_MAX) {
        struct sim_declaration *declaration = &inside->declaration[inside->n_declarations++];

        snprintf(declaration->name, sizeof declaration->name, "%s", resource);
        declaration->port = port;
        declaration->exclusive = exclusive;
        sim->has_replica = sim->has_replica || (sim->n_nodes == 2 && replica_is_disk(resource));
    }
}

bool model_is_resource_exclusive(const struct sim *sim, const char *resource)
{
    int i = names_find(NAMES_OF(sim->inside->declaration, sim->inside->n_declarations), resource);

    return i < 0 || sim->inside->declaration[i].exclusive;
}

struct sim_resource *model_ensure_resource(struct sim *sim, int node, const char *name)
{
    struct sim_node *at = &sim->node[node];
    struct sim_resource *resource = find_resource(at, name), *nameless;

    if (resource != NULL) {
        return resource;
    }
    /* The first named service replaces the node's placeholder resource "service". */
    nameless = sim_is_service_resource(name) ? find_resource(at, "service") : NULL;
    if (nameless != NULL) {
        snprintf(nameless->name, sizeof nameless->name, "%s", name);
        return nameless;
    }
    resource = sim_node_ensure_resource(at, name);
    if (resource != NULL) {
        /* A new resource is up if it runs on every node, or if this node serves since the start. */
        resource->up = at->on && (sim->inside->starts[node] || !sim_is_resource_movable(sim, name));
    }
    return resource;
}

void sim_add_movable_resource(struct sim *sim, const char *resource)
{
    struct sim_inside *inside = sim->inside;

    if (!sim_is_resource_movable(sim, resource) && inside->n_moves < SIM_MOVES_MAX) {
        snprintf(inside->moves[inside->n_moves++], SIM_NAME_MAX, "%s", resource);
    }
    for (int i = 0; i < sim->n_nodes; i++) {
        struct sim_resource *created = sim_node_ensure_resource(&sim->node[i], resource);

        if (created != NULL) {
            created->up = inside->starts[i];
        }
    }
    availability_refresh(sim, SERVE_BY_START);
}

void sim_mark_optional(struct sim *sim, const char *resource)
{
    for (int i = 0; i < sim->n_nodes; i++) {
        struct sim_resource *found = find_resource(&sim->node[i], resource);

        if (found != nullptr) {
            found->dispensable = true;
        }
    }
}

bool sim_is_essential_service(const struct sim_resource *resource)
{
    return sim_is_service_resource(resource->name) && !resource->dispensable;
}

void sim_set_initially_active(struct sim *sim, int node)
{
    struct sim_node *at;

    assert(node >= 0);
    assert(node < sim->n_nodes);
    at = &sim->node[node];
    sim->inside->starts[node] = true;
    at->has_permit = true;
    for (int i = 0; i < sim->n_nodes; i++) {
        sim->inside->several = sim->inside->several || (i != node && sim->inside->starts[i]);
    }
    for (int i = 0; i < at->n_resources; i++) {
        at->resource[i].up =
            at->resource[i].up || sim_is_resource_movable(sim, at->resource[i].name);
    }
    availability_refresh(sim, SERVE_BY_START);
}

void model_set_resource_state(struct sim *sim, int node, struct sim_resource *resource, bool up)
{
    bool changed = resource->up != up, closes_connections = resource->hung || (changed && !up);

    if (!up) {
        edit_model_note_stop(sim, resource);
    }
    resource->up = up;
    resource->hung = up && resource->jammed;
    resource->missed_backend = up && resource->lacks_backend;
    resource->warm_ms = up && resource->warm_up_ms > 0 ? sim->now_ms + resource->warm_up_ms : 0;
    resource->crashed = false;
    resource->job = SIM_JOB_NONE;
    resource->ending = SIM_ENDING_NONE;
    if (!up) {
        resource->invocation++;
        resource->orphaned = resource->outside = resource->status_hangs = false;
        resource->restarted_ms = 0;
        resource->manual = SIM_MANUAL_NONE;
        resource->version = sim->inside->edited ? SIM_ANY_VERSION : 0;
    }
    for (int i = 0; up && changed && i < sim->n_addresses; i++) {
        struct sim_address *address = &sim->address[i];

        if (strcmp(address->resource, resource->name) == 0) {
            address->missed = address->will_miss;
            address->will_miss = false;
        }
    }
    if (up) {
        resource->up_since_ms = sim->now_ms;
    }
    if (changed) {
        sim_emit_trace(
            sim, &(struct sim_trace){
                     .kind = SIM_TRACE_CHANGE, .node = node, .resource = resource->name, .up = up});
    }
    if (changed && !up) {
        events_wake_requests(sim, node);
    }
    if (closes_connections && sim->node[node].on && sim_is_service_resource(resource->name)) {
        sim_request_close_connections(sim, node);
    }
}

void model_end_resource(
    struct sim *sim, int node, struct sim_resource *resource, enum sim_ending ending)
{
    bool stops_empty_unit = resource->ending == SIM_ENDING_UNNOTICED && ending == SIM_ENDING_STOP;
    /* Only systemd remembers a crash beyond a later stop. */
    bool erases_crash = resource->script != SIM_SCRIPT_UNIT && ending == SIM_ENDING_STOP;
    bool had_ended = sim_is_resource_stopped(resource) || resource->outside;
    int invocation = resource->invocation;

    if (had_ended && !stops_empty_unit && !erases_crash) {
        ending = resource->ending;
    }
    model_set_resource_state(sim, node, resource, false);
    resource->ending = ending;
    if (ending == SIM_ENDING_UNNOTICED) {
        resource->invocation = invocation;
    }
}

void model_reload_units(struct sim_node *node)
{
    node->reloads++;
    node->reloaded = true;
}

/* Discards the commands that are running or waiting on a node that loses power. */
static void discard_node_commands(struct sim *sim, int node)
{
    for (int i = 0; i < sim->queue->n_events; i++) {
        struct event *event = &sim->queue->event[i];

        if (event->phase != PHASE_FREE && event->parked && event->node == node) {
            queue_free_event(sim, event);
        } else if (
            event->phase == PHASE_EXECUTE && event->node_deadline_ms != 0 && event->node == node) {
            event->lost = true; /* the command's connection dies with the machine */
        }
    }
}

void model_power_off_node(struct sim *sim, int node)
{
    struct sim_node *at = &sim->node[node];

    at->on = at->hung = false;
    at->dirty = at->excused = at->shuts_down = at->stopped_at_shutdown = at->reboots = false;
    at->arp_reply_lost = at->has_permit = false;
    at->role = SIM_ROLE_NONE;
    at->packages_locked = at->reloaded = false;
    at->newest_operation_ms = at->upgrade_ms = at->resumes_ms = 0;
    at->watcher.stopping = false;
    watcher_disarm(&at->watcher);
    sim->inside->starts[node] = false;
    for (int i = 0; i < at->n_resources; i++) {
        model_set_resource_state(sim, node, &at->resource[i], false);
    }
    discard_node_commands(sim, node);
    for (int i = 0; i < SIM_INSTANCES; i++) {
        struct sim_instance *instance = &sim->instance[i];

        /* A daemon on the powered-off node is dead, and no longer counts as hung. */
        if (sim_daemon_host(instance) == SIM_NODE + node) {
            instance->hung = false;
        }
    }
}

void model_boot_node(struct sim *sim, int node)
{
    struct sim_node *at = &sim->node[node];

    at->on = true;
    at->hung = at->reboots = false;
    at->boots++;
    at->unmounted = sim->mounts_share && !sim_reaches_share(sim, node);
    at->lacks_files = at->system != SIM_WINDOWS;
    for (int i = 0; i < at->n_resources; i++) {
        struct sim_resource *resource = &at->resource[i];

        model_set_resource_state(
            sim, node, resource,
            !sim_is_resource_movable(sim, resource->name) && !resource->keeps_down &&
                !resource->uninstalled);
    }
}

void model_replace_machine(struct sim *sim, int node)
{
    struct sim_node *at = &sim->node[node];

    if (!at->old.exists) {
        at->old.exists = true;
        at->old.serves = sim_is_node_serving(sim, node);
        at->old.fencing_token = at->fencing_token;
        for (int i = 0; i < at->n_resources; i++) {
            at->resource[i].was_up = at->resource[i].up && !at->hung;
        }
    }
    memset(&at->fencing_token, 0, sizeof at->fencing_token);
    model_power_off_node(sim, node);
    model_boot_node(sim, node);
}

void model_restore_machine(struct sim *sim, int node)
{
    struct sim_node *at = &sim->node[node];

    model_power_off_node(sim, node);
    model_boot_node(sim, node);
    for (int i = 0; i < at->n_resources; i++) {
        if (at->resource[i].was_up) {
            at->resource[i].was_up = false;
            model_set_resource_state(sim, node, &at->resource[i], true);
            at->resource[i].manual = SIM_MANUAL_UNSEEN;
        }
    }
    at->fencing_token = at->old.fencing_token;
    memset(&at->old, 0, sizeof at->old);
}

bool sim_reaches_share(const struct sim *sim, int node)
{
    const struct sim_node *at = &sim->node[node];

    return at->share != SIM_SHARE_GONE && !at->share_cut &&
           model_is_link_up(sim, SIM_NODE + node, SIM_SHARE);
}

bool model_is_share_usable(const struct sim *sim, int node)
{
    const struct sim_node *at = &sim->node[node];

    for (int i = 0; i < at->n_resources; i++) {
        if (strcmp(at->resource[i].name, "share") == 0 && !at->resource[i].up) {
            return false;
        }
    }
    return (at->share == SIM_SHARE_OK || at->share == SIM_SHARE_OTHER) && !at->unmounted &&
           sim_reaches_share(sim, node);
}

int64_t model_wall_ms(const struct sim *sim, int node)
{
    int64_t ahead_ms = sim->clock_ms, at_ms = sim->clock_at_ms;
    double drift_ppm = sim->drift_ppm;

    node = node == GROUP_NOBODY ? sim->home : node;
    if (node != GROUP_NOBODY) {
        ahead_ms = sim->node[node].clock_ms;
        at_ms = sim->node[node].clock_at_ms;
        drift_ppm = sim->node[node].drift_ppm;
    }
    return sim->wall_ms + sim->now_ms + ahead_ms +
           (int64_t)((double)(sim->now_ms - at_ms) * drift_ppm / 1e6);
}

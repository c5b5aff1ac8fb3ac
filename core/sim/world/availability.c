/* Determines which nodes serve, and accumulates the durations of outages and split brains. */
#include "internal.h"
#include "sim/world/ability.h"

#include <string.h>

/* True if the node has all resources up that serving requires, even if the node hangs. */
static bool has_required_resources(const struct sim *sim, int node)
{
    const struct sim_node *at = &sim->node[node];
    bool services = false, address = false, others = false, other_up = false;

    if (!at->on || at->share_cut) {
        return false;
    }
    for (int i = 0; i < at->n_resources; i++) {
        const struct sim_resource *resource = &at->resource[i];

        if (sim_is_essential_service(resource)) {
            if (!resource->up && !edit_model_is_optional(at, resource)) {
                return false;
            }
            services = true;
        } else if (sim_is_address_resource(resource->name)) {
            address = address || resource->up;
        }
        if (!sim_is_service_resource(resource->name) &&
            sim_is_resource_movable(sim, resource->name)) {
            others = true;
            other_up = other_up || resource->up;
        }
    }
    if (sim->n_addresses > 0) {
        return address;
    }
    return others ? other_up : services || address;
}

bool sim_is_node_serving(const struct sim *sim, int node)
{
    return !sim->node[node].hung && has_required_resources(sim, node);
}

bool sim_runs_service(const struct sim *sim, int node)
{
    const struct sim_node *at = &sim->node[node];

    for (int i = 0; i < at->n_resources; i++) {
        const char *name = at->resource[i].name;

        if (at->resource[i].up && sim_is_service_resource(name) &&
            sim_is_resource_movable(sim, name)) {
            return true;
        }
    }
    return false;
}

bool sim_has_hung_service(const struct sim *sim, int node)
{
    for (int i = 0; i < sim->node[node].n_resources; i++) {
        const struct sim_resource *resource = &sim->node[node].resource[i];

        if (resource->up && resource->hung && !resource->dispensable) {
            return true;
        }
    }
    return false;
}

int availability_count_replaced(const struct sim *sim)
{
    int count = 0;

    for (int i = 0; i < sim->n_nodes; i++) {
        count += sim->node[i].old.serves;
    }
    return count;
}

int availability_address_holder(const struct sim *sim, const struct sim_address *address)
{
    int64_t last_ms = -1;
    int found = GROUP_NOBODY;

    for (int i = 0; i < sim->n_nodes; i++) {
        const struct sim_node *node = &sim->node[i];

        for (int j = 0; node->on && j < node->n_resources; j++) {
            const struct sim_resource *resource = &node->resource[j];

            if (resource->up && resource->up_since_ms > last_ms &&
                strcmp(resource->name, address->resource) == 0) {
                last_ms = resource->up_since_ms;
                found = i;
            }
        }
    }
    return found;
}

int availability_route_address(const struct sim *sim, const struct sim_address *address)
{
    return address->stolen || address->missed ? GROUP_NOBODY
                                              : availability_address_holder(sim, address);
}

/* True if the latency and loss rate of the client's link to the node are acceptable. */
static bool is_client_link_usable(const struct sim *sim, int node)
{
    const struct sim_link *outbound = &sim->link[SIM_CLIENT][SIM_NODE + node];
    const struct sim_link *inbound = &sim->link[SIM_NODE + node][SIM_CLIENT];

    return outbound->delay_ms + inbound->delay_ms <= SIM_CLIENT_TIMEOUT_MS &&
           outbound->loss <= SIM_CLIENT_LOSS_MAX && inbound->loss <= SIM_CLIENT_LOSS_MAX;
}

static bool can_answer_client(const struct sim *sim, int node)
{
    const struct sim_node *at = &sim->node[node];

    for (int i = 0; i < at->n_resources; i++) {
        if (sim_is_essential_service(&at->resource[i]) &&
            (at->resource[i].hung || sim_has_errors(&at->resource[i]) ||
             replica_is_suspended(sim, &at->resource[i]))) {
            return false;
        }
    }
    if (sim->needs_share && (at->unmounted || !sim_reaches_share(sim, node))) {
        return false;
    }
    return !at->disk_hangs && !at->disk_full && !at->lacks_carrier && !at->is_firewalled &&
           !at->lacks_resolver && !at->lacks_tables && sim_is_node_serving(sim, node) &&
           model_is_link_up(sim, SIM_CLIENT, SIM_NODE + node) && is_client_link_usable(sim, node);
}

/* Returns the node that answers clients at the first floating address, or GROUP_NOBODY. */
static int find_answering_node(const struct sim *sim)
{
    for (int i = 0; sim->sessions.are_wanted && i < sim->n_nodes; i++) {
        bool has_clients =
            sim->n_addresses == 0 || availability_route_address(sim, &sim->address[0]) == i;

        if (has_clients && can_answer_client(sim, i)) {
            return i;
        }
    }
    return GROUP_NOBODY;
}

static bool is_client_served(const struct sim *sim)
{
    if (availability_count_replaced(sim) > 0) {
        return true;
    }
    for (int i = 0; i < sim->n_addresses; i++) {
        int node = availability_route_address(sim, &sim->address[i]);

        if (node == GROUP_NOBODY || !can_answer_client(sim, node)) {
            return false;
        }
    }
    if (sim->n_addresses > 0) {
        return true;
    }
    for (int i = 0; i < sim->n_nodes; i++) {
        if (can_answer_client(sim, i)) {
            return true;
        }
    }
    return false;
}

void sim_update_counters(struct sim *sim)
{
    int64_t passed_ms = sim->now_ms - sim->count.since_ms;
    int64_t unserved_ms = sim->now_ms - sim->count.unserved_ms;

    sim->count.since_ms = sim->now_ms;
    for (int i = 0; i < sim->n_nodes; i++) {
        if (sim->inside->observable[i] && !sim_current_daemon(sim)->killed) {
            sim->inside->observable_ms[i] += passed_ms;
        }
    }
    if (sim->count.running > 1) {
        sim->count.split_brain_ms += passed_ms;
        sim->count.split_brain_blamed_ms += sim->inside->split_brain_blamed ? passed_ms : 0;
    }
    if (!sim->count.client) {
        sim->count.outage_ms += passed_ms;
        if (unserved_ms > sim->count.outage_longest_ms) {
            sim->count.outage_longest_ms = unserved_ms;
        }
    }
}

void sim_reset_outage_counters(struct sim *sim)
{
    sim_update_counters(sim);
    sim->count.outage_ms = sim->count.outage_longest_ms = 0;
    sim->count.unserved_ms = sim->now_ms;
}

/* ---- Attributing a split brain to its cause ---- */

int64_t availability_unnoticed_ms(const struct sim *sim, int node)
{
    const struct sim_inside *inside = sim->inside;
    int64_t ago_ms = -1;

    if (inside->cause[node] == SERVE_BY_MANUAL_START) {
        ago_ms = (sim_current_daemon(sim)->hung ? sim_current_daemon(sim)->away_ms : sim->now_ms) -
                 inside->cause_ms[node];
        ago_ms = ago_ms > 0 ? ago_ms : 0;
    } else if (inside->cause[node] == SERVE_BY_START && inside->several) {
        ago_ms = inside->observable_ms[node];
    }
    return ago_ms <= SIM_NOTICE_MS ? ago_ms : -1;
}

void availability_extend_grace(struct sim *sim, const struct sim_instance *instance)
{
    struct sim_inside *inside = sim->inside;

    for (int i = 0; i < sim->n_nodes; i++) {
        if (sim_current_daemon(sim) != instance) {
            continue;
        }
        if (inside->cause_ms[i] < instance->away_ms) {
            inside->cause_ms[i] += sim->now_ms - instance->away_ms;
        } else {
            inside->cause_ms[i] = sim->now_ms;
        }
    }
}

/* True if a person has started all that runs on the node, where no status check can get. */
static bool is_hidden_start(const struct sim *sim, int node)
{
    for (int i = 0; i < sim->node[node].n_resources; i++) {
        const struct sim_resource *r = &sim->node[node].resource[i];

        if (r->up && sim_is_resource_movable(sim, r->name) && r->manual != SIM_MANUAL_UNSEEN) {
            return false;
        }
    }
    return !ability_assess(sim, node).is_reachable;
}

/* True if Baton is to blame when a node begins to serve for the reason `late` while the node
 * `early` already serves. Baton is not to blame if `early` was started by a person, or served at
 * the start, too recently for the daemon to notice. */
static bool is_baton_to_blame(const struct sim *sim, enum serve_cause late, int early)
{
    if (!sim->inside->had_resources[early] || sim->node[early].arp_reply_lost) {
        return false;
    }
    if (late == SERVE_BY_COMMAND) {
        return availability_unnoticed_ms(sim, early) < 0 && !is_hidden_start(sim, early);
    }
    /* Baton is also to blame if a fault revives a resource that Baton has failed to stop. */
    return late == SERVE_BY_FAULT && sim->inside->cause[early] == SERVE_BY_COMMAND;
}

/* Records why each node began to serve, and who is to blame for a split brain with each other node.
 * The blame stays fixed for as long as both nodes keep their resources. */
static void record_causes(struct sim *sim, enum serve_cause cause)
{
    struct sim_inside *inside = sim->inside;

    for (int i = 0; i < sim->n_nodes; i++) {
        bool has = has_required_resources(sim, i);

        if (has && !inside->had_resources[i]) {
            for (int j = 0; j < sim->n_nodes; j++) {
                inside->blamed[i][j] = inside->blamed[j][i] = is_baton_to_blame(sim, cause, j);
            }
            inside->blamed[i][i] =
                cause == SERVE_BY_COMMAND && availability_count_replaced(sim) > 0;
            inside->cause[i] = cause;
            inside->cause_ms[i] = sim->now_ms;
        }
        inside->had_resources[i] = has;
    }
}

/* Decides whether Baton is to blame for the current split brain, from the nodes that serve now. */
static void update_blame(struct sim *sim)
{
    struct sim_inside *inside = sim->inside;

    inside->split_brain_blamed = false;
    for (int i = 0; i < sim->n_nodes; i++) {
        if (inside->blamed[i][i] && sim_is_node_serving(sim, i) &&
            availability_count_replaced(sim) > 0) {
            inside->split_brain_blamed = true; /* the node's replaced machine serves too */
        }
        for (int j = 0; j < i; j++) {
            if (inside->blamed[i][j] && sim_is_node_serving(sim, i) &&
                sim_is_node_serving(sim, j)) {
                inside->split_brain_blamed = true;
            }
        }
    }
}

static void update_reachability(struct sim *sim)
{
    for (int i = 0; i < sim->n_nodes; i++) {
        const struct sim_instance *instance = sim_current_daemon(sim);

        sim->inside->observable[i] = !instance->hung &&
                                     !model_is_host_unresponsive(sim, SIM_NODE + i) &&
                                     model_is_link_up(sim, sim_daemon_host(instance), SIM_NODE + i);
    }
}

void availability_refresh(struct sim *sim, enum serve_cause cause)
{
    struct sim_inside *inside = sim->inside;
    bool client, changed;
    int running = availability_count_replaced(sim);

    needs_update(sim);
    replica_update_connections(sim);
    sessions_update(sim, find_answering_node(sim));
    client = is_client_served(sim);
    sim_update_counters(sim);
    lifecycle_update(sim);
    record_causes(sim, cause);
    changed = client != sim->count.client;
    for (int i = 0; i < sim->n_nodes; i++) {
        bool serves = sim_is_node_serving(sim, i);

        running += serves;
        changed = changed || serves != inside->running_known[i];
        inside->running_known[i] = serves;
    }
    if (running > 1) {
        update_blame(sim);
    } else {
        inside->split_brain_blamed = false;
    }
    if (inside->split_brain_blamed && sim->count.split_brain_first_ms < 0) {
        sim->count.split_brain_first_ms = sim->now_ms;
    }
    update_reachability(sim);
    if (!client && sim->count.client) {
        sim->count.unserved_ms = sim->now_ms;
    }
    sim->count.running = running;
    sim->count.client = client;
    if (changed) {
        sim_emit_trace(sim, &(struct sim_trace){.kind = SIM_TRACE_SERVED, .node = GROUP_NOBODY});
    }
}

void sim_refresh_availability(struct sim *sim)
{
    availability_refresh(sim, SERVE_BY_START);
}

/* Builds the simulated world of a run from the configuration, the scenario and the policy. */
#include "base/memory.h"
#include "internal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Copies the group's configuration, and overrides its settings with those of the scenario. */
static void override_settings(struct run *run)
{
    const struct scenario *scenario = run->scenario;
    int n = run->setup.site->n_params, at;

    run->site = *run->setup.site;
    if (scenario->n_sets == 0) {
        return;
    }
    run->param = memory_calloc((size_t)n + (size_t)scenario->n_sets, sizeof run->param[0]);
    for (int i = 0; i < n; i++) {
        run->param[i] = run->setup.site->param[i];
    }
    for (int i = 0; i < scenario->n_sets; i++) {
        for (at = 0; at < n && strcmp(run->param[at].name, scenario->set_name[i]) != 0; at++) {
        }
        run->param[at] = (struct world_pair){scenario->set_name[i], scenario->set_value[i]};
        n = at == n ? n + 1 : n;
    }
    run->site.param = run->param;
    run->site.n_params = n;
}

/* Returns the configured login port, or 0. The default ssh and WinRM ports are always open. */
static int get_login_port(const struct site *site)
{
    int at = names_find(NAMES_OF(site->param, site->n_params), "winrm_port");
    long winrm = at >= 0 ? strtol(site->param[at].value, NULL, 10) : 0;

    return winrm > 0 && winrm < 65536 ? (int)winrm : site->node[0].login_port;
}

static void create_world(struct run *run)
{
    const struct site *site = &run->site;
    int node_port = get_login_port(site);
    struct sim *sim = run->sim = sim_new(run->setup.seed);

    if (run->scenario->wall_ms != 0) {
        sim->wall_ms = run->scenario->wall_ms;
    }
    for (int i = 0; i < site->n_nodes; i++) {
        sim_add_node(sim, site->node[i].name, site->node[i].address);
        if (site->node[i].transport == NULL) {
            sim->node[i].system = SIM_ANY_SYSTEM;
        } else {
            sim->node[i].system = site_node_is_windows(&site->node[i]) ? SIM_WINDOWS : SIM_LINUX;
        }
    }
    sim->home = site_find_controller(site);
    /* A node of a Windows NLB cluster has all addresses of the cluster, or none. */
    for (int i = 0; i < site_count_floating_ips(site); i++) {
        sim_add_address(
            sim, site_get_floating_ip(site, i).ip,
            site->n_further > 0 && !site_node_is_windows(&site->node[0]));
    }
    if (node_port > 0) {
        sim->ssh_port = node_port;
    }
    /* Windows nodes have no delayed writes to the share, because SMB writes through. */
    sim->has_share = site->share != NULL && !site_node_is_windows(&site->node[0]);
    sim->needs_share = site->share != NULL;
    sim->hooks = run->setup.hooks;
    sim->shared = run->setup.pool != NULL;
    sim_store_set_members(sim, run->setup.store.n_members, run->setup.store.on_node);
    sim->unchecked = run->setup.unchecked;
    sim->on_trace = trace_on_event;
    sim->on_trace_arg = run;
}

/* Sorts the scenario's timed events into run->order, and counts those tied to a failover step. */
static void sort_events(struct run *run)
{
    const struct scenario *scenario = run->scenario;
    int at;

    for (int i = 0; i < scenario->n_events; i++) {
        if (scenario->event[i].when != SCENARIO_AT) {
            run->n_steps++;
            continue;
        }
        for (at = run->n_at;
             at > 0 && scenario->event[run->order[at - 1]].at_ms > scenario->event[i].at_ms; at--) {
            run->order[at] = run->order[at - 1];
        }
        run->order[at] = i;
        run->n_at++;
    }
}

void build_world(struct run *run)
{
    override_settings(run);
    if (!run->setup.second) {
        sort_events(run);
    }
    create_world(run);
}

/* Marks a resource as one that moves with the group. "address" means all floating addresses. */
static void declare_movable(struct sim *sim, const char *resource)
{
    if (strcmp(resource, "address") != 0 || sim->n_addresses == 0) {
        sim_add_movable_resource(sim, resource);
        return;
    }
    for (int i = 0; i < sim->n_addresses; i++) {
        sim_add_movable_resource(sim, sim->address[i].resource);
    }
}

/* Declares the names "RESOURCE.start" and "RESOURCE.stop", so that faults can refer to them. */
static void declare_commands(struct sim *sim, const char *resource)
{
    char effect[SIM_NAME_MAX];

    snprintf(effect, sizeof effect, "%s.start", resource);
    sim_declare_command(sim, effect);
    snprintf(effect, sizeof effect, "%s.stop", resource);
    sim_declare_command(sim, effect);
}

/* Declares the policy's resources and starts them on the initially running nodes. A floating
 * address that is not a resource is up on every node, like everything else that does not move. */
void build_declare_resources(struct run *run, const struct policy *policy)
{
    const struct policy_table *table = policy_definition(policy);
    bool floats = run->site.floating != NULL, address = false;
    const char *effect;

    for (int i = 0; (effect = policy_effect_name(policy, i)) != NULL; i++) {
        sim_declare_command(run->sim, effect);
        run->sim->mounts_share |= strcmp(effect, "share.mount") == 0;
    }
    for (int i = 0; i < table->rules.n_fences; i++) {
        run->sim->models_arp |= strcmp(table->rules.fence[i].name, SIM_LEVEL_ARP) == 0 ||
                                strcmp(table->rules.fence[i].name, SIM_LEVEL_SHARE) == 0;
    }
    for (int i = 0; i < table->rules.n_resources; i++) {
        sim_declare_resource(
            run->sim, table->resource[i].sim_name, table->resource[i].port,
            table->rules.resource[i].exclusive);
    }
    for (int i = 0; i < table->rules.n_resources; i++) {
        declare_commands(run->sim, table->resource[i].sim_name);
        declare_movable(run->sim, table->resource[i].sim_name);
        if (table->rules.resource[i].optional) {
            sim_mark_optional(run->sim, table->resource[i].sim_name);
        }
        address |= sim_is_address_resource(table->resource[i].sim_name);
    }
    if (floats && !address) {
        for (int i = 0; i < run->site.n_nodes; i++) {
            for (int j = 0; j < run->sim->n_addresses; j++) {
                sim_node_ensure_resource(&run->sim->node[i], run->sim->address[j].resource)->up =
                    true;
            }
        }
        sim_refresh_availability(run->sim);
    }
    for (int i = 0; i < run->site.n_nodes; i++) {
        if (run->setup.second ? i == run->setup.second_node : run->scenario->serves[i]) {
            sim_set_initially_active(run->sim, i);
        }
    }
    run->resources_declared = true;
}

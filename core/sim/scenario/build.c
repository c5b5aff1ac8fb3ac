/* The world of a run, as the configuration, the scenario and the policy say it. */
#include "base/memory.h"
#include "internal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* A port that the configuration sets by that name; 0: none. */
static int port_of(const struct run *run, const char *name)
{
    int i;

    for (i = 0; i < run->site.n_params; i++) {
        if (strcmp(run->site.param[i].name, name) == 0) {
            long port = strtol(run->site.param[i].value, NULL, 10);

            return port > 0 && port < 65536 ? (int)port : 0;
        }
    }
    return 0;
}

/* What the scenario sets, over what the configuration sets. */
static void set_params(struct run *run)
{
    const struct scenario *scenario = run->scenario;
    int n = run->setup.site->n_params, i, at;

    run->site = *run->setup.site;
    if (scenario->n_sets == 0) {
        return;
    }
    run->param = memory_zeroed((size_t)n + (size_t)scenario->n_sets, sizeof run->param[0]);
    for (i = 0; i < n; i++) {
        run->param[i] = run->setup.site->param[i];
    }
    for (i = 0; i < scenario->n_sets; i++) {
        for (at = 0; at < n && strcmp(run->param[at].name, scenario->set_name[i]) != 0; at++) {
        }
        run->param[at] = (struct world_pair){scenario->set_name[i], scenario->set_value[i]};
        n = at == n ? n + 1 : n;
    }
    run->site.param = run->param;
    run->site.n_params = n;
}

/* The usual ports of ssh and WinRM are always open in the simulated world; 0: there is no other. */
static int login_port_of(const struct run *run)
{
    int winrm = port_of(run, "winrm_port");

    return winrm > 0 ? winrm : run->site.node[0].login_port;
}

static bool is_windows(const struct site_node *node)
{
    const char *transport = node->transport;

    return transport != NULL &&
           (strcmp(transport, "winrm") == 0 || strcmp(transport, "ssh-powershell") == 0);
}

static enum baton_err make_world(struct run *run, struct baton_error *error)
{
    const struct site *site = &run->site;
    int node_port = login_port_of(run);
    struct sim *sim = run->sim = sim_new(run->setup.seed);
    int i;

    for (i = 0; i < site->n_nodes; i++) {
        if (sim_add_node(sim, site->node[i].name, site->node[i].address) == NULL) {
            return baton_fail(error, BATON_LIMIT, "more than %d nodes", SIM_NODES_MAX);
        }
        sim->node[i].system = site->node[i].transport == NULL ? SIM_ANY_SYSTEM
                              : is_windows(&site->node[i])    ? SIM_WINDOWS
                                                              : SIM_LINUX;
        if (!run_among_peers(run) && run->setup.pool == NULL &&
            (site->is_controller[i] ||
             (site->node[i].transport != NULL && strcmp(site->node[i].transport, "local") == 0))) {
            sim->home = i;
        }
    }
    /* A node of an NLB cluster has all addresses of the cluster, or none. */
    for (i = 0; i < site_n_addresses(site); i++) {
        sim_add_address(
            sim, site_address(site, i).ip, site->n_further > 0 && !is_windows(&site->node[0]));
    }
    if (site->gateway != NULL) {
        snprintf(sim->gateway, sizeof sim->gateway, "%s", site->gateway);
    }
    if (node_port > 0) {
        sim->ssh_port = node_port;
    }
    sim->has_share = site->share != NULL && !is_windows(&site->node[0]); /* SMB writes through */
    sim->no_fence_hook = run->setup.no_fence_hook;
    sim->shared = run->setup.pool != NULL;
    sim_place_store(sim, run->setup.store.n_members, run->setup.store.on_node);
    sim->unchecked = run->setup.unchecked;
    sim->on_trace = trace_world;
    sim->on_trace_arg = run;
    if (run_among_peers(run)) {
        const struct run_peers *peers = run->setup.peers;

        sim_set_peers(
            sim, &(struct sim_peers){
                     .times = peers->times,
                     .guardian = peers->guardian,
                     .peer_consent = peers->peer_consent,
                 });
    }
    return BATON_OK;
}

/* The `at`s by time; those of one time stay as they stand. */
static void sort_events(struct run *run)
{
    const struct scenario *scenario = run->scenario;
    int i, at;

    for (i = 0; i < scenario->n_events; i++) {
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

enum baton_err build_world(struct run *run, struct baton_error *error)
{
    set_params(run);
    if (!run->setup.second) {
        sort_events(run);
    }
    return make_world(run, error);
}

/* "address" is each floating address. */
static void move_thing(struct sim *sim, const char *thing)
{
    if (strcmp(thing, "address") != 0 || sim->n_addresses == 0) {
        sim_moves_with_baton(sim, thing);
        return;
    }
    for (int i = 0; i < sim->n_addresses; i++) {
        sim_moves_with_baton(sim, sim->address[i].thing);
    }
}

/* Faults may name the start and the stop of a resource. */
static void declare_effects(struct sim *sim, const char *thing)
{
    char effect[SIM_NAME_MAX];

    snprintf(effect, sizeof effect, "%s.start", thing);
    sim_declares(sim, effect);
    snprintf(effect, sizeof effect, "%s.stop", thing);
    sim_declares(sim, effect);
}

/* Before the first request: what goes where the baton goes, and who has it. A floating address
 * that is no resource is up on
 * every node, as all is that it does not move. */
void build_on_stage(struct run *run, const struct policy *policy)
{
    const struct policy_table *table = policy_table(policy);
    bool floats = run->site.floating != NULL, address = false;
    const char *effect;
    int i;

    for (i = 0; (effect = policy_declared(policy, i)) != NULL; i++) {
        sim_declares(run->sim, effect);
    }
    for (i = 0; i < table->rules.n_fences; i++) {
        run->sim->hears_nodes |= strcmp(table->rules.fence[i].name, SIM_LEVEL_ARP) == 0 ||
                                 strcmp(table->rules.fence[i].name, SIM_LEVEL_SHARE) == 0;
    }
    for (i = 0; i < table->rules.n_resources; i++) {
        sim_declare_resource(
            run->sim, table->resource[i].thing, table->resource[i].port,
            table->rules.resource[i].exclusive);
    }
    for (i = 0; i < table->rules.n_resources; i++) {
        declare_effects(run->sim, table->resource[i].thing);
        move_thing(run->sim, table->resource[i].thing);
        address |= sim_is_address(table->resource[i].thing);
    }
    if (floats && !address) {
        for (i = 0; i < run->site.n_nodes; i++) {
            for (int j = 0; j < run->sim->n_addresses; j++) {
                sim_thing(&run->sim->node[i], run->sim->address[j].thing)->up = true;
            }
        }
        sim_changed(run->sim);
    }
    for (i = 0; i < run->site.n_nodes; i++) {
        if (run->setup.second ? i == run->setup.second_node : run->scenario->serves[i]) {
            sim_serves_at_start(run->sim, i);
        }
    }
    run->staged = true;
}

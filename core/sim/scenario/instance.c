/* The Batons of a run: the one controller, or among peers one on each node. Each has its own
 * policy, its own journal, and goes down with its machine. */
#include "base/memory.h"
#include "internal.h"

#include <stdio.h>
#include <string.h>

/* What it runs on; GROUP_NOBODY: a machine of its own. */
static int machine(const struct run *run, int instance)
{
    return run_among_peers(run) ? run->instance[instance].node : run->sim->home;
}

const char *instance_words(const struct run *run, int instance, char *text, size_t size)
{
    if (run_among_peers(run)) {
        snprintf(text, size, "the Baton of %s", run_node_name(run, run->instance[instance].node));
    } else if (run->setup.pool != NULL) {
        snprintf(
            text, size, "the daemon of %s", scenario_place_name[run->instance[instance].place]);
    } else {
        snprintf(text, size, "the daemon");
    }
    return text;
}

int instance_at(const struct run *run, int place)
{
    int i;

    for (i = 0; i < run->n_instances; i++) {
        if (run->instance[i].place == place) {
            return i;
        }
    }
    return -1;
}

int instance_find(const struct run *run, int node)
{
    int i;

    if (!run_among_peers(run) || node != GROUP_NOBODY) {
        return node != GROUP_NOBODY ? node : run->monitor;
    }
    for (i = 0; i < run->n_instances; i++) {
        if (run->instance[i].controller != NULL && !sim_hangs(run->sim, run->instance[i].place)) {
            return i;
        }
    }
    return 0;
}

bool instance_is_off(const struct run *run, int instance)
{
    int node = machine(run, instance);

    return node != GROUP_NOBODY && !run->sim->node[node].on;
}

/* ---- Life -------------------------------------------------------------------------------- */

/* Its own node is the one that it acts on, the others have a Baton each. */
static void see(struct run *run, int instance)
{
    struct site *site = &run->instance[instance].site;
    int i;

    *site = run->site;
    if (!run_among_peers(run)) {
        return;
    }
    site->self = site->node[instance].name;
    for (i = 0; i < site->n_nodes; i++) {
        site->node[i].transport = i == instance ? "local" : "peer";
    }
}

void instance_init(struct run *run)
{
    int i;

    run->n_instances = run_among_peers(run) ? run->site.n_nodes : run->setup.pool != NULL ? 2 : 1;
    run->instance = memory_zeroed((size_t)run->n_instances, sizeof run->instance[0]);
    for (i = 0; i < run->n_instances; i++) {
        struct run_instance *instance = &run->instance[i];

        instance->run = run;
        instance->node = run_among_peers(run) ? i : GROUP_NOBODY;
        instance->place = run_among_peers(run) ? SIM_NODE + i : SIM_CONTROLLER + i;
        group_memory_init(&instance->memory);
        see(run, i);
    }
}

static void instance_end(struct run_instance *instance, bool keep_records)
{
    sim_kill(instance->run->sim, instance->place, keep_records);
    if (instance->pool != NULL) {
        sim_pool_kill(instance);
    } else {
        controller_free(instance->controller);
    }
    instance->controller = NULL;
}

void instance_fini(struct run *run)
{
    for (int i = 0; i < run->n_instances; i++) {
        if (instance_runs(&run->instance[i])) {
            instance_end(&run->instance[i], false);
        }
        memory_free(run->instance[i].memory.start_record);
    }
    memory_free(run->instance);
}

/* A policy that does not take what the scenario sets says so of itself; the line to mend is
 * the scenario's. */
static enum baton_err not_loaded(
    const struct run *run, enum baton_err err, const struct baton_error *inner,
    struct baton_error *error)
{
    const struct scenario *scenario = run->scenario;
    char mark[GROUP_NAME_MAX * 2];
    int i;

    for (i = 0; i < scenario->n_sets; i++) {
        snprintf(mark, sizeof mark, "set name=\"%.64s\"", scenario->set_name[i]);
        if (strstr(inner->text, mark) != NULL) {
            return baton_fail(
                error, err, "%s:%d: %.900s", scenario->file, scenario->set_line[i], inner->text);
        }
    }
    return baton_fail(error, err, "%s", inner->text);
}

static void set_up(struct run_instance *instance, struct controller_setup *setup)
{
    const struct run *run = instance->run;
    const struct run_peers *peers = run->setup.peers;

    setup->news = controller_trace;
    setup->news_arg = instance;
    setup->fencing_tokens = peers == NULL;
    if (peers != NULL) {
        setup->peers = true;
        setup->self = instance->node;
        setup->machine = sim_machine(run->sim, instance->place);
        setup->times = peers->times;
        setup->peer_consent = peers->peer_consent;
        setup->guardian = peers->guardian;
    }
}

enum baton_err instance_load_policy(
    struct run_instance *instance, struct world *world, struct policy **policy,
    struct baton_error *error)
{
    struct run *run = instance->run;
    struct baton_error inner = {0};
    enum baton_err err;

    for (int i = 0; i < instance->site.n_nodes; i++) {
        instance->site.node[i].way = run->sim->node[i].old.exists;
    }
    err =
        run->setup.load(run->setup.load_arg, world, run->scenario, &instance->site, policy, &inner);
    if (err != BATON_OK) {
        return not_loaded(run, err, &inner, error);
    }
    if (!run->staged) {
        build_on_stage(run, *policy);
    } else if (run->settings != NULL) {
        edit_declare(run, policy_table(*policy));
    }
    return BATON_OK;
}

enum baton_err instance_watch(
    struct run_instance *instance, struct world *world, const struct group_memory *memory,
    struct baton_error *error)
{
    struct controller_setup setup = {.world = world, .memory = *memory};
    enum baton_err err = instance_load_policy(instance, world, &setup.policy, error);

    if (err != BATON_OK) {
        return err;
    }
    set_up(instance, &setup);
    instance->controller = controller_new(&setup);
    return BATON_OK;
}

enum baton_err instance_start(struct run *run, int index, struct baton_error *error)
{
    struct run_instance *instance = &run->instance[index];
    struct run_entry entry = {
        .kind = RUN_DAEMON, .node = instance->node, .begins = true, .level = WORLD_INFO};
    char text[GROUP_TEXT_MAX];
    struct world *world = sim_instance_world(run->sim, instance->place);
    struct policy *policy;
    enum baton_err err;

    edit_read(run, &instance->site);
    if (run->setup.pool == NULL) {
        err = instance_watch(instance, world, &instance->memory, error);
    } else if ((err = instance_load_policy(instance, world, &policy, error)) == BATON_OK) {
        policy_free(policy); /* it is loaded again when the group is taken */
        sim_pool_start(instance);
    }
    if (err != BATON_OK) {
        return err;
    }
    instance->home_down = false;
    trace_line(run, &entry, "%s starts", instance_words(run, index, text, sizeof text));
    run_look(run);
    return BATON_OK;
}

void instance_kill(struct run *run, int index, bool keep_records)
{
    struct run_instance *instance = &run->instance[index];

    if (!instance_runs(instance)) {
        return;
    }
    instance_end(instance, keep_records);
    request_trace_forget(run, index);
    run_look(run);
}

enum baton_err instance_follow_machines(struct run *run, struct baton_error *error)
{
    char text[GROUP_TEXT_MAX];
    int i;

    for (i = 0; i < run->n_instances; i++) {
        struct run_instance *instance = &run->instance[i];
        int node = machine(run, i);

        if (node == GROUP_NOBODY) {
            continue;
        }
        if (!run->sim->node[node].on && instance->controller != NULL) {
            instance->home_down = true;
            trace_line(
                run, &(struct run_entry){.kind = RUN_DAEMON, .node = node, .level = WORLD_WARNING},
                "%s is down with %s, on which it runs", instance_words(run, i, text, sizeof text),
                run_node_name(run, node));
            instance_kill(run, i, false);
        } else if (run->sim->node[node].on && instance->home_down) {
            enum baton_err err = instance_start(run, i, error);

            if (err != BATON_OK) {
                return err;
            }
        }
    }
    return BATON_OK;
}

/* The simulated daemons of a run: one controller, or two in a pool. Each has its
 * own policy and journal, and goes down with its machine. */
#include "base/memory.h"
#include "internal.h"

#include <stdio.h>
#include <string.h>

const char *instance_format_name(const struct run *run, int instance, char *text, size_t size)
{
    if (run->setup.pool != NULL) {
        snprintf(text, size, "batond on %s", sim_place_name[run->instance[instance].place]);
    } else {
        snprintf(text, size, "the daemon");
    }
    return text;
}

int instance_find(const struct run *run, int place)
{
    for (int i = 0; i < run->n_instances; i++) {
        if (run->instance[i].place == place) {
            return i;
        }
    }
    return -1;
}

int instance_select(const struct run *run, int instance)
{
    return instance != GROUP_NOBODY ? instance : run->current;
}

/* Returns the node on which a daemon runs. A pool's second member has a machine of its own. */
static int find_home(const struct run_instance *instance)
{
    return instance->place == SIM_CONTROLLER ? instance->run->sim->home : GROUP_NOBODY;
}

bool instance_is_powered_off(const struct run_instance *instance)
{
    int node = find_home(instance);

    return node != GROUP_NOBODY && !instance->run->sim->node[node].on;
}

void instance_init_site(struct run_instance *instance)
{
    struct site *site = &instance->site;
    int home = site_find_controller(&instance->run->site);

    *site = instance->run->site;
    for (int i = 0; i < site->n_nodes; i++) {
        site->is_local[i] = i == home && instance->place == SIM_CONTROLLER;
        site->member[i] = i == home && site->shared ? sim_place_name[SIM_CONTROLLER] : NULL;
    }
}

static bool hands_over(void *arg, const char *group)
{
    const struct run_instance *instance = arg;

    return pool_hands_over(instance->pool, group);
}

static enum group_answer needs_node(void *arg, int node)
{
    const struct run_instance *instance = arg;

    return sim_store_needs_node(instance->run->sim, instance->place, node) ? GROUP_YES : GROUP_NO;
}

/* ---- Start and stop ---------------------------------------------------------------------- */

void instance_init_all(struct run *run)
{
    run->n_instances = run->setup.pool != NULL ? 2 : 1;
    run->instance = memory_calloc((size_t)run->n_instances, sizeof run->instance[0]);
    for (int i = 0; i < run->n_instances; i++) {
        struct run_instance *instance = &run->instance[i];

        instance->run = run;
        instance->place = SIM_CONTROLLER + i;
        group_memory_init(&instance->memory);
        group_memory_init(&instance->backup);
        instance_init_site(instance);
    }
}

static void destroy_daemon(struct run_instance *instance, bool keep_records)
{
    sim_kill_daemon(instance->run->sim, instance->place, keep_records);
    if (instance->pool != NULL) {
        sim_pool_kill_daemon(instance);
    } else {
        controller_free(instance->controller);
    }
    instance->controller = NULL;
}

void instance_fini_all(struct run *run)
{
    for (int i = 0; i < run->n_instances; i++) {
        if (instance_is_running(&run->instance[i])) {
            destroy_daemon(&run->instance[i], false);
        }
        memory_free(run->instance[i].memory.start_record);
        memory_free(run->instance[i].backup.start_record);
    }
    memory_free(run->instance);
}

/* Reports a policy that failed to load. If the policy rejected one of the scenario's settings, the
 * error is prefixed with the scenario's file and line. */
static enum baton_err report_load_error(
    const struct run *run, enum baton_err err, const struct baton_error *inner,
    struct baton_error *error)
{
    const struct scenario *scenario = run->scenario;
    char needle[GROUP_NAME_MAX * 2];

    for (int i = 0; i < scenario->n_sets; i++) {
        snprintf(needle, sizeof needle, "set name=\"%.64s\"", scenario->set_name[i]);
        if (strstr(inner->text, needle) != NULL) {
            return baton_fail(
                error, err, "%s:%d: %.900s", scenario->file, scenario->set_line[i], inner->text);
        }
    }
    return baton_fail(error, err, "%s", inner->text);
}

enum baton_err instance_load_policy(
    struct run_instance *instance, struct world *world, struct policy **policy,
    struct baton_error *error)
{
    struct run *run = instance->run;
    struct baton_error inner = {0};
    enum baton_err err;

    for (int i = 0; i < instance->site.n_nodes; i++) {
        instance->site.node[i].endpoint_hash = run->sim->node[i].old.exists;
    }
    err =
        run->setup.load(run->setup.load_arg, world, run->scenario, &instance->site, policy, &inner);
    if (err != BATON_OK) {
        return report_load_error(run, err, &inner, error);
    }
    if (!run->resources_declared) {
        build_declare_resources(run, *policy);
    } else if (run->settings != NULL || run->site.added != NULL || run->setup.edited != NULL) {
        edit_declare_resources(run, policy_definition(*policy));
    }
    return BATON_OK;
}

enum baton_err instance_create_controller(
    struct run_instance *instance, struct world *world, const struct group_memory *memory,
    struct baton_error *error)
{
    struct controller_setup setup = {.world = world, .memory = *memory};
    enum baton_err err = instance_load_policy(instance, world, &setup.policy, error);

    if (err != BATON_OK) {
        return err;
    }
    setup.on_record = controller_trace_on_record;
    setup.on_row = controller_trace_on_row;
    setup.on_outage = audit_note_outage;
    setup.record_arg = instance;
    setup.add_answers = second_group_add_answers;
    if (instance->pool != NULL) {
        setup.hands_over = hands_over;
        setup.needs_node = needs_node;
        setup.waited_ms = pool_get_age_ms(instance->pool);
    }
    setup.held = instance->run->sim->now_ms < instance->run->scenario->present_ms;
    setup.fencing_tokens = true;
    setup.ready_every_ms = instance->run->sim->models_checks ? PROMISE_CHECK_MS : 0;
    audit_set_policy(instance->run, setup.policy);
    instance->controller = controller_new(&setup);
    return BATON_OK;
}

enum baton_err instance_start(struct run *run, int index, struct baton_error *error)
{
    struct run_instance *instance = &run->instance[index];
    struct run_entry entry = {
        .kind = RUN_DAEMON, .node = GROUP_NOBODY, .begins = true, .level = WORLD_INFO};
    char text[GROUP_TEXT_MAX];
    struct world *world = sim_daemon_world(run->sim, instance->place);
    struct policy *policy;
    enum baton_err err;

    instance_init_site(instance);
    if (run->setup.pool == NULL) {
        err = instance_create_controller(instance, world, &instance->memory, error);
    } else if ((err = instance_load_policy(instance, world, &policy, error)) == BATON_OK) {
        policy_free(policy); /* the policy is loaded again when this controller gets the group */
        sim_pool_join(instance);
    }
    if (err != BATON_OK) {
        return err;
    }
    instance->home_down = false;
    trace_add_entry(run, &entry, "%s starts", instance_format_name(run, index, text, sizeof text));
    run_update_snapshot(run);
    return BATON_OK;
}

void instance_kill(struct run *run, int index, bool keep_records)
{
    struct run_instance *instance = &run->instance[index];

    if (!instance_is_running(instance)) {
        return;
    }
    destroy_daemon(instance, keep_records);
    request_trace_drop_unfinished(run, index);
    run_update_snapshot(run);
}

static void copy_memory(struct group_memory *to, const struct group_memory *from, const char *mark)
{
    memory_free(to->start_record);
    *to = *from;
    if (from->start_record != NULL) {
        size_t size = strlen(mark) + strlen(from->start_record) + 1;

        to->start_record = memory_calloc(size, 1);
        snprintf(to->start_record, size, "%s%s", mark, from->start_record);
    }
}

void instance_copy_journal(struct run *run, int index, enum scenario_journal what)
{
    struct run_instance *instance = &run->instance[index];
    struct run_entry entry = {.kind = RUN_DAEMON, .node = GROUP_NOBODY, .level = WORLD_INFO};

    if (what == SCENARIO_JOURNAL_SAVED) {
        copy_memory(&instance->backup, &instance->memory, "");
        trace_add_entry(run, &entry, "a backup of the journal is made");
    } else if (what == SCENARIO_JOURNAL_RESTORED) {
        copy_memory(&instance->memory, &instance->backup, GROUP_RESTORED_MARK);
        group_memory_forget_proofs(&instance->memory, instance->site.n_nodes);
        trace_add_entry(run, &entry, "the journal is restored from its backup");
    }
}

enum baton_err instance_sync_power(struct run *run, struct baton_error *error)
{
    char text[GROUP_TEXT_MAX];

    for (int i = 0; i < run->n_instances; i++) {
        struct run_instance *instance = &run->instance[i];
        int node = find_home(instance);

        if (node == GROUP_NOBODY) {
            continue;
        }
        if (!run->sim->node[node].on && instance_is_running(instance)) {
            instance->home_down = true;
            trace_add_entry(
                run, &(struct run_entry){.kind = RUN_DAEMON, .node = node, .level = WORLD_WARNING},
                "%s is down because its host %s is off",
                instance_format_name(run, i, text, sizeof text), run_node_name(run, node));
            instance_kill(run, i, false);
            run->audit.has_news = true; /* No other event may follow until the host boots. */
            audit_update(run);
        } else if (run->sim->node[node].on && instance->home_down) {
            enum baton_err err = instance_start(run, i, error);

            if (err != BATON_OK) {
                return err;
            }
        }
    }
    return BATON_OK;
}

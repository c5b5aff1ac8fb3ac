/* Simulates an edit of the configuration, and its reload by the daemons.
 *
 * An edit can change settings, and so whatever a policy derives from them. Two other edits work for
 * every policy: all resources except addresses get new commands, or new names too. The policy
 * loader (check/simulation.c) applies those, according to the site's `edits` and `renames`. */
#include "base/memory.h"
#include "base/text.h"
#include "internal.h"

#include <string.h>

/* One version of the settings. Policies keep pointers into it, so it lives as long as the run. */
struct run_settings {
    struct run_settings *previous;
    char strings[SCENARIO_SETTINGS_MAX];
    struct world_pair param[];
};

static char *split_off_line(char **rest)
{
    char *line = *rest;

    *rest += strcspn(line, "\n");
    *(*rest)++ = '\0';
    return line;
}

static void apply_settings(struct run *run, const char *lines)
{
    struct site *site = &run->site;
    size_t room = (size_t)site->n_params + strlen(lines) / 2;
    struct run_settings *settings =
        memory_calloc(1, sizeof *settings + room * sizeof settings->param[0]);
    char *rest = memcpy(settings->strings, lines, strlen(lines));

    for (int i = 0; i < site->n_params; i++) {
        settings->param[i] = site->param[i];
    }
    while (*rest != '\0') {
        const char *name = split_off_line(&rest);
        int at = names_find(NAMES_OF(site->param, site->n_params), name);

        settings->param[at >= 0 ? at : site->n_params++] =
            (struct world_pair){name, split_off_line(&rest)};
        site->param = settings->param;
    }
    settings->previous = run->settings;
    run->settings = settings;
}

void edit_apply(struct run *run, const struct scenario_action *action)
{
    struct run_entry entry = {
        .kind = RUN_OPERATOR, .node = GROUP_NOBODY, .level = WORLD_INFO, .outcome = GROUP_OK};

    if (action->kind == SCENARIO_RELOAD && run->setup.edited != NULL) {
        run->site = *run->setup.edited->site;
        run->setup.load_arg = run->setup.edited->load_arg;
        run->sim->hooks = run->setup.hooks = run->setup.edited->hooks;
    }
    if (action->settings[0] != '\0') {
        apply_settings(run, action->settings);
        trace_add_entry(run, &entry, "operator: changes settings in the configuration");
    }
    if (action->edit == SCENARIO_EDIT_ADD) {
        run->site.added = SCENARIO_ADDED;
        trace_add_entry(run, &entry, "operator: adds %s to the resources", SCENARIO_ADDED);
    } else if (action->edit != SCENARIO_EDIT_NONE) {
        run->site.edits++;
        run->site.renames += action->edit == SCENARIO_EDIT_NAMES;
        sim_mark_config_edited(run->sim);
        trace_add_entry(
            run, &entry, "operator: changes the %s of the resources", scenario_edit[action->edit]);
    }
}

void edit_declare_resources(struct run *run, const struct policy_table *table)
{
    struct sim_declaration declaration[GROUP_RESOURCES_MAX] = {0};

    for (int i = 0; i < table->rules.n_resources; i++) {
        text_copy(declaration[i].name, sizeof declaration[i].name, table->resource[i].sim_name);
        declaration[i].port = table->resource[i].port;
        declaration[i].exclusive = table->rules.resource[i].exclusive;
    }
    sim_reload_resources(run->sim, declaration, table->rules.n_resources);
}

static enum baton_err reload_daemon(struct run_instance *instance, struct baton_error *error)
{
    struct run *run = instance->run;
    struct world *world = instance->pool != NULL ? pool_world(instance->pool)
                                                 : sim_daemon_world(run->sim, instance->place);
    struct run_entry entry = {
        .kind = RUN_DAEMON, .node = GROUP_NOBODY, .begins = true, .level = WORLD_INFO};
    struct site before = instance->site;
    struct baton_error refused;
    struct policy *policy;
    char who[GROUP_TEXT_MAX];
    enum baton_err err;
    int line;

    instance_init_site(instance);
    if ((err = instance_load_policy(instance, world, &policy, error)) != BATON_OK) {
        return err;
    }
    instance_format_name(run, (int)(instance - run->instance), who, sizeof who);
    line = trace_add_entry(run, &entry, "%s reloads", who);
    if (instance->controller == NULL) { /* the other controller of the pool has the group */
        policy_free(policy);
    } else if (controller_reload_policy(instance->controller, policy, &refused) != BATON_OK) {
        trace_update_entry(
            run, line, GROUP_FAIL, "%s refuses the reload: %.600s", who, refused.text);
        policy_free(policy);
        instance->site = before;
    } else {
        audit_set_policy(run, policy);
    }
    return BATON_OK;
}

enum baton_err edit_reload_daemons(struct run *run, int only, struct baton_error *error)
{
    enum baton_err err = BATON_OK;

    for (int i = 0; i < run->n_instances && err == BATON_OK; i++) {
        struct run_instance *instance = &run->instance[i];

        if ((only == GROUP_NOBODY || only == i) && instance_is_running(instance) &&
            !sim_is_daemon_hung(run->sim, instance->place)) {
            err = reload_daemon(instance, error);
        }
    }
    return err;
}

void edit_fini(struct run *run)
{
    while (run->settings != NULL) {
        struct run_settings *previous = run->settings->previous;

        memory_free(run->settings);
        run->settings = previous;
    }
}

bool edit_is_detectable(const struct run *run)
{
    return run->instance[run->current].memory.start_record != NULL;
}

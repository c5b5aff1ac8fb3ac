/* The configuration is edited, and the daemons reload it.
 *
 * An edit can change settings, and so whatever a policy derives from them. The other two edits work
 * for every policy: all resources but the addresses get other commands, or other names too. The
 * loader does that (check/simulation.c), as `edits` and `renames` of the site say. */
#include "base/memory.h"
#include "base/text.h"
#include "internal.h"

#include <string.h>

/* A policy borrows the settings with which it was loaded, so each version lives as long as the run.
 */
struct run_settings {
    struct run_settings *previous;
    char strings[SCENARIO_SETTINGS_MAX];
    struct world_pair param[];
};

static char *cut_line(char **rest)
{
    char *line = *rest;

    *rest += strcspn(line, "\n");
    *(*rest)++ = '\0';
    return line;
}

static void change_settings(struct run *run, const char *lines)
{
    struct site *site = &run->site;
    size_t room = (size_t)site->n_params + strlen(lines) / 2;
    struct run_settings *settings =
        memory_zeroed(1, sizeof *settings + room * sizeof settings->param[0]);
    char *rest = memcpy(settings->strings, lines, strlen(lines));

    for (int i = 0; i < site->n_params; i++) {
        settings->param[i] = site->param[i];
    }
    while (*rest != '\0') {
        const char *name = cut_line(&rest);
        int at = names_find(NAMES_OF(site->param, site->n_params), name);

        settings->param[at >= 0 ? at : site->n_params++] =
            (struct world_pair){name, cut_line(&rest)};
        site->param = settings->param;
    }
    settings->previous = run->settings;
    run->settings = settings;
}

void edit_configuration(struct run *run, const struct scenario_action *action)
{
    struct run_entry entry = {
        .kind = RUN_OPERATOR, .node = GROUP_NOBODY, .level = WORLD_INFO, .outcome = GROUP_OK};

    if (action->settings[0] != '\0') {
        change_settings(run, action->settings);
        trace_line(run, &entry, "operator: changes settings in the configuration");
    }
    if (action->edit != SCENARIO_EDIT_NONE) {
        run->site.edits++;
        run->site.renames += action->edit == SCENARIO_EDIT_NAMES;
        sim_edit_commands(run->sim);
        trace_line(
            run, &entry, "operator: changes the %s of the resources", scenario_edit[action->edit]);
    }
}

void edit_read(const struct run *run, struct site *site)
{
    site->param = run->site.param;
    site->n_params = run->site.n_params;
    site->edits = run->site.edits;
    site->renames = run->site.renames;
}

void edit_declare(struct run *run, const struct policy_table *table)
{
    struct sim_resource resource[GROUP_RESOURCES_MAX] = {0};

    for (int i = 0; i < table->rules.n_resources; i++) {
        text_copy(resource[i].thing, sizeof resource[i].thing, table->resource[i].thing);
        resource[i].port = table->resource[i].port;
        resource[i].exclusive = table->rules.resource[i].exclusive;
    }
    sim_edit_resources(run->sim, resource, table->rules.n_resources);
}

static enum baton_err reload_instance(struct run_instance *instance, struct baton_error *error)
{
    struct run *run = instance->run;
    struct world *world = instance->pool != NULL ? pool_world(instance->pool)
                                                 : sim_instance_world(run->sim, instance->place);
    struct run_entry entry = {
        .kind = RUN_DAEMON, .node = instance->node, .begins = true, .level = WORLD_INFO};
    struct site before = instance->site;
    struct baton_error refused;
    struct policy *policy;
    char who[GROUP_TEXT_MAX];
    enum baton_err err;
    int line;

    edit_read(run, &instance->site);
    if ((err = instance_load_policy(instance, world, &policy, error)) != BATON_OK) {
        return err;
    }
    instance_words(run, (int)(instance - run->instance), who, sizeof who);
    line = trace_line(run, &entry, "%s reloads", who);
    if (instance->controller == NULL) { /* the other controller has the group */
        policy_free(policy);
    } else if (controller_reload(instance->controller, policy, &refused) != BATON_OK) {
        trace_more(run, line, GROUP_FAIL, "%s refuses the reload: %.600s", who, refused.text);
        policy_free(policy);
        instance->site = before;
    }
    return BATON_OK;
}

enum baton_err edit_reload(struct run *run, int only, struct baton_error *error)
{
    enum baton_err err = BATON_OK;

    for (int i = 0; i < run->n_instances && err == BATON_OK; i++) {
        struct run_instance *instance = &run->instance[i];

        if ((only == GROUP_NOBODY || only == i) && instance_runs(instance) &&
            !sim_hangs(run->sim, instance->place)) {
            err = reload_instance(instance, error);
        }
    }
    return err;
}

void edit_free(struct run *run)
{
    while (run->settings != NULL) {
        struct run_settings *previous = run->settings->previous;

        memory_free(run->settings);
        run->settings = previous;
    }
}

bool run_has_start_record(const struct run *run)
{
    for (int i = 0; i < run_instances(run); i++) {
        if (run->instance[run->monitor + i].memory.start_record == NULL) {
            return false;
        }
    }
    return true;
}

#include "check/move_trial.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

#define PROBES_SETTLE_MS 30000
#define CPU_MAX_S        2 /* A slow policy must not hold up a reload. */

static int find_least_preferred(const struct site *site)
{
    int node = 0;

    for (int i = 1; i < site->n_nodes; i++) {
        node = site->node[i].priority >= site->node[node].priority ? i : node;
    }
    return node;
}

static bool is_active(const struct run *run, int node)
{
    const struct controller *controller = run_controller(run);

    return controller != NULL && controller_group(controller)->node[node].state == FSM_ACTIVE;
}

/* Returns false also if the run can't be played until `end_ms`. */
static bool stays_inactive(struct run *run, int node, int64_t end_ms)
{
    clock_t limit = clock() + CPU_MAX_S * CLOCKS_PER_SEC;
    struct baton_error error;
    bool more = true;

    while (more) {
        if (run_step(run, end_ms, &more, &error) != BATON_OK || is_active(run, node) ||
            clock() > limit) {
            return false;
        }
    }
    return true;
}

static const char *find_failed_step(const struct run *run)
{
    const struct run_entry *entry;
    int count = run_entries(run, &entry);

    for (int i = 0; i < count; i++) {
        if (entry[i].kind == RUN_STEP && !entry[i].begins && entry[i].outcome == GROUP_FAIL) {
            return entry[i].text;
        }
    }
    return NULL;
}

bool move_trial_fails(
    const struct run_setup *setup, const struct policy_table *table,
    struct explore_failure *failure)
{
    int target = find_least_preferred(setup->site);
    const char *name = setup->site->node[target].name, *step = NULL;
    long long begin_s = (2 * table->rules.settle_ms + PROBES_SETTLE_MS) / 1000;
    long long end_s = begin_s + policy_move_ms(table) / 1000;
    struct run_setup trial = *setup;
    struct scenario *scenario = NULL;
    struct run *run = NULL;
    struct baton_error error;
    char text[512];
    bool unsafe;

    /* By force, because a probe of the policy's own may never pass in the simulated world. */
    snprintf(
        text, sizeof text,
        "return scenario \"a planned move\" {\n"
        "    at(%lld, failover { to = \"%s\", force = true, reason = \"a trial\" }),\n"
        "    expect.active(\"%s\", { by = %lld }),\n"
        "}\n",
        begin_s, name, name, end_s);
    if (scenario_read("move.lua", text, strlen(text), setup->site, &scenario, &error) != BATON_OK) {
        return false;
    }
    trial.scenario = scenario;
    trial.seed = 1;
    if (run_new(&trial, &run, &error) == BATON_OK && stays_inactive(run, target, end_s * 1000)) {
        step = find_failed_step(run);
    }
    unsafe = run != NULL && run_sim(run)->unsafe.at_ms >= 0;
    if (unsafe) {
        *failure = (struct explore_failure){.kind = EXPLORE_UNSAFE_START, .scenario = strdup(text)};
        snprintf(failure->text, sizeof failure->text, "%s", run_sim(run)->unsafe.text);
    } else if (step != NULL) {
        *failure = (struct explore_failure){.kind = EXPLORE_FAILED_MOVE, .scenario = strdup(text)};
        snprintf(
            failure->text, sizeof failure->text,
            "the service can never move: a move to %s fails without any fault: %s", name, step);
    }
    run_free(run);
    scenario_free(scenario);
    return unsafe || step != NULL;
}

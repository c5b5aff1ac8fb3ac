#include "check/policy_trial.h"

#include "check/loader.h"
#include "check/move_trial.h"
#include "check/readiness_facts.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void look_at_hooks(const struct rehearsal_setup *setup, struct policy_trial *out)
{
    char text[FACTS_HOOK_TEXT_MAX];

    if (setup->hooks_directory != NULL &&
        readiness_facts_hook_is_simulated(setup->hooks_directory, out->policy, text, sizeof text)) {
        setup->found(setup->arg, policy_file(out->policy), policy_line(out->policy), text);
        out->warnings++;
    }
}

/* A group that is on hold before anything strikes is on hold in every run: they say nothing of the
 * policy. It may be a good one whose questions the simulated world can't answer. */
static void leave_untested(const struct rehearsal_setup *setup, struct policy_trial *out)
{
    char text[GROUP_TEXT_MAX * 2];

    if (!out->result.failed || out->result.failure.kind != EXPLORE_BLOCKED) {
        return;
    }
    snprintf(
        text, sizeof text, "it is not explored, as the simulated group is %s",
        out->result.failure.text);
    setup->found(setup->arg, policy_file(out->policy), policy_line(out->policy), text);
    out->warnings++;
    out->explored = false;
    explore_result_fini(&out->result);
}

/* That no move works says more than what the explorer has found. */
static void try_move(const struct run_setup *run, struct policy_trial *out)
{
    struct explore_failure failure;

    if (out->explored && out->result.endless[0] == '\0' &&
        move_trial_fails(run, policy_table(out->policy), &failure)) {
        free(out->result.failure.scenario);
        out->result.failure = failure;
        out->result.failed = true;
    }
}

enum baton_err policy_trial_run(
    const struct rehearsal_setup *setup, struct policy_trial *out, struct baton_error *error)
{
    struct explore_setup how = {
        .faults = setup->faults > 0 ? setup->faults : 1,
        .jobs = setup->jobs,
        .time_ms = setup->time_ms > 0 ? setup->time_ms : REHEARSE_TIME_MS,
        .progress = setup->progress,
        .progress_arg = setup->arg,
    };
    enum baton_err err;

    memset(out, 0, sizeof *out);
    out->faults = how.faults;
    err = simulation_open_policy(
        setup->file, setup->lua_directory, setup->limits, setup->site, &out->stage, error);
    if (err != BATON_OK) {
        return err;
    }
    simulation_among(out->stage, setup->peers);
    out->stage->store = setup->store;
    simulation_setup(out->stage, &how.run);
    err = how.run.load(
        how.run.load_arg, loader_world(), NULL, &out->stage->site, &out->policy, error);
    if (err != BATON_OK) {
        return err;
    }
    out->warnings = lint_policy(out->policy, out->stage->policy_text, setup->found, setup->arg);
    look_at_hooks(setup, out);
    err = explore(&how, &out->result, error);
    out->explored = err == BATON_OK;
    leave_untested(setup, out);
    try_move(&how.run, out);
    return err;
}

void policy_trial_fini(struct policy_trial *rehearsal)
{
    if (rehearsal->explored) {
        explore_result_fini(&rehearsal->result);
    }
    policy_free(rehearsal->policy);
    simulation_close(rehearsal->stage);
}

enum baton_err policy_trial_verdict(const struct policy_trial *rehearsal, struct baton_error *error)
{
    const struct policy *policy = rehearsal->policy;

    if (!rehearsal->explored || !rehearsal->result.failed) {
        return BATON_OK;
    }
    return baton_fail(
        error, BATON_INVALID, "%s:%d: exploration: %s", policy_file(policy), policy_line(policy),
        rehearsal->result.failure.text);
}

static void say_runs(const struct policy_trial *rehearsal, char *text, size_t size)
{
    const struct explore_result *result = &rehearsal->result;
    char what[64] = "single faults";

    if (rehearsal->faults > 1) {
        snprintf(what, sizeof what, "faults, up to %d at once,", rehearsal->faults);
    }
    snprintf(
        text, size, "%lld runs in %lld.%lld s: %s%s at each decision%s",
        (long long)result->done.runs, (long long)(result->took_ms / 1000),
        (long long)(result->took_ms % 1000 / 100),
        result->failed     ? ""
        : result->complete ? "all "
                           : "the first ",
        what,
        result->failed     ? ", until one failed"
        : result->complete ? ""
                           : "; not all of them in this time");
}

void policy_trial_format(const struct policy_trial *rehearsal, char *text, size_t size)
{
    const char *endless = rehearsal->result.endless;
    size_t used;

    if (!rehearsal->explored) {
        snprintf(text, size, "not explored");
        return;
    }
    say_runs(rehearsal, text, size);
    used = strlen(text);
    if (endless[0] != '\0') {
        snprintf(text + used, size - used, "; the group never settles: %s", endless);
    }
}

/* ---- What was rehearsed ---------------------------------------------------------------- */

static uint64_t add_text(uint64_t hash, const char *text)
{
    for (; text != NULL && *text != '\0'; text++) { /* FNV-1a */
        hash = (hash ^ (unsigned char)*text) * 0x100000001b3u;
    }
    return (hash ^ (text == NULL ? 2u : 1u)) * 0x100000001b3u;
}

static uint64_t add_pairs(uint64_t hash, const struct world_pair *pair, int count)
{
    for (int i = 0; i < count; i++) {
        hash = add_text(add_text(hash, pair[i].name), pair[i].value);
    }
    return add_text(hash, NULL);
}

static uint64_t add_elements(uint64_t hash, const struct site_element *element, int count)
{
    for (int i = 0; i < count; i++) {
        hash = add_text(hash, element[i].tag);
        hash = add_pairs(hash, element[i].attribute, element[i].n_attributes);
        hash = add_pairs(hash, element[i].setting, element[i].n_settings);
    }
    return hash;
}

uint64_t policy_trial_digest(const struct policy *policy, const struct site *site)
{
    uint64_t hash = policy_digest(policy);
    int i;

    hash = add_text(hash, site->group);
    hash = add_text(hash, site->floating);
    hash = add_text(hash, site->interface);
    for (i = 0; i < site->n_further; i++) {
        hash = add_text(add_text(hash, site->further[i].ip), site->further[i].interface);
    }
    hash = add_text(hash, site->share);
    hash = add_text(hash, site->gateway) + site->ask;
    for (i = 0; i < site->n_ping_hosts; i++) {
        hash = add_text(hash, site->ping_host[i]);
    }
    for (i = 0; i < site->n_nodes; i++) {
        hash = add_text(hash, site->node[i].name);
        hash = add_text(hash, site->node[i].address);
        hash = add_text(hash, site->node[i].transport) + (uint64_t)site->node[i].priority;
    }
    hash = add_elements(hash, site->resource, site->n_resources);
    hash = add_elements(hash, site->requirement, site->n_requirements);
    hash = add_elements(hash, site->fence, site->n_fences);
    hash = add_pairs(hash, site->param, site->n_params);
    for (i = 0; i < site->n_secrets; i++) {
        hash = add_text(hash, site->secret[i]);
    }
    return hash;
}

/* A policy trial lints a policy and plays the common failures and a planned move in the simulator.
 * It can also explore it.
 *
 * Only `baton policy check` runs a trial. It forks, and blocks up to its time limit. */
#pragma once

#include "dry_run/simulation.h"
#include "engine/policy/lint/lint.h"
#include "sim/explore/explore.h"

#define POLICY_TRIAL_TIME_MS 60000 /* default time limit for simulating one group's policy */

struct policy_trial_setup {
    struct simulation *simulation; /* borrowed */
    int faults;                    /* maximum simultaneous faults to explore; 0: no search */
    int64_t time_ms;               /* time limit; 0: POLICY_TRIAL_TIME_MS */
    int jobs;                      /* parallel processes; 0: one per CPU core */
    lint_found_fn *found;
    void (*progress)(void *arg, const struct explore_progress *progress); /* optional callback */
    void *arg; /* passed to the warning and progress callbacks */
};

struct policy_trial {
    json_t *failures;      /* see dry_run_failures and comparison.c */
    json_t *notes;         /* [{ line, text }]: what is worth knowing, but may well be intended */
    json_t *parts;         /* see own_parts_inspect; NULL unless it was compared with its base */
    struct policy *policy; /* for inspection only (see lint.h); NULL if loading failed */
    int warnings;          /* number of lint, missing-hook and skipped-simulation warnings */
    int faults;
    bool is_unwell;         /* the simulated group is not well even without a fault */
    bool stays_down;        /* after a failure from which the base policy recovers */
    const json_t *dead_row; /* of `failures`: a dead service that the policy leaves down; or NULL */
    bool has_lost_base;     /* nothing watches a service, and a <set> has no effect */
    bool explored;
    struct explore_result result; /* has a failure of any part; the rest only if `explored` */
};

/* Loads, lints and explores a policy, reading its file only once. If the simulator can't answer the
 * policy's status checks, the exploration is skipped with a warning. BATON_OK means that the trial
 * ran, not that the policy passed; see policy_trial_error. Always call
 * policy_trial_fini afterwards. */
enum baton_err policy_trial_run(
    const struct policy_trial_setup *setup, struct policy_trial *out, struct baton_error *error);
void policy_trial_fini(struct policy_trial *trial);

/* Returns BATON_OK if the policy passed its trial, else BATON_INVALID and "file:line: why". */
enum baton_err policy_trial_error(const struct policy_trial *trial, struct baton_error *error);

/* Returns BATON_REFUSED if the policy has a warning, or leaves a dead service down. */
enum baton_err policy_trial_strict_error(
    const struct policy_trial *trial, struct baton_error *error);

/* policy_trial_summarize writes a summary such as "412 runs in 2.1 s: all single faults …", of
 * at most POLICY_TRIAL_TEXT_MAX bytes. */
#define POLICY_TRIAL_TEXT_MAX (GROUP_TEXT_MAX + 256)
void policy_trial_summarize(const struct policy_trial *trial, char *text, size_t size);

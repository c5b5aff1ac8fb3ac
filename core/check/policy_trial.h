/* The rehearsal of a policy: lint and a short exploration, before anybody trusts it.
 *
 * `baton policy check`, `batond --check` and with it every reload go through here, so all say
 * the same. Forks and blocks, for as long as it is given; never in the daemon's own loop.
 */
#ifndef BATON_CHECK_POLICY_TRIAL_H
#define BATON_CHECK_POLICY_TRIAL_H

#include "check/simulation.h"
#include "engine/policy/lint/lint.h"
#include "sim/explore/explore.h"

#define REHEARSE_TIME_MS 60000 /* for one group, where nobody says another time */

struct rehearsal_setup {
    const char *file, *lua_directory;
    const struct policy_limits *limits;
    const struct site *site;
    const char *hooks_directory;      /* NULL: there is no configuration */
    const struct config_peers *peers; /* NULL: one controller acts on all nodes */
    struct run_store store;           /* with `peers`: where the members of etcd run */
    int faults;                       /* at once; 0: 1 */
    int64_t time_ms;                  /* 0: REHEARSE_TIME_MS */
    int jobs;                         /* 0: as many as there are cores */
    lint_found_fn *found;
    void (*progress)(void *arg, const struct explore_progress *progress); /* may be NULL */
    void *arg;                                                            /* of both */
};

struct policy_trial {
    struct simulation *stage;
    struct policy *policy; /* to be looked at, not to be run: see lint.h. NULL: it does not load */
    int warnings;          /* of lint, of its fence, or that it can't be explored */
    int faults;
    bool explored;
    struct explore_result result; /* where it was explored */
};

/* Load, lint and explore it; all are given the same text, read once. A policy whose
 * status the simulated world can't answer is not explored. That is a warning. BATON_OK says that it
 * was rehearsed, not that it went well; else what loader_policy or explore say. `policy_trial_fini`
 * in any case. */
enum baton_err policy_trial_run(
    const struct rehearsal_setup *setup, struct policy_trial *out, struct baton_error *error);
void policy_trial_fini(struct policy_trial *rehearsal);

/* BATON_OK where nothing was found. Else BATON_INVALID: "file:line: " and what went wrong. */
enum baton_err policy_trial_verdict(
    const struct policy_trial *rehearsal, struct baton_error *error);

/* What was tried, in a sentence: "412 runs in 2.1 s: all single faults …". It takes up to
 * REHEARSAL_TEXT_MAX. */
#define REHEARSAL_TEXT_MAX (GROUP_TEXT_MAX + 256)
void policy_trial_format(const struct policy_trial *rehearsal, char *text, size_t size);

/* A number for a policy and the site it was loaded for: equal where both were the same. */
uint64_t policy_trial_digest(const struct policy *policy, const struct site *site);

#endif

/* What lint.c, which runs a policy, and lint_table.c, which reads its table, share. */
#ifndef BATON_ENGINE_POLICY_LINT_LINT_INTERNAL_H
#define BATON_ENGINE_POLICY_LINT_LINT_INTERNAL_H

#include "engine/policy/host.h"

struct lint {
    struct policy *policy;
    lint_found_fn *found;
    void *arg;
    int count;
    uint32_t read;         /* probes that some verdict read */
    uint32_t read_fit;     /* probes that `health` read */
    uint32_t bare;         /* probes that are taken for a condition, and that has been said */
    bool fit_says_yes;     /* in some situation */
    bool fit_says_nil;     /* without a reason, though no probe was unknown */
    bool fit_says_nothing; /* not even nil, though no probe was unknown */
    bool broke;            /* a verdict broke a rule, and that has been said */
    struct group *group;
    struct group_effects *fx;
};

/* Counts a finding, and passes it on to the caller of lint_policy. */
void lint_report(struct lint *lint, struct host_place place, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* The line of the policy's table. */
struct host_place lint_table_place(const struct lint *lint);

/* `place`, or the line of the policy's table if it has no line. */
struct host_place lint_place(const struct lint *lint, struct host_place place);

/* Reports on rules, address and probes. The verdicts must have run: it asks what they read. */
void lint_rules_and_probes(struct lint *lint);

/* Reports on the limits of each remediation. */
void lint_remediation(struct lint *lint);

#endif

/* Lint: finds constructs in a policy that are valid but almost certainly mistakes.
 *
 * Lint checks the values in the policy's table, and evaluates the verdicts on a scratch group whose
 * probes are set to ok, failed and unknown in turn. Sequences of faults are tested by the explorer
 * instead (core/sim/explore). */
#pragma once

#include "engine/policy/policy.h"

/* Receives one finding: the problem and how to fix it. `text` has no final full stop and is valid
 * during the call; `file` is valid as long as the policy. */
typedef void lint_found_fn(void *arg, const char *file, int line, const char *text);

/* Returns BATON_INVALID for a mistake that makes the policy useless: a function that returns
 * nothing or the wrong type. This is quick. The preconditions are those of lint_policy, which may
 * follow. */
enum baton_err lint_validate(struct policy *policy, struct baton_error *error);

/* Checks a freshly loaded policy that is not bound to a group, and returns the number of findings.
 * Their order is deterministic. Lint runs the policy's
 * functions, so the policy should not be used afterwards. */
int lint_policy(struct policy *policy, lint_found_fn *found, void *arg);

/* The part of lint_policy that runs none of the policy's functions. */
void lint_values(struct policy *policy, lint_found_fn *found, void *arg);

/* Reports only what the loader has found in the policy's text. Runs none of its functions. */
int lint_text(const struct policy *policy, lint_found_fn *found, void *arg);

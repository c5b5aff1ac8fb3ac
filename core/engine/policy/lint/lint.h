/* Lint: what is legal in a policy, and surely a mistake all the same.
 *
 * The table's figures are looked at, and the verdicts are asked on a stage of their own: a
 * group whose probes are set to ok, failed and unknown in turn. What a policy does when
 * things go wrong one after the other is the explorer's business (core/sim/explore).
 */
#ifndef BATON_ENGINE_POLICY_LINT_LINT_H
#define BATON_ENGINE_POLICY_LINT_LINT_H

#include "engine/policy/policy.h"

/* One finding: what is odd, and what to do about it. `text` ends without a full stop and
 * is valid during the call, `file` as long as the policy. */
typedef void lint_found_fn(void *arg, const char *file, int line, const char *text);

/* Look at a policy that was just loaded and is bound to no group; it should not be run
 * afterwards, as its verdicts were asked. Findings come in the order of the table, the same
 * in every run. `source` is the text of its file. Returns how many. */
int lint_policy(struct policy *policy, const char *source, lint_found_fn *found, void *arg);

#endif

/* Plays one planned move without any fault in the simulated world.
 *
 * The explorer accepts a move that fails safely and ends where it began. So it does not notice a
 * policy with which every move ends like that.
 */
#ifndef BATON_CHECK_MOVE_TRIAL_H
#define BATON_CHECK_MOVE_TRIAL_H

#include "sim/explore/explore.h"

/* Returns true if the move starts something too early, or if a step fails and the target never
 * becomes active. `failure` then has the reason, and a scenario that the caller frees. `table` is
 * that of the policy of `setup`. */
bool move_trial_fails(
    const struct run_setup *setup, const struct policy_table *table,
    struct explore_failure *failure);

#endif

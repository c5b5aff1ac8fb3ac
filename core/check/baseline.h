/* Plays the common failures of a group with the default policy, to compare another policy with. */
#ifndef BATON_CHECK_BASELINE_H
#define BATON_CHECK_BASELINE_H

#include "check/simulation.h"

/* Returns the rows of dry_run_failures for the simulation's servers and fences, with the default
 * policy and its default settings. `rules` are those of the simulation's own policy. Returns NULL
 * if the default policy can't run this group. The caller frees the result. */
json_t *baseline_play_failures(
    const struct simulation *simulation, const struct group_rules *rules);

#endif

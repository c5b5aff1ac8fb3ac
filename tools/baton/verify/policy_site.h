/* Where a policy would run: for commands that load one without a daemon. */
#ifndef BATON_VERIFY_POLICY_SITE_H
#define BATON_VERIFY_POLICY_SITE_H

#include "baton/cli/baton.h"
#include "check/simulation.h"
#include "engine/policy/policy.h"

/* Two nodes that stand for any, where no configuration is named. */
void policy_site_example(struct site *site);

/* --lua, else the folder beside the program's build tree, else the installed one. `path` is
 * room for it; what is returned may be something else. */
const char *policy_site_find_lua(const struct args *args, char *path, size_t size);

/* --set over what the configuration sets, as it would. `pair` is kept by the site. */
void policy_site_add_sets(
    const struct args *args, struct site *site, struct world_pair *pair, size_t max);

/* On standard error, before a group of a configuration is simulated: what is better there than with
 * batond. */
void policy_site_warn(struct simulation *stage);

#endif

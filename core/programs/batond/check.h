/* Checks a whole configuration: loads and lints each group's policy, and simulates faults with
 * it.
 *
 * Used by `batond --check`, and in a child process by a reload. Blocks for some seconds per
 * group. */
#ifndef BATON_PROGRAMS_BATOND_CHECK_H
#define BATON_PROGRAMS_BATOND_CHECK_H

#include "base/error.h"

#include <stdbool.h>

#define CHECK_TIME_MS     3000  /* time limit for simulating faults in one group */
#define CHECK_TIME_ALL_MS 30000 /* time limit for simulating faults in all groups */

/* Format of the line that a configuration check prints per group: a hash of policy and settings. */
#define CHECK_DIGEST "digest %016llx\n"

/* Checks the configuration without starting anything. Prints warnings to stderr and a summary for
 * each group to stdout. The error has one line per problem, with the file and, if known, the line
 * number.
 *
 * With `for_reload`, a running daemon waits for the result: the check uses one core at the lowest
 * priority, and prints CHECK_DIGEST lines instead of summaries. `node`: see config_load_for_daemon.
 */
enum baton_err check_configuration(
    const char *file, const char *node, bool for_reload, struct baton_error *error);

struct config;

/* Returns BATON_INVALID if two groups of this node have no address and the same resource names.
 * Peers use these names to recognize a renamed group without an address. */
enum baton_err check_distinct_resources(const struct config *config, struct baton_error *error);

#endif

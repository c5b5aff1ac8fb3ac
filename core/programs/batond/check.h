/* The check of a whole configuration: load, lint and explore the policy of every group.
 *
 * `batond --check` does this, and a reload does it in a child process. Blocks, for some
 * seconds a group.
 */
#ifndef BATON_PROGRAMS_BATOND_CHECK_H
#define BATON_PROGRAMS_BATOND_CHECK_H

#include "base/error.h"

#include <stdbool.h>

#define CHECK_TIME_MS     3000  /* to explore one group in */
#define CHECK_TIME_ALL_MS 30000 /* to explore all groups in, however many there are */

/* The line that says that a group was checked, with its policy_trial_digest. */
#define CHECK_DIGEST "digest %016llx\n"

/* Warnings go to standard error, what was tried to standard output. Starts nothing. The error
 * has one line for each thing that is wrong, each with file and, where there is one, line.
 *
 * `for_reload`: a daemon waits for this and goes on with its work meanwhile: on one core only
 * and with the least priority, and instead of what was tried a CHECK_DIGEST for each group.
 * `node`: as in config_load_as. */
enum baton_err check_run(
    const char *file, const char *node, bool for_reload, struct baton_error *error);

struct config;

/* Peers recognize a renamed group without an address by the names of its resources. BATON_INVALID
 * if two groups of this node can't be told apart in that way. */
enum baton_err check_groups_differ(const struct config *config, struct baton_error *error);

#endif

/* Checks a whole configuration: loads and lints each group's policy. Nothing is simulated.
 *
 * Used by `batond --check`, and in a child process by a reload. */
#pragma once

#include "base/error.h"

#include <jansson.h>
#include <stdbool.h>

/* Format of the line that a configuration check prints per group: a hash of policy and settings. */
#define CHECK_DIGEST "digest %016llx\n"

/* Checks the configuration without starting anything. Prints warnings to stderr.
 * The error has one line per problem, with the file and, if known, the line
 * number.
 *
 * Unless `running` is NULL, a running daemon waits for the result: the check prints CHECK_DIGEST
 * lines. `running` has those lines of the daemon's groups; of these, only the first with each
 * policy file is linted. It also prints a line for each policy file and module; see
 * check_complete_snapshot. `node` and `candidate`: see check_load_config. */
enum baton_err check_configuration(
    const char *file, const char *node, const char *running, const json_t *candidate,
    struct baton_error *error);

struct config;
struct policy;

/* Like config_load_for_daemon. `candidate` is that of struct control_dry_run, or NULL. */
enum baton_err check_load_config(
    const char *file, const char *node, const json_t *candidate, struct config **out,
    struct baton_error *error);

/* A reload does not load the policies of all groups. This reads the files that its check has listed
 * in `lines` into the snapshot, and refuses any that have changed since. */
enum baton_err check_complete_snapshot(
    const struct config *config, const char *lines, struct baton_error *error);

/* Returns true if `lines` has the CHECK_DIGEST line of this policy and its settings. */
bool check_has_digest(const char *lines, const struct policy *policy);

/* Returns an error if a policy file has a mistake that makes it useless (see lint_validate), or if
 * batond lacks the rights for the resources of a <local/> node. */
enum baton_err check_policy_files(const struct config *config, struct baton_error *error);
/* Like check_policy_files, but skips no enabled group, and so completes the snapshot. */
enum baton_err check_all_policies(const struct config *config, struct baton_error *error);

/* Runs the preflight checks, for baton and baton-migrate.
 *
 * The result is the JSON that --json prints: {"ok","groups":[{"group","ok","at","checks":[…]}]},
 * see status_json_readiness. */
#pragma once

#include "baton.h"

struct context;

/* Runs all checks. If a signal interrupts them, prints an error and returns NULL. */
json_t *preflight_run(const struct args *args, struct context *context);
/* Runs only the first group's checks whose names begin with `prefix`, on one node or with NULL on
 * all. Returns them in an array. A check that a signal has interrupted has not passed. */
json_t *preflight_run_some(
    const struct args *args, struct context *context, const char *prefix, const char *node);

/* Returns true for a check that has not passed, but fails nothing: a missing or old drill. */
bool preflight_is_advice(const json_t *check);

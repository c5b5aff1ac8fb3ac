/* `baton preflight`: preflight.c runs the checks, and preflight_text.c prints the result.
 *
 * The result is the JSON that --json prints: {"ok","groups":[{"group","ok","at","checks":[…]}]},
 * see control_json_readiness. */
#ifndef BATON_VERIFY_PREFLIGHT_H
#define BATON_VERIFY_PREFLIGHT_H

#include "baton/cli/baton.h"

struct context;

/* Runs all checks. If a signal interrupts them, prints an error and returns NULL. */
json_t *preflight_run(const struct args *args, struct context *context);
void preflight_print_tables(const json_t *result);

/* Implements --script. Returns the exit code. */
int preflight_write_script(const struct args *args);

/* Returns true for a check that has not passed, but fails nothing: a missing or old drill. */
bool preflight_is_advice(const json_t *check);

#endif

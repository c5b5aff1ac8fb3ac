/* `baton preflight`: preflight.c asks, and preflight_text.c prints the result.
 *
 * The result is the JSON that --json gives: {"ok","groups":[{"group","ok","at","checks":[…]}]},
 * see control_json_readiness.
 */
#ifndef BATON_VERIFY_PREFLIGHT_H
#define BATON_VERIFY_PREFLIGHT_H

#include "baton/cli/baton.h"

struct context;

/* Make all checks. NULL: it was stopped by a signal, which is printed. */
json_t *preflight_ask(const struct args *args, struct context *context);
void preflight_text(const json_t *result);

#endif

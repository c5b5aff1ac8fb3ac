/* A small policy for runs in the simulated world: Postfix and an address move. */
#ifndef BATON_TESTS_MAIL_POLICY_H
#define BATON_TESTS_MAIL_POLICY_H

#include "scenario/run.h"

/* For `load` of a run_setup. */
enum baton_err mail_policy_load(
    void *arg, struct world *world, const struct scenario *loaded_for, struct site *of,
    struct policy **out, struct baton_error *failed);

#endif

/* A small policy for runs in the simulated world: Postfix and an address move. */
#ifndef BATON_TESTS_MAIL_POLICY_H
#define BATON_TESTS_MAIL_POLICY_H

#include "scenario/run.h"

/* server01, server02 and server03, or the first two. */
struct site mail_site(const char *group, int n_nodes, bool among_peers);

/* For `load` of a run_setup. */
enum baton_err mail_policy_load(
    void *arg, struct world *world, const struct scenario *loaded_for, struct site *of,
    struct policy **out, struct baton_error *failed);

#endif

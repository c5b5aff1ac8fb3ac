/* A group put on stage: what the configuration and its policy file say, made ready to run in
 * the simulated world. `baton simulate`, `explore` and `policy check`, `batond --check` and
 * the benchmarks begin here. Reads files; blocks; for command lines and child processes.
 */
#ifndef BATON_CHECK_SIMULATION_H
#define BATON_CHECK_SIMULATION_H

#include "base/error.h"
#include "config/config.h"
#include "engine/policy/policy.h"
#include "sim/scenario/run.h"

struct simulation {
    struct config *config;            /* NULL where there is none */
    const struct config_group *group; /* NULL likewise */
    const char *policy_file, *lua_directory;
    struct policy_limits limits;
    struct site site;
    struct run_peers peers; /* all zero where there are none */
    struct run_pool pool;   /* all zero unless controllers share the groups */
    struct run_store store; /* where the configuration puts the members of etcd */
    char *policy_text;      /* read once, so that a thousand runs read no file */
    size_t policy_len;
    struct stage_module *modules; /* likewise, when they are asked for first */
    struct policy_chunk *chunks;
};

/* From a configuration file; `group` NULL: its first that is enabled; `lua_directory` NULL:
 * the configuration's. BATON_NOT_FOUND names the groups there are. */
enum baton_err simulation_open(
    const char *config_file, const char *group, const char *lua_directory, struct simulation **out,
    struct baton_error *error);
/* One policy file for a site that the caller made, and keeps. */
enum baton_err simulation_open_policy(
    const char *policy_file, const char *lua_directory, const struct policy_limits *limits,
    const struct site *site, struct simulation **out, struct baton_error *error);
void simulation_close(struct simulation *stage);
/* Run it with a Baton on every node, as `peers` says; NULL: with one controller for all. */
void simulation_among(struct simulation *stage, const struct config_peers *peers);

/* Fill in group, site, peers, pool, store, load and load_arg of a run's set-up. */
void simulation_setup(struct simulation *stage, struct run_setup *setup);

#endif

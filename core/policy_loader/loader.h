/* Loads a policy from its file, with the modules of the Lua directory.
 *
 * The daemon, `batond --check` and `baton policy check` all use this code, so a policy that
 * passes the check also loads in the daemon. The functions block: use them only at start, reload
 * or check. */
#pragma once

#include "config/config.h"
#include "engine/policy/policy.h"
#include "engine/world.h"

#define LOADER_FILE_MAX (1024 * 1024) /* size limit of a policy or module, in bytes */

/* The files that earlier loads have read and compiled, for the groups of one configuration. It
 * starts zeroed, and does not notice a change of a file. */
struct loader_cache {
    struct loader_file *files;
    struct policy_chunk *chunks;
};

/* Empties the cache. The policies that were loaded with it stay valid. */
void loader_clear_cache(struct loader_cache *cache);

/* Frees only the bytecode. The files remain, so that a dry run loads what the daemon has loaded. */
void loader_trim_cache(struct loader_cache *cache);

/* Returns true if one of the administrator's files in the cache has `word` in quotes. */
bool loader_has_string(const struct loader_cache *cache, const char *word);

struct loader_options {
    struct loader_cache *cache; /* may be NULL */
    /* Has the administrator's files before the disk does; may be NULL. A daemon's snapshot gets
     * only files that were read with `check_trust`. */
    struct snapshot *snapshot;
    const char *file;
    const char *lua_directory; /* `require` searches this directory, then its subdirectories */
    const struct site *site;   /* group configuration; must outlive the policy */
    struct policy_limits limits;
    struct world *world;
    bool check_trust; /* the policy will control real nodes: its files must pass
                         trust_check_path */
    bool is_unused;   /* no daemon would run the policy, so its files stay out of a snapshot */
    bool checks;      /* also load the standard readiness checks; see policy_source */
    bool shares_code; /* with the other policies of `cache`; see policy_source */
    /* Callback that registers extra Lua globals for the policy; NULL: loader_add_globals. */
    void (*add_globals)(struct lua_State *L);
};

/* Registers the Lua functions that need a library: failover_settings, parse_json and local_time.
 * [-0, +0] MAY_THROW */
void loader_add_globals(struct lua_State *L);

/* Reads and runs a policy file, and validates its rules as group_new would. Refuses a file that is
 * not regular, too large or world-writable, because a policy runs commands on the nodes. With
 * `check_trust`, the whole path must also pass trust_check_path. Fails with
 * BATON_NOT_FOUND, BATON_INVALID, BATON_LIMIT or BATON_IO; the message names the file and, if
 * known, the line. */
enum baton_err loader_load_policy(
    const struct loader_options *options, struct policy **out, struct baton_error *error);

/* loader_read_file reads a regular file that is neither too large nor world-writable.
 * loader_read_module reads a module from the Lua directory of the `struct loader_options` at `arg`.
 * The caller frees `*text` with free(). */
enum baton_err loader_read_file(
    const char *file, char **text, size_t *len, struct baton_error *error);
enum baton_err loader_read_module(
    void *arg, const char *name, char **text, size_t *len, char *file, size_t file_size,
    struct baton_error *error);

/* Like loader_read_module, but reads each file only once for a policy file and its cache. */
enum baton_err loader_read_cached(
    void *arg, const char *name, char **text, size_t *len, char *file, size_t file_size,
    struct baton_error *error);

/* Loads the policy of a configured group, with all readiness checks. Fills in `site`. Both `site`
 * and `config` must outlive the policy. */
enum baton_err loader_load_group(
    const struct config *config, const struct config_group *group, struct world *world,
    struct site *site, struct policy **out, struct baton_error *error);

/* Returns the options of loader_load_group, for a caller to adjust. Fills `site`. */
struct loader_options loader_make_options(
    const struct config *config, const struct config_group *group, struct world *world,
    struct site *site);

/* Returns an I/O interface that does nothing, for loading a policy only to inspect it. It starts no
 * requests and has no journal, so it can't serve a controller. */
struct world *loader_stub_world(void);

/* Returns a hash of a policy and its group's configuration, to detect a change of either. */
uint64_t loader_hash(const struct policy *policy, const struct site *site);

/* Binds a policy to a new group state without a history, which the caller frees after it. */
struct group *loader_bind_empty_state(struct policy *policy, struct world *world);

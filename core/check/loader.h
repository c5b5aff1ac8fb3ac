/* Loading a policy from its file, with the modules of the Lua directory.
 *
 * The daemon, `batond --check` and `baton policy check` load through here, so that what
 * passes the check loads in the daemon. Blocks; for start, reload and checks only.
 */
#ifndef BATON_CHECK_LOADER_H
#define BATON_CHECK_LOADER_H

#include "config/config.h"
#include "engine/policy/policy.h"
#include "engine/world.h"

#define LOADER_FILE_MAX (1024 * 1024) /* bytes of a policy or module */

struct loader_want {
    const char *file;
    const char *lua_directory; /* `require` looks there, then in its subfolders */
    const struct site *site;   /* borrowed by the policy: must outlive it */
    struct policy_limits limits;
    struct world *world;
    bool acts;   /* who reads them acts by them: trust_path of trust.h */
    bool checks; /* with the checks that every policy gets, see policy_source */
    void (*add_globals)(struct lua_State *L); /* NULL: loader_add_globals */
};

/* For policy_source.add_globals: failover_settings. [-0, +0] MAY_THROW */
void loader_add_globals(struct lua_State *L);

/* Read the file and run it. A file that everybody may write (or with `acts` anybody but root and
 * us, as may no folder on the way to it), that is no regular file or
 * that is too large is refused: whoever writes a policy commands the nodes. Also checked
 * is what group_new would say to its rules. BATON_NOT_FOUND, BATON_INVALID, BATON_LIMIT,
 * BATON_IO; the error names the file, and the line where there is one. */
enum baton_err loader_policy(
    const struct loader_want *want, struct policy **out, struct baton_error *error);

/* The same from a text that was read before; the file of `want` only names it. Without
 * reading a file of its own: `source` reads the modules. */
enum baton_err loader_source(
    const struct loader_want *want, const struct policy_source *source, struct policy **out,
    struct baton_error *error);

/* What it reads with: a policy's file or a module's, checked as said above, and a module of
 * the folder that the `struct loader_want` at `arg` names. `*text` is freed with free(). */
enum baton_err loader_read(const char *file, char **text, size_t *len, struct baton_error *error);
enum baton_err loader_read_module(
    void *arg, const char *name, char **text, size_t *len, char *file, size_t file_size,
    struct baton_error *error);

/* The same as the configuration says it for one of its groups, with all checks. `site` is filled
 * in, and must outlive the policy, as `config` must. */
enum baton_err loader_group(
    const struct config *config, const struct config_group *group, struct world *world,
    struct site *site, struct policy **out, struct baton_error *error);

/* What loader_group loads, for a caller who changes it before loader_policy. Fills in `site`. */
struct loader_want loader_want_group(
    const struct config *config, const struct config_group *group, struct world *world,
    struct site *site);

/* loader_group for batond, which makes no checks where the configuration wants none. */
enum baton_err loader_watched_group(
    const struct config *config, const struct config_group *group, struct world *world,
    struct site *site, struct policy **out, struct baton_error *error);

/* A world in which nothing happens: to load a policy and only look at it. */
struct world *loader_world(void);

#endif

/* What a policy sees only in baton-migrate. */
#ifndef BATON_MIGRATE_REWRITER_H
#define BATON_MIGRATE_REWRITER_H

struct lua_State;

/* For policy_source.add_globals: rewriter, failover_settings, failover_config, and migrating =
 * true. [-0, +0] MAY_THROW */
void rewriter_register(struct lua_State *L);

#endif

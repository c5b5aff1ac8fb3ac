/* Several controllers share the groups of one configuration.
 *
 * Each has a lease in the store, and each group belongs to one of those that are there: which one,
 * all work out in the same way, from the names alone (rendezvous hashing), so that nobody has to
 * decide it, and one that comes or goes moves no group between the others. A controller
 *
 *   takes   a group that is its own by that, once nobody has it,
 *   gives   one that is another's now, when nothing is under way there,
 *   loses   all as soon as it can't prove its lease any more, before the store ends that.
 *
 * What the next one has to know (who owns the group with which epoch, what was under way) is kept
 * in the store: a record counts as written when the journal has it and the store too, in a
 * transaction that only who has the group can make. Since a step waits for its record, a controller
 * that was stopped or cut off, and does not know yet that others have its groups, begins no step
 * there; and one that was under way gives no further command.
 *
 * Knows no libevent and no socket: the store is behind the door (engine/world.h, WORLD_POOL).
 */
#ifndef BATON_ENGINE_POOL_POOL_H
#define BATON_ENGINE_POOL_POOL_H

#include "base/error.h"
#include "engine/group/memory.h"
#include "engine/lease/protocol/client.h"

#define POOL_TAKES_MAX  16   /* at once */
#define POOL_GIVES_MAX  16   /* each second: not more than another one can take */
#define POOL_REFUSED_MS 1000 /* until a group that somebody still has is asked for again */

struct pool;

/* The group is this one's: watch it. `memory` is what the last one kept; where nobody did (`known`
 * false) it is to be filled with what is known here. Numbers of records and plans may be raised. */
typedef void pool_took_fn(void *arg, int group, bool known, struct group_memory *memory);
/* For a pool_took_fn: `own` is what the journal here says. What the store has kept counts, but the
 * numbers of records and plans go on from both. */
void pool_go_on_from(struct group_memory *memory, const struct group_memory *own);
/* It is not any more: its controller has to be gone when this returns. */
typedef void pool_lost_fn(void *arg, int group, const char *why);
/* Is something under way there, so that it can't be given now? */
typedef bool pool_busy_fn(void *arg, int group);

struct pool_setup {
    struct world *world;      /* borrowed */
    const char *self;         /* this one's name; borrowed, like the groups */
    int64_t ttl_ms, renew_ms; /* of the lease */
    int64_t stop_ms;          /* so long before its end all groups are lost */
    const char *first;        /* NULL; for the simulator: who has all groups while it is there */
    int n_groups;
    const struct site *group;
    pool_took_fn *took;
    pool_lost_fn *lost;
    pool_busy_fn *busy;
    void *arg;
};

struct pool *pool_new(const struct pool_setup *setup);

/* Replace the borrowed groups after a reload: first the old ones in their old order, then any new
 * ones. Those are shared out from the next renewal on; no old one changes hands. */
void pool_grow(struct pool *pool, const struct site *group, int n_groups);

/* After the controllers and the journal. Nobody is told that groups are lost. NULL is fine. */
void pool_free(struct pool *pool);

/* The world that the groups' controllers get. */
struct world *pool_world(struct pool *pool);

/* Lose all groups and end the lease, so that others take them: as soon as the store has the last
 * records, after 2 s at most, and where something was under way after `stop_ms`. `done` is called
 * when the store has answered, or does not; then nothing goes on but pool_free. */
void pool_end(struct pool *pool, void (*done)(void *arg), void *arg);

struct pool_state {
    int n_controllers; /* that are there, this one included; 0: the store has not said yet */
    int n_groups, n_here;
    int64_t proven_ms; /* until then this one may have groups; of the world's clock. 0: not now */
    const char *other; /* a controller with other groups, so that some may be nobody's; "" */
    const char *why;   /* why it has none, or what went wrong last; "" */
};
void pool_look(const struct pool *pool, struct pool_state *state);

/* For the explorer: `hash` with all that decides what it does next. */
uint64_t pool_digest(const struct pool *pool, const struct lease_names *names, uint64_t hash);

const char *pool_self(const struct pool *pool);

/* Who is there, 0 to n_controllers - 1, in the order of their names. */
const char *pool_controller(const struct pool *pool, int i);

/* Whose is the group, by the names that are there? "": nobody is known to be there. NULL: there is
 * none of that name. */
const char *pool_whose(const struct pool *pool, const char *group);

#endif

/* What the files of core/engine/pool share: pool.c has the lease and who has what, replicate.c
 * hands records on to the store, saved_state.c says what stands there. */
#ifndef BATON_ENGINE_POOL_INTERNAL_H
#define BATON_ENGINE_POOL_INTERNAL_H

#include "engine/pool/pool.h"
#include "engine/world_proxy.h"

#define POOL_NAMES_MAX 256 /* controllers */

enum pool_has {
    POOL_OTHERS = 0, /* or nobody's */
    POOL_TAKING,
    POOL_OURS,
    POOL_GIVING, /* not watched any more; the store has our name there, and gets the last records */
};

/* Records on their way, to the journal and to the store. */
struct pool_job {
    struct pool_member *member;
    int64_t seq;
    world_recorded_fn *done;
    void *arg;
    bool written; /* the journal has written them */
    bool refused; /* the journal has refused them */
    struct baton_error error;
    struct pool_job *prev, *next;
};

struct pool_member { /* a group */
    struct pool *pool;
    int index; /* in the pool's groups */
    enum pool_has has;
    bool wanted;      /* it is this one's by the names */
    uint64_t request; /* TAKE or GIVE */
    int64_t again_ms; /* not asked for before */
    /* While it is ours, and until the store has the last records: */
    struct group_memory *memory;
    int64_t revision; /* of what is kept */
    int64_t seq;      /* of the last record in that; -1: nothing of ours is there yet */
    char *text;       /* on its way there */
    int64_t text_seq; /* `text` has all records up to this one */
    uint64_t keeping; /* that request, or the pause before it is made again */
    struct pool_job *jobs;
};

struct pool {
    struct world_proxy front;    /* first: what pool_world gives */
    struct lease_client *client; /* the world behind that */
    struct pool_setup setup;
    char self[GROUP_NAME_MAX];
    struct pool_member **member; /* [n_groups]; requests point at them, so they never move */
    int n_here, n_taking, next;  /* next: who is looked at first when one is taken */
    int gives;                   /* since the last renewal */
    int n_names;
    char name[POOL_NAMES_MAX][GROUP_NAME_MAX];
    char groups[16];                     /* a sum of their names and nodes */
    char other[GROUP_NAME_MAX];          /* a controller whose configuration has others; "" */
    int64_t sent_ms, good_ms;            /* the last renewal, and the last that succeeded */
    bool proven;                         /* its lease is, by that one */
    uint64_t renewal, pause, end, retry; /* requests under way; 0: none */
    int64_t end_at_ms;                   /* then it ends, whatever the store has */
    void (*ended)(void *arg);            /* not NULL: it ends */
    void *ended_arg;
    bool silent; /* the store does not answer, and that was said */
    char why[GROUP_TEXT_MAX];
};

static inline struct world *pool_behind(const struct pool *pool)
{
    return pool->front.behind;
}

static inline const struct site *pool_group_of(const struct pool_member *member)
{
    return &member->pool->setup.group[member->index];
}

/* Ask the store about a group; `member` NULL: about the controllers. */
uint64_t pool_ask(
    struct pool *pool, enum world_pool_op op, const struct pool_member *member, const char *text,
    int64_t timeout_ms, world_done_fn *done, void *arg);
uint64_t pool_sleep(struct pool *pool, int64_t ms, world_done_fn *done, void *arg);
void pool_stop(struct pool *pool, uint64_t *request);
void pool_lose(struct pool_member *member, const char *why);
/* The store has all that is known of the group; or it says that another one has the group. */
void pool_kept(struct pool_member *member);
void pool_not_kept(struct pool_member *member, const char *why);

/* ---- replicate.c -------------------------------------------------------------------------------
 */

/* From now on, or not any more: keep what the group's records say. `text`: what the last one kept,
 * "" for nothing. The group's controller is begun in between. */
void replicate_begin(struct pool_member *member, const char *text, int64_t revision);
void replicate_end(struct pool_member *member);
/* Is all in the store that the records say? Also where none are kept. */
bool replicate_is_done(const struct pool_member *member);
/* The operation `record` of the world in front. */
void replicate_record(
    struct world *world, const char *group, const struct group *names,
    const struct group_record *records, int count, world_recorded_fn *done, void *arg);

/* ---- saved_state.c
 * ------------------------------------------------------------------------------- */

/* As JSON, nodes by their names; for memory_free. */
char *saved_state_write(const struct group_memory *memory, const struct site *group);
/* What can't be understood pauses the group, and says why. */
void saved_state_read(const char *text, const struct site *group, struct group_memory *memory);

#endif

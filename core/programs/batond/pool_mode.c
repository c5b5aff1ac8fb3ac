/* Groups that are shared with other controllers: those that the pool says are this one's are
 * watched, each from where the last one left it. */
#include "base/memory.h"
#include "engine/pool/pool.h"
#include "programs/batond/internal.h"

#include <stdlib.h>
#include <string.h>

struct pool_mode {
    struct daemon *daemon;
    struct pool *pool;
    int n_groups;
    struct site *group;
    const struct config_group **config; /* the same */
    bool ends;
};

static int shared_find(const struct pool_mode *shared, int group)
{
    return daemon_find_group(shared->daemon, shared->group[group].group);
}

/* What the store has kept counts. Only the numbers of records go on from the journal here, too: its
 * owner is an old one, and may be configured no more. */
static enum baton_err merge(
    struct pool_mode *shared, int group, bool known, struct group_memory *memory,
    struct baton_error *error)
{
    const struct site *what = &shared->group[group];
    struct group_memory own;
    enum baton_err err;

    if (!known) {
        return daemon_recall(shared->daemon, shared->config[group], memory, error);
    }
    err = journal_recall(shared->daemon->journal, what, &own, error);
    if (err != BATON_OK && err != BATON_INVALID) {
        return err;
    }
    pool_go_on_from(memory, &own);
    memory_free(own.start_record);
    return BATON_OK;
}

static void on_took(void *arg, int group, bool known, struct group_memory *memory)
{
    struct pool_mode *shared = arg;
    struct baton_error error;

    if (merge(shared, group, known, memory, &error) != BATON_OK ||
        daemon_add_group(shared->daemon, shared->config[group], memory, &error) != BATON_OK) {
        daemon_log(
            shared->daemon, WORLD_ALERT, shared->group[group].group,
            "not watched: %s; then start this controller again", error.text);
        return;
    }
}

static void on_lost(void *arg, int group, const char *why)
{
    const struct pool_mode *shared = arg;
    int index = shared_find(shared, group);

    (void)why;
    if (index >= 0) {
        daemon_drop_group(shared->daemon, index);
    }
}

static bool is_busy(void *arg, int group)
{
    const struct pool_mode *shared = arg;
    int index = shared_find(shared, group);

    return index >= 0 && controller_is_busy(shared->daemon->controller[index]);
}

/* The pool knows a group by its index, so each keeps its place, and new ones come last. */
static void shared_describe(struct pool_mode *shared, const struct config *config)
{
    struct site *before = shared->group;
    int n_before = shared->n_groups;

    free((void *)shared->config);
    shared->group = calloc((size_t)config->n_groups + 1, sizeof shared->group[0]);
    shared->config = calloc((size_t)config->n_groups + 1, sizeof(struct config_group *));
    for (int i = 0; i < config->n_groups; i++) {
        const struct config_group *group = &config->group[i];
        int place = 0;

        if (!group->enabled) {
            continue;
        }
        while (place < n_before && strcmp(before[place].group, group->name) != 0) {
            place++;
        }
        place = place < n_before ? place : shared->n_groups++;
        config_site(config, group, &shared->group[place]);
        shared->config[place] = group;
    }
    free(before);
}

void pool_mode_reload(struct pool_mode *shared, const struct config *config)
{
    shared_describe(shared, config);
    pool_grow(shared->pool, shared->group, shared->n_groups);
}

void pool_mode_new(struct daemon *daemon)
{
    const struct config *config = daemon->config->config;
    struct pool_mode *shared = daemon->shared = calloc(1, sizeof *shared);
    struct pool_setup setup = {
        .world = daemon->world,
        .self = config->pool->self,
        .ttl_ms = config->pool->ttl_ms,
        .renew_ms = config->pool->renew_ms,
        .stop_ms = CONFIG_POOL_STOP_MS + CONFIG_POOL_MARGIN_MS,
        .took = on_took,
        .lost = on_lost,
        .busy = is_busy,
        .arg = shared,
    };

    shared->daemon = daemon;
    shared_describe(shared, config);
    setup.n_groups = shared->n_groups;
    setup.group = shared->group;
    shared->pool = pool_new(&setup);
    daemon->world = pool_world(shared->pool);
    daemon_log(
        daemon, WORLD_INFO, NULL, "this is %s, one of several controllers; %d group(s) to share",
        config->pool->self, shared->n_groups);
}

void pool_mode_free(struct pool_mode *shared)
{
    if (shared == NULL) {
        return;
    }
    if (shared->pool != NULL) {
        shared->daemon->world = shared->daemon->live;
    }
    pool_free(shared->pool);
    free(shared->group);
    free((void *)shared->config);
    free(shared);
}

const struct pool *pool_mode_pool(const struct pool_mode *shared)
{
    return shared->pool;
}

static void on_shared_ended(void *arg)
{
    event_base_loopbreak(((struct daemon *)arg)->base);
}

void pool_mode_end(struct pool_mode *shared)
{
    if (shared->ends) { /* told twice: whoever does so will not wait for the store */
        on_shared_ended(shared->daemon);
        return;
    }
    shared->ends = true;
    pool_end(shared->pool, on_shared_ended, shared->daemon);
}

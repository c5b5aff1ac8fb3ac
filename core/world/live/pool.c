/* What a controller that shares groups with others asks of the store: a dialogue of
 * core/lease/etcd/pool.c, carried on here. */
#include "world/live/internal.h"
#include "world/live/store.h"

#include <stdio.h>
#include <string.h>

struct pool {
    struct live_request head;
    struct store_call *call;
    struct etcd_pool_op op;
    char text[ETCD_DETAIL_MAX + 320];
};

static void live_pool_go_on(struct pool *pool, enum etcd_next next, const char *endpoint);

static struct pool *pool_of(struct live_request *request)
{
    return (struct pool *)request;
}

static void on_live_pool_answer(
    void *arg, enum etcd_meaning meaning, const char *text, const char *endpoint)
{
    struct pool *pool = arg;
    enum etcd_next next = etcd_pool_hear(&pool->op, meaning, text);
    char from[300];

    snprintf(from, sizeof from, "%s: ", endpoint);
    store_call_stop(pool->call);
    pool->call = NULL;
    live_pool_go_on(pool, next, from);
}

static void live_pool_go_on(struct pool *pool, enum etcd_next next, const char *endpoint)
{
    const struct etcd_pool_op *op = &pool->op;
    struct world_result result = {.outcome = op->end.outcome, .code = -1, .value = op->end.value};
    const char *path;
    char *body;

    if (next == ETCD_ASK) {
        body = etcd_pool_ask(op, &path);
        pool->call =
            store_call_start(pool->head.live->store, path, body, on_live_pool_answer, pool);
        return;
    }
    snprintf(pool->text, sizeof pool->text, "%s%s", endpoint, op->end.detail);
    result.detail = pool->text;
    result.out = op->out;
    result.out_len = op->out != NULL ? strlen(op->out) : 0;
    live_request_end(&pool->head, &result);
}

static bool live_pool_start(
    struct live_request *request, const struct world_request *wanted, char *why, size_t why_size)
{
    struct pool *pool = pool_of(request);
    struct live *live = request->live;
    const char *prefix;

    if (live->store == NULL) {
        live->store = store_new(live, why, why_size);
    }
    if (live->store == NULL) {
        return false;
    }
    prefix = config_etcd(live_config(live))->prefix;
    live_pool_go_on(
        pool,
        etcd_pool_begin(
            &pool->op, store_pool(live->store), prefix, wanted,
            live->world.ops->random(&live->world)),
        "");
    return true;
}

static void live_pool_at_deadline(struct live_request *request, struct world_result *result)
{
    struct pool *pool = pool_of(request);

    store_say_silence(pool->call, request->timeout_ms, pool->text, sizeof pool->text);
    result->detail = pool->text;
}

static void live_pool_stop(struct live_request *request)
{
    struct pool *pool = pool_of(request);

    store_call_stop(pool->call);
    etcd_pool_fini(&pool->op);
}

const struct live_kind live_kind_pool = {
    .size = sizeof(struct pool),
    .start = live_pool_start,
    .stop = live_pool_stop,
    .on_deadline = WORLD_UNKNOWN,
    .at_deadline = live_pool_at_deadline,
};

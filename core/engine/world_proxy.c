#include "engine/world_proxy.h"

static struct world *inner_world(struct world *world)
{
    return ((struct world_proxy *)world)->behind;
}

static enum group_outcome proxy_check_stub(struct world *world, int node, const char *check)
{
    return world_check_stub(inner_world(world), node, check);
}

static enum group_outcome proxy_probe_stub(struct world *world, int node, const char *probe)
{
    return world_probe_stub(inner_world(world), node, probe);
}

static bool proxy_value_stub(struct world *world, int node, const char *probe, double *value)
{
    return world_value_stub(inner_world(world), node, probe, value);
}

static int64_t proxy_now_ms(struct world *world)
{
    return world_now_ms(inner_world(world));
}

static int64_t proxy_wall_ms(struct world *world)
{
    return inner_world(world)->ops->wall_ms(inner_world(world));
}

static int64_t proxy_cpu_time_ns(struct world *world)
{
    return world_cpu_time_ns(inner_world(world));
}

static uint64_t proxy_random(struct world *world)
{
    return inner_world(world)->ops->random(inner_world(world));
}

static uint64_t proxy_start(
    struct world *world, const struct world_request *request, world_done_fn *done, void *arg)
{
    return world_start(inner_world(world), request, done, arg);
}

static void proxy_cancel(struct world *world, uint64_t request)
{
    world_cancel(inner_world(world), request);
}

static void proxy_record(
    struct world *world, const char *group, const struct group *names,
    const struct group_record *records, int count, world_recorded_fn *done, void *arg)
{
    inner_world(world)->ops->record(inner_world(world), group, names, records, count, done, arg);
}

static void proxy_observe(
    struct world *world, const char *group, const char *node, const char *probe,
    enum group_outcome outcome, int64_t latency_us, const char *detail)
{
    inner_world(world)->ops->observe(
        inner_world(world), group, node, probe, outcome, latency_us, detail);
}

static void proxy_log(struct world *world, const struct world_log *line)
{
    inner_world(world)->ops->log(inner_world(world), line);
}

void world_proxy_init(struct world_proxy *front, struct world *to)
{
    front->ops = (struct world_ops){
        .check_stub = proxy_check_stub,
        .probe_stub = proxy_probe_stub,
        .value_stub = proxy_value_stub,
        .now_ms = proxy_now_ms,
        .wall_ms = proxy_wall_ms,
        .cpu_time_ns = proxy_cpu_time_ns,
        .random = proxy_random,
        .start = proxy_start,
        .cancel = proxy_cancel,
        .record = proxy_record,
        .observe = proxy_observe,
        .log = proxy_log,
    };
    front->world.ops = &front->ops;
    front->behind = to;
}

#include "engine/world_proxy.h"

static struct world *behind(struct world *world)
{
    return ((struct world_proxy *)world)->behind;
}

static int64_t front_world_now_ms(struct world *world)
{
    return world_now_ms(behind(world));
}

static int64_t front_world_wall_ms(struct world *world)
{
    return behind(world)->ops->wall_ms(behind(world));
}

static int64_t meter_ns(struct world *world)
{
    return world_meter_ns(behind(world));
}

static uint64_t front_world_random_number(struct world *world)
{
    return behind(world)->ops->random(behind(world));
}

static uint64_t front_world_start(
    struct world *world, const struct world_request *request, world_done_fn *done, void *arg)
{
    return world_start(behind(world), request, done, arg);
}

static void front_world_cancel(struct world *world, uint64_t request)
{
    world_cancel(behind(world), request);
}

static void front_world_record(
    struct world *world, const char *group, const struct group *names,
    const struct group_record *records, int count, world_recorded_fn *done, void *arg)
{
    behind(world)->ops->record(behind(world), group, names, records, count, done, arg);
}

static void front_world_observe(
    struct world *world, const char *group, const char *node, const char *probe,
    enum group_outcome outcome, int64_t latency_us, const char *detail)
{
    behind(world)->ops->observe(behind(world), group, node, probe, outcome, latency_us, detail);
}

static void front_world_log_line(struct world *world, const struct world_log *line)
{
    behind(world)->ops->log(behind(world), line);
}

void world_proxy_init(struct world_proxy *front, struct world *to)
{
    front->ops = (struct world_ops){
        .now_ms = front_world_now_ms,
        .wall_ms = front_world_wall_ms,
        .meter_ns = meter_ns,
        .random = front_world_random_number,
        .start = front_world_start,
        .cancel = front_world_cancel,
        .record = front_world_record,
        .observe = front_world_observe,
        .log = front_world_log_line,
    };
    front->world.ops = &front->ops;
    front->behind = to;
}

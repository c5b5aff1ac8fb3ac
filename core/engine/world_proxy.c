#include "engine/world_proxy.h"

static struct world *get_wrapped_io_interface(struct world *world)
{
    return ((struct world_proxy *)world)->behind;
}

static int64_t proxy_now_ms(struct world *world)
{
    return world_now_ms(get_wrapped_io_interface(world));
}

static int64_t proxy_wall_ms(struct world *world)
{
    return get_wrapped_io_interface(world)->ops->wall_ms(get_wrapped_io_interface(world));
}

static int64_t proxy_cpu_time_ns(struct world *world)
{
    return world_cpu_time_ns(get_wrapped_io_interface(world));
}

static uint64_t proxy_random_number(struct world *world)
{
    return get_wrapped_io_interface(world)->ops->random(get_wrapped_io_interface(world));
}

static uint64_t proxy_start_request(
    struct world *world, const struct world_request *request, world_done_fn *done, void *arg)
{
    return world_start_io_request(get_wrapped_io_interface(world), request, done, arg);
}

static void proxy_cancel_request(struct world *world, uint64_t request)
{
    world_cancel_io_request(get_wrapped_io_interface(world), request);
}

static void proxy_write_journal_records(
    struct world *world, const char *group, const struct group *names,
    const struct group_record *records, int count, world_recorded_fn *done, void *arg)
{
    get_wrapped_io_interface(world)->ops->record(
        get_wrapped_io_interface(world), group, names, records, count, done, arg);
}

static void proxy_write_probe_result(
    struct world *world, const char *group, const char *node, const char *probe,
    enum group_outcome outcome, int64_t latency_us, const char *detail)
{
    get_wrapped_io_interface(world)->ops->observe(
        get_wrapped_io_interface(world), group, node, probe, outcome, latency_us, detail);
}

static void proxy_log_line(struct world *world, const struct world_log *line)
{
    get_wrapped_io_interface(world)->ops->log(get_wrapped_io_interface(world), line);
}

void world_proxy_init(struct world_proxy *front, struct world *to)
{
    front->ops = (struct world_ops){
        .now_ms = proxy_now_ms,
        .wall_ms = proxy_wall_ms,
        .cpu_time_ns = proxy_cpu_time_ns,
        .random = proxy_random_number,
        .start = proxy_start_request,
        .cancel = proxy_cancel_request,
        .record = proxy_write_journal_records,
        .observe = proxy_write_probe_result,
        .log = proxy_log_line,
    };
    front->world.ops = &front->ops;
    front->behind = to;
}

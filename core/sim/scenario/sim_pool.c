/* Two controllers that share the group: each has a pool, which says when the group is with it. */
#include "base/memory.h"
#include "internal.h"

static void on_group_taken(void *arg, int group, bool known, struct group_memory *memory)
{
    struct run_instance *instance = arg;
    struct run *run = instance->run;

    (void)group;
    if (known) {
        pool_go_on_from(memory, &instance->memory);
    } else {
        *memory = instance->memory;
        memory->start_record = NULL;
        memory_set_text(&memory->start_record, instance->memory.start_record);
    }
    run->monitor = (int)(instance - run->instance);
    run->sim->monitor = instance->place;
    trace_point(run, RUN_DAEMON, GROUP_NOBODY, true, "a controller takes the group");
    trace_line(
        run, &(struct run_entry){.kind = RUN_DAEMON, .node = GROUP_NOBODY, .level = WORLD_INFO},
        "%s takes the group", scenario_place_name[instance->place]);
    instance_watch(instance, pool_world(instance->pool), memory, &run->failed);
}

static void on_group_lost(void *arg, int group, const char *why)
{
    struct run_instance *instance = arg;
    struct run *run = instance->run;

    (void)group;
    (void)why;
    trace_point(run, RUN_DAEMON, GROUP_NOBODY, false, "a controller lets the group go");
    controller_free(instance->controller);
    instance->controller = NULL;
    request_trace_forget(run, (int)(instance - run->instance));
}

static bool is_group_busy(void *arg, int group)
{
    const struct run_instance *instance = arg;

    (void)group;
    return instance->controller != NULL && controller_is_busy(instance->controller);
}

/* A controller that is freed has last records, which one that is killed does not send. */
static uint64_t start_while_alive(
    struct world *world, const struct world_request *request, world_done_fn *done, void *arg)
{
    struct run_instance *instance = (struct run_instance *)world;

    return instance->dies ? 0 : world_start(instance->front.behind, request, done, arg);
}

void sim_pool_start(struct run_instance *instance)
{
    const struct run_pool *times = instance->run->setup.pool;
    struct pool_setup setup = {
        .world = &instance->front.world,
        .self = scenario_place_name[instance->place],
        .first = scenario_place_name[SIM_CONTROLLER],
        .ttl_ms = times->ttl_ms,
        .renew_ms = times->renew_ms,
        .stop_ms = times->stop_ms,
        .n_groups = 1,
        .group = &instance->site,
        .took = on_group_taken,
        .lost = on_group_lost,
        .busy = is_group_busy,
        .arg = instance};

    world_proxy_init(&instance->front, sim_instance_world(instance->run->sim, instance->place));
    instance->front.ops.start = start_while_alive;
    instance->dies = false;
    instance->pool = pool_new(&setup);
}

void sim_pool_kill(struct run_instance *instance)
{
    instance->dies = true;
    controller_free(instance->controller);
    sim_end_records(instance->run->sim, instance->place);
    pool_free(instance->pool);
    instance->pool = NULL;
}

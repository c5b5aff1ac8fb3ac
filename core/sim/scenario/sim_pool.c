/* Simulates a pool of two controllers, of which one at a time manages the group. */
#include "base/memory.h"
#include "internal.h"

static void on_group_acquired(void *arg, int group, bool known, struct group_memory *memory)
{
    struct run_instance *instance = arg;
    struct run *run = instance->run;

    (void)group;
    if (known) {
        replicate_merge_counters(memory, &instance->memory);
    } else {
        *memory = instance->memory;
        memory->start_record = NULL;
        memory_replace_string(&memory->start_record, instance->memory.start_record);
    }
    run->current = (int)(instance - run->instance);
    run->sim->controller_place = instance->place;
    trace_add_decision(
        run, RUN_DAEMON, GROUP_NOBODY, true, "a controller starts managing the group");
    trace_add_entry(
        run, &(struct run_entry){.kind = RUN_DAEMON, .node = GROUP_NOBODY, .level = WORLD_INFO},
        "%s takes the group", sim_place_name[instance->place]);
    (void)instance_create_controller(instance, pool_world(instance->pool), memory, &run->failed);
}

static void on_group_lost(void *arg, int group, const char *why)
{
    struct run_instance *instance = arg;
    struct run *run = instance->run;

    (void)group;
    (void)why;
    trace_add_decision(
        run, RUN_DAEMON, GROUP_NOBODY, false, "a controller stops managing the group");
    controller_free(instance->controller);
    instance->controller = NULL;
    request_trace_drop_unfinished(run, (int)(instance - run->instance));
}

static bool is_group_busy(void *arg, int group)
{
    const struct run_instance *instance = arg;

    (void)group;
    return instance->controller != NULL && controller_is_busy(instance->controller);
}

static enum controller_obstacle find_obstacle(void *arg, int group)
{
    const struct run_instance *instance = arg;

    (void)group;
    return instance->controller != NULL ? controller_find_obstacle(instance->controller)
                                        : CONTROLLER_NO_OBSTACLE;
}

/* Drops the requests of a killed daemon, such as the last records that controller_free sends. */
static uint64_t start_request(
    struct world *world, const struct world_request *request, world_done_fn *done, void *arg)
{
    struct run_instance *instance = (struct run_instance *)world;

    return instance->being_killed ? 0 : world_start(instance->front.behind, request, done, arg);
}

void sim_pool_join(struct run_instance *instance)
{
    const struct run_pool *times = instance->run->setup.pool;
    struct pool_setup setup = {
        .world = &instance->front.world,
        .self = sim_place_name[instance->place],
        .first = sim_place_name[SIM_CONTROLLER],
        .ttl_ms = times->ttl_ms,
        .renew_ms = times->renew_ms,
        .stop_ms = times->stop_ms,
        .n_groups = 1,
        .group = &instance->site,
        .on_acquired = on_group_acquired,
        .lost = on_group_lost,
        .busy = is_group_busy,
        .obstacle = find_obstacle,
        .arg = instance};

    world_proxy_init(&instance->front, sim_daemon_world(instance->run->sim, instance->place));
    instance->front.ops.start = start_request;
    instance->being_killed = false;
    instance->pool = pool_new(&setup);
}

void sim_pool_kill_daemon(struct run_instance *instance)
{
    instance->being_killed = true;
    controller_free(instance->controller);
    sim_abort_journal_writes(instance->run->sim, instance->place);
    pool_free(instance->pool);
    instance->pool = NULL;
}

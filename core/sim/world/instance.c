/* The instances: a struct world's calls; each one's clock, hanging and being killed. */
#include "base/memory.h"
#include "internal.h"

#include <assert.h>
#include <math.h>
#include <string.h>

static struct sim_instance *instance_of(struct world *world)
{
    return (struct sim_instance *)world;
}

static int node_of(const struct sim_instance *instance)
{
    return instance->place < SIM_NODE ? GROUP_NOBODY : instance->place - SIM_NODE;
}

int sim_instance_place(const struct sim_instance *instance)
{
    return model_real_place(instance->sim, instance->place);
}

bool sim_instance_disk_is_full(const struct sim_instance *instance)
{
    int place = sim_instance_place(instance);

    return instance->disk_full ||
           (place >= SIM_NODE && instance->sim->node[place - SIM_NODE].disk_full);
}

/* ---- Its clock ----------------------------------------------------------------------------- */

static int64_t sim_world_now_ms(struct world *world)
{
    const struct sim_instance *instance = instance_of(world);

    return instance->place < SIM_NODE
               ? instance->sim->now_ms
               : model_clock_ms(instance->sim, node_of(instance), instance->sim->now_ms);
}

/* Rounding apart, the inverse of model_clock_ms: the first moment at which it shows that. */
static int64_t node_true_ms(const struct sim *sim, int node, int64_t its_ms)
{
    const struct sim_node *at = &sim->node[node];
    int64_t then_ms = at->clock_at_ms + at->clock_ms - at->jumped_ms, true_ms;

    true_ms =
        at->clock_at_ms + (int64_t)ceil((double)(its_ms - then_ms) / (1 + at->drift_ppm / 1e6));
    while (model_clock_ms(sim, node, true_ms) < its_ms) {
        true_ms++;
    }
    while (model_clock_ms(sim, node, true_ms - 1) >= its_ms) {
        true_ms--;
    }
    return true_ms;
}

int64_t sim_instance_true_ms(const struct sim_instance *instance, int64_t its_ms)
{
    return instance->place < SIM_NODE ? its_ms
                                      : node_true_ms(instance->sim, node_of(instance), its_ms);
}

static bool ends_at_deadline(const struct event *event)
{
    return event->phase != PHASE_WORKS && event->heap_at >= 0 && event->kind != EVENT_RECORD &&
           event->at_ms == event->deadline_ms;
}

void sim_instance_clock_changed(struct sim *sim, int node, const struct sim_node *before)
{
    struct sim_node after = sim->node[node];
    int i;

    for (i = 0; sim->peers && i < sim->queue->n_events; i++) {
        struct event *event = &sim->queue->event[i];
        int64_t its_ms;
        bool ends;

        if (event->phase == PHASE_FREE || event->instance != 1 + node ||
            event->deadline_ms <= sim->now_ms) {
            continue;
        }
        sim->node[node] = *before;
        its_ms = model_clock_ms(sim, node, event->deadline_ms);
        sim->node[node] = after;
        ends = ends_at_deadline(event);
        event->deadline_ms = node_true_ms(sim, node, its_ms);
        if (ends) {
            queue_take(sim, event);
            queue_put(
                sim, event, event->deadline_ms > sim->now_ms ? event->deadline_ms : sim->now_ms);
        }
    }
}

static int64_t sim_world_wall_ms(struct world *world)
{
    return model_wall_ms(instance_of(world)->sim, node_of(instance_of(world)));
}

static uint64_t sim_world_random_number(struct world *world)
{
    return model_random(&instance_of(world)->sim->random_state);
}

/* ---- What it asks for ------------------------------------------------------------------------ */

/* A new daemon has taken the instance. */
static void sim_world_begin(struct sim_instance *instance)
{
    sim_account(instance->sim);
    if (instance->place >= SIM_NODE && !sim_instance_waits(instance)) {
        availability_wakes(instance->sim, instance);
    }
    instance->killed = false;
}

static uint64_t sim_world_start(
    struct world *world, const struct world_request *request, world_done_fn *done, void *arg)
{
    struct sim_instance *instance = instance_of(world);

    if (instance->killed) {
        sim_world_begin(instance);
    }
    return sim_request_start(instance, request, done, arg);
}

/* What a node was told to do it does all the same; a process on the controller's own machine
 * is killed. */
static void sim_world_let_go(struct sim *sim, struct event *event)
{
    if (event->phase == PHASE_WORKS && event->effect && event->from != event->to) {
        event->u.done = NULL;
    } else {
        queue_free(sim, event);
    }
}

static void sim_world_cancel(struct world *world, uint64_t request)
{
    struct sim *sim = instance_of(world)->sim;
    struct event *event = queue_find(sim, request);

    if (event != NULL && event->kind != EVENT_RECORD) {
        sim_world_let_go(sim, event);
    }
}

/* One block for memory_free, with the start records behind the array. */
static struct group_record *copy_records(const struct group_record *records, int count)
{
    size_t size = (size_t)count * sizeof records[0];
    struct group_record *copy;
    char *texts;

    for (int i = 0; i < count; i++) {
        size += records[i].start_record != NULL ? strlen(records[i].start_record) + 1 : 0;
    }
    copy = memory_zeroed(1, size);
    texts = (char *)(copy + count);
    for (int i = 0; i < count; i++) {
        copy[i] = records[i];
        if (records[i].start_record != NULL) {
            size = strlen(records[i].start_record) + 1;
            copy[i].start_record = memcpy(texts, records[i].start_record, size);
            texts += size;
        }
    }
    return copy;
}

/* ---- What it writes down ------------------------------------------------------------------- */

static void sim_world_record(
    struct world *world, const char *group, const struct group *names,
    const struct group_record *records, int count, world_recorded_fn *done, void *arg)
{
    struct sim_instance *instance = instance_of(world);
    struct sim *sim = instance->sim;
    struct event *event = queue_new(sim);

    (void)group;
    (void)names;
    assert(count > 0);
    event->kind = EVENT_RECORD;
    event->phase = PHASE_ANSWERS;
    event->instance = (int8_t)(instance - sim->instance);
    event->u.recorded = done;
    event->arg = arg;
    event->lost = instance->killed;
    queue_more(event, "");
    event->more->n_records = count;
    event->more->seq = records[count - 1].seq;
    if (sim->on_trace != NULL && !event->lost) {
        event->more->record = copy_records(records, count);
    }
    queue_put(sim, event, sim->now_ms + (event->lost ? 0 : sim->record_ms));
}

static void sim_world_observe(
    struct world *world, const char *group, const char *node, const char *probe,
    enum group_outcome outcome, int64_t latency_us, const char *detail)
{
    struct sim *sim = instance_of(world)->sim;
    struct sim_trace trace = {.kind = SIM_TRACE_OBSERVED, .place = instance_of(world)->place};

    (void)group;
    (void)latency_us;
    if (sim->on_trace == NULL) {
        return;
    }
    trace.node = names_find(NODES_OF(sim), node);
    trace.probe = probe;
    trace.outcome = outcome;
    trace.detail = detail;
    sim->on_trace(sim->on_trace_arg, &trace);
}

static void sim_world_log_line(struct world *world, const struct world_log *line)
{
    const struct sim_instance *instance = instance_of(world);
    struct sim *sim = instance->sim;
    struct sim_trace trace = {.kind = SIM_TRACE_LOG, .place = instance->place, .log = line};

    if (line->level >= sim->trace_level) {
        sim_say(
            sim, "%s%s%s: %s", sim->peers ? sim_place_name(sim, instance->place) : "",
            sim->peers ? " " : "", line->event, line->text);
    }
    if (sim->on_trace != NULL) {
        trace.node = names_find(NODES_OF(sim), line->node);
        sim->on_trace(sim->on_trace_arg, &trace);
    }
}

static const struct world_ops instance_ops = {
    .now_ms = sim_world_now_ms,
    .wall_ms = sim_world_wall_ms,
    .random = sim_world_random_number,
    .start = sim_world_start,
    .cancel = sim_world_cancel,
    .record = sim_world_record,
    .observe = sim_world_observe,
    .log = sim_world_log_line,
};

/* ---- Life ---------------------------------------------------------------------------------- */

void sim_instances_open(struct sim *sim)
{
    int i;

    for (i = 0; i < SIM_INSTANCES; i++) {
        sim->instance[i].world.ops = &instance_ops;
        sim->instance[i].sim = sim;
        sim->instance[i].place = i == 0 ? SIM_CONTROLLER : SIM_NODE + i - 1;
    }
    sim->instance[SIM_INSTANCES - 1].place = SIM_CONTROLLER2;
}

static struct sim_instance *find_instance(const struct sim *sim, int place)
{
    assert(place < SIM_NODE || (sim->peers && place < SIM_NODE + sim->n_nodes));
    return &((struct sim *)sim)->instance[sim_instance_index(place)];
}

struct world *sim_instance_world(struct sim *sim, int place)
{
    return &find_instance(sim, place)->world;
}

uint32_t sim_machine(const struct sim *sim, int place)
{
    return (uint32_t)(place >= SIM_NODE ? sim->node[place - SIM_NODE].boots : 0) * SIM_PLACES +
           (uint32_t)place + 1;
}

bool sim_hangs(const struct sim *sim, int place)
{
    const struct sim_instance *instance = find_instance(sim, place);

    return sim_instance_waits(instance) ||
           (sim_instance_place(instance) >= SIM_NODE &&
            sim->node[sim_instance_place(instance) - SIM_NODE].hung);
}

void sim_instance_hang(struct sim_instance *instance, bool hung, bool stopped)
{
    bool waited = sim_instance_waits(instance),
         away = waited || (instance->killed && instance->sim->peers);

    if (waited && !hung && !stopped) {
        if (!instance->sim->peers || !instance->killed) {
            availability_wakes(instance->sim, instance);
        }
        instance->hung = instance->stopped = false;
        sim_response_resume(instance->sim, instance);
        return;
    }
    instance->hung = hung;
    instance->stopped = stopped;
    if (!away && sim_instance_waits(instance)) {
        instance->away_ms = instance->sim->now_ms;
    }
}

void sim_end_records(struct sim *sim, int place)
{
    int i;

    for (i = 0; i < sim->queue->n_events; i++) {
        struct event *event = &sim->queue->event[i];

        if (event->phase != PHASE_FREE && event->kind == EVENT_RECORD &&
            event->instance == sim_instance_index(place)) {
            event->lost = !event->applied;
            queue_take(sim, event);
            sim_response_written(sim, event);
        }
    }
}

static void kill_record(struct sim_instance *instance, struct event *event, bool keep)
{
    struct sim *sim = instance->sim;
    struct sim_trace trace = {
        .kind = SIM_TRACE_RECORD, .place = instance->place, .node = GROUP_NOBODY};

    if (event->lost || event->applied) {
        return;
    }
    event->lost = !keep || sim_instance_disk_is_full(instance);
    event->applied = !event->lost;
    event->held = false;
    if (event->applied) {
        instance->records += event->more->n_records;
        trace.record = event->more->record;
        trace.n_records = event->more->n_records;
        if (sim->on_trace != NULL) {
            sim->on_trace(sim->on_trace_arg, &trace);
        }
    }
    queue_take(sim, event);
    queue_put(sim, event, sim->now_ms);
}

/* The first of those that were made after that. */
static struct event *next_made(struct sim_instance *instance, uint64_t number)
{
    struct sim *sim = instance->sim;
    struct event *next = NULL;
    int i;

    for (i = 0; i < sim->queue->n_events; i++) {
        struct event *event = &sim->queue->event[i];

        if (event->phase != PHASE_FREE && sim_instance_of(sim, event) == instance &&
            !queue_is_nobodys(event) && event->number > number &&
            (next == NULL || event->number < next->number)) {
            next = event;
        }
    }
    return next;
}

void sim_kill(struct sim *sim, int place, bool keep_records)
{
    struct sim_instance *instance = find_instance(sim, place);
    struct event *event;
    uint64_t number = 0;

    sim_account(sim);
    if (sim->peers && !instance->killed && !sim_instance_waits(instance)) {
        instance->away_ms = sim->now_ms;
    }
    instance->killed = true;
    instance->stopped = false; /* the next one is not */
    sim_consent_forget(sim, instance);
    while ((event = next_made(instance, number)) != NULL) {
        number = event->number;
        if (event->kind == EVENT_RECORD) {
            kill_record(instance, event, keep_records);
        } else if (event->phase == PHASE_WORKS && event->effect && !event->held) {
            event->u.done = NULL; /* a hook's program outlives the daemon that started it */
        } else {
            queue_free(sim, event);
        }
    }
}

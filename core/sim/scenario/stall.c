/* Why nothing moves while nobody serves: what `baton why` would say, in the timeline. */
#include "internal.h"

#include <stdio.h>
#include <string.h>

#define STALL_MS 10000 /* so long nothing is under way: before, a policy may make sure */
#define WHY_MAX  16

/* The same for reasons that differ in their numbers only, as "down for 12 s" does. */
static uint64_t hash_of(const char *text)
{
    uint64_t hash = 0xcbf29ce484222325u;

    for (; *text != '\0'; text++) {
        if (strchr("0123456789.", *text) == NULL) {
            hash = (hash ^ (unsigned char)*text) * 0x100000001b3u; /* FNV-1a */
        }
    }
    return hash;
}

static bool is_new(struct stall *stall, uint64_t reason)
{
    int i;

    for (i = 0; i < stall->n_reported; i++) {
        if (stall->reported[i] == reason) {
            return false;
        }
    }
    if (stall->n_reported == STALL_REPORTED_MAX) {
        return false;
    }
    stall->reported[stall->n_reported++] = reason;
    return true;
}

static void stall_tell(
    struct run *run, const struct run_instance *instance, const struct controller_why *why)
{
    struct run_entry entry = {
        .kind = RUN_NOTICE, .node = why->node, .level = WORLD_WARNING, .name = "still"};
    bool illegal = why->legal[0] != '\0';

    if (!is_new(&run->stall, hash_of(illegal ? why->legal : why->why))) {
        return;
    }
    run->speaker = instance->node;
    trace_line(
        run, &entry, "nothing moves: %s → %s: %s%s%s", run_node_name(run, why->node),
        fsm_state_name(why->to), why->why, illegal ? "; not allowed now: " : "", why->legal);
    run->speaker = GROUP_NOBODY;
}

static void tell_reasons(struct run *run, const struct run_instance *instance)
{
    struct controller_why why[WHY_MAX];
    int n = controller_why(instance->controller, why, WHY_MAX), i;

    for (i = 0; i < n && i < WHY_MAX; i++) {
        if (why[i].to == FSM_FAILING_OVER) {
            stall_tell(run, instance, &why[i]);
        }
    }
}

static bool is_under_way(const struct run *run)
{
    int i;

    for (i = 0; i < run->n_instances; i++) {
        const struct controller *controller = run->instance[i].controller;

        if (controller != NULL && group_is_busy(controller_group(controller))) {
            return true;
        }
    }
    return false;
}

void stall_look(struct run *run)
{
    int i;

    if (!run->texts) {
        return;
    }
    if (run->moment.client) {
        run->stall.n_reported = 0;
    }
    if (run->moment.client || is_under_way(run)) {
        run->stall.since_ms = run->sim->now_ms;
        return;
    }
    for (i = 0; i < run->n_instances && run->sim->now_ms - run->stall.since_ms >= STALL_MS; i++) {
        if (run->instance[i].controller != NULL && !sim_hangs(run->sim, run->instance[i].place)) {
            tell_reasons(run, &run->instance[i]);
        }
    }
}

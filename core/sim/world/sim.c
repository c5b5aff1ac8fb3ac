/* Life and time. */
#include "sim/world/sim.h"
#include "base/memory.h"
#include "internal.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

/* ---- The trace, for tests ------------------------------------------------------------------ */

void sim_say(struct sim *sim, const char *format, ...)
{
    char line[1200];
    va_list args;
    size_t wanted;

    if (!sim->trace_on) {
        return;
    }
    va_start(args, format);
    vsnprintf(line, sizeof line, format, args);
    va_end(args);
    wanted = sim->trace_len + strlen(line) + 40;
    if (wanted > sim->trace_size) {
        sim->trace_size = wanted < 65536 ? 65536 : wanted * 2;
        sim->trace = memory_resize(sim->trace, sim->trace_size);
    }
    sim->trace_len += (size_t)snprintf(
        sim->trace + sim->trace_len, sim->trace_size - sim->trace_len, "%7.2f %s\n",
        (double)sim->now_ms / 1000, line);
}

/* ---- Life ---------------------------------------------------------------------------------- */

struct sim *sim_new(uint64_t seed)
{
    struct sim *sim = memory_zeroed(1, sizeof *sim);

    queue_start(sim);
    sim->inside = memory_zeroed(1, sizeof *sim->inside);
    sim_instances_open(sim);
    sim_store_open(sim);
    sim->random_state = seed;
    sim->inside->loss_state = ~seed;
    sim->home = GROUP_NOBODY;
    sim->ssh_port = SIM_SSH_PORT;
    sim->exec_ms = 50;
    sim->probe_ms = 5;
    sim->record_ms = 2;
    sim->fence = SIM_FENCE_WORKS;
    sim->count.two_first_ms = sim->unsafe.at_ms = -1;
    sim->inside->lifecycle_ms = GROUP_NEVER_MS;
    sim->trace_level = WORLD_INFO;
    return sim;
}

void sim_free(struct sim *sim)
{
    if (sim == NULL) {
        return;
    }
    for (int i = 0; i < SIM_INSTANCES; i++) {
        sim_end_records(sim, sim->instance[i].place);
    }
    sim_store_close(sim);
    queue_stop(sim);
    memory_free(sim->inside);
    memory_free(sim->injected_faults);
    memory_free(sim->trace);
    memory_free(sim);
}

void sim_set_peers(struct sim *sim, const struct sim_peers *peers)
{
    int i;

    sim->peers = true;
    sim->guard_ms = peers->times.guardian_ms;
    sim->inside->setup = *peers;
    for (i = 0; i < SIM_NODES_MAX; i++) {
        sim->inside->guard[i].there = peers->guardian;
    }
}

/* ---- Time ------------------------------------------------------------------------------------ */

int64_t sim_due_ms(const struct sim *sim)
{
    const struct event *first = queue_first(sim);

    return first != NULL && first->at_ms < sim->inside->lifecycle_ms ? first->at_ms
                                                                     : sim->inside->lifecycle_ms;
}

bool sim_has_job(const struct sim *sim)
{
    return sim->inside->lifecycle_ms != GROUP_NEVER_MS;
}

bool sim_step(struct sim *sim, int64_t until_ms)
{
    int64_t due_ms = sim_due_ms(sim);

    if ((queue_first(sim) == NULL && !sim_has_job(sim)) || due_ms > until_ms) {
        return false;
    }
    sim->steps++;
    if (due_ms > sim->now_ms) {
        sim->now_ms = due_ms;
        sim->stuck = 0;
    } else {
        sim->stuck++;
    }
    if (sim_has_job(sim) && due_ms == sim->inside->lifecycle_ms) {
        lifecycle_run(sim);
    } else {
        sim_response_due(sim, queue_first(sim));
    }
    sim_store_follow_nodes(sim); /* a fence or a watchdog may have switched a node off */
    return true;
}

void sim_run(struct sim *sim, int64_t until_ms)
{
    while (sim_step(sim, until_ms)) {
    }
    if (until_ms > sim->now_ms) {
        sim->now_ms = until_ms;
        sim->stuck = 0;
    }
    sim_account(sim);
}

/* What the store says of all that it has, and who waits for that. */
#include "base/memory.h"
#include "internal.h"

#include <inttypes.h>
#include <stdio.h>

void hear_release(struct shared_snapshot *snapshot)
{
    if (snapshot != NULL && --snapshot->refs == 0) {
        memory_free(snapshot);
    }
}

/* One for all who hear of the same revision. */
static struct shared_snapshot *take_snapshot(struct sim *sim)
{
    struct sim_store *store = sim->store;
    const struct store_keys *now = &store->now;
    struct store_snapshot *snapshot;
    int i;

    if (store->snapshot == NULL) {
        store->snapshot = memory_zeroed(1, sizeof *store->snapshot);
        store->snapshot->refs = 1;
        store->snapshot->holder_lease = now->holder_lease;
        snapshot = &store->snapshot->snapshot;
        snapshot->revision = now->revision;
        snapshot->epoch = now->epoch;
        snapshot->holder = now->holder;
        snapshot->granted_at = now->granted_at;
        snapshot->how = now->how;
        snapshot->passed = now->passed;
        snprintf(snapshot->why, sizeof snapshot->why, "%s", now->why);
        snapshot->paused = now->paused;
        snprintf(snapshot->paused_why, sizeof snapshot->paused_why, "%s", now->paused_why);
        snapshot->forwarded = now->forwarded;
        snapshot->answer = now->answer;
        for (i = 0; i < sim->n_nodes; i++) {
            if (store->member[i] != NULL) {
                snapshot->member[snapshot->n_members++] = *store->member[i];
            }
        }
    }
    store->snapshot->refs++;
    return store->snapshot;
}

static bool is_mine(const struct sim *sim, const struct event *event)
{
    const struct shared_snapshot *snapshot = event->more->snapshot;
    int64_t lease = sim->store->instance[event->instance].lease;

    /* Before the first renewal of a run: the lease that it will take up. */
    return snapshot->holder_lease != 0 && (sim->store->instance[event->instance].known
                                               ? snapshot->holder_lease == lease
                                               : snapshot->snapshot.holder == event->instance - 1);
}

bool hear_tell(struct sim *sim, struct event *event)
{
    int64_t way_ms = event->late_ms;

    if (sim->store->lost || event->held || event->more->ask->seen == sim->store->now.revision ||
        !model_open(sim, event->from, SIM_STORE) ||
        !model_passes(sim, SIM_STORE, event->from, &way_ms) ||
        sim->now_ms + way_ms > event->deadline_ms) {
        return false;
    }
    event->more->snapshot = take_snapshot(sim);
    event->code = 0;
    answer_says(event, END_SAID, "revision %" PRId64, sim->store->now.revision);
    event->phase = PHASE_ANSWERS;
    queue_take(sim, event);
    queue_put(sim, event, sim->now_ms + way_ms);
    return true;
}

void hear_spread(struct sim *sim)
{
    int i;

    for (i = 0; sim->store != NULL && i < sim->queue->n_events; i++) {
        struct event *event = &sim->queue->event[i];

        if (event->phase == PHASE_WAITS && event->kind == EVENT_LEASE) {
            hear_tell(sim, event);
        }
    }
}

void hear_result(struct sim *sim, const struct event *event, struct world_result *result)
{
    struct sim_store *store = sim->store;

    if (event->op == WORLD_LEASE_RENEW && event->end == END_SAID_NO) {
        store->instance[event->instance].gone = false; /* and now it is told */
    } else if (event->op == WORLD_LEASE_FORWARD && event->end == END_SAID) {
        result->value = event->value;
    } else if (event->more->snapshot != NULL) {
        event->more->snapshot->snapshot.mine = is_mine(sim, event);
        result->snapshot = &event->more->snapshot->snapshot;
    }
}

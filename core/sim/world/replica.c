/* A disk that DRBD replicates between two nodes, set up as lua/resources/drbd.lua needs it. The
 * thing "service:drbd:NAME" is up on the primary. Its copy is asked for, and acted on, as
 * "copy:NAME.VERB". A resynchronization takes no time.
 *
 * The invariant: Baton never promotes a copy that lacks writes. */
#include "base/memory.h"
#include "internal.h"

#include <stdio.h>
#include <string.h>

#define PRIMARY     "service:drbd:"
#define COPY        "copy:"
#define OUTPUT_MAX  128
#define HANDLER_PID 4711
#define FOREVER_MS  (3600 * INT64_C(1000))

enum {
    STALE = 1 << 0,         /* the peer has written without it; DRBD does not know that */
    OUTDATED = 1 << 1,      /* DRBD was told so */
    CONSISTENT = 1 << 2,    /* it has booted without its peer, so DRBD can't say */
    PEER_OUTDATED = 1 << 3, /* the handler has let it go on alone */
    PROMOTING = 1 << 4,     /* its promotion waits for the handler */
    DOUBTED = 1 << 5,       /* the controller has seen the peer's handler wait */
};

bool replica_is(const char *thing)
{
    return strncmp(thing, PRIMARY, strlen(PRIMARY)) == 0;
}

static bool is_connected(const struct sim *sim)
{
    return !model_is_silent(sim, SIM_NODE) && !model_is_silent(sim, SIM_NODE + 1) &&
           model_open(sim, SIM_NODE, SIM_NODE + 1);
}

static bool is_promoting(const struct sim_thing *thing)
{
    return thing->job == SIM_JOB_STARTING && (thing->copy & PROMOTING) != 0;
}

bool replica_is_suspended(const struct sim *sim, const struct sim_thing *thing)
{
    return sim->has_replica && thing->up && (thing->copy & PEER_OUTDATED) == 0 &&
           replica_is(thing->name) && !is_connected(sim);
}

bool sim_copy_is_current(const struct sim_thing *thing)
{
    return (thing->copy & ~(PEER_OUTDATED | PROMOTING)) == 0;
}

void replica_update(struct sim *sim)
{
    for (int node = 0; sim->has_replica && node < sim->n_nodes; node++) {
        for (int i = 0; i < sim->node[node].n_things; i++) {
            struct sim_thing *thing = &sim->node[node].thing[i];

            if (is_connected(sim)) {
                thing->job = is_promoting(thing) ? SIM_JOB_NONE : thing->job;
                thing->copy &= DOUBTED;
            } else if (
                !sim->node[node].on && (thing->copy & PEER_OUTDATED) == 0 &&
                replica_is(thing->name)) {
                thing->copy |= CONSISTENT;
            }
        }
    }
}

static void check_promotion(struct sim *sim, int node, const struct sim_thing *thing)
{
    if ((thing->copy & STALE) != 0 && sim->unsafe.at_ms < 0) {
        sim->unsafe.at_ms = sim->now_ms;
        snprintf(
            sim->unsafe.text, sizeof sim->unsafe.text, "the stale copy of %s on %s was promoted",
            thing->name + strlen(PRIMARY), sim->node[node].name);
    }
}

bool replica_holds_back(struct sim *sim, struct sim_thing *thing)
{
    thing->copy &= (uint8_t)~PROMOTING;
    if (!sim->has_replica || !replica_is(thing->name) || is_connected(sim)) {
        return false;
    }
    if ((thing->copy & (OUTDATED | CONSISTENT | PEER_OUTDATED)) == 0) {
        thing->copy |= PROMOTING;
        thing->job = SIM_JOB_STARTING;
        thing->job_ms = sim->now_ms + FOREVER_MS;
    }
    return (thing->copy & (OUTDATED | CONSISTENT | PROMOTING)) != 0;
}

/* As scripts/drbd/copy.sh prints it. */
static void report_state(
    struct sim *sim, struct event *event, const struct sim_thing *thing, struct sim_thing *peer)
{
    bool is_suspended = replica_is_suspended(sim, thing);
    bool waits = is_suspended || is_promoting(thing);

    if (waits) {
        peer->copy |= DOUBTED;
    } else if (is_connected(sim)) {
        peer->copy &= (uint8_t)~DOUBTED;
    }
    event->more->out = memory_zeroed(1, OUTPUT_MAX);
    snprintf(
        event->more->out, OUTPUT_MAX, "role=%s disk=%s peer=%s suspended=%s waiter=%d handler=yes",
        thing->up ? "Primary" : "Secondary",
        (thing->copy & OUTDATED) != 0     ? "Outdated"
        : (thing->copy & CONSISTENT) != 0 ? "Consistent"
                                          : "UpToDate",
        is_connected(sim) ? "UpToDate" : "none", is_suspended ? "fencing" : "no",
        waits ? HANDLER_PID : 0);
}

static void release(struct sim *sim, int node, struct sim_thing *thing, struct sim_thing *peer)
{
    if (is_promoting(thing)) {
        check_promotion(sim, node, thing);
        model_set(sim, node, thing, true);
    }
    if (replica_is_suspended(sim, thing)) {
        thing->copy |= PEER_OUTDATED;
        peer->copy |= STALE;
    }
}

bool replica_serve(struct sim *sim, struct event *event)
{
    char copy[SIM_NAME_MAX], name[2 * SIM_NAME_MAX];
    const char *verb = exec_split(event->more->words, copy);
    struct sim_thing *thing, *peer;

    if (!sim->has_replica || event->node == GROUP_NOBODY ||
        strncmp(copy, COPY, strlen(COPY)) != 0) {
        return false;
    }
    snprintf(name, sizeof name, PRIMARY "%s", copy + strlen(COPY));
    thing = model_thing(sim, event->node, name);
    peer = model_thing(sim, 1 - event->node, name);
    if (thing == NULL || peer == NULL) {
        return false;
    }
    if (strcmp(verb, "state") == 0) {
        report_state(sim, event, thing, peer);
        return true;
    }
    if (strcmp(verb, "release") == 0) {
        release(sim, event->node, thing, peer);
    } else if (strcmp(verb, "refuse") == 0 && is_promoting(thing)) {
        thing->job = SIM_JOB_NONE;
    } else if (strcmp(verb, "outdate") == 0 && !thing->up && !is_connected(sim)) {
        thing->copy |= OUTDATED;
    }
    event->applied = true;
    availability_count(sim, SERVE_BY_COMMAND);
    return true;
}

/* The guardian and the watchdog of each node, and the fencing token that it keeps. */
#include "base/text.h"
#include "internal.h"

#include "base/stop_list.h"

#include <inttypes.h>
#include <string.h>

#define GUARD_WORD_MS 1   /* for a word to it and back, on the same machine */
#define GUARD_STOP_MS 100 /* for the stop commands of resources that stop at once */

static struct sim_guard *guard_of(const struct sim *sim, int node)
{
    return &sim->inside->guard[node];
}

static void set_timer(
    struct sim *sim, uint64_t *timer, enum event_kind kind, int node, int64_t at_ms)
{
    struct event *event = queue_find(sim, *timer);

    if (*timer == 0 || event == NULL) {
        event = queue_new(sim);
        event->kind = (uint8_t)kind;
        event->phase = PHASE_ANSWERS;
        event->instance = (int8_t)(kind == EVENT_GUARDIAN ? 1 + node : 0); /* whose clock */
        event->node = (int8_t)node;
        event->from = event->to = (int8_t)(SIM_NODE + node);
        *timer = event->number;
    }
    event->parked = false;
    event->deadline_ms = at_ms > sim->now_ms ? at_ms : sim->now_ms;
    queue_take(sim, event);
    queue_put(sim, event, event->deadline_ms);
}

static void sim_guard_tell(struct sim *sim, enum sim_trace_kind kind, int node, bool up)
{
    if (sim->on_trace != NULL) {
        sim->on_trace(
            sim->on_trace_arg,
            &(struct sim_trace){.kind = kind,
                                .node = node,
                                .up = up,
                                .outcome = guard_of(sim, node)->failed ? GROUP_FAIL : GROUP_OK});
    }
}

/* ---- The watchdog ---------------------------------------------------------------------------- */

/* It is fed no later than so that the machine is gone when the service must be. */
static void let_watchdog_expire(struct sim *sim, int node)
{
    const struct lease_times *times = &sim->inside->setup.times;
    struct sim_guard *guard = guard_of(sim, node);
    int64_t fed_ms = sim->now_ms, last_ms;

    if (times->watchdog_ms == 0 || guard->watchdog != 0) {
        return;
    }
    if (guard->armed) {
        last_ms = sim_instance_true_ms(&sim->instance[1 + node], guard->until_ms);
        last_ms +=
            times->guardian_ms > times->watchdog_ms ? times->guardian_ms - times->watchdog_ms : 0;
        fed_ms = last_ms < fed_ms ? last_ms : fed_ms;
    }
    set_timer(sim, &guard->watchdog, EVENT_WATCHDOG, node, fed_ms + times->watchdog_ms);
}

static void reset(struct sim *sim, int node)
{
    model_power_off(sim, node);
    availability_count(sim, SERVE_BY_FAULT);
    sim_guard_tell(sim, SIM_TRACE_RESET, node, false);
}

/* ---- The guardian ---------------------------------------------------------------------------- */

static void disarm(struct sim *sim, int node)
{
    struct sim_guard *guard = guard_of(sim, node);

    queue_stop_timer(sim, &guard->timer);
    guard->armed = guard->firing = guard->woken = guard->kills = guard->failed = false;
}

/* False: something of the resource remains. */
static bool stop_thing(struct sim *sim, int node, struct sim_thing *thing, int version, bool kill)
{
    bool is_address = sim_is_address(thing->name);

    /* Without a disk no command starts. The guardian removes an address itself. */
    if (sim->node[node].disk_hangs && !is_address) {
        return false;
    }
    exec_replace(sim, node, thing->name, UINT64_MAX);
    if (thing->outside && !sim_is_stopped(thing)) {
        return !guard_of(sim, node)->checks_ports;
    }
    if (sim_is_stopped(thing) || edit_model_hides(thing, version)) {
        return true;
    }
    if (is_address || (kill && !thing->survives_kill)) {
        model_set(sim, node, thing, false);
    } else {
        lifecycle_stop(sim, node, thing, kill);
    }
    return sim_is_stopped(thing);
}

/* A stop halts at the first resource that remains; a kill does not. False: something remains. */
static bool run_stop_list(struct sim *sim, int node)
{
    const struct sim_guard *guard = guard_of(sim, node);
    struct sim_node *at = &sim->node[node];
    bool stopped = true;

    sim->inside->starts[node] = false;
    for (int i = 0; i < guard->n_stops && (stopped || guard->kills); i++) {
        stopped =
            stop_thing(sim, node, &at->thing[guard->stop[i]], guard->version[i], guard->kills) &&
            stopped;
    }
    stopped = stopped && (!guard->syncs || !at->dirty || lifecycle_sync(sim, node));
    availability_count(sim, SERVE_BY_COMMAND);
    return stopped;
}

static void end_attempt(struct sim *sim, int node, bool stopped)
{
    struct sim_guard *guard = guard_of(sim, node);
    bool is_first = !guard->failed;

    if (stopped) {
        queue_stop_timer(sim, &guard->watchdog);
    } else if (sim->inside->setup.times.watchdog_ms > 0) {
        let_watchdog_expire(sim, node);
    } else {
        sim_excuse(sim, node);
    }
    disarm(sim, node);
    if (!stopped) {
        guard->failed = guard->kills = true;
        set_timer(sim, &guard->timer, EVENT_GUARDIAN, node, sim->now_ms + STOP_LIST_RETRY_MS);
    }
    if (is_first) {
        sim_guard_tell(sim, SIM_TRACE_GUARD, node, false);
    }
}

/* The guardian's deadline has come, or its stop, its kill or its next attempt takes effect. */
static void fire(struct sim *sim, struct event *event)
{
    int node = event->node; /* NOLINT(*-signed-char-misuse,cert-str34-c) */
    struct sim_guard *guard = guard_of(sim, node);
    int64_t stop_ms = sim->guard_ms < GUARD_STOP_MS ? sim->guard_ms : GUARD_STOP_MS;

    if (sim->node[node].hung) {
        event->parked = true;
    } else if (!guard->firing && !guard->failed) {
        guard->firing = true;
        sim_guard_tell(sim, SIM_TRACE_GUARD, node, true);
        set_timer(sim, &guard->timer, EVENT_GUARDIAN, node, sim->now_ms + stop_ms);
    } else if (run_stop_list(sim, node)) {
        end_attempt(sim, node, true);
    } else if (guard->kills) {
        end_attempt(sim, node, false);
    } else {
        guard->kills = true;
        set_timer(sim, &guard->timer, EVENT_GUARDIAN, node, sim->now_ms + sim->guard_ms - stop_ms);
    }
}

void sim_guardian_due(struct sim *sim, struct event *event)
{
    if (event->kind == EVENT_GUARDIAN) {
        fire(sim, event);
    } else {
        int node = event->node; /* NOLINT(*-signed-char-misuse,cert-str34-c) */

        queue_stop_timer(sim, &guard_of(sim, node)->watchdog);
        reset(sim, node);
    }
}

bool sim_guardian_overdue(const struct sim *sim, int node)
{
    const struct sim_guard *guard = guard_of(sim, node);
    const struct event *event = guard->armed ? queue_find((struct sim *)sim, guard->timer) : NULL;

    return event != NULL && sim->node[node].hung &&
           (guard->firing || event->deadline_ms <= sim->now_ms);
}

void sim_guardian_kill(struct sim *sim, int node)
{
    struct sim_guard *guard = guard_of(sim, node);

    if (guard->there && (guard->armed || guard->failed)) {
        guard->saved = true;
        let_watchdog_expire(sim, node);
    }
    disarm(sim, node);
    guard->there = false;
    guard->killed = true;
    availability_count(sim, SERVE_BY_FAULT);
}

bool sim_guardian_is_dead(const struct sim *sim, int node)
{
    return sim->peers && guard_of(sim, node)->killed;
}

void sim_guardian_node_hangs(struct sim *sim, int node)
{
    let_watchdog_expire(sim, node);
}

void sim_guardian_node_goes_on(struct sim *sim, int node)
{
    struct sim_guard *guard = guard_of(sim, node);

    guard->woken = guard->woken || sim_guardian_overdue(sim, node);
    guard->resumed_ms = sim->now_ms;
    if (guard->there && !guard->failed) {
        queue_stop_timer(sim, &guard->watchdog);
    }
}

void sim_guardian_node_off(struct sim *sim, int node)
{
    struct sim_guard *guard = guard_of(sim, node);

    queue_stop_timer(sim, &guard->watchdog);
    disarm(sim, node);
    guard->there = guard->saved = false;
}

void sim_guardian_node_boots(struct sim *sim, int node)
{
    guard_of(sim, node)->there = sim->inside->setup.guardian;
    guard_of(sim, node)->killed = false;
}

/* ---- What its Baton says to it --------------------------------------------------------------- */

static void set_stop_list(struct sim *sim, int node, const char *list)
{
    struct sim_guard *guard = guard_of(sim, node);
    struct stop_list_line line;

    guard->syncs = stop_list_has(list, "share");
    guard->checks_ports = stop_list_has(list, "ports");
    guard->n_stops = 0;
    while (guard->n_stops < SIM_THINGS_MAX && stop_list_read_line(&list, &line)) {
        bool is_thing = strcmp(line.key, "resource") == 0 || strcmp(line.key, "disk") == 0;
        const struct sim_thing *thing = NULL;
        char name[SIM_NAME_MAX];

        if (is_thing) {
            text_copy(name, sizeof name, line.value);
            guard->version[guard->n_stops] = (uint8_t)edit_model_cut_version(name);
            thing = model_thing(sim, node, name);
        }
        if (thing != NULL) {
            guard->stop[guard->n_stops++] = (uint8_t)(thing - sim->node[node].thing);
        }
    }
}

void sim_guardian_start(struct sim *sim, struct event *event, const struct world_request *request)
{
    event->kind = EVENT_GUARD;
    event->op = (uint8_t)request->u.guard.op;
    event->from = event->to = (int8_t)sim_instance_place(sim_instance_of(sim, event));
    queue_more(event, "");
    if (event->instance == 0 || !sim->inside->setup.guardian) {
        sim_response_set(event, END_UNASKED, "there is no guardian");
        sim_response_no(sim, event, END_UNASKED);
        return;
    }
    event->node = (int8_t)(event->instance - 1);
    if (request->u.guard.op == WORLD_GUARD_ARM && !guard_of(sim, event->node)->firing) {
        set_stop_list(sim, event->node, request->u.guard.stop_list);
    }
    event->value = request->u.guard.until_ms;
    event->more->seq = request->u.guard.epoch;
    event->effect = request->u.guard.op != WORLD_GUARD_ASK;
    sim_response_set_out(sim, event, sim->now_ms + GUARD_WORD_MS);
}

static void sim_guard_arm(
    struct sim *sim, uint64_t number, int node, int64_t until_ms, int64_t epoch)
{
    struct sim_guard *guard = guard_of(sim, node);
    int64_t true_ms = sim_instance_true_ms(&sim->instance[1 + node], until_ms);

    guard->armed = true;
    guard->killed = guard->kills = guard->failed = false;
    queue_stop_timer(sim, &guard->watchdog);
    guard->until_ms = until_ms;
    guard->epoch = epoch;
    set_timer(sim, &guard->timer, EVENT_GUARDIAN, node, true_ms);
    if (true_ms <= sim->now_ms) {
        sim_response_set(
            queue_find(sim, number), END_SAID_NO, "too late: it stops the service now");
    } else {
        sim_response_set(queue_find(sim, number), END_SAID, "armed");
    }
}

void sim_guardian_work(struct sim *sim, struct event *event)
{
    int node = event->node; /* NOLINT(*-signed-char-misuse,cert-str34-c) */
    struct sim_guard *guard = guard_of(sim, node);
    enum world_guard_op op = (enum world_guard_op)event->op;
    uint64_t number = event->number;

    event->effect = false;
    if (!guard->there) { /* its Baton starts another one */
        guard->there = true;
        queue_stop_timer(sim, &guard->watchdog);
        if (guard->saved) {
            guard->saved = false;
            sim_guard_arm(sim, number, node, guard->until_ms, guard->epoch);
            event = queue_find(sim, number);
        }
    }
    if (op == WORLD_GUARD_ASK) {
        event->value = guard->until_ms;
        sim_response_set(
            event, guard->armed ? END_SAID : END_SAID_NO, guard->armed ? "armed" : "not armed");
    } else if (guard->firing) {
        sim_response_set(event, END_SAID_NO, "too late: it is stopping the service");
    } else if (op == WORLD_GUARD_ARM) {
        sim_guard_arm(sim, number, node, event->value, event->more->seq);
    } else {
        disarm(sim, node);
        queue_stop_timer(sim, &guard->watchdog);
        sim_response_set(event, END_SAID, "disarmed");
    }
    sim_response_back(sim, queue_find(sim, number));
}

/* ---- The fencing token of a grant ------------------------------------------------------------ */

void sim_fencing_token_work(struct sim *sim, struct event *event)
{
    struct world_fencing_token *there = &sim->node[event->node].fencing_token,
                               *wanted = &event->more->fencing_token;
    bool writes = event->op == WORLD_FENCING_TOKEN_WRITE, fails, older;

    older = there->epoch < wanted->epoch ||
            (there->epoch == wanted->epoch && there->token == wanted->token);
    fails = event->injected == SIM_ACTION_FAILS || event->injected == SIM_ACTION_DENIES;
    event->effect = false;
    event->code = -1;
    if (writes && older && event->injected != SIM_ACTION_FAILS &&
        event->injected != SIM_ACTION_LIES) {
        *there = *wanted;
    }
    if (fails) {
        sim_response_set(event, END_UNASKED, "token.write fails");
        return;
    }
    if (writes && event->injected == SIM_ACTION_LIES) {
        sim_response_set(event, END_SAID, "epoch %" PRId64, wanted->epoch);
        return;
    }
    *wanted = *there;
    sim_response_set(
        event, !writes || older ? END_SAID : END_SAID_NO, "epoch %" PRId64 "%s", there->epoch,
        writes && !older ? " stands there" : "");
}

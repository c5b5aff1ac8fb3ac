/* Simulates the guardian, the hardware watchdog and the fencing token of each node. */
#include "base/text.h"
#include "internal.h"

#include "base/stop_list.h"

#include <inttypes.h>
#include <string.h>

#define GUARD_REQUEST_MS 1   /* round trip of a request to the local guardian */
#define GUARD_STOP_MS    100 /* time that the guardian needs to stop resources that stop at once */

static struct sim_guard *get_guardian(const struct sim *sim, int node)
{
    return &sim->inside->guard[node];
}

static void set_timer(
    struct sim *sim, uint64_t *timer, enum event_kind kind, int node, int64_t at_ms)
{
    struct event *event = queue_find_event(sim, *timer);

    if (*timer == 0 || event == NULL) {
        event = queue_new_event(sim);
        event->kind = (uint8_t)kind;
        event->phase = PHASE_RESPOND;
        /* The guardian's timer uses the node's drifting clock; the watchdog's does not. */
        event->instance = (int8_t)(kind == EVENT_GUARDIAN ? 1 + node : 0);
        event->node = (int8_t)node;
        event->from = event->to = (int8_t)(SIM_NODE + node);
        *timer = event->number;
    }
    event->parked = false;
    event->deadline_ms = at_ms > sim->now_ms ? at_ms : sim->now_ms;
    queue_unschedule(sim, event);
    queue_insert(sim, event, event->deadline_ms);
}

static void trace_event(struct sim *sim, enum sim_trace_kind kind, int node, bool up)
{
    enum group_outcome outcome = get_guardian(sim, node)->failed ? GROUP_FAIL : GROUP_OK;

    sim_emit_trace(
        sim, &(struct sim_trace){.kind = kind, .node = node, .up = up, .outcome = outcome});
}

/* ---- The watchdog ---------------------------------------------------------------------------- */

/* Schedules the node's reset by the hardware watchdog, which is no longer fed. The reset comes no
 * later than the time by which the service must have stopped. */
void sim_guardian_schedule_reset(struct sim *sim, int node)
{
    const struct lease_times *times = &sim->inside->setup.times;
    struct sim_guard *guard = get_guardian(sim, node);
    int64_t fed_ms = sim->now_ms, last_ms;

    if (times->watchdog_ms == 0 || guard->watchdog != 0) {
        return;
    }
    if (guard->armed) {
        last_ms = sim_daemon_to_true_ms(&sim->instance[1 + node], guard->until_ms);
        last_ms +=
            times->guardian_ms > times->watchdog_ms ? times->guardian_ms - times->watchdog_ms : 0;
        fed_ms = last_ms < fed_ms ? last_ms : fed_ms;
    }
    set_timer(sim, &guard->watchdog, EVENT_WATCHDOG, node, fed_ms + times->watchdog_ms);
}

/* ---- The guardian ---------------------------------------------------------------------------- */

static void disarm_guardian(struct sim *sim, int node)
{
    struct sim_guard *guard = get_guardian(sim, node);

    queue_stop_timer(sim, &guard->timer);
    guard->armed = guard->firing = guard->resumed_late = guard->kills = guard->failed = false;
}

/* Stops or kills one resource. Returns false if it still has a process or job. */
static bool stop_resource(
    struct sim *sim, int node, struct sim_resource *resource, int version, bool kill)
{
    bool is_address = sim_is_address_resource(resource->name);

    /* No command can start while the disk hangs, but the guardian removes addresses itself. */
    if (sim->node[node].disk_hangs && !is_address) {
        return false;
    }
    exec_cancel_older_commands(sim, node, resource->name, UINT64_MAX);
    if (resource->outside && !sim_is_resource_stopped(resource)) {
        return !get_guardian(sim, node)->checks_ports;
    }
    if (sim_is_resource_stopped(resource) || edit_model_version_differs(resource, version)) {
        return true;
    }
    if (is_address || (kill && !resource->survives_kill)) {
        model_set_resource_state(sim, node, resource, false);
    } else {
        lifecycle_stop_resource(sim, node, resource, kill);
    }
    return sim_is_resource_stopped(resource);
}

/* Runs the guardian's stop commands. Returns false if a resource still runs. A normal stop gives up
 * at the first such resource; a kill goes on to the others. */
static bool run_stop_list(struct sim *sim, int node)
{
    const struct sim_guard *guard = get_guardian(sim, node);
    struct sim_node *at = &sim->node[node];
    bool stopped = true;

    sim->inside->starts[node] = false;
    for (int i = 0; i < guard->n_stops && (stopped || guard->kills); i++) {
        stopped = stop_resource(
                      sim, node, &at->resource[guard->stop[i]], guard->version[i], guard->kills) &&
                  stopped;
    }
    stopped = stopped && (!guard->syncs || !at->dirty || lifecycle_flush_writes(sim, node));
    availability_refresh(sim, SERVE_BY_COMMAND);
    return stopped;
}

static void finish_stop_attempt(struct sim *sim, int node, bool stopped)
{
    struct sim_guard *guard = get_guardian(sim, node);
    bool is_first = !guard->failed;

    if (stopped) {
        queue_stop_timer(sim, &guard->watchdog);
    } else if (sim->inside->setup.times.watchdog_ms > 0) {
        sim_guardian_schedule_reset(sim, node);
    } else {
        sim_exempt_node(sim, node);
    }
    disarm_guardian(sim, node);
    if (!stopped) {
        guard->failed = guard->kills = true;
        set_timer(sim, &guard->timer, EVENT_GUARDIAN, node, sim->now_ms + STOP_LIST_RETRY_MS);
    }
    if (is_first) {
        trace_event(sim, SIM_TRACE_GUARD, node, false);
    }
}

/* Handles the guardian's timer: begins the service stop, or runs its next stop or kill attempt. */
static void advance_stop(struct sim *sim, struct event *event)
{
    int node = event->node; /* NOLINT(*-signed-char-misuse,cert-str34-c) */
    struct sim_guard *guard = get_guardian(sim, node);
    int64_t guard_ms = sim->inside->setup.times.guardian_ms;
    int64_t stop_ms = guard_ms < GUARD_STOP_MS ? guard_ms : GUARD_STOP_MS;

    if (sim->node[node].hung) {
        event->parked = true;
    } else if (!guard->firing && !guard->failed) {
        guard->firing = true;
        trace_event(sim, SIM_TRACE_GUARD, node, true);
        set_timer(sim, &guard->timer, EVENT_GUARDIAN, node, sim->now_ms + stop_ms);
    } else if (run_stop_list(sim, node)) {
        finish_stop_attempt(sim, node, true);
    } else if (guard->kills) {
        finish_stop_attempt(sim, node, false);
    } else {
        guard->kills = true;
        set_timer(sim, &guard->timer, EVENT_GUARDIAN, node, sim->now_ms + guard_ms - stop_ms);
    }
}

void sim_guardian_on_timer(struct sim *sim, struct event *event)
{
    if (event->kind == EVENT_GUARDIAN) {
        advance_stop(sim, event);
    } else {
        int node = event->node; /* NOLINT(*-signed-char-misuse,cert-str34-c) */

        queue_stop_timer(sim, &get_guardian(sim, node)->watchdog);
        model_power_off_node(sim, node);
        availability_refresh(sim, SERVE_BY_FAULT);
        trace_event(sim, SIM_TRACE_RESET, node, false);
    }
}

bool sim_guardian_is_overdue(const struct sim *sim, int node)
{
    const struct sim_guard *guard = get_guardian(sim, node);
    const struct event *event =
        guard->armed ? queue_find_event((struct sim *)sim, guard->timer) : NULL;

    return event != NULL && sim->node[node].hung &&
           (guard->firing || event->deadline_ms <= sim->now_ms);
}

void sim_guardian_kill(struct sim *sim, int node)
{
    struct sim_guard *guard = get_guardian(sim, node);

    if (guard->running && (guard->armed || guard->failed)) {
        guard->saved = true;
        sim_guardian_schedule_reset(sim, node);
    }
    disarm_guardian(sim, node);
    guard->running = false;
    guard->killed = true;
    availability_refresh(sim, SERVE_BY_FAULT);
}

bool sim_guardian_is_dead(const struct sim *sim, int node)
{
    return sim->peers && get_guardian(sim, node)->killed;
}

void sim_guardian_on_resume(struct sim *sim, int node)
{
    struct sim_guard *guard = get_guardian(sim, node);

    guard->resumed_late = guard->resumed_late || sim_guardian_is_overdue(sim, node);
    guard->resumed_ms = sim->now_ms;
    if (guard->running && !guard->failed) {
        queue_stop_timer(sim, &guard->watchdog);
    }
}

void sim_guardian_on_power_off(struct sim *sim, int node)
{
    struct sim_guard *guard = get_guardian(sim, node);

    queue_stop_timer(sim, &guard->watchdog);
    disarm_guardian(sim, node);
    guard->running = guard->saved = false;
}

void sim_guardian_on_boot(struct sim *sim, int node)
{
    get_guardian(sim, node)->running = sim->inside->setup.guardian;
    get_guardian(sim, node)->killed = false;
}

/* ---- Requests from the daemon ---- */

static void set_stop_list(struct sim *sim, int node, const char *list)
{
    struct sim_guard *guard = get_guardian(sim, node);
    struct stop_list_line line;

    guard->syncs = stop_list_has_key(list, "share");
    guard->checks_ports = stop_list_has_key(list, "ports");
    guard->n_stops = 0;
    while (guard->n_stops < SIM_RESOURCES_MAX && stop_list_read_header(&list, &line)) {
        bool is_resource = strcmp(line.key, "resource") == 0 || strcmp(line.key, "disk") == 0;
        const struct sim_resource *resource = NULL;
        char name[SIM_NAME_MAX];

        if (is_resource) {
            text_copy(name, sizeof name, line.value);
            guard->version[guard->n_stops] = (uint8_t)edit_model_strip_version(name);
            resource = model_ensure_resource(sim, node, name);
        }
        if (resource != NULL) {
            guard->stop[guard->n_stops++] = (uint8_t)(resource - sim->node[node].resource);
        }
    }
}

void sim_guardian_start_request(
    struct sim *sim, struct event *event, const struct world_request *request)
{
    event->kind = EVENT_GUARD;
    event->op = (uint8_t)request->u.guard.op;
    event->to = event->from;
    queue_alloc_payload(event, "");
    if (event->instance == 0 || !sim->inside->setup.guardian) {
        sim_response_end_with_text(sim, event, END_UNKNOWN_TEXT, "no guardian is configured");
        return;
    }
    event->node = (int8_t)(event->instance - 1);
    if (request->u.guard.op == WORLD_GUARD_ARM && !get_guardian(sim, event->node)->firing) {
        set_stop_list(sim, event->node, request->u.guard.stop_list);
    }
    event->value = request->u.guard.until_ms;
    event->effect = request->u.guard.op != WORLD_GUARD_ASK;
    sim_schedule_request(sim, event, sim->now_ms + GUARD_REQUEST_MS);
}

static void arm_guardian(struct sim *sim, uint64_t number, int node, int64_t until_ms)
{
    struct sim_guard *guard = get_guardian(sim, node);
    int64_t true_ms = sim_daemon_to_true_ms(&sim->instance[1 + node], until_ms);

    guard->armed = true;
    guard->killed = guard->kills = guard->failed = false;
    queue_stop_timer(sim, &guard->watchdog);
    guard->until_ms = until_ms;
    set_timer(sim, &guard->timer, EVENT_GUARDIAN, node, true_ms);
    if (true_ms <= sim->now_ms) {
        sim_response_set_result(
            queue_find_event(sim, number), END_FAIL_TEXT,
            "too late: the deadline has passed, so the guardian stops the service now");
    } else {
        sim_response_set_result(queue_find_event(sim, number), END_OK_TEXT, "armed");
    }
}

void sim_guardian_handle_request(struct sim *sim, struct event *event)
{
    int node = event->node; /* NOLINT(*-signed-char-misuse,cert-str34-c) */
    struct sim_guard *guard = get_guardian(sim, node);
    enum world_guard_op op = (enum world_guard_op)event->op;
    uint64_t number = event->number;

    event->effect = false;
    if (!guard->running) { /* the daemon starts a new guardian */
        guard->running = true;
        queue_stop_timer(sim, &guard->watchdog);
        if (guard->saved) {
            guard->saved = false;
            arm_guardian(sim, number, node, guard->until_ms);
            event = queue_find_event(sim, number);
        }
    }
    if (op == WORLD_GUARD_ASK) {
        event->value = guard->until_ms;
        sim_response_set_result(
            event, guard->armed ? END_OK_TEXT : END_FAIL_TEXT,
            guard->armed ? "armed" : "not armed");
    } else if (guard->firing) {
        sim_response_set_result(
            event, END_FAIL_TEXT, "too late: the guardian is already stopping the service");
    } else if (op == WORLD_GUARD_ARM) {
        arm_guardian(sim, number, node, event->value);
    } else {
        disarm_guardian(sim, node);
        queue_stop_timer(sim, &guard->watchdog);
        sim_response_set_result(event, END_OK_TEXT, "disarmed");
    }
    sim_response_send(sim, queue_find_event(sim, number));
}

/* ---- The fencing token of a grant ------------------------------------------------------------ */

void sim_handle_token_request(struct sim *sim, struct event *event)
{
    struct world_fencing_token *stored = &sim->node[event->node].fencing_token,
                               *wanted = &event->payload->fencing_token;
    bool writes = event->op == WORLD_FENCING_TOKEN_WRITE, fails, older;

    older = stored->epoch < wanted->epoch ||
            (stored->epoch == wanted->epoch && stored->token == wanted->token);
    fails = event->injected == SIM_ACTION_FAILS || event->injected == SIM_ACTION_DENIES;
    event->effect = false;
    event->code = -1;
    if (writes && older && event->injected != SIM_ACTION_FAILS &&
        event->injected != SIM_ACTION_LIES) {
        *stored = *wanted;
    }
    if (fails) {
        sim_response_set_result(event, END_UNKNOWN_TEXT, "token.write fails");
        return;
    }
    if (writes && event->injected == SIM_ACTION_LIES) {
        sim_response_set_result(event, END_OK_TEXT, "epoch %" PRId64, wanted->epoch);
        return;
    }
    *wanted = *stored;
    sim_response_set_result(
        event, !writes || older ? END_OK_TEXT : END_FAIL_TEXT, "epoch %" PRId64 "%s", stored->epoch,
        writes && !older ? " is already stored" : "");
}

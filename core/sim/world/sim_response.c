/* Delivers simulated requests and their responses, and builds the results. */
#include "base/memory.h"
#include "internal.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define WORLD_OUT_MAX 64
#define FULL_GREETING "421 Too many concurrent SMTP connections; please try again later."
#define SSH_LOST_MS   7000 /* ssh_pool.c closes a connection after this much silence */

/* ---- Results ---- */

static enum world_outcome event_outcome(const struct event *event)
{
    switch ((enum event_end)event->end) {
    case END_STATUS:
        return event->code >= 500 ? WORLD_FAIL : WORLD_OK; /* see start_http_request */
    case END_DONE:
    case END_ANSWERED:
    case END_NO_MAIL:
    case END_GREYLISTED:
    case END_FULL:
    case END_CLOCK:
    case END_ADDRESS_PRESENT:
    case END_OK_TEXT:
        return WORLD_OK;
    case END_UNKNOWN_TEXT:
    case END_NO_HOOK:
    case END_LOGIN_DENIED:
    case END_LOGIN_BLOCKED:
    case END_EXPIRED:
    case END_SUPERSEDED:
        return WORLD_UNKNOWN;
    case END_NO_RESPONSE:
    case END_TIMEOUT:
        return event->kind == EVENT_PROBE ? WORLD_FAIL : WORLD_UNKNOWN;
    default:
        return WORLD_FAIL;
    }
}

static void format_address_result(const struct event *event, char *text, size_t size)
{
    static const char *const verb[] = {"added to", "removed from", "is on", "announced on"};
    const char *both, *where;

    assert(event->payload != NULL); /* every address request has a payload */
    both = event->payload->text;
    where = strchr(both, ' ');
    snprintf(
        text, size, "%.*s %s%s", (int)(where - both), both,
        event->end == END_ADDRESS_ABSENT ? "is not on" : verb[event->op], where);
}

/* Returns the detail text of the result: a constant, or a string formatted into `text`. */
static const char *format_detail(
    const struct sim *sim, const struct event *event, char *text, size_t size)
{
    const char *action = event->payload != NULL ? event->payload->action : "";
    char resource[SIM_NAME_MAX] = "";
    long long waited_ms = event->deadline_ms - event->began_ms;

    switch ((enum event_end)event->end) {
    case END_DONE:
        if (event->kind == EVENT_ADDRESS) {
            format_address_result(event, text, size);
            return text;
        }
        return event->kind == EVENT_SLEEP ? "slept" : "done";
    case END_ANSWERED:
        return "answered";
    case END_CLOCK:
        return "done";
    case END_REFUSED:
        return "connection refused";
    case END_BROKEN:
        return event->code == 451 ? "takes no mail: \"451 4.3.0 Temporary lookup failure\""
                                  : "takes no mail: \"452 4.3.1 Insufficient system storage\"";
    case END_NO_MAIL:
        return event->code == 550
                   ? "takes no mail: \"550 5.1.1 User unknown\""
                   : "takes no mail: \"451 4.7.1 Service unavailable - try again later\"";
    case END_GREYLISTED:
        return "takes no mail from the controller: \"450 4.2.0 Greylisted\"";
    case END_FULL:
        return "takes no mail from the controller: \"" FULL_GREETING "\"";
    case END_CLOSED:
        return "the other end closed the connection";
    case END_VETO:
        return "10-backup: a backup is running";
    case END_OK_TEXT:
    case END_FAIL_TEXT:
    case END_UNKNOWN_TEXT:
        assert(event->payload != NULL);
        return event->payload->text;
    case END_LOGIN_DENIED:
        return "ssh: Permission denied (publickey)";
    case END_LOGIN_BLOCKED:
        return "ssh: Connection refused";
    case END_EXPIRED:
        return WORLD_LATE;
    case END_SUPERSEDED:
        return WORLD_SUPERSEDED;
    case END_UNFENCED:
        return "10-power: no answer";
    case END_NO_HOOK:
        return "there is no hook to run";
    case END_NO_PROGRAM:
        return "command not found: the program is for another operating system";
    case END_POWERED:
        return "10-power: the power is on";
    case END_STATUS:
        snprintf(text, size, "status %d", event->code);
        break;
    case END_NO_RESPONSE:
        if (event->kind == EVENT_PROBE || event->node == GROUP_NOBODY) {
            snprintf(text, size, "no answer within %lld ms", waited_ms);
        } else {
            snprintf(text, size, "ssh: no answer from %s", sim->node[event->node].name);
        }
        break;
    case END_TIMEOUT:
        snprintf(text, size, "timed out after %lld ms", waited_ms);
        break;
    case END_NO:
        snprintf(text, size, "%s: no", action);
        break;
    case END_REFUSES:
        action_split(action, resource);
        snprintf(text, size, "%s refuses", resource);
        break;
    case END_FAILS:
        snprintf(text, size, "%s fails", action);
        break;
    case END_ADDRESS_PRESENT:
    case END_ADDRESS_ABSENT:
        format_address_result(event, text, size);
        break;
    }
    return text;
}

static void trace_response(
    struct sim *sim, const struct event *event, const struct world_result *result)
{
    struct sim_trace trace = {
        .kind = SIM_TRACE_ANSWER,
        .place = sim_daemon_for_event(sim, event)->place,
        .node = event->node};

    trace.request = event->number;
    trace.answer = result;
    if (event->applied) {
        trace.effect = event->payload != NULL ? event->payload->action : "power.off";
    }
    sim_emit_trace(sim, &trace);
}

/* Returns the body of an HTTP response: the expected text, else "yes" or "no" for a query. */
static const char *get_http_body(const struct event *event)
{
    if (event->end == END_STATUS && event->payload != NULL && event->payload->text != NULL) {
        return event->payload->text;
    }
    if (!event->is_query) {
        return "";
    }
    if (event->end == END_STATUS) {
        return "yes";
    }
    return event->end == END_NO ? "no" : "";
}

static bool lacks_carrier(const struct sim *sim, int node)
{
    return node != GROUP_NOBODY && sim->node[node].lacks_carrier;
}

/* Frees the event, and passes its result to the request's callback, if there is one. */
static void complete_request(struct sim *sim, struct event *ending)
{
    struct event event = *ending;
    struct world_result result = {.out = "", .err = ""};
    char text[GROUP_TEXT_MAX], out[WORLD_OUT_MAX];

    ending->payload = NULL;
    queue_free_event(sim, ending);
    if (event.u.done != NULL) {
        result.outcome = event_outcome(&event);
        result.code = event.code;
        result.denied = event.end == END_LOGIN_DENIED;
        result.refused = event.end == END_REFUSED || event.end == END_NO_MAIL;
        result.hung_up = event.end == END_CLOSED;
        result.detail = format_detail(sim, &event, text, sizeof text);
        result.latency_us = (sim->now_ms - event.began_ms) * 1000;
        if (event.end == END_CLOCK) {
            result.out = out;
            result.out_len = (size_t)snprintf(
                out, sizeof out, "%lld.%03d000000\n", (long long)(event.value / 1000),
                (int)(event.value % 1000));
        } else if (event.end == END_NO && event.payload != NULL && event.payload->out != NULL) {
            result.out = event.payload->out;
            result.out_len = strlen(result.out);
        } else if (event.end == END_DONE && event.payload != NULL && event.payload->out != NULL) {
            result.out = event.payload->out;
            result.out_len = strlen(result.out);
            exclusion_mark_seen(sim, event.node, event.payload->reported);
        } else if (event.kind == EVENT_ADDRESS && lacks_carrier(sim, event.node)) {
            result.out = "no link eth0"; /* as check_link in node.sh */
            result.out_len = strlen(result.out);
        } else if (event.kind == EVENT_STORE) {
            result.answer = &event.payload->answer;
        } else if (event.kind == EVENT_FENCING_TOKEN) {
            result.fencing_token = event.payload->fencing_token;
        } else if (event.kind == EVENT_PROBE) {
            result.out = get_http_body(&event);
            result.out_len = strlen(result.out);
        }
        if (event.end == END_NO_MAIL && event.code == 550) {
            result.out = "550 5.1.1 User unknown";
            result.out_len = strlen(result.out);
        } else if (event.end == END_FULL) {
            result.out = FULL_GREETING;
            result.out_len = strlen(result.out);
        }
        result.follows_machine =
            event.kind == EVENT_HOOK && event.op == HOOK_STATUS && !sim->hooks.misses_migration;
        stub_apply(&event, &result, text);
        if (event.kind != EVENT_SLEEP && !sim_request_is_long_poll(&event)) {
            trace_response(sim, &event, &result);
        }
        event.u.done(event.arg, event.number, &result);
    }
    queue_free_payload(&event);
}

void sim_response_set_result(struct event *event, enum event_end end, const char *format, ...)
{
    event->end = (uint8_t)end;
    event->payload->text = memory_resize(event->payload->text, GROUP_TEXT_MAX);
    TEXT_FORMAT_ARGUMENTS(event->payload->text, GROUP_TEXT_MAX, format);
}

/* ---- Delivery ---- */

void sim_response_end(struct sim *sim, struct event *event, enum event_end end)
{
    event->end = (uint8_t)end;
    event->phase = PHASE_RESPOND;
    queue_insert(sim, event, sim->now_ms);
}

void sim_response_end_with_text(
    struct sim *sim, struct event *event, enum event_end end, const char *text)
{
    sim_response_set_result(event, end, "%s", text);
    sim_response_end(sim, event, end);
}

/* True if the request uses an ssh connection, which is closed when its keepalives get no reply. */
static bool uses_ssh_keepalive(const struct sim *sim, const struct event *event)
{
    return (event->kind == EVENT_EXEC || event->kind == EVENT_ADDRESS) && event->to >= SIM_NODE &&
           event->to != event->from && sim->node[event->to - SIM_NODE].system != SIM_WINDOWS &&
           !sim->node[event->to - SIM_NODE].disk_hangs;
}

void sim_response_end_at_deadline(struct sim *sim, struct event *event, enum event_end end)
{
    if (event->u.done == NULL) {
        queue_free_event(sim, event);
        return;
    }
    event->end = (uint8_t)end;
    if (end == END_NO_RESPONSE || end == END_TIMEOUT) {
        event->code = -1;
    }
    if (end == END_NO_RESPONSE && uses_ssh_keepalive(sim, event) &&
        event->deadline_ms > sim->now_ms + SSH_LOST_MS) {
        event->deadline_ms = sim->now_ms + SSH_LOST_MS;
    }
    event->phase = PHASE_RESPOND;
    queue_insert(sim, event, event->deadline_ms > sim->now_ms ? event->deadline_ms : sim->now_ms);
}

/* Moves a request's execution into a new event without a callback, so that it still changes the
 * node after the caller has given up. */
static void detach_command(struct sim *sim, struct event **event, int64_t at_ms, bool parked)
{
    uint64_t number = (*event)->number;
    struct event *rest = queue_new_event(sim), *old = queue_find_event(sim, number);
    uint64_t new_number = rest->number;

    *rest = *old;
    rest->number = new_number;
    rest->heap_at = -1;
    rest->u.done = NULL;
    rest->parked = parked;
    rest->phase = PHASE_EXECUTE;
    old->effect = false;
    queue_alloc_payload(old, rest->payload->action);
    memory_replace_string(&old->payload->text, rest->payload->text);
    if (!parked) {
        queue_insert(sim, rest, at_ms);
    }
    *event = old;
}

struct event *sim_schedule_duplicate(struct sim *sim, struct event *event, int64_t at_ms)
{
    event->phase = PHASE_EXECUTE;
    detach_command(sim, &event, at_ms, false);
    event->effect = true;
    return event;
}

void sim_schedule_request(struct sim *sim, struct event *event, int64_t at_ms)
{
    event->phase = PHASE_EXECUTE;
    if (at_ms <= event->deadline_ms) {
        queue_insert(sim, event, at_ms);
        return;
    }
    /* A local command is killed at its deadline; a remote one keeps running. */
    if (event->effect && event->from != event->to &&
        (event->kind == EVENT_EXEC || event->kind == EVENT_ADDRESS || event->kind == EVENT_STORE ||
         event->kind == EVENT_PROBE)) {
        detach_command(sim, &event, at_ms, false);
    }
    event->effect = false;
    sim_response_end_at_deadline(sim, event, END_TIMEOUT);
}

void sim_response_send(struct sim *sim, struct event *event)
{
    int64_t delay_ms = event->late_ms;

    if (event->u.done == NULL) {
        queue_free_event(sim, event);
    } else if (!model_send_reliably(sim, event->to, event->from, &delay_ms)) {
        sim_response_end_at_deadline(sim, event, END_NO_RESPONSE);
    } else if (delay_ms == 0 && sim_daemon_for_event(sim, event)->hung) {
        event->phase = PHASE_RESPOND;
        event->deferred = true;
    } else if (delay_ms == 0) {
        complete_request(sim, event);
    } else if (sim->now_ms + delay_ms > event->deadline_ms) {
        sim_response_end_at_deadline(sim, event, END_TIMEOUT);
    } else {
        event->phase = PHASE_RESPOND;
        queue_insert(sim, event, sim->now_ms + delay_ms);
    }
}

/* Reads or writes a node's fencing token. */
static void execute_token_request(struct sim *sim, struct event *event)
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

static void handle_wait_timeout(struct sim *sim, struct event *event)
{
    if (event->kind == EVENT_PROBE) {
        complete_request(sim, event);
    } else {
        sim_response_end_at_deadline(sim, event, END_NO_RESPONSE);
    }
}

static void execute_request(struct sim *sim, struct event *event)
{
    bool hung = event->to >= SIM_NODE && sim->node[event->to - SIM_NODE].hung;

    if (model_is_host_unresponsive(sim, event->to) || event->lost) {
        if (hung && event->effect && event->u.done == NULL) {
            event->parked = true;
            return;
        }
        if (hung && event->effect) {
            detach_command(sim, &event, 0, true);
        }
        event->effect = false;
        sim_response_end_at_deadline(sim, event, END_NO_RESPONSE);
        return;
    }
    if (event->kind == EVENT_STORE) {
        sim_store_execute_request(sim, event);
        return;
    }
    if (event->kind == EVENT_EXEC && event->keeps_open) {
        events_execute_request(sim, event);
        return;
    }
    if (event->kind == EVENT_FENCING_TOKEN) {
        execute_token_request(sim, event);
        sim_response_send(sim, event);
        return;
    }
    if (event->kind != EVENT_PROBE || event->effect || event->is_query) {
        exec_run_request(sim, event);
        /* The command may have powered off its own node, which then can't respond. */
        if (model_is_host_unresponsive(sim, event->to)) {
            sim_response_end_at_deadline(sim, event, END_NO_RESPONSE);
            return;
        }
        if (event->end == END_TIMEOUT) { /* the command hangs */
            sim_response_end_at_deadline(sim, event, END_TIMEOUT);
            return;
        }
        if (event->end == END_NO && event->node == GROUP_NOBODY && event->kind != EVENT_PROBE &&
            event->code != 3) { /* exit code 3: a power switch did answer, so reply now */
            sim_response_end_at_deadline(sim, event, END_NO);
            return;
        }
    }
    if (event->keeps_open && event->end == END_ANSWERED) {
        event->phase = PHASE_WAIT;
        queue_insert(sim, event, event->deadline_ms);
        return;
    }
    sim_response_send(sim, event);
}

void sim_dispatch_event(struct sim *sim, struct event *event)
{
    const struct sim_instance *instance = sim_daemon_for_event(sim, event);
    /* A local command hangs with the daemon's machine, but not if only the daemon is suspended. */
    bool deferred =
        event->phase == PHASE_RESPOND ? instance->hung : instance->hung && event->from == event->to;

    queue_unschedule(sim, event);
    if (event->kind == EVENT_EXPIRE) {
        sim_store_expire_lease(sim, event);
    } else if (deferred && (event->u.done != NULL || event->kind == EVENT_RECORD)) {
        event->deferred = true;
    } else if (event->kind == EVENT_RECORD) {
        sim_response_finish_write(sim, event);
    } else if (event->phase == PHASE_EXECUTE) {
        execute_request(sim, event);
    } else if (event->phase == PHASE_WAIT) {
        handle_wait_timeout(sim, event);
    } else {
        complete_request(sim, event);
    }
}

/* ---- Journal writes ---- */

void sim_response_trace_records(struct sim_instance *instance, const struct event_payload *payload)
{
    struct sim_trace trace = {
        .kind = SIM_TRACE_RECORD, .place = instance->place, .node = GROUP_NOBODY};

    instance->records += payload->n_records;
    trace.record = payload->record;
    trace.n_records = payload->n_records;
    sim_emit_trace(instance->sim, &trace);
}

void sim_response_finish_write(struct sim *sim, struct event *event)
{
    struct event finished = *event;
    struct baton_error error = {BATON_IO, ""};
    struct sim_instance *instance = sim_daemon_for_event(sim, event);

    event->payload = NULL;
    queue_free_event(sim, event);
    if (finished.lost) {
        snprintf(error.text, sizeof error.text, "journal write lost: the daemon was killed");
    } else if (!finished.applied && sim_daemon_disk_is_full(instance)) {
        snprintf(error.text, sizeof error.text, "the journal: no space left on device");
    } else if (!finished.applied) {
        sim_response_trace_records(instance, finished.payload);
    }
    finished.u.recorded(finished.arg, finished.payload->seq, error.text[0] != '\0' ? &error : NULL);
    queue_free_payload(&finished);
}

/* ---- Resuming and postponing requests ---- */

/* Returns the earliest event held up by the daemon's hang or, if it is NULL, by the node's hang. */
static struct event *find_suspended_event(
    struct sim *sim, const struct sim_instance *instance, int node)
{
    struct event *first = NULL;

    for (int i = 0; i < sim->queue->n_events; i++) {
        struct event *event = &sim->queue->event[i];
        bool waits =
            event->phase != PHASE_FREE &&
            (instance != NULL ? event->deferred && sim_daemon_for_event(sim, event) == instance
                              : event->parked && event->node == node);

        if (waits && (first == NULL || event->at_ms < first->at_ms ||
                      (event->at_ms == first->at_ms && event->number < first->number))) {
            first = event;
        }
    }
    return first;
}

void sim_resume_requests(struct sim *sim, const struct sim_instance *instance, int node)
{
    struct event *event;

    while ((event = find_suspended_event(sim, instance, node)) != NULL) {
        event->deferred = event->parked = false;
        queue_insert(sim, event, sim->now_ms);
    }
}

struct event *sim_next_request(struct sim *sim)
{
    struct sim_queue *queue = sim->queue;
    const struct due *earliest = NULL;

    for (int i = 0; i < queue->n_due; i++) {
        const struct due *due = &queue->heap[i];
        const struct event *event = &queue->event[due->event];

        if (event->kind == EVENT_SLEEP || event->kind == EVENT_RECORD || event->u.done == NULL ||
            event->phase == PHASE_WAIT) {
            continue;
        }
        if (earliest == NULL || due->at_ms < earliest->at_ms ||
            (due->at_ms == earliest->at_ms && due->order < earliest->order)) {
            earliest = due;
        }
    }
    return earliest == NULL ? NULL : &queue->event[earliest->event];
}

void sim_response_postpone(struct sim *sim, struct event *event, int64_t ms)
{
    if (event->phase == PHASE_EXECUTE) {
        event->late_ms += ms;
        return;
    }
    queue_unschedule(sim, event);
    if (event->at_ms + ms <= event->deadline_ms) {
        queue_insert(sim, event, event->at_ms + ms);
    } else {
        sim_response_end_at_deadline(
            sim, event, event->end == END_NO_RESPONSE ? END_NO_RESPONSE : END_TIMEOUT);
    }
}

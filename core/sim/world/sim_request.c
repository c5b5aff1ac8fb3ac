/* A request is made: where it goes, and what it finds there. */
#include "base/memory.h"
#include "internal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- Probes -------------------------------------------------------------------------------- */

/* The place that a host is at; a floating address that no node has is nowhere. */
static int find_host(const struct sim *sim, const char *host, size_t len)
{
    int i;

    for (i = 0; i < sim->n_nodes; i++) {
        const struct sim_node *node = &sim->node[i];

        if ((strncmp(node->address, host, len) == 0 && node->address[len] == '\0') ||
            (strncmp(node->name, host, len) == 0 && node->name[len] == '\0')) {
            return SIM_NODE + i;
        }
    }
    i = model_address(sim, host, len);
    if (i >= 0) {
        i = availability_reached(sim, &sim->address[i]);
        if (i != GROUP_NOBODY) {
            return SIM_NODE + i;
        }
        return availability_replaced(sim) > 0 ? SIM_GATEWAY : SIM_NOWHERE;
    }
    return SIM_GATEWAY;
}

/* ssh and WinRM: by them a controller reaches the machine, whatever runs on it. */
static bool is_login_port(const struct sim *sim, int port)
{
    return port == sim->ssh_port || port == SIM_SSH_PORT || port == SIM_WINRM_PORT ||
           port == SIM_WINRM_PLAIN_PORT;
}

/* What answers at this port of the node. `patient`: who listens for nothing more than the
 * connection, and gets that from a service that hangs too. */
static enum event_end listens(const struct sim *sim, int place, int port, bool patient)
{
    return is_login_port(sim, port) ? END_ANSWERED
                                    : ports_answer(sim, place - SIM_NODE, port, patient);
}

enum depth { /* of a probe */
    WANTS_CONNECTION = 0,
    WANTS_GREETING,
    WANTS_WORK, /* a recipient accepted, a page made */
};

static void start_probe(
    struct sim *sim, struct event *event, const char *host, size_t len, int port, enum depth depth,
    int64_t patience_ms)
{
    bool patient = depth == WANTS_CONNECTION;
    int64_t delay_ms = sim->probe_ms;
    int place = find_host(sim, host, len);

    event->kind = EVENT_PROBE;
    event->from = (int8_t)sim_instance_place(sim_instance_of(sim, event));
    event->to = (int8_t)(place == SIM_NOWHERE ? event->from : place);
    event->node = (int8_t)(place >= SIM_NODE ? place - SIM_NODE : GROUP_NOBODY);
    if (place == SIM_NOWHERE || model_is_silent(sim, place) ||
        !model_passes(sim, event->from, place, &delay_ms)) {
        sim_response_at_deadline(sim, event, END_SILENT);
        return;
    }
    event->end = (uint8_t)(place >= SIM_NODE ? listens(sim, place, port, patient) : END_ANSWERED);
    if (event->end != END_ANSWERED) {
        event->effect = event->asks = false;
    } else if (event->effect && sim->n_injected > 0) {
        struct exec_delays delays = exec_injected_faults(sim, event);

        delay_ms += delays.way_ms + delays.work_ms;
    }
    if (event->end == END_ANSWERED && place >= SIM_NODE && !is_login_port(sim, port) && !patient) {
        bool slow, broken = ports_are_ill(sim, place - SIM_NODE, port, &slow);

        event->end = (broken && depth == WANTS_WORK) || sim->node[place - SIM_NODE].disk_hangs
                         ? END_BROKEN
                         : END_ANSWERED;
        if (event->end == END_BROKEN) {
            event->code = 452;
        }
        if (slow) { /* it has taken the connection */
            delay_ms += SIM_SLOW_SERVICE_MS;
            event->deadline_ms = event->began_ms + patience_ms > event->deadline_ms
                                     ? event->began_ms + patience_ms
                                     : event->deadline_ms;
        }
    }
    if (event->end == END_SILENT) {
        event->taken = true;
        event->value = port;
        if (event->deadline_ms < event->began_ms + patience_ms) {
            event->deadline_ms = event->began_ms + patience_ms;
        }
        sim_response_at_deadline(sim, event, END_SILENT);
    } else {
        sim_response_set_out(sim, event, sim->now_ms + delay_ms);
    }
}

/* What greets as an SSH server is one, at whatever port it listens. */
static void start_tcp(struct sim *sim, struct event *event, const struct world_request *request)
{
    const char *host = request->u.tcp.host, *expect = request->u.tcp.expect;
    bool ssh = expect != NULL && strncmp(expect, "SSH-", 4) == 0;
    int port = ssh ? SIM_SSH_PORT : request->u.tcp.port;

    event->holds = request->u.tcp.hold;
    event->value = event->holds ? port : 0;
    start_probe(
        sim, event, host, strlen(host), port,
        (expect == NULL && request->u.tcp.send == NULL) || event->holds ? WANTS_CONNECTION
                                                                        : WANTS_GREETING,
        request->patience_ms);
}

/* An echo is sent so often, evenly until the deadline, while none has come back. */
static void start_ping(struct sim *sim, struct event *event, const char *host)
{
    int64_t span_ms = event->deadline_ms - sim->now_ms;
    int place = find_host(sim, host, strlen(host)), i;

    event->kind = EVENT_PROBE;
    event->from = (int8_t)sim_instance_place(sim_instance_of(sim, event));
    event->to = (int8_t)(place == SIM_NOWHERE ? event->from : place);
    event->node = (int8_t)(place >= SIM_NODE ? place - SIM_NODE : GROUP_NOBODY);
    for (i = 0; i < WORLD_ECHOES && place != SIM_NOWHERE && !model_is_silent(sim, place); i++) {
        int64_t back_ms = span_ms * i / WORLD_ECHOES + 1;

        if (model_carries(sim, event->from, place, &back_ms) &&
            model_carries(sim, place, event->from, &back_ms) && back_ms <= span_ms) {
            event->end = END_ANSWERED;
            event->phase = PHASE_ANSWERS;
            queue_put(sim, event, sim->now_ms + back_ms);
            return;
        }
    }
    sim_response_at_deadline(sim, event, END_SILENT);
}

/* What a tripwire watches: the thing that it asks for, or what listens at its port. */
static enum event_end watched(struct sim *sim, const struct event *event)
{
    char name[SIM_NAME_MAX];
    const struct sim_thing *thing;

    if (event->more == NULL || event->more->words[0] == '\0') {
        return listens(sim, event->to, (int)event->value, true);
    }
    thing =
        exec_split(event->more->words, name) != NULL ? model_thing(sim, event->node, name) : NULL;
    return thing == NULL || thing->up ? END_ANSWERED : END_REFUSED;
}

/* A process of the machine that asks. */
static void start_process(struct sim *sim, struct event *event, const struct world_request *request)
{
    const char *asks = request->u.process.asks;
    int place = sim_instance_place(sim_instance_of(sim, event));

    event->kind = EVENT_PROBE;
    event->holds = true;
    event->from = event->to = (int8_t)place;
    event->node = (int8_t)(place >= SIM_NODE ? place - SIM_NODE : GROUP_NOBODY);
    event->value = request->u.process.port;
    queue_more(event, asks != NULL ? asks : "");
    if (event->node == GROUP_NOBODY || (asks == NULL && event->value == 0)) {
        sim_response_set(event, END_UNASKED, "unknown process");
        sim_response_no(sim, event, END_UNASKED);
        return;
    }
    event->end = (uint8_t)watched(sim, event);
    sim_response_set_out(sim, event, sim->now_ms);
}

void sim_request_hang_up(struct sim *sim, int node)
{
    int i;

    for (i = 0; i < sim->queue->n_events; i++) {
        struct event *event = &sim->queue->event[i];
        int64_t way_ms = 0;

        if (event->held || event->phase == PHASE_FREE) {
            continue; /* whoever asked hangs himself, and hears of it when he goes on */
        }
        if (event->taken && event->node == node && event->end == END_SILENT) {
            enum event_end end = listens(sim, event->to, (int)event->value, false);

            if (end != END_SILENT && model_passes(sim, event->to, event->from, &way_ms)) {
                event->end = (uint8_t)end;
                queue_take(sim, event);
                queue_put(sim, event, sim->now_ms + way_ms);
            }
            continue;
        }
        if (!event->holds || event->node != node || event->end != END_ANSWERED ||
            watched(sim, event) == END_ANSWERED) {
            continue;
        }
        if (event->phase == PHASE_WORKS) {
            event->end = END_REFUSED;
        } else if (
            event->phase == PHASE_WAITS && model_passes(sim, event->to, event->from, &way_ms)) {
            event->end = END_LET_GO;
            event->phase = PHASE_ANSWERS;
            queue_take(sim, event);
            queue_put(sim, event, sim->now_ms + way_ms);
        }
    }
}

static char *copy_request_text(const char *text)
{
    size_t size = strlen(text) + 1;

    return memcpy(memory_zeroed(1, size), text, size);
}

/* Where a URL leads to: its host, without the brackets of IPv6, and its port. */
static const char *host_of(const char *url, size_t *len, int *port)
{
    const char *host = strstr(url, "://"), *end;

    *port = strncmp(url, "https", 5) == 0 ? 443 : 80;
    host = host != NULL ? host + 3 : url;
    if (*host == '[') {
        host++;
        *len = strcspn(host, "]");
    } else {
        *len = strcspn(host, ":/?");
    }
    end = host + *len + (host[*len] == ']');
    if (*end == ':') {
        *port = (int)strtol(end + 1, NULL, 10);
    }
    return host;
}

/* What it is to change or asks for it says to whoever answers, as a command does to its node. */
static void start_http(struct sim *sim, struct event *event, const struct world_request *request)
{
    const char *asks = request->u.http.asks, *effect = request->u.http.effect, *host;
    int port, status = request->u.http.expect > 0 ? request->u.http.expect : 200;
    uint64_t number = event->number; /* one that is late goes on without who asked */
    size_t len;

    host = host_of(request->u.http.url, &len, &port);
    if (request->u.http.connect_to != NULL) {
        host = request->u.http.connect_to;
        len = strlen(host);
    }
    if (asks != NULL || effect != NULL || request->u.http.match != NULL) {
        queue_more(event, asks != NULL ? asks : effect != NULL ? effect : "");
        event->asks = asks != NULL;
        event->effect = asks == NULL && effect != NULL;
        event->more->text =
            request->u.http.match != NULL ? copy_request_text(request->u.http.match) : NULL;
    }
    event->code = (int16_t)status;
    start_probe(sim, event, host, len, port, WANTS_WORK, request->patience_ms);
    event = queue_find(sim, number);
    if (event->end == END_BROKEN) {
        event->end = END_ANSWERED; /* refused by its status */
        event->code = 500;
    }
    if (event->end == END_ANSWERED) {
        event->end = END_STATUS;
    } else {
        event->code = -1;
    }
}

/* ---- Commands, addresses, hooks -------------------------------------------------------------- */

static void start_on_node(struct sim *sim, struct event *event, const char *node)
{
    int64_t way_ms = 0, work_ms = sim->exec_ms, most_ms = event->deadline_ms - event->began_ms;
    const struct sim_instance *instance = sim_instance_of(sim, event);
    struct exec_delays delays = {0};

    event->from = (int8_t)sim_instance_place(instance);
    event->node = (int8_t)names_find(NODES_OF(sim), node);
    event->to = (int8_t)(event->node == GROUP_NOBODY ? event->from : SIM_NODE + event->node);
    if (instance->place >= SIM_NODE && event->to != event->from) {
        event->effect = false;
        sim_response_no(sim, event, END_NOT_OURS);
        return;
    }
    if (model_is_silent(sim, event->to) || !model_passes(sim, event->from, event->to, &way_ms) ||
        way_ms > most_ms || (event->node != GROUP_NOBODY && sim->node[event->node].disk_hangs)) {
        event->effect = false;
        sim_response_at_deadline(sim, event, END_SILENT);
        return;
    }
    if (event->node != GROUP_NOBODY && event->to != event->from && sim->node[event->node].locked) {
        event->effect = event->asks = false;
        sim_response_no(sim, event, END_LOCKED);
        return;
    }
    if (event->effect && sim->n_injected > 0) {
        delays = exec_injected_faults(sim, event);
    }
    work_ms += delays.work_ms;
    event->effect = event->effect && work_ms <= most_ms; /* timeout(1) ends it on the node */
    event->arrives_ms = sim->now_ms + way_ms + delays.way_ms;
    order_stamp(sim, event);
    if (event->effect && delays.again_ms > 0 && event->to != event->from) {
        event->arrives_ms += delays.again_ms;
        event = sim_response_repeat(sim, event, event->arrives_ms + work_ms);
        event->arrives_ms -= delays.again_ms;
    }
    sim_response_set_out(sim, event, event->arrives_ms + work_ms);
}

/* The system for which a program is made, as far as its name tells. */
static enum sim_system find_system(const char *program)
{
    static const char *const of_linux[] = {"sh",          "bash", "sudo",   "systemctl",
                                           "systemd-run", "ip",   "timeout"};
    const char *suffix = strrchr(program, '.');

    for (size_t i = 0; i < sizeof of_linux / sizeof of_linux[0]; i++) {
        if (program[0] == '/' || strcmp(program, of_linux[i]) == 0) {
            return SIM_LINUX;
        }
    }
    return suffix != NULL && strcmp(suffix, ".exe") == 0 ? SIM_WINDOWS : SIM_ANY_SYSTEM;
}

static bool is_foreign(const struct sim *sim, const struct world_request *request)
{
    int node = names_find(NODES_OF(sim), request->u.exec.node);
    enum sim_system system;

    if (node == GROUP_NOBODY || sim->node[node].system == SIM_ANY_SYSTEM) {
        return false;
    }
    system = find_system(request->u.exec.argv[0]);
    return system != SIM_ANY_SYSTEM && system != sim->node[node].system;
}

static void start_exec(struct sim *sim, struct event *event, const struct world_request *request)
{
    const char *effect = request->u.exec.effect, *asks = request->u.exec.asks;

    event->kind = EVENT_EXEC;
    event->foreign = is_foreign(sim, request);
    if (asks != NULL && strncmp(asks, "status:", 7) == 0) {
        queue_more(event, "status")->text = copy_request_text(asks + 7);
        event->asks = true;
    } else if (asks != NULL && strncmp(asks, "watcher:", 8) == 0) {
        queue_more(event, effect != NULL ? effect : "watcher.check")->text =
            copy_request_text(asks + 8);
        event->effect = effect != NULL;
        event->asks = effect == NULL;
    } else if (asks != NULL || effect != NULL) {
        queue_more(event, asks != NULL ? asks : effect);
        event->asks = asks != NULL;
        event->effect = asks == NULL;
    }
    start_on_node(sim, event, request->u.exec.node);
}

static void start_address(struct sim *sim, struct event *event, const struct world_request *request)
{
    static const char *const verb[] = {"add", "delete", "up", "announce", "free"};
    const char *address = request->u.address.address, *interface = request->u.address.interface;
    size_t len = strlen(address) + strlen(interface) + 2;
    int which = model_address(sim, address, strcspn(address, "/"));
    char words[SIM_NAME_MAX + 16];

    event->asks = request->u.address.op == WORLD_ADDRESS_UNIQUE; /* the question "address.free" */
    event->kind = event->asks ? EVENT_EXEC : EVENT_ADDRESS;
    event->op = (uint8_t)request->u.address.op;
    event->effect = event->op == WORLD_ADDRESS_ADD || event->op == WORLD_ADDRESS_DELETE;
    snprintf(
        words, sizeof words, "%s.%s", which >= 0 ? sim->address[which].thing : "address",
        verb[event->op]);
    queue_more(event, words);
    event->more->text = memory_zeroed(1, len);
    snprintf(event->more->text, len, "%.*s %s", (int)strcspn(address, "/"), address, interface);
    start_on_node(sim, event, request->u.address.node);
}

static void start_hook(struct sim *sim, struct event *event, const struct world_request *request)
{
    int i;

    event->kind = EVENT_HOOK;
    event->from = event->to = (int8_t)sim_instance_place(sim_instance_of(sim, event));
    if (strcmp(request->u.hook.event, "before-move") == 0) {
        event->op = HOOK_VETO;
    } else if (strcmp(request->u.hook.event, "fence") == 0) {
        event->op = HOOK_FENCE;
        event->effect = true;
    } else if (strcmp(request->u.hook.event, "fence-status") == 0) {
        event->op = HOOK_STATUS;
    }
    for (i = 0; i < request->u.hook.n_facts; i++) {
        if (strcmp(request->u.hook.fact[i].name, "NODE") == 0) {
            event->node = (int8_t)names_find(NODES_OF(sim), request->u.hook.fact[i].value);
        }
    }
    sim_response_set_out(sim, event, sim->now_ms + sim->exec_ms);
}

static void start_fencing_token(
    struct sim *sim, struct event *event, const struct world_request *request)
{
    bool writes = request->u.fencing_token.op == WORLD_FENCING_TOKEN_WRITE;

    event->kind = EVENT_FENCING_TOKEN;
    event->op = (uint8_t)request->u.fencing_token.op;
    event->effect = writes;
    queue_more(event, writes ? "token.write" : "");
    if (writes) {
        event->more->fencing_token.epoch = request->u.fencing_token.epoch;
        event->more->fencing_token.token = request->u.fencing_token.token;
    }
    if (names_find(NODES_OF(sim), request->u.fencing_token.node) == GROUP_NOBODY) {
        event->effect = false;
        sim_response_set(event, END_UNASKED, "there is no node of that name");
        sim_response_no(sim, event, END_UNASKED);
        return;
    }
    start_on_node(sim, event, request->u.fencing_token.node);
}

bool sim_request_is_patient(const struct event *event)
{
    return (event->kind == EVENT_STORE && event->op == KV_WATCH) ||
           (event->kind == EVENT_PEER && event->op == WORLD_PEER_LISTEN) || event->holds;
}

static void tell_request(
    struct sim *sim, const struct event *event, const struct world_request *request)
{
    struct sim_trace trace = {
        .kind = SIM_TRACE_REQUEST,
        .place = sim_instance_of(sim, event)->place,
        .node = event->node};

    trace.request = event->number;
    trace.asked = request;
    sim->on_trace(sim->on_trace_arg, &trace);
}

uint64_t sim_request_start(
    struct sim_instance *instance, const struct world_request *request, world_done_fn *done,
    void *arg)
{
    struct sim *sim = instance->sim;
    struct event *event = queue_new(sim);
    uint64_t number = event->number;

    event->u.done = done;
    event->arg = arg;
    event->instance = (int8_t)(instance - sim->instance);
    event->deadline_ms =
        sim_instance_true_ms(instance, world_now_ms(&instance->world) + request->timeout_ms);
    event->code = -1;
    event->order = request->order;
    event->starts = request->starts;
    switch (request->kind) {
    case WORLD_SLEEP:
        event->kind = EVENT_SLEEP;
        event->phase = PHASE_ANSWERS;
        queue_put(sim, event, event->deadline_ms);
        return number;
    case WORLD_TCP:
        start_tcp(sim, event, request);
        break;
    case WORLD_PING:
        start_ping(sim, event, request->u.ping.host);
        break;
    case WORLD_SSH: /* sshd also answers where it refuses the login */
        start_probe(
            sim, event, request->u.ssh.node, strlen(request->u.ssh.node), SIM_SSH_PORT,
            WANTS_GREETING, request->patience_ms);
        break;
    case WORLD_MAIL:
        start_probe(
            sim, event, request->u.mail.host, strlen(request->u.mail.host), request->u.mail.port,
            request->u.mail.proto == WORLD_SMTP ? WANTS_WORK : WANTS_GREETING,
            request->patience_ms);
        break;
    case WORLD_HTTP:
        start_http(sim, event, request);
        break;
    case WORLD_EXEC:
        start_exec(sim, event, request);
        break;
    case WORLD_ADDRESS:
        start_address(sim, event, request);
        break;
    case WORLD_HOOK:
        start_hook(sim, event, request);
        break;
    case WORLD_STORE:
        sim_store_start(sim, event, request);
        break;
    case WORLD_PEER:
        sim_consent_start(sim, event, request);
        break;
    case WORLD_GUARD:
        sim_guardian_start(sim, event, request);
        break;
    case WORLD_FENCING_TOKEN:
        start_fencing_token(sim, event, request);
        break;
    case WORLD_PROCESS:
        start_process(sim, event, request);
        break;
    case WORLD_LEASE:
    case WORLD_POOL:
        event->kind = EVENT_EXEC;
        queue_more(event, "");
        sim_response_set(event, END_UNASKED, "only a client of the lease store takes this");
        sim_response_no(sim, event, END_UNASKED);
        break;
    }
    if (sim->on_trace != NULL && !sim_request_is_patient(queue_find(sim, number))) {
        tell_request(sim, queue_find(sim, number), request);
    }
    return number;
}

/* Starts a simulated request: finds its target, and schedules its execution or its failure. */
#include "base/memory.h"
#include "internal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- Probes -------------------------------------------------------------------------------- */

/* Returns true if `from` and the node that has a floating address are linked in its network. */
static bool is_address_reachable(const struct sim *sim, int from, int node)
{
    if (from == SIM_NODE + node) {
        return true;
    }
    bool is_linked = from < SIM_NODE ? model_is_link_up(sim, from, SIM_CLIENT)
                                     : !sim->node[from - SIM_NODE].lacks_carrier;

    return is_linked && !sim->node[node].lacks_carrier;
}

/* Returns the host with this name or IP address; SIM_NOWHERE for a floating IP that no node has, or
 * that `from` can't reach. */
static int find_host(const struct sim *sim, int from, const char *host, size_t len)
{
    int i;

    for (i = 0; i < sim->n_nodes; i++) {
        const struct sim_node *node = &sim->node[i];

        if ((strncmp(node->address, host, len) == 0 && node->address[len] == '\0') ||
            (strncmp(node->name, host, len) == 0 && node->name[len] == '\0')) {
            return SIM_NODE + i;
        }
    }
    i = model_find_address(sim, host, len);
    if (i >= 0) {
        i = availability_route_address(sim, &sim->address[i]);
        if (i != GROUP_NOBODY) {
            return is_address_reachable(sim, from, i) ? SIM_NODE + i : SIM_NOWHERE;
        }
        return availability_count_replaced(sim) > 0 ? SIM_GATEWAY : SIM_NOWHERE;
    }
    return SIM_GATEWAY;
}

/* True for the ssh and WinRM ports, which respond regardless of the node's services. */
static bool is_login_port(const struct sim *sim, int port)
{
    return port == sim->ssh_port || port == SIM_SSH_PORT || port == SIM_WINRM_PORT ||
           port == SIM_WINRM_PLAIN_PORT;
}

/* Returns the result of connecting to a node's port. With `connect_only` the probe needs only the
 * TCP handshake, which also succeeds for a hung service. */
static enum event_end connect_result(const struct sim *sim, int place, int port, bool connect_only)
{
    if (is_login_port(sim, port)) {
        return sim->node[place - SIM_NODE].blocks_login ? END_REFUSED : END_ANSWERED;
    }
    return ports_connect(sim, place - SIM_NODE, port, connect_only);
}

int sim_request_find_node(const struct sim *sim, int from, const char *host)
{
    int place = find_host(sim, from, host, strlen(host));

    return place >= SIM_NODE ? place - SIM_NODE : GROUP_NOBODY;
}

void sim_request_connect(struct sim *sim, struct event *event)
{
    char *host;
    int port = (int)strtol(strchr(event->payload->action, ':') + 1, &host, 10);
    int place = *host == ':' ? find_host(sim, event->to, host + 1, strlen(host + 1)) : SIM_NOWHERE;
    bool is_slow, wants_page = strncmp(event->payload->action, "page:", 5) == 0;
    bool is_filtered = place != event->to && !is_login_port(sim, port);

    if (sim->node[event->node].ports_exhausted) {
        event->code = 6;
    } else if (
        place < SIM_NODE || model_is_host_unresponsive(sim, place) ||
        !model_is_link_up(sim, event->to, place) ||
        (is_filtered && firewall_drops_nodes(sim, place - SIM_NODE))) {
        event->late_ms += strncmp(event->payload->action, "knock:", 6) == 0 ? 250 : 2000;
        event->code = 4;
    } else if (is_filtered && sim->node[place - SIM_NODE].bans_baton) {
        event->code = 1;
    } else if (strncmp(event->payload->action, "handshake:", 10) == 0) {
        event->code = connect_result(sim, place, port, true) != END_ANSWERED;
    } else if (
        connect_result(sim, place, port, false) != END_ANSWERED ||
        sim->node[place - SIM_NODE].disk_hangs ||
        (wants_page && ports_is_service_broken(sim, place - SIM_NODE, port, &is_slow))) {
        event->code = 1;
    } else if (strncmp(event->payload->action, "mail:", 5) == 0) {
        const struct sim_resource *server = ports_find_listener(sim, place - SIM_NODE, port);

        if (server != NULL && server->refuses_mail) {
            memory_replace_string(&event->payload->out, "451 4.7.1 Service unavailable\n");
            event->code = 1;
        } else if (sim->node[place - SIM_NODE].lacks_mailbox) {
            memory_replace_string(&event->payload->out, "550 5.1.1 User unknown\n");
            event->code = 1;
        }
    }
    event->end = event->code == 0 ? END_DONE : END_NO;
}

int sim_request_find_checked(const struct sim *sim, const struct event *event)
{
    const char *word = event->payload->text;

    while (word != NULL && *word != '\0') {
        size_t len = strspn(word, "0123456789.");

        if (len > 0 && model_find_address(sim, word, len) >= 0) {
            int place = find_host(sim, event->to, word, len);

            return place >= SIM_NODE ? place - SIM_NODE : GROUP_NOBODY;
        }
        word += len > 0 ? len : 1;
    }
    return event->node;
}

enum depth { /* how much a probe requires of the service */
    WANTS_CONNECTION = 0,
    WANTS_GREETING,
    WANTS_WORK, /* the probe needs real work, such as rendering a page */
    WANTS_MAIL, /* the work is to accept a recipient */
};

/* Applies the faults with which a mail server refuses mail, but reports no error of its own. */
static void apply_mail_refusal(const struct sim *sim, struct event *event, int port)
{
    const struct sim_resource *server = ports_find_listener(sim, event->node, port);

    if (server != NULL && server->refuses_mail) {
        event->end = END_NO_MAIL;
        event->code = 451;
    } else if (server != NULL && server->greylists && event->end == END_ANSWERED) {
        /* Only some greylisters say what they are. */
        event->end = event->node % 2 == 0 ? END_NO_MAIL : END_GREYLISTED;
        event->code = event->end == END_NO_MAIL ? 451 : 450;
    } else if (sim->node[event->node].lacks_tables && event->end == END_ANSWERED) {
        event->end = END_BROKEN;
        event->code = 451;
    } else if (sim->node[event->node].lacks_mailbox && event->end == END_ANSWERED) {
        event->end = END_NO_MAIL;
        event->code = 550;
    }
}

static void start_port_probe(
    struct sim *sim, struct event *event, const char *host, size_t len, int port, enum depth depth,
    int64_t response_timeout_ms)
{
    bool connect_only = depth == WANTS_CONNECTION;
    int64_t delay_ms = sim->probe_ms;
    int place = find_host(sim, event->from, host, len);

    event->kind = EVENT_PROBE;
    event->to = (int8_t)(place == SIM_NOWHERE ? event->from : place);
    event->node = (int8_t)(place >= SIM_NODE ? place - SIM_NODE : GROUP_NOBODY);
    if (place == SIM_NOWHERE || model_is_host_unresponsive(sim, place) ||
        (place >= SIM_NODE && place != event->from &&
         (sim->node[event->node].hides_ports || firewall_drops_nodes(sim, event->node)) &&
         !is_login_port(sim, port)) ||
        !model_send_reliably(sim, event->from, place, &delay_ms)) {
        sim_response_end_at_deadline(sim, event, END_NO_RESPONSE);
        return;
    }
    event->end = (uint8_t)(place >= SIM_NODE ? connect_result(sim, place, port, connect_only)
                                             : END_ANSWERED);
    if (place >= SIM_NODE && place != event->from && sim->node[event->node].bans_baton &&
        !is_login_port(sim, port)) {
        event->end = END_REFUSED;
    }
    if (event->end != END_ANSWERED) {
        event->effect = event->is_query = false;
    } else if (event->effect && sim->n_injected > 0) {
        struct injection_delays delays = injection_apply(sim, event);

        delay_ms += delays.transit_ms + delays.work_ms;
    }
    if (event->end == END_ANSWERED && place >= SIM_NODE && !is_login_port(sim, port) &&
        !connect_only) {
        bool slow, broken = ports_is_service_broken(sim, place - SIM_NODE, port, &slow);

        event->end = (broken && depth >= WANTS_WORK) || sim->node[place - SIM_NODE].disk_hangs
                         ? END_BROKEN
                         : END_ANSWERED;
        if (event->end == END_BROKEN) {
            const struct sim_node *at = &sim->node[place - SIM_NODE];

            event->code = at->disk_full || at->disk_hangs ? 452 : 451;
        }
        if (depth == WANTS_MAIL) {
            apply_mail_refusal(sim, event, port);
        }

        int64_t late_ms = slow ? SIM_SLOW_SERVICE_MS : sessions_delay_ms(sim, place - SIM_NODE);

        if (late_ms > 0) { /* The connection is open, so the longer timeout applies. */
            delay_ms += late_ms;
            event->deadline_ms = event->began_ms + response_timeout_ms > event->deadline_ms
                                     ? event->began_ms + response_timeout_ms
                                     : event->deadline_ms;
        }
    }
    if (event->end == END_FULL) {
        event->code = depth == WANTS_GREETING ? WORLD_FULL : 421;
    }
    if (event->end == END_NO_RESPONSE) {
        event->accepted = true;
        event->value = port;
        if (event->deadline_ms < event->began_ms + response_timeout_ms) {
            event->deadline_ms = event->began_ms + response_timeout_ms;
        }
        sim_response_end_at_deadline(sim, event, END_NO_RESPONSE);
    } else {
        sim_schedule_request(sim, event, sim->now_ms + delay_ms);
    }
}

/* Starts a TCP probe. A probe that expects an SSH banner is treated as one for the ssh port. */
static void start_tcp_probe(
    struct sim *sim, struct event *event, const struct world_request *request)
{
    const char *host = request->u.tcp.host, *expect = request->u.tcp.expect;
    bool ssh = expect != NULL && strncmp(expect, "SSH-", 4) == 0;
    int port = ssh ? SIM_SSH_PORT : request->u.tcp.port;

    event->keeps_open = request->u.tcp.stay_connected;
    event->value = event->keeps_open ? port : 0;
    start_port_probe(
        sim, event, host, strlen(host), port,
        (expect == NULL && request->u.tcp.send == NULL) || event->keeps_open ? WANTS_CONNECTION
                                                                             : WANTS_GREETING,
        request->response_timeout_ms);
}

/* Starts a ping: sends up to WORLD_ECHOES echo requests, evenly spaced, until one is answered. */
static void start_ping(struct sim *sim, struct event *event, const char *host)
{
    int64_t span_ms = event->deadline_ms - sim->now_ms;
    int place = find_host(sim, event->from, host, strlen(host));

    event->kind = EVENT_PROBE;
    event->to = (int8_t)(place == SIM_NOWHERE ? event->from : place);
    event->node = (int8_t)(place >= SIM_NODE ? place - SIM_NODE : GROUP_NOBODY);
    for (int i = 0;
         i < WORLD_ECHOES && place != SIM_NOWHERE && !model_is_host_unresponsive(sim, place); i++) {
        int64_t back_ms = span_ms * i / WORLD_ECHOES + 1;

        if (model_send_datagram(sim, event->from, place, &back_ms) &&
            model_send_datagram(sim, place, event->from, &back_ms) && back_ms <= span_ms) {
            event->end = END_ANSWERED;
            event->phase = PHASE_RESPOND;
            queue_insert(sim, event, sim->now_ms + back_ms);
            return;
        }
    }
    sim_response_end_at_deadline(sim, event, END_NO_RESPONSE);
}

void sim_request_close_connections(struct sim *sim, int node)
{
    for (int i = 0; i < sim->queue->n_events; i++) {
        struct event *event = &sim->queue->event[i];
        int64_t transit_ms = 0;

        if (event->deferred || event->phase == PHASE_FREE) {
            continue; /* a hung daemon gets the result when it resumes */
        }
        if (event->accepted && event->node == node && event->end == END_NO_RESPONSE) {
            enum event_end end = connect_result(sim, event->to, (int)event->value, false);

            if (end != END_NO_RESPONSE &&
                model_send_reliably(sim, event->to, event->from, &transit_ms) &&
                sim->now_ms + transit_ms <= event->deadline_ms) {
                event->end = (uint8_t)end;
                queue_unschedule(sim, event);
                queue_insert(sim, event, sim->now_ms + transit_ms);
            }
            continue;
        }
        if (!event->keeps_open || event->node != node || event->end != END_ANSWERED ||
            connect_result(sim, event->to, (int)event->value, true) == END_ANSWERED) {
            continue;
        }
        if (event->phase == PHASE_EXECUTE) {
            event->end = END_REFUSED;
        } else if (
            event->phase == PHASE_WAIT &&
            model_send_reliably(sim, event->to, event->from, &transit_ms)) {
            event->end = END_CLOSED;
            event->phase = PHASE_RESPOND;
            queue_unschedule(sim, event);
            queue_insert(sim, event, sim->now_ms + transit_ms);
        }
    }
}

/* Returns the host of a URL, without IPv6 brackets, and sets the host's length and the port. */
static const char *parse_url_host(const char *url, size_t *len, int *port)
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

/* Starts an HTTP request. Like a command, it may change or query the state of its target node. */
static void start_http_request(
    struct sim *sim, struct event *event, const struct world_request *request)
{
    const char *query = request->u.http.query, *effect = request->u.http.effect, *host;
    int port, status = request->u.http.expect > 0 ? request->u.http.expect : 200;
    uint64_t number = event->number; /* start_port_probe may move the event in memory */
    size_t len;

    host = parse_url_host(request->u.http.url, &len, &port);
    if (request->u.http.connect_to != NULL) {
        host = request->u.http.connect_to;
        len = strlen(host);
    }
    if (query != NULL || effect != NULL || request->u.http.match != NULL) {
        const char *name = query != NULL ? query : effect;

        queue_alloc_payload(event, name != NULL ? name : "");
        event->is_query = query != NULL;
        event->effect = query == NULL && effect != NULL;
        memory_replace_string(&event->payload->text, request->u.http.match);
    }
    event->code = (int16_t)status;
    start_port_probe(sim, event, host, len, port, WANTS_WORK, request->response_timeout_ms);
    event = queue_find_event(sim, number);
    if (event->end == END_BROKEN) {
        event->end = END_ANSWERED;
        event->code = ports_has_broken_backend(sim, event->node, port) ? 502 : 500;
    }
    if (event->end == END_ANSWERED) {
        event->end = END_STATUS;
    } else {
        event->code = -1;
    }
}

/* ---- Commands, addresses, hooks -------------------------------------------------------------- */

static void send_to_node(struct sim *sim, struct event *event, const char *node)
{
    int64_t transit_ms = 0, work_ms = sim->exec_ms,
            timeout_limit_ms = event->deadline_ms - event->began_ms;
    struct injection_delays delays = {0};

    event->node = (int8_t)names_find(NODES_OF(sim), node);
    event->to = (int8_t)(event->node == GROUP_NOBODY ? event->from : SIM_NODE + event->node);
    if (model_is_host_unresponsive(sim, event->to) ||
        !model_send_reliably(sim, event->from, event->to, &transit_ms) ||
        transit_ms > timeout_limit_ms ||
        (event->node != GROUP_NOBODY && sim->node[event->node].disk_hangs)) {
        event->effect = false;
        sim_response_end_at_deadline(sim, event, END_NO_RESPONSE);
        return;
    }
    if (event->node != GROUP_NOBODY && event->to != event->from && sim->node[event->node].locked) {
        event->effect = event->is_query = false;
        sim_response_end(
            sim, event, sim->node[event->node].blocks_login ? END_LOGIN_BLOCKED : END_LOGIN_DENIED);
        return;
    }
    if (event->effect && sim->n_injected > 0) {
        delays = injection_apply(sim, event);
    }
    work_ms += delays.work_ms;
    /* timeout(1) kills a command that is too slow */
    event->effect = event->effect && work_ms <= timeout_limit_ms;
    event->arrives_ms = sim->now_ms + transit_ms + delays.transit_ms;
    expiry_set(sim, event);
    if (event->effect && delays.duplicate_ms > 0 && event->to != event->from) {
        event->arrives_ms += delays.duplicate_ms;
        event = sim_schedule_duplicate(sim, event, event->arrives_ms + work_ms);
        event->arrives_ms -= delays.duplicate_ms;
    }
    sim_schedule_request(sim, event, event->arrives_ms + work_ms);
}

/* Guesses from a program's name which operating system it is for. */
static enum sim_system guess_program_os(const char *program)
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

static bool is_foreign_program(const struct sim *sim, const struct world_request *request)
{
    int node = names_find(NODES_OF(sim), request->u.exec.node);
    enum sim_system system;

    if (node == GROUP_NOBODY || sim->node[node].system == SIM_ANY_SYSTEM) {
        return false;
    }
    system = guess_program_os(request->u.exec.argv[0]);
    return system != SIM_ANY_SYSTEM && system != sim->node[node].system;
}

/* Returns the time limit that remote.shell_with_timeout has given to a command, or 0. */
static int64_t find_time_limit_ms(const char *const *argv)
{
    for (; argv[0] != NULL && argv[1] != NULL; argv++) {
        if (strcmp(argv[0], "run_limited") == 0) {
            return (int64_t)(strtod(argv[1], NULL) * 1000);
        }
    }
    return 0;
}

static void start_exec_request(
    struct sim *sim, struct event *event, const struct world_request *request)
{
    const char *effect = request->u.exec.effect, *query = request->u.exec.query;
    char service[SIM_NAME_MAX], restart[SIM_NAME_MAX + 16];

    if (request->acts &&
        sim_find_restarted(
            sim, request, names_find(NODES_OF(sim), request->u.exec.node), service)) {
        snprintf(restart, sizeof restart, "%s.restart", service);
        effect = restart;
    }
    event->kind = EVENT_EXEC;
    event->foreign = is_foreign_program(sim, request);
    event->limit_ms = find_time_limit_ms(request->u.exec.argv);
    if (query != NULL && strncmp(query, "status:", 7) == 0) {
        memory_replace_string(&queue_alloc_payload(event, "status")->text, query + 7);
        event->is_query = true;
    } else if (query != NULL && strcmp(request->u.exec.argv[0], "baton:fingerprint") == 0) {
        memory_replace_string(&queue_alloc_payload(event, query)->text, request->u.exec.argv[1]);
        event->is_query = true;
    } else if (query != NULL && strcmp(request->u.exec.argv[0], WORLD_EVENTS) == 0) {
        memory_replace_string(&queue_alloc_payload(event, query)->text, request->u.exec.argv[1]);
        event->keeps_open = true;
    } else if (query != NULL && strncmp(query, "watcher:", 8) == 0) {
        queue_alloc_payload(event, effect != NULL ? effect : "watcher.check");
        memory_replace_string(&event->payload->text, query + 8);
        event->effect = effect != NULL;
        event->is_query = effect == NULL;
    } else if (query != NULL && strstr(query, ".works") != NULL) {
        const char *const *command = request->u.exec.argv;

        while (command[1] != NULL) { /* A check's command is the last argument of a shell. */
            command++;
        }
        memory_replace_string(&queue_alloc_payload(event, query)->text, *command);
        event->is_query = true;
    } else if (query != NULL || effect != NULL) {
        queue_alloc_payload(event, query != NULL ? query : effect);
        event->is_query = query != NULL;
        event->effect = query == NULL;
    }
    send_to_node(sim, event, request->u.exec.node);
}

static void start_address_request(
    struct sim *sim, struct event *event, const struct world_request *request)
{
    static const char *const verb[] = {"add", "delete", "up", "announce", "free"};
    const char *address = request->u.address.address, *interface = sim_name_interface(request);
    size_t len = strlen(address) + strlen(interface) + 2;
    int which = model_find_address(sim, address, strcspn(address, "/"));
    char action[SIM_NAME_MAX + 16];

    /* the check for an address conflict is simulated as the query "address.free" */
    event->is_query = request->u.address.op == WORLD_ADDRESS_UNIQUE;
    event->kind = event->is_query ? EVENT_EXEC : EVENT_ADDRESS;
    event->op = (uint8_t)request->u.address.op;
    event->effect = event->op == WORLD_ADDRESS_ADD || event->op == WORLD_ADDRESS_DELETE;
    snprintf(
        action, sizeof action, "%s.%s", which >= 0 ? sim->address[which].resource : "address",
        verb[event->op]);
    queue_alloc_payload(event, action);
    event->payload->text = memory_calloc(1, len);
    snprintf(event->payload->text, len, "%.*s %s", (int)strcspn(address, "/"), address, interface);
    send_to_node(sim, event, request->u.address.node);
}

static void start_hook(struct sim *sim, struct event *event, const struct world_request *request)
{
    bool is_notice = group_is_notice_name(request->u.hook.event);
    bool is_empty = sim_lacks_hook(&sim->hooks, request->u.hook.event);
    int64_t end_ms = sim->now_ms + hook_model_duration_ms(sim, request->u.hook.event);

    event->kind = EVENT_HOOK;
    event->to = event->from;
    if (strcmp(request->u.hook.event, "before-move") == 0) {
        event->op = HOOK_VETO;
    } else if (!is_notice && is_empty) {
        event->op = HOOK_MISSING;
    } else if (strcmp(request->u.hook.event, "fence") == 0) {
        event->op = HOOK_FENCE;
        event->effect = true;
    } else if (strcmp(request->u.hook.event, "fence-status") == 0) {
        event->op = HOOK_STATUS;
    }
    for (int i = 0; i < request->u.hook.n_facts; i++) {
        if (strcmp(request->u.hook.fact[i].name, "NODE") == 0) {
            event->node = (int8_t)names_find(NODES_OF(sim), request->u.hook.fact[i].value);
        }
    }
    if (hook_model_apply_failure(sim, event, request)) {
        event->effect = false;
        event->phase = PHASE_RESPOND;
        queue_insert(sim, event, end_ms);
    } else {
        sim_schedule_request(sim, event, end_ms);
    }
}

static void start_token_request(
    struct sim *sim, struct event *event, const struct world_request *request)
{
    bool writes = request->u.fencing_token.op == WORLD_FENCING_TOKEN_WRITE;

    event->kind = EVENT_FENCING_TOKEN;
    event->op = (uint8_t)request->u.fencing_token.op;
    event->effect = writes;
    queue_alloc_payload(event, writes ? "token.write" : "");
    if (writes) {
        event->payload->fencing_token.epoch = request->u.fencing_token.epoch;
        event->payload->fencing_token.token = request->u.fencing_token.token;
    }
    if (names_find(NODES_OF(sim), request->u.fencing_token.node) == GROUP_NOBODY) {
        event->effect = false;
        sim_response_end_with_text(sim, event, END_UNKNOWN_TEXT, "unknown node name");
        return;
    }
    send_to_node(sim, event, request->u.fencing_token.node);
}

bool sim_request_is_long_poll(const struct event *event)
{
    return (event->kind == EVENT_STORE && event->op == KV_WATCH) || event->keeps_open;
}

static void trace_request(
    struct sim *sim, const struct event *event, const struct world_request *request)
{
    struct sim_trace trace = {
        .kind = SIM_TRACE_REQUEST,
        .place = sim_daemon_for_event(sim, event)->place,
        .node = event->node};

    trace.request = event->number;
    trace.asked = request;
    sim_emit_trace(sim, &trace);
}

uint64_t sim_request_start(
    struct sim_instance *instance, const struct world_request *request, world_done_fn *done,
    void *arg)
{
    struct sim *sim = instance->sim;
    struct event *event = queue_new_event(sim);
    uint64_t number = event->number;

    event->u.done = done;
    event->arg = arg;
    event->instance = (int8_t)(instance - sim->instance);
    event->from = (int8_t)sim_daemon_host(instance);
    event->deadline_ms = sim->now_ms + request->timeout_ms;
    event->code = -1;
    event->operation_ms = request->operation_ms;
    event->starts = request->starts;
    switch (request->kind) {
    case WORLD_SLEEP:
        event->kind = EVENT_SLEEP;
        event->phase = PHASE_RESPOND;
        queue_insert(sim, event, event->deadline_ms);
        return number;
    case WORLD_TCP:
        start_tcp_probe(sim, event, request);
        break;
    case WORLD_PING:
        start_ping(sim, event, request->u.ping.host);
        break;
    case WORLD_SSH: /* sshd also responds if it refuses logins */
        start_port_probe(
            sim, event, request->u.ssh.node, strlen(request->u.ssh.node), SIM_SSH_PORT,
            WANTS_GREETING, request->response_timeout_ms);
        break;
    case WORLD_MAIL:
        start_port_probe(
            sim, event, request->u.mail.host, strlen(request->u.mail.host), request->u.mail.port,
            request->u.mail.proto == WORLD_SMTP ? WANTS_MAIL : WANTS_GREETING,
            request->response_timeout_ms);
        break;
    case WORLD_HTTP:
        start_http_request(sim, event, request);
        break;
    case WORLD_EXEC:
        start_exec_request(sim, event, request);
        break;
    case WORLD_ADDRESS:
        start_address_request(sim, event, request);
        break;
    case WORLD_HOOK:
        start_hook(sim, event, request);
        break;
    case WORLD_STORE:
        sim_store_start_request(sim, event, request);
        break;
    case WORLD_FENCING_TOKEN:
        start_token_request(sim, event, request);
        break;
    case WORLD_POOL:
        event->kind = EVENT_EXEC;
        queue_alloc_payload(event, "");
        sim_response_end_with_text(
            sim, event, END_UNKNOWN_TEXT,
            "lease requests can't be simulated without a lease store client");
        break;
    }
    stub_attach(sim, queue_find_event(sim, number), request);
    if (sim->on_trace != NULL && !sim_request_is_long_poll(queue_find_event(sim, number))) {
        trace_request(sim, queue_find_event(sim, number), request);
    }
    if (request->kind == WORLD_HOOK && sim->n_stubs > 0) {
        hook_model_report(sim, request);
    }
    return number;
}

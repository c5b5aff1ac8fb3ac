/* Answers the commands that only read the state of a simulated node. */
#include "base/memory.h"
#include "base/names.h"
#include "sim/world/internal.h"

#include <stdlib.h>
#include <string.h>

#define WRITE_TIMED_OUT 124 /* the exit code of limit.sh */

static bool is_resource_up(struct sim *sim, int node, const char *name)
{
    struct sim_node *at = &sim->node[node];
    struct sim_resource *resource;
    bool found = false, up = true;

    for (int i = 0; i < at->n_resources; i++) {
        if (model_resource_matches(name, at->resource[i].name)) {
            found = true;
            up = up && at->resource[i].up;
        }
    }
    if (found) {
        return up;
    }
    resource = model_ensure_resource(sim, node, name);
    availability_refresh(sim, SERVE_BY_COMMAND);
    return resource == NULL || resource->up;
}

/* True if the resource is running and neither hung nor broken, and has the disk space it needs. */
static bool is_resource_working(struct sim *sim, int node, const char *name)
{
    const struct sim_node *at = &sim->node[node];
    bool lacks_space = at->disk_full && !fault_targets_is_side_check(sim, node, name);
    bool yes = is_resource_up(sim, node, name) && !lacks_space;

    for (int i = 0; i < at->n_resources; i++) {
        const struct sim_resource *resource = &at->resource[i];

        yes = yes && !(model_resource_matches(name, resource->name) &&
                       (resource->hung || sim_has_errors(resource)));
    }
    return yes;
}

/* A simulated hang is a SIGSTOP, as in the lab. */
static bool is_resource_suspended(const struct sim *sim, int node, const char *name)
{
    const struct sim_node *at = &sim->node[node];

    for (int i = 0; i < at->n_resources; i++) {
        if (at->resource[i].hung && model_resource_matches(name, at->resource[i].name)) {
            return true;
        }
    }
    return false;
}

/* Simulates a ping of the gateway. Returns true if the reply arrives before the deadline. */
static bool ping_gateway(struct sim *sim, struct event *event)
{
    int64_t delay_ms = 0;
    bool replied = model_send_reliably(sim, event->to, SIM_GATEWAY, &delay_ms) &&
                   model_send_reliably(sim, SIM_GATEWAY, event->to, &delay_ms);

    event->late_ms += delay_ms;
    return replied && sim->now_ms + delay_ms <= event->deadline_ms;
}

bool query_is_fence_broken(const struct sim *sim)
{
    return sim->fence == SIM_FENCE_FAILS && !sim->fence_is_blind;
}

bool query_is_reported_on(const struct sim *sim, int node)
{
    const struct sim_node *at = &sim->node[node];
    bool is_on = at->fence.is_misdirected ? sim->now_ms < at->fence.other_off_ms : at->on;

    return is_on && !sim->fence_is_blind && !at->fence.is_at_old_host;
}

/* Returns true for the status of a power fence. After a migration, "power" still knows the machine,
 * "host" fails, and "old_host" says off. */
static bool is_power_query(const char *what)
{
    return strcmp(what, "power") == 0 || strcmp(what, "host") == 0 || strcmp(what, "old_host") == 0;
}

static void query_power(
    struct sim *sim, struct event *event, int node, const char *what, const char *verb, bool *yes)
{
    struct sim_node *at = &sim->node[node];

    at->fence.is_at_old_host = at->fence.has_migrated && strcmp(what, "power") != 0;
    if (query_is_fence_broken(sim) || (at->fence.is_at_old_host && strcmp(what, "host") == 0)) {
        event->end = END_FAILS;
        return;
    }
    *yes = query_is_reported_on(sim, node) == (strcmp(verb, "off") != 0);
    event->late_ms += at->fence.delay_ms;
    event->code = 3;
}

/* Answers a query about another node, such as "server01.power.off" or "server01.address.up".
 * Returns false if the query names no node. */
static bool query_other_node(
    struct sim *sim, struct event *event, const char *resource, const char *verb, bool *yes)
{
    const char *what = NULL;
    int node = action_parse_node(sim, resource, &what);

    if (node == GROUP_NOBODY) {
        return false;
    }
    event->code = 1;
    if (is_power_query(what)) {
        query_power(sim, event, node, what, verb, yes);
    } else if (strcmp(what, "share_access") == 0 || strcmp(what, "traffic") == 0) {
        *yes = !sim->node[node].share_cut;
        event->code = 3;
    } else if (action_reaches_node(sim, event, node)) {
        *yes = is_resource_up(sim, node, what);
        event->code = 3; /* exit code of the queried node: LSB "not running" */
    } else {
        event->end = END_FAILS;
    }
    return true;
}

/* True if another machine has taken the address. The bare name "address" means the first one. */
static bool is_address_stolen(const struct sim *sim, const char *resource)
{
    const char *ip = strchr(resource, ':');
    int i = ip != NULL ? model_find_address(sim, ip + 1, strlen(ip + 1)) : 0;

    return i >= 0 && sim->address[i].stolen;
}

/* True if another node answers ARP for the address. The check takes one second. */
static bool is_arp_answered(struct sim *sim, struct event *event, const char *resource)
{
    bool has_reply = false;

    for (int i = 0; i < sim->n_nodes; i++) {
        struct sim_node *other = &sim->node[i];

        for (int j = 0; i != event->node && j < other->n_resources; j++) {
            if (other->resource[j].up && strcmp(other->resource[j].name, resource) == 0) {
                bool answers = !other->lacks_carrier && action_reaches_node(sim, event, i);

                other->arp_reply_lost = !answers;
                has_reply = has_reply || answers;
            }
        }
    }
    event->late_ms += 1000;
    return has_reply;
}

/* Answers as readiness/local_files.sh does. */
static void list_local_files(struct sim *sim, struct event *event)
{
    if (!sim_runs_service(sim, event->node)) {
        event->end = END_NO;
        event->code = 3;
        return;
    }
    sim->data.was_shown = sim->data.is_local;
    memory_replace_string(
        &event->payload->out, sim->data.is_local ? "configured /var/lib/app/data\n" : "");
}

static void fail_if(struct event *event, bool fails, int16_t code, const char *out)
{
    if (fails) {
        event->end = END_NO;
        event->code = code;
        memory_replace_string(&event->payload->out, out);
    }
}

/* Answers a query whose result is more than yes or no. Returns false for any other query. */
static bool query_facts(
    struct sim *sim, struct event *event, const char *resource, const char *verb)
{
    const char *action = event->payload->action;

    if (strcmp(action, "clock") == 0) {
        event->end = END_CLOCK;
        event->value = model_wall_ms(sim, event->node);
        return true;
    }
    if (event->node == GROUP_NOBODY) {
        return false;
    }
    if (strcmp(action, "status") == 0) {
        status_build_output(sim, event);
    } else if (strcmp(action, "fingerprint") == 0) {
        fingerprint_build_output(sim, event);
    } else if (strcmp(action, "local_files") == 0) {
        list_local_files(sim, event);
    } else if (strcmp(action, "links") == 0) { /* as in entrances/list.sh */
        memory_replace_string(&event->payload->out, "searched\n");
    } else if (strncmp(action, "sessions:", 9) == 0) {
        sessions_build_output(sim, event, (int)strtol(action + 9, nullptr, 10));
    } else if (strcmp(action, "connections") == 0) {
        sessions_list_connections(sim, event);
    } else if (strcmp(action, "filters") == 0) {
        firewall_list_rules(sim, event);
    } else if (strncmp(action, "arrivals:", 9) == 0) {
        firewall_await_client(sim, event);
    } else if (strncmp(action, "wildcard:", 9) == 0) { /* No filter applies to the node itself. */
        fail_if(event, true, 1, "");
    } else if (strncmp(action, "mail.", 5) == 0) {
        mail_handle_request(sim, event);
    } else if (strcmp(action, "resolver") == 0) { /* as in mail/resolver.pl */
        fail_if(event, sim->node[event->node].lacks_resolver, 64 + 3, "REFUSED\n");
    } else if (strcmp(action, "queues") == 0) { /* as in probe/queues.sh */
        bool is_stuck = sim_has_hung_service(sim, event->node);

        memory_replace_string(&event->payload->out, is_stuck ? "Unix 1 1 0 @simulated\n" : "");
    } else if (
        strncmp(action, "connect:", 8) == 0 || strncmp(action, "page:", 5) == 0 ||
        strncmp(action, "mail:", 5) == 0 || strncmp(action, "knock:", 6) == 0 ||
        strncmp(action, "handshake:", 10) == 0) {
        sim_request_connect(sim, event);
    } else if (verb != NULL && strcmp(verb, "listener") == 0) {
        status_identify_listener(sim, event, resource);
    } else if (
        verb != NULL && strcmp(verb, "shutdown_note") == 0 &&
        names_find(NODES_OF(sim), resource) >= 0) {
        status_read_note(sim, event, names_find(NODES_OF(sim), resource));
    } else {
        return false;
    }
    return true;
}

/* Makes a probe's write take `write_ms`, or fail at its time limit, as in node.sh. */
static void delay_write(struct event *event, int64_t write_ms)
{
    if (event->limit_ms > 0 && write_ms > event->limit_ms) {
        sim_response_set_result(
            event, END_FAIL_TEXT, "no answer within %g s", (double)event->limit_ms / 1000);
        event->code = WRITE_TIMED_OUT;
        write_ms = event->limit_ms;
    }
    event->late_ms += write_ms;
}

/* Answers the share probe, with the exit codes of probe/share.sh, and the queries with which
 * same_data.lua writes a test file ("mark") and looks for it ("marked"). */
static void query_share(struct sim *sim, struct event *event, const char *verb)
{
    static const int codes[] = {
        [SIM_SHARE_OK] = 1,
        [SIM_SHARE_READ_ONLY] = 30,
        [SIM_SHARE_FULL] = 28,
        [SIM_SHARE_OTHER] = 1};
    const struct sim_node *at = &sim->node[event->node];
    bool is_other = at->share == SIM_SHARE_OTHER;

    event->code = 0;
    if (strcmp(verb, "inspect") == 0) {
        return;
    }
    if (at->unmounted) {
        sim_response_set_result(event, END_FAIL_TEXT, "the share is not mounted");
        event->code = 2;
    } else if (!model_is_share_usable(sim, event->node)) {
        event->end = END_NO;
        event->code = (int16_t)(sim_reaches_share(sim, event->node) ? codes[at->share] : 1);
    } else if (strcmp(verb, "marked") == 0 && is_other != sim->marks_other) {
        event->end = END_NO;
        event->code = 3;
    } else if (strcmp(verb, "mark") == 0) {
        sim->marks_other = is_other;
    } else if (is_other) {
        sim_response_set_result(event, END_OK_TEXT, "another volume is mounted");
    }
    if (strcmp(verb, "ok") == 0 && event->code == 0) {
        delay_write(event, at->share_write_ms);
    }
}

void query_evaluate(struct sim *sim, struct event *event)
{
    static const char *const reversed[] = {"stopped", "down", "gone", "free", NULL};
    char resource[SIM_NAME_MAX];
    const char *verb = action_split(event->payload->action, resource);
    bool yes = true;

    if (query_facts(sim, event, resource, verb) || verb == NULL ||
        watcher_handle_request(sim, event) || replica_handle_request(sim, event)) {
        return;
    }
    if (query_other_node(sim, event, resource, verb, &yes)) {
        if (event->end == END_FAILS) {
            return;
        }
    } else if (sim_is_address_resource(resource) && strcmp(verb, "free") == 0) {
        if (event->node != GROUP_NOBODY && sim->node[event->node].lacks_carrier) {
            sim_response_set_result(event, END_UNKNOWN_TEXT, "the interface has no carrier");
            return;
        }
        yes = (sim->models_arp && event->node != GROUP_NOBODY &&
               is_arp_answered(sim, event, resource)) ||
              is_address_stolen(sim, resource);
        event->code = 1;
    } else if (strcmp(resource, "gateway") == 0) {
        yes = ping_gateway(sim, event);
        event->code = 1;
    } else if (event->node != GROUP_NOBODY && strcmp(resource, "share") == 0) {
        query_share(sim, event, verb);
        return;
    } else if (
        event->node != GROUP_NOBODY && strcmp(resource, "disk") == 0 && strcmp(verb, "ok") == 0) {
        if (!sim->node[event->node].disk_full) {
            delay_write(event, sim->node[event->node].disk_write_ms);
            return;
        }
        yes = false;
        event->code = 1;
    } else if (event->node != GROUP_NOBODY && strcmp(verb, "works") == 0) {
        int checked = sim_request_find_checked(sim, event);

        yes = checked != GROUP_NOBODY && is_resource_working(sim, checked, resource);
        event->code = 1;
    } else if (event->node != GROUP_NOBODY && strcmp(verb, "awake") == 0) {
        bool is_up = is_resource_up(sim, event->node, resource);

        yes = is_up && !is_resource_suspended(sim, event->node, resource);
        event->code = is_up ? 4 : 3; /* as in postfix/master.sh */
    } else if (event->node != GROUP_NOBODY && strcmp(verb, "stuck") == 0) {
        yes = is_resource_suspended(sim, event->node, resource);
        event->code = 3;
    } else if (event->node != GROUP_NOBODY) {
        yes = is_resource_up(sim, event->node, resource);
        event->code = 3; /* LSB exit code for "not running" */
    }
    if (yes != is_name_listed(verb, reversed)) {
        event->code = 0;
    } else {
        event->end = END_NO;
    }
}

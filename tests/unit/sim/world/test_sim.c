/* Tests the simulated world: the results of requests, the effect and repair of each fault, the
 * accounting of split brain and outages, and determinism for a given seed. */
#include "base/memory.h"
#include "base/text.h"
#include "sim/world/sim.h"
#include "unit.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NODE(i) (SIM_NODE + (i))

static struct sim *sim;
static char trace_text[65536]; /* the trace events, as text */
static size_t trace_len;

/* The result of the most recent request. */
static struct {
    int count, code;
    enum world_outcome outcome;
    int64_t at_ms;
    char detail[128], out[512];
    int64_t seq; /* sequence number of a journal record */
    char failed[128];
} end;

/* ---- Helpers ---- */

static void append_trace(const char *format, ...) __attribute__((format(printf, 1, 2)));

static void append_trace(const char *format, ...)
{
    va_list args;

    va_start(args, format);
    trace_len +=
        (size_t)vsnprintf(trace_text + trace_len, sizeof trace_text - trace_len, format, args);
    va_end(args);
    ck_assert_uint_lt(trace_len, sizeof trace_text);
}

static void record_trace(void *arg, const struct sim_trace *it)
{
    char text[256];

    (void)arg;
    append_trace("%lld ", (long long)sim->now_ms);
    switch (it->kind) {
    case SIM_TRACE_LOG:
        append_trace("log %s\n", it->log->text);
        break;
    case SIM_TRACE_REQUEST:
        append_trace("request %d of kind %d\n", it->node, (int)it->asked->kind);
        break;
    case SIM_TRACE_ANSWER:
        append_trace(
            "answer %d: %s, %s\n", it->node, it->answer->detail,
            it->effect != NULL ? it->effect : "nothing");
        break;
    case SIM_TRACE_OBSERVED:
        append_trace("observed %d %s %d %s\n", it->node, it->probe, (int)it->outcome, it->detail);
        break;
    case SIM_TRACE_RECORD:
        append_trace("record %d, the first %lld\n", it->n_records, (long long)it->record->seq);
        break;
    case SIM_TRACE_FAULT:
        sim_fault_format(sim, it->fault, text, sizeof text);
        append_trace("fault %s\n", text);
        break;
    case SIM_TRACE_CHANGE:
        append_trace("change %d %s %s\n", it->node, it->resource, it->up ? "up" : "down");
        break;
    case SIM_TRACE_SELF_FENCED:
        ck_abort_msg("this trace event occurs only with self-fencing");
        break;
    case SIM_TRACE_SERVED:
        append_trace("served %d, client %d\n", sim->count.running, sim->count.client);
        break;
    }
}

static void create_world(uint64_t seed)
{
    trace_len = 0;
    trace_text[0] = '\0';
    sim = sim_new(seed);
    sim_add_address(sim, "10.9.0.100", false);
    ck_assert_ptr_nonnull(sim_add_node(sim, "server01", "10.9.0.1"));
    ck_assert_ptr_nonnull(sim_add_node(sim, "server02", "10.9.0.2"));
    sim_add_movable_resource(sim, "service:postfix");
    sim_add_movable_resource(sim, "address");
    sim_set_initially_active(sim, 0);
    sim->on_trace = record_trace;
}

static void set_up(void)
{
    create_world(1);
}

static void tear_down(void)
{
    sim_free(sim);
    sim = NULL;
}

static void on_request_done(void *arg, uint64_t request, const struct world_result *result)
{
    (void)arg;
    (void)request;
    end.count++;
    end.code = result->code;
    end.outcome = result->outcome;
    end.at_ms = sim->now_ms;
    snprintf(end.detail, sizeof end.detail, "%s", result->detail);
    snprintf(end.out, sizeof end.out, "%s", result->out);
    ck_assert_uint_eq(result->out_len, strlen(result->out));
}

static void on_recorded(void *arg, int64_t seq, const struct baton_error *failed)
{
    (void)arg;
    end.count++;
    end.seq = seq;
    end.at_ms = sim->now_ms;
    snprintf(end.failed, sizeof end.failed, "%s", failed != NULL ? failed->text : "");
}

static uint64_t start_request(const struct world_request *request)
{
    return world_start(sim_daemon_world(sim, SIM_CONTROLLER), request, on_request_done, NULL);
}

/* Starts a request, runs the simulation until it ends, and returns the result's detail text. */
static const char *run_request(const struct world_request *request)
{
    int count = end.count;

    start_request(request);
    while (end.count == count) {
        ck_assert(sim_step(sim, INT64_MAX - 1));
    }
    return end.detail;
}

static struct world_request tcp_request(const char *host, int port, const char *expect)
{
    struct world_request request = {.kind = WORLD_TCP, .timeout_ms = 1000};

    request.u.tcp.host = host;
    request.u.tcp.port = port;
    request.u.tcp.expect = expect;
    return request;
}

static const char *probe_tcp(const char *host, int port)
{
    struct world_request request = tcp_request(host, port, "220");

    return run_request(&request);
}

static struct world_request exec_request(const char *node, const char *effect, const char *query)
{
    static const char *const argv[] = {"true", NULL};
    struct world_request request = {.kind = WORLD_EXEC, .timeout_ms = 10000};

    request.u.exec.node = node;
    request.u.exec.argv = argv;
    request.u.exec.effect = effect;
    request.u.exec.query = query;
    return request;
}

static const char *run_action(const char *node, const char *effect)
{
    struct world_request request = exec_request(node, effect, NULL);

    return run_request(&request);
}

static const char *run_query(const char *node, const char *query)
{
    struct world_request request = exec_request(node, NULL, query);

    return run_request(&request);
}

static const char *request_report(const char *node, const char *resource, const char *kind)
{
    char query[128];

    snprintf(query, sizeof query, "status:%s|%s", resource, kind);
    run_query(node, query);
    return end.out;
}

static const char *run_hook(const char *event, const char *node)
{
    struct world_request request = {.kind = WORLD_HOOK, .timeout_ms = 1000};
    struct world_pair fact = {"NODE", node};

    request.u.hook.event = event;
    request.u.hook.fact = &fact;
    request.u.hook.n_facts = 1;
    return run_request(&request);
}

static void write_records(int64_t first, int count)
{
    struct group_record records[4] = {{.seq = first}};
    int i;

    for (i = 0; i < count; i++) {
        records[i].seq = first + i;
    }
    sim_daemon_world(sim, SIM_CONTROLLER)
        ->ops->record(
            sim_daemon_world(sim, SIM_CONTROLLER), "mail", NULL, records, count, on_recorded, NULL);
    memset(records, 255, sizeof records); /* the simulator must have copied the records */
}

static enum baton_err try_inject(struct sim_fault fault, struct baton_error *error)
{
    if (sim_fault_definition(fault.kind)->shape != SIM_SHAPE_LINK &&
        sim_fault_definition(fault.kind)->shape != SIM_SHAPE_LINK_VALUE) {
        fault.other = SIM_NOWHERE;
    }
    return sim_inject_fault(sim, &fault, error);
}

static void inject(struct sim_fault fault)
{
    struct baton_error error = {BATON_OK, ""};

    ck_assert_msg(try_inject(fault, &error) == BATON_OK, "%s", error.text);
}

static bool is_up(int node, const char *resource)
{
    return sim_node_ensure_resource(&sim->node[node], resource)->up;
}

static void assert_trace(const char *expected)
{
    if (strcmp(trace_text, expected) != 0) {
        ck_abort_msg("the trace is\n%s\nbut should be\n%s", trace_text, expected);
    }
}

/* ---- Requests ------------------------------------------------------------------------------ */

FIXTURE(.set_up = set_up, .tear_down = tear_down)

TEST(tcp_probes_reflect_services_and_addresses)
{
    ck_assert_str_eq(probe_tcp("10.9.0.1", 25), "answered");
    ck_assert_int_eq(end.outcome, WORLD_OK);
    ck_assert_int_eq(end.at_ms, 5);
    ck_assert_str_eq(probe_tcp("server02", 25), "connection refused");
    ck_assert_int_eq(end.outcome, WORLD_FAIL);
    ck_assert_str_eq(probe_tcp("10.9.0.2", 22), "answered");
    ck_assert_str_eq(probe_tcp("10.9.0.100", 25), "answered");
    ck_assert_str_eq(probe_tcp("192.0.2.1", 53), "answered"); /* behind the gateway */
    inject((struct sim_fault){.kind = SIM_BRING_DOWN, .place = NODE(0), .what = "address"});
    ck_assert_str_eq(probe_tcp("10.9.0.100", 25), "no answer within 1000 ms");
    ck_assert_int_eq(end.outcome, WORLD_FAIL);
}

TEST(the_fencing_token_of_an_unknown_node_is_unknown)
{
    struct world_request request = {.kind = WORLD_FENCING_TOKEN, .timeout_ms = 1000};

    request.u.fencing_token.node = "server09";
    ck_assert_str_eq(run_request(&request), "unknown node name");
    ck_assert_int_eq(end.outcome, WORLD_UNKNOWN);
}

TEST(a_connection_is_held_until_its_service_ends)
{
    struct world_request wire = tcp_request("10.9.0.1", 25, NULL);

    wire.u.tcp.stay_connected = true;
    ck_assert_str_eq(run_request(&wire), "answered"); /* at the deadline */
    ck_assert_int_eq(end.outcome, WORLD_OK);
    ck_assert_int_eq(end.at_ms, 1000);
    wire.timeout_ms = 60000;
    start_request(&wire);
    sim_run_until(sim, 5000);
    ck_assert_int_eq(end.count, 1);
    inject((struct sim_fault){.kind = SIM_CRASH_SERVICE, .place = NODE(0)});
    sim_run_until(sim, 5001);
    ck_assert_str_eq(end.detail, "the other end closed the connection");
    ck_assert_int_eq(end.outcome, WORLD_FAIL);
    ck_assert_str_eq(run_request(&wire), "connection refused");
}

TEST(crashed_service_leaves_the_ports_of_other_services_open)
{
    struct world_request wire = tcp_request("10.9.0.1", 143, NULL);

    sim_declare_command(sim, "service:dovecot.service.start");
    wire.u.tcp.stay_connected = true;
    wire.timeout_ms = 60000;
    start_request(&wire);
    inject((struct sim_fault){.kind = SIM_CRASH_SERVICE, .place = NODE(0), .what = "postfix"});
    ck_assert_str_eq(probe_tcp("server01", 143), "answered");
    ck_assert_int_eq(end.count, 1);
    ck_assert_str_eq(probe_tcp("server01", 25), "connection refused");
    /* a port that belongs to no particular service */
    ck_assert_str_eq(probe_tcp("server01", 8080), "connection refused");
    inject((struct sim_fault){.kind = SIM_RECOVER_SERVICE, .place = NODE(0), .what = "postfix"});
    inject(
        (struct sim_fault){.kind = SIM_HANG_SERVICE, .place = NODE(0), .what = "dovecot.service"});
    ck_assert_str_eq(probe_tcp("server01", 143), "no answer within 1000 ms");
    ck_assert_str_eq(probe_tcp("server01", 25), "answered");
    inject(
        (struct sim_fault){.kind = SIM_CRASH_SERVICE, .place = NODE(0)}); /* spares requirements */
    ck_assert_str_eq(probe_tcp("server01", 143), "no answer within 1000 ms");
    inject(
        (struct sim_fault){.kind = SIM_CRASH_SERVICE, .place = NODE(0), .what = "dovecot.service"});
    sim_run_until(sim, sim->now_ms + 1);
    ck_assert_str_eq(end.detail, "the other end closed the connection");
    ck_assert_str_eq(probe_tcp("server01", 143), "connection refused");
    ck_assert_str_eq(probe_tcp("server01", 25), "connection refused");
}

TEST(unknown_service_controls_all_unclaimed_ports)
{
    sim_node_ensure_resource(&sim->node[0], "service:shop@-.service")->up = false;
    sim_refresh_availability(sim);
    ck_assert_str_eq(probe_tcp("server01", 25), "answered");
    ck_assert_str_eq(probe_tcp("server01", 443), "connection refused");
    sim_node_ensure_resource(&sim->node[0], "service:nginx@-.service")->up = true;
    sim_refresh_availability(sim);
    ck_assert_str_eq(probe_tcp("server01", 443), "answered");
}

TEST(ssh_and_winrm_ports_are_independent_of_services)
{
    struct world_request ssh = tcp_request("server02", 2222, "SSH-");

    ck_assert_str_eq(probe_tcp("server02", 22), "answered");
    ck_assert_str_eq(probe_tcp("server02", 5986), "answered");
    ck_assert_str_eq(probe_tcp("server02", 2222), "connection refused");
    ck_assert_str_eq(run_request(&ssh), "answered");
    inject((struct sim_fault){.kind = SIM_CRASH, .place = NODE(1)});
    ck_assert_str_eq(run_request(&ssh), "no answer within 1000 ms");
}

TEST(dead_or_unreachable_node_does_not_close_a_connection)
{
    struct world_request wire = tcp_request("10.9.0.1", 25, NULL);

    wire.u.tcp.stay_connected = true;
    wire.timeout_ms = 60000;
    start_request(&wire);
    sim_run_until(sim, 1000);
    inject((struct sim_fault){.kind = SIM_CUT, .place = SIM_CONTROLLER, .other = NODE(0)});
    inject((struct sim_fault){.kind = SIM_CRASH_SERVICE, .place = NODE(0)});
    sim_run_until(sim, 2000);
    inject((struct sim_fault){.kind = SIM_RESTORE_LINK, .place = SIM_CONTROLLER, .other = NODE(0)});
    inject((struct sim_fault){.kind = SIM_CRASH, .place = NODE(0)});
    sim_run_until(sim, 59999);
    ck_assert_int_eq(end.count, 0);
}

TEST(http_is_answered_like_its_service)
{
    struct world_request request = {.kind = WORLD_HTTP, .timeout_ms = 1000};

    request.u.http.url = "http://10.9.0.1:8080/status";
    ck_assert_str_eq(run_request(&request), "status 200");
    ck_assert_int_eq(end.code, 200);
    request.u.http.url = "https://mail.example/x";
    request.u.http.connect_to = "10.9.0.2";
    ck_assert_str_eq(run_request(&request), "connection refused");
    request.u.http.connect_to = "10.9.0.1";
    request.u.http.expect = 401;
    request.u.http.match = "who are you";
    ck_assert_str_eq(run_request(&request), "status 401");
    ck_assert_str_eq(end.out, "who are you");
    request.u.http.connect_to = NULL;
    inject((struct sim_fault){.kind = SIM_CUT, .place = SIM_CONTROLLER, .other = SIM_GATEWAY});
    ck_assert_str_eq(run_request(&request), "no answer within 1000 ms");
}

static struct world_request http_request(const char *url, const char *effect, const char *query)
{
    struct world_request request = {.kind = WORLD_HTTP, .timeout_ms = 1000};

    request.u.http.url = url;
    request.u.http.effect = effect;
    request.u.http.query = query;
    return request;
}

static const char *run_http_action(const char *url, const char *effect)
{
    struct world_request request = http_request(url, effect, NULL);

    return run_request(&request);
}

static const char *run_http_query(const char *url, const char *query)
{
    struct world_request request = http_request(url, NULL, query);

    return run_request(&request);
}

TEST(http_requests_query_and_change_resources)
{
    struct world_request request = http_request("http://10.9.0.1/", NULL, "licence.valid");

    ck_assert_str_eq(run_request(&request), "status 200");
    ck_assert_str_eq(end.out, "yes");
    inject((struct sim_fault){.kind = SIM_BRING_DOWN, .place = NODE(0), .what = "licence"});
    ck_assert_str_eq(run_request(&request), "licence.valid: no");
    ck_assert_int_eq(end.outcome, WORLD_FAIL);
    ck_assert_int_eq(end.code, 200);
    ck_assert_str_eq(end.out, "no");
    request.u.http.url = "http://10.9.0.2/"; /* no service listens on this node */
    ck_assert_str_eq(run_request(&request), "connection refused");
    ck_assert_int_eq(end.code, -1);
    ck_assert_str_eq(run_http_action("http://10.9.0.1/", "service:postfix.stop"), "status 200");
    ck_assert(!is_up(0, "service:postfix"));
    ck_assert_str_eq(
        run_http_action("http://10.9.0.1/", "service:postfix.start"), "connection refused");
    ck_assert(!is_up(0, "service:postfix"));
    inject((struct sim_fault){.kind = SIM_CUT, .place = SIM_CONTROLLER, .other = SIM_GATEWAY});
    ck_assert_str_eq(
        run_http_action("https://cloud.example/", "server01.power.off"),
        "no answer within 1000 ms");
    ck_assert(sim->node[0].on);
}

TEST(a_cloud_switches_nodes_off_by_http)
{
    static const char url[] = "https://cloud.example/servers/1";
    struct world_request request = http_request(url, NULL, "server01.power.off");

    request.u.http.match = "STOPPED";
    ck_assert_str_eq(run_request(&request), "server01.power.off: no");
    ck_assert_int_eq(end.at_ms, 5); /* a negative answer does not wait for the timeout */
    ck_assert_str_eq(run_http_action(url, "server01.power.off"), "status 200");
    ck_assert(!sim->node[0].on);
    ck_assert_str_eq(run_request(&request), "status 200");
    ck_assert_str_eq(end.out, "STOPPED");
    ck_assert_str_eq(run_http_query(url, "server01.power.on"), "server01.power.on: no");
    ck_assert_str_eq(run_http_action(url, "server01.power.on"), "status 200");
    ck_assert(sim->node[0].on);
    inject((struct sim_fault){
        .kind = SIM_ACTION_FAILS, .what = "server01.power.off", .place = SIM_NOWHERE});
    ck_assert_str_eq(run_http_action(url, "server01.power.off"), "server01.power.off fails");
    ck_assert_int_eq(end.code, 500);
    ck_assert(sim->node[0].on);
}

/* The request times out for the caller, but still takes effect. */
TEST(late_http_request_still_takes_effect)
{
    inject((struct sim_fault){
        .kind = SIM_ACTION_SLOW, .what = "server01.power.off", .place = SIM_NOWHERE, .ms = 3000});
    ck_assert_str_eq(
        run_http_action("https://cloud.example/", "server01.power.off"), "timed out after 1000 ms");
    ck_assert_int_eq(end.at_ms, 1000);
    ck_assert(sim->node[0].on);
    while (sim_step(sim, 3100)) {
    }
    ck_assert(!sim->node[0].on);
}

TEST(node_controls_another_node_only_if_reachable)
{
    ck_assert_str_eq(run_query("server02", "server01.address.up"), "done");
    ck_assert_str_eq(run_action("server02", "server01.address.delete"), "done");
    ck_assert(!is_up(0, "address"));
    ck_assert_str_eq(run_query("server02", "server01.address.up"), "server01.address.up: no");
    ck_assert_int_eq(end.code, 3);
    ck_assert_str_eq(run_query("server02", "server01.address.gone"), "done");
    ck_assert_str_eq(run_action("server02", "server01.address.add"), "done");
    ck_assert(is_up(0, "address"));
    inject((struct sim_fault){.kind = SIM_CUT, .place = NODE(0), .other = NODE(1)});
    ck_assert_str_eq(
        run_action("server02", "server01.address.delete"), "server01.address.delete fails");
    ck_assert_int_eq(end.outcome, WORLD_FAIL);
    ck_assert_str_eq(run_query("server02", "server01.address.gone"), "server01.address.gone fails");
    ck_assert(is_up(0, "address"));
    ck_assert_str_eq(run_action("server02", "server02.address.add"), "done");
    ck_assert(is_up(1, "address"));
    inject((struct sim_fault){.kind = SIM_RESTORE_LINK, .place = NODE(0), .other = NODE(1)});
    ck_assert_str_eq(run_query("server02", "server01.address.up"), "done");
    inject((struct sim_fault){.kind = SIM_HANG, .place = NODE(0)});
    ck_assert_str_eq(
        run_action("server02", "server01.address.delete"), "server01.address.delete fails");
}

TEST(commands_change_and_query_resources)
{
    ck_assert_str_eq(run_action("server02", "service:postfix.start"), "done");
    ck_assert_int_eq(end.at_ms, 50);
    ck_assert(is_up(1, "service:postfix"));
    ck_assert_str_eq(run_query("server02", "service:postfix.running"), "done");
    ck_assert_int_eq(end.code, 0);
    ck_assert_str_eq(
        run_query("server02", "service:postfix.stopped"), "service:postfix.stopped: no");
    ck_assert_int_eq(end.code, 3);
    ck_assert_int_eq(end.outcome, WORLD_FAIL);
    run_action("server02", "service.stop"); /* all services */
    ck_assert(!is_up(1, "service:postfix"));
    ck_assert_str_eq(run_query("server02", "service.running"), "service.running: no");
    /* not a group resource, so up on every node */
    ck_assert_str_eq(run_query("server02", "nlb.up"), "done");
    ck_assert_str_eq(run_action("server02", "nlb.remove"), "done");
    ck_assert_str_eq(run_query("server02", "nlb.gone"), "done");
    ck_assert_str_eq(run_action(NULL, "dns.update"), "done");
    ck_assert_str_eq(run_query(NULL, "gateway.up"), "done");
}

/* A fault without a service name applies to the first service that is named afterwards. */
TEST(unnamed_service_gets_its_name_on_first_use)
{
    inject((struct sim_fault){.kind = SIM_BRING_UP, .place = NODE(1), .what = "service:postfix"});
    sim->node[1].n_resources = 0;
    inject((struct sim_fault){.kind = SIM_CRASH_SERVICE, .place = NODE(1)});
    ck_assert_str_eq(probe_tcp("server02", 25), "connection refused");
    ck_assert_str_eq(run_action("server02", "service:dovecot.restart"), "done");
    ck_assert_str_eq(probe_tcp("server02", 25), "answered");
    ck_assert_int_eq(sim->node[1].n_resources, 1);
}

TEST(addresses_of_a_local_node)
{
    struct world_request request = {.kind = WORLD_ADDRESS, .timeout_ms = 1000};

    request.u.address.node = "server02";
    request.u.address.interface = "eth0";
    request.u.address.address = "10.9.0.100/24";
    request.u.address.op = WORLD_ADDRESS_PRESENT;
    ck_assert_str_eq(run_request(&request), "10.9.0.100 is not on eth0");
    ck_assert_int_eq(end.outcome, WORLD_FAIL);
    ck_assert_int_eq(end.code, -1);
    request.u.address.op = WORLD_ADDRESS_ANNOUNCE;
    ck_assert_str_eq(run_request(&request), "10.9.0.100 is not on eth0");
    request.u.address.op = WORLD_ADDRESS_ADD;
    ck_assert_str_eq(run_request(&request), "10.9.0.100 added to eth0");
    ck_assert(is_up(1, "address"));
    request.u.address.op = WORLD_ADDRESS_PRESENT;
    ck_assert_str_eq(run_request(&request), "10.9.0.100 is on eth0");
    ck_assert_int_eq(end.outcome, WORLD_OK);
    request.u.address.op = WORLD_ADDRESS_DELETE;
    ck_assert_str_eq(run_request(&request), "10.9.0.100 removed from eth0");
    ck_assert(!is_up(1, "address"));
}

TEST(floating_address_routes_to_the_node_that_announced_last)
{
    run_action("server02", "address.add"); /* the service is not running on server02 */
    ck_assert_str_eq(probe_tcp("10.9.0.100", 25), "connection refused");
    run_action("server01", "address.add"); /* already present; announced again */
    ck_assert_str_eq(probe_tcp("10.9.0.100", 25), "answered");
}

static int order[1024], n_order;

static void on_sleep_done(void *arg, uint64_t request, const struct world_result *result)
{
    (void)request;
    (void)result;
    order[n_order++] = (int)(intptr_t)arg;
}

static uint64_t start_sleep(int64_t ms, int arg)
{
    struct world_request wait = {.kind = WORLD_SLEEP, .timeout_ms = ms};

    return world_start(
        sim_daemon_world(sim, SIM_CONTROLLER), &wait, on_sleep_done, (void *)(intptr_t)arg);
}

TEST(timers_fire_by_time_and_then_in_creation_order)
{
    uint64_t number[1000];
    int due[1000], i;
    unsigned random = 7;

    n_order = 0;
    for (i = 0; i < 1000; i++) {
        random = random * 1103515245 + 12345;
        due[i] = (int)(random >> 16) % 100;
        number[i] = start_sleep(due[i], i);
        ck_assert(number[i] != 0);
    }
    for (i = 999; i >= 0; i -= 3) {
        world_cancel(sim_daemon_world(sim, SIM_CONTROLLER), number[i]);
        world_cancel(
            sim_daemon_world(sim, SIM_CONTROLLER), number[i]); /* a second cancel is harmless */
    }
    sim_run_until(sim, 1000);
    ck_assert_int_eq(n_order, 666);
    for (i = 0; i < n_order; i++) {
        ck_assert_int_ne(order[i] % 3, 0);
        ck_assert(
            i == 0 || due[order[i - 1]] < due[order[i]] ||
            (due[order[i - 1]] == due[order[i]] && order[i - 1] < order[i]));
    }
    ck_assert(sim_next_event_ms(sim) == GROUP_NEVER_MS);
    ck_assert_int_eq(sim->now_ms, 1000);
}

/* Cancelling moves the heap's last timer into the gap, from where it must sift up. */
TEST(a_cancel_keeps_the_rest_in_order)
{
    static const int due[] = {1, 50, 10, 60, 55, 11, 12, 70, 65, 56, 57, 13};
    uint64_t number[COUNT(due)];
    int i;

    n_order = 0;
    for (i = 0; i < COUNT(due); i++) {
        number[i] = start_sleep(due[i], due[i]);
    }
    world_cancel(sim_daemon_world(sim, SIM_CONTROLLER), number[7]);
    sim_run_until(sim, 1000);
    ck_assert_int_eq(n_order, COUNT(due) - 1);
    for (i = 1; i < n_order; i++) {
        ck_assert_int_lt(order[i - 1], order[i]);
    }
}

TEST(request_ids_are_not_reused)
{
    uint64_t old = start_sleep(10, 1), later;

    n_order = 0;
    sim_run_until(sim, 20);
    later = start_sleep(10, 2);
    ck_assert(later != old);
    world_cancel(sim_daemon_world(sim, SIM_CONTROLLER), old);
    sim_run_until(sim, 40);
    ck_assert_int_eq(n_order, 2);
    ck_assert_int_eq(order[1], 2);
}

TEST(cancelled_command_still_takes_effect)
{
    struct world_request request = exec_request("server02", "address.add", NULL);
    int count = end.count;

    world_cancel(sim_daemon_world(sim, SIM_CONTROLLER), start_request(&request));
    sim_run_until(sim, 1000);
    ck_assert(is_up(1, "address"));
    request.u.exec.effect = "address.remove";
    inject((struct sim_fault){
        .kind = SIM_ACTION_SLOW, .what = "address.remove", .place = SIM_NOWHERE, .ms = 20000});
    start_request(&request);
    sim_run_until(sim, 11001);
    ck_assert_str_eq(end.detail, "timed out after 10000 ms");
    ck_assert_int_eq(end.outcome, WORLD_UNKNOWN);
    ck_assert_int_eq(end.count, count + 1);
    ck_assert(is_up(1, "address"));
    sim_run_until(sim, 22000);
    ck_assert(is_up(1, "address")); /* the timeout also ended the command on the node */
}

TEST(late_command_runs_only_if_the_node_ignores_deadlines)
{
    struct sim_fault slow = {
        .kind = SIM_SLOW, .place = SIM_CONTROLLER, .other = NODE(1), .ms = 9980, .one_way = true};

    inject(slow);
    ck_assert_str_eq(run_action("server02", "address.add"), "timed out after 10000 ms");
    ck_assert_int_eq(end.at_ms, 10000);
    ck_assert(!is_up(1, "address"));
    sim_run_until(sim, 10030);
    ck_assert(!is_up(1, "address"));
    sim->unchecked = true;
    run_action("server02", "address.add");
    sim_run_until(sim, 20060);
    ck_assert(is_up(1, "address"));
    slow.ms = 10001; /* the connection times out before the command arrives */
    inject(slow);
    ck_assert_str_eq(run_action("server02", "address.delete"), "ssh: no answer from server02");
    sim_run_until(sim, 60000);
    ck_assert(is_up(1, "address"));
}

TEST(later_command_supersedes_one_in_progress)
{
    struct world_request request = exec_request("server02", "service:postfix.start", NULL);

    inject((struct sim_fault){
        .kind = SIM_ACTION_SLOW, .what = "service.start", .place = NODE(1), .ms = 8000});
    start_request(&request);
    sim_run_until(sim, 4000);
    ck_assert_str_eq(run_action("server02", "service:postfix.stop"), "done");
    sim_run_until(sim, 60000);
    ck_assert(!is_up(1, "service:postfix"));
    start_request(&request);
    run_action("server02", "address.add"); /* a different resource: cancels nothing */
    sim_run_until(sim, 90000);
    ck_assert(is_up(1, "service:postfix"));
}

/* ---- Each fault and its repair ---- */

/* Runs a request given as text and returns its result. Examples: "tcp server01 25", "act server01
 * service.stop", "ask …", "hook fence server02", "record". */
static const char *run_text_request(const char *question)
{
    char verb[16] = "", a[64] = "", b[64] = "";

    sscanf(question, "%15s %63s %63s", verb, a, b);
    if (strcmp(verb, "tcp") == 0) {
        return probe_tcp(a, atoi(b));
    } else if (strcmp(verb, "connect") == 0) {
        struct world_request request = tcp_request(a, atoi(b), NULL);

        return run_request(&request);
    } else if (strcmp(verb, "act") == 0) {
        return run_action(a, b);
    } else if (strcmp(verb, "ask") == 0) {
        return run_query(strcmp(a, "controller") == 0 ? NULL : a, b);
    } else if (
        strcmp(verb, "start") == 0 || strcmp(verb, "stop") == 0 || strcmp(verb, "kill") == 0) {
        snprintf(b, sizeof b, "service:postfix.%s", verb);
        run_action(a, b);
        return run_text_request(strcmp(a, "server01") == 0 ? "status server01" : "status server02");
    } else if (strcmp(verb, "status") == 0) {
        run_query(a, "status:service:postfix,port:25");
        return end.out;
    } else if (strcmp(verb, "files") == 0) {
        run_query(a, "local_files");
        return end.out;
    } else if (strcmp(verb, "unit") == 0 || strcmp(verb, "commands") == 0) {
        return request_report(a, "service:postfix", verb);
    } else if (strcmp(verb, "dirty") == 0) {
        sim->has_share = true;
        run_action(a, "service:postfix.stop");
        run_action(a, "service:postfix.start");
        run_action(a, "service:postfix.stop");
        return sim->node[0].dirty ? "dirty" : "clean";
    } else if (strcmp(verb, "hook") == 0) {
        return run_hook(a, b);
    } else if (strcmp(verb, "wall") == 0) {
        static char text[32];
        long long wall_s, ahead_ms;
        int wall_ms;

        run_query("server01", "clock");
        if (strcmp(a, "server01") == 0) {
            ck_assert_int_eq(sscanf(end.out, "%lld.%3d", &wall_s, &wall_ms), 2);
            ahead_ms = wall_s * 1000 + wall_ms;
        } else {
            ahead_ms = sim_daemon_world(sim, SIM_CONTROLLER)
                           ->ops->wall_ms(sim_daemon_world(sim, SIM_CONTROLLER));
        }
        ahead_ms -= 1767225600000 + sim->now_ms;
        snprintf(text, sizeof text, "%+lld ms", ahead_ms);
        return text;
    }
    ck_assert_str_eq(verb, "record");
    write_records(1, 2);
    sim_run_until(sim, sim->now_ms + 10);
    return end.failed[0] != '\0' ? end.failed : "written";
}

#define RUNNING   "1 running: active\n2 running: service:postfix\n"
#define ORPHANED  "1 failed: processes remain without an active unit\n2 running: service:postfix\n"
#define RESTARTED "1 running restarts=0 started=1 watch=1000 unit=postfix up=postfix: active\n"
#define CLOSED    "\n2 stopped: nobody listens\n"
#define STOPPED   "1 stopped: inactive" CLOSED

static const struct fault_case {
    struct sim_fault fault;
    const char *question, *with, *after;
} fault_cases[] = {
    {{.kind = SIM_CRASH, .place = NODE(0)},
     "tcp server01 22",
     "no answer within 1000 ms",
     "answered"},
    {{.kind = SIM_CRASH, .place = NODE(0)},
     "ask server01 service.running",
     "ssh: no answer from server01",
     "service.running: no"},
    {{.kind = SIM_HANG, .place = NODE(0)},
     "tcp server01 22",
     "no answer within 1000 ms",
     "answered"},
    {{.kind = SIM_HANG, .place = NODE(0)},
     "ask server01 service.running",
     "ssh: no answer from server01",
     "done"},
    {{.kind = SIM_CRASH_SERVICE, .place = NODE(0)},
     "tcp server01 25",
     "connection refused",
     "answered"},
    {{.kind = SIM_CRASH_SERVICE, .place = NODE(0), .what = "postfix"},
     "connect server01 25",
     "connection refused",
     "answered"},
    {{.kind = SIM_HANG_SERVICE, .place = NODE(0)},
     "tcp server01 25",
     "no answer within 1000 ms",
     "answered"},
    {{.kind = SIM_HANG_SERVICE, .place = NODE(0)}, "connect server01 25", "answered", "answered"},
    {{.kind = SIM_SLOW_SERVICE, .place = NODE(0)},
     "tcp server01 25",
     "timed out after 1000 ms",
     "answered"},
    {{.kind = SIM_JAM_SERVICE, .place = NODE(0)},
     "tcp server01 25",
     "no answer within 1000 ms",
     "answered"},
    {{.kind = SIM_HANG_DISK, .place = NODE(0)},
     "ask server01 service.running",
     "ssh: no answer from server01",
     "done"},
    {{.kind = SIM_FILL_NODE_DISK, .place = NODE(0)}, "ask server01 disk.ok", "disk.ok: no", "done"},
    {{.kind = SIM_REFUSE_LOGIN, .place = NODE(0)},
     "ask server01 service.running",
     "ssh: Permission denied (publickey)",
     "done"},
    {{.kind = SIM_BLOCK_LOGIN, .place = NODE(0)},
     "ask server01 service.running",
     "ssh: Connection refused",
     "done"},
    {{.kind = SIM_BREAK_SERVICE, .place = NODE(0)},
     "ask server01 service.works",
     "service.works: no",
     "done"},
    {{.kind = SIM_REFUSE_STOP, .place = NODE(0), .what = "postfix"},
     "act server01 service:postfix.stop",
     "service:postfix refuses",
     "done"},
    {{.kind = SIM_REFUSE_START, .place = NODE(1)},
     "act server02 service:postfix.start",
     "service:postfix refuses",
     "done"},
    {{.kind = SIM_BRING_UP, .place = NODE(1), .what = "service"},
     "tcp server02 25",
     "answered",
     NULL},
    {{.kind = SIM_SLOW_START, .place = NODE(1), .ms = 120},
     "start server02",
     "1 starting job: activating" CLOSED,
     RUNNING},
    {{.kind = SIM_SLOW_WARM_UP, .place = NODE(0), .ms = 120},
     "tcp server01 25",
     "answered",
     "answered"},
    {{.kind = SIM_QUEUE_START, .place = NODE(1), .ms = 120},
     "start server02",
     "1 starting job: a start job is queued" CLOSED,
     RUNNING},
    {{.kind = SIM_SLOW_STOP, .place = NODE(0), .ms = 120},
     "stop server01",
     "1 stopping job: deactivating" CLOSED,
     STOPPED},
    {{.kind = SIM_SURVIVE_STOP, .place = NODE(0)}, "stop server01", ORPHANED, ORPHANED},
    {{.kind = SIM_SURVIVE_STOP, .place = NODE(0)}, "kill server01", STOPPED, STOPPED},
    {{.kind = SIM_SURVIVE_KILL, .place = NODE(0)}, "kill server01", ORPHANED, STOPPED},
    {{.kind = SIM_RESTART_SERVICE, .place = NODE(0), .ms = 9000},
     "ask server01 service.running",
     "service.running: no",
     NULL},
    {{.kind = SIM_UPGRADE_SERVICE, .place = NODE(0), .ms = 9000}, "status server01", STOPPED, NULL},
    {{.kind = SIM_TERMINATE_SERVICE, .place = NODE(0)},
     "unit server01",
     "1 stopped restarts=0 watch=0 unit=postfix: inactive\n",
     RESTARTED},
    {{.kind = SIM_LOSE_DAEMON, .place = NODE(0)}, "status server01", STOPPED, RUNNING},
    {{.kind = SIM_UNINSTALL_SERVICE, .place = NODE(1)}, "start server02", STOPPED, RUNNING},
    {{.kind = SIM_LOCK_PACKAGES, .place = NODE(0)}, "status server01", RUNNING, RUNNING},
    {{.kind = SIM_HANG_STATUS, .place = NODE(0)},
     "commands server01",
     "1 failed timed_out: the status command does not answer\n",
     "1 running: active\n"},
    {{.kind = SIM_BLIND_STATUS, .place = NODE(0)},
     "commands server01",
     "1 stopped: inactive\n",
     "1 running: active\n"},
    {{.kind = SIM_OCCUPY_PORTS, .place = NODE(1)},
     "status server02",
     "1 stopped: inactive\n2 running: a process\n",
     STOPPED},
    {{.kind = SIM_FILL_SHARE, .place = SIM_NOWHERE},
     "ask server01 share.ok",
     "share.ok: no",
     "done"},
    {{.kind = SIM_REPLACE_SHARE, .place = NODE(0)},
     "ask server01 share.marked",
     "share.marked: no",
     "done"},
    {{.kind = SIM_FAIL_UNIT, .place = NODE(0)}, "stop server01", ORPHANED, NULL},
    {{.kind = SIM_FAIL_UNIT, .place = NODE(0)}, "kill server01", STOPPED, NULL},
    {{.kind = SIM_CRASH_LOOP, .place = NODE(0)},
     "status server01",
     "1 starting job: activating (auto-restart)" CLOSED,
     RUNNING},
    {{.kind = SIM_RUN_OUTSIDE_UNIT, .place = NODE(0)},
     "kill server01",
     "1 stopped: inactive\n2 running: pid 4711 (postfix)\n",
     STOPPED},
    {{.kind = SIM_DELAY_WRITES, .place = NODE(0)}, "dirty server01", "dirty", "clean"},
    {{.kind = SIM_SHUT_DOWN, .place = NODE(0)}, "start server01", STOPPED, STOPPED},
    {{.kind = SIM_CUT, .place = NODE(0), .other = SIM_SHARE},
     "act server01 share.sync",
     "timed out after 10000 ms",
     "done"},
    {{.kind = SIM_STEAL_ADDRESS}, "ask server01 address.free", "address.free: no", "done"},
    {{.kind = SIM_MISS_ADDRESS}, "ask server01 address.free", "done", NULL},
    {{.kind = SIM_BRING_DOWN, .place = NODE(0), .what = "address"},
     "ask server01 address.up",
     "address.up: no",
     NULL},
    {{.kind = SIM_CUT, .place = SIM_CONTROLLER, .other = NODE(0)},
     "tcp server01 22",
     "no answer within 1000 ms",
     "answered"},
    {{.kind = SIM_CUT, .place = SIM_GATEWAY, .other = SIM_CONTROLLER},
     "ask controller gateway.up",
     "gateway.up: no",
     "done"},
    {{.kind = SIM_CUT, .place = NODE(0), .other = SIM_SHARE},
     "ask server01 share.ok",
     "share.ok: no",
     "done"},
    {{.kind = SIM_LOSSY, .place = SIM_CONTROLLER, .other = NODE(0), .value = 1},
     "tcp server01 22",
     "no answer within 1000 ms",
     "answered"},
    {{.kind = SIM_SLOW, .place = SIM_CONTROLLER, .other = NODE(0), .ms = 600},
     "tcp server01 22",
     "timed out after 1000 ms",
     "answered"},
    {{.kind = SIM_LOSE_SHARE, .place = NODE(0)}, "ask server01 share.ok", "share.ok: no", "done"},
    {{.kind = SIM_LOSE_SHARE, .place = NODE(0)}, "ask server02 share.ok", "done", "done"},
    {{.kind = SIM_LOSE_SHARE, .place = SIM_NOWHERE},
     "ask server02 share.ok",
     "share.ok: no",
     "done"},
    {{.kind = SIM_READ_ONLY_SHARE, .place = SIM_NOWHERE},
     "ask server01 share.ok",
     "share.ok: no",
     "done"},
    {{.kind = SIM_JUMP_CLOCK, .place = NODE(0), .ms = -3600500},
     "wall server01",
     "-3600500 ms",
     NULL},
    {{.kind = SIM_JUMP_CLOCK, .place = NODE(0), .ms = 1000}, "wall controller", "+0 ms", NULL},
    {{.kind = SIM_JUMP_CLOCK, .place = SIM_CONTROLLER, .ms = 2000},
     "wall controller",
     "+2000 ms",
     NULL},
    {{.kind = SIM_DRIFT_CLOCK, .place = NODE(0), .value = 100000}, /* 50 ms pass */
     "wall server01",
     "+5 ms",
     NULL},
    {{.kind = SIM_ACTION_FAILS, .place = SIM_NOWHERE, .what = "service.stop"},
     "act server01 service:postfix.stop",
     "service:postfix.stop fails",
     "done"},
    {{.kind = SIM_ACTION_FAILS, .place = NODE(1), .what = "service.stop"},
     "act server01 service:postfix.stop",
     "done",
     "done"},
    {{.kind = SIM_ACTION_LATE, .place = SIM_NOWHERE, .what = "address.delete", .ms = 11000},
     "act server01 address.delete",
     "timed out after 10000 ms",
     "done"},
    {{.kind = SIM_ACTION_TWICE, .place = SIM_NOWHERE, .what = "address.delete", .ms = 5000},
     "act server01 address.delete",
     "done",
     "done"},
    {{.kind = SIM_REPLACE, .place = NODE(0)}, "ask server01 address.up", "address.up: no", "done"},
    {{.kind = SIM_ACTION_SLOW, .place = SIM_NOWHERE, .what = "address.delete", .ms = 11000},
     "act server01 address.delete",
     "timed out after 10000 ms",
     "done"},
    {{.kind = SIM_ACTION_LIES, .place = SIM_NOWHERE, .what = "address.add"},
     "act server02 address.add",
     "done",
     "done"},
    {{.kind = SIM_ACTION_DENIES, .place = SIM_NOWHERE, .what = "address.add"},
     "act server02 address.add",
     "address.add fails",
     "done"},
    {{.kind = SIM_FENCE_FAILS}, "hook fence server01", "10-power: no answer", "done"},
    {{.kind = SIM_FENCE_LIES}, "hook fence server01", "done", "done"},
    {{.kind = SIM_BLIND_FENCE}, "hook fence-status server01", "done", "10-power: the power is on"},
    {{.kind = SIM_LOCAL_DATA}, "files server01", "configured /var/lib/app/data\n", ""},
    {{.kind = SIM_VETO}, "hook before-move server01", "10-backup: a backup is running", "done"},
    {{.kind = SIM_VETO}, "hook completed server01", "done", "done"},
    {{.kind = SIM_FILL_DISK}, "record", "the journal: no space left on device", "written"},
};

TEST_EACH(fault_has_its_effect_until_it_is_repaired, COUNT(fault_cases))
{
    const struct fault_case *it = &fault_cases[_i];
    const struct sim_fault_definition *row = sim_fault_definition(it->fault.kind);
    struct sim_fault lift = it->fault;

    inject(it->fault);
    ck_assert_str_eq(run_text_request(it->question), it->with);
    lift.kind = row->lifted_by;
    if (it->after == NULL) {
        ck_assert_int_eq(row->lifted_by, row->kind); /* a one-time fault needs no repair */
        return;
    }
    ck_assert(sim_fault_definition(row->lifted_by)->lifts);
    inject(lift);
    ck_assert_str_eq(run_text_request(it->question), it->after);
}

TEST(every_fault_has_a_case)
{
    bool seen[SIM_FAULTS] = {false};
    int i;

    for (i = 0; i < COUNT(fault_cases); i++) {
        seen[fault_cases[i].fault.kind] = true;
        seen[sim_fault_definition(fault_cases[i].fault.kind)->lifted_by] = true;
    }
    seen[SIM_HIDE_PORTS] = true; /* tests/scenario/generic-address/firewall-hides-the-port.lua */
    seen[SIM_BAN] = seen[SIM_FILTER_BATON] = true;             /* that folder too */
    seen[SIM_CLOSE_FIREWALL] = seen[SIM_LOSE_RESOLVER] = true; /* tests/scenario/mail and hot */
    seen[SIM_LOSE_TABLES] = seen[SIM_DELETE_MAILBOX] = true;
    seen[SIM_REFUSE_MAIL] = seen[SIM_GREYLIST] = true; /* tests/scenario/hot */
    /* These are in tests/scenario/promises. */
    seen[SIM_UNPLUG] = seen[SIM_PLUG_IN] = seen[SIM_RESCUE] = seen[SIM_EXHAUST_PORTS] = true;
    seen[SIM_LOSE_EVENTS] = true;
    seen[SIM_LOSE_CARRIER] = seen[SIM_RESTORE_CARRIER] = true;
    seen[SIM_SLOW_DISK] = seen[SIM_SLOW_SHARE] = true;
    seen[SIM_LOSE_BACKEND] = seen[SIM_RESTORE_BACKEND] = true;
    /* These are in tests/scenario/site. */
    seen[SIM_NEED_SERVICE] = seen[SIM_CONNECT_ONCE] = seen[SIM_REQUIRE_UNIT] = true;
    /* These are in tests/scenario/queue. */
    seen[SIM_BLOCK_MAIL] = seen[SIM_DEFER_MAIL] = seen[SIM_LOCAL_QUEUE] = true;
    /* These are in tests/scenario/power. */
    seen[SIM_MISDIRECT_FENCE] = seen[SIM_DELAY_FENCE] = seen[SIM_MIGRATE] = true;
    /* These are in tests/scenario/load. */
    seen[SIM_OPEN_SESSIONS] = seen[SIM_IDLE_SESSIONS] = seen[SIM_BUSY_SESSIONS] = true;
    seen[SIM_DOWNLOAD_SESSIONS] = seen[SIM_FORKED_SESSIONS] = seen[SIM_REFUSE_SESSIONS] = true;
    seen[SIM_OVERLOAD] = seen[SIM_CLOSE_SESSIONS] = true;
    seen[SIM_POSTPONE] = true;     /* has its own test below */
    seen[SIM_HANG_WATCHER] = true; /* tests/scenario/self-fencing/hung-watcher.lua */
    for (i = 0; i < SIM_FAULTS; i++) {
        if (sim_fault_affects_etcd((enum sim_fault_kind)i)) {
            continue; /* tested in test_sim_store.c */
        }
        ck_assert_msg(
            seen[i], "no case for %s", sim_fault_definition((enum sim_fault_kind)i)->name);
    }
}

/* Appends the state and the fields of a status line as words, without their values. */
static void collect_fields(struct text_buffer *fields, const char *line)
{
    for (; *line != ':' && *line != '\0'; line++) {
        text_append(fields, "%c", *line == '=' ? ' ' : *line);
    }
    text_append(fields, " ");
}

static void collect_reports(struct text_buffer *fields)
{
    static const char *const kinds[] = {"service", "unit", "ocf"}; /* "ocf" ends a crash loop */

    for (int i = 0; i < COUNT(kinds); i++) {
        collect_fields(fields, request_report("server01", "service:postfix", kinds[i]));
    }
    collect_fields(fields, request_report("server01", "service:with:colon", "unit"));
    run_query("server01", "status:node");
    collect_fields(fields, end.out);
    run_query("server01", "service:postfix.listener");
    collect_fields(fields, end.out);
}

TEST(every_field_that_the_parser_knows_is_produced)
{
    static const enum sim_fault_kind story[] = {
        SIM_HANG_STATUS,     SIM_CRASH_SERVICE,    SIM_RECOVER_SERVICE, SIM_LOSE_DAEMON,
        SIM_RECOVER_SERVICE, SIM_CRASH_LOOP,       SIM_UPGRADE_SERVICE, SIM_UNINSTALL_SERVICE,
        SIM_OCCUPY_PORTS,    SIM_RUN_OUTSIDE_UNIT, SIM_CRASH,           SIM_RECOVER,
    };
    char text[16384], parser[16384] = "", name[32], word[40];
    struct text_buffer fields = {text, sizeof text, 0};
    FILE *file = fopen(SOURCE_DIR "/lua/resources/status_request.lua", "r");
    const char *entry;
    int len = 0;

    for (int i = 0; i < COUNT(story); i++) {
        inject((struct sim_fault){.kind = story[i], .place = NODE(0), .ms = 9000});
        collect_reports(&fields);
    }
    sim->node[0].watcher.grant = 1;
    run_query("server01", "status:node");
    collect_fields(&fields, end.out);

    ck_assert_ptr_nonnull(file);
    ck_assert_uint_gt(fread(parser, 1, sizeof parser - 1, file), 0);
    fclose(file);
    entry = strstr(parser, "status_request.FIELDS = {");
    ck_assert_ptr_nonnull(entry);
    for (entry = strchr(entry, '\n'); strncmp(entry, "\n}", 2) != 0; entry += len) {
        ck_assert_int_eq(sscanf(entry, " %31s = %*s%n", name, &len), 1);
        snprintf(word, sizeof word, " %s ", name);
        ck_assert_msg(strstr(text, word) != NULL, "the simulator never produces %s", name);
    }
}

TEST(false_success_has_no_effect_but_false_failure_does)
{
    inject((struct sim_fault){
        .kind = SIM_ACTION_LIES, .place = NODE(1), .what = "address.add", .times = 1});
    run_action("server02", "address.add");
    ck_assert(!is_up(1, "address"));
    run_action("server02", "address.add"); /* once only */
    ck_assert(is_up(1, "address"));
    inject((struct sim_fault){
        .kind = SIM_ACTION_DENIES, .place = SIM_NOWHERE, .what = "address.delete"});
    run_action("server02", "address.delete");
    ck_assert_int_eq(end.outcome, WORLD_FAIL);
    ck_assert(!is_up(1, "address"));
    inject((struct sim_fault){.kind = SIM_FENCE_LIES});
    run_hook("fence", "server01");
    ck_assert(sim->node[0].on);
    inject((struct sim_fault){.kind = SIM_FENCE_FAILS});
    run_hook("fence", "server01");
    ck_assert_int_eq(end.outcome, WORLD_FAIL);
    ck_assert(sim->node[0].on);
    inject((struct sim_fault){.kind = SIM_FENCE_WORKS});
    run_hook("fence", "server01");
    ck_assert(!sim->node[0].on);
    ck_assert(!is_up(0, "address"));
}

TEST(node_boots_with_everything_but_the_group_resources)
{
    run_query("server01", "nlb.up");
    inject((struct sim_fault){.kind = SIM_CRASH, .place = NODE(0)});
    ck_assert(!is_up(0, "nlb"));
    inject((struct sim_fault){.kind = SIM_RECOVER, .place = NODE(0)});
    ck_assert(is_up(0, "nlb"));
    ck_assert(!is_up(0, "address"));
    ck_assert(!is_up(0, "service:postfix"));
}

/* A service that was stopped after its crash stays down when the fault is repaired. */
TEST(a_service_that_was_stopped_does_not_recover)
{
    inject((struct sim_fault){.kind = SIM_CRASH_SERVICE, .place = NODE(0)});
    run_action("server01", "service:postfix.stop");
    inject((struct sim_fault){.kind = SIM_RECOVER_SERVICE, .place = NODE(0)});
    ck_assert(!is_up(0, "service:postfix"));
}

TEST(postponing_delays_the_reply_but_not_the_effect)
{
    struct world_request request = exec_request("server02", "address.add", NULL);
    struct sim_fault late = {.kind = SIM_POSTPONE, .ms = 1500};
    struct baton_error error;

    ck_assert_int_eq(try_inject(late, &error), BATON_INVALID);
    start_request(&request);
    inject(late);
    sim_run_until(sim, 60);
    ck_assert(is_up(1, "address"));
    sim_run_until(sim, 5000);
    ck_assert_int_eq(end.at_ms, 1550);
    start_request(&request);
    late.ms = 60000;
    inject(late);
    sim_run_until(sim, 100000);
    ck_assert_int_eq(end.at_ms, 15000);
    ck_assert_str_eq(end.detail, "timed out after 10000 ms");
}

/* ---- Links ----------------------------------------------------------------------------------- */

TEST(one_way_cut_leaves_the_other_direction_working)
{
    struct sim_fault cut = {
        .kind = SIM_CUT, .place = SIM_CONTROLLER, .other = NODE(1), .one_way = true};

    inject(cut);
    ck_assert_str_eq(run_action("server02", "address.add"), "ssh: no answer from server02");
    ck_assert_int_eq(end.outcome, WORLD_UNKNOWN);
    ck_assert_int_eq(end.at_ms, 7000); /* ssh gives up the connection */
    ck_assert(!is_up(1, "address"));
    inject((struct sim_fault){.kind = SIM_RESTORE_LINK, .place = SIM_CONTROLLER, .other = NODE(1)});
    cut.place = NODE(1);
    cut.other = SIM_CONTROLLER;
    inject(cut);
    ck_assert_str_eq(run_action("server02", "address.add"), "ssh: no answer from server02");
    ck_assert_int_eq(end.at_ms, 14050);
    ck_assert(is_up(1, "address")); /* executed, but the reply was lost */
}

TEST(a_slow_link_is_slow_both_ways_or_one)
{
    struct sim_fault slow = {.kind = SIM_SLOW, .place = NODE(0), .other = SIM_CONTROLLER};

    slow.ms = 300;
    inject(slow);
    ck_assert_str_eq(probe_tcp("server01", 25), "answered");
    ck_assert_int_eq(end.at_ms, 605);
    inject((struct sim_fault){.kind = SIM_RESTORE_LINK, .place = SIM_CONTROLLER, .other = NODE(0)});
    slow.one_way = true;
    inject(slow);
    probe_tcp("server01", 25);
    ck_assert_int_eq(end.at_ms, 605 + 305);
}

/* Stores the duration of each of forty commands over a lossy link, in seconds. */
static void measure_lossy_commands(uint64_t seed, int took_s[40])
{
    int i;

    create_world(seed);
    inject((struct sim_fault){.kind = SIM_LOSSY,
                              .place = SIM_CONTROLLER,
                              .other = NODE(0),
                              .value = 0.3,
                              .one_way = true});
    for (i = 0; i < 40; i++) {
        int64_t began_ms = sim->now_ms;

        run_query("server01", "address.up");
        took_s[i] = (int)((end.at_ms - began_ms) / 1000);
    }
    tear_down();
}

TEST(packet_loss_is_determined_by_the_seed)
{
    int first[40], again[40], other[40], lost = 0, waits[10] = {0}, i;

    tear_down();
    measure_lossy_commands(5, first);
    measure_lossy_commands(5, again);
    measure_lossy_commands(6, other);
    ck_assert_mem_eq(first, again, sizeof first);
    ck_assert_mem_ne(first, other, sizeof first);
    for (i = 0; i < 40; i++) {
        lost += first[i] > 0;
        waits[first[i] < 9 ? first[i] : 9]++;
    }
    ck_assert_int_gt(waits[1], 0); /* retransmitted after 1 s, then after 2 s more */
    ck_assert_int_eq(waits[2], 0);
    ck_assert_int_gt(waits[3], 0);
    ck_assert_int_gt(lost, 4); /* of 40, at 0.3 each */
    ck_assert_int_lt(lost, 24);
    set_up();
}

TEST(controller_and_nodes_have_independent_clocks)
{
    ck_assert(
        sim_daemon_world(sim, SIM_CONTROLLER)
            ->ops->wall_ms(sim_daemon_world(sim, SIM_CONTROLLER)) == 1767225600000);
    inject((struct sim_fault){.kind = SIM_JUMP_CLOCK, .place = NODE(1), .ms = 1000});
    inject((struct sim_fault){.kind = SIM_JUMP_CLOCK, .place = NODE(1), .ms = 500});
    inject((struct sim_fault){.kind = SIM_DRIFT_CLOCK, .place = SIM_CONTROLLER, .value = -1000});
    sim_run_until(sim, 100000);
    ck_assert(
        sim_daemon_world(sim, SIM_CONTROLLER)
            ->ops->wall_ms(sim_daemon_world(sim, SIM_CONTROLLER)) == 1767225600000 + 100000 - 100);
    run_query("server02", "clock");
    ck_assert_str_eq(end.out, "1767225701.550000000\n");
    inject((struct sim_fault){.kind = SIM_DRIFT_CLOCK, .place = SIM_CONTROLLER, .value = 0});
    sim_run_until(sim, 200000);
    ck_assert(
        sim_daemon_world(sim, SIM_CONTROLLER)
            ->ops->wall_ms(sim_daemon_world(sim, SIM_CONTROLLER)) == 1767225600000 + 200000 - 100);
    ck_assert_int_eq(
        world_now_ms(sim_daemon_world(sim, SIM_CONTROLLER)),
        200000); /* the monotonic clock never jumps */
}

/* ---- Split brain and outages ---- */

TEST(overlap_from_a_manual_start_is_not_blamed)
{
    inject((struct sim_fault){.kind = SIM_BRING_UP, .place = NODE(1), .what = "service"});
    sim_run_until(sim, 1000);
    inject((struct sim_fault){.kind = SIM_BRING_UP, .place = NODE(1), .what = "address"});
    ck_assert_int_eq(sim->count.running, 2);
    sim_run_until(sim, 3000);
    run_action("server01", "address.delete");
    sim_run_until(sim, 9000);
    ck_assert_int_eq(sim->count.split_brain_ms, 2050);
    ck_assert_int_eq(sim->count.split_brain_blamed_ms, 0);
    ck_assert_int_eq(sim->count.split_brain_first_ms, -1);
}

TEST(an_overlap_at_the_start_is_not_blamed)
{
    sim_set_initially_active(sim, 1);
    ck_assert_int_eq(sim->count.running, 2);
    sim_run_until(sim, 3000);
    run_action("server01", "address.delete");
    ck_assert_int_eq(sim->count.split_brain_ms, 3050);
    ck_assert_int_eq(sim->count.split_brain_blamed_ms, 0);
}

/* Baton could not yet have seen the first instance, and it only restored the second. */
TEST(an_overlap_at_the_start_that_comes_again_is_not_blamed)
{
    sim_set_initially_active(sim, 1);
    sim_run_until(sim, 3000);
    run_action("server02", "address.delete");
    run_action("server02", "address.add");
    ck_assert_int_eq(sim->count.running, 2);
    sim_run_until(sim, 9000);
    ck_assert_int_gt(sim->count.split_brain_ms, 5000);
    ck_assert_int_eq(sim->count.split_brain_blamed_ms, 0);
}

TEST(initial_overlap_is_excused_only_for_a_limited_time)
{
    sim_set_initially_active(sim, 1);
    sim_run_until(sim, 90000);
    run_action("server02", "address.delete");
    run_action("server02", "address.add");
    ck_assert_int_eq(sim->count.running, 2);
    sim_run_until(sim, 99000);
    ck_assert_int_gt(sim->count.split_brain_blamed_ms, 0); /* Baton had time to detect server01 */
}

TEST(overlap_with_an_unreachable_initial_instance_is_not_blamed)
{
    sim_set_initially_active(sim, 1);
    inject((struct sim_fault){.kind = SIM_CUT, .place = SIM_CONTROLLER, .other = NODE(0)});
    sim_run_until(sim, 90000);
    run_action("server02", "address.delete");
    run_action("server02", "address.add");
    ck_assert_int_eq(sim->count.running, 2);
    sim_run_until(sim, 99000);
    ck_assert_int_eq(sim->count.split_brain_blamed_ms, 0);
}

TEST(third_instance_is_blamed_even_if_the_second_was_manual)
{
    sim_add_node(sim, "server03", "10.9.0.3");
    sim_set_initially_active(sim, 0);
    inject((struct sim_fault){.kind = SIM_BRING_UP, .place = NODE(1), .what = "service"});
    inject((struct sim_fault){.kind = SIM_BRING_UP, .place = NODE(1), .what = "address"});
    ck_assert_int_eq(sim->count.running, 2);
    sim_run_until(sim, 1000);
    ck_assert_int_eq(sim->count.split_brain_blamed_ms, 0);
    run_action("server03", "service:postfix.start");
    run_action("server03", "address.add");
    ck_assert_int_eq(sim->count.running, 3);
    run_action("server01", "address.delete");
    ck_assert_int_gt(sim->count.split_brain_blamed_ms, 0);
    sim_run_until(sim, 5000);
    /* the manual overlap is not blamed */
    ck_assert_int_lt(sim->count.split_brain_blamed_ms, sim->count.split_brain_ms - 3000);
}

TEST(an_overlap_by_a_command_is_blamed)
{
    run_action("server02", "service:postfix.start");
    run_action("server02", "address.add");
    ck_assert(sim_is_node_serving(sim, 0) && sim_is_node_serving(sim, 1));
    sim_run_until(sim, 1100);
    ck_assert_int_eq(sim->count.split_brain_ms, 1000);
    ck_assert_int_eq(sim->count.split_brain_blamed_ms, 1000);
    ck_assert_int_eq(sim->count.split_brain_first_ms, 100);
}

/* The resumed node still has all its resources, which another node has started meanwhile. */
TEST(an_overlap_with_a_node_that_wakes_up_is_blamed)
{
    inject((struct sim_fault){.kind = SIM_HANG, .place = NODE(0)});
    run_action("server02", "service:postfix.start");
    run_action("server02", "address.add");
    ck_assert_int_eq(sim->count.running, 1);
    inject((struct sim_fault){.kind = SIM_RECOVER, .place = NODE(0)});
    ck_assert_int_eq(sim->count.running, 2);
    sim_run_until(sim, 600);
    ck_assert_int_eq(sim->count.split_brain_blamed_ms, 500);
}

/* The service was seen stopped, so the node was clear. The test has no address, because an address
 * left on the node would be blamed. */
TEST(an_overlap_with_a_crashed_service_that_comes_up_again_is_not_blamed)
{
    sim->n_addresses = 0;
    inject((struct sim_fault){.kind = SIM_CRASH_SERVICE, .place = NODE(0), .what = "service"});
    run_action("server02", "service:postfix.start");
    run_action("server02", "address.add");
    inject((struct sim_fault){.kind = SIM_RECOVER_SERVICE, .place = NODE(0), .what = "service"});
    ck_assert_int_eq(sim->count.running, 2);
    sim_run_until(sim, 1000);
    ck_assert_int_eq(sim->count.split_brain_blamed_ms, 0);
}

TEST(overlap_with_a_recent_manual_start_is_not_blamed)
{
    run_action("server01", "address.delete");
    inject((struct sim_fault){.kind = SIM_BRING_UP, .place = NODE(1), .what = "service"});
    inject((struct sim_fault){.kind = SIM_BRING_UP, .place = NODE(1), .what = "address"});
    sim_run_until(sim, 5000);
    run_action("server01", "address.add"); /* before the manual start could be detected */
    ck_assert_int_eq(sim->count.running, 2);
    sim_run_until(sim, 7000);
    ck_assert_int_eq(sim->count.split_brain_blamed_ms, 0);
    run_action("server01", "address.delete");
    sim_run_until(sim, 90000);
    run_action("server01", "address.add");
    ck_assert_int_eq(sim->count.running, 2);
    sim_run_until(sim, 91000);
    /* by now Baton had time to detect the manual start */
    ck_assert_int_gt(sim->count.split_brain_blamed_ms, 0);
}

/* A hung controller can detect a manual start only after it resumes. */
TEST(overlap_with_a_manual_start_during_a_controller_hang_is_not_blamed)
{
    run_action("server01", "address.delete");
    inject((struct sim_fault){.kind = SIM_BRING_UP, .place = NODE(1), .what = "service"});
    inject((struct sim_fault){.kind = SIM_HANG, .place = SIM_CONTROLLER});
    sim_run_until(sim, 1000);
    inject((struct sim_fault){.kind = SIM_BRING_UP, .place = NODE(1), .what = "address"});
    sim_run_until(sim, 200000);
    inject((struct sim_fault){.kind = SIM_RECOVER, .place = SIM_CONTROLLER});
    run_action("server01", "address.add");
    ck_assert_int_eq(sim->count.running, 2);
    sim_run_until(sim, 201000);
    ck_assert_int_eq(sim->count.split_brain_blamed_ms, 0);
    run_action("server01", "address.delete");
    sim_run_until(sim, 290000);
    run_action("server01", "address.add");
    sim_run_until(sim, 291000);
    ck_assert_int_gt(
        sim->count.split_brain_blamed_ms, 0); /* by now the controller has run long enough */
}

/* A command that started before its node hung completes on resume, even after the caller's
 * timeout. */
TEST(resumed_node_completes_its_pending_command)
{
    struct world_request request = exec_request("server02", "address.add", NULL);

    start_request(&request);
    sim_run_until(sim, 20);
    inject((struct sim_fault){.kind = SIM_HANG, .place = NODE(1)});
    sim_run_until(sim, 20000);
    ck_assert_str_eq(end.detail, "ssh: no answer from server02");
    ck_assert(!is_up(1, "address"));
    inject((struct sim_fault){.kind = SIM_RECOVER, .place = NODE(1)});
    sim_run_until(sim, 20001);
    ck_assert(is_up(1, "address"));
    run_action("server02", "address.delete");
    start_request(&request);
    sim_run_until(sim, sim->now_ms + 20);
    inject((struct sim_fault){.kind = SIM_HANG, .place = NODE(1)});
    sim_run_until(sim, sim->now_ms + 20000);
    inject((struct sim_fault){.kind = SIM_CRASH, .place = NODE(1)});
    inject((struct sim_fault){.kind = SIM_RECOVER, .place = NODE(1)});
    sim_run_until(sim, sim->now_ms + 1000);
    inject((struct sim_fault){.kind = SIM_HANG, .place = NODE(1)});
    inject((struct sim_fault){.kind = SIM_RECOVER, .place = NODE(1)});
    sim_run_until(sim, sim->now_ms + 1000);
    ck_assert(!is_up(1, "address")); /* a crash discards the command */
}

TEST(client_outage_time_is_accounted)
{
    ck_assert(sim->count.client);
    sim_run_until(sim, 1000);
    inject((struct sim_fault){.kind = SIM_HANG_SERVICE, .place = NODE(0)});
    ck_assert_int_eq(sim->count.running, 1); /* a hung service may resume */
    ck_assert(!sim->count.client);
    sim_run_until(sim, 3000);
    ck_assert_int_eq(sim->count.outage_ms, 2000);
    inject((struct sim_fault){.kind = SIM_RECOVER_SERVICE, .place = NODE(0)});
    sim_run_until(sim, 4000);
    inject((struct sim_fault){
        .kind = SIM_CUT, .place = SIM_CLIENT, .other = NODE(0), .one_way = true});
    sim_run_until(sim, 4500);
    inject((struct sim_fault){.kind = SIM_RESTORE_LINK, .place = SIM_CLIENT, .other = NODE(0)});
    sim_run_until(sim, 9000);
    ck_assert_int_eq(sim->count.outage_ms, 2500);
    ck_assert_int_eq(sim->count.outage_longest_ms, 2000);
    inject((struct sim_fault){.kind = SIM_CRASH, .place = NODE(0)});
    sim_run_until(sim, 10000);
    sim_reset_outage_counters(sim);
    sim_run_until(sim, 10700);
    ck_assert_int_eq(sim->count.outage_ms, 700);
    ck_assert_int_eq(sim->count.outage_longest_ms, 700);
}

TEST(a_client_gives_up_on_a_link_that_is_too_slow_or_loses_too_much)
{
    struct sim_fault slow = {
        .kind = SIM_SLOW, .place = SIM_CLIENT, .other = NODE(0), .ms = SIM_CLIENT_TIMEOUT_MS / 2};
    struct sim_fault lossy = {
        .kind = SIM_LOSSY, .place = SIM_CLIENT, .other = NODE(0), .value = SIM_CLIENT_LOSS_MAX};

    inject(slow); /* the round trip equals the client's timeout */
    ck_assert(sim->count.client);
    slow.ms++;
    inject(slow);
    ck_assert(!sim->count.client);
    inject((struct sim_fault){.kind = SIM_RESTORE_LINK, .place = SIM_CLIENT, .other = NODE(0)});
    ck_assert(sim->count.client);
    inject(lossy);
    ck_assert(sim->count.client);
    lossy.value = 0.99;
    lossy.one_way = true;
    inject(lossy);
    ck_assert(!sim->count.client);
    sim_run_until(sim, 3000);
    sim_update_counters(sim);
    ck_assert_int_eq(sim->count.outage_ms, 3000);
}

/* ---- The daemon ------------------------------------------------------------------------------ */

TEST(records_are_acknowledged_when_durable)
{
    write_records(7, 3);
    ck_assert_str_eq(trace_text, "");
    sim_run_until(sim, 10);
    assert_trace("2 record 3, the first 7\n");
    ck_assert_int_eq(end.seq, 9);
    ck_assert_str_eq(end.failed, "");
    ck_assert_int_eq(sim->instance[0].records, 3);
}

TEST(hung_daemon_gets_its_replies_when_it_resumes)
{
    struct world_request request = exec_request("server02", "address.add", NULL);
    struct world_request wait = {.kind = WORLD_SLEEP, .timeout_ms = 100};
    int count = end.count;

    start_request(&request);
    start_request(&wait);
    write_records(1, 1);
    inject((struct sim_fault){.kind = SIM_HANG, .place = SIM_CONTROLLER});
    sim_run_until(sim, 60000);
    ck_assert_int_eq(end.count, count);
    ck_assert(is_up(1, "address"));
    ck_assert_int_eq(sim->instance[0].records, 0);
    trace_len = 0;
    inject((struct sim_fault){.kind = SIM_RECOVER, .place = SIM_CONTROLLER});
    sim_run_until(sim, 60001);
    ck_assert_int_eq(end.count, count + 3);
    assert_trace("60000 fault recover \"controller\"\n"
                 "60000 record 1, the first 1\n"
                 "60000 answer 1: done, address.add\n");
}

TEST(a_daemon_that_is_killed_is_not_answered)
{
    struct world_request request = exec_request("server02", "address.add", NULL);
    struct world_request wait = {.kind = WORLD_SLEEP, .timeout_ms = 100};
    int count = end.count;

    start_request(&request);
    start_request(&wait);
    write_records(1, 2);
    sim_kill_daemon(sim, SIM_CONTROLLER, false);
    write_records(3, 1); /* a record written while the controller is freed */
    sim_run_until(sim, 0);
    ck_assert_int_eq(end.count, count + 2);
    ck_assert_str_eq(end.failed, "journal write lost: the daemon was killed");
    sim_run_until(sim, 1000);
    ck_assert_int_eq(end.count, count + 2);
    ck_assert_int_eq(sim->instance[0].records, 0);
    ck_assert(is_up(1, "address"));
    start_request(&wait); /* a request of the restarted daemon */
    write_records(1, 1);
    sim_run_until(sim, 1002);
    ck_assert_int_eq(sim->instance[0].records, 1);
}

TEST(pending_records_survive_a_kill_on_request)
{
    write_records(1, 2);
    sim_kill_daemon(sim, SIM_CONTROLLER, true);
    assert_trace("0 record 2, the first 1\n");
    sim_run_until(sim, 100);
    ck_assert_str_eq(end.failed, "");
    assert_trace("0 record 2, the first 1\n");
    ck_assert_int_eq(sim->instance[0].records, 2);
}

TEST(pending_record_fails_when_the_simulation_is_freed)
{
    write_records(1, 1);
    tear_down();
    ck_assert_str_eq(end.failed, "journal write lost: the daemon was killed");
    set_up();
}

TEST(controller_on_a_node_shares_its_links_and_hangs)
{
    struct baton_error error;
    struct sim_fault cut = {.kind = SIM_CUT, .place = SIM_CONTROLLER, .other = NODE(0)};

    sim->home = 0;
    ck_assert_int_eq(try_inject(cut, &error), BATON_INVALID);
    ck_assert_str_eq(
        error.text, "cut: the controller runs on server01, there is no link between them");
    cut.other = NODE(1);
    inject(cut);
    ck_assert(sim->link[NODE(0)][NODE(1)].cut);
    ck_assert_str_eq(probe_tcp("server02", 22), "no answer within 1000 ms");
    ck_assert_str_eq(probe_tcp("server01", 25), "answered");
    inject((struct sim_fault){.kind = SIM_HANG, .place = NODE(0)});
    ck_assert(sim->instance[0].hung);
    inject((struct sim_fault){.kind = SIM_RECOVER, .place = SIM_CONTROLLER});
    ck_assert(!sim->instance[0].hung && !sim->node[0].hung);
}

/* ---- Determinism ---- */

static void run_sample_requests(uint64_t seed)
{
    struct world_log line = {.level = WORLD_INFO, .event = "x", .text = "a word"};
    int i;

    create_world(seed);
    inject((struct sim_fault){
        .kind = SIM_LOSSY, .place = SIM_CONTROLLER, .other = NODE(0), .value = 0.4});
    for (i = 0; i < 20; i++) {
        struct world_request stop = exec_request("server01", "service:postfix.restart", NULL);
        struct world_request probe = tcp_request("10.9.0.100", 25, "220");

        start_request(&stop);
        start_request(&probe);
        sim_run_until(sim, sim->now_ms + 300);
    }
    sim_daemon_world(sim, SIM_CONTROLLER)->ops->log(sim_daemon_world(sim, SIM_CONTROLLER), &line);
    sim_daemon_world(sim, SIM_CONTROLLER)
        ->ops->observe(
            sim_daemon_world(sim, SIM_CONTROLLER), "mail", "server02", "ssh", GROUP_OK, 3, "well");
    write_records(1, 1);
    sim_run_until(sim, 60000);
}

TEST(same_seed_produces_the_same_trace)
{
    char *first;

    tear_down();
    run_sample_requests(3);
    first = strdup(trace_text);
    tear_down();
    run_sample_requests(3);
    ck_assert_str_eq(trace_text, first);
    tear_down();
    run_sample_requests(4);
    ck_assert_str_ne(trace_text, first);
    ck_assert_ptr_nonnull(strstr(trace_text, "observed 1 ssh 1 well\n"));
    ck_assert_ptr_nonnull(strstr(trace_text, "log a word\n"));
    free(first);
}

/* The whole simulation lives in the region, so restoring a copy repeats the same run. */
TEST(world_in_a_region_can_be_restored)
{
    static _Alignas(16) char region[1 << 20]; /* memory_free reads it until the process ends */
    size_t size = sizeof region, used;
    void *copy = malloc(size);
    uint64_t digest;

    tear_down();
    memory_select_arena(region, size);
    run_sample_requests(9);
    used = memory_arena_used(region);
    memcpy(copy, region, used);
    inject((struct sim_fault){.kind = SIM_CRASH, .place = NODE(0)});
    run_query("server02", "nlb.up");
    digest = sim_hash_state(sim);
    memcpy(region, copy, used);
    ck_assert(sim_hash_state(sim) != digest);
    inject((struct sim_fault){.kind = SIM_CRASH, .place = NODE(0)});
    run_query("server02", "nlb.up");
    ck_assert(sim_hash_state(sim) == digest);
    sim_free(sim);
    memory_select_arena(NULL, 0);
    free(copy);
    set_up();
}

static uint64_t compute_digest_at(int64_t at_ms, struct sim_fault *fault)
{
    struct world_request request = exec_request("server02", "address.add", NULL);
    uint64_t digest;

    create_world(1);
    sim_run_until(sim, at_ms);
    if (fault != NULL) {
        inject(*fault);
    }
    start_request(&request);
    sim_run_until(sim, at_ms + 30);
    digest = sim_hash_state(sim);
    tear_down();
    return digest;
}

TEST(worlds_that_differ_in_time_only_have_one_digest)
{
    struct sim_fault veto = {.kind = SIM_VETO};
    struct sim_fault slow = {.kind = SIM_SLOW, .place = SIM_CONTROLLER, .other = NODE(1)};
    struct sim_fault hang = {.kind = SIM_HANG_SERVICE, .place = NODE(0)};
    struct sim_fault injected = {
        .kind = SIM_ACTION_FAILS, .place = SIM_NOWHERE, .what = "service.stop"};
    struct sim_fault jump = {.kind = SIM_JUMP_CLOCK, .place = NODE(0), .ms = 5};
    struct sim_fault cut = {.kind = SIM_CUT, .place = SIM_CLIENT, .other = NODE(1)};
    struct sim_fault *faults[] = {&veto, &slow, &hang, &injected, &jump, &cut};
    uint64_t plain;
    int i;

    tear_down();
    slow.ms = 7;
    plain = compute_digest_at(0, NULL);
    ck_assert(compute_digest_at(123456, NULL) == plain);
    for (i = 0; i < COUNT(faults); i++) {
        ck_assert(compute_digest_at(0, faults[i]) != plain);
        ck_assert(compute_digest_at(0, faults[i]) == compute_digest_at(777, faults[i]));
    }
    set_up();
    plain = sim_hash_state(sim);
    inject(veto);
    inject((struct sim_fault){.kind = SIM_NO_VETO});
    inject(slow);
    inject((struct sim_fault){.kind = SIM_RESTORE_LINK, .place = NODE(1), .other = SIM_CONTROLLER});
    ck_assert(sim_hash_state(sim) == plain); /* a repaired fault leaves no trace */
    run_action("server01", "address.delete");
    run_action("server01", "address.add");
    ck_assert(
        sim_hash_state(sim) != plain); /* now added by a command, so an overlap would be blamed */
}

/* ---- Faults as text ---- */

static const struct text_case {
    struct sim_fault fault;
    const char *written, *described;
} texts[] = {
    {{.kind = SIM_CRASH, .place = NODE(0)}, "crash \"server01\"", "server01 crashes"},
    {{.kind = SIM_HANG, .place = SIM_CONTROLLER}, "hang \"controller\"", "the controller hangs"},
    {{.kind = SIM_HANG_DISK, .place = NODE(0)},
     "hang_disk \"server01\"",
     "server01 has a disk that hangs"},
    {{.kind = SIM_SLOW_DISK, .place = NODE(0), .ms = 15000},
     "slow_disk(\"server01\", 15)",
     "server01 needs 15 s for a write to its disk"},
    {{.kind = SIM_SLOW_SHARE, .place = NODE(0), .ms = 15000},
     "slow_share(\"server01\", 15)",
     "server01 needs 15 s for a write to the share"},
    {{.kind = SIM_BLOCK_MAIL, .place = NODE(0)},
     "block_mail \"server01\"",
     "server01 queues mail that waits for its content filter"},
    {{.kind = SIM_DEFER_MAIL, .place = NODE(0)},
     "defer_mail \"server01\"",
     "server01 queues mail that waits for another domain"},
    {{.kind = SIM_FILL_NODE_DISK, .place = NODE(0)},
     "fill_node_disk \"server01\"",
     "server01 has a full disk"},
    {{.kind = SIM_REFUSE_LOGIN, .place = NODE(0)},
     "refuse_login \"server01\"",
     "server01 refuses the login"},
    {{.kind = SIM_BLOCK_LOGIN, .place = NODE(0)},
     "block_login \"server01\"",
     "server01 rejects connections to its login port"},
    {{.kind = SIM_REPLACE, .place = NODE(0)},
     "replace \"server01\"",
     "server01 is replaced by another machine"},
    {{.kind = SIM_DELAY_WRITES, .place = NODE(0)},
     "delay_writes \"server01\"",
     "server01 keeps written data in its page cache, unflushed"},
    {{.kind = SIM_SHUT_DOWN, .place = NODE(0)}, "shut_down \"server01\"", "server01 shuts down"},
    {{.kind = SIM_HANG_WATCHER, .place = NODE(0)},
     "hang_watcher \"server01\"",
     "server01 has a self-fencing watcher that hangs"},
    {{.kind = SIM_HIDE_PORTS, .place = NODE(0)},
     "hide_ports \"server01\"",
     "server01 hides its services' ports from the controller"},
    {{.kind = SIM_CLOSE_FIREWALL, .place = NODE(0)},
     "close_firewall \"server01\"",
     "server01 blocks its services' ports"},
    {{.kind = SIM_BAN, .place = NODE(0)},
     "ban \"server01\"",
     "server01 bans the controller and the other nodes"},
    {{.kind = SIM_FILTER_BATON, .place = NODE(0)},
     "filter_baton \"server01\"",
     "server01 hides its services' ports from all but the clients"},
    {{.kind = SIM_LOSE_RESOLVER, .place = NODE(0)},
     "lose_resolver \"server01\"",
     "server01 loses its DNS resolver"},
    {{.kind = SIM_LOSE_TABLES, .place = NODE(0)},
     "lose_tables \"server01\"",
     "server01 loses the server of its mail tables"},
    {{.kind = SIM_DELETE_MAILBOX, .place = NODE(0)},
     "delete_mailbox \"server01\"",
     "server01 no longer has the probe's mailbox"},
    {{.kind = SIM_EXHAUST_PORTS, .place = NODE(0)},
     "exhaust_ports \"server01\"",
     "server01 has no free port for its own connections"},
    {{.kind = SIM_LOSE_EVENTS, .place = NODE(0)},
     "lose_events \"server01\"",
     "server01 reports no events"},
    {{.kind = SIM_OCCUPY_PORTS, .place = NODE(0)},
     "occupy_ports \"server01\"",
     "server01 runs another program on its services' ports"},
    {{.kind = SIM_LOCK_PACKAGES, .place = NODE(0)},
     "lock_packages \"server01\"",
     "server01 runs a package manager for something else"},
    {{.kind = SIM_RECOVER, .place = NODE(0)}, "recover \"server01\"", "server01 resumes"},
    {{.kind = SIM_UNPLUG, .place = NODE(0)}, "unplug \"server01\"", "server01 loses its network"},
    {{.kind = SIM_PLUG_IN, .place = NODE(0)},
     "plug_in \"server01\"",
     "server01 has its network again"},
    {{.kind = SIM_LOSE_CARRIER, .place = NODE(0)},
     "lose_carrier \"server01\"",
     "server01 loses its link to the clients' network"},
    {{.kind = SIM_RESTORE_CARRIER, .place = NODE(0)},
     "restore_carrier \"server01\"",
     "server01 has its link to the clients' network again"},
    {{.kind = SIM_RESCUE, .place = NODE(0)},
     "rescue \"server01\"",
     "server01 gets the service by baton-node rescue"},
    {{.kind = SIM_CRASH_SERVICE, .place = NODE(0), .what = "service:postfix"},
     "crash_service(\"server01\", \"postfix\")",
     "postfix on server01 crashes"},
    {{.kind = SIM_HANG_SERVICE, .place = NODE(1)},
     "hang_service \"server02\"",
     "the services on server02 hang"},
    {{.kind = SIM_SLOW_SERVICE, .place = NODE(1)},
     "slow_service \"server02\"",
     "the services on server02 answer 10 s late"},
    {{.kind = SIM_JAM_SERVICE, .place = NODE(1)},
     "jam_service \"server02\"",
     "the services on server02 hang, also after a restart"},
    {{.kind = SIM_BREAK_SERVICE, .place = NODE(1), .what = "postfix"},
     "break_service(\"server02\", \"postfix\")",
     "postfix on server02 responds with errors"},
    {{.kind = SIM_REFUSE_MAIL, .place = NODE(1), .what = "postfix"},
     "refuse_mail(\"server02\", \"postfix\")",
     "postfix on server02 refuses all mail"},
    {{.kind = SIM_GREYLIST, .place = NODE(1), .what = "postfix"},
     "greylist(\"server02\", \"postfix\")",
     "postfix on server02 greylists the controller"},
    {{.kind = SIM_CRASH_LOOP, .place = NODE(0), .what = "db"},
     "crash_loop(\"server01\", \"db\")",
     "db on server01 crashes after each start"},
    {{.kind = SIM_TERMINATE_SERVICE, .place = NODE(0), .what = "db"},
     "terminate_service(\"server01\", \"db\")",
     "db on server01 gets SIGTERM"},
    {{.kind = SIM_LOSE_DAEMON, .place = NODE(0), .what = "db"},
     "lose_daemon(\"server01\", \"db\")",
     "db on server01 dies, but its unit stays active"},
    {{.kind = SIM_HANG_STATUS, .place = NODE(0), .what = "db"},
     "hang_status(\"server01\", \"db\")",
     "db on server01 has a status command that hangs"},
    {{.kind = SIM_BLIND_STATUS, .place = NODE(0), .what = "db"},
     "blind_status(\"server01\", \"db\")",
     "db on server01 always has the status \"stopped\""},
    {{.kind = SIM_RECOVER_SERVICE, .place = NODE(1), .what = "postfix"},
     "recover_service(\"server02\", \"postfix\")",
     "postfix on server02 recovers"},
    {{.kind = SIM_LOSE_BACKEND, .place = NODE(0), .what = "db"},
     "lose_backend(\"server01\", \"db\")",
     "db on server01 loses its backend"},
    {{.kind = SIM_RESTORE_BACKEND, .place = NODE(0), .what = "db"},
     "restore_backend(\"server01\", \"db\")",
     "db on server01 has its backend again"},
    {{.kind = SIM_NEED_SERVICE, .place = NODE(0), .what = "shop", .needed = "db"},
     "need_service(\"server01\", \"shop\", \"db\")",
     "shop on server01 needs db"},
    {{.kind = SIM_CONNECT_ONCE, .place = NODE(0), .what = "shop", .needed = "db"},
     "connect_once(\"server01\", \"shop\", \"db\")",
     "shop on server01 connects only at its start to db"},
    {{.kind = SIM_REQUIRE_UNIT, .place = NODE(0), .what = "shop", .needed = "db"},
     "require_unit(\"server01\", \"shop\", \"db\")",
     "shop on server01 requires the unit db"},
    {{.kind = SIM_RESTART_SERVICE, .place = NODE(0), .what = "db", .ms = 9000},
     "restart_service(\"server01\", 9, \"db\")",
     "db on server01 is restarted by hand, which takes 9 s"},
    {{.kind = SIM_UPGRADE_SERVICE, .place = NODE(0), .what = "db", .ms = 9000},
     "upgrade_service(\"server01\", 9, \"db\")",
     "db on server01 is stopped for an upgrade of 9 s"},
    {{.kind = SIM_FAIL_UNIT, .place = NODE(0), .what = "db"},
     "fail_unit(\"server01\", \"db\")",
     "db on server01 keeps running, but its unit has failed"},
    {{.kind = SIM_RUN_OUTSIDE_UNIT, .place = NODE(0), .what = "db"},
     "run_outside_unit(\"server01\", \"db\")",
     "db on server01 is started by hand outside its systemd unit"},
    {{.kind = SIM_END_OUTSIDE_UNIT, .place = NODE(0), .what = "db"},
     "end_outside_unit(\"server01\", \"db\")",
     "db on server01 no longer runs outside its systemd unit"},
    {{.kind = SIM_REFUSE_STOP, .place = NODE(0)},
     "refuse_stop \"server01\"",
     "the services on server01 refuse to stop"},
    {{.kind = SIM_REFUSE_START, .place = NODE(0), .what = "postfix"},
     "refuse_start(\"server01\", \"postfix\")",
     "postfix on server01 refuses to start"},
    {{.kind = SIM_UNINSTALL_SERVICE, .place = NODE(0), .what = "db"},
     "uninstall_service(\"server01\", \"db\")",
     "db on server01 is uninstalled"},
    {{.kind = SIM_SLOW_START, .place = NODE(0), .what = "db", .ms = 45000},
     "slow_start(\"server01\", 45, \"db\")",
     "db on server01 starts slowly: 45 s"},
    {{.kind = SIM_SLOW_WARM_UP, .place = NODE(0), .what = "db", .ms = 45000},
     "slow_warm_up(\"server01\", 45, \"db\")",
     "db on server01 answers with errors after each start: 45 s"},
    {{.kind = SIM_SLOW_STOP, .place = NODE(0), .what = "db", .ms = 45000},
     "slow_stop(\"server01\", 45, \"db\")",
     "db on server01 stops slowly: 45 s"},
    {{.kind = SIM_QUEUE_START, .place = NODE(0), .what = "db", .ms = 45000},
     "queue_start(\"server01\", 45, \"db\")",
     "db on server01 waits in systemd's job queue at each start: 45 s"},
    {{.kind = SIM_SURVIVE_STOP, .place = NODE(0), .what = "db"},
     "survive_stop(\"server01\", \"db\")",
     "db on server01 survives a stop"},
    {{.kind = SIM_SURVIVE_KILL, .place = NODE(0), .what = "db"},
     "survive_kill(\"server01\", \"db\")",
     "db on server01 survives a stop and a kill"},
    {{.kind = SIM_ALLOW_START_STOP, .place = NODE(0)},
     "allow_start_stop \"server01\"",
     "the services on server01 no longer fail to start or stop (the injected fault is removed)"},
    {{.kind = SIM_BRING_UP, .place = NODE(1), .what = "address"},
     "bring_up(\"server02\", \"address\")",
     "somebody brings address up on server02"},
    {{.kind = SIM_BRING_DOWN, .place = NODE(1), .what = "service:postfix"},
     "bring_down(\"server02\", \"service:postfix\")",
     "somebody takes service:postfix down on server02"},
    {{.kind = SIM_CUT, .place = SIM_CONTROLLER, .other = NODE(0), .one_way = true},
     "cut(\"controller\", \"server01\", { one_way = true })",
     "the link from controller to server01 is cut"},
    {{.kind = SIM_LOSSY, .place = SIM_CLIENT, .other = NODE(0), .value = 0.35},
     "lossy(\"client\", \"server01\", 0.35)",
     "the link between client and server01 loses 35 % of its packets"},
    {{.kind = SIM_SLOW, .place = NODE(0), .other = SIM_SHARE, .ms = 1500, .one_way = true},
     "slow(\"server01\", \"share\", 1.5, { one_way = true })",
     "the link from server01 to share is slower by 1.5 s"},
    {{.kind = SIM_RESTORE_LINK, .place = SIM_STORE, .other = NODE(1)},
     "restore_link(\"store\", \"server02\")",
     "the link between store and server02 is repaired"},
    {{.kind = SIM_LOSE_SHARE, .place = SIM_NOWHERE},
     "lose_share()",
     "the share is gone everywhere"},
    {{.kind = SIM_READ_ONLY_SHARE, .place = NODE(0)},
     "read_only_share \"server01\"",
     "the share is read-only on server01"},
    {{.kind = SIM_FILL_SHARE, .place = SIM_NOWHERE},
     "fill_share()",
     "the share is full everywhere"},
    {{.kind = SIM_REPLACE_SHARE, .place = NODE(0)},
     "replace_share \"server01\"",
     "another volume is mounted as the share on server01"},
    {{.kind = SIM_RESTORE_SHARE, .place = NODE(0)},
     "restore_share \"server01\"",
     "the share is available again on server01"},
    {{.kind = SIM_JUMP_CLOCK, .place = NODE(0), .ms = -3600250},
     "jump_clock(\"server01\", -3600.25)",
     "the clock of server01 jumps by -3600.25 s"},
    {{.kind = SIM_DRIFT_CLOCK, .place = SIM_CONTROLLER, .value = 200},
     "drift_clock(\"controller\", 200)",
     "the clock of controller drifts by 200 ppm"},
    {{.kind = SIM_ACTION_FAILS, .place = NODE(1), .what = "address.add", .times = 3},
     "action_fails(\"address.add\", { on = \"server02\", times = 3 })",
     "address.add fails on server02, 3 times"},
    {{.kind = SIM_ACTION_SLOW, .place = SIM_NOWHERE, .what = "service.start", .ms = 20000},
     "action_slow(\"service.start\", 20)",
     "service.start takes 20 s longer"},
    {{.kind = SIM_ACTION_LATE, .place = SIM_NOWHERE, .what = "address.add", .ms = 45000},
     "action_late(\"address.add\", 45)",
     "address.add arrives 45 s later"},
    {{.kind = SIM_ACTION_TWICE, .place = SIM_NOWHERE, .what = "address.add", .ms = 8000},
     "action_twice(\"address.add\", 8)",
     "address.add arrives once more 8 s later"},
    {{.kind = SIM_ACTION_LIES, .place = SIM_NOWHERE, .what = "a\"b\\.c", .times = 1},
     "action_lies(\"a\\\"b\\\\.c\", { times = 1 })",
     "a\"b\\.c does nothing and reports success, 1 time"},
    {{.kind = SIM_ACTION_DENIES, .place = NODE(0), .what = "x.y"},
     "action_denies(\"x.y\", { on = \"server01\" })",
     "x.y reports failure though it works on server01"},
    {{.kind = SIM_ACTION_WORKS, .place = SIM_NOWHERE, .what = "x.y"},
     "action_works(\"x.y\")",
     "x.y works again"},
    {{.kind = SIM_FENCE_FAILS}, "fence_fails()", "fencing fails"},
    {{.kind = SIM_FENCE_LIES}, "fence_lies()", "fencing reports success and does nothing"},
    {{.kind = SIM_BLIND_FENCE}, "blind_fence()", "the fence calls every server off"},
    {{.kind = SIM_MISDIRECT_FENCE, .place = NODE(0), .ms = 5000},
     "misdirect_fence(\"server01\", 5)",
     "server01 has the fence of a machine that is off in 5 s"},
    {{.kind = SIM_DELAY_FENCE, .place = NODE(0), .ms = 5000},
     "delay_fence(\"server01\", 5)",
     "server01 has a fence whose status is 5 s late"},
    {{.kind = SIM_MIGRATE, .place = NODE(0), .ms = 3000},
     "migrate(\"server01\", 3)",
     "server01 is migrated to another host, and pauses for 3 s"},
    {{.kind = SIM_FENCE_WORKS}, "fence_works()", "fencing works"},
    {{.kind = SIM_LOCAL_DATA}, "local_data()", "the service keeps its data on its server"},
    {{.kind = SIM_SHARED_DATA}, "shared_data()", "the service's data moves with it"},
    {{.kind = SIM_LOCAL_QUEUE}, "local_queue()", "each server has its own mail queue"},
    {{.kind = SIM_OPEN_SESSIONS}, "open_sessions()", "clients work in open sessions"},
    {{.kind = SIM_IDLE_SESSIONS}, "idle_sessions()", "clients wait in open sessions"},
    {{.kind = SIM_BUSY_SESSIONS}, "busy_sessions()", "clients keep the server busy"},
    {{.kind = SIM_DOWNLOAD_SESSIONS}, "download_sessions()", "clients download slowly"},
    {{.kind = SIM_FORKED_SESSIONS},
     "forked_sessions()",
     "clients work with processes of their own"},
    {{.kind = SIM_REFUSE_SESSIONS}, "refuse_sessions()", "a full SMTP server will greet with 421"},
    {{.kind = SIM_OVERLOAD}, "overload()", "clients want more sessions than the service allows"},
    {{.kind = SIM_CLOSE_SESSIONS}, "close_sessions()", "the clients close their sessions"},
    {{.kind = SIM_VETO}, "veto()", "a hook vetoes planned moves"},
    {{.kind = SIM_NO_VETO}, "no_veto()", "hooks no longer veto moves"},
    {{.kind = SIM_STEAL_ADDRESS},
     "steal_address()",
     "another machine answers for the floating address"},
    {{.kind = SIM_RELEASE_ADDRESS},
     "release_address()",
     "no other machine answers for the floating address any more"},
    {{.kind = SIM_MISS_ADDRESS},
     "miss_address()",
     "the network's ARP caches miss the next move of the floating address until the address is "
     "announced "
     "again"},
    {{.kind = SIM_FILL_DISK}, "fill_disk()", "the journal's disk is full"},
    {{.kind = SIM_FREE_DISK}, "free_disk()", "the journal's disk has room again"},
    {{.kind = SIM_POSTPONE, .ms = 1}, "postpone(0.001)", "the next response arrives 0.001 s later"},
};

TEST_EACH(every_fault_has_source_text_and_a_description, COUNT(texts))
{
    const struct text_case *it = &texts[_i];
    char text[200], small[9];

    ck_assert_int_eq(COUNT(texts), SIM_LOSE_STORE); /* the rest is in test_sim_store.c */
    ck_assert_int_eq(it->fault.kind, _i);
    sim_fault_format(sim, &it->fault, text, sizeof text);
    ck_assert_str_eq(text, it->written);
    sim_fault_describe(sim, &it->fault, text, sizeof text);
    ck_assert_str_eq(text, it->described);
    sim_fault_format(sim, &it->fault, small, sizeof small);
    ck_assert_int_eq(strncmp(small, it->written, 8), 0);
    ck_assert_uint_le(strlen(small), 8);
}

static const struct {
    struct sim_fault fault;
    const char *why;
} impossible[] = {
    {{.kind = SIM_CRASH, .place = SIM_CLIENT},
     "crash needs a node, not client; there are: server01, server02"},
    {{.kind = SIM_HANG, .place = NODE(5)},
     "hang needs a node, not nowhere; there are: server01, server02, controller"},
    {{.kind = SIM_CUT, .place = NODE(0), .other = NODE(0)},
     "cut: there is no link from server01 to itself"},
    {{.kind = SIM_CUT, .place = NODE(0), .other = SIM_NOWHERE},
     "cut needs the two ends of a link; there are: controller, client, gateway, share, store, "
     "server01, "
     "server02"},
    {{.kind = SIM_LOSSY, .place = NODE(0), .other = NODE(1), .value = 1.5},
     "lossy needs a number from 0 to 1"},
    {{.kind = SIM_POSTPONE, .ms = -1}, "postpone needs a number from 0 to 3600"},
    {{.kind = SIM_ACTION_FAILS, .place = SIM_NOWHERE, .what = "start"},
     "action_fails needs an action name like \"service.start\", not \"start\""},
    {{.kind = SIM_CRASH_SERVICE, .place = NODE(0), .what = "postfx"},
     "server01 has no service postfx; there are: postfix"},
};

TEST_EACH(invalid_fault_is_refused_with_the_valid_choices, COUNT(impossible))
{
    struct baton_error error = {BATON_OK, ""};
    uint64_t digest = sim_hash_state(sim);

    ck_assert_int_eq(try_inject(impossible[_i].fault, &error), BATON_INVALID);
    ck_assert_str_eq(error.text, impossible[_i].why);
    ck_assert(sim_hash_state(sim) == digest);
    ck_assert_str_eq(trace_text, "");
}

TEST(nothing_is_brought_up_on_a_node_that_is_off)
{
    struct sim_fault manual_start = {.kind = SIM_BRING_UP, .place = NODE(1), .what = "address"};
    struct baton_error error;

    inject((struct sim_fault){.kind = SIM_CRASH, .place = NODE(1)});
    ck_assert_int_eq(try_inject(manual_start, &error), BATON_INVALID);
    ck_assert_str_eq(error.text, "no resource can be started on server02: it is off");
}

TEST(places_have_names)
{
    ck_assert_str_eq(sim_host_name(sim, SIM_STORE), "store");
    ck_assert_str_eq(sim_host_name(sim, NODE(1)), "server02");
    ck_assert_str_eq(sim_host_name(sim, NODE(2)), "nowhere");
}

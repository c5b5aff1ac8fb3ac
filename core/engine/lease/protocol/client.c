/* Runs each operation on a lease as a sequence of etcd requests, within one overall timeout. */
#include "engine/lease/protocol/client.h"

#include "base/memory.h"
#include "base/text.h"
#include "engine/world_proxy.h"
#include "internal.h"

#include <stdio.h>
#include <string.h>
#include <utlist.h>

#define OWN_REQUEST_BIT                                                                            \
    (UINT64_C(1) << 63) /* marks the request ids that the lease client assigns itself */
#define WATCH_POLL_MS                                                                              \
    1000 /* an etcd watch also polls at this interval, because its stream may hang silently */

struct operation {
    struct lease_client *client;
    uint64_t number;
    world_done_fn *done;
    void *arg;
    int64_t timeout_ms, until_ms;
    uint64_t call;         /* id of the etcd request in progress */
    int64_t call_start_ms; /* start time of the etcd request in progress */
    bool watching;         /* the etcd request in progress is a watch */
    bool of_pool;
    union {
        struct lease_op lease;
        struct pool_op pool;
    } op;
    struct operation *prev, *next;
};

struct lease_client {
    struct world_proxy front; /* must be the first member */
    struct lease_site site;
    struct lease_memory memory;
    uint64_t n_started; /* number of lease operations started so far */
    struct operation *operations;
};

static struct lease_end *operation_result(struct operation *operation)
{
    return operation->of_pool ? &operation->op.pool.end : &operation->op.lease.end;
}

static void free_operation(struct operation *operation)
{
    if (operation->of_pool) {
        pool_op_fini(&operation->op.pool);
    } else {
        lease_op_fini(&operation->op.lease);
    }
    memory_free(operation);
}

/* Completes a lease operation; `last` is etcd's last reply. The callback may free the client. */
static void complete_operation(
    struct operation *operation, const struct world_result *last, int code)
{
    const struct lease_end *end = operation_result(operation);
    const struct lease_op *op = &operation->op.lease;
    char detail[LEASE_DETAIL_MAX + 320];
    struct world_result result = {
        .outcome = end->outcome,
        .code = code,
        .detail = end->detail[0] != '\0' ? end->detail : last->detail,
        .out = last->out,
        .err = "",
        .shadowed = last->shadowed,
        .refused = end->refused,
        .value = end->value};

    if (last->out[0] != '\0' && end->detail[0] != '\0') {
        snprintf(detail, sizeof detail, "%s: %s", last->out, end->detail);
        result.detail = detail;
    }
    if (operation->of_pool) {
        result.out = operation->op.pool.out != NULL ? operation->op.pool.out : "";
    } else if (op->op == WORLD_LEASE_WATCH && end->outcome == WORLD_OK) {
        result.snapshot = &op->view.snapshot;
        result.code = 0;
    } else if (op->agreement.state == LEASE_DIFFERENT) {
        result.difference = op->agreement.difference;
    }
    result.out_len = strlen(result.out);
    DL_DELETE(operation->client->operations, operation);
    operation->done(operation->arg, operation->number, &result);
    free_operation(operation);
}

static void on_reply(void *arg, uint64_t request, const struct world_result *result);

static void send_request(struct operation *operation, enum lease_next next, int64_t now_ms)
{
    struct world_request request = {
        .kind = WORLD_STORE, .timeout_ms = operation->until_ms - now_ms};

    operation->watching = next == LEASE_WAIT;
    operation->call_start_ms = now_ms;
    if (operation->watching && request.timeout_ms > WATCH_POLL_MS) {
        request.timeout_ms = WATCH_POLL_MS;
    }
    request.u.store.total_timeout_ms = operation->timeout_ms;
    request.u.store.call = operation->of_pool    ? pool_op_build_request(&operation->op.pool)
                           : operation->watching ? transaction_new_watch(&operation->op.lease)
                                                 : lease_op_build_request(&operation->op.lease);
    operation->call = world_start(operation->client->front.behind, &request, on_reply, operation);
    kv_call_unref(request.u.store.call);
}

/* Ends a lease operation that has timed out or can't reach etcd. */
static void time_out_operation(
    struct operation *operation, const struct world_result *last, bool store_replied)
{
    *operation_result(operation) = (struct lease_end){.outcome = WORLD_UNKNOWN};
    if (last->outcome != WORLD_UNKNOWN || operation->watching) {
        lease_op_end(
            operation_result(operation), WORLD_UNKNOWN, "%s within %.6g s",
            operation->watching ? "no changes" : "not completed",
            (double)operation->timeout_ms / 1000);
    }
    if (!operation->of_pool) {
        lease_op_handle_timeout(&operation->op.lease);
    }
    complete_operation(operation, last, store_replied ? 0 : -1);
}

static void on_reply(void *arg, uint64_t request, const struct world_result *result)
{
    struct operation *operation = arg;
    int64_t now_ms = world_now_ms(operation->client->front.behind);
    bool late = now_ms >= operation->until_ms;
    enum lease_next next;

    (void)request;
    if (operation->watching && (result->outcome == WORLD_OK || now_ms > operation->call_start_ms)) {
        next = lease_op_continue_watch(&operation->op.lease, result->outcome == WORLD_OK);
    } else if (result->outcome == WORLD_UNKNOWN) {
        time_out_operation(
            operation, result,
            late && now_ms - operation->call_start_ms < WATCH_POLL_MS &&
                operation->timeout_ms > WATCH_POLL_MS);
        return;
    } else if (result->outcome == WORLD_FAIL) {
        operation_result(operation)->refused = true;
        next = lease_op_end(
            operation_result(operation), WORLD_FAIL, "etcd refused the request: %.400s",
            result->detail);
    } else {
        next = operation->of_pool ? pool_op_handle_reply(&operation->op.pool, result->answer)
                                  : lease_op_handle_reply(&operation->op.lease, result->answer);
    }
    if (next == LEASE_END) {
        complete_operation(operation, result, -1);
    } else if (late) {
        time_out_operation(operation, result, true);
    } else {
        send_request(operation, next, now_ms);
    }
}

static void on_completion_timer(void *arg, uint64_t request, const struct world_result *result)
{
    (void)request;
    complete_operation(arg, result, -1);
}

static uint64_t start_request(
    struct world *world, const struct world_request *request, world_done_fn *done, void *arg)
{
    struct lease_client *client = (struct lease_client *)world;
    struct world *behind = client->front.behind;
    struct operation *operation;
    enum lease_next next;
    int64_t now_ms;

    if (request->kind != WORLD_LEASE && request->kind != WORLD_POOL) {
        return world_start(behind, request, done, arg);
    }
    now_ms = world_now_ms(behind);
    operation = memory_calloc(1, sizeof *operation);
    operation->client = client;
    operation->number = OWN_REQUEST_BIT | ++client->n_started;
    operation->done = done;
    operation->arg = arg;
    operation->timeout_ms = request->timeout_ms;
    operation->until_ms = now_ms + request->timeout_ms;
    operation->of_pool = request->kind == WORLD_POOL;
    DL_APPEND(client->operations, operation);
    next =
        operation->of_pool
            ? pool_op_begin(&operation->op.pool, &client->site, &client->memory, request, behind)
            : lease_op_begin(&operation->op.lease, &client->site, &client->memory, request, behind);
    if (next == LEASE_END) { /* callbacks must not run from within world_start */
        operation->call = world_start(
            behind, &(struct world_request){.kind = WORLD_SLEEP}, on_completion_timer, operation);
    } else {
        send_request(operation, next, now_ms);
    }
    return operation->number;
}

static void cancel_request(struct world *world, uint64_t request)
{
    struct lease_client *client = (struct lease_client *)world;
    struct operation *operation;

    if ((request & OWN_REQUEST_BIT) == 0) {
        world_cancel(client->front.behind, request);
        return;
    }
    DL_SEARCH_SCALAR(client->operations, operation, number, request);
    if (operation != NULL) {
        world_cancel(client->front.behind, operation->call);
        DL_DELETE(client->operations, operation);
        free_operation(operation);
    }
}

struct lease_client *lease_client_new(struct world *behind, const char *self, uint32_t machine)
{
    struct lease_client *client = memory_calloc(1, sizeof *client);

    world_proxy_init(&client->front, behind);
    client->front.ops.start = start_request;
    client->front.ops.cancel = cancel_request;
    text_copy(client->site.self, sizeof client->site.self, self);
    client->site.machine = machine;
    return client;
}

void lease_client_free(struct lease_client *client)
{
    if (client == NULL) {
        return;
    }
    while (client->operations != NULL) {
        cancel_request(&client->front.world, client->operations->number);
    }
    agreement_free_config(&client->site);
    memory_free(client);
}

struct world *lease_client_world(struct lease_client *client)
{
    return &client->front.world;
}

void lease_client_configure(
    struct lease_client *client, const struct site *site, const struct lease_times *times,
    const char *service)
{
    struct lease_site *ours = &client->site;

    text_copy(ours->group, sizeof ours->group, site->group);
    snprintf(ours->keys, sizeof ours->keys, "%s/", ours->group);
    ours->n_nodes = site->n_nodes;
    for (int i = 0; i < site->n_nodes; i++) {
        text_copy(ours->node[i].name, sizeof ours->node[i].name, site->node[i].name);
    }
    agreement_set_config(ours, site, times, service);
}

/* Hashes the lease client's state for the simulator. Of each pending operation only the progress is
 * included; its arguments are hashed elsewhere. */
uint64_t lease_client_hash(
    const struct lease_client *client, const struct lease_names *names, uint64_t hash)
{
    const struct lease_memory *memory = &client->memory;
    int64_t now_ms = world_now_ms(client->front.behind);
    const struct operation *operation;
    uint64_t all = 0;

    hash = hash_mix(hash, names->lease(names->arg, memory->lease));
    hash = hash_mix(hash, (uint64_t)memory->known << 1 | memory->gone);
    hash = hash_mix(hash, names->revision(names->arg, memory->member_revision));
    hash = hash_mix(hash, names->revision(names->arg, memory->seen_revision));
    for (int i = 0; i < client->site.n_nodes; i++) {
        hash = hash_mix(hash, names->lease(names->arg, memory->seen_lease[i]));
    }
    DL_FOREACH(client->operations, operation)
    {
        const struct lease_op *op = &operation->op.lease;
        uint64_t stage = operation->of_pool
                             ? (uint64_t)operation->op.pool.op << 32 | operation->op.pool.stage
                             : (uint64_t)op->op << 24 | op->stage << 16 | op->agreement.state << 8 |
                                   (unsigned)op->tries << 1 | op->rebind;

        all += hash_mix(hash_mix(1, stage), (uint64_t)(operation->until_ms - now_ms));
    }
    return hash_mix(hash, all);
}

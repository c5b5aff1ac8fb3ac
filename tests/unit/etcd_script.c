#include "etcd_script.h"

#include <stdio.h>
#include <stdlib.h>

#define PREFIX "/baton"

static int64_t script_now(struct world *world)
{
    (void)world;
    return 1000;
}

static uint64_t script_random(struct world *world)
{
    return ((struct etcd_script *)world)->random;
}

static uint64_t script_start(
    struct world *world, const struct world_request *request, world_done_fn *done, void *arg)
{
    struct etcd_script *script = (struct etcd_script *)world;

    script->done = done;
    script->arg = arg;
    if (request->kind == WORLD_STORE) {
        script->call = request->u.store.call;
        script->call->refs++;
        free(etcd_ask(PREFIX, script->call, &script->path));
    }
    return 1;
}

static void script_cancel(struct world *world, uint64_t request)
{
    struct etcd_script *script = (struct etcd_script *)world;

    (void)request;
    kv_call_drop(script->call);
    script->call = NULL;
}

void etcd_script_open(struct etcd_script *script, const char *self, uint64_t random)
{
    static const struct world_ops ops = {
        .now_ms = script_now,
        .random = script_random,
        .start = script_start,
        .cancel = script_cancel};
    static const struct site site = {
        .group = "mail",
        .n_nodes = 2,
        .node = {
            {.name = "server01", .address = "10.9.0.1"},
            {.name = "server02", .address = "10.9.0.2"}}};
    struct lease_times times = lease_times_default();

    *script = (struct etcd_script){.world.ops = &ops, .random = random};
    script->client = lease_client_new(&script->world, self, 0);
    lease_client_describe(script->client, &site, &times, "");
}

void etcd_script_close(struct etcd_script *script)
{
    lease_client_free(script->client);
}

static void script_ended(void *arg, uint64_t request, const struct world_result *result)
{
    struct etcd_script *script = arg;

    (void)request;
    script->outcome = result->outcome;
    script->refused = result->refused;
    script->value = result->value;
    snprintf(script->detail, sizeof script->detail, "%s", result->detail);
    snprintf(script->out, sizeof script->out, "%s", result->out);
    if (result->snapshot != NULL && script->on_snapshot != NULL) {
        script->on_snapshot(result->snapshot);
    }
}

void etcd_script_ask(struct etcd_script *script, const struct world_request *request)
{
    world_start(lease_client_world(script->client), request, script_ended, script);
    if (script->call == NULL) { /* it has nothing to ask, and sleeps for no time */
        script->done(script->arg, 1, &(struct world_result){.detail = "", .out = ""});
    }
}

void etcd_script_answer(struct etcd_script *script, enum etcd_meaning meaning, const char *body)
{
    struct kv_call *call = script->call;
    struct kv_answer answer = {0};
    char why[ETCD_DETAIL_MAX] = "";
    struct world_result result = {.outcome = WORLD_OK, .detail = why, .out = "", .answer = &answer};

    if (meaning == ETCD_REFUSED) {
        result.outcome = WORLD_FAIL;
        result.detail = body;
    } else if (
        call->kind != KV_WATCH &&
        !etcd_hear(PREFIX, call, meaning, body, &answer, why, sizeof why)) {
        result.outcome = WORLD_UNKNOWN;
    }
    script->call = NULL;
    script->done(script->arg, 1, &result);
    kv_answer_fini(&answer);
    kv_call_drop(call);
}

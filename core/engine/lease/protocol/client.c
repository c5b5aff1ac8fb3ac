/* Carries each dialogue on, call by call, within the time of its request. */
#include "engine/lease/protocol/client.h"

#include "base/memory.h"
#include "base/text.h"
#include "engine/world_proxy.h"
#include "internal.h"

#include <stdio.h>
#include <string.h>
#include <utlist.h>

#define OURS    (UINT64_C(1) << 63) /* in the number of a request that is carried out here */
#define LOOK_MS 1000 /* a watch reads by itself so often: a stream may be dead and not say so */

struct dialogue {
    struct lease_client *client;
    uint64_t number;
    world_done_fn *done;
    void *arg;
    int64_t timeout_ms, until_ms;
    uint64_t call;    /* the request behind that is under way */
    int64_t asked_ms; /* since then */
    bool waits;       /* that is a watch */
    bool of_pool;
    union {
        struct lease_op lease;
        struct pool_op pool;
    } op;
    struct dialogue *prev, *next;
};

struct lease_client {
    struct world_proxy front; /* first */
    struct lease_site site;
    struct lease_memory memory;
    uint64_t made; /* dialogues */
    struct dialogue *dialogues;
};

static struct lease_end *end_of(struct dialogue *dialogue)
{
    return dialogue->of_pool ? &dialogue->op.pool.end : &dialogue->op.lease.end;
}

static void dialogue_free(struct dialogue *dialogue)
{
    if (dialogue->of_pool) {
        pool_op_fini(&dialogue->op.pool);
    } else {
        lease_op_fini(&dialogue->op.lease);
    }
    memory_free(dialogue);
}

/* `last`: what the last call came to. Whoever is told may free the client. */
static void dialogue_ends(struct dialogue *dialogue, const struct world_result *last, int code)
{
    const struct lease_end *end = end_of(dialogue);
    const struct lease_op *op = &dialogue->op.lease;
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
    if (dialogue->of_pool) {
        result.out = dialogue->op.pool.out != NULL ? dialogue->op.pool.out : "";
    } else if (op->op == WORLD_LEASE_WATCH && end->outcome == WORLD_OK) {
        result.snapshot = &op->view.snapshot;
        result.code = 0;
    } else if (op->agreement.state == LEASE_DIFFERENT) {
        result.difference = op->agreement.difference;
    }
    result.out_len = strlen(result.out);
    DL_DELETE(dialogue->client->dialogues, dialogue);
    dialogue->done(dialogue->arg, dialogue->number, &result);
    dialogue_free(dialogue);
}

static void on_store_answer(void *arg, uint64_t request, const struct world_result *result);

static void dialogue_calls(struct dialogue *dialogue, enum lease_next next, int64_t now_ms)
{
    struct world_request request = {.kind = WORLD_STORE, .timeout_ms = dialogue->until_ms - now_ms};

    dialogue->waits = next == LEASE_WAIT;
    dialogue->asked_ms = now_ms;
    if (dialogue->waits && request.timeout_ms > LOOK_MS) {
        request.timeout_ms = LOOK_MS;
    }
    request.u.store.whole_ms = dialogue->timeout_ms;
    request.u.store.call = dialogue->of_pool ? pool_op_ask(&dialogue->op.pool)
                           : dialogue->waits ? transaction_watch(&dialogue->op.lease)
                                             : lease_op_ask(&dialogue->op.lease);
    dialogue->call =
        world_start(dialogue->client->front.behind, &request, on_store_answer, dialogue);
    kv_call_drop(request.u.store.call);
}

/* Its time is up, or the store can't be asked at all. */
static void dialogue_gives_up(
    struct dialogue *dialogue, const struct world_result *last, bool heard)
{
    *end_of(dialogue) = (struct lease_end){.outcome = WORLD_UNKNOWN};
    if (last->outcome != WORLD_UNKNOWN || dialogue->waits) {
        lease_end(
            end_of(dialogue), WORLD_UNKNOWN, "%s within %.6g s",
            dialogue->waits ? "nothing new" : "not done", (double)dialogue->timeout_ms / 1000);
    }
    if (!dialogue->of_pool) {
        lease_op_late(&dialogue->op.lease);
    }
    dialogue_ends(dialogue, last, heard ? 0 : -1);
}

static void on_store_answer(void *arg, uint64_t request, const struct world_result *result)
{
    struct dialogue *dialogue = arg;
    int64_t now_ms = world_now_ms(dialogue->client->front.behind);
    bool late = now_ms >= dialogue->until_ms;
    enum lease_next next;

    (void)request;
    if (dialogue->waits && (result->outcome == WORLD_OK || now_ms > dialogue->asked_ms)) {
        next = lease_op_waited(&dialogue->op.lease, result->outcome == WORLD_OK);
    } else if (result->outcome == WORLD_UNKNOWN) {
        dialogue_gives_up(
            dialogue, result,
            late && now_ms - dialogue->asked_ms < LOOK_MS && dialogue->timeout_ms > LOOK_MS);
        return;
    } else if (result->outcome == WORLD_FAIL) {
        end_of(dialogue)->refused = true;
        next =
            lease_end(end_of(dialogue), WORLD_FAIL, "the store refuses it: %.400s", result->detail);
    } else {
        next = dialogue->of_pool ? pool_op_hear(&dialogue->op.pool, result->answer)
                                 : lease_op_hear(&dialogue->op.lease, result->answer);
    }
    if (next == LEASE_END) {
        dialogue_ends(dialogue, result, -1);
    } else if (late) {
        dialogue_gives_up(dialogue, result, true);
    } else {
        dialogue_calls(dialogue, next, now_ms);
    }
}

static void on_ended_at_once(void *arg, uint64_t request, const struct world_result *result)
{
    (void)request;
    dialogue_ends(arg, result, -1);
}

/* ---- The world in front ---------------------------------------------------------------------- */

static uint64_t client_start(
    struct world *world, const struct world_request *request, world_done_fn *done, void *arg)
{
    struct lease_client *client = (struct lease_client *)world;
    struct world *behind = client->front.behind;
    struct dialogue *dialogue;
    enum lease_next next;
    int64_t now_ms;

    if (request->kind != WORLD_LEASE && request->kind != WORLD_POOL) {
        return world_start(behind, request, done, arg);
    }
    now_ms = world_now_ms(behind);
    dialogue = memory_zeroed(1, sizeof *dialogue);
    dialogue->client = client;
    dialogue->number = OURS | ++client->made;
    dialogue->done = done;
    dialogue->arg = arg;
    dialogue->timeout_ms = request->timeout_ms;
    dialogue->until_ms = now_ms + request->timeout_ms;
    dialogue->of_pool = request->kind == WORLD_POOL;
    DL_APPEND(client->dialogues, dialogue);
    next =
        dialogue->of_pool
            ? pool_op_begin(&dialogue->op.pool, &client->site, &client->memory, request, behind)
            : lease_op_begin(&dialogue->op.lease, &client->site, &client->memory, request, behind);
    if (next == LEASE_END) { /* nobody is told from within a start */
        dialogue->call = world_start(
            behind, &(struct world_request){.kind = WORLD_SLEEP}, on_ended_at_once, dialogue);
    } else {
        dialogue_calls(dialogue, next, now_ms);
    }
    return dialogue->number;
}

static void client_cancel(struct world *world, uint64_t request)
{
    struct lease_client *client = (struct lease_client *)world;
    struct dialogue *dialogue;

    if ((request & OURS) == 0) {
        world_cancel(client->front.behind, request);
        return;
    }
    DL_SEARCH_SCALAR(client->dialogues, dialogue, number, request);
    if (dialogue != NULL) {
        world_cancel(client->front.behind, dialogue->call);
        DL_DELETE(client->dialogues, dialogue);
        dialogue_free(dialogue);
    }
}

struct lease_client *lease_client_new(struct world *behind, const char *self, uint32_t machine)
{
    struct lease_client *client = memory_zeroed(1, sizeof *client);

    world_proxy_init(&client->front, behind);
    client->front.ops.start = client_start;
    client->front.ops.cancel = client_cancel;
    text_copy(client->site.self, sizeof client->site.self, self);
    client->site.machine = machine;
    return client;
}

void lease_client_free(struct lease_client *client)
{
    if (client == NULL) {
        return;
    }
    while (client->dialogues != NULL) {
        client_cancel(&client->front.world, client->dialogues->number);
    }
    agreement_forget(&client->site);
    memory_free(client);
}

struct world *lease_client_world(struct lease_client *client)
{
    return &client->front.world;
}

void lease_client_describe(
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
    agreement_describe(ours, site, times, service);
}

/* ---- For the explorer ------------------------------------------------------------------------ */

/* What an operation is about stands in its call or in the controller; here is how far it is. */
uint64_t lease_client_digest(
    const struct lease_client *client, const struct lease_names *names, uint64_t hash)
{
    const struct lease_memory *memory = &client->memory;
    int64_t now_ms = world_now_ms(client->front.behind);
    const struct dialogue *dialogue;
    uint64_t all = 0;

    hash = hash_mix(hash, names->lease(names->arg, memory->lease));
    hash = hash_mix(hash, (uint64_t)memory->known << 1 | memory->gone);
    hash = hash_mix(hash, names->revision(names->arg, memory->member_revision));
    hash = hash_mix(hash, names->revision(names->arg, memory->seen_revision));
    for (int i = 0; i < client->site.n_nodes; i++) {
        hash = hash_mix(hash, names->lease(names->arg, memory->seen_lease[i]));
    }
    DL_FOREACH(client->dialogues, dialogue)
    {
        const struct lease_op *op = &dialogue->op.lease;
        uint64_t stage = dialogue->of_pool
                             ? (uint64_t)dialogue->op.pool.op << 32 | dialogue->op.pool.stage
                             : (uint64_t)op->op << 24 | op->stage << 16 | op->agreement.state << 8 |
                                   (unsigned)op->tries << 1 | op->rebind;

        all += hash_mix(hash_mix(1, stage), (uint64_t)(dialogue->until_ms - now_ms));
    }
    return hash_mix(hash, all);
}

#include "engine/shadow/shadow.h"

#include "base/memory.h"
#include "engine/world_proxy.h"

#include <stdio.h>
#include <string.h>
#include <utlist.h>

/* A request that was not made. Its number is that of the pause behind, after which it is
 * answered: `done` is never called from within `start`. */
struct unmade {
    struct shadow *shadow;
    uint64_t id;
    world_done_fn *done;
    void *arg;
    bool housekeeping; /* it just fails, so that the status check that has sent it goes on */
    char text[SHADOW_TEXT_MAX];
    struct unmade *prev, *next;
};

struct shadow {
    struct world_proxy front; /* first: a struct world * is a struct shadow * */
    struct unmade *unmade;
};

static struct shadow *shadow_of(struct world *world)
{
    return (struct shadow *)world;
}

/* ---- What is stopped, and its words ------------------------------------------------------ */

bool shadow_stops(const struct world_request *request)
{
    switch (request->kind) {
    case WORLD_SLEEP:
    case WORLD_TCP:
    case WORLD_PING:
    case WORLD_SSH:
    case WORLD_MAIL:
    case WORLD_PROCESS:
        return false;
    case WORLD_HTTP: {
        const char *method = request->u.http.method == NULL ? "GET" : request->u.http.method;
        bool sends = strcmp(method, "GET") != 0 && strcmp(method, "HEAD") != 0;

        return request->u.http.effect != NULL ||
               ((request->acts || sends) && request->u.http.asks == NULL);
    }
    case WORLD_EXEC:
        return request->u.exec.effect != NULL || (request->acts && request->u.exec.asks == NULL);
    case WORLD_ADDRESS:
        return request->u.address.op != WORLD_ADDRESS_PRESENT &&
               request->u.address.op != WORLD_ADDRESS_UNIQUE;
    case WORLD_STORE:
        return kv_writes(request->u.store.call);
    case WORLD_LEASE:
    case WORLD_PEER:
    case WORLD_POOL:
        return true;
    case WORLD_GUARD:
        return request->u.guard.op != WORLD_GUARD_ASK;
    case WORLD_FENCING_TOKEN:
        return request->u.fencing_token.op != WORLD_FENCING_TOKEN_READ;
    case WORLD_HOOK:
        break;
    }
    return true;
}

static size_t shadow_world_append(char *text, size_t size, size_t used, const char *word)
{
    int n = used < size ? snprintf(text + used, size - used, "%s", word) : 0;

    return used + (n > 0 ? (size_t)n : 0);
}

/* Scripts of several lines are one line here. */
static void say_command(const struct world_request *request, char *text, size_t size)
{
    const char *const *argv = request->u.exec.argv;
    size_t used = shadow_world_append(text, size, 0, "would run on ");
    char *c;

    used = shadow_world_append(
        text, size, used, world_node(request) == NULL ? "the controller" : world_node(request));
    if (request->u.exec.effect != NULL) {
        used = shadow_world_append(text, size, used, " (");
        used = shadow_world_append(text, size, used, request->u.exec.effect);
        used = shadow_world_append(text, size, used, ")");
    }
    used = shadow_world_append(text, size, used, ":");
    for (; *argv != NULL && used < size; argv++) {
        bool quote = **argv == '\0' || strpbrk(*argv, " \t\n\"'$;&|<>()") != NULL;

        used = shadow_world_append(text, size, used, quote ? " '" : " ");
        used = shadow_world_append(text, size, used, *argv);
        used = shadow_world_append(text, size, used, quote ? "'" : "");
    }
    while ((c = strpbrk(text, "\n\t")) != NULL) {
        *c = ' ';
    }
}

static void say_peer(const struct world_request *request, char *text, size_t size)
{
    switch (request->u.peer.op) {
    case WORLD_PEER_ASK:
        snprintf(
            text, size, "would ask the Baton of %s to leave %s the baton for %g s",
            request->u.peer.node, request->u.peer.owner, (double)request->u.peer.consent_ms / 1000);
        break;
    case WORLD_PEER_LISTEN:
        snprintf(text, size, "would listen to the other Batons");
        break;
    case WORLD_PEER_ANSWER:
        snprintf(text, size, "would say %s to another Baton", request->u.peer.yes ? "yes" : "no");
        break;
    }
}

static void say_guard(const struct world_request *request, char *text, size_t size)
{
    static const char *const ops[] = {
        [WORLD_GUARD_ARM] = "arm",
        [WORLD_GUARD_DISARM] = "disarm",
        [WORLD_GUARD_ASK] = "ask",
    };

    snprintf(text, size, "would %s the guardian", ops[request->u.guard.op]);
}

void shadow_say(const struct world_request *request, char *text, size_t size)
{
    static const char *const ops[] = {
        [WORLD_ADDRESS_ADD] = "add",
        [WORLD_ADDRESS_DELETE] = "remove",
        [WORLD_ADDRESS_PRESENT] = "look for",
        [WORLD_ADDRESS_ANNOUNCE] = "announce",
        [WORLD_ADDRESS_UNIQUE] = "look for another machine with",
    };

    switch (request->kind) {
    case WORLD_EXEC:
        say_command(request, text, size);
        break;
    case WORLD_HTTP:
        snprintf(
            text, size, "would send %s %s",
            request->u.http.method == NULL ? "GET" : request->u.http.method, request->u.http.url);
        break;
    case WORLD_ADDRESS:
        snprintf(
            text, size, "would %s %s on %s of %s", ops[request->u.address.op],
            request->u.address.address, request->u.address.interface, request->u.address.node);
        break;
    case WORLD_HOOK:
        snprintf(text, size, "would run the %s hooks", request->u.hook.event);
        break;
    case WORLD_STORE:
        snprintf(text, size, "would write to the lease store");
        break;
    case WORLD_PEER:
        say_peer(request, text, size);
        break;
    case WORLD_GUARD:
        say_guard(request, text, size);
        break;
    case WORLD_FENCING_TOKEN:
        snprintf(
            text, size, "would give %s the fencing token of epoch %lld",
            request->u.fencing_token.node, (long long)request->u.fencing_token.epoch);
        break;
    default:
        snprintf(text, size, "would do something that a shadow can't describe");
    }
}

/* ---- Requests ------------------------------------------------------------------------------ */

static void shadow_world_answer(void *arg, uint64_t request, const struct world_result *result)
{
    struct unmade *unmade = arg;
    struct unmade ended = *unmade;
    struct world_result shadowed = {
        .outcome = ended.housekeeping ? WORLD_FAIL : WORLD_UNKNOWN,
        .code = -1,
        .out = "",
        .err = "",
        .shadowed = !ended.housekeeping};

    (void)result;
    DL_DELETE(unmade->shadow->unmade, unmade);
    memory_free(unmade);
    shadowed.detail = ended.text;
    ended.done(ended.arg, request, &shadowed);
}

/* Only written down. */
static void write_down(struct shadow *shadow, const struct world_request *request, const char *text)
{
    struct world_log line = {
        .level = request->kind == WORLD_HOOK ? WORLD_DEBUG : WORLD_INFO,
        .group = request->group,
        .event = "shadow",
        .text = text,
    };

    if (request->kind == WORLD_EXEC) {
        line.node = request->u.exec.node;
    } else if (request->kind == WORLD_ADDRESS) {
        line.node = request->u.address.node;
    }
    shadow->front.behind->ops->log(shadow->front.behind, &line);
}

static uint64_t shadow_world_start(
    struct world *world, const struct world_request *request, world_done_fn *done, void *arg)
{
    struct shadow *shadow = shadow_of(world);
    struct world_request pause = {.kind = WORLD_SLEEP, .timeout_ms = 1, .group = request->group};
    struct unmade *unmade;

    if (!shadow_stops(request)) {
        return world_start(shadow->front.behind, request, done, arg);
    }
    unmade = memory_zeroed(1, sizeof *unmade);
    unmade->shadow = shadow;
    unmade->done = done;
    unmade->arg = arg;
    unmade->housekeeping = request->kind == WORLD_EXEC && request->u.exec.housekeeping;
    shadow_say(request, unmade->text, sizeof unmade->text);
    write_down(shadow, request, unmade->text);
    DL_APPEND(shadow->unmade, unmade);
    unmade->id = world_start(shadow->front.behind, &pause, shadow_world_answer, unmade);
    return unmade->id;
}

static void shadow_world_cancel(struct world *world, uint64_t request)
{
    struct shadow *shadow = shadow_of(world);
    struct unmade *unmade;

    world_cancel(shadow->front.behind, request);
    DL_SEARCH_SCALAR(shadow->unmade, unmade, id, request);
    if (unmade != NULL) {
        DL_DELETE(shadow->unmade, unmade);
        memory_free(unmade);
    }
}

/* ---- Birth and death ------------------------------------------------------------------------- */

struct world *shadow_new(struct world *behind)
{
    struct shadow *shadow = memory_zeroed(1, sizeof *shadow);

    world_proxy_init(&shadow->front, behind);
    shadow->front.ops.start = shadow_world_start;
    shadow->front.ops.cancel = shadow_world_cancel;
    return &shadow->front.world;
}

void shadow_free(struct world *world)
{
    struct shadow *shadow = world != NULL ? shadow_of(world) : NULL;

    if (shadow == NULL) {
        return;
    }
    while (shadow->unmade != NULL) {
        struct unmade *unmade = shadow->unmade;

        DL_DELETE(shadow->unmade, unmade);
        world_cancel(shadow->front.behind, unmade->id);
        memory_free(unmade);
    }
    memory_free(shadow);
}

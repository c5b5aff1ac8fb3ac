/* The table of requests: see request.h. */
#include "live/internal.h"

#include <assert.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LIVE_REQUESTS_MAX 65536 /* at once; more are answered "too many" */
#define LIVE_LATE_MS      500   /* after its deadline an observation still counts */

/* The answer of a request that ended before `start` returned, with its texts behind it. */
struct live_answer {
    struct world_result result;
    char text[];
};

/* `node`: NULL, or where the request is carried out. This process sets the addresses of the local
 * node itself, because its children do not get the capability for that. */
static const struct live_kind *kind_of(
    const struct config_node *node, const struct world_request *wanted)
{
    enum world_kind kind = wanted->kind;
    static const struct live_kind *const kinds[] = {
        [WORLD_SLEEP] = &live_kind_sleep,     [WORLD_TCP] = &live_kind_probe,
        [WORLD_PING] = &live_kind_ping,       [WORLD_MAIL] = &live_kind_probe,
        [WORLD_HTTP] = &live_kind_http,       [WORLD_EXEC] = &live_kind_exec,
        [WORLD_ADDRESS] = &live_kind_address, [WORLD_HOOK] = &live_kind_hook,
        [WORLD_STORE] = &live_kind_store,     [WORLD_PEER] = &live_kind_peer,
        [WORLD_GUARD] = &live_kind_guard,     [WORLD_FENCING_TOKEN] = &live_kind_node,
        [WORLD_PROCESS] = &live_kind_process, [WORLD_SSH] = &live_kind_ssh,
    };

    assert((unsigned)kind < sizeof kinds / sizeof kinds[0]);
    if (node != NULL && (kind != WORLD_ADDRESS || node->transport != CONFIG_LOCAL)) {
        return &live_kind_node;
    }
    if (kind == WORLD_ADDRESS && wanted->u.address.op == WORLD_ADDRESS_UNIQUE) {
        return &live_kind_address_conflict;
    }
    return kinds[kind];
}

/* Off the table, so that nobody finds it any more. */
static void request_unlist(struct live_request *request)
{
    event_del(request->deadline);
    HASH_DEL(request->live->requests, request);
}

static size_t size_of(const struct live_kind *kind)
{
    size_t align = _Alignof(max_align_t);

    return (kind->size + align - 1) / align * align;
}

static void request_free(struct live_request *request)
{
    request->kind->stop(request);
    free(request->answer);
    free(request);
}

/* It ended long after its deadline: this process stood still meanwhile (suspended, stopped, or
 * without processor time), and neither an answer nor silence says anything of now. */
static bool is_old(const struct live_request *request, char *why, size_t size)
{
    int64_t age_ms = (live_now_us() - request->began_us) / 1000;

    if (!request->observes || age_ms <= request->timeout_ms + LIVE_LATE_MS) {
        return false;
    }
    snprintf(
        why, size, "asked %.1f s ago; this process was stalled since then", (double)age_ms / 1000);
    return true;
}

static void request_finish(struct live_request *request, const struct world_result *result)
{
    struct world_result full = *result;
    char why[100];

    if (is_old(request, why, sizeof why)) {
        full = (struct world_result){.outcome = WORLD_UNKNOWN, .code = -1, .detail = why};
    }
    if (full.latency_us == 0) {
        full.latency_us = live_now_us() - request->began_us;
    }
    full.detail = full.detail != NULL ? full.detail : "";
    full.out = full.out != NULL ? full.out : "";
    full.err = full.err != NULL ? full.err : "";
    request_unlist(request);
    request->done(request->arg, request->id, &full);
    request_free(request);
}

static char *text_keep(char *at, const char **text, size_t len)
{
    memcpy(at, *text != NULL ? *text : "", len);
    at[len] = 0;
    *text = at;
    return at + len + 1;
}

/* Keep a copy until the next turn of the loop. */
static void request_defer(struct live_request *request, const struct world_result *result)
{
    size_t detail_len = result->detail != NULL ? strlen(result->detail) : 0;
    size_t out_len = result->out != NULL ? result->out_len : 0;
    size_t err_len = result->err != NULL ? result->err_len : 0;
    struct live_answer *answer = malloc(sizeof *answer + detail_len + out_len + err_len + 3);
    char *at;

    answer->result = *result;
    at = text_keep(answer->text, &answer->result.detail, detail_len);
    at = text_keep(at, &answer->result.out, out_len);
    text_keep(at, &answer->result.err, err_len);
    if (answer->result.latency_us == 0) {
        answer->result.latency_us = live_now_us() - request->began_us;
    }
    request->answer = answer;
    /* Not event_active: a chain of such answers would never let the loop look at sockets. */
    event_add(request->deadline, &(struct timeval){0, 0});
}

void live_request_end(struct live_request *request, const struct world_result *result)
{
    assert(!request->ended);
    request->ended = true;
    if (request->starting) {
        request_defer(request, result);
    } else {
        request_finish(request, result);
    }
}

void live_request_say(
    struct live_request *request, enum world_outcome outcome, int code, const char *format, ...)
{
    char text[512];
    struct world_result result = {.outcome = outcome, .code = code, .detail = text};
    va_list args;

    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    live_request_end(request, &result);
}

static void on_deadline(evutil_socket_t fd, short what, void *arg)
{
    struct live_request *request = arg;
    char text[128] = "";
    struct world_result result = {
        .outcome = request->kind->on_deadline, .code = -1, .detail = text};
    int64_t left_us;

    (void)fd;
    (void)what;
    if (request->answer != NULL) {
        request_finish(request, &request->answer->result);
        return;
    }
    left_us = request->began_us + request->timeout_ms * 1000 - live_now_us();
    if (left_us <= 0 && request->patience_ms > request->timeout_ms &&
        request->kind->is_connected != NULL && request->kind->is_connected(request)) {
        left_us += (request->patience_ms - request->timeout_ms) * 1000;
        request->timeout_ms = request->patience_ms;
    }
    if (left_us > 0) { /* libevent's clock is coarse */
        event_add(request->deadline, &(struct timeval){left_us / 1000000, left_us % 1000000});
        return;
    }
    if (request->kind->at_deadline != NULL) {
        request->kind->at_deadline(request, &result);
    }
    if (result.detail == text) {
        snprintf(text, sizeof text, "timed out after %.6g s", (double)request->timeout_ms / 1000);
    }
    request->ended = true;
    request_finish(request, &result);
}

/* Kind's struct and its deadline's event in one piece of memory, which is all zero. */
static struct live_request *request_new(struct live *live, const struct live_kind *kind)
{
    void *memory = calloc(1, size_of(kind) + event_get_struct_event_size());
    struct live_request *request = memory;

    request->live = live;
    request->kind = kind;
    request->id = ++live->last_id;
    request->began_us = live_now_us();
    request->deadline = (struct event *)((char *)memory + size_of(kind));
    event_assign(request->deadline, live->base, -1, 0, on_deadline, request);
    HASH_ADD(hh, live->requests, id, sizeof request->id, request);
    return request;
}

/* Until a whole millisecond of the loop's clock: the timers of many groups then wake it at once,
 * and not one after the other. */
static struct timeval rounded_up(struct live *live, int64_t timeout_ms)
{
    struct timeval timeout = {timeout_ms / 1000, timeout_ms % 1000 * 1000}, now;

    if (timeout_ms > 0 && event_base_gettimeofday_cached(live->base, &now) == 0) {
        timeout.tv_usec += (1000 - now.tv_usec % 1000) % 1000;
    }
    return timeout;
}

/* False: `why` says why the request is not carried out. */
static bool check_request(
    const struct live *live, const struct world_request *wanted, const struct config_node *node,
    char *why, size_t size)
{
    const char *name = world_node(wanted);

    if (HASH_COUNT(live->requests) >= LIVE_REQUESTS_MAX) {
        snprintf(why, size, "%d requests are already running", LIVE_REQUESTS_MAX);
    } else if (name != NULL && node == NULL) {
        snprintf(why, size, "the configuration has no node %s in this group", name);
    } else if (node != NULL && node->transport == CONFIG_PEER) {
        snprintf(why, size, WORLD_OTHER_PEER ", and %s is another node", name);
    } else if (
        wanted->kind == WORLD_EXEC &&
        (wanted->u.exec.argv == NULL || wanted->u.exec.argv[0] == NULL)) {
        snprintf(why, size, "no program named");
    } else {
        return true;
    }
    return false;
}

uint64_t request_start(
    struct world *world, const struct world_request *wanted, world_done_fn *done, void *arg)
{
    struct live *live = live_of(world);
    const char *name = world_node(wanted);
    const struct config_node *node = name != NULL ? live_node(live, wanted->group, name) : NULL;
    char why[384] = "";
    bool valid = check_request(live, wanted, node, why, sizeof why);
    struct live_request *request =
        request_new(live, valid ? kind_of(node, wanted) : &live_kind_sleep);
    int64_t timeout_ms = wanted->timeout_ms > 0 ? wanted->timeout_ms : 0;
    struct timeval timeout = rounded_up(live, timeout_ms);

    request->done = done;
    request->arg = arg;
    request->timeout_ms = timeout_ms;
    request->patience_ms = wanted->patience_ms;
    request->observes = request->kind->observes && !wanted->acts;
    event_add(request->deadline, &timeout);
    request->starting = true;
    if (!valid || (!request->kind->start(request, wanted, why, sizeof why) && !request->ended)) {
        live_request_say(request, WORLD_UNKNOWN, -1, "%s", why);
    }
    request->starting = false;
    return request->id;
}

void request_cancel(struct world *world, uint64_t id)
{
    struct live *live = live_of(world);
    struct live_request *request = NULL;

    HASH_FIND(hh, live->requests, &id, sizeof id, request);
    if (request == NULL) {
        return;
    }
    assert(!request->starting);
    request->ended = true;
    request_unlist(request);
    request_free(request);
}

/* ---- Sleep --------------------------------------------------------------------------- */

static bool sleep_start(
    struct live_request *request, const struct world_request *wanted, char *why, size_t size)
{
    (void)request;
    (void)wanted;
    (void)why;
    (void)size;
    return true;
}

static void sleep_stop(struct live_request *request)
{
    (void)request;
}

static void sleep_over(struct live_request *request, struct world_result *result)
{
    (void)request;
    result->detail = "slept";
}

const struct live_kind live_kind_sleep = {
    .size = sizeof(struct live_request),
    .start = sleep_start,
    .stop = sleep_stop,
    .on_deadline = WORLD_OK,
    .at_deadline = sleep_over,
};

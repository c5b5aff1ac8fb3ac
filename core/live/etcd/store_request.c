/* One call to the lease store: etcd. */
#include "live/etcd/store.h"
#include "live/internal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

struct store_request {
    struct live_request head;
    struct kv_call *wanted;
    int64_t whole_ms;
    struct store_call *call;
    struct store_stream *stream; /* of a watch */
    char text[ETCD_DETAIL_MAX + 320];
};

static struct store_request *store_request_of(struct live_request *request)
{
    return (struct store_request *)request;
}

static const char *prefix_of(struct live *live)
{
    return config_etcd(live_config(live))->prefix;
}

static void on_etcd_answer(
    void *arg, enum etcd_meaning meaning, const char *text, const char *endpoint)
{
    struct store_request *asked = arg;
    struct kv_answer answer = {0};
    char from[300], detail[ETCD_DETAIL_MAX];
    struct world_result result = {.code = -1, .detail = detail, .out = from, .answer = &answer};

    result.out_len = (size_t)snprintf(from, sizeof from, "%s", endpoint);
    if (meaning == ETCD_REFUSED) {
        result.outcome = WORLD_FAIL;
        snprintf(detail, sizeof detail, "%s", text);
    } else if (etcd_hear(
                   prefix_of(asked->head.live), asked->wanted, meaning, text, &answer, detail,
                   sizeof detail)) {
        result.outcome = WORLD_OK;
        result.detail = "answered";
    }
    live_request_end(&asked->head, &result);
    kv_answer_fini(&answer);
}

static void on_etcd_news(void *arg, bool over, const char *text)
{
    struct store_request *asked = arg;

    (void)text;
    store_stream_stop(asked->stream);
    asked->stream = NULL;
    if (!over) { /* else the read after the deadline finds another server */
        live_request_say(&asked->head, WORLD_OK, -1, "news");
    }
}

static bool store_request_start(
    struct live_request *request, const struct world_request *wanted, char *why, size_t why_size)
{
    struct store_request *asked = store_request_of(request);
    struct live *live = request->live;
    const char *path;
    char *body;

    if (live->store == NULL && (live->store = store_new(live, why, why_size)) == NULL) {
        return false;
    }
    asked->wanted = wanted->u.store.call;
    asked->wanted->refs++;
    asked->whole_ms = wanted->u.store.whole_ms;
    body = etcd_ask(prefix_of(live), asked->wanted, &path);
    if (asked->wanted->kind == KV_WATCH) {
        asked->stream = store_stream_start(live->store, body, on_etcd_news, asked);
        return true;
    }
    asked->call = store_call_start(live->store, path, body, on_etcd_answer, asked);
    if (asked->wanted->takes_no) {
        store_call_take_no(asked->call);
    }
    return true;
}

static void store_request_at_deadline(struct live_request *request, struct world_result *result)
{
    struct store_request *asked = store_request_of(request);

    store_say_silence(asked->call, asked->whole_ms, asked->text, sizeof asked->text);
    result->detail = asked->text;
}

static void store_request_stop(struct live_request *request)
{
    struct store_request *asked = store_request_of(request);

    store_call_stop(asked->call);
    store_stream_stop(asked->stream);
    kv_call_drop(asked->wanted);
}

const struct live_kind live_kind_store = {
    .size = sizeof(struct store_request),
    .start = store_request_start,
    .stop = store_request_stop,
    .on_deadline = WORLD_UNKNOWN,
    .at_deadline = store_request_at_deadline,
};

/* Containers share the kernel's boot id, but each has a network of its own. */
uint32_t live_machine(void)
{
    FILE *file = fopen("/proc/sys/kernel/random/boot_id", "re");
    struct stat network;
    char id[9] = "";
    bool known = file != NULL && fgets(id, sizeof id, file) != NULL &&
                 stat("/proc/self/ns/net", &network) == 0;

    if (file != NULL) {
        fclose(file);
    }
    return known ? (uint32_t)(strtoul(id, NULL, 16) + network.st_ino) : 0;
}

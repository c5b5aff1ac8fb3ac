/* Wraps the I/O interface to track the progress of file copies. Parses the output of exec requests
 * whose `progress` is set, and forwards all other requests unchanged. */
#include "engine/world_proxy.h"
#include "setup.h"

#include <stdlib.h>
#include <string.h>
#include <utlist.h>

struct watched { /* a running file copy whose progress is tracked */
    struct watch *watch;
    uint64_t id;
    char *node;
    struct progress progress;
    world_done_fn *done;
    void *arg;
    struct watched *prev, *next;
};

struct watch {
    struct world_proxy front; /* first member, so that a `struct world *` can be cast */
    watch_fn *on_progress;
    void *arg;
    struct watched *list;
};

static void free_copy(struct watched *watched)
{
    DL_DELETE(watched->watch->list, watched);
    free(watched->node);
    free(watched);
}

static void on_copy_output(void *arg, const char *out, size_t len)
{
    struct watched *watched = arg;
    struct watch *watch = watched->watch;

    progress_feed(&watched->progress, out, len, setup_now_ms());
    watch->on_progress(watch->arg, watched->node, &watched->progress);
}

static void on_copy_done(void *arg, uint64_t request, const struct world_result *result)
{
    struct watched *watched = arg, ended = *watched;

    ended.watch->on_progress(ended.watch->arg, watched->node, NULL);
    free_copy(watched);
    ended.done(ended.arg, request, result);
}

static uint64_t start_request(
    struct world *world, const struct world_request *request, world_done_fn *done, void *arg)
{
    struct watch *watch = (struct watch *)world;
    struct world_request copy = *request;
    struct watched *watched;

    if (request->kind != WORLD_EXEC || request->u.exec.progress == NULL ||
        request->u.exec.on_output != NULL) {
        return world_start(watch->front.behind, request, done, arg);
    }
    watched = calloc(1, sizeof *watched);
    watched->node = strdup(request->u.exec.node != NULL ? request->u.exec.node : "");
    watched->watch = watch;
    watched->done = done;
    watched->arg = arg;
    progress_init(&watched->progress, request->u.exec.progress, setup_now_ms());
    DL_APPEND(watch->list, watched);
    copy.u.exec.on_output = on_copy_output;
    copy.u.exec.output_arg = watched;
    watched->id = world_start(watch->front.behind, &copy, on_copy_done, watched);
    watch->on_progress(watch->arg, watched->node, &watched->progress);
    return watched->id;
}

static void cancel_request(struct world *world, uint64_t request)
{
    struct watch *watch = (struct watch *)world;
    struct watched *watched;

    world_cancel(watch->front.behind, request);
    DL_SEARCH_SCALAR(watch->list, watched, id, request);
    if (watched != NULL) {
        watch->on_progress(watch->arg, watched->node, NULL);
        free_copy(watched);
    }
}

struct world *setup_world_new(struct world *behind, watch_fn *on_progress, void *arg)
{
    struct watch *watch = calloc(1, sizeof *watch);

    world_proxy_init(&watch->front, behind);
    watch->front.ops.start = start_request;
    watch->front.ops.cancel = cancel_request;
    watch->on_progress = on_progress;
    watch->arg = arg;
    return &watch->front.world;
}

void setup_world_free(struct world *world)
{
    struct watch *watch = (struct watch *)world;

    if (watch == NULL) {
        return;
    }
    while (watch->list != NULL) {
        struct watched *watched = watch->list;

        world_cancel(watch->front.behind, watched->id);
        free_copy(watched);
    }
    free(watch);
}

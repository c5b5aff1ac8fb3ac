/* The live world, where copies are listened to: exec requests that say by `progress` how their
 * output tells how far they are get an ear. All else goes through as it is. */
#include "engine/world_proxy.h"
#include "setup.h"

#include <stdlib.h>
#include <string.h>
#include <utlist.h>

struct watched { /* one copy */
    struct watch *watch;
    uint64_t id;
    char *node;
    struct progress progress;
    world_done_fn *done;
    void *arg;
    struct watched *prev, *next;
};

struct watch {
    struct world_proxy front; /* first: a struct world * is a struct watch * */
    watch_fn *on_progress;
    void *arg;
    struct watched *list;
};

static struct watch *watch_of(struct world *world)
{
    return (struct watch *)world;
}

static void watched_free(struct watched *watched)
{
    DL_DELETE(watched->watch->list, watched);
    free(watched->node);
    free(watched);
}

static void on_heard(void *arg, const char *out, size_t len)
{
    struct watched *watched = arg;
    struct watch *watch = watched->watch;

    progress_feed(&watched->progress, out, len, setup_output_now_ms());
    watch->on_progress(watch->arg, watched->node, &watched->progress);
}

static void on_setup_world_done(void *arg, uint64_t request, const struct world_result *result)
{
    struct watched *watched = arg, ended = *watched;

    ended.watch->on_progress(ended.watch->arg, watched->node, NULL);
    watched_free(watched);
    ended.done(ended.arg, request, result);
}

static uint64_t setup_world_start(
    struct world *world, const struct world_request *request, world_done_fn *done, void *arg)
{
    struct watch *watch = watch_of(world);
    struct world_request copy = *request;
    struct watched *watched;

    if (request->kind != WORLD_EXEC || request->u.exec.progress == NULL ||
        request->u.exec.heard != NULL) {
        return world_start(watch->front.behind, request, done, arg);
    }
    watched = calloc(1, sizeof *watched);
    watched->node = strdup(request->u.exec.node != NULL ? request->u.exec.node : "");
    watched->watch = watch;
    watched->done = done;
    watched->arg = arg;
    progress_init(&watched->progress, request->u.exec.progress, setup_output_now_ms());
    DL_APPEND(watch->list, watched);
    copy.u.exec.heard = on_heard;
    copy.u.exec.heard_arg = watched;
    watched->id = world_start(watch->front.behind, &copy, on_setup_world_done, watched);
    watch->on_progress(watch->arg, watched->node, &watched->progress);
    return watched->id;
}

static void setup_world_cancel(struct world *world, uint64_t request)
{
    struct watch *watch = watch_of(world);
    struct watched *watched;

    world_cancel(watch->front.behind, request);
    DL_SEARCH_SCALAR(watch->list, watched, id, request);
    if (watched != NULL) {
        watch->on_progress(watch->arg, watched->node, NULL);
        watched_free(watched);
    }
}

/* ---- Birth and death --------------------------------------------------------------------- */

struct world *watch_new(struct world *behind, watch_fn *on_progress, void *arg)
{
    struct watch *watch = calloc(1, sizeof *watch);

    world_proxy_init(&watch->front, behind);
    watch->front.ops.start = setup_world_start;
    watch->front.ops.cancel = setup_world_cancel;
    watch->on_progress = on_progress;
    watch->arg = arg;
    return &watch->front.world;
}

void watch_free(struct world *world)
{
    struct watch *watch = world != NULL ? watch_of(world) : NULL;

    if (watch == NULL) {
        return;
    }
    while (watch->list != NULL) {
        struct watched *watched = watch->list;

        world_cancel(watch->front.behind, watched->id);
        watched_free(watched);
    }
    free(watch);
}

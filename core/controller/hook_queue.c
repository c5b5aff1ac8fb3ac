/* Hooks of notices: one after another, in the order in which things happened. What they
 * say is logged and changes nothing; only `before-move` is asked (act.c). */
#include "base/memory.h"
#include "internal.h"

#include <stdio.h>
#include <string.h>

static void run_next_hooks(struct controller *c);

static void on_hooks_done(void *arg, uint64_t request, const struct world_result *result)
{
    struct controller *c = arg;
    struct hook_queue *queue = &c->hook_queue;
    const struct hook_call *call = queue->call;

    (void)request;
    if (result->outcome != WORLD_OK) {
        controller_log(
            c, WORLD_WARNING, call->node, "hook", "%s hooks: %s", group_notice_name(call->notice),
            result->detail);
    }
    queue->count--;
    memmove(queue->call, queue->call + 1, (size_t)queue->count * sizeof queue->call[0]);
    queue->request = 0;
    run_next_hooks(c);
}

int hook_call_facts(
    struct controller *c, const struct hook_call *call, const char *event, struct world_pair *fact,
    char *epoch, size_t epoch_size)
{
    int n = 0;

    snprintf(epoch, epoch_size, "%lld", (long long)call->epoch);
    fact[n++] = (struct world_pair){"EVENT", event};
    fact[n++] = (struct world_pair){"GROUP", c->group->name};
    fact[n++] = (struct world_pair){
        "NODE", call->node == GROUP_NOBODY ? "" : group_node_name(c->group, call->node)};
    fact[n++] = (struct world_pair){
        "HOLDER", call->holder == GROUP_NOBODY ? "" : group_node_name(c->group, call->holder)};
    fact[n++] = (struct world_pair){"EPOCH", epoch};
    fact[n++] = (struct world_pair){
        "HOLD", call->hold == GROUP_HOLD_NONE ? "" : group_hold_name(call->hold)};
    fact[n++] = (struct world_pair){"FROM", call->moved ? fsm_state_name(call->from) : ""};
    fact[n++] = (struct world_pair){"TO", call->moved ? fsm_state_name(call->to) : ""};
    fact[n++] = (struct world_pair){"PLAN", call->plan};
    fact[n++] = (struct world_pair){"WHY", call->text};
    return n;
}

static void run_next_hooks(struct controller *c)
{
    struct hook_queue *queue = &c->hook_queue;
    struct world_request request = {.kind = WORLD_HOOK, .timeout_ms = CONTROLLER_HOOK_MS};
    struct world_pair fact[HOOK_CALL_FACTS];
    const struct hook_call *call = queue->call;
    char epoch[24];

    if (queue->count == 0 || queue->request != 0) {
        return;
    }
    request.group = c->group->name;
    request.u.hook.event = group_notice_name(call->notice);
    request.u.hook.wall_ms = call->wall_ms;
    request.u.hook.fact = fact;
    request.u.hook.n_facts =
        hook_call_facts(c, call, request.u.hook.event, fact, epoch, sizeof epoch);
    queue->request = world_start(c->world, &request, on_hooks_done, c);
}

static bool hook_queue_make_room(struct hook_queue *queue)
{
    int size = queue->size == 0 ? 4 : queue->size * 2;

    if (queue->count < queue->size) {
        return true;
    }
    if (size > CONTROLLER_HOOKS_MAX) {
        return false;
    }
    queue->call = memory_resize(queue->call, (size_t)size * sizeof queue->call[0]);
    queue->size = size;
    return true;
}

void hook_queue_add(struct controller *c, const struct hook_call *call)
{
    struct hook_queue *queue = &c->hook_queue;

    if (!hook_queue_make_room(queue)) {
        queue->dropped++;
        controller_log(
            c, WORLD_WARNING, call->node, "hook",
            "%d notices wait for their hooks already; no hook for %s: %s", queue->count,
            group_notice_name(call->notice), call->text);
        return;
    }
    queue->call[queue->count++] = *call;
    run_next_hooks(c);
}

void hook_queue_stop(struct controller *c)
{
    if (c->hook_queue.request != 0) {
        world_cancel(c->world, c->hook_queue.request);
    }
    memory_free(c->hook_queue.call);
}

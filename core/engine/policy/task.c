#include "engine/policy/host.h"

#include "base/memory.h"
#include "base/text.h"

#include <assert.h>
#include <lauxlib.h>
#include <stdio.h>
#include <string.h>
#include <utlist.h>

#define TURN_MS 5 /* of the daemon's time at once, where there is more to do */

/* ---- The turn: resume what is ready until nothing is ---------------------------------- */

static void branch_ended(struct policy_task *task)
{
    struct policy_task *parent = task->parent;

    task->ended = true;
    task_quiet(task);
    if (parent == NULL) {
        return;
    }
    parent->waits_for--;
    if (task->failed) {
        struct policy_task *other;

        /* The first that fails ends the others. */
        for (other = parent->children; other != NULL; other = other->next) {
            if (!other->ended) {
                other->ended = true;
                parent->waits_for--;
                task_quiet(other);
            }
        }
    }
    if (parent->waits_for == 0) {
        task_ready(parent);
    }
}

static void resume(struct policy_task *task)
{
    struct policy *policy = task->policy;
    struct run_failure failure = {.code = BATON_OK};
    struct policy_task *child;
    int nargs = task->started ? 0 : task->nargs;
    enum run_end end;

    task->started = true;
    task->deliberate = false;
    policy->memo_age += !task->pure;
    policy->current = task;
    end = run_enter(policy, task->co, nargs, &task->nresults, &failure);
    policy->current = NULL;
    if (end == RUN_WAITS) {
        assert(task->request != 0 || task->waits_for > 0);
        for (child = task->children; child != NULL; child = child->next) {
            if (!child->started) {
                task_ready(child);
            }
        }
        return;
    }
    if (end == RUN_FAILED) {
        task->failed = true;
        task->deliberate = failure.deliberate;
        snprintf(task->text, sizeof task->text, "%s", failure.text);
        if (policy->limits.broken) { /* the whole task ends of it: keep the traceback */
            snprintf(policy->limits.why, sizeof policy->limits.why, "%s", failure.text);
        }
    }
    branch_ended(task);
}

struct policy_task *task_root(struct policy_task *task)
{
    while (task->parent != NULL) {
        task = task->parent;
    }
    return task;
}

static struct policy_task *ready_of(const struct policy_task *root)
{
    struct policy_task *task = root->policy->ready;

    while (task != NULL && task_root(task) != root) {
        task = task->ready_next;
    }
    return task;
}

static void on_rested(void *arg, uint64_t request, const struct world_result *result);

/* All that is ready waits until then. */
static void rest(struct policy *policy, int64_t until_ms)
{
    struct world_request request = {.kind = WORLD_SLEEP, .group = policy->site->group};

    if (policy->rest == 0) {
        request.timeout_ms = until_ms - world_now_ms(policy->world);
        policy->rest = world_start(policy->world, &request, on_rested, policy);
    }
}

void task_rest(struct policy *policy, const char *why)
{
    int64_t until_ms = limits_rest_until_ms(policy);

    if (until_ms > world_now_ms(policy->world)) {
        policy->silent_until_ms = until_ms;
        snprintf(policy->silent_why, sizeof policy->silent_why, "%s", why);
        rest(policy, until_ms);
    }
}

/* Ends with the root ended, or with everything waiting. Returns the root. What a task was answered
 * is there only now: that one goes on also while the others rest. */
static struct policy_task *turn(struct policy_task *task)
{
    struct policy_task *root = task_root(task);
    struct policy *policy = task->policy;
    struct policy_task *next = task->result != NULL ? task
                               : policy->rest == 0  ? ready_of(root)
                                                    : NULL;
    int64_t began_ms = world_now_ms(policy->world);

    while (next != NULL) {
        task_unready(next);
        resume(next);
        /* Branches may each start a program: others want a turn, too. */
        if (policy->ready != NULL && world_now_ms(policy->world) - began_ms >= TURN_MS) {
            rest(policy, began_ms);
        }
        next = policy->rest == 0 && !policy->limits.broken ? ready_of(root) : NULL;
    }
    if (policy->limits.broken) {
        task_rest(policy, policy->limits.why);
    }
    if (policy->limits.broken && !root->ended) {
        root->failed = true;
        root->deliberate = false;
        snprintf(root->text, sizeof root->text, "%s", policy->limits.why);
        branch_ended(root);
    }
    return root;
}

/* ---- Ends ------------------------------------------------------------------------------ */

static bool is_action(enum policy_entry entry)
{
    switch (entry) {
    case POLICY_FENCE:
    case POLICY_REMEDIATION:
    case POLICY_RESOURCE_START:
    case POLICY_RESOURCE_STOP:
    case POLICY_RESOURCE_KILL:
    case POLICY_SYNC:
    case POLICY_ARM:
        return true;
    case POLICY_PROBE:
    case POLICY_STATUS:
    case POLICY_FENCE_STATUS:
    case POLICY_CHECK:
    case POLICY_COLUMN:
    case POLICY_STEP_STATUS:
    case POLICY_STEP_PLAN:
        break;
    case POLICY_STEP_RUN:
    case POLICY_STEP_UNDO:
        return true;
    }
    return false;
}

/* A copy: the task is gone before it is told. */
static const char *copy_of(const char *text)
{
    size_t size = strlen(text) + 1;

    return memcpy(memory_zeroed(1, size), text, size);
}

/* A service that recovers for minutes answers on no port, and works on its data. */
static bool doubt_ports(struct policy_task *root, struct policy_result *result)
{
    if (root->entry == POLICY_STATUS && result->outcome == GROUP_FAIL && root->asked_ports &&
        !root->asked_more) {
        root->policy->only_ports = true;
        result->outcome = GROUP_UNKNOWN;
        snprintf(root->text, sizeof root->text, "a silent port proves nothing");
        return true;
    }
    return false;
}

static void read_results(
    struct policy_task *root, struct policy_result *result, struct group_status *status)
{
    lua_State *co = root->co;
    int first = lua_gettop(co) - root->nresults + 1;
    int type = root->nresults > 0 ? lua_type(co, first) : LUA_TNIL;

    if (type == LUA_TBOOLEAN) {
        result->outcome = lua_toboolean(co, first) ? GROUP_OK : GROUP_FAIL;
    } else {
        result->outcome = GROUP_UNKNOWN;
    }
    if (doubt_ports(root, result)) {
        return;
    }
    if (root->text[0] == '\0' && root->nresults > 1 && lua_type(co, first + 1) == LUA_TSTRING) {
        snprintf(root->text, sizeof root->text, "%s", lua_tostring(co, first + 1));
    }
    if (root->nresults > 2 && lua_type(co, first + 2) == LUA_TNUMBER) {
        result->value = lua_tonumber(co, first + 2);
    } else if (root->nresults > 2 && lua_type(co, first + 2) == LUA_TSTRING) {
        result->more = copy_of(lua_tostring(co, first + 2));
    }
    if (root->entry == POLICY_STATUS && root->nresults > 3 &&
        resources_read_status(co, first + 3, status)) {
        result->status = status;
    }
    if (root->text[0] == '\0') {
        static const char *const words[] = {"can't say", "yes", "no"};

        snprintf(
            root->text, sizeof root->text, "%s",
            is_action(root->entry) && result->outcome == GROUP_OK ? "done"
                                                                  : words[result->outcome]);
    }
}

/* Report and let go. Nothing of the policy may be touched after it: `done` may free it. */
static void task_finish(struct policy_task *root)
{
    struct policy *policy = root->policy;
    struct policy_result result = {.outcome = GROUP_UNKNOWN};
    policy_done_fn *done = root->done;
    void *arg = root->arg;
    struct group_status status;
    char text[BATON_ERROR_TEXT_MAX];

    if (root->shadowed) {
        result.shadowed = true;
    } else if (root->failed || root->timed_out) {
        result.outcome = is_action(root->entry) ? GROUP_FAIL : GROUP_UNKNOWN;
        result.broken = root->failed && !root->deliberate;
    } else {
        read_results(root, &result, &status);
    }
    result.latency_us = (world_now_ms(policy->world) - root->began_ms) * 1000;
    memcpy(text, root->text, strlen(root->text) + 1);
    text_plain(text, "\n"); /* it may be made of what a server said */
    result.detail = text;
    task_free(root);
    done(arg, &result);
    memory_free((void *)result.more);
}

/* One root after the other, with a turn for others in between. */
static void on_rested(void *arg, uint64_t request, const struct world_result *result)
{
    struct policy *policy = arg;
    struct policy_task *next = policy->ready, *root;

    (void)request;
    (void)result;
    policy->rest = 0;
    if (next == NULL) {
        return;
    }
    /* A verdict took too long just now. */
    if (world_now_ms(policy->world) < policy->silent_until_ms) {
        rest(policy, policy->silent_until_ms);
        return;
    }
    limits_refill(policy);
    root = turn(next);
    if (policy->ready != NULL) {
        rest(policy, world_now_ms(policy->world));
    }
    if (root->ended) {
        task_finish(root);
    }
}

static void on_deferred(void *arg, uint64_t request, const struct world_result *result)
{
    struct policy_task *root = arg;

    (void)result;
    if (root->used && root->timer == request) {
        root->timer = 0;
        task_finish(root);
    }
}

/* The deadline of a root or of a branch of deadline() has passed. */
static void on_task_timer(void *arg, uint64_t request, const struct world_result *result)
{
    struct policy_task *task = arg, *root;
    char note[GROUP_TEXT_MAX];

    (void)result;
    if (!task->used || task->timer != request || task->ended) {
        return;
    }
    task->timer = 0;
    task->timed_out = true;
    memcpy(note, task->note, sizeof note);
    snprintf(
        task->text, sizeof task->text, "timed out after %.10g s%s%s", (double)task->span_ms / 1000,
        note[0] != '\0' ? ": " : "", note);
    limits_refill(task->policy);
    branch_ended(task);
    root = turn(task);
    if (root->ended) {
        task_finish(root);
    }
}

/* What would have been done was not: no script may make anything of that. All of the task
 * ends here, other branches too. */
static void end_shadowed(struct policy_task *root, const char *detail)
{
    root->shadowed = true;
    snprintf(root->text, sizeof root->text, "%s", detail);
    branch_ended(root);
    task_finish(root);
}

static void on_request(void *arg, uint64_t request, const struct world_result *result)
{
    struct policy_task *task = arg, *root;

    if (!task->used || task->request != request) {
        return;
    }
    task->request = 0;
    if (result->shadowed) {
        end_shadowed(task_root(task), result->detail);
        return;
    }
    if (task->asks_node && result->outcome != WORLD_UNKNOWN) {
        task->policy->heard_ms[task_root(task)->node] = world_now_ms(task->policy->world);
    }
    task->result = result;
    limits_refill(task->policy);
    task_ready(task);
    root = turn(task);
    if (root->ended) {
        task_finish(root);
    }
}

static void start_timer(struct policy_task *task, int64_t span_ms, world_done_fn *done)
{
    struct policy *policy = task->policy;
    struct world_request request = {.kind = WORLD_SLEEP, .timeout_ms = span_ms};

    request.group = policy->site->group;
    task->timer = world_start(policy->world, &request, done, task);
}

/* ---- For the primitives in wait.c -------------------------------------------------------- */

struct policy_task *task_branch(lua_State *L, struct policy_task *parent, int nargs)
{
    struct policy *policy = parent->policy;
    struct policy_task *task;

    limits_charge(L, HOST_TASK_COST);
    task = task_find(L, policy, nargs + 2);
    lua_xmove(L, task->co, nargs + 1);
    task_take(policy, task);
    task->nargs = nargs;
    task->parent = parent;
    task->node = parent->node;
    task->pure = parent->pure;
    task->began_ms = world_now_ms(policy->world);
    DL_APPEND(parent->children, task);
    parent->waits_for++;
    return task;
}

void task_limit(struct policy_task *task, int64_t span_ms)
{
    task->span_ms = span_ms;
    start_timer(task, span_ms, on_task_timer);
}

void task_ask(struct policy_task *task, struct world_request *request)
{
    struct policy_task *root = task_root(task);
    enum policy_entry entry = root->entry;
    bool port = request->kind == WORLD_TCP || request->kind == WORLD_MAIL ||
                request->kind == WORLD_PING || request->kind == WORLD_SSH;

    assert(task->request == 0);
    root->asked_ports = root->asked_ports || port;
    root->asked_more = root->asked_more || (!port && request->kind != WORLD_SLEEP);
    task->asks_node =
        request->kind == WORLD_EXEC && request->u.exec.node != NULL &&
        strcmp(request->u.exec.node, group_node_name(task->policy->group, task_root(task)->node)) ==
            0;
    request->acts = is_action(entry); /* a shadow world lets only looks through */
    request->starts = entry == POLICY_RESOURCE_START || entry == POLICY_REMEDIATION;
    request->order = root->ordered ? root->began_ms : 0;
    task->request = world_start(task->policy->world, request, on_request, task);
}

/* ---- The calls -------------------------------------------------------------------------- */

struct start { /* what a new root calls */
    struct policy *policy;
    enum host_function function;
    int item_ref, node; /* item_ref is LUA_NOREF for the entries of resources */
    int index;
    int64_t span_ms;
    struct policy_task *task;
};

/* [-0, +0] MAY_THROW */
static int make_root(lua_State *L)
{
    struct start *start = lua_touserdata(L, 1);
    struct policy *policy = start->policy;
    struct policy_task *task = task_find(L, policy, 4);

    lua_rawgeti(task->co, LUA_REGISTRYINDEX, policy->function_ref[start->function]);
    if (start->item_ref == LUA_NOREF) {
        lua_pushinteger(task->co, start->index + 1);
        lua_rawgeti(task->co, LUA_REGISTRYINDEX, policy->node_ref[start->node]);
        lua_pushnumber(task->co, (lua_Number)start->span_ms / 1000);
    } else {
        lua_rawgeti(task->co, LUA_REGISTRYINDEX, start->item_ref);
        lua_rawgeti(task->co, LUA_REGISTRYINDEX, policy->node_ref[start->node]);
        lua_pushnil(task->co);
    }
    task_take(policy, task);
    start->task = task;
    start->task->nargs = 3;
    return 0;
}

static int entry_item(
    const struct policy *policy, enum policy_entry entry, int index, enum host_function *function)
{
    switch (entry) {
    case POLICY_PROBE:
        *function = HOST_PROBE;
        assert(index >= 0 && index < policy->table.rules.n_probes);
        return policy->probe_ref[index];
    case POLICY_STATUS:
        *function = HOST_RESOURCE_STATUS;
        return LUA_NOREF;
    case POLICY_RESOURCE_START:
    case POLICY_RESOURCE_STOP:
    case POLICY_RESOURCE_KILL:
        *function = entry == POLICY_RESOURCE_START  ? HOST_RESOURCE_START
                    : entry == POLICY_RESOURCE_STOP ? HOST_RESOURCE_STOP
                                                    : HOST_RESOURCE_KILL;
        assert(index >= 0 && index < policy->table.rules.n_resources);
        return LUA_NOREF;
    case POLICY_SYNC:
    case POLICY_ARM:
        *function = entry == POLICY_SYNC ? HOST_SYNC : HOST_ARM;
        return LUA_NOREF;
    case POLICY_REMEDIATION:
        *function = HOST_ACT;
        assert(index >= 0 && index < policy->table.rules.n_remediations);
        return policy->remediation_run_ref[index];
    case POLICY_FENCE:
    case POLICY_FENCE_STATUS:
        break;
    default: /* set-up: setup.c */
        return setup_item(policy, entry, index, function);
    }
    *function = entry == POLICY_FENCE ? HOST_ACT : HOST_STATUS;
    assert(index >= 0 && index < policy->table.rules.n_fences);
    return policy->fence_ref[index];
}

static bool is_pure(const struct policy *policy, enum policy_entry entry, int index)
{
    switch (entry) {
    case POLICY_PROBE:
        return policy->pure_probes >> index & 1;
    case POLICY_STATUS:
        return true;
    default:
        return false;
    }
}

struct policy_task *policy_run(
    struct policy *policy, enum policy_entry entry, int index, int node, int64_t deadline_ms,
    policy_done_fn *done, void *arg, struct baton_error *error)
{
    struct start start = {.policy = policy, .node = node, .index = index};
    struct policy_task *task;
    int64_t now_ms = world_now_ms(policy->world);

    assert(policy->group != NULL);
    assert(node >= 0 && node < policy->site->n_nodes);
    start.span_ms = deadline_ms > now_ms ? deadline_ms - now_ms : 0;
    start.item_ref = entry_item(policy, entry, index, &start.function);
    if (policy->n_tasks == POLICY_TASKS_MAX) {
        baton_fail(
            error, BATON_LIMIT, "%s: more than %d tasks and branches at once", policy->file[1],
            POLICY_TASKS_MAX);
        return NULL;
    }
    limits_refill(policy);
    if (run_protected(policy, make_root, &start, error) != BATON_OK) {
        return NULL;
    }
    task = start.task;
    task->entry = entry;
    task->pure = is_pure(policy, entry, index);
    task->node = node;
    task->done = done;
    task->arg = arg;
    task->began_ms = now_ms;
    task->ordered = is_action(entry) && entry < POLICY_CHECK;
    task->span_ms = start.span_ms;
    start_timer(task, task->span_ms, on_task_timer);
    task_ready(task);
    turn(task);
    if (task->ended) {
        start_timer(task, 0, on_deferred);
    }
    return task;
}

int64_t policy_heard_ms(const struct policy *policy, int node)
{
    return policy->heard_ms[node];
}

void policy_cancel(struct policy_task *task)
{
    assert(task->used);
    assert(task->parent == NULL);
    task_free(task);
}

#include "engine/policy/host.h"

#include "base/memory.h"
#include "base/text.h"

#include <assert.h>
#include <lauxlib.h>
#include <stdio.h>
#include <string.h>
#include <utlist.h>

#define TIME_SLICE_MS 5 /* time slice for ready tasks, after which the event loop runs again */

/* ---- Resuming the ready tasks --------------------------------------------------------- */

static void mark_task_ended(struct policy_task *task)
{
    struct policy_task *parent = task->parent;

    task->ended = true;
    task_cancel(task);
    if (parent == NULL) {
        return;
    }
    parent->waits_for--;
    if (task->failed && !task->isolated) {
        /* The first child task that fails cancels its siblings. */
        for (struct policy_task *other = parent->children; other != NULL; other = other->next) {
            if (!other->ended) {
                other->ended = true;
                parent->waits_for--;
                task_cancel(other);
            }
        }
    }
    if (parent->waits_for == 0) {
        task_enqueue(parent);
    }
}

static struct policy_task *find_isolated(struct policy_task *task)
{
    while (!task->isolated) {
        task = task->parent;
    }
    return task;
}

/* Records the end of an isolated task. error() is an ordinary way for a start, stop or fence to
 * fail, and an answer that the simulator has invented proves no error. */
static void record_end(struct policy_task *task, enum baton_err code)
{
    bool is_error =
        task->failed && !task->invented && (!task->deliberate || task->account >= HOST_REPAIRS);
    struct baton_error error;

    if (is_error) {
        baton_set_error(&error, code, "%s", task->text);
        text_replace_controls(error.text, "\n");
    }
    errors_record(task->policy, task->account, task->node, is_error ? &error : NULL);
}

/* Ends a probe at once if it has recently exceeded a limit, because probes may run very often. */
static bool skip_paused_probe(struct policy_task *task)
{
    if (task->started || !task->isolated || task->account < HOST_PROBES ||
        errors_retry_ms(task->policy, task->account, task->node) == 0) {
        return false;
    }
    task->started = task->failed = true;
    text_copy(task->text, sizeof task->text, errors_last(task->policy, task->account)->text);
    mark_task_ended(task);
    return true;
}

static void resume_task(struct policy_task *task)
{
    struct policy *policy = task->policy;
    struct run_failure failure = {.code = BATON_OK};
    int nargs = task->started ? 0 : task->nargs;
    enum run_end end;

    if (skip_paused_probe(task)) {
        return;
    }
    policy->limits.account = task->account;
    limits_allow_answer(policy, find_isolated(task)->answer_len);
    task->started = true;
    task->deliberate = false;
    policy->memo_generation += !task->pure;
    policy->current = task;
    end = host_resume(policy, task->co, nargs, &task->nresults, &failure);
    policy->current = NULL;
    if (end == RUN_WAITS) {
        assert(task->request != 0 || task->waits_for > 0 || task->queued);
        for (struct policy_task *child = task->children; child != NULL; child = child->next) {
            if (!child->started) {
                task_enqueue(child);
            }
        }
        return;
    }
    if (end == RUN_FAILED) {
        if (policy->limits.broken) { /* No parent may catch this error, or pay for it. */
            task = find_isolated(task);
            limits_reset_budget(policy);
        }
        task->failed = true;
        task->deliberate = failure.deliberate;
        snprintf(task->text, sizeof task->text, "%s", failure.text);
    }
    if (task->isolated) {
        record_end(task, failure.code);
    }
    mark_task_ended(task);
}

static struct policy_task *find_ready_task(const struct policy_task *root)
{
    struct policy_task *task = root->policy->ready;

    while (task != NULL && task_find_root(task) != root) {
        task = task->ready_next;
    }
    return task;
}

static void on_resume_timer(void *arg, uint64_t request, const struct world_result *result);

/* Pauses all ready tasks until the event loop has run, unless they are paused already. */
static void defer_tasks(struct policy *policy)
{
    struct world_request request = {.kind = WORLD_SLEEP, .group = policy->site->group};

    if (policy->resume_timer == 0) {
        policy->resume_timer = world_start(policy->world, &request, on_resume_timer, policy);
    }
}

static struct policy_task *choose_first_task(struct policy_task *task, struct policy_task *root)
{
    if (task->result != NULL) {
        return task;
    }
    return task->policy->resume_timer == 0 ? find_ready_task(root) : NULL;
}

/* Resumes the ready Lua tasks in the tree of `task` until its root ends or all wait, and returns
 * the root. A task with an I/O result runs even during a pause, as the result is short-lived. */
static struct policy_task *run_ready_tasks(struct policy_task *task)
{
    struct policy_task *root = task_find_root(task);
    struct policy *policy = task->policy;
    struct policy_task *next = choose_first_task(task, root);
    int64_t began_ms = world_now_ms(policy->world);

    while (next != NULL) {
        task_dequeue(next);
        resume_task(next);
        /* Each child task may start a program, so yield to the event loop after a time slice. */
        if (policy->ready != NULL && world_now_ms(policy->world) - began_ms >= TIME_SLICE_MS) {
            defer_tasks(policy);
        }
        next = policy->resume_timer == 0 ? find_ready_task(root) : NULL;
    }
    return root;
}

/* ---- Finishing tasks ------------------------------------------------------------------- */

static bool changes_servers(enum policy_entry entry)
{
    switch (entry) {
    case POLICY_FENCE:
    case POLICY_REMEDIATION:
    case POLICY_RESOURCE_START:
    case POLICY_RESOURCE_STOP:
    case POLICY_RESOURCE_KILL:
    case POLICY_SYNC:
    case POLICY_DRAIN:
    case POLICY_ARM:
    case POLICY_STEP_RUN:
    case POLICY_STEP_UNDO:
        return true;
    default:
        return false;
    }
}

/* Turns "stopped" into unknown if a status check only tested ports. A service in recovery may
 * answer on no port for minutes while it writes to its data. */
static bool downgrade_unproven_stop(struct policy_task *root, struct policy_result *result)
{
    if (root->entry == POLICY_STATUS && result->outcome == GROUP_FAIL && root->probed_ports &&
        !root->made_other_request) {
        root->policy->only_ports = true;
        result->outcome = GROUP_UNKNOWN;
        snprintf(
            root->text, sizeof root->text,
            "a port that does not answer is no proof that the service has stopped");
        return true;
    }
    return false;
}

/* Returns the reply that a probe's task has named at `index` (0: none), or else a plain one. */
static enum group_reply read_reply(lua_State *co, int index, enum group_outcome outcome)
{
    bool is_named = index != 0 && lua_type(co, index) == LUA_TSTRING;
    int reply = is_named ? names_find_word(group_reply_names, lua_tostring(co, index)) : -1;

    return reply >= 0 ? (enum group_reply)reply : group_plain_reply(outcome);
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
    if (downgrade_unproven_stop(root, result)) {
        return;
    }
    if (root->text[0] == '\0' && root->nresults > 1 && lua_type(co, first + 1) == LUA_TSTRING) {
        const char *detail = lua_tostring(co, first + 1);

        strncat(root->text, detail, sizeof root->text - 1);
    }
    if (root->nresults > 2 && lua_type(co, first + 2) == LUA_TNUMBER) {
        result->value = lua_tonumber(co, first + 2);
        result->lacks_value = false;
    } else if (root->nresults > 2 && lua_type(co, first + 2) == LUA_TSTRING) {
        char *more = NULL; /* a copy, because the task is freed before its callback runs */

        memory_replace_string(&more, lua_tostring(co, first + 2));
        if (root->entry != POLICY_STEP_RUN && root->entry != POLICY_STEP_STATUS) { /* a memo */
            text_replace_controls(more, "\n");
        }
        result->more = more;
    }
    if (root->entry == POLICY_PROBE || root->entry == POLICY_SESSIONS) {
        result->reply = read_reply(co, root->nresults > 3 ? first + 3 : 0, result->outcome);
    }
    if (root->entry == POLICY_STATUS && root->nresults > 4 &&
        resources_parse_status(co, first + 3, root->node, status)) {
        result->status = status;
    }
    if (root->text[0] == '\0') {
        static const char *const words[] = {"can't say", "yes", "no"};

        snprintf(
            root->text, sizeof root->text, "%s",
            changes_servers(root->entry) && result->outcome == GROUP_OK ? "done"
                                                                        : words[result->outcome]);
    }
}

/* Frees a root task and calls its callback. The callback may free the policy. */
static void finish_task(struct policy_task *root)
{
    struct policy *policy = root->policy;
    struct policy_result result = {
        .lacks_value = true, .outcome = GROUP_UNKNOWN, .raised = root->failed && !root->timed_out};
    policy_done_fn *done = root->done;
    void *arg = root->arg;
    struct group_status status;
    char text[BATON_ERROR_TEXT_MAX];

    if (root->shadowed) {
        result.shadowed = true;
    } else if (root->invented && root->entry == POLICY_PROBE) {
        result.outcome = GROUP_OK;
        result.lacks_value = false;
        text_copy(root->text, sizeof root->text, HOST_ASSUMED);
    } else if (root->failed || root->timed_out) {
        result.outcome = changes_servers(root->entry) ? GROUP_FAIL : GROUP_UNKNOWN;
        result.broken = root->failed && !root->deliberate;
        if (root->account >= HOST_REPAIRS) {
            root->text[strcspn(root->text, "\n")] = '\0'; /* The log has the traceback. */
        }
    } else {
        read_results(root, &result, &status);
    }
    result.latency_us = (world_now_ms(policy->world) - root->began_ms) * 1000;
    memcpy(text, root->text, strlen(root->text) + 1);
    /* The text may contain output from a server. Only a traceback has several lines. */
    text_replace_controls(text, result.broken ? "\n" : "");
    result.detail = text;
    task_free(root);
    limits_collect_garbage(policy);
    done(arg, &result);
    memory_free((void *)result.more);
}

/* Resumes one root task after a pause. The event loop runs before the next one is resumed. */
static void on_resume_timer(void *arg, uint64_t request, const struct world_result *result)
{
    struct policy *policy = arg;
    struct policy_task *next = policy->ready, *root;

    (void)request;
    (void)result;
    policy->resume_timer = 0;
    if (next == NULL) {
        return;
    }
    limits_reset_budget(policy);
    root = run_ready_tasks(next);
    if (policy->ready != NULL) {
        defer_tasks(policy);
    }
    if (root->ended) {
        finish_task(root);
    }
}

static void on_finish_timer(void *arg, uint64_t request, const struct world_result *result)
{
    struct policy_task *root = arg;

    (void)result;
    if (root->used && root->timer == request) {
        root->timer = 0;
        finish_task(root);
    }
}

/* Ends a top-level task, or a child task of deadline(), whose timeout has expired. */
static void on_timeout(void *arg, uint64_t request, const struct world_result *result)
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
    limits_reset_budget(task->policy);
    mark_task_ended(task);
    root = run_ready_tasks(task);
    if (root->ended) {
        finish_task(root);
    }
}

/* Ends a task and all its child tasks after shadow (dry-run) mode suppressed a request, so that no
 * script acts on a result that is not real. */
static void end_shadowed_task(struct policy_task *root, const char *detail)
{
    root->shadowed = true;
    snprintf(root->text, sizeof root->text, "%s", detail);
    mark_task_ended(root);
    finish_task(root);
}

static void record_reply(struct policy_task *task, const struct world_result *result)
{
    struct policy *policy = task->policy;
    int node = task_find_root(task)->node;
    bool has_result = result->outcome != WORLD_UNKNOWN;

    server_record_answer(
        policy_get_member(policy, node), has_result || result->terminated,
        result->latency_us / 1000);
    if (has_result && task->sets_pace) {
        server_record_pace(policy_get_member(policy, node), result->latency_us / 1000);
    }
    policy_record_answer(policy, node, result);
}

static void on_request_done(void *arg, uint64_t request, const struct world_result *result)
{
    struct policy_task *task = arg, *root;

    if (!task->used || task->request != request) {
        return;
    }
    task->request = 0;
    if (result->shadowed) {
        end_shadowed_task(task_find_root(task), result->detail);
        return;
    }
    if (task->runs_on_node) {
        record_reply(task, result);
    }
    root = find_isolated(task);
    root->invented += result->invented;
    root->answer_len = result->out_len > root->answer_len ? result->out_len : root->answer_len;
    task->result = result;
    limits_reset_budget(task->policy);
    task_enqueue(task);
    root = run_ready_tasks(task);
    if (root->ended) {
        finish_task(root);
    }
}

static void start_timer(struct policy_task *task, int64_t span_ms, world_done_fn *done)
{
    struct policy *policy = task->policy;
    struct world_request request = {.kind = WORLD_SLEEP, .timeout_ms = span_ms};

    request.group = policy->site->group;
    task->timer = world_start(policy->world, &request, done, task);
}

/* ---- Helpers for the Lua functions in wait.c --------------------------------------------- */

struct policy_task *task_create_child(lua_State *L, struct policy_task *parent, int nargs)
{
    struct policy *policy = parent->policy;
    struct policy_task *task;

    limits_charge(L, HOST_TASK_COST);
    task = task_find_free_slot(L, policy, nargs + 2);
    lua_xmove(L, task->co, nargs + 1);
    task_claim_slot(policy, task);
    task->nargs = nargs;
    task->parent = parent;
    task->node = parent->node;
    task->pure = parent->pure;
    task->account = parent->account;
    task->began_ms = world_now_ms(policy->world);
    DL_APPEND(parent->children, task);
    parent->waits_for++;
    return task;
}

void task_set_timeout(struct policy_task *task, int64_t span_ms)
{
    task->span_ms = span_ms;
    start_timer(task, span_ms, on_timeout);
}

/* Housekeeping with a query controls the self-fencing watcher, whose lease can't wait. */
static bool needs_turn(const struct world_request *request)
{
    bool is_urgent =
        request->kind == WORLD_EXEC &&
        (request->u.exec.urgent || (request->u.exec.housekeeping && request->u.exec.query != NULL));

    return world_request_node(request) != NULL && !request->shared && !is_urgent;
}

/* Suspends a task that waits for its turn, until it is cancelled. */
static void suspend_task(struct policy_task *task)
{
    for (task->queued = true; task != NULL; task = task->parent) {
        world_cancel_pending(task->policy->world, &task->timer);
    }
}

void task_start_request(struct policy_task *task, struct world_request *request)
{
    struct policy_task *root = task_find_root(task);
    enum policy_entry entry = root->entry;
    bool port = request->kind == WORLD_TCP || request->kind == WORLD_MAIL ||
                request->kind == WORLD_PING || request->kind == WORLD_SSH;
    bool is_housekeeping = request->kind == WORLD_EXEC && request->u.exec.housekeeping;
    bool may_prove_stop = !port && !is_housekeeping && request->kind != WORLD_SLEEP;

    assert(task->request == 0);
    if (root->turn != NULL && needs_turn(request) && !server_acquire(root->turn)) {
        suspend_task(task);
        return;
    }
    task->sets_pace = entry == POLICY_STATUS && needs_turn(request);
    root->probed_ports = root->probed_ports || port;
    root->made_other_request = root->made_other_request || may_prove_stop;
    task->runs_on_node =
        request->kind == WORLD_EXEC && request->u.exec.node != NULL && request->max_age_ms == 0 &&
        strcmp(request->u.exec.node, group_node_name(task->policy->group, root->node)) == 0;
    request->acts = changes_servers(entry); /* shadow mode suppresses changes */
    request->starts = entry == POLICY_RESOURCE_START || entry == POLICY_REMEDIATION;
    request->operation_ms = root->is_operation ? root->began_ms : 0;
    task->request = world_start(task->policy->world, request, on_request_done, task);
}

/* ---- Starting and cancelling root tasks --------------------------------------------------- */

struct start { /* arguments and result of create_root_task */
    enum policy_entry entry;
    int item_ref, node; /* item_ref: Lua reference of the probe, action or step, or LUA_NOREF */
    int index;
    int64_t span_ms;
    const struct policy_refusal *refusal; /* or nullptr */
    struct policy_task *task;
};

/* Pushes a Refusal of lua/record/refusals.lua, or nil. [-0, +1] MAY_THROW */
static void push_refusal(lua_State *L, const struct policy_refusal *refusal)
{
    if (refusal == nullptr) {
        lua_pushnil(L);
        return;
    }
    lua_createtable(L, 0, 4);
    lua_pushstring(L, group_reply_names[refusal->reply]);
    lua_setfield(L, -2, "reply");
    lua_pushinteger(L, refusal->code);
    lua_setfield(L, -2, "code");
    lua_pushstring(L, refusal->line);
    lua_setfield(L, -2, "line");
    lua_pushboolean(L, refusal->is_accepted_elsewhere);
    lua_setfield(L, -2, "is_accepted_elsewhere");
}

/* Allocates a root task, and pushes its function and arguments. [-0, +0] MAY_THROW */
static int create_root_task(lua_State *L)
{
    struct start *start = lua_touserdata(L, 1);
    struct policy *policy = host_get_policy(L);
    struct policy_task *task = task_find_free_slot(L, policy, 4);

    push_refusal(L, start->refusal);
    lua_rawgeti(task->co, LUA_REGISTRYINDEX, policy->function_ref[start->entry]);
    if (start->item_ref == LUA_NOREF) {
        lua_pushinteger(task->co, start->index + 1);
        lua_rawgeti(task->co, LUA_REGISTRYINDEX, policy->node_ref[start->node]);
        lua_pushnumber(task->co, (lua_Number)start->span_ms / 1000);
    } else {
        lua_rawgeti(task->co, LUA_REGISTRYINDEX, start->item_ref);
        lua_rawgeti(task->co, LUA_REGISTRYINDEX, policy->node_ref[start->node]);
        lua_xmove(L, task->co, 1);
    }
    task_claim_slot(policy, task);
    start->task = task;
    start->task->nargs = 3;
    return 0;
}

static int entry_ref(const struct policy *policy, enum policy_entry entry, int index)
{
    switch (entry) {
    case POLICY_PROBE:
    case POLICY_REFUSAL:
    case POLICY_SESSIONS:
        assert(index >= 0 && index < policy->table.rules.n_probes);
        return policy->probe_ref[index];
    case POLICY_RESOURCE_START:
    case POLICY_RESOURCE_STOP:
    case POLICY_RESOURCE_KILL:
        assert(index >= 0 && index < policy->table.rules.n_resources);
        return LUA_NOREF;
    case POLICY_STATUS:
    case POLICY_SYNC:
    case POLICY_DRAIN:
    case POLICY_ARM:
    case POLICY_HOUSEKEEPING:
    case POLICY_EARLY_FENCE:
    case POLICY_SURVEY:
    case POLICY_REMOVE:
    case POLICY_DRILL_OBSERVE:
    case POLICY_DRILL_VERIFY:
        return LUA_NOREF;
    case POLICY_REMEDIATION:
        assert(index >= 0 && index < policy->table.rules.n_remediations);
        return policy->remediation_run_ref[index];
    case POLICY_FENCE:
    case POLICY_FENCE_STATUS:
        assert(index >= 0 && index < policy->table.rules.n_fences);
        return policy->fence_ref[index];
    default: /* readiness checks, `baton status --servers` columns and setup steps */
        return setup_entry_ref(policy, entry, index);
    }
}

static int entry_account(enum policy_entry entry, int index)
{
    switch (entry) {
    case POLICY_PROBE:
    case POLICY_REFUSAL:
    case POLICY_SESSIONS:
        return HOST_PROBES + index;
    case POLICY_REMEDIATION:
        return HOST_REPAIRS + index;
    case POLICY_FENCE:
    case POLICY_FENCE_STATUS:
        return HOST_FENCES + index;
    case POLICY_STATUS:
    case POLICY_HOUSEKEEPING:
        return HOST_STATUS;
    case POLICY_RESOURCE_START:
    case POLICY_ARM:
        return HOST_START;
    default:
        return entry < POLICY_CHECK ? HOST_STOP : HOST_SETUP;
    }
}

/* Begins housekeeping, and records what it has read if it ends without a request. */
static void begin_housekeeping(struct policy_task *task)
{
    static const struct policy_verdict idle = {.again_ms = GROUP_NEVER_MS};
    struct policy *policy = task->policy;

    memo_begin_recording(policy, false);
    run_ready_tasks(task);
    if (!task->ended || task->failed) {
        memo_mark_uncacheable(policy);
    }
    memo_store_verdict(policy, &policy->report[task->node].housekeeping, &idle);
}

static struct policy_task *start_root_task(
    struct policy *policy, struct start start, int64_t deadline_ms, struct server_turn *turn,
    policy_done_fn *done, void *arg, struct baton_error *error)
{
    enum policy_entry entry = start.entry;
    int index = start.index, node = start.node;
    struct policy_task *task;
    int64_t now_ms = world_now_ms(policy->world);

    assert(policy->group != NULL);
    assert(node >= 0 && node < policy->site->n_nodes);
    start.span_ms = deadline_ms > now_ms ? deadline_ms - now_ms : 0;
    start.item_ref = entry_ref(policy, entry, index);
    if (policy->n_tasks == POLICY_TASKS_MAX) {
        baton_set_error(
            error, BATON_LIMIT, "%s: the policy runs more than %d Lua coroutines at once",
            policy->file[1], POLICY_TASKS_MAX);
        return NULL;
    }
    limits_reset_budget(policy);
    policy->limits.account = HOST_RUNTIME;
    if (host_call_protected(policy, create_root_task, &start, error) != BATON_OK) {
        return NULL;
    }
    task = start.task;
    task->entry = entry;
    task->account = entry_account(entry, index);
    task->isolated = true;
    task->pure = task->account == HOST_STATUS ||
                 (entry == POLICY_PROBE && (policy->pure_probes >> index & 1));
    task->node = node;
    task->turn = turn;
    task->done = done;
    task->arg = arg;
    task->began_ms = now_ms;
    task->is_operation = changes_servers(entry) && entry < POLICY_CHECK;
    task_set_timeout(task, start.span_ms);
    task_enqueue(task);
    if (entry == POLICY_HOUSEKEEPING) {
        begin_housekeeping(task);
    } else {
        run_ready_tasks(task);
    }
    if (task->ended) {
        start_timer(task, 0, on_finish_timer);
    }
    limits_collect_garbage(policy);
    return task;
}

struct policy_task *policy_start_check(
    struct policy *policy, enum policy_entry entry, int index, int node, int64_t deadline_ms,
    struct server_turn *turn, policy_done_fn *done, void *arg, struct baton_error *error)
{
    struct start start = {.entry = entry, .node = node, .index = index};

    return start_root_task(policy, start, deadline_ms, turn, done, arg, error);
}

struct policy_task *policy_judge_refusal(
    struct policy *policy, int probe, int node, int64_t deadline_ms,
    const struct policy_refusal *refusal, policy_done_fn *done, void *arg)
{
    struct start start = {
        .entry = POLICY_REFUSAL, .node = node, .index = probe, .refusal = refusal};

    return start_root_task(policy, start, deadline_ms, nullptr, done, arg, nullptr);
}

struct policy_task *policy_start_task(
    struct policy *policy, enum policy_entry entry, int index, int node, int64_t deadline_ms,
    policy_done_fn *done, void *arg, struct baton_error *error)
{
    return policy_start_check(policy, entry, index, node, deadline_ms, NULL, done, arg, error);
}

bool policy_has_task_ended(const struct policy_task *task)
{
    return task->ended;
}

void policy_cancel_task(struct policy_task *task)
{
    if (task == NULL) {
        return;
    }
    assert(task->used);
    assert(task->parent == NULL);
    task_free(task);
}

/* Runs a policy's script for lint with simulated I/O, where every request fails or times out. */
#include "engine/policy/host.h"

#define DRY_PENDING_MAX 64 /* maximum number of pending requests */
#define DRY_STOPPED     3  /* exit code for "not running" in LSB and systemd */

struct dry_request {
    uint64_t id;       /* ID of the pending request; 0: unused */
    int64_t sleeps_ms; /* duration of a sleep; -1: another kind of request */
    bool connects;     /* the request is a network connection, so a timeout counts as a failure */
    bool unanswered;
    world_done_fn *done;
    void *arg;
};

struct dry_world {
    struct world world;
    struct policy *policy;
    struct host_dry *dry;
    struct dry_request pending[DRY_PENDING_MAX];
    uint64_t last;
    bool silent; /* a request has timed out, so all later ones time out too */
};

static uint64_t start_request(
    struct world *world, const struct world_request *request, world_done_fn *done, void *arg)
{
    struct dry_world *w = (struct dry_world *)world;
    struct dry_request *free = w->pending;
    enum world_kind kind = request->kind;

    while (free < w->pending + DRY_PENDING_MAX - 1 && free->id != 0) {
        free++;
    }
    *free = (struct dry_request){
        .id = ++w->last,
        .sleeps_ms = kind == WORLD_SLEEP ? request->timeout_ms : -1,
        .connects = kind == WORLD_TCP || kind == WORLD_MAIL || kind == WORLD_PING ||
                    kind == WORLD_SSH || kind == WORLD_HTTP,
        .done = done,
        .arg = arg,
    };
    if (kind == WORLD_SLEEP || (kind == WORLD_EXEC && request->u.exec.housekeeping)) {
        return free->id;
    }
    w->dry->commands += !free->connects;
    free->unanswered =
        w->silent || (!free->connects && w->dry->commands == w->dry->unanswered_command);
    if (free->unanswered && w->dry->line == 0 && w->policy->running != NULL) {
        w->dry->line = host_current_line(w->policy->running);
    }
    return free->id;
}

static void cancel_request(struct world *world, uint64_t id)
{
    struct dry_world *w = (struct dry_world *)world;

    for (int i = 0; i < DRY_PENDING_MAX; i++) {
        w->pending[i].id = w->pending[i].id == id ? 0 : w->pending[i].id;
    }
}

/* Completes one pending request: sleeps last, the shortest first. Returns false if none is left. */
static bool fail_next_request(struct dry_world *w)
{
    struct world_result result = {.outcome = WORLD_FAIL, .code = -1, .out = "", .err = ""};
    struct dry_request *next = NULL, pending;

    for (int i = 0; i < DRY_PENDING_MAX; i++) {
        struct dry_request *one = &w->pending[i];

        if (one->id != 0 && (next == NULL || one->sleeps_ms < next->sleeps_ms)) {
            next = one;
        }
    }
    if (next == NULL) {
        return false;
    }
    pending = *next;
    next->id = 0;
    result.detail = pending.unanswered ? "timed out" : "refused";
    if (!pending.connects && pending.sleeps_ms < 0) {
        result.outcome = pending.unanswered ? WORLD_UNKNOWN : WORLD_FAIL;
        result.code = pending.unanswered ? -1 : DRY_STOPPED;
    }
    w->silent = w->silent || pending.unanswered;
    pending.done(pending.arg, pending.id, &result);
    return true;
}

static void on_task_done(void *arg, const struct policy_result *result)
{
    struct host_dry *dry = arg;

    dry->ended = true;
    dry->outcome = result->outcome;
    if (result->broken) {
        baton_set_error(&dry->error, BATON_INVALID, "%s", result->detail);
    }
}

void dry_run_task(struct policy *policy, enum policy_entry entry, int index, struct host_dry *dry)
{
    struct world *world = policy->world;
    struct world_ops ops = *world->ops;
    struct dry_world w = {.world.ops = &ops, .policy = policy, .dry = dry, .silent = dry->silent};
    int64_t deadline_ms = world_now_ms(world) + policy->table.rules.status_deadline_ms;
    struct policy_task *task;

    policy->wrong_result = false;
    ops.start = start_request;
    ops.cancel = cancel_request;
    /* cppcheck-suppress autoVariables ; the pointer is restored below */
    policy->world = &w.world;
    task = policy_start_task(policy, entry, index, 0, deadline_ms, on_task_done, dry, NULL);
    for (int turn = 0; task != NULL && !dry->ended && turn < HOST_DRY_TURNS_MAX; turn++) {
        if (!fail_next_request(&w)) {
            break;
        }
    }
    if (task != NULL && !dry->ended) {
        policy_cancel_task(task);
    }
    policy->world = world;
}

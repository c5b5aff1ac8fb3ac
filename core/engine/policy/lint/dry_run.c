/* A task of the policy is run for lint.c, in a world that says no to everything, or nothing. */
#include "engine/policy/host.h"

#define DRY_ASKED_MAX 64 /* requests at once */
#define DRY_STOPPED   3  /* the exit code by which LSB and systemd say "not running" */

struct dry_request {
    uint64_t id;       /* 0: free */
    int64_t sleeps_ms; /* -1: it is no sleep */
    bool connects;     /* If nobody answers it fails. Other requests are unknown then. */
    bool unanswered;
    world_done_fn *done;
    void *arg;
};

struct dry_world {
    struct world world;
    struct policy *policy;
    struct host_dry *dry;
    struct dry_request asked[DRY_ASKED_MAX];
    uint64_t last;
    bool silent; /* One request got no answer, and so will all that are made from now on. */
};

static uint64_t dry_start(
    struct world *world, const struct world_request *request, world_done_fn *done, void *arg)
{
    struct dry_world *w = (struct dry_world *)world;
    struct dry_request *free = w->asked;
    enum world_kind kind = request->kind;

    while (free < w->asked + DRY_ASKED_MAX - 1 && free->id != 0) {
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
        w->dry->line = run_own_line(w->policy->running);
    }
    return free->id;
}

static void dry_cancel(struct world *world, uint64_t id)
{
    struct dry_world *w = (struct dry_world *)world;

    for (int i = 0; i < DRY_ASKED_MAX; i++) {
        w->asked[i].id = w->asked[i].id == id ? 0 : w->asked[i].id;
    }
}

/* Sleeps end when nothing else is to be answered, the shortest first. */
static bool dry_answer_next(struct dry_world *w)
{
    struct world_result result = {.outcome = WORLD_FAIL, .code = -1, .out = "", .err = ""};
    struct dry_request *next = NULL, asked;

    for (int i = 0; i < DRY_ASKED_MAX; i++) {
        struct dry_request *one = &w->asked[i];

        if (one->id != 0 && (next == NULL || one->sleeps_ms < next->sleeps_ms)) {
            next = one;
        }
    }
    if (next == NULL) {
        return false;
    }
    asked = *next;
    next->id = 0;
    result.detail = asked.unanswered ? "timed out" : "refused";
    if (!asked.connects && asked.sleeps_ms < 0) {
        result.outcome = asked.unanswered ? WORLD_UNKNOWN : WORLD_FAIL;
        result.code = asked.unanswered ? -1 : DRY_STOPPED;
    }
    w->silent = w->silent || asked.unanswered;
    asked.done(asked.arg, asked.id, &result);
    return true;
}

static void dry_ended(void *arg, const struct policy_result *result)
{
    struct host_dry *dry = arg;

    dry->ended = true;
    dry->outcome = result->outcome;
}

void dry_run(struct policy *policy, enum policy_entry entry, int index, struct host_dry *dry)
{
    struct world *world = policy->world;
    struct world_ops ops = *world->ops;
    struct dry_world w = {.world.ops = &ops, .policy = policy, .dry = dry, .silent = dry->silent};
    int64_t deadline_ms = world_now_ms(world) + policy->table.rules.status_deadline_ms;
    struct policy_task *task;

    ops.start = dry_start;
    ops.cancel = dry_cancel;
    /* cppcheck-suppress autoVariables ; the pointer is restored below */
    policy->world = &w.world;
    task = policy_run(policy, entry, index, 0, deadline_ms, dry_ended, dry, NULL);
    for (int turn = 0; task != NULL && !dry->ended && turn < HOST_DRY_TURNS_MAX; turn++) {
        if (!dry_answer_next(&w)) {
            break;
        }
    }
    if (task != NULL && !dry->ended) {
        policy_cancel(task);
    }
    policy->world = world;
}

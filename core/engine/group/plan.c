/* A plan: what a person sees as one piece of work, as a list of steps, and what follows from how it
 * ends.
 *
 *   handover   one order after the other, as the table of decisions says (decide_move)
 *   restore    start… verify…|look, on the holder
 *   remedy     one remedy
 *   evict      stop… look, or a fence, of a server that runs the service without the baton
 *
 * The orders of a handover:
 *
 *   stop       [ask] [prepare] stop… look
 *   fence      is it off already… (fence look)…
 *   start      grant start… verify…|look
 *   undo       undo… stop… look, on the target, where the start has failed and another one is
 * better off
 */
#include "internal.h"

#include <assert.h>
#include <string.h>

bool plan_is_handover(enum group_plan_kind kind)
{
    return kind == GROUP_PLAN_FAILOVER || kind == GROUP_PLAN_FAILBACK || kind == GROUP_PLAN_MOVE ||
           kind == GROUP_PLAN_START;
}

bool plan_none(const struct group *g)
{
    return g->plan[0].kind == GROUP_PLAN_NONE && g->plan[1].kind == GROUP_PLAN_NONE;
}

bool plan_is_planned(enum group_plan_kind kind)
{
    return kind == GROUP_PLAN_FAILBACK || kind == GROUP_PLAN_MOVE;
}

/* The first node but `target` that is not confirmed out. Among peers the others are by the store.
 */
int plan_not_out(const struct group *g, int target)
{
    int i;

    for (i = 0; i < g->n_nodes; i++) {
        if (i != target && !g->node[i].confirmed_out && peer_is_self(g, i)) {
            return i;
        }
    }
    return GROUP_NOBODY;
}

/* Who forbids that `node` is started. A grant needs all others confirmed out, still as the
 * start begins. The holder that is started again where it is (`plan` NULL or a restore) has
 * its right already: only one that was last seen serving stands against it. */
int plan_rival(const struct group *g, const struct group_plan *plan, int node)
{
    int i;

    if ((plan != NULL && plan_is_handover(plan->kind)) || g->peers != NULL) {
        return plan_not_out(g, node);
    }
    for (i = 0; i < g->n_nodes; i++) {
        if (i != node && g->node[i].may_serve && !g->node[i].confirmed_out) {
            return i;
        }
    }
    return GROUP_NOBODY;
}

/* Take the target through its edge of the machine. In shadow it is only asked whether there
 * is one: nothing will come of it. */
static enum baton_err enter(
    struct group *g, struct group_effects *fx, enum group_plan_kind kind, int node, const char *why,
    struct baton_error *error)
{
    enum fsm_event event = kind == GROUP_PLAN_FAILBACK ? FSM_RECLAIM : FSM_PROMOTE;
    const struct group_node *n = &g->node[node];
    unsigned facts = FSM_IDLE | FSM_HOLDER_GONE;
    const struct fsm_row *row;

    if (!peer_is_self(g, node)) {
        return BATON_OK; /* its own Baton takes it there */
    }
    /* The policy's proposals have been refused by then; an operator's needed --force. */
    facts |= n->fit != GROUP_YES || n->state != FSM_STANDBY ? FSM_FORCED : 0;
    return g->shadow ? fsm_step(n->state, event, node_facts(g, node) | facts, &row, error)
                     : node_transit(g, fx, node, event, facts, why, error);
}

/* Who can't be asked to stop, or was asked in vain a moment ago. */
static bool is_fenced_first(const struct group *g, int node)
{
    return g->rules.fence_unconfirmed && g->now_ms >= g->fence_ms &&
           (!facts_seen(g, node) || node == facts_stuck(g));
}

/* Begin a plan. A handover takes the target through its edge of the machine first; where
 * the machine refuses, nothing has begun. `action` is the remedy's, else 0. `row` has given the
 * order; NULL: the table is asked later, or not at all. */
enum baton_err plan_begin(
    struct group *g, struct group_effects *fx, enum group_plan_kind kind, int node, int action,
    const struct decision_row *row, const char *why, struct baton_error *error)
{
    struct group_plan *plan = &g->plan[kind == GROUP_PLAN_EVICT ? 1 : 0];
    enum baton_err err;

    assert(plan->kind == GROUP_PLAN_NONE);
    if (shadow_reported(g, kind, node, action)) {
        return baton_fail(
            error, BATON_REFUSED, "in shadow nothing is done; this was already reported");
    }
    if (plan_is_handover(kind)) {
        err = enter(g, fx, kind, node, why, error);
        if (err != BATON_OK) {
            return err;
        }
    }
    plan = move_steps_open(g, kind, node, ++g->plan_id, why);
    plan->row = row;
    if (kind == GROUP_PLAN_EVICT && g->peers == NULL && is_fenced_first(g, node)) {
        move_steps_fence(g, plan, node);
    } else if (kind == GROUP_PLAN_EVICT) {
        move_steps_stop(g, plan, node);
    } else if (kind == GROUP_PLAN_REMEDY) {
        move_steps_add(g, plan, GROUP_STEP_REMEDY, node, action);
    } else if (kind == GROUP_PLAN_RESTORE) {
        move_steps_start(g, plan, node);
    }
    move_steps_record(g, fx, plan);
    move_steps_announce(g, fx, plan);
    return BATON_OK;
}

/* A handover that a restart interrupted after its grant goes on with its start steps:
 * they are safe to run twice. */
void plan_resume(struct group *g, struct group_effects *fx)
{
    int target = g->recorded.holder;
    enum group_plan_kind kind = (enum group_plan_kind)g->recorded.open.kind;
    struct group_plan *plan;

    g->recorded.open.kind = GROUP_PLAN_NONE;
    g->holder = target;
    g->node[target].confirmed_out = false;
    node_transit(
        g, fx, target, FSM_RESUMED, kind == GROUP_PLAN_FAILBACK ? FSM_PLANNED_BACK : 0,
        "interrupted by a restart after the grant: it goes on", NULL);
    plan = move_steps_open(
        g, kind, target, g->recorded.open.id,
        "interrupted by a restart after the grant: it goes on");
    plan->from = GROUP_NOBODY;
    plan->granted = true;
    move_steps_start(g, plan, target);
    effects_record(g, fx, GROUP_REC_NOTE, plan->why)->plan_id = plan->id;
    move_steps_announce(g, fx, plan);
}

void plan_close(
    struct group *g, struct group_effects *fx, struct group_plan *plan, enum group_outcome outcome,
    const char *why)
{
    struct group_record *record = effects_record(g, fx, GROUP_REC_PLAN_END, why);

    record->plan_id = plan->id;
    record->plan_kind = (int)plan->kind;
    record->node = plan->target;
    record->outcome = (int)outcome;
    SET_TEXT(record->name, group_plan_name(plan->kind));
    plan->kind = GROUP_PLAN_NONE;
}

/* This Baton has lost the right to go on: the plan ends where it is, and nothing is undone. */
void plan_abandon(
    struct group *g, struct group_effects *fx, struct group_plan *plan, const char *why)
{
    bool taking = plan_is_handover(plan->kind) && peer_is_self(g, plan->target);

    if (plan->kind == GROUP_PLAN_NONE) {
        return;
    }
    step_abandon(g, fx, plan, why);
    plan_close(g, fx, plan, GROUP_FAIL, why);
    if (taking && plan->granted && g->peers == NULL) {
        node_release(g, fx, plan->target, why);
    }
    if (taking) {
        node_transit(g, fx, plan->target, plan->granted ? FSM_LOST : FSM_CANCELLED, 0, why, NULL);
    }
}

static void completed(struct group *g, struct group_effects *fx, struct group_plan *plan)
{
    enum group_plan_kind kind = plan->kind;
    int target = plan->target;
    bool taken_up = kind == GROUP_PLAN_RESTORE && plan->steps[0].kind == GROUP_STEP_GRANT;
    bool was_fit = plan_is_handover(kind) && g->forced != target;
    char why[GROUP_TEXT_MAX];

    FORMAT_TEXT(
        why, "%s done in %lld ms", group_plan_name(kind), (long long)(g->now_ms - plan->began_ms));
    plan_close(g, fx, plan, GROUP_OK, why);
    if (!peer_is_self(g, target)) {
        effects_notice(
            fx, GROUP_NOTICE_LEASE, target,
            "the baton is passed to %s, epoch %lld: its own Baton "
            "starts it there",
            group_node_name(g, target), (long long)g->epoch);
        return;
    }
    g->node[target].must_stop = false;
    node_counted(g, target, GROUP_UNSURE); /* the last count of its parts may be from half-way */
    if (kind == GROUP_PLAN_RESTORE || kind == GROUP_PLAN_REMEDY) { /* its probes say more */
        g->node[target].restore_owed = g->node[target].incomplete = false;
    }
    if (kind != GROUP_PLAN_EVICT) {
        node_forget_starting(
            g, target, !plan_is_handover(kind) && !taken_up, was_fit ? plan->began_ms : -1);
    }
    if (plan_is_handover(kind)) {
        node_transit(g, fx, target, FSM_COMPLETED, FSM_VERIFIED, why, NULL);
        effects_notice(
            fx, GROUP_NOTICE_COMPLETED, target, "%s to %s done in %lld ms, epoch %lld",
            group_plan_name(kind), group_node_name(g, target),
            (long long)(g->now_ms - plan->began_ms), (long long)g->epoch);
    } else if (!taken_up) {
        effects_notice(
            fx, kind == GROUP_PLAN_EVICT ? GROUP_NOTICE_ROGUE : GROUP_NOTICE_REMEDY, target,
            "%s: %s", group_node_name(g, target), why);
    }
    effects_look(fx, target);
}

/* Did this plan ask the holder that still is the holder to stop; `done`: and did a part of it? */
static bool stopped_holder(const struct group *g, const struct group_plan *plan, bool done)
{
    int i;

    for (i = 0; i < plan->n_steps; i++) {
        const struct group_step_state *step = &plan->steps[i];

        if (step->kind == GROUP_STEP_STOP && step->node == g->holder && step->attempt > 0 &&
            (!done || step->status == GROUP_STEP_DONE)) {
            return true;
        }
    }
    return false;
}

/* The handover ends before the grant. */
void plan_cancelled(
    struct group *g, struct group_effects *fx, struct group_plan *plan, const char *why)
{
    enum group_plan_kind kind = plan->kind;
    int target = plan->target;

    if (g->shadow) {
        shadow_end(g, fx, plan, "%s", why);
        return;
    }
    if (g->holder != GROUP_NOBODY && stopped_holder(g, plan, false)) {
        g->node[g->holder].restore_owed = true;
        g->node[g->holder].incomplete = stopped_holder(g, plan, true);
        g->node[g->holder].confirmed_out = g->node[g->holder].confirmed_out && g->peers == NULL;
        effects_look(fx, g->holder);
    }
    if (g->holder != GROUP_NOBODY && g->peers == NULL && !plan_is_planned(kind)) {
        g->node[g->holder].dropped = !facts_seen(g, g->holder);
    }
    plan_close(g, fx, plan, GROUP_FAIL, why);
    if (peer_is_self(g, target)) {
        node_transit(g, fx, target, FSM_CANCELLED, 0, why, NULL);
    }
    effects_notice(
        fx, GROUP_NOTICE_CANCELLED, target, "%s to %s cancelled: %s", group_plan_name(kind),
        group_node_name(g, target), why);
    if (plan_is_planned(kind)) {
        g->rest_until_ms = g->now_ms + GROUP_REST_MS;
    }
}

/* The handover ends after the grant; its undoing, if any, is over, as far as it went. */
void plan_failed(struct group *g, struct group_effects *fx, struct group_plan *plan)
{
    enum group_plan_kind kind = plan->kind;
    bool undone = plan->undoing;
    int target = plan->target;
    char why[GROUP_TEXT_MAX];

    SET_TEXT(why, plan->why); /* what failed; see plan_step_failed */
    if (g->node[target].confirmed_out) {
        if (g->peers == NULL) {
            struct group_record *record = effects_record(g, fx, GROUP_REC_RELEASE, why);

            record->node = target;
            record->plan_id = plan->id;
        }
        g->holder = GROUP_NOBODY;
        node_new_role(g, target);
    }
    plan_close(g, fx, plan, GROUP_FAIL, why);
    node_transit(g, fx, target, FSM_FAILED, 0, why, NULL);
    if (plan_is_planned(kind)) {
        g->rest_until_ms = g->now_ms + GROUP_REST_MS;
    }
    effects_notice(
        fx, GROUP_NOTICE_FAILED, target, "%s to %s failed%s%s: %s", group_plan_name(kind),
        group_node_name(g, target), undone ? " and is undone" : "",
        undone && g->holder == target ? ", but can't be confirmed out: it keeps the baton" : "",
        why);
}

static bool last_fence_of(const struct group_plan *plan)
{
    int i;

    for (i = plan->step + 1; i < plan->n_steps; i++) {
        if (plan->steps[i].kind == GROUP_STEP_FENCE &&
            plan->steps[i].node == plan->steps[plan->step].node) {
            return false;
        }
    }
    return true;
}

/* A planned move leaves a server that is well. Where the first stop fails there, all of it still
 * runs: to stop the rest would only take the service away. */
static bool is_called_off(const struct group *g, const struct group_plan *plan)
{
    const struct group_step_state *step = &plan->steps[plan->step];
    int i;

    for (i = 0; i < plan->step; i++) {
        if (plan->steps[i].kind == GROUP_STEP_STOP && plan->steps[i].status == GROUP_STEP_DONE) {
            return false;
        }
    }
    return plan_is_planned(plan->kind) && step->node == plan->from && !step->unasked &&
           g->node[step->node].state == FSM_ACTIVE;
}

static void restore_failed(
    struct group *g, struct group_effects *fx, struct group_plan *plan, const char *why)
{
    effects_notice(fx, GROUP_NOTICE_REMEDY, plan->target, "restore failed: %s", why);
    node_start_failed(g, plan->target);
    plan_close(g, fx, plan, GROUP_FAIL, why);
}

/* The holder does not serve: nothing of what is still to come would help. Whether it is undone, and
 * who is next, the table says. */
static void start_failed(
    struct group *g, struct group_effects *fx, struct group_plan *plan, const char *why)
{
    const struct group_step_state *step = &plan->steps[plan->step];

    g->node[plan->target].must_stop = true;
    g->node[plan->target].incomplete = step->kind == GROUP_STEP_START;
    if (!plan->granted) {
        restore_failed(g, fx, plan, why);
        return;
    }
    SET_TEXT(plan->why, why);
    node_start_failed(g, plan->target);
    node_looked(g, plan->target, step->unasked ? GROUP_UNSURE : GROUP_NO, g->now_ms, step->detail);
    plan->n_steps = plan->step + 1;
    plan->step++;
}

/* The current step has failed for good. What now? */
void plan_step_failed(struct group *g, struct group_effects *fx, struct group_plan *plan)
{
    const struct group_step_state *step = &plan->steps[plan->step];
    char why[GROUP_TEXT_MAX], words[GROUP_TEXT_MAX];

    FORMAT_TEXT(
        why, "%s on %s: %s", group_step_words(g, step->kind, step->action, words, sizeof words),
        group_node_name(g, step->node), step->detail);
    if (g->shadow && !shadow_goes_on(plan)) {
        shadow_end(g, fx, plan, "%s", why);
        return;
    }
    switch (step->kind) {
    case GROUP_STEP_ASK:
        FORMAT_TEXT(why, "vetoed by a before-move hook: %s", step->detail);
        plan_cancelled(g, fx, plan, why);
        return;
    case GROUP_STEP_PREPARE:
        peer_declined(g, step->node);
        FORMAT_TEXT(
            why, "nothing was stopped, because %s %s to take over: %s%s",
            group_node_name(g, step->node), step->unasked ? "did not agree" : "refused",
            step->detail, step->unasked ? ". Check that batond runs there and reaches etcd" : "");
        plan_cancelled(g, fx, plan, why);
        return;
    case GROUP_STEP_GRANT:
        if (!plan_is_handover(plan->kind)) { /* it serves, and is taken up again in a moment */
            plan_close(g, fx, plan, GROUP_FAIL, why);
            return;
        }
        plan_cancelled(g, fx, plan, why);
        return;
    case GROUP_STEP_START:
    case GROUP_STEP_VERIFY:
        start_failed(g, fx, plan, why);
        return;
    case GROUP_STEP_REMEDY:
        g->node[plan->target].must_stop = true;
        effects_notice(fx, GROUP_NOTICE_REMEDY, plan->target, "remedy failed: %s", why);
        plan_close(g, fx, plan, GROUP_FAIL, why);
        return;
    case GROUP_STEP_LOOK:
        if (plan->kind == GROUP_PLAN_RESTORE || (plan->granted && !plan->undoing)) {
            start_failed(g, fx, plan, why);
            return;
        }
        break; /* not confirmed out: what follows decides */
    case GROUP_STEP_FENCE:
        if (last_fence_of(plan) && !g->shadow && g->fence_fails == 0) {
            effects_notice(fx, GROUP_NOTICE_HOLD, step->node, "no fence worked: %s", why);
        }
        break;
    case GROUP_STEP_STOP:
        if (is_called_off(g, plan)) {
            plan_cancelled(g, fx, plan, why);
            return;
        }
        break; /* the look after it decides */
    case GROUP_STEP_STATUS:
    case GROUP_STEP_UNDO:
    case GROUP_STEP_RELEASE:
        break;
    }
    plan->step++;
}

/* All steps of an eviction are over: is it out? */
static void evicted(struct group *g, struct group_effects *fx, struct group_plan *plan)
{
    int node = plan->target;

    if (plan->steps[0].kind == GROUP_STEP_RELEASE) {
        plan_close(g, fx, plan, GROUP_OK, plan->why);
        return;
    }
    if (g->node[node].confirmed_out) {
        completed(g, fx, plan);
        return;
    }
    if (g->shadow) {
        shadow_end(g, fx, plan, "it can't be stopped or confirmed out");
        return;
    }
    plan_close(g, fx, plan, GROUP_FAIL, "it can't be stopped or confirmed out");
    if (g->node[node].serving == GROUP_YES) {
        hold_until_out(
            g, fx, GROUP_HOLD_UNCONFIRMED, node,
            "%s serves without the baton and can't be stopped: switch it off", g->node[node].name);
    }
}

/* An order to stop or to fence a server has ended, and it may still run the service. */
static void note_failure(struct group *g, const struct group_plan *plan)
{
    const struct group_step_state *last = &plan->steps[plan->n_steps - 1];
    struct group_node *n = &g->node[last->node];

    if (last->kind != GROUP_STEP_LOOK || n->confirmed_out || (plan->granted && !plan->undoing)) {
        return;
    }
    if (n->serving == GROUP_NO && n->role_ms >= last[-1].ended_ms &&
        g->now_ms >= n->start_until_ms) {
        n->confirmed_out = true; /* another look has seen it stopped since */
        return;
    }
    if (last[-1].kind == GROUP_STEP_FENCE) {
        g->fence_fails++;
        g->fence_ms =
            g->now_ms + hold_backoff_ms(GROUP_STOP_AGAIN_MS, 2, g->fence_fails, GROUP_AGAIN_MAX_MS);
    } else {
        n->stop_fails++;
        g->stuck = last->node;
        g->stuck_asked = last->status != GROUP_STEP_SKIPPED;
        g->stuck_until_ms =
            g->now_ms + hold_backoff_ms(
                            GROUP_STOP_AGAIN_MS, 4, n->stop_fails,
                            node_is_well(g, last->node) ? GROUP_DAY_MS : GROUP_AGAIN_MAX_MS);
    }
}

/* All steps are over that it has so far. */
static void plan_ended(struct group *g, struct group_effects *fx, struct group_plan *plan)
{
    bool good = plan->n_steps > 0 && plan->steps[plan->n_steps - 1].status == GROUP_STEP_DONE;

    if (plan->n_steps > 0 && plan->kind != GROUP_PLAN_RESTORE) {
        note_failure(g, plan);
    }
    if (plan->kind == GROUP_PLAN_EVICT) {
        evicted(g, fx, plan);
    } else if (plan->undoing) {
        plan_failed(g, fx, plan);
    } else if (!plan_is_handover(plan->kind) || (plan->granted && good)) {
        completed(g, fx, plan);
    } else {
        decide_move(g, fx, plan);
    }
}

/* Go on as far as it goes without waiting. */
void plan_advance(struct group *g, struct group_effects *fx, struct group_plan *plan)
{
    while (plan->kind != GROUP_PLAN_NONE) {
        if (plan->step == plan->n_steps) {
            plan_ended(g, fx, plan);
        } else if (!step_advance(g, fx, plan)) {
            return;
        }
    }
}

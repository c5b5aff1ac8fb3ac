/* One step: recorded before it runs, run, ended, tried again.
 *
 *   PENDING → RECORDING → RUNNING → DONE | FAILED
 *                ↑           ↓
 *                └────── RESTING
 */
#include "internal.h"

#include <assert.h>
#include <string.h>

static struct group_step_ref ref_of(const struct group *g, const struct group_plan *plan)
{
    return (struct group_step_ref){(int)(plan - g->plan), plan->id, plan->epoch, plan->step,
                                   plan->steps[plan->step].attempt};
}

static struct group_record *record_any(
    struct group *g, struct group_effects *fx, const struct group_plan *plan, int index,
    enum group_record_kind kind, const char *text)
{
    const struct group_step_state *step = &plan->steps[index];
    struct group_record *record = effects_record(g, fx, kind, text);

    record->plan_id = plan->id;
    record->plan_kind = (int)plan->kind;
    record->epoch = plan->epoch;
    record->node = step->node;
    record->step = index;
    record->step_kind = step->kind;
    record->attempt = step->attempt;
    if (kind == GROUP_REC_STEP_BEGIN && step->row != NULL) {
        record->row = step->row->id;
        SET_TEXT(record->text, step->row->why);
    }
    group_step_words(g, step->kind, step->action, record->name, sizeof record->name);
    return record;
}

static void record_step(
    struct group *g, struct group_effects *fx, const struct group_plan *plan,
    enum group_record_kind kind, enum group_outcome outcome, const char *text)
{
    record_any(g, fx, plan, plan->step, kind, text)->outcome = (int)outcome;
}

static int64_t deadline_of(const struct group *g, const struct group_step_state *step)
{
    const struct group_action_rules *action = group_step_action(g, step->kind, step->action);

    if (step->kind == GROUP_STEP_STATUS && action->deadline_ms > GROUP_SILENT_MS) {
        return GROUP_SILENT_MS; /* then the power is cut whatever it would have said */
    }
    if (step->kind == GROUP_STEP_PREPARE) {
        return GROUP_PREPARE_MS;
    }
    return action != NULL ? action->deadline_ms : g->rules.look_deadline_ms;
}

/* A step that has nothing left to do, because what it is for is reached already. */
static bool needless(const struct group *g, const struct group_plan *plan)
{
    const struct group_step_state *step = &plan->steps[plan->step];
    const struct group_step_state *before = plan->step > 0 ? step - 1 : NULL;

    if (step->kind == GROUP_STEP_FENCE || step->kind == GROUP_STEP_STATUS ||
        (step->kind == GROUP_STEP_LOOK && before != NULL && before->kind == GROUP_STEP_FENCE)) {
        return g->node[step->node].confirmed_out;
    }
    if (step->kind == GROUP_STEP_RELEASE) {
        return !g->node[step->node].confirmed_out; /* then it keeps the baton */
    }
    /* A node that could not even be asked is not asked again and again. */
    return (step->kind == GROUP_STEP_STOP || step->kind == GROUP_STEP_LOOK) && before != NULL &&
           before->kind == GROUP_STEP_STOP && before->node == step->node && before->unasked;
}

static void new_attempt(const struct group *g, struct group_step_state *step)
{
    step->attempt++;
    step->status = GROUP_STEP_RECORDING;
    step->unasked = false;
    step->began_ms = g->now_ms;
}

/* The first start step is recorded with the grant: nobody serves meanwhile, and the disk need be
 * waited for only once. */
static void record_start(struct group *g, struct group_effects *fx, struct group_plan *plan)
{
    int index = plan->step + 1;

    if (index < plan->n_steps && plan->steps[index].kind == GROUP_STEP_START) {
        new_attempt(g, &plan->steps[index]);
        record_any(g, fx, plan, index, GROUP_REC_STEP_BEGIN, "")->epoch = g->epoch + 1;
        plan->steps[index].record_seq = g->seq;
    }
}

static void begin_recording(struct group *g, struct group_effects *fx, struct group_plan *plan)
{
    struct group_step_state *step = &plan->steps[plan->step];

    new_attempt(g, step);
    if (step->kind == GROUP_STEP_GRANT && g->peers == NULL) {
        struct group_record *record = effects_record(g, fx, GROUP_REC_GRANT, plan->why);

        record->epoch = g->epoch + 1;
        record->plan_id = plan->id;
        /* An operator's failover is none of the policy's. */
        record->plan_kind = (int)(plan->by_operator ? GROUP_PLAN_MOVE : plan->kind);
        record->node = plan->target;
        record->row = step->row->id;
        fencing_token_sign(g, record);
        record_start(g, fx, plan);
    } else {
        if (step->kind == GROUP_STEP_RELEASE && plan->undoing) {
            /* Durable before it is asked for: a restart must not serve with it again. */
            effects_record(g, fx, GROUP_REC_RELEASE, plan->why)->node = step->node;
        }
        record_step(g, fx, plan, GROUP_REC_STEP_BEGIN, GROUP_UNKNOWN, "");
    }
    step->record_seq = g->seq;
}

/* The record of the grant is durable: from here on the target holds the baton. */
static void granted(struct group *g, struct group_effects *fx, struct group_plan *plan)
{
    int from = g->holder;

    g->epoch++;
    g->token = g->own_token;
    plan->epoch = g->epoch;
    plan->granted = true;
    if (plan->kind == GROUP_PLAN_FAILOVER && !plan->by_operator) {
        hold_count_move(g);
        if (from != GROUP_NOBODY && from != plan->target) {
            g->node[from].given_up = true;
        }
    }
    node_granted(g, plan->target);
    g->node[plan->target].met = true;
    if (from != GROUP_NOBODY && from != plan->target) {
        bool out = g->node[from].confirmed_out;

        node_stepped_down(
            g, fx, from, out ? FSM_RELEASED : FSM_LOST,
            out ? "stopped and confirmed out" : "it serves again, without the baton");
    }
}

static void run_step_action(struct group *g, struct group_effects *fx, struct group_plan *plan)
{
    struct group_step_state *step = &plan->steps[plan->step];
    struct group_step_ref ref = ref_of(g, plan);

    step->status = GROUP_STEP_RUNNING;
    step->began_ms = g->now_ms;
    step->due_ms = g->now_ms + deadline_of(g, step);
    if (step->kind == GROUP_STEP_START) {
        g->node[step->node].confirmed_out = false;
    }
    effects_run(fx, GROUP_DO_RUN, &ref, step);
}

static int attempts_of(
    const struct group *g, const struct group_step_state *step, enum group_outcome outcome)
{
    const struct group_action_rules *action = group_step_action(g, step->kind, step->action);

    if (outcome == GROUP_UNKNOWN &&
        (step->kind == GROUP_STEP_LOOK || step->kind == GROUP_STEP_STOP ||
         step->kind == GROUP_STEP_START || step->kind == GROUP_STEP_UNDO)) {
        return 1; /* who can't be asked is not asked again: that takes its full time each time */
    }
    if (step->kind == GROUP_STEP_LOOK) {
        return GROUP_LOOK_TRIES; /* who still serves may be about to stop */
    }
    return action != NULL && step->kind != GROUP_STEP_STATUS ? action->attempts : 1;
}

/* It is seen stopped, but a start may still go on there: it is looked at again when that is over.
 */
static bool waits_for_start(
    const struct group *g, const struct group_step_state *step, enum group_outcome outcome)
{
    return step->kind == GROUP_STEP_LOOK && outcome == GROUP_FAIL &&
           g->now_ms < g->node[step->node].start_until_ms;
}

static void end_attempt(
    struct group *g, struct group_effects *fx, struct group_plan *plan, enum group_outcome outcome,
    bool good, const char *detail)
{
    struct group_step_state *step = &plan->steps[plan->step];
    const struct group_action_rules *action = group_step_action(g, step->kind, step->action);

    step->ended_ms = g->now_ms;
    SET_TEXT(step->detail, detail);
    record_step(g, fx, plan, GROUP_REC_STEP_END, outcome, detail);
    if (outcome == GROUP_UNKNOWN &&
        (step->kind == GROUP_STEP_START || step->kind == GROUP_STEP_REMEDY)) {
        node_may_start(g, step->node, step->due_ms);
    }
    if (good) {
        step->status = GROUP_STEP_DONE;
        plan->step++;
    } else if (waits_for_start(g, step, outcome)) {
        step->status = GROUP_STEP_RESTING;
        step->due_ms = g->node[step->node].start_until_ms;
    } else if (
        step->attempt < attempts_of(g, step, outcome) &&
        (action == NULL || action->patience_ms == 0 ||
         g->now_ms - step->began_ms < action->patience_ms)) {
        step->status = GROUP_STEP_RESTING;
        step->due_ms = g->now_ms + (action != NULL ? action->retry_ms : GROUP_LOOK_MS);
    } else {
        step->status = GROUP_STEP_FAILED;
        step->unasked = outcome == GROUP_UNKNOWN;
        plan_step_failed(g, fx, plan);
    }
}

/* Is this outcome what the step is for? Also keeps what it says of the node. */
static bool take_outcome(
    struct group *g, struct group_effects *fx, struct group_plan *plan, enum group_outcome outcome,
    const char *detail)
{
    struct group_step_state *step = &plan->steps[plan->step];
    struct group_node *n = &g->node[step->node];

    switch (step->kind) {
    case GROUP_STEP_STOP:
        if (outcome == GROUP_UNKNOWN) {
            node_looked(g, step->node, GROUP_UNSURE, step->began_ms, detail);
        }
        return outcome == GROUP_OK;
    case GROUP_STEP_LOOK: {
        bool wants_up = step->node == g->holder && !plan->undoing &&
                        (plan->granted || plan->kind == GROUP_PLAN_RESTORE);

        bool fresh = node_looked(
            g, step->node,
            outcome == GROUP_OK     ? GROUP_YES
            : outcome == GROUP_FAIL ? GROUP_NO
                                    : GROUP_UNSURE,
            step->began_ms, detail);
        if (wants_up) {
            return outcome == GROUP_OK;
        }
        if (!fresh) {
            return n->confirmed_out; /* another look began later and is in already */
        }
        n->confirmed_out = (n->serving == GROUP_NO && g->now_ms >= n->start_until_ms) ||
                           (n->confirmed_out && outcome == GROUP_UNKNOWN);
        return n->confirmed_out;
    }
    case GROUP_STEP_STATUS:
    case GROUP_STEP_FENCE:
        if (outcome == GROUP_OK) {
            g->fence_fails = 0;
            n->confirmed_out = true;
            n->may_serve = false;
            n->start_until_ms = 0;
            n->serving = GROUP_NO;
            n->role_ms = g->now_ms;
            node_ask_anew(g, step->node);
        }
        return outcome == GROUP_OK;
    case GROUP_STEP_VERIFY:
        if (outcome == GROUP_OK) {
            node_looked(g, step->node, GROUP_YES, g->now_ms, "verified");
        }
        return outcome == GROUP_OK;
    case GROUP_STEP_GRANT:
    case GROUP_STEP_RELEASE: /* among peers only */
        return peer_asked(g, fx, plan, outcome, detail);
    case GROUP_STEP_PREPARE:
        if (outcome == GROUP_OK) {
            g->peers->declines[step->node] = 0;
            g->peers->declined_until_ms[step->node] = 0;
        }
        return outcome == GROUP_OK;
    default:
        return outcome == GROUP_OK;
    }
}

/* The step was not made, because this is a shadow: here the decision ends. */
static void shadowed(
    struct group *g, struct group_effects *fx, struct group_plan *plan, const char *detail)
{
    struct group_step_state *step = &plan->steps[plan->step];
    char words[GROUP_TEXT_MAX];

    step->ended_ms = g->now_ms;
    step->status = GROUP_STEP_SKIPPED;
    SET_TEXT(step->detail, detail);
    record_step(g, fx, plan, GROUP_REC_STEP_END, GROUP_UNKNOWN, detail);
    shadow_end(
        g, fx, plan, "%s on %s: %s",
        group_step_words(g, step->kind, step->action, words, sizeof words),
        group_node_name(g, step->node), detail);
}

void step_ended(struct group *g, struct group_effects *fx, const struct group_event *ev)
{
    const struct group_step_ref *ref = &ev->u.step_ended.ref;
    struct group_plan *plan = &g->plan[ref->plan_slot];
    bool good;

    if (plan->kind == GROUP_PLAN_NONE || plan->id != ref->plan_id || plan->step != ref->step ||
        plan->epoch != ref->epoch || plan->steps[plan->step].attempt != ref->attempt ||
        plan->steps[plan->step].status != GROUP_STEP_RUNNING) {
        effects_notice(
            fx, GROUP_NOTICE_STALE, GROUP_NOBODY,
            "a late end of step %d, attempt %d of handover %lld (epoch %lld) was dropped: %s",
            ref->step, ref->attempt, (long long)ref->plan_id, (long long)ref->epoch,
            ev->u.step_ended.detail);
        return;
    }
    if (g->shadow && ev->u.step_ended.shadowed) {
        shadowed(g, fx, plan, ev->u.step_ended.detail);
        return;
    }
    good = take_outcome(g, fx, plan, ev->u.step_ended.outcome, ev->u.step_ended.detail);
    if (!good && ev->u.step_ended.outcome == GROUP_OK &&
        plan->steps[plan->step].kind == GROUP_STEP_GRANT) {
        end_attempt(
            g, fx, plan, GROUP_UNKNOWN, false, "it came too late, or the lease is not proven now");
        return;
    }
    end_attempt(g, fx, plan, ev->u.step_ended.outcome, good, ev->u.step_ended.detail);
}

/* What happens outside has decided: the step that runs is stopped, whatever it would say. */
void step_abandon(
    struct group *g, struct group_effects *fx, struct group_plan *plan, const char *detail)
{
    struct group_step_state *step = &plan->steps[plan->step];
    struct group_step_ref ref = ref_of(g, plan);

    if (step->status == GROUP_STEP_RUNNING) {
        effects_run(fx, GROUP_DO_CANCEL, &ref, step);
    }
    if (step->attempt > 0 && step->status != GROUP_STEP_RESTING) {
        record_step(g, fx, plan, GROUP_REC_STEP_END, GROUP_UNKNOWN, detail);
    }
    step->status = GROUP_STEP_SKIPPED;
}

/* It is not waited for any longer. */
static void overdue(struct group *g, struct group_effects *fx, struct group_plan *plan)
{
    struct group_step_state *step = &plan->steps[plan->step];
    struct group_step_ref ref = ref_of(g, plan);
    char detail[GROUP_TEXT_MAX];

    effects_run(fx, GROUP_DO_CANCEL, &ref, step);
    if (g->now_ms < step->due_ms) {
        FORMAT_TEXT(detail, "%s does not answer any more", g->node[step->node].name);
    } else {
        FORMAT_TEXT(detail, "timed out after %lld ms", (long long)deadline_of(g, step));
    }
    if (step->kind == GROUP_STEP_GRANT || step->kind == GROUP_STEP_RELEASE) {
        peer_asked(g, fx, plan, GROUP_UNKNOWN, detail);
    }
    end_attempt(g, fx, plan, GROUP_UNKNOWN, false, detail);
}

/* What has become impossible since the step was recorded; false if it may run. Somebody may have
 * started another node since that was confirmed out, and among peers the lease may be gone. */
static bool is_outdated(struct group *g, struct group_plan *plan)
{
    struct group_step_state *step = &plan->steps[plan->step];
    bool starts = step->kind == GROUP_STEP_START;
    bool asks = step->kind == GROUP_STEP_GRANT || step->kind == GROUP_STEP_RELEASE;
    int rival = plan_rival(g, plan, step->node);

    if (g->peers != NULL && asks && !peer_asks(g, plan)) {
        SET_TEXT(step->detail, "not requested: the baton or the lease has changed");
    } else if (g->peers != NULL && starts && (g->holder != step->node || !peer_may_serve(g))) {
        SET_TEXT(step->detail, "not begun: the lease is not proven");
    } else if (starts && rival != GROUP_NOBODY) {
        FORMAT_TEXT(
            step->detail, "not begun: %s is not confirmed out any more (%s)", g->node[rival].name,
            g->node[rival].serving_why);
    } else {
        return false;
    }
    return true;
}

/* Who has to stop does not wait for the disk, nor does a look, which changes nothing. Nor does who
 * passes the baton on: the store is the record of that, and both disks work at once. */
static bool is_urgent(const struct group *g, const struct group_plan *plan)
{
    const struct group_step_state *step = &plan->steps[plan->step];

    return step->kind == GROUP_STEP_LOOK || step->kind == GROUP_STEP_STATUS ||
           (step->kind == GROUP_STEP_GRANT && !peer_is_self(g, step->node)) ||
           (g->peers != NULL && plan->kind == GROUP_PLAN_EVICT && step->kind != GROUP_STEP_RELEASE);
}

/* The power of a server that is only silent is not cut before then: a switch that learns anew, a
 * snapshot or a live migration takes a second or two. One that was asked to stop has had its time,
 * and one where nobody could look for long enough, too: its kernel may answer pings while nothing
 * else works there. */
static int64_t fence_ms(const struct group *g, const struct group_plan *plan)
{
    int node = plan->steps[plan->step].node;
    const struct group_node *n = &g->node[node];
    bool asked = node == facts_stuck(g) && g->stuck_asked;
    int64_t unseen_ms = node_unseen_ms(g, node) + GROUP_RESTORE_MS;

    if (asked || n->heard_ms == 0) {
        return 0;
    }
    return n->serving == GROUP_UNSURE && unseen_ms < n->heard_ms + GROUP_SILENT_MS
               ? unseen_ms
               : n->heard_ms + GROUP_SILENT_MS;
}

/* It is to be fenced because it was silent, and answers again. */
static bool answers_again(struct group *g, struct group_effects *fx, struct group_plan *plan)
{
    struct group_step_state *step = &plan->steps[plan->step];
    char why[GROUP_TEXT_MAX];

    if (!facts_seen(g, step->node) || (step->node == facts_stuck(g) && g->stuck_asked)) {
        return false;
    }
    step->status = GROUP_STEP_SKIPPED;
    FORMAT_TEXT(why, "%s answers again", g->node[step->node].name);
    node_forget_failures(g, step->node); /* they said only "no answer" */
    if (plan->granted) {
        plan_failed(g, fx, plan);
    } else if (plan_is_handover(plan->kind)) {
        plan_cancelled(g, fx, plan, why);
    } else {
        plan_close(g, fx, plan, GROUP_FAIL, why);
    }
    return true;
}

/* Let the current step go on. False where it has to wait. */
bool step_advance(struct group *g, struct group_effects *fx, struct group_plan *plan)
{
    struct group_step_state *step = &plan->steps[plan->step];

    switch (step->status) {
    case GROUP_STEP_PENDING:
        if (needless(g, plan)) {
            step->status = GROUP_STEP_SKIPPED;
            step->unasked = step->kind == GROUP_STEP_STOP;
            plan->step++;
            return true;
        }
        if (step->kind == GROUP_STEP_FENCE) {
            if (answers_again(g, fx, plan)) {
                return true;
            }
            if (g->now_ms < fence_ms(g, plan)) {
                return false;
            }
        }
        begin_recording(g, fx, plan);
        return is_urgent(g, plan);
    case GROUP_STEP_RESTING:
        if (g->now_ms < step->due_ms) {
            return false;
        }
        begin_recording(g, fx, plan);
        return is_urgent(g, plan);
    case GROUP_STEP_RECORDING:
        if (g->recorded_seq < step->record_seq && !is_urgent(g, plan)) {
            return false;
        }
        if (is_outdated(g, plan)) {
            record_step(g, fx, plan, GROUP_REC_STEP_END, GROUP_FAIL, step->detail);
            step->status = GROUP_STEP_FAILED;
            plan_step_failed(g, fx, plan);
            return true;
        }
        if (step->kind == GROUP_STEP_GRANT && g->peers == NULL) {
            granted(g, fx, plan);
            step->status = GROUP_STEP_DONE;
            plan->step++;
            return true;
        }
        run_step_action(g, fx, plan);
        return false;
    default: /* one that is over is not the current one */
        assert(step->status == GROUP_STEP_RUNNING);
        if (g->now_ms < step->due_ms + GROUP_LATE_MS && decide_waits_for(g, plan)) {
            return false;
        }
        overdue(g, fx, plan);
        return true;
    }
}

int64_t step_wake_ms(const struct group *g, const struct group_plan *plan)
{
    const struct group_step_state *step;

    if (plan->kind == GROUP_PLAN_NONE || plan->step == plan->n_steps) {
        return GROUP_NEVER_MS;
    }
    step = &plan->steps[plan->step];
    if (step->status == GROUP_STEP_RESTING) {
        return step->due_ms;
    }
    if (step->status == GROUP_STEP_PENDING && step->kind == GROUP_STEP_FENCE) {
        return fence_ms(g, plan);
    }
    return step->status == GROUP_STEP_RUNNING ? step->due_ms + GROUP_LATE_MS : GROUP_NEVER_MS;
}

/* The group's effects, carried out: records, steps, looks, notices. */
#include "internal.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

static void end_step(struct act_step *step, const struct policy_result *result)
{
    struct controller *c = step->controller;
    struct group_event event = controller_event(c, GROUP_EV_STEP_ENDED);

    step->busy = false;
    step->task = NULL;
    step->request = 0;
    event.u.step_ended.ref = step->ref;
    event.u.step_ended.outcome = result->outcome;
    event.u.step_ended.shadowed = result->shadowed;
    event.u.step_ended.status = result->status;
    event.u.step_ended.detail = result->detail;
    controller_feed(c, &event, NULL);
}

void executor_end(
    struct act_step *step, enum group_outcome outcome, bool shadowed, const char *detail)
{
    end_step(
        step, &(struct policy_result){.outcome = outcome, .shadowed = shadowed, .detail = detail});
}

static void task_over(void *arg, const struct policy_result *result)
{
    struct act_step *step = arg;
    struct controller *c = step->controller;

    if (result->broken) {
        controller_log(c, WORLD_ALERT, GROUP_NOBODY, "policy", "%s", result->detail);
    }
    end_step(step, result);
}

static void request_over(void *arg, uint64_t request, const struct world_result *result)
{
    (void)request;
    executor_end(arg, (enum group_outcome)result->outcome, result->shadowed, result->detail);
}

static enum policy_entry entry_of(enum group_step_kind kind)
{
    switch (kind) {
    case GROUP_STEP_STOP:
        return POLICY_RESOURCE_STOP;
    case GROUP_STEP_START:
        return POLICY_RESOURCE_START;
    case GROUP_STEP_POWER:
        return POLICY_FENCE_STATUS;
    case GROUP_STEP_FENCE:
        return POLICY_FENCE;
    case GROUP_STEP_KILL:
        return POLICY_RESOURCE_KILL;
    case GROUP_STEP_SYNC:
        return POLICY_SYNC;
    case GROUP_STEP_ARM:
        return POLICY_ARM;
    case GROUP_STEP_REMEDIATION:
        return POLICY_REMEDIATION;
    case GROUP_STEP_STATUS:
        return POLICY_STATUS;
    case GROUP_STEP_ASK:
    case GROUP_STEP_GRANT:
    case GROUP_STEP_RELEASE:
    case GROUP_STEP_PREPARE:
        break;
    }
    assert(!"the policy has no step of this kind");
    return POLICY_STATUS;
}

static void tell_step(struct controller *c, const struct group_effect *effect)
{
    const struct group_step_ref *ref = &effect->u.run.ref;
    struct group_record runs = {
        .kind = GROUP_REC_STEP_RUNS,
        .epoch = ref->epoch,
        .move_id = ref->step >= 0 ? c->group->move.id : 0,
        .move_kind = (int)c->group->move.kind,
        .node = effect->u.run.node,
        .step = ref->step,
        .attempt = ref->attempt,
        .step_kind = effect->u.run.kind};

    group_step_words(c->group, runs.step_kind, effect->u.run.action, runs.text, sizeof runs.text);
    controller_tell(c, &runs);
}

void executor_fail_soon(
    struct controller *c, const struct group_step_ref *ref, enum group_outcome outcome,
    const char *detail)
{
    struct group_event *event = &c->pending[c->n_pending];

    assert(c->n_pending < CONTROLLER_PENDING_MAX);
    *event = controller_event(c, GROUP_EV_STEP_ENDED);
    event->u.step_ended.ref = *ref;
    event->u.step_ended.outcome = outcome;
    event->u.step_ended.detail = c->pending_text[c->n_pending];
    snprintf(c->pending_text[c->n_pending], GROUP_TEXT_MAX, "%.*s", GROUP_TEXT_MAX - 1, detail);
    c->n_pending++;
}

static void effect_run(struct controller *c, const struct group_effect *effect)
{
    struct act_step *step = &c->step;

    assert(!step->busy);
    step->ref = effect->u.run.ref;
    step->kind = effect->u.run.kind;
    step->busy = true;
    tell_step(c, effect);
    if (step->kind == GROUP_STEP_STOP) {
        schedule_let_go(c, effect->u.run.node);
    }
    if (!fencing_token_hold(c, effect)) {
        executor_run(c, effect);
    }
}

void executor_run(struct controller *c, const struct group_effect *effect)
{
    const struct group_step_ref *ref = &effect->u.run.ref;
    struct act_step *step = &c->step;
    bool look = effect->u.run.kind == GROUP_STEP_STATUS;
    struct baton_error error;

    if (step->kind == GROUP_STEP_ASK) {
        step->request = hook_ask(
            c, &c->group->move, effect->u.run.deadline_ms - world_now_ms(c->world), request_over,
            step);
        return;
    }
    if (step->kind == GROUP_STEP_PREPARE) {
        prepare_run(c, step, effect->u.run.node);
        return;
    }
    if (step->kind == GROUP_STEP_GRANT || step->kind == GROUP_STEP_RELEASE) {
        grant_run(c, step, effect);
        return;
    }
    if (step->kind == GROUP_STEP_START && !guardian_control_stands(c)) {
        step->busy = false;
        executor_fail_soon(
            c, ref, GROUP_FAIL,
            "the guardian is not armed, and nothing is started without it: is baton-guardian "
            "running?");
        return;
    }
    step->task = policy_run(
        c->policy, entry_of(step->kind), look ? 0 : effect->u.run.action, effect->u.run.node,
        effect->u.run.deadline_ms, task_over, step, &error);
    if (step->task == NULL) {
        step->busy = false;
        executor_fail_soon(c, ref, GROUP_FAIL, error.text);
    }
}

static void effect_cancel(struct controller *c, struct act_step *step)
{
    if (step->busy && step->task != NULL) {
        policy_cancel(step->task);
    }
    if (step->busy && step->request != 0) {
        world_cancel(c->world, step->request);
    }
    prepare_cancel(c, step);
    grant_cancelled(c, step);
    fencing_token_forget(c);
    step->busy = false;
    step->task = NULL;
    step->request = 0;
}

/* A notice is of the plan that runs, or of the one that has just ended on its node: `ended`, or
 * NULL. */
static void tell_notice(
    struct controller *c, const struct group_record *record, const struct group_record *ended)
{
    struct group_record notice = *record;

    notice.move_kind =
        ended != NULL && ended->node == record->node ? ended->move_kind : (int)c->group->move.kind;
    controller_tell(c, &notice);
    if (notice.notice == GROUP_NOTICE_CANCELLED) {
        forward_cancelled(c, notice.text);
    }
}

static void keep_record(
    struct controller *c, const struct group_record *record, const struct group_record *ended)
{
    record_queue_add(c, record);
    readiness_loop_recorded(c, record);
    availability_record(c, record);
    if (record->kind == GROUP_REC_TRANSITION) {
        tell_notice(c, record, ended);
    } else if (record->kind == GROUP_REC_STEP_END || record->kind == GROUP_REC_GRANT) {
        controller_tell(c, record);
    }
}

void executor_effects(struct controller *c, const struct group_effects *effects)
{
    const struct group_record *ended = NULL;
    int i;

    for (i = 0; i < effects->count; i++) {
        const struct group_effect *effect = &effects->effect[i];

        switch (effect->kind) {
        case GROUP_DO_RECORD:
            keep_record(c, &effect->u.record, ended);
            if (effect->u.record.kind == GROUP_REC_MOVE_END &&
                effect->u.record.move_kind != (int)GROUP_MOVE_EVICT) {
                ended = &effect->u.record;
            } else if (effect->u.record.kind == GROUP_REC_MOVE_BEGIN) {
                ended = NULL;
            }
            break;
        case GROUP_DO_RUN:
            effect_run(c, effect);
            break;
        case GROUP_DO_CANCEL:
            effect_cancel(c, &c->step);
            break;
        case GROUP_DO_NOTICE:
            tell_notice(c, &effect->u.record, ended);
            break;
        case GROUP_DO_STATUS_CHECK:
            schedule_look_now(c, effect->u.look.node);
            break;
        }
    }
    record_queue_write(c);
}

void executor_stop(struct controller *c)
{
    effect_cancel(c, &c->step);
}

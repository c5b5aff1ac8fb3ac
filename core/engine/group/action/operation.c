/* Runs an operation: the steps (plan.c) that execute one row of the decision table on one node.
 *
 * A start or repair is then judged by new checks (recheck.c).
 * A failed operation is not rolled back; the decision table is consulted again. Only a stop that
 * would strand mail is, because the policy would otherwise complete the move as a failover. */
#include "internal.h"

#include <assert.h>

#define IN_FLIGHT_MS 200 /* a response may arrive this long after its server was switched off */

static bool is_fence_drill(const struct group *g)
{
    return g->operation.row != NULL && (g->operation.row->needs & DECISION_DRILL) != 0;
}

/* Returns true if a drain has failed with the operation's `error`, and the service starts again. */
static bool is_taken_back(const struct group *g)
{
    return progress_has_operation(g, DECISION_STOP) && g->operation.step.kind == GROUP_STEP_START;
}

static void load_current_step(struct group_operation *op)
{
    op->step = (struct group_step_state){.kind = op->list[op->cursor].kind,
                                         .node = op->list[op->cursor].node,
                                         .action = op->list[op->cursor].action};
}

void operation_begin(
    struct group *g, const struct decision_row *row, const struct situation_facts *facts)
{
    struct group_operation *op = &g->operation;
    int node = facts->server[row->server];
    bool ends_service = row->operation == DECISION_STOP || row->operation == DECISION_FENCE;
    /* Otherwise a repair is no attempt to cure the service. */
    bool has_fault = g->node[node].health.ok != GROUP_YES && !storage_is_missing(g, node);

    assert(op->row == NULL);
    assert(decision_begins_operation(row));
    assert(node != GROUP_NOBODY);
    assert(g->phase == GROUP_RUNNING);
    if (ends_service && !g->shadow) {
        assert(!group_node_is_clear(&g->node[node]));
    }
    if (row->operation == DECISION_FENCE) {
        assert(g->rules.n_fences > 0);
        assert(node != facts->server[DECISION_NEXT]);
    }
    *op = (struct group_operation){.row = row,
                                   .node = node,
                                   .optional = optional_find_due(g),
                                   .began_ms = g->now_ms,
                                   .was_whole = g->node[node].status.whole,
                                   .had_failure = condition_find(g, node, CONDITION_FAILED) >= 0,
                                   .failed_probes = group_failed_probes(g, node)};
    if (row->operation == DECISION_START || (row->operation == DECISION_REPAIR && has_fault)) {
        standing_begin_attempt(g, node);
    } else if (row->operation == DECISION_START_OPTIONAL) {
        optional_count_try(g, op->optional);
    }
    plan_build(g, facts);
    assert(op->count > 0);
    load_current_step(op);
}

/* Ends the operation. A service that Baton stopped or failed to start counts as down at once. The
 * policy gets a grace period after a repair, or if a resource died while a later one started. */
static void end_operation(struct group *g, struct group_effects *fx, bool done, const char *why)
{
    struct group_operation *op = &g->operation;
    struct group_node *n = &g->node[op->node];
    bool has_ended_start = done && op->step.kind == GROUP_STEP_START;
    bool started = progress_has_operation(g, DECISION_REPAIR) || has_ended_start;

    if (!progress_is_preemptible(g) && !g->shadow) {
        belief_set_failing(g, op->node, started && !n->status.whole);
    }
    if (progress_has_operation(g, DECISION_START_OPTIONAL)) {
        optional_begin_pause(g, op->optional);
    }
    failures_pause_repair(g);
    op->row = NULL;
    if (g->intent.kind == GROUP_MOVE_NONE) {
        move_end(g, fx, done, why);
    }
    if (!group_node_is_clear(n)) {
        effects_add_status_check(fx, op->node);
    }
    node_update_health(g, op->node);
}

/* Ends the operation as failed, together with the move request that caused it. */
static void fail_operation(struct group *g, struct group_effects *fx, const char *why)
{
    end_operation(g, fx, false, why);
    intent_end_move(g, fx, false, why);
}

void operation_interrupt(struct group *g, struct group_effects *fx, const char *why)
{
    if (g->operation.row != NULL) {
        step_cancel(g, fx, why);
        end_operation(g, fx, false, why);
    }
}

void operation_abort(struct group *g, struct group_effects *fx, const char *why)
{
    operation_interrupt(g, fx, why);
    intent_end_move(g, fx, false, why);
}

static void end_failed_stop(struct group *g, struct group_effects *fx, const char *why)
{
    failures_count_stop(g, g->operation.node, why);
    end_operation(g, fx, false, why);
}

/* Ends a stop that got no reply. Only the second in a row counts as failed, which allows a
 * fence. */
static void end_unanswered_stop(struct group *g, struct group_effects *fx, const char *why)
{
    const struct group_operation *op = &g->operation;

    belief_invalidate_status(g, op->node, op->step.detail);
    silence_miss_status(g, op->node, op->step.began_ms);
    silence_update(g, fx, op->node);
    if (failures_count_unanswered(g, op->node, op->began_ms)) {
        end_failed_stop(g, fx, why);
    } else {
        end_operation(g, fx, false, why);
    }
}

static void end_failed_fence(struct group *g, struct group_effects *fx, const char *why)
{
    if (g->fence_fails++ == 0 && !g->shadow) {
        effects_add_notice(fx, GROUP_NOTICE_BLOCKED, g->operation.node, "no fence worked: %s", why);
    }
    SET_TEXT(g->fence_error, why);
    g->fence_ms =
        g->now_ms + group_backoff_ms(GROUP_STOP_AGAIN_MS, 2, g->fence_fails, GROUP_AGAIN_MAX_MS);
    end_operation(g, fx, false, why);
}

/* Returns true for a repair that only puts addresses back. It interrupts nothing, so a successful
 * one uses no attempt. */
static bool only_restores_addresses(const struct group *g)
{
    const struct group_operation *op = &g->operation;

    for (int i = 0; i < op->count; i++) {
        bool starts_service =
            op->list[i].kind == GROUP_STEP_START && !g->rules.resource[op->list[i].action].address;

        if (op->list[i].kind == GROUP_STEP_STOP || starts_service) {
            return false;
        }
    }
    return progress_has_operation(g, DECISION_REPAIR) && op->step.kind == GROUP_STEP_START;
}

/* Ends an operation that has run all its steps. `last` describes the result of the last step. */
static void finish_operation(struct group *g, struct group_effects *fx, const char *last)
{
    const struct group_operation *op = &g->operation;
    const struct group_node *n = &g->node[op->node];

    if (is_fence_drill(g)) {
        fail_operation(g, fx, last);
    } else if (progress_has_operation(g, DECISION_FENCE)) {
        end_failed_fence(g, fx, last);
    } else if (progress_has_operation(g, DECISION_START_OPTIONAL)) {
        end_operation(g, fx, true, last);
    } else if (is_taken_back(g)) {
        recheck_begin(g, fx);
        operation_judge(g, fx);
    } else if (op->error[0] != '\0') {
        end_failed_stop(g, fx, op->error);
    } else if (!progress_has_operation(g, DECISION_STOP)) {
        if (only_restores_addresses(g)) {
            failures_refund_repair(g, op->node, g->move.remediation);
        }
        if (op->step.kind == GROUP_STEP_GRANT || g->shadow) {
            end_operation(g, fx, op->step.status == GROUP_STEP_DONE, last);
        } else {
            recheck_begin(g, fx);
            operation_judge(g, fx);
        }
    } else if (n->status.running == GROUP_YES) {
        end_failed_stop(g, fx, n->status.why);
    } else if (
        n->status.listener[0] != '\0' || n->identity.stranger ||
        fencing_token_is_unverified(g, op->node)) {
        end_operation(g, fx, false, node_unconfirmed_reason(g, op->node));
    } else if (n->status.unseen_resource[0] != '\0') {
        char why[GROUP_TEXT_MAX];

        FORMAT_TEXT(why, GROUP_UNSEEN_TEXT, n->status.unseen_resource);
        end_failed_stop(g, fx, why);
    } else {
        assert(n->status.running == GROUP_NO || op->step.kind == GROUP_STEP_SYNC);
        belief_apply(g, fx, op->node, EVIDENCE_STOPPED);
        end_operation(g, fx, true, last);
    }
}

/* A failed kill skips the remaining stops, so that no disk is unmounted under a running process. */
static void handle_stop_result(
    struct group *g, struct group_effects *fx, enum group_outcome outcome, const char *why)
{
    struct group_operation *op = &g->operation;
    const struct group_step_state *step = &op->step;
    bool is_kill = step->kind == GROUP_STEP_KILL;

    assert(step->node == op->node);
    assert(is_kill || op->list[op->cursor + 1].kind == GROUP_STEP_KILL);
    if (outcome == GROUP_OK) {
        belief_set_resource_state(g, op->node, step->action, GROUP_RESOURCE_STOPPED, step->detail);
        op->error[0] = '\0';
        op->cursor += !is_kill;
    } else if (outcome == GROUP_UNKNOWN) {
        end_unanswered_stop(g, fx, why);
    } else if (!g->rules.resource[step->action].exclusive) {
        op->cursor++;
    } else if (!is_kill) {
        SET_TEXT(op->error, why);
    } else {
        op->count = op->cursor + 1;
        plan_add_step(op, GROUP_STEP_STATUS, op->node, 0);
    }
}

static void handle_start_result(
    struct group *g, struct group_effects *fx, enum group_outcome outcome, const char *why)
{
    const struct group_step_state *step = &g->operation.step;
    bool slow = outcome == GROUP_FAIL && step_has_timed_out(g);
    const struct group_resource *r = &g->node[step->node].status.resource[step->action];
    bool works = r->status.state == GROUP_RESOURCE_RUNNING &&
                 serving_judge_health(g, step->node) == GROUP_YES;

    assert(step->node == g->operation.node);
    if (outcome != GROUP_OK && works && r->status.outside) {
        fail_operation(g, fx, why); /* An instance outside the unit has the port, and serves. */
        return;
    }
    if (outcome == GROUP_OK || (slow && works)) {
        belief_set_resource_state(
            g, step->node, step->action, GROUP_RESOURCE_RUNNING, step->detail);
        return;
    }
    if (slow && g->operation.start_ms == 0) {
        failures_count_timeout(g, step->node, step->action);
    }
    if (outcome != GROUP_UNKNOWN) {
        standing_suspect(g, step->node, why); /* It reads the state of the last report. */
    }
    belief_set_resource_state(
        g, step->node, step->action,
        slow || outcome == GROUP_UNKNOWN ? GROUP_RESOURCE_STARTING : GROUP_RESOURCE_FAILED, why);
    if (outcome == GROUP_UNKNOWN) {
        belief_invalidate_status(g, step->node, step->detail);
    }
    failures_count_start(g, step->node);
    fail_operation(g, fx, why);
}

/* A failed step of an optional resource counts against neither the node nor the service. Only a
 * stop goes on, with its kill. */
static void handle_optional_failure(
    struct group *g, struct group_effects *fx, enum group_outcome outcome, const char *why)
{
    const struct group_step_state *step = &g->operation.step;

    if (outcome == GROUP_FAIL && step->kind == GROUP_STEP_STOP) {
        SET_TEXT(g->operation.error, why);
        return;
    }
    if (outcome == GROUP_FAIL) {
        char words[GROUP_NAME_MAX], failure[GROUP_TEXT_MAX];

        group_format_step(g, step->kind, step->action, words, sizeof words);
        FORMAT_TEXT(failure, "\"%s\" failed: %s", words, step->detail);
        belief_set_resource_state(g, step->node, step->action, GROUP_RESOURCE_FAILED, step->detail);
        optional_note_failure(g, fx, step->action, failure);
    }
    end_operation(g, fx, false, why);
}

static void handle_resource_result(
    struct group *g, struct group_effects *fx, enum group_outcome outcome, const char *why)
{
    if (outcome != GROUP_OK && progress_has_operation(g, DECISION_START_OPTIONAL)) {
        handle_optional_failure(g, fx, outcome, why);
    } else if (g->operation.step.kind == GROUP_STEP_START) {
        handle_start_result(g, fx, outcome, why);
    } else {
        handle_stop_result(g, fx, outcome, why);
    }
}

static void handle_failed_drain(struct group *g, struct group_effects *fx, const char *why)
{
    struct group_operation *op = &g->operation;

    if (op->step.action == GROUP_DRAIN_OPEN) {
        fail_operation(g, fx, why);
        return;
    }
    SET_TEXT(op->error, why);
    plan_take_back_stops(g);
    if (op->cursor + 1 == op->count) {
        fail_operation(g, fx, why);
    }
}

/* Cancels a planned move before its first stop, if the target can no longer take over. */
static void judge_target(struct group *g, struct group_effects *fx, const char *why)
{
    const struct group_step_state *step = &g->operation.step;
    const struct group_node *target = &g->node[step->node];
    char text[GROUP_TEXT_MAX];

    if (step->status != GROUP_STEP_DONE) {
        fail_operation(g, fx, why);
    } else if (target->status.shutting_down || target->health.ok == GROUP_NO) {
        FORMAT_TEXT(text, "%s can't take over any more", target->name);
        fail_operation(g, fx, text);
    }
}

static void handle_status_result(struct group *g, struct group_effects *fx, const char *why)
{
    struct group_operation *op = &g->operation;
    const struct group_node *n = &g->node[op->node];

    if (plan_needs_status(g, op->step.node)) {
        char text[GROUP_TEXT_MAX];

        FORMAT_TEXT(
            text, "nothing was started, because the status check of %s does not end",
            g->node[op->step.node].name);
        fail_operation(g, fx, text);
        return;
    }
    if (progress_has_operation(g, DECISION_FENCE) || op->step.node != op->node ||
        op->error[0] != '\0') {
        return;
    }
    if (progress_has_operation(g, DECISION_STOP)) {
        if (n->status.running == GROUP_UNSURE) {
            end_unanswered_stop(g, fx, why);
        } else if (n->status.running == GROUP_NO && n->status.has_share) {
            plan_add_step(op, GROUP_STEP_SYNC, op->node, 0);
        }
    } else if (
        n->status.running == GROUP_UNSURE || n->status.listener[0] != '\0' ||
        n->status.shutting_down) {
        end_operation(g, fx, false, why);
    } else {
        plan_add_repair_steps(g);
    }
}

/* Marks the fenced node as stopped, and ends the operation. */
static void finish_fence(struct group *g, struct group_effects *fx, const char *why)
{
    assert(g->operation.row != NULL);
    g->fence_fails = 0;
    belief_apply_stop(g, fx, g->operation.node, EVIDENCE_FENCED, "fenced");
    end_operation(g, fx, true, why);
}

void operation_note_fence(struct group *g, struct group_effects *fx, const struct group_event *ev)
{
    int node = ev->u.fenced.node;

    if (!group_node_is_clear(&g->node[node]) &&
        g->node[node].contact.returned_ms <= ev->u.fenced.began_ms) {
        g->node[node].fenced_ms = g->now_ms;
        if (ev->u.fenced.is_silent) {
            silence_end_wait(g, node);
        }
        effects_add_notice(fx, GROUP_NOTICE_NOTED, node, "%s", ev->u.fenced.why);
        effects_add_note(g, fx, node, "fenced", ev->u.fenced.why);
    }
}

/* The fence may have hit the wrong machine, so it counts only once the node has fallen silent. */
void operation_apply_fence(struct group *g, struct group_effects *fx, int node)
{
    struct group_node *n = &g->node[node];
    const char *why = "another group has fenced the server";
    bool is_fencing = progress_is_on_node(g, node) && progress_has_operation(g, DECISION_FENCE);

    if (g->wanted == GROUP_WANT_PAUSED || n->identity.stranger || group_node_is_clear(n) ||
        n->contact.heard_ms > n->fenced_ms + IN_FLIGHT_MS) {
        n->fenced_ms = 0;
    }

    bool still_answers = group_is_node_reachable(g, node) && !is_fencing;

    if (n->fenced_ms == 0 || still_answers) {
        return;
    }
    n->fenced_ms = 0;
    if (progress_is_on_node(g, node)) {
        step_cancel(g, fx, why);
        finish_fence(g, fx, why);
    } else {
        belief_apply_stop(g, fx, node, EVIDENCE_FENCED, "fenced");
        node_update_health(g, node);
    }
    if (g->intent.kind != GROUP_MOVE_NONE && g->intent.target == node) {
        operation_abort(g, fx, why);
    }
}

/* In a fence test, judges the status of the fenced node: the test fails if the service still runs.
 * If all resources show as stopped, the move continues with an ordinary stop, to make sure. */
static void judge_fence_test(struct group *g, struct group_effects *fx, const char *why)
{
    const struct group_node *n = &g->node[g->operation.node];
    char text[GROUP_TEXT_MAX];

    if (n->status.running == GROUP_YES) {
        FORMAT_TEXT(text, "the fence has reported success, but %s still runs the service", n->name);
        fail_operation(g, fx, text);
    } else if (n->status.running == GROUP_NO) {
        g->intent.fences = false;
        end_operation(g, fx, true, why);
    } else {
        finish_fence(g, fx, why);
    }
}

static void format_step_result(const struct group *g, char why[GROUP_TEXT_MAX])
{
    const struct group_step_state *step = &g->operation.step;
    const char *node = group_node_name(g, step->node);
    char words[GROUP_TEXT_MAX];

    if (step->kind == GROUP_STEP_ASK && !g->shadow) {
        effects_format_text(why, GROUP_TEXT_MAX, "vetoed by a before-move hook: %s", step->detail);
    } else {
        effects_format_text(
            why, GROUP_TEXT_MAX, "%s on %s: %s",
            group_format_step(g, step->kind, step->action, words, sizeof words), node,
            step->detail);
    }
}

/* Returns true for a remediation that began without the share. It may have to stop the service, so
 * only the share's probe judges it, and its failure is no fault of the node. */
static bool repairs_share(const struct group *g)
{
    const struct group_operation *op = &g->operation;

    return op->step.kind == GROUP_STEP_REMEDIATION &&
           (op->failed_probes & storage_list_probes(g, op->node)) != 0;
}

/* Returns true, and writes the reason, if the recheck shows that the service still fails. */
static bool explain_failed_recheck(const struct group *g, char why[GROUP_TEXT_MAX])
{
    const struct group_operation *op = &g->operation;
    const struct group_node *n = &g->node[op->node];
    uint32_t failed = recheck_failed_probes(g);

    if (op->node != g->owner || progress_is_preemptible(g) || override_is_owner_pinned(g) ||
        group_find_resource(g, op->node, GROUP_RESOURCE_STARTING) >= 0) {
        return false;
    }
    if (repairs_share(g)) {
        failed &= storage_list_probes(g, op->node);
    }
    if (failed != 0 && n->health.verdict == GROUP_NO) {
        int probe = __builtin_ctz(failed);

        effects_format_text(
            why, GROUP_TEXT_MAX, "the probe %s still fails on %s: %s", g->rules.probe[probe].name,
            n->name, n->health.probe[probe].detail);
        return true;
    }
    if (op->step.kind == GROUP_STEP_REMEDIATION && !n->status.whole && !repairs_share(g)) {
        effects_format_text(
            why, GROUP_TEXT_MAX, "the service is still down on %s: %s", n->name, n->status.why);
        return true;
    }
    return false;
}

/* Continues the operation with a spared resource that has not survived. False if there is none. */
static bool restart_follower(struct group *g)
{
    struct group_operation *op = &g->operation;
    int follower = g->node[op->node].status.is_current ? restart_find_follower(g) : -1;

    if (follower < 0) {
        return false;
    }
    op->recheck = (struct group_recheck){};
    op->failed_probes |= group_failed_probes(g, op->node);
    plan_restart_follower(g, follower);
    load_current_step(op);
    return true;
}

bool operation_judge(struct group *g, struct group_effects *fx)
{
    const struct group_operation *op = &g->operation;
    bool has_error = op->step.kind == GROUP_STEP_REMEDIATION && op->step.status != GROUP_STEP_DONE;
    char result[GROUP_TEXT_MAX], failure[GROUP_TEXT_MAX];

    if (!recheck_advance(g, fx)) {
        return false;
    }
    if (restart_follower(g)) {
        return true;
    }
    format_step_result(g, result);
    if (explain_failed_recheck(g, failure)) {
        if (!repairs_share(g)) {
            standing_suspect(g, op->node, failure);
        }
        fail_operation(g, fx, has_error ? result : failure);
        return true;
    }
    if (op->step.kind == GROUP_STEP_START && !is_taken_back(g)) {
        standing_handle_start(g, fx, op->node);
    }
    bool has_cured_probe = (op->recheck.probes & ~group_failed_probes(g, op->node)) != 0;

    if (has_cured_probe && g->node[op->node].health.verdict == GROUP_NO) {
        node_set_verdict(g, op->node, GROUP_UNSURE, "just started");
    }
    if (is_taken_back(g)) {
        fail_operation(g, fx, op->error);
    } else {
        end_operation(g, fx, !has_error, result);
    }
    return true;
}

void operation_handle_outcome(struct group *g, struct group_effects *fx, enum group_outcome outcome)
{
    struct group_operation *op = &g->operation;
    char why[GROUP_TEXT_MAX];

    format_step_result(g, why);
    if (op->step.status == GROUP_STEP_SKIPPED) {
        fail_operation(g, fx, why);
        return;
    }
    switch (op->step.kind) {
    case GROUP_STEP_STOP:
    case GROUP_STEP_KILL:
    case GROUP_STEP_START:
        handle_resource_result(g, fx, outcome, why);
        break;
    case GROUP_STEP_STATUS:
        if (is_fence_drill(g) && op->step.node == op->node) {
            judge_fence_test(g, fx, why);
        } else if (progress_has_operation(g, DECISION_STOP) && op->step.node != op->node) {
            judge_target(g, fx, why);
        } else {
            handle_status_result(g, fx, why);
        }
        break;
    case GROUP_STEP_SYNC:
        if (outcome == GROUP_UNKNOWN) {
            end_unanswered_stop(g, fx, why);
        } else if (outcome == GROUP_FAIL) {
            end_failed_stop(g, fx, why);
        }
        break;
    case GROUP_STEP_DRAIN:
        if (outcome != GROUP_OK) {
            handle_failed_drain(g, fx, why);
        }
        break;
    case GROUP_STEP_ARM:
        if (outcome != GROUP_OK) {
            belief_invalidate_status(g, op->node, op->step.detail);
            failures_count_start(g, op->node);
            fail_operation(g, fx, why);
        }
        break;
    case GROUP_STEP_POWER:
    case GROUP_STEP_FENCE:
        if (outcome == GROUP_OK && is_fence_drill(g) && serving_is_seen(g, op->node)) {
            plan_add_step(op, GROUP_STEP_STATUS, op->node, 0);
        } else if (outcome == GROUP_OK) {
            finish_fence(g, fx, why);
        }
        break;
    case GROUP_STEP_REMEDIATION: /* Even a command that fails may have cured the service. */
        break;
    default:
        if (outcome != GROUP_OK) {
            fail_operation(g, fx, why);
        }
    }
    if (op->row != NULL && ++op->cursor < op->count) {
        load_current_step(op);
    } else if (op->row != NULL) {
        finish_operation(g, fx, why);
    }
}

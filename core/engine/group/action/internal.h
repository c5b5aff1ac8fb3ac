/* Layer 3 of 5, the action: how is it done?
 *
 * It turns one row of the decision table into steps, runs them, and tells the knowledge layer their
 * results. It changes the owner and the epoch, the requested move, the operation and the block. It
 * never chooses a row.
 *
 *   operation.c   begins and ends an operation, and handles the results of its steps
 *   plan.c        chooses the steps of an operation
 *   restart.c     chooses the resources that a repair restarts
 *   step.c        records, runs and retries one step
 *   owner.c       grants and releases the ownership of the group
 *   intent.c      keeps the requested move until it is fulfilled or cancelled
 *   move.c        creates the records and notices of a move
 *   blocked.c     blocks and unblocks the group
 *   shadow.c      reports what a group in shadow mode would do */
#pragma once

#include "engine/group/knowledge/internal.h"

/* operation.c */
void operation_begin(
    struct group *g, const struct decision_row *row, const struct situation_facts *facts);
/* Handles the final outcome of the current step, then loads the next step or ends the operation. */
void operation_handle_outcome(
    struct group *g, struct group_effects *fx, enum group_outcome outcome);
/* Cancels the current operation, if there is one, and keeps the move request. */
void operation_interrupt(struct group *g, struct group_effects *fx, const char *why);
/* Cancels the current operation and the move request. Completed steps are not rolled back. */
void operation_abort(struct group *g, struct group_effects *fx, const char *why);
/* operation_note_fence handles GROUP_EV_FENCED. operation_apply_fence then confirms the node as
 * stopped, as soon as it may. */
void operation_note_fence(struct group *g, struct group_effects *fx, const struct group_event *ev);
void operation_apply_fence(struct group *g, struct group_effects *fx, int node);
/* Ends a start or repair if its recheck is complete. Returns false if it has to wait. */
bool operation_judge(struct group *g, struct group_effects *fx);

/* plan.c */
/* Fills the new operation with the steps of its row. */
void plan_build(struct group *g, const struct situation_facts *facts);
void plan_add_step(struct group_operation *op, enum group_step_kind kind, int node, int action);
void plan_add_repair_steps(struct group *g);
/* Replaces the finished steps by those that restart a spared resource. */
void plan_restart_follower(struct group *g, int resource);
/* Replaces the remaining steps of a stop by those that start the stopped resources again. */
void plan_take_back_stops(struct group *g);
/* Returns true if another node counts as stopped only by a status that is too old for a start. */
bool plan_needs_status(const struct group *g, int node);

/* restart.c, about the operation's node */
struct restart_causes {
    int first, last; /* the resources that may be at fault; `first` is n_resources if none is */
};
enum group_resource_state restart_get_state(const struct group *g, int resource);
/* Returns true if the resource can be started while later resources in the list are running. */
bool restart_is_independent(const struct group *g, int resource);
/* Finds the first resource that must be stopped before a start. */
struct restart_causes restart_find_broken(const struct group *g);
/* Adds to `failed` the earlier resources that may cause its failure. Once a repair has not helped,
 * the retries leave those alone. */
struct restart_causes restart_find_causes(const struct group *g, int failed);
/* If no resource is at fault, the policy wants the whole service restarted, unless the cause has
 * passed since the repair began. */
struct restart_causes restart_find_for_repair(const struct group *g);
/* Fill the operation's `restart`: for these causes, and for an operator's restart. */
void restart_choose(struct group *g, struct restart_causes causes);
void restart_choose_ordered(struct group *g);
/* Returns the resource with which the restart goes on after the recheck, or -1: a spared one that
 * is stopped or failing, or one that has waited for the spared ones. */
int restart_find_follower(const struct group *g);

/* step.c */
/* Advances the operation's current step (journal, run, retry). Returns false if it has to wait. */
bool step_advance(struct group *g, struct group_effects *fx);
void step_handle_result(struct group *g, struct group_effects *fx, const struct group_event *ev);
void step_cancel(struct group *g, struct group_effects *fx, const char *why);
bool step_has_timed_out(const struct group *g);
/* Returns true if the node has no status, perhaps only because its check has waited in a queue. */
bool step_awaits_status(const struct group *g, int node);
int64_t step_next_wakeup_ms(const struct group *g);

/* owner.c */
/* Loads the owner and the epoch from the journal's state. */
void owner_init(struct group *g, const struct group_setup *setup);
bool owner_is_settled(const struct group *g, struct group_effects *fx);
int64_t owner_next_wakeup_ms(const struct group *g);
/* If `node` can't store the fencing token, returns a standby that can; else GROUP_NOBODY. */
int owner_find_better_target(const struct group *g, int node);
/* Makes the operation's node the owner, with the next epoch. */
void owner_grant(struct group *g, struct group_effects *fx);
/* Leaves the group without an owner. */
void owner_release(struct group *g, struct group_effects *fx, const char *why);
/* Called before an operator's resume ends a pause or a block. May refuse the resume. */
enum baton_err owner_resume(struct group *g, struct group_effects *fx, struct baton_error *error);
/* Appends the time of a move to a list, and drops the oldest if the list is full. */
void owner_append_time(int64_t list[GROUP_MOVES_MAX], int *count, int64_t at_ms);
/* Handles a node's fencing token. One of a second controller blocks the group. */
void owner_handle_token(struct group *g, struct group_effects *fx, const struct group_event *ev);

/* intent.c */
void intent_restore_move(struct group *g, const struct group_open_move *open);
void intent_resume_move(struct group *g, struct group_effects *fx);
void intent_begin_move(
    struct group *g, struct group_effects *fx, struct group_intent intent, const char *why);
/* Ends the current move request and its move. Does nothing if no move is requested. */
void intent_end_move(struct group *g, struct group_effects *fx, bool fulfilled, const char *why);
/* Ends the move request if it is fulfilled, or if the decision `row` leads to another node. */
void intent_resolve_move(
    struct group *g, struct group_effects *fx, const struct decision_row *row,
    const struct situation_facts *facts);
/* Returns the intent with which a transition of the policy moves the service to `target`. */
struct group_intent intent_from_transition(const struct group *g, int transition, int target);

/* move.c */
void move_init(struct group *g, enum group_move_kind kind, int target, const char *why);
void move_begin(
    struct group *g, struct group_effects *fx, enum group_move_kind kind, int target,
    const char *why);
/* Copies the operation's current step into the move's step list. Returns its index, or -1. */
int move_store_step(struct group *g, bool is_new);
void move_end(struct group *g, struct group_effects *fx, bool done, const char *why);

/* blocked.c */
void blocked_set(
    struct group *g, struct group_effects *fx, enum group_blocked blocked, int node,
    const char *format, ...) __attribute__((format(printf, 5, 6)));
/* Blocks or unblocks the group, by whether the decision `row` waits for a node or an operator. */
void blocked_update(
    struct group *g, struct group_effects *fx, const struct decision_row *row,
    const struct situation_facts *facts);
bool blocked_is_daemon_fault(enum group_blocked blocked);
void blocked_await_approval(struct group *g, struct group_effects *fx, int node);
void blocked_clear(struct group *g, struct group_effects *fx, const char *why);

/* shadow.c */
void shadow_init(struct group *g);
void shadow_rearm_reports(struct group *g);
bool shadow_is_reported(const struct group *g, enum group_move_kind kind, int node, int action);
/* Shadow mode: reports what the move would have done. `end` names the step that was skipped. */
void shadow_report_move(struct group *g, struct group_effects *fx, const char *end);
void shadow_infer_stopped(const struct group *g, struct situation *now);
void shadow_reset_reports(struct group *g);

/* Layer 2 of 5, the decision: what is next?
 *
 * It accepts or refuses requests, looks up the decision table, and begins or interrupts operations.
 * It changes what is wanted: the operator's order, the proposed repair, and the delays that a
 * command lifts. It runs no step itself.
 *
 *   decide.c      looks up the matching row, and executes it: begin at decide_run
 *   facts.c       builds the input of the decision table
 *   holds.c       the table of reasons not to begin a move or repair; hold_*.c have its tests
 *   admission.c   asks the decision table whether it would make a move or repair
 *   targets.c     orders the targets of a move, and overrules the policy's guards
 *   commands.c    executes the policy's proposals and the operator's commands
 *   wanted.c      pauses, resumes, stops, starts and restarts the group */
#pragma once

#include "engine/group/action/internal.h"

/* decide.c */
/* Runs the operations that the decision table selects, until the group has to wait. */
void decide_run(struct group *g, struct group_effects *fx);

/* facts.c */
/* Returns true for an instance that Baton must stop instead of adopting it. */
bool facts_runs_without_share(const struct group *g, int node);
bool facts_is_held(const struct group *g);
/* Returns true if the service fails its probes on the owner, but not on `node`. */
bool facts_has_better_probes(const struct group *g, int node);
/* Returns a node besides `node` that may run the service, or GROUP_NOBODY. */
int facts_find_other_instance(const struct group *g, int node);
/* Builds the decision table's input for the move request `intent`, as if no operation ran. */
void facts_gather(const struct group *g, const struct group_intent *intent, struct situation *now);
int64_t facts_next_wakeup_ms(const struct group *g);

/* admission.c */
int admission_find_target(const struct group *g, int except);
/* What the decision table would do about a request. */
struct admission_plan {
    enum hold_name obstacle; /* HOLD_NONE: it would begin the move or the repair */
    const struct decision_row *row;
    int node; /* the one that is not confirmed stopped */
};
struct admission_plan admission_plan_move(const struct group *g, struct group_intent intent);
/* For the remediation in g->repair. */
struct admission_plan admission_plan_repair(const struct group *g);

/* commands.c */
enum baton_err commands_propose_move(
    struct group *g, struct group_effects *fx, const struct group_event *ev,
    struct baton_error *error);
/* Queues the policy's remediation if it is allowed and safe. */
enum baton_err commands_propose_repair(
    struct group *g, const struct group_event *ev, struct baton_error *error);
enum baton_err commands_execute(
    struct group *g, struct group_effects *fx, const struct group_event *ev,
    struct baton_error *error);

/* wanted.c */
/* Execute `baton pause`, `resume`, `stop`, `start` and `restart`. */
enum baton_err wanted_pause(
    struct group *g, struct group_effects *fx, const char *why, struct baton_error *error);
enum baton_err wanted_resume(
    struct group *g, struct group_effects *fx, const char *why, struct baton_error *error);
enum baton_err wanted_stop(
    struct group *g, struct group_effects *fx, const char *why, struct baton_error *error);
enum baton_err wanted_start(
    struct group *g, struct group_effects *fx, const char *why, struct baton_error *error);
enum baton_err wanted_restart(struct group *g, const char *why, struct baton_error *error);
/* Takes a stopped group from its owner, once that node is confirmed stopped. */
void wanted_release_stopped(struct group *g, struct group_effects *fx);
/* Call when a status shows an instance that a person has started after the stop was ordered. */
void wanted_yield_to_rescue(struct group *g, struct group_effects *fx);

/* What the files of core/engine/group know of one another; nobody else includes it, but for the
 * tests that break the invariants.
 *
 *   group.c       set-up, and one step
 *   rules.c       what a policy lays down
 *   belief.c      evidence: the states of resources, and which nodes are clear
 *   node.c        a node's probes, its health, and its edges of the state machine
 *   owner/        which node owns the group: by the journal, or by a lease
 *   intent/       what the policy, operators, alarms and maintenance want
 *   facts.c       all of that as input for the decision table
 *   decision/     the decision table
 *   decide.c      asks the table, and follows its row
 *   operation.c   the steps of an operation, and what follows from their ends
 *   step.c        one step: recorded, run, ended, tried again
 *   move.c        the records and notices of a move
 *   hold.c        why the group is blocked
 *   shadow.c      a group that only reports what it would do
 *   memory.c      what the records mean after a restart
 *   check.c       the invariants
 *   effects.c     filling the list of effects
 */
#ifndef BATON_ENGINE_GROUP_INTERNAL_H
#define BATON_ENGINE_GROUP_INTERNAL_H

#include "base/text.h"
#include "engine/group/decision/situation.h"
#include "engine/group/group.h"
#include "engine/group/owner/owner.h"

/* How long the group waits: */
#define GROUP_REST_MS           60000 /* after a planned move that was cancelled or undone */
#define GROUP_START_REST_MS     5000 /* after a failed start; twice as long after each further one */
#define GROUP_START_REST_MAX_MS 120000 /* after a failed start, at most */
#define GROUP_KEEP_MS           60000  /* before a policy may leave a server after the third move */
#define GROUP_STOP_RETRY_MS     30000  /* after a failed stop */
#define GROUP_FINISH_MS         60000  /* for a move to end, before a pause begins */
#define GROUP_LEAVE_MS          30000  /* for the policy, when the owner has stopped serving */
#define GROUP_SILENT_MS         3000   /* for any answer, before a server is fenced */
#define GROUP_LATE_MS           500    /* for the end of a step, after its deadline */
#define GROUP_STOP_AGAIN_MS     60000  /* after a failed fence; then longer */
#define GROUP_AGAIN_MAX_MS      120000 /* the same, at most, while nobody is served */
#define GROUP_NO_BETTER_MS      600000 /* before one that fails is left for one that failed, too */
#define GROUP_REFUSED_MS        10000  /* after the lease store has refused a request */
#define GROUP_UNANSWERED_MS     2000   /* after the lease store has not answered a request */
#define GROUP_PREPARE_MS        5000   /* for the target of a move to agree */
#define GROUP_TAKE_UP_MS        60000  /* after it has refused the baton to a server that serves */

/* `at_ms` if it is still to come and before `first_ms`; else `first_ms`. */
static inline int64_t sooner_ms(const struct group *g, int64_t first_ms, int64_t at_ms)
{
    return at_ms > g->now_ms && at_ms < first_ms ? at_ms : first_ms;
}

/* Whole seconds until then, for "%lld s". */
static inline long long seconds_until(const struct group *g, int64_t at_ms)
{
    return (at_ms - g->now_ms + 999) / 1000;
}

/* Into an array of char; what is too long is cut. */
#define SET_TEXT(array, text)   text_copy(array, sizeof(array), text)
#define FORMAT_TEXT(array, ...) effects_text(array, sizeof(array), __VA_ARGS__)

/* group.c */
int64_t group_recalled_ms(const struct group_setup *setup, int64_t wall_ms);

void group_settle_again(struct group *g, struct group_effects *fx, const char *why);

/* effects.c */
struct group_record *effects_record(
    struct group *g, struct group_effects *fx, enum group_record_kind kind, const char *text);
/* One that is found again by its name. */
struct group_record *effects_note(
    struct group *g, struct group_effects *fx, int node, const char *name, const char *text);
struct group_record *effects_notice(
    struct group_effects *fx, enum group_notice notice, int node, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
void effects_run(
    struct group_effects *fx, enum group_effect_kind kind, const struct group_step_ref *ref,
    const struct group_step_state *step);
void effects_look(struct group_effects *fx, int node);
void effects_text(char *to, size_t size, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* belief.c */
enum evidence {
    EVIDENCE_START,    /* a start or a remediation is about to be sent */
    EVIDENCE_SEEN,     /* a status shows a resource or a listener */
    EVIDENCE_NOT_SEEN, /* a status shows everything stopped */
    EVIDENCE_REBOOTED, /* likewise, in a later boot */
    EVIDENCE_STOPPED,  /* the stop list has run, a status agrees, and the share is synced */
    EVIDENCE_FENCED,   /* by a fence, or by the word of an operator */
    EVIDENCE_PAUSE_ENDED,
    EVIDENCE_NOT_MOVED, /* the active node still serves after a pause */
};
void belief_load(struct group *g, const struct group_memory *memory);
void belief_update(struct group *g, struct group_effects *fx, int node, enum evidence evidence);
/* `status` is NULL if the node did not answer the request of `requested_ms`. */
void belief_read_status(
    struct group *g, struct group_effects *fx, int node, const struct group_status *status,
    int64_t requested_ms, const char *detail);
/* A step has left the resource in this state. */
void belief_set_resource(
    struct group *g, int node, int resource, enum group_resource_state state, const char *detail);
/* The last status is out of date, and so is any that is on its way. */
void belief_drop_status(struct group *g, int node, const char *why);
/* Clears the node if its last status is enough for that. */
void belief_review(struct group *g, struct group_effects *fx, int node);
void belief_end_pause(struct group *g, struct group_effects *fx, int node);
/* Copies what the node's own Baton has published. */
void belief_mirror(struct group *g, int node, const struct group_member *member);
/* Call it before `rules` replace those of the group. */
void belief_change_resources(struct group *g, int node, const struct group_rules *rules);
/* The first resource in this state; -1 if there is none. */
int belief_find(const struct group *g, int node, enum group_resource_state state);
bool belief_is_crash_loop(const struct group *g, int node, int resource);

/* node.c */
void node_transit(
    struct group *g, struct group_effects *fx, int node, enum fsm_event event, unsigned more_facts,
    const char *why);
unsigned node_facts(const struct group *g, int node);
/* The group has another owner than `from`. Either may be GROUP_NOBODY. */
void node_change_roles(struct group *g, struct group_effects *fx, int from, const char *why);
void node_adopted(struct group *g, struct group_effects *fx, int node, const char *why);
void node_forget_failures(struct group *g, int node);
void node_ask_anew(struct group *g, int node);
void node_forget(struct group *g, struct group_effects *fx, int node, const char *why);
void node_forget_starting(struct group *g, int node, bool all, int64_t health_ms);
void node_observed(struct group *g, struct group_effects *fx, const struct group_event *ev);
void node_answered(struct group *g, int node, int64_t requested_ms);
void node_start_failed(struct group *g, int node);
void node_use_up_restarts(struct group *g, int node);
int64_t node_unseen_ms(const struct group *g, int node);
const char *node_unseen_why(const struct group *g, int node);
bool node_is_up(const struct group *g, int node);
bool node_is_well(const struct group *g, int node);
void node_judge(struct group *g, int node);
bool node_about_to_fail(const struct group *g, int node);
void node_follow(struct group *g, struct group_effects *fx, int node);

/* intent.c */
void intent_load(struct group *g, const struct group_open_move *open);
void intent_resume(struct group *g, struct group_effects *fx);
void intent_set(
    struct group *g, struct group_effects *fx, struct group_intent intent, const char *why);
/* Does nothing if there is no intent. */
void intent_end(struct group *g, struct group_effects *fx, bool fulfilled, const char *why);
/* Ends an intent that is fulfilled, or that `row` does not lead to. */
void intent_review(
    struct group *g, struct group_effects *fx, const struct decision_row *row,
    const struct situation_facts *facts);
bool intent_is_planned(const struct group *g);
bool intent_involves(const struct group *g, int node);

/* alert.c */
void alert_recall(struct group *g, const struct group_setup *setup);
void alert_take(struct group *g, struct group_effects *fx, const struct group_event *ev);
void alert_moved(struct group *g); /* somebody owns the group, maybe another one */
void alert_review(struct group *g, struct group_effects *fx);
void alert_drop(struct group *g);
int64_t alert_wake_ms(const struct group *g);
enum baton_err alert_may_reclaim(const struct group *g, int node, struct baton_error *error);

/* override.c */
void override_take(struct group *g, struct group_effects *fx, int node);
void override_recall(struct group *g, const struct group_memory *memory);
void override_keep(struct group *g, const struct group_rules *rules);
bool override_stays(const struct group *g);
void override_review(struct group *g, struct group_effects *fx);

/* facts.c */
bool facts_silent(const struct group *g, int node);
bool facts_seen(const struct group *g, int node);
bool facts_lacks(const struct group *g, int node);
enum group_answer facts_own(const struct group *g, int node);
bool facts_asks(const struct group *g);
bool facts_paused(const struct group *g);
bool facts_stuck(const struct group *g, int node);
/* The first managed node but `node` that is not clear, or GROUP_NOBODY. */
int facts_rival(const struct group *g, int node);
/* As if no operation were under way, and `intent` were the group's. */
void facts_gather(const struct group *g, const struct group_intent *intent, struct situation *now);
int64_t facts_wake_ms(const struct group *g);

/* decide.c */
void decide(struct group *g, struct group_effects *fx);

/* rules.c */
void rules_make_steps(struct group *g); /* anew, for the rules that it has */
void rules_rest_probes(struct group *g);

/* operation.c */
void operation_begin(
    struct group *g, const struct decision_row *row, const struct situation_facts *facts);
/* The current step has had its last attempt. */
void operation_continue(struct group *g, struct group_effects *fx, enum group_outcome outcome);
/* Ends the operation, if there is one, where it is. The intent stays. */
void operation_interrupt(struct group *g, struct group_effects *fx, const char *why);
/* Ends the operation and the intent. Nothing is undone. */
void operation_abort(struct group *g, struct group_effects *fx, const char *why);
bool operation_is(const struct group *g, enum decision_operation order);
bool operation_is_on(const struct group *g, int node);
/* Is no operation under way, or only one that gives way to any other? */
bool operation_gives_way(const struct group *g);

/* step.c */
/* Takes the current step to its next status. False: it has to wait. */
bool step_advance(struct group *g, struct group_effects *fx);
void step_ended(struct group *g, struct group_effects *fx, const struct group_event *ev);
void step_cancel(struct group *g, struct group_effects *fx, const char *why);
bool step_starts_resource(const struct group *g);
bool step_timed_out(const struct group *g);
int64_t step_start_timeout_ms(const struct group *g, int node, int resource);
int64_t step_wake_ms(const struct group *g);

/* move.c */
bool move_is_planned(enum group_move_kind kind);
void move_init(struct group *g, enum group_move_kind kind, int target, const char *why);
void move_begin(
    struct group *g, struct group_effects *fx, enum group_move_kind kind, int target,
    const char *why);
/* Copies the current step of the operation. Returns its index in the move, or -1. */
int move_show_step(struct group *g, bool is_new);
void move_end(struct group *g, struct group_effects *fx, bool done, const char *why);

/* hold.c */
void blocked_begin(
    struct group *g, struct group_effects *fx, enum group_blocked blocked, int node,
    const char *format, ...) __attribute__((format(printf, 5, 6)));
/* Begins and ends the holds that wait for a node or a person, as `row` requires. */
void blocked_review(
    struct group *g, struct group_effects *fx, const struct decision_row *row,
    const struct situation_facts *facts);
bool blocked_is_fault(enum group_blocked blocked);
void blocked_until_approved(struct group *g, struct group_effects *fx, int node);
void blocked_end(struct group *g, struct group_effects *fx, const char *why);
int64_t blocked_backoff_ms(int64_t first_ms, int factor, int tries, int64_t most_ms);
void blocked_count_move(struct group *g); /* an unplanned one, now */

/* admission.c */
int admission_best_target(const struct group *g, int except);
/* Would the decision table follow this intent? */
enum baton_err admit_intent(
    const struct group *g, struct group_intent intent, struct baton_error *error);
/* Would the decision table run g->repair? */
enum baton_err admit_repair(const struct group *g, struct baton_error *error);
enum baton_err admit_state(const struct group *g, bool by_operator, struct baton_error *error);

/* commands.c */
enum baton_err commands_propose(
    struct group *g, struct group_effects *fx, const struct group_event *ev,
    struct baton_error *error);
enum baton_err commands_remediation(
    struct group *g, const struct group_event *ev, struct baton_error *error);
enum baton_err commands_operator(
    struct group *g, struct group_effects *fx, const struct group_event *ev,
    struct baton_error *error);

/* shadow.c */
void shadow_begin(struct group *g);
void shadow_review(struct group *g);
bool shadow_reported(const struct group *g, enum group_move_kind kind, int node, int action);
/* Reports what the move would have done. `end` names the step that was not run. */
void shadow_report(struct group *g, struct group_effects *fx, const char *end);
void shadow_describe(const struct group *g, struct situation *now);
void shadow_forget(struct group *g);

/* maintenance.c. `until_ms` is wall time; 0: no end was given. For a node that is in maintenance
 * already, maintenance_ask only sets another end. */
enum baton_err maintenance_admit(
    const struct group *g, int node, int64_t until_ms, struct baton_error *error);
void maintenance_ask(
    struct group *g, struct group_effects *fx, int node, int64_t until_ms, const char *why);
void maintenance_review(struct group *g, struct group_effects *fx, int node);
/* Makes the ends and the reminders that are due. */
void maintenance_follow_clock(struct group *g, struct group_effects *fx);
int64_t maintenance_wake_ms(const struct group *g);
void maintenance_recall(struct group *g, const struct group_memory *memory, int node);
/* Takes what a peer says of its maintenance. It goes into our journal too, because a server in
 * maintenance is often switched off and can't say it again. */
void maintenance_mirror(
    struct group *g, struct group_effects *fx, int node, const struct group_member *member);
enum baton_err maintenance_end(
    struct group *g, struct group_effects *fx, int node, const char *why,
    struct baton_error *error);

/* memory.c: drills */
void drill_note(struct group *g, struct group_effects *fx, const struct group_event *ev);

/* fencing_token.c */
void fencing_token_recall(struct group *g, const struct group_memory *memory, int node);
extern const char fencing_token_stranger[]; /* what is said of one */
void fencing_token_take(struct group *g, struct group_effects *fx, const struct group_event *ev);
void fencing_token_sign(const struct group *g, struct group_record *record);
/* Has the node yet to show that it is the machine that Baton knows? */
bool fencing_token_pending(const struct group *g, int node);
void fencing_token_recheck(struct group *g, int node);

/* check.c */
void check_invariants(struct group *g, struct group_effects *fx, int first);

#endif

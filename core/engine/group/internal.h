/* What the files of core/engine/group know of one another; nobody else includes it, but for the
 * tests that break the invariants.
 *
 *   group.c         the calls of group.h: set-up, one step, questions
 *   rules.c         what a policy lays down
 *   node.c          one node: its transitions, verdicts, looks, probes' health
 *   facts.c         what is known now, for the table of decisions
 *   decide.c        what the table says is carried out, one order after the other
 *   settle.c        start-up: until everybody has answered; who has the baton then
 *   out.c           who is confirmed out, over a restart and a pause
 *   plan.c          a handover as a list of steps, what follows on each end
 *   move_steps.c    which steps these are
 *   step.c          one step: recorded, run, ended, tried again
 *   hold.c          why no move is made, and until when
 *   admission.c     what stands against a move or a remedy, in words
 *   commands.c      proposals of the policy and commands of the operator: carried out or refused
 *   alert.c         alarms from outside: which stand, and what they want
 *   override.c      what an operator chose by force stays there
 *   shadow.c        what a group does that may do nothing: tells, once, and follows
 *   peer.c          among peers: what the store, our lease and the others say
 *   peer_facts.c    what that means for the table of decisions
 *   peer_follow.c   who holds the baton follows it
 *   peer_step.c     grants and releases in the store
 *   peer_may.c      whose Baton decides
 *   fencing_token.c what the nodes remember of the last epoch
 *   check.c         the invariants
 *   effects.c       filling the list of effects
 */
#ifndef BATON_ENGINE_GROUP_INTERNAL_H
#define BATON_ENGINE_GROUP_INTERNAL_H

#include "base/text.h"
#include "engine/group/group.h"
#include "engine/group/situation.h"

/* How long the group waits: */
#define GROUP_REST_MS           60000 /* after a planned move that was cancelled or undone */
#define GROUP_START_REST_MS     5000 /* after a failed start; twice as long after each further one */
#define GROUP_START_REST_MAX_MS 120000 /* after a failed start, at most */
#define GROUP_KEEP_MS           60000  /* before a policy may leave a server after the third move */
#define GROUP_RESTORE_MS        10000  /* between attempts to stop a server without the baton */
#define GROUP_LEAVE_MS          30000  /* for the policy, when the holder has stopped serving */
#define GROUP_SILENT_MS         3000   /* for any answer, before a server is fenced */
#define GROUP_LATE_MS           500    /* for the end of a step, after its deadline */
#define GROUP_LOOK_MS           300    /* between two looks after a stop */
#define GROUP_STOP_AGAIN_MS     60000  /* after a failed stop or fence; then longer */
#define GROUP_AGAIN_MAX_MS      120000 /* the same, at most, while nobody is served */
#define GROUP_NO_BETTER_MS      600000 /* before one that fails is left for one that failed, too */
#define GROUP_REFUSED_MS        10000  /* after the lease store has refused a request */
#define GROUP_UNANSWERED_MS     2000   /* after the lease store has not answered a request */
#define GROUP_PREPARE_MS        5000   /* for the target of a move to agree */
#define GROUP_TAKE_UP_MS        60000  /* after it has refused the baton to a server that serves */

#define GROUP_LOOK_TRIES        3 /* looks after a stop, while the service still runs */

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

/* node.c */
enum baton_err node_transit(
    struct group *g, struct group_effects *fx, int node, enum fsm_event event, unsigned more_facts,
    const char *why, struct baton_error *error);
unsigned node_facts(const struct group *g, int node);
void node_new_role(struct group *g, int node);
void node_release(struct group *g, struct group_effects *fx, int node, const char *why);
void node_granted(struct group *g, int node);
void node_adopted(struct group *g, struct group_effects *fx, int node, const char *why);
void node_stepped_down(
    struct group *g, struct group_effects *fx, int node, enum fsm_event how, const char *why);
void node_forget_failures(struct group *g, int node);
void node_ask_anew(struct group *g, int node);
void node_forget(struct group *g, struct group_effects *fx, int node, const char *why);
void node_forget_starting(struct group *g, int node, bool all, int64_t fit_ms);
void node_observed(struct group *g, const struct group_event *ev);
void node_may_start(struct group *g, int node, int64_t deadline_ms);
bool node_looked(
    struct group *g, int node, enum group_answer serving, int64_t began_ms, const char *detail);
void node_start_failed(struct group *g, int node);
int64_t node_unseen_ms(const struct group *g, int node);
const char *node_unseen_why(const struct group *g, int node);
bool node_is_well(const struct group *g, int node);
void node_judge(struct group *g, int node);
void node_counted(struct group *g, int node, enum group_answer whole);
void node_set_resources(struct group *g, int node, const struct group_status *status);
bool node_about_to_fail(const struct group *g, int node);
void node_follow(struct group *g, struct group_effects *fx, int node);
bool node_in_plan(const struct group *g, int node);

/* alert.c */
void alert_recall(struct group *g, const struct group_setup *setup);
void alert_take(struct group *g, struct group_effects *fx, const struct group_event *ev);
void alert_moved(struct group *g); /* somebody holds the baton, maybe another one */
void alert_review(struct group *g, struct group_effects *fx);
void alert_granted(struct group *g, enum group_plan_kind kind); /* what it wants is being done */
void alert_drop(struct group *g);
int64_t alert_wake_ms(const struct group *g);
enum baton_err alert_may_reclaim(const struct group *g, int node, struct baton_error *error);

/* override.c */
void override_take(struct group *g, struct group_effects *fx, int node);
void override_recall(struct group *g, const struct group_memory *memory);
void override_keep(struct group *g, const struct group_rules *rules);
bool override_stays(const struct group *g);
void override_review(struct group *g, struct group_effects *fx);

/* settle.c */
bool settle_is_over(const struct group *g, struct group_effects *fx);
void settle_go_on(struct group *g, struct group_effects *fx, bool alone);
void settle_close_move(struct group *g, struct group_effects *fx, const char *why);
void settle_release(struct group *g, struct group_effects *fx, int next);
void settle_again(struct group *g, struct group_effects *fx, const char *why);
void settle_adopt(struct group *g, struct group_effects *fx, int node, const char *why);
int64_t settle_wake_ms(const struct group *g);

/* out.c */
bool out_by_record(const struct group *g, int node);
void out_confirm_others(struct group *g, int holder);
void out_review_pause(struct group *g);
void out_record(struct group *g, struct group_effects *fx, int first);

/* memory.c */
void memory_take_out(
    enum group_answer out[GROUP_NODES_MAX], const struct group_record *record, bool paused);

/* facts.c */
int facts_holder(const struct group *g);
bool facts_silent(const struct group *g, int node);
bool facts_seen(const struct group *g, int node);
enum group_answer facts_own(const struct group *g, int node);
bool facts_asks(const struct group *g);
int facts_stuck(const struct group *g);
void facts_gather(const struct group *g, struct situation *now);

/* decide.c */
void decide(struct group *g, struct group_effects *fx);
bool decide_waits_for(const struct group *g, const struct group_plan *plan);
void decide_move(struct group *g, struct group_effects *fx, struct group_plan *plan);
enum baton_err decide_may_move(
    const struct group *g, int node, bool by_operator, struct baton_error *error);
const struct decision_row *decide_repair(const struct group *g);
int64_t decide_wake_ms(const struct group *g);

/* rules.c */
void rules_make_steps(struct group *g); /* anew, for the rules that it has */
void rules_rest_probes(struct group *g);

/* move_steps.c */
int move_steps_max(const struct group_rules *rules, int n_nodes);
void move_steps_add(
    const struct group *g, struct group_plan *plan, enum group_step_kind kind, int node,
    int action);
bool move_steps_have_room(const struct group *g, const struct group_plan *plan);
void move_steps_stop(const struct group *g, struct group_plan *plan, int node);
void move_steps_fence(const struct group *g, struct group_plan *plan, int node);
void move_steps_start(const struct group *g, struct group_plan *plan, int node);
void move_steps_grant(struct group *g, struct group_plan *plan, bool start);
void move_steps_undo(struct group *g, struct group_plan *plan);
struct group_plan *move_steps_open(
    struct group *g, enum group_plan_kind kind, int node, int64_t id, const char *why);
void move_steps_record(struct group *g, struct group_effects *fx, const struct group_plan *plan);
void move_steps_announce(
    const struct group *g, struct group_effects *fx, const struct group_plan *plan);

/* plan.c */
enum baton_err plan_begin(
    struct group *g, struct group_effects *fx, enum group_plan_kind kind, int node, int action,
    const struct decision_row *row, const char *why, struct baton_error *error);
void plan_resume(struct group *g, struct group_effects *fx);
void plan_advance(struct group *g, struct group_effects *fx, struct group_plan *plan);
void plan_cancelled(
    struct group *g, struct group_effects *fx, struct group_plan *plan, const char *why);
void plan_abandon(
    struct group *g, struct group_effects *fx, struct group_plan *plan, const char *why);
void plan_failed(struct group *g, struct group_effects *fx, struct group_plan *plan);
void plan_step_failed(struct group *g, struct group_effects *fx, struct group_plan *plan);
void plan_close(
    struct group *g, struct group_effects *fx, struct group_plan *plan, enum group_outcome outcome,
    const char *why);
bool plan_is_handover(enum group_plan_kind kind);
bool plan_none(const struct group *g);
bool plan_is_planned(enum group_plan_kind kind);
int plan_not_out(const struct group *g, int target);
int plan_rival(const struct group *g, const struct group_plan *plan, int node);

/* step.c */
bool step_advance(struct group *g, struct group_effects *fx, struct group_plan *plan);
void step_ended(struct group *g, struct group_effects *fx, const struct group_event *ev);
void step_abandon(
    struct group *g, struct group_effects *fx, struct group_plan *plan, const char *detail);
int64_t step_wake_ms(const struct group *g, const struct group_plan *plan);

/* hold.c */
void hold_begin(
    struct group *g, struct group_effects *fx, enum group_hold hold, int node, const char *format,
    ...) __attribute__((format(printf, 5, 6)));
void hold_until_out(
    struct group *g, struct group_effects *fx, enum group_hold hold, int node, const char *format,
    ...) __attribute__((format(printf, 5, 6)));
bool hold_is_fault(enum group_hold hold);
void hold_until_yes(struct group *g, struct group_effects *fx, int node);
void hold_end(struct group *g, struct group_effects *fx, const char *why);
int64_t hold_backoff_ms(int64_t first_ms, int factor, int tries, int64_t most_ms);
void hold_count_move(struct group *g); /* an unplanned one, now */

/* admission.c */
int admission_best_target(const struct group *g, int except);
enum baton_err admit_stop(const struct group *g, struct baton_error *error);
enum baton_err admit_leaving(const struct group *g, int to, struct baton_error *error);

/* commands.c */
enum baton_err commands_propose(
    struct group *g, struct group_effects *fx, const struct group_event *ev,
    struct baton_error *error);
enum baton_err commands_remedy(
    struct group *g, struct group_effects *fx, const struct group_event *ev,
    struct baton_error *error);
enum baton_err commands_operator(
    struct group *g, struct group_effects *fx, const struct group_event *ev,
    struct baton_error *error);

/* shadow.c */
void shadow_begin(struct group *g);
void shadow_review(struct group *g);
bool shadow_reported(const struct group *g, enum group_plan_kind kind, int node, int action);
void shadow_end(
    struct group *g, struct group_effects *fx, struct group_plan *plan, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
bool shadow_goes_on(const struct group_plan *plan);
void shadow_follow(struct group *g, struct group_effects *fx);
void shadow_forget(struct group *g);

/* peer.c */
enum baton_err peer_begin(
    struct group *g, const struct group_setup *setup, struct baton_error *error);
enum baton_err peer_take(
    struct group *g, const struct group_event *ev, struct group_effects *fx,
    struct baton_error *error);
bool peer_is_self(const struct group *g, int node); /* true where there are no peers */
bool peer_may_serve(const struct group *g);
bool peer_gave_consent(const struct group *g);
int64_t peer_free_ms(const struct group *g);
void peer_weigh(struct group_peers *p);
void peer_count_move(struct group *g, enum group_plan_kind how, bool by_operator);
struct group_record *peer_note_grant(
    struct group *g, struct group_effects *fx, int64_t epoch, int holder, const char *why);

/* peer_step.c */
bool peer_asks(struct group *g, const struct group_plan *plan);
bool peer_asked(
    struct group *g, struct group_effects *fx, struct group_plan *plan, enum group_outcome outcome,
    const char *detail);
void peer_start(struct group *g, struct group_effects *fx, const struct decision_row *row);
void peer_take_up(struct group *g, struct group_effects *fx, const char *why);
void peer_begin_release(struct group *g, struct group_effects *fx, const char *why);

/* peer_facts.c */
void peer_gather(const struct group *g, struct situation *now);
bool peer_is_named(const struct group *g);
bool peer_waits_to_begin(const struct group *g);
bool peer_goes_on(const struct group *g);
bool peer_has_no_right(const struct group *g);
bool peer_has_successor(const struct group *g);
int64_t peer_cold_ms(const struct group *g);
int64_t peer_turn_ms(const struct group *g);

/* peer_follow.c */
void peer_follow(struct group *g, struct group_effects *fx);
int64_t peer_wake_ms(const struct group *g);

/* peer_may.c */
void peer_declined(struct group *g, int node);
bool peer_has_declined(const struct group *g, int node);
enum baton_err peer_decides(const struct group *g, int node, struct baton_error *error);
enum baton_err peer_can_move(const struct group *g, int node, struct baton_error *error);
enum baton_err peer_may(const struct group *g, int node, struct baton_error *error);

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
bool fencing_token_pending(const struct group *g);
void fencing_token_believe(struct group *g, struct group_effects *fx);

/* check.c */
void check_invariants(struct group *g, struct group_effects *fx, int first);

#endif

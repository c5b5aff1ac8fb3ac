/* Declarations shared by the files of core/engine/group. Outside this directory, only the tests
 * that violate invariants on purpose include this header.
 *
 *   group.c       creates a group, and dispatches its events
 *   rules.c       validates and replaces the rules from the policy
 *   belief.c      tracks the states of resources, and which nodes are clear
 *   node.c        tracks a node's probes, health and state transitions
 *   health/       judges whether the service works:
 *     condition*.c  the table that judges one resource
 *     silence.c     decides whether a node's server is silent
 *     standing.c    keeps a failure until its check passes, and knows which nodes are unrepaired
 *     recheck.c     judges a start or repair by new checks
 *     failures.c    counts a node's failed starts, failed stops and repairs
 *   owner.c       grants and releases the ownership of the group
 *   fencing_token.c  detects a second controller by the epochs that the nodes store
 *   intent/       handles requests of the policy, operators, alarms and maintenance
 *   facts.c       builds the input of the decision table
 *   decision/     the decision table
 *   decide.c      looks up the matching row, and executes it
 *   plan.c        chooses the steps of an operation
 *   operation.c   begins and ends an operation, and handles the results of its steps
 *   step.c        records, runs and retries one step
 *   move.c        creates the records and notices of a move
 *   blocked.c     blocks and unblocks the group
 *   shadow.c      reports what a group in shadow mode would do
 *   memory.c      rebuilds state from journal records after a restart
 *   check.c       checks the invariants
 *   effects.c     appends to the list of effects */
#ifndef BATON_ENGINE_GROUP_INTERNAL_H
#define BATON_ENGINE_GROUP_INTERNAL_H

#include "base/text.h"
#include "engine/group/decision/situation.h"
#include "engine/group/group.h"

/* Delays, back-offs and timeouts of a group, in milliseconds. */
#define GROUP_MOVE_BACKOFF_MS    60000  /* failback delay after a failed planned move */
#define GROUP_RETRY_START_MS     5000   /* delay after a failed start; doubles with each failure */
#define GROUP_RETRY_START_MAX_MS 120000 /* upper limit of the delay after a failed start */
#define GROUP_KEEP_MS            60000  /* minimum stay on a node after the third failover */
#define GROUP_STOP_RETRY_MS      30000  /* delay before a failed stop is retried */
#define GROUP_FINISH_MS          60000  /* time that a running move gets before the group pauses */
#define GROUP_LEAVE_MS           30000  /* time for the policy to react when the owner fails */
#define GROUP_SILENT_MS          3000   /* time without a response before a node is fenced */
#define GROUP_RETURN_MS          15000  /* time for the other servers, after all were silent */
#define GROUP_REPORT_MS          3000 /* longest wait for the report that may explain a failed probe */
#define GROUP_LATE_MS            500    /* grace period for a step's result after its deadline */
#define GROUP_STOP_AGAIN_MS      60000  /* first retry delay after a failed fence or stop */
#define GROUP_AGAIN_MAX_MS       120000 /* upper limit of retry delays while the service is down */
#define GROUP_NO_BETTER_MS       600000 /* longest move delay when both nodes are failing */

#define GROUP_CRASH_LOOP_TEXT    "crash loop: 3 automatic restarts within two minutes"

/* Returns `at_ms` if it is in the future and earlier than `first_ms`, otherwise `first_ms`. */
static inline int64_t earliest_future_ms(const struct group *g, int64_t first_ms, int64_t at_ms)
{
    return at_ms > g->now_ms && at_ms < first_ms ? at_ms : first_ms;
}

/* Returns the seconds until `at_ms`, rounded up, for printing with "%lld s". */
static inline long long seconds_until(const struct group *g, int64_t at_ms)
{
    return (at_ms - g->now_ms + 999) / 1000;
}

/* Copy or format text into a char array, truncating it if it is too long. */
#define SET_TEXT(array, text)   text_copy(array, sizeof(array), text)
#define FORMAT_TEXT(array, ...) effects_format_text(array, sizeof(array), __VA_ARGS__)

/* group.c */
int64_t group_to_monotonic_ms(const struct group_setup *setup, int64_t wall_ms);

void group_recheck_nodes(struct group *g, struct group_effects *fx, const char *why);

/* effects.c */
struct group_record *effects_add_record(
    struct group *g, struct group_effects *fx, enum group_record_kind kind, const char *text);
/* Queues a free-form journal record, which `name` identifies when the journal is read back. */
struct group_record *effects_add_note(
    struct group *g, struct group_effects *fx, int node, const char *name, const char *text);
struct group_record *effects_add_notice(
    struct group_effects *fx, enum group_notice notice, int node, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
void effects_add_step(
    struct group_effects *fx, enum group_effect_kind kind, const struct group_step_ref *ref,
    const struct group_step_state *step);
void effects_add_status_check(struct group_effects *fx, int node);
void effects_add_probes(struct group_effects *fx, int node, uint32_t probes);
void effects_format_text(char *to, size_t size, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* belief.c */
enum evidence {
    EVIDENCE_START,     /* a start or a remediation is about to be sent to the node */
    EVIDENCE_SEEN,      /* a status check shows a resource or a listening process */
    EVIDENCE_NOT_SEEN,  /* a status check shows all resources as stopped */
    EVIDENCE_REBOOTED,  /* all resources are stopped, and the node has rebooted */
    EVIDENCE_STOPPED,   /* all resources were stopped and checked, and the share is synced */
    EVIDENCE_FENCED,    /* the node was fenced, or an operator confirmed it stopped */
    EVIDENCE_SHUT_DOWN, /* the node has noted its clean shutdown on the share */
    EVIDENCE_PAUSE_ENDED,
    EVIDENCE_NOT_MOVED, /* the active node still serves after a pause */
};
void belief_restore(struct group *g, const struct group_memory *memory);
void belief_apply(struct group *g, struct group_effects *fx, int node, enum evidence evidence);
/* Applies the result of a status check sent at `requested_ms`. `status` is NULL on a timeout. */
void belief_apply_status(
    struct group *g, struct group_effects *fx, int node, const struct group_status *status,
    int64_t requested_ms, const char *detail);
void belief_set_resource_state(
    struct group *g, int node, int resource, enum group_resource_state state, const char *detail);
/* Invalidates any proof of a shutdown in the status checks that are in flight. */
void belief_invalidate_shutdown(struct group *g, int node);
/* Invalidates the node's last status, and the results of status checks that are in flight. */
void belief_invalidate_status(struct group *g, int node, const char *why);
/* Marks the node as stopped if its last status proves that. */
void belief_check_stop_proof(struct group *g, struct group_effects *fx, int node);
/* Discards what is known about the node when a pause ends. */
void belief_invalidate_node(struct group *g, struct group_effects *fx, int node);
/* Adapts the node's resource list to new `rules`. Call it before the group's rules are replaced. */
void belief_remap_resources(struct group *g, int node, const struct group_rules *rules);
/* Begins or ends the time in which the policy may react to a resource that is down. */
void belief_set_failing(struct group *g, int node, bool failing);
bool belief_is_crash_loop(const struct group *g, int node, int resource);
/* Judges the node's resources again. Returns true if a condition has changed. */
bool belief_update_conditions(struct group *g, int node);
void belief_mark_proven(struct group *g, int probe); /* the probe has passed */
/* Marks all resources of an unreachable node as stopped. */
void belief_apply_stop(
    struct group *g, struct group_effects *fx, int node, enum evidence evidence, const char *why);
/* Accepts the note of a clean shutdown if `boot` is the last boot in which a resource may have run.
 */
void belief_apply_shutdown(struct group *g, struct group_effects *fx, int node, const char *boot);

/* condition.c */
/* Looks up the resource's row, and applies its deadline. Returns true if the result has changed. */
bool condition_judge(struct group *g, int node, int resource);
/* Returns true unless the resource is known to be down. One whose probe fails is in place: the
 * policy handles that case, because a probe can be wrong. */
bool condition_is_in_place(const struct group *g, const struct group_resource *r);
/* Returns true if the resource is down for a job, an upgrade or a start, within the deadline. */
bool condition_is_returning(const struct group_resource *r);
int64_t condition_next_wakeup_ms(const struct group *g);

/* condition_facts.c */
unsigned condition_gather_facts(const struct group *g, int node, int resource);
bool condition_is_expected(const struct group *g, int node, int resource); /* to run there */
/* Returns true if a probe has failed since the last report. A restart looks the same. */
bool condition_awaits_report(const struct group *g, int node, int resource);
/* Return a probe of the resource that has failed, or has not passed since the start; or -1. */
int condition_find_failed_probe(const struct group *g, int node, int resource);
int condition_find_awaited_probe(const struct group *g, int node, int resource);
/* Returns true if the latest run of one of the resource's probes has failed. */
bool condition_has_failing_probe(const struct group *g, int node, int resource);
/* Handles the first failure of a probe: requests a report. */
void condition_track_probe(struct group *g, struct group_effects *fx, int node, int probe);
/* Compares a report with the previous one, which must still be stored. */
void condition_track_report(
    struct group *g, int node, int resource, const struct group_resource_status *report,
    bool has_booted);
/* Handles the state in which Baton's start or stop has left the resource. */
void condition_track_step(struct group *g, int node, int resource, enum group_resource_state state);
/* Counts a judged report towards `fall`. Returns true if the next one is wanted at once. */
bool condition_count_report(struct group *g, int node, int resource);
/* Returns the bit set of the probes that should run now, because a report has just shown a start.
 */
uint32_t condition_list_due_probes(const struct group *g, int node, int resource);
void condition_update_history(struct group *g, int node, int resource);

/* failures.c */
/* Counts a failed start. Other nodes are preferred until this node has served for a minute. */
void failures_count_start(struct group *g, int node);
/* Doubles the start timeout. Call it before the resource's state is changed. */
void failures_count_timeout(struct group *g, int node, int resource);
void failures_count_stop(struct group *g, int node, const char *why);
/* Counts a stop that got no reply. Returns true if the stop before it got none either. */
bool failures_count_unanswered(struct group *g, int node, int64_t began_ms);
void failures_count_repair(struct group *g, int node, int remediation);
/* Returns true if the remediation has had all its attempts within its time window. */
bool failures_is_at_limit(const struct group *g, int node, int remediation);
/* Note, and ask whether, the owner's present fault has led to a failover to `target`. */
void failures_count_try(struct group *g, int target);
bool failures_was_tried(const struct group *g, int target);
/* Forgets the attempts for those faults of the owner that have ended. Called after each event. */
void failures_update(struct group *g);
void failures_refund_repair(struct group *g, int node, int remediation);
/* Marks Baton's restart attempts as used up, because the service is in a crash loop. */
void failures_exhaust_restarts(struct group *g, int node);
void failures_reset_starts(struct group *g, int node);
void failures_reset_stops(struct group *g, int node);
void failures_reset_repairs(struct group *g, int node);
void failures_reset_role(struct group *g, int node); /* the node has gained or lost the group */
void failures_mark_proven(struct group *g, int node);
void failures_mark_given_up(struct group *g, int node);
void failures_mark_abandoned(struct group *g, int node, bool abandoned);
void failures_mark_reported(struct group *g, int node, bool reported);

/* standing.c */
void standing_restore(struct group *g, const struct group_memory *memory, int node);
void standing_assume(struct group *g, int node); /* makes a simulated node unrepaired */
/* Notes that a start or repair begins on the node. */
void standing_begin_attempt(struct group *g, int node);
/* Notes that a start or repair has not cured the service. Ignored unless `node` is the owner. */
void standing_suspect(struct group *g, int node, const char *why);
/* Ends the node's failure after a successful start, if the failed check has passed. */
void standing_handle_start(struct group *g, struct group_effects *fx, int node);
/* Confirms or drops a suspicion, by the response to a status check sent at `requested_ms`. */
void standing_handle_response(
    struct group *g, struct group_effects *fx, int node, int64_t requested_ms);
/* Notes the move in g->intent, before it stops anything. */
void standing_begin_move(struct group *g, struct group_effects *fx);
/* Compares the failures with the latest results. Called after each event. */
void standing_update(struct group *g, struct group_effects *fx);
/* Returns the probe whose failure stands on the node, or -1. */
int standing_find_probe(const struct group *g, int node);
/* Returns true if the probe has failed, and the policy still calls the node healthy. */
bool standing_is_tolerated(const struct group *g, int node, int probe);
/* Returns true if the node runs all resources, and no probe of the service or a requirement fails.
 */
bool standing_is_working(const struct group *g, int node);
/* Returns true if the service is down, and Baton has not tried to start it on `node` since. */
bool standing_is_untried(const struct group *g, int node);
/* Returns true if the owner accepts connections, and the check that failed on `node` has passed
 * nowhere since. A failover to `node` would then only interrupt the clients. */
bool standing_is_common(const struct group *g, int node);

/* recheck.c */
void recheck_begin(struct group *g, struct group_effects *fx);
/* Repeats the probes if that is due. Returns true when the operation can be judged. */
bool recheck_advance(struct group *g, struct group_effects *fx);
/* Notes a probe's result. Returns true if that result judges the operation. */
bool recheck_handle_probe(struct group *g, int node, int probe);
void recheck_handle_response(struct group *g, int node, int64_t requested_ms);
/* Returns the bit set of the service's probes that the operation has not cured. */
uint32_t recheck_failed_probes(const struct group *g);
int64_t recheck_next_wakeup_ms(const struct group *g);

/* node.c */
void node_init(struct group *g, int node);
/* Adapts the node's probes to new `rules`. Call it before the group's rules are replaced. */
void node_remap_probes(struct group *g, int node, const struct group_rules *rules);
void node_mark_inactive_probes(struct group *g);
/* Make the group's time the beginning of the node's state, or of its health. */
void node_date_state(struct group *g, int node);
void node_date_health(struct group *g, int node);
void node_set_verdict(struct group *g, int node, enum group_answer verdict, const char *why);
void node_apply_transition(
    struct group *g, struct group_effects *fx, int node, enum fsm_event event, const char *why);
/* Returns the conditions of the state machine for `node` during the move `intent`, if any. */
unsigned node_conditions(const struct group *g, int node, const struct group_intent *intent);
/* Updates both nodes after ownership passed from `from` to g->owner. Either may be GROUP_NOBODY. */
void node_handle_owner_change(struct group *g, struct group_effects *fx, int from, const char *why);
void node_adopt(struct group *g, struct group_effects *fx, int node, const char *why);
void node_reset_failed_probes(struct group *g, int node);
void node_reset_probes(struct group *g, int node);
void node_reset_health(struct group *g, struct group_effects *fx, int node, const char *why);
/* Returns true for an owner on a silent server. Without a fence, another node's word excuses it. */
bool node_is_silent_owner(const struct group *g, int node);
/* Lets these probes count their consecutive results anew. A failed probe stays failed. */
void node_restart_counts(struct group *g, int node, uint32_t probes);
void node_apply_probe(struct group *g, struct group_effects *fx, const struct group_event *ev);
void node_handle_response(struct group *g, int node);
void node_handle_return(struct group *g, struct group_effects *fx, int node);
int64_t node_unreachable_since_ms(const struct group *g, int node);
const char *node_unconfirmed_reason(const struct group *g, int node);
bool node_runs_all_resources(const struct group *g, int node);
bool node_is_serving(const struct group *g, int node);
void node_update_health(struct group *g, int node);
void node_update_state(struct group *g, struct group_effects *fx, int node);

/* silence.c: the other functions collect evidence, and silence_update judges it. */
void silence_apply_answers(struct group *g, int node, const struct group_answers *answers);
void silence_record_answer(struct group *g, int node, int64_t at_ms);
void silence_miss_status(struct group *g, int node, int64_t requested_ms);
/* Returns the outcome to count for the probe. A lost ping is unknown if a firewall may drop it. */
enum group_outcome silence_apply_probe(
    struct group *g, struct group_effects *fx, const struct group_event *ev);
void silence_restart_waits(struct group *g, int node);
void silence_update(struct group *g, struct group_effects *fx, int node);
/* Notes the time while no server answers. Called before each event. */
void silence_track_all(struct group *g);
bool silence_is_service_answering(const struct group *g, int node);
/* Returns true if all servers were silent until just now, and only some have answered since. The
 * others may be serving: a switch brings its ports up one by one. */
bool silence_awaits_return(const struct group *g);
void silence_explain(const struct group *g, int node, char why[GROUP_TEXT_MAX]);

/* owner.c */
/* Loads the owner and the epoch from the journal's state. */
void owner_init(struct group *g, const struct group_setup *setup);
bool owner_is_settled(const struct group *g, struct group_effects *fx);
/* Adds the facts about the owner to the input of the decision table. */
void owner_gather_facts(const struct group *g, struct situation *now);
int64_t owner_next_wakeup_ms(const struct group *g);
enum baton_err owner_check_target(const struct group *g, int node, struct baton_error *error);
/* Makes the operation's node the owner, with the next epoch. */
void owner_grant(struct group *g, struct group_effects *fx);
/* Leaves the group without an owner. */
void owner_release(struct group *g, struct group_effects *fx, const char *why);
/* Called before an operator's resume ends a pause or a block. May refuse the resume. */
enum baton_err owner_resume(struct group *g, struct group_effects *fx, struct baton_error *error);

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
bool intent_is_planned(const struct group *g);
bool intent_involves_node(const struct group *g, int node);

/* transition.c */
/* Stores, for each node, the bit set of the guards that are true. NULL: none is. */
void transition_set_guards(struct group *g, const unsigned *guards);
void transition_add_guard(struct group *g, int node, int transition);
/* Returns the first transition that allows a failover to `node` now, or -1. */
int transition_find(const struct group *g, int node);
/* Writes `why`, followed by the name of the transition unless that is -1. */
void transition_format_reason(
    const struct group *g, int transition, const char *why, char text[GROUP_TEXT_MAX]);
void transition_track_outage(struct group *g);

/* alert.c */
void alert_restore(struct group *g, const struct group_setup *setup);
void alert_handle_event(struct group *g, struct group_effects *fx, const struct group_event *ev);
/* Cancels the move that an alarm requested, if the owner has changed. */
void alert_track_owner(struct group *g);
void alert_expire_move(struct group *g, struct group_effects *fx);
void alert_cancel_move(struct group *g);
int64_t alert_next_wakeup_ms(const struct group *g);
enum baton_err alert_check_failback(const struct group *g, int node, struct baton_error *error);

/* override.c */
void override_pin_node(struct group *g, struct group_effects *fx, int node);
void override_restore(struct group *g, const struct group_memory *memory);
void override_remap_probes(struct group *g, const struct group_rules *rules);
bool override_is_owner_pinned(const struct group *g);
/* Unpins the forced node once it is healthy or no longer the owner. */
void override_update(struct group *g, struct group_effects *fx);

/* facts.c */
bool facts_is_only_unknown(const struct group *g, int node);
bool facts_is_owner_lost(const struct group *g);
/* Returns true if another node than the owner has an instance that a person may have rescued. */
bool facts_is_rescued(const struct group *g);
bool facts_appears_to_serve(const struct group *g, int node);
bool facts_is_seen(const struct group *g, int node);
bool facts_has_unmet_requirement(const struct group *g, int node);
/* Returns a failed requirement that no operator has accepted by a forced move, or -1. */
int facts_find_lost_requirement(const struct group *g, int node);
/* Returns true if a resource is starting outside an operation, and its timeout has passed. */
bool facts_is_start_overdue(const struct group *g, int node);
enum group_answer facts_service_health(const struct group *g, int node);
/* Returns true if a move to `node` is the return from a failed move. */
bool facts_is_return(const struct group *g, int node);
bool facts_in_start_backoff(const struct group *g, int node);
bool facts_needs_approval(const struct group *g);
bool facts_is_held(const struct group *g);
bool facts_in_stop_backoff(const struct group *g, int node);
/* Returns a node besides `node` that may run the service, or GROUP_NOBODY. */
int facts_find_other_instance(const struct group *g, int node);
/* Builds the decision table's input for the move request `intent`, as if no operation ran. */
void facts_gather(const struct group *g, const struct group_intent *intent, struct situation *now);
int64_t facts_next_wakeup_ms(const struct group *g);

/* decide.c */

/* Runs the operations that the decision table selects, until the group has to wait. */
void decide_run(struct group *g, struct group_effects *fx);

/* rules.c */
void rules_allocate_steps(struct group *g);
uint32_t rules_remap_probes(
    const struct group *g, const struct group_rules *rules, uint32_t probes);

/* plan.c */
/* Fills the new operation with the steps of its row. */
void plan_build(struct group *g, const struct situation_facts *facts);
void plan_add_step(struct group_operation *op, enum group_step_kind kind, int node, int action);
void plan_add_repair_steps(struct group *g);
/* Returns true if another node counts as stopped only by a status that is too old for a start. */
bool plan_needs_status(const struct group *g, int node);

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
bool operation_has_kind(const struct group *g, enum decision_operation operation);
bool operation_is_on_node(const struct group *g, int node);
/* Ends a start or repair if its recheck is complete. Returns false if it has to wait. */
bool operation_judge(struct group *g, struct group_effects *fx);
/* Returns true during the stop or restart that an operator has ordered. */
bool operation_is_ordered(const struct group *g);
/* Returns true if no operation runs, or only a background remediation that may be interrupted. */
bool operation_is_preemptible(const struct group *g);

/* step.c */
/* Advances the operation's current step (journal, run, retry). Returns false if it has to wait. */
bool step_advance(struct group *g, struct group_effects *fx);
void step_handle_result(struct group *g, struct group_effects *fx, const struct group_event *ev);
void step_cancel(struct group *g, struct group_effects *fx, const char *why);
bool step_starts_resource(const struct group *g);
bool step_has_timed_out(const struct group *g);
/* Returns true if the node has no status, perhaps only because its check has waited in a queue. */
bool step_awaits_status(const struct group *g, int node);
int64_t step_start_timeout_ms(const struct group *g, int node, int resource);
/* Returns the time that somebody else's stop of the resource may take. */
int64_t step_job_timeout_ms(const struct group *g, int node, int resource);
bool step_is_starting(const struct group *g, int node, int resource);
int64_t step_next_wakeup_ms(const struct group *g);

/* move.c */
bool move_is_planned(enum group_move_kind kind);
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
void group_record_failover(struct group *g); /* records an unplanned move at the current time */

/* admission.c */
int admission_find_target(const struct group *g, int except);
/* Checks whether the decision table would act on this move request. BATON_REFUSED says why not. */
enum baton_err admission_check_intent(
    const struct group *g, struct group_intent intent, struct baton_error *error);
/* Checks whether the decision table would run the remediation in g->repair. */
enum baton_err admission_check_repair(const struct group *g, struct baton_error *error);
enum baton_err admission_check_group(
    const struct group *g, bool by_operator, struct baton_error *error);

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

/* shadow.c */
void shadow_init(struct group *g);
void shadow_rearm_reports(struct group *g);
bool shadow_is_reported(const struct group *g, enum group_move_kind kind, int node, int action);
/* Shadow mode: reports what the move would have done. `end` names the step that was skipped. */
void shadow_report_move(struct group *g, struct group_effects *fx, const char *end);
void shadow_infer_stopped(const struct group *g, struct situation *now);
void shadow_reset_reports(struct group *g);

/* maintenance.c. `until_ms` is the wall time of the end, or 0 for none. If the node is already in
 * maintenance, maintenance_request only changes the end time. */
enum baton_err maintenance_check_request(
    const struct group *g, int node, int64_t until_ms, struct baton_error *error);
/* Begins the maintenance. On the owner it is deferred until the service has moved. */
void maintenance_request(
    struct group *g, struct group_effects *fx, int node, int64_t until_ms, const char *why);
void maintenance_resolve_request(struct group *g, struct group_effects *fx, int node);
/* Ends each maintenance that has expired, and sends the reminders that are due. */
void maintenance_advance(struct group *g, struct group_effects *fx);
int64_t maintenance_next_wakeup_ms(const struct group *g);
void maintenance_restore(struct group *g, const struct group_memory *memory, int node);
enum baton_err maintenance_end(
    struct group *g, struct group_effects *fx, int node, const char *why,
    struct baton_error *error);

/* memory.c */
void group_report_drill(struct group *g, struct group_effects *fx, const struct group_event *ev);

/* fencing_token.c */
void fencing_token_restore(struct group *g, const struct group_memory *memory, int node);
extern const char fencing_token_missing_text[]; /* error: a node has lost its fencing token */
void fencing_token_handle_response(
    struct group *g, struct group_effects *fx, const struct group_event *ev);
void fencing_token_add_to_record(const struct group *g, struct group_record *record);
/* Returns true if the node has yet to prove its identity by reporting its fencing token. */
bool fencing_token_is_unverified(const struct group *g, int node);
void fencing_token_forget(struct group *g, int node); /* accepts the machine that answers next */
void fencing_token_invalidate(struct group *g, int node);

/* check.c */

/* Freezes the group if its state, or an effect from index `first` on, breaks an invariant. */
void group_check_invariants(struct group *g, struct group_effects *fx, int first);

/* ---- intent/wanted.c ---- */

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

#endif

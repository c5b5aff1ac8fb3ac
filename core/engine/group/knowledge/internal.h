/* Layer 4 of 5, the knowledge: what is true?
 *
 * It turns reports, probes and the results of steps into what Baton knows. It changes struct
 * group_node, the alarms, the override, an operation's recheck, and the times of the last outage
 * and move. It may write records and request checks, but never starts, stops, fences or grants.
 *
 *   belief.c          the states of resources, and which nodes are clear
 *   node.c            a node's probes, health and state
 *   serving.c         whether a node serves
 *   progress.c        what is under way
 *   timeout.c         timeouts and back-offs
 *   health/           whether the service works:
 *     condition*.c      the table that judges one resource
 *     silence.c         whether a node's server is silent
 *     standing.c        failures that stand until their check passes; unrepaired nodes
 *     recheck.c         judges a start or repair by new checks
 *     start_period.c    the time that a policy's own probe gets after a start
 *     work.c            passes the wait for somebody's restart or upgrade to the next controller
 *     failures.c        counts a node's failed starts, failed stops and repairs
 *     optional.c        the failures of optional resources, and the pauses between their starts
 *     brake.c           limits the interruptions of a service that runs and listens
 *   fencing_token.c   which machine a node is
 *   transition.c      which moves the policy's guards allow
 *   alert.c           the alarms of monitoring systems
 *   override.c        a move that an operator has forced
 *   maintenance.c     which nodes are in maintenance */
#pragma once

#include "engine/group/tables/internal.h"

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

/* node.c */
void node_init(struct group *g, int node);
/* Adapts the node's probes to new `rules`. Call it before the group's rules are replaced. */
void node_remap_probes(struct group *g, int node, const struct group_rules *rules);
/* Forgets the failures of probes that are not known to have ever passed. A reload may have
 * corrected such a probe, and its old results must not count against the service. */
void node_forget_mistaken_probes(struct group *g);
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
void node_update_health(struct group *g, int node);
void node_update_state(struct group *g, struct group_effects *fx, int node);
/* Converts a bit set of probes to their numbers in the new `rules`. */
uint32_t node_remap_probe_set(
    const struct group *g, const struct group_rules *rules, uint32_t probes);

/* serving.c */
bool serving_lacks_requirement(const struct group *g, int node);
/* Returns a failed requirement that no operator has accepted by a forced move, or -1. */
int serving_find_lost_requirement(const struct group *g, int node);
int serving_compare_servers(const struct group *g, int node, int other);
int serving_find_server_fault(const struct group *g, int node);
int serving_find_start_obstacle(const struct group *g, int node);
enum group_answer serving_judge_health(const struct group *g, int node);
/* Returns true if the last status shows all resources of the node as running. */
bool serving_runs_all(const struct group *g, int node);
/* Returns true if all resources run, and none of the service's own probes fails. */
bool serving_works(const struct group *g, int node);
bool serving_is_only_unknown(const struct group *g, int node);
/* Returns true if another node than the owner has an instance that a person may have rescued. */
bool serving_is_rescued(const struct group *g);
/* Returns true if an owner without a current status counts as serving: during the move `intent`, or
 * during the present one. */
bool serving_is_presumed_during(const struct group *g, const struct group_intent *intent, int node);
bool serving_is_presumed(const struct group *g, int node);
/* Returns true if Baton knows what the group runs on the node. */
bool serving_is_seen_during(const struct group *g, const struct group_intent *intent, int node);
bool serving_is_seen(const struct group *g, int node);
bool serving_is_owner_lost(const struct group *g);

/* progress.c */
bool progress_is_planned(const struct group *g);
/* Returns true if the requested move leaves the node, or leads to it. */
bool progress_moves_node(const struct group *g, int node);
bool progress_has_operation(const struct group *g, enum decision_operation operation);
/* Returns true if an operation on the service runs on the node. One on an optional resource counts
 * only for progress_touches_node. */
bool progress_is_on_node(const struct group *g, int node);
bool progress_touches_node(const struct group *g, int node);
/* Returns true during the stop or restart that an operator has ordered. */
bool progress_is_ordered(const struct group *g);
/* Returns true if no operation runs, or only one in the background that may be interrupted. */
bool progress_is_preemptible(const struct group *g);
/* Returns true while Baton's start of the resource runs. */
bool progress_is_starting(const struct group *g, int node, int resource);
/* Returns true if the current step may start a resource. */
bool progress_step_starts(const struct group *g);

/* optional.c */
/* Raises and ends the alarms of the owner's optional resources. Called after each event. */
void optional_update(struct group *g, struct group_effects *fx);
/* Returns an optional resource that is to be started or restarted now, or -1. */
int optional_find_due(const struct group *g);
/* Called at the beginning and at the end of the operation that starts the resource. */
void optional_count_try(struct group *g, int resource);
void optional_begin_pause(struct group *g, int resource);
void optional_note_failure(
    struct group *g, struct group_effects *fx, int resource, const char *why);
int64_t optional_next_wakeup_ms(const struct group *g);

/* storage.c */
/* Returns the bit set of the share probes that the node must pass to serve. */
uint32_t storage_list_probes(const struct group *g, int node);
/* Returns true if the last run of such a probe has failed. */
bool storage_is_missing(const struct group *g, int node);
bool storage_is_unmounted(const struct group *g, int node);
/* Returns true while the current step waits for a check of the storage; begins one that is due. */
bool storage_await_check(struct group *g, struct group_effects *fx);
/* Handles a probe's new result. Returns true if it counts at once, without `fall` or `rise`: that
 * of a start's check; and a pass or a missing mount, as the first result or in an outage. */
bool storage_apply_probe(struct group *g, int node, int probe);

/* timeout.c */
/* Returns the start timeout of a resource. */
int64_t timeout_start_ms(const struct group *g, int node, int resource);
/* Returns the timeout of Baton's own stop. Only a planned move waits for a slow one. */
int64_t timeout_stop_ms(const struct group *g, int node, int resource);
/* Returns the time that somebody else's stop of the resource may take. */
int64_t timeout_job_ms(const struct group *g, int node, int resource);
int64_t timeout_hot_wait_ms(const struct group *g, int64_t began_ms);
int64_t timeout_owner_wait_ms(const struct group *g);
bool timeout_in_start_backoff(const struct group *g, int node);
/* Returns when a failed stop may be repeated; 0 if none has failed. */
int64_t timeout_next_stop_ms(const struct group *g, int node);
bool timeout_in_stop_backoff(const struct group *g, int node);

/* health/condition.c */
/* Looks up the resource's row, and applies its deadline. Returns true if the result has changed. */
bool condition_judge(struct group *g, int node, int resource);
/* Returns true unless the resource is known to be down. One whose probe fails is in place: the
 * policy handles that case, because a probe can be wrong. */
bool condition_is_in_place(const struct group *g, const struct group_resource *r);
/* Returns true if the resource is down for a job, an upgrade or a start, within the deadline. */
bool condition_is_returning(const struct group_resource *r);
int64_t condition_next_wakeup_ms(const struct group *g);

/* health/condition_facts.c */
unsigned condition_gather_facts(const struct group *g, int node, int resource);
bool condition_is_expected(const struct group *g, int node, int resource); /* to run there */
/* Returns true if a probe has failed since the last report. A restart looks the same. */
bool condition_awaits_report(const struct group *g, int node, int resource);
/* Return a probe of the resource that has failed, or has not passed since the start; or -1. */
int condition_find_failed_probe(const struct group *g, int node, int resource);
int condition_find_awaited_probe(const struct group *g, int node, int resource);
/* Returns true if the latest run of one of the resource's probes has failed. */
bool condition_has_failing_probe(const struct group *g, int node, int resource);
/* The same for a run of the probe that began at `since_ms` or later. */
bool condition_has_failed_since(const struct group *g, int node, int resource, int64_t since_ms);
/* Returns true if the resource's failed probe shows that it waits for another service. */
bool condition_awaits_backend(const struct group *g, int node, int resource);
/* Handles the first failure of a probe: requests a report. */
void condition_track_probe(struct group *g, struct group_effects *fx, int node, int probe);
/* Compares a report with the previous one, which must still be stored. */
void condition_track_report(
    struct group *g, int node, int resource, const struct group_resource_status *report,
    bool has_booted);
/* Handles the state in which Baton's start or stop has left the resource. The last report must
 * still be stored. */
void condition_track_step(struct group *g, int node, int resource, enum group_resource_state state);
/* Counts a judged report towards `fall`. Returns true if the next one is wanted at once. */
bool condition_count_report(struct group *g, int node, int resource);
/* Returns the bit set of the probes that should run now, because a report has just shown a start.
 */
uint32_t condition_list_due_probes(const struct group *g, int node, int resource);
void condition_update_history(struct group *g, int node, int resource);

/* health/silence.c: the other functions collect evidence, and silence_update judges it. */
void silence_apply_answers(struct group *g, int node, const struct group_answers *answers);
void silence_record_answer(struct group *g, int node, int64_t at_ms);
void silence_miss_status(struct group *g, int node, int64_t requested_ms);
/* Returns the outcome to count for the probe. A lost ping is unknown if a firewall may drop it. */
enum group_outcome silence_apply_probe(
    struct group *g, struct group_effects *fx, const struct group_event *ev);
/* Discards what has failed while the owner gave no status. Call it before a status is applied. */
void silence_handle_status(struct group *g, struct group_effects *fx, int node);
/* Begins the waits for an answer again after a stall of the controller, and discards the failures
 * of requests from before it. */
void silence_handle_stall(struct group *g, int node);
/* Counts the server as silent until its next sign of life. */
void silence_end_wait(struct group *g, int node);
void silence_update(struct group *g, struct group_effects *fx, int node);
/* Notes the time while no server answers. Called before each event. */
void silence_track_all(struct group *g);
bool silence_is_service_answering(const struct group *g, int node);
/* Returns true if all servers were silent until just now, and only some have answered since. The
 * others may be serving: a switch brings its ports up one by one. */
bool silence_awaits_return(const struct group *g);
void silence_explain(const struct group *g, int node, char why[GROUP_TEXT_MAX]);

/* health/standing.c */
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
/* Returns true if the owner accepts connections, and the check that failed on `node` has passed
 * nowhere since. A failover to `node` would then only interrupt the clients. */
bool standing_is_common(const struct group *g, int node);
/* Returns true if a move to `node` is the return from a failed move. */
bool standing_is_return(const struct group *g, int node);
/* Returns true if a healthy node other than `except` has not been tried in this outage. */
bool standing_has_untried_target(const struct group *g, int except);

/* health/recheck.c */
void recheck_begin(struct group *g, struct group_effects *fx);
/* Repeats the probes if that is due. Returns true when the operation can be judged. */
bool recheck_advance(struct group *g, struct group_effects *fx);
/* Notes a probe's result. Returns true if that result judges the operation. */
bool recheck_handle_probe(struct group *g, int node, int probe);
void recheck_handle_response(struct group *g, int node, int64_t requested_ms);
/* Returns the bit set of the service's probes that the operation has not cured. */
uint32_t recheck_failed_probes(const struct group *g);
int64_t recheck_next_wakeup_ms(const struct group *g);

/* health/start_period.c */
void start_period_begin(struct group *g, int node); /* a resource has just started there */
/* Returns when the probe's start period ends or has ended; 0 if it has passed, or has none. */
int64_t start_period_end_ms(const struct group *g, int node, int probe);

/* health/work.c */
void work_restore(struct group *g, const struct group_setup *setup, int node);
/* Returns true if a resource that runs at its first report may still be starting. */
bool work_is_inherited(const struct group *g, int node, int resource);
void work_update(struct group *g, struct group_effects *fx, int node); /* after each event */

/* health/failures.c */
/* Counts a failed start. Other nodes are preferred until this node has served for a minute. */
void failures_count_start(struct group *g, int node);
/* Doubles the start timeout. Call it before the resource's state is changed. */
void failures_count_timeout(struct group *g, int node, int resource);
void failures_count_stop(struct group *g, int node, const char *why);
/* Counts a stop that got no reply. Returns true if the stop before it got none either. */
bool failures_count_unanswered(struct group *g, int node, int64_t began_ms);
void failures_count_repair(struct group *g, int node, int remediation);
/* Begins the pause after the running repair, if the policy has defined that. */
void failures_pause_repair(struct group *g);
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

/* health/brake.c */
/* Returns true for a remediation that restarts the owner's resources or required services. */
bool brake_is_restart(const struct group *g, int remediation);
/* Return true if the try has to wait until g->brake.next_ms. */
bool brake_holds_move(const struct group *g, int target);
bool brake_holds_restart(const struct group *g, int remediation);
void brake_count_move(struct group *g, struct group_effects *fx, int target);
void brake_count_repair(struct group *g, struct group_effects *fx, int node, int remediation);
void brake_release(struct group *g, struct group_effects *fx); /* forgets the fault */
void brake_update(struct group *g, struct group_effects *fx);  /* after each event */
void brake_restore(struct group *g, const struct group_setup *setup);
void brake_remap_probes(struct group *g, const struct group_rules *rules);

/* fencing_token.c */
extern const char fencing_token_missing_text[]; /* error: a node has lost its fencing token */
void fencing_token_restore(struct group *g, const struct group_memory *memory, int node);
void fencing_token_add_to_record(const struct group *g, struct group_record *record);
/* Returns true if the node has yet to prove its identity by reporting its fencing token. */
bool fencing_token_is_unverified(const struct group *g, int node);
void fencing_token_forget(struct group *g, int node); /* accepts the machine that answers next */
void fencing_token_invalidate(struct group *g, int node);
/* Notes what a response says about the node's identity, and whether it stores tokens. */
void fencing_token_apply_response(
    struct group *g, struct group_effects *fx, const struct group_event *ev);

/* transition.c */
/* Stores, for each node, the bit set of the guards that are true. NULL: none is. */
void transition_set_guards(struct group *g, const unsigned *guards);
void transition_add_guard(struct group *g, int node, int transition);
/* Returns true if a failover needs an operator's approval. The first start needs none. */
bool transition_needs_approval(const struct group *g);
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

/* override.c */
void override_pin_node(struct group *g, struct group_effects *fx, int node);
void override_restore(struct group *g, const struct group_memory *memory);
void override_remap_probes(struct group *g, const struct group_rules *rules);
bool override_is_owner_pinned(const struct group *g);
/* Unpins the forced node once it is healthy or no longer the owner. */
void override_update(struct group *g, struct group_effects *fx);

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

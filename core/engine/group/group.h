/* A group is one service that must run on exactly one of several nodes.
 *
 * `group_process_event` takes one event, which carries the time, updates the group and fills a list
 * of effects. It makes no system call, reads no clock and keeps no pointer that it was given. This
 * code enforces safety: which node may own the group, the order of a move's steps, and when a node
 * counts as confirmed stopped. The policy decides when a move is desirable; its proposals arrive as
 * GROUP_EV_PROPOSE and are executed, or refused with a reason.
 *
 *   evidence -> belief -> facts -> table -> operation -> effects
 *                           ^                   |
 *                    owner, intent              +-> move: shown to users
 *
 * The code has five layers, each in a directory: entry, decision, action, knowledge and tables. A
 * layer calls only those after it. Its internal.h says what it answers, and what it may change.
 *
 * A move results from several lookups in the decision table: stop or fence the old node until all
 * nodes but the target are clear, then grant the next epoch and start the resources. A step that
 * starts or fences anything waits in GROUP_STEP_RECORDING until GROUP_EV_RECORDED has acknowledged
 * its record. A restart loads the beliefs and the intent, and consults the table again.
 *
 * All invariants are checked after each event (check.c). A violation freezes the group: running
 * resources keep running, and nothing is moved any more.
 *
 * In shadow mode another tool moves the service. The group decides as usual, but an operation ends
 * at its first step that would change anything, and is reported once. The node that is seen serving
 * is the owner (shadow.c).
 *
 * An alarm from an external monitoring system (`alerts`) causes no move by itself. If the policy
 * allows, it opens a request that the policy's guards accept or ignore (alert.c).
 *
 * With `fencing_tokens` each node stores the last granted epoch (fencing_token.c). A controller
 * that finds a newer epoch on a node, or its own epoch with another token, is a duplicate or has
 * stale state. Its group is blocked until an operator confirms that this controller is the right
 * one.
 *
 * Memory: a group owns all its memory, allocated in group_new; group_process_event never allocates.
 * Any code may read the fields of these structs, but only core/engine/group writes them. */
#pragma once

#include "base/error.h"
#include "base/text.h"
#include "engine/group/events.h"
#include "engine/group/hold.h"
#include "engine/group/tables/decision.h"

/* Creates a group in its start-up phase, with all nodes in state Unknown. The setup's site must
 * come from a validated configuration, and its rules from a loaded policy. */
struct group *group_new(const struct group_setup *setup);
void group_free(struct group *group);

/* Returns BATON_INVALID unless some resource must run on only one node at a time. */
enum baton_err group_check_exclusive(const struct group_rules *rules, struct baton_error *error);

/* Returns `first_ms`, multiplied by `factor` for each try after the first, up to `most_ms`. */
int64_t group_backoff_ms(int64_t first_ms, int factor, int tries, int64_t most_ms);
/* Records which of the group's work waits in a queue. The next event acts on it. */
void group_record_queue(struct group *group, struct group_queue queue);

/* Returns true if the current step stops or restarts the owner's service. */
bool group_step_ends_service(const struct group *group);

/* Processes `event`, and appends the resulting effects to `*effects`, which the caller empties.
 * Returns BATON_REFUSED with the reason if a proposal or command can't be executed now. In that
 * case only the group's time advances, which may still produce effects. */
enum baton_err group_process_event(
    struct group *group, const struct group_event *event, struct group_effects *effects,
    struct baton_error *error);

/* Returns what group_process_event would return for an operator's command. Changes nothing. */
enum baton_err group_check_command(
    const struct group *group, const struct group_event *event, struct baton_error *error);

/* A fact about the past of a group. A simulation begins with these instead of living through it. */
struct group_assumption {
    enum group_assumption_kind {
        GROUP_ASSUME_STATE = 0, /* the node has been in its state since then */
        GROUP_ASSUME_HEALTH,    /* the node's health has not changed since then */
        GROUP_ASSUME_ATTEMPT,   /* `remediation` was tried on the node */
        GROUP_ASSUME_FAILOVER,  /* the group has failed over; the oldest must come first */
        GROUP_ASSUME_FORCED,    /* an operator has forced the service onto the unhealthy node */
        GROUP_ASSUME_UNREPAIRED,
        GROUP_ASSUME_PLANNED, /* there was a planned move; the oldest must come first */
    } kind;
    int node, remediation;
    int64_t at_ms; /* by the group's clock; may be negative */
};
void group_assume(struct group *group, const struct group_assumption *assumption);

/* Returns the time at which group_process_event needs the next GROUP_EV_TICK, or GROUP_NEVER_MS. */
int64_t group_next_wakeup_ms(const struct group *group);

/* Updates a node's connection endpoint and fencing token directory from the configuration. */
void group_set_endpoint(struct group *group, int node, const struct site *site);

/* Returns true if `boot` is the boot ID that the node had when it last answered. */
bool group_is_last_boot(const struct group_node *node, const char *boot);

/* Checks whether the policy may be reloaded. Returns BATON_REFUSED during an operation. */
enum baton_err group_check_reload(const struct group *group, struct baton_error *error);

/* Replaces the rules with those of a reloaded policy, if group_check_reload allows it. The nodes
 * stay the same, and probes that keep their name keep their state. */
enum baton_err group_set_rules(
    struct group *group, const struct group_rules *rules, struct baton_error *error);

/* Returns true if the policy has dropped the hold, or its time is over. */
static inline bool group_is_hold_lifted(const struct group *group, enum hold_name name)
{
    return ((group->rules.dropped_holds | group->lifted_holds) >> name & 1) != 0 &&
           holds_get_row(name)->class == HOLD_JUDGEMENT;
}

/* Returns true while nothing is stopped, because a requirement has just failed on all nodes. */
static inline bool group_is_recovering(const struct group *group)
{
    return group->now_ms < group->recovery_ms && !group_is_hold_lifted(group, HOLD_SHARED_OUTAGE);
}

/* Returns true if clients are not served, by the status or by a probe of the service. */
bool group_is_down(const struct group *group);
/* Returns true if some node can be reached, and has what the service requires. */
bool group_could_serve(const struct group *group);
bool group_is_fit_for_drill(const struct group *group, int node);

/* Returns true if the node's last start or repair did not cure the service, and the failed check
 * has not passed there since. The reason is in the node's `standing.kept.why`. */
bool group_is_unrepaired(const struct group *group, int node);
/* Returns true if a move to the node would leave data behind, or the service would not use its
 * shared data there. Only a person can force that move. */
bool group_lacks_data(const struct group *group, int node);
/* Like group_is_unrepaired, but also true until it is known whether the server has only died. */
bool group_awaits_cure(const struct group *group, int node);

/* Returns a bit set of the probes that have failed on `node`. */
uint32_t group_failed_probes(const struct group *group, int node);
/* Returns true if an optional resource is being started, or is due for that. */
bool group_is_starting_optional(const struct group *group);
/* Returns true if the probe's results on some node include a pass. */
bool group_has_probe_passed(const struct group *group, int probe);
/* Returns a probe that has found the node's service full, or -1. */
int group_find_full_probe(const struct group *group, int node);
/* Returns true if the probe has not passed since a start on the node, and still has time to. */
bool group_is_warming_up(const struct group *group, int node, int probe);

/* Returns true if the node's health is that of the state in which the transition begins. */
bool group_transition_applies(const struct group *group, int transition, int node);

/* Returns true if the service may be started on `node` without an operator's command. That needs a
 * true guard, except for the first start, a restart in place, and the return after a failed move.
 */
bool group_is_move_allowed(const struct group *group, int node);

/* The last result of the policy's guard for one transition and node; it explains why no move
 * begins. */
struct group_verdict {
    int transition; /* index into rules.transition */
    int node;
    enum fsm_state from, to;
    enum group_answer answer; /* result of the transition's guard */
    int64_t again_ms;
    char why[GROUP_TEXT_MAX]; /* the reason that the transition's guard gave */
    struct hold hold;         /* what has refused the move, or overruled the guard */
};

/* Overrules or explains the result of a guard where the move would do harm. The request has
 * `only_vetoes`. */
void group_apply_vetoes(
    const struct group *group, const struct hold_request *request, struct group_verdict *verdict);
/* Lists the nodes in the order in which they are tried as the target of a move. */
void group_order_targets(const struct group *group, int order[GROUP_NODES_MAX]);

/* Returns true if the guard of a failover is certain to become true while the service is down. */
bool group_is_failover_certain(const struct group *group);

/* Returns the decision row that applies now, or the row that began the running operation. */
const struct decision_row *group_current_decision(const struct group *group);

/* Returns true if `remediation` has had its attempts on `node`. The other repairs and the moves
 * then get their turn before it is repeated. */
bool group_is_repair_spent(const struct group *group, int node, int remediation);

static inline bool group_may_repair(const struct group *group, int node, int remediation)
{
    return node == group->owner || group->rules.remediation[remediation].on_any;
}

/* Returns true if an external alarm requests that `node` take over by `event` (FSM_PROMOTE or
 * FSM_RECLAIM). Always false unless the policy lets alarms request moves. */
bool group_alert_requests_move(const struct group *group, int node, enum fsm_event event);

/* Returns an open alarm that concerns `node`, or NULL. */
const struct group_alert *group_find_open_alert(const struct group *group, int node);

/* Interprets the name of a journal note. Returns GROUP_YES if an alarm is open after the note,
 * GROUP_NO if not, and GROUP_UNSURE for other notes. Sets `*all` if the note closes all alarms. */
enum group_answer group_parse_alert_note(const char *name, bool *all);

/* Returns the delay before a node is tried again after `fails` consecutive failed starts. */
int64_t group_start_backoff_ms(int fails);

/* Returns the number of automatic failovers within the last 24 hours. */
int group_count_recent_failovers(const struct group *group);

/* Returns true if neither the login of the node's server nor a service of any group answers. */
bool group_is_silent(const struct group *group, int node);
/* Returns true if the server is not silent. While that is undecided, its status check counts. */
bool group_is_node_reachable(const struct group *group, int node);
/* Returns true if `node` is an unreachable owner on which a service answers another node. */
bool group_is_witnessed(const struct group *group, int node);
/* Returns true if Baton leaves the service on an unreachable owner, because it answers another
 * node. With a fence, a probe of any group there must have GROUP_REPLY_SERVES_CLIENTS. */
bool group_is_spared(const struct group *group, int node);
/* Returns the name of a paused group that forbids an automatic fence of the node, or NULL. */
const char *group_find_paused_neighbour(const struct group *group, int node);
/* Fills in what the other groups on the node's server need to know; see group_event.answers. */
void group_get_answers(const struct group *group, int node, struct group_answers *answers);
void group_merge_answers(struct group_answers *into, const struct group_answers *other);

/* Returns the earliest time at which the policy may move the service off a serving owner. The delay
 * grows with the number of automatic failovers within the last 24 hours. */
int64_t group_earliest_move_ms(const struct group *group);

/* Returns true if the probe does not run on the node in its current role (enum group_probe_on). */
bool group_is_probe_inactive(const struct group *group, int node, int probe);

/* Returns true if the node has been in maintenance for hours at `wall_ms`, with no end time. */
bool group_is_maintenance_overlong(const struct group_node *node, int64_t wall_ms);

/* Returns the name of a step's resource, fence level or remediation, or "" if it has none. */
const char *group_step_action_name(
    const struct group *group, enum group_step_kind kind, int action);

int group_step_max_attempts(const struct group *group, enum group_step_kind kind, int action);

bool group_is_busy(const struct group *group);

/* Returns true while a pause waits for the end of a move or repair. */
bool group_is_pause_pending(const struct group *group);

bool group_move_changes_owner(enum group_move_kind kind);

bool group_awaits_journal(const struct group *group);

/* Returns the index of the node with this name, or GROUP_NOBODY. */
int group_find_node(const struct group *group, const char *name);
/* Returns a resource's state and condition in one word: a running resource whose probe fails is
 * FAILED, for example. */
enum group_resource_state group_summarize_resource(const struct group *g, int node, int resource);
/* Returns the index of the node's first resource with that summary, or -1. */
int group_find_resource(const struct group *g, int node, enum group_resource_state state);

/* Parses the hex fencing token from the name of an ownership record. Returns 0 if there is none. */
uint64_t group_parse_fencing_token(const char *name);

/* Updates `drills` from the `value` and `text` of a drill record that was written at `wall_ms`.
 * Records must be applied in order. */
void group_apply_drill_record(
    struct group_drills *drills, enum group_drill what, const int64_t value[2], const char *text,
    int64_t wall_ms);

/* These functions return names for logs, JSON and hooks, and never return NULL. */
const char *group_node_name(const struct group *group, int node); /* default: "nobody" */
const char *group_move_kind_name(enum group_move_kind kind);
enum group_move_kind group_parse_move_kind(const char *name); /* NONE for an unknown name */
const char *group_step_name(enum group_step_kind kind);
/* Writes a description of a step to `text`, such as "stop postfix" or "fence: ipmi", and returns
 * `text`. The kind of step is omitted if the action's name already begins with it. */
const char *group_format_step(
    const struct group *group, enum group_step_kind kind, int action, char *text, size_t size);
/* Appends what a successful step says of its node, such as "is fenced (ipmi)". `step` is a text of
 * group_format_step. Returns false, and appends nothing, if the step is not about a fence. */
bool group_describe_fence(const char *step, struct text_buffer *out);
const char *group_step_status_name(enum group_step_status status);
const char *group_resource_state_name(enum group_resource_state state);
const char *group_outcome_name(enum group_outcome outcome);
const char *group_answer_name(enum group_answer answer);
const char *group_blocked_name(enum group_blocked blocked);
const char *group_notice_name(enum group_notice notice);
bool group_is_notice_name(const char *event); /* of a notice that runs hooks */
const char *group_record_kind_name(enum group_record_kind kind);
/* Converts the name of a record kind to its enum value. Returns false for an unknown name. */
bool group_parse_record_kind(const char *name, enum group_record_kind *kind);
const char *group_command_name(enum group_command command);
const char *group_wanted_name(enum group_wanted wanted);
const char *group_drill_phase_name(enum group_drill what);

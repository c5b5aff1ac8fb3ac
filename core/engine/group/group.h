/* A group: one service that must run on exactly one of several nodes.
 *
 * `group_step` takes one event with the time in it, changes the group and fills a list
 * of effects. It makes no system call, reads no clock and keeps no pointer that it was
 * given. C decides here what is legal: who may own the group, in which order a handover
 * goes, what counts as confirmed stopped. When a move is wise is the policy's business; its
 * proposals come in as GROUP_EV_PROPOSE and are carried out or refused with a reason.
 *
 *   evidence -> belief -> facts -> table -> operation -> effects
 *                           ^                   |
 *                ownership, intent              +-> move: what people see
 *
 * A handover is what comes of asking the table several times: stop or fence the old node until all
 * nodes but the target are clear, then grant the next epoch and start the resources. A step that
 * starts or fences anything waits in GROUP_STEP_RECORDING until GROUP_EV_RECORDED has acknowledged
 * its record. A restart loads the beliefs and the intent, and asks the table again.
 *
 * After each step all invariants of the design are checked (check.c). A broken
 * one freezes the group: what runs goes on running, nothing moves any more.
 *
 * A group in shadow watches a service that something else moves. It decides as ever, but a
 * decision ends at its first step that would change anything, is told once, and nothing is
 * granted or started. Whoever is seen serving is the owner (shadow.c).
 *
 * With a lease store there is a Baton on every node (`peers`), and each has a group of its own
 * that acts on its own node only (owner/lease.c). Who owns the group is what the store says; a
 * grant is a transaction there, asked for by a step. Of the other nodes a group knows what their
 * own Batons publish, and takes it as it is. That another node is out follows from the store:
 * whoever does not own the group has stopped before he could lose it. The table of decisions is
 * the same; a start on another node is to pass the baton on.
 *
 * An alarm of a monitoring system outside (`alerts`) moves nothing by itself: where the policy's
 * rules say so it is a request that its guards can see, and that they grant or not (alert.c).
 *
 * With `fencing_tokens` the nodes remember the last epoch that anybody granted (fencing_token.c). A
 * controller that finds a newer one there, or its own epoch with another token, is a second one or
 * has an old copy of its state: its group holds until an operator says that it is the right one.
 *
 * Ownership: a group owns all its memory, allocated in group_new; group_step never
 * allocates. The fields of the structs here may be read by anyone who has the group and
 * are written in core/engine/group only.
 */
#ifndef BATON_ENGINE_GROUP_GROUP_H
#define BATON_ENGINE_GROUP_GROUP_H

#include "base/error.h"
#include "engine/group/decision/decision.h"
#include "engine/group/events.h"

/* A group in GROUP_SETTLING with all nodes FSM_UNKNOWN. The site comes from a checked
 * configuration, and the rules from a loaded policy. */
struct group *group_new(const struct group_setup *setup);
void group_free(struct group *group);

/* Could a group work by these rules? BATON_INVALID says what is missing. */
enum baton_err group_check_rules(const struct group_rules *rules, struct baton_error *error);

/* Something on `node` has answered at that moment: it is not silent, whatever becomes of the look
 * or probe of which that was a part. Counts for the events to come. */
void group_heard(struct group *group, int node, int64_t at_ms);

/* Let `event` happen. Effects are appended to `*effects` (the caller empties it).
 * BATON_OK, or BATON_REFUSED with the reason where a proposal or a command can't be
 * carried out now: then the group is unchanged but for the time, and there may still be
 * effects of the time that passed. */
enum baton_err group_step(
    struct group *group, const struct group_event *event, struct group_effects *effects,
    struct baton_error *error);

/* When group_step wants a TICK, GROUP_NEVER_MS if never. */
int64_t group_wake_ms(const struct group *group);

/* Among peers: is the lease not to be renewed? That frees a baton which can't be handed over, once
 * the service here is seen to be stopped. */
bool group_lets_lease_lapse(const struct group *group);

/* Among peers: could this node start the service at once if the active node handed it over?
 * GROUP_NO: `error` says why not. GROUP_UNSURE: not yet, because its batond is starting or busy,
 * its lease is not proven or its journal lags. */
enum group_answer group_can_take_over(const struct group *group, struct baton_error *error);

/* Among peers: as what the store records the grant that is being requested. */
enum group_move_kind group_grant_kind(const struct group *group);

/* Among peers: may this node serve now only because all others consent (failsafe)? */
bool group_serves_by_consent(const struct group *group);

/* Among peers: should clients come to this node? It owns the group, its lease or the others'
 * consent lasts beyond `now_ms`, and the service runs and answers. The caller gives the time,
 * because the group's own is old after the daemon has stood still. */
bool group_serves_here(const struct group *group, int64_t now_ms);

/* Take the endpoint and the token directory of a node from the site of a reload. */
void group_set_endpoint(struct group *group, int node, const struct site *site);

/* BATON_REFUSED while an operation is under way. */
enum baton_err group_may_reload(const struct group *group, struct baton_error *error);

/* Other rules (a reloaded policy) for the same nodes, if group_may_reload allows it. The
 * health of probes that keep their name is kept. */
enum baton_err group_set_rules(
    struct group *group, const struct group_rules *rules, struct baton_error *error);

/* Would `node` be taken as `event` asks, right now? BATON_OK or BATON_REFUSED with what
 * blocks it. Changes nothing. */
enum baton_err group_may(
    const struct group *group, int node, enum fsm_event event, struct baton_error *error);

/* What the group does now, as a row of the table of decisions; during an order, the row that gave
 * it. */
const struct decision_row *group_decision(const struct group *group);

/* Is it worth asking the policy for `remediation` on `node`? BATON_REFUSED says why not. The
 * decision table may still refuse it. */
enum baton_err group_may_remediation(
    const struct group *group, int node, int remediation, struct baton_error *error);

/* Does an alarm from outside want that `node` takes over, by FSM_PROMOTE or FSM_RECLAIM? Only where
 * the policy's rules let alarms want anything. */
bool group_wanted(const struct group *group, int node, enum fsm_event event);

/* An alarm that stands and speaks of `node`; NULL: none. */
const struct group_alert *group_alert_of(const struct group *group, int node);

/* Of a note's name: does an alarm stand since then? GROUP_YES, GROUP_NO; GROUP_UNSURE: it is no
 * note of an alarm. `*all`: none of any node stands any more. */
enum group_answer group_alert_noted(const char *name, bool *all);

/* How long a policy can't move to a node after so many moves to it failed in a row: a start
 * that fails is not tried again and again. */
int64_t group_start_rest_ms(int fails);

/* May a move begin now? BATON_REFUSED, with the reason: it is paused, on hold, starts up, or
 * something is under way. An operator may move it in a hold that is no fault. */
enum baton_err group_admit_move(const struct group *g, bool by_operator, struct baton_error *error);

/* Unplanned moves within the last day that no operator wanted. */
int group_moves(const struct group *group);
/* Does the machine answer at all, whatever its service does? */
bool group_node_answers(const struct group *group, int node);

/* A policy leaves an owner that serves no sooner than then: the more often the service was moved
 * within a day without an operator's command, the longer. In the past: at once. */
int64_t group_kept_ms(const struct group *group);

/* Does a probe rest on a node now (see enum group_probe_on)? */
bool group_probe_rests(const struct group *group, int node, int probe);

/* Is the node in maintenance for hours at `wall_ms`, and nobody has given that an end? */
bool group_maintenance_forgotten(const struct group_node *node, int64_t wall_ms);

/* The name of a step's resource, fence level or remediation; "" if it has none. */
const char *group_step_subject(const struct group *group, enum group_step_kind kind, int action);

/* How often a step is tried at most. */
int group_step_attempts(const struct group *group, enum group_step_kind kind, int action);

/* Is an operation or a move under way? */
bool group_is_busy(const struct group *group);

/* Does a move of this kind give the group to another node? */
bool group_is_handover(enum group_move_kind kind);

/* Does anything wait until the journal has the last record? */
bool group_awaits_journal(const struct group *group);

/* Index of a node by name, GROUP_NOBODY if there is none. */
int group_find_node(const struct group *group, const char *name);

/* The token in a grant's record (its name), 0 where there is none. */
uint64_t group_token(const char *name);

/* A drill is planned, has begun or ended, at `wall_ms`: what is known then. `value` and `text` are
 * those of its record. They come in their order. */
void group_drill_take(
    struct group_drills *drills, enum group_drill what, const int64_t value[2], const char *text,
    int64_t wall_ms);

/* Names for logs, JSON and hooks. Never NULL. */
const char *group_node_name(const struct group *group, int node); /* "nobody" */
const char *group_move_name(enum group_move_kind kind);
enum group_move_kind group_move_named(const char *name); /* NONE: none is called so */
const char *group_step_name(enum group_step_kind kind);
/* What a step does, in words: "stop postfix", "fence: hook fence", "status". Its
 * action's name is not given twice where it says the kind itself. Returns `text`. */
const char *group_step_words(
    const struct group *group, enum group_step_kind kind, int action, char *text, size_t size);
const char *group_step_status_name(enum group_step_status status);
const char *group_resource_state_name(enum group_resource_state state);
const char *group_outcome_name(enum group_outcome outcome);
const char *group_answer_name(enum group_answer answer);
const char *group_blocked_name(enum group_blocked blocked);
const char *group_notice_name(enum group_notice notice);
const char *group_record_name(enum group_record_kind kind);
/* False: no record is called so. */
bool group_record_named(const char *name, enum group_record_kind *kind);
const char *group_command_name(enum group_command command);
const char *group_drill_name(enum group_drill what);

#endif

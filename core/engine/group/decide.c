/* Looks up the matching row of the decision table, and begins its operation. The table is consulted
 * again when the operation has ended or is interrupted. */
#include "internal.h"

static const struct decision_row *look_up_decision(
    const struct group *g, struct situation_facts *facts)
{
    struct situation now;

    facts_gather(g, &g->intent, &now);
    return situation_find_decision(&now, facts);
}

const struct decision_row *group_current_decision(const struct group *group)
{
    struct situation_facts facts;

    return group->operation.row != NULL ? group->operation.row : look_up_decision(group, &facts);
}

static bool is_node_unresponsive(const struct group *g, int node)
{
    const struct group_node *n = &g->node[node];

    return facts_is_unresponsive(g, node) ||
           (n->running == GROUP_UNSURE && g->now_ms - n->status_since_ms >= GROUP_SILENT_MS &&
            g->now_ms - n->heard_ms >= GROUP_SILENT_MS);
}

/* Returns true if the running fence only waits for the node to fence itself, and can be cancelled.
 * That wait may stop the service, so a reachable node needs a status newer than the fence. */
static bool can_cancel_fence(const struct group *g)
{
    const struct group_operation *op = &g->operation;
    const struct group_node *n = &g->node[op->node];

    return op->step.action + 1 == g->rules.self_fence &&
           (!facts_is_reachable(g, op->node) ||
            (n->running != GROUP_UNSURE && n->evidence_ms > op->began_ms));
}

/* Cancels a fence operation that the decision table no longer selects. A fence request that was
 * sent runs to its end, unless it only waits for the node to fence itself. */
static void cancel_unneeded_fence(struct group *g, struct group_effects *fx, bool selected)
{
    const struct group_operation *op = &g->operation;
    char why[GROUP_TEXT_MAX];

    if (selected || (op->step.kind == GROUP_STEP_FENCE && op->step.status == GROUP_STEP_RUNNING &&
                     !can_cancel_fence(g))) {
        return;
    }
    if (facts_is_reachable(g, op->node) && node_runs_all_resources(g, op->node) &&
        !facts_in_stop_backoff(g, op->node)) {
        FORMAT_TEXT(
            why,
            g->intent.fences ? "the standby can't take over any more, so %s keeps the service"
                             : "%s answers again",
            g->node[op->node].name);
        node_reset_failed_probes(g, op->node);
        operation_abort(g, fx, why);
    } else {
        operation_interrupt(g, fx, "the fence is no longer needed, or no other node could serve");
    }
}

/* Returns another node that may run the service while the operation starts it, or GROUP_NOBODY. A
 * peer whose lease has expired counts only if it reports a running instance. */
static int find_conflicting_node(const struct group *g, const struct situation_facts *facts)
{
    int node = g->operation.node, peer = facts->server[DECISION_HIDDEN_ONE];
    bool runs = peer != GROUP_NOBODY && peer != node &&
                (g->node[peer].running == GROUP_YES || g->node[peer].listener[0] != '\0');

    return runs && node == g->owner ? peer : facts_find_other_instance(g, node);
}

/* Returns true if the decision `row`, which acts on another node, preempts the running operation. A
 * second instance of the service interrupts any wait, even for another instance to stop. */
static bool is_preempted(
    const struct group *g, const struct decision_row *row, const struct situation_facts *facts)
{
    const struct group_operation *op = &g->operation;
    const struct group_node *other = &g->node[facts->server[row->server]];

    if (operation_is_preemptible(g)) {
        return facts->server[DECISION_NEXT] != op->node;
    }
    return (row->needs & ~op->row->needs & DECISION_OTHER) != 0 ||
           (row->server == DECISION_OTHER_ONE && other->running == GROUP_YES &&
            !other->instance_reported &&
            group_find_resource(g, op->node, GROUP_RESOURCE_STOPPING) >= 0);
}

static void interrupt_obsolete_operation(struct group *g, struct group_effects *fx)
{
    const struct group_operation *op = &g->operation;
    struct situation_facts facts;
    const struct decision_row *row = look_up_decision(g, &facts);
    bool same = row->operation == op->row->operation && facts.server[row->server] == op->node;
    bool starts =
        op->node == g->owner ? step_starts_resource(g) : operation_has_kind(g, DECISION_START);
    int rival = starts && !g->shadow ? find_conflicting_node(g, &facts) : GROUP_NOBODY;
    char why[GROUP_TEXT_MAX];

    if (op->kill_after_ms > 0 || op->step.kind == GROUP_STEP_RELEASE ||
        operation_has_kind(g, DECISION_ADOPT)) {
        return;
    }
    if (g->blocked == GROUP_BLOCKED_FROZEN ||
        (g->blocked == GROUP_BLOCKED_JOURNAL && op->step.status == GROUP_STEP_RECORDING &&
         !starts && !same)) {
        operation_abort(g, fx, g->blocked_why);
    } else if (operation_has_kind(g, DECISION_FENCE)) {
        cancel_unneeded_fence(g, fx, same);
    } else if (facts_is_paused(g) && (op->row->excludes & DECISION_PAUSED) != 0) {
        operation_abort(g, fx, g->paused_why);
    } else if (
        g->node[op->node].shutting_down &&
        (group_node_is_clear(&g->node[op->node]) || step_starts_resource(g))) {
        /* A status check during a start proves no stop. End the start now, because the node
         * powers off after the next status check. */
        operation_interrupt(g, fx, "the node is shutting down, and has stopped everything");
    } else if (op->step.kind == GROUP_STEP_SYNC && g->node[op->node].running == GROUP_YES) {
        operation_interrupt(
            g, fx, "a resource has started again while the shared storage was being flushed");
    } else if (rival != GROUP_NOBODY) {
        FORMAT_TEXT(
            why, "%s might be running the service: %s", g->node[rival].name,
            node_unconfirmed_reason(g, rival));
        operation_interrupt(g, fx, why);
    } else if (
        op->step.kind == GROUP_STEP_START && op->step.status == GROUP_STEP_RUNNING &&
        g->node[op->node].resource[op->step.action].restart_ms[0] > op->began_ms &&
        belief_is_crash_loop(g, op->node, op->step.action)) {
        operation_abort(g, fx, g->node[op->node].resource[op->step.action].status.detail);
    } else if (
        row->operation == DECISION_FENCE && facts.server[row->server] == op->node &&
        is_node_unresponsive(g, op->node)) {
        FORMAT_TEXT(why, "%s does not answer any more", g->node[op->node].name);
        operation_interrupt(g, fx, why);
    } else if (
        decision_begins_operation(row) && facts.server[row->server] != op->node &&
        is_preempted(g, row, &facts)) {
        operation_interrupt(g, fx, row->why);
    }
}

/* Returns the kind of move to show to users for an operation that neither the policy nor an
 * operator requested; NONE: show only its steps. Retries of a failed stop are not failovers. */
static enum group_move_kind choose_move_kind(
    const struct group *g, const struct decision_row *row, const struct situation_facts *facts)
{
    bool on_owner = facts->server[row->server] == g->owner;

    switch (row->operation) {
    case DECISION_START:
        return on_owner       ? GROUP_MOVE_RESTORE
               : g->was_owned ? GROUP_MOVE_FAILOVER
                              : GROUP_MOVE_START;
    case DECISION_STOP:
    case DECISION_FENCE:
        return on_owner && (facts->set & DECISION_AWAY) != 0 && row->needs != DECISION_UNPROVEN &&
                       (row->operation == DECISION_FENCE || g->node[g->owner].stop_fails == 0)
                   ? GROUP_MOVE_FAILOVER
                   : GROUP_MOVE_EVICT;
    case DECISION_REPAIR:
        return GROUP_MOVE_REMEDIATION;
    default:
        return GROUP_MOVE_NONE;
    }
}

static void count_remediation(struct group *g)
{
    struct group_node *n = &g->node[g->repair.node];
    int i = g->repair.remediation;

    if (n->remediation_tries[i] == 0 ||
        g->now_ms - n->remediation_first_ms[i] >= g->rules.remediation[i].within_ms) {
        n->remediation_tries[i] = 0;
        n->remediation_first_ms[i] = g->now_ms;
    }
    n->remediation_tries[i]++;
}

static void begin_move(
    struct group *g, struct group_effects *fx, const struct decision_row *row,
    const struct situation_facts *facts)
{
    enum group_move_kind kind = choose_move_kind(g, row, facts);
    int node = facts->server[row->server];
    char why[GROUP_TEXT_MAX];

    SET_TEXT(why, row->why);
    if (kind == GROUP_MOVE_REMEDIATION) {
        SET_TEXT(why, g->repair.why);
        count_remediation(g);
    } else if (kind != GROUP_MOVE_EVICT && g->owner != GROUP_NOBODY) {
        const struct group_node *owner = &g->node[g->owner];

        FORMAT_TEXT(
            why, "%s does not serve: %s", owner->name,
            owner->shutting_down                 ? "it is shutting down"
            : facts_is_unresponsive(g, g->owner) ? "the node does not answer pings"
                                                 : owner->status_why);
        if (owner->failing_ms != 0 && !owner->proven && !g->shadow) {
            node_count_failed_start(g, g->owner); /* The service has died soon after its start. */
        }
    }
    if (group_move_changes_owner(kind)) {
        intent_begin_move(
            g, fx, (struct group_intent){kind, facts->server[DECISION_NEXT], false, false}, why);
    } else if (kind != GROUP_MOVE_NONE) {
        move_begin(g, fx, kind, node, why);
    }
}

static void report_unexpected_instance(
    struct group *g, struct group_effects *fx, const struct decision_row *row, int node)
{
    if (node == GROUP_NOBODY || g->shadow || g->node[node].instance_reported ||
        !g->node[node].managed || g->node[node].running != GROUP_YES ||
        (row->needs & (DECISION_OTHER | DECISION_CLEAR)) != DECISION_OTHER) {
        return;
    }
    g->node[node].instance_reported = true;
    effects_add_notice(
        fx, GROUP_NOTICE_UNEXPECTED, node, "%s runs an unexpected instance: %s", g->node[node].name,
        row->why);
}

/* Returns the next decision table row. Shadow mode waits if it has already reported that action. */
static const struct decision_row *find_next_decision(
    const struct group *g, struct situation_facts *facts)
{
    const struct decision_row *row = look_up_decision(g, facts);

    if (g->shadow && decision_begins_operation(row) &&
        shadow_is_reported(
            g, g->intent.kind != GROUP_MOVE_NONE ? g->intent.kind : choose_move_kind(g, row, facts),
            facts->server[row->server], g->repair.remediation)) {
        facts->set |= DECISION_BUSY;
        row = decision_find_row(facts->set);
    }
    return row;
}

/* Executes the matching decision table row; returns true if an operation began. One
 * group_process_event never ends a move and begins the next, so that the caller can match effects
 * to their move. */
static bool execute_next_decision(struct group *g, struct group_effects *fx)
{
    struct situation_facts facts;
    const struct decision_row *row = find_next_decision(g, &facts);

    intent_resolve_move(g, fx, row, &facts);
    if (g->move_ended && g->repair.why == NULL) {
        return false;
    }
    blocked_update(g, fx, row, &facts);
    report_unexpected_instance(g, fx, row, facts.server[DECISION_OTHER_ONE]);
    if (!decision_begins_operation(row)) {
        bool down = g->owner != GROUP_NOBODY && g->node[g->owner].managed &&
                    !node_runs_all_resources(g, g->owner);

        /* Pausing the group waits for a running move, and for the restart after a failed one. */
        g->pause_at_ms = g->intent.kind != GROUP_MOVE_NONE || down ? g->pause_at_ms : 0;
        return false;
    }
    if (g->intent.kind == GROUP_MOVE_NONE) {
        begin_move(g, fx, row, &facts);
    }
    operation_begin(g, row, &facts);
    return true;
}

void decide_run(struct group *g, struct group_effects *fx)
{
    if (g->operation.row != NULL) {
        interrupt_obsolete_operation(g, fx);
    }
    while (g->operation.row != NULL ? step_advance(g, fx) : execute_next_decision(g, fx)) {
        if (g->operation.row == NULL) {
            g->ownership->sync_owner(g, fx);
        }
    }
    g->repair.why = NULL;
}

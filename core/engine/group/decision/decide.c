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

/* Returns true if the running fence only waits for the node to fence itself, and can be cancelled.
 * That wait may stop the service, so a reachable node needs a status newer than the fence. */
static bool can_cancel_fence(const struct group *g)
{
    const struct group_operation *op = &g->operation;
    const struct group_node_status *status = &g->node[op->node].status;
    bool only_waits = op->step.action + 1 == g->rules.self_fence;
    bool has_new_status = status->running != GROUP_UNSURE && status->evidence_ms > op->began_ms;

    return only_waits && (!serving_is_seen(g, op->node) || has_new_status);
}

/* The running operation, and what the decision table would select now. */
struct review {
    const struct group *g;
    const struct group_operation *op;
    const struct group_node *n; /* the operation's node */
    const struct decision_row *next;
    struct situation_facts facts;
    int node;                 /* the node of `next` */
    bool same;                /* `next` selects the running operation */
    bool starts;              /* the operation starts a resource now */
    char why[GROUP_TEXT_MAX]; /* set by a condition whose row has no fixed reason */
};

static bool is_blocked(struct review *r)
{
    bool awaits_journal = r->op->step.status == GROUP_STEP_RECORDING && !r->starts;
    bool waits_in_vain = awaits_journal && r->g->blocked == GROUP_BLOCKED_JOURNAL;

    SET_TEXT(r->why, r->g->blocked_why);
    return !r->same && (r->g->blocked == GROUP_BLOCKED_FROZEN || waits_in_vain);
}

/* The start of an optional resource gives way to any other decision. */
static bool is_in_the_way(struct review *r)
{
    SET_TEXT(r->why, r->g->awaits_rules ? "the configuration is reloaded" : r->next->why);
    return progress_has_operation(r->g, DECISION_START_OPTIONAL) && !r->same;
}

static bool is_fence_sent(const struct group_operation *op)
{
    return op->step.kind == GROUP_STEP_FENCE && op->step.status == GROUP_STEP_RUNNING;
}

static bool is_fence(struct review *r)
{
    return progress_has_operation(r->g, DECISION_FENCE);
}

/* A heartbeat or an operator begins a move before any other node has been asked. */
static bool is_witness_new(struct review *r)
{
    const struct group_intent *intent = &r->g->intent;
    bool is_new = intent->by_operator || r->n->contact.witnessed_ms > r->op->began_ms ||
                  r->n->contact.server.witnessed_ms > r->op->began_ms;

    return is_fence(r) && !is_fence_sent(r->op) && !intent->forced && !intent->fences &&
           group_is_witnessed(r->g, r->op->node) && is_new;
}

/* A fence request that was sent runs to its end, unless it only waits for the node to fence itself.
 */
static bool is_fence_needed(struct review *r)
{
    bool must_end = is_fence_sent(r->op) && !can_cancel_fence(r->g);

    return is_fence(r) && (r->same || must_end);
}

static bool is_fence_target_serving(struct review *r)
{
    FORMAT_TEXT(
        r->why,
        r->g->intent.fences ? "the standby can't take over any more, so %s keeps the service"
                            : "%s answers again",
        r->n->name);

    bool runs = serving_runs_all(r->g, r->op->node) || serving_is_presumed(r->g, r->op->node);

    return is_fence(r) && serving_is_seen(r->g, r->op->node) && runs &&
           !timeout_in_stop_backoff(r->g, r->op->node);
}

static bool is_held(struct review *r)
{
    SET_TEXT(r->why, r->g->wanted_why);
    return facts_is_held(r->g) && (r->op->row->excludes & DECISION_HELD) != 0;
}

/* A status check during a start proves no stop. The start must end now, because the node powers off
 * after the next status check. */
static bool is_shutting_down(struct review *r)
{
    bool is_pointless = group_node_is_clear(r->n) || progress_step_starts(r->g);

    return r->n->status.shutting_down && is_pointless;
}

static bool is_in_maintenance(struct review *r)
{
    FORMAT_TEXT(r->why, "the maintenance of %s has begun", r->n->name);
    return r->starts && r->op->node != r->g->owner && r->n->maintenance.why[0] != '\0';
}

static bool runs_during_sync(struct review *r)
{
    return r->op->step.kind == GROUP_STEP_SYNC && r->n->status.running == GROUP_YES;
}

static bool has_conflict(struct review *r)
{
    int rival =
        r->starts && !r->g->shadow ? facts_find_other_instance(r->g, r->op->node) : GROUP_NOBODY;

    if (rival != GROUP_NOBODY) {
        FORMAT_TEXT(
            r->why, "%s might be running the service: %s", r->g->node[rival].name,
            node_unconfirmed_reason(r->g, rival));
    }
    return rival != GROUP_NOBODY;
}

static bool is_crash_loop(struct review *r)
{
    const struct group_step_state *step = &r->op->step;

    if (step->kind != GROUP_STEP_START || step->status != GROUP_STEP_RUNNING) {
        return false;
    }
    condition_format_reason(r->g, r->op->node, step->action, r->why, sizeof r->why);
    return r->n->status.resource[step->action].restart_ms[0] > r->op->began_ms &&
           belief_is_crash_loop(r->g, r->op->node, step->action);
}

static bool restarts_requirement(const struct review *r)
{
    if (r->op->step.kind != GROUP_STEP_REMEDIATION) {
        return false;
    }

    const struct group_remediation_rules *rules = &r->g->rules.remediation[r->op->step.action];

    return rules->requirement && !rules->on_any;
}

/* Returns a probe that has failed during a restart, of a resource that precedes the starting one;
 * or -1. */
static int find_failed_backend(const struct review *r)
{
    bool is_restart =
        progress_has_operation(r->g, DECISION_REPAIR) && r->op->step.kind == GROUP_STEP_START;

    for (int i = 0; is_restart && i < r->op->step.action; i++) {
        int probe = condition_find_failed_probe(r->g, r->op->node, i);
        bool has_failed = r->n->status.resource[i].condition.value == CONDITION_FAILED &&
                          r->op->restart[i] != GROUP_RESTART_SPARED;

        if (has_failed && probe >= 0 && (r->op->failed_probes >> probe & 1) == 0) {
            return probe;
        }
    }
    return -1;
}

/* A start without the share, the disk or a backend would wait for its timeout, although another
 * node could serve. */
static bool has_start_obstacle(struct review *r)
{
    int probe = -1;

    if (r->same && r->op->node != r->g->owner) {
        return false; /* The decision table has no better node, and would begin this start again. */
    }
    if (r->starts) {
        probe = serving_find_start_obstacle(r->g, r->op->node);
        probe = probe >= 0 ? probe : find_failed_backend(r);
    } else if (restarts_requirement(r) && standing_has_untried_target(r->g, r->op->node)) {
        probe = serving_find_server_fault(r->g, r->op->node);
    }
    if (probe >= 0) {
        FORMAT_TEXT(
            r->why, "the %s %s has failed on %s: %s",
            r->g->rules.probe[probe].needed ? "requirement" : "probe",
            r->g->rules.probe[probe].name, r->n->name, r->n->health.probe[probe].detail);
    }
    return probe >= 0 && admission_find_target(r->g, r->op->node) != GROUP_NOBODY;
}

/* An instance that runs already is adopted, unless the decision table would now stop it. */
static bool lacks_storage(struct review *r)
{
    const struct group_storage_check *check = &r->op->storage;

    if (check->failed == 0 || (progress_has_operation(r->g, DECISION_ADOPT) && r->same)) {
        return false;
    }
    FORMAT_TEXT(
        r->why, "%s lacks the share, so nothing starts there: %s", r->g->node[check->node].name,
        r->g->node[check->node].health.probe[__builtin_ctz(check->failed)].detail);
    return true;
}

static bool outlasts_hot_wait(struct review *r)
{
    return restarts_requirement(r) && r->g->now_ms >= timeout_hot_wait_ms(r->g, r->op->began_ms) &&
           standing_has_untried_target(r->g, r->op->node);
}

/* The start of an added resource may hang, and must not hold up the repair of the others. */
static bool fails_during_addition(struct review *r)
{
    bool was_working = !r->op->had_failure && r->op->failed_probes == 0;
    bool is_adding = r->op->step.kind == GROUP_STEP_REMEDIATION && r->starts &&
                     group_find_resource(r->g, r->op->node, GROUP_RESOURCE_PENDING) >= 0;

    return was_working && is_adding && condition_find(r->g, r->op->node, CONDITION_FAILED) >= 0;
}

/* Hooks may hold up a planned move for hours. That must delay no repair or failover, and the
 * service must not be stopped for a target that has failed meanwhile. */
static bool fails_during_hooks(struct review *r)
{
    const struct group *g = r->g;
    const struct group_step_state *step = &r->op->step;
    bool awaits_hooks =
        step->kind == GROUP_STEP_ASK || (step->kind == GROUP_STEP_STOP && step->queued);

    if (!awaits_hooks || !progress_is_planned(g) ||
        g->now_ms - step->began_ms < g->rules.status_deadline_ms) {
        return false;
    }
    for (int i = 0; i < g->n_nodes; i++) {
        const struct group_node *n = &g->node[i];
        bool is_new = n->health.since_ms >= r->op->began_ms;

        if (progress_moves_node(g, i) && n->health.ok == GROUP_NO && is_new) {
            FORMAT_TEXT(
                r->why, "%s has failed while the move was waiting: %s", n->name, n->health.why);
            return true;
        }
    }
    return false;
}

static bool is_fence_due(struct review *r)
{
    FORMAT_TEXT(r->why, "%s does not answer any more", r->n->name);
    return r->next->operation == DECISION_FENCE && r->node == r->op->node &&
           group_is_silent(r->g, r->node);
}

/* A second instance of the service interrupts any wait, even for another instance to stop. */
static bool is_preempted(struct review *r)
{
    const struct group *g = r->g;

    if (!decision_begins_operation(r->next) || r->node == r->op->node) {
        return false;
    }
    SET_TEXT(r->why, r->next->why);
    if (progress_is_preemptible(g)) {
        return r->facts.server[DECISION_NEXT] != r->op->node;
    }

    const struct group_node *other = &g->node[r->node];
    bool has_second_instance = (r->next->needs & ~r->op->row->needs & DECISION_OTHER) != 0;
    bool is_newcomer = r->next->server == DECISION_OTHER_ONE &&
                       other->status.running == GROUP_YES && !other->failures.instance_reported;
    bool waits_for_stop = group_find_resource(g, r->op->node, GROUP_RESOURCE_STOPPING) >= 0;

    return has_second_instance || (is_newcomer && waits_for_stop);
}

static void abort_fence(struct group *g, struct group_effects *fx, const char *why)
{
    node_reset_failed_probes(g, g->operation.node);
    operation_abort(g, fx, why);
}

/* A missing share is no failed start, and uses no attempt of a repair. */
static void withdraw_start(struct group *g, struct group_effects *fx, const char *why)
{
    if (progress_has_operation(g, DECISION_REPAIR)) {
        failures_refund_repair(g, g->operation.node, g->move.remediation);
    }
    operation_abort(g, fx, why);
}

/* Ends the failover, so that the policy's guards decide again. */
static void withdraw_failover(struct group *g, struct group_effects *fx, const char *why)
{
    operation_abort(g, fx, why);
    failures_mark_abandoned(g, g->owner, false);
    transition_set_guards(g, NULL);
}

/* When a running operation ends early. The first true condition decides. An abort also ends the
 * move; after an interruption the move goes on with the next decision. */
static const struct {
    bool (*applies)(struct review *r);
    void (*end)(struct group *g, struct group_effects *fx, const char *why); /* NULL: go on */
    const char *why;
} interruptions[] = {
    /* clang-format off */
    { is_in_the_way,           operation_interrupt, NULL },
    { is_blocked,              operation_abort,     NULL },
    { is_witness_new,          withdraw_failover,   "the service still answers another node" },
    { is_fence_needed,         NULL,                NULL },
    { is_fence_target_serving, abort_fence,         NULL },
    { is_fence,                operation_interrupt, "the fence is no longer needed, or no other node could serve" },
    { is_held,                 operation_abort,     NULL },
    { is_in_maintenance,       operation_abort,     NULL },
    { is_shutting_down,        operation_interrupt, "the node is shutting down, and has stopped everything" },
    { runs_during_sync,        operation_interrupt, "a resource has started again while the shared storage was being flushed" },
    { has_conflict,            operation_interrupt, NULL },
    { is_crash_loop,           operation_abort,     NULL },
    { lacks_storage,           withdraw_start,      NULL },
    { has_start_obstacle,      operation_abort,     NULL },
    { outlasts_hot_wait,       operation_abort,     "it takes over 30 s, and a hot standby is ready" },
    { fails_during_addition,   operation_interrupt, "another resource has failed" },
    { fails_during_hooks,      operation_abort,     NULL },
    { is_fence_due,            operation_interrupt, NULL },
    { is_preempted,            operation_interrupt, NULL },
    /* clang-format on */
};

static void review_operation(struct group *g, struct group_effects *fx)
{
    const struct group_operation *op = &g->operation;
    struct review r = {.g = g, .op = op, .n = &g->node[op->node]};

    r.next = look_up_decision(g, &r.facts);
    r.node = r.facts.server[r.next->server];
    r.same = r.next->operation == op->row->operation && r.node == op->node;
    r.starts =
        op->node == g->owner ? progress_step_starts(g) : progress_has_operation(g, DECISION_START);
    for (size_t i = 0; i < sizeof interruptions / sizeof interruptions[0]; i++) {
        if (interruptions[i].applies(&r)) {
            if (interruptions[i].end != NULL) {
                interruptions[i].end(
                    g, fx, interruptions[i].why != NULL ? interruptions[i].why : r.why);
            }
            return;
        }
    }
}

/* Returns true if the row's stop or fence takes the service from the owner for another node. The
 * retry of a failed stop does not count. */
static bool begins_failover(
    const struct group *g, const struct decision_row *row, const struct situation_facts *facts)
{
    bool is_on_owner = facts->server[row->server] == g->owner;
    bool has_successor = (facts->set & DECISION_AWAY) != 0 && g->wanted != GROUP_WANT_STOPPED;

    if (!is_on_owner || !has_successor || row->needs == DECISION_UNPROVEN) {
        return false;
    }
    return row->operation == DECISION_FENCE || g->node[g->owner].failures.stops == 0;
}

/* Returns the kind of move to show to users for an operation that neither the policy nor an
 * operator requested; NONE: show only its steps. */
static enum group_move_kind choose_move_kind(
    const struct group *g, const struct decision_row *row, const struct situation_facts *facts)
{
    switch (row->operation) {
    case DECISION_START:
        if (facts->server[row->server] == g->owner) {
            return GROUP_MOVE_RESTORE;
        }
        return g->was_owned ? GROUP_MOVE_FAILOVER : GROUP_MOVE_START;
    case DECISION_STOP:
    case DECISION_FENCE:
        return begins_failover(g, row, facts) ? GROUP_MOVE_FAILOVER : GROUP_MOVE_EVICT;
    case DECISION_REPAIR:
        return GROUP_MOVE_REMEDIATION;
    default:
        return GROUP_MOVE_NONE;
    }
}

static const char *explain_lost_service(const struct group *g)
{
    const struct group_node *owner = &g->node[g->owner];

    if (owner->status.shutting_down) {
        return "it is shutting down";
    }
    return group_is_silent(g, g->owner) ? "the server is silent" : owner->status.why;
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
        failures_count_repair(g, g->repair.node, g->repair.remediation);
        brake_count_repair(g, fx, g->repair.node, g->repair.remediation);
    } else if ((row->needs & DECISION_ORDERED) != 0) {
        SET_TEXT(why, g->wanted == GROUP_WANT_STOPPED ? g->wanted_why : g->restart_why);
    } else if (kind == GROUP_MOVE_EVICT && facts_runs_without_share(g, node)) {
        FORMAT_TEXT(why, "%s runs the service without its share", g->node[node].name);
    } else if (kind != GROUP_MOVE_EVICT && g->owner != GROUP_NOBODY) {
        const struct group_node *owner = &g->node[g->owner];

        FORMAT_TEXT(why, "%s does not serve: %s", owner->name, explain_lost_service(g));
        if (owner->status.failing_ms != 0 && !owner->failures.proven && !g->shadow) {
            failures_count_start(g, g->owner); /* The service has died soon after its start. */
        }
    }
    if (group_move_changes_owner(kind)) {
        int target = facts->server[DECISION_NEXT];

        transition_format_reason(
            g, kind == GROUP_MOVE_START ? -1 : transition_find(g, target), why, why);
        intent_begin_move(g, fx, (struct group_intent){.kind = kind, .target = target}, why);
    } else if (kind != GROUP_MOVE_NONE) {
        move_begin(g, fx, kind, node, why);
    }
}

static void report_unexpected_instance(
    struct group *g, struct group_effects *fx, const struct decision_row *row, int node)
{
    if (node == GROUP_NOBODY || g->shadow || g->node[node].failures.instance_reported ||
        g->node[node].status.running != GROUP_YES ||
        (row->needs & (DECISION_OTHER | DECISION_CLEAR)) != DECISION_OTHER) {
        return;
    }
    failures_mark_reported(g, node, true);
    effects_add_notice(
        fx, GROUP_NOTICE_UNEXPECTED, node, "%s runs an unexpected instance: %s", g->node[node].name,
        row->why);
}

/* Returns the next decision table row. Shadow mode waits if it has already reported that action. */
static const struct decision_row *find_next_decision(
    const struct group *g, struct situation_facts *facts)
{
    const struct decision_row *row = look_up_decision(g, facts);
    enum group_move_kind kind = g->intent.kind;

    if (!g->shadow || !decision_begins_operation(row)) {
        return row;
    }
    if (kind == GROUP_MOVE_NONE) {
        kind = choose_move_kind(g, row, facts);
    }
    if (shadow_is_reported(g, kind, facts->server[row->server], g->repair.remediation)) {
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
        bool down = g->owner != GROUP_NOBODY && !serving_runs_all(g, g->owner);

        /* Pausing the group waits for a running move, and for the restart after a failed one. */
        if (g->intent.kind == GROUP_MOVE_NONE && !down) {
            g->pause_at_ms = 0;
        }
        return false;
    }
    if (g->intent.kind == GROUP_MOVE_NONE) {
        begin_move(g, fx, row, &facts);
    }
    operation_begin(g, row, &facts);
    g->restart_why[0] = '\0';
    return true;
}

void decide_run(struct group *g, struct group_effects *fx)
{
    bool has_advanced = true;

    if (g->operation.row != NULL) {
        review_operation(g, fx);
    }
    while (has_advanced) {
        has_advanced =
            g->operation.row != NULL ? step_advance(g, fx) : execute_next_decision(g, fx);
    }
    g->repair.why = NULL;
    g->restart_why[0] = '\0';
}

/* Asks the decision table, and begins the operation that its row orders. When that has ended, or
 * is not worth waiting for, the table is asked again. */
#include "internal.h"

static const struct decision_row *ask_table(const struct group *g, struct situation_facts *facts)
{
    struct situation now;

    facts_gather(g, &g->intent, &now);
    return situation_facts(&now, facts);
}

const struct decision_row *group_decision(const struct group *group)
{
    struct situation_facts facts;

    return group->operation.row != NULL ? group->operation.row : ask_table(group, &facts);
}

/* ---- While an operation is under way ---- */

/* Neither a heartbeat nor a status check has been answered for a while. */
static bool is_gone(const struct group *g, int node)
{
    const struct group_node *n = &g->node[node];

    return facts_silent(g, node) ||
           (n->running == GROUP_UNSURE && g->now_ms - n->status_since_ms >= GROUP_SILENT_MS &&
            g->now_ms - n->heard_ms >= GROUP_SILENT_MS);
}

/* A revoked watcher stops the service, so only a later status can show that it still runs. */
static bool can_call_off_fence(const struct group *g)
{
    const struct group_operation *op = &g->operation;
    const struct group_node *n = &g->node[op->node];

    return op->step.action + 1 == g->rules.self_fence &&
           (!facts_seen(g, op->node) ||
            (n->running != GROUP_UNSURE && n->evidence_ms > op->began_ms));
}

/* Each fence level is sent only if the table still orders the fence. Of those that were sent, only
 * the wait for a lease can be called off. */
static void review_fence(struct group *g, struct group_effects *fx, bool ordered)
{
    const struct group_operation *op = &g->operation;
    char why[GROUP_TEXT_MAX];

    if (ordered || (op->step.kind == GROUP_STEP_FENCE && op->step.status == GROUP_STEP_RUNNING &&
                    !can_call_off_fence(g))) {
        return;
    }
    if (facts_seen(g, op->node) && node_is_up(g, op->node) && !facts_stuck(g, op->node)) {
        FORMAT_TEXT(
            why,
            g->intent.fences ? "the standby can't take over any more, so %s keeps the service"
                             : "%s answers again",
            g->node[op->node].name);
        node_forget_failures(g, op->node);
        operation_abort(g, fx, why);
    } else {
        operation_interrupt(g, fx, "the fence is no longer needed, or no other node could serve");
    }
}

/* Another node that is not clear while the operation starts resources, or GROUP_NOBODY. A peer
 * whose lease has run out counts only if it reports an instance. */
static int find_rival(const struct group *g, const struct situation_facts *facts)
{
    int node = g->operation.node, peer = facts->server[DECISION_HIDDEN_ONE];
    bool runs = peer != GROUP_NOBODY && peer != node &&
                (g->node[peer].running == GROUP_YES || g->node[peer].listener[0] != '\0');

    return runs && node == g->owner ? peer : facts_rival(g, node);
}

/* Does the operation give way to this row, which acts on another node? A second instance ends any
 * wait, even that for the stop of another unexpected instance. */
static bool yields_to(
    const struct group *g, const struct decision_row *row, const struct situation_facts *facts)
{
    const struct group_operation *op = &g->operation;
    const struct group_node *other = &g->node[facts->server[row->server]];

    if (operation_gives_way(g)) {
        return facts->server[DECISION_NEXT] != op->node;
    }
    return (row->needs & ~op->row->needs & DECISION_OTHER) != 0 ||
           (row->server == DECISION_OTHER_ONE && other->running == GROUP_YES &&
            !other->instance_reported && belief_find(g, op->node, GROUP_RESOURCE_STOPPING) >= 0);
}

/* The fact `busy` ends with the operation. */
static void review_operation(struct group *g, struct group_effects *fx)
{
    const struct group_operation *op = &g->operation;
    struct situation_facts facts;
    const struct decision_row *row = ask_table(g, &facts);
    bool same = row->order == op->row->order && facts.server[row->server] == op->node;
    bool starts = op->node == g->owner ? step_starts_resource(g) : operation_is(g, DECISION_START);
    int rival = starts && !g->shadow ? find_rival(g, &facts) : GROUP_NOBODY;
    char why[GROUP_TEXT_MAX];

    if (op->kill_after_ms > 0 || op->step.kind == GROUP_STEP_RELEASE ||
        operation_is(g, DECISION_ADOPT)) {
        return;
    }
    if (g->blocked == GROUP_BLOCKED_FROZEN ||
        (g->blocked == GROUP_BLOCKED_JOURNAL && op->step.status == GROUP_STEP_RECORDING &&
         !starts && !same)) {
        operation_abort(g, fx, g->blocked_why);
    } else if (operation_is(g, DECISION_FENCE)) {
        review_fence(g, fx, same);
    } else if (facts_paused(g) && (op->row->bars & DECISION_PAUSED) != 0) {
        operation_abort(g, fx, g->paused_why);
    } else if (g->node[op->node].shutting_down && group_is_clear(&g->node[op->node])) {
        operation_interrupt(g, fx, "the node is shutting down, and has stopped everything");
    } else if (op->step.kind == GROUP_STEP_SYNC && g->node[op->node].running == GROUP_YES) {
        operation_interrupt(g, fx, "a resource has started again during the sync");
    } else if (rival != GROUP_NOBODY) {
        FORMAT_TEXT(
            why, "%s may run the service: %s", g->node[rival].name, node_unseen_why(g, rival));
        operation_interrupt(g, fx, why);
    } else if (
        op->step.kind == GROUP_STEP_START && op->step.status == GROUP_STEP_RUNNING &&
        g->node[op->node].resource[op->step.action].restart_ms[0] > op->began_ms &&
        belief_is_crash_loop(g, op->node, op->step.action)) {
        operation_abort(g, fx, g->node[op->node].resource[op->step.action].status.detail);
    } else if (
        row->order == DECISION_FENCE && facts.server[row->server] == op->node &&
        is_gone(g, op->node)) {
        FORMAT_TEXT(why, "%s does not answer any more", g->node[op->node].name);
        operation_interrupt(g, fx, why);
    } else if (
        decision_acts(row) && facts.server[row->server] != op->node && yields_to(g, row, &facts)) {
        operation_interrupt(g, fx, row->why);
    }
}

/* ---- Between operations ---- */

/* As what people see an operation that serves no intent; NONE: only as its steps. The
 * retries of a failed stop are not announced as failovers. */
static enum group_move_kind find_move_kind(
    const struct group *g, const struct decision_row *row, const struct situation_facts *facts)
{
    bool on_owner = facts->server[row->server] == g->owner;

    switch (row->order) {
    case DECISION_START:
        return on_owner       ? GROUP_MOVE_RESTORE
               : g->was_owned ? GROUP_MOVE_FAILOVER
                              : GROUP_MOVE_START;
    case DECISION_STOP:
    case DECISION_FENCE:
        return on_owner && (facts->set & DECISION_AWAY) != 0 && row->needs != DECISION_UNPROVEN &&
                       (row->order == DECISION_FENCE || g->node[g->owner].stop_fails == 0)
                   ? GROUP_MOVE_FAILOVER
                   : GROUP_MOVE_EVICT;
    case DECISION_REPAIR:
        return GROUP_MOVE_REMEDIATION;
    default:
        return GROUP_MOVE_NONE;
    }
}

static void count_repair(struct group *g)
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
    enum group_move_kind kind = find_move_kind(g, row, facts);
    int node = facts->server[row->server];
    char why[GROUP_TEXT_MAX];

    SET_TEXT(why, row->why);
    if (kind == GROUP_MOVE_REMEDIATION) {
        SET_TEXT(why, g->repair.why);
        count_repair(g);
    } else if (kind != GROUP_MOVE_EVICT && g->owner != GROUP_NOBODY) {
        const struct group_node *owner = &g->node[g->owner];

        FORMAT_TEXT(
            why, "%s does not serve: %s", owner->name,
            owner->shutting_down        ? "it is shutting down"
            : facts_silent(g, g->owner) ? "it does not answer pings"
                                        : owner->status_why);
        if (owner->failing_ms != 0 && !owner->proven && !g->shadow) {
            node_start_failed(g, g->owner); /* The service has died soon after its start. */
        }
    }
    if (group_is_handover(kind)) {
        intent_set(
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
    effects_notice(
        fx, GROUP_NOTICE_UNEXPECTED, node, "%s runs an unexpected instance: %s", g->node[node].name,
        row->why);
}

/* In shadow mode an operation that was reported never ends. */
static const struct decision_row *find_next_row(
    const struct group *g, struct situation_facts *facts)
{
    const struct decision_row *row = ask_table(g, facts);

    if (g->shadow && decision_acts(row) &&
        shadow_reported(
            g, g->intent.kind != GROUP_MOVE_NONE ? g->intent.kind : find_move_kind(g, row, facts),
            facts->server[row->server], g->repair.remediation)) {
        facts->set |= DECISION_BUSY;
        row = decision_take(facts->set);
    }
    return row;
}

/* Returns true if an operation has begun. One call of group_step does not end a move and begin the
 * next, so that the effects of a move can be read together with it. */
static bool follow_row(struct group *g, struct group_effects *fx)
{
    struct situation_facts facts;
    const struct decision_row *row = find_next_row(g, &facts);

    intent_review(g, fx, row, &facts);
    if (g->move_ended && g->repair.why == NULL) {
        return false;
    }
    blocked_review(g, fx, row, &facts);
    report_unexpected_instance(g, fx, row, facts.server[DECISION_OTHER_ONE]);
    if (!decision_acts(row)) {
        bool down =
            g->owner != GROUP_NOBODY && g->node[g->owner].managed && !node_is_up(g, g->owner);

        /* A pause waits for the move, and for the start of what a failed move has stopped. */
        g->pause_at_ms = g->intent.kind != GROUP_MOVE_NONE || down ? g->pause_at_ms : 0;
        return false;
    }
    if (g->intent.kind == GROUP_MOVE_NONE) {
        begin_move(g, fx, row, &facts);
    }
    operation_begin(g, row, &facts);
    return true;
}

void decide(struct group *g, struct group_effects *fx)
{
    if (g->operation.row != NULL) {
        review_operation(g, fx);
    }
    while (g->operation.row != NULL ? step_advance(g, fx) : follow_row(g, fx)) {
        if (g->operation.row == NULL) {
            g->ownership->follow(g, fx);
        }
    }
    g->repair.why = NULL;
}

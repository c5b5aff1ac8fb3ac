/* Evaluates the policy after every event: the health of each node, remediations and moves. The
 * group may refuse what the policy proposes. The reasons are kept for `baton status --why`.
 *
 * The policy host reports an error in a function, and supplies the answer that counts instead. */
#include "base/memory.h"
#include "base/text.h"
#include "engine/controller/internal.h"

#include <stdio.h>
#include <string.h>

void evaluate_init(struct controller *c)
{
    int count = c->group->n_nodes * policy_definition(c->policy)->rules.n_transitions;

    c->n_why = 0;
    memory_free(c->why);
    c->why = memory_calloc((size_t)count + 1, sizeof c->why[0]);
}

static void schedule_reevaluation(struct controller *c, const struct policy_verdict *verdict)
{
    c->again_ms = verdict->again_ms < c->again_ms ? verdict->again_ms : c->again_ms;
}

static void evaluate_health(struct controller *c)
{
    for (int node = 0; node < c->group->n_nodes; node++) {
        const struct group_node *n = &c->group->node[node];
        struct policy_verdict verdict;

        (void)policy_evaluate_health(c->policy, node, &verdict, NULL);
        schedule_reevaluation(c, &verdict);
        if (verdict.answer != n->health.verdict ||
            strcmp(verdict.why, n->health.verdict_why) != 0) {
            struct group_event event = controller_make_event(c, GROUP_EV_VERDICT);

            event.u.verdict.node = node;
            event.u.verdict.healthy = verdict.answer;
            event.u.verdict.why = verdict.why;
            dispatch_fact(c, &event);
        }
    }
}

/* Takes over the objection of the runtime's tests. Returns true if there is one. */
static bool read_hold(
    const struct policy_verdict *verdict, const struct hold_request *request, struct hold *hold)
{
    if (verdict->answer == GROUP_YES) {
        return false;
    }
    hold->name = verdict->hold != HOLD_NONE ? verdict->hold : HOLD_GUARD; /* after an error */
    hold->kind = request->kind;
    hold->node = request->node;
    hold->until_ms = verdict->again_ms;
    text_copy(hold->why, sizeof hold->why, verdict->why);
    return true;
}

static bool wants_repair(
    struct controller *c, const struct hold_request *request, struct policy_verdict *verdict)
{
    (void)policy_evaluate_remediation(
        c->policy, request->remediation, request->node, verdict, nullptr);
    schedule_reevaluation(c, verdict);
    return verdict->answer == GROUP_YES;
}

/* Proposes the remediation if the policy wants it. Returns true if it has begun. */
static bool propose_remediation(struct controller *c, int node, int remediation)
{
    struct hold_request request = {.kind = HOLD_REPAIR, .node = node, .remediation = remediation};
    bool is_shown = node == c->group->owner && c->holds.repair.name == HOLD_NONE;
    struct hold other, *hold = is_shown ? &c->holds.repair : &other;
    struct policy_verdict verdict, helps;

    if (!group_may_repair(c->group, node, remediation)) {
        return false;
    }

    enum hold_name held = holds_find(c->group, &request, nullptr);

    if (held != HOLD_NONE) {
        if (is_shown && holds_get_row(held)->class == HOLD_JUDGEMENT &&
            wants_repair(c, &request, &verdict)) {
            holds_find(c->group, &request, hold);
        }
        return false;
    }
    if (!wants_repair(c, &request, &verdict)) {
        return false;
    }
    policy_evaluate_repair(c->policy, remediation, node, &helps);
    schedule_reevaluation(c, &helps);
    if (read_hold(&helps, &request, hold)) {
        return false;
    }

    struct group_event event = controller_make_event(c, GROUP_EV_REMEDIATION);

    event.u.remediation.node = node;
    event.u.remediation.remediation = remediation;
    event.u.remediation.why = verdict.why;
    event.u.remediation.hold = hold;
    return dispatch_event(c, &event, NULL) == BATON_OK;
}

/* Tries the remediations that have attempts left. Returns true if one has begun. */
static bool evaluate_remediations(struct controller *c)
{
    for (int node = 0; node < c->group->n_nodes; node++) {
        for (int i = 0; i < c->group->rules.n_remediations; i++) {
            bool is_spent = node == c->group->owner && group_is_repair_spent(c->group, node, i);

            if (!is_spent && propose_remediation(c, node, i)) {
                return true;
            }
        }
    }
    return false;
}

/* Tries the owner's other remediations again. They take turns, so that a slow one blocks none. */
static void repeat_remediations(struct controller *c)
{
    const struct group *g = c->group;

    for (int turn = 1; turn <= g->rules.n_remediations && g->owner != GROUP_NOBODY; turn++) {
        int i = (g->move.remediation + turn) % g->rules.n_remediations;

        if (group_is_repair_spent(g, g->owner, i) && propose_remediation(c, g->owner, i)) {
            return;
        }
    }
}

/* Returns true, with an explanation, if the policy has or may have a reason to leave `node`. Such a
 * node gets no planned move and no failback. */
static bool has_reason_to_leave(struct controller *c, int node, char text[GROUP_TEXT_MAX])
{
    const struct group *g = c->group;

    for (int t = 0; t < g->rules.n_transitions; t++) {
        struct policy_verdict reason;

        if (g->rules.transition[t].on != FSM_RELEASED) {
            continue;
        }
        policy_evaluate_reason(c->policy, t, node, &reason);
        schedule_reevaluation(c, &reason);
        if (reason.answer != GROUP_NO) {
            snprintf(
                text, GROUP_TEXT_MAX, "the policy %s a reason to leave %.63s: %.120s",
                reason.answer == GROUP_YES ? "has" : "may have", g->node[node].name, reason.why);
            text_repair_utf8(text);
            return true;
        }
    }
    return false;
}

/* Lets the reason of a planned move confirm and explain its true guard. */
static void apply_reason(struct controller *c, struct group_verdict *why)
{
    struct policy_verdict reason;

    policy_evaluate_reason(c->policy, why->transition, c->group->owner, &reason);
    why->answer = reason.answer;
    snprintf(why->why, sizeof why->why, "planned by the policy, because %.160s", reason.why);
    text_repair_utf8(why->why);
}

static struct hold_request make_request(const struct controller *c, const struct group_verdict *why)
{
    const struct group_transition *transition = &c->group->rules.transition[why->transition];

    return (struct hold_request){.kind = holds_transition_kind(transition),
                                 .node = why->node,
                                 .transition = why->transition};
}

/* Proposes the move of a true guard, unless the runtime objects. Returns true if it has begun. */
static bool propose_move(struct controller *c, struct group_verdict *why)
{
    struct group_event event = controller_make_event(c, GROUP_EV_PROPOSE);
    struct hold_request request = make_request(c, why);
    struct policy_verdict helps;

    policy_evaluate_move(c->policy, why->transition, why->node, &helps);
    schedule_reevaluation(c, &helps);
    if (read_hold(&helps, &request, &why->hold)) {
        return false;
    }
    event.u.propose.node = why->node;
    event.u.propose.transition = why->transition;
    event.u.propose.why = why->why;
    event.u.propose.hold = &why->hold;
    if (dispatch_event(c, &event, nullptr) == BATON_OK) {
        return true;
    }

    /* A restart in place may take minutes. What would hold the move after it is of more use. */
    struct hold later;

    request.interrupts = true;
    if (why->hold.name == HOLD_BUSY && c->group->intent.kind == GROUP_MOVE_NONE &&
        holds_find(c->group, &request, &later) != HOLD_NONE &&
        holds_get_row(later.name)->class == HOLD_JUDGEMENT) {
        why->hold = later;
    }
    return false;
}

static void apply_vetoes(struct controller *c, struct group_verdict *why)
{
    struct hold_request request = make_request(c, why);
    bool is_true = why->answer == GROUP_YES;
    bool is_coming = request.kind == HOLD_FAILBACK && why->again_ms != GROUP_NEVER_MS;
    bool is_planned = request.kind == HOLD_FAILBACK || request.kind == HOLD_PLANNED;
    char reason[GROUP_TEXT_MAX], check[GROUP_TEXT_MAX];

    if (!is_true && !is_coming) {
        return;
    }
    request.only_vetoes = true;
    request.is_unchecked = is_true && readiness_state_is_starting(c);
    request.is_etcd_full = is_true && c->is_etcd_full != NULL && c->is_etcd_full(c->record_arg);
    if (is_planned && has_reason_to_leave(c, why->node, reason)) {
        request.reason_to_leave = reason;
    }
    if (is_planned && readiness_state_find_failure(c, why->node, check)) {
        request.failed_check = check;
    }
    group_apply_vetoes(c->group, &request, why);
}

static struct group_verdict *evaluate_guard(struct controller *c, int transition, int node)
{
    struct group_verdict *why = &c->why[c->n_why++];
    struct policy_verdict verdict;

    (void)policy_evaluate_guard(c->policy, transition, node, &verdict, NULL);
    schedule_reevaluation(c, &verdict);
    why->node = node;
    why->transition = transition;
    why->from = c->group->rules.transition[transition].from;
    why->to = c->group->rules.transition[transition].to;
    why->answer = verdict.answer;
    why->again_ms = verdict.again_ms;
    why->hold.name = HOLD_NONE;
    memcpy(why->why, verdict.why, sizeof why->why);
    if (why->from == FSM_ACTIVE && why->answer == GROUP_YES) {
        apply_reason(c, why);
    }
    apply_vetoes(c, why);
    return why;
}

/* Evaluates the guards for each node except the owner, and proposes the moves that they allow. An
 * earlier transition goes before a preferred node. */
static void evaluate_guards(struct controller *c)
{
    const struct group *g = c->group;
    struct group_event event = controller_make_event(c, GROUP_EV_GUARDS);
    bool changed = false;
    int owner = g->owner, order[GROUP_NODES_MAX] = {0};

    group_order_targets(g, order);
    memset(event.u.guards, 0, sizeof event.u.guards);
    c->n_why = 0;
    for (int t = 0; t < g->rules.n_transitions; t++) {
        for (int i = 0; i < g->n_nodes; i++) {
            int node = order[i];
            struct group_verdict *why;

            if (node == owner || (g->rules.transition[t].from == FSM_DEGRADED &&
                                  !group_transition_applies(g, t, node))) {
                continue;
            }
            why = evaluate_guard(c, t, node);
            if (why->answer == GROUP_YES && (propose_move(c, why) || g->owner != owner)) {
                return;
            }
            event.u.guards[node] |= (unsigned)(why->answer == GROUP_YES) << t;
        }
    }
    for (int node = 0; node < g->n_nodes; node++) {
        changed = changed || event.u.guards[node] != g->node[node].guards;
    }
    if (changed) {
        dispatch_fact(c, &event);
    }
}

void evaluate_policy(struct controller *c)
{
    c->again_ms = GROUP_NEVER_MS;
    if (c->group->blocked == GROUP_BLOCKED_FROZEN) {
        return;
    }
    evaluate_health(c);
    hold_clock_lift(c);
    c->holds.repair.name = HOLD_NONE;
    if (!c->held && !evaluate_remediations(c)) {
        evaluate_guards(c);
        repeat_remediations(c);
    }
    hold_clock_advance(c);
}

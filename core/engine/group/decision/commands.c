/* Executes the policy's proposals and the operator's commands, or refuses them with a reason. */
#include "engine/group/memory.h"
#include "internal.h"

enum baton_err commands_propose_move(
    struct group *g, struct group_effects *fx, const struct group_event *ev,
    struct baton_error *error)
{
    int node = ev->u.propose.node, transition = ev->u.propose.transition;
    bool promote = g->rules.transition[transition].on == FSM_PROMOTE;
    struct hold_request request = {
        .kind = holds_transition_kind(&g->rules.transition[transition]),
        .node = node,
        .transition = transition};
    struct hold own, *hold = ev->u.propose.hold != nullptr ? ev->u.propose.hold : &own;
    char why[GROUP_TEXT_MAX];

    if (node == g->owner) {
        return baton_fail(error, BATON_REFUSED, "%s owns the group already", g->node[node].name);
    }
    holds_find(g, &request, hold);
    transition_add_guard(g, node, transition);
    if (hold->name == HOLD_NONE && promote && transition_needs_approval(g) && node != g->home) {
        blocked_await_approval(g, fx, node);
        *hold = (struct hold){HOLD_APPROVAL, request.kind, node, GROUP_NEVER_MS, ""};
        SET_TEXT(hold->why, g->blocked_why);
    }
    if (hold->name != HOLD_NONE) {
        if (promote && g->wanted == GROUP_WANT_RUNNING && g->owner != GROUP_NOBODY &&
            g->node[node].health.ok == GROUP_YES) {
            /* Although the failover is refused, an unreachable owner now gets fenced or
             * reported. */
            failures_mark_abandoned(g, g->owner, serving_is_owner_lost(g));
        }
        return holds_refuse(hold, error);
    }
    transition_format_reason(g, transition, ev->u.propose.why, why);
    intent_begin_move(g, fx, intent_from_transition(g, transition, node), why);
    if (g->alerts.wants == g->intent.kind) {
        alert_cancel_move(g);
    }
    return BATON_OK;
}

enum baton_err commands_propose_repair(
    struct group *g, const struct group_event *ev, struct baton_error *error)
{
    int node = ev->u.remediation.node, remediation = ev->u.remediation.remediation;
    struct hold_request request = {
        .kind = HOLD_REPAIR, .node = node, .remediation = remediation, .is_queued = true};
    struct hold own, *hold = ev->u.remediation.hold != nullptr ? ev->u.remediation.hold : &own;

    if (!group_may_repair(g, node, remediation)) {
        return baton_fail(error, BATON_REFUSED, "%s does not own the group", g->node[node].name);
    }
    g->repair = (struct group_repair){ev->u.remediation.why, node, remediation};
    if (holds_find(g, &request, hold) != HOLD_NONE) {
        g->repair.why = NULL;
        return holds_refuse(hold, error);
    }
    return BATON_OK;
}

/* Returns the failed readiness check that holds a move of a working service back, or NULL. */
static const char *find_obstacle(const struct group *g, const struct group_event *ev, int node)
{
    bool works = g->owner != GROUP_NOBODY && serving_works(g, g->owner) &&
                 g->node[g->owner].health.ok != GROUP_NO;

    if (!works || ev->u.operator.force || ev->u.operator.finding == NULL) {
        return NULL;
    }
    return ev->u.operator.finding[node][0] != '\0' ? ev->u.operator.finding[node] : NULL;
}

static enum baton_err begin_operator_move(
    struct group *g, struct group_effects *fx, int node, const struct group_event *ev,
    const char *why, struct baton_error *error)
{
    bool back = ev->u.operator.command == GROUP_CMD_FAILBACK, force = ev->u.operator.force;
    bool fences = g->rules.drill_fence > 0 && ev->u.operator.command == GROUP_CMD_FENCE_DRILL;
    const struct group_node *n = &g->node[node];
    const struct group_node *owner = g->owner == GROUP_NOBODY ? NULL : &g->node[g->owner];
    enum group_move_kind kind = GROUP_MOVE_FAILOVER;
    struct hold_request request = {
        .kind = HOLD_OPERATOR,
        .node = node,
        .forced = force,
        .fences = fences,
        .interrupts = true,
        .failed_check = find_obstacle(g, ev, node)};

    if (force) {
        g->fence_ms = 0; /* A fence that has failed is tried again at once. */
    }
    if (holds_check(g, &request, error) != BATON_OK) {
        return BATON_REFUSED;
    }
    if (owner != NULL && owner->status.running == GROUP_YES && owner->fsm.state == FSM_ACTIVE) {
        bool goes_back = back && n->fsm.state == FSM_STANDBY && n->priority < owner->priority;

        kind = goes_back ? GROUP_MOVE_FAILBACK : GROUP_MOVE_MANUAL;
    }
    for (int i = 0; i < g->n_nodes; i++) {
        failures_reset_stops(g, i);
    }
    intent_begin_move(g, fx, (struct group_intent){kind, node, true, fences, force}, why);
    if (g->blocked == GROUP_BLOCKED_ASK) {
        blocked_clear(g, fx, why);
    }

    override_pin_node(g, fx, node);
    return BATON_OK;
}

/* Returns the target of an operator's failback, which also tries an unrepaired node again. */
static int find_failback_target(const struct group *g)
{
    int ready = admission_find_target(g, GROUP_NOBODY);

    for (int i = 0; i < ready; i++) {
        if (group_is_unrepaired(g, i) && g->node[i].health.ok == GROUP_YES) {
            return i;
        }
    }
    return ready;
}

/* Returns the target of an operator's failover: a ready node, if there is one. */
static int find_failover_target(const struct group *g, const struct group_event *ev)
{
    int best = admission_find_target(g, g->owner);

    for (int i = 0; best != GROUP_NOBODY && find_obstacle(g, ev, best) && i < g->n_nodes; i++) {
        bool is_fit = g->node[i].health.ok == GROUP_YES && !group_is_unrepaired(g, i);

        if (i != g->owner && is_fit && find_obstacle(g, ev, i) == NULL) {
            return i;
        }
    }
    return best;
}

/* Returns true if the move's destination is the owner. A failback's is the most preferred node. */
static bool is_move_to_owner(const struct group *g, int node, bool is_failback)
{
    if (g->owner == GROUP_NOBODY) {
        return false;
    }
    if (is_failback && node == GROUP_NOBODY) {
        return g->owner == 0;
    }
    return node == g->owner;
}

/* Executes a failover or failback command, which may interrupt a long-running start or repair. */
static enum baton_err execute_move(
    struct group *g, struct group_effects *fx, const struct group_event *ev, const char *why,
    struct baton_error *error)
{
    bool back = ev->u.operator.command == GROUP_CMD_FAILBACK;
    int node = ev->u.operator.node;
    bool interrupts = progress_is_on_node(g, g->owner) && progress_step_starts(g) &&
                      node != g->owner && g->now_ms - g->operation.began_ms >= GROUP_SILENT_MS;
    struct hold_request request = {
        .kind = HOLD_OPERATOR, .node = GROUP_NOBODY, .interrupts = interrupts};
    enum baton_err err = holds_check(g, &request, error);
    bool is_only_paused =
        g->wanted == GROUP_WANT_PAUSED && g->blocked == GROUP_BLOCKED_NONE && !group_is_busy(g);
    bool owner_stays = (is_only_paused && !g->shadow) || (err == BATON_OK && !interrupts);

    if (owner_stays && is_move_to_owner(g, node, back)) {
        return baton_fail(
            error, BATON_ALREADY, "%s owns the group already", g->node[g->owner].name);
    }
    if (err != BATON_OK) {
        return err;
    }
    if (back && g->owner == GROUP_NOBODY) {
        return baton_fail(
            error, BATON_REFUSED, "nobody owns the group: `baton failover %s` starts it", g->name);
    }
    if (node == GROUP_NOBODY) {
        node = back ? find_failback_target(g) : find_failover_target(g, ev);
    }
    if (node == GROUP_NOBODY) {
        request.lacks_target = true;
        return holds_check(g, &request, error);
    }
    if (back && node == g->owner) {
        return baton_fail(
            error, BATON_REFUSED,
            "the preferred %s is not ready, so the group stays on %s; see: baton status %s",
            g->node[0].name, g->node[node].name, g->name);
    }
    if (back && g->node[node].priority > g->node[g->owner].priority) {
        return baton_fail(
            error, BATON_REFUSED,
            "%s is not preferred over %s: `baton failover %s --to %s` moves it", g->node[node].name,
            g->node[g->owner].name, g->name, g->node[node].name);
    }
    return begin_operator_move(g, fx, node, ev, why, error);
}

/* Refuses to confirm what Baton sees itself: the operator probably means another node. */
static enum baton_err refuse_confirmation(
    const struct group *g, const struct group_node *n, struct baton_error *error)
{
    bool waits = g->blocked == GROUP_BLOCKED_UNCONFIRMED;

    return baton_fail(
        error, BATON_REFUSED,
        "%s needs no confirmation: it answers, and does not run the service%s%s", n->name,
        waits ? ". Baton is waiting for " : "", waits ? g->node[g->blocked_node].name : "");
}

static enum baton_err execute_confirm_stopped(
    struct group *g, struct group_effects *fx, const struct group_event *ev, const char *why,
    struct baton_error *error)
{
    int node = ev->u.operator.node;
    struct group_node *n;

    if (node == GROUP_NOBODY) {
        return baton_fail(error, BATON_INVALID, "confirm-stopped needs a node");
    }
    n = &g->node[node];

    bool has_listener = n->status.running == GROUP_NO && n->status.listener[0] != '\0';

    if (n->status.running == GROUP_YES || has_listener) {
        return baton_fail(
            error, BATON_REFUSED, "%s can't be confirmed stopped: it still runs the service (%s)",
            n->name, n->status.why);
    }

    bool still_answers = serving_is_presumed(g, node) || group_is_witnessed(g, node);

    if (!n->identity.stranger && still_answers) {
        return baton_fail(
            error, BATON_REFUSED,
            "the service still answers on %s: stop it there or switch the server off, and try "
            "again",
            n->name);
    }

    bool is_seen_stopped = group_node_is_clear(n) && serving_is_seen(g, node);

    /* A plain confirmation may rest on the shut fence itself, and so must not open it. */
    if (ev->u.operator.command == GROUP_CMD_CONFIRM_RESET) {
        n->reset_ms = g->now_ms;
        if (is_seen_stopped) {
            effects_add_notice(fx, GROUP_NOTICE_NOTED, node, "%s", why);
            return BATON_OK;
        }
    }
    if (is_seen_stopped && n->failures.stops == 0 && !ev->u.operator.force) {
        return refuse_confirmation(g, n, error);
    }
    if (progress_is_on_node(g, node)) {
        operation_interrupt(g, fx, why);
    }
    if (g->intent.target == node) {
        intent_end_move(g, fx, false, why);
    }
    belief_apply(g, fx, node, EVIDENCE_FENCED);
    fencing_token_forget(g, node);
    effects_add_note(g, fx, node, GROUP_NOTE_CONFIRMED, why);
    effects_add_notice(fx, GROUP_NOTICE_NOTED, node, "%s", why);
    if (g->owner == node) {
        owner_release(g, fx, why);
    }
    return BATON_OK;
}

/* Begins or ends maintenance. On the owner it begins only once another server has taken over. */
static enum baton_err execute_maintenance(
    struct group *g, struct group_effects *fx, const struct group_event *ev, const char *why,
    struct baton_error *error)
{
    int node = ev->u.operator.node;
    struct group_event move = *ev;
    enum baton_err err;

    if (node == GROUP_NOBODY) {
        return baton_fail(error, BATON_INVALID, "maintenance needs a node");
    }
    if (ev->u.operator.command == GROUP_CMD_MAINTAINED) {
        return maintenance_end(g, fx, node, why, error);
    }
    err = maintenance_check_request(g, node, ev->u.operator.until_wall_ms, error);
    if (err == BATON_OK && node == g->owner && g->node[node].maintenance.why[0] == '\0') {
        move.u.operator.command = GROUP_CMD_FAILOVER;
        move.u.operator.node = GROUP_NOBODY;
        err = execute_move(g, fx, &move, why, error);
    }
    if (err == BATON_OK) {
        maintenance_request(g, fx, node, ev->u.operator.until_wall_ms, why);
    }
    return err;
}

enum baton_err commands_execute(
    struct group *g, struct group_effects *fx, const struct group_event *ev,
    struct baton_error *error)
{
    const char *reason = ev->u.operator.reason;
    char why[GROUP_TEXT_MAX];

    FORMAT_TEXT(
        why, "%s by %s%s%s", group_command_name(ev->u.operator.command), ev->u.operator.by,
        reason != NULL ? ": " : "", reason != NULL ? reason : "");

    bool is_risky = ev->u.operator.force ||
                    ev->u.operator.command == GROUP_CMD_CONFIRM_STOPPED ||
                    ev->u.operator.command == GROUP_CMD_CONFIRM_RESET;

    if (reason == NULL && is_risky) {
        return baton_fail(
            error, BATON_INVALID,
            "this is risky: say with --reason why you accept it (it goes into the history)");
    }
    if (g->blocked == GROUP_BLOCKED_FROZEN && ev->u.operator.command != GROUP_CMD_RESUME) {
        return baton_fail(
            error, BATON_REFUSED,
            "the group is frozen (%s): check the servers, then run `baton resume %s`",
            g->blocked_why, g->name);
    }
    switch (ev->u.operator.command) {
    case GROUP_CMD_FAILOVER:
    case GROUP_CMD_FAILBACK:
    case GROUP_CMD_FENCE_DRILL:
        return execute_move(g, fx, ev, why, error);
    case GROUP_CMD_PAUSE:
        return wanted_pause(g, fx, why, error);
    case GROUP_CMD_STOP:
        return wanted_stop(g, fx, why, error);
    case GROUP_CMD_START:
        return wanted_start(g, fx, why, error);
    case GROUP_CMD_RESTART:
        g->restarts_addresses = ev->u.operator.has_pending_change;
        return wanted_restart(g, why, error);
    case GROUP_CMD_RESUME:
        return wanted_resume(g, fx, why, error);
    case GROUP_CMD_CONFIRM_STOPPED:
    case GROUP_CMD_CONFIRM_RESET:
        return execute_confirm_stopped(g, fx, ev, why, error);
    case GROUP_CMD_MAINTENANCE:
    case GROUP_CMD_MAINTAINED:
        return execute_maintenance(g, fx, ev, why, error);
    case GROUP_CMD_RELOAD:
        effects_add_note(g, fx, GROUP_NOBODY, "reload", why);
        effects_add_notice(fx, GROUP_NOTICE_NOTED, GROUP_NOBODY, "%s", why);
        return BATON_OK;
    case GROUP_CMD_REMOVE:
        effects_add_note(g, fx, GROUP_NOBODY, GROUP_NOTE_REMOVED, why);
        return BATON_OK;
    case GROUP_CMD_DRILL:
    case GROUP_CMD_OBSERVE:
        break; /* The controller runs drills itself. */
    }
    return baton_fail(error, BATON_INVALID, "no such command");
}

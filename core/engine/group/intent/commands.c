/* Proposals of the policy and commands of the operator: each sets an intent, or is refused with a
 * reason. */
#include "engine/group/internal.h"
#include "engine/group/memory.h"

/* ---- The policy's proposals ---- */

enum baton_err commands_propose(
    struct group *g, struct group_effects *fx, const struct group_event *ev,
    struct baton_error *error)
{
    int node = ev->u.propose.node;
    bool promote = ev->u.propose.on == FSM_PROMOTE;
    enum baton_err err = group_may(g, node, ev->u.propose.on, error);

    if (err == BATON_OK && promote && facts_asks(g) && node != g->home) {
        blocked_until_approved(g, fx, node);
        err = baton_fail(error, BATON_REFUSED, "%s", g->blocked_why);
    }
    if (err != BATON_OK) {
        if (promote && !g->paused && g->owner != GROUP_NOBODY &&
            g->node[node].healthy == GROUP_YES) {
            /* The table tells a person, or has it fenced, when it is silent for long enough. */
            g->node[g->owner].abandoned = !facts_seen(g, g->owner);
        }
        return err;
    }
    intent_set(
        g, fx,
        (struct group_intent){promote ? GROUP_MOVE_FAILOVER : GROUP_MOVE_FAILBACK, node, false,
                              false},
        ev->u.propose.why);
    if (g->alerts.wants == g->intent.kind) {
        alert_drop(g);
    }
    return BATON_OK;
}

enum baton_err commands_remediation(
    struct group *g, const struct group_event *ev, struct baton_error *error)
{
    g->repair = (struct group_repair){ev->u.remediation.why, ev->u.remediation.node,
                                      ev->u.remediation.remediation};
    if (group_may_remediation(g, g->repair.node, g->repair.remediation, error) != BATON_OK ||
        admit_repair(g, error) != BATON_OK) {
        g->repair.why = NULL;
        return BATON_REFUSED;
    }
    return BATON_OK;
}

/* ---- The operator's commands ---- */

static enum baton_err move_to(
    struct group *g, struct group_effects *fx, int node, const struct group_event *ev,
    const char *why, struct baton_error *error)
{
    bool back = ev->u.operator.command == GROUP_CMD_FAILBACK, force = ev->u.operator.force;
    bool fences = g->rules.drill_fence > 0 && ev->u.operator.command == GROUP_CMD_FENCE_DRILL;
    const struct group_node *n = &g->node[node];
    const struct group_node *owner = g->owner == GROUP_NOBODY ? NULL : &g->node[g->owner];
    enum group_move_kind kind = GROUP_MOVE_FAILOVER;

    if (node == g->owner) {
        return baton_fail(error, BATON_REFUSED, "%s owns the group already", n->name);
    }
    if (n->maintenance[0] != '\0') {
        return baton_fail(
            error, BATON_REFUSED, "%s: %s; when that is over: baton maintenance %s %s --end",
            n->name, n->maintenance, g->name, n->name);
    }
    if (admit_intent(g, (struct group_intent){kind, node, true, fences}, error) != BATON_OK) {
        return BATON_REFUSED;
    }
    if ((n->healthy != GROUP_YES || n->state != FSM_STANDBY) && !force) {
        return baton_fail(
            error, BATON_REFUSED, "%s is %s: %s. --force moves there all the same, with a --reason",
            n->name,
            n->healthy == GROUP_NO       ? "not healthy"
            : n->healthy == GROUP_UNSURE ? "not known to be healthy"
                                         : "not seen standing by",
            n->healthy == GROUP_YES ? n->status_why : n->health_why);
    }
    if (owner != NULL && owner->running == GROUP_YES && owner->state == FSM_ACTIVE) {
        kind = back && n->state == FSM_STANDBY ? GROUP_MOVE_FAILBACK : GROUP_MOVE_MANUAL;
    }
    for (int i = 0; i < g->n_nodes; i++) {
        g->node[i].stop_fails = 0;
    }
    intent_set(g, fx, (struct group_intent){kind, node, true, fences}, why);
    if (g->blocked == GROUP_BLOCKED_ASK) {
        blocked_end(g, fx, why);
    }

    override_take(g, fx, node);
    return BATON_OK;
}

/* Soon after a start the reason is often only that a probe was not asked often enough yet. */
static enum baton_err nobody_fit(const struct group *g, struct baton_error *error)
{
    for (int i = 0; i < g->n_nodes; i++) {
        if (i != g->owner && g->node[i].healthy == GROUP_UNSURE) {
            return baton_fail(
                error, BATON_REFUSED,
                "no node is healthy to take over; whether %s is healthy is not known yet: %s",
                g->node[i].name, g->node[i].health_why);
        }
    }
    return baton_fail(error, BATON_REFUSED, "no node is healthy to take over");
}

/* An operator interrupts a start or a repair that has been waited for. */
static enum baton_err command_move(
    struct group *g, struct group_effects *fx, const struct group_event *ev, const char *why,
    struct baton_error *error)
{
    bool back = ev->u.operator.command == GROUP_CMD_FAILBACK;
    int node = ev->u.operator.node;
    bool interrupts = operation_is_on(g, g->owner) && step_starts_resource(g) && node != g->owner &&
                      g->now_ms - g->operation.began_ms >= GROUP_SILENT_MS;
    enum baton_err err =
        interrupts ? admit_state(g, true, error) : group_admit_move(g, true, error);

    if (err == BATON_OK) {
        if (node == GROUP_NOBODY && g->owner == GROUP_NOBODY) {
            node = admission_best_target(g, g->owner);
        }
        err = g->ownership->decides(g, node, error);
    }
    if (g->shadow) {
        return baton_fail(
            error, BATON_REFUSED,
            "this batond runs in shadow and takes no action: move %s with what moves it now",
            g->name);
    }
    if (err != BATON_OK) {
        return err;
    }
    if (back && g->owner == GROUP_NOBODY) {
        return baton_fail(
            error, BATON_REFUSED, "nobody owns the group: `baton failover %s` starts it", g->name);
    }
    if (node == GROUP_NOBODY) {
        node = admission_best_target(g, back ? GROUP_NOBODY : g->owner);
    }
    if (node == GROUP_NOBODY) {
        return nobody_fit(g, error);
    }
    if (back && node == g->owner) {
        return baton_fail(
            error, BATON_REFUSED, "%s is the preferred healthy node and owns the group already",
            g->node[node].name);
    }
    if (back && g->node[node].priority > g->node[g->owner].priority) {
        return baton_fail(
            error, BATON_REFUSED,
            "%s is not preferred over %s: `baton failover %s --to %s` moves it", g->node[node].name,
            g->node[g->owner].name, g->name, g->node[node].name);
    }
    return move_to(g, fx, node, ev, why, error);
}

static enum baton_err command_pause(
    struct group *g, struct group_effects *fx, const char *why, struct baton_error *error)
{
    if (g->paused) {
        return baton_fail(error, BATON_REFUSED, "the group is paused already: %s", g->paused_why);
    }
    g->paused = true;
    g->pause_at_ms = group_is_busy(g) ? g->now_ms + GROUP_FINISH_MS : 0;
    alert_drop(g);
    SET_TEXT(g->paused_why, why);
    effects_record(g, fx, GROUP_REC_PAUSE, why);
    effects_notice(fx, GROUP_NOTICE_PAUSED, GROUP_NOBODY, "%s", why);
    return BATON_OK;
}

static enum baton_err command_resume(
    struct group *g, struct group_effects *fx, const char *why, struct baton_error *error)
{
    bool was_paused = g->paused;

    if (!was_paused && g->blocked == GROUP_BLOCKED_NONE && group_moves(g) == 0) {
        return baton_fail(error, BATON_REFUSED, "the group is neither paused nor on hold");
    }
    if (!was_paused && g->blocked == GROUP_BLOCKED_ASK) {
        return baton_fail(error, BATON_REFUSED, "%s", g->blocked_why);
    }
    if (g->blocked == GROUP_BLOCKED_JOURNAL) {
        return baton_fail(error, BATON_REFUSED, "the journal can't be written: %s", g->blocked_why);
    }
    if (g->ownership->resume(g, fx, error) != BATON_OK) {
        return BATON_REFUSED;
    }
    if (was_paused) {
        g->paused = false;
        g->paused_why[0] = '\0';
        effects_record(g, fx, GROUP_REC_RESUME, why);
        effects_notice(fx, GROUP_NOTICE_RESUMED, GROUP_NOBODY, "%s", why);
    }
    g->rest_until_ms = g->fence_ms = g->now_ms;
    g->fence_fails = 0;

    for (int i = 0; i < g->n_nodes; i++) {
        g->node[i].start_fails = g->node[i].stop_fails = 0;
    }
    if (g->n_moves > 0) {
        g->n_moves = 0;
        effects_note(g, fx, GROUP_NOBODY, GROUP_NOTE_MOVES, "earlier moves no longer count");
    }
    blocked_end(g, fx, why);
    return BATON_OK;
}

static enum baton_err command_confirm_stopped(
    struct group *g, struct group_effects *fx, int node, const char *why, struct baton_error *error)
{
    struct group_node *n;

    if (node == GROUP_NOBODY) {
        return baton_fail(error, BATON_INVALID, "confirm-stopped needs a node");
    }
    n = &g->node[node];
    if (!g->node[node].managed) {
        return baton_fail(
            error, BATON_REFUSED,
            "with a lease store nobody has to be confirmed stopped: a server stops the service "
            "before "
            "it can lose the baton");
    }
    if (n->running == GROUP_YES || (n->running == GROUP_NO && n->listener[0] != '\0')) {
        return baton_fail(
            error, BATON_REFUSED, "%s is seen serving: it is not out (%s)", n->name, n->status_why);
    }
    if (n->running == GROUP_UNSURE && facts_seen(g, node)) {
        return baton_fail(
            error, BATON_REFUSED,
            "the service still answers on %s: stop it there or switch the server off, and try "
            "again",
            n->name);
    }
    if (operation_is_on(g, node)) {
        operation_interrupt(g, fx, why);
    }
    if (g->intent.target == node) {
        intent_end(g, fx, false, why);
    }
    belief_update(g, fx, node, EVIDENCE_FENCED);
    n->has_token = n->stranger = false;
    effects_note(g, fx, node, GROUP_NOTE_CONFIRMED, why);
    effects_notice(fx, GROUP_NOTICE_NOTED, node, "%s", why);
    if (g->owner == node) {
        g->ownership->release(g, fx, why);
    }
    return BATON_OK;
}

/* The owner's begins when another server serves; if none does, not at all. */
static enum baton_err command_maintenance(
    struct group *g, struct group_effects *fx, const struct group_event *ev, const char *why,
    struct baton_error *error)
{
    int node = ev->u.operator.node;
    struct group_event move = *ev;
    enum baton_err err;

    if (node == GROUP_NOBODY) {
        return baton_fail(error, BATON_INVALID, "maintenance needs a node");
    }
    if (!g->node[node].managed) {
        return baton_fail(
            error, BATON_REFUSED, "%s is managed by its own Baton: run the command there",
            g->node[node].name);
    }
    if (ev->u.operator.command == GROUP_CMD_MAINTAINED) {
        return maintenance_end(g, fx, node, why, error);
    }
    err = maintenance_admit(g, node, ev->u.operator.until_wall_ms, error);
    if (err == BATON_OK && node == g->owner && g->node[node].maintenance[0] == '\0') {
        move.u.operator.command = GROUP_CMD_FAILOVER;
        move.u.operator.node = GROUP_NOBODY;
        err = command_move(g, fx, &move, why, error);
    }
    if (err == BATON_OK) {
        maintenance_ask(g, fx, node, ev->u.operator.until_wall_ms, why);
    }
    return err;
}

enum baton_err commands_operator(
    struct group *g, struct group_effects *fx, const struct group_event *ev,
    struct baton_error *error)
{
    const char *reason = ev->u.operator.reason;
    char why[GROUP_TEXT_MAX];

    FORMAT_TEXT(
        why, "%s by %s%s%s", group_command_name(ev->u.operator.command), ev->u.operator.by,
        reason != NULL ? ": " : "", reason != NULL ? reason : "");
    if (reason == NULL &&
        (ev->u.operator.force || ev->u.operator.command == GROUP_CMD_CONFIRM_STOPPED)) {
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
        return command_move(g, fx, ev, why, error);
    case GROUP_CMD_PAUSE:
        return command_pause(g, fx, why, error);
    case GROUP_CMD_RESUME:
        return command_resume(g, fx, why, error);
    case GROUP_CMD_CONFIRM_STOPPED:
        return command_confirm_stopped(g, fx, ev->u.operator.node, why, error);
    case GROUP_CMD_MAINTENANCE:
    case GROUP_CMD_MAINTAINED:
        return command_maintenance(g, fx, ev, why, error);
    case GROUP_CMD_RELOAD:
        effects_note(g, fx, GROUP_NOBODY, "reload", why);
        effects_notice(fx, GROUP_NOTICE_NOTED, GROUP_NOBODY, "%s", why);
        return BATON_OK;
    case GROUP_CMD_DRILL:
        break; /* the controller's */
    }
    return baton_fail(error, BATON_INVALID, "no such command");
}

/* What an operator wants of a group: running, stopped or paused; and a restart.
 *
 *   from      pause     resume      stop      start
 *   running   paused    unblocks    stopped   already
 *   paused    already   running     stopped   refused
 *   stopped   refused   unblocks    already   running
 *
 * In a pause, a person may move the service, so all nodes are checked again afterwards. Baton
 * enforces a stop, so what is proven about the nodes stays valid. A stopped group has no owner. */
#include "engine/group/memory.h"
#include "internal.h"

static enum baton_err refuse_in_shadow(struct baton_error *error)
{
    return baton_fail(error, BATON_REFUSED, "this batond runs in shadow mode and takes no action");
}

static enum baton_err refuse_while_stopped(const struct group *g, struct baton_error *error)
{
    return baton_fail(
        error, BATON_REFUSED, "the group is stopped (%s); to start it: baton start %s",
        g->wanted_why, g->name);
}

/* In a pause, a status check disarms self-fencing. The response to `baton pause` waits for that. */
static void check_all_nodes(const struct group *g, struct group_effects *fx)
{
    for (int i = 0; i < g->n_nodes; i++) {
        effects_add_status_check(fx, i);
    }
}

static void set_wanted(
    struct group *g, struct group_effects *fx, enum group_wanted wanted, const char *why)
{
    g->wanted = wanted;
    g->is_pause_imposed = false;
    g->pause_at_ms = 0;
    if (wanted == GROUP_WANT_RUNNING) {
        g->wanted_why[0] = '\0';
        effects_add_record(g, fx, GROUP_REC_RESUME, why);
        effects_add_notice(fx, GROUP_NOTICE_RESUMED, GROUP_NOBODY, "%s", why);
        return;
    }
    alert_cancel_move(g);
    SET_TEXT(g->wanted_why, why);
    effects_add_record(g, fx, GROUP_REC_PAUSE, why)->value[0] = wanted == GROUP_WANT_STOPPED;
    effects_add_notice(fx, GROUP_NOTICE_PAUSED, GROUP_NOBODY, "%s", why);
    check_all_nodes(g, fx);
}

enum baton_err wanted_pause(
    struct group *g, struct group_effects *fx, const char *why, struct baton_error *error)
{
    if (g->wanted == GROUP_WANT_PAUSED) {
        check_all_nodes(g, fx);
        return baton_fail(error, BATON_ALREADY, "the group is paused already: %s", g->wanted_why);
    }
    if (g->wanted == GROUP_WANT_STOPPED) {
        return refuse_while_stopped(g, error);
    }
    set_wanted(g, fx, GROUP_WANT_PAUSED, why);
    if (group_is_busy(g)) {
        g->pause_at_ms = g->now_ms + GROUP_FINISH_MS;
    }
    return BATON_OK;
}

enum baton_err wanted_stop(
    struct group *g, struct group_effects *fx, const char *why, struct baton_error *error)
{
    if (g->wanted == GROUP_WANT_STOPPED) {
        return baton_fail(error, BATON_ALREADY, "the group is stopped already: %s", g->wanted_why);
    }
    if (g->shadow) {
        return refuse_in_shadow(error);
    }
    if (g->blocked == GROUP_BLOCKED_EPOCH) {
        return baton_fail(error, BATON_REFUSED, "%s", g->blocked_why);
    }
    if (g->wanted == GROUP_WANT_PAUSED && owner_resume(g, fx, error) != BATON_OK) {
        return BATON_REFUSED;
    }
    set_wanted(g, fx, GROUP_WANT_STOPPED, why);
    return BATON_OK;
}

void wanted_release_stopped(struct group *g, struct group_effects *fx)
{
    if (g->wanted == GROUP_WANT_STOPPED && g->phase == GROUP_RUNNING && g->owner != GROUP_NOBODY &&
        !group_is_busy(g) && group_node_is_clear(&g->node[g->owner])) {
        owner_release(g, fx, g->wanted_why);
    }
}

void wanted_yield_to_rescue(struct group *g, struct group_effects *fx)
{
    if (g->wanted == GROUP_WANT_STOPPED) {
        set_wanted(
            g, fx, GROUP_WANT_RUNNING,
            "the stopped service was rescued while Baton was away, so Baton guards it again");
    }
}

/* Starts a stopped group where it ran last. If that node can't serve, the decision table chooses.
 */
static void start_at_home(struct group *g, struct group_effects *fx, const char *why)
{
    struct group_intent intent = {.kind = GROUP_MOVE_START, .target = g->home, .by_operator = true};

    g->was_owned = false;
    if (g->home != GROUP_NOBODY && g->node[g->home].health.ok != GROUP_NO &&
        holds_find(
            g, &(struct hold_request){.kind = HOLD_OPERATOR, .node = GROUP_NOBODY}, nullptr) ==
            HOLD_NONE &&
        admission_plan_move(g, intent).obstacle == HOLD_NONE) {
        intent_begin_move(g, fx, intent, why);
    }
}

/* Unblocks the group, forgets its failures, and continues in the state `wanted`. */
static enum baton_err continue_as(
    struct group *g, struct group_effects *fx, enum group_wanted wanted, const char *why,
    struct baton_error *error)
{
    if (g->blocked == GROUP_BLOCKED_JOURNAL) {
        return baton_fail(error, BATON_REFUSED, "the journal can't be written: %s", g->blocked_why);
    }
    if (owner_resume(g, fx, error) != BATON_OK) {
        return BATON_REFUSED;
    }
    if (g->wanted != wanted) {
        set_wanted(g, fx, wanted, why);
    }
    g->failback_after_ms = g->fence_ms = g->now_ms;
    g->planned = (struct group_planned){0};
    g->fence_fails = 0;

    for (int i = 0; i < g->n_nodes; i++) {
        failures_reset_starts(g, i);
        failures_reset_stops(g, i);
    }
    brake_release(g, fx);
    if (g->n_moves > 0) {
        g->n_moves = 0;
        effects_add_note(
            g, fx, GROUP_NOBODY, GROUP_NOTE_MOVES,
            "the failover count is reset: earlier failovers no longer delay the next one");
    }
    blocked_clear(g, fx, why);
    return BATON_OK;
}

enum baton_err wanted_resume(
    struct group *g, struct group_effects *fx, const char *why, struct baton_error *error)
{
    bool is_blocked = g->blocked != GROUP_BLOCKED_NONE;

    if (g->wanted == GROUP_WANT_PAUSED) {
        return continue_as(g, fx, GROUP_WANT_RUNNING, why, error);
    }
    if (g->wanted == GROUP_WANT_STOPPED && !is_blocked) {
        return refuse_while_stopped(g, error);
    }
    if (!is_blocked && group_count_recent_failovers(g) == 0) {
        return baton_fail(error, BATON_ALREADY, "the group is neither paused nor blocked");
    }
    if (g->blocked == GROUP_BLOCKED_ASK) {
        return baton_fail(error, BATON_REFUSED, "%s", g->blocked_why);
    }
    return continue_as(g, fx, g->wanted, why, error);
}

enum baton_err wanted_start(
    struct group *g, struct group_effects *fx, const char *why, struct baton_error *error)
{
    if (g->wanted == GROUP_WANT_PAUSED) {
        return baton_fail(
            error, BATON_REFUSED, "the group is paused, not stopped: `baton resume` ends that");
    }
    if (g->wanted == GROUP_WANT_RUNNING) {
        return baton_fail(error, BATON_ALREADY, "the group is not stopped");
    }
    if (g->blocked == GROUP_BLOCKED_EPOCH) {
        return baton_fail(error, BATON_REFUSED, "%s", g->blocked_why);
    }
    if (continue_as(g, fx, GROUP_WANT_RUNNING, why, error) != BATON_OK) {
        return BATON_REFUSED;
    }
    if (g->owner == GROUP_NOBODY) {
        start_at_home(g, fx, why);
    }
    return BATON_OK;
}

enum baton_err wanted_restart(struct group *g, const char *why, struct baton_error *error)
{
    const struct decision_row *row;
    int rival = facts_find_other_instance(g, g->owner);

    if (g->shadow) {
        return refuse_in_shadow(error);
    }
    if (holds_check(
            g, &(struct hold_request){.kind = HOLD_OPERATOR, .node = GROUP_NOBODY}, error) !=
        BATON_OK) {
        return BATON_REFUSED;
    }
    if (g->owner == GROUP_NOBODY || g->node[g->owner].status.running != GROUP_YES) {
        return baton_fail(error, BATON_REFUSED, "Baton sees the service on no active node");
    }
    if (rival != GROUP_NOBODY) {
        return baton_fail(
            error, BATON_REFUSED, "%s is not confirmed stopped: %s", g->node[rival].name,
            node_unconfirmed_reason(g, rival));
    }
    if (serving_find_lost_requirement(g, g->owner) >= 0) {
        return baton_fail(
            error, BATON_REFUSED, "the service could not start again: %s",
            g->node[g->owner].health.why);
    }
    SET_TEXT(g->restart_why, why);
    row = group_current_decision(g);
    if ((row->needs & DECISION_ORDERED) == 0) {
        g->restart_why[0] = '\0';
        return baton_fail(
            error, BATON_REFUSED, "%s",
            timeout_in_stop_backoff(g, g->owner) ? g->node[g->owner].failures.stop_error
                                                 : row->why);
    }
    return BATON_OK;
}

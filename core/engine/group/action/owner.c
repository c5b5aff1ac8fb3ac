/* Determines which node may start the group's resources, and in which epoch. The journal names that
 * node, the owner. Only this file writes `owner` and `epoch`. */
#include "internal.h"

#include <assert.h>
#include <string.h>

static int64_t startup_timeout_ms(const struct group *g)
{
    int64_t status_ms = g->rules.status_deadline_ms + GROUP_LATE_MS;
    int64_t settle_ms = g->rules.settle_ms - g->waited_ms;

    return status_ms > settle_ms ? status_ms : settle_ms;
}

/* Returns false, and requests new status checks, if a "stopped" status is too old to trust. */
static bool are_statuses_fresh(const struct group *g, struct group_effects *fx)
{
    bool fresh = true;

    for (int i = 0; i < g->n_nodes; i++) {
        if (g->node[i].status.running == GROUP_NO &&
            g->now_ms - g->node[i].status.evidence_ms >
                g->rules.status_deadline_ms + GROUP_LATE_MS) {
            effects_add_status_check(fx, i);
            fresh = false;
        }
    }
    return fresh;
}

static bool awaits_tokens(const struct group *g)
{
    for (int i = 0; i < g->n_nodes && g->fencing_tokens; i++) {
        if (!g->token_asked[i]) {
            return g->now_ms - g->born_ms < g->rules.settle_ms;
        }
    }
    return false;
}

/* Returns true if the node's health need not be awaited for the choice of a node. */
static bool is_judged(const struct group *g, int node)
{
    const struct group_node *n = &g->node[node];
    bool is_usable_owner = node == g->owner && !serving_lacks_requirement(g, node);

    return n->status.running == GROUP_UNSURE || n->health.verdict != GROUP_UNSURE ||
           is_usable_owner;
}

/* Returns true once enough is known after start-up to choose a node. If none serves, waits for the
 * health of all nodes, because the preferred node may be healthy in a moment. */
bool owner_is_settled(const struct group *g, struct group_effects *fx)
{
    int64_t age_ms = g->now_ms - g->born_ms;
    bool have_answered = true, are_judged = true, serves = false;

    if (awaits_tokens(g)) {
        return false;
    }
    for (int i = 0; i < g->n_nodes; i++) {
        bool is_wanted = g->intent.kind == GROUP_MOVE_NONE || g->intent.target == i;

        have_answered &= g->node[i].status.running != GROUP_UNSURE;
        are_judged &= is_judged(g, i);
        serves |= is_wanted && serving_runs_all(g, i);
    }
    have_answered |= age_ms >= startup_timeout_ms(g);
    are_judged |= age_ms >= 2 * g->rules.settle_ms;
    if (serves) {
        bool does_owner_serve = g->owner != GROUP_NOBODY && serving_runs_all(g, g->owner);

        return have_answered || does_owner_serve;
    }
    return have_answered && are_judged && are_statuses_fresh(g, fx);
}

int64_t owner_next_wakeup_ms(const struct group *g)
{
    int64_t at = earliest_future_ms(g, GROUP_NEVER_MS, g->born_ms + startup_timeout_ms(g));

    return g->phase == GROUP_SETTLING
               ? earliest_future_ms(g, at, g->born_ms + 2 * g->rules.settle_ms)
               : GROUP_NEVER_MS;
}

int owner_find_better_target(const struct group *g, int node)
{
    for (int i = 0; g->node[node].identity.forgetful && i < g->n_nodes; i++) {
        const struct group_node *other = &g->node[i];

        if (!other->identity.forgetful && other->failures.starts == 0 && serving_is_seen(g, i) &&
            other->fsm.state == FSM_STANDBY) {
            return i;
        }
    }
    return GROUP_NOBODY;
}

/* A status calls an instance outside its unit failed, unless its node is the owner. */
static void recheck_outside_instance(struct group *g)
{
    for (int i = 0; i < g->rules.n_resources; i++) {
        if (g->node[g->owner].status.resource[i].status.outside) {
            belief_invalidate_status(g, g->owner, "no answer yet");
        }
    }
}

void owner_append_time(int64_t list[GROUP_MOVES_MAX], int *count, int64_t at_ms)
{
    if (*count == GROUP_MOVES_MAX) {
        memmove(list, list + 1, sizeof list[0] * (GROUP_MOVES_MAX - 1));
        --*count;
    }
    list[(*count)++] = at_ms;
}

/* Makes the node the owner without waiting for the journal, since the start step waits anyway. */
void owner_grant(struct group *g, struct group_effects *fx)
{
    bool moves = g->intent.kind != GROUP_MOVE_NONE;
    const char *why = moves ? g->move.why : g->operation.row->why;
    struct group_record *record;
    int from = g->owner;

    assert(g->operation.step.kind == GROUP_STEP_GRANT);
    assert(g->operation.node != from);
    if (from != GROUP_NOBODY && !g->shadow) {
        assert(group_node_is_clear(&g->node[from]));
    }
    g->owner = g->operation.node;
    g->epoch++;
    g->move.granted |= moves && g->owner == g->intent.target;
    g->was_owned = true;
    g->token = g->own_token;
    record = effects_add_record(g, fx, GROUP_REC_GRANT, why);
    record->node = g->owner;
    record->row = g->operation.row->id;
    record->move_id = moves ? g->move.id : 0;
    record->move_kind = (int)(g->intent.by_operator ? GROUP_MOVE_MANUAL : g->intent.kind);
    fencing_token_add_to_record(g, record);
    g->grant_seq = record->seq;
    if (group_move_is_planned((enum group_move_kind)record->move_kind)) {
        owner_append_time(g->planned_ms, &g->n_planned, g->now_ms);
    } else if (record->move_kind == (int)GROUP_MOVE_FAILOVER) {
        owner_append_time(g->move_ms, &g->n_moves, g->now_ms);
        if (from != GROUP_NOBODY) {
            failures_mark_given_up(g, from);
        }
    }
    node_handle_owner_change(
        g, fx, from, g->shadow ? "another tool has moved the service" : "confirmed stopped");
    if (!moves) {
        recheck_outside_instance(g);
        node_adopt(g, fx, g->owner, why);
    }
}

void owner_release(struct group *g, struct group_effects *fx, const char *why)
{
    int from = g->owner;

    effects_add_record(g, fx, GROUP_REC_RELEASE, why)->node = from;
    g->owner = GROUP_NOBODY;
    node_handle_owner_change(g, fx, from, why);
}

/* Returns to the start-up phase after manual control, so that all nodes are checked again. */
static void recheck_nodes(struct group *g, struct group_effects *fx, const char *why)
{
    for (int i = 0; i < g->n_nodes; i++) {
        node_apply_transition(g, fx, i, FSM_FORGOTTEN, why);
        belief_invalidate_node(g, fx, i);
        effects_add_status_check(fx, i);
    }
    shadow_reset_reports(g);
    g->phase = GROUP_SETTLING;
    g->born_ms = g->now_ms;
    g->waited_ms = 0;
}

/* Resuming a group that is blocked by a second controller declares this one the right one. The
 * serving node is then adopted, with an epoch above those of the other controller. */
enum baton_err owner_resume(struct group *g, struct group_effects *fx, struct baton_error *error)
{
    char text[GROUP_TEXT_MAX];

    if (g->wanted != GROUP_WANT_RUNNING && group_is_busy(g)) {
        return baton_fail(
            error, BATON_REFUSED, "%s has not ended yet",
            g->wanted == GROUP_WANT_STOPPED
                ? "the stop"
                : "the operation that was under way when the group was paused");
    }
    if (g->blocked == GROUP_BLOCKED_EPOCH) {
        FORMAT_TEXT(
            text,
            "an operator has confirmed that this controller is the right one; it continues from "
            "epoch %lld",
            (long long)g->nodes_epoch);
        g->epoch = g->nodes_epoch > g->epoch ? g->nodes_epoch : g->epoch;
        g->token = 0;
        operation_abort(g, fx, text);
        recheck_nodes(g, fx, text);
        owner_release(g, fx, text);
    } else if (g->wanted == GROUP_WANT_PAUSED) {
        recheck_nodes(g, fx, "resumed after a pause: the node is probed again");
    }
    return BATON_OK;
}

void owner_handle_token(struct group *g, struct group_effects *fx, const struct group_event *ev)
{
    int node = ev->u.fencing_token.node;
    int64_t epoch = ev->u.fencing_token.epoch;
    /* The reply to an older fencing token request may show this controller's own newer epoch. */
    bool is_own_epoch = ev->u.fencing_token.asked_epoch < g->epoch && epoch <= g->epoch;

    fencing_token_apply_response(g, fx, ev);
    if (ev->u.fencing_token.outcome != GROUP_FAIL || is_own_epoch) {
        return;
    }
    g->nodes_epoch = epoch > g->nodes_epoch ? epoch : g->nodes_epoch;
    operation_abort(g, fx, "a second controller was detected, so the service is left as it is");
    blocked_set(
        g, fx, GROUP_BLOCKED_EPOCH, node,
        "%s got epoch %lld from another controller; this one is at %lld. Either two controllers "
        "run, or this one's state is an old copy. Stop the wrong one. If this one is right, run: "
        "baton resume %s",
        g->node[node].name, (long long)epoch, (long long)g->epoch, g->name);
}

void owner_init(struct group *g, const struct group_setup *setup)
{
    g->epoch = setup->memory.epoch;
    g->owner = setup->memory.seq_max > 0 ? setup->memory.owner : GROUP_NOBODY;
    g->was_owned = g->epoch > 0;
    g->fencing_tokens = setup->fencing_tokens && !setup->shadow;
    g->own_token = setup->token;
    g->token = setup->memory.token;
    for (int i = 0; i < g->n_nodes; i++) {
        fencing_token_restore(g, &setup->memory, i);
    }
}

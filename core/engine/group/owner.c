/* Determines which node may start the group's resources, and in which epoch. The journal names that
 * node, the owner. Only this file writes `owner` and `epoch`. */
#include "internal.h"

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

/* Returns true once enough is known after start-up to choose a node. If none serves, waits for the
 * health of all nodes, because the preferred node may be healthy in a moment. */
bool owner_is_settled(const struct group *g, struct group_effects *fx)
{
    int64_t age_ms = g->now_ms - g->born_ms;
    bool answered = true, judged = true, serves = false;

    for (int i = 0; i < g->n_nodes; i++) {
        const struct group_node *n = &g->node[i];

        if (g->fencing_tokens && !g->token_asked[i] && age_ms < g->rules.settle_ms) {
            return false;
        }
        answered =
            answered && (n->status.running != GROUP_UNSURE || age_ms >= startup_timeout_ms(g));
        judged =
            judged && (n->status.running == GROUP_UNSURE || n->health.verdict != GROUP_UNSURE ||
                       (i == g->owner && !facts_has_unmet_requirement(g, i)));
        serves = serves || (node_runs_all_resources(g, i) &&
                            (g->intent.kind == GROUP_MOVE_NONE || g->intent.target == i));
    }
    if (serves) {
        return answered || (g->owner != GROUP_NOBODY && node_runs_all_resources(g, g->owner));
    }
    return answered && (judged || age_ms >= 2 * g->rules.settle_ms) && are_statuses_fresh(g, fx);
}

int64_t owner_next_wakeup_ms(const struct group *g)
{
    int64_t at = earliest_future_ms(g, GROUP_NEVER_MS, g->born_ms + startup_timeout_ms(g));

    return g->phase == GROUP_SETTLING
               ? earliest_future_ms(g, at, g->born_ms + 2 * g->rules.settle_ms)
               : GROUP_NEVER_MS;
}

/* Makes the decision table wait while a node's identity is unverified or, during a pause, while the
 * owner's status predates another running instance: the service may have been moved by hand. */
void owner_gather_facts(const struct group *g, struct situation *now)
{
    bool owned = g->owner != GROUP_NOBODY;

    if (owned) {
        bool is_fenced_next = now->may_fence && now->server[g->owner].fenceable;

        now->recorded = !g->node[g->owner].status.met || (facts_is_rescued(g) && !is_fenced_next);
    }
    for (int i = 0; i < g->n_nodes; i++) {
        const struct group_node *n = &g->node[i];

        now->unsure = now->unsure ||
                      (n->status.running != GROUP_UNSURE && fencing_token_is_unverified(g, i)) ||
                      (g->wanted != GROUP_WANT_RUNNING && owned && n->status.running == GROUP_YES &&
                       g->node[g->owner].status.seen_ms < n->status.since_ms);
    }
}

/* Refuses an automatic move to a target that can't store the fencing token. */
enum baton_err owner_check_target(const struct group *g, int node, struct baton_error *error)
{
    for (int i = 0; g->node[node].identity.forgetful && i < g->n_nodes; i++) {
        const struct group_node *other = &g->node[i];

        if (!other->identity.forgetful && other->failures.starts == 0 && facts_is_seen(g, i) &&
            other->fsm.state == FSM_STANDBY) {
            return baton_fail(
                error, BATON_REFUSED, "%s could not store its fencing token, so %s is preferred",
                g->node[node].name, other->name);
        }
    }
    return BATON_OK;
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

/* Makes the node the owner without waiting for the journal, since the start step waits anyway. */
void owner_grant(struct group *g, struct group_effects *fx)
{
    bool moves = g->intent.kind != GROUP_MOVE_NONE;
    const char *why = moves ? g->move.why : g->operation.row->why;
    struct group_record *record;
    int from = g->owner;

    g->owner = g->operation.node;
    g->epoch++;
    g->was_owned = true;
    g->token = g->own_token;
    record = effects_add_record(g, fx, GROUP_REC_GRANT, why);
    record->node = g->owner;
    record->row = g->operation.row->id;
    record->move_id = moves ? g->move.id : 0;
    record->move_kind = (int)(g->intent.by_operator ? GROUP_MOVE_MANUAL : g->intent.kind);
    fencing_token_add_to_record(g, record);
    g->grant_seq = record->seq;
    if (record->move_kind == (int)GROUP_MOVE_FAILOVER) {
        group_record_failover(g);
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
        group_recheck_nodes(g, fx, text);
        owner_release(g, fx, text);
    } else if (g->wanted == GROUP_WANT_PAUSED) {
        group_recheck_nodes(g, fx, "resumed after a pause: the node is probed again");
    }
    return BATON_OK;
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

/* Returns true if journal writes must not be batched, because a step waits for one. */
bool group_awaits_journal(const struct group *group)
{
    return group->operation.row != NULL && group->operation.step.status == GROUP_STEP_RECORDING;
}

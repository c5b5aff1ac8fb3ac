/* Implements group ownership for a single controller: the journal names the owner. */
#include "base/memory.h"
#include "engine/group/owner/lease.h"

static enum baton_err journal_handle_event(
    struct group *g, const struct group_event *ev, struct group_effects *fx,
    struct baton_error *error)
{
    (void)g, (void)ev, (void)fx;
    return baton_fail(error, BATON_REFUSED, "this group does not use etcd");
}

/* Does nothing: only this controller changes the owner. */
static void journal_sync_owner(struct group *g, struct group_effects *fx)
{
    (void)g, (void)fx;
}

static int64_t startup_timeout_ms(const struct group *g)
{
    int64_t status_ms = g->rules.status_deadline_ms + GROUP_LATE_MS;

    return status_ms > g->rules.settle_ms ? status_ms : g->rules.settle_ms;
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
static bool journal_is_settled(const struct group *g, struct group_effects *fx)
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

static int64_t journal_next_wakeup_ms(const struct group *g)
{
    int64_t at = earliest_future_ms(g, GROUP_NEVER_MS, g->born_ms + startup_timeout_ms(g));

    return g->phase == GROUP_SETTLING
               ? earliest_future_ms(g, at, g->born_ms + 2 * g->rules.settle_ms)
               : GROUP_NEVER_MS;
}

/* Makes the decision table wait while a node's identity is unverified or, during a pause, while the
 * owner's status predates another running instance: the service may have been moved by hand. */
static void journal_gather_facts(
    const struct group *g, const struct group_intent *intent, struct situation *now)
{
    bool owned = g->owner != GROUP_NOBODY;

    (void)intent;
    now->recorded = owned && !g->node[g->owner].status.met;
    for (int i = 0; i < g->n_nodes; i++) {
        const struct group_node *n = &g->node[i];

        now->unsure = now->unsure ||
                      (n->status.running != GROUP_UNSURE && fencing_token_is_unverified(g, i)) ||
                      (g->paused && owned && n->status.running == GROUP_YES &&
                       g->node[g->owner].status.seen_ms < n->status.since_ms);
    }
}

/* A single controller decides on every move. */
static enum baton_err journal_check_authority(
    const struct group *g, int node, struct baton_error *error)
{
    (void)g, (void)node, (void)error;
    return BATON_OK;
}

/* Refuses a target that can't store the fencing token. */
static enum baton_err journal_check_target(
    const struct group *g, int node, bool by_operator, struct baton_error *error)
{
    for (int i = 0; !by_operator && g->node[node].identity.forgetful && i < g->n_nodes; i++) {
        const struct group_node *other = &g->node[i];

        if (!other->identity.forgetful && other->failures.starts == 0 && facts_is_reachable(g, i) &&
            other->fsm.state == FSM_STANDBY) {
            return baton_fail(
                error, BATON_REFUSED, "%s could not store its fencing token, so %s is preferred",
                g->node[node].name, other->name);
        }
    }
    return BATON_OK;
}

/* Makes the node the owner without waiting for the journal, since the start step waits anyway. */
static bool journal_grant_at_once(struct group *g, struct group_effects *fx)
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
        node_adopt(g, fx, g->owner, why);
    }
    return true;
}

static const char *journal_begin_step(struct group *g)
{
    (void)g;
    return NULL;
}

static bool journal_end_step(
    struct group *g, struct group_effects *fx, enum group_outcome outcome, const char *detail)
{
    (void)g, (void)fx, (void)outcome, (void)detail;
    return true;
}

static void journal_release(struct group *g, struct group_effects *fx, const char *why)
{
    int from = g->owner;

    effects_add_record(g, fx, GROUP_REC_RELEASE, why)->node = from;
    g->owner = GROUP_NOBODY;
    node_handle_owner_change(g, fx, from, why);
}

/* Resuming a group that is blocked by a second controller declares this one the right one. The
 * serving node is then adopted, with an epoch above those of the other controller. */
static enum baton_err journal_resume(
    struct group *g, struct group_effects *fx, struct baton_error *error)
{
    char text[GROUP_TEXT_MAX];

    if (g->paused && group_is_busy(g)) {
        return baton_fail(
            error, BATON_REFUSED, "%s has not ended yet",
            g->stopped ? "the stop" : "the operation that was under way when the group was paused");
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
        journal_release(g, fx, text);
    } else if (g->paused && !g->stopped) {
        group_recheck_nodes(g, fx, "resumed after a pause: the node is probed again");
    }
    return BATON_OK;
}

static const struct ownership by_journal = {
    .handle_event = journal_handle_event,
    .sync_owner = journal_sync_owner,
    .is_settled = journal_is_settled,
    .gather_facts = journal_gather_facts,
    .next_wakeup_ms = journal_next_wakeup_ms,
    .check_authority = journal_check_authority,
    .check_target = journal_check_target,
    .grant_at_once = journal_grant_at_once,
    .begin_step = journal_begin_step,
    .end_step = journal_end_step,
    .release = journal_release,
    .resume = journal_resume,
};

void owner_init(struct group *g, const struct group_setup *setup)
{
    g->epoch = setup->memory.epoch;
    if (setup->peers) {
        peer_init(g, setup);
        return;
    }
    g->ownership = &by_journal;
    g->owner = setup->memory.seq_max > 0 ? setup->memory.owner : GROUP_NOBODY;
    g->was_owned = g->epoch > 0;
    g->fencing_tokens = setup->fencing_tokens && !setup->shadow;
    g->end_node = g->n_nodes;
    g->own_token = setup->token;
    g->token = setup->memory.token;
    for (int i = 0; i < g->n_nodes; i++) {
        fencing_token_restore(g, &setup->memory, i);
    }
}

void owner_copy(struct group *copy, const struct group *g)
{
    if (g->peers != NULL) {
        copy->peers = memory_calloc(1, sizeof *g->peers);
        *copy->peers = *g->peers;
    }
}

void owner_fini(struct group *g)
{
    memory_free(g->peers);
}

/* Returns true if journal writes must not be batched: a step waits for one, or this is a peer. */
bool group_awaits_journal(const struct group *group)
{
    return group->peers != NULL ||
           (group->operation.row != NULL && group->operation.step.status == GROUP_STEP_RECORDING);
}

/* Ownership with one controller: the owner is the node of the last grant in the journal. */
#include "base/memory.h"
#include "engine/group/owner/lease.h"

static enum baton_err refuse_event(
    struct group *g, const struct group_event *ev, struct group_effects *fx,
    struct baton_error *error)
{
    (void)g, (void)ev, (void)fx;
    return baton_fail(error, BATON_REFUSED, "there is no lease store");
}

static void follow_nothing(struct group *g, struct group_effects *fx)
{
    (void)g, (void)fx;
}

/* ---- After a start or a pause ---- */

static int64_t time_to_answer_ms(const struct group *g)
{
    int64_t status_ms = g->rules.status_deadline_ms + GROUP_LATE_MS;

    return status_ms > g->rules.settle_ms ? status_ms : g->rules.settle_ms;
}

/* A status from before a suspension of this machine is requested again. */
static bool are_statuses_fresh(const struct group *g, struct group_effects *fx)
{
    bool fresh = true;

    for (int i = 0; i < g->n_nodes; i++) {
        if (g->node[i].running == GROUP_NO &&
            g->now_ms - g->node[i].evidence_ms > g->rules.status_deadline_ms + GROUP_LATE_MS) {
            effects_look(fx, i);
            fresh = false;
        }
    }
    return fresh;
}

/* If no node serves, the health of all is awaited: the preferred one may be healthy in a moment. */
static bool is_journal_settled(const struct group *g, struct group_effects *fx)
{
    int64_t age_ms = g->now_ms - g->born_ms;
    bool answered = true, judged = true, serves = false;

    for (int i = 0; i < g->n_nodes; i++) {
        const struct group_node *n = &g->node[i];

        if (g->fencing_tokens && !g->token_asked[i] && age_ms < g->rules.settle_ms) {
            return false;
        }
        answered = answered && (n->running != GROUP_UNSURE || age_ms >= time_to_answer_ms(g));
        judged = judged && (n->running == GROUP_UNSURE || n->verdict != GROUP_UNSURE ||
                            (i == g->owner && !facts_lacks(g, i)));
        serves = serves ||
                 (node_is_up(g, i) && (g->intent.kind == GROUP_MOVE_NONE || g->intent.target == i));
    }
    if (serves) {
        return answered || (g->owner != GROUP_NOBODY && node_is_up(g, g->owner));
    }
    return answered && (judged || age_ms >= 2 * g->rules.settle_ms) && are_statuses_fresh(g, fx);
}

static int64_t journal_wake_ms(const struct group *g)
{
    int64_t at = sooner_ms(g, GROUP_NEVER_MS, g->born_ms + time_to_answer_ms(g));

    return g->phase == GROUP_SETTLING ? sooner_ms(g, at, g->born_ms + 2 * g->rules.settle_ms)
                                      : GROUP_NEVER_MS;
}

/* ---- Facts ---- */

/* In a pause the service may have been moved by hand. A status of the owner from before another
 * instance appeared is no evidence that two nodes serve. */
static void describe_journal(
    const struct group *g, const struct group_intent *intent, struct situation *now)
{
    bool owned = g->owner != GROUP_NOBODY;

    (void)intent;
    now->recorded = owned && !g->node[g->owner].met;
    for (int i = 0; i < g->n_nodes; i++) {
        const struct group_node *n = &g->node[i];

        now->unsure = now->unsure || (n->running != GROUP_UNSURE && fencing_token_pending(g, i)) ||
                      (g->paused && owned && n->running == GROUP_YES &&
                       g->node[g->owner].running_seen_ms < n->status_since_ms);
    }
}

static enum baton_err decides_always(const struct group *g, int node, struct baton_error *error)
{
    (void)g, (void)node, (void)error;
    return BATON_OK;
}

static enum baton_err admit_by_token(
    const struct group *g, int node, bool by_operator, struct baton_error *error)
{
    for (int i = 0; !by_operator && g->node[node].forgetful && i < g->n_nodes; i++) {
        const struct group_node *other = &g->node[i];

        if (!other->forgetful && other->start_fails == 0 && facts_seen(g, i) &&
            other->state == FSM_STANDBY) {
            return baton_fail(
                error, BATON_REFUSED, "%s can't remember the last grant, so %s goes first",
                g->node[node].name, other->name);
        }
    }
    return BATON_OK;
}

/* ---- Grant and release ---- */

/* The first start waits until the journal has its own record, and so this one too. */
static bool record_grant(struct group *g, struct group_effects *fx)
{
    bool moves = g->intent.kind != GROUP_MOVE_NONE;
    const char *why = moves ? g->move.why : g->operation.row->why;
    struct group_record *record;
    int from = g->owner;

    g->owner = g->operation.node;
    g->epoch++;
    g->was_owned = true;
    g->token = g->own_token;
    record = effects_record(g, fx, GROUP_REC_GRANT, why);
    record->node = g->owner;
    record->row = g->operation.row->id;
    record->move_id = moves ? g->move.id : 0;
    record->move_kind = (int)(g->intent.by_operator ? GROUP_MOVE_MANUAL : g->intent.kind);
    fencing_token_sign(g, record);
    g->grant_seq = record->seq;
    if (record->move_kind == (int)GROUP_MOVE_FAILOVER) {
        blocked_count_move(g);
        if (from != GROUP_NOBODY) {
            g->node[from].given_up = true;
        }
    }
    node_change_roles(
        g, fx, from, g->shadow ? "something else has moved the service" : "confirmed stopped");
    if (!moves) {
        node_adopted(g, fx, g->owner, why);
    }
    return true;
}

static const char *allow_step(struct group *g)
{
    (void)g;
    return NULL;
}

static bool accept_step(
    struct group *g, struct group_effects *fx, enum group_outcome outcome, const char *detail)
{
    (void)g, (void)fx, (void)outcome, (void)detail;
    return true;
}

static void record_release(struct group *g, struct group_effects *fx, const char *why)
{
    int from = g->owner;

    effects_record(g, fx, GROUP_REC_RELEASE, why)->node = from;
    g->owner = GROUP_NOBODY;
    node_change_roles(g, fx, from, why);
}

/* A resume after GROUP_BLOCKED_EPOCH says that this controller is the right one. The node that
 * serves is adopted, with an epoch above those of the other controller. */
static enum baton_err resume_journal(
    struct group *g, struct group_effects *fx, struct baton_error *error)
{
    char text[GROUP_TEXT_MAX];

    if (g->paused && group_is_busy(g)) {
        return baton_fail(
            error, BATON_REFUSED,
            "the work that was under way when the group was paused has not ended yet");
    }
    if (g->blocked == GROUP_BLOCKED_EPOCH) {
        FORMAT_TEXT(
            text,
            "an operator says that this controller is the right one; epoch %lld is taken as the "
            "last",
            (long long)g->nodes_epoch);
        g->epoch = g->nodes_epoch > g->epoch ? g->nodes_epoch : g->epoch;
        g->token = 0;
        group_settle_again(g, fx, text);
        record_release(g, fx, text);
    } else if (g->paused) {
        group_settle_again(g, fx, "resumed after a pause: probed again");
    }
    return BATON_OK;
}

static const struct ownership by_journal = {
    .read_event = refuse_event,
    .follow = follow_nothing,
    .is_settled = is_journal_settled,
    .describe = describe_journal,
    .wake_ms = journal_wake_ms,
    .decides = decides_always,
    .admit = admit_by_token,
    .grant_at_once = record_grant,
    .begin_step = allow_step,
    .end_step = accept_step,
    .release = record_release,
    .resume = resume_journal,
};

/* ---- Both implementations ---- */

void owner_init(struct group *g, const struct group_setup *setup)
{
    g->epoch = setup->memory.epoch;
    if (setup->peers) {
        peer_begin(g, setup);
        return;
    }
    g->ownership = &by_journal;
    g->owner = setup->memory.seq_max > 0 ? setup->memory.owner : GROUP_NOBODY;
    g->was_owned = g->epoch > 0;
    g->fencing_tokens = setup->fencing_tokens && !setup->shadow;
    g->own_token = setup->token;
    g->token = setup->memory.token;
    for (int i = 0; i < g->n_nodes; i++) {
        g->node[i].managed = true;
        fencing_token_recall(g, &setup->memory, i);
    }
}

void owner_fini(struct group *g)
{
    memory_free(g->peers);
}

/* A peer gives its consent only while its journal is up to date. */
bool group_awaits_journal(const struct group *group)
{
    return group->peers != NULL ||
           (group->operation.row != NULL && group->operation.step.status == GROUP_STEP_RECORDING);
}

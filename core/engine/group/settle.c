/* The start, and the end of a pause: until everybody has answered, or had the time for it, nothing
 * is decided. What is recorded and what is seen then are facts of the table as any other. */
#include "internal.h"

/* Who was asked at the start has answered by then, or will not. */
static int64_t time_to_answer(const struct group *g)
{
    int64_t look_ms = g->rules.look_deadline_ms + GROUP_LATE_MS;

    return look_ms > g->rules.settle_ms ? look_ms : g->rules.settle_ms;
}

/* Are those that were seen stopped seen so now? What was before this machine slept says
 * nothing any more, so who was not looked at for a while is looked at once more. */
static bool seen_lately(const struct group *g, struct group_effects *fx)
{
    int64_t since_ms = g->now_ms - g->rules.look_deadline_ms - GROUP_LATE_MS;
    bool lately = true;
    int i;

    for (i = 0; i < g->n_nodes; i++) {
        if (g->node[i].serving == GROUP_NO && g->node[i].role_ms < since_ms) {
            effects_look(fx, i);
            lately = false;
        }
    }
    return lately;
}

/* Where nobody serves, whoever could be started is to be judged first: the preferred server may
 * well be fit in a moment. */
bool settle_is_over(const struct group *g, struct group_effects *fx)
{
    int64_t age_ms = g->now_ms - g->born_ms;
    int recorded = g->recorded.holder, i;
    bool judged = true, serves = false;

    if (fencing_token_pending(g)) {
        return false;
    }
    if (recorded != GROUP_NOBODY && g->node[recorded].serving == GROUP_YES) {
        return true;
    }
    for (i = 0; i < g->n_nodes; i++) {
        const struct group_node *n = &g->node[i];

        if (n->serving == GROUP_UNSURE && !n->confirmed_out && age_ms < time_to_answer(g)) {
            return false;
        }
        serves = serves || n->serving == GROUP_YES;
        judged = judged && (n->serving != GROUP_NO || n->verdict != GROUP_UNSURE);
    }
    return serves || ((judged || age_ms >= 2 * g->rules.settle_ms) && seen_lately(g, fx));
}

/* It has the baton from now on, and nothing is touched. */
void settle_adopt(struct group *g, struct group_effects *fx, int node, const char *why)
{
    struct group_node *n = &g->node[node];
    bool by_record = g->phase == GROUP_SETTLING && g->recorded.known &&
                     g->recorded.holder == node && g->epoch > 0;
    int from = g->holder;
    struct group_record *record;

    if (!by_record) {
        g->epoch++;
        g->token = g->own_token;
        record = effects_record(g, fx, GROUP_REC_GRANT, why);
        record->node = node;
        fencing_token_sign(g, record);
        g->adopted_seq = record->seq;
    }
    g->holder = node;
    g->phase = GROUP_RUNNING;
    n->confirmed_out = false;
    n->role_ms = 0;
    out_confirm_others(g, node);
    if (from != GROUP_NOBODY) {
        node_stepped_down(g, fx, from, FSM_RELEASED, why);
    }
    node_adopted(g, fx, node, why);
}

/* A handover that a restart interrupted, if any, does not go on, nor after the next restart. */
void settle_close_move(struct group *g, struct group_effects *fx, const char *why)
{
    struct group_open_move *open = &g->recorded.open;
    struct group_record *record;

    if (open->kind == GROUP_PLAN_NONE) {
        return;
    }
    record = effects_record(g, fx, GROUP_REC_PLAN_END, why);
    record->plan_id = open->id;
    record->plan_kind = open->kind;
    record->outcome = GROUP_FAIL;
    open->kind = GROUP_PLAN_NONE;
    if (g->peers == NULL) { /* among peers it may have been completed by another one */
        effects_notice(fx, GROUP_NOTICE_CANCELLED, open->target, "%s", why);
    }
}

/* Who was granted the baton before the start still has it, and a start there that was interrupted
 * goes on: its steps are safe to run twice. */
void settle_go_on(struct group *g, struct group_effects *fx, bool alone)
{
    int holder = g->recorded.holder;
    struct group_node *n = &g->node[holder];
    /* What the move had stopped, or not started yet, is started in a pause, too. */
    bool owed = g->recorded.open.kind != GROUP_PLAN_NONE && !g->shadow && n->whole != GROUP_YES;

    if (alone && !n->stranger && g->recorded.open.kind != GROUP_PLAN_NONE &&
        g->recorded.open.granted && !g->paused && !g->shadow) {
        out_confirm_others(g, holder);
        g->phase = GROUP_RUNNING;
        plan_resume(g, fx);
        return;
    }
    settle_close_move(g, fx, "interrupted by a restart: what is seen now decides");
    settle_adopt(
        g, fx, holder, n->serving == GROUP_YES ? "it serves, as recorded" : "the record names it");
    n->restore_owed = n->incomplete = owed;
}

/* Nobody has the baton any more, whatever the record says, and `next` could be started. */
void settle_release(struct group *g, struct group_effects *fx, int next)
{
    settle_close_move(g, fx, "interrupted by a restart: what is seen now decides");
    if (g->recorded.holder != GROUP_NOBODY) {
        effects_record(g, fx, GROUP_REC_RELEASE, "seen stopped at start-up")->node =
            g->recorded.holder;
        g->recorded.holder = GROUP_NOBODY;
    }
    out_confirm_others(g, next);
    g->phase = GROUP_RUNNING;
    node_follow(g, fx, next);
}

/* The operator had the group in hand: look at it as at start-up. */
void settle_again(struct group *g, struct group_effects *fx, const char *why)
{
    int i;

    for (i = 0; i < g->n_nodes; i++) {
        struct group_node *n = &g->node[i];

        if (n->state != FSM_UNKNOWN) {
            node_transit(g, fx, i, FSM_FORGOTTEN, FSM_IDLE, why, NULL);
        }
        n->serving = GROUP_UNSURE;
        n->serving_run = 0;
        n->serving_seen_ms = 0;
        n->role_ms = g->now_ms;
        n->confirmed_out = n->met = false; /* but who was seen serving may still do so */
        n->retry_after_ms = 0;
        effects_look(fx, i);
    }
    if (g->phase == GROUP_RUNNING) { /* else the record is still all that is known */
        g->recorded.known = g->holder != GROUP_NOBODY;
        g->recorded.holder = g->holder;
    }
    shadow_forget(g);
    settle_close_move(g, fx, "interrupted by a restart; an operator had taken control");
    g->holder = GROUP_NOBODY;
    g->phase = GROUP_SETTLING;
    g->born_ms = g->now_ms;
}

int64_t settle_wake_ms(const struct group *g)
{
    int64_t at = g->born_ms + time_to_answer(g);

    at = at > g->now_ms ? at : g->born_ms + 2 * g->rules.settle_ms;
    return g->phase == GROUP_SETTLING && at > g->now_ms ? at : GROUP_NEVER_MS;
}

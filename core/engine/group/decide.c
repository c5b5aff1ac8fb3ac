/* What the table of decisions says is carried out: one order at a time, and when it has ended the
 * table is asked again. What a person sees as one move are several orders of one plan. */
#include "internal.h"

/* Among peers, who serves without a right is stopped whatever is under way. */
static bool may_decide(const struct group *g)
{
    if (g->peers != NULL && peer_has_no_right(g)) {
        return g->plan[1].kind == GROUP_PLAN_NONE;
    }
    return plan_none(g) && g->hold != GROUP_HOLD_FROZEN && g->hold != GROUP_HOLD_EPOCH;
}

static const struct decision_row *order_ask(const struct group *g, struct situation_facts *facts)
{
    struct situation now;

    facts_gather(g, &now);
    situation_facts(&now, facts);
    return decision_take(facts->set);
}

/* With an order of this server under way, as far as it is waited for. */
static const struct decision_row *ask_during(const struct group *g, int node)
{
    struct situation_facts facts;
    struct situation now;

    facts_gather(g, &now);
    now.busy = node != GROUP_NOBODY;
    now.ordered = node;
    now.unsure = g->phase == GROUP_SETTLING;
    situation_facts(&now, &facts);
    return decision_take(facts.set);
}

const struct decision_row *group_decision(const struct group *group)
{
    const struct group_plan *plan =
        &group->plan
             [group->plan[0].kind == GROUP_PLAN_NONE && group->plan[1].kind != GROUP_PLAN_NONE];

    if (plan->kind == GROUP_PLAN_NONE || plan->step == plan->n_steps) {
        return ask_during(group, GROUP_NOBODY);
    }
    return plan->steps[plan->step].row != NULL ? plan->steps[plan->step].row
                                               : ask_during(group, plan->steps[plan->step].node);
}

/* Nothing there has answered for a while: neither a heartbeat nor a look. */
static bool is_gone(const struct group *g, int node)
{
    const struct group_node *n = &g->node[node];

    return facts_silent(g, node) || (n->serving == GROUP_UNSURE && n->serving_run > 0 &&
                                     g->now_ms - n->serving_since_ms >= GROUP_SILENT_MS &&
                                     g->now_ms - n->heard_ms >= GROUP_SILENT_MS);
}

bool decide_waits_for(const struct group *g, const struct group_plan *plan)
{
    const struct group_step_state *step = &plan->steps[plan->step];

    return g->peers != NULL || g->shadow || step->kind != GROUP_STEP_START ||
           !is_gone(g, step->node) || ask_during(g, step->node)->order == DECISION_WAIT;
}

/* ---- A move ---- */

/* Would the table take the service to `node`, if that was wanted? */
enum baton_err decide_may_move(
    const struct group *g, int node, bool by_operator, struct baton_error *error)
{
    struct situation_facts facts;
    const struct decision_row *row;
    struct situation now;
    int blind;

    facts_gather(g, &now);
    now.leaves = true;
    now.asks = false;
    now.target = node;
    now.stuck = by_operator ? GROUP_NOBODY : now.stuck;
    now.server[node].lacks = now.server[node].lacks && !by_operator;
    now.server[node].rests = now.server[node].rests && !by_operator;
    if (now.holder != GROUP_NOBODY) {
        now.server[now.holder].wavers = false;
    }
    situation_facts(&now, &facts);
    row = decision_take(facts.set);
    blind = facts.server[row->server];
    if (row->order == DECISION_STOP || row->order == DECISION_FENCE ||
        ((row->order == DECISION_START || row->order == DECISION_ADOPT) && blind == node)) {
        return BATON_OK;
    }
    if (row->order == DECISION_TELL) {
        return baton_fail(
            error, BATON_REFUSED, "%s is not confirmed out: %s", g->node[blind].name,
            node_unseen_why(g, blind));
    }
    if (!now.server[node].seen) {
        return baton_fail(
            error, BATON_REFUSED, "%s can't be reached: %s", g->node[node].name,
            node_unseen_why(g, node));
    }
    return baton_fail(error, BATON_REFUSED, "%s", row->why);
}

/* What the table says if the policy wants to repair the holder. A holder that misses a part counts
 * as serving for a while, but not here: the repair would start that part. */
const struct decision_row *decide_repair(const struct group *g)
{
    struct situation_facts facts;
    struct situation now;

    facts_gather(g, &now);
    now.repair = true;
    if (now.holder != GROUP_NOBODY && g->node[now.holder].whole == GROUP_NO) {
        now.server[now.holder].serves = false;
    }
    situation_facts(&now, &facts);
    return decision_take(facts.set);
}

/* It ends before its grant, or its start has failed and is not undone. */
static void end_move(
    struct group *g, struct group_effects *fx, struct group_plan *plan,
    const struct decision_row *row, int node)
{
    int from = plan->from;
    bool stuck = from != GROUP_NOBODY && from == facts_stuck(g);
    bool planned = plan_is_planned(plan->kind);
    char why[GROUP_TEXT_MAX];

    if (plan->granted) {
        plan_failed(g, fx, plan);
        return;
    }
    node = row->order == DECISION_TELL && row->server != DECISION_OTHER_ONE ? node
           : stuck                                                          ? from
                                                                            : GROUP_NOBODY;
    if (node != GROUP_NOBODY) {
        FORMAT_TEXT(
            why, "%s is not confirmed out: %s", g->node[node].name, node_unseen_why(g, node));
    } else {
        FORMAT_TEXT(why, "%s", row->why);
    }
    plan_cancelled(g, fx, plan, why);
    if (node != GROUP_NOBODY && !planned && !g->shadow) {
        hold_until_out(g, fx, GROUP_HOLD_UNCONFIRMED, node, "%s", why);
    }
}

/* The next order of a move that has just begun, or whose last order has ended. */
void decide_move(struct group *g, struct group_effects *fx, struct group_plan *plan)
{
    struct situation_facts facts;
    const struct decision_row *row = order_ask(g, &facts);
    int node = facts.server[row->server];
    bool room = move_steps_have_room(g, plan), first = plan->n_steps == 0;

    plan->row = row;
    if (room && row->order == DECISION_STOP && plan->granted && node == plan->target) {
        move_steps_undo(g, plan);
    } else if (room && row->order == DECISION_STOP) {
        if (first && plan_is_planned(plan->kind)) {
            move_steps_add(g, plan, GROUP_STEP_ASK, plan->target, 0);
        }
        if (first && !peer_is_self(g, plan->target) &&
            (plan_is_planned(plan->kind) || (facts.set & DECISION_SERVES) != 0)) {
            move_steps_add(g, plan, GROUP_STEP_PREPARE, plan->target, 0);
        }
        move_steps_stop(g, plan, node);
    } else if (room && row->order == DECISION_FENCE) {
        move_steps_fence(g, plan, node);
    } else if (
        room && (row->order == DECISION_START || row->order == DECISION_ADOPT) &&
        node == plan->target && !plan->granted) {
        if (g->shadow) {
            shadow_end(g, fx, plan, "nothing had to be stopped; the grant is left out");
            return;
        }
        move_steps_grant(g, plan, row->order == DECISION_START);
    } else {
        end_move(g, fx, plan, row, node);
    }
}

/* ---- Nothing is under way ---- */

/* Who may run the service unseen, so that a person has to look; or GROUP_NOBODY. */
static int who_to_report(
    const struct group *g, const struct decision_row *row, const struct situation_facts *facts)
{
    if (row->order == DECISION_TELL && (row->needs & DECISION_ASK) == 0) {
        return facts->server[row->server];
    }
    /* At the start none can be reached, and there is no holder of whom to tell. */
    return row->order == DECISION_WAIT && g->phase == GROUP_SETTLING && !g->paused
               ? facts->server[DECISION_HIDDEN_ONE]
               : GROUP_NOBODY;
}

/* A hold that waits for one server ends when the table does not wait for it any more; but one that
 * could not be stopped is not asked again and again. */
static void review_hold(
    struct group *g, struct group_effects *fx, const struct decision_row *row, bool tells)
{
    int node = g->hold_node;
    bool out = node != GROUP_NOBODY && g->node[node].confirmed_out;
    bool well = node != GROUP_NOBODY && node == g->holder && g->node[node].fit == GROUP_YES;

    if ((g->hold != GROUP_HOLD_UNCONFIRMED && g->hold != GROUP_HOLD_TWO_SERVE) || (tells && !out) ||
        (!out && !well && node != GROUP_NOBODY && node == facts_stuck(g) &&
         g->node[node].serving != GROUP_NO)) {
        return;
    }
    hold_end(
        g, fx,
        out                    ? "it is confirmed out"
        : well                 ? "the holder is fit again"
        : node == g->stuck     ? "it answers, and may be asked to stop again"
        : node != GROUP_NOBODY ? "it can be seen again"
                               : row->why);
}

/* The question stays open while the service is only tried again where it was. */
static void review_ask(
    struct group *g, struct group_effects *fx, const struct decision_row *row, int next)
{
    if ((row->needs & DECISION_ASK) != 0) {
        if (g->phase == GROUP_SETTLING && g->peers == NULL) {
            settle_release(g, fx, next);
        }
        hold_until_yes(g, fx, next);
    } else if (g->hold == GROUP_HOLD_ASK && (row->order != DECISION_START || !facts_asks(g))) {
        hold_end(g, fx, row->why);
    }
}

/* A person is told, but not of what may be over in a moment. */
static void order_tell(
    struct group *g, struct group_effects *fx, const struct decision_row *row, int node)
{
    const struct group_node *n = &g->node[node];

    if (g->shadow || g->peers != NULL) {
        return;
    }
    if (row->server == DECISION_OTHER_ONE) {
        hold_begin(
            g, fx, GROUP_HOLD_TWO_SERVE, GROUP_NOBODY,
            "several servers run the service and no record says which may: stop it by hand on all "
            "but one, which then becomes the holder");
    } else if (g->now_ms >= node_unseen_ms(g, node) + GROUP_SILENT_MS) {
        hold_until_out(
            g, fx, GROUP_HOLD_UNCONFIRMED, node, "%s is not confirmed out: %s", n->name,
            node_unseen_why(g, node));
    }
}

static void stop_other(
    struct group *g, struct group_effects *fx, const struct decision_row *row, int node)
{
    struct group_node *n = &g->node[node];
    bool first = !n->rogue_reported && (g->peers == NULL || !g->peers->evict_owed);
    bool known = g->holder != GROUP_NOBODY;

    /* In a pause the service may have been moved by hand. A status of the holder from before the
     * other instance appeared is no evidence that two nodes serve. */
    if (g->paused && g->peers == NULL && known &&
        g->node[g->holder].serving_seen_ms < n->serving_since_ms) {
        effects_look(fx, g->holder);
        return;
    }
    if (first) {
        effects_notice(
            fx, GROUP_NOTICE_ROGUE, node, "%s %s the baton%s%s%s: %s", n->name,
            n->serving == GROUP_YES ? "serves without" : "may serve unseen without",
            known ? " (" : "", known ? g->node[g->holder].name : ", which another server may have",
            known ? " has it)" : "",
            row->order == DECISION_FENCE ? "it is fenced" : "it is stopped");
    }
    n->rogue_reported = true;
    /* One that was stopped and serves again does not wait for the pause between tries. */
    if (first || g->now_ms >= n->retry_after_ms) {
        if (g->peers != NULL) {
            plan_abandon(g, fx, &g->plan[0], row->why);
        }
        n->retry_after_ms = g->now_ms + GROUP_RESTORE_MS;
        plan_begin(g, fx, GROUP_PLAN_EVICT, node, 0, row, row->why, NULL);
    }
}

static void order_start(
    struct group *g, struct group_effects *fx, int node, const struct decision_row *row)
{
    if (g->peers != NULL && node == g->peers->self && node != g->holder) {
        peer_start(g, fx, row);
    } else if (g->phase == GROUP_SETTLING) {
        settle_release(g, fx, node);
        if (plan_begin(g, fx, GROUP_PLAN_START, node, 0, row, row->why, NULL) != BATON_OK) {
            g->phase = GROUP_SETTLING;
        }
    } else {
        plan_begin(
            g, fx, node == g->holder ? GROUP_PLAN_RESTORE : GROUP_PLAN_FAILOVER, node, 0, row,
            row->why, NULL);
    }
}

/* In a pause, or without a journal, nothing is moved; but what a move had stopped is given back,
 * and nobody serves beside the holder. */
static bool is_left_alone(
    const struct group *g, const struct decision_row *row, const struct situation_facts *facts)
{
    int node = facts->server[row->server];

    if (row->order == DECISION_START && node == facts->server[DECISION_HOLDER]) {
        return false;
    }
    return (g->paused || g->hold == GROUP_HOLD_JOURNAL) && row->order != DECISION_WAIT &&
           row->order != DECISION_ADOPT && (row->order != DECISION_STOP || node == g->holder);
}

static void moved_by_hand(struct group *g, struct group_effects *fx, int node)
{
    if (node != GROUP_NOBODY && !g->node[node].rogue_reported) {
        g->node[node].rogue_reported = true;
        effects_notice(
            fx, GROUP_NOTICE_ROGUE, node, "%s serves without the baton; the group is paused, so %s",
            g->node[node].name,
            g->peers != NULL && g->peers->holder != GROUP_NOBODY
                ? "only its guardian stops it. To move it by hand, confirm the holder out first"
                : "it is left alone until another node serves too");
    }
}

/* True: there may be more to do at once. */
static bool carry_out(
    struct group *g, struct group_effects *fx, const struct decision_row *row,
    const struct situation_facts *facts)
{
    int node = facts->server[row->server];

    if (is_left_alone(g, row, facts)) {
        return false;
    }
    switch (row->order) {
    case DECISION_ADOPT:
        if (g->peers != NULL) {
            if (node == g->peers->self) { /* else its own Baton does that */
                peer_take_up(g, fx, row->why);
            }
            break;
        }
        settle_adopt(g, fx, node, row->why);
        return true;
    case DECISION_START:
        order_start(g, fx, node, row);
        break;
    case DECISION_STOP:
    case DECISION_FENCE:
        if (node == g->holder) {
            plan_begin(
                g, fx, GROUP_PLAN_FAILOVER, facts->server[DECISION_NEXT], 0, row, row->why, NULL);
        } else if (!g->shadow) {
            stop_other(g, fx, row, node);
        }
        break;
    case DECISION_WAIT:
        if (g->paused) {
            moved_by_hand(g, fx, facts->server[DECISION_OTHER_ONE]);
        }
        break;
    case DECISION_TELL:
    case DECISION_REPAIR: /* only when the policy wants one: decide_repair */
        break;
    }
    return false;
}

/* At the start: whoever had the baton still has it, unless it was stopped since. */
static bool has_recorded_holder(
    const struct group *g, const struct decision_row *row, const struct situation_facts *facts)
{
    if (g->phase != GROUP_SETTLING || g->peers != NULL || g->recorded.holder == GROUP_NOBODY) {
        return false;
    }
    return (facts->set & DECISION_OUT) == 0 || (g->paused && row->order == DECISION_WAIT) ||
           (g->recorded.open.kind != GROUP_PLAN_NONE && g->recorded.open.granted &&
            row->order == DECISION_START && facts->server[DECISION_NEXT] == g->recorded.holder);
}

void decide(struct group *g, struct group_effects *fx)
{
    bool goes_on = true;

    while (goes_on && may_decide(g) &&
           (g->phase == GROUP_RUNNING || g->peers != NULL || settle_is_over(g, fx))) {
        struct situation_facts facts;
        const struct decision_row *row;
        int blind;

        out_review_pause(g);
        row = order_ask(g, &facts);
        blind = who_to_report(g, row, &facts);
        if (has_recorded_holder(g, row, &facts)) {
            settle_go_on(g, fx, (facts.set & (DECISION_OTHER | DECISION_HIDDEN)) == 0);
        } else {
            if (row->order != DECISION_FENCE || facts.server[row->server] != g->hold_node) {
                review_hold(g, fx, row, blind != GROUP_NOBODY);
            }
            review_ask(g, fx, row, facts.server[DECISION_NEXT]);
            if (blind != GROUP_NOBODY) {
                order_tell(g, fx, row, blind);
            }
            goes_on = carry_out(g, fx, row, &facts);
        }
    }
}

/* What is decided may change then, although nothing happens. */
int64_t decide_wake_ms(const struct group *g)
{
    int64_t at = GROUP_NEVER_MS;
    int i;

    if (!may_decide(g)) {
        return at;
    }
    at = sooner_ms(g, at, g->stuck_until_ms);
    at = sooner_ms(g, at, g->fence_ms);
    for (i = 0; i < g->n_nodes; i++) {
        const struct group_node *n = &g->node[i];

        at = sooner_ms(g, at, n->retry_after_ms);
        at = sooner_ms(g, at, n->part_ms > 0 ? n->part_ms + GROUP_LEAVE_MS : 0);
        at = sooner_ms(
            g, at, n->serving == GROUP_UNSURE ? node_unseen_ms(g, i) + GROUP_SILENT_MS : 0);
        at = sooner_ms(
            g, at,
            i == g->holder && n->serving == GROUP_NO ? n->serving_since_ms + GROUP_LEAVE_MS : 0);
    }
    return at;
}

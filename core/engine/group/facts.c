/* What is known of a group at this moment, as the table of decisions wants it (situation.h). */
#include "internal.h"

#include <string.h>

/* Who was granted the baton last. */
int facts_holder(const struct group *g)
{
    return g->phase == GROUP_SETTLING && g->peers == NULL ? g->recorded.holder : g->holder;
}

/* Does anything there answer? As an answer to a ping says nothing of what runs there, it counts
 * only where the server was looked at since. */
static bool answers(const struct group *g, int node)
{
    int i;

    for (i = 0; i < g->rules.n_probes; i++) {
        const struct group_health *health = &g->node[node].health[i];

        if ((g->rules.probe[i].answers || g->rules.probe[i].heartbeat) &&
            health->status == GROUP_OK && health->last == GROUP_OK &&
            g->now_ms - health->seen_ms < GROUP_SILENT_MS &&
            health->since_ms < g->node[node].serving_seen_ms - g->rules.look_deadline_ms) {
            return true;
        }
    }
    return false;
}

/* Something is missing there without which the policy says that no start makes sense. */
static bool lacks(const struct group *g, int node)
{
    int i;

    for (i = 0; i < g->rules.n_probes; i++) {
        const struct group_health *health = &g->node[node].health[i];

        if (g->rules.probe[i].needed && !health->resting && health->status != GROUP_OK) {
            return true;
        }
    }
    return false;
}

/* Are clients answered there, as its own probes say? UNSURE: none has said anything. */
enum group_answer facts_own(const struct group *g, int node)
{
    enum group_answer answer = GROUP_UNSURE;
    int i;

    for (i = 0; i < g->rules.n_probes; i++) {
        const struct group_health *health = &g->node[node].health[i];

        if (g->rules.probe[i].own && !health->resting) {
            if (health->status == GROUP_FAIL) {
                return GROUP_NO;
            }
            answer = health->status == GROUP_OK ? GROUP_YES : answer;
        }
    }
    return answer;
}

/* The service died there, and all that the policy knows against it was tried in vain. */
static bool gave_up(const struct group *g, int node)
{
    const struct group_node *n = &g->node[node];
    int i;

    for (i = 0; i < g->rules.n_remedies; i++) {
        if (n->remedy_tries[i] < g->rules.remedy[i].attempts_max ||
            g->now_ms - n->remedy_first_ms[i] >= g->rules.remedy[i].within_ms) {
            return false;
        }
    }
    return g->rules.n_remedies > 0 && node == g->holder && n->serving == GROUP_NO;
}

/* Its heartbeats are missed, and it has answered nothing else since. */
bool facts_silent(const struct group *g, int node)
{
    int i;

    for (i = 0; i < g->rules.n_probes; i++) {
        if (g->rules.probe[i].heartbeat && !group_probe_rests(g, node, i) &&
            g->node[node].health[i].status == GROUP_FAIL &&
            g->node[node].health[i].since_ms >= g->node[node].heard_ms) {
            return true;
        }
    }
    return false;
}

/* Clients are answered there, though nobody can look at what runs. */
static bool serves_unseen(const struct group *g, int node)
{
    const struct group_node *n = &g->node[node];
    enum group_answer own = facts_own(g, node);

    return n->serving == GROUP_UNSURE && node == facts_holder(g) && !n->confirmed_out &&
           n->start_fails == 0 && answers(g, node) &&
           (own == GROUP_YES || (own == GROUP_UNSURE && n->fit == GROUP_YES));
}

bool facts_seen(const struct group *g, int node)
{
    return !g->node[node].stranger &&
           ((g->node[node].serving != GROUP_UNSURE && !facts_silent(g, node)) ||
            serves_unseen(g, node));
}

bool group_node_answers(const struct group *group, int node)
{
    return facts_seen(group, node) || answers(group, node);
}

enum group_answer group_serves(const struct group *group)
{
    enum group_answer all = GROUP_NO;

    for (int i = 0; i < group->n_nodes; i++) {
        const struct group_node *n = &group->node[i];
        bool unseen = n->serving == GROUP_UNSURE && !n->confirmed_out &&
                      (i == group->holder || group->holder == GROUP_NOBODY);
        enum group_answer own = n->serving == GROUP_YES && n->state == FSM_ACTIVE ? GROUP_YES
                                : n->serving == GROUP_YES || unseen ? facts_own(group, i)
                                                                    : GROUP_NO;

        if (own == GROUP_YES && unseen &&
            (n->state == FSM_FAILING_OVER || n->state == FSM_FAILING_BACK)) {
            own = GROUP_UNSURE; /* it has not started yet, and a probe of its disk passes anyway */
        }
        if (own != GROUP_NO && n->serving == GROUP_YES && n->whole == GROUP_NO) {
            own = GROUP_UNSURE; /* the missing part may be the address of the clients */
        } else if (own == GROUP_YES || (own == GROUP_UNSURE && !unseen)) {
            return GROUP_YES;
        }
        all = own == GROUP_UNSURE ? GROUP_UNSURE : all;
    }
    return all;
}

/* A holder that stops answering is left to its policy for a while: it restarts in place or moves,
 * as it was told to. What was stopped by a move that came to nothing is started again at once. */
static bool wavers(const struct group *g, int node)
{
    const struct group_node *n = &g->node[node];

    if (node != g->holder || g->plan[0].kind != GROUP_PLAN_NONE || n->restore_owed) {
        return false;
    }
    if (!facts_seen(g, node)) {
        return !n->dropped;
    }
    return n->serving == GROUP_NO &&
           (n->serving_run < g->rules.look_fall || node_about_to_fail(g, node) ||
            (n->verdict == GROUP_NO && g->now_ms - n->serving_since_ms < GROUP_LEAVE_MS));
}

static bool somebody_serves(const struct group *g)
{
    int i;

    for (i = 0; i < g->n_nodes; i++) {
        if (g->node[i].serving == GROUP_YES) {
            return true;
        }
    }
    return false;
}

static bool is_out(const struct group *g, int holder, int node)
{
    const struct group_node *n = &g->node[node];

    if (n->serving == GROUP_YES || n->confirmed_out) {
        return n->serving != GROUP_YES;
    }
    if (n->serving == GROUP_NO) {
        return node != holder || (g->phase == GROUP_SETTLING && g->now_ms >= n->start_until_ms);
    }
    /* A shadow goes by who serves. */
    return g->phase == GROUP_SETTLING &&
           ((g->shadow && somebody_serves(g)) || out_by_record(g, node));
}

/* A part of the service is enough to be seen serving. Where a start has failed it may be all there
 * is, as long as clients get no answer. One that dies is the policy's business for a while. */
static bool has_all(const struct group *g, int node)
{
    const struct group_node *n = &g->node[node];

    return n->serving == GROUP_YES && !n->incomplete &&
           (n->part_ms == 0 || g->now_ms - n->part_ms < GROUP_LEAVE_MS) &&
           (n->start_fails == 0 || facts_own(g, node) != GROUP_NO);
}

static void describe_server(const struct group *g, int holder, int node, struct situation_server *s)
{
    const struct group_node *n = &g->node[node];
    bool ordered =
        g->plan[0].by_operator && g->plan[0].target == node && plan_is_handover(g->plan[0].kind);

    s->seen = facts_seen(g, node);
    s->confirmed_out = is_out(g, holder, node);
    s->serves = has_all(g, node) || serves_unseen(g, node);
    s->wavers = wavers(g, node);
    s->badly =
        node == g->holder ? n->verdict == GROUP_NO && n->serving != GROUP_NO : n->fit != GROUP_YES;
    s->silent = !s->seen && !n->stranger; /* a fence might hit the new machine, and spare the old */
    s->rests = !ordered && n->start_fails > 0 && g->now_ms < n->start_rest_ms;
    s->maintenance = n->maintenance[0] != '\0' && node != g->holder;
    s->lacks = !ordered && lacks(g, node);
    s->fails = n->start_fails + gave_up(g, node) + (n->forgetful && node != holder);
}

/* Who was asked to stop, and did not, and is not asked again yet. */
int facts_stuck(const struct group *g)
{
    return g->now_ms < g->stuck_until_ms ? g->stuck : GROUP_NOBODY;
}

/* With failover="ask" only a move that was admitted goes on by itself, also after a restart. The
 * first start of all is no failover. */
bool facts_asks(const struct group *g)
{
    return g->rules.ask && !g->shadow && g->epoch > 0 && !plan_is_handover(g->plan[0].kind) &&
           g->recorded.open.kind == GROUP_PLAN_NONE;
}

/* The policy wanted a failover, which waits for a person; and its reason still stands. */
static bool waits_for_yes(const struct group *g)
{
    return g->hold == GROUP_HOLD_ASK && facts_asks(g) && g->hold_node != g->home &&
           g->holder != GROUP_NOBODY && g->node[g->hold_node].fit == GROUP_YES &&
           (g->node[g->holder].fit == GROUP_NO || g->alerts.wants == GROUP_PLAN_FAILOVER);
}

void facts_gather(const struct group *g, struct situation *now)
{
    const struct group_plan *plan = &g->plan[0];
    bool moves = plan_is_handover(plan->kind) && !plan->granted;
    int i;

    memset(now, 0, sizeof *now);
    now->n_servers = g->n_nodes;
    now->holder = facts_holder(g);
    for (i = 0; i < g->n_nodes; i++) {
        describe_server(g, now->holder, i, &now->server[i]);
    }
    now->recorded = now->holder != GROUP_NOBODY && g->peers == NULL && !g->node[now->holder].met;
    now->ordered = GROUP_NOBODY;
    now->target = moves              ? plan->target
                  : waits_for_yes(g) ? g->hold_node
                  : g->paused        ? now->holder
                  : g->phase == GROUP_SETTLING && g->recorded.open.kind != GROUP_PLAN_NONE
                      ? g->recorded.open.target
                      : GROUP_NOBODY;
    now->leaves = moves || waits_for_yes(g);
    now->asks = facts_asks(g);
    now->home = g->home;
    now->stuck = facts_stuck(g);
    now->worked = g->moved_to;
    now->may_fence = g->peers == NULL && g->rules.fence_unconfirmed && g->now_ms >= g->fence_ms;
    /* What was stopped for a move is given back in a pause, too: that is the end of the move. */
    now->paused = (g->paused || g->hold == GROUP_HOLD_JOURNAL) && plan->kind == GROUP_PLAN_NONE &&
                  (now->holder == GROUP_NOBODY || !g->node[now->holder].restore_owed);
    if (g->peers != NULL) {
        peer_gather(g, now);
    }
}

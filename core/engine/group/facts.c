/* What is known of a group at this moment, as the table of decisions wants it (situation.h). */
#include "internal.h"

#include <string.h>

/* Does anything there answer? As an answer to a ping says nothing of what runs there, it counts
 * only where the server was looked at since. */
static bool answers(const struct group *g, int node)
{
    for (int i = 0; i < g->rules.n_probes; i++) {
        const struct group_health *health = &g->node[node].health[i];

        if ((g->rules.probe[i].answers || g->rules.probe[i].heartbeat) &&
            health->status == GROUP_OK && health->last == GROUP_OK &&
            g->now_ms - health->seen_ms < GROUP_SILENT_MS &&
            health->since_ms < g->node[node].running_seen_ms - g->rules.status_deadline_ms) {
            return true;
        }
    }
    return false;
}

/* Something is missing there without which the policy says that no start makes sense. */
bool facts_lacks(const struct group *g, int node)
{
    for (int i = 0; i < g->rules.n_probes; i++) {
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

    for (int i = 0; i < g->rules.n_probes; i++) {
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

/* The service has died on the active node, and its restarts are used up or its start is overdue. */
static bool gave_up(const struct group *g, int node)
{
    const struct group_node *n = &g->node[node];

    if (node != g->owner || n->whole) {
        return false;
    }
    for (int i = 0; i < g->rules.n_remediations && n->failing_ms != 0; i++) {
        if (!g->rules.remediation[i].on_any &&
            n->remediation_tries[i] >= g->rules.remediation[i].attempts_max &&
            g->now_ms - n->remediation_first_ms[i] < g->rules.remediation[i].within_ms) {
            return true;
        }
    }
    return belief_find(g, node, GROUP_RESOURCE_STARTING) >= 0 && n->start_fails == 0;
}

/* Its heartbeats are missed, and it has answered nothing else since. */
bool facts_silent(const struct group *g, int node)
{
    for (int i = 0; i < g->rules.n_probes; i++) {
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

    return n->running == GROUP_UNSURE && node == g->owner && !group_is_clear(n) && n->whole &&
           answers(g, node) &&
           (own == GROUP_YES || (own == GROUP_UNSURE && n->healthy == GROUP_YES));
}

bool facts_seen(const struct group *g, int node)
{
    return !g->node[node].stranger &&
           ((g->node[node].running != GROUP_UNSURE && !facts_silent(g, node)) ||
            serves_unseen(g, node));
}

bool group_node_answers(const struct group *group, int node)
{
    return facts_seen(group, node) || answers(group, node);
}

/* An active node that stops working is left to the policy for a while, which restarts or moves the
 * service. A failed start, a crash loop and what Baton has stopped count at once. */
static bool wavers(const struct group *g, int node)
{
    const struct group_node *n = &g->node[node];

    if (node != g->owner || group_is_clear(n) || n->listener[0] != '\0' ||
        !operation_gives_way(g)) {
        return false;
    }
    if (!facts_seen(g, node)) {
        return !n->abandoned;
    }
    for (int i = 0; i < g->rules.n_resources; i++) {
        if (belief_is_crash_loop(g, node, i)) {
            return false;
        }
    }
    return n->failing_ms != 0 && g->now_ms - n->failing_ms < GROUP_LEAVE_MS &&
           (n->status_run <= g->rules.status_fall || n->verdict != GROUP_YES ||
            node_about_to_fail(g, node));
}

/* Until when a resource that is starting outside an operation is waited for; 0: none is. */
static int64_t starting_until_ms(const struct group *g, int node)
{
    const struct group_node *n = &g->node[node];
    int i = n->whole || node != g->owner ? -1 : belief_find(g, node, GROUP_RESOURCE_STARTING);

    if (i < 0 || n->start_fails > 0 || belief_find(g, node, GROUP_RESOURCE_FAILED) >= 0) {
        return 0;
    }
    return n->resource[i].since_ms + step_start_timeout_ms(g, node, i);
}

/* Each attempt to stop a node that serves costs an outage, so those become rare. */
static int64_t next_stop_ms(const struct group *g, int node)
{
    const struct group_node *n = &g->node[node];

    if (n->stop_fails == 0) {
        return 0;
    }
    if (node != g->owner || !node_is_well(g, node)) {
        return n->stop_failed_ms + GROUP_STOP_RETRY_MS;
    }
    return n->stop_failed_ms + blocked_backoff_ms(
                                   GROUP_STOP_AGAIN_MS, 4, n->stop_fails,
                                   facts_lacks(g, node) ? GROUP_AGAIN_MAX_MS : GROUP_DAY_MS);
}

/* A stop has failed, and the next one is not due yet. */
bool facts_stuck(const struct group *g, int node)
{
    return g->now_ms < next_stop_ms(g, node) ||
           (g->node[node].stop_fails > 0 && operation_is(g, DECISION_FENCE) &&
            operation_is_on(g, node));
}

int facts_rival(const struct group *g, int node)
{
    for (int i = 0; i < g->n_nodes; i++) {
        if (i != node && g->node[i].managed && !group_is_clear(&g->node[i])) {
            return i;
        }
    }
    return GROUP_NOBODY;
}

/* Would a start on the node need a stop, too soon after a requirement has failed on all nodes? */
static bool awaits_recovery(const struct group *g, int node)
{
    return g->now_ms < g->recovery_ms && g->owner != GROUP_NOBODY &&
           !group_is_clear(&g->node[g->owner]) &&
           (node != g->owner || belief_find(g, node, GROUP_RESOURCE_FAILED) >= 0);
}

/* A foreign listener can't be stopped and never causes a fence. To the table its node is one that
 * can't be seen, but is not silent. So is a stranger: a fence might hit the wrong machine. */
static void describe_server(
    const struct group *g, const struct group_intent *intent, int node, struct situation_server *s)
{
    const struct group_node *n = &g->node[node];
    bool ordered = intent->by_operator && intent->target == node, owns = node == g->owner;
    bool seen = facts_seen(g, node);

    s->seen = seen && (n->listener[0] == '\0' || (!owns && n->running == GROUP_YES));
    s->silent = !seen && !n->stranger;
    s->clear = group_is_clear(n);
    s->stopped = n->running == GROUP_NO;
    s->serves = node_is_up(g, node) || serves_unseen(g, node);
    s->wavers = intent->kind == GROUP_MOVE_NONE && wavers(g, node);
    s->badly = owns ? n->verdict == GROUP_NO && n->running != GROUP_NO : n->healthy != GROUP_YES;
    s->rests = !ordered && n->start_fails > 0 && g->now_ms < n->start_rest_ms;
    s->stop_rests = facts_stuck(g, node);
    s->newcomer = n->managed && n->running == GROUP_YES && !n->instance_reported;
    s->maintenance = n->maintenance[0] != '\0' && !owns;
    s->lacks = n->shutting_down || (!ordered && (facts_lacks(g, node) || awaits_recovery(g, node)));
    s->starting =
        g->now_ms < starting_until_ms(g, node) && !s->lacks && (!intent->by_operator || ordered);
    s->fails = n->start_fails + gave_up(g, node) + (n->forgetful && !owns);
    s->drilled = intent->fences && owns && node != intent->target;
    s->upkeep = g->repair.why != NULL && g->repair.node == node &&
                g->rules.remediation[g->repair.remediation].on_any;
}

/* With failover="ask" a person decides on each move. The first start of all is no failover. */
bool facts_asks(const struct group *g)
{
    return g->rules.ask && !g->shadow && g->epoch > 0;
}

/* A pause begins when the move that was under way has ended. */
bool facts_paused(const struct group *g)
{
    return g->paused && g->now_ms >= g->pause_at_ms;
}

/* The target of a failover that waits for a person: for a yes, or for a word on a node that does
 * not answer. GROUP_NOBODY if there is none, or its reason is over. */
static int find_waiting_target(const struct group *g)
{
    int rival = facts_rival(g, g->owner);

    if (g->owner == GROUP_NOBODY || !g->node[g->owner].managed ||
        (g->node[g->owner].healthy != GROUP_NO && g->alerts.wants != GROUP_MOVE_FAILOVER)) {
        return GROUP_NOBODY;
    }
    if (g->blocked == GROUP_BLOCKED_ASK && facts_asks(g) && g->blocked_node != g->home &&
        g->node[g->blocked_node].healthy == GROUP_YES) {
        return g->blocked_node;
    }
    return rival != GROUP_NOBODY && !facts_seen(g, rival) && !g->shadow
               ? admission_best_target(g, g->owner)
               : GROUP_NOBODY;
}

void facts_gather(const struct group *g, const struct group_intent *intent, struct situation *now)
{
    bool wanted = intent->kind != GROUP_MOVE_NONE;

    memset(now, 0, sizeof *now);
    now->n_servers = g->n_nodes;
    now->owner = g->owner;
    now->ordered = now->stuck = GROUP_NOBODY;
    for (int i = 0; i < g->n_nodes; i++) {
        describe_server(g, intent, i, &now->server[i]);
        if (now->server[i].stop_rests && (now->stuck == GROUP_NOBODY || now->stuck == g->owner)) {
            now->stuck = i;
        }
    }
    now->target = wanted ? intent->target : find_waiting_target(g);
    now->leaves = now->target != GROUP_NOBODY && !now->server[now->target].lacks;
    now->asks = !wanted && facts_asks(g);
    now->home = g->home;
    now->worked = g->moved_to;
    now->repair = g->repair.why != NULL && g->repair.node == g->owner;
    now->may_fence = g->rules.n_fences > 0 && g->now_ms >= g->fence_ms &&
                     (g->now_ms >= g->recovery_ms || intent->by_operator);
    now->paused = facts_paused(g) || g->blocked == GROUP_BLOCKED_JOURNAL;
    now->unsure = g->phase == GROUP_SETTLING || g->blocked == GROUP_BLOCKED_FROZEN ||
                  g->blocked == GROUP_BLOCKED_EPOCH;
    g->ownership->describe(g, intent, now);
    if (g->shadow) {
        shadow_describe(g, now);
    }
}

/* A fact may change then, although nothing happens. */
int64_t facts_wake_ms(const struct group *g)
{
    int64_t at = sooner_ms(g, GROUP_NEVER_MS, g->fence_ms);

    at = sooner_ms(g, at, g->recovery_ms);
    at = sooner_ms(g, at, g->pause_at_ms);
    for (int i = 0; i < g->n_nodes; i++) {
        const struct group_node *n = &g->node[i];

        at = sooner_ms(g, at, next_stop_ms(g, i));
        at = sooner_ms(g, at, starting_until_ms(g, i));
        at = sooner_ms(g, at, n->start_rest_ms);
        at = sooner_ms(g, at, n->failing_ms != 0 ? n->failing_ms + GROUP_LEAVE_MS : 0);
        at = sooner_ms(
            g, at, n->running == GROUP_UNSURE ? node_unseen_ms(g, i) + GROUP_SILENT_MS : 0);
    }
    return at;
}

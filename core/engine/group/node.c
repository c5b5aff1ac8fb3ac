/* One node: its transitions, what is seen of it, what is thought of it. */
#include "internal.h"

#include <string.h>

#define RECOVERY_MS 120000 /* after a requirement has failed on all nodes */

/* What C itself knows. Facts that depend on the occasion (IDLE, OWNER_GONE,
 * FORCED, …) are the caller's. */
unsigned node_facts(const struct group *g, int node)
{
    const struct group_node *n = &g->node[node];
    unsigned facts = 0;

    facts |= g->owner == node ? FSM_OWNS_GROUP : 0;
    facts |= group_is_clear(n) ? FSM_CLEAR : 0;
    facts |= node_is_up(g, node) ? FSM_VERIFIED : 0;
    if (g->owner != GROUP_NOBODY && g->owner != node) {
        facts |= n->priority < g->node[g->owner].priority ? FSM_PREFERRED : 0;
        facts |= g->node[g->owner].running != GROUP_UNSURE ? FSM_REACHABLE : 0;
    }
    return facts;
}

/* The only place where a node's state changes. Without such an edge the state stays. */
void node_transit(
    struct group *g, struct group_effects *fx, int node, enum fsm_event event, unsigned more_facts,
    const char *why)
{
    struct group_node *n = &g->node[node];
    enum fsm_state from = n->state;
    const struct fsm_row *row = NULL;
    struct group_record *record;

    if (fsm_step(from, event, node_facts(g, node) | more_facts, &row, NULL) != BATON_OK) {
        return;
    }
    n->state = row->to;
    n->state_since_ms = g->now_ms;
    SET_TEXT(n->state_why, why);
    record = effects_record(g, fx, GROUP_REC_TRANSITION, why);
    record->node = node;
    record->from = (int)from;
    record->to = (int)row->to;
    record->row = row->id;
    SET_TEXT(record->name, fsm_event_name(event));
}

bool group_probe_rests(const struct group *group, int node, int probe)
{
    enum group_probe_on on = group->rules.probe[probe].on;

    return on != GROUP_ON_ALL && (group->owner == node) == (on == GROUP_ON_OTHERS);
}

static void begin_anew(struct group *g, int node, int probe)
{
    struct group_health *health = &g->node[node].health[probe];

    memset(health, 0, sizeof *health);
    health->since_ms = g->now_ms;
    health->resting = group_probe_rests(g, node, probe);
}

/* Probes that depend on the node's role begin anew. */
static void change_role(struct group *g, int node)
{
    if (node == GROUP_NOBODY || !g->node[node].managed) {
        return;
    }
    g->node[node].proven = g->node[node].abandoned = false;
    for (int i = 0; i < g->rules.n_probes; i++) {
        if (g->rules.probe[i].on != GROUP_ON_ALL) {
            begin_anew(g, node, i);
        }
    }
}

void node_change_roles(struct group *g, struct group_effects *fx, int from, const char *why)
{
    change_role(g, from);
    change_role(g, g->owner);
    g->move.granted =
        g->move.granted || (g->intent.kind != GROUP_MOVE_NONE && g->owner == g->intent.target);
    alert_moved(g);
    if (from != GROUP_NOBODY && g->node[from].managed) {
        node_transit(g, fx, from, group_is_clear(&g->node[from]) ? FSM_RELEASED : FSM_LOST, 0, why);
        node_judge(g, from);
    }
}

/* It is taken as the owner as it is. */
void node_adopted(struct group *g, struct group_effects *fx, int node, const char *why)
{
    struct group_node *n = &g->node[node];

    node_judge(g, node);
    if (n->state == FSM_STANDBY) {
        node_transit(g, fx, node, FSM_FORGOTTEN, FSM_IDLE, why);
    }
    node_transit(g, fx, node, FSM_ADOPTED, 0, why);
    effects_notice(
        fx, GROUP_NOTICE_ADOPTED, node, "%s owns the group with epoch %lld: %s", n->name,
        (long long)g->epoch, why);
}

static bool ask_anew(struct group *g, int node, int probe)
{
    const struct group_health *health = &g->node[node].health[probe];

    if (health->status != GROUP_FAIL && health->last != GROUP_FAIL) {
        return false;
    }
    begin_anew(g, node, probe);
    return true;
}

/* What has failed is asked anew: until it has failed often enough again it is not known. */
void node_forget_failures(struct group *g, int node)
{
    for (int i = 0; i < g->rules.n_probes; i++) {
        ask_anew(g, node, i);
    }
}

/* All that was seen of it is old: what can be asked is asked anew. */
void node_ask_anew(struct group *g, int node)
{
    for (int i = 0; i < g->rules.n_probes; i++) {
        if (!g->rules.probe[i].external) {
            begin_anew(g, node, i);
        }
    }
}

/* It is asked anew, and not judged until then. */
void node_forget(struct group *g, struct group_effects *fx, int node, const char *why)
{
    struct group_node *n = &g->node[node];

    node_ask_anew(g, node);
    n->verdict = GROUP_UNSURE;
    SET_TEXT(n->verdict_why, why);
    node_judge(g, node);
    effects_look(fx, node);
}

/* The start is over. Probes of what the owner serves have been made since the grant: those that
 * failed said no more than "not started yet", and so did a verdict that rests on them. `all`: it
 * was the owner before, and any probe may have failed for that. What had failed by `health_ms`,
 * when it was healthy all the same, is what a standby need not have; what fails since is news. */
void node_forget_starting(struct group *g, int node, bool all, int64_t health_ms)
{
    struct group_node *n = &g->node[node];
    bool any = false;

    for (int i = 0; i < g->rules.n_probes; i++) {
        const struct group_health *health = &n->health[i];
        bool tolerated = health->status == GROUP_FAIL && health->since_ms <= health_ms;

        if (all || tolerated || g->rules.probe[i].on == GROUP_ON_OWNER) {
            any |= ask_anew(g, node, i);
        }
    }
    if (any && n->verdict == GROUP_NO) {
        n->verdict = GROUP_UNSURE;
        SET_TEXT(n->verdict_why, "just started");
        node_judge(g, node);
    }
}

/* Who answers anything is there, though its heartbeats are missed. */
static void note_life(
    struct group_node *n, const struct group_probe_rules *rules, enum group_outcome seen)
{
    if (rules->heartbeat) {
        n->answered = n->answered && n->missed;
        n->missed = seen != GROUP_OK;
    } else if (rules->answers && seen == GROUP_OK) {
        n->answered = n->missed;
    }
}

/* A heartbeat that was never heard says nothing: a firewall may drop it. Nor does one that is
 * missed by a node that answers. */
static enum group_outcome outcome_of_health(
    const struct group_node *n, const struct group_probe_rules *rules, const struct group_health *h,
    enum group_outcome seen)
{
    bool is_missed = rules->heartbeat && seen == GROUP_FAIL;

    return is_missed && (h->status == GROUP_UNKNOWN || n->answered) ? GROUP_UNKNOWN : seen;
}

void group_heard(struct group *group, int node, int64_t at_ms)
{
    struct group_node *n = &group->node[node];

    if (at_ms > n->heard_ms && group->node[node].managed) {
        n->heard_ms = at_ms;
    }
}

/* Has the probe failed on the active node and on another one, and does it pass on none? */
static bool fails_everywhere(const struct group *g, int probe)
{
    int failed = 0;

    for (int i = 0; i < g->n_nodes; i++) {
        enum group_outcome status = g->node[i].health[probe].status;

        if (status == GROUP_OK || (i == g->owner && status != GROUP_FAIL)) {
            return false;
        }
        failed += status == GROUP_FAIL;
    }
    return failed > 1;
}

void node_observed(struct group *g, struct group_effects *fx, const struct group_event *ev)
{
    const struct group_probe_rules *rules = &g->rules.probe[ev->u.observed.probe];
    struct group_node *n = &g->node[ev->u.observed.node];
    struct group_health *h = &n->health[ev->u.observed.probe];
    enum group_outcome outcome;
    int needed;

    note_life(n, rules, ev->u.observed.outcome);
    if ((rules->heartbeat || rules->answers) && ev->u.observed.outcome == GROUP_OK) {
        n->heard_ms = g->now_ms;
    }
    outcome = outcome_of_health(n, rules, h, ev->u.observed.outcome);
    h->run = h->seen_ms > 0 && h->last == outcome ? h->run + 1 : 1;
    if (outcome == GROUP_FAIL && rules->patience_ms > 0 && h->run < rules->fall &&
        ev->u.observed.latency_us >= rules->patience_ms * 1000) {
        h->run = rules->fall;
    }
    h->last = outcome;
    h->seen_ms = g->now_ms;
    h->latency_us = ev->u.observed.latency_us;
    h->value = ev->u.observed.value;
    SET_TEXT(h->detail, ev->u.observed.detail);
    if (rules->needed && !g->rules.stateless && fails_everywhere(g, ev->u.observed.probe)) {
        g->recovery_ms = g->now_ms + RECOVERY_MS;
    }
    needed = h->last == GROUP_OK ? rules->rise : rules->fall;
    if (h->run >= needed && h->status != h->last) {
        h->status = h->last;
        h->since_ms = g->now_ms;
        if (rules->own && h->status == GROUP_FAIL && ev->u.observed.node == g->owner) {
            effects_look(fx, g->owner);
        }
    }
}

/* Others go first from now on, until it has served for a minute. */
void node_start_failed(struct group *g, int node)
{
    struct group_node *n = &g->node[node];

    n->start_fails++;
    n->start_rest_ms = g->now_ms + group_start_rest_ms(n->start_fails);
}

/* The restarts of systemd or Windows in a crash loop count as Baton's own. */
void node_use_up_restarts(struct group *g, int node)
{
    for (int i = 0; i < g->rules.n_remediations; i++) {
        if (g->rules.remediation[i].restarts) {
            g->node[node].remediation_tries[i] = g->rules.remediation[i].attempts_max;
            g->node[node].remediation_first_ms[i] = g->now_ms;
        }
    }
    node_start_failed(g, node);
}

/* The last status shows all resources as up. */
bool node_is_up(const struct group *g, int node)
{
    return g->node[node].running == GROUP_YES && g->node[node].whole;
}

/* Clients get an answer from the node, as far as Baton can see. */
bool node_is_well(const struct group *g, int node)
{
    return node_is_up(g, node) && facts_own(g, node) != GROUP_NO;
}

/* It can't be seen since then; and why. */
int64_t node_unseen_ms(const struct group *g, int node)
{
    const struct group_node *n = &g->node[node];

    return n->running_seen_ms > 0 ? n->status_since_ms : g->born_ms;
}

const char *node_unseen_why(const struct group *g, int node)
{
    const struct group_node *n = &g->node[node];

    if (n->running != GROUP_UNSURE && (n->listener[0] != '\0' || n->stop_fails > 0)) {
        return n->listener[0] != '\0' ? n->listener : n->stop_error;
    }
    return n->status_why[0] != '\0' ? n->status_why : "no answer yet";
}

/* The node has answered a status check, at some time after `requested_ms`: the check may have gone
 * on waiting for a later request. A minute of service forgives its failed starts. */
void node_answered(struct group *g, int node, int64_t requested_ms)
{
    struct group_node *n = &g->node[node];

    if (n->running == GROUP_UNSURE) {
        return;
    }
    group_heard(g, node, requested_ms);
    if (facts_silent(g, node)) {
        return;
    }
    if (n->abandoned && node_is_up(g, node)) {
        node_forget_failures(g, node); /* The probes have only failed to reach it. */
    }
    n->abandoned = false;
    if (g->owner == node && node_is_well(g, node) &&
        g->now_ms - n->status_since_ms >= GROUP_KEEP_MS) {
        n->proven = true;
        n->given_up = false;
        n->start_fails = n->start_timeouts = 0;
    }
}

/* A probe of it has failed, and not often enough yet to count, or only now. What that means
 * is the policy's business in a moment: it restarts in place or moves, as it was told to. One
 * that has to fail a hundred times says nothing in a moment, so it has so long and no longer. */
bool node_about_to_fail(const struct group *g, int node)
{
    if (g->now_ms - g->node[node].status_since_ms >= GROUP_LEAVE_MS) {
        return false;
    }
    for (int i = 0; i < g->rules.n_probes; i++) {
        const struct group_health *health = &g->node[node].health[i];

        if (!health->resting && !g->rules.probe[i].seldom && health->last == GROUP_FAIL &&
            (health->status != GROUP_FAIL || health->since_ms == g->now_ms)) {
            return true;
        }
    }
    return false;
}

/* Is a resource of the active node down, for long enough to count? */
static bool is_down(const struct group *g, int node)
{
    const struct group_node *n = &g->node[node];

    return g->phase == GROUP_RUNNING && n->running != GROUP_UNSURE && !n->whole &&
           !intent_involves(g, node) &&
           (n->failing_ms == 0 ||
            (n->status_run >= g->rules.status_fall && !node_about_to_fail(g, node)));
}

/* The policy judges probes; that an owner must serve is C's own rule. */
void node_judge(struct group *g, int node)
{
    struct group_node *n = &g->node[node];
    enum group_answer healthy = n->verdict;
    const char *barred = n->maintenance[0] != '\0' ? n->maintenance
                         : n->stranger             ? fencing_token_stranger
                                                   : n->barred;
    char why[GROUP_TEXT_MAX];

    if (!n->managed) {
        return;
    }
    SET_TEXT(why, n->verdict_why);
    if (g->owner == node && healthy != GROUP_NO && is_down(g, node)) {
        healthy = GROUP_NO;
        FORMAT_TEXT(why, "it owns the group but does not serve: %s", n->status_why);
    } else if (g->owner != node && barred != NULL) {
        healthy = GROUP_NO;
        SET_TEXT(why, barred);
    }
    if (healthy != n->healthy) {
        n->healthy = healthy;
        n->health_since_ms = g->now_ms;
    }
    SET_TEXT(n->health_why, why);
}

static void follow_owner(struct group *g, struct group_effects *fx, int node)
{
    struct group_node *n = &g->node[node];

    if (n->state == FSM_UNKNOWN) {
        node_adopted(
            g, fx, node, node_is_up(g, node) ? "it serves, as recorded" : "the record names it");
    }
    if (n->state == FSM_ACTIVE && n->healthy == GROUP_NO) {
        node_transit(g, fx, node, FSM_UNHEALTHY, 0, n->health_why);
    } else if (
        n->state == FSM_DEGRADED && n->healthy == GROUP_YES && node_is_up(g, node) &&
        !operation_is_on(g, node)) {
        node_transit(g, fx, node, FSM_RECOVERED, 0, n->health_why);
    }
}

static void follow_other(struct group *g, struct group_effects *fx, int node)
{
    struct group_node *n = &g->node[node];

    if (n->state != FSM_STANDBY && n->healthy == GROUP_YES && n->running == GROUP_NO) {
        node_transit(g, fx, node, FSM_HEALTHY, 0, n->health_why);
    } else if (n->state != FSM_DEGRADED && n->healthy == GROUP_NO) {
        node_transit(g, fx, node, FSM_UNHEALTHY, 0, n->health_why);
    }
}

/* Lets the state follow the health. A move has its own edges for the node that owns the group. */
void node_follow(struct group *g, struct group_effects *fx, int node)
{
    if (!g->node[node].managed || g->phase != GROUP_RUNNING) {
        return;
    }
    if (g->owner != node) {
        follow_other(g, fx, node);
    } else if (!intent_involves(g, node)) {
        follow_owner(g, fx, node);
    }
}

/* Tracks the probe results, the health and the state transitions of one node. */
#include "internal.h"

#include <string.h>

#define RECOVERY_MS 120000 /* stops are suspended this long after a failure on all nodes */

/* Returns the state machine's conditions that follow from the group's state. The caller adds those
 * that depend on the event, such as FSM_IDLE, FSM_OWNER_GONE and FSM_FORCED. */
unsigned node_conditions(const struct group *g, int node)
{
    const struct group_node *n = &g->node[node];
    unsigned facts = 0;

    facts |= g->owner == node ? FSM_OWNS_GROUP : 0;
    facts |= group_node_is_clear(n) ? FSM_CLEAR : 0;
    facts |= node_runs_all_resources(g, node) ? FSM_VERIFIED : 0;
    if (g->owner != GROUP_NOBODY && g->owner != node) {
        facts |= n->priority < g->node[g->owner].priority ? FSM_PREFERRED : 0;
        facts |= g->node[g->owner].running != GROUP_UNSURE ? FSM_REACHABLE : 0;
    }
    return facts;
}

/* Applies `event` to the node's state machine. Does nothing if no transition matches. */
void node_apply_transition(
    struct group *g, struct group_effects *fx, int node, enum fsm_event event, unsigned more_facts,
    const char *why)
{
    struct group_node *n = &g->node[node];
    enum fsm_state from = n->state;
    const struct fsm_row *row = NULL;
    struct group_record *record;

    if (fsm_find_transition(from, event, node_conditions(g, node) | more_facts, &row, NULL) !=
        BATON_OK) {
        return;
    }
    n->state = row->to;
    n->state_since_ms = g->now_ms;
    SET_TEXT(n->state_why, why);
    record = effects_add_record(g, fx, GROUP_REC_TRANSITION, why);
    record->node = node;
    record->from = (int)from;
    record->to = (int)row->to;
    record->row = row->id;
    SET_TEXT(record->name, fsm_event_name(event));
}

bool group_is_probe_inactive(const struct group *group, int node, int probe)
{
    enum group_probe_on on = group->rules.probe[probe].on;

    return on != GROUP_ON_ALL && (group->owner == node) == (on == GROUP_ON_OTHERS);
}

static void reset_probe(struct group *g, int node, int probe)
{
    struct group_health *health = &g->node[node].health[probe];

    memset(health, 0, sizeof *health);
    health->since_ms = g->now_ms;
    health->resting = group_is_probe_inactive(g, node, probe);
}

static void reset_role_probes(struct group *g, int node)
{
    if (node == GROUP_NOBODY || !g->node[node].managed) {
        return;
    }
    g->node[node].proven = g->node[node].abandoned = false;
    for (int i = 0; i < g->rules.n_probes; i++) {
        if (g->rules.probe[i].on != GROUP_ON_ALL) {
            reset_probe(g, node, i);
        }
    }
}

void node_handle_owner_change(struct group *g, struct group_effects *fx, int from, const char *why)
{
    reset_role_probes(g, from);
    reset_role_probes(g, g->owner);
    g->move.granted =
        g->move.granted || (g->intent.kind != GROUP_MOVE_NONE && g->owner == g->intent.target);
    alert_track_owner(g);
    if (from != GROUP_NOBODY && g->node[from].managed) {
        node_apply_transition(
            g, fx, from, group_node_is_clear(&g->node[from]) ? FSM_RELEASED : FSM_LOST, 0, why);
        node_update_health(g, from);
    }
}

void node_adopt(struct group *g, struct group_effects *fx, int node, const char *why)
{
    struct group_node *n = &g->node[node];

    node_update_health(g, node);
    if (n->state == FSM_STANDBY) {
        node_apply_transition(g, fx, node, FSM_FORGOTTEN, FSM_IDLE, why);
    }
    node_apply_transition(g, fx, node, FSM_ADOPTED, 0, why);
    effects_add_notice(
        fx, GROUP_NOTICE_ADOPTED, node, "%s owns the group with epoch %lld: %s", n->name,
        (long long)g->epoch, why);
}

static bool reset_failed_probe(struct group *g, int node, int probe)
{
    const struct group_health *health = &g->node[node].health[probe];

    if (health->status != GROUP_FAIL && health->last != GROUP_FAIL) {
        return false;
    }
    reset_probe(g, node, probe);
    return true;
}

void node_reset_failed_probes(struct group *g, int node)
{
    for (int i = 0; i < g->rules.n_probes; i++) {
        reset_failed_probe(g, node, i);
    }
}

/* Resets all probes of the node, except those that an external monitoring system reports. */
void node_reset_probes(struct group *g, int node)
{
    for (int i = 0; i < g->rules.n_probes; i++) {
        if (!g->rules.probe[i].external) {
            reset_probe(g, node, i);
        }
    }
}

/* Discards the node's probe results and health verdict, and requests a new status check. */
void node_reset_health(struct group *g, struct group_effects *fx, int node, const char *why)
{
    struct group_node *n = &g->node[node];

    node_reset_probes(g, node);
    n->verdict = GROUP_UNSURE;
    SET_TEXT(n->verdict_why, why);
    node_update_health(g, node);
    effects_add_status_check(fx, node);
}

/* After a start, discards probe failures that only mean "not started yet", and a verdict based on
 * them. This covers owner-only probes, and probes that had failed by `health_ms` while the node was
 * a healthy standby. `all` selects every probe, for a restart on the same owner. */
void node_clear_stale_failures(struct group *g, int node, bool all, int64_t health_ms)
{
    struct group_node *n = &g->node[node];
    bool any = false;

    for (int i = 0; i < g->rules.n_probes; i++) {
        const struct group_health *health = &n->health[i];
        bool tolerated = health->status == GROUP_FAIL && health->since_ms <= health_ms;

        if (all || tolerated || g->rules.probe[i].on == GROUP_ON_OWNER) {
            any |= reset_failed_probe(g, node, i);
        }
    }
    if (any && n->verdict == GROUP_NO) {
        n->verdict = GROUP_UNSURE;
        SET_TEXT(n->verdict_why, "just started");
        node_update_health(g, node);
    }
}

/* Tracks whether the node answers other probes, and so is up, while it misses heartbeats. */
static void track_replies(
    struct group_node *n, const struct group_probe_rules *rules, enum group_outcome seen)
{
    if (rules->heartbeat) {
        n->answered = n->answered && n->missed;
        n->missed = seen != GROUP_OK;
    } else if (rules->answers && seen == GROUP_OK) {
        n->answered = n->missed;
    }
}

/* Returns the outcome to count for a probe result. A missed heartbeat counts as unknown if none has
 * ever succeeded (a firewall may drop pings), or if the node answers other probes. */
static enum group_outcome effective_outcome(
    const struct group_node *n, const struct group_probe_rules *rules, const struct group_health *h,
    enum group_outcome seen)
{
    bool is_missed = rules->heartbeat && seen == GROUP_FAIL;

    return is_missed && (h->status == GROUP_UNKNOWN || n->answered) ? GROUP_UNKNOWN : seen;
}

void group_record_response(struct group *group, int node, int64_t at_ms)
{
    struct group_node *n = &group->node[node];

    if (at_ms > n->heard_ms && group->node[node].managed) {
        n->heard_ms = at_ms;
    }
}

/* Returns true if the probe fails on the active node and on another node, and passes on none. */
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

void node_apply_probe(struct group *g, struct group_effects *fx, const struct group_event *ev)
{
    const struct group_probe_rules *rules = &g->rules.probe[ev->u.observed.probe];
    struct group_node *n = &g->node[ev->u.observed.node];
    struct group_health *h = &n->health[ev->u.observed.probe];
    enum group_outcome outcome;
    int needed;

    track_replies(n, rules, ev->u.observed.outcome);
    if ((rules->heartbeat || rules->answers) && ev->u.observed.outcome == GROUP_OK) {
        n->heard_ms = g->now_ms;
    }
    outcome = effective_outcome(n, rules, h, ev->u.observed.outcome);
    h->run = h->seen_ms > 0 && h->last == outcome ? h->run + 1 : 1;
    if (outcome == GROUP_FAIL && rules->response_timeout_ms > 0 && h->run < rules->fall &&
        ev->u.observed.latency_us >= rules->response_timeout_ms * 1000) {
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
            effects_add_status_check(fx, g->owner);
        }
    }
}

/* Counts a failed start. Other nodes are preferred until this node has served for a minute. */
void node_count_failed_start(struct group *g, int node)
{
    struct group_node *n = &g->node[node];

    n->start_fails++;
    n->start_backoff_ms = g->now_ms + group_start_backoff_ms(n->start_fails);
}

/* Marks Baton's restart attempts as used up, because the service is in a crash loop. */
void node_exhaust_restarts(struct group *g, int node)
{
    for (int i = 0; i < g->rules.n_remediations; i++) {
        if (g->rules.remediation[i].restarts) {
            g->node[node].remediation_tries[i] = g->rules.remediation[i].attempts_max;
            g->node[node].remediation_first_ms[i] = g->now_ms;
        }
    }
    node_count_failed_start(g, node);
}

/* Returns true if the last status check shows all resources of the node as running. */
bool node_runs_all_resources(const struct group *g, int node)
{
    return g->node[node].running == GROUP_YES && g->node[node].whole;
}

/* Returns true if all resources run on the node, and none of the service's own probes fails. */
bool node_is_serving(const struct group *g, int node)
{
    return node_runs_all_resources(g, node) && facts_service_health(g, node) != GROUP_NO;
}

/* Returns since when the node has been unreachable (or, in general, has had its current status). */
int64_t node_unreachable_since_ms(const struct group *g, int node)
{
    const struct group_node *n = &g->node[node];

    return n->running_seen_ms > 0 ? n->status_since_ms : g->born_ms;
}

const char *node_unconfirmed_reason(const struct group *g, int node)
{
    const struct group_node *n = &g->node[node];

    if (n->running != GROUP_UNSURE && (n->listener[0] != '\0' || n->stop_fails > 0)) {
        return n->listener[0] != '\0' ? n->listener : n->stop_error;
    }
    return n->status_why[0] != '\0' ? n->status_why : "no answer yet";
}

/* Handles a response to a status check. The node responded at some time after `requested_ms`. A
 * minute of healthy service resets the node's count of failed starts. */
void node_handle_response(struct group *g, int node, int64_t requested_ms)
{
    struct group_node *n = &g->node[node];

    if (n->running == GROUP_UNSURE) {
        return;
    }
    group_record_response(g, node, requested_ms);
    if (facts_is_unresponsive(g, node)) {
        return;
    }
    if (n->abandoned && node_runs_all_resources(g, node)) {
        /* The probes failed only because the node was unreachable. */
        node_reset_failed_probes(g, node);
    }
    n->abandoned = false;
    if (g->owner == node && node_is_serving(g, node) &&
        g->now_ms - n->status_since_ms >= GROUP_KEEP_MS) {
        n->proven = true;
        n->given_up = false;
        n->start_fails = n->start_timeouts = 0;
    }
}

/* Returns true if a probe is failing but has not reached its threshold, or has only just reached
 * it. The policy will soon restart or move the service. The wait is limited to GROUP_LEAVE_MS,
 * because a threshold can be very high. */
bool node_has_failing_probe(const struct group *g, int node)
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

/* Returns true if a resource of the active node has been down for long enough to count. */
static bool is_service_down(const struct group *g, int node)
{
    const struct group_node *n = &g->node[node];

    return g->phase == GROUP_RUNNING && n->running != GROUP_UNSURE && !n->whole &&
           !intent_involves_node(g, node) &&
           (n->failing_ms == 0 ||
            (n->status_run >= g->rules.status_fall && !node_has_failing_probe(g, node)));
}

/* Computes the node's health from the policy's verdict. The engine adds two rules: an owner that
 * does not serve is unhealthy, and so is a node that is barred from becoming the owner. */
void node_update_health(struct group *g, int node)
{
    struct group_node *n = &g->node[node];
    enum group_answer healthy = n->verdict;
    const char *barred = n->maintenance[0] != '\0' ? n->maintenance
                         : n->stranger             ? fencing_token_missing_text
                                                   : n->barred;
    char why[GROUP_TEXT_MAX];

    if (!n->managed) {
        return;
    }
    SET_TEXT(why, n->verdict_why);
    if (g->owner == node && healthy != GROUP_NO && is_service_down(g, node)) {
        healthy = GROUP_NO;
        FORMAT_TEXT(why, "the node owns the group but does not serve: %s", n->status_why);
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

static void update_owner_state(struct group *g, struct group_effects *fx, int node)
{
    struct group_node *n = &g->node[node];

    if (n->state == FSM_UNKNOWN) {
        node_adopt(
            g, fx, node,
            node_runs_all_resources(g, node) ? "the node serves, and is the recorded owner"
                                             : "the journal names the node as the owner");
    }
    if (n->state == FSM_ACTIVE && n->healthy == GROUP_NO) {
        node_apply_transition(g, fx, node, FSM_UNHEALTHY, 0, n->health_why);
    } else if (
        n->state == FSM_DEGRADED && n->healthy == GROUP_YES && node_runs_all_resources(g, node) &&
        !operation_is_on_node(g, node)) {
        node_apply_transition(g, fx, node, FSM_RECOVERED, 0, n->health_why);
    }
}

static void update_standby_state(struct group *g, struct group_effects *fx, int node)
{
    struct group_node *n = &g->node[node];

    if (n->state != FSM_STANDBY && n->healthy == GROUP_YES && n->running == GROUP_NO) {
        node_apply_transition(g, fx, node, FSM_HEALTHY, 0, n->health_why);
    } else if (n->state != FSM_DEGRADED && n->healthy == GROUP_NO) {
        node_apply_transition(g, fx, node, FSM_UNHEALTHY, 0, n->health_why);
    }
}

/* Updates the node's state from its health. During a move, the move sets the owner's state. */
void node_update_state(struct group *g, struct group_effects *fx, int node)
{
    if (!g->node[node].managed || g->phase != GROUP_RUNNING) {
        return;
    }
    if (g->owner != node) {
        update_standby_state(g, fx, node);
    } else if (!intent_involves_node(g, node)) {
        update_owner_state(g, fx, node);
    }
}

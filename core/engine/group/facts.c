/* Converts the current state of a group into the input of the decision table (situation.h). */
#include "internal.h"

#include <string.h>

bool facts_has_unmet_requirement(const struct group *g, int node)
{
    for (int i = 0; i < g->rules.n_probes; i++) {
        const struct group_health *health = &g->node[node].health.probe[i];

        if (g->rules.probe[i].needed && !health->resting && health->status != GROUP_OK) {
            return true;
        }
    }
    return false;
}

int facts_find_lost_requirement(const struct group *g, int node)
{
    uint32_t failed = group_failed_probes(g, node) &
                      ~(g->forced == node ? g->forced_failed | g->forced_unprobed : 0);

    for (int i = 0; i < g->rules.n_probes; i++) {
        if (g->rules.probe[i].needed && (failed >> i & 1) != 0) {
            return i;
        }
    }
    return -1;
}

/* Returns whether the service works on the node; GROUP_UNSURE if no probe of it has a result.
 * On a silent server only the probes count, because they carry the word of the other nodes. */
enum group_answer facts_service_health(const struct group *g, int node)
{
    enum group_answer answer = GROUP_UNSURE;

    if (!group_is_silent(g, node) && condition_find(g, node, CONDITION_FAILED) >= 0) {
        return GROUP_NO;
    }
    for (int i = 0; i < g->rules.n_probes; i++) {
        const struct group_health *health = &g->node[node].health.probe[i];

        if (g->rules.probe[i].own && !health->resting) {
            if (health->status == GROUP_FAIL) {
                return GROUP_NO;
            }
            answer = health->status == GROUP_OK ? GROUP_YES : answer;
        }
    }
    return answer;
}

/* Returns true if the owner is down, and its restarts are used up or its start is overdue. */
static bool has_restart_failed(const struct group *g, int node)
{
    const struct group_node *n = &g->node[node];

    if (node != g->owner || n->status.whole) {
        return false;
    }
    for (int i = 0; i < g->rules.n_remediations && n->status.failing_ms != 0; i++) {
        if (!g->rules.remediation[i].on_any && failures_is_at_limit(g, node, i)) {
            return true;
        }
    }
    return group_find_resource(g, node, GROUP_RESOURCE_STARTING) >= 0 && n->failures.starts == 0;
}

/* Returns true for an owner whose last status showed all resources running. */
static bool was_running(const struct group *g, int node)
{
    const struct group_node *n = &g->node[node];

    return node == g->owner && !group_node_is_clear(n) && n->status.whole;
}

/* Returns true for an owner that gives no status on a server that answers, and against which
 * there is no other evidence. */
bool facts_is_only_unknown(const struct group *g, int node)
{
    uint32_t failed = group_failed_probes(g, node);

    for (int i = 0; i < g->rules.n_probes; i++) {
        if ((failed >> i & 1) != 0 && g->rules.probe[i].role != GROUP_ROLE_LOGIN) {
            return false;
        }
    }
    return g->node[node].status.running == GROUP_UNSURE && was_running(g, node) &&
           group_is_node_reachable(g, node);
}

/* Returns true if the node has all addresses, and one of the other resources if there are any. */
static bool may_have_clients(const struct group *g, int node)
{
    bool needs_service = false, has_service = false;

    for (int i = 0; i < g->rules.n_resources; i++) {
        bool is_present = g->node[node].status.resource[i].status.state != GROUP_RESOURCE_STOPPED;

        if (!g->rules.resource[i].address) {
            needs_service = true;
            has_service |= is_present;
        } else if (!is_present) {
            return false;
        }
    }
    return has_service || !needs_service;
}

bool facts_is_rescued(const struct group *g)
{
    for (int i = 0; i < g->n_nodes; i++) {
        const struct group_node_status *status = &g->node[i].status;

        if (i != g->owner && status->running == GROUP_YES && status->may_be_rescued &&
            may_have_clients(g, i)) {
            return true;
        }
    }
    return false;
}

/* Returns true if an owner without a current status counts as serving during the move `intent`.
 * Another node's word counts until a failover is wanted, and can be completed by a fence. */
static bool appears_to_serve(const struct group *g, const struct group_intent *intent, int node)
{
    const struct group_node *n = &g->node[node];
    enum group_answer own = facts_service_health(g, node);
    bool has_fence = g->rules.n_fences > 0;
    bool is_left = intent->kind != GROUP_MOVE_NONE || n->failures.abandoned;
    bool is_forced_off = has_fence && intent->forced && intent->target != node;

    if (!was_running(g, node) || is_forced_off) {
        return false;
    }
    if (group_is_witnessed(g, node)) {
        return own != GROUP_NO && !(has_fence && is_left);
    }
    if (n->status.running != GROUP_UNSURE || !group_is_node_reachable(g, node)) {
        return false;
    }
    /* Only an answer of the owner's own resources shows that a rescued instance is the second. */
    if (facts_is_rescued(g)) {
        return g->rules.n_required == 0 && silence_is_service_answering(g, node);
    }
    return own == GROUP_UNSURE ? n->health.ok != GROUP_NO : own == GROUP_YES;
}

bool facts_appears_to_serve(const struct group *g, int node)
{
    return appears_to_serve(g, &g->intent, node);
}

static bool is_seen(const struct group *g, const struct group_intent *intent, int node)
{
    bool has_status = g->node[node].status.running != GROUP_UNSURE && !group_is_silent(g, node);

    return !g->node[node].identity.stranger && (has_status || appears_to_serve(g, intent, node));
}

/* Returns true if Baton knows what the group runs on the node. */
bool facts_is_seen(const struct group *g, int node)
{
    return is_seen(g, &g->intent, node);
}

/* Returns true if the service can leave its owner only by a fence, or by an operator's word. */
bool facts_is_owner_lost(const struct group *g)
{
    return group_is_silent(g, g->owner) || !facts_is_seen(g, g->owner);
}

/* Returns true if a node that is not seen may be fenced. On a server that is not silent, that needs
 * an instance that has failed or must end; an unknown state is not enough. */
static bool is_fenceable(const struct group *g, const struct group_intent *intent, int node)
{
    const struct group_node *n = &g->node[node];

    if (n->identity.stranger) {
        return false;
    }
    if (group_is_silent(g, node) || intent->forced) {
        return true;
    }
    if (node == g->owner) {
        return intent->kind != GROUP_MOVE_NONE || !facts_is_only_unknown(g, node);
    }
    return n->status.belief == GROUP_MAY_RUN;
}

/* Returns true if a fence would hit a server in maintenance, or one on which a paused group still
 * answers. */
static bool would_hit_work(const struct group *g, const struct situation *now)
{
    for (int i = 0; i < g->n_nodes; i++) {
        bool is_candidate = now->server[i].fenceable || i == now->stuck;
        bool has_work = now->server[i].maintenance || group_find_paused_neighbour(g, i) != NULL;

        if (is_candidate && !now->server[i].clear && has_work) {
            return true;
        }
    }
    return false;
}

/* Returns true while a failing active node is in the grace period in which the policy may restart
 * or move the service. A failed start, a crash loop and a stop by Baton get no grace period. */
static bool is_in_grace_period(const struct group *g, int node)
{
    const struct group_node *n = &g->node[node];

    if (node != g->owner || group_node_is_clear(n) || n->status.listener[0] != '\0' ||
        !operation_is_preemptible(g)) {
        return false;
    }
    if (!facts_is_seen(g, node)) {
        return !n->failures.abandoned;
    }
    for (int i = 0; i < g->rules.n_resources; i++) {
        if (belief_is_crash_loop(g, node, i)) {
            return false;
        }
    }
    /* A policy that still calls the node healthy has had its turn. */
    bool is_ignored = n->health.verdict == GROUP_YES && n->health.ok == GROUP_NO &&
                      n->health.since_ms < g->now_ms && n->status.run > g->rules.status_fall;

    return n->status.failing_ms != 0 && g->now_ms - n->status.failing_ms < GROUP_LEAVE_MS &&
           !is_ignored;
}

/* Returns true if the decision table waits for a resource of the owner. A start is not awaited
 * beside a failure, nor a required service while a resource is missing. */
static bool is_resource_awaited(const struct group *g, int node)
{
    int awaited = node == g->owner ? condition_find_awaited(g, node) : -1;
    bool has_failure = awaited >= 0 && condition_find(g, node, CONDITION_FAILED) >= 0;

    if (awaited >= g->rules.n_resources) {
        return !has_failure && g->node[node].status.whole && g->intent.kind == GROUP_MOVE_NONE;
    }
    if (awaited >= 0 && group_find_resource(g, node, GROUP_RESOURCE_WAITING) >= 0) {
        return true;
    }
    return awaited >= 0 &&
           (!has_failure || group_find_resource(g, node, GROUP_RESOURCE_FAILED) < 0);
}

bool facts_is_start_overdue(const struct group *g, int node)
{
    int i = group_find_resource(g, node, GROUP_RESOURCE_STARTING);

    return i >= 0 && g->node[node].failures.starts == 0 &&
           g->node[node].status.resource[i].condition.value == CONDITION_FAILED;
}

/* Returns true if the stop of a planned move has failed on an owner that can still serve. The move
 * is then cancelled; only a failure to start the service there again justifies a fence. */
static bool can_cancel_move(const struct group *g, const struct situation *now)
{
    return now->stuck != GROUP_NOBODY && now->stuck == g->owner &&
           g->node[g->owner].failures.stop_was_planned && now->server[g->owner].seen &&
           !now->server[g->owner].lacks && !now->server[g->owner].backs_off;
}

/* Returns when a failed stop may be retried. Each attempt on a serving node causes an outage, so
 * those attempts back off exponentially. */
static int64_t next_stop_retry_ms(const struct group *g, int node)
{
    const struct group_node *n = &g->node[node];

    if (n->failures.stops == 0) {
        return 0;
    }
    if (node != g->owner || !node_is_serving(g, node)) {
        return n->failures.stop_failed_ms + GROUP_STOP_RETRY_MS;
    }
    return n->failures.stop_failed_ms +
           group_backoff_ms(
               GROUP_STOP_AGAIN_MS, 4, n->failures.stops,
               facts_has_unmet_requirement(g, node) ? GROUP_AGAIN_MAX_MS : GROUP_DAY_MS);
}

bool facts_is_return(const struct group *g, int node)
{
    return node == g->home && g->owner != GROUP_NOBODY && g->owner != node &&
           group_awaits_cure(g, g->owner);
}

bool facts_in_start_backoff(const struct group *g, int node)
{
    const struct group_failures *f = &g->node[node].failures;

    return f->starts > 0 && g->now_ms < f->start_backoff_ms && !facts_is_return(g, node);
}

/* Returns true if stopping the service has failed on the node, and the retry is not due yet. */
bool facts_in_stop_backoff(const struct group *g, int node)
{
    return g->now_ms < next_stop_retry_ms(g, node) ||
           (g->node[node].failures.stops > 0 && operation_has_kind(g, DECISION_FENCE) &&
            operation_is_on_node(g, node));
}

/* Returns true if the node is a standby with nothing but a listener that Baton can't identify, and
 * the service is to stay on its owner. Such a listener does not block a restart there. */
static bool is_listener_tolerated(
    const struct group *g, const struct group_intent *intent, int node)
{
    const struct group_node_status *status = &g->node[node].status;

    if (g->owner == GROUP_NOBODY || g->owner == node || intent->kind != GROUP_MOVE_NONE) {
        return false;
    }
    return status->running == GROUP_NO && status->listener[0] != '\0' &&
           !group_node_is_clear(&g->node[g->owner]);
}

int facts_find_other_instance(const struct group *g, int node)
{
    for (int i = 0; i < g->n_nodes; i++) {
        bool is_tolerated = node == g->owner && is_listener_tolerated(g, &g->intent, i);

        if (i != node && !group_node_is_clear(&g->node[i]) && !is_tolerated) {
            return i;
        }
    }
    return GROUP_NOBODY;
}

/* Returns true if a start on the node needs a stop first, and stops are suspended because a
 * prerequisite of the service, such as shared storage, has recently failed on all nodes. */
static bool is_stop_suspended(const struct group *g, int node)
{
    return g->now_ms < g->recovery_ms && g->owner != GROUP_NOBODY &&
           !group_node_is_clear(&g->node[g->owner]) &&
           (node != g->owner || group_find_resource(g, node, GROUP_RESOURCE_FAILED) >= 0);
}

/* Describes a node to the decision table. A node with a foreign process on a service port counts as
 * unreachable, but is never fenced; nor is a node that may be a different machine. */
static void gather_server(
    const struct group *g, const struct group_intent *intent, int node, struct situation_server *s)
{
    const struct group_node *n = &g->node[node];
    bool commanded = intent->by_operator && intent->target == node, owns = node == g->owner;
    bool seen = is_seen(g, intent, node);
    bool fails_in_place = n->status.whole && condition_find(g, node, CONDITION_FAILED) >= 0;
    bool has_failed = n->health.verdict == GROUP_NO || fails_in_place;
    bool is_target = intent->kind != GROUP_MOVE_NONE && intent->target == node;
    bool is_allowed = group_is_move_allowed(g, node) && !standing_is_common(g, node);

    s->seen = seen && (n->status.listener[0] == '\0' || (!owns && n->status.running == GROUP_YES));
    s->fenceable = !seen && is_fenceable(g, intent, node);
    s->clear = group_node_is_clear(n);
    s->stopped = n->status.running == GROUP_NO;
    s->serves = node_runs_all_resources(g, node) || appears_to_serve(g, intent, node);
    s->in_grace = intent->kind == GROUP_MOVE_NONE && is_in_grace_period(g, node);
    s->unhealthy = owns ? has_failed && n->status.running != GROUP_NO : n->health.ok != GROUP_YES;
    s->unhealthy |= owns && intent->forced && !commanded;
    s->backs_off = !commanded && facts_in_start_backoff(g, node);
    s->stop_backs_off = facts_in_stop_backoff(g, node);
    s->newcomer = n->status.running == GROUP_YES && !n->failures.instance_reported;
    s->maintenance = n->maintenance.why[0] != '\0' && !owns;
    s->lacks = n->status.shutting_down || (owns && facts_find_lost_requirement(g, node) >= 0) ||
               (!commanded && (facts_has_unmet_requirement(g, node) || is_stop_suspended(g, node)));
    if (s->serves && !owns) { /* What forbids a start is no reason to end a rescued instance. */
        s->backs_off = s->lacks = false;
    }
    s->starting = is_resource_awaited(g, node) && !s->lacks && (!intent->by_operator || commanded);
    s->fails = n->failures.starts + has_restart_failed(g, node) + (n->identity.forgetful && !owns);
    if (s->fails == 0 && group_is_unrepaired(g, node)) {
        s->fails = 1;
    }
    s->forbidden = !s->serves && !is_allowed && !is_target;
    s->rank = 1 + transition_find(g, node);
    s->ordered = g->wanted == GROUP_WANT_STOPPED || (owns && g->restart_why[0] != '\0');
    s->drilled = intent->fences && owns && node != intent->target;
    s->upkeep = g->repair.why != NULL && g->repair.node == node &&
                g->rules.remediation[g->repair.remediation].on_any;
}

/* Returns true if a failover needs approval (failover="ask"). The very first start needs none. */
bool facts_needs_approval(const struct group *g)
{
    return g->rules.ask && !g->shadow && g->epoch > 0;
}

/* Returns true if no move may begin: in a stop, and in a pause once the running move has ended. */
bool facts_is_held(const struct group *g)
{
    return g->wanted != GROUP_WANT_RUNNING && g->now_ms >= g->pause_at_ms;
}

/* Returns the target of a failover that waits for an operator to approve it or to confirm an
 * unreachable node as stopped. Returns GROUP_NOBODY if no failover is waiting or still needed. */
static int find_pending_target(const struct group *g)
{
    int rival = facts_find_other_instance(g, g->owner);

    if (g->owner == GROUP_NOBODY ||
        (g->node[g->owner].health.ok != GROUP_NO && g->alerts.wants != GROUP_MOVE_FAILOVER)) {
        return GROUP_NOBODY;
    }
    if (g->blocked == GROUP_BLOCKED_ASK && facts_needs_approval(g) && g->blocked_node != g->home &&
        g->node[g->blocked_node].health.ok == GROUP_YES &&
        group_is_move_allowed(g, g->blocked_node)) {
        return g->blocked_node;
    }
    return rival != GROUP_NOBODY && !facts_is_seen(g, rival) && !g->shadow
               ? admission_find_target(g, g->owner)
               : GROUP_NOBODY;
}

/* Hides tolerated listeners from the decision table, and forbids all moves while there is one. */
static void tolerate_listeners(
    const struct group *g, const struct group_intent *intent, struct situation *now)
{
    bool has_listener = false;

    for (int i = 0; i < g->n_nodes; i++) {
        if (is_listener_tolerated(g, intent, i)) {
            now->server[i].clear = has_listener = true;
        }
    }
    for (int i = 0; i < g->n_nodes && has_listener; i++) {
        now->server[i].forbidden |= i != g->owner;
    }
}

static bool may_fence(
    const struct group *g, const struct group_intent *intent, const struct situation *now)
{
    bool is_recovering = g->now_ms < g->recovery_ms && !intent->by_operator;

    if (g->rules.n_fences == 0 || g->now_ms < g->fence_ms) {
        return false;
    }
    if (intent->forced) {
        return true;
    }
    return !is_recovering && !can_cancel_move(g, now) && !would_hit_work(g, now);
}

void facts_gather(const struct group *g, const struct group_intent *intent, struct situation *now)
{
    bool wanted = intent->kind != GROUP_MOVE_NONE;

    memset(now, 0, sizeof *now);
    now->n_servers = g->n_nodes;
    now->owner = g->owner;
    now->busy_server = now->stuck = GROUP_NOBODY;
    for (int i = 0; i < g->n_nodes; i++) {
        gather_server(g, intent, i, &now->server[i]);
        /* A stuck node may be fenced, which no listener on a standby justifies. */
        if (now->server[i].stop_backs_off && !g->node[i].status.only_listened &&
            (now->stuck == GROUP_NOBODY || now->stuck == g->owner)) {
            now->stuck = i;
        }
    }
    tolerate_listeners(g, intent, now);
    now->target = wanted ? intent->target : find_pending_target(g);
    now->leaves = now->target != GROUP_NOBODY && !now->server[now->target].lacks;
    now->needs_approval = !wanted && facts_needs_approval(g);
    now->home = g->home;
    now->worked = g->moved_to;
    now->repair = g->repair.why != NULL && g->repair.node == g->owner;
    now->may_fence = may_fence(g, intent, now);
    now->held = facts_is_held(g) || g->blocked == GROUP_BLOCKED_JOURNAL;
    now->unsure = g->phase == GROUP_SETTLING || g->blocked == GROUP_BLOCKED_FROZEN ||
                  g->blocked == GROUP_BLOCKED_EPOCH;
    now->unsure |= silence_awaits_return(g) && !intent->by_operator;
    owner_gather_facts(g, now);
    if (g->shadow) {
        shadow_infer_stopped(g, now);
    }
}

/* Returns the next time at which an expiring timer may change an input of the decision table. */
int64_t facts_next_wakeup_ms(const struct group *g)
{
    int64_t at = earliest_future_ms(g, GROUP_NEVER_MS, g->fence_ms);

    at = earliest_future_ms(g, at, g->recovery_ms);
    at = earliest_future_ms(g, at, g->pause_at_ms);
    at = earliest_future_ms(
        g, at, silence_awaits_return(g) ? g->all_silent_ms + GROUP_RETURN_MS : 0);
    for (int i = 0; i < g->n_nodes; i++) {
        const struct group_node *n = &g->node[i];

        at = earliest_future_ms(g, at, next_stop_retry_ms(g, i));
        at = earliest_future_ms(g, at, n->failures.start_backoff_ms);
        at = earliest_future_ms(
            g, at, n->status.failing_ms != 0 ? n->status.failing_ms + GROUP_LEAVE_MS : 0);
        at = earliest_future_ms(
            g, at,
            n->status.running == GROUP_UNSURE ? node_unreachable_since_ms(g, i) + GROUP_SILENT_MS
                                              : 0);
    }
    return at;
}

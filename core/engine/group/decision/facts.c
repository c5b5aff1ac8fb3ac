/* Converts the current state of a group into the input of the decision table (situation.h). */
#include "internal.h"

#include <string.h>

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
        return intent->kind != GROUP_MOVE_NONE || !serving_is_only_unknown(g, node);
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
        !progress_is_preemptible(g)) {
        return false;
    }
    if (!serving_is_seen(g, node)) {
        return !n->failures.abandoned;
    }
    for (int i = 0; i < group_count_essential(&g->rules); i++) {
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
        return !has_failure && g->node[node].status.whole && g->intent.kind == GROUP_MOVE_NONE &&
               g->now_ms < timeout_owner_wait_ms(g);
    }
    if (awaited >= 0 && group_find_resource(g, node, GROUP_RESOURCE_WAITING) >= 0) {
        return true;
    }
    return awaited >= 0 &&
           (!has_failure || group_find_resource(g, node, GROUP_RESOURCE_FAILED) < 0);
}

/* Returns true if the stop of a planned move has failed on an owner that can still serve. The move
 * is then cancelled; only a failure to start the service there again justifies a fence. */
static bool can_cancel_move(const struct group *g, const struct situation *now)
{
    if (now->stuck == GROUP_NOBODY || now->stuck != g->owner) {
        return false;
    }

    const struct situation_server *owner = &now->server[g->owner];
    bool can_start = owner->seen && !owner->lacks && !owner->backs_off;

    return g->node[g->owner].failures.stop_was_planned && can_start;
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
    if (!group_is_recovering(g) || g->owner == GROUP_NOBODY ||
        group_node_is_clear(&g->node[g->owner])) {
        return false;
    }
    return node != g->owner || group_find_resource(g, node, GROUP_RESOURCE_FAILED) >= 0;
}

bool facts_runs_without_share(const struct group *g, int node)
{
    bool is_unowned = g->owner == GROUP_NOBODY || group_node_is_clear(&g->node[g->owner]);

    return is_unowned && g->node[node].status.running == GROUP_YES && storage_is_unmounted(g, node);
}

/* Describes what runs on a node. One with a foreign process on a service port counts as
 * unreachable, but is never fenced; nor is one that may be a different machine. */
static void gather_instance(
    const struct group *g, const struct group_intent *intent, int node, struct situation_server *s)
{
    const struct group_node *n = &g->node[node];
    bool is_seen = serving_is_seen_during(g, intent, node);
    bool has_listener = n->status.listener[0] != '\0';
    bool is_second_instance = node != g->owner && n->status.running == GROUP_YES;

    s->seen = is_seen && (!has_listener || is_second_instance);
    s->fenceable = !is_seen && is_fenceable(g, intent, node);
    s->clear = group_node_is_clear(n);
    s->stopped = n->status.running == GROUP_NO || facts_runs_without_share(g, node);
    s->runs = serving_runs_all(g, node) || serving_is_presumed_during(g, intent, node);
    s->in_grace = intent->kind == GROUP_MOVE_NONE && is_in_grace_period(g, node);
    s->newcomer = n->status.running == GROUP_YES && !n->failures.instance_reported;
    s->stop_backs_off = timeout_in_stop_backoff(g, node);
}

static bool is_commanded(const struct group_intent *intent, int node)
{
    return intent->by_operator && intent->target == node;
}

static bool is_unhealthy(const struct group *g, const struct group_intent *intent, int node)
{
    const struct group_node *n = &g->node[node];

    if (node != g->owner) {
        return n->health.ok != GROUP_YES;
    }
    if (intent->forced && !is_commanded(intent, node)) {
        return true;
    }

    bool fails_in_place = n->status.whole && condition_find(g, node, CONDITION_FAILED) >= 0;
    bool has_failed = n->health.verdict == GROUP_NO || fails_in_place;

    return has_failed && n->status.running != GROUP_NO;
}

/* Returns true if the node lacks what a start needs. An operator may try a doubtful node. */
static bool lacks_prerequisite(const struct group *g, const struct group_intent *intent, int node)
{
    if (g->node[node].status.shutting_down) {
        return true;
    }
    if (node == g->owner && serving_find_start_obstacle(g, node) >= 0) {
        return true;
    }
    if (is_commanded(intent, node)) {
        return false;
    }
    if ((node != g->owner && g->node[node].status.has_other_data) || group_lacks_data(g, node)) {
        return true;
    }
    return serving_lacks_requirement(g, node) || is_stop_suspended(g, node);
}

/* Returns the number by which the node's failures rank it behind other targets. */
static int count_failures(const struct group *g, int node)
{
    const struct group_node *n = &g->node[node];
    bool lacks_token = n->identity.forgetful && node != g->owner;
    int count = n->failures.starts + has_restart_failed(g, node) + lacks_token;

    return count == 0 && group_is_unrepaired(g, node) ? 1 : count;
}

/* A failed move returns to the node that has failed before only after all others were tried. */
static bool is_return_premature(const struct group *g, int node)
{
    return standing_is_return(g, node) && group_awaits_cure(g, node) &&
           standing_has_untried_target(g, node);
}

/* Describes whether the service may be started on a node. Needs `s->runs`. */
static void gather_fitness(
    const struct group *g, const struct group_intent *intent, int node, struct situation_server *s)
{
    bool is_target = intent->kind != GROUP_MOVE_NONE && intent->target == node;
    bool is_allowed = group_is_move_allowed(g, node) && !standing_is_common(g, node) &&
                      !is_return_premature(g, node);
    bool is_sent_elsewhere = intent->by_operator && intent->target != node;
    bool is_rescue = s->runs && node != g->owner;

    if (!is_rescue) { /* What forbids a start is no reason to end a rescued instance. */
        bool is_free = is_commanded(intent, node) ||
                       (node != g->owner && group_is_hold_lifted(g, HOLD_FAILED_STARTS));

        s->backs_off = !is_free && timeout_in_start_backoff(g, node);
        s->lacks = lacks_prerequisite(g, intent, node);
    }
    s->unhealthy = is_unhealthy(g, intent, node);
    s->maintenance = g->node[node].maintenance.why[0] != '\0' && node != g->owner;
    s->starting = is_resource_awaited(g, node) && !s->lacks && !is_sent_elsewhere;
    s->fails = count_failures(g, node);
    s->forbidden = !s->runs && !is_allowed && !is_target;
    s->rank = 1 + transition_find(g, node);
}

/* Describes a node to the decision table. `s` is zeroed. */
static void gather_server(
    const struct group *g, const struct group_intent *intent, int node, struct situation_server *s)
{
    bool is_owner = node == g->owner;
    bool is_restarted = is_owner && g->restart_why[0] != '\0';
    bool has_repair = g->repair.why != NULL && g->repair.node == node;

    gather_instance(g, intent, node, s);
    gather_fitness(g, intent, node, s);
    s->ordered = g->wanted == GROUP_WANT_STOPPED || is_restarted;
    s->drilled = intent->fences && is_owner && node != intent->target;
    s->upkeep = has_repair && g->rules.remediation[g->repair.remediation].on_any;
}

/* Returns true if no move may begin: in a stop, and in a pause once the running move has ended. */
bool facts_is_held(const struct group *g)
{
    return g->wanted != GROUP_WANT_RUNNING && g->now_ms >= g->pause_at_ms;
}

bool facts_has_better_probes(const struct group *g, int node)
{
    return serving_judge_health(g, g->owner) == GROUP_NO &&
           (serving_judge_health(g, node) != GROUP_NO ||
            group_is_hold_lifted(g, HOLD_COMMON_FAULT));
}

/* Returns the target of a failover that waits for an operator to approve it or to confirm an
 * unreachable node as stopped. Returns GROUP_NOBODY if no failover is waiting or still needed. */
static int find_pending_target(const struct group *g)
{
    if (g->owner == GROUP_NOBODY) {
        return GROUP_NOBODY;
    }

    bool is_wanted =
        g->node[g->owner].health.ok == GROUP_NO || g->alerts.wants == GROUP_MOVE_FAILOVER;
    bool awaits_approval = g->blocked == GROUP_BLOCKED_ASK && transition_needs_approval(g);
    int proposed = g->blocked_node, rival = facts_find_other_instance(g, g->owner);

    if (!is_wanted) {
        return GROUP_NOBODY;
    }
    if (awaits_approval && proposed != g->home && group_is_move_allowed(g, proposed) &&
        (g->node[proposed].health.ok == GROUP_YES || facts_has_better_probes(g, proposed))) {
        return proposed;
    }
    if (rival == GROUP_NOBODY || serving_is_seen(g, rival) || g->shadow) {
        return GROUP_NOBODY;
    }
    return admission_find_target(g, g->owner);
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

/* Returns true if a stop has failed only for a status check that may be blind. The check would be
 * as blind on the next node, so that no fence helps. */
static bool is_stop_only_unseen(const struct group *g, const struct situation *now)
{
    return now->stuck != GROUP_NOBODY && now->server[now->stuck].seen &&
           g->node[now->stuck].status.unseen_resource[0] != '\0';
}

static bool may_fence(
    const struct group *g, const struct group_intent *intent, const struct situation *now)
{
    bool is_recovering = group_is_recovering(g) && !intent->by_operator;

    if (g->rules.n_fences == 0 || g->now_ms < g->fence_ms) {
        return false;
    }
    if (intent->forced) {
        return true;
    }
    return !is_recovering && !can_cancel_move(g, now) && !would_hit_work(g, now) &&
           !is_stop_only_unseen(g, now);
}

/* Returns true if the group is held, and the owner's status is older than an instance on `node`.
 * Somebody may have moved the service by hand. */
static bool may_be_moved_to(const struct group *g, int node)
{
    const struct group_node_status *status = &g->node[node].status;

    if (g->wanted == GROUP_WANT_RUNNING || g->owner == GROUP_NOBODY) {
        return false;
    }
    return status->running == GROUP_YES && g->node[g->owner].status.seen_ms < status->since_ms;
}

/* Returns true if the decision table must wait until more is known. */
static bool is_unsure(const struct group *g, const struct group_intent *intent)
{
    bool is_halted = g->blocked == GROUP_BLOCKED_FROZEN || g->blocked == GROUP_BLOCKED_EPOCH;
    bool awaits_servers = silence_awaits_return(g) && !intent->by_operator;

    for (int i = 0; i < g->n_nodes; i++) {
        bool has_answered = g->node[i].status.running != GROUP_UNSURE;
        bool awaits_identity = has_answered && fencing_token_is_unverified(g, i);
        bool awaits_mount = g->wanted == GROUP_WANT_PAUSED && facts_runs_without_share(g, i);

        if (awaits_identity || awaits_mount || may_be_moved_to(g, i)) {
            return true;
        }
    }
    return g->phase == GROUP_SETTLING || is_halted || awaits_servers;
}

static bool does_other_node_run_all(const struct group *g)
{
    for (int i = 0; i < g->n_nodes; i++) {
        if (i != g->owner && serving_runs_all(g, i)) {
            return true;
        }
    }
    return false;
}

/* Returns true if a running instance elsewhere counts for more than the journal's owner. An owner
 * that Baton has not met may be off for a reason, and is spared while that instance is complete. */
static bool is_owner_outranked(const struct group *g, const struct situation *now)
{
    if (g->owner == GROUP_NOBODY) {
        return false;
    }

    bool is_unmet = !g->node[g->owner].status.met;

    if (now->may_fence && now->server[g->owner].fenceable) {
        return is_unmet && does_other_node_run_all(g);
    }
    return is_unmet || serving_is_rescued(g);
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
        bool is_stuck = now->server[i].stop_backs_off && !g->node[i].status.only_listened;
        bool has_stuck_standby = now->stuck != GROUP_NOBODY && now->stuck != g->owner;

        if (is_stuck && !has_stuck_standby) {
            now->stuck = i;
        }
    }
    tolerate_listeners(g, intent, now);
    now->target = wanted ? intent->target : find_pending_target(g);
    now->leaves = now->target != GROUP_NOBODY && !now->server[now->target].lacks;
    now->needs_approval = !wanted && transition_needs_approval(g);
    now->home = g->home;
    now->worked = g->moved_to;
    now->repair = g->repair.why != NULL && g->repair.node == g->owner;
    now->optional = !wanted && !g->awaits_rules && group_is_starting_optional(g);
    now->may_fence = may_fence(g, intent, now);
    now->held = facts_is_held(g) || g->blocked == GROUP_BLOCKED_JOURNAL;
    now->unsure = is_unsure(g, intent);
    now->recorded = is_owner_outranked(g, now);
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
    at = earliest_future_ms(g, at, timeout_owner_wait_ms(g));
    at = earliest_future_ms(
        g, at, silence_awaits_return(g) ? g->all_silent_ms + GROUP_RETURN_MS : 0);
    for (int i = 0; i < g->n_nodes; i++) {
        const struct group_node *n = &g->node[i];

        at = earliest_future_ms(g, at, timeout_next_stop_ms(g, i));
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

/* Keeps the failure of a node's service until the same check passes on that node. A check is a
 * probe, the start of a resource, or the status of the resources. A stopped service can't be
 * probed, so the failure outlasts stops and moves.
 *
 *   NONE → SUSPECTED → UNREPAIRED → NONE
 *
 * A start or repair also fails if its server dies or reboots. So the node is unrepaired only once
 * it has answered a later status check from the same boot. */
#include "engine/group/knowledge/internal.h"
#include "engine/group/memory.h"

/* Returns 0 for -1, which stands for the status. */
static uint32_t hash_probe(const struct group *g, int probe)
{
    if (probe < 0) {
        return 0;
    }
    return (uint32_t)(text_hash(TEXT_HASH, g->rules.probe[probe].name) % UINT32_MAX) + 1;
}

/* The seed differs, because a probe may have the name of a resource. */
static uint32_t hash_resource(const struct group *g, int resource)
{
    return (uint32_t)(text_hash(~TEXT_HASH, g->rules.resource[resource].name) % UINT32_MAX) + 1;
}

/* Returns the resource whose start is the node's failed check, or -1. */
static int find_resource(const struct group *g, int node)
{
    for (int i = 0; i < g->rules.n_resources; i++) {
        if (hash_resource(g, i) == g->node[node].standing.kept.check) {
            return i;
        }
    }
    return -1;
}

int standing_find_probe(const struct group *g, int node)
{
    uint32_t check = g->node[node].standing.kept.check;

    for (int i = 0; check != 0 && i < g->rules.n_probes; i++) {
        if (hash_probe(g, i) == check) {
            return i;
        }
    }
    return -1;
}

bool group_is_unrepaired(const struct group *group, int node)
{
    return group->node[node].standing.kept.unrepaired;
}

bool group_awaits_cure(const struct group *group, int node)
{
    return group_is_unrepaired(group, node) || group->node[node].standing.suspected;
}

/* A policy has seen a failure only after the event that brought it. */
bool standing_is_tolerated(const struct group *g, int node, int probe)
{
    const struct group_node_health *health = &g->node[node].health;

    return health->verdict == GROUP_YES && health->probe[probe].status == GROUP_FAIL &&
           health->probe[probe].since_ms < g->now_ms;
}

/* Returns how well a failure of the probe explains that of the service; 0: not at all. */
static int rank_probe(const struct group_probe_rules *rules)
{
    bool tests_service = rules->role == GROUP_ROLE_NONE || rules->role == GROUP_ROLE_CLIENTS;

    if (rules->needed) {
        return 3;
    }
    if (rules->own) {
        return 2;
    }
    return tests_service && rules->on == GROUP_ON_OWNER && !rules->only_warns;
}

/* Returns true if the probe has not run since Baton has started a part of the service with success.
 */
static bool is_result_outdated(const struct group *g, int node, int probe)
{
    const struct group_node *n = &g->node[node];

    for (int i = 0; i < group_count_essential(&g->rules) && !g->rules.probe[probe].needed; i++) {
        if (!g->rules.resource[i].address &&
            n->status.resource[i].history.verified_ms > n->health.probe[probe].seen_ms) {
            return true;
        }
    }
    return false;
}

/* Returns true if the probe only repeats what the status says: that a resource which it tests does
 * not run, or only for moments. */
static bool follows_from_status(const struct group *g, int node, int probe)
{
    const struct group_node *n = &g->node[node];
    bool tests_all = g->rules.probe[probe].role == GROUP_ROLE_CLIENTS;
    bool has_answered = g->rules.reply[n->health.probe[probe].reply].is_error;

    for (int i = 0; i < group_count_essential(&g->rules) && !has_answered; i++) {
        bool is_tested = tests_all || (g->rules.resource[i].probes >> probe & 1) != 0;
        bool runs = n->status.resource[i].status.state == GROUP_RESOURCE_RUNNING &&
                    !belief_is_crash_loop(g, node, i);

        if (is_tested && !runs && !g->rules.resource[i].address) {
            return true;
        }
    }
    return false;
}

/* Returns the failing probe that best explains the failure, or -1. Of equals it is the last to
 * fail, because the policy has put up with the others. */
static int choose_probe(const struct group *g, int node)
{
    const struct group_health *probe = g->node[node].health.probe;
    int best = -1, best_rank = 0;

    for (int i = 0; i < g->rules.n_probes; i++) {
        int rank = rank_probe(&g->rules.probe[i]);

        if (rank == 0 || probe[i].resting || probe[i].last != GROUP_FAIL ||
            is_result_outdated(g, node, i) || follows_from_status(g, node, i)) {
            continue;
        }
        bool is_later = rank == best_rank && probe[i].passed_ms > probe[best].passed_ms;

        if (rank > best_rank || is_later) {
            best = i;
            best_rank = rank;
        }
    }
    return best;
}

bool standing_is_working(const struct group *g, int node)
{
    uint32_t failed = group_failed_probes(g, node);

    for (int i = 0; i < g->rules.n_probes; i++) {
        const struct group_probe_rules *rules = &g->rules.probe[i];
        bool tests_port = rules->role == GROUP_ROLE_NONE && rules->answers;
        bool is_on_clients_path = tests_port || rules->role == GROUP_ROLE_CARRIER;

        if ((failed >> i & 1) != 0 && (rank_probe(rules) > 0 || is_on_clients_path)) {
            return false;
        }
    }
    return serving_works(g, node) && !serving_lacks_requirement(g, node);
}

/* Returns true if the service is down, and Baton has not tried to start it on `node` since. Once
 * the hold of a common fault has ended, an old try no longer counts. */
static bool is_untried(const struct group *g, int node)
{
    int64_t attempt_ms = g->node[node].standing.attempt_ms;
    bool is_outdated =
        (g->lifted_holds >> HOLD_COMMON_FAULT & 1) != 0 && g->now_ms - attempt_ms >= GROUP_KEEP_MS;

    return g->down_since_ms != GROUP_NEVER_MS && (attempt_ms < g->down_since_ms || is_outdated);
}

bool standing_has_untried_target(const struct group *g, int except)
{
    for (int i = 0; i < g->n_nodes; i++) {
        bool is_fit = g->node[i].health.ok == GROUP_YES && !serving_lacks_requirement(g, i);
        bool needs_approval = transition_needs_approval(g) && i != g->home;

        if (i != except && is_fit && !needs_approval && is_untried(g, i)) {
            /* The guards are false while a failover is starting the service on its target. */
            if (group_is_move_allowed(g, i) || group_is_failover_certain(g)) {
                return true;
            }
        }
    }
    return false;
}

bool standing_is_return(const struct group *g, int node)
{
    return node == g->home && g->owner != GROUP_NOBODY && g->owner != node &&
           group_awaits_cure(g, g->owner);
}

static void set_failure(struct group *g, int node, uint32_t check, const char *why)
{
    struct group_standing *s = &g->node[node].standing;

    s->kept.check = check;
    s->kept.passed_epoch = 0;
    s->failed_ms = g->now_ms;
    SET_TEXT(s->kept.why, why);
}

/* A service that fails without its share shows no fault of the node. */
static void suspect(struct group *g, int node, uint32_t check, const char *why)
{
    if (node == g->owner && !g->shadow && !storage_is_missing(g, node)) {
        set_failure(g, node, check, why);
        g->node[node].standing.suspected = true;
    }
}

/* Returns true if the node's failed check is not a probe that still counts against it. */
static bool is_probe_cured(const struct group *g, int node)
{
    const struct group_node *n = &g->node[node];
    int probe = standing_find_probe(g, node);

    if (probe < 0) {
        return true;
    }
    const struct group_health *h = &n->health.probe[probe];

    if (h->seen_ms <= n->standing.failed_ms) {
        return false;
    }
    if (h->last == GROUP_OK) {
        return h->status != GROUP_FAIL;
    }
    return node == g->owner && standing_is_tolerated(g, node, probe);
}

/* Returns true if a start has seen the probe pass on the node since its last periodic run. */
static bool has_start_opened(const struct group *g, int node, int probe)
{
    const struct group_node *n = &g->node[node];

    for (int i = 0; i < g->rules.n_resources; i++) {
        const struct group_resource *r = &n->status.resource[i];

        if ((g->rules.resource[i].probes >> probe & 1) != 0 && !g->rules.resource[i].address) {
            return r->status.state == GROUP_RESOURCE_RUNNING &&
                   r->history.verified_ms > n->health.probe[probe].seen_ms;
        }
    }
    return false;
}

void standing_suspect(struct group *g, int node, const char *why)
{
    const struct group_step_state *step = &g->operation.step;
    bool is_in_operation = progress_is_on_node(g, node);
    bool has_start_failed = step->kind == GROUP_STEP_START && step->status == GROUP_STEP_FAILED;
    uint32_t uncured = is_in_operation ? recheck_failed_probes(g) : 0;
    int probe = choose_probe(g, node);

    if (probe < 0 && uncured != 0) {
        probe = __builtin_ctz(uncured);
    }
    if (probe >= 0 || !is_in_operation || !has_start_failed) {
        suspect(g, node, hash_probe(g, probe), why);
    } else if (
        !is_probe_cured(g, node) && !has_start_opened(g, node, standing_find_probe(g, node))) {
        suspect(g, node, g->node[node].standing.kept.check, why); /* It has not passed since. */
    } else {
        suspect(g, node, hash_resource(g, step->action), why);
    }
}

void standing_begin_attempt(struct group *g, int node)
{
    g->node[node].standing.attempt_ms = g->now_ms;
    g->node[node].standing.boot = g->node[node].status.known_boot;
}

void standing_restore(struct group *g, const struct group_memory *memory, int node)
{
    g->node[node].standing.kept = memory->failure[node];
}

void standing_assume(struct group *g, int node)
{
    set_failure(g, node, 0, "its last start or repair has failed");
    g->node[node].standing.kept.unrepaired = true;
}

static void end_failure(struct group *g, struct group_effects *fx, int node, const char *why)
{
    struct group_standing *s = &g->node[node].standing;

    if (s->kept.unrepaired) {
        effects_add_note(g, fx, node, GROUP_NOTE_REPAIRED, why);
    }
    s->kept = (struct group_failure){0};
    s->suspected = false;
}

void standing_handle_response(
    struct group *g, struct group_effects *fx, int node, int64_t requested_ms)
{
    struct group_node *n = &g->node[node];
    struct group_standing *s = &n->standing;
    bool has_rebooted = s->boot != 0 && s->boot != n->status.known_boot;

    if (n->status.shutting_down && node == g->owner && s->epoch == g->epoch) {
        end_failure(g, fx, node, "the service has failed because the server is shutting down");
    }
    if (has_rebooted || n->status.shutting_down) {
        s->suspected = false;
        s->attempt_ms = 0;
    }
    s->boot = n->status.known_boot;
    if (!s->suspected || requested_ms < s->failed_ms) {
        return;
    }
    if (!s->kept.unrepaired) {
        s->epoch = g->epoch;
        effects_add_notice(
            fx, GROUP_NOTICE_NOTED, node, "%s is unrepaired: %s", n->name, s->kept.why);
    }
    s->suspected = false;
    s->kept.unrepaired = true;
    effects_add_note(g, fx, node, GROUP_NOTE_UNREPAIRED, s->kept.why)->value[0] = s->kept.check;
}

/* Returns true if only the policy's `health` finds fault with the owner, and a repair has not
 * changed that. */
static bool has_verdict_outlasted_repair(const struct group *g)
{
    const struct group_node *n = &g->node[g->owner];
    bool was_repaired = n->fsm.state == FSM_DEGRADED && n->standing.attempt_ms >= n->fsm.since_ms;

    return was_repaired && n->health.verdict == GROUP_NO && group_failed_probes(g, g->owner) == 0 &&
           serving_works(g, g->owner);
}

void standing_begin_move(struct group *g, struct group_effects *fx)
{
    int target = g->intent.target;

    if (g->intent.by_operator || g->owner == GROUP_NOBODY) {
        return;
    }
    if (g->intent.kind == GROUP_MOVE_FAILBACK && group_is_unrepaired(g, target)) {
        g->node[target].standing.kept.retried = true;
        effects_add_note(g, fx, target, GROUP_NOTE_RETRIED, "an all-clear tries the node again");
    }
    if (g->intent.kind != GROUP_MOVE_FAILOVER || group_awaits_cure(g, g->owner) ||
        !serving_runs_all(g, g->owner)) {
        return;
    }
    int probe = choose_probe(g, g->owner);

    if (probe >= 0) {
        /* A node that is left without a repair keeps its failed probe, but is not unrepaired. */
        set_failure(g, g->owner, hash_probe(g, probe), g->node[g->owner].health.why);
    } else if (has_verdict_outlasted_repair(g)) {
        suspect(g, g->owner, 0, g->node[g->owner].health.why);
    }
}

void standing_handle_start(struct group *g, struct group_effects *fx, int node)
{
    if (serving_runs_all(g, node) && is_probe_cured(g, node)) {
        end_failure(g, fx, node, "the service has started, and the failed check has passed");
    }
}

/* Returns true if each probe that a failed start may have waited for has run since, and passed. */
static bool have_probes_passed(const struct group *g, int node)
{
    const struct group_node *n = &g->node[node];

    for (int i = 0; i < g->rules.n_probes; i++) {
        const struct group_probe_rules *rules = &g->rules.probe[i];
        const struct group_health *h = &n->health.probe[i];
        bool is_relevant = rank_probe(rules) > 0 && rules->on == GROUP_ON_OWNER && !rules->seldom;
        bool fails = h->last == GROUP_FAIL && !standing_is_tolerated(g, node, i);
        bool is_open = fails || h->seen_ms <= n->standing.failed_ms;

        if (is_relevant && is_open) {
            return false;
        }
    }
    return true;
}

static bool is_cured(const struct group *g, int node)
{
    const struct group_node *n = &g->node[node];
    bool is_probe = standing_find_probe(g, node) >= 0;

    if (node != g->owner) {
        return is_probe && is_probe_cured(g, node);
    }
    if (progress_is_on_node(g, node) || !serving_runs_all(g, node) ||
        n->status.seen_ms <= n->standing.failed_ms) {
        return false;
    }
    return is_probe ? is_probe_cured(g, node) : have_probes_passed(g, node);
}

/* Returns true if the owner has started the resource, and it works. A probe of the policy may test
 * any resource but an address. */
static bool works_on_owner(const struct group *g, int resource)
{
    const struct group_node *n = &g->node[g->owner];

    for (int i = 0; i < g->rules.n_probes && !g->rules.resource[resource].address; i++) {
        if (rank_probe(&g->rules.probe[i]) == 1 && n->health.probe[i].last == GROUP_FAIL &&
            !standing_is_tolerated(g, g->owner, i)) {
            return false;
        }
    }
    return !progress_is_on_node(g, g->owner) &&
           n->status.resource[resource].condition.value == CONDITION_WORKING;
}

/* Returns true if the check that has failed on `node` passes on the owner. */
static bool passes_on_owner(const struct group *g, int node)
{
    int probe = standing_find_probe(g, node), resource = find_resource(g, node);

    if (resource >= 0) {
        return works_on_owner(g, resource);
    }
    if (probe < 0) { /* A resource in a crash loop runs for moments. */
        return g->node[g->owner].failures.proven && standing_is_working(g, g->owner);
    }
    const struct group_health *h = &g->node[g->owner].health.probe[probe];

    /* A witness may only have connected, before the controller has its own answer. */
    return h->last == GROUP_OK &&
           (group_reply_is_witnessed(h->reply) ? h->status == GROUP_OK : h->status != GROUP_FAIL);
}

/* Notices that the owner's last start or repair, which ended well, has not cured the service. */
static void review_attempt(struct group *g)
{
    const struct group_node *n = &g->node[g->owner];
    bool fails_after_attempt = n->health.ok == GROUP_NO && n->standing.attempt_ms != 0;
    bool is_at_rest = g->wanted == GROUP_WANT_RUNNING && !group_is_busy(g);
    int probe;

    if (!fails_after_attempt || !is_at_rest || group_awaits_cure(g, g->owner) ||
        !serving_is_seen(g, g->owner)) {
        return;
    }
    probe = choose_probe(g, g->owner);
    bool has_relapsed = n->failures.given_up && n->status.failing_ms != 0;
    bool has_never_passed = probe >= 0 && n->health.probe[probe].status == GROUP_FAIL &&
                            n->health.probe[probe].passed_ms < n->standing.attempt_ms &&
                            n->health.probe[probe].since_ms >= n->health.since_ms;

    if (has_relapsed || has_never_passed) {
        suspect(g, g->owner, hash_probe(g, probe), n->health.why);
    }
}

static void update_failure(struct group *g, struct group_effects *fx, int node)
{
    struct group_standing *s = &g->node[node].standing;
    bool has_other_owner = g->owner != GROUP_NOBODY && g->owner != node;

    if (g->node[node].status.running == GROUP_UNSURE) {
        s->suspected = false;
    }
    if (is_cured(g, node)) {
        end_failure(g, fx, node, "the failed check has passed");
    } else if (has_other_owner && s->kept.passed_epoch == 0 && passes_on_owner(g, node)) {
        s->kept.passed_epoch = g->epoch;
        if (s->kept.unrepaired) {
            effects_add_note(
                g, fx, node, GROUP_NOTE_OWN_FAULT, "the failed check passes on the active node");
        }
    }
}

void standing_update(struct group *g, struct group_effects *fx)
{
    for (int i = 0; i < g->n_nodes; i++) {
        if (g->node[i].standing.kept.why[0] != '\0') {
            update_failure(g, fx, i);
        }
    }
    if (g->owner != GROUP_NOBODY) {
        review_attempt(g);
    }
}

/* Returns whether the owner accepts connections on a port; GROUP_UNSURE if no probe tests one. */
static enum group_answer is_any_port_open(const struct group *g)
{
    enum group_answer answer = GROUP_UNSURE;

    for (int i = 0; i < g->rules.n_probes; i++) {
        const struct group_health *h = &g->node[g->owner].health.probe[i];

        if (g->rules.probe[i].own && g->rules.probe[i].response_timeout_ms > 0) {
            if (h->last == GROUP_OK || g->rules.reply[h->reply].is_error ||
                has_start_opened(g, g->owner, i)) {
                return GROUP_YES;
            }
            answer = GROUP_NO;
        }
    }
    return answer;
}

/* The start of an address also fails if the service answers there with an error. Only the next
 * report shows whether the node has the address. */
static bool lacks_address(const struct group *g, int resource)
{
    const struct group_node_status *status = &g->node[g->owner].status;
    const struct group_resource *r = &status->resource[resource];
    bool has_just_failed =
        r->status.state == GROUP_RESOURCE_FAILED && r->condition.since_ms == status->seen_ms;

    return g->rules.resource[resource].address && !condition_is_in_place(g, r) && !has_just_failed;
}

/* Returns true if clients can connect to some resource of the owner. A service without a port
 * counts while it runs and its checks pass. */
static bool accepts_connections(const struct group *g)
{
    const struct group_node *n = &g->node[g->owner];
    enum group_answer is_open = is_any_port_open(g);

    if (!serving_is_seen(g, g->owner) || n->status.running == GROUP_NO ||
        serving_find_lost_requirement(g, g->owner) >= 0) {
        return false;
    }
    for (int i = 0; i < g->rules.n_resources; i++) {
        if (lacks_address(g, i)) {
            return false;
        }
    }
    if (is_open == GROUP_UNSURE) {
        return serving_works(g, g->owner);
    }
    return is_open == GROUP_YES;
}

bool standing_is_common(const struct group *g, int node)
{
    const struct group_failure *failure = &g->node[node].standing.kept;

    if (failure->why[0] == '\0' || g->owner == GROUP_NOBODY || g->owner == node ||
        group_is_hold_lifted(g, HOLD_COMMON_FAULT)) {
        return false;
    }
    return failure->passed_epoch == 0 && g->node[g->owner].health.ok != GROUP_YES &&
           accepts_connections(g) && serving_compare_servers(g, g->owner, node) < 0;
}

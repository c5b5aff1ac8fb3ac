/* Judges a start or repair after its last step, by a new status and a new run of the failed probes.
 * The operation lasts until then, so neither a second attempt nor a move rests on older results. */
#include "engine/group/knowledge/internal.h"

#define WARM_UP_MS 5000 /* the time to pass, for a probe that has no start period */
#define REPEAT_MS  500  /* the first delay between the runs of a probe */

static bool tests_service(const struct group_probe_rules *rules)
{
    return rules->own || (rules->custom && !rules->optional);
}

/* Returns the bit set of the probes whose failure stands on some node. */
static uint32_t find_standing_probes(const struct group *g)
{
    uint32_t probes = 0;

    for (int node = 0; node < g->n_nodes; node++) {
        int probe = standing_find_probe(g, node);

        if (probe >= 0 && g->rules.probe[probe].on == GROUP_ON_OWNER) {
            probes |= UINT32_C(1) << probe;
        }
    }
    return probes;
}

/* Returns the probes of the service if only the policy's `health` has caused the repair. It may
 * have read the value of any of them. */
static uint32_t find_verdict_probes(const struct group *g)
{
    const struct group_operation *op = &g->operation;
    bool has_other_cause = !op->was_whole || op->failed_probes != 0;
    uint32_t probes = 0;

    if (has_other_cause || op->node != g->owner || g->node[op->node].health.verdict != GROUP_NO) {
        return 0;
    }
    for (int i = 0; i < g->rules.n_probes; i++) {
        if (tests_service(&g->rules.probe[i])) {
            probes |= UINT32_C(1) << i;
        }
    }
    return probes;
}

/* Returns the probes that must pass within their start period. One that has never passed may be
 * mistyped. */
static uint32_t find_starting_probes(const struct group *g)
{
    int node = g->operation.node;
    uint32_t probes = 0;

    for (int i = 0; i < g->rules.n_probes; i++) {
        probes |= (uint32_t)group_is_warming_up(g, node, i) << i;
    }
    return probes & ~g->node[node].status.unproven_probes;
}

static uint32_t select_probes(const struct group *g)
{
    uint32_t standing = find_standing_probes(g) | find_verdict_probes(g), probes = 0;

    for (int i = 0; i < g->rules.n_probes; i++) {
        const struct group_probe_rules *rules = &g->rules.probe[i];
        const struct group_health *h = &g->node[g->operation.node].health.probe[i];
        bool has_failed = h->status == GROUP_FAIL || h->last == GROUP_FAIL || (standing >> i & 1);
        bool may_be_cured = tests_service(rules) || rules->on == GROUP_ON_OWNER ||
                            progress_has_operation(g, DECISION_REPAIR);

        if (has_failed && may_be_cured && !h->resting && rules->role != GROUP_ROLE_ALERT &&
            !rules->optional) {
            probes |= UINT32_C(1) << i;
        }
    }
    return probes;
}

/* Returns the probes of the resources that a restart has left running. */
static uint32_t find_spared_probes(const struct group *g)
{
    uint32_t probes = 0;

    for (int i = 0; i < g->rules.n_resources; i++) {
        if (g->operation.restart[i] == GROUP_RESTART_SPARED) {
            probes |= g->rules.resource[i].probes;
        }
    }
    return probes & ~g->node[g->operation.node].status.unproven_probes;
}

static void run_probes(struct group *g, struct group_effects *fx, uint32_t probes)
{
    struct group_recheck *r = &g->operation.recheck;
    int64_t delay_ms = (g->now_ms - r->began_ms) / 10;

    r->awaited = probes;
    r->repeat_ms = g->now_ms + (delay_ms > REPEAT_MS ? delay_ms : REPEAT_MS);
    if (probes != 0) {
        effects_add_probes(fx, g->operation.node, probes);
    }
}

static bool has_step_failed(const struct group *g)
{
    return g->operation.step.status == GROUP_STEP_FAILED &&
           g->operation.step.kind == GROUP_STEP_REMEDIATION;
}

void recheck_begin(struct group *g, struct group_effects *fx)
{
    struct group_operation *op = &g->operation;
    bool is_side_repair =
        op->step.kind != GROUP_STEP_START && g->node[op->node].standing.attempt_ms < op->began_ms;
    uint32_t starting = 0;

    if (!is_side_repair && !has_step_failed(g)) {
        start_period_begin(g, op->node);
        starting = find_starting_probes(g);
    }
    op->recheck = (struct group_recheck){
        .active = true,
        .began_ms = g->now_ms,
        .due_ms = g->now_ms + (has_step_failed(g) ? GROUP_SILENT_MS : GROUP_LEAVE_MS),
        .probes = select_probes(g) | starting | find_spared_probes(g),
        .starting = starting,
        /* A start ends with a status of its own resource. systemd may have stopped others. */
        .awaits_status = op->step.kind == GROUP_STEP_REMEDIATION || find_spared_probes(g) != 0,
    };
    for (uint32_t left = starting; left != 0; left &= left - 1) {
        int64_t due_ms = start_period_end_ms(g, op->node, __builtin_ctz(left)) + GROUP_LEAVE_MS;

        op->recheck.due_ms = due_ms > op->recheck.due_ms ? due_ms : op->recheck.due_ms;
    }
    node_restart_counts(g, op->node, op->recheck.probes);
    run_probes(g, fx, op->recheck.probes);
    if (op->recheck.awaits_status) {
        effects_add_status_check(fx, op->node);
    }
}

bool recheck_handle_probe(struct group *g, int node, int probe)
{
    if (!progress_is_on_node(g, node)) {
        return false;
    }
    g->operation.recheck.awaited &= ~(UINT32_C(1) << probe);
    return (g->operation.recheck.probes >> probe & 1) != 0;
}

void recheck_handle_response(struct group *g, int node, int64_t requested_ms)
{
    if (progress_is_on_node(g, node) && requested_ms >= g->operation.recheck.began_ms) {
        g->operation.recheck.awaits_status = false;
    }
}

uint32_t recheck_failed_probes(const struct group *g)
{
    int node = g->operation.node;
    uint32_t failed = group_failed_probes(g, node) | find_standing_probes(g);

    for (int i = 0; i < g->rules.n_probes; i++) {
        bool is_tolerated = g->rules.probe[i].only_warns || standing_is_tolerated(g, node, i);

        if (!tests_service(&g->rules.probe[i]) || is_tolerated ||
            g->node[node].health.probe[i].last != GROUP_FAIL) {
            failed &= ~(UINT32_C(1) << i);
        }
    }
    return failed & g->operation.recheck.probes;
}

/* Returns the probes that still get time to pass. After its start period, a probe runs until it
 * counts as failed. */
static uint32_t find_warming_probes(const struct group *g)
{
    const struct group_recheck *r = &g->operation.recheck;
    int node = g->operation.node;
    uint32_t probes = g->now_ms < r->began_ms + WARM_UP_MS ? recheck_failed_probes(g) : 0;

    probes &= ~r->starting;
    if (condition_find(g, node, CONDITION_FAILED) >= 0) {
        return probes;
    }
    for (uint32_t left = r->starting; left != 0; left &= left - 1) {
        int i = __builtin_ctz(left);
        const struct group_health *h = &g->node[node].health.probe[i];
        bool is_open = group_is_warming_up(g, node, i) || h->status != GROUP_FAIL;

        if (h->last == GROUP_FAIL && is_open && !standing_is_tolerated(g, node, i)) {
            probes |= UINT32_C(1) << i;
        }
    }
    return probes;
}

static uint32_t find_failing_spared_probes(const struct group *g)
{
    uint32_t failing = 0;

    for (int i = 0; i < g->rules.n_probes; i++) {
        failing |= (uint32_t)(g->node[g->operation.node].health.probe[i].last == GROUP_FAIL) << i;
    }
    return failing & find_spared_probes(g);
}

/* Returns true if a probe has failed just now, on a node that the policy still calls healthy. The
 * policy sees a result only after the event that has brought it. */
static bool awaits_verdict(const struct group *g)
{
    const struct group_node_health *health = &g->node[g->operation.node].health;

    for (int i = 0; i < g->rules.n_probes; i++) {
        bool has_just_failed =
            health->probe[i].last == GROUP_FAIL && health->probe[i].seen_ms == g->now_ms;

        if (has_just_failed && (g->operation.recheck.probes >> i & 1) != 0) {
            return health->verdict == GROUP_YES;
        }
    }
    return false;
}

bool recheck_advance(struct group *g, struct group_effects *fx)
{
    const struct group_recheck *r = &g->operation.recheck;
    int node = g->operation.node;

    if (g->now_ms >= r->due_ms || !serving_is_seen(g, node)) {
        return true;
    }
    if (r->awaits_status || r->awaited != 0 || awaits_verdict(g)) {
        return false;
    }
    bool is_whole =
        node == g->owner ? serving_runs_all(g, node) : g->node[node].health.verdict == GROUP_YES;
    uint32_t open = find_failing_spared_probes(g);
    bool has_stopped = group_find_resource(g, node, GROUP_RESOURCE_STOPPED) >= 0;

    if (open != 0 && (has_stopped || g->now_ms >= r->began_ms + GROUP_RECONNECT_MS)) {
        return true;
    }
    if (open == 0 && !has_step_failed(g) && is_whole) {
        open = find_warming_probes(g);
    }
    if (open == 0) {
        return true;
    }
    if (g->now_ms >= r->repeat_ms) {
        run_probes(g, fx, open);
    }
    return false;
}

int64_t recheck_next_wakeup_ms(const struct group *g)
{
    if (awaits_verdict(g)) {
        return g->now_ms + 1;
    }
    return earliest_future_ms(g, g->operation.recheck.due_ms, g->operation.recheck.repeat_ms);
}

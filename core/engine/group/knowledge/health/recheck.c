/* Judges a start or repair after its last step, by a new status and a new run of the failed probes.
 * The operation lasts until then, so neither a second attempt nor a move rests on older results. */
#include "engine/group/knowledge/internal.h"

#define WARM_UP_MS 5000 /* a service that has just started may fail its probes for this long */
#define REPEAT_MS  500  /* delay between the runs of a probe during the warm-up */

static bool tests_service(const struct group_probe_rules *rules)
{
    return rules->own || rules->custom;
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

static uint32_t select_probes(const struct group *g)
{
    uint32_t standing = find_standing_probes(g) | find_verdict_probes(g), probes = 0;

    for (int i = 0; i < g->rules.n_probes; i++) {
        const struct group_probe_rules *rules = &g->rules.probe[i];
        const struct group_health *h = &g->node[g->operation.node].health.probe[i];
        bool has_failed = h->status == GROUP_FAIL || h->last == GROUP_FAIL || (standing >> i & 1);
        bool may_be_cured = tests_service(rules) || rules->on == GROUP_ON_OWNER ||
                            progress_has_operation(g, DECISION_REPAIR);

        if (has_failed && may_be_cured && !h->resting && rules->role != GROUP_ROLE_ALERT) {
            probes |= UINT32_C(1) << i;
        }
    }
    return probes;
}

static void run_probes(struct group *g, struct group_effects *fx, uint32_t probes)
{
    g->operation.recheck.awaited = probes;
    g->operation.recheck.repeat_ms = g->now_ms + REPEAT_MS;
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

    op->recheck = (struct group_recheck){
        .active = true,
        .began_ms = g->now_ms,
        .due_ms = g->now_ms + (has_step_failed(g) ? GROUP_SILENT_MS : GROUP_LEAVE_MS),
        .probes = select_probes(g),
        /* A start ends with a status of its own. */
        .awaits_status = op->step.kind == GROUP_STEP_REMEDIATION,
    };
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

/* Returns the probes that get time to pass. A repair of a healthy node is for a probe that only
 * warns, such as that of a virus scanner. */
static uint32_t find_warming_probes(const struct group *g)
{
    const struct group_operation *op = &g->operation;

    if (op->step.kind == GROUP_STEP_REMEDIATION && g->node[op->node].health.verdict == GROUP_YES) {
        return group_failed_probes(g, op->node) & op->recheck.probes;
    }
    return recheck_failed_probes(g);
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
    bool may_warm_up = g->now_ms < r->began_ms + WARM_UP_MS && !has_step_failed(g) && is_whole;

    if (!may_warm_up || find_warming_probes(g) == 0) {
        return true;
    }
    if (g->now_ms >= r->repeat_ms) {
        run_probes(g, fx, find_warming_probes(g));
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

/* Counts the failed starts, failed stops and repairs of a node, from which the back-offs follow. */
#include "engine/group/knowledge/internal.h"

#include <string.h>

void failures_count_start(struct group *g, int node)
{
    struct group_failures *f = &g->node[node].failures;

    f->starts++;
    f->start_backoff_ms = g->now_ms + group_start_backoff_ms(f->starts);
}

/* A service that is still starting may be recovering its data, which takes as long on any node. */
void failures_count_timeout(struct group *g, int node, int resource)
{
    bool runs = g->node[node].status.resource[resource].status.state == GROUP_RESOURCE_RUNNING;
    bool may_recover = !runs && !g->rules.resource[resource].address;

    for (int i = 0; i < g->n_nodes; i++) {
        g->node[i].failures.start_timeouts += i == node || may_recover;
    }
}

void failures_count_stop(struct group *g, int node, const char *why)
{
    struct group_failures *f = &g->node[node].failures;

    f->stops++;
    f->stop_was_planned = progress_is_planned(g) || progress_is_ordered(g);
    f->stop_failed_ms = g->now_ms;
    SET_TEXT(f->stop_error, why);
}

bool failures_count_unanswered(struct group *g, int node, int64_t began_ms)
{
    int64_t last_ms = g->node[node].failures.stop_unanswered_ms;

    g->node[node].failures.stop_unanswered_ms = g->now_ms;
    return last_ms != 0 && began_ms - last_ms < GROUP_STOP_AGAIN_MS;
}

/* Returns the service that a restart of the node is for, or NULL. */
static struct group_resource *find_failed_service(const struct group *g, int node, int remediation)
{
    int failed = condition_find(g, node, CONDITION_FAILED);
    bool is_service =
        failed >= 0 && failed < g->rules.n_resources && !g->rules.resource[failed].address;

    if (!is_service || !g->rules.remediation[remediation].restarts) {
        return nullptr;
    }
    return &g->node[node].status.resource[failed];
}

static bool has_repaired_service(const struct group *g, int node, int64_t since_ms)
{
    for (int i = 0; i < g->rules.n_resources; i++) {
        if (g->node[node].status.resource[i].repaired_ms >= since_ms) {
            return true;
        }
    }
    return false;
}

/* The restarts that have cured other services do not count against this one. */
static bool is_first_restart(const struct group *g, int node, int remediation)
{
    const struct group_resource *r = find_failed_service(g, node, remediation);
    int64_t first_ms = g->node[node].failures.first_repair_ms[remediation];

    if (r == nullptr || g->node[node].failures.vain_repairs[remediation] > 0) {
        return false;
    }
    return r->repaired_ms < first_ms && has_repaired_service(g, node, first_ms);
}

void failures_count_repair(struct group *g, int node, int remediation)
{
    struct group_failures *f = &g->node[node].failures;
    struct group_resource *failed = find_failed_service(g, node, remediation);

    if (failed != nullptr) {
        failed->repaired_ms = g->now_ms;
    }
    if (f->repairs[remediation] == 0 || g->now_ms - f->first_repair_ms[remediation] >=
                                            g->rules.remediation[remediation].within_ms) {
        f->repairs[remediation] = 0;
        f->first_repair_ms[remediation] = g->now_ms;
    }
    f->repairs[remediation]++;
    f->vain_repairs[remediation] += node == g->owner;
}

void failures_pause_repair(struct group *g)
{
    const struct group_operation *op = &g->operation;
    uint32_t failed = group_failed_probes(g, op->node);
    int64_t pause_ms = failed != 0 ? 0 : GROUP_START_PERIOD_MS;

    if (!progress_has_operation(g, DECISION_REPAIR)) {
        return;
    }
    for (int i = 0; i < g->rules.n_probes; i++) {
        if ((failed >> i & 1) != 0 && g->rules.probe[i].start_period_ms > pause_ms) {
            pause_ms = g->rules.probe[i].start_period_ms;
        }
    }

    const struct group_remediation_rules *rules = &g->rules.remediation[g->move.remediation];

    if (rules->pauses) {
        int64_t paused_ms = g->now_ms + pause_ms;
        int64_t allowed_ms = op->began_ms + rules->within_ms / rules->attempts_max;

        g->node[op->node].failures.next_repair_ms[g->move.remediation] =
            paused_ms < allowed_ms ? paused_ms : allowed_ms;
    }
}

bool group_is_repair_spent(const struct group *group, int node, int remediation)
{
    const struct group_remediation_rules *rules = &group->rules.remediation[remediation];

    return rules->last_resort ||
           group->node[node].failures.vain_repairs[remediation] >= rules->attempts_max ||
           failures_is_at_limit(group, node, remediation);
}

bool failures_is_at_limit(const struct group *g, int node, int remediation)
{
    const struct group_remediation_rules *rules = &g->rules.remediation[remediation];
    const struct group_failures *f = &g->node[node].failures;

    return f->repairs[remediation] >= rules->attempts_max &&
           g->now_ms - f->first_repair_ms[remediation] < rules->within_ms &&
           !is_first_restart(g, node, remediation);
}

static bool has_new_fault(const struct group *g)
{
    return (group_failed_probes(g, g->owner) & ~g->node[g->owner].failures.left_probes) != 0;
}

void failures_count_try(struct group *g, int target)
{
    struct group_failures *f = &g->node[g->owner].failures;

    f->left_for = (has_new_fault(g) ? 0 : f->left_for) | 1u << target;
    f->left_probes |= group_failed_probes(g, g->owner);
}

bool failures_was_tried(const struct group *g, int target)
{
    return (g->node[g->owner].failures.left_for >> target & 1) != 0 && !has_new_fault(g);
}

static void reset_timeouts(struct group *g)
{
    for (int i = 0; i < g->n_nodes; i++) {
        g->node[i].failures.start_timeouts = 0;
    }
}

/* Returns true if the owner's service has started, and has kept running for a minute. Its data need
 * no recovery then, even if it is too busy to pass its probes. */
static bool has_lasting_start(const struct group *g)
{
    const struct group_node *n = &g->node[g->owner];
    bool has_started = n->start.ended_ms != 0 && n->start.ended_ms >= n->standing.attempt_ms;

    return has_started && serving_runs_all(g, g->owner) &&
           g->now_ms - n->status.since_ms >= GROUP_KEEP_MS;
}

void failures_update(struct group *g)
{
    if (g->owner == GROUP_NOBODY || group_is_busy(g)) {
        return;
    }
    if (has_lasting_start(g)) {
        reset_timeouts(g);
    }

    const struct group_node *n = &g->node[g->owner];
    struct group_failures *f = &g->node[g->owner].failures;

    for (int i = 0; f->left_probes != 0 && i < g->rules.n_probes; i++) {
        if (n->health.probe[i].status == GROUP_OK) {
            f->left_probes &= ~(UINT32_C(1) << i);
        }
    }
    if (n->fsm.state == FSM_ACTIVE && n->health.ok == GROUP_YES) {
        memset(f->vain_repairs, 0, sizeof f->vain_repairs);
        if (f->left_probes == 0 && g->now_ms - n->health.since_ms >= GROUP_KEEP_MS) {
            f->left_for = 0;
        }
    }
}

void failures_refund_repair(struct group *g, int node, int remediation)
{
    int *count = &g->node[node].failures.repairs[remediation];

    *count -= *count > 0;
}

void failures_exhaust_restarts(struct group *g, int node)
{
    struct group_failures *f = &g->node[node].failures;

    for (int i = 0; i < g->rules.n_remediations; i++) {
        if (g->rules.remediation[i].restarts) {
            f->repairs[i] = f->vain_repairs[i] = g->rules.remediation[i].attempts_max;
            f->first_repair_ms[i] = g->now_ms;
        }
    }
    failures_count_start(g, node);
}

void failures_reset_starts(struct group *g, int node)
{
    g->node[node].failures.starts = 0;
}

void failures_reset_stops(struct group *g, int node)
{
    g->node[node].failures.stops = 0;
}

void failures_reset_repairs(struct group *g, int node)
{
    struct group_failures *f = &g->node[node].failures;

    memset(f->repairs, 0, sizeof f->repairs);
    memset(f->next_repair_ms, 0, sizeof f->next_repair_ms);
    memset(f->vain_repairs, 0, sizeof f->vain_repairs);
}

void failures_reset_role(struct group *g, int node)
{
    g->node[node].failures.proven = g->node[node].failures.abandoned = false;
}

void failures_mark_proven(struct group *g, int node)
{
    struct group_failures *f = &g->node[node].failures;

    f->proven = true;
    f->given_up = false;
    f->starts = 0;
    reset_timeouts(g);
}

void failures_mark_given_up(struct group *g, int node)
{
    g->node[node].failures.given_up = true;
}

void failures_mark_abandoned(struct group *g, int node, bool abandoned)
{
    g->node[node].failures.abandoned = abandoned;
}

void failures_mark_reported(struct group *g, int node, bool reported)
{
    g->node[node].failures.instance_reported = reported;
}

/* Knows whether a node has the group's data at this moment. No earlier pass of the share's probe
 * counts for a start: the operation has the probe run again, and waits for the result. */
#include "internal.h"

#define FRESH_MS 1000 /* for so long, that result also counts for the operation's next starts */

uint32_t storage_list_probes(const struct group *g, int node)
{
    uint32_t probes = 0;

    for (int i = 0; i < g->rules.n_probes; i++) {
        const struct group_probe_rules *rules = &g->rules.probe[i];

        if (rules->role == GROUP_ROLE_SHARE && rules->needed &&
            !g->node[node].health.probe[i].resting) {
            probes |= UINT32_C(1) << i;
        }
    }
    return probes;
}

bool storage_is_missing(const struct group *g, int node)
{
    for (uint32_t left = storage_list_probes(g, node); left != 0; left &= left - 1) {
        if (g->node[node].health.probe[__builtin_ctz(left)].last == GROUP_FAIL) {
            return true;
        }
    }
    return false;
}

bool storage_is_unmounted(const struct group *g, int node)
{
    for (uint32_t left = storage_list_probes(g, node); left != 0; left &= left - 1) {
        const struct group_health *h = &g->node[node].health.probe[__builtin_ctz(left)];

        if (h->status == GROUP_FAIL && h->last == GROUP_FAIL && h->reply == GROUP_REPLY_UNMOUNTED) {
            return true;
        }
    }
    return false;
}

/* Returns the node whose storage the current step needs, or GROUP_NOBODY. An operation that will
 * start the service looks before its first step too, so that it changes nothing in vain. */
static int find_node(const struct group *g)
{
    const struct group_operation *op = &g->operation;
    bool restarts = progress_has_operation(g, DECISION_REPAIR) &&
                    g->rules.remediation[g->move.remediation].restarts;
    bool gives_service = restarts || progress_has_operation(g, DECISION_START) ||
                         progress_has_operation(g, DECISION_ADOPT);

    if (op->step.kind == GROUP_STEP_START || (gives_service && op->cursor == 0)) {
        return op->node;
    }

    bool is_first_stop = op->step.kind == GROUP_STEP_STOP && op->cursor > 0 &&
                         op->list[op->cursor - 1].kind != GROUP_STEP_KILL;

    if (is_first_stop && op->node == g->owner && progress_is_planned(g)) {
        return g->intent.target;
    }
    return GROUP_NOBODY;
}

bool storage_await_check(struct group *g, struct group_effects *fx)
{
    struct group_storage_check *check = &g->operation.storage;
    int node = g->shadow ? GROUP_NOBODY : find_node(g);
    bool is_fresh = check->ended_ms != 0 && g->now_ms - check->ended_ms <= FRESH_MS;

    if (check->awaited == 0 && node != GROUP_NOBODY && !is_fresh) {
        check->node = node;
        check->awaited = storage_list_probes(g, node);
        if (check->awaited != 0) {
            effects_add_probes(fx, node, check->awaited);
        }
    }
    return check->awaited != 0;
}

bool storage_apply_probe(struct group *g, int node, int probe)
{
    struct group_storage_check *check = &g->operation.storage;
    const struct group_health *h = &g->node[node].health.probe[probe];
    uint32_t bit = UINT32_C(1) << probe;

    if (g->operation.row != NULL && check->node == node && (check->awaited & bit) != 0) {
        bool is_forced = g->intent.forced || g->forced == node;
        bool has_data = h->last == GROUP_OK || (is_forced && h->reply == GROUP_REPLY_READ_ONLY);

        check->awaited &= ~bit;
        check->failed |= has_data ? 0 : bit;
        check->ended_ms = g->now_ms;
        return true;
    }

    bool is_certain = h->last == GROUP_OK || h->reply == GROUP_REPLY_UNMOUNTED;
    bool is_urgent = h->status == GROUP_UNKNOWN || g->down_since_ms != GROUP_NEVER_MS;

    return (storage_list_probes(g, node) & bit) != 0 && is_certain && is_urgent;
}

/* Answers how long a start or stop may take, and when a failed one is repeated. Changes nothing. */
#include "internal.h"

#define OWN_TIMEOUT_MARGIN_MS 2000 /* lets systemd or Windows report their timeout first */
#define FAILOVER_STOP_MS      60000
#define OPTIONAL_STOP_MS      5000 /* in a failover, which clients are waiting for */

/* Computes an exponential back-off: `first_ms` after the first attempt, multiplied by `factor` for
 * each further attempt, and capped at `most_ms`. */
int64_t group_backoff_ms(int64_t first_ms, int factor, int tries, int64_t most_ms)
{
    for (; tries > 1 && first_ms < most_ms; tries--) {
        first_ms *= factor;
    }
    return first_ms < most_ms ? first_ms : most_ms;
}

static int64_t add_margin(int64_t reported_ms)
{
    return reported_ms > 0 ? reported_ms + OWN_TIMEOUT_MARGIN_MS : GROUP_TIMEOUT_MS;
}

/* Returns the start timeout of a resource. During an outage it doubles after each timeout, so that
 * a long recovery can end, but only once each healthy node has been tried. */
int64_t timeout_start_ms(const struct group *g, int node, int resource)
{
    int64_t ms = g->rules.resource[resource].start_timeout_ms;
    bool may_grow = !progress_is_planned(g) && !standing_has_untried_target(g, node);
    int timeouts = may_grow ? g->node[node].failures.start_timeouts : 0;

    ms = ms > 0 ? ms : add_margin(g->node[node].status.resource[resource].status.start_timeout_ms);
    return group_backoff_ms(ms, 2, timeouts + 1, GROUP_DAY_MS);
}

int64_t timeout_stop_ms(const struct group *g, int node, int resource)
{
    int64_t ms = add_margin(g->node[node].status.resource[resource].status.stop_timeout_ms);
    bool may_take_long = progress_is_planned(g) && node == g->owner;

    if (g->rules.resource[resource].stop_timeout_ms > 0) {
        return g->rules.resource[resource].stop_timeout_ms;
    }
    if (g->rules.resource[resource].optional && g->intent.kind == GROUP_MOVE_FAILOVER) {
        return ms < OPTIONAL_STOP_MS ? ms : OPTIONAL_STOP_MS;
    }
    return ms < FAILOVER_STOP_MS || may_take_long ? ms : FAILOVER_STOP_MS;
}

int64_t timeout_job_ms(const struct group *g, int node, int resource)
{
    int64_t reported_ms = g->node[node].status.resource[resource].status.stop_timeout_ms;

    if (g->rules.resource[resource].stop_timeout_ms > 0) {
        return g->rules.resource[resource].stop_timeout_ms;
    }
    return reported_ms > 0 ? add_margin(reported_ms) : FAILOVER_STOP_MS;
}

/* Returns when a wait for the owner's service ends that began at `began_ms`. Without a healthy hot
 * standby, only the resource's own timeouts end it. */
int64_t timeout_hot_wait_ms(const struct group *g, int64_t began_ms)
{
    for (int i = 0; began_ms != 0 && i < g->n_nodes; i++) {
        if (i != g->owner && g->node[i].health.ok == GROUP_YES &&
            group_has_hot_standby(&g->rules)) {
            return began_ms + GROUP_HOT_WAIT_MS;
        }
    }
    return GROUP_NEVER_MS;
}

/* The same for the condition table's wait, which began with the outage. */
int64_t timeout_owner_wait_ms(const struct group *g)
{
    if (g->owner == GROUP_NOBODY) {
        return GROUP_NEVER_MS;
    }

    const struct group_node_health *health = &g->node[g->owner].health;
    bool has_failed_first = health->excused_ms == 0 && health->ok == GROUP_NO;

    return timeout_hot_wait_ms(g, has_failed_first ? health->since_ms : health->excused_ms);
}

int64_t group_start_backoff_ms(int fails)
{
    return group_backoff_ms(GROUP_RETRY_START_MS, 2, fails, GROUP_RETRY_START_MAX_MS);
}

bool timeout_in_start_backoff(const struct group *g, int node)
{
    const struct group_failures *f = &g->node[node].failures;

    return f->starts > 0 && g->now_ms < f->start_backoff_ms && !standing_is_return(g, node);
}

/* Returns when a failed stop may be retried. Each attempt on a serving node causes an outage, so
 * those attempts back off exponentially. */
int64_t timeout_next_stop_ms(const struct group *g, int node)
{
    const struct group_node *n = &g->node[node];

    if (n->failures.stops == 0) {
        return 0;
    }
    if (node != g->owner || !serving_works(g, node)) {
        return n->failures.stop_failed_ms + GROUP_STOP_RETRY_MS;
    }
    return n->failures.stop_failed_ms +
           group_backoff_ms(
               GROUP_STOP_AGAIN_MS, 4, n->failures.stops,
               serving_lacks_requirement(g, node) ? GROUP_AGAIN_MAX_MS : GROUP_DAY_MS);
}

/* Returns true if stopping the service has failed on the node, and the retry is not due yet. */
bool timeout_in_stop_backoff(const struct group *g, int node)
{
    bool is_being_fenced =
        progress_has_operation(g, DECISION_FENCE) && progress_is_on_node(g, node);
    bool awaits_fence = g->node[node].failures.stops > 0 && is_being_fenced;

    return g->now_ms < timeout_next_stop_ms(g, node) || awaits_fence;
}

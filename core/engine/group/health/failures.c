/* Counts the failed starts, failed stops and repairs of a node, from which the back-offs follow. */
#include "engine/group/internal.h"

#include <string.h>

void failures_count_start(struct group *g, int node, bool timed_out)
{
    struct group_failures *f = &g->node[node].failures;

    f->starts++;
    f->start_timeouts += timed_out;
    f->start_backoff_ms = g->now_ms + group_start_backoff_ms(f->starts);
}

void failures_count_stop(struct group *g, int node, const char *why)
{
    struct group_failures *f = &g->node[node].failures;

    f->stops++;
    f->stop_was_planned = intent_is_planned(g) || operation_is_ordered(g);
    f->stop_failed_ms = g->now_ms;
    SET_TEXT(f->stop_error, why);
}

bool failures_count_unanswered(struct group *g, int node, int64_t began_ms)
{
    int64_t last_ms = g->node[node].failures.stop_unanswered_ms;

    g->node[node].failures.stop_unanswered_ms = g->now_ms;
    return last_ms != 0 && began_ms - last_ms < GROUP_STOP_AGAIN_MS;
}

void failures_count_repair(struct group *g, int node, int remediation)
{
    struct group_failures *f = &g->node[node].failures;

    if (f->repairs[remediation] == 0 || g->now_ms - f->first_repair_ms[remediation] >=
                                            g->rules.remediation[remediation].within_ms) {
        f->repairs[remediation] = 0;
        f->first_repair_ms[remediation] = g->now_ms;
    }
    f->repairs[remediation]++;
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
            f->repairs[i] = g->rules.remediation[i].attempts_max;
            f->first_repair_ms[i] = g->now_ms;
        }
    }
    failures_count_start(g, node, false);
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
    memset(g->node[node].failures.repairs, 0, sizeof g->node[node].failures.repairs);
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
    for (int i = 0; i < g->n_nodes; i++) {
        g->node[i].failures.start_timeouts = 0;
    }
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

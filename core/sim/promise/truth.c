/* The truth: the headline, the messages and the history match what the client sees. */
#include "internal.h"

#include <stdlib.h>

#define SAME_MS 2000             /* the accuracy that batond(8) states */
#define FLAP_MS (32 * MINUTE_MS) /* the longest wait for "resolved" that baton-hooks(7) states */

/* True if the service has been visibly down for `ms`, and nobody has wanted that. */
static bool is_outage(const struct promise *p, int64_t ms)
{
    return has_lasted(p, p->proven, ms) && !has_occurred(p->stopped, p->sim->now_ms - ms);
}

/* True if the controller has seen nothing but a working service for `ms`. */
static bool is_calm(const struct promise *p, int64_t ms)
{
    if (p->status.owner == GROUP_NOBODY || !has_lasted(p, p->served, ms) ||
        !has_lasted(p, p->running, ms)) {
        return false;
    }

    const struct promise_node *owner = &p->node[p->status.owner];
    int64_t since_ms = p->sim->now_ms - ms;

    return has_lasted(p, owner->reachable, ms) && !has_occurred(owner->faulty, since_ms) &&
           !has_occurred(owner->hidden, since_ms);
}

/* 1. The headline matches the client, after the time that the probes need. */
static void check_headline(struct promise *p, const struct promise_report *report)
{
    /* Baton probes the service only on the owner, so an adopted instance has no results yet. */
    bool is_probed = p->sim->now_ms - p->owner_ms >= ANSWER_MS;

    if (!report->says_up) {
        p->shown.headline_ms = p->sim->now_ms;
    }
    if (!report->says_ok) {
        p->shown.check_ms = p->sim->now_ms;
    }
    if (is_outage(p, p->notice_ms) && p->sim->now_ms - p->shown.headline_ms >= p->notice_ms) {
        promise_break(p, PROMISE_TRUTH, "the service is down, and the headline does not say so");
    } else if (is_outage(p, p->notice_ms) && p->sim->now_ms - p->shown.check_ms >= p->notice_ms) {
        promise_break(p, PROMISE_TRUTH, "the service is down, and baton check finds no problem");
    } else if (report->says_down && is_probed && is_calm(p, p->notice_ms)) {
        promise_break(p, PROMISE_TRUTH, "the service works, and the headline says that it is down");
    }
}

/* 2. Each outage of over a minute causes a message. "Resolved" is true. */
static void check_outage_message(struct promise *p, const struct promise_report *report)
{
    if (report->resolved && is_outage(p, p->notice_ms)) {
        promise_break(p, PROMISE_TRUTH, "a message says \"resolved\", but the service is down");
    } else if (!p->shown.is_open && is_outage(p, p->notice_ms)) {
        promise_break(p, PROMISE_TRUTH, "no message reports an outage of over a minute");
    }
}

/* 2. So does each new lasting reason why a failover would not work. A loss that returns
 * soon, and before a message has called it over, is not new. */
static void check_risk_message(struct promise *p, const struct promise_report *report, int node)
{
    struct promise_node *n = &p->node[node];
    bool is_standby = node != p->status.owner && !orders_has_maintenance(p, node);
    bool is_known =
        (report->warned >> node & 1) != 0 && (!n->was_warned || n->healthy.before_ms < FLAP_MS);
    bool is_reported = is_known || p->shown.message_ms >= n->healthy.since_ms;

    n->was_warned = (report->warned >> node & 1) != 0;
    if (!is_standby || is_reported || !is_calm(p, 3 * p->notice_ms)) {
        n->owes_message = false;
    } else if (n->owes_message && has_lasted(p, n->lost, 2 * p->notice_ms)) {
        promise_break(
            p, PROMISE_TRUTH, "no message reports that %s can no longer take over",
            name_of(p, node));
    }
}

/* 4. The incidents, which the history, the page and the messages show, have the metric's outage. */
static void check_same_outage(struct promise *p)
{
    if (llabs(p->shown.incident_ms - p->shown.metric_ms) > SAME_MS + p->shown.skew_ms) {
        promise_break(
            p, PROMISE_TRUTH,
            "the incidents have an outage of %lld s, and the metric one of %lld s",
            (long long)p->shown.incident_ms / 1000, (long long)p->shown.metric_ms / 1000);
    }
}

/* 3. An outage in the history matches the client's within the detection time. It is judged once the
 * service is calm again, if one controller has seen all of it. */
static void check_history(struct promise *p, const struct promise_report *report)
{
    int64_t passed_ms = p->sim->now_ms - p->shown.report_ms;

    p->shown.history_ms += report->outage_ms;
    p->shown.incident_ms += report->incident_ms;
    p->shown.metric_ms += report->metric_ms;
    p->shown.down_ms += is_outage(p, p->notice_ms + passed_ms) ? passed_ms : 0;
    if (!is_calm(p, p->notice_ms)) {
        return;
    }

    int64_t longest_ms = p->sim->now_ms - p->shown.calm_ms;
    bool is_wrong = p->shown.history_ms < p->shown.down_ms - p->shown.skew_ms ||
                    p->shown.history_ms > longest_ms + p->shown.skew_ms;

    if (is_wrong && p->running.since_ms < p->shown.calm_ms) {
        promise_break(
            p, PROMISE_TRUTH,
            "the history has %lld s of an outage that took between %lld and %lld s",
            (long long)p->shown.history_ms / 1000, (long long)p->shown.down_ms / 1000,
            (long long)longest_ms / 1000);
    } else if (p->running.since_ms < p->shown.calm_ms) {
        check_same_outage(p);
    }
    p->shown.incident_ms = p->shown.metric_ms = 0;
    p->shown.history_ms = p->shown.down_ms = p->shown.skew_ms = 0;
    p->shown.named = 0;
    p->shown.calm_ms = p->sim->now_ms;
}

/* 3. The history names the server that failed, if that fault has shown. */
static void check_history_cause(struct promise *p, const struct promise_report *report)
{
    bool has_shown = p->proven.since_ms - p->served.since_ms < p->notice_ms;
    bool has_lost_record = p->is_rolled_back && p->running.since_ms >= p->served.since_ms;

    p->shown.named |= report->named;
    if (has_lost_record) { /* The controller came after the fault, and has only the backup. */
        p->failed_node = GROUP_NOBODY;
    }
    if (p->failed_node == GROUP_NOBODY || !has_shown || !is_outage(p, p->notice_ms)) {
        return;
    }
    if ((p->shown.named >> p->failed_node & 1) == 0) {
        promise_break(
            p, PROMISE_TRUTH, "the history does not name %s, which has failed",
            name_of(p, p->failed_node));
    }
    p->failed_node = GROUP_NOBODY;
}

void promise_check_report(struct promise *p, const struct promise_report *report)
{
    if (report->messages > 0) {
        p->shown.message_ms = p->sim->now_ms;
        p->shown.is_open = !report->resolved;
    }
    check_headline(p, report);
    check_outage_message(p, report);
    for (int i = 0; i < p->sim->n_nodes; i++) {
        check_risk_message(p, report, i);
    }
    check_history_cause(p, report);
    check_history(p, report);
    p->shown.report_ms = p->sim->now_ms;
}

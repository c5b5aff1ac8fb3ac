/* Reports the results of probes and status checks to the group, the journal and the log. */
#include "base/text.h"
#include "engine/controller/internal.h"

#include <string.h>

static void report_probe_change(
    struct controller *c, int node, int probe, enum group_outcome before,
    const struct group_health *health)
{
    struct group_record record = {
        .kind = GROUP_REC_PROBE,
        .node = node,
        .probe = probe,
        .from = (int)before,
        .to = (int)health->status};

    text_copy(record.name, sizeof record.name, c->group->rules.probe[probe].name);
    text_copy(record.text, sizeof record.text, health->detail);
    emit_record(c, &record);
}

/* Returns true for repeated successful heartbeats, most of which are not reported. */
static bool is_redundant_heartbeat(
    const struct controller *c, const struct controller_observation *seen)
{
    const struct group_health *health = &c->group->node[seen->node].health.probe[seen->probe];

    return c->group->rules.probe[seen->probe].role == GROUP_ROLE_HEARTBEAT &&
           seen->outcome == GROUP_OK && health->last == GROUP_OK &&
           health->run % CONTROLLER_HEARTBEAT_SAMPLE != 0;
}

static bool is_new_warning(const struct controller *c, const struct controller_observation *seen)
{
    const struct group_health *before = &c->group->node[seen->node].health.probe[seen->probe];
    struct group_health after = {.last = seen->outcome, .reply = seen->reply};
    bool is_same = before->reply == seen->reply || (group_reply_is_witnessed(before->reply) &&
                                                    group_reply_is_witnessed(seen->reply));

    return group_probe_warns(&c->group->rules, &after) && (before->last != GROUP_OK || !is_same);
}

void controller_report_probe(
    struct controller *controller, const struct controller_observation *observation)
{
    struct controller *c = controller;
    struct group_event event = controller_make_event(c, GROUP_EV_OBSERVED);
    int node = observation->node, probe = observation->probe;
    const struct group_health *health = &c->group->node[node].health.probe[probe];
    enum group_outcome before = health->status;
    bool redundant = is_redundant_heartbeat(c, observation);
    bool journaled = health->seen_ms == 0 || observation->outcome != health->last ||
                     event.now_ms / CONTROLLER_SAMPLE_MS != health->seen_ms / CONTROLLER_SAMPLE_MS;

    if (group_is_probe_inactive(c->group, node, probe)) {
        return; /* the node's role changed while the probe was running */
    }
    if (is_new_warning(c, observation)) {
        controller_log(
            c, WORLD_WARNING, node, "probe", "%s passes, but %s", c->group->rules.probe[probe].name,
            observation->detail);
    }
    if (journaled) {
        c->world->ops->observe(
            c->world, c->group->name, c->group->node[node].name, c->group->rules.probe[probe].name,
            observation->outcome, observation->latency_us, observation->detail);
    }
    event.u.observed.node = node;
    event.u.observed.probe = probe;
    event.u.observed.outcome = observation->outcome;
    event.u.observed.latency_us = observation->latency_us;
    event.u.observed.value = observation->value;
    event.u.observed.reply = observation->reply;
    event.u.observed.detail = observation->detail;
    dispatch_fact(c, &event);
    if (!redundant) {
        emit_record(
            c, &(struct group_record){.kind = GROUP_REC_OBSERVED, .node = node, .probe = probe});
    }
    if (health->status != before) {
        report_probe_change(c, node, probe, before, health);
    }
    settle_group(c);
}

static const char *running_state_name(const struct group_node *n)
{
    return n->status.seen_ms == 0 ? "unknown" : group_answer_name(n->status.running);
}

/* Logs when a node's status becomes unknown or known again. A node with an unknown status can't be
 * confirmed stopped, so a failover would be blocked. */
static void log_status_change(struct controller *c, int node, const char *before)
{
    const struct group_node *n = &c->group->node[node];
    const char *unsure = group_answer_name(GROUP_UNSURE), *now = running_state_name(n);

    if (strcmp(before, now) != 0 && (strcmp(before, unsure) == 0 || strcmp(now, unsure) == 0)) {
        controller_log(
            c, WORLD_INFO, node, "probe", CONTROLLER_STATUS_NAME " %s → %s: %s", before, now,
            n->status.why);
    }
}

static void report_status(
    struct controller *c, int node, int64_t began_ms, const struct policy_result *result)
{
    struct group_event event = controller_make_event(c, GROUP_EV_STATUS);
    const char *before = running_state_name(&c->group->node[node]);

    event.u.status.node = node;
    event.u.status.began_ms = began_ms;
    event.u.status.status = result->status;
    event.u.status.detail = result->detail;
    dispatch_fact(c, &event);
    log_status_change(c, node, before);
    settle_group(c);
    if (result->status != NULL) {
        housekeeping_start(c, node);
    }
}

/* Journals the result of a status check, but only if its outcome has changed. */
static void journal_status_change(struct schedule_slot *slot, const struct policy_result *result)
{
    struct controller *c = slot->controller;

    if (slot->kept && slot->journaled_outcome == result->outcome) {
        return;
    }
    slot->kept = true;
    slot->journaled_outcome = result->outcome;
    c->world->ops->observe(
        c->world, c->group->name, c->group->node[slot->node].name, CONTROLLER_STATUS_NAME,
        result->outcome, result->latency_us, result->detail);
}

static void finish_status_check(struct schedule_slot *slot, const struct policy_result *result)
{
    struct controller *c = slot->controller;
    bool again = slot->again;

    slot->again = false;
    journal_status_change(slot, result);
    report_status(c, slot->node, slot->began_ms, result);
    ping_watch_update(c, slot->node);
    if (again) {
        schedule_status_check(c, slot->node);
    } else if (result->status != NULL) {
        node_events_update(slot);
    }
    if (result->status != NULL) {
        carrier_track_status(c, slot->node);
    }
}

void observation_report(struct schedule_slot *slot, struct controller_observation *seen)
{
    if (sessions_review(slot, seen)) {
        controller_report_probe(slot->controller, seen);
    }
}

void observation_end_task(void *arg, const struct policy_result *result)
{
    struct schedule_slot *slot = arg;
    struct controller_observation seen;

    if (reply_end_run(slot, result, &seen)) {
        observation_report(slot, &seen);
    } else {
        finish_status_check(slot, result);
    }
}

/* Turns the result of a probe into an observation for the group. */
#include "base/text.h"
#include "engine/controller/internal.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

#define BACKOFF_MAX_MS 8000

/* After a missed heartbeat, runs all other probes of that node immediately, so that their results
 * are known by the time that the heartbeat probe fails. */
static void run_other_probes(const struct schedule_slot *slot)
{
    struct controller *c = slot->controller;

    for (int i = 0; i < c->n_slots; i++) {
        struct schedule_slot *other = &c->slot[i];

        if (other->node == slot->node && other != slot && other->probe != CONTROLLER_STATUS_CHECK &&
            !slot_is_external(other) && !slot_is_inactive(other)) {
            schedule_rapid_repeats(other);
        }
    }
}

/* Applies a result to the other probes, and returns it as the group is to see it. */
static struct controller_observation observe(
    struct schedule_slot *slot, enum group_outcome outcome, double value,
    const struct policy_result *result)
{
    struct controller *c = slot->controller;
    struct controller_observation observation = slot_observe(slot, result);
    const struct group_health *health = &c->group->node[slot->node].health.probe[slot->probe];
    const struct group_probe_rules *rules = &c->group->rules.probe[slot->probe];
    bool is_first_failure = outcome == GROUP_FAIL && health->last == GROUP_OK;
    bool tests_server = rules->role == GROUP_ROLE_HEARTBEAT || rules->role == GROUP_ROLE_LOGIN;
    enum group_outcome stubbed = world_probe_stub(c->world, slot->node, rules->name);

    observation.outcome = stubbed != GROUP_UNKNOWN ? stubbed : outcome;
    observation.value = value;
    world_value_stub(c->world, slot->node, rules->name, &observation.value);
    if (observation.outcome != result->outcome) {
        observation.reply = group_plain_reply(observation.outcome);
    }
    if (stubbed != GROUP_UNKNOWN) {
        observation.detail = "as the scenario says";
    }
    tripwire_update(slot, outcome);
    if (outcome == GROUP_OK && isfinite(value)) {
        quiet_track_value(slot, value);
    }
    if (is_first_failure && rules->role == GROUP_ROLE_HEARTBEAT) {
        run_other_probes(slot);
        witness_start_early(c, slot->node);
    }
    if (rules->role == GROUP_ROLE_CARRIER) {
        carrier_track_probe(slot, observation.outcome);
    }
    if (is_first_failure && tests_server) {
        membership_request_answers(c, slot->node, slot_interval_ms(slot));
    }
    return observation;
}

/* Returns the outcome that counts for a scripted probe. A requirement without a result bars every
 * start, which an error in the policy must not do: only an earlier failure goes on counting. */
static enum group_outcome probe_outcome(
    const struct schedule_slot *slot, const struct policy_result *result)
{
    const struct group *g = slot->controller->group;

    if (!result->raised || !g->rules.probe[slot->probe].needed) {
        return result->outcome;
    }
    return g->node[slot->node].health.probe[slot->probe].status == GROUP_FAIL ? GROUP_FAIL
                                                                              : GROUP_OK;
}

/* Returns what a probe has measured, or NAN. The value of Baton's own probes is mostly the code of
 * a failure, which must not outlive it. */
static double probe_value(const struct schedule_slot *slot, const struct policy_result *result)
{
    bool measures = group_probe_measures(&slot->controller->group->rules.probe[slot->probe]);

    return measures && result->lacks_value ? NAN : result->value;
}

/* Delays the next regular run if this one has timed out on a node that still answers, and so may be
 * overloaded. The node terminates a command shortly before the timeout. */
static void update_backoff(struct schedule_slot *slot, const struct policy_result *result)
{
    struct controller *c = slot->controller;
    int64_t now_ms = world_now_ms(c->world);
    bool timed_out = slot->turn.held && result->outcome == GROUP_UNKNOWN &&
                     result->status == NULL &&
                     now_ms - slot->began_ms >= slot_timeout_ms(slot) * 4 / 5 &&
                     group_is_node_reachable(c->group, slot->node);

    slot->timeouts = timed_out ? slot->timeouts + 1 : 0;
    slot->resume_ms =
        timed_out
            ? now_ms + group_backoff_ms(slot_interval_ms(slot), 2, slot->timeouts, BACKOFF_MAX_MS)
            : 0;
}

bool reply_end_run(
    struct schedule_slot *slot, const struct policy_result *result,
    struct controller_observation *seen)
{
    update_backoff(slot, result);
    slot_end_run(slot);
    if (slot->probe == CONTROLLER_STATUS_CHECK) {
        return false;
    }
    *seen = observe(slot, probe_outcome(slot, result), probe_value(slot, result), result);
    return true;
}

bool reply_refresh_external(struct schedule_slot *slot, struct controller_observation *seen)
{
    struct controller *c = slot->controller;
    const struct group_health *health = &c->group->node[slot->node].health.probe[slot->probe];

    if (health->last == GROUP_UNKNOWN && group_find_open_alert(c->group, slot->node) != NULL) {
        schedule_alert_expiry(c, slot->node, slot->probe);
        *seen = observe(
            slot, GROUP_FAIL, 0,
            &(struct policy_result){
                .detail = "an alarm from before batond's restart reports this node as down"});
    } else if (health->last != GROUP_UNKNOWN) {
        *seen = observe(
            slot, GROUP_UNKNOWN, 0,
            &(struct policy_result){.detail =
                                        "the last report from the monitoring system has expired"});
    } else {
        return false;
    }
    return true;
}

/* ---- Slow replies ----
 * A busy node may need longer than a probe's timeout even to accept the connection, but a longer
 * timeout would delay every failover. So after the first timeout, a second request runs beside the
 * regular ones until those have failed `fall` times. If it passes, the timeout adapts to the
 * latency. */

/* Tracks a probe's latency, and retries a slow probe with a longer timeout. */
static void track_latency(struct schedule_slot *slot, const struct world_result *result)
{
    struct controller *c = slot->controller;
    int64_t timeout_ms = policy_definition(c->policy)->probe[slot->probe].timeout_ms;
    /* A real timer may fire a millisecond early. */
    bool timed_out =
        result->outcome == WORLD_FAIL && world_now_ms(c->world) - slot->began_ms >= timeout_ms - 1;
    const struct group_health *health = &c->group->node[slot->node].health.probe[slot->probe];

    slot->latency_ms = result->outcome == WORLD_OK ? result->latency_us / 1000 : 0;
    if (!timed_out) {
        world_cancel_pending(c->world, &slot->slow_request); /* cancel the long-timeout retry */
    } else if (
        slot->slow_request == 0 && health->last != GROUP_FAIL &&
        slot_long_timeout_ms(slot) > timeout_ms) {
        struct world_request request = policy_probe_request(c->policy, slot->probe, slot->node);

        request.timeout_ms = slot_long_timeout_ms(slot);
        slot->slow_request = world_start(c->world, &request, c->on->probe_request, slot);
    }
}

/* Copies the line in which a share's probe has named its mount. Returns false if there is none. */
static bool read_mount(
    const struct schedule_slot *slot, const struct world_result *result, char mount[GROUP_TEXT_MAX])
{
    const char *line = memmem(result->err, result->err_len, "mount ", strlen("mount "));

    if (line == NULL ||
        slot->controller->group->rules.probe[slot->probe].role != GROUP_ROLE_SHARE) {
        return false;
    }
    snprintf(mount, GROUP_TEXT_MAX, "%.*s", (int)(result->err + result->err_len - line), line);
    mount[strcspn(mount, "\n")] = '\0';
    text_repair_utf8(mount);
    text_replace_controls(mount, "");
    return true;
}

/* Returns true if a `check` that has passed before was killed on the node at its timeout. A silent
 * node, or a check that has never passed, gives no result. */
static bool is_hung_check(const struct schedule_slot *slot, const struct world_result *result)
{
    const struct controller *c = slot->controller;
    const struct group *g = c->group;
    bool has_passed = group_has_probe_passed(g, slot->probe);

    /* Only the first pass of a resource's probe outlasts a restart. */
    for (int i = 0; i < g->rules.n_resources; i++) {
        if ((g->rules.resource[i].probes >> slot->probe & 1) != 0) {
            has_passed = (g->node[slot->node].status.unproven_probes >> slot->probe & 1) == 0;
        }
    }
    return result->terminated && has_passed &&
           policy_definition(c->policy)->probe[slot->probe].must_answer;
}

bool reply_read(
    struct schedule_slot *slot, uint64_t request, const struct world_result *result,
    struct policy_result *seen, char mount[GROUP_TEXT_MAX])
{
    const struct controller *c = slot->controller;
    const struct policy_probe *probe = &policy_definition(c->policy)->probe[slot->probe];
    const struct world_request *sent = &probe->request;

    *seen = policy_judge_reply(c->policy, probe->replies, result);
    if (request == slot->slow_request) {
        slot->slow_request = 0;
        if (seen->outcome != GROUP_OK) {
            return false;
        }
        world_cancel_pending(slot->controller->world, &slot->request);
    }
    if (result->outcome == WORLD_OK && read_mount(slot, result, mount)) {
        seen->detail = mount;
    }
    if (is_hung_check(slot, result)) {
        seen->outcome = GROUP_FAIL;
    }
    if (c->group->rules.reply[seen->reply].asks_peers && !refusal_judge(slot, result->out, seen)) {
        slot_end_run(slot);
        return false;
    }
    if (world_request_node(sent) != NULL) {
        policy_record_answer(slot->controller->policy, slot->node, result);
    } else if (sent->kind == WORLD_SSH) {
        server_record_answer(
            slot->turn.member, result->outcome == WORLD_OK, result->latency_us / 1000);
    }

    bool is_replaced = slow_write_applies(slot, seen) ? !slow_write_judge(slot, seen)
                                                      : witness_update(slot, result, seen->reply);

    if (is_replaced) {
        slot_end_run(slot);
        return false;
    }
    if (slot_long_timeout_ms(slot) > 0) {
        track_latency(slot, result);
    }
    return true;
}

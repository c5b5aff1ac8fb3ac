/* Probes and looks: each has a slot with its own beat. A beat that comes while the one
 * before still runs is left out, so nothing piles up. Among peers this node alone is looked at. */
#include "base/memory.h"
#include "base/text.h"
#include "internal.h"

#include <stdio.h>
#include <string.h>

#define HTTP_TOO_MANY_REQUESTS 429

static void schedule_beat(void *arg, uint64_t request, const struct world_result *result);

static int64_t every_ms(const struct schedule_slot *slot)
{
    const struct policy_table *table = policy_table(slot->controller->policy);

    return slot->probe == CONTROLLER_STATUS_CHECK ? table->status_every_ms
                                                  : table->probe[slot->probe].every_ms;
}

static void schedule_arm(struct schedule_slot *slot, int64_t delay_ms)
{
    struct world_request wait = {.kind = WORLD_SLEEP, .timeout_ms = delay_ms};

    slot->expected_ms = world_now_ms(slot->controller->world) + delay_ms;
    slot->timer = world_start(slot->controller->world, &wait, schedule_beat, slot);
}

/* The next beat still to come, on the slot's own grid; or between two where it is urgent. */
static void arm_next(struct schedule_slot *slot)
{
    int64_t now = world_now_ms(slot->controller->world);
    int64_t every = every_ms(slot);

    if (slot->urgent != GROUP_UNKNOWN) {
        schedule_arm(slot, CONTROLLER_URGENT_MS);
        return;
    }
    slot->due_ms += every;
    if (slot->due_ms <= now) {
        slot->due_ms = now + every - (now - slot->due_ms) % every;
    }
    schedule_arm(slot, slot->due_ms - now);
}

static void tell_change(
    struct controller *c, int node, int probe, enum group_outcome before,
    const struct group_health *health)
{
    struct group_record news = {
        .kind = GROUP_REC_PROBE,
        .node = node,
        .probe = probe,
        .from = (int)before,
        .to = (int)health->status};

    text_copy(news.name, sizeof news.name, c->group->rules.probe[probe].name);
    text_copy(news.text, sizeof news.text, health->detail);
    controller_tell(c, &news);
}

/* The same answer ten times a second need not be told each time. Who fails is. */
static bool is_tiresome(const struct controller *c, const struct controller_observation *seen)
{
    const struct group_health *health = &c->group->node[seen->node].health[seen->probe];

    return c->group->rules.probe[seen->probe].heartbeat && seen->outcome == GROUP_OK &&
           health->last == GROUP_OK && health->run % CONTROLLER_BEATS_KEPT != 0;
}

void controller_observed(
    struct controller *controller, const struct controller_observation *observation)
{
    struct controller *c = controller;
    struct group_event event = controller_event(c, GROUP_EV_OBSERVED);
    int node = observation->node, probe = observation->probe;
    const struct group_health *health = &c->group->node[node].health[probe];
    enum group_outcome before = health->status;
    bool tiresome = is_tiresome(c, observation);
    bool journaled = health->seen_ms == 0 || observation->outcome != health->last ||
                     event.now_ms / CONTROLLER_SAMPLE_MS != health->seen_ms / CONTROLLER_SAMPLE_MS;

    if (group_probe_rests(c->group, node, probe)) {
        return; /* the node's role changed while it was asked */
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
    event.u.observed.detail = observation->detail;
    controller_take(c, &event, NULL);
    if (!tiresome) {
        controller_tell(
            c, &(struct group_record){.kind = GROUP_REC_OBSERVED, .node = node, .probe = probe});
    }
    if (health->status != before) {
        tell_change(c, node, probe, before, health);
    }
    controller_settle(c);
}

static bool is_external(const struct schedule_slot *slot)
{
    return slot->probe != CONTROLLER_STATUS_CHECK &&
           slot->controller->group->rules.probe[slot->probe].external;
}

static bool rests(const struct schedule_slot *slot)
{
    return slot->probe != CONTROLLER_STATUS_CHECK &&
           group_probe_rests(slot->controller->group, slot->node, slot->probe);
}

/* A heartbeat is missed: what else is asked of that node, or for its sake, is asked at once, so
 * that all is known when it has failed. */
static void ask_the_others(const struct schedule_slot *slot)
{
    struct controller *c = slot->controller;
    int i;

    for (i = 0; i < c->n_slots; i++) {
        struct schedule_slot *other = &c->slot[i];

        if (other->node == slot->node && other != slot && other->probe != CONTROLLER_STATUS_CHECK &&
            !is_external(other) && !rests(other)) {
            schedule_ask_urgently(other);
        }
    }
}

static void probe_over(
    struct schedule_slot *slot, enum group_outcome outcome, int64_t latency_us, double value,
    const char *detail)
{
    struct controller *c = slot->controller;
    struct controller_observation observation = {slot->node, slot->probe, outcome,
                                                 latency_us, value,       detail};
    const struct group_health *health = &c->group->node[slot->node].health[slot->probe];
    bool missed = c->group->rules.probe[slot->probe].heartbeat && outcome == GROUP_FAIL &&
                  health->last == GROUP_OK;

    slot->busy = false;
    slot->request = 0;
    slot->task = NULL;
    tripwire_tend(slot, outcome);
    if (missed) {
        ask_the_others(slot);
    }
    controller_observed(c, &observation);
}

static const char *sight(const struct group_node *n)
{
    return n->running_seen_ms == 0 ? "unknown" : group_answer_name(n->running);
}

/* Who can't be looked at can't be confirmed stopped either: a failover would end on hold. */
static void tell_doubt(struct controller *c, int node, const char *before)
{
    const struct group_node *n = &c->group->node[node];
    const char *unsure = group_answer_name(GROUP_UNSURE), *now = sight(n);

    if (strcmp(before, now) != 0 && (strcmp(before, unsure) == 0 || strcmp(now, unsure) == 0)) {
        controller_log(
            c, WORLD_INFO, node, "probe", CONTROLLER_STATUS_NAME " %s → %s: %s", before, now,
            n->status_why);
    }
}

static void take_look(
    struct controller *c, int node, int64_t began_ms, const struct policy_result *result)
{
    struct group_event event = controller_event(c, GROUP_EV_STATUS);
    const char *before = sight(&c->group->node[node]);

    event.u.status.node = node;
    event.u.status.began_ms = began_ms;
    event.u.status.status = result->status;
    event.u.status.detail = result->detail;
    controller_take(c, &event, NULL);
    tell_doubt(c, node, before);
    controller_settle(c);
}

/* The journal gets only the changes of a status check. */
static void keep_look(struct schedule_slot *slot, const struct policy_result *result)
{
    struct controller *c = slot->controller;

    if (slot->kept && slot->kept_outcome == result->outcome) {
        return;
    }
    slot->kept = true;
    slot->kept_outcome = result->outcome;
    c->world->ops->observe(
        c->world, c->group->name, c->group->node[slot->node].name, CONTROLLER_STATUS_NAME,
        result->outcome, result->latency_us, result->detail);
}

static void look_over(struct schedule_slot *slot, const struct policy_result *result)
{
    struct controller *c = slot->controller;
    bool again = slot->again;

    slot->busy = slot->again = false;
    slot->request = 0;
    slot->task = NULL;
    keep_look(slot, result);
    take_look(c, slot->node, slot->began_ms, result);
    if (again) {
        schedule_look_now(c, slot->node);
    }
}

static void task_over(void *arg, const struct policy_result *result)
{
    struct schedule_slot *slot = arg;
    struct controller *c = slot->controller;

    if (result->broken) {
        evaluate_broken(c, slot->node, result->detail);
    }
    if (slot->probe == CONTROLLER_STATUS_CHECK) {
        look_over(slot, result);
    } else {
        probe_over(slot, result->outcome, result->latency_us, result->value, result->detail);
    }
}

/* ---- Slow answers ----
 * A busy node may need longer than a probe's timeout even to accept the connection. A longer
 * timeout would delay every failover. So after the first timeout, a second request runs beside the
 * regular ones until those have failed `fall` times. If it passes, the timeout follows the latency.
 */

static void request_over(void *arg, uint64_t request, const struct world_result *result);

/* 0 for a probe that makes no connection. */
static int64_t slow_timeout_ms(const struct schedule_slot *slot)
{
    const struct group_probe_rules *rules = slot->controller->group->rules.probe;

    return slot->probe != CONTROLLER_STATUS_CHECK && rules[slot->probe].patience_ms > 0
               ? (rules[slot->probe].fall - 1) * every_ms(slot)
               : 0;
}

static int64_t extend_timeout_ms(const struct schedule_slot *slot, int64_t timeout_ms)
{
    int64_t max_ms = slow_timeout_ms(slot);
    int64_t wanted_ms = 2 * slot->latency_ms < max_ms ? 2 * slot->latency_ms : max_ms;

    return wanted_ms > timeout_ms ? wanted_ms : timeout_ms;
}

static void cancel_request(struct schedule_slot *slot, uint64_t *request)
{
    if (*request != 0) {
        world_cancel(slot->controller->world, *request);
        *request = 0;
    }
}

static void slow_request_over(void *arg, uint64_t request, const struct world_result *result)
{
    struct schedule_slot *slot = arg;

    slot->slow_request = 0;
    if (result->outcome == WORLD_OK) {
        cancel_request(slot, &slot->request);
        request_over(slot, request, result);
    }
}

static void track_latency(struct schedule_slot *slot, const struct world_result *result)
{
    struct controller *c = slot->controller;
    int64_t timeout_ms = policy_table(c->policy)->probe[slot->probe].timeout_ms;
    /* A real timer may end a millisecond early. */
    bool timed_out =
        result->outcome == WORLD_FAIL && world_now_ms(c->world) - slot->began_ms >= timeout_ms - 1;
    const struct group_health *health = &c->group->node[slot->node].health[slot->probe];

    slot->latency_ms = result->outcome == WORLD_OK ? result->latency_us / 1000 : 0;
    if (!timed_out) {
        cancel_request(slot, &slot->slow_request); /* Its answer would be older than this one. */
    } else if (
        slot->slow_request == 0 && health->last != GROUP_FAIL &&
        slow_timeout_ms(slot) > timeout_ms) {
        struct world_request request = policy_probe_request(c->policy, slot->probe, slot->node);

        request.timeout_ms = slow_timeout_ms(slot);
        slot->slow_request = world_start(c->world, &request, slow_request_over, slot);
    }
}

/* ---- Requests ---- */

static void request_over(void *arg, uint64_t request, const struct world_result *result)
{
    bool has_code = result->outcome == WORLD_FAIL && result->code > 1; /* 1 says only "no" */
    struct policy_result seen = {
        .outcome = (enum group_outcome)result->outcome,
        .latency_us = result->latency_us,
        .value = has_code ? result->code : 0,
        .detail = result->detail,
    };

    (void)request;
    if (result->code == HTTP_TOO_MANY_REQUESTS) { /* "Try later": the service works. */
        seen.outcome = GROUP_OK;
    }
    if (slow_timeout_ms(arg) > 0) {
        track_latency(arg, result);
    }
    task_over(arg, &seen);
}

static void schedule_ask(struct schedule_slot *slot, bool periodic)
{
    struct controller *c = slot->controller;
    const struct policy_table *table = policy_table(c->policy);
    bool look = slot->probe == CONTROLLER_STATUS_CHECK;
    struct world_request request;
    int64_t timeout_ms =
        look ? table->rules.status_deadline_ms : table->probe[slot->probe].timeout_ms;
    struct baton_error error;

    slot->busy = slot->asked = true;
    slot->began_ms = world_now_ms(c->world);
    if (!look && !table->probe[slot->probe].scripted) {
        request = policy_probe_request(c->policy, slot->probe, slot->node);
        request.timeout_ms = extend_timeout_ms(slot, timeout_ms);
        slot->request = world_start(c->world, &request, request_over, slot);
        return;
    }
    slot->task = policy_run(
        c->policy, look ? POLICY_STATUS : POLICY_PROBE, look ? periodic : slot->probe, slot->node,
        slot->began_ms + timeout_ms, task_over, slot, &error);
    if (slot->task == NULL) {
        slot->busy = false;
        controller_log(c, WORLD_WARNING, slot->node, "probe", "%s", error.text);
    }
}

/* What was told has expired; or, at the start, the journal remembers an alarm. */
static void recall_external(struct schedule_slot *slot)
{
    struct controller *c = slot->controller;
    const struct group_health *health = &c->group->node[slot->node].health[slot->probe];

    if (health->last == GROUP_UNKNOWN && group_alert_of(c->group, slot->node) != NULL) {
        schedule_external(c, slot->node, slot->probe);
        probe_over(slot, GROUP_FAIL, 0, 0, "down, as reported before the restart");
    } else if (health->last != GROUP_UNKNOWN) {
        probe_over(slot, GROUP_UNKNOWN, 0, 0, "no report for too long");
    }
}

/* A beat comes late where this process stood still: suspended, stopped, or without processor
 * time. Once is told of it, by the first one. */
static void notice_stall(struct schedule_slot *slot)
{
    struct controller *c = slot->controller;
    struct group_event event = controller_event(c, GROUP_EV_AWOKE);

    event.u.awoke.stalled_ms = event.now_ms - slot->expected_ms;
    if (event.u.awoke.stalled_ms >= CONTROLLER_STALL_MS && slot->expected_ms >= c->awoke_ms) {
        c->awoke_ms = event.now_ms;
        controller_feed(c, &event, NULL);
    }
}

/* What was urgent to know is known: it was not so, or often enough to count. Or nobody asks. */
static bool is_settled(const struct schedule_slot *slot)
{
    const struct group *group = slot->controller->group;
    const struct group_health *health = &group->node[slot->node].health[slot->probe];

    return rests(slot) || (slot->asked && !slot->busy &&
                           (health->last != slot->urgent || health->status == slot->urgent));
}

static void schedule_beat(void *arg, uint64_t request, const struct world_result *result)
{
    struct schedule_slot *slot = arg;

    (void)request;
    (void)result;
    slot->timer = 0;
    if (is_external(slot)) {
        recall_external(slot);
        return;
    }
    notice_stall(slot);
    if (slot->urgent != GROUP_UNKNOWN && is_settled(slot)) {
        slot->urgent = GROUP_UNKNOWN;
        arm_next(slot);
        return;
    }
    arm_next(slot);
    if (!slot->busy && !rests(slot)) {
        schedule_ask(slot, true);
    }
}

void schedule_ask_urgently(struct schedule_slot *slot)
{
    struct controller *c = slot->controller;

    if (slot->timer != 0) {
        world_cancel(c->world, slot->timer);
    }
    if (slot->urgent == GROUP_UNKNOWN) {
        slot->due_ms -= every_ms(slot); /* the beat that is taken away comes again */
    }
    slot->urgent = GROUP_FAIL;
    slot->asked = false;
    schedule_arm(slot, 0);
}

enum baton_err controller_announce(struct controller *controller, struct baton_error *error)
{
    struct controller *c = controller;
    int owner = c->group->owner, i;

    if (owner < 0) {
        return baton_fail(error, BATON_REFUSED, "nobody owns the group, so nobody has the address");
    }
    for (i = 0; i < c->n_slots; i++) {
        struct schedule_slot *slot = &c->slot[i];

        if (slot->node == owner && slot->probe != CONTROLLER_STATUS_CHECK &&
            strcmp(c->group->rules.probe[slot->probe].name, CONTROLLER_ANNOUNCED) == 0) {
            if (!slot->busy) {
                schedule_ask_urgently(slot);
            }
            return BATON_OK;
        }
    }
    return baton_fail(
        error, BATON_REFUSED,
        "its policy has no probe \"" CONTROLLER_ANNOUNCED
        "\" that does it: see floating_ip.announced "
        "in baton-policy(7)%s",
        !controller_watches(c, owner) ? "; or ask the Baton of the node that has the address" : "");
}

void schedule_look_now(struct controller *c, int node)
{
    int i;

    for (i = 0; i < c->n_slots; i++) {
        struct schedule_slot *slot = &c->slot[i];

        if (slot->probe != CONTROLLER_STATUS_CHECK || slot->node != node) {
            continue;
        }
        if (slot->busy) {
            slot->again = true; /* what it sees may be older than what is asked now */
        } else {
            schedule_ask(slot, false);
        }
    }
}

void schedule_external(struct controller *c, int node, int probe)
{
    int i;

    for (i = 0; i < c->n_slots; i++) {
        struct schedule_slot *slot = &c->slot[i];

        if (slot->node == node && slot->probe == probe) {
            if (slot->timer != 0) {
                world_cancel(c->world, slot->timer);
            }
            schedule_arm(slot, policy_table(c->policy)->probe[probe].expires_ms);
        }
    }
}

void schedule_start(struct controller *c)
{
    int n_probes = c->group->rules.n_probes;
    int first = c->first_node, end = c->end_node;
    int64_t now = world_now_ms(c->world) + c->delay_ms;
    int node, probe, i = 0;

    c->n_slots = (end - first) * (n_probes + 1);
    c->slot = memory_zeroed((size_t)c->n_slots, sizeof c->slot[0]);
    for (node = first; node < end; node++) {
        for (probe = CONTROLLER_STATUS_CHECK; probe < n_probes; probe++) {
            struct schedule_slot *slot = &c->slot[i++];

            slot->controller = c;
            slot->node = node;
            slot->probe = probe;
            slot->due_ms = now - (int64_t)(c->phase * (double)every_ms(slot));
            if (is_external(slot) && c->group->node[node].health[probe].last != GROUP_UNKNOWN) {
                schedule_arm(
                    slot, policy_table(c->policy)->probe[probe].expires_ms); /* after a reload */
            } else {
                /* What is well is soon known; what fails has its time. */
                slot->urgent = probe != CONTROLLER_STATUS_CHECK ? GROUP_OK : GROUP_UNKNOWN;
                schedule_arm(slot, c->delay_ms);
            }
        }
    }
    c->delay_ms = 0; /* a reload finds all at work */
}

/* A server waits for its clients when it stops, for the silent one of a tripwire, too. */
void schedule_let_go(struct controller *c, int node)
{
    int i;

    for (i = 0; i < c->n_slots; i++) {
        if (c->slot[i].node == node) {
            tripwire_cut(&c->slot[i]);
        }
    }
}

void schedule_stop(struct controller *c)
{
    int i;

    for (i = 0; i < c->n_slots; i++) {
        struct schedule_slot *slot = &c->slot[i];

        if (slot->timer != 0) {
            world_cancel(c->world, slot->timer);
        }
        cancel_request(slot, &slot->request);
        cancel_request(slot, &slot->slow_request);
        tripwire_cut(slot);
        if (slot->task != NULL) {
            policy_cancel(slot->task);
        }
    }
    memory_free(c->slot);
    c->slot = NULL;
    c->n_slots = 0;
}

/* Starts and ends one run of a probe or status check. */
#include "base/text.h"
#include "engine/controller/internal.h"

int64_t slot_interval_ms(const struct schedule_slot *slot)
{
    const struct policy_table *table = policy_definition(slot->controller->policy);

    return slot->probe == CONTROLLER_STATUS_CHECK ? table->rules.status_every_ms
                                                  : table->probe[slot->probe].every_ms;
}

int64_t slot_timeout_ms(const struct schedule_slot *slot)
{
    const struct policy_table *table = policy_definition(slot->controller->policy);

    return slot->probe == CONTROLLER_STATUS_CHECK ? table->rules.status_deadline_ms
                                                  : table->probe[slot->probe].timeout_ms;
}

bool slot_has_role(const struct schedule_slot *slot, enum group_probe_role role)
{
    return slot->probe != CONTROLLER_STATUS_CHECK &&
           slot->controller->group->rules.probe[slot->probe].role == role;
}

bool slot_is_external(const struct schedule_slot *slot)
{
    return slot_has_role(slot, GROUP_ROLE_ALERT);
}

bool slot_is_inactive(const struct schedule_slot *slot)
{
    return slot->probe != CONTROLLER_STATUS_CHECK &&
           group_is_probe_inactive(slot->controller->group, slot->node, slot->probe);
}

void slot_end_run(struct schedule_slot *slot)
{
    server_release(&slot->turn);
    slot->busy = slot->delayed = false;
    slot->request = 0;
    slot->task = NULL;
    schedule_continue_repeats(slot);
}

int64_t slot_long_timeout_ms(const struct schedule_slot *slot)
{
    const struct group_probe_rules *rules = slot->controller->group->rules.probe;

    return slot->probe != CONTROLLER_STATUS_CHECK && rules[slot->probe].response_timeout_ms > 0
               ? (rules[slot->probe].fall - 1) * slot_interval_ms(slot)
               : 0;
}

static int64_t extend_timeout_ms(const struct schedule_slot *slot, int64_t timeout_ms)
{
    int64_t max_ms = slot_long_timeout_ms(slot);
    int64_t wanted_ms = 2 * slot->latency_ms < max_ms ? 2 * slot->latency_ms : max_ms;

    return wanted_ms > timeout_ms ? wanted_ms : timeout_ms;
}

/* Sends the request of a probe that needs no Lua. A command on the node waits for its turn. */
static void send_probe(struct schedule_slot *slot)
{
    struct controller *c = slot->controller;
    struct world_request request = policy_probe_request(c->policy, slot->probe, slot->node);

    if (request.kind == WORLD_EXEC && request.shared && !slot->turn.held) {
        slot->turn.awaited = true;
        for (const char *const *arg = request.u.exec.argv; *arg != NULL; arg++) {
            slot->turn.key = text_hash(slot->turn.key + 1, *arg);
        }
    }
    if (world_request_node(&request) == NULL || server_acquire(&slot->turn)) {
        request.timeout_ms = extend_timeout_ms(slot, slot_timeout_ms(slot));
        slot->request = world_start(c->world, &request, c->on->probe_request, slot);
    }
}

static void run_probe(struct schedule_slot *slot)
{
    struct controller *c = slot->controller;
    bool is_status_check = slot->probe == CONTROLLER_STATUS_CHECK;
    struct baton_error error;

    slot->began_ms = world_now_ms(c->world);
    if (!is_status_check && !policy_definition(c->policy)->probe[slot->probe].scripted) {
        send_probe(slot);
        return;
    }
    slot->task = policy_start_check(
        c->policy, is_status_check ? POLICY_STATUS : POLICY_PROBE,
        is_status_check ? slot->periodic : slot->probe, slot->node,
        slot->began_ms + slot_timeout_ms(slot), &slot->turn, c->on->probe_task, slot, &error);
    if (slot->task == NULL) {
        slot_end_run(slot);
        controller_log(c, WORLD_WARNING, slot->node, "probe", "%s", error.text);
    }
}

static void on_turn_granted(void *arg)
{
    struct schedule_slot *slot = arg;

    policy_cancel_task(slot->task);
    slot->delayed = true;
    run_probe(slot);
}

/* The answer to a later request replaces that of a step, so it must not come from a cache then. */
static bool is_status_awaited(const struct group *g, int node)
{
    const struct group_step_state *step = &g->operation.step;

    return g->operation.row != NULL && step->kind == GROUP_STEP_STATUS && step->node == node;
}

void slot_start_run(struct schedule_slot *slot, bool periodic)
{
    const struct group *g = slot->controller->group;
    bool is_first = slot->probe == CONTROLLER_STATUS_CHECK && g->phase == GROUP_SETTLING &&
                    (!periodic || g->node[slot->node].status.running == GROUP_UNSURE);

    slot->busy = slot->asked = true;
    slot->periodic = periodic && !is_status_awaited(g, slot->node);
    slot->turn = (struct server_turn){
        .member = policy_get_member(slot->controller->policy, slot->node),
        .class = is_first ? SERVER_STEP : SERVER_CHECK,
        .awaited = !periodic || is_first,
        .on_granted = on_turn_granted,
        .arg = slot,
    };
    if (slot->timeouts > 0) {
        slot->turn.class = SERVER_RETRY;
    }
    run_probe(slot);
}

void slot_cancel_run(struct schedule_slot *slot)
{
    struct policy_task *task = slot->task;

    world_cancel_pending(slot->controller->world, &slot->request);
    world_cancel_pending(slot->controller->world, &slot->slow_request);
    witness_cancel(slot);
    sessions_cancel(slot);
    slot_end_run(slot);
    policy_cancel_task(task);
}

struct controller_observation slot_observe(
    const struct schedule_slot *slot, const struct policy_result *result)
{
    return (struct controller_observation){
        .node = slot->node,
        .probe = slot->probe,
        .outcome = result->outcome,
        .reply = result->reply,
        .latency_us = result->latency_us,
        .value = result->value,
        .detail = result->detail,
    };
}

bool slot_ask_opinion(struct schedule_slot *slot, enum slot_question question, int64_t timeout_ms)
{
    struct controller *c = slot->controller;

    if (slot->witness == nullptr) {
        slot->question = question;
        slot->witness = policy_start_task(
            c->policy, POLICY_PROBE, slot->probe, slot->node, world_now_ms(c->world) + timeout_ms,
            c->on->opinion, slot, nullptr);
    }
    return slot->witness != nullptr;
}

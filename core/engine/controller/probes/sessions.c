/* A service that leaves a probe unanswered may only be full. So before such a failure counts, the
 * node's kernel is asked about the open sessions (lua/runtime/sessions.lua). While those show a
 * full service, the group sees a pass with the reply `crowded`, and so has nothing to repair. */
#include "base/text.h"
#include "engine/controller/internal.h"

#define ASK_MS   25000
#define EARLY_MS 1000  /* a probe that has waited this long gets the question in advance */
#define AGAIN_MS 5000  /* between two such questions */
#define FULL_MS  30000 /* a probe that finds room for a moment does not end the state */

static const struct group_health *get_health(const struct schedule_slot *slot)
{
    return &slot->controller->group->node[slot->node].health.probe[slot->probe];
}

/* A server that is missing answers gets no question, so that a dead one is left as fast as ever. */
static bool can_ask(const struct schedule_slot *slot)
{
    const struct group *g = slot->controller->group;
    const struct group_node *n = &g->node[slot->node];
    const struct group_probe_rules *rules = &g->rules.probe[slot->probe];
    bool tests_address = rules->role == GROUP_ROLE_CLIENTS || rules->role == GROUP_ROLE_ADDRESS;
    bool tests_port = rules->role == GROUP_ROLE_NONE && rules->response_timeout_ms > 0;

    return (rules->own || tests_address || tests_port) && n->contact.silent == GROUP_NO &&
           n->status.running != GROUP_UNSURE && !group_is_hold_lifted(g, HOLD_OPEN_SESSIONS);
}

static bool is_page(const struct schedule_slot *slot)
{
    const struct controller *c = slot->controller;

    return policy_definition(c->policy)->probe[slot->probe].request.kind == WORLD_HTTP;
}

static bool is_unanswered(
    const struct schedule_slot *slot, const struct controller_observation *seen)
{
    return seen->outcome == GROUP_FAIL &&
           slot->controller->group->rules.reply[seen->reply].asks_sessions;
}

static bool has_timed_out(
    const struct schedule_slot *slot, const struct controller_observation *seen)
{
    int64_t timeout_ms = slot->controller->group->rules.probe[slot->probe].response_timeout_ms;

    return timeout_ms > 0 && seen->latency_us >= timeout_ms * 1000;
}

/* Returns true if the failure would count, or if the service was full a moment ago. */
static bool needs_question(
    const struct schedule_slot *slot, const struct controller_observation *seen)
{
    const struct group *g = slot->controller->group;
    const struct group_health *health = get_health(slot);
    int failures = health->last == GROUP_FAIL ? health->run + 1 : 1;

    return failures >= g->rules.probe[slot->probe].fall || has_timed_out(slot, seen) ||
           group_find_full_probe(g, slot->node) >= 0;
}

static void ask(struct schedule_slot *slot)
{
    struct controller *c = slot->controller;

    if (slot->sessions.task == NULL) {
        slot->sessions.asked_ms = world_now_ms(c->world);
        slot->sessions.task = policy_start_task(
            c->policy, POLICY_SESSIONS, slot->probe, slot->node, slot->sessions.asked_ms + ASK_MS,
            c->on->sessions, slot, NULL);
    }
}

void sessions_cancel(struct schedule_slot *slot)
{
    policy_cancel_task(slot->sessions.task);
    slot->sessions.task = NULL;
    slot->sessions.has_failure = false;
}

void sessions_ask_early(struct schedule_slot *slot)
{
    int64_t now_ms = world_now_ms(slot->controller->world);
    bool is_waiting = slot->request != 0 && now_ms - slot->began_ms >= EARLY_MS;

    if (is_waiting && now_ms - slot->sessions.asked_ms >= AGAIN_MS && can_ask(slot)) {
        ask(slot);
    }
}

bool sessions_review(struct schedule_slot *slot, struct controller_observation *seen)
{
    struct slot_sessions *sessions = &slot->sessions;
    int64_t now_ms = world_now_ms(slot->controller->world);

    if (!is_unanswered(slot, seen) || !can_ask(slot) || !needs_question(slot, seen)) {
        sessions_cancel(slot);
        sessions->are_served = false;
        sessions->silence_ms = seen->outcome == GROUP_OK ? 0 : sessions->silence_ms;
        if (seen->reply == GROUP_REPLY_OK && get_health(slot)->reply == GROUP_REPLY_CROWDED &&
            now_ms < sessions->full_ms + FULL_MS) {
            seen->reply = GROUP_REPLY_CROWDED;
            seen->detail = sessions->detail;
        }
        return true;
    }
    ask(slot);
    sessions->has_failure = sessions->task != NULL;
    sessions->failure = *seen;
    text_copy(sessions->error, sizeof sessions->error, seen->detail);
    sessions->failure.detail = sessions->error;
    slot->urgent = GROUP_UNKNOWN; /* Rapid repeats would only add to the load. */
    return !sessions->has_failure;
}

static bool was_just_full(const struct controller *c, int node)
{
    for (int i = 0; i < c->group->rules.n_probes; i++) {
        if (c->group->node[node].health.probe[i].reply == GROUP_REPLY_CROWDED &&
            world_now_ms(c->world) < schedule_get_slot(c, node, i)->sessions.full_ms + FULL_MS) {
            return true;
        }
    }
    return false;
}

bool sessions_end(
    struct schedule_slot *slot, const struct policy_result *result,
    struct controller_observation *seen)
{
    struct slot_sessions *sessions = &slot->sessions;
    struct controller *c = slot->controller;
    bool has_failure = sessions->has_failure;
    /* A request that the service has accepted may be waiting for a backend, or just be slow. */
    bool may_have_room = !has_failure || (is_page(slot) && has_timed_out(slot, &sessions->failure));

    sessions->task = NULL;
    sessions->has_failure = false;
    sessions->are_served =
        may_have_room ? result->reply == GROUP_REPLY_CROWDED : result->outcome == GROUP_OK;

    bool is_full = sessions->are_served && result->outcome == GROUP_OK;

    /* Until the probe has failed, the service may be merely slow. */
    if (!is_full || !(has_failure || was_just_full(c, slot->node))) {
        *seen = sessions->failure;
        return has_failure;
    }
    if (has_failure || world_now_ms(c->world) - slot->began_ms >= SERVICE_OVERDUE_MS) {
        sessions->full_ms = world_now_ms(c->world);
    }
    sessions->silence_ms = (int64_t)(1000 * result->value);
    text_copy(sessions->detail, sizeof sessions->detail, result->detail);
    *seen = (struct controller_observation){.node = slot->node,
                                            .probe = slot->probe,
                                            .outcome = GROUP_OK,
                                            .detail = sessions->detail,
                                            .reply = GROUP_REPLY_CROWDED};
    return true;
}

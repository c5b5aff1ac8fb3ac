/* Tells a slow disk or share from a hung one, after its probe has timed out. The probe passes with
 * a warning
 *
 *   - if a second write with more patience completes (lua/runtime/slow_write.lua). It runs beside
 *     the regular probes, so that a hang counts as soon as without it;
 *   - or if the disk is the active node's own, and the service has answered meanwhile. That does
 *     not do for a share: a service answers without one too, but can't store its clients' data. */
#include "engine/controller/internal.h"

#define TASK_MS 25000 /* more than PATIENCE in slow_write.lua */

static const struct group_health *get_health(const struct schedule_slot *slot)
{
    return &slot->controller->group->node[slot->node].health.probe[slot->probe];
}

static bool is_known_slow(const struct schedule_slot *slot)
{
    return get_health(slot)->last == GROUP_OK && get_health(slot)->reply == GROUP_REPLY_SLOW;
}

/* On Windows, the script has no limit of its own, and is ended shortly before the timeout. */
static bool has_timed_out(const struct schedule_slot *slot, const struct policy_result *seen)
{
    const struct controller *c = slot->controller;
    bool is_late = world_now_ms(c->world) - slot->began_ms >= slot_timeout_ms(slot) * 4 / 5;

    if (!site_node_is_windows(&policy_site(c->policy)->node[slot->node])) {
        return c->group->rules.reply[seen->reply].asks_write;
    }
    return seen->outcome == GROUP_UNKNOWN && is_late &&
           group_is_node_reachable(c->group, slot->node);
}

/* Returns true if the service has given a real answer since the write began, and no request to it
 * has failed or waited for as long. An open port alone is no answer. */
static bool has_service_answered(const struct schedule_slot *slot)
{
    const struct controller *c = slot->controller;
    bool has_answered = false;

    for (int i = 0; i < c->group->rules.n_probes; i++) {
        const struct group_probe_rules *rules = &c->group->rules.probe[i];
        const struct group_health *health = &c->group->node[slot->node].health.probe[i];
        const struct schedule_slot *other = schedule_get_slot(c, slot->node, i);
        bool is_waiting = other->busy && other->began_ms <= slot->began_ms &&
                          health->reply != GROUP_REPLY_CROWDED;

        if (!rules->own || health->resting) {
            continue;
        }
        if (health->last == GROUP_FAIL || is_waiting) {
            return false;
        }
        has_answered |= !rules->only_connects && !policy_definition(c->policy)->probe[i].scripted &&
                        health->passed_ms > slot->began_ms;
    }
    return has_answered;
}

bool slow_write_applies(const struct schedule_slot *slot, const struct policy_result *seen)
{
    enum group_probe_role role = slot->controller->group->rules.probe[slot->probe].role;

    return (role == GROUP_ROLE_DISK || role == GROUP_ROLE_SHARE) && has_timed_out(slot, seen);
}

bool slow_write_judge(struct schedule_slot *slot, struct policy_result *seen)
{
    struct controller *c = slot->controller;
    const struct group_health *health = get_health(slot);
    bool is_known_hung = health->seen_ms != 0 && slot->write_hung_ms > health->passed_ms;
    bool is_disk = c->group->rules.probe[slot->probe].role == GROUP_ROLE_DISK;

    if (is_disk && slot->node == c->group->owner && has_service_answered(slot)) {
        witness_cancel(slot);
        *seen = (struct policy_result){
            .outcome = GROUP_OK,
            .latency_us = seen->latency_us,
            .value = seen->value,
            .reply = GROUP_REPLY_SLOW,
            .detail = "the disk is slow or hangs, although the service answers"};
        return true;
    }
    /* A second write occupies a session on the node, so it is not repeated during a hang. */
    if (!is_known_hung) {
        slot_ask_opinion(slot, SLOT_ASKS_WRITE, TASK_MS);
    }
    return slot->witness == NULL || !is_known_slow(slot);
}

bool slow_write_end(struct schedule_slot *slot, const struct policy_result *result)
{
    bool has_completed = result->outcome == GROUP_OK;

    if (!has_completed && group_is_node_reachable(slot->controller->group, slot->node)) {
        slot->write_hung_ms = world_now_ms(slot->controller->world);
    }
    return has_completed || is_known_slow(slot);
}

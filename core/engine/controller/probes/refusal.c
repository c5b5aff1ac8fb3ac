/* Judges a service that answers, but turns the probe's request down. Such a reply alone does not
 * show that the node is at fault, so the other nodes' replies decide:
 *
 *     reply         another node accepts    no other node accepts
 *     unavailable   failure                 warning
 *     deferred      warning                 pass
 *
 * lua/record/refusals.lua then decides whether a mail server's refusal is a failure. */
#include "base/text.h"
#include "engine/controller/internal.h"

#include <stdio.h>
#include <string.h>

static constexpr int64_t SEND_MS = 15000;

static bool accepts_request(const struct group *g, int node, int probe)
{
    const struct group_health *health = &g->node[node].health.probe[probe];

    return !group_is_probe_inactive(g, node, probe) && health->last == GROUP_OK &&
           !g->rules.reply[health->reply].is_error && !group_reply_is_witnessed(health->reply);
}

bool refusal_end(
    struct schedule_slot *slot, const struct policy_result *result,
    struct controller_observation *seen, char text[GROUP_TEXT_MAX])
{
    bool is_limit = result->outcome == GROUP_OK;

    seen->outcome = result->outcome == GROUP_FAIL ? GROUP_FAIL : GROUP_OK;
    seen->value = slot->refusal_code;
    seen->detail = text;
    if (result->outcome == GROUP_UNKNOWN) {
        seen->reply = slot->refusal_reply;
        text_copy(text, GROUP_TEXT_MAX, slot->refusal);
        return true;
    }
    if (is_limit) {
        seen->reply = GROUP_REPLY_DEFERRED;
    } else if (slot->refusal_reply == GROUP_REPLY_NO_MAILBOX) {
        seen->reply = GROUP_REPLY_NO_MAILBOX;
    } else {
        seen->reply = GROUP_REPLY_REFUSED;
    }
    snprintf(
        text, GROUP_TEXT_MAX, "takes no mail%s: %s", is_limit ? " from the controller" : "",
        slot->refusal + strcspn(slot->refusal, "\""));
    return true;
}

/* Returns true if another node accepts the request, although the probe's node has refused it
 * before.
 */
static bool is_accepted_elsewhere(const struct schedule_slot *slot)
{
    struct controller *c = slot->controller;
    bool is_new = accepts_request(c->group, slot->node, slot->probe);
    bool is_accepted = false;

    for (int node = 0; node < c->group->n_nodes; node++) {
        const struct schedule_slot *other = schedule_get_slot(c, node, slot->probe);
        bool has_just_refused = other->witness != nullptr && other->question == SLOT_ASKS_MAIL;

        if (node == slot->node || has_just_refused ||
            !accepts_request(c->group, node, slot->probe)) {
            continue;
        }
        if (is_new) { /* The cause may have reached that node too. */
            schedule_probes_now(c, node, UINT32_C(1) << slot->probe);
        } else {
            is_accepted = true;
        }
    }
    return is_accepted;
}

bool refusal_judge(struct schedule_slot *slot, const char *line, struct policy_result *seen)
{
    struct controller *c = slot->controller;
    struct policy_refusal refusal = {
        .reply = seen->reply,
        .code = (int)seen->value,
        .line = line,
        .is_accepted_elsewhere = is_accepted_elsewhere(slot),
    };

    if (seen->reply == GROUP_REPLY_UNAVAILABLE) {
        seen->outcome = refusal.is_accepted_elsewhere ? GROUP_FAIL : seen->outcome;
        return true;
    }
    if (seen->reply == GROUP_REPLY_DEFERRED && !refusal.is_accepted_elsewhere) {
        seen->reply = GROUP_REPLY_LIMITED;
    }
    if (slot->witness == nullptr) {
        text_copy(slot->refusal, sizeof slot->refusal, seen->detail);
        slot->refusal_code = seen->value;
        slot->refusal_reply = seen->reply;
        slot->question = SLOT_ASKS_MAIL;
        slot->witness = policy_judge_refusal(
            c->policy, slot->probe, slot->node, world_now_ms(c->world) + SEND_MS, &refusal,
            c->on->opinion, slot);
    }
    return slot->witness == nullptr;
}

/* Judges a service that answers, but turns the probe's request down. Such a reply alone does not
 * show that the node is at fault, so the other nodes' replies decide:
 *
 *     reply         another node accepts    no other node accepts
 *     unavailable   failure                 warning
 *     refused       failure                 warning
 *     deferred      warning                 pass
 *
 * Not every limit of a mail server says that it is one. So before `refused` counts as a failure,
 * another node sends the same mail. */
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

    snprintf(
        text, GROUP_TEXT_MAX, "takes no mail%s: %s", is_limit ? " from the controller" : "",
        slot->refusal + strcspn(slot->refusal, "\""));
    seen->outcome = is_limit ? GROUP_OK : GROUP_FAIL;
    seen->reply = is_limit ? GROUP_REPLY_DEFERRED : GROUP_REPLY_REFUSED;
    seen->value = slot->refusal_code;
    seen->detail = text;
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
        if (node == slot->node || !accepts_request(c->group, node, slot->probe)) {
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

bool refusal_judge(struct schedule_slot *slot, struct policy_result *seen)
{
    bool is_own_fault = is_accepted_elsewhere(slot);

    if (seen->reply == GROUP_REPLY_DEFERRED) {
        seen->reply = is_own_fault ? GROUP_REPLY_DEFERRED : GROUP_REPLY_LIMITED;
        return true;
    }
    if (!is_own_fault) {
        return true;
    }
    if (seen->reply != GROUP_REPLY_REFUSED) {
        seen->outcome = GROUP_FAIL;
        return true;
    }
    text_copy(slot->refusal, sizeof slot->refusal, seen->detail);
    slot->refusal_code = seen->value;
    return !slot_ask_opinion(slot, SLOT_ASKS_MAIL, SEND_MS);
}

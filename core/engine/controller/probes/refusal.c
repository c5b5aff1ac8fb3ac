/* Judges an SMTP server that answers, but refuses the probe's mail. The reply alone does not show
 * whether the server or the probe is wrong, so the other nodes' replies decide:
 *
 *     reply                     another node accepts    no other node accepts
 *     a refusal                 failure                 warning
 *     a limit for this client   warning                 pass
 */
#include "engine/controller/internal.h"

/* The probe's value is the code of a refusal. A warning means that only a witness has connected. */
static bool accepts_mail(const struct group *g, int node, int probe)
{
    const struct group_health *health = &g->node[node].health.probe[probe];

    return !group_is_probe_inactive(g, node, probe) && health->last == GROUP_OK &&
           health->value == 0 && !health->warning;
}

void refusal_judge(
    struct schedule_slot *slot, const struct world_result *result, struct policy_result *seen)
{
    struct controller *c = slot->controller;
    const struct group *g = c->group;
    bool is_new = accepts_mail(g, slot->node, slot->probe);
    bool is_accepted_elsewhere = false;

    if (g->rules.probe[slot->probe].role == GROUP_ROLE_CLIENTS) {
        return; /* That probe tests only the path to the service. */
    }
    for (int node = 0; node < g->n_nodes; node++) {
        if (node == slot->node || !accepts_mail(g, node, slot->probe)) {
            continue;
        }
        if (is_new) { /* The cause may have reached that node too. */
            schedule_probes_now(c, node, UINT32_C(1) << slot->probe);
        } else {
            is_accepted_elsewhere = true;
        }
    }
    seen->value = result->code;
    if (result->refused && is_accepted_elsewhere) {
        seen->outcome = GROUP_FAIL;
    } else {
        seen->misfit = result->refused || is_accepted_elsewhere;
    }
}

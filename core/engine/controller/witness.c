/* If the controller gets no connection to the service, the nodes try too (lua/runtime/witness.lua).
 * They do so beside the regular probes, so that a real failure is not delayed. While they succeed,
 * their result counts. */
#include "internal.h"

#define WITNESS_MS    15000
#define WITNESSES_MAX 3

static bool is_witnessed(const struct schedule_slot *slot)
{
    return slot->controller->group->node[slot->node].health.probe[slot->probe].warning;
}

/* A connection to a dead server occupies a session on the standby, just when that must take over.
 * So only a few groups try at a time, unless one of them gets an answer. */
static bool has_room(const struct schedule_slot *slot)
{
    const struct server_member *own = slot->turn.member;
    int running = 0;

    for (const struct server_member *m = own != NULL ? own->server->members : NULL; m != NULL;
         m = m->next) {
        for (int i = 0; i < m->controller->n_slots; i++) {
            const struct schedule_slot *other = &m->controller->slot[i];

            if (other->node != m->node || other->probe == CONTROLLER_STATUS_CHECK ||
                !policy_definition(m->controller->policy)->probe[other->probe].confirmable) {
                continue;
            }
            if (is_witnessed(other)) {
                return true;
            }
            running += m != own && other->witness != NULL;
        }
    }
    return running < WITNESSES_MAX;
}

static void on_witness_done(void *arg, const struct policy_result *result)
{
    struct schedule_slot *slot = arg;
    bool passed = result->outcome == GROUP_OK;

    slot->witness = NULL;
    if (passed || is_witnessed(slot)) {
        controller_report_probe(
            slot->controller, &(struct controller_observation){
                                  slot->node, slot->probe, passed ? GROUP_OK : GROUP_FAIL,
                                  result->latency_us, 0, result->detail, passed});
    }
}

void witness_cancel(struct schedule_slot *slot)
{
    if (slot->witness != NULL) {
        policy_cancel_task(slot->witness);
        slot->witness = NULL;
    }
}

/* Returns true if a firewall could explain the failure of a probe. A rejected connection usually
 * means a stopped service, so it counts only while nothing else suggests that. */
static bool may_be_filtered(
    const struct schedule_slot *slot, const struct world_result *result, int64_t elapsed_ms)
{
    const struct group *g = slot->controller->group;
    const struct policy_probe *probe =
        &policy_definition(slot->controller->policy)->probe[slot->probe];
    bool should_run = slot->node == g->owner && g->node[slot->node].status.whole &&
                      !group_is_busy(g) && slot->urgent != GROUP_FAIL;

    if (g->node[slot->node].status.running == GROUP_NO && slot->node == g->owner) {
        return false;
    }
    if (result->refused) {
        return should_run;
    }
    return elapsed_ms < probe->request.response_timeout_ms &&
           (elapsed_ms >= probe->timeout_ms || result->unreachable || is_witnessed(slot));
}

/* Returns true for a resource's probe, and for one of the policy that connects to the active node.
 */
static bool tests_service(const struct schedule_slot *slot, const struct policy_probe *probe)
{
    const struct group *g = slot->controller->group;
    bool is_to_node = g->rules.probe[slot->probe].answers;

    return probe->floating || g->rules.probe[slot->probe].own ||
           (is_to_node && slot->node == g->owner);
}

bool witness_update(struct schedule_slot *slot, const struct world_result *result)
{
    struct controller *c = slot->controller;
    const struct policy_probe *probe = &policy_definition(c->policy)->probe[slot->probe];
    int64_t now_ms = world_now_ms(c->world);

    if (!probe->confirmable || result->outcome != WORLD_FAIL || result->code > 1 ||
        !may_be_filtered(slot, result, now_ms - slot->began_ms + 1) ||
        !tests_service(slot, probe)) {
        witness_cancel(slot);
        return false;
    }
    if (slot->witness == NULL && has_room(slot)) {
        slot->witness = policy_start_task(
            c->policy, POLICY_PROBE, slot->probe, slot->node, now_ms + WITNESS_MS, on_witness_done,
            slot, NULL);
    }
    return slot->witness != NULL && is_witnessed(slot);
}

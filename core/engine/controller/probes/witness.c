/* If the controller gets no connection to the service, the nodes try too (lua/runtime/witness.lua).
 * They do so beside the regular probes, so that a real failure is not delayed. While they succeed,
 * their result counts. It always does at a floating address that the controller has never reached,
 * because that is in another network.
 *
 * The controller's failures also wait for the nodes' verdict in two cases: after a rejection, which
 * the nodes repeat at once, and while a node on which the service answers waits for a client. */
#include "engine/controller/internal.h"

#include <math.h>

#define WITNESS_MS    40000 /* besides the wait for a response; see also lua/record/lockout.lua */
#define WITNESSES_MAX 3

static const struct policy_probe *get_probe(const struct schedule_slot *slot)
{
    return &policy_definition(slot->controller->policy)->probe[slot->probe];
}

bool witness_is_regular(const struct schedule_slot *slot)
{
    return get_probe(slot)->floating && !policy_has_reached_address(slot->controller->policy);
}

static const struct group_health *get_health(const struct schedule_slot *slot)
{
    return &slot->controller->group->node[slot->node].health.probe[slot->probe];
}

static bool is_witnessed(const struct schedule_slot *slot)
{
    const struct group_health *health = get_health(slot);

    return group_reply_is_witnessed(health->reply) ||
           (witness_is_regular(slot) && health->last == GROUP_OK);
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
                !get_probe(other)->confirmable) {
                continue;
            }
            if (is_witnessed(other) || other->awaits_witness) {
                return true;
            }
            running += m != own && other->witness != NULL;
        }
    }
    return running < WITNESSES_MAX;
}

bool witness_end(
    struct schedule_slot *slot, const struct policy_result *result,
    struct controller_observation *seen)
{
    bool was_awaited = slot->awaits_witness;

    slot->awaits_witness =
        result->outcome == GROUP_UNKNOWN && group_reply_is_witnessed(seen->reply);
    if (slot->awaits_witness) {
        return false;
    }
    if (result->outcome != GROUP_OK && result->lacks_value) {
        seen->value = NAN;
    }
    if (seen->outcome == GROUP_OK) { /* The end of an old connection would say nothing new. */
        world_cancel_pending(slot->controller->world, &slot->wire);
    }
    return seen->outcome == GROUP_OK || witness_is_regular(slot) || is_witnessed(slot) ||
           (was_awaited && seen->outcome == GROUP_FAIL);
}

void witness_cancel(struct schedule_slot *slot)
{
    policy_cancel_task(slot->witness);
    slot->witness = NULL;
    slot->awaits_witness = false;
}

/* Returns true if a firewall or a ban could explain the failure of a probe. A rejected connection
 * usually means a stopped service, so it counts only while nothing else suggests that. A service
 * hangs up on a client that hosts.deny lists, but also now and then when it is full. */
static bool may_be_filtered(
    const struct schedule_slot *slot, const struct world_result *result, int64_t elapsed_ms)
{
    const struct group *g = slot->controller->group;
    const struct group_node *n = &g->node[slot->node];
    const struct policy_probe *probe = get_probe(slot);
    bool is_owner = slot->node == g->owner;
    bool should_run = (!is_owner || n->status.whole) && !slot->controller->step.busy;
    bool is_hidden = is_witnessed(slot) || slot->awaits_witness;

    if (is_owner && n->status.running == GROUP_NO && !(is_hidden && group_is_busy(g))) {
        return false;
    }
    if (result->refused) {
        return is_hidden || should_run;
    }
    if (result->hung_up && !is_hidden) {
        return should_run && get_health(slot)->last == GROUP_FAIL &&
               group_find_full_probe(g, slot->node) < 0;
    }
    return elapsed_ms < probe->request.response_timeout_ms &&
           (elapsed_ms >= probe->timeout_ms || result->unreachable || is_hidden);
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

static void start_witness(struct schedule_slot *slot)
{
    struct controller *c = slot->controller;
    int64_t now_ms = world_now_ms(c->world);

    if (slot->witness == NULL && has_room(slot)) {
        slot->witness_ms = now_ms;
        slot_ask_opinion(
            slot, SLOT_ASKS_WITNESS, WITNESS_MS + get_probe(slot)->request.response_timeout_ms);
    }
}

void witness_start_early(struct controller *c, int node)
{
    bool is_outside = false;

    for (int i = 0; i < c->group->rules.n_probes; i++) {
        is_outside |= witness_is_regular(schedule_get_slot(c, node, i));
    }
    for (int i = 0; is_outside && node == c->group->owner && i < c->n_slots; i++) {
        struct schedule_slot *slot = &c->slot[i];

        if (slot->node == node && slot->probe != CONTROLLER_STATUS_CHECK &&
            get_probe(slot)->confirmable && c->group->rules.probe[slot->probe].own) {
            start_witness(slot);
        }
    }
}

bool witness_update(
    struct schedule_slot *slot, const struct world_result *result, enum group_reply reply)
{
    struct controller *c = slot->controller;
    const struct policy_probe *probe = get_probe(slot);
    int64_t now_ms = world_now_ms(c->world);
    bool lacks_route = probe->floating && result->unreachable;

    if (probe->floating && result->outcome == WORLD_OK) {
        policy_mark_address_reached(c->policy);
    }
    if (!probe->confirmable || (result->outcome != WORLD_FAIL && !lacks_route) ||
        !c->group->rules.reply[reply].asks_witness ||
        !may_be_filtered(slot, result, now_ms - slot->began_ms + 1) ||
        !tests_service(slot, probe)) {
        witness_cancel(slot);
        return false;
    }
    start_witness(slot);
    if (slot->witness == NULL) {
        slot->awaits_witness = false;
        return false;
    }
    if (witness_is_regular(slot) || is_witnessed(slot) || slot->awaits_witness) {
        return true;
    }
    slot->awaits_witness = result->refused && get_health(slot)->last == GROUP_OK;
    return slot->awaits_witness && get_health(slot)->reply == GROUP_REPLY_CROWDED;
}

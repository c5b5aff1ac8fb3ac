/* Decides when the probe of a lost carrier runs again, and so how long Baton waits for the link.
 *
 * The full wait is that of the probe's `fall` regular runs. If nothing but addresses moves, the
 * wait is as short as the group's last move: a link that returns sooner has cost the clients less.
 * No measurement tells how long a service will need to stop and start under its next load.
 *
 * The full wait also applies if the owner's link is not the only one that has gone, as when a
 * switch restarts, and while links blink: they return after the short wait, within the full one. */
#include "engine/controller/internal.h"

static constexpr int64_t WAIT_MIN_MS = 1000;
static constexpr int64_t BLINK_MEMORY_MS = 3'600'000;

/* Returns NULL if there is no probe, or if its first failure would count at once. */
static struct schedule_slot *find_slot(struct controller *c, int node)
{
    for (int i = 0; i < c->n_slots; i++) {
        struct schedule_slot *slot = &c->slot[i];

        if (slot->node == node && slot_has_role(slot, GROUP_ROLE_CARRIER)) {
            return c->group->rules.probe[slot->probe].fall > 1 ? slot : NULL;
        }
    }
    return NULL;
}

static int64_t get_full_wait_ms(const struct schedule_slot *slot)
{
    return slot->controller->group->rules.probe[slot->probe].fall * slot_interval_ms(slot);
}

static bool shows_lost_link(const struct group *g, int node)
{
    for (int i = 0; i < g->rules.n_resources; i++) {
        if (g->rules.resource[i].address && g->node[node].status.resource[i].status.unready) {
            return true;
        }
    }
    return false;
}

/* The status cache will do, because a node's fingerprint covers its links. */
static void check_other_nodes(const struct schedule_slot *slot)
{
    struct controller *c = slot->controller;

    for (int i = 0; i < c->n_slots; i++) {
        struct schedule_slot *other = &c->slot[i];

        if (other->probe != CONTROLLER_STATUS_CHECK || other->node == slot->node) {
            continue;
        }
        if (other->busy) {
            schedule_status_check(c, other->node);
        } else {
            slot_start_run(other, true);
        }
    }
}

static void end_wait(struct schedule_slot *slot)
{
    world_cancel_pending(slot->controller->world, &slot->carrier.timer);
    slot->carrier.awaits_others = false;
    slot->held_ms = 0;
}

static void confirm_loss(struct schedule_slot *slot)
{
    end_wait(slot);
    schedule_rapid_repeats(slot);
}

static void on_timer(void *arg, uint64_t request, const struct world_result *result)
{
    struct schedule_slot *slot = arg;
    struct controller *c = slot->controller;
    int64_t left_ms = slot->carrier.lost_ms + get_full_wait_ms(slot) - world_now_ms(c->world);

    (void)request;
    (void)result;
    slot->carrier.timer = 0;
    if (left_ms <= 0 || slot->node != c->group->owner) {
        confirm_loss(slot);
        return;
    }
    slot->carrier.awaits_others = true;
    slot->carrier.timer = controller_start_timer(c, left_ms, on_timer, slot);
    check_other_nodes(slot);
}

static bool has_recent_blink(const struct schedule_slot *slot)
{
    struct controller *c = slot->controller;

    for (int node = 0; node < c->group->n_nodes; node++) {
        int64_t blink_ms = schedule_get_slot(c, node, slot->probe)->carrier.blink_ms;

        if (blink_ms != 0 && world_now_ms(c->world) - blink_ms < BLINK_MEMORY_MS) {
            return true;
        }
    }
    return false;
}

static bool moves_only_addresses(const struct group_rules *rules)
{
    for (int i = 0; i < rules->n_resources; i++) {
        if (!rules->resource[i].address) {
            return false;
        }
    }
    return true;
}

static int64_t get_short_wait_ms(const struct controller *c)
{
    int64_t move_ms = c->availability.last_move.took_ms;

    return move_ms > WAIT_MIN_MS ? move_ms : WAIT_MIN_MS;
}

static int64_t choose_wait_ms(const struct schedule_slot *slot)
{
    const struct controller *c = slot->controller;
    bool is_cheap = c->availability.last_move.took_ms > 0 && moves_only_addresses(&c->group->rules);
    int64_t full_ms = get_full_wait_ms(slot), wait_ms = full_ms;

    if (slot->node != c->group->owner) {
        wait_ms = WAIT_MIN_MS; /* Its failure moves nothing, and must count before the owner's. */
    } else if (is_cheap && !has_recent_blink(slot)) {
        wait_ms = get_short_wait_ms(c);
    }
    return wait_ms < full_ms ? wait_ms : full_ms;
}

static void begin_wait(struct schedule_slot *slot)
{
    struct controller *c = slot->controller;

    end_wait(slot);
    slot->held_ms = GROUP_NEVER_MS;
    slot->carrier.lost_ms = world_now_ms(c->world);
    slot->carrier.is_gone = true;
    slot->carrier.timer = controller_start_timer(c, choose_wait_ms(slot), on_timer, slot);
    if (slot->node == c->group->owner) {
        check_other_nodes(slot);
    }
}

void carrier_track_probe(struct schedule_slot *slot, enum group_outcome outcome)
{
    const struct group *g = slot->controller->group;
    bool is_first = g->node[slot->node].health.probe[slot->probe].last != GROUP_FAIL;

    if (outcome != GROUP_FAIL) {
        end_wait(slot);
    } else if (is_first && slot == find_slot(slot->controller, slot->node)) {
        begin_wait(slot);
    }
}

/* Returns true if each other node that answers has just been checked, and has kept its link. */
static bool is_only_loss(const struct schedule_slot *slot)
{
    struct controller *c = slot->controller;

    for (int node = 0; node < c->group->n_nodes; node++) {
        const struct group_node *n = &c->group->node[node];
        const struct schedule_slot *other = schedule_get_slot(c, node, slot->probe);
        int64_t lost_ms = other->carrier.lost_ms;
        bool is_unchecked = schedule_get_slot(c, node, CONTROLLER_STATUS_CHECK)->busy ||
                            (other->busy && shows_lost_link(c->group, node));
        bool has_lost_too =
            lost_ms != 0 && lost_ms >= slot->carrier.lost_ms - get_full_wait_ms(slot);

        if (node != slot->node && n->status.is_current && (is_unchecked || has_lost_too)) {
            return false;
        }
    }
    return true;
}

/* Call this while the link is up. Only the first call after a loss counts. */
static void note_return(struct schedule_slot *slot)
{
    int64_t now_ms = world_now_ms(slot->controller->world);
    int64_t gone_ms = now_ms - slot->carrier.lost_ms;

    if (slot->carrier.is_gone && gone_ms >= get_short_wait_ms(slot->controller) &&
        gone_ms <= get_full_wait_ms(slot)) {
        slot->carrier.blink_ms = now_ms;
    }
    slot->carrier.is_gone = false;
}

void carrier_track_status(struct controller *c, int node)
{
    const struct group *g = c->group;
    struct schedule_slot *slot = find_slot(c, node), *owner = find_slot(c, g->owner);

    if (slot == NULL) {
        return;
    }

    bool is_lost = shows_lost_link(g, node);
    bool is_new_loss = is_lost && g->node[node].health.probe[slot->probe].last != GROUP_FAIL;
    bool has_returned = !is_lost && slot->carrier.timer != 0;

    if (!is_lost) {
        note_return(slot);
    }
    if ((is_new_loss || has_returned) && !slot->busy && !slot_is_inactive(slot)) {
        slot_start_run(slot, false);
    }
    if (owner != NULL && owner->carrier.awaits_others && is_only_loss(owner)) {
        confirm_loss(owner);
    }
}

/* Schedules probes and status checks, each with its own timer and interval per node. A run is
 * skipped if the previous one is still in progress. */
#include "base/memory.h"
#include "engine/controller/internal.h"

static void arm_probe_timer(struct schedule_slot *slot, int64_t delay_ms)
{
    slot->expected_ms = world_now_ms(slot->controller->world) + delay_ms;
    slot->timer =
        controller_start_timer(slot->controller, delay_ms, slot->controller->on->probe_timer, slot);
}

/* A rapid repeat follows the end of the run before it, which calls schedule_continue_repeats. */
static int64_t get_repeat_delay_ms(const struct schedule_slot *slot, int64_t now_ms)
{
    if (slot->busy) {
        return slot_interval_ms(slot);
    }
    return now_ms < slot->resume_ms ? slot->resume_ms - now_ms : CONTROLLER_URGENT_MS;
}

void schedule_continue_repeats(struct schedule_slot *slot)
{
    if (slot->urgent != GROUP_UNKNOWN && slot->timer != 0) {
        world_cancel_pending(slot->controller->world, &slot->timer);
        arm_probe_timer(slot, CONTROLLER_URGENT_MS);
    }
}

/* Arms the timer for a probe's next regular run, or for a rapid repeat that confirms a result. */
static void schedule_next_run(struct schedule_slot *slot)
{
    int64_t now = world_now_ms(slot->controller->world);
    int64_t every = slot_interval_ms(slot);

    if (slot->urgent != GROUP_UNKNOWN) {
        arm_probe_timer(slot, get_repeat_delay_ms(slot, now));
        return;
    }
    slot->due_ms += every;
    if (slot->due_ms <= now) {
        slot->due_ms = now + every - (now - slot->due_ms) % every;
    }
    arm_probe_timer(slot, slot->due_ms - now);
}

void schedule_refresh_answers(struct controller *c, int node, int64_t within_ms)
{
    int64_t due_ms = world_now_ms(c->world) + within_ms;

    for (int i = 0; i < c->n_slots; i++) {
        struct schedule_slot *slot = &c->slot[i];

        if (slot->node != node || slot->probe == CONTROLLER_STATUS_CHECK || slot->busy) {
            continue;
        }
        if (slot->expected_ms > due_ms && c->group->rules.probe[slot->probe].answers &&
            c->group->node[node].health.probe[slot->probe].last == GROUP_OK) {
            slot_start_run(slot, false);
        }
    }
}

const struct schedule_slot *schedule_get_slot(const struct controller *c, int node, int probe)
{
    return &c->slot[node * (c->group->rules.n_probes + 1) + probe - CONTROLLER_STATUS_CHECK];
}

unsigned schedule_delayed_checks(const struct controller *c)
{
    unsigned nodes = 0;

    if (c->member == NULL || c->n_slots == 0) {
        return 0;
    }
    for (int node = 0; node < c->group->n_nodes; node++) {
        const struct schedule_slot *slot = schedule_get_slot(c, node, CONTROLLER_STATUS_CHECK);

        if (slot->turn.waiting || slot->delayed) {
            nodes |= 1u << node;
        }
    }
    return nodes;
}

int64_t schedule_measure_stall(const struct controller *c, int64_t now_ms)
{
    int64_t stalled_ms = 0;

    for (int i = 0; i < c->n_slots; i++) {
        const struct schedule_slot *slot = &c->slot[i];
        bool is_pending = !slot_is_external(slot) && slot->expected_ms >= c->awoke_ms;

        if (is_pending && now_ms - slot->expected_ms > stalled_ms) {
            stalled_ms = now_ms - slot->expected_ms;
        }
    }
    return stalled_ms;
}

/* Returns true if a probe's rapid repeats can stop: its suspected outcome is confirmed or refuted,
 * or the probe no longer applies to the node's role. */
static bool can_stop_repeats(const struct schedule_slot *slot)
{
    const struct group *group = slot->controller->group;
    const struct group_health *health = &group->node[slot->node].health.probe[slot->probe];

    return slot_is_inactive(slot) ||
           (slot->asked && !slot->busy &&
            (health->last != slot->urgent || health->status == slot->urgent));
}

static bool is_held(const struct schedule_slot *slot)
{
    int64_t now_ms = world_now_ms(slot->controller->world);

    return now_ms < slot->resume_ms || (now_ms < slot->held_ms && slot->urgent == GROUP_UNKNOWN);
}

void schedule_run_due(struct schedule_slot *slot)
{
    if (slot->urgent != GROUP_UNKNOWN && can_stop_repeats(slot)) {
        slot->urgent = GROUP_UNKNOWN;
        schedule_next_run(slot);
        return;
    }
    schedule_next_run(slot);
    tripwire_release(slot);
    sessions_ask_early(slot);
    if (!slot->busy && !slot_is_inactive(slot) && !quiet_skips_run(slot) && !is_held(slot)) {
        slot_start_run(slot, true);
    }
}

void schedule_rapid_repeats(struct schedule_slot *slot)
{
    world_cancel_pending(slot->controller->world, &slot->timer);
    if (slot->urgent == GROUP_UNKNOWN) {
        /* Step back one interval, so that the regular run just cancelled is not skipped. */
        slot->due_ms -= slot_interval_ms(slot);
    }
    slot->urgent = GROUP_FAIL;
    slot->asked = false;
    arm_probe_timer(slot, 0);
}

void schedule_status_check(struct controller *c, int node)
{
    for (int i = 0; i < c->n_slots; i++) {
        struct schedule_slot *slot = &c->slot[i];

        if (slot->probe != CONTROLLER_STATUS_CHECK || slot->node != node) {
            continue;
        }
        if (slot->turn.waiting) { /* The check moves up in the queue. */
            policy_cancel_task(slot->task);
            slot_end_run(slot);
            slot->again = false;
        }
        if (slot->busy) {
            slot->again = true; /* the running check may predate this request, so repeat it */
        } else {
            slot_start_run(slot, false);
        }
    }
}

void schedule_probes_now(struct controller *c, int node, uint32_t probes)
{
    for (int i = 0; i < c->n_slots; i++) {
        struct schedule_slot *slot = &c->slot[i];

        if (slot->node == node && slot->probe != CONTROLLER_STATUS_CHECK &&
            (probes >> slot->probe & 1) != 0) {
            slot_cancel_run(slot);
            slot_start_run(slot, false);
        }
    }
}

void schedule_alert_expiry(struct controller *c, int node, int probe)
{
    for (int i = 0; i < c->n_slots; i++) {
        struct schedule_slot *slot = &c->slot[i];

        if (slot->node == node && slot->probe == probe) {
            world_cancel_pending(c->world, &slot->timer);
            arm_probe_timer(slot, policy_definition(c->policy)->probe[probe].expires_ms);
        }
    }
}

/* Sets the time of the slot's regular runs, and returns the delay of its first run. Except for the
 * probes of the service, all groups on a server get the same times, so that they share requests. */
static int64_t align_slot(struct schedule_slot *slot)
{
    const struct controller *c = slot->controller;
    bool is_own = slot->probe != CONTROLLER_STATUS_CHECK && c->group->rules.probe[slot->probe].own;
    const struct server *server =
        c->member != NULL && !is_own ? c->member[slot->node].server : NULL;
    int64_t now_ms = world_now_ms(c->world);
    int64_t start_ms = server != NULL ? server->start_ms : now_ms + c->delay_ms;
    double phase = server != NULL ? server->phase : c->phase;

    /* A probe between two status checks halves the time until a crash is noticed. */
    if (is_own && c->group->rules.probe[slot->probe].on == GROUP_ON_OWNER) {
        phase += phase < 0.5 ? 0.5 : -0.5;
    }
    slot->due_ms = start_ms - (int64_t)(phase * (double)slot_interval_ms(slot));
    return start_ms > now_ms ? start_ms - now_ms : 0;
}

static struct schedule_slot *find_login_slot(struct controller *c, int node)
{
    for (int i = 0; i < c->n_slots; i++) {
        struct schedule_slot *slot = &c->slot[i];

        if (slot->node == node && slot->probe != CONTROLLER_STATUS_CHECK &&
            c->group->rules.probe[slot->probe].role == GROUP_ROLE_LOGIN) {
            return slot;
        }
    }
    return NULL;
}

void schedule_check_login(struct controller *c, int node)
{
    struct schedule_slot *slot = find_login_slot(c, node);

    if (slot != NULL && !slot->busy && slot->urgent == GROUP_UNKNOWN &&
        c->group->node[node].health.probe[slot->probe].last == GROUP_OK) {
        world_cancel_pending(c->world, &slot->timer);
        slot->due_ms = world_now_ms(c->world);
        schedule_run_due(slot);
    }
    if (!schedule_get_slot(c, node, CONTROLLER_STATUS_CHECK)->busy) {
        schedule_status_check(c, node);
    }
}

void schedule_align_login(struct controller *c, int node)
{
    struct schedule_slot *slot = find_login_slot(c, node);

    if (slot != NULL) {
        align_slot(slot);
    }
}

void schedule_start_probes(struct controller *c)
{
    int n_probes = c->group->rules.n_probes;
    int i = 0;

    c->n_slots = c->group->n_nodes * (n_probes + 1);
    c->slot = memory_calloc((size_t)c->n_slots, sizeof c->slot[0]);
    for (int node = 0; node < c->group->n_nodes; node++) {
        for (int probe = CONTROLLER_STATUS_CHECK; probe < n_probes; probe++) {
            struct schedule_slot *slot = &c->slot[i++];
            int64_t delay_ms;

            slot->controller = c;
            slot->node = node;
            slot->probe = probe;
            delay_ms = align_slot(slot);
            if (slot_is_external(slot) &&
                c->group->node[node].health.probe[probe].last != GROUP_UNKNOWN) {
                /* expiry timer for an alarm from before the reload */
                arm_probe_timer(slot, policy_definition(c->policy)->probe[probe].expires_ms);
            } else {
                /* A probe that passes is repeated rapidly until it counts as OK. */
                slot->urgent = probe != CONTROLLER_STATUS_CHECK ? GROUP_OK : GROUP_UNKNOWN;
                arm_probe_timer(slot, delay_ms);
            }
        }
    }
    c->delay_ms = 0; /* there is no initial delay after a reload */
}

/* Closes the idle connections that watch a node's service: a stopping server waits for them. */
void schedule_close_tripwires(struct controller *c, int node)
{
    for (int i = 0; i < c->n_slots; i++) {
        if (c->slot[i].node == node) {
            world_cancel_pending(c->world, &c->slot[i].wire);
        }
    }
}

void schedule_stop_probes(struct controller *c)
{
    for (int i = 0; i < c->n_slots; i++) {
        struct schedule_slot *slot = &c->slot[i];

        world_cancel_pending(c->world, &slot->timer);
        world_cancel_pending(c->world, &slot->wire);
        world_cancel_pending(c->world, &slot->events.request);
        world_cancel_pending(c->world, &slot->events.timer);
        world_cancel_pending(c->world, &slot->carrier.timer);
        slot_cancel_run(slot);
        housekeeping_cancel(c, slot->node);
    }
    ping_watch_reset(c);
    memory_free(c->slot);
    c->slot = NULL;
    c->n_slots = 0;
}

/* Tells the status, the messages and dry runs which hold stands, and when a failback is due. */
#include "base/date.h"
#include "base/text.h"
#include "engine/controller/internal.h"

#include <stdio.h>

/* Returns true if a failover is wanted, and only the policy's guard keeps a healthy node from it.
 * A guard may delay a failover by CONTROLLER_REFUSAL_MS without counting as a hold. */
static bool find_guard(const struct controller *c, struct hold *hold)
{
    const struct group *g = c->group;
    int target = GROUP_NOBODY;

    if (g->down_since_ms == GROUP_NEVER_MS || g->wanted != GROUP_WANT_RUNNING ||
        g->intent.kind != GROUP_MOVE_NONE ||
        (g->owner != GROUP_NOBODY && g->node[g->owner].health.ok != GROUP_NO)) {
        return false;
    }
    for (int i = g->n_nodes - 1; i >= 0; i--) {
        if (i != g->owner && g->node[i].health.ok == GROUP_YES) {
            if (group_is_move_allowed(g, i)) {
                return false;
            }
            target = i;
        }
    }
    *hold = (struct hold){HOLD_GUARD, HOLD_FAILOVER, target, GROUP_NEVER_MS,
                          "it has no transition Standby → FailingOver"};
    for (const struct group_verdict *why = c->why; why < c->why + c->n_why; why++) {
        if (why->node == target && why->from == FSM_STANDBY && why->to == FSM_FAILING_OVER) {
            if (why->again_ms > g->now_ms &&
                why->again_ms < g->down_since_ms + CONTROLLER_REFUSAL_MS) {
                return false;
            }
            hold->until_ms = group_is_failover_certain(g) ? why->again_ms : GROUP_NEVER_MS;
            snprintf(
                hold->why, sizeof hold->why, "the guard of %s is false: %s",
                g->rules.transition[why->transition].name, why->why);
        }
    }
    text_repair_utf8(hold->why);
    return target != GROUP_NOBODY;
}

/* Of the holds of these kinds, finds the one that ends first; of equals, one of a healthy node. */
static bool find_move_hold(const struct controller *c, unsigned kinds, struct hold *found)
{
    found->name = HOLD_NONE;
    for (const struct group_verdict *why = c->why; why < c->why + c->n_why; why++) {
        struct hold hold = why->hold;

        if (hold.name == HOLD_NONE || hold.name == HOLD_BUSY || (hold.kind & kinds) == 0) {
            continue;
        }
        hold_clock_complete(c, &hold);

        bool is_better = found->name == HOLD_NONE || hold.until_ms < found->until_ms;

        if (is_better || (found->name == HOLD_UNHEALTHY && hold.name != HOLD_UNHEALTHY)) {
            *found = hold;
        }
    }
    return found->name != HOLD_NONE;
}

static bool find_repair_hold(const struct controller *c, struct hold *hold)
{
    const struct group *g = c->group;
    int full = g->owner != GROUP_NOBODY ? group_find_full_probe(g, g->owner) : -1;

    *hold = c->holds.repair;
    if (hold->name == HOLD_NONE && full >= 0) {
        *hold = (struct hold){HOLD_OPEN_SESSIONS, HOLD_REPAIR, g->owner, GROUP_NEVER_MS, ""};
        text_copy(hold->why, sizeof hold->why, g->node[g->owner].health.probe[full].detail);
    }
    if (hold->name != HOLD_NONE) {
        hold_clock_complete(c, hold);
    }
    return hold->name != HOLD_NONE;
}

bool controller_find_hold(const struct controller *controller, struct hold *hold)
{
    const struct controller *c = controller;
    struct hold repair;

    if (find_guard(c, hold)) {
        return true;
    }

    bool holds_failover = find_move_hold(c, HOLD_FAILOVER | HOLD_LAST_RESORT, hold);

    /* Without a healthy standby, the repair is what Baton could do. */
    if ((!holds_failover || hold->name == HOLD_UNHEALTHY) && find_repair_hold(c, &repair)) {
        *hold = repair;
        return true;
    }
    return holds_failover || find_move_hold(c, HOLD_FAILBACK | HOLD_PLANNED, hold);
}

void controller_format_hold(
    const struct controller *controller, const struct hold *hold, int64_t now_ms,
    char text[CONTROLLER_HOLD_TEXT_MAX])
{
    struct text_buffer out = {text, CONTROLLER_HOLD_TEXT_MAX, 0};
    char span[DATE_SIZE];

    text_append(
        &out, "the hold %s keeps back %s %s %s", holds_get_row(hold->name)->name,
        holds_kind_text(hold->kind), hold->kind == HOLD_REPAIR ? "on" : "to",
        group_node_name(controller->group, hold->node));
    if (hold->until_ms != GROUP_NEVER_MS && hold->until_ms > now_ms) {
        text_append(
            &out, " for at most %s more",
            date_format_duration((hold->until_ms - now_ms + 999) / 1000 * 1000, span, sizeof span));
    }
    text_append(&out, ": %s", hold->why);
}

int controller_find_failback(const struct controller *controller, int64_t *at_ms)
{
    const struct group *g = controller->group;
    int first = GROUP_NOBODY;

    for (int i = 0; i < controller->n_why && !g->shadow; i++) {
        const struct group_verdict *why = &controller->why[i];
        int64_t due_ms = why->answer == GROUP_YES ? g->now_ms : why->again_ms;
        bool waits_for_good = why->hold.name != HOLD_NONE && why->hold.until_ms == GROUP_NEVER_MS;

        if (why->to != FSM_FAILING_BACK || due_ms == GROUP_NEVER_MS || waits_for_good) {
            continue;
        }

        struct hold_request request = {
            .kind = HOLD_FAILBACK, .node = why->node, .transition = why->transition};
        int64_t end_ms;

        holds_list(g, &request, &end_ms);
        due_ms = end_ms > due_ms ? end_ms : due_ms;
        if (due_ms > g->now_ms && due_ms != GROUP_NEVER_MS &&
            (first == GROUP_NOBODY || due_ms < *at_ms)) {
            first = why->node;
            *at_ms = due_ms;
        }
    }
    return first;
}

void hold_find_report_guard(struct controller *c)
{
    struct hold hold;

    if (c->group->down_since_ms > c->group->now_ms - CONTROLLER_REFUSAL_MS) {
        c->refusal_reported = false;
    } else if (!c->refusal_reported && !c->group->shadow && find_guard(c, &hold)) {
        c->refusal_reported = true;
        availability_report_guard(c, hold.why);
    }
}

/* Ends the judgement holds, and tells the readers of the status which hold stands.
 *
 * A judgement hold is a guess. So while clients are down and some server could serve them, it is
 * lifted once it has stood for the time that the policy gives it. It stays lifted until the service
 * has moved, or works again. After each such move the time doubles, so that a long recovery of
 * the data can end. A policy's own guard can take the place of that time. */
#include "base/date.h"
#include "base/memory.h"
#include "base/text.h"
#include "engine/controller/internal.h"

#include <stdio.h>

/* A hold that another one hides for a moment keeps its time. */
static constexpr int64_t GAP_MS = 120000;
static constexpr int64_t LOGGED_AFTER_MS = 10000;

static uint64_t to_set(enum hold_name name)
{
    return UINT64_C(1) << name;
}

static const struct policy_table *get_table(const struct controller *c)
{
    return policy_definition(c->policy);
}

static bool is_timed(const struct controller *c, enum hold_name name)
{
    return holds_get_row(name)->class == HOLD_JUDGEMENT && (c->holds.replaced & to_set(name)) == 0;
}

static int64_t find_end_ms(const struct controller *c, enum hold_name name)
{
    int64_t since_ms = c->holds.clock != nullptr ? c->holds.clock[name].since_ms : 0;

    return since_ms != 0
               ? since_ms + group_backoff_ms(
                                get_table(c)->hold_ms[name], 2, c->holds.moves + 1, GROUP_DAY_MS)
               : GROUP_NEVER_MS;
}

/* Asks the guard with which the policy has replaced the hold, about the first standby. Returns
 * false if the guard has an error; the hold then ends by its time. */
static bool ask_replacement(
    const struct controller *c, enum hold_name name, struct policy_verdict *verdict)
{
    int order[GROUP_NODES_MAX] = {};

    group_order_targets(c->group, order);
    return policy_evaluate_release(c->policy, name, order[order[0] == c->group->owner], verdict) ==
           BATON_OK;
}

static void wake_at(struct controller *c, int64_t at_ms)
{
    c->again_ms = at_ms < c->again_ms ? at_ms : c->again_ms;
}

void hold_clock_lift(struct controller *c)
{
    const struct group *g = c->group;
    uint64_t lifted = 0;

    if (!c->availability.down || g->moved_ms != c->holds.moved_ms || !group_could_serve(g)) {
        c->holds.moves +=
            g->moved_ms != c->holds.moved_ms && (c->holds.lifted & ~c->holds.replaced) != 0;
        c->holds.moves = c->availability.down ? c->holds.moves : 0;
        memory_free(c->holds.clock);
        c->holds.clock = nullptr;
        c->holds.moved_ms = g->moved_ms;
    }
    for (enum hold_name name = HOLD_NONE + 1; c->holds.clock != nullptr && name < HOLDS; name++) {
        lifted |= g->now_ms >= find_end_ms(c, name) ? to_set(name) : 0;
    }
    c->holds.replaced = 0;
    for (uint64_t left = get_table(c)->replaced_holds; left != 0; left &= left - 1) {
        enum hold_name name = (enum hold_name)__builtin_ctzll(left);
        struct policy_verdict verdict;

        c->holds.replaced |= ask_replacement(c, name, &verdict) ? to_set(name) : 0;
        wake_at(c, verdict.again_ms);
        lifted |= verdict.answer == GROUP_YES ? to_set(name) : 0;
    }
    for (uint64_t left = lifted & ~c->holds.lifted; left != 0; left &= left - 1) {
        enum hold_name name = (enum hold_name)__builtin_ctzll(left);

        if (is_timed(c, name)) {
            controller_log(
                c, WORLD_WARNING, GROUP_NOBODY, "hold",
                "the hold %s has ended, because clients are still down", holds_get_row(name)->name);
        }
    }
    if (lifted != c->holds.lifted) {
        c->holds.lifted = lifted;

        struct group_event event = controller_make_event(c, GROUP_EV_TICK);

        dispatch_fact(c, &event);
    }
}

static uint64_t list_standing(const struct controller *c)
{
    uint64_t standing = to_set(c->holds.repair.name);

    for (int i = 0; i < c->n_why; i++) {
        standing |= c->why[i].to == FSM_FAILING_OVER ? to_set(c->why[i].hold.name) : 0;
    }
    return standing & ~to_set(HOLD_NONE);
}

/* A hold that ends sooner than its time is not worth a line. */
static void log_hold(struct controller *c, enum hold_name name)
{
    struct hold hold;
    char text[CONTROLLER_HOLD_TEXT_MAX];

    if (controller_find_hold(c, &hold) && hold.name == name &&
        hold.until_ms == find_end_ms(c, name)) {
        c->holds.clock[name].is_logged = true;
        controller_format_hold(c, &hold, c->group->now_ms, text);
        controller_log(c, WORLD_WARNING, hold.node, "hold", "%s", text);
    }
}

void hold_clock_advance(struct controller *c)
{
    const struct group *g = c->group;
    uint64_t standing = c->availability.down ? list_standing(c) : 0;

    if (c->holds.clock == nullptr && (standing == 0 || !group_could_serve(g))) {
        return;
    }
    if (c->holds.clock == nullptr) {
        c->holds.clock = memory_calloc(HOLDS, sizeof c->holds.clock[0]);
    }
    for (enum hold_name name = HOLD_NONE + 1; name < HOLDS; name++) {
        struct hold_clock *clock = &c->holds.clock[name];

        if (!is_timed(c, name) || (c->holds.lifted & to_set(name)) != 0) {
            continue;
        }
        if ((standing & to_set(name)) != 0) {
            clock->since_ms = clock->since_ms != 0 ? clock->since_ms : g->now_ms;
            clock->seen_ms = g->now_ms;
        } else if (group_is_busy(g)) {
            clock->seen_ms = g->now_ms;
        } else if (g->now_ms - clock->seen_ms > GAP_MS) {
            *clock = (struct hold_clock){};
        }
        if (clock->since_ms != 0 && !clock->is_logged &&
            g->now_ms - clock->since_ms >= LOGGED_AFTER_MS) {
            log_hold(c, name);
        }
        wake_at(c, find_end_ms(c, name));
    }
}

/* ---- For the readers ---- */

/* Sets when the hold ends at the latest, and adds the reason of a guard that has replaced it. */
static void complete(const struct controller *c, struct hold *hold)
{
    int64_t end_ms = find_end_ms(c, hold->name);

    if ((c->holds.replaced & get_table(c)->replaced_holds & to_set(hold->name)) != 0) {
        struct policy_verdict verdict;

        ask_replacement(c, hold->name, &verdict);
        end_ms = verdict.again_ms;
        text_join(hold->why, sizeof hold->why, "; ", "%s", verdict.why);
        text_repair_utf8(hold->why);
    }
    hold->until_ms = end_ms < hold->until_ms ? end_ms : hold->until_ms;
}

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
        complete(c, &hold);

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
        complete(c, hold);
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

/* Ends the judgement holds.
 *
 * A judgement hold is a guess. So while clients are down and some server could serve them, it is
 * lifted once it has stood for the time that the policy gives it. It stays lifted until the service
 * has moved, or works again. After each such move the time doubles, so that a long recovery of
 * the data can end. A policy's own guard can take the place of that time. */
#include "base/memory.h"
#include "base/text.h"
#include "engine/controller/internal.h"

/* A hold that another one hides for a moment keeps its time. */
static constexpr int64_t GAP_MS = 120000;
static constexpr int64_t BEHIND_MS = 5000;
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
    return holds_get_row(name)->class == HOLD_JUDGEMENT && !holds_get_row(name)->needs_service &&
           (c->holds.replaced & to_set(name)) == 0;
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

/* A restart seems to work until its probes have failed again, so the owner must be cured too. */
static void reset_clocks(struct controller *c)
{
    const struct group *g = c->group;
    bool has_moved = g->moved_ms != c->holds.moved_ms;

    if (c->holds.clock == nullptr && c->holds.moves == 0) {
        c->holds.moved_ms = g->moved_ms;
        return;
    }

    bool is_served = !group_is_down(g) && !group_is_busy(g) && !group_awaits_cure(g, g->owner);

    if (is_served || has_moved || !group_could_serve(g)) {
        c->holds.moves += has_moved && (c->holds.lifted & ~c->holds.replaced) != 0;
        c->holds.moves = is_served ? 0 : c->holds.moves;
        c->holds.moved_ms = g->moved_ms;
        memory_free(c->holds.clock);
        c->holds.clock = nullptr;
    }
}

void hold_clock_lift(struct controller *c)
{
    const struct group *g = c->group;
    uint64_t lifted = 0;

    reset_clocks(c);
    for (enum hold_name name = HOLD_NONE + 1; c->holds.clock != nullptr && name < HOLDS; name++) {
        lifted |= g->now_ms >= find_end_ms(c, name) && group_is_down(g) ? to_set(name) : 0;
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

/* A hold that appears just as another one ends has stood behind that one all along. */
static int64_t find_beginning_ms(const struct controller *c)
{
    for (enum hold_name name = HOLD_NONE + 1; name < HOLDS; name++) {
        int64_t ended_for_ms = c->group->now_ms - find_end_ms(c, name);

        if (ended_for_ms >= 0 && ended_for_ms < BEHIND_MS) {
            return c->holds.clock[name].since_ms;
        }
    }
    return c->group->now_ms;
}

void hold_clock_advance(struct controller *c)
{
    const struct group *g = c->group;
    uint64_t standing = list_standing(c);

    standing = standing != 0 && group_is_down(g) ? standing : 0;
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
            clock->since_ms = clock->since_ms != 0 ? clock->since_ms : find_beginning_ms(c);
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

void hold_clock_complete(const struct controller *c, struct hold *hold)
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

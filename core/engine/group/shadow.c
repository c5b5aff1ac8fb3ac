/* In shadow: something else moves the service, and this group only says what it would do.
 *
 * It decides as any other: the policy's proposals, remedies, rogues and a holder that does not
 * serve become plans, whose steps are run as far as they only look. The first one that
 * would change anything is answered "shadowed", and there the plan ends; a grant is left out
 * in the same way. What would have been is told once, and again only when what is seen has
 * changed: another holder, or a verdict that went and came back.
 *
 * As nothing that it decides happens, it must follow what does: the node that is seen
 * serving, when the holder is not, is the holder from then on. */
#include "base/memory.h"
#include "internal.h"

#include <stdarg.h>
#include <stdio.h>

#define BOTH_RUN_MIN 2 /* looks in a row that see two nodes serve: they are not made at once */

void shadow_begin(struct group *g)
{
    g->would = memory_zeroed(1, sizeof *g->would);
    g->would->holder = g->would->from = g->would->target = GROUP_NOBODY;
}

/* A start is a failover from nobody, told again under the other name by the policy. */
static unsigned bit_of(enum group_plan_kind kind)
{
    return 1u << (unsigned)(kind == GROUP_PLAN_START ? GROUP_PLAN_FAILOVER : kind);
}

void shadow_forget(struct group *g)
{
    int i;

    for (i = 0; i < g->n_nodes; i++) {
        g->node[i].would_plans = g->node[i].would_remedies = 0;
    }
}

/* Is what was told still as it was then? Unknown in between changes nothing. */
void shadow_review(struct group *g)
{
    bool changed;
    int i;

    if (!g->shadow) {
        return;
    }
    changed = g->would->holder != g->holder;
    for (i = 0; i < g->n_nodes; i++) {
        struct group_node *n = &g->node[i];

        if (n->fit != GROUP_UNSURE && n->fit != n->would_fit) {
            n->would_fit = n->fit;
            changed = true;
        }
        if (n->serving != GROUP_UNSURE && n->serving != n->would_serving) {
            n->would_serving = n->serving;
            n->would_plans &= ~(bit_of(GROUP_PLAN_EVICT) | bit_of(GROUP_PLAN_RESTORE));
        }
    }
    if (changed) {
        g->would->holder = g->holder;
        shadow_forget(g);
    }
}

/* A handover that was told is not told again for the next node that could take: had it been
 * carried out, nobody would ask. */
bool shadow_reported(const struct group *g, enum group_plan_kind kind, int node, int action)
{
    const struct group_node *n = &g->node[node];
    unsigned plans = 0;
    int i;

    if (!g->shadow) {
        return false;
    }
    if (kind == GROUP_PLAN_REMEDY) {
        return (n->would_remedies & (1u << (unsigned)action)) != 0;
    }
    for (i = 0; i < g->n_nodes && plan_is_handover(kind); i++) {
        plans |= g->node[i].would_plans;
    }
    return ((n->would_plans | plans) & bit_of(kind)) != 0;
}

static void set_reported(struct group *g, const struct group_plan *plan)
{
    struct group_node *n = &g->node[plan->target];

    if (plan->kind == GROUP_PLAN_REMEDY) {
        n->would_remedies |= 1u << (unsigned)plan->steps[0].action;
    } else {
        n->would_plans |= bit_of(plan->kind);
    }
}

static void put_into_words(const struct group *g, const struct group_plan *plan, char *to)
{
    const char *target = group_node_name(g, plan->target);
    char what[GROUP_TEXT_MAX];

    switch (plan->kind) {
    case GROUP_PLAN_REMEDY:
        FORMAT_TEXT(
            what, "tried %s on %s", g->rules.remedy[plan->steps[0].action].action.name, target);
        break;
    case GROUP_PLAN_RESTORE:
        FORMAT_TEXT(what, "started it again on %s", target);
        break;
    case GROUP_PLAN_EVICT:
        FORMAT_TEXT(what, "stopped it on %s", target);
        break;
    default:
        if (plan->from == GROUP_NOBODY) {
            FORMAT_TEXT(what, "started it on %s, epoch %lld", target, (long long)g->epoch + 1);
        } else {
            FORMAT_TEXT(
                what, "failed %s from %s to %s, epoch %lld",
                plan->kind == GROUP_PLAN_FAILBACK ? "back" : "over", group_node_name(g, plan->from),
                target, (long long)g->epoch + 1);
        }
    }
    effects_text(to, GROUP_TEXT_MAX, "would have %s: %s", what, plan->why);
}

/* The plan is not carried out. `format` says where it ended. */
void shadow_end(
    struct group *g, struct group_effects *fx, struct group_plan *plan, const char *format, ...)
{
    struct group_would *would = g->would;
    va_list args;

    would->kind = plan->kind;
    would->from = plan->from;
    would->target = plan->target;
    would->at_ms = plan->began_ms;
    SET_TEXT(would->why, plan->why);
    va_start(args, format);
    vsnprintf(would->end, sizeof would->end, format, args);
    va_end(args);
    put_into_words(g, plan, would->text);
    set_reported(g, plan);
    plan_close(g, fx, plan, GROUP_UNKNOWN, would->text);
    effects_notice(fx, GROUP_NOTICE_SHADOWED, would->target, "%s", would->text);
}

/* Its current step has failed: is what follows still worth looking at? */
bool shadow_goes_on(const struct group_plan *plan)
{
    enum group_step_kind kind = plan->steps[plan->step].kind;

    return kind == GROUP_STEP_STOP || kind == GROUP_STEP_FENCE || kind == GROUP_STEP_STATUS ||
           (kind == GROUP_STEP_LOOK && plan->kind != GROUP_PLAN_RESTORE);
}

/* Both were seen serving again and again: a real one would stop the one that has no baton. */
static void both_serve(struct group *g, struct group_effects *fx)
{
    int run = g->rules.look_fall > BOTH_RUN_MIN ? g->rules.look_fall : BOTH_RUN_MIN;
    int i;

    for (i = 0; i < g->n_nodes; i++) {
        const struct group_node *n = &g->node[i];

        if (i != g->holder && n->serving == GROUP_YES && n->serving_run >= run && !g->paused &&
            g->plan[1].kind == GROUP_PLAN_NONE) {
            plan_begin(g, fx, GROUP_PLAN_EVICT, i, 0, NULL, "it serves without the baton", NULL);
        }
    }
}

static void take_as_holder(struct group *g, struct group_effects *fx, int node)
{
    char why[GROUP_TEXT_MAX], now[GROUP_TEXT_MAX];
    int i;

    FORMAT_TEXT(now, "%s serves by now", g->node[node].name);
    FORMAT_TEXT(
        why, "seen serving%s%s%s", g->holder == GROUP_NOBODY ? "" : ", and ",
        g->holder == GROUP_NOBODY ? "" : g->node[g->holder].name,
        g->holder == GROUP_NOBODY ? "" : " is not: something else moved it");
    for (i = 0; i < GROUP_PLANS; i++) {
        if (g->plan[i].kind != GROUP_PLAN_NONE) {
            step_abandon(g, fx, &g->plan[i], now);
            shadow_end(g, fx, &g->plan[i], "%s", now);
        }
    }
    if (g->holder != GROUP_NOBODY) {
        int old = g->holder;

        g->node[old].confirmed_out = g->node[old].serving == GROUP_NO;
        g->holder = GROUP_NOBODY;
        node_stepped_down(g, fx, old, g->node[old].confirmed_out ? FSM_RELEASED : FSM_LOST, why);
    }
    node_new_role(g, node);
    settle_adopt(g, fx, node, why);
}

void shadow_follow(struct group *g, struct group_effects *fx)
{
    int i, count = 0, seen = GROUP_NOBODY;

    for (i = 0; i < g->n_nodes; i++) {
        if (i != g->holder && g->node[i].serving == GROUP_YES) {
            seen = i;
            count++;
        }
    }
    if (g->holder != GROUP_NOBODY && g->node[g->holder].serving == GROUP_YES) {
        both_serve(g, fx);
    } else if (count == 1) {
        take_as_holder(g, fx, seen);
    }
}

/* The steps of a plan, in their order. */
#include "internal.h"

#include <assert.h>
#include <string.h>

/* The steps of the longest order. */
static int longest_order(const struct group_rules *rules)
{
    int stop = rules->list[GROUP_LIST_STOP].count + 1;
    int start = rules->list[GROUP_LIST_START].count;
    int fence = 3 * rules->list[GROUP_LIST_FENCE].count;
    int verify = rules->list[GROUP_LIST_VERIFY].count + 1;

    return 2 + start + (verify > stop ? verify : stop) + fence;
}

/* A move is a stop, a fence and a start, and each may come again. */
int move_steps_max(const struct group_rules *rules, int n_nodes)
{
    return (4 + n_nodes) * longest_order(rules);
}

bool move_steps_have_room(const struct group *g, const struct group_plan *plan)
{
    return plan->n_steps + longest_order(&g->rules) <= g->steps_max;
}

void move_steps_add(
    const struct group *g, struct group_plan *plan, enum group_step_kind kind, int node, int action)
{
    struct group_step_state *step;

    assert(plan->n_steps < g->steps_max);
    step = &plan->steps[plan->n_steps++];
    memset(step, 0, sizeof *step);
    step->kind = kind;
    step->node = node;
    step->action = action;
    step->row = plan->row;
}

static void add_list(
    const struct group *g, struct group_plan *plan, enum group_step_kind kind, enum group_list list,
    int node)
{
    int i;

    for (i = 0; i < g->rules.list[list].count; i++) {
        move_steps_add(g, plan, kind, node, i);
    }
}

/* Is it off already? Else it is fenced. A level counts if it reports success, or if a look after it
 * agrees. */
void move_steps_fence(const struct group *g, struct group_plan *plan, int node)
{
    int i;

    if (!g->shadow) {
        add_list(g, plan, GROUP_STEP_STATUS, GROUP_LIST_FENCE, node);
    }
    for (i = 0; i < g->rules.list[GROUP_LIST_FENCE].count; i++) {
        move_steps_add(g, plan, GROUP_STEP_FENCE, node, i);
        move_steps_add(g, plan, GROUP_STEP_LOOK, node, 0);
    }
}

void move_steps_stop(const struct group *g, struct group_plan *plan, int node)
{
    add_list(g, plan, GROUP_STEP_STOP, GROUP_LIST_STOP, node);
    move_steps_add(g, plan, GROUP_STEP_LOOK, node, 0);
}

static void add_verify(const struct group *g, struct group_plan *plan, int node)
{
    if (g->rules.list[GROUP_LIST_VERIFY].count > 0) {
        add_list(g, plan, GROUP_STEP_VERIFY, GROUP_LIST_VERIFY, node);
    } else {
        move_steps_add(g, plan, GROUP_STEP_LOOK, node, 0);
    }
}

void move_steps_start(const struct group *g, struct group_plan *plan, int node)
{
    add_list(g, plan, GROUP_STEP_START, GROUP_LIST_START, node);
    add_verify(g, plan, node);
}

/* All others are out, as the table has found. `start`: else it serves already. */
void move_steps_grant(struct group *g, struct group_plan *plan, bool start)
{
    int i;

    for (i = 0; i < g->n_nodes && g->peers == NULL; i++) {
        g->node[i].confirmed_out =
            g->node[i].confirmed_out || (i != plan->target && g->node[i].serving != GROUP_YES);
    }
    move_steps_add(g, plan, GROUP_STEP_GRANT, plan->target, 0);
    if (!peer_is_self(g, plan->target)) {
        return; /* its own Baton starts it */
    }
    if (start) {
        move_steps_start(g, plan, plan->target);
    } else {
        add_verify(g, plan, plan->target);
    }
}

void move_steps_undo(struct group *g, struct group_plan *plan)
{
    int i;

    plan->undoing = true;
    for (i = plan->n_steps - 1; i >= 0; i--) {
        const struct group_step_state *step = &plan->steps[i];

        if (step->kind == GROUP_STEP_START && step->attempt > 0 &&
            g->rules.list[GROUP_LIST_START].action[step->action].has_undo) {
            move_steps_add(g, plan, GROUP_STEP_UNDO, plan->target, step->action);
        }
    }
    move_steps_stop(g, plan, plan->target);
    if (g->peers != NULL) {
        move_steps_add(g, plan, GROUP_STEP_RELEASE, plan->target, 0);
    }
}

struct group_plan *move_steps_open(
    struct group *g, enum group_plan_kind kind, int node, int64_t id, const char *why)
{
    struct group_plan *plan = &g->plan[kind == GROUP_PLAN_EVICT ? 1 : 0];
    struct group_step_state *steps = plan->steps;

    memset(plan, 0, sizeof *plan);
    plan->steps = steps;
    plan->kind = kind;
    plan->id = id;
    plan->epoch = g->epoch;
    plan->from = plan_is_handover(kind) ? g->holder : GROUP_NOBODY;
    plan->target = node;
    plan->began_ms = g->now_ms;
    SET_TEXT(plan->why, why);
    return plan;
}

void move_steps_record(struct group *g, struct group_effects *fx, const struct group_plan *plan)
{
    struct group_record *record = effects_record(g, fx, GROUP_REC_PLAN_BEGIN, plan->why);

    record->plan_id = plan->id;
    record->plan_kind = (int)plan->kind;
    record->node = plan->target;
    record->from = plan->from;
    record->to = plan->target;
    SET_TEXT(record->name, group_plan_name(plan->kind));
}

void move_steps_announce(
    const struct group *g, struct group_effects *fx, const struct group_plan *plan)
{
    enum group_notice notice = GROUP_NOTICE_FAILOVER;

    if (plan->kind == GROUP_PLAN_EVICT || g->shadow) {
        return; /* the rogue was announced; a shadow tells at the end what would have been */
    }
    if (plan->kind == GROUP_PLAN_REMEDY || plan->kind == GROUP_PLAN_RESTORE) {
        notice = GROUP_NOTICE_REMEDY;
    } else if (plan->kind == GROUP_PLAN_FAILBACK) {
        notice = GROUP_NOTICE_FAILBACK;
    }
    effects_notice(
        fx, notice, plan->target, "%s begins%s%s %s %s: %s", group_plan_name(plan->kind),
        plan_is_handover(plan->kind) ? ": " : "",
        plan_is_handover(plan->kind) ? group_node_name(g, plan->from) : "",
        plan_is_handover(plan->kind) ? "→" : "on", group_node_name(g, plan->target), plan->why);
}

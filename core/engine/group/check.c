/* The invariants of the design, checked after every step over what the group is and what
 * it is about to do. None of them can break unless this program has a bug; then the group
 * is frozen: what runs goes on running, nothing is started, stopped or moved any more. */
#include "internal.h"

struct verdict {
    int number;
    const char *text;
};

/* 1: at most one node owns the group; 4: at most one handover runs. */
static struct verdict check_nodes(const struct group *g)
{

    for (int i = 0; i < g->n_nodes; i++) {
        if (!g->node[i].managed) {
            continue; /* what it says of itself may be late */
        }
        if (g->node[i].state == FSM_ACTIVE && g->owner != i) {
            return (struct verdict){1, "a node is Active without the baton"};
        }
        if (g->node[i].state == FSM_STANDBY && g->owner == i) {
            return (struct verdict){1, "a node is Standby with the baton"};
        }
        if ((g->node[i].state == FSM_FAILING_OVER || g->node[i].state == FSM_FAILING_BACK) &&
            (g->intent.kind == GROUP_MOVE_NONE || g->intent.target != i)) {
            return (struct verdict){4, "a node takes over and no handover to it runs"};
        }
    }
    return (struct verdict){0, NULL};
}

/* 1, 2, 5 and 8: what is about to run may run and is recorded. */
static struct verdict check_run(const struct group *g, const struct group_effect *effect)
{
    enum group_step_kind kind = effect->u.run.kind;
    int node = effect->u.run.node;

    if (!g->node[node].managed && kind != GROUP_STEP_GRANT && kind != GROUP_STEP_ASK &&
        kind != GROUP_STEP_PREPARE) {
        return (struct verdict){8, "a step runs on a node that has a Baton of its own"};
    }
    if (kind == GROUP_STEP_START && (g->owner != node || effect->u.run.ref.epoch != g->epoch)) {
        return (struct verdict){2, "a start step runs on a node without the current epoch"};
    }
    if (kind == GROUP_STEP_START && !g->shadow &&
        (facts_rival(g, node) != GROUP_NOBODY || g->node[node].belief != GROUP_MAY_RUN)) {
        return (struct verdict){1,
                                "a start step runs while its node is clear, or another one is not"};
    }
    if ((kind == GROUP_STEP_START || kind == GROUP_STEP_REMEDIATION || kind == GROUP_STEP_FENCE) &&
        effect->u.run.ref.seq > g->recorded_seq) {
        return (struct verdict){5, "a step runs before its record is durable"};
    }
    return (struct verdict){0, NULL};
}

/* 3 and 6: what is about to be recorded is allowed. */
static struct verdict check_record(const struct group *g, const struct group_record *record)
{
    if (record->kind == GROUP_REC_GRANT) {
        if (g->shadow && record->move_id != 0) {
            return (struct verdict){2, "a group in shadow grants the baton"};
        }
        if (record->epoch <= g->checked_epoch) {
            return (struct verdict){3, "a grant does not raise the epoch"};
        }
    }
    if (record->kind == GROUP_REC_MOVE_BEGIN &&
        group_is_handover((enum group_move_kind)record->move_kind) && facts_paused(g)) {
        return (struct verdict){6, "a paused group moves"};
    }
    return (struct verdict){0, NULL};
}

static struct verdict first_broken_invariant(
    const struct group *g, const struct group_effects *fx, int first)
{
    struct verdict broken = check_nodes(g);

    if (broken.number == 0 && g->epoch < g->checked_epoch) {
        broken = (struct verdict){3, "the epoch went back"};
    }
    for (int i = first; i < fx->count && broken.number == 0; i++) {
        if (fx->effect[i].kind == GROUP_DO_RUN) {
            broken = check_run(g, &fx->effect[i]);
        } else if (fx->effect[i].kind == GROUP_DO_RECORD) {
            broken = check_record(g, &fx->effect[i].u.record);
        }
    }
    return broken;
}

/* If an invariant is broken, no step is run. The records are kept: they are the evidence. */
void check_invariants(struct group *g, struct group_effects *fx, int first)
{
    struct verdict broken = first_broken_invariant(g, fx, first);
    int kept = first;

    for (int i = first; i < fx->count; i++) {
        const struct group_effect *effect = &fx->effect[i];

        if (effect->kind == GROUP_DO_RECORD && effect->u.record.kind == GROUP_REC_GRANT) {
            g->checked_epoch = effect->u.record.epoch;
        }
        if (broken.number != 0 && effect->kind != GROUP_DO_RUN) {
            fx->effect[kept++] = *effect;
        }
    }
    if (broken.number != 0) {
        fx->count = kept;
        blocked_begin(
            g, fx, GROUP_BLOCKED_FROZEN, GROUP_NOBODY,
            "invariant %d is broken: %s. This is a bug in Baton: the service is left as it is, "
            "please report the history",
            broken.number, broken.text);
    }
}

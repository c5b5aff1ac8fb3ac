/* In shadow: something else moves the service, and this group only says what it would do.
 *
 * It decides as any other: the policy's proposals, remediations, rogues and an owner that does not
 * serve become moves, whose steps are run as far as they only look. The first one that
 * would change anything is answered "shadowed", and there the move ends; a grant is left out
 * in the same way. What would have been is told once, and again only when what is seen has
 * changed: another owner, or a verdict that went and came back.
 *
 * As nothing that it decides happens, it must follow what does: the node that is seen
 * serving, when the owner is not, is the owner from then on. */
#include "base/memory.h"
#include "internal.h"

#define BOTH_RUN_MIN 2 /* looks in a row that see two nodes serve: they are not made at once */

void shadow_begin(struct group *g)
{
    g->would = memory_zeroed(1, sizeof *g->would);
    g->would->owner = g->would->from = g->would->target = GROUP_NOBODY;
}

/* A start is a failover from nobody, told again under the other name by the policy. */
static unsigned bit_of(enum group_move_kind kind)
{
    return 1u << (unsigned)(kind == GROUP_MOVE_START ? GROUP_MOVE_FAILOVER : kind);
}

void shadow_forget(struct group *g)
{
    for (int i = 0; i < g->n_nodes; i++) {
        g->node[i].would_moves = g->node[i].would_remediations = 0;
    }
}

/* Is what was told still as it was then? Unknown in between changes nothing. */
void shadow_review(struct group *g)
{
    bool changed;

    if (!g->shadow) {
        return;
    }
    changed = g->would->owner != g->owner;
    for (int i = 0; i < g->n_nodes; i++) {
        struct group_node *n = &g->node[i];

        if (n->healthy != GROUP_UNSURE && n->healthy != n->would_fit) {
            n->would_fit = n->healthy;
            changed = true;
        }
        if (n->running != GROUP_UNSURE && n->running != n->would_serving) {
            n->would_serving = n->running;
            n->would_moves &= ~(bit_of(GROUP_MOVE_EVICT) | bit_of(GROUP_MOVE_RESTORE));
        }
    }
    if (changed) {
        g->would->owner = g->owner;
        shadow_forget(g);
    }
}

/* A handover that was told is not told again for the next node that could take: had it been
 * carried out, nobody would ask. */
bool shadow_reported(const struct group *g, enum group_move_kind kind, int node, int action)
{
    const struct group_node *n = &g->node[node];
    unsigned plans = 0;

    if (kind == GROUP_MOVE_REMEDIATION) {
        return (n->would_remediations & (1u << (unsigned)action)) != 0;
    }
    for (int i = 0; i < g->n_nodes && group_is_handover(kind); i++) {
        plans |= g->node[i].would_moves;
    }
    return ((n->would_moves | plans) & bit_of(kind)) != 0;
}

static void put_into_words(const struct group *g, const struct group_move *move, char *to)
{
    const char *target = group_node_name(g, move->target);
    char what[GROUP_TEXT_MAX];

    switch (move->kind) {
    case GROUP_MOVE_REMEDIATION:
        FORMAT_TEXT(
            what, "tried %s on %s", g->rules.remediation[move->remediation].action.name, target);
        break;
    case GROUP_MOVE_RESTORE:
        FORMAT_TEXT(what, "started it again on %s", target);
        break;
    case GROUP_MOVE_EVICT:
        FORMAT_TEXT(what, "stopped it on %s", target);
        break;
    default:
        if (move->from == GROUP_NOBODY) {
            FORMAT_TEXT(what, "started it on %s, epoch %lld", target, (long long)g->epoch + 1);
        } else {
            FORMAT_TEXT(
                what, "failed %s from %s to %s, epoch %lld",
                move->kind == GROUP_MOVE_FAILBACK ? "back" : "over", group_node_name(g, move->from),
                target, (long long)g->epoch + 1);
        }
    }
    effects_text(to, GROUP_TEXT_MAX, "would have %s: %s", what, move->why);
}

void shadow_report(struct group *g, struct group_effects *fx, const char *end)
{
    struct group_would *would = g->would;
    const struct group_move *move = &g->move;

    would->kind = move->kind;
    would->from = move->from;
    would->target = move->target;
    would->at_ms = move->began_ms;
    SET_TEXT(would->why, move->why);
    SET_TEXT(would->end, end);
    put_into_words(g, move, would->text);
    if (move->kind == GROUP_MOVE_REMEDIATION) {
        g->node[move->target].would_remediations |= 1u << (unsigned)move->remediation;
    } else {
        g->node[move->target].would_moves |= bit_of(move->kind);
    }
    effects_notice(fx, GROUP_NOTICE_SHADOWED, would->target, "%s", would->text);
}

/* No stop can clear a node, so the status decides. Two nodes are not checked at the same moment, so
 * a second instance counts only when it is seen again. */
void shadow_describe(const struct group *g, struct situation *now)
{
    int run = g->rules.status_fall > BOTH_RUN_MIN ? g->rules.status_fall : BOTH_RUN_MIN;
    bool owner_runs = g->owner != GROUP_NOBODY && g->node[g->owner].running == GROUP_YES;
    bool any_runs = false;

    for (int i = 0; i < g->n_nodes; i++) {
        any_runs = any_runs || g->node[i].running == GROUP_YES;
    }
    for (int i = 0; i < g->n_nodes; i++) {
        const struct group_node *n = &g->node[i];

        if (n->running == GROUP_YES) {
            now->server[i].clear =
                owner_runs && i != g->owner && (n->status_run < run || g->paused);
        } else if (
            any_runs || (i != g->owner && (n->running == GROUP_NO || g->owner != GROUP_NOBODY))) {
            now->server[i].clear = true;
        }
    }
}

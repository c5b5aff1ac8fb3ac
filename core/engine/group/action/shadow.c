/* Shadow mode: another tool moves the service, and the group only reports what it would do.
 *
 * The group decides as usual: proposals, remediations, unexpected instances and a failed owner
 * become moves. Read-only steps run. The first step that would change anything, including a grant,
 * is skipped and ends the move. Each action is reported once, and again only after the owner or a
 * node's health has changed.
 *
 * Since its decisions have no effect, the group follows what it observes: if another node is seen
 * serving and the owner is not, that node becomes the owner. */
#include "base/memory.h"
#include "internal.h"

#define BOTH_RUN_MIN 2 /* consecutive status checks that must show two nodes serving */

void shadow_init(struct group *g)
{
    g->would = memory_calloc(1, sizeof *g->would);
    g->would->owner = g->would->from = g->would->target = GROUP_NOBODY;
}

/* Returns the bit for a kind of move in the set of reported moves. A first start shares the bit of
 * a failover, because the policy proposes the same move under that name. */
static unsigned move_kind_bit(enum group_move_kind kind)
{
    return 1u << (unsigned)(kind == GROUP_MOVE_START ? GROUP_MOVE_FAILOVER : kind);
}

void shadow_reset_reports(struct group *g)
{
    for (int i = 0; i < g->n_nodes; i++) {
        g->node[i].would.moves = g->node[i].would.remediations = 0;
    }
}

/* Shadow mode: lets actions be reported again if the owner or a node's health has changed. */
void shadow_rearm_reports(struct group *g)
{
    bool changed;

    if (!g->shadow) {
        return;
    }
    changed = g->would->owner != g->owner;
    for (int i = 0; i < g->n_nodes; i++) {
        struct group_node *n = &g->node[i];

        if (n->health.ok != GROUP_UNSURE && n->health.ok != n->would.healthy) {
            n->would.healthy = n->health.ok;
            changed = true;
        }
        if (n->status.running != GROUP_UNSURE && n->status.running != n->would.running) {
            n->would.running = n->status.running;
            n->would.moves &=
                ~(move_kind_bit(GROUP_MOVE_EVICT) | move_kind_bit(GROUP_MOVE_RESTORE));
        }
    }
    if (changed) {
        g->would->owner = g->owner;
        shadow_reset_reports(g);
    }
}

/* Returns true if shadow mode has already reported this action. A move that was reported for one
 * target is not reported for other targets, because the first move would have solved the
 * problem. */
bool shadow_is_reported(const struct group *g, enum group_move_kind kind, int node, int action)
{
    const struct group_node *n = &g->node[node];
    unsigned moves = 0;

    if (kind == GROUP_MOVE_REMEDIATION) {
        return (n->would.remediations & (1u << (unsigned)action)) != 0;
    }
    for (int i = 0; i < g->n_nodes && group_move_changes_owner(kind); i++) {
        moves |= g->node[i].would.moves;
    }
    return ((n->would.moves | moves) & move_kind_bit(kind)) != 0;
}

static void format_action(const struct group *g, const struct group_move *move, char *to)
{
    const char *target = group_node_name(g, move->target);
    char what[GROUP_TEXT_MAX];

    switch (move->kind) {
    case GROUP_MOVE_REMEDIATION:
        FORMAT_TEXT(
            what, "tried %s on %s", g->rules.remediation[move->remediation].action.name, target);
        break;
    case GROUP_MOVE_RESTORE:
        FORMAT_TEXT(what, "restarted the service on %s", target);
        break;
    case GROUP_MOVE_EVICT:
        FORMAT_TEXT(what, "stopped the service on %s", target);
        break;
    case GROUP_MOVE_MANUAL:
        FORMAT_TEXT(
            what, "made a planned move from %s to %s", group_node_name(g, move->from), target);
        break;
    default:
        if (move->from == GROUP_NOBODY) {
            FORMAT_TEXT(
                what, "started the service on %s, epoch %lld", target, (long long)g->epoch + 1);
        } else {
            FORMAT_TEXT(
                what, "failed %s from %s to %s, epoch %lld",
                move->kind == GROUP_MOVE_FAILBACK ? "back" : "over", group_node_name(g, move->from),
                target, (long long)g->epoch + 1);
        }
    }
    effects_format_text(to, GROUP_TEXT_MAX, "would have %s: %s", what, move->why);
}

void shadow_report_move(struct group *g, struct group_effects *fx, const char *end)
{
    struct group_would *would = g->would;
    const struct group_move *move = &g->move;

    would->kind = move->kind;
    would->from = move->from;
    would->target = move->target;
    would->at_ms = move->began_ms;
    SET_TEXT(would->why, move->why);
    SET_TEXT(would->end, end);
    format_action(g, move, would->text);
    if (move->kind == GROUP_MOVE_REMEDIATION) {
        g->node[move->target].would.remediations |= 1u << (unsigned)move->remediation;
    } else {
        g->node[move->target].would.moves |= move_kind_bit(move->kind);
    }
    effects_add_notice(fx, GROUP_NOTICE_SHADOWED, would->target, "%s", would->text);
}

/* Shadow mode stops nothing, so the status alone shows whether a node runs the service. Nodes are
 * not checked at the same moment, so a second instance counts only if seen repeatedly. */
void shadow_infer_stopped(const struct group *g, struct situation *now)
{
    int run = g->rules.status_fall > BOTH_RUN_MIN ? g->rules.status_fall : BOTH_RUN_MIN;
    bool owner_runs = g->owner != GROUP_NOBODY && g->node[g->owner].status.running == GROUP_YES;
    bool any_runs = false;

    for (int i = 0; i < g->n_nodes; i++) {
        any_runs = any_runs || g->node[i].status.running == GROUP_YES;
    }
    for (int i = 0; i < g->n_nodes; i++) {
        const struct group_node *n = &g->node[i];
        bool is_standby = i != g->owner;
        bool is_unconfirmed = n->status.run < run || g->wanted == GROUP_WANT_PAUSED;
        bool is_presumed_idle = n->status.running == GROUP_NO || g->owner != GROUP_NOBODY;

        if (n->status.running == GROUP_YES) {
            now->server[i].clear = owner_runs && is_standby && is_unconfirmed;
        } else if (any_runs || (is_standby && is_presumed_idle)) {
            now->server[i].clear = true;
        }
    }
}

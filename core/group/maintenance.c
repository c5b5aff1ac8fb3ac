/* Somebody works on a server: it is no target, nothing is started or repaired there, and all else
 * goes on. What would serve there beside the holder is stopped as ever. */
#include "group/memory.h"
#include "internal.h"

void maintenance_begin(struct group *g, struct group_effects *fx, int node, const char *why)
{
    struct group_node *n = &g->node[node];

    SET_TEXT(n->maintenance, why);
    effects_note(g, fx, node, GROUP_NOTE_MAINTENANCE, why);
    effects_notice(fx, GROUP_NOTICE_NOTED, node, "%s: %s", n->name, why);
    n->leaving[0] = '\0';
    node_judge(g, node);
}

/* The holder is being left for its maintenance. That is recorded, so that no restart forgets it. */
void maintenance_ask(struct group *g, struct group_effects *fx, int node, const char *why)
{
    SET_TEXT(g->node[node].leaving, why);
    effects_note(g, fx, node, GROUP_NOTE_LEAVING, why);
}

/* It begins when another server serves, and not at all if the service stays or comes back. */
void maintenance_review(struct group *g, struct group_effects *fx, int node)
{
    struct group_node *n = &g->node[node];
    const struct group_node *holder = g->holder == GROUP_NOBODY ? NULL : &g->node[g->holder];
    char why[GROUP_TEXT_MAX];

    if (n->leaving[0] == '\0' || holder == NULL || node_in_plan(g, node)) {
        return;
    }
    if (holder == n) {
        FORMAT_TEXT(
            why, "the maintenance of %s has not begun: no other server could take over", n->name);
        effects_note(g, fx, node, GROUP_NOTE_MAINTAINED, why);
        effects_notice(fx, GROUP_NOTICE_NOTED, node, "%s", why);
        n->leaving[0] = '\0';
    } else if (holder->state == FSM_ACTIVE && holder->serving == GROUP_YES) {
        maintenance_begin(g, fx, node, n->leaving);
    }
}

enum baton_err maintenance_end(
    struct group *g, struct group_effects *fx, int node, const char *why, struct baton_error *error)
{
    struct group_node *n = &g->node[node];

    if (n->maintenance[0] == '\0' && n->leaving[0] == '\0') {
        return baton_fail(error, BATON_REFUSED, "%s is not in maintenance", n->name);
    }
    n->maintenance[0] = n->leaving[0] = '\0';
    effects_note(g, fx, node, GROUP_NOTE_MAINTAINED, why);
    effects_notice(fx, GROUP_NOTICE_NOTED, node, "%s: %s", n->name, why);
    node_judge(g, node);
    return BATON_OK;
}

/* Somebody works on a server: it is no target, nothing is started or repaired there, and all else
 * goes on. What would serve there beside the holder is stopped as ever. */
#include "group/memory.h"
#include "parts.h"

void maintenance_begin(struct group *g, struct group_effects *fx, int node, const char *why)
{
    struct group_node *n = &g->node[node];

    SET_TEXT(n->maintenance, why);
    effects_note(g, fx, node, GROUP_NOTE_MAINTENANCE, why);
    effects_notice(fx, GROUP_NOTICE_NOTED, node, "%s: %s", n->name, why);
    node_judge(g, node);
}

void maintenance_called_off(const struct group *g, struct group_effects *fx, int node)
{
    effects_notice(
        fx, GROUP_NOTICE_NOTED, node,
        "the maintenance of %s has not begun: no other server could take over", g->node[node].name);
}

enum baton_err maintenance_end(
    struct group *g, struct group_effects *fx, int node, const char *why, struct baton_error *error)
{
    struct group_node *n = &g->node[node];

    if (n->maintenance[0] == '\0') {
        return baton_fail(error, BATON_REFUSED, "%s is not in maintenance", n->name);
    }
    n->maintenance[0] = '\0';
    effects_note(g, fx, node, GROUP_NOTE_MAINTAINED, why);
    effects_notice(fx, GROUP_NOTICE_NOTED, node, "%s: %s", n->name, why);
    node_judge(g, node);
    return BATON_OK;
}

/* Tracks which transitions of the policy allow a move. The engine never moves the service to
 * another node by itself: the decision table can only choose among the nodes that a guard allows.
 */
#include "internal.h"

#include <string.h>

bool transition_needs_approval(const struct group *g)
{
    return g->rules.ask && !g->shadow && g->epoch > 0;
}

void transition_set_guards(struct group *g, const unsigned *guards)
{
    for (int i = 0; i < g->n_nodes; i++) {
        g->node[i].guards = guards != NULL ? guards[i] : 0;
    }
}

void transition_add_guard(struct group *g, int node, int transition)
{
    g->node[node].guards |= 1u << transition;
}

bool group_transition_applies(const struct group *group, int transition, int node)
{
    return (group->rules.transition[transition].from == FSM_STANDBY) ==
           (group->node[node].health.ok == GROUP_YES);
}

int transition_find(const struct group *g, int node)
{
    for (int i = 0; i < g->rules.n_transitions; i++) {
        if ((g->node[node].guards >> i & 1) != 0 && g->rules.transition[i].on == FSM_PROMOTE &&
            group_transition_applies(g, i, node)) {
            return i;
        }
    }
    return -1;
}

bool group_is_move_allowed(const struct group *group, int node)
{
    bool is_first_start = group->epoch == 0;
    bool is_last_owner = node == (group->owner != GROUP_NOBODY ? group->owner : group->moved_to);

    return is_first_start || is_last_owner || node == group->home ||
           transition_find(group, node) >= 0;
}

bool group_is_failover_certain(const struct group *group)
{
    for (int i = 0; i < group->rules.n_transitions; i++) {
        const struct group_transition *transition = &group->rules.transition[i];

        if (transition->from == FSM_STANDBY && transition->only_waits) {
            return true;
        }
    }
    return false;
}

void transition_format_reason(
    const struct group *g, int transition, const char *why, char text[GROUP_TEXT_MAX])
{
    char name[GROUP_TEXT_MAX] = "", reason[GROUP_TEXT_MAX];

    if (transition >= 0) {
        FORMAT_TEXT(name, " (%s)", g->rules.transition[transition].name);
    }
    text_copy(reason, sizeof reason - strlen(name), why);
    effects_format_text(text, GROUP_TEXT_MAX, "%s%s", reason, name);
}

/* An outage lasts through failed restarts and failed moves, until a start has succeeded. */
void transition_track_outage(struct group *g)
{
    int owner = g->owner;
    bool has_owner = owner != GROUP_NOBODY;
    bool serves = has_owner && (serving_works(g, owner) || serving_is_presumed(g, owner));
    bool has_failed = !has_owner || g->node[owner].health.ok == GROUP_NO;

    if (g->wanted == GROUP_WANT_STOPPED) {
        g->down_since_ms = GROUP_NEVER_MS;
    } else if (serves) {
        g->down_since_ms = progress_is_on_node(g, owner) ? g->down_since_ms : GROUP_NEVER_MS;
    } else if (has_failed && g->down_since_ms == GROUP_NEVER_MS && g->phase == GROUP_RUNNING) {
        g->down_since_ms = g->now_ms;
    }
}

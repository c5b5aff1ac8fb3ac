/* Orders the targets of a move, and overrules a guard whose move would do harm. */
#include "engine/group/decision/internal.h"

void group_order_targets(const struct group *group, int order[GROUP_NODES_MAX])
{
    int count = 0;

    for (int pass = 0; pass < 2; pass++) { /* by priority, with the unrepaired nodes last */
        for (int node = 0; node < group->n_nodes; node++) {
            if (group_is_unrepaired(group, node) == (pass == 1)) {
                order[count++] = node;
            }
        }
    }
}

void group_apply_vetoes(
    const struct group *group, const struct hold_request *request, struct group_verdict *verdict)
{
    /* The guard's countdown would promise a failback that the engine refuses. */
    if (request->kind == HOLD_FAILBACK && verdict->answer != GROUP_YES &&
        group_is_unrepaired(group, verdict->node) &&
        !group_is_hold_lifted(group, HOLD_UNREPAIRED)) {
        SET_TEXT(verdict->why, "an unrepaired node gets no automatic failback");
        verdict->again_ms = GROUP_NEVER_MS;
    } else if (holds_find(group, request, &verdict->hold) != HOLD_NONE) {
        SET_TEXT(verdict->why, verdict->hold.why);
        verdict->answer = GROUP_NO;
        verdict->again_ms = GROUP_NEVER_MS;
    }
}

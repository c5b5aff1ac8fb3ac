/* Blocks and unblocks a group. A blocked group reports why it can't move. */
#include "base/text.h"
#include "engine/group/memory.h"
#include "internal.h"

#include <string.h>

/* Ranks the reasons for blocking a group; a lower rank never replaces a higher one. Reasons that
 * need an operator rank highest, then a journal failure, then all others. */
static int reason_priority(enum group_blocked blocked)
{
    static const int ranks[] = {
        [GROUP_BLOCKED_JOURNAL] = 1, [GROUP_BLOCKED_EPOCH] = 2, [GROUP_BLOCKED_FROZEN] = 3};

    return (unsigned)blocked <= GROUP_BLOCKED_EPOCH ? ranks[blocked] : 0;
}

/* Returns true if a fault of this daemon blocks the group, not a wait for a node or operator. */
bool blocked_is_daemon_fault(enum group_blocked blocked)
{
    return reason_priority(blocked) > 0;
}

/* Blocks the group. An existing block is not announced again, since its text may change often. */
void blocked_set(
    struct group *g, struct group_effects *fx, enum group_blocked blocked, int node,
    const char *format, ...)
{
    struct group_record *record;
    char why[GROUP_TEXT_MAX];

    TEXT_FORMAT_ARGUMENTS(why, sizeof why, format);
    if (reason_priority(blocked) < reason_priority(g->blocked)) {
        return;
    }

    bool has_same_subject = g->blocked_node == node || blocked_is_daemon_fault(blocked);

    if (g->blocked == blocked && has_same_subject) {
        SET_TEXT(g->blocked_why, why);
        return;
    }
    g->blocked = blocked;
    g->blocked_since_ms = g->now_ms;
    g->blocked_node = node;
    SET_TEXT(g->blocked_why, why);
    record = effects_add_record(g, fx, GROUP_REC_BLOCKED, why);
    record->node = node;
    SET_TEXT(record->name, group_blocked_name(blocked));
    effects_add_notice(fx, GROUP_NOTICE_BLOCKED, node, "%s", why);
}

/* Blocks the group until `node` is confirmed stopped. A long message keeps its advice intact. */
static void await_stop(struct group *g, struct group_effects *fx, int node, bool seen)
{
    const struct group_node *n = &g->node[node];
    const char *paused = group_find_paused_neighbour(g, node);
    char why[GROUP_TEXT_MAX], advice[GROUP_TEXT_MAX];

    if (n->status.running != GROUP_UNSURE && n->status.listener[0] != '\0') {
        SET_TEXT(
            advice, ", and belongs to no resource that Baton manages. Stop that process; if it is "
                    "another service, "
                    "set shared-port=\"true\"");
    } else if (paused != NULL) {
        blocked_set(
            g, fx, GROUP_BLOCKED_UNCONFIRMED, node,
            "%s is not fenced, because the paused group %s still answers there. To fence it "
            "anyway: baton failover %s --force --reason TEXT",
            n->name, paused, g->name);
        return;
    } else if (seen && n->status.unseen_resource[0] != '\0') {
        SET_TEXT(advice, ". Correct that check, or what ends the service");
    } else if (seen && n->failures.stops > 0) {
        SET_TEXT(
            advice,
            ". Baton keeps trying to stop the service. Repair the server, or switch it off");
    } else {
        FORMAT_TEXT(
            advice, ". Is %s off? Then: baton confirm-stopped %s %s --reason \"how I know\"",
            n->name, g->name, n->name);
    }
    effects_format_text(
        why, sizeof why - strlen(advice), "%s is not confirmed stopped: %s", n->name,
        node_unconfirmed_reason(g, node));
    blocked_set(g, fx, GROUP_BLOCKED_UNCONFIRMED, node, "%s%s", why, advice);
}

/* Returns true if a failed stop on the node holds up the group. On the owner it does so only while
 * the service is to leave. */
static bool is_stuck(const struct group *g, int node)
{
    const struct group_node *n = &g->node[node];

    if (n->failures.stops == 0) {
        return false;
    }
    if (node != g->owner) {
        return true;
    }

    bool awaits_retry = timeout_in_stop_backoff(g, node) && n->health.verdict == GROUP_NO;

    return n->health.ok == GROUP_NO && (node == g->blocked_node || awaits_retry);
}

/* Returns a node that may still run the service and needs an operator, or GROUP_NOBODY. */
static int find_blocking_node(
    const struct group *g, const struct decision_row *row, const struct situation_facts *facts)
{
    int node = facts->server[row->server];
    bool is_fence = row->operation == DECISION_FENCE;
    bool stays_blocking = is_fence && node == g->blocked_node;

    if (node != GROUP_NOBODY && (row->operation == DECISION_NOTIFY || stays_blocking)) {
        return node;
    }
    if (is_fence || g->wanted != GROUP_WANT_RUNNING) {
        return GROUP_NOBODY;
    }
    for (int i = 0; i < g->n_nodes; i++) {
        bool has_listener = g->node[i].status.listener[0] != '\0';
        bool may_own = g->owner == GROUP_NOBODY && i == facts->server[DECISION_HIDDEN_ONE];

        if (is_stuck(g, i) || has_listener || may_own) {
            return i;
        }
    }
    return GROUP_NOBODY;
}

static const char *explain_unblocking(
    const struct group *g, const struct decision_row *row, int node)
{
    if (group_node_is_clear(&g->node[node])) {
        return "the node is confirmed stopped";
    }
    return serving_is_seen(g, node) ? "the node answers and no longer blocks the group" : row->why;
}

/* Returns true if a failover needs approval (failover="ask"). The very first start needs none. */
/* Blocks the group only for lasting problems. A failover that waits for an operator's approval
 * keeps waiting while the service is only restarted on the same node. */
void blocked_update(
    struct group *g, struct group_effects *fx, const struct decision_row *row,
    const struct situation_facts *facts)
{
    int node = find_blocking_node(g, row, facts), blocking_node = g->blocked_node;

    if (g->shadow || blocked_is_daemon_fault(g->blocked) || row->needs == DECISION_UNSURE ||
        row->operation == DECISION_REPAIR) {
        return;
    }
    if ((row->needs & DECISION_ASK) != 0) {
        blocked_await_approval(g, fx, facts->server[DECISION_NEXT]);
    } else if ((row->needs & DECISION_OTHERS) != 0) {
        blocked_set(
            g, fx, GROUP_BLOCKED_SPLIT_BRAIN, GROUP_NOBODY,
            "several servers run the service and none is recorded as active: stop it by hand on "
            "all "
            "but one, which Baton then adopts");
    } else if (node != GROUP_NOBODY) {
        bool has_lasted = g->now_ms >= node_unreachable_since_ms(g, node) + GROUP_SILENT_MS;
        bool has_status = g->node[node].status.running != GROUP_UNSURE;
        bool is_reachable_owner = node == g->owner && (facts->set & DECISION_PARTIAL) != 0;

        if (g->node[node].failures.stops > 0 || has_lasted) {
            await_stop(g, fx, node, has_status || is_reachable_owner);
        }
    } else if (g->blocked == GROUP_BLOCKED_UNCONFIRMED) {
        blocked_clear(g, fx, explain_unblocking(g, row, blocking_node));
    } else if (
        g->blocked != GROUP_BLOCKED_ASK || row->operation != DECISION_START ||
        !transition_needs_approval(g)) {
        blocked_clear(g, fx, row->why);
    }
}

/* Blocks the group until an operator approves the failover to `node` (failover="ask"). */
void blocked_await_approval(struct group *g, struct group_effects *fx, int node)
{
    const struct group_node *n = &g->node[node];

    blocked_set(
        g, fx, GROUP_BLOCKED_ASK, node,
        "a failover needs your approval. To let %s take over: baton failover %s --to %s%s", n->name,
        g->name, n->name, n->health.ok == GROUP_YES ? "" : " --force --reason TEXT");
}

void blocked_clear(struct group *g, struct group_effects *fx, const char *why)
{
    char text[GROUP_TEXT_MAX];

    if (g->blocked == GROUP_BLOCKED_NONE) {
        return;
    }
    FORMAT_TEXT(
        text, "the group is no longer blocked (%s): %.180s", group_blocked_name(g->blocked), why);
    g->blocked = GROUP_BLOCKED_NONE;
    g->blocked_why[0] = '\0';
    g->blocked_node = GROUP_NOBODY;
    effects_add_note(g, fx, GROUP_NOBODY, GROUP_NOTE_UNBLOCKED, text);
    effects_add_notice(fx, GROUP_NOTICE_RESUMED, GROUP_NOBODY, "%s", text);
}

/* Why the group makes no move. */
#include "base/text.h"
#include "engine/group/memory.h"
#include "internal.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

/* A hold that only a person or other rules may end is not replaced by one that ends by
 * itself, and a full journal hides the lesser ones: they come again if they must. */
static int rank_of(enum group_blocked blocked)
{
    static const int ranks[] = {
        [GROUP_BLOCKED_JOURNAL] = 1,
        [GROUP_BLOCKED_POLICY] = 2,
        [GROUP_BLOCKED_EPOCH] = 3,
        [GROUP_BLOCKED_FROZEN] = 4};

    return (unsigned)blocked <= GROUP_BLOCKED_EPOCH ? ranks[blocked] : 0;
}

/* Is this Baton itself out of order? Else the hold, if any, waits for a node. */
bool blocked_is_fault(enum group_blocked blocked)
{
    return rank_of(blocked) > 0;
}

/* One that stands already is not told again: its reason may come in other words each second. */
void blocked_begin(
    struct group *g, struct group_effects *fx, enum group_blocked blocked, int node,
    const char *format, ...)
{
    struct group_record *record;
    char why[GROUP_TEXT_MAX];
    va_list args;

    va_start(args, format);
    vsnprintf(why, sizeof why, format, args);
    va_end(args);
    if (rank_of(blocked) < rank_of(g->blocked)) {
        return;
    }
    if (g->blocked == blocked && (g->blocked_node == node || blocked_is_fault(blocked))) {
        SET_TEXT(g->blocked_why, why);
        return;
    }
    g->blocked = blocked;
    g->blocked_since_ms = g->now_ms;
    g->blocked_node = node;
    SET_TEXT(g->blocked_why, why);
    record = effects_record(g, fx, GROUP_REC_BLOCKED, why);
    record->node = node;
    SET_TEXT(record->name, group_blocked_name(blocked));
    effects_notice(fx, GROUP_NOTICE_BLOCKED, node, "%s", why);
}

/* The advice comes last, and is never cut. */
static void blocked_until_clear(struct group *g, struct group_effects *fx, int node, bool seen)
{
    const struct group_node *n = &g->node[node];
    char why[GROUP_TEXT_MAX], advice[GROUP_TEXT_MAX];

    if (!n->managed) {
        FORMAT_TEXT(advice, ". Check batond there. If it is off: baton failover %s", g->name);
    } else if (n->running != GROUP_UNSURE && n->listener[0] != '\0') {
        SET_TEXT(
            advice, ", and belongs to no resource. Stop that process; if it is another service, "
                    "set shared-port=\"true\"");
    } else if (seen && n->stop_fails > 0) {
        SET_TEXT(advice, ". Baton keeps trying. Repair it, or switch it off");
    } else {
        FORMAT_TEXT(
            advice, ". Is %s off? Then: baton confirm-stopped %s %s --reason \"how I know\"",
            n->name, g->name, n->name);
    }
    effects_text(
        why, sizeof why - strlen(advice), "%s is not confirmed stopped: %s", n->name,
        node_unseen_why(g, node));
    blocked_begin(g, fx, GROUP_BLOCKED_UNCONFIRMED, node, "%s%s", why, advice);
}

/* The node that is not clear and needs a person, or GROUP_NOBODY. */
static int find_blocking_node(
    const struct group *g, const struct decision_row *row, const struct situation_facts *facts)
{
    int node = facts->server[row->server];

    if (node != GROUP_NOBODY && (g->node[node].managed || (g->epoch == 0 && !g->node[node].met)) &&
        (row->order == DECISION_NOTIFY ||
         (row->order == DECISION_FENCE && node == g->blocked_node))) {
        return node;
    }
    for (int i = 0; i < g->n_nodes && row->order != DECISION_FENCE && !g->paused; i++) {
        const struct group_node *n = &g->node[i];
        bool stuck = n->stop_fails > 0 &&
                     (i != g->owner ||
                      (n->healthy == GROUP_NO &&
                       (i == g->blocked_node || (facts_stuck(g, i) && n->verdict == GROUP_NO))));

        if (n->managed && (stuck || n->listener[0] != '\0' ||
                           (g->owner == GROUP_NOBODY && i == facts->server[DECISION_HIDDEN_ONE]))) {
            return i;
        }
    }
    return GROUP_NOBODY;
}

/* A person is not told of what may be over in a moment. The question of failover="ask" stays open
 * while the service is only tried again where it was. */
void blocked_review(
    struct group *g, struct group_effects *fx, const struct decision_row *row,
    const struct situation_facts *facts)
{
    int node = find_blocking_node(g, row, facts), held = g->blocked_node;

    if (g->shadow || blocked_is_fault(g->blocked) || row->needs == DECISION_UNSURE ||
        row->order == DECISION_REPAIR) {
        return;
    }
    if ((row->needs & DECISION_ASK) != 0) {
        blocked_until_approved(g, fx, facts->server[DECISION_NEXT]);
    } else if ((row->needs & DECISION_OTHERS) != 0) {
        blocked_begin(
            g, fx, GROUP_BLOCKED_SPLIT_BRAIN, GROUP_NOBODY,
            "several servers run the service and no record says which may: stop it by hand on all "
            "but one, which Baton then adopts");
    } else if (node != GROUP_NOBODY) {
        if (g->node[node].stop_fails > 0 ||
            g->now_ms >= node_unseen_ms(g, node) + GROUP_SILENT_MS) {
            blocked_until_clear(
                g, fx, node,
                g->node[node].running != GROUP_UNSURE ||
                    (node == g->owner && (facts->set & DECISION_PARTIAL) != 0));
        }
    } else if (g->blocked == GROUP_BLOCKED_UNCONFIRMED) {
        blocked_end(
            g, fx,
            group_is_clear(&g->node[held]) ? "it is confirmed stopped"
            : facts_seen(g, held)          ? "the node answers and no longer blocks the group"
                                           : row->why);
    } else if (g->blocked != GROUP_BLOCKED_ASK || row->order != DECISION_START || !facts_asks(g)) {
        blocked_end(g, fx, row->why);
    }
}

/* failover="ask": `node` could take over. */
void blocked_until_approved(struct group *g, struct group_effects *fx, int node)
{
    const struct group_node *n = &g->node[node];

    blocked_begin(
        g, fx, GROUP_BLOCKED_ASK, node,
        "a failover waits for your yes. Shall %s take over? Then: baton failover %s --to %s%s",
        n->name, g->name, n->name, n->healthy == GROUP_YES ? "" : " --force --reason TEXT");
}

void blocked_end(struct group *g, struct group_effects *fx, const char *why)
{
    char text[GROUP_TEXT_MAX];

    if (g->blocked == GROUP_BLOCKED_NONE) {
        return;
    }
    FORMAT_TEXT(text, "hold \"%s\" ends: %.180s", group_blocked_name(g->blocked), why);
    g->blocked = GROUP_BLOCKED_NONE;
    g->blocked_why[0] = '\0';
    g->blocked_node = GROUP_NOBODY;
    effects_note(g, fx, GROUP_NOBODY, GROUP_NOTE_UNBLOCKED, text);
    effects_notice(fx, GROUP_NOTICE_RESUMED, GROUP_NOBODY, "%s", text);
}

void blocked_count_move(struct group *g)
{
    if (g->n_moves == GROUP_MOVES_MAX) {
        memmove(g->move_ms, g->move_ms + 1, sizeof g->move_ms[0] * (GROUP_MOVES_MAX - 1));
        g->n_moves--;
    }
    g->move_ms[g->n_moves++] = g->now_ms;
}

/* The wait after so many attempts: `first_ms` after the first, `factor` times as long after each
 * further one, and never more than `most_ms`. */
int64_t blocked_backoff_ms(int64_t first_ms, int factor, int tries, int64_t most_ms)
{
    for (; tries > 1 && first_ms < most_ms; tries--) {
        first_ms *= factor;
    }
    return first_ms < most_ms ? first_ms : most_ms;
}

/* Why the group makes no move. */
#include "base/text.h"
#include "engine/group/memory.h"
#include "internal.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

/* A hold that only a person or other rules may end is not replaced by one that ends by
 * itself, and a full journal hides the lesser ones: they come again if they must. */
static int rank_of(enum group_hold hold)
{
    static const int ranks[] = {
        [GROUP_HOLD_JOURNAL] = 1,
        [GROUP_HOLD_POLICY] = 2,
        [GROUP_HOLD_EPOCH] = 3,
        [GROUP_HOLD_FROZEN] = 4};

    return (unsigned)hold <= GROUP_HOLD_EPOCH ? ranks[hold] : 0;
}

/* Is this Baton itself out of order? Else the hold, if any, waits for a node. */
bool hold_is_fault(enum group_hold hold)
{
    return rank_of(hold) > 0;
}

/* One that stands already is not told again: its reason may come in other words each second. */
void hold_begin(
    struct group *g, struct group_effects *fx, enum group_hold hold, int node, const char *format,
    ...)
{
    struct group_record *record;
    char why[GROUP_TEXT_MAX];
    va_list args;

    va_start(args, format);
    vsnprintf(why, sizeof why, format, args);
    va_end(args);
    if (rank_of(hold) < rank_of(g->hold)) {
        return;
    }
    if (g->hold == hold && (g->hold_node == node || hold_is_fault(hold))) {
        SET_TEXT(g->hold_why, why);
        return;
    }
    g->hold = hold;
    g->hold_since_ms = g->now_ms;
    g->hold_node = node;
    SET_TEXT(g->hold_why, why);
    record = effects_record(g, fx, GROUP_REC_HOLD, why);
    record->node = node;
    SET_TEXT(record->name, group_hold_name(hold));
    effects_notice(fx, GROUP_NOTICE_HOLD, node, "%s", why);
}

/* It ends when that node is confirmed out: what an operator can do for it comes last, and whole.
 * Among peers its lease says that. */
void hold_until_out(
    struct group *g, struct group_effects *fx, enum group_hold hold, int node, const char *format,
    ...)
{
    char why[GROUP_TEXT_MAX], way[GROUP_TEXT_MAX] = "";
    va_list args;

    if (g->peers == NULL) {
        FORMAT_TEXT(
            way, ". Is %s off? Then: baton confirm-stopped %s %s --reason \"how I know\"",
            g->node[node].name, g->name, g->node[node].name);
    } else if (node == g->holder) {
        SET_TEXT(way, ". Repair it, or switch it off: another server takes over then");
    }
    va_start(args, format);
    vsnprintf(why, sizeof why - strlen(way), format, args);
    va_end(args);
    text_mend(why);
    hold_begin(g, fx, hold, node, "%s%s", why, way);
}

/* failover="ask": `node` could take over. */
void hold_until_yes(struct group *g, struct group_effects *fx, int node)
{
    const struct group_node *n = &g->node[node];

    hold_begin(
        g, fx, GROUP_HOLD_ASK, node,
        "a failover waits for your yes. Shall %s take over? Then: baton failover %s --to %s%s",
        n->name, g->name, n->name, n->fit == GROUP_YES ? "" : " --force --reason TEXT");
}

void hold_end(struct group *g, struct group_effects *fx, const char *why)
{
    char text[GROUP_TEXT_MAX];

    if (g->hold == GROUP_HOLD_NONE) {
        return;
    }
    FORMAT_TEXT(text, "hold \"%s\" ends: %.180s", group_hold_name(g->hold), why);
    g->hold = GROUP_HOLD_NONE;
    g->hold_why[0] = '\0';
    g->hold_node = GROUP_NOBODY;
    effects_note(g, fx, GROUP_NOBODY, GROUP_NOTE_HOLD_OVER, text);
    effects_notice(fx, GROUP_NOTICE_RESUMED, GROUP_NOBODY, "%s", text);
}

void hold_count_move(struct group *g)
{
    if (g->n_moves == GROUP_MOVES_MAX) {
        memmove(g->move_ms, g->move_ms + 1, sizeof g->move_ms[0] * (GROUP_MOVES_MAX - 1));
        g->n_moves--;
    }
    g->move_ms[g->n_moves++] = g->now_ms;
}

/* The wait after so many attempts: `first_ms` after the first, `factor` times as long after each
 * further one, and never more than `most_ms`. */
int64_t hold_backoff_ms(int64_t first_ms, int factor, int tries, int64_t most_ms)
{
    for (; tries > 1 && first_ms < most_ms; tries--) {
        first_ms *= factor;
    }
    return first_ms < most_ms ? first_ms : most_ms;
}

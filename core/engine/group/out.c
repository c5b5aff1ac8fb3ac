/* Who is confirmed out stays so, seen or not, also over a restart: the journal follows each change.
 * A pause ends that, because an operator may start any node in it. */
#include "engine/group/memory.h"
#include "internal.h"

bool out_by_record(const struct group *g, int node)
{
    return g->recorded.known && g->recorded.out[node] == GROUP_YES && !g->node[node].may_serve;
}

/* The start-up is over: what it has seen, and what the record says, counts from now on. */
void out_confirm_others(struct group *g, int holder)
{
    for (int i = 0; i < g->n_nodes; i++) {
        struct group_node *n = &g->node[i];

        if (i != holder && n->serving != GROUP_YES) {
            n->confirmed_out = n->confirmed_out || n->serving == GROUP_NO || out_by_record(g, i) ||
                               (g->shadow && !n->may_serve);
        }
    }
}

/* The holder runs all of the service after a pause, so nobody has moved that to an unseen node. */
void out_review_pause(struct group *g)
{
    if (g->paused || g->peers != NULL || g->holder == GROUP_NOBODY ||
        g->node[g->holder].serving != GROUP_YES || g->node[g->holder].whole == GROUP_NO) {
        return;
    }
    for (int i = 0; i < g->n_nodes; i++) {
        struct group_node *n = &g->node[i];

        if (i != g->holder && g->recorded.out[i] == GROUP_UNSURE && !n->may_serve) {
            n->confirmed_out = true;
        }
    }
}

/* The note that the journal lacks of this node, or NULL. */
static const char *note_due(const struct group *g, int node)
{
    const struct group_node *n = &g->node[node];
    enum group_answer recorded = g->recorded.out[node];

    if (node == g->holder) {
        return recorded == GROUP_YES ? GROUP_NOTE_MAY_SERVE : NULL;
    }
    if (n->confirmed_out) {
        return recorded != (g->paused ? GROUP_UNSURE : GROUP_YES) ? GROUP_NOTE_IS_OUT : NULL;
    }
    return recorded != GROUP_NO &&
                   (n->may_serve || (recorded == GROUP_YES && g->phase == GROUP_RUNNING))
               ? GROUP_NOTE_MAY_SERVE
               : NULL;
}

/* After each event, whose effects begin at `first`. Before the first grant there is no record to go
 * by; among peers the store says who is out. */
void out_record(struct group *g, struct group_effects *fx, int first)
{
    for (int i = first; i < fx->count; i++) {
        if (fx->effect[i].kind == GROUP_DO_RECORD) {
            memory_take_out(g->recorded.out, &fx->effect[i].u.record, g->paused);
        }
    }
    for (int i = 0; i < g->n_nodes && g->epoch > 0 && g->peers == NULL && !g->shadow; i++) {
        const char *name = note_due(g, i);

        if (name != NULL) {
            const char *text =
                g->node[i].confirmed_out && i != g->holder ? "it does not serve" : "it may serve";

            memory_take_out(g->recorded.out, effects_note(g, fx, i, name, text), g->paused);
        }
    }
}

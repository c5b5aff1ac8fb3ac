/* What the nodes remember of the last epoch that anybody granted.
 *
 * With the journal alone one controller can't know of another: two with copies of one state (a
 * backup restored on another machine) both believe that they hold the only one. So every grant
 * is also written on the nodes, with a token that was drawn at random for this controller's life.
 * A node that knows of a newer epoch, or of the same one with another token, says no, and the group
 * holds: whatever it was doing is left as it is, because the other one may be doing it rightly.
 *
 * This finds a second controller; it can't prevent one whose nodes can't be asked.
 *
 * It finds another machine under an old name, too: that one remembers nothing. What is seen there
 * says nothing of the server that was told, which may still serve.
 */
#include "engine/group/internal.h"
#include "engine/group/memory.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

const char fencing_token_stranger[] =
    "another machine answers under this name, or none: the old one's fencing token is not found";

void fencing_token_sign(const struct group *g, struct group_record *record)
{
    if (g->fencing_tokens) {
        snprintf(record->name, sizeof record->name, "%016llx", (unsigned long long)g->own_token);
    }
}

uint64_t group_token(const char *name)
{
    return strlen(name) == 16 && strspn(name, "0123456789abcdef") == 16 ? strtoull(name, NULL, 16)
                                                                        : 0;
}

void group_set_endpoint(struct group *group, int node, const struct site *site)
{
    group->node[node].way = site->node[node].way;
    group->node[node].token_directory = site->token_directory[node];
}

/* A node under another endpoint must show its token. Under the same endpoint no token is expected
 * in another directory: it is written there anew. */
void fencing_token_recall(struct group *g, const struct group_memory *memory, int node)
{
    struct group_node *n = &g->node[node];

    n->stranger =
        g->fencing_tokens && memory->has_token[node] && memory->token_endpoint[node] != n->way;
    n->has_token = memory->has_token[node] &&
                   (n->stranger || memory->token_directory[node] == n->token_directory);
}

bool fencing_token_pending(const struct group *g, int node)
{
    return g->fencing_tokens && g->node[node].has_token && !g->token_asked[node];
}

/* Another boot ID may be another machine. The controller asks for the token again. */
void fencing_token_recheck(struct group *g, int node)
{
    if (!g->node[node].stranger && !group_is_clear(&g->node[node])) {
        g->token_asked[node] = false;
    }
}

static void meet_stranger(struct group *g, struct group_effects *fx, int node)
{
    struct group_node *n = &g->node[node];

    n->stranger = true;
    belief_drop_status(g, node, fencing_token_stranger);
    node_judge(g, node);
    effects_notice(
        fx, GROUP_NOTICE_UNREADY, node,
        "%s: %s. The old one may still serve. If it is off: baton confirm-stopped %s %s --reason "
        "\"how I know\"",
        n->name, fencing_token_stranger, g->name, n->name);
}

/* Is it the machine that was told before? Under a new address it has to prove that. */
static void recognise(
    struct group *g, struct group_effects *fx, int node, bool answered, int64_t epoch)
{
    struct group_node *n = &g->node[node];

    if (answered && epoch > 0 && (!n->has_token || n->stranger)) {
        struct group_record *note = effects_note(
            g, fx, node, GROUP_NOTE_HAS_TOKEN, "it remembers the last epoch from now on");

        note->value[0] = n->way;
        note->value[1] = n->token_directory;
        if (n->stranger) {
            n->stranger = false;
            effects_notice(
                fx, GROUP_NOTICE_READY, node, "%s: the old machine answers again", n->name);
            node_forget(g, fx, node, "the old machine answers again");
        }
        n->has_token = true;
    } else if (n->stranger ? !g->token_asked[node] : answered && epoch == 0 && n->has_token) {
        meet_stranger(g, fx, node);
    }
}

void fencing_token_take(struct group *g, struct group_effects *fx, const struct group_event *ev)
{
    int node = ev->u.fencing_token.node;
    struct group_node *n = &g->node[node];
    int64_t epoch = ev->u.fencing_token.epoch;
    bool answered = ev->u.fencing_token.outcome != GROUP_UNKNOWN;

    recognise(g, fx, node, answered, epoch);
    if (!g->token_asked[node]) {
        g->token_asked[node] = true;
        belief_review(g, fx, node);
    }
    n->forgetful = answered ? n->forgetful && epoch < ev->u.fencing_token.asked_epoch
                            : n->forgetful || facts_seen(g, node);
    /* An answer to a question of before our last grant may know of that one. */
    if (ev->u.fencing_token.outcome != GROUP_FAIL ||
        (ev->u.fencing_token.asked_epoch < g->epoch && epoch <= g->epoch)) {
        return;
    }
    g->nodes_epoch = epoch > g->nodes_epoch ? epoch : g->nodes_epoch;
    operation_abort(g, fx, "another controller grants too: it is left as it is");
    blocked_begin(
        g, fx, GROUP_BLOCKED_EPOCH, node,
        "%s was given epoch %lld by another controller, and this one is at %lld: there is a second "
        "one, or this one's state is an old copy. Stop the wrong one. If this one is right, run: "
        "baton resume %s",
        g->node[node].name, (long long)epoch, (long long)g->epoch, g->name);
}

/* Fencing tokens: each node stores the last epoch that any controller has granted.
 *
 * The journal alone can't reveal a second controller, such as one that runs from a restored backup.
 * Every grant is therefore also written to the nodes, with a random token for this run of the
 * controller. A node rejects the write if it has a newer epoch, or the same epoch with another
 * token. The group is then blocked and undoes nothing, since the other controller may be right.
 *
 * This detects a second controller, but can't prevent one while the nodes are unreachable.
 *
 * It also detects a different machine under a known name, because that machine has no token. Its
 * status proves nothing about the original server, which may still serve. */
#include "engine/group/memory.h"
#include "internal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

const char fencing_token_missing_text[] =
    "the server's fencing token is not found, so this may be another machine under the same name";

void fencing_token_add_to_record(const struct group *g, struct group_record *record)
{
    if (g->fencing_tokens) {
        snprintf(record->name, sizeof record->name, "%016llx", (unsigned long long)g->own_token);
    }
}

uint64_t group_parse_fencing_token(const char *name)
{
    return strlen(name) == 16 && strspn(name, "0123456789abcdef") == 16 ? strtoull(name, NULL, 16)
                                                                        : 0;
}

void group_set_endpoint(struct group *group, int node, const struct site *site)
{
    struct group_identity *identity = &group->node[node].identity;

    if (identity->has_token && identity->endpoint != site->node[node].endpoint_hash) {
        identity->has_moved = true;
        fencing_token_invalidate(group, node);
    }
    identity->endpoint = site->node[node].endpoint_hash;
    identity->token_directory = site->token_directory[node];
}

/* Restores a node's fencing token state. A node with a new endpoint must present its token. If only
 * the token directory has changed, no token is expected, and a new one is written. */
void fencing_token_restore(struct group *g, const struct group_memory *memory, int node)
{
    struct group_node *n = &g->node[node];

    n->identity.stranger = g->fencing_tokens && memory->has_token[node] &&
                           memory->token_endpoint[node] != n->identity.endpoint;

    bool has_same_directory = memory->token_directory[node] == n->identity.token_directory;

    n->identity.has_token = memory->has_token[node] && (n->identity.stranger || has_same_directory);
}

bool fencing_token_is_unverified(const struct group *g, int node)
{
    return g->fencing_tokens && g->node[node].identity.has_token && !g->token_asked[node];
}

/* Has the node's fencing token read again, because a new boot ID may mean a different machine. */
void fencing_token_invalidate(struct group *g, int node)
{
    if (!g->node[node].identity.stranger && !group_node_is_clear(&g->node[node])) {
        g->token_asked[node] = false;
    }
}

void fencing_token_forget(struct group *g, int node)
{
    g->node[node].identity.has_token = g->node[node].identity.stranger = false;
}

static void mark_replaced(struct group *g, struct group_effects *fx, int node)
{
    struct group_node *n = &g->node[node];

    n->identity.stranger = true;
    belief_invalidate_status(g, node, fencing_token_missing_text);
    node_update_health(g, node);
    effects_add_notice(
        fx, GROUP_NOTICE_UNREADY, node,
        "%s: %s. The old machine may still serve. If it is off: baton confirm-stopped %s %s "
        "--reason \"how I know\"",
        n->name, fencing_token_missing_text, g->name, n->name);
}

/* Checks by its fencing token that the node is still the same machine, e.g. at a new address. */
static void verify_identity(
    struct group *g, struct group_effects *fx, int node, bool answered, int64_t epoch)
{
    struct group_node *n = &g->node[node];
    bool is_known = n->identity.has_token && !n->identity.stranger;
    bool has_lost_token = is_known && answered && epoch == 0;
    bool is_new_stranger = n->identity.stranger && !g->token_asked[node];

    if (answered && epoch > 0 && (!is_known || n->identity.has_moved)) {
        struct group_record *note = effects_add_note(
            g, fx, node, GROUP_NOTE_HAS_TOKEN, "the node now stores a fencing token");

        note->value[0] = n->identity.endpoint;
        note->value[1] = n->identity.token_directory;
        if (n->identity.stranger) {
            n->identity.stranger = false;
            effects_add_notice(
                fx, GROUP_NOTICE_READY, node,
                "%s: the original machine, identified by its fencing token, answers again",
                n->name);
            node_reset_health(
                g, fx, node,
                "the original machine, identified by its fencing token, answers again");
        }
        n->identity.has_token = true;
        n->identity.has_moved = false;
    } else if (has_lost_token || is_new_stranger) {
        mark_replaced(g, fx, node);
    }
}

void fencing_token_apply_response(
    struct group *g, struct group_effects *fx, const struct group_event *ev)
{
    int node = ev->u.fencing_token.node;
    struct group_node *n = &g->node[node];
    int64_t epoch = ev->u.fencing_token.epoch;
    bool answered = ev->u.fencing_token.outcome != GROUP_UNKNOWN;

    verify_identity(g, fx, node, answered, epoch);
    if (!g->token_asked[node]) {
        g->token_asked[node] = true;
        belief_check_stop_proof(g, fx, node);
    }
    if (answered) {
        n->identity.forgetful &= epoch < ev->u.fencing_token.asked_epoch;
    } else {
        n->identity.forgetful |= serving_is_seen(g, node);
    }
}

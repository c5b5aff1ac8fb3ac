/* Ownership: which node may start the group's resources, and under which epoch.
 *
 * There are two implementations. With one controller the journal decides (journal.c). With a Baton
 * on every node a lease in etcd does (lease.c). Only these two files write `owner` and `epoch`,
 * and nothing outside this folder asks which one a group has. */
#ifndef BATON_ENGINE_GROUP_OWNER_OWNER_H
#define BATON_ENGINE_GROUP_OWNER_OWNER_H

#include "engine/group/decision/situation.h"
#include "engine/group/group.h"

struct ownership {
    /* Reads an event of the lease store or of a peer. */
    enum baton_err (*read_event)(
        struct group *g, const struct group_event *ev, struct group_effects *fx,
        struct baton_error *error);
    /* Brings `owner` and `kill_after_ms` up to date. Safe to call twice. */
    void (*follow)(struct group *g, struct group_effects *fx);
    /* Is enough known after the start to make decisions? */
    bool (*is_settled)(const struct group *g, struct group_effects *fx);
    /* Adds what ownership knows to the input of the decision table. */
    void (*describe)(
        const struct group *g, const struct group_intent *intent, struct situation *now);
    int64_t (*wake_ms)(const struct group *g);

    /* Does this controller decide on a move to `node`, or to any node if that is GROUP_NOBODY? */
    enum baton_err (*decides)(const struct group *g, int node, struct baton_error *error);
    /* Could `node` become the owner now? */
    enum baton_err (*admit)(
        const struct group *g, int node, bool by_operator, struct baton_error *error);

    /* Makes the grant of the current step. False: the step has to be run for that. */
    bool (*grant_at_once)(struct group *g, struct group_effects *fx);
    /* The current step is about to run. Returns why it must not, or NULL. */
    const char *(*begin_step)(struct group *g);
    /* The current step has ended. False: a success does not count any more. */
    bool (*end_step)(
        struct group *g, struct group_effects *fx, enum group_outcome outcome, const char *detail);

    /* An operator has confirmed that the owner is stopped. */
    void (*release)(struct group *g, struct group_effects *fx, const char *why);
    /* An operator is about to end a pause or a hold. */
    enum baton_err (*resume)(struct group *g, struct group_effects *fx, struct baton_error *error);
};

/* Chooses the implementation, and loads the owner and the epoch. */
void owner_init(struct group *g, const struct group_setup *setup);
void owner_fini(struct group *g);

#endif

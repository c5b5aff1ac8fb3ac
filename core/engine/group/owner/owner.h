/* Ownership determines which node may start the group's resources, and in which epoch.
 *
 * There are two implementations. With one controller the journal names the owner (journal.c). In
 * peer mode a lease in etcd does (lease.c). Only these two files write `owner` and `epoch`, and
 * code outside this directory does not depend on which implementation a group uses. */
#ifndef BATON_ENGINE_GROUP_OWNER_OWNER_H
#define BATON_ENGINE_GROUP_OWNER_OWNER_H

#include "engine/group/decision/situation.h"
#include "engine/group/group.h"

struct ownership {
    /* Handles an event from etcd or from a peer. */
    enum baton_err (*handle_event)(
        struct group *g, const struct group_event *ev, struct group_effects *fx,
        struct baton_error *error);
    /* Updates the group's owner, and the time limit for a stop without a lease. Idempotent. */
    void (*sync_owner)(struct group *g, struct group_effects *fx);
    /* Returns true once enough is known after start-up to make decisions. */
    bool (*is_settled)(const struct group *g, struct group_effects *fx);
    /* Adds the facts about ownership to the input of the decision table. */
    void (*gather_facts)(
        const struct group *g, const struct group_intent *intent, struct situation *now);
    int64_t (*next_wakeup_ms)(const struct group *g);

    /* Checks whether this daemon decides on a move to `node` (GROUP_NOBODY: to any node). */
    enum baton_err (*check_authority)(const struct group *g, int node, struct baton_error *error);
    /* Checks whether `node` can become the owner now. */
    enum baton_err (*check_target)(
        const struct group *g, int node, bool by_operator, struct baton_error *error);

    /* Grants ownership immediately. Returns false if that needs an asynchronous request to etcd. */
    bool (*grant_at_once)(struct group *g, struct group_effects *fx);
    /* Called before the current step runs. Returns a reason to skip the step, or NULL. */
    const char *(*begin_step)(struct group *g);
    /* Called when the current step has ended. Returns false if a success is no longer valid. */
    bool (*end_step)(
        struct group *g, struct group_effects *fx, enum group_outcome outcome, const char *detail);

    /* Releases ownership after an operator has confirmed that the owner is stopped. */
    void (*release)(struct group *g, struct group_effects *fx, const char *why);
    /* Called before an operator's resume ends a pause or a block. May refuse the resume. */
    enum baton_err (*resume)(struct group *g, struct group_effects *fx, struct baton_error *error);
};

/* Chooses journal-based or lease-based ownership, and loads the owner and the epoch. */
void owner_init(struct group *g, const struct group_setup *setup);
void owner_copy(struct group *copy, const struct group *g); /* duplicates what owner_fini frees */
void owner_fini(struct group *g);

#endif

/* What the files of ownership by a lease know of one another.
 *
 *   lease.c            the owner follows the store and the lease
 *   lease_events.c     what the store, the lease keeper and the peers report
 *   lease_facts.c      what that means for the decision table
 *   lease_steps.c      grants and releases in the store
 *   lease_admission.c  which peer decides on a move
 */
#ifndef BATON_ENGINE_GROUP_OWNER_LEASE_H
#define BATON_ENGINE_GROUP_OWNER_LEASE_H

#include "engine/group/internal.h"

static inline struct group_node *self_of(const struct group *g)
{
    return &g->node[g->peers->self];
}

/* Is a step of this kind waiting for its answer? */
static inline bool peer_awaits(const struct group *g, enum group_step_kind kind)
{
    return g->operation.row != NULL && g->operation.step.kind == kind &&
           g->operation.step.status == GROUP_STEP_RUNNING;
}

/* lease.c */
void peer_begin(struct group *g, const struct group_setup *setup);
void peer_set_owner(struct group *g, struct group_effects *fx, int node, const char *why);
void peer_give_up(struct group *g, struct group_effects *fx, const char *why);
struct group_record *peer_note_grant(
    struct group *g, struct group_effects *fx, int64_t epoch, int owner, const char *why);

/* lease_events.c */
enum baton_err peer_take(
    struct group *g, const struct group_event *ev, struct group_effects *fx,
    struct baton_error *error);
bool peer_may_serve(const struct group *g);
bool peer_gave_consent(const struct group *g);
int64_t peer_free_ms(const struct group *g);
void peer_weigh(struct group_peers *p);

/* lease_steps.c */
const char *peer_begin_step(struct group *g);
bool peer_end_step(
    struct group *g, struct group_effects *fx, enum group_outcome outcome, const char *detail);

/* lease_facts.c */
void peer_describe(const struct group *g, const struct group_intent *intent, struct situation *now);
bool peer_is_named(const struct group *g);
bool peer_waits_to_begin(const struct group *g);
bool peer_goes_on(const struct group *g);
bool peer_has_no_right(const struct group *g);
bool peer_has_successor(const struct group *g);
int64_t peer_cold_ms(const struct group *g);
int64_t peer_turn_ms(const struct group *g);

/* lease_admission.c */
enum baton_err peer_decides(const struct group *g, int node, struct baton_error *error);
enum baton_err peer_admit(
    const struct group *g, int node, bool by_operator, struct baton_error *error);

#endif

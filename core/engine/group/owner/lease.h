/* Declarations shared by the files that implement ownership by a lease (peer mode).
 *
 *   lease.c            updates the owner from the store and the lease
 *   lease_events.c     handles events from the store, the lease keeper and the peers
 *   lease_facts.c      derives the input of the decision table
 *   lease_steps.c      grants and releases ownership in the store
 *   lease_admission.c  checks which peer decides on a move, and whether the move is possible */
#ifndef BATON_ENGINE_GROUP_OWNER_LEASE_H
#define BATON_ENGINE_GROUP_OWNER_LEASE_H

#include "engine/group/internal.h"

static inline struct group_node *local_node(const struct group *g)
{
    return &g->node[g->peers->self];
}
static inline bool peer_is_step_running(const struct group *g, enum group_step_kind kind)
{
    return g->operation.row != NULL && g->operation.step.kind == kind &&
           g->operation.step.status == GROUP_STEP_RUNNING;
}

/* lease.c */
void peer_init(struct group *g, const struct group_setup *setup);
void peer_set_owner(struct group *g, struct group_effects *fx, int node, const char *why);
void peer_give_up_ownership(struct group *g, struct group_effects *fx, const char *why);
struct group_record *peer_record_owner(
    struct group *g, struct group_effects *fx, int64_t epoch, int owner, const char *why);

/* lease_events.c */
enum baton_err peer_handle_event(
    struct group *g, const struct group_event *ev, struct group_effects *fx,
    struct baton_error *error);
bool peer_may_serve(const struct group *g);
bool peer_is_takeover_banned(const struct group *g);
int64_t peer_ban_end_ms(const struct group *g);
void peer_update_stop_deadline(struct group_peers *p);

/* lease_steps.c */
const char *peer_begin_step(struct group *g);
bool peer_end_step(
    struct group *g, struct group_effects *fx, enum group_outcome outcome, const char *detail);

/* lease_facts.c */
void peer_gather_facts(
    const struct group *g, const struct group_intent *intent, struct situation *now);
bool peer_owns_group(const struct group *g);
bool peer_must_delay_start(const struct group *g);
bool peer_may_serve_unowned(const struct group *g);
bool peer_runs_without_lease(const struct group *g);
bool peer_has_takeover_candidate(const struct group *g);
int64_t peer_cold_start_end_ms(const struct group *g);
int64_t peer_earliest_takeover_ms(const struct group *g);

/* lease_admission.c */
enum baton_err peer_check_authority(const struct group *g, int node, struct baton_error *error);
enum baton_err peer_check_target(
    const struct group *g, int node, bool by_operator, struct baton_error *error);

#endif

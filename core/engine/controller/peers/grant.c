/* Steps that the store has to take: a grant to this node or to another one, a release.
 *
 * While one is under way no snapshot is asked for: one that was read before it and heard after it
 * would say the opposite. Where a guardian is to be armed it is armed before the store is asked,
 * so that a baton is never held by a node that could not be stopped. */
#include "engine/controller/internal.h"

#include <stdio.h>

bool grant_under_way(const struct controller *c)
{
    return c->keeper != NULL && c->keeper->grant.step != NULL;
}

static void grant_end(
    struct controller *c, enum group_outcome outcome, bool shadowed, const char *detail)
{
    struct act_step *step = c->keeper->grant.step;

    c->keeper->grant = (struct keeper_grant){NULL, false};
    executor_end(step, outcome, shadowed, detail);
    snapshot_watch(c);
}

static void grant_answered(void *arg, uint64_t request, const struct world_result *result)
{
    (void)request;
    grant_end(arg, (enum group_outcome)result->outcome, result->shadowed, result->detail);
}

static void grant_ask(struct controller *c)
{
    struct lease_keeper *k = c->keeper;
    struct act_step *step = k->grant.step;
    struct world_request request = lease_keeper_request(c, WORLD_LEASE, k->times.renew_ms);
    bool release = step->kind == GROUP_STEP_RELEASE;

    request.acts = true;
    request.u.lease.op = release                               ? WORLD_LEASE_RELEASE
                         : c->group->operation.node == k->self ? WORLD_LEASE_ACQUIRE
                                                               : WORLD_LEASE_PASS;
    request.u.lease.epoch = step->ref.epoch + (release ? 0 : 1);
    request.u.lease.to = group_node_name(c->group, c->group->operation.node);
    request.u.lease.how = group_grant_kind(c->group);
    request.u.lease.why =
        c->group->move.kind != GROUP_MOVE_NONE ? c->group->move.why : c->group->operation.row->why;
    step->request = world_start(c->world, &request, grant_answered, c);
}

void grant_run(struct controller *c, struct act_step *step, const struct group_effect *effect)
{
    struct lease_keeper *k = c->keeper;

    (void)effect;
    k->grant.step = step;
    k->snapshot.revision = 0;  /* what it was told last is not what it will know then */
    k->snapshot.waits = false; /* nor does it know what waits for the guardian */
    snapshot_again(c);
    if (step->kind == GROUP_STEP_GRANT && c->group->operation.node == k->self &&
        guardian_control_wanted(c) && !guardian_control_stands_for_service(c)) {
        k->grant.arming = true;
        if (!guardian_control_arm(c)) {
            k->grant = (struct keeper_grant){NULL, false};
            step->busy = false;
            executor_fail_soon(
                c, &step->ref, GROUP_FAIL, "the store was not asked: the lease is not proven");
            snapshot_watch(c);
        }
        return;
    }
    grant_ask(c);
}

void grant_armed(struct controller *c, const char *failed)
{
    struct keeper_grant *grant = &c->keeper->grant;
    char text[GROUP_TEXT_MAX];

    if (!grant->arming) {
        return;
    }
    grant->arming = false;
    if (failed != NULL) {
        snprintf(
            text, sizeof text, "the store was not asked: the guardian is not armed (%.200s)",
            failed);
        grant_end(c, GROUP_FAIL, false, text);
        return;
    }
    grant_ask(c);
}

void grant_cancelled(struct controller *c, const struct act_step *step)
{
    if (grant_under_way(c) && c->keeper->grant.step == step) {
        c->keeper->grant = (struct keeper_grant){NULL, false};
        snapshot_watch(c);
    }
}

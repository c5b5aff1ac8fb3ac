/* The steps that change a group's owner by an etcd transaction: acquire, transfer and release.
 *
 * etcd is not watched during such a step, because keys that are read before the step and delivered
 * after it would contradict it. The guardian, if any, is armed before the transaction, so that the
 * group is never owned by a node that could not be stopped. */
#include "engine/controller/internal.h"

#include <stdio.h>

bool grant_is_pending(const struct controller *c)
{
    return c->keeper != NULL && c->keeper->grant.step != NULL;
}

static void finish_grant(
    struct controller *c, enum group_outcome outcome, bool shadowed, const char *detail)
{
    struct running_step *step = c->keeper->grant.step;

    c->keeper->grant = (struct grant_state){NULL, false};
    executor_end_step(step, outcome, shadowed, detail);
    snapshot_start_watch(c);
}

static void on_reply(void *arg, uint64_t request, const struct world_result *result)
{
    (void)request;
    finish_grant(arg, (enum group_outcome)result->outcome, result->shadowed, result->detail);
}

static void send_request(struct controller *c)
{
    struct lease_keeper *k = c->keeper;
    struct running_step *step = k->grant.step;
    struct world_request request = lease_keeper_make_request(c, WORLD_LEASE, k->times.renew_ms);
    bool release = step->kind == GROUP_STEP_RELEASE;

    request.acts = true;
    request.u.lease.op = release                               ? WORLD_LEASE_RELEASE
                         : c->group->operation.node == k->self ? WORLD_LEASE_ACQUIRE
                                                               : WORLD_LEASE_PASS;
    request.u.lease.epoch = step->ref.epoch + (release ? 0 : 1);
    request.u.lease.to = group_node_name(c->group, c->group->operation.node);
    request.u.lease.how = group_grant_move_kind(c->group);
    request.u.lease.why =
        c->group->move.kind != GROUP_MOVE_NONE ? c->group->move.why : c->group->operation.row->why;
    step->request = world_start(c->world, &request, on_reply, c);
}

void grant_start(struct controller *c, struct running_step *step)
{
    struct lease_keeper *k = c->keeper;

    k->grant.step = step;
    k->snapshot.revision = 0;  /* reread etcd's keys after the ownership change */
    k->snapshot.waits = false; /* drop an owner change that awaits baton-guardian */
    snapshot_restart_watch(c);
    if (step->kind == GROUP_STEP_GRANT && c->group->operation.node == k->self && k->guardian &&
        !guardian_control_is_guarding(c)) {
        k->grant.arming = true;
        if (!guardian_control_arm(c)) {
            k->grant = (struct grant_state){NULL, false};
            executor_fail_step(
                c, "ownership was not requested: the etcd lease was not renewed in time");
            snapshot_start_watch(c);
        }
        return;
    }
    send_request(c);
}

void grant_resume(struct controller *c, const char *failed)
{
    struct grant_state *grant = &c->keeper->grant;
    char text[GROUP_TEXT_MAX];

    if (!grant->arming) {
        return;
    }
    grant->arming = false;
    if (failed != NULL) {
        snprintf(
            text, sizeof text, "ownership was not requested: baton-guardian is not armed (%.200s)",
            failed);
        finish_grant(c, GROUP_FAIL, false, text);
        return;
    }
    send_request(c);
}

void grant_cancel(struct controller *c)
{
    if (grant_is_pending(c)) {
        c->keeper->grant = (struct grant_state){NULL, false};
        snapshot_start_watch(c);
    }
}

/* The steps that change a group's owner by an etcd transaction: acquire, transfer and release.
 *
 * etcd is not watched during such a step, because keys that are read before the step and delivered
 * after it would contradict it. The guardian, if any, is armed before the transaction, so that the
 * group is never owned by a node that could not be stopped. */
#include "engine/controller/internal.h"

#include <stdio.h>

bool grant_step_is_changing_owner(const struct controller *c)
{
    return c->keeper != NULL && c->keeper->grant.step != NULL;
}

static void finish_ownership_change(
    struct controller *c, enum group_outcome outcome, bool shadowed, const char *detail)
{
    struct running_step *step = c->keeper->grant.step;

    c->keeper->grant = (struct grant_state){NULL, false};
    executor_end_operation_step(step, outcome, shadowed, detail);
    snapshot_start_etcd_watch(c);
}

static void on_ownership_change_reply(
    void *arg, uint64_t request, const struct world_result *result)
{
    (void)request;
    finish_ownership_change(
        arg, (enum group_outcome)result->outcome, result->shadowed, result->detail);
}

static void send_ownership_change_request(struct controller *c)
{
    struct lease_keeper *k = c->keeper;
    struct running_step *step = k->grant.step;
    struct world_request request = lease_keeper_init_io_request(c, WORLD_LEASE, k->times.renew_ms);
    bool release = step->kind == GROUP_STEP_RELEASE;

    request.acts = true;
    request.u.lease.op = release                               ? WORLD_LEASE_RELEASE
                         : c->group->operation.node == k->self ? WORLD_LEASE_ACQUIRE
                                                               : WORLD_LEASE_PASS;
    request.u.lease.epoch = step->ref.epoch + (release ? 0 : 1);
    request.u.lease.to = group_node_name(c->group, c->group->operation.node);
    request.u.lease.how = group_get_move_kind_to_store_in_etcd(c->group);
    request.u.lease.why =
        c->group->move.kind != GROUP_MOVE_NONE ? c->group->move.why : c->group->operation.row->why;
    step->request = world_start_io_request(c->world, &request, on_ownership_change_reply, c);
}

void grant_start_ownership_change(struct controller *c, struct running_step *step)
{
    struct lease_keeper *k = c->keeper;

    k->grant.step = step;
    k->snapshot.revision = 0;  /* reread etcd's keys after the ownership change */
    k->snapshot.waits = false; /* drop an owner change that awaits baton-guardian */
    snapshot_restart_etcd_watch(c);
    if (step->kind == GROUP_STEP_GRANT && c->group->operation.node == k->self && k->guardian &&
        !guardian_control_guards_service(c)) {
        k->grant.arming = true;
        if (!guardian_control_arm(c)) {
            k->grant = (struct grant_state){NULL, false};
            executor_queue_step_failure(
                c, "ownership was not requested: the etcd lease was not renewed in time");
            snapshot_start_etcd_watch(c);
        }
        return;
    }
    send_ownership_change_request(c);
}

void grant_resume_after_guardian_reply(struct controller *c, const char *failed)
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
        finish_ownership_change(c, GROUP_FAIL, false, text);
        return;
    }
    send_ownership_change_request(c);
}

void grant_cancel_ownership_change(struct controller *c)
{
    if (grant_step_is_changing_owner(c)) {
        c->keeper->grant = (struct grant_state){NULL, false};
        snapshot_start_etcd_watch(c);
    }
}

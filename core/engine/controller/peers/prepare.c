/* In peer mode, the target of a move must agree before the active node stops anything. The target's
 * etcd lease is not enough: it outlasts a stopped batond by up to its TTL.
 *
 * Request and reply are fields of the state that both nodes publish in etcd. So they need no
 * connection between the nodes, and they disappear with the leases. A reply proves that the
 * target's batond runs, reads and writes etcd, writes its journal and reaches baton-guardian. */
#include "base/text.h"
#include "engine/controller/internal.h"

#include <stdio.h>
#include <string.h>

void prepare_start(struct controller *c, struct running_step *step, int target)
{
    struct prepare_state *p = &c->keeper->prepare;

    p->step = step;
    p->target = target;
    /* The request id is random, so that no reply to an earlier request can match it. */
    p->request.id = (int64_t)(c->world->ops->random(c->world) >> 11) | 1;
    text_copy(p->request.target, sizeof p->request.target, group_node_name(c->group, target));
}

void prepare_cancel(struct controller *c)
{
    if (c->keeper != NULL && c->keeper->prepare.step != NULL) {
        c->keeper->prepare.step = NULL;
        memset(&c->keeper->prepare.request, 0, sizeof c->keeper->prepare.request);
    }
}

static void handle_reply(struct controller *c, const struct group_member *target)
{
    struct prepare_state *p = &c->keeper->prepare;
    struct running_step *step = p->step;

    if (target != NULL && target->reply.id != p->request.id) {
        return;
    }
    prepare_cancel(c);
    if (target == NULL) {
        executor_end_step(step, GROUP_UNKNOWN, false, "the target node's lease has expired");
    } else if (target->reply.refusal[0] != '\0') {
        executor_end_step(step, GROUP_FAIL, false, target->reply.refusal);
    } else {
        executor_end_step(step, GROUP_OK, false, "the target node agrees to take over");
    }
}

static void on_guardian_reply(void *arg, uint64_t request, const struct world_result *result)
{
    struct controller *c = arg;
    struct prepare_state *p = &c->keeper->prepare;

    (void)request;
    p->guardian_check = 0;
    if (result->outcome == WORLD_UNKNOWN || result->refused) {
        snprintf(
            p->guardian_error, sizeof p->guardian_error,
            "baton-guardian is not ready on that node: %.200s", result->detail);
    }
    controller_evaluate(c);
}

static void start_checks(struct controller *c, const struct group_member *active)
{
    struct prepare_state *p = &c->keeper->prepare;
    struct world_request check =
        lease_keeper_make_request(c, WORLD_GUARD, c->keeper->times.renew_ms);
    struct group_event event = controller_make_event(c, GROUP_EV_PREPARE);
    bool for_us = active != NULL &&
                  strcmp(active->request.target, group_node_name(c->group, c->keeper->self)) == 0;
    int64_t id = for_us ? active->request.id : 0;

    if (id == p->received_id) {
        return;
    }
    p->received_id = id;
    p->guardian_error[0] = '\0';
    controller_cancel_request(c, &p->guardian_check);
    if (id == 0) {
        return;
    }
    if (c->keeper->guardian) {
        check.u.guard.op = WORLD_GUARD_ASK;
        p->guardian_check = world_start(c->world, &check, on_guardian_reply, c);
    }
    controller_dispatch(c, &event, NULL);
}

void prepare_reply(struct controller *c)
{
    struct prepare_state *p = &c->keeper->prepare;
    struct baton_error error = {BATON_OK, ""};
    enum group_answer agrees;

    if (p->received_id == 0 || p->received_id == p->reply.id || p->guardian_check != 0) {
        return;
    }
    agrees = group_can_take_over(c->group, &error);
    if (agrees != GROUP_UNSURE) {
        memset(&p->reply, 0, sizeof p->reply);
        p->reply.id = p->received_id;
        text_copy(
            p->reply.refusal, sizeof p->reply.refusal,
            agrees == GROUP_NO ? error.text : p->guardian_error);
    }
}

void prepare_handle_snapshot(struct controller *c, const struct store_snapshot *snapshot)
{
    struct lease_keeper *k = c->keeper;
    bool other = snapshot->owner >= 0 && snapshot->owner != k->self;

    start_checks(c, other ? snapshot->member[snapshot->owner] : NULL);
    if (k->prepare.step != NULL) {
        handle_reply(c, snapshot->member[k->prepare.target]);
    }
}

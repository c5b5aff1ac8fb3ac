/* This node's guardian: armed with each proof while this node may serve, disarmed when it is
 * confirmed stopped. It runs on where we do not, so it is asked first what it still holds: that is
 * all the proof there is before the store has answered.
 *
 * What runs already is left running where the guardian is silent; but nothing is started. */
#include "base/memory.h"
#include "engine/controller/internal.h"

#include <stdio.h>
#include <string.h>

static void guard_answered(void *arg, uint64_t request, const struct world_result *result);

static void send(struct controller *c, enum world_guard_op op, int64_t until_ms)
{
    struct lease_keeper *k = c->keeper;
    struct world_request request = lease_keeper_request(c, WORLD_GUARD, k->times.renew_ms);

    request.u.guard.op = op;
    request.u.guard.until_ms = until_ms;
    request.u.guard.epoch = k->snapshot.mine ? k->snapshot.epoch : 0;
    request.u.guard.stop_list = k->guard.stop_list;
    k->guard.stop_list_sent = true;
    k->guard.wanted_ms = until_ms;
    k->guard.request = world_start(c->world, &request, guard_answered, c);
}

/* ---- The stop list ---- */

static void update_stop_list(struct controller *c)
{
    struct lease_keeper *k = c->keeper;
    struct baton_error error;
    const char *text;

    if (!k->guardian || k->guard.stop_list_seq == c->start_record.seq ||
        world_now_ms(c->world) < k->guard.stop_list_retry_ms) {
        return;
    }
    if (policy_stop_list(c->policy, k->self, &text, &error) != BATON_OK) {
        if (k->guard.stop_list == NULL && k->guard.stop_list_retry_ms == 0) {
            controller_log(
                c, WORLD_ALERT, k->self, "guardian",
                "this node can't serve, because its guardian gets no stop list: %s", error.text);
        }
        k->guard.stop_list_retry_ms = world_now_ms(c->world) + k->times.renew_ms;
        return;
    }
    k->guard.stop_list_seq = c->start_record.seq;
    if (k->guard.stop_list == NULL || strcmp(k->guard.stop_list, text) != 0) {
        memory_set_text(&k->guard.stop_list, text);
        k->guard.stop_list_sent = false;
    }
}

void guardian_control_read_policy(struct controller *c)
{
    struct keeper_guard *guard = &c->keeper->guard;

    memory_free(guard->stop_list);
    guard->stop_list = NULL;
    guard->stop_list_seq = -1;
    guard->stop_list_retry_ms = 0;
    update_stop_list(c);
}

/* ---- At the start ---- */

static void asked(void *arg, uint64_t request, const struct world_result *result)
{
    struct controller *c = arg;
    struct lease_keeper *k = c->keeper;
    char at[16];

    (void)request;
    k->guard.request = 0;
    k->guard.asked = true;
    if (result->outcome == WORLD_OK) {
        k->guard.until_ms = result->value;
        controller_log(
            c, WORLD_INFO, k->self, "guardian", "it was armed before this start, until %s",
            lease_keeper_clock(c, result->value, at));
        lease_keeper_proven(
            c, lease_stop_at_ms(&k->times, lease_guard_sent_ms(&k->times, result->value)), true,
            "the guardian was armed before this start");
    } else {
        if (result->outcome == WORLD_UNKNOWN) {
            controller_log(c, WORLD_ALERT, k->self, "guardian", "no answer: %s", result->detail);
            k->guard.silent = k->guard.doubtful = true;
        }
        lease_keeper_proven(c, 0, false, "this Baton has just started");
    }
    lease_keeper_begin(c);
}

static void none(void *arg, uint64_t request, const struct world_result *result)
{
    struct controller *c = arg;

    (void)request;
    (void)result;
    c->keeper->guard.request = 0;
    lease_keeper_proven(c, 0, false, "this Baton has just started");
    lease_keeper_begin(c);
}

/* The store is asked after it: what serves here has the settling time to hear of the store. */
void guardian_control_ask(struct controller *c)
{
    struct lease_keeper *k = c->keeper;
    struct world_request request = lease_keeper_request(c, WORLD_GUARD, k->times.renew_ms / 2);

    request.u.guard.op = WORLD_GUARD_ASK;
    k->guard.request = k->guardian ? world_start(c->world, &request, asked, c)
                                   : lease_keeper_sleep(c, world_now_ms(c->world), none);
}

/* ---- Armed, disarmed ---- */

/* This node serves, or may at any moment. A listener alone must not lead to a reset. */
static bool is_needed(const struct controller *c)
{
    const struct lease_keeper *k = c->keeper;
    const struct group_node *n = &c->group->node[k->self];

    return c->group->owner == k->self || c->group->peers->mine || k->snapshot.mine ||
           k->grant.arming || (grant_under_way(c) && !group_is_clear(n)) ||
           (n->belief == GROUP_MAY_RUN && n->met &&
            (n->running == GROUP_YES || n->listener[0] == '\0'));
}

bool guardian_control_wanted(const struct controller *c)
{
    return c->keeper->guardian;
}

bool guardian_control_stands(const struct controller *c)
{
    return c->keeper == NULL || !c->keeper->guardian ||
           c->keeper->guard.until_ms > world_now_ms(c->world);
}

bool guardian_control_stands_for_service(const struct controller *c)
{
    return guardian_control_stands(c) && !group_is_clear(&c->group->node[c->keeper->self]);
}

/* The best proof there is; 0: none. A lease that the baton is not bound to proves nothing for
 * what serves already: only where nothing does may the guardian wait for that as long, or where
 * it is let be because nobody has the baton. */
static int64_t proof_ms(const struct controller *c)
{
    const struct lease_keeper *k = c->keeper;
    const struct group_peers *p = c->group->peers;
    int64_t until_ms = p->stop_at_ms;

    if ((!guardian_control_stands_for_service(c) || p->let_be) && p->lease_ms > until_ms) {
        until_ms = p->lease_ms;
    }

    return k->guard.stop_list != NULL && until_ms > world_now_ms(c->world)
               ? lease_guard_at_ms(&k->times, lease_sent_ms(&k->times, until_ms))
               : 0;
}

bool guardian_control_arm(struct controller *c)
{
    struct lease_keeper *k = c->keeper;
    int64_t until_ms = proof_ms(c);

    if (until_ms == 0) {
        return false;
    }
    if (k->guard.request == 0) {
        send(c, WORLD_GUARD_ARM, until_ms);
    }
    return true;
}

static void guard_failed(struct controller *c, const struct world_result *result)
{
    struct lease_keeper *k = c->keeper;
    bool stands = guardian_control_stands(c);
    char at[16];

    k->guard.next_ms = world_now_ms(c->world) + k->times.renew_ms;
    snprintf(k->guard.detail, sizeof k->guard.detail, "%s", result->detail);
    if (k->guard.silent) {
        return;
    }
    k->guard.silent = true;
    controller_log(
        c, WORLD_ALERT, k->self, "guardian", "%s%s; %s%s%s",
        result->outcome == WORLD_UNKNOWN ? "no answer: " : "", result->detail,
        stands ? "it stops the service at " : "nothing is started here without it",
        stands ? lease_keeper_clock(c, k->guard.until_ms, at) : "",
        stands ? " unless it answers before" : "");
}

static void well_again(struct controller *c)
{
    struct lease_keeper *k = c->keeper;

    if (k->guard.silent) {
        controller_log(c, WORLD_INFO, k->self, "guardian", "it answers again");
    }
    k->guard.silent = false;
    k->guard.detail[0] = '\0';
}

static void guard_answered(void *arg, uint64_t request, const struct world_result *result)
{
    struct controller *c = arg;
    struct lease_keeper *k = c->keeper;
    bool ok = result->outcome == WORLD_OK;

    (void)request;
    k->guard.request = 0;
    if (k->guard.wanted_ms != 0) {
        k->guard.refused = result->outcome == WORLD_FAIL;
    }
    if (ok) {
        k->guard.until_ms = k->guard.wanted_ms;
        k->guard.next_ms = 0;
        if (!k->guard.refused) { /* a disarm does not show that arming works again */
            well_again(c);
        }
        k->guard.doubtful = false;
    } else {
        k->guard.doubtful = k->guard.doubtful || k->guard.wanted_ms != 0;
        k->guard.stop_list_sent = false;
        guard_failed(c, result);
    }
    if (k->guard.wanted_ms == 0 && (k->grant.arming || k->snapshot.waits) &&
        guardian_control_arm(c)) {
        return; /* it was only just disarmed */
    }
    grant_armed(
        c, ok && guardian_control_stands(c) ? NULL
           : ok                             ? "the proof of the lease has expired"
                                            : result->detail);
    if (k->snapshot.waits) {
        snapshot_deliver(c);
    }
    controller_settle(c);
}

void guardian_control_review(struct controller *c)
{
    struct lease_keeper *k = c->keeper;
    const struct group_node *n = &c->group->node[k->self];

    update_stop_list(c);
    if (!k->guardian || !k->guard.asked || k->guard.request != 0 ||
        world_now_ms(c->world) < k->guard.next_ms) {
        return;
    }
    if (is_needed(c)) {
        int64_t until_ms = proof_ms(c);

        if (until_ms > k->guard.until_ms) {
            send(c, WORLD_GUARD_ARM, until_ms);
        } else if (until_ms != 0 && !k->guard.stop_list_sent) {
            send(c, WORLD_GUARD_ARM, k->guard.until_ms);
        }
    } else if (
        (k->guard.until_ms != 0 || k->guard.doubtful) && group_is_clear(n) && !grant_under_way(c)) {
        send(c, WORLD_GUARD_DISARM, 0);
    }
}

void guardian_control_stop(struct controller *c)
{
    lease_keeper_drop(c, &c->keeper->guard.request);
    memory_free(c->keeper->guard.stop_list);
    c->keeper->guard.stop_list = NULL;
}

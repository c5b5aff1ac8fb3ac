/* Controls baton-guardian, the process that stops the service at a deadline. The deadline is
 * extended while this node may serve, and removed once the service is confirmed stopped. The
 * guardian outlives batond: at startup its deadline is the only proof of the lease until etcd
 * replies.
 *
 * If the guardian does not respond, a running service is left running, but nothing is started. */
#include "base/memory.h"
#include "engine/controller/internal.h"

#include <stdio.h>
#include <string.h>

static void on_reply(void *arg, uint64_t request, const struct world_result *result);

static void send_request(struct controller *c, enum world_guard_op op, int64_t until_ms)
{
    struct lease_keeper *k = c->keeper;
    struct world_request request = lease_keeper_make_request(c, WORLD_GUARD, k->times.renew_ms);

    request.u.guard.op = op;
    request.u.guard.until_ms = until_ms;
    request.u.guard.epoch = k->snapshot.mine ? k->snapshot.epoch : 0;
    request.u.guard.stop_list = k->guard.stop_list;
    k->guard.stop_list_sent = true;
    k->guard.wanted_ms = until_ms;
    k->guard.request = world_start(c->world, &request, on_reply, c);
}

static void refresh_stop_list(struct controller *c)
{
    struct lease_keeper *k = c->keeper;
    struct baton_error error;
    const char *text;

    if (!k->guardian || k->guard.stop_list_seq == c->start_record.seq ||
        world_now_ms(c->world) < k->guard.stop_list_retry_ms) {
        return;
    }
    if (policy_get_stop_list(c->policy, k->self, &text, &error) != BATON_OK) {
        if (k->guard.stop_list == NULL && k->guard.stop_list_retry_ms == 0) {
            controller_log(
                c, WORLD_ALERT, k->self, "guardian",
                "this node can't serve, because the policy gives baton-guardian no commands to "
                "stop the service: %s",
                error.text);
        }
        k->guard.stop_list_retry_ms = world_now_ms(c->world) + k->times.renew_ms;
        return;
    }
    k->guard.stop_list_seq = c->start_record.seq;
    if (k->guard.stop_list == NULL || strcmp(k->guard.stop_list, text) != 0) {
        memory_replace_string(&k->guard.stop_list, text);
        k->guard.stop_list_sent = false;
    }
}

void guardian_control_load_stop_list(struct controller *c)
{
    struct guardian_control *guard = &c->keeper->guard;

    memory_free(guard->stop_list);
    guard->stop_list = NULL;
    guard->stop_list_seq = -1;
    guard->stop_list_retry_ms = 0;
    refresh_stop_list(c);
}

static void on_state_reply(void *arg, uint64_t request, const struct world_result *result)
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
            c, WORLD_INFO, k->self, "guardian",
            "baton-guardian was armed before batond started, until %s",
            lease_keeper_format_time(c, result->value, at));
        lease_keeper_report_deadline(
            c,
            lease_stop_deadline_ms(
                &k->times, lease_renewal_from_guardian(&k->times, result->value)),
            true, "baton-guardian was armed before batond started");
    } else {
        if (result->outcome == WORLD_UNKNOWN) {
            controller_log(
                c, WORLD_ALERT, k->self, "guardian", "no answer from baton-guardian: %s",
                result->detail);
            k->guard.silent = k->guard.doubtful = true;
        }
        lease_keeper_report_deadline(c, 0, false, "batond has just started");
    }
    lease_keeper_start_renewing(c);
}

static void start_unguarded(void *arg, uint64_t request, const struct world_result *result)
{
    struct controller *c = arg;

    (void)request;
    (void)result;
    c->keeper->guard.request = 0;
    lease_keeper_report_deadline(c, 0, false, "batond has just started");
    lease_keeper_start_renewing(c);
}

/* Queries the guardian's state at startup. etcd is contacted only afterwards; a running service may
 * wait for etcd's reply until the startup grace period ends. */
void guardian_control_query(struct controller *c)
{
    struct lease_keeper *k = c->keeper;
    struct world_request request = lease_keeper_make_request(c, WORLD_GUARD, k->times.renew_ms / 2);

    request.u.guard.op = WORLD_GUARD_ASK;
    k->guard.request = k->guardian
                           ? world_start(c->world, &request, on_state_reply, c)
                           : lease_keeper_set_timer(c, world_now_ms(c->world), start_unguarded);
}

/* Returns true if baton-guardian must be armed: this node serves, or may at any moment. A foreign
 * process on a service port does not count, because it must not get the machine reset. */
static bool must_be_armed(const struct controller *c)
{
    const struct lease_keeper *k = c->keeper;
    const struct group_node *n = &c->group->node[k->self];

    return c->group->owner == k->self || c->group->peers->mine || k->snapshot.mine ||
           k->grant.arming || (grant_is_pending(c) && !group_node_is_clear(n)) ||
           (n->status.belief == GROUP_MAY_RUN && n->status.met &&
            (n->status.running == GROUP_YES || n->status.listener[0] == '\0'));
}

bool guardian_control_is_armed(const struct controller *c)
{
    return c->keeper == NULL || !c->keeper->guardian ||
           c->keeper->guard.until_ms > world_now_ms(c->world);
}

bool guardian_control_is_guarding(const struct controller *c)
{
    return guardian_control_is_armed(c) && !group_node_is_clear(&c->group->node[c->keeper->self]);
}

/* Returns the latest time at which baton-guardian may be told to stop the service, or 0. An etcd
 * lease without ownership of the group counts only if no service is guarded yet, or if the service
 * is tolerated because the group has no owner. */
static int64_t guardian_deadline_ms(const struct controller *c)
{
    const struct lease_keeper *k = c->keeper;
    const struct group_peers *p = c->group->peers;
    int64_t until_ms = p->stop_at_ms;

    if ((!guardian_control_is_guarding(c) || p->serves_unowned) && p->lease_ms > until_ms) {
        until_ms = p->lease_ms;
    }

    return k->guard.stop_list != NULL && until_ms > world_now_ms(c->world)
               ? lease_guardian_deadline_ms(&k->times, lease_renewal_from_stop(&k->times, until_ms))
               : 0;
}

bool guardian_control_arm(struct controller *c)
{
    struct lease_keeper *k = c->keeper;
    int64_t until_ms = guardian_deadline_ms(c);

    if (until_ms == 0) {
        return false;
    }
    if (k->guard.request == 0) {
        send_request(c, WORLD_GUARD_ARM, until_ms);
    }
    return true;
}

static void handle_error(struct controller *c, const struct world_result *result)
{
    struct lease_keeper *k = c->keeper;
    bool armed = guardian_control_is_armed(c);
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
        armed ? "baton-guardian will stop the service at "
              : "nothing is started on this node without baton-guardian",
        armed ? lease_keeper_format_time(c, k->guard.until_ms, at) : "",
        armed ? " unless batond extends that deadline first" : "");
}

static void clear_error(struct controller *c)
{
    struct lease_keeper *k = c->keeper;

    if (k->guard.silent) {
        controller_log(c, WORLD_INFO, k->self, "guardian", "baton-guardian answers again");
    }
    k->guard.silent = false;
    k->guard.detail[0] = '\0';
}

static void on_reply(void *arg, uint64_t request, const struct world_result *result)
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
        if (!k->guard.refused) { /* a successful disarm does not show that arming works again */
            clear_error(c);
        }
        k->guard.doubtful = false;
    } else {
        k->guard.doubtful = k->guard.doubtful || k->guard.wanted_ms != 0;
        k->guard.stop_list_sent = false;
        handle_error(c, result);
    }
    if (k->guard.wanted_ms == 0 && (k->grant.arming || k->snapshot.waits) &&
        guardian_control_arm(c)) {
        return; /* the guardian confirmed a disarm; now wait until it is armed again */
    }
    grant_resume(
        c, ok && guardian_control_is_armed(c) ? NULL
           : ok ? "the etcd lease expired before baton-guardian was armed"
                : result->detail);
    if (k->snapshot.waits) {
        snapshot_report_owner(c);
    }
    controller_evaluate(c);
}

void guardian_control_update(struct controller *c)
{
    struct lease_keeper *k = c->keeper;
    const struct group_node *n = &c->group->node[k->self];

    refresh_stop_list(c);
    if (!k->guardian || !k->guard.asked || k->guard.request != 0 ||
        world_now_ms(c->world) < k->guard.next_ms) {
        return;
    }
    if (must_be_armed(c)) {
        int64_t until_ms = guardian_deadline_ms(c);

        if (until_ms > k->guard.until_ms) {
            send_request(c, WORLD_GUARD_ARM, until_ms);
        } else if (until_ms != 0 && !k->guard.stop_list_sent) {
            send_request(c, WORLD_GUARD_ARM, k->guard.until_ms);
        }
    } else if (
        (k->guard.until_ms != 0 || k->guard.doubtful) && group_node_is_clear(n) &&
        !grant_is_pending(c)) {
        send_request(c, WORLD_GUARD_DISARM, 0);
    }
}

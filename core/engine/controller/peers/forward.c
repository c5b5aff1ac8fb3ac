/* Commands among peers: a pause is put into the store, for all; a move is made by the Baton that
 * owns the group, and a maintenance by the Baton of its server. If that is another one, the
 * command is put into the store and the answer waited for. A forwarded command that nobody takes up
 * is withdrawn, so that it is not done an hour later. */
#include "base/text.h"
#include "engine/controller/internal.h"

#include <stdio.h>
#include <string.h>

/* After a restore of the store: more grants than any one node can have missed. */
#define EPOCH_LEAP 1000

/* ---- Ours, carried out elsewhere ---- */

static void forwarded_tell(struct controller *c, bool refused, const char *text)
{
    struct keeper_forwarded *order = &c->keeper->order;
    struct group_record news = {
        .kind = GROUP_REC_ANSWER, .node = GROUP_NOBODY, .outcome = refused ? GROUP_FAIL : GROUP_OK};

    text_copy(news.text, sizeof news.text, text);
    lease_keeper_drop(c, &order->timer);
    order->open = false;
    controller_log(
        c, refused ? WORLD_WARNING : WORLD_INFO, GROUP_NOBODY, "command", "%s by %s%s: %s",
        group_command_name(order->command), order->by, refused ? " was refused" : "", text);
    controller_tell(c, &news);
}

static void command_stored(void *arg, uint64_t request, const struct world_result *result)
{
    struct controller *c = arg;
    struct keeper_forwarded *order = &c->keeper->order;
    char text[GROUP_TEXT_MAX];

    (void)request;
    order->request = 0;
    if (result->outcome == WORLD_OK) {
        forwarded_tell(
            c, false,
            order->command == GROUP_CMD_CONFIRM_STOPPED
                ? "the server is recorded as gone: no change of the configuration waits for it"
            : order->command == GROUP_CMD_PAUSE ? "the group is paused on all nodes"
                                                : "the group is resumed on all nodes");
        return;
    }
    snprintf(
        text, sizeof text, "the store %s: %.160s",
        result->outcome == WORLD_FAIL ? "says no"
                                      : "does not answer, so check whether the command took effect",
        result->detail);
    forwarded_tell(c, true, text);
}

static bool is_answered(struct controller *c)
{
    const struct lease_answer *heard = &c->keeper->heard;
    struct keeper_forwarded *order = &c->keeper->order;

    if (order->id == 0 || heard->id != order->id ||
        !(order->open || (order->accepted && heard->refused))) {
        return false;
    }
    order->accepted = !heard->refused;
    forwarded_tell(c, heard->refused, heard->text);
    return true;
}

static void not_taken_up(void *arg, uint64_t request, const struct world_result *result)
{
    struct controller *c = arg;
    struct lease_keeper *k = c->keeper;
    char text[GROUP_TEXT_MAX];

    (void)request;
    (void)result;
    k->order.timer = 0;
    snprintf(
        text, sizeof text, "no Baton has taken it up within %lld s; it is withdrawn",
        (long long)(k->times.ttl_ms / 1000));
    if (k->answer.open.id == 0) {
        k->answer.open.id = k->answer.handled = k->order.id;
        k->answer.open.refused = true;
        snprintf(k->answer.open.text, sizeof k->answer.open.text, "%s", text);
        k->answer.next_ms = 0;
    }
    forwarded_tell(c, true, text);
    forward_review(c);
}

static void on_forwarded(void *arg, uint64_t request, const struct world_result *result)
{
    struct controller *c = arg;
    struct lease_keeper *k = c->keeper;
    char text[GROUP_TEXT_MAX];

    (void)request;
    k->order.request = 0;
    if (result->outcome != WORLD_OK) {
        snprintf(
            text, sizeof text, "the store %s: %.160s",
            result->outcome == WORLD_FAIL
                ? "says no"
                : "does not answer, so check whether the command took effect",
            result->detail);
        forwarded_tell(c, true, text);
        return;
    }
    k->order.id = result->value;
    if (!is_answered(c)) {
        k->order.timer =
            lease_keeper_sleep(c, world_now_ms(c->world) + k->times.ttl_ms, not_taken_up);
    }
}

static void open_order(struct controller *c, const struct group_event *event)
{
    struct keeper_forwarded *order = &c->keeper->order;

    order->open = true;
    order->accepted = false;
    order->id = 0;
    order->command = event->u.operator.command;
    snprintf(
        order->by, sizeof order->by, "%.*s on %s", GROUP_NAME_MAX - 1, event->u.operator.by,
        group_node_name(c->group, c->keeper->self));
    snprintf(
        order->reason, sizeof order->reason, "%s",
        event->u.operator.reason != NULL ? event->u.operator.reason : "");
}

/* Some Baton remembers a later epoch than the store has. */
static bool store_went_back(const struct group *g)
{
    for (int i = 0; g->peers != NULL && i < g->n_nodes; i++) {
        if (g->peers->blocked[i] == GROUP_BLOCKED_EPOCH) {
            return true;
        }
    }
    return g->blocked == GROUP_BLOCKED_EPOCH;
}

/* A resume raises the epoch of a restored store above all that were granted. That ends the hold on
 * every node, and no epoch is granted twice. */
static void put_pause(struct controller *c)
{
    struct keeper_forwarded *order = &c->keeper->order;
    struct world_request request = lease_keeper_request(c, WORLD_LEASE, c->keeper->times.renew_ms);
    char why[GROUP_TEXT_MAX];

    snprintf(
        why, sizeof why, "%s%s%.100s", order->by, order->reason[0] != '\0' ? ": " : "",
        order->reason);
    request.acts = true;
    request.u.lease.op = WORLD_LEASE_PAUSE;
    request.u.lease.why = order->command == GROUP_CMD_PAUSE ? why : NULL;
    if (order->command == GROUP_CMD_RESUME && store_went_back(c->group)) {
        request.u.lease.epoch = c->group->epoch + EPOCH_LEAP;
    }
    order->request = world_start(c->world, &request, command_stored, c);
}

static void put_forwarded(struct controller *c, const struct group_event *event)
{
    struct keeper_forwarded *order = &c->keeper->order;
    struct world_request request = lease_keeper_request(c, WORLD_LEASE, c->keeper->times.renew_ms);
    struct forwarded_command forwarded = {.command = order->command};

    forwarded.node = event->u.operator.node;
    forwarded.force = event->u.operator.force;
    forwarded.until_wall_ms = event->u.operator.until_wall_ms;
    snprintf(forwarded.by, sizeof forwarded.by, "%.*s", GROUP_NAME_MAX - 1, order->by);
    snprintf(forwarded.reason, sizeof forwarded.reason, "%s", order->reason);
    request.acts = true;
    request.u.lease.op = WORLD_LEASE_FORWARD;
    request.u.lease.forwarded = &forwarded;
    order->request = world_start(c->world, &request, on_forwarded, c);
}

/* Whose Baton makes a move: the owner's; with no owner that of the target, or of
 * the first one that is healthy. */
static int mover(const struct controller *c, int target)
{
    const struct lease_keeper *k = c->keeper;
    const struct group *g = c->group;
    int i;

    if (k->snapshot.owner != GROUP_NOBODY || target != GROUP_NOBODY) {
        return k->snapshot.owner != GROUP_NOBODY ? k->snapshot.owner : target;
    }
    for (i = 0; i < g->n_nodes; i++) {
        if (g->node[i].healthy == GROUP_YES && (i == k->self || k->snapshot.member[i] != NULL)) {
            return i;
        }
    }
    return k->self;
}

/* Whose Baton carries a command out. GROUP_NOBODY: it is not forwarded. */
static int addressee(const struct controller *c, enum group_command command, int node)
{
    if (command == GROUP_CMD_FAILOVER || command == GROUP_CMD_FAILBACK) {
        return mover(c, node);
    }
    return command == GROUP_CMD_MAINTENANCE || command == GROUP_CMD_MAINTAINED ? node
                                                                               : GROUP_NOBODY;
}

static enum baton_err refuse_second_order(const struct lease_keeper *k, struct baton_error *error)
{
    return baton_fail(
        error, BATON_REFUSED, "a %s by %s is on its way: wait for its result",
        group_command_name(k->order.command), k->order.by);
}

bool controller_awaits_store(const struct controller *controller, enum group_command command)
{
    const struct lease_keeper *k = controller->keeper;

    return k != NULL && k->order.open && k->order.command == command;
}

enum baton_err controller_strike_out(
    struct controller *controller, const char *server, const char *by, const char *reason,
    struct baton_error *error)
{
    struct lease_keeper *k = controller->keeper;
    struct group_event event = controller_event(controller, GROUP_EV_OPERATOR);
    struct world_request request = lease_keeper_request(controller, WORLD_LEASE, k->times.renew_ms);

    if (k->order.open) {
        return refuse_second_order(k, error);
    }
    event.u.operator.command = GROUP_CMD_CONFIRM_STOPPED;
    event.u.operator.by = by;
    event.u.operator.reason = reason;
    open_order(controller, &event);
    controller_log(
        controller, WORLD_WARNING, GROUP_NOBODY, "command",
        "%s says that %.64s is gone for good: %s", k->order.by, server, k->order.reason);
    request.acts = true;
    request.u.lease.op = WORLD_LEASE_STRIKE_OUT;
    request.u.lease.to = server;
    k->order.request = world_start(controller->world, &request, command_stored, controller);
    return BATON_OK;
}

static enum baton_err route_command(
    struct controller *c, const struct group_event *event, struct baton_error *error)
{
    struct lease_keeper *k = c->keeper;
    enum group_command command = event->u.operator.command;
    bool pauses = command == GROUP_CMD_PAUSE || (command == GROUP_CMD_RESUME &&
                                                 (k->snapshot.paused || store_went_back(c->group)));
    int node = addressee(c, command, event->u.operator.node);

    if (lease_keeper_shadow(c) || !k->snapshot.received ||
        (!pauses && (node == k->self || node < 0)) ||
        (command == GROUP_CMD_PAUSE && c->group->paused)) {
        return controller_feed(c, event, error);
    }
    if (k->order.open) {
        return refuse_second_order(k, error);
    }
    if (!pauses && k->snapshot.member[node] == NULL) {
        return baton_fail(
            error, BATON_REFUSED,
            "the Baton of %s would have to do it, but is silent: check whether batond runs there",
            group_node_name(c->group, node));
    }
    if (!pauses && event->u.operator.force && event->u.operator.reason == NULL) {
        return controller_feed(c, event, error); /* refused, with what is missing */
    }
    open_order(c, event);
    if (pauses) {
        put_pause(c);
    } else {
        put_forwarded(c, event);
    }
    return BATON_OK;
}

/* ---- From elsewhere ---- */

static void carry_out(struct controller *c, const struct forwarded_command *forwarded, bool late)
{
    struct keeper_answer *answer = &c->keeper->answer;
    struct group_event event = controller_event(c, GROUP_EV_OPERATOR);
    struct baton_error error = {BATON_OK, ""};
    int64_t plan_before = c->group->move.id;
    enum baton_err err;

    event.u.operator.command = forwarded->command;
    event.u.operator.node = forwarded->node;
    event.u.operator.force = forwarded->force;
    event.u.operator.until_wall_ms = forwarded->until_wall_ms;
    event.u.operator.by = forwarded->by;
    event.u.operator.reason = forwarded->reason[0] != '\0' ? forwarded->reason : NULL;
    err = late ? baton_fail(
                     &error, BATON_REFUSED,
                     "the request is from before the Baton of %s started: repeat it if you still "
                     "want it",
                     group_node_name(c->group, c->keeper->self))
               : controller_take(c, &event, &error);
    answer->handled = answer->open.id = forwarded->id;
    answer->open.refused = err != BATON_OK;
    answer->move_id = c->group->move.id != plan_before ? c->group->move.id : 0;
    answer->cancelled.id = 0;
    answer->next_ms = 0;
    snprintf(
        answer->open.text, sizeof answer->open.text, "%.*s", GROUP_TEXT_MAX - 1,
        err != BATON_OK ? error.text : "it is being carried out");
}

void forward_cancelled(struct controller *c, const char *why)
{
    struct keeper_answer *answer = c->keeper != NULL ? &c->keeper->answer : NULL;

    if (answer != NULL && answer->move_id == c->group->move.id) {
        answer->cancelled = (struct lease_answer){.id = answer->handled, .refused = true};
        text_copy(answer->cancelled.text, sizeof answer->cancelled.text, why);
    }
}

void forward_heard(struct controller *c, const struct store_snapshot *snapshot, bool first)
{
    struct lease_keeper *k = c->keeper;
    const struct forwarded_command *forwarded = &snapshot->forwarded;

    k->heard = snapshot->answer;
    is_answered(c);
    if (forwarded->id != k->answer.open.id) {
        k->answer.open.id = 0; /* it is gone */
    }
    if (forwarded->id == 0 || forwarded->id == k->answer.handled ||
        forwarded->node >= c->group->n_nodes ||
        addressee(c, forwarded->command, forwarded->node) != k->self) {
        return;
    }
    controller_log(
        c, WORLD_INFO, k->self, "command", "%s was asked for by %s%s%s",
        group_command_name(forwarded->command), forwarded->by,
        forwarded->reason[0] != '\0' ? ": " : "", forwarded->reason);
    carry_out(c, forwarded, first);
}

static void answer_put(void *arg, uint64_t request, const struct world_result *result)
{
    struct controller *c = arg;
    struct keeper_answer *answer = &c->keeper->answer;

    (void)request;
    answer->request = 0;
    if (result->outcome == WORLD_UNKNOWN) {
        answer->next_ms = world_now_ms(c->world) + c->keeper->times.renew_ms;
    } else {
        answer->open.id = 0;
    }
}

void forward_review(struct controller *c)
{
    struct keeper_answer *answer = &c->keeper->answer;
    struct world_request request = lease_keeper_request(c, WORLD_LEASE, c->keeper->times.renew_ms);

    if (answer->open.id == 0 && answer->request == 0 && answer->cancelled.id != 0) {
        answer->open = answer->cancelled;
        answer->cancelled.id = 0;
    }
    if (answer->open.id == 0 || answer->request != 0 || world_now_ms(c->world) < answer->next_ms) {
        return;
    }
    request.acts = true;
    request.u.lease.op = WORLD_LEASE_ANSWER;
    request.u.lease.answer = &answer->open;
    answer->request = world_start(c->world, &request, answer_put, c);
}

void forward_stop(struct controller *c)
{
    lease_keeper_drop(c, &c->keeper->order.request);
    lease_keeper_drop(c, &c->keeper->order.timer);
    lease_keeper_drop(c, &c->keeper->answer.request);
}

enum baton_err forward_command(
    struct controller *c, const struct group_event *event, struct baton_error *error)
{
    return c->keeper != NULL ? route_command(c, event, error) : controller_feed(c, event, error);
}

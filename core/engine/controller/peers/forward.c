/* Routes operator commands in peer mode. A pause is written to etcd for all nodes. A move is
 * executed by the active node, and a maintenance by the node concerned. A command for another node
 * is written to etcd, and its result is awaited. If no node picks the command up in time, it is
 * withdrawn, so that it can't run an hour later. */
#include "base/text.h"
#include "engine/controller/internal.h"

#include <stdio.h>
#include <string.h>

/* Epoch increment after etcd is restored from a backup: more than any node can have missed. */
#define EPOCH_LEAP 1000

static void report_result(struct controller *c, bool refused, const char *text)
{
    struct pending_command *forwarding = &c->keeper->forwarding;
    struct group_record record = {
        .kind = GROUP_REC_ANSWER, .node = GROUP_NOBODY, .outcome = refused ? GROUP_FAIL : GROUP_OK};

    text_copy(record.text, sizeof record.text, text);
    controller_cancel_request(c, &forwarding->timer);
    forwarding->open = false;
    controller_log(
        c, refused ? WORLD_WARNING : WORLD_INFO, GROUP_NOBODY, "command", "%s by %s%s: %s",
        group_command_name(forwarding->command), forwarding->by, refused ? " was refused" : "",
        text);
    controller_emit(c, &record);
}

static void report_write_failure(struct controller *c, const struct world_result *result)
{
    char text[GROUP_TEXT_MAX];

    snprintf(
        text, sizeof text, "%s: %.160s",
        result->outcome == WORLD_FAIL
            ? "etcd refused the command"
            : "etcd does not answer, so check whether the command took effect",
        result->detail);
    report_result(c, true, text);
}

/* Handles etcd's reply to a pause, a resume or the removal of a server. */
static void on_change_written(void *arg, uint64_t request, const struct world_result *result)
{
    struct controller *c = arg;
    struct pending_command *forwarding = &c->keeper->forwarding;

    (void)request;
    forwarding->request = 0;
    if (result->outcome == WORLD_OK) {
        report_result(
            c, false,
            forwarding->command == GROUP_CMD_CONFIRM_STOPPED
                ? "the server is recorded as permanently removed: configuration changes no longer "
                  "wait for it"
            : forwarding->command == GROUP_CMD_STOP  ? "the group is being stopped"
            : forwarding->command == GROUP_CMD_PAUSE ? "the group is paused on all nodes"
                                                     : "the group is resumed on all nodes");
    } else {
        report_write_failure(c, result);
    }
}

static bool report_peer_result(struct controller *c)
{
    const struct lease_answer *last_result = &c->keeper->last_result;
    struct pending_command *forwarding = &c->keeper->forwarding;

    if (forwarding->id == 0 || last_result->id != forwarding->id ||
        !(forwarding->open || (forwarding->accepted && last_result->refused))) {
        return false;
    }
    forwarding->accepted = !last_result->refused;
    report_result(c, last_result->refused, last_result->text);
    return true;
}

static void on_timeout(void *arg, uint64_t request, const struct world_result *result)
{
    struct controller *c = arg;
    struct lease_keeper *k = c->keeper;
    char text[GROUP_TEXT_MAX];

    (void)request;
    (void)result;
    k->forwarding.timer = 0;
    snprintf(
        text, sizeof text, "no node picked up the command within %lld s, so it was withdrawn",
        (long long)(k->times.ttl_ms / 1000));
    if (k->answer.open.id == 0) {
        k->answer.open.id = k->answer.handled = k->forwarding.id;
        k->answer.open.refused = true;
        snprintf(k->answer.open.text, sizeof k->answer.open.text, "%s", text);
        k->answer.next_ms = 0;
    }
    report_result(c, true, text);
    forward_write_result(c);
}

static void on_command_written(void *arg, uint64_t request, const struct world_result *result)
{
    struct controller *c = arg;
    struct lease_keeper *k = c->keeper;

    (void)request;
    k->forwarding.request = 0;
    if (result->outcome != WORLD_OK) {
        report_write_failure(c, result);
        return;
    }
    k->forwarding.id = result->value;
    if (!report_peer_result(c)) {
        k->forwarding.timer =
            lease_keeper_set_timer(c, world_now_ms(c->world) + k->times.ttl_ms, on_timeout);
    }
}

static void set_pending(struct controller *c, const struct group_event *event)
{
    struct pending_command *forwarding = &c->keeper->forwarding;

    forwarding->open = true;
    forwarding->accepted = false;
    forwarding->id = 0;
    forwarding->command = event->u.operator.command;
    snprintf(
        forwarding->by, sizeof forwarding->by, "%.*s on %s", GROUP_NAME_MAX - 1,
        event->u.operator.by, group_node_name(c->group, c->keeper->self));
    snprintf(
        forwarding->reason, sizeof forwarding->reason, "%s",
        event->u.operator.reason != NULL ? event->u.operator.reason : "");
}

/* Returns true if some peer knows a later epoch than etcd, as after a restore from backup. */
static bool has_epoch_regressed(const struct group *g)
{
    for (int i = 0; g->peers != NULL && i < g->n_nodes; i++) {
        if (g->peers->blocked[i] == GROUP_BLOCKED_EPOCH) {
            return true;
        }
    }
    return g->blocked == GROUP_BLOCKED_EPOCH;
}

/* Writes a pause or resume to etcd. If etcd was restored from a backup, a resume raises its epoch
 * above all earlier ones, which unblocks every node and ensures that no epoch is used twice. */
static void write_pause(struct controller *c)
{
    struct pending_command *forwarding = &c->keeper->forwarding;
    struct world_request request =
        lease_keeper_make_request(c, WORLD_LEASE, c->keeper->times.renew_ms);
    char why[GROUP_TEXT_MAX];

    snprintf(
        why, sizeof why, "%s%s%.100s", forwarding->by, forwarding->reason[0] != '\0' ? ": " : "",
        forwarding->reason);
    request.acts = true;
    request.u.lease.op = WORLD_LEASE_PAUSE;
    request.u.lease.why = forwarding->command != GROUP_CMD_RESUME ? why : NULL;
    request.u.lease.stops = forwarding->command == GROUP_CMD_STOP;
    if (forwarding->command == GROUP_CMD_RESUME && has_epoch_regressed(c->group)) {
        request.u.lease.epoch = c->group->epoch + EPOCH_LEAP;
    }
    forwarding->request = world_start(c->world, &request, on_change_written, c);
}

static void write_command(struct controller *c, const struct group_event *event)
{
    struct pending_command *forwarding = &c->keeper->forwarding;
    struct world_request request =
        lease_keeper_make_request(c, WORLD_LEASE, c->keeper->times.renew_ms);
    struct forwarded_command forwarded = {.command = forwarding->command};

    forwarded.node = event->u.operator.node;
    forwarded.force = event->u.operator.force;
    forwarded.until_wall_ms = event->u.operator.until_wall_ms;
    snprintf(forwarded.by, sizeof forwarded.by, "%.*s", GROUP_NAME_MAX - 1, forwarding->by);
    snprintf(forwarded.reason, sizeof forwarded.reason, "%s", forwarding->reason);
    request.acts = true;
    request.u.lease.op = WORLD_LEASE_FORWARD;
    request.u.lease.forwarded = &forwarded;
    forwarding->request = world_start(c->world, &request, on_command_written, c);
}

/* Returns the node that executes a move: the owner, else the target, else the first healthy
 * node. */
static int route_move(const struct controller *c, int target)
{
    const struct lease_keeper *k = c->keeper;
    const struct group *g = c->group;
    int i;

    if (k->snapshot.owner != GROUP_NOBODY || target != GROUP_NOBODY) {
        return k->snapshot.owner != GROUP_NOBODY ? k->snapshot.owner : target;
    }
    for (i = 0; i < g->n_nodes; i++) {
        if (g->node[i].health.ok == GROUP_YES && (i == k->self || k->snapshot.member[i] != NULL)) {
            return i;
        }
    }
    return k->self;
}

/* Returns the node that must execute a command, or GROUP_NOBODY if the command is not forwarded. */
static int route_command(const struct controller *c, enum group_command command, int node)
{
    if (command == GROUP_CMD_FAILOVER || command == GROUP_CMD_FAILBACK ||
        command == GROUP_CMD_RESTART) {
        return route_move(c, node);
    }
    return command == GROUP_CMD_MAINTENANCE || command == GROUP_CMD_MAINTAINED ? node
                                                                               : GROUP_NOBODY;
}

static enum baton_err refuse_concurrent(const struct lease_keeper *k, struct baton_error *error)
{
    return baton_fail(
        error, BATON_REFUSED, "a %s by %s is still pending: wait for its result",
        group_command_name(k->forwarding.command), k->forwarding.by);
}

bool controller_is_command_pending(const struct controller *controller, enum group_command command)
{
    const struct lease_keeper *k = controller->keeper;

    return k != NULL && k->forwarding.open && k->forwarding.command == command;
}

enum baton_err controller_remove_server(
    struct controller *controller, const char *server, const char *by, const char *reason,
    struct baton_error *error)
{
    struct lease_keeper *k = controller->keeper;
    struct group_event event = controller_make_event(controller, GROUP_EV_OPERATOR);
    struct world_request request =
        lease_keeper_make_request(controller, WORLD_LEASE, k->times.renew_ms);

    if (k->forwarding.open) {
        return refuse_concurrent(k, error);
    }
    event.u.operator.command = GROUP_CMD_CONFIRM_STOPPED;
    event.u.operator.by = by;
    event.u.operator.reason = reason;
    set_pending(controller, &event);
    controller_log(
        controller, WORLD_WARNING, GROUP_NOBODY, "command",
        "%s declares %.64s permanently removed: %s", k->forwarding.by, server,
        k->forwarding.reason);
    request.acts = true;
    request.u.lease.op = WORLD_LEASE_STRIKE_OUT;
    request.u.lease.to = server;
    k->forwarding.request = world_start(controller->world, &request, on_change_written, controller);
    return BATON_OK;
}

/* Sets `*is_local` if this node executes the command. Otherwise checks that it can be forwarded. */
static enum baton_err check_route(
    const struct controller *c, const struct group_event *event, bool *is_local,
    struct baton_error *error)
{
    const struct lease_keeper *k = c->keeper;
    enum group_command command = event->u.operator.command;
    bool pauses;
    int node;

    *is_local = true;
    if (k == NULL || c->group->shadow || !k->snapshot.received) {
        return BATON_OK;
    }
    pauses = command == GROUP_CMD_PAUSE || command == GROUP_CMD_STOP ||
             (command == GROUP_CMD_RESUME && (k->snapshot.paused || has_epoch_regressed(c->group)));
    node = route_command(c, command, event->u.operator.node);
    if ((!pauses && (node == k->self || node < 0)) ||
        (c->group->paused && command == (c->group->stopped ? GROUP_CMD_STOP : GROUP_CMD_PAUSE))) {
        return BATON_OK;
    }
    if (k->forwarding.open) {
        return refuse_concurrent(k, error);
    }
    if (!pauses && k->snapshot.member[node] == NULL) {
        return baton_fail(
            error, BATON_REFUSED,
            "%s must execute this command, but has no lease in etcd: check whether batond runs "
            "there",
            group_node_name(c->group, node));
    }
    *is_local = !pauses && event->u.operator.force && event->u.operator.reason == NULL;
    return BATON_OK;
}

enum baton_err controller_check_command(
    struct controller *controller, const struct group_event *command, struct baton_error *error)
{
    struct group_event event = controller_make_event(controller, GROUP_EV_OPERATOR);
    bool is_local;
    enum baton_err err = check_route(controller, command, &is_local, error);

    event.u = command->u;
    return err == BATON_OK && is_local ? group_check_command(controller->group, &event, error)
                                       : err;
}

enum baton_err forward_command(
    struct controller *c, const struct group_event *event, struct baton_error *error)
{
    enum group_command command = event->u.operator.command;
    bool is_local;
    enum baton_err err = check_route(c, event, &is_local, error);

    if (err != BATON_OK || is_local) {
        return err != BATON_OK ? err : controller_handle_event(c, event, error);
    }
    set_pending(c, event);
    if (command == GROUP_CMD_PAUSE || command == GROUP_CMD_STOP || command == GROUP_CMD_RESUME) {
        write_pause(c);
    } else {
        write_command(c, event);
    }
    return BATON_OK;
}

static void execute_command(
    struct controller *c, const struct forwarded_command *forwarded, bool late)
{
    struct command_reply *answer = &c->keeper->answer;
    struct group_event event = controller_make_event(c, GROUP_EV_OPERATOR);
    struct baton_error error = {BATON_OK, ""};
    int64_t previous_move_id = c->group->move.id;
    enum baton_err err;

    event.u.operator.command = forwarded->command;
    event.u.operator.node = forwarded->node;
    event.u.operator.force = forwarded->force;
    event.u.operator.until_wall_ms = forwarded->until_wall_ms;
    event.u.operator.by = forwarded->by;
    event.u.operator.reason = forwarded->reason[0] != '\0' ? forwarded->reason : NULL;
    err = late ? baton_fail(
                     &error, BATON_REFUSED,
                     "the command was issued before batond started on %s: repeat it if you still "
                     "want it",
                     group_node_name(c->group, c->keeper->self))
               : controller_dispatch(c, &event, &error);
    answer->handled = answer->open.id = forwarded->id;
    answer->open.refused = err != BATON_OK;
    answer->move_id = c->group->move.id != previous_move_id ? c->group->move.id : 0;
    answer->cancelled.id = 0;
    answer->next_ms = 0;
    snprintf(
        answer->open.text, sizeof answer->open.text, "%.*s", GROUP_TEXT_MAX - 1,
        err != BATON_OK ? error.text : "the command is being executed");
}

void forward_report_cancellation(struct controller *c, const char *why)
{
    struct command_reply *answer = c->keeper != NULL ? &c->keeper->answer : NULL;

    if (answer != NULL && answer->move_id == c->group->move.id) {
        answer->cancelled = (struct lease_answer){.id = answer->handled, .refused = true};
        text_copy(answer->cancelled.text, sizeof answer->cancelled.text, why);
    }
}

void forward_handle_snapshot(
    struct controller *c, const struct store_snapshot *snapshot, bool first)
{
    struct lease_keeper *k = c->keeper;
    const struct forwarded_command *forwarded = &snapshot->forwarded;

    k->last_result = snapshot->answer;
    report_peer_result(c);
    if (forwarded->id != k->answer.open.id) {
        k->answer.open.id = 0; /* the forwarded command was deleted from etcd */
    }
    if (forwarded->id == 0 || forwarded->id == k->answer.handled ||
        forwarded->node >= c->group->n_nodes ||
        route_command(c, forwarded->command, forwarded->node) != k->self) {
        return;
    }
    controller_log(
        c, WORLD_INFO, k->self, "command", "%s was requested by %s%s%s",
        group_command_name(forwarded->command), forwarded->by,
        forwarded->reason[0] != '\0' ? ": " : "", forwarded->reason);
    execute_command(c, forwarded, first);
}

static void on_result_written(void *arg, uint64_t request, const struct world_result *result)
{
    struct controller *c = arg;
    struct command_reply *answer = &c->keeper->answer;

    (void)request;
    answer->request = 0;
    if (result->outcome == WORLD_UNKNOWN) {
        answer->next_ms = world_now_ms(c->world) + c->keeper->times.renew_ms;
    } else {
        answer->open.id = 0;
    }
}

void forward_write_result(struct controller *c)
{
    struct command_reply *answer = &c->keeper->answer;
    struct world_request request =
        lease_keeper_make_request(c, WORLD_LEASE, c->keeper->times.renew_ms);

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
    answer->request = world_start(c->world, &request, on_result_written, c);
}

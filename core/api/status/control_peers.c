/* The API in peer mode: converts the lease state to JSON, and waits for a move that another peer
 * executes, whose progress is visible only in the group's state. */
#include "api/client.h"

#include <event2/event.h>
#include <string.h>

static const struct timeval poll_interval = {0, 200000};

#define FORWARD_MARGIN_MS 60000 /* time allowed for etcd to deliver a command to the peers */

/* ---- JSON ------------------------------------------------------------------------------- */

/* Returns the milliseconds until `then_ms`, or JSON null if that time is past or unset. */
static json_t *time_left_to_json(int64_t now_ms, int64_t then_ms)
{
    return then_ms > now_ms ? json_integer((json_int_t)(then_ms - now_ms)) : json_null();
}

static json_t *age_to_json(int64_t now_ms, int64_t then_ms)
{
    return then_ms > 0 && then_ms <= now_ms ? json_integer((json_int_t)(now_ms - then_ms))
                                            : json_null();
}

static json_t *live_peers_to_json(const struct controller *controller)
{
    const struct group *group = controller_group(controller);
    json_t *alive = json_array();
    int i;

    for (i = 0; i < group->n_nodes; i++) {
        if (node_view_is_alive(controller, i)) {
            json_array_append_new(alive, text_to_json(group->node[i].name));
        }
    }
    return alive;
}

static json_t *lease_to_json(
    const struct group_peers *p, const struct controller_lease *lease, int64_t now_ms)
{
    return json_pack(
        "{s:o,s:I,s:I,s:o,s:o,s:o,s:o}", "valid_for_ms", time_left_to_json(now_ms, p->stop_at_ms),
        "renewals", (json_int_t)lease->renewals, "failures", (json_int_t)lease->failures,
        "renewed_ago_ms", age_to_json(now_ms, lease->sent_ms), "store",
        control_json_text(lease->store), "error", control_json_text(lease->store_error), "refusal",
        control_json_text(lease->refusal));
}

static json_t *guardian_to_json(const struct controller_lease *lease, int64_t now_ms)
{
    return json_pack(
        "{s:b,s:o,s:o}", "armed", lease->guard_ms > now_ms, "stops_in_ms",
        time_left_to_json(now_ms, lease->guard_ms), "error", control_json_text(lease->guard_error));
}

static json_t *failsafe_to_json(
    const struct group *group, const struct controller_lease *lease,
    const struct controller_peer_visibility *peer_view, int64_t now_ms)
{
    return json_pack(
        "{s:b,s:b,s:o,s:o,s:o,s:o}", "serves", group_is_serving_without_etcd(group), "requesting",
        lease->asks_peers, "consent_age_ms", age_to_json(now_ms, lease->consent_ms), "error",
        control_json_text(lease->peers_error), "active_node",
        control_json_node(group, peer_view->failsafe_owner), "requested_ago_ms",
        peer_view->failsafe_owner != GROUP_NOBODY ? json_integer(peer_view->asked_ago_ms)
                                                  : json_null());
}

json_t *control_peers_to_json(const struct controller *controller, struct world *world)
{
    const struct group *group = controller_group(controller);
    const struct group_peers *p = group->peers;
    int64_t now_ms = world_now_ms(world);
    struct controller_lease lease;
    struct controller_peer_visibility peer_view;

    if (p == NULL) {
        return json_null();
    }
    controller_get_lease_status(controller, &lease);
    controller_get_staleness(controller, &peer_view);
    return json_pack(
        "{s:o,s:o,s:b,s:b,s:b,s:o,s:o,s:o,s:o,s:o,s:o,s:b}", "self",
        control_json_node(group, p->self), "owner", control_json_node(group, p->owner),
        "has_snapshot", p->has_snapshot, "is_owner", p->mine, "unknown_owner",
        p->owner == GROUP_UNKNOWN_OWNER, "alive", live_peers_to_json(controller),
        "consent_given_for_ms", time_left_to_json(now_ms, p->consent_given_ms), "lease",
        lease_to_json(p, &lease, now_ms), "guardian", guardian_to_json(&lease, now_ms), "failsafe",
        failsafe_to_json(group, &lease, &peer_view, now_ms), "stale_ms",
        peer_view.stale_ms > 0 ? json_integer(peer_view.stale_ms) : json_null(), "service_unknown",
        peer_view.service_unknown);
}

/* ---- Commands forwarded to another peer ---------------------------------------------------- */

static json_t *build_response(const struct group *group)
{
    return json_pack(
        "{s:b,s:o}", "forwarded", 1, "owner", control_json_node(group, group->peers->owner));
}

/* Returns the longest time that a move can take, from the policy's step timeouts. */
static int64_t move_timeout_ms(const struct policy_table *table)
{
    int64_t sum_ms =
        FORWARD_MARGIN_MS + 2 * table->rules.status_deadline_ms + policy_max_move_ms(table);

    for (int i = 0; i < table->rules.n_fences; i++) {
        const struct group_action_rules *level = &table->rules.fence[i];

        sum_ms += level->attempts * (level->deadline_ms + level->retry_ms);
    }
    return sum_ms;
}

/* Returns true if the move has ended: a node is Active under an epoch that was granted after the
 * request. `*completed` is set to whether that node is the requested target. */
static bool has_move_ended(const struct control_wait *wait, bool *completed)
{
    const struct group *group = controller_group(wait->controller);
    int owner = group->owner;

    if (owner < 0 || group->epoch <= wait->epoch || group->node[owner].fsm.state != FSM_ACTIVE) {
        return false;
    }
    *completed = wait->wanted >= 0 ? owner == wait->wanted : owner != wait->from;
    return true;
}

static void poll_move(struct control_client *client)
{
    struct control_wait *wait = &client->wait;
    const struct group *group = controller_group(wait->controller);
    bool completed;
    char text[256];

    if (has_move_ended(wait, &completed)) {
        snprintf(
            text, sizeof text,
            completed ? "%s owns the group and is Active"
                      : "%s owns the group instead of the move's target",
            group_node_name(group, group->owner));
        control_wait_finish(client, completed, text);
    } else if (world_now_ms(client->control->setup.world) >= wait->until_ms) {
        control_wait_finish(
            client, false,
            wait->accepted ? "the move began, but no node became active before its steps timed "
                             "out; see `baton status`"
                           : "no peer has answered; see `baton status`");
    }
}

static void on_poll_timer(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    poll_move(arg);
}

/* Tells the client that its move was forwarded to another peer, and starts polling for its end. */
static void start_polling(struct control_client *client)
{
    struct control_wait *wait = &client->wait;
    const struct group *group = controller_group(wait->controller);
    json_t *line = build_response(group);

    wait->forwarded = true;
    wait->until_ms = world_now_ms(client->control->setup.world) +
                     move_timeout_ms(policy_definition(controller_policy(wait->controller)));
    if (wait->timer != NULL) {
        event_free(wait->timer);
    }
    wait->timer = event_new(client->control->setup.base, -1, EV_PERSIST, on_poll_timer, client);
    event_add(wait->timer, &poll_interval);
    json_object_set_new(line, "event", json_string("forwarded"));
    json_object_set_new(line, "group", text_to_json(group->name));
    control_send_progress(client, line);
}

bool control_peers_follow_move(struct control_client *client)
{
    const struct group_peers *peers = controller_group(client->wait.controller)->peers;

    if (peers == NULL || peers->mine || client->wait.drill) {
        return false;
    }
    client->wait.accepted = true;
    start_polling(client);
    return true;
}

bool control_peers_respond(
    struct control_client *client, const struct controller *controller, int64_t previous_move_id,
    const char *to, bool wait)
{
    const struct group *group = controller_group(controller);

    if (group->peers == NULL || group->move.id != previous_move_id) {
        return false;
    }
    if (wait) {
        control_wait_init(
            client, controller, to != NULL ? group_find_node(group, to) : GROUP_NOBODY);
        start_polling(client);
    } else {
        control_send_ok(client, build_response(group));
    }
    return true;
}

/* A pause is a key in etcd that all peers obey, including this one. No peer is paused before the
 * write has succeeded. */
bool control_peers_await_write(
    struct control_client *client, const struct controller *controller, enum group_command what)
{
    if (!controller_is_command_pending(controller, what)) {
        return false;
    }
    client->wait.controller = controller;
    client->wait.in_store = true;
    return true;
}

void control_peers_on_write(struct control_client *client, const struct group_record *record)
{
    const struct controller *controller = client->wait.controller;
    bool pauses = client->wait.awaits_idle, reports_move = client->wait.reports_move;

    if (record->kind != GROUP_REC_ANSWER) {
        return;
    }
    control_wait_reset(client);
    if (record->outcome == GROUP_FAIL) {
        control_send_error(client, BATON_REFUSED, record->text);
    } else {
        json_t *answer = build_response(controller_group(controller));

        json_object_set_new(answer, "text", text_to_json(record->text));
        if (pauses) {
            control_wait_for_pause(client, controller, answer, reports_move);
        } else {
            control_send_ok(client, answer);
        }
    }
}

void control_peers_on_event(
    struct control_client *client, const struct group_record *record, json_t *line)
{
    struct control_wait *wait = &client->wait;

    if (record->kind == GROUP_REC_ANSWER && record->outcome == GROUP_FAIL) {
        control_wait_finish(client, false, record->text);
        return;
    }
    wait->accepted = wait->accepted || record->kind == GROUP_REC_ANSWER;
    if (record->kind != GROUP_REC_PROBE) {
        control_send_progress(client, json_copy(line));
    }
    poll_move(client);
}

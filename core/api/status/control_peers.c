/* A Baton on every node: how the lease stands, in JSON; and following a move that another node's
 * Baton makes, of which only the group's state tells. */
#include "api/client.h"

#include <event2/event.h>
#include <string.h>

static const struct timeval look_every = {0, 200000};

#define PATIENCE_MS 60000 /* for the store, and for the Batons to hear of it */

/* ---- JSON ------------------------------------------------------------------------------- */

static json_t *node_or_null(const struct group *group, int node)
{
    return node >= 0 ? text_json(group_node_name(group, node)) : json_null();
}

/* How long until then; null where it is over, or never was. */
static json_t *left(int64_t now_ms, int64_t then_ms)
{
    return then_ms > now_ms ? json_integer((json_int_t)(then_ms - now_ms)) : json_null();
}

static json_t *ago(int64_t now_ms, int64_t then_ms)
{
    return then_ms > 0 && then_ms <= now_ms ? json_integer((json_int_t)(now_ms - then_ms))
                                            : json_null();
}

static json_t *text_or_null(const char *text)
{
    return text[0] != '\0' ? text_json(text) : json_null();
}

static json_t *alive_json(const struct controller *controller)
{
    const struct group *group = controller_group(controller);
    json_t *alive = json_array();
    int i;

    for (i = 0; i < group->n_nodes; i++) {
        if (node_view_alive(controller, i)) {
            json_array_append_new(alive, text_json(group->node[i].name));
        }
    }
    return alive;
}

static json_t *lease_json(
    const struct group_peers *p, const struct controller_lease *lease, int64_t now_ms)
{
    return json_pack(
        "{s:o,s:I,s:I,s:o,s:o,s:o,s:o}", "proven_for_ms", left(now_ms, p->stop_at_ms), "renewals",
        (json_int_t)lease->renewals, "failures", (json_int_t)lease->failures, "renewed_ago_ms",
        ago(now_ms, lease->sent_ms), "store", text_or_null(lease->store), "error",
        text_or_null(lease->store_error), "refusal", text_or_null(lease->refusal));
}

static json_t *guardian_json(const struct controller_lease *lease, int64_t now_ms)
{
    return json_pack(
        "{s:b,s:o,s:o}", "armed", lease->guard_ms > now_ms, "stops_in_ms",
        left(now_ms, lease->guard_ms), "error", text_or_null(lease->guard_error));
}

static json_t *failsafe_json(
    const struct group *group, const struct controller_lease *lease,
    const struct controller_sight *sight, int64_t now_ms)
{
    return json_pack(
        "{s:b,s:b,s:o,s:o,s:o,s:o}", "serves", group_serves_by_consent(group), "asks",
        lease->asks_peers, "vouched_ago_ms", ago(now_ms, lease->consent_ms), "error",
        text_or_null(lease->peers_error), "active_node", node_or_null(group, sight->failsafe_owner),
        "asked_ago_ms",
        sight->failsafe_owner != GROUP_NOBODY ? json_integer(sight->asked_ago_ms) : json_null());
}

json_t *control_json_peers(const struct controller *controller, struct world *world)
{
    const struct group *group = controller_group(controller);
    const struct group_peers *p = group->peers;
    int64_t now_ms = world_now_ms(world);
    struct controller_lease lease;
    struct controller_sight sight;

    if (p == NULL) {
        return json_null();
    }
    controller_lease(controller, &lease);
    controller_sight(controller, &sight);
    return json_pack(
        "{s:o,s:o,s:b,s:b,s:b,s:o,s:o,s:o,s:o,s:o,s:o,s:b}", "self", node_or_null(group, p->self),
        "decides", node_or_null(group, p->owner), "told", p->has_snapshot, "mine", p->mine,
        "stranger", p->owner == GROUP_STRANGER, "alive", alive_json(controller), "promised_for_ms",
        left(now_ms, p->consent_given_ms), "lease", lease_json(p, &lease, now_ms), "guardian",
        guardian_json(&lease, now_ms), "failsafe", failsafe_json(group, &lease, &sight, now_ms),
        "stale_ms", sight.stale_ms > 0 ? json_integer(sight.stale_ms) : json_null(), "blind",
        sight.blind);
}

/* ---- Whose Baton does it ------------------------------------------------------------------ */

static json_t *passed_json(const struct group *group)
{
    return json_pack(
        "{s:b,s:o}", "passed_on", 1, "decides", node_or_null(group, group->peers->owner));
}

/* All that the steps of a move may take by the policy's own deadlines. */
static int64_t patience_ms(const struct policy_table *table)
{
    int64_t sum_ms = PATIENCE_MS + 2 * table->rules.status_deadline_ms + policy_move_ms(table);

    for (int i = 0; i < table->rules.n_fences; i++) {
        const struct group_action_rules *level = &table->rules.fence[i];

        sum_ms += level->attempts * (level->deadline_ms + level->retry_ms);
    }
    return sum_ms;
}

/* Is it where it should be, or for good where it should not? A start under another epoch than at
 * the beginning was a grant after it. */
static bool settled(const struct control_wait *wait, bool *completed)
{
    const struct group *group = controller_group(wait->controller);
    int owner = group->owner;

    if (owner < 0 || group->epoch <= wait->epoch || group->node[owner].state != FSM_ACTIVE) {
        return false;
    }
    *completed = wait->wanted >= 0 ? owner == wait->wanted : owner != wait->from;
    return true;
}

static void look(struct control_client *client)
{
    struct control_wait *wait = &client->wait;
    const struct group *group = controller_group(wait->controller);
    bool completed;
    char text[256];

    if (settled(wait, &completed)) {
        snprintf(
            text, sizeof text, completed ? "%s holds it and is active" : "%s holds it instead",
            group_node_name(group, group->owner));
        control_wait_verdict(client, completed, text);
    } else if (world_now_ms(client->control->setup.world) >= wait->until_ms) {
        control_wait_verdict(
            client, false,
            wait->answered ? "the move began, but no node became active before its steps timed "
                             "out; see `baton status`"
                           : "no Baton has answered; see `baton status`");
    }
}

static void on_look(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    look(arg);
}

/* Says so to the client, and looks for its end from now on. */
static void control_peers_follow(struct control_client *client)
{
    struct control_wait *wait = &client->wait;
    const struct group *group = controller_group(wait->controller);
    json_t *line = passed_json(group);

    wait->passed_on = true;
    wait->until_ms = world_now_ms(client->control->setup.world) +
                     patience_ms(policy_table(controller_policy(wait->controller)));
    if (wait->gone != NULL) {
        event_free(wait->gone);
    }
    wait->gone = event_new(client->control->setup.base, -1, EV_PERSIST, on_look, client);
    event_add(wait->gone, &look_every);
    json_object_set_new(line, "event", json_string("passed-on"));
    json_object_set_new(line, "group", text_json(group->name));
    control_send(client, line);
}

bool control_peers_took_over(struct control_client *client)
{
    const struct group_peers *peers = controller_group(client->wait.controller)->peers;

    if (peers == NULL || peers->mine || client->wait.drill) {
        return false;
    }
    client->wait.answered = true;
    control_peers_follow(client);
    return true;
}

bool control_peers_move(
    struct control_client *client, const struct controller *controller, int64_t plan_before,
    const char *to, bool wait)
{
    const struct group *group = controller_group(controller);

    if (group->peers == NULL || group->move.id != plan_before) {
        return false;
    }
    if (wait) {
        control_wait_note(
            client, controller, to != NULL ? group_find_node(group, to) : GROUP_NOBODY);
        control_peers_follow(client);
    } else {
        control_send_ok(client, passed_json(group));
    }
    return true;
}

/* A pause is a key in the store: all follow it, this Baton too. Whether it is there is known in a
 * moment, and nobody is paused before. */
bool control_peers_simple(
    struct control_client *client, const struct controller *controller, enum group_command what)
{
    if (!controller_awaits_store(controller, what)) {
        return false;
    }
    client->wait.controller = controller;
    client->wait.in_store = true;
    return true;
}

void control_peers_put(struct control_client *client, const struct group_record *news)
{
    const struct controller *controller = client->wait.controller;
    bool pauses = client->wait.quiet, tells = client->wait.tells;

    if (news->kind != GROUP_REC_ANSWER) {
        return;
    }
    control_wait_end(client);
    if (news->outcome == GROUP_FAIL) {
        control_send_error(client, baton_err_name(BATON_REFUSED), news->text);
    } else {
        json_t *answer = passed_json(controller_group(controller));

        json_object_set_new(answer, "text", text_json(news->text));
        if (pauses) {
            control_wait_pause(client, controller, answer, tells);
        } else {
            control_send_ok(client, answer);
        }
    }
}

void control_peers_news(
    struct control_client *client, const struct group_record *news, json_t *line)
{
    struct control_wait *wait = &client->wait;

    if (news->kind == GROUP_REC_ANSWER && news->outcome == GROUP_FAIL) {
        control_wait_verdict(client, false, news->text);
        return;
    }
    wait->answered = wait->answered || news->kind == GROUP_REC_ANSWER;
    if (news->kind != GROUP_REC_PROBE) {
        control_send(client, json_copy(line));
    }
    look(client);
}

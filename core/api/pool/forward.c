#include "api/pool/forward.h"

#include "api/http/api.h"
#include "api/pool/roster.h"
#include "engine/pool/pool.h"

#include <event2/event.h>
#include <stdlib.h>
#include <string.h>

#define OVERLOADED "too many queries pass through etcd: ask less often, or ask on %s"

static const struct timeval tick_interval = {0, 250000};

struct forward {
    struct control *control;
    struct mirror *mirror;
    struct relay *relay;
    struct event *timer;
};

bool forward_is_needed(const struct control *control, const char *group)
{
    const struct roster *roster = control->setup.roster;

    return roster != NULL && control_is_pool_group(control, group) &&
           (control_find_group(control, group, NULL) == NULL || !roster_has_lease(roster));
}

const char *forward_find_member(
    const struct control *control, const char *group, bool is_command, struct baton_error *error)
{
    const struct roster *roster = control->setup.roster;
    const char *self = roster->config->pool->self;
    const char *member = roster_find_controller(roster, group);

    if (mirror_error(roster->mirror) != NULL) {
        baton_set_error(
            error, BATON_ELSEWHERE,
            "the controller %s can't reach etcd, and does not know whether another one runs %s",
            self, group);
    } else if (member == NULL || strcmp(member, self) == 0) {
        baton_set_error(error, BATON_ELSEWHERE, "no controller runs %s at the moment", group);
    } else if (!roster_can_call(roster, member)) {
        baton_set_error(
            error, BATON_ELSEWHERE, "the controller %s runs %s, but is still starting: ask there",
            member, group);
    } else if (!is_command && mirror_is_overloaded(roster->mirror)) {
        baton_set_error(error, BATON_LIMIT, OVERLOADED, member);
    } else {
        return member;
    }
    return NULL;
}

static void pass_reply(void *arg, json_t *line, bool is_result)
{
    struct control_async *async = arg;
    struct control_client *client = is_result ? control_end_async(async) : async->client;

    if (client == NULL) {
        return;
    }
    if (is_result) {
        control_send_response(client, json_incref(line));
    } else {
        control_send_progress(client, json_incref(line));
    }
}

void forward_request(
    struct control_client *client, const char *group, json_t *request, bool is_command)
{
    struct control *control = client->control;
    struct baton_error error;
    const char *member = forward_find_member(control, group, is_command, &error);

    if (member == NULL) {
        control_send_failure(client, &error);
    } else {
        json_object_set_new(request, "group", json_string(group));
        json_object_set_new(request, "is_command", json_boolean(is_command));
        json_object_set_new(request, "who", text_to_json(client->who));
        json_object_set_new(
            request, "via",
            json_sprintf("%s on %s", client->via, control->setup.roster->config->pool->self));
        relay_call(
            control->forward->relay, member, request, is_command, pass_reply,
            control_begin_async(client));
    }
    json_decref(request);
}

void forward_request_status(
    struct control *control, const char *member, json_t *names, relay_reply_fn *on_reply, void *arg)
{
    json_t *request = json_pack("{s:O}", "status", names);

    relay_call(control->forward->relay, member, request, false, on_reply, arg);
    json_decref(request);
}

/* ---- Serving the other members ---- */

static void send_status(struct control_client *client, const json_t *names)
{
    json_t *groups = json_object();
    const json_t *item;
    size_t i;

    json_array_foreach(names, i, item)
    {
        const char *name = json_is_string(item) ? json_string_value(item) : "";
        const struct controller *controller = control_find_group(client->control, name, NULL);

        if (controller != NULL) {
            json_object_set_new(
                groups, name, status_json_group(controller, client->control->setup.world));
        }
    }
    control_send_ok(client, json_pack("{s:o}", "groups", groups));
}

static void serve_request(void *arg, struct relay_job *job, json_t *request)
{
    struct forward *forward = arg;
    const struct roster *roster = forward->control->setup.roster;
    const char *self = roster->config->pool->self;
    struct control_client *client = control_open_client(
        forward->control, json_text_at(request, "who"), json_text_at(request, "via"));
    struct baton_error error;

    client->job = job;
    if (!roster_has_lease(roster)) {
        baton_set_error(
            &error, BATON_ELSEWHERE, "the controller %s has just given up its groups", self);
        control_send_failure(client, &error);
    } else if (!json_bool_at(request, "is_command") && mirror_is_overloaded(forward->mirror)) {
        baton_set_error(&error, BATON_LIMIT, OVERLOADED, self);
        control_send_failure(client, &error);
    } else if (json_object_get(request, "status") != NULL) {
        send_status(client, json_object_get(request, "status"));
    } else {
        api_route_forwarded(client, request);
    }
    control_release_client(client);
}

static bool send_message(void *arg, const char *to, const json_t *message)
{
    return mirror_send(((struct forward *)arg)->mirror, to, message);
}

static void on_message(void *relay, json_t *message)
{
    relay_receive(relay, message);
}

static void on_tick(evutil_socket_t fd, short what, void *relay)
{
    (void)fd;
    (void)what;
    relay_tick(relay);
}

struct forward *forward_new(struct control *control)
{
    const struct roster *roster = control->setup.roster;
    struct forward *forward;

    if (roster == NULL) {
        return NULL;
    }
    forward = calloc(1, sizeof *forward);
    forward->control = control;
    forward->mirror = roster->mirror;
    forward->relay = relay_new(&(struct relay_setup){
        .world = roster->world,
        .self = pool_own_name(roster->pool),
        .send = send_message,
        .serve = serve_request,
        .arg = forward,
    });
    mirror_set_receiver(forward->mirror, on_message, forward->relay);
    forward->timer = event_new(control->setup.base, -1, EV_PERSIST, on_tick, forward->relay);
    event_add(forward->timer, &tick_interval);
    return forward;
}

void forward_free(struct forward *forward)
{
    if (forward == NULL) {
        return;
    }
    mirror_set_receiver(forward->mirror, NULL, NULL);
    event_free(forward->timer);
    relay_free(forward->relay);
    free(forward);
}

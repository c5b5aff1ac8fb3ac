/* Server-sent events: what happens, told to all who listen.
 *
 * What is said is put into words once, and goes out to everybody at most so often: many groups that
 * change at once cost each listener one write. The last ones are kept for who comes back. */
#include "api/http/internal.h"

#include "base/text.h"

#include <event2/buffer.h>
#include <event2/bufferevent.h>
#include <stdlib.h>
#include <string.h>
#include <utlist.h>

#define KEPT         1024              /* events for those who were away */
#define OBSERVED_MAX 4096              /* observations between two deliveries; no more are told */
#define UNSENT_MAX   ((size_t)1 << 20) /* who leaves more unread is let go */
#define HEARTBEAT_S  10

/* A step of a move is told at once, nearly; what a probe says comes in heaps, so that each listener
 * costs one write a second, however many groups there are. */
static const struct timeval soon = {0, 50000};
static const struct timeval in_heaps = {1, 0};

struct sse_event {
    const struct controller *controller;
    char *text; /* "id: 7\nevent: step\ndata: {…}\n\n" */
    size_t len;
};

struct stream {
    struct api_streams *streams;
    struct evhttp_request *request;
    const struct controller *only; /* NULL: all */
    bool observations;
    int64_t seen; /* the last event that it has */
    struct stream *prev, *next;
};

/* How a group stood when it was told last. */
struct standing {
    const struct controller *controller;
    bool changed;
    char *text;
};

struct api_streams {
    struct api *api;
    struct event *deliver;
    struct stream *streams;
    int count, observing, ticks;
    bool hurries;                /* `deliver` comes soon */
    int64_t last_id;             /* of the last event that is kept */
    struct sse_event kept[KEPT]; /* event N is at N % KEPT */
    int n_observed;
    struct sse_event observed[OBSERVED_MAX];
    int n_standing;
    struct standing *standing; /* of each controller */
};

/* ---- Words ------------------------------------------------------------------------------ */

/* `id` 0: it has none, and nobody can ask for it again. */
static void stream_put(
    struct sse_event *sse, int64_t id, const struct controller *controller, const char *event,
    const char *json)
{
    char number[32] = "";

    if (id != 0) {
        snprintf(number, sizeof number, "id: %lld\n", (long long)id);
    }
    free(sse->text);
    sse->text = text_format("%sevent: %s\ndata: %s\n\n", number, event, json);
    sse->len = strlen(sse->text);
    sse->controller = controller;
}

static void stream_keep(
    struct api_streams *streams, const struct controller *controller, const char *event,
    const char *json)
{
    int64_t id = ++streams->last_id;

    stream_put(&streams->kept[id % KEPT], id, controller, event, json);
}

static json_t *node_or_null(const struct group *group, int node)
{
    return node < 0 ? json_null() : text_json(group_node_name(group, node));
}

static json_t *moving_json(const struct group *group)
{
    const struct group_move *plan = &group->move;

    if (plan->kind == GROUP_MOVE_NONE) {
        return json_null();
    }
    return json_pack(
        "{s:s,s:o,s:o,s:i}", "kind", group_move_name(plan->kind), "from",
        node_or_null(group, plan->from), "target", node_or_null(group, plan->target), "steps",
        plan->n_steps);
}

/* It has no ages, which would make it a new state each second. */
static json_t *sight_json(const struct controller *controller)
{
    struct controller_sight sight;

    controller_sight(controller, &sight);
    return json_pack(
        "{s:b,s:b,s:o}", "stale", sight.stale_ms > 0, "blind", sight.blind, "failsafe_node",
        node_or_null(controller_group(controller), sight.failsafe_owner));
}

/* How the group stands, in short. */
static json_t *state_json(const struct controller *controller)
{
    const struct group *group = controller_group(controller);
    const struct readiness *checks = controller_readiness(controller);
    const struct site *site = policy_of_site(controller_policy(controller));
    json_t *nodes = json_array(), *state;
    int i;

    for (i = 0; i < group->n_nodes; i++) {
        struct group_node copy;
        const struct group_node *node = node_view_node(controller, i, &copy);

        json_array_append_new(
            nodes, json_pack(
                       "{s:s,s:b,s:s,s:s,s:s,s:o}", "name", node->name, "is_controller",
                       site->is_controller[i], "state", fsm_state_name(node->state), "healthy",
                       group_answer_name(node->healthy), "status", node_view_status(node->running),
                       "maintenance",
                       node->maintenance[0] != '\0' ? text_json(node->maintenance) : json_null()));
    }
    state = json_pack(
        "{s:s,s:s,s:o,s:I,s:b,s:o,s:b,s:o,s:i,s:o}", "group", group->name, "phase",
        group->phase == GROUP_SETTLING ? "settling" : "running", "active_node",
        node_or_null(group, group->owner), "epoch", (json_int_t)group->epoch, "paused",
        group->paused, "blocked",
        group->blocked == GROUP_BLOCKED_NONE ? json_null()
                                             : json_string(group_blocked_name(group->blocked)),
        "shadow", group->shadow, "moving", moving_json(group), "unready",
        checks != NULL ? readiness_sum(checks).fail : 0, "nodes", nodes);
    json_object_set_new(
        state, "serves", json_string(group_answer_name(node_view_serves(controller))));
    if (group->peers != NULL) {
        json_object_set_new(state, "sight", sight_json(controller));
    }
    return state;
}

/* ---- Delivery --------------------------------------------------------------------------- */

static void stream_free(struct stream *stream)
{
    DL_DELETE(stream->streams->streams, stream);
    stream->streams->count--;
    stream->streams->observing -= stream->observations;
    evhttp_send_reply_end(stream->request); /* frees it, also where its connection has gone */
    free(stream);
}

/* A token may have been removed since it came, or be over. */
static bool is_known(const struct stream *stream)
{
    struct api_person person;
    char why[256];

    return api_login(stream->streams->api, stream->request, &person, why, sizeof why) == API_KNOWN;
}

/* What has gone, reads too slowly or may not listen any more is freed. */
static void stream_send(struct stream *stream, struct evbuffer *what)
{
    struct evhttp_connection *connection = evhttp_request_get_connection(stream->request);

    if (connection == NULL ||
        evbuffer_get_length(bufferevent_get_output(evhttp_connection_get_bufferevent(connection))) >
            UNSENT_MAX ||
        !is_known(stream)) {
        stream_free(stream);
    } else if (evbuffer_get_length(what) > 0) {
        evhttp_send_reply_chunk(stream->request, what);
    }
}

static void stream_add(
    const struct stream *stream, const struct sse_event *sse, struct evbuffer *to)
{
    if (sse->text != NULL && (stream->only == NULL || stream->only == sse->controller)) {
        evbuffer_add(to, sse->text, sse->len);
    }
}

static void gather(struct stream *stream, struct evbuffer *to)
{
    const struct api_streams *streams = stream->streams;
    int i;

    if (streams->last_id - stream->seen > KEPT) {
        evbuffer_add_printf(to, "event: lost\ndata: {}\n\n");
        stream->seen = streams->last_id - KEPT;
    }
    while (stream->seen < streams->last_id) {
        stream_add(stream, &streams->kept[++stream->seen % KEPT], to);
    }
    for (i = 0; i < streams->n_observed && stream->observations; i++) {
        stream_add(stream, &streams->observed[i], to);
    }
}

static char *state_text(const struct controller *controller)
{
    json_t *state = state_json(controller);
    char *text = json_dumps(state, JSON_COMPACT);

    json_decref(state);
    return text;
}

/* Tell how a group stands where it stands differently now. */
static void review(struct api_streams *streams)
{
    int i;

    for (i = 0; i < streams->n_standing && streams->count > 0; i++) {
        struct standing *standing = &streams->standing[i];
        char *text;

        if (!standing->changed) {
            continue;
        }
        standing->changed = false;
        text = state_text(standing->controller);
        if (standing->text != NULL && strcmp(text, standing->text) == 0) {
            free(text);
            continue;
        }
        stream_keep(streams, standing->controller, "state", text);
        free(standing->text);
        standing->text = text;
    }
}

static void on_deliver(evutil_socket_t fd, short what, void *arg)
{
    struct api_streams *streams = arg;
    struct evbuffer *buffer = evbuffer_new();
    struct stream *stream, *next;

    (void)fd;
    (void)what;
    review(streams);
    DL_FOREACH_SAFE(streams->streams, stream, next)
    {
        gather(stream, buffer);
        stream_send(stream, buffer);
        evbuffer_drain(buffer, evbuffer_get_length(buffer));
    }
    evbuffer_free(buffer);
    streams->n_observed = 0;
}

/* ---- The calls -------------------------------------------------------------------------- */

static void deliver(struct api_streams *streams, bool hurries)
{
    if (streams->count > 0 &&
        (!evtimer_pending(streams->deliver, NULL) || (hurries && !streams->hurries))) {
        evtimer_add(streams->deliver, hurries ? &soon : &in_heaps);
        streams->hurries = hurries;
    }
}

/* NULL: it is being made. */
static struct standing *stream_find(
    const struct api_streams *streams, const struct controller *controller)
{
    int i;

    for (i = 0; i < streams->n_standing; i++) {
        if (streams->standing[i].controller == controller) {
            return &streams->standing[i];
        }
    }
    return NULL;
}

void api_added(struct api *api, const struct controller *controller)
{
    struct api_streams *streams = api->streams;
    size_t wanted = (size_t)streams->n_standing + 1;

    streams->standing = realloc(streams->standing, wanted * sizeof streams->standing[0]);
    streams->standing[streams->n_standing++] = (struct standing){controller, true, NULL};
    deliver(streams, false);
}

/* Another one may get its address: what was told of this one is nobody's any more. */
void api_removed(struct api *api, const struct controller *controller)
{
    struct api_streams *streams = api->streams;
    struct standing *gone = stream_find(streams, controller);
    struct stream *stream, *next;
    int i;

    for (i = 0; i < KEPT; i++) {
        if (streams->kept[i].controller == controller) {
            streams->kept[i].controller = NULL;
        }
    }
    for (i = 0; i < streams->n_observed; i++) {
        if (streams->observed[i].controller == controller) {
            streams->observed[i].controller = NULL;
        }
    }
    DL_FOREACH_SAFE(streams->streams, stream, next)
    {
        if (stream->only == controller) {
            stream_free(stream);
        }
    }
    if (gone != NULL) {
        free(gone->text);
        *gone = streams->standing[--streams->n_standing];
    }
}

static void stream_observe(
    struct api_streams *streams, const struct controller *controller,
    const struct group_record *news)
{
    struct world *world = streams->api->control->setup.world;
    const struct group *group = controller_group(controller);
    const struct group_health *health = &group->node[news->node].health[news->probe];
    const struct stream *stream;
    json_t *line;
    char *text;

    DL_FOREACH(streams->streams, stream)
    {
        if (stream->observations && (stream->only == NULL || stream->only == controller)) {
            break;
        }
    }
    if (stream == NULL || streams->n_observed == OBSERVED_MAX) {
        return;
    }
    line = json_pack(
        "{s:s,s:s,s:s,s:s,s:I,s:o}", "group", group->name, "node", group->node[news->node].name,
        "probe", group->rules.probe[news->probe].name, "outcome", group_outcome_name(health->last),
        "latency_us", (json_int_t)health->latency_us, "time",
        control_json_time(world->ops->wall_ms(world)));
    text = json_dumps(line, JSON_COMPACT);
    stream_put(&streams->observed[streams->n_observed++], 0, controller, "observation", text);
    free(text);
    json_decref(line);
}

void api_news(struct api *api, const struct controller *controller, const struct group_record *news)
{
    struct api_streams *streams = api->streams;
    struct standing *standing;
    json_t *line;
    char *text;

    if (news->kind == GROUP_REC_OBSERVED) {
        if (streams->observing > 0) {
            stream_observe(streams, controller, news);
            deliver(streams, false);
        }
        return;
    }
    standing = stream_find(streams, controller);
    line = control_json_news(controller, api->control->setup.world, news);
    text = json_dumps(line, JSON_COMPACT);
    stream_keep(streams, controller, json_string_value(json_object_get(line, "event")), text);
    if (standing != NULL) {
        standing->changed = true;
    }
    deliver(streams, news->kind != GROUP_REC_PROBE);
    free(text);
    json_decref(line);
}

/* What a new one has to know: what it missed, where it was here before, and how all stand. */
static void greet(struct stream *stream, int64_t after)
{
    const struct control_setup *setup = &stream->streams->api->control->setup;
    struct evbuffer *buffer = evbuffer_new();
    int i;

    evbuffer_add_printf(buffer, "retry: 1000\n\n");
    stream->seen = after > 0 && after < stream->streams->last_id ? after : stream->streams->last_id;
    gather(stream, buffer);
    for (i = 0; i < setup->n_controllers; i++) {
        if (stream->only == NULL || stream->only == setup->controller[i]) {
            struct sse_event sse = {0};
            char *text = state_text(setup->controller[i]);

            stream_put(&sse, stream->seen, setup->controller[i], "state", text);
            stream_add(stream, &sse, buffer);
            free(sse.text);
            free(text);
        }
    }
    evhttp_send_reply_chunk(stream->request, buffer);
    evbuffer_free(buffer);
}

void api_stream(struct control_client *client, const struct command *command)
{
    struct evhttp_request *request = client->request;
    struct api_streams *streams = client->control->api->streams;
    const char *after = api_header(request, "Last-Event-ID");
    struct evkeyvalq *headers = evhttp_request_get_output_headers(request);
    const struct controller *only = NULL;
    struct baton_error error;
    struct stream *stream;

    if (evhttp_request_get_command(request) == EVHTTP_REQ_HEAD) { /* it would never end */
        api_answer_bytes(request, 200, "text/event-stream", "", 0);
        return;
    }
    if (command->group != NULL) {
        only = control_find(client->control, command->group, &error);
        if (only == NULL) {
            api_refuse(request, 404, baton_err_name(error.code), "%s", error.text);
            return;
        }
    }
    if (streams->count >= API_STREAMS_MAX) {
        api_refuse(
            request, 429, "limit", "%d event streams are open already: close one, or poll instead",
            API_STREAMS_MAX);
        return;
    }
    stream = calloc(1, sizeof *stream);
    stream->streams = streams;
    stream->request = request;
    stream->only = only;
    stream->observations = command->observations;
    DL_APPEND(streams->streams, stream);
    streams->count++;
    streams->observing += command->observations;
    evhttp_add_header(headers, "Content-Type", "text/event-stream");
    evhttp_add_header(headers, "Cache-Control", "no-store");
    evhttp_add_header(headers, "X-Content-Type-Options", "nosniff");
    evhttp_send_reply_start(request, 200, NULL);
    greet(stream, after != NULL ? strtoll(after, NULL, 10) : 0);
}

/* A line that means nothing finds out who has gone without a word; and groups change in ways that
 * are no news. */
void api_streams_tick(struct api_streams *streams)
{
    struct stream *stream, *next;
    struct evbuffer *beat;
    int i;

    if (++streams->ticks % HEARTBEAT_S != 0 || streams->count == 0) {
        return;
    }
    beat = evbuffer_new();
    DL_FOREACH_SAFE(streams->streams, stream, next)
    {
        evbuffer_add(beat, ":\n\n", 3);
        stream_send(stream, beat);
        evbuffer_drain(beat, evbuffer_get_length(beat));
    }
    evbuffer_free(beat);
    for (i = 0; i < streams->n_standing; i++) {
        streams->standing[i].changed = true;
    }
    deliver(streams, false);
}

int api_streams_count(const struct api_streams *streams)
{
    return streams->count;
}

struct api_streams *api_streams_new(struct api *api)
{
    const struct control_setup *setup = &api->control->setup;
    struct api_streams *streams = calloc(1, sizeof *streams);

    streams->api = api;
    /* An event that somebody saw before a restart is older than all that come. */
    streams->last_id = setup->world->ops->wall_ms(setup->world);
    streams->deliver = evtimer_new(setup->base, on_deliver, streams);
    return streams;
}

void api_streams_free(struct api_streams *streams)
{
    int i;

    while (streams->streams != NULL) {
        stream_free(streams->streams);
    }
    for (i = 0; i < KEPT; i++) {
        free(streams->kept[i].text);
    }
    for (i = 0; i < OBSERVED_MAX; i++) {
        free(streams->observed[i].text);
    }
    for (i = 0; i < streams->n_standing; i++) {
        free(streams->standing[i].text);
    }
    event_free(streams->deliver);
    free(streams->standing);
    free(streams);
}
